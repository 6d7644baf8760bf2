// How results look.
#include "console/render.h"

#include <gtest/gtest.h>

#include "client/json.h"
#include "console/display_width.h"

namespace kalamdb::console {
namespace {

using client::CellText;
using client::ParseJson;
using client::ParseSqlReply;
using client::SqlError;
using client::SqlReply;
using client::TimestampFormat;

SqlReply Reply(std::string_view body, int status = 200) {
  Result<SqlReply> reply = ParseSqlReply(status, body);
  EXPECT_TRUE(reply.ok()) << reply.status().message();
  return reply.Take();
}

std::string Table(std::string_view body, size_t width = 80) {
  return RenderTable(Reply(body).results.at(0), width, TimestampFormat::kIso8601);
}

std::string Csv(std::string_view body) { return RenderReply(Reply(body), {OutputFormat::kCsv}); }

constexpr std::string_view kPeople =
    R"({"results":[{"schema":[{"name":"id","data_type":"Int","index":0},{"name":"name","data_type":"Text","index":1}],)"
    R"("rows":[[1,"Alice"],[2,null]],"row_count":2,"as_user":"root"}],"status":"success","took":2.146})";

TEST(RenderTable, DrawsABoxAndCountsTheRows) {
  EXPECT_EQ(Table(kPeople),
            "┌────┬───────┐\n"
            "│ id │ name  │\n"
            "├────┼───────┤\n"
            "│ 1  │ Alice │\n"
            "│ 2  │ NULL  │\n"
            "└────┴───────┘\n"
            "(2 rows)\n");
}

TEST(RenderTable, EndsAReplyWithUserAndTime) {
  const std::string text = RenderReply(Reply(kPeople), {});
  EXPECT_NE(text.find("(2 rows)\n\nAs: root\nTook: 2.146 ms\n"), std::string::npos) << text;
  RenderOptions silent;
  silent.timing = false;
  EXPECT_EQ(RenderReply(Reply(kPeople), silent).find("Took"), std::string::npos);
}

TEST(RenderTable, SaysOneRowAndNoRows) {
  const std::string head =
      R"({"status":"success","results":[{"schema":[{"name":"a","data_type":"Int","index":0}],"rows":[)";
  EXPECT_NE(Table(head + R"([1]],"row_count":1}]})").find("(1 row)\n"), std::string::npos);
  const std::string none = Table(head + R"(],"row_count":0}]})");
  EXPECT_NE(none.find("│ a │"), std::string::npos);
  EXPECT_NE(none.find("(0 rows)\n"), std::string::npos);
}

TEST(RenderTable, PrintsMessagesInsteadOfABox) {
  EXPECT_EQ(
      Table(R"j({"status":"success","results":[{"row_count":3,"message":"Inserted 3 row(s)"}]})j"),
      "Inserted 3 row(s)\nQuery OK, 3 rows affected\n");
  EXPECT_EQ(Table(R"({"status":"success","results":[{"row_count":0}]})"),
            "Query OK, 0 rows affected\n");
}

TEST(RenderTable, PrintsEveryResultInOrder) {
  const std::string text = RenderReply(
      Reply(
          R"({"status":"success","results":[{"row_count":0,"message":"first"},{"row_count":0,"message":"second"}],"took":1})"),
      {});
  EXPECT_LT(text.find("first"), text.find("second"));
  EXPECT_EQ(text.find("Took:"), text.rfind("Took:"));
}

TEST(RenderTable, FitsTheTerminalAndKeepsItsBorderStraight) {
  const std::string body =
      R"({"status":"success","results":[{"schema":[{"name":"a","data_type":"Text","index":0},{"name":"b","data_type":"Text","index":1}],"rows":[[")" +
      std::string(100, 'x') +
      R"(","日本語の とても長い文字列はここで切られます"]],"row_count":1}]})";
  for (const size_t width : {size_t{200}, size_t{80}, size_t{40}, size_t{23}}) {
    const std::string text = Table(body, width);
    size_t first = 0;
    for (size_t at = 0; text.compare(at, 1, "(") != 0;) {
      const size_t end = text.find('\n', at);
      const size_t columns = DisplayWidth(std::string_view(text).substr(at, end - at));
      EXPECT_LE(columns, width);
      if (first == 0) first = columns;
      EXPECT_EQ(columns, first) << text;
      at = end + 1;
    }
    EXPECT_EQ(text.contains("..."), width < 200) << width << "\n" << text;
  }
}

TEST(RenderTable, ShowsTextOfSeveralLinesAsSuch) {
  const std::string body =
      R"({"status":"success","results":[{"schema":[{"name":"id","data_type":"Int","index":0},{"name":"plan","data_type":"Text","index":1}],)"
      R"("rows":[[1,"Limit 5\n  Scan\r\n\nend\n"],[2,"x"]],"row_count":2}]})";
  EXPECT_EQ(Table(body),
            "┌────┬─────────┐\n"
            "│ id │ plan    │\n"
            "├────┼─────────┤\n"
            "│ 1  │ Limit 5 │\n"
            "│    │   Scan  │\n"
            "│    │         │\n"
            "│    │ end     │\n"
            "├────┼─────────┤\n"
            "│ 2  │ x       │\n"
            "└────┴─────────┘\n"
            "(2 rows)\n");
}

TEST(RenderTable, CutsNothingOfTextOfSeveralLines) {
  const std::string text = Table(
      R"({"status":"success","results":[{"schema":[{"name":"a","data_type":"Text","index":0}],"rows":[["abcdefghijkl\n日本語日本語"]],"row_count":1}]})",
      13);
  EXPECT_NE(text.find("│ abcdefghi │\n│ jkl       │\n│ 日本語日  │\n│ 本語      │\n"),
            std::string::npos)
      << text;
}

TEST(RenderTable, ListsTheColumnsOfEachRowWhereTheyHaveNoRoomBesideEachOther) {
  const std::string body =
      R"({"status":"success","results":[{"schema":[{"name":"id","data_type":"Int","index":0},{"name":"first_name","data_type":"Text","index":1},{"name":"last_name","data_type":"Text","index":2}],)"
      R"("rows":[[1,"Ann","a text that is never cut"],[2,null,"x\ny"]],"row_count":2}]})";
  // 2 + 10 + 8 columns and their borders.
  EXPECT_EQ(Table(body, 30).rfind("┌────┬────────────┬──────────┐\n", 0), 0u) << Table(body, 30);
  EXPECT_EQ(Table(body, 29),
            "── row 1 ──\n"
            "id         │ 1\n"
            "first_name │ Ann\n"
            "last_name  │ a text that is never cut\n"
            "── row 2 ──\n"
            "id         │ 2\n"
            "first_name │ NULL\n"
            "last_name  │ x\n"
            "           │ y\n"
            "(2 rows)\n");
}

TEST(RenderTable, NeverCutsNumbersKeysAndWords) {
  const std::string body =
      R"({"status":"success","results":[{"schema":[{"name":"k","data_type":"Text","index":0,"flags":["pk"]},{"name":"n","data_type":"BigInt","index":1},{"name":"w","data_type":"Text","index":2},{"name":"t","data_type":"Text","index":3}],)"
      R"("rows":[["key of a row","394022777385914368","a-word-of-20-letters","a text that may be cut somewhere"]],"row_count":1}]})";
  const std::string narrow = Table(body, 73);
  EXPECT_NE(
      narrow.find("│ key of a row │ 394022777385914368 │ a-word-of-20-letters │ a text ... │"),
      std::string::npos)
      << narrow;
  EXPECT_EQ(Table(body, 70).rfind("── row 1 ──\n", 0), 0u);
}

TEST(RenderTable, KeepsControlCharactersFromTheTerminal) {
  const std::string text = Table(
      R"({"status":"success","results":[{"schema":[{"name":"a","data_type":"Text","index":0}],"rows":[["x\u001b[31m\ny\u009b"]],"row_count":1}]})");
  EXPECT_NE(text.find("│ x\\x1b[31m │\n│ y\\x9b     │\n"), std::string::npos) << text;
}

TEST(RenderCsv, QuotesWhatNeedsIt) {
  EXPECT_EQ(
      Csv(R"({"status":"success","results":[{"schema":[{"name":"a,b","data_type":"Text","index":0},{"name":"c","data_type":"Text","index":1}],)"
          R"("rows":[["x","say \"hi\""],["1\n2",null]],"row_count":2}]})"),
      "\"a,b\",c\nx,\"say \"\"hi\"\"\"\n\"1\n2\",\n");
}

TEST(RenderCsv, TellsNullFromAnEmptyText) {
  EXPECT_EQ(
      Csv(R"({"status":"success","results":[{"schema":[{"name":"a","data_type":"Text","index":0},{"name":"b","data_type":"Text","index":1},{"name":"c","data_type":"Text","index":2}],)"
          R"("rows":[[null,"","NULL"]],"row_count":1}]})"),
      "a,b,c\n,\"\",NULL\n");
}

TEST(RenderCsv, HasAHeaderWhereverThereAreColumns) {
  EXPECT_EQ(Csv(R"({"status":"success","results":[{"row_count":3,"message":"Inserted"}]})"), "");
  EXPECT_EQ(
      Csv(R"({"status":"success","results":[{"schema":[{"name":"a","data_type":"Int","index":0}],"rows":[],"row_count":0}]})"),
      "a\n");
}

TEST(RenderJsonLines, HasAnObjectForEachRow) {
  EXPECT_EQ(
      RenderReply(
          Reply(
              R"({"status":"success","results":[{"schema":[{"name":"id","data_type":"BigInt","index":0},{"name":"at","data_type":"Timestamp","index":1},{"name":"b","data_type":"Bytes","index":2}],)"
              R"("rows":[["1",97445123456,[97,255]],["2",null,null]],"row_count":2},{"row_count":1,"message":"Inserted"}]})"),
          {OutputFormat::kJsonLines}),
      R"({"id":"1","at":"1970-01-02T03:04:05.123456Z","b":"\\x61ff"})"
      "\n"
      R"({"id":"2","at":null,"b":null})"
      "\n");
}

TEST(RenderJson, OrdersTheMembersAndKeepsLargeIntegers) {
  const std::string text = RenderReply(
      Reply(
          R"({"results":[{"schema":[],"rows":[[9007199254740993,1.0,0.1]],"row_count":1}],"took":1.5,"status":"success","error":null})"),
      {OutputFormat::kJson});
  EXPECT_EQ(text, R"({
  "status": "success",
  "results": [
    {
      "rows": [
        [
          9007199254740993,
          1.0,
          0.1
        ]
      ],
      "row_count": 1
    }
  ],
  "took": 1.5
}
)");
}

TEST(SqlReply, TellsWhatTheServerRefused) {
  const SqlReply reply = Reply(
      R"({"status":"error","results":[],"took":1,"error":{"code":"SQL_EXECUTION_ERROR","message":"no","details":"d"}})",
      400);
  EXPECT_FALSE(reply.ok());
  EXPECT_EQ(reply.ToStatus().message(), "no");
  EXPECT_EQ(reply.error->code, "SQL_EXECUTION_ERROR");
}

TEST(SqlReply, SaysItPlainly) {
  const auto plain = [](std::string message) {
    SqlReply reply;
    reply.error = SqlError{"SQL_EXECUTION_ERROR", std::move(message), "", ""};
    return std::string(reply.ToStatus().message());
  };
  EXPECT_EQ(plain("Statement 1 failed: Invalid operation: Schema coercion failed: 'z' is no INT"),
            "'z' is no INT");
  EXPECT_EQ(plain("Statement 12 failed: Not found: Table 't' not found"),
            "statement 12: Table 't' not found");
  EXPECT_EQ(plain("Statement of yours failed: why"), "Statement of yours failed: why");
  EXPECT_EQ(plain("Statement "), "Statement ");
}

TEST(SqlReply, QuotesAnswersOfOtherShapes) {
  EXPECT_EQ(ParseSqlReply(429, R"({"error":"RATE_LIMIT_EXCEEDED","message":"Too many"})")
                .status()
                .message(),
            "Server error (429): Too many");
  EXPECT_EQ(ParseSqlReply(502, "<html>\x1b").status().message(), "Server error (502): <html>");
  EXPECT_EQ(ParseSqlReply(404, "").status().message(), "Server error (404): empty answer");
}

TEST(CellText, PrintsInstants) {
  const auto text = [](int64_t n, const char* type, TimestampFormat f = TimestampFormat::kIso8601) {
    return CellText(boost::json::value(n), type, f);
  };
  EXPECT_EQ(text(1735732800500000, "Timestamp"), "2025-01-01T12:00:00.500Z");
  EXPECT_EQ(text(1735732800500001, "DateTime"), "2025-01-01T12:00:00.500001Z");
  // No size stands for another unit: there were people before 1973.
  EXPECT_EQ(text(86'400'000'000, "Timestamp"), "1970-01-02T00:00:00.000Z");
  EXPECT_EQ(text(-1'000'000, "Timestamp"), "1969-12-31T23:59:59.000Z");
  EXPECT_EQ(
      CellText(boost::json::value("1735732800500000"), "Timestamp", TimestampFormat::kIso8601),
      "2025-01-01T12:00:00.500Z");
  EXPECT_EQ(CellText(boost::json::value("soon"), "Timestamp", TimestampFormat::kIso8601), "NULL");
  EXPECT_EQ(text(20089, "Date"), "2025-01-01");
  EXPECT_EQ(text(146'097 * 750, "Date"), "301970-01-01");
  EXPECT_EQ(text(-146'097 * 750, "Date"), "298031-01-01 BC");
  EXPECT_EQ(text(1735732800500000, "Timestamp", TimestampFormat::kUnixMilliseconds),
            "1735732800500");
  EXPECT_EQ(text(1735732800500000, "Timestamp", TimestampFormat::kRfc2822),
            "Wed, 01 Jan 2025 12:00:00 +0000");
  EXPECT_EQ(text(1735732800500000, "BigInt"), "1735732800500000");
}

TEST(CellText, PrintsTimesOfDay) {
  const auto text = [](int64_t n) {
    return CellText(boost::json::value(n), "Time", TimestampFormat::kUnixSeconds);
  };
  EXPECT_EQ(text(36'672'000'000), "10:11:12");
  EXPECT_EQ(text(86'399'000'000 + 250'000), "23:59:59.25");
  EXPECT_EQ(text(0), "00:00:00");
}

TEST(CellText, PrintsArraysAsJsonAndStringsAsTheyAre) {
  EXPECT_EQ(CellText(ParseJson(R"([1,2.5,"x"])").Take(), "Embedding", TimestampFormat::kIso8601),
            R"([1,2.5,"x"])");
  EXPECT_EQ(CellText(boost::json::value("it's"), "Text", TimestampFormat::kIso8601), "it's");
  EXPECT_EQ(CellText(boost::json::value(true), "Boolean", TimestampFormat::kIso8601), "true");
}

TEST(DisplayWidth, CountsColumnsAndNotBytes) {
  EXPECT_EQ(DisplayWidth("abc"), 3u);
  EXPECT_EQ(DisplayWidth("äöü"), 3u);
  EXPECT_EQ(DisplayWidth("日本"), 4u);
  EXPECT_EQ(DisplayWidth("e\xcc\x81"), 1u);  // e with a combining acute
  EXPECT_EQ(DisplayWidth("🙂"), 2u);
  EXPECT_EQ(DisplayWidth("\xff\xfe"), 2u);
  EXPECT_EQ(FitToWidth("abcdefgh", 6), "abc...");
  EXPECT_EQ(FitToWidth("日本語日本", 6), "日...");
  EXPECT_EQ(FitToWidth("abcdef", 6), "abcdef");
  EXPECT_EQ(FitToWidth("abcdef", 2), "ab");
}

}  // namespace
}  // namespace kalamdb::console
