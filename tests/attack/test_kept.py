"""What an ordinary account makes the server keep: definitions of tables, subscriptions, tickets. Others go on working."""
import contextlib
import glob
import json
import os
import random
import socket
import threading
import time
import unittest

from bystanders import AttackTest, Bystanders
from kalamdb import GENEROUS, PASSWORD, ROOT, Live, Server, SqlError, websocket
from test_memory import anonymous

DEFAULT_BYTES = 16000
COLUMNS = 62
TABLES = 24
# Of definitions that statements looked at once; each is a MiB.
KEPT_MIB = 24
SUBSCRIPTIONS = 100


def discard_input(connection):
    with contextlib.suppress(OSError):
        while connection.recv(1 << 20):
            pass


class TestKept(AttackTest):
    def setUp(self):
        self.server = Server(GENEROUS, bcrypt_cost=12)
        self.addCleanup(self.server.__exit__)
        self.server.start()
        self.root = self.server.login()
        Bystanders.prepare(self.root)
        self.root.sql("CREATE NAMESPACE bag; CREATE USER 'mallory' WITH PASSWORD '%s' ROLE user" % PASSWORD)
        self.mallory = self.server.login("mallory")

    def test_definitions_of_a_mebibyte(self):
        columns = ", ".join("c%d TEXT DEFAULT '%s'" % (i, chr(97 + i % 26) * DEFAULT_BYTES) for i in range(COLUMNS))
        for i in range(TABLES):
            self.mallory.sql("CREATE TABLE bag.t%d (id BIGINT PRIMARY KEY, %s) WITH (TYPE = 'USER')" % (i, columns))
            self.mallory.sql("ALTER TABLE bag.t%d ADD COLUMN late INT" % i)
        before = self.server.memory()[1]
        with Bystanders(self.server) as others:
            for i in range(TABLES):
                self.mallory.sql("SELECT id FROM bag.t%d" % i)
                self.mallory.sql("INSERT INTO bag.t%d (id, c0) VALUES (1, 'x')" % i)
        others.check(self)
        self.assertLess((self.server.memory()[1] - before) / 1024, KEPT_MIB)

    def test_subscriptions_that_are_bound_anew(self):
        self.mallory.sql("CREATE TABLE bag.own (id BIGINT PRIMARY KEY, n INT) WITH (TYPE = 'USER')")
        live = Live(self.server, self.mallory.token)
        self.addCleanup(live.close)
        for i in range(SUBSCRIPTIONS):
            try:
                live.subscribe("SELECT id FROM bag.own WHERE " + " OR ".join("n = %d" % (i * 10000 + k) for k in range(2300)))
            except SqlError:
                break  # as many as it may have
        with Bystanders(self.server) as others:
            deadline = time.monotonic() + 3
            while time.monotonic() < deadline:
                self.mallory.sql("ALTER TABLE bag.own ADD COLUMN z INT; ALTER TABLE bag.own DROP COLUMN z")
        others.check(self)

    def watch_a_table_of_root(self):
        """Returns a function that measures how long its next change takes, in seconds."""
        self.root.sql("CREATE TABLE bag.of_root (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID()) WITH (TYPE = 'SHARED')")
        subscription = self.enterContext(contextlib.closing(Live(self.server, self.root.token))).subscribe("SELECT id FROM bag.of_root")

        def delay():
            begun = time.monotonic()
            self.root.sql("INSERT INTO bag.of_root DEFAULT VALUES")
            subscription.next(120)
            return time.monotonic() - begun
        return delay

    def test_a_table_that_is_altered_again_and_again_delays_no_other_subscriber(self):
        delay = self.watch_a_table_of_root()
        self.mallory.sql("CREATE TABLE bag.own (id BIGINT PRIMARY KEY, n INT, a INT) WITH (TYPE = 'USER')")
        live = self.enterContext(contextlib.closing(Live(self.server, self.mallory.token)))
        for i in range(SUBSCRIPTIONS):
            live.subscribe("SELECT id FROM bag.own WHERE " + " OR ".join("n = %d" % (i * 10000 + k) for k in range(700)))
        self.mallory.sql("ALTER TABLE bag.own RENAME a TO b; ALTER TABLE bag.own RENAME b TO a;" * 100)
        self.assertLess(delay(), 5)
        self.assertTrue(live.closed.wait(30))

    def test_changes_that_are_compressed_for_many_delay_no_other_subscriber(self):
        delay = self.watch_a_table_of_root()
        self.mallory.sql("CREATE TABLE bag.own (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
        for _ in range(10):
            ws = websocket.create_connection("ws://127.0.0.1:%d/v1/ws?compression=gzip" % self.server.port, header=["Authorization: Bearer " + self.mallory.token])
            self.addCleanup(ws.abort)
            ws.recv()
            for i in range(10):
                ws.send(json.dumps({"type": "subscribe", "subscription": {"id": str(i), "sql": "SELECT * FROM bag.own"}}))
                ws.recv()
            threading.Thread(target=discard_input, args=(ws.sock,), daemon=True).start()
        self.mallory.sql("INSERT INTO bag.own SELECT i, $1 FROM generate_series(1, 240) g(i)", ["".join(random.choices("ab", k=60_000))])
        self.assertLess(delay(), 5)

    def test_an_id_that_every_message_would_repeat(self):
        self.mallory.sql("CREATE TABLE bag.own (id BIGINT PRIMARY KEY) WITH (TYPE = 'USER')")
        live = self.enterContext(contextlib.closing(Live(self.server, self.mallory.token)))
        live.subscribe("SELECT id FROM bag.own", sub_id="x" * 256)
        with self.assertRaisesRegex(SqlError, "may have 256 bytes"):
            live.subscribe("SELECT id FROM bag.own", sub_id="x" * 257)

    def test_files_of_the_page_that_nobody_reads(self):
        assets = glob.glob(os.path.join(ROOT, "build", "web", "site", "assets", "*.js"))
        path = "/ui/assets/" + os.path.basename(max(assets, key=os.path.getsize))
        before = anonymous(self.server)
        for _ in range(100):
            client = self.enterContext(socket.socket())
            client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 500)
            client.connect(("127.0.0.1", self.server.port))
            client.sendall(b"GET %s HTTP/1.1\r\nHost: x\r\n\r\n" % path.encode())
            self.assertEqual(client.recv(12), b"HTTP/1.1 200")
        self.assertLess(anonymous(self.server) - before, 10)

    def test_filters_of_many_subscriptions_to_a_public_table(self):
        self.root.sql("CREATE TABLE bag.news (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC')")
        live = Live(self.server, self.mallory.token)
        self.addCleanup(live.close)
        for i in range(SUBSCRIPTIONS):
            last = live.subscribe("SELECT id FROM bag.news WHERE " + " OR ".join("v LIKE '%%%s%d_%d%%'" % ("x" * 20, i, k) for k in range(8)))
        with Bystanders(self.server) as others:
            for i in range(5):
                self.root.sql("INSERT INTO bag.news (id, v) VALUES ($1, $2)", [i, "x" * 50000 + "%d_7" % (SUBSCRIPTIONS - 1)])
                self.assertEqual(last.next(60)["type"], "change")
        others.check(self)

    def test_many_filters_that_are_each_within_their_bound_delay_no_other_subscriber(self):
        self.root.sql("CREATE TABLE bag.watched (id INT PRIMARY KEY, t TEXT, n INT) WITH (TYPE = 'USER')")
        self.mallory.sql("INSERT INTO bag.watched SELECT i, repeat('a', 200), 0 FROM generate_series(1, 1900) g(i)")
        hostile, other = (self.enterContext(contextlib.closing(Live(self.server, client.token))) for client in (self.mallory, self.root))
        for i in range(50):
            hostile.subscribe("SELECT id FROM bag.watched WHERE " + " OR ".join("upper(t) LIKE '%%b%d_%d%%'" % (i, k) for k in range(20)), {"last_rows": 0})
        subscription = other.subscribe("SELECT id FROM bag.watched")
        for _ in range(5):
            self.mallory.sql("UPDATE bag.watched SET n = n + 1 WHERE id > 0")
        begun = time.monotonic()
        self.root.sql("INSERT INTO bag.watched VALUES (1, '', 0)")
        subscription.next(60)
        self.assertLess(time.monotonic() - begun, 8)  # 2 s on two cores; 30 s without the shared budget

    def test_tickets_of_one_account(self):
        def ask(client):
            return self.server.request("POST", "/v1/api/live/ticket", b"", {"Authorization": "Bearer " + client.token})[0]

        for _ in range(10_100):
            if ask(self.mallory) != 200:
                break
        self.assertEqual(ask(self.server.login("calm")), 200)


if __name__ == "__main__":
    unittest.main()
