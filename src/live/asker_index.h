// The subscriptions to answers of one I/O thread, and the news that is on its way to them.
//
// The differences of one run may have megabytes, and each subscriber may need them compressed. So a
// step serves one subscriber, as in the Rebinder. Everything runs with the loop's lock held.
#pragma once

#include <span>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "live/answer_subscription.h"

namespace kalamdb::live {

class AskerIndex {
 public:
  // For a subscription that has joined an answer.
  void Add(AnswerSubscription* s);
  void Remove(AnswerSubscription* s);

  // The news is for those who subscribe now. Later ones begin with an answer that includes it.
  void Begin(AnswerNewsPtr news);
  [[nodiscard]] bool busy() const { return news_ != nullptr; }
  // Requires busy().
  [[nodiscard]] const AnswerNews& news() const { return *news_; }
  // Requires busy(). Returns the changes that one subscriber got, until the next call.
  [[nodiscard]] std::span<const EncodedChange> Step();
  // Drops the steps that are left.
  void Clear();

 private:
  std::unordered_map<uint64_t, std::unordered_set<AnswerSubscription*>> askers_;  // by answer
  AnswerNewsPtr news_;
  std::vector<AnswerSubscriptionPtr> pending_;  // some may have ended meanwhile
};

}  // namespace kalamdb::live
