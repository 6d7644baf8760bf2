// What PostgreSQL's clients write and this server calls otherwise, put into its own words:
//
//   TIMESTAMPTZ, TIMESTAMP WITH TIME ZONE   DATETIME: here an instant has a name of its own
//   = ANY ($1) with an array                the array as it is written in SQL; the engine takes none
//   version(), current_schema() ...         what they are in this session
//   pg_get_indexdef(x), x::regclass ...     look-ups in pg_catalog (src/system/pg_catalog.cc)
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "types/datum.h"

namespace kalamdb::postgres {

// Calls of these functions, their arguments being literals, are answered by the session. Nothing: it
// is none of its own.
using SessionFunctions = std::function<std::optional<std::string>(
    std::string_view name, std::span<const std::string> arguments)>;

// `ns`: of unqualified names.
std::string Translate(std::string_view sql, std::span<const Value> values, std::string_view ns,
                      const SessionFunctions& functions);

// Of parameters whose type there is no word for in the engine: $1::oid. 0: of any other.
std::vector<int32_t> DeclaredTypes(std::string_view sql);

}  // namespace kalamdb::postgres
