#!/usr/bin/env python3
"""Random tables with keys, unique and partial indexes, checks, named types and foreign keys, and random changes of their rows:
PostgreSQL judges which succeed, what they change, and what is there after each.

  constraints.py [--seconds 20] [--seed N] [--rounds N] [--round K]     Last line: N passed, N failed (a case is one statement).
"""
import sys

from rounds import Round, SqlError, Wrong, main, psycopg2

PARENT = ["id INT PRIMARY KEY, n INT, name TEXT UNIQUE", "id INT UNIQUE, n INT NOT NULL, name TEXT, PRIMARY KEY (name, id)",
          "id INT PRIMARY KEY, n INT CHECK (n < 7), name TEXT, UNIQUE (n, name)"]
CHILD = ["id INT PRIMARY KEY, p INT REFERENCES {p} (id){d}, m {s}.mood, u INT UNIQUE",
         "id INT PRIMARY KEY, p INT REFERENCES {p} (id){d}, m {s}.mood NOT NULL, u {s}.small",
         "id INT PRIMARY KEY, p INT REFERENCES {p} (id){d}, m TEXT, u INT REFERENCES {c} (id){d}, CHECK (p IS NULL OR p <> u)",
         "id INT, p INT NOT NULL REFERENCES {p} (id){d}, m {s}.mood DEFAULT 'sad', u INT, PRIMARY KEY (id, p)"]
# A transaction is looked at as a whole.
ON_DELETE = [action + " DEFERRABLE INITIALLY DEFERRED" for action in
             ["", " ON DELETE NO ACTION", " ON DELETE CASCADE", " ON DELETE CASCADE", " ON DELETE SET NULL"]]
INDEXES = ["CREATE UNIQUE INDEX {i} ON {p} (LOWER(name))", "CREATE UNIQUE INDEX {i} ON {p} (n) WHERE n > 4", "CREATE INDEX {i} ON {p} ((n + 1))",
           "CREATE UNIQUE INDEX {i} ON {c} (u, p) WHERE p IS NOT NULL", "CREATE INDEX {i} ON {c} (p) WHERE u > 3", "CREATE INDEX {i} ON {c} ((u % 3), id)"]
FILTERS = ["id = {k}", "id = {k}", "id IN ({k}, {k}, {k})", "{o} = {k}", "{o} > {k} AND id < 6", "{o} IS NULL", "id > 0"]
# With RETURNING an UPDATE counts the rows that match; without, those that it changes.
CHANGES = ["INSERT INTO {p} (id, n, name) VALUES ({k}, {n}, {t})", "INSERT INTO {p} (id, n, name) VALUES ({k}, {n}, {t}), ({k}, {n}, {t})",
           "INSERT INTO {p} (id, n, name) VALUES ({k}, {n}, {t}) ON CONFLICT DO NOTHING", "UPDATE {p} SET n = {n} WHERE n = {k} RETURNING id",
           "UPDATE {p} SET name = {t} WHERE id = {k} RETURNING id", "DELETE FROM {p} WHERE id = {k}", "DELETE FROM {p} WHERE n > {k} AND id < 6",
           "DELETE FROM {p} WHERE LOWER(name) = 'b'", "INSERT INTO {c} (id, p, m, u) VALUES ({k}, {n}, {m}, {n})",
           "INSERT INTO {c} (id, p, m, u) VALUES ({k}, {n}, {m}, {n})", "INSERT INTO {c} (id, p, u) VALUES ({k}, {n}, {n}) ON CONFLICT DO NOTHING",
           "UPDATE {c} SET p = {n} WHERE id = {k} RETURNING id", "UPDATE {c} SET m = {e} WHERE u = {k} RETURNING id", "UPDATE {c} SET u = {n} WHERE id = {k} AND p > {k} RETURNING id",
           "DELETE FROM {c} WHERE u = {k}", "DELETE FROM {c} WHERE id = {k} RETURNING id, m"]
QUERIES = ["SELECT id, n, name FROM {p} ORDER BY id, n, name", "SELECT id, p, m, u FROM {c} ORDER BY id, p, u"]
LOOK_UPS = ["SELECT id FROM {p} WHERE LOWER(name) = {t} ORDER BY id", "SELECT id FROM {p} WHERE n = {k} AND n > 4 ORDER BY id",
            "SELECT id FROM {p} WHERE n + 1 >= {k} ORDER BY id", "SELECT id FROM {c} WHERE u = {k} AND p IS NOT NULL ORDER BY id",
            "SELECT id FROM {c} WHERE u > 3 AND p = {k} ORDER BY id", "SELECT id FROM {c} WHERE u % 3 = {k} ORDER BY id"]


class Constraints(Round):
    rule = "CREATE"

    def __init__(self, number, postgres, root, clients):
        super().__init__(number, postgres, root, clients)
        self.indexes = 0
        self.as_root("CREATE TABLE {s}.drawn (id UUID PRIMARY KEY DEFAULT gen_random_uuid(), n INT); INSERT INTO {s}.drawn (n) VALUES (1), (2), (3)")
        self.both("root", self.fill("SELECT count(DISTINCT id), min(substr(id::text, 15, 1)), max(substr(id::text, 15, 1)) FROM {s}.drawn"))
        self.as_root("CREATE TYPE {s}.mood AS ENUM ('glad', 'sad')")
        self.as_root("CREATE DOMAIN {s}.small AS INT CHECK (VALUE < 6)")
        self.as_root("CREATE TABLE {p} (%s)" % self.chance.choice(PARENT), " WITH (TYPE = 'SHARED')")
        self.as_root("CREATE TABLE {c} (%s)" % self.chance.choice(CHILD), " WITH (TYPE = 'SHARED')")
        for _ in range(self.chance.randrange(4)):
            self.index()

    def parts(self, user):
        choice = self.chance.choice
        return {"s": lambda: self.ns, "p": lambda: self.ns + ".parents", "c": lambda: self.ns + ".children", "i": lambda: "i%d" % self.indexes,
                "d": lambda: choice(ON_DELETE), "k": lambda: choice("12345678"), "n": lambda: choice(["NULL", *"1234567"]),
                "t": lambda: choice(["NULL", "'a'", "'A'", "'b'", "'B'", "'c'"]), "e": lambda: choice(["NULL", "'glad'", "'sad'"]),
                "m": lambda: choice(["NULL", "'glad'", "'sad'", "'Sad'"])}

    def index(self):
        """Both make it, or neither: rows may be against it."""
        self.indexes += 1
        self.both("root", self.fill(self.chance.choice(INDEXES)))

    def transaction(self, *changes):
        """Both commit it, or neither. What each of its statements answers is not compared."""
        self.log.append("root: BEGIN; %s; COMMIT" % "; ".join(changes))
        self.statements += 1
        error = failed = None
        try:
            for statement in ("BEGIN", *changes, "COMMIT"):
                self.pg.execute(statement)
        except psycopg2.Error as e:
            error = e
            self.pg.execute("ROLLBACK")
        try:
            self.root.sql("BEGIN; %s; COMMIT" % "; ".join(changes))
        except SqlError as e:
            failed = e
        if (error is None) != (failed is None):
            raise Wrong("PostgreSQL: %s; KalamDB: %s" % (error or "committed", failed or "committed"))

    def play(self, server):
        for i in range(60):
            if i == 30 and self.chance.random() < 0.5:
                self.root.sql("STORAGE FLUSH ALL IN " + self.ns)
            if self.chance.random() < 0.05:
                self.index()
            if self.chance.random() < 0.3:
                self.transaction(*(self.fill(self.chance.choice(CHANGES)) for _ in range(self.chance.randint(2, 4))))
            else:
                self.both("root", self.fill(self.chance.choice(CHANGES)))
            for query in QUERIES + [self.chance.choice(LOOK_UPS)]:
                self.both("root", self.fill(query))


if __name__ == "__main__":
    sys.exit(main(__doc__, Constraints))
