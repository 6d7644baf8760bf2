// What one commit writes to the store, as plain bytes.
//
//   one write   1 byte     WriteKind << 4 | family
//               4 bytes    length of the key (of `begin`)
//               4 bytes    length of the value (of `end`; 0 for a delete)
//               key, value
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/status.h"
#include "storage/keys.h"

namespace kalamdb::storage {

enum class WriteKind : uint8_t { kPut = 0, kDelete = 1, kDeleteRange = 2, kAmend = 3 };

// A view into its batch.
struct BatchedWrite {
  WriteKind kind;
  Family family;
  std::string_view key;    // kDeleteRange: the first key that goes
  std::string_view value;  // kDeleteRange: the first key behind it that stays
};

// Writes in the order in which they take effect. Not thread-safe. Keys and values up to 4 GiB.
class WriteBatch {
 public:
  WriteBatch() = default;
  WriteBatch(WriteBatch&&) noexcept = default;
  WriteBatch& operator=(WriteBatch&&) noexcept = default;
  // Copies are made with Append.
  WriteBatch(const WriteBatch&) = delete;
  WriteBatch& operator=(const WriteBatch&) = delete;

  // Error when `data` is not what data() of a batch gave.
  static Result<WriteBatch> Parse(std::string data);

  void Put(Family family, std::string_view key, std::string_view value) {
    Add(WriteKind::kPut, family, key, value);
  }
  void Delete(Family family, std::string_view key) { Add(WriteKind::kDelete, family, key, {}); }
  // Every key in [begin, end).
  void DeleteRange(Family family, std::string_view begin, std::string_view end) {
    Add(WriteKind::kDeleteRange, family, begin, end);
  }
  // Changes members of the block under a key, which need not exist (block.h). Only for a family
  // that TakesBlocks.
  void Amend(Family family, std::string_view key, std::string_view members) {
    Add(WriteKind::kAmend, family, key, members);
  }
  // Any of the above; see BatchedWrite.
  void Add(WriteKind kind, Family family, std::string_view key, std::string_view value);
  void Append(const WriteBatch& other) { data_.append(other.data_); }

  // The write that begins at `offset`: what bytes() was before it was added.
  [[nodiscard]] BatchedWrite At(size_t offset) const {
    const char* p = data_.data() + offset;
    const auto tag = static_cast<uint8_t>(*p);
    const auto key_size = LoadFixed<uint32_t>(p + 1);
    const char* key = p + kHeadBytes;
    return {static_cast<WriteKind>(tag >> 4),
            static_cast<Family>(tag & 15),
            {key, key_size},
            {key + key_size, LoadFixed<uint32_t>(p + 5)}};
  }
  // The offset of the write after the one at `offset`; bytes() after the last write.
  [[nodiscard]] size_t After(size_t offset) const {
    const BatchedWrite write = At(offset);
    return offset + kHeadBytes + write.key.size() + write.value.size();
  }
  // Calls visit(BatchedWrite) for each write, in order.
  template <typename Visit>
  void ForEach(Visit&& visit) const {
    for (size_t offset = 0; offset < data_.size(); offset = After(offset)) visit(At(offset));
  }

  [[nodiscard]] std::string_view data() const { return data_; }
  [[nodiscard]] size_t bytes() const { return data_.size(); }
  [[nodiscard]] bool empty() const { return data_.empty(); }
  void Clear() { data_.clear(); }
  // Takes back what was added since bytes() was `bytes`.
  void Rollback(size_t bytes) { data_.resize(bytes); }
  // Gives memory back when more than `max_bytes` is held; the batch must be empty.
  void ShrinkBuffer(size_t max_bytes);

 private:
  static constexpr size_t kHeadBytes = 9;

  std::string data_;
};

}  // namespace kalamdb::storage
