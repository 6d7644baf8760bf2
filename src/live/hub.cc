#include "live/hub.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/options.h"
#include "live/live_session.h"
#include "live/loop_hub.h"

namespace kalamdb::live {

Hub::Hub(const HubDeps& deps) : deps_(deps), answers_(std::make_unique<AnswerBook>(&deps_)) {
  static_assert(config::kMostIoThreads <= kMaxLoops);
  loops_.resize(kMaxLoops);
}

Hub::~Hub() = default;

LoopHub* Hub::OfLoop(Loop* loop) {
  std::lock_guard lock(loops_mutex_);
  auto& slot = loops_[static_cast<size_t>(loop->index())];
  if (slot == nullptr) slot = std::make_unique<LoopHub>(this, loop);
  return slot.get();
}

std::vector<LoopHub*> Hub::Loops() const {
  std::vector<LoopHub*> loops;
  std::lock_guard lock(loops_mutex_);
  for (const auto& loop : loops_) {
    if (loop != nullptr) loops.push_back(loop.get());
  }
  return loops;
}

void Hub::DropSlowReaders() {
  for (LoopHub* hub : Loops()) hub->loop()->Post([loop = hub->loop()] { loop->DropSlowReaders(); });
}

bool Hub::Wants(TableId table, std::string_view owner) {
  return interest_.Loops(table, owner) != 0;
}

void Hub::OnCommit(const shard::ChangeSetPtr& changes) {
  uint64_t mask = interest_.Loops(changes->table->id, changes->owner);
  std::lock_guard lock(loops_mutex_);
  for (size_t i = 0; mask != 0; ++i, mask >>= 1) {
    if ((mask & 1) != 0 && loops_[i] != nullptr) loops_[i]->Enqueue(changes);
  }
}

void Hub::OnLost(TableId table, std::string_view owner) {
  uint64_t mask = interest_.Loops(table, owner);
  std::lock_guard lock(loops_mutex_);
  for (size_t i = 0; mask != 0; ++i, mask >>= 1) {
    if ((mask & 1) == 0 || loops_[i] == nullptr) continue;
    loops_[i]->Enqueue(Inbox::Lost{FeedKey{table, std::string(owner)}});
  }
}

void Hub::OnTableChanged(TableId old, const catalog::TablePtr& current) {
  // The rows of an emptied table are deleted after this.
  const bool emptied = current != nullptr && current->id != old;
  const storage::SnapshotPtr rows = emptied ? deps_.sources.store->GetSnapshot() : nullptr;
  const int64_t now = deps_.clock->MonotonicMicros();
  std::lock_guard lock(loops_mutex_);
  for (const auto& loop : loops_) {
    if (loop != nullptr) loop->Enqueue(Inbox::TableChange{old, current, rows, now});
  }
}

void Hub::OnViewChanged() {
  std::lock_guard lock(loops_mutex_);
  for (const auto& loop : loops_) {
    if (loop != nullptr) loop->Enqueue(Inbox::ViewChange{});
  }
}

void Hub::OnRightsChanged(std::string_view user) {
  std::lock_guard lock(loops_mutex_);
  for (const auto& loop : loops_) {
    if (loop != nullptr) loop->Enqueue(Inbox::RightsChange{std::string(user)});
  }
}

std::unique_ptr<Session> Hub::NewSession(Loop* loop, Outbox* outbox, SessionRequest request) {
  LoopHub* hub = OfLoop(loop);
  std::lock_guard lock(hub->mutex);
  return std::make_unique<LiveSession>(hub, outbox, std::move(request));
}

std::vector<LiveInfo> Hub::List(std::string_view after) const {
  const auto for_each_later = [&](const auto& visit) {
    for (LoopHub* loop : Loops()) {
      const std::lock_guard lock(loop->mutex);
      for (const LiveSession* session : loop->sessions()) {
        if (session->subscriptions().empty()) continue;
        std::string position = LiveInfo::PositionOf(session->user(), session->connection_id());
        if (position.compare(after) > 0) visit(*session, std::move(position));
      }
    }
  };
  std::vector<LiveInfo> out;
  // All connections of a page may have ended between its two walks.
  while (out.empty()) {
    std::map<std::string, size_t> page;  // bytes by position
    size_t page_bytes = 0;
    for_each_later([&](const LiveSession& session, std::string position) {
      if (page_bytes >= kListPageBytes && position > page.rbegin()->first) return;
      size_t& bytes = page[std::move(position)];
      for (const auto& s : session.subscriptions()) bytes += sizeof(LiveInfo) + s->sql->size();
      page_bytes += bytes;
      while (page_bytes - page.rbegin()->second >= kListPageBytes) {
        page_bytes -= page.rbegin()->second;
        page.erase(std::prev(page.end()));
      }
    });
    if (page.empty()) break;
    for_each_later([&](const LiveSession& session, const std::string& position) {
      if (!page.contains(position)) return;
      for (const auto& s : session.subscriptions()) out.push_back(session.Info(*s));
    });
  }
  std::sort(out.begin(), out.end(), [](const LiveInfo& a, const LiveInfo& b) {
    return std::tie(a.user, a.connection_id, a.subscription_id) <
           std::tie(b.user, b.connection_id, b.subscription_id);
  });
  return out;
}

Status Hub::Kill(std::string_view live_id) {
  for (LoopHub* loop : Loops()) {
    std::lock_guard lock(loop->mutex);
    for (LiveSession* session : loop->sessions()) {
      // User ids may hold dashes: compare whole prefixes instead of splitting.
      const std::string prefix = session->LiveIdPrefix();
      if (!live_id.starts_with(prefix)) continue;
      session->Kill(live_id.substr(prefix.size()));
      return {};
    }
  }
  return NotFound(fmt::format("Connection not found for live query: {}", live_id));
}

HubCounters Hub::counters() const {
  HubCounters c{sessions_.load(), subscriptions_.load(), subscriptions_peak_.load(),
                fell_behind_.load()};
  c.memory_bytes = c.sessions * sizeof(LiveSession) + c.subscriptions * sizeof(RowSubscription);
  const AnswerBook::Counters answers = answers_->counters();
  c.answers = answers.answers;
  c.answer_runs = answers.runs;
  c.answer_bytes = answers.memory_bytes;
  return c;
}

bool Hub::Raise(const std::string& user, uint32_t UserCounts::* count, uint64_t most) {
  if (most == 0) return false;
  UserCounts& counts = per_user_[user];
  if (counts.*count >= most) return false;
  ++(counts.*count);
  return true;
}

void Hub::Lower(const std::string& user, uint32_t UserCounts::* count) {
  const auto found = per_user_.find(user);
  if (found == per_user_.end()) return;
  UserCounts& counts = found->second;
  --(counts.*count);
  if (counts.sessions == 0 && counts.subscriptions == 0) per_user_.erase(found);
}

bool Hub::CountIn(const std::string& user) {
  std::lock_guard lock(counts_mutex_);
  if (!Raise(user, &UserCounts::subscriptions, deps_.config->rate_limit.max_subscriptions_per_user))
    return false;
  const size_t total = ++subscriptions_;
  if (total > subscriptions_peak_) subscriptions_peak_ = total;
  return true;
}

void Hub::CountOut(const std::string& user) {
  std::lock_guard lock(counts_mutex_);
  Lower(user, &UserCounts::subscriptions);
  --subscriptions_;
}

bool Hub::CountSessionIn(const std::string& user) {
  // One for each subscription, and as many again for clients that reconnect before the server has
  // noticed the loss of their connections.
  constexpr uint64_t kLeastLimit = 200;
  const uint64_t most =
      std::max(kLeastLimit, uint64_t{2} * deps_.config->rate_limit.max_subscriptions_per_user);
  std::lock_guard lock(counts_mutex_);
  return Raise(user, &UserCounts::sessions, most);
}

void Hub::CountSessionOut(const std::string& user) {
  std::lock_guard lock(counts_mutex_);
  Lower(user, &UserCounts::sessions);
}

}  // namespace kalamdb::live
