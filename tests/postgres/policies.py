#!/usr/bin/env python3
"""Users ask and write SHARED tables under random policies, and PostgreSQL's row security judges what they see and may write.

  policies.py [--seconds 20] [--seed N] [--rounds N] [--round K]     Last line: N passed, N failed (a case is one statement).

Each round has tables, policies and rows of its own. In its second half every user follows the table live: what was told has to
be what SELECT shows in the end, and never a row that the user could not see.
"""
import queue
import sys

from rounds import USERS, Round, Wrong, main, text
from kalamdb import Live
from test_jobs import ended, job_of

ROOMS = ["'a'", "'b'", "'c'", "NULL"]
COLUMNS = "id, room, author, n"
MINE = "member = CURRENT_USER()"
CONDITIONS = ["author = CURRENT_USER()", "author = CURRENT_USER()", "n > 3", "n IS NULL", "room = 'a'", "room <> 'b'", "true", "id % 2 = 0",
              "room IN (SELECT room FROM {m} WHERE %s)" % MINE, "room IN (SELECT room FROM {m} WHERE %s AND level > 1)" % MINE,
              "room NOT IN (SELECT room FROM {m} WHERE %s)" % MINE, "EXISTS (SELECT 1 FROM {m} m WHERE m.room = t.room AND m.%s)" % MINE,
              "EXISTS (SELECT 1 FROM {m} m WHERE m.level = t.n)"]
FILTERS = ["id > 0", "n > 2", "room = 'a'", "room = 'b' AND n < 5", "author = 'ann'", "n IS NULL OR id < 6", "upper(room) IN ('A', 'C')", "id < 9"]
QUERIES = ["SELECT %s FROM {t} ORDER BY id" % COLUMNS, "SELECT id FROM {t} WHERE {f} ORDER BY id", "SELECT n FROM {t} WHERE id = {k}",
           "SELECT id, n FROM {t} WHERE id IN ({k}, {k}, {k}) ORDER BY id", "SELECT id FROM {t} WHERE {f} ORDER BY id DESC LIMIT 3",
           "SELECT COUNT(*), SUM(n), MIN(room), MAX(id) FROM {t} WHERE {f}", "SELECT EXISTS (SELECT 1 FROM {t} WHERE {f})",
           "SELECT a.id, b.id FROM {t} a JOIN {t} b ON a.room = b.room AND a.id < b.id ORDER BY 1, 2",
           "SELECT COUNT(DISTINCT room) FROM {t} GROUP BY n % 2 ORDER BY 1", "SELECT id FROM {t} WHERE n = (SELECT MAX(n) FROM {t}) ORDER BY id"]
CHANGES = ["INSERT INTO {t} (id, room, author, n) VALUES ({k}, {r}, '{u}', {n})", "INSERT INTO {t} (id, room, author, n) VALUES ({k}, {r}, '{o}', {n})",
           "INSERT INTO {t} (id, room, author, n) VALUES ({k}, {r}, '{u}', {n}) ON CONFLICT (id) DO NOTHING",
           "INSERT INTO {t} (id, room, author, n) VALUES ({k}, {r}, '{u}', {n}) ON CONFLICT (id) DO UPDATE SET n = EXCLUDED.n",
           "INSERT INTO {t} (id, room, author, n) VALUES ({k}, {r}, '{u}', {n}) RETURNING id, n", "UPDATE {t} SET n = {n} WHERE {f} RETURNING n",
           "UPDATE {t} SET room = {r} WHERE id = {k} RETURNING room", "UPDATE {t} SET author = '{o}' WHERE id = {k} RETURNING id, author",
           "UPDATE {t} SET n = n + 1 WHERE {f} RETURNING id, n", "DELETE FROM {t} WHERE id = {k}", "DELETE FROM {t} WHERE {f} AND n = {n} RETURNING id"]
POLICIES = {"ALL": "both", "SELECT": "using", "INSERT": "check", "UPDATE": "both", "DELETE": "using"}


class Policies(Round):
    rule = "POLICY"

    def __init__(self, number, postgres, root, clients):
        super().__init__(number, postgres, root, clients)
        self.as_root("CREATE TABLE {t} (id INT PRIMARY KEY, room TEXT, author TEXT, n INT)", " WITH (TYPE = 'SHARED')")
        self.as_root("CREATE TABLE {m} (id INT PRIMARY KEY, room TEXT, member TEXT, level INT)", " WITH (TYPE = 'SHARED')")
        self.pg.execute(self.fill("GRANT ALL ON {t} TO PUBLIC; GRANT SELECT ON {m} TO PUBLIC; ALTER TABLE {t} ENABLE ROW LEVEL SECURITY"))
        index = self.chance.choice([None, "INDEX", "UNIQUE INDEX"])
        if index:
            self.as_root("CREATE %s of_members ON {m} (member, room)" % index)
        self.unique = index == "UNIQUE INDEX"
        if self.chance.random() < 0.5:
            self.as_root("CREATE INDEX of_rooms ON {t} (room)")
        for i in range(8):
            self.as_root("INSERT INTO {m} (id, room, member, level) VALUES (%d, %s, '%s', {n}) ON CONFLICT DO NOTHING" % (
                i, self.chance.choice(ROOMS[:3]), self.chance.choice(USERS)))
        for i in range(0, 20, 2):
            self.as_root("INSERT INTO {t} (id, room, author, n) VALUES (%d, {r}, '{o}', {n})" % i)
        self.policies = 0
        for _ in range(self.chance.randint(1, 5)):
            self.policy()

    def parts(self, user):
        return {"t": lambda: self.ns + ".t", "m": lambda: self.ns + ".m", "u": lambda: user, "o": lambda: self.chance.choice(USERS),
                "f": lambda: self.chance.choice(FILTERS), "k": lambda: str(self.chance.randrange(24)), "r": lambda: self.chance.choice(ROOMS),
                "n": lambda: self.chance.choice(["NULL", *"1234567"])}

    def play(self, server):
        self.unfollowed(40)
        if self.chance.random() < 0.5:
            self.root.sql("STORAGE FLUSH ALL IN " + self.ns)
        self.followed(15, server)
        self.exported(self.clients[self.chance.choice(USERS)])

    def exported(self, client):
        """An export holds an account's own rows, and no policy makes a row of a SHARED table one of them."""
        job = job_of(client.sql("EXPORT USER DATA"))
        message = ended(self.root, job)["message"]
        if "No data found" not in message:
            raise Wrong("an export of SHARED rows: " + message)

    def condition(self):
        one = lambda: self.chance.choice(CONDITIONS)  # noqa: E731
        return self.chance.choice([one(), one(), "%s OR %s" % (one(), one()), "%s AND %s" % (one(), one()), "NOT (%s)" % one()])

    def policy(self):
        self.policies += 1
        command = self.chance.choice(list(POLICIES))
        statement = "CREATE POLICY p%d ON {t} FOR %s" % (self.policies, command)
        if POLICIES[command] != "check":
            statement += " USING (%s)" % self.condition()
        if POLICIES[command] == "check" or POLICIES[command] == "both" and self.chance.random() < 0.5:
            statement += " WITH CHECK (%s)" % self.condition()
        self.as_root(statement)

    def step(self):
        user = self.chance.choice(USERS)
        self.both(user, self.fill(self.chance.choice(QUERIES if self.chance.random() < 0.5 else CHANGES), user))

    def unfollowed(self, steps):
        for _ in range(steps):
            if self.chance.random() < 0.1:
                self.as_root(self.chance.choice(["DELETE FROM {m} WHERE id = %d" % self.chance.randrange(8),
                                                 "UPDATE {m} SET room = %s, level = {n} WHERE id = %d" % ("NULL" if self.unique else "{r}", self.chance.randrange(8))]))
            elif self.chance.random() < 0.05:
                self.policy()
            else:
                self.step()

    def followed(self, steps, server):
        lives = {user: Live(server, client.token) for user, client in self.clients.items()}
        try:
            follows = {user: live.subscribe("SELECT %s FROM %s.t" % (COLUMNS, self.ns)) for user, live in lives.items()}
            rows = {user: {row["id"]: self.row_of(row) for row in s.rows} for user, s in follows.items()}
            seen = {user: set(self.visible(user)) for user in USERS}
            for _ in range(steps):
                self.step()
                for user in USERS:
                    seen[user].update(self.visible(user))
            for user, subscription in follows.items():
                while not self.follow(user, subscription, rows[user], seen[user]):
                    subscription = lives[user].subscribe("SELECT %s FROM %s.t" % (COLUMNS, self.ns))
                    rows[user] = {row["id"]: self.row_of(row) for row in subscription.rows}
        finally:
            for live in lives.values():
                live.close()

    def visible(self, user):
        return self.both(user, "SELECT %s FROM %s.t ORDER BY id" % (COLUMNS, self.ns))

    @staticmethod
    def row_of(row):
        """A change leaves out what is NULL."""
        return tuple(text(row.get(name)) for name in COLUMNS.split(", "))

    def follow(self, user, subscription, rows, seen):
        """Until the user has what SELECT shows; False: the server asks to begin anew."""
        want = sorted(self.visible(user))
        early = list(subscription.early)
        while True:
            if not early and sorted(rows.values()) == want and subscription.queue.empty():
                return True
            try:
                change = early.pop(0) if early else subscription.next(5)
            except queue.Empty:
                raise Wrong("%s follows %s instead of %s" % (user, sorted(rows.values()), want)) from None
            if change.get("code") == "RESUME_TOO_OLD":
                return False
            if change["type"] != "change":
                raise Wrong("%s is told %s" % (user, change))
            for row in change.get("rows") or []:
                rows[row["id"]] = self.row_of(row)
                if rows[row["id"]] not in seen:
                    raise Wrong("%s was told of %s" % (user, row))
            if change["change_type"] == "delete":
                for row in change["old_values"]:
                    rows.pop(row["id"], None)


if __name__ == "__main__":
    sys.exit(main(__doc__, Policies))
