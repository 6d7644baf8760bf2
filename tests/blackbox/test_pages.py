"""A query with ORDER BY and LIMIT joins only its first rows, and answers as if it had joined all."""
import random
import unittest

from kalamdb import GENEROUS, PASSWORD, Server, sized
from test_history import flush

SCHEMA = """
CREATE TABLE m (id INT PRIMARY KEY, room INT, at INT, author INT, n INT); CREATE INDEX ON m (room); CREATE INDEX by_time ON m (room, at); CREATE INDEX ON m (at);
CREATE TABLE p (id INT PRIMARY KEY, team INT);
INSERT INTO m SELECT i, i % 2, NULLIF(i / 7, 3), CASE WHEN i < 5900 THEN i % 90 ELSE i % 45 END, (i <> 3000)::int FROM generate_series(1, 6000) i;
INSERT INTO p SELECT i, i % 9 FROM generate_series(0, 59) i"""
# It fails for a row in the middle of every order.
LOOKED = "1 / m.n"


def query(chance):
    """{} follows the first sort key."""
    tables = chance.choice(["m", "m JOIN p ON p.id = m.author", "m LEFT JOIN p ON p.team = m.author", "m RIGHT JOIN p ON p.id = m.author",
                            "p LEFT JOIN m ON p.id = m.author", "p RIGHT JOIN m ON p.id = m.author", "m FULL JOIN p ON p.id = m.author",
                            "m JOIN p ON p.id = m.author * 20", "m JOIN p ON p.id = m.author AND p.team = 1"])
    where = chance.choice(["true", "m.room = 1", "m.room = 0 AND m.at < 400", "m.id % 50 = 0", "m.id > 5990", "m.room = 1 AND m.author IN (SELECT team FROM p)"])
    key = chance.choice(["m.id", "m.at", "m._seq"])
    distinct, second, groups = chance.choice([
        ("", "m.id", ""), ("", "m.id", ""), ("DISTINCT ", "0", ""), ("", "count(*)", " GROUP BY 1"), ("", "count(*) OVER ()", ""),
        ("", "unnest(array_remove(ARRAY[m.author % 3], 0))", ""), ("", "count(*)", " GROUP BY ROLLUP (1)")])
    page = "SELECT %s%s{}, %s FROM %s%s%s ORDER BY 1 %s, 2 LIMIT %d OFFSET %d" % (
        distinct, key, second, tables, "" if where == "true" else " WHERE " + where, groups,
        chance.choice(["ASC", "DESC", "DESC NULLS LAST", "ASC NULLS FIRST"]), chance.choice([1, 10, 40]), chance.choice([0, 0, 25]))
    return chance.choice(["%s", "%s", "SELECT * FROM (%s) q (a, b) ORDER BY 2, 1"]) % page


class Pages(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server(extra=GENEROUS))
        self.root = self.server.login()
        self.root.sql(SCHEMA)

    def test_later_rows_are_not_read(self):
        for sql in ["SELECT m.id FROM m JOIN p ON p.id = m.author WHERE m.room = 0 AND %s > 0 ORDER BY m.at%s DESC, m.id LIMIT 20",
                    "SELECT m.id, (SELECT team FROM p WHERE id = author) FROM m WHERE %s > 0 ORDER BY m.id%s LIMIT 20 OFFSET 5",
                    "SELECT m.id, count(p.id) FROM m LEFT JOIN p ON team = author WHERE %s > 0 GROUP BY m.id ORDER BY m.id%s DESC LIMIT 20",
                    "SELECT * FROM (SELECT id FROM m WHERE room = 0 AND %s > 0 ORDER BY id%s DESC LIMIT 20) q ORDER BY id"]:
            self.assertEqual(self.root.rows(sql % (LOOKED, "")), self.root.rows(sql % ("m.id", " + 0")), sql)
            self.assertIn("division by zero", self.root.error(sql % (LOOKED, " + 0")).message)

    def test_the_page_behind_a_row_is_a_range(self):
        for room in ("room = 0", "id % 2 = 0"):
            for behind in ("(at, id) < ($1, $3)", "(at < $1 OR (at = $2 AND id < $3))", "((at = $2 AND id < $3) OR at < $1)"):
                sql = "SELECT id FROM m WHERE %s > 0 AND %s AND $2 > 0 AND %s ORDER BY at DESC, id DESC LIMIT 3" % (LOOKED, room, behind)
                self.assertEqual(self.root.rows(sql, [100, 100, 704]), [[702], [700], [698]], sql)
            self.assertEqual(self.root.rows(sql, [100, 110, 774]), [[772], [770], [698]])
        self.assertIn("If many rows match: whole table", self.root.rows("EXPLAIN SELECT count(*) FROM m WHERE (at, id) > (1, 1)")[0][1])

    def test_a_join_with_few_rows_goes_before_the_walk(self):
        sql = "SELECT m.id FROM m JOIN p ON p.id = m.id WHERE %s > m.id - 9 ORDER BY m.id DESC LIMIT 2" % LOOKED
        self.assertIn("60 key look-ups", self.root.rows("EXPLAIN " + sql)[0][1])
        self.assertEqual(self.root.rows(sql), [[9], [8]])

    def test_an_error_does_not_tell_how_many_rows_are_hidden(self):
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user; CREATE POLICY p ON m USING (id < 3003 OR id > 5995)" % PASSWORD)
        ann = self.server.login("ann")
        self.assertEqual(ann.rows("SELECT * FROM (SELECT id FROM m WHERE id < 5995 AND 1 / (id - 9) >= 0 ORDER BY id DESC LIMIT 1) q"), [[3002]])

    def test_answers_are_those_of_orders_by_expressions(self):
        chance = random.Random(84)
        for _ in range(2):
            for _ in range(sized(150, 3000)):
                sql = query(chance)
                self.assertEqual(self.root.rows(sql.format("")), self.root.rows(sql.format(" + 0")), sql)
            flush(self.root, "default.m")
            self.root.sql("DELETE FROM m WHERE id % 50 = 7; UPDATE m SET at = 2000 - at WHERE id % 400 = 0")


if __name__ == "__main__":
    unittest.main()
