// A transaction block of a session, and what takes part in it beside rows: settings, notifications
// and savepoints. It sends nothing to the client; the session does.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "postgres/account.h"
#include "postgres/session_statements.h"
#include "postgres/settings.h"
#include "postgres/transaction_keeper.h"

namespace kalamdb::postgres {

// Whether the change ends with its transaction.
bool IsLocal(const SetSetting& change);
// `from` with the change. RESET goes back to `initial`.
Result<SettingsPtr> Changed(const SettingsPtr& from, const SetSetting& change,
                            const SettingsPtr& initial);

// One thread.
class Block {
 public:
  // The part of the session that a rollback restores.
  struct SessionState {
    SettingsPtr settings;
    uint64_t last_portal = 0;  // Portals::last_number
  };
  struct Mark {
    std::string savepoint;
    SessionState session;
    SettingsPtr lasting;
    size_t notifications = 0;
    MemoryShare memory = {};
  };
  using Notifications = std::vector<std::pair<Notify, MemoryShare>>;

  // `account` outlives it. It begins as an implicit block.
  Block(const Account* account, SessionState before)
      : account_(account), before_(std::move(before)), lasting_(before_.settings) {}

  // --- state
  // A script, a pipeline or a COPY has opened it, and it ends with that.
  [[nodiscard]] bool implicit() const { return implicit_; }
  void MakeExplicit() { implicit_ = false; }
  [[nodiscard]] bool failed() const { return failed_; }
  // Returns whether the error also ends the block.
  bool Fail() {
    failed_ = true;
    return implicit_ || committing_;
  }
  void BeginCommit() { committing_ = true; }
  // After the first query it is too late to make the block READ WRITE.
  void NoteQuery() { queried_ = true; }
  [[nodiscard]] const SessionState& before() const { return before_; }

  // --- the engine's transaction
  // Makes `request` a part of it, and returns what keeps it open; the first request begins it. Null:
  // this request runs outside.
  std::shared_ptr<TransactionKeeper> Join(engine::SqlService* engine, engine::SqlRequest* request);
  [[nodiscard]] bool has_transaction() const { return keeper_ != nullptr && !keeper_->id.empty(); }
  // The engine has committed it, so it needs no rollback.
  void NoteCommitted() { keeper_->id.clear(); }
  // For a new block that only carries local settings over: its next request runs outside.
  void SkipNext() { has_local_ = queried_ = skips_next_ = true; }
  [[nodiscard]] bool skips_next() const { return skips_next_; }

  // --- settings
  // As Changed. Unless the change is local, it also holds after COMMIT.
  Result<SettingsPtr> Change(const SettingsPtr& current, const SetSetting& change,
                             const SettingsPtr& initial);
  [[nodiscard]] bool has_local() const { return has_local_; }
  // The settings after COMMIT.
  [[nodiscard]] const SettingsPtr& lasting() const { return lasting_; }
  void set_settings_before(SettingsPtr settings) { before_.settings = std::move(settings); }

  // --- notifications
  // Keeps it for the commit, unless an equal one is kept.
  Status Queue(Notify notification);
  Notifications TakeNotifications() { return std::exchange(notifications_, {}); }

  // --- savepoints
  // Takes the memory of a savepoint. Set it once the engine has accepted it.
  Result<Mark> PrepareSavepoint(const std::string& name, SessionState now) const;
  void SetSavepoint(Mark mark) { savepoints_.push_back(std::move(mark)); }
  // Both drop the later savepoints. The engine has checked the name.
  void Release(const std::string& name);
  std::optional<SessionState> RollBackTo(const std::string& name);

 private:
  void DropSavepointsBehind(const std::string& name);

  const Account* const account_;
  bool implicit_ = true, failed_ = false, committing_ = false;
  bool queried_ = false, has_local_ = false, skips_next_ = false;
  SessionState before_;
  SettingsPtr lasting_;
  std::vector<Mark> savepoints_;
  Notifications notifications_;
  std::shared_ptr<TransactionKeeper> keeper_;  // null: the engine knows nothing of it yet
};

// kLimit: its channel or its payload is too long.
Status CheckNotification(const Notify& notification);

}  // namespace kalamdb::postgres
