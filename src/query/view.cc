// See view.h.
#include "query/view.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <variant>

#include "base/ascii.h"
#include "base/bytes.h"
#include "binder/binder.h"
#include "query/table_select.h"
#include "sql/build.h"
#include "sql/clone.h"
#include "sql/expr_children.h"
#include "sql/parser.h"
#include "sql/qualifier.h"
#include "sql/tree_walk.h"

namespace kalamdb::query {
namespace {

bool IsPlain(const sql::Select& s) { return ReadsPlainTable(s) && !HasGrouping(s); }

void ForgetLocations(sql::Expr* e) {
  e->location = -1;
  sql::AllChildren(*e, [](sql::Expr& child) {
    ForgetLocations(&child);
    return true;
  });
}

bool IsDeletedColumn(const sql::Expr& e) {
  return e.kind == sql::ExprKind::kColumn && !e.path.empty() &&
         EqualsIgnoreCase(e.path.back(), kDeletedColumn);
}

void ReplaceDeletedByFalse(sql::Expr& e) {
  if (IsDeletedColumn(e)) e = std::move(*sql::BuildLiteral(Datum::Bool(false)));
  sql::AllChildren(e, [](sql::Expr& child) {
    ReplaceDeletedByFalse(child);
    return true;
  });
}

// Puts a view's table in the place of the view.
class Merger {
 public:
  // `is_innermost`: the view reads no other view.
  Merger(const View& view, bool is_innermost, sql::Select* query)
      : view_(view), is_innermost_(is_innermost), query_(*query) {}

  // False: it cannot be done; the query is then of no use.
  bool Merge() {
    const sql::Select& inner = *view_.select;
    if (!IsPlain(inner) || !inner.order_by.empty() || inner.limit != nullptr ||
        inner.offset != nullptr || !ReadColumns(inner) || !MergeItems()) {
      return false;
    }
    if (!MergeOrder()) return false;
    if (query_.where != nullptr && !Rename(query_.where.get())) return false;
    // In the table's WHERE `_deleted` asks for deleted rows, which only the innermost view may do.
    const bool has_deleted = inner.where != nullptr && sql::AnyNode(*inner.where, IsDeletedColumn);
    if (query_.where != nullptr && is_innermost_ && !has_deleted)
      ReplaceDeletedByFalse(*query_.where);
    if (inner.where != nullptr) AddCondition(sql::CloneExpr(*inner.where));
    sql::TableRefPtr table = sql::CloneTable(*inner.from[0]);
    if (table->schema.empty()) table->schema = view_.info.default_ns;
    table->location = -1;
    query_.from[0] = std::move(table);
    return true;
  }

 private:
  struct Column {
    std::string name;   // as the view has it, lower case
    std::string table;  // as its table has it
  };

  // A list of plain columns, or *.
  bool ReadColumns(const sql::Select& inner) {
    if (inner.items.size() == 1 && inner.items[0].expr->kind == sql::ExprKind::kStar) {
      all_ = inner.items[0].expr->except.empty();
      return all_;
    }
    for (const sql::SelectItem& item : inner.items) {
      if (item.expr->kind != sql::ExprKind::kColumn || item.expr->path.empty()) return false;
      const size_t i = columns_.size();
      std::string name = AsciiLower(i < view_.info.columns.size() ? view_.info.columns[i]
                                    : item.alias.empty()          ? item.expr->path.back()
                                                                  : item.alias);
      if (!by_name_.emplace(name, i).second) return false;
      columns_.push_back({std::move(name), item.expr->path.back()});
    }
    return view_.info.columns.size() <= columns_.size();
  }

  [[nodiscard]] const Column* Find(const std::string& name) const {
    const auto found = by_name_.find(name);
    return found == by_name_.end() ? nullptr : &columns_[found->second];
  }

  // Whether what stands before a column, or before *, is this view.
  [[nodiscard]] bool IsQualifier(const std::vector<std::string>& path, size_t size) const {
    const std::string alias = AsciiLower(query_.from[0]->alias);
    return sql::QualifiedRelation{view_.info.ns, view_.info.name, alias}.IsNamedBy(
        std::span(path).first(size));
  }

  // With the table's name, so that no output of the query is meant.
  [[nodiscard]] std::vector<std::string> PathOf(const std::string& column) const {
    const sql::TableRef& table = *view_.select->from[0];
    return {AsciiLower(table.alias.empty() ? table.table : table.alias), column};
  }

  bool Rename(sql::Expr* e) {
    if (e->kind == sql::ExprKind::kSubquery || e->over != nullptr || e->filter != nullptr ||
        !e->order_by.empty()) {
      return false;
    }
    if (e->kind == sql::ExprKind::kColumn) {
      if (e->path.empty() || !IsQualifier(e->path, e->path.size() - 1)) return false;
      const Column* const column = Find(e->path.back());
      if (column == nullptr && !all_) return false;
      e->path = PathOf(column != nullptr ? column->table : e->path.back());
      return true;
    }
    return sql::AllChildren(*e, [this](sql::Expr& child) { return Rename(&child); });
  }

  bool MergeItems() {
    std::vector<sql::SelectItem> items;
    for (sql::SelectItem& item : query_.items) {
      if (item.expr->kind == sql::ExprKind::kStar) {
        if (!IsQualifier(item.expr->path, item.expr->path.size())) return false;
        if (!AddStar(std::move(item), &items) || items.size() > kMaxRowWidth) return false;
        continue;
      }
      const std::string name = DefaultColumnName(*item.expr);
      if (!Rename(item.expr.get())) return false;
      if (item.alias.empty() && DefaultColumnName(*item.expr) != name) item.alias = name;
      items.push_back(std::move(item));
    }
    query_.items = std::move(items);
    return true;
  }

  // False: it excepts a column that the view does not have.
  bool AddStar(sql::SelectItem star, std::vector<sql::SelectItem>* items) const {
    if (all_) {
      star.expr->path.clear();
      items->push_back(std::move(star));
      return true;
    }
    const std::set<std::string> except(star.expr->except.begin(), star.expr->except.end());
    if (!std::ranges::all_of(except, [&](const std::string& name) { return Find(name); })) {
      return false;
    }
    for (const Column& column : columns_) {
      if (except.contains(column.name)) continue;
      items->push_back(
          {sql::BuildColumn(PathOf(column.table)), column.name == column.table ? "" : column.name});
    }
    return true;
  }

  // ORDER BY takes the name of an output before that of a column.
  bool MergeOrder() {
    if (query_.order_by.empty()) return true;
    std::set<std::string> outputs;
    for (const sql::SelectItem& item : query_.items) {
      if (item.expr->kind != sql::ExprKind::kStar) outputs.insert(AsciiLower(OutputName(item)));
    }
    return std::ranges::all_of(query_.order_by, [&](sql::OrderItem& item) {
      sql::Expr& e = *item.expr;
      if (e.kind != sql::ExprKind::kColumn || e.path.size() != 1 || !outputs.contains(e.path[0]))
        return Rename(&e);
      if (all_) return true;  // the table has the same columns
      return !std::exchange(e.prefers_input, false) || Find(e.path[0]) == nullptr || Rename(&e);
    });
  }

  void AddCondition(sql::ExprPtr condition) {
    ForgetLocations(condition.get());
    if (query_.where != nullptr) {
      condition = sql::BuildOperator("and", std::move(condition), std::move(query_.where));
    }
    query_.where = std::move(condition);
  }

  const View& view_;
  const bool is_innermost_;
  sql::Select& query_;
  bool all_ = false;
  std::vector<Column> columns_;
  std::map<std::string, size_t> by_name_;  // positions in columns_
};

// The view that a plain query reads. Nothing: it reads a table, or is not plain.
Result<std::optional<View>> ViewReadBy(const Sources& sources, const sql::Select& query,
                                       std::string_view default_ns) {
  if (!IsPlain(query)) return std::optional<View>();
  return FindView(sources, query.from[0]->schema, query.from[0]->table, default_ns);
}

// Collects the names in FROM clauses that are not those of a WITH query.
class RelationNames final : public sql::TreeWalk {
 public:
  std::vector<sql::TableName> tables;

 private:
  void LeaveTable(sql::TableRef* t) override {
    if (t->kind == sql::TableRef::Kind::kTable && !NamesWithQuery(*t))
      tables.push_back({t->schema, t->table});
  }
};

}  // namespace

Result<std::vector<sql::TableName>> RelationsReadBy(const catalog::ViewInfo& view) {
  KDB_ASSIGN_OR_RETURN(sql::StatementVariant query, ParseView(view));
  RelationNames names;
  names.Walk(&query);
  for (sql::TableName& name : names.tables) {
    if (name.schema.empty()) name.schema = view.default_ns;
  }
  return std::move(names.tables);
}

ViewVersion VersionOf(const catalog::ViewInfo& view) {
  return {
      view.ns, view.name,
      Fnv1a64(fmt::format("{} ({}) {}", view.default_ns, fmt::join(view.columns, ","), view.text))};
}

std::optional<uint64_t> CurrentDigest(const Sources& sources, const ViewVersion& view) {
  const auto found = sources.catalog->FindView(view.ns, view.name);
  return found.ok() && *found ? std::optional(VersionOf(**found).digest) : std::nullopt;
}

Result<ThroughViews> ReadThroughViews(const Sources& sources, const sql::Select& select,
                                      std::string_view default_ns) {
  ThroughViews through;
  const sql::Select* query = &select;
  KDB_ASSIGN_OR_RETURN(std::optional<View> view, ViewReadBy(sources, select, default_ns));
  for (int depth = 0; view && IsPlain(*query); ++depth) {
    if (depth == kMaxViewDepth) return InvalidSql("Views are nested too deeply");
    through.views.versions.push_back(VersionOf(view->info));
    through.views.defined_millis =
        std::max(through.views.defined_millis, view->info.created_millis);
    sql::SelectPtr merged = sql::CloneSelect(*query);
    KDB_ASSIGN_OR_RETURN(std::optional<View> below,
                         ViewReadBy(sources, *view->select, view->info.default_ns));
    const bool done = Merger(*view, /*is_innermost=*/!below, merged.get()).Merge();
    through.select = done ? std::move(merged) : nullptr;
    if (!done) return through;
    query = through.select.get();
    view = std::move(below);
  }
  return through;
}

Result<SelectPlanPtr> PlanView(const catalog::ViewInfo& view, const Sources& sources,
                               AnalyticalEngine* analytics, const PlanOptions& options) {
  KDB_ASSIGN_OR_RETURN(
      const sql::Statement query,
      sql::ParseStatement(fmt::format("SELECT * FROM \"{}\".\"{}\"", view.ns, view.name)));
  return PlanSelect(*std::get<sql::SelectPtr>(query.body), sources, analytics, options);
}

}  // namespace kalamdb::query
