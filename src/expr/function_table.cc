// The table of functions. Sorted by name: a new row goes where its name belongs.
//
// DuckDB's spelling is given where its function means what PostgreSQL's means, if need be with a
// cast or a case around it. It is empty where the function differs (other errors, another
// notation), and where it takes much more time or memory than its texts are long, because a single
// call cannot be interrupted: the row engine's code then runs there too. Functions of ours guard
// the others: kdb_bounded before what reads texts, kdb_few before what reads arrays
// (src/analytics/duckdb_bounds.cc), kdb_late before what makes arrays of texts.
//
// Counts are computed with count, the only aggregate that DuckDB knows to be 0 when a subquery
// finds nothing.
//
// Statement time and identity are empty as well: they are values of the statement, to be bound as
// such.
#include "expr/functions.h"

#include <algorithm>
#include <iterator>

namespace kalamdb::expr {
namespace {

constexpr FunctionKind kScalar = FunctionKind::kScalar;
constexpr FunctionKind kAggregate = FunctionKind::kAggregate;
constexpr FunctionKind kWindow = FunctionKind::kWindow;
constexpr FunctionKind kTable = FunctionKind::kTable;
constexpr ResultRule::From kOfArgument = ResultRule::From::kFirstArgument;
constexpr ResultRule::From kOfAllArguments = ResultRule::From::kAllArguments;

// Of an INTERVAL; instants have the row engine's. Fields of seconds are whole numbers in DuckDB.
constexpr std::string_view kDatePart =
    "(CAST(date_part(CASE WHEN lower($1) IN ('second', 'seconds', 'sec', 'millisecond', "
    "'milliseconds', 'ms') THEN 'microseconds' ELSE $1 END, $2) AS DOUBLE) / CASE WHEN lower($1) "
    "IN ('second', 'seconds', 'sec') THEN 1e6 WHEN lower($1) IN ('millisecond', 'milliseconds', "
    "'ms') THEN 1e3 ELSE 1e0 END)";

// The columns are the members of FunctionInfo.
constexpr FunctionInfo kFunctions[] = {
    {"abs", kScalar, 1, 1, true, "abs"},
    {"acos", kScalar, 1, 1, true, "acos"},
    {"acosh", kScalar, 1, 1, true,
     "(CASE WHEN $1 < 1 THEN error('input is out of range') ELSE acosh($1) END)"},
    {"age", kScalar, 1, 2, false, "age"},
    {"any_value", kAggregate, 1, 1, false, "any_value", kOfArgument},
    {"approx_count_distinct", kAggregate, 1, 1, false, "coalesce(approx_count_distinct($1), 0)"},
    {"approx_distinct", kAggregate, 1, 1, false, "coalesce(approx_count_distinct($1), 0)"},
    {"approx_median", kAggregate, 1, 1, false, "approx_quantile($1, 0.5)"},
    {"approx_percentile_cont", kAggregate, 2, 2, false, "approx_quantile"},
    {"array_agg", kAggregate, 1, 1, false, "array_agg", TypeKind::kList},
    {"array_append", kScalar, 2, 2, false,
     "(CASE WHEN kdb_few($1, 8) THEN list_append($1, $2) END)", TypeKind::kList,
     ArrayArgument::kFirst},
    {"array_cat", kScalar, 2, 2, false,
     "(CASE WHEN coalesce($1, $2) IS NOT NULL AND kdb_few($1, 8) THEN list_concat($1, $2) END)",
     TypeKind::kList, ArrayArgument::kFirst},
    {"array_concat", kScalar, 2, 2, false,
     "(CASE WHEN coalesce($1, $2) IS NOT NULL AND kdb_few($1, 8) THEN list_concat($1, $2) END)",
     TypeKind::kList, ArrayArgument::kFirst},
    {"array_contains", kScalar, 2, 2, false,
     "(CASE WHEN kdb_few($1, 2) THEN list_contains($1, $2) END)", TypeKind::kBoolean,
     ArrayArgument::kFirst},
    {"array_distinct", kScalar, 1, 1, false,
     "(CASE WHEN kdb_few($1, 100) THEN list_distinct($1) END)", TypeKind::kList,
     ArrayArgument::kFirst},
    {"array_has", kScalar, 2, 2, false, "(CASE WHEN kdb_few($1, 2) THEN list_contains($1, $2) END)",
     TypeKind::kBoolean, ArrayArgument::kFirst},
    {"array_length", kScalar, 1, 2, false, "CAST(nullif(len($1), 0) AS INTEGER)", TypeKind::kInt,
     ArrayArgument::kCounted},
    {"array_max", kScalar, 1, 1, false, "(CASE WHEN kdb_few($1, 2) THEN list_max($1) END)",
     ResultRule(), ArrayArgument::kFirst},
    {"array_min", kScalar, 1, 1, false, "(CASE WHEN kdb_few($1, 2) THEN list_min($1) END)",
     ResultRule(), ArrayArgument::kFirst},
    {"array_position", kScalar, 2, 2, false,
     "(CASE WHEN kdb_few($1, 2) THEN CAST(nullif(list_position($1, $2), 0) AS INTEGER) END)",
     TypeKind::kInt, ArrayArgument::kFirst},
    {"array_prepend", kScalar, 2, 2, false,
     "(CASE WHEN kdb_few($2, 8) THEN list_prepend($1, $2) END)", TypeKind::kList,
     ArrayArgument::kSecond},
    {"array_push_back", kScalar, 2, 2, false,
     "(CASE WHEN kdb_few($1, 8) THEN list_append($1, $2) END)", TypeKind::kList,
     ArrayArgument::kFirst},
    {"array_remove", kScalar, 2, 2, false,
     "(CASE WHEN $1 IS NOT NULL AND kdb_few($1, 16) THEN list_transform(list_filter(list_zip($1, "
     "list_resize([$2], len($1), $2)), lambda kdb_x: kdb_x[1] IS DISTINCT FROM kdb_x[2]), lambda "
     "kdb_x: kdb_x[1]) END)",
     TypeKind::kList, ArrayArgument::kFirst},
    {"array_reverse", kScalar, 1, 1, false, "(CASE WHEN kdb_few($1, 8) THEN list_reverse($1) END)",
     TypeKind::kList, ArrayArgument::kFirst},
    {"array_sort", kScalar, 1, 1, false, "(CASE WHEN kdb_few($1, 100) THEN list_sort($1) END)",
     TypeKind::kList, ArrayArgument::kFirst},
    // DuckDB's own reads a text like [a, b] as an array, and refuses other texts.
    {"array_to_string", kScalar, 2, 2, false,
     "(CASE WHEN $1 IS NOT NULL AND kdb_few($1, 32) THEN coalesce(array_to_string($1, $2), "
     "left($2, "
     "0)) END)",
     TypeKind::kText},
    {"ascii", kScalar, 1, 1, true, "ascii"},
    {"asin", kScalar, 1, 1, true, "asin"},
    {"asinh", kScalar, 1, 1, true, "asinh"},
    {"atan", kScalar, 1, 1, true, "atan"},
    {"atan2", kScalar, 2, 2, true, "atan2"},
    {"atanh", kScalar, 1, 1, true, ""},
    {"avg", kAggregate, 1, 1, true, "avg"},
    {"bit_and", kAggregate, 1, 1, false, "bit_and"},
    {"bit_length", kScalar, 1, 1, true, ""},
    {"bit_or", kAggregate, 1, 1, false, "bit_or"},
    {"bit_xor", kAggregate, 1, 1, false, "bit_xor"},
    {"bool_and", kAggregate, 1, 1, false, "bool_and", TypeKind::kBoolean},
    {"bool_or", kAggregate, 1, 1, false, "bool_or", TypeKind::kBoolean},
    {"btrim", kScalar, 1, 2, true, ""},
    {"cardinality", kScalar, 1, 1, false, "CAST(len($1) AS INTEGER)", TypeKind::kInt,
     ArrayArgument::kCounted},
    {"cbrt", kScalar, 1, 1, true, "cbrt"},
    {"ceil", kScalar, 1, 1, true, "ceil"},
    {"ceiling", kScalar, 1, 1, true, "ceil"},
    {"char_length", kScalar, 1, 1, true, ""},
    {"character_length", kScalar, 1, 1, true, ""},
    {"chr", kScalar, 1, 1, true, ""},
    {"coalesce", kScalar, 1, -1, true, "coalesce", kOfAllArguments},
    {"concat", kScalar, 1, -1, true, ""},
    {"concat_ws", kScalar, 2, -1, true, ""},
    {"contains", kScalar, 2, 2, true, ""},
    {"corr", kAggregate, 2, 2, false, "corr"},
    {"cos", kScalar, 1, 1, true, "cos"},
    {"cosh", kScalar, 1, 1, true, "cosh"},
    {"cosine_distance", kScalar, 2, 2, true, ""},
    {"cot", kScalar, 1, 1, true, ""},
    {"count", kAggregate, 0, 1, true, "count"},
    {"covar_pop", kAggregate, 2, 2, false, "covar_pop"},
    {"covar_samp", kAggregate, 2, 2, false, "covar_samp"},
    {"cume_dist", kWindow, 0, 0, false, "cume_dist"},
    {"current_catalog", kScalar, 0, 0, true, ""},
    {"current_database", kScalar, 0, 0, true, ""},
    {"current_date", kScalar, 0, 0, true, ""},
    {"current_role", kScalar, 0, 0, true, ""},
    {"current_schema", kScalar, 0, 0, true, ""},
    {"current_time", kScalar, 0, 0, true, ""},
    {"current_timestamp", kScalar, 0, 0, true, ""},
    {"current_user", kScalar, 0, 0, true, ""},
    {"current_user_id", kScalar, 0, 0, true, ""},
    {"date", kScalar, 1, 1, true, "CAST($1 AS DATE)"},
    {"date_bin", kScalar, 2, 3, false,
     "time_bucket(CAST($1 AS INTERVAL), CAST($2 AS TIMESTAMP), CAST($3 AS TIMESTAMP))",
     TypeKind::kTimestamp},
    {"date_part", kScalar, 2, 2, true, kDatePart},
    {"date_trunc", kScalar, 2, 2, true, ""},
    {"decode", kScalar, 2, 2, true, ""},
    {"degrees", kScalar, 1, 1, true, ""},
    {"dense_rank", kWindow, 0, 0, false, "dense_rank", TypeKind::kBigInt},
    {"div", kScalar, 2, 2, true, ""},
    {"dot_distance", kScalar, 2, 2, true, ""},
    {"encode", kScalar, 2, 2, true, ""},
    {"ends_with", kScalar, 2, 2, true, "ends_with"},
    {"every", kAggregate, 1, 1, false, "bool_and", TypeKind::kBoolean},
    {"exp", kScalar, 1, 1, true, ""},
    {"extract", kScalar, 2, 2, true, kDatePart},
    {"factorial", kScalar, 1, 1, true, ""},
    {"first_value", kWindow, 1, 1, false, "first_value", kOfArgument},
    {"floor", kScalar, 1, 1, true, "floor"},
    {"format", kScalar, 1, -1, true, ""},
    {"gcd", kScalar, 2, 2, true, ""},
    {"gen_random_uuid", kScalar, 0, 0, true, "gen_random_uuid"},
    {"generate_series", kTable, 2, 3, false, "generate_series"},
    {"greatest", kScalar, 1, -1, true, "greatest", kOfAllArguments},
    {"grouping", kAggregate, 1, -1, false, "grouping"},
    {"initcap", kScalar, 1, 1, true, ""},
    {"isnan", kScalar, 1, 1, true, "isnan(CAST($1 AS DOUBLE))"},
    {"json_agg", kAggregate, 1, 1, false, "('[' || string_agg($1, ',') || ']')"},
    {"json_array_length", kScalar, 1, 1, true, ""},
    {"json_as_text", kScalar, 1, -1, true, ""},
    {"json_build_array", kScalar, 0, -1, true, ""},
    {"json_build_object", kScalar, 0, -1, true, ""},
    {"json_contains", kScalar, 1, -1, true, ""},
    {"json_extract_path", kScalar, 2, -1, true, ""},
    {"json_extract_path_text", kScalar, 2, -1, true, ""},
    {"json_from_scalar", kScalar, 1, 1, true, ""},
    {"json_get", kScalar, 1, -1, true, ""},
    {"json_get_array", kScalar, 1, -1, true, ""},
    {"json_get_bool", kScalar, 1, -1, true, ""},
    {"json_get_float", kScalar, 1, -1, true, ""},
    {"json_get_int", kScalar, 1, -1, true, ""},
    {"json_get_json", kScalar, 1, -1, true, ""},
    {"json_get_str", kScalar, 1, -1, true, ""},
    {"json_length", kScalar, 1, -1, true, ""},
    {"json_object_agg", kAggregate, 2, 2, false,
     "('{' || string_agg($1 || ':' || $2, ',') || '}')"},
    {"json_object_keys", kScalar, 1, -1, true, ""},
    {"json_typeof", kScalar, 1, 1, true, ""},
    {"json_valid", kScalar, 1, 1, true, ""},
    {"jsonb_agg", kAggregate, 1, 1, false, "('[' || string_agg($1, ',') || ']')"},
    {"jsonb_array_length", kScalar, 1, 1, true, ""},
    {"jsonb_build_array", kScalar, 0, -1, true, ""},
    {"jsonb_build_object", kScalar, 0, -1, true, ""},
    {"jsonb_extract_path", kScalar, 2, -1, true, ""},
    {"jsonb_extract_path_text", kScalar, 2, -1, true, ""},
    {"jsonb_object_agg", kAggregate, 2, 2, false,
     "('{' || string_agg($1 || ':' || $2, ',') || '}')"},
    {"jsonb_typeof", kScalar, 1, 1, true, ""},
    {"kdb_current_role", kScalar, 0, 0, true, ""},
    {"kdb_current_user", kScalar, 0, 0, true, ""},
    {"l2_distance", kScalar, 2, 2, true, ""},
    {"lag", kWindow, 1, 3, false, "lag", kOfArgument},
    {"last_value", kWindow, 1, 1, false, "last_value", kOfArgument},
    {"lcm", kScalar, 2, 2, true, ""},
    {"lead", kWindow, 1, 3, false, "lead", kOfArgument},
    {"least", kScalar, 1, -1, true, "least", kOfAllArguments},
    {"left", kScalar, 2, 2, true, "left"},
    {"length", kScalar, 1, 1, true, ""},
    {"levenshtein", kScalar, 2, 2, true, ""},
    {"ln", kScalar, 1, 1, true, "ln"},
    {"localtime", kScalar, 0, 0, true, ""},
    {"localtimestamp", kScalar, 0, 0, true, ""},
    {"log", kScalar, 1, 2, true, ""},
    {"log10", kScalar, 1, 1, true, "log10"},
    {"log2", kScalar, 1, 1, true, "log2"},
    {"lower", kScalar, 1, 1, true, "lower"},
    {"lpad", kScalar, 2, 3, true, ""},
    {"ltrim", kScalar, 1, 2, true, ""},
    {"make_array", kScalar, 0, -1, false, "list_value", TypeKind::kList},
    {"make_date", kScalar, 3, 3, true, ""},
    {"make_time", kScalar, 3, 3, true, ""},
    {"make_timestamp", kScalar, 6, 6, true, ""},
    {"max", kAggregate, 1, 1, true, "max", kOfArgument},
    {"md5", kScalar, 1, 1, false, "md5(kdb_bounded($1))", TypeKind::kText},
    {"median", kAggregate, 1, 1, false, "median"},
    {"min", kAggregate, 1, 1, true, "min", kOfArgument},
    {"mod", kScalar, 2, 2, true, ""},
    {"mode", kAggregate, 0, 1, false, "mode", kOfArgument},
    {"nextval", kScalar, 1, 1, true, ""},
    {"now", kScalar, 0, 0, true, ""},
    {"nth_value", kWindow, 2, 2, false, "nth_value", kOfArgument},
    {"ntile", kWindow, 1, 1, false, "ntile"},
    {"nullif", kScalar, 2, 2, true, "nullif", kOfAllArguments},
    {"numnode", kScalar, 1, 1, true, ""},
    {"nvl", kScalar, 2, 2, true, "coalesce", kOfAllArguments},
    {"octet_length", kScalar, 1, 1, true, ""},
    {"overlaps", kScalar, 4, 4, true, ""},
    {"overlay", kScalar, 3, 4, true, ""},
    {"percent_rank", kWindow, 0, 0, false, "percent_rank"},
    {"percentile_cont", kAggregate, 1, 1, false, "percentile_cont"},
    {"percentile_disc", kAggregate, 1, 1, false, "percentile_disc"},
    {"pg_get_serial_sequence", kScalar, 2, 2, true, ""},
    {"pg_typeof", kScalar, 1, 1, true, ""},
    {"phraseto_tsquery", kScalar, 1, 2, true, ""},
    {"pi", kScalar, 0, 0, true, "pi"},
    {"plainto_tsquery", kScalar, 1, 2, true, ""},
    {"position", kScalar, 2, 2, true, ""},
    {"pow", kScalar, 2, 2, true, ""},
    {"power", kScalar, 2, 2, true, ""},
    {"quote_ident", kScalar, 1, 1, true, ""},
    {"quote_literal", kScalar, 1, 1, true, ""},
    {"radians", kScalar, 1, 1, true, ""},
    {"random", kScalar, 0, 0, true, "random"},
    {"rank", kWindow, 0, 0, false, "rank", TypeKind::kBigInt},
    {"regexp_count", kScalar, 2, 4, true, ""},
    {"regexp_instr", kScalar, 2, 7, true, ""},
    {"regexp_like", kScalar, 2, 3, true, ""},
    // $1 of these two: the groups of a match, as the row engine finds them.
    {"regexp_match", kScalar, 2, 3, false, "$1", TypeKind::kList},
    {"regexp_matches", kTable, 2, 3, false, "unnest($1)", TypeKind::kList},
    {"regexp_replace", kScalar, 3, 6, true, ""},
    // $1 of these two: the parts, as the row engine finds them.
    {"regexp_split_to_array", kScalar, 2, 3, false, "$1", TypeKind::kList},
    {"regexp_split_to_table", kTable, 2, 3, false, "unnest($1)"},
    {"regexp_substr", kScalar, 2, 6, true, ""},
    {"regr_avgx", kAggregate, 2, 2, false, "regr_avgx"},
    {"regr_avgy", kAggregate, 2, 2, false, "regr_avgy"},
    {"regr_count", kAggregate, 2, 2, false,
     "count(CASE WHEN $1 IS NOT NULL AND $2 IS NOT NULL THEN true END)", TypeKind::kBigInt},
    {"regr_intercept", kAggregate, 2, 2, false, "regr_intercept"},
    {"regr_r2", kAggregate, 2, 2, false, "regr_r2"},
    {"regr_slope", kAggregate, 2, 2, false, "regr_slope"},
    {"regr_sxx", kAggregate, 2, 2, false, "regr_sxx"},
    {"regr_sxy", kAggregate, 2, 2, false, "regr_sxy"},
    {"regr_syy", kAggregate, 2, 2, false, "regr_syy"},
    {"repeat", kScalar, 2, 2, true, ""},
    {"replace", kScalar, 3, 3, true, ""},
    {"reverse", kScalar, 1, 1, true, ""},
    {"right", kScalar, 2, 2, true, "right"},
    {"round", kScalar, 1, 2, true, ""},
    {"row_number", kWindow, 0, 0, false, "row_number", TypeKind::kBigInt},
    {"rpad", kScalar, 2, 3, true, ""},
    {"rtrim", kScalar, 1, 2, true, ""},
    {"session_user", kScalar, 0, 0, true, ""},
    {"setval", kScalar, 2, 3, true, ""},
    {"setweight", kScalar, 2, 2, true, ""},
    {"sha256", kScalar, 1, 1, false, "unhex(sha256(kdb_bounded($1)))", TypeKind::kBytes},
    {"sign", kScalar, 1, 1, true, "CAST(sign($1) AS DOUBLE)"},
    {"sin", kScalar, 1, 1, true, "sin"},
    {"sinh", kScalar, 1, 1, true, "sinh"},
    {"snowflake_id", kScalar, 0, 0, true, ""},
    {"split_part", kScalar, 3, 3, true, ""},
    {"sqrt", kScalar, 1, 1, true, "sqrt"},
    {"starts_with", kScalar, 2, 2, true, "starts_with"},
    {"statement_timestamp", kScalar, 0, 0, true, ""},
    {"stddev", kAggregate, 1, 1, false, "stddev_samp"},
    {"stddev_pop", kAggregate, 1, 1, false, "stddev_pop"},
    {"stddev_samp", kAggregate, 1, 1, false, "stddev_samp"},
    {"string_agg", kAggregate, 2, 2, false, "string_agg", TypeKind::kText},
    {"string_to_array", kScalar, 2, 2, false,
     "(CASE WHEN $1 IS NULL THEN NULL WHEN $1 = '' THEN CAST([] AS VARCHAR[]) WHEN $2 = '' "
     "THEN [$1] ELSE string_split(kdb_late($1), kdb_delimiter(coalesce($2, ''))) END)",
     TypeKind::kList},
    {"string_to_table", kTable, 2, 2, false,
     "unnest(CASE WHEN $1 IS NULL THEN NULL WHEN $1 = '' THEN CAST([] AS VARCHAR[]) WHEN $2 = '' "
     "THEN [$1] ELSE "
     "string_split(kdb_late($1), kdb_delimiter(coalesce($2, ''))) END)"},
    {"strpos", kScalar, 2, 2, true, ""},
    {"substr", kScalar, 2, 3, true,
     "(CASE WHEN $3 < 0 AND $1 IS NOT NULL AND $2 IS NOT NULL THEN error('negative substring "
     "length not allowed') WHEN $2 >= 1 THEN substring($1, $2, $3) WHEN CAST($2 AS "
     "BIGINT) + $3 < 1 THEN left($1, 0) ELSE substring($1, 1, CAST($2 AS BIGINT) + $3 - 1) END)"},
    {"substring", kScalar, 2, 3, true,
     "(CASE WHEN $3 < 0 AND $1 IS NOT NULL AND $2 IS NOT NULL THEN error('negative substring "
     "length not allowed') WHEN $2 >= 1 THEN substring($1, $2, $3) WHEN CAST($2 AS "
     "BIGINT) + $3 < 1 THEN left($1, 0) ELSE substring($1, 1, CAST($2 AS BIGINT) + $3 - 1) END)"},
    {"sum", kAggregate, 1, 1, true, "sum"},
    {"tan", kScalar, 1, 1, true, "tan"},
    {"tanh", kScalar, 1, 1, true, "tanh"},
    {"timezone", kScalar, 2, 2, true, ""},
    {"to_char", kScalar, 2, 2, true, ""},
    {"to_date", kScalar, 1, 2, true, ""},
    {"to_hex", kScalar, 1, 1, true, ""},
    {"to_json", kScalar, 1, 1, true, ""},
    {"to_jsonb", kScalar, 1, 1, true, ""},
    {"to_timestamp", kScalar, 1, 2, true, ""},
    {"to_tsquery", kScalar, 1, 2, true, ""},
    {"to_tsvector", kScalar, 1, 2, true, ""},
    {"transaction_timestamp", kScalar, 0, 0, true, ""},
    {"translate", kScalar, 3, 3, true, ""},
    {"trim", kScalar, 1, 2, true, ""},
    {"trunc", kScalar, 1, 2, true, ""},
    {"ts_rank", kScalar, 2, 4, true, ""},
    {"ts_rank_cd", kScalar, 2, 4, true, ""},
    {"tsquery", kScalar, 1, 1, true, ""},
    {"tsvector", kScalar, 1, 1, true, ""},
    {"ulid", kScalar, 0, 0, true, ""},
    {"unnest", kTable, 1, 1, false, "unnest", {}, ArrayArgument::kFirst},
    {"upper", kScalar, 1, 1, true, ""},
    {"user", kScalar, 0, 0, true, ""},
    {"uuid", kScalar, 0, 0, true, "CAST(gen_random_uuid() AS VARCHAR)"},
    {"uuid_v7", kScalar, 0, 0, true, ""},
    {"var", kAggregate, 1, 1, false, "var_samp"},
    {"var_pop", kAggregate, 1, 1, false, "var_pop"},
    {"var_samp", kAggregate, 1, 1, false, "var_samp"},
    {"variance", kAggregate, 1, 1, false, "var_samp"},
    {"vector_search", kTable, 3, 4, false, ""},
    {"websearch_to_tsquery", kScalar, 1, 2, true, ""},
};

struct ByCount {
  std::string_view name;
  int args;
  std::string_view duckdb;
};
// Spellings for one number of arguments; any other number has that of the table above.
constexpr ByCount kByCount[] = {
    {"array_length", 2, "(CASE WHEN $2 = 1 THEN CAST(nullif(len($1), 0) AS INTEGER) END)"},
    {"date_bin", 2,
     "time_bucket(CAST($1 AS INTERVAL), CAST($2 AS TIMESTAMP), TIMESTAMP '1970-01-01 00:00:00')"},
    {"log", 1, "log10"},
    {"substr", 2, "(CASE WHEN $2 >= 1 THEN substring($1, $2) WHEN $2 < 1 THEN $1 END)"},
    {"substring", 2, "(CASE WHEN $2 >= 1 THEN substring($1, $2) WHEN $2 < 1 THEN $1 END)"},
};

constexpr bool Before(const FunctionInfo& f, std::string_view name) { return f.name < name; }
static_assert(std::is_sorted(std::begin(kFunctions), std::end(kFunctions),
                             [](const FunctionInfo& a, const FunctionInfo& b) {
                               return a.name < b.name;
                             }));

}  // namespace

ResultRule ResultRuleOf(std::string_view lower_name) {
  const FunctionInfo* const function = FindFunction(lower_name);
  return function == nullptr ? ResultRule() : function->result;
}

const FunctionInfo* FindFunction(std::string_view lower_name) {
  const FunctionInfo* end = std::end(kFunctions);
  const FunctionInfo* f = std::lower_bound(std::begin(kFunctions), end, lower_name, Before);
  return f != end && f->name == lower_name ? f : nullptr;
}

std::span<const FunctionInfo> AllFunctions() { return kFunctions; }

std::string_view DuckdbSpelling(const FunctionInfo& function, int args) {
  for (const ByCount& by_count : kByCount) {
    if (by_count.args == args && by_count.name == function.name) return by_count.duckdb;
  }
  return function.duckdb;
}

}  // namespace kalamdb::expr
