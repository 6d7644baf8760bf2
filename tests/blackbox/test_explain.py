"""EXPLAIN tells how a statement would run, and runs nothing."""
import unittest

from kalamdb import Server, SqlError
from test_jobs import ended, job_of

# What is explained, what its plan has to say and what not.
PLANS = (
    ("SELECT * FROM n.t WHERE id = 5", ["Row engine", "key look-up: id = 5", "Rows looked at: 1 or less"], ["Filter"]),
    ("SELECT * FROM n.t WHERE id = 5 AND n = 1", ["key look-up", "Filter while scanning: (id = 5) AND (n = 1)"], []),
    ("SELECT * FROM n.t WHERE id IN (1, 2, 3)", ["3 key look-ups in id"], ["Filter"]),
    ("SELECT * FROM n.t WHERE (id = 1 OR id IN (2, 3) OR 4 = id) AND n = 1", ["4 key look-ups in id", "Filter while scanning"], []),
    ("SELECT * FROM n.t WHERE id = 1 OR n = 1", ["whole table"], ["look-up"]),
    ("SELECT * FROM n.t WHERE id >= 10 AND id < 20", ["key range: id >= 10 AND id < 20", "Rows looked at: 10"], []),
    ("SELECT * FROM n.t WHERE _seq > 5", ["_seq range: _seq > 5", "Rows looked at: 50"], []),
    ("SELECT id FROM n.t WHERE v LIKE 'a''%' OR n IS NULL ORDER BY n DESC, id LIMIT 3 OFFSET 1",
     ["Limit 3, Offset 1\n", "Sort by n DESC, id\n", "whole table", "(v LIKE 'a''%') OR (n IS NULL)", "Rows looked at: 50"], []),
    ("SELECT * FROM n.t ORDER BY _seq DESC LIMIT 3", ["in order of _seq, backwards"], ["Sort"]),
    ("SELECT * FROM n.t ORDER BY id DESC", ["whole table, backwards"], ["Sort", "Limit"]),
    ("SELECT COUNT(*), MAX(n) FROM n.own", ["Aggregate all rows", "owner scan", "Rows looked at: 2"], []),
    ("SELECT user_id FROM system.users WHERE role = 'dba'", ["Scan system.users: computed", "Filter: role = 'dba'"], []),
    ("SELECT * FROM n.sales WHERE at > now() - INTERVAL '1 hour'", ["by_time"], ["whole table"]),
    ("DELETE FROM n.sales WHERE at BETWEEN current_date AND now()", ["by_time"], ["whole table"]),
    ("SELECT * FROM n.sales WHERE price = 5", ["key look-up"], []),
    ("SELECT * FROM n.sales WHERE price IN (5, 5.5)", ["2 key look-ups"], []),
    ("SELECT * FROM n.t WHERE id >= 2 AND id >= 40 AND id < 45 AND id < 99", ["Rows looked at: 5"], []),
    ("SELECT * FROM n.t WHERE id = (random() * 9)::int", ["whole table"], []),
    ("SELECT 1", ["without a table"], ["Scan"]),
    ("UPDATE n.t SET n = 0 WHERE id = 1", ["Update n.t, decided in the writer", "key look-up"], []),
    ("DELETE FROM n.t WHERE n = 1", ["Delete from n.t", "whole table"], ["decided in the writer"]),
    ("INSERT INTO n.t (id) VALUES (1001), (1002)", ["Insert into n.t", "2 row(s)"], []),
    ("INSERT INTO n.t (id) SELECT id + 1000 FROM n.t", ["Insert into n.t", "Scan n.t"], []),
)


class TestExplain(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server().start()
        cls.root = cls.server.login()
        cls.root.sql("CREATE NAMESPACE n; CREATE TABLE n.t (id INT PRIMARY KEY, n INT, v TEXT) WITH (TYPE = 'SHARED');"
                     "CREATE TABLE n.own (id INT PRIMARY KEY, n INT) WITH (TYPE = 'USER');"
                     "CREATE TABLE n.sales (price DECIMAL(10, 2) PRIMARY KEY, at TIMESTAMP); CREATE INDEX by_time ON n.sales (at);"
                     "INSERT INTO n.own (id, n) VALUES (1, 1), (2, 2); CREATE USER 'ann' WITH PASSWORD 'pw' ROLE user;"
                     "INSERT INTO n.t (id, n) VALUES " + ", ".join("(%d, %d)" % (i, i % 7) for i in range(50)))

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def explain(self, sql, params=None):
        return {row["plan_type"]: row["plan"] for row in self.root.dicts("EXPLAIN " + sql, params)}

    def test_an_array_of_keys_is_looked_up(self):
        for array in ("$1", "$1::int[]"):
            with self.subTest(array):
                where = " FROM n.t WHERE id = ANY (%s)" % array
                self.assertIn("for each element", self.explain("SELECT *" + where, ["{1}"])["physical_plan"])
                # A walk would divide by zero at the key 0.
                ids = lambda keys, rest="": [int(row[0]) for row in self.root.rows(
                    "SELECT id FROM n.t WHERE 100 / id > 0 AND id = ANY (%s)" % array + rest, [keys])]
                self.assertEqual(ids("{9,3,NULL,3,77}"), [3, 9])
                self.assertEqual(ids("[3, 9]", " ORDER BY id DESC"), [9, 3])
                self.assertEqual(ids("{4}"), [4])
                self.assertEqual(ids("{9,3}", " AND n = 2"), [9])
                for keys, count in (("{}", 0), (None, 0), ("{1,2}", 2), ("{%s}" % ",".join(map(str, range(48, 15000))), 2)):
                    self.assertEqual(int(self.root.rows("SELECT count(*)" + where, [keys])[0][0]), count)
                for keys in ("{1.6}", "{1,x}", "{1"):
                    self.assertRaises(SqlError, self.root.sql, "DELETE" + where, [keys])

    def test_a_long_array_is_read_once_and_not_for_each_row(self):
        self.root.sql("CREATE TABLE n.many (id INT PRIMARY KEY, n INT); INSERT INTO n.many SELECT i, i FROM generate_series(1, 20000) g(i)")
        array = "{%s}" % ",".join(map(str, range(15001, 40000)))
        for condition in ("id = ANY ($1)", "id = ANY ($1::int[])", "n = ANY ($1::int[])", "id = ANY ($1) AND n = ANY ($1)"):
            self.assertEqual(int(self.root.rows("SELECT count(*) FROM n.many WHERE " + condition, [array])[0][0]), 5000)

    def test_the_way_to_the_rows_is_told_and_nothing_is_run(self):
        before = self.root.rows("SELECT * FROM n.t")
        for sql, wanted, unwanted in PLANS:
            with self.subTest(sql):
                plan = self.explain(sql)["physical_plan"]
                for part in wanted:
                    self.assertIn(part, plan)
                for part in unwanted:
                    self.assertNotIn(part, plan)
        self.assertEqual(self.root.rows("SELECT * FROM n.t"), before)

    def test_parameters_count_as_when_it_runs(self):
        plan = self.explain("SELECT * FROM n.t WHERE id > $1 AND v = $2", [39, "x"])["physical_plan"]
        self.assertIn("key range: id > $1", plan)
        self.assertIn("Rows looked at: 10", plan)

    def test_the_analytical_engine_adds_its_own_plan(self):
        plans = self.explain("SELECT a.n, COUNT(*) FROM n.t a JOIN n.own o ON a.n = o.n WHERE a.id < 10 AND o.id = $1 GROUP BY a.n", [1])
        self.assertIn("Analytical engine", plans["physical_plan"])
        self.assertIn("Scan n.t (shared), key range: id < 10", plans["physical_plan"])
        self.assertIn("Scan n.own (user), key look-up", plans["physical_plan"])
        self.assertIn("KDB_SCAN", plans["duckdb_plan"])
        self.assertIn("Join", plans["duckdb_plan"])

    def test_rows_in_segments_are_for_the_analytical_engine_unless_they_are_few(self):
        self.root.sql("CREATE TABLE n.old (id INT PRIMARY KEY, n INT) WITH (TYPE = 'SHARED'); INSERT INTO n.old VALUES (1, 1), (2, 2)")
        self.assertIn("Row engine", self.explain("SELECT SUM(n) FROM n.old")["physical_plan"])
        ended(self.root, job_of(self.root.sql("STORAGE FLUSH TABLE n.old")))
        self.assertIn("Analytical engine", self.explain("SELECT SUM(n) FROM n.old")["physical_plan"])
        self.assertIn("Row engine", self.explain("SELECT n FROM n.old WHERE id = 1")["physical_plan"])
        self.assertIn("Analytical engine", self.explain("INSERT INTO n.t (id) SELECT SUM(n) FROM n.old")["physical_plan"])

    def test_analyze_runs_what_only_reads(self):
        self.assertIn("Rows answered: 3\n", self.explain("ANALYZE SELECT * FROM n.t LIMIT 3")["metrics"])
        self.assertIn("Total Time", self.explain("ANALYZE VERBOSE SELECT n, COUNT(*) FROM n.t GROUP BY n")["duckdb_plan"])
        for sql in ("DELETE FROM n.t WHERE id = 1", "UPDATE n.t SET n = 5 WHERE id = 1", "INSERT INTO n.t (id) VALUES (77)"):
            self.assertIn("SELECT only", self.root.error("EXPLAIN ANALYZE " + sql).message)
        self.assertEqual(self.root.value("SELECT COUNT(*) FROM n.t WHERE id = 1 AND n = 1"), "1")

    def test_errors_are_those_of_the_statement(self):
        error = self.root.error("EXPLAIN SELECT nosuch FROM n.t")
        self.assertIn("nosuch", error.message)
        self.assertEqual(self.server.login("ann", "pw").error("EXPLAIN SELECT 1").status, 403)


if __name__ == "__main__":
    unittest.main()
