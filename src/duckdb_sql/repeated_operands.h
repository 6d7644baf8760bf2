// DuckDB's SQL for one operation often needs an operand more than once. Writing it twice doubles
// the text at each level of nesting, and evaluates RANDOM() twice. So such an operand gets a name.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "duckdb_sql/scope.h"
#include "sql/ast.h"

namespace kalamdb::analytics {

// An operand up to this long may be written several times.
inline constexpr size_t kMaxRepeatedBytes = 256;

bool HasSubquery(const sql::Expr& e);
// Whether its WHERE or its select list has a subquery, of which DuckDB makes a join.
bool JoinsSubquery(const sql::Select& select);
// Whether a second evaluation would give another value, or have another effect.
bool IsVolatile(const sql::Expr& e);
// Whether it is volatile, or nests NULLIF deeply: DuckDB doubles its size at each such level.
bool MustNotBeCopied(const sql::Expr& e);
// Whether `sql`, which was written for `operand`, may simply be written again.
bool MayRepeat(const std::string& sql, const sql::Expr& operand);

// The names of the operands of one operation. Only list functions can introduce a name, and their
// body can neither see columns of an outer query nor hold a subquery. There, operands are repeated,
// unless they were lifted.
class RepeatedOperands {
 public:
  RepeatedOperands(const sql::Expr& operation, const Scope& scope)
      : operation_(operation), scope_(scope) {}

  // What stands for `sql`, which was written for `operand`: a name, or `sql` itself.
  std::string Add(const std::string& sql, const sql::Expr& operand);
  // An operation that computes all its operands anyway calls this for each of them, before Add. If
  // one must not be copied and Add could not name it, all move out of the body, and `sql` becomes a name.
  void Lift(std::string* sql, const sql::Expr& operand);
  // Defines the names around `body`, and forgets them.
  std::string Wrap(std::string body);

 private:
  const sql::Expr& operation_;
  const Scope& scope_;
  std::vector<std::pair<std::string, std::string>> named_;  // name and value
  std::vector<std::string> lifted_;                         // fields of one structure
  std::optional<bool> lifts_;                               // the first Lift decides it
};

}  // namespace kalamdb::analytics
