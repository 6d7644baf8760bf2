// Entries of the log that carry files to every node: those of the storage `local`, and exports.
//
//   1 byte   0xF1, with which no commit record begins
//   changes  1 byte kind, the path behind its length, a varint offset,
//            the bytes behind their length
//
// A node applies them again after a restart, with the same result.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "cold/file_replicas.h"
#include "storage/data_directory.h"

namespace kalamdb::cluster {

// An empty file in the storage `local`, whose absence shows that the files there are lost.
inline constexpr std::string_view kStorageMark = ".member";
// kStorage: the mark is missing. What a node wrote there now would vanish when the disk is back.
Status CheckStorageIsMounted(const storage::DataDirectory& data);

// Whether a path that another node has named stays below the directory that it is relative to.
bool IsInside(std::string_view path);

struct FileChange {
  enum class Kind : uint8_t { kWrite, kWriteDurably, kRemove };
  Kind kind = Kind::kWrite;
  std::string_view path;
  uint64_t offset = 0;  // 0 begins a new file
  std::string_view bytes = {};
};

bool IsFileEntry(std::string_view entry);
// Views into `entry`. kCorruption: it is malformed, or names a path outside of those directories.
Result<std::vector<FileChange>> ParseFileEntry(std::string_view entry);
Status ApplyFileEntry(std::string_view entry, const storage::DataDirectory& data);

// The leader's side.
class FileEntryWriter final : public cold::FileReplicas {
 public:
  // `agree` returns when an entry is committed.
  FileEntryWriter(std::string directory, std::function<Status(std::string entry)> agree)
      : directory_(std::move(directory)), agree_(std::move(agree)) {}

  Status Copy(std::span<const std::string> paths, bool durable, const StopToken* stop) override;
  Status Remove(const std::string& path) override;

 private:
  const std::string directory_;
  const std::function<Status(std::string entry)> agree_;
};

}  // namespace kalamdb::cluster
