// Percent-encoding of names in URLs (RFC 3986).
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace kalamdb {

// Letters, digits, - _ . and ~ stand for themselves, and slashes if `keep_slashes`.
void AppendPercentEncoded(std::string_view text, bool keep_slashes, std::string* out);
// Returns nothing if a % is not followed by two hex digits.
std::optional<std::string> PercentDecoded(std::string_view text);

// The last value of a parameter of a URL's query string, decoded, + as a blank. Nothing: it is not
// there, or cannot be decoded.
std::optional<std::string> QueryParameter(std::string_view query, std::string_view name);

}  // namespace kalamdb
