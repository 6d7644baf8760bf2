// The space on the disk that temporary files leave to permanent data.
#pragma once

#include <string>

namespace kalamdb::storage {

// Whether the disk of `path` has less than a tenth free, and less than 4 GiB. False if it cannot be
// asked.
bool IsShortOfSpace(const std::string& path);

}  // namespace kalamdb::storage
