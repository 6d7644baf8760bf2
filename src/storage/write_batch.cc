#include "storage/write_batch.h"

#include <cassert>
#include <utility>

namespace kalamdb::storage {

void WriteBatch::Add(WriteKind kind, Family family, std::string_view key, std::string_view value) {
  char head[kHeadBytes];
  head[0] = static_cast<char>(static_cast<uint8_t>(kind) << 4 | static_cast<uint8_t>(family));
  StoreFixed<uint32_t>(head + 1, static_cast<uint32_t>(key.size()));
  StoreFixed<uint32_t>(head + 5, static_cast<uint32_t>(value.size()));
  data_.append(head, sizeof(head)).append(key).append(value);
}

Result<WriteBatch> WriteBatch::Parse(std::string data) {
  for (size_t offset = 0; offset < data.size();) {
    const size_t left = data.size() - offset;
    if (left < kHeadBytes) return Corruption("a batch of writes ends within a write");
    const char* p = data.data() + offset;
    const auto tag = static_cast<uint8_t>(*p);
    const uint64_t size = uint64_t{LoadFixed<uint32_t>(p + 1)} + LoadFixed<uint32_t>(p + 5);
    const auto kind = static_cast<WriteKind>(tag >> 4);
    const bool known = kind == WriteKind::kAmend
                           ? TakesBlocks(static_cast<Family>(tag & 15))
                           : kind <= WriteKind::kDeleteRange && (tag & 15) < kFamilies;
    if (!known || size > left - kHeadBytes) {
      return Corruption("a batch of writes is damaged");
    }
    offset += kHeadBytes + size;
  }
  WriteBatch batch;
  batch.data_ = std::move(data);
  return batch;
}

void WriteBatch::ShrinkBuffer(size_t max_bytes) {
  assert(empty());
  if (data_.capacity() > max_bytes) std::string().swap(data_);
}

}  // namespace kalamdb::storage
