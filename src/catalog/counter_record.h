// Reads and writes the records of meta_keys.h that hold one number: 8 bytes, little-endian.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"
#include "storage/hot_store.h"

namespace kalamdb::catalog {

std::string EncodeCounter(int64_t value);
Result<int64_t> DecodeCounter(std::string_view value);
// 0: there is no such record. `snapshot` null: the newest value.
Result<int64_t> ReadCounter(const storage::HotStore& store, std::string_view key,
                            const storage::Snapshot* snapshot = nullptr);

// The record of kSegmentNumberCounter; 0: there is none.
Result<uint64_t> ReadLeastSegmentNumber(const storage::HotStore& store);
void PutLeastSegmentNumber(uint64_t number, storage::WriteBatch* batch);

}  // namespace kalamdb::catalog
