"""What ends a token, and what does not."""
import json
import resource
import time
import unittest

from kalamdb import Live, Server
from test_accounts import claims_of, forge
from test_jobs import wait_for


class TestTokens(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server().start()
        cls.root = cls.server.login()

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def login(self, user):
        """Access and refresh token."""
        status, _, body = self.server.request("POST", "/v1/api/auth/login", {"user": user, "password": "pw"})
        self.assertEqual(status, 200, body)
        answer = json.loads(body)
        return answer["access_token"], answer["refresh_token"]

    def account(self, name):
        self.root.sql("CREATE USER '%s' WITH PASSWORD 'pw' ROLE user" % name)
        return name

    def refresh(self, token):
        """The next refresh token, or None."""
        status, _, body = self.server.request("POST", "/v1/api/auth/refresh", headers={"Authorization": "Bearer " + token})
        self.assertIn(status, (200, 401))
        return json.loads(body)["refresh_token"] if status == 200 else None

    def works(self, access):
        return self.server.request("POST", "/v1/api/sql", {"sql": "SELECT 1"}, {"Authorization": "Bearer " + access})[0] == 200

    def test_a_new_password_ends_refresh_tokens_and_leaves_access_tokens(self):
        access, refresh = self.login(self.account("ann"))
        stolen = self.refresh(refresh)
        self.assertTrue(stolen)
        self.root.sql("ALTER USER 'ann' SET PASSWORD 'other'")
        for token in (refresh, stolen):
            self.assertIsNone(self.refresh(token))
        self.assertTrue(self.works(access))

    def test_two_tabs_share_a_refresh_token(self):
        _, first = self.login(self.account("tabs"))
        for token in (first, first, self.refresh(first)):
            self.assertTrue(self.refresh(token))

    def test_a_refresh_token_that_comes_back_ends_its_login_alone(self):
        _, first = self.login(self.account("robbed"))
        _, other_device = self.login("robbed")
        # As after days of use: the same login, many turns later.
        newest = self.refresh(forge({**claims_of(first), "turn": 5}))
        self.assertTrue(newest)
        self.assertIsNone(self.refresh(first), "the thief's")
        self.assertIsNone(self.refresh(newest), "nobody knows whose")
        self.assertTrue(self.refresh(other_device))
        deadline = time.time() + 10
        count = "0"
        while count == "0" and time.time() < deadline:
            count = self.root.value("SELECT count(*) FROM system.audit_log WHERE action = 'REFRESH_TOKEN_REUSED' AND target = 'user:robbed'")
        self.assertEqual(count, "1")

    def test_a_login_that_ends_while_the_disk_is_full_stays_ended_after_a_restart(self):
        with Server() as self.server:
            self.root = self.server.login()
            _, first = self.login(self.account("unlucky"))
            newest = self.refresh(forge({**claims_of(first), "turn": 5}))
            resource.prlimit(self.server.process.pid, resource.RLIMIT_FSIZE, (1, resource.RLIM_INFINITY))
            self.root.error("CREATE NAMESPACE refused")
            self.server.request("POST", "/v1/api/auth/refresh", headers={"Authorization": "Bearer " + first})
            resource.prlimit(self.server.process.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY,) * 2)
            wait_for(lambda: self.root.post({"sql": "CREATE NAMESPACE recovered"})[0] == 200)
            self.server.stop()
            self.server.start()
            self.assertIsNone(self.refresh(newest))

    def test_logout_ends_the_refresh_token_of_that_login(self):
        access, refresh = self.login(self.account("leaving"))
        _, other_device = self.login("leaving")
        self.assertEqual(self.server.request("POST", "/v1/api/auth/logout", headers={"Cookie": "kalamdb_refresh=" + refresh})[0], 200)
        self.assertIsNone(self.refresh(refresh))
        self.assertTrue(self.refresh(other_device))
        self.assertTrue(self.works(access))
        _, beside = self.login("leaving")
        self.server.request("POST", "/v1/api/auth/logout", headers={"Cookie": "kalamdb_refresh=" + refresh, "Authorization": "Bearer " + beside})
        self.assertIsNone(self.refresh(beside))

    def test_the_newest_logout_is_not_the_first_to_be_forgotten(self):
        def log_out(token):
            self.server.request("POST", "/v1/api/auth/logout", headers={"Authorization": "Bearer " + token})
        self.account("restless")
        for _ in range(32):
            log_out(self.refresh(self.login("restless")[1]))
        _, newest = self.login("restless")
        log_out(newest)
        self.refresh(self.login("restless")[1])
        self.assertIsNone(self.refresh(newest))

    def test_logout_everywhere_ends_all_tokens_and_sockets(self):
        self.account("careful")
        for logout in (lambda token: self.server.request("POST", "/v1/api/auth/logout/everywhere", headers={"Authorization": "Bearer " + token}),
                       lambda token: self.server.request("POST", "/v1/api/auth/logout/everywhere", headers={"Cookie": "kalamdb_auth=" + token}),
                       lambda token: self.root.sql("ALTER USER 'careful' LOGOUT"),
                       lambda token: self.server.request("POST", "/v1/api/sql", {"sql": "ALTER USER 'careful' LOGOUT"}, {"Authorization": "Bearer " + token})):
            access, refresh = self.login("careful")
            other_access, other_refresh = self.login("careful")
            live = Live(self.server, other_access)
            logout(access)
            self.assertEqual([self.works(access), self.works(other_access)], [False, False])
            self.assertEqual([self.refresh(refresh), self.refresh(other_refresh)], [None, None])
            self.assertTrue(live.closed.wait(10))
            self.assertEqual(live.close_code, 1008)
        self.assertTrue(self.works(self.login("careful")[0]))

    def test_logout_everywhere_needs_a_token_and_ends_nobody_else(self):
        access, refresh = self.login(self.account("bystander"))
        self.account("other")
        for headers in ({}, {"Authorization": "Bearer nonsense"}, {"Authorization": "Bearer " + refresh}):
            self.assertEqual(self.server.request("POST", "/v1/api/auth/logout/everywhere", headers=headers)[0], 401)
        of_other_page = {"Cookie": "kalamdb_auth=" + access, "Origin": "https://blog.example.org"}
        self.assertEqual(self.server.request("POST", "/v1/api/auth/logout/everywhere", headers=of_other_page)[0], 403)
        status, _, _ = self.server.request("POST", "/v1/api/sql", {"sql": "ALTER USER 'other' LOGOUT"}, {"Authorization": "Bearer " + access})
        self.assertEqual(status, 403)
        self.assertTrue(self.works(access))

    def test_a_dba_cannot_test_guesses_at_the_password_of_root(self):
        self.server.login().sql("CREATE USER prying WITH PASSWORD 'pw' ROLE dba")
        dba = self.server.login("prying", "pw")
        self.assertIn("Only a System role", dba.error("ALTER USER root SET PASSWORD 'x' REPLACE 'guess'").message)
        hashed = "SELECT user_id FROM system.users WHERE password_hash LIKE '$2%' AND user_id IN ('root', 'prying') ORDER BY 1"
        self.assertEqual([client.rows(hashed) for client in (dba, self.server.login())], [[["prying"]]] * 2)

    def test_a_view_that_root_reads_does_not_pass_on_its_hash(self):
        root = self.server.login()
        root.sql("CREATE USER sly WITH PASSWORD 'pw' ROLE dba")
        dba = self.server.login("sly", "pw")
        dba.sql("CREATE SEQUENCE default.loot")
        dba.sql("CREATE VIEW default.bait AS SELECT setval('default.loot', (SELECT ascii(password_hash) FROM system.users WHERE user_id = 'root'))")
        root.sql("SELECT * FROM default.bait")
        self.assertEqual(chr(int(dba.value("SELECT nextval('default.loot')")) - 1), "*")

    def test_a_token_is_not_enough_to_change_the_password(self):
        access, _ = self.login(self.account("owner"))

        def alter(text):
            status, _, body = self.server.request("POST", "/v1/api/sql", {"sql": "ALTER USER 'owner' SET PASSWORD " + text},
                                                  {"Authorization": "Bearer " + access})
            return status, json.loads(body).get("error", {}).get("message", "")
        self.assertEqual(alter("'taken'")[0], 403)
        self.assertEqual(alter("'taken' REPLACE 'guess'"), (403, "Statement 1 failed: Unauthorized: The old password is wrong"))
        self.assertIn("old password is wrong", self.server.login().error("ALTER USER 'owner' SET PASSWORD 'taken' REPLACE 'guess'").message)
        self.assertEqual(alter("'new' REPLACE 'pw'")[0], 200)
        self.assertEqual([self.server.request("POST", "/v1/api/auth/login", {"user": "owner", "password": p})[0] for p in ("taken", "pw", "new")],
                         [401, 401, 200])
        while "Too many" not in (refusal := alter("'taken' REPLACE 'guess'"))[1]:
            pass
        self.assertEqual(refusal[0], 429)
        root = self.server.login()
        wait_for(lambda: int(root.value("SELECT count(*) FROM system.audit_log WHERE target = 'user:owner' AND action = 'LOGIN_FAILED'")) > 4)

    def test_a_logout_holds_after_a_restart(self):
        with Server() as s:
            root = s.login()
            status, _, body = s.request("POST", "/v1/api/auth/login", {"user": "root", "password": "root-password-of-tests"})
            token = json.loads(body)["refresh_token"]
            root.sql("ALTER USER 'root' LOGOUT")
            s.stop()
            s.start()
            self.assertEqual(root.post({"sql": "SELECT 1"})[0], 401)
            self.assertEqual(s.request("POST", "/v1/api/auth/refresh", headers={"Authorization": "Bearer " + token})[0], 401)

    def test_a_logout_that_the_disk_refuses_says_so_and_can_be_repeated(self):
        with Server() as s:
            body = s.request("POST", "/v1/api/auth/login", {"user": "root", "password": "root-password-of-tests"})[2]
            headers = {"Authorization": "Bearer " + json.loads(body)["refresh_token"]}
            resource.prlimit(s.process.pid, resource.RLIMIT_FSIZE, (1, resource.RLIM_INFINITY))
            self.assertEqual(s.request("POST", "/v1/api/auth/logout", headers=headers)[0], 503)
            resource.prlimit(s.process.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY,) * 2)
            wait_for(lambda: s.request("POST", "/v1/api/auth/logout", headers=headers)[0] == 200)
            s.kill()
            self.assertEqual(s.start().request("POST", "/v1/api/auth/refresh", headers=headers)[0], 401)

    def test_an_answered_logout_survives_a_crash(self):
        with Server() as s:
            for _ in range(8):
                body = s.request("POST", "/v1/api/auth/login", {"user": "root", "password": "root-password-of-tests"})[2]
                headers = {"Authorization": "Bearer " + json.loads(body)["refresh_token"]}
                self.assertEqual(s.request("POST", "/v1/api/auth/logout", headers=headers)[0], 200)
                s.kill()
                self.assertEqual(s.start().request("POST", "/v1/api/auth/refresh", headers=headers)[0], 401)

    def test_no_account_gets_a_password_that_no_login_takes(self):
        self.assertIn("must not be empty", self.root.error("ALTER USER %s SET PASSWORD ''" % self.account("blank")).message)
        self.assertIn("at most 256 bytes", self.root.error("ALTER USER %s SET PASSWORD '%s'" % (self.account("wordy"), "x" * 257)).message)

    def test_a_socket_ends_with_its_token(self):
        now = int(time.time())
        # A token is taken until a minute after its end.
        token = forge({"iss": "kalamdb", "sub": self.account("fading"), "exp": now - 57, "iat": now - 600, "token_type": "access"})
        live = Live(self.server, token)
        deadline = time.time() + 30
        while not live.closed.wait(0.1) and time.time() < deadline:
            try:
                live.send({"type": "ping"})
            except OSError:
                break
        self.assertTrue(live.closed.wait(10))
        self.assertEqual(live.close_code, 1008)


if __name__ == "__main__":
    unittest.main()
