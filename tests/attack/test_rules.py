"""Indexes, constraints and policies as a lever: one statement that makes the writer work for everybody else's, and questions to rows
that are none of the asker's."""
import json
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from bystanders import AttackTest, Bystanders, Connection
from kalamdb import GENEROUS, PASSWORD, Live, Server, SqlError, long_only, sized

COPIES = 4
SECONDS = sized(1, 1.5)
MOST_WRITES = 2000  # execution.max_user_writes, as it is by default
# datafusion.memory_limit, and what may stand beside it.
MOST_MIB = 128 + 96
# What goes wrong here must not take the machine's memory.
UNDER = ("prlimit", "--as=%d" % (8 << 30))


def tower(levels, last):
    """An expression of a few hundred bytes that evaluates thousands of nodes."""
    e = "n"
    for _ in range(levels):
        e = "CASE (%s) WHEN 7 THEN 1 WHEN 8 THEN 2 WHEN 9 THEN %d ELSE n END" % (e, last)
    return "(%s)" % e


class TestRules(AttackTest):
    def setUp(self):
        self.server = Server(GENEROUS, bcrypt_cost=12, under=UNDER)
        self.addCleanup(self.server.__exit__)
        self.server.start()
        self.root = self.server.login()
        Bystanders.prepare(self.root)
        self.root.sql("CREATE NAMESPACE bag")
        for name, role in (("mallory", "user"), ("ann", "user"), ("svc", "service")):
            self.root.sql("CREATE USER '%s' WITH PASSWORD '%s' ROLE %s" % (name, PASSWORD, role))
        self.mallory, self.ann, self.svc = (self.server.login(name) for name in ("mallory", "ann", "svc"))

    def attack(self, sql, params=None, seconds=SECONDS):
        """Copies at once, again and again; nobody else may notice. Returns the answers' codes."""
        codes = set()

        def send():
            connection, end = Connection(self.server.port), time.monotonic() + seconds
            while time.monotonic() < end:
                status, body = connection.ask("POST", "/v1/api/sql", json.dumps({"sql": sql, "params": params or []}), self.mallory.token)
                codes.add(None if status == 200 else json.loads(body)["error"]["code"])

        with Bystanders(self.server) as others:
            threads = [threading.Thread(target=send) for _ in range(COPIES)]
            for t in threads:
                t.start()
            for t in threads:
                t.join()
        print("       %s" % others.summary())
        others.check(self)
        self.assertLess(others.peak_mib(), MOST_MIB)
        return codes

    def test_as_many_rows_as_one_statement_may_change(self):
        self.mallory.sql("CREATE TABLE bag.p (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), part INT, n INT) WITH (TYPE = 'USER')")
        insert = "INSERT INTO bag.p (part, n) SELECT %d, i FROM generate_series(1, " + str(MOST_WRITES - 10) + ") g(i)"
        self.assertEqual(self.attack(insert % 0), {None})
        self.root.sql("TRUNCATE TABLE bag.p")
        self.mallory.sql(insert % 1)
        self.assertEqual(self.attack("UPDATE bag.p SET n = n + 1 WHERE part = 1") - {"SQL_EXECUTION_ERROR"}, {None})
        self.mallory.sql(insert % 2)
        self.assertIn("execution.max_user_writes", self.mallory.error("UPDATE bag.p SET n = 0 WHERE part > 0").message)

    def test_many_indexes(self):
        self.mallory.sql("CREATE TABLE bag.i (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), v TEXT) WITH (TYPE = 'USER')")
        for i in range(32):
            self.mallory.sql("CREATE INDEX x%d ON bag.i (v)" % i)
        rows = "INSERT INTO bag.i (v) SELECT REPEAT('x', %d) FROM generate_series(1, %d) g(i)"
        self.assertEqual(self.attack(rows % (10, 45)), {None})
        self.assertEqual(self.attack(rows % (1000, 10)), {None})
        self.assertNotIn(None, self.attack(rows % (1000, 50000)))

    def test_values_that_change_places(self):
        self.mallory.sql("CREATE TABLE bag.u (id BIGINT PRIMARY KEY, u INT UNIQUE) WITH (TYPE = 'USER')")
        half = MOST_WRITES // 4 - 10
        self.mallory.sql("INSERT INTO bag.u SELECT i, i FROM generate_series(1, %d) g(i)" % (2 * half))
        self.assertIn(None, self.attack("UPDATE bag.u SET u = CASE WHEN u <= {0} THEN u + {0} ELSE u - {0} END WHERE id > 0".format(half)))

    def test_upserts_with_long_parameters(self):
        self.mallory.sql("CREATE TABLE bag.k (id BIGINT PRIMARY KEY, u INT UNIQUE, n INT) WITH (TYPE = 'USER')")
        self.mallory.sql("INSERT INTO bag.k SELECT i, i, 0 FROM generate_series(1, 1000) g(i)")
        upsert = ("INSERT INTO bag.k (id, u) SELECT i + 1000000, i FROM generate_series(1, 1000) g(i) "
                  "ON CONFLICT (u) DO UPDATE SET n = LENGTH($1) + LENGTH($2) + LENGTH($3)")
        self.attack(upsert, ["x" * 500000] * 3)

    def test_long_entries_count_on_every_way_to_the_writer(self):
        """The stored rows are tiny: their long values are the defaults of added columns."""
        columns = "c0, c1, c2"
        self.mallory.sql("CREATE TABLE bag.e (id INT PRIMARY KEY, n INT) WITH (TYPE = 'USER'); INSERT INTO bag.e SELECT i, i FROM generate_series(1, 60) g(i)")
        for i in range(3):
            self.mallory.sql("ALTER TABLE bag.e ADD c%d TEXT DEFAULT '%s'" % (i, "x" * 1000))
        self.assertIn("execution.max_user_writes", self.mallory.error(
            "ALTER TABLE bag.e " + ", ".join("ADD CONSTRAINT u%d UNIQUE (n, %s)" % (i, columns) for i in range(4))).message)
        for i in range(8):
            self.mallory.sql("CREATE INDEX x%d ON bag.e (n, %s)" % (i, columns))
        ids = [str(i) for i in range(1, 61)]
        for sql in ("DELETE FROM bag.e WHERE id IN (%s)" % ", ".join(ids),
                    "BEGIN; %s COMMIT" % "".join("DELETE FROM bag.e WHERE id = %s;" % i for i in ids),
                    "INSERT INTO bag.e (id, %s) SELECT i, %s FROM generate_series(1, 60) g(i) ON CONFLICT (id) DO UPDATE SET %s" %
                    (columns, ", ".join(["''"] * 3), ", ".join("c%d = ''" % i for i in range(3)))):
            self.assertIn("execution.max_user_writes", self.mallory.error(sql).message, sql[:6])
        self.mallory.sql("DELETE FROM bag.e WHERE id IN (1, 2, 3, 4, 5, 6, 7, 8)")
        self.assertEqual(self.mallory.value("SELECT COUNT(*) FROM bag.e"), "52")

    def test_a_delete_counts_the_same_in_a_transaction(self):
        self.mallory.sql("CREATE TABLE bag.d (id INT PRIMARY KEY, a TEXT) WITH (TYPE = 'USER'); CREATE INDEX ON bag.d ((LENGTH(a)))")
        for first in (1, 301):
            self.mallory.sql("INSERT INTO bag.d SELECT i, REPEAT('x', 3000) FROM generate_series(%d, %d) g(i)" % (first, first + 299))
        self.mallory.sql("BEGIN; DELETE FROM bag.d WHERE id > 0; COMMIT")

    def test_long_values_count_in_each_foreign_key(self):
        keys = ", ".join("CONSTRAINT f%d FOREIGN KEY (p) REFERENCES bag.p (u)" % i for i in range(30))
        self.mallory.sql("CREATE TABLE bag.p (id INT PRIMARY KEY, u TEXT UNIQUE, n INT) WITH (TYPE = 'USER'); INSERT INTO bag.p (id, u) VALUES (1, REPEAT('x', 1000)), (2, 'x');"
                         "CREATE TABLE bag.c (id INT PRIMARY KEY, p TEXT, %s) WITH (TYPE = 'USER')" % keys)
        insert = "INSERT INTO bag.c SELECT i + %d, REPEAT('x', %d) FROM generate_series(1, 40) g(i)"
        self.mallory.sql(insert % (0, 1))
        self.assertIn("execution.max_user_writes", self.mallory.error(insert % (40, 1000)).message)
        # Nothing is looked up for a new parent, or for one that keeps its value.
        self.mallory.sql("INSERT INTO bag.p (id, u) SELECT i, REPEAT('y', 990) || i FROM generate_series(3, 40) g(i); UPDATE bag.p SET n = 1 WHERE id > 0")

    def test_many_sort_keys_over_a_view(self):
        self.root.sql("CREATE TABLE bag.t (id INT PRIMARY KEY, n INT, v TEXT) WITH (TYPE = 'USER'); CREATE VIEW bag.w AS SELECT id, n, v FROM bag.t")
        outputs = ", ".join("n AS %s%d" % ("n" * 400, i) for i in range(1000))
        began = time.monotonic()
        try:
            self.mallory.sql("SELECT %s FROM bag.w WHERE id = 1 ORDER BY %s" % (outputs, ",".join(["v"] * 20000)))
        except SqlError:
            pass  # a refusal is an answer too
        self.assertLess(time.monotonic() - began, 5)

    def test_long_keys_count_in_each_index(self):
        self.mallory.sql("CREATE TABLE bag.k (id TEXT PRIMARY KEY, n INT) WITH (TYPE = 'USER'); CREATE INDEX ON bag.k (n)")
        insert = "INSERT INTO bag.k SELECT REPEAT('k', %d) || i, i FROM generate_series(1, 500) g(i)"
        self.mallory.sql(insert % 1)
        self.assertIn("execution.max_user_writes", self.mallory.error(insert % 1000).message)

    @long_only
    def test_large_rows_by_their_keys(self):
        self.mallory.sql("CREATE TABLE bag.f (id BIGINT PRIMARY KEY, v TEXT, n INT) WITH (TYPE = 'USER')")
        for i in range(60):
            self.mallory.sql("INSERT INTO bag.f SELECT %d, REPEAT('x', 6000000), 0" % i)
        self.attack("UPDATE bag.f SET n = 1 WHERE id IN (%s) AND LENGTH(v) < 0" % ", ".join(map(str, range(60))))

    @long_only
    def test_expressions_that_read_their_operands_often(self):
        parts = [tower(9, i) for i in range(32)]
        self.mallory.sql("CREATE TABLE bag.t (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), n INT, %s) WITH (TYPE = 'USER')" %
                         ", ".join("c%d INT" % i for i in range(25)))
        self.mallory.sql("INSERT INTO bag.t (id, n) SELECT i, 1 FROM generate_series(1, 300) g(i)")
        columns = ", ".join("c%d = %s" % (i, parts[i]) for i in range(25))
        self.attack("UPDATE bag.t SET %s WHERE id IN (%s)" % (columns, ", ".join(map(str, range(1, 201)))))
        index = "CREATE INDEX x ON bag.t (%s)" % ", ".join(parts)
        self.assertIn("KiB of memory", self.mallory.error(index).message)
        self.assertIn("takes too long to compute", self.root.error(index).message)
        self.root.sql("TRUNCATE TABLE bag.t")
        self.root.sql(index)
        self.assertEqual(self.attack("INSERT INTO bag.t (n) SELECT 1 FROM generate_series(1, 1000) g(i)"), {"SQL_EXECUTION_ERROR"})

    def test_expressions_of_indexes_over_long_texts(self):
        self.mallory.sql("CREATE TABLE bag.l (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), v TEXT) WITH (TYPE = 'USER')")
        for i in range(30):
            self.mallory.sql("CREATE INDEX x%d ON bag.l ((LENGTH(UPPER(LOWER(v))) + %d))" % (i, i))
        rows = "INSERT INTO bag.l (v) SELECT REPEAT('é', %d) FROM generate_series(1, %d) g(i)"
        for characters, count in ((500000, 1), (20000, 50)):
            self.assertIn("execution.max_user_writes", self.mallory.error(rows % (characters, count)).message)
        for i in range(20):
            self.mallory.sql("INSERT INTO bag.l VALUES (%d, REPEAT('é', 2500))" % i)
        self.assertIn("execution.max_user_writes", self.mallory.error("UPDATE bag.l SET v = v || 'x' WHERE id IN (%s)" % ", ".join(map(str, range(20)))).message)
        self.assertEqual(self.attack(rows % (10000, 1)), {None})

    def test_expressions_that_come_after_a_long_text(self):
        self.mallory.sql("CREATE TABLE bag.a (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER'); INSERT INTO bag.a SELECT 1, REPEAT('é', 900000)")
        index = "CREATE INDEX later%d ON bag.a ((LENGTH(UPPER(v)) + 1))"
        self.mallory.sql(index % 1 + ";" + index % 2)
        self.assertIn("execution.max_user_writes", self.mallory.error(index % 3).message)
        # The one DELETE that finds the row holds the commit thread for 100 to 250 ms. In a shorter run that is the 99th percentile.
        self.assertEqual(self.attack("DELETE FROM bag.a WHERE id = 1", seconds=max(SECONDS, 4)), {None})
        self.mallory.sql(index % 3)

    def test_rows_of_an_old_version_of_a_wide_table(self):
        self.mallory.sql("CREATE TABLE bag.w (id INT PRIMARY KEY, %s) WITH (TYPE = 'USER')" % ", ".join("c%d INT" % i for i in range(1500)))
        self.mallory.sql("INSERT INTO bag.w (id) SELECT i FROM generate_series(1, 300) g(i)")
        self.root.sql("ALTER TABLE bag.w " + ", ".join("ADD d%d INT" % i for i in range(40)))  # more versions than mallory may make
        self.assertEqual(self.attack("SELECT id FROM bag.w WHERE COALESCE(%s) IS NOT NULL" % ", ".join(["c1499", "d39"] * 30)), {None})

    def test_the_rows_that_a_statement_replaces_count_too(self):
        self.mallory.sql("CREATE TABLE bag.f (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
        for i in range(9):
            self.mallory.sql("INSERT INTO bag.f SELECT %d, REPEAT('x', 10000000)" % i)
        self.assertIn("writes more than", self.mallory.error("UPDATE bag.f SET v = '' WHERE id >= 0").message)
        self.mallory.sql("INSERT INTO bag.f (id) SELECT i FROM generate_series(0, 8) g(i) ON CONFLICT DO NOTHING")
        self.mallory.sql("UPDATE bag.f SET v = '' WHERE id >= 4")

    def test_large_rows_that_a_statement_only_reads(self):
        self.mallory.sql("CREATE TABLE bag.f (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER');"
                         "CREATE TABLE bag.g (id INT PRIMARY KEY, f INT REFERENCES bag.f (id)) WITH (TYPE = 'USER')")
        for i in range(30):
            self.mallory.sql("INSERT INTO bag.f SELECT %d, REPEAT('x', 10000000)" % i)
        for too_many in ("INSERT INTO bag.f (id) SELECT i FROM generate_series(0, 29) g(i) ON CONFLICT DO NOTHING",
                         "INSERT INTO bag.g SELECT i, i FROM generate_series(0, 29) g(i)"):
            self.assertIn("bytes of large rows", self.mallory.error(too_many).message)
        self.mallory.sql("INSERT INTO bag.g SELECT i, i % 2 FROM generate_series(1, 600) g(i)")  # each is read once
        self.mallory.sql("CREATE TABLE bag.h (id INT PRIMARY KEY, f INT) WITH (TYPE = 'USER'); INSERT INTO bag.h SELECT i, i FROM generate_series(0, 29) g(i)")
        self.mallory.sql("ALTER TABLE bag.h ADD FOREIGN KEY (f) REFERENCES bag.f (id)")

    def test_a_counter_in_a_row_with_a_partial_index_meets_no_conflict(self):
        self.mallory.sql("CREATE TABLE bag.c (id INT PRIMARY KEY, n INT, v TEXT) WITH (TYPE = 'USER'); CREATE INDEX ON bag.c (id) WHERE n < 0")
        self.mallory.sql("INSERT INTO bag.c VALUES (1, 0, REPEAT('x', 10000))")

        def count(client):
            for _ in range(40):
                client.sql("UPDATE bag.c SET n = n + 1 WHERE id = 1")
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(count, [self.mallory.clone() for _ in range(16)]))
        self.assertEqual(self.mallory.value("SELECT n FROM bag.c"), 640)

    def test_regular_expressions_that_grow(self):
        large = ["v ~ '((a){255}){10}%03x'" % i for i in range(2000)]
        self.mallory.sql("CREATE TABLE bag.r (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
        self.mallory.sql("INSERT INTO bag.r VALUES (1, 'a')")
        calls = ["regexp_like(v, '((a){255}){%d}')" % (i % 10 + 1) for i in range(2000)]
        for sql in ("SELECT %s FROM bag.r" % ", ".join(large), "SELECT %s FROM bag.r" % ", ".join(calls),
                    "CREATE INDEX ON bag.r (id) WHERE " + " OR ".join(large)):
            self.assertNotIn(None, self.attack(sql))
        self.mallory.error("ALTER TABLE bag.r ADD CHECK (%s)" % " OR ".join(large))
        live = Live(self.server, self.mallory.token)
        self.addCleanup(live.close)
        with self.assertRaises(SqlError):
            live.subscribe("SELECT id FROM bag.r WHERE " + " OR ".join(large[:40]))

    def test_policies_that_look_into_each_other(self):
        self.root.sql("CREATE TABLE bag.l0 (id BIGINT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        for i in range(1, 5):
            self.root.sql("CREATE TABLE bag.l%d (id BIGINT PRIMARY KEY) WITH (TYPE = 'SHARED')" % i)
            look_ups = " OR ".join(["id IN (SELECT id FROM bag.l%d)" % (i - 1)] * 300)
            self.root.sql("CREATE POLICY p ON bag.l%d FOR SELECT TO user USING (%s)" % (i, look_ups))
        self.mallory.sql("SELECT * FROM bag.l4")

    def test_rules_ask_no_rows_of_others(self):
        self.mallory.sql("CREATE TABLE bag.diary (id BIGINT PRIMARY KEY, body TEXT) WITH (TYPE = 'USER')")
        self.mallory.sql("INSERT INTO bag.diary VALUES (1, 'mine')")
        for rule in ("ADD CHECK (LENGTH(body) < 80)", "ADD UNIQUE (body)", "ALTER COLUMN body SET NOT NULL"):
            self.mallory.sql("ALTER TABLE bag.diary " + rule)
        self.mallory.sql("ALTER TABLE bag.diary ALTER COLUMN body DROP NOT NULL")
        self.ann.sql("INSERT INTO bag.diary VALUES (1, 'my pin is 4711')")
        for rule in ("ADD CHECK (ASCII(body) < 80)", "ADD CHECK (true)", "ADD UNIQUE (id, body)", "ALTER COLUMN body SET NOT NULL"):
            self.assertIn("Others keep rows", self.mallory.error("ALTER TABLE bag.diary " + rule).message)

    def test_no_statement_looks_at_a_hidden_row(self):
        self.root.sql("CREATE TABLE bag.msg (id BIGINT PRIMARY KEY, author TEXT DEFAULT CURRENT_USER(), body TEXT) WITH (TYPE = 'SHARED')")
        self.root.sql("CREATE POLICY own ON bag.msg TO user USING (author = CURRENT_USER())")
        self.ann.sql("INSERT INTO bag.msg (id, body) VALUES (1, 'secret')")
        for guess in ("secret", "other"):
            upsert = "INSERT INTO bag.msg (id, body) VALUES (1, 'x') ON CONFLICT (id) DO UPDATE SET body = 'y' WHERE msg.body = '%s'" % guess
            self.assertEqual(self.mallory.error(upsert).status, 403)

    def test_a_policy_reads_what_its_author_may_read(self):
        self.root.sql("CREATE TABLE bag.vault (secret TEXT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'DBA')")
        self.svc.sql("CREATE TABLE bag.probe (guess TEXT) WITH (TYPE = 'SHARED')")
        with self.assertRaises(SqlError) as refused:
            self.svc.sql("CREATE POLICY p ON bag.probe TO service USING (EXISTS (SELECT 1 FROM bag.vault WHERE secret LIKE guess))")
        self.assertEqual(refused.exception.status, 403)


if __name__ == "__main__":
    unittest.main()
