// Opens and ends transaction blocks, and tells the client of changed settings.
#include <fmt/format.h>

#include "postgres/session.h"

namespace kalamdb::postgres {

bool Session::CheckBlock(const Statement& statement) {
  if (block_ == nullptr || !block_->failed() || statement.repairs_block()) return true;
  Fail({.state = kTransactionFailed,
        .message =
            "current transaction is aborted, commands ignored until end of transaction block"});
  return false;
}

void Session::OpenBlock() { block_ = std::make_unique<Block>(&account_, state()); }

void Session::Commit(std::function<void()> then) {
  block_->BeginCommit();
  const auto committed = [this, then = std::move(then)] {
    EndBlock(block_->lasting());
    then();
  };
  // The client may leave while the commit is written, and its listeners must still hear of it.
  ResultWriter::Options options;
  if (Block::Notifications queued = block_->TakeNotifications(); !queued.empty()) {
    // Paid only now: listeners may have come, and many open blocks may commit at once.
    if (!Check(host_->AdmitDelivery(queued.size()))) return;
    options.on_success = [publish = host_->publisher(),
                          all = std::make_shared<Block::Notifications>(std::move(queued))] {
      std::vector<Notify> sent;
      for (auto& notification : *all) sent.push_back(std::move(notification.first));
      publish(sent);
    };
  }
  if (!block_->has_transaction()) {
    if (options.on_success) options.on_success();
    return committed();
  }
  engine::SqlRequest request;
  request.sql = "COMMIT";
  Submit(std::move(request), std::move(options), [this, committed](Outcome&) {
    block_->NoteCommitted();
    committed();
  });
}

void Session::CommitAndComplete(std::string tag) {
  Commit([this, tag = std::move(tag)] { AppendComplete(&Out(), tag); });
}

void Session::CommitInBetween(std::function<void()> then) {
  if (!block_->has_local()) return Commit(std::move(then));
  Commit([this, local = settings_, then = std::move(then)] {
    OpenBlock();
    block_->SkipNext();
    Adopt(local);
    then();
  });
}

void Session::RollBack() {
  portals_.CloseAfter(block_->before().last_portal);
  EndBlock(block_->before().settings);
}

void Session::EndBlock(SettingsPtr settings) {
  block_ = nullptr;
  portals_.CloseUnlessHeld();
  Adopt(std::move(settings));
}

void Session::Adopt(SettingsPtr settings) {
  if (settings != settings_) settings->Report(settings_.get(), &Out());
  settings_ = std::move(settings);
}

void Session::WarnIfIgnored(std::string_view name, std::string_view value) {
  if (!Settings::Ignores(name, value)) return;
  Warn(kWarning, fmt::format("{} stays \"{}\" here", name, *settings_->Get(name)));
}

Status Session::AdmitChanges(size_t changes) {
  // Drivers and pools change a few settings for each request, and do not retry.
  constexpr size_t kFreeChanges = 12, kChangesPerStatement = 4;
  return changes <= kFreeChanges ? Status() : host_->Admit(changes / kChangesPerStatement);
}

Status Session::Change(const SetSetting& change) {
  KDB_ASSIGN_OR_RETURN(SettingsPtr changed, block_ != nullptr
                                                ? block_->Change(settings_, change, initial_)
                                                : Changed(settings_, change, initial_));
  if (change.value) WarnIfIgnored(change.name, *change.value);
  if (block_ == nullptr && IsLocal(change)) {
    Warn(kNoTransaction, "this setting holds within a transaction block only");
  } else {
    Adopt(std::move(changed));
  }
  return {};
}

Status Session::Send(Notify notification) {
  KDB_RETURN_IF_ERROR(CheckNotification(notification));
  KDB_RETURN_IF_ERROR(host_->Admit(1));
  if (block_ != nullptr) return block_->Queue(std::move(notification));
  KDB_RETURN_IF_ERROR(host_->AdmitDelivery(1));
  host_->publisher()({std::move(notification)});
  return {};
}

void Session::Run(const BeginBlock& s, const PortalPtr& portal) {
  // It is implicit until its modes are accepted, so that an error leaves no block behind.
  if (block_ == nullptr) OpenBlock();
  if (!block_->implicit()) Warn(kTransactionOpen, "there is already a transaction in progress");
  for (const SetSetting& mode : s.modes) {
    if (!Check(Change(mode))) return;
  }
  block_->MakeExplicit();
  Complete(*portal, "BEGIN");
}

void Session::Run(const EndOfBlock& s, const PortalPtr& portal) {
  if (block_ == nullptr || block_->implicit())
    Warn(kNoTransaction, "there is no transaction in progress");
  if (block_ == nullptr) return Complete(*portal, s.commits ? "COMMIT" : "ROLLBACK");
  if (s.commits && !block_->failed())
    return Commit([this, portal] { Complete(*portal, "COMMIT"); });
  RollBack();
  Complete(*portal, "ROLLBACK");
}

void Session::Run(const Savepoint& s, const PortalPtr& portal) {
  if (block_ == nullptr || block_->implicit()) {
    return Fail(
        {.state = kNoTransaction, .message = "savepoints can only be used in transaction blocks"});
  }
  if (s.action == Savepoint::Action::kSet) {
    Result<Block::Mark> mark = block_->PrepareSavepoint(s.name, state());
    if (!mark.ok()) return Fail(mark.status());
    return RunInEngine(portal, [this, kept = std::make_shared<Block::Mark>(mark.Take())](Outcome&) {
      block_->SetSavepoint(std::move(*kept));
    });
  }
  RunInEngine(portal, [this, s](Outcome&) {
    if (s.action == Savepoint::Action::kRelease) return block_->Release(s.name);
    if (const std::optional<Block::SessionState> earlier = block_->RollBackTo(s.name)) {
      portals_.CloseAfter(earlier->last_portal);
      Adopt(earlier->settings);
    }
  });
}

}  // namespace kalamdb::postgres
