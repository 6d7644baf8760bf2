#include "binder/index_terms.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string>

#include "binder/binder.h"
#include "catalog/index_key.h"
#include "sql/parser.h"
#include "types/type_marks.h"

namespace kalamdb::query {
namespace {

std::vector<uint32_t> OrdinalsIn(const expr::Expr& e) {
  std::set<uint32_t> ordinals;
  expr::HasNode(e, [&ordinals](const expr::Expr& node) {
    if (node.node() == expr::Node::kColumn) ordinals.insert(static_cast<uint32_t>(node.index()));
    return false;
  });
  return {ordinals.begin(), ordinals.end()};
}

// `owner`: "Index 'name'", or the like.
Status Bind(const std::string& owner, const BindScope& scope, catalog::StoredExpr* term) {
  KDB_ASSIGN_OR_RETURN(const sql::ExprPtr ast, sql::ParseExpression(term->text));
  Result<expr::ExprPtr> bound = BindExpr(*ast, scope);
  if (bound.code() == ErrorCode::kNeedsAnalytics) {
    return InvalidSql(fmt::format("{} takes expressions over the row alone", owner));
  }
  if (IsTransient(bound.code())) return bound.status();
  if (!bound.ok()) {
    return InvalidSql(
        fmt::format("{} is over ({}): {}", owner, term->text, bound.status().message()),
        bound.status().reason());
  }
  if ((*bound)->volatility() != expr::Volatility::kImmutable) {
    return InvalidSql(
        fmt::format("{} takes functions that must be marked IMMUTABLE: ({}) is not the same for "
                    "everybody at all times",
                    owner, term->text));
  }
  term->ordinals = OrdinalsIn(**bound);
  // Columns of the system change with each version, those of a deleted row too.
  if (std::ranges::any_of(term->ordinals, [&](uint32_t ordinal) {
        return scope.schema->column(ordinal).is_system();
      })) {
    return InvalidSql(fmt::format("{} is over a system column", owner));
  }
  term->expr = bound.Take();
  return {};
}

Status BindCondition(const std::string& owner, const BindScope& scope, catalog::StoredExpr* term) {
  if (term->text.empty()) return {};
  KDB_RETURN_IF_ERROR(Bind(owner, scope, term));
  if (term->expr->type().kind == TypeKind::kBoolean) return {};
  return InvalidSql(fmt::format("{} needs a boolean expression behind WHERE", owner));
}

// `known`: the fingerprints of the index's earlier terms.
Status BindPart(const std::string& owner, const BindScope& scope, IndexMethod method,
                std::set<std::string>* known, catalog::StoredExpr* term) {
  KDB_RETURN_IF_ERROR(Bind(owner, scope, term));
  const DataType& type = term->expr->type();
  if (!known->insert(expr::FingerprintOf(*term->expr)).second) {
    return InvalidSql(fmt::format("({}) appears twice in the index", term->text));
  }
  if (method == IndexMethod::kText && MarkOf(type) != TypeMark::kTsVector) {
    return NotImplemented(fmt::format("A GIN index takes a TSVECTOR; ({}) is of type {}",
                                      term->text, SqlTypeName(type)));
  }
  if (catalog::IsIndexable(type)) return {};
  return InvalidOperation(
      fmt::format("({}) of type {} cannot be in an index", term->text, SqlTypeName(type)));
}

}  // namespace

Status BindIndexTerms(catalog::TableInfo* table) {
  WorkMeter work(nullptr, kUnitsToBindTable, ErrorCode::kLimit,
                 "the expressions of the table's indexes are too large");
  BindScope scope;
  scope.work = &work;
  scope.SetTable(*table);
  Status first;
  const auto attempt = [&first](const std::string& owner, catalog::StoredExpr* term,
                                const auto& bind) {
    if (!term->failure.empty() || IsTransient(first.code())) return;
    const Status status = bind();
    if (status.ok()) return;
    if (IsTransient(status.code())) {
      first = status;  // the table is not used, and the next load tries again
      return;
    }
    term->expr = nullptr;
    term->failure = status.message().starts_with(owner)
                        ? std::string(status.message())
                        : fmt::format("{}: {}", owner, status.message());
    if (first.ok()) first = status;
  };
  for (catalog::IndexInfo& index : table->indexes) {
    const std::string owner = fmt::format("Index '{}'", index.name);
    std::set<std::string> known;
    for (catalog::StoredExpr& term : index.terms) {
      attempt(owner, &term, [&] { return BindPart(owner, scope, index.method, &known, &term); });
    }
    attempt(owner, &index.condition, [&] { return BindCondition(owner, scope, &index.condition); });
  }
  for (catalog::RouteInfo& route : table->routes) {
    const std::string owner = fmt::format("The filter of topic '{}'", route.topic);
    attempt(owner, &route.filter, [&] { return BindCondition(owner, scope, &route.filter); });
  }
  return first;
}

}  // namespace kalamdb::query
