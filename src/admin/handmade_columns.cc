#include "admin/handmade_columns.h"

namespace kalamdb::admin {

std::vector<query::ResultColumn> HandmadeColumns(std::span<const HandmadeColumn> columns) {
  std::vector<query::ResultColumn> out;
  out.reserve(columns.size());
  for (const HandmadeColumn& c : columns) {
    query::ResultColumn r;
    r.name = c.name;
    r.type = DataType::Of(c.type);
    r.primary_key = c.primary_key;
    r.not_null = c.not_null;
    out.push_back(std::move(r));
  }
  return out;
}

}  // namespace kalamdb::admin
