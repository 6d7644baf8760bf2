// Keeps zeros in a write-ahead log ahead of its records, while it gets many short synced writes.
// A sync of bytes that the file already had needs no commit of the file system's journal
// (docs/decisions/029-what-the-profiles-showed.md). Internal to this room.
#pragma once

#include <rocksdb/file_system.h>

#include <atomic>
#include <cstdint>
#include <string>
#include <utility>

namespace kalamdb::storage {

class LogPadding {
 public:
  LogPadding(rocksdb::FileSystem* files, std::string path)
      : files_(files), path_(std::move(path)) {}

  // Reports that a sync brought `bytes` new bytes to the disk. Any thread.
  void NoteSync(uint64_t bytes);
  // The records of the log now end at `written`. Called by the thread that appends. A failure costs
  // speed only: the next record meets the same error and reports it.
  void Extend(uint64_t written);

 private:
  rocksdb::FileSystem* const files_;
  const std::string path_;
  std::atomic<uint64_t> short_syncs_{0};  // in a row, since zeros were last written
  uint64_t end_ = 0;                      // of the zeros
};

}  // namespace kalamdb::storage
