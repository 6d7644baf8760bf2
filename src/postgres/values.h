// Values as PostgreSQL's clients write and read them: as text, or in the binary form of each type.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "types/datum.h"
#include "types/pg_types.h"

namespace kalamdb::postgres {

// Appends the length and the bytes of a cell; -1 for NULL. Fails, and leaves a part of the cell in
// `out`, when the value has no binary form of `type`.
Status AppendCell(std::string* out, const Datum& cell, const DataType& type, bool binary);
// Only the text.
void AppendCellText(std::string* out, const Datum& cell, const DataType& type);

// The text of a value of this type in its binary form. kInvalidParameter, as below.
Result<std::string> TextOfBinary(std::string_view bytes, int32_t oid);

struct Parameter {
  // Of a kind that clients of the other wire send too: BOOLEAN, BIGINT, DOUBLE, BYTES, or else
  // TEXT.
  Value value;
  DataType type;  // what it stands for; kNull: whatever it meets
};
// No `bytes`: NULL. `oid` 0: its type was not said.
Result<Parameter> ReadParameter(std::optional<std::string_view> bytes, bool binary, int32_t oid);

inline constexpr std::string_view kInvalidText = R"(invalid byte sequence for encoding "UTF8")";

// Whether the text is a date or a time with an offset that matters, or may be an array of such.
// Drivers append their own zone to all of them, and rely on columns without a zone to drop it.
bool HasOffset(const Value& untyped);
// Whether it is a date or a time without a zone.
bool IsZoneless(const DataType& type);
// Strips the offset from the text of a DATE, TIME or TIMESTAMP. Other kinds keep their text.
// The result may point into `buffer`.
std::string_view WithoutOffset(std::string_view text, TypeKind kind, std::string* buffer);

// The elements of a text like {1,"two",NULL}, as values of parameters. A DECIMAL `element` that has
// no digits yet gets those that all of them need.
Result<std::vector<Value>> ReadArray(std::string_view text, DataType* element);

}  // namespace kalamdb::postgres
