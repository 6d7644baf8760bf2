// Statements that concern the session of a PostgreSQL client, not its data. The session handles
// them itself.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/status.h"

namespace kalamdb::postgres {

struct SetSetting {
  std::string name;                  // empty: all are reset
  std::optional<std::string> value;  // nothing: what it was at the login
  bool local = false;                // until the end of the transaction
};
struct SetSettings {
  std::vector<SetSetting> changes;
};
struct ShowSetting {
  std::string name;  // empty: all
};
// A constant, or $n.
struct Argument {
  std::optional<std::string> text;  // nothing: NULL
  size_t parameter = 0;
};
// A SELECT of only set_config, pg_notify and current_setting, but not of current_setting alone.
struct SessionCalls {
  struct Call {
    std::string function, label;
    std::vector<Argument> arguments;  // as many as the function takes
  };
  std::vector<Call> calls;
};
struct BeginBlock {
  std::vector<SetSetting> modes;
};
struct EndOfBlock {
  bool commits = false;
};
// The engine runs it too.
struct Savepoint {
  enum class Action : uint8_t { kSet, kRelease, kRollBack } action;
  std::string name;
};
struct DiscardAll {};
struct PrepareStatement {
  std::string name, sql, tag;
  std::vector<int32_t> types;
  std::vector<bool> compared;  // see CompleteParameterTypes
};
struct ExecutePrepared {
  std::string name;
  std::vector<Argument> values;  // $n stands for column n of `query`
  std::string query;             // computes the values that are not constants; empty: all are
};
struct Deallocate {
  std::string name;  // empty: all
};
struct DeclareCursor {
  std::string name, sql;
  bool held = false;  // WITH HOLD
};
struct FetchRows {
  std::string cursor;
  uint64_t count = 1;
  bool moves = false;  // past them, without sending them
};
struct CloseCursor {
  std::string name;  // empty: all
};
struct Listen {
  std::string channel;
};
struct Unlisten {
  std::string channel;  // empty: all
};
struct Notify {
  std::string channel, payload;
  friend bool operator==(const Notify&, const Notify&) = default;
};
struct CopyFormat {
  bool binary = false;
  bool csv = false;
  bool header = false;
  char delimiter = '\t';
  char quote = '"';
  char escape = '"';
  std::string null_text = "\\N";
};
struct CopyStatement {
  std::string table;  // as it was written; empty: a query
  std::string query;  // that gives the columns
  bool from_client = false;
  CopyFormat format;
};
struct UseNamespace {
  std::string name;
};
// Upkeep that this server does by itself: VACUUM, ANALYZE ...
struct Nothing {};

using SessionStatement =
    std::variant<SetSettings, ShowSetting, SessionCalls, BeginBlock, EndOfBlock, Savepoint,
                 DiscardAll, PrepareStatement, ExecutePrepared, Deallocate, DeclareCursor,
                 FetchRows, CloseCursor, Listen, Unlisten, Notify, CopyStatement, UseNamespace,
                 Nothing>;

// Null: the statement is the engine's. `tag`: see Statement.
Result<std::unique_ptr<const SessionStatement>> ParseSessionStatement(std::string_view sql,
                                                                      std::string_view tag);

}  // namespace kalamdb::postgres
