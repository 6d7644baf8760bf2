#!/usr/bin/env python3
"""Asks PostgreSQL and both engines of a KalamDB server the same, and reports where the answers differ.

  run.py                         what ./test runs: a minute
  run.py --long [--seed N]       20 000 expressions, 20 000 queries, 10 000 sequences of changes
  run.py --seed N --case K       one case again, as the output names it
  run.py --rows cold             with all rows in Parquet; or hot, or mixed. Without it one worker has hot rows, one mixed

Last line: N passed, N failed. What differs on purpose is listed in docs/sql.md.
"""
import argparse
import collections
import multiprocessing
import os
import re
import signal
import sys
import time
import traceback

sys.path.insert(1, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "blackbox"))

import differences  # noqa: E402
import queries  # noqa: E402
import shapes  # noqa: E402
from judge import Judge  # noqa: E402
from kalamdb import GENEROUS, JUNK_MEMORY  # noqa: E402
from pgwire import PgServer  # noqa: E402
from postgres import Postgres  # noqa: E402

WORKERS = 2
TOGETHER = 25
SHORT = {"e": 3000, "q": 3000, "d": 800}
LONG = {"e": 20000, "q": 20000, "d": 10000}
SHORT_SECONDS = 45
# Of all cases. More than that is no exception any longer.
EXCUSED_AT_MOST = 0.02
# Both workers ask for texts of some MiB at once; PostgreSQL has memory for them.
SETTINGS = """
[datafusion]
query_parallelism = 1
memory_limit = 1000000000

[execution]
memory_limit = 1000000000

[storage.rocksdb]
sync_writes = false
"""


def work(judge_of, seed, deadline, jobs, results):
    """A worker: takes groups of cases until there is none, or no time."""
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    try:
        judge = judge_of()
        while (job := jobs.get()) is not None:
            if time.time() < deadline:
                kind, numbers = job
                findings = judge.judge(kind, seed, ["%s%d" % (kind, number) for number in numbers])
                results.put((len(numbers), findings))
        results.put(judge.counts)
    except Exception:
        results.put(traceback.format_exc())


def groups(counts):
    """Cases in groups; the kinds take turns, so that any time is enough for some of each."""
    jobs = []
    for kind, count in counts.items():
        for first in range(0, count, TOGETHER):
            jobs.append((first / count, kind, range(first, min(count, first + TOGETHER))))
    return [job[1:] for job in sorted(jobs, key=lambda job: job[0])]


def uncalled(postgres, root):
    """Functions that both have and no shape calls."""
    ours = {row[0] for row in root.rows("SELECT DISTINCT lower(routine_name) FROM information_schema.routines")}
    with postgres.connect().cursor() as cursor:
        cursor.execute("SELECT DISTINCT proname FROM pg_proc")
        theirs = {row[0] for row in cursor.fetchall()}
    text = " ".join([shape.text for shape in shapes.GRAMMAR.shapes] + [call for _, call in queries.AGGREGATES] +
                    [call for _, call in queries.WINDOWS] + queries.TABLE_FUNCTIONS)
    # Their results depend on earlier calls and on the catalog: tests/sql has their cases.
    of_sequences = {"nextval", "setval", "pg_get_serial_sequence"}
    return sorted((ours & theirs) - of_sequences - set(re.findall(r"\w+", text.lower())))


def report(findings, seed):
    """One example for each operator or function that the differing statements have in common, the commonest first."""
    while findings:
        names = collections.Counter(name for finding in findings for name in set(finding.used))
        name = names.most_common(1)[0][0] if names else None
        alike = [finding for finding in findings if name is None or name in finding.used]
        example = min(alike, key=lambda finding: len(finding.statement))
        print("FAIL - %s (%d alike, with %s)\n  again: tests/postgres/run.py --seed %d --case %s" % (
            example, len(alike), name, seed, example.case), flush=True)
        findings = [finding for finding in findings if finding not in alike]


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--case", help="one case, such as q17")
    parser.add_argument("--long", action="store_true")
    parser.add_argument("--seconds", type=int, help="no new cases after so many")
    parser.add_argument("--rows", choices=["hot", "cold", "mixed"], help="where the rows are")
    parser.add_argument("--only", default="eqd", help="kinds of cases: e, q, d")
    options = parser.parse_args()
    # SIGTERM ends the servers too.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))

    counts = {kind: count for kind, count in (LONG if options.long else SHORT).items() if kind in options.only}
    jobs = [(options.case[0], [int(options.case[1:])])] if options.case else groups(counts)
    seconds = options.seconds or (3600 if options.long or options.case else SHORT_SECONDS)
    excuses = differences.read()
    asked = failed = 0
    findings = []
    seen = collections.Counter()

    with Postgres() as postgres, PgServer(extra=GENEROUS + SETTINGS, env=JUNK_MEMORY) as server:
        root = server.login()
        with postgres.connect().cursor() as cursor:
            cursor.execute("CREATE EXTENSION fuzzystrmatch")
        forgotten = [] if options.case else uncalled(postgres, root)
        if forgotten:
            failed += 1
            print("FAIL - no shape calls " + ", ".join(forgotten))
        context = multiprocessing.get_context("fork")  # the workers inherit both servers
        waiting, results = context.Queue(), context.Queue()
        waiting.cancel_join_thread()  # after SIGTERM nobody reads the rest
        began = time.time()
        workers = 1 if options.case else WORKERS
        for number in range(workers):
            context.Process(target=work, daemon=True, args=(
                lambda client=root.clone(), schema="judged%d" % number, rows=options.rows or ["hot", "mixed"][number % 2]:
                Judge(postgres, client, schema, rows),
                options.seed, began + seconds, waiting, results)).start()
        for job in jobs + [None] * workers:  # only now: this starts a thread, and a process with threads should not fork
            waiting.put(job)
        while workers:
            result = results.get()
            if isinstance(result, tuple):
                asked += result[0]
                for finding in result[1]:
                    if not differences.excuse(excuses, finding):
                        findings.append(finding)
                continue
            workers -= 1
            if isinstance(result, str):
                failed += 1
                print("FAIL - a worker ended\n" + result, flush=True)
            else:
                seen.update(result)

    report(findings, options.seed)
    # Both engines may differ in one case.
    failed += len({finding.case for finding in findings})
    print("%d cases in %.0f s; %s" % (asked, time.time() - began, ", ".join("%s: %d" % item for item in seen.items())))
    for difference in excuses:
        if difference.excused or options.long:
            print("%s: %s" % (difference, "excused %d" % len(difference.excused) if difference.excused
                              else "never seen, is it still so?"))
    excused = set().union(*(difference.excused for difference in excuses))
    if asked >= 1000 and len(excused) > EXCUSED_AT_MOST * asked:
        failed += 1
        print("FAIL - %d of %d cases are excused" % (len(excused), asked))
    print("%d passed, %d failed" % (max(0, asked - failed), failed))
    return 1 if failed or not asked else 0


if __name__ == "__main__":
    sys.exit(main())
