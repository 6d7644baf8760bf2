// Expressions: columns, literals, operators and CASE.
#include <cmath>
#include <utility>

#include "base/ascii.h"
#include "binder/binder.h"
#include "binder/expr_binder.h"
#include "binder/written_number.h"
#include "duckdb_sql/arithmetic_spelling.h"
#include "duckdb_sql/array_spelling.h"
#include "duckdb_sql/call_spelling.h"
#include "duckdb_sql/casts.h"
#include "duckdb_sql/evaluated_calls.h"
#include "duckdb_sql/own_functions.h"
#include "duckdb_sql/repeated_operands.h"
#include "duckdb_sql/sql_writer.h"
#include "expr/functions.h"
#include "expr/placeholder.h"
#include "types/convert.h"
#include "types/interval_text.h"
#include "types/type_marks.h"

namespace kalamdb::analytics {
namespace {

DataType Bool() { return DataType::Of(TypeKind::kBoolean); }
DataType Text() { return DataType::Of(TypeKind::kText); }

bool KnownText(const Fragment& f) { return f.type && IsTextual(f.type->kind); }

bool IsListLike(const sql::Expr& e, const Fragment& f) {
  return e.kind == sql::ExprKind::kArray || (e.kind == sql::ExprKind::kCast && e.array_depth > 0) ||
         f.Is(TypeKind::kList);
}

// The column whose value `e` may be as it is stored; null: there is none.
const sql::Expr* PassedColumn(const sql::Expr& e) {
  if (e.kind == sql::ExprKind::kColumn) return &e;
  if (e.kind == sql::ExprKind::kSubquery) {
    return e.subquery->items.empty() ? nullptr : PassedColumn(*e.subquery->items[0].expr);
  }
  const bool is_case = e.kind == sql::ExprKind::kCase;
  if (!is_case && !expr::ResultRuleOf(e.name).unifies()) return nullptr;
  for (size_t i = is_case ? 1 : 0; i < e.args.size(); i += is_case ? 2 : 1) {
    if (const sql::Expr* const column = PassedColumn(*e.args[i])) return column;
  }
  return e.else_ == nullptr ? nullptr : PassedColumn(*e.else_);
}

// The most digits before the point; 0 for what is no exact number.
int WholeDigits(const sql::Expr& ast, const Fragment& arg) {
  if (arg.Is(TypeKind::kDecimal)) return arg.type->precision - arg.type->scale;
  if (const std::optional<int64_t> literal = ast.whole_number())
    return static_cast<int>(fmt::format_int(*literal).size()) - (*literal <= 0 ? 1 : 0);
  return arg.type && IsInteger(arg.type->kind) ? IntegerDigits(arg.type->kind) : 0;
}

// Whether the operands of a comparison have more digits together than DuckDB's numbers.
bool TooManyDigits(const std::vector<const sql::Expr*>& asts, const std::vector<Fragment>& args) {
  int whole = 0, fraction = 0;
  bool decimals = false;
  for (size_t i = 0; i < args.size(); ++i) {
    whole = std::max(whole, WholeDigits(*asts[i], args[i]));
    if (!args[i].Is(TypeKind::kDecimal)) continue;
    decimals = true;
    fraction = std::max<int>(fraction, args[i].type->scale);
  }
  return decimals && whole + fraction > kMaxDecimalPrecision;
}

// Whether DuckDB would compare the operands otherwise than the row engine does. It merges two
// bounds into a BETWEEN, which fails or finds nothing among embeddings.
bool ComparesOtherwise(std::string_view op, const std::vector<const sql::Expr*>& asts,
                       const std::vector<Fragment>& args) {
  const auto is_embedding = [](const Fragment& arg) { return arg.Is(TypeKind::kEmbedding); };
  const bool orders = IsOneOf(op, {"<", "<=", ">", ">=", "between"});
  return (orders && std::ranges::any_of(args, is_embedding)) || TooManyDigits(asts, args);
}

// DuckDB loses the NULLs of Parquet files when it pushes `x IS DISTINCT FROM 5 OR …` down to them.
// Its parser makes that form of IS NOT TRUE, and of NOT before the opposite tests. A cast hides
// these from it, and is gone once the types are known.
Fragment Negated(const std::string& condition) {
  return Fragment::Of(condition.contains(" IS ") ? "(NOT CAST(" + condition + " AS BOOLEAN))"
                                                 : "(NOT " + condition + ")",
                      Bool());
}

// DuckDB 1.4.4 loses pairs in a join by ranges if one of its conditions compares arrays with NULLs.
// It does not join by a comparison that stands in a list.
std::string NoRangeJoin(const std::string& comparison, const std::vector<Fragment>& args) {
  const auto is_array = [](const Fragment& arg) { return arg.Is(TypeKind::kList); };
  return std::ranges::any_of(args, is_array) ? "[" + comparison + "][1]" : comparison;
}

// Whether a BIGINT is compared with both a floating-point number and a possibly large integer.
// DuckDB would compare all of them as doubles.
bool MixesLargeAndFloating(const std::vector<const sql::Expr*>& asts,
                           const std::vector<Fragment>& args) {
  constexpr int64_t kExactInDouble = int64_t{1} << 53;
  bool floating = false, large = false;
  for (size_t i = 1; i < args.size(); ++i) {
    const std::optional<int64_t> number = asts[i]->whole_number();
    const bool is_small = number > -kExactInDouble && number < kExactInDouble;
    floating |= args[i].type && IsFloating(args[i].type->kind);
    large |= !is_small && (args[i].Is(TypeKind::kBigInt) || args[i].text_value);
  }
  return args[0].Is(TypeKind::kBigInt) && floating && large;
}

std::optional<DataType> CommonType(const std::vector<Fragment>& args, size_t from, size_t step) {
  std::optional<DataType> type;
  for (size_t i = from; i < args.size(); i += step) {
    if (args[i].text_value || args[i].Is(TypeKind::kNull)) continue;
    if (!args[i].type || (type && *type != *args[i].type)) return std::nullopt;
    type = args[i].type;
  }
  return type;
}

bool IsScalarConstant(const sql::ExprPtr& e) {
  return e->kind != sql::ExprKind::kArray && e->array_depth == 0 && IsConstant(*e);
}

}  // namespace

Result<Fragment> SqlWriter::WriteExpr(const sql::Expr& e, const Scope& scope) {
  if (++depth_ > expr::kMaxDepth || ++expression_depth_ > kMaxExpressionDepth) {
    return InvalidSql("Expression is nested too deeply");
  }
  ++size_.expressions;
  if (e.kind == sql::ExprKind::kOperator || e.kind == sql::ExprKind::kCall) ++size_.operations;
  KDB_RETURN_IF_ERROR(size_.Check().At(e.location));
  const bool outside = std::exchange(tainted_, false);
  Operands others = std::exchange(operands_, {});
  Result<Fragment> written = WriteNode(e, scope);
  --depth_;
  --expression_depth_;
  if (written.ok() && written->sql.size() > kMaxExpressionBytes) {
    written = InvalidSql("Expression is too long");
  }
  if (written.ok()) {
    written->masked = written->masked || tainted_;
    const ValueShape shape = written->shape = ShapeOf(e, *written);
    others.parts += shape.parts;
    others.largest = Larger(others.largest, shape);
    if (shape.parts > kMaxValueParts || shape.levels > kMaxValueLevels) {
      written = InvalidSql("A value is nested too deeply");
    }
  }
  operands_ = others;
  tainted_ = tainted_ || outside;
  return std::move(written).At(e.location);
}

ValueShape SqlWriter::ShapeOf(const sql::Expr& e, const Fragment& written) const {
  const bool plain = written.type && written.type->kind != TypeKind::kList;
  ValueShape shape;
  if (e.kind == sql::ExprKind::kRow || e.kind == sql::ExprKind::kArray) {
    shape = {operands_.parts + 1, operands_.largest.levels + 1};
    // The text of the statement bounds the constants of an array.
    if (e.kind == sql::ExprKind::kArray)
      shape.parts -= static_cast<size_t>(std::ranges::count_if(e.args, IsScalarConstant));
  } else if (!plain && (e.kind != sql::ExprKind::kOperator || e.name == "||")) {
    shape = Larger(written.shape, operands_.largest);
    if (e.kind == sql::ExprKind::kCall) ++shape.levels;  // ARRAY_AGG and the like
  }
  return shape;
}

Result<Args> SqlWriter::WriteArgs(const std::vector<sql::ExprPtr>& args, const Scope& scope) {
  Args written;
  written.reserve(args.size());
  for (const sql::ExprPtr& arg : args) {
    if (arg == nullptr) return InvalidSql("DEFAULT is not allowed in this context");
    KDB_ASSIGN_OR_RETURN(Fragment fragment, WriteExpr(*arg, scope));
    written.push_back(std::move(fragment));
  }
  return written;
}

Result<Fragment> SqlWriter::WriteNode(const sql::Expr& e, const Scope& scope) {
  switch (e.kind) {
    case sql::ExprKind::kLiteral:
      return WriteLiteral(e);
    case sql::ExprKind::kParam:
      return WriteParam(e);
    case sql::ExprKind::kColumn:
      return WriteColumn(e, scope);
    case sql::ExprKind::kStar:
      return InvalidSql("'*' is only allowed in a select list and in count(*)");
    case sql::ExprKind::kCall:
      return WriteCall(e, scope);
    case sql::ExprKind::kOperator:
      return WriteOperator(e, scope);
    case sql::ExprKind::kCase:
      return WriteCase(e, scope);
    case sql::ExprKind::kCast:
      return WriteCast(e, scope);
    case sql::ExprKind::kSubquery:
      return WriteSubquery(e, scope);
    case sql::ExprKind::kArray:
      return WriteArray(e, scope);
    case sql::ExprKind::kRow: {
      KDB_ASSIGN_OR_RETURN(Args args, WriteArgs(e.args, scope));
      std::string sql = "row(";
      for (size_t i = 0; i < args.size(); ++i) sql += (i > 0 ? ", " : "") + args[i].sql;
      return Fragment::Of(sql + ")");
    }
    case sql::ExprKind::kInterval:
      if (!e.args.empty()) {
        KDB_ASSIGN_OR_RETURN(const Fragment value, WriteExpr(*e.args[0], scope));
        return CastToInterval(value);
      }
      KDB_RETURN_IF_ERROR(ParseInterval(e.text).status());
      return AsInterval(Fragment::Of(QuoteText(e.text), Text()));
    case sql::ExprKind::kExtract: {
      KDB_ASSIGN_OR_RETURN(Fragment arg, WriteExpr(*e.args.at(0), scope));
      sql::Expr field;
      field.value = kalamdb::Value::Text(e.name);
      KDB_ASSIGN_OR_RETURN(Fragment name, WriteLiteral(field));
      return WriteDatePart({&field, e.args[0].get()}, {name, arg});
    }
    case sql::ExprKind::kIndex: {
      KDB_ASSIGN_OR_RETURN(Args args, WriteArgs(e.args, scope));
      if (args.size() != 2) return InvalidSql("array slices are not supported");
      if (args[0].type && query::HasJsonSubscripts(*args[0].type)) {
        if (args[1].type) KDB_RETURN_IF_ERROR(query::CheckJsonSubscript(*args[1].type));
        args[1] = Cast(args[1], Text(), false);
        return WriteEvaluated(query::kJsonSubscriptCall, {e.args[0].get(), &e}, args);
      }
      KDB_RETURN_IF_ERROR(CheckIsNoText(args[0]));
      const sql::Expr& place = *e.args[1];
      // DuckDB counts negative places from the end; here there is nothing.
      const bool counted = place.whole_number() > 0;
      if (args[1].text_value) args[1] = Cast(args[1], DataType::Of(TypeKind::kBigInt), false);
      std::string index = args[1].sql;
      if (!counted) {
        RepeatedOperands operands(place, scope);
        operands.Lift(&index, place);
        index = operands.Add(ForAnything(index), place);
        index = operands.Wrap(fmt::format("(CASE WHEN {0} > 0 THEN {0} END)", index));
      }
      std::string sql = fmt::format("({})[{}]", args[0].sql, index);
      const std::optional<DataType> element =
          args[0].Is(TypeKind::kEmbedding) ? DataType::Of(TypeKind::kFloat) : ElementType(args[0]);
      return element ? WithType(std::move(sql), *element) : Fragment::Of(std::move(sql));
    }
  }
  return InternalError("unknown kind of expression");
}

// Elements meet in one type as the results of CASE do.
Result<Fragment> SqlWriter::WriteArray(const sql::Expr& e, const Scope& scope) {
  KDB_ASSIGN_OR_RETURN(Args args, WriteArgs(e.args, scope));
  std::vector<const sql::Expr*> asts;
  for (const sql::ExprPtr& arg : e.args) asts.push_back(arg.get());
  Unify(asts, &args);
  std::optional<DataType> element;
  if (!args.empty()) {
    KDB_ASSIGN_OR_RETURN(element, CastToCommonType(asts, &args));
  }
  std::string sql = "[";
  for (size_t i = 0; i < args.size(); ++i) {
    const bool other = element && IsNumeric(element->kind) && args[i].type != element;
    const Fragment arg = other ? Cast(args[i], *element, false) : args[i];
    sql += (i > 0 ? ", " : "") + ForAnything(arg.sql);
  }
  return Fragment::Of(sql + "]",
                      element ? DataType::ListOf(*element) : DataType::Of(TypeKind::kList));
}

std::string SqlWriter::Bind(BoundValue value) {
  // The same value is the same parameter: GROUP BY recognises expressions by their text.
  for (size_t i = 0; i < statement_.values.size(); ++i) {
    BoundValue& there = statement_.values[i];
    if (there.kind == value.kind && there.param == value.param &&
        value.kind != BoundValue::Kind::kLiteral) {
      ++there.uses;
      return fmt::format("${}", i + 1);
    }
  }
  statement_.values.push_back(std::move(value));
  return fmt::format("${}", statement_.values.size());
}

Result<Fragment> SqlWriter::WriteLiteral(const sql::Expr& e) {
  const Datum& d = e.value.datum();
  if (d.null) return Fragment::Of("NULL", DataType::Of(TypeKind::kNull));
  const DataType type = DataType::Of(d.kind);
  switch (d.kind) {
    case TypeKind::kBoolean:
      return Fragment::Of(d.b ? "true" : "false", type);
    case TypeKind::kSmallInt:
    case TypeKind::kInt:
    case TypeKind::kBigInt:
      if (d.i == INT64_MIN) return Fragment::Of("CAST('-9223372036854775808' AS BIGINT)", type);
      return Fragment::Of(d.i < 0 ? fmt::format("({})", d.i) : fmt::format("{}", d.i), type);
    case TypeKind::kFloat:
    case TypeKind::kDouble: {
      const DataType number = DataType::Of(TypeKind::kDouble);
      if (!std::isfinite(d.d))
        return Fragment::Of(fmt::format("CAST('{}' AS DOUBLE)", d.d), number);
      return Fragment::Of(fmt::format("({:.17e})", d.d), number);
    }
    case TypeKind::kText: {
      Fragment text;
      if (d.text().contains('\0')) {
        text = Fragment::Of(Bind({BoundValue::Kind::kLiteral, 0, e.value}), type);
      } else {
        text = Fragment::Of(QuoteText(d.text()), type);
      }
      text.text_value = true;
      return text;
    }
    case TypeKind::kBytes:
      return Fragment::Of(fmt::format("unhex('{}')", HexEncode(d.text())), type);
    default:
      return Fragment::Of(DuckDbConstant(d, type), type);
  }
}

Result<Fragment> SqlWriter::WriteParam(const sql::Expr& e) {
  if (e.number < 1) return InvalidSql("Placeholders are numbered from $1");
  const auto index = static_cast<size_t>(e.number - 1);
  if (index >= options_.params.size())
    return expr::PlaceholderWithoutValue(index, options_.params.size());
  const DataType type = DataType::Of(options_.params[index].kind);
  // A plan is made for kinds of values, and NULL is one.
  if (type.kind == TypeKind::kNull) return Fragment::Of("NULL", type);
  Fragment param = Fragment::Of(Bind({BoundValue::Kind::kParam, index, {}}), type);
  param.parameter = true;
  param.places = options_.params[index].places;
  param.text_value = type.kind == TypeKind::kText;
  if (!param.text_value) param.sql = fmt::format("CAST({} AS {})", param.sql, DuckDbTypeName(type));
  return param;
}

Result<Fragment> SqlWriter::WriteColumn(const sql::Expr& e, const Scope& scope) {
  const LevelState* level = scope.level;
  Result<ResolvedColumn> resolved = ResolveColumn(scope, e.path);
  // Expressions in HAVING, ORDER BY and DISTINCT ON may use an output, where no column of this
  // query or of an outer one is called so.
  if (e.path.size() == 1 && level != nullptr && level->outputs != nullptr &&
      resolved.code() == ErrorCode::kColumnNotFound) {
    if (NamesDifferentOutputs(e, *level->outputs))
      return InvalidSql(fmt::format("Ambiguous reference to field {}", e.path[0]));
    if (const size_t position = OutputPosition(e, *level->outputs); position != 0) {
      const ScopeColumn* const output = &(*level->outputs)[position - 1];
      if (output->uses_outer && scope.parent != nullptr && scope.parent->level != nullptr)
        ++scope.parent->level->column_uses;
      if (output->uses_own) ++scope.level->column_uses;
      KDB_RETURN_IF_ERROR(size_.AddCopy(output->sql.size()));
      tainted_ = tainted_ || output->masked;
      return Fragment::ValueOf(*output, "(" + output->sql + ")");
    }
  }
  if (!resolved.ok()) return resolved.status();
  const ScopeColumn& column = resolved->column;
  if (resolved->level != nullptr) ++resolved->level->column_uses;
  if (column.scan >= 0 && column.name == kDeletedColumn && resolved->level != nullptr &&
      resolved->level->Filters(column.scan)) {
    statement_.scans[static_cast<size_t>(column.scan)].spec.include_deleted = true;
  }
  tainted_ = tainted_ || column.masked;
  if (column.scan >= 0) named_columns_.insert(column.sql);
  Fragment fragment = Fragment::ValueOf(column, column.sql);
  fragment.column = column;
  return fragment;
}

Result<Fragment> SqlWriter::WriteOperator(const sql::Expr& e, const Scope& scope) {
  std::string_view op = e.name;
  KDB_ASSIGN_OR_RETURN(Args args, WriteArgs(e.args, scope));
  const size_t n = args.size();
  std::vector<const sql::Expr*> asts;
  for (const sql::ExprPtr& arg : e.args) asts.push_back(arg.get());

  if ((op == "and" || op == "or") && n >= 1) return WriteJunction(op == "and", e, args, scope);
  if (((op == "in" && n > 2) || (op == "between" && n == 3)) && MixesLargeAndFloating(asts, args)) {
    return WriteEvaluated(op, asts, args);
  }
  if (op == "in" && n >= 2) {
    KDB_RETURN_IF_ERROR(Align("=", asts, &args));
    if (ComparesOtherwise(op, asts, args)) return WriteEvaluated(op, asts, args);
    // DuckDB makes a comparison for each element.
    RepeatedOperands operands(e, scope);
    if (IsVolatile(*asts[0])) {
      for (size_t i = 0; i < n; ++i) operands.Lift(&args[i].sql, *asts[i]);
      args[0].sql = operands.Add(args[0].sql, *asts[0]);
    }
    std::string sql = "(" + args[0].sql + " IN (";
    for (size_t i = 1; i < n; ++i) sql += (i > 1 ? ", " : "") + args[i].sql;
    return Fragment::Of(operands.Wrap(sql + "))"), Bool());
  }
  if (n == 1) {
    if (op == "not") return Negated(args[0].sql);
    if (op == "is not true") return Negated("(" + args[0].sql + " IS TRUE)");
    if (op == "is not false") return Negated("(" + args[0].sql + " IS FALSE)");
    if (op == "-" || op == "+") {
      std::string sql = fmt::format("({} {})", op, args[0].sql);
      if (args[0].interval) return Fragment::Interval(std::move(sql));
      return args[0].type ? WithType(std::move(sql), *args[0].type) : Fragment::Of(std::move(sql));
    }
    if (op == "!!") return WriteEvaluated(op, asts, args);
    if (op == "~") return Fragment::Of("(~ " + args[0].sql + ")", args[0].type);
    static constexpr std::pair<std::string_view, std::string_view> kTests[] = {
        {"is null", "IS NULL"},
        {"is not null", "IS NOT NULL"},
        {"is true", "IS TRUE"},
        {"is false", "IS FALSE"}};
    for (const auto& [name, word] : kTests) {
      if (op == name) return Fragment::Of(fmt::format("({} {})", args[0].sql, word), Bool());
    }
  }
  if (op == "between" && n == 3) {
    // A text gets the type of each bound in turn.
    if (args[0].text_value && args[1].type && args[2].type &&
        args[1].type->kind != args[2].type->kind)
      return WriteEvaluated(op, asts, args);
    KDB_RETURN_IF_ERROR(Align(">=", asts, &args));
    if (ComparesOtherwise(op, asts, args)) return WriteEvaluated(op, asts, args);
    return Fragment::Of(
        NoRangeJoin(fmt::format("({} BETWEEN {} AND {})", args[0].sql, args[1].sql, args[2].sql),
                    args),
        Bool());
  }
  if ((op == "like" || op == "ilike" || op == "similar to") && (n == 2 || n == 3)) {
    return WriteEvaluated(op, asts, args);
  }
  if (n != 2) return InvalidSql(fmt::format("Invalid operator '{}'", e.name));

  for (std::string_view comparison :
       {"=", "<>", "<", "<=", ">", ">=", "is distinct from", "is not distinct from"}) {
    if (op != comparison) continue;
    KDB_RETURN_IF_ERROR(Align(op, asts, &args));
    if (ComparesOtherwise(op, asts, args)) return WriteEvaluated(op, asts, args);
    if (op == "is distinct from") {
      return Negated(fmt::format("({} IS NOT DISTINCT FROM {})", args[0].sql, args[1].sql));
    }
    const std::string sql = fmt::format("({} {} {})", args[0].sql, AsciiUpper(op), args[1].sql);
    return Fragment::Of(op == "=" || op.starts_with("is") ? sql : NoRangeJoin(sql, args), Bool());
  }
  if (op == "any" || op == "all") {
    KDB_ASSIGN_OR_RETURN(const std::string any, query::AnyOperator(e));
    Fragment found;
    if (args[1].type && IsTextual(args[1].type->kind)) {
      if (args[0].interval) return NeedsKnownType("an array beside an interval");
      KDB_ASSIGN_OR_RETURN(found, WriteEvaluated(any, asts, args));
    } else {
      found = WriteAny(any.substr(0, any.find(' ')), e, args, scope);
    }
    return op == "any" ? found : Fragment::Of("(NOT " + found.sql + ")", Bool());
  }
  const auto full_text = [](const Fragment& arg) { return arg.type && IsFullTextType(*arg.type); };
  if (op == "@@" && (!args[0].type || !args[1].type)) {
    return InvalidSql("the operands of @@ need known types: cast them to TSVECTOR and TSQUERY");
  }
  if (op == "@@" || ((op == "||" || op == "&&") && std::ranges::any_of(args, full_text))) {
    return WriteEvaluated(op, asts, args);
  }
  if (op == "~" || op == "~*" || op == "!~" || op == "!~*") {
    return WriteEvaluated(op, asts, args);
  }
  if (op == "<@") {
    std::swap(args[0], args[1]);
    std::swap(asts[0], asts[1]);
    op = "@>";
  }
  if (op == "&&" ||
      (op == "@>" && (IsListLike(*asts[0], args[0]) || IsListLike(*asts[1], args[1])))) {
    for (const Fragment& arg : args) {
      if (!arg.text_value) KDB_RETURN_IF_ERROR(CheckIsNoText(arg));
    }
    return WriteOverlap(/*all=*/op == "@>", asts, args, {e, scope});
  }
  for (std::string_view json : {"->", "->>", "#>", "#>>", "?", "?|", "?&", "@>"}) {
    if (op == json) return WriteEvaluated(op, asts, args);
  }
  if (op == "||" && (args[0].Is(TypeKind::kJson) || args[1].Is(TypeKind::kJson))) {
    const std::optional<Result<expr::ExprPtr>> probe = ProbeCall(op, asts, args);
    if (probe && probe->ok() && (**probe)->type().kind == TypeKind::kJson) {
      return WriteEvaluated((**probe)->name(), asts, args);
    }
  }
  if (op == "||") {
    for (size_t i = 0; i < 2; ++i) {
      const Fragment &list = args[i], &element = args[1 - i];
      if (!IsListLike(*asts[i], list) || IsListLike(*asts[1 - i], element)) continue;
      // What stands in an array has no type that is known here.
      const bool known = element.type || asts[1 - i]->kind == sql::ExprKind::kIndex;
      if (!known || element.text_value || element.Is(TypeKind::kNull)) continue;
      const sql::Expr* const column = PassedColumn(*asts[1 - i]);
      if (column != nullptr && element.Is(TypeKind::kText)) text_as_element_ = column->path.back();
      RepeatedOperands operands(e, scope);
      for (size_t k = 0; k < 2; ++k) operands.Lift(&args[k].sql, *asts[k]);
      const std::string array = operands.Add(list.sql, *asts[i]);
      const std::string longer = i == 0 ? fmt::format("list_append({}, {})", array, element.sql)
                                        : fmt::format("list_prepend({}, {})", element.sql, array);
      return Fragment::Of(operands.Wrap(fmt::format("(CASE WHEN {} THEN {} END)",
                                                    HasFewElements(array, 8), longer)),
                          ListType(args));
    }
    if (IsListLike(*asts[0], args[0]) || IsListLike(*asts[1], args[1])) {
      return WriteJoinedArrays(asts, std::move(args), {e, scope});
    }
    const bool beside_text = std::ranges::any_of(
        args, [](const Fragment& arg) { return KnownText(arg) && !arg.text_value; });
    for (size_t i = 0; i < 2; ++i) {
      if (args[i].text_value && args[1 - i].Is(TypeKind::kBytes)) {
        args[i] = Cast(args[i], *args[1 - i].type, false);
      } else if (args[i].Is(TypeKind::kBytes)
                     ? beside_text
                     : args[i].interval || (args[i].type && !KnownText(args[i]))) {
        args[i] = Cast(args[i], Text(), false);
      }
    }
    std::string sql = fmt::format("({} || {})", args[0].sql, args[1].sql);
    std::optional<DataType> type = Text();
    if (std::any_of(args.begin(), args.end(),
                    [](const Fragment& f) { return !f.type || f.Is(TypeKind::kBytes); })) {
      type = CommonType(args, 0, 1);
    }
    if (!type) return Fragment::Of(std::move(sql));
    // A NULL that DuckDB sees through has no type there.
    return Fragment::Of(fmt::format("CAST({} AS {})", sql, DuckDbTypeName(*type)), type);
  }
  return WriteArithmetic(op, e, std::move(args));
}

Result<Fragment> SqlWriter::WriteCase(const sql::Expr& e, const Scope& scope) {
  KDB_ASSIGN_OR_RETURN(Args args, WriteArgs(e.args, scope));
  std::string operand;
  if (e.operand != nullptr) {
    KDB_ASSIGN_OR_RETURN(Fragment written, WriteExpr(*e.operand, scope));
    Args compared{std::move(written)};
    std::vector<const sql::Expr*> written_as{e.operand.get()};
    for (size_t i = 0; i + 1 < args.size(); i += 2) {
      compared.push_back(std::move(args[i]));
      written_as.push_back(e.args[i].get());
    }
    KDB_RETURN_IF_ERROR(Align("=", written_as, &compared));
    operand = std::move(compared[0].sql);
    for (size_t i = 0; i + 1 < args.size(); i += 2) args[i] = std::move(compared[i / 2 + 1]);
  }
  Args results;
  std::vector<const sql::Expr*> asts;
  for (size_t i = 1; i < args.size(); i += 2) {
    results.push_back(std::move(args[i]));
    asts.push_back(e.args[i].get());
  }
  if (e.else_ != nullptr) {
    KDB_ASSIGN_OR_RETURN(Fragment otherwise, WriteExpr(*e.else_, scope));
    results.push_back(std::move(otherwise));
    asts.push_back(e.else_.get());
  }
  Unify(asts, &results);
  KDB_ASSIGN_OR_RETURN(std::optional<DataType> type, CastToCommonType(asts, &results));
  std::string sql = "(CASE ";
  // DuckDB computes the operand for each WHEN.
  constexpr size_t kBytesPerCopy = 4 * kBytesPerExpression;  // a long operand is mostly one literal
  size_.expressions += args.size() / 2 * (operand.size() / kBytesPerCopy);
  KDB_RETURN_IF_ERROR(size_.Check());
  RepeatedOperands once(e, scope);
  if (e.operand != nullptr)
    sql += (IsVolatile(*e.operand) ? once.Add(operand, *e.operand) : operand) + " ";
  size_t next = 0;
  for (size_t i = 0; i + 1 < args.size(); i += 2) {
    sql += fmt::format("WHEN {} THEN {} ", args[i].sql, results[next++].sql);
  }
  if (next < results.size()) sql += "ELSE " + results[next].sql + " ";
  sql = once.Wrap(sql + "END)");
  if (AllIntervals(results)) return Fragment::Interval(std::move(sql));
  if (std::all_of(results.begin(), results.end(),
                  [](const Fragment& f) { return f.Is(TypeKind::kNull); })) {
    type = DataType::Of(TypeKind::kNull);
  }
  return type ? WithType(std::move(sql), *type) : Fragment::Of(std::move(sql));
}

}  // namespace kalamdb::analytics
