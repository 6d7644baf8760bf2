// What a server checks before it opens a data directory: its lock, the presence of the store, and
// the FORMAT file, which says how everything else in it is read.
//
//   kalamdb-data
//   format 5          layout of keys and values
//   user_shards 8     into how many shards owners are hashed; fixed for the life of the directory
//   hash fnv1a64      by which hash
//
// Lines of key and value, each once, in this order. It is written before the store is made, so a
// store without it is not ours.
#pragma once

#include <functional>
#include <string>

#include "base/status.h"
#include "storage/data_directory.h"

namespace kalamdb::storage {

// Data of an earlier format is opened and marked with this version, so that no earlier program
// touches it.
inline constexpr int kFormatVersion = 5;
inline constexpr int kUserShards = 8;
inline constexpr std::string_view kOwnerHashName = "fnv1a64";

// Makes the file (and the directory) on first start; later compares it. Before data of an earlier
// format is upgraded, `before_change` is called with that format; an error from it prevents the
// upgrade. kInvalidOperation, with what was found and what is needed, when this program must not
// touch the directory; kStorage when it cannot be read or written.
Status CheckOrCreateFormat(const DataDirectory& data,
                           const std::function<Status(int earlier)>& before_change);

// kInvalidOperation: this program cannot open data of that format.
Result<int> ReadFormat(const DataDirectory& data);

// Writes the file for data that this program has written.
Status WriteFormat(const DataDirectory& data);

// kInvalidOperation if the directory has had a store, and has none now. An empty one would hide the
// loss, and its flushes would overwrite the files of the real one. The sign is storage/, which the
// first start makes after the store.
Status CheckStoreIsThere(const DataDirectory& data);
// kInvalidOperation if the directory of a store has data, but no file CURRENT. RocksDB would make a
// new store, and then delete the files that it does not know.
Status CheckHasCurrent(const std::string& store);

// Creates the directory if it is missing and locks it until the process ends. kInvalidOperation
// when another process has locked it. RocksDB's own lock comes too late: before a server opens the
// store, it may move the store away for a restore, an upgrade or a copy from another node.
Status LockDataDirectory(const std::string& directory);

}  // namespace kalamdb::storage
