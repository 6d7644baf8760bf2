// What a statement is planned with, besides its syntax and the catalog.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/work_meter.h"
#include "expr/param_shape.h"
#include "sql/dialect.h"
#include "types/datum.h"

namespace kalamdb::query {

enum class EngineChoice : uint8_t { kAuto, kRowOnly, kAnalyticsOnly };

struct PlanOptions {
  std::string default_ns = "default";
  expr::ParamShapes params;
  uint64_t default_limit = 0;  // limits.default_query_limit, limits.max_query_limit; 0: none
  uint64_t max_limit = 0;
  // The most rows that the configuration allows a query; 0: no limit. `has_limit`: the query has
  // LIMIT or OFFSET.
  [[nodiscard]] uint64_t ConfiguredLimit(bool has_limit) const {
    const bool by_default =
        !has_limit && default_limit != 0 && (max_limit == 0 || default_limit < max_limit);
    return by_default ? default_limit : max_limit;
  }
  EngineChoice engine = EngineChoice::kAuto;
  sql::Dialect dialect = sql::Dialect::kKalam;
  // Whether * stands for the columns that were declared, without _seq and _deleted.
  bool declared_columns = false;
  // Types of the columns that the outputs are written into; empty: they are the answer. The rows of
  // VALUES go to these directly, not by way of the type that the rows have in common.
  std::vector<DataType> written_into;
  // Whether the outputs are stored in a table, as those of UPDATE and INSERT ... SELECT are.
  bool outputs_stored = false;
  // What planning may spend; null: no bound. As RunContext::work.
  WorkMeter* work = nullptr;
  // The role that will see planning errors. These errors name columns, so a table that this role
  // may not read is refused first. Each run checks the rights of its own role again.
  Role reader = Role::kSystem;
};

}  // namespace kalamdb::query
