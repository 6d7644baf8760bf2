#!/usr/bin/env python3
"""A dashboard of this machine: a program writes figures, and everybody who may see them sees them change.

  feed.py --password PASSWORD_OF_ROOT

Then log in on the page that it names with any account of the server. The table is SHARED and public: users read and follow it, only the
program writes.
"""
import os
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from backend import Refused, beside, connect, serve  # noqa: E402

KEPT_SECONDS = 300

db = connect(__doc__)
db.sql("""
  CREATE NAMESPACE IF NOT EXISTS machine;
  CREATE TABLE IF NOT EXISTS machine.load (second BIGINT PRIMARY KEY, busy DOUBLE, memory DOUBLE) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'public')""")


def processor_times():
    with open("/proc/stat") as f:
        times = [int(n) for n in f.readline().split()[1:]]
    return sum(times), times[3] + times[4]  # all, idle


def used_memory():
    with open("/proc/meminfo") as f:
        kib = {name: int(rest.split()[0]) for name, rest in (line.split(":") for line in f)}
    return 100 * (1 - kib["MemAvailable"] / kib["MemTotal"])


def feed():
    before = processor_times()
    while True:
        time.sleep(1)
        now = processor_times()
        busy = 100 * (1 - (now[1] - before[1]) / max(1, now[0] - before[0]))
        before = now
        second = int(time.time())
        try:
            db.sql("INSERT INTO machine.load (second, busy, memory) VALUES ($1, $2, $3) ON CONFLICT (second) DO NOTHING", [second, busy, used_memory()])
            db.sql("DELETE FROM machine.load WHERE second < $1", [second - KEPT_SECONDS])
        except (OSError, Refused) as error:  # the server is busy, or is being restarted
            print(error, flush=True)


beside(feed)
serve(db)
