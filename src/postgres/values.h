// Values as PostgreSQL's clients write and read them: as text, or in the binary form of each type.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"
#include "types/datum.h"
#include "types/pg_types.h"

namespace kalamdb::postgres {

// Appends the length and the bytes of a cell; -1 for NULL.
void AppendCell(std::string* out, const Datum& cell, const DataType& type, bool binary);
// Only the text.
void AppendCellText(std::string* out, const Datum& cell, const DataType& type);

// The value of a parameter, in one of the kinds that clients of the other wires send too: BOOLEAN,
// BIGINT, DOUBLE, BYTES, or else text that takes the type of what it meets. Arrays are kList. `oid` 0:
// its type was not said. kInvalidParameter.
Result<Value> ReadParameter(std::string_view bytes, bool binary, int32_t oid);

}  // namespace kalamdb::postgres
