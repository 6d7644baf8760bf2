// The checksum of RocksDB's write-ahead logs.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kalamdb::storage {

// The CRC-32C of the bytes that gave `crc`, followed by `data`.
uint32_t ExtendCrc32c(uint32_t crc, const char* data, size_t size);

}  // namespace kalamdb::storage
