"""One account's backlog of writes does not stand before the write of another."""
import re
import unittest
from concurrent.futures import ThreadPoolExecutor

from clusters import until
from hung_store import hung_stores
from kalamdb import PASSWORD, Server

BACKLOG, BYTES = 40, 60_000
INSERT = "INSERT INTO t (id, v) VALUES ($1, $2)"


class CommitTurns(unittest.TestCase):
    def test_a_write_overtakes_the_backlog_of_another_account(self):
        with Server() as server, ThreadPoolExecutor(BACKLOG + 1) as pool:
            root = server.login()
            root.sql("CREATE SHARED TABLE t (id INT PRIMARY KEY, v TEXT)")
            for name in ("ann", "bob"):
                root.sql("CREATE USER '%s' WITH PASSWORD '%s' ROLE service" % (name, PASSWORD))
            ann, bob = server.login("ann"), server.login("bob")

            def queued():
                return int(re.search(r"^kalamdb_write_queue_bytes (\d+)", server.request("GET", "/metrics")[2].decode(), re.M)[1])
            with hung_stores([server], lambda: root.clone().sql(INSERT, [-1, ""])):
                writes = [pool.submit(ann.clone().sql, INSERT, [i, "x" * BYTES]) for i in range(BACKLOG)]
                until(lambda: queued() > BACKLOG * BYTES, "the backlog waits")
                writes.append(pool.submit(bob.sql, INSERT, [BACKLOG, "x" * BYTES]))
                until(lambda: queued() > (BACKLOG + 1) * BYTES, "the other write waits")
            for write in writes:
                write.result()
            self.assertLess(root.rows("SELECT id FROM t ORDER BY _seq").index([BACKLOG]), 10)
