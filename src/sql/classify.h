// Which statement a text is, by its leading words, and who may run it at all.
#pragma once

#include <string_view>

#include "base/ids.h"
#include "base/status.h"
#include "sql/lexer.h"
#include "sql/statement.h"

namespace kalamdb::sql {

struct ClassifiedStatement {
  StatementVariant body;
  int max_param = 0;
};

// Parses one statement without its wrapper. A statement that needs a higher role is refused with
// kPermissionDenied by its leading words, even if the rest is malformed, so other accounts never
// reach those parsers. `role` is the one that the statement runs with, which EXECUTE AS USER makes
// lower than that of the `sender`.
Result<ClassifiedStatement> ClassifyAndParse(std::string_view text, Tokens tokens, Role sender,
                                             Role role, Dialect dialect);

}  // namespace kalamdb::sql
