// The places of $1, $2 ... in a statement's text.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "sql/lexer.h"

namespace kalamdb::sql {

// The number of a kParam token, from 0; nothing for $0 and what is too large.
std::optional<size_t> ParameterIndex(std::string_view token);

// The text with others in the places of some parameters; nothing: that one stays.
std::string ReplaceParameters(
    std::string_view text,
    const std::function<std::optional<std::string>(size_t index)>& replacement);

}  // namespace kalamdb::sql
