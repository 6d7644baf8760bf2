"""Live queries as server-sent events: the id of an event is the position from which a client resumes."""
import contextlib
import unittest

from kalamdb import Live, Server


class TestEvents(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.root = self.server.login()
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY, doc JSON) WITH (TYPE = 'SHARED'); INSERT INTO t VALUES (1, '0')")

    def seq(self, key):
        return self.root.value("SELECT _seq FROM t WHERE id = %d" % key)

    def ids(self, position, last, options=""):
        """Of the events up to the one that holds `last`."""
        with contextlib.closing(self.server.connect()) as connection:
            connection.request("GET", "/v1/api/live?sql=SELECT+*+FROM+default.t" + options,
                               headers={"Authorization": "Bearer " + self.root.token, **({"Last-Event-ID": position} if position else {})})
            response, text = connection.getresponse(), ""
            while last not in text or not text.endswith("\n\n"):
                text += response.readline().decode()
        return [line[4:] for line in text.split("\n") if line.startswith("id: ")]

    def test_a_row_that_a_resume_repeats_does_not_lower_the_id(self):
        position = self.seq(1)
        self.root.sql("UPDATE t SET doc = '1' WHERE id = 1; INSERT INTO t VALUES (9, '0')")
        self.assertEqual(self.ids(position, '"update"'), [self.seq(9)])

    def test_a_stream_without_rows_resumes_where_it_began(self):
        position, = self.ids(None, "initial_data_batch", "&last_rows=0")
        self.root.sql("INSERT INTO t VALUES (7, '\"missed\"')")
        self.assertEqual(self.ids(position, "missed", "&last_rows=0"), [self.seq(7)])

    def test_a_full_server_lets_a_browser_try_again(self):
        with Server(performance="max_connections = 1\n") as server:
            token = server.login().token
            with contextlib.closing(Live(server, token)):
                status, headers, body = server.request("GET", "/v1/api/live?sql=SELECT+1", headers={"Authorization": "Bearer " + token})
        self.assertEqual((status, headers["content-type"]), (200, "text/event-stream"))
        self.assertEqual(body, b'data: {"type":"close","code":1013,"reason":"Too many live connections"}\n\n')

    def test_no_value_becomes_the_id(self):
        self.root.sql("""INSERT INTO t VALUES (2, '{"_seq":"999999999999999999"}')""")
        self.assertEqual(self.ids(self.seq(1), "999999999999999999"), [self.seq(2)])

    def test_wrong_parameters_and_queries_are_refused(self):
        rows = "sql=SELECT+*+FROM+default.t&"
        for query, code in [(rows + wrong, b"INVALID_INPUT") for wrong in ("from=-1", "from=1x", "from=" + "9" * 19, "last_rows=4294967296", "namespace=" + "n" * 65, "namespace=%000%00")] + [
                ("sql=SELECT+*+FROM+nowhere&namespace=Default", b"Table not found: default.nowhere")]:
            with contextlib.closing(self.server.connect(timeout=10)) as connection:
                connection.request("GET", "/v1/api/live?" + query, headers={"Authorization": "Bearer " + self.root.token})
                response = connection.getresponse()
                self.assertEqual(response.status, 400, query)
                self.assertIn(code, response.read())

    def test_the_stream_ends_with_a_subscription_that_cannot_follow_its_view(self):
        self.root.sql("CREATE TABLE other (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); CREATE VIEW v AS SELECT id FROM t")
        with contextlib.closing(self.server.connect(timeout=10)) as connection:
            connection.request("GET", "/v1/api/live?sql=SELECT+*+FROM+default.v", headers={"Authorization": "Bearer " + self.root.token})
            response = connection.getresponse()
            while b'"ready"' not in response.readline():
                pass
            self.root.sql("CREATE OR REPLACE VIEW v AS SELECT id FROM other; ALTER TABLE t ADD COLUMN n INT")
            self.assertIn(b"RESUME_TOO_OLD", response.read())


if __name__ == "__main__":
    unittest.main()
