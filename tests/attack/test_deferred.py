"""Work that an ordinary account causes cheaply, and that the server or another account pays for later."""
import contextlib
import threading
import unittest

from bystanders import AttackTest, Bystanders
from kalamdb import GENEROUS, PASSWORD, Server, SqlError
from test_history import compact, flush
from test_jobs import wait_for

OFTEN = "[flush]\ncheck_interval_seconds = 1\n[stream]\neviction_interval_seconds = 1\n"
ROWS = 2000  # execution.max_user_writes, as it is by default


class TestDeferred(AttackTest):
    def setUp(self):
        self.server = self.enterContext(Server(GENEROUS + OFTEN))
        self.root = self.server.login()
        Bystanders.prepare(self.root)
        self.root.sql("CREATE NAMESPACE bag; CREATE USER 'mallory' WITH PASSWORD '%s' ROLE user" % PASSWORD)
        self.mallory = self.server.login("mallory")

    @contextlib.contextmanager
    def inserting(self, table):
        """Gives a function that tells how many rows were inserted so far."""
        over, done = threading.Event(), []

        def insert(client):
            while not over.is_set():
                client.sql("INSERT INTO %s (n) VALUES %s" % (table, ", ".join(["(1)"] * ROWS)))
                done.append(ROWS)

        threads = [threading.Thread(target=insert, args=(self.mallory.clone(),)) for _ in range(3)]
        for t in threads:
            t.start()
        try:
            yield lambda: sum(done)
        finally:
            over.set()
            for t in threads:
                t.join()

    def test_a_flush_keeps_pace_with_large_inserts(self):
        self.mallory.sql("CREATE TABLE bag.t (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), n INT) WITH (TYPE = 'USER')")
        with self.inserting("bag.t") as inserted:
            def other_commits():
                return int(self.root.value("SELECT metric_value FROM system.stats WHERE metric_name = 'commits'")) - inserted() // ROWS

            wait_for(lambda: inserted() >= 50_000)
            before = other_commits()
            flush(self.root, "bag.t")
            # Steps of 64 rows would be 780 and more, each with a large insert behind it.
            self.assertLess(other_commits() - before, 300)

    def test_a_merge_of_many_deleted_rows_makes_no_large_commit(self):
        self.root.sql("CREATE TABLE bag.t (id INT PRIMARY KEY) WITH (TYPE = 'USER')")
        for first in range(0, 150_000, 10_000):
            self.root.sql("INSERT INTO bag.t SELECT i FROM generate_series(%d, %d) g(i)" % (first, first + 9999))
        flush(self.root, "bag.t")
        for first in range(0, 150_000, 10_000):
            self.root.sql("DELETE FROM bag.t WHERE id >= $1 AND id < $2", [first, first + 10_000])
        self.server.stop()
        self.server.start()
        root = self.server.login()
        with Bystanders(self.server) as others:
            self.assertIn("150000 former rows dropped", compact(root, "bag.t"))
        print("       %s" % others.summary())
        others.check(self)
        self.assertLess(others.peak_mib(), 24)
        self.assertIn("nothing to merge", compact(root, "bag.t"))

    def test_a_new_label_for_many_tables(self):
        self.root.sql("CREATE TYPE bag.big AS ENUM (%s)" % ", ".join("'%040d'" % i for i in range(250)))
        for i in range(150):
            self.mallory.sql("CREATE TABLE bag.e%d (id INT PRIMARY KEY, a bag.big, b bag.big, c bag.big, d bag.big) WITH (TYPE = 'USER')" % i)
        before = self.server.peak_mebibytes()
        self.root.sql("ALTER TYPE bag.big ADD VALUE 'new'")
        print("       the label took %.0f MiB" % (self.server.peak_mebibytes() - before))
        self.assertLess(self.server.peak_mebibytes() - before, 28)
        transaction = self.root.post({"sql": "ALTER TYPE bag.big ADD VALUE 'newer'", "transaction": "begin"})[1]["transaction"]
        self.assertEqual(self.root.post({"sql": "COMMIT", "transaction": transaction})[0], 200)
        for i in (0, 75, 149):
            self.mallory.sql("INSERT INTO bag.e%d (id, c, d) VALUES (1, 'new', 'newer')" % i)
        self.assertIn("already exists", self.root.error("ALTER TYPE bag.big ADD VALUE 'new'").message)

    def test_a_long_default_of_a_domain_in_many_columns(self):
        self.root.sql("CREATE DOMAIN bag.long AS TEXT DEFAULT '%s'" % ("y" * 15000))
        before = self.server.peak_mebibytes()
        self.mallory.error("CREATE TABLE bag.w (id INT PRIMARY KEY, %s) WITH (TYPE = 'USER')" % ", ".join("c%d bag.long" % i for i in range(1500)))
        self.assertLess(self.server.peak_mebibytes() - before, 16)

    def test_many_scans_of_a_table_whose_flushed_rows_are_deleted(self):
        with Server(GENEROUS + '[memory]\nbudget = "32MiB"\n') as server:
            root = server.login()
            Bystanders.prepare(root)
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, n INT) WITH (TYPE = 'USER')")
            for first in range(0, 100_000, 2000):
                root.sql("INSERT INTO default.t SELECT i, i %% 2 FROM generate_series(%d, %d) g(i)" % (first, first + 1999))
            flush(root, "default.t")
            for first in range(0, 100_000, 2000):
                root.sql("DELETE FROM default.t WHERE id > $1 AND id < $2", [first, first + 2000])
            scans = " UNION ALL ".join("SELECT n FROM default.t WHERE n <> %d" % (i + 5) for i in range(40))
            with Bystanders(server) as others:
                self.assertEqual(root.rows("SELECT n, count(*) FROM (%s) x GROUP BY n" % scans), [[0, "2000"]])
            self.assertLess(others.peak_mib(), 32)

    def peak_of(self, sql, prepare):
        """Anonymous MiB under a budget of 32, whether the statement succeeds or is refused."""
        with Server(GENEROUS + '[memory]\nbudget = "32MiB"\n') as server:
            root = server.login()
            Bystanders.prepare(root)
            prepare(root)
            with Bystanders(server) as others, contextlib.suppress(SqlError):
                root.sql(sql)
            return others.peak_mib()

    def test_many_scans_of_segments_of_many_versions(self):
        def prepare(root):
            root.sql("CREATE TABLE w (id INT PRIMARY KEY, %s) WITH (TYPE = 'USER')" % ", ".join("c%062d INT" % i for i in range(200)))
            for version in range(5):
                root.sql("INSERT INTO w (id) VALUES (%d)" % version)
                flush(root, "default.w")
                root.sql("ALTER TABLE w ADD COLUMN a%d INT" % version)

        self.assertLess(self.peak_of("SELECT count(*) FROM (%s) x" % " UNION ALL ".join(["SELECT id FROM w"] * 190), prepare), 40)

    def test_a_long_alias_before_many_columns(self):
        def prepare(root):
            root.sql("CREATE TABLE w (id INT PRIMARY KEY, %s) WITH (TYPE = 'USER')" % ", ".join("c%d INT" % i for i in range(240)))

        self.assertLess(self.peak_of("SELECT count(*) FROM (%s) x" % " UNION ALL ".join(["SELECT * FROM w AS " + "a" * 500] * 100), prepare), 40)


if __name__ == "__main__":
    unittest.main()
