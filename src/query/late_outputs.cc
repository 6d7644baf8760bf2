#include "query/late_outputs.h"

#include <map>

#include "expr/functions.h"

namespace kalamdb::query {

bool MovesSequence(const expr::Expr& e) {
  return e.changes_per_row() && expr::HasNode(e, [](const expr::Expr& node) {
           return expr::ChangesSequence(node.name());
         });
}

LateOutputs::LateOutputs(const std::vector<OutputExpr>& outputs) : outputs_(outputs) {
  std::map<size_t, DataType> read;  // by ordinal
  for (size_t i = 0; i < outputs.size(); ++i) {
    if (!MovesSequence(*outputs[i].expr)) continue;
    late_.push_back(i);
    expr::HasNode(*outputs[i].expr, [&read](const expr::Expr& node) {
      if (node.node() == expr::Node::kColumn) read.emplace(node.index(), node.type());
      return false;
    });
  }
  if (late_.empty()) return;
  kept_ = outputs;
  for (const size_t i : late_) kept_[i] = OutputExpr(expr::MakeConstant(Value(), DataType()));
  for (const auto& [ordinal, type] : read) kept_.emplace_back(expr::MakeColumn(ordinal, type));
  if (!read.empty()) row_.resize(read.rbegin()->first + 1);
}

Result<std::span<const Datum>> LateOutputs::Complete(std::span<const Datum> kept,
                                                     expr::EvalFrame& frame) {
  if (late_.empty()) return kept;
  for (size_t i = outputs_.size(); i < kept.size(); ++i) row_[kept_[i].ordinal] = kept[i];
  const expr::DatumRow row(row_);
  frame.row = &row;
  frame.arena->Reset();
  cells_.assign(kept.data(), kept.data() + outputs_.size());
  for (const size_t i : late_) cells_[i] = outputs_[i].expr->Eval(frame);
  frame.row = nullptr;
  if (!frame.error.ok()) return frame.error;
  return std::span<const Datum>(cells_);
}

}  // namespace kalamdb::query
