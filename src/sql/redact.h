// Statements as they may stand in logs and errors.
#pragma once

#include <string>
#include <string_view>

namespace kalamdb::sql {

// Quoted values after PASSWORD, IDENTIFIED BY, OAUTH, REPLACE, CREDENTIALS and CONFIG become
// '[REDACTED]'.
std::string RedactSecrets(std::string_view sql);

}  // namespace kalamdb::sql
