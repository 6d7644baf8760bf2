"""MIN, MAX and sorted pages read a few rows in a stored order (docs/decisions/075-ordered-walks-are-tried-first.md).

The row with n = 0 lies in the middle of every order. A query that divides by its n has read it.
"""
import glob
import os
import unittest

from kalamdb import Server
from test_history import flush

ROWS = 6000
SKIPS = "1 / n >= 0"


class OrderedWalks(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.root = self.server.login()
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY, room INT, at INT, n INT); CREATE INDEX by_room ON t (room); CREATE INDEX by_both ON t (room, at);"
                      "CREATE INDEX by_at ON t (at); INSERT INTO t SELECT i, i %% 2, i / 10, (i <> 3000)::int FROM generate_series(1, %d) i" % ROWS)

    def hot_and_cold(self):
        """Gives a condition that all rows pass. For hot rows, it shows that the walk has answered."""
        yield SKIPS
        flush(self.root, "default.t")
        yield "n >= 0"

    def ids(self, rest):
        return [row[0] for row in self.root.rows("SELECT id FROM t " + rest)]

    def test_extremes_are_at_the_ends(self):
        self.root.sql("UPDATE t SET at = NULL WHERE id > 5000")
        newest = self.root.value("SELECT max(_seq + 0) FROM t")
        self.root.error("SELECT max(id), count(*) FROM t WHERE " + SKIPS)
        for skips in self.hot_and_cold():
            for outputs, where, wanted in (("min(id), max(id)", "true", [1, ROWS]), ("max(at) - min(at)", "true", [500]), ("max(_seq)", "true", [newest]),
                                           ("min(at), max(at)", "room = 0 AND at > 7", [8, 500]), ("max(id)", "room = 0", [ROWS]),
                                           ("max(id)", "id < 4000 AND id % 7 = 0", [3997]), ("min(at)", "room = 2", [None])):
                self.assertEqual(self.root.rows("SELECT %s FROM t WHERE %s AND %s" % (outputs, skips, where)), [wanted], outputs)

    def test_new_rows_are_found_without_the_files_of_old_ones(self):
        flush(self.root, "default.t")
        self.root.sql("INSERT INTO t SELECT i, i % 2, i, 1 FROM generate_series(7001, 7020) i")
        self.server.stop()
        for path in glob.glob(self.server.directory + "/data/**/*.parquet", recursive=True):
            os.remove(path)
        self.root = self.server.start().login()
        self.assertEqual(self.root.rows("SELECT max(id), max(at) FROM t WHERE room = 1"), [[7019, 7019]])
        self.assertEqual(self.ids("WHERE n = 1 ORDER BY at DESC LIMIT 2"), [7020, 7019])
        self.root.error("SELECT min(at) FROM t")

    def test_a_tie_that_is_not_wanted_may_fail(self):
        self.root.sql("UPDATE t SET at = 900 WHERE id IN (2999, 3000)")
        self.assertEqual(self.root.rows("SELECT id, 10 / n FROM t WHERE n < 2 ORDER BY at DESC, id LIMIT 1"), [[2999, 10]])

    def test_a_page_reads_its_rows_and_their_ties(self):
        for skips in self.hot_and_cold():
            self.assertEqual(self.ids("WHERE %s ORDER BY at DESC LIMIT 3" % skips), [6000, 5990, 5991])
            self.assertEqual(self.ids("WHERE %s AND room = 0 ORDER BY at DESC, id DESC LIMIT 2 OFFSET 1" % skips), [5998, 5996])
            self.assertEqual(self.ids("WHERE %s AND id %% 3 = 0 ORDER BY at, -id LIMIT 4" % skips), [9, 6, 3, 18])
            self.assertEqual(self.ids("WHERE %s AND id %% 3 = 1 ORDER BY _seq DESC LIMIT 2" % skips), [5998, 5995])
        self.assertIn("First rows of default.t, index by_both: room = 0, backwards",
                      self.root.rows("EXPLAIN SELECT id FROM t WHERE room = 0 ORDER BY at DESC LIMIT 2")[0][1])

    def test_rare_rows_are_left_to_the_scan_and_all_pages_fit(self):
        self.root.sql("UPDATE t SET at = NULL WHERE id IN (5, 2500)")
        for _ in self.hot_and_cold():
            self.assertEqual(self.root.rows("SELECT min(at), max(id) FROM t WHERE n = 0"), [[300, 3000]])
            for where in ("id > 5950 OR id + 0 BETWEEN 2490 AND 2520", "room = 1 AND (id + 0 > 5950 OR id + 0 < 40)"):
                for direction in ("ASC", "DESC", "DESC NULLS LAST"):
                    wanted = self.ids("WHERE %s ORDER BY at + 0 %s, id" % (where, direction))
                    pages = [i for offset in range(0, 90, 7) for i in self.ids("WHERE %s ORDER BY at %s LIMIT 7 OFFSET %d" % (where, direction, offset))]
                    self.assertEqual(pages, wanted, (where, direction))

    def test_hidden_rows_are_no_extremes(self):
        self.root.sql("CREATE USER ann WITH PASSWORD 'pw' ROLE user; CREATE POLICY p ON t USING (id BETWEEN 20 AND 4444)")
        self.assertEqual(self.server.login("ann", "pw").rows("SELECT min(id), max(id), min(at), max(at) FROM t"), [[20, 4444, 2, 444]])

    def test_a_transaction_sees_its_own_rows_and_no_newer_index(self):
        transaction = self.root.post({"sql": "BEGIN", "transaction": "begin"})[1]["transaction"]

        def rows(sql):
            return self.root.post({"sql": sql, "transaction": transaction})[1]["results"][0].get("rows")

        rows("DELETE FROM t WHERE id > 5980")
        rows("INSERT INTO t VALUES (0, 0, 900, 7)")
        self.assertEqual(rows("SELECT min(id), max(id), max(at) FROM t"), [[0, 5980, 900]])
        self.assertEqual(rows("SELECT max(_seq) FROM t"), rows("SELECT max(_seq + 0) FROM t"))
        self.root.sql("CREATE INDEX ON t (n)")
        self.assertEqual(rows("SELECT max(n) FROM t"), [[7]])

    def test_a_snapshot_may_have_nulls_in_a_column_that_is_not_null_now(self):
        self.root.sql("UPDATE t SET at = NULL WHERE id = 1")
        transaction = self.root.post({"sql": "BEGIN", "transaction": "begin"})[1]["transaction"]
        self.root.sql("UPDATE t SET at = 0 WHERE id = 1; ALTER TABLE t ALTER at SET NOT NULL")
        answer = self.root.post({"sql": "SELECT at FROM t ORDER BY at DESC NULLS LAST LIMIT 1", "transaction": transaction})[1]
        self.assertEqual(answer["results"][0]["rows"], [[ROWS // 10]])

    def test_a_sequence_counts_no_row_twice(self):
        self.root.sql("CREATE SEQUENCE s")
        self.assertEqual(self.root.rows("SELECT nextval('s') FROM t WHERE id + 0 IN (1, 5999) ORDER BY at LIMIT 2"), [["1"], ["2"]])


if __name__ == "__main__":
    unittest.main()
