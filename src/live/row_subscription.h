// A subscription that chooses rows of one table, and how far its client has got. delivery.h draws
// its states.
#pragma once

#include <cstdint>
#include <memory>

#include "live/subscription.h"
#include "live/subscription_query.h"
#include "storage/hot_store.h"

namespace kalamdb::live {

struct RowSubscription : Subscription {
  enum class State : uint8_t {
    kSnapshot,   // changes are held until the last page was sent
    kRepeating,  // after the last page, changes are held while a resume repeats rows as updates
    kLive,
    kLagging,  // the connection's queue was full: changes are read from storage later
  };

  // What the pages of its snapshot have brought so far.
  struct Pages {
    int64_t first_row = 0;       // its _seq; 0: none yet
    uint32_t begun_seconds = 0;  // Unix time before the snapshot was taken
    uint32_t deletes : 30 = 0;
    bool too_old : 1 = false;  // deletes are not reported: told once the snapshot is ready
    // A resume sent rows that the client may hold in an older version. They are sent again as
    // updates, which remove the older versions.
    bool hold_known : 1 = false;
  };

  // After a TRUNCATE: the rows that the client may hold.
  struct Emptied {
    SubscriptionQueryPtr query;  // as it was bound to the table of before
    storage::SnapshotPtr rows;
  };

  RowSubscription() : Subscription(Kind::kRows) {}

  // Whether the last page was sent.
  [[nodiscard]] bool ready() const { return state != State::kSnapshot; }
  [[nodiscard]] bool waits_to_catch_up() const { return state == State::kLagging && !reading; }

  State state = State::kSnapshot;
  bool missed : 1 = false;        // a change was dropped since the snapshot or catching up began
  bool reading : 1 = false;       // a page is being read, or waits for that
  bool owes_columns : 1 = false;  // they have changed, and the client has not been told
  bool owes_reload : 1 = false;   // the same for a request to reload
  bool costly : 1 = false;        // its pages are for a worker from the beginning
  uint32_t place = 0;             // the feed's: among the subscribers of its shape
  SubscriptionQueryPtr query;

  int64_t boundary = 0;      // changes at or below are in the snapshot, or were caught up
  int64_t delivered = 0;     // _seq up to which everything was sent
  int64_t told_horizon = 0;  // see PageRequest

  Pages pages;
  std::unique_ptr<Emptied> emptied;  // until the client is told that they are gone
};
// Every subscriber pays for it: tests/blackbox/test_memory.py has the bound.
static_assert(sizeof(RowSubscription) <= 176);
using RowSubscriptionPtr = std::shared_ptr<RowSubscription>;

}  // namespace kalamdb::live
