"""The analytical engine learns how large two tables are that a range joins, and nothing about hidden rows."""
import re
import unittest

from kalamdb import GENEROUS, PASSWORD, Server

SCHEMA = """
CREATE TABLE events (id INT PRIMARY KEY, at INT, body TEXT); CREATE INDEX ON events (at);
CREATE TABLE spans (id INT PRIMARY KEY, at INT);
INSERT INTO spans SELECT i, i * 10 FROM generate_series(1, 1200) i"""
BY_RANGE = "SELECT count(*), max(length(body)) FROM events e JOIN spans s ON e.at BETWEEN s.at AND s.at + 1"


def plan(client, sql):
    return client.rows("EXPLAIN " + sql)[1][1]


def sizes(client, sql):
    return [int(n.replace(",", "")) for n in re.findall(r"~([\d,]+) rows?", plan(client, sql))]


class RangeJoins(unittest.TestCase):
    def start(self, extra=""):
        self.server = self.enterContext(Server(extra=GENEROUS + extra))
        self.root = self.server.login()
        self.root.sql(SCHEMA)
        for first in range(0, 20000, 2000):
            self.root.sql("INSERT INTO events SELECT i, i, repeat('x', 2000) FROM generate_series(%d, %d) i" % (first, first + 1999))

    def test_a_large_join_by_a_range_sorts_its_sides(self):
        self.start()
        self.assertIn("IE Join", plan(self.root, BY_RANGE))
        self.assertIn("Nested Loop Join", plan(self.root, BY_RANGE + " WHERE s.id <= 900"))
        self.assertEqual(self.root.rows(BY_RANGE), [["2400", 2000]])
        self.assertIn(70, sizes(self.root, BY_RANGE + " WHERE s.id <= 350"))
        self.assertNotIn(70, sizes(self.root, BY_RANGE + " WHERE s.id <= 350 AND s.id + 1 = e.id"))

    def test_sides_that_are_too_large_to_sort_are_compared_pair_by_pair(self):
        self.start('[datafusion]\nmemory_limit = 33554432\n')
        self.assertEqual(self.root.rows(BY_RANGE), [["2400", 2000]])

    def test_hidden_rows_are_not_counted(self):
        self.start()
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user; CREATE POLICY few ON events FOR SELECT USING (id < 3);"
                      "CREATE POLICY every ON spans FOR SELECT USING (true)" % PASSWORD)
        # The order of the pairs shows which side DuckDB has taken for the smaller.
        sql = "SELECT e.at + 0, s.at + 0 FROM events e JOIN spans s ON e.id < s.id WHERE e.at <= %d AND e.id + 0 < 3 AND s.id <= 500"
        self.assertNotEqual(self.root.rows(sql % 5), self.root.rows(sql % 15000))
        ann = self.server.login("ann")
        self.assertEqual(ann.rows(sql % 5), ann.rows(sql % 15000))
