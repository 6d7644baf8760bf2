"""A request that is under way when its account loses its rights neither keeps them nor takes them back."""
import concurrent.futures
import json
import select
import socket
import unittest

from clusters import until
from kalamdb import PASSWORD, Server, SqlError, settable_clock
from pgwire import SYNC, PgServer, Wire, bind, execute, message, parse
from uploads import END, FORM, address, insert, part


class Revocation(unittest.TestCase):
    def start(self, role, server=None):
        self.server = self.enterContext(server or Server())
        self.root = self.server.login()
        self.root.sql("CREATE USER eve WITH PASSWORD '%s' ROLE %s" % (PASSWORD, role))
        self.eve = self.server.login("eve")
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())

    def repeat(self, sql, connections):
        """Returns once it has succeeded. Each future ends at a refusal, or after 50 successes."""
        done = []

        def run(client):
            try:
                for _ in range(50):
                    done.append(client.sql(sql))
            except SqlError:
                pass

        futures = [self.pool.submit(run, self.eve.clone()) for _ in range(connections)]
        until(lambda: done, "it runs")
        return futures

    def test_an_administrator_cannot_undo_its_demotion(self):
        self.start("dba")
        loops = self.repeat(";".join(["ALTER USER eve SET ROLE dba"] * 20), 3)
        self.root.sql("ALTER USER eve SET ROLE user")
        concurrent.futures.wait(loops)
        self.assertEqual(self.root.value("SELECT role FROM system.users WHERE user_id = 'eve'"), "user")

    def test_a_stolen_password_does_not_survive_its_reset(self):
        self.start("user", Server(bcrypt_cost=9))
        for turn in range(4):
            old, new = PASSWORD + "!" * turn, PASSWORD + "!" * (turn + 1)
            loops = self.repeat("ALTER USER eve SET PASSWORD '%s' REPLACE '%s'" % (old, old), 1)
            self.root.sql("ALTER USER eve SET PASSWORD '%s'" % new)
            concurrent.futures.wait(loops)
            self.eve = self.server.login("eve", new)

    def test_a_long_write_does_not_outlive_the_erasure_of_its_account(self):
        self.start("user")
        self.root.sql("CREATE TABLE mine (id INT PRIMARY KEY, n BIGINT) WITH (TYPE = 'USER')")
        self.eve.sql("INSERT INTO mine SELECT g, 0 FROM generate_series(1, 400) g")
        write = self.pool.submit(self.eve.error, "INSERT INTO mine SELECT 0, count(*) FROM mine a, mine b, mine c WHERE (a.id * b.id + c.id) % 7 = 3")
        until(lambda: self.root.rows("SELECT 1 FROM system.running_statements WHERE user_id = 'eve'"), "it runs")
        self.root.sql("DROP USER eve CASCADE")
        self.assertIn("the account was changed", write.result().message)

    def test_an_atomic_request_does_not_outlive_its_account(self):
        self.start("user")
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'RESTRICTED');"
                      "INSERT INTO t SELECT g FROM generate_series(1, 400) g; ALTER USER eve SET ROLE service")
        request = "INSERT INTO t VALUES (0); SELECT count(*) FROM t a, t b, t c WHERE (a.id * b.id + c.id) % 7 = 3"
        write = self.pool.submit(self.server.login("eve").post, {"sql": request, "atomic": True})
        # DuckDB is loaded for the join, and so after the INSERT.
        until(lambda: "libduckdb" in open("/proc/%d/maps" % self.server.process.pid).read(), "the SELECT runs")
        self.root.sql("DROP USER eve CASCADE")
        self.assertEqual(write.result()[0], 401)
        self.assertEqual(self.root.rows("SELECT id FROM t WHERE id = 0"), [])

    def test_a_paused_select_sets_no_sequence_after_its_account_is_gone(self):
        self.start("dba")
        self.root.sql("CREATE SEQUENCE s; CREATE TABLE big (id INT PRIMARY KEY); INSERT INTO big SELECT g FROM generate_series(1, 2000) g")
        connection = self.server.connect()
        self.addCleanup(connection.close)
        sql = "SELECT repeat('x', 20000), CASE WHEN id = 2000 THEN setval('s', id) END FROM big"
        connection.request("POST", "/v1/api/sql", json.dumps({"sql": sql}), {"Content-Type": "application/json", "Authorization": "Bearer " + self.eve.token})
        answer = connection.getresponse()
        self.root.sql("DROP USER eve")
        self.assertIn(b"the account was changed", answer.read()[-1000:])
        self.assertEqual(self.root.value("SELECT nextval('s')::int"), 1)

    def test_a_long_alter_table_does_not_outlive_the_role_of_its_account(self):
        self.start("service")
        self.root.sql("CREATE TABLE big (id INT PRIMARY KEY); INSERT INTO big SELECT g FROM generate_series(1, 20000) g")
        slow = "length(upper(lpad(id::text, 20000))) > 0"
        alter = self.pool.submit(self.eve.error, "ALTER TABLE big ADD CONSTRAINT late CHECK (%s)" % slow)
        until(lambda: self.root.rows("SELECT 1 FROM system.running_statements WHERE user_id = 'eve'"), "it runs")
        self.root.sql("ALTER USER eve SET ROLE user")
        self.assertIn("the account was changed", alter.result().message)
        self.assertNotIn("late", str(self.root.rows("SHOW CREATE TABLE big")))

    def test_a_clock_that_goes_back_saves_no_refresh_token(self):
        server = Server()
        set_clock = settable_clock(server)
        self.start("user", server)

        def post(route, token=None, body=None):
            status, _, answer = server.request("POST", "/v1/api/auth/" + route, body, {"Authorization": "Bearer " + token} if token else {})
            return json.loads(answer).get("refresh_token", status)

        traded = post("login", body={"user": "eve", "password": PASSWORD})
        set_clock(7200)
        post("refresh", traded)
        logged_out = post("login", body={"user": "eve", "password": PASSWORD})
        set_clock(300)
        self.assertEqual([post("refresh", traded), post("logout", logged_out)], [401, 200])
        set_clock(7200)
        self.assertEqual(post("refresh", logged_out), 401)

    def test_a_late_body_does_not_outlive_its_token(self):
        server = Server()
        set_clock = settable_clock(server)
        self.start("user", server)
        form = part("sql", "SELECT 1") + END
        held = []
        for body, headers in ((b'{"sql": "SELECT 1"}', {"Content-Type": "application/json", "Content-Length": 19}),
                              (b"%x\r\n%s\r\n0\r\n\r\n" % (len(form), form), {"Content-Type": FORM, "Transfer-Encoding": "chunked"})):
            connection = self.server.connect()
            self.addCleanup(connection.close)
            connection.request("POST", "/v1/api/sql", headers={"Authorization": "Bearer " + self.eve.token, "Expect": "100-continue", **headers})
            self.assertIn(b"100 Continue", connection.sock.recv(100))
            held.append((connection, body))
        set_clock(30 * 86400)
        for connection, body in held:
            connection.send(body)
            answer = connection.getresponse()
            self.assertEqual((answer.status, json.load(answer)["error"]["code"]), (401, "TOKEN_EXPIRED"))

    def test_a_download_that_waits_does_not_outlive_its_account(self):
        self.start("dba")
        self.root.sql("CREATE TABLE default.papers (id INT PRIMARY KEY, f FILE) WITH (TYPE = 'SHARED')")
        large, secret = insert(self.root, "default.papers", 1, bytes(20 << 20)), insert(self.root, "default.papers", 2, b"secret")

        def ask(ref):
            s = self.enterContext(socket.create_connection((self.server.host, self.server.port), timeout=30))
            s.sendall(("GET %s HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\n\r\n" % (address("default.papers", ref), self.eve.token)).encode())
            return s

        # Two run and four are paused, which is all that an account gets.
        unread = [ask(large) for _ in range(6)]
        for s in unread:
            self.assertIn(b"200", s.recv(12))
        waiting = ask(secret)
        self.assertEqual(select.select([waiting], [], [], 0.3)[0], [])
        self.root.sql("ALTER USER eve LOGOUT")
        for s in unread:
            s.close()
        self.assertIn(b"401", waiting.recv(12))

    def test_idle_sessions_end_with_their_account_and_free_their_places(self):
        self.start("service", PgServer(performance="max_connections = 4"))
        sessions = [Wire(self.server, "eve") for _ in range(4)]
        self.assertEqual(sessions[0].ask(message("Q", "BEGIN; SELECT 1")), "C T D C Z")
        self.root.sql("DROP USER eve")
        for session in sessions:
            self.addCleanup(session.close)
            self.assertIn(b"57P01", session.read()[1])
        self.assertEqual(self.server.psql("-Atc", "SELECT 1"), "1\n")
        # Root has places of its own, so only an ordinary account shows that the others are free.
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user" % PASSWORD)
        ann = Wire(self.server, "ann")
        self.addCleanup(ann.close)
        self.assertEqual(ann.ask(message("Q", "SELECT 1")), "T D C Z")

    def test_a_session_that_logs_its_account_out_gets_its_answer_first(self):
        self.start("dba", PgServer())
        logout = "ALTER USER eve LOGOUT"
        for messages in ([message("Q", logout)], [parse(logout), bind(), execute(), SYNC]):
            session = Wire(self.server, "eve")
            self.addCleanup(session.close)
            self.assertRegex(session.ask(*messages), "C Z$")
            self.assertIn(b"57P01", session.read()[1])

    def test_transactions_end_with_a_logout_and_free_their_places(self):
        self.start("user")
        begin = {"sql": "SELECT 1", "transaction": "begin"}
        old = [self.eve.post(begin)[1]["transaction"] for _ in range(32)]
        self.root.sql("ALTER USER eve LOGOUT")
        self.assertEqual(self.root.rows("SELECT DISTINCT state FROM system.transactions"), [["aborted"]])
        eve = self.server.login("eve")
        self.assertIn("was aborted", eve.post({"sql": "SELECT 1", "transaction": old[0]})[1]["error"]["message"])
        self.assertEqual([eve.post(begin)[0] for _ in range(33)], [200] * 32 + [429])

    def test_an_account_of_a_provider_gets_no_password(self):
        self.start("user")
        self.root.sql("""CREATE USER linked WITH OAUTH '{"provider": "p", "subject": "s"}' ROLE user""")
        self.assertIn("has no password", self.root.error("ALTER USER linked SET PASSWORD '%s'" % PASSWORD).message)


if __name__ == "__main__":
    unittest.main()
