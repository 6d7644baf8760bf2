// What \help prints.
#include "cli/meta_commands.h"

namespace kalamdb::cli {

std::string_view HelpText() {
  return R"(Basics
  statement;                    run SQL; it may go over several lines
    ... file('path'[, 'mime'])  send a file along
  \help, \?                     this text
  \quit, \q                     leave; exit, quit and help work without the backslash
  \history, \h                  earlier statements

Meta Commands
  \dt, \tables [PATTERN]        tables; * stands for any part of a name
  \d T, \describe T             columns of a table (T or ns.T); \d+ T tells everything
  \l, \dn                       namespaces
  \dp                           policies, for administrators
  \du                           accounts (for administrators)
  \x [on|off]                   each row as a list of its columns
  \i FILE                       run the statements of a file
  \o [FILE]                     write answers into a file, and to the terminal again
  \e, \edit                     edit the last statement in VISUAL or EDITOR
  \copy T FROM FILE             put the rows of a file (csv, json, jsonl) into a table
  \copy T|(SELECT ...) TO FILE  write rows into a file
  \timing [on|off]              how long statements take
  \format table|json|jsonl|csv  output format
  \info, \session               this session
  \sessions                     sessions of the server (for administrators)
  \stats, \metrics              figures of the server (for administrators)
  \health                       health of the server
  \flush                        flush the tables of the namespace to cold storage
  \backup DIRECTORY             back up the database on the server, and wait for the outcome
  \as USER SQL                  run SQL as another user
  \refresh-tables, \refresh     read table names again

Live Queries
  \subscribe SQL, \watch, \live follow a live query; Ctrl+C ends it
    ... OPTIONS (last_rows=N)   begin with the newest N rows
    ... OPTIONS (batch_size=N)  rows in a batch of the snapshot
  \unsubscribe, \unwatch        (a live query ends with Ctrl+C)

Cluster Commands (for administrators)
  \cluster list                 nodes
  \cluster list groups          raft groups
  \cluster snapshot | purge N | trigger-election | transfer-leader N | rebalance | stepdown
  \cluster clear | join ID RPC API | drain N | remove N

Credentials
  \show-credentials             what is stored for this instance; also \credentials
  \update-credentials USER PW   log in and store the tokens
  \delete-credentials           forget them

Topic Consumption
  \consume TOPIC                read messages of a topic until Ctrl+C
    --group G                   remember what has been read
    --from earliest|latest|N    where a new group begins (latest)
    --partition N               only this partition
    --limit N, --timeout S      end after N messages, S seconds

Examples
  CREATE NAMESPACE app;
  CREATE TABLE app.notes (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), body TEXT) WITH (TYPE = 'USER');
  INSERT INTO app.notes (body) VALUES ('hello');
  SELECT * FROM app.notes;
  \live SELECT * FROM app.notes)";
}

}  // namespace kalamdb::cli
