// Transaction blocks, and what takes part in them beside rows: settings and notifications.
#include <fmt/format.h>

#include "postgres/session.h"
#include "sql/lexer.h"

namespace kalamdb::postgres {

namespace {

constexpr size_t kMostPayloadBytes = 7999, kMostChannelBytes = 63;  // as PostgreSQL
constexpr size_t kMostNotifications = 256;                          // of one transaction

}  // namespace

bool Session::CheckBlock(const Statement& statement) {
  if (block_ == nullptr || !block_->failed || statement.repairs_block()) return true;
  Fail({.state = kTransactionFailed,
        .message =
            "current transaction is aborted, commands ignored until end of transaction block"});
  return false;
}

void Session::OpenBlock(bool implicit) {
  block_ = std::make_unique<Block>();
  block_->implicit = implicit;
  block_->last_portal = last_portal_;
  block_->before = block_->lasting = settings_;
}

void Session::Commit(std::function<void()> then) {
  block_->committing = true;
  const auto committed = [this, then = std::move(then)] {
    EndBlock(block_->lasting);
    then();
  };
  // The client may leave while the commit is written, and its listeners must still hear of it.
  ResultWriter::Options options;
  if (!block_->notifications.empty()) {
    // Paid only now: listeners may have come, and many open blocks may commit at once.
    if (const Status admitted = host_->AdmitDelivery(block_->notifications.size());
        !admitted.ok()) {
      return Fail(admitted);
    }
    options.on_success =
        [publish = host_->publisher(),
         all = std::make_shared<Block::Notifications>(std::move(block_->notifications))] {
          std::vector<Notify> sent;
          for (auto& notification : *all) sent.push_back(std::move(notification.first));
          publish(sent);
        };
  }
  if (block_->keeper == nullptr || block_->keeper->id.empty()) {
    if (options.on_success) options.on_success();
    return committed();
  }
  engine::SqlRequest request;
  request.sql = "COMMIT";
  Submit(std::move(request), std::move(options), [this, committed](Outcome&) {
    block_->keeper->id.clear();
    committed();
  });
}

void Session::CommitAndComplete(std::string tag) {
  Commit([this, tag = std::move(tag)] { AppendComplete(&Out(), tag); });
}

void Session::CommitInBetween(std::function<void()> then) {
  if (!block_->has_local) return Commit(std::move(then));
  Commit([this, local = settings_, then = std::move(then)] {
    OpenBlock(/*implicit=*/true);
    block_->has_local = block_->queried = block_->skips_next = true;
    Adopt(local);
    then();
  });
}

void Session::RollBack() {
  ClosePortalsAfter(block_->last_portal);
  EndBlock(block_->before);
}

void Session::EndBlock(SettingsPtr settings) {
  block_ = nullptr;
  ClosePortals();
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

bool Session::AdmitChanges(size_t changes) {
  // Drivers and pools change a few settings for each request, and do not retry.
  constexpr size_t kFreeChanges = 12, kChangesPerStatement = 4;
  if (changes <= kFreeChanges) return true;
  const Status admitted = host_->Admit(changes / kChangesPerStatement);
  if (!admitted.ok()) Fail(admitted);
  return admitted.ok();
}

bool Session::Change(const SetSetting& change) {
  const std::string name = sql::FoldCase(change.name);
  const bool local =
      change.local || name == "transaction_isolation" || name == "transaction_read_only";
  const auto changed = [&](const SettingsPtr& from) -> Result<SettingsPtr> {
    if (change.name.empty()) return initial_;
    const Result<std::string> first = initial_->Get(change.name);
    auto to = std::make_shared<Settings>(*from);
    KDB_RETURN_IF_ERROR(to->Set(change.name, change.value.value_or(first.ok() ? *first : "")));
    return SettingsPtr(std::move(to));
  };
  Result<SettingsPtr> now = changed(settings_);
  Result<SettingsPtr> later = block_ == nullptr || local ? now : changed(block_->lasting);
  if (!now.ok() || !later.ok()) {
    Fail(now.ok() ? later.status() : now.status());
    return false;
  }
  if (block_ != nullptr && settings_->read_only() != (*now)->read_only()) {
    if (name != "transaction_read_only") {
      // Defaults are for the next transaction.
      auto kept = std::make_shared<Settings>(**now);
      kept->set_read_only(settings_->read_only());
      now = SettingsPtr(std::move(kept));
    } else if (settings_->read_only() && block_->queried) {
      Fail({.state = kTransactionOpen,
            .message = "transaction read-write mode must be set before any query"});
      return false;
    }
  }
  if (change.value) WarnIfIgnored(change.name, *change.value);
  if (block_ == nullptr && local) {
    Warn(kNoTransaction, "this setting holds within a transaction block only");
    return true;
  }
  if (block_ != nullptr && !local) block_->lasting = later.Take();
  if (block_ != nullptr && local) block_->has_local = true;
  Adopt(now.Take());
  return true;
}

bool Session::Send(Notify notification) {
  Status refused = host_->Admit(1);
  if (refused.ok() && block_ == nullptr) refused = host_->AdmitDelivery(1);
  if (notification.channel.size() > kMostChannelBytes ||
      notification.payload.size() > kMostPayloadBytes) {
    refused = LimitExceeded(fmt::format("a channel may have {} bytes, and a payload {}",
                                        kMostChannelBytes, kMostPayloadBytes));
  } else if (block_ != nullptr && block_->notifications.size() >= kMostNotifications) {
    refused =
        LimitExceeded(fmt::format("a transaction may send {} notifications", kMostNotifications));
  }
  if (!refused.ok()) {
    Fail(refused);
    return false;
  }
  if (block_ == nullptr) {
    host_->publisher()({std::move(notification)});
    return true;
  }
  for (const auto& earlier : block_->notifications) {
    if (earlier.first == notification) return true;
  }
  MemoryShare memory;
  if (!Hold(&memory, sizeof notification + kMostChannelBytes + notification.payload.size()))
    return false;
  block_->notifications.emplace_back(std::move(notification), std::move(memory));
  return true;
}

void Session::Run(const BeginBlock& s, const PortalPtr& portal) {
  // It is implicit until its modes are accepted, so that an error leaves no block behind.
  if (block_ == nullptr) OpenBlock(/*implicit=*/true);
  if (!block_->implicit) Warn(kTransactionOpen, "there is already a transaction in progress");
  for (const SetSetting& mode : s.modes) {
    if (!Change(mode)) return;
  }
  block_->implicit = false;
  Complete(*portal, "BEGIN");
}

void Session::Run(const EndOfBlock& s, const PortalPtr& portal) {
  if (block_ == nullptr || block_->implicit)
    Warn(kNoTransaction, "there is no transaction in progress");
  if (block_ == nullptr) return Complete(*portal, s.commits ? "COMMIT" : "ROLLBACK");
  if (s.commits && !block_->failed) return Commit([this, portal] { Complete(*portal, "COMMIT"); });
  RollBack();
  Complete(*portal, "ROLLBACK");
}

void Session::Run(const Savepoint& s, const PortalPtr& portal) {
  if (block_ == nullptr || block_->implicit) {
    return Fail(
        {.state = kNoTransaction, .message = "savepoints can only be used in transaction blocks"});
  }
  std::vector<Block::Mark>& marks = block_->savepoints;
  if (s.action == Savepoint::Action::kSet) {
    const auto mark = std::make_shared<Block::Mark>(Block::Mark{
        s.name, settings_, block_->lasting, block_->notifications.size(), last_portal_});
    if (!Hold(&mark->memory, s.name.size() + 2 * Settings::kMostBytes)) return;
    return RunInEngine(portal, [mark, &marks](Outcome&) { marks.push_back(std::move(*mark)); });
  }
  RunInEngine(portal, [this, s, &marks](Outcome&) {
    while (!marks.empty() && marks.back().savepoint != s.name) marks.pop_back();
    if (marks.empty()) return;
    if (s.action == Savepoint::Action::kRelease) return marks.pop_back();
    block_->failed = false;
    ClosePortalsAfter(marks.back().last_portal);
    block_->lasting = marks.back().lasting;
    block_->notifications.resize(marks.back().notifications);
    Adopt(marks.back().settings);
  });
}

}  // namespace kalamdb::postgres
