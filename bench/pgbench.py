#!/usr/bin/env python3
"""PostgreSQL's wire beside PostgreSQL itself: pgbench with prepared statements, both syncing each commit, and the memory of idle sessions.

  bench/pgbench.py [--rounds N] [--quick] [--print]     writes docs/benchmarks-postgres.md; fails below 1.3 times PostgreSQL's rate
"""
import datetime
import os
import re
import statistics
import subprocess
import sys

from harness import ROOT, commit, mib, options, save, table, thousands

sys.path += [os.path.join(ROOT, "tests", folder) for folder in ("blackbox", "postgres")]

from kalamdb import GENEROUS  # noqa: E402
from pgwire import PgServer  # noqa: E402
from postgres import Postgres  # noqa: E402
from test_pg_idle import idle_sessions  # noqa: E402

CLIENTS = 16
LEAST_RATIO = 1.3
SESSIONS = 5000
# pgbench loads its 100 000 rows in one transaction.
ROOMY = "[execution]\nmemory_limit = 536870912\n"


def pgbench(url, *arguments):
    done = subprocess.run(["pgbench", "-n", *map(str, arguments), url], capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(done.stderr)
    return done.stdout


def rate(url, script, seconds):
    shown = pgbench(url, "-b", script, "-M", "prepared", "-c", CLIENTS, "-T", seconds, "--max-tries", 10)
    return float(re.search(r"tps = ([\d.]+)", shown)[1])


def main():
    given = options(__doc__, rounds=7)
    rows, missed = [], False
    with PgServer(GENEROUS + ROOMY) as server, Postgres({"listen_addresses": "127.0.0.1"}) as postgres:
        urls = server.url(), "postgresql://judge@127.0.0.1:%d/postgres" % postgres.port
        for url in urls:
            pgbench(url, "-i")
        for script in ("select-only", "simple-update"):
            ours, theirs = zip(*([rate(url, script, 1 if given.quick else 3) for url in urls] for _ in range(given.rounds)))
            ratios = sorted(a / b for a, b in zip(ours, theirs))
            missed |= statistics.median(ratios) < LEAST_RATIO
            rows.append([script, thousands(statistics.median(ours)), thousands(statistics.median(theirs)),
                         "%.2f (%.2f to %.2f)" % (statistics.median(ratios), ratios[0], ratios[-1])])
    with PgServer() as server:
        kib = idle_sessions(server, SESSIONS)
    text = ("# pgbench\n\n`bench/pgbench.py`, %s, commit %s, %d cores, which pgbench shares. Scale 1, %d clients, prepared statements, commits synced;\n"
            "medians of %d alternating rounds. Both servers have their default caches and threads.\n"
            "pgbench adds its primary keys after loading, which makes them unique indexes here: each look-up reads an entry and then the row."
            "\n\n%s\n\n%s idle sessions take %s, %.0f bytes each.\n"
            % (datetime.date.today(), commit(), os.cpu_count(), CLIENTS, given.rounds,
               table(["transactions a second", "KalamDB", "PostgreSQL", "ratio"], rows), thousands(SESSIONS), mib(kib), kib * 1024 / SESSIONS))
    print(text)
    if not given.only_print:
        save({os.path.join(ROOT, "docs", "benchmarks-postgres.md"): text})
    if missed:
        sys.exit("less than %.1f times PostgreSQL's rate" % LEAST_RATIO)


if __name__ == "__main__":
    main()
