// Prepared words are records, one for each index and side of a change:
//
//   varint   number of the index
//   text     the values that its expressions read           text: varint length, bytes
//   text     varint number of postings, then for each: text lexeme, text value; by lexeme
#include "catalog/postings.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "base/bytes.h"
#include "storage/block.h"
#include "types/datum_codec.h"

namespace kalamdb::catalog {
namespace {

// Rows with the same bytes here have the same postings.
std::string InputOf(const IndexInfo& index, const StoredRow& row) {
  std::string input;
  const std::vector<uint32_t>& of_text = index.terms[0].ordinals;
  for (const uint32_t ordinal : of_text) AppendDatum(&input, row.Column(ordinal));
  for (const uint32_t ordinal : index.condition.ordinals) {
    if (!std::ranges::binary_search(of_text, ordinal)) AppendDatum(&input, row.Column(ordinal));
  }
  return input;
}

Result<std::string> StemRow(const IndexInfo& index, const StoredRow& row, WorkMeter* work,
                            MemoryBudget* memory) {
  Arena arena(memory);
  expr::EvalFrame frame;
  frame.row = &row;
  frame.arena = &arena;
  frame.work = work;
  const bool has =
      index.condition.expr == nullptr || EvalPaidPredicate(*index.condition.expr, frame);
  const Datum text = has ? EvalPaid(*index.terms[0].expr, frame) : Datum::Null();
  if (!frame.error.ok()) return std::move(frame.error);
  KDB_ASSIGN_OR_RETURN(const expr::TsVector document,
                       expr::ParseTsVector(text.null ? "" : text.text()));
  // Every other write waits while the postings of a row are written.
  constexpr size_t kMostPostings = 16 << 10;
  if (document.lexemes.size() > kMostPostings) {
    return ExecutionError(fmt::format("Index '{}' takes texts of {} different words at most",
                                      index.name, kMostPostings));
  }
  std::string postings, value;
  AppendVarint(&postings, document.lexemes.size());
  for (const expr::TsVector::Lexeme& lexeme : document.lexemes) {
    value.clear();
    AppendVarint(&value, document.length);
    AppendVarint(&value, document.distinct);
    int last = 0;
    for (const char16_t position : lexeme.positions) {
      const int place = expr::PlaceOf(position);
      AppendVarint(&value, static_cast<uint64_t>((place - last) << 2 | expr::WeightOf(position)));
      last = place;
    }
    AppendLengthPrefixed(&postings, lexeme.text);
    AppendLengthPrefixed(&postings, value);
  }
  return postings;
}

std::optional<std::string_view> FindPrepared(std::string_view words, const IndexInfo& index,
                                             std::string_view input) {
  for (ByteReader in(words); !in.empty();) {
    const uint64_t number = in.Varint();
    const std::string_view its_input = in.LengthPrefixed(), postings = in.LengthPrefixed();
    if (number == index.number && its_input == input) return postings;
  }
  return std::nullopt;
}

// What one index has of the row before and after a change.
class ChangedWords {
 public:
  ChangedWords(const IndexInfo& index, const RowChangeSides& change, std::string_view words)
      : index_(index), rows_{change.before, change.after} {
    for (size_t side = 0; side < 2; ++side) {
      if (rows_[side] != nullptr) inputs_[side] = InputOf(index, *rows_[side]);
    }
    // An index that is being built may lack the postings of a row that keeps its values.
    if (rows_[0] != nullptr && rows_[1] != nullptr && inputs_[0] == inputs_[1]) {
      rows_[0] = nullptr;
      if (!index.building) rows_[1] = nullptr;
    }
    for (size_t side = 0; side < 2; ++side) {
      if (rows_[side] != nullptr) postings_[side] = FindPrepared(words, index, inputs_[side]);
    }
  }

  [[nodiscard]] bool complete() const { return !Lacks(0) && !Lacks(1); }
  // Makes the postings that were not prepared.
  Status Stem(WorkMeter* work, MemoryBudget* memory) {
    for (size_t side = 0; side < 2; ++side) {
      if (!Lacks(side)) continue;
      Result<std::string> made = StemRow(index_, *rows_[side], work, memory);
      // A row whose postings cannot be made stops the index build, and may be repaired meanwhile.
      if (made.code() == ErrorCode::kExecution && side == 0 && index_.building)
        made = std::string();
      KDB_ASSIGN_OR_RETURN(made_[side], std::move(made));
      postings_[side] = made_[side];
    }
    return {};
  }
  void AppendRecords(std::string* words) const {
    for (size_t side = 0; side < 2; ++side) {
      if (!postings_[side]) continue;
      AppendVarint(words, index_.number);
      AppendLengthPrefixed(words, inputs_[side]);
      AppendLengthPrefixed(words, *postings_[side]);
    }
  }
  [[nodiscard]] std::string_view before() const { return postings_[0].value_or(""); }
  [[nodiscard]] std::string_view after() const { return postings_[1].value_or(""); }

 private:
  [[nodiscard]] bool Lacks(size_t side) const { return rows_[side] != nullptr && !postings_[side]; }

  const IndexInfo& index_;
  std::array<const StoredRow*, 2> rows_;  // null: nothing changes on that side
  std::array<std::string, 2> inputs_, made_;
  std::array<std::optional<std::string_view>, 2> postings_;
};

struct PostingReader {
  explicit PostingReader(std::string_view postings) : in(postings) {
    if (!postings.empty()) (void)in.Varint();
    Next();
  }
  void Next() {
    lexeme = in.empty() ? "" : in.LengthPrefixed();
    if (!lexeme.empty()) value = in.LengthPrefixed();
  }

  ByteReader in;
  std::string_view lexeme, value;  // no lexeme: the end
};

// Of an index in blocks.
struct BlockLayout {
  uint64_t keys;
  size_t longest_value;  // bytes; a longer one lies apart
};
constexpr BlockLayout kBlocks = {16384, 29}, kBlocksBeforeFormat5 = {1024, SIZE_MAX};
static_assert(kBlocks.keys * (3 + kBlocks.longest_value) <= 512 << 10,
              "searches hold whole blocks");

const BlockLayout& LayoutOf(const IndexInfo& index) {
  return index.family == storage::Family::kPostings ? kBlocks : kBlocksBeforeFormat5;
}

// Writes the postings of one row in one index.
class PostingWriter {
 public:
  PostingWriter(const IndexInfo& index, std::string_view prefix, std::string_view key,
                storage::WriteBatch* writes)
      : index_(index), prefix_(prefix), key_(key), writes_(writes) {}

  // An empty value: there is no posting on that side.
  void Change(std::string_view lexeme, std::string_view before, std::string_view after) {
    if (!index_.in_blocks) return Set(prefix_, lexeme, after);
    const bool apart = IsStoredSeparately(after);
    if (apart || IsStoredSeparately(before))
      Set(PrefixOfLongValues(prefix_), lexeme, apart ? after : "");
    const uint64_t row = LoadBigEndian64(key_.data()), within = KeysOfBlock(index_) - 1;
    entry_.assign(prefix_).append(lexeme).push_back(kLexemeEnd);
    AppendBigEndian64(&entry_, row | within);
    member_.clear();
    storage::AppendMember(&member_, static_cast<uint16_t>(row & within),
                          apart ? kLiesApart : after);
    writes_->Amend(index_.family, entry_, member_);
  }

 private:
  [[nodiscard]] bool IsStoredSeparately(std::string_view value) const {
    return value.size() > LayoutOf(index_).longest_value;
  }
  void Set(std::string_view prefix, std::string_view lexeme, std::string_view value) {
    entry_.assign(prefix).append(lexeme).append(1, kLexemeEnd).append(key_);
    if (value.empty()) {
      writes_->Delete(index_.family, entry_);
    } else {
      writes_->Put(index_.family, entry_, value);
    }
  }

  const IndexInfo& index_;
  const std::string_view prefix_, key_;
  storage::WriteBatch* const writes_;
  std::string entry_, member_;
};

}  // namespace

uint64_t KeysOfBlock(const IndexInfo& index) { return index.in_blocks ? LayoutOf(index).keys : 0; }

bool HasDenseKeys(const TableInfo& table) {
  const std::optional<size_t> ordinal = table.schema->primary_key();
  if (!ordinal) return false;
  const Column& key = table.schema->column(*ordinal);
  const TypeKind kind = key.type.kind;
  return (kind == TypeKind::kSmallInt || kind == TypeKind::kInt || kind == TypeKind::kBigInt) &&
         (key.default_value.kind != ColumnDefault::Kind::kFunction || key.default_value.counts());
}

bool ReadPosting(std::string_view value, expr::TsVector* document, expr::TsVector::Lexeme* lexeme) {
  ByteReader in(value);
  document->length = static_cast<uint32_t>(in.Varint());
  document->distinct = static_cast<uint32_t>(in.Varint());
  lexeme->positions.clear();
  for (int place = 0; in.ok() && !in.empty();) {
    const auto step = static_cast<uint16_t>(in.Varint());
    place = std::min(place + (step >> 2), expr::kLastTsPosition);
    lexeme->positions.push_back(expr::TsPosition(place, step & 3));
  }
  return in.ok();
}

Status PrepareWords(const TableInfo& table, const RowChangeSides& change, WorkMeter* work,
                    std::string* words, IndexChoice indexes, MemoryBudget* memory) {
  std::string prepared;
  for (const IndexInfo& index : table.indexes) {
    if (index.method != IndexMethod::kText || !indexes.Has(index)) continue;
    KDB_RETURN_IF_ERROR(index.CheckBound());
    ChangedWords changed(index, change, *words);
    KDB_RETURN_IF_ERROR(changed.Stem(work, memory));
    changed.AppendRecords(&prepared);
  }
  words->swap(prepared);  // an assignment of a short text would keep the large buffer
  return {};
}

void TrimWords(const TableInfo& table, const RowChangeSides& change, std::string* words) {
  std::string needed;
  for (const IndexInfo& index : table.indexes) {
    if (index.method != IndexMethod::kText || !index.CheckBound().ok()) continue;
    ChangedWords(index, change, *words).AppendRecords(&needed);
  }
  words->swap(needed);  // as above
}

size_t CountPostings(std::string_view words) {
  size_t postings = 0;
  for (ByteReader in(words); !in.empty();) {
    (void)in.Varint();
    (void)in.LengthPrefixed();
    postings += ByteReader(in.LengthPrefixed()).Varint();
  }
  return postings;
}

size_t WritesOfWords(std::string_view words) {
  constexpr size_t kPostingsPerWrite = 4;
  return CountPostings(words) / kPostingsPerWrite;
}

Status WritePostings(const IndexInfo& index, std::string_view prefix, std::string_view key,
                     const RowChangeSides& change, std::string_view words,
                     const NumberRow& number_row, storage::WriteBatch* writes) {
  KDB_RETURN_IF_ERROR(index.CheckBound());
  const ChangedWords changed(index, change, words);
  if (!changed.complete()) return {ErrorCode::kDecideOutside, "a text has to be stemmed"};
  PostingReader before(changed.before()), after(changed.after());
  std::string number;
  if (index.numbered) {
    const PostingSides sides{!before.lexeme.empty() || index.building, !after.lexeme.empty()};
    KDB_ASSIGN_OR_RETURN(number, number_row(sides));
    if (number.empty()) return {};
    key = number;
  }
  if (index.in_blocks && key.size() != sizeof(uint64_t)) {
    return InternalError("postings in blocks need an integer key or a number");
  }
  PostingWriter out(index, prefix, key, writes);
  while (!before.lexeme.empty() || !after.lexeme.empty()) {
    if (!before.lexeme.empty() && (after.lexeme.empty() || before.lexeme < after.lexeme)) {
      out.Change(before.lexeme, before.value, {});
      before.Next();
      continue;
    }
    const bool stays = before.lexeme == after.lexeme;
    if (!stays || before.value != after.value || index.building) {
      out.Change(after.lexeme, stays ? before.value : "", after.value);
    }
    if (stays) before.Next();
    after.Next();
  }
  return {};
}

}  // namespace kalamdb::catalog
