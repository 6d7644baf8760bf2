#include <gtest/gtest.h>

#include "tree_text.h"

namespace kalamdb::sql {
namespace {

using Op = AlterTable::Op;

AlterTable Alter(std::string_view operation) {
  Result<AlterTable> r = ParseAs<AlterTable>(fmt::format("ALTER TABLE ns.t {}", operation));
  EXPECT_TRUE(r.ok()) << operation << ": " << r.status().message();
  return r.ok() ? *r : AlterTable{};
}
std::string Error(std::string_view operation) {
  return ErrorText(fmt::format("ALTER TABLE ns.t {}", operation));
}

TEST(AlterTableStatement, AddColumn) {
  AlterTable a = Alter("ADD COLUMN IF NOT EXISTS Age INT NOT NULL DEFAULT 5");
  EXPECT_EQ(a.op, Op::kAddColumn);
  EXPECT_TRUE(a.if_exists);
  EXPECT_EQ(a.column.name, "age");
  EXPECT_EQ(a.column.type.kind, TypeKind::kInt);
  EXPECT_TRUE(a.column.not_null);
  EXPECT_EQ(a.column.default_value.literal.datum().i, 5);
  EXPECT_EQ(Alter("ADD b TEXT").column.name, "b");
  EXPECT_EQ(Error("ADD COLUMN a INT PRIMARY KEY"), "Column 'a' cannot become a PRIMARY KEY");
  EXPECT_EQ(Error("ADD COLUMN a INT FIRST"),
            "Column position modifiers (FIRST/AFTER) are not supported");
  EXPECT_EQ(ParseAs<AlterSteps>("ALTER TABLE t ADD a INT, ADD b INT")->steps.size(), 2U);
  EXPECT_EQ(Error("ADD CONSTRAINT c EXCLUDE (a WITH =)"), "Unsupported ALTER TABLE operation");
}

TEST(AlterTableStatement, DropColumn) {
  AlterTable a = Alter("DROP COLUMN IF EXISTS A");
  EXPECT_EQ(a.op, Op::kDropColumn);
  EXPECT_TRUE(a.if_exists);
  EXPECT_EQ(a.column.name, "a");
  EXPECT_EQ(Alter("DROP a").op, Op::kDropColumn);
  EXPECT_TRUE(ParseAs<AlterTable>("ALTER TABLE t DROP COLUMN a CASCADE")->cascade);
}

TEST(AlterTableStatement, ModifyColumn) {
  AlterTable a = Alter("MODIFY COLUMN a BIGINT NOT NULL");
  EXPECT_EQ(a.op, Op::kModifyColumn);
  EXPECT_EQ(a.column.type.kind, TypeKind::kBigInt);
  EXPECT_TRUE(a.nullability_given);
  EXPECT_FALSE(Alter("MODIFY a BIGINT").nullability_given);
  EXPECT_TRUE(Alter("MODIFY a BIGINT NULL").nullability_given);
}

TEST(AlterTableStatement, AlterColumn) {
  EXPECT_EQ(Alter("ALTER COLUMN a SET NOT NULL").op, Op::kSetNotNull);
  EXPECT_EQ(Alter("ALTER a DROP NOT NULL").op, Op::kDropNotNull);
  EXPECT_EQ(Alter("ALTER COLUMN a DROP DEFAULT").op, Op::kDropDefault);
  AlterTable number = Alter("ALTER COLUMN a SET DEFAULT -5");
  EXPECT_EQ(number.op, Op::kSetDefault);
  EXPECT_EQ(number.column.default_value.literal.datum().i, -5);
  // The type of the column is not known here: digits are not lost on the way.
  EXPECT_EQ(Alter("ALTER COLUMN a SET DEFAULT 0.10").column.default_value.literal.datum().text(),
            "0.10");
  EXPECT_EQ(Alter("ALTER COLUMN a SET DEFAULT NOW()").column.default_value.function,
            ColumnDefault::Function::kNow);
  for (const char* sql : {"ALTER COLUMN a TYPE BIGINT", "ALTER a SET DATA TYPE BIGINT"}) {
    AlterTable type = Alter(sql);
    EXPECT_EQ(type.op, Op::kModifyColumn);
    EXPECT_EQ(type.column.type.kind, TypeKind::kBigInt);
    EXPECT_FALSE(type.nullability_given);
  }
  EXPECT_EQ(Error("ALTER COLUMN a RESET"), "Unsupported ALTER COLUMN operation");
}

TEST(AlterTableStatement, Rename) {
  AlterTable a = Alter("RENAME COLUMN A TO B");
  EXPECT_EQ(a.op, Op::kRenameColumn);
  EXPECT_EQ(a.column.name, "a");
  EXPECT_EQ(a.new_name, "b");
  EXPECT_EQ(Alter("RENAME a TO b").new_name, "b");
  EXPECT_EQ(Alter("RENAME to TO b").column.name, "to");
  AlterTable table = Alter("RENAME TO U");
  EXPECT_EQ(table.op, Op::kRenameTable);
  EXPECT_EQ(table.new_name, "u");
}

TEST(AlterTableStatement, AccessLevel) {
  EXPECT_EQ(Alter("SET ACCESS LEVEL PUBLIC").access_level, AccessLevel::kPublic);
  EXPECT_EQ(Alter("SET TBLPROPERTIES (ACCESS_LEVEL = 'dba')").access_level, AccessLevel::kDba);
  EXPECT_EQ(Error("SET TBLPROPERTIES ()"),
            "ACCESS_LEVEL property is required for SET ACCESS LEVEL");
  EXPECT_EQ(Error("SET TBLPROPERTIES (ACCESS_LEVEL = 'x')"),
            "Invalid ACCESS_LEVEL 'X'. Supported values: PUBLIC, PRIVATE, RESTRICTED, DBA");
}

TEST(AlterTableStatement, TypeWordIsNotNeeded) {
  EXPECT_EQ(ParseAs<AlterTable>("ALTER USER TABLE t DROP a")->name.table, "t");
  EXPECT_EQ(ParseAs<AlterTable>("ALTER SHARED TABLE n.t DROP a")->name.schema, "n");
}

TEST(AlterTableStatement, VectorIndexesAreNamedByTheirColumn) {
  const Result<CreateIndex> made = ParseAs<CreateIndex>("ALTER TABLE t CREATE INDEX emb USING l2");
  ASSERT_TRUE(made.ok()) << made.status().message();
  EXPECT_EQ(made->index.method, IndexMethod::kVector);
  EXPECT_EQ(made->index.metric, VectorMetric::kL2);
  EXPECT_EQ(made->index.columns, std::vector<std::string>{"emb"});
  EXPECT_EQ(ParseAs<DropIndex>("ALTER TABLE t DROP VECTOR INDEX emb")->naming,
            DropIndex::Naming::kColumn);
  EXPECT_EQ(Alter("DROP index").op, Op::kDropColumn);
}

TEST(AlterTableStatement, IndexesAndConstraints) {
  const Result<CreateIndex> index =
      ParseAs<CreateIndex>("ALTER TABLE n.t CREATE UNIQUE INDEX IF NOT EXISTS i (a, b)");
  ASSERT_TRUE(index.ok()) << index.status().message();
  EXPECT_EQ(index->table.schema + "." + index->table.table, "n.t");
  EXPECT_EQ(index->index.name, "i");
  EXPECT_EQ(index->index.columns, (std::vector<std::string>{"a", "b"}));
  EXPECT_TRUE(index->index.unique && index->if_not_exists);
  EXPECT_EQ(ParseAs<CreateIndex>("ALTER TABLE t ADD CONSTRAINT c UNIQUE (a)")->index.name, "c");
  EXPECT_EQ(ParseAs<CreateIndex>("ALTER TABLE t ADD UNIQUE (a)")->index.name, "");
  const Result<AddCheck> check =
      ParseAs<AddCheck>("ALTER TABLE t ADD CONSTRAINT c CHECK (a > (1))");
  ASSERT_TRUE(check.ok());
  EXPECT_EQ(check->check.name + ": " + check->check.text, "c: a > (1)");
  const Result<DropIndex> drop = ParseAs<DropIndex>("ALTER TABLE t DROP CONSTRAINT IF EXISTS c");
  ASSERT_TRUE(drop.ok());
  EXPECT_EQ(drop->table + "." + drop->name, "t.c");
  EXPECT_TRUE(drop->if_exists);
  EXPECT_EQ(ParseAs<DropIndex>("ALTER TABLE t DROP INDEX i")->name, "i");
  EXPECT_EQ(ParseAs<AlterSteps>("ALTER TABLE t ADD a INT UNIQUE")->steps.size(), 2U);
}

TEST(IndexStatement, Forms) {
  const Result<CreateIndex> index = ParseAs<CreateIndex>(
      "CREATE UNIQUE INDEX CONCURRENTLY I ON n.T USING btree (A DESC, b DESC)");
  ASSERT_TRUE(index.ok()) << index.status().message();
  EXPECT_EQ(index->index.name, "i");
  EXPECT_EQ(index->index.columns, (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(ParseAs<CreateIndex>("CREATE INDEX ON t (a)")->index.name, "");
  EXPECT_EQ(ParseAs<CreateIndex>("CREATE INDEX on ON on (a)")->index.name, "on");
  const Result<CreateIndex> partial = ParseAs<CreateIndex>(
      "CREATE INDEX ON t (lower(a), b, ((a || b) || 'x') ASC) WHERE a > 1 OR b");
  ASSERT_TRUE(partial.ok()) << partial.status().message();
  EXPECT_EQ(partial->index.columns, (std::vector<std::string>{"", "b", ""}));
  EXPECT_EQ(partial->index.expressions, (std::vector<std::string>{"lower(a)", "(a || b) || 'x'"}));
  EXPECT_EQ(partial->index.condition, "a > 1 OR b");
  EXPECT_EQ(ParseAs<CreateIndex>("ALTER TABLE t ADD UNIQUE (lower(a))").code(),
            ErrorCode::kNotImplemented);
  for (const char* sql :
       {"CREATE INDEX i ON t (a, b DESC)", "CREATE INDEX i ON t USING hash (a)"}) {
    EXPECT_EQ(ParseAs<CreateIndex>(sql).code(), ErrorCode::kNotImplemented) << sql;
  }
  EXPECT_EQ(ErrorText("CREATE INDEX i ON t (a, a)"), "Column 'a' appears twice in the index");
  EXPECT_TRUE(ErrorText("CREATE INDEX i ON t ()").starts_with("sql parser error"));
  const Result<DropIndex> drop = ParseAs<DropIndex>("DROP INDEX IF EXISTS n.i CASCADE");
  ASSERT_TRUE(drop.ok());
  EXPECT_EQ(drop->schema + "." + drop->name, "n.i");
}

TEST(PolicyStatement, Forms) {
  const Result<CreatePolicy> policy = ParseAs<CreatePolicy>(
      "CREATE POLICY P ON n.t AS PERMISSIVE FOR UPDATE TO user, service USING (a = (1)) "
      "WITH CHECK (b IN (SELECT c FROM d))");
  ASSERT_TRUE(policy.ok()) << policy.status().message();
  EXPECT_EQ(policy->name, "p");
  EXPECT_EQ(policy->command, PolicyCommand::kUpdate);
  EXPECT_EQ(policy->using_text, "a = (1)");
  EXPECT_EQ(policy->check_text, "b IN (SELECT c FROM d)");
  const Result<CreatePolicy> users =
      ParseAs<CreatePolicy>("CREATE POLICY p ON t TO user USING (a)");
  EXPECT_TRUE(users->for_users && !users->for_services);
  EXPECT_EQ(users->command, PolicyCommand::kAll);
  EXPECT_EQ(ParseAs<AlterPolicy>("ALTER POLICY p ON t RENAME TO q")->new_name, "q");
  EXPECT_EQ(ParseAs<AlterPolicy>("ALTER POLICY p ON t USING (b)")->using_text, "b");
  EXPECT_TRUE(ParseAs<DropPolicy>("DROP POLICY IF EXISTS p ON t")->if_exists);
  EXPECT_EQ(ErrorText("CREATE POLICY p ON t FOR SELECT WITH CHECK (a)"),
            "WITH CHECK cannot be applied to SELECT or DELETE");
  EXPECT_EQ(ErrorText("CREATE POLICY p ON t FOR INSERT USING (a)"),
            "only WITH CHECK expression allowed for INSERT");
  EXPECT_EQ(ErrorText("CREATE POLICY p ON t FOR ALL"), "A policy needs USING (...)");
  EXPECT_EQ(ErrorText("CREATE POLICY p ON t USING ()"),
            "A policy needs a condition between its parentheses");
  EXPECT_EQ(ParseAs<CreatePolicy>("CREATE POLICY p ON t AS RESTRICTIVE USING (a)").code(),
            ErrorCode::kNotImplemented);
  EXPECT_TRUE(ErrorText("CREATE POLICY p ON t TO alice USING (a)").starts_with("A policy is TO"));
}

TEST(AlterTableStatement, OtherOperationsAndTrailingTextAreRefused) {
  EXPECT_EQ(Error("ENABLE ROW LEVEL SECURITY"),
            "Unsupported ALTER TABLE operation: the first CREATE POLICY on a table enables row "
            "level security");
  EXPECT_TRUE(Error("DROP COLUMN a b").starts_with("sql parser error: Expected: end of statement"));
  EXPECT_EQ(ErrorText("ALTER TABLE a.b.c DROP d"),
            "Invalid table reference 'a.b.c'. Expected 'table' or 'namespace.table'");
}

TEST(DropTableStatement, Forms) {
  Result<DropTable> d = ParseAs<DropTable>("DROP STREAM TABLE IF EXISTS Ns.T CASCADE");
  ASSERT_TRUE(d.ok());
  EXPECT_TRUE(d->if_exists);
  EXPECT_EQ(d->names[0].schema + "." + d->names[0].table, "ns.t");
  EXPECT_FALSE(ParseAs<DropTable>("DROP TABLE \"T\"")->if_exists);
  EXPECT_EQ(ParseAs<DropTable>("DROP TABLE a, b")->names.size(), 2U);
  EXPECT_TRUE(ErrorText("DROP TABLE a b").starts_with("sql parser error"));
  EXPECT_TRUE(ErrorText("DROP TABLE IF t").starts_with("sql parser error: Expected: EXISTS"));
}

}  // namespace
}  // namespace kalamdb::sql
