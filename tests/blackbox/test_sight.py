"""What a live query shows of tables with policies, of views, and of tables without a key of one column."""
import concurrent.futures
import time
import unittest

from clusters import until
from kalamdb import Live, Server, SqlError
from test_history import flush

RELOAD = "RESUME_TOO_OLD"


class TestSight(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server().start()
        cls.root = cls.server.login()
        cls.root.sql("CREATE NAMESPACE r")
        for name in ("ann", "bob"):
            cls.root.sql("CREATE USER '%s' WITH PASSWORD 'pw' ROLE user" % name)
        cls.ann = cls.server.login("ann", "pw")
        cls.bob = cls.server.login("bob", "pw")
        cls.root.sql("CREATE TABLE r.members (room TEXT, who TEXT, PRIMARY KEY (who, room)) WITH (TYPE = 'SHARED')")
        cls.root.sql("CREATE TABLE r.messages (id BIGINT PRIMARY KEY, room TEXT, body TEXT) WITH (TYPE = 'SHARED')")
        cls.root.sql("CREATE POLICY read ON r.messages FOR SELECT TO user "
                     "USING (room IN (SELECT room FROM r.members WHERE who = CURRENT_USER()))")
        cls.root.sql("INSERT INTO r.members VALUES ('den', 'ann')")
        cls.root.sql("INSERT INTO r.messages VALUES (1, 'den', 'before bob')")

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def test_who_joins_or_leaves_a_room_is_told_to_load_anew(self):
        ann, bob = Live(self.server, self.ann.token), Live(self.server, self.bob.token)
        of_ann, of_bob = ann.subscribe("SELECT * FROM r.messages"), bob.subscribe("SELECT * FROM r.messages")
        self.assertEqual((len(of_ann.rows), len(of_bob.rows)), (1, 0))
        self.root.sql("INSERT INTO r.members VALUES ('den', 'bob')")
        self.assertEqual(of_bob.next()["code"], RELOAD)
        again = bob.subscribe("SELECT * FROM r.messages")
        self.assertEqual([row["body"] for row in again.rows], ["before bob"])
        # The subscription goes on, and nobody else was disturbed.
        self.root.sql("INSERT INTO r.messages VALUES (2, 'den', 'hello bob')")
        for s in (of_bob, again, of_ann):
            self.assertEqual(s.next()["rows"][0]["body"], "hello bob")
        self.root.sql("DELETE FROM r.members WHERE who = 'bob'")
        self.assertEqual(of_bob.next()["code"], RELOAD)
        self.root.sql("INSERT INTO r.messages VALUES (3, 'den', 'without bob')")
        self.assertEqual(of_ann.next()["rows"][0]["body"], "without bob")
        self.assertEqual(bob.subscribe("SELECT * FROM r.messages").rows, [])
        self.root.sql("DELETE FROM r.messages WHERE id > 1")
        ann.close()
        bob.close()

    def test_a_membership_that_has_expired_brings_no_rows(self):
        self.root.sql("CREATE TABLE r.grants (room TEXT PRIMARY KEY, until TIMESTAMP) WITH (TYPE = 'SHARED');"
                      "CREATE TABLE r.granted (id INT PRIMARY KEY, room TEXT) WITH (TYPE = 'SHARED');"
                      "CREATE POLICY p ON r.granted USING (room IN (SELECT room FROM r.grants WHERE until > now()));"
                      "INSERT INTO r.grants VALUES ('over', '2020-01-01'), ('open', '2999-01-01');"
                      "INSERT INTO r.granted VALUES (1, 'over'), (2, 'open')")
        live = Live(self.server, self.ann.token)
        self.addCleanup(live.close)
        s = live.subscribe("SELECT * FROM r.granted")
        self.assertEqual([row["id"] for row in s.rows], [2])
        self.root.sql("INSERT INTO r.granted VALUES (3, 'over'), (4, 'open')")
        self.assertEqual([row["id"] for _, row in s.changes(1)], [4])

    def test_who_was_away_meanwhile_is_told_when_it_resumes(self):
        live = Live(self.server, self.bob.token)
        seen = int(self.root.value("SELECT _seq FROM r.messages WHERE id = 1"))
        for change in ("INSERT INTO r.members VALUES ('den', 'bob')", "DELETE FROM r.members WHERE who = 'bob'"):
            self.root.sql(change)
            s = live.subscribe("SELECT * FROM r.messages", {"from": seen})
            self.assertEqual(s.next()["code"], RELOAD)
            seen = int(self.root.value("SELECT MAX(_seq) FROM r.members WHERE _deleted IN (true, false)"))
        # The next change is about somebody else.
        self.root.sql("INSERT INTO r.members VALUES ('attic', 'cid')")
        s = live.subscribe("SELECT * FROM r.messages", {"from": seen})
        self.root.sql("INSERT INTO r.members VALUES ('attic', 'bob')")
        self.assertEqual(s.next()["code"], RELOAD)
        self.assertEqual(s.rows, [])
        self.root.sql("DELETE FROM r.members WHERE room = 'attic'")
        live.close()

    def newest(self, table):
        return int(self.root.value("SELECT MAX(_seq) FROM r.%s WHERE _deleted IN (true, false)" % table))

    def told_at_resume(self, table, seen):
        """Whether ann has to load anew. The error comes before the answer to her next subscription."""
        live = Live(self.server, self.ann.token)
        s = live.subscribe("SELECT * FROM r." + table, {"from": seen})
        live.subscribe("SELECT * FROM r." + table)
        live.close()
        return any(message.get("code") == RELOAD for message in s.queue.queue)

    def behind_policies(self, table):
        """Writes a row until its _seq is new enough for a resume."""
        until(lambda: self.root.sql("UPDATE r.%s SET n = n + 1 WHERE id = 0" % table) and not self.told_at_resume(table, self.newest(table)),
              "a resume goes on")
        return self.newest(table)

    def test_a_membership_that_passes_to_somebody_else(self):
        self.root.sql("CREATE TABLE r.seats (id INT PRIMARY KEY, room TEXT, who TEXT) WITH (TYPE = 'SHARED');"
                      "CREATE TABLE r.talk (id INT PRIMARY KEY, room TEXT, n INT) WITH (TYPE = 'SHARED'); INSERT INTO r.talk VALUES (0, 'den', 0);"
                      "CREATE POLICY read ON r.talk FOR SELECT TO user USING (room IN (SELECT room FROM r.seats WHERE who = CURRENT_USER()))")
        for change in ("UPDATE r.seats SET who = 'bob' WHERE id = 1",
                       "DELETE FROM r.seats WHERE id = 1; INSERT INTO r.seats VALUES (1, 'den', 'bob')",
                       "BEGIN; UPDATE r.seats SET who = 'bob' WHERE id = 1; DELETE FROM r.seats WHERE id = 1; COMMIT"):
            with self.subTest(change):
                self.root.sql("DELETE FROM r.seats WHERE id = 1; INSERT INTO r.seats VALUES (1, 'den', 'ann')")
                seen = self.behind_policies("talk")
                live = Live(self.server, self.ann.token)
                self.addCleanup(live.close)
                stayed = live.subscribe("SELECT * FROM r.talk")
                self.root.sql(change)
                self.assertTrue(self.told_at_resume("talk", seen))
                self.assertEqual(stayed.next()["code"], RELOAD)

    def test_changes_of_rows_whose_key_is_somebody_else_disturb_no_resume(self):
        self.root.sql("CREATE TABLE r.staff (who TEXT PRIMARY KEY, n INT, note TEXT) WITH (TYPE = 'SHARED'); INSERT INTO r.staff (who) VALUES ('ann'), ('bob');"
                      "CREATE TABLE r.memos (id INT PRIMARY KEY, n INT) WITH (TYPE = 'SHARED'); INSERT INTO r.memos VALUES (0, 0);"
                      "CREATE POLICY read ON r.memos FOR SELECT TO user USING (EXISTS (SELECT 1 FROM r.staff WHERE who = CURRENT_USER()))")
        seen = self.behind_policies("memos")
        self.root.sql("UPDATE r.staff SET n = 1 WHERE who = 'bob'; DELETE FROM r.staff WHERE who = 'bob'")
        self.assertFalse(self.told_at_resume("memos", seen))
        # An I/O thread looks at the changes, and gives up when they are large.
        self.root.sql("INSERT INTO r.staff SELECT 'new' || i, 0, repeat('x', 600000) FROM generate_series(1, 3) s(i)")
        self.assertTrue(self.told_at_resume("memos", seen))

    def test_a_resume_names_no_row_that_the_opening_transaction_deleted(self):
        self.root.sql("CREATE TABLE r.opened (mail TEXT PRIMARY KEY) WITH (TYPE = 'SHARED'); INSERT INTO r.opened VALUES ('secret'), ('ok')")
        self.addCleanup(self.root.sql, "DROP TABLE r.opened")
        transaction = self.root.post({"sql": "BEGIN; ALTER TABLE r.opened SET ACCESS LEVEL PUBLIC; DELETE FROM r.opened WHERE mail = 'secret'",
                                      "transaction": "begin"})[1]["transaction"]
        opened = time.time()
        until(lambda: time.time() > opened + 0.005, "the commit has a later time than the statement")
        self.assertEqual(self.root.post({"sql": "COMMIT", "transaction": transaction})[0], 200)
        deleted = int(self.root.value("SELECT _seq FROM r.opened WHERE _deleted"))
        live = Live(self.server, self.ann.token)
        self.addCleanup(live.close)
        self.assertEqual(live.subscribe("SELECT * FROM r.opened", {"from": deleted - 1}).next().get("code"), RELOAD)

    def test_a_deleted_row_keeps_no_value_that_was_never_committed(self):
        self.root.sql("CREATE TABLE r.drafts (id INT PRIMARY KEY, body TEXT) WITH (ACCESS_LEVEL = 'PUBLIC')")
        self.addCleanup(self.root.sql, "DROP TABLE r.drafts")
        for change in ("SELECT 1", "STORAGE FLUSH TABLE r.drafts", "CREATE INDEX ON r.drafts (body)"):
            self.root.sql("INSERT INTO r.drafts VALUES (1, 'committed')")
            flush(self.root, "r.drafts") if "FLUSH" in change else self.root.sql(change)
            results = self.root.sql("BEGIN; UPDATE r.drafts SET body = 'draft' WHERE id = 1; DELETE FROM r.drafts WHERE id = 1 RETURNING body; COMMIT")
            self.assertIn([["draft"]], [result.get("rows") for result in results])
            self.assertEqual(self.root.rows("SELECT body FROM r.drafts WHERE _deleted"), [["committed"]], change)

    def test_a_resume_names_no_row_that_was_deleted_before_the_table_was_opened(self):
        self.root.sql("CREATE TABLE r.mails (mail TEXT PRIMARY KEY) WITH (TYPE = 'SHARED'); INSERT INTO r.mails VALUES ('secret'), ('ok')")
        seen = self.newest("mails")
        self.root.sql("DELETE FROM r.mails WHERE mail = 'secret'; ALTER TABLE r.mails SET ACCESS LEVEL PUBLIC")
        live = Live(self.server, self.ann.token)
        s = live.subscribe("SELECT * FROM r.mails", {"from": seen})
        self.assertEqual(s.next().get("code"), RELOAD)
        live.subscribe("SELECT * FROM r.mails")
        live.close()
        self.assertNotIn("secret", str(s.queue.queue))

    def test_a_row_that_passes_to_somebody_else(self):
        self.root.sql("CREATE TABLE r.cards (id INT PRIMARY KEY, who TEXT, n INT) WITH (TYPE = 'SHARED'); INSERT INTO r.cards VALUES (0, 'ann', 0);"
                      "CREATE POLICY read ON r.cards FOR SELECT TO user USING (who = CURRENT_USER())")
        for change in ("UPDATE r.cards SET who = 'bob' WHERE id = 1",
                       "DELETE FROM r.cards WHERE id = 1; INSERT INTO r.cards VALUES (1, 'bob', 0)"):
            with self.subTest(change):
                self.root.sql("DELETE FROM r.cards WHERE id = 1; INSERT INTO r.cards VALUES (1, 'ann', 0)")
                seen = self.behind_policies("cards")
                self.root.sql(change)
                self.assertTrue(self.told_at_resume("cards", seen))
        # This row never was bob's, so its deletion is ann's to hear of.
        self.root.sql("DELETE FROM r.cards WHERE id = 1; INSERT INTO r.cards VALUES (1, 'ann', 0)")
        seen = self.behind_policies("cards")
        self.root.sql("BEGIN; UPDATE r.cards SET who = 'bob' WHERE id = 1; DELETE FROM r.cards WHERE id = 1; COMMIT")
        live = Live(self.server, self.ann.token)
        self.addCleanup(live.close)
        changes = live.subscribe("SELECT * FROM r.cards", {"from": seen}).early
        self.assertEqual([(change["change_type"], change["old_values"][0]["id"]) for change in changes], [("delete", 1)])

    def test_a_write_by_keys_under_a_policy_sees_whole_commits(self):
        self.root.sql("CREATE TABLE r.pair (id INT PRIMARY KEY, n INT) WITH (TYPE = 'SHARED'); INSERT INTO r.pair VALUES (1, 0), (2, 0);"
                      "CREATE POLICY everything ON r.pair FOR ALL TO user USING (id > 0) WITH CHECK (id > 0)")

        def flip(n):
            client, counts = self.ann.clone(), set()
            for _ in range(400):
                try:
                    counts.add(len(client.rows("UPDATE r.pair SET n = $1 WHERE id IN (1, 2) AND n <> $1 RETURNING id", [n % 2])))
                except SqlError as e:
                    self.assertIn("rows kept changing", e.message)
            return counts

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            self.assertEqual(set().union(*pool.map(flip, range(8))), {0, 2})

    def test_other_policies_mean_other_rows(self):
        self.root.sql("CREATE TABLE r.news (id BIGINT PRIMARY KEY, open BOOLEAN) WITH (TYPE = 'SHARED')")
        self.root.sql("CREATE POLICY read ON r.news FOR SELECT TO user USING (open)")
        self.root.sql("INSERT INTO r.news VALUES (1, true), (2, false)")
        live = Live(self.server, self.ann.token)
        s = live.subscribe("SELECT * FROM r.news")
        self.assertEqual([row["id"] for row in s.rows], ["1"])
        self.root.sql("CREATE POLICY more ON r.news FOR SELECT TO user USING (id = 2)")
        self.assertEqual(s.next()["code"], RELOAD)
        self.root.sql("UPDATE r.news SET open = NULL WHERE id = 2")
        self.assertEqual(s.next()["rows"][0]["id"], "2")
        live.close()

    def test_a_table_that_policies_look_into_stays(self):
        for statement in ("DROP TABLE r.members", "ALTER TABLE r.members RENAME TO others"):
            self.assertIn("look into", self.root.error(statement).message)

    def test_a_membership_table_that_is_emptied(self):
        self.root.sql("CREATE TABLE r.guests (room TEXT, who TEXT) WITH (TYPE = 'SHARED')")
        self.root.sql("CREATE TABLE r.notes (id BIGINT PRIMARY KEY, room TEXT) WITH (TYPE = 'SHARED')")
        self.root.sql("CREATE POLICY read ON r.notes FOR SELECT TO user "
                      "USING (EXISTS (SELECT 1 FROM r.guests g WHERE g.room = notes.room AND g.who = CURRENT_USER()))")
        self.root.sql("INSERT INTO r.guests VALUES ('den', 'ann'); INSERT INTO r.notes VALUES (1, 'den')")
        live = Live(self.server, self.ann.token)
        s = live.subscribe("SELECT * FROM r.notes")
        for change in ("TRUNCATE TABLE r.guests", "INSERT INTO r.guests VALUES ('den', 'ann')", "DELETE FROM r.guests WHERE who = 'ann'"):
            self.root.sql(change)
            self.assertEqual(s.next()["code"], RELOAD, change)
        self.root.sql("INSERT INTO r.guests VALUES ('den', 'ann'); TRUNCATE TABLE r.guests")
        self.assertEqual(live.subscribe("SELECT * FROM r.notes", {"from": int(s.rows[0]["_seq"])}).next()["code"], RELOAD)
        live.close()

    def test_other_namespaces_hold_on_to_tables(self):
        self.root.sql("CREATE NAMESPACE gone; CREATE TABLE gone.friends (who TEXT) WITH (TYPE = 'SHARED')")
        self.root.sql("CREATE TABLE r.wall (id BIGINT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        self.root.sql("CREATE POLICY read ON r.wall FOR SELECT TO user USING (EXISTS (SELECT 1 FROM gone.friends WHERE who = CURRENT_USER()))")
        self.assertIn("look into gone.friends", self.root.error("DROP NAMESPACE gone CASCADE").message)
        self.root.sql("DROP TABLE r.wall; CREATE VIEW gone.v AS SELECT 1 AS one; DROP TABLE gone.friends")
        self.assertIn("not empty", self.root.error("DROP NAMESPACE gone").message)
        self.root.sql("DROP NAMESPACE gone CASCADE")

    def test_policies_are_searched_once_when_a_transaction_drops_many_tables(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE NAMESPACE many")
            for batch in range(120):
                root.sql(";".join("CREATE TABLE many.t%d_%d (id INT PRIMARY KEY)" % (batch, i) for i in range(25)))
            root.sql("CREATE VIEW outside AS SELECT id FROM many.t0_0")  # so the DROP takes a transaction
            before = server.cpu_seconds()
            root.sql("DROP NAMESPACE many CASCADE")
            self.assertLess(server.cpu_seconds() - before, 3)  # a search for each table takes some 20 s

    def test_nobody_counts_hidden_rows(self):
        for figure in ("logical_rows", "stored_bytes", "memory_bytes"):
            self.assertIsNone(self.bob.dicts("SHOW STATS FOR TABLE r.messages")[0][figure])
            self.assertIsNotNone(self.root.dicts("SHOW STATS FOR TABLE r.messages")[0][figure])
        self.root.sql("CREATE TABLE r.flushed (id INT PRIMARY KEY) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC');"
                      "INSERT INTO r.flushed VALUES (1); STORAGE FLUSH TABLE r.flushed")
        until(lambda: self.bob.rows("SHOW MANIFEST"), "the flush")
        self.root.sql("CREATE POLICY none ON r.flushed USING (false)")
        self.assertEqual(self.bob.rows("SHOW MANIFEST"), [])

    def test_a_namespace_counts_only_the_tables_that_its_reader_sees(self):
        self.root.sql("CREATE NAMESPACE counted; CREATE TABLE counted.open (id INT PRIMARY KEY) WITH (TYPE = 'USER');"
                      "CREATE TABLE counted.shut (id INT PRIMARY KEY) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PRIVATE')")
        for reader, count in ((self.bob, 1), (self.root, 2)):
            self.assertEqual([n["table_count"] for n in reader.dicts("SHOW NAMESPACES") if n["name"] == "counted"], [count])

    def test_the_options_of_a_namespace_are_for_admins(self):
        self.root.sql("ALTER NAMESPACE r SET OPTIONS (key = 'hush')")
        self.assertIn("hush", str(self.root.rows("SHOW NAMESPACES")))
        self.assertEqual([ns["options"] for ns in self.bob.dicts("SHOW NAMESPACES") if ns["name"] == "r"], [None])

    def test_a_policy_of_another_author_opens_no_table_to_a_service(self):
        self.root.sql("CREATE USER bot WITH PASSWORD 'pw' ROLE service;"
                      "CREATE TABLE r.keys (name TEXT PRIMARY KEY, secret TEXT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'DBA');"
                      "CREATE TABLE r.papers (id INT PRIMARY KEY, body TEXT) WITH (TYPE = 'SHARED');"
                      "CREATE POLICY staff ON r.papers TO user USING (EXISTS (SELECT 1 FROM r.keys WHERE name = CURRENT_USER()))")
        bot = self.server.login("bot", "pw")
        for change in ("CREATE POLICY x ON r.papers TO service", "ALTER POLICY staff ON r.papers"):
            error = bot.error(change + " USING (EXISTS (SELECT 1 FROM r.keys WHERE starts_with(secret, body)))")
            self.assertIn("its author may read", error.message)
        bot.sql("CREATE POLICY own ON r.papers TO service USING (id > 0); ALTER POLICY staff ON r.papers RENAME TO members")

    def test_errors_of_referential_actions_quote_no_hidden_row(self):
        self.root.sql("CREATE TABLE r.folders (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); CREATE POLICY every ON r.folders USING (true);"
                      "CREATE TABLE r.items (title TEXT, folder INT REFERENCES r.folders ON DELETE SET NULL) WITH (TYPE = 'SHARED');"
                      "CREATE UNIQUE INDEX titles ON r.items (title, coalesce(folder, 0));"
                      "CREATE TABLE r.bills (id TEXT PRIMARY KEY, n INT, folder INT REFERENCES r.folders ON DELETE CASCADE) WITH (TYPE = 'SHARED');"
                      "INSERT INTO r.folders VALUES (1), (2); INSERT INTO r.items VALUES ('secret', 1), ('secret', NULL);"
                      "INSERT INTO r.bills VALUES ('secret', 0, 2)")
        self.assertIn("= (...) already exists", self.ann.error("DELETE FROM r.folders WHERE id = 1").message)
        transaction = self.ann.post({"sql": "DELETE FROM r.folders WHERE id = 2", "transaction": "begin"})[1]["transaction"]
        self.root.sql("UPDATE r.bills SET n = 1 WHERE id = 'secret'")
        answer = self.ann.post({"sql": "COMMIT", "transaction": transaction})[1]
        self.assertIn("a row of r.bills changed", answer["error"]["message"])

    def test_an_error_in_returning_quotes_no_value(self):
        self.root.sql("CREATE TABLE r.logins (id INT PRIMARY KEY, password_hash TEXT) WITH (TYPE = 'SHARED'); CREATE POLICY every ON r.logins USING (true);"
                      "INSERT INTO r.logins VALUES (1, 'secret')")
        for client in (self.ann, self.root):
            error = client.error("DELETE FROM r.logins WHERE id = 1 RETURNING password_hash::int")
            self.assertEqual((error.code, "secret" in error.message), ("OUTCOME_UNKNOWN", client is self.root))
            self.root.sql("INSERT INTO r.logins VALUES (1, 'secret')")

    def test_live_queries_follow_views_of_one_table(self):
        self.root.sql("CREATE TABLE r.tasks (id BIGINT PRIMARY KEY, title TEXT, done BOOLEAN) WITH (TYPE = 'USER')")
        self.root.sql("CREATE VIEW r.todo AS SELECT id, title FROM r.tasks WHERE NOT done")
        self.root.sql("CREATE VIEW r.counted AS SELECT COUNT(*) AS n FROM r.tasks")
        self.ann.sql("INSERT INTO r.tasks VALUES (1, 'cook', false), (2, 'eat', true)")
        self.bob.sql("INSERT INTO r.tasks VALUES (3, 'read', false)")
        live = Live(self.server, self.ann.token)
        s = live.subscribe("SELECT * FROM r.todo")
        self.assertEqual([row["title"] for row in s.rows], ["cook"])
        self.ann.sql("UPDATE r.tasks SET done = true WHERE id = 1")
        self.assertEqual(s.next()["change_type"], "delete")
        some = live.subscribe("SELECT title FROM r.todo WHERE id > 5")
        self.ann.sql("INSERT INTO r.tasks VALUES (7, 'sleep', false), (4, 'run', false)")
        self.assertEqual(some.next()["rows"][0]["title"], "sleep")
        self.assertTrue(live.subscribe("SELECT * FROM r.counted").ack["replaces"])
        # It never shows other rows than the view did.
        self.root.sql("DROP VIEW r.todo; ALTER TABLE r.tasks ADD COLUMN late INT")
        self.assertEqual(some.next()["code"], RELOAD)
        live.close()

    def test_rows_without_a_key_have_an_id(self):
        self.root.sql("CREATE TABLE r.log (body TEXT) WITH (TYPE = 'USER')")
        live = Live(self.server, self.ann.token)
        s = live.subscribe("SELECT * FROM r.log")
        self.assertEqual([c["name"] for c in s.ack["schema"] if "pk" in c.get("flags", [])], ["_row_id"])
        self.ann.sql("INSERT INTO r.log VALUES ('same'), ('same')")
        first, second = s.next()["rows"][0], s.next()["rows"][0]
        self.assertNotEqual(first["_row_id"], second["_row_id"])
        self.ann.sql("DELETE FROM r.log WHERE _row_id = %s" % first["_row_id"])
        self.assertEqual(s.next()["old_values"][0]["_row_id"], first["_row_id"])
        live.close()


if __name__ == "__main__":
    unittest.main()
