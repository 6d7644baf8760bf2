// Which statement a text is, by its leading words.
#pragma once

#include <string_view>

#include "base/status.h"
#include "sql/heading.h"
#include "sql/lexer.h"
#include "sql/statement.h"

namespace kalamdb::sql {

struct ClassifiedStatement {
  StatementVariant body;
  int max_param = 0;
};

// Parses one statement without its wrapper; `impersonates`: it had one. `check` may be empty.
Result<ClassifiedStatement> ClassifyAndParse(std::string_view text, Tokens tokens, Dialect dialect,
                                             bool impersonates, const HeadingCheck& check);

}  // namespace kalamdb::sql
