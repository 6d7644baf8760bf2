// CAST, and the types in which the operands of a comparison meet.
#include <algorithm>
#include <utility>

#include "base/ascii.h"
#include "binder/written_number.h"
#include "duckdb_sql/casts.h"
#include "duckdb_sql/evaluated_calls.h"
#include "duckdb_sql/sql_writer.h"
#include "expr/node.h"
#include "sql/build.h"
#include "sql/clone.h"
#include "types/convert.h"

namespace kalamdb::analytics {
namespace {

// Whether a text literal or parameter spells a number with a fraction.
bool SpellsFraction(const sql::Expr& text, const expr::ParamShapes& params) {
  if (text.kind == sql::ExprKind::kParam) return params[text.number - 1].is_fraction;
  return expr::ShapeOf(text.value.datum()).is_fraction;
}

// ARRAY[2.5::int] for ARRAY[2.5]::int[], so that written fractions keep their digits. Null: the cast
// is another one.
sql::ExprPtr CastOfEachFraction(const sql::Expr& cast) {
  const sql::Expr& array = *cast.args.at(0);
  const auto is_fraction = [](const sql::ExprPtr& e) {
    return !query::FractionSpelling(*e).empty();
  };
  const bool exact = cast.type.kind == TypeKind::kDecimal || IsInteger(cast.type.kind);
  if (cast.array_depth != 1 || cast.is_try || !exact || array.kind != sql::ExprKind::kArray ||
      std::ranges::none_of(array.args, is_fraction)) {
    return nullptr;
  }
  sql::ExprPtr each = sql::CloneExpr(array);
  for (sql::ExprPtr& element : each->args) element = sql::BuildCast(std::move(element), cast.type);
  return each;
}

}  // namespace

Status SqlWriter::AlignPair(std::string_view op, const std::vector<const sql::Expr*>& asts,
                            Args* args) {
  const auto known = [](const Fragment& arg) { return arg.type && !arg.Is(TypeKind::kList); };
  if (!known((*args)[0]) || !known((*args)[1])) {
    Unify(asts, args);
    // A column of an array type is a text, whose escapes DuckDB's own cast would lose.
    for (size_t i = 0; i < 2; ++i) {
      const std::optional<DataType> element = ElementType((*args)[1 - i]);
      if (!element || !(*args)[i].column || !(*args)[i].Is(TypeKind::kText)) continue;
      (*args)[i] = CastToArray(*asts[i], std::move((*args)[i]), *element, 1, false);
    }
    // DuckDB would round a constant array to the scale of the other one.
    const std::optional<DataType> a = ElementType((*args)[0]), b = ElementType((*args)[1]);
    if (a && b && a != b && IsNumeric(a->kind) && IsNumeric(b->kind)) {
      const DataType common = expr::PromoteNumeric(*a, *b);
      for (size_t i = 0; i < 2; ++i)
        (*args)[i] = CastToArray(*asts[i], std::move((*args)[i]), common, 1, false);
    }
    for (size_t i = 0; i < 2; ++i) {
      const Fragment& other = (*args)[1 - i];
      if (other.type || other.interval || !(*args)[i].text_value) continue;
      // DuckDB would round the text to the other type.
      if (SpellsFraction(*asts[i], options_.params))
        return NeedsKnownType("what is compared with this text");
    }
    return Status::Ok();
  }
  SpellDecimals(asts, args);
  std::vector<expr::ExprPtr> probes;
  for (size_t i = 0; i < 2; ++i) probes.push_back(Probe(*asts[i], (*args)[i], i));
  KDB_ASSIGN_OR_RETURN(const expr::ExprPtr call, expr::MakeCall(op, std::move(probes)));
  for (size_t i = 0; i < 2; ++i) {
    Fragment& arg = (*args)[i];
    const expr::Expr& wanted = *call->args()[i];
    if (arg.Is(TypeKind::kNull) || wanted.type().kind == arg.type->kind) continue;
    const bool written = wanted.node() == expr::Node::kConstant && !wanted.constant().null() &&
                         wanted.type().kind != TypeKind::kEmbedding;
    if (written && wanted.type().kind == TypeKind::kDecimal) {
      std::string spelling;
      AppendText(&spelling, wanted.constant().datum());
      arg = SpelledFragment(spelling);
    } else if (written) {
      sql::Expr literal;
      literal.value = wanted.constant();
      KDB_ASSIGN_OR_RETURN(arg, WriteLiteral(literal));
      arg.text_value = false;
    } else {
      arg = Cast(arg, wanted.type(), false);
    }
  }
  // DuckDB would bring a number beside a FLOAT to that.
  const auto number = [&](size_t i) { return (*args)[i].type->kind; };
  if (number(0) == number(1) || !IsNumeric(number(0)) || !IsNumeric(number(1)) ||
      !(IsFloating(number(0)) || IsFloating(number(1)))) {
    return Status::Ok();
  }
  for (Fragment& arg : *args) {
    if (!arg.Is(TypeKind::kDouble)) arg = Cast(arg, DataType::Of(TypeKind::kDouble), false);
  }
  return Status::Ok();
}

Status SqlWriter::Align(std::string_view op, const std::vector<const sql::Expr*>& asts,
                        Args* args) {
  // Text takes the type that the first has as it is written, before another number changes it.
  for (size_t i = 1; args->size() > 2 && i < args->size(); ++i) {
    if (!(*args)[i].text_value) continue;
    Args pair{(*args)[0], (*args)[i]};
    KDB_RETURN_IF_ERROR(AlignPair(op, {asts[0], asts[i]}, &pair));
    (*args)[i] = std::move(pair[1]);
  }
  // What one of the others asks of the first holds for all of them: two rounds settle it.
  for (int round = 0; round < 2; ++round) {
    for (size_t i = 1; i < args->size(); ++i) {
      Args pair{(*args)[0], (*args)[i]};
      KDB_RETURN_IF_ERROR(AlignPair(op, {asts[0], asts[i]}, &pair));
      (*args)[0] = std::move(pair[0]);
      (*args)[i] = std::move(pair[1]);
    }
    if (args->size() == 2) break;
  }
  return Status::Ok();
}

Result<Fragment> SqlWriter::WriteCast(const sql::Expr& e, const Scope& scope) {
  const sql::Expr& operand = *e.args.at(0);
  if (const sql::ExprPtr each = CastOfEachFraction(e)) return WriteExpr(*each, scope);
  KDB_ASSIGN_OR_RETURN(Fragment arg, WriteExpr(operand, scope));
  if (e.array_depth > 0)
    return CastToArray(operand, std::move(arg), e.type, e.array_depth, e.is_try);
  if (e.type.kind == TypeKind::kDecimal) {
    // The digits that are written, not the nearest double.
    if (std::string spelling = query::FractionSpelling(operand); !spelling.empty()) {
      arg = Fragment::Of(QuoteText(spelling), DataType::Of(TypeKind::kText));
    }
  } else if (IsInteger(e.type.kind)) {
    // Rounded as the decimal number that is written: CAST(2.5 AS INT) is 3.
    const std::string spelling = query::FractionSpelling(operand);
    if (!spelling.empty() && query::FitsDecimal(spelling)) {
      const auto exact =
          DataType::Decimal(kMaxDecimalPrecision, query::SpelledDecimal(spelling).scale);
      arg = Fragment::Of(fmt::format("CAST({} AS {})", QuoteText(spelling), DuckDbTypeName(exact)),
                         exact);
    }
  }
  return Cast(arg, e.type, e.is_try);
}

}  // namespace kalamdb::analytics
