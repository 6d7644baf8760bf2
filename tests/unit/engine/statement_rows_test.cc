// What of a statement's rows reaches the answer.
#include "engine/statement_rows.h"

#include <gtest/gtest.h>

namespace kalamdb::engine {
namespace {

class Collected final : public Answer {
 public:
  void Start(Pace, StopToken*) override {}
  Status Begin(const std::vector<query::ResultColumn>& begun) override {
    columns = begun;
    return {};
  }
  Status BeginCached(EncodedColumns* encoded) override {
    cached = true;
    return Begin(encoded->columns());
  }
  Status Row(std::span<const Datum> cells) override {
    std::string row;
    for (const Datum& cell : cells) row += cell.null ? "NULL " : std::string(cell.text()) + " ";
    rows.push_back(std::move(row));
    return rows.size() < 3 ? Status() : Status(ErrorCode::kUnavailable, "gone");
  }
  void EndRows(std::string_view as_user, bool) override { ended_as = as_user; }
  void Changed(query::DmlKind, uint64_t, std::string_view) override {}
  void Message(const query::Report&, std::string_view) override {}
  void End(const Ending&) override {}
  void Fail(const Failure&, const Ending&) override {}
  std::vector<query::ResultColumn> columns;
  bool cached = false;
  std::vector<std::string> rows;
  std::string ended_as;
};

std::vector<query::ResultColumn> Columns() {
  std::vector<query::ResultColumn> columns(3);
  columns[0].name = "id";
  columns[1].name = "password_hash";
  columns[2].name = "alias";
  columns[2].masked = true;
  return columns;
}

TEST(StatementRows, MaskByOriginAndByNameButNotNulls) {
  const Datum full[] = {Datum::Text("1"), Datum::Text("s1"), Datum::Text("s2")};
  const Datum nulls[] = {Datum::Text("2"), Datum::Null(TypeKind::kText),
                         Datum::Null(TypeKind::kText)};
  for (const Role role : {Role::kService, Role::kDba}) {
    Collected answer;
    StatementRows rows(&answer, role);
    ASSERT_TRUE(rows.Begin(Columns()).ok());
    ASSERT_TRUE(rows.Row(full).ok());
    ASSERT_TRUE(rows.Row(nulls).ok());
    rows.End("ann");
    EXPECT_EQ(answer.rows[0], role == Role::kDba ? "1 s1 s2 " : "1 *** *** ");
    EXPECT_EQ(answer.rows[1], "2 NULL NULL ");
    EXPECT_EQ(answer.ended_as, "ann");
  }
}

TEST(StatementRows, UseTheEncodedColumnsUnlessAMaskChangesAType) {
  for (const TypeKind kind : {TypeKind::kText, TypeKind::kBigInt}) {
    std::vector<query::ResultColumn> columns = Columns();
    columns[1].type = DataType::Of(TypeKind::kText);
    columns[2].type = DataType::Of(kind);
    EncodedColumns encoded(columns);
    Collected answer;
    StatementRows rows(&answer, Role::kUser);
    rows.set_encoded_columns(&encoded);
    ASSERT_TRUE(rows.Begin(columns).ok());
    const Datum row[] = {Datum::Text("1"), Datum::Text("s1"), Datum::Text("s2")};
    ASSERT_TRUE(rows.Row(row).ok());
    EXPECT_EQ(answer.cached, kind == TypeKind::kText);
    EXPECT_EQ(answer.columns[2].type.kind, TypeKind::kText);
    EXPECT_EQ(answer.rows[0], "1 *** *** ");
  }
}

TEST(StatementRows, TheAnswerMayStopThem) {
  Collected answer;
  StatementRows rows(&answer, Role::kDba);
  ASSERT_TRUE(rows.Begin(Columns()).ok());
  const Datum row[] = {Datum::Text("1"), Datum::Text("a"), Datum::Text("b")};
  EXPECT_TRUE(rows.Row(row).ok());
  EXPECT_TRUE(rows.Row(row).ok());
  EXPECT_EQ(rows.Row(row).code(), ErrorCode::kUnavailable);
}

TEST(StatementRows, AResultThatNeverBeganHasNoEnd) {
  Collected answer;
  StatementRows(&answer, Role::kDba).End("ann");
  EXPECT_EQ(answer.ended_as, "");
}

}  // namespace
}  // namespace kalamdb::engine
