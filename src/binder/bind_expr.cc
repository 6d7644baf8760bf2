// Expressions: syntax tree -> bound tree of src/expr.
#include <algorithm>

#include "base/ascii.h"
#include "binder/assigned_literals.h"
#include "binder/expr_binder.h"
#include "binder/plan_options.h"
#include "binder/written_number.h"
#include "expr/functions.h"
#include "expr/placeholder.h"
#include "sql/clone.h"
#include "sql/expr_children.h"
#include "sql/qualifier.h"
#include "types/convert.h"
#include "types/interval_text.h"

namespace kalamdb::query {

using expr::ExprPtr;

namespace {

// Operators and functions whose operands are brought to one type.
bool Unifies(std::string_view name) {
  return expr::ResultRuleOf(name).unifies() ||
         IsOneOf(name, {"=", "<>", "<", "<=", ">", ">=", "+", "-", "*", "/", "%", "mod", "div",
                        "in", "between", "is distinct from", "is not distinct from"});
}

Result<ExprPtr> DecimalConstant(const std::string& spelling) {
  const DataType type = SpelledDecimal(spelling);
  Int128 unscaled = 0;
  if (!FitsDecimal(spelling) || !ParseDecimal(spelling, type.scale, &unscaled)) {
    return Status(ErrorCode::kExecution, "number '" + spelling + "' is out of range",
                  Reason::kOutOfRange);
  }
  return expr::MakeConstant(Value(Datum::Decimal(unscaled, type.scale)), type);
}

// Next to a DECIMAL a number with a fraction means exactly what is written, not its nearest double.
Status UnifyDecimals(const std::vector<const sql::Expr*>& asts, std::vector<ExprPtr>* args) {
  uint8_t scale = 0;
  bool any = false;
  for (const ExprPtr& arg : *args) {
    if (arg->type().kind != TypeKind::kDecimal) continue;
    any = true;
    scale = std::max(scale, arg->type().scale);
  }
  if (!any) return Status::Ok();
  for (size_t i = 0; i < args->size() && i < asts.size(); ++i) {
    std::string spelling = FractionSpelling(*asts[i]);
    if (!spelling.empty()) {
      Result<ExprPtr> constant = DecimalConstant(spelling);
      if (constant.ok()) (*args)[i] = constant.Take();
    } else if (asts[i]->kind != sql::ExprKind::kCast && (*args)[i]->from_client() &&
               (*args)[i]->type().kind == TypeKind::kDouble) {
      // A JSON number that is compared with a DECIMAL: its shortest decimal text is what was meant.
      KDB_ASSIGN_OR_RETURN((*args)[i], expr::MakeCast((*args)[i], DecimalOfParameter(scale)));
    }
  }
  return Status::Ok();
}
Status UnifyDecimals(const sql::Expr& ast, std::vector<ExprPtr>* args) {
  std::vector<const sql::Expr*> asts;
  for (const sql::ExprPtr& arg : ast.args) asts.push_back(arg.get());
  return UnifyDecimals(asts, args);
}

// $1::BIGINT[] and its like, for the types of usual keys.
bool IsArrayParameter(const sql::Expr& e) {
  return e.kind == sql::ExprKind::kCast && e.array_depth == 1 && !e.is_try &&
         e.args.at(0)->kind == sql::ExprKind::kParam &&
         (IsInteger(e.type.kind) || e.type.kind == TypeKind::kText ||
          e.type.kind == TypeKind::kUuid);
}

// As a balanced tree, so that many pieces do not nest deeply.
Result<ExprPtr> Concatenate(std::span<const ExprPtr> pieces) {
  if (pieces.size() == 1) return pieces[0];
  KDB_ASSIGN_OR_RETURN(ExprPtr left, Concatenate(pieces.first(pieces.size() / 2)));
  KDB_ASSIGN_OR_RETURN(ExprPtr right, Concatenate(pieces.subspan(pieces.size() / 2)));
  return expr::MakeCall("||", {std::move(left), std::move(right)});
}

// In the units of a WorkMeter. A pattern is compiled when it is bound, and its repetitions are
// written out.
uint64_t UnitsToBind(const sql::Expr& ast) {
  constexpr uint64_t kUnitsPerNode = 200, kUnitsPerPattern = 100'000;
  const bool pattern = ast.kind == sql::ExprKind::kOperator &&
                       (ast.name.contains('~') || ast.name.ends_with("similar to"));
  return pattern ? kUnitsPerPattern : kUnitsPerNode;
}

}  // namespace

bool ContainsAggregate(const sql::Expr& ast) { return sql::AnyNode(ast, sql::IsAggregateCall); }

Result<std::string> AnyOperator(const sql::Expr& ast) {
  static constexpr std::string_view kOpposites[][2] = {{"=", "<>"}, {"<>", "="}, {"<", ">="},
                                                       {">=", "<"}, {">", "<="}, {"<=", ">"}};
  for (const auto& [one, other] : kOpposites) {
    if (one == ast.text) return fmt::format("{} any", ast.name == "any" ? one : other);
  }
  return InvalidSql(fmt::format("Invalid operator '{}' before {}", ast.text, ast.name));
}

Result<std::vector<size_t>> BindStar(const sql::Expr& star, const BindScope& scope,
                                     bool with_system_columns) {
  if (scope.schema == nullptr) return InvalidSql("SELECT * with no tables specified is not valid");
  if (!star.path.empty()) {
    // The qualifier is checked by binding a column with it.
    sql::Expr probe;
    probe.kind = sql::ExprKind::kColumn;
    probe.path = star.path;
    probe.path.push_back(scope.schema->column(0).name);
    probe.location = star.location;
    KDB_RETURN_IF_ERROR(ExprBinder(scope).Bind(probe).status());
  }
  for (const std::string& name : star.except) {
    if (!scope.schema->Find(name)) return UnknownColumn(name, scope).At(star.location);
  }
  std::vector<size_t> ordinals;
  for (size_t i = 0; i < scope.schema->size(); ++i) {
    const Column& column = scope.schema->column(i);
    if (column.is_system() && !with_system_columns) continue;
    if (!std::ranges::contains(star.except, column.name)) ordinals.push_back(i);
  }
  return ordinals;
}

Status UnknownColumn(std::string_view written, const BindScope& scope) {
  std::string message = fmt::format("No field named {}.", written);
  if (scope.schema != nullptr && scope.schema->size() > 0) {
    std::string_view qualifier = scope.alias.empty() ? scope.table : scope.alias;
    message += " Valid fields are ";
    bool first = true;
    for (const Column& column : scope.schema->columns()) {
      if (!first) message += ", ";
      first = false;
      if (!qualifier.empty()) {
        message += qualifier;
        message += '.';
      }
      message += column.name;
    }
    message += '.';
    if (written == qualifier) message += kWholeRowHint;
  }
  return {ErrorCode::kColumnNotFound, std::move(message)};
}

Status CheckIsCondition(const expr::Expr& condition, std::string_view clause) {
  const DataType& type = condition.type();
  if (type.kind == TypeKind::kBoolean || type.kind == TypeKind::kNull) return {};
  return InvalidSql(
      fmt::format("{} needs a boolean expression, not {}", clause, SqlTypeName(type)));
}

Status CheckJsonSubscript(const DataType& type) {
  if (IsInteger(type.kind) || type.kind == TypeKind::kText || type.kind == TypeKind::kNull)
    return {};
  return InvalidSql(
      fmt::format("A subscript of JSON is a text or an integer, not {}", SqlTypeName(type)));
}

BindScope BindScope::Of(const PlanOptions& options) {
  BindScope scope;
  scope.params = options.params;
  scope.default_ns = options.default_ns;
  scope.work = options.work;
  return scope;
}

Result<ExprPtr> BindExpr(const sql::Expr& ast, const BindScope& scope) {
  return ExprBinder(scope).Bind(ast);
}

Result<ExprPtr> ExprBinder::Bind(const sql::Expr& ast) {
  if (++depth_ > expr::kMaxDepth) {
    return InvalidSql("Expression is nested too deeply");
  }
  if (scope_.work != nullptr && !scope_.work->Spend(UnitsToBind(ast))) return scope_.work->status();
  ExprPtr key = aggregates_ != nullptr ? aggregates_->FindKey(ast) : nullptr;
  Result<ExprPtr> bound = key != nullptr ? std::move(key) : BindNode(ast);
  --depth_;
  // Planning walks the tree, which is far larger than its text where nodes share an operand.
  constexpr uint64_t kFreeNodes = 256;
  if (depth_ == 0 && bound.ok() && (*bound)->size() > kFreeNodes && scope_.work != nullptr &&
      !scope_.work->Spend((*bound)->size() * expr::kUnitsPerNode)) {
    return scope_.work->status();
  }
  if (bound.ok() && (*bound)->compiled_bytes() != 0 && scope_.work != nullptr &&
      !scope_.work->Keep((*bound)->compiled_bytes())) {
    return scope_.work->status();
  }
  // The innermost wrong expression sets the location.
  return std::move(bound).At(ast.location);
}

Result<ExprPtr> ExprBinder::BindNode(const sql::Expr& ast) {
  switch (ast.kind) {
    case sql::ExprKind::kLiteral:
      return expr::MakeConstant(ast.value, DataType::Of(ast.value.datum().kind));
    case sql::ExprKind::kParam:
      return BindParam(ast);
    case sql::ExprKind::kColumn:
      return BindColumn(ast);
    case sql::ExprKind::kStar:
      return InvalidSql("'*' is only allowed in a select list and in count(*)");
    case sql::ExprKind::kCall:
      return BindCall(ast);
    case sql::ExprKind::kOperator:
      return BindOperator(ast);
    case sql::ExprKind::kCase:
      return BindCase(ast);
    case sql::ExprKind::kCast: {
      if (ast.array_depth > 0) return NeedsAnalytics("array types");
      const sql::Expr& operand = *ast.args.at(0);
      if (ast.type.kind == TypeKind::kDecimal) {
        std::string spelling = FractionSpelling(operand);
        if (!spelling.empty()) {
          return expr::MakeCast(
              expr::MakeConstant(Value(Datum::Text(spelling)), DataType::Of(TypeKind::kText)),
              ast.type, ast.is_try);
        }
      }
      if (IsInteger(ast.type.kind)) {
        // A written fraction rounds as the decimal number it spells: CAST(2.5 AS INT) is 3.
        if (const std::string spelling = FractionSpelling(operand); !spelling.empty()) {
          if (Result<ExprPtr> exact = DecimalConstant(spelling); exact.ok()) {
            return expr::MakeCast(exact.Take(), ast.type, ast.is_try);
          }
        }
      }
      if (ast.type.kind == TypeKind::kEmbedding && operand.kind == sql::ExprKind::kArray) {
        KDB_ASSIGN_OR_RETURN(ExprPtr text, BindArrayText(operand));
        return expr::MakeCast(std::move(text), ast.type, ast.is_try);
      }
      KDB_ASSIGN_OR_RETURN(ExprPtr arg, Bind(operand));
      return expr::MakeCast(std::move(arg), ast.type, ast.is_try);
    }
    case sql::ExprKind::kExtract: {
      KDB_ASSIGN_OR_RETURN(ExprPtr arg, Bind(*ast.args.at(0)));
      std::vector<ExprPtr> args;
      args.push_back(
          expr::MakeConstant(Value(Datum::Text(ast.name)), DataType::Of(TypeKind::kText)));
      args.push_back(std::move(arg));
      return expr::MakeCall("extract", std::move(args));
    }
    case sql::ExprKind::kSubquery:
      if (scope_.outer != nullptr) return scope_.outer->BindSubquery(ast, scope_);
      return NeedsAnalytics("subqueries");
    case sql::ExprKind::kArray:
      return NeedsAnalytics("arrays");
    case sql::ExprKind::kIndex: {
      KDB_ASSIGN_OR_RETURN(ExprPtr whole, Bind(*ast.args.at(0)));
      if (!HasJsonSubscripts(whole->type())) return NeedsAnalytics("arrays");
      KDB_ASSIGN_OR_RETURN(ExprPtr step, Bind(*ast.args.at(1)));
      KDB_RETURN_IF_ERROR(CheckJsonSubscript(step->type()));
      KDB_ASSIGN_OR_RETURN(step, expr::MakeCast(std::move(step), DataType::Of(TypeKind::kText)));
      return expr::MakeCall(kJsonSubscriptCall, {std::move(whole), std::move(step)});
    }
    case sql::ExprKind::kRow:
      return NeedsAnalytics("row constructors");
    case sql::ExprKind::kInterval:
      return NeedsAnalytics("intervals");
  }
  return InternalError("unknown kind of expression");
}

Result<ExprPtr> ExprBinder::BindParam(const sql::Expr& ast) {
  if (ast.number < 1) return InvalidSql("Placeholders are numbered from $1");
  auto index = static_cast<size_t>(ast.number - 1);
  if (index >= scope_.params.size())
    return expr::PlaceholderWithoutValue(index, scope_.params.size());
  const expr::ParamShape shape = scope_.params[index];
  return expr::MakeParam(index, DataType::Of(shape.kind), shape.places);
}

Result<ExprPtr> ExprBinder::BindColumn(const sql::Expr& ast) {
  const std::vector<std::string>& path = ast.path;
  std::string written = fmt::format("{}", fmt::join(path, "."));
  if (path.empty()) return InvalidSql("Empty column name");
  if (scope_.allow_excluded && path.size() == 2 && path[0] == "excluded") {
    std::optional<size_t> ordinal = scope_.schema->Find(path[1]);
    if (!ordinal) return UnknownColumn(written, scope_);
    return expr::MakeExcluded(*ordinal, scope_.schema->column(*ordinal).type);
  }
  if (scope_.schema == nullptr) return UnknownColumn(written, scope_);
  const bool known =
      !path.empty() && sql::QualifiedRelation{scope_.ns, scope_.table, scope_.alias}.IsNamedBy(
                           std::span(path).first(path.size() - 1));
  std::optional<size_t> ordinal;
  if (known) ordinal = scope_.schema->Find(path.back());
  // The table hides an outer one of its name.
  if (!ordinal && scope_.outer != nullptr && (!known || path.size() == 1)) {
    KDB_ASSIGN_OR_RETURN(ExprPtr outer, scope_.outer->BindOuterColumn(ast));
    if (outer != nullptr) return outer;
  }
  if (!ordinal) return UnknownColumn(written, scope_);
  if (aggregates_ != nullptr) return NeedsAnalytics("columns beside aggregates");
  const Column& column = scope_.schema->column(*ordinal);
  if (scope_.mentions_deleted != nullptr && column.name == kDeletedColumn) {
    *scope_.mentions_deleted = true;
  }
  return expr::MakeColumn(*ordinal, column.type);
}

Result<std::vector<ExprPtr>> ExprBinder::BindArgs(const sql::Expr& ast) {
  std::vector<ExprPtr> args;
  args.reserve(ast.args.size());
  for (const sql::ExprPtr& arg : ast.args) {
    if (arg == nullptr) return InvalidSql("DEFAULT is not allowed in this context");
    KDB_ASSIGN_OR_RETURN(ExprPtr bound, BindArg(ast, *arg));
    args.push_back(std::move(bound));
  }
  return args;
}

// Some operators and functions take an array in the form of a text.
Result<ExprPtr> ExprBinder::BindArg(const sql::Expr& call, const sql::Expr& arg) {
  const std::string_view name = call.name;
  if (arg.kind == sql::ExprKind::kArray && name.ends_with("_distance")) return BindArrayText(arg);
  if (name == "?|" || name == "?&" || name.starts_with("ts_rank")) {
    const sql::Expr* array = &arg;
    while (array->kind == sql::ExprKind::kCast && array->array_depth > 0)
      array = array->args[0].get();
    if (array->kind == sql::ExprKind::kArray) {
      KDB_ASSIGN_OR_RETURN(std::vector<ExprPtr> elements, BindArgs(*array));
      return expr::MakeCall("json_build_array", std::move(elements));
    }
  }
  if ((name == "any" || name == "all") && IsArrayParameter(arg) &&
      call.args[0]->kind == sql::ExprKind::kColumn) {
    // Beside a column of that type the elements are read as the cast would read them.
    KDB_ASSIGN_OR_RETURN(const ExprPtr tested, Bind(*call.args[0]));
    if (tested->type() == arg.type) return Bind(*arg.args[0]);
  }
  if (name == "to_char") {
    if (const std::string spelling = FractionSpelling(arg); !spelling.empty()) {
      return DecimalConstant(spelling);
    }
  }
  return Bind(arg);
}

Result<ExprPtr> ExprBinder::BindOperator(const sql::Expr& ast) {
  std::string_view name = ast.name;
  if ((name == "+" || name == "-") && ast.args.size() == 2) {
    bool handled = false;
    Result<ExprPtr> shifted = BindIntervalShift(ast, &handled);
    if (handled) return shifted;
  }
  KDB_ASSIGN_OR_RETURN(std::vector<ExprPtr> args, BindArgs(ast));
  std::string any;
  const bool negated = name == "all";
  if (name == "any" || name == "all") {
    if (!IsTextual(args.at(1)->type().kind)) return NeedsAnalytics("arrays");
    KDB_ASSIGN_OR_RETURN(any, AnyOperator(ast));
    name = any;
  }
  if (Unifies(name)) KDB_RETURN_IF_ERROR(UnifyDecimals(ast, &args));
  for (size_t i = 0; name == "||" && args.size() == 2 && i < 2; ++i) {
    // A literal or parameter that is cast to a text looks like a bare one, which would count as JSON.
    if (ast.args[i]->kind == sql::ExprKind::kCast && IsTextual(args[i]->type().kind) &&
        args[1 - i]->type().kind == TypeKind::kJson) {
      KDB_ASSIGN_OR_RETURN(args[1 - i], expr::MakeCast(args[1 - i], args[i]->type(), false));
    }
  }
  if (name == "<@" && args.size() == 2) {
    std::swap(args[0], args[1]);
    name = "@>";
  }
  KDB_ASSIGN_OR_RETURN(ExprPtr bound, expr::MakeCall(name, std::move(args)));
  if (!negated) return bound;
  return expr::MakeCall("not", {bound});
}

Result<ExprPtr> ExprBinder::BindCall(const sql::Expr& ast) {
  const expr::FunctionInfo* function = expr::FindFunction(ast.name);
  if (function == nullptr)
    return InvalidSql(fmt::format("Invalid function '{}'.", ast.name), Reason::kUndefinedFunction);
  if (ast.over != nullptr || function->kind == expr::FunctionKind::kWindow) {
    return NeedsAnalytics("window functions");
  }
  if (function->kind == expr::FunctionKind::kAggregate) {
    if (aggregates_ == nullptr) return NeedsAnalytics("aggregates");
    return aggregates_->Add(ast);
  }
  if (function->kind == expr::FunctionKind::kTable)
    return NeedsAnalytics("set-returning functions");
  if (ast.star || ast.distinct || ast.filter != nullptr || !ast.order_by.empty()) {
    return NeedsAnalytics("calls with *, DISTINCT, FILTER or ORDER BY");
  }
  if (ast.name == "current_schema" && ast.args.empty() && !scope_.default_ns.empty()) {
    return expr::MakeConstant(Value(Datum::Text(scope_.default_ns)), DataType::Of(TypeKind::kText));
  }
  KDB_ASSIGN_OR_RETURN(std::vector<ExprPtr> args, BindArgs(ast));
  if (Unifies(ast.name)) KDB_RETURN_IF_ERROR(UnifyDecimals(ast, &args));
  if (const std::string spelling = RoundedSpelling(ast); !spelling.empty()) {
    KDB_ASSIGN_OR_RETURN(args[0], DecimalConstant(spelling));
    KDB_ASSIGN_OR_RETURN(ExprPtr rounded, expr::MakeCall(ast.name, std::move(args)));
    return expr::MakeCast(std::move(rounded), DataType::Of(TypeKind::kDouble));
  }
  return expr::MakeCall(ast.name, std::move(args));
}

Result<ExprPtr> ExprBinder::BindCase(const sql::Expr& ast) {
  std::vector<ExprPtr> conditions, results;
  std::vector<const sql::Expr*> written;  // the results
  ExprPtr operand;
  if (ast.operand != nullptr) {
    KDB_ASSIGN_OR_RETURN(operand, Bind(*ast.operand));
  }
  // Every WHEN has to see the same random() or nextval().
  ExprPtr once;
  if (operand != nullptr && operand->changes_per_row()) {
    once = std::exchange(operand, expr::MakeOperand(operand->type()));
  }
  for (size_t i = 0; i + 1 < ast.args.size(); i += 2) {
    KDB_ASSIGN_OR_RETURN(ExprPtr when, Bind(*ast.args[i]));
    if (operand != nullptr) {
      std::vector<ExprPtr> compared{operand, std::move(when)};
      KDB_RETURN_IF_ERROR(UnifyDecimals({ast.operand.get(), ast.args[i].get()}, &compared));
      KDB_ASSIGN_OR_RETURN(when, expr::MakeCall("=", std::move(compared)));
    }
    KDB_ASSIGN_OR_RETURN(ExprPtr then, Bind(*ast.args[i + 1]));
    conditions.push_back(std::move(when));
    results.push_back(std::move(then));
    written.push_back(ast.args[i + 1].get());
  }
  if (ast.else_ != nullptr) {
    KDB_ASSIGN_OR_RETURN(ExprPtr otherwise, Bind(*ast.else_));
    results.push_back(std::move(otherwise));
    written.push_back(ast.else_.get());
  } else {
    results.push_back(expr::MakeConstant(Value(), DataType::Of(TypeKind::kNull)));
  }
  KDB_RETURN_IF_ERROR(UnifyDecimals(written, &results));
  std::vector<ExprPtr> args;
  for (size_t i = 0; i < conditions.size(); ++i) {
    args.push_back(std::move(conditions[i]));
    args.push_back(std::move(results[i]));
  }
  args.push_back(std::move(results.back()));
  KDB_ASSIGN_OR_RETURN(ExprPtr bound, expr::MakeCase(std::move(args)));
  return once == nullptr ? bound : expr::MakeWithOperand(std::move(once), std::move(bound));
}

// ARRAY[a, 1, 2] -> '[' || a || ',1,2]'
Result<ExprPtr> ExprBinder::BindArrayText(const sql::Expr& ast) {
  const DataType text = DataType::Of(TypeKind::kText);
  std::vector<ExprPtr> pieces;
  std::string written = "[";
  for (size_t i = 0; i < ast.args.size(); ++i) {
    if (i > 0) written += ',';
    const std::string number = NumberSpelling(*ast.args[i]);
    written += number;
    if (!number.empty()) continue;
    pieces.push_back(expr::MakeConstant(Value::Text(std::exchange(written, {})), text));
    KDB_ASSIGN_OR_RETURN(ExprPtr element, Bind(*ast.args[i]));
    KDB_ASSIGN_OR_RETURN(element, expr::MakeCast(std::move(element), text));
    // A NULL would make the whole text NULL. As a word, it is refused with the vector.
    ExprPtr word = expr::MakeConstant(Value::Text("null"), text);
    KDB_ASSIGN_OR_RETURN(pieces.emplace_back(),
                         expr::MakeCall("coalesce", {std::move(element), std::move(word)}));
  }
  pieces.push_back(expr::MakeConstant(Value::Text(written + "]"), text));
  return Concatenate(pieces);
}

Result<ExprPtr> ExprBinder::BindForColumn(const sql::Expr& ast, const Column& column) {
  ExprPtr value;
  std::string spelling;
  if (column.type.kind == TypeKind::kDecimal) spelling = FractionSpelling(ast);
  if (!spelling.empty()) {
    value = expr::MakeConstant(Value::Text(std::move(spelling)), DataType::Of(TypeKind::kText));
  } else if (column.type.kind == TypeKind::kEmbedding && ast.kind == sql::ExprKind::kArray) {
    KDB_ASSIGN_OR_RETURN(value, BindArrayText(ast));
  } else if (HoldsMoreDigitsThanDouble(column.type) &&
             (!ast.args.empty() || ast.value.datum().kind == TypeKind::kDouble)) {
    const sql::ExprPtr exact = sql::CloneExpr(ast);
    CastAssignedLiterals(exact.get(), column.type);
    KDB_ASSIGN_OR_RETURN(value, Bind(*exact));
  } else {
    KDB_ASSIGN_OR_RETURN(value, Bind(ast));
  }
  return expr::MakeColumnCoercion(std::move(value), column.type, column.name);
}

// timestamp +- INTERVAL without months is arithmetic in microseconds; everything else about
// intervals is the analytical engine's.
Result<ExprPtr> ExprBinder::BindIntervalShift(const sql::Expr& ast, bool* handled) {
  const sql::Expr* left = ast.args[0].get();
  const sql::Expr* right = ast.args[1].get();
  if (left == nullptr || right == nullptr) return NeedsAnalytics("intervals");
  if (ast.name == "+" && left->kind == sql::ExprKind::kInterval) std::swap(left, right);
  if (right->kind != sql::ExprKind::kInterval || !right->args.empty()) {
    return NeedsAnalytics("intervals");
  }
  *handled = true;
  int64_t micros = 0;
  if (!ParseFixedInterval(right->text, &micros)) return NeedsAnalytics("intervals");
  KDB_ASSIGN_OR_RETURN(ExprPtr base, Bind(*left));
  DataType type = base->type();
  if (!IsDateTimeKind(type.kind)) return NeedsAnalytics("intervals");
  const DataType bigint = DataType::Of(TypeKind::kBigInt);
  KDB_ASSIGN_OR_RETURN(base, expr::MakeCast(std::move(base), bigint));
  ExprPtr shift = expr::MakeConstant(Value(Datum::BigInt(micros)), bigint);
  KDB_ASSIGN_OR_RETURN(base, expr::MakeCall(ast.name, {base, shift}));
  return expr::MakeCast(std::move(base), type);
}

}  // namespace kalamdb::query
