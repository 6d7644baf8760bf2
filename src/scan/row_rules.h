// The rules for the rows of a table: its checks, and its policies for the roles that are subject to
// them. Compiled from the catalog's texts at first use, and kept with the table's version.
#pragma once

#include <array>
#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "binder/context.h"
#include "scan/look_up.h"

namespace kalamdb::query {

// Whether accounts of this role see and write only what a policy of the table allows.
inline bool PoliciesApply(const catalog::TableInfo& table, Role role) {
  return table.row_security && !IsAdmin(role);
}
inline bool PoliciesApply(const catalog::TableInfo& table, const RunContext& context) {
  return !context.skips_policies && PoliciesApply(table, context.role);
}

class RowRules final : public catalog::TableExtension {
 public:
  // Null: the table has no checks, lengths or policies. Fails if a rule no longer fits the table,
  // or if a policy reads a table that is gone.
  static Result<std::shared_ptr<const RowRules>> Of(const Sources& sources,
                                                    const catalog::TableInfo& table);
  // Compiles without the cache. `unindexed`, which may be null, receives the tables that look-ups
  // must scan.
  static Result<std::shared_ptr<const RowRules>> Compile(const Sources& sources,
                                                         const catalog::TableInfo& table,
                                                         std::vector<std::string>* unindexed);

  // Tables that policies look into.
  [[nodiscard]] const std::vector<LookedUpTable>& looked_up() const { return looked_up_; }
  // Whether a right can begin or end without a commit.
  [[nodiscard]] bool reads_clock() const { return reads_clock_; }
  // The name of a column that would break the look-ups into table `id`, or change their meaning, if
  // that table had the columns `wanted`. Empty: there is none.
  [[nodiscard]] std::string ColumnInTheWay(TableId id, const Schema& wanted) const;
  // Ids of the columns that policies read.
  [[nodiscard]] std::vector<uint32_t> PolicyColumns(const Schema& schema) const;
  // Names of the checks that read a column.
  [[nodiscard]] std::vector<std::string> ChecksThatRead(size_t ordinal) const;
  // Fails if a check reads a system column, which gets its value only after checks have run.
  // `only`: the name of a new check; empty: all. Older definitions may have such checks.
  [[nodiscard]] Status RefuseSystemColumns(const Schema& schema, std::string_view only = {}) const;
  // kConstraintViolation for a row that fails a check. `is_stored`: the row is not being written, so
  // checks that are not immutable, such as those with CURRENT_USER, are skipped.
  Status Check(const catalog::TableInfo& table, expr::EvalFrame& frame,
               const expr::ColumnSource& row, bool is_stored = false) const;

 private:
  friend class RowGate;
  struct Condition {
    std::string name;
    expr::ExprPtr expr;
  };
  // The policies of one role, joined by OR; null: there is none.
  struct Policies {
    std::array<expr::ExprPtr, kRowActions> old_row, new_row;
  };

  [[nodiscard]] const Policies& Of(Role role) const { return IsTrusted(role) ? services_ : users_; }
  [[nodiscard]] bool stale() const;
  // Whether the run's snapshot fits these policies: it has the same version of them, and the tables
  // that their look-ups read. Older rows may lack what a policy relies on; a table that replaced
  // another, as after TRUNCATE, is even empty there. kRetry, or kConflict in a transaction.
  [[nodiscard]] Status CheckSnapshot(const Sources& sources, const catalog::TableInfo& table,
                                     const RunContext& context) const;

  std::vector<size_t> with_lengths_;  // ordinals
  std::vector<Condition> checks_;
  Policies users_, services_;
  std::vector<LookedUpTable> looked_up_;
  std::vector<LookUpNames> look_up_names_;
  bool reads_clock_ = false;
  // The sequence number of a snapshot that has passed CheckSnapshot; so do all newer ones, until
  // the table is stale.
  mutable std::atomic<uint64_t> fits_since_{UINT64_MAX};
};

// The policies of one table for one run: the one place that applies them.
class RowGate {
 public:
  // All three arguments must outlive the gate.
  RowGate(const Sources& sources, const catalog::TableInfo& table, const RunContext& context);

  // Whether the run sees a row that it wants to read, update or delete. An update or delete must
  // also pass the policies for SELECT.
  Result<bool> Sees(RowAction action, const expr::ColumnSource& row);
  // A folded condition without look-ups that every row passes which the run sees; null: none is
  // known. It only serves to choose an index: Sees still decides. The context must have a meter.
  Result<expr::ExprPtr> Narrowing(RowAction action, Effort effort);
  // The error for a write that the policies forbid.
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
