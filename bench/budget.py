#!/usr/bin/env python3
"""Whether a memory budget of 32 MiB holds under the loads of the other benchmarks. Each load gets a server of its own.

  bench/budget.py [--seconds 600] [--together N] [--print] [LOAD ...]     writes docs/benchmarks-budget.md

--together runs so many loads at the same time, which is faster and gives each a smaller part of the machine. Beside each load, one
client reads and one inserts 100 single rows a second. Exit status 1: a server passed its budget, ended, or answered less than 99 %
of the point reads and single-row inserts.
"""
import argparse
import concurrent.futures
import datetime
import itertools
import json
import os
import sys
import threading
import time

import chat
import growth
import live
import mixed
from analytics import QUERIES
from harness import ROOT, Server, Subscribers, commit, kload, save, table, thousands

BUDGET_MIB = 32
BATCH = 2000  # rows of one INSERT; the budget bounds the size of a request
SAMPLE_SECONDS = 0.005


class Trial:
    """A server with the budget, and the count of what it was asked. The methods that yield are loads: each yield ends one step."""

    def __init__(self):
        self.server = Server(extra='[memory]\nbudget = "%dMiB"\n' % BUDGET_MIB)
        self.server.login()
        self.server.sql("CREATE NAMESPACE bench; CREATE TABLE bench.probe (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), body TEXT) "
                        "WITH (TYPE = 'SHARED'); INSERT INTO bench.probe VALUES (1, 'a row')")
        self.lock = threading.Lock()
        self.asked = {"single": 0, "other": 0}
        self.refused = dict(self.asked)
        self.over = threading.Event()
        self.peak_bytes = 0

    def send(self, kind, n, *load):
        result = kload("http", "127.0.0.1:%d" % self.server.port, "/v1/api/sql", "-n", n, *load, refusals=True)
        with self.lock:
            self.asked[kind] += result["done"]
            self.refused[kind] += result["errors"]

    def send_as_root(self, kind, n, body, *more):
        self.send(kind, n, "-t", self.server.token, "-b", body, *more)

    def probe(self, sql):
        while not self.over.is_set():
            self.send_as_root("single", 200, json.dumps({"sql": sql}), "--rate", 100)

    def watch(self):
        with open("/proc/%d/statm" % self.server.process.pid, "rb", buffering=0) as statm:
            while not self.over.wait(SAMPLE_SECONDS):
                resident, of_files = map(int, os.pread(statm.fileno(), 200, 0).split()[1:3])
                self.peak_bytes = max(self.peak_bytes, (resident - of_files) * os.sysconf("SC_PAGESIZE"))

    def chat(self):
        """inserts with 16 and 64 in flight, and reads of the new rows"""
        self.server.sql(chat.TABLE)
        for first, in_flight in zip(itertools.count(0, 20_000), itertools.cycle((16, 64))):
            yield self.send_as_root("single", 20_000, chat.INSERT, "-c", in_flight, "--from", first)
            yield self.send_as_root("single", 20_000, chat.READ, "-c", in_flight, "--random", first, first + 20_000)

    def rows(self):
        """10 000 000 rows are loaded, and then read by random keys"""
        rows = growth.ROWS[-1]
        growth.fill(self.server, "bench.rows_%d" % rows, rows, BATCH)
        for seed in itertools.count():
            yield self.send_as_root("single", 50_000, growth.read_body(rows), "-c", 16, "--random", 0, rows, "--seed", seed)

    def users(self):
        """100 000 users are created, and insert"""
        users = growth.USERS[-1]
        growth.fill_users(self.server, users)
        for seed in itertools.count():
            yield self.send("single", 20_000, "-b", growth.INSERT_BODY, "--tokens", growth.tokens_file(self.server), "-c", 16,
                            "--random", 0, users, "--seed", seed)

    def tables(self):
        """10 000 tables are created, and each is written"""
        tables = growth.TABLES[-1]
        self.server.sql("CREATE NAMESPACE many")
        growth.create_tables(self.server, 0, tables)
        for key in itertools.count():
            yield self.send_as_root("single", tables, json.dumps({"sql": "INSERT INTO many.t{i} VALUES (%d, 'a row')" % key}), "-c", 16)

    def mixed(self):
        """the mixed loads, in turn"""
        loads = itertools.cycle(mixed.prepare(self.server).values())
        for seed, load in enumerate(loads):
            yield self.send("single", 20_000, "--seed", seed, *load)

    def live(self):
        """10 000 idle subscribers; bursts to 1 000 more, and 1 000 writes a second to 100"""
        self.server.sql(live.TABLE)
        listen = lambda n, room: Subscribers(  # noqa: E731
            self.server.port, self.server.token, n, live.subscription("room = '%s'" % room), ping=10, wait=86_400)
        subscribers = [listen(10_000, "silent"), listen(1000, "bursts"), listen(100, "steady")]
        try:
            for first in itertools.count(0, 5200):
                yield self.send_as_root("single", 200, live.insert_body("bursts"), "-c", 16, "--from", first)
                yield self.send_as_root("single", 5000, live.insert_body("steady"), "-c", 16, "--from", first + 200, "--rate", 1000)
        finally:
            for some in subscribers:
                result = some.stop()
                self.asked["other"] += result["changes"] + result["closed"]
                self.refused["other"] += result["closed"]

    def analytics(self):
        """GROUP BY and SUM over hot rows, flushed rows and both, of a table that grows"""
        self.server.sql("CREATE TABLE bench.big (id BIGINT PRIMARY KEY, g INT, body TEXT) WITH (TYPE = 'SHARED')")
        for step in itertools.count():
            for first in range(step * 100_000, (step + 1) * 100_000, BATCH):
                self.server.sql("INSERT INTO bench.big VALUES " + ", ".join(
                    "(%d, %d, 'a message of somebody, number %d')" % (i, i % 100, i) for i in range(first, first + BATCH)))
            for sql in (*QUERIES, "STORAGE FLUSH TABLE {t}", *QUERIES):
                yield self.send_as_root("other", 1 if "FLUSH" in sql else 10, json.dumps({"sql": sql.format(t="bench.big")}))


LOADS = {load.__name__: load for load in (Trial.chat, Trial.rows, Trial.users, Trial.tables, Trial.mixed, Trial.live, Trial.analytics)}


def run(name, seconds):
    """A line of the table, and whether the budget held. The time counts from the end of the first step, so preparations come on top."""
    trial = Trial()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        beside = [pool.submit(trial.watch), pool.submit(trial.probe, "SELECT body FROM bench.probe WHERE id = 1"),
                  pool.submit(trial.probe, "INSERT INTO bench.probe (body) VALUES ('a row')")]
        steps = LOADS[name](trial)
        try:
            next(steps)
            end = time.monotonic() + seconds
            while time.monotonic() < end:
                next(steps)
        finally:
            steps.close()
            trial.over.set()
            concurrent.futures.wait(beside)
            trial.server.stop()
        for task in beside:
            task.result()
    peak, answered = trial.peak_bytes / 2**20, 1 - trial.refused["single"] / trial.asked["single"]
    others = "%s; %s" % (thousands(trial.asked["other"]), thousands(trial.refused["other"])) if trial.asked["other"] else ""
    row = ["`%s`: %s" % (name, LOADS[name].__doc__), "%.1f MiB" % peak, thousands(trial.asked["single"]), "%.2f %%" % (answered * 100), others]
    print(row, flush=True)
    return row, peak <= BUDGET_MIB and answered >= 0.99


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=int, default=600)
    parser.add_argument("--together", type=int, default=1)
    parser.add_argument("--print", action="store_true", dest="only_print")
    parser.add_argument("loads", nargs="*", metavar="LOAD", help=", ".join(LOADS))
    given = parser.parse_args()
    if unknown := set(given.loads) - set(LOADS):
        parser.error("there is no load " + ", ".join(unknown))
    began_at = commit()
    with concurrent.futures.ProcessPoolExecutor(given.together) as pool:
        rows, held = zip(*pool.map(run, given.loads or LOADS, itertools.repeat(given.seconds)))
    text = ("# With a budget of %d MiB\n\n`bench/budget.py`, %s, commit %s, %d cores. Each load ran for %d seconds after its preparation, on a server of "
            "its own, %d at a time.\nBeside it, one client read and one inserted 100 single rows a second. Anonymous memory was sampled every %.0f ms, "
            "during the preparation too.\n\n%s\n\nThe mixed loads count their pages and updates among the single rows.\n" % (
                BUDGET_MIB, datetime.date.today(), began_at, os.cpu_count(), given.seconds, given.together, SAMPLE_SECONDS * 1000,
                table(["load", "peak", "reads and writes of single rows", "of them answered", "other requests or changes; refused or cut off"], rows)))
    print(text)
    if not given.only_print and not given.loads:
        save({os.path.join(ROOT, "docs", "benchmarks-budget.md"): text})
    sys.exit(0 if all(held) else 1)


if __name__ == "__main__":
    main()
