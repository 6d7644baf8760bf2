"""What idle sessions of PostgreSQL's wire cost."""
import os
import subprocess
import sys
import tempfile
import unittest

from kalamdb import PASSWORD
from pgwire import PgServer, Wire
from test_memory import settled
from tlsproxy import Authority
from wsloop import raise_file_limit

WAITS = True


def at_rest(server):
    """KiB of anonymous memory after the quiet step, which frees what logins wrote and unmaps the program."""
    assert settled(server, 5, "RssFile") <= 5, "the server does not come to rest"
    return server.memory()[1]


def idle_sessions(server, count):
    """KiB of anonymous memory that so many sessions add."""
    raise_file_limit(2 * count + 4000)
    server.login().sql("CREATE USER pool WITH PASSWORD '%s' ROLE service" % PASSWORD)
    sessions = [Wire(server, "pool") for _ in range(20)]  # the first ones start threads
    before = at_rest(server)
    sessions += [Wire(server, "pool") for _ in range(count)]
    added = at_rest(server) - before
    for session in sessions:
        session.close()
    return added


class TestIdleSessions(unittest.TestCase):
    def check(self, server, count, most_kib):
        each = idle_sessions(server, count) / count
        print("       each of %d sessions: %.2f KiB (at most %d)" % (count, each, most_kib))
        self.assertLessEqual(each, most_kib)

    def test_in_the_clear(self):
        with PgServer(tls=None) as server:
            self.check(server, 5000, 1)

    def test_with_tls(self):
        # The keys of a connection are as large as its client wants them. OpenSSL's own preferences are those of most clients, and it
        # reads those of the machine when a process starts.
        if os.environ.get("OPENSSL_CONF") != os.devnull:
            subprocess.run([sys.executable, "-B", __file__, "-q", "-k", "with_tls"], env={**os.environ, "OPENSSL_CONF": os.devnull}, check=True)
            return
        with tempfile.TemporaryDirectory() as directory:
            authority = Authority(directory, "authority")
            with PgServer(tls=(*authority.issue("server", "IP:127.0.0.1"), authority.file)) as server:
                self.check(server, 2000, 15)


if __name__ == "__main__":
    unittest.main()
