#include "engine/statement_rows.h"

#include <fmt/format.h>

namespace kalamdb::engine {

Status StatementRows::Begin(const std::vector<query::ResultColumn>& columns) {
  begun_ = true;
  for (size_t i = 0; masks_ && i < columns.size(); ++i) {
    const query::ResultColumn& c = columns[i];
    if (c.masked || IsSecretColumn(c.name)) masked_.push_back(i);
  }
  return answer_->Begin(columns);
}

Status StatementRows::Row(std::span<const Datum> cells) {
  // A row is written in one piece, and may name one long value a thousand times.
  constexpr size_t kMaxRowMebibytes = 64;
  size_t bytes = 0;
  for (const Datum& cell : cells) bytes += !cell.null && cell.has_bytes() ? cell.text().size() : 0;
  if (at_once_ && bytes > kAtOnceBytes) return {ErrorCode::kNeedsPool, ""};
  if (bytes > kMaxRowMebibytes << 20)
    return LimitExceeded(fmt::format("a row of a result may have {} MiB", kMaxRowMebibytes));
  ++rows_;
  if (masked_.empty()) return answer_->Row(cells);
  shown_.assign(cells.begin(), cells.end());
  for (const size_t i : masked_) {
    if (!shown_[i].null) shown_[i] = Datum::Text("***");
  }
  return answer_->Row(shown_);
}

void StatementRows::End(std::string_view as_user, bool truncated) {
  if (begun_) answer_->EndRows(as_user, truncated);
}

Status WrittenWithoutAnswer(const Status& why) {
  return {ErrorCode::kOutcomeUnknown,
          fmt::format("the rows were written, but RETURNING failed: {}", why.message())};
}

std::vector<query::ResultColumn> HandmadeColumns(std::span<const HandmadeColumn> columns) {
  std::vector<query::ResultColumn> out;
  out.reserve(columns.size());
  for (const HandmadeColumn& c : columns) {
    query::ResultColumn r;
    r.name = c.name;
    r.type = DataType::Of(c.type);
    r.primary_key = c.primary_key;
    r.not_null = c.not_null;
    out.push_back(std::move(r));
  }
  return out;
}

}  // namespace kalamdb::engine
