#include "live/loop_hub.h"

#include "base/withheld_errors.h"
#include "http/ws_frame.h"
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
// A change that is delivered so long after its commit is late.
constexpr int64_t kLateMicros = 250'000;
// What a message costs beside its body.
constexpr size_t kBytesPerMessage = 64;
// A filter that fails may do so with every change.
constexpr int64_t kWarningPauseMicros = 10'000'000;
// After an exception, which may have come from a lack of memory.
constexpr int64_t kDrainAgainMillis = 10;

bool IsLateAt(int64_t now_micros, int64_t committed_micros) {
  return now_micros > committed_micros + kLateMicros;
}

}  // namespace

LoopHub::LoopHub(Hub* hub, Loop* loop)
    : hub_(hub),
      loop_(loop),
      feeds_(&hub->interest_, loop->index()),
      rebinder_(&deps(), &feeds_),
      memory_queue_(this),
      inbox_(deps().config->memory.live_inbox_bytes),
      flush_at_bytes_(std::min(kBytesBeforeFlush, memory().limit() / kBurstShare)) {}

void LoopHub::Enqueue(Inbox::Item item) {
  if (!inbox_.Push(std::move(item))) return;
  try {
    loop_->PostLater([this] { Drain(); });
  } catch (const std::exception&) {
    inbox_.WakeAtNextPush();  // or no later item would wake the loop
    throw;
  }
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
    loop_->PostAfter(kDrainAgainMillis, [this] { Drain(); });
    throw;
  }
}

void LoopHub::EndAllSessions() {
  for (LiveSession* session : sessions_) {
    session->End(ws::kTryAgainLater, "Changes could not be delivered; connect again");
  }
  // Other loops may have subscribers to the answers that this one keeps current.
  answers().OnDefinitionChanged(this);
  if (current_ != nullptr) {
    answers().OnLost(this, {current_->table->id, current_->owner});
    inbox_.Release(*std::exchange(current_, nullptr));
  }
  rebinder_.Clear();
  askers_.Clear();
  interrupted_ = false;
}

void LoopHub::DrainSlice() {
  slice_end_micros_ = deps().clock->MonotonicMicros() + kSliceMicros;
  while (const auto rights = inbox_.PopRightsChange()) Apply(*rights);
  while (unflushed_bytes_ < flush_at_bytes_) {
    if (rebinder_.busy()) {
      rebinder_.Step();
    } else if (askers_.busy()) {
      for (const EncodedChange& change : askers_.Step()) CountUnflushed(*change.body);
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
    RequestReload(feeds_.sight().AffectedBy(*current_));
    answers().OnCommit(this, current_);
  } else if (auto* change = std::get_if<Inbox::TableChange>(&*item)) {
    const bool late = IsLateAt(slice_end_micros_, change->committed_micros);
    rebinder_.Begin(std::move(*change), late);
    answers().OnDefinitionChanged(this);
  } else if (std::holds_alternative<Inbox::ViewChange>(*item)) {
    rebinder_.EndQueriesOfChangedViews();
    answers().OnDefinitionChanged(this);
  } else if (const auto* news = std::get_if<AnswerNewsPtr>(&*item)) {
    askers_.Begin(*news);
  } else if (const auto* rights = std::get_if<Inbox::RightsChange>(&*item)) {
    Apply(*rights);
  } else if (const auto* turn = std::get_if<Inbox::Turn>(&*item)) {
    turn->run();
  } else {
    const FeedKey& feed = std::get<Inbox::Lost>(*item).feed;
    answers().OnLost(this, feed);
    RequestReload(feeds_.sight().All(feed.table));
    FallBehind(feed);
  }
  return true;
}

bool LoopHub::SliceOver() const {
  return unflushed_bytes_ >= flush_at_bytes_ ||
         deps().clock->MonotonicMicros() >= slice_end_micros_;
}

bool LoopHub::IsLate() const {
  if (askers_.busy()) return IsLateAt(slice_end_micros_, askers_.news().published_micros);
  return current_ != nullptr && IsLateAt(slice_end_micros_, current_->committed_micros);
}

void LoopHub::Distribute() {
  const FeedKey key{current_->table->id, current_->owner};
  if (Feed* const feed = feeds_.Find(key)) {
    std::vector<FilterFailure> failures;
    const Status failed = feed->Distribute(*current_, &next_change_, *this, &failures);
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
  const Feed* const feed = feeds_.Find(key);
  if (feed == nullptr) return;
  const int64_t offered = feed->offered();
  for (RowSubscription* s : feed->Subscribers()) s->session->delivery().FallBehind(*s, offered);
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

void LoopHub::Add(LiveSession* session) {
  session->place().index = sessions_.size();
  sessions_.push_back(session);
  ++hub_->sessions_;
}

void LoopHub::Remove(LiveSession* session) {
  memory_queue_.Remove(session);
  LiveSession* const last = sessions_.back();
  sessions_[session->place().index] = last;
  last->place().index = session->place().index;
  sessions_.pop_back();
  if (sessions_.empty()) std::vector<LiveSession*>().swap(sessions_);
  --hub_->sessions_;
}

void LoopHub::RequestReload(const std::vector<RowSubscription*>& subscriptions) {
  for (RowSubscription* s : subscriptions)
    s->session->delivery().RequestReload(*s, feeds_.Of(*s).offered());
}

void LoopHub::CountUnflushed(const std::string& body) {
  unflushed_bytes_ += body.size() + kBytesPerMessage;
}

void LoopHub::Deliver(RowSubscription& subscription, int64_t seq, const SharedBytes& body) {
  CountUnflushed(*body);
  subscription.session->delivery().Deliver(subscription, seq, body);
}

void LoopHub::LeaveToWorker(RowSubscription& subscription, int64_t offered) {
  subscription.costly = true;
  LeaveForLater(subscription, offered);
}

void LoopHub::LeaveForLater(RowSubscription& subscription, int64_t offered) {
  subscription.session->delivery().FallBehind(subscription, offered);
}

void LoopHub::Apply(const Inbox::RightsChange& change) {
  for (LiveSession* session : sessions_) {
    if (session->user() == change.user) session->EndForRights();
  }
}

}  // namespace kalamdb::live
