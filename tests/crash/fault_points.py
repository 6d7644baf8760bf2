#!/usr/bin/env python3
"""Kills the server at every named step of a flush and of a compaction (src/base/fault_point.h), and compares what the next start
has with what it should have. Uses the server of the build for tests. Last line: N passed, N failed.
"""
import concurrent.futures
import http.client
import os
import sys

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
os.environ.setdefault("KALAMDB_BINARIES", os.path.join(ROOT, "build", "fuzz"))
sys.path.insert(0, os.path.join(ROOT, "tests", "blackbox"))
from kalamdb import Server  # noqa: E402
from test_jobs import ended, job_of  # noqa: E402

POINTS = ["flush-written", "flush-synced", "flush-moving", "flush-moving:2", "flush-moving:5", "flush-moved",
          "compact-written", "compact-synced", "compact-committed", "file-deleted"]
TABLES = {"shared": "default.s", "user": "default.u"}


def work(client, verb, table):
    """Until the job has ended, or the server has."""
    begun = client.sql("STORAGE %s TABLE %s" % (verb, table))
    if "Job ID" in begun[0]["message"]:
        done = ended(client, job_of(begun), 120)
        assert done["status"] == "completed", done


def change(client, table, model, step):
    """A few of everything, the same in the model."""
    new = range(step * 200, step * 200 + 200)
    client.sql("INSERT INTO %s (id, v) VALUES %s" % (table, ", ".join("(%d, %d)" % (i, step) for i in new)))
    client.sql("UPDATE %s SET v = v + 100 WHERE id %% 7 = %d" % (table, step % 7))
    client.sql("DELETE FROM %s WHERE id %% 11 = %d" % (table, step % 11))
    model.update({i: step for i in new})
    model.update({i: v + 100 for i, v in model.items() if i % 7 == step % 7})
    for i in [i for i in model if i % 11 == step % 11]:
        del model[i]


def differences(client, table, model):
    found = client.rows("SELECT id, v FROM %s" % table)
    problems = [] if len(found) == len(model) else ["%s has %d rows, not %d" % (table, len(found), len(model))]
    if dict(found) != model:
        problems.append("%s holds other rows" % table)
    if int(client.value("SELECT COUNT(*) FROM %s" % table)) != len(model):
        problems.append("%s counts other rows" % table)
    key = next(iter(model))
    if client.rows("SELECT v FROM %s WHERE id = %d" % (table, key)) != [[model[key]]]:
        problems.append("%s has another row %d" % (table, key))
    return problems


def run(point):
    models = {table: {} for table in TABLES.values()}
    with Server() as server:
        client = server.login()
        for kind, table in TABLES.items():
            client.sql("CREATE TABLE %s (id INT PRIMARY KEY, v INT) WITH (TYPE = '%s')" % (table, kind.upper()))
        for step in range(3):
            for table, model in models.items():
                change(client, table, model, step)
                if step < 2:
                    work(client, "FLUSH", table)
        server.stop()
        server.env["KALAMDB_FAULT"] = point
        client.connection = None
        try:
            server.start()
            for table in models:
                work(client, "FLUSH", table)
                work(client, "COMPACT", table)
            server.process.wait(10)
        except (http.client.HTTPException, OSError, RuntimeError):
            pass  # it has ended, perhaps while it started: a job that the stop interrupted goes on then
        if server.process.wait(30) != -9:
            return ["the server did not reach it"]
        server.process.stderr.close()
        del server.env["KALAMDB_FAULT"]
        server.start()
        client.connection = None
        problems = []
        for step in (3, 4):
            for table, model in models.items():
                problems += differences(client, table, model)
                change(client, table, model, step)
                work(client, "FLUSH", table)
                work(client, "COMPACT", table)
                problems += differences(client, table, model)
        return problems


def main():
    passed = failed = 0
    for point, problems in zip(POINTS, concurrent.futures.ThreadPoolExecutor(2).map(run, POINTS)):
        print("%s - %s%s" % ("FAIL" if problems else "ok  ", point, ": " + "; ".join(problems[:5]) if problems else ""), flush=True)
        passed, failed = passed + (not problems), failed + bool(problems)
    print("%d passed, %d failed" % (passed, failed))
    sys.exit(failed != 0)


if __name__ == "__main__":
    main()
