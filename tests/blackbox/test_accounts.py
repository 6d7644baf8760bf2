"""Accounts, tokens and what a change of rights does to those that are out."""
import base64
import hashlib
import hmac
import json
import socket
import time
import unittest

from kalamdb import GENEROUS, Live, PASSWORD, Server, settable_clock, websocket
from test_jobs import wait_for


def b64(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


def forge(claims, secret="a-secret-of-the-tests-that-is-long-enough", alg="HS256", digest=hashlib.sha256):
    head = b64(json.dumps({"typ": "JWT", "alg": alg}).encode())
    body = b64(json.dumps(claims).encode())
    if alg == "none":
        return head + "." + body + "."
    return head + "." + body + "." + b64(hmac.new(secret.encode(), (head + "." + body).encode(), digest).digest())


def claims_of(token):
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


class TestAccounts(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server().start()
        cls.root = cls.server.login()

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def claims(self, **changes):
        now = int(time.time())
        out = {"iss": "kalamdb", "sub": "root", "exp": now + 600, "iat": now, "email": None, "role": "system", "token_type": "access"}
        out.update(changes)
        return {k: v for k, v in out.items() if v != "absent"}

    def status_of(self, token):
        status, _, body = self.server.request("POST", "/v1/api/sql", {"sql": "SELECT 1"}, {"Authorization": "Bearer " + token})
        return status, (json.loads(body or "{}").get("error") or {}).get("code")

    def test_a_body_that_arrives_after_a_change_of_its_account_is_refused(self):
        self.root.sql("CREATE TABLE held (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); CREATE TOPIC default.held_topic")
        changes = ("DROP USER %s", "DROP USER %s CASCADE", "ALTER USER %s SET ROLE user", "ALTER USER %s LOGOUT", "SELECT '%s'")
        for i, change in enumerate(changes):
            name = "holder%d" % i
            self.root.sql("CREATE USER %s WITH PASSWORD '%s' ROLE service" % (name, PASSWORD))
            account, held = self.server.login(name), []
            begun = account.post({"sql": "INSERT INTO held VALUES (%d)" % -(i + 1), "transaction": "begin"})[1]["transaction"]
            for path, payload in (("sql", {"sql": "INSERT INTO held VALUES (%d)" % (i + 1)}), ("sql", {"sql": "COMMIT", "transaction": begun}),
                                  ("topics/consume", {"topic_id": "default.held_topic", "group_id": "g", "start": "Earliest"})):
                body, connection = json.dumps(payload).encode(), self.server.connect()
                self.addCleanup(connection.close)
                connection.request("POST", "/v1/api/" + path, headers={"Authorization": "Bearer " + account.token, "Content-Type": "application/json",
                                                                       "Content-Length": len(body), "Expect": "100-continue"})
                self.assertIn(b"100 Continue", connection.sock.recv(100))
                held.append((connection, body))
            self.root.sql(change % name)
            for connection, body in held:
                connection.send(body)
                self.assertEqual(connection.getresponse().status, 200 if change == changes[-1] else 401, (change, body))
        self.assertEqual(self.root.rows("SELECT id FROM held ORDER BY id"), [[-5], [5]])

    def test_logins_in_one_second_get_different_tokens(self):
        self.assertEqual(len({self.server.login().token for _ in range(5)}), 5)

    def test_a_subscriber_that_does_not_read_ends_with_its_token(self):
        server = Server(env={"KALAMDB_WEBSOCKET_CLIENT_TIMEOUT_SECS": "2", "KALAMDB_WEBSOCKET_HEARTBEAT_INTERVAL_SECS": "10"})
        set_clock = settable_clock(server)
        with server:
            root = server.login()
            root.sql("CREATE TABLE wide (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
            reader = websocket.create_connection("ws://127.0.0.1:%d/v1/ws?compress=false" % server.port, timeout=30,
                                                 header=["Authorization: Bearer " + forge(self.claims())],
                                                 sockopt=[(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)])
            self.addCleanup(reader.shutdown)
            reader.send(json.dumps({"type": "subscribe", "subscription": {"id": "s", "sql": "SELECT * FROM default.wide"}}))
            wait_for(lambda: root.rows("SELECT 1 FROM system.live"))
            root.sql("INSERT INTO wide SELECT i, repeat(md5(i::text), 3000) FROM generate_series(1, 80) g(i)")
            set_clock(3600)
            # A socket that takes nothing is closed after 30 seconds in any case.
            wait_for(lambda: not root.rows("SELECT 1 FROM system.live"), 25)

    def test_only_tokens_that_are_ours_valid_and_for_access_are_taken(self):
        now = int(time.time())
        self.assertEqual(self.status_of(forge(self.claims())), (200, None))
        self.assertEqual(self.status_of(forge(self.claims(role="absent"))), (200, None))
        self.assertEqual(self.status_of(forge(self.claims(exp=now - 120))), (401, "TOKEN_EXPIRED"))
        for bad in (forge(self.claims(), alg="none"), forge(self.claims(), secret="another-secret-another-secret-xx"),
                    forge(self.claims(), alg="HS512", digest=hashlib.sha512), forge(self.claims(token_type="refresh")),
                    forge(self.claims(token_type="absent")), forge(self.claims(sub="nobody")), forge(self.claims(iss="elsewhere")),
                    forge(self.claims(role="user")), forge(self.claims(iat=now + 3600)), forge(self.claims(sub="")),
                    "nonsense", "a.b.c", ".", "", "x" * 100000):
            self.assertEqual(self.status_of(bad)[0] in (401, 431), True, bad[:50])
        status, _, body = self.server.request("POST", "/v1/api/sql", {"sql": "SELECT 1"})
        self.assertEqual((status, json.loads(body)["error"]["code"]), (401, "MISSING_AUTHORIZATION"))
        status, _, body = self.server.request("POST", "/v1/api/sql", {"sql": "SELECT 1"}, {"Authorization": "Basic cm9vdDp4"})
        self.assertEqual((status, json.loads(body)["error"]["code"]), (401, "INVALID_CREDENTIALS"))

    def test_login_answers_user_tokens_and_cookies(self):
        status, headers, body = self.server.request("POST", "/v1/api/auth/login", {"user": "root", "password": PASSWORD})
        answer = json.loads(body)
        self.assertEqual(status, 200)
        self.assertEqual((answer["user"]["id"], answer["user"]["role"], answer["admin_ui_access"]), ("root", "system", True))
        self.assertIn("kalamdb_", headers["set-cookie"])
        status, _, body = self.server.request("GET", "/v1/api/auth/me", headers={"Authorization": "Bearer " + answer["access_token"]})
        self.assertEqual((status, json.loads(body)["user"]["id"]), (200, "root"))
        status, _, body = self.server.request("POST", "/v1/api/auth/refresh",
                                              headers={"Authorization": "Bearer " + answer["refresh_token"]})
        self.assertEqual(status, 200)
        status, _, body = self.server.request("POST", "/v1/api/auth/refresh",
                                              headers={"Authorization": "Bearer " + answer["access_token"]})
        self.assertEqual((status, json.loads(body)["error"]), (401, "unauthorized"))
        status, _, body = self.server.request("POST", "/v1/api/auth/login", {"user": "root", "password": "wrong"})
        self.assertEqual((status, json.loads(body)), (401, {"error": "unauthorized", "message": "Invalid credentials"}))

    def test_a_changed_role_counts_from_the_next_request_and_ends_sockets(self):
        self.root.sql("CREATE USER 'mover' WITH PASSWORD 'pw' ROLE service")
        mover = self.server.login("mover", "pw")
        self.root.sql("CREATE TABLE default.mover_t (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        live = Live(self.server, mover.token)
        live.subscribe("SELECT * FROM default.mover_t")
        refresh = json.loads(self.server.request("POST", "/v1/api/auth/login", {"user": "mover", "password": "pw"})[2])["refresh_token"]
        self.root.sql("ALTER USER 'mover' SET ROLE user")
        self.assertEqual(mover.post({"sql": "SELECT 1"})[0], 401)
        self.assertTrue(live.closed.wait(10))
        self.assertEqual(live.close_code, 1008)
        again = self.server.login("mover", "pw")
        self.assertEqual(again.error("SELECT * FROM default.mover_t").code, "PERMISSION_DENIED")
        self.root.sql("ALTER USER 'mover' SET ROLE service")
        self.assertEqual(self.server.request("POST", "/v1/api/auth/refresh", headers={"Authorization": "Bearer " + refresh})[0], 401)

    def test_no_address_makes_the_tokens_of_its_account_too_long(self):
        self.root.sql("CREATE USER 'mailer' WITH PASSWORD 'pw' ROLE user")
        mailer = self.server.login("mailer", "pw")
        self.assertIn("512 bytes", mailer.error("ALTER USER mailer SET EMAIL '%s@x.org'" % ("a" * 9000)).message)
        self.assertIn("control characters", mailer.error("ALTER USER mailer SET EMAIL '%s@x.org'" % ("\x01" * 506)).message)
        mailer.sql("ALTER USER mailer SET EMAIL '%s@x.org'" % ('"' * 506))  # twice as long in JSON
        self.assertEqual(self.server.login("mailer", "pw").value("SELECT 1"), 1)

    def test_a_dropped_user_is_gone_at_once(self):
        self.root.sql("CREATE USER 'leaver' WITH PASSWORD 'pw' ROLE user")
        leaver = self.server.login("leaver", "pw")
        live = Live(self.server, leaver.token)
        self.root.sql("DROP USER 'leaver'")
        self.assertEqual(leaver.post({"sql": "SELECT 1"})[0], 401)
        self.assertTrue(live.closed.wait(10))
        self.assertEqual(self.server.request("POST", "/v1/api/auth/login", {"user": "leaver", "password": "pw"})[0], 401)
        self.assertIn("already exists", self.root.error("CREATE USER 'leaver' WITH PASSWORD 'pw' ROLE user").message)

    def test_a_changed_password_counts_from_the_next_login(self):
        self.root.sql("CREATE USER 'changer' WITH PASSWORD 'old' ROLE user")
        changer = self.server.login("changer", "old")
        self.root.sql("ALTER USER 'changer' SET PASSWORD 'new'")
        self.assertEqual(changer.value("SELECT 1"), 1)
        self.assertEqual(self.server.request("POST", "/v1/api/auth/login", {"user": "changer", "password": "old"})[0], 401)
        self.server.login("changer", "new")

    def test_acting_for_another_is_recorded_once_wherever_it_runs(self):
        self.root.sql("CREATE NAMESPACE acting; CREATE TABLE acting.t (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
        for name, text in (
                ("act-inline", "INSERT INTO acting.t (id) VALUES (1)"),
                # Too much for an I/O thread: starts there and moves.
                ("act-moved", "SELECT repeat('x', 300000)"),
                ("act-analytical", "SELECT a.id FROM acting.t a JOIN acting.t b ON a.id = b.id")):
            self.root.sql("EXECUTE AS USER '%s' (%s)" % (name, text))
            deadline = time.time() + 10
            count = 0
            while count == 0 and time.time() < deadline:
                count = int(self.root.value("SELECT count(*) FROM system.audit_log WHERE action = 'EXECUTE_AS_USER' "
                                            "AND target = 'user:%s' AND ip_address = '127.0.0.1'" % name))
            self.assertEqual(count, 1, name)

    def test_an_alias_does_not_unmask_a_credential(self):
        self.root.sql("CREATE TABLE default.vault (id INT PRIMARY KEY, credentials TEXT) WITH (TYPE = 'USER')")
        self.root.sql("CREATE USER 'masked' WITH PASSWORD 'pw' ROLE user")
        user = self.server.login("masked", "pw")
        user.sql("INSERT INTO default.vault (id, credentials) VALUES (1, 'secret')")
        for sql in ("SELECT credentials FROM default.vault", "SELECT credentials AS c FROM default.vault",
                    "SELECT v.credentials AS c FROM default.vault v JOIN default.vault w ON v.id = w.id",
                    "SELECT x FROM default.vault, unnest(ARRAY[credentials]) x",
                    "WITH x AS (SELECT credentials AS c FROM default.vault) SELECT c AS d FROM x"):
            self.assertEqual(user.rows(sql), [["***"]], sql)

    def test_names_from_outside_never_end_the_process(self):
        bad = ["", "..", "a/b", "a\\b", "a\0b", "x" * 10000]
        for name in bad:
            quoted = name.replace("'", "''")
            for sql in ("CREATE USER '%s' WITH PASSWORD 'x' ROLE user", "ALTER USER '%s' SET EMAIL 'x'", "DROP USER '%s'",
                        "EXECUTE AS USER '%s' (SELECT 1)", "KILL LIVE QUERY '%s'", 'CREATE NAMESPACE "%s"', 'SELECT * FROM "%s".t',
                        'CREATE TABLE default."%s" (id INT PRIMARY KEY)', 'DESCRIBE TABLE "%s"', "KILL JOB '%s'"):
                self.root.error(sql % quoted)
            self.assertEqual(self.root.post({"sql": "SELECT 1", "namespace_id": name})[0], 400)
            self.server.request("POST", "/v1/api/auth/login", {"user": name, "password": name})
        self.assertEqual(self.root.value("SELECT 1"), 1)


class TestSetup(unittest.TestCase):
    def test_a_weak_first_password_of_root_is_reported(self):
        for password, warnings in (("x", 1), ("long enough 1", 0)):
            with Server(extra=GENEROUS, env={"KALAMDB_ROOT_PASSWORD": password}) as server:
                found = server.login("root", password).rows("SELECT message FROM system.server_logs WHERE message LIKE 'root gets a weak password%'")
                self.assertEqual(len(found), warnings)

    def test_root_takes_the_configured_password_as_long_as_it_has_none(self):
        with Server(extra=GENEROUS, env={"KALAMDB_ROOT_PASSWORD": ""}) as server:
            for password in ("long enough 1", "long enough 2"):
                server.stop()
                server.env["KALAMDB_ROOT_PASSWORD"] = password
                server.start().login("root", "long enough 1")

    def test_a_server_without_root_password_is_set_up_once(self):
        with Server(extra=GENEROUS, env={"KALAMDB_ROOT_PASSWORD": ""}) as server:
            status, _, body = server.request("GET", "/v1/api/auth/status")
            self.assertTrue(json.loads(body)["needs_setup"])
            status, _, body = server.request("POST", "/v1/api/auth/login", {"user": "root", "password": ""})
            self.assertEqual((status, json.loads(body)["error"]), (428, "setup_required"))
            ask = {"user": "boss", "password": "long enough 1", "root_password": "long enough 2", "email": None}
            self.assertEqual(server.request("POST", "/v1/api/auth/setup", dict(ask, email="a\x01@example.org"))[0], 400)
            weak = dict(ask, password="short")
            self.assertEqual(server.request("POST", "/v1/api/auth/setup", weak)[0], 400)
            status, _, body = server.request("POST", "/v1/api/auth/setup", ask)
            self.assertEqual((status, json.loads(body)["user"]["role"]), (200, "dba"))
            self.assertEqual(server.request("POST", "/v1/api/auth/setup", ask)[0], 409)
            server.login("root", "long enough 2")
            server.login("boss", "long enough 1")
