// What a client of PostgreSQL's protocol says after its login, and what it hears: queries, prepared
// statements, portals, COPY, transactions.
//
//   message -> OnMessage -> Host::out()           the answer, where it is known at once
//                        -> Host::Run -> engine   a statement; its results go by themselves
//                                 OnFinished, Step <- they have gone
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/sql_service.h"
#include "postgres/copy.h"
#include "postgres/errors.h"
#include "postgres/messages.h"
#include "postgres/result_writer.h"
#include "postgres/session_statements.h"
#include "postgres/settings.h"
#include "postgres/transaction_keeper.h"

namespace kalamdb::postgres {

// Of the connection; all calls on its thread.
class Host {
 public:
  virtual ~Host() = default;
  // Bytes for the client, in their order.
  virtual std::string& out() = 0;
  // Session::OnFinished is called once the results have gone, perhaps before this returns.
  virtual void Run(engine::SqlRequest request, std::shared_ptr<ResultWriter> writer) = 0;
  // After what out() has.
  virtual void End() = 0;
  // kInvalidSql: not a query that can be followed. `channel` is what notifications are called.
  virtual Status Listen(const std::string& channel) = 0;
  virtual void Unlisten(const std::string& channel) = 0;  // empty: all
  virtual void Notify(const std::string& channel, const std::string& payload) = 0;
};

struct Account {
  std::string user;
  Role role = Role::kAnonymous;
};

// One thread.
class Session {
 public:
  // Both outlive it. `ns`: of unqualified names.
  Session(Host* host, engine::SqlService* engine, Account account, std::string ns);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // A setting of the start-up message.
  Status Set(std::string_view name, std::string_view value);
  // The login is done: tells the settings, the key for cancelling, and that it waits for queries.
  void Open(uint32_t process, uint32_t secret);
  // Whether something runs: the next message has to wait.
  [[nodiscard]] bool busy() const { return writer_ != nullptr && !finished_; }
  // `body` is needed for the call only.
  void OnMessage(char type, std::string_view body);
  void OnFinished() { finished_ = true; }
  // Goes on after OnFinished; to be called until it is busy() or returns false: nothing is left.
  bool Step();
  [[nodiscard]] const Account& account() const { return account_; }
  // What it keeps between messages.
  [[nodiscard]] size_t memory_bytes() const;

 private:
  enum class Block : uint8_t { kNone, kOpen, kFailed };  // BEGIN ... COMMIT

  struct Prepared {
    std::string sql;
    std::vector<int32_t> types;  // of the first parameters; 0: not said
    bool described = false;
    std::vector<DataType> parameters;
    std::vector<query::ResultColumn> columns;
  };
  using PreparedPtr = std::shared_ptr<Prepared>;
  struct Rows {
    std::string messages;  // 'D'
    size_t sent = 0;       // bytes of them
    std::vector<query::ResultColumn> columns;
  };
  struct Portal {
    PreparedPtr prepared;
    std::vector<Value> values;
    std::vector<int16_t> formats;
    bool owes_description = false;  // it was asked for, and comes with the rows
    std::unique_ptr<Rows> rows;     // that the client takes some at a time
  };
  // Where results go, and how.
  struct Target {
    std::vector<int16_t> formats;
    bool describes = true;       // rows are described before they come
    bool tells_no_rows = false;  // 'n' is owed where there are none
    size_t before = 0;           // characters of the query in front of the statement
  };
  using Then = std::function<void(Outcome& outcome)>;

  // --- messages
  void OnQuery(std::string_view sql);
  void OnParse(std::string_view body);
  void OnBind(std::string_view body);
  void OnDescribe(std::string_view body);
  void OnExecute(std::string_view body);
  void OnClose(std::string_view body);
  void OnSync();
  void OnCopyMessage(char type, std::string_view body);

  // --- statements
  void RunNextOfQuery();
  void RunStatement(std::string_view sql, std::vector<Value> values, Target target);
  // False: it is the engine's.
  bool RunOwn(const SessionStatement& statement, const Target& target);
  void RunInEngine(std::string sql, std::vector<Value> values, ResultWriter::Wish wish,
                   std::unique_ptr<RowFormat> format, Then then);
  void RunRequest(engine::SqlRequest request, ResultWriter::Wish wish,
                  std::unique_ptr<RowFormat> format, Then then);
  void FollowSearchPath();
  void Commit(const Target& target);
  void RollBack(const Target& target, std::string_view tag);
  void BeginCopy(CopyStatement copy, const Target& target);
  void StoreCopied(bool all);
  void EndCopy();
  void AbandonCopy();
  // `suspends`: a portal's, which says whether there are more.
  void FetchFrom(Rows* rows, uint64_t count, bool moves, bool suspends);
  void ShowRows(const Target& target, const std::vector<std::string>& names,
                const std::vector<std::vector<std::string>>& rows, std::string_view tag);

  // --- prepared statements
  PreparedPtr FindPrepared(std::string_view name);
  // Runs `then` once it is known what the statement takes and gives.
  void Describe(const PreparedPtr& prepared, std::function<void()> then);
  void TellDescription(const Prepared& prepared, const std::vector<int16_t>& formats,
                       bool parameters);
  Result<std::vector<Value>> ReadValues(const Prepared& prepared, const Bind& bind) const;
  // Answers what a portal owes before another message is looked at; false: that takes a while, and
  // the message is kept.
  bool SettleDebt(char type, std::string_view body);

  // --- answers
  void Complete(std::string_view tag, const Target& target);
  void Fail(const ErrorFields& fields);
  void Fail(const Status& status, std::string_view sql = {}, size_t before = 0);
  // What an error does to the messages and statements behind it.
  void FailBlock();
  void Warn(std::string_view state, std::string_view message);
  void Ready();
  ResultWriter::Wish WishFor(std::string_view sql, const Target& target) const;
  TransactionKeeper& keeper();
  // The statement in the words of the engine (dialect.h).
  std::string ToEngine(std::string_view sql, const std::vector<Value>& values);
  // Of a function that is about the session: the literal that it comes to.
  std::optional<std::string> Answer(std::string_view name, std::span<const std::string> arguments);

  Host* const host_;
  engine::SqlService* const engine_;
  const Account account_;
  std::string ns_;
  Settings settings_;
  uint32_t process_ = 0;
  Block block_ = Block::kNone;
  bool implicit_ = false;  // the block is that of one query with several statements
  bool skipping_ = false;  // after an error, until Sync
  bool finished_ = false;
  std::shared_ptr<ResultWriter> writer_;  // of the statement that runs
  Then then_;
  std::shared_ptr<TransactionKeeper> keeper_;  // null: no transaction was begun yet

  // What exists while it is needed only.
  struct Query {
    std::string text;
    std::vector<std::string_view> statements;
    size_t next = 0;
  };
  std::unique_ptr<Query> query_;
  struct Copying {
    CopyStatement copy;
    CopyReader reader;
    std::vector<CopyReader::Row> rows;
    size_t bytes = 0;
    uint64_t stored = 0;
    bool own_block = false;  // the transaction is that of the COPY alone
    bool ending = false;
    Target target;
  };
  std::unique_ptr<Copying> copying_;
  struct Waiting {
    char type;
    std::string body;
  };
  std::unique_ptr<Waiting> waiting_;  // a message that something has to be found out for
  std::map<std::string, PreparedPtr, std::less<>> prepared_;
  std::map<std::string, Portal, std::less<>> portals_;
  Portal* indebted_ = nullptr;
};

}  // namespace kalamdb::postgres
