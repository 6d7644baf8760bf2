// A block is a value that holds many small values, its members. One write changes some of
// them without reading the others (WriteBatch::Amend), and a reader pays for one key, not for many.
//
//   one member   2 bytes   its number; ascending within a block
//                varint    length of its value
//                value     in an amendment it may be empty: the member goes
//
// Only Amend and DeleteRange may change a block: the store writes the amendments of a batch behind
// its other writes, as far as the next DeleteRange.
//
// A block without members is an empty value, until a compaction drops its key.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/bytes.h"

namespace kalamdb::storage {

inline void AppendMember(std::string* block, uint16_t number, std::string_view value) {
  AppendFixed(block, number);
  AppendLengthPrefixed(block, value);
}

// Starts before the first member. The block must outlive the reader.
class BlockReader {
 public:
  explicit BlockReader(std::string_view block = {}) : rest_(block) {}

  // False at the end, and where the block is damaged.
  bool Next() {
    if (rest_.size() < 3) return false;
    number_ = LoadFixed<uint16_t>(rest_.data());
    // Searches spend their time here, and nearly every length is one byte.
    if (const size_t size = static_cast<uint8_t>(rest_[2]);
        size < 0x80 && 3 + size <= rest_.size()) {
      value_ = {rest_.data() + 3, size};
      rest_.remove_prefix(3 + size);
      return true;
    }
    ByteReader in(rest_.substr(2));
    value_ = in.LengthPrefixed();
    if (in.ok()) rest_ = in.rest();
    return in.ok();
  }
  // Meaningful only after Next has returned false.
  [[nodiscard]] bool damaged() const { return !rest_.empty(); }
  [[nodiscard]] uint16_t number() const { return number_; }
  [[nodiscard]] std::string_view value() const { return value_; }

 private:
  std::string_view rest_, value_;
  uint16_t number_ = 0;
};

// Joins blocks and amendments, the oldest first: the newest value of each member wins. `whole`:
// nothing older exists, so the result is a block; otherwise it is an amendment. False: one of them
// is damaged.
bool JoinBlocks(std::span<const std::string_view> parts, bool whole, std::string* joined);

}  // namespace kalamdb::storage
