"""Accounts that people make for themselves, invitations, and new passwords for who lost the old one."""
import json
import unittest

from kalamdb import GENEROUS, PASSWORD, Client, Server

OTHER = "another fine password"


class Signup(unittest.TestCase):
    def server(self, signup, settings=""):
        server = Server(extra=GENEROUS.replace("[rate_limit]", "[rate_limit]\nmax_signups_per_ip_per_hour = 3") + "[auth]\n")
        server.write_config()
        text = open(server.config).read()
        head, auth, rest = text.partition("[auth]\n")
        # One section of each name.
        text = head + auth + 'signup = "%s"\n' % signup + settings + rest.replace("[auth]\n", "")
        server.write_config = lambda: open(server.config, "w").write(text)
        server.start()
        self.addCleanup(server.__exit__)
        return server

    def post(self, server, what, body, token=None):
        headers = {"Authorization": "Bearer " + token} if token else None
        status, headers, answer = server.request("POST", "/v1/api/auth/" + what, body, headers)
        return status, json.loads(answer) if answer.startswith(b"{") else answer.decode()

    def test_nobody_signs_up_unless_it_is_allowed(self):
        status, answer = self.post(self.server("off"), "signup", {"user": "ann", "password": PASSWORD})
        self.assertEqual((status, answer["error"]), (403, "forbidden"))

    def test_a_new_password_follows_the_configured_policy(self):
        server = self.server("open", "enforce_password_complexity = true\n")
        self.assertEqual(self.post(server, "signup", {"user": "ann", "password": OTHER})[1].get("error"), "weak_password")
        self.assertEqual(self.post(server, "signup", {"user": "ann", "password": OTHER + " A1"})[0], 200)

    def test_anybody_makes_an_account_of_the_lowest_role(self):
        server = self.server("open")
        status, answer = self.post(server, "signup", {"user": "ann", "password": PASSWORD, "email": "ann@example.com"})
        self.assertEqual((status, answer["user"]["role"]), (200, "user"), answer)
        ann = Client(server, "ann", answer["access_token"])
        self.assertEqual(ann.rows("SELECT CURRENT_USER()"), [["ann"]])
        server.login("ann")
        for body, error in (({"user": "ann", "password": OTHER}, "user_exists"), ({"user": "admin", "password": OTHER}, "invalid_user"),
                            ({"user": "Ann", "password": OTHER}, "invalid_user"),
                            ({"user": "a\u202enn", "password": OTHER}, "invalid_user"), ({"user": "", "password": OTHER}, "invalid_user"),
                            ({"user": "bob", "password": "12345678"}, "weak_password"), ({"user": "a/b", "password": OTHER}, "invalid_user")):
            self.assertEqual(self.post(server, "signup", body)[1]["error"], error, body)
        self.assertEqual(self.post(server, "signup", {"user": "eve", "password": OTHER, "role": "dba"})[0], 400)
        for email in ("e" * 600, "eve@example.com\r\nBcc: ann@example.com"):
            self.assertEqual(self.post(server, "signup", {"user": "eve", "password": OTHER, "email": email})[0], 400)
        root = server.login()
        # Her files go to the storage of each table, as those of accounts from CREATE USER do.
        self.assertEqual(root.rows("SELECT storage_id FROM system.users WHERE user_id = 'ann'"), [[None]])
        self.assertEqual(root.value("SELECT COUNT(*) FROM system.audit_log WHERE action = 'SIGN_UP'"), "1")
        answers = [self.post(server, "signup", {"user": "u%d" % i, "password": OTHER})[0] for i in range(3)]
        self.assertIn(429, answers)
        # Strangers make tables only where that is allowed.
        self.assertEqual(ann.error("CREATE TABLE default.a (id INT PRIMARY KEY) WITH (TYPE = 'USER')").status, 403)
        root.sql("ALTER NAMESPACE default SET OPTIONS (users_create_tables = true)")
        ann.sql("CREATE TABLE default.a (id INT PRIMARY KEY) WITH (TYPE = 'USER')")
        root.sql("ALTER NAMESPACE default SET OPTIONS (users_create_tables = 'false')")
        self.assertEqual(root.error("ALTER NAMESPACE default SET OPTIONS (users_create_tables = 'no')").status, 400)
        for unreadable in ("ALTER NAMESPACE default SET OPTIONS (quota = 1e999)", """ALTER STORAGE local SET CONFIG '{"a": 1e999}'"""):
            self.assertIn("too large a number", root.error(unreadable).message)
        self.assertEqual(ann.error("CREATE TABLE default.b (id INT PRIMARY KEY) WITH (TYPE = 'USER')").status, 403)
        root.sql("CREATE TABLE default.b (id INT PRIMARY KEY) WITH (TYPE = 'USER')")
        ann.sql("INSERT INTO default.b VALUES (1)")

    def test_an_invitation_is_for_one_name(self):
        server = self.server("invite")
        root = server.login()
        self.assertEqual(self.post(server, "signup", {"user": "ann", "password": PASSWORD})[0], 403)
        ticket = self.post(server, "ticket", {"user": "ann", "for": "signup"}, root.token)[1]["ticket"]
        self.assertEqual(self.post(server, "signup", {"user": "bob", "password": PASSWORD, "ticket": ticket})[0], 403)
        self.assertEqual(self.post(server, "signup", {"user": "ann", "password": PASSWORD, "ticket": root.token})[0], 403)
        status, answer = self.post(server, "signup", {"user": "ann", "password": PASSWORD, "ticket": ticket})
        self.assertEqual(status, 200, answer)
        self.assertEqual(self.post(server, "signup", {"user": "ann", "password": PASSWORD, "ticket": ticket})[0], 409)
        # A ticket is no token, and who has the lowest role gets none.
        self.assertEqual(Client(server, "ann", ticket).post({"sql": "SELECT 1"})[0], 401)
        self.assertEqual(self.post(server, "ticket", {"user": "eve", "for": "signup"}, answer["access_token"])[0], 403)

    def test_an_invitation_counts_while_sign_up_is_open(self):
        server = self.server("open")
        root = server.login()
        ticket = self.post(server, "ticket", {"user": "Ann", "for": "signup"}, root.token)[1]["ticket"]
        self.assertEqual(self.post(server, "signup", {"user": "bob", "password": PASSWORD, "ticket": ticket})[0], 403)
        self.assertEqual(self.post(server, "signup", {"user": "Ann", "password": PASSWORD, "ticket": ticket})[0], 200)

    def test_no_way_makes_an_account_with_a_blank_name(self):
        server = self.server("open")
        self.assertIn("blank", self.post(server, "signup", {"user": " ", "password": PASSWORD})[1]["message"])
        self.assertIn("blank", server.login().error("CREATE USER ' ' WITH PASSWORD '%s' ROLE user" % PASSWORD).message)

    def test_a_ticket_ends_with_the_tokens_of_who_asked_for_it(self):
        server = self.server("invite")
        root = server.login()
        root.sql("CREATE USER 'ann' WITH PASSWORD '%s' ROLE user" % PASSWORD)
        for i, end in enumerate(("DROP USER %s", "ALTER USER %s SET ROLE user", "ALTER USER %s LOGOUT")):
            name = "shop%d" % i
            root.sql("CREATE USER %s WITH PASSWORD '%s' ROLE service" % (name, PASSWORD))
            token = server.login(name).token
            reset = self.post(server, "ticket", {"user": "ann", "for": "reset"}, token)[1]["ticket"]
            invitation = self.post(server, "ticket", {"user": "bob", "for": "signup"}, token)[1]["ticket"]
            root.sql(end % name)
            self.assertEqual(self.post(server, "reset", {"ticket": reset, "password": OTHER})[0], 403, end)
            self.assertEqual(self.post(server, "signup", {"user": "bob", "password": OTHER, "ticket": invitation})[0], 403, end)
        root.sql("""CREATE USER far WITH OAUTH '{"provider": "https://issuer.example.org", "subject": "far"}' ROLE user""")
        self.assertEqual(self.post(server, "ticket", {"user": "far", "for": "reset"}, root.token)[0], 403)

    def test_wrong_passwords_from_elsewhere_do_not_lock_a_new_account_out(self):
        server = self.server("open")

        def post(what, password, address):
            return server.request("POST", "/v1/api/auth/" + what, {"user": "newcomer", "password": password}, {"X-Forwarded-For": address})[0]
        self.assertEqual(post("signup", PASSWORD, "192.0.2.1"), 200)
        self.assertIn(429, [post("login", OTHER, "192.0.2.%d" % (2 + i % 2)) for i in range(20)])
        self.assertEqual(post("login", PASSWORD, "192.0.2.1"), 200)

    def test_a_lost_password_is_replaced_once(self):
        server = self.server("off")
        root = server.login()
        root.sql("CREATE USER 'ann' WITH PASSWORD '%s' ROLE user" % PASSWORD)
        root.sql("CREATE USER 'shop' WITH PASSWORD '%s' ROLE service" % PASSWORD)
        root.sql("CREATE USER 'boss' WITH PASSWORD '%s' ROLE dba" % PASSWORD)
        shop = server.login("shop")
        root.sql("CREATE USER bot WITH INTERNAL ROLE user")
        for name in ("boss", "shop", "root", "bot"):
            self.assertEqual(self.post(server, "ticket", {"user": name, "for": "reset"}, shop.token)[0], 403, name)
        self.assertEqual(self.post(server, "ticket", {"user": "nobody", "for": "reset"}, shop.token)[0], 404)
        ticket = self.post(server, "ticket", {"user": "ann", "for": "reset"}, shop.token)[1]["ticket"]
        self.assertEqual(self.post(server, "reset", {"ticket": ticket[:-2] + "xx", "password": OTHER})[0], 403)
        self.assertEqual(self.post(server, "reset", {"ticket": ticket, "password": "short"})[1]["error"], "weak_password")
        status, answer = self.post(server, "reset", {"ticket": ticket, "password": OTHER})
        self.assertEqual((status, answer["user"]["id"]), (200, "ann"))
        self.assertEqual(self.post(server, "reset", {"ticket": ticket, "password": PASSWORD})[0], 403)
        server.login("ann", OTHER)
        self.assertEqual(self.post(server, "login", {"user": "ann", "password": PASSWORD})[0], 401)


if __name__ == "__main__":
    unittest.main()
