#include "duckdb_sql/casts.h"

#include <fmt/format.h>

#include <algorithm>
#include <cfloat>
#include <utility>

#include "binder/expr_binder.h"
#include "binder/written_number.h"
#include "duckdb_sql/evaluated_calls.h"
#include "duckdb_sql/own_functions.h"
#include "expr/node.h"
#include "types/convert.h"

namespace kalamdb::analytics {
namespace {

// The type of the elements in a bare text beside an array: a DECIMAL gets room for their digits.
DataType ElementOfText(const sql::Expr& text, const DataType& beside) {
  if (beside.kind != TypeKind::kDecimal) return beside;
  if (text.kind != sql::ExprKind::kLiteral) return query::DecimalOfParameter(beside.scale);
  uint8_t places = beside.scale;
  for (std::string_view rest = text.value.datum().text(); !rest.empty();) {
    const size_t end = std::min(rest.find_first_of("{},\""), rest.size() - 1);
    places = std::max(places, DecimalPlaces(rest.substr(0, end)));
    rest.remove_prefix(end + 1);
  }
  return expr::PromoteNumeric(beside, DataType::Decimal(std::max<uint8_t>(places, 1), places));
}

}  // namespace

Fragment Cast(const Fragment& arg, const DataType& to, bool try_cast) {
  if (arg.column && arg.type == to) return arg;
  Fragment out = Fragment::Of("", to);
  out.masked = arg.masked;
  const std::string_view word = try_cast ? "TRY_CAST" : "CAST";
  const auto native = [&] {
    out.sql = fmt::format("{}({} AS {})", word, arg.sql, DuckDbTypeName(to));
  };
  const bool same_form =
      arg.type && !arg.Is(TypeKind::kList) && DuckDbTypeName(*arg.type) == DuckDbTypeName(to);
  const bool from_number = arg.type && IsNumeric(arg.type->kind);
  const bool from_bool = arg.Is(TypeKind::kBoolean);
  const bool from_null = arg.Is(TypeKind::kNull);
  if (to.kind == TypeKind::kEmbedding && !from_null && arg.type != to) {
    const std::string mismatch =
        try_cast ? "NULL"
                 : fmt::format("error('Embedding dimension mismatch: expected {}')", to.dimension);
    out.sql = fmt::format(
        "list_transform([{}({} AS FLOAT[])], lambda kdb_value: CASE WHEN len(kdb_value) <> {} THEN "
        "{} ELSE kdb_value END)[1]",
        word, arg.sql, to.dimension, mismatch);
    return out;
  }
  // What DuckDB does as we do; everything else is done by our own conversion.
  bool plain = from_null || (same_form && !IsFloating(to.kind)) || to.kind == TypeKind::kDecimal;
  if (to.kind == TypeKind::kJson) plain = from_null || arg.Is(TypeKind::kJson);
  if (IsInteger(to.kind)) plain = plain || from_number;
  if (IsFloating(to.kind)) {
    const int digits = to.kind == TypeKind::kFloat ? FLT_DIG : DBL_DIG;
    const bool exact = arg.Is(TypeKind::kDecimal)  ? arg.type->precision <= digits
                       : arg.Is(TypeKind::kDouble) ? to.kind != TypeKind::kFloat
                                                   : true;
    plain = plain || (from_number && exact);
  }
  if (IsTextual(to.kind)) {
    plain = plain || (arg.type && (IsInteger(arg.type->kind) || from_bool));
  }
  if (to.kind == TypeKind::kDecimal && !from_null &&
      !(from_number && !IsFloating(arg.type->kind))) {
    // The number of a request is the decimal that was written; others keep the digits of their
    // type.
    std::string value = AsArgument(arg);
    if (arg.parameter && IsFloating(arg.type->kind)) {
      value = fmt::format("{}({})", FindEvaluatedCast(TypeKind::kText, false)->function, value);
    }
    out.sql = EvaluatedCall(try_cast ? ".try_decimal" : ".decimal",
                            {value, fmt::to_string(to.precision), fmt::to_string(to.scale)}, to);
    return out;
  }
  if (plain) {
    native();
    return out;
  }
  const EvaluatedCast* cast = FindEvaluatedCast(to.kind, try_cast);
  if (cast == nullptr) {
    native();
  } else {
    out.sql = fmt::format("{}({})", cast->function, ForAnything(AsArgument(arg)));
  }
  return out;
}

// DuckDB only splits a text into elements. Each of them is then cast as a single value is, because
// DuckDB's own casts round '1.6' to an integer and take any text for JSON.
Fragment CastToArray(const sql::Expr& operand, Fragment arg, const DataType& to, int depth,
                     bool try_cast) {
  const auto native = [&](const std::string& sql, const DataType& element) {
    std::string type = DuckDbTypeName(element);
    for (int i = 0; i < depth; ++i) type += "[]";
    return fmt::format("{}({} AS {})", try_cast ? "TRY_CAST" : "CAST", sql, type);
  };
  const DataType type = depth == 1 ? DataType::ListOf(to) : DataType::Of(TypeKind::kList);
  Fragment element = Fragment::Of("kdb_element");
  if (arg.type && IsTextual(arg.type->kind)) {
    element.type = DataType::Of(TypeKind::kText);
    const bool literal = operand.kind == sql::ExprKind::kLiteral;
    if (!literal || operand.value.datum().text().find_first_of("\\{") != std::string_view::npos) {
      arg.sql = EvaluatedCall("[]", {arg.sql}, *element.type);
    }
    if (!literal && operand.kind != sql::ExprKind::kParam) {
      arg.sql = fmt::format("{}({})", kLateFunction, arg.sql);
    }
    arg.sql = native(arg.sql, *element.type);
  } else if (!arg.Is(TypeKind::kList) ||
             (operand.kind == sql::ExprKind::kArray && operand.args.empty())) {
    return Fragment::Of(native(arg.sql, to), type);
  } else {
    element.type = ElementType(arg);
  }
  if (element.type == to) return Fragment::Of(native(arg.sql, to), type);
  // DuckDB does not see that a lambda can fail, and would compute it for a file's whole dictionary.
  // It knows that a slice can fail, so the array goes through one.
  if (NamesColumns(operand)) arg.sql = fmt::format("({})[:]", arg.sql);
  std::string sql = Cast(element, to, try_cast).sql;
  for (int level = depth; level-- > 0;) {
    sql = fmt::format("list_transform({}, lambda {}: {})", level == 0 ? arg.sql : element.sql,
                      element.sql, sql);
  }
  return Fragment::Of(native(sql, to), type);
}

Fragment ElementsAsTexts(const sql::Expr& operand, Fragment array) {
  const std::optional<DataType> element = ElementType(array);
  if (element && element->kind == TypeKind::kBoolean) {
    array.sql = fmt::format(
        "list_transform({}, lambda kdb_element: CASE kdb_element WHEN true THEN 't' WHEN false "
        "THEN 'f' END)",
        array.sql);
    return Fragment::Of(std::move(array.sql), DataType::ListOf(DataType::Of(TypeKind::kText)));
  }
  const bool same = element ? IsTextual(element->kind) || IsInteger(element->kind)
                            : !array.Is(TypeKind::kText) && !array.Is(TypeKind::kList);
  if (same) return array;
  return CastToArray(operand, std::move(array), DataType::Of(TypeKind::kText), 1, false);
}

Fragment ForJson(Fragment value) {
  const std::optional<DataType> element = ElementType(value);
  if (!element || !IsDateTimeKind(element->kind)) return value;
  const DataType json = DataType::Of(TypeKind::kJson);
  const std::string each = EvaluatedCall("to_json", {"kdb_element"}, json);
  return Fragment::Of(fmt::format("list_transform({}, lambda kdb_element: {})", value.sql, each),
                      DataType::ListOf(json));
}

std::string Unrounded(const std::string& value, const DataType& to, std::string_view what) {
  const bool list = to.kind == TypeKind::kList;
  // DuckDB makes an INTEGER of a bare NULL.
  const DataType one = list                         ? to.element()
                       : to.kind == TypeKind::kNull ? DataType::Of(TypeKind::kInt)
                                                    : to;
  if (!IsNumeric(one.kind) && one.kind != TypeKind::kDate) return value;
  return fmt::format(
      "list_transform([{}], lambda kdb_value: CASE WHEN CAST(kdb_value AS {}{}) <> kdb_value "
      "THEN error({}) ELSE kdb_value END)[1]",
      value, DuckDbTypeName(one), list ? "[]" : "", QuoteText(NeedsKnownType(what).message()));
}

void SpellDecimals(const std::vector<const sql::Expr*>& asts, Args* args) {
  uint8_t scale = 0;
  bool decimals = false;
  for (const Fragment& arg : *args) {
    if (!arg.Is(TypeKind::kDecimal)) continue;
    decimals = true;
    scale = std::max(scale, arg.type->scale);
  }
  if (!decimals) return;
  for (size_t i = 0; i < args->size(); ++i) {
    Fragment& arg = (*args)[i];
    if (std::string spelling = query::FractionSpelling(*asts[i]); !spelling.empty()) {
      arg = SpelledFragment(spelling);
    } else if (asts[i]->kind == sql::ExprKind::kParam && arg.Is(TypeKind::kDouble)) {
      arg = Cast(arg, query::DecimalOfParameter(scale), false);
    }
  }
}

void Unify(const std::vector<const sql::Expr*>& asts, Args* args) {
  SpellDecimals(asts, args);
  if (AllIntervals(*args)) {
    for (Fragment& arg : *args) arg = AsInterval(std::move(arg));
  }
  std::optional<DataType> target;  // of what is neither text nor a bare value
  for (const Fragment& arg : *args) {
    if (!arg.type || arg.text_value || arg.type->kind == TypeKind::kNull) continue;
    // Instants win over numbers, which are then microseconds or days.
    const bool instant = !IsNumeric(arg.type->kind) && !IsTextual(arg.type->kind);
    if (!target || (instant && IsNumeric(target->kind)) ||
        (target->kind == TypeKind::kDate && IsDateTimeKind(arg.type->kind)) ||
        (target->kind == TypeKind::kList && arg.Is(TypeKind::kEmbedding))) {
      target = arg.type;
    } else if (IsNumeric(target->kind) && IsNumeric(arg.type->kind)) {
      target = expr::CommonNumeric(*target, *arg.type);
    }
  }
  if (!target) return;
  const TypeKind kind = target->kind;
  for (size_t i = 0; kind == TypeKind::kDecimal && i < args->size(); ++i) {
    if ((*args)[i].text_value) target = expr::TypeOfText(*Probe(*asts[i], (*args)[i], i), *target);
  }
  for (size_t i = 0; i < args->size(); ++i) {
    Fragment& arg = (*args)[i];
    if (arg.text_value && kind == TypeKind::kList && target->element().kind != TypeKind::kNull) {
      arg = CastToArray(*asts[i], std::move(arg), ElementOfText(*asts[i], target->element()), 1,
                        false);
    }
    const bool number_for_instant = IsInstant(kind) && arg.type && IsInteger(arg.type->kind);
    const bool text_for_value = arg.text_value && !IsTextual(kind) && kind != TypeKind::kList;
    const bool array_for_embedding = kind == TypeKind::kEmbedding && arg.Is(TypeKind::kList);
    if (number_for_instant || text_for_value || array_for_embedding)
      arg = Cast(arg, *target, false);
  }
}

Result<std::optional<DataType>> CastToCommonType(const std::vector<const sql::Expr*>& asts,
                                                 Args* args) {
  std::optional<Result<DataType>> known = RowEngineType("coalesce", asts, *args);
  if (!known) return std::optional<DataType>();
  if (!known->ok()) return known->status();
  const DataType& type = **known;
  for (Fragment& arg : *args) {
    // DuckDB drops fractional digits when the total number of digits exceeds its maximum.
    const bool number = arg.type && IsNumeric(arg.type->kind) && type.kind == TypeKind::kDecimal;
    // JSON is a text for DuckDB, so only the cast checks it.
    const bool json = arg.Is(TypeKind::kText) && type.kind == TypeKind::kJson;
    if ((number || json) && *arg.type != type) arg = Cast(arg, type, false);
  }
  return std::optional(type);
}

void TypeTextAsElement(const sql::Expr& ast, size_t position, const Fragment& array,
                       Fragment* operand) {
  const std::optional<DataType> element = ElementType(array);
  if (!operand->text_value || !element || IsTextual(element->kind)) return;
  *operand = Cast(*operand, expr::TypeOfText(*Probe(ast, *operand, position), *element), false);
}

void TypeTextBesideArray(const expr::FunctionInfo& function,
                         const std::vector<const sql::Expr*>& asts, Args* args) {
  const std::optional<size_t> beside_element = function.ArrayBesideElement(args->size());
  if (!beside_element && (args->size() != 2 || function.array != expr::ArrayArgument::kBoth))
    return;
  const size_t i = 1 - beside_element.value_or(0);
  Fragment& array = (*args)[1 - i];
  const std::optional<DataType> element = (*args)[i].type;
  if (array.text_value && beside_element && element && element->kind != TypeKind::kNull &&
      element->kind != TypeKind::kList) {
    array = CastToArray(*asts[1 - i], std::move(array), ElementOfText(*asts[1 - i], *element), 1,
                        false);
  } else if (beside_element) {
    TypeTextAsElement(*asts[i], i, (*args)[1 - i], &(*args)[i]);
  } else if ((*args)[i].text_value && ElementType((*args)[1 - i])) {
    Unify(asts, args);  // it joins two arrays
  }
}

}  // namespace kalamdb::analytics
