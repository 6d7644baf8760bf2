"""Tokens of an OpenID provider: who they let in, and who not."""
import base64
import concurrent.futures
import json
import os
import signal
import socket
import subprocess
import time
import unittest

import npm
from clusters import Cluster, until
from kalamdb import GENEROUS, Client, Live, Server, SqlError, free_port, settable_clock, websocket
from openid import Provider
from test_connection_shares import ask_without_reading


class OpenId(unittest.TestCase):
    def serve(self, provider, **more):
        server = Server(extra=GENEROUS + provider.config(**more))
        self.addCleanup(server.__exit__)
        server.start()
        self.root = server.login()
        self.root.sql("CREATE NAMESPACE app; CREATE TABLE app.notes (id INT PRIMARY KEY, body TEXT) WITH (TYPE = 'USER')")
        return server

    def refused(self, server, token, why):
        """With a line in the log that says why."""
        log = os.path.join(server.directory, "logs", "server.log")
        time_to_speak = time.time() + 15  # one such line a second is written
        while True:
            with self.assertRaises(SqlError) as refusal:
                Client(server, "nobody", token).sql("SELECT 1")
            if refusal.exception.status == 503:  # its issuer was asked a moment ago
                time.sleep(0.2)
                continue
            self.assertEqual((refusal.exception.status, refusal.exception.code), (401, "INVALID_CREDENTIALS"))
            if why in open(log).read():
                return
            self.assertLess(time.time(), time_to_speak, "the log says nothing of: " + why)

    def test_whoever_the_issuer_vouches_for_has_an_account(self):
        with Provider() as provider:
            server = self.serve(provider, auto_provision=True)
            for name in ("ann", "bob"):
                client = Client(server, name, provider.token(name))
                client.sql("INSERT INTO app.notes VALUES (1, 'of %s')" % name)
                self.assertEqual(client.rows("SELECT body FROM app.notes"), [["of " + name]])
            self.assertEqual(self.root.rows("SELECT user_id, role, email, auth_type FROM system.users WHERE user_id = 'ann'"),
                             [["ann", "user", "ann@example.org", "oauth"]])
            # Live queries and the routes of accounts, each with a token that the server has not seen.
            live = Live(server, provider.token("ann"))
            self.addCleanup(live.close)
            self.assertEqual([row["body"] for row in live.subscribe("SELECT body FROM app.notes").rows], ["of ann"])
            bearer = {"Authorization": "Bearer " + provider.token("bob")}
            self.assertEqual(json.loads(server.request("GET", "/v1/api/auth/me", headers=bearer)[2])["user"]["id"], "bob")
            with socket.create_connection(("127.0.0.1", server.port), timeout=10) as events:
                events.sendall(b"GET /v1/api/live?sql=SELECT%%20body%%20FROM%%20app.notes HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\n\r\n" % provider.token("ann").encode())
                answer = b""
                while b"of ann" not in answer:
                    answer += events.recv(65536)
            # An account that is dropped stays out, whatever its issuer says.
            link = json.dumps({"provider": provider.issuer, "subject": "mallory"})
            self.root.sql("CREATE USER 'boss' WITH OAUTH '%s' ROLE dba" % link)
            for drop, name in (("DROP USER 'bob'", "bob"), ("DROP USER 'boss'", "mallory"), ("DROP USER 'boss' CASCADE", "mallory")):
                token = provider.token(name)
                self.root.sql(drop)
                self.refused(server, token, "no account belongs to its subject '%s'" % name)

    def test_a_follower_has_the_leader_make_the_account(self):
        with Provider() as provider, Cluster(3, GENEROUS + provider.config(auto_provision=True)) as cluster:
            cluster.settle()
            leader = cluster.leader()
            follower = next(node for node in cluster.nodes if node is not leader)
            live = Live(follower, provider.token("ann"))
            self.addCleanup(live.close)
            self.assertEqual(live.auth["type"], "auth_success")
            self.assertEqual(follower.request("POST", "/v1/api/live/ticket", b"", {"Authorization": "Bearer " + provider.token("bob")})[0], 200)
            self.assertEqual(follower.request("POST", "/v1/api/live/ticket", b"", {"Authorization": "Bearer " + provider.token("root")})[0], 401)
            root = leader.login()
            until(lambda: root.rows("SELECT target FROM system.audit_log WHERE action = 'SIGN_UP' ORDER BY 1") == [["user:ann"], ["user:bob"]],
                  "both accounts are in the audit log")

    def test_the_keys_of_an_issuer_that_is_away_outlast_a_change_of_the_leader(self):
        with Provider() as provider, Cluster(2, GENEROUS + provider.config(auto_provision=True)) as cluster:
            cluster.settle()
            follower = next(node for node in cluster.nodes if node is not cluster.leader())
            token = provider.token("ann")
            Client(follower, "ann", token).sql("SELECT 1")
            provider.stop()
            cluster.hand_to(follower)
            for node in cluster.nodes:
                Client(node, "ann", token).sql("SELECT 1")

    def test_a_follower_forwards_in_the_name_of_the_account(self):
        """Requests without an account share the threads that forward logins. A follower knows the account only with the issuer's keys."""
        with Provider() as provider, Cluster(2, GENEROUS + provider.config(auto_provision=True)) as cluster:
            cluster.settle()
            follower = next(node for node in cluster.nodes if node is not cluster.leader())
            eve = Client(follower, "eve", provider.token("eve"))
            long = "SELECT repeat('x', 120000) FROM generate_series(1, 8)"
            eve.sql("SELECT 1")
            for _ in range(16):  # the places of an account; an address without one has fewer
                unread = self.enterContext(ask_without_reading(follower.port, eve.token, long, timeout=5))
                self.assertEqual(unread.recv(12), b"HTTP/1.1 200")

    def test_no_account_is_made_for_a_token_whose_audience_is_not_checked(self):
        with Provider() as provider, Provider() as other:
            server = Server(extra=GENEROUS + provider.config(auto_provision=True))
            self.addCleanup(server.__exit__)
            server.env["KALAMDB_JWT_TRUSTED_ISSUERS"] = "kalamdb," + other.issuer
            server.start()
            self.refused(server, other.token("ann", "another"), "no account belongs to its subject 'ann'")

    def test_who_is_refused(self):
        with Provider() as provider, Provider() as foreign:
            server = self.serve(provider, auto_provision=True)
            self.refused(server, foreign.token("ann"), "its issuer is not trusted")
            self.refused(server, provider.token("ann", "another"), "it is not for 'kalamdb' (aud)")
            head, payload, signature = provider.token("ann").split(".")
            self.refused(server, ".".join((head, payload, signature[:-8] + "AAAAAAAA")), "its signature is wrong")
            # Names of accounts that log in with a password are theirs.
            self.root.sql("CREATE USER 'carl' WITH PASSWORD 'pw-of-carl-12' ROLE dba")
            self.refused(server, provider.token("carl"), "User 'carl' already exists")
            for name in ("root", "Admin", "a/b"):
                self.refused(server, provider.token(name), "no account may be called '%s'" % name)
            # The provider begins anew with other keys. The server asks for them when it sees the first of their tokens.
            old = provider.token("ann")
            provider.stop()
            provider.start()
            deadline = time.time() + 30
            while True:
                try:
                    Client(server, "ann", provider.token("ann")).sql("SELECT 1")
                    break
                except SqlError as e:
                    self.assertLess(time.time(), deadline, e)
            self.refused(server, old, "its issuer has no such key")

    def test_a_withdrawn_key_counts_for_ten_minutes_at_most(self):
        with Provider() as provider:
            server = Server(extra=GENEROUS + provider.config(auto_provision=True))
            self.addCleanup(server.__exit__)
            set_clock = settable_clock(server, monotonic_too=True)
            server.start()
            early, late = provider.token("ann"), provider.token("bob")
            Client(server, "ann", early).sql("SELECT 1")
            provider.stop()
            provider.start()  # with other keys, and no token tells the server of them
            set_clock(540)
            Client(server, "bob", late).sql("SELECT 1")
            set_clock(610)
            for token in (late, early):
                self.refused(server, token, "its issuer has no such key")

    def test_accounts_are_linked_or_there_are_none(self):
        with Provider() as provider:
            server = self.serve(provider)
            self.refused(server, provider.token("ann"), "no account belongs to its subject 'ann'")
            link = json.dumps({"provider": provider.issuer, "subject": "ann"})
            self.root.sql("CREATE USER 'boss' WITH OAUTH '%s' ROLE dba" % link)
            boss = Client(server, "boss", provider.token("ann"))
            self.assertEqual(boss.rows("SELECT CURRENT_USER()"), [["boss"]])
            self.assertIn("already has this identity", self.root.error("CREATE USER 'second' WITH OAUTH '%s' ROLE user" % link).message)
            self.root.sql("DROP USER boss; CREATE USER 'second' WITH OAUTH '%s' ROLE user" % link)
            self.assertEqual(Client(server, "second", provider.token("ann")).rows("SELECT CURRENT_USER()"), [["second"]])

    def test_a_login_elsewhere_is_traded_for_tokens(self):
        with Provider() as provider:
            server = self.serve(provider, auto_provision=True, display_name="Work")
            options = json.loads(server.request("GET", "/v1/api/auth/login-options")[2])
            self.assertEqual(options["oidc"], {"display_name": "Work", "authorization_endpoint": provider.issuer + "/auth", "client_id": "kalamdb", "scope": "openid email"})
            code, verifier = provider.code("ann")
            body = {"code": code, "code_verifier": verifier, "redirect_uri": provider.redirect}
            status, _, answer = server.request("POST", "/v1/api/auth/oidc/exchange-code", body)
            self.assertEqual(status, 200, answer)
            tokens = json.loads(answer)
            self.assertEqual(Client(server, "ann", tokens["access_token"]).rows("SELECT CURRENT_USER()"), [["ann"]])
            status, _, answer = server.request("POST", "/v1/api/auth/refresh", headers={"Authorization": "Bearer " + tokens["refresh_token"]})
            self.assertEqual(status, 200, answer)
            self.assertEqual(server.request("POST", "/v1/api/auth/oidc/exchange-code", body)[0], 401)  # a code is good once
            self.assertEqual(server.request("POST", "/v1/api/auth/oidc/exchange-token", {"token": provider.token("ann")})[0], 200)
            self.assertEqual(server.request("POST", "/v1/api/auth/oidc/exchange-token", b'{"token": "%s"}' % provider.token("ann").encode(),
                                            {"Content-Type": "text/plain"})[0], 400)  # any page may send that
            self.assertEqual(server.request("POST", "/v1/api/auth/oidc/exchange-token", {"token": provider.token("ann", "another")})[0], 401)

    def test_people_log_in_to_the_page(self):
        port = free_port()
        with Provider("http://127.0.0.1:%d/ui/" % port) as provider:
            server = Server(extra=GENEROUS + provider.config(auto_provision=True, display_name="Work"))
            self.addCleanup(server.__exit__)
            server.port = port
            server.start()
            done = subprocess.run(["node", os.path.join(npm.ROOT, "tests", "page", "login.mjs"), "http://127.0.0.1:%d/ui/" % port],
                                  env={**os.environ, "PACKAGES": npm.install("page")}, stdout=subprocess.PIPE, text=True, timeout=120)
            self.assertEqual(json.loads(done.stdout), [])

    def test_a_withdrawn_key_does_not_count_while_the_new_keys_are_fetched(self):
        with Provider() as provider, concurrent.futures.ThreadPoolExecutor() as pool:
            server = Server(extra=GENEROUS + provider.config(auto_provision=True))
            self.addCleanup(server.__exit__)
            set_clock = settable_clock(server, monotonic_too=True)
            server.start()
            tokens = [provider.token("ann") for _ in range(4)]
            Client(server, "ann", tokens.pop()).sql("SELECT 1")
            provider.stop()
            provider.start()
            set_clock(610)
            provider.process.send_signal(signal.SIGSTOP)
            answers = [pool.submit(Client(server, "ann", token).post, {"sql": "SELECT 1"}) for token in tokens]
            # Less than the time after which the server takes the issuer for gone.
            concurrent.futures.wait(answers, timeout=0.3, return_when=concurrent.futures.FIRST_COMPLETED)
            provider.process.send_signal(signal.SIGCONT)
            self.assertNotIn(200, [answer.result()[0] for answer in answers])

    def test_an_issuer_that_does_not_answer_holds_nobody_else_up(self):
        with Provider() as provider:
            server = self.serve(provider, auto_provision=True)
            token = provider.token("ann")
            server.stop()
            server.start()
            self.root = server.login()
            provider.process.send_signal(signal.SIGSTOP)
            waiting = [socket.create_connection(("127.0.0.1", server.port), timeout=60) for _ in range(20)]
            body = b'{"sql": "SELECT 1"}'
            for s in waiting:
                # The body comes in two parts, while the issuer is asked.
                s.sendall(b"POST /v1/api/sql HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: %d\r\nAuthorization: Bearer %s\r\n\r\n%s"
                          % (len(body), token.encode(), body[:5]))
            for _ in range(4):
                begun = time.monotonic()
                self.root.sql("SELECT 1")
                server.login()
                self.assertLess(time.monotonic() - begun, 5)  # the server waits 10 s for the issuer
            # Nor does it take memory for strangers: who says much before the server knows him has to go.
            live = websocket.create_connection("ws://127.0.0.1:%d/v1/ws" % server.port, timeout=30)
            live.send(json.dumps({"type": "authenticate", "method": "jwt", "token": token}))
            live.send(json.dumps({"type": "subscribe", "subscription": {"id": "x" * 20000, "sql": "SELECT 1"}}))
            opcode, data = live.recv_data()
            self.assertEqual((opcode, data[:2]), (websocket.ABNF.OPCODE_CLOSE, (1008).to_bytes(2, "big")))
            live.close()
            for s in waiting:
                s.sendall(body[5:])
            provider.process.send_signal(signal.SIGCONT)
            for s in waiting:
                self.assertTrue(s.recv(65536).startswith(b"HTTP/1.1 200 OK"))
                s.close()

    def test_many_new_tokens_at_once_and_keys_that_are_known(self):
        with Provider() as provider:
            server = self.serve(provider, auto_provision=True)
            Client(server, "ann", provider.token("ann")).sql("SELECT 1")
            tokens = [provider.token("ann") for _ in range(60)]
            provider.process.send_signal(signal.SIGSTOP)
            body = b'{"sql": "SELECT 1"}'
            request = b"POST /v1/api/sql HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: %d\r\nAuthorization: Bearer %s\r\n\r\n%s"
            # A stranger has the issuer asked for a key that there is not.
            _, payload, signature = tokens.pop().split(".")
            forged = base64.urlsafe_b64encode(b'{"alg":"RS256","kid":"none"}').decode().rstrip("=")
            stranger = socket.create_connection(("127.0.0.1", server.port), timeout=60)
            stranger.sendall(request % (len(body), ".".join((forged, payload, signature)).encode(), body))
            clients = [socket.create_connection(("127.0.0.1", server.port), timeout=5) for _ in tokens]
            for s, token in zip(clients, tokens):
                s.sendall(request % (len(body), token.encode(), body))
            for s in clients:
                self.assertTrue(s.recv(65536).startswith(b"HTTP/1.1 200 OK"))
                s.close()
            stranger.close()
            provider.process.send_signal(signal.SIGCONT)


if __name__ == "__main__":
    unittest.main()
