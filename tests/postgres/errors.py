#!/usr/bin/env python3
"""Mistakes, with PostgreSQL as the judge of their SQLSTATE and of their place in the statement.

  errors.py     Last line: N passed, N failed (a case is one statement of one account).
"""
import sys

import rounds  # noqa: F401 (finds the server and its helpers)
from kalamdb import PASSWORD
from pgwire import PgServer
from postgres import Postgres, psycopg2

SETUP = """CREATE SCHEMA e; CREATE TABLE e.t (id INT PRIMARY KEY, room TEXT, n INT, body TEXT)%s;
           INSERT INTO e.t VALUES (1, 'a', 1, 'x y'), (2, 'b', 2, NULL)"""
# Of the statement's text. Both servers name the same place.
PLACED = """
SELECT 1 FORM x y
SELECT nope FROM e.t
SELECT id FROM e.t WHERE nope > 1
SELECT id FROM e.absent
SELECT lenght(room) FROM e.t
SELECT id FROM e.t WHERE count(*) > 1
SELECT id FROM e.t ORDER BY 7
SELECT id FROM e.t GROUP BY 7
SELECT id FROM e.t a JOIN e.t b ON a.n = b.n
SELECT to_date(1, 2, 3)
UPDATE e.t SET nope = 1
""".strip().splitlines()
# Of values. A user's message hides them, and still tells the kind of the mistake.
TOLD = """
SELECT to_date('x', 'YYYY')
SELECT to_date('2024-13-01', 'YYYY-MM-DD')
SELECT to_timestamp('2024-01-01 25', 'YYYY-MM-DD HH24')
SELECT now() AT TIME ZONE 'Mars'
SELECT to_tsquery('a b')
SELECT to_tsquery(body) FROM e.t
SELECT 'a:x'::tsvector
SELECT to_tsvector('klingon', 'a')
SELECT 1 = ANY ('{1')
SELECT '{"a": 1}'::jsonb ?| '{a'
SELECT room ~ '(' FROM e.t
""".strip().splitlines()
# Only the state is compared.
OTHERS = """
SELECT room, count(*) FROM e.t
SELECT room, n FROM e.t GROUP BY room
SELECT a.room, b.n FROM e.t a JOIN e.t b ON a.id = b.id GROUP BY a.room
SELECT sum(count(*)) FROM e.t
SELECT sum(room) FROM e.t
SELECT 1 / (n - 1) FROM e.t
SELECT 2147483647::bigint * 9223372036854775807
SELECT room::int FROM e.t
SELECT 1 = ANY ('{a}')
SELECT regexp_replace(room, 'a', '', 'z') FROM e.t
SELECT sqrt(-n) FROM e.t
SELECT ln(n - 1) FROM e.t
SELECT (SELECT id FROM e.t)
SELECT 'it''s division by zero'::int
SELECT 'x'::uuid
SELECT room + true FROM e.t
SELECT power(0, -n) FROM e.t
SELECT split_part(room, 'a', 0) FROM e.t
""".strip().splitlines()
OF_ADMINS = ["ALTER TABLE e.t DROP COLUMN nope", "ALTER TABLE e.t RENAME COLUMN nope TO other"]


def refusal(cursor, statement):
    try:
        cursor.execute(statement)
    except psycopg2.Error as e:
        return e.diag
    return None


def difference(statement, user, got, want):
    """Empty: there is none."""
    if got is None or want is None:
        return "it is no mistake for " + ("PostgreSQL" if got else "KalamDB")
    if got.sqlstate != want.sqlstate:
        return "SQLSTATE %s instead of %s" % (got.sqlstate, want.sqlstate)
    if statement in PLACED and user == "root" and got.statement_position != want.statement_position:
        return "position %s instead of %s" % (got.statement_position, want.statement_position)
    return "the message says nothing" if statement in TOLD and got.message_primary == "SQL statement failed" else ""


def main():
    passed = failed = 0
    with Postgres() as postgres, PgServer() as server:
        judge = postgres.connect().cursor()
        judge.execute(SETUP % "")
        server.login().sql(SETUP % " WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC')" + "; CREATE USER ann WITH PASSWORD '%s' ROLE user" % PASSWORD)
        for user in ("root", "ann"):
            connection = psycopg2.connect(server.url(user))
            connection.autocommit = True
            for statement in PLACED + TOLD + OTHERS + (OF_ADMINS if user == "root" else []):
                got = refusal(connection.cursor(), statement)
                problem = difference(statement, user, got, refusal(judge, statement))
                if problem:
                    print("FAIL - %s: %s: %s (%s)" % (user, statement, problem, got and got.message_primary))
                passed, failed = passed + (not problem), failed + bool(problem)
            connection.close()
    print("%d passed, %d failed" % (passed, failed))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
