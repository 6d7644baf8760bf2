"""A policy judges a row by the looked-up rows of the same moment."""
import threading
import unittest

from kalamdb import PASSWORD, Live, Server, SqlError


class TestPolicyMoments(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.root = self.server.login()
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user;"
                      "CREATE TABLE bans (id INT PRIMARY KEY, who TEXT, room INT) WITH (TYPE = 'SHARED'); CREATE INDEX ON bans (who);"
                      "CREATE TABLE docs (id INT PRIMARY KEY, room INT) WITH (TYPE = 'SHARED');"
                      "INSERT INTO bans VALUES (1, 'ann', 0); INSERT INTO docs VALUES (1, 1), (2, 0);"
                      "CREATE POLICY open ON docs USING (NOT EXISTS (SELECT 1 FROM bans WHERE who = CURRENT_USER AND bans.room = docs.room))" % PASSWORD)
        self.ann = self.server.login("ann")

    def commit(self, *statements):
        transaction = self.root.post({"sql": "BEGIN", "transaction": "begin"})[1]["transaction"]
        for sql in statements + ("COMMIT",):
            status, body = self.root.post({"sql": sql, "transaction": transaction})
            self.assertEqual(status, 200, body)

    def test_a_look_up_whose_name_could_mean_two_tables_is_refused(self):
        self.root.sql("CREATE NAMESPACE other")
        policy = "CREATE POLICY %s ON default.docs USING (id IN (SELECT id FROM bans))"
        self.root.sql(policy % "clear", ns="other")
        self.root.sql("CREATE TABLE other.bans (id INT PRIMARY KEY)")
        self.assertIn("write default.bans or other.bans", self.root.error(policy % "unclear", ns="other").message)

    def test_a_transaction_does_not_take_a_refilled_table_for_empty(self):
        for sql in ("SELECT id FROM docs", "UPDATE docs SET room = 5 WHERE id = 2"):
            transaction = self.ann.post({"sql": "BEGIN", "transaction": "begin"})[1]["transaction"]
            self.commit("TRUNCATE bans", "INSERT INTO bans VALUES (1, 'ann', 0)")
            self.assertEqual(self.ann.rows("SELECT id FROM docs"), [[1]])
            status, body = self.ann.post({"sql": sql, "transaction": transaction})
            self.assertEqual(status, 400, body)
            self.assertIn("emptied or replaced since the transaction began", body["error"]["message"])

    def test_a_transaction_does_not_judge_old_rows_by_new_policies(self):
        transaction = self.ann.post({"sql": "BEGIN", "transaction": "begin"})[1]["transaction"]
        self.root.sql("CREATE INDEX ON docs (room)")
        self.assertEqual(self.ann.post({"sql": "SELECT id FROM docs", "transaction": transaction})[1]["results"][0]["rows"], [[1]])
        self.root.sql("ALTER TABLE docs ADD hidden BOOLEAN DEFAULT false; UPDATE docs SET hidden = true WHERE id = 2;"
                      "ALTER POLICY open ON docs USING (NOT hidden)")
        status, body = self.ann.post({"sql": "SELECT id FROM docs", "transaction": transaction})
        self.assertEqual(status, 400, body)
        self.assertIn("policies of a table were changed", body["error"]["message"])

    def test_a_policy_that_is_made_again_with_its_text_is_another_one(self):
        self.root.sql("DROP POLICY open ON docs; CREATE POLICY open ON docs USING (room = 1)")
        transaction = self.ann.post({"sql": "BEGIN; SELECT id FROM docs", "transaction": "begin"})[1]["transaction"]
        self.root.sql("DROP POLICY open ON docs; ALTER TABLE docs RENAME room TO was; ALTER TABLE docs ADD room INT DEFAULT 1;"
                      "UPDATE docs SET room = was WHERE id > 0; CREATE POLICY open ON docs USING (room = 1)")
        status, body = self.ann.post({"sql": "SELECT id FROM docs", "transaction": transaction})
        self.assertEqual(status, 400, body)

    def changes_before_a_marker(self, act):
        """What a subscriber of docs is told while `act` runs."""
        self.root.sql("CREATE TABLE marker (id INT PRIMARY KEY) WITH (ACCESS_LEVEL = 'PUBLIC')")
        live = Live(self.server, self.ann.token)
        self.addCleanup(live.close)
        docs, marker = (live.subscribe("SELECT * FROM default." + table) for table in ("docs", "marker"))
        act()
        self.root.sql("INSERT INTO marker VALUES (1)")
        marker.next()
        told = [docs.next()]  # at least the request to reload
        while not docs.queue.empty():
            told.append(docs.next())
        return told

    def test_a_replaced_policy_does_not_judge_by_later_rows(self):
        self.root.sql("CREATE TABLE successor (id INT PRIMARY KEY, who TEXT); INSERT INTO successor VALUES (1, 'ann');"
                      "DELETE FROM docs WHERE id = 1; INSERT INTO docs SELECT i, 0 FROM generate_series(3, 30000) g(i)")
        told = self.changes_before_a_marker(lambda: self.root.sql(
            "DELETE FROM docs WHERE id > 0;"
            "ALTER POLICY open ON docs USING (NOT EXISTS (SELECT 1 FROM successor WHERE who = CURRENT_USER)); DELETE FROM bans WHERE id = 1"))
        self.assertEqual({message.get("code") for message in told}, {"RESUME_TOO_OLD"})

    def test_emptying_rows_and_bans_together_names_no_hidden_row(self):
        live = Live(self.server, self.ann.token)
        self.addCleanup(live.close)
        docs = live.subscribe("SELECT * FROM default.docs")
        self.root.sql("TRUNCATE docs, bans; INSERT INTO docs VALUES (3, 0)")
        while not (message := docs.next()).get("rows"):
            self.assertNotIn(2, [row["id"] for row in message.get("old_values", [])])

    def test_a_subscriber_gets_no_row_while_its_ban_moves_between_two_tables(self):
        self.root.sql("CREATE TABLE more (id INT PRIMARY KEY, who TEXT) WITH (TYPE = 'SHARED'); ALTER POLICY open ON docs USING (id = 1 OR "
                      "NOT EXISTS (SELECT 1 FROM bans WHERE who = CURRENT_USER) AND NOT EXISTS (SELECT 1 FROM more WHERE who = CURRENT_USER));"
                      "INSERT INTO docs SELECT i, 0 FROM generate_series(3, 400) g(i)")
        live = Live(self.server, self.ann.token)
        self.addCleanup(live.close)
        subscription = live.subscribe("SELECT id FROM default.docs")

        def write(client):
            for _ in range(150):
                client.sql("UPDATE docs SET room = room + 1 WHERE id > 1")
        writer = threading.Thread(target=write, args=(self.root.clone(),))
        writer.start()
        while writer.is_alive():
            for tables in (("bans", "more"), ("more", "bans")):
                self.root.sql("BEGIN; DELETE FROM %s WHERE id = 1; INSERT INTO %s (id, who) VALUES (1, 'ann'); COMMIT" % tables)
        self.root.sql("UPDATE docs SET room = 7 WHERE id = 1")
        while (message := subscription.next())["type"] != "change":
            pass
        self.assertEqual([row["id"] for row in message.get("rows") or message["old_values"]], [1])

    def test_the_banned_row_never_shows_while_ban_and_row_move_together(self):
        done, wrong = threading.Event(), []

        def repeat(read, expected):
            while not done.is_set():
                try:
                    if (found := read()) != expected:
                        wrong.append(found)
                except SqlError as e:
                    wrong.append(e.message)

        def subscribe():
            live = Live(self.server, self.ann.token)
            try:
                return [row["id"] for row in live.subscribe("SELECT id FROM default.docs WHERE id = 2").rows]
            finally:
                live.close()
        point, joined = self.ann.clone(), self.ann.clone()
        readers = [threading.Thread(target=repeat, args=args) for args in (
            (lambda: point.rows("SELECT id FROM docs WHERE id = 2"), []),
            (lambda: joined.rows("SELECT a.id FROM docs a JOIN docs b USING (id)"), [[1]]), (subscribe, []))]
        for reader in readers:
            reader.start()
        try:
            for i in range(1, 600):
                ban = ["UPDATE bans SET room = %d WHERE id = 1" % (i % 2)]
                if i % 10 == 0:
                    ban = ["TRUNCATE bans", "INSERT INTO bans VALUES (1, 'ann', 0)"]
                self.commit(*ban, "UPDATE docs SET room = 1 - room WHERE id > 0")
        finally:
            done.set()
            for reader in readers:
                reader.join()
        self.assertEqual(wrong, [])
