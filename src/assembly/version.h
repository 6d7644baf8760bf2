// The version of this build.
#pragma once

#include <string_view>

#include "assembly/features.h"

namespace kalamdb::server {

std::string_view BuildDate();

}  // namespace kalamdb::server
