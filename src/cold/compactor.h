// Merges small segments that follow each other, and leaves out rows that are not the newest version
// any more.
//
// The new file is written from a snapshot and takes the place of the old ones in one small commit.
// The old files are deleted once nobody reads a snapshot that names them (file_collector.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "catalog/table.h"
#include "cold/oversized_parts.h"
#include "cold/segment_writer.h"

namespace kalamdb::cold {

struct Compacted {
  size_t before = 0, after = 0;  // number of segments before and after the merges
  uint64_t dropped_rows = 0;     // that had been changed or deleted
  Status first_failure;          // of a part; other parts may be done
};

class Compactor {
 public:
  explicit Compactor(const FlushDeps& deps) : deps_(deps) {}

  // Parts with no more than `max_segments`, besides full ones, are left alone, and so are single
  // segments. 0: every part is made as small as it gets, also one that OversizedParts has paused.
  // Nobody flushes the table meanwhile. kRetry: the table was altered.
  Result<Compacted> Compact(const catalog::TablePtr& table, size_t max_segments,
                            const StopToken& stop);

 private:
  // Segments that follow each other, and how many of their rows are superseded.
  struct Group {
    std::vector<Segment> segments;
    uint64_t rows = 0, superseded = 0;
    uint64_t bytes = 0;       // of the rows that are not superseded, as an estimate
    int64_t marks_after = 0;  // where the group before it ends
  };

  Result<std::vector<Group>> Groups(std::vector<Segment> segments, const std::string& scope,
                                    const storage::Snapshot& snapshot, uint64_t most_bytes) const;
  Status CompactPart(const catalog::TablePtr& table, const std::string& scope, size_t max_segments,
                     const StopToken& stop, Compacted* compacted);
  Status Merge(const catalog::TablePtr& table, const std::string& scope, const std::string& owner,
               const Group& group, uint64_t number, const storage::SnapshotPtr& snapshot,
               const StopToken& stop, Compacted* compacted);
  // Deletes the marks that the group had in `snapshot`. Their rows are in no segment any more.
  Status DeleteMarks(const std::string& scope, const Group& group,
                     const storage::Snapshot& snapshot, const StopToken& stop);

  const FlushDeps deps_;
  OversizedParts oversized_;
};

}  // namespace kalamdb::cold
