// Choosing the overload of a function, casting its arguments, calling it.
#include <array>

#include "base/ascii.h"
#include "expr/functions.h"
#include "expr/scalar.h"

namespace kalamdb::expr {
namespace {

constexpr size_t kInlineArgs = 6;
// Work of a call beside the bytes of its arguments.
constexpr uint64_t kUnitsPerCall = 16;

Volatility OwnVolatility(const Overload& overload) {
  if ((overload.traits & kPerRow) != 0) return Volatility::kPerRow;
  if ((overload.traits & kPerStatement) != 0) return Volatility::kPerStatement;
  return (overload.traits & kPerCaller) != 0 ? Volatility::kPerCaller : Volatility::kImmutable;
}

class FunctionNode final : public Operation {
 public:
  FunctionNode(const Overload& overload, DataType type, std::vector<ExprPtr> args)
      : Operation(Node::kCall, overload.name, type, std::move(args)), overload_(&overload) {
    volatility_ = std::max(volatility_, OwnVolatility(overload));
  }
  Datum Eval(EvalFrame& frame) const override {
    std::array<Datum, kInlineArgs> few;
    std::vector<Datum> many;
    Datum* values = few.data();
    const size_t n = args_.size();
    if (n > kInlineArgs) {
      many.resize(n);
      values = many.data();
    }
    const bool takes_null = (overload_->traits & kTakesNull) != 0;
    uint64_t units = kUnitsPerCall;
    for (size_t i = 0; i < n; ++i) {
      values[i] = args_[i]->Eval(frame);
      if (values[i].null && (!takes_null || !frame.error.ok())) return Null();
      if (values[i].has_bytes()) units += values[i].s.size;
    }
    if (!frame.Spend(units)) return Null();
    return overload_->fn(ScalarCall{frame, type_}, {values, n});
  }
  [[nodiscard]] ExprPtr WithArgs(std::vector<ExprPtr> args) const override {
    return std::make_shared<FunctionNode>(*overload_, type_, std::move(args));
  }

 private:
  const Overload* overload_;  // in a table that lives as long as the program
};

DataType FullTextType(char letter) {
  return MarkedType(letter == 'v' ? TypeMark::kTsVector : TypeMark::kTsQuery);
}

// How far an argument is from what a letter asks for: 0 exact, -1 impossible.
int Distance(char letter, const Expr& arg) {
  const TypeKind k = arg.type().kind;
  if (IsBareNull(arg)) return 0;
  const bool untyped = IsUntyped(arg);
  switch (letter) {
    case 't':
      if (IsTextual(k) && !IsFullTextType(arg.type())) return 0;
      return k == TypeKind::kBytes || k == TypeKind::kEmbedding ? -1 : 4;
    case 'b':
      return k == TypeKind::kBytes ? 0 : untyped ? 1 : -1;
    case 'i':
    case 'l':
      return IsInteger(k) ? 0 : untyped ? 2 : -1;
    case 'd':
      return IsNumeric(k) ? 1 : untyped ? 3 : -1;
    case 'f':
      return IsFloating(k) ? 0 : -1;
    case 'm':
      return k == TypeKind::kDecimal ? 0 : -1;
    case 'o':
      return k == TypeKind::kBoolean ? 0 : untyped ? 2 : -1;
    case 's':
      return IsDateTimeKind(k) ? 0 : k == TypeKind::kDate ? 1 : untyped ? 2 : -1;
    case 'D':
      return k == TypeKind::kDate ? 0 : -1;
    case 'T':
      return k == TypeKind::kTime ? 0 : -1;
    case 'u':
      return k == TypeKind::kUuid ? 0 : untyped ? 2 : -1;
    case 'j':
      return IsTextual(k) && !IsFullTextType(arg.type()) ? 0 : -1;
    case 'x':
      return IsTextual(k) && !untyped ? 0 : -1;
    case 'p':
      return IsTextual(k) || IsInteger(k) ? 0 : -1;
    case 'e':
      return k == TypeKind::kEmbedding || IsTextual(k) ? 0 : -1;
    case 'v':
    case 'q':
      return arg.type() == FullTextType(letter) ? 0 : untyped ? 1 : -1;
    default:
      return 5;
  }
}

// The letter of argument `i` of `n`, 0 when the overload does not take so many.
char Letter(std::string_view params, size_t i) {
  const bool repeats = !params.empty() && params.back() == '*';
  const size_t fixed = params.size() - (repeats ? 1 : 0);
  if (i < fixed) return params[i];
  return repeats ? params[fixed - 1] : '\0';
}

int TotalDistance(const Overload& overload, std::span<const ExprPtr> args) {
  if (!overload.Takes(args.size())) return -1;
  int total = 0;
  for (size_t i = 0; i < args.size(); ++i) {
    const int d = Distance(Letter(overload.params, i), *args[i]);
    if (d < 0) return -1;
    total += d;
  }
  return total;
}

// Casts an argument to what the function reads; most come as they are.
Status Fit(char letter, ExprPtr* arg) {
  const TypeKind k = (*arg)->type().kind;
  const bool loose = IsUntyped(**arg) || k == TypeKind::kNull;
  TypeKind to = k;
  switch (letter) {
    case 't':
      if (!IsTextual(k)) to = TypeKind::kText;
      break;
    case 'j':
    case 'p':
    case 'e':
      if (k == TypeKind::kNull) to = TypeKind::kText;
      break;
    case 'b':
      to = TypeKind::kBytes;
      break;
    case 'i':
    case 'l':
      if (loose) to = TypeKind::kBigInt;
      break;
    case 'd':
    case 'f':
      if (loose) to = TypeKind::kDouble;
      break;
    case 'm':
      if (loose) to = TypeKind::kDouble;
      break;
    case 'o':
      to = TypeKind::kBoolean;
      break;
    case 's':
      if (!IsDateTimeKind(k)) to = TypeKind::kTimestamp;
      break;
    case 'D':
      to = TypeKind::kDate;
      break;
    case 'T':
      to = TypeKind::kTime;
      break;
    case 'u':
      to = TypeKind::kUuid;
      break;
    case 'z':
      if (MarkOf((*arg)->type()) == TypeMark::kZoned) to = TypeKind::kDateTime;
      break;
    case 'v':
    case 'q': {
      KDB_ASSIGN_OR_RETURN(*arg, MakeCast(*arg, FullTextType(letter)));
      return Status::Ok();
    }
    default:
      break;
  }
  if (to == k) return Status::Ok();
  KDB_ASSIGN_OR_RETURN(*arg, MakeCast(*arg, DataType::Of(to)));
  return Status::Ok();
}

DataType ResultType(const Overload& overload, std::span<const ExprPtr> args) {
  switch (overload.result) {
    case 't':
      return DataType::Of(TypeKind::kText);
    case 'j':
      return DataType::Of(TypeKind::kJson);
    case 'b':
      return DataType::Of(TypeKind::kBytes);
    case 'o':
      return DataType::Of(TypeKind::kBoolean);
    case 'D':
      return DataType::Of(TypeKind::kDate);
    case 'T':
      return DataType::Of(TypeKind::kTime);
    case 'u':
      return DataType::Of(TypeKind::kUuid);
    case 'i':
      return DataType::Of(TypeKind::kInt);
    case 'l':
      return DataType::Of(TypeKind::kBigInt);
    case 'd':
      return DataType::Of(TypeKind::kDouble);
    case 'f':
      return DataType::Of(TypeKind::kFloat);
    case 's':
      return DataType::Of(TypeKind::kTimestamp);
    case 'z':
      return MarkedType(TypeMark::kZoned);
    case 'v':
    case 'q':
      return FullTextType(overload.result);
    case '?':
      return overload.result_type(args);
    default:
      return args[static_cast<size_t>(overload.result - '0')]->type();
  }
}

std::string SignatureText(std::string_view name, std::span<const ExprPtr> args) {
  std::string out = fmt::format("{}(", name);
  for (size_t i = 0; i < args.size(); ++i) {
    if (i > 0) out += ", ";
    out += IsBareNull(*args[i]) ? "NULL" : SqlTypeName(args[i]->type());
  }
  return out + ")";
}

}  // namespace

bool TakesJson(std::string_view name) {
  static constexpr std::string_view kNames[] = {
      "->", "#>", "json_extract_path", "jsonb_extract_path", "json_get_json", "json_get_array"};
  return std::find(std::begin(kNames), std::end(kNames), name) != std::end(kNames);
}

Volatility VolatilityOf(std::string_view lower_name, size_t args) {
  // Only the analytical engine has it. With one argument it counts up to today.
  if (lower_name == "age" && args == 1) return Volatility::kPerStatement;
  static const std::vector<const Overload*> changing = [] {
    std::vector<const Overload*> found;
    ForEachOverload([&](const Overload& o) {
      if (OwnVolatility(o) != Volatility::kImmutable) found.push_back(&o);
    });
    return found;
  }();
  const auto found = std::ranges::find(changing, lower_name, &Overload::name);
  return found == changing.end() ? Volatility::kImmutable : OwnVolatility(**found);
}

std::optional<DataType> FixedResult(std::string_view name) {
  char result = '\0';
  bool fixed = true;
  ForEachOverload([&](const Overload& o) {
    if (o.name != name) return;
    fixed =
        fixed && (result == '\0' || result == o.result) && o.result != '?' && !IsDigit(o.result);
    result = o.result;
  });
  if (result == '\0' || !fixed) return std::nullopt;
  Overload any{};
  any.result = result;
  return ResultType(any, {});
}

std::optional<DataType> FixedArgument(std::string_view name, size_t count, size_t argument) {
  if (RegexTakesNumber(name, count, argument)) return DataType::Of(TypeKind::kInt);
  if (const FunctionInfo* const function = FindFunction(name);
      function != nullptr && function->typed.kind != TypeKind::kNull &&
      function->typed.position == argument) {
    return DataType::Of(function->typed.kind);
  }
  std::string letters;
  ForEachOverload([&](const Overload& o) {
    if (o.name == name && o.Takes(count)) letters += Letter(o.params, argument);
  });
  const auto all_among = [&](std::string_view some) {
    return !letters.empty() && letters.find_first_not_of(some) == std::string::npos;
  };
  if (all_among("bx")) return DataType::Of(TypeKind::kBytes);
  if (all_among("i")) return DataType::Of(TypeKind::kInt);
  if (all_among("l")) return DataType::Of(TypeKind::kBigInt);
  // PostgreSQL prefers DOUBLE among numbers, but has only DECIMAL for round(x, n) and div(x, y).
  const bool may_be_double = all_among("ldfm") && letters.find_first_of("df") != std::string::npos;
  if (count == 1 ? may_be_double : all_among("d")) return DataType::Of(TypeKind::kDouble);
  if (all_among("o")) return DataType::Of(TypeKind::kBoolean);
  return std::nullopt;
}

Result<ExprPtr> MakeFunction(std::string_view name, std::vector<ExprPtr> args) {
  if (!IsOperatorName(name)) {
    const FunctionInfo* info = FindFunction(name);
    if (info == nullptr)
      return InvalidSql(fmt::format("Invalid function '{}'.", name), Reason::kUndefinedFunction);
    if (info->kind != FunctionKind::kScalar) {
      return NeedsAnalytics(fmt::format("{} is no function of one row", name));
    }
    if (!info->TakesCount(args.size())) {
      return InvalidSql(fmt::format("function {} does not exist", SignatureText(name, args)),
                        Reason::kUndefinedFunction);
    }
    if (!info->row_engine) return NeedsAnalytics(fmt::format("function {}", name));
  }
  const Overload* best = nullptr;
  int best_distance = 0;
  ForEachOverload([&](const Overload& o) {
    if (o.name != name) return;
    const int d = TotalDistance(o, args);
    if (d >= 0 && (best == nullptr || d < best_distance)) {
      best = &o;
      best_distance = d;
    }
  });
  if (best == nullptr) {
    if (IsOperatorName(name) && (args.size() == 2 || name == "!!") && !args.empty())
      return NoOperator(name, args);
    return InvalidSql(fmt::format("function {} does not exist", SignatureText(name, args)),
                      Reason::kUndefinedFunction);
  }
  for (size_t i = 0; i < args.size(); ++i) {
    KDB_RETURN_IF_ERROR(Fit(Letter(best->params, i), &args[i]));
  }
  const DataType type = ResultType(*best, args);
  return ExprPtr(std::make_shared<FunctionNode>(*best, type, std::move(args)));
}

}  // namespace kalamdb::expr
