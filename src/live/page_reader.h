// Reads what a subscription missed or never saw: pages of a snapshot, and what a resume or a
// lagging subscription catches up. Rows come in _seq order, each key once with its newest version.
//
// A client that loses its connection goes on from the highest _seq that it has seen, at any moment,
// and some do not count the rows of a page before the last one was there. So the deletes of a
// resume, which go out before the rows of their page, are numbered from `known_until` on, below all
// rows. Where there is no room for that, the pages end, and the rest goes out one by one.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/send_memory.h"
#include "live/subscription_query.h"
#include "live/wire_writer.h"

namespace kalamdb::live {

struct PageRequest {
  SubscriptionQueryPtr query;
  Serialization serialization = Serialization::kJson;  // of the rows
  int64_t after = 0;                                   // exclusive lower bound of _seq
  int64_t boundary = 0;                                // inclusive upper bound
  uint64_t limit = 1000;                               // rows, and deletes where they are reported
  std::optional<uint32_t> last_rows;                   // the newest n instead, ascending
  // The client may hold rows that were first inserted at or before this _seq: those that are gone
  // or no longer match are reported. None: a plain snapshot.
  std::optional<int64_t> known_until;
  // Everything goes out one by one, in order, under its own _seq, and rows that the client may hold
  // as updates; otherwise the deletes come first.
  bool one_by_one = false;
  bool known_only = false;  // and nothing else comes
  // The client was told to load anew because deletes up to this _seq may be forgotten.
  int64_t told_horizon = 0;
  // The table was emptied after the snapshot. One page reports the rows as deleted that the client
  // may hold, the newest if they are too many; only `known_until` counts.
  bool emptied = false;
  // Of the pages before: how many deletes they reported, and the _seq of their first row, 0: none.
  uint32_t deletes = 0;
  int64_t first_row = 0;
  SendMemory* memory = nullptr;  // counts the page; null: nothing does
};

struct PageRow {
  bool is_delete = false;
  std::string encoded;   // the row's map; for a delete its key and _seq
  std::string replaced;  // of an update: what it replaces, as a map; otherwise empty
};

struct Page {
  std::vector<PageRow> rows;
  std::optional<int64_t> last_seq;  // the last _seq that was looked at
  bool has_more = false;
  int64_t first_row = 0;          // of this page and those before
  bool rest_one_by_one = false;   // no page may follow
  bool too_many_deletes = false;  // that is why
  // Not 0: the client may hold rows whose deletes, up to this _seq, are forgotten. Unless
  // everything goes out one by one, the page holds nothing, for no row may move the client's place
  // before it knows.
  int64_t horizon = 0;
  bool holds_known = false;  // a row that the client may hold in an older version
  // The page would be large, and others fill the request's memory. Nothing else here is valid; read
  // it again later.
  bool lacks_memory = false;
  SendMemory::Charge charge;
};

// A page ends at its limit, at 512 KiB of rows, or earlier when the request's memory is full. `work` pays for the rows that are looked at; its
// status ends the reading.
Result<Page> ReadPage(const query::Sources& sources, const PageRequest& request,
                      const storage::SnapshotPtr& snapshot, int64_t now_micros, WorkMeter* work);

}  // namespace kalamdb::live
