#!/usr/bin/env python3
"""Reads and writes at the same time, on the private rows of many users: 16 requests in flight.

  bench/mixed.py [--rounds N] [--quick] [--print]     writes docs/benchmarks-mixed.md
"""
import datetime
import json
import os
import random
import statistics

from growth import fill_users, token_of, tokens_file
from harness import ROOT, Server, commit, kload, mib, options, save, table, thousands

USERS, ROWS_OF_USER = 1000, 200
REQUESTS = 50_000  # different ones, from which a load draws
BODY = "a message of ordinary length"
STATEMENTS = {"read": "SELECT id, body FROM bench.mine WHERE id = $1",
              "page": "SELECT id, body FROM bench.mine ORDER BY id DESC LIMIT 20",
              "update": "UPDATE bench.mine SET body = $2 WHERE id = $1",
              "insert": "INSERT INTO bench.mine (body) VALUES ($1)"}
MIXES = {"point reads only": {"read": 100},
         "95 % point reads, 5 % updates": {"read": 95, "update": 5},
         "50 % point reads, 50 % updates": {"read": 50, "update": 50},
         "a chat: 50 % pages of the newest 20, 20 % point reads, 25 % inserts, 5 % updates":
             {"page": 50, "read": 20, "insert": 25, "update": 5}}


def prepare(server, users=USERS):
    """Fills the namespace `bench`. Returns kload's options for each mix."""
    fill_users(server, users)
    for user in range(users):
        server.sql("EXECUTE AS USER 'u%d' (INSERT INTO bench.mine VALUES %s)" % (
            user, ", ".join("(%d, '%s')" % (key, BODY) for key in range(ROWS_OF_USER))))
    chance = random.Random(1)
    tokens = [token_of("u%d" % user) for user in range(users)]
    save({tokens_file(server): "".join(chance.choice(tokens) + "\n" for _ in range(REQUESTS))})

    def request(kind):
        key = chance.randrange(ROWS_OF_USER)
        params = {"read": [key], "page": [], "update": [key, "%s, edited %d" % (BODY, chance.getrandbits(30))], "insert": [BODY]}[kind]
        return json.dumps({"sql": STATEMENTS[kind], "params": params}) + "\n"

    loads = {}
    for number, (name, shares) in enumerate(MIXES.items()):
        bodies = os.path.join(server.directory, "bodies-%d" % number)
        save({bodies: "".join(map(request, chance.choices(list(shares), shares.values(), k=REQUESTS)))})
        loads[name] = ["-c", 16, "--tokens", tokens_file(server), "--bodies", bodies, "--random", 0, REQUESTS]
    return loads


def main():
    given = options(__doc__, rounds=7)
    scale = 10 if given.quick else 1
    server = Server()
    try:
        server.login()
        server.sql("CREATE NAMESPACE bench")
        loads = prepare(server, USERS // scale)
        runs = {name: [] for name in loads}
        for seed in range(given.rounds):
            for name, load in loads.items():
                runs[name].append(kload("http", "127.0.0.1:%d" % server.port, "/v1/api/sql", "-n", REQUESTS // scale, "--seed", seed, *load))
        memory = server.memory()[0]
    finally:
        server.stop()
    rows = []
    for name, results in runs.items():
        rate, p50, p99 = (statistics.median(run[key] for run in results) for key in ("per_second", "p50_ms", "p99_ms"))
        rows.append([name, thousands(rate), "%.2f ms" % p50, "%.2f ms" % p99])
    text = ("# Mixed loads\n\n`bench/mixed.py`, %s, commit %s, %d cores. %s users with %d rows each in a USER table; each request is that of a random "
            "user.\n16 in flight, writes synced; medians of %d alternating rounds.\n\n%s\n\nRSS right after the load: %s.\n" % (
                datetime.date.today(), commit(), os.cpu_count(), thousands(USERS // scale), ROWS_OF_USER, given.rounds,
                table(["load", "per second", "p50", "p99"], rows), mib(memory)))
    print(text)
    if not given.only_print:
        save({os.path.join(ROOT, "docs", "benchmarks-mixed.md"): text})


if __name__ == "__main__":
    main()
