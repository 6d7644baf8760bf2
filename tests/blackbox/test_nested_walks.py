"""The last row of each room, and the rows after each reader's mark, are found without reading the others."""
import random
import unittest

from kalamdb import GENEROUS, PASSWORD, Server, sized
from test_history import flush

SCHEMA = """
CREATE TABLE m (id INT PRIMARY KEY, room INT, at INT, n INT); CREATE INDEX ON m (room); CREATE INDEX by_time ON m (room, at);
CREATE TABLE r (id BIGINT PRIMARY KEY, org INT);
CREATE TABLE b (id INT PRIMARY KEY, who INT, room INT, seen INT);
INSERT INTO m SELECT i, NULLIF(i % 12, 11), NULLIF(i / 30, 190), (i <> 3000)::int FROM generate_series(1, 6000) i;
INSERT INTO r SELECT i, i % 3 FROM generate_series(0, 14) i;
INSERT INTO b SELECT i, i % 5, NULLIF(i % 14, 3), NULLIF(5700 + i * 37 % 300, 5737) FROM generate_series(0, 59) i"""
# It fails for a row in the middle of room 0.
LOOKED = "1 / m.n > 0"
# `{0}` follows the room of a message: " + 0" rules the walks out.
CHAT = ["SELECT id, (SELECT id FROM m WHERE %s AND room{0} = r.id ORDER BY id DESC LIMIT 1) FROM r",
        "SELECT r.id, l.at FROM r LEFT JOIN LATERAL (SELECT at FROM m WHERE %s AND r.id = room{0} ORDER BY at LIMIT 3) l ON true WHERE org = 0",
        "SELECT id, (SELECT max(id) FROM m WHERE %s AND room{0} = r.id) FROM r",
        "SELECT b.id, count(m.id) FROM b LEFT JOIN m ON %s AND m.room{0} = b.room AND m.id > b.seen GROUP BY 1",
        "SELECT b.id, (SELECT count(*) FROM m WHERE %s AND room{0} = r.id AND id > coalesce(seen, 5000)) FROM b JOIN r ON r.id = b.room"]


def query(chance):
    def join():
        return chance.choice(["JOIN", "JOIN", "LEFT JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"])

    outer = chance.choice(["b {} r ON r.id = b.room", "r {} b ON r.id = b.room", "b {} r ON r.id = b.who"]).format(join())
    where = chance.choice(["true", "b.who = 1", "r.org = 0", "b.id = 4", "b.id < 0"])
    equal = "m.room{0} = " + chance.choice(["b.room", "r.id"])
    bound = chance.choice(["m.id > b.seen", "b.seen <= m.id", "m.id >= coalesce(b.seen, 5600)", "m.at > b.seen / 30", "m.id < b.seen - 5600",
                           "m.at <= r.id", "m.id > b.seen - r.org", "m.id > b.seen - 0.5", "(m.id > b.seen OR m.id = 7)"])
    own = chance.choice(["", "", " AND m.id % 5 = 0", " AND m.at < 100"])
    order = "ORDER BY %s %s, m.id LIMIT %d OFFSET %d" % (chance.choice(["m.id", "m.at"]), chance.choice(["ASC", "DESC", "DESC NULLS LAST"]),
                                                       chance.choice([1, 4]), chance.choice([0, 0, 2]))
    extreme = chance.choice(["min", "max"]) + chance.choice(["(m.id)", "(m.at)"])
    return chance.choice([
        f"SELECT b.id, r.id, (SELECT count(*) FROM m WHERE {equal} AND {bound}{own}) FROM {outer} WHERE {where}",
        f"SELECT b.id, r.id FROM {outer} WHERE {where} AND NOT EXISTS (SELECT 1 FROM m WHERE {equal} AND {bound}{own})",
        f"SELECT b.id, r.id, count(m.id), count(*) FROM {outer} {join()} m ON {equal} AND {bound}{own} WHERE {where} GROUP BY 1, 2",
        f"SELECT b.id, r.id, count(*) FROM {outer} {join()} m ON {equal} WHERE {where} AND {bound}{own} GROUP BY 1, 2",
        f"SELECT b.id, r.id, l.id FROM {outer} CROSS JOIN LATERAL (SELECT m.id FROM m WHERE {equal}{own} {order}) l WHERE {where}",
        f"SELECT b.id, r.id, l.id FROM {outer} CROSS JOIN LATERAL (SELECT m.id FROM m WHERE {equal} AND {bound} {order}) l WHERE {where}",
        f"SELECT b.id, r.id, (SELECT {extreme} FROM m WHERE {equal}{own}) FROM {outer} WHERE {where} ORDER BY b.id, r.id LIMIT 20",
        f"SELECT id FROM r WHERE id * 500 < (SELECT {extreme} FROM m WHERE m.room{{0}} = 2{own})"])


class NestedWalks(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server(extra=GENEROUS))
        self.root = self.server.login()
        self.root.sql(SCHEMA)

    def user(self, seen):
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user; CREATE POLICY p ON m FOR SELECT USING (%s);"
                      "CREATE POLICY p ON r FOR SELECT USING (true); CREATE POLICY p ON b FOR SELECT USING (id <> 9)" % (PASSWORD, seen))
        return self.server.login("ann")

    def test_other_rows_are_not_read(self):
        for client in (self.root, self.user("id <> 6000")):
            for sql in CHAT:
                self.assertCountEqual(client.rows((sql % LOOKED).format("")), client.rows((sql % "true").format(" + 0")), sql)
                self.assertIn("division by zero", client.error((sql % LOOKED).format(" + 0")).message)

    def test_hidden_rows_do_not_make_a_walk_give_up(self):
        ann = self.user("id < 4000")
        self.root.sql("INSERT INTO m SELECT i, 0, 500, 1 FROM generate_series(6001, 12000) i")
        for sql in CHAT:
            self.assertCountEqual(ann.rows((sql % LOOKED).format("")), ann.rows((sql % "true").format(" + 0")), sql)

    def test_walks_that_find_little_give_up(self):
        sql = "EXPLAIN SELECT id, (SELECT max(id) FROM m WHERE room = r.id AND n = %d) FROM r"
        self.assertIn("key look-ups", self.root.rows(sql % 1)[0][1])
        self.assertNotIn("key look-up", self.root.rows(sql % 0)[0][1])

    def test_the_look_up_of_a_policy_runs_once_for_each_room(self):
        """Without that, 6 000 look-ups would read 20 000 rows each, and time out."""
        self.root.sql("INSERT INTO b SELECT i, 9, 99, 0 FROM generate_series(100, 20000) i; INSERT INTO b VALUES (30000, 8, 2, 0), (30001, 8, 5, 0)")
        self.assertEqual(self.user("room IN (SELECT room FROM b WHERE who = 8)").value("SELECT count(*) FROM m"), "1000")

    def test_answers_are_those_of_joins_by_expressions(self):
        chance = random.Random(1)
        clients = [self.root, self.user("id % 7 <> 0 AND room IN (SELECT room FROM b WHERE who = 1)")]
        for change in ("SELECT 1", None, "UPDATE m SET room = room + 1 WHERE id % 101 = 0; DELETE FROM m WHERE id > 5990"):
            self.root.sql(change) if change else flush(self.root, "default.m")
            for _ in range(sized(100, 3000)):
                sql, client = query(chance), chance.choice(clients)
                self.assertCountEqual(client.rows(sql.format("")), client.rows(sql.format(" + 0")), sql)
