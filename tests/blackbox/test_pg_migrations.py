"""DDL in transactions beside other writers, and sequences through crashes."""
import itertools
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from kalamdb import PASSWORD, Live
from pgwire import PgServer, PgTest, psycopg
from test_history import flush
from test_jobs import wait_for


class TestTransactionalDdl(PgTest):
    def setUp(self):
        self.root.sql("DROP NAMESPACE IF EXISTS m CASCADE; CREATE NAMESPACE m")
        self.db, self.other = self.session(database="m"), self.session(database="m")
        self.db.execute("CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE t (id int PRIMARY KEY, n int);"
                        "INSERT INTO p VALUES (1), (2), (3); INSERT INTO t VALUES (1, 1), (2, 2)")

    def begin(self, *statements):
        for sql in ("BEGIN", *statements):
            self.db.execute(sql)

    def assert_index_has_all_rows(self):
        by_index = "SELECT id, n FROM t WHERE n >= 0"
        self.assertIn("by_n", str(self.rows("EXPLAIN " + by_index)))
        self.assertEqual(sorted(self.rows(by_index)), sorted(self.rows("SELECT id, n FROM t")))

    def test_a_copy_that_found_no_rows_conflicts_with_a_row_that_arrives(self):
        for steps in (("ALTER TABLE z ADD m bigint", "UPDATE z SET m = n", "ALTER TABLE z DROP n", "ALTER TABLE z RENAME m TO n"),
                      ("ALTER TABLE z RENAME TO old", "CREATE TABLE z (id int PRIMARY KEY, n bigint)", "INSERT INTO z SELECT * FROM old", "DROP TABLE old")):
            self.db.execute("CREATE TABLE z (id int PRIMARY KEY, n int)")
            self.begin(*steps)
            self.other.execute("INSERT INTO z VALUES (2, 42)")
            self.assertEqual(self.state("COMMIT"), "40001")
            self.assertEqual(self.rows("SELECT * FROM z"), [(2, 42)])
            self.db.execute("DROP TABLE z")

    def test_a_copy_conflicts_with_another_table_that_takes_the_name(self):
        self.begin("CREATE TABLE copy (id int PRIMARY KEY)", "INSERT INTO copy SELECT id FROM t")
        self.other.execute("ALTER TABLE t RENAME TO old; ALTER TABLE p RENAME TO t")
        self.db.execute("DROP TABLE t; ALTER TABLE copy RENAME TO t")
        self.assertEqual(self.state("COMMIT"), "40001")
        self.assertEqual(self.rows("SELECT id FROM t"), [(1,), (2,), (3,)])

    def test_a_copy_conflicts_with_another_column_that_takes_the_name(self):
        self.db.execute("ALTER TABLE t ADD m int DEFAULT 7")
        self.begin("INSERT INTO p SELECT n + 10 FROM t")
        self.other.execute("ALTER TABLE t RENAME n TO old; ALTER TABLE t RENAME m TO n")
        self.db.execute("ALTER TABLE t DROP n")
        self.assertEqual(self.state("COMMIT"), "40001")

    def test_an_insert_that_moves_to_a_worker_leaves_no_gap_in_its_sequences(self):
        self.db.execute("CREATE TABLE s (id serial PRIMARY KEY, n bigserial, v text); CREATE INDEX ON s (lower(v)); SELECT nextval('s_n_seq')")
        insert = "INSERT INTO s (v) VALUES ('x')"
        for _ in range(20):
            self.db.execute(insert + " RETURNING id::text")
            self.begin(insert, "COMMIT")
            self.db.execute("INSERT INTO s (v) VALUES (%s) RETURNING id", ["x"])
            self.root.sql("BEGIN; %s; %s; COMMIT" % (insert, insert), ns="m")
            self.root.sql("BEGIN; %s; %s, ('y'); COMMIT" % (insert, insert), ns="m")
        self.assertEqual(self.rows("SELECT id, n FROM s ORDER BY id"), [(i, i + 1) for i in range(1, 161)])

    def test_an_error_names_its_constraint(self):
        self.db.execute("CREATE TABLE c (id int PRIMARY KEY, mail text NOT NULL UNIQUE, n int CHECK (n > 0), p int REFERENCES p);"
                        "INSERT INTO c VALUES (1, 'a', 1, 1)")
        for sql, wanted in (
                ("INSERT INTO c VALUES (1, 'b')", {"constraint_name": "c_pkey", "message_detail": "Key (id)=(1) already exists."}),
                ("INSERT INTO c VALUES (2, 'b'), (2, 'c')", {"constraint_name": "c_pkey"}),
                ("INSERT INTO c VALUES (2, 'a')", {"constraint_name": "c_mail_key", "schema_name": "m", "table_name": "c",
                                                   "message_detail": "Key (mail)=(a) already exists."}),
                ("INSERT INTO c VALUES (2)", {"column_name": "mail"}),
                ("UPDATE c SET mail = NULL", {"column_name": "mail"}),
                ("UPDATE c SET n = 0 WHERE id = 1", {"constraint_name": "c_n_check", "table_name": "c"}),
                ("UPDATE c SET p = 9", {"constraint_name": "c_p_fkey"}),
                ("DELETE FROM p", {"constraint_name": "c_p_fkey"})):
            for in_transaction in (False, True):
                with self.subTest(sql=sql, in_transaction=in_transaction), self.assertRaises(psycopg.IntegrityError) as caught:
                    self.begin(sql, "COMMIT") if in_transaction else self.db.execute(sql)
                self.db.execute("ROLLBACK")
                self.assertEqual({field: getattr(caught.exception.diag, field) for field in wanted}, wanted, sql)

    def test_a_duplicate_that_commit_finds_names_its_constraint(self):
        self.begin("INSERT INTO t VALUES (3, 3)")
        self.other.execute("INSERT INTO t VALUES (3, 4)")
        with self.assertRaises(psycopg.IntegrityError) as caught:
            self.db.execute("COMMIT")
        self.assertEqual(caught.exception.diag.constraint_name, "t_pkey")

    def test_the_catalog_leaves_out_the_index_that_a_foreign_key_has_made(self):
        self.db.execute("CREATE TABLE c (id int PRIMARY KEY, a int REFERENCES p, b int); CREATE INDEX by_b ON c (b);"
                        "ALTER TABLE c ADD FOREIGN KEY (b) REFERENCES p")
        self.assertEqual(self.rows("SELECT indexname FROM pg_indexes WHERE schemaname = 'm' AND tablename = 'c' ORDER BY 1"), [("by_b",), ("c_pkey",)])

    def test_nobody_else_sees_it_before_commit(self):
        names = "SELECT relname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = 'fresh' ORDER BY 1"
        for end in ("ROLLBACK", "COMMIT"):
            self.begin("CREATE SCHEMA fresh", "CREATE TYPE fresh.mood AS ENUM ('calm')", "CREATE TABLE fresh.a (id serial, m fresh.mood)",
                       "INSERT INTO fresh.a (m) VALUES ('calm')", "CREATE INDEX i ON fresh.a (m)", "CREATE VIEW fresh.v AS SELECT * FROM fresh.a")
            self.assertEqual(self.value("SELECT id FROM fresh.v WHERE m = 'calm'"), 1)
            self.assertEqual(self.rows(names), [("a",), ("a_id_seq",), ("i",), ("v",)])
            self.assertEqual(self.other.execute(names).fetchall(), [])
            self.db.execute(end)
        self.assertEqual(self.value("SELECT id FROM fresh.v WHERE m = 'calm'"), 1)
        self.begin("INSERT INTO fresh.a DEFAULT VALUES", "DROP SCHEMA fresh CASCADE", "COMMIT")
        self.assertEqual(self.rows(names), [])

    def test_a_rule_fails_on_what_others_wrote_meanwhile(self):
        for rule, value, state in (("ADD UNIQUE (n)", "1", "23505"), ("ADD CHECK (n > 0)", "0", "23514"), ("ALTER n SET NOT NULL", "NULL", "23502"),
                                   ("ADD FOREIGN KEY (n) REFERENCES p", "9", "23503")):
            self.begin("INSERT INTO p VALUES (4)", "ALTER TABLE t " + rule)
            self.other.execute("INSERT INTO t VALUES (3, %s)" % value)
            self.assertEqual(self.state("COMMIT"), state, rule)
            self.assertEqual(self.value("SELECT count(*) FROM p"), 3)
            self.other.execute("DELETE FROM t WHERE id = 3")

    def test_no_rule_is_tried_on_rows_that_others_keep_by_now(self):
        ann, bob = self.session("ann", "m"), self.session("bob", "m")
        for i, rule in enumerate(("UNIQUE (v)", "CHECK (v <> 'secret')")):
            ann.execute("CREATE TABLE own%d (id int PRIMARY KEY, v text) WITH (TYPE = 'USER')" % i)
            ann.execute("BEGIN; ALTER TABLE own%d ADD %s" % (i, rule))
            bob.execute("INSERT INTO own%d VALUES (1, 'secret'), (2, 'secret')" % i)
            self.assertEqual(self.state("COMMIT", db=ann), "42501")

    def test_a_migration_loses_no_write_of_others(self):
        for write, steps in (
                ("INSERT INTO t VALUES (3, 3)", "ALTER TABLE t ADD x int; UPDATE t SET x = n; ALTER TABLE t DROP n"),
                ("UPDATE t SET x = 9", "CREATE TABLE c (id int PRIMARY KEY, x int); INSERT INTO c SELECT id, x FROM t; DROP TABLE t")):
            self.begin(steps)
            self.other.execute(write)
            self.assertEqual(self.state("COMMIT"), "40001")
            self.begin(steps, "COMMIT")
        self.assertEqual(self.rows("SELECT * FROM c ORDER BY id"), [(1, 9), (2, 9), (3, 9)])

    def test_a_table_that_had_to_be_empty_stays_so(self):
        self.db.execute("DELETE FROM t")
        self.begin("ALTER TABLE t ADD u uuid DEFAULT gen_random_uuid()")
        self.other.execute("INSERT INTO t VALUES (3, 3)")
        self.assertEqual(self.state("COMMIT"), "40001")

    def test_a_savepoint_before_ddl_can_only_be_released(self):
        self.begin("SAVEPOINT a", "SAVEPOINT b", "ALTER TABLE t ADD x int", "RELEASE b")
        self.assertEqual(self.state("ROLLBACK TO a"), "0A000")

    def test_a_reference_fails_on_a_row_that_went_meanwhile(self):
        self.begin("ALTER TABLE t ADD x int", "UPDATE t SET x = 1", "ALTER TABLE t ADD FOREIGN KEY (n) REFERENCES p")
        self.other.execute("DELETE FROM p WHERE id = 2")
        self.assertEqual(self.state("COMMIT"), "23503")

    def test_an_index_has_cold_rows_own_rows_and_those_of_others(self):
        self.db.execute("INSERT INTO t VALUES (3, 1), (4, 1)")
        self.root.sql("STORAGE FLUSH TABLE m.t")
        wait_for(lambda: not self.root.rows("SELECT 1 FROM system.jobs WHERE job_type = 'flush' AND finished_at IS NULL"))
        self.begin("UPDATE t SET n = 3 WHERE id = 3", "DELETE FROM t WHERE id = 4", "INSERT INTO t VALUES (5, 5)",
                   "CREATE UNIQUE INDEX by_n ON t (n)", "INSERT INTO t VALUES (6, 6)")
        self.assertEqual(self.value("SELECT id FROM t WHERE n = 2"), 2)
        self.other.execute("INSERT INTO t VALUES (7, 7); UPDATE t SET n = 8 WHERE id = 2")
        self.db.execute("COMMIT")
        self.assert_index_has_all_rows()

    def test_own_rows_stay_in_each_index_that_the_transaction_makes(self):
        self.begin("INSERT INTO t VALUES (5, 5)", "CREATE UNIQUE INDEX by_n ON t (n)", "CREATE UNIQUE INDEX by_sum ON t ((id + n))")
        self.assertEqual(self.rows("SELECT id FROM t WHERE n = 5"), [(5,)])
        self.assertEqual(self.rows("SELECT id FROM t WHERE id + n = 10"), [(5,)])
        self.db.execute("SAVEPOINT s")
        for row in ("6, 5", "7, 3"):
            self.assertEqual(self.state("INSERT INTO t VALUES (%s)" % row), "23505")
            self.db.execute("ROLLBACK TO s")
        self.db.execute("COMMIT")
        self.assert_index_has_all_rows()

    def test_an_index_misses_no_row_beside_a_stream_of_writes(self):
        self.db.execute("INSERT INTO t SELECT n, n FROM generate_series(3, 500) n")
        ids = itertools.count(1000)

        def write(done):
            for _ in range(40):
                if not done.is_set():
                    self.other.execute("INSERT INTO t VALUES (%s, 1)", [next(ids)])

        for _ in range(8):
            done = threading.Event()
            with ThreadPoolExecutor() as pool:
                writer = pool.submit(write, done)
                while not done.is_set():
                    try:
                        self.begin("DROP INDEX IF EXISTS by_n", "CREATE INDEX by_n ON t (n)", "COMMIT")
                        done.set()
                    except psycopg.errors.SerializationFailure:
                        pass
                writer.result()
            self.assert_index_has_all_rows()

    def test_earlier_transactions_neither_read_nor_pass_a_new_index(self):
        for first, last in (("SELECT * FROM p", "SELECT id FROM t WHERE n = 1"), ("INSERT INTO t VALUES (3, 1)", "COMMIT"),
                            ("INSERT INTO t VALUES (3, 1)", "ALTER TABLE t ADD x int")):
            self.begin(first)
            self.other.execute("BEGIN; CREATE UNIQUE INDEX by_n ON t (n); COMMIT")
            self.assertEqual(self.state(last), "40001", last)
            self.db.execute("ROLLBACK")
            self.db.execute("DROP INDEX by_n")

    def test_ddl_that_does_not_fit_that_of_others_is_a_conflict(self):
        self.db.execute("CREATE TYPE mood AS ENUM ('calm'); CREATE SEQUENCE s")
        for mine, theirs in (("DROP TYPE mood", "CREATE TABLE a (m mood)"), ("ALTER TYPE mood ADD VALUE 'x'", "CREATE TABLE b (m mood)"),
                             ("CREATE TABLE c (m mood)", "ALTER TYPE mood ADD VALUE 'y'"), ("CREATE VIEW d AS SELECT 1", "CREATE TABLE d (n int)"),
                             ("DROP SEQUENCE s", "CREATE TABLE e (n int DEFAULT nextval('s'))"),
                             ("CREATE TABLE f (n int DEFAULT nextval('s'))", "ALTER SEQUENCE s RESTART"),
                             ("TRUNCATE p", "CREATE TABLE g (n int REFERENCES p)"), ("DROP SCHEMA m CASCADE", "CREATE TABLE h (n int)")):
            self.begin(mine)
            self.other.execute(theirs)
            self.assertEqual(self.state("COMMIT"), "40001", mine)

    def test_live_queries_hear_of_truncate_at_commit(self):
        live = Live(self.server, self.root.token)
        self.addCleanup(live.close)
        watched = live.subscribe("SELECT * FROM m.t")
        self.begin("TRUNCATE t", "ROLLBACK")
        self.begin("INSERT INTO t VALUES (3, 3)", "TRUNCATE t", "INSERT INTO t VALUES (4, 4)", "TRUNCATE t", "INSERT INTO t VALUES (5, 5)", "COMMIT")
        self.assertEqual([(kind, row["id"]) for kind, row in watched.changes(3)], [("delete", 1), ("delete", 2), ("insert", 5)])
        self.assertEqual(self.rows("SELECT id FROM t"), [(5,)])

    def test_a_policy_that_was_made_meanwhile_keeps_what_it_looks_into(self):
        for change in ("DROP TABLE p", "ALTER TABLE p RENAME id TO k", "TRUNCATE p; ALTER TABLE p ADD n int"):
            self.begin(change)
            self.other.execute("CREATE POLICY known ON t USING (EXISTS (SELECT 1 FROM p WHERE id = n))")
            self.assertEqual(self.state("COMMIT"), "40001", change)
            self.other.execute("DROP POLICY known ON t")

    def test_policies_look_into_the_tables_of_a_transaction_only_within_it(self):
        ann = self.session("ann", database="m")
        self.db.execute("ALTER TABLE t ADD CHECK (n < 10); CREATE POLICY known ON t USING (n IN (SELECT id FROM p))")
        ids, as_ann = "SELECT id FROM t ORDER BY id", "EXECUTE AS USER 'ann' (SELECT id FROM t ORDER BY id)"
        self.begin("TRUNCATE p")
        self.assertEqual(self.state("UPDATE t SET n = 10 WHERE id = 1"), "23514")
        self.db.execute("ROLLBACK")
        self.assertEqual(ann.execute(ids).fetchall(), [(1,), (2,)])
        self.begin("TRUNCATE p", "ALTER TABLE p ADD more int", "INSERT INTO p VALUES (2)")
        self.assertEqual((self.rows(as_ann), ann.execute(ids).fetchall()), ([(2,)], [(1,), (2,)]))
        self.db.execute("COMMIT")
        self.db.execute("TRUNCATE p; INSERT INTO p VALUES (1)")
        self.assertEqual(ann.execute(ids).fetchall(), [(1,)])

    def test_live_queries_hear_of_what_is_altered_along_with_truncate(self):
        self.db.execute("ALTER TABLE t ADD v text, ADD other text, SET ACCESS LEVEL PUBLIC")
        live = Live(self.server, self.server.login("ann").token)
        self.addCleanup(live.close)
        some, whole, lost = (live.subscribe("SELECT %s FROM m.t" % columns) for columns in ("id, v", "*", "n"))
        self.begin("TRUNCATE t", "ALTER TABLE t DROP n", "INSERT INTO t VALUES (3, 'asked for', 'not')", "COMMIT")
        self.assertEqual([(kind, row["id"], row.get("v")) for kind, row in some.changes(3)],
                         [("delete", 1, None), ("delete", 2, None), ("insert", 3, "asked for")])
        self.assertEqual((whole.next()["type"], lost.next()["code"]), ("schema_change", "SUBSCRIPTION_FAILED"))
        self.begin("TRUNCATE t", "ALTER TABLE t SET ACCESS LEVEL PRIVATE", "INSERT INTO t VALUES (4, 'secret')", "COMMIT")
        self.assertEqual(some.next().get("code"), "UNAUTHORIZED")

    def test_a_flush_is_no_write_that_a_transaction_would_miss(self):
        self.db.execute("ALTER TABLE t ADD copy int")
        self.begin("INSERT INTO t VALUES (3, 3)", "ALTER TABLE t DROP n")
        flush(self.root, "m.t")
        self.db.execute("COMMIT")
        self.assertEqual(self.rows("SELECT * FROM t"), [(1, None), (2, None), (3, None)])

    def test_restart_is_rolled_back_and_counting_is_not(self):
        self.db.execute('CREATE TABLE "order" (id smallserial PRIMARY KEY)')
        insert = 'INSERT INTO "order" DEFAULT VALUES RETURNING id'
        self.begin(insert, 'TRUNCATE "order" RESTART IDENTITY')
        self.assertEqual(self.value(insert), 1)
        self.db.execute("ROLLBACK")
        self.assertEqual(self.value(insert), 2)
        self.assertEqual(self.value("SELECT nextval('order_id_seq'::regclass)"), 3)
        self.assertEqual(self.value('SELECT pg_typeof(id) FROM "order"'), "smallint")

    def test_a_sequence_counts_only_in_committed_steps(self):
        self.db.execute("CREATE TABLE b (id bigserial PRIMARY KEY); INSERT INTO b DEFAULT VALUES")
        insert = "INSERT INTO b DEFAULT VALUES RETURNING id"
        self.assertEqual(self.value(insert), 2)
        for step in (-1, 2 ** 63 - 3):
            for take in (insert, "SELECT nextval('b_id_seq')", "SELECT DISTINCT nextval('b_id_seq') FROM generate_series(1, 1)"):
                self.begin("ALTER SEQUENCE b_id_seq INCREMENT %d" % step)
                with self.assertRaisesRegex(psycopg.Error, "another INCREMENT"):
                    self.db.execute(take)
                self.db.execute("ROLLBACK")
        self.begin("ALTER SEQUENCE b_id_seq INCREMENT 10 RESTART 100", insert)
        self.assertEqual(self.value(insert), 110)
        self.db.execute("ROLLBACK")
        self.assertEqual(self.value(insert), 3)
        # The transaction's copy of the table keeps the former step.
        self.db.execute("ALTER SEQUENCE b_id_seq INCREMENT 1000")
        self.begin("ALTER TABLE b ADD n int")
        self.other.execute("ALTER SEQUENCE b_id_seq INCREMENT 1")
        self.assertEqual(self.state(insert), "40001")
        self.db.execute("ROLLBACK")
        self.assertEqual(self.value(insert), 4)
        self.begin("ALTER SEQUENCE b_id_seq MAXVALUE 1000")
        self.other.execute("ALTER SEQUENCE b_id_seq INCREMENT 2")
        self.assertEqual(self.state("SELECT nextval('b_id_seq')"), "40001")

    def test_a_sequence_stays_within_its_committed_bounds(self):
        self.db.execute("CREATE TABLE i (id int GENERATED BY DEFAULT AS IDENTITY PRIMARY KEY)")
        insert, widen = "INSERT INTO i DEFAULT VALUES RETURNING id", "ALTER TABLE i ALTER id TYPE bigint"
        far = "SELECT setval('i_id_seq', 3000000000)"

        def refused(sql):
            with self.assertRaisesRegex(psycopg.Error, "committed bounds"):
                self.db.execute(sql)
            self.db.execute("ROLLBACK")

        self.begin(widen)
        refused(far)
        self.begin("ALTER SEQUENCE i_id_seq MINVALUE -9")
        refused("SELECT setval('i_id_seq', -5)")
        self.begin(widen, "ALTER SEQUENCE i_id_seq RESTART", far, insert, "ROLLBACK")
        self.assertEqual(self.value(insert), 1)
        self.begin(widen, "SELECT setval('i_id_seq', 2147483646)", insert)
        refused(insert)
        self.db.execute(widen)
        self.assertEqual(self.value(insert), 2 ** 31)

    def test_a_varchar_keeps_its_length(self):
        self.db.execute("ALTER TABLE t ADD v varchar(3) DEFAULT 'äöü'")
        for sql in ("INSERT INTO t VALUES (3, 3, 'four')", "UPDATE t SET v = v || 'x' WHERE id = 1", "UPDATE t SET v = 'four'",
                    "INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET v = 'four'", "ALTER TABLE t ALTER v TYPE varchar(2)",
                    "ALTER TABLE t ADD w varchar(1) DEFAULT 'two'"):
            self.assertEqual(self.state(sql), "22001", sql)
        for cuts in ("ALTER TABLE t ADD w text DEFAULT 'two'::varchar(1)", "ALTER TABLE t ALTER v TYPE text USING v::varchar(1)"):
            self.assertEqual(self.state(cuts), "0A000", cuts)
        self.db.execute("ALTER TABLE t ALTER v TYPE varchar(4) USING v::varchar(4)")
        self.begin("ALTER TABLE t ALTER v TYPE varchar(3)")
        self.other.execute("UPDATE t SET v = 'four'")
        self.assertEqual(self.state("COMMIT"), "22001")
        self.assertIn("character varying(4)", self.server.psql("-c", "\\d m.t"))

    def test_a_column_of_a_domain_has_the_base_type_as_postgresql_reads_it(self):
        self.db.execute("CREATE DOMAIN code AS varchar(3); CREATE DOMAIN ratio AS float")
        self.db.execute("CREATE TABLE d (id int PRIMARY KEY, c code, r ratio); ALTER TABLE d ADD later code")
        for column in ("c", "later"):
            self.assertEqual(self.state("INSERT INTO d (id, %s) VALUES (1, 'four')" % column), "22001")
        self.assertEqual(self.value("INSERT INTO d VALUES (1, 'one', 0.1234567890123) RETURNING r"), 0.1234567890123)

    def test_show_create_table_makes_sequences_and_comments_again(self):
        self.db.execute("CREATE TABLE a (id serial PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY (START 7)); COMMENT ON COLUMN a.n IS 'it''s'")
        text = self.root.rows("SHOW CREATE TABLE m.a")[0][-1]
        self.root.sql("DROP TABLE m.a; " + text)
        self.assertEqual(self.root.rows("SHOW CREATE TABLE m.a")[0][-1], text)
        self.assertEqual(self.rows("INSERT INTO a DEFAULT VALUES RETURNING id, n"), [(1, 7)])


class TestMeanings(PgTest):
    """Views, constraints and types keep the meaning that they have in PostgreSQL."""

    def test_a_rename_changes_only_the_references_to_the_column(self):
        self.db.execute("""CREATE TABLE renamed (id int PRIMARY KEY, date date, month int,
                           CHECK (extract(month FROM date) <= 6 AND renamed.month > 0 AND CAST(date AS date) > '2000-01-01'))""")
        self.db.execute("ALTER TABLE renamed RENAME month TO day; ALTER TABLE renamed RENAME date TO born")
        self.db.execute("INSERT INTO renamed VALUES (1, '2020-01-20', 1)")
        self.assertEqual(self.state("INSERT INTO renamed VALUES (2, '2020-12-01', 1)"), "23514")
        self.assertEqual(self.state("INSERT INTO renamed VALUES (2, '2020-01-01', 0)"), "23514")

    def test_a_whole_object_may_be_written_with_its_key(self):
        self.db.execute("CREATE TABLE objects (id INT PRIMARY KEY, mail TEXT UNIQUE, n INT); INSERT INTO objects VALUES (1, 'a', 0)")
        upsert = "INSERT INTO objects VALUES (%s, 'a', 0) ON CONFLICT ({}) DO UPDATE SET id = excluded.id, n = objects.n + 1"
        for sql in ("UPDATE objects SET id = %s, n = n + 1 WHERE id = 1", "UPDATE objects SET id = %s, n = n + 1 WHERE mail LIKE 'a'",
                    "UPDATE objects SET id = o.id, n = n + 1 FROM (SELECT %s::int AS id) o", upsert.format("mail")):
            self.assertEqual(self.db.execute(sql, [1]).rowcount, 1, sql)
            with self.assertRaisesRegex(psycopg.Error, "cannot modify primary key column 'id'"):
                self.db.execute(sql, [2])
        self.db.execute(upsert.format("id"), [1])
        self.assertEqual(self.rows("SELECT * FROM objects"), [(1, "a", 5)])

    def test_a_numeric_of_more_digits_than_there_are_gets_the_most(self):
        self.assertEqual(self.value("SELECT round(1.25::float8::numeric(1000, 15), 1)::text"), "1.3")
        self.assertEqual(self.state("SELECT 1e30::numeric(1000, 15)"), "22003")

    def test_a_parameter_beside_a_computed_value_has_its_type(self):
        self.db.execute("CREATE TABLE computed (n INT, price NUMERIC(8, 2), at TIMESTAMPTZ)")
        for value, oid in {"extract(year FROM max(at))": 701, "date_trunc('day', max(at))": 1184, "round(max(n), 0)": 1700, "round(max(price), 1)": 1700,
                           "floor(max(n::float8))": 701, "avg(n)": 1700, "sum(n * price)": 1700, "coalesce(max(n), 0.5::float8)": 701,
                           "date_trunc('day', max(at::date))": 1184, "coalesce(max(price), 0.0)": 1700, "max(n) * 0.5": 1700, "0.5": 701, "sum(n)": 20, "sum(price)": 1700,
                           "max(at::date) + max(at::time)": 1114, "max(at::date) + interval '1 hour'": 1114, "max(at::date) + 1": 1082,
                           "coalesce(max(at::date), max(at))": 1184, "max(at::date) - min(at::date)": 23, "max(n) ^ 2": 701, "max(n) || 'x'": 25,
                           "CASE WHEN true THEN max(price) ELSE 0 END": 1700}.items():
            self.db.pgconn.prepare(b"", b"SELECT 1 FROM computed HAVING %s = $1" % value.encode())
            self.assertEqual(self.db.pgconn.describe_prepared(b"").param_type(0), oid, value)

    def test_a_parameter_beside_a_written_fraction_is_exact_where_the_place_is(self):
        self.db.execute("CREATE TABLE exact (n BIGINT, price NUMERIC(8, 2), x FLOAT8)")
        for sql, oid in {"UPDATE exact SET price = greatest($1, 0.0)": 1700, "UPDATE exact SET n = coalesce($1, 0.0)": 1700,
                         "SELECT 1 FROM exact WHERE price = $1 + 0.1": 1700, "SELECT 1 FROM exact WHERE x = $1 * 1.5": 701}.items():
            self.db.pgconn.prepare(b"", sql.encode())
            self.assertEqual(self.db.pgconn.describe_prepared(b"").param_type(0), oid, sql)

    def test_a_parameter_that_is_joined_with_json_is_json(self):
        self.db.execute("CREATE TABLE documents (name TEXT, meta JSONB)")
        for value, oid in {"meta || $1": 3802, "$1 || meta": 3802, "(meta -> 'a') || $1": 3802, "'[]'::jsonb || $1": 3802,
                           "(meta ->> 'a') || $1": 25, "(meta #>> '{a}') || $1": 25, "name || meta || $1": 25, "meta || name || $1": 25}.items():
            self.db.pgconn.prepare(b"", b"SELECT %s FROM documents" % value.encode())
            self.assertEqual(self.db.pgconn.describe_prepared(b"").param_type(0), oid, value)

    def test_a_default_may_have_a_precision(self):
        self.db.execute("CREATE TABLE stamped (id INT PRIMARY KEY, at TIMESTAMP(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3), later TIMESTAMP)")
        self.db.execute("ALTER TABLE stamped ALTER COLUMN later SET DEFAULT current_timestamp(6)")
        self.assertEqual(self.value("INSERT INTO stamped (id) VALUES (1) RETURNING at = later"), True)

    def test_an_output_keeps_the_spelling_of_the_column_that_names_it(self):
        self.db.execute('CREATE TABLE spelled (id INT PRIMARY KEY, "roomId" INT, "Meta" JSONB)')
        items = 'spelled."roomId"::text, CASE WHEN id = 1 THEN 0 ELSE "roomId" END, "Meta"[0], roomId::text, CASE WHEN id = 1 THEN "roomId" END'
        for sql in ("SELECT %s FROM spelled", "INSERT INTO spelled VALUES (1, 2) RETURNING %s"):
            self.assertEqual([column.name for column in self.db.execute(sql % items).description], ["roomId", "roomId", "Meta", "roomid", "case"])

    def test_float_has_64_bits(self):
        self.db.execute("""CREATE TABLE prices (p numeric(10, 2), x float8 CHECK (x::float <= 0.1));
                           INSERT INTO prices VALUES (1234567.89, 0.1);
                           CREATE VIEW floats AS SELECT p::float AS a, CAST(p AS float) + q.float AS b FROM prices, (SELECT 0 AS float) q""")
        self.assertEqual(self.rows("SELECT * FROM floats"), [(1234567.89, 1234567.89)])

    def test_a_parameter_beside_a_column_of_a_view_has_its_type(self):
        self.db.execute("""CREATE TABLE typed (id bigint, at date); CREATE VIEW inner_view AS SELECT * FROM typed;
                           CREATE VIEW outer_view (a, b) AS SELECT at, id FROM inner_view""")
        self.db.pgconn.prepare(b"", b"SELECT * FROM outer_view v WHERE a = $1 AND v.b = $2")
        described = self.db.pgconn.describe_prepared(b"")
        self.assertEqual([described.param_type(i) for i in range(2)], [1082, 20])

    def test_the_bits_of_a_float_choose_its_type(self):
        for bits, kept in ((24, 16777216), (25, 16777217), (53, 16777217)):
            self.db.execute("""CREATE DOMAIN float_{0} AS float({0}); CREATE TABLE bits_{0} (plain float({0}), named float_{0}, n int);
                               INSERT INTO bits_{0} VALUES (16777217, 16777217, 16777217);
                               CREATE VIEW casts_{0} AS SELECT plain::int AS a, named::int AS b, n::float ( {0} )::int AS c, CAST(n AS float({0}))::int AS d FROM bits_{0}"""
                            .format(bits))
            self.assertEqual(self.rows("SELECT * FROM casts_%d" % bits), [(kept,) * 4], bits)

    def test_a_drop_that_is_not_committed_hinders_no_other(self):
        self.db.execute("CREATE TABLE doomed (n int)")
        hesitant = self.session()
        hesitant.execute("BEGIN; DROP TABLE doomed")
        self.db.execute("DROP TABLE doomed; CREATE TABLE doomed (m int)")
        self.assertEqual(self.state("COMMIT", db=hesitant), "40001")
        self.assertEqual(self.rows("SELECT m FROM doomed"), [])

    def test_the_columns_of_a_view_have_postgresql_s_names(self):
        self.db.execute("CREATE TABLE amounts (n int); INSERT INTO amounts VALUES (3); CREATE VIEW totals AS SELECT n, count(*), sum(n) FROM amounts GROUP BY n")
        self.assertEqual(self.rows("SELECT n, count, sum FROM totals"), [(3, 1, 3)])

    def test_a_timestamp_beside_one_with_a_zone_gets_that_zone(self):
        self.db.execute("CREATE TABLE instants (plain timestamp, zoned timestamptz); INSERT INTO instants VALUES (NULL, '2024-01-01 12:00+00')")
        for query in ("SELECT coalesce(plain, zoned) AS at FROM instants", "SELECT plain AS at FROM instants UNION ALL SELECT zoned FROM instants"):
            self.assertEqual(self.value("SELECT to_char(at AT TIME ZONE 'Asia/Tokyo', 'HH24') FROM (%s) q WHERE at IS NOT NULL" % query), "21")

    def test_a_transaction_of_a_user_destroys_no_row_that_another_has_written_meanwhile(self):
        ann, bob = self.session("ann"), self.session("bob")
        for i, change in enumerate(("DROP TABLE %s", "ALTER TABLE %s DROP v")):
            name = "of_ann_%d" % i
            ann.execute("CREATE USER TABLE %s (id int PRIMARY KEY, v text)" % name)
            ann.execute("BEGIN")
            ann.execute(change % name)
            bob.execute("INSERT INTO %s VALUES (1, 'kept')" % name)
            self.assertEqual(self.state("COMMIT", db=ann), "42501")
            self.assertEqual(bob.execute("SELECT v FROM " + name).fetchall(), [("kept",)])

    def test_a_user_drops_a_table_that_refers_to_one_with_rows_of_others(self):
        ann, bob = self.session("ann"), self.session("bob")
        ann.execute("CREATE USER TABLE parents (id int PRIMARY KEY); CREATE USER TABLE children (id int PRIMARY KEY, parent int REFERENCES parents)")
        bob.execute("INSERT INTO parents VALUES (1)")
        ann.execute("BEGIN; DROP TABLE children; COMMIT")
        self.assertEqual(self.state("SELECT * FROM children"), "42P01")

    def test_a_user_moves_the_sequence_of_a_table_only_while_nobody_else_has_rows(self):
        ann, bob = self.session("ann"), self.session("bob")
        ann.execute("CREATE TABLE tickets (id BIGSERIAL PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
        ann.execute("SELECT setval('tickets_id_seq', 5)")
        self.assertEqual(bob.execute("INSERT INTO tickets (v) VALUES ('a') RETURNING id").fetchall(), [(6,)])
        self.assertEqual(self.state("SELECT setval('tickets_id_seq', 1)", db=ann), "42501")
        ann.execute("BEGIN; SAVEPOINT a")
        self.assertEqual(self.state("ALTER SEQUENCE tickets_id_seq RESTART 100", db=ann), "42501")
        self.assertEqual(self.state("ROLLBACK TO a", db=ann), "0A000")
        ann.execute("COMMIT")
        self.assertEqual(self.value("SELECT nextval('tickets_id_seq')"), 7)

    def test_no_label_takes_a_table_beyond_the_bound_of_its_rules(self):
        ann = self.session("ann")
        self.db.execute("CREATE TYPE shade AS ENUM ('x')")
        checks = ", ".join(["CHECK (t <> '%s')" % ("y" * 16360)] * 4)
        ann.execute("CREATE USER TABLE filled (id int PRIMARY KEY, t text, s shade, %s)" % checks)
        add = "ALTER TYPE shade ADD VALUE '%s'; ALTER TYPE shade ADD VALUE '%s'" % ("a" * 60, "b" * 60)
        with self.assertRaisesRegex(psycopg.Error, r"\.filled: .* 65536 bytes together"):
            self.db.execute(add)
        self.assertEqual(self.state("INSERT INTO filled VALUES (1, 't', '%s')" % ("b" * 60), db=ann), "23514")
        ann.execute("ALTER TABLE filled DROP CONSTRAINT filled_t_check")
        self.db.execute(add)

    def test_a_check_names_the_function_that_it_cannot_have(self):
        self.db.execute("CREATE TABLE hashed (v text)")
        for sql in ("CREATE TABLE unmade (v text CHECK (md5(v) <> ''))", "ALTER TABLE hashed ADD CHECK (md5(v) <> '')"):
            with self.assertRaisesRegex(psycopg.Error, "analytical engine: function md5") as raised:
                self.db.execute(sql)
            self.assertNotIn("no longer valid", str(raised.exception))

    def test_every_list_of_a_definition_is_bounded(self):
        for sql, item in (("CREATE INDEX ON nope (%s)", "c%d"), ("CREATE TABLE wide (%s)", "c%d int"), ("CREATE VIEW wide (%s) AS SELECT 1", "c%d"),
                          ("ALTER TABLE nope ADD FOREIGN KEY (a) REFERENCES nope (%s)", "c%d"), ("ALTER NAMESPACE nope SET OPTIONS (%s)", "o%d = 1")):
            self.assertIn("A list may have 2000 items", self.root.error(sql % ", ".join(item % i for i in range(2001))).message, sql)
        self.root.sql("CREATE TABLE wide (%s, UNIQUE (c0))" % ", ".join("c%d int" % i for i in range(1600)))

    def test_a_type_that_is_not_supported_says_so(self):
        self.assertEqual(self.state("SELECT 1::money"), "0A000")

    def test_an_index_that_cannot_be_built_names_the_reason(self):
        self.db.execute("CREATE TABLE twice (n int); INSERT INTO twice VALUES (1), (1)")
        self.assertEqual(self.state("CREATE UNIQUE INDEX ON twice (n)"), "23505")
        self.assertEqual(self.state("CREATE INDEX ON twice ((1 / (n - 1)))"), "22012")


class TestOwners(PgTest):
    """What creating a table, sequence or type allows, and to whom."""

    def account(self, name, role):
        self.root.sql("CREATE USER %s WITH PASSWORD '%s' ROLE %s" % (name, PASSWORD, role))
        return self.session(name)

    def test_execute_as_lends_no_right_of_an_owner(self):
        owner, other = self.account("owner", "service"), self.account("other", "service")
        owner.execute("CREATE USER TABLE lent (id int PRIMARY KEY); CREATE SEQUENCE lent_ids")
        statements = ("SELECT setval('lent_ids', 9)", "ALTER SEQUENCE lent_ids RESTART", "DROP SEQUENCE lent_ids", "DROP TABLE lent")
        for sql in statements:
            self.assertEqual(self.state("EXECUTE AS USER 'owner' (%s)" % sql, db=other), "42501", sql)
        other.execute("EXECUTE AS USER 'owner' (ALTER TABLE lent ADD n int)")
        other.execute("EXECUTE AS USER 'owner' (SELECT nextval('lent_ids'))")
        for sql in statements:
            self.db.execute("EXECUTE AS USER 'owner' (%s)" % sql)

    def test_commit_checks_the_rows_of_others_for_the_user_of_each_statement(self):
        ann, bob = self.session("ann"), self.session("bob")
        for i, change in enumerate(("DROP TABLE %s", "ALTER TABLE %s DROP v", "ALTER SEQUENCE %s_id_seq RESTART")):
            name = "as_ann_%d" % i
            ann.execute("CREATE USER TABLE %s (id serial PRIMARY KEY, v text)" % name)
            self.db.execute("BEGIN")
            self.db.execute("EXECUTE AS USER 'ann' (%s)" % (change % name))
            bob.execute("INSERT INTO %s (v) VALUES ('kept')" % name)
            self.assertEqual(self.state("COMMIT"), "42501", change)

    def test_a_user_alters_no_sequence_by_which_others_count(self):
        ann, bob = self.session("ann"), self.session("bob")
        ann.execute("CREATE USER TABLE used (id bigserial PRIMARY KEY); CREATE USER TABLE unused (id serial PRIMARY KEY)")
        bob.execute("INSERT INTO used DEFAULT VALUES")
        ann.execute("BEGIN")
        self.assertEqual(self.state("ALTER SEQUENCE used_id_seq INCREMENT -1", db=ann), "42501")
        ann.execute("ROLLBACK")
        self.db.execute("CREATE TABLE common (id int PRIMARY KEY DEFAULT nextval('unused_id_seq')); INSERT INTO common DEFAULT VALUES")
        for sql in ("ALTER SEQUENCE unused_id_seq RESTART", "SELECT setval('unused_id_seq', 1, false)"):
            self.assertEqual(self.state(sql, db=ann), "42501", sql)

    def test_a_table_that_a_transaction_drops_still_guards_its_sequence(self):
        ann, bob = self.session("ann"), self.session("bob")
        ann.execute("CREATE USER TABLE one (id serial PRIMARY KEY); CREATE USER TABLE two (id int PRIMARY KEY DEFAULT nextval('one_id_seq'))")
        ann.execute("BEGIN; DROP TABLE two")
        bob.execute("INSERT INTO two DEFAULT VALUES")
        self.assertEqual(self.state("SELECT setval('one_id_seq', 1, false)", db=ann), "42501")

    def test_a_former_administrator_keeps_nothing_of_dba(self):
        self.account("former", "dba").execute("CREATE SEQUENCE dba.ids; CREATE DOMAIN dba.code AS text DEFAULT 'secret'")
        self.root.sql("ALTER USER former SET ROLE user")
        former = self.session("former")
        for sql in ("SELECT nextval('dba.ids')", "SELECT setval('dba.ids', 9)", "ALTER SEQUENCE dba.ids RESTART", "DROP SEQUENCE dba.ids",
                    "CREATE USER TABLE peek (id int PRIMARY KEY, c dba.code)"):
            self.assertEqual(self.state(sql, db=former), "42501", sql)


class TestCounters(unittest.TestCase):
    def test_no_value_comes_twice_after_a_crash_and_none_is_left_out_after_a_stop(self):
        server = self.enterContext(PgServer())
        server.psql("-c", "CREATE TABLE t (id serial PRIMARY KEY)")

        def take(count, commits=True):
            with server.pg(autocommit=commits) as db:
                ids = [db.execute("INSERT INTO t DEFAULT VALUES RETURNING id").fetchone()[0] for _ in range(count)]
                db.rollback()
            return ids

        with ThreadPoolExecutor() as pool:
            ids = sorted(sum(pool.map(take, [50] * 4), []))
        server.stop()
        server.start()
        self.assertEqual(ids + take(1), list(range(1, 202)))
        for count in (1, 33, 34, 100):
            ids += take(count, commits=False)
            server.kill()
            server.start()
        ids += take(1)
        self.assertEqual(ids, sorted(set(ids)))
