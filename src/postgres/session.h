// Handles the messages that a client of PostgreSQL's protocol sends after its login.
//
//   message -> OnMessage -> Host::out()            the answer, where it is known at once
//                        -> Host::Run -> engine    a statement; its results go by themselves
//                        -> Host::Compute          what is long to read
//                           OnFinished, Step    <- either has ended
//
// The session sends the messages and runs the steps. Block, PreparedStatements and Portals keep what
// it remembers between them.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "engine/sql_service.h"
#include "postgres/block.h"
#include "postgres/copy.h"
#include "postgres/errors.h"
#include "postgres/messages.h"
#include "postgres/portal.h"
#include "postgres/result_writer.h"
#include "postgres/settings.h"
#include "postgres/statement.h"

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
  using Then = std::function<void(Outcome& outcome)>;  // unless the statement failed

  // A Query message.
  struct Script {
    std::vector<Statement> statements;
    size_t next = 0;
    MemoryShare memory;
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
  // `alone`: see Portal. `most`: rows, 0: all.
  void RunPortal(const PortalPtr& portal, bool alone, uint64_t most);
  void RunInEngine(const PortalPtr& portal, Then then = nullptr);
  void NoteTold(Prepared* prepared, Signature told);
  // Runs `sql` with the values of the portal, which keeps its rows.
  void RunKeeping(const PortalPtr& portal, const std::string& sql, std::function<void()> then);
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
  // An error fails the statement; these then return false, or null.
  bool Check(const Status& status);
  template <typename T>
  std::shared_ptr<T> Checked(Result<std::shared_ptr<T>> found) {
    return Check(found.status()) ? found.Take() : nullptr;
  }
  // Of a statement without rows.
  void Complete(const Portal& portal, std::string_view tag);
  void SendTag(const Portal& portal, std::string_view tag);
  [[nodiscard]] bool EndsImplicitBlock(const Portal& portal) const {
    return portal.alone && block_ != nullptr && block_->implicit();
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
  // Gives the parameters of Prepared::compared their inferred types.
  void TypeCompared(const PreparedPtr& prepared, std::function<void()> then);
  // If a value without a type has an offset, fills Prepared::zoneless and parses the value again.
  void DropOffsets(const PortalPtr& portal, std::function<void()> then);
  // `ns`: as in Portal.
  void Describe(const PreparedPtr& prepared, std::function<void()> then,
                const std::string& ns = {});
  void SendRowDescription(const Columns& columns, const std::vector<int16_t>& formats);

  // --- session_blocks.cc
  // False: the block has failed, and so has this statement.
  bool CheckBlock(const Statement& statement);
  [[nodiscard]] Block::SessionState state() const { return {settings_, portals_.last_number()}; }
  // An implicit one.
  void OpenBlock();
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
  Status Change(const SetSetting& change);
  // A statement that changes many settings counts towards the rate.
  Status AdmitChanges(size_t changes);
  Status Send(Notify notification);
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
  Status refusal_;              // why the host could not do what it was last asked
  std::function<void()> next_;  // Step
  std::unique_ptr<Script> script_;
  std::unique_ptr<Block> block_;
  std::shared_ptr<Copying> copying_;
  PreparedStatements prepared_{&account_};
  Portals portals_{&account_};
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
