#include "topics/broker.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/exception_status.h"
#include "catalog/meta_keys.h"

namespace kalamdb::topics {
namespace {

// Waits that end at about the same time share one call of the timer.
constexpr int64_t kTimerStepMillis = 50;
// A group without a stored offset is known to memory alone. It is forgotten when it has not
// asked for so long, and sooner when there is no room for a new one.
constexpr int64_t kUnusedMillis = 24 * 3'600'000, kUnusedWhenFullMillis = 600'000;

// With the longest name of a group.
constexpr size_t kBytesPerCursor = 512;

// Each dead letter waits for the disk. After this many, other fetches have their turn.
constexpr int kDeadLettersAtOnce = 8;

// How often a request may read for its topic before it gives up. It takes two readings, unless
// commits overtake them.
constexpr int kMostReadings = 32;

Status Stopping() { return {ErrorCode::kUnavailable, "the server is shutting down"}; }

Status TooManyWaiting() {
  return {ErrorCode::kTooMany,
          fmt::format("{} consumers are waiting already", Broker::kMaxWaiting)};
}

Batch EmptyBatch(const Fetch& fetch, int64_t next_offset) {
  Batch batch;
  batch.partition = fetch.partition.value_or(0);
  batch.next_offset = next_offset;
  return batch;
}

}  // namespace

// ---- what is in memory

Broker::Topic* Broker::Find(const std::string& name) {
  const auto id = ids_.find(name);
  return id == ids_.end() ? nullptr : &topics_.at(id->second);
}

Result<Broker::Topic*> Broker::Open(const Fetch& fetch, std::unique_lock<std::mutex>* lock) {
  for (int i = 0; i < kMostReadings; ++i) {
    Topic* const known = Find(fetch.topic);
    TopicState::Gaps gaps;
    if (known != nullptr) {
      KDB_ASSIGN_OR_RETURN(gaps, known->state.GapsFor(fetch));
      if (gaps.empty()) return known;
    }
    TopicReading reading =
        known == nullptr ? TopicReading(fetch) : TopicReading(fetch, known->state.info, gaps);
    KDB_RETURN_IF_ERROR(Read(&reading, lock));
    if (reading.overtaken()) continue;
    // Others may have added the topic meanwhile, or trimmed it.
    const TableId id = reading.info().id;
    TopicState& state =
        topics_.try_emplace(id, Topic{TopicState(reading.info()), {}, {}}).first->second.state;
    ids_.emplace(fetch.topic, id);
    if (reading.has_cursors()) KDB_RETURN_IF_ERROR(MakeRoom(&state, fetch, reading.established()));
    reading.Fill(&state, Now());
  }
  return Status(ErrorCode::kUnavailable,
                fmt::format("topic '{}' is changing too fast to be read; retry", fetch.topic));
}

Status Broker::Read(TopicReading* reading, std::unique_lock<std::mutex>* lock) {
  readings_.push_back(reading);
  lock->unlock();
  const auto take_back = [&](TopicReading* ended) {
    lock->lock();
    std::erase(readings_, ended);
  };
  const std::unique_ptr<TopicReading, decltype(take_back)> also_after_a_throw(reading, take_back);
  return reading->Read(*deps_.catalog, log_);
}

Status Broker::MakeRoom(TopicState* state, const Fetch& fetch, bool established) {
  size_t missing = 0;
  for (const uint32_t each : state->PartitionsOf(fetch.partition))
    missing += state->Find(fetch.group, each) == nullptr ? 1 : 0;
  const size_t most = deps_.cursor_bytes / kBytesPerCursor;
  const auto exceeds = [&](size_t limit) {
    return missing != 0 && cursors_at_most_ + missing > limit;
  };
  // Trimming looks at every cursor, so it waits for some time or for many new ones.
  if (exceeds(most) && (Now() >= next_trim_ || cursors_at_most_ > cursors_at_trim_ + most / 2)) {
    Trim(kUnusedWhenFullMillis, state);
    next_trim_ = Now() + 1000;
  }
  // New groups do not lock out those that are at work, which have as much room again.
  const size_t limit = established ? 2 * most : most;
  if (exceeds(limit)) {
    return {ErrorCode::kTooMany,
            fmt::format("Consumer groups may have {} partitions open together", limit)};
  }
  cursors_at_most_ += missing;
  return {};
}

void Broker::Trim(int64_t unused_millis, const TopicState* keep) {
  cursors_at_most_ = 0;
  for (auto at = topics_.begin(); at != topics_.end();) {
    Topic& topic = at->second;
    const int64_t now = Now();
    for (const Poll& poll : topic.waiting) topic.state.NoteUse(poll.fetch.group, now);
    topic.state.Trim(now, unused_millis);
    cursors_at_most_ += topic.state.cursors().size();
    if (&topic.state == keep || !topic.waiting.empty() || !topic.state.cursors().empty()) {
      ++at;
      continue;
    }
    ids_.erase(topic.state.info.name);
    at = topics_.erase(at);
  }
  cursors_at_trim_ = cursors_at_most_;
}

void Broker::ReleaseMemory() {
  const std::lock_guard lock(mutex_);
  Trim(kUnusedMillis, nullptr);
}

// ---- waiting

Status Broker::Wait(Topic* topic, const Selection& selection, Polls* poll) {
  if (waiting_ >= kMaxWaiting) return TooManyWaiting();
  Poll& p = poll->front();
  if (!p.empty_offset) p.empty_offset = selection.empty_offset;
  // "Latest" is where the partition ended when it was asked. StoreStart fixes that for a group.
  if (p.fetch.partition && p.fetch.group.empty())
    p.fetch.start = {Start::Kind::kOffset, *p.empty_offset};
  p.wake = std::min(p.deadline, selection.next_expiry);
  SetTimer(p.wake);
  topic->waiting.splice(topic->waiting.end(), *poll);
  ++waiting_;
  return {};
}

void Broker::Wake(Topic* topic) {
  topic->idle.clear();
  waiting_ -= topic->waiting.size();
  ready_.splice(ready_.end(), topic->waiting);
  StartWorker();
}

void Broker::StartWorker() {
  if (ready_.empty() || workers_ >= kWorkers) return;
  try {
    if (deps_.run_on_worker([this] { Work(); })) {
      ++workers_;
    } else if (workers_ == 0) {
      SetTimer(Now() + kTimerStepMillis);
    }
  } catch (const std::bad_alloc&) {
    // The commit thread must go on. The next commit, fetch or timer tries again.
  }
}

void Broker::SetTimer(int64_t when) {
  if (when == kNoTime) return;
  // A timer cannot be cancelled, so those that an earlier one replaces must not stay long.
  constexpr int64_t kLongestTimerMillis = 60'000;
  when = (std::min(when, Now() + kLongestTimerMillis) / kTimerStepMillis + 1) * kTimerStepMillis;
  if (when >= timer_) return;
  deps_.call_after(when - Now(), [this, when] { OnTimer(when); });
  timer_ = when;
}

void Broker::OnTimer(int64_t set_for) {
  const std::lock_guard lock(mutex_);
  if (set_for != timer_) return;  // an earlier one has taken its place
  timer_ = kNoTime;
  const int64_t now = Now();
  int64_t next = kNoTime;
  ready_.splice(ready_.begin(), delayed_);
  for (auto& [id, topic] : topics_) {
    for (auto at = topic.waiting.begin(); at != topic.waiting.end();) {
      const auto poll = at++;
      if (poll->wake > now) {
        next = std::min(next, poll->wake);
        continue;
      }
      ready_.splice(ready_.end(), topic.waiting, poll);
      --waiting_;
    }
  }
  StartWorker();
  SetTimer(next);
}

void Broker::Stop() {
  Polls polls;
  {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    polls.swap(ready_);
    polls.splice(polls.end(), delayed_);
    for (auto& [id, topic] : topics_) polls.splice(polls.end(), topic.waiting);
    waiting_ = 0;
  }
  for (Poll& poll : polls) {
    poll.done(poll.empty_offset ? Result<Batch>(EmptyBatch(poll.fetch, *poll.empty_offset))
                                : Stopping());
  }
}

// ---- fetching

void Broker::Consume(Fetch fetch, std::function<bool()> wanted,
                     std::function<void(Result<Batch>)> done, std::function<Result<bool>()> admit) {
  const int64_t deadline = fetch.wait_millis == kNoTime ? kNoTime : Now() + fetch.wait_millis;
  Polls poll;
  poll.push_back({std::move(fetch),
                  std::move(wanted),
                  std::move(done),
                  std::move(admit),
                  deadline,
                  kNoTime,
                  {}});
  {
    const std::lock_guard lock(mutex_);
    if (!stopped_) {
      // Or else new fetches could always overtake the delayed ones.
      if (!delayed_.empty()) ready_.splice(ready_.end(), delayed_, delayed_.begin());
      ready_.splice(ready_.end(), poll);
      return StartWorker();
    }
  }
  poll.front().done(Stopping());
}

Result<Batch> Broker::ConsumeNow(const Fetch& fetch) {
  // Its callers cannot tell that an empty batch has more behind it.
  constexpr int kMostAttempts = 16;
  for (int attempt = 1;; ++attempt) {
    KDB_ASSIGN_OR_RETURN(std::optional<Batch> found, Attempt(fetch, nullptr));
    Batch batch = std::move(found).value_or(Batch());  // only a poll gets nothing
    if (!batch.messages.empty() || !batch.has_more || attempt == kMostAttempts) return batch;
  }
}

void Broker::Work() {
  for (;;) {
    Polls poll;
    {
      const std::lock_guard lock(mutex_);
      if (ready_.empty()) {
        --workers_;
        return;
      }
      poll.splice(poll.end(), ready_, ready_.begin());
    }
    try {
      Poll& p = poll.front();
      if (p.empty_offset && !p.wanted()) {
        p.done(EmptyBatch(p.fetch, *p.empty_offset));
        continue;
      }
      Result<std::optional<Batch>> batch = std::optional<Batch>();
      try {
        batch = Attempt(p.fetch, &poll);
      } catch (const std::exception& e) {
        if (!poll.empty()) batch = StatusOf(e);  // otherwise it waits in another list
      }
      if (!batch.ok()) {
        p.done(batch.status());
      } else if (*batch) {
        p.done(std::move(**batch));
      }
    } catch (const std::exception&) {
      // There is no memory for the answer. A claim expires by itself.
    }
  }
}

Result<bool> Broker::Admit(Polls* poll) {
  Poll& p = poll->front();
  if (!p.admit) return true;
  // Messages that a client claims after it has left would be lost until the claim expires.
  if (p.was_delayed && !p.wanted()) return Status(ErrorCode::kUnavailable, "the fetch has ended");
  KDB_ASSIGN_OR_RETURN(const bool admitted, p.admit());
  if (admitted) return true;
  std::unique_lock lock(mutex_);
  // StoreStart has fixed "Latest" for a group.
  if (p.fetch.group.empty() && p.fetch.partition && p.fetch.start.kind == Start::Kind::kLatest) {
    KDB_ASSIGN_OR_RETURN(Topic* const topic, Open(p.fetch, &lock));
    p.fetch.start = {Start::Kind::kOffset, topic->state.SpanOf(*p.fetch.partition).end};
  }
  if (stopped_) return Stopping();
  if (delayed_.size() >= kMaxWaiting) return TooManyWaiting();
  p.was_delayed = true;
  SetTimer(Now());
  delayed_.splice(delayed_.end(), *poll);
  return false;
}

std::optional<int64_t> Broker::IdleUntil(const Fetch& fetch) {
  const Topic* const topic = Find(fetch.topic);
  if (topic == nullptr) return std::nullopt;
  const auto idle = topic->idle.find({fetch.group, fetch.ordered});
  if (idle == topic->idle.end() || Now() >= idle->second) return std::nullopt;
  return idle->second;
}

Result<std::optional<Batch>> Broker::Attempt(const Fetch& fetch, Polls* poll) {
  const bool has_waited = poll != nullptr && poll->front().empty_offset;
  const uint64_t epoch = start_epoch_;
  if (!has_waited || poll->front().start_epoch != epoch) KDB_RETURN_IF_ERROR(StoreStart(fetch));
  if (poll != nullptr) {
    poll->front().start_epoch = epoch;
    KDB_ASSIGN_OR_RETURN(const bool admitted, Admit(poll));
    if (!admitted) return std::optional<Batch>();
  }
  for (int dead_letters = 0;;) {
    std::unique_lock lock(mutex_);
    const bool shares = has_waited && !fetch.partition;
    const std::optional<int64_t> idle_until = shares ? IdleUntil(fetch) : std::nullopt;
    KDB_ASSIGN_OR_RETURN(Topic* const topic,
                         idle_until ? Result<Topic*>(Find(fetch.topic)) : Open(fetch, &lock));
    Claims::Request request;
    request.consumer = fetch.consumer;
    request.limit = std::min(fetch.limit, kMaxBatchMessages);
    request.now = Now();
    request.expires = request.now + (fetch.visibility_millis != 0 ? fetch.visibility_millis
                                                                  : deps_.visibility_millis);
    request.ordered = fetch.ordered;
    request.batch = fetch.batch;
    request.max_deliveries = topic->state.info.max_deliveries;
    const bool may_wait =
        poll != nullptr && !stopped_ && fetch.limit != 0 && request.now < poll->front().deadline;
    if (dead_letters == kDeadLettersAtOnce) {
      if (may_wait) {
        ready_.splice(ready_.end(), *poll);
        return std::optional<Batch>();
      }
      request.limit = 0;
    }
    Selection selection;
    if (idle_until) {
      selection.next_expiry = *idle_until;
    } else {
      selection = topic->state.Select(fetch, request);
    }
    if (shares && selection.nothing_for_group)
      topic->idle[{fetch.group, fetch.ordered}] = selection.next_expiry;
    if (!selection.claim) {
      if (!may_wait) {
        Batch empty = EmptyBatch(fetch, selection.empty_offset);
        empty.partitions = topic->state.info.partitions;
        empty.has_more = dead_letters == kDeadLettersAtOnce;
        return std::optional(std::move(empty));
      }
      KDB_RETURN_IF_ERROR(Wait(topic, selection, poll));
      return std::optional<Batch>();
    }
    const catalog::TopicInfo info = topic->state.info;
    const Claims::Claim& claim = *selection.claim;
    // Waiting fetches do not know of this claim, which may expire before their deadline.
    if (!fetch.group.empty()) WakeBy(topic, fetch.group, request.expires);
    lock.unlock();

    Result<std::vector<std::string>> read = ReadClaim(info, fetch, request, selection);
    KDB_RETURN_IF_ERROR(read.status());
    if (read->empty()) continue;
    const int64_t end = claim.begin + std::ssize(*read);
    if (claim.dead) {
      KDB_RETURN_IF_ERROR(
          MoveToDeadLetters(info, fetch, selection.partition, claim.begin, read->front()));
      ++dead_letters;
      continue;
    }
    Batch batch;
    batch.partition = selection.partition;
    batch.messages = read.Take();
    batch.next_offset = end;
    batch.has_more = end < claim.end || end - claim.begin == request.limit ||
                     (info.max_deliveries != 0 && claim.delivery >= info.max_deliveries);
    batch.partitions = info.partitions;
    batch.delivery = claim.delivery;
    return std::optional(std::move(batch));
  }
}

Result<std::vector<std::string>> Broker::ReadClaim(const catalog::TopicInfo& info,
                                                   const Fetch& fetch,
                                                   const Claims::Request& request,
                                                   const Selection& selection) {
  const Claims::Claim& claim = *selection.claim;
  Result<std::vector<std::string>> read =
      log_.Read({info.id, selection.partition}, claim.begin, claim.end, fetch.max_bytes);
  const int64_t end = claim.begin + (read.ok() ? std::ssize(*read) : 0);
  if (end == claim.end) return read;
  const bool deleted = read.ok() && read->empty();
  const Result<shard::Extent> extent =
      deleted ? log_.ExtentOf({info.id, selection.partition}) : shard::Extent();
  const std::lock_guard lock(mutex_);
  const auto open = topics_.find(info.id);
  if (open == topics_.end()) return read;
  TopicState& state = open->second.state;
  if (Cursor* const cursor = state.Find(fetch.group, selection.partition)) {
    cursor->claims.GiveBack(request, end);
    Wake(&open->second);
  }
  KDB_RETURN_IF_ERROR(extent.status());
  if (deleted) {
    KDB_RETURN_IF_ERROR(state.NoteDeleted(selection.partition, claim.begin,
                                          {extent->begin.offset, extent->end.offset}));
  }
  return read;
}

void Broker::WakeBy(Topic* topic, const std::string& group, int64_t when) {
  topic->idle.clear();
  for (Poll& poll : topic->waiting) {
    if (poll.wake <= when || poll.fetch.group != group) continue;
    poll.wake = when;
    SetTimer(when);
  }
}

void Broker::Release(const Fetch& fetch) {
  const std::lock_guard lock(mutex_);
  if (Topic* const topic = Find(fetch.topic)) {
    topic->state.Release(fetch);
    Wake(topic);
  }
}

// ---- news of commits

void Broker::OnCommit(std::span<const shard::TopicEvent> events) {
  const std::lock_guard lock(mutex_);
  for (const shard::TopicEvent& event : events) {
    if (event.kind == shard::TopicEvent::Kind::kGroupDropped) ++start_epoch_;
    for (TopicReading* const reading : readings_) reading->Hear(event);
    const auto topic = topics_.find(event.id.topic);
    if (topic != topics_.end() && topic->second.state.Apply(event)) Wake(&topic->second);
  }
}

bool Broker::Keeps(std::string_view key) const { return catalog::IsTopicKey(key); }

void Broker::OnRecordChanged(const catalog::MetaRecordChange& change) {
  const std::string_view name = catalog::TopicOfKey(change.key);
  const std::lock_guard lock(mutex_);
  ++start_epoch_;
  for (TopicReading* const reading : readings_) reading->HearOfRecord(name);
  const auto id = ids_.find(name);
  if (id == ids_.end()) return;
  Topic& topic = topics_.at(id->second);
  Wake(&topic);
  Result<catalog::TopicInfo> now = catalog::DecodeTopic(name, change.after.value_or(""));
  if (now.ok() && now->id == id->second) {
    topic.state.Alter(now.Take());
    return;
  }
  cursors_at_most_ -= std::min(cursors_at_most_, topic.state.cursors().size());
  topics_.erase(id->second);
  ids_.erase(id);
}

// ---- for operators

std::vector<GroupProgress> Broker::GroupsOf(std::string_view topic) const {
  std::vector<GroupProgress> groups;
  const std::lock_guard lock(mutex_);
  const auto id = ids_.find(topic);
  if (id == ids_.end()) return groups;
  for (const auto& [key, cursor] : topics_.at(id->second).state.cursors()) {
    groups.push_back({key.first, key.second, cursor.claims.floor(), cursor.claims.pending()});
  }
  return groups;
}

size_t Broker::memory_bytes() const {
  const std::lock_guard lock(mutex_);
  size_t bytes = (waiting_ + ready_.size() + delayed_.size()) * sizeof(Poll);
  for (const auto& [id, topic] : topics_) bytes += topic.state.memory_bytes();
  return bytes;
}

}  // namespace kalamdb::topics
