#!/usr/bin/env python3
"""Runs the queries of SQL scripts while DuckDB's allocator refuses memory. Last line: N passed, N failed (a case is one query).

  failing_allocations.py [--tries N] [--seed N] [parts of file names]

Each try refuses one allocation that is chosen at random, or all from that one on. The query must give its right answer or
fail, and the server must go on. failing_allocator.cc does the refusing.
"""
import argparse
import mmap
import os
import random
import re
import struct
import sys
import tempfile

from run import Script, paths_of

from kalamdb import BINARIES, JUNK_MEMORY, Server

NEVER = 1 << 62
# A query that changes something cannot be repeated.
CHANGES = re.compile(r"nextval|setval|insert|update|delete|begin|create", re.IGNORECASE)
# DuckDB hides some refusals behind another error. That is still no wrong answer, and does not blame the client.
ACCEPTED = re.compile(r"^(400 .*Query memory limit exceeded|50[03] INTERNAL_ERROR)")


class Allocator:
    """The choice that the library reads; see Choice in failing_allocator.cc."""

    LAYOUT = struct.Struct("3q")

    def __init__(self):
        self.file = tempfile.NamedTemporaryFile()
        self.file.truncate(self.LAYOUT.size)
        self.choice = mmap.mmap(self.file.fileno(), self.LAYOUT.size)
        self.env = {"LD_PRELOAD": os.path.join(BINARIES, "tests", "libfailing_allocator.so"), "FAILING_ALLOCATOR_FILE": self.file.name}
        self.refuse(NEVER, NEVER)

    def refuse(self, first, last):
        """Numbers the allocations from 0 again."""
        self.LAYOUT.pack_into(self.choice, 0, 0, first, last)

    def count(self):
        return self.LAYOUT.unpack(self.choice)[0]


def try_query(script, lines, allocator, ranges):
    """Returns how many tries failed for lack of memory, and None or what went wrong."""
    refused = 0
    for first, last in ranges:
        allocator.refuse(first, last)
        problem = script.run(lines)
        if problem is not None and not ACCEPTED.match(problem):
            return refused, "with allocations %d to %d refused: %s" % (first, last, problem)
        refused += problem is not None
    return refused, None


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--tries", type=int, default=8)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("names", nargs="*", default=["analytical_queries", "two_engines"])
    options = parser.parse_args()
    choose = random.Random(options.seed)
    allocator = Allocator()
    passed = failed = refused = 0
    for path in paths_of(options.names):
        for flushed in (False, True):
            # DuckDB goes on counting the blocks that were refused, so each run gets a new server.
            with Server(env={**JUNK_MEMORY, **allocator.env}) as server:
                allocator.refuse(NEVER, NEVER)
                script = Script(path, server, {"root": server.login()}, flushed)
                for number, lines in script.blocks():
                    allocator.refuse(NEVER, NEVER)
                    problem = script.run(lines)
                    count = allocator.count()
                    if problem is None and (count == 0 or not lines[0].startswith("query") or CHANGES.search(" ".join(lines))):
                        continue
                    if problem is None:
                        firsts = choose.sample(range(count), min(count, options.tries))
                        more, problem = try_query(script, lines, allocator, [(n, choose.choice((n, NEVER))) for n in firsts])
                        refused += more
                    passed += problem is None
                    failed += problem is not None
                    if problem is not None:
                        script.report(number, lines, problem)
    print("%d tries failed for lack of memory" % refused)
    failed += refused == 0
    print("%d passed, %d failed" % (passed, failed))
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
