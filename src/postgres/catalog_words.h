// Functions and views of PostgreSQL's catalog, written as SQL over the tables of pg_catalog
// (src/system/pg_catalog.cc). They read those tables with the rights of the caller.
#pragma once

#include <string>
#include <string_view>

namespace kalamdb::postgres {

// The expression that a call stands for; $1, $2 ... are its arguments. Empty: there is no such
// function.
std::string CatalogFunction(std::string_view name, size_t arguments);
// The expression for $1::regclass and similar casts. It gives the object's name or its number, and
// $1 may be either. Empty: there is no such type.
std::string ReferenceCast(std::string_view type, bool as_name);
// The query that a view, or a function in FROM, stands for. Empty: it is a table, or nothing.
std::string CatalogView(std::string_view ns, std::string_view name);

// Columns that are lists are texts in those tables. The expression that makes an array of the
// column $1; empty for other columns.
std::string_view CatalogArray(std::string_view column);
// Whether it is a vector: clients read those as text, and count their elements from 0.
bool IsCatalogVector(std::string_view column);
// CatalogFunction defines it: the OID of the function that such a column names.
inline constexpr std::string_view kFunctionNumberCall = "kdb_function_oid";
// Whether the column holds the name of a function, where PostgreSQL has a regproc.
bool IsCatalogFunctionColumn(std::string_view column);

}  // namespace kalamdb::postgres
