"""A transaction gets no rights from rows that could never be committed, and learns nothing from an old snapshot."""
import unittest

from kalamdb import PASSWORD, Server


class Transaction:
    def __init__(self, client):
        self.client = client
        self.id = client.post({"sql": "BEGIN", "transaction": "begin"})[1]["transaction"]

    def run(self, *statements):
        """The rows of the last statement, or the message of the first error."""
        for sql in statements:
            status, body = self.client.post({"sql": sql, "transaction": self.id})
            if status != 200:
                return body["error"]["message"]
        return body["results"][0].get("rows", [])


class TestStagedRights(unittest.TestCase):
    def setUp(self):
        self.root = self.enterContext(server := Server()).login()
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user; CREATE USER bob WITH PASSWORD '%s' ROLE user" % (PASSWORD, PASSWORD))
        self.ann, self.bob = server.login("ann"), server.login("bob")

    def shared(self, name, columns, policy):
        self.root.sql("CREATE SHARED TABLE %s (%s); CREATE POLICY p ON %s USING (%s)" % (name, columns, name, policy))

    def messages(self):
        self.shared("messages", "id INT PRIMARY KEY, room TEXT", "room IN (SELECT room FROM members WHERE who = CURRENT_USER)")

    def test_a_check_reads_no_system_column(self):
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY)")
        for sql in ("ALTER TABLE t ADD CHECK (_seq > 0)", "ALTER TABLE t ADD n INT CHECK (n < _seq)", "CREATE TABLE u (id INT, CHECK (NOT _deleted))"):
            self.assertIn("is over a system column", self.root.error(sql).message)

    def test_a_row_without_its_parent_passes_no_policy(self):
        self.shared("payments", "room TEXT PRIMARY KEY", "false")
        self.shared("tickets", "room TEXT UNIQUE REFERENCES payments", "true")
        self.shared("members", "room TEXT REFERENCES tickets (room), who TEXT", "who = CURRENT_USER")
        self.messages()
        self.root.sql("INSERT INTO messages VALUES (1, 'den'), (2, 'hall'); INSERT INTO payments VALUES ('hall')")
        member, ticket = "INSERT INTO members VALUES ('%s', 'ann')", "INSERT INTO tickets VALUES ('%s')"
        for use in ("SELECT id FROM messages", "SELECT id FROM messages m JOIN generate_series(1, 2) g(i) ON i = id", "DELETE FROM messages WHERE id = 1"):
            self.assertIn('"members" violates foreign key', Transaction(self.ann).run(member % "den", use))
            self.assertIn('"tickets" violates foreign key', Transaction(self.ann).run(member % "den", ticket % "den", use))
        # A child may still come before its parent.
        valid = Transaction(self.ann)
        self.assertEqual(valid.run(member % "hall", ticket % "hall", "SELECT id FROM messages"), [[2]])
        self.assertEqual(valid.run("COMMIT"), [])

    def test_a_key_that_was_held_for_a_while_gives_no_share_in_the_row_of_another(self):
        self.shared("rooms", "id INT PRIMARY KEY, name TEXT UNIQUE, owner TEXT", "owner = CURRENT_USER")
        self.shared("members", "room TEXT REFERENCES rooms (name), who TEXT", "room IN (SELECT name FROM rooms WHERE owner = CURRENT_USER)")
        transactions = {"DELETE FROM rooms WHERE id = 2": Transaction(self.ann), "UPDATE rooms SET name = 'other' WHERE id = 2": Transaction(self.ann)}
        self.bob.sql("INSERT INTO rooms VALUES (1, 'den', 'bob')")
        for give_up, old in transactions.items():
            self.assertEqual(old.run("INSERT INTO rooms VALUES (2, 'den', 'ann')", "INSERT INTO members VALUES ('den', 'ann')", give_up), [])
            self.assertIn("made or replaced since the transaction began", old.run("COMMIT"))
        self.assertEqual(self.root.rows("SELECT who FROM members"), [])

    def test_a_parent_that_is_rolled_back_no_longer_counts(self):
        self.shared("tickets", "room TEXT PRIMARY KEY", "true")
        self.shared("members", "room TEXT REFERENCES tickets, who TEXT", "who = CURRENT_USER")
        self.messages()
        self.root.sql("INSERT INTO messages VALUES (1, 'den')")
        transaction = Transaction(self.ann)
        self.assertEqual(transaction.run("INSERT INTO members VALUES ('den', 'ann')", "SAVEPOINT a", "INSERT INTO tickets VALUES ('den')", "SELECT id FROM messages"), [[1]])
        self.assertIn("violates foreign key", transaction.run("ROLLBACK TO a", "INSERT INTO messages VALUES (2, 'den')"))

    def test_a_new_row_keeps_the_parent_that_its_policy_saw(self):
        self.shared("rooms", "name TEXT PRIMARY KEY, owner TEXT, topic TEXT", "owner = CURRENT_USER")
        self.shared("members", "room TEXT REFERENCES rooms, who TEXT", "room IN (SELECT name FROM rooms WHERE owner = CURRENT_USER)")
        self.ann.sql("INSERT INTO rooms VALUES ('den', 'ann', ''), ('hall', 'ann', '')")
        insert = "INSERT INTO members VALUES ('%s', 'ann')"
        harmless = Transaction(self.ann)
        self.ann.sql("UPDATE rooms SET topic = 'news' WHERE name = 'hall'; INSERT INTO rooms VALUES ('attic', 'ann', '')")
        self.assertEqual(harmless.run(insert % "hall", "UPDATE rooms SET topic = 'mine' WHERE name = 'den'", insert % "den", "COMMIT"), [])
        late = Transaction(self.ann)
        self.ann.sql("DELETE FROM rooms WHERE name = 'attic'")
        self.bob.sql("INSERT INTO rooms VALUES ('attic', 'bob', '')")
        self.assertIn("made or replaced since the transaction began", late.run(insert % "attic", "COMMIT"))

    def test_a_parent_that_a_policy_has_missed_is_not_accepted(self):
        self.shared("rooms", "id INT PRIMARY KEY, name TEXT UNIQUE", "true")
        self.shared("members", "room TEXT REFERENCES rooms (name)", "NOT EXISTS (SELECT 1 FROM rooms WHERE name = room)")
        self.bob.sql("INSERT INTO rooms VALUES (1, NULL)")
        for name, change in (("den", "INSERT INTO rooms VALUES (2, 'den')"), ("hall", "UPDATE rooms SET name = 'hall' WHERE id = 1")):
            early = Transaction(self.ann)
            self.bob.sql(change)
            self.assertIn("made or replaced", early.run("INSERT INTO members VALUES ('%s')" % name, "COMMIT"))

    def test_a_child_may_come_first_if_no_look_up_sees_it(self):
        self.root.sql("CREATE SHARED TABLE rooms (name TEXT PRIMARY KEY); CREATE POLICY make ON rooms FOR INSERT WITH CHECK (true)")
        self.shared("members", "room TEXT REFERENCES rooms, who TEXT", "who = CURRENT_USER")
        self.root.sql("CREATE POLICY see ON rooms FOR SELECT USING (name IN (SELECT room FROM members WHERE who = CURRENT_USER))")
        self.ann.sql("BEGIN; INSERT INTO members VALUES ('den', 'ann'); INSERT INTO rooms VALUES ('den'); COMMIT")
        self.assertEqual(self.ann.rows("SELECT name FROM rooms"), [["den"]])

    def test_a_check_is_not_tried_on_rows_that_others_had_at_the_snapshot(self):
        self.ann.sql("CREATE STREAM TABLE events (id INT PRIMARY KEY, v TEXT) WITH (TTL_SECONDS = 3600)")
        self.bob.sql("INSERT INTO events VALUES (1, 'pin')")
        old = Transaction(self.ann)
        self.bob.sql("DELETE FROM events WHERE id = 1")
        self.assertIn("Others keep rows", old.run("ALTER TABLE events ADD CHECK (v <> 'pin')"))
