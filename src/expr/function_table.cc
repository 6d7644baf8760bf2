// The table of functions, sorted by name. A function with overloads (scalar.h) needs no row here:
// both engines then run our code. It gets a row only to be faster with DuckDB's own function.
//
// DuckDB's spelling is given where its function means what PostgreSQL's means, if need be with a
// cast or a case around it. There is none where the function differs (other errors, another
// notation), and where it takes much more time or memory than its texts are long, because a single
// call cannot be interrupted. Functions of ours guard
// the others: kdb_bounded before what reads texts, kdb_few before what reads arrays
// (src/analytics/duckdb_bounds.cc), kdb_late before what makes arrays of texts.
//
// Counts are computed with count, the only aggregate that DuckDB knows to be 0 when a subquery
// finds nothing.
#include "expr/functions.h"

#include <algorithm>
#include <iterator>

#include "expr/scalar.h"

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
    "(CAST(date_part(CASE WHEN regexp_full_match(lower($1), '(m|milli)?(s|secs?|seconds?)') "
    "THEN 'microseconds' ELSE $1 END, $2) AS DOUBLE) / CASE WHEN regexp_full_match(lower($1), "
    "'s|secs?|seconds?') THEN 1e6 WHEN regexp_full_match(lower($1), '(m|milli)(s|secs?|seconds?)') "
    "THEN 1e3 ELSE 1e0 END)";

// The columns are the members of FunctionInfo.
constexpr FunctionInfo kFunctions[] = {
    {"abs", kScalar, 1, 1, true, "abs"},
    {"acos", kScalar, 1, 1, true, "acos"},
    {"acosh", kScalar, 1, 1, true,
     "(CASE WHEN $1 < 1 THEN error('input is out of range') ELSE acosh($1) END)"},
    {"age", kScalar, 1, 2, false, "age"},
    {"any_value", kAggregate, 1, 1, false, "any_value", kOfArgument},
    {"approx_count_distinct", kAggregate, 1, 1, false, "coalesce(approx_count_distinct($1), 0)",
     TypeKind::kBigInt},
    {"approx_distinct", kAggregate, 1, 1, false, "coalesce(approx_count_distinct($1), 0)",
     TypeKind::kBigInt},
    {"approx_median", kAggregate, 1, 1, false, "approx_quantile($1, 0.5)"},
    {"approx_percentile_cont",
     kAggregate,
     2,
     2,
     false,
     "approx_quantile",
     {},
     {},
     {1, TypeKind::kDouble}},
    {"array_agg", kAggregate, 1, 1, false, "array_agg", TypeKind::kList},
    {"array_append", kScalar, 2, 2, false,
     "(CASE WHEN kdb_few($1, 8) THEN list_append($1, $2) END)", TypeKind::kList,
     ArrayArgument::kFirst},
    {"array_cat", kScalar, 2, 2, false,
     "(CASE WHEN coalesce($1, $2) IS NOT NULL AND kdb_few($1, 8) THEN list_concat($1, $2) END)",
     TypeKind::kList, ArrayArgument::kBoth},
    {"array_concat", kScalar, 2, 2, false,
     "(CASE WHEN coalesce($1, $2) IS NOT NULL AND kdb_few($1, 8) THEN list_concat($1, $2) END)",
     TypeKind::kList, ArrayArgument::kBoth},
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
    {"avg", kAggregate, 1, 1, true, "avg"},
    {"bit_and", kAggregate, 1, 1, false, "bit_and", kOfArgument},
    {"bit_or", kAggregate, 1, 1, false, "bit_or", kOfArgument},
    {"bit_xor", kAggregate, 1, 1, false, "bit_xor", kOfArgument},
    {"bool_and", kAggregate, 1, 1, false, "bool_and", TypeKind::kBoolean},
    {"bool_or", kAggregate, 1, 1, false, "bool_or", TypeKind::kBoolean},
    {"cardinality", kScalar, 1, 1, false, "CAST(len($1) AS INTEGER)", TypeKind::kInt,
     ArrayArgument::kCounted},
    {"cbrt", kScalar, 1, 1, true, "cbrt"},
    {"ceil", kScalar, 1, 1, true, "ceil"},
    {"ceiling", kScalar, 1, 1, true, "ceil"},
    {"coalesce", kScalar, 1, -1, true, "coalesce", kOfAllArguments},
    {"corr", kAggregate, 2, 2, false, "corr", TypeKind::kDouble},
    {"cos", kScalar, 1, 1, true, "cos"},
    {"cosh", kScalar, 1, 1, true, "cosh"},
    {"cosine_distance", kScalar, 2, 2, true, ""},
    {"count", kAggregate, 0, 1, true, "count"},
    {"covar_pop", kAggregate, 2, 2, false, "covar_pop", TypeKind::kDouble},
    {"covar_samp", kAggregate, 2, 2, false, "covar_samp", TypeKind::kDouble},
    {"cume_dist", kWindow, 0, 0, false, "cume_dist", TypeKind::kDouble},
    {"date", kScalar, 1, 1, true, "CAST($1 AS DATE)"},
    {"date_bin", kScalar, 2, 3, false,
     "time_bucket(CAST($1 AS INTERVAL), CAST($2 AS TIMESTAMP), CAST($3 AS TIMESTAMP))",
     TypeKind::kTimestamp},
    {"date_part", kScalar, 2, 2, true, kDatePart},
    {"dense_rank", kWindow, 0, 0, false, "dense_rank", TypeKind::kBigInt},
    {"dot_distance", kScalar, 2, 2, true, ""},
    {"ends_with", kScalar, 2, 2, true, "ends_with"},
    {"every", kAggregate, 1, 1, false, "bool_and", TypeKind::kBoolean},
    {"extract", kScalar, 2, 2, true, kDatePart},
    {"first_value", kWindow, 1, 1, false, "first_value", kOfArgument},
    {"floor", kScalar, 1, 1, true, "floor"},
    {"gen_random_uuid", kScalar, 0, 0, true, "gen_random_uuid"},
    {"generate_series", kTable, 2, 3, false, "generate_series"},
    {"greatest", kScalar, 1, -1, true, "greatest", kOfAllArguments},
    {"grouping", kAggregate, 1, -1, false, "grouping", TypeKind::kBigInt},
    {"isnan", kScalar, 1, 1, true, "isnan(CAST($1 AS DOUBLE))"},
    {"json_agg", kAggregate, 1, 1, false, "('[' || string_agg($1, ',') || ']')"},
    {"json_object_agg", kAggregate, 2, 2, false,
     "('{' || string_agg($1 || ':' || $2, ',') || '}')"},
    {"jsonb_agg", kAggregate, 1, 1, false, "('[' || string_agg($1, ',') || ']')"},
    {"jsonb_object_agg", kAggregate, 2, 2, false,
     "('{' || string_agg($1 || ':' || $2, ',') || '}')"},
    {"l2_distance", kScalar, 2, 2, true, ""},
    {"lag", kWindow, 1, 3, false, "lag", kOfArgument, {}, {1, TypeKind::kInt}},
    {"last_value", kWindow, 1, 1, false, "last_value", kOfArgument},
    {"lead", kWindow, 1, 3, false, "lead", kOfArgument, {}, {1, TypeKind::kInt}},
    {"least", kScalar, 1, -1, true, "least", kOfAllArguments},
    {"left", kScalar, 2, 2, true, "left"},
    {"ln", kScalar, 1, 1, true, "ln"},
    {"log10", kScalar, 1, 1, true, "log10"},
    {"log2", kScalar, 1, 1, true, "log2"},
    {"lower", kScalar, 1, 1, true, "lower"},
    {"make_array", kScalar, 0, -1, false, "list_value", TypeKind::kList},
    {"max", kAggregate, 1, 1, true, "max", kOfArgument},
    {"md5", kScalar, 1, 1, false, "md5(kdb_bounded($1))", TypeKind::kText},
    {"median", kAggregate, 1, 1, false, "median"},
    {"min", kAggregate, 1, 1, true, "min", kOfArgument},
    {"mod", kScalar, 2, 2, true, ""},
    {"mode", kAggregate, 0, 1, false, "mode", kOfArgument},
    {"nth_value", kWindow, 2, 2, false, "nth_value", kOfArgument, {}, {1, TypeKind::kInt}},
    {"ntile", kWindow, 1, 1, false, "ntile", TypeKind::kBigInt, {}, {0, TypeKind::kInt}},
    {"nullif", kScalar, 2, 2, true, "nullif", kOfAllArguments},
    {"nvl", kScalar, 2, 2, true, "coalesce", kOfAllArguments},
    {"percent_rank", kWindow, 0, 0, false, "percent_rank", TypeKind::kDouble},
    {"percentile_cont", kAggregate, 1, 1, false, "percentile_cont", {}, {}, {0, TypeKind::kDouble}},
    {"percentile_disc",
     kAggregate,
     1,
     1,
     false,
     "percentile_disc",
     kOfArgument,
     {},
     {0, TypeKind::kDouble}},
    {"pi", kScalar, 0, 0, true, "pi"},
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
    {"regexp_split_to_table", kTable, 2, 3, false, "unnest($1)", TypeKind::kText},
    {"regexp_substr", kScalar, 2, 6, true, ""},
    {"regr_avgx", kAggregate, 2, 2, false, "regr_avgx", TypeKind::kDouble},
    {"regr_avgy", kAggregate, 2, 2, false, "regr_avgy", TypeKind::kDouble},
    {"regr_count", kAggregate, 2, 2, false,
     "count(CASE WHEN $1 IS NOT NULL AND $2 IS NOT NULL THEN row($1, $2) END)", TypeKind::kBigInt},
    {"regr_intercept", kAggregate, 2, 2, false, "regr_intercept", TypeKind::kDouble},
    {"regr_r2", kAggregate, 2, 2, false, "regr_r2", TypeKind::kDouble},
    {"regr_slope", kAggregate, 2, 2, false, "regr_slope", TypeKind::kDouble},
    {"regr_sxx", kAggregate, 2, 2, false, "regr_sxx", TypeKind::kDouble},
    {"regr_sxy", kAggregate, 2, 2, false, "regr_sxy", TypeKind::kDouble},
    {"regr_syy", kAggregate, 2, 2, false, "regr_syy", TypeKind::kDouble},
    {"right", kScalar, 2, 2, true, "right"},
    {"row_number", kWindow, 0, 0, false, "row_number", TypeKind::kBigInt},
    {"sha256", kScalar, 1, 1, false, "unhex(sha256(kdb_bounded($1)))", TypeKind::kBytes},
    {"sign", kScalar, 1, 1, true, "CAST(sign($1) AS DOUBLE)"},
    {"sin", kScalar, 1, 1, true, "sin"},
    {"sinh", kScalar, 1, 1, true, "sinh"},
    {"sqrt", kScalar, 1, 1, true, "sqrt"},
    {"starts_with", kScalar, 2, 2, true, "starts_with"},
    {"stddev", kAggregate, 1, 1, false, "stddev_samp", TypeKind::kDouble},
    {"stddev_pop", kAggregate, 1, 1, false, "stddev_pop", TypeKind::kDouble},
    {"stddev_samp", kAggregate, 1, 1, false, "stddev_samp", TypeKind::kDouble},
    {"string_agg", kAggregate, 2, 2, false, "string_agg", TypeKind::kText},
    {"string_to_array", kScalar, 2, 2, false,
     "(CASE WHEN $1 IS NULL THEN NULL WHEN $1 = '' THEN CAST([] AS VARCHAR[]) WHEN $2 = '' "
     "THEN [$1] ELSE string_split(kdb_late($1), kdb_delimiter(coalesce($2, ''))) END)",
     TypeKind::kList},
    {"string_to_table", kTable, 2, 2, false,
     "unnest(CASE WHEN $1 IS NULL THEN NULL WHEN $1 = '' THEN CAST([] AS VARCHAR[]) WHEN $2 = '' "
     "THEN [$1] ELSE "
     "string_split(kdb_late($1), kdb_delimiter(coalesce($2, ''))) END)",
     TypeKind::kText},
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
    {"unnest", kTable, 1, 1, false, "unnest", {}, ArrayArgument::kFirst},
    {"uuid", kScalar, 0, 0, true, "CAST(gen_random_uuid() AS VARCHAR)"},
    {"var", kAggregate, 1, 1, false, "var_samp", TypeKind::kDouble},
    {"var_pop", kAggregate, 1, 1, false, "var_pop", TypeKind::kDouble},
    {"var_samp", kAggregate, 1, 1, false, "var_samp", TypeKind::kDouble},
    {"variance", kAggregate, 1, 1, false, "var_samp", TypeKind::kDouble},
    {"vector_search", kTable, 3, 4, false, ""},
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

static_assert(std::ranges::is_sorted(kFunctions, {}, &FunctionInfo::name));

const FunctionInfo* FindIn(std::span<const FunctionInfo> sorted, std::string_view name) {
  const auto found = std::ranges::lower_bound(sorted, name, {}, &FunctionInfo::name);
  return found != sorted.end() && found->name == name ? &*found : nullptr;
}

// The functions that have overloads and no row above, sorted by name.
std::span<const FunctionInfo> OnlyOverloaded() {
  static const std::vector<FunctionInfo> functions = [] {
    std::vector<FunctionInfo> found;
    ForEachOverload([&](const Overload& o) {
      if (IsOperatorName(o.name) || FindIn(kFunctions, o.name) != nullptr) return;
      const auto at = std::ranges::lower_bound(found, o.name, {}, &FunctionInfo::name);
      if (at == found.end() || at->name != o.name) {
        found.insert(at, {o.name, kScalar, o.min_args(), o.max_args(), true, ""});
        return;
      }
      at->min_args = std::min(at->min_args, o.min_args());
      if (at->max_args >= 0 && (o.max_args() < 0 || o.max_args() > at->max_args)) {
        at->max_args = o.max_args();
      }
    });
    found.shrink_to_fit();
    return found;
  }();
  return functions;
}

}  // namespace

ResultRule ResultRuleOf(std::string_view lower_name) {
  const FunctionInfo* const function = FindFunction(lower_name);
  return function == nullptr ? ResultRule() : function->result;
}

const FunctionInfo* FindFunction(std::string_view lower_name) {
  const FunctionInfo* const listed = FindIn(kFunctions, lower_name);
  return listed != nullptr ? listed : FindIn(OnlyOverloaded(), lower_name);
}

std::vector<FunctionInfo> AllFunctions() {
  std::vector<FunctionInfo> all;
  std::ranges::merge(kFunctions, OnlyOverloaded(), std::back_inserter(all), {}, &FunctionInfo::name,
                     &FunctionInfo::name);
  return all;
}

std::string_view DuckdbSpelling(const FunctionInfo& function, int args) {
  for (const ByCount& by_count : kByCount) {
    if (by_count.args == args && by_count.name == function.name) return by_count.duckdb;
  }
  return function.duckdb;
}

}  // namespace kalamdb::expr
