// FILE("name") and FILE('name') in the statement of a form: they stand for its uploaded files.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace kalamdb::sql {

struct FilePlaceholder {
  std::string name;
  size_t begin = 0, end = 0;  // in the text
};

// Outside strings and comments, in their order. Errors are those of Lex, and kInvalidInput for an
// empty name.
Result<std::vector<FilePlaceholder>> FindFilePlaceholders(std::string_view text);
// The text with a string literal of `value_of(name)` for each. kInvalidSql: that is too long.
Result<std::string> ReplaceFilePlaceholders(
    std::string_view text, std::span<const FilePlaceholder> placeholders,
    const std::function<std::string(const std::string& name)>& value_of);

}  // namespace kalamdb::sql
