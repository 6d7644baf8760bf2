#include "duckdb_sql/array_spelling.h"

#include <fmt/format.h>

#include <utility>

#include "duckdb_sql/casts.h"
#include "duckdb_sql/own_functions.h"

namespace kalamdb::analytics {

// An array that is NULL adds nothing. DuckDB's operator would give NULL.
Fragment WriteJoinedArrays(const std::vector<const sql::Expr*>& asts, Args args,
                           RepeatedOperands operands) {
  Unify(asts, &args);
  const DataType type = ListType(args);
  const auto is_array = [](const Fragment& arg) {
    return arg.Is(TypeKind::kList) || arg.Is(TypeKind::kNull);
  };
  if (!is_array(args[0]) || !is_array(args[1])) {
    return Fragment::Of(fmt::format("({} || {})", args[0].sql, args[1].sql), type);
  }
  for (size_t i = 0; i < 2; ++i) operands.Lift(&args[i].sql, *asts[i]);
  const std::string a = operands.Add(args[0].sql, *asts[0]);
  const std::string b = operands.Add(args[1].sql, *asts[1]);
  return Fragment::Of(
      operands.Wrap(fmt::format(
          "(CASE WHEN {0} IS NOT NULL OR {1} IS NOT NULL THEN list_concat({0}, {1}) END)", a, b)),
      type);
}

Fragment WriteOverlap(bool all, const std::vector<const sql::Expr*>& asts, Args args,
                      RepeatedOperands operands) {
  if (args[0].text_value || args[1].text_value) Unify(asts, &args);
  for (size_t i = 0; i < 2; ++i) operands.Lift(&args[i].sql, *asts[i]);
  const std::string a = operands.Add(args[0].sql, *asts[0]);
  const std::string b = operands.Add(args[1].sql, *asts[1]);
  // DuckDB's list_has_all leaves NULL out, which equals nothing.
  const std::string test = all ? fmt::format(
                                     "CASE WHEN {0} IS NOT NULL THEN list_has_all({0}, {1}) AND "
                                     "len({1}) = list_count({1}) END",
                                     a, b)
                               : fmt::format("list_has_any({}, {})", a, b);
  return Fragment::Of(
      operands.Wrap(fmt::format("(CASE WHEN {} AND {} THEN {} END)", HasFewElements(a, 400),
                                HasFewElements(b, 400), test)),
      DataType::Of(TypeKind::kBoolean));
}

// DuckDB would make a table of the elements and join it with the rows. Instead, the value is
// looked up in the array, or compared with its least or greatest element.
Fragment WriteAny(std::string_view comparison, const sql::Expr& e, Args args, const Scope& scope) {
  TypeTextAsElement(*e.args[0], 0, args[1], &args[0]);
  RepeatedOperands operands(e, scope);
  for (size_t i = 0; i < 2; ++i) operands.Lift(&args[i].sql, *e.args[i]);
  const std::string x = operands.Add(args[0].sql, *e.args[0]);
  const std::string array = operands.Add(args[1].sql, *e.args[1]);
  std::string found = fmt::format("{} {} list_{}({})", x, comparison,
                                  comparison.front() == '>' ? "min" : "max", array);
  if (comparison == "=") found = fmt::format("list_contains({}, {})", array, x);
  if (comparison == "<>") found += fmt::format(" OR {} <> list_min({})", x, array);
  return Fragment::Of(
      operands.Wrap(fmt::format(
          "(CASE WHEN {0} IS NULL OR NOT {3} THEN NULL WHEN len({0}) = 0 THEN false "
          "WHEN {1} THEN true WHEN {2} IS NULL OR list_count({0}) < len({0}) THEN NULL ELSE false "
          "END)",
          array, found, x, HasFewElements(array, 4))),
      DataType::Of(TypeKind::kBoolean));
}

}  // namespace kalamdb::analytics
