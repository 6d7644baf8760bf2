#include "live_answers/answer_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <span>

#include "base/ascii.h"
#include "binder/binder.h"
#include "binder/relations.h"
#include "query/aggregate.h"
#include "sql/build.h"
#include "sql/clone.h"
#include "sql/expr_children.h"
#include "sql/qualifier.h"
#include "sql/tree_walk.h"

namespace kalamdb::live {
namespace {

// Whether one path ends with the other.
bool SameEnding(const std::vector<std::string>& a, const std::vector<std::string>& b) {
  const auto [in_a, in_b] = std::mismatch(a.rbegin(), a.rend(), b.rbegin(), b.rend());
  return in_a == a.rend() || in_b == b.rend();
}

// Whether both are written alike, but for the qualifiers of columns. False when in doubt.
bool WrittenAlike(const sql::ExprPtr& a, const sql::ExprPtr& b) {
  if (a == nullptr || b == nullptr) return a == b;
  if (a->kind != b->kind || a->subquery || a->over || b->over || !a->order_by.empty() ||
      !b->order_by.empty())
    return false;
  return a->name == b->name && a->number == b->number && a->distinct == b->distinct &&
         WrittenAlike(a->filter, b->filter) && a->text == b->text && a->type == b->type &&
         a->array_depth == b->array_depth && a->is_try == b->is_try &&
         a->value.datum().kind == b->value.datum().kind &&
         SameValue(a->value.datum(), b->value.datum()) && SameEnding(a->path, b->path) &&
         WrittenAlike(a->operand, b->operand) && WrittenAlike(a->else_, b->else_) &&
         std::equal(a->args.begin(), a->args.end(), b->args.begin(), b->args.end(), WrittenAlike);
}

bool HasAggregateInWindow(const sql::Window& window) {
  return std::ranges::any_of(window.partition_by,
                             [](const sql::ExprPtr& e) { return query::ContainsAggregate(*e); }) ||
         std::ranges::any_of(window.order_by, [](const sql::OrderItem& order) {
           return query::ContainsAggregate(*order.expr);
         });
}

bool HasAggregate(const sql::Expr& e) {
  return query::ContainsAggregate(e) || sql::AnyNode(e, [](const sql::Expr& node) {
           return node.over != nullptr && HasAggregateInWindow(*node.over);
         });
}

// The names of the columns that tell a table's rows apart.
std::vector<std::string> KeyNames(const catalog::TableInfo& table) {
  std::vector<std::string> names;
  // Several events may have one key.
  if (table.kind == TableKind::kStream) return {std::string(kSeqColumn)};
  for (const Column& column : table.schema->columns()) {
    if (table.IsInPrimaryKey(column)) names.push_back(column.name);
  }
  if (names.empty()) {
    const Schema& schema = *table.schema;
    names.push_back(schema.column(schema.primary_key().value_or(schema.seq_ordinal())).name);
  }
  return names;
}

// The names of columns and outputs in expressions, however deep.
class NameCollector final : public sql::TreeWalk {
 public:
  std::set<std::string> names;

 private:
  void EnterItem(sql::SelectItem* item) override { names.insert(AsciiLower(item->alias)); }
  void EnterExpr(sql::ExprPtr* e) override {
    if (!(*e)->path.empty()) names.insert(AsciiLower((*e)->path.back()));
  }
};

class KeyFinder {
 public:
  KeyFinder(sql::Select* select, const query::Sources& sources, const query::PlanOptions& options)
      : select_(*select), sources_(sources), options_(options) {}

  Result<AnswerKeys> Find() {
    if (select_.set_op != sql::SetOp::kNone || select_.items.empty() ||
        !select_.distinct_on.empty()) {
      return keys_;
    }
    if (select_.distinct) {
      keys_.kind = AnswerKeys::Kind::kDistinct;
      return keys_;
    }
    for (const sql::TableRefPtr& table : select_.from) AddRelations(*table);
    KDB_RETURN_IF_ERROR(refusal_);
    CollectTakenNames();
    ExpandStars();
    if (OrdersBehindOutputs()) return keys_;
    if (!select_.group_by.empty()) {
      KeysOfGroups();
    } else if (HasAggregates()) {
      keys_.kind = AnswerKeys::Kind::kOneRow;
      keys_.grouped = true;
    } else if (all_stored_) {
      KeysOfTables();
    }
    // The rows of one table come in the same order each time, and an index may give it.
    const bool one_table = !keys_.grouped && relations_.size() == 1;
    if (keys_.kind == AnswerKeys::Kind::kOutputs && !one_table) BreakTies();
    return keys_;
  }

 private:
  struct Relation {
    std::vector<std::string> qualifier;
    catalog::TablePtr table;
    [[nodiscard]] bool IsNamedBy(std::span<const std::string> path) const {
      const std::string_view alias = qualifier.size() == 1 ? qualifier[0] : std::string_view();
      return sql::QualifiedRelation{table->ns, qualifier.back(), alias}.IsNamedBy(path);
    }
    [[nodiscard]] sql::ExprPtr ColumnOf(const std::string& name) const {
      std::vector<std::string> path = qualifier;
      path.push_back(name);
      return sql::BuildColumn(std::move(path));
    }
  };

  void AddRelations(const sql::TableRef& ref) {
    if (ref.kind == sql::TableRef::Kind::kJoin) {
      merges_columns_ |= ref.natural || !ref.using_columns.empty();
      all_stored_ &= ref.alias.empty();
      AddRelations(*ref.left);
      AddRelations(*ref.right);
      return;
    }
    const bool common = ref.schema.empty() && std::any_of(select_.with.begin(), select_.with.end(),
                                                          [&](const sql::CommonTable& table) {
                                                            return table.name == ref.table;
                                                          });
    catalog::TablePtr table;
    if (ref.kind == sql::TableRef::Kind::kTable && ref.column_aliases.empty() && !common &&
        refusal_.ok()) {
      const auto found = query::FindReadable(sources_, ref.schema, ref.table, options_.default_ns,
                                             options_.reader);
      if (found.ok()) table = found->table;
      // The planner finds views, and reports wrong names and missing rights.
      if (found.code() == ErrorCode::kLimit || IsTransient(found.code())) refusal_ = found.status();
    }
    if (table == nullptr) {
      all_stored_ = false;
    } else if (!ref.alias.empty()) {
      relations_.push_back({{ref.alias}, table});
    } else {
      relations_.push_back({{table->ns, ref.table}, table});
    }
  }

  // So that the place of each output is known. What is wrong with a star is left to the planner.
  void ExpandStars() {
    std::vector<sql::SelectItem> items;
    for (sql::SelectItem& item : select_.items) {
      const sql::Expr& e = *item.expr;
      const size_t before = items.size();
      const bool star = e.kind == sql::ExprKind::kStar;
      if (star && all_stored_ && e.except.empty() && !(merges_columns_ && e.path.empty())) {
        for (const Relation& relation : relations_) {
          if (!relation.IsNamedBy(e.path) || items.size() > kMaxRowWidth) continue;
          for (const Column& column : relation.table->schema->columns()) {
            if (!column.is_system()) items.push_back({relation.ColumnOf(column.name), ""});
          }
        }
      }
      if (items.size() > before) continue;
      if (star) placed_ = std::min(placed_, items.size());
      items.push_back(std::move(item));
    }
    select_.items = std::move(items);
    placed_ = std::min(placed_, select_.items.size());
  }

  // Whether ORDER BY has a position that is wrong, and that an added key would make right.
  [[nodiscard]] bool OrdersBehindOutputs() const {
    return placed_ == select_.items.size() &&
           std::ranges::any_of(select_.order_by, [&](const sql::OrderItem& order) {
             return order.expr->whole_number() > std::ssize(select_.items);
           });
  }

  // Whether a copy of this item of GROUP BY among the outputs would mean the same.
  [[nodiscard]] bool MayCopy(const sql::Expr& e) const {
    const auto is_its_name = [&](const sql::SelectItem& item) {
      return e.path.size() == 1 && AsciiLower(item.alias) == e.path[0];
    };
    return e.kind != sql::ExprKind::kLiteral &&
           !sql::AnyNode(e, [](const sql::Expr& node) { return node.subquery != nullptr; }) &&
           std::ranges::none_of(std::span(select_.items).subspan(placed_), is_its_name);
  }

  [[nodiscard]] bool HasAggregates() const {
    const auto aggregates = [](const auto& item) { return HasAggregate(*item.expr); };
    return select_.having != nullptr ||
           std::ranges::any_of(select_.windows, HasAggregateInWindow) ||
           std::any_of(select_.items.begin(), select_.items.end(), aggregates) ||
           std::any_of(select_.order_by.begin(), select_.order_by.end(), aggregates);
  }

  // The output that an item of GROUP BY means by its position or its name. A column of a table goes
  // before an output.
  [[nodiscard]] std::optional<size_t> OutputMeant(const sql::Expr& e) const {
    if (e.kind == sql::ExprKind::kLiteral) {
      const Datum& d = e.value.datum();
      if (d.null || !IsInteger(d.kind) || d.i < 1 || static_cast<size_t>(d.i) > placed_) return {};
      return static_cast<size_t>(d.i) - 1;
    }
    if (e.kind != sql::ExprKind::kColumn || e.path.size() != 1) return {};
    for (const Relation& relation : relations_) {
      if (relation.table->schema->Find(e.path[0])) return {};
    }
    for (size_t i = 0; i < placed_; ++i) {
      if (AsciiLower(select_.items[i].alias) == e.path[0]) return i;
    }
    return {};
  }

  void KeysOfGroups() {
    for (const sql::GroupItem& group : select_.group_by) {
      // A NULL of a subtotal looks like that of a group.
      if (group.kind != sql::GroupItem::Kind::kExpr) return;
      if (!OutputMeant(*group.expr) && !MayCopy(*group.expr)) return;
    }
    keys_.kind = AnswerKeys::Kind::kOutputs;
    keys_.grouped = true;
    for (const sql::GroupItem& group : select_.group_by) {
      if (const std::optional<size_t> output = OutputMeant(*group.expr)) {
        keys_.outputs.push_back(*output);
      } else {
        AddKey(sql::CloneExpr(*group.expr));
      }
    }
  }

  void KeysOfTables() {
    keys_.kind = AnswerKeys::Kind::kOutputs;
    for (const Relation& relation : relations_) {
      for (const std::string& name : KeyNames(*relation.table)) AddKey(relation.ColumnOf(name));
    }
  }

  void AddKey(sql::ExprPtr key) {
    for (size_t i = 0; i < placed_; ++i) {
      const sql::ExprPtr& output = select_.items[i].expr;
      // A column of USING stands for those of two tables.
      const bool merged = merges_columns_ && !keys_.grouped && output->path.size() == 1;
      if (merged || !WrittenAlike(output, key)) continue;
      keys_.outputs.push_back(i);
      return;
    }
    std::string name;
    do {
      name = fmt::format("_key{}", ++last_key_number_);
    } while (taken_names_.contains(name));
    select_.items.push_back({std::move(key), std::move(name)});
    ++keys_.added;
  }

  // The names that an added key must not have: it would hide them, or make them ambiguous.
  void CollectTakenNames() {
    NameCollector collector;
    for (sql::SelectItem& item : select_.items) {
      collector.names.insert(AsciiLower(item.alias));
      collector.Walk(&item.expr);
    }
    // These have every column that a star brings from a subquery, since it has to be grouped by.
    for (sql::GroupItem& group : select_.group_by) collector.Walk(&group.expr);
    for (sql::OrderItem& order : select_.order_by) collector.Walk(&order.expr);
    taken_names_ = std::move(collector.names);
  }

  void BreakTies() {
    const bool cut = select_.limit != nullptr || select_.offset != nullptr;
    if (select_.with_ties || (select_.order_by.empty() && !cut)) return;
    for (const size_t output : keys_.outputs) {
      select_.order_by.emplace_back().expr =
          sql::BuildLiteral(Datum::Int(TypeKind::kInt, static_cast<int64_t>(output + 1)));
    }
    for (size_t i = select_.items.size() - keys_.added; i < select_.items.size(); ++i) {
      select_.order_by.emplace_back().expr = sql::BuildColumn({select_.items[i].alias});
    }
  }

  sql::Select& select_;
  const query::Sources& sources_;
  const query::PlanOptions& options_;
  Status refusal_;                   // of a table that cannot be read now
  std::vector<Relation> relations_;  // the stored tables of FROM
  bool all_stored_ = true;           // FROM has nothing else
  bool merges_columns_ = false;      // with USING or NATURAL
  size_t placed_ = SIZE_MAX;         // the items before the first star, each of them one output
  std::set<std::string> taken_names_;
  size_t last_key_number_ = 0;
  AnswerKeys keys_;
};

}  // namespace

Result<AnswerKeys> AddKeys(sql::Select* select, const query::Sources& sources,
                           const query::PlanOptions& options) {
  return KeyFinder(select, sources, options).Find();
}

}  // namespace kalamdb::live
