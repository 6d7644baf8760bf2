// Clients of the two wires expect different things of a few statements; docs/postgres.md lists
// them.
#pragma once

#include <cstdint>

namespace kalamdb::sql {

enum class Dialect : uint8_t {
  kKalam,    // over HTTP, and in what the catalog stores as text
  kPostgres  // over PostgreSQL's wire
};

}  // namespace kalamdb::sql
