// RETURNING: its items, bound over the stored row, and the rows that they make.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "binder/expr_binder.h"
#include "dml/dml.h"

namespace kalamdb::query {

class ReturningList {
 public:
  static Result<std::shared_ptr<const ReturningList>> Bind(
      const std::vector<sql::SelectItem>& items, const Sources& sources, catalog::TablePtr table,
      const BindScope& scope, sql::Dialect dialect);
  [[nodiscard]] const std::vector<ResultColumn>& columns() const { return columns_; }
  [[nodiscard]] bool computes() const { return computes_; }
  [[nodiscard]] size_t memory_bytes() const {
    size_t bytes = columns_.size() * sizeof(ResultColumn);
    for (const expr::ExprPtr& output : outputs_) bytes += output->bytes();
    return bytes;
  }
  Status Emit(const RunContext& context, const std::vector<std::string>& stored,
              ResultSink& sink) const;

 private:
  Sources sources_;
  catalog::TablePtr table_;
  std::vector<expr::ExprPtr> outputs_;
  std::vector<ResultColumn> columns_;
  bool computes_ = false;
};

}  // namespace kalamdb::query
