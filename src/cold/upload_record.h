// What the store knows of an uploaded file (catalog::UploadKey). The record is written before the
// file is stored, and deleted after the file is deleted.
//
//   1 byte   version
//   varints  number, size
//   behind their lengths: SHA-256, storage id, path, uploader
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "catalog/catalog.h"
#include "storage/hot_store.h"
#include "types/file_ref.h"

namespace kalamdb::cold {

struct Upload {
  TableId table = 0;
  std::string owner;  // empty for SHARED
  FileKey key;
  uint64_t number = 0;  // counts the uploads of this owner's part, and chooses the folder
  uint64_t size = 0;
  std::string storage_id;
  std::string path;      // "<directory of the part>/f0001/123-photo.png"
  std::string uploader;  // the user whose statement uploaded it

  [[nodiscard]] std::string scope() const { return storage::OwnerPrefix(table, owner); }
  [[nodiscard]] std::string_view directory() const;
  // A part gets another directory when its table is renamed or its owner gets another storage.
  [[nodiscard]] bool LiesBeside(const Upload& other) const {
    return storage_id == other.storage_id && directory() == other.directory();
  }
  // "f0001/123-photo.png"
  [[nodiscard]] std::string_view name() const {
    return std::string_view(path).substr(directory().size() + 1);
  }
};

std::string EncodeUpload(const Upload& upload);
Result<Upload> DecodeUpload(std::string_view key, std::string_view value);

// A null `snapshot` reads the newest state. `scope`: storage::OwnerPrefix.
Result<std::optional<Upload>> FindUpload(const storage::HotStore& store,
                                         const storage::Snapshot* snapshot, std::string_view scope,
                                         int64_t id);
// Of the parts whose scope begins with `prefix`.
Status ForEachUpload(const storage::HotStore& store, const storage::Snapshot* snapshot,
                     std::string_view prefix, const std::function<Status(const Upload&)>& visit);
// Whether a row names the file at `snapshot`; null: now.
Result<bool> IsInUse(const storage::HotStore& store, const storage::Snapshot* snapshot,
                     catalog::Catalog* catalog, const Upload& upload);

}  // namespace kalamdb::cold
