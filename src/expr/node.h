// What the nodes of this room share: the base of everything that has operands, and how operands are
// read. For src/expr and the writer of DuckDB's SQL.
#pragma once

#include <algorithm>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "expr/expr.h"
#include "types/convert.h"
#include "types/type_marks.h"

namespace kalamdb::expr {

// A node with operands: kCall, kCast, kCase. Only this room makes them, and it makes no others.
class Operation : public Expr {
 public:
  // The same operation over other operands of the same types; picks the fast form anew.
  [[nodiscard]] virtual ExprPtr WithArgs(std::vector<ExprPtr> args) const = 0;
  // What WithArgs costs beyond the nodes that it makes, in units of the WorkMeter.
  [[nodiscard]] virtual uint64_t UnitsOfWithArgs(const std::vector<ExprPtr>& /*args*/) const {
    return 0;
  }
  // Whether evaluation may skip the operands after the first. An error in such an operand must not
  // be raised before the operand is needed.
  [[nodiscard]] virtual bool lazy() const { return false; }

 protected:
  Operation(Node node, std::string_view name, DataType type, std::vector<ExprPtr> args) {
    node_ = node;
    name_ = name;
    type_ = type;
    args_ = std::move(args);
    int deepest = 0;
    for (const ExprPtr& arg : args_) {
      size_ += arg->size();
      bytes_ += arg->bytes();
      volatility_ = std::max(volatility_, arg->volatility());
      uses_columns_ = uses_columns_ || arg->uses_columns();
      deepest = std::max(deepest, arg->depth());
    }
    depth_ = deepest + 1;
  }
  [[nodiscard]] const Expr& arg(size_t i) const { return *args_[i]; }
  // Evaluates an operand and charges `frame` for reading its bytes. Returns NULL on failure.
  Datum Read(size_t i, EvalFrame& frame) const {
    const Datum d = args_[i]->Eval(frame);
    if (d.has_bytes() && !frame.Spend(d.s.size)) return Datum::Null(d.kind);
    return d;
  }
  [[nodiscard]] Datum Null() const { return Datum::Null(type_.kind); }
  Datum Fail(EvalFrame& frame, std::string_view message, Reason reason = Reason::kNone) const {
    frame.Fail(ExecutionError(message, reason));
    return Null();
  }
};

inline Status TextTooLong() { return LimitExceeded("requested length too large"); }
// Charges `frame` for `bytes` more of computed text and checks the limits of expr.h. Returns false
// and fails `frame` when the text is not allowed.
bool MayMake(EvalFrame& frame, size_t bytes);
// The checks of MayMake, without the charge. A function that builds its result outside of the arena
// calls it while the result grows.
bool MayGrowTo(EvalFrame& frame, size_t bytes);
// Appends `text` as a JSON string if MayGrowTo allows that. Escapes can take six bytes.
bool AppendJsonStringWithin(EvalFrame& frame, std::string* out, std::string_view text);
// Pays for comparing two values that are not NULL. A comparison reads no further than the shorter.
inline bool MayCompare(EvalFrame& frame, const Datum& a, const Datum& b) {
  return !a.has_bytes() || !b.has_bytes() || frame.Spend(std::min(a.s.size, b.s.size));
}

// A literal or parameter of text: it has no type of its own and takes that of its surroundings.
inline bool IsUntyped(const Expr& e) {
  return (e.node() == Node::kConstant || e.node() == Node::kParam) &&
         e.type() == DataType::Of(TypeKind::kText);
}
inline bool IsBareNull(const Expr& e) { return e.type().kind == TypeKind::kNull; }
inline bool IsConstant(const Expr& e) { return e.node() == Node::kConstant; }
// What it costs to compile or parse a text, in units of the WorkMeter.
inline uint64_t UnitsToPrepare(const Datum& d) {
  return IsTextual(d.kind) && !d.null ? 16 * d.s.size : 0;
}
// The same for one row, where folding has left `operand` as it is. A text from the row costs only
// its bytes: an index has a budget by the size of the row, and stored rows must keep within it.
inline uint64_t UnitsToPrepareAgain(const Expr& operand, const Datum& value) {
  return operand.uses_columns() ? 0 : UnitsToPrepare(value);
}
inline ExprPtr NullOf(const DataType& type) {
  return MakeConstant(Value(Datum::Null(type.kind)), type);
}

// "operator does not exist: TEXT + INT": as PostgreSQL says it.
Status NoOperator(std::string_view name, std::span<const ExprPtr> args);
Status WrongArgumentCount(std::string_view name, size_t count);
// Whether a node over `args` would be within kMaxDepth and kMaxSize.
Status CheckSize(std::span<const ExprPtr> args);

// The shortest decimal that reads back as the double; false beyond 38 digits, for NaN and
// infinities.
bool ShortestDecimal(double v, Datum* out);
// The same for any finite number: it is digits / 10^scale.
struct DecimalDigits {
  Int128 digits = 0;
  int scale = 0;
};
DecimalDigits ShortestDigits(double v);

// --- Constructors of the families, one file each. Operands are complete; names are canonical.
Result<ExprPtr> MakeLogic(std::string_view name, std::vector<ExprPtr> args);  // and, or, not
Result<ExprPtr> MakeIs(std::string_view name, std::vector<ExprPtr> args);     // is null, ...
Result<ExprPtr> MakeComparison(std::string_view name,
                               std::vector<ExprPtr> args);  // =, <, is distinct
Result<ExprPtr> MakeIn(std::vector<ExprPtr> args);
Result<ExprPtr> MakeBetween(std::vector<ExprPtr> args);
// `name`: "= any", "< any", ...; the array is a text like {1,2}.
Result<ExprPtr> MakeAny(std::string_view name, std::vector<ExprPtr> args);
Result<ExprPtr> MakeTimeZone(std::string_view name, std::vector<ExprPtr> args);
Result<ExprPtr> MakeArithmetic(std::string_view name, std::vector<ExprPtr> args);
Result<ExprPtr> MakeConditional(std::string_view name, std::vector<ExprPtr> args);  // coalesce, ...
Result<ExprPtr> MakeLike(std::string_view name, std::vector<ExprPtr> args);
Result<ExprPtr> MakeRegex(std::string_view name,
                          std::vector<ExprPtr> args);  // ~ family, similar to
// The REGEXP_ functions, and SUBSTRING(text FROM pattern).
bool IsRegexCall(std::string_view name, std::span<const ExprPtr> args);
Result<ExprPtr> MakeRegexFunction(std::string_view name,
                                  std::vector<ExprPtr> args);  // of such a call
Result<ExprPtr> MakeDistance(std::string_view name, std::vector<ExprPtr> args);
Result<ExprPtr> MakeFunction(std::string_view name, std::vector<ExprPtr> args);

// Brings two operands of a comparison to comparable types. `equality`: only equality is asked for.
Status UnifyForComparison(std::string_view name, bool equality, ExprPtr* a, ExprPtr* b);
// Brings operands to one type (CASE, COALESCE, GREATEST, IN a VALUES list). `what` names the
// construct.
Result<DataType> UnifyResults(std::string_view what, std::span<ExprPtr*> operands);
// The type as which an untyped text is read beside a value of the type `beside`. A DECIMAL gets
// more places if the text needs them, and for a literal also more digits before the point.
DataType TypeOfText(const Expr& text, DataType beside);
// The same in a product. Scales add up there, so the text gets only the places that it needs.
DataType TypeOfFactor(const Expr& text, const DataType& beside);
// The common type of two numeric types.
DataType PromoteNumeric(const DataType& a, const DataType& b);
// The result type of CASE and similar constructs for two numeric types. Unlike in arithmetic, a
// FLOAT stays a FLOAT beside integers and decimals.
DataType CommonNumeric(const DataType& a, const DataType& b);

}  // namespace kalamdb::expr
