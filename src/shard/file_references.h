// An index from uploaded files to the rows that name them. Its entries are written in the commits
// of the rows. They use the key layout of an index (storage/keys.h), with the reserved number 0:
//
//   kSeqs   table id | FF | 0 | owner | file id, 8 bytes | SHA-256 | column id, 4 bytes
//           | primary key -> nothing
//
// A deleted row has no entries. Code that removes an entry also writes a note
// (catalog::ReleasedFileKey), which tells the cleanup job to check whether the file is still used.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "catalog/table.h"
#include "shard/index_entries.h"
#include "storage/hot_store.h"
#include "types/file_ref.h"

namespace kalamdb::shard {

inline constexpr uint32_t kFileReferenceIndex = 0;

// Adds the entries and notes for the change `seq` of a row to `writes`. Returns true if the change
// removes a reference.
Result<bool> ChangeFileReferences(const catalog::TableInfo& table, const IndexedRow& row,
                                  int64_t seq, storage::WriteBatch* writes);

// The fields of an entry. `key` points into the entry.
struct FileReference {
  std::string owner;
  int64_t file = 0;
  uint32_t column = 0;
  std::string_view key;  // of the row
};
Result<FileReference> ReadFileReference(std::string_view entry);

// Whether a row of `owner` names the file in a column that the table still has, and `counts`
// accepts that entry. An empty `counts` accepts all. A null `snapshot` reads the newest state.
Result<bool> HasFileReference(const storage::HotStore& store, const storage::Snapshot* snapshot,
                              const catalog::TableInfo& table, std::string_view owner,
                              const FileKey& file,
                              const std::function<Result<bool>(const FileReference&)>& counts = {});

}  // namespace kalamdb::shard
