#include "expr/equality.h"

#include <utility>
#include <vector>

#include "types/row_codec.h"

namespace kalamdb::expr {
namespace {

bool HaveEqualKeys(TypeKind column, TypeKind constant) {
  if (IsInteger(column)) return IsInteger(constant);
  return column == constant && !IsFloating(column) && column != TypeKind::kDecimal &&
         column != TypeKind::kJson && column != TypeKind::kFile;
}

}  // namespace

std::string EqualityKey(const Datum& value) {
  std::string key;
  if (value.null || !AppendKey(value, &key).ok()) key.clear();
  return key;
}

std::optional<Equality> FindEquality(const ExprPtr& condition) {
  std::vector<ExprPtr> conjuncts;
  if (condition != nullptr) SplitConjuncts(condition, &conjuncts);
  for (const ExprPtr& c : conjuncts) {
    if (c->node() != Node::kCall || c->name() != "=" || c->args().size() != 2) continue;
    for (const size_t side : {0U, 1U}) {
      const Expr &column = *c->args()[side], &constant = *c->args()[1 - side];
      if (column.node() != Node::kColumn || constant.node() != Node::kConstant) continue;
      const Datum& value = constant.constant().datum();
      if (!HaveEqualKeys(column.type().kind, value.kind)) continue;
      if (std::string key = EqualityKey(value); !key.empty())
        return Equality{column.index(), std::move(key)};
    }
  }
  return std::nullopt;
}

}  // namespace kalamdb::expr
