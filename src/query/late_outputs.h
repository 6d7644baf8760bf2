// The outputs of a sorted query that move a sequence. As in PostgreSQL they are computed after the
// sort, so that the numbers follow ORDER BY and rows beyond LIMIT take none.
#pragma once

#include <span>
#include <vector>

#include "query/row_plan.h"

namespace kalamdb::query {

class LateOutputs {
 public:
  // `outputs` outlives it.
  explicit LateOutputs(const std::vector<OutputExpr>& outputs);

  // What the sorter keeps of a row: the outputs with NULL for the late ones, and behind them the
  // columns that those read.
  [[nodiscard]] const std::vector<OutputExpr>& kept() const {
    return late_.empty() ? outputs_ : kept_;
  }
  // Turns the values of kept() into those of the outputs, which are valid until the next call.
  Result<std::span<const Datum>> Complete(std::span<const Datum> kept, expr::EvalFrame& frame);

 private:
  const std::vector<OutputExpr>& outputs_;
  std::vector<size_t> late_;  // positions in outputs_
  std::vector<OutputExpr> kept_;
  std::vector<Datum> row_;  // by ordinal
  std::vector<Datum> cells_;
};

// Whether the expression calls nextval or setval.
bool MovesSequence(const expr::Expr& e);

}  // namespace kalamdb::query
