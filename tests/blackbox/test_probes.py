"""Lists and alternatives over indexed columns: indexes find the rows, and the answers are those of a table without indexes."""
import glob
import os
import random
import unittest

from kalamdb import GENEROUS, PASSWORD, Server, SqlError, sized
from test_history import flush

ROWS = 9000
COLUMNS = "id BIGINT PRIMARY KEY, room INT, kind INT, mail TEXT, sender TEXT, price DECIMAL(8, 2)"
INDEXES = ["CREATE INDEX by_room ON {t} (room)", "CREATE INDEX by_kind ON {t} (kind, room)", "CREATE UNIQUE INDEX by_mail ON {t} (mail)",
           "CREATE INDEX by_sender ON {t} (LOWER(sender))", "CREATE INDEX by_price ON {t} (price) WHERE room % 2 = 0"]
FILL = ("INSERT INTO {t} SELECT i, NULLIF(i * 7 %% 101, 0), i %% 3, 'm' || i, 'S' || i * 13 %% 997, i %% 50 / 2.0 "
        "FROM generate_series(1, %d) g(i)" % ROWS)
# Dividing by zero shows that a statement has looked at the row with the id 1, which no list below names.
NOT_THE_FIRST = "100 / (id - 1) >= 0"


def condition(chance):
    """Some match a few rows, some a few hundred, which the probes find while the walk is under way, and some most rows."""
    def some(make):
        return ", ".join(make() for _ in range(chance.choice([1, 2, 4, 5, 7, 40])))

    def room():
        return chance.choice([str(chance.randrange(110))] * 15 + ["NULL"])

    def key():
        return str(chance.randrange(ROWS))

    def part():
        return chance.choice([
            "room IN (%s)" % some(room), "room = ANY ('{%s}')" % some(room), "room = %s" % room(), "room < 4", "id = " + key(),
            "id IN (%s)" % some(key), "mail IN (%s)" % some(lambda: "'m%s'" % key()), "LOWER(sender) IN (%s)" % some(lambda: "'s%s'" % room()),
            "kind IN (0, 2)", "(kind IN (0, 1) AND room = %s)" % room(), "(kind IN (1, 2) AND room > 98)", "room IS NULL",
            "(price IN (1, 2.5, 7) AND room % 2 = 0)", "price IN (3, 3.5)", "room NOT IN (%s)" % some(room), "room IN (3, kind)",
            "mail LIKE 'm%s%%'" % room(), "mail LIKE 'm1_%s'" % room(), "starts_with(LOWER(sender), 's%s')" % room(), "mail LIKE '%77'",
            "(kind = 1 AND room IS NULL)", "mail IS NULL", "room BETWEEN 7 AND 8"])

    if chance.random() < 0.3:  # a list behind the first column of an index
        return "kind = %d AND %s%s" % (chance.randrange(4), chance.choice(["room IN (%s)", "room = ANY ('{%s}')"]) % some(room), chance.choice(
            ["", "", " AND room > 40", " AND room BETWEEN 20 AND 70", " AND id > " + key(), " AND id < " + key(), " AND " + part()]))
    either = " OR ".join(part() for _ in range(chance.choice([1, 1, 2, 2, 3])))
    return "(%s)%s" % (either, chance.choice(["", "", "", " AND id > " + key(), " AND id <= " + key(), " AND room % 2 = 0", " AND " + part()]))


class Probes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server(extra=GENEROUS).start()
        cls.root = cls.server.login()

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def table(self, name, indexes=INDEXES, kind="SHARED"):
        table = name + ".t"
        self.root.sql("CREATE NAMESPACE %s; CREATE TABLE %s (%s) WITH (TYPE = '%s')" % (name, table, COLUMNS, kind))
        for statement in [*indexes, FILL]:
            self.root.sql(statement.replace("{t}", table))
        return table

    def begin(self):
        return self.root.post({"sql": "BEGIN", "transaction": "begin"})[1]["transaction"]

    def rows(self, sql, transaction=None):
        status, body = self.root.post({"sql": sql, **({"transaction": transaction} if transaction else {})})
        if status != 200:
            raise SqlError(status, body["error"])
        return body["results"][0].get("rows")

    def test_other_rows_are_not_read(self):
        for kind in ("SHARED", "USER"):
            table = self.table("few_" + kind.lower(), kind=kind)
            self.root.error("SELECT id FROM %s WHERE %s AND (room = 1 OR sender = 'S0')" % (table, NOT_THE_FIRST))
            for cold in (False, True):
                if cold:
                    flush(self.root, table)
                for where, params, count in [
                        ("room IN (1, 2)", None, 178), ("room = ANY ($1)", ["{1,2}"], 178), ("room = $1 OR room = $2", [1, 1], 89),
                        ("mail IN ('m5', 'm7', 'none')", None, 2), ("mail = $1 OR id = 9 OR LOWER(sender) IN ('s0', 's1')", ["m5"], 20),
                        ("kind IN (0, 2) AND id > 0 AND (room = 1 OR mail = 'm3')", None, 60), ("price IN (1, 2) AND room % 2 = 0", None, 177),
                        ("kind = 1 AND room IN (8, 1, 1, NULL)", None, 59), ("kind = 1 AND room = ANY ($1)", ["{1,8}"], 59),
                        ("room = ANY ($1)", ["{1}"], 89), ("kind = 1 AND room = ANY ($1)", ["{1}"], 30)]:
                    sql = "SELECT id FROM %s WHERE %s AND (%s)" % (table, NOT_THE_FIRST, where)
                    self.assertEqual(len(self.root.rows(sql, params)), count, (sql, cold))
            self.assertEqual(self.root.sql("DELETE FROM %s WHERE %s AND room IN (1, 2)" % (table, NOT_THE_FIRST))[0]["row_count"], 178)

    def test_a_long_walk_finds_an_index_that_the_plan_did_not_choose(self):
        table = self.table("unchosen")
        self.root.sql("UPDATE %s SET mail = NULL WHERE id IN (5, 8000)" % table)
        for where, params, count in [("room IS NULL", None, 89), ("mail IS NULL", None, 2), ("mail LIKE $1", ["m77%"], 111), ("mail LIKE 'm77%'", None, 111),
                                     ("starts_with(mail, $1)", ["m123"], 11), ("id > 100 AND room BETWEEN 7 AND 8", None, 177)]:
            self.assertEqual(len(self.root.rows("SELECT id FROM %s WHERE 100 / (id - 6001) <> 777 AND %s" % (table, where), params)), count, where)

    def test_a_common_prefix_or_null_leaves_the_first_rows_to_the_walk(self):
        table = self.table("frequent")
        self.root.sql("ALTER TABLE {0} ADD gone INT; CREATE INDEX ON {0} (gone, price)".format(table))
        for where in ("mail LIKE 'm%'", "gone IS NULL AND price >= 0"):
            self.assertEqual(self.rows("SELECT id FROM %s WHERE %s AND %s ORDER BY id DESC LIMIT 1" % (table, NOT_THE_FIRST, where)), [["9000"]])

    def test_a_prefix_is_a_range_of_keys(self):
        keys = ["a", "a%", "a\x7f", "a\x7fz", "a\xbf", "a\xbfz", "a\uffff", "a\U0010ffff", "a\U0010ffffz", "ab", "b", "\xff", "\xffa", "\u0100", "B"]
        self.root.sql("CREATE TABLE words (k TEXT PRIMARY KEY, n INT); INSERT INTO words VALUES ('A', 0)")
        for key in keys:
            self.root.sql("INSERT INTO words VALUES ($1, 1)", [key])
        for key in keys:
            pattern, wanted = key.replace("%", "\\%") + "%", [[k] for k in sorted(keys) if k.startswith(key)]
            for sql, params in (("k LIKE $1", [pattern]), ("k LIKE '%s'" % pattern, None), ("starts_with(k, $1)", [key])):
                self.assertEqual(self.root.rows("SELECT k FROM words WHERE 1 / n = 1 AND " + sql, params), wanted, (sql, key))
        self.assertEqual(self.root.rows("SELECT k FROM words WHERE k LIKE $1 OR k ILIKE 'b%'", ["_b"]), [["B"], ["ab"], ["b"]])

    def test_the_first_rows_of_a_common_value_come_from_the_walk(self):
        table = self.table("common")
        self.assertEqual(self.rows("SELECT id FROM %s WHERE kind IN (0, 2) ORDER BY id DESC LIMIT 3" % table), [["9000"], ["8999"], ["8997"]])
        plan = self.rows("EXPLAIN SELECT id FROM %s WHERE kind IN (0, 2) OR id = 4" % table)[0][1]
        self.assertIn("index by_kind: kind = each listed value; key look-ups", plan)
        self.assertIn("If many rows match: whole table", plan)

    def test_a_list_behind_a_fixed_column_keeps_the_order_of_the_index(self):
        sql = "SELECT room FROM %s WHERE kind = 1 AND room IN (8, 1, 50) ORDER BY room DESC" % self.table("behind", indexes=INDEXES[1:2])
        plan = self.rows("EXPLAIN " + sql)[0][1]
        self.assertIn("index by_kind: kind = 1 AND room = each listed value, backwards", plan)
        self.assertNotIn("Sort", plan)
        self.assertEqual(list(dict.fromkeys(row[0] for row in self.rows(sql))), [50, 8, 1])

    def test_a_value_that_no_row_needs_may_fail(self):
        sql = "SELECT id FROM %s WHERE (kind = 9 AND room = $1::text::int) OR (kind = 2 AND mail = $1)" % self.table("failing")
        self.assertEqual(self.root.rows(sql, ["m5"]), [["5"]])
        self.assertEqual(self.root.rows("SELECT id FROM failing.t WHERE kind = 9 AND room IN (1, $1::text::int)", ["m5"]), [])

    def test_a_policy_finds_rows_before_and_behind_the_start_of_the_probes(self):
        table = self.table("looked_up")
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user; CREATE TABLE docs (id INT PRIMARY KEY, mail TEXT);"
                      "INSERT INTO docs SELECT i, 'm' || i * i FROM generate_series(0, 100) g(i); CREATE POLICY p ON docs USING "
                      "(EXISTS (SELECT 1 FROM %s t WHERE t.mail = docs.mail OR t.id = docs.id + 8901))" % (PASSWORD, table))
        self.assertEqual([row[0] for row in self.server.login("ann").rows("SELECT id FROM docs ORDER BY id")], list(range(100)))

    def test_a_policy_that_finds_nothing_by_its_indexes_opens_no_file(self):
        table = self.table("cold_look_up")
        self.root.sql("CREATE USER bob WITH PASSWORD '%s' ROLE user; CREATE TABLE notes (id INT PRIMARY KEY); INSERT INTO notes VALUES (500);"
                      "CREATE POLICY p ON notes USING (EXISTS (SELECT 1 FROM %s t WHERE t.room = notes.id OR t.kind = notes.id))" % (PASSWORD, table))
        flush(self.root, table)
        for path in glob.glob(self.server.directory + "/data/storage/**/cold_look_up/**/*.parquet", recursive=True):
            os.remove(path)
        self.root.error("SELECT mail FROM %s WHERE id = 1" % table)
        self.assertEqual(self.server.login("bob").rows("SELECT id FROM notes"), [])

    def test_an_index_that_is_newer_than_a_transaction_is_not_probed(self):
        table = self.table("late", indexes=[])
        transaction = self.begin()
        query = "SELECT COUNT(*) FROM %s WHERE room IN (1, 2)" % table
        before = self.rows(query, transaction)
        self.root.sql(INDEXES[0].replace("{t}", table))
        self.assertEqual(self.rows(query, transaction), before)
        self.rows("ROLLBACK", transaction)

    def test_answers_are_those_without_indexes(self):
        chance = random.Random(64)
        tables = self.table("indexed"), self.table("plain", indexes=[])

        def compare(rounds, transaction=None):
            for n in range(rounds * sized(1, 10)):
                where = condition(chance)
                sql = chance.choice([
                    "SELECT id, room FROM {t} WHERE {w} ORDER BY id", "SELECT id, mail FROM {t} WHERE {w} ORDER BY id DESC",
                    "SELECT id FROM {t} WHERE {w} ORDER BY id DESC LIMIT 150 OFFSET 7", "SELECT COUNT(*), SUM(id) FROM {t} WHERE {w}",
                    "SELECT id FROM {t} WHERE {w} ORDER BY room, id LIMIT 70", "SELECT id FROM {t} WHERE {w} ORDER BY room DESC, id DESC",
                    "SELECT MIN(id), MAX(room) FROM {t} WHERE {w}", "SELECT id FROM {t} WHERE {w} ORDER BY room DESC, id LIMIT 9",
                    "SELECT kind, SUM(id) FROM {t} WHERE {w} GROUP BY kind ORDER BY kind"])
                if n % 10 == 0:
                    sql = chance.choice(["UPDATE {t} SET room = (room + 5) % 101 WHERE {w} AND id % 4 = 0", "DELETE FROM {t} WHERE {w} AND id % 50 = 3"])
                indexed, plain = (self.rows(sql.replace("{t}", table).replace("{w}", where), transaction) for table in tables)
                self.assertEqual(indexed, plain, (sql, where))

        compare(100)
        for table in tables:
            flush(self.root, table)
        compare(40)
        transaction = self.begin()
        compare(40, transaction)
        self.rows("COMMIT", transaction)
        self.assertEqual(*(self.rows("SELECT id, room FROM %s ORDER BY id" % table) for table in tables))
