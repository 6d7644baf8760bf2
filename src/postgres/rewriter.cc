#include "postgres/rewriter.h"

#include <map>

#include "sql/build.h"
#include "sql/clone.h"
#include "sql/each_expr.h"
#include "sql/parser.h"
#include "sql/repeated_argument.h"

namespace kalamdb::postgres {

namespace {

using sql::BuildLiteral;
using sql::EachExpr;
using sql::Expr;
using sql::ExprKind;
using sql::ExprPtr;

// Bytes that translating may add to a tree: on a worker, and on an I/O thread.
constexpr size_t kMostAdded = 16 << 20, kMostAddedInline = 32 << 10;

}  // namespace

void Rewriter::Expand(ExprPtr* e, std::string_view definition, std::span<ExprPtr> arguments) {
  constexpr size_t kTreeBytesPerByte = 64;
  if (definition.empty() || !Add(kMostAddedInline + definition.size() * kTreeBytesPerByte)) return;
  Result<ExprPtr> parsed = sql::ParseExpression(definition);
  if (!parsed.ok()) {
    error_ = InvalidSql(std::string(parsed.status().message()));
    return;
  }
  ExprPtr tree = parsed.Take();
  const bool outer = std::exchange(in_definition_, true);
  walk_->Walk(&tree);
  in_definition_ = outer;
  std::map<int64_t, size_t> uses;  // the last use of an argument needs no copy
  EachExpr([&](ExprPtr* part) {
    if ((*part)->kind == ExprKind::kParam) ++uses[(*part)->number];
  }).Walk(&tree);
  EachExpr([&](ExprPtr* part) {
    (*part)->location = -1;
    if ((*part)->kind != ExprKind::kParam) return;
    const auto i = static_cast<size_t>((*part)->number - 1);
    if (i >= arguments.size()) {
      error_ = InvalidSql("Invalid function call: too few arguments", Reason::kUndefinedFunction);
      *part = BuildLiteral({});
    } else {
      *part = --uses[(*part)->number] == 0 ? std::move(arguments[i]) : Copy(&arguments[i]);
    }
  }).Walk(&tree);
  *e = std::move(tree);
}

void Rewriter::Derive(sql::TableRef* table, const std::string& name, const std::string& query,
                      std::span<ExprPtr> arguments) {
  if (query.empty()) return;
  ExprPtr e;
  Expand(&e, "(" + query + ")", arguments);
  if (e == nullptr) return;
  if (table->alias.empty()) table->alias = name;
  // The column of a function is called like the function, or like its alias.
  if (!arguments.empty()) e->subquery->items[0].alias = table->alias;
  table->kind = sql::TableRef::Kind::kSubquery;
  table->lateral = !arguments.empty();
  table->subquery = std::move(e->subquery);
  table->function = nullptr;
  table->with_ordinality = false;
}

ExprPtr Rewriter::Copy(ExprPtr* e) {
  if (!error_.ok()) return BuildLiteral({});
  error_ = sql::CheckMayRepeat(e);
  EachExpr([this](ExprPtr* part) {
    const Expr& node = **part;
    const Datum& value = node.value.datum();
    size_t bytes = sizeof(Expr) + node.name.size() + node.text.size() +
                   (value.has_bytes() ? value.text().size() : 0);
    for (const std::string& name : node.path) bytes += name.size();
    // The tables and names of a query are no more than the text can hold.
    if (node.subquery != nullptr || node.over != nullptr || !node.except.empty())
      bytes += 8 * text_bytes_;
    Add(bytes);
  }).Walk(e);
  return error_.ok() ? sql::CloneExpr(**e) : BuildLiteral({});
}

bool Rewriter::Add(size_t bytes) {
  added_ += bytes;
  if (error_.ok() && input_.must_be_short && added_ > kMostAddedInline) {
    error_ = Status(ErrorCode::kNeedsWorker, "");
  } else if (error_.ok() && added_ > kMostAdded) {
    error_ = LimitExceeded(
        "the statement has too many elements of arrays, or calls of functions of pg_catalog");
  }
  return error_.ok();
}

const Datum* Rewriter::ConstantOf(const Expr& e) {
  if (e.kind == ExprKind::kLiteral) return &e.value.datum();
  const auto i = static_cast<size_t>(e.number - 1);
  if (e.kind != ExprKind::kParam || in_definition_ || i >= input_.params.size()) return nullptr;
  UseOnce();
  return &input_.params[i].datum();
}

}  // namespace kalamdb::postgres
