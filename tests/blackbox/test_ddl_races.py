"""A change of a definition beside another session gives the outcome of some serial order, or a conflict."""
import concurrent.futures
import contextlib
import unittest

from clusters import until
from kalamdb import GENEROUS, Server, SqlError
from test_staged_rights import Transaction

SWAP_TABLE = "CREATE TABLE w2 (id INT PRIMARY KEY, a INT); INSERT INTO w2 SELECT id, a FROM w; DROP TABLE w; ALTER TABLE w2 RENAME TO w"
SWAP_COLUMN = "ALTER TABLE w ADD b INT; UPDATE w SET b = a WHERE id > 0; ALTER TABLE w DROP a; ALTER TABLE w RENAME b TO a"
RELOAD = "TRUNCATE w; INSERT INTO w VALUES (1, 10)"


class DdlRaces(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.root = self.server.login()

    def test_a_transaction_does_not_take_replaced_data_for_missing(self):
        self.root.sql("CREATE TABLE w (id INT PRIMARY KEY, a INT); CREATE TABLE child (id INT PRIMARY KEY, a INT);"
                      "INSERT INTO w VALUES (1, 10); INSERT INTO child VALUES (1, 10)")
        for change in (SWAP_TABLE, SWAP_COLUMN, RELOAD):
            for use in (["SELECT a FROM w WHERE id = 1"], ["SELECT count(*) FROM w JOIN child USING (a)"], ["DELETE FROM w WHERE id = 1"],
                        ["DELETE FROM child WHERE NOT EXISTS (SELECT 1 FROM w WHERE w.a = child.a)"], ["INSERT INTO child SELECT 2, sum(a) FROM w"],
                        ["INSERT INTO w VALUES (1, 5) ON CONFLICT (id) DO UPDATE SET a = 5 WHERE w.a = 10"],
                        ["ALTER TABLE w ADD c INT", "UPDATE w SET c = a WHERE id > 0"]):
                with self.subTest(change=change, use=use):
                    old = Transaction(self.root)
                    self.root.sql(change)
                    self.assertEqual(Transaction(self.root).run("SELECT a FROM w"), [[10]])
                    self.assertIn("replaced since", old.run(*use))
                    old.run("ROLLBACK")

    def test_two_transactions_cannot_give_two_indexes_one_name(self):
        self.root.sql("CREATE TABLE a (id INT PRIMARY KEY, n INT); CREATE TABLE b (id INT PRIMARY KEY, n INT)")
        for name, second in (("one", "CREATE INDEX one ON b (n)"), ("two", "CREATE TABLE c (n INT, CONSTRAINT two UNIQUE (n))")):
            early, late = Transaction(self.root), Transaction(self.root)
            self.assertIsInstance(early.run("CREATE INDEX %s ON a (n)" % name), list)
            self.assertIsInstance(late.run(second), list)
            self.assertIsInstance(early.run("COMMIT"), list)
            self.assertIn("index %s was changed by somebody else" % name, late.run("COMMIT"))
        moved = Transaction(self.root)
        self.assertIsInstance(moved.run("DROP INDEX one", "CREATE INDEX one ON b (n)", "COMMIT"), list)

    def test_two_transactions_cannot_give_a_sequence_two_owners(self):
        self.root.sql("CREATE TABLE a (id INT PRIMARY KEY, n INT); CREATE TABLE b (id INT PRIMARY KEY, n INT); CREATE SEQUENCE s")
        early, late = Transaction(self.root), Transaction(self.root)
        self.assertIsInstance(late.run("ALTER SEQUENCE s OWNED BY b.n"), list)
        self.assertIsInstance(early.run("ALTER SEQUENCE s OWNED BY a.n", "COMMIT"), list)
        self.assertIn("changed by somebody else", late.run("COMMIT"))
        self.root.sql("ALTER SEQUENCE s OWNED BY b.n; DROP TABLE a; SELECT nextval('s'); DROP TABLE b; CREATE SEQUENCE s")

    def test_views_that_two_transactions_made_read_each_other_fail_and_can_be_repaired(self):
        self.root.sql("CREATE VIEW a AS SELECT 1 AS n; CREATE VIEW b AS SELECT 2 AS n")
        early, late = Transaction(self.root), Transaction(self.root)
        self.assertIsInstance(late.run("CREATE OR REPLACE VIEW b AS SELECT n FROM a"), list)
        self.assertIsInstance(early.run("CREATE OR REPLACE VIEW a AS SELECT n FROM b", "COMMIT"), list)
        self.assertIsInstance(late.run("COMMIT"), list)
        self.assertEqual(self.root.error("SELECT n FROM a").status, 400)
        self.root.sql("CREATE OR REPLACE VIEW a AS SELECT 3 AS n")
        self.assertEqual(int(self.root.value("SELECT n FROM b")), 3)

    def test_a_cascade_into_a_table_that_was_emptied_meanwhile_asks_for_a_retry(self):
        self.root.sql("CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES p ON DELETE CASCADE);"
                      "INSERT INTO p VALUES (1)")
        migration = Transaction(self.root)
        self.assertIsInstance(migration.run("ALTER TABLE p ADD z INT"), list)
        self.root.sql("TRUNCATE c")
        self.assertRegex(migration.run("DELETE FROM p WHERE id = 1"), "(?i)retry|try again")

    def test_commit_does_not_read_rows_of_a_rival_version_as_its_own(self):
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY, a INT)")
        migration = Transaction(self.root)
        self.assertIsInstance(migration.run("ALTER TABLE t ADD x INT NOT NULL DEFAULT 1", "ALTER TABLE t ADD CHECK (x > 0)"), list)
        self.root.sql("ALTER TABLE t ADD y INT; INSERT INTO t VALUES (2, 2, NULL)")
        self.assertIn("changed by somebody else", migration.run("COMMIT"))

    def test_a_column_does_not_miss_a_label_of_its_enum(self):
        self.root.sql("CREATE TYPE mood AS ENUM ('a'); CREATE TABLE t (id INT PRIMARY KEY)")
        migration = Transaction(self.root)
        self.assertIsInstance(migration.run("ALTER TYPE mood ADD VALUE 'b'"), list)
        self.root.sql("ALTER TABLE t ADD m mood")
        self.assertIn("changed by somebody else", migration.run("ALTER TABLE t ADD y INT", "COMMIT"))
        again = Transaction(self.root)
        self.assertIsInstance(again.run("ALTER TYPE mood ADD VALUE 'b'", "ALTER TYPE mood ADD VALUE 'c'", "ALTER TABLE t ADD y INT", "COMMIT"), list)
        self.root.sql("INSERT INTO t (id, m) VALUES (1, 'c')")

    def test_if_not_exists_does_not_vouch_for_a_unique_index_that_will_fail(self):
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY, a INT); INSERT INTO t SELECT i, least(i, 99999) FROM generate_series(1, 100000) g(i)")
        create = "CREATE UNIQUE INDEX IF NOT EXISTS u ON t (a)"
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for refusal in pool.map(lambda client: client.error(create), [self.root.clone() for _ in range(2)]):
                self.assertIn("unique", refusal.message.lower())

    def test_a_row_that_came_and_went_hides_no_row_of_another_session(self):
        self.root.sql("CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1)")

        def commit_beside(value, change):
            self.root.sql("DROP TABLE IF EXISTS t; CREATE TABLE t (id INT PRIMARY KEY, v INT); INSERT INTO t VALUES (1, 1)")
            migration = Transaction(self.root)
            self.assertIsInstance(migration.run("INSERT INTO t VALUES (7, 1)", "DELETE FROM t WHERE id = 7"), list)
            self.root.sql("INSERT INTO t VALUES (7, %s)" % value)
            self.assertIsInstance(migration.run(change), list)
            return migration.run("COMMIT")

        for value, change in (("1", "CREATE UNIQUE INDEX ON t (v)"), ("-1", "ALTER TABLE t ADD CHECK (v > 0)"),
                              ("NULL", "ALTER TABLE t ALTER v SET NOT NULL"), ("9", "ALTER TABLE t ADD FOREIGN KEY (v) REFERENCES p")):
            with self.subTest(change):
                self.assertIsInstance(commit_beside(value, change), str)
        self.assertIsInstance(commit_beside("5", "CREATE INDEX ON t (v)"), list)
        self.assertEqual(self.root.rows("SELECT id FROM t WHERE v = 5"), [[7]])

    def beside_a_scan(self, first, second, meanwhile="SELECT 1"):
        """Runs `meanwhile` beside `first`, and `second` once `first` has made the column NOT NULL. Returns the refusal of each, or None."""
        def refusal(client, sql):
            try:
                client.sql(sql, retry=False)
            except SqlError as error:
                return error.message

        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = pool.submit(refusal, self.root.clone(), first)
            refusal(self.root, meanwhile)
            while not running.done() and "a INT NOT NULL" not in self.root.rows("SHOW CREATE TABLE t")[0][1]:
                pass
            of_second = refusal(self.root, second)
            return running.result(), of_second

    def test_nothing_relies_on_a_not_null_that_may_yet_go(self):
        self.root.sql("CREATE TABLE t (a INT); INSERT INTO t SELECT * FROM generate_series(1, 150000)")
        not_null, nullable, key = ("ALTER TABLE t " + change for change in ("ALTER a SET NOT NULL", "ALTER a DROP NOT NULL", "ADD PRIMARY KEY (a)"))
        for _ in range(30):  # a lost race is run again
            self.root.sql("ALTER TABLE t DROP CONSTRAINT IF EXISTS t_pkey; " + nullable)
            if "is changing NOT NULL" in str(self.beside_a_scan(key, nullable)):
                break
        else:
            self.fail("the key was never refused")
        for second in (not_null, key) * 3:
            self.root.sql(nullable + "; DELETE FROM t WHERE a IS NULL")
            # The NULL comes during the first scan, or is refused.
            refusals = self.beside_a_scan(not_null, second, meanwhile="SELECT count(*) FROM (SELECT a FROM t LIMIT 10000) x; INSERT INTO t VALUES (NULL)")
            has_null = self.root.value("SELECT count(*) FROM t WHERE a IS NULL") != "0"
            self.assertEqual([refusal is not None for refusal in refusals], [has_null] * 2, refusals)
            self.root.sql("ALTER TABLE t DROP CONSTRAINT IF EXISTS t_pkey")

    def test_of_two_migrations_that_add_one_key_one_succeeds(self):
        clients = [self.root.clone() for _ in range(2)]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for _ in range(20):
                self.root.sql("DROP TABLE IF EXISTS t; CREATE TABLE t (a INT); INSERT INTO t SELECT * FROM generate_series(1, 2000)")
                statements = [pool.submit(client.sql, "ALTER TABLE t ADD PRIMARY KEY (a)") for client in clients]
                [refusal] = filter(None, [statement.exception() for statement in statements])
                self.assertIn("has a PRIMARY KEY already", refusal.message)
                self.assertIn("a INT NOT NULL", self.root.rows("SHOW CREATE TABLE t")[0][1])

    def test_keys_that_fail_together_leave_the_columns_nullable(self):
        self.root.sql("CREATE TABLE t (a INT, b INT); INSERT INTO t SELECT least(i, 4999), 0 FROM generate_series(1, 5000) g(i)")
        clients = [self.root.clone() for _ in range(3)]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for _ in range(10):
                list(pool.map(lambda client, key: client.error("ALTER TABLE t ADD PRIMARY KEY (%s)" % key), clients, ("a", "a, b", "b, a")))
                self.assertNotIn("NOT NULL", self.root.rows("SHOW CREATE TABLE t")[0][1])

    def test_a_key_that_fails_takes_no_not_null_of_another_session_along(self):
        self.root.sql("CREATE TABLE t (a INT); INSERT INTO t SELECT least(i, 59999) FROM generate_series(1, 60000) g(i)")
        of_key, of_not_null = self.beside_a_scan("ALTER TABLE t ADD PRIMARY KEY (a)", "ALTER TABLE t ALTER a SET NOT NULL")
        self.assertIn("already exists", of_key)
        self.assertIsNone(of_not_null)
        self.assertIn("a INT NOT NULL", self.root.rows("SHOW CREATE TABLE t")[0][1])

    def test_a_killed_build_leaves_no_key(self):
        self.root.sql("CREATE TABLE t (a INT); INSERT INTO t SELECT least(i, 149999) FROM generate_series(1, 150000) g(i)")
        for _ in range(30):  # a build that ends first fails at the duplicate
            with concurrent.futures.ThreadPoolExecutor() as pool:
                refusal = pool.submit(self.root.clone().error, "ALTER TABLE t ADD PRIMARY KEY (a)")
                while not refusal.done():
                    for [job] in self.root.rows("SELECT job_id FROM system.jobs WHERE job_type = 'index' AND status = 'running'"):
                        with contextlib.suppress(SqlError):
                            self.root.sql("KILL JOB '%s'" % job)
            self.assertNotIn("PRIMARY KEY", self.root.rows("SHOW CREATE TABLE t")[0][1])
            if "was killed" in refusal.result().message:
                return
        self.fail("no build was killed")

    def test_a_key_waits_for_another_that_will_fail(self):
        self.root.sql("CREATE TABLE t (a INT NOT NULL, b INT NOT NULL); INSERT INTO t SELECT least(i, 99999), i FROM generate_series(1, 100000) g(i)")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            refusal = pool.submit(self.root.clone().error, "ALTER TABLE t ADD PRIMARY KEY (a)")
            until(lambda: self.root.rows("SELECT 1 FROM system.jobs WHERE job_type = 'index'"), "the first key is begun")
            self.root.sql("ALTER TABLE t ADD PRIMARY KEY (b)")
            self.assertIn("Unique", refusal.result().message)

    def test_the_waiting_job_of_a_dropped_index_does_not_build_another_of_that_name(self):
        root = self.enterContext(Server(GENEROUS + "[jobs]\nmax_concurrent = 1\n")).login()
        root.sql("CREATE TABLE large (a INT); INSERT INTO large SELECT * FROM generate_series(1, 150000); CREATE TABLE t (a INT); INSERT INTO t VALUES (1), (1)")
        jobs = lambda: len(root.rows("SELECT 1 FROM system.jobs WHERE job_type = 'index'"))
        for _ in range(20):
            with concurrent.futures.ThreadPoolExecutor() as pool:
                known = jobs()
                pool.submit(root.clone().sql, "CREATE INDEX ahead ON large (a); DROP INDEX ahead")
                until(lambda: jobs() > known, "the only worker is taken")
                first = pool.submit(root.clone().error, "CREATE UNIQUE INDEX u ON t (a)")
                until(lambda: jobs() > known + 1, "the job is there")
                root.sql("DROP INDEX IF EXISTS u")
                self.assertIn("Unique", root.error("CREATE UNIQUE INDEX u ON t (a)").message)
                if "dropped" in first.result().message:
                    return
        self.fail("the first job never waited")

    def test_a_new_type_and_a_check_that_it_breaks_do_not_both_succeed(self):
        changes = ("ALTER TABLE t ADD CHECK (length(d::text) <= 3)", "ALTER TABLE t ALTER d TYPE DECIMAL(9,4)")
        clients = [self.root.clone() for _ in changes]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for _ in range(60):
                self.root.sql("DROP TABLE IF EXISTS t; CREATE TABLE t (id INT PRIMARY KEY, d DECIMAL(5,1)); INSERT INTO t VALUES (1, 1.5)")
                statements = [pool.submit(client.sql, change) for client, change in zip(clients, changes)]
                self.assertTrue(any([statement.exception() for statement in statements]))

    def test_a_namespace_that_was_closed_meanwhile_takes_no_table_of_a_user(self):
        self.root.sql("CREATE NAMESPACE n; CREATE USER ann WITH PASSWORD 'pw-of-ann' ROLE user")
        creation = Transaction(self.server.login("ann", "pw-of-ann"))
        self.assertIsInstance(creation.run("CREATE USER TABLE n.t (id INT PRIMARY KEY)"), list)
        self.root.sql("ALTER NAMESPACE n SET OPTIONS (users_create_tables = false)")
        self.assertIn("changed by somebody else", creation.run("COMMIT"))

    def test_a_foreign_key_that_fails_late_leaves_no_index(self):
        self.root.sql("CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (id INT PRIMARY KEY, p INT);"
                      "INSERT INTO c (id) SELECT i FROM generate_series(1, 200000) g(i)")
        indexes = "SELECT indexname FROM pg_catalog.pg_indexes WHERE indexname = 'c_p_fkey'"
        with concurrent.futures.ThreadPoolExecutor() as pool:
            adding = pool.submit(self.root.clone().error, "ALTER TABLE c ADD FOREIGN KEY (p) REFERENCES p")
            until(lambda: self.root.rows(indexes), "the index is being built")
            self.root.sql("DROP TABLE p")
            adding.result()
        self.assertEqual(self.root.rows(indexes), [])

    def test_names_that_change_hands_in_other_ways(self):
        copy = "CREATE TABLE w2 (id INT PRIMARY KEY, a INT); INSERT INTO w2 SELECT id, a FROM w;"
        for i, (name, change) in enumerate((("w", "UPDATE w SET b = a WHERE id > 0; ALTER TABLE w DROP a; ALTER TABLE w RENAME b TO a"),
                                            ("v", copy + "CREATE OR REPLACE VIEW v AS SELECT a FROM w2"),
                                            ("w", copy + "DROP TABLE w; CREATE VIEW w AS SELECT a FROM w2"),
                                            ("v", copy + "DROP VIEW v; ALTER TABLE w2 RENAME TO v"))):
            self.root.sql("CREATE NAMESPACE n%d" % i)
            self.root.sql("CREATE TABLE w (id INT PRIMARY KEY, a INT, b INT); INSERT INTO w (id, a) VALUES (1, 10); CREATE VIEW v AS SELECT a FROM w", ns="n%d" % i)
            old = Transaction(self.root)
            self.root.sql(change, ns="n%d" % i)
            self.assertRegex(old.run("SELECT a FROM n%d.%s" % (i, name)), "replaced,? since")

    def test_an_insert_goes_on_after_a_truncate(self):
        self.root.sql("CREATE TABLE log (id INT PRIMARY KEY)")
        writer, late = Transaction(self.root), Transaction(self.root)
        self.root.sql("TRUNCATE log; INSERT INTO log VALUES (1)")
        self.assertIsInstance(writer.run("INSERT INTO log VALUES (2)", "COMMIT"), list)
        self.assertIsInstance(late.run("INSERT INTO log VALUES (1) ON CONFLICT DO NOTHING", "COMMIT"), str)
        self.assertEqual(self.root.rows("SELECT id FROM log"), [[1], [2]])

    def test_instances_that_start_together_all_get_their_unique_index(self):
        clients = [self.root.clone() for _ in range(6)]
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY, a INT); INSERT INTO t VALUES (1, 1)")
        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            for _ in range(30):
                list(pool.map(lambda client: client.sql("CREATE UNIQUE INDEX IF NOT EXISTS u ON t (a)"), clients))
                self.root.sql("DROP INDEX u")

    def test_a_transaction_goes_on_across_changes_that_replace_nothing(self):
        self.root.sql("CREATE TABLE w (id INT PRIMARY KEY, a INT, b INT); INSERT INTO w VALUES (1, 10, 20)")
        old = Transaction(self.root)
        self.root.sql("ALTER TABLE w ADD c INT; ALTER TABLE w DROP b; ALTER TABLE w RENAME a TO z; ALTER TABLE w RENAME TO v; CREATE TABLE n (id INT)")
        self.assertEqual(old.run("SELECT id, z, c FROM v"), [[1, 10, None]])
        self.assertEqual(old.run("INSERT INTO n VALUES (1)", "SELECT id FROM n"), [[1]])
        old.run("ROLLBACK")
        self.root.sql("CREATE TABLE w (id INT PRIMARY KEY, a INT); INSERT INTO w VALUES (1, 10)")
        for change in (SWAP_TABLE, SWAP_COLUMN, RELOAD):
            own = Transaction(self.root)
            self.assertEqual(own.run(*change.split("; "), "SELECT a FROM w"), [[10]])
            self.assertIsInstance(own.run("COMMIT"), list)


if __name__ == "__main__":
    unittest.main()
