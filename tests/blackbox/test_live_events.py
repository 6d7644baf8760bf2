"""Live queries as server-sent events: the id of an event is the position from which a client resumes."""
import contextlib
import unittest

from kalamdb import Server


class TestEvents(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.root = self.server.login()
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY, doc JSON) WITH (TYPE = 'SHARED'); INSERT INTO t VALUES (1, '0')")

    def seq(self, key):
        return self.root.value("SELECT _seq FROM t WHERE id = %d" % key)

    def ids(self, position, last):
        """Of the events up to the one that holds `last`."""
        with contextlib.closing(self.server.connect()) as connection:
            connection.request("GET", "/v1/api/live?sql=SELECT+*+FROM+default.t", headers={"Authorization": "Bearer " + self.root.token, "Last-Event-ID": position})
            response, text = connection.getresponse(), ""
            while last not in text or not text.endswith("\n\n"):
                text += response.readline().decode()
        return [line[4:] for line in text.split("\n") if line.startswith("id: ")]

    def test_a_row_that_a_resume_repeats_does_not_lower_the_id(self):
        position = self.seq(1)
        self.root.sql("UPDATE t SET doc = '1' WHERE id = 1; INSERT INTO t VALUES (9, '0')")
        self.assertEqual(self.ids(position, '"update"'), [self.seq(9)])

    def test_no_value_becomes_the_id(self):
        self.root.sql("""INSERT INTO t VALUES (2, '{"_seq":"999999999999999999"}')""")
        self.assertEqual(self.ids(self.seq(1), "999999999999999999"), [self.seq(2)])


if __name__ == "__main__":
    unittest.main()
