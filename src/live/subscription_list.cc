#include "live/subscription_list.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace kalamdb::live {

namespace {

template <class List>
auto PlaceIn(List& list, std::string_view id) {
  return std::ranges::find_if(list, [id](const SubscriptionPtr& s) { return s->id == id; });
}

}  // namespace

SubscriptionPtr SubscriptionList::Find(std::string_view id) const {
  const auto found = PlaceIn(active_, id);
  return found == active_.end() ? nullptr : *found;
}

SubscriptionPtr SubscriptionList::SuccessorOf(std::string_view id) const {
  const auto found = PlaceIn(successors_, id);
  return found == successors_.end() ? nullptr : *found;
}

SubscriptionPtr SubscriptionList::Share(const Subscription& s) const {
  for (const SubscriptionPtr& active : active_) {
    if (active.get() == &s) return active;
  }
  return SuccessorOf(s.id);
}

std::vector<SubscriptionPtr> SubscriptionList::Where(bool (*wanted)(const SubscriptionPtr&)) const {
  std::vector<SubscriptionPtr> some;
  std::ranges::copy_if(active_, std::back_inserter(some), wanted);
  std::ranges::copy_if(successors_, std::back_inserter(some), wanted);
  return some;
}

size_t SubscriptionList::TextBytesBeside(std::string_view id) const {
  size_t bytes = 0;
  const auto add = [&](const Subscription& s) {
    if (s.id != id) bytes += s.id.size() + s.sql->size();
  };
  for (const SubscriptionPtr& s : active_) add(*s);
  for (const SubscriptionPtr& s : successors_) add(*s);
  return bytes;
}

void SubscriptionList::Add(const SubscriptionPtr& s) {
  if (Find(s->id) != nullptr) {
    successors_.push_front(s);
  } else {
    active_.push_back(s);
  }
}

SubscriptionPtr SubscriptionList::Promote(const SubscriptionPtr& s) {
  if (successors_.remove(s) == 0) return nullptr;
  return std::exchange(*PlaceIn(active_, s->id), s);
}

SubscriptionPtr SubscriptionList::Take(std::string_view id) {
  const auto found = PlaceIn(active_, id);
  if (found == active_.end()) return nullptr;
  SubscriptionPtr s = std::move(*found);
  active_.erase(found);
  return s;
}

}  // namespace kalamdb::live
