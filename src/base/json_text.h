// Writing JSON text. Parsing is Boost.JSON's, inside the .cc files that need it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace kalamdb {

// Appends `text` as a JSON string with its quotes. Bytes that are no UTF-8 become U+FFFD, so that
// the document stays valid whatever the source.
void AppendJsonString(std::string* out, std::string_view text);

// As JSON writes it.
void AppendInteger(std::string* out, int64_t value);

bool IsValidUtf8(std::string_view text);
// Whether a client may give this as the text of a value: UTF-8 without NUL.
inline bool IsValidText(std::string_view text) { return IsValidUtf8(text) && !text.contains('\0'); }
// The text with U+FFFD for every byte that is no UTF-8.
std::string ToValidUtf8(std::string_view text);

}  // namespace kalamdb
