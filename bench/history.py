#!/usr/bin/env python3
"""What history costs: flushing, the memory of a large aggregate, single cold rows. bench/analytics.py has the speed of aggregates.

  history.py [--rows 1000000] [--users 10000] [--parts scan,point,users]
"""
import argparse
import os
import random
import statistics
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "tests", "blackbox"))
from kalamdb import GENEROUS, Server  # noqa: E402
from test_jobs import ended, job_of  # noqa: E402

CONFIG = GENEROUS + "[flush]\nmax_segments = 0\n"


def flush(client, table):
    done = ended(client, job_of(client.sql("STORAGE FLUSH TABLE " + table)), 600)
    assert done["status"] == "completed", done
    return done["message"]


def fill(client, table, rows, first=0):
    for begin in range(first, first + rows, 5000):
        values = ", ".join("(%d, %d, 'a message of somebody, number %d, %x')" % (i, i % 100, i, hash(i * 7919) & 0xffffffffffff)
                           for i in range(begin, min(begin + 5000, first + rows)))
        client.sql("INSERT INTO %s (id, g, body) VALUES %s" % (table, values))


def median(run, times=9):
    taken = []
    for _ in range(times):
        begin = time.perf_counter()
        run()
        taken.append(time.perf_counter() - begin)
    return statistics.median(taken) * 1000


def scans(server, root, rows):
    root.sql("CREATE TABLE default.big (id BIGINT PRIMARY KEY, g INT, body TEXT) WITH (TYPE = 'SHARED')")
    begin = time.perf_counter()
    fill(root, "big", rows)
    loaded = time.perf_counter()
    flush(root, "default.big")
    print("%d rows: inserted in %.1f s, flushed in %.1f s, peak %d MiB" % (rows, loaded - begin, time.perf_counter() - loaded, peak(server)))
    before = server.memory()[0]
    print("  COUNT(DISTINCT body): %.0f ms" % median(lambda: root.rows("SELECT COUNT(DISTINCT body) FROM big"), 1))
    root.connection.close()
    root.connection = None
    time.sleep(70)
    print("  RSS before %.1f MiB, 70 s later %.1f MiB" % (before / 1024, server.memory()[0] / 1024))


def peak(server):
    with open("/proc/%d/status" % server.process.pid) as f:
        return int([line for line in f if line.startswith("VmHWM")][0].split()[1]) // 1024


def points(root):
    root.sql("CREATE TABLE default.parts (id BIGINT PRIMARY KEY, g INT, body TEXT) WITH (TYPE = 'SHARED')")
    for part in range(100):
        fill(root, "parts", 5000, part * 5000)
        flush(root, "default.parts")
    chance = random.Random(1)
    root.rows("SELECT body FROM parts WHERE id = 1")
    for what, key in (("a cold key of 100 segments", lambda: chance.randrange(500000)), ("a key that does not exist", lambda: chance.randrange(10 ** 6, 10 ** 9))):
        print("  %-34s %.2f ms" % (what, median(lambda k=key: root.rows("SELECT body FROM parts WHERE id = %d" % k()), 300)), flush=True)


def users(server, root, rows, count):
    root.sql("CREATE TABLE default.chat (id BIGINT PRIMARY KEY, g INT, body TEXT) WITH (TYPE = 'USER')")
    root.sql("CREATE TABLE default.hot (id BIGINT PRIMARY KEY, g INT, body TEXT) WITH (TYPE = 'SHARED')")
    fill(root, "hot", 1000)
    for i in range(count):
        values = ", ".join("(%d, %d, 'a message of somebody, number %d')" % (k, k % 100, k) for k in range(rows // count))
        root.sql("EXECUTE AS USER 'u%d' (INSERT INTO default.chat (id, g, body) VALUES %s)" % (i, values))

    def read(stop, out):
        reader = root.clone()
        due = time.perf_counter()
        while not stop():
            due += 0.001
            time.sleep(max(0, due - time.perf_counter()))
            begin = time.perf_counter()
            reader.rows("SELECT body FROM hot WHERE id = %d" % random.randrange(1000))
            out.append(time.perf_counter() - begin)

    def p99(values):
        return sorted(values)[len(values) * 99 // 100] * 1000

    quiet, busy = [], []
    end = time.perf_counter() + 10
    read(lambda: time.perf_counter() > end, quiet)
    done = threading.Event()
    thread = threading.Thread(target=read, args=(done.is_set, busy))
    thread.start()
    begin = time.perf_counter()
    message = flush(root, "default.chat")
    taken = time.perf_counter() - begin
    done.set()
    thread.join()
    print("  %s in %.1f s (limit 120), peak %d MiB (limit 96)" % (message, taken, peak(server)))
    print("  point reads, 99th percentile: %.2f ms, meanwhile %.2f ms = %.1f times (limit 5)" % (p99(quiet), p99(busy), p99(busy) / p99(quiet)))


def main():
    options = argparse.ArgumentParser()
    options.add_argument("--rows", type=int, default=1000000)
    options.add_argument("--users", type=int, default=10000)
    options.add_argument("--parts", default="scan,point,users")
    args = options.parse_args()
    for part in args.parts.split(","):
        with Server(extra=CONFIG) as server:
            root = server.login()
            if part == "scan":
                scans(server, root, args.rows)
            elif part == "point":
                points(root)
            else:
                users(server, root, args.rows, args.users)


if __name__ == "__main__":
    main()
