// What ALTER TABLE makes of columns: what is allowed, what rows have to fulfil, which ids are
// given.
#include "ddl/column_change.h"

#include <gtest/gtest.h>

#include "sql/parser.h"
#include "types/convert.h"

namespace kalamdb::ddl {
namespace {

Column Make(uint32_t id, std::string name, TypeKind kind, bool primary_key = false) {
  Column c;
  c.id = id;
  c.name = std::move(name);
  c.type = DataType::Of(kind);
  c.primary_key = primary_key;
  c.nullable = !primary_key;
  return c;
}

class ColumnChangeTest : public ::testing::Test {
 protected:
  ColumnChangeTest() {
    table_.ns = "n";
    table_.name = "t";
    Use({Make(1, "id", TypeKind::kInt, true), Make(2, "v", TypeKind::kText),
         Make(3, "_seq", TypeKind::kBigInt), Make(4, "_deleted", TypeKind::kBoolean)});
  }
  void Use(std::vector<Column> columns) {
    table_.schema = std::make_shared<const Schema>(
        static_cast<uint32_t>(table_.versions.size()) + 1, std::move(columns));
    table_.versions.push_back(table_.schema);
  }
  Result<ColumnChange> Change(const std::string& operation) {
    auto parsed = sql::ParseStatement("ALTER TABLE n.t " + operation);
    if (!parsed.ok()) return parsed.status();
    return ChangeColumns(table_, std::get<sql::AlterTable>(parsed->body), sql::Dialect::kKalam);
  }

  catalog::TableInfo table_;
};

TEST_F(ColumnChangeTest, ANewColumnStandsBehindTheTablesOwnAndHasAnIdThatNoneEverHad) {
  Use({Make(1, "id", TypeKind::kInt, true), Make(7, "w", TypeKind::kText),
       Make(3, "_seq", TypeKind::kBigInt), Make(4, "_deleted", TypeKind::kBoolean)});
  Use({Make(1, "id", TypeKind::kInt, true), Make(3, "_seq", TypeKind::kBigInt),
       Make(4, "_deleted", TypeKind::kBoolean)});
  const auto change = Change("ADD COLUMN w TEXT");
  ASSERT_TRUE(change.ok()) << change.status().message();
  ASSERT_EQ(change->columns.size(), 4U);
  EXPECT_EQ(change->columns[1].name, "w");
  EXPECT_EQ(change->columns[1].id, 8U);
  EXPECT_EQ(change->what, "ADD COLUMN w TEXT");
}

TEST_F(ColumnChangeTest, RowsAreLookedAtOnlyWhereTheyMatter) {
  EXPECT_FALSE(Change("ADD c INT DEFAULT 5")->depends_on_rows());
  EXPECT_FALSE(Change("ADD c TIMESTAMP NOT NULL DEFAULT NOW()")->depends_on_rows());
  EXPECT_EQ(Change("ADD c BIGINT DEFAULT SNOWFLAKE_ID()")->why_empty,
            "gets another default in each row");
  EXPECT_TRUE(Change("ALTER v SET NOT NULL")->not_null.has_value());
  EXPECT_EQ(Change("ALTER v SET NOT NULL")->not_null, 1U);
  EXPECT_EQ(Change("MODIFY v TEXT")->changes, false);
}

TEST_F(ColumnChangeTest, DefaultsFollowTheType) {
  auto change = Change("ALTER id SET DEFAULT 5");
  ASSERT_TRUE(change.ok());
  Use(change->columns);
  change = Change("ALTER id TYPE BIGINT");
  ASSERT_TRUE(change.ok()) << change.status().message();
  EXPECT_EQ(change->columns[0].default_value.literal.datum().kind, TypeKind::kBigInt);
  EXPECT_FALSE(Change("ALTER id SET DEFAULT 'x'").ok());
  EXPECT_FALSE(Change("ALTER id SET DEFAULT ULID()").ok());
}

TEST(Widening, KeepsEveryValue) {
  const auto of = [](TypeKind k) { return DataType::Of(k); };
  using K = TypeKind;
  EXPECT_TRUE(IsWidening(of(K::kSmallInt), of(K::kBigInt)));
  EXPECT_FALSE(IsWidening(of(K::kBigInt), of(K::kInt)));
  EXPECT_FALSE(IsWidening(of(K::kBigInt), of(K::kDouble)));
  EXPECT_TRUE(IsWidening(of(K::kInt), DataType::Decimal(12, 2)));
  EXPECT_FALSE(IsWidening(of(K::kInt), DataType::Decimal(11, 2)));
  EXPECT_TRUE(IsWidening(DataType::Decimal(10, 2), DataType::Decimal(12, 4)));
  EXPECT_FALSE(IsWidening(DataType::Decimal(10, 2), DataType::Decimal(12, 5)));
  EXPECT_TRUE(IsWidening(of(K::kTimestamp), of(K::kDateTime)));
  EXPECT_FALSE(IsWidening(of(K::kDate), of(K::kTimestamp)));
  EXPECT_TRUE(IsWidening(of(K::kUuid), of(K::kText)));
  EXPECT_FALSE(IsWidening(of(K::kText), of(K::kUuid)));
}

}  // namespace
}  // namespace kalamdb::ddl
