// Handles the messages that a client of PostgreSQL's protocol sends after its login.
//
//   message -> OnMessage -> Host::out()            the answer, where it is known at once
//                        -> Host::Run -> engine    a statement; its results go by themselves
//                        -> Host::Compute          what is long to read
//                           OnFinished, Step    <- either has ended
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/memory_share.h"
#include "engine/sql_service.h"
#include "postgres/copy.h"
#include "postgres/errors.h"
#include "postgres/messages.h"
#include "postgres/result_writer.h"
#include "postgres/settings.h"
#include "postgres/statement.h"
#include "postgres/transaction_keeper.h"

namespace kalamdb::postgres {

// The connection of a session; all calls are on its thread. Run, Compute and Listen end with a call
// of Session::OnFinished, perhaps before they return.
class Host {
 public:
  virtual ~Host() = default;
  // Bytes for the client, in their order.
  virtual std::string& out() = 0;
  virtual void Run(engine::SqlRequest request, std::shared_ptr<ResultWriter> writer) = 0;
  // On a worker. `work` holds `bytes` of memory, and may outlive the session.
  virtual void Compute(size_t bytes, std::function<void()> work) = 0;
  virtual void Listen(const std::string& channel) = 0;
  virtual void Unlisten(const std::string& channel) = 0;  // empty: all
  // Takes so many statements from the account's rate; kTooMany.
  virtual Status Admit(size_t statements) = 0;
  // Takes the price of handing so many notifications to the account's present listeners. The
  // account may go into debt for it; kTooMany: it is deep in debt already.
  virtual Status AdmitDelivery(size_t notifications) = 0;
  // Sends notifications of this session. Any thread may call it, also after the session has ended.
  using Publisher = std::function<void(const std::vector<Notify>&)>;
  virtual Publisher publisher() = 0;
  // Ends the connection once the bytes in out() are sent.
  virtual void End() = 0;
};

struct Account {
  std::string user;
  Role role = Role::kAnonymous;
  std::shared_ptr<MemoryBudget> memory;  // of what all its sessions keep
};

// One thread.
class Session {
 public:
  // `host` and `engine` outlive it. RESET goes back to `settings`.
  Session(Host* host, engine::SqlService* engine, Account account, SettingsPtr settings);
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Call it after the login. Sends the settings, the key for cancelling and ReadyForQuery. `asked`:
  // the settings of the start-up message.
  void Open(uint32_t secret, const Settings::Entries& asked);
  // Whether it waits for OnFinished.
  [[nodiscard]] bool busy() const { return busy_; }
  // `status`: why the host could not do what it was asked.
  void OnFinished(Status status);
  // A cancel request: the script or the COPY that is under way ends at its next step.
  void Cancel() { cancelled_ = script_ != nullptr || copying_ != nullptr; }
  // Does one piece of work; do not call it while busy. False: no work is left, and the session can
  // take the next message.
  bool Step();
  // `unread`: this message and all bytes that have arrived behind it. Both views are needed for the
  // call only. False: other work comes first; offer the message again after it.
  bool OnMessage(char type, std::string_view body, std::string_view unread);
  // Whether the first message of `unread` has to wait for further bytes, which tell how to run the
  // statement before it.
  [[nodiscard]] bool NeedsMoreThan(std::string_view unread) const;
  [[nodiscard]] const Account& account() const { return account_; }

 private:
  using Columns = std::vector<query::ResultColumn>;
  using Then = std::function<void(Outcome& outcome)>;  // unless the statement failed

  struct Prepared {
    Statement statement;
    std::vector<int32_t> types;  // of the first parameters; 0: not known
    bool described = false;
    Columns columns;
    Signature told;  // of the columns, as the client has last heard them
    MemoryShare memory, columns_memory;
    // For a client that has not asked for the types: that of each parameter whose place wants a
    // date or a time without a zone, else 0. Empty until a value with an offset comes.
    std::vector<int32_t> zoneless;
    // See CompleteParameterTypes; empty once they have their types.
    std::vector<bool> compared = {};

    [[nodiscard]] bool compares_untyped() const { return !described && !compared.empty(); }
  };
  using PreparedPtr = std::shared_ptr<Prepared>;
  // A statement with all that it needs to run; also a cursor.
  struct Portal {
    PreparedPtr prepared;
    std::vector<Value> values;
    std::vector<DataType> types;   // of the values
    std::vector<int16_t> formats;  // of the columns
    std::string ns;                // of unqualified names, at its Bind; empty: the session's
    enum class Owes : uint8_t { kNothing, kColumns, kColumnsOrNoData } owes = Owes::kNothing;
    bool ran = false;
    bool held = false;  // beyond its transaction
    MemoryShare memory;
    std::unique_ptr<KeptRows> rows;  // that the client takes some at a time
    uint64_t number = 0;             // rises with each one that the session keeps
    bool alone = false;              // see RunPortal
  };
  using PortalPtr = std::shared_ptr<Portal>;
  // A Query message.
  struct Script {
    std::vector<Statement> statements;
    size_t next = 0;
    MemoryShare memory;
  };
  // BEGIN ... COMMIT
  struct Block {
    // The part of the session that ROLLBACK takes back.
    struct Mark {
      std::string savepoint;
      SettingsPtr settings, lasting;
      size_t notifications = 0;
      uint64_t last_portal = 0;
      MemoryShare memory;
    };
    bool implicit = false;  // opened by a script, a pipeline or a COPY, and ends with it
    bool failed = false;
    bool committing = false;      // an error ends it then, as it ends an implicit one
    bool queried = false;         // it is too late to make it READ WRITE
    bool has_local = false;       // settings that end with it
    bool skips_next = false;      // the next statement runs outside of the engine's transaction
    uint64_t last_portal = 0;     // the last portal that was opened before the block
    SettingsPtr before, lasting;  // the settings after ROLLBACK, and after COMMIT
    std::vector<Mark> savepoints;
    using Notifications = std::vector<std::pair<Notify, MemoryShare>>;
    Notifications notifications;
    std::shared_ptr<TransactionKeeper> keeper;  // null: the engine knows nothing of it yet
  };
  struct Copying {
    PortalPtr portal;
    CopyReader reader;
    MemoryShare memory;
    uint64_t stored = 0;
  };

  // --- session.cc
  void OnQuery(std::string_view sql);
  void RunNextOfScript();
  // `alone`: no other statement follows before the client waits. `most`: rows, 0: all.
  void RunPortal(const PortalPtr& portal, bool alone, uint64_t most);
  void RunInEngine(const PortalPtr& portal, Then then = nullptr);
  void NoteTold(Prepared* prepared, Signature told);
  // Runs `sql` with the values of the portal, which keeps its rows.
  void RunKeeping(const PortalPtr& portal, const std::string& sql, std::function<void()> then);
  static engine::SqlRequest RequestOf(Portal* portal, std::string sql);
  static ResultWriter::Options OptionsOf(const Portal& portal, bool describes);
  void Submit(engine::SqlRequest request, ResultWriter::Options options, Then then);
  // Sends up to `count` kept rows, a piece at each Step, and then tells how many they were.
  void SendRows(const PortalPtr& portal, uint64_t count, bool skips,
                std::function<void(uint64_t)> then, uint64_t sent = 0);
  // Calls `read` to make a T of the message: on this thread if the message is short, else on a
  // worker.
  template <typename T, typename Reader, typename Next>
  void Read(std::string_view body, Reader read, Next then);
  // Host::out(), behind a BindComplete that is owed.
  std::string& Out();
  void Await(std::function<void()> then);
  // False: the account's sessions hold too much memory, and the statement has failed.
  bool Hold(MemoryShare* share, size_t bytes);
  // Of a statement without rows.
  void Complete(const Portal& portal, std::string_view tag);
  void SendTag(const Portal& portal, std::string_view tag);
  [[nodiscard]] bool EndsImplicitBlock(const Portal& portal) const {
    return portal.alone && block_ != nullptr && block_->implicit;
  }
  void Fail(const ErrorFields& fields);
  void Fail(const Status& status);
  // Applies an error to the block, and to the messages and statements that follow.
  void Abort();
  bool FailIfCancelled();
  void Warn(std::string_view state, std::string_view message);
  // Ends an implicit block, and sends ReadyForQuery.
  void Ready();

  // --- session_prepared.cc
  void OnParse(std::string_view body);
  bool OnBind(std::string_view body);
  void OnDescribe(char kind, std::string_view name);
  void OnExecute(std::string_view name, int32_t most);
  void OnClose(char kind, std::string_view name);
  // Runs the work that was deferred until the next message was known. False: there was none.
  bool RunPending(char type, std::string_view body, std::string_view unread);
  // These fail the statement where they return null or false.
  PreparedPtr FindPrepared(std::string_view name);
  PortalPtr FindPortal(std::string_view name);
  bool Keep(const std::string& name, const PreparedPtr& prepared);
  bool Keep(const std::string& name, const PortalPtr& portal);
  // Gives the parameters of Prepared::compared their inferred types.
  void TypeCompared(const PreparedPtr& prepared, std::function<void()> then);
  // If a value without a type has an offset, fills Prepared::zoneless and parses the value again.
  void DropOffsets(const PortalPtr& portal, std::function<void()> then);
  static Status Retype(Portal* portal);
  // For the engine; without SQL if the session answers the statement itself.
  static engine::SqlRequest DescribingRequest(const Prepared& prepared);
  void ClosePortals();  // that end with their transaction
  // Closes the newer portals, because their rows may be rolled back.
  void ClosePortalsAfter(uint64_t number);
  static Result<PortalPtr> BindValues(const PreparedPtr& prepared, const Bind& bind);
  // `ns`: as in Portal.
  void Describe(const PreparedPtr& prepared, std::function<void()> then,
                const std::string& ns = {});
  // Keeps the signature of the columns that the client is told, and counts them with `other_bytes`.
  // False: there is no memory for them.
  bool Remember(Prepared* prepared, Signature told, size_t other_bytes);
  void SendRowDescription(const Columns& columns, const std::vector<int16_t>& formats);

  // --- session_blocks.cc
  // Where these return false, they have failed the statement.
  bool CheckBlock(const Statement& statement);
  void OpenBlock(bool implicit);
  void Commit(std::function<void()> then);
  // Commits an implicit block, and then sends the tag of its last statement: clients take the tag
  // as success, but keys and conflicts are checked only at the commit.
  void CommitAndComplete(std::string tag);
  // Commits an implicit block for a statement that cannot join it, which `then` runs. The client
  // has not asked for this commit, so its local settings and READ ONLY stay.
  void CommitInBetween(std::function<void()> then);
  void RollBack();
  void EndBlock(SettingsPtr settings);
  void Adopt(SettingsPtr settings);
  void WarnIfIgnored(std::string_view name, std::string_view value);
  bool Change(const SetSetting& change);
  // A statement that changes many settings counts towards the rate. False: it has failed.
  bool AdmitChanges(size_t changes);
  bool Send(Notify notification);
  void Run(const BeginBlock& s, const PortalPtr& portal);
  void Run(const EndOfBlock& s, const PortalPtr& portal);
  void Run(const Savepoint& s, const PortalPtr& portal);

  // --- session_commands.cc
  [[nodiscard]] Columns ColumnsOf(const SessionStatement& statement) const;
  void ShowRows(const Portal& portal, const std::vector<std::vector<std::string>>& rows,
                std::string_view tag);
  void Run(const SetSettings& s, const PortalPtr& portal);
  void Run(const ShowSetting& s, const PortalPtr& portal);
  void Run(const SessionCalls& s, const PortalPtr& portal);
  void Run(const DiscardAll& s, const PortalPtr& portal);
  void Run(const PrepareStatement& s, const PortalPtr& portal);
  void Run(const ExecutePrepared& s, const PortalPtr& portal);
  void Run(const Deallocate& s, const PortalPtr& portal);
  void Run(const DeclareCursor& s, const PortalPtr& portal);
  void Run(const FetchRows& s, const PortalPtr& portal);
  void Run(const CloseCursor& s, const PortalPtr& portal);
  void Run(const Listen& s, const PortalPtr& portal);
  void Run(const Unlisten& s, const PortalPtr& portal);
  void Run(const Notify& s, const PortalPtr& portal);
  void Run(const UseNamespace& s, const PortalPtr& portal);
  void Run(const Nothing& s, const PortalPtr& portal);

  // --- session_copy.cc
  void Run(const CopyStatement& s, const PortalPtr& portal);
  void OnCopyMessage(char type, std::string_view body);
  void StoreCopied();

  // Bytes that an I/O thread reads itself, and that are not counted while nothing names them.
  static constexpr size_t kShortMessage = 4096;

  Host* const host_;
  engine::SqlService* const engine_;
  const Account account_;
  const SettingsPtr initial_;
  SettingsPtr settings_;
  bool busy_ = false;
  bool skipping_ = false;    // after an error, until Sync
  bool owes_ready_ = false;  // once the current work is done
  // BindComplete goes out with whatever follows it. PostgreSQL finds a stale plan at Bind, and some
  // drivers prepare their statement anew only if that error comes without a BindComplete.
  bool owes_bind_complete_ = false;
  bool pending_runs_ = false;  // pending_ was executed, and not only described
  bool cancelled_ = false;
  uint32_t pending_rows_ = 0;  // the row limit of its Execute; 0: none
  PortalPtr pending_;
  uint64_t last_portal_ = 0;    // Portal::number
  Status refusal_;              // why the host could not do what it was last asked
  std::function<void()> next_;  // Step
  std::unique_ptr<Script> script_;
  std::unique_ptr<Block> block_;
  std::shared_ptr<Copying> copying_;
  std::map<std::string, PreparedPtr, std::less<>> prepared_;
  std::map<std::string, PortalPtr, std::less<>> portals_;
};

template <typename T, typename Reader, typename Next>
void Session::Read(std::string_view body, Reader read, Next then) {
  const auto go_on = [this, then](Result<T> made) {
    made.ok() ? then(made.Take()) : Fail(made.status());
  };
  if (body.size() <= kShortMessage) return go_on(read(body));
  const auto made = std::make_shared<std::optional<Result<T>>>();
  Await([made, go_on] { go_on(std::move(**made)); });
  host_->Compute(body.size(), [made, read, body = std::string(body)] { *made = read(body); });
}

}  // namespace kalamdb::postgres
