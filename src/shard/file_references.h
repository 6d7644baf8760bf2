// Which rows name which uploaded files. The entries are written in the commits of the rows, where an
// index with the number 0 would have its own (storage/keys.h):
//
//   kSeqs   table id | FF | 0 | owner | file id, 8 bytes | SHA-256 | column id, 4 bytes | primary key
//           -> nothing
//
// Deleted rows have none. Who takes an entry away also notes that its file may have no row any more
// (catalog::ReleasedFileKey).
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

// Adds what follows from the change `seq` of a row. True: the row lets go of a file.
Result<bool> ChangeFileReferences(const catalog::TableInfo& table, const IndexedRow& row,
                                  int64_t seq, storage::WriteBatch* writes);

// An entry, taken apart. Views into it.
struct FileReference {
  std::string owner;
  int64_t file = 0;
  uint32_t column = 0;
  std::string_view key;  // of the row
};
Result<FileReference> ReadFileReference(std::string_view entry);

// Whether a row of `owner` names the file in a column that the table still has, and `counts` says so
// of that entry. An empty `counts` takes any. A null `snapshot` reads the newest state.
Result<bool> HasFileReference(const storage::HotStore& store, const storage::Snapshot* snapshot,
                              const catalog::TableInfo& table, std::string_view owner,
                              const FileKey& file,
                              const std::function<Result<bool>(const FileReference&)>& counts = {});

}  // namespace kalamdb::shard
