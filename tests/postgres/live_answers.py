#!/usr/bin/env python3
"""Generated live queries that join, group and order are followed under random writes, and have to reach PostgreSQL's answer.

  live_answers.py [--seconds 20] [--seed N] [--rounds N] [--round K]     Last line: N passed, N failed (a case is one comparison).

Each round has two tables of its own, SHARED or USER, some with a policy; now and then they are flushed, altered or emptied.
"""
import sys
from decimal import Decimal

from rounds import USERS, Round, Wrong, main, text
from kalamdb import Live
from mirror import Followed

ROOMS = ["'a'", "'b'", "'c'", "''", "NULL"]
FILTERS = ["true", "true", "n > 2", "room <> 'b'", "n IS NULL OR id < 12", "upper(room) IN ('A', 'C')", "price < 5", "to_tsvector('simple', room) @@ 'a | c'",
           "n = ANY ('{1, 3, 5}')"]
GROUPS = ["room", "n", "n % 3", "upper(room)", "n > 3", "price", "room, n % 2"]
AGGREGATES = ["COUNT(*)", "COUNT(n)", "SUM(n)", "SUM(price)", "AVG(n)", "MIN(n)", "MAX(room)", "MAX(price)", "SUM(n * id) + 1",
              "COUNT(*) FILTER (WHERE n > 3)", "COUNT(DISTINCT n)", "SUM(CAST(n AS DOUBLE PRECISION))", "COALESCE(MIN(id), 0) - MAX(n)"]
# Those with ORDER BY leave no ties between different rows.
QUERIES = ["SELECT {g}, {a}, {a} FROM {t} WHERE {f} GROUP BY {g}", "SELECT {g}, {a} FROM {t} WHERE {f} GROUP BY {g}",
           "SELECT {a} FROM {t} GROUP BY {g} HAVING COUNT(*) > 1", "SELECT {a}, {a} FROM {t} WHERE {f}",
           "SELECT {a} AS x, {g} FROM {t} GROUP BY {g} ORDER BY x {d}, {g} LIMIT {l}",
           "SELECT room || '!' AS r, {a} FROM {t} GROUP BY room ORDER BY MIN(id) {d} OFFSET 1",
           "SELECT id, room FROM {t} WHERE {f} ORDER BY n {d}, id LIMIT {l}", "SELECT price FROM {t} ORDER BY id {d} LIMIT {l} OFFSET 2",
           "SELECT * FROM {t} ORDER BY room {d}, price, id", "SELECT DISTINCT room, n > 3 FROM {t}",
           "SELECT t.id, m.level FROM {t} t {j} {m} m ON t.room = m.room", "SELECT * FROM {t} t {j} {m} m ON t.n = m.level AND m.id < 4",
           "SELECT room, n, level FROM {t} t {j} {m} m USING (room)",
           "SELECT t.n, m.room FROM {t} t {j} {m} m ON t.n = m.level ORDER BY t.price {d}, t.id, m.id LIMIT {l}",
           "SELECT m.level, COUNT(*), SUM(t.n) FROM {t} t {j} {m} m ON t.room = m.room GROUP BY m.level",
           "SELECT id FROM {t} WHERE room IN (SELECT room FROM {m} WHERE level > 2)", "SELECT n FROM {t} UNION ALL SELECT level FROM {m}",
           "SELECT id, rank() OVER (PARTITION BY room ORDER BY n) FROM {t}", "SELECT room, SUM(n) FROM {t} GROUP BY ROLLUP (room)",
           "WITH c AS (SELECT room, COUNT(*) AS k FROM {t} GROUP BY room) SELECT k, COUNT(*) FROM c GROUP BY k"]
CHANGES = ["INSERT INTO {t} (id, room, n, price) VALUES ({k}, {r}, {n}, {p}), ({k}, {r}, {n}, {p}) ON CONFLICT DO NOTHING"] * 3 + [
    "INSERT INTO {t} (id, room, n, price) VALUES ({k}, {r}, {n}, {p}) ON CONFLICT (id) DO UPDATE SET n = EXCLUDED.n",
    "UPDATE {t} SET room = {r}, price = {p} WHERE id = {k}", "UPDATE {t} SET n = {n} WHERE room = {r}", "UPDATE {t} SET n = n + 1 WHERE id < {k} AND n < 7",
    "DELETE FROM {t} WHERE id = {k}", "DELETE FROM {t} WHERE n = {n}", "DELETE FROM {m} WHERE id = {l}",
    "INSERT INTO {m} VALUES ({l}, {r}, {n}) ON CONFLICT (id) DO UPDATE SET room = EXCLUDED.room, level = EXCLUDED.level"]


def comparable(cell):
    """Numbers come as text, doubles or decimals."""
    cell = text(cell)
    if cell is None or not cell.lstrip("-")[:1].isdigit():
        return cell
    return round(float(Decimal(cell)), 6) + 0.0


class LiveAnswers(Round):
    rule = "CREATE|ALTER|TRUNCATE"

    def __init__(self, number, postgres, root, clients):
        super().__init__(number, postgres, root, clients)
        self.user = self.chance.choice(USERS)
        kind = self.chance.choice(["SHARED", "SHARED", "USER", "POLICY"])
        self.writer = clients[self.user] if kind == "USER" else root
        options = " WITH (TYPE = 'USER')" if kind == "USER" else " WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC')"
        self.as_root("CREATE TABLE {t} (id INT PRIMARY KEY, room TEXT, n INT, price DECIMAL(6, 2))", options)
        self.as_root("CREATE TABLE {m} (id INT PRIMARY KEY, room TEXT, level INT)", options)
        self.pg.execute(self.fill("GRANT ALL ON {t}, {m} TO PUBLIC"))
        if kind == "POLICY":
            self.pg.execute(self.fill("ALTER TABLE {t} ENABLE ROW LEVEL SECURITY"))
            self.as_root("CREATE POLICY p ON {t} FOR SELECT USING (n < 3 OR room IN (SELECT room FROM {m}))")

    def parts(self, user):
        def one_of(choices):
            return lambda: self.chance.choice(choices)
        return {"t": lambda: self.ns + ".t", "m": lambda: self.ns + ".m", "f": one_of(FILTERS), "a": one_of(AGGREGATES), "r": one_of(ROOMS),
                "d": one_of(["ASC", "DESC", "DESC NULLS LAST"]), "j": one_of(["JOIN", "LEFT JOIN", "FULL JOIN"]), "l": one_of("123456"),
                "k": lambda: str(self.chance.randrange(24)), "n": one_of(["NULL", *"1234567"]), "p": one_of(["NULL", "-1.25", "0.10", "7.00"])}

    def query(self):
        group = self.chance.choice(GROUPS)
        form = self.chance.choice(QUERIES[:6] if self.chance.random() < 0.3 else QUERIES)
        return self.fill(form.replace("{g}", group))

    def write(self, statements):
        for _ in range(statements):
            self.log.append(self.fill(self.chance.choice(CHANGES)))
            self.pg.execute(self.log[-1])
            self.writer.sql(self.log[-1])

    def upset(self, step):
        what = self.chance.randrange(8)
        if what == 0:
            self.root.sql("STORAGE FLUSH ALL IN " + self.ns)
        elif what == 1:
            self.as_root("ALTER TABLE {t} ADD COLUMN c%d INT DEFAULT 4" % step)
        elif what == 2:
            self.as_root("CREATE INDEX i%d ON {t} (n)" % step)
        elif what == 3:
            self.as_root(self.chance.choice(["TRUNCATE {t}", "TRUNCATE {m}"]))

    def check(self, followed):
        self.log.append("%s follows: %s" % (self.user, followed.sql))
        self.statements += 1
        self.pg.execute("SET ROLE %s; %s" % (self.user, followed.sql))
        want = self.pg.fetchall()
        self.pg.execute("RESET ROLE")

        def normal(rows):
            rows = [[comparable(cell) for cell in row] for row in rows]
            return rows if "_order" in followed.schema else sorted(rows, key=str)
        try:
            followed.wait(lambda: normal(followed.rows()) == normal(want))
        except (AssertionError, KeyError) as e:
            raise Wrong("%r; PostgreSQL: %s" % (e, want)) from None

    def play(self, server):
        self.write(15)
        live = Live(server, self.clients[self.user].token, protocol={"serialization": self.chance.choice(["json", "msgpack"])})
        try:
            followers = []
            for step in range(5):
                for _ in range(3):
                    self.log.append(self.query())
                    followers.append(Followed(live, self.log[-1]))
                    self.write(2)
                self.upset(step)
                self.write(self.chance.randrange(6))
                self.chance.choice(followers).resume()
                for followed in followers:
                    self.check(followed)
        finally:
            live.close()


if __name__ == "__main__":
    sys.exit(main(__doc__, LiveAnswers))
