#!/usr/bin/env python3
"""What each option of the build costs: the size of the program without symbols, and its memory at rest. It builds what is missing.

  bench/builds.py     prints the table for docs/operations.md
"""
import os
import subprocess
import tempfile
import time

from harness import ROOT, Server, mib, table

IDLE_SECONDS = 30
PRESETS = {"release": "", "without-analytics": "`KDB_ANALYTICS=OFF`", "without-live": "`KDB_LIVE=OFF`", "minimal": "both, and `-Os`"}


def stripped_mib(program):
    with tempfile.NamedTemporaryFile() as stripped:
        subprocess.run(["strip", "-o", stripped.name, program], check=True)
        return os.path.getsize(stripped.name) / 2**20


def main():
    for preset in PRESETS:
        subprocess.run([os.path.join(ROOT, "scripts", "build.sh"), preset, "kalamdb-server"], check=True)
    servers = {preset: Server(os.path.join(ROOT, "build", preset)) for preset in PRESETS}
    try:
        time.sleep(IDLE_SECONDS)
        print(table(["preset", "options", "program", "RSS at rest", "of it anonymous"], [
            ["`%s`" % preset, PRESETS[preset], "%.1f MiB" % stripped_mib(os.path.join(server.binaries, "kalamdb-server")),
             mib(server.memory()[0]), "%.2f MiB" % (server.memory()[1] / 1024)] for preset, server in servers.items()]))
    finally:
        for server in servers.values():
            server.stop()


if __name__ == "__main__":
    main()
