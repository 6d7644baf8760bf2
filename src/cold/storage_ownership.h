// Which server may change a storage: the one whose id stands in the file .kalamdb-owner of its base
// directory. Two servers with one storage would overwrite and delete each other's files.
#pragma once

#include <condition_variable>
#include <mutex>
#include <set>
#include <string>

#include "catalog/catalog.h"
#include "cold/file_store.h"

namespace kalamdb::cold {

inline constexpr const char* kOwnerMark = ".kalamdb-owner";

// Thread-safe. Calls wait for the storage, until `stop` ends them; it may be null.
class StorageOwnership {
 public:
  // `id_file` has the id of this server, and is made when it is needed. It lies beside the database
  // and not in it, because a copy of the database elsewhere is another server.
  explicit StorageOwnership(std::string id_file) : id_file_(std::move(id_file)) {}

  // False: the storage has no mark. kInvalidOperation: another server owns it.
  Result<bool> Owns(const catalog::StorageInfo& storage, FileStore* files, const StopToken* stop);
  // The same error, or else the storage has this server's mark afterwards.
  Status Claim(const catalog::StorageInfo& storage, FileStore* files, const StopToken* stop);
  // Deletes the mark if it is this server's. A mark that stays can be deleted by hand.
  void Release(const catalog::StorageInfo& storage, FileStore* files, const StopToken* stop);
  // A cheap look, for a storage in a directory. False also if the mark cannot be read.
  [[nodiscard]] bool OwnsDirectory(const std::string& directory) const;

 private:
  class Turn;
  // Needs the turn of the storage.
  Result<bool> ReadMark(const catalog::StorageInfo& storage, FileStore* files,
                        const StopToken* stop);

  const std::string id_file_;
  std::mutex mutex_;
  std::condition_variable turn_ended_;
  std::set<std::string> busy_;  // the storages whose mark somebody reads or writes
};

}  // namespace kalamdb::cold
