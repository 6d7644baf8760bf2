"""Live queries that join, group and order: keys, differences, who shares a run, DDL, resumes, other wires, a cluster."""
import contextlib
import json
import unittest
import urllib.parse

from clusters import Cluster, until
from kalamdb import GENEROUS, Live, Server, SqlError
from mirror import Followed, Mirror
from test_history import flush


class TestAnswers(unittest.TestCase):
    count = 0

    @classmethod
    def setUpClass(cls):
        cls.server = Server(env={"KALAMDB_SERVER_WORKERS": "3"}).start()  # subscribers of one answer on several loops
        cls.root = cls.server.login()
        cls.root.sql("CREATE NAMESPACE a")
        for name in ("ann", "bob"):
            cls.root.sql("CREATE USER '%s' WITH PASSWORD 'pw' ROLE user" % name)
        cls.ann, cls.bob = cls.server.login("ann", "pw"), cls.server.login("bob", "pw")

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def table(self, rows="(1, 'a', 1), (2, 'a', 2), (3, 'b', 3)", columns="id INT PRIMARY KEY, room TEXT, n INT",
              options="TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC'"):
        TestAnswers.count += 1
        name = "a.t%d" % self.count
        self.root.sql("CREATE TABLE %s (%s) WITH (%s)" % (name, columns, options))
        if rows:
            self.root.sql("INSERT INTO %s VALUES %s" % (name, rows))
        return name

    def live(self, who=None, **how):
        live = Live(self.server, (who or self.ann).token, **how)
        self.addCleanup(live.close)
        return live

    def follow(self, sql, who=None, **more):
        return Followed(self.live(who), sql, **more)

    def test_a_new_subscriber_gets_no_rows_whose_right_has_expired(self):
        grants = self.table(None, "who TEXT PRIMARY KEY, until TIMESTAMP")
        self.root.sql("INSERT INTO %s VALUES ('ann', NOW() + INTERVAL '5 seconds')" % grants)
        end = self.root.value("SELECT until::text FROM " + grants)
        queries = []
        for policy in ("EXISTS (SELECT 1 FROM %s WHERE who = CURRENT_USER AND until > NOW())" % grants,
                       "(NOW() < TIMESTAMP '%s') IN (SELECT who = 'ann' FROM %s WHERE who = CURRENT_USER)" % (end, grants)):
            t = self.table()
            self.root.sql("CREATE POLICY p ON %s USING (%s)" % (t, policy))
            queries.append("SELECT id FROM %s ORDER BY id" % t)
            self.assertEqual(len(self.live().subscribe(queries[-1]).rows), 3)
        for sql in queries:
            until(lambda: self.ann.rows(sql) == [], "the right has expired")
            self.assertEqual(self.live().subscribe(sql).rows, [])

    def test_errors_show_no_value_of_a_hidden_row(self):
        t = self.table("(1, 'ann', '1')", "id INT PRIMARY KEY, owner TEXT, level TEXT", "TYPE = 'SHARED'")
        self.root.sql("CREATE POLICY p ON %s FOR SELECT USING (owner = CURRENT_USER OR level::int < 3)" % t)
        queries = ["SELECT COUNT(*) FROM " + t, "SELECT id FROM " + t]
        live = self.live()
        running = [live.subscribe(sql) for sql in queries]
        self.root.sql("INSERT INTO %s VALUES (2, 'bob', 'SECRET')" % t)
        told = [subscription.next()["message"] for subscription in running]
        for sql in queries:
            with self.assertRaises(SqlError) as refused:
                live.subscribe(sql)
            told.append(refused.exception.message)
        self.assertEqual(told, ["Execution error: invalid input syntax: a text is no value of the wanted type"] * 4)

    def stat(self, name):
        return int(self.root.value("SELECT metric_value FROM system.stats WHERE metric_name = '%s'" % name))

    def test_only_the_groups_that_changed_are_sent(self):
        t = self.table()
        for protocol in (None, {"serialization": "msgpack", "compression": "gzip"}):
            f = Followed(self.live(protocol=protocol), "SELECT room, COUNT(*) AS c FROM %s GROUP BY room" % t)
            self.assertEqual((f.keys, f.rows()), (["room"], [["a", "2"], ["b", "1"]]))
            self.root.sql("INSERT INTO %s VALUES (4, NULL, 0), (5, 'b', 0)" % t)
            changes = f.reaches([["a", "2"], ["b", "2"], [None, "1"]])
            self.assertEqual([(kind, row["room"]) for kind, row in changes], [("update", "b"), ("insert", None)])
            self.assertGreaterEqual(f.seq, int(self.root.value("SELECT MAX(_seq) FROM " + t)))
            self.root.sql("DELETE FROM %s WHERE id > 3" % t)
            self.assertEqual([kind for kind, _ in f.reaches([["a", "2"], ["b", "1"]])], ["delete", "update"])

    def test_the_page_of_a_room_sees_every_change_that_concerns_it(self):
        t, locks = self.table(options="TYPE = 'SHARED'"), self.table(None)
        self.root.sql("CREATE POLICY p ON %s USING (NOT EXISTS (SELECT 1 FROM %s l WHERE l.room = 'locked'))" % (t, locks))
        sql = "SELECT id FROM %s WHERE room = 'a' ORDER BY n DESC LIMIT 2" % t
        page, guarded = self.follow(sql, self.root), self.follow(sql)
        flush(self.root, t)
        for change, ids in (("UPDATE {} SET room = 'b' WHERE id = 2", [1]), ("UPDATE {} SET room = 'a' WHERE id = 3", [3, 1]), ("DELETE FROM {} WHERE id = 1", [3]),
                            ("INSERT INTO {} SELECT i, CASE WHEN i = 1500 THEN 'a' END, i FROM generate_series(10, 2000) i", [1500, 3])):
            self.root.sql(change.format(t))
            page.reaches([[i] for i in ids])
        guarded.reaches([[1500], [3]])
        self.root.sql("INSERT INTO %s VALUES (4, 'locked', 0)" % locks)
        guarded.reaches([])

    def test_a_page_of_deleted_rows_follows_them(self):
        t = self.table()
        deleted = self.follow("SELECT id FROM %s WHERE _deleted = true ORDER BY id LIMIT 5" % t, self.root)
        self.root.sql("DELETE FROM %s WHERE id = 1" % t)
        deleted.reaches([[1]])
        self.root.sql("INSERT INTO %s VALUES (1, 'b', 0)" % t)
        deleted.reaches([])

    def test_keys(self):
        t, u = self.table(), self.table("('a', 1), ('a', 2)", "room TEXT, k INT, PRIMARY KEY (room, k)")
        for sql, keys, schema in (
                ("SELECT * FROM {t} t JOIN {u} u ON t.room = u.room", ["id", "room_2", "k"], ["id", "room", "n", "room_2", "k"]),
                ("SELECT x.n, y.id FROM {t} x LEFT JOIN {t} y ON x.n = y.id + 1", ["id", "_key1"], ["n", "id", "_key1"]),
                ("SELECT SUM(n) AS s FROM {t} GROUP BY room", ["_key1"], ["s", "_key1"]),
                ("SELECT n % 2 AS odd, COUNT(*) AS c FROM {t} GROUP BY odd ORDER BY c", ["odd"], ["odd", "c", "_order"]),
                ("SELECT COUNT(*) AS c FROM {t}", ["_key"], ["c", "_key"]),
                ("SELECT rank() OVER (ORDER BY count(*)) AS r FROM {t}", ["_key"], ["r", "_key"]),
                ("SELECT rank() OVER w AS r FROM {t} WINDOW w AS (PARTITION BY count(*))", ["_key"], ["r", "_key"]),
                ("SELECT count(*) AS c FROM {t} GROUP BY id IN (SELECT k FROM {u})", ["_key"], ["c", "_key"]),
                ("SELECT s.*, k + 1 AS z FROM (SELECT k FROM {u}) s GROUP BY k, z", ["_key"], ["k", "z", "_key"]),
                ("SELECT try_cast(n AS text) AS x FROM {t} GROUP BY try_cast(n AS text), n::text", ["x", "_key1"], ["x", "_key1"]),
                ("SELECT DISTINCT room FROM {t}", ["room"], ["room"]),
                ("SELECT room FROM {t} UNION ALL SELECT room FROM {u}", ["_key"], ["room", "_key"]),
                ("SELECT id, unnest(ARRAY[1, 2]) AS e FROM {t}", ["_key"], ["id", "e", "_key"])):
            sql = sql.format(t=t, u=u)
            f = self.follow(sql)
            self.assertEqual((f.keys, f.schema), (keys, schema), sql)
            self.assertEqual(len(f.rows()), len(self.ann.rows(sql)), sql)

    def test_an_added_key_leaves_the_names_of_the_query_alone(self):
        t = self.table()
        for sql, keys, rows in (
                ("SELECT SUM(n) AS _key1 FROM {t} GROUP BY room ORDER BY _key1 DESC", ["_key2"], [["3", "a"], ["3", "b"]]),
                ("SELECT AVG(n::double) AS _key1 FROM {t} GROUP BY room ORDER BY _key1 DESC", ["_key2"], [[3, "b"], [1.5, "a"]]),
                ("SELECT -x.n AS _key2 FROM {t} x JOIN {t} y ON x.id = y.id + 1 ORDER BY _key2", ["_key1", "_key3"], [[-3, 3, 2], [-2, 2, 1]]),
                ("SELECT (SELECT 7 AS _key1) FROM {t} x JOIN {t} y ON x.id = y.id + 2 ORDER BY x.n", ["_key2", "_key3"], [[7, 3, 1]]),
                ("SELECT * FROM (SELECT n AS _key1 FROM {t} WHERE n > 1) s GROUP BY s._key1::int, -s._key1 ORDER BY 1 DESC", ["_key2", "_key3"],
                 [[3, 3, -3], [2, 2, -2]]),
                ("SELECT COUNT(*) AS c FROM (SELECT room AS _key1 FROM {t}) s GROUP BY _key1 ORDER BY _key1 DESC", ["_key2"],
                 [["1", "b"], ["2", "a"]])):
            f = self.follow(sql.format(t=t))
            held = sorted(f.held.values(), key=lambda row: row["_order"])
            self.assertEqual((f.keys, [[row[name] for name in f.schema[:-1]] for row in held]), (keys, rows), sql)

    def test_order_by_does_not_reach_an_added_key(self):
        with self.assertRaises(SqlError):
            self.follow("SELECT sum(n) FROM %s GROUP BY room ORDER BY 2" % self.table())

    def test_a_kept_minimum_has_the_sign_of_the_zero_that_is_left(self):
        t = self.table("(1, '0'), (2, '-0')", "id INT PRIMARY KEY, x DOUBLE")
        f = self.follow("SELECT min(x)::text, count(*) FROM " + t)
        self.root.sql("DELETE FROM %s WHERE id = 1" % t)
        f.reaches(self.root.rows("SELECT min(x)::text, count(*) FROM " + t))

    def test_a_with_query_hides_a_view_only_in_its_own_query(self):
        t = self.table()
        self.root.sql("CREATE VIEW default.clock AS SELECT now() AS at")
        self.root.sql("CREATE VIEW default.reads_clock AS SELECT at FROM clock")
        named = "WITH clock AS (SELECT room FROM %s) SELECT room, count(*) FROM clock %%s GROUP BY room" % t
        self.assertEqual(len(self.follow(named % "", namespace="default").rows()), 2)
        with self.assertRaisesRegex(SqlError, "changes by itself"):
            self.follow(named % ", default.reads_clock")

    def test_kept_groups_hold_nothing_of_a_long_key_that_is_gone(self):
        t = self.table("(1, 'a', 1)")
        answers = [self.follow("SELECT count(*) FROM %s WHERE id <> %d GROUP BY length(room), repeat('x', n) HAVING min(n) = 1" % (t, -i))
                   for i in range(20)]
        before = self.server.memory()[1]
        self.root.sql("INSERT INTO %s VALUES (2, 'a', 3000000); DELETE FROM %s WHERE id = 2; INSERT INTO %s VALUES (3, 'a', 1)" % (t, t, t))
        for f in answers:
            f.reaches([["2"]])
        until(lambda: self.server.memory()[1] < before + 30_000, "the memory is given back")

    def test_minus_zero_and_zero_are_one_group(self):
        t = self.table("(1, '-0'), (2, '0')", "id INT PRIMARY KEY, x DOUBLE")
        # Groups that are kept, groups of the analytical engine, and DISTINCT.
        kept, rerun, distinct = (self.follow(sql % t) for sql in (
            "SELECT x, x::text AS shown, COUNT(*) AS c FROM %s GROUP BY x", "SELECT x, COUNT(DISTINCT id) AS c FROM %s GROUP BY x",
            "SELECT DISTINCT x FROM %s"))
        self.root.sql("DELETE FROM %s WHERE id = 1" % t)
        self.root.sql("INSERT INTO %s VALUES (3, 5)" % t)
        for f, rows, kinds in ((kept, [[0, "0", "1"], [5, "5", "1"]], ["update", "insert"]), (rerun, [[0, "1"], [5, "1"]], ["update", "insert"]),
                               (distinct, [[0], [5]], ["insert"])):
            self.assertEqual(repr(f.rows()[0][0]), "0.0", f.sql)
            self.assertEqual([kind for kind, _ in f.reaches(rows)], kinds, f.sql)

    def test_a_row_that_enters_an_order_moves_no_other(self):
        t = self.table(",".join("(%d, 'a', %d)" % (i, i * 10) for i in range(10)))
        f = self.follow("SELECT id FROM %s ORDER BY n DESC LIMIT 4" % t)
        self.assertEqual(f.rows(), [[9], [8], [7], [6]])
        self.root.sql("UPDATE %s SET n = 85 WHERE id = 0" % t)
        self.assertEqual([(kind, row["id"]) for kind, row in f.reaches([[9], [0], [8], [7]])], [("delete", 6), ("insert", 0)])
        self.root.sql("UPDATE %s SET n = 99 WHERE id = 7" % t)
        self.assertEqual([(kind, row["id"]) for kind, row in f.reaches([[7], [9], [0], [8]])], [("update", 7)])

    def test_accounts_share_a_run_only_when_they_see_the_same(self):
        shared, own = self.table("(1, 'ann', 1), (2, 'bob', 2)"), self.table("", options="TYPE = 'USER'")
        self.root.sql("CREATE VIEW a.mine AS SELECT * FROM %s WHERE room = CURRENT_USER()" % shared)
        self.ann.sql("INSERT INTO %s VALUES (1, 'x', 1)" % own)
        self.bob.sql("INSERT INTO %s VALUES (1, 'x', 2)" % own)
        until(lambda: self.stat("live_answers") == 0, "the answers of other tests are gone")
        answers = 0
        for source, sums, more in ((shared, "33", 1), (own, "12", 2), ("a.mine", "12", 2), (shared + " WHERE room = CURRENT_USER", "12", 2),
                                   (shared + " WHERE room IN (SELECT kdb_current_user())", "12", 2),
                                   (shared + " WHERE n < pi() AND CURRENT_ROLE = 'user'", "33", 1)):
            followers = [self.follow("SELECT SUM(n) FROM " + source, who) for who in (self.ann, self.bob, self.ann)]
            self.assertEqual("".join(f.rows()[0][0] for f in followers), sums + sums[0], source)
            answers += more
            self.assertEqual(self.stat("live_answers"), answers, source)

    def test_secrets_stay_masked(self):
        t = self.table("(1, 'x'), (2, 'y')", "id INT PRIMARY KEY, password_hash TEXT")
        sql = "SELECT password_hash AS p, COUNT(*) FROM %s GROUP BY 1" % t
        self.assertEqual(self.follow(sql, self.root).rows(), [["x", "1"], ["y", "1"]])
        self.assertEqual(self.follow(sql).rows(), [["***", "1"], ["***", "1"]])

    def test_a_policy_that_comes_later_parts_those_who_shared(self):
        t, members = self.table(), self.table("(1, 'a', 'ann'), (2, 'b', 'bob')", "id INT PRIMARY KEY, room TEXT, who TEXT")
        ann, bob = (self.follow("SELECT COUNT(*) FROM " + t, who) for who in (self.ann, self.bob))
        self.root.sql("CREATE POLICY p ON %s FOR SELECT USING (room IN (SELECT room FROM %s WHERE who = CURRENT_USER()))" % (t, members))
        ann.reaches([["2"]])
        bob.reaches([["1"]])
        self.root.sql("DELETE FROM %s WHERE who = 'ann'" % members)
        ann.reaches([["0"]])

    def test_what_ends_it(self):
        for statement, code in (("ALTER TABLE %s SET ACCESS LEVEL PRIVATE", "UNAUTHORIZED"), ("DROP TABLE %s", "NOT_FOUND"),
                                ("ALTER TABLE %s DROP COLUMN n", "SUBSCRIPTION_FAILED"), ("UPDATE %s SET n = 0 WHERE id = 1", "SUBSCRIPTION_FAILED")):
            t = self.table()
            f = self.follow("SELECT room, SUM(6 / n) FROM %s GROUP BY room" % t)
            self.root.sql(statement % t)
            self.assertEqual(f.ends(), code, statement)

    def test_an_account_that_is_dropped_leaves_the_answer_to_the_others(self):
        t = self.table()
        self.root.sql("CREATE USER 'eve' WITH PASSWORD 'pw' ROLE user")
        eve, ann = (self.follow("SELECT COUNT(*) FROM " + t, who) for who in (self.server.login("eve", "pw"), self.ann))
        self.root.sql("DROP USER 'eve'")
        self.root.sql("DELETE FROM %s WHERE id = 1" % t)
        ann.reaches([["2"]])
        self.assertTrue(eve.live.closed.wait(10))
        self.assertEqual((eve.live.close_code, eve.live.queue_of(eve.id).qsize()), (1008, 0))

    def test_it_follows_changes_of_tables_and_views(self):
        t = self.table()
        self.root.sql("CREATE VIEW a.sums AS SELECT room, SUM(n) AS s FROM %s GROUP BY room" % t)
        top, count, view = (self.follow(sql) for sql in ("SELECT * FROM %s ORDER BY n DESC LIMIT 1" % t, "SELECT COUNT(*) FROM " + t,
                                                         "SELECT * FROM a.sums"))
        self.root.sql("ALTER TABLE %s ADD COLUMN m INT DEFAULT 7" % t)
        top.reaches([[3, "b", 3, 7]])
        self.root.sql("CREATE OR REPLACE VIEW a.sums AS SELECT room, MAX(n) AS s FROM %s GROUP BY room" % t)
        view.reaches([["a", 2], ["b", 3]])
        self.root.sql("TRUNCATE " + t)
        count.reaches([["0"]])
        self.root.sql("INSERT INTO %s VALUES (1, 'c', 1, 1)" % t)
        count.reaches([["1"]])
        self.assertEqual((top.acks, count.acks), (2, 1))

    def test_events_expire(self):
        t = self.table("", options="TYPE = 'STREAM', TTL_SECONDS = 1")
        f = self.follow("SELECT COUNT(*) FROM " + t)
        self.ann.sql("INSERT INTO %s VALUES (1, 'a', 1)" % t)
        f.reaches([["1"]])
        f.reaches([["0"]])

    def test_events_are_evicted_for_their_size(self):
        with Server(extra=GENEROUS + "[stream]\neviction_interval_seconds = 1\n") as server:
            root = server.login()
            root.sql("CREATE STREAM TABLE small (id INT, v TEXT) WITH (TTL_SECONDS = 1000, MAX_STREAM_SIZE_BYTES = 5000)")
            live = self.enterContext(contextlib.closing(Live(server, root.token)))
            oldest, rows = (live.subscribe(sql) for sql in ("SELECT id FROM default.small ORDER BY id LIMIT 1", "SELECT id FROM default.small"))
            root.sql("INSERT INTO small SELECT g, repeat('x', 100) FROM generate_series(1, 300) g")
            while max(row["id"] for row in oldest.next().get("rows") or [{"id": 0}]) <= 1:
                pass
            root.sql("INSERT INTO small VALUES (301, 'x')")
            self.assertEqual([row["id"] for _, row in rows.changes(301)], list(range(1, 302)))

    def test_no_small_stream_escapes_its_limit(self):
        with Server(extra=GENEROUS + "[stream]\neviction_interval_seconds = 1\n") as server:
            root = server.login()
            names = ["small%d" % i for i in range(100)]
            for name in names:
                root.sql("CREATE STREAM TABLE %s (id INT, v TEXT) WITH (TTL_SECONDS = 1000, MAX_STREAM_SIZE_BYTES = 5000)" % name)
            for name in names:
                root.sql("INSERT INTO %s VALUES " % name + ", ".join(["(1, repeat('x', 100))"] * 50))
            until(lambda: all(int(root.value("SELECT count(*) FROM " + name)) < 50 for name in names), "all are evicted")

    def test_a_resume_replaces_and_an_older_client_is_told_to_reload(self):
        sql = "SELECT id, n * 2 AS twice FROM %s ORDER BY id" % self.table()
        seq = self.follow(sql).seq
        f = self.follow(sql, options={"from": seq, "batch_size": 2})
        self.assertEqual(f.rows(), [[1, 2], [2, 4], [3, 6]])
        old = self.live().subscribe(sql, {"from": seq})
        self.assertEqual((len(old.rows), old.next()["code"]), (3, "RESUME_TOO_OLD"))
        self.assertTrue(f.live.queue_of(f.id).empty())

    def test_slow_queries_of_the_first_subscriber_do_not_hold_up_the_next(self):
        t = self.table(",".join("(%d, 'a', 0)" % i for i in range(6000)))
        own = self.table("", options="TYPE = 'USER'")
        queries = ["SELECT id FROM %s ORDER BY id LIMIT 2" % name for name in (t, own)]
        slow = ["SELECT COUNT(*) FROM {0} x, {0} y, {0} z WHERE x.id + y.id + z.id = -{1}".format(t, i) for i in range(1, 4)]
        ann = self.live()
        for i, sql in enumerate(slow + queries):
            ann.send({"type": "subscribe", "subscription": {"id": str(i), "sql": sql}})
        ann.subscribe("SELECT id FROM " + own)  # the server has read all of them
        self.assertEqual([len(self.live(self.bob).subscribe(sql).rows) for sql in queries], [2, 0])
        self.assertTrue(ann.queue_of("0").empty(), "her first query still runs")

    def test_an_answer_outlasts_a_run_that_gets_no_memory(self):
        t = self.table("(1, 'a', 1)")
        sql = "SELECT length(string_agg(repeat('x', x.n), '')) AS bytes FROM %s x, generate_series(1, 400)" % t
        answer = self.live().subscribe(sql)
        runs = lambda: self.root.value("SELECT metric_value FROM system.stats WHERE metric_name = 'live_answer_runs'")
        before = int(runs())
        self.root.sql("UPDATE %s SET n = 1000000 WHERE id = 1" % t)
        until(lambda: int(runs()) >= before + 2, "it tries again")
        self.root.sql("UPDATE %s SET n = 2 WHERE id = 1" % t)
        self.assertEqual([int(row["bytes"]) for row in answer.next()["rows"]], [800])

    def test_what_is_refused(self):
        t = self.table(",".join("(%d, 'a', 0)" % i for i in range(101)))
        for sql, more, code in (("SELECT COUNT(*) FROM {t} WHERE NOW() > '2020-01-01'", {}, "INVALID_SQL"),
                                ("SELECT id FROM {t} ORDER BY random()", {}, "INVALID_SQL"), ("SELECT 1", {}, "INVALID_SQL"),
                                ("SELECT COUNT(*) FROM t1", {}, "INVALID_SQL"), ("SELECT n AS _order FROM {t}", {}, "INVALID_SQL"),
                                ("SELECT COUNT(*) FROM system.users", {}, "UNAUTHORIZED"), ("SELECT COUNT(*) FROM a.absent", {}, "NOT_FOUND"),
                                ("WITH w AS (SELECT 1) SELECT COUNT(*) FROM w, a.absent", {}, "NOT_FOUND"),
                                ("SELECT x.id FROM {t} x, {t} y", {}, "SUBSCRIPTION_FAILED"),
                                ("SELECT other.{t}.* FROM {t}", {}, "SUBSCRIPTION_FAILED"), ("SELECT other.x.* FROM {t} x", {}, "SUBSCRIPTION_FAILED"),
                                ("SELECT COUNT(*) FROM {t}", {"options": {"last_rows": 1}}, "UNSUPPORTED")):
            with self.assertRaises(SqlError, msg=sql) as caught:
                self.follow(sql.format(t=t), **more)
            self.assertEqual(caught.exception.code, code, sql)

    def test_groups_too_many_to_keep_are_computed_again(self):
        t = self.table("")
        self.root.sql("INSERT INTO %s SELECT i, repeat('x', 3000) || i, i FROM generate_series(1, 1500) AS s(i)" % t)
        f = self.follow("SELECT SUM(n) AS s FROM %s GROUP BY room ORDER BY s DESC LIMIT 1" % t)
        self.root.sql("DELETE FROM %s WHERE id = 1500" % t)
        f.reaches([["1499"]])

    def test_system_live_lists_it_and_kill_ends_it(self):
        t = self.table()
        until(lambda: self.stat("live_answers") == 0, "the answers of other tests are gone")
        self.follow("SELECT COUNT(*) FROM " + t[2:], namespace="a")
        (row,) = self.root.dicts("SELECT * FROM system.live WHERE table_name = '%s'" % t[2:])
        self.root.sql("KILL LIVE QUERY '%s'" % row["live_id"])
        self.assertEqual(self.stat("live_answers"), 0)

    def test_server_sent_events(self):
        t = self.table()
        connection = self.server.connect()
        self.addCleanup(connection.close)
        query = urllib.parse.urlencode({"sql": "SELECT room, MAX(n) FROM %s GROUP BY room ORDER BY 2" % t, "replaces": "true", "batch_size": 1})
        connection.request("GET", "/v1/api/live?" + query, headers={"Authorization": "Bearer " + self.ann.token, "Last-Event-ID": "5"})
        events, mirror = connection.getresponse(), Mirror()
        for rows in ([["a", 2], ["b", 3]], [["b", 3], ["a", 9]]):
            while not (mirror.whole and mirror.rows() == rows):
                line = events.readline()
                self.assertTrue(line)
                if line.startswith(b"data: "):
                    mirror.take(json.loads(line[6:]))
            self.root.sql("UPDATE %s SET n = 9 WHERE id = 1" % t)
        self.assertIsNone(mirror.error)


class TestAnswersOfACluster(unittest.TestCase):
    def test_every_node_keeps_its_own(self):
        with Cluster(3) as cluster:
            cluster.settle()
            root = cluster.leader().login()
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, n INT) WITH (TYPE = 'SHARED')")
            lives = [Live(node, node.login().token) for node in cluster.nodes]

            def follows(live):
                try:
                    followers.append([Followed(live, sql) for sql in ("SELECT SUM(n) FROM default.t", "SELECT n FROM default.t ORDER BY n LIMIT 1")])
                    return True
                except SqlError:
                    return False  # the table has not arrived yet
            followers = []
            for live in lives:
                until(lambda: follows(live), "the node has the table")
            root.sql("INSERT INTO default.t VALUES (1, 1), (2, 2)")
            root.sql("UPDATE default.t SET n = 5 WHERE id = 1")
            for total, least in followers:
                total.reaches([["7"]])
                least.reaches([[2]])
            for live in lives:
                live.close()


if __name__ == "__main__":
    unittest.main()
