// The rows that a subscriber may see depend on the tables that the policies read: a user who joins
// a chat room sees its earlier messages. Such a change touches no row of the subscribed table, so
// the subscriber is told to reload.
#pragma once

#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "live/row_subscription.h"
#include "shard/change_set.h"

namespace kalamdb::live {

// Whether rows that the guard's policies look at have changed since `seq`, or may have.
Result<bool> SightChangedSince(const Guard& guard, int64_t seq, const storage::Snapshot& snapshot);

// The subscribers of one I/O thread, by the tables that decide what they see.
class SightIndex {
 public:
  void Add(RowSubscription* s);
  void Remove(RowSubscription* s);
  // The subscriptions whose visible rows these changes may affect, each once.
  [[nodiscard]] std::vector<RowSubscription*> AffectedBy(const shard::ChangeSet& changes) const;
  // Those whose policies read the table, each once.
  [[nodiscard]] std::vector<RowSubscription*> All(TableId table) const;

 private:
  struct Watcher {
    TableId table;
    std::optional<uint32_t> user_column;  // as query::LookedUpTable has it
    std::string_view user = {};           // owned by the subscription's guard
    RowSubscription* subscription = nullptr;

    auto operator<=>(const Watcher&) const = default;
  };
  // Sorted, so that a change costs nothing for the users that it does not concern.
  std::set<Watcher> watchers_;
};

}  // namespace kalamdb::live
