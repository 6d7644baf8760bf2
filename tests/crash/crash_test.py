#!/usr/bin/env python3
"""Kills the server with SIGKILL again and again under concurrent writes, and compares what is there with what was answered.

  crash_test.py [KILLS] [WRITERS]        default 50 kills, 6 writers

Every writer owns a range of keys, so that it knows what each key must hold. A statement that was answered must be there afterwards;
one that was not answered because of the kill may be there or not, but never half (multi-row statements are checked for that), and
nothing that was answered may be undone. Meanwhile all rows are flushed to segments and these are merged, again and again. Last line: N passed, N failed.
"""
import http.client
import os
import random
import sys
import threading

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "blackbox"))
from kalamdb import Server, SqlError  # noqa: E402
from known_rows import KnownRows  # noqa: E402


class Writer(threading.Thread):
    """Writes its rows until the connection breaks."""

    def __init__(self, rows):
        super().__init__(daemon=True)
        self.rows = rows
        self.answered = 0
        self.problem = None

    def run(self):
        try:
            while True:
                self.rows.step()
                self.answered += 1
        except (http.client.HTTPException, OSError, ValueError):
            pass  # the kill
        except (SqlError, AssertionError) as e:
            self.problem = "unexpected answer: %s" % e


class Keeper(threading.Thread):
    """Flushes and compacts both tables all the time, until the connection breaks."""

    def __init__(self, client):
        super().__init__(daemon=True)
        self.client = client
        self.problem = None

    def run(self):
        try:
            while True:
                for verb in ("FLUSH", "FLUSH", "COMPACT"):
                    for table in ("default.shared_t", "default.user_t"):
                        status, body = self.client.post({"sql": "STORAGE %s TABLE %s" % (verb, table)}, retry=False)
                        # A second one is refused while the first is at work.
                        if status != 200 and "Idempotent conflict" not in str(body):
                            self.problem = "unexpected answer: %s" % body
                            return
        except (http.client.HTTPException, OSError, ValueError):
            pass  # the kill


def main():
    kills = int(sys.argv[1]) if len(sys.argv) > 1 else 50
    count = int(sys.argv[2]) if len(sys.argv) > 2 else 6
    passed, failed = 0, 0
    chooser = random.Random(7)
    with Server() as server:
        root = server.login()
        root.sql("CREATE TABLE default.shared_t (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        root.sql("CREATE TABLE default.user_t (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
        known = [KnownRows(root.clone(), "default.shared_t" if i % 2 else "default.user_t", 1000 * (i + 1), i) for i in range(count)]
        answered = 0
        for kill in range(kills):
            writers = [Writer(rows) for rows in known]
            enough = threading.Event()
            keeper = Keeper(root.clone())
            for w in writers + [keeper]:
                w.start()
            # The moment of the kill is a number of answers, not a time.
            target = sum(w.answered for w in writers) + chooser.randrange(20, 150)
            while sum(w.answered for w in writers) < target and any(w.is_alive() for w in writers):
                enough.wait(0.001)
            server.kill()
            for w in writers + [keeper]:
                w.join()
            answered += sum(w.answered for w in writers)
            server.start()
            for client in [root] + [rows.client for rows in known]:
                client.connection = None
            problems = [w.problem for w in writers + [keeper] if w.problem]
            for table in ("default.shared_t", "default.user_t"):
                rows = root.rows("SELECT id, v, _seq FROM %s" % table)
                keys = [int(r[0]) for r in rows]
                if len(keys) != len(set(keys)) or len({r[2] for r in rows}) != len(rows):
                    problems.append("%s holds a row twice" % table)
                found = {int(r[0]): r[1] for r in rows}
                for mine in known:
                    if mine.table == table:
                        problems += mine.check(found)
            if problems:
                failed += 1
                print("FAIL - kill %d: %s" % (kill, "; ".join(problems[:5])), flush=True)
            else:
                passed += 1
    print("%d statements answered over %d kills" % (answered, kills))
    print("%d passed, %d failed" % (passed, failed))
    return 1 if failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main())
