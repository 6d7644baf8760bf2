#!/usr/bin/env python3
"""The protocol by which servers of this kind are compared in public: chat messages, one HTTP request a row, 16 in flight.

  bench/chat.py [--rounds N] [--quick] [--print]     writes docs/benchmarks-chat.md
"""
import datetime
import os
import statistics

from harness import ROOT, Server, commit, kload, mib, options, save, table, thousands

TABLE = "CREATE TABLE bench.message (id INT PRIMARY KEY, owner TEXT, room TEXT, data TEXT)"
INSERT = ('{"sql": "INSERT INTO bench.message (id, owner, room, data) VALUES ($1, $2, $3, $4)", '
          '"params": [{i}, "user-7", "room-1", "a message {i}"]}')
READ = '{"sql": "SELECT id, owner, room, data FROM bench.message WHERE id = $1", "params": [{i}]}'


def one_round(phases):
    """What kload says of each phase, and the server's RSS afterwards."""
    server = Server()
    try:
        server.login()
        server.sql("CREATE NAMESPACE bench; " + TABLE)
        return [kload("http", "127.0.0.1:%d" % server.port, "/v1/api/sql", "-t", server.token, "-c", 16, "-n", count, *more)
                for _, count, *more in phases], server.memory()[0]
    finally:
        server.stop()


def main():
    given = options(__doc__, rounds=3)
    n = 500 if given.quick else 10_000
    phases = [("A: %s inserts", 10 * n, "-b", INSERT), ("B: %s inserts", n, "-b", INSERT, "--from", 20 * n),
              ("C: %s reads of B's rows", 100 * n, "-b", READ, "--random", 20 * n, 21 * n)]
    rounds, memory = zip(*(one_round(phases) for _ in range(given.rounds)))
    rows = []
    for (name, count, *_), runs in zip(phases, zip(*rounds)):
        rate, *latencies = (statistics.median(run[key] for run in runs) for key in ("per_second", "p50_ms", "p95_ms", "p99_ms"))
        rows.append([name % thousands(count), "%.2f s" % (count / rate), thousands(rate), *("%.2f ms" % ms for ms in latencies)])
    text = ("# Chat messages\n\n`bench/chat.py`, %s, commit %s, %d cores. One request a row, 16 in flight, inserts synced, default caches; medians of %d rounds.\n\n"
            "%s\n\nRSS right after the load: %s.\n" % (datetime.date.today(), commit(), os.cpu_count(), given.rounds,
                                                       table(["phase", "time", "per second", "p50", "p95", "p99"], rows), mib(statistics.median(memory))))
    print(text)
    if not given.only_print:
        save({os.path.join(ROOT, "docs", "benchmarks-chat.md"): text})


if __name__ == "__main__":
    main()
