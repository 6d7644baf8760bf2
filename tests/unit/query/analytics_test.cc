// The analytical engine with the real DuckDB: what it answers.
#include "analytics_fixture.h"
#include "expr/functions.h"

namespace kalamdb::query {
namespace {

TEST_F(AnalyticsTest, JoinsTablesOfSeveralKinds) {
  EXPECT_EQ(All("SELECT r.name, n.body FROM rooms r JOIN notes n ON n.room = r.id ORDER BY n.id"),
            (Rows{R"("lobby" "hello")", R"("lobby" "world")", R"("attic" "up here")"}));
  EXPECT_EQ(All("SELECT r.id, count(n.id) FROM rooms r LEFT JOIN notes n ON n.room = r.id AND "
                "n.score > 2 "
                "GROUP BY r.id ORDER BY 1"),
            (Rows{R"("1" "1")", R"("2" "0")", R"("3" "0")"}));
  EXPECT_EQ(All("SELECT n.id FROM rooms r RIGHT JOIN notes n ON n.room = r.id WHERE r.id IS NULL"),
            (Rows{R"("4")"}));
  EXPECT_EQ(One("SELECT count(*) FROM rooms a CROSS JOIN rooms b"), R"("9")");
}

TEST_F(AnalyticsTest, ShowsOnlyRowsOfTheEffectiveUser) {
  user_ = "bob";
  EXPECT_EQ(One("SELECT count(*) FROM notes n, rooms r"), R"("0")");
  Change("INSERT INTO notes (id, body) VALUES (1, 'of bob')");
  EXPECT_EQ(One("WITH mine AS (SELECT * FROM notes) SELECT body, current_user FROM mine"),
            R"("of bob" "bob")");
}

TEST_F(AnalyticsTest, ChecksRightsAtEveryRun) {
  role_ = Role::kUser;
  EXPECT_EQ(Refused("SELECT count(*) FROM notes n JOIN rooms r ON r.id = n.room").code(),
            ErrorCode::kPermissionDenied);
  EXPECT_EQ(Refused("SELECT (SELECT max(id) FROM rooms)").code(), ErrorCode::kPermissionDenied);
}

TEST_F(AnalyticsTest, KeepsFiltersOnTheOptionalSideOfAnOuterJoinWhereTheyBelong) {
  // Pushed into the scan, the filter would bring room 3 back with an empty note.
  EXPECT_EQ(All("SELECT r.id FROM rooms r LEFT JOIN notes n ON n.room = r.id WHERE n.body IS NULL "
                "ORDER BY 1"),
            (Rows{R"("2")"}));
  EXPECT_EQ(All("SELECT r.id, n.id FROM rooms r LEFT JOIN notes n ON n.room = r.id AND r.id = 3 "
                "ORDER BY 1"),
            (Rows{R"("1" null)", R"("2" null)", R"("3" "3")"}));
  EXPECT_EQ(
      All("SELECT r.id FROM notes n FULL JOIN rooms r ON n.room = r.id AND r.id = 1 ORDER BY 1"),
      (Rows{R"("1")", R"("1")", R"("2")", R"("3")", "null", "null"}));
}

TEST_F(AnalyticsTest, ExpandsStarsInTheOrderOfTheSchema) {
  EXPECT_EQ(Names("SELECT * FROM rooms r"),
            (std::vector<std::string>{"id", "name", "owner", "price", "opened", "doc", "_seq",
                                      "_deleted"}));
  EXPECT_EQ(Names("SELECT n.*, r.name FROM rooms r, notes n"),
            (std::vector<std::string>{"id", "room", "body", "score", "small", "n", "_seq",
                                      "_deleted", "name"}));
  EXPECT_EQ(Names("SELECT * EXCEPT (doc, price, _seq) FROM rooms"),
            (std::vector<std::string>{"id", "name", "owner", "opened", "_deleted"}));
  EXPECT_EQ(Names("SELECT id, id, x.id FROM (SELECT id FROM rooms) x"),
            (std::vector<std::string>{"id", "id", "id"}));
  EXPECT_EQ(Names("SELECT * FROM (SELECT id AS k FROM rooms) a JOIN (SELECT id AS k, name FROM "
                  "rooms) b USING (k)"),
            (std::vector<std::string>{"k", "name"}));
}

TEST_F(AnalyticsTest, NamesExpressionsAsTheRowEngineDoes) {
  EXPECT_EQ(Names("SELECT count(*), upper(name), max(id) AS \"Top\" FROM rooms GROUP BY name"),
            (std::vector<std::string>{"count(*)", "upper(name)", "Top"}));
}

TEST_F(AnalyticsTest, FlagsFollowPlainColumns) {
  Answer answer = Analyze(
      "SELECT k, label, price + 1, doc FROM (SELECT id AS k, name AS label, price, doc FROM rooms) "
      "x");
  ASSERT_TRUE(answer.status.ok()) << answer.status.message();
  EXPECT_TRUE(answer.columns[0].primary_key);
  EXPECT_TRUE(answer.columns[1].not_null);
  EXPECT_FALSE(answer.columns[2].not_null);
  EXPECT_EQ(answer.columns[3].type.kind, TypeKind::kJson);
}

TEST_F(AnalyticsTest, SecretsStayMaskedUnderAnyName) {
  Create(
      "CREATE TABLE app.secrets (id BIGINT PRIMARY KEY, password_hash TEXT) WITH (TYPE='SHARED')");
  Change("INSERT INTO secrets (id, password_hash) VALUES (1, 'x')");
  Answer answer = Analyze(
      "WITH s AS (SELECT id, password_hash AS p FROM secrets) "
      "SELECT p, 'a' || p AS q, id, count(p), (SELECT max(p) FROM s) AS m FROM s GROUP BY p, id");
  ASSERT_TRUE(answer.status.ok()) << answer.status.message();
  EXPECT_TRUE(answer.columns[0].masked);
  EXPECT_TRUE(answer.columns[1].masked);
  EXPECT_FALSE(answer.columns[2].masked);
  EXPECT_FALSE(answer.columns[3].masked);
  EXPECT_TRUE(answer.columns[4].masked);
}

TEST_F(AnalyticsTest, WithoutOrderByRowsComeByPrimaryKey) {
  const Rows by_key{R"("1" "lobby")", R"("2" "garden")", R"("3" "attic")"};
  EXPECT_EQ(All("SELECT x.id AS k, x.name FROM (SELECT id, name FROM rooms) x"), by_key);
  // An explicit order decides, also when its key is not shown.
  EXPECT_EQ(All("SELECT id FROM (SELECT id, name FROM rooms) x ORDER BY name"),
            (Rows{R"("3")", R"("2")", R"("1")"}));
  EXPECT_EQ(
      All("SELECT id FROM (SELECT id, name FROM rooms) x ORDER BY name DESC LIMIT 1 OFFSET 1"),
      (Rows{R"("2")"}));
}

TEST_F(AnalyticsTest, NullsSortAsInPostgres) {
  EXPECT_EQ(All("SELECT owner FROM rooms ORDER BY owner"), (Rows{R"("ann")", R"("bob")", "null"}));
  EXPECT_EQ(All("SELECT owner FROM rooms ORDER BY owner DESC"),
            (Rows{"null", R"("bob")", R"("ann")"}));
  EXPECT_EQ(All("SELECT owner FROM rooms ORDER BY owner DESC NULLS LAST"),
            (Rows{R"("bob")", R"("ann")", "null"}));
}

TEST_F(AnalyticsTest, RunsCommonTablesAndRecursion) {
  EXPECT_EQ(One("WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t WHERE n < 10) "
                "SELECT sum(n) FROM t"),
            R"("55")");
  EXPECT_EQ(One("WITH a AS (SELECT id FROM rooms), b AS (SELECT id FROM a WHERE id > 1) SELECT "
                "count(*) FROM b, a"),
            R"("6")");
  // A common table hides a table of that name.
  EXPECT_EQ(One("WITH rooms AS (SELECT 7 AS x) SELECT x FROM rooms"), "7");
}

TEST_F(AnalyticsTest, RunsSubqueriesOfEveryKind) {
  EXPECT_EQ(All("SELECT id FROM rooms r WHERE EXISTS (SELECT 1 FROM notes n WHERE n.room = r.id)"),
            (Rows{R"("1")", R"("3")"}));
  EXPECT_EQ(All("SELECT id, (SELECT count(*) FROM notes n WHERE n.room = r.id) FROM rooms r"),
            (Rows{R"("1" "2")", R"("2" "0")", R"("3" "1")"}));
  EXPECT_EQ(All("SELECT id FROM rooms WHERE id IN (SELECT room FROM notes)"),
            (Rows{R"("1")", R"("3")"}));
  EXPECT_EQ(All("SELECT id FROM rooms WHERE id NOT IN (SELECT room FROM notes)"), (Rows{R"("2")"}));
  EXPECT_EQ(All("SELECT id FROM rooms WHERE id > ALL (SELECT 1)"), (Rows{R"("2")", R"("3")"}));
  EXPECT_EQ(One("SELECT id FROM rooms WHERE id = (SELECT max(id) FROM rooms)"), R"("3")");
  EXPECT_EQ(Refused("SELECT (SELECT id FROM rooms)").code(), ErrorCode::kExecution);
  EXPECT_EQ(All("SELECT r.id, l.top FROM rooms r, LATERAL (SELECT max(n.score) AS top FROM notes n "
                "WHERE n.room = r.id) l"),
            (Rows{R"("1" 2.5)", R"("2" null)", R"("3" null)"}));
}

TEST_F(AnalyticsTest, RunsWindows) {
  EXPECT_EQ(All("SELECT id, row_number() OVER (ORDER BY score DESC NULLS LAST), "
                "sum(n) OVER w, lag(body) OVER w FROM notes WINDOW w AS (ORDER BY id) ORDER BY id"),
            (Rows{R"("1" "2" "10" null)", R"("2" "1" "30" "hello")", R"("3" "4" "60" "world")",
                  R"("4" "3" "60" "up here")"}));
  EXPECT_EQ(All("SELECT id, sum(n) OVER (ORDER BY id ROWS BETWEEN 1 PRECEDING AND CURRENT ROW) "
                "FROM notes"),
            (Rows{R"("1" "10")", R"("2" "30")", R"("3" "50")", R"("4" "30")"}));
}

TEST_F(AnalyticsTest, GroupsByPositionNameAndSets) {
  EXPECT_EQ(All("SELECT room % 2 AS odd, count(*) FROM notes GROUP BY odd ORDER BY odd"),
            (Rows{R"("1" "4")"}));
  EXPECT_EQ(All("SELECT room, count(*) AS c FROM notes GROUP BY 1 HAVING count(*) > 1"),
            (Rows{R"("1" "2")"}));
  EXPECT_EQ(All("SELECT room, sum(n) FROM notes WHERE n > 0 GROUP BY ROLLUP (room) ORDER BY room"),
            (Rows{R"("1" "30")", R"("3" "30")", R"(null "60")"}));
  EXPECT_EQ(All("SELECT room, count(*) FILTER (WHERE score > 2) AS c FROM notes GROUP BY room "
                "ORDER BY c DESC, room"),
            (Rows{R"("1" "1")", R"("3" "0")", R"("9" "0")"}));
  EXPECT_EQ(All("SELECT DISTINCT ON (room) room, id FROM notes ORDER BY room, id DESC"),
            (Rows{R"("1" "2")", R"("3" "3")", R"("9" "4")"}));
}

TEST_F(AnalyticsTest, CombinesQueries) {
  EXPECT_EQ(All("SELECT id FROM rooms UNION SELECT room FROM notes ORDER BY id DESC LIMIT 2"),
            (Rows{R"("9")", R"("3")"}));
  EXPECT_EQ(All("SELECT id FROM rooms EXCEPT SELECT room FROM notes"), (Rows{R"("2")"}));
  EXPECT_EQ(All("SELECT * FROM (VALUES (1, 'a'), (2, 'b')) v"), (Rows{R"(1 "a")", R"(2 "b")"}));
  EXPECT_EQ(All("SELECT y FROM (VALUES (1, 'a'), (2, 'b')) v(x, y) WHERE x = 2"), (Rows{R"("b")"}));
  EXPECT_EQ(Refused("SELECT id FROM rooms UNION SELECT id, room FROM notes").code(),
            ErrorCode::kInvalidSql);
}

TEST_F(AnalyticsTest, MeansWhatPostgresMeans) {
  EXPECT_EQ(One("SELECT 7 / 2, -7 / 2, 7 % 3, 2 ^ 3, 7.0 / 2"), "3 -3 1 8.0 3.5");
  EXPECT_EQ(Refused("SELECT 1 / (n - n) FROM notes, rooms").code(), ErrorCode::kExecution);
  EXPECT_EQ(Refused("SELECT 1 / (n - n) FROM notes, rooms").message(), "division by zero");
  EXPECT_EQ(Refused("SELECT 1 % 0 FROM rooms a, rooms b").message(), "division by zero");
  EXPECT_EQ(One("SELECT CAST(2.5 AS INT), CAST(3.5 AS INT), CAST('2.50' AS DECIMAL(5,1))"),
            R"(3 4 "2.5")");
  EXPECT_EQ(One("SELECT CAST(1.0 AS TEXT), CAST(TRUE AS TEXT), 'a' || 1"), R"("1" "true" "a1")");
  EXPECT_EQ(One("SELECT 'abc' LIKE 'a%', 'a%c' LIKE 'a\\%c', 'abc' SIMILAR TO '(a|b)%', 'abc' ~ "
                "'B', 'abc' ~* 'B'"),
            "true true true false true");
  EXPECT_EQ(One("SELECT NULL = 1, NULL IS NOT DISTINCT FROM NULL, 2 NOT IN (1, NULL)"),
            "null true null");
  EXPECT_EQ(One("SELECT CAST('2025-01-01T00:00:00+02:00' AS TIMESTAMP)"), "1735682400000000");
  EXPECT_EQ(One("SELECT 'x' = ANY(ARRAY['x', 'y']), 3 = ANY(ARRAY[1, 2])"), "true false");
  EXPECT_EQ(One("SELECT round(2.5), round(CAST(1.235 AS DECIMAL(5,3)), 2), trunc(-1.5)"),
            R"(3.0 "1.24" -1.0)");
}

TEST_F(AnalyticsTest, CountsWithIntervalsRowsAndLists) {
  EXPECT_EQ(One("SELECT opened + INTERVAL '1 day 2 hours', opened - INTERVAL '1 month' FROM rooms "
                "WHERE id IN (SELECT 1)"),
            "1738461600000000 1735689600000000");
  EXPECT_EQ(One("SELECT DATE '2025-01-31' + 1, DATE '2025-02-01' - DATE '2025-01-01', extract(day "
                "FROM a.opened - b.opened) "
                "FROM rooms a, rooms b WHERE a.id = 1 AND b.id = 3"),
            R"(20120 31 0.0)");
  EXPECT_EQ(All("SELECT id FROM notes WHERE (room, small) IN ((1, 2), (3, 3)) AND id IN (SELECT id "
                "FROM notes)"),
            (Rows{R"("2")", R"("3")"}));
  EXPECT_EQ(One("SELECT (ARRAY[4, 5])[2], ARRAY[1, 2] @> ARRAY[2], array_length(ARRAY[7, 8], 1), "
                "ARRAY(SELECT id FROM rooms ORDER BY id)"),
            R"(5 true 2 ["1","2","3"])");
}

TEST_F(AnalyticsTest, ComparesTextWithTheTypeOfTheColumn) {
  EXPECT_EQ(One("SELECT a.id FROM rooms a JOIN rooms b ON a.id = b.id AND (a.opened > "
                "'2025-01-31T14:30:00+02:00' OR b.id > 5)"),
            R"("1")");
  EXPECT_EQ(
      One("SELECT a.id FROM rooms a, rooms b WHERE a.id = b.id AND (a.opened > $1 OR b.id > 5)",
          {Text("2025-01-31 12:30:00")}),
      R"("1")");
  EXPECT_EQ(One("SELECT a.id FROM rooms a, rooms b WHERE a.price = 10.50 AND (a.price = 10.5 OR "
                "b.id = 7) AND b.id = 1"),
            R"("3")");
}

TEST_F(AnalyticsTest, TakesParametersByKind) {
  EXPECT_EQ(All("SELECT r.id FROM rooms r JOIN notes n ON n.room = r.id WHERE n.body = $1 AND r.id "
                "< $2 LIMIT $3",
                {Text("world"), Int(100), Int(5)}),
            (Rows{R"("1")"}));
  EXPECT_EQ(One("SELECT $1 || $2, $3 + 1, $1", {Text("a'b"), Text("\"; --"), Int(41)}),
            R"("a'b\"; --" "42" "a'b")");
  EXPECT_EQ(Refused("SELECT $2 FROM rooms a, rooms b", {Int(1)}).code(),
            ErrorCode::kParameterBinding);
  EXPECT_EQ(All("SELECT room / $1, count(*) FROM notes GROUP BY room / $1 ORDER BY 1", {Int(2)}),
            (Rows{R"("0" "2")", R"("1" "1")", R"("4" "1")"}));
}

TEST_F(AnalyticsTest, AnswersTheTypesOfTheDialect) {
  EXPECT_EQ(TypeOf("SELECT sum(n) FROM notes, rooms"), "BIGINT");
  EXPECT_EQ(TypeOf("SELECT sum(price) FROM rooms, notes"), "DECIMAL(20, 2)");
  EXPECT_EQ(TypeOf("SELECT avg(price) FROM rooms, notes"), "DECIMAL(14, 6)");
  EXPECT_EQ(TypeOf("SELECT avg(n) FROM notes, rooms"), "DOUBLE");
  EXPECT_EQ(TypeOf("SELECT small + 1 FROM notes, rooms"), "INT");
  EXPECT_EQ(TypeOf("SELECT max(opened) FROM rooms a WHERE id IN (SELECT 1)"), "TIMESTAMP");
  EXPECT_EQ(One("SELECT avg(price) FROM rooms WHERE id IN (SELECT room FROM notes)"),
            R"("5.375000")");
  EXPECT_EQ(One("SELECT array_agg(id ORDER BY id), array_agg(body ORDER BY id) FROM notes"),
            R"(["1","2","3","4"] ["hello","world","up here",null])");
  EXPECT_EQ(One("SELECT max(opened) - min(opened) FROM rooms"), R"("12:00:00")");
  EXPECT_EQ(One("SELECT CAST('NaN' AS DOUBLE), INTERVAL '1 month 2 days'"),
            R"(null "1 mon 2 days")");
}

TEST_F(AnalyticsTest, SumOfIntegersThatLeavesBigintIsAnError) {
  Change("INSERT INTO rooms (id, name) VALUES (9223372036854775807, 'last')");
  Status status = Refused("SELECT sum(a.id) FROM rooms a, rooms b");
  EXPECT_EQ(status.code(), ErrorCode::kExecution);
  EXPECT_EQ(status.message(), "bigint out of range");
}

TEST_F(AnalyticsTest, CarriesEveryTypeThroughUnchanged) {
  Create(
      "CREATE TABLE app.types (id BIGINT PRIMARY KEY, b BOOLEAN, s SMALLINT, i INT, d DOUBLE, f "
      "FLOAT, t TEXT, "
      "ts TIMESTAMP, da DATE, dt DATETIME, ti TIME, j JSON, by BYTES, e EMBEDDING(3), u UUID, de "
      "DECIMAL(38,10), "
      "d4 DECIMAL(4,2), d9 DECIMAL(9,0), d18 DECIMAL(18,4)) WITH (TYPE='SHARED')");
  Change(
      "INSERT INTO types (id, b, s, i, d, f, t, ts, da, dt, ti, j, by, e, u, de, d4, d9, d18) "
      "VALUES "
      "(1, TRUE, -5, 7, 1.25, 0.5, 'häß', '2025-01-31 12:00:00.5', '2025-01-31', "
      "'2025-01-31T12:00:00Z', "
      "'12:30:00', '{\"a\":1}', X'00ff10', '[1, -0.5, 2]', '00000000-0000-4000-8000-0000000000ff', "
      "-1234567890123456789.0123456789, -0.50, 123456789, 99999999999999.9999)");
  Change("INSERT INTO types (id) VALUES (2)");
  const Rows by_rows = Query("SELECT * EXCEPT (_seq) FROM types");
  EXPECT_EQ(All("SELECT * EXCEPT (_seq) FROM (SELECT * FROM types) x"), by_rows);
  ASSERT_EQ(by_rows.size(), 2U);
  Answer answer = Analyze("SELECT x.dt, x.j, x.e, x.u FROM types x JOIN types y ON x.u = y.u");
  ASSERT_EQ(answer.rows.size(), 1U) << answer.status.message();
  EXPECT_EQ(SqlTypeName(answer.columns[0].type), "DATETIME");
  EXPECT_EQ(SqlTypeName(answer.columns[2].type), "EMBEDDING(3)");
}

TEST_F(AnalyticsTest, ReadsJsonAsTheRowEngineDoes) {
  EXPECT_EQ(One("SELECT r.doc->'a'->'b', r.doc->'a'->'b'->>1, r.doc ? 'k', r.doc->>'k', "
                "json_get_int(r.doc, 'a', 'b', 0) "
                "FROM rooms r JOIN rooms q ON q.id = r.id WHERE r.id = 3"),
            R"("[1,2]" "2" true null "1")");
}

TEST_F(AnalyticsTest, AggregatesJsonAsJsonAndEveryNumberIntoValidJson) {
  EXPECT_EQ(One("SELECT json_agg(doc ORDER BY id) FROM rooms"),
            R"("[{\"a\":1},null,{\"a\":{\"b\":[1,2]},\"k\":null}]")");
  EXPECT_EQ(One("SELECT json_object_agg(name, CAST('NaN' AS DOUBLE)) FROM rooms WHERE id = 1"),
            R"("{\"lobby\":\"NaN\"}")");
  EXPECT_EQ(One("SELECT json_agg(id ORDER BY id DESC) FILTER (WHERE id > 1), json_agg(DISTINCT 7), "
                "json_agg(id) FILTER (WHERE false) FROM rooms"),
            R"("[3,2]" "[7]" null)");
  EXPECT_EQ(Refused("SELECT json_object_agg(owner, id) FROM rooms").message(),
            "field name must not be null");
  EXPECT_EQ(TypeOf("SELECT json_agg(id) FROM rooms"), "JSON");
  EXPECT_EQ(One("SELECT jsonb_agg(price ORDER BY id) FROM rooms WHERE id <> 2"),
            R"("[0.25,10.50]")");
}

// As PostgreSQL, which the row engine follows.
TEST_F(AnalyticsTest, OrdersByColumnsAndNotByConstants) {
  for (const char* text :
       {"SELECT id FROM rooms ORDER BY 'a'", "SELECT id FROM rooms ORDER BY NULL",
        "SELECT id FROM rooms ORDER BY 1.5", "SELECT id FROM rooms ORDER BY true"}) {
    EXPECT_EQ(Refused(text).message(), "non-integer constant in ORDER BY") << text;
    EXPECT_EQ(Error(text), "non-integer constant in ORDER BY") << text;
  }
  const char* ambiguous = "SELECT id, CAST(id AS INT) FROM rooms ORDER BY id";
  EXPECT_EQ(Refused(ambiguous).message(), "ORDER BY \"id\" is ambiguous");
  EXPECT_EQ(Error(ambiguous), "ORDER BY \"id\" is ambiguous");
  EXPECT_EQ(All("SELECT id, id FROM rooms ORDER BY id LIMIT 1"), (Rows{R"("1" "1")"}));
}

TEST_F(AnalyticsTest, NumbersThatLeaveTheirRangeAreErrors) {
  for (const char* text : {"SELECT a.score * 1e308 FROM notes a, rooms b WHERE a.id = 2",
                           "SELECT a.score * 1e308 + 1e308 FROM notes a, rooms b WHERE a.id = 1"}) {
    EXPECT_EQ(Refused(text).message(), "value out of range: overflow") << text;
  }
  EXPECT_EQ(Refused("SELECT 5e-324 * a.score / 1e10 FROM notes a, rooms b").message(),
            "value out of range: underflow");
  // No divisor is looked at where there is nothing to divide.
  EXPECT_EQ(One("SELECT a.owner || 'x', a.price / 0, (a.id - 2) % 7, mod(a.price, 0) FROM rooms a, "
                "rooms b WHERE a.id = 2 AND b.id = 1"),
            R"(null null "0" null)");
}

TEST_F(AnalyticsTest, GeneratesIdsPerRow) {
  EXPECT_EQ(One("SELECT count(DISTINCT s), count(DISTINCT u), count(DISTINCT l) FROM "
                "(SELECT snowflake_id() AS s, uuid_v7() AS u, ulid() AS l FROM generate_series(1, "
                "5000)) x"),
            R"("5000" "5000" "5000")");
}

TEST_F(AnalyticsTest, UsesValuesOfTheRun) {
  EXPECT_EQ(One("SELECT now(), current_user, current_role, (SELECT 1)"),
            R"(1750000000000000 "ann" "service" 1)");
}

TEST_F(AnalyticsTest, CallsTableFunctions) {
  EXPECT_EQ(All("SELECT g FROM generate_series(1, 3) AS g"), (Rows{R"("1")", R"("2")", R"("3")"}));
  EXPECT_EQ(
      All("SELECT n.id, g.x FROM notes n, generate_series(1, n.small) g(x) ORDER BY 1, 2"),
      (Rows{R"("1" "1")", R"("2" "1")", R"("2" "2")", R"("3" "1")", R"("3" "2")", R"("3" "3")"}));
  EXPECT_EQ(All("SELECT x FROM unnest(ARRAY['a', 'b']) AS t(x)"), (Rows{R"("a")", R"("b")"}));
}

TEST_F(AnalyticsTest, ShowsTombstonesOnlyWhenWhereNamesThem) {
  Change("DELETE FROM rooms WHERE id = 2");
  EXPECT_EQ(All("SELECT a.id FROM rooms a JOIN rooms b ON a.id = b.id"),
            (Rows{R"("1")", R"("3")"}));
  const std::string deleted =
      "SELECT a.id FROM rooms a LEFT JOIN notes n ON n.room = a.id WHERE a._deleted";
  EXPECT_EQ(All(deleted), Rows{}) << "nobody owns them, so they are for administrators";
  role_ = Role::kDba;
  EXPECT_EQ(All(deleted), (Rows{R"("2")"}));
}

TEST_F(AnalyticsTest, ConfiguredLimitsCutAndSaySo) {
  max_limit_ = 2;
  Answer answer = Analyze("SELECT a.id FROM rooms a, rooms b");
  EXPECT_EQ(answer.rows.size(), 2U);
  EXPECT_TRUE(answer.truncated);
  max_limit_ = 9;
  answer = Analyze("SELECT a.id FROM rooms a, rooms b");
  EXPECT_EQ(answer.rows.size(), 9U);
  EXPECT_FALSE(answer.truncated);
  max_limit_ = 0;
  default_limit_ = 1;
  EXPECT_EQ(All("SELECT a.id FROM rooms a, rooms b").size(), 1U);
  EXPECT_EQ(All("SELECT a.id FROM rooms a, rooms b LIMIT 5").size(), 5U);
}

TEST_F(AnalyticsTest, AsksForAWorkerThreadWhenItRunsUnderABudget) {
  budget_ = 100;
  EXPECT_EQ(Refused("SELECT count(*) FROM rooms a, rooms b").code(), ErrorCode::kNeedsWorker);
}

TEST_F(AnalyticsTest, APlanOfAnAlteredTableIsPlannedAgain) {
  Result<sql::Statement> parsed = sql::ParseStatement("SELECT a.id FROM rooms a, rooms b");
  ASSERT_TRUE(parsed.ok());
  Result<SelectPlanPtr> plan =
      engine_->Plan(*std::get<sql::SelectPtr>(parsed->body), sources_, Options());
  ASSERT_TRUE(plan.ok());
  EXPECT_FALSE((*plan)->stale());
  Table("rooms")->stale.store(true);
  EXPECT_TRUE((*plan)->stale());
  CollectingSink sink;
  bool truncated = false;
  EXPECT_EQ((*plan)->Run(Context(), sink, &truncated).code(), ErrorCode::kRetry);
}

// Every function of the table is called with arguments of many types; one that DuckDB never accepts
// is a mistake in its spelling.
TEST_F(AnalyticsTest, EveryFunctionOfTheTableExistsInDuckDb) {
  const std::map<std::string_view, std::string> special = {
      {"extract", "extract(year FROM a.opened)"},
      {"position", "position('a' IN a.name)"},
      {"overlaps", "(a.opened, a.opened) OVERLAPS (a.opened, a.opened)"},
      {"grouping", "grouping(a.id)"},
      {"mode", "mode() WITHIN GROUP (ORDER BY a.id)"},
      {"percentile_cont", "percentile_cont(0.5) WITHIN GROUP (ORDER BY a.id)"},
      {"percentile_disc", "percentile_disc(0.5) WITHIN GROUP (ORDER BY a.id)"},
      {"approx_percentile_cont", "approx_percentile_cont(a.id, 0.5)"}};
  const char* const values[] = {"'abc'", "2", "1.5", "a.opened", "ARRAY[1, 2]", "TRUE", "a.doc"};
  for (const expr::FunctionInfo& function : expr::AllFunctions()) {
    if (function.name == "vector_search") continue;  // needs a table: tests/sql/vectors.sql
    // These need a sequence: tests/sql/sequences.sql.
    if (function.name == "nextval" || function.name == "pg_get_serial_sequence") continue;
    std::string last;
    bool accepted = false;
    const int args = special.contains(function.name) ? 0 : function.min_args;
    size_t combinations = 1;
    for (int i = 0; i < std::min(args, 3); ++i) combinations *= std::size(values);
    for (size_t c = 0; c < combinations && !accepted; ++c) {
      std::string call = fmt::format("{}(", function.name);
      size_t rest = c;
      for (int i = 0; i < args; ++i) {
        if (i > 0) call += ", ";
        call += i < 3 ? values[rest % std::size(values)] : "1";
        rest /= std::size(values);
      }
      call += ")";
      if (function.kind == expr::FunctionKind::kWindow) call += " OVER (ORDER BY a.id)";
      if (auto found = special.find(function.name); found != special.end()) call = found->second;
      const std::string tail = function.name == "grouping" ? " GROUP BY ROLLUP (a.id)" : "";
      Answer answer = Analyze("SELECT " + call + " FROM rooms a, rooms b" + tail);
      // Values may be wrong for it; that there is such a function is then known.
      accepted = answer.status.ok() || answer.status.code() == ErrorCode::kExecution;
      if (!accepted) last = answer.status.message();
    }
    EXPECT_TRUE(accepted) << function.name << ": " << last;
  }
}

class Planets final : public VirtualTable {
 public:
  Planets() {
    std::vector<Column> columns(3);
    columns[0] = {1, 0, "name", DataType::Of(TypeKind::kText), false, true, {}, ""};
    columns[1] = {2, 0, "moons", DataType::Of(TypeKind::kInt), true, false, {}, ""};
    columns[2] = {3, 0, "password_hash", DataType::Of(TypeKind::kText), true, false, {}, ""};
    schema_ = std::make_shared<const Schema>(1, std::move(columns));
  }
  [[nodiscard]] const SchemaPtr& schema() const override { return schema_; }
  [[nodiscard]] std::string_view ns() const override { return "system"; }
  [[nodiscard]] std::string_view name() const override { return "planets"; }
  [[nodiscard]] bool admin_only() const override { return true; }
  Status Scan(catalog::Catalog*, std::string_view user, Role,
              const std::function<bool(std::span<const Datum>)>& emit) const override {
    for (const auto& [name, moons] : {std::pair{"venus", 0}, {"mars", 2}, {"earth", 1}}) {
      const std::string text = name;  // gone when emit returns
      const Datum cells[] = {Datum::Text(text), Datum::Int(TypeKind::kInt, moons),
                             Datum::Text(user)};
      if (!emit(cells)) break;
    }
    return Status::Ok();
  }

 private:
  SchemaPtr schema_;
};

class PlanetTables final : public VirtualTables {
 public:
  [[nodiscard]] std::shared_ptr<const VirtualTable> Find(std::string_view ns,
                                                         std::string_view name) const override {
    return ns == "system" && name == "planets" ? planets_ : nullptr;
  }

 private:
  std::shared_ptr<const VirtualTable> planets_ = std::make_shared<Planets>();
};

TEST_F(AnalyticsTest, ReadsVirtualTablesWithTheirRights) {
  PlanetTables tables;
  sources_.virtual_tables = &tables;
  engine_ = std::make_unique<analytics::DuckDbEngine>(
      sources_, analytics::AnalyticsOptions{KDB_DUCKDB_LIBRARY, 64 << 20, 16 << 20, path_, 2, 5});
  EXPECT_EQ(Refused("SELECT count(*) FROM system.planets p, rooms r").code(),
            ErrorCode::kPermissionDenied);
  role_ = Role::kSystem;
  EXPECT_EQ(All("SELECT p.name, r.name FROM system.planets p JOIN rooms r ON r.id = p.moons WHERE "
                "p.moons > 0 "
                "ORDER BY p.name"),
            (Rows{R"("earth" "lobby")", R"("mars" "garden")"}));
  // System tables have no default order.
  EXPECT_EQ(All("SELECT name FROM (SELECT * FROM system.planets) x"),
            (Rows{R"("venus")", R"("mars")", R"("earth")"}));
  EXPECT_EQ(One("SELECT count(*) FROM system.planets a, system.planets b"), R"("9")");
}

TEST_F(AnalyticsTest, SpillsWhatDoesNotFitIntoMemory) {
  constexpr std::string_view kSort =
      "SELECT count(*), max(v) FROM (SELECT g * 7919 % 1000003 AS k, 'row number ' || g AS v FROM "
      "generate_series(1, 1000000) s(g) ORDER BY k OFFSET 10) x";
  engine_ = std::make_unique<analytics::DuckDbEngine>(
      sources_, analytics::AnalyticsOptions{KDB_DUCKDB_LIBRARY, 24 << 20, 16 << 20, "", 1, 5});
  EXPECT_FALSE(Refused(std::string(kSort)).ok());
  engine_ = std::make_unique<analytics::DuckDbEngine>(
      sources_, analytics::AnalyticsOptions{KDB_DUCKDB_LIBRARY, 24 << 20, 16 << 20, path_, 1, 5});
  EXPECT_EQ(One(std::string(kSort)), R"("999990" "row number 999999")");
  EXPECT_TRUE(std::filesystem::exists(path_ + "/spill-1"));

  // DuckDB would go on counting what its allocator refuses, so another database takes its place.
  // Each has its own files, because runs may still use a database that broke.
  EXPECT_EQ(
      Refused("SELECT max(length(repeat('x', 100000) || i)) FROM generate_series(1, 3000) s(i)")
          .code(),
      ErrorCode::kLimit);
  EXPECT_EQ(One(std::string(kSort)), R"("999990" "row number 999999")");
  EXPECT_FALSE(std::filesystem::exists(path_ + "/spill-1"));
  EXPECT_TRUE(std::filesystem::exists(path_ + "/spill-2"));
}

}  // namespace
}  // namespace kalamdb::query
