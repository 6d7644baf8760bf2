// Random texts that a server makes once and keeps in a file of its own.
#pragma once

#include <string>

#include "base/status.h"

namespace kalamdb {

// 64 hex digits. The first call writes them, durably, to a file that only its owner can read.
// kStorage: the file cannot be read or written, or holds something else.
Result<std::string> ReadOrCreateSecret(const std::string& path);

}  // namespace kalamdb
