// Types with names of their own: what a column of one gets.
//
// A type is kept as the text that defines it: ENUM ('a', 'b'), or what follows AS in CREATE DOMAIN.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "sql/dialect.h"
#include "sql/statement.h"

namespace kalamdb::sql {

struct NamedType {
  ColumnSpec column;                // its type, default and NOT NULL
  std::vector<std::string> labels;  // of an ENUM
  std::string condition;            // over VALUE; empty: every value will do
};
// The dialect decides what FLOAT or VARCHAR(n) means. The default one reads every stored definition.
Result<NamedType> ParseNamedType(std::string_view definition, Dialect dialect = Dialect::kKalam);

std::string EnumDefinition(const std::vector<std::string>& labels);

// The condition with a column in the place of VALUE. This and the next two have only transient
// errors.
Result<std::string> ConditionOn(std::string_view condition, std::string_view column);

// The condition with another name for a column.
Result<std::string> WithColumnRenamed(std::string_view condition, std::string_view from,
                                      std::string_view to);
Result<bool> ReadsColumn(std::string_view condition, std::string_view column);
// Empty if the condition reads several columns, or none.
std::string OnlyColumnOf(std::string_view condition);

}  // namespace kalamdb::sql
