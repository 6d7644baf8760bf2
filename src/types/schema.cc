// Positions that a schema works out once, so that rows need not search.
#include "types/schema.h"

#include <algorithm>
#include <cassert>
#include <limits>
#include <numeric>
#include <utility>

#include "base/characters.h"

namespace kalamdb {

Status CheckRowWidth(std::string_view what, size_t columns) {
  if (columns <= kMaxRowWidth) return Status::Ok();
  return InvalidSql(fmt::format("{} can have {} columns, not {}", what, kMaxRowWidth, columns));
}

Status CheckTextLength(const Column& column, const Datum& value) {
  if (column.max_length == 0 || value.null || value.text().size() <= column.max_length) return {};
  // A character has at most 4 bytes, so a prefix of this length is enough to decide.
  const std::string_view text = value.text().substr(0, 4 * size_t{column.max_length} + 1);
  if (CountCharacters(text) <= column.max_length) return {};
  return {ErrorCode::kConstraintViolation,
          fmt::format("value too long for type character varying({}) in column '{}'",
                      column.max_length, column.name),
          Reason::kValueTooLong};
}

Schema::Schema(uint32_t version, std::vector<Column> columns)
    : version_(version), columns_(std::move(columns)) {
  for (const Column& column : columns_) {
    has_lengths_ |= column.max_length != 0;
    has_files_ |= column.type.kind == TypeKind::kFile;
  }
  assert(columns_.size() <= std::numeric_limits<int16_t>::max());
  seq_ = deleted_ = columns_.size();
  slots_.reserve(columns_.size());
  for (size_t i = 0; i < columns_.size(); ++i) {
    const Column& column = columns_[i];
    if (column.name == kSeqColumn) seq_ = i;
    if (column.name == kDeletedColumn) deleted_ = i;
    if (column.primary_key && !primary_key_) primary_key_ = i;
    if (column.is_system() && column.name != kRowIdColumn) {
      slots_.push_back(-1);
    } else {
      slots_.push_back(static_cast<int16_t>(stored_.size()));
      stored_.push_back(static_cast<uint16_t>(i));
    }
  }
  stored_.shrink_to_fit();
  constexpr size_t kFewColumns = 16;
  if (columns_.size() <= kFewColumns) return;
  by_id_.resize(columns_.size());
  std::iota(by_id_.begin(), by_id_.end(), uint16_t{0});
  std::ranges::stable_sort(by_id_, {}, [this](uint16_t i) { return columns_[i].id; });
}

std::optional<size_t> Schema::Find(std::string_view lower_name) const {
  for (size_t i = 0; i < columns_.size(); ++i) {
    if (columns_[i].name == lower_name) return i;
  }
  return std::nullopt;
}

std::optional<size_t> Schema::FindById(uint32_t column_id) const {
  if (!by_id_.empty()) {
    const auto found = std::ranges::lower_bound(by_id_, column_id, {},
                                                [this](uint16_t i) { return columns_[i].id; });
    if (found == by_id_.end() || columns_[*found].id != column_id) return std::nullopt;
    return *found;
  }
  for (size_t i = 0; i < columns_.size(); ++i) {
    if (columns_[i].id == column_id) return i;
  }
  return std::nullopt;
}

size_t Schema::memory_bytes() const {
  const size_t kInline = std::string().capacity();
  const auto heap = [&](size_t capacity) { return capacity > kInline ? capacity + 1 : 0; };
  size_t bytes = sizeof *this + columns_.capacity() * sizeof(Column) +
                 (stored_.capacity() + by_id_.capacity()) * sizeof(uint16_t) +
                 slots_.capacity() * sizeof(int16_t);
  for (const Column& column : columns_) {
    bytes += heap(column.name.capacity()) + heap(column.comment.capacity());
    const Datum& literal = column.default_value.literal.datum();
    if (literal.has_bytes()) bytes += heap(literal.s.size);
  }
  return bytes;
}

}  // namespace kalamdb
