// Who a statement runs for.
#pragma once

#include <optional>
#include <string>

#include "base/ids.h"
#include "sql/dialect.h"

namespace kalamdb::query {

// `actor` sent the statement. It runs as `user` with `role` (EXECUTE AS USER).
struct StatementScope {
  std::string user;
  Role role = Role::kAnonymous;
  std::string actor;
  Role actor_role = Role::kAnonymous;
  std::optional<uint32_t> actor_access;  // engine::SqlRequest::oldest_access
  std::string ns;                        // of unqualified names
  std::string client_ip;
  [[nodiscard]] bool impersonating() const { return as_other; }
  bool as_other = false;
  sql::Dialect dialect = sql::Dialect::kKalam;
  TableId upload_table = 0;  // see engine::SqlRequest

  // Whether `may(account, role)` holds for the user and for the actor. Every right of an owner is
  // asked this way, so that EXECUTE AS USER lends none that the actor lacks.
  template <typename May>
  [[nodiscard]] bool BothMay(const May& may) const {
    return may(user, role) && may(actor, actor_role);
  }
};

}  // namespace kalamdb::query
