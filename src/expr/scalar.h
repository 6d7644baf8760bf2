// How scalar functions are written: plain C++ functions over Datums, listed with their signatures.
//
// The bytes of the arguments are paid for before a function is called, those of its result when
// they are made (Allocate, Copy). A function whose work or memory can grow faster than both asks
// for more while it goes on: frame.Spend.
// The lists of all topics together are what MakeFunction chooses from. An entry in one of them is
// all that a new function needs (function_table.cc). Private to src/expr.
#pragma once

#include <array>
#include <span>
#include <string_view>
#include <utility>

#include "expr/node.h"

namespace kalamdb::expr {

// What a function sees besides its arguments.
struct ScalarCall {
  EvalFrame& frame;
  const DataType& type;  // of the result

  [[nodiscard]] Datum Null() const { return Datum::Null(type.kind); }
  Datum Fail(std::string_view message, Reason reason = Reason::kNone) const {
    frame.Fail(ExecutionError(message, reason));
    return Null();
  }
  Datum TooLong() const {
    frame.Fail(TextTooLong());
    return Null();
  }
  // Allocates `bytes` for the result. Returns null and fails `frame` when a limit is exceeded.
  [[nodiscard]] char* Allocate(size_t bytes) const {
    return MayMake(frame, bytes) ? frame.arena->Allocate(bytes) : nullptr;
  }
  // Text or bytes of the result's kind, copied into the arena.
  [[nodiscard]] Datum Copy(std::string_view bytes) const {
    char* const out = Allocate(bytes.size());
    if (out == nullptr) return Null();
    std::copy(bytes.begin(), bytes.end(), out);
    return View({out, bytes.size()});
  }
  // Bytes of an argument, which live as long as it.
  [[nodiscard]] Datum View(std::string_view bytes) const { return Datum::Bytes(type.kind, bytes); }
  [[nodiscard]] Datum Int(int64_t v) const { return Datum::Int(type.kind, v); }
  [[nodiscard]] Datum Real(double v) const { return Datum::Real(type.kind, v); }
};

// As PostgreSQL prints a value, which is not how it casts a boolean.
inline void AppendPrinted(std::string* out, const Datum& d) {
  if (d.kind == TypeKind::kBoolean) {
    out->push_back(d.b ? 't' : 'f');
  } else {
    AppendText(out, d);
  }
}

using Args = std::span<const Datum>;
using ScalarFn = Datum (*)(const ScalarCall& call, Args args);

// Flags that tell the evaluator how to call an overload.
enum ScalarTraits : unsigned char {
  kPlain = 0,
  kTakesNull = 1,  // sees NULL arguments; otherwise a NULL argument gives NULL
  // As the levels of Volatility.
  kPerCaller = 2,
  kPerStatement = 4,
  kPerRow = 8,
};

// Letters of `params`, one an argument; a '*' at the end repeats the last, also zero times.
//   t text (other values are cast to it)    b bytes
//   i, l integer (comes as it is); a parameter there is described as INT, or as BIGINT
//   d any number (comes as it is)           f FLOAT or DOUBLE    m DECIMAL    o boolean
//   s TIMESTAMP or DATETIME (DATE is cast)  D date     T time    u UUID
//   j JSON or other text (comes as it is)   p integer or text, a step of a JSON path
//   e EMBEDDING or text                     a anything      x text that is no literal
//   v TSVECTOR                              q TSQUERY
//   z anything; an instant with a zone comes as a DATETIME
// `result`: t b o D T u v q as above; j JSON; i INT, l BIGINT, d DOUBLE, f FLOAT, s TIMESTAMP, z
// one WITH TIME ZONE; a digit: the type of that argument; '?': result_type tells.
struct Overload {
  std::string_view name;
  std::string_view params;
  char result;
  unsigned char traits;
  ScalarFn fn;
  DataType (*result_type)(std::span<const ExprPtr> args) = nullptr;

  [[nodiscard]] bool repeats() const { return params.ends_with('*'); }
  [[nodiscard]] int min_args() const {
    return static_cast<int>(params.size()) - (repeats() ? 2 : 0);
  }
  [[nodiscard]] int max_args() const { return repeats() ? -1 : min_args(); }  // -1: any number
  [[nodiscard]] bool Takes(size_t count) const {
    return repeats() ? std::cmp_greater_equal(count, min_args())
                     : std::cmp_equal(count, min_args());
  }
};

std::span<const Overload> TextFunctions();
std::span<const Overload> PaddingFunctions();
std::span<const Overload> EncodingFunctions();
std::span<const Overload> MathFunctions();
std::span<const Overload> TimeFunctions();
std::span<const Overload> JsonFunctions();
std::span<const Overload> JsonBuildFunctions();
std::span<const Overload> ContextFunctions();
std::span<const Overload> FullTextFunctions();

inline auto OverloadLists() {
  return std::array{TextFunctions(),      PaddingFunctions(), EncodingFunctions(),
                    MathFunctions(),      TimeFunctions(),    JsonFunctions(),
                    JsonBuildFunctions(), ContextFunctions(), FullTextFunctions()};
}

template <typename Visit>
void ForEachOverload(Visit visit) {
  for (const std::span<const Overload> list : OverloadLists()) {
    for (const Overload& overload : list) visit(overload);
  }
}

// Operators, and overloads that only our own code calls, do not begin like an identifier.
inline bool IsOperatorName(std::string_view name) {
  return !name.empty() && !(name[0] >= 'a' && name[0] <= 'z') && name[0] != '_';
}

}  // namespace kalamdb::expr
