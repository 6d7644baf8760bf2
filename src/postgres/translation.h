// Rewrites PostgreSQL syntax that the engine does not know, on the syntax tree:
//
//   SELECT count(*), 1                     the names that PostgreSQL gives to columns
//   $1 that the client declared a date     CAST($1 AS DATE)
//   = ANY ($1), '{1,2}'::int[]             IN (1, 2), ARRAY[1, 2] (array_constants.h)
//   SELECT generate_subscripts(a, 1)       a join with the positions of a (set_functions.h)
//   UPDATE t SET ...                       WHERE true
//   current_setting('x'), pg_settings      the values of the session
//   pg_get_indexdef(x), x::regclass        look-ups in pg_catalog (catalog_words.h)
#pragma once

#include "engine/translator.h"
#include "postgres/settings.h"

namespace kalamdb::postgres {

Result<engine::Translator::Use> TranslateStatement(const Settings& settings,
                                                   const engine::Translator::Input& input,
                                                   sql::Statement* statement);

}  // namespace kalamdb::postgres
