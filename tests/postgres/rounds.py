"""Rounds of random statements that PostgreSQL and a KalamDB server get alike, each on tables of its own."""
import argparse
import os
import random
import re
import sys
import time

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
os.environ.setdefault("KALAMDB_BINARIES", os.path.join(ROOT, "build", "release"))
sys.path.insert(0, os.path.join(ROOT, "tests", "blackbox"))
from kalamdb import GENEROUS, Server, SqlError  # noqa: E402
from postgres import Postgres, psycopg2  # noqa: E402

USERS = ["ann", "ben", "cleo"]


class Wrong(Exception):
    pass


def text(value):
    if isinstance(value, bool):
        return "t" if value else "f"
    return None if value is None else str(value)


class Round:
    """Subclasses have `parts`, `play` and a `rule`, which the log lines have that explain a difference."""
    rule = ""

    def __init__(self, number, postgres, root, clients):
        self.chance = random.Random(number)
        self.ns = "p%d" % number
        self.pg = postgres.connect().cursor()
        self.root, self.clients = root, clients
        self.statements = 0
        self.log = []
        self.pg.execute("CREATE SCHEMA %s; GRANT USAGE ON SCHEMA %s TO PUBLIC" % (self.ns, self.ns))
        root.sql("CREATE NAMESPACE " + self.ns)

    def parts(self, user):
        """What {x} stands for: functions by letter."""
        raise NotImplementedError

    def play(self, server):
        raise NotImplementedError

    def fill(self, statement, user=""):
        parts = self.parts(user)
        return re.sub(r"\{(\w)\}", lambda part: parts[part[1]](), statement)

    def as_root(self, statement, more=""):
        statement = self.fill(statement)
        self.log.append("root: " + statement)
        self.pg.execute(statement.replace("CURRENT_USER()", "CURRENT_USER"))
        self.root.sql(statement + more)

    def both(self, user, statement):
        """What both answer: rows, or None for an error. Of CREATE only whether it succeeds is compared."""
        self.log.append("%s: %s" % (user, statement))
        self.statements += 1
        error = failed = None
        try:
            if user != "root":
                self.pg.execute("SET ROLE " + user)
            self.pg.execute(statement)
            want = self.pg.fetchall() if self.pg.description else [(self.pg.rowcount,)]
        except psycopg2.Error as e:
            error = e
        self.pg.execute("RESET ROLE")
        try:
            got = (self.root if user == "root" else self.clients[user]).sql(statement)[0]
        except SqlError as e:
            failed = e
        if (error is None) != (failed is None):
            raise Wrong("PostgreSQL: %s; KalamDB: %s" % (error or want, failed or got))
        if error is not None:
            return None
        if statement.startswith("CREATE"):
            return []
        got = got["rows"] if "rows" in got else [[got["row_count"]]]
        want, got = ([tuple(map(text, row)) for row in rows] for rows in (want, got))
        if not statement.startswith("SELECT"):
            want, got = sorted(want, key=str), sorted(got, key=str)
        if want != got:
            raise Wrong("%s instead of %s" % (got, want))
        return got


def main(doc, kind):
    parser = argparse.ArgumentParser(description=doc, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--seconds", type=int, default=20, help="no new round after so many")
    parser.add_argument("--rounds", type=int, default=10**6)
    parser.add_argument("--round", type=int, help="one round again")
    options = parser.parse_args()
    passed = failed = 0
    with Postgres() as postgres, Server(extra=GENEROUS) as server:
        root = server.login()
        for user in USERS:
            postgres.connect().cursor().execute("CREATE ROLE " + user)
            root.sql("CREATE USER '%s' WITH PASSWORD 'pw-of-the-account' ROLE user" % user)
        clients = {user: server.login(user, "pw-of-the-account") for user in USERS}
        began = time.time()
        numbers = [options.round] if options.round is not None else range(options.seed * 10**6, options.seed * 10**6 + options.rounds)
        for number in numbers:
            if time.time() > began + options.seconds:
                break
            life = kind(number, postgres, root, clients)
            try:
                life.play(server)
                root.sql("DROP NAMESPACE %s CASCADE" % life.ns)
            except (Wrong, SqlError) as e:
                failed += 1
                rules = "\n    ".join(line for line in life.log if re.search(life.rule, line))
                print("FAIL - %s\n  %s\n    %s\n  again: %s --round %d" % (e, life.log[-1], rules, sys.argv[0], number), flush=True)
            passed += life.statements
    print("%d passed, %d failed" % (passed, failed))
    return 1 if failed or not passed else 0
