"""Whoever guesses passwords is slowed down; whoever knows theirs is not."""
import concurrent.futures
import json
import os
import threading
import time
import unittest

from clusters import log_of, until
from kalamdb import GENEROUS, PASSWORD, Server, sized

HOME, ELSEWHERE = "198.51.100.7", "203.0.113.%d"


class TestLogins(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server().start()
        cls.root = cls.server.login()

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def login(self, user, password, address=None):
        headers = {"X-Forwarded-For": address} if address else None
        status, headers, body = self.server.request("POST", "/v1/api/auth/login", {"user": user, "password": password}, headers)
        return status, json.loads(body), headers

    def guess(self, user, count, address):
        """Statuses of that many wrong passwords, sent at once. `address(i)`: where the i-th comes from."""
        with concurrent.futures.ThreadPoolExecutor(50) as pool:
            return list(pool.map(lambda i: self.login(user, "guess %d" % i, address(i))[0], range(count)))

    def account(self, name):
        self.root.sql("CREATE USER '%s' WITH PASSWORD 'right' ROLE user" % name)
        return name

    def test_few_of_many_parallel_guesses_are_compared(self):
        ann, bob = self.account("guessed"), self.account("guessed_here")
        begun = time.monotonic()
        for user, address in ((ann, lambda i: ELSEWHERE % (i % 250)), (bob, lambda i: None)):
            statuses = self.guess(user, 1000, address)
            minutes = 1 + (time.monotonic() - begun) // 60
            self.assertEqual(set(statuses), {401, 429})
            self.assertLessEqual(statuses.count(401), 20 * minutes)

    def test_nobody_is_kept_out_by_guesses_from_elsewhere(self):
        for user, password in ((self.account("at_home"), "right"), ("root", PASSWORD)):
            self.assertEqual(self.login(user, password, HOME)[0], 200)
            self.assertIn(429, self.guess(user, 60, lambda i: ELSEWHERE % i))
            over = threading.Event()
            attacker = threading.Thread(target=lambda: [self.login(user, "x", ELSEWHERE % 1) for _ in iter(over.is_set, True)])
            attacker.start()
            try:
                for _ in range(sized(5, 20)):
                    self.assertEqual(self.login(user, password, HOME)[0], 200, user)
                # A busy machine takes so long for those logins that the account has a guess again.
                self.assertIn(429, self.guess(user, 10, lambda i: ELSEWHERE % (100 + i)))
                # From where they never were they have to wait, like everybody. Now and then it is their turn, and
                # that address is known afterwards: so each attempt has another one.
                answers = [self.login(user, password, "192.0.2.%d" % (i + 1)) for i in range(20)]
            finally:
                over.set()
                attacker.join()
            refused = [(body["error"], int(headers["retry-after"]) > 0) for status, body, headers in answers if status == 429]
            self.assertIn(("rate_limited", True), refused)

    def test_a_known_address_stays_known_after_a_restart(self):
        with Server() as s:
            s.login().sql("CREATE USER 'ann' WITH PASSWORD 'right' ROLE user")

            def login(password, address):
                return s.request("POST", "/v1/api/auth/login", {"user": "ann", "password": password}, {"X-Forwarded-For": address})[0]
            self.assertEqual(login("right", HOME), 200)
            # A login is written down afterwards.
            root = s.login()
            while root.value("SELECT last_login_at FROM system.users WHERE user_id = 'ann'") is None:
                pass
            s.stop()
            s.start()
            while login("wrong", ELSEWHERE % 1) != 429 or login("wrong", ELSEWHERE % 2) != 429:
                pass
            self.assertEqual(login("right", HOME), 200)

    def test_a_few_typing_errors_keep_nobody_out(self):
        user = self.account("typist")
        for _ in range(5):
            self.assertEqual(self.login(user, "wrong", "192.0.2.77")[0], 401)
        self.assertEqual(self.login(user, "right", "192.0.2.77")[0], 200)

    def test_names_that_there_are_not_get_the_same_answers(self):
        self.account("there_is")
        self.root.sql("CREATE USER 'inside' WITH INTERNAL ROLE system; CREATE USER 'gone' WITH PASSWORD 'x' ROLE user; DROP USER 'gone'")
        answers = {}
        for i, name in enumerate(("there_is", "there_is_not", "inside", "gone")):
            address = "192.0.2.%d" % (100 + i)
            answers[name] = [self.login(name, password, address)[:2] for password in [""] + ["wrong"] * 12]
        self.assertEqual({s for s, _ in answers["there_is"]}, {401, 429})
        for name, got in answers.items():
            self.assertEqual(got, answers["there_is"], name)

    def test_an_ipv6_network_is_one_client(self):
        user = self.account("sixth")
        statuses = [self.login(user, "wrong", "2001:db8:1:1::%x" % i)[0] for i in range(1, 8)]
        self.assertEqual(statuses[-1], 429, "six and no more from one client")
        self.assertEqual(self.login(user, "wrong", "2001:db8:1:2::1")[0], 401)

    def test_failures_and_locks_are_on_record(self):
        user = self.account("watched")
        while self.login(user, "wrong", ELSEWHERE % 99)[0] != 429:
            pass
        self.login("no such name as secret-word", "wrong", ELSEWHERE % 98)
        deadline = time.time() + 10
        wanted = {"LOGIN_FAILED", "LOGIN_LOCKED"}
        while time.time() < deadline:
            rows = self.root.rows("SELECT action, ip_address FROM system.audit_log WHERE target = 'user:watched' AND action LIKE 'LOGIN%'")
            if {r[0] for r in rows} == wanted:
                break
        self.assertEqual({tuple(r) for r in rows}, {(action, ELSEWHERE % 99) for action in wanted})
        for line in ("login of 'watched' from %s refused: wrong password" % (ELSEWHERE % 99),
                     "login from %s refused: there is no such account" % (ELSEWHERE % 98)):
            until(lambda: line in log_of(self.server), line)
        self.assertNotIn("secret-word", log_of(self.server))

    def test_a_shell_that_asks_whether_root_has_a_password_causes_no_warning(self):
        with Server() as server:
            self.assertEqual(server.request("POST", "/v1/api/auth/login", {"user": "root", "password": ""})[0], 401)
            server.stop()
            self.assertNotIn("refused", log_of(server))

    def test_logins_go_on_while_the_log_hangs(self):
        with Server() as server:
            path = server.directory + "/logs/server.log"
            os.remove(path)
            os.mkfifo(path)  # the server cannot open it while nobody reads
            try:
                for password, status in (("not the right one", 401), (PASSWORD, 200)):
                    body = json.dumps({"user": "root", "password": password})
                    self.assertEqual(server.request("POST", "/v1/api/auth/login", body, {"Content-Type": "application/json"}, timeout=10)[0], status)
            finally:
                self.addCleanup(os.close, os.open(path, os.O_RDONLY | os.O_NONBLOCK))

    def test_a_login_succeeds_while_the_same_password_is_set_again(self):
        user = self.account("steady")
        over = threading.Event()

        def set_again():
            root = self.root.clone()
            while not over.is_set():
                root.sql("ALTER USER 'steady' SET PASSWORD 'right'")
        setter = threading.Thread(target=set_again)
        setter.start()
        try:
            statuses = [self.login(user, "right")[0] for _ in range(200)]
        finally:
            over.set()
            setter.join()
        self.assertEqual(set(statuses), {200})


class TestAddresses(unittest.TestCase):
    def test_a_logout_is_not_refused_for_the_attempts_of_its_address(self):
        with Server(extra="[rate_limit]\nmax_auth_requests_per_ip_per_sec = 1\n") as s:
            def post(path, token):
                return s.request("POST", "/v1/api/auth/" + path, None, {"Authorization": "Bearer " + token})[0]
            token = json.loads(s.request("POST", "/v1/api/auth/login", {"user": "root", "password": PASSWORD})[2])["refresh_token"]
            self.assertIn(429, (post("logout", "junk") for _ in range(5)))
            self.assertEqual(post("logout", token), 200)
            self.assertIn(429, (post("logout", token) for _ in range(5)))

    def test_an_ipv6_network_is_limited_and_banned_as_one(self):
        with Server(extra="[rate_limit]\nmax_requests_per_ip_per_sec = 2\nmax_auth_requests_per_ip_per_sec = 1\n") as s:
            def ask(i, network="1", path="/nothing", method="GET"):
                headers = {"X-Forwarded-For": "2001:db8:1:%s::%x" % (network, i), "Content-Type": "application/json"}
                return s.request(method, path, '{"user":"a","password":"b"}' if method == "POST" else None, headers)
            banned = [json.loads(ask(i)[2] or b"{}").get("error") for i in range(1, 60)]
            self.assertIn("IP_BANNED", banned)
            self.assertEqual(ask(1, "2")[0], 404)
            with concurrent.futures.ThreadPoolExecutor(8) as together:
                logins = together.map(lambda i: ask(i, "3", "/v1/api/auth/login", "POST")[0], range(8))
            self.assertEqual(set(logins), {401, 429})


if __name__ == "__main__":
    unittest.main()
