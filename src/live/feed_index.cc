#include "live/feed_index.h"

namespace kalamdb::live {

void FeedIndex::Add(RowSubscription* s) {
  const shard::FeedKey key = KeyOf(*s->query);
  feeds_[key].Add(s);
  interest_.Add(key.table, key.owner, loop_);
  Watch(s);
}

void FeedIndex::Remove(RowSubscription* s) {
  Unwatch(s);
  const shard::FeedKey key = KeyOf(*s->query);
  interest_.Remove(key.table, key.owner, loop_);
  const auto feed = feeds_.find(key);
  if (feed == feeds_.end()) return;
  feed->second.Remove(s);
  if (feed->second.empty()) feeds_.erase(feed);
}

void FeedIndex::Replace(RowSubscription* s, SubscriptionQueryPtr query) {
  // Without this, the commit thread could find nobody who watches the tables of its policies.
  AddLookUps(*query);
  if (KeyOf(*query) != KeyOf(*s->query)) {
    Remove(s);
    s->query = std::move(query);
    Add(s);
  } else {
    Feed& feed = Of(*s);
    Unwatch(s);
    feed.Remove(s);
    s->query = std::move(query);
    feed.Add(s);
    Watch(s);
  }
  RemoveLookUps(*s->query);
}

void FeedIndex::Rebind(const catalog::TablePtr& table) {
  for (auto& [key, feed] : feeds_) {
    if (key.table == table->id) feed.Rebind(table);
  }
}

Feed* FeedIndex::Find(const shard::FeedKey& key) {
  const auto found = feeds_.find(key);
  return found == feeds_.end() ? nullptr : &found->second;
}

std::vector<RowSubscription*> FeedIndex::SubscribersOf(TableId table) const {
  std::vector<RowSubscription*> all;
  for (const auto& [key, feed] : feeds_) {
    if (key.table != table) continue;
    const std::vector<RowSubscription*> subscribers = feed.Subscribers();
    all.insert(all.end(), subscribers.begin(), subscribers.end());
  }
  return all;
}

void FeedIndex::Watch(RowSubscription* s) {
  sight_.Add(s);
  AddLookUps(*s->query);
}

void FeedIndex::Unwatch(RowSubscription* s) {
  sight_.Remove(s);
  RemoveLookUps(*s->query);
}

void FeedIndex::AddLookUps(const SubscriptionQuery& query) {
  if (query.guard == nullptr) return;
  for (const auto& [table, user_column] : query.guard->looked_up)
    interest_.Add(table->id, "", loop_);
}

void FeedIndex::RemoveLookUps(const SubscriptionQuery& query) {
  if (query.guard == nullptr) return;
  for (const auto& [table, user_column] : query.guard->looked_up)
    interest_.Remove(table->id, "", loop_);
}

}  // namespace kalamdb::live
