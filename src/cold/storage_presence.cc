#include "cold/storage_presence.h"

#include <fmt/format.h>
#include <unistd.h>

#include "catalog/catalog.h"
#include "cold/segment.h"
#include "cold/upload_record.h"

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

Status CheckLocalStorageIsThere(const storage::HotStore& store, const std::string& directory) {
  if (access(directory.c_str(), F_OK) == 0) return {};
  KDB_ASSIGN_OR_RETURN(const bool needed, NamesFilesIn(store, catalog::kLocalStorage));
  if (!needed) return {};
  return InvalidOperation(fmt::format(
      "{} is missing, and flushed rows or uploaded files are in it. Put it back or restore a "
      "backup; to start without them, create it empty",
      directory));
}

}  // namespace kalamdb::cold
