// Reads the values of cold rows from their segments. The store has only the headers of these rows.
#pragma once

#include <atomic>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "catalog/catalog.h"
#include "cold/segment.h"
#include "cold/segment_files.h"
#include "cold/storages.h"
#include "storage/cold_rows.h"
#include "storage/hot_store.h"

namespace kalamdb::cold {

class SegmentReader final : public storage::ColdRows {
 public:
  // All arguments outlive the reader.
  SegmentReader(const storage::HotStore* store, catalog::Catalog* catalog, Storages* storages,
                SegmentFiles* files);

  Result<size_t> Fill(const storage::Snapshot* snapshot, std::span<storage::ColdRow* const> rows,
                      size_t most_bytes, const StopToken* stop) override;
  Result<bool> Has(const storage::Snapshot* snapshot, std::string_view scope) const override;
  // Call it before the first segment is committed.
  void NoteSegments() { any_.store(true, std::memory_order_release); }

 private:
  struct Wanted {
    std::string_view scope;
    int64_t seq;
    storage::ColdRow* row;
    std::string whole = {};  // once it is read
  };
  // What one Fill has read so far.
  struct Tally {
    size_t most_bytes, bytes = 0, rows = 0;
    [[nodiscard]] bool exceeded() const { return bytes > most_bytes; }
  };
  // Rows of one segment, in the order of their _seq.
  Status FillFrom(const Segment& segment, std::span<Wanted> rows, Tally* tally,
                  const StopToken* stop);

  const storage::HotStore* const store_;
  catalog::Catalog* const catalog_;
  Storages* const storages_;
  SegmentFiles* const files_;
  std::atomic<bool> any_;  // false: there is no segment at all
};

}  // namespace kalamdb::cold
