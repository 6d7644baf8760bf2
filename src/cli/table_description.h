// Short descriptions of tables for people, made from the detailed answers meant for programs.
#pragma once

#include <string_view>

#include "base/status.h"
#include "cli/context.h"

namespace kalamdb::cli {

// Reduces the answer of SHOW TABLES to namespace, name, type and access; leaves other answers as
// they are.
void ShortenTableList(std::string_view sql, client::SqlReply* reply);

// Prints that list in any format. `pattern` matches the name or namespace.name, with the wildcards
// * and ?; an empty one matches all tables.
Status ListTables(Context* context, std::string_view pattern);

enum class Detail { kColumns, kEverything };
// Prints the columns of a table, with its type and who may read it; kEverything: also comments,
// the CREATE TABLE statement and how much it holds.
Status DescribeTable(Context* context, std::string_view table, Detail detail);

}  // namespace kalamdb::cli
