// The columns of results that no plan computes: those of SHOW, DESCRIBE and the like.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "binder/context.h"

namespace kalamdb::admin {

struct HandmadeColumn {
  std::string_view name;
  TypeKind type;
  bool primary_key = false;
  bool not_null = false;
};
std::vector<query::ResultColumn> HandmadeColumns(std::span<const HandmadeColumn> columns);

}  // namespace kalamdb::admin
