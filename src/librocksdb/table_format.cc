#include "librocksdb/table_format.h"

#include <lz4.h>
#include <rocksdb/table.h>
#include <rocksdb/table_properties.h>

#include <cstring>

#include "base/bytes.h"
#include "librocksdb/internal_key.h"

namespace rocksdb {
// The library exports it, but installs no header for it.
uint32_t ComputeBuiltinChecksum(ChecksumType type, const char* data, size_t size);
}  // namespace rocksdb

namespace kalamdb::storage {
namespace {

constexpr uint64_t kTableMagic = 0x88e241b785f4cff7;
constexpr uint32_t kTableVersion = 5;
// A walk ends at a longer key.
constexpr size_t kLongestBlockKey = 2048;

BlockHandle ReadHandle(ByteReader* reader) {
  const uint64_t offset = reader->Varint();
  return {offset, reader->Varint()};
}

// Walks the entries of one block. `kIndex`: they are those of an index.
template <bool kIndex>
class BlockCursor {
 public:
  explicit BlockCursor(std::string_view block) {
    constexpr uint32_t kHasBuckets = 1U << 31;
    const auto cut = [&block](size_t bytes) {
      if (bytes > block.size()) return false;
      block.remove_suffix(bytes);
      return true;
    };
    if (!cut(sizeof(uint32_t))) return;
    const auto last_word = LoadFixed<uint32_t>(block.end());
    if ((last_word & kHasBuckets) != 0 &&
        !(cut(sizeof(uint16_t)) && cut(LoadFixed<uint16_t>(block.end())))) {
      return;
    }
    const size_t restarts = last_word & ~kHasBuckets;
    if (!cut(restarts * sizeof(uint32_t))) return;
    entries_ = block;
    restarts_ = restarts;
  }

  // Moves to the first entry for whose key `is_before` is false. False: there is none.
  template <typename IsBefore>
  bool Seek(const IsBefore& is_before) {
    if (restarts_ == 0) return false;
    size_t low = 0;
    for (size_t left = restarts_; left > 1; left -= left / 2) {
      // A product instead of a branch, which the processor would guess wrong half of the time.
      low += left / 2 * size_t{is_before(RestartKey(low + left / 2))};
    }
    for (bool valid = Restart(low); valid; valid = Next()) {
      if (!is_before(key_)) return true;
    }
    return false;
  }

  [[nodiscard]] std::string_view key() const { return key_; }
  [[nodiscard]] std::string_view value() const { return value_; }
  [[nodiscard]] BlockHandle handle() const { return handle_; }

 private:
  // From a restart entry to the end of all entries.
  [[nodiscard]] std::string_view FromRestart(size_t number) const {
    const auto offset = LoadFixed<uint32_t>(entries_.end() + number * sizeof(uint32_t));
    return entries_.substr(std::min<size_t>(offset, entries_.size()));
  }

  [[nodiscard]] std::string_view RestartKey(size_t number) const {
    ByteReader reader(FromRestart(number));
    reader.Varint();
    const uint64_t key_bytes = reader.Varint();
    if (!kIndex) reader.Varint();
    return reader.Bytes(key_bytes);
  }

  bool Restart(size_t number) {
    rest_ = FromRestart(number);
    key_ = {};
    return Next();
  }

  bool Next() {
    ByteReader reader(rest_);
    const uint64_t shared = reader.Varint(), other = reader.Varint();
    const uint64_t value_bytes = kIndex ? 0 : reader.Varint();
    const std::string_view key_end = reader.Bytes(other);
    if (!kIndex) {
      value_ = reader.Bytes(value_bytes);
    } else if (shared == 0) {
      handle_ = ReadHandle(&reader);
    } else {
      handle_.offset += handle_.size + kBlockTrailerBytes;
      handle_.size += static_cast<uint64_t>(UnZigZag(reader.Varint()));
    }
    if (!reader.ok() || shared > key_.size() || shared + other > sizeof joined_) return false;
    rest_ = reader.rest();
    if (shared == 0) {
      key_ = key_end;
      return true;
    }
    if (key_.data() != joined_) std::memcpy(joined_, key_.data(), shared);
    std::memcpy(joined_ + shared, key_end.data(), other);
    key_ = {joined_, shared + other};
    return true;
  }

  std::string_view entries_;  // the offsets of the restart entries follow them
  size_t restarts_ = 0;
  std::string_view rest_, key_, value_;
  BlockHandle handle_;
  char joined_[kLongestBlockKey];
};

// In a block whose keys are names.
std::optional<std::string_view> FindByName(std::string_view block, std::string_view name) {
  BlockCursor<false> cursor(block);
  const bool found = cursor.Seek([name](std::string_view key) { return key < name; });
  return found && cursor.key() == name ? std::optional(cursor.value()) : std::nullopt;
}

}  // namespace

std::optional<TableFooter> ParseTableFooter(std::string_view footer) {
  constexpr size_t kHandlesEnd = 41;
  if (footer.size() != kTableFooterBytes || footer[0] != rocksdb::kXXH3) return {};
  ByteReader handles(footer.substr(1, kHandlesEnd - 1)), end(footer.substr(kHandlesEnd));
  const TableFooter parsed{ReadHandle(&handles), ReadHandle(&handles)};
  const bool known = end.Fixed<uint32_t>() == kTableVersion && end.Fixed<uint64_t>() == kTableMagic;
  return known && handles.ok() ? std::optional(parsed) : std::nullopt;
}

std::optional<std::string_view> UnpackBlock(std::string_view stored, std::span<char> room) {
  if (stored.size() < kBlockTrailerBytes) return {};
  const std::string_view block = stored.substr(0, stored.size() - kBlockTrailerBytes);
  // The checksum covers the kind of compression too.
  if (LoadFixed<uint32_t>(block.end() + 1) !=
      rocksdb::ComputeBuiltinChecksum(rocksdb::kXXH3, block.data(), block.size() + 1)) {
    return {};
  }
  const auto compression = static_cast<rocksdb::CompressionType>(stored[block.size()]);
  if (compression == rocksdb::kNoCompression) return block;
  ByteReader reader(block);
  const uint64_t size = reader.Varint();
  if (compression != rocksdb::kLZ4Compression || !reader.ok() || size > room.size()) return {};
  // LZ4 is faster if it may write beyond the end of its result.
  const int unpacked =
      LZ4_decompress_safe(reader.rest().data(), room.data(), static_cast<int>(reader.rest().size()),
                          static_cast<int>(room.size()));
  if (unpacked != static_cast<int>(size)) return {};
  return std::string_view(room.data(), size);
}

std::optional<BlockHandle> FindProperties(std::string_view metaindex) {
  if (FindByName(metaindex, "rocksdb.range_del") ||
      FindByName(metaindex, "rocksdb.compression_dict")) {
    return {};
  }
  ByteReader reader(FindByName(metaindex, "rocksdb.properties").value_or(""));
  const BlockHandle handle = ReadHandle(&reader);
  return reader.ok() ? std::optional(handle) : std::nullopt;
}

bool HasPlainIndex(std::string_view properties) {
  using Names = rocksdb::TablePropertiesNames;
  constexpr std::string_view kTrue = "\1";
  ByteReader type(
      FindByName(properties, rocksdb::BlockBasedTablePropertyNames::kIndexType).value_or(""));
  // RocksDB adds sequence numbers to the keys of an index when a key has versions in two blocks.
  return type.Fixed<uint32_t>() == rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch &&
         FindByName(properties, Names::kIndexKeyIsUserKey) == kTrue &&
         FindByName(properties, Names::kIndexValueIsDeltaEncoded) == kTrue;
}

std::optional<BlockHandle> FindInIndex(std::string_view index, std::string_view key) {
  // Few index blocks are in the processor's cache, and a binary search would wait for each line.
  constexpr size_t kCacheLineBytes = 64;
  for (size_t at = 0; at < index.size(); at += kCacheLineBytes) __builtin_prefetch(&index[at]);
  BlockCursor<true> cursor(index);
  if (!cursor.Seek([key](std::string_view last) { return CompareKeys(last, key) < 0; })) return {};
  return cursor.handle();
}

std::optional<StoredValue> FindInDataBlock(std::string_view block, std::string_view key,
                                           uint64_t sequence) {
  const auto is_before = [&](std::string_view bytes) {
    if (bytes.size() < InternalKey::kTrailerBytes) return false;
    const InternalKey stored(bytes);
    const int order = CompareKeys(stored.key(), key);
    return order != 0 ? order < 0 : stored.sequence() > sequence;
  };
  BlockCursor<false> cursor(block);
  if (!cursor.Seek(is_before) || cursor.key().size() < InternalKey::kTrailerBytes) return {};
  const InternalKey found(cursor.key());
  if (found.key() != key || found.kind() != InternalKey::kValue) return {};
  return StoredValue{found.sequence(), cursor.value()};
}

}  // namespace kalamdb::storage
