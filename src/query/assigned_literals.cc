#include "query/assigned_literals.h"

#include <algorithm>
#include <cfloat>
#include <string>
#include <utility>
#include <vector>

#include "base/ascii.h"
#include "query/expr_binder.h"

namespace kalamdb::query {
namespace {

// Finds the literals that can become the value of a column, and casts them.
class AssignedLiterals {
 public:
  explicit AssignedLiterals(const DataType& column) : column_(column) {}

  // `select`: the query whose FROM the names in `e` refer to; may be null.
  void Find(sql::Expr* e, sql::Select* select) {
    if (e == nullptr) return;
    if (const std::string spelling = FractionSpelling(*e); !spelling.empty()) {
      Add(e, spelling);
    } else if (e->kind == sql::ExprKind::kCase) {
      for (size_t i = 1; i < e->args.size(); i += 2) Find(e->args[i].get(), select);
      Find(e->else_.get(), select);
    } else if (e->kind == sql::ExprKind::kCall && e->name == "coalesce") {
      for (const sql::ExprPtr& arg : e->args) Find(arg.get(), select);
    } else if (e->kind == sql::ExprKind::kSubquery && e->sublink == sql::SubLink::kScalar) {
      Find(e->subquery.get(), 0);
    } else if (e->kind == sql::ExprKind::kColumn && select != nullptr) {
      for (const sql::TableRefPtr& from : select->from) FindInValues(*from, e->path);
    }
  }

  void Find(sql::Select* select, size_t output) {
    if (select == nullptr) return;
    Find(select->left.get(), output);
    Find(select->right.get(), output);
    for (const auto& row : select->values) {
      if (output < row.size()) Find(row[output].get(), nullptr);
    }
    // These clauses recognise an output by its expression, which therefore must not change.
    if (select->distinct || !select->distinct_on.empty() || !select->group_by.empty()) return;
    for (size_t i = 0; i < select->items.size() && i <= output; ++i) {
      sql::Expr* const item = select->items[i].expr.get();
      if (item->kind == sql::ExprKind::kStar) return;  // the places of later outputs are unknown
      if (i == output) Find(item, select);
    }
  }

  void Cast() {
    if (!any_long_) return;
    for (sql::Expr* const literal : found_) {
      sql::Expr cast;
      cast.kind = sql::ExprKind::kCast;
      cast.type = column_;
      cast.location = literal->location;
      cast.args.push_back(std::make_unique<sql::Expr>(std::move(*literal)));
      *literal = std::move(cast);
    }
  }

 private:
  // Follows a name into FROM (VALUES ...) v(a, b).
  void FindInValues(const sql::TableRef& from, const std::vector<std::string>& path) {
    const bool named = path.size() == 1 || (path.size() == 2 && path[0] == AsciiLower(from.alias));
    if (from.kind != sql::TableRef::Kind::kValues || !named) return;
    for (size_t i = 0; i < from.column_aliases.size(); ++i) {
      if (AsciiLower(from.column_aliases[i]) != path.back()) continue;
      if (std::ranges::count(followed_, std::pair(&from, i)) != 0) return;
      followed_.emplace_back(&from, i);
      // Other expressions can use that column too.
      const bool could_round = std::exchange(may_round_, false);
      Find(from.subquery.get(), i);
      may_round_ = could_round;
    }
  }

  // Skips a literal that does not fit: it may never be chosen, and then is no error.
  void Add(sql::Expr* literal, std::string_view spelling) {
    const size_t point = std::min(spelling.find('.'), spelling.size());
    const size_t first = spelling.find_first_of("123456789");
    const size_t last = spelling.find_last_of("123456789");
    if (first != spelling.npos) {
      const size_t whole = first < point ? point - first : 0;
      const size_t places = last > point ? last - point : 0;
      if (whole + column_.scale > column_.precision) return;
      if (places > column_.scale && !may_round_) return;
      const size_t digits = last - first + (first < point && last > point ? 0 : 1);
      any_long_ = any_long_ || digits > DBL_DIG;
    }
    found_.push_back(literal);
  }

  const DataType column_;
  std::vector<sql::Expr*> found_;
  std::vector<std::pair<const sql::TableRef*, size_t>> followed_;  // each column only once
  bool any_long_ = false;
  bool may_round_ = true;
};

}  // namespace

void CastAssignedLiterals(sql::Expr* value, const DataType& column) {
  if (column.kind != TypeKind::kDecimal) return;
  AssignedLiterals literals(column);
  literals.Find(value, nullptr);
  literals.Cast();
}

void CastAssignedLiterals(sql::Select* select, size_t output, const DataType& column) {
  if (column.kind != TypeKind::kDecimal) return;
  AssignedLiterals literals(column);
  literals.Find(select, output);
  literals.Cast();
}

}  // namespace kalamdb::query
