// A storage in a directory of this machine, or one that is mounted there.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "cold/file_store.h"

namespace kalamdb::cold {

class DirectoryStore final : public FileStore {
 public:
  explicit DirectoryStore(std::string base) : base_(std::move(base)) {}

  Status Put(const std::string& path, const std::string& local_file,
             const StopToken* stop) override;
  Status Get(const std::string& path, const std::string& local_file, uint64_t most_bytes,
             const StopToken* stop) override;
  Status Read(const std::string& path, const FileRead& read, const StopToken* stop) override;
  Status Remove(const std::string& path, const StopToken* stop) override;
  // Also removes the parent directories that become empty.
  Status RemoveAll(const std::string& directory, const StopToken* stop) override;
  Result<std::vector<std::string>> List(const std::string& directory,
                                        const StopToken* stop) override;
  Status Sync() override;

 private:
  const std::string base_;
};

}  // namespace kalamdb::cold
