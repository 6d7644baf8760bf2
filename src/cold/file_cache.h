// Local copies of files of object stores, up to a number of bytes and of files. The least recently
// used is deleted first.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>

#include "base/status.h"
#include "base/stop_token.h"

namespace kalamdb::cold {

// The absolute path of a file. The cache does not evict it while somebody holds the pointer; Remove
// and RemoveAll delete it all the same.
using LocalFile = std::shared_ptr<const std::string>;

// Thread-safe. Outlives the files that it gave out.
class FileCache {
 public:
  // Files in use may be more.
  static constexpr size_t kMostFiles = 8192;

  // Takes over what an earlier run left in `directory`, when it is first used.
  FileCache(std::string directory, uint64_t most_bytes)
      : directory_(std::move(directory)), most_bytes_(most_bytes) {}

  // Writes the file to the path that it is given.
  using Fetch = std::function<Status(const std::string& path)>;
  // The file `name`, which has `bytes`. If another thread is fetching it, this call waits for that.
  // kLimit: the files in use fill the cache.
  Result<LocalFile> Get(const std::string& name, uint64_t bytes, const Fetch& fetch,
                        const StopToken* stop);
  // The path for a new file. Write it there, then call Add or Abandon. After a crash the next run
  // deletes it, because nothing else may know of it.
  [[nodiscard]] std::string NewPathOf(const std::string& name) const;
  void Add(const std::string& name, uint64_t bytes);
  void Abandon(const std::string& name);
  // Deletes the unfinished files of an earlier run now, and not at the first use.
  void RemoveUnfinished();
  void Remove(const std::string& name);
  // Removes a directory, and those above it that become empty: their names tell of the owner.
  Status RemoveAll(const std::string& directory);
  // All files that nobody reads or fetches, and the directories that become empty.
  Status RemoveUnread();
  // An estimate, of the list of files.
  size_t memory_bytes() {
    const std::lock_guard lock(mutex_);
    return entries_.size() * kEntryBytes;
  }

 private:
  static constexpr size_t kEntryBytes = 250;  // with a name of usual length

  struct Entry {
    uint64_t bytes = 0;
    uint64_t copy = 0;  // tells this copy from earlier copies of the file
    size_t readers = 0;
    bool complete = false;                 // false while it is fetched
    std::list<std::string>::iterator use;  // in uses_
  };
  using Entries = std::unordered_map<std::string, Entry>;

  [[nodiscard]] std::string PathOf(const std::string& name) const {
    return directory_ + "/" + name;
  }
  void Open();
  Entries::iterator Insert(const std::string& name, uint64_t bytes, bool complete);
  void Erase(Entries::iterator entry);
  // False: files in use leave no room.
  bool MakeRoom(uint64_t bytes);
  // Removes unread files, the longest unused first, until at most so many bytes are left, and there
  // is room for another file.
  void EvictTo(uint64_t bytes);
  LocalFile Hold(Entries::iterator entry);
  void Release(const std::string& name, uint64_t copy);
  Status FetchInto(const std::string& name, uint64_t bytes, const Fetch& fetch) const;

  const std::string directory_;
  const uint64_t most_bytes_;
  std::mutex mutex_;
  std::condition_variable fetched_;
  bool open_ = false;
  Entries entries_;
  std::list<std::string> uses_;  // most recently used first
  uint64_t bytes_ = 0;
  uint64_t copies_ = 0;  // copies made so far
};

}  // namespace kalamdb::cold
