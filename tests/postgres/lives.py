#!/usr/bin/env python3
"""Random lives of tables: changes, ALTER, transactions with savepoints, flushes, compactions, kills, backups and restores. After each step
a few queries are asked of both engines and of PostgreSQL, where the same was done.

  lives.py [--seconds 45] [--seed N] [--steps 60] [--one]     Last line: N passed, N failed.
"""
import argparse
import os
import random
import re
import sys
import time

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
os.environ.setdefault("KALAMDB_BINARIES", os.path.join(ROOT, "build", "release"))
sys.path.insert(0, os.path.join(ROOT, "tests", "blackbox"))
import answers  # noqa: E402
import tables  # noqa: E402
from kalamdb import GENEROUS, Server, SqlError  # noqa: E402
from postgres import Postgres, psycopg2  # noqa: E402
from test_jobs import ended  # noqa: E402

# Literals by type.
POOL = {}
for _, sql, _, values in tables.COLUMNS:
    POOL.setdefault(sql, []).extend(value for value in values if value != "NULL")
POOL["TIMESTAMP"] += ["'2024-02-29 12:00:00'"]
POOL["DATE"] += ["'12024-01-01'", "'0044-03-15 BC'"]
POOL["TEXT"] += ["'%s'" % ("long" * 200), "'\u00ff\u0101'", "'1'", "'0.5'"]
# What a column may become.
WIDER = {"SMALLINT": ["INT", "BIGINT", "DOUBLE PRECISION", "DECIMAL(10,2)", "TEXT"], "INT": ["BIGINT", "DOUBLE PRECISION", "TEXT", "DECIMAL(38,10)"],
         "BIGINT": ["TEXT", "DECIMAL(38,10)"], "REAL": ["DOUBLE PRECISION", "TEXT"], "DOUBLE PRECISION": ["TEXT"], "BOOLEAN": ["TEXT"],
         "DECIMAL(10,2)": ["DECIMAL(38,10)", "DECIMAL(12,2)"], "DECIMAL(12,2)": ["DECIMAL(38,10)"], "DATE": ["TEXT"], "TIME": ["TEXT"],
         "TIMESTAMP": ["TEXT"], "UUID": ["TEXT"], "JSON": ["TEXT"]}
POOL["DECIMAL(12,2)"] = POOL["DECIMAL(10,2)"] + ["1234567890.12"]
NAMES = ["a", "b", "c", "f", "s", "filename", "file_row_number", "file_index", "t", "x1", "seq", "deleted", "v"]


class Wrong(Exception):
    pass


class Table:
    def __init__(self, name, owners):
        self.name, self.owners, self.columns = name, owners, []


class Life:
    def __init__(self, seed, postgres, server, root, users):
        self.chance = random.Random(seed)
        self.seed, self.postgres, self.server, self.root, self.users = seed, postgres, server, root, users
        self.ns = "l%d" % seed
        self.log = []
        self.pg = postgres.connect().cursor()
        self.pg2 = postgres.connect().cursor()
        self.clients = {"": root, **users}
        self.checks = self.operations = 0
        for owner in self.clients:
            self.pg.execute("CREATE SCHEMA %s_%s" % (self.ns, owner or "shared"))
        root.sql("CREATE NAMESPACE " + self.ns)
        self.tables = [Table("s", [""]), Table("u", list(users))]
        for t in self.tables:
            columns = ["id INT PRIMARY KEY"]
            for name in self.chance.sample(NAMES, 3):
                column, text = self.new_column(name, first=True)
                t.columns.append(column)
                columns.append(text)
            text = "CREATE TABLE {t} (%s)" % ", ".join(columns)
            self.ddl(t, text, " WITH (TYPE = '%s')" % ("USER', USE_USER_STORAGE = 'true" if t.name == "u" else self.chance.choice(["SHARED", "SHARED', STORAGE_ID = 'b"])))

    # --- both sides
    def where(self, t, owner):
        return "%s_%s.%s" % (self.ns, owner or "shared", t.name), "%s.%s" % (self.ns, t.name)

    def note(self, text):
        self.log.append(text)

    def ddl(self, t, text, more="", run=None):
        self.note("DDL " + text.replace("{t}", t.name) + more)
        cursor = run[1] if run else self.pg
        try:
            for owner in t.owners:
                cursor.execute(text.replace("{t}", self.where(t, owner)[0]))
            error = None
        except psycopg2.Error as e:
            error = e
        try:
            statement = text.replace("{t}", self.where(t, "")[1]) + more
            run[0](statement) if run else self.root.sql(statement)
            failed = None
        except SqlError as e:
            failed = e
        if (error is None) != (failed is None):
            raise Wrong("DDL %s%s: PostgreSQL %s, KalamDB %s" % (text, more, error, failed))
        return error is None

    def both(self, t, owner, text, run=None, count=True):
        """False: both fail."""
        self.note("%s: %s%s" % (owner or "shared", "[tx] " if run else "", text.replace("{t}", t.name)))
        mine, theirs = self.where(t, owner)
        cursor = run[1] if run else self.pg
        self.operations += 1
        want = got = error = failed = None
        try:
            cursor.execute(text.replace("{t}", mine))
            want = cursor.rowcount
        except psycopg2.Error as e:
            error = e
        try:
            result = run[0](text.replace("{t}", theirs), owner) if run else self.clients[owner].sql(text.replace("{t}", theirs))
            got = result[0].get("row_count") if result else None
        except SqlError as e:
            failed = e
        if (error is None) != (failed is None):
            raise Wrong("%s: PostgreSQL %s, KalamDB %s" % (text, error, failed))
        if error is None and count and got != want:
            raise Wrong("%s: %s rows instead of %s" % (text, got, want))
        return error is None

    def ask(self, t, owner, text, ordered=True, run=None, pg=None):
        mine, theirs = self.where(t, owner)
        cursor = run[1] if run else self.pg
        try:
            cursor.execute(text.replace("{t}", mine).replace("{a}", ""))
        except psycopg2.Error as e:
            if run:
                raise
            return
        want = answers.postgres_answer(cursor)
        for form in ("", " AS t(id)"):
            if form and "{a}" not in text:
                continue
            statement = text.replace("{t}", theirs).replace("{a}", form)
            try:
                result = run[0](statement, owner) if run else self.clients[owner].sql(statement)
                got = answers.kalamdb_answer(result[0])
            except SqlError as e:
                got = answers.Answer(code=e.code, error="%s %s" % (e.message, e.details))
            self.checks += 1
            difference = answers.difference(want, got, ordered=ordered, bits=45)
            if difference:
                a, b = answers.differing_rows(want, got) if ordered else (want, got)
                raise Wrong("%s%s (%s)\n   %s\n   PostgreSQL: %s\n   KalamDB:    %s" % ("[tx] " if run else "", statement, owner, difference, a, b))

    # --- pieces
    def value(self, column, null=15):
        if not column["notnull"] and self.chance.randrange(100) < null:
            return "NULL"
        return self.chance.choice(POOL[column["type"]])

    def literal(self, column):
        value = self.chance.choice(POOL[column["type"]])
        return value if value[0] == "'" or value.startswith("decode") or value in ("true", "false") else "'%s'" % value

    def new_column(self, name, first=False):
        kind = self.chance.choice(list(POOL))
        column = {"name": name, "type": kind, "notnull": False, "default": None}
        text = "%s %s" % (name, kind)
        if self.chance.random() < 0.6:
            column["default"] = self.chance.choice(POOL[kind])
            if kind == "BYTEA":
                column["default"] = "'\\x00ff10'"
            text += " DEFAULT " + column["default"]
            if self.chance.random() < 0.3:
                column["notnull"] = True
                text = text.replace(" DEFAULT", " NOT NULL DEFAULT", 1)
        return column, text

    def key(self, outside=False):
        return 1000 + self.chance.randrange(40) if outside else self.chance.randrange(60)

    def condition(self, t, outside=None):
        kind = self.chance.randrange(6)
        low = self.key(bool(outside))
        if kind == 0:
            text = "id = %d" % low
        elif kind == 1:
            text = "id IN (%d, %d, %d)" % (low, low + 3, low + 7)
        elif kind == 2:
            text = "id >= %d AND id < %d" % (low, low + self.chance.choice([5, 20]))
        else:
            text = "(%s)" % self.filter(t)
        if outside is not None:
            text += " AND id %s 1000" % (">=" if outside else "<")
        return text

    def filter(self, t, depth=2):
        columns = [c for c in t.columns if c["type"] != "JSON"]
        if depth and self.chance.random() < 0.35:
            return "(%s %s %s)" % (self.filter(t, depth - 1), self.chance.choice(["AND", "OR"]), self.filter(t, depth - 1))
        if not columns or self.chance.random() < 0.1:
            c = self.chance.choice(t.columns) if t.columns else {"name": "id"}
            return "%s IS %sNULL" % (c["name"], self.chance.choice(["", "NOT "]))
        c = self.chance.choice(columns)
        a, b = self.literal(c), self.literal(c)
        forms = ["{c} = {a}", "{c} <> {a}", "{c} < {a}", "{c} <= {a}", "{c} > {a}", "{c} >= {a}", "{c} IN ({a}, {b})", "{c} BETWEEN {a} AND {b}",
                 "NOT ({c} > {a})", "{c} IS NULL", "{c} NOT IN ({a}, {b})"]
        if c["type"] == "TEXT":
            forms += ["{c} LIKE '%a%'", "{c} LIKE 'a%'", "length({c}) > 3"]
        return self.chance.choice(forms).format(c=c["name"], a=a, b=b)

    # --- steps
    def dml(self, t, owner, run=None, outside=None):
        kind = self.chance.random()
        columns = self.chance.sample(t.columns, self.chance.randint(0, len(t.columns)))
        names = ", ".join(["id"] + [c["name"] for c in columns])
        if kind < 0.45:
            rows = ", ".join("(%s)" % ", ".join([str(k)] + [self.value(c) for c in columns])
                             for k in sorted({self.key(bool(outside)) for _ in range(self.chance.choice([1, 1, 3, 12]))}))
            conflict = self.chance.choice(["", "DO NOTHING", "(id) DO NOTHING", "UPDATE", "UPDATE"])
            if conflict == "UPDATE":
                sets = ", ".join("%s = EXCLUDED.%s" % (c["name"], c["name"]) for c in columns)
                conflict = "(id) DO UPDATE SET " + sets if sets else "DO NOTHING"
            return self.both(t, owner, "INSERT INTO {t} (%s) VALUES %s%s" % (names, rows, " ON CONFLICT " + conflict if conflict else ""), run,
                             count=False)
        if kind < 0.72:
            sets = []
            for c in columns or [self.chance.choice(t.columns)]:
                value = self.value(c)
                if c["type"] == "TEXT" and self.chance.random() < 0.4:
                    value = "%s || 'x'" % c["name"]
                elif c["type"] in ("INT", "BIGINT", "SMALLINT") and self.chance.random() < 0.4:
                    value = "(%s %% 1000) + 1" % c["name"]
                same = [o for o in t.columns if o["type"] == c["type"] and o is not c and not (c["notnull"] and not o["notnull"])]
                if same and self.chance.random() < 0.3:
                    value = self.chance.choice(same)["name"]
                if self.chance.random() < 0.1 and c["default"]:
                    value = "DEFAULT"
                sets.append("%s = %s" % (c["name"], value))
            return self.both(t, owner, "UPDATE {t} SET %s WHERE %s" % (", ".join(sets), self.condition(t, outside)), run, count=False)
        if kind < 0.76:
            return self.both(t, owner, "INSERT INTO {t} (%s) SELECT id + 30, %s FROM {t} WHERE id < 30 AND id + 30 NOT IN (SELECT id FROM {t})" % (
                names, names[4:]) if columns else "DELETE FROM {t} WHERE id = 5", run) if not outside else True
        return self.both(t, owner, "DELETE FROM {t} WHERE " + self.condition(t, outside), run)

    def alter(self, t, run=None):
        kind = self.chance.random()
        free = [n for n in NAMES if n not in [c["name"] for c in t.columns]]
        if not t.columns or kind < 0.35 and len(t.columns) < 8:
            column, text = self.new_column(self.chance.choice(free))
            if self.ddl(t, "ALTER TABLE {t} ADD COLUMN " + text, run=run):
                t.columns.append(column)
            return
        c = self.chance.choice(t.columns)
        if kind < 0.5 and len(t.columns) > 1:
            if self.ddl(t, "ALTER TABLE {t} DROP COLUMN " + c["name"], run=run):
                t.columns.remove(c)
        elif kind < 0.65:
            name = self.chance.choice(free)
            if self.ddl(t, "ALTER TABLE {t} RENAME COLUMN %s TO %s" % (c["name"], name), run=run):
                c["name"] = name
        elif kind < 0.9:
            wider = WIDER.get(c["type"])
            to = wider and self.chance.choice(wider)
            # PostgreSQL keeps a default as it was written, KalamDB as a value of the type the column had then.
            if to and not (c["default"] and c["type"] in ("REAL", "DOUBLE PRECISION")):
                if self.ddl(t, "ALTER TABLE {t} ALTER COLUMN %s TYPE %s" % (c["name"], to), run=run):
                    c["type"] = to
        else:
            value = self.chance.choice(POOL[c["type"]]) if c["type"] != "BYTEA" else "'\\x01'"
            if self.ddl(t, "ALTER TABLE {t} ALTER COLUMN %s SET DEFAULT %s" % (c["name"], value), run=run):
                c["default"] = value

    def other(self, t):
        """What tables live through besides."""
        kind = self.chance.randrange(7)
        if kind == 0:
            name = t.name[0] + str(self.chance.randrange(100))
            if name != t.name and self.ddl(t, "ALTER TABLE {t} RENAME TO " + name):
                t.name = name
        elif kind == 1:
            self.ddl(t, "TRUNCATE TABLE {t}")
        elif kind == 2:
            self.ddl(t, "ALTER TABLE {t} ALTER COLUMN id TYPE BIGINT")
        elif kind == 3 and t.columns:
            c = self.chance.choice(t.columns)
            # PostgreSQL has a table for each owner, and would change some of them where others have NULLs.
            if c["notnull"] or self.count(t, "%s IS NULL" % c["name"]) == 0:
                if self.ddl(t, "ALTER TABLE {t} ALTER COLUMN %s %s NOT NULL" % (c["name"], "DROP" if c["notnull"] else "SET")):
                    c["notnull"] = not c["notnull"]
        elif kind == 4:
            user, where = self.chance.choice(list(self.users)), self.chance.choice(["b", "local"])
            self.note("storage of %s: %s" % (user, where))
            self.root.sql("ALTER USER '%s' SET STORAGE '%s'" % (user, where))
        elif kind == 5:
            stats = self.root.dicts("SHOW STATS FOR TABLE %s.%s" % (self.ns, t.name))[0]
            if int(stats["logical_rows"]) != self.count(t):
                raise Wrong("SHOW STATS %s: %s instead of %d" % (t.name, stats, self.count(t)))

    def count(self, t, condition="TRUE"):
        total = 0
        for owner in t.owners:
            self.pg.execute("SELECT COUNT(*) FROM %s WHERE %s" % (self.where(t, owner)[0], condition))
            total += int(self.pg.fetchone()[0])
        return total

    def job(self, statement):
        self.note(statement)
        results = self.root.sql(statement)
        found = re.findall(r"\b[A-Z]{2}-[0-9a-f]{12}\b", results[0]["message"])
        for job in found:
            done = ended(self.root, job)
            if done["status"] != "completed":
                raise Wrong("%s: %s" % (statement, done))

    def flush(self, t):
        self.job("STORAGE %s TABLE %s.%s" % (self.chance.choice(["FLUSH", "FLUSH", "FLUSH", "COMPACT"]), self.ns, t.name))

    def check(self, t, owner, run=None, n=3):
        names = ", ".join(["id"] + [c["name"] for c in t.columns])
        plain = [c["name"] for c in t.columns if c["type"] != "JSON"]
        self.ask(t, owner, "SELECT %s FROM {t}{a} ORDER BY id" % names, run=run)
        for _ in range(n):
            low = self.key()
            kind = self.chance.randrange(9)
            text, ordered = {
                0: ("SELECT %s FROM {t}{a} WHERE id = %d" % (names, low), True),
                1: ("SELECT %s FROM {t}{a} WHERE id IN (%d, %d, 3, 1003) ORDER BY id" % (names, low, low + 1), True),
                2: ("SELECT %s FROM {t}{a} WHERE id > %d ORDER BY id DESC LIMIT 5" % (names, low), True),
                3: ("SELECT COUNT(*), MIN(id), MAX(id), SUM(id) FROM {t}{a}", True),
                4: ("SELECT %s, COUNT(*) FROM {t} GROUP BY 1" % self.chance.choice(plain or ["id"]), False),
                5: ("SELECT COUNT(*) FROM {t} x JOIN {t} y ON x.%s = y.%s" % ((self.chance.choice(plain or ["id"]),) * 2), True),
            }.get(kind, ("SELECT id FROM {t}{a} WHERE %s ORDER BY id" % self.filter(t), True))
            self.ask(t, owner, text, ordered, run)

    def transaction(self):
        pg = self.pg2
        pg.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1 FROM pg_class LIMIT 1")
        client = self.root
        state = {"id": None}

        def run(text, owner=""):
            if owner:
                text = "EXECUTE AS USER '%s' (%s)" % (owner, text)
            status, body = client.post({"sql": text, "transaction": state["id"] or "begin"})
            if status != 200:
                raise SqlError(status, body.get("error") or {})
            state["id"] = body.get("transaction")
            return body["results"]
        self.note("BEGIN")
        run("BEGIN")
        both = (run, pg)

        def both_sides(text):
            pg.execute(text)
            run(text)
        outsider = False
        savepoints, altered, saved = [], False, [(t, [dict(c) for c in t.columns]) for t in self.tables]
        for _ in range(self.chance.randint(2, 10)):
            t = self.chance.choice(self.tables)
            owner = self.chance.choice(t.owners)
            kind = self.chance.random()
            if kind < 0.12 and len(savepoints) < 5:
                name = "p%d" % self.chance.randrange(3)
                self.note("SAVEPOINT " + name)
                both_sides("SAVEPOINT " + name)
                savepoints.append(name)
            elif kind < 0.22 and savepoints:
                name = self.chance.choice(savepoints)
                at = len(savepoints) - 1 - savepoints[::-1].index(name)
                verb = self.chance.choice(["ROLLBACK TO ", "ROLLBACK TO ", "RELEASE "])
                self.note(verb + name)
                both_sides(verb + name)
                savepoints = savepoints[:at + (verb != "RELEASE ")]
            elif kind < 0.34:
                self.flush(t)
            elif kind < 0.46 and not altered:
                outsider = True
                self.dml(t, owner, outside=True)  # of somebody else
            elif kind < 0.52 and not outsider:
                altered = True
                self.alter(t, run=both)
                savepoints = []
                if state["id"] is None:
                    raise Wrong("the transaction ended")
            else:
                guard = "g%d" % self.operations
                both_sides("SAVEPOINT " + guard)
                if not self.dml(t, owner, run=both, outside=False):
                    both_sides("ROLLBACK TO " + guard)
                both_sides("RELEASE " + guard)
                self.check(t, owner, run=both, n=2)
        end = self.chance.choice(["COMMIT", "COMMIT", "ROLLBACK"])
        self.note(end)
        both_sides(end)
        if end == "ROLLBACK" and altered:
            for t, columns in saved:
                t.columns = columns

    def restart(self):
        kill = self.chance.random() < 0.6
        self.note("KILL" if kill else "RESTART")
        if kill and self.chance.random() < 0.7:
            # In the middle of a flush or compaction.
            t = self.chance.choice(self.tables)
            self.root.sql("STORAGE %s TABLE %s.%s" % (self.chance.choice(["FLUSH", "COMPACT"]), self.ns, t.name))
            time.sleep(self.chance.random() * 0.03)
        self.server.kill() if kill else self.server.stop()
        self.server.start()
        for client in self.clients.values():
            client.connection = None

    def restore(self):
        directory = self.server.directory + "/backup"
        self.job("BACKUP DATABASE TO '%s'" % directory)
        if self.chance.random() < 0.5:
            for t in self.tables:  # that is undone
                self.clients[t.owners[0]].sql("DELETE FROM %s.%s WHERE id > 10" % (self.ns, t.name))
                self.flush(t)
            self.job("RESTORE DATABASE FROM '%s'" % directory)
            self.server.stop()
            self.server.start()
            for client in self.clients.values():
                client.log_in_again() if client.user == "root" else client.log_in_again("pw-of-the-account")

    def run(self, steps):
        for step in range(steps):
            t = self.chance.choice(self.tables)
            owner = self.chance.choice(t.owners)
            kind = self.chance.random()
            if kind < 0.5:
                self.dml(t, owner)
            elif kind < 0.66:
                self.flush(t)
            elif kind < 0.7:
                self.other(t)
            elif kind < 0.82:
                self.alter(t)
            elif kind < 0.94:
                self.transaction()
            elif kind < 0.97:
                self.restart()
            else:
                self.restore()
            self.check(t, owner, n=2)
        for t in self.tables:
            for owner in t.owners:
                self.check(t, owner)


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--seed", type=int, default=random.randrange(10 ** 6))
    parser.add_argument("--seconds", type=int, default=45)
    parser.add_argument("--steps", type=int, default=60)
    parser.add_argument("--one", action="store_true", help="the life of this seed alone")
    options = parser.parse_args()
    began = time.time()
    checks = lives = failed = 0
    with Postgres() as postgres, Server(extra=GENEROUS) as server:
        root = server.login()
        users = {}
        for name in ("ann", "bob"):
            root.sql("CREATE USER '%s' WITH PASSWORD 'pw-of-the-account' ROLE user" % name)
            users[name] = server.login(name, "pw-of-the-account")
        os.mkdir(server.directory + "/more")
        root.sql("CREATE STORAGE b TYPE filesystem PATH '%s/more'" % server.directory)
        while lives == 0 or not options.one and time.time() < began + options.seconds:
            life = Life(options.seed + lives, postgres, server, root, users)
            try:
                life.run(options.steps)
            except (Wrong, SqlError, psycopg2.Error, OSError, AssertionError) as e:
                failed += 1
                print("FAIL - life %d: %s: %s\n   %s" % (life.seed, type(e).__name__, str(e)[:1500], "\n   ".join(text[:400] for text in life.log[-25:])), flush=True)
            lives += 1
            checks += life.checks
            life.pg.connection.close()
            life.pg2.connection.close()
    print("lives from seed %d on, %d answers compared" % (options.seed, checks))
    print("%d passed, %d failed" % (lives - failed, failed))
    return failed != 0


if __name__ == "__main__":
    sys.exit(main())
