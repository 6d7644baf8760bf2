// The queue of live-query work for one I/O thread: committed changes, DDL, changed rights and new
// answers. It keeps their order, except that changed rights come first. Changes of rows are
// bounded in bytes.
#pragma once

#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_set>
#include <variant>

#include "catalog/table.h"
#include "live_answers/answer_loop.h"
#include "shard/change_set.h"
#include "shard/feed_key.h"
#include "storage/hot_store.h"

namespace kalamdb::live {

class Inbox {
 public:
  struct TableChange {
    TableId id;
    catalog::TablePtr current;  // null: dropped; of another id: emptied
    storage::SnapshotPtr rows;  // of an emptied table, from before that
    int64_t committed_micros;   // monotonic clock
    [[nodiscard]] bool emptied() const { return current != nullptr && current->id != id; }
  };
  struct RightsChange {
    std::string user;
  };
  // Change sets of the feed were dropped at this place: its subscriptions read them from storage.
  struct Lost {
    FeedKey feed;
  };
  struct ViewChange {};
  // Work of the loop itself that has to follow all items before it.
  struct Turn {
    std::function<void()> run;
  };
  using Item = std::variant<shard::ChangeSetPtr, TableChange, RightsChange, Lost, ViewChange,
                            AnswerNewsPtr, Turn>;

  // `max_bytes`: of the changes that wait. One change set alone may be larger.
  explicit Inbox(size_t max_bytes) : max_bytes_(max_bytes) {}

  // Any thread. Beyond the bound, a change set is dropped and leaves a Lost mark for its feed, and
  // the differences of an answer become kAnew. True: the reader found the inbox empty and must be
  // woken.
  [[nodiscard]] bool Push(Item item);

  // --- The loop's thread.
  // Returns nothing if the inbox is empty; the next Push then returns true.
  std::optional<Item> Pop();
  [[nodiscard]] bool empty();
  // As Pop, but only for changed rights: the reader may be busy with another item.
  std::optional<RightsChange> PopRightsChange();
  // The next Push returns true, although items may be left.
  void WakeAtNextPush();
  // Call it when a set from Pop has been processed: its bytes no longer count.
  void Release(const shard::ChangeSet& set);

 private:
  const size_t max_bytes_;
  std::mutex mutex_;
  std::deque<Item> items_;
  size_t bytes_ = 0;  // of what is in items_, and of the change sets that are being worked off
  std::unordered_set<FeedKey, FeedKeyHash> lost_;  // those with a mark in items_
  bool reader_waits_ = true;
};

}  // namespace kalamdb::live
