"""PostgreSQL's wire: logins, messages, transactions, values, COPY, notifications."""
import datetime
import decimal
import json
import os
import socket
import struct
import subprocess
import tempfile
import threading
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor

from clusters import until
from kalamdb import GENEROUS, PASSWORD, Server
from pgwire import SYNC, PgServer, PgTest, Wire, bind, execute, message, parse, psycopg
from test_file_races import slow_commits
from test_jobs import wait_for
from tlsproxy import Authority

LONG = "SELECT max(length(md5(i::text))) FROM generate_series(1, 10000000000) i"


class TestLogins(PgTest):
    def test_everybody_sees_rows_of_their_own(self):
        self.db.execute("CREATE USER TABLE notes (id INT PRIMARY KEY, v TEXT); CREATE TABLE hidden (id INT)")
        for user in ("ann", "bob"):
            self.session(user).execute("INSERT INTO notes VALUES (1, %s)", [user])
        self.assertEqual(self.server.psql("-At", "-c", "SELECT * FROM notes", user="ann"), "1|ann\n")
        for sql in ("SELECT * FROM hidden", "COPY hidden TO STDOUT", "COPY hidden FROM STDIN", 'LISTEN "SELECT * FROM public.hidden"'):
            self.assertEqual(self.state(sql, db=self.session("ann")), "42501", sql)

    def test_the_types_of_parameters_reveal_no_column_of_a_hidden_table(self):
        self.db.execute("CREATE TABLE wages (id INT PRIMARY KEY, salary BIGINT)")
        wire = Wire(self.server, "ann")
        self.addCleanup(wire.close)
        answers = [wire.ask(parse("SELECT 1 FROM wages WHERE %s = $1 AND $1 < $2" % column), bind(b"x", b"x"), execute(), SYNC)
                   for column in ("salary", "missing")]
        self.assertEqual(answers[0], answers[1])

    def test_a_query_of_either_engine_may_leave_out_a_last_identity(self):
        self.db.execute("CREATE TABLE counted (a INT, id BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY)")
        self.db.execute("INSERT INTO counted SELECT x FROM generate_series(7, 8) x")
        self.assertEqual(self.rows("SELECT a, id FROM counted ORDER BY id"), [(7, 1), (8, 2)])
        self.assertEqual(self.state("INSERT INTO counted SELECT x, x FROM generate_series(7, 8) x"), "428C9")

    def test_extracted_json_is_json(self):
        self.db.execute("CREATE TABLE docs (id INT PRIMARY KEY, doc jsonb); INSERT INTO docs VALUES (1, '{\"a\": {\"b\": \"c\"}}')")
        for source in ("docs", "docs JOIN (SELECT 1) one ON true"):
            self.assertEqual(self.rows("SELECT doc->'a', doc#>'{a,b}', doc->'a'->>'b' FROM " + source), [({"b": "c"}, "c", "c")])

    def test_wrong_passwords_and_databases_are_refused(self):
        for user in ("ann", "nobody"):
            with self.assertRaisesRegex(psycopg.OperationalError, "password authentication failed"):
                self.server.pg(user, password="wrong")
        with self.assertRaisesRegex(psycopg.OperationalError, 'database "nowhere" does not exist'):
            self.server.pg(database="nowhere")

    def test_the_database_and_options_choose_the_namespace(self):
        for db in (self.session(database="dba"), self.session(options="-c search_path=dba")):
            db.execute("SET search_path = public; RESET ALL")
            self.assertEqual(db.execute("SELECT current_schema(), count(*) FROM notifications").fetchall(), [("dba", 0)])

    def test_the_namespace_of_a_session_gets_into_no_plan_of_another(self):
        text = "SELECT current_schema() AS of_this_session"
        ann = Wire(self.server, "ann")
        self.addCleanup(ann.close)
        ann.ask(message("Q", "BEGIN"))
        ann.ask(parse(text), bind(portal="p"), SYNC)
        ann.ask(message("Q", "SET search_path = elsewhere"))
        self.assertEqual(ann.ask(execute("p"), SYNC), "D C Z")
        self.assertEqual(self.value(text), "public")

    def test_a_plan_that_was_made_for_a_limit_serves_a_null(self):
        self.db.execute("CREATE TABLE limited (id INT PRIMARY KEY); INSERT INTO limited VALUES (1), (2), (3)")
        wire = Wire(self.server)
        self.addCleanup(wire.close)
        for query in ("SELECT id FROM limited GROUP BY id ORDER BY id", "SELECT a.id FROM limited a JOIN limited b USING (id) ORDER BY a.id"):
            for limit, offset, rows in ((b"1", b"1", 1), (None, b"1", 2), (b"2", None, 2), (None, None, 3)):
                answer = wire.ask(parse(query + " LIMIT $1 OFFSET $2", types=(20, 20)), bind(limit, offset), execute(), SYNC)
                self.assertEqual(answer, "1 2 " + "D " * rows + "C Z", (query, limit, offset))

    def test_discard_all_is_refused_in_a_transaction(self):
        db = self.session()
        db.execute("PREPARE kept AS SELECT 1")
        db.execute("BEGIN")
        self.assertEqual(self.state("DISCARD ALL", db=db), "25001")
        db.execute("ROLLBACK")
        db.execute("EXECUTE kept")
        db.execute("DISCARD ALL")
        self.assertEqual(self.state("EXECUTE kept", db=db), "26000")

    def test_a_later_error_does_not_undo_discard_all(self):
        db = self.session()
        db.execute("SET app.tenant = 'a'")
        self.assertEqual(self.state("DISCARD ALL; SELECT 1 / 0", db=db), "22012")
        self.assertIsNone(db.execute("SELECT current_setting('app.tenant', true)").fetchone()[0])

    def test_a_rollback_brings_back_what_a_dropped_schema_took_along(self):
        self.db.execute("CREATE SCHEMA former; CREATE TABLE former.rooms (id INT PRIMARY KEY)")
        self.db.execute("CREATE TABLE chairs (id INT PRIMARY KEY, room INT REFERENCES former.rooms); CREATE VIEW all_rooms AS SELECT id FROM former.rooms")
        self.db.execute("BEGIN; DROP SCHEMA former CASCADE; INSERT INTO chairs VALUES (1, 9); ROLLBACK")
        self.assertEqual(self.state("INSERT INTO chairs VALUES (1, 9)"), "23503")
        self.assertEqual(self.db.execute("SELECT * FROM all_rooms").fetchall(), [])

    def test_a_refused_drop_names_no_hidden_table(self):
        self.db.execute("CREATE USER app WITH PASSWORD '%s' ROLE service" % PASSWORD)
        self.db.execute("CREATE TABLE named (id INT PRIMARY KEY, name TEXT UNIQUE)")
        self.db.execute("CREATE TABLE secret (id INT PRIMARY KEY, name TEXT REFERENCES named (name)) WITH (access_level = 'DBA')")
        with self.assertRaisesRegex(psycopg.errors.DependentObjectsStillExist, "Another table refers to public.named"):
            self.session("app").execute("ALTER TABLE named DROP COLUMN name")

    def test_a_session_ends_with_its_account(self):
        self.db.execute("CREATE USER cat WITH PASSWORD '%s' ROLE service" % PASSWORD)
        cat = Wire(self.server, "cat")
        self.db.execute("ALTER USER cat SET ROLE user")
        cat.send(message("Q", "SELECT 1"))
        self.assertIn(b"57P01", cat.read()[1])
        self.assertRaises(ConnectionError, cat.read)

    def test_cursors_end_with_their_account(self):
        self.db.execute("CREATE USER eve WITH PASSWORD '%s' ROLE user" % PASSWORD)
        eve = Wire(self.server, "eve")
        self.assertEqual(eve.ask(message("Q", "DECLARE c CURSOR WITH HOLD FOR SELECT 1")), "C Z")
        self.db.execute("ALTER USER eve LOGOUT")
        eve.send(message("Q", "FETCH c"))
        self.assertIn(b"57P01", eve.read()[1])

    def test_a_newer_protocol_is_offered_version_3_0(self):
        with socket.create_connection(("127.0.0.1", self.server.pg_port)) as s:
            s.sendall(message("", struct.pack("!hh", 3, 2), "user", "ann", ""))
            self.assertEqual(s.makefile("rb").read(13), message("v", struct.pack("!hhi", 3, 0, 0)))

    def test_a_time_zone_that_is_ignored_at_the_start_gets_a_warning(self):
        done = subprocess.run(["psql", "-Xc", "", self.server.url()], env={**os.environ, "PGTZ": "Europe/Berlin"}, capture_output=True, text=True)
        self.assertIn('timezone stays "UTC"', done.stderr)

    def test_a_proof_ends_with_its_password(self):
        self.db.execute("CREATE USER dan WITH PASSWORD '%s' ROLE user" % PASSWORD)
        with self.assertRaises(ConnectionError):
            Wire(self.server, "dan", lambda: self.db.execute("ALTER USER dan SET PASSWORD 'new-%s'" % PASSWORD))

    def test_the_empty_password_opens_no_session(self):
        with self.assertRaisesRegex(Exception, "must not be empty"):
            self.db.execute("CREATE USER blank WITH PASSWORD '' ROLE user")
        with self.assertRaises(ConnectionError):
            Wire(self.server, "root", password="")

    def test_the_first_answer_does_not_tell_which_accounts_exist(self):
        self.db.execute("""CREATE USER guest WITH OAUTH '{"provider":"https://id.example","subject":"g"}' ROLE user""")
        self.db.execute("CREATE USER gone WITH PASSWORD '%s' ROLE user" % PASSWORD)
        self.db.execute("DROP USER gone")
        for user in ("root", "guest", "gone", "nobody"):
            with self.subTest(user), socket.create_connection(("127.0.0.1", self.server.pg_port), 20) as s:
                s.sendall(message("", struct.pack("!i", 3 << 16), "user", user, ""))
                self.assertEqual(s.recv(100), message("R", struct.pack("!i", 10), "SCRAM-SHA-256", ""))

    def test_an_older_password_is_asked_for_in_the_clear(self):
        with Server() as before:
            before.stop()
            with PgServer(directory=before.directory) as server, server.pg() as db:
                db.execute("ALTER USER root SET PASSWORD '%s'" % PASSWORD)
                Wire(server).close()
                server.login()

    def test_tls(self):
        with tempfile.TemporaryDirectory() as directory:
            authority = Authority(directory, "authority")
            with PgServer(tls=(*authority.issue("server", "IP:127.0.0.1"), authority.file)) as server:
                with server.pg(sslmode="verify-full", sslrootcert=authority.file) as db:
                    self.assertEqual(len(db.execute("SELECT repeat('x', 1000000)").fetchone()[0]), 1000000)
                with socket.create_connection(("127.0.0.1", server.pg_port)) as s:
                    s.sendall(struct.pack("!ii", 8, 80877103) + b"sent ahead in the clear")
                    self.assertEqual(s.recv(1), b"E")

    def test_statements_wait_for_the_rate_of_their_account(self):
        with PgServer("[rate_limit]\nmax_queries_per_sec = 100\n") as server, server.pg() as db:
            begun = datetime.datetime.now()
            for _ in range(160):
                db.execute("SELECT 1")
            self.assertGreater((datetime.datetime.now() - begun).total_seconds(), 0.4)

    def test_a_statement_that_changes_many_settings_counts_for_the_rate(self):
        with PgServer("[rate_limit]\nmax_queries_per_sec = 20\n") as server:
            wire = Wire(server)

            def refused(calls):
                sql = "SELECT " + ", ".join("set_config('a.k', '%d', false)" % i for i in range(calls))
                return sum(wire.ask(message("Q", sql)).startswith("E") for _ in range(50))
            self.assertEqual(refused(12), 0)
            self.assertGreater(refused(64), 0)

    def test_a_statement_that_waits_for_the_rate_is_cancelled(self):
        with PgServer("[rate_limit]\nmax_queries_per_sec = 1\n") as server:
            wire = Wire(server)
            wire.send(*[message("Q", "SELECT 1")] * 30)
            wire.ask()
            answers = set()
            while "E57014 Z" not in answers:  # the statements run out if none is cancelled
                wire.cancel()
                answers.add(wire.ask())

    def test_a_client_that_leaves_ends_its_statement_however_much_it_has_sent_ahead(self):
        with PgServer() as server:
            root, wire = server.login(), Wire(server)
            wire.send(message("Q", "SELECT count(*) FROM generate_series(1, 100000) a, generate_series(1, 100000) b, generate_series(1, 100000) c"),
                      message("Q", "SELECT '%s'" % ("x" * 20000)))
            running = lambda: root.rows("SELECT 1 FROM system.running_statements WHERE query LIKE 'SELECT count%'")
            until(running, "the statement runs")
            wire.close()
            wait_for(lambda: not running(), 10)

    def test_a_client_that_leaves_while_it_waits_for_the_rate_is_rolled_back(self):
        with PgServer("[rate_limit]\nmax_queries_per_sec = 5\n") as server:
            root = server.login()
            root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user; CREATE USER watcher WITH PASSWORD '%s' ROLE dba" % (PASSWORD, PASSWORD))
            wire, watcher = Wire(server, "ann"), server.pg("watcher")
            self.addCleanup(watcher.close)
            wire.send(message("Q", "BEGIN"), *[message("Q", "SELECT 1")] * 100)
            for _ in range(12):  # more than the burst
                wire.ask()
            count = lambda: watcher.execute("SELECT count(*) FROM system.transactions").fetchone()[0]
            self.assertEqual(count(), 1)
            wire.close()
            wait_for(lambda: count() == 0)

    def test_the_server_ends_with_sessions_at_work(self):
        with PgServer() as server:
            idle, busy = Wire(server), Wire(server)
            idle.ask(message("Q", "BEGIN; SELECT 1"))
            busy.send(message("Q", "BEGIN; SELECT 1; " + LONG))
            busy.read()
            self.assertEqual(server.stop(5), 0)
            self.assertIn(b"57P01", idle.read()[1])


class TestMessages(PgTest):
    def setUp(self):
        super().setUp()
        self.wire = Wire(self.server)
        self.addCleanup(self.wire.close)
        self.db.execute("DROP TABLE IF EXISTS t")
        self.db.execute("CREATE TABLE t (id INT PRIMARY KEY, n INT NOT NULL DEFAULT 0 CHECK (n >= 0))")
        self.db.execute("INSERT INTO t (id) VALUES (1), (2), (3)")

    def test_a_portal_gives_some_rows_at_a_time(self):
        self.assertEqual(self.wire.ask(parse("SELECT id FROM t"), bind(), message("D", b"P", ""), execute(most=2), execute(most=2), SYNC),
                         "1 2 T D D s D C Z")
        self.assertEqual(self.wire.ask(execute(), SYNC), "E34000 Z")

    def test_a_portal_writes_once(self):
        self.assertEqual(self.wire.ask(parse("UPDATE t SET n = n + 1"), bind(), execute(), execute(), SYNC), "1 2 C E55000 Z")
        self.assertEqual(self.wire.ask(parse("SELECT 1"), bind(), execute(), execute(), SYNC), "1 2 D C C Z")

    def test_what_is_empty_or_malformed(self):
        self.assertEqual(self.wire.ask(message("Q", "; -- nothing")), "I Z")
        self.assertEqual(self.wire.ask(parse(""), message("D", b"S", ""), bind(), execute(), SYNC), "1 t n 2 I Z")
        self.assertEqual(self.wire.ask(parse("SELECT $1"), bind(), execute(), SYNC), "1 E08P01 Z")
        self.assertEqual(self.wire.ask(bind(b"\xff"), execute(), SYNC), "E22P02 Z")
        self.assertEqual(self.wire.ask(parse("SELECT 1; SELECT 2"), SYNC), "E42601 Z")
        self.assertEqual(self.wire.ask(bind(b"1"), execute(), SYNC), "E26000 Z")

    def test_a_binary_array_has_the_elements_that_it_names(self):
        def answer(named, element):
            array = struct.pack("!iiiiii", 1, 0, named, 1, 1, len(element)) + element
            return self.wire.ask(parse("SELECT 7 WHERE 1 = ANY($1)", "", [1021]), bind(array, binary=True), execute(), SYNC)
        self.assertEqual(answer(23, struct.pack("!i", 1)), answer(700, struct.pack("!f", 1)))
        self.assertNotEqual(answer(23, struct.pack("!i", 1)), answer(700, struct.pack("!f", 2)))

    def test_binary_values_of_types_that_nobody_named(self):
        self.assertEqual(self.wire.ask(parse("SELECT n FROM t WHERE id = $1"), bind(struct.pack("!i", 2), binary=True), execute(), SYNC),
                         "1 2 D C Z")

    def test_a_pipeline_and_a_script_are_all_or_nothing(self):
        inserts = [part for key in (b"4", b"1", b"5") for part in (bind(key), execute())]
        self.assertEqual(self.wire.ask(parse("INSERT INTO t (id) VALUES ($1)"), *inserts, SYNC), "1 2 C 2 E23505 Z")
        self.assertEqual(self.wire.ask(message("Q", "DELETE FROM t; SELECT 1 / 0; SELECT 1")), "C E22012 Z")
        for wrong in ("SELEC 1", "CREATE USER", "DESC nothing", "MERGE INTO t", "CREATE NAMESPACE half; SELECT 1 / 0"):
            self.state("DELETE FROM t; " + wrong)
        self.assertEqual(self.value("SELECT count(*) FROM t"), 3)
        self.assertEqual(self.wire.ask(*inserts[:2], *inserts[4:], SYNC), "2 C 2 C Z")
        self.assertEqual(self.value("SELECT count(*) FROM t"), 5)

    def test_the_last_statement_gets_the_error_of_an_implicit_commit(self):
        self.db.execute("CREATE TABLE child (id INT PRIMARY KEY, t INT REFERENCES t)")
        self.addCleanup(self.db.execute, "DROP TABLE child")
        rows = bind(b"1", b"1"), execute(), bind(b"2", b"9"), execute(), SYNC
        self.assertEqual(self.wire.ask(parse("INSERT INTO child VALUES ($1, $2)"), *rows), "1 2 C 2 E23503 Z")
        self.assertEqual(self.wire.ask(message("Q", "INSERT INTO child VALUES (1, 9); SELECT 1")), "C T D E23503 Z")
        for last, answer in (("DEALLOCATE ALL", "C E23503 Z"), ("SELECT pg_notify('a', 'b')", "C T D E23503 Z"), ("PREPARE p AS SELECT 1; EXECUTE p", "C C T D E23503 Z")):
            self.assertEqual(self.wire.ask(message("Q", "INSERT INTO child VALUES (1, 9); " + last)), answer)
        copy = parse("COPY child FROM STDIN"), bind(), execute(), SYNC, message("d", b"1\t9\n"), message("c"), SYNC
        self.assertEqual(self.wire.ask(*copy), "1 2 G E23503 Z")
        with self.assertRaises(psycopg.errors.ForeignKeyViolation):
            self.db.cursor().executemany("INSERT INTO child VALUES (%s, 9)", [(1,), (2,)])
        self.assertEqual(self.value("SELECT count(*) FROM child"), 0)

    def test_flush_and_close_before_the_sync_make_no_pipeline(self):
        """pg8000 and sqlx send them. An event cannot be part of a transaction, so it shows whether there is one."""
        self.db.execute("CREATE TABLE events (id INT PRIMARY KEY) WITH (TYPE = 'STREAM', TTL_SECONDS = 60)")
        self.addCleanup(self.db.execute, "DROP TABLE events")
        insert, flush, close = parse("INSERT INTO events VALUES (1)") + bind() + execute(), message("H"), message("C", b"P", "")
        self.assertEqual(self.wire.ask(insert + flush + SYNC), "1 2 C Z")
        self.assertEqual(self.wire.ask(insert + close + flush + SYNC), "1 2 C 3 Z")
        self.wire.send(insert + close)
        self.assertEqual(self.wire.read()[0], "1")  # the Sync comes in a later packet
        self.assertEqual(self.wire.ask(SYNC), "2 C 3 Z")
        self.assertEqual(self.wire.ask(insert + flush + insert + SYNC), "1 2 E25001 Z")
        self.assertEqual(self.wire.ask(insert + message("C", b"Z", "") + SYNC), "1 2 E25001 Z")

    def test_a_described_statement_never_gives_other_columns(self):
        self.wire.ask(parse("SELECT * FROM t", "all"), message("D", b"S", "all"), SYNC)
        self.wire.ask(parse("SELECT * FROM t", "by portal"), bind(statement="by portal"), message("D", b"P", ""), execute(), SYNC)
        self.assertEqual(self.wire.ask(bind(statement="by portal"), execute(), SYNC), "2 D D D C Z")
        self.wire.ask(parse("SELECT * FROM t", "limited"), bind(statement="limited"), message("D", b"P", ""), execute(most=1), SYNC)
        self.db.execute("ALTER TABLE t ADD COLUMN v TEXT")
        for name in ("all", "by portal", "limited"):
            self.assertEqual(self.wire.ask(bind(statement=name), execute(), SYNC), "E0A000 Z")
        # As in PostgreSQL, it is the Bind that fails, and only that of the stale statement.
        self.assertEqual(self.wire.ask(bind(statement="all"), execute(most=1), SYNC), "E0A000 Z")
        self.assertEqual(self.wire.ask(parse("SELECT 1"), bind(), bind(statement="all"), execute(), SYNC), "1 2 E0A000 Z")
        self.assertEqual(self.wire.ask(bind(statement="all", portal="p"), parse("SELECT 1"), bind(), execute("p"), SYNC), "2 1 2 E0A000 Z")
        self.assertEqual(self.wire.ask(parse("SELECT 1 / 0"), bind(), execute(), SYNC), "1 2 E22012 Z")
        self.assertEqual(self.wire.ask(bind(statement="by portal"), message("D", b"P", ""), execute(most=1), SYNC), "2 T D s Z")

    def test_errors_have_a_state_and_a_position(self):
        for sql, state in {"INSERT INTO t VALUES (9, NULL)": "23502", "INSERT INTO t VALUES (9, -1)": "23514", "SELECT x FROM t": "42703",
                           "SELECT * FROM nowhere": "42P01", "SELECT nothing()": "42883", "SELEC": "42601", "SELECT 'x'::int": "22P02",
                           "CREATE TABLE t (id INT)": "42P07", "BEGIN ISOLATION LEVEL SERIALIZABLE": "0A000", "SET nothing = 1": "42704",
                           "SELECT 2147483647 + id FROM t": "22003", "SAVEPOINT a": "25P01", "CREATE MATERIALIZED VIEW v AS SELECT 1": "0A000",
                           "SELECT now() AT TIME ZONE 'division by zero'": "22023"}.items():
            self.assertEqual(self.state(sql), state, sql)
        with self.assertRaises(psycopg.Error) as raised:
            self.db.execute("SELECT 'ü'; SELECT x FROM t")
        self.assertEqual(raised.exception.diag.statement_position, "20")
        self.assertRaisesRegex(psycopg.Error, 'relation "public.nowhere" does not exist', self.db.execute, "SELECT * FROM nowhere")
        self.assertEqual(self.state("BEGIN; ROLLBACK TO nowhere"), "3B001")

    def test_the_second_committer_has_to_retry(self):
        self.assertEqual(self.value("SHOW transaction_isolation"), "repeatable read")
        self.db.execute("BEGIN; UPDATE t SET n = 1 WHERE id = 1")
        self.session().execute("UPDATE t SET n = 2")
        self.assertEqual(self.rows("SELECT n FROM t"), [(1,), (0,), (0,)])
        self.assertEqual(self.state("COMMIT"), "40001")
        self.assertEqual(self.value("SELECT sum(n) FROM t"), 6)

    def test_the_second_of_two_upserts_has_to_retry(self):
        self.db.execute("CREATE TABLE job (id INT PRIMARY KEY, k TEXT UNIQUE)")
        other = self.session()
        for second, state in {"(1, 'b') ON CONFLICT DO NOTHING": "40001", "(2, 'a') ON CONFLICT DO NOTHING": "40001",
                              "(1, 'b') ON CONFLICT (id) DO UPDATE SET k = 'c'": "40001",
                              "(1, 'a') ON CONFLICT (k) DO UPDATE SET k = 'c'": "40001",
                              "(2, 'a') ON CONFLICT (k) DO UPDATE SET k = 'c'": "40001", "(1, 'b')": "23505", "(2, 'a')": "23505"}.items():
            other.execute("BEGIN; INSERT INTO job VALUES " + second)
            self.db.execute("INSERT INTO job VALUES (1, 'a')")
            self.assertEqual(self.state("COMMIT", db=other), state, second)
            self.db.execute("DELETE FROM job")

    def test_a_savepoint_repairs_any_error(self):
        self.db.execute("BEGIN; DELETE FROM t WHERE id = 1; SAVEPOINT a")
        for wrong in ("SELEC", "SELECT 1 / 0", "SET nothing = 1"):
            self.db.execute("DELETE FROM t; SET application_name = 'gone'")
            self.state(wrong)
            self.assertEqual(self.state("SELECT 1"), "25P02")
            self.db.execute("ROLLBACK TO a")
        self.db.execute("COMMIT")
        self.assertEqual(self.rows("SELECT count(*), current_setting('application_name') FROM t"), [(2, "")])

    def test_a_savepoint_that_is_refused_does_not_hide_an_earlier_one_of_its_name(self):
        self.db.execute("BEGIN; SAVEPOINT a; SET application_name = 'gone'" + "; SAVEPOINT b" * 999)
        self.state("SAVEPOINT a")
        self.db.execute("ROLLBACK TO a")
        self.assertEqual(self.value("SHOW application_name"), "")
        self.db.execute("ROLLBACK")

    def test_a_transaction_ends_with_its_connection(self):
        self.wire.ask(message("Q", "BEGIN; DELETE FROM t"))
        self.wire.send(message("Q", LONG))
        self.wire.close()
        wait_for(lambda: self.value("SELECT count(*) FROM system.transactions") == 0)
        self.assertEqual(self.value("SELECT count(*) FROM t"), 3)

    def test_an_error_behind_the_commit_says_so(self):
        self.assertEqual(self.state("DELETE FROM t RETURNING 1 / (id - id); SELECT 1"), "22012")
        self.assertEqual(self.state("DELETE FROM t RETURNING 1 / (id - id)"), "08007")
        self.assertEqual(self.value("SELECT count(*) FROM t"), 0)

    def test_a_row_is_bounded_however_often_it_names_a_value(self):
        self.db.execute("CREATE TABLE wide (id INT PRIMARY KEY, v TEXT); INSERT INTO wide VALUES (1, repeat('x', 100000))")
        for rest in ("WHERE id = 1", "ORDER BY length(v)"):
            self.assertIn(self.state("SELECT %s FROM wide %s" % (",".join("v" * 1500), rest))[:2], ("53", "54"))

    def test_read_only(self):
        for begin in ("BEGIN READ ONLY", "BEGIN READ ONLY; RESET ALL", "BEGIN; SELECT set_config('Transaction_Read_Only', 'on', true)",
                      "BEGIN READ ONLY; SET default_transaction_read_only = off", "BEGIN; SET SESSION TRANSACTION READ ONLY",
                      "SET default_transaction_read_only = on"):
            self.db.execute("DELETE FROM t WHERE id = 9")
            self.db.execute(begin)
            self.assertEqual(self.state("DELETE FROM t WHERE id = 9"), "25006")
            self.db.execute("ROLLBACK")

    def test_read_only_is_given_up_before_the_first_query_or_not_at_all(self):
        for sql in ("SELECT 1; SET TRANSACTION READ WRITE", "SELECT 1; SET transaction_read_only = off", "SELECT 1; BEGIN READ WRITE",
                    "SAVEPOINT s; SET TRANSACTION READ WRITE", "SELECT set_config('transaction_read_only', 'off', true)"):
            self.db.execute("BEGIN READ ONLY")
            self.assertEqual(self.state(sql), "25001", sql)
            self.db.execute("ROLLBACK")
        for begin in ("BEGIN READ ONLY; SHOW timezone; SET TRANSACTION READ WRITE", "BEGIN; SELECT 1; SET TRANSACTION READ WRITE",
                      "BEGIN; SELECT 1; SET default_transaction_read_only = on"):
            self.db.execute(begin)
            self.db.execute("DELETE FROM t WHERE id = 9; ROLLBACK")

    def test_an_argument_of_set_config_is_short(self):
        with self.assertRaisesRegex(psycopg.Error, "may have 32768 bytes"):
            self.db.execute("SELECT set_config('a.b', 'x', %s)", ["false" + " " * 100_000])

    def test_an_acknowledgement_shares_the_fate_of_its_message(self):
        self.db.execute("CREATE TABLE done (id INT PRIMARY KEY)")
        self.db.execute("CREATE TOPIC public.work")
        self.assertIsNotNone(self.state("INSERT INTO done VALUES (1); ACK public.nowhere GROUP 'g' UPTO OFFSET 0"))
        self.assertIsNotNone(self.state("INSERT INTO done VALUES (1); CONSUME FROM public.work; SELECT 1 / 0"))
        self.assertEqual(self.db.execute("SELECT count(*) FROM done").fetchone(), (0,))
        self.db.execute("INSERT INTO done VALUES (1); ALTER NAMESPACE public SET OPTIONS (users_create_tables = true)")

    def test_an_array_of_two_dimensions_is_sent_as_text_only(self):
        sql = "SELECT ARRAY[[1, 2], [3, 4]]"
        self.assertEqual(self.db.execute(sql).fetchone(), ([["1", "2"], ["3", "4"]],))
        self.assertRaises(psycopg.errors.FeatureNotSupported, self.db.execute, sql, binary=True)

    def test_binary_parameters_do_not_grow_without_bound(self):
        long_zero = struct.pack("!ihhhh", 8, 0, 16, 0, 64)
        array = struct.pack("!iiiii", 1, 0, 1700, 7000, 1) + long_zero * 7000
        wire = Wire(self.server)
        self.addCleanup(wire.close)
        for count, answer in ((2, "1 2 Z"), (40, "1 E54000 Z")):
            self.assertEqual(wire.ask(parse("SELECT 1", "", [1231] * count), bind(*[array] * count, binary=True), SYNC), answer)

    def test_explain_takes_what_the_wire_takes(self):
        self.db.execute("CREATE TABLE explained (id INT PRIMARY KEY)")
        for sql, params in (("DELETE FROM explained", None), ("SELECT pg_table_is_visible(id) FROM explained", None),
                            ("SELECT id FROM explained WHERE id = ANY(%s)", [[1, 2]])):
            self.assertTrue(self.db.execute("EXPLAIN " + sql, params).fetchall(), sql)
        wire = Wire(self.server)
        self.addCleanup(wire.close)
        answer = wire.ask(parse("EXPLAIN SELECT * FROM explained WHERE id = $1"), bind(struct.pack("!i", 5), binary=True), execute(), SYNC)
        self.assertRegex(answer, "^1 2 .*C Z$")

    def test_settings_belong_to_their_session_and_transaction(self):
        self.db.execute("BEGIN; SET app.kept = 'a'")
        self.db.execute("SELECT set_config('app.local', %s, true)", ["b"])
        both = "SELECT current_setting('app.kept', true), current_setting('app.local', true)"
        self.assertEqual(self.rows(both), [("a", "b")])
        self.db.execute("COMMIT")
        self.assertEqual(self.rows(both), [("a", None)])
        self.assertEqual(self.session().execute(both).fetchall(), [(None, None)])
        self.db.execute("RESET ROLE")
        self.assertEqual(self.value("SELECT current_setting(%s::varchar)", ["app.kept"]), "a")

    def test_statements_are_cancelled_and_time_out(self):
        def cancel():
            wait_for(lambda: len(self.root.rows("SELECT * FROM system.running_statements")) > 1)
            self.db.cancel()
        threading.Thread(target=cancel).start()
        self.assertEqual(self.state(LONG), "57014")
        for refused in ("-1", "nan", "50d", "1 week"):
            self.assertEqual(self.state("SET statement_timeout = '%s'" % refused), "22P02", refused)
        self.db.execute("SET statement_timeout = '0.1s'")
        with self.assertRaisesRegex(psycopg.errors.QueryCanceled, "statement_timeout"):
            self.db.execute(LONG)

    def test_a_cancel_ends_a_copy_and_a_script(self):
        self.wire.send(message("Q", "COPY t (id) FROM STDIN"), message("d", b"8\n"))
        self.assertEqual(self.wire.read()[0], "G")
        self.wire.cancel()
        self.db.execute("SELECT 1")
        self.assertEqual(self.wire.ask(message("d", b"9\n"), message("c")), "E57014 Z")
        # The script waits for its client, who does not read.
        self.wire.send(message("Q", "SELECT repeat('x', 20000);" * 5000 + "INSERT INTO t (id) VALUES (9)"))
        self.wire.read()
        self.wire.cancel()
        self.assertTrue(self.wire.ask().endswith("E57014 Z"))
        self.assertEqual(self.wire.ask(message("Q", "SELECT * FROM t WHERE id > 3")), "T C Z")

    def test_a_cancel_within_a_long_row_leaves_the_session(self):
        self.db.execute("CREATE TABLE long_rows (id INT PRIMARY KEY, v TEXT); INSERT INTO long_rows SELECT id, repeat('x', 1000000) FROM t")
        self.wire.send(message("Q", "SELECT %s FROM long_rows" % ",".join("v" * 30)))
        self.wire.read()
        self.wire.cancel()
        self.assertEqual(self.wire.ask(), "D E57014 Z")

    def test_a_rollback_closes_the_cursors_that_it_passes(self):
        self.db.execute("DECLARE older CURSOR WITH HOLD FOR SELECT 1")
        for script in ("BEGIN; DECLARE c CURSOR WITH HOLD FOR SELECT 1; ROLLBACK", "BEGIN; SAVEPOINT s; DECLARE c CURSOR FOR SELECT 1; ROLLBACK TO s"):
            self.db.execute(script)
            self.assertEqual(self.state("FETCH c"), "34000")
        self.db.execute("ROLLBACK")
        self.assertEqual(self.value("FETCH older"), 1)

    def test_cursors_and_copy_take_no_statement_that_writes(self):
        for form in ("DECLARE c CURSOR WITH HOLD FOR %s", "COPY (%s) TO STDOUT"):
            self.assertEqual(self.wire.ask(message("Q", form % "WITH x AS (SELECT 1) INSERT INTO t (id) VALUES (9)")), "E42601 Z")
            self.assertRegex(self.wire.ask(message("Q", form % "WITH x (a) AS (SELECT 1), y AS (SELECT 2) SELECT a FROM x")), "C Z$")

    def test_cursors(self):
        with self.db.transaction(), self.db.cursor("Some") as cursor:
            cursor.execute("SELECT i FROM generate_series(1, %s) i ORDER BY i", [20000])
            self.assertEqual(cursor.fetchmany(2), [(1,), (2,)])
            cursor.scroll(7)
            self.assertEqual(cursor.fetchall(), [(i,) for i in range(10, 20001)])
        self.db.execute("DECLARE kept CURSOR WITH HOLD FOR SELECT id FROM t")
        self.assertEqual(self.rows("FETCH 2 FROM kept"), [(1,), (2,)])

    def test_prepare_in_sql(self):
        self.assertEqual(self.server.psql("-qAt", "-c", "PREPARE p (int) AS SELECT id + $1 FROM t WHERE id = $2; EXECUTE p (-5, 2)"), "-3\n")

    def test_a_prepared_statement_whose_columns_have_changed_fails_before_it_writes(self):
        self.db.execute("CREATE TABLE shifting (id SERIAL PRIMARY KEY, a TEXT, b TEXT)")
        wire = self.db.pgconn
        statements = (b"SELECT * FROM shifting", b"INSERT INTO shifting DEFAULT VALUES RETURNING *",
                      b"INSERT INTO shifting (id) SELECT -i FROM generate_series(1, 2) g(i) RETURNING *")
        for k, change in enumerate(("ADD c TEXT; ALTER TABLE public.shifting DROP a", "ADD n INT")):
            names = [b"shifting%d_%d" % (k, i) for i in range(len(statements))]
            for name, sql in zip(names, statements):
                wire.prepare(name, sql)
                wire.describe_prepared(name)
            self.root.sql("ALTER TABLE public.shifting " + change)
            for name in names:
                self.assertEqual(wire.exec_prepared(name, []).error_field(ord("C")), b"0A000", name)
        self.assertEqual(self.value("SELECT count(*) FROM shifting"), 0)

    def test_a_text_parameter_of_an_analytical_query_is_described_as_it_runs(self):
        self.db.execute("CREATE TABLE labelled (id INT PRIMARY KEY); INSERT INTO labelled VALUES (7)")
        wire = self.db.pgconn
        for sql in (b"SELECT $1 AS label, count(*) FROM labelled GROUP BY id", b"VALUES ($1, 2)", b"WITH s AS (SELECT $1 AS k) SELECT k FROM s",
                    b"SELECT $1 FROM labelled JOIN labelled b USING (id) WHERE id = $2"):
            wire.prepare(b"", sql, [25] * sql.count(b"$"))
            self.assertEqual(wire.describe_prepared(b"").ftype(0), 25, sql)
            for value in (b"x", None):
                result = wire.exec_prepared(b"", [value, b"7"][:sql.count(b"$")])
                self.assertEqual((result.error_message, result.ntuples, result.get_value(0, 0)), (b"", 1, value), sql)

    def test_execute_computes_its_arguments(self):
        def executed(types, arguments):
            return self.server.psql("-qAt", "-c", "PREPARE p %s AS SELECT $1, $2; EXECUTE p (%s)" % (types, arguments)).strip()
        self.assertEqual(executed("(text, text)", "1.7::int, '007'::int"), "2|7")
        self.assertEqual(executed("(text, text)", "'007', '2024-05-06 07:08:09'::date"), "007|2024-05-06")
        self.assertEqual(executed("(numeric, text)", "1.256::numeric(5, 2), NULL::int"), "1.26|")
        self.assertEqual(executed("(int, text)", "CAST('4' AS int) + 1, concat('a', ',')"), "5|a,")
        self.assertEqual(executed("(text, text)", "TRUE, -007.50"), "true|-7.50")
        self.assertEqual(executed("(text, text)", "000, 0.5"), "0|0.5")
        self.assertEqual(executed("(text, boolean)", "true::boolean, 1 > 2"), "true|f")
        self.db.execute("PREPARE p (text) AS SELECT $1")
        for arguments, state in {"'x'::int": "22P02", "1,": "42601", "repeat('x', 40000)": "54000"}.items():
            self.assertEqual(self.state("EXECUTE p (%s)" % arguments), state, arguments)

    def test_the_dialect_is_that_of_the_wire(self):
        same = "UPDATE public.t SET n = n WHERE id = 1"
        self.assertEqual((self.root.sql(same)[0]["row_count"], self.db.execute(same).rowcount), (0, 1))
        self.assertEqual(len(self.root.rows("SELECT * FROM t", ns="public")[0]), 4)
        self.db.execute("CREATE OR REPLACE VIEW v AS SELECT * FROM t")
        for sql, names in {"SELECT * FROM t": "id n", "SELECT * FROM (SELECT * FROM t) s": "id n", "SELECT * FROM v": "id n",
                           "DELETE FROM t RETURNING *": "id n", 'SELECT "Id", 1, 2, abs(n), 1::int, n::text FROM t': "Id ?column? ?column? abs int4 n"}.items():
            self.assertEqual(" ".join(column.name for column in self.db.execute(sql).description), names, sql)

    def test_the_tag_is_that_of_the_statement_behind_with(self):
        self.db.execute("CREATE TABLE tagged (id INT PRIMARY KEY)")
        done = self.db.execute("WITH w (a) AS (SELECT (1)), v AS (SELECT 2) INSERT INTO tagged SELECT a FROM w RETURNING id")
        self.assertEqual(done.statusmessage, "INSERT 0 1")
        self.assertEqual(self.db.execute("WITH w AS (SELECT 1) SELECT (2) update FROM w").statusmessage, "SELECT 1")

    def test_doubles_keep_their_digits_in_arrays_and_domains(self):
        self.assertEqual(self.rows("SELECT ARRAY[94.52706955539223::float8]"), [([94.52706955539223],)])
        self.db.execute("CREATE DOMAIN wide AS FLOAT; CREATE TABLE widths (w wide); INSERT INTO widths VALUES (16777217)")
        self.assertEqual(self.rows("SELECT w FROM widths"), [(16777217,)])

    def test_the_catalog_prints_definitions_that_can_be_run(self):
        self.db.execute("CREATE TYPE mood AS ENUM ('ok'); CREATE TABLE moods (\"order\" INT CONSTRAINT once UNIQUE, m mood)")
        self.assertEqual(self.rows("SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname IN ('once', 'moods_m_type') ORDER BY conname"),
                         [("""CHECK (("m" IN ('ok')))""",), ('UNIQUE ("order")',)])

    def test_a_name_that_resembles_text_is_no_type(self):
        for sql in ("CREATE TABLE mails (m citext)", "SELECT 'A'::citext", "CREATE TABLE mails (m req_context)", "SELECT '1'::money_string"):
            self.assertEqual(self.state(sql), "0A000", sql)
        self.db.execute("CREATE DOMAIN short_text AS text CHECK (length(VALUE) < 3); CREATE TABLE mails (m short_text)")
        self.assertEqual(self.state("INSERT INTO mails VALUES ('long')"), "23514")

    def test_an_array_of_random_length_is_not_computed_twice(self):
        some = "array(SELECT i FROM generate_series(1, 1000) i WHERE random() < 0.5)"
        wrong = "SELECT count(*) FROM %s WITH ORDINALITY x(u, o) WHERE u IS NULL OR o IS NULL"
        self.assertEqual(self.state(wrong % ("unnest(%s)" % some)), "0A000")
        self.assertEqual(self.rows(wrong % ("(SELECT %s AS a) s, unnest(a)" % some)), [(0,)])
        for same_length in ("ARRAY[random(), random()]::float8[]", "ARRAY(SELECT i FROM generate_series(1, 9) i ORDER BY random())"):
            self.assertEqual(self.rows(wrong % ("unnest(%s)" % same_length)), [(0,)])

    def test_sizes_get_units(self):
        self.assertEqual(self.rows("SELECT pg_size_pretty(n) FROM (VALUES (10239), (10752), (1048576), (123456789), (-20000000000), (NULL)) v(n)"),
                         [("10239 bytes",), ("11 kB",), ("1024 kB",), ("118 MB",), ("-19 GB",), (None,)])

    def test_a_masked_column_is_a_text(self):
        self.db.execute("CREATE TABLE vault (id INT PRIMARY KEY, credentials JSONB) WITH (TYPE = 'USER')")
        ann = self.session("ann")
        self.assertEqual(ann.execute("INSERT INTO vault VALUES (1, '{}') RETURNING *", binary=True).fetchall(), [(1, "***")])
        for binary in (False, True):
            self.assertEqual(ann.execute("SELECT * FROM vault WHERE id = %s", [1], binary=binary, prepare=True).fetchall(), [(1, "***")])
        # The description of a statement agrees with its answer.
        ann.pgconn.prepare(b"again", b"INSERT INTO vault VALUES (2, '{}') RETURNING *")
        self.assertEqual(ann.pgconn.describe_prepared(b"again").ftype(1), psycopg.postgres.types["text"].oid)
        self.assertEqual(ann.pgconn.exec_prepared(b"again", []).get_value(0, 1), b"***")

    def test_statements_of_operators_are_described_with_their_rows(self):
        for i, (sql, first) in enumerate({b"STORAGE CHECK local": b"storage_id", b"CLUSTER SNAPSHOT": b"action", b"SUBSCRIBE TO t": b"status"}.items()):
            self.db.pgconn.prepare(b"s%d" % i, sql)
            self.assertEqual(self.db.pgconn.describe_prepared(b"s%d" % i).fname(0), first)

    def test_a_description_has_the_columns_of_the_answer_and_no_effect(self):
        self.db.execute("CREATE TOPIC public.described")
        offsets = "SELECT count(*) FROM system.topic_offsets WHERE group_id = 'described'"
        for sql in (b"ACK public.described GROUP 'described' UPTO OFFSET 0", b"CONSUME FROM public.described", b"SHOW NAMESPACES",
                    b"EXPLAIN ANALYZE SELECT 1", b"CREATE TABLE described (id INT)"):
            self.db.pgconn.prepare(b"", sql)
            told = self.db.pgconn.describe_prepared(b"")
            self.assertEqual(told.status, psycopg.pq.ExecStatus.COMMAND_OK, sql)
            if sql.startswith(b"ACK"):
                self.assertEqual((told.nfields > 0, self.value(offsets)), (True, 0))
                continue
            given = self.db.pgconn.exec_(sql)
            self.assertEqual(given.error_message, b"", sql)
            self.assertEqual(*[[(r.fname(i), r.ftype(i)) for i in range(r.nfields)] for r in (told, given)])

    def test_unlisten_ends_each_query_however_fast_it_comes(self):
        queries = ['"SELECT * FROM public.t WHERE id = %d"' % i for i in range(40)]
        with PgServer(extra=GENEROUS.replace("max_messages_per_sec = 1000000", "max_messages_per_sec = 50")) as server, server.pg() as db:
            db.execute("CREATE TABLE t (id INT PRIMARY KEY)")
            for verb in ("LISTEN", "UNLISTEN"):
                for query in queries:
                    db.execute("%s %s" % (verb, query))
            self.assertEqual(db.execute("SELECT count(*) FROM system.live").fetchall(), [(0,)])

    def test_a_with_query_may_have_the_name_of_a_catalog_table(self):
        self.assertEqual(self.rows("WITH pg_tables AS (SELECT 7 AS id), pg_x AS (TABLE pg_tables) SELECT id FROM pg_x"), [(7,)])

    def test_a_view_may_use_the_labels_of_its_calls(self):
        self.db.execute("CREATE TABLE tallies (id INT PRIMARY KEY, g TEXT, count INT); INSERT INTO tallies VALUES (1, 'a', 1), (2, 'a', 1), (3, 'b', 9)")
        for query in ("SELECT g, count(*) FROM tallies GROUP BY g, count ORDER BY count DESC LIMIT 1",
                      "SELECT g, sum(id) FILTER (WHERE id IN (1, 2))::int -- a comment\nFROM tallies GROUP BY g ORDER BY sum",
                      "SELECT id, (SELECT count FROM (SELECT count(*) FROM tallies) s) FROM tallies ORDER BY id",
                      "SELECT (length(g)), g AS length2 FROM tallies ORDER BY id"):
            self.db.execute("CREATE VIEW tallied AS " + query)
            self.assertEqual(self.rows("TABLE tallied"), self.rows(query), query)
            self.db.execute("DROP VIEW tallied")
        self.db.execute("CREATE VIEW tallied AS SELECT count, count(*) FROM tallies GROUP BY count")
        self.assertEqual(self.rows("SELECT count FROM tallied ORDER BY 1"), [(1,), (9,)])

    def test_a_type_may_begin_with_reg(self):
        self.assertEqual(self.rows("SELECT 'north'::public.region"), [("north",)])

    def test_arrays_as_parameters(self):
        for keys in ([1, 3], [2], [], list(range(3, 5000))):
            for mark in ("%t", "%b"):
                self.assertEqual(self.rows("SELECT id FROM t WHERE id = ANY (" + mark + ")", [keys]), [(k,) for k in keys if k < 4])
        self.assertEqual(self.rows("SELECT id FROM t ORDER BY id = ANY (%s) DESC, id LIMIT 1", [[]]), [(1,)])
        self.assertEqual(self.rows("SELECT count(*) = ANY ('{}'), max(id) <> ALL ('{}') FROM t"), [(False, True)])
        self.assertEqual(self.rows("SELECT * FROM unnest(%s::int[], %s::text[]) ORDER BY 1", [[1, 2], ["a"]]), [(1, "a"), (2, None)])
        many = range(20_000)
        self.assertEqual(self.rows("SELECT count(*), max(d)::text FROM unnest(%s::varchar[], %s::date[]) t(s, d)",
                                   [[str(i) for i in many[:9000]], [datetime.date(2020, 1, 1)] * 5000]), [(9000, "2020-01-01")])
        self.assertEqual(self.value("SELECT count(*) FROM unnest(%s::int[])", [list(many)]), len(many))
        self.assertEqual(self.rows("SELECT unnest('{b,a}'::text[]) AS x ORDER BY x"), [("a",), ("b",)])
        # Functions that give rows come after *, windows and aggregates.
        two = "FROM (VALUES (1), (2)) t(id) ORDER BY 1, 2"
        self.assertEqual(self.rows("SELECT *, unnest(ARRAY[7, 8]) " + two), [(1, 7), (1, 8), (2, 7), (2, 8)])
        self.assertEqual(self.rows("SELECT row_number() OVER (ORDER BY id), generate_series(1, 2) " + two), [(1, 1), (1, 2), (2, 1), (2, 2)])
        self.assertEqual(self.rows("SELECT count(*), generate_series(1, 2) " + two), [(2, 1), (2, 2)])
        self.assertEqual(self.rows("SELECT unnest(ARRAY[id, 1]) AS tag, count(*) " + two.replace("ORDER", "GROUP BY tag ORDER")), [(1, 3), (2, 1)])
        self.assertEqual(self.rows("SELECT unnest(string_to_array(s, ',')) FROM (VALUES ('a,b,c')) t(s)"), [("a",), ("b",), ("c",)])
        self.assertEqual(self.rows("SELECT generate_series(1, 2), unnest(ARRAY['a'])"), [(1, "a"), (2, None)])
        self.assertEqual(self.rows("SELECT id, unnest(array_agg(id + 5)) " + two.replace("ORDER", "GROUP BY id ORDER")), [(1, 6), (2, 7)])
        self.assertEqual(self.rows("SELECT generate_series(1, 1000000000) LIMIT 2"), [(1,), (2,)])
        self.assertEqual(self.state("SELECT *, generate_subscripts(ARRAY[7, 8], 1) " + two), "0A000")
        self.assertEqual(self.rows("SELECT generate_series(1, 3), string_to_table('a,b', ',')"), [(1, "a"), (2, "b"), (3, None)])
        self.assertEqual(self.state("SELECT generate_subscripts(ARRAY[7, 8], 1), string_to_table('a,b', ',')"), "0A000")
        self.assertEqual(self.rows("SELECT string_to_table(s, ',') AS w, count(*) FROM (VALUES ('a,b,a')) t(s) GROUP BY w ORDER BY 1"), [("a", 2), ("b", 1)])
        # GROUP BY takes a column before an output of the same name.
        self.assertEqual(self.rows("SELECT count(*), generate_series(1, id) AS id " + two.replace("ORDER", "GROUP BY id ORDER")), [(1, 1), (1, 1), (1, 2)])
        self.assertEqual(self.rows("SELECT unnest(array_agg(5)) AS id FROM (VALUES (1), (2)) t(id) GROUP BY id"), [(5,), (5,)])

    def test_calls_of_current_schema_count_with_their_length(self):
        self.db.execute("SET search_path = '%s'" % ("a" * 3900))
        self.addCleanup(self.db.execute, "RESET search_path")
        with self.assertRaisesRegex(psycopg.Error, "too many"):
            self.db.execute("SELECT coalesce(%s)" % ", ".join(["current_schema"] * 5000))


VALUES = {
    "bool": [True, False], "smallint": [-32768, 1], "int": [2**31 - 1, 0], "bigint": [-2**63, 2**53 + 1], "real": [1.5, -0.25],
    "float8": [0.1, 1e300], "numeric(30, 7)": [decimal.Decimal("-12345678901234567890.0000001"), decimal.Decimal("0.0001")],
    "text": ["", 'ü \t\n\\ "N", \'😀'], "bytea": [b"", bytes(range(256))], "uuid": [uuid.UUID(int=7), uuid.UUID(int=2**128 - 1)],
    "date": [datetime.date(1, 1, 1), datetime.date(2024, 2, 29)], "time": [datetime.time(0), datetime.time(23, 59, 59, 999999)],
    "timestamp": [datetime.datetime(1969, 12, 31, 23, 59, 59, 1), datetime.datetime(9999, 1, 1)],
    "timestamptz": [datetime.datetime(2024, 1, 1, tzinfo=datetime.timezone(datetime.timedelta(hours=h))) for h in (0, 5)],
}


class TestValues(PgTest):
    def test_numbers_with_many_digits(self):
        self.assertEqual(self.db.execute("SELECT %b::numeric(10, 5)::text", [decimal.Decimal(0.00001)]).fetchone(), ("0.00001",))
        with self.assertRaisesRegex(psycopg.Error, "38 digits together"):
            self.db.execute("SELECT %s", [[decimal.Decimal(n) for n in ("0.5", "1e37", "0.25")]])

    def test_every_type_comes_back_as_text_and_binary(self):
        for kind, values in VALUES.items():
            for mark in ("%t", "%b"):
                with self.subTest(kind=kind, mark=mark):
                    cursor = self.db.cursor(binary=mark == "%b")
                    for value in values + [None]:
                        self.assertEqual(cursor.execute("SELECT %s, %s::%s" % (mark, mark, kind), [value] * 2).fetchone(), (value,) * 2)
                    self.assertEqual(cursor.execute("SELECT %s::%s[]" % (mark, kind), [values + [None]]).fetchone()[0], values + [None])

    def test_a_parameter_that_is_declared_an_interval_needs_no_cast(self):
        self.db.execute("CREATE TABLE dues (id INT PRIMARY KEY, at TIMESTAMP); INSERT INTO dues VALUES (1, '2024-03-01')")
        span = datetime.timedelta(days=1, seconds=1)
        for place in ("%t", "%b", "%s::interval"):
            self.assertEqual(self.value("SELECT at - %s FROM dues" % place, [span]), datetime.datetime(2024, 2, 28, 23, 59, 59))
            self.assertEqual(self.value("SELECT count(*) FROM dues WHERE at < now() - %s" % place, [span]), 1)
            self.assertEqual(self.value("SELECT max(at) - min(at) < %s FROM dues" % place, [span]), True)
        self.assertEqual(self.value("UPDATE dues SET at = at + %s WHERE id = 1 RETURNING at", [span]), datetime.datetime(2024, 3, 2, 0, 0, 1))
        for place, day in (("%s", 3), ("%s::interval", 4)):
            upsert = "INSERT INTO dues VALUES (1, now()) ON CONFLICT (id) DO UPDATE SET at = dues.at + %s RETURNING at" % place
            self.assertEqual(self.value(upsert, [span]).day, day)

    def test_any_keeps_each_cast_of_its_array(self):
        self.assertTrue(self.value("SELECT 1.50::numeric(10, 2) = ANY ('{1.504}'::numeric[]::numeric(10, 2)[])"))

    def test_columns_without_a_zone_drop_that_of_a_parameter(self):
        self.db.execute("CREATE TABLE moments (d DATE, t TIMESTAMP, z TIMESTAMPTZ, v TEXT)")
        for sent in ("2024-01-01t10:00:00+02", "2024-01-01 10:00:00.000000000000000000+02:00"):
            self.assertEqual(self.rows("SELECT %s::timestamp::text", [sent]), [("2024-01-01 10:00:00",)])
        for sent in ("0044-03-15 10:00:00+02 BC", "0044-03-15 10:00:00 BC"):
            self.assertEqual(self.rows("SELECT %s::timestamp::text", [sent]), [("0044-03-15 10:00:00 BC",)])
        sent = "2024-01-01T00:30:00.000+05:00"
        self.assertEqual(self.rows("INSERT INTO moments VALUES (%s, %s, %s, %s) RETURNING d::text, t::text, z::timestamp::text, v", [sent] * 4),
                         [("2024-01-01", "2024-01-01 00:30:00", "2023-12-31 19:30:00", sent)])

    def test_every_instant_is_sent_and_read_with_a_zone(self):
        self.server.login().sql("CREATE TABLE public.zoned (id INT PRIMARY KEY, z TIMESTAMPTZ) WITH (TYPE = 'SHARED')")
        self.db.execute("INSERT INTO zoned VALUES (1, %s)", ["1970-01-01 05:00:00+05"])
        self.server.psql("-c", "COPY zoned FROM STDIN CSV", text="2,1970-01-01 05:00:00+05")
        epoch = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)
        for binary in (False, True):
            for sql in ("SELECT z, to_timestamp(0) FROM zoned WHERE id = 1", "SELECT min(z), max(z) FROM zoned GROUP BY id / 10"):
                self.assertEqual(self.db.execute(sql, binary=binary).fetchall(), [(epoch, epoch)], sql)
        self.assertEqual([value.tzinfo is None for value in self.rows("SELECT now(), localtimestamp")[0]], [False, True])

    def test_an_error_is_utf8_and_names_bytes_that_are_not(self):
        with self.assertRaises(psycopg.DataError) as raised:
            self.db.execute("SELECT decode('é', 'hex')")
        message = raised.exception.pgresult.error_field(psycopg.pq.DiagnosticField.MESSAGE_PRIMARY)
        self.assertIn("invalid hexadecimal digit", message.decode("utf-8"))
        self.db.execute("CREATE TABLE encoded (v TEXT)")
        for line in (b"\xff\n", b"a\\000\n"):
            with self.assertRaisesRegex(psycopg.DataError, "row 2: invalid byte sequence"):
                with self.db.cursor().copy("COPY encoded FROM STDIN") as copy:
                    copy.write(b"fine\n" + line)

    def test_a_stored_text_cannot_say_user_ambiguously(self):
        self.db.execute('CREATE TABLE authored (id INT PRIMARY KEY, "user" TEXT)')
        for statement in ("CREATE POLICY own ON authored USING (%s)", "CREATE VIEW own AS SELECT id AS user FROM authored WHERE %s"):
            with self.assertRaisesRegex(psycopg.Error, "write CURRENT_USER"):
                self.db.execute(statement % '"user" = user')
            self.db.execute(statement % "authored.user = current_user")
        self.server.login().sql("CREATE VIEW public.authors AS SELECT id FROM public.authored WHERE USER <> '' AND user <> 'x'")
        self.assertIn("""WHERE "user" <> '' AND "user" <> 'x'""", self.value("SELECT pg_get_viewdef('authors'::regclass)"))

    def test_a_parameter_that_is_cast_to_a_double_stays_one_beside_a_decimal(self):
        self.db.execute("CREATE TABLE priced (id INT PRIMARY KEY, d NUMERIC(10, 2)); INSERT INTO priced VALUES (1, 1)")
        self.assertEqual(self.rows("SELECT d * %s::float8, d = %s::float8 FROM priced", [1e-12, 1.00000000001]), [(1e-12, False)])

    def test_functions_over_arrays_keep_to_their_query_and_their_array(self):
        self.assertEqual(self.rows("SELECT generate_subscripts(ARRAY[5, 6], 1), ARRAY(SELECT unnest(ARRAY[7, 8, 9])) ORDER BY 1"),
                         [(1, [7, 8, 9]), (2, [7, 8, 9])])
        self.assertEqual(self.rows("SELECT generate_series(1, 2), (SELECT count(*) FROM (SELECT unnest(ARRAY[7, 8, 9])) s)"), [(1, 3), (2, 3)])
        self.assertEqual(self.rows("SELECT generate_subscripts(ARRAY[5], 1), unnest(ARRAY[7, 8]) ORDER BY 2"), [(1, 7), (None, 8)])
        self.assertEqual(self.rows("SELECT array_lower(a, 1), array_upper(a, 1), array_lower(a, 2), array_upper(a, 2) FROM (SELECT ARRAY[5, 6] a) s"),
                         [(1, 2, None, None)])
        query = "SELECT generate_subscripts(ARRAY[5, 6], %s::int) ORDER BY 1"
        self.assertEqual(self.db.execute(query, [1], prepare=True).fetchall(), [(1,), (2,)])
        with self.assertRaises(psycopg.errors.FeatureNotSupported):
            self.db.execute(query, [2], prepare=True)
        self.assertEqual(self.state("SELECT generate_subscripts(ARRAY[5, 6], 1, true)"), "0A000")

    def test_a_parameter_behind_a_star_does_not_take_the_type_of_another_column(self):
        self.db.execute("CREATE TABLE starred (id INT PRIMARY KEY, n INT, d NUMERIC(5, 2))")
        self.db.pgconn.prepare(b"behind", b"INSERT INTO starred SELECT s.*, $1 FROM (SELECT 1, 2) s(a, b)")
        self.assertNotEqual(self.db.pgconn.describe_prepared(b"behind").param_type(0), psycopg.postgres.types["int4"].oid)

    def test_tables_of_one_name_are_told_apart_by_their_namespaces(self):
        for statement in ("CREATE SCHEMA n1", "CREATE SCHEMA n2", "CREATE TABLE n1.t (id INT PRIMARY KEY, x TEXT)", "CREATE TABLE n2.t (id INT PRIMARY KEY, x INT)",
                          "INSERT INTO n1.t VALUES (1, '007'), (2, '7')", "INSERT INTO n2.t VALUES (1, 7)"):
            self.db.execute(statement)
        self.db.pgconn.prepare(b"", b"SELECT n1.t.x FROM n1.t, n2.t WHERE n1.t.x = $1 AND n2.t.x = $2")
        described = self.db.pgconn.describe_prepared(b"")
        self.assertEqual([described.param_type(i) for i in (0, 1)], [psycopg.postgres.types[name].oid for name in ("text", "int4")])
        self.assertEqual(self.db.execute("UPDATE n1.t SET x = 'y' FROM n2.t WHERE n1.t.id > n2.t.id").rowcount, 1)
        self.assertEqual(self.db.execute("DELETE FROM n1.t USING n2.t WHERE n1.t.id = n2.t.id").rowcount, 1)
        self.assertEqual(self.db.execute("SELECT * FROM n1.t").fetchall()[0][:2], (2, "y"))

    def test_parameters_of_operators_and_functions_have_the_types_of_postgresql(self):
        self.db.execute("CREATE TABLE operands (i INT PRIMARY KEY, y BYTEA, j JSONB, z TIMESTAMPTZ, s TEXT)")
        for expression, name in (("y || $1", "bytea"), ("$1 || y", "bytea"), ("s || $1", "text"), ("encode($1, 'hex')", "bytea"), ("j ? $1", "text"),
                                 ("j #> $1", "text[]"), ("j #>> $1", "text[]"), ("z < now() - $1 * interval '1 day'", "float8"),
                                 ("z < now() - interval '1 day' / $1", "float8"), ("to_timestamp($1)", "float8"), ("power(i, $1)", "float8"),
                                 ("mod(i, $1)", "int4"), ("abs($1)", "float8"), ("nvl(i, 1.5::float8) = $1", "float8"), ("array_contains($1, i)", "int4[]"),
                                 ("array_cat(ARRAY[i], $1)", "int4[]"), ("make_time($1, 0, 0)", "int4"), ("to_hex($1)", "int8"),
                                 ("(ARRAY[1, 2])[$1]", "int4"), ("j[$1]", "text"), ("(i > 3) = $1", "bool"), ("(z IS NULL) = $1", "bool"), ("(j -> 'a')['b'][$1]", "text"), ("(string_to_array(s, ' '))[$1]", "int4"),
                                 ("z::timestamp BETWEEN $1 AND now()", "timestamp"), ("date_bin('1 hour', z) = $1", "timestamptz"),
                                 ("(SELECT max(i) FROM (%s) u)" % " UNION ALL ".join(["SELECT i FROM operands WHERE i = $1"] * 150), "int4"),
                                 ("(SELECT 1 UNION SELECT * FROM " * 10 + "(SELECT i FROM operands WHERE i = $1)" + " x)" * 10, "int4"),
                                 ("z AT TIME ZONE 'UTC' > $1", "timestamp"), ("z::timestamp AT TIME ZONE 'UTC' > $1", "timestamptz"),
                                 ("date_bin('1 hour', z, $1)", "timestamptz"), ("(z, z) OVERLAPS ($1, z)", "timestamptz"), ("$1 IS TRUE", "bool"),
                                 ("EXISTS (SELECT 1) = $1", "bool"), ("array_position($1, i)", "int4[]"), ("array_append(ARRAY[i], $1)", "int4"),
                                 ("string_to_array(s, ' ') && $1", "text[]"), ("percentile_cont($1) WITHIN GROUP (ORDER BY i)", "float8"),
                                 ("(SELECT 1 FROM (SELECT b.* FROM (SELECT 1 z) a, operands b) x WHERE z > $1)", "timestamptz"),
                                 ("(SELECT 1 FROM (SELECT *, true FROM operands) x(a, b, c, d, e, f) WHERE f = $1)", "bool"),
                                 ("(z::date, z::date) OVERLAPS ($1, $1)", "timestamptz"), ("date_bin('1 day', z::date, $1)", "timestamptz"),
                                 ("percentile_cont($1::float8 / 100) WITHIN GROUP (ORDER BY i)", "float8"),
                                 ("i ^ $1", "float8"), ("mod(i, 2) = $1", "int4"),
                                 ("coalesce(z::timestamp, now()) < $1", "timestamptz"), ("sum(CASE WHEN i > 0 THEN $1 ELSE 0 END)", "int4"),
                                 ("$1 IN (SELECT i UNION SELECT i::float8)", "float8"), ("stddev(i) > $1", "float8"), ("ARRAY[i, $1]", "int4"),
                                 ("lag(i, 1, $1) OVER ()", "int4"), ("sum(i) OVER (ORDER BY i ROWS $1 PRECEDING)", "int8"),
                                 ("(SELECT 1 FROM (SELECT row_number() OVER () k) x WHERE k <= $1)", "int8"),
                                 ("(SELECT max(n) FROM (VALUES (1), ($1)) v(n))", "int4"), ("(SELECT max(g) FROM generate_series(1, 9) g WHERE g > $1)", "int4"),
                                 ("(SELECT count(*) FROM generate_series($1, now(), interval '1 day'))", "timestamptz"),
                                 ("(WITH RECURSIVE r(k) AS (SELECT 1 UNION ALL SELECT k + 1 FROM r WHERE k < $1) SELECT max(k) FROM r)", "int4")):
            self.assertEqual(self.db.pgconn.prepare(b"", b"SELECT %s FROM operands" % expression.encode()).error_message, b"")
            described = self.db.pgconn.describe_prepared(b"")
            self.assertEqual(described.error_message, b"", expression)
            wanted = psycopg.postgres.types[name.rstrip("[]")]
            self.assertEqual(described.param_type(0), wanted.array_oid if name.endswith("[]") else wanted.oid, expression)

    def test_texts_without_a_type_give_the_answers_of_postgresql(self):
        self.db.execute("CREATE TABLE untyped (id INT PRIMARY KEY, s TEXT, z TIMESTAMPTZ)")
        self.db.execute("INSERT INTO untyped VALUES (1, 'a', '2024-01-01 10:00Z'), (2, 'b,c', '2024-01-01 14:00Z')")
        for rest, values, ids in (("WHERE id BETWEEN $1 AND $2 AND $1 <= $2", ["2", "10"], "2"),
                                  ("WHERE z + $1 > $2", ["1 hour", "2024-01-01 12:00Z"], "2"),
                                  ("WHERE id >= $1 AND id <= $2 AND $1 < $2 AND z + $3 > z", ["2", "10", "1 day"], "2"),
                                  ("WHERE z AT TIME ZONE 'UTC' > $1", ["2024-01-01 12:00+05"], "2"),
                                  ("WHERE id = ANY($1) ORDER BY array_position($1, id)", ["{2,1}"], "21"),
                                  ("WHERE ARRAY[s] @> $1", ["{a}"], "1"), ("WHERE $1 && string_to_array(s, ',')", ["{c,d}"], "2"),
                                  ("WHERE id > (SELECT percentile_cont($1) WITHIN GROUP (ORDER BY id) FROM untyped)", ["0.5"], "2")):
            result = self.db.pgconn.exec_params(b"SELECT id FROM untyped " + rest.encode(), [value.encode() for value in values])
            self.assertEqual(result.error_message, b"", rest)
            self.assertEqual("".join(result.get_value(i, 0).decode() for i in range(result.ntuples)), ids, rest)

    def test_bytes_without_a_type_are_appended_as_they_are(self):
        self.db.execute("CREATE TABLE appended (id INT PRIMARY KEY, y BYTEA); INSERT INTO appended VALUES (1, '')")
        sent = b"\\x41\x00\xff"
        self.assertEqual(self.db.pgconn.exec_params(b"UPDATE appended SET y = y || $1", [sent], None, [1]).error_message, b"")
        self.assertEqual(self.value("SELECT y FROM appended"), sent)

    def test_seconds_without_a_type_become_a_timestamp(self):
        for sent in ("1700000000", "2023-11-14 22:13:20"):
            self.assertEqual(self.value("SELECT to_timestamp(%s)::timestamp::text", [sent]), "2023-11-14 22:13:20")

    def test_the_elements_of_an_array_drop_their_zone_too(self):
        self.db.execute("CREATE TABLE listed (t TIMESTAMP, z TIMESTAMPTZ); INSERT INTO listed VALUES ('2020-03-02 01:30', '2020-03-01 20:00')")
        sent = '{"2020-01-01T00:00:00.000+00:00","2020-03-02T01:30:00.000+05:30"}'
        self.assertEqual(self.rows("SELECT t = ANY(%s), t <> ALL(%s), z = ANY(%s) FROM listed", [sent] * 3), [(True, False, True)])

    def test_an_offset_changes_no_other_parameter(self):
        self.db.execute("CREATE TABLE offsets (t TIMESTAMP, s TEXT); INSERT INTO offsets VALUES ('2020-03-02 01:30', 'hello 10')")
        query = "SELECT substring(s FROM %s), (t + %s)::text, t = %s, coalesce(t, now()) = %s FROM offsets"
        for _ in range(2):
            self.assertEqual(self.db.execute(query, ["1", "1 day"] + ["2020-03-02T01:30:00+05:30"] * 2, prepare=True).fetchall(),
                             [("1", "2020-03-03 01:30:00", True, False)])

    def test_copy_takes_every_spelling_of_a_boolean(self):
        for value, lines in (("1", 2), ("'true'", 2), ("on", 2), ("0", 1), ("'false'", 1), ("off", 1)):
            self.assertEqual(self.server.psql("-c", "COPY (SELECT 1) TO STDOUT (HEADER %s, FORMAT csv)" % value).count("\n"), lines, value)

    def test_set_config_with_null_resets(self):
        self.db.execute("SET statement_timeout = 7000")
        self.assertEqual(self.value("SELECT set_config('statement_timeout', NULL, false)"), "0")

    def test_a_copy_that_the_limits_cut_fails(self):
        with PgServer(limits="default_query_limit = 2") as server:
            server.psql("-c", "CREATE TABLE three (id INT PRIMARY KEY); INSERT INTO three VALUES (1), (2), (3)")
            with server.pg() as db:
                with self.assertRaisesRegex(psycopg.Error, "cut the rows"), db.cursor().copy("COPY three TO STDOUT") as copy:
                    list(copy)
                with db.cursor().copy("COPY (SELECT id FROM three LIMIT 10) TO STDOUT") as copy:
                    self.assertEqual(len(list(copy)), 3)

    def test_copy_writes_no_nul(self):
        for options in ("", "CSV"):
            sql = r"""COPY (SELECT '{"a": "x\u0000y"}'::json ->> 'a') TO STDOUT """ + options
            with self.assertRaisesRegex(psycopg.Error, "contains NUL"), self.db.cursor().copy(sql) as copy:
                list(copy)

    def test_a_declared_float_stays_one_as_a_factor(self):
        self.assertEqual(self.db.execute("SELECT round((1000000000.10::numeric(20, 2) * %s)::numeric, 2)::text, "
                                         "(123456789012345678.91::numeric(20, 2) + %s)::numeric(20, 2)::text",
                                         [4e-11, 0.5]).fetchall(), [("0.04", "123456789012345679.41")])
        self.assertEqual(self.db.execute("SELECT %s::text", [psycopg.types.numeric.Float4(0.1)]).fetchall(), [("0.1",)])

    def test_a_numeric_that_is_too_small_for_a_decimal_keeps_its_digits(self):
        small = decimal.Decimal("6.62607015e-34")
        self.assertEqual(self.db.execute("SELECT %s::float8, %s > 0", [small, decimal.Decimal("1e-50")]).fetchall(), [(float(small), True)])

    def test_an_offset_counts_anywhere_in_a_long_array(self):
        days = "{%s2024-06-01 12:00:00+05}" % ("2024-01-01," * 500)
        self.assertTrue(self.value("SELECT '2024-06-01 12:00'::timestamp = ANY(%s)", [days]))

    def test_long_unions_keep_the_digits_of_their_literals(self):
        self.db.execute("CREATE TABLE amounts (id INT PRIMARY KEY, v NUMERIC(20, 2))")
        self.db.execute("INSERT INTO amounts " + " UNION ALL ".join("SELECT %d, 12345678901234.56" % i for i in range(150)))
        self.assertEqual(self.rows("SELECT DISTINCT v::text FROM amounts"), [("12345678901234.56",)])

    def test_a_pool_that_opens_at_once_waits_for_the_rate_of_logins(self):
        with PgServer("[rate_limit]\nmax_auth_requests_per_ip_per_sec = 20\n") as server, ThreadPoolExecutor(45) as pool:
            for wire in list(pool.map(lambda _: Wire(server), range(45))):
                self.assertEqual(wire.ask(message("Q", "SELECT 1")), "T D C Z")
                wire.close()

    def test_copy_drops_the_zone_too(self):
        self.db.execute("CREATE TABLE copied (d DATE, t TIMESTAMP, z TIMESTAMPTZ)")
        self.server.psql("-c", "COPY copied FROM STDIN CSV", text=",".join(["2024-01-01 00:30:00+05"] * 3))
        self.assertEqual(self.server.psql("-Atc", "TABLE copied"), "2024-01-01|2024-01-01 00:30:00|2023-12-31 19:30:00+00\n")
        self.assertEqual(self.server.psql("-c", "COPY copied TO STDOUT (FORMAT csv, HEADER)").splitlines()[0], "d,t,z")

    def test_the_name_of_a_column_does_not_change_its_type(self):
        self.assertEqual(self.db.execute("SELECT 'hello' AS elemdelim").description[0].type_code, 25)

    def test_lines_of_copy_end_in_one_of_three_ways(self):
        self.db.execute("CREATE TABLE lines (v TEXT)")

        def load(text, options):
            self.db.execute("DELETE FROM lines")
            with self.db.cursor().copy("COPY lines FROM STDIN " + options) as copy:
                copy.write(text)
            return [v for v, in self.rows("SELECT v FROM lines ORDER BY v")]
        for end in ("\n", "\r\n", "\r"):
            self.assertEqual(load(end.join(("v", "a", '"b\r\nc"', "")), "CSV HEADER"), ["a", "b\r\nc"])
            self.assertEqual(load(end.join(("a", "b\\\rc", "d")), ""), ["a", "b\rc", "d"])
        self.assertRaises(psycopg.DataError, load, "a\nb\rc\n", "")

    def test_a_text_beside_a_decimal_keeps_its_digits(self):
        self.db.execute("CREATE TABLE prices (id INT PRIMARY KEY, n NUMERIC(10, 2)); INSERT INTO prices VALUES (1, 1000)")
        for form, value in {"n * %s": "1075", "%s + n": "1001.075", "n / %s < 931": True, "coalesce(%s, n)": "1.075", "least(n, %s)": "1.075",
                            "CASE WHEN n > 0 THEN %s ELSE n END": "1.075", "nullif(%s, n)": "1.075", "%s IN (n, 1.08::numeric(3, 2))": False}.items():
            for table in ("prices", "prices JOIN prices other (id, m) USING (id)"):  # both engines
                sql = "SELECT %s FROM %s" % (form, table)
                expected = decimal.Decimal(value)
                self.assertEqual(self.value(sql % "'1.075'"), expected, sql)
                self.value(sql, ["2"])  # its plan must not serve the next value
                for text in ("1.075", "1075e-3", " 1.07500"):
                    self.assertEqual(self.value(sql, [text]), expected, sql)
        self.assertEqual(self.value("SELECT (n + %s)::text FROM prices", ["1.500"]), "1001.50")
        for table in ("prices", "prices JOIN prices other (id, m) USING (id)"):
            self.assertEqual(self.value("SELECT (n * %s * %s * '1.19' * %s)::text FROM " + table, ["1.075", "2", "0.9"]), "2302.65000000")
            self.assertEqual(self.value("SELECT n * '0.3333333333333333' * '500' FROM " + table), decimal.Decimal("166666.66666666665"))
            for factor in (decimal.Decimal(1) / 3, decimal.Decimal(0.333333)):
                self.assertEqual(self.value("SELECT round(n::numeric * %%s, 2) + round(n * %%s, 2) FROM %s" % table, [str(factor)] * 2), decimal.Decimal("666.66"))
            self.assertEqual(self.value("SELECT n = %s FROM " + table, ["1000.004" + "0" * 420]), False)
            self.assertEqual(self.value("SELECT n < %s FROM " + table, ["100000000000." + "1" * 28]), True)
        self.assertEqual(self.value("SELECT coalesce(n, %s) FROM prices", ["0." + "3" * 38]), 1000)

    def test_copy_reads_what_it_writes(self):
        rows = [*zip(*VALUES.values()), (None,) * len(VALUES)]
        self.db.execute("CREATE TABLE every (%s)" % ", ".join("c%d %s" % column for column in enumerate(VALUES)))
        self.db.cursor().executemany("INSERT INTO every VALUES (%s)" % ", ".join(["%s"] * len(VALUES)), rows)
        for options in ("FORMAT text", "FORMAT csv, HEADER", "FORMAT csv, DELIMITER ';', QUOTE '''', NULL 'x'", "FORMAT binary"):
            with self.db.cursor().copy("COPY every TO STDOUT (%s)" % options) as copy:
                data = b"".join(copy)
            self.db.execute("DELETE FROM every")
            with self.db.cursor().copy("COPY every FROM STDIN (%s)" % options) as copy:
                for at in range(0, len(data), 7):
                    copy.write(data[at:at + 7])
            self.assertEqual(self.rows("SELECT * FROM every"), rows, options)

    def test_copy_refuses_options_with_which_it_could_not_read_its_rows_again(self):
        for options in ("DELIMITER 'n'", "FORMAT csv, DELIMITER '\"'", "DELIMITER ',', NULL 'a,b'", "QUOTE '\"'"):
            with self.assertRaises(psycopg.Error, msg=options), self.db.cursor().copy("COPY (SELECT 1) TO STDOUT (%s)" % options) as copy:
                b"".join(copy)

    def test_a_long_comment_does_not_take_a_statement_out_of_its_script(self):
        self.db.execute("CREATE TABLE commented (id int)")
        self.state("INSERT INTO commented VALUES (1); CREATE /* %s */ TABLE never (id int); SELECT 1 / 0" % ("x" * 300))
        self.assertEqual(self.rows("SELECT id FROM commented"), [])

    def test_copy_is_all_or_nothing_unless_it_is_told_otherwise(self):
        self.db.execute("CREATE TABLE many (id INT PRIMARY KEY, v TEXT)")
        lines = "".join("%d\trow\n" % i for i in range(20000))

        def load(text):
            with self.db.cursor().copy("COPY many FROM STDIN") as copy:
                copy.write(text)
        for last in ("0\tagain\n", "too few\n", "-1\ttoo\tmany\n"):
            self.assertRaises(psycopg.Error, load, lines + last)
            self.assertEqual(self.value("SELECT count(*) FROM many"), 0)
        load(lines)
        self.assertEqual(self.db.execute("DELETE FROM many").rowcount, 20000)
        self.db.execute("SET copy_in_parts = on")
        self.assertRaises(psycopg.Error, load, lines + "too few\n")
        self.assertGreater(self.value("SELECT count(*) FROM many"), 19000)

    def test_a_file_cell_that_is_no_json_arrives_as_a_string(self):
        self.db.execute("CREATE TABLE attached (id INT PRIMARY KEY, f FILE); INSERT INTO attached VALUES (1, 'junk'), (2, '{}')")
        for binary in (False, True):
            self.assertEqual(self.db.execute("SELECT f FROM attached ORDER BY id", binary=binary).fetchall(), [("junk",), ({},)])

    def test_the_parts_of_an_ordinary_account_s_copy_leave_room_for_indexes(self):
        ann = self.session("ann")
        ann.execute("CREATE USER TABLE indexed (id INT PRIMARY KEY, a INT UNIQUE, b INT UNIQUE, c INT UNIQUE, d INT UNIQUE)")
        ann.execute("SET copy_in_parts = on")
        with ann.cursor().copy("COPY indexed FROM STDIN") as copy:
            copy.write("".join("\t".join([str(i)] * 5) + "\n" for i in range(3000)))
        self.assertEqual(ann.execute("SELECT count(*) FROM indexed").fetchone()[0], 3000)


class TestNotifications(PgTest):
    def heard(self, db, count):
        return [(note.channel, note.payload) for note in db.notifies(timeout=20, stop_after=count)]

    def test_sessions_of_one_account_hear_what_is_committed(self):
        listener, ann = self.session("ann"), self.session("ann")
        listener.execute("LISTEN news; LISTEN old; UNLISTEN old")
        self.session("bob").execute("NOTIFY news, 'of somebody else'")
        ann.execute("BEGIN; NOTIFY news, 'taken back'; ROLLBACK; NOTIFY old")
        ann.execute("BEGIN; NOTIFY news, 'first'; SAVEPOINT a; NOTIFY news, 'taken back'; ROLLBACK TO a; COMMIT")
        self.assertIsNotNone(self.state("SELECT pg_notify('news', 'failed'), current_setting('no_such')", db=ann))
        ann.execute("SELECT pg_notify('news', %s)", ["second"])
        self.assertEqual(self.heard(listener, 2), [("news", "first"), ("news", "second")])

    def test_a_name_that_only_begins_like_a_query_is_a_plain_channel(self):
        listener, ann = self.session("ann"), self.session("ann")
        names = ["table changes", "values changed", "with love", "(old) news", "select"]
        for name in names:
            listener.execute('LISTEN "%s"' % name)
            ann.execute('NOTIFY "%s"' % name)
        self.assertEqual(self.heard(listener, len(names)), [(name, "") for name in names])
        self.assertIsNotNone(self.state('LISTEN "SELECT\t*\tFROM\tpublic.absent"'))

    def test_a_notification_arrives_although_its_sender_leaves_during_the_commit(self):
        self.db.execute("CREATE USER TABLE outbox (id INT PRIMARY KEY)")
        listener, sender = self.session("ann"), Wire(self.server, "ann")
        listener.execute("LISTEN news")
        sender.ask(message("Q", "BEGIN; INSERT INTO outbox VALUES (1); NOTIFY news, 'sent'"))
        with slow_commits(self.server, 1000):
            sender.send(message("Q", "COMMIT"))
            until(lambda: not self.root.rows("SELECT 1 FROM system.transactions WHERE write_count > 0"), "the commit has begun")
            sender.close()
            self.assertEqual(self.heard(listener, 1), [("news", "sent")])

    def test_a_commit_pays_for_the_listeners_that_came_after_its_notifications(self):
        with PgServer("[rate_limit]\nmax_queries_per_sec = 600\nmax_auth_requests_per_ip_per_sec = 1000\n") as server:
            first, second, *listeners = (Wire(server) for _ in range(102))
            for sender in (first, second):
                self.assertNotIn("E", sender.ask(message("Q", "BEGIN;" + "".join("NOTIFY news, '%d';" % i for i in range(200)))))
            for wire in (first, second, *listeners):
                self.addCleanup(wire.close)
            for listener in listeners:
                self.assertEqual(listener.ask(message("Q", "LISTEN news")), "C Z")
            # It costs 2 500 statements, more than the account can save up.
            self.assertEqual(first.ask(message("Q", "COMMIT")), "C Z")
            self.assertEqual(second.ask(message("Q", "COMMIT")), "E53400 Z")
            self.assertEqual([listeners[0].read()[0] for _ in range(200)], ["A"] * 200)

    def test_a_notification_waits_for_the_end_of_a_long_result(self):
        listener = Wire(self.server, "ann")
        self.addCleanup(listener.close)
        listener.ask(message("Q", "LISTEN news"))
        listener.send(message("Q", "SELECT repeat('x', 4000000), repeat('y', 4000000), repeat('z', 4000000), repeat('w', 4000000)"))
        self.assertEqual(listener.read()[0], "T")
        self.session("ann").execute("NOTIFY news, 'HELLO'")  # the row is stuck in the socket
        messages = [listener.read() for _ in range(4)]
        self.assertEqual(sorted(kind for kind, _ in messages), ["A", "C", "D", "Z"])
        self.assertEqual([kind for kind, body in messages if b"HELLO" in body], ["A"])

    def test_notifications_that_wait_count_as_unsent(self):
        listener = Wire(self.server, "ann")
        self.addCleanup(listener.close)
        listener.ask(message("Q", "LISTEN news"))
        listener.send(message("Q", "SELECT repeat('x', 4000000), repeat('y', 4000000), repeat('z', 4000000), repeat('w', 4000000)"))
        self.assertEqual(listener.read()[0], "T")
        self.session("ann").execute("".join("NOTIFY news, '%d%s';" % (i, "x" * 1000) for i in range(100)))
        self.assertGreater(int(self.root.value("SELECT bytes FROM system.memory WHERE subsystem = 'live' AND part = 'unsent'")), 100_000)

    def test_changes_wait_for_the_end_of_a_long_result(self):
        self.db.execute("CREATE USER TABLE busy (id INT PRIMARY KEY)")
        listener, ann, over = self.session("ann"), self.session("ann"), threading.Event()
        listener.execute('LISTEN "SELECT * FROM public.busy"')
        heard, written = [], []
        listener.add_notify_handler(lambda note: heard.extend(row["id"] for row in json.loads(note.payload)["rows"]))

        def write():
            while not over.is_set():
                written.append(ann.execute("INSERT INTO busy VALUES (%s) RETURNING id", [len(written)]).fetchone()[0])
        writer = threading.Thread(target=write)
        writer.start()
        try:
            for _ in range(3):
                self.assertEqual(len(listener.execute("SELECT g, repeat('x', 100) FROM generate_series(1, 50000) g").fetchall()), 50000)
        finally:
            over.set()
            writer.join()
        wait_for(lambda: listener.execute("SELECT 1") and heard == written, 20)

    def test_a_query_is_a_channel(self):
        self.db.execute("CREATE USER TABLE tasks (id INT PRIMARY KEY, done BOOL)")
        listener, ann = self.session("ann"), self.session("ann")
        for query in ("SELECT id FROM public.tasks WHERE NOT done", "SELECT id FROM public.tasks WHERE NOT done" + " AND id > 0" * 200):
            listener.execute('LISTEN "%s"' % query)
            self.session("bob").execute("INSERT INTO tasks VALUES (7, false) ON CONFLICT DO NOTHING")
            for sql in ("INSERT INTO tasks VALUES (1, false), (2, true)", "UPDATE tasks SET done = true", "DELETE FROM tasks"):
                ann.execute(sql)
            changes = [(channel, json.loads(payload)) for channel, payload in self.heard(listener, 2)]
            self.assertEqual([(channel, c["change_type"], [row["id"] for row in c.get("rows") or c["old_values"]]) for channel, c in changes],
                             [(query, "insert", [1]), (query, "delete", [1])])
            listener.execute('UNLISTEN "%s"' % query)
            self.assertEqual(self.value("SELECT count(*) FROM system.live"), 0)
        listener.execute('LISTEN "SELECT count(*) AS n FROM public.tasks"')
        ann.execute("INSERT INTO tasks VALUES (1, false), (2, true)")
        self.assertEqual([json.loads(payload)["rows"][0]["n"] for _, payload in self.heard(listener, 1)], ["2"])
        self.assertEqual(self.state('LISTEN "SELECT now() FROM public.tasks"'), "55000")

    def test_a_query_that_has_ended_can_be_listened_to_again(self):
        self.db.execute("CREATE TABLE old (id INT PRIMARY KEY); CREATE TABLE new (id INT PRIMARY KEY); CREATE VIEW v AS SELECT id FROM old")
        listener, listen = self.session(), 'LISTEN "SELECT * FROM public.v"'
        listener.execute(listen)
        self.db.execute("CREATE OR REPLACE VIEW v AS SELECT id FROM new")
        self.db.execute("ALTER TABLE old ADD COLUMN n INT")
        self.assertEqual([json.loads(payload)["code"] for _, payload in self.heard(listener, 1)], ["RESUME_TOO_OLD"])
        listener.execute(listen)
        self.db.execute("INSERT INTO new VALUES (1)")
        self.assertEqual([json.loads(payload)["change_type"] for _, payload in self.heard(listener, 1)], ["insert"])


if __name__ == "__main__":
    unittest.main()
