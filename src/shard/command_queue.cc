#include "shard/command_queue.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/process_memory.h"
#include "catalog/write_cost.h"

namespace kalamdb::shard {
namespace {

// Above this many slots an idle queue gives its memory back.
constexpr size_t kKeptSlots = 64;
// The writer keeps buffers up to this size between two batches.
constexpr size_t kKeptBytes = 64 << 10;

size_t BytesOfWrite(const RowWrite& write) {
  return write.row.size() + write.replaced.size() + write.words.size() +
         (write.mutation == nullptr ? 0 : write.mutation->bytes());
}

// Commands that exceed one of these limits (rows and index entries, or their bytes) run one at a
// time, and all other commands run between two of them.
constexpr size_t kManyWrites = 500;
constexpr size_t kManyBytes = 128 << 10;

// Once an account has so many bytes of short commands in one turn, its further ones wait for the next.
constexpr size_t kTurnBytesOfSender = 256 << 10;
// That holds for so many turns after one that several accounts have shared.
constexpr int kSharedTurns = 8;

bool IsLong(const Command& command) {
  size_t writes = 0;
  size_t bytes = 0;
  for (const RowCommand& rows : command.rows) {
    const size_t per_row = rows.table->writes_per_row();
    // An index entry can be as long as its row.
    for (const RowWrite& w : rows.writes) {
      bytes += std::max<size_t>(BytesOfWrite(w) * per_row, w.entry_bytes);
      writes += catalog::WriteCost{.fixed = per_row, .words = w.words}.writes();
    }
  }
  return writes > kManyWrites || bytes > kManyBytes;
}

constexpr char kQueueFull[] = "the write queue is full; try again";
constexpr char kShuttingDown[] = "the server is shutting down";

}  // namespace

size_t BytesOf(const Command& command) {
  size_t bytes = command.meta ? command.meta->batch.bytes() : 0;
  for (const TopicWrite& w : command.topics) bytes += sizeof w + w.message.size();
  for (const RowCommand& rows : command.rows) {
    bytes += rows.writes.size() * sizeof(RowWrite);
    for (const RowWrite& w : rows.writes) bytes += w.key.size() + BytesOfWrite(w);
  }
  return bytes;
}

CommandOutcome CommandQueue::Full() { return Refusal(kQueueFull); }

void CommandQueue::Submit(Command&& command) {
  const size_t bytes = BytesOf(command);
  const bool oversized = bytes > options_.max_queued_bytes;
  const bool is_long = command.is_barrier || (!command.is_paced && IsLong(command));
  bool wake_up = false;
  const char* refusal = kQueueFull;
  {
    std::lock_guard lock(mutex_);
    if (stopping_) refusal = kShuttingDown;
    const bool full =
        short_ones_ + long_ones_.size() >= options_.max_queued_commands ||
        (oversized ? holds_oversized_ : held_bytes_ + bytes > options_.max_queued_bytes);
    if (!stopping_ && (!full || refused_.size() < options_.max_queued_commands)) {
      if (full) {
        refused_.push_back(std::exchange(command.done, nullptr));
      } else {
        if (is_long) {
          long_ones_.push_back({std::move(command), bytes, ++submitted_});
          long_ones_.back().is_long = true;
        } else {
          AddShort(std::move(command), bytes);
        }
        command.done = nullptr;
        if (oversized) {
          holds_oversized_ = true;
        } else {
          held_bytes_ += bytes;
        }
      }
      wake_up = std::exchange(sleeping_, false) || (awaited_ != 0 && NeedsNoDelay());
      if (wake_up) awaited_ = 0;
    }
  }
  if (wake_up) wake_.notify_one();
  if (command.done) command.done(Refusal(refusal));
}

void CommandQueue::AddShort(Command&& command, size_t bytes) {
  const size_t slot = command.sender % kSenderSlots;
  const bool takes_turns = command.sender != 0;
  const auto has_room = [slot](const Round& round) {
    return round.bytes[slot] < kTurnBytesOfSender;
  };
  Round* round = &next_;
  if (takes_turns && !has_room(next_)) {
    auto later = std::ranges::find_if(later_, has_room);
    if (later == later_.end()) {
      Round added;
      added.commands.reserve(1);  // so that a failure to allocate leaves no empty round
      later = later_.insert(later, std::move(added));
    }
    round = &*later;
  }
  round->commands.push_back({std::move(command), bytes, ++submitted_});
  if (takes_turns) round->bytes[slot] += static_cast<uint32_t>(std::min(bytes, kTurnBytesOfSender));
  ++short_ones_;
}

std::deque<PendingCommand>::iterator CommandQueue::NextLong() {
  const auto last_turn = [this](const PendingCommand& p) -> uint64_t& {
    return last_long_turn_[p.command.sender % kSenderSlots];
  };
  const auto next = std::ranges::min_element(long_ones_, {}, last_turn);
  last_turn(*next) = ++long_turns_;
  return next;
}

void CommandQueue::Postpone(PendingCommand* p) {
  try {
    if (stopping_ && !p->command.is_barrier) {
      p->status = Refusal(kShuttingDown).status;
      return;
    }
    p->is_long = true;
    long_ones_.push_back(std::move(*p));
    p->postponed = true;
  } catch (const std::bad_alloc&) {
    p->status = NotEnoughMemory();
  }
}

size_t CommandQueue::Release(std::span<PendingCommand> batch) {
  std::lock_guard lock(mutex_);
  for (PendingCommand& p : batch) {
    if (p.status.code() == ErrorCode::kPostponed) Postpone(&p);
    if (p.postponed) continue;
    if (p.bytes > options_.max_queued_bytes) {
      holds_oversized_ = false;
    } else {
      held_bytes_ -= p.bytes;
    }
  }
  return next_.commands.size();
}

bool CommandQueue::WaitsForEarlier(const PendingCommand& p) const {
  if (!p.command.is_barrier) return false;
  const std::lock_guard lock(mutex_);
  const auto is_earlier = [&](const PendingCommand& other) { return other.number < p.number; };
  const auto has_earlier = [&](const Round& round) { return is_earlier(round.commands.front()); };
  return std::ranges::any_of(long_ones_, is_earlier) ||
         (!next_.commands.empty() && has_earlier(next_)) ||
         std::ranges::any_of(later_, has_earlier);
}

void CommandQueue::AwaitSenders(std::unique_lock<std::mutex>* lock) {
  const CommitDelay::Wait wait = std::exchange(next_wait_, {});
  awaited_ = wait.commands;
  if (!NeedsNoDelay()) {
    delay_.AfterWait(wake_.wait_for(*lock, wait.longest, [this] { return NeedsNoDelay(); }));
  }
  awaited_ = 0;
}

bool CommandQueue::Take(Turn* turn) {
  std::unique_lock lock(mutex_);
  AwaitSenders(&lock);
  if (IsIdle()) {
    lock.unlock();
    shrink_(kKeptBytes);
    if (turn->short_ones.capacity() > kKeptSlots)
      std::vector<PendingCommand>().swap(turn->short_ones);
    lock.lock();
    if (next_.commands.empty() && next_.commands.capacity() > kKeptSlots)
      std::vector<PendingCommand>().swap(next_.commands);
    while (IsIdle()) {
      sleeping_ = true;
      wake_.wait(lock, [this] { return !sleeping_; });
      if (auto done = std::exchange(releasing_, std::nullopt)) {
        lock.unlock();
        shrink_(0);
        ReleaseThreadMemory();
        done->set_value();
        lock.lock();
      }
    }
  }
  return FillTurn(turn);
}

bool CommandQueue::TakeIfAny(Turn* turn) {
  const std::lock_guard lock(mutex_);
  return FillTurn(turn);
}

void CommandQueue::AdvanceRounds() {
  next_.commands.clear();
  next_.bytes = {};
  if (later_.empty()) return;
  next_ = std::move(later_.front());
  later_.pop_front();
}

void CommandQueue::AddRounds(Turn* turn) {
  std::vector<PendingCommand>& taken = turn->short_ones;
  try {
    for (size_t bytes = kTurnBytesOfSender;
         !next_.commands.empty() && bytes < options_.max_batch_bytes; bytes += kTurnBytesOfSender) {
      taken.insert(taken.end(), std::move_iterator(next_.commands.begin()),
                   std::move_iterator(next_.commands.end()));
      AdvanceRounds();
    }
  } catch (const std::bad_alloc&) {
    // The round stays for the next turn.
  }
}

bool CommandQueue::FillTurn(Turn* turn) {
  SenderBytes bytes = next_.bytes;
  turn->short_ones.swap(next_.commands);
  AdvanceRounds();
  if (!long_ones_.empty()) {
    const auto next = NextLong();
    if (next->command.sender != 0) bytes[next->command.sender % kSenderSlots] |= 1;
    turn->long_one.push_back(std::move(*next));
    long_ones_.erase(next);
  }
  if (std::ranges::count_if(bytes, std::identity()) > 1) {
    shared_turns_left_ = kSharedTurns;
  } else if (shared_turns_left_ != 0) {
    --shared_turns_left_;
  } else {
    AddRounds(turn);
  }
  short_ones_ -= turn->short_ones.size();
  turn->refused.swap(refused_);
  return !turn->short_ones.empty() || !turn->long_one.empty() || !turn->refused.empty();
}

void CommandQueue::Stop() {
  {
    std::lock_guard lock(mutex_);
    stopping_ = true;
    sleeping_ = false;
  }
  wake_.notify_one();
}

void CommandQueue::ReleaseMemory() {
  std::promise<void> done;
  const std::future<void> released = done.get_future();
  {
    std::lock_guard lock(mutex_);
    if (!std::exchange(sleeping_, false)) return;
    releasing_ = std::move(done);
  }
  wake_.notify_one();
  released.wait();
}

size_t CommandQueue::held_bytes() const {
  const std::lock_guard lock(mutex_);
  return held_bytes_;
}

}  // namespace kalamdb::shard
