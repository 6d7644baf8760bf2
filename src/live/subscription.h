// One subscription of one connection. Belongs to its loop; guarded by the loop's lock.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "live/held_changes.h"
#include "live/subscription_query.h"
#include "live_protocol/protocol.h"
#include "storage/hot_store.h"

namespace kalamdb::live {

class LiveSession;
struct AnswerPlace;

struct Subscription {
  enum class State : uint8_t {
    kSnapshot,   // changes are held until the last page was sent
    kRepeating,  // after the last page, changes are held while a resume repeats rows as updates
    kLive,
    kLagging,  // the connection's queue was full: changes are dropped here and read from storage
               // later
  };

  Subscription();
  ~Subscription();

  // False once it was removed or replaced, or its session has closed.
  [[nodiscard]] bool attached() const { return session != nullptr; }
  // Whether the last page was sent.
  [[nodiscard]] bool ready() const { return state != State::kSnapshot; }

  std::string id;  // the client's, verbatim
  // One of the two is set. With `answer` the state stays kSnapshot (answer_delivery.h).
  SubscriptionQueryPtr query;
  std::unique_ptr<AnswerPlace> answer;
  SharedBytes sql;                           // as received; equal ones of a shape are one
  std::unique_ptr<SnapshotOptions> options;  // null: none were given
  LiveSession* session = nullptr;            // null once removed
  State state = State::kSnapshot;
  Serialization serialization = Serialization::kJson;  // the connection's
  bool reading : 1 = false;                            // a page is being read, or waits for that
  bool predecessor_failed : 1 = false;  // the one that it replaces; cleared when it is acknowledged
  bool missed : 1 = false;          // a change was dropped since the snapshot or catching up began
  bool resume_too_old : 1 = false;  // deletes are not reported: told once the snapshot is ready
  bool costly : 1 = false;          // its pages are for a worker from the beginning
  bool unasked : 1 = false;         // a page was sent that the client had not asked for
  // A resume sent rows that the client may hold in an older version. They are sent again as
  // updates, which remove the older versions.
  bool replaces : 1 = false;
  uint32_t batch_num = 0;
  uint32_t deletes_reported = 0;
  uint32_t place = 0;  // the feed's: among the subscribers of its shape

  // Changes at or below are in the snapshot (or were caught up).
  int64_t boundary = 0;
  int64_t delivered = 0;     // _seq up to which everything was sent
  int64_t told_horizon = 0;  // see PageRequest
  int64_t first_row = 0;     // _seq of the first row in the pages; 0: none yet

  HeldChanges held;  // until it is live

  // After a TRUNCATE: the rows that the client may hold. Kept until it is told that they are gone.
  struct Emptied {
    SubscriptionQueryPtr query;  // as it was bound to the table of before
    storage::SnapshotPtr rows;
  };
  std::unique_ptr<Emptied> emptied;

  int64_t created_millis = 0;
  int64_t last_update_millis = 0;
  int64_t changes = 0;
};

}  // namespace kalamdb::live
