#!/usr/bin/env python3
"""Measures the same work on this server and on its neighbours, each with its own protocol and its own load generator.

  bench/peers.py [--rounds N] [--quick] [--print]

Synced inserts of one row and point reads by random keys, 16 and 64 in flight: over HTTP here, Redis (its log synced with each
write), PostgreSQL (prepared statements over its wire), and SQLite in the process that asks, one after the other, as the upper
bound. All run on this machine, in alternating rounds. Another server needs a class with start, insert, read, memory and stop.
Writes docs/benchmarks-peers.md and the plot in it, unless --print is given. Needs Debian's redis-server and postgresql.
"""
import csv
import datetime
import io
import json
import os
import re
import shutil
import signal
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time

import harness
import plots
from harness import ROOT, binary, commit, free_port, kload, options, save, thousands

sys.path += [os.path.join(ROOT, "tests", name) for name in ("postgres", "blackbox")]
from postgres import Postgres  # noqa: E402

DOCUMENT = os.path.join(ROOT, "docs", "benchmarks-peers.md")
PLOT = os.path.join(ROOT, "docs", "benchmarks-peers.svg")
BODY = "a message of ordinary length"
ROWS = 100_000
QUIET_SECONDS = 25  # before memory is measured


def resident(pid):
    """MiB of a process and those that it started; pages that several share count once for each part of them."""
    total, pending = 0, [pid]
    while pending:
        one = pending.pop()
        try:
            with open("/proc/%d/smaps_rollup" % one) as f:
                total += next(int(line.split()[1]) for line in f if line.startswith("Pss:"))
            with open("/proc/%d/task/%d/children" % (one, one)) as f:
                pending += map(int, f.read().split())
        except OSError:
            pass  # it has ended
    return total / 1024


class KalamDB:
    name = "KalamDB, SQL over HTTP"

    def start(self):
        self.server = harness.Server()
        self.server.login()
        self.server.sql("CREATE NAMESPACE bench; CREATE TABLE bench.messages (id BIGINT PRIMARY KEY, owner TEXT, room TEXT, "
                        "body TEXT) WITH (TYPE = 'SHARED')")
        for first in range(0, ROWS, 1000):
            self.server.sql("INSERT INTO bench.messages VALUES " + ", ".join(
                "(%d, 'user-7', 'room-3', '%s')" % (i, BODY) for i in range(first, first + 1000)))
        self.next_key = ROWS

    def _run(self, sql, params, in_flight, n, *extra):
        body = json.dumps({"sql": sql, "params": params}).replace('"{i}"', "{i}")
        return kload("http", "127.0.0.1:%d" % self.server.port, "/v1/api/sql", "-c", in_flight, "-n", n, "-t", self.server.token,
                     "-b", body, *extra)["per_second"]

    def insert(self, in_flight, n):
        first, self.next_key = self.next_key, self.next_key + n
        return self._run("INSERT INTO bench.messages (id, owner, room, body) VALUES ($1, $2, $3, $4)",
                         ["{i}", "user-7", "room-3", BODY], in_flight, n, "--from", first)

    def read(self, in_flight, n):
        return self._run("SELECT id, owner, room, body FROM bench.messages WHERE id = $1", ["{i}"], in_flight, n,
                         "--random", 0, ROWS, "--seed", 1)

    def memory(self):
        return resident(self.server.process.pid)

    def stop(self):
        self.server.stop()


class Redis:
    name = "Redis, its log synced"

    def start(self):
        self.directory = tempfile.mkdtemp(prefix="kalamdb-redis-")
        self.port = free_port()
        self.process = subprocess.Popen(["redis-server", "--port", str(self.port), "--bind", "127.0.0.1", "--dir", self.directory,
                                         "--appendonly", "yes", "--appendfsync", "always", "--save", ""],
                                        stdout=subprocess.DEVNULL)
        while subprocess.run(["redis-cli", "-p", str(self.port), "ping"], capture_output=True).returncode:
            if self.process.poll() is not None:
                sys.exit("redis-server did not start")
            time.sleep(0.05)
        self._run(64, ROWS * 5, "SET")  # so that nearly every key is there

    def _run(self, in_flight, n, command):
        value = ["user-7 room-3 " + BODY] if command == "SET" else []
        done = subprocess.run(["redis-benchmark", "-p", str(self.port), "-c", str(in_flight), "-n", str(n), "-r", str(ROWS), "--csv",
                               command, "key:__rand_int__", *value], capture_output=True, text=True, check=True)
        return float(list(csv.DictReader(io.StringIO(done.stdout)))[0]["rps"])

    def insert(self, in_flight, n):
        return self._run(in_flight, n, "SET")

    def read(self, in_flight, n):
        return self._run(in_flight, n, "GET")

    def memory(self):
        return resident(self.process.pid)

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        self.process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)


class PostgreSQL:
    name = "PostgreSQL, prepared"

    def start(self):
        self.server = Postgres({"listen_addresses": "127.0.0.1", "max_connections": "100"}).__enter__()
        self.directory = tempfile.mkdtemp(prefix="kalamdb-pgbench-")
        with self.server.connect().cursor() as c:
            c.execute("CREATE TABLE messages (id BIGINT PRIMARY KEY, owner TEXT, room TEXT, body TEXT)")
            c.execute("CREATE SEQUENCE keys START %d CACHE 1000" % ROWS)
            c.execute("INSERT INTO messages SELECT i, 'user-7', 'room-3', '%s' FROM generate_series(0, %d) i" % (BODY, ROWS - 1))
            c.execute("VACUUM ANALYZE messages")
        self.scripts = {
            "insert": "INSERT INTO messages VALUES (nextval('keys'), 'user-7', 'room-3', '%s');" % BODY,
            "read": "\\set id random(0, %d)\nSELECT id, owner, room, body FROM messages WHERE id = :id;" % (ROWS - 1)}

    def _run(self, kind, in_flight, n):
        path = os.path.join(self.directory, kind)
        with open(path, "w") as f:
            f.write(self.scripts[kind])
        done = subprocess.run([os.path.join(self.server.programs, "pgbench"), "-h", "127.0.0.1", "-p", str(self.server.port), "-U", "judge",
                               "-n", "-M", "prepared", "-c", str(in_flight), "-j", "1", "-t", str(n // in_flight), "-f", path, "postgres"],
                              capture_output=True, text=True, check=True)
        return float(re.search(r"tps = ([\d.]+) \(without", done.stdout)[1])

    def insert(self, in_flight, n):
        return self._run("insert", in_flight, n)

    def read(self, in_flight, n):
        return self._run("read", in_flight, n)

    def memory(self):
        with open(os.path.join(self.server.data, "postmaster.pid")) as f:
            return resident(int(f.readline()))

    def stop(self):
        self.server.__exit__()
        shutil.rmtree(self.directory, ignore_errors=True)


class SQLite:
    name = "SQLite, in process, one at a time"

    def start(self):
        self.directory = tempfile.mkdtemp(prefix="kalamdb-sqlite-")
        self.db = sqlite3.connect(os.path.join(self.directory, "db"), isolation_level=None)
        self.db.execute("PRAGMA journal_mode = WAL")
        self.db.execute("PRAGMA synchronous = FULL")
        self.db.execute("CREATE TABLE messages (id INTEGER PRIMARY KEY, owner TEXT, room TEXT, body TEXT)")
        self.db.execute("BEGIN")
        self.db.executemany("INSERT INTO messages VALUES (?, 'user-7', 'room-3', ?)", ((i, BODY) for i in range(ROWS)))
        self.db.execute("COMMIT")
        self.next_key = ROWS

    def _run(self, n, sql, params):
        begun = time.perf_counter()
        for i in range(n):
            self.db.execute(sql, params(i)).fetchall()
        return n / (time.perf_counter() - begun)

    def insert(self, in_flight, n):
        first, self.next_key = self.next_key, self.next_key + n
        return self._run(n, "INSERT INTO messages VALUES (?, 'user-7', 'room-3', ?)", lambda i: (first + i, BODY))

    def read(self, in_flight, n):
        return self._run(n, "SELECT id, owner, room, body FROM messages WHERE id = ?", lambda i: (i * 7919 % ROWS,))

    def memory(self):
        return None  # that of who asks

    def stop(self):
        self.db.close()
        shutil.rmtree(self.directory, ignore_errors=True)


PEERS = (KalamDB, Redis, PostgreSQL, SQLite)
WORK = {("insert", 16): ("synced insert, 16 in flight", 20_000), ("insert", 64): ("synced insert, 64 in flight", 40_000),
        ("read", 16): ("point read, 16 in flight", 100_000), ("read", 64): ("point read, 64 in flight", 100_000)}


def measure(rounds, scale):
    """The memory of each peer right after reads and at rest, and the rates of each round by kind of work and then by peer."""
    binary("bench", "kload")
    peers = [peer() for peer in PEERS]
    rates = {work: {peer.name: [] for peer in peers} for work in WORK}
    started = []
    try:
        for peer in peers:
            peer.start()
            started.append(peer)
        for r in range(rounds):
            for (kind, in_flight), (_, n) in WORK.items():
                for peer in peers[r % len(peers):] + peers[:r % len(peers)]:
                    # One after the other, SQLite gains nothing from more in flight.
                    few = n // scale // (10 if isinstance(peer, SQLite) and kind == "insert" else 1)
                    if kind == "read" and isinstance(peer, KalamDB):
                        peer.read(in_flight, few)  # it empties its caches if the others take more than a few seconds
                    rates[kind, in_flight][peer.name].append(getattr(peer, kind)(in_flight, few))
            print("round %d of %d" % (r + 1, rounds), flush=True)
        busy = {}
        for peer in peers:
            peer.read(16, 5 * ROWS // scale)
            busy[peer.name] = peer.memory()
        time.sleep(QUIET_SECONDS)
        return {peer.name: (busy[peer.name], peer.memory()) for peer in peers}, rates
    finally:
        for peer in started:
            peer.stop()


def text(rounds, memory, rates):
    lines = ["| per second (KalamDB's multiple of it) | %s |" % " | ".join(memory), "|---" * (len(memory) + 1) + "|"]
    for work, by_peer in rates.items():
        own = by_peer[KalamDB.name]
        cells = []
        for name, measured in by_peer.items():
            ratio = "" if measured is own else " (%.2f)" % statistics.median(a / b for a, b in zip(own, measured))
            cells.append(thousands(statistics.median(measured)) + ratio)
        lines.append("| %s | %s |" % (WORK[work][0], " | ".join(cells)))
    for when, figures in zip(("right after the reads", "at rest afterwards"), zip(*memory.values())):
        lines.append("| memory %s | %s |" % (when, " | ".join("%.0f MiB" % m if m else "" for m in figures)))
    return """# Beside other servers

The same work on the same machine, each server with its own protocol and load generator: `bench/peers.py`. Writes wait for the disk
everywhere. What is compared is the price of a request as an application sends it, and not what the servers can do beside it: Redis
keeps all data in memory and knows no SQL, PostgreSQL is asked over its own wire, SQLite is a library.

Reads are measured with warm caches. KalamDB alone empties its caches after four to eight idle seconds, so it reads the keys once before
each measurement. That first pass runs at about half the speed.

Memory includes the mapped pages of each program. KalamDB's are up to 16 MiB, and fewer if it was idle shortly before, because it then unmaps
them. So its figure after the reads differs from run to run by some 10 MiB.

%s, commit %s, %d cores. Medians of %d alternating rounds; multiples are medians of the rounds' ratios.

%s

![The table as a picture](benchmarks-peers.svg)
""" % (datetime.date.today(), commit(), os.cpu_count(), rounds, "\n".join(lines))


def plot(rates):
    def draw(axes):
        height = 0.8 / len(PEERS)
        for i, peer in enumerate(PEERS):
            values = [statistics.median(by_peer[peer.name]) for by_peer in rates.values()]
            bars = axes.barh([k + i * height for k in range(len(rates))], values, height, label=peer.name)
            axes.bar_label(bars, [thousands(v) for v in values], padding=3)
        axes.set_yticks([k + 0.4 - height / 2 for k in range(len(rates))], [WORK[work][0] for work in rates])
        axes.invert_yaxis()
        axes.set_xlabel("requests per second")
        axes.legend(loc="upper right")
    return plots.svg("peers", (9, 6), draw)


def main():
    chosen = options(__doc__, 7)
    memory, rates = measure(chosen.rounds, 10 if chosen.quick else 1)
    written = text(chosen.rounds, memory, rates)
    print(written)
    if not chosen.only_print:
        save({DOCUMENT: written, PLOT: plot(rates)})


if __name__ == "__main__":
    main()
