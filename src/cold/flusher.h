// Moves rows out of the store into new segments.
//
// For each owner's part of a table: the rows behind its last segment are written to a file, the
// file is synced, and then the rows are moved in their order, a few in each commit, which also says
// how far the segment now reaches. So a reader always finds each row in one place, and an
// interruption leaves nothing to repair: the next flush begins behind the last row that was moved.
//
// A round writes at most one file for each part. So a large backlog holds no snapshot for long, takes
// little room in the cache of an object store, and keeps its progress when a later file fails.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "base/stop_token.h"
#include "cold/oversized_parts.h"
#include "cold/segment_writer.h"
#include "storage/hot_store.h"

namespace kalamdb::cold {

// Which parts of a table are due. A part is due when it has `rows` unflushed changes, or when it
// has `least_rows` of them and the oldest is from before `changed_before_millis`.
struct FlushRule {
  uint64_t rows = 1;
  int64_t changed_before_millis = 0;  // Unix
  uint64_t least_rows = 1;
  bool automatic = false;  // the pauses of OversizedParts apply
};

struct Flushed {
  uint64_t rows = 0, bytes = 0;  // `bytes`: of the files
  size_t files = 0;
  uint64_t moved_bytes = 0;  // approximate size of the rows that left the store
  // The time of the oldest change whose flush interval has not passed, Unix ms; INT64_MAX: there is
  // none.
  int64_t oldest_left_millis = INT64_MAX;
  // When the first pause of a part that is due ends, Unix ms; INT64_MAX: there is none.
  int64_t paused_until_millis = INT64_MAX;
  // Parts whose storage failed. Their remaining rows stay in the store; the other parts are done.
  size_t failed_parts = 0;
  Status first_failure;
};

class Flusher {
 public:
  explicit Flusher(const FlushDeps& deps) : deps_(deps) {}

  // Waits for its commits. kRetry: the table was altered meanwhile; the next call goes on.
  Result<Flushed> Flush(const catalog::TablePtr& table, const FlushRule& rule,
                        const StopToken& stop);
  // Whether any row of the table is in no segment.
  [[nodiscard]] Result<bool> HasRowsToFlush(const catalog::TableInfo& table) const;
  struct Directory {
    std::string storage_id, path;
    bool has_uploads = false;  // the table has a FILE column, whose files lie there too
  };
  // Where an interrupted first flush of this part (storage::OwnerPrefix) may have left files that
  // no record names. Returns nothing for an object store, because an unreachable one would delay an
  // erasure.
  Result<std::optional<Directory>> FindUnnamedFiles(std::string_view scope) const;

 private:
  // A file whose rows are still to be moved.
  struct NewSegment {
    std::string scope, owner;
    Segment segment;
  };
  // Makes the files durable. Those whose storage fails are taken out.
  Status Save(std::vector<NewSegment>* written, const StopToken& stop, Flushed* flushed);
  // Changes of one part that no segment has, tombstones too.
  struct Pending {
    uint64_t rows = 0;  // counted up to a bound
    int64_t first_seq = 0, last_seq = 0;
  };

  Result<Pending> FindPending(const storage::Snapshot* snapshot, std::string_view scope,
                              int64_t after, uint64_t most) const;
  // The last _seq of `pending` that the next file takes; nothing: there are only tombstones.
  Result<std::optional<int64_t>> EndOfNextFile(const storage::SnapshotPtr& snapshot,
                                               std::string_view scope, const Pending& pending,
                                               uint64_t most_bytes, const StopToken& stop) const;
  // Whether the part has a row, and not only tombstones, with after < _seq <= until.
  Result<bool> HasRows(const storage::SnapshotPtr& snapshot, std::string_view scope, int64_t after,
                       int64_t until) const;
  void Discard(std::span<const NewSegment> files) const;
  // Calls `visit` with each owner's part, beginning with the scope `from`, that has changes behind
  // its last segment.
  Status ForEachPart(
      const catalog::TableInfo& table, const storage::Snapshot* snapshot, std::string from,
      const std::function<Result<bool>(const storage::OwnedKey& part, int64_t after)>& visit) const;
  // A part whose changes up to `until` need more files than it has got so far.
  struct Backlog {
    std::string scope;
    int64_t until = 0;
  };
  // What is left of the changes that the file's part had when its flush began; nothing: none is.
  // `former`: the part's backlog before that file, if it had one.
  Result<std::optional<Backlog>> BacklogBehind(const NewSegment& file,
                                               const std::optional<Backlog>& former,
                                               const storage::Snapshot* snapshot) const;
  // Whether `rule` wants the part flushed now. If not, it lowers the two times in `flushed`.
  Result<bool> IsDue(const FlushRule& rule, const storage::Snapshot* snapshot,
                     std::string_view scope, int64_t after, Flushed* flushed) const;
  // Writes the next file of the part. Nothing: only tombstones follow `after`.
  Result<std::optional<NewSegment>> WriteNextFile(const catalog::TablePtr& table,
                                                  const storage::OwnedKey& part, int64_t after,
                                                  const storage::SnapshotPtr& snapshot,
                                                  const StopToken& stop);
  // Sets `named` to the number of files that committed segment records refer to.
  Status Move(const catalog::TablePtr& table, const std::vector<NewSegment>& written,
              const storage::SnapshotPtr& snapshot, const StopToken& stop, Flushed* flushed,
              size_t* named);

  void RememberTombstones(std::string_view scope, const Pending& pending);

  const FlushDeps deps_;
  // By scope: behind its last segment and up to this _seq, the part has only tombstones, and many.
  // No segment records that, so each check would read them again.
  std::map<std::string, int64_t, std::less<>> tombstones_until_;
  OversizedParts oversized_;
};

}  // namespace kalamdb::cold
