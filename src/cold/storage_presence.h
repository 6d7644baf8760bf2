// Tells a storage whose directory is lost, or not mounted, from one that was never used.
#pragma once

#include <string>
#include <string_view>

#include "base/stop_token.h"
#include "storage/hot_store.h"

namespace kalamdb::cold {

// Whether the store names a segment or an uploaded file in this storage. It may read all their
// records.
Result<bool> NamesFilesIn(const storage::HotStore& store, std::string_view storage_id);

// The old and begun files that the FileCollector has still to delete in this storage. `stop` may be
// null.
Result<size_t> CountLeftoverFiles(const storage::HotStore& store, std::string_view storage_id,
                                  const StopToken* stop);

// Whether the directory is missing, or holds nothing but what a bare mount point may hold.
Result<bool> LooksUnmounted(const std::string& directory);

// For the storage 'local', at the start. Fails if `directory` looks unmounted, although the store
// names files in it.
Status CheckLocalStorageIsThere(const storage::HotStore& store, const std::string& directory);
// Creates the directory, and an empty mark in it so that it does not look unmounted without files.
Status MarkLocalStorage(const std::string& directory);

}  // namespace kalamdb::cold
