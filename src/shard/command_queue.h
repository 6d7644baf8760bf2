// The queue in front of the commit thread. It bounds the commands that wait, lets short ones
// overtake long ones, and lets accounts take turns (docs/decisions/012).
#pragma once

#include <array>
#include <condition_variable>
#include <deque>
#include <functional>
#include <future>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

#include "shard/command.h"
#include "shard/commit_delay.h"
#include "shard/pipeline.h"
#include "shard/references.h"

namespace kalamdb::shard {

// A command from its submission to its answer.
struct PendingCommand {
  Command command;
  size_t bytes;
  uint64_t number;  // rises in the order of submission
  Status status = {};
  size_t first = 0, end = 0;  // its part of the record's changes
  std::vector<std::string> rows = {};
  bool is_long = false;
  bool postponed = false;  // it has gone back to the queue
  std::unique_ptr<ReferrerSearch> search = {};
};

// The memory that a command holds.
size_t BytesOf(const Command& command);

class CommandQueue {
 public:
  using Done = std::function<void(CommandOutcome)>;
  // The work of one turn of the commit thread.
  struct Turn {
    // Taking commands must not allocate: nobody could answer its failure.
    Turn() { long_one.reserve(1); }
    std::vector<PendingCommand> short_ones;
    std::vector<PendingCommand> long_one;  // at most one
    std::vector<Done> refused;             // to be answered with Full()
  };

  // `shrink` runs on the commit thread, without the lock, when that thread is idle. It frees the
  // buffers that are larger than its argument.
  CommandQueue(const PipelineOptions& options, std::function<void(size_t)> shrink)
      : options_(options), shrink_(std::move(shrink)) {}

  static CommandOutcome Full();

  // These are for any thread.
  void Submit(Command&& command);
  // Later commands are refused. Those that wait are still taken.
  void Stop();
  // Waits until the commit thread has freed its buffers, unless it is busy.
  void ReleaseMemory();
  [[nodiscard]] size_t held_bytes() const;

  // The rest is for the commit thread.

  // Waits for work, and puts it into the empty `turn`. False: the queue is stopped and empty.
  bool Take(Turn* turn);
  // The same without waiting. False: there is no work.
  bool TakeIfAny(Turn* turn);
  // Whether `p` is a barrier, and a command that was submitted before it still waits.
  [[nodiscard]] bool WaitsForEarlier(const PendingCommand& p) const;
  // The commands of a batch no longer count, except those with kPostponed, which wait again.
  // Returns how many short commands the next turn has.
  size_t Release(std::span<PendingCommand> batch);
  // The last batch of a turn decides how long the next turn waits for more commands.
  void NoteLastBatch(CommitDelay::Micros duration, size_t commands, size_t queued) {
    next_wait_ = delay_.AfterBatch(duration, commands, queued);
  }

 private:
  // Senders whose hashes share a slot count as one.
  static constexpr size_t kSenderSlots = 61;
  using SenderBytes = std::array<uint32_t, kSenderSlots>;
  // The short commands of one turn.
  struct Round {
    std::vector<PendingCommand> commands;
    SenderBytes bytes = {};
  };

  // These need the lock.
  // Puts a short command into the first round in which its sender has room.
  void AddShort(Command&& command, size_t bytes);
  // The commands of next_ are taken.
  void AdvanceRounds();
  // An account that is alone fills a whole batch, so that it needs fewer syncs.
  void AddRounds(Turn* turn);
  // Senders take turns: it chooses the one that has gone longest without running a long command.
  std::deque<PendingCommand>::iterator NextLong();
  bool FillTurn(Turn* turn);
  [[nodiscard]] bool IsIdle() const {
    return next_.commands.empty() && long_ones_.empty() && refused_.empty() && !stopping_;
  }
  [[nodiscard]] bool NeedsNoDelay() const {
    return next_.commands.size() >= awaited_ || !later_.empty() || !long_ones_.empty() ||
           !refused_.empty() || stopping_;
  }
  void AwaitSenders(std::unique_lock<std::mutex>* lock);
  // Puts a command behind the long ones, so that all get their turns.
  void Postpone(PendingCommand* p);

  const PipelineOptions& options_;
  const std::function<void(size_t)> shrink_;
  CommitDelay delay_;
  CommitDelay::Wait next_wait_;

  mutable std::mutex mutex_;  // guards all that follows
  std::condition_variable wake_;
  Round next_;
  std::deque<Round> later_;  // none of them is empty, and next_ is not while there are any
  size_t short_ones_ = 0;    // in all rounds
  std::deque<PendingCommand> long_ones_;
  int shared_turns_left_ = 0;
  uint64_t long_turns_ = 0;
  std::array<uint64_t, kSenderSlots> last_long_turn_ = {};  // by the slot of the sender
  std::vector<Done> refused_;  // answered from the commit thread, as everything is
  // Of the commands that wait and of those that are being committed.
  size_t held_bytes_ = 0;
  uint64_t submitted_ = 0;
  bool holds_oversized_ = false;  // one that weighs more than max_queued_bytes; not in held_bytes_
  bool sleeping_ = false;
  size_t awaited_ = 0;  // while the thread waits for so many short commands
  std::optional<std::promise<void>> releasing_;  // of the thread that waits in ReleaseMemory
  bool stopping_ = false;
};

}  // namespace kalamdb::shard
