// Which errors ordinary accounts may read: none that tell of tables or data of others, or of the
// inside of the server.
#pragma once

#include <string_view>

#include "base/ids.h"
#include "base/status.h"

namespace kalamdb {

// The text that `reader` gets instead of the message, the error position and the statement. Empty
// if `reader` may see them.
std::string_view WithheldAs(const Status& status, Role reader);
// The result of WithheldAs, or the real message if `reader` may see it. An error with another
// code quotes its cause through this, because WithheldAs goes by the outer code.
inline std::string_view MessageFor(const Status& status, Role reader) {
  const std::string_view instead = WithheldAs(status, reader);
  return instead.empty() ? status.message() : instead;
}

}  // namespace kalamdb
