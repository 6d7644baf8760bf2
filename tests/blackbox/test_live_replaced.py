"""A live query, or its resume, is told when its names have come to mean another table, view or column."""
import contextlib
import json
import unittest

from clusters import until
from kalamdb import PASSWORD, Live, Server, settable_clock, websocket


class Replaced(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.root = self.server.login()
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY, n INT); CREATE TABLE other (id INT PRIMARY KEY, n INT); INSERT INTO other VALUES (10, 0)")
        self.root.sql("INSERT INTO t VALUES (1, 1), (2, 2)")

    def serve_with_a_settable_clock(self):
        """Goes on with a new, empty server, and returns the function that sets its clock."""
        self.server = Server()
        set_clock = settable_clock(self.server)
        self.root = self.enterContext(self.server).login()
        return set_clock

    def subscribe(self, name="t", options=None):
        live = self.enterContext(contextlib.closing(Live(self.server, self.root.token)))
        return live.subscribe("SELECT * FROM default." + name, options)

    def position(self):
        return self.root.value("SELECT max(_seq) FROM t")

    def first_news(self, position, name="t"):
        """The code of the first message behind the pages of a resume, or else its type."""
        subscription = self.subscribe(name, {"from": int(position)})
        self.root.sql("INSERT INTO t VALUES (99, 2)")
        message = subscription.early[0] if subscription.early else subscription.next()
        return message.get("code", message["type"])

    def in_a_transaction(self, *statements):
        """Commits them after a write of somebody else, and returns the position of that write."""
        transaction = self.root.post({"sql": statements[0], "transaction": "begin"})[1]["transaction"]
        for statement in statements[1:]:
            self.assertEqual(self.root.post({"sql": statement, "transaction": transaction})[0], 200)
        # Some milliseconds later than the statements.
        for i in range(3, 40):
            self.root.sql("INSERT INTO t VALUES (%d, 0)" % i)
        position = self.position()
        self.assertEqual(self.root.post({"sql": "COMMIT", "transaction": transaction})[0], 200)
        return position

    def test_another_table_got_the_name(self):
        position = self.position()
        self.root.sql("DROP TABLE t")
        self.root.sql("ALTER TABLE other RENAME TO t")
        self.assertEqual(self.first_news(position), "RESUME_TOO_OLD")

    def test_a_position_from_before_the_clock_went_back_hides_no_row(self):
        set_clock = self.serve_with_a_settable_clock()
        live = self.enterContext(contextlib.closing(Live(self.server, self.root.token)))
        set_clock(20)
        self.root.sql("CREATE USER TABLE t (id INT PRIMARY KEY)")
        position = live.subscribe("SELECT id FROM default.t", {"last_rows": 0}).last_seq
        set_clock(0)
        resumed = live.subscribe("SELECT id FROM default.t", {"from": int(position)})
        self.assertEqual(resumed.next(timeout=5).get("code"), "RESUME_TOO_OLD")

    def test_a_position_ahead_of_the_clock_is_before_each_later_change(self):
        """As that of a write which is committed while the change is prepared."""
        set_clock = self.serve_with_a_settable_clock()
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user" % PASSWORD)
        ann = self.server.login("ann")
        shared = "CREATE TABLE {0} (id INT PRIMARY KEY, n INT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = '%s');"
        changes = {"retyped": ("PUBLIC", "ALTER TABLE {0} ALTER n TYPE TEXT"), "opened": ("PRIVATE", "ALTER TABLE {0} SET ACCESS LEVEL PUBLIC"),
                   "guarded": ("PUBLIC", "CREATE POLICY p ON {0} USING (n = 2)"), "again": ("PUBLIC", "DROP TABLE {0};" + shared % "PUBLIC"),
                   "viewed": ("PUBLIC", "ALTER TABLE {0} RENAME TO below; CREATE VIEW {0} AS SELECT * FROM guarded")}
        for name, (level, _) in changes.items():
            self.root.sql((shared % level).format(name))
        set_clock(60)
        positions = {name: int(self.root.value("INSERT INTO %s VALUES (1, 1) RETURNING _seq" % name)) for name in changes}
        set_clock(0)
        live = self.enterContext(contextlib.closing(Live(self.server, ann.token)))
        for name, (_, change) in changes.items():
            with self.subTest(name):
                self.root.sql(change.format(name))
                subscription = live.subscribe("SELECT id FROM default.%s WHERE n < '5'" % name, {"from": positions[name]})
                self.assertEqual(subscription.next(timeout=5).get("code"), "RESUME_TOO_OLD")

    def test_the_account_got_another_role(self):
        set_clock = self.serve_with_a_settable_clock()
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY, who TEXT); CREATE POLICY p ON t USING (who = CURRENT_USER)")
        roles = {"ann": ("dba", "user"), "bob": ("user", "dba"), "cid": ("user", None)}
        for name, (before, _) in roles.items():
            self.root.sql("CREATE USER %s WITH PASSWORD '%s' ROLE %s" % (name, PASSWORD, before))
        set_clock(60)  # past the time of the policy
        position = int(self.root.value("INSERT INTO t VALUES (0, 'root') RETURNING _seq"))
        for i, (name, (_, after)) in enumerate(roles.items(), 1):
            with self.subTest(name):
                self.root.sql("ALTER USER %s SET %s" % (name, "ROLE " + after if after else "EMAIL 'cid@example.com'"))
                live = self.enterContext(contextlib.closing(Live(self.server, self.server.login(name).token)))
                subscription = live.subscribe("SELECT id FROM default.t", {"from": position})
                self.root.sql("INSERT INTO t VALUES ($1, $2)", [i, name])
                message = subscription.early[0] if subscription.early else subscription.next()
                self.assertEqual(message.get("code", message["type"]), "RESUME_TOO_OLD" if after else "change")

    def test_a_snapshot_of_rows_from_before_a_change_can_be_resumed(self):
        self.root.sql("ALTER TABLE t DROP n, ADD n INT")

        def resumes():
            subscription = self.subscribe(options={"from": self.subscribe().last_seq})
            subscription.live.subscribe("SELECT * FROM default.other")  # its answer comes after an error of the first
            return subscription.queue.empty()

        until(resumes, "the change is a second old")

    def test_the_last_page_gives_no_position_beyond_the_changes_that_wait_for_it(self):
        set_clock = self.serve_with_a_settable_clock()
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY, v TEXT); INSERT INTO t SELECT i, repeat('x', 10000) FROM generate_series(1, 2000) i")
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user; ALTER USER ann SET ROLE dba" % PASSWORD)
        # The socket takes only some of the pages while nobody reads.
        ws = websocket.create_connection("ws://127.0.0.1:%d/v1/ws?compress=false" % self.server.port, timeout=30, skip_utf8_validation=True,
                                         header=["Authorization: Bearer " + self.server.login("ann").token])
        self.addCleanup(ws.close)
        ws.send(json.dumps({"type": "subscribe", "subscription": {"id": "s", "sql": "SELECT * FROM default.t", "options": {}}}))
        messages = iter(lambda: json.loads(ws.recv_data()[1]), None)
        next(m for m in messages if m["type"] == "subscription_ack")
        held = self.root.value("INSERT INTO t VALUES (0, 'held') RETURNING _seq")
        self.root.sql("ALTER USER ann SET EMAIL 'ann@example.com'")  # counts as a change of role, and leaves the connection open
        set_clock(5)
        last = next(m for m in messages if m["type"] == "initial_data_batch" and not m["batch_control"]["has_more"])
        self.assertLess(int(last["batch_control"]["last_seq_id"]), int(held))

    def test_a_transaction_swapped_two_tables(self):
        position = self.in_a_transaction("ALTER TABLE t RENAME TO former", "ALTER TABLE other RENAME TO t")
        self.assertEqual(self.first_news(position), "RESUME_TOO_OLD")

    def test_a_transaction_made_the_table_anew(self):
        position = self.in_a_transaction("DROP TABLE t", "CREATE TABLE t (id INT PRIMARY KEY, n INT)")
        self.assertEqual(self.first_news(position), "RESUME_TOO_OLD")

    def test_a_transaction_replaced_a_column(self):
        position = self.in_a_transaction("ALTER TABLE t DROP n", "ALTER TABLE t ADD n INT DEFAULT 7")
        self.assertEqual(self.first_news(position), "RESUME_TOO_OLD")

    def test_a_transaction_dropped_a_column_whose_name_came_back(self):
        position = self.in_a_transaction("ALTER TABLE t DROP n")
        self.root.sql("ALTER TABLE t ADD n INT DEFAULT 7")
        self.assertEqual(self.first_news(position), "RESUME_TOO_OLD")

    def test_a_transaction_redefined_a_view(self):
        self.root.sql("CREATE VIEW v AS SELECT * FROM t WHERE n = 1")
        position = self.in_a_transaction("CREATE OR REPLACE VIEW v AS SELECT * FROM t WHERE n = 2")
        self.assertEqual(self.first_news(position, "v"), "RESUME_TOO_OLD")

    def test_a_position_right_after_a_redefinition_skips_no_row(self):
        self.root.sql("CREATE VIEW v AS SELECT * FROM t WHERE n = 1")
        self.in_a_transaction("CREATE OR REPLACE VIEW v AS SELECT * FROM t WHERE n = 2")
        live = self.enterContext(contextlib.closing(Live(self.server, self.root.token)))
        live.send({"type": "subscribe", "subscription": {"id": "s", "sql": "SELECT * FROM default.v", "options": {"last_rows": 0}}})
        position = live.queue_of("s").get(timeout=30)["batch_control"]["last_seq_id"]
        self.assertGreater(int(self.root.value("INSERT INTO t VALUES (50, 2) RETURNING _seq")), position)

    def test_a_transaction_put_a_table_in_the_place_of_a_view(self):
        self.root.sql("CREATE VIEW v AS SELECT * FROM t")
        position = self.in_a_transaction("DROP VIEW v", "ALTER TABLE other RENAME TO v")
        self.assertEqual(self.first_news(position, "v"), "RESUME_TOO_OLD")

    def test_a_subscription_does_not_follow_its_table_to_another_name(self):
        running = self.subscribe()
        self.root.sql("ALTER TABLE t RENAME TO former; INSERT INTO former VALUES (3, 3)")
        self.assertEqual(running.next()["code"], "RESUME_TOO_OLD")

    def test_a_filtered_time_got_a_zone(self):
        self.root.sql("CREATE TABLE y (id INT PRIMARY KEY, at TIMESTAMP); INSERT INTO y VALUES (1, '2020-01-01 20:00')")
        condition = "(at AT TIME ZONE 'Asia/Tokyo')::date = DATE '2020-01-01'"
        self.root.sql("CREATE POLICY p ON y USING (%s)" % condition)
        self.assertIn("policy 'p'", self.root.error("ALTER TABLE y ALTER at TYPE TIMESTAMPTZ").message)
        self.root.sql("DROP POLICY p ON y; CREATE POLICY p ON t USING (id IN (SELECT id FROM y WHERE %s))" % condition)
        self.assertIn("'at'", self.root.error("ALTER TABLE y ALTER at TYPE TIMESTAMPTZ").message)
        self.root.sql("DROP POLICY p ON t")
        subscription = self.subscribe("y WHERE " + condition)
        self.root.sql("ALTER TABLE y ALTER at TYPE TIMESTAMPTZ")
        self.assertEqual(subscription.next()["type"], "schema_change")
        self.assertEqual(subscription.next().get("code"), "RESUME_TOO_OLD")

    def test_a_transaction_only_added_a_column(self):
        position = self.in_a_transaction("ALTER TABLE t ADD m INT")
        self.root.sql("ALTER TABLE t DROP m")
        self.assertEqual(self.first_news(position), "change")

    def test_a_column_was_replaced_while_others_subscribed(self):
        position = self.position()
        others = [self.subscribe() for _ in range(4)]
        for i in range(20):
            self.root.sql("INSERT INTO other VALUES (%d, 0)" % (i + 20))
        self.root.sql("ALTER TABLE t DROP n, ADD n INT DEFAULT 7")
        for other in others:
            while other.next().get("code") != "RESUME_TOO_OLD":
                pass
        self.assertEqual(self.first_news(position), "RESUME_TOO_OLD")

    def test_a_view_was_redefined(self):
        self.root.sql("CREATE VIEW v AS SELECT * FROM t WHERE n = 1; CREATE VIEW outer_v AS SELECT * FROM v; CREATE VIEW same AS SELECT * FROM t")
        running, unconcerned = self.subscribe("outer_v"), self.subscribe("same")
        self.root.sql("UPDATE t SET n = 5 WHERE id = 2")
        unconcerned.changes(1)
        position = self.position()
        for i in range(20):
            self.root.sql("INSERT INTO other VALUES (%d, 0)" % (i + 20))
        self.root.sql("CREATE OR REPLACE VIEW v AS SELECT * FROM t WHERE n = 2; CREATE OR REPLACE VIEW same AS SELECT * FROM t")
        self.assertEqual(running.next()["code"], "RESUME_TOO_OLD")
        self.assertEqual(self.first_news(position, "outer_v"), "RESUME_TOO_OLD")
        self.assertEqual(unconcerned.next()["type"], "change")
        self.root.sql("DELETE FROM t WHERE id = 99")
        self.assertEqual(self.first_news(position, "same"), "change")


if __name__ == "__main__":
    unittest.main()
