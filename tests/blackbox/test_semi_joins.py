"""Joins and subqueries read only the rows that their short side names, and answer as if they had read all."""
import random
import re
import unittest

from kalamdb import GENEROUS, PASSWORD, Server, sized
from test_history import flush

SCHEMA = """
CREATE TABLE rooms (id INT PRIMARY KEY, org INT, owner BIGINT, name TEXT); CREATE INDEX ON rooms (org);
CREATE TABLE messages (id BIGINT PRIMARY KEY, room BIGINT, org INT, sender INT, name TEXT); CREATE INDEX by_room ON messages (room, id);
CREATE INDEX ON messages (name); CREATE INDEX ON messages (org, sender);
CREATE TABLE people (id INT PRIMARY KEY, room INT, org INT);
INSERT INTO rooms SELECT i, i % 500, NULLIF(i * 3, 21), 'r' || i FROM generate_series(1, 4500) g(i);
INSERT INTO messages SELECT i, NULLIF(i * 7 % 4000, 14), i % 2, NULLIF(i % 4700, 9), 'r' || i % 3000 FROM generate_series(1, 9000) g(i);
INSERT INTO people SELECT i, NULLIF(i * 11 % 5000, 22), i % 500 FROM generate_series(1, 4200) g(i)"""
# Dividing by zero shows that a statement has looked at the message with the id 2, which is in no room.
LOOKED = "100 / (m.id - 2) <> 999"
# An equality of plain columns stands as <a> = <b>.
PAIRS = {"rm": ["<r.id> = <m.room>", "<m.name> = <r.name>", "<m.id> = <r.owner>", "<m.sender> = <r.id> AND m.org = 1"],
         "rp": ["<r.owner> = <p.id>", "<p.room> = <r.id>"], "mp": ["<m.sender> = <p.id>", "<m.room> = <p.room>"]}
TABLES = {"r": "rooms r", "m": "messages m", "p": "people p"}


def query(chance):
    a, b, c = chance.sample("rmp", 3)

    def some(t):
        n = chance.choice([1, 2, 3, 7, 9, 14, chance.randrange(500)])
        return chance.choice(["%s.id = %d" % (t, n), "%s.id < %d" % (t, n), "%s.id IN (%d, 2, 9, 4400)" % (t, n), "%s.id > 4190" % t,
                              "%s.org = %d" % (t, n), "%s.id %% 9 = 2" % t, "%s.id < 0" % t, "%s.id IS NULL" % t, "true"])

    def on(x, y):
        return chance.choice(PAIRS.get(x + y) or PAIRS[y + x]) + chance.choice(["", "", " AND " + some(x), " AND " + some(y), " AND " + some(y)])

    def join():
        return chance.choice(["JOIN", "JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"])

    A, B, C = TABLES[a], TABLES[b], TABLES[c]
    column = {"r": "owner", "m": "room", "p": "room"}
    listed = "SELECT <%s.%s> FROM %s WHERE %s" % (b, chance.choice(["id", column[b]]), B, some(b)) + chance.choice(
        ["", "", " ORDER BY %s.id DESC LIMIT 4100" % b, " ORDER BY %s.id OFFSET 3" % b, " UNION SELECT 7", " GROUP BY 1 HAVING count(*) > 1"])
    first = re.match("<.*?> = <.*?>", on(a, b))[0]
    rows = chance.choice([
        f"SELECT {a}.id, {b}.id FROM {A} {join()} {B} ON {on(a, b)} WHERE {some(chance.choice([a, b]))}",
        f"SELECT {a}.id, {c}.id FROM {A} {join()} {B} ON {on(a, b)} {join()} {C} ON {on(b, c)} WHERE {some(chance.choice([a, b, c]))}",
        f"SELECT {a}.id, {c}.id FROM {A} {join()} ({B} {join()} {C} ON {on(b, c)}) ON {on(a, b)} WHERE {some(a)}",
        f"SELECT {a}.id, {c}.id FROM {A}, {B} {join()} {C} ON {on(b, c)} WHERE {on(a, c)} AND {some(a)}",
        f"SELECT {a}.id, 0 FROM {A} WHERE {some(a)} AND {chance.choice(['', 'NOT'])} EXISTS (SELECT 1 FROM {B} WHERE {on(a, b)})",
        f"SELECT {a}.id, (SELECT {b}.id FROM {B} WHERE {first} ORDER BY 1 DESC LIMIT 1) FROM {A} WHERE {some(a)}",
        f"SELECT {a}.id, l.n FROM {A}, LATERAL (SELECT count(*) n FROM {B} WHERE {first}) l WHERE {some(a)}",
        f"SELECT {a}.id, 0 FROM {A} WHERE {some(a)} AND <{a}.{chance.choice(['id', column[a]])}> {chance.choice(['', '', 'NOT'])} IN ({listed})"])
    return "SELECT count(*), count(x), count(y), sum(x), sum(y) FROM (%s) q (x, y)" % rows


def plain(sql):
    return re.sub(r"<(\w\.\w+)>", r"\1", sql)


def computed(sql):
    return re.sub(r"<(\w\.\w+)>", lambda m: "(%s %s)" % (m[1], "|| ''" if m[1].endswith("name") else "+ 0"), sql)


class SemiJoins(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server(extra=GENEROUS))
        self.root = self.server.login()
        self.root.sql(SCHEMA)

    def test_other_rows_are_not_read(self):
        for sql in [
                "SELECT m.id FROM messages m JOIN rooms r ON <r.id> = <m.room> WHERE r.org = 7 AND %s",
                "SELECT m.id FROM rooms r LEFT JOIN messages m ON <m.name> = <r.name> AND %s WHERE r.id > 4495",
                "SELECT (SELECT max(id) FROM messages m WHERE <m.room> = <r.id> AND %s) FROM rooms r WHERE org = 7",
                "SELECT id FROM rooms r WHERE org = 7 AND EXISTS (SELECT 1 FROM messages m WHERE <m.room> = <r.id> AND %s)",
                "SELECT id FROM messages m WHERE %s AND <m.room> IN (SELECT id FROM rooms WHERE org = 7)",
                "SELECT id FROM rooms r WHERE org = 7 AND <r.id> IN (SELECT room FROM messages m WHERE %s)",
                "SELECT m.id FROM people p, rooms r, messages m WHERE <m.room> = <r.id> AND r.id = p.room AND p.id = 1 AND %s"]:
            self.assertCountEqual(self.root.rows(plain(sql) % LOOKED), self.root.rows(computed(sql) % "true"), sql)
            self.assertIn("division by zero", self.root.error(computed(sql) % LOOKED).message)
        self.assertEqual(len(self.root.rows("SELECT 1 FROM people p JOIN messages m USING (room) WHERE p.id = 1 AND " + LOOKED)), 3)
        self.assertEqual(self.root.sql("DELETE FROM messages m USING rooms r WHERE m.room = r.id AND r.org = 7 AND " + LOOKED)[0]["row_count"], 18)

    def test_explain_shows_the_index_and_no_value_of_a_row(self):
        plan = self.root.rows("EXPLAIN SELECT 1 FROM messages m JOIN rooms r ON r.id = m.room WHERE r.org = 7")[0][1]
        self.assertIn("index by_room: room = each listed value", plan)
        self.assertNotIn("1507", plan)
        for on in ("r.name = m.name", "r.owner = m.id"):
            self.assertNotRegex(self.root.rows("EXPLAIN SELECT 1 FROM messages m JOIN rooms r ON %s WHERE r.id = 777" % on)[0][1], "r777|2331")

    def test_an_empty_side_reads_nothing(self):
        sql = "SELECT count(*) FROM messages m JOIN rooms r ON r.id = m.room WHERE r.id < 0 AND " + LOOKED
        self.assertIn("0 key look-ups", self.root.rows("EXPLAIN " + sql)[0][1])
        self.assertEqual(self.root.value(sql), "0")

    def test_one_value_does_not_replace_a_range(self):
        for where, path in [("m.id > 8990", "key range"), ("m._seq > 5", "_seq range"), ("m.name > 'r998'", "name > 'r998'")]:
            self.assertIn(path, self.root.rows("EXPLAIN SELECT 1 FROM messages m JOIN rooms r ON r.id = m.org WHERE r.id = 1 AND " + where)[0][1])

    def test_an_error_does_not_tell_how_many_hidden_rows_meet_a_condition(self):
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user; CREATE POLICY p ON rooms USING (id < 2);"
                      "CREATE POLICY p ON messages USING (id < 3)" % PASSWORD)
        ann = self.server.login("ann")
        for where in ("r.id < 100", "r.id < 9000", "r.org < 5", "r.org < 900", "r.id = 1 AND m.room < 20", "r.id = 1 AND m.room < 9000"):
            sql = "SELECT count(*) FROM messages m JOIN rooms r ON r.id = m.sender WHERE %s AND %s" % (where, LOOKED)
            self.assertEqual(ann.value(sql), "1", sql)

    def test_policies_hold_on_both_sides(self):
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user; CREATE POLICY p ON rooms USING (id <> 21)" % PASSWORD)
        created = self.root.sql("CREATE POLICY p ON messages USING (id < 5000 AND room IN (SELECT id FROM rooms))")[0]["message"]
        self.assertIn("look-ups see all rows of default.rooms", created)
        sql = "SELECT m.id FROM messages m JOIN rooms r ON r.id = m.room WHERE r.id IN (7, 21) ORDER BY 1"
        self.assertEqual(self.server.login("ann").rows(sql), [["1"], ["4001"]])

    def test_a_transaction_joins_its_own_rows_and_keeps_to_its_indexes(self):
        transaction = self.root.post({"sql": "BEGIN; INSERT INTO rooms (id, org) VALUES (0, 900); INSERT INTO people VALUES (0, 0, 0)",
                                      "transaction": "begin"})[1]["transaction"]
        for change in ("SELECT 1", "CREATE INDEX ON people (room)"):
            self.root.sql(change)
            _, body = self.root.post({"sql": "SELECT p.id FROM rooms r JOIN people p ON p.room = r.id WHERE r.org = 900", "transaction": transaction})
            self.assertEqual(body["results"][0]["rows"], [[0]])

    def test_answers_are_those_of_joins_by_expressions(self):
        chance = random.Random(65)
        for rounds, table in [(80, "rooms"), (25, "messages"), (15, "people")]:
            for _ in range(rounds * sized(1, 10)):
                sql = query(chance)
                self.assertEqual(self.root.rows(plain(sql)), self.root.rows(computed(sql)), sql)
            flush(self.root, "default." + table)
            self.root.sql("DELETE FROM %s WHERE id %% 50 = 7" % table)
