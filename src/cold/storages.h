// The storages of the database, and a place on this machine for each file of theirs that is written
// or read.
//
// Files in directories are used where they are. Those of object stores are copied to this machine
// (file_cache.h), because DuckDB opens local files only. It may open nothing outside of
// Directories(): other directories are reached through links in mounts/.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "base/logging.h"
#include "catalog/catalog.h"
#include "cold/checked_files.h"
#include "cold/file_cache.h"
#include "cold/file_replicas.h"
#include "cold/file_store.h"
#include "cold/restored_files.h"
#include "cold/segment.h"
#include "cold/storage_ownership.h"
#include "storage/data_directory.h"

namespace kalamdb {
struct CurlLibrary;
}

namespace kalamdb::cold {

// False: it is an object store.
bool InDirectory(const catalog::StorageInfo& storage);

struct StorageOptions {
  storage::DataDirectory data;
  // Names the segments. It outlives the storages, and may be null.
  const storage::HotStore* store = nullptr;
  uint64_t cache_bytes = 1 << 30;
  // Of object stores: to connect, and for a transfer in which nothing moves.
  uint64_t connect_seconds = 10, stall_seconds = 60;
  FileReplicas* replicas = nullptr;  // outlives the storages; null: this server is alone
  // In a cluster: directories other than that of `local` are the same on all nodes.
  bool shared_directories = false;
  Logger* log = nullptr;   // may be null
  std::string trash = {};  // as for RestoredFiles
};

// Thread-safe. Calls block; a call to an object store lasts as long as that store takes to answer.
class Storages {
 public:
  // `catalog` outlives it.
  Storages(catalog::Catalog* catalog, StorageOptions options);

  [[nodiscard]] bool in_cluster() const { return options_.replicas != nullptr; }
  [[nodiscard]] FileReplicas* replicas() const { return options_.replicas; }
  // A larger segment in this storage could not be read: that of an object store must fit the cache.
  [[nodiscard]] uint64_t MostReadableBytes(const catalog::StorageInfo& storage) const {
    return InDirectory(storage) ? UINT64_MAX : options_.cache_bytes;
  }
  // The directories that contain every file returned by Fetch and NewFile.
  [[nodiscard]] std::vector<std::string> Directories() const;
  // kStorage: there is no such storage.
  Result<catalog::StorageInfo> Find(std::string_view id) const;
  // Where new files of an owner's part of a table go. `storage_of_user` gives the id of an
  // account's own storage, or the empty text.
  using StorageOfUser = std::function<Result<std::string>(const std::string& user)>;
  Result<catalog::StorageInfo> For(const catalog::TableInfo& table, const std::string& owner,
                                   const StorageOfUser& storage_of_user) const;
  // Opens the files of a storage, whose record need not be in the catalog yet. An error tells what
  // is wrong with the record.
  Result<std::shared_ptr<FileStore>> Open(const catalog::StorageInfo& storage);

  // The file of a segment, for reading. kStorage: it is missing, or not what was written.
  Result<LocalFile> Fetch(const Segment& segment, const StopToken* stop);
  // Fetch compares the checksum of a file only once for each FileStamp. After this call it does so
  // once more.
  void CheckAgain(const Segment& segment);
  [[nodiscard]] static Status Damaged(const Segment& segment);
  // An absolute path where a new file of a storage can be written. What was there is deleted. Save
  // completes it.
  Result<std::string> NewFile(const catalog::StorageInfo& storage, const std::string& path);
  // Makes files durable in their storage, after they were written to the paths that NewFile
  // returned.
  Status Save(std::span<const Segment* const> segments, const StopToken* stop);
  // Deletes a file that was written to a path from NewFile. It never waits for an object store: a
  // copy that has reached one is left to the FileCollector (SaveSegments).
  void Discard(const Segment& segment);
  // Writes a small file to a storage, replacing any file at `path`. A power failure may lose it.
  Status WriteText(const std::string& storage_id, const std::string& path, std::string_view text,
                   const StopToken* stop);
  // Makes a file of this machine a durable file of the storage; `local_file` may be gone
  // afterwards. It bypasses the cache, as the next two do.
  Status TakeFile(const catalog::StorageInfo& storage, const std::string& path,
                  const std::string& local_file, const StopToken* stop);
  // As FileStore::Read.
  Status Read(const std::string& storage_id, const std::string& path, const FileRead& read,
              const StopToken* stop);
  // Returns a local path of the file: in its directory, or `scratch`, to which a file of an object
  // store is copied. kNotFound: there is no such file.
  Result<std::string> Locate(const std::string& storage_id, const std::string& path, uint64_t bytes,
                             const std::string& scratch, const StopToken* stop);
  // No error when the storage does not exist any more.
  Status Remove(const std::string& storage_id, const std::string& path, const StopToken* stop);
  // Removes everything in the directory. No error when the storage does not exist any more.
  Status RemoveAll(const std::string& storage_id, const std::string& directory,
                   const StopToken* stop);
  // Empties this node's cache of object stores, but for the files that are being read.
  Status DropUnreadCopies() { return cache_.RemoveUnread(); }
  // Deletes the files that an earlier run had begun to write for object stores.
  void DropUnfinishedCopies() { cache_.RemoveUnfinished(); }
  // Of the lists of checked files and of local copies.
  size_t memory_bytes();
  // kStorage if the storage has files, and its directory is empty. New files would be hidden
  // when the real directory is mounted again, and deleted ones would come back.
  [[nodiscard]] Status CheckMounted(const catalog::StorageInfo& storage) const;
  // kInvalidOperation: another server owns the storage.
  Status CheckOwner(const catalog::StorageInfo& storage, const StopToken* stop);
  // Likewise, and then marks it as owned by this server.
  Status Claim(const catalog::StorageInfo& storage, const StopToken* stop);
  // Removes this server's mark from a storage that is dropped.
  void Release(const catalog::StorageInfo& storage, const StopToken* stop);
  // DROP STORAGE searches for accounts and uploads without the catalog's DDL lock. So whoever gives
  // a storage one of these says so while holding that lock, and the drop compares the counts from
  // before and after its search.
  void NoteNewUse(const std::string& storage_id);
  [[nodiscard]] uint64_t NewUsesOf(const std::string& storage_id);
  // Removes what this machine keeps of it, and does not wait for the storage.
  void Forget(const catalog::StorageInfo& storage);

  // Puts the files that came with a backup back into their storages, and then calls `last_step`
  // (restored_files.h).
  Status ReturnRestored(const std::function<Status()>& last_step, const StopToken* stop);

 private:
  // Deletes the backup's copies that no record names. Another node may have led since the restore,
  // and has removed such files only from its own copies and from the storage.
  Status DropUnnamedRestored(const StopToken* stop);
  // Deletes the backup's copies that are damaged, so that they replace no good file of the storage.
  Status DropDamagedRestored(const std::string& storage_id, const StopToken* stop);
  struct Opened {
    int64_t updated_millis = 0;  // of the record
    std::shared_ptr<FileStore> files;
  };
  Result<LocalFile> FindFile(const Segment& segment, const StopToken* stop);
  // The directory of this machine that has the file; empty: it is in an object store.
  Result<std::string> DirectoryWith(const catalog::StorageInfo& storage, const std::string& path);
  // The files of a storage that this server may change.
  Result<std::shared_ptr<FileStore>> OpenOwn(const catalog::StorageInfo& storage,
                                             const StopToken* stop);
  [[nodiscard]] bool IsReplicated(std::string_view storage_id) const {
    return in_cluster() && storage_id == catalog::kLocalStorage;
  }
  Result<std::shared_ptr<FileStore>> OpenKnown(const catalog::StorageInfo& storage);
  Result<std::shared_ptr<FileStore>> MakeObjectStore(const catalog::StorageInfo& storage);
  // Of a storage in a directory: that directory, or the link to it.
  Result<std::string> MountOf(const catalog::StorageInfo& storage);

  catalog::Catalog* const catalog_;
  const StorageOptions options_;
  FileCache cache_;
  const RestoredFiles restored_;
  StorageOwnership ownership_;
  std::mutex mutex_;
  std::shared_ptr<const CurlLibrary> curl_;  // null until it is needed
  std::map<std::string, Opened, std::less<>> opened_;
  std::map<std::string, int64_t, std::less<>> claimed_;     // by id: of which version of the record
  std::map<std::string, uint64_t> new_uses_;                // by id
  CheckedFiles checked_;                                    // by CacheName
  std::map<std::string, std::string, std::less<>> mounts_;  // by id: where the link leads
};

}  // namespace kalamdb::cold
