#include "live/inbox.h"

namespace kalamdb::live {

namespace {

size_t BytesOfNews(const AnswerNews& news) {
  size_t bytes = 0;
  for (const EncodedChange& change : news.changes) bytes += change.body->size();
  return bytes;
}

}  // namespace

bool Inbox::Push(Item item) {
  std::lock_guard lock(mutex_);
  size_t bytes = 0;
  if (const auto* set = std::get_if<shard::ChangeSetPtr>(&item)) {
    bytes = BytesOf(**set);
    if (bytes_ + bytes > max_bytes_ && bytes_ > 0) {
      item = Lost{FeedKey{(*set)->table->id, (*set)->owner}};
      bytes = 0;
    }
  } else if (auto* news = std::get_if<AnswerNewsPtr>(&item)) {
    bytes = BytesOfNews(**news);
    if (bytes > 0 && bytes_ + bytes > max_bytes_ && bytes_ > 0) {
      *news = std::make_shared<const AnswerNews>(
          AnswerNews{(*news)->answer, AnswerNews::Kind::kAnew, (*news)->number});
      bytes = 0;
    }
  }
  // Any allocation may fail. So an item is counted and marked only after it is in the queue.
  if (const auto* const lost = std::get_if<Lost>(&item)) {
    // A pending mark also covers this loss, because the subscribers will read storage later.
    if (!lost_.contains(lost->feed)) {
      items_.push_back(*lost);
      lost_.insert(lost->feed);
    }
  } else if (std::holds_alternative<RightsChange>(item)) {
    items_.push_front(std::move(item));
  } else {
    items_.push_back(std::move(item));
  }
  bytes_ += bytes;
  return std::exchange(reader_waits_, false);
}

std::optional<Inbox::Item> Inbox::Pop() {
  std::lock_guard lock(mutex_);
  if (items_.empty()) {
    reader_waits_ = true;
    std::deque<Item>().swap(items_);
    return std::nullopt;
  }
  std::optional<Item> item(std::move(items_.front()));
  items_.pop_front();
  if (const auto* lost = std::get_if<Lost>(&*item)) lost_.erase(lost->feed);
  if (const auto* news = std::get_if<AnswerNewsPtr>(&*item)) bytes_ -= BytesOfNews(**news);
  return item;
}

bool Inbox::empty() {
  std::lock_guard lock(mutex_);
  return items_.empty();
}

std::optional<Inbox::RightsChange> Inbox::PopRightsChange() {
  std::lock_guard lock(mutex_);
  auto* const first = items_.empty() ? nullptr : std::get_if<RightsChange>(&items_.front());
  if (first == nullptr) return std::nullopt;
  RightsChange change = std::move(*first);
  items_.pop_front();
  return change;
}

void Inbox::WakeAtNextPush() {
  std::lock_guard lock(mutex_);
  reader_waits_ = true;
}

void Inbox::Release(const shard::ChangeSet& set) {
  const size_t bytes = BytesOf(set);
  std::lock_guard lock(mutex_);
  bytes_ -= bytes;
}

}  // namespace kalamdb::live
