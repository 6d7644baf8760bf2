// The subscriptions of one connection, by the ids that its client gave them.
//
// A client may subscribe again under an id that it has. The new subscription is then a *successor*:
// it reads its first page while the old one is still active, and takes its place when it is
// acknowledged. An id has at most one successor, and only beside an active subscription.
#pragma once

#include <forward_list>
#include <string_view>
#include <vector>

#include "live/subscription.h"

namespace kalamdb::live {

// Functions that return a subscription return null if there is none.
class SubscriptionList {
 public:
  [[nodiscard]] const std::vector<SubscriptionPtr>& active() const { return active_; }
  [[nodiscard]] SubscriptionPtr Find(std::string_view id) const;
  [[nodiscard]] SubscriptionPtr SuccessorOf(std::string_view id) const;
  // Requires that `s` is in the list. It searches, because enable_shared_from_this would cost every
  // subscriber 16 bytes.
  [[nodiscard]] SubscriptionPtr Share(const Subscription& s) const;
  // The active ones, and then the successors. It is a copy, so the caller may remove some.
  [[nodiscard]] std::vector<SubscriptionPtr> Where(bool (*wanted)(const SubscriptionPtr&)) const;
  // The bytes of ids and SQL of all subscriptions except those with this id.
  [[nodiscard]] size_t TextBytesBeside(std::string_view id) const;

  // It becomes a successor if its id is in use. Requires that the id has no successor.
  void Add(const SubscriptionPtr& s);
  // Makes a successor active, and returns the subscription that it replaces.
  SubscriptionPtr Promote(const SubscriptionPtr& s);
  void RemoveSuccessor(const SubscriptionPtr& s) { successors_.remove(s); }
  // Requires that the id has no successor.
  SubscriptionPtr Take(std::string_view id);

 private:
  std::vector<SubscriptionPtr> active_;  // a hundred at most: found one by one
  std::forward_list<SubscriptionPtr> successors_;
};

}  // namespace kalamdb::live
