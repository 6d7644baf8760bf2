#include "dml/returning_list.h"

#include "binder/binder.h"
#include "scan/scan.h"

namespace kalamdb::query {

Result<std::shared_ptr<const ReturningList>> ReturningList::Bind(
    const std::vector<sql::SelectItem>& items, const Sources& sources, catalog::TablePtr table,
    const BindScope& scope, sql::Dialect dialect) {
  auto list = std::make_shared<ReturningList>();
  list->sources_ = sources;
  std::vector<bool> named(table->schema->size());
  auto add = [&](const expr::ExprPtr& bound, ResultColumn column) {
    if (bound->node() == expr::Node::kColumn) {
      list->computes_ = list->computes_ || named[bound->index()];
      named[bound->index()] = true;
    }
    list->computes_ = list->computes_ || bound->node() != expr::Node::kColumn;
    list->columns_.push_back(std::move(column));
    list->outputs_.push_back(bound);
  };
  for (const sql::SelectItem& item : items) {
    if (item.expr->kind == sql::ExprKind::kStar) {
      KDB_ASSIGN_OR_RETURN(const std::vector<size_t> ordinals,
                           BindStar(*item.expr, scope, RulesOf(dialect).star_has_system_columns));
      for (const size_t i : ordinals) {
        const Column& column = table->schema->column(i);
        add(expr::MakeColumn(i, column.type), DescribeColumn(column));
      }
      KDB_RETURN_IF_ERROR(CheckRowWidth("RETURNING", list->outputs_.size()));
      continue;
    }
    Result<expr::ExprPtr> bound = BindExpr(*item.expr, scope);
    if (bound.code() == ErrorCode::kNeedsAnalytics) {
      return NotImplemented(
          "RETURNING takes expressions over the row alone, without arrays and functions of the "
          "analytical engine");
    }
    if (!bound.ok()) return bound.status();
    add(*bound, DescribeOutput(item, **bound, table->schema.get(), dialect));
  }
  list->table_ = std::move(table);
  return std::shared_ptr<const ReturningList>(std::move(list));
}

Status ReturningList::Emit(const RunContext& context, const std::vector<std::string>& stored,
                           ResultSink& sink) const {
  KDB_RETURN_IF_ERROR(sink.Begin(columns_));
  StoredRow row(*table_);
  Arena arena;
  expr::EvalFrame frame = MakeFrame(sources_, context, &arena);
  frame.row = &row;
  std::vector<Datum> cells(outputs_.size());
  for (const std::string& encoded : stored) {
    if (encoded.empty()) continue;  // nothing was written: ON CONFLICT DO NOTHING, or its WHERE
    KDB_RETURN_IF_ERROR(row.Set(encoded));
    for (size_t i = 0; i < outputs_.size(); ++i) cells[i] = expr::EvalPaid(*outputs_[i], frame);
    if (!frame.error.ok()) return std::move(frame.error);
    KDB_RETURN_IF_ERROR(sink.Row(cells));
    arena.Reset();
  }
  return Status::Ok();
}

}  // namespace kalamdb::query
