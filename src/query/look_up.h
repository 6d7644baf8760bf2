// Whether another table has a row that fits: the subqueries of policies, EXISTS (SELECT ... FROM t
// WHERE ...) and x IN (SELECT c FROM t WHERE ...) over one stored table, as an expression of the row
// engine.
//
// Such a look-up sees all rows of the other table, whatever the policies of that one say: who writes
// a policy decides what it goes by.
#pragma once

#include <optional>
#include <vector>

#include "query/binder.h"
#include "query/context.h"
#include "query/scan.h"

namespace kalamdb::query {

// Ordinals of the columns that a condition with look-ups goes by, of the row itself.
void AppendColumns(const expr::Expr& e, std::vector<size_t>* ordinals);

// What look-ups of one run evaluate with. Remembers the last answer of each: rows that follow each
// other often ask the same.
class LookUpContext final : public expr::EvalContext {
 public:
  // `context` outlives it; its view is what they see.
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
};

// A table that a look-up reads.
struct LookedUpTable {
  catalog::TablePtr table;
  // Id of the column that has to be CURRENT_USER(): a row is about that user alone. None: rows are about
  // everybody.
  std::optional<uint32_t> user_column;
};

// What the names within one look-up mean. Another version of its table must leave them that meaning.
struct LookUpNames {
  TableId table = 0;
  std::vector<Column> inner;       // the columns of that table which it reads
  std::vector<std::string> outer;  // mean the row that asks, because that table has no such column
};

// Binds look-ups. Names of the outer row are values to them.
class LookUpBinder final : public OuterBinder {
 public:
  // `sources` outlives what is bound; `ns`: of unqualified tables.
  LookUpBinder(const Sources& sources, std::string_view ns) : sources_(sources), ns_(ns) {}

  // Before a condition is bound that counts NULL as false: look-ups that alone decide it then need not
  // tell the two apart.
  void CountNullAsFalse(const sql::Expr& condition);

  Result<expr::ExprPtr> BindSubquery(const sql::Expr& ast, const BindScope& scope) override;
  Result<expr::ExprPtr> BindOuterColumn(const sql::Expr&) override { return expr::ExprPtr(); }

  // Every table that something was bound to.
  [[nodiscard]] const std::vector<LookedUpTable>& tables() const { return tables_; }
  [[nodiscard]] const std::vector<LookUpNames>& names() const { return names_; }
  // The tables that a look-up has to read through, for want of an index.
  [[nodiscard]] const std::vector<std::string>& unindexed() const { return unindexed_; }

 private:
  const Sources& sources_;
  const std::string_view ns_;
  std::vector<LookedUpTable> tables_;
  std::vector<LookUpNames> names_;
  std::vector<std::string> unindexed_;
  std::vector<const sql::Expr*> null_is_false_;
};

}  // namespace kalamdb::query
