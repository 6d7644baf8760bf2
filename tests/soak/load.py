"""What the soak does with the server, one class a kind of work; each knows what must be true of what it did.

A server that is killed, whose disk is full or whose bucket hangs, may refuse or leave open what it is asked. While it has no
trouble, every answer must be as it should.
"""
import http.client
import json
import os
import sys
import threading
import time
import traceback

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
for folder in ("blackbox", "live", "crash"):
    sys.path.insert(0, os.path.join(ROOT, "tests", folder))
from consumers import Consumer, TopicError, payload  # noqa: E402
from kalamdb import SqlError  # noqa: E402
from known_rows import KnownRows  # noqa: E402
from wsloop import seeded  # noqa: E402

ACCOUNTS = 200
BALANCE = 100
BROKEN = (http.client.HTTPException, OSError, ValueError, TopicError)


class Work(threading.Thread):
    """Does one step after the other until the round ends."""
    pause = 0.02  # seconds between two steps, in the middle

    def __init__(self, site, client, name):
        super().__init__(daemon=True, name=name)
        self.site, self.client = site, client
        self.random = seeded(site.seed, name, site.round)
        self.done = 0

    def run(self):
        begun = time.monotonic()
        try:
            while not self.site.round_ends.wait(self.random.random() * 2 * self.pause):
                if self.site.had_trouble(begun):
                    self.client.connection = None  # its other end may have died since
                begun = time.monotonic()
                try:
                    self.step()
                    self.done += 1
                except SqlError as e:
                    if not self.expected(e) and not self.site.had_trouble(begun):
                        raise
                except BROKEN:
                    if not self.site.had_trouble(begun):
                        raise
        except Exception:
            self.site.problem("%s: %s" % (self.name, traceback.format_exc()))

    def expected(self, error):
        """Of an error that others' work explains."""
        return False


class Rows(Work):
    """Writes rows that nobody else writes. What an outage left open is read at once, for the next step needs to know."""

    def __init__(self, site, known):
        super().__init__(site, known.client, "rows of %s from %d" % (known.table, known.first))
        self.known = known

    def step(self):
        if self.known.unanswered:
            for problem in self.known.check(self.site.rows_of(self.known)):
                self.site.problem(problem)
        self.known.step()


class Transfers(Work):
    """Moves money between accounts, in one request or over several; the sum never changes."""

    def step(self):
        a, b = self.random.sample(range(ACCOUNTS), 2)
        amount = self.random.randrange(1, 20)
        moves = ["UPDATE soak.accounts SET balance = balance - %d WHERE id = %d" % (amount, a),
                 "UPDATE soak.accounts SET balance = balance + %d WHERE id = %d" % (amount, b)]
        if self.random.random() < 0.5:
            self.client.sql("; ".join(["BEGIN", *moves, "COMMIT"]), retry=False)
            return
        transaction = "begin"
        for sql in [*moves, "ROLLBACK" if self.random.random() < 0.2 else "COMMIT"]:
            status, body = self.client.post({"sql": sql, "transaction": transaction}, retry=False)
            if status != 200:
                # Else it stays open until its time is over.
                if transaction != "begin":
                    self.client.post({"sql": "ROLLBACK", "transaction": transaction}, retry=False)
                raise SqlError(status, body["error"])
            transaction = body.get("transaction")

    def expected(self, error):
        return "Conflict" in error.message


class Mirror(Work):
    """Repeats the changes of soak.shared in soak.mirror, from a topic. A message that is lost, repeated or out of order leaves a difference, or
    makes a statement fail."""
    pause = 0.05

    def step(self):
        consumer = Consumer(self.client, "soak.changes", "mirror", start="Earliest", partition_id="any", ordered=True, visibility_timeout_seconds=2)
        try:
            messages = consumer.poll()["messages"]
        finally:
            consumer.close()
        if not messages:
            return
        statements = []
        for message in messages:
            row = payload(message)
            statements.append({"Insert": "INSERT INTO soak.mirror (id, v) VALUES ({id}, '{v}')", "Update": "UPDATE soak.mirror SET v = '{v}' WHERE id = {id}",
                               "Delete": "DELETE FROM soak.mirror WHERE id = {id}"}[message["op"]].format(**row))
        ack = "ACK soak.changes GROUP mirror PARTITION %d FROM OFFSET %d UPTO OFFSET %d" % (messages[0]["partition_id"], messages[0]["offset"], messages[-1]["offset"])
        self.client.sql("; ".join(["BEGIN", *statements, ack, "COMMIT"]), retry=False)


class Analyst(Work):
    """Asks for what is true at every moment, with both engines."""
    pause = 0.2
    QUESTIONS = ("SELECT COUNT(*), SUM(balance) FROM soak.accounts",
                 "SELECT COUNT(*), SUM(a.balance) FROM soak.accounts a JOIN soak.accounts b ON a.id = b.id")

    def step(self):
        for question in self.QUESTIONS:
            answer = [int(cell) for cell in self.client.rows(question)[0]]
            if answer != [ACCOUNTS, ACCOUNTS * BALANCE]:
                self.site.problem("%s: %s" % (question, answer))


class Keeper(Work):
    """Flushes, merges, backs up, and changes the columns of a table that others write."""
    pause = 0.5
    # A table keeps all versions of its columns in memory, for the rows of then: without a bound there would be thousands.
    MOST_ALTERED = 5
    altered = 0  # in this round

    def step(self):
        kind = self.random.random()
        if kind < 0.8:
            verb = "FLUSH" if self.random.random() < 0.7 else "COMPACT"
            self.client.sql("STORAGE %s TABLE %s" % (verb, self.random.choice(self.site.tables)))
        elif kind < 0.9:
            self.client.sql("BACKUP DATABASE TO '%s'" % self.site.backup)
        elif self.altered < self.MOST_ALTERED:
            self.altered += 1
            self.client.sql("ALTER TABLE soak.accounts ADD COLUMN note TEXT DEFAULT 'none'")
            self.client.sql("ALTER TABLE soak.accounts DROP COLUMN note")

    def expected(self, error):
        # One job of a kind at a time; a column that a broken step left there.
        return "Idempotent conflict" in error.message or "already exists" in error.message


class Visitors(Work):
    """People who log in, look around, mistype, ask for too much and leave before the answer."""
    pause = 0.1
    FINE = ("SELECT * FROM system.jobs", "SELECT * FROM system.costs", "SELECT * FROM system.slow_statements", "SHOW TABLES",
            "INSERT INTO soak.events (id, v) VALUES (SNOWFLAKE_ID(), 'seen')", "SELECT COUNT(*) FROM soak.events",
            "SELECT g % 100, COUNT(*) FROM generate_series(1, 300000) AS t(g) GROUP BY 1")
    WRONG = ("SELEC 1", "SELECT * FROM soak.nothing", "SELECT 1 / 0", "INSERT INTO soak.accounts (id, balance) VALUES (1, 1)", "SELECT 'x")

    def step(self):
        kind = self.random.random()
        if kind < 0.1:
            self.site.server.login()
        elif kind < 0.3:
            for path in ("/health", "/metrics", "/"):
                self.client.get(path)
        elif kind < 0.4:
            connection = self.site.server.connect(5)
            connection.request("POST", "/v1/api/sql", json.dumps({"sql": "SELECT COUNT(*) FROM generate_series(1, 30000) a, generate_series(1, 30000) b"}),
                               {"Content-Type": "application/json", "Authorization": "Bearer " + self.client.token})
            connection.close()
        elif kind < 0.8:
            self.client.sql(self.random.choice(self.FINE))
        else:
            error = self.client.error(self.random.choice(self.WRONG))
            if error.status >= 500:
                raise error


def known_rows(site):
    """The same for the whole soak: what one round wrote, the next one goes on from."""
    known = []
    for i, table in enumerate(site.tables):
        if table != "soak.accounts":
            for user in site.users if table == "soak.private" else ("root", "root"):
                known.append(KnownRows(site.client(user), table, 1000 * (len(known) + 1), "%s/%d" % (site.seed, len(known))))
    return known
