// Reading JSON text in place: finding a member, without building a tree and without touching its
// numbers.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "types/array_text.h"
#include "types/json_syntax.h"

namespace kalamdb::expr {

// Reads an array of one dimension that is written as {a,b} or as JSON. Clients send arrays as JSON,
// and computed or stored arrays have that form too. False: as for ParseArrayText.
bool ParseArrayOfEitherForm(std::string_view text, ArrayElements* elements);

// The functions below require values that ParseJson has accepted.

// The value of a member of an object; the last of duplicate keys wins. False when there is none.
bool JsonMember(std::string_view object, std::string_view key, std::string_view* value);
// The element of an array, from its end when negative.
bool JsonElement(std::string_view array, int64_t index, std::string_view* value);
// Elements of an array, or members of an object.
int64_t JsonCount(std::string_view container);
// Calls `visit` with each key (still escaped, without quotes) and value of an object, or with an
// empty key and each element of an array; stops when it returns false.
void JsonForEach(std::string_view container,
                 const std::function<bool(std::string_view key, std::string_view value)>& visit);
// Appends the text of a JSON string, given with or without its quotes, escapes resolved.
void AppendJsonUnescaped(std::string* out, std::string_view string);
// Whether the text that stands escaped in `raw` (without quotes) is `text`.
bool JsonStringEquals(std::string_view raw, std::string_view text);
// Appends a value without the blanks between its tokens.
void AppendJsonCompact(std::string* out, std::string_view value);

}  // namespace kalamdb::expr
