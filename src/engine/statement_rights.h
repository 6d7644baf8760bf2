// Which role may send which kind of statement. The statement's handler may ask for more, such as
// the right to a table.
#pragma once

#include "base/ids.h"
#include "base/status.h"
#include "sql/heading.h"

namespace kalamdb::engine {

// kPermissionDenied if the sender's role is too low. EXECUTE AS USER lowers it to that of a user,
// except for statements that only show something.
Status CheckRightToSend(const sql::Heading& heading, Role sender);

}  // namespace kalamdb::engine
