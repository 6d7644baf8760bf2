// How DuckDB's SQL spells our types and values.
#pragma once

#include <string>

#include "types/datum.h"

namespace kalamdb::analytics {

// "DECIMAL(10,2)", "VARCHAR", "FLOAT[]": what DuckDB calls a type of ours.
std::string DuckDbTypeName(const DataType& type);
// CAST('2024-02-29' AS DATE): a value that is not null, as a text that DuckDB reads.
std::string DuckDbConstant(const Datum& value, const DataType& type);

}  // namespace kalamdb::analytics
