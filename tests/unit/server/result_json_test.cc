// One result of an answer.
#include "routes/result_json.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace kalamdb::server {
namespace {

TEST(ResultJson, WritesSchemaRowsAndCount) {
  std::vector<query::ResultColumn> columns(2);
  columns[0].name = "id";
  columns[0].type = DataType::Of(TypeKind::kBigInt);
  columns[0].primary_key = true;
  columns[1].name = "alias \"x\"";
  columns[1].type = DataType::Of(TypeKind::kText);
  columns[1].not_null = true;
  std::string body;
  BeginRows(&body, columns);
  const Datum full[] = {Datum::BigInt(7), Datum::Text("s1")};
  const Datum nulls[] = {Datum::BigInt(8), Datum::Null(TypeKind::kText)};
  AppendRow(&body, true, full);
  AppendRow(&body, false, nulls);
  EndRows(&body, 2, "a\"nn", true);
  EXPECT_EQ(body,
            R"({"schema":[{"name":"id","data_type":"BigInt","index":0,"flags":["pk","nn","uq"]},)"
            R"({"name":"alias \"x\"","data_type":"Text","index":1,"flags":["nn"]}],)"
            R"("rows":[["7","s1"],["8",null]],"row_count":2,"truncated":true,"as_user":"a\"nn"})");
}

TEST(ResultJson, WritesMessages) {
  std::string body;
  AppendChangedResult(&body, "Inserted", 3, "u");
  EXPECT_EQ(body, R"x({"row_count":3,"message":"Inserted 3 row(s)","as_user":"u"})x");
}

}  // namespace
}  // namespace kalamdb::server
