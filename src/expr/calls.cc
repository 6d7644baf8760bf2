// MakeCall: from the name of an operator or function to the file that builds it; and what callers
// do with a finished predicate.
#include <algorithm>

#include "base/json_text.h"
#include "expr/node.h"
#include "types/json_syntax.h"
#include "types/vector_metric.h"

namespace kalamdb::expr {
namespace {

using Maker = Result<ExprPtr> (*)(std::string_view name, std::vector<ExprPtr> args);

Result<ExprPtr> In(std::string_view, std::vector<ExprPtr> args) { return MakeIn(std::move(args)); }
Result<ExprPtr> Between(std::string_view, std::vector<ExprPtr> args) {
  return MakeBetween(std::move(args));
}

// Whether || has two JSON documents before it. A parameter beside a document is one, and so is a
// literal that reads as one. Other operands are joined as texts.
bool JoinsJson(std::span<const ExprPtr> args) {
  const auto is_json = [](const ExprPtr& arg) { return arg->type().kind == TypeKind::kJson; };
  const auto may_be_json = [&](const ExprPtr& arg) {
    if (!IsUntyped(*arg)) return is_json(arg) || arg->type().kind == TypeKind::kFile;
    if (!IsConstant(*arg)) return true;
    const Datum& literal = arg->constant().datum();
    std::string_view document;
    return !literal.null && ParseJson(literal.text(), &document);
  };
  return args.size() == 2 && std::ranges::any_of(args, is_json) &&
         std::ranges::all_of(args, may_be_json);
}

struct Construct {
  std::string_view name;
  int min_args;
  int max_args;  // -1: any number
  Maker make;
};
// Sorted by name. What is not here is a REGEXP_ function, a plain function, or one of the JSON and
// text operators that the overloads of MakeFunction know.
constexpr Construct kConstructs[] = {
    {"!~", 2, 2, MakeRegex},
    {"!~*", 2, 2, MakeRegex},
    {"#", 2, 2, MakeArithmetic},
    {"%", 2, 2, MakeArithmetic},
    {"&", 2, 2, MakeArithmetic},
    {"*", 2, 2, MakeArithmetic},
    {"+", 1, 2, MakeArithmetic},
    {"-", 1, 2, MakeArithmetic},
    {"/", 2, 2, MakeArithmetic},
    {"<", 2, 2, MakeComparison},
    {"< any", 2, 2, MakeAny},
    {"<<", 2, 2, MakeArithmetic},
    {"<=", 2, 2, MakeComparison},
    {"<= any", 2, 2, MakeAny},
    {"<>", 2, 2, MakeComparison},
    {"<> any", 2, 2, MakeAny},
    {"=", 2, 2, MakeComparison},
    {"= any", 2, 2, MakeAny},
    {">", 2, 2, MakeComparison},
    {"> any", 2, 2, MakeAny},
    {">=", 2, 2, MakeComparison},
    {">= any", 2, 2, MakeAny},
    {">>", 2, 2, MakeArithmetic},
    {"^", 2, 2, MakeArithmetic},
    {"and", 1, -1, MakeLogic},
    {"between", 3, 3, Between},
    {"coalesce", 1, -1, MakeConditional},
    {"cosine_distance", 2, 2, MakeDistance},
    {"dot_distance", 2, 2, MakeDistance},
    {"greatest", 1, -1, MakeConditional},
    {"ilike", 2, 3, MakeLike},
    {"in", 2, -1, In},
    {"is distinct from", 2, 2, MakeComparison},
    {"is false", 1, 1, MakeIs},
    {"is not distinct from", 2, 2, MakeComparison},
    {"is not false", 1, 1, MakeIs},
    {"is not null", 1, 1, MakeIs},
    {"is not true", 1, 1, MakeIs},
    {"is null", 1, 1, MakeIs},
    {"is true", 1, 1, MakeIs},
    {"l2_distance", 2, 2, MakeDistance},
    {"least", 1, -1, MakeConditional},
    {"like", 2, 3, MakeLike},
    {"mod", 2, 2, MakeArithmetic},
    {"not", 1, 1, MakeLogic},
    {"nullif", 2, 2, MakeConditional},
    {"nvl", 2, 2, MakeConditional},
    {"or", 1, -1, MakeLogic},
    {"similar to", 2, 3, MakeRegex},
    {"timezone", 2, 2, MakeTimeZone},
    {"|", 2, 2, MakeArithmetic},
    {"~", 1, 2, MakeRegex},
    {"~*", 2, 2, MakeRegex},
};
static_assert(std::is_sorted(std::begin(kConstructs), std::end(kConstructs),
                             [](const Construct& a, const Construct& b) {
                               return a.name < b.name;
                             }));

// A literal like '{a,b}'.
bool IsWrittenArray(const ExprPtr& e) {
  if (!IsConstant(*e) || !IsUntyped(*e) || e->constant().null()) return false;
  const std::string_view text = e->constant().datum().text();
  std::string_view json;
  return text.starts_with('{') && text.ends_with('}') && !ParseJson(text, &json);
}

}  // namespace

Status CheckSize(std::span<const ExprPtr> args) {
  uint64_t size = 1;
  for (const ExprPtr& arg : args) {
    if (arg == nullptr) return InternalError("an expression without an operand");
    size += arg->size();
    if (arg->depth() >= kMaxDepth) {
      return InvalidSql(fmt::format("Expression is nested more than {} levels deep", kMaxDepth));
    }
  }
  if (size > kMaxSize) {
    return InvalidSql(fmt::format("Expression has more than {} parts", kMaxSize));
  }
  return Status::Ok();
}

bool MayMake(EvalFrame& frame, size_t bytes) {
  return MayGrowTo(frame, bytes) && frame.Spend(bytes);
}

bool AppendJsonStringWithin(EvalFrame& frame, std::string* out, std::string_view text) {
  // The estimate must not be too high, so it counts only escapes of six bytes.
  const auto long_escapes = static_cast<size_t>(std::ranges::count_if(
      text, [](unsigned char c) { return c < '\b' || c == '\v' || (c > '\r' && c < ' '); }));
  if (!MayGrowTo(frame, out->size() + text.size() + 5 * long_escapes)) return false;
  AppendJsonString(out, text);
  return true;
}

bool MayGrowTo(EvalFrame& frame, size_t bytes) {
  if (bytes > kMaxTextBytes) {
    frame.Fail(TextTooLong());
    return false;
  }
  if (frame.arena->bytes() + bytes > kMaxArenaBytes) {
    frame.Fail(LimitExceeded(fmt::format("Expressions make more than {} MiB of text for one row",
                                         kMaxArenaBytes >> 20)));
    return false;
  }
  if (Status lack = frame.arena->Reserve(bytes); !lack.ok()) {
    frame.Fail(std::move(lack));
    return false;
  }
  return true;
}

Status NoOperator(std::string_view name, std::span<const ExprPtr> args) {
  auto type = [](const Expr& e) {
    return IsBareNull(e) ? std::string("NULL") : SqlTypeName(e.type());
  };
  if (args.size() == 1) {
    return InvalidSql(fmt::format("operator does not exist: {} {}", name, type(*args[0])),
                      Reason::kUndefinedFunction);
  }
  return InvalidSql(
      fmt::format("operator does not exist: {} {} {}", type(*args[0]), name, type(*args[1])),
      Reason::kUndefinedFunction);
}

Status WrongArgumentCount(std::string_view name, size_t count) {
  return InvalidSql(fmt::format("wrong number of arguments for '{}': {}", name, count));
}

Result<ExprPtr> MakeCall(std::string_view name, std::vector<ExprPtr> args) {
  KDB_RETURN_IF_ERROR(CheckSize(args));
  if (name == "!=") name = "<>";
  // A prefix ~ is the complement of bits, an infix one a regular expression.
  if (name == "~" && args.size() == 1) return MakeArithmetic("~", std::move(args));
  if (IsRegexCall(name, args)) return MakeRegexFunction(name, std::move(args));
  if (name == "||" && JoinsJson(args)) return MakeFunction("{||}", std::move(args));
  if (name == "@>" && std::ranges::any_of(args, IsWrittenArray) &&
      std::ranges::any_of(args, &Expr::uses_columns)) {
    return InvalidSql(
        "@> takes JSON here. To compare arrays, cast them: tags::text[] @> ARRAY['a']");
  }
  const Construct* end = std::end(kConstructs);
  const Construct* found =
      std::lower_bound(std::begin(kConstructs), end, name,
                       [](const Construct& c, std::string_view n) { return c.name < n; });
  if (found != end && found->name == name) {
    const int n = static_cast<int>(args.size());
    if (n < found->min_args || (found->max_args >= 0 && n > found->max_args)) {
      if (const VectorMetricNames* distance = FindDistanceFunction(name)) {
        return InvalidSql(
            fmt::format("{}_DISTANCE() requires exactly two arguments", distance->keyword));
      }
      return WrongArgumentCount(name, args.size());
    }
    // The name of the table lives as long as the program; the caller's may not.
    return found->make(found->name, std::move(args));
  }
  return MakeFunction(name, std::move(args));
}

Result<ExprPtr> Both(ExprPtr a, ExprPtr b) {
  if (a == nullptr || b == nullptr) return a == nullptr ? b : a;
  return MakeCall("and", {std::move(a), std::move(b)});
}

void SplitConjuncts(const ExprPtr& expr, std::vector<ExprPtr>* out) {
  if (expr->node() == Node::kCall && expr->name() == "and") {
    for (const ExprPtr& arg : expr->args()) SplitConjuncts(arg, out);
    return;
  }
  out->push_back(expr);
}

bool HasNode(const Expr& expr, const std::function<bool(const Expr&)>& is_wanted) {
  return is_wanted(expr) ||
         std::any_of(expr.args().begin(), expr.args().end(),
                     [&is_wanted](const ExprPtr& arg) { return HasNode(*arg, is_wanted); });
}

bool EvalPredicate(const Expr& expr, EvalFrame& frame) {
  const Datum d = expr.Eval(frame);
  return !d.null && d.b && frame.error.ok();
}

}  // namespace kalamdb::expr
