// Decides how the tables of an analytical statement are read: which conditions a scan tests itself,
// and which joins and limits may shorten it. It writes no SQL. SqlWriter calls it for each clause.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "duckdb_sql/fragment.h"
#include "duckdb_sql/scope.h"
#include "duckdb_sql/statement.h"
#include "query/select.h"
#include "sql/ast.h"

namespace kalamdb::analytics {

// LIMIT and OFFSET, as they stand in the SQL.
struct RowCounts {
  std::string limit, offset = "0";
};

// Who decides the conjuncts of a WHERE.
struct WhereParts {
  std::optional<SemiJoin> by_outer_row;  // the first equality with a column of an outer query
  std::set<int> scans;                   // that decide the others; -1: DuckDB does
};

// Whether `op` is <, <=, > or >=.
bool IsInequality(std::string_view op);

// `candidates` are the relations whose rows may be dropped early.
class ScanPlanner {
 public:
  // All three outlive it. It changes the statement's scans, and adds its joins and pages.
  ScanPlanner(const query::Sources& sources, const query::PlanOptions& options,
              AnalyticalStatement* statement)
      : sources_(sources), options_(options), statement_(*statement) {}

  // Returns the scan that now tests `conjunct`, or -1.
  int PushDown(const sql::Expr& conjunct, const Scope& scope,
               const std::vector<Relation*>& candidates);
  // `scan`: what PushDown has returned for this conjunct of a WHERE.
  void NoteWherePart(const sql::Expr& conjunct, int scan, const Scope& scope,
                     WhereParts* parts) const;
  // Notes the semi-joins that `a = b` and `a IN (SELECT b ...)` allow.
  void NoteSemiJoins(const sql::Expr& conjunct, const Fragment& written, const Scope& scope,
                     const std::vector<Relation*>& candidates);
  void NoteSemiJoins(const EqualSide& a, const EqualSide& b);
  void NoteRangeJoins(const sql::Expr& conjunct, const Scope& scope,
                      const std::vector<Relation*>& candidates);
  // Notes the Page of a SELECT that is written, if it has one. `is_result`: its rows are the answer.
  void NotePage(const sql::Select& select, const Scope& scope, bool is_result,
                const WhereParts& where, RowCounts counts);
  // If the row engine could run the whole SELECT with a ranking, makes the table's scan use it.
  void RankScan(const sql::Select& select, const Scope& scope, const std::string& default_ns);
  // Call it once, when the whole statement is written.
  void ChooseAccessPaths();

 private:
  // Binds `e` for the row engine. Sets `mentions_deleted` if `e` names _deleted.
  Result<expr::ExprPtr> BindTo(const Relation& table, const sql::Expr& e, bool* mentions_deleted);

  const query::Sources& sources_;
  const query::PlanOptions& options_;
  AnalyticalStatement& statement_;
};

}  // namespace kalamdb::analytics
