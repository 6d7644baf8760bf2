#!/usr/bin/env python3
"""A queue of jobs that is written, then read in order and deleted, 1 000 at a time: what the next job costs to find.

  bench/work_queue.py [--jobs N]

For a SHARED and a USER table: milliseconds of `SELECT ... ORDER BY id LIMIT 1` before the first job was deleted and
behind the last one, each the median of 21, and the slowest that was asked between two deletions; what it takes to add a column to all
of them. Then how large the data
directory still is, compared with the one of an empty server, after the marks of deleted rows went and a quiet minute.
"""
import argparse
import os
import statistics
import time

from harness import Server, mib, thousands

BATCH = 1000
PURGE_SECONDS = 180  # marks are kept for a minute, the job that removes them runs each minute, and then comes the quiet one


def milliseconds(server, sql):
    begin = time.perf_counter()
    server.sql(sql)
    return (time.perf_counter() - begin) * 1000


def size_of(folder):
    return sum(os.path.getsize(os.path.join(path, name)) for path, _, names in os.walk(folder) for name in names) // 1024


def run(server, kind, jobs):
    table = "queue." + kind.lower()
    next_job = "SELECT id, body FROM %s ORDER BY id LIMIT 1" % table
    server.sql("CREATE TABLE %s (id BIGINT PRIMARY KEY, body TEXT) "
               "WITH (TYPE = '%s', DELETED_RETENTION_HOURS = 0)" % (table, kind))
    for first in range(0, jobs, BATCH):
        server.sql("INSERT INTO %s (id, body) VALUES %s" % (
            table, ", ".join("(%d, 'what has to be done in job %d')" % (i, i) for i in range(first, first + BATCH))))
    altered = [milliseconds(server, "ALTER TABLE %s ADD COLUMN c%d INT DEFAULT 0" % (table, i)) for i in range(7)]
    print("%s, %s rows: ADD COLUMN %.2f ms, the median of 7; at most %.2f ms" % (
        kind, thousands(jobs), statistics.median(altered), max(altered)), flush=True)
    before = statistics.median(milliseconds(server, next_job) for _ in range(21))
    between = []
    while True:
        rows = server.sql("SELECT id FROM %s ORDER BY id LIMIT %d" % (table, BATCH))["results"][0]["rows"]
        if not rows:
            break
        server.sql("DELETE FROM %s WHERE id <= %s" % (table, rows[-1][0]))
        between.append(milliseconds(server, next_job))
    after = statistics.median(milliseconds(server, next_job) for _ in range(21))
    print("%s, %s jobs: first %.2f ms, last %.2f ms (%.1f times); right behind a deletion %.2f ms, the last %.2f ms, "
          "at most %.2f ms" % (kind, thousands(jobs), before, after, after / before, statistics.median(between),
                               between[-1], max(between)), flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--jobs", type=int, default=1_000_000)
    options = parser.parse_args()
    server = Server()
    try:
        server.login()
        server.sql("CREATE NAMESPACE queue")
        data = os.path.join(server.directory, "data")
        empty = size_of(data)
        for kind in ("SHARED", "USER"):
            run(server, kind, options.jobs)
        full = size_of(data)
        time.sleep(PURGE_SECONDS)
        print("data directory: %s behind the last deletion, %s after %d s, %s when it was empty" % (
            mib(full), mib(size_of(data)), PURGE_SECONDS, mib(empty)), flush=True)
    finally:
        server.stop()


if __name__ == "__main__":
    main()
