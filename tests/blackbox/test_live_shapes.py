"""Subscriptions that share one shape (src/live/feed.h) keep their own rights and columns when tables change."""
import itertools
import unittest

from kalamdb import Live, Server

MEMBERS = "room IN (SELECT room FROM a.members WHERE who = CURRENT_USER())"


class TestLiveShapes(unittest.TestCase):
    def setUp(self):
        self.server = Server().start()
        self.addCleanup(self.server.__exit__)
        self.root = self.server.login()
        self.addCleanup(self.root.close)
        self.root.sql("CREATE NAMESPACE a; CREATE USER ann WITH PASSWORD 'pw' ROLE user;"
                      "CREATE TABLE a.t (id INT PRIMARY KEY, room TEXT, body TEXT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC');"
                      "CREATE TABLE a.members (id INT PRIMARY KEY, room TEXT, who TEXT) WITH (TYPE = 'SHARED')")
        self.token = self.server.login("ann", "pw").token
        self.key, self.ids = "id", itertools.count(1000)

    def connect(self):
        live = Live(self.server, self.token)
        self.addCleanup(live.close)
        return live

    def next_change(self, subscription):
        while (message := subscription.next(timeout=120))["type"] != "change":  # the backlog takes long under ThreadSanitizer
            pass
        return message

    def delay_the_loop(self, live):
        """Returns a function that gives the I/O thread of `live` a backlog of changes."""
        self.root.sql("CREATE TABLE a.busy (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC')")
        for i in range(80):
            live.subscribe("SELECT id FROM a.busy WHERE upper(v) LIKE '%%q%d%%'" % i)
        return lambda: self.root.sql("INSERT INTO a.busy SELECT i, 'some text here' FROM generate_series(1, 40000) g(i)")

    def test_current_user_is_the_subscriber_also_where_the_filter_is_not_folded(self):
        live = self.connect()
        for condition in ("body = CURRENT_USER OR room = repeat('x', 200000)",
                          # NULL + ... skips the division, which fails when it is folded.
                          "(body = CURRENT_USER) = (nullif(id, id) + 1 / 0 IS NULL)"):
            with self.subTest(condition):
                subscription = live.subscribe("SELECT * FROM a.t WHERE id > 0 AND (%s)" % condition)
                self.root.sql("INSERT INTO a.t VALUES (%d, 'x', ''), (%d, 'x', 'ann')" % (next(self.ids), next(self.ids)))
                self.assertEqual([row["body"] for row in self.next_change(subscription)["rows"]], ["ann"])

    def test_a_subscriber_that_is_ahead_of_the_loop_gets_its_own_columns(self):
        live = self.connect()
        delay, early = self.delay_the_loop(live), live.subscribe("SELECT * FROM a.t")
        delay()
        self.root.sql("ALTER TABLE a.t DROP body; INSERT INTO a.t VALUES (1, 'x'); ALTER TABLE a.t ADD note TEXT")
        late = live.subscribe("SELECT * FROM a.t")
        self.root.sql("INSERT INTO a.t VALUES (2, 'y', 'n')")
        self.assertEqual([self.next_change(early)["rows"][0].get("note") for _ in range(2)], [None, "n"])
        self.assertEqual(self.next_change(late)["rows"][0]["note"], "n")

    def test_a_subscriber_that_is_ahead_of_the_loop_costs_the_others_no_changes(self):
        live = self.connect()
        delay, early = self.delay_the_loop(live), live.subscribe("SELECT * FROM a.t")
        delay()
        self.root.sql("ALTER TABLE a.t ADD n INT; INSERT INTO a.t (id, n) VALUES (1, 1); ALTER TABLE a.t ALTER n SET NOT NULL")
        live.subscribe("SELECT * FROM a.t")
        self.root.sql("INSERT INTO a.t (id, n) VALUES (2, 2)")
        self.assertEqual(self.next_change(early)["rows"][0]["id"], 1)

    def messages_after(self, query, *transaction):
        """The types and codes of what a subscriber gets for these statements, except changes."""
        s = self.connect().subscribe(query)
        status, body = self.root.post({"sql": "; ".join(["BEGIN", *transaction, "COMMIT"]), "transaction": "begin"})
        self.assertEqual(status, 200, body)
        self.root.sql("INSERT INTO a.t (room, %s) VALUES ('last', %d)" % (self.key, next(self.ids)))
        told = []
        while (m := s.next())["type"] != "change" or (m.get("rows") or [{}])[0].get("room") != "last":
            told += [m.get("code", m["type"])] if m["type"] != "change" else []
        return told

    def test_a_subscriber_reloads_when_it_would_take_a_new_column_for_a_renamed_one(self):
        everything, reload = "SELECT * FROM a.t", ["schema_change", "RESUME_TOO_OLD"]
        self.assertEqual(self.messages_after(everything, "ALTER TABLE a.t RENAME body TO b", "ALTER TABLE a.t ADD c TEXT"), ["schema_change"])
        self.assertEqual(self.messages_after(everything, "ALTER TABLE a.t DROP c", "ALTER TABLE a.t ADD d TEXT"), reload)
        self.assertEqual(self.messages_after(everything, "ALTER TABLE a.t DROP b", "ALTER TABLE a.t RENAME d TO e"), reload)
        self.assertEqual(self.messages_after(everything, "ALTER TABLE a.t ADD f TEXT"), ["schema_change"])
        self.assertEqual(self.messages_after(everything, "ALTER TABLE a.t DROP e"), ["schema_change"])
        self.assertEqual(self.messages_after("SELECT room FROM a.t", "ALTER TABLE a.t DROP f", "ALTER TABLE a.t ADD g TEXT"), [])

    def test_a_subscriber_reloads_when_a_truncate_comes_with_another_key(self):
        for query, key in (("SELECT * FROM a.t", "k"), ("SELECT room FROM a.t", "j")):
            rename, self.key = "ALTER TABLE a.t RENAME %s TO %s" % (self.key, key), key
            self.assertIn("RESUME_TOO_OLD", self.messages_after(query, "TRUNCATE a.t", rename))
        self.assertEqual(self.messages_after("SELECT room FROM a.t", "TRUNCATE a.t", "ALTER TABLE a.t ADD n INT"), [])

    def test_a_subscriber_reloads_when_a_column_of_a_policy_gets_more_decimal_places(self):
        self.root.sql("ALTER TABLE a.t ADD d DECIMAL(5, 1); CREATE POLICY p ON a.t USING (CAST(d AS TEXT) = '1.5' OR room = 'last')")
        self.assertEqual(self.messages_after("SELECT room FROM a.t", "ALTER TABLE a.t ALTER d TYPE DECIMAL(8, 2)"), ["RESUME_TOO_OLD"])

    def test_a_subscriber_watches_the_emptied_table_of_a_policy_after_further_ddl(self):
        self.root.sql("CREATE POLICY p ON a.t USING (%s)" % MEMBERS)
        live = self.connect()
        s = live.subscribe("SELECT * FROM a.t")
        self.root.sql("TRUNCATE a.members")
        self.assertEqual(s.next()["code"], "RESUME_TOO_OLD")
        self.root.sql("COMMENT ON TABLE a.t IS 'x'")
        live.close()
        for i in range(20):
            live = self.connect()
            s = live.subscribe("SELECT * FROM a.t WHERE room = '%d'" % i)
            self.root.sql("INSERT INTO a.members VALUES (%d, 'x', 'ann')" % i, retry=False)
            self.assertEqual(s.next()["code"], "RESUME_TOO_OLD")
            live.close()

    def test_a_subscriber_reloads_when_one_commit_alters_its_table_and_empties_that_of_a_policy(self):
        self.root.sql("CREATE POLICY p ON a.t USING (%s); INSERT INTO a.t VALUES (1, 'x', '')" % MEMBERS)
        for i, order in enumerate((1, -1)):
            self.root.sql("INSERT INTO a.members VALUES (1, 'x', 'ann')")
            s = self.connect().subscribe("SELECT id FROM a.t")
            changes = ["TRUNCATE a.members", "ALTER TABLE a.t ADD COLUMN c%d INT" % i][::order]
            status, body = self.root.post({"sql": "; ".join(["BEGIN", *changes, "COMMIT"]), "transaction": "begin"})
            self.assertEqual(status, 200, body)
            self.assertEqual(s.next()["code"], "RESUME_TOO_OLD")

    def test_equal_subscriptions_get_no_hidden_values_when_a_policy_begins_to_look_up(self):
        self.root.sql("CREATE POLICY p ON a.t USING (room = 'lobby')")
        live = self.connect()
        both = [live.subscribe("SELECT * FROM a.t") for _ in range(2)]
        self.root.sql("ALTER POLICY p ON a.t USING (room = 'lobby' OR %s)" % MEMBERS)
        self.root.sql("INSERT INTO a.t VALUES (1, 'x', 'secret'), (2, 'lobby', '')")
        for s in both:
            self.assertEqual(self.next_change(s)["rows"][0]["id"], 2)
        self.root.sql("BEGIN; UPDATE a.t SET body = 'redacted' WHERE id = 1; INSERT INTO a.members VALUES (1, 'x', 'ann'); COMMIT")
        for s in both:
            self.assertNotIn("secret", str(self.next_change(s)))

    def test_a_subscriber_reloads_when_a_key_that_it_does_not_name_changes_its_form(self):
        for change in ("ALTER id TYPE BIGINT", "RENAME id TO k"):
            s = self.connect().subscribe("SELECT body FROM a.t")
            self.root.sql("ALTER TABLE a.t " + change)
            self.assertEqual(s.next(5)["code"], "RESUME_TOO_OLD")

    def test_a_subscriber_of_a_table_outlasts_one_of_its_view(self):
        self.root.sql("CREATE VIEW a.v AS SELECT * FROM a.t")
        self.connect().subscribe("SELECT * FROM a.v")
        s = self.connect().subscribe("SELECT * FROM a.t")
        self.root.sql("ALTER TABLE a.t ADD COLUMN c INT")
        self.assertEqual(s.next()["type"], "schema_change")

    def test_changes_that_wait_for_the_last_page_come_with_the_new_columns(self):
        self.root.sql("INSERT INTO a.t (id) VALUES (1), (2), (3), (4), (5)")
        live = self.connect()
        live.send({"type": "subscribe", "subscription": {"id": "s", "sql": "SELECT * FROM a.t", "options": {"batch_size": 1}}})
        messages = live.queue_of("s")
        messages.get(timeout=30)
        self.root.sql("INSERT INTO a.t VALUES (6, '', 'new'); ALTER TABLE a.t RENAME COLUMN body TO words")
        column = "body"
        while (message := messages.get(timeout=30))["type"] != "change":
            if message["type"] == "schema_change":
                column = "words"
        self.assertEqual(message["rows"][0].get(column), "new")

    def test_a_large_row_reaches_every_projection(self):
        each = [self.connect().subscribe("SELECT %s FROM a.t" % ", ".join(order)) for order in itertools.permutations(["id", "room", "body"])]
        self.root.sql("INSERT INTO a.t VALUES (1, '', REPEAT(CHR(1), 700000))")
        for s in each:
            self.assertEqual(len(s.next(60)["rows"][0]["body"]), 700000)


if __name__ == "__main__":
    unittest.main()
