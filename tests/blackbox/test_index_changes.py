"""Indexes that come and go while others read: nobody may take their missing entries for an answer."""
import threading
import time
import unittest

from kalamdb import GENEROUS, PASSWORD, Live, Server
from test_history import flush
from test_jobs import ended, job_of, wait_for

SECONDS = 4


class IndexChanges(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server(extra=GENEROUS).start()
        cls.root = cls.server.login()
        cls.root.sql("CREATE NAMESPACE t; CREATE USER 'ann' WITH PASSWORD '%s' ROLE user" % PASSWORD)
        cls.ann = cls.server.login("ann", PASSWORD)

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def guarded(self, table, rows):
        """A table whose rows ann must not see, by a look-up into another one."""
        self.root.sql("CREATE TABLE t.%s_banned (id INT PRIMARY KEY, who TEXT) WITH (TYPE = 'SHARED'); INSERT INTO t.%s_banned VALUES (1, 'ann');"
                      "CREATE TABLE t.%s (id INT PRIMARY KEY, x INT) WITH (TYPE = 'SHARED'); INSERT INTO t.%s SELECT g, g FROM generate_series(1, %d) AS s(g);"
                      "CREATE POLICY p ON t.%s USING (NOT EXISTS (SELECT 1 FROM t.%s_banned WHERE who = CURRENT_USER()))"
                      % (table, table, table, table, rows, table, table))

    def test_a_policy_holds_in_a_transaction_that_is_older_than_an_index(self):
        self.guarded("older", 1)
        status, body = self.ann.post({"sql": "SELECT id FROM t.older", "transaction": "begin"})
        self.assertEqual((status, body["results"][0]["rows"]), (200, []))
        self.root.sql("CREATE INDEX older_who ON t.older_banned (who)")
        for sql in ("SELECT id FROM t.older", "INSERT INTO t.older VALUES (2, 2)", "COMMIT"):
            status, answer = self.ann.post({"sql": sql, "transaction": body["transaction"]})
            self.assertEqual(status, 400, (sql, answer))
        self.assertEqual(self.root.rows("SELECT id FROM t.older"), [[1]])

    def test_no_statement_of_a_transaction_trusts_an_index_that_its_snapshot_lacks(self):
        for i, statements in enumerate((["SELECT id FROM %s WHERE a = 1"],
                                        ["ALTER TABLE %s ADD COLUMN b INT", "SELECT id FROM %s WHERE a = 1"],
                                        ["ALTER TABLE %s ADD COLUMN b INT", "UPDATE %s SET b = 7 WHERE a = 1"],
                                        ["INSERT INTO %s VALUES (3, 1) ON CONFLICT (a) DO NOTHING"])):
            with self.subTest(statements):
                table = "t.late%d" % i
                self.root.sql("CREATE SHARED TABLE %s (id INT PRIMARY KEY, a INT); INSERT INTO %s VALUES (1, 1), (2, 2)" % (table, table))
                transaction = self.root.post({"sql": "SELECT count(*) FROM " + table, "transaction": "begin"})[1]["transaction"]
                self.root.sql("CREATE UNIQUE INDEX ON %s (a)" % table)
                answers = [self.root.post({"sql": sql % table, "transaction": transaction}) for sql in statements]
                self.root.post({"sql": "ROLLBACK", "transaction": transaction})
                self.assertEqual([status for status, _ in answers], [200] * (len(statements) - 1) + [400])
                self.assertIn("got an index", answers[-1][1]["error"]["message"])

    def test_a_transaction_trusts_no_index_that_came_and_went_between_its_alters(self):
        self.root.sql("CREATE SHARED TABLE t.brief (id INT PRIMARY KEY, a INT); INSERT INTO t.brief VALUES (1, 1)")
        transaction = self.root.post({"sql": "SELECT count(*) FROM t.brief", "transaction": "begin"})[1]["transaction"]
        self.addCleanup(self.root.post, {"sql": "ROLLBACK", "transaction": transaction})
        for column, of_others in (("b", "CREATE INDEX brief_a ON t.brief (a)"), ("c", "DROP INDEX t.brief_a")):
            self.root.sql(of_others)
            self.assertEqual(self.root.post({"sql": "ALTER TABLE t.brief ADD COLUMN %s INT" % column, "transaction": transaction})[0], 200)
        status, answer = self.root.post({"sql": "SELECT id FROM t.brief WHERE a = 1", "transaction": transaction})
        self.assertEqual(status, 400, answer)
        self.assertIn("got an index", answer["error"]["message"])

    def test_every_statement_finds_its_rows_while_indexes_are_made_and_dropped(self):
        self.guarded("seen", 20)
        self.root.sql("CREATE TABLE t.a (id INT PRIMARY KEY, u INT, v INT) WITH (TYPE = 'SHARED');"
                      "INSERT INTO t.a SELECT g, g % 5, 0 FROM generate_series(1, 20) AS s(g)")
        self.root.sql("CREATE TABLE t.us (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); INSERT INTO t.us VALUES (0), (1), (2), (3), (4)")
        over, wrong, counts = threading.Event(), [], [0]

        def ask(client, sql, expected):
            while not over.is_set():
                result = client.sql(sql)[0]
                found = result["row_count"]
                counts[0] += 1
                if found != expected:
                    wrong.append("%s: %d rows, not %d" % (sql, found, expected))

        threads = [threading.Thread(target=ask, args=args) for args in (
            (self.ann.clone(), "SELECT id FROM t.seen", 0), (self.ann.clone(), "SELECT id FROM t.seen AS s(id)", 0),
            (self.root.clone(), "SELECT id FROM t.a WHERE u = 3", 4), (self.root.clone(), "UPDATE t.a SET v = v + 1 WHERE u = 2", 4))]
        for thread in threads:
            thread.start()
        end = time.monotonic() + SECONDS
        while time.monotonic() < end:
            self.root.sql("CREATE INDEX seen_who ON t.seen_banned (who)")
            self.root.sql("CREATE INDEX a_u ON t.a (u)")
            self.root.sql("DROP INDEX t.seen_who")
            self.root.sql("DROP INDEX t.a_u")
            self.root.sql("ALTER TABLE t.a ADD CONSTRAINT of_u FOREIGN KEY (u) REFERENCES t.us (id)")  # with an index of its own
            self.root.sql("ALTER TABLE t.a DROP CONSTRAINT of_u")
        over.set()
        for thread in threads:
            thread.join()
        self.assertEqual(wrong, [])
        self.assertGreater(counts[0], 100)

    def test_a_long_build_delays_no_erasure_and_misses_no_row(self):
        self.root.sql("CREATE TABLE t.slow (id INT PRIMARY KEY, v TEXT, n INT) WITH (TYPE = 'SHARED'); CREATE USER 'gone' WITH PASSWORD '%s' ROLE user;"
                      "CREATE TABLE t.own (id INT PRIMARY KEY) WITH (TYPE = 'USER'); EXECUTE AS USER 'gone' (INSERT INTO t.own VALUES (1));"
                      "INSERT INTO t.slow SELECT g, 'a', 0 FROM generate_series(1, 700) AS s(g)" % PASSWORD)
        words = "to_tsvector('simple', left(regexp_replace(repeat(v, 20000), '(a|b)(c?)', 'x', 'g'), 3))"
        builder = threading.Thread(target=self.server.login().sql, args=["CREATE INDEX slowly ON t.slow USING gin (%s)" % words])
        builder.start()
        building = lambda: self.root.rows("SELECT 1 FROM system.jobs WHERE job_type = 'index' AND status = 'running'")
        wait_for(building)
        # The rows that the build meets from now on are newer than its first snapshot, and of another version of the table.
        self.root.sql("ALTER TABLE t.slow ADD more INT; UPDATE t.slow SET n = 1 WHERE id % 100 = 0")
        flush(self.root, "t.slow")
        self.assertEqual(ended(self.root, job_of(self.root.sql("DROP USER 'gone' CASCADE")))["status"], "completed")
        self.assertTrue(building())
        builder.join()
        wait_for(lambda: not building())
        query = "SELECT COUNT(*) FROM t.slow WHERE %s @@ to_tsquery('simple', 'xxx')" % words
        self.assertIn("slowly", str(self.root.rows("EXPLAIN " + query)))
        self.assertEqual(self.root.value(query), "700")

    def test_a_live_query_is_told_that_flushed_rows_went_with_truncate(self):
        self.root.sql("CREATE TABLE t.told (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); INSERT INTO t.told VALUES (1)")
        flush(self.root, "t.told")
        live = Live(self.server, self.root.token)
        self.addCleanup(live.close)
        subscription = live.subscribe("SELECT * FROM t.told")
        self.root.sql("TRUNCATE t.told; INSERT INTO t.told VALUES (2)")
        self.assertEqual(subscription.next().get("code"), "RESUME_TOO_OLD")
        self.assertEqual([(kind, row["id"]) for kind, row in subscription.changes(1)], [("insert", 2)])

    def test_a_live_query_goes_on_when_its_flushed_table_is_emptied(self):
        self.root.sql("CREATE TABLE t.flushed (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        live = Live(self.server, self.root.token)
        for round in range(15):
            self.root.sql("INSERT INTO t.flushed SELECT g, REPEAT('x', 200) FROM generate_series(1, 1500) AS s(g)")
            flush(self.root, "t.flushed")
            emptying = threading.Thread(target=self.root.clone().sql, args=("TRUNCATE TABLE t.flushed",))
            emptying.start()
            subscription = live.subscribe("SELECT * FROM t.flushed", {"batch_size": 100})  # raises what the server refuses
            emptying.join()
            live.send({"type": "unsubscribe", "subscription_id": subscription.id})
        live.close()


if __name__ == "__main__":
    unittest.main()
