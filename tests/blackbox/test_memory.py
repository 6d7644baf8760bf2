"""What the server takes of memory, in short forms of the loads that docs/benchmarks.md has: each test prints its figure."""
import contextlib
import glob
import http.client
import json
import time
import unittest

import pypi  # noqa: F401 (installs what follows)
import psycopg2
from clusters import Cluster
from kalamdb import GENEROUS, PASSWORD, Server, free_port, sized
from wsloop import Loop, Socket, raise_file_limit

WAITS = True
MIB = 1 << 20
ROWS = sized(200_000, 1_000_000)
DISCONNECTS = TABLES = 10_000
WITH_POSTGRES = "[postgres]\nport = %d\n"
# Every I/O thread has a stack, and their number follows the machine.
ONE_LOOP = {"KALAMDB_SERVER_WORKERS": "1"}


def status(server, *names):
    """Figures of /proc/PID/status in MiB."""
    with open("/proc/%d/status" % server.process.pid) as f:
        found = dict(line.split(":", 1) for line in f)
    return [int(found[name].split()[0]) / 1024 for name in names]


def anonymous(server):
    return sum(status(server, "RssAnon", "VmSwap"))


def settled(server, most, figure="RssAnon", seconds=60):
    """A figure once it is below `most` twice in a row, or after so many seconds. One low reading can be a dip between two steps of work."""
    until, last = time.monotonic() + seconds, status(server, figure)[0]
    while True:
        time.sleep(0.5)
        before, last = last, status(server, figure)[0]
        if max(before, last) <= most or time.monotonic() >= until:
            return last


def wakeups(server):
    count = 0
    for path in glob.glob("/proc/%d/task/*/status" % server.process.pid):
        with open(path) as f:
            count += sum(int(line.split()[1]) for line in f if line.startswith("voluntary_ctxt_switches"))
    return count


def fill(client, rows, table="m.rows"):
    for first in range(0, rows, 1000):
        client.sql("INSERT INTO %s (id, room, body) VALUES " % table +
                   ", ".join("(%d, 'room-%d', 'a message of ordinary length, number %d')" % (i, i % 31, i) for i in range(first, first + 1000)))


class Subscriber:
    """One connection with one subscription."""

    def __init__(self, loop, port, token):
        self.ready = False
        self.socket = Socket(loop, port, token, self)

    def on_open(self):
        self.socket.send({"type": "subscribe", "subscription": {"id": "s", "sql": "SELECT * FROM m.silent WHERE room = 'room-1'"}})

    def on_message(self, message):
        self.ready |= message["type"] == "subscription_ack"

    def on_closed(self, _):
        pass


class MemoryTest(unittest.TestCase):
    def start(self, extra="", top=""):
        server = Server(GENEROUS + extra, top=top)
        self.addCleanup(server.__exit__)
        server.start()
        root = server.login()
        root.sql("CREATE NAMESPACE m")
        root.sql("CREATE TABLE m.rows (id BIGINT PRIMARY KEY, room TEXT, body TEXT) WITH (TYPE = 'SHARED')")
        return server, root

    def subscribe(self, server, root, count):
        root.sql("CREATE TABLE IF NOT EXISTS m.silent (id BIGINT PRIMARY KEY, room TEXT, body TEXT) WITH (TYPE = 'SHARED')")
        raise_file_limit(DISCONNECTS + 500)  # no test has more sockets
        loop, subscribers = Loop(), []
        for _ in range(count):
            subscribers.append(Subscriber(loop, server.port, root.token))
            self.addCleanup(subscribers[-1].socket.socket.close)
            loop.until(lambda: subscribers[-1].ready, 60, "the subscription")
        return subscribers

    def say(self, what, figure, most):
        print("       %s: %.2f MiB (at most %.1f)" % (what, figure, most))
        self.assertLessEqual(figure, most, what)


class TestMemory(MemoryTest):
    def test_a_fresh_server(self):
        with Server(GENEROUS + WITH_POSTGRES % free_port(), env=ONE_LOOP) as server:
            self.say("anonymous memory when fresh", settled(server, 1.7), 1.7)
            self.say("resident", settled(server, 4, "VmRSS"), 4)
            # The timer of RocksDB would wake a thread every ten seconds. The first period may hold the last quiet step.
            counts = [wakeups(server)]
            while len(counts) < 4 and len(set(counts)) == len(counts):
                time.sleep(11)
                counts.append(wakeups(server))
            self.assertEqual(counts[-1] - counts[-2], 0, "wake-ups in 11 seconds")

    def test_empty_tables(self):
        server, root = self.start()
        settled(server, 6, "VmRSS")
        before = status(server, "RssAnon")[0]
        for first in range(0, TABLES, 250):
            root.sql("; ".join("CREATE TABLE m.t%d (id BIGINT PRIMARY KEY, body TEXT) WITH (TYPE = 'USER')" % i for i in range(first, first + 250)))
        self.say("more at rest with %d empty tables" % TABLES, settled(server, before + 1) - before, 1)

    def test_at_rest_after_work(self):
        server, root = self.start()
        resident = settled(server, 4, "VmRSS")
        self.say("resident at rest", resident, 4)
        self.say("of it anonymous", status(server, "RssAnon")[0], 1.9)
        before = status(server, "RssAnon")[0]
        fill(root, ROWS)
        peak = status(server, "VmHWM")[0]
        self.say("peak of %d inserted rows" % ROWS, peak, 32)
        root.sql("SELECT room, COUNT(*) FROM m.rows GROUP BY room")
        root.sql("STORAGE FLUSH TABLE m.rows")
        for subscriber in self.subscribe(server, root, DISCONNECTS):
            subscriber.socket.abort()
        self.say("more anonymous memory at rest after inserts, analytics, flush and disconnects", settled(server, before + 2) - before, 2)
        self.say("more resident", settled(server, resident + 2, "VmRSS") - resident, 2)

    def test_the_nodes_of_a_cluster_at_rest_after_work(self):
        with Cluster(3) as cluster:
            root = cluster.leader().login()
            root.sql("CREATE NAMESPACE m; CREATE TABLE m.rows (id BIGINT PRIMARY KEY, room TEXT, body TEXT) WITH (TYPE = 'SHARED')")
            fill(root, 50_000)
            self.say("anonymous memory of a node at rest after inserts", max(settled(node, 4.5) for node in cluster.nodes), 4.5)

    def test_a_slow_client_reads_a_large_answer(self):
        server, root = self.start()
        fill(root, ROWS)
        time.sleep(1)
        before = anonymous(server)
        connection = http.client.HTTPConnection("127.0.0.1", server.port)
        self.addCleanup(connection.close)
        connection.request("POST", "/v1/api/sql", json.dumps({"sql": "SELECT * FROM m.rows"}),
                           {"Authorization": "Bearer " + root.token, "Content-Type": "application/json"})
        answer, pieces, most = connection.getresponse(), [], 0
        while piece := answer.read(50_000):  # 5 MB a second: far less than the server makes
            pieces.append(piece)
            most = max(most, anonymous(server) - before)
            time.sleep(0.01)
        self.assertEqual(len(json.loads(b"".join(pieces))["results"][0]["rows"]), ROWS)
        self.say("more for a slow client of %d rows" % ROWS, most, 8)

    def test_rows_that_are_read_by_key_are_kept_until_the_server_is_quiet(self):
        server, root = self.start()
        fill(root, 3000)
        kept = lambda: int(root.value("SELECT bytes FROM system.memory WHERE part = 'key_cache'"))  # noqa: E731
        root.sql("SELECT * FROM m.rows WHERE id IN (%s)" % ", ".join(map(str, range(100))))
        self.assertEqual(kept(), 0)
        for i in range(3000):
            root.sql("SELECT body FROM m.rows WHERE id = $1", [i])
        self.assertGreater(kept(), 3000 * 100)
        self.assertLess(kept(), 3000 * 200)
        settled(server, 6, "VmRSS")
        self.assertEqual(kept(), 0)

    def test_the_report_has_the_sessions_of_postgresql(self):
        port = free_port()
        _, root = self.start(WITH_POSTGRES % port)
        with contextlib.closing(psycopg2.connect(host="127.0.0.1", port=port, user="root", password=PASSWORD, dbname="kalam")) as session:
            kept = lambda: int(root.value("SELECT bytes FROM system.memory WHERE subsystem = 'postgres'"))  # noqa: E731
            before = kept()
            session.cursor().execute("PREPARE p AS SELECT '%s'" % ("x" * 100_000))
            self.assertGreater(kept() - before, 100_000)

    def test_the_report_explains_the_process(self):
        server, root = self.start()
        fill(root, 20000)
        code, _, body = server.request("GET", "/metrics/memory")
        report = json.loads(body)
        self.assertEqual(code, 200)
        self.assertEqual(report["sum"], sum(part["bytes"] for part in report["parts"]))
        self.assertEqual(report["unexplained"], report["process"]["anonymous"] - report["sum"])
        self.assertLess(abs(report["unexplained"]), 6 * MIB)
        rows = {(row[0], row[1]): int(row[2]) for row in root.rows("SELECT subsystem, part, bytes FROM system.memory")}
        self.assertGreater(rows["storage", "memtables"], MIB)
        self.assertGreater(rows["storage", "log"], 50_000)
        self.assertEqual({(of["name"], part["name"]) for of in report["parts"] for part in of["parts"]}, {key for key in rows if key[0] != "process"})
        self.assertEqual(rows["process", "sum"], sum(figure for key, figure in rows.items() if key[0] != "process"))
        self.assertEqual({key[1] for key in rows if key[1].startswith("allocator_")}, {"allocator_" + name for name in report["allocator"]})
        self.assertLessEqual(report["allocator"]["allocated"], report["allocator"]["active"])
        root.sql("CREATE USER 'ann' WITH PASSWORD '%s' ROLE user" % PASSWORD)
        ask = lambda **headers: server.request("GET", "/metrics/memory", headers=headers)[0]  # noqa: E731
        self.assertEqual(ask(Authorization="Bearer " + server.login("ann").token), 403)
        self.assertEqual(ask(Authorization="Bearer " + root.token), 200)
        self.assertEqual(ask(**{"X-Forwarded-For": "10.1.1.1"}), 401)


if __name__ == "__main__":
    unittest.main()
