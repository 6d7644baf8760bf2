"""Live queries that group. Every change has to fit the rows that its subscriber holds, and in the end these are the answer of the query."""
from work import PATIENCE, Connection
from attachments import LOCAL
from documents import TABLE as DOCUMENTS
from load import ACCOUNTS, BALANCE
from mirror import Mirror

MONEY = "SELECT id % 7 AS part, COUNT(*) AS accounts, SUM(balance) AS money FROM soak.accounts GROUP BY id % 7"
# The server keeps the groups of all but the last, which it runs again after each change.
QUERIES = (("root", MONEY),
           ("root", "SELECT kind, COUNT(*) AS n, MAX(id) AS last FROM %s GROUP BY kind ORDER BY n DESC, kind LIMIT 4" % DOCUMENTS),
           ("ann", "SELECT size, COUNT(DISTINCT id %% 3) AS n FROM %s GROUP BY size" % LOCAL))


class Follower(Connection):
    def __init__(self, site, user, sql, number):
        self.sql, self.mirror = sql, Mirror()
        super().__init__(site, user, "follower %d of %s" % (number, sql))

    def begin(self):
        self.mirror = Mirror()
        self.socket.send({"type": "subscribe", "subscription": {"id": "a", "sql": self.sql, "options": {}, "replaces": True}})

    def take(self, message):
        self.mirror.take(message)
        self.mirror.changed.clear()
        # No answer shows half of a transfer.
        if self.sql == MONEY and self.mirror.whole:
            totals = [sum(int(row[column]) for row in self.mirror.rows()) for column in (1, 2)]
            if totals != [ACCOUNTS, ACCOUNTS * BALANCE]:
                self.site.problem("%s holds %s" % (self.name, totals))

    def holds(self, rows):
        return self.mirror.whole and self.mirror.rows() == (rows if "ORDER BY" in self.sql else sorted(rows, key=str))


class Answers:
    def __init__(self, site):
        self.site = site
        # Two share each answer, so that it outlives their sockets.
        self.followers = [Follower(site, user, sql, number) for user, sql in QUERIES for number in range(2)]

    def workers(self):
        return []

    def compare(self):
        for follower in self.followers:
            rows = self.site.client(follower.user).rows(follower.sql)
            try:
                self.site.loop.until(lambda: follower.holds(rows), PATIENCE, "the answer %s" % rows)
            except AssertionError as e:
                raise AssertionError("%s, which holds %s: %s" % (follower.name, list(follower.mirror.held.values()), e)) from None
