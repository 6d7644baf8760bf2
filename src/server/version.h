// What this build calls itself.
#pragma once

#include <string_view>

#include "server/features.h"

namespace kalamdb::server {

std::string_view BuildDate();

}  // namespace kalamdb::server
