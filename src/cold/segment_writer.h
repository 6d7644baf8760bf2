// Makes the files of new segments.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/clock.h"
#include "base/stop_token.h"
#include "catalog/catalog.h"
#include "cold/segment.h"
#include "cold/segment_files.h"
#include "cold/segment_reader.h"
#include "cold/storages.h"
#include "shard/executor.h"
#include "storage/hot_store.h"

namespace kalamdb::cold {

// What flushing and compacting work with. Not owned; all outlive the work.
struct FlushDeps {
  storage::HotStore* store = nullptr;
  catalog::Catalog* catalog = nullptr;
  shard::CommandExecutor* executor = nullptr;
  Storages* storages = nullptr;
  SegmentFiles* files = nullptr;
  SegmentReader* reader = nullptr;
  const Clock* clock = nullptr;
  // The storage that an account prefers for its rows; empty: none.
  std::function<Result<std::string>(const std::string& user)> storage_of_user;
  // The lowest number for new files: no name is used again after a restore.
  uint64_t first_number = 0;
  // Part of each file name in a cluster, where a former leader may still write files, and once the
  // data has gone back in time, because later files may still be there. It is random.
  std::string writer;
};

// A point read looks at one row group of up to 32 768 rows, and at the index of all in the file.
inline constexpr uint64_t kRowsPerSegment = 128 << 10;

// The size at which flushes and merges begin another file in this storage.
uint64_t BytesPerSegment(const FlushDeps& deps, const catalog::StorageInfo& storage);

// Writes the file `number` of an owner's part. The segment is invisible until its record is
// committed to the store. Call SaveSegments and then NameSegment. kLimit: the rows are too large
// for the memory, or the file for the cache.
Result<Segment> WriteSegment(const FlushDeps& deps, const RowsToWrite& rows, uint64_t number,
                             const StopToken& stop);
struct PartFile {
  std::string_view scope;  // storage::OwnerPrefix
  const Segment* segment;
};
// Makes the files durable. There is at least one, and all belong to one storage. The caller holds
// the lease on files until it has named them, because the FileCollector deletes those of an object
// store that nobody has named. After Reason::kNameRefused, `*refused` is the position of that file,
// and those before it are saved.
Status SaveSegments(const FlushDeps& deps, std::span<const PartFile> files, const StopToken& stop,
                    size_t* refused = nullptr);
// Adds the record that makes a saved segment part of `scope`, and marks its manifest as stale.
void NameSegment(std::string_view scope, const Segment& segment, storage::WriteBatch* batch);
// The number of the next file of a part.
Result<uint64_t> NextNumber(const FlushDeps& deps, const storage::Snapshot* snapshot,
                            std::string_view scope);

// Whether the failure of one part also ends the work on all other parts of the table.
inline bool EndsWork(const Status& failure, const StopToken& stop) {
  return failure.code() == ErrorCode::kRetry || (!failure.ok() && !stop.Check().ok());
}

}  // namespace kalamdb::cold
