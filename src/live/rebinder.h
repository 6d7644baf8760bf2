// Takes the subscriptions to rows of one I/O thread through a DDL statement: each one goes on with
// the table as it is now, or ends with an error.
//
// Binding parses SQL, and a table may have thousands of subscribers. So a step handles one of them,
// and the loop may look at its sockets between two steps. It takes nothing else from its inbox
// meanwhile. The pages that have waited for the statement follow, also one in each step. Everything
// runs with the loop's lock held.
#pragma once

#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "live/feed_index.h"
#include "live/hub.h"
#include "live/inbox.h"

namespace kalamdb::live {

class Rebinder {
 public:
  // Both outlive it.
  Rebinder(const HubDeps* deps, FeedIndex* feeds) : deps_(*deps), feeds_(*feeds) {}

  // `late`: the change has waited long in the inbox. An account whose subscriptions have taken too
  // much time since the last change that was not late then loses their connections. Its clients
  // connect again and resume.
  void Begin(Inbox::TableChange change, bool late);
  [[nodiscard]] bool busy() const { return change_.has_value() || !due_.empty(); }
  // Requires busy().
  void Step();
  // Calls `f` in a step after the current change, or after the next one if there is none. Only a
  // subscription whose table is stale may wait so: the catalog reports a change to every loop after
  // it has set that flag, so the change comes even if it is not in the inbox yet.
  void AfterChange(std::function<void()> f) { parked_.push_back(std::move(f)); }
  // Drops the steps that are left, and all that waits for a change.
  void Clear();

  void EndQueriesOfChangedViews();

 private:
  void FinishChange();
  void ApplyWithinShare(RowSubscription* s);
  void Apply(RowSubscription* s);
  // Lets its policies read the emptied table under its new id.
  void FollowWithPolicies(RowSubscription* s);
  // Moves it to the new id of its emptied table.
  void Follow(RowSubscription* s);
  // Goes on with the columns and the policies that its table has now.
  void Rebind(RowSubscription* s);
  // False: the subscriber may not read the table any more, and the subscription has ended.
  bool MayContinue(RowSubscription* s);
  // Null: that failed, and the subscription has ended.
  SubscriptionQueryPtr BindAnew(RowSubscription* s);
  // Null: it was dropped.
  [[nodiscard]] const catalog::TablePtr& table() const { return change_->current; }

  const HubDeps& deps_;
  FeedIndex& feeds_;
  std::optional<Inbox::TableChange> change_;
  bool late_ = false;
  std::map<std::string, int64_t>
      spent_micros_;  // by account, since the last change that was not late
  // Each once, the next at the end. One that has ended meanwhile is freed by its step.
  std::vector<RowSubscriptionPtr> pending_;
  std::list<std::function<void()>> parked_;  // by AfterChange: at most one for each subscription
  std::list<std::function<void()>> due_;     // their change is finished
};

}  // namespace kalamdb::live
