#!/usr/bin/env python3
"""SQLAlchemy's suite for dialects, with its own dialect of PostgreSQL, against this server. It takes some minutes.

  run.py [options of pytest]     Last line: N passed, N failed.

A case may fail where docs/postgres.md names it as refused.
"""
import collections
import fnmatch
import os
import re
import subprocess
import sys
import xml.etree.ElementTree

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(os.path.dirname(HERE), "blackbox"))

from kalamdb import ROOT  # noqa: E402
from pgwire import PgServer  # noqa: E402

REPORT = os.path.join(ROOT, "build", "sqlalchemy.xml")


def refused():
    """Patterns of the names of cases."""
    with open(os.path.join(ROOT, "docs", "postgres.md")) as f:
        return re.findall(r"`([\w*]+\.[\w*]+)`", f.read().partition("## SQLAlchemy")[2])


def main():
    with PgServer() as server:
        server.login().sql("CREATE NAMESPACE test_schema; CREATE NAMESPACE test_schema_2")
        subprocess.run([sys.executable, "-m", "pytest", "-q", "--tb=no", "-rN", "-p", "no:cacheprovider", "--junitxml", REPORT,
                        "--dburi", server.url().replace(":", "+psycopg:", 1), *sys.argv[1:]],
                       cwd=HERE, env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)})
    counts, patterns = collections.Counter(), refused()
    for case in xml.etree.ElementTree.parse(REPORT).iter("testcase"):
        name = "%s.%s" % (case.get("classname").partition(".")[2].partition("_")[0], case.get("name").partition("[")[0])
        outcome = ("passed" if len(case) == 0 else "skipped" if case[0].tag == "skipped" else
                   "refused" if any(fnmatch.fnmatch(name, pattern) for pattern in patterns) else "failed")
        counts[outcome] += 1
        if outcome == "failed":
            print("FAIL - %s: %s" % (name, " ".join(case[0].get("message").split())[:400]))
    print("%(refused)d refused, %(skipped)d skipped by the suite\n%(passed)d passed, %(failed)d failed" % counts)
    return 1 if counts["failed"] or not counts["passed"] else 0


if __name__ == "__main__":
    sys.exit(main())
