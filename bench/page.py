#!/usr/bin/env python3
"""The page's first view: milliseconds from the start of the navigation to the frame with the login form, each time from a server that
has answered nothing yet, in a running Chromium that has nothing of it in its cache."""
import json
import os
import statistics
import subprocess
import sys

from harness import ROOT, Server

sys.path.append(os.path.join(ROOT, "tests", "blackbox"))
import npm  # noqa: E402

ROUNDS = 11


def main():
    servers = [Server() for _ in range(ROUNDS)]
    try:
        shown = subprocess.check_output(["node", os.path.join(ROOT, "bench", "page.mjs"), *("http://127.0.0.1:%d/" % s.port for s in servers)],
                                        env={**os.environ, "PACKAGES": npm.install("page")})
    finally:
        for server in servers:
            server.stop()
    times = json.loads(shown)
    print("first view: %.0f ms (%.0f to %.0f)" % (statistics.median(times), min(times), max(times)))


if __name__ == "__main__":
    main()
