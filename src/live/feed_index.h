// The subscriptions to rows of one I/O thread, by the commits that concern them: those of their own
// feed, and those of the tables that their policies read. The InterestIndex follows it.
#pragma once

#include <unordered_map>
#include <vector>

#include "live/feed.h"
#include "live/interest.h"
#include "live/sight.h"
#include "shard/feed_key.h"

namespace kalamdb::live {

class FeedIndex {
 public:
  // `interest` outlives it.
  FeedIndex(InterestIndex* interest, int loop) : interest_(*interest), loop_(loop) {}

  void Add(RowSubscription* s);
  void Remove(RowSubscription* s);
  // Gives the subscription another query. If that is of the same feed, the feed stays in the
  // InterestIndex all the time, so that no commit finds it without a subscriber.
  void Replace(RowSubscription* s, SubscriptionQueryPtr query);
  // Feed::Rebind for each feed of the table.
  void Rebind(const catalog::TablePtr& table);

  // Null: it has no subscriber.
  Feed* Find(const shard::FeedKey& key);
  Feed& Of(const RowSubscription& s) { return feeds_.at(KeyOf(*s.query)); }
  [[nodiscard]] std::vector<RowSubscription*> SubscribersOf(TableId table) const;
  template <class F>
  void ForEach(const F& f) const {
    for (const auto& [key, feed] : feeds_) {
      for (RowSubscription* s : feed.Subscribers()) f(s);
    }
  }
  [[nodiscard]] const SightIndex& sight() const { return sight_; }

 private:
  static shard::FeedKey KeyOf(const SubscriptionQuery& query) {
    return {query.table->id, query.owner};
  }
  // For the tables that its policies read.
  void Watch(RowSubscription* s);
  void Unwatch(RowSubscription* s);
  // The interest in the tables that the query's policies read.
  void AddLookUps(const SubscriptionQuery& query);
  void RemoveLookUps(const SubscriptionQuery& query);

  InterestIndex& interest_;
  const int loop_;
  std::unordered_map<shard::FeedKey, Feed, shard::FeedKeyHash> feeds_;
  SightIndex sight_;
};

}  // namespace kalamdb::live
