// Writes a ZIP archive of files that are compressed already.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/status.h"
#include "base/stop_token.h"

namespace kalamdb::backup {

// An unfinished archive is invalid, and the caller must delete its file.
class ZipFile {
 public:
  // Replaces any file at `path`.
  static Result<ZipFile> Create(const std::string& path);
  // `name`: in the archive, UTF-8, with slashes.
  Status Add(const std::string& name, const std::string& local_file, const StopToken& stop);
  Status Finish();

 private:
  struct Close {
    void operator()(void* archive) const;
  };
  ZipFile(void* archive, std::string path) : archive_(archive), path_(std::move(path)) {}

  std::unique_ptr<void, Close> archive_;
  std::string path_;
};

struct WholeZip {
  std::string path;
  uint64_t size = 0;
  std::string version;  // equal for all copies of the archive
};
// Nothing: there is no readable file, or it lacks the end that ZipFile::Finish writes.
std::optional<WholeZip> FindWholeZip(const std::string& path);

}  // namespace kalamdb::backup
