// IN lists, BETWEEN, and ANY of an array that is written as a text.
#include <algorithm>

#include "expr/json_scan.h"
#include "expr/node.h"
#include "types/array_text.h"

namespace kalamdb::expr {
namespace {

// Fewer constants than this are compared one by one.
constexpr size_t kSearchFrom = 9;

bool Before(const Datum& a, const Datum& b) { return CompareDatums(a, b) < 0; }

class InNode final : public Operation {
 public:
  explicit InNode(std::vector<ExprPtr> args)
      : Operation(Node::kCall, "in", DataType::Of(TypeKind::kBoolean), std::move(args)) {
    if (args_.size() <= kSearchFrom) return;
    for (size_t i = 1; i < args_.size(); ++i) {
      if (!IsConstant(*args_[i])) return;
    }
    for (size_t i = 1; i < args_.size(); ++i) {
      const Datum& d = args_[i]->constant().datum();
      if (d.null) {
        null_item_ = true;
      } else {
        (IsFloating(d.kind) ? floating_ : exact_).push_back(d);
      }
    }
    // Not hashed: the author of the list could choose values that collide in one bucket.
    std::ranges::sort(exact_, Before);
    std::ranges::sort(floating_, Before);
    searchable_ = true;
  }
  Datum Eval(EvalFrame& frame) const override {
    const Datum x = arg(0).Eval(frame);
    if (x.null) return Null();
    if (searchable_) {
      if (x.has_bytes() && !frame.Spend(x.s.size)) return Null();
      if (std::ranges::binary_search(exact_, x, Before) ||
          std::ranges::binary_search(floating_, x, Before)) {
        return Datum::Bool(true);
      }
      return null_item_ ? Null() : Datum::Bool(false);
    }
    bool unknown = false;
    for (size_t i = 1; i < args_.size(); ++i) {
      const Datum item = arg(i).Eval(frame);
      if (item.null) {
        if (!frame.error.ok()) return Null();
        unknown = true;
      } else if (!MayCompare(frame, x, item)) {
        return Null();
      } else if (CompareDatums(x, item) == 0) {
        return Datum::Bool(true);
      }
    }
    return unknown ? Null() : Datum::Bool(false);
  }
  [[nodiscard]] bool lazy() const override { return true; }
  [[nodiscard]] ExprPtr WithArgs(std::vector<ExprPtr> args) const override {
    return std::make_shared<InNode>(std::move(args));
  }

 private:
  bool searchable_ = false;  // all items are constants
  // Those that are not NULL, sorted; their bytes are in args_. Floating-point numbers stand apart,
  // because one of them can equal several large integers.
  std::vector<Datum> exact_, floating_;
  bool null_item_ = false;
};

class BetweenNode final : public Operation {
 public:
  explicit BetweenNode(std::vector<ExprPtr> args)
      : Operation(Node::kCall, "between", DataType::Of(TypeKind::kBoolean), std::move(args)) {}
  Datum Eval(EvalFrame& frame) const override {
    const Datum x = arg(0).Eval(frame);
    if (x.null) return Null();
    const Datum low = arg(1).Eval(frame);
    if (!low.null && !MayCompare(frame, x, low)) return Null();
    if (!low.null && CompareDatums(x, low) < 0) return Datum::Bool(false);
    const Datum high = arg(2).Eval(frame);
    if (!high.null && !MayCompare(frame, x, high)) return Null();
    if (!high.null && CompareDatums(x, high) > 0) return Datum::Bool(false);
    return low.null || high.null ? Null() : Datum::Bool(true);
  }
  [[nodiscard]] ExprPtr WithArgs(std::vector<ExprPtr> args) const override {
    return std::make_shared<BetweenNode>(std::move(args));
  }
};

Status CheckComparable(std::string_view name, const ExprPtr& a, const ExprPtr& b) {
  const TypeKind ka = a->type().kind, kb = b->type().kind;
  if (ka == TypeKind::kNull || kb == TypeKind::kNull || IsComparable(ka, kb)) return Status::Ok();
  const ExprPtr both[] = {a, b};
  return NoOperator(name, both);
}

bool IsTyped(const ExprPtr& e) { return !IsUntyped(*e) && !IsBareNull(*e); }

// A needle without a type of its own takes the common type of the operands that have one, or that
// of the first.
Status TypeNeedle(std::vector<ExprPtr>* args) {
  if (IsTyped((*args)[0])) return Status::Ok();
  std::optional<DataType> type;
  for (const ExprPtr& item : *args) {
    if (!IsTyped(item)) continue;
    if (!type) type = item->type();
    if (type->kind == item->type().kind) continue;
    const auto both = MakeCall("coalesce", {MakeColumn(0, *type), MakeColumn(1, item->type())});
    if (both.ok()) type = (*both)->type();
  }
  if (!type) return Status::Ok();
  KDB_ASSIGN_OR_RETURN((*args)[0], MakeCast((*args)[0], TypeOfText(*(*args)[0], *type)));
  return Status::Ok();
}

// The comparisons that `make(x)` builds, in a form that evaluates a volatile `x` once.
template <typename Make>
Result<ExprPtr> WithOneValue(const ExprPtr& x, const Make& make) {
  if (!x->changes_per_row()) return make(x);
  KDB_ASSIGN_OR_RETURN(ExprPtr body, make(MakeOperand(x->type())));
  return MakeWithOperand(x, std::move(body));
}

// `x op ANY ('{a,b}')` as comparisons with each element. `name` is "op any".
Result<ExprPtr> SpellOutAny(std::string_view name, const ExprPtr& x, const Datum& array) {
  const DataType text = DataType::Of(TypeKind::kText), boolean = DataType::Of(TypeKind::kBoolean);
  if (array.null) return NullOf(boolean);
  // Each element becomes a node or two.
  constexpr std::ptrdiff_t kMostCommas = 32 << 10;
  if (std::ranges::count(array.text(), ',') > kMostCommas) {
    return LimitExceeded(
        fmt::format("The array of ANY or ALL has more than {} commas", kMostCommas));
  }
  ArrayElements elements;
  if (!ParseArrayOfEitherForm(array.text(), &elements)) return MalformedArray(array.text());
  if (elements.empty()) return MakeConstant(Value(Datum::Bool(false)), boolean);
  const std::string_view op = name.substr(0, name.find(' '));
  std::vector<ExprPtr> parts;
  if (op == "=") parts.push_back(x);
  for (std::optional<std::string>& element : elements) {
    parts.push_back(element ? MakeConstant(Value::Text(std::move(*element)), text) : NullOf({}));
  }
  if (op == "=") return MakeCall("in", std::move(parts));
  return WithOneValue(x, [&](const ExprPtr& value) -> Result<ExprPtr> {
    for (ExprPtr& part : parts) {
      KDB_ASSIGN_OR_RETURN(part, MakeCall(op, {value, part}));
    }
    return MakeCall("or", std::move(parts));
  });
}

uint64_t UnitsToSpellOut(const Datum& array) {
  constexpr uint64_t kUnitsPerByte = 8, kUnitsPerElement = 400;
  if (array.null) return 0;
  const auto elements = static_cast<uint64_t>(std::ranges::count(array.text(), ',')) + 1;
  return kUnitsPerByte * array.text().size() + kUnitsPerElement * elements;
}

// The node stays like this until the array is known.
class AnyNode final : public Operation {
 public:
  AnyNode(std::string_view name, std::vector<ExprPtr> args)
      : Operation(Node::kCall, name, DataType::Of(TypeKind::kBoolean), std::move(args)) {}
  Datum Eval(EvalFrame& frame) const override {
    const Datum x = Read(0, frame), array = Read(1, frame);
    if (array.null || !frame.Spend(UnitsToSpellOut(array))) return Null();
    const Result<ExprPtr> spelled =
        SpellOutAny(name_, MakeConstant(Value(x), arg(0).type()), array);
    if (spelled.ok()) return (*spelled)->Eval(frame);
    frame.Fail(spelled.status());
    return Null();
  }
  [[nodiscard]] ExprPtr WithArgs(std::vector<ExprPtr> args) const override {
    const Datum& array = args[1]->constant().datum();
    if (!array.null) {
      if (Result<ExprPtr> spelled = SpellOutAny(name_, args[0], array); spelled.ok()) {
        return spelled.Take();
      }
    }
    return std::make_shared<AnyNode>(name_, std::move(args));
  }
  [[nodiscard]] uint64_t UnitsOfWithArgs(const std::vector<ExprPtr>& args) const override {
    return UnitsToSpellOut(args[1]->constant().datum());
  }
};

}  // namespace

Result<ExprPtr> MakeAny(std::string_view name, std::vector<ExprPtr> args) {
  if (!IsTextual(args[1]->type().kind)) return NoOperator(name, args);
  if (IsConstant(*args[1])) return SpellOutAny(name, args[0], args[1]->constant().datum());
  return ExprPtr(std::make_shared<AnyNode>(name, std::move(args)));
}

Result<ExprPtr> MakeIn(std::vector<ExprPtr> args) {
  if (args.size() == 2) return MakeComparison("=", std::move(args));
  KDB_RETURN_IF_ERROR(TypeNeedle(&args));
  std::vector<ExprPtr> unified = args;
  bool one_needle = true;
  for (size_t i = 1; i < args.size(); ++i) {
    ExprPtr needle = args[0];
    KDB_RETURN_IF_ERROR(UnifyForComparison("=", true, &needle, &unified[i]));
    one_needle = one_needle && needle == args[0];
    if (one_needle) KDB_RETURN_IF_ERROR(CheckComparable("=", needle, unified[i]));
  }
  if (one_needle) return ExprPtr(std::make_shared<InNode>(std::move(unified)));
  // The items need different casts of the needle, so use one comparison for each item instead.
  return WithOneValue(args[0], [&](const ExprPtr& value) -> Result<ExprPtr> {
    std::vector<ExprPtr> equal;
    for (size_t i = 1; i < args.size(); ++i) {
      KDB_ASSIGN_OR_RETURN(ExprPtr one, MakeComparison("=", {value, args[i]}));
      equal.push_back(std::move(one));
    }
    return MakeLogic("or", std::move(equal));
  });
}

Result<ExprPtr> MakeBetween(std::vector<ExprPtr> args) {
  // Between a date and a timestamp, a text gets the type of each in turn.
  if (!IsTyped(args[1]) || !IsTyped(args[2]) || args[1]->type().kind == args[2]->type().kind) {
    KDB_RETURN_IF_ERROR(TypeNeedle(&args));
  }
  ExprPtr needle = args[0];
  KDB_RETURN_IF_ERROR(UnifyForComparison(">=", false, &needle, &args[1]));
  ExprPtr again = args[0];
  KDB_RETURN_IF_ERROR(UnifyForComparison("<=", false, &again, &args[2]));
  if (needle != args[0] || again != args[0]) {
    // The bounds need different casts of the tested value, so use two comparisons instead.
    return WithOneValue(args[0], [&](const ExprPtr& value) -> Result<ExprPtr> {
      KDB_ASSIGN_OR_RETURN(ExprPtr low, MakeComparison(">=", {value, args[1]}));
      KDB_ASSIGN_OR_RETURN(ExprPtr high, MakeComparison("<=", {value, args[2]}));
      return MakeLogic("and", {std::move(low), std::move(high)});
    });
  }
  KDB_RETURN_IF_ERROR(CheckComparable(">=", args[0], args[1]));
  KDB_RETURN_IF_ERROR(CheckComparable("<=", args[0], args[2]));
  return ExprPtr(std::make_shared<BetweenNode>(std::move(args)));
}

}  // namespace kalamdb::expr
