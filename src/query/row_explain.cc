// EXPLAIN of a row engine plan.
#include <fmt/format.h>

#include "binder/expr_text.h"
#include "query/explanation.h"
#include "query/row_plan.h"

namespace kalamdb::query {
namespace {

std::string LimitText(const RowLimit& limit) {
  std::string text;
  if (limit.limit != kNoLimit) text = fmt::format("Limit {}", limit.limit);
  if (limit.offset != 0) text += fmt::format("{}Offset {}", text.empty() ? "" : ", ", limit.offset);
  if (limit.configured < limit.limit) {
    text +=
        fmt::format("{}Limit {} of the configuration", text.empty() ? "" : ", ", limit.configured);
  }
  return text;
}

}  // namespace

Status RowPlan::Explain(Explanation* out) const {
  KDB_ASSIGN_OR_RETURN(const RowLimit limit, EvalLimit(out->context()));
  KDB_ASSIGN_OR_RETURN(const bool analytical, IsForAnalytics(out->context(), limit));
  if (analytical && !TriesWalks(limit)) return NeedsAnalytics("rows in segments");
  out->Step("Row engine");
  if (const std::string text = LimitText(limit); !text.empty()) out->Step(text);
  const Schema* schema = from_.table != nullptr           ? from_.table->schema.get()
                         : from_.virtual_table != nullptr ? from_.virtual_table->schema().get()
                                                          : nullptr;
  if (aggregated_) {
    std::string names;
    for (const ResultColumn& column : columns_) names += (names.empty() ? "" : ", ") + column.name;
    out->Step("Aggregate all rows: " + names);
  } else if (!sort_exprs_.empty()) {
    std::string keys;
    for (size_t i = 0; i < sort_exprs_.size(); ++i) {
      if (i > 0) keys += ", ";
      keys += ExprText(*sort_exprs_[i].expr, schema);
      if (sort_keys_[i].descending) keys += " DESC";
      if (sort_keys_[i].nulls_first != sort_keys_[i].descending) {
        keys += sort_keys_[i].nulls_first ? " NULLS FIRST" : " NULLS LAST";
      }
    }
    out->Step("Sort by " + keys);
  }
  if (schema == nullptr) {
    out->Step("One row, without a table");
    return {};
  }
  if (TriesWalks(limit)) {
    for (const Walk& walk : walks_) out->FirstRows(walk.scan);
    out->Step(analytical ? "If these are flushed or few match, the analytical engine reads instead"
                         : "If these are flushed or few match");
  }
  return out->Table(from_, scan_);
}

}  // namespace kalamdb::query
