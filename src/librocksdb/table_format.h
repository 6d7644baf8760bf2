// Reads as much of RocksDB's block-based table format (version 5) as the look-up of one key needs.
//
//   file     blocks, footer
//   footer   kind of checksum (1 byte), handles of the metaindex and of the index, zeros up to
//            byte 41, version (4), magic number (8)
//   handle   varints: offset and size of a block, without its trailer
//   trailer  kind of compression (1), checksum (4); it follows each block
//   block    entries, offsets of the restart entries (4 each), [hash buckets, their count (2)],
//            count of the restart entries (4; the highest bit says that there are buckets)
//   entry    varints: bytes shared with the previous key (0 in a restart entry), other bytes of the
//            key, bytes of the value; then those bytes
//
// In a data block a key ends with 8 bytes: sequence number << 8 | kind of write. The versions of a
// key lie newest first. An index entry has no size of its value. Its value is a handle if it shares
// no bytes, and else the difference to the previous block's size.
//
// Every function returns nothing for bytes that it does not understand. It never tells why, because
// its caller then asks RocksDB.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace kalamdb::storage {

inline constexpr size_t kTableFooterBytes = 53;
inline constexpr size_t kBlockTrailerBytes = 5;

struct BlockHandle {
  uint64_t offset = 0, size = 0;
};

struct TableFooter {
  BlockHandle metaindex, index;
};
std::optional<TableFooter> ParseTableFooter(std::string_view footer);

// Checks a block with its trailer. The result points into `stored`, or into `room` if the block is
// compressed.
std::optional<std::string_view> UnpackBlock(std::string_view stored, std::span<char> room);

// Where the properties are. Nothing also if the file deletes ranges or has a dictionary.
std::optional<BlockHandle> FindProperties(std::string_view metaindex);
// Whether the index has two levels in the form above, and no key has versions in two data blocks.
bool HasPlainIndex(std::string_view properties);

// The block that has `key`, if any has it.
std::optional<BlockHandle> FindInIndex(std::string_view index, std::string_view key);

struct StoredValue {
  uint64_t sequence;
  std::string_view value;  // points into the block
};
// The newest version of `key` up to `sequence`. Nothing also if that is a deletion or an amendment.
std::optional<StoredValue> FindInDataBlock(std::string_view block, std::string_view key,
                                           uint64_t sequence);

}  // namespace kalamdb::storage
