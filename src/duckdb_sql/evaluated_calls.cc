#include "duckdb_sql/evaluated_calls.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "binder/written_number.h"
#include "duckdb_sql/own_functions.h"
#include "expr/functions.h"
#include "types/convert.h"
#include "types/type_marks.h"

namespace kalamdb::analytics {
namespace {

// An operand whose type is not known shows it only when the statement runs. The call is then tried
// with a type of each family, and its result must not depend on the choice.
Result<DataType> EvaluatedType(std::string_view name, const std::vector<const sql::Expr*>& asts,
                               const Args& args) {
  if (std::ranges::all_of(args, [](const Fragment& arg) { return arg.type.has_value(); })) {
    return RowEngineType(name, asts, args).value_or(DataType());
  }
  if (const std::optional<DataType> fixed = expr::FixedResult(name)) return *fixed;
  std::optional<DataType> found;
  for (const TypeKind kind :
       {TypeKind::kText, TypeKind::kBytes, TypeKind::kBoolean, TypeKind::kBigInt, TypeKind::kDouble,
        TypeKind::kDecimal, TypeKind::kTimestamp, TypeKind::kNull}) {
    // NULL fits where the others do not, and tells little of the result.
    if (kind == TypeKind::kNull && found) break;
    const DataType one = kind == TypeKind::kDecimal ? DataType::Decimal(18, 3) : DataType::Of(kind);
    Args tried = args;
    for (Fragment& arg : tried) {
      // The row engine reads an interval as its text.
      if (!arg.type) arg.type = arg.interval ? DataType::Of(TypeKind::kText) : one;
    }
    const std::optional<Result<DataType>> type = RowEngineType(name, asts, tried);
    if (!type || !type->ok()) continue;
    if (found && *found != **type) return NeedsKnownType(fmt::format("an operand of {}", name));
    found = **type;
  }
  if (!found) return NeedsKnownType(fmt::format("an operand of {}", name));
  return *found;
}

}  // namespace

expr::ExprPtr Probe(const sql::Expr& ast, const Fragment& arg, size_t i) {
  const DataType& type = *arg.type;
  if (type.kind == TypeKind::kList) return expr::MakeColumn(i, DataType::Of(TypeKind::kText));
  if (ast.kind == sql::ExprKind::kLiteral && ast.value.datum().kind == type.kind) {
    return expr::MakeConstant(ast.value, type);
  }
  if (ast.kind == sql::ExprKind::kParam && arg.parameter)
    return expr::MakeParam(i, type, arg.places);
  return expr::MakeColumn(i, type);
}

std::optional<Result<expr::ExprPtr>> ProbeCall(std::string_view name,
                                               const std::vector<const sql::Expr*>& asts,
                                               const Args& args) {
  std::vector<expr::ExprPtr> probes;
  for (size_t i = 0; i < args.size(); ++i) {
    if (!args[i].type) return std::nullopt;
    const DataType& type = *args[i].type;
    Int128 unscaled = 0;
    if (type.kind == TypeKind::kDecimal &&
        ParseDecimal(query::FractionSpelling(*asts[i]), type.scale, &unscaled)) {
      probes.push_back(expr::MakeConstant(Value(Datum::Decimal(unscaled, type.scale)), type));
    } else {
      probes.push_back(Probe(*asts[i], args[i], i));
    }
  }
  return expr::MakeCall(name, std::move(probes));
}

std::optional<Result<DataType>> RowEngineType(std::string_view name,
                                              const std::vector<const sql::Expr*>& asts,
                                              const Args& args) {
  const bool lists = std::any_of(args.begin(), args.end(),
                                 [](const Fragment& arg) { return arg.Is(TypeKind::kList); });
  if (lists && expr::ResultRuleOf(name).of_argument()) return Result<DataType>(ListType(args));
  const std::optional<Result<expr::ExprPtr>> probe = ProbeCall(name, asts, args);
  if (!probe) return std::nullopt;
  if (!probe->ok()) return Result<DataType>(probe->status());
  if ((**probe)->type().kind == TypeKind::kNull) return std::nullopt;
  return Result<DataType>((**probe)->type());
}

Result<Fragment> WriteEvaluated(std::string_view name, const std::vector<const sql::Expr*>& asts,
                                const Args& args) {
  KDB_ASSIGN_OR_RETURN(const DataType type, EvaluatedType(name, asts, args));
  std::vector<std::string> texts;
  std::vector<size_t> json, constants;
  for (size_t i = 0; i < args.size(); ++i) {
    texts.push_back(AsArgument(args[i]));
    if (args[i].Is(TypeKind::kNull)) {  // DuckDB would hand it over as a text
      const std::optional<Result<expr::ExprPtr>> probe = ProbeCall(name, asts, args);
      if (probe && probe->ok() && (**probe)->args().size() == args.size()) {
        const DataType& wanted = (**probe)->args()[i]->type();
        texts.back() = AsArgument(
            Fragment::Of(fmt::format("CAST(NULL AS {})", DuckDbTypeName(wanted)), wanted));
      }
    }
    if (HoldsJson(args[i])) json.push_back(i);
    if (IsConstant(*asts[i])) constants.push_back(i);
  }
  std::string sql = EvaluatedCall(WithMarks(name, asts, args), texts, type, json, constants);
  if (type.kind == TypeKind::kNull) sql = fmt::format("(CASE WHEN {} IS NULL THEN NULL END)", sql);
  return Fragment::Of(std::move(sql), type);
}

std::string WithMarks(std::string_view name, const std::vector<const sql::Expr*>& asts,
                      const Args& args) {
  const auto is_marked = [](const Fragment& arg) {
    return arg.type && MarkOf(*arg.type) != TypeMark::kNone;
  };
  std::string marked(name);
  if (std::ranges::none_of(args, is_marked) && !name.starts_with("ts_rank")) return marked;
  // A text that is written becomes a document or a query by where it stands.
  const std::optional<Result<expr::ExprPtr>> call = ProbeCall(name, asts, args);
  const bool probed = call && call->ok() && (**call)->args().size() == args.size();
  marked += kMarksFollow;
  for (size_t i = 0; i < args.size(); ++i) {
    const DataType type = probed && args[i].text_value ? (**call)->args()[i]->type()
                                                       : args[i].type.value_or(DataType());
    marked += static_cast<char>('0' + static_cast<int>(MarkOf(type)));
  }
  return marked;
}

}  // namespace kalamdb::analytics
