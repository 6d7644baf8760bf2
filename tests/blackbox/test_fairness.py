"""One account, however much it asks for, delays itself only."""
import concurrent.futures
import json
import os
import select
import shutil
import time
import unittest

import uploads
from kalamdb import GENEROUS, Live, Server, SqlError
from test_staged_rights import Transaction
from test_timeouts import JOIN, STREAM, send_only, wait_until_busy

MEASURES = True

# Costs some 250 ms of computing, as in production.
REAL_BCRYPT = 12


class RealPasswords(Server):
    def write_config(self):
        super().write_config()
        with open(self.config) as f:
            text = f.read().replace("bcrypt_cost = 4", "bcrypt_cost = %d" % REAL_BCRYPT)
        with open(self.config, "w") as f:
            f.write(text)


def seconds(f, *args):
    """How long it takes until it is done. Memory for queries is shared: what others hold for a moment is asked for again."""
    begun = time.monotonic()
    while True:
        try:
            f(*args)
            return time.monotonic() - begun
        except SqlError as e:
            if "Query memory limit exceeded" not in e.message:
                raise


class TestFairness(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = RealPasswords(GENEROUS + "[execution]\nhandler_timeout_seconds = 0\n").start()
        cls.root = cls.server.login()
        cls.root.sql("CREATE NAMESPACE d; CREATE TABLE d.t (id INT PRIMARY KEY, n INT) WITH (TYPE = 'USER')")
        cls.root.sql("CREATE USER 'modest' WITH PASSWORD 'pw' ROLE user")
        cls.modest = cls.server.login("modest", "pw")
        cls.modest.sql("INSERT INTO d.t (id, n) VALUES (1, 1), (2, 2)")

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def setUp(self):
        name = self.id().rsplit(".", 1)[1]  # what one test left in the queue is none of the next one's business
        self.root.sql("CREATE USER '%s' WITH PASSWORD 'pw' ROLE user" % name)
        self.greedy = self.server.login(name, "pw")
        self.sockets = []
        self.addCleanup(lambda: [s.close() for s in self.sockets])

    def flood(self, client, count, sql):
        self.sockets += [send_only(client, sql) for _ in range(count)]

    def assert_others_are_served(self):
        self.assertLess(seconds(self.server.login, "modest", "pw"), 2)
        self.assertLess(seconds(self.modest.sql, "SELECT n, count(*) FROM d.t GROUP BY n"), 2)
        self.assertLess(seconds(self.modest.sql, "UPDATE d.t SET n = 3 WHERE id = 1; SELECT n FROM d.t"), 2)
        self.assertLess(seconds(self.root.sql, "SHOW TABLES; SELECT user_id FROM system.users"), 2)

    def test_logins_of_one_account_from_many_addresses_leave_room_for_others(self):
        def log_in(server, user, address):
            return server.request("POST", "/v1/api/auth/login", {"user": user, "password": "pw"}, {"X-Forwarded-For": address})[0]
        addresses = ["203.0.113.%d" % i for i in range(1, 33)]
        with Server(GENEROUS) as server:
            server.login().sql("CREATE USER eager WITH PASSWORD 'pw' ROLE user; CREATE USER modest WITH PASSWORD 'pw' ROLE user")
            for address in addresses:
                self.assertEqual(log_in(server, "eager", address), 200)
            self.assertEqual(log_in(server, "modest", "198.51.100.7"), 200)
            server.stop()
            server.bcrypt_cost = 10
            server.start().login().sql("ALTER USER eager SET PASSWORD 'pw'")
            with concurrent.futures.ThreadPoolExecutor(96) as pool:
                flood = [pool.submit(log_in, server, "eager", address) for address in addresses * 3]
                next(done for done in concurrent.futures.as_completed(flood) if done.result() != 200)
                self.assertEqual(log_in(server, "modest", "198.51.100.7"), 200)
            self.assertLess(sum(done.result() == 200 for done in flood), 60)

    def test_others_are_served_beside_statements_without_end(self):
        self.flood(self.greedy, 100, JOIN)
        wait_until_busy(self.server)
        self.assert_others_are_served()

    def test_others_are_served_beside_answers_that_nobody_reads(self):
        self.flood(self.greedy, 100, STREAM)
        self.assertTrue(self.sockets[0].recv(1))
        self.assert_others_are_served()

    def test_a_small_query_is_not_refused_for_the_memory_that_another_takes(self):
        def lacks_memory(client, sql):
            status, answer = client.post({"sql": sql})
            self.assertTrue(status == 200 or "Query memory limit exceeded" in answer["error"]["message"], answer)
            return status != 200
        large = "SELECT length(string_agg(repeat('x', 1000) || g::text, ',')) FROM generate_series(1, 1000000) s(g)"
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            greedy = pool.submit(lambda: [lacks_memory(self.greedy, large) for _ in range(30)])
            refused = 0
            while not greedy.done():
                refused += lacks_memory(self.modest, "SELECT n, count(*) FROM d.t GROUP BY n")
        self.assertTrue(all(greedy.result()))
        self.assertLessEqual(refused, 1)  # it can meet the limit in all its runs

    def test_answers_that_nobody_reads_leave_their_own_account_a_worker(self):
        self.flood(self.greedy, 3, STREAM)
        for s in self.sockets:
            self.assertTrue(s.recv(1))
        self.assertLess(seconds(self.greedy.sql, "SELECT n, count(*) FROM d.t GROUP BY n"), 5)

    def test_an_account_that_has_too_much_waiting_is_refused_alone(self):
        self.flood(self.greedy, 300, JOIN)
        self.assertTrue(select.select(self.sockets, [], [], 30)[0], "all of them wait")
        status, headers, body = self.server.request("POST", "/v1/api/sql", {"sql": "SHOW TABLES; SHOW TABLES"},
                                                    {"Authorization": "Bearer " + self.greedy.token})
        self.assertEqual(status, 429)
        self.assertEqual(headers["retry-after"], "1")
        self.assertEqual(json.loads(body)["error"]["code"], "RATE_LIMIT_EXCEEDED")
        self.assert_others_are_served()

    def test_statements_are_served_beside_logins(self):
        def login(i):
            return self.server.request("POST", "/v1/api/auth/login", {"user": "nobody%d" % i, "password": "x"})
        with concurrent.futures.ThreadPoolExecutor(60) as pool:
            logins = [pool.submit(login, i) for i in range(60)]
            self.assertLess(seconds(self.modest.sql, "SELECT n, count(*) FROM d.t GROUP BY n"), 2)
            self.assertLess(seconds(self.modest.sql, "UPDATE d.t SET n = 3 WHERE id = 1; SELECT n FROM d.t"), 2)
            answers = [f.result() for f in logins]
        refused = [a for a in answers if a[0] == 429]
        self.assertTrue(refused, "none was refused")
        self.assertEqual(refused[0][1]["retry-after"], "1")
        self.assertEqual(json.loads(refused[0][2])["error"], "rate_limited")
        self.assertEqual({a[0] for a in answers}, {401, 429})


class TestMakingThings(unittest.TestCase):
    def test_ordinary_accounts_fill_no_namespace(self):
        with Server(limits="max_tables_per_namespace = 5") as s:
            root = s.login()
            root.sql("CREATE NAMESPACE d; CREATE NAMESPACE e; CREATE USER 'u' WITH PASSWORD 'pw' ROLE user")
            u = s.login("u", "pw")
            create = "CREATE TABLE %s.t%d (id INT PRIMARY KEY) WITH (TYPE = 'USER')"
            u.sql("; ".join(create % ("d", i) for i in range(5)))
            error = u.error(create % ("d", 5))
            self.assertIn("limits.max_tables_per_namespace", error.message)
            u.sql(create.replace("TABLE", "TABLE IF NOT EXISTS") % ("d", 4))
            u.sql(create % ("e", 5))
            root.sql(create % ("d", 5))

    def test_one_user_leaves_tables_of_a_namespace_to_the_others(self):
        with Server(limits="max_tables_per_namespace = 40") as s:
            s.login().sql("; ".join("CREATE USER %s WITH PASSWORD 'pw' ROLE %s" % account for account in (("u", "user"), ("v", "user"), ("svc", "service"))))
            u, v, svc = (s.login(name, "pw") for name in ("u", "v", "svc"))
            create = "CREATE USER TABLE t%d (id INT PRIMARY KEY)"
            u.sql("; ".join(create % i for i in range(29)))
            late = Transaction(u)
            self.assertIsInstance(late.run(create % 29), list)
            u.sql(create % 30)
            self.assertIn("nearly full", u.error(create % 31).message)
            self.assertIn("nearly full", late.run("COMMIT"))
            v.sql(create % 31)
            svc.sql(create % 32)

    def test_a_few_users_do_not_hold_up_the_live_queries_of_the_others(self):
        with Server() as s:
            root = s.login()
            root.sql("CREATE NAMESPACE d; CREATE TABLE d.t (id INT PRIMARY KEY) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC');"
                     "INSERT INTO d.t SELECT i FROM generate_series(1, 6000) g(i)")
            slow = ("SELECT id FROM d.t WHERE length(replace(repeat('hello', 30000 + id %% 2 + %d), 'l', 'm')) = 0",
                    "SELECT count(*) FROM d.t a, d.t b, d.t c WHERE a.id + b.id + c.id = -1 - %d")
            busy = []
            for i in range(4):
                root.sql("CREATE USER u%d WITH PASSWORD 'pw' ROLE user" % i)
                busy.append(Live(s, s.login("u%d" % i, "pw").token))
                self.addCleanup(busy[-1].close)
                for k, sql in enumerate(slow):
                    busy[-1].send({"type": "subscribe", "subscription": {"id": str(k), "sql": sql % i, "options": {}}})
                busy[-1].subscribe("SELECT id FROM d.t WHERE id = 1", {"last_rows": 0})  # behind the slow ones
            live = Live(s, root.token)
            self.addCleanup(live.close)
            self.assertEqual(len(live.subscribe("SELECT id FROM d.t WHERE id % 1000 = 999").rows), 6)
            self.assertEqual(len(live.subscribe("SELECT count(*) FROM d.t").rows), 1)
            self.assertEqual([k for other in busy for k in "01" if not other.queue_of(k).empty()], [], "these ended first")


class TestLongBatches(unittest.TestCase):
    # Each statement takes about a tenth of a second.
    BATCH = "SELECT length(btrim(repeat('é', 4000), repeat('ü', 4000) || 'é'));" * 500

    def serve(self, seconds, *names):
        s = self.enterContext(Server(GENEROUS + "[execution]\nhandler_timeout_seconds = %d\n[memory]\nbudget = \"48MiB\"\n" % seconds))  # one worker
        root = s.login()
        for name in names:
            root.sql("CREATE USER %s WITH PASSWORD 'pw' ROLE user" % name)
        return root, *(s.login(name, "pw") for name in names)

    def begin(self, root, clients):
        connections = [self.enterContext(send_only(client, self.BATCH)) for client in clients]
        deadline = time.monotonic() + 20
        while int(root.value("SELECT count(*) FROM system.running_statements WHERE user_id <> 'root'")) < len(clients):
            self.assertLess(time.monotonic(), deadline)
        return connections

    def test_a_batch_lets_others_use_its_worker(self):
        root, modest, *greedy = self.serve(0, "modest", "first", "second")
        batches = self.begin(root, greedy)
        modest.timeout = 20
        for _ in range(3):
            self.assertEqual(len(modest.sql("SELECT 1; SELECT 2")), 2)
        self.assertEqual(select.select(batches, [], [], 0)[0], [])

    def test_a_batch_that_cannot_give_way_ends(self):
        root, modest, *greedy = self.serve(3, "modest", *("greedy%d" % i for i in range(5)))
        batches = self.begin(root, greedy)
        modest.timeout = 30
        modest.post({"sql": "SELECT 1; SELECT 2"})  # it may have waited for too long
        ended = select.select(batches, [], [], 10)[0]
        self.assertEqual(len(ended), 1)
        answer = b""
        while b"kept other accounts waiting" not in answer:
            answer += ended[0].recv(1 << 16) or self.fail(answer[-300:])
        self.assertEqual(len(modest.sql("SELECT 1; SELECT 2")), 2)


class TestTemporaryFiles(unittest.TestCase):
    def test_queries_and_uploads_leave_space_on_the_disk(self):
        s = Server(GENEROUS + "[datafusion]\nmemory_limit = 33554432\n")
        data = s.directory + "/data"
        os.mkdir(data)
        s.under = ["unshare", "--mount", "--map-root-user", "sh", "-c", 'mount -t tmpfs -o size=400m tmpfs %s && exec "$0" "$@"' % data]
        sort = "SELECT sum(r) FROM (SELECT random() AS r, g FROM generate_series(1, 3000000) g ORDER BY r OFFSET 1) sorted"
        with s:
            root = s.login()
            root.sql("CREATE TABLE photos (id INT PRIMARY KEY, f FILE)")
            root.sql(sort)  # DuckDB sets its own bound now, while the disk is empty
            inside = "/proc/%d/root%s" % (s.process.pid, data)
            with open(inside + "/filler", "wb") as filler:
                os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(inside).free - (39 << 20))
            error = root.error(sort)
            self.assertEqual(error.status, 503, error)
            self.assertIn("the disk is nearly full", error.message)
            self.assertEqual(root.value("SELECT count(*) FROM generate_series(1, 3000000)"), "3000000")  # it does not spill
            self.assertRaisesRegex(SqlError, "503 .*nearly full", uploads.insert, root, "default.photos", 1)
            os.remove(inside + "/filler")
            uploads.insert(root, "default.photos", 1)
            root.sql(sort)


class TestStopInTime(unittest.TestCase):
    def test_the_server_ends_although_a_statement_does_not(self):
        with Server(GENEROUS + "[execution]\nhandler_timeout_seconds = 0\n") as s:
            root = s.login()
            root.sql("CREATE NAMESPACE d; CREATE TABLE d.t (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
            root.sql("INSERT INTO d.t (id) VALUES (1)")
            s.stop()
            # Hashing at this cost takes half a minute at least, inside a library that cannot be interrupted.
            with open(s.config) as f:
                text = f.read().replace("bcrypt_cost = 4", "bcrypt_cost = 20")
            s.write_config = lambda: open(s.config, "w").write(text)
            s.start()
            root = s.login()
            root.sql("INSERT INTO d.t (id) VALUES (2)")
            client = send_only(root, "CREATE USER 'slow' WITH PASSWORD 'secret-word' ROLE user")
            wait_until_busy(s)
            begun = time.monotonic()
            self.assertEqual(s.stop(), 0)
            self.assertLess(time.monotonic() - begun, 5)
            client.close()
            with open(s.directory + "/logs/server.log") as f:
                log = f.read()
            self.assertRegex(log, r"still ran: .*; root for \d+ s in ")
            self.assertIn("CREATE USER 'slow' WITH PASSWORD '[REDACTED]' ROLE user", log)
            del s.write_config
            s.start()
            self.assertEqual(s.login().rows("SELECT id FROM d.t ORDER BY id"), [[1], [2]])


if __name__ == "__main__":
    unittest.main()
