#include "postgres/column_labels.h"

#include <algorithm>
#include <set>

#include "postgres/words.h"
#include "sql/parser.h"
#include "types/pg_types.h"

namespace kalamdb::postgres {
namespace {

using sql::Expr;
using sql::ExprKind;

// The name that an expression brings along; empty: none.
std::string NameOf(const Expr& e) {
  if (IsCall(e, sql::kFieldCall)) return e.text;
  if (IsCall(e, sql::kReferenceCastCall) || e.kind == ExprKind::kCast || e.kind == ExprKind::kIndex)
    return NameOf(*e.args[0]);
  switch (e.kind) {
    case ExprKind::kColumn:
      return e.path.back();
    case ExprKind::kCall:
      return e.name;
    case ExprKind::kCase:
      return e.else_ == nullptr ? "" : NameOf(*e.else_);
    case ExprKind::kArray:
      return "array";
    case ExprKind::kRow:
      return "row";
    case ExprKind::kExtract:
      return "extract";
    case ExprKind::kSubquery: {
      if (e.sublink == sql::SubLink::kExists) return "exists";
      if (e.sublink == sql::SubLink::kArray) return "array";
      if (e.sublink != sql::SubLink::kScalar || e.subquery->items.empty()) return {};
      const sql::SelectItem& item = e.subquery->items[0];
      return item.alias.empty() ? NameOf(*item.expr) : item.alias;
    }
    default:
      return {};
  }
}

}  // namespace

std::string LabelOf(const Expr& e) {
  if (std::string name = NameOf(e); !name.empty()) return name;
  if (e.kind == ExprKind::kCast) {
    return std::string(std::ranges::find(PgTypes(), WireTypeOf(e.type).oid, &PgType::oid)->name);
  }
  return e.kind == ExprKind::kCase ? "case" : "?column?";
}

void NameColumns(sql::CreateView* view) {
  if (!view->columns.empty()) return;
  const Result<sql::Statement> query = sql::ParseStatement(view->query);
  const auto* const root = query.ok() ? std::get_if<sql::SelectPtr>(&query->body) : nullptr;
  if (root == nullptr) return;
  const sql::Select* first = root->get();
  while (first->left != nullptr) first = first->left.get();
  std::vector<std::string> names;
  bool differs = false;
  for (const sql::SelectItem& item : first->items) {
    if (item.expr->kind == ExprKind::kStar) return;
    differs = differs || (item.alias.empty() && item.expr->kind != ExprKind::kColumn);
    names.push_back(item.alias.empty() ? LabelOf(*item.expr) : item.alias);
  }
  if (differs && std::set(names.begin(), names.end()).size() == names.size()) {
    view->columns = std::move(names);
  }
}

}  // namespace kalamdb::postgres
