// CREATE [OR REPLACE] VIEW [ns.]name [(columns)] AS SELECT ...,
// and DROP VIEW [IF EXISTS] [ns.]name [CASCADE].
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "sql/own_statements.h"
#include "sql/query_parser.h"
#include "sql/tree_walk.h"

namespace kalamdb::sql {
namespace {

// Finds queries that name or order their outputs by position although a * stands before other
// outputs. A view's * follows its tables, so a new column would move those outputs.
class ShiftingPositions final : public TreeWalk {
 public:
  bool found = false;

 private:
  // Whether the columns of `from` may be those of a table.
  bool Grows(const TableRef& from) {
    if (from.kind == TableRef::Kind::kJoin) return Grows(*from.left) || Grows(*from.right);
    if (from.kind != TableRef::Kind::kTable)
      return from.subquery != nullptr && Grows(*from.subquery);
    const auto common = common_grows_.find(from.table);
    return !from.schema.empty() || common == common_grows_.end() || common->second;
  }
  bool Grows(const Select& s) {
    if (s.set_op != SetOp::kNone) return Grows(*s.left);
    return std::ranges::any_of(s.items, IsStar) &&
           std::ranges::any_of(s.from, [this](const TableRefPtr& from) { return Grows(*from); });
  }
  static bool IsStar(const SelectItem& item) { return item.expr->kind == ExprKind::kStar; }
  bool Shifts(const Select& s) {
    if (s.set_op != SetOp::kNone) return Shifts(*s.left);
    if (!Grows(s)) return false;
    const auto star = std::ranges::find_if(s.items, IsStar);
    const bool of_several =
        (*star).expr->path.empty() &&
        (s.from.size() > 1 || (!s.from.empty() && s.from[0]->kind == TableRef::Kind::kJoin));
    return of_several || star + 1 != s.items.end();
  }
  // The first output stays the first.
  static bool IsLaterPosition(const ExprPtr& e) {
    if (e == nullptr || e->kind != ExprKind::kLiteral) return false;
    const Datum d = e->value.datum();
    return !d.null && IsInteger(d.kind) && d.i > 1;
  }
  void EnterSelect(Select* s) override {
    const bool by_position = std::ranges::any_of(s->order_by, IsLaterPosition, &OrderItem::expr) ||
                             std::ranges::any_of(s->group_by, IsLaterPosition, &GroupItem::expr) ||
                             std::ranges::any_of(s->distinct_on, IsLaterPosition);
    for (const CommonTable& table : s->with) {
      found = found || (!table.column_aliases.empty() && Shifts(*table.query));
      const bool grows = Grows(*table.query);
      common_grows_[table.name] |= grows;
    }
    found = found || (by_position && Shifts(*s));
  }
  void LeaveTable(TableRef* t) override {
    found = found || (!t->column_aliases.empty() && t->subquery != nullptr && Shifts(*t->subquery));
  }

  std::map<std::string, bool> common_grows_;  // by the name of a WITH query
};

}  // namespace

Result<StatementVariant> ParseCreateView(std::string_view text, Tokens tokens, TokenCursor cursor,
                                         bool replace) {
  CreateView create;
  create.replace = replace;
  Result<TableName> name = cursor.Table();
  if (!name.ok()) return name.status();
  create.name = std::move(*name);
  if (cursor.AcceptSymbol('(')) {
    const auto read_column = [&]() -> Status {
      Result<std::string> column = cursor.Name("a column name");
      if (!column.ok()) return column.status();
      create.columns.push_back(std::move(*column));
      return {};
    };
    KDB_RETURN_IF_ERROR(cursor.List(read_column));
    if (Status bad = cursor.ExpectSymbol(')'); !bad.ok()) return bad;
  }
  if (Status bad = cursor.Expect("AS"); !bad.ok()) return bad;
  Result<ParsedQuery> query = ParseQuery(text, tokens.subspan(cursor.position()));
  if (!query.ok()) return query.status();
  const SelectPtr* const select = std::get_if<SelectPtr>(&query->body);
  if (select == nullptr || cursor.Is("VALUES") || cursor.Is("TABLE"))
    return cursor.Expected("SELECT");
  if (query->max_param > 0) return InvalidSql("A view takes no parameters");
  for (const SelectItem& item : (*select)->items) {
    // Which columns * stands for changes with the table.
    if (!create.columns.empty() && item.expr->kind == ExprKind::kStar) {
      return InvalidSql("A view with names for its columns selects them one by one, not by *");
    }
  }
  ShiftingPositions positions;
  positions.Walk(&query->body);
  if (positions.found) {
    return InvalidSql(
        "A query in a view that names, orders or groups its columns by position selects them one "
        "by one, not by *");
  }
  create.query = cursor.StoredRest();
  return StatementVariant(std::move(create));
}

Result<StatementVariant> ParseDropView(TokenCursor cursor) {
  DropView drop;
  KDB_ASSIGN_OR_RETURN(drop.if_exists, cursor.RestOfDrop(&drop.name, &drop.cascade));
  return StatementVariant(std::move(drop));
}

}  // namespace kalamdb::sql
