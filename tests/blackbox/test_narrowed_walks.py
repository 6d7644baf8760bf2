"""Policies and the snapshots of live queries skip rows by indexes (docs/decisions/064-probes-beside-the-walk.md).

A row with n = 0 lies far from both ends of the table, and is in nobody's room. A scan that divides by its n has not skipped it.
"""
import glob
import os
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
                                 (MEMBER + " OR EXISTS (SELECT 1 FROM members WHERE who = CURRENT_USER AND room = 0)", "room IN (7, 8)"),
                                 ("id IN (SELECT id FROM members WHERE who = CURRENT_USER)", "id <= 3"),
                                 ("room IN (SELECT room FROM members WHERE who = 'nobody')", "false")):
                self.allow(policy)
                wanted = self.ids(same)
                self.assertEqual(self.ann.rows("SELECT id FROM t"), [[i] for i in wanted], policy)
                self.assertEqual(self.ann.rows("SELECT id FROM t WHERE id > 150 AND id < 5000 ORDER BY id DESC"),
                                 [[i] for i in reversed(wanted) if 150 < i < 5000], policy)
                self.assertEqual(int(self.ann.value("SELECT count(DISTINCT id) FROM t")), len(wanted), policy)
                self.assertEqual(self.snapshot(self.ann, "true", {}), self.ids(same, "_seq"), policy)

    def test_a_walk_of_an_index_gives_way_to_another_and_keeps_its_order(self):
        self.root.sql("ALTER TABLE t ADD at INT; UPDATE t SET at = NULLIF(id / 250, 3) WHERE 1 = 1; CREATE INDEX ON t (at); CREATE INDEX ON t ((-at), n) WHERE at > 0")
        self.allow(MEMBER)
        for _ in self.hot_and_cold():
            for where, order in (("true", "at"), ("at > 1", "at DESC"), ("at BETWEEN 2 AND 20", "at"), ("at > 0 AND -at < -1", "id")):
                tie = "id DESC" if "DESC" in order else "id"
                wanted = [[i] for i in self.ids("room + 0 IN (7, 8) AND " + where, "%s + 0 %s, %s" % (*(order + " ").split(" ")[:2], tie))]
                rest = "" if where == "true" else "WHERE " + where
                self.assertEqual(self.ann.rows("SELECT id FROM t %s ORDER BY %s LIMIT 500" % (rest, order)), wanted, where)
            self.assertEqual(self.root.rows("SELECT id FROM t WHERE 1 / n >= 0 AND at >= 0 AND room IN (7, 8) ORDER BY at, id"),
                             [[i] for i in self.ids("room + 0 IN (7, 8) AND at + 0 >= 0")])

    def test_a_short_walk_of_hot_rows_reads_no_flushed_ones(self):
        flush(self.root, "default.t")
        self.root.sql("INSERT INTO t SELECT i, 500, CASE WHEN i = 7150 THEN 'ann' END, 1 FROM generate_series(7001, 7200) i")
        self.server.stop()
        for path in glob.glob(self.server.directory + "/data/**/*.parquet", recursive=True):
            os.remove(path)
        self.root = self.server.start().login()
        self.assertEqual(self.root.rows("SELECT id FROM t WHERE room = 500 AND author = 'ann'"), [[7150]])
        self.root.error("SELECT id, n FROM t WHERE author = 'ann'")

    def test_the_policy_of_a_write_narrows_it(self):
        self.root.sql("CREATE POLICY r ON t FOR SELECT USING (true); CREATE POLICY d ON t FOR DELETE USING (1 / n >= 0 AND %s)" % MEMBER)
        self.ann.sql("DELETE FROM t WHERE id > 0")
        self.assertEqual((len(self.ids("true")), self.ids("room IN (7, 8)")), (ROWS - 120, []))

    def test_searches_for_words_and_vectors_skip_hidden_rows(self):
        self.root.sql("ALTER TABLE t ADD body TEXT; ALTER TABLE t ADD e EMBEDDING(2); UPDATE t SET body = 'word', e = ('[' || id || ', 0]')::EMBEDDING(2) WHERE 1 = 1;"
                      "CREATE INDEX ON t USING gin (to_tsvector('simple', body)); ALTER TABLE t CREATE VECTOR INDEX e USING L2")
        self.allow(MEMBER)
        wanted = [[i] for i in self.ids("room IN (7, 8)")]
        self.assertEqual(self.ann.rows("SELECT id FROM t WHERE to_tsvector('simple', body) @@ to_tsquery('simple', 'word') ORDER BY id"), wanted)
        self.assertEqual(self.ann.rows("SELECT id FROM t ORDER BY L2_DISTANCE(e, '[0, 0]') LIMIT 100"), wanted[:100])

    def test_flushed_memberships_narrow_a_longer_walk(self):
        self.root.sql("UPDATE t SET n = (id <> 5050)::int WHERE id IN (3050, 5050)")
        flush(self.root, "default.members")
        self.root.sql("CREATE INDEX ON members (who, room)")
        self.allow(MEMBER)
        self.assertEqual(self.ann.rows("SELECT id FROM t"), [[i] for i in self.ids("room IN (7, 8)")])

    def test_a_snapshot_takes_no_other_user_for_a_part_of_a_policy_that_cannot_be_folded(self):
        self.root.sql("ALTER TABLE t ADD g INT;"
                      "CREATE POLICY p ON t USING (id = 5 OR ((g = CURRENT_USER::int OR g IS NULL) AND author = CURRENT_USER))")
        self.assertEqual(self.snapshot(self.ann, "true", {}), self.ids("id = 5 OR author = 'ann'", "_seq"))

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
