#!/usr/bin/env python3
"""Runs the SQL scripts of this folder against one server. Last line: N passed, N failed (a case is one statement).

Each script runs twice: with its rows in RocksDB, and with all rows flushed to Parquet after each statement.

A script is plain text; blocks are separated by blank lines, `#` starts a comment line. Each script gets a namespace of its own,
which unqualified names mean and {ns} stands for, and a user `alice` and a user `bob` of its own.

  statement ok                      the statement succeeds
  INSERT INTO t VALUES (1)

  statement count 2                 ... and changes two rows
  statement message PART            ... and its message holds the text
  statement error PART OF MESSAGE   it fails, and the message holds the text
  query [sorted]                    rows follow after ----, cells joined by |, NULL as NULL, lists as JSON, new lines as ↵;
  SELECT a, b FROM t                sorted: order does not matter
  ----
  1|x

  hot                               leaves the next block out of the second run: it shows where rows are

  user alice                        who runs what follows: root, alice (role user), bob (role user), service, dba
"""
import glob
import json
import os
import re
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "blackbox"))
from kalamdb import JUNK_MEMORY, Server, SqlError  # noqa: E402


def blocks(path):
    """Yields (line number, lines) of each block."""
    block, start = [], 0
    with open(path) as f:
        for number, line in enumerate(f, 1):
            line = line.rstrip("\n")
            if line.startswith("#"):
                continue
            if line.strip():
                if not block:
                    start = number
                block.append(line)
            elif block:
                yield start, block
                block = []
    if block:
        yield start, block


def cell(v):
    if v is None:
        return "NULL"
    if isinstance(v, bool):
        return "true" if v else "false"
    if isinstance(v, (list, dict)):
        return json.dumps(v, separators=(",", ":"))
    return str(v).replace("\n", "↵")


class Script:
    def __init__(self, path, server, clients, flushed):
        self.path = path
        self.name = os.path.basename(path)[:-4]
        self.ns = ("f_" if flushed else "s_") + self.name
        self.flushed = flushed
        self.server = server
        self.clients = clients
        self.root = root = clients["root"]
        self.client = root
        root.sql("CREATE NAMESPACE " + self.ns)

    def blocks(self):
        """Yields (line number, lines) of the blocks that belong to this run."""
        skip = False
        for number, lines in blocks(self.path):
            if skip or lines == ["hot"]:
                skip = self.flushed and not skip
                continue
            yield number, [line.replace("{ns}", self.ns) for line in lines]

    def report(self, number, lines, problem):
        print("FAIL - %s:%d%s: %s\n  %s" % (self.path, number, " (flushed)" * self.flushed, "\n  ".join(lines[1:])[:500], problem), flush=True)

    def become(self, name):
        if name not in self.clients:
            role = name if name in ("service", "dba") else "user"
            user = "%s_%s" % (self.name, name)
            self.root.sql("CREATE USER '%s' WITH PASSWORD 'pw' ROLE %s" % (user, role))
            self.clients[name] = self.server.login(user, "pw")
        self.client = self.clients[name]

    def flush(self):
        message = self.root.sql("STORAGE FLUSH ALL IN " + self.ns)[0]["message"]
        jobs = re.findall(r"\bFL-[0-9a-f]{12}\b", message)
        deadline = time.monotonic() + 60
        while jobs:
            listed = ",".join("'%s'" % j for j in jobs)
            states = self.root.rows("SELECT status FROM system.jobs WHERE job_id IN (%s) AND finished_at IS NOT NULL" % listed)
            assert all(state == ["completed"] for state in states), states
            assert time.monotonic() < deadline, "flush does not end"
            if len(states) == len(jobs):
                break
            time.sleep(0.002)

    def run(self, lines):
        """None, or what went wrong."""
        problem = self.run_block(lines)
        if self.flushed and lines[0].startswith("statement"):
            self.flush()
        return problem

    def run_block(self, lines):
        words = lines[0].split(None, 2)
        if words[0] == "user":
            self.become(words[1])
            return None
        if words[0] == "statement":
            text = "\n".join(lines[1:])
            try:
                results = self.client.sql(text, ns=self.ns)
            except SqlError as e:
                if words[1] != "error":
                    return str(e)
                if len(words) > 2 and words[2].lower() not in e.message.lower() and words[2] != e.code:
                    return "the error is: " + str(e)
                return None
            if words[1] == "error":
                return "it succeeded"
            if words[1] == "count":
                changed = sum(r["row_count"] for r in results)
                if changed != int(words[2]):
                    return "it changed %d rows" % changed
            if words[1] == "message" and words[2] not in results[0].get("message", ""):
                return "the message is: %s" % results[0].get("message")
            return None
        if words[0] == "query":
            at = lines.index("----")
            want = lines[at + 1:]
            try:
                result = self.client.sql("\n".join(lines[1:at]), ns=self.ns)[-1]
            except SqlError as e:
                return str(e)
            got = ["|".join(cell(c) for c in row) for row in result["rows"]]
            if words[1:] == ["sorted"]:
                got, want = sorted(got), sorted(want)
            if got != want:
                return "got:\n    " + "\n    ".join(got) + "\n  want:\n    " + "\n    ".join(want)
            return None
        return "what is `%s`?" % lines[0]


def paths_of(names):
    """The scripts whose paths hold one of `names`; all without any."""
    paths = sorted(glob.glob(os.path.join(os.path.dirname(os.path.abspath(__file__)), "*.sql")))
    return [path for path in paths if not names or any(name in path for name in names)]


def main():
    passed = failed = 0
    with Server(env=JUNK_MEMORY) as server:
        root = server.login()
        for path in paths_of(sys.argv[1:]):
            clients = {"root": root}
            for flushed in (False, True):
                script = Script(path, server, clients, flushed)
                for number, lines in script.blocks():
                    problem = script.run(lines)
                    if problem is None:
                        passed += lines[0].split()[0] != "user"
                    else:
                        failed += 1
                        script.report(number, lines, problem)
    print("%d passed, %d failed" % (passed, failed))
    return 1 if failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main())
