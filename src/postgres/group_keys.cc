#include "postgres/group_keys.h"

#include "base/ascii.h"
#include "binder/expr_binder.h"
#include "sql/expr_children.h"

namespace kalamdb::postgres {

GroupKeys::GroupKeys(const sql::Select& select) {
  for (const sql::GroupItem& group : select.group_by) {
    if (group.expr == nullptr) continue;
    if (const auto position = group.expr->whole_number()) {
      positions_.insert(*position);
    } else if (group.expr->path.size() == 1) {
      names_.insert(group.expr->path[0]);
    }
  }
}

bool GroupKeys::Contains(const sql::SelectItem& item, size_t index) const {
  if (positions_.contains(static_cast<int64_t>(index) + 1)) return true;
  const std::string name = AsciiLower(item.alias.empty() ? item.expr->name : item.alias);
  return names_.contains(name) && !query::ContainsAggregate(*item.expr) &&
         !sql::AnyNode(*item.expr, [&](const sql::Expr& node) {
           return node.kind == sql::ExprKind::kColumn && node.path.back() == name;
         });
}

}  // namespace kalamdb::postgres
