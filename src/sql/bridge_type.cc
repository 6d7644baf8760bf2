// CAST and typed literals.
#include <fmt/format.h>

#include <array>
#include <optional>

#include "base/ascii.h"
#include "sql/bridge.h"
#include "sql/lexer.h"
#include "sql/type_name.h"
#include "types/array_text.h"

namespace kalamdb::sql {

namespace {

// PostgreSQL's internal names of the types that its grammar spells itself, as the dialect spells
// them.
std::string_view DialectSpelling(std::string_view pg_name) {
  if (pg_name == "bpchar") return "char";
  if (pg_name == "numeric") return "decimal";
  if (pg_name == "timestamptz") return "timestamp with time zone";
  if (pg_name == "timetz") return "time with time zone";
  return pg_name;
}

// The modifier of an INTERVAL literal's fields: 1 << the field.
std::string_view IntervalUnit(int64_t mask) {
  switch (mask) {
    case 1 << 1:
      return "month";
    case 1 << 2:
      return "year";
    case 1 << 3:
      return "day";
    case 1 << 10:
      return "hour";
    case 1 << 11:
      return "minute";
    case 1 << 12:
      return "second";
    default:
      return {};
  }
}
constexpr int64_t kIntervalFullRange = 0x7fff;

// -1 for what is no whole number.
int64_t ConstantInt(const PgNode* node) {
  const bool constant = CaseOf(node) == PG_QUERY__NODE__NODE_A_CONST;
  return constant && node->a_const->val_case == PG_QUERY__A__CONST__VAL_IVAL
             ? node->a_const->ival->ival
             : -1;
}

// A modifier of a type as it was written; nothing for what is none.
std::optional<std::string> ModifierText(const PgNode* node) {
  if (CaseOf(node) != PG_QUERY__NODE__NODE_A_CONST) return std::nullopt;
  const PgQuery__AConst& value = *node->a_const;
  switch (value.val_case) {
    case PG_QUERY__A__CONST__VAL_IVAL:
      return std::to_string(value.ival->ival);
    case PG_QUERY__A__CONST__VAL_SVAL:
      return value.sval->sval;
    case PG_QUERY__A__CONST__VAL_FVAL:
      return value.fval->fval;
    default:
      return std::nullopt;
  }
}

}  // namespace

bool Bridge::ToType(const PgQuery__TypeName& m, DataType* type, int* array_depth) {
  std::vector<std::string> names = Names({m.names, m.n_names});
  if (m.setof || m.pct_type) Unsupported("this type");
  if (failed()) return false;
  const bool internal = names.size() == 2 && names[0] == "pg_catalog";
  if (names.empty() || (names.size() > 1 && !internal)) {
    error_ = UnknownType(fmt::format("{}", fmt::join(names, ".")));
    return false;
  }
  std::string spelling(internal ? DialectSpelling(names[1]) : std::string_view(names[0]));
  std::vector<std::string> args;
  for (const PgNode* modifier : PgNodes(m.typmods, m.n_typmods)) {
    if (std::optional<std::string> text = ModifierText(modifier)) {
      args.push_back(std::move(*text));
    } else if (CaseOf(modifier) == PG_QUERY__NODE__NODE_COLUMN_REF) {
      const PgQuery__ColumnRef& name = *modifier->column_ref;
      args.push_back(fmt::format("{}", fmt::join(Names({name.fields, name.n_fields}), ".")));
    } else {
      Unsupported("this type modifier");
    }
  }
  // FLOAT is 8 bytes wide in PostgreSQL and 4 here; its tree does not tell it from DOUBLE
  // PRECISION, its text does.
  if (internal && spelling == "float8") {
    const std::string_view source = text_.original();
    const int at = Location(m.location);
    if (at >= 0 && static_cast<size_t>(at) < source.size() &&
        IsWord(source.substr(static_cast<size_t>(at), 5), "FLOAT")) {
      spelling = "float";
    }
  }
  constexpr size_t kMostDimensions = 64;
  if (m.n_array_bounds > kMostDimensions) Unsupported("an array of so many dimensions");
  if (failed()) return false;
  Result<DataType> resolved = ResolveTypeSpelling(spelling, args, dialect_);
  if (!resolved.ok()) {
    error_ = resolved.status();
    return false;
  }
  *type = *resolved;
  *array_depth = static_cast<int>(m.n_array_bounds);
  return true;
}

ExprPtr Bridge::IntervalLiteral(const PgQuery__TypeName& type, const PgNode* arg, int location) {
  ExprPtr value = ToExpr(arg);
  if (failed()) return nullptr;
  const bool literal = value->kind == ExprKind::kLiteral && !value->value.null() &&
                       value->value.datum().kind == TypeKind::kText;
  ExprPtr e = Make(ExprKind::kInterval, location);
  const bool modified = type.n_typmods > 0;
  if (!literal) {
    if (modified) Unsupported("fields of an INTERVAL that is no string");
    e->args.push_back(std::move(value));
    return e;
  }
  e->text = value->value.datum().text();
  if (modified) {
    const int64_t mask = ConstantInt(type.typmods[0]);
    if (mask != kIntervalFullRange) {
      const std::string_view unit = IntervalUnit(mask);
      if (unit.empty()) Unsupported("this range of INTERVAL fields");
      e->text += fmt::format(" {}", unit);
    }
  }
  return e;
}

// '{1,2}'::int[] is ARRAY['1'::int, '2'::int].
ExprPtr Bridge::SpellOutArray(ExprPtr cast) {
  constexpr size_t kMostSpelledOut = 10'000;
  Expr& literal = *cast->args[0];
  ArrayElements elements;
  if (cast->is_try || !ParseArrayText(literal.value.datum().text(), &elements)) return cast;
  spelled_out_ += elements.size();
  if (spelled_out_ > kMostSpelledOut) {
    Unsupported(
        fmt::format("texts that are cast to arrays of more than {} elements", kMostSpelledOut));
    return nullptr;
  }
  if (elements.empty()) {
    literal.value = Value::Text("[]");
    return cast;
  }
  ExprPtr array = Make(ExprKind::kArray, cast->location);
  for (std::optional<std::string>& element : elements) {
    Expr& item = *array->args.emplace_back(Make(ExprKind::kCast, literal.location));
    item.type = cast->type;
    item.args.push_back(Make(ExprKind::kLiteral, literal.location));
    if (element) item.args[0]->value = Value::Text(std::move(*element));
  }
  return array;
}

ExprPtr Bridge::ToCast(const PgQuery__TypeCast& m) {
  const int64_t offset = m.location;
  const int location = text_.OriginalOffset(offset);
  const PgQuery__TypeName& type = *m.type_name;
  const PgNode* arg = m.arg;
  const std::vector<std::string> names = Names({type.names, type.n_names});
  if (!names.empty() && IsOneOf(names.back(), {"interval", "tsvector", "tsquery"}) &&
      text_.IsTryCast(offset)) {
    Unsupported(fmt::format("TRY_CAST to {}", AsciiUpper(names.back())));
    return nullptr;
  }
  if (!names.empty() && names.back() == "interval" && type.n_array_bounds == 0) {
    return IntervalLiteral(type, arg, location);
  }
  if (!names.empty() && type.n_array_bounds == 0) {
    if (names.back() == "regconfig") return ToExpr(arg);  // a language is known by its name
    if (names.back() == "tsvector" || names.back() == "tsquery") {
      ExprPtr read = MakeOperator(names.back(), location, ToExpr(arg));
      read->kind = ExprKind::kCall;
      return read;
    }
  }
  if (dialect_ == Dialect::kPostgres && !names.empty() &&
      IsOneOf(names.back(),
              {"regclass", "regcollation", "regconfig", "regdictionary", "regnamespace", "regoper",
               "regoperator", "regproc", "regprocedure", "regrole", "regtype"})) {
    return MakeSyntaxCall(kReferenceCastCall, names.back(), ToExpr(arg));
  }
  // Dumps write the label of an enum as 'open'::public.state, and Prisma as $1::text::public.state.
  // A text takes the type that it meets.
  const PgNode* const bare =
      CaseOf(arg) == PG_QUERY__NODE__NODE_TYPE_CAST ? arg->type_cast->arg : arg;
  const bool is_parameter = CaseOf(bare) == PG_QUERY__NODE__NODE_PARAM_REF;
  const bool is_text = CaseOf(arg) == PG_QUERY__NODE__NODE_A_CONST &&
                       arg->a_const->val_case == PG_QUERY__A__CONST__VAL_SVAL;
  if ((is_text || is_parameter) && names.size() == 2 && names[0] != "pg_catalog" &&
      type.n_array_bounds == 0) {
    return ToExpr(arg);
  }
  ExprPtr e = Make(ExprKind::kCast, location);
  if (!ToType(type, &e->type, &e->array_depth)) return nullptr;
  e->is_try = text_.IsTryCast(offset);
  e->args.push_back(ToExpr(arg));
  // PostgreSQL's wire does this for constants and parameters alike.
  if (is_text && e->array_depth == 1 && dialect_ != Dialect::kPostgres && !failed()) {
    return SpellOutArray(std::move(e));
  }
  // VARCHAR(n) and CHAR(n) truncate. A CHAR(n) is a TEXT without its trailing blanks.
  const bool fixed = names.back() == "bpchar";
  if ((names.back() != "varchar" && !fixed) || e->array_depth > 0 || type.n_typmods == 0) return e;
  const auto characters = ConstantInt(type.typmods[0]);
  if (characters < 0)
    Refuse("The length of a text type is a whole number", Reason::kUnsupportedSyntax);
  ExprPtr length = Make(ExprKind::kLiteral, location);
  length->value = Value(Datum::Int(TypeKind::kInt, characters));
  ExprPtr cut = Make(ExprKind::kCall, location);
  cut->name = "left";
  cut->args.push_back(std::move(e));
  cut->args.push_back(std::move(length));
  if (!fixed) return cut;
  ExprPtr trimmed = Make(ExprKind::kCall, location);
  trimmed->name = "rtrim";
  trimmed->args.push_back(std::move(cut));
  return trimmed;
}

}  // namespace kalamdb::sql
