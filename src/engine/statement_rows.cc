#include "engine/statement_rows.h"

#include <fmt/format.h>

#include "types/masking.h"

namespace kalamdb::engine {
namespace {

// No wire has a greater Answer::Growth.
constexpr size_t kMostGrowth = 8;

// About the most that a wire makes of the texts and binary values in a row.
size_t EncodedBytes(std::span<const Datum> cells, Answer::Growth growth) {
  size_t bytes = 0;
  for (const Datum& cell : cells) {
    if (cell.null || !cell.has_bytes()) continue;
    if (!IsTextual(cell.kind) && cell.kind != TypeKind::kList) {
      bytes += growth.binary * cell.text().size();
      continue;
    }
    for (const char c : cell.text()) {
      const bool has_letter = c == '"' || c == '\\' || c == '\n' || c == '\r' || c == '\t';
      bytes += has_letter ? 2 : static_cast<unsigned char>(c) < ' ' ? growth.control : 1;
    }
  }
  return bytes;
}

// The columns as `reader` is told them. Nothing: as they are.
std::optional<std::vector<query::ResultColumn>> WithMaskTypes(
    const std::vector<query::ResultColumn>& columns, Role reader) {
  std::optional<std::vector<query::ResultColumn>> announced;
  for (size_t i = 0; !IsAdmin(reader) && i < columns.size(); ++i) {
    if (!columns[i].secret() || columns[i].type == kMaskType) continue;
    if (!announced) announced = columns;
    (*announced)[i].type = kMaskType;
  }
  return announced;
}

}  // namespace

Status StatementRows::Accepts(const query::DmlPlan& plan) const {
  if (plan.columns().empty()) return {};
  const auto announced = WithMaskTypes(plan.columns(), reader_);
  return answer_->Accepts(announced ? *announced : plan.columns());
}

Status StatementRows::Begin(const std::vector<query::ResultColumn>& columns) {
  begun_ = true;
  for (size_t i = 0; !IsAdmin(reader_) && i < columns.size(); ++i) {
    if (columns[i].secret()) masked_.push_back(i);
  }
  if (!masked_.empty()) {
    if (const auto announced = WithMaskTypes(columns, reader_)) return answer_->Begin(*announced);
  }
  // A plan may learn its columns only when it runs, and then passes another list.
  const bool cached = encoded_columns_ != nullptr && &encoded_columns_->columns() == &columns;
  return cached ? answer_->BeginCached(encoded_columns_) : answer_->Begin(columns);
}

Status StatementRows::Row(std::span<const Datum> cells) {
  // A row is written in one piece, and may name one long value a thousand times.
  constexpr size_t kMaxRowMebibytes = 64;
  size_t bytes = 0;
  for (const Datum& cell : cells) bytes += !cell.null && cell.has_bytes() ? cell.text().size() : 0;
  if (at_once_ && bytes > kAtOnceBytes) return {ErrorCode::kNeedsWorker, ""};
  if (bytes > kMaxRowMebibytes << 20)
    return LimitExceeded(fmt::format("a row of a result may have {} MiB", kMaxRowMebibytes));
  if (long_rows_ == nullptr || bytes * kMostGrowth <= LongRows::kFreeBytes) return Show(cells);
  return long_rows_->Send(*account_, EncodedBytes(cells, answer_->growth()),
                          [&] { return Show(cells); });
}

Status StatementRows::Show(std::span<const Datum> cells) {
  if (masked_.empty()) return answer_->Row(cells);
  shown_.assign(cells.begin(), cells.end());
  for (const size_t i : masked_) shown_[i] = MaskOf(shown_[i]);
  return answer_->Row(shown_);
}

void StatementRows::End(std::string_view as_user) {
  if (begun_) answer_->EndRows(as_user, truncated_);
}

}  // namespace kalamdb::engine
