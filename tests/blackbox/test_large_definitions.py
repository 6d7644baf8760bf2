"""A table's definition, and the values that an account has read, take no memory or time that nobody counts."""
import unittest

from clusters import until
from kalamdb import GENEROUS, PASSWORD, Live, Server, SqlError


class LargeDefinitions(unittest.TestCase):
    def test_a_row_is_converted_once_however_often_it_is_read(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE t (id INT PRIMARY KEY, v DECIMAL(1, 0)); INSERT INTO t SELECT i, 1 FROM generate_series(1, 500) i")
            for wider in ["DECIMAL(%d, 0)" % digits for digits in range(2, 39)] + ["TEXT"]:
                root.sql("ALTER TABLE t ALTER COLUMN v TYPE " + wider)
            before = server.cpu_seconds()
            self.assertEqual(root.rows("SELECT id FROM t WHERE " + " OR ".join(["v IS NULL"] * 900)), [])
            self.assertLess(server.cpu_seconds() - before, 0.3)
            self.assertEqual(root.rows("SELECT v, v || v FROM t WHERE id < 3"), [["1", "11"]] * 2)

    def test_views_are_read_one_at_a_time(self):
        with Server() as server:
            root = server.login()
            for i in range(800):
                root.sql("CREATE VIEW w%d AS SELECT '%s' c" % (i, "x" * 64000))
            server.stop()
            root = server.start().login()
            root.sql("CREATE NAMESPACE n; DROP NAMESPACE n")
            self.assertEqual(root.rows("SELECT table_name FROM information_schema.tables WHERE table_name = 'w799'"), [["w799"]])
            self.assertLess(server.peak_mebibytes(), 45)

    def test_one_statement_does_not_write_many_large_definitions(self):
        with Server() as server:
            server.login().sql("CREATE NAMESPACE a; CREATE USER ann WITH PASSWORD '%s' ROLE user" % PASSWORD)
            ann = server.login("ann")
            columns = ", ".join("c%d TEXT DEFAULT '%s'" % (i, "x" * 16000) for i in range(15))
            for parent in "pq":
                ann.sql("CREATE USER TABLE a.%s (id INT PRIMARY KEY, k INT, %s)" % (parent, columns))
            create = "CREATE USER TABLE a.%s (id INT PRIMARY KEY, p INT REFERENCES a.p, q INT REFERENCES a.q)"
            ann.sql(create % "early")
            for parent in "pq":
                for version in range(10):
                    ann.sql("ALTER TABLE a.%s ALTER k SET DEFAULT %d" % (parent, version))
            for sql in (create % "late", "DROP TABLE a.early"):
                self.assertIn("one at a time", ann.error(sql).message)
            ann.sql("ALTER TABLE a.early DROP CONSTRAINT early_p_fkey; DROP TABLE a.early")

    def test_a_comment_does_not_make_a_full_definition_larger(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user" % PASSWORD)
            ann = server.login("ann")
            ann.sql("CREATE USER TABLE t (id INT PRIMARY KEY, %s)" % ", ".join("c%d INT" % i for i in range(900)))
            root.sql("".join("ALTER TABLE t ALTER c0 SET DEFAULT %d;" % version for version in range(70)))
            self.assertIn("KiB of memory", ann.error("COMMENT ON TABLE t IS 'more'").message)

    def test_ddl_does_not_decode_the_columns_of_other_tables(self):
        with Server() as server:
            root = server.login()
            columns = ", ".join("c%d INT" % i for i in range(900))
            for i in range(60):
                root.sql("CREATE TABLE t%d (id INT PRIMARY KEY, %s);" % (i, columns) +
                         "".join("ALTER TABLE t%d ALTER c0 SET DEFAULT %d;" % (i, version) for version in range(4)))

            def cost(sql):
                before = server.cpu_seconds()
                for _ in range(10):
                    root.sql(sql)
                return server.cpu_seconds() - before

            # Each of these statements searches all tables: for an index name, a sequence, a policy or a type.
            searches = cost("CREATE TYPE e AS ENUM ('a'); CREATE TABLE s (id SERIAL PRIMARY KEY, k INT UNIQUE);"
                            "DROP INDEX s_k_key; DROP TABLE s; DROP TYPE e")
            self.assertLess(searches, cost("SELECT table_name FROM system.tables WHERE comment = 'none'"))

    def test_types_do_not_change_for_ever(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE t (id INT PRIMARY KEY, v TIMESTAMP, n INT)")
            root.sql("ALTER TABLE t ALTER v TYPE DATETIME; ALTER TABLE t ALTER v TYPE TIMESTAMP;" * 100)
            self.assertIn("200 times", root.error("ALTER TABLE t ALTER n TYPE BIGINT").message)
            root.sql("ALTER TABLE t DROP COLUMN v; ALTER TABLE t ALTER n TYPE BIGINT")

    def test_cached_plans_count_their_compiled_patterns(self):
        patterns = " OR ".join(["v ~ '(?:(?:ab){40}){30}'"] * 100)
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE t (id INT PRIMARY KEY, v TEXT); SELECT v FROM t GROUP BY v")
            before = server.memory()[1]
            for form in ("SELECT v FROM t WHERE id <> %d AND (%s) GROUP BY v", "SELECT count(CASE WHEN id <> %d AND (%s) THEN 1 END) FROM t"):
                for i in range(80):
                    root.sql(form % (i // 2, patterns))
                self.assertLess(server.memory()[1], before + 60_000)

    def test_live_queries_count_their_compiled_patterns(self):
        patterns = " OR ".join(["v ~ '(?:(?:ab){40}){30}'"] * 100)
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE t (id INT PRIMARY KEY, v TEXT)")
            live = Live(server, root.token)
            self.addCleanup(live.close)
            with self.assertRaises(SqlError):
                live.subscribe("SELECT id FROM default.t WHERE v LIKE '%s'" % ("a%" * 16000))
            with self.assertRaises(SqlError):
                for i in range(20):
                    live.subscribe("SELECT count(*) FROM default.t WHERE id <> %d AND (%s)" % (i, patterns))

    def test_definitions_that_were_refused_are_not_kept(self):
        patterns = " OR ".join(["v ~ '(?:(?:ab){40}){30}'"] * 50)
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE t (id INT PRIMARY KEY, v TEXT, n INT CHECK (t.n > 0)); CREATE INDEX ON t (id) WHERE " + patterns)
            before = server.memory()[1]
            for _ in range(64):
                self.assertIn("does not allow that", root.error("ALTER TABLE t RENAME TO u").message)
            self.assertLess(server.memory()[1], before + 50_000)

    def test_a_transaction_keeps_no_words_that_its_rows_have_lost(self):
        text = " ".join("w%03d" % i + "x" * 1990 for i in range(250))
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE t (id INT PRIMARY KEY, v TEXT); CREATE INDEX ON t USING gin (to_tsvector('simple', v))")
            before = server.memory()[1]
            transaction = root.post({"sql": "BEGIN", "transaction": "begin"})[1]["transaction"]
            for i in range(40):
                for sql, params in (("INSERT INTO t VALUES ($1, $2)", [i, text]), ("UPDATE t SET v = NULL WHERE id = $1", [i])):
                    self.assertEqual(root.post({"sql": sql, "params": params, "transaction": transaction})[0], 200)
            self.assertLess(server.memory()[1], before + 40_000)

    def test_a_long_text_is_no_name_of_a_time_zone(self):
        with Server() as server:
            self.assertIn("not recognized", server.login().error("SELECT timezone(repeat('a', 62) || '+1x', now())").message)

    def test_a_transaction_keeps_no_row_that_it_has_rolled_back(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE t (id INT PRIMARY KEY, v TEXT); INSERT INTO t VALUES (1, repeat('x', 8000000))")
            before = server.memory()[1]
            for _ in range(16):
                status, answer = root.post({"sql": "BEGIN; SAVEPOINT p; UPDATE t SET v = '' WHERE id = 1; ROLLBACK TO p", "transaction": "begin"})
                self.assertEqual(status, 200, answer)
            until(lambda: server.memory()[1] < before + 64_000, "the memory is given back")


class TablesInUse(unittest.TestCase):
    """Each table takes more than 1 MiB once it is compiled. Caches have bounds, but those who use a table keep it in memory."""
    TABLES = 90
    LARGE = " OR ".join(["v ~ '(?:(?:ab){40}){30}'"] * 100 + ["id > 0"])
    REFUSAL = "take more than 32768 KiB for their definitions"

    def setUp(self):
        self.server = Server(extra=GENEROUS).start()
        self.addCleanup(self.server.__exit__)
        self.root = self.server.login()
        self.root.sql("CREATE USER 'ann' WITH PASSWORD '%s' ROLE user" % PASSWORD)
        self.ann = self.server.login("ann")

    def create(self, client, check=LARGE):
        for i in range(self.TABLES):
            client.sql("CREATE USER TABLE t%d (id INT PRIMARY KEY, v TEXT, CHECK (%s))" % (i, check))

    def connect(self):
        live = Live(self.server, self.ann.token)
        self.addCleanup(live.close)
        return live

    def subscribe_and_insert(self, live):
        for i in range(self.TABLES):
            live.subscribe("SELECT * FROM default.t%d" % i)
            self.ann.sql("INSERT INTO t%d VALUES (1, 'a')" % i)

    def in_transaction(self, statement):
        transaction = self.ann.post({"sql": "BEGIN", "transaction": "begin"})[1]["transaction"]
        for i in range(self.TABLES):
            status, answer = self.ann.post({"sql": statement % i, "transaction": transaction})
            if status != 200:
                self.assertNotEqual(self.ann.post({"sql": "SELECT 1", "transaction": transaction})[0], 200)
                self.ann.post({"sql": "ROLLBACK", "transaction": transaction})
                return answer["error"]["message"]
        return "nothing was refused"

    def test_subscriptions_keep_a_share_and_give_it_back(self):
        self.create(self.ann)
        self.root.sql("CREATE USER TABLE others (id INT PRIMARY KEY)")
        live = self.connect()
        with self.assertRaisesRegex(SqlError, self.REFUSAL):
            self.subscribe_and_insert(live)
        self.assertLess(self.server.memory()[1], 70_000)
        self.ann.sql("INSERT INTO others VALUES (1); DROP TABLE t%d" % (self.TABLES - 1))
        live.close()
        until(lambda: self.ann.post({"sql": "INSERT INTO t%d VALUES (1, 'a')" % (self.TABLES - 2)})[0] == 200, "the share is free")

    def test_tables_do_not_grow_under_their_subscriptions(self):
        self.create(self.ann, check="id > 0")
        self.subscribe_and_insert(self.connect())
        with self.assertRaisesRegex(SqlError, self.REFUSAL):
            for i in range(self.TABLES):
                self.ann.sql("CREATE INDEX ON t%d (id) WHERE %s" % (i, self.LARGE))
        self.root.sql("SELECT * FROM t1; SHOW CREATE TABLE t1; ALTER TABLE t1 ADD w INT; DROP TABLE t2, t3")

    def test_one_table_has_a_bound(self):
        for client, name in ((self.ann, "hers"), (self.root, "trusted")):
            client.sql("CREATE USER TABLE %s (id INT PRIMARY KEY, %s)" % (name, ", ".join("c%d INT" % i for i in range(1500))))
        with self.assertRaisesRegex(SqlError, "more than 8192 KiB"):
            for i in range(40):
                self.root.sql("ALTER TABLE trusted ADD d%d INT" % i)
                self.ann.sql("ALTER TABLE hers ADD d%d INT" % i)
        self.root.sql("ALTER TABLE hers DROP c0")
        self.ann.sql("INSERT INTO hers (id) VALUES (1); DROP TABLE hers")

    def test_the_bound_of_a_table_refuses_no_undo(self):
        for name in ("probe", "t"):
            self.ann.sql("CREATE USER TABLE %s (k INT, %s)" % (name, ", ".join("c%d INT" % i for i in range(1500))))
        version = 0
        while self.ann.post({"sql": "ALTER TABLE probe ALTER c0 SET DEFAULT %d" % version})[0] == 200:
            if version > 0:  # so that one more version fits
                self.ann.sql("ALTER TABLE t ALTER c0 SET DEFAULT %d" % version)
            version += 1
        self.ann.sql("INSERT INTO t (k) VALUES (1), (1)")
        self.assertNotIn("KiB", self.ann.error("ALTER TABLE t ADD PRIMARY KEY (k)").message)
        self.ann.sql("INSERT INTO t (k) VALUES (NULL)")

    def test_transactions_keep_a_share(self):
        check = " OR ".join("id=%d" % i for i in range(2000))
        self.create(self.ann, check)
        for i in range(self.TABLES):
            self.ann.sql("CREATE INDEX i%d ON t%d (v)" % (i, i))
        for statement in ("INSERT INTO t%d VALUES (1, 'a')", "DROP INDEX i%d", "DROP TABLE t%d", "ALTER TABLE t%d ADD w INT", "CREATE USER TABLE n%%d (id INT PRIMARY KEY CHECK (%s))" % check):
            self.assertIn(self.REFUSAL, self.in_transaction(statement), statement)

    def peak_after_start(self, work):
        """The most resident KiB of a server that has done nothing but `work`."""
        self.server.stop()
        self.server.start()
        work()
        with open("/proc/%d/status" % self.server.process.pid) as status:
            return int(status.read().split("VmHWM:")[1].split()[0])

    def test_no_statement_loads_all_the_tables_that_it_names_at_once(self):
        names = ["wide.t%d" % i for i in range(24)]
        self.root.sql("CREATE NAMESPACE wide")
        for i, name in enumerate(names):
            self.ann.sql("CREATE USER TABLE %s (id INT PRIMARY KEY, %s);" % (name, ", ".join("c%d_%d INT" % (i, c) for c in range(1500))) +
                         "".join("ALTER TABLE %s ALTER c%d_0 SET DEFAULT %d;" % (name, i, v) for v in range(20)))

        def subscribe():
            self.assertRaisesRegex(SqlError, self.REFUSAL, self.connect().subscribe, "SELECT t0.id FROM " + ", ".join(names))
        self.assertLess(self.peak_after_start(subscribe), 110_000)
        self.assertLess(self.peak_after_start(lambda: self.server.login().sql("DROP NAMESPACE wide CASCADE")), 50_000)

    def test_what_only_caches_hold_does_not_count(self):
        self.create(self.ann)
        for i in range(self.TABLES):
            self.ann.sql("INSERT INTO t%d VALUES (1, 'a')" % i)
        self.assertLess(self.server.memory()[1], 70_000)

    def test_the_tables_of_administrators_have_no_share(self):
        self.create(self.root)
        self.subscribe_and_insert(self.connect())


if __name__ == "__main__":
    unittest.main()
