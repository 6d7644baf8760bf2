// The functions of ours that SQL for DuckDB may call: their names, and how a call is written. They
// read our rows, generate ids, guard DuckDB's functions, and compute whatever has to mean exactly
// what the row engine means. The room `analytics` implements them.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "types/data_type.h"

namespace kalamdb::analytics {

// kdb_scan(n): a table function with the rows of the n-th ScanSource of a statement.
inline constexpr std::string_view kScanFunction = "kdb_scan";
// kdb_listed(n, _seq): whether _seq is in the n-th list of the run.
inline constexpr std::string_view kListedFunction = "kdb_listed";

inline constexpr std::string_view kSnowflakeIdFunction = "kdb_snowflake_id";
inline constexpr std::string_view kUuidV7Function = "kdb_uuid_v7";
inline constexpr std::string_view kUlidFunction = "kdb_ulid";
// kdb_nonzero(x): x, or the error "division by zero".
inline constexpr std::string_view kNonZeroFunction = "kdb_nonzero";
// + - * / of two FLOATs or two DOUBLEs, with the errors of leaving the range.
inline constexpr std::string_view kAddFunction = "kdb_add";
inline constexpr std::string_view kSubtractFunction = "kdb_subtract";
inline constexpr std::string_view kMultiplyFunction = "kdb_multiply";
inline constexpr std::string_view kDivideFunction = "kdb_divide";
// kdb_interval(text): the INTERVAL that ParseInterval reads.
inline constexpr std::string_view kIntervalFunction = "kdb_interval";
// INTERVAL * DOUBLE, INTERVAL / DOUBLE, TIMESTAMP + INTERVAL, TIMESTAMP - INTERVAL, and the last
// two for a DATE. A DATE is not cast to a timestamp first, which could be out of range even when
// the interval is NULL.
inline constexpr std::string_view kMultiplyIntervalFunction = "kdb_multiply_interval";
inline constexpr std::string_view kDivideIntervalFunction = "kdb_divide_interval";
inline constexpr std::string_view kLaterFunction = "kdb_later";
inline constexpr std::string_view kEarlierFunction = "kdb_earlier";
inline constexpr std::string_view kLaterThanDateFunction = "kdb_later_than_date";
inline constexpr std::string_view kEarlierThanDateFunction = "kdb_earlier_than_date";
// kdb_average(sum of decimals, count): the quotient as text at the scale of AverageType,
// rounded half away from zero.
inline constexpr std::string_view kAverageFunction = "kdb_average";

// kdb_bounded(text): the text, or an error if the texts of one vector are longer in total than
// DuckDB's own functions can process in half a second.
inline constexpr std::string_view kBoundedFunction = "kdb_bounded";
inline constexpr std::string_view kBoundedBytesFunction = "kdb_bounded_bytes";  // of BLOBs
// kdb_late(text): the same, but never evaluated before the statement runs. DuckDB folds constants
// during planning, where an array takes a hundred bytes per element and no limit applies.
inline constexpr std::string_view kLateFunction = "kdb_late";
// kdb_few(array, weight): true, or an error where the arrays of a vector have too many elements for
// a function that needs `weight` times 4 nanoseconds for each.
inline constexpr std::string_view kFewFunction = "kdb_few";
// Writes that call.
std::string HasFewElements(std::string_view array, int weight);
// kdb_delimiter(text): the text, or an error if it is too long to be searched for. DuckDB's search
// takes the product of both lengths.
inline constexpr std::string_view kDelimiterFunction = "kdb_delimiter";
// kdb_steps(double): true, or an error if the series of one vector have too many steps in total.
inline constexpr std::string_view kStepsFunction = "kdb_steps";

// kdb_position(): a BIGINT that rises with each row of a run that asks for it.
inline constexpr std::string_view kPositionFunction = "kdb_position";

// kdb_keep(weight): true for each row whose value an aggregate keeps `weight` times; an error when
// one run keeps too many values.
inline constexpr std::string_view kKeepFunction = "kdb_keep";

// Prepares an argument for one of our functions that accept any type. DuckDB gives a bare parameter
// ($1) no type there, and invalidates its database when it must keep such a value. So the parameter
// is passed as text.
std::string ForAnything(std::string_view sql);

// An EMBEDDING(n) comes to our functions in a struct, whose only field has this name followed by n.
inline constexpr std::string_view kEmbeddingField = "kdb_embedding_";

// kdb_call_...('name', args): one function for each type of result, the name is a constant. Behind
// a colon stand the positions of arguments that are JSON or arrays of it, behind a second one those
// that are constants: 'to_json:0', 'similar to::1'. Before the colons, kMarksFollow may stand, and
// one digit for each argument: its TypeMark.
struct CallFunction {
  TypeKind result;
  const char* function;
};
std::span<const CallFunction> CallFunctions();
inline constexpr char kMarksFollow = ';';

// SQL that does what expr::MakeCall(name, args) does; `name` is one that the table of functions or
// the operators have, `type` what it returns. DECIMAL comes as text with a cast around it.
// `json_args`: positions of arguments that are JSON, which DuckDB takes for text. `constant_args`:
// positions of those that are the same for all rows and hold no subquery.
std::string EvaluatedCall(std::string_view name, const std::vector<std::string>& args,
                          const DataType& type, const std::vector<size_t>& json_args = {},
                          const std::vector<size_t>& constant_args = {});

// The function that does what expr::MakeCast to a type without parameters does; null for other
// types.
struct EvaluatedCast {
  TypeKind to;
  bool try_cast;
  const char* function;
};
std::span<const EvaluatedCast> EvaluatedCasts();
const EvaluatedCast* FindEvaluatedCast(TypeKind to, bool try_cast);

}  // namespace kalamdb::analytics
