// \copy: rows of a file into a table, and an answer into a file.
#pragma once

#include <string_view>

#include "base/status.h"
#include "cli/context.h"

namespace kalamdb::cli {

// TABLE FROM FILE [csv|json|jsonl], or TABLE TO FILE and (SELECT ...) TO FILE. Without a format the
// file's name tells it. The first line of CSV names the columns. Rows are inserted in batches. The
// rows inserted before an error stay in the table, and the error gives their number.
Status CopyRows(Context* context, std::string_view arguments);

}  // namespace kalamdb::cli
