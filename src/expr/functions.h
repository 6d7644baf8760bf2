// The one table of functions: what is allowed at all, what the row engine has, what DuckDB calls
// it.
#pragma once

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "types/data_type.h"

namespace kalamdb::expr {

// What a result depends on beside the arguments. Each level includes those before it.
enum class Volatility : unsigned char {
  kImmutable,
  kPerCaller,     // CURRENT_USER
  kPerStatement,  // NOW()
  kPerRow,        // RANDOM(), ids, sequences: each evaluation gives another result
};
// Of a call with so many arguments, in both engines.
Volatility VolatilityOf(std::string_view lower_name, size_t args);
// Whether a call moves a sequence, and so must be made exactly as often as the statement says.
inline bool ChangesSequence(std::string_view lower_name) {
  return lower_name == "nextval" || lower_name == "setval";
}

enum class FunctionKind : unsigned char { kScalar, kAggregate, kWindow, kTable };

// Which argument of a function must be an array, and so may not be a text. A literal is left to
// DuckDB, except with kCounted: DuckDB would count the characters of that first argument.
// With kFirst and kSecond, the other of two arguments is an element.
enum class ArrayArgument : uint8_t { kNone, kFirst, kSecond, kBoth, kCounted };

// An argument that always has one type, for a function without overloads.
struct TypedArgument {
  uint8_t position = 0;             // from 0
  TypeKind kind = TypeKind::kNull;  // kNull: there is no such argument
};

// What the analytical engine knows of a function's result before it runs. The row engine's
// overloads state their own (FixedResult).
struct ResultRule {
  // kAllArguments: the arguments are first brought to one type.
  enum class From : uint8_t { kNothing, kFirstArgument, kAllArguments };

  constexpr ResultRule() = default;
  constexpr ResultRule(TypeKind fixed) : kind(fixed) {}  // NOLINT(google-explicit-constructor)
  constexpr ResultRule(From source) : from(source) {}    // NOLINT(google-explicit-constructor)

  [[nodiscard]] bool of_argument() const { return from != From::kNothing; }
  [[nodiscard]] bool unifies() const { return from == From::kAllArguments; }
  [[nodiscard]] std::optional<DataType> type() const {
    return kind == TypeKind::kNull ? std::nullopt : std::optional(DataType::Of(kind));
  }

  TypeKind kind = TypeKind::kNull;  // kNull: it is not always the same
  From from = From::kNothing;
};

struct FunctionInfo {
  std::string_view name;  // lower case, as SQL spells it
  FunctionKind kind;
  int min_args;
  int max_args;     // -1: any number
  bool row_engine;  // whether expr::MakeCall has it (scalars) or the row engine's aggregates do
  // DuckDB's spelling: a plain name, or a template in which $1..$9 stand for the arguments and $*
  // for all of them joined by commas, e.g. "(instr($1, $2))". Empty: DuckDB calls our own code
  // if `row_engine` is set, and otherwise lacks the function.
  std::string_view duckdb;
  ResultRule result = {};
  ArrayArgument array = ArrayArgument::kNone;
  TypedArgument typed = {};

  [[nodiscard]] bool TakesCount(size_t args) const {
    return std::cmp_greater_equal(args, min_args) &&
           (max_args < 0 || std::cmp_less_equal(args, max_args));
  }
  // In a call with an array and one element, the position of the array.
  [[nodiscard]] std::optional<size_t> ArrayBesideElement(size_t args) const {
    if (args != 2 || (array != ArrayArgument::kFirst && array != ArrayArgument::kSecond))
      return std::nullopt;
    return array == ArrayArgument::kFirst ? 0 : 1;
  }
};

// DuckDB's spelling for a call with `args` arguments: FunctionInfo::duckdb, unless the number of
// arguments decides. Spellings rely on DuckDB's setting integer_division = true. Empty: not
// available there; where row_engine is set, a function of DuckDB that runs the row engine's own
// expression can take its place.
std::string_view DuckdbSpelling(const FunctionInfo& function, int args);

// The result type of a function or operator of the row engine; nothing when the type depends on the
// arguments.
std::optional<DataType> FixedResult(std::string_view name);

// The type that a function with `count` arguments always wants as `argument` (from 0), if that is
// BYTES, a number or BOOLEAN.
std::optional<DataType> FixedArgument(std::string_view name, size_t count, size_t argument);

// Whether `name` is a REGEXP_ function that takes a number as `argument` (from 0) of `count`.
bool RegexTakesNumber(std::string_view name, size_t count, size_t argument);

// Functions and operators that take JSON out of JSON.
bool TakesJson(std::string_view name);

// Null: no such function; the text of the error is "Invalid function 'x'."
const FunctionInfo* FindFunction(std::string_view lower_name);
ResultRule ResultRuleOf(std::string_view lower_name);
std::vector<FunctionInfo> AllFunctions();  // sorted by name

}  // namespace kalamdb::expr
