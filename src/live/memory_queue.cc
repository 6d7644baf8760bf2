#include "live/memory_queue.h"

#include "live/live_session.h"

namespace kalamdb::live {

namespace {

constexpr int64_t kMemoryPollMillis = 10;
// Only a few sessions go on at a time, because the first of them may use up the memory for unsent
// bytes again, and the others then read their rows in vain.
constexpr size_t kSessionsPerPoll = 16;
constexpr int64_t kDropPauseMicros = 250'000;

}  // namespace

void MemoryQueue::Add(LiveSession* session) {
  if (!session->place().awaits_memory) waiting_.push_back(session);
  session->place().awaits_memory = true;
  PollSoon();
}

void MemoryQueue::Remove(LiveSession* session) {
  if (session->place().awaits_memory) std::erase(waiting_, session);
}

void MemoryQueue::PollSoon() {
  if (polls_) return;
  hub_.loop()->PostAfter(kMemoryPollMillis, [this] { Poll(); });
  polls_ = true;
}

void MemoryQueue::Poll() {
  std::lock_guard lock(hub_.mutex);
  polls_ = false;
  if (waiting_.empty()) return std::vector<LiveSession*>().swap(waiting_);
  PollSoon();
  const int64_t now = hub_.deps().clock->MonotonicMicros();
  if (hub_.memory().full() && now >= next_drop_micros_) {
    next_drop_micros_ = now + kDropPauseMicros;
    hub_.DropSlowReaders();
  }
  for (size_t i = 0; i < kSessionsPerPoll && !waiting_.empty() && !hub_.memory().full(); ++i) {
    LiveSession* const session = waiting_.front();
    waiting_.erase(waiting_.begin());
    session->place().awaits_memory = false;
    session->OnMemory();
  }
}

}  // namespace kalamdb::live
