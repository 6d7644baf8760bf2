"""Policies and the snapshots of live queries skip rows by indexes (docs/decisions/064-probes-beside-the-walk.md).

A row with n = 0 lies far from both ends of the table, and is in nobody's room. A scan that divides by its n has not skipped it.
"""
import unittest

from kalamdb import Live, Server
from test_history import flush

ROWS = 6000
MEMBER = "room IN (SELECT room FROM members WHERE who = CURRENT_USER)"


class NarrowedWalks(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.root = self.server.login()
        self.root.sql("CREATE USER ann WITH PASSWORD 'pw' ROLE user;"
                      "CREATE TABLE members (id INT PRIMARY KEY, room BIGINT, who TEXT);"
                      "INSERT INTO members VALUES (1, 7, 'ann'), (2, 8, 'ann'), (3, NULL, 'ann'), (4, 9, 'bob');"
                      "CREATE TABLE t (id INT PRIMARY KEY, room INT, author TEXT, n INT); CREATE INDEX ON t (room); CREATE INDEX ON t (author);"
                      "INSERT INTO t SELECT i, i %% 100, CASE WHEN i %% 1000 = 1 THEN 'ann' END, (i <> 3050)::int FROM generate_series(1, %d) i;"
                      "DELETE FROM t WHERE id = 507; UPDATE t SET n = 2 WHERE id = 207" % ROWS)
        self.ann = self.server.login("ann", "pw")

    def hot_and_cold(self):
        yield
        flush(self.root, "default.t")
        yield

    def allow(self, condition):
        self.root.sql("DROP POLICY IF EXISTS p ON t; CREATE POLICY p ON t USING (1 / n >= 0 AND (%s))" % condition)

    def ids(self, where, order="id"):
        return [row[0] for row in self.root.rows("SELECT id FROM t WHERE %s ORDER BY %s" % (where, order))]

    def snapshot(self, client, where, options):
        live = Live(self.server, client.token)
        self.addCleanup(live.close)
        return [row["id"] for row in live.subscribe("SELECT id FROM default.t WHERE " + where, options).rows]

    def test_a_policy_reads_by_an_index(self):
        for _ in self.hot_and_cold():
            for policy, same in ((MEMBER, "room IN (7, 8)"), ("author = CURRENT_USER", "author = 'ann'"),
                                 (MEMBER + " OR author = CURRENT_USER", "room IN (7, 8) OR author = 'ann'"),
                                 ("EXISTS (SELECT 1 FROM members m WHERE m.room = t.room AND m.who = CURRENT_USER AND m.id < t.id % 3)",
                                  "room = 7 AND id % 3 = 2"),
                                 ("id IN (SELECT id FROM members WHERE who = CURRENT_USER)", "id <= 3"),
                                 ("room IN (SELECT room FROM members WHERE who = 'nobody')", "false")):
                self.allow(policy)
                wanted = self.ids(same)
                self.assertEqual(self.ann.rows("SELECT id FROM t"), [[i] for i in wanted], policy)
                self.assertEqual(self.ann.rows("SELECT id FROM t WHERE id > 150 AND id < 5000 ORDER BY id DESC"),
                                 [[i] for i in reversed(wanted) if 150 < i < 5000], policy)
                self.assertEqual(int(self.ann.value("SELECT count(DISTINCT id) FROM t")), len(wanted), policy)
                self.assertEqual(self.snapshot(self.ann, "true", {}), self.ids(same, "_seq"), policy)

    def test_a_policy_that_no_list_can_stand_for_reads_all_rows(self):
        for policy, same in (("NOT EXISTS (SELECT 1 FROM members m WHERE m.room = t.room)", "room NOT IN (7, 8, 9)"),
                             (MEMBER + " OR EXISTS (SELECT 1 FROM members m WHERE m.room > t.room + 7)", "room IN (0, 1, 7, 8)")):
            self.root.sql("DROP POLICY IF EXISTS p ON t; CREATE POLICY p ON t USING (%s)" % policy)
            self.assertEqual(self.ann.rows("SELECT id FROM t"), [[i] for i in self.ids(same)], policy)

    def test_a_transaction_sees_its_own_rows_and_memberships(self):
        self.allow(MEMBER)
        self.root.sql("CREATE POLICY p ON members USING (true)")
        answer = self.ann.sql("BEGIN; INSERT INTO members VALUES (5, 10, 'ann'); INSERT INTO t VALUES (9000, 10, NULL, 1);"
                              "DELETE FROM t WHERE room = 8; SELECT id FROM t; ROLLBACK")
        self.assertEqual([row[0] for row in next(r["rows"] for r in answer if r.get("rows"))], self.ids("room IN (7, 10)") + [9000])

    def test_a_snapshot_reads_by_an_index_and_keeps_the_order_of_changes(self):
        for _ in self.hot_and_cold():
            for where in ("room = 7", "room IN (7, 8)", "id = 5999", "id IN (5, 207, 507, 4000)", "room = 7 OR author = 'ann'"):
                wanted = self.ids(where, "_seq")
                skipping = "1 / n >= 0 AND (%s)" % where
                self.assertEqual(self.snapshot(self.root, skipping, {}), wanted, where)
                self.assertEqual(self.snapshot(self.root, skipping, {"last_rows": 50}), wanted[-50:], where)
                self.assertEqual(self.snapshot(self.root, where, {"batch_size": 5}), wanted, where)  # each page begins with a walk


if __name__ == "__main__":
    unittest.main()
