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

// Writes the manifest of a part, beside its last segment.
Status WriteManifestOf(const FlushDeps& deps, const catalog::TableInfo& table,
                       std::string_view scope, std::string_view owner, const StopToken& stop);
// Writes the stale manifests of a table (storage::TablePrefix), or of all tables if `prefix` is
// empty. Returns the first failure. False: it has ended early, because `gives_way`, which may be
// null, asked for that after a manifest.
Result<bool> WriteStaleManifests(const FlushDeps& deps, std::string_view prefix,
                                 const StopToken& stop,
                                 const std::function<bool()>& gives_way = nullptr);
// For a restore: the storages have the manifests of a later time, or none.
Status MarkAllManifestsStale(const FlushDeps& deps, const StopToken& stop);

}  // namespace kalamdb::cold
