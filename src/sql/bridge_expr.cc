// Scalar expressions but operators, calls and casts.
#include <fmt/format.h>

#include <optional>

#include "sql/bridge.h"
#include "sql/build.h"
#include "sql/lexer.h"

namespace kalamdb::sql {

namespace {

// catalog.schema.table.column
constexpr size_t kMaxNameParts = 4;

std::string_view ValueFunctionName(PgQuery__SQLValueFunctionOp op) {
  switch (op) {
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_DATE:
      return "current_date";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIME:
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIME_N:
      return "current_time";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIMESTAMP:
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_TIMESTAMP_N:
      return "current_timestamp";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIME:
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIME_N:
      return "localtime";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIMESTAMP:
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_LOCALTIMESTAMP_N:
      return "localtimestamp";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_ROLE:
      return "current_role";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_USER:
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_USER:
      return "current_user";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_SESSION_USER:
      return "session_user";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_CATALOG:
      return "current_database";
    case PG_QUERY__SQLVALUE_FUNCTION_OP__SVFOP_CURRENT_SCHEMA:
      return "current_schema";
    default:
      return {};
  }
}

// What a refused node is called in the message.
std::string NodeTitle(int node_case) {
  switch (node_case) {
    case PG_QUERY__NODE__NODE_NAMED_ARG_EXPR:
      return "named arguments";
    case PG_QUERY__NODE__NODE_XML_EXPR:
      return "XML expressions";
    case PG_QUERY__NODE__NODE_MULTI_ASSIGN_REF:
      return "assignment to several columns at once";
    case PG_QUERY__NODE__NODE_SET_TO_DEFAULT:
      return "DEFAULT outside VALUES and SET";
    case PG_QUERY__NODE__NODE__NOT_SET:
      return "an empty expression";
    default:
      return fmt::format("an expression of kind {}", node_case);
  }
}

}  // namespace

ExprPtr Bridge::Make(ExprKind kind, int location) const {
  auto e = std::make_unique<Expr>();
  e->kind = kind;
  e->location = location;
  return e;
}

ExprPtr Bridge::MakeOperator(std::string_view name, int location, ExprPtr a, ExprPtr b,
                             ExprPtr c) const {
  ExprPtr e = Make(ExprKind::kOperator, location);
  e->name = name;
  e->args.reserve(c ? 3 : b ? 2 : 1);
  e->args.push_back(std::move(a));
  if (b) e->args.push_back(std::move(b));
  if (c) e->args.push_back(std::move(c));
  return e;
}

ExprPtr Bridge::MakeSyntaxCall(std::string_view name, std::string text, ExprPtr operand) const {
  ExprPtr e = Make(ExprKind::kCall, operand ? operand->location : -1);
  e->name = name;
  e->text = std::move(text);
  e->args.push_back(std::move(operand));
  return e;
}

ExprPtr Bridge::Negated(ExprPtr e) const {
  const int location = e ? e->location : -1;
  return MakeOperator("not", location, std::move(e));
}

std::vector<ExprPtr> Bridge::ToExprs(PgNodes elements) {
  std::vector<ExprPtr> list;
  list.reserve(elements.size());
  for (const PgNode* element : elements) {
    if (failed()) break;
    list.push_back(ToExpr(element));
  }
  return list;
}

ExprPtr Bridge::ToList(ExprKind kind, std::string_view name, PgNodes elements, int location) {
  ExprPtr e = Make(kind, location);
  e->name = name;
  e->args = ToExprs(elements);
  return e;
}

ExprPtr Bridge::ToExpr(const PgNode* node) {
  CountRepeated(0);
  CheckRepeated();
  if (failed()) return nullptr;
  switch (CaseOf(node)) {
    case PG_QUERY__NODE__NODE_A_CONST:
      return ToConstant(*node->a_const);
    case PG_QUERY__NODE__NODE_COLUMN_REF:
      return ToColumn(*node->column_ref);
    case PG_QUERY__NODE__NODE_A_EXPR:
      return ToOperator(*node->a_expr);
    case PG_QUERY__NODE__NODE_BOOL_EXPR:
      return ToBoolean(*node->bool_expr);
    case PG_QUERY__NODE__NODE_FUNC_CALL:
      return ToCall(*node->func_call);
    case PG_QUERY__NODE__NODE_TYPE_CAST:
      return ToCast(*node->type_cast);
    case PG_QUERY__NODE__NODE_PARAM_REF: {
      ExprPtr e = Make(ExprKind::kParam, Location(node->param_ref->location));
      e->number = node->param_ref->number;
      if (e->number < 1) Unsupported("a placeholder without a number");
      return e;
    }
    case PG_QUERY__NODE__NODE_NULL_TEST:
      return ToNullTest(*node->null_test);
    case PG_QUERY__NODE__NODE_BOOLEAN_TEST:
      return ToBooleanTest(*node->boolean_test);
    case PG_QUERY__NODE__NODE_SUB_LINK:
      return ToSubLink(*node->sub_link);
    case PG_QUERY__NODE__NODE_CASE_EXPR:
      return ToCase(*node->case_expr);
    case PG_QUERY__NODE__NODE_COALESCE_EXPR:
      return ToList(ExprKind::kCall, "coalesce", *node->coalesce_expr);
    case PG_QUERY__NODE__NODE_MIN_MAX_EXPR: {
      const bool greatest = node->min_max_expr->op == PG_QUERY__MIN_MAX_OP__IS_GREATEST;
      return ToList(ExprKind::kCall, greatest ? "greatest" : "least", *node->min_max_expr);
    }
    case PG_QUERY__NODE__NODE_GROUPING_FUNC:
      return ToList(ExprKind::kCall, "grouping", *node->grouping_func);
    case PG_QUERY__NODE__NODE_ROW_EXPR:
      return ToList(ExprKind::kRow, "", *node->row_expr);
    case PG_QUERY__NODE__NODE_A_ARRAY_EXPR:
      return ToList(ExprKind::kArray, "",
                    {node->a_array_expr->elements, node->a_array_expr->n_elements},
                    Location(node->a_array_expr->location));
    case PG_QUERY__NODE__NODE_SQLVALUE_FUNCTION:
      return ToValueFunction(*node->sqlvalue_function);
    case PG_QUERY__NODE__NODE_A_INDIRECTION:
      return ToIndex(*node->a_indirection);
    case PG_QUERY__NODE__NODE_COLLATE_CLAUSE:
      return ToCollate(*node->collate_clause);
    default:
      Unsupported(NodeTitle(CaseOf(node)));
      return nullptr;
  }
}

ExprPtr Bridge::ToNumber(std::string_view digits, int location) {
  ExprPtr e = Make(ExprKind::kLiteral, location);
  CountRepeated(digits.size());
  std::string spelled(digits);
  const std::optional<Datum> number = NumberValue(spelled);
  if (!number) {
    Refuse(fmt::format("Number '{}' is out of range", digits));
    return e;
  }
  e->value = Value(*number);
  if (number->kind == TypeKind::kDouble) e->text = std::move(spelled);
  return e;
}

ExprPtr Bridge::ToConstant(const PgQuery__AConst& m) {
  const int location = Location(m.location);
  if (m.val_case == PG_QUERY__A__CONST__VAL_FVAL) return ToNumber(m.fval->fval, location);
  ExprPtr e = Make(ExprKind::kLiteral, location);
  switch (m.val_case) {
    case PG_QUERY__A__CONST__VAL_SVAL:
      e->value = Value(Datum::Text(m.sval->sval));
      break;
    case PG_QUERY__A__CONST__VAL_IVAL:
      e->value = Value(Datum::Int(TypeKind::kInt, m.ival->ival));
      break;
    case PG_QUERY__A__CONST__VAL_BOOLVAL:
      e->value = Value(Datum::Bool(m.boolval->boolval != 0));
      break;
    case PG_QUERY__A__CONST__VAL_BSVAL: {
      // x1f or b01.
      const std::string_view bits = m.bsval->bsval;
      std::string bytes;
      if (bits.empty() || !HexValue(fmt::format("{}'{}'", bits[0], bits.substr(1)), &bytes)) {
        Refuse("A bytes literal is X'...' with an even number of hex digits");
      }
      e->value = Value(Datum::Bytes(TypeKind::kBytes, bytes));
      break;
    }
    default:
      if (m.isnull == 0) Unsupported("this constant");
  }
  if (e->value.datum().has_bytes()) CountRepeated(e->value.datum().text().size());
  return e;
}

ExprPtr Bridge::ToColumn(const PgQuery__ColumnRef& m) {
  const int64_t offset = m.location;
  ExprPtr e = Make(ExprKind::kColumn, text_.OriginalOffset(offset));
  for (const PgNode* part : PgNodes(m.fields, m.n_fields)) {
    if (CaseOf(part) == PG_QUERY__NODE__NODE_A_STAR) {
      e->kind = ExprKind::kStar;
      if (const auto* except = text_.StarExcept(offset)) e->except = *except;
      for (const std::string& name : e->except) CountRepeated(name.size());
    } else {
      e->path.push_back(NameOf(part));
      if (failed()) continue;
      const std::string_view written = text_.RealName(part->string->sval);
      if (written != e->path.back()) columns_with_capitals_.insert(written);
    }
  }
  const size_t limit = e->kind == ExprKind::kStar ? kMaxNameParts - 1 : kMaxNameParts;
  if (e->path.size() > limit) {
    Refuse(fmt::format("Name '{}' has too many parts", fmt::join(e->path, ".")));
  }
  if (named_query_.call != nullptr && e->kind == ExprKind::kColumn && e->path.size() == 1 &&
      e->path[0] == named_query_.name) {
    const TwiceConverted again(this);
    return ToCall(*named_query_.call);
  }
  return e;
}

ExprPtr Bridge::ToBoolean(const PgQuery__BoolExpr& m) {
  switch (m.boolop) {
    case PG_QUERY__BOOL_EXPR_TYPE__AND_EXPR:
      return ToList(ExprKind::kOperator, "and", m);
    case PG_QUERY__BOOL_EXPR_TYPE__OR_EXPR:
      return ToList(ExprKind::kOperator, "or", m);
    default:
      return ToList(ExprKind::kOperator, "not", m);
  }
}

ExprPtr Bridge::ToSubLink(const PgQuery__SubLink& m) {
  ExprPtr e = Make(ExprKind::kSubquery, Location(m.location));
  switch (m.sub_link_type) {
    case PG_QUERY__SUB_LINK_TYPE__EXISTS_SUBLINK:
      e->sublink = SubLink::kExists;
      break;
    case PG_QUERY__SUB_LINK_TYPE__ALL_SUBLINK:
      e->sublink = SubLink::kAll;
      break;
    case PG_QUERY__SUB_LINK_TYPE__ANY_SUBLINK:
      e->sublink = SubLink::kAny;
      break;
    case PG_QUERY__SUB_LINK_TYPE__EXPR_SUBLINK:
      e->sublink = SubLink::kScalar;
      break;
    case PG_QUERY__SUB_LINK_TYPE__ARRAY_SUBLINK:
      e->sublink = SubLink::kArray;
      break;
    default:
      Unsupported("this kind of subquery");
      return e;
  }
  if (e->sublink == SubLink::kAny || e->sublink == SubLink::kAll) {
    e->name = m.n_oper_name > 0 ? OperatorName({m.oper_name, m.n_oper_name}) : "=";
    e->args.push_back(ToExpr(m.testexpr));
  }
  if (!failed()) e->subquery = ToSubquery(m.subselect);
  // EXISTS (SELECT FROM t)
  Select* const query = failed() || e->sublink != SubLink::kExists ? nullptr : e->subquery.get();
  if (query != nullptr && query->items.empty() && !query->from.empty()) {
    query->items.emplace_back().expr = BuildLiteral(Datum::Bool(true));
  }
  return e;
}

ExprPtr Bridge::ToCase(const PgQuery__CaseExpr& m) {
  ExprPtr e = Make(ExprKind::kCase, Location(m.location));
  if (m.arg != nullptr) e->operand = ToExpr(m.arg);
  for (const PgNode* w : PgNodes(m.args, m.n_args)) {
    if (failed()) break;
    const PgQuery__CaseWhen& when = *w->case_when;
    e->args.push_back(ToExpr(when.expr));
    e->args.push_back(ToExpr(when.result));
  }
  if (m.defresult != nullptr) e->else_ = ToExpr(m.defresult);
  return e;
}

ExprPtr Bridge::ToIndex(const PgQuery__AIndirection& m) {
  constexpr size_t kMostSubscripts = 64;  // each is a level of the tree
  if (m.n_indirection > kMostSubscripts) Unsupported("so many subscripts");
  ExprPtr e = ToExpr(m.arg);
  for (const PgNode* step : PgNodes(m.indirection, m.n_indirection)) {
    if (failed()) break;
    if (CaseOf(step) == PG_QUERY__NODE__NODE_STRING && dialect_ == Dialect::kPostgres &&
        m.n_indirection == 1) {
      return MakeSyntaxCall(kFieldCall, NameOf(step), std::move(e));
    }
    if (CaseOf(step) != PG_QUERY__NODE__NODE_A_INDICES) {
      Unsupported("fields of composite values");
      break;
    }
    const PgQuery__AIndices& index = *step->a_indices;
    if (index.is_slice) Unsupported("array slices");
    ExprPtr outer = Make(ExprKind::kIndex, e->location);
    outer->args.push_back(std::move(e));
    outer->args.push_back(ToExpr(index.uidx));
    e = std::move(outer);
  }
  return e;
}

ExprPtr Bridge::ToNullTest(const PgQuery__NullTest& m) {
  const bool is_null = m.nulltesttype == PG_QUERY__NULL_TEST_TYPE__IS_NULL;
  const std::string_view test = is_null ? "is null" : "is not null";
  const int location = Location(m.location);
  const PgNode* arg = m.arg;
  if (CaseOf(arg) == PG_QUERY__NODE__NODE_ROW_EXPR) return RowNullTest(test, arg, location);
  return MakeOperator(test, location, ToExpr(arg));
}

ExprPtr Bridge::ToBooleanTest(const PgQuery__BooleanTest& m) {
  static constexpr std::array<std::string_view, 7> kNames = {
      "", "is true", "is not true", "is false", "is not false", "is null", "is not null"};
  const int64_t type = m.booltesttype;
  if (type < 1 || type >= static_cast<int64_t>(kNames.size())) {
    Unsupported("this boolean test");
    return nullptr;
  }
  return MakeOperator(kNames[static_cast<size_t>(type)], Location(m.location), ToExpr(m.arg));
}

ExprPtr Bridge::ToValueFunction(const PgQuery__SQLValueFunction& m) {
  ExprPtr e = Make(ExprKind::kCall, Location(m.location));
  e->name = ValueFunctionName(m.op);
  if (e->name.empty()) Unsupported("this value function");
  return e;
}

ExprPtr Bridge::ToCollate(const PgQuery__CollateClause& m) {
  std::string name;
  for (const PgNode* part : PgNodes(m.collname, m.n_collname)) {
    name = AliasName(part->string->sval);
  }
  // Text orders by bytes: these are names of what happens anyway.
  if (name != "C" && name != "POSIX" && name != "ucs_basic" && name != "default") {
    Refuse(fmt::format("Unsupported collation '{}'", name), Reason::kUnsupportedSyntax);
  }
  return ToExpr(m.arg);
}

}  // namespace kalamdb::sql
