"""What an ordinary account makes the server keep: definitions of tables, subscriptions, tickets. Others go on working."""
import contextlib
import time
import unittest

from bystanders import AttackTest, Bystanders
from kalamdb import GENEROUS, PASSWORD, Live, Server, SqlError

DEFAULT_BYTES = 16000
COLUMNS = 62
TABLES = 24
# Of definitions that statements looked at once; each is a MiB.
KEPT_MIB = 24
SUBSCRIPTIONS = 100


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

    def test_filters_of_many_subscriptions_to_a_public_table(self):
        self.root.sql("CREATE TABLE bag.news (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC')")
        live = Live(self.server, self.mallory.token)
        self.addCleanup(live.close)
        for i in range(SUBSCRIPTIONS):
            live.subscribe("SELECT id FROM bag.news WHERE " + " OR ".join("v LIKE '%%%s%d_%d%%'" % ("x" * 20, i, k) for k in range(8)))
        with Bystanders(self.server) as others:
            for i in range(5):
                self.root.sql("INSERT INTO bag.news (id, v) VALUES ($1, $2)", [i, "x" * 50000])
                time.sleep(0.5)  # the filters of the row before run meanwhile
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
