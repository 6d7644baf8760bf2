#include "live/loop_hub.h"

#include <map>

#include "base/withheld_errors.h"
#include "live/live_session.h"

namespace kalamdb::live {

namespace {

// Changes are worked off for so long before the loop looks at its sockets again.
constexpr int64_t kSliceMicros = 200;
// And no more than so many bytes before what was queued is offered to the sockets: enough for
// several changes to leave in one write, and a bound on the memory of a burst.
constexpr uint64_t kBytesBeforeFlush = 8 << 20;
// A burst for clients that read well takes no more than this part of the SendMemory.
constexpr uint64_t kBurstShare = 4;
// What a message costs beside its body.
constexpr size_t kBytesPerMessage = 64;
// A filter that fails may do so with every change.
constexpr int64_t kWarningPauseMicros = 10'000'000;
// While sessions wait for memory. Only a few go on at a time, because the first of them may fill it
// again, and the others then read their rows in vain.
constexpr int64_t kMemoryPollMillis = 10;
constexpr size_t kSessionsPerPoll = 16;
constexpr int64_t kDropPauseMicros = 250'000;

// Whether two versions of a table have the same columns, so that bound filters and projections
// still mean the same.
bool SameColumns(const Schema& a, const Schema& b) {
  if (a.size() != b.size()) return false;
  for (size_t i = 0; i < a.size(); ++i) {
    const Column &x = a.column(i), &y = b.column(i);
    if (x.id != y.id || x.name != y.name || x.type != y.type || x.nullable != y.nullable) {
      return false;
    }
  }
  return true;
}

// Whether the query means something else for this version of its table.
bool NeedsRebinding(const SubscriptionQuery& query, const catalog::TableInfo& current) {
  const catalog::TableInfo& old = *query.table;
  return !SameColumns(*old.schema, *current.schema) || old.row_security != current.row_security ||
         (query.guard != nullptr && old.policies_millis != current.policies_millis);
}

}  // namespace

LoopHub::LoopHub(Hub* hub, Loop* loop)
    : hub_(hub),
      loop_(loop),
      inbox_(deps().config->memory.live_inbox_bytes),
      flush_at_bytes_(std::min(kBytesBeforeFlush, memory().limit() / kBurstShare)) {}

void LoopHub::Enqueue(Inbox::Item item) {
  if (inbox_.Push(std::move(item))) loop_->PostLater([this] { Drain(); });
}

void LoopHub::CallAfter(int64_t millis, std::function<void()> f) {
  loop_->Post(
      [this, millis, f = std::move(f)]() mutable { loop_->PostAfter(millis, std::move(f)); });
}

void LoopHub::AddInterest(const FeedKey& feed) {
  hub_->interest_.Add(feed.table, feed.owner, loop_->index());
}

void LoopHub::RemoveInterest(const FeedKey& feed) {
  hub_->interest_.Remove(feed.table, feed.owner, loop_->index());
}

void LoopHub::Drain() {
  if (deps().on_activity) deps().on_activity();
  std::lock_guard lock(mutex);
  drain_posted_ = false;
  try {
    if (interrupted_) EndAllSessions();
    DrainSlice();
  } catch (const std::exception&) {
    interrupted_ = true;
    inbox_.WakeAtNextPush();  // in case the next line fails too
    loop_->PostAfter(kMemoryPollMillis, [this] { Drain(); });
    throw;
  }
}

void LoopHub::EndAllSessions() {
  for (LiveSession* session : sessions_) {
    session->End(1013, "Changes could not be delivered; connect again");
  }
  // Other loops may have subscribers to the answers that this one keeps current.
  answers().OnDefinitionChanged(this);
  if (current_ != nullptr) {
    answers().OnLost(this, {current_->table->id, current_->owner});
    inbox_.Release(*std::exchange(current_, nullptr));
  }
  rebinds_.clear();
  rebound_to_ = nullptr;
  interrupted_ = false;
}

void LoopHub::DrainSlice() {
  slice_end_micros_ = deps().clock->MonotonicMicros() + kSliceMicros;
  while (unflushed_bytes_ < flush_at_bytes_) {
    if (!rebinds_.empty()) {
      RebindSome();
    } else if (current_ == nullptr && !TakeItem()) {
      break;
    }
    if (current_ != nullptr) Distribute();
    if (deps().clock->MonotonicMicros() >= slice_end_micros_) {
      DrainNextTurn();
      break;
    }
  }
  AwaitFlush();
}

void LoopHub::DrainNextTurn() {
  // At most one at a time: a turn works off one slice, whoever else asked for it.
  if (drain_posted_) return;
  loop_->PostLater([this] { Drain(); });
  drain_posted_ = true;
}

bool LoopHub::TakeItem() {
  std::optional<Inbox::Item> item = inbox_.Pop();
  if (!item) return false;
  if (auto* set = std::get_if<shard::ChangeSetPtr>(&*item)) {
    current_ = std::move(*set);
    next_change_ = 0;
    RequestReload(sight_.AffectedBy(*current_));
    answers().OnCommit(this, current_);
  } else if (const auto* change = std::get_if<Inbox::TableChange>(&*item)) {
    Apply(*change);
    answers().OnDefinitionChanged(this);
  } else if (std::holds_alternative<Inbox::ViewChange>(*item)) {
    EndQueriesOfChangedViews();
    answers().OnDefinitionChanged(this);
  } else if (const auto* news = std::get_if<AnswerNewsPtr>(&*item)) {
    Apply(**news);
  } else if (const auto* rights = std::get_if<Inbox::RightsChange>(&*item)) {
    Apply(*rights);
  } else {
    const FeedKey& feed = std::get<Inbox::Lost>(*item).feed;
    answers().OnLost(this, feed);
    RequestReload(sight_.All(feed.table));
    FallBehind(feed);
  }
  return true;
}

bool LoopHub::SliceOver() const {
  return unflushed_bytes_ >= flush_at_bytes_ ||
         deps().clock->MonotonicMicros() >= slice_end_micros_;
}

void LoopHub::Distribute() {
  const FeedKey key{current_->table->id, current_->owner};
  const auto feed = feeds_.find(key);
  if (feed != feeds_.end()) {
    std::vector<FilterFailure> failures;
    const Status failed = feed->second.Distribute(*current_, &next_change_, *this, &failures);
    if (!failed.ok()) Warn(current_->table->qualified(), failed);
    if (failed.code() == ErrorCode::kCorruption) {
      // Rows that cannot be read were not delivered: the catching up reads them from storage, or
      // tells the client why it cannot.
      FallBehind(key);
    }
    // The feed may be gone after this.
    for (const FilterFailure& f : failures) {
      LiveSession* const session = f.subscription->session;
      session->RemoveWithError(*f.subscription,
                               Refusal::Failed(MessageFor(f.why, session->role())));
    }
    if (failed.code() != ErrorCode::kCorruption && next_change_ < current_->changes.size()) {
      return;
    }
  }
  inbox_.Release(*current_);
  current_ = nullptr;
}

void LoopHub::AwaitFlush() {
  if (unflushed_bytes_ == 0 || awaits_flush_) return;
  loop_->PostFlushed([this] {
    {
      std::lock_guard lock(mutex);
      awaits_flush_ = false;
      unflushed_bytes_ = 0;
      if (drain_posted_) return;
    }
    Drain();
  });
  awaits_flush_ = true;
}

void LoopHub::FallBehind(const FeedKey& key) {
  const auto feed = feeds_.find(key);
  if (feed == feeds_.end()) return;
  const int64_t offered = feed->second.offered();
  for (RowSubscription* s : feed->second.Subscribers())
    s->session->delivery().FallBehind(*s, offered);
}

void LoopHub::Warn(const std::string& table, const Status& failed) {
  const int64_t now = deps().clock->MonotonicMicros();
  if (now < next_warning_micros_) return;
  next_warning_micros_ = now + kWarningPauseMicros;
  deps().log->Warn("live", "changes of {} could not be evaluated: {}", table, failed.message());
}

const HubDeps& LoopHub::deps() const { return hub_->deps_; }

bool LoopHub::AwaitWorker() {
  if (!awaits_worker_) {
    awaits_worker_ = deps().when_worker_free && deps().when_worker_free([this] {
      loop_->Post([this] {
        std::lock_guard lock(mutex);
        awaits_worker_ = false;
        for (LiveSession* session : sessions_) session->CatchUpSoon();
      });
    });
  }
  return awaits_worker_;
}

void LoopHub::AwaitMemory(LiveSession* session) {
  if (!session->place().awaits_memory) awaiting_memory_.push_back(session);
  session->place().awaits_memory = true;
  PollMemorySoon();
}

void LoopHub::PollMemorySoon() {
  if (polls_memory_) return;
  loop_->PostAfter(kMemoryPollMillis, [this] { PollMemory(); });
  polls_memory_ = true;
}

void LoopHub::PollMemory() {
  std::lock_guard lock(mutex);
  polls_memory_ = false;
  if (awaiting_memory_.empty()) return std::vector<LiveSession*>().swap(awaiting_memory_);
  PollMemorySoon();
  const int64_t now = deps().clock->MonotonicMicros();
  if (memory().full() && now >= next_drop_micros_) {
    next_drop_micros_ = now + kDropPauseMicros;
    hub_->DropSlowReaders();
  }
  for (size_t i = 0; i < kSessionsPerPoll && !awaiting_memory_.empty() && !memory().full(); ++i) {
    LiveSession* const session = awaiting_memory_.front();
    awaiting_memory_.erase(awaiting_memory_.begin());
    session->place().awaits_memory = false;
    session->OnMemory();
  }
}

void LoopHub::Add(LiveSession* session) {
  session->place().index = sessions_.size();
  sessions_.push_back(session);
  ++hub_->sessions_;
}

void LoopHub::Remove(LiveSession* session) {
  if (session->place().awaits_memory) std::erase(awaiting_memory_, session);
  LiveSession* const last = sessions_.back();
  sessions_[session->place().index] = last;
  last->place().index = session->place().index;
  sessions_.pop_back();
  if (sessions_.empty()) std::vector<LiveSession*>().swap(sessions_);
  --hub_->sessions_;
}

void LoopHub::RequestReload(const std::vector<RowSubscription*>& subscriptions) {
  for (RowSubscription* s : subscriptions) s->session->delivery().RequestReload(*s);
}

void LoopHub::Watch(RowSubscription* s) {
  if (s->query->guard == nullptr) return;
  sight_.Add(s);
  for (const auto& [table, user_column] : s->query->guard->looked_up) {
    hub_->interest_.Add(table->id, "", loop_->index());
  }
}

void LoopHub::Watch(RowSubscription* s, const Inbox::TableChange& emptied) {
  Unwatch(s);
  auto query = std::make_shared<SubscriptionQuery>(*s->query);
  auto guard = std::make_shared<Guard>(*query->guard);
  for (query::LookedUpTable& other : guard->looked_up) {
    if (other.table->id == emptied.id) other.table = emptied.current;
  }
  query->guard = std::move(guard);
  s->query = std::move(query);
  Watch(s);
  s->session->delivery().RequestReload(*s);
}

void LoopHub::Unwatch(RowSubscription* s) {
  if (s->query->guard == nullptr) return;
  sight_.Remove(s);
  for (const auto& [table, user_column] : s->query->guard->looked_up) {
    hub_->interest_.Remove(table->id, "", loop_->index());
  }
}

void LoopHub::Register(RowSubscription* subscription) {
  const SubscriptionQuery& q = *subscription->query;
  const TableId table = q.table->id;
  const std::string owner = q.owner;
  feeds_[FeedKey{table, owner}].Add(subscription);
  hub_->interest_.Add(table, owner, loop_->index());
  Watch(subscription);
}

void LoopHub::Unregister(RowSubscription* subscription) {
  Unwatch(subscription);
  const SubscriptionQuery& q = *subscription->query;
  std::replace(rebinds_.begin(), rebinds_.end(), subscription,
               static_cast<RowSubscription*>(nullptr));
  const FeedKey key{q.table->id, q.owner};
  hub_->interest_.Remove(key.table, key.owner, loop_->index());
  const auto feed = feeds_.find(key);
  if (feed == feeds_.end()) return;
  feed->second.Remove(subscription);
  if (feed->second.empty()) feeds_.erase(feed);
}

void LoopHub::AddAsker(AnswerSubscription* subscription) {
  askers_[AnswerBook::IdOf(*subscription->shared)].insert(subscription);
}

void LoopHub::RemoveAsker(AnswerSubscription* subscription) {
  const auto askers = askers_.find(AnswerBook::IdOf(*subscription->shared));
  if (askers == askers_.end()) return;
  askers->second.erase(subscription);
  if (askers->second.empty()) askers_.erase(askers);
}

void LoopHub::Apply(const AnswerNews& news) {
  const auto askers = askers_.find(news.answer);
  if (askers == askers_.end()) return;
  // The list is copied, because a subscription may end the one whose id it takes over.
  std::vector<AnswerSubscriptionPtr> concerned;
  for (AnswerSubscription* s : askers->second) concerned.push_back(s->shared_from_this());
  size_t bytes = 0;
  for (const EncodedChange& change : news.changes) bytes += change.body->size() + kBytesPerMessage;
  for (const auto& s : concerned) {
    if (!s->attached()) continue;
    unflushed_bytes_ += bytes;
    s->session->answers().Take(*s, news);
  }
}

void LoopHub::Deliver(RowSubscription& subscription, int64_t seq, const SharedBytes& body) {
  unflushed_bytes_ += body->size() + kBytesPerMessage;
  subscription.session->delivery().Deliver(subscription, seq, body);
}

void LoopHub::LeaveToWorker(RowSubscription& subscription, int64_t offered) {
  subscription.costly = true;
  LeaveForLater(subscription, offered);
}

void LoopHub::LeaveForLater(RowSubscription& subscription, int64_t offered) {
  subscription.session->delivery().FallBehind(subscription, offered);
}

void LoopHub::Follow(const Inbox::TableChange& change) {
  std::vector<std::pair<RowSubscription*, int64_t>> concerned;  // and what it was offered
  for (const auto& [key, feed] : feeds_) {
    if (key.table != change.id) continue;
    for (RowSubscription* s : feed.Subscribers()) concerned.emplace_back(s, feed.offered());
  }
  for (const auto& [s, offered] : concerned) {
    const SubscriptionQueryPtr before = s->query;
    // The transaction that emptied the table may have altered it too.
    if (!MayContinue(s, *change.current)) continue;
    SubscriptionQueryPtr query;
    if (NeedsRebinding(*before, *change.current)) {
      query = BindAnew(s, change.current);
      if (query == nullptr) continue;
    } else {
      auto moved = std::make_shared<SubscriptionQuery>(*before);
      moved->table = change.current;
      query = std::move(moved);
    }
    Unregister(s);
    s->query = std::move(query);
    Register(s);
    if (before->ShownColumns() != s->query->ShownColumns()) s->session->delivery().SendColumns(*s);
    s->session->delivery().Empty(*s, before, change.rows, offered);
  }
}

void LoopHub::Apply(const Inbox::TableChange& change) {
  if (change.current != nullptr && change.current->id != change.id) {
    for (RowSubscription* s : sight_.All(change.id)) Watch(s, change);
    return Follow(change);
  }
  // Pointers stay good: a subscription goes only by its own removal.
  std::vector<RowSubscription*> concerned;
  for (const auto& [key, feed] : feeds_) {
    if (key.table != change.id) continue;
    const auto subscribers = feed.Subscribers();
    concerned.insert(concerned.end(), subscribers.begin(), subscribers.end());
  }
  for (RowSubscription* s : concerned) {
    const catalog::TableInfo& old = *s->query->table;
    if (change.current == nullptr) {
      s->session->RemoveWithError(*s, Refusal::NoTable(old.ns + "." + old.name));
      continue;
    }
    // A subscription that began after the statement is already bound to this version or a newer
    // one.
    if (!old.stale.load(std::memory_order_acquire) ||
        old.schema->version() > change.current->schema->version()) {
      continue;
    }
    if (MayContinue(s, *change.current) && NeedsRebinding(*s->query, *change.current)) {
      rebinds_.push_back(s);
    }
  }
  if (change.current == nullptr) return;
  rebound_to_ = change.current;
  if (rebinds_.empty()) EndRebinding();
}

void LoopHub::EndQueriesOfChangedViews() {
  std::map<std::pair<std::string, std::string>, std::optional<uint64_t>> digests;  // of now
  const auto has_changed = [&](const query::ViewVersion& known) {
    const auto [now, is_new] = digests.try_emplace({known.ns, known.name});
    if (is_new) now->second = query::CurrentDigest(deps().sources, known);
    return now->second != known.digest;
  };
  std::vector<RowSubscription*> changed;
  for (const auto& [key, feed] : feeds_) {
    for (RowSubscription* s : feed.Subscribers()) {
      if (std::ranges::any_of(s->query->views.versions, has_changed)) changed.push_back(s);
    }
  }
  for (RowSubscription* s : changed) s->session->RemoveWithError(*s, ViewChanged());
}

void LoopHub::RebindSome() {
  do {
    RowSubscription* const s = rebinds_.back();
    rebinds_.pop_back();
    if (s != nullptr) Rebind(s, rebound_to_);
  } while (!rebinds_.empty() && !SliceOver());
  if (rebinds_.empty()) EndRebinding();
}

void LoopHub::EndRebinding() {
  const catalog::TablePtr table = std::exchange(rebound_to_, nullptr);
  // The other subscriptions continue unchanged. They stay in the interest index, or a commit in
  // between would find no subscriber.
  for (auto& [key, feed] : feeds_) {
    if (key.table == table->id) feed.Rebind(table);
  }
}

bool LoopHub::MayContinue(RowSubscription* s, const catalog::TableInfo& table) {
  // After a rename the statement no longer names this table, and a resume would read another one.
  const std::optional<Refusal> refusal =
      table.name != s->query->table->name
          ? Refusal{kResumeTooOld, "The table was renamed; subscribe again"}
          : RefuseSubscriber(table, s->session->role());
  if (refusal) s->session->RemoveWithError(*s, *refusal);
  return !refusal;
}

SubscriptionQueryPtr LoopHub::BindAnew(RowSubscription* s, const catalog::TablePtr& table) {
  const Binding binding = RebindSubscription(
      deps().sources, table, *s->sql, s->query->views,
      {s->session->user(), s->session->role(), /*on_loop=*/false, s->query->default_ns},
      deps().clock->WallMicros());
  if (binding.query == nullptr) s->session->RemoveWithError(*s, binding.refusal);
  return binding.query;
}

void LoopHub::Rebind(RowSubscription* s, const catalog::TablePtr& table) {
  SubscriptionQueryPtr query = BindAnew(s, table);
  if (query == nullptr) return;
  const bool told = s->query->ShownColumns() != query->ShownColumns();
  const bool sees_others = s->query->table->policies_millis != table->policies_millis ||
                           query->meaning_version > s->query->table->schema->version();
  // The feed stays, and with it the place in the interest index.
  Feed& feed = feeds_.at(FeedKey{table->id, query->owner});
  Unwatch(s);
  feed.Remove(s);
  s->query = std::move(query);
  feed.Add(s);
  Watch(s);
  // Held changes are encoded with the former columns.
  if (told && !s->held.empty()) s->session->delivery().FallBehind(*s, s->boundary);
  if (told) s->session->delivery().SendColumns(*s);
  if (sees_others) s->session->delivery().RequestReload(*s);
}

void LoopHub::Apply(const Inbox::RightsChange& change) {
  for (LiveSession* session : sessions_) {
    if (session->user() == change.user) session->EndForRights();
  }
}

}  // namespace kalamdb::live
