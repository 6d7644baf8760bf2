"""Statements over PostgreSQL's wire."""
import contextlib
import logging

from work import Work
from kalamdb import SqlError
from load import ACCOUNTS, BALANCE
from pgwire import psycopg

logging.getLogger("psycopg").setLevel(logging.ERROR)  # it warns of each ROLLBACK that a killed server misses


class PgClient:
    """Stands in for a client of HTTP. It opens its session when it needs one."""

    def __init__(self, server, user):
        self.server, self.user = server, user
        self.connection = None

    @contextlib.contextmanager
    def session(self):
        """The errors of psycopg become SqlError, with the SQLSTATE as its code."""
        try:
            if self.connection is None or self.connection.closed:
                self.connection = self.server.pg(self.user)
            yield self.connection
        except psycopg.Error as e:
            raise SqlError(0, {"code": e.sqlstate, "message": str(e)}) from e

    def sql(self, text, retry=False):
        """It never repeats a statement."""
        with self.session() as session:
            cursor = session.execute(text, prepare=False)
            return [{"row_count": cursor.rowcount, "rows": cursor.fetchall() if cursor.description else []}]

    def rows(self, text):
        return self.sql(text)[0]["rows"]

    def close(self):
        if self.connection is not None:
            self.connection.close()
        self.connection = None


class Teller(Work):
    """Moves money in a transaction of prepared statements. It writes balances that it has read: a conflict that goes unnoticed changes the sum."""
    pause = 0.05

    def step(self):
        a, b = self.random.sample(range(ACCOUNTS), 2)
        amount = self.random.randrange(1, 20)
        with self.client.session() as session, session.transaction(force_rollback=self.random.random() < 0.2):
            for id, change in ((a, -amount), (b, amount)):
                balance, = session.execute("SELECT balance FROM soak.accounts WHERE id = %s", [id], prepare=True).fetchone()
                session.execute("UPDATE soak.accounts SET balance = %s WHERE id = %s", [balance + change, id], prepare=True)
            if self.random.random() < 0.1:
                money, = session.execute("SELECT SUM(balance) FROM soak.accounts").fetchone()
                if money != ACCOUNTS * BALANCE:
                    self.site.problem("a transaction over PostgreSQL's wire sees the sum %s" % money)

    def expected(self, error):
        return error.code == "40001"
