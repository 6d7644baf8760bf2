// The files of storages other than `local` that came with a restored backup. They lie in the data
// directory, by the id of their storage, until they are in their storages again and the server
// starts once more.
#pragma once

#include <filesystem>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/stop_token.h"
#include "cold/file_store.h"

namespace kalamdb::cold {

// Thread-safe. `path` is relative to the base directory of the storage.
class RestoredFiles {
 public:
  // Deletes the files if all of them were returned before. With a `trash` it only moves them into
  // that directory, and the caller deletes them later.
  explicit RestoredFiles(std::string directory, const std::string& trash = {});

  // Whether some files are not in their storages yet.
  [[nodiscard]] bool pending() const;
  // The same for one storage, whatever happens to the others.
  [[nodiscard]] bool pending(const std::string& storage_id) const;
  // The directory that `path` is relative to, with a slash at its end. None: the file is not here.
  [[nodiscard]] std::optional<std::string> DirectoryWith(const std::string& storage_id,
                                                         const std::string& path) const;
  // Deletes a file or a directory, so that it does not return to its storage.
  Status Remove(const std::string& storage_id, const std::string& path) const;

  // Storage id and path.
  using Names = std::set<std::pair<std::string, std::string>>;
  [[nodiscard]] Result<Names> List(const StopToken* stop) const;

  using OpenStorage = std::function<Result<std::shared_ptr<FileStore>>(const std::string& id)>;
  // Copies all files to their storages, and then calls `last_step`. A call that was interrupted can
  // be repeated. Does nothing unless files are pending. One call at a time.
  Status Return(const OpenStorage& open, const std::function<Status()>& last_step,
                const StopToken* stop) const;

 private:
  Status ReturnTo(const OpenStorage& open, const std::string& storage_id,
                  const StopToken* stop) const;

  // The directories of the storages.
  [[nodiscard]] Result<std::vector<std::filesystem::path>> Bases() const;

  const std::string directory_;
  bool present_ = false;  // also if the disk could not tell
  mutable std::mutex mutex_;
  mutable std::string returning_;  // the file that is being copied; Remove clears it. Under mutex_
};

}  // namespace kalamdb::cold
