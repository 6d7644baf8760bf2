// Parses JSON into Boost's tree, with exact numbers. Boost 1.81 computes about one double in ten
// wrong by a unit, so whatever passes numbers on must be parsed here.
#pragma once

#include <boost/json/value.hpp>
#include <charconv>
#include <string>
#include <string_view>

#include "base/status.h"

namespace kalamdb {

// kInvalidInput, with Boost's message.
Result<boost::json::value> ParseJsonTree(std::string_view text, size_t max_depth);

// The text of a tree, to be stored. kInvalidInput: it could not be parsed again, because a number
// was too large for a double.
Result<std::string> StorableJson(const boost::json::value& tree);

// For other users of Boost's parser. `rough` is its value for the number `text`.
inline double ExactDouble(std::string_view text, double rough) {
  double exact = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), exact);
  return error == std::errc() && end == text.data() + text.size() ? exact : rough;
}

}  // namespace kalamdb
