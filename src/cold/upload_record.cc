#include "cold/upload_record.h"

#include "base/bytes.h"
#include "catalog/meta_keys.h"
#include "shard/file_references.h"

namespace kalamdb::cold {
namespace {

constexpr uint8_t kUploadVersion = 1;

}  // namespace

std::string_view Upload::directory() const {
  const std::string_view folder = std::string_view(path).substr(0, path.rfind('/'));
  return folder.substr(0, folder.rfind('/'));
}

std::string EncodeUpload(const Upload& upload) {
  std::string value(1, kUploadVersion);
  AppendVarint(&value, upload.number);
  AppendVarint(&value, upload.size);
  for (const std::string* text :
       {&upload.key.sha256, &upload.storage_id, &upload.path, &upload.uploader}) {
    AppendLengthPrefixed(&value, *text);
  }
  return value;
}

Result<Upload> DecodeUpload(std::string_view key, std::string_view value) {
  Upload upload;
  ByteReader in(value);
  const uint8_t version = in.Byte();
  upload.number = in.Varint();
  upload.size = in.Varint();
  for (std::string* text :
       {&upload.key.sha256, &upload.storage_id, &upload.path, &upload.uploader}) {
    *text = in.LengthPrefixed();
  }
  std::optional<catalog::FileOfKey> file = catalog::ReadUploadKey(key);
  if (!in.ok() || version != kUploadVersion || !file ||
      upload.directory().size() >= upload.path.size()) {
    return Corruption("the record of an uploaded file is damaged");
  }
  upload.table = file->table;
  upload.owner = std::move(file->owner);
  upload.key.id = file->id;
  return upload;
}

Result<std::optional<Upload>> FindUpload(const storage::HotStore& store,
                                         const storage::Snapshot* snapshot, std::string_view scope,
                                         int64_t id) {
  const std::string key = catalog::UploadKey(scope, id);
  std::string value;
  KDB_ASSIGN_OR_RETURN(const bool found, store.Get(storage::Family::kMeta, key, snapshot, &value));
  std::optional<Upload> upload;
  if (found) {
    KDB_ASSIGN_OR_RETURN(upload, DecodeUpload(key, value));
  }
  return upload;
}

Status ForEachUpload(const storage::HotStore& store, const storage::Snapshot* snapshot,
                     std::string_view prefix, const std::function<Status(const Upload&)>& visit) {
  const std::string begin = catalog::UploadPrefix(prefix);
  storage::Iterator it =
      store.NewIterator(storage::Family::kMeta, begin, storage::PrefixEnd(begin), snapshot);
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    KDB_ASSIGN_OR_RETURN(const Upload upload, DecodeUpload(it.key(), it.value()));
    KDB_RETURN_IF_ERROR(visit(upload));
  }
  return it.status();
}

Result<bool> IsInUse(const storage::HotStore& store, const storage::Snapshot* snapshot,
                     catalog::Catalog* catalog, const Upload& upload) {
  const Result<catalog::TablePtr> table = snapshot != nullptr
                                              ? catalog->TableAt(upload.table, *snapshot)
                                              : catalog->FindTableById(upload.table);
  if (table.code() == ErrorCode::kTableNotFound) return false;
  KDB_RETURN_IF_ERROR(table.status());
  return shard::HasFileReference(store, snapshot, **table, upload.owner, upload.key);
}

}  // namespace kalamdb::cold
