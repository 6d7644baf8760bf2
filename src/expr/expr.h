// Bound scalar expressions and their evaluation: WHERE, SET, VALUES, DEFAULT, live filters.
//
// An Expr is immutable and typed: every name is resolved to a column ordinal, every function and
// operator to one implementation, every implicit cast is a node. Built with the Make* functions,
// shared freely between threads, evaluated with a frame of its own by each. Three-valued logic as
// in PostgreSQL.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/id_source.h"
#include "base/ids.h"
#include "base/work_meter.h"
#include "expr/functions.h"
#include "types/datum.h"

namespace kalamdb::expr {

// Where column values come from: an encoded row, a row being inserted, a system table's row.
class ColumnSource {
 public:
  virtual ~ColumnSource() = default;
  // `ordinal` counts in the table's current schema. The Datum is valid until the source moves on.
  [[nodiscard]] virtual Datum Column(size_t ordinal) const = 0;
};

// A row given as values by ordinal. Ordinals past the last value read as NULL.
class DatumRow final : public ColumnSource {
 public:
  explicit DatumRow(std::span<const Datum> cells = {}) : cells_(cells) {}
  void Set(std::span<const Datum> cells) { cells_ = cells; }
  [[nodiscard]] Datum Column(size_t ordinal) const override {
    return ordinal < cells_.size() ? cells_[ordinal] : Datum::Null();
  }

 private:
  std::span<const Datum> cells_;
};

// Evaluation state for expressions that a higher room defines. Only they know its concrete type.
class EvalContext {
 public:
  virtual ~EvalContext() = default;
};

class SequenceSource;

// One evaluation. Not shared between threads.
struct EvalFrame {
  const ColumnSource* row = nullptr;       // null where no column may occur
  const ColumnSource* excluded = nullptr;  // the proposed row of ON CONFLICT DO UPDATE: EXCLUDED.c
  std::span<const Value> params;           // $1 is params[0]
  std::string_view user;                   // CURRENT_USER
  Role role = Role::kAnonymous;            // CURRENT_ROLE
  int64_t now_micros = 0;                  // NOW(): fixed for the statement
  IdSource* ids = nullptr;                 // SNOWFLAKE_ID(), UUID_V7(), ULID(), GEN_RANDOM_UUID()
  Arena* arena = nullptr;                  // computed bytes; required
  WorkMeter* work = nullptr;               // what the evaluation may cost; null: no bound
  EvalContext* context = nullptr;          // for Node::kLookUp
  const SequenceSource* sequences = nullptr;  // null on threads that others wait for
  const Datum* operand = nullptr;             // of the innermost MakeWithOperand
  Status error;                               // the first failure; evaluation then returns NULL
  void Fail(Status status) {
    if (error.ok()) error = std::move(status);
  }
  // Charges `units` of work (base/work_meter.h). Returns false and sets `error` when the meter
  // refuses.
  [[nodiscard]] bool Spend(uint64_t units) {
    if (work == nullptr || work->Spend(units)) return true;
    Fail(work->status());
    return false;
  }
};

enum class Node : uint8_t {
  kConstant,
  kParam,  // $n whose type was taken from the values of the request
  kColumn,
  kExcluded,  // EXCLUDED.column
  kCall,      // function or operator: name() is "=", "and", "not", "in", "like", "upper", ...
  kCast,
  kCase,
  kLookUp,  // whether another table has a row: made by src/scan, without args()
};

class Expr;
using ExprPtr = std::shared_ptr<const Expr>;

class Expr {
 public:
  virtual ~Expr() = default;
  // Returns NULL and sets frame.error on failure (overflow, division by zero, bad cast).
  virtual Datum Eval(EvalFrame& frame) const = 0;

  [[nodiscard]] Node node() const { return node_; }
  [[nodiscard]] const DataType& type() const { return type_; }
  // kCall: canonical lower-case name. Comparison operators are "=", "<>", "<", "<=", ">", ">=".
  [[nodiscard]] std::string_view name() const { return name_; }
  // Operands. kCast: one. kCase: when, then, ..., else (always present).
  [[nodiscard]] const std::vector<ExprPtr>& args() const { return args_; }
  // kColumn, kExcluded: ordinal. kParam: 0-based index.
  [[nodiscard]] size_t index() const { return index_; }
  // kParam: see PlacesOfValue.
  [[nodiscard]] virtual uint8_t places() const { return 0; }
  // A kParam that a client wrote. If it is a DOUBLE, it means its decimal digits.
  [[nodiscard]] virtual bool from_client() const { return false; }
  // kConstant.
  [[nodiscard]] const Value& constant() const { return constant_; }
  // The highest of all functions below.
  [[nodiscard]] Volatility volatility() const { return volatility_; }
  // The same row and caller always give the same result.
  [[nodiscard]] bool deterministic() const { return volatility_ <= Volatility::kPerCaller; }
  [[nodiscard]] bool changes_per_row() const { return volatility_ == Volatility::kPerRow; }
  // Whether a column occurs below.
  [[nodiscard]] bool uses_columns() const { return uses_columns_; }
  // A statement may evaluate it once for all rows, and so use it as a key or a bound.
  [[nodiscard]] bool same_for_all_rows() const { return !uses_columns_ && !changes_per_row(); }
  // Levels of nesting, 1 for a leaf.
  [[nodiscard]] int depth() const { return depth_; }
  // Nodes that one evaluation may visit: an operand that is used twice counts twice.
  [[nodiscard]] uint64_t size() const { return size_; }
  // Approximate memory use, counted like size().
  [[nodiscard]] uint64_t bytes() const { return bytes_; }
  // Memory that this node alone may hold for compiled regular expressions. Included in bytes().
  [[nodiscard]] uint64_t compiled_bytes() const { return compiled_bytes_; }

  // What bytes() counts for each node.
  static constexpr uint64_t kNodeBytes = 160;

 protected:
  Node node_ = Node::kConstant;
  DataType type_;
  std::string_view name_;
  std::vector<ExprPtr> args_;
  size_t index_ = 0;
  Value constant_;
  Volatility volatility_ = Volatility::kImmutable;
  bool uses_columns_ = false;
  int depth_ = 1;
  uint64_t size_ = 1;
  uint64_t bytes_ = kNodeBytes;
  uint64_t compiled_bytes_ = 0;
};

ExprPtr MakeConstant(Value value, DataType type);
ExprPtr MakeColumn(size_t ordinal, DataType type);
ExprPtr MakeExcluded(size_t ordinal, DataType type);
ExprPtr MakeParam(size_t index, DataType type, uint8_t places = 0);
// A parameter that another row gives, as in the look-up of a policy.
ExprPtr MakeOuterValue(size_t index, DataType type);
// The decimal places of a text that is a number; else 0.
uint8_t PlacesOfValue(const Datum& value);

// A function or operator call. `name` is lower case: "+", "=", "and", "or", "not", "is null", "is
// not null", "is true", "is not true", "is false", "is not false", "is distinct from", "is not
// distinct from", "in" (needle, items...), "between" (x, lo, hi), "like" / "ilike" (x, pattern [,
// escape]), "similar to", "~", "~*", "!~", "!~*",
// "->", "->>", "?", "@>", "#>", "#>>", "||", "coalesce", "nullif", "greatest", "least", or a
// function's. Negated forms are built with "not". Literals and parameters of text take the type of
// the other side of a comparison. Errors: kInvalidSql `Invalid function 'x'.`, wrong number or
// types of arguments; kNeedsAnalytics when the function exists but only the analytical engine has
// it.
Result<ExprPtr> MakeCall(std::string_view name, std::vector<ExprPtr> args);
Result<ExprPtr> MakeCast(ExprPtr arg, DataType to, bool try_cast = false);
// args as for kCase; the results are brought to one type.
Result<ExprPtr> MakeCase(std::vector<ExprPtr> args);
// Evaluates `operand` once, and then `body`, in which each MakeOperand stands for that value.
ExprPtr MakeWithOperand(ExprPtr operand, ExprPtr body);
ExprPtr MakeOperand(DataType type);
// An implicit conversion of `arg` to a column's type, with the messages of CoerceForColumn.
ExprPtr MakeColumnCoercion(ExprPtr arg, DataType to, std::string column);

// Folds what is constant under `frame` (parameters, CURRENT_USER, and NOW() unless `keep_volatile`).
// Evaluation errors are returned. But a branch that fails and that a row may skip stays as it is,
// and so does the rest of an expression that has grown much: the result may still read the frame.
Result<ExprPtr> Fold(const ExprPtr& expr, EvalFrame& frame, bool keep_volatile);
// Replaces every CURRENT_USER and CURRENT_ROLE by its value, or fails: for an expression that will
// be evaluated without its caller. Only the meter of `frame` bounds how much it grows.
Result<ExprPtr> BindCaller(const ExprPtr& expr, EvalFrame& frame);
// Canonical bytes: equal for equal meaning as written; used to share live filters, and to tell that
// an expression is that of an index.
void AppendFingerprint(const Expr& expr, std::string* out);
std::string FingerprintOf(const Expr& expr);
// Whether `is_wanted` is true for the expression or for any node below it.
bool HasNode(const Expr& expr, const std::function<bool(const Expr&)>& is_wanted);
// Expr::bytes, or 0 for null.
inline size_t BytesOf(const ExprPtr& expr) { return expr == nullptr ? 0 : expr->bytes(); }
// `a AND b`. Null stands for a condition that is always true.
Result<ExprPtr> Both(ExprPtr a, ExprPtr b);
// The conjuncts of a chain of "and", left to right.
void SplitConjuncts(const ExprPtr& expr, std::vector<ExprPtr>* out);
// The bytes that the first operand must begin with, if `condition` is LIKE or starts_with and its
// other operands are constants. Empty otherwise. Valid as long as `condition`.
std::string_view RequiredPrefix(const Expr& condition);
// TRUE as a WHERE sees it: not NULL, not FALSE. Check frame.error afterwards.
bool EvalPredicate(const Expr& expr, EvalFrame& frame);
// The WorkMeter units that one evaluation of one node costs.
inline constexpr uint64_t kUnitsPerNode = 8;
// Charges `frame` for the nodes of the expression, then evaluates it. Scans do not need this: they
// include the nodes in the cost of each row.
inline Datum EvalPaid(const Expr& expr, EvalFrame& frame) {
  return frame.Spend(expr.size() * kUnitsPerNode) ? expr.Eval(frame)
                                                  : Datum::Null(expr.type().kind);
}
inline bool EvalPaidPredicate(const Expr& expr, EvalFrame& frame) {
  return frame.Spend(expr.size() * kUnitsPerNode) && EvalPredicate(expr, frame);
}
// Deepest nesting that Make* accepts; deeper is kInvalidSql.
inline constexpr int kMaxDepth = 512;
// Largest Expr::size() that Make* accepts. Constructs that read an operand twice would otherwise
// grow a short text into an expression without end.
inline constexpr uint64_t kMaxSize = 1 << 18;
// Limits on one computed text, and on all texts computed between two resets of an arena (one row).
// Exceeding them is a kExecution error.
inline constexpr size_t kMaxTextBytes = 16 << 20;
inline constexpr size_t kMaxArenaBytes = 32 << 20;

}  // namespace kalamdb::expr
