#include "cold/storage_presence.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/durable_file.h"
#include "base/local_files.h"
#include "catalog/catalog.h"
#include "catalog/meta_keys.h"
#include "cold/segment.h"
#include "cold/storage_health.h"
#include "cold/storage_ownership.h"
#include "cold/upload_record.h"
#include "storage/prefix_walk.h"

namespace kalamdb::cold {

Result<bool> NamesFilesIn(const storage::HotStore& store, std::string_view storage_id) {
  bool found = false;
  KDB_RETURN_IF_ERROR(ForEachSegment(
      store, nullptr, "", [&](std::string_view, const Segment& segment) -> Result<bool> {
        found = segment.rows != 0 && segment.storage_id == storage_id;
        return !found;
      }));
  if (found) return true;
  KDB_RETURN_IF_ERROR(ForEachUpload(store, nullptr, "", [&](const Upload& upload) {
    found = found || upload.storage_id == storage_id;
    return Status();
  }));
  return found;
}

Result<size_t> CountLeftoverFiles(const storage::HotStore& store, std::string_view storage_id,
                                  const StopToken* stop) {
  StopProbe probe(stop);
  size_t files = 0;
  storage::Iterator it = storage::WalkPrefix(store, storage::Family::kMeta,
                                             catalog::OldFileKey(storage_id, ""), nullptr);
  for (; it.Valid(); it.Next(), ++files) KDB_RETURN_IF_ERROR(probe.Step());
  KDB_RETURN_IF_ERROR(it.status());
  it = storage::WalkPrefix(store, storage::Family::kMeta, catalog::kBegunFilePrefix, nullptr);
  for (; it.Valid(); it.Next()) {
    KDB_RETURN_IF_ERROR(probe.Step());
    const std::optional<catalog::BegunFile> begun = catalog::ReadBegunFileKey(it.key());
    files += begun && begun->storage_id == storage_id ? 1 : 0;
  }
  KDB_RETURN_IF_ERROR(it.status());
  return files;
}

Result<bool> LooksUnmounted(const std::string& directory) {
  KDB_ASSIGN_OR_RETURN(const bool exists, FileExists(directory));
  if (!exists) return true;
  KDB_ASSIGN_OR_RETURN(const auto entries, ListDirectory(directory));
  return std::ranges::all_of(entries, [](const std::filesystem::path& entry) {
    return IsLostAndFound(entry) || entry.filename() == kHealthDirectory;
  });
}

Status CheckLocalStorageIsThere(const storage::HotStore& store, const std::string& directory) {
  KDB_ASSIGN_OR_RETURN(const bool empty, LooksUnmounted(directory));
  if (!empty) return {};
  KDB_ASSIGN_OR_RETURN(const bool needed, NamesFilesIn(store, catalog::kLocalStorage));
  if (!needed) return {};
  return InvalidOperation(fmt::format(
      "{} is missing or empty, and flushed rows or uploaded files are in it. Mount it, put it back "
      "or restore a backup; to start without them, create an empty file {} there",
      directory, kOwnerMark));
}

Status MarkLocalStorage(const std::string& directory) {
  KDB_RETURN_IF_ERROR(MakeDirectory(directory));
  const std::filesystem::path mark = std::filesystem::path(directory) / kOwnerMark;
  KDB_ASSIGN_OR_RETURN(const bool marked, FileExists(mark));
  if (marked) return {};
  KDB_RETURN_IF_ERROR(WriteSmallFile(mark, ""));
  return SyncPath(directory);
}

}  // namespace kalamdb::cold
