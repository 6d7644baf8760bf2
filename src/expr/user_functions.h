// Which functions tell who runs a statement. context_functions.cc defines them.
#pragma once

#include <string_view>

namespace kalamdb::expr {

// True for CURRENT_USER and its other names. No other function may give two users of one role
// different results, because these users share the answers of live queries. (The functions of
// sequences check the user's rights, but a live query cannot call them.)
bool ReturnsUser(std::string_view lower_name);

}  // namespace kalamdb::expr
