// Whether another table has a row that fits: the subqueries of policies, EXISTS (SELECT ... FROM t
// WHERE ...) and x IN (SELECT c FROM t WHERE ...) over one stored table, as an expression of the
// row engine.
//
// A look-up sees all rows of the other table and ignores that table's policies: the author of a
// policy decides what it depends on.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "binder/binder.h"
#include "binder/context.h"
#include "scan/scan.h"

namespace kalamdb::query {

// Appends the ordinals of the row's own columns that a condition with look-ups reads.
void AppendColumns(const expr::Expr& e, std::vector<size_t>* ordinals);

// A condition without look-ups that is true for at least the rows for which `condition` is. It has
// lists of values in their place. `frame` is one in which look-ups can run. Null: none is known.
Result<expr::ExprPtr> WithoutLookUps(const expr::ExprPtr& condition, const RunContext& context,
                                     Effort effort, expr::EvalFrame& frame);
inline bool IsNeverTrue(const expr::Expr& condition) {
  if (condition.node() != expr::Node::kConstant) return false;
  const Datum d = condition.constant().datum();
  return d.null || !d.b;
}

// The context for the look-ups of one run. It caches their results, because many rows look up the
// same values.
class LookUpContext final : public expr::EvalContext {
 public:
  // `context` must outlive this object. The look-ups read its view.
  explicit LookUpContext(const RunContext& context) : context_(context) {}

 private:
  friend class LookUpExpr;
  struct Answer {
    const void* look_up;
    std::vector<Value> values;
    Datum result;
  };
  const RunContext& context_;
  std::vector<Answer> last_;  // one for each look-up
  // A run that looks up again and again also keeps the results for short values.
  std::unordered_map<std::string, Datum> earlier_;
  size_t misses_ = 0;  // of `last_`
};

// A table that a look-up reads.
struct LookedUpTable {
  catalog::TablePtr table;
  // Id of the column that must equal CURRENT_USER(), so that a row concerns only that user. None: a
  // row may concern everybody.
  std::optional<uint32_t> user_column;
};

// What the names within one look-up refer to. A new version of its table must not change that.
struct LookUpNames {
  TableId table = 0;
  std::vector<Column> inner;       // the columns of that table which it reads
  std::vector<std::string> outer;  // refer to the outer row: that table has no such column
};

// Binds look-ups. Columns of the outer row become their parameters.
class LookUpBinder final : public OuterBinder {
 public:
  // `sources` outlives what is bound; `ns`: of unqualified tables.
  LookUpBinder(const Sources& sources, std::string_view ns) : sources_(sources), ns_(ns) {}

  // Call it before binding a condition that treats NULL as false. Look-ups that directly decide the
  // condition then need not tell the two apart.
  void CountNullAsFalse(const sql::Expr& condition);

  Result<expr::ExprPtr> BindSubquery(const sql::Expr& ast, const BindScope& scope) override;
  Result<expr::ExprPtr> BindOuterColumn(const sql::Expr&) override { return expr::ExprPtr(); }

  // Every table that something was bound to.
  [[nodiscard]] const std::vector<LookedUpTable>& tables() const { return tables_; }
  [[nodiscard]] const std::vector<LookUpNames>& names() const { return names_; }
  // Whether the outcome of a look-up can change without a commit, as with NOW().
  [[nodiscard]] bool reads_clock() const { return reads_clock_; }
  // The tables that a look-up must scan, because they have no suitable index.
  [[nodiscard]] const std::vector<std::string>& unindexed() const { return unindexed_; }

 private:
  const Sources& sources_;
  const std::string_view ns_;
  std::vector<LookedUpTable> tables_;
  std::vector<LookUpNames> names_;
  std::vector<std::string> unindexed_;
  std::set<const sql::Expr*> null_is_false_;
  bool reads_clock_ = false;
};

}  // namespace kalamdb::query
