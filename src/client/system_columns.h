// Hides _seq, _deleted and _row_id in tables that people read.
#pragma once

#include <string_view>

#include "client/sql_reply.h"

namespace kalamdb::client {

bool IsSystemColumn(std::string_view name);

// Removes the system columns from the rows, unless `sql` names one of them or there are no other
// columns.
void HideSystemColumns(std::string_view sql, SqlReply* reply);

}  // namespace kalamdb::client
