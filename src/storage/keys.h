// Keys of the hot tier.
//
// Families: kMeta (catalog, users, marks), kRows (newest version of each row), kSeqs (order of
// versions), kPostings (full-text indexes).
//
//   kRows   table id, 4 bytes big-endian | owner, escaped text | primary key (AppendKey)
//           -> encoded row
//           STREAM tables: the key part is _seq, 8 bytes big-endian: every row is an event of its
//           own
//   kSeqs   table id | owner | _seq, 8 bytes big-endian -> primary key part of the kRows key
//           One entry for each row, tombstones too; none for STREAM tables, whose kRows are in
//           that order.
//           table id | FF | index, 4 bytes big-endian | owner | values (catalog/index_key.h)
//           [| primary key] -> primary key part
//           The entries of the table's indexes: behind all owners, for no text begins with FF.
//           Of a vector index: table id | FF | index | owner | _seq -> types/vector_code.h
//           Index 0 leads from uploaded files to their rows (shard/file_references.h).
//           Table id 0 holds the queue of what has to be purged (shard/purge_queue.h). Topics take
//           their ids from the same counter as tables (shard/topic_log.h).
//   kPostings   table id | FF | index | owner | what catalog/postings.h defines
//   kMeta   one byte of kind, then what the owning room defines (catalog/meta_keys.h)
//
// The owner of SHARED rows is the empty text. DROP TABLE is one range delete per family; ids are
// never used twice, so nothing of a dropped table can come back.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "types/row_codec.h"

namespace kalamdb::storage {

enum class Family : uint8_t { kMeta = 0, kRows = 1, kSeqs = 2, kPostings = 3 };
inline constexpr int kFamilies = 4;
// Those whose keys begin with the id of a table.
inline constexpr Family kFamiliesOfTables[] = {Family::kRows, Family::kSeqs, Family::kPostings};

// Whether values of the family can be blocks (block.h). In kSeqs, blocks belong to indexes that
// were made before format 5.
constexpr bool TakesBlocks(Family family) {
  return family == Family::kPostings || family == Family::kSeqs;
}

// Prefix of everything that one owner has in one table, in kRows and in kSeqs alike.
std::string OwnerPrefix(TableId table, std::string_view owner);
void AppendOwnerPrefix(TableId table, std::string_view owner, std::string* key);
// Prefix of a whole table.
std::string TablePrefix(TableId table);
// Prefix of the entries that one owner's rows have in an index of the table, and of those of all
// indexes.
std::string IndexPrefix(TableId table, uint32_t index, std::string_view owner);
std::string IndexPrefix(TableId table, uint32_t index);  // of all owners
std::string IndexesPrefix(TableId table);
// Whether a key of kSeqs or kPostings is an entry of an index other than 0. Such an entry has a
// value, unless it is a block without members (block.h): compactions drop those that have none.
bool IsOfDeclaredIndex(std::string_view key);
// First key behind every key that starts with `prefix`; empty when there is none.
std::string PrefixEnd(std::string_view prefix);

// A key of kRows or kSeqs, taken apart.
struct OwnedKey {
  TableId table = 0;
  std::string owner;
  std::string_view scope;  // OwnerPrefix of both; views into the key, as `rest` is
  std::string_view rest;

  // Returns false if `key` is not such a key; the fields are then meaningless.
  [[nodiscard]] bool Read(std::string_view key);
};

inline void AppendSeqKey(std::string* key, int64_t seq) {
  AppendBigEndian64(key, static_cast<uint64_t>(seq));
}

}  // namespace kalamdb::storage
