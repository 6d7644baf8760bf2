"""What the soak does with plain tables, one class a kind of work; each knows what must be true of what it did."""
import json

from work import Work
from kalamdb import PASSWORD, SqlError

ACCOUNTS = 200
BALANCE = 100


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
            self.client.sql("STORAGE %s TABLE %s" % (verb, self.random.choice(self.site.flushed)))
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
            status, _, body = self.site.server.request("POST", "/v1/api/auth/login", {"user": "root", "password": PASSWORD})
            if status != 200:
                raise SqlError(status, str(body))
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
