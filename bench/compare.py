#!/usr/bin/env python3
"""Compares this release build with another one: requests per second, taken alternately, and memory at rest.

Each round starts servers of its own: where a process lies in memory alone makes it up to a fifth faster or slower.

  bench/compare.py OTHER_BUILD_FOLDER [--rounds N]

Prints for each measurement the median of this build's rate divided by the other's in the same round: above 1 is faster.
And how many bytes of the store's log an insert costs in each.
"""
import argparse
import json
import os
import pathlib
import statistics
import time

from harness import BINARIES, Server, kload, mib

ROWS = 20_000
INSERT = json.dumps({"sql": "INSERT INTO bench.messages (id, owner, body) VALUES ($1, $2, $3)",
                     "params": ["{i}", "user-7", "a message of ordinary length"]}).replace('"{i}"', "{i}")
READ = json.dumps({"sql": "SELECT id, owner, body FROM bench.messages WHERE id = $1", "params": ["{i}"]}).replace('"{i}"', "{i}")
IDLE_SECONDS = 30
LOGGED_INSERTS = 2000
TURNS = 4  # in which each side sends its requests: what else the machine does meets both
MEASUREMENTS = (("health", 16, 150_000), ("read", 16, 80_000), ("insert", 16, 30_000), ("insert", 64, 40_000))


def idle(binaries):
    server = Server(binaries)
    try:
        time.sleep(IDLE_SECONDS)
        return server.memory()
    finally:
        server.stop()


class Side:
    def __init__(self, binaries):
        self.server = Server(binaries)
        self.server.login()
        self.server.sql("CREATE NAMESPACE bench; CREATE TABLE bench.messages (id BIGINT PRIMARY KEY, owner TEXT, body TEXT) "
                        "WITH (TYPE = 'SHARED')")
        for first in range(0, ROWS, 1000):
            self.server.sql("INSERT INTO bench.messages (id, owner, body) VALUES " + ", ".join(
                "(%d, 'user-%d', 'message number %d')" % (i, i % 97, i) for i in range(first, first + 1000)))
        self.next_key = 10_000_000
        before = self.log_bytes()
        self.rate("insert", 1, LOGGED_INSERTS, 0)
        self.log_per_insert = (self.log_bytes() - before) / LOGGED_INSERTS

    def log_bytes(self):
        return sum(len(log.read_bytes().rstrip(b"\0")) for log in pathlib.Path(self.server.directory, "data").rglob("*.log"))

    def rate(self, kind, in_flight, requests, seed):
        args = ["http", "127.0.0.1:%d" % self.server.port, "/health" if kind == "health" else "/v1/api/sql",
                "-c", in_flight, "-n", requests]
        if kind == "read":
            args += ["-b", READ, "-t", self.server.token, "--random", 0, ROWS, "--seed", seed]
        elif kind == "insert":
            args += ["-b", INSERT, "-t", self.server.token, "--from", self.next_key]
            self.next_key += requests
        return kload(*args)["per_second"]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("other")
    parser.add_argument("--rounds", type=int, default=7)
    options = parser.parse_args()
    builds = (BINARIES, os.path.abspath(options.other))
    for name, binaries in zip(("this build", "the other"), builds):
        print("%s, idle for %d s: %s, %s anonymous" % (name, IDLE_SECONDS, *map(mib, idle(binaries))), flush=True)
    logged = []
    pairs = {measurement: [] for measurement in MEASUREMENTS}
    for r in range(options.rounds):
        sides = [Side(binaries) for binaries in builds]
        try:
            for measurement in MEASUREMENTS:
                kind, in_flight, requests = measurement
                for side in sides:
                    side.rate(kind, in_flight, requests // 10, r)  # warms up
                seconds = {id(side): 0 for side in sides}
                for turn in range(TURNS):
                    for side in sides if (r + turn) % 2 else sides[::-1]:  # whoever is first has no advantage
                        seconds[id(side)] += requests / TURNS / side.rate(kind, in_flight, requests // TURNS, r * TURNS + turn)
                pairs[measurement].append([requests / seconds[id(side)] for side in sides])
            logged.append([side.log_per_insert for side in sides])
        finally:
            for side in sides:
                side.server.stop()
    print("bytes of the log for an insert: %.0f, the other %.0f" % tuple(map(statistics.median, zip(*logged))))
    for (kind, in_flight, _), rates in pairs.items():
        ratios = sorted(ours / theirs for ours, theirs in rates)
        print("%s, %d in flight: %.3f (%.2f to %.2f), %.0f per second against %.0f" % (
            kind, in_flight, statistics.median(ratios), ratios[0], ratios[-1],
            statistics.median(ours for ours, _ in rates), statistics.median(theirs for _, theirs in rates)), flush=True)


if __name__ == "__main__":
    main()
