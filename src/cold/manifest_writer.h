// Keeps manifest.json up to date. Readers outside use that file, the server does not.
//
// The commit that names a segment also marks the manifest of its part as stale, and the mark goes
// once the file is written. So neither a failed write, nor a crash, nor a new leader loses the work.
// The caller of each function holds the lease on files.
#pragma once

#include <functional>
#include <string_view>

#include "cold/segment_writer.h"

namespace kalamdb::cold {

// Writes manifests, and deletes their marks in few commits. No segment of a part may be named
// between its Write and the end of the writer, or that new mark would be deleted too.
class ManifestWriter {
 public:
  // `deps` outlives it.
  explicit ManifestWriter(const FlushDeps& deps) : deps_(deps) {}
  // Writes the manifest of a part, beside its last segment.
  Status Write(const catalog::TableInfo& table, std::string_view scope, std::string_view owner,
               const StopToken& stop);
  // For a part that needs no manifest any more.
  Status ClearMark(std::string_view scope);
  // Commits the remaining deletions. Without it those manifests are written once more later.
  Status Finish();

 private:
  const FlushDeps& deps_;
  catalog::MetaChange cleared_;
};

// Writes the stale manifests of a table (storage::TablePrefix), or of all tables if `prefix` is
// empty. Returns the first failure. False: it has ended early, because `gives_way`, which may be
// null, asked for that after a manifest.
Result<bool> WriteStaleManifests(const FlushDeps& deps, std::string_view prefix,
                                 const StopToken& stop,
                                 const std::function<bool()>& gives_way = nullptr);
// For a restore: the storages have the manifests of a later time, or none.
Status MarkAllManifestsStale(const FlushDeps& deps, const StopToken& stop);

}  // namespace kalamdb::cold
