// Infers the types of a statement's parameters from the places where they are used, before they
// have values. Clients that prepare a statement ask for the types, and encode their values
// accordingly.
#pragma once

#include <string>
#include <vector>

#include "binder/context.h"
#include "sql/statement.h"

namespace kalamdb::query {

// `known`: the types that the client declared for the first parameters; kNull: not declared.
// Returns one type for each of `count` parameters; TEXT where none can be inferred. Tables that
// `reader` may not read count as unknown, because the types would reveal their columns.
std::vector<DataType> ParameterTypes(const sql::Statement& statement, const Sources& sources,
                                     const std::string& default_ns, Role reader,
                                     std::vector<DataType> known, size_t count);

}  // namespace kalamdb::query
