// Reads what a subscription missed or never saw: pages of a snapshot, and what a resume or a
// lagging subscription catches up. Rows come in _seq order, each key once with its newest version.
//
// A client that loses its connection, at any moment, resumes from the highest _seq that it has
// seen; some clients do not count the rows of pages until the last page has arrived. So the deletes
// of a resume, which are sent before the rows of their page, are numbered from `known_until` on,
// below all rows. When those numbers run out, paging ends and the rest is sent one by one.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/send_memory.h"
#include "live/subscription_query.h"
#include "live_protocol/server_messages.h"

namespace kalamdb::live {

// Why a page is read.
enum class PagePurpose : uint8_t {
  kFirst,    // of a snapshot or a resume; it goes out with the acknowledgement
  kNext,     // a later one of those
  kRepeat,   // behind the last page of a resume: only rows that the client may hold, as updates
  kCatchUp,  // what a lagging subscription has missed
  // The table was truncated after the snapshot. One page reports the rows that the client may hold
  // as deleted; only the newest if there are too many. Only `known_until` applies.
  kEmptied,
};

struct PageRequest {
  PagePurpose purpose = PagePurpose::kFirst;
  SubscriptionQueryPtr query;
  Serialization serialization = Serialization::kJson;  // of the rows
  int64_t after = 0;                                   // exclusive lower bound of _seq
  int64_t boundary = 0;                                // inclusive upper bound
  uint64_t limit = 1000;                               // rows, and deletes where they are reported
  std::optional<uint32_t> last_rows;                   // the newest n instead, ascending
  // The client may hold rows that were first inserted at or before this _seq: those that are gone
  // or no longer match are reported. None: a plain snapshot.
  std::optional<int64_t> known_until;
  // The client was told to load anew because deletes up to this _seq may be forgotten.
  int64_t told_horizon = 0;
  // The page is empty and the last one; all rows are sent one by one afterwards.
  bool postponed = false;
  // How many deletes the earlier pages reported, and the _seq of their first row (0: none).
  uint32_t deletes = 0;
  int64_t first_row = 0;
  SendMemory* memory = nullptr;  // counts the page; null: nothing does

  // True: every row is sent on its own, in order and under its own _seq, as an update if the client
  // may hold it. False: the deletes come first.
  [[nodiscard]] bool one_by_one() const {
    return purpose == PagePurpose::kRepeat || purpose == PagePurpose::kCatchUp;
  }
  // Whether it is for a lagging subscription. No client waits for such a page.
  [[nodiscard]] bool catches_up() const {
    return purpose == PagePurpose::kCatchUp || purpose == PagePurpose::kEmptied;
  }
};

struct Page {
  std::vector<PageRow> rows;
  std::optional<int64_t> last_seq;  // the last _seq that was looked at
  bool has_more = false;
  int64_t first_row = 0;          // of this page and those before
  bool rest_one_by_one = false;   // no page may follow
  bool too_many_deletes = false;  // the reason for rest_one_by_one
  // Not 0: the client may hold rows whose deletes, up to this _seq, were purged; or it has missed
  // events that were evicted before they expired. The page is then empty unless rows are sent one
  // by one, because no row may advance the client's position before the client is told.
  int64_t horizon = 0;
  bool ends_below_horizon = false;  // of a snapshot: a resume from `last_seq` would be too old
  bool holds_known = false;         // a row that the client may hold in an older version
  // The page would be large, and others fill the request's memory. Nothing else here is valid; read
  // it again later.
  bool lacks_memory = false;
  SendMemory::Charge charge;
};

// A page ends at its limit, at 512 KiB of rows, or earlier when the request's memory is full.
// `work` pays for the rows that are looked at; its status ends the reading.
Result<Page> ReadPage(const query::Sources& sources, const PageRequest& request,
                      const storage::SnapshotPtr& snapshot, int64_t now_micros, WorkMeter* work);

}  // namespace kalamdb::live
