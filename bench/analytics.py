#!/usr/bin/env python3
"""Aggregates over rows in RocksDB (hot), in Parquet (cold) and in both, beside DuckDB alone on the same files.

  bench/analytics.py [--rounds N] [--quick] [--print]     writes docs/benchmarks-analytics.md

DuckDB itself is asked in this process, through the same library that the server uses: others are compiled differently, which
alone makes up to a fifth.
"""
import ctypes
import datetime
import glob
import os
import statistics

from harness import BINARIES, ROOT, commit, options, save, table, thousands
from history import CONFIG, Server, fill, flush, median

QUERIES = ["SELECT g, COUNT(*), SUM(id) FROM {t} GROUP BY g ORDER BY g", "SELECT SUM(id) FROM {t}"]


class DuckDb:
    """The library without a server, with the server's threads and memory."""

    def __init__(self):
        self.library = ctypes.CDLL(os.path.join(BINARIES, "libduckdb.so"))
        config, database, self.connection, error = ctypes.c_void_p(), ctypes.c_void_p(), ctypes.c_void_p(), ctypes.c_char_p()
        self.library.duckdb_create_config(ctypes.byref(config))
        for name, value in ((b"threads", b"2"), (b"memory_limit", b"112MiB")):
            self.library.duckdb_set_config(config, name, value)
        assert self.library.duckdb_open_ext(None, ctypes.byref(database), config, ctypes.byref(error)) == 0, error.value
        assert self.library.duckdb_connect(database, ctypes.byref(self.connection)) == 0

    def run(self, sql):
        result = ctypes.create_string_buffer(64)  # a duckdb_result has 48 bytes
        assert self.library.duckdb_query(self.connection, sql.encode(), result) == 0, sql
        self.library.duckdb_destroy_result(result)


def compare(root, duckdb, files, rounds):
    """For each query: its time, and the median of its ratios to DuckDB's."""
    cells = []
    for query in QUERIES:
        # In turns: the machine is not equally fast all the time.
        pairs = [(median(lambda q=query: root.rows(q.format(t="big")), 1), median(lambda q=query: duckdb.run(q.format(t=files)), 1))
                 for _ in range(rounds)]
        cells.append("%.1f ms (%.2f ×)" % (statistics.median(ours for ours, _ in pairs), statistics.median(a / b for a, b in pairs)))
    return cells


def measure(server, rows, rounds):
    root = server.login()
    root.sql("CREATE TABLE default.big (id BIGINT PRIMARY KEY, g INT, body TEXT) WITH (TYPE = 'SHARED')")
    fill(root, "big", rows)
    lines = [["all hot", *("%.1f ms" % median(lambda q=query: root.rows(q.format(t="big")), rounds) for query in QUERIES)]]
    flush(root, "default.big")
    files = "read_parquet(%r)" % sorted(glob.glob(server.directory + "/data/storage/default/big/*/*.parquet"))
    duckdb = DuckDb()
    lines.append(["all cold", *compare(root, duckdb, files, rounds)])
    fill(root, "big", 10000, rows)
    lines.append(["cold, and 10 000 hot", *compare(root, duckdb, files, rounds)])
    flush(root, "default.big")
    root.sql("UPDATE big SET g = g + 1 WHERE id % 1000 = 0")
    flush(root, "default.big")
    lines.append(["cold, one in a thousand superseded", *compare(root, duckdb, files, rounds)])
    return lines


def main():
    given = options(__doc__, rounds=31)
    rows = 100_000 if given.quick else 1_000_000
    with Server(extra=CONFIG) as server:
        lines = measure(server, rows, given.rounds)
    text = ("# Analytics over hot and cold rows\n\n`bench/analytics.py`, %s, commit %s, %d cores. %s rows; medians of %d rounds. In brackets: the "
            "multiple of the time\nthat DuckDB alone takes for the cold rows' files, in alternating pairs.\n\n%s\n" % (
                datetime.date.today(), commit(), os.cpu_count(), thousands(rows), given.rounds,
                table(["rows", *("`%s`" % query.format(t="t") for query in QUERIES)], lines)))
    print(text)
    if not given.only_print:
        save({os.path.join(ROOT, "docs", "benchmarks-analytics.md"): text})


if __name__ == "__main__":
    main()
