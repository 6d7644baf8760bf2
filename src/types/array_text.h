// Arrays of one dimension as PostgreSQL writes them: {a,"b c",NULL}.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace kalamdb {

using ArrayElements = std::vector<std::optional<std::string>>;  // nothing: NULL

inline constexpr size_t kMaxArrayElements = 1 << 18;

// False: the text is no such array, or has more than kMaxArrayElements.
bool ParseArrayText(std::string_view text, ArrayElements* elements);
// The error for such a text.
Status MalformedArray(std::string_view text);

// Appends an element that is not NULL, in quotes if it needs them.
void AppendArrayElement(std::string* out, std::string_view text);

}  // namespace kalamdb
