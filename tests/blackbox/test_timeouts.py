"""Statements end: when their time is over, when the server stops, when their client has gone."""
import concurrent.futures
import json
import os
import shutil
import signal
import socket
import struct
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from kalamdb import BINARIES, GENEROUS, Live, Server

MEASURES = True
WAITS = True

ROWS = 20000
# Slow for a row, in the row engine: some tenths of a millisecond, for it is tried from each character to the end. True
# for no row.
SLOW = "repeat(v, 5) ~ '[^x]+[xy]'"
# Hours of work for DuckDB.
SERIES = "generate_series(1, 100000) a, generate_series(1, 100000) b, generate_series(1, 100000) c"
JOIN = "SELECT count(*) FROM " + SERIES
# Rows without end, or nearly.
STREAM = "SELECT repeat('x', 1500) FROM " + SERIES


def server(seconds):
    return Server(GENEROUS + "\n[execution]\nhandler_timeout_seconds = %d\n" % seconds)


def fill(root):
    root.sql("CREATE NAMESPACE d; CREATE TABLE d.t (id INT PRIMARY KEY, n INT, v TEXT) WITH (TYPE = 'SHARED')")
    for base in range(0, ROWS, 1000):
        values = ", ".join("(%d, 0, 'abababababababababababab %d')" % (i, i) for i in range(base, base + 1000))
        root.sql("INSERT INTO d.t (id, n, v) VALUES " + values)


def wait_until_busy(s):
    """Until the process has computed for a while."""
    begun = s.cpu_seconds()
    deadline = time.monotonic() + 60
    while s.cpu_seconds() < begun + 0.4:
        assert time.monotonic() < deadline, "the server computes nothing"
        time.sleep(0.02)


def seconds_until_calm(s):
    """How long the process goes on computing."""
    begun = time.monotonic()
    while True:
        before = s.cpu_seconds()
        time.sleep(0.5)
        if s.cpu_seconds() - before < 0.1:
            return time.monotonic() - begun
        if time.monotonic() > begun + 60:
            return 60


def send_only(root, sql):
    """A request on a socket of its own whose answer nobody reads."""
    body = json.dumps({"sql": sql}).encode()
    s = socket.create_connection(("127.0.0.1", root.server.port))
    s.sendall(b"POST /v1/api/sql HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nAuthorization: Bearer "
              + root.token.encode() + b"\r\nContent-Length: %d\r\n\r\n" % len(body) + body)
    return s


class TestUnguardedLibrary(unittest.TestCase):
    def test_a_duckdb_whose_planning_could_not_be_ended_is_refused(self):
        pt_dynamic, dt_soname, dt_flags, df_bind_now = 2, 14, 30, 8
        with tempfile.TemporaryDirectory() as folder:
            for name in ("kalamdb-server", "libduckdb.so"):
                shutil.copy(os.path.join(BINARIES, name), folder)
            # The library can do without the entry for its own name, which becomes the flag of `-z now`.
            with open(os.path.join(folder, "libduckdb.so"), "r+b") as library:
                head = library.read(4096)
                first, size, count = struct.unpack_from("<32xQ14xHH", head)
                library.seek(dict(struct.unpack_from("<I4xQ", head, first + i * size) for i in range(count))[pt_dynamic])
                while struct.unpack("<Q8x", library.read(16)) != (dt_soname,):
                    pass
                library.seek(-16, os.SEEK_CUR)
                library.write(struct.pack("<QQ", dt_flags, df_bind_now))
            with Server(binaries=folder) as server:
                error = server.login().error("SELECT count(*) FROM generate_series(1, 2) a, generate_series(1, 2) b")
                self.assertIn("The analytical engine is not available", error.message)


class TestTimeouts(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = server(1).start()
        cls.root = cls.server.login()
        fill(cls.root)
        cls.root.sql("CREATE USER 'u' WITH PASSWORD 'pw' ROLE user")

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def assert_times_out(self, sql, number=1, client=None, params=None):
        begun = time.monotonic()
        error = (client or self.root).error(sql, params)
        took = time.monotonic() - begun
        self.assertEqual((error.status, error.code), (400, "SQL_EXECUTION_ERROR"), error)
        self.assertEqual(error.message, "Statement %d failed: Timeout: the statement exceeded "
                         "execution.handler_timeout_seconds (1)" % number)
        self.assertGreater(took, 0.95)
        self.assertLess(took, 5)

    def test_reads_of_both_engines_end_with_an_error(self):
        self.assert_times_out("SELECT id FROM d.t WHERE " + SLOW)
        self.assert_times_out("SELECT count(*) FROM d.t WHERE " + SLOW)
        self.assert_times_out("SELECT id FROM d.t WHERE " + SLOW + " ORDER BY n DESC")
        self.assert_times_out(JOIN)

    def test_the_servers_own_expressions_inside_duckdb_end_too(self):
        self.assert_times_out("SELECT n, count(*) FROM d.t WHERE " + SLOW + " GROUP BY n")

    def test_long_values_of_aggregates_and_sort_keys_count(self):
        long = "x" * 400000
        self.assert_times_out("SELECT %s FROM d.t" % ", ".join(["count(DISTINCT $1)"] * 60), params=[long])
        self.assert_times_out("SELECT id FROM d.t ORDER BY %s LIMIT 1" % ", ".join(["CASE WHEN n = 0 THEN $1 END"] * 60), params=[long])

    def test_an_expression_costs_no_more_than_its_text(self):
        long = "concat(%s)" % ",".join("n" * 20000)
        for key in "x1":
            self.assertEqual(len(self.root.rows("SELECT %s x FROM d.t WHERE id < 3 ORDER BY %s LIMIT 1" % (long, ",".join(key * 20000)))), 1)
        for query, innermost in (("%s", "n"), ("%s", "(SELECT 0)"), ("(SELECT %s)", "n")):
            nested = "nullif(" * 40 + innermost + ", 7)" * 40
            self.assertEqual(self.root.rows("SELECT %s FROM d.t GROUP BY n" % (query % nested)), [[0]])

    def test_a_long_text_waits_for_its_turn_no_longer_than_it_may_run(self):
        long = "INSERT INTO d.t (id) VALUES (0 IN (%s))" % ",".join("1" * 500000)
        names = ["long%d" % i for i in range(16)]
        for name in names:
            self.root.sql("CREATE USER %s WITH PASSWORD 'pw' ROLE user" % name)
        clients = [self.server.login(name, "pw") for name in names]
        with ThreadPoolExecutor(len(clients)) as pool:
            errors = list(pool.map(lambda client: client.error(long).message, clients))
        self.assertTrue(any(message.startswith("the statement exceeded") for message in errors), errors)  # it never ran

    def test_an_ordinary_user_reads_why(self):
        u = self.server.login("u", "pw")
        self.assert_times_out(JOIN, client=u)

    def test_a_write_over_its_time_changes_nothing(self):
        self.assert_times_out("UPDATE d.t SET n = n + 1 WHERE NOT " + SLOW)
        self.assert_times_out("DELETE FROM d.t WHERE NOT " + SLOW)
        self.assert_times_out("UPDATE d.t SET n = 1 WHERE id < (%s)" % JOIN)
        self.assertEqual(self.root.rows("SELECT count(*), sum(n) FROM d.t"), [[str(ROWS), "0"]])

    def test_a_streamed_result_is_closed_with_the_rows_that_were_sent(self):
        for sql in ("SELECT id, repeat(v, 50) FROM d.t WHERE NOT " + SLOW,
                    STREAM):
            status, body = self.root.post({"sql": sql})
            self.assertEqual((status, body["status"]), (200, "error"))
            self.assertIn("execution.handler_timeout_seconds (1)", body["error"]["message"])
            result = body["results"][0]
            self.assertGreater(len(result["rows"]), 10)
            self.assertEqual(result["row_count"], len(result["rows"]))

    def test_a_batch_tells_which_statement_it_was_and_times_each_by_itself(self):
        few = "SELECT count(*) FROM d.t WHERE id < 100 AND NOT " + SLOW
        self.assertEqual(len(self.root.sql("; ".join([few] * 8))), 8)
        self.assert_times_out("UPDATE d.t SET n = 7 WHERE id = 1; SELECT id FROM d.t WHERE " + SLOW
                              + "; UPDATE d.t SET n = 7 WHERE id = 2", number=2)
        # What stood before it was done, what stood behind it was not.
        self.assertEqual(self.root.rows("SELECT n FROM d.t WHERE id IN (1, 2)"), [[7], [0]])
        self.root.sql("UPDATE d.t SET n = 0 WHERE id = 1")

    def test_execute_as_ends_too(self):
        self.assert_times_out("EXECUTE AS USER 'u' (%s)" % JOIN)

    def test_who_reads_slowly_keeps_no_snapshot_beyond_the_time(self):
        reader = send_only(self.root, STREAM)
        self.assertTrue(reader.recv(1))
        # Nothing is read for longer than the statement may run; what was sent by then is a whole answer.
        self.assertLess(seconds_until_calm(self.server), 10)
        time.sleep(1.5)
        text = b""
        while not text.endswith(b"\r\n0\r\n\r\n"):
            part = reader.recv(1 << 20)
            self.assertTrue(part, text[-200:])
            text += part
        self.assertIn(b"handler_timeout_seconds", text[-600:])
        reader.close()

    def test_zero_is_no_limit(self):
        with server(0) as unlimited:
            root = unlimited.login()
            fill(root)
            self.assertEqual(root.value("SELECT count(*) FROM d.t WHERE id < 1000 AND NOT " + SLOW), "1000")

    def test_the_setting_is_shown(self):
        rows = self.root.rows("SELECT value FROM system.settings WHERE name = 'execution.handler_timeout_seconds'")
        self.assertEqual(rows, [["1"]])


class TestGone(unittest.TestCase):
    def test_a_read_whose_client_has_gone_ends_and_a_write_goes_on(self):
        with server(0) as s:
            root = s.login()
            fill(root)
            for sql in (JOIN, "SELECT count(*) FROM d.t WHERE " + SLOW, JOIN + ";" + JOIN):
                client = send_only(root, sql)
                wait_until_busy(s)
                client.close()
                self.assertLess(seconds_until_calm(s), 5, sql)
            client = send_only(root, "UPDATE d.t SET n = 1 WHERE n = 0 AND id < 1000 AND NOT " + SLOW)
            client.close()
            deadline = time.monotonic() + 30
            while root.value("SELECT count(*) FROM d.t WHERE n = 1") != "1000":
                self.assertLess(time.monotonic(), deadline)

    def test_bytes_that_were_sent_ahead_do_not_hide_that_the_client_has_gone(self):
        with server(0) as s:
            client = send_only(s.login(), JOIN)
            client.sendall(b"GET /health HTTP/1.1\r\nHost: x\r\n\r\n")
            wait_until_busy(s)
            client.close()
            self.assertLess(seconds_until_calm(s), 5)

    def test_the_snapshot_of_a_subscriber_that_has_gone_is_not_read(self):
        with server(0) as s:
            root = s.login()
            fill(root)
            for _ in range(3):
                live = Live(s, root.token)
                for i in range(4):
                    live.send({"type": "subscribe", "subscription": {"id": "s%d" % i, "sql": "SELECT id FROM d.t WHERE " + SLOW, "options": {}}})
                wait_until_busy(s)
                live.close()
            self.assertLess(seconds_until_calm(s), 5)


class TestStop(unittest.TestCase):
    def check(self, sql):
        with server(0) as s:
            root = s.login()
            fill(root)
            with concurrent.futures.ThreadPoolExecutor(2) as pool:
                answer = pool.submit(root.clone().post, {"sql": sql}, False)
                wait_until_busy(s)
                begun = time.monotonic()
                s.process.send_signal(signal.SIGTERM)
                self.assertEqual(s.process.wait(30), 0)
                self.assertLess(time.monotonic() - begun, 6)
                status, body = answer.result()
            self.assertEqual((status, body["status"]), (503, "error"), body)
            self.assertIn("the server is shutting down", body["error"]["message"])
            s.start()
            self.assertEqual(root.rows("SELECT count(*), sum(n) FROM d.t"), [[str(ROWS), "0"]])

    def test_a_stop_ends_a_long_join(self):
        self.check(JOIN)

    def test_a_stop_ends_a_long_row_engine_statement(self):
        self.check("SELECT count(*) FROM d.t WHERE " + SLOW)

    def test_a_stop_ends_an_update_that_selects_its_rows(self):
        self.check("UPDATE d.t SET n = n + 1 WHERE NOT " + SLOW)

    def test_a_stop_ends_what_is_streamed_to_somebody_who_does_not_read(self):
        with server(0) as s:
            root = s.login()
            fill(root)
            reader = send_only(root, STREAM)
            self.assertTrue(reader.recv(1))
            begun = time.monotonic()
            s.process.send_signal(signal.SIGTERM)
            self.assertEqual(s.process.wait(30), 0)
            self.assertLess(time.monotonic() - begun, 6.5)
            reader.close()


if __name__ == "__main__":
    unittest.main()
