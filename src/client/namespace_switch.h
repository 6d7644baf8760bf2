// Finds USE in a client's SQL. The server forgets it after the request, so the client has to
// remember it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace kalamdb::client {

// The namespace of the last USE [NAMESPACE] x or SET NAMESPACE x in `sql`, folded as the server
// folds names.
std::optional<std::string> NamespaceSwitchIn(std::string_view sql);

}  // namespace kalamdb::client
