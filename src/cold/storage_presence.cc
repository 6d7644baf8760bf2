#include "cold/storage_presence.h"

#include <fmt/format.h>
#include <unistd.h>

#include "catalog/catalog.h"
#include "cold/segment.h"
#include "cold/upload_record.h"

namespace kalamdb::cold {

Status CheckLocalStorageIsThere(const storage::HotStore& store, const std::string& directory) {
  if (access(directory.c_str(), F_OK) == 0) return {};
  const auto check = [&](std::string_view storage_id) -> Status {
    if (storage_id != catalog::kLocalStorage) return {};
    return InvalidOperation(fmt::format(
        "{} is missing, and flushed rows or uploaded files are in it. Put it back or restore a "
        "backup; to start without them, create it empty",
        directory));
  };
  KDB_RETURN_IF_ERROR(ForEachSegment(store, nullptr, "",
                                     [&](std::string_view, const Segment& segment) -> Result<bool> {
                                       if (segment.rows != 0)
                                         KDB_RETURN_IF_ERROR(check(segment.storage_id));
                                       return true;
                                     }));
  return ForEachUpload(store, nullptr, "",
                       [&](const Upload& upload) { return check(upload.storage_id); });
}

}  // namespace kalamdb::cold
