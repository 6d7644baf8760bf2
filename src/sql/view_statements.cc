// CREATE [OR REPLACE] VIEW [ns.]name [(columns)] AS SELECT ...,
// and DROP VIEW [IF EXISTS] [ns.]name [CASCADE].
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <vector>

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
  // What a new column of a table does to the columns of a query or of a part of FROM.
  struct Layout {
    bool grows = false;   // they get one more
    bool shifts = false;  // some of them move
  };
  static bool IsStar(const SelectItem& item) { return item.expr->kind == ExprKind::kStar; }
  Layout LayoutOf(const Select& s) {
    if (s.set_op != SetOp::kNone) return layouts_[s.left.get()];
    const auto star = std::ranges::find_if(s.items, IsStar);
    Layout from;
    if (star == s.items.end()) return from;
    for (const TableRefPtr& table : s.from) from = Either(from, layouts_[table.get()]);
    const bool of_several =
        star->expr->path.empty() &&
        (s.from.size() > 1 || (!s.from.empty() && s.from[0]->kind == TableRef::Kind::kJoin));
    from.shifts = from.shifts || (from.grows && (of_several || star + 1 != s.items.end()));
    return from;
  }
  Layout LayoutOf(const TableRef& t) {
    if (t.kind == TableRef::Kind::kJoin)
      return Either(layouts_[t.left.get()], layouts_[t.right.get()]);
    if (t.kind != TableRef::Kind::kTable) return layouts_[t.subquery.get()];
    const auto common = visible_.find(t.table);
    const bool is_common = t.schema.empty() && common != visible_.end() && !common->second.empty();
    return is_common ? common->second.back() : Layout{.grows = true};
  }
  static Layout Either(Layout a, Layout b) { return {a.grows || b.grows, a.shifts || b.shifts}; }
  // The first output stays the first.
  static bool IsLaterPosition(const ExprPtr& e) {
    if (e == nullptr || e->kind != ExprKind::kLiteral) return false;
    const Datum d = e->value.datum();
    return !d.null && IsInteger(d.kind) && d.i > 1;
  }
  void EnterSelect(Select* s) override {
    for (const CommonTable& table : s->with) defines_[table.query.get()] = &table;
  }
  void LeaveSelect(Select* s) override {
    const Layout layout = layouts_[s] = LayoutOf(*s);
    bool by_position = std::ranges::any_of(s->order_by, IsLaterPosition, &OrderItem::expr) ||
                       std::ranges::any_of(s->group_by, IsLaterPosition, &GroupItem::expr) ||
                       std::ranges::any_of(s->distinct_on, IsLaterPosition);
    for (const CommonTable& table : s->with) {
      if (std::vector<Layout>& named = visible_[table.name]; !named.empty()) named.pop_back();
    }
    if (const auto defined = defines_.find(s); defined != defines_.end()) {
      visible_[defined->second->name].push_back(layout);
      by_position = by_position || defined->second->column_aliases.size() > 1;
    }
    found = found || (by_position && layout.shifts);
  }
  void LeaveTable(TableRef* t) override {
    const Layout layout = layouts_[t] = LayoutOf(*t);
    found = found || (t->column_aliases.size() > 1 && layout.shifts);
  }

  std::map<const void*, Layout> layouts_;                // of what the walk has left
  std::map<const Select*, const CommonTable*> defines_;  // the queries of WITH
  std::map<std::string, std::vector<Layout>> visible_;   // by their names, the innermost last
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
  KDB_ASSIGN_OR_RETURN(create.query, cursor.StoredRest());
  return StatementVariant(std::move(create));
}

Result<StatementVariant> ParseDropView(TokenCursor cursor) {
  DropView drop;
  KDB_ASSIGN_OR_RETURN(drop.if_exists, cursor.RestOfDrop(&drop.name, &drop.cascade));
  return StatementVariant(std::move(drop));
}

}  // namespace kalamdb::sql
