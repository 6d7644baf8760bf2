// How the files that the process may have open are shared out: the store always gets those it needs
// to write, however many clients come.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/status.h"
#include "config/config.h"

namespace kalamdb::server {

struct FileBudget {
  int store = 0;       // files of tables that the store keeps open
  size_t sockets = 0;  // connections of all kinds
};

// Sockets that WebSockets may not take, so that there is always room for a request.
inline constexpr size_t kSocketsForRequests = 64;
// Of those, what administrators may take for sessions of PostgreSQL's wire.
inline constexpr size_t kSocketsForAdmins = 3;
// Sockets beyond the budget that are open for the moment of a refusal.
inline constexpr size_t kSocketsForRefusals = 64;

// `limit`: files that the process may open. kInvalidOperation when it is too low to work with.
Result<FileBudget> ShareOutFiles(uint64_t limit, const ServerConfig& config);

}  // namespace kalamdb::server
