#include "shard/file_references.h"

#include <algorithm>

#include "base/bytes.h"
#include "catalog/meta_keys.h"
#include "catalog/stored_row.h"

namespace kalamdb::shard {
namespace {

constexpr size_t kFileIdBytes = 8, kFileDigestBytes = 32, kColumnIdBytes = 4;

std::string FileReferencePrefix(TableId table, std::string_view owner, const FileKey& file) {
  std::string prefix = storage::IndexPrefix(table, kFileReferenceIndex, owner);
  storage::AppendSeqKey(&prefix, file.id);
  return prefix + file.sha256;
}

// A column that is in no version of the schema is not dropped: it was added after `table` was
// looked up.
bool IsDroppedColumn(const catalog::TableInfo& table, uint32_t column) {
  const auto has_it = [&](const SchemaPtr& schema) { return schema->FindById(column).has_value(); };
  return !has_it(table.schema) && std::ranges::any_of(table.versions, has_it);
}

}  // namespace

Result<bool> ChangeFileReferences(const catalog::TableInfo& table, const IndexedRow& row,
                                  int64_t seq, storage::WriteBatch* writes) {
  catalog::StoredRow before(table), after(table);
  if (!row.before.empty()) KDB_RETURN_IF_ERROR(before.Set(row.before));
  if (!row.after.empty()) KDB_RETURN_IF_ERROR(after.Set(row.after));
  bool released = false;
  for (size_t i = 0; i < table.schema->size(); ++i) {
    const Column& column = table.schema->column(i);
    if (column.type.kind != TypeKind::kFile) continue;
    const auto text = [i](std::string_view bytes, const catalog::StoredRow& values) {
      if (bytes.empty()) return std::string_view();
      const Datum cell = values.Column(i);
      return cell.null ? std::string_view() : cell.text();
    };
    const auto entry = [&](const FileKey& file) {
      std::string key = FileReferencePrefix(table.id, row.owner, file);
      AppendBigEndian32(&key, column.id);
      return key.append(row.key);
    };
    const std::string_view old_text = text(row.before, before), new_text = text(row.after, after);
    if (old_text == new_text) continue;
    if (const std::optional<FileKey> file = ParseFileKey(old_text)) {
      writes->Delete(storage::Family::kSeqs, entry(*file));
      writes->Put(
          storage::Family::kMeta,
          catalog::ReleasedFileKey(storage::OwnerPrefix(table.id, row.owner), file->id, seq), {});
      released = true;
    }
    if (const std::optional<FileKey> file = ParseFileKey(new_text)) {
      writes->Put(storage::Family::kSeqs, entry(*file), {});
    }
  }
  return released;
}

Result<FileReference> ReadFileReference(std::string_view entry) {
  FileReference reference;
  entry.remove_prefix(std::min(entry.size(), storage::IndexPrefix(0, kFileReferenceIndex).size()));
  if (!ReadEscaped(&entry, &reference.owner) ||
      entry.size() < kFileIdBytes + kFileDigestBytes + kColumnIdBytes) {
    return Corruption("the reference to a file is damaged");
  }
  reference.file = static_cast<int64_t>(LoadBigEndian64(entry.data()));
  entry.remove_prefix(kFileIdBytes + kFileDigestBytes);
  reference.column = LoadBigEndian32(entry.data());
  reference.key = entry.substr(kColumnIdBytes);
  return reference;
}

Result<bool> HasFileReference(const storage::HotStore& store, const storage::Snapshot* snapshot,
                              const catalog::TableInfo& table, std::string_view owner,
                              const FileKey& file,
                              const std::function<Result<bool>(const FileReference&)>& counts) {
  const std::string prefix = FileReferencePrefix(table.id, owner, file);
  storage::Iterator it =
      store.NewIterator(storage::Family::kSeqs, prefix, storage::PrefixEnd(prefix), snapshot);
  for (it.SeekToFirst(); it.Valid(); it.Next()) {
    KDB_ASSIGN_OR_RETURN(const FileReference reference, ReadFileReference(it.key()));
    if (IsDroppedColumn(table, reference.column)) continue;
    if (!counts) return true;
    KDB_ASSIGN_OR_RETURN(const bool counted, counts(reference));
    if (counted) return true;
  }
  KDB_RETURN_IF_ERROR(it.status());
  return false;
}

}  // namespace kalamdb::shard
