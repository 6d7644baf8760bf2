// The entries of a full-text index, and what is prepared for the writer so that it need not stem.
//
// A posting says that a row has a lexeme:
//
//   key     IndexPrefix | lexeme | 00 | primary key
//   value   varint    positions of the whole document
//           varint    its lexemes
//           varints   the lexeme's positions: distance from the one before << 2 | weight
//
// That is all that matching and ranking need, so a search reads no row but those that it returns.
//
// With IndexInfo::in_blocks the key is an integer or a number (below). The postings of a lexeme for
// KeysOfBlock keys in a row are the members of one block (storage/block.h). The block lies under
// the last of these keys, so that a seek for any of them finds it. The number of a member is the
// rest of its key.
//
// Long values would make a block too large for memory. In the family kPostings, the member of a
// value of more than 29 bytes is kLiesApart, and the value has a key of its own:
//
//   key     IndexPrefix | 00 | lexeme | 00 | primary key
//
// With IndexInfo::numbered a row that has postings gets a number, counted from 0 for each owner.
// The number, 8 bytes big-endian, takes the place of the primary key above. So keys of any type
// share blocks. A row keeps its number while it has postings, and no number is given twice.
//
//   IndexPrefix | 00 00 01                 -> the last number that was given
//   IndexPrefix | 00 00 02 | primary key   -> number
//   IndexPrefix | 00 00 03 | number        -> primary key
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "catalog/stored_row.h"
#include "catalog/table.h"
#include "expr/full_text.h"
#include "storage/write_batch.h"

namespace kalamdb::catalog {

inline constexpr char kLexemeEnd = '\0';
// Every real value is longer.
inline constexpr std::string_view kLiesApart{"\0", 1};

// A power of two; 0: the index has no blocks.
uint64_t KeysOfBlock(const IndexInfo& index);
// What the keys of long values begin with; no lexeme is empty, so no block does. `prefix` is
// storage::IndexPrefix.
inline std::string PrefixOfLongValues(std::string_view prefix) {
  return std::string(prefix) + kLexemeEnd;
}

// The keys of a numbered index.
inline std::string LastNumberKey(std::string_view prefix) {
  return std::string(prefix).append("\0\0\1", 3);
}
inline std::string NumberByKeyPrefix(std::string_view prefix) {
  return std::string(prefix).append("\0\0\2", 3);
}
inline std::string KeyByNumberPrefix(std::string_view prefix) {
  return std::string(prefix).append("\0\0\3", 3);
}

// Whether the keys are integers that are likely to lie close together, and so need no numbers.
bool HasDenseKeys(const TableInfo& table);

// Sets the counts of `document` and the positions of `lexeme`. False: the value is damaged.
bool ReadPosting(std::string_view value, expr::TsVector* document, expr::TsVector::Lexeme* lexeme);

// A change of a row; null: there is no row on that side.
struct RowChangeSides {
  const StoredRow* before = nullptr;
  const StoredRow* after = nullptr;
};

// The indexes that a write is for. By default these are all.
struct IndexChoice {
  bool building = false;  // only those that are being built
  uint32_t number = 0;    // only this one, unless it is 0

  [[nodiscard]] bool Has(const IndexInfo& index) const {
    return (!building || index.building) && (number == 0 || number == index.number);
  }
};

// Stems what the chosen full-text indexes need for the change. `words` holds the postings of both
// sides afterwards, each with the values that they were made of, in a form that only this file
// reads; what it holds already is not made again. It stays empty when no indexed value changes.
// Errors are those of the indexes' expressions, of `work` and of `memory`, which may be null.
//
// This is the only function that stems, and that can take any time. So the writer never calls it,
// nor does code that holds the catalog's lock.
Status PrepareWords(const TableInfo& table, const RowChangeSides& change, WorkMeter* work,
                    std::string* words, IndexChoice indexes = {}, MemoryBudget* memory = nullptr);
// Takes out of `words` what the change does not need.
void TrimWords(const TableInfo& table, const RowChangeSides& change, std::string* words);
size_t CountPostings(std::string_view words);
// How many ordinary writes the postings in `words` are worth.
size_t WritesOfWords(std::string_view words);

// Whether a row may have postings before a change, and whether it has any afterwards.
struct PostingSides {
  bool before, after;
};
// Returns the number of a row. A row gets one with its first postings, and loses it with its last.
// Empty: it had none, and needs none.
using NumberRow = std::function<Result<std::string>(PostingSides)>;

// Adds the postings that change to `writes`. `prefix` is storage::IndexPrefix, `key` the primary
// key part. `number_row` is for a numbered index. kDecideOutside: `words` was prepared for other
// values.
Status WritePostings(const IndexInfo& index, std::string_view prefix, std::string_view key,
                     const RowChangeSides& change, std::string_view words,
                     const NumberRow& number_row, storage::WriteBatch* writes);

}  // namespace kalamdb::catalog
