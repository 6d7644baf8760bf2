// What the rows of a table have to fulfil: its checks, and the policies for those who are subject to
// them. Compiled from the texts of the catalog at first use and kept with the table's version.
#pragma once

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "query/context.h"
#include "query/look_up.h"

namespace kalamdb::query {

// Whether accounts of this role see and write only what a policy of the table allows.
inline bool PoliciesApply(const catalog::TableInfo& table, Role role) {
  return table.row_security && !IsAdmin(role);
}

class RowRules final : public catalog::TableExtension {
 public:
  // Null: the table has no checks, lengths or policies. Errors are those of a text that does not fit
  // the table any more, or of a table that is gone which a policy looks into.
  static Result<std::shared_ptr<const RowRules>> Of(const Sources& sources,
                                                    const catalog::TableInfo& table);
  // Compiles anew; `unindexed`, which may be null, gets the tables that look-ups have to read
  // through.
  static Result<std::shared_ptr<const RowRules>> Compile(const Sources& sources,
                                                         const catalog::TableInfo& table,
                                                         std::vector<std::string>* unindexed);

  // Tables that policies look into.
  [[nodiscard]] const std::vector<LookedUpTable>& looked_up() const { return looked_up_; }
  // The name of a column by which look-ups into table `id` would fail or mean something else, if
  // that table had the columns `wanted`. Empty: there is none.
  [[nodiscard]] std::string ColumnInTheWay(TableId id, const Schema& wanted) const;
  // Ids of the columns that policies go by.
  [[nodiscard]] std::vector<uint32_t> PolicyColumns(const Schema& schema) const;
  // Names of the checks that read a column.
  [[nodiscard]] std::vector<std::string> ChecksThatRead(size_t ordinal) const;
  // kConstraintViolation for a row that fails a check.
  Status Check(const catalog::TableInfo& table, expr::EvalFrame& frame,
               const expr::ColumnSource& row) const;

 private:
  friend class RowGate;
  struct Condition {
    std::string name;
    expr::ExprPtr expr;
  };
  // Of one role: an OR of its policies; null: there is none.
  struct Policies {
    std::array<expr::ExprPtr, kRowActions> old_row, new_row;
  };

  [[nodiscard]] const Policies& Of(Role role) const {
    return role >= Role::kService ? services_ : users_;
  }
  [[nodiscard]] bool stale() const;

  std::vector<size_t> with_lengths_;  // ordinals
  std::vector<Condition> checks_;
  Policies users_, services_;
  std::vector<LookedUpTable> looked_up_;
  std::vector<LookUpNames> look_up_names_;
};

// The policies of one table for one run: the one place that applies them.
class RowGate {
 public:
  // `table` and `context` outlive it. `sources` as well.
  RowGate(const Sources& sources, const catalog::TableInfo& table, const RunContext& context);

  // Whether the run sees a row that it wants to read, update or delete. Who changes rows also reads
  // them.
  Result<bool> Sees(RowAction action, const expr::ColumnSource& row);
  // The run may not write what it wants to.
  static Status Violation(const catalog::TableInfo& table);
  // Returns Violation if the run may not write this row, or else the result of CheckNamedFiles.
  // `old` is the row that it replaces, if the run sees one.
  Status CheckNew(RowAction action, const expr::ColumnSource& row,
                  const expr::ColumnSource* old = nullptr);

 private:
  Result<bool> Passes(const expr::ExprPtr& condition, const expr::ColumnSource& row);

  const Sources& sources_;
  const catalog::TableInfo& table_;
  const RunContext& context_;
  LookUpContext look_ups_;
  Arena arena_;
  expr::EvalFrame frame_;
  Result<std::shared_ptr<const RowRules>> rules_;
  const RowRules::Policies* policies_ = nullptr;
};

}  // namespace kalamdb::query
