// Which items of a select list GROUP BY names, by their position or by their name.
#pragma once

#include <cstdint>
#include <set>
#include <string_view>

#include "sql/ast.h"

namespace kalamdb::postgres {

class GroupKeys {
 public:
  // Keeps views of the names in the GROUP BY of `select`.
  explicit GroupKeys(const sql::Select& select);

  // `index`: of the item in the select list. A column of the same name goes first, and an aggregate
  // is no key.
  [[nodiscard]] bool Contains(const sql::SelectItem& item, size_t index) const;

 private:
  std::set<int64_t> positions_;
  std::set<std::string_view> names_;
};

}  // namespace kalamdb::postgres
