// Segments: Parquet files with rows of one owner's part of a table, in the order of their _seq.
//
// The store keeps the header of each such row (types/row_codec.h), so that versions, keys and the
// order of changes are known without a file. All segments of a part together hold its rows up to
// some _seq, and none twice: `_seq` tells which segment holds a row. A row that was changed or
// deleted since stays in its file; the store then has a mark for its _seq (catalog::SupersededKey).
//
//   Family::kMeta   catalog::SegmentKey(scope, after)
//                   -> byte version 1 | varints until, file until, number, rows, bytes, checksum,
//                      schema version, created, ms | texts storage id, path
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/status.h"
#include "storage/hot_store.h"

namespace kalamdb::cold {

struct Segment {
  // It holds rows with a _seq in (after, until].
  int64_t after = 0, until = 0;
  // The file has rows up to here. Rows after `until` are ignored: the store or a later segment has
  // them.
  int64_t file_until = 0;
  uint64_t number = 0;          // of the file, rising within the part
  uint64_t rows = 0;            // in the file
  uint64_t bytes = 0;           // of the file
  uint32_t checksum = 0;        // of the file (checksum.h)
  uint32_t schema_version = 0;  // names and types of its columns
  int64_t created_millis = 0;
  std::string storage_id;
  std::string path;  // below the storage's base directory

  [[nodiscard]] std::string directory() const { return path.substr(0, path.rfind('/')); }
};

std::string EncodeSegment(const Segment& segment);
// `key`: under which the record is stored.
Result<Segment> DecodeSegment(std::string_view key, std::string_view record);

// `scope`: storage::OwnerPrefix. A null `snapshot` reads the newest state.
//
// The segment that has the row `seq`; kCorruption when there is none.
Result<Segment> FindSegment(const storage::HotStore& store, const storage::Snapshot* snapshot,
                            std::string_view scope, int64_t seq);
// Whether there is any. It decodes no record, so a damaged one fails only those who need it.
Result<bool> HasSegment(const storage::HotStore& store, const storage::Snapshot* snapshot,
                        std::string_view scope);
// The newest one; nothing: all rows are in the store.
Result<std::optional<Segment>> LastSegment(const storage::HotStore& store,
                                           const storage::Snapshot* snapshot,
                                           std::string_view scope);
// In order; of a whole table when `scope` is a TablePrefix. Stops when `visit` returns false.
Status ForEachSegment(
    const storage::HotStore& store, const storage::Snapshot* snapshot, std::string_view scope,
    const std::function<Result<bool>(std::string_view scope, const Segment&)>& visit);
// The _seq of the rows with after < _seq <= until that segments of `scope` hold and that are not
// the newest version any more, in order. An interrupted merge may leave some that no segment holds.
Status ForEachSuperseded(const storage::HotStore& store, const storage::Snapshot* snapshot,
                         std::string_view scope, int64_t after, int64_t until,
                         const std::function<Status(int64_t seq)>& visit);

}  // namespace kalamdb::cold
