// An I/O thread as the AnswerBook needs it, and the news that the book sends there.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "live_protocol/server_messages.h"
#include "shard/feed_key.h"

namespace kalamdb::live {

using shard::FeedKey;
using shard::FeedKeyHash;

// What a run has to say to the subscribers of an answer (answer_book.h).
struct AnswerNews {
  enum class Kind : uint8_t {
    kDifferences,  // `changes` lead to the answer `number` from the one before
    kAnew,         // there are no differences: send the whole answer
    kPersonal,     // each account has to ask for itself
    kFailed,       // with `failure`
  };
  uint64_t answer = 0;  // AnswerBook::IdOf
  Kind kind = Kind::kDifferences;
  uint64_t number = 0;
  std::vector<EncodedChange> changes;
  Refusal failure;
  int64_t published_micros = 0;  // monotonic clock
};
using AnswerNewsPtr = std::shared_ptr<const AnswerNews>;

// The book calls it on any thread and with its own lock held, so no call may take the loop's lock.
class AnswerLoop {
 public:
  virtual ~AnswerLoop() = default;
  // Queues the news for the loop's subscribers of that answer.
  virtual void Tell(AnswerNewsPtr news) = 0;
  // Runs `f` on the loop after so many milliseconds, or a little later.
  virtual void CallAfter(int64_t millis, std::function<void()> f) = 0;
  // The loop hears of the feed's commits for as long as it has more additions than removals.
  virtual void AddInterest(const FeedKey& feed) = 0;
  virtual void RemoveInterest(const FeedKey& feed) = 0;
};

}  // namespace kalamdb::live
