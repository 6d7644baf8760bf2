"""A failure that passes is not taken for an answer. Here the parser gets no stack for a deeply nested stored expression."""
import contextlib
import resource
import unittest

from kalamdb import Server

DEEP = "0" + "+0" * 200
NO_STACK = "no thread for a deeply nested statement"


class PassingFailures(unittest.TestCase):
    def restarted_with(self, sql):
        """A server that has compiled none of its stored expressions yet."""
        self.server = self.enterContext(Server())
        self.server.login().sql(sql)
        self.server.stop()
        self.server.start()
        self.root = self.server.login()

    @contextlib.contextmanager
    def without_stack(self):
        pid = self.server.process.pid
        self.root.sql("CREATE NAMESPACE IF NOT EXISTS workers")  # starts a worker
        with open("/proc/%d/statm" % pid) as statm:
            mapped = int(statm.read().split()[0]) * resource.getpagesize()
        limits = resource.prlimit(pid, resource.RLIMIT_AS)
        resource.prlimit(pid, resource.RLIMIT_AS, (mapped + (48 << 20), limits[1]))  # that stack has 64 MiB
        yield
        resource.prlimit(pid, resource.RLIMIT_AS, limits)

    def test_an_index_is_not_broken_for_good(self):
        self.restarted_with("CREATE TABLE t (id INT PRIMARY KEY, n INT); CREATE INDEX ON t ((n + %s))" % DEEP)
        with self.without_stack():
            self.assertIn(NO_STACK, self.root.error("INSERT INTO t VALUES (1, 1)").message)
        self.root.sql("INSERT INTO t VALUES (1, 1)")

    def test_a_table_that_a_policy_reads_is_not_dropped(self):
        self.restarted_with("CREATE NAMESPACE b; CREATE TABLE b.members (id INT PRIMARY KEY); CREATE TABLE docs (id INT PRIMARY KEY);"
                            "CREATE POLICY p ON docs USING (id IN (SELECT id FROM b.members) AND id > %s)" % DEEP)
        with self.without_stack():
            for sql in ("DROP TABLE b.members", "DROP NAMESPACE b CASCADE"):
                self.assertIn(NO_STACK, self.root.error(sql).message)


if __name__ == "__main__":
    unittest.main()
