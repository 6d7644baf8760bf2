// How many cores this process can keep busy. In a container that is often far fewer than the machine
// has.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace kalamdb {

// At least 1: the cores that the process may run on, or its CPU quota if that is less. Later calls
// give the first answer.
int UsableCores();

// The lowest CPU quota of a control group (version 2) and its parents, rounded up to whole cores.
// `root`: where these are mounted. `group`: begins with a slash. Nothing: there is no quota.
std::optional<int> CoresOfQuota(const std::string& root, std::string_view group);

}  // namespace kalamdb
