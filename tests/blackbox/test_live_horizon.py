"""What subscribers learn of rows that were removed in the background."""
import re
import unittest

from clusters import until
from kalamdb import Live, Server, settable_clock


class LiveHorizon(unittest.TestCase):
    def setUp(self):
        self.server = Server()
        self.set_clock = settable_clock(self.server)
        self.enterContext(self.server)
        self.root = self.server.login()
        self.live = Live(self.server, self.root.token)
        self.addCleanup(self.live.close)

    def run_jobs_at(self, seconds_ahead):
        self.set_clock(seconds_ahead)
        self.root.sql("CREATE TABLE wakes_the_jobs (id INT); DROP TABLE wakes_the_jobs")

    def stored(self, table):
        """How many rows a scan passes, hidden ones too."""
        plan = str(self.root.rows("EXPLAIN ANALYZE SELECT id FROM %s WHERE id + 0 < 0" % table))
        return int(re.search(r"Rows looked at: (\d+)", plan)[1])

    def is_told_to_reload(self, table, position):
        s = self.live.subscribe("SELECT id FROM default.%s" % table, {"from": position})
        self.root.sql("INSERT INTO %s (id) VALUES (1000)" % table)
        return s.next().get("code") == "RESUME_TOO_OLD"

    def test_a_resume_learns_of_events_that_were_evicted_before_their_time(self):
        self.root.sql("CREATE STREAM TABLE s (id INT, body TEXT) WITH (TTL_SECONDS = 3600, MAX_STREAM_SIZE_BYTES = 20000); INSERT INTO s (id) VALUES (0)")
        first = self.root.value("SELECT _seq FROM s")
        self.root.sql("INSERT INTO s SELECT i, repeat('x', 1000) FROM generate_series(1, 100) g(i)")
        self.run_jobs_at(100)
        until(lambda: self.stored("s") < 30, "events are evicted")
        self.assertTrue(self.is_told_to_reload("s", first))
        self.assertFalse(self.is_told_to_reload("s", self.root.value("SELECT min(_seq) FROM s")))

    def test_events_expire_after_the_clock_was_ahead_and_no_resume_misses_them(self):
        self.root.sql("CREATE STREAM TABLE s (id INT) WITH (TTL_SECONDS = 1); INSERT INTO s VALUES (0)")
        self.run_jobs_at(600)
        until(lambda: self.stored("s") == 0, "the eviction has moved _seq ahead")
        self.set_clock(0)
        self.root.sql("INSERT INTO s VALUES (1), (2)")
        first = self.root.value("SELECT min(_seq) FROM s")
        self.run_jobs_at(100)
        until(lambda: self.stored("s") == 0, "the later events are evicted")
        self.assertFalse(self.is_told_to_reload("s", first))

    def test_the_position_of_a_fresh_snapshot_is_good_after_a_purge(self):
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY) WITH (DELETED_RETENTION_HOURS = 0); INSERT INTO t VALUES (1), (2); DELETE FROM t WHERE id = 2")
        self.run_jobs_at(100)
        until(lambda: self.root.rows("SELECT 1 FROM system.jobs WHERE job_type = 'retention' AND status = 'completed'"), "the tombstone is purged")
        self.assertFalse(self.is_told_to_reload("t", self.live.subscribe("SELECT id FROM default.t").last_seq))


if __name__ == "__main__":
    unittest.main()
