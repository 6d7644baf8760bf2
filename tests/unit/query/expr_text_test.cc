// Expressions as EXPLAIN shows them.
#include "binder/expr_text.h"

#include <gtest/gtest.h>

#include "binder/binder.h"
#include "sql/parser.h"

namespace kalamdb::query {
namespace {

Schema Columns() {
  std::vector<Column> columns(3);
  const TypeKind kinds[] = {TypeKind::kInt, TypeKind::kText, TypeKind::kBoolean};
  for (size_t i = 0; i < columns.size(); ++i) {
    columns[i].id = static_cast<uint32_t>(i + 1);
    columns[i].name = std::string(1, static_cast<char>('a' + i));
    columns[i].type = DataType::Of(kinds[i]);
  }
  return {1, std::move(columns)};
}

std::string Shown(const std::string& expression) {
  const Schema schema = Columns();
  const auto statement = sql::ParseStatement("SELECT " + expression);
  EXPECT_TRUE(statement.ok()) << expression;
  if (!statement.ok()) return "";
  BindScope scope;
  scope.schema = &schema;
  const auto bound = BindExpr(*std::get<sql::SelectPtr>(statement->body)->items[0].expr, scope);
  EXPECT_TRUE(bound.ok()) << expression << ": " << bound.status().message();
  return bound.ok() ? ExprText(**bound, &schema) : "";
}

TEST(ExprText, IsSqlThatMeansTheSame) {
  for (const char* expression :
       {"a + 1 < a * (2 - a)", "a IN (1, 2) AND NOT (c OR b = 'it''s')", "a BETWEEN 1 AND 2 OR c",
        "b IS NULL", "c IS NOT TRUE", "b LIKE 'x%' AND b ILIKE '_'", "-a", "upper(b) || lower('X')",
        "CASE WHEN c THEN a ELSE 0 END", "CAST(a AS TEXT)", "a IS DISTINCT FROM NULL",
        "coalesce(b, 'x') = ''"}) {
    const std::string once = Shown(expression);
    EXPECT_EQ(Shown(once), once) << expression;
  }
  EXPECT_EQ(Shown("a < 1 AND b = 'it''s'"), "(a < 1) AND (b = 'it''s')");
}

TEST(ExprText, LongListsAreCut) {
  std::string list = "1";
  for (int i = 2; i <= 100; ++i) list += ", " + std::to_string(i);
  EXPECT_EQ(Shown("a IN (" + list + ")"), "a IN (1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 90 more)");
}

}  // namespace
}  // namespace kalamdb::query
