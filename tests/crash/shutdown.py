#!/usr/bin/env python3
"""Stops the server while clients hold parts of it. It uses the server with sanitizers, which fails if a part is used after it was
freed. Last line: N passed, N failed.
"""
import os
import sys

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
os.environ.setdefault("KALAMDB_BINARIES", os.path.join(ROOT, "build", "fuzz"))
sys.path.insert(0, os.path.join(ROOT, "tests", "blackbox"))
from kalamdb import Live, Server  # noqa: E402

LARGE_ROWS = "; ".join("INSERT INTO default.t VALUES (%d, repeat('x', 500000))" % i for i in range(6))


def an_open_transaction(server, root):
    status, body = root.post({"sql": "BEGIN; " + LARGE_ROWS, "transaction": "begin"})
    assert status == 200, body


def subscriptions(server, root):
    live = Live(server, root.token)
    live.subscribe("SELECT * FROM default.t WHERE v ~ 'x+'")
    live.subscribe("SELECT id % 2 AS odd, count(*) AS n FROM default.t GROUP BY 1")
    root.sql(LARGE_ROWS)
    return live


def jobs(server, root):
    root.sql(LARGE_ROWS)
    root.sql("STORAGE FLUSH TABLE default.t; BACKUP DATABASE TO '%s/backup'" % server.directory)


def main():
    passed = failed = 0
    for hold in (an_open_transaction, subscriptions, jobs):
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
            held = hold(server, root)  # noqa: F841
            server.process.terminate()
            report = server.process.stderr.read()
            ok = server.process.wait(60) == 0
        print("ok   - %s" % hold.__name__ if ok else "FAIL - %s\n%s" % (hold.__name__, report[-4000:]), flush=True)
        passed, failed = passed + ok, failed + (not ok)
    print("%d passed, %d failed" % (passed, failed))
    sys.exit(failed != 0)


if __name__ == "__main__":
    main()
