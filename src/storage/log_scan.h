// Finds damage in a write-ahead log of RocksDB.
//
//   a log     blocks of 32 KiB, the last one shorter; zeros may follow (log_padding.h)
//   a block   fragments; less than 7 bytes at its end are zeros
//   fragment  4 bytes   masked CRC-32C of type and data
//             2 bytes   length of the data
//             1 byte    1: a whole record; 2, 3, 4: first, middle, last part of one
//             data
//   record    8 bytes   sequence number
//             4 bytes   number of entries
//             entries   first kUnsyncedMark, if nobody waited for the disk
//
// After a power loss any sector that was not synced may be missing and read as zeros, also when
// later ones are there. The readable records after such a sector were then not synced either. Only
// the last record may lack kUnsyncedMark, because the power loss may have interrupted its sync.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "base/status.h"

namespace kalamdb::storage {

inline constexpr size_t kLogBlockBytes = 32768;
// The text of an entry that changes nothing (rocksdb::WriteBatch::PutLogData).
inline constexpr std::string_view kUnsyncedMark = "unsynced";

struct LogScan {
  uint64_t intact = 0;  // bytes up to the end of the last record before any damage
  uint64_t used = 0;    // bytes up to the last one that is not zero
  uint64_t size = 0;
  // A later record shows that the damaged part had reached the disk, so no power loss caused the
  // damage.
  bool continues = false;
};

// `next_block` fills the string with the next kLogBlockBytes of the log: fewer for the last block,
// and none after it.
Result<LogScan> ScanLog(const std::function<Status(std::string*)>& next_block);

}  // namespace kalamdb::storage
