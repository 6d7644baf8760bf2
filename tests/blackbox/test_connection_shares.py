"""One account cannot take the connections that the others need."""
import json
import select
import socket
import unittest

from clusters import until
from kalamdb import GENEROUS, PASSWORD, Server
from pgwire import SYNC, PgServer, Wire, bind, execute, message, parse
from wsloop import Loop, Socket


def ask_without_reading(port, token, sql, timeout=30):
    """Returns the socket of the request. It is so small that the answer soon fills it."""
    s = socket.socket()
    s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
    s.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 536)
    s.settimeout(timeout)
    s.connect(("127.0.0.1", port))
    body = json.dumps({"sql": sql}).encode()
    s.sendall(b"POST /v1/api/sql HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: application/json\r\n"
              b"Content-Length: %d\r\n\r\n%s" % (token.encode(), len(body), body))
    return s


class Visitor:
    def __init__(self, loop, server, client):
        self.admitted = self.closed = False
        self.socket = Socket(loop, server.port, client.token, self)

    def on_open(self):
        self.admitted = True

    def on_message(self, message):
        pass

    def on_closed(self, _):
        self.closed = True


class ConnectionShares(unittest.TestCase):
    def test_users_leave_memory_of_sessions_to_services(self):
        server = self.enterContext(PgServer(postgres="max_session_memory_bytes = 8388608"))
        root = server.login()
        for user in "abcdef":
            root.sql("CREATE USER %s WITH PASSWORD '%s' ROLE user" % (user, PASSWORD))
            session = Wire(server, user)
            self.addCleanup(session.close)
            self.assertTrue(any("E53400" in session.ask(parse("SELECT '%s'" % ("x" * 4000), "s%d" % i) + SYNC) for i in range(1000)))
        admin = Wire(server)
        self.addCleanup(admin.close)
        self.assertNotIn("E", admin.ask(parse("SELECT '%s'" % ("x" * 100000), "large") + SYNC))

    def test_an_ordinary_account_has_a_limit_of_live_connections(self):
        server = self.enterContext(Server(GENEROUS.replace("max_subscriptions_per_user = 1000000", "max_subscriptions_per_user = 100")))
        root = server.login()
        root.sql("CREATE USER eve WITH PASSWORD '%s' ROLE user; CREATE USER ann WITH PASSWORD '%s' ROLE user" % (PASSWORD, PASSWORD))
        eve, loop = server.login("eve"), Loop()

        def visit(client, count):
            visitors = [Visitor(loop, server, client) for _ in range(count)]
            loop.until(lambda: all(v.admitted or v.closed for v in visitors), 30)
            return [v for v in visitors if v.admitted]

        held = visit(eve, 210)
        self.assertEqual(len(held), 200)
        status, _, events = server.request("GET", "/v1/api/live?sql=SELECT%201", headers={"Authorization": "Bearer " + eve.token})
        self.assertEqual((status, events[:34]), (200, b'data: {"type":"close","code":1013,'))  # a browser tries again
        self.assertEqual(len(visit(server.login("ann"), 1)), 1)
        self.assertEqual(len(visit(root, 210)), 210)
        held[0].socket.close()
        until(lambda: visit(eve, 1), "a closed connection frees its place")

    def test_a_websocket_counts_against_its_address_until_its_socket_is_closed(self):
        server = self.enterContext(Server("[rate_limit]\nmax_connections_per_ip = 2", performance="client_disconnect_timeout = 60"))

        def upgrade():
            s = self.enterContext(socket.create_connection(("127.0.0.1", server.port), timeout=30))
            s.sendall(b"GET /v1/ws HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
                      b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\nX-Forwarded-For: 203.0.113.9\r\n\r\n")
            return s, s.recv(1000)[9:12]

        for _ in range(2):
            ended, status = upgrade()
            self.assertEqual(status, b"101")
            ended.sendall(b"\x88\x80\0\0\0\0")
            self.assertEqual(ended.recv(100)[:1], b"\x88")
        self.assertEqual(upgrade()[1], b"503")
        ended.close()
        until(lambda: upgrade()[1] == b"101", "a closed socket frees its place")

    def start_with_accounts(self):
        server = self.enterContext(PgServer(performance="max_request_memory_bytes = 16777216"))
        for name in ("eve", "ann"):
            server.login().sql("CREATE USER %s WITH PASSWORD '%s' ROLE user" % (name, PASSWORD))
        return server

    def test_an_account_that_reads_no_answers_gets_no_more(self):
        server = self.start_with_accounts()
        eve, unread = server.login("eve"), []
        while len(unread) < 200:
            unread.append(s := self.enterContext(ask_without_reading(server.port, eve.token, "SELECT repeat('x', 120000)")))
            if s.recv(12) != b"HTTP/1.1 200":
                break
        self.assertLess(len(unread), 200)
        self.assertEqual(eve.post({"sql": "SELECT 1"})[0], 429)
        self.assertEqual(server.login("ann").post({"sql": "SELECT 1"})[0], 200)
        self.assertEqual(eve.get("/v1/api/auth/me")[0], 200)
        for s in unread:
            s.close()
        until(lambda: eve.post({"sql": "SELECT 1"})[0] == 200, "the account is served again")

    def test_unread_rows_of_sessions_that_were_logged_out_still_count(self):
        server, ended = self.start_with_accounts(), []
        for _ in range(8):
            ended.append(session := Wire(server, "eve"))
            self.addCleanup(session.close)
            session.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            session.send(parse("SELECT a, a, a, a, a, a, a, a FROM (SELECT repeat('x', 1000000) a) t"), bind(), execute(most=1), SYNC)
            until(lambda: b"xxxx" in session.socket.recv(100, socket.MSG_PEEK), "the row is being sent")
            server.login().sql("ALTER USER eve LOGOUT")
        waiting = Wire(server, "eve")
        self.addCleanup(waiting.close)
        waiting.send(message("Q", "SELECT count(*) FROM generate_series(1, 3)"))
        self.assertEqual(select.select([waiting.socket], [], [], 0.5)[0], [])
        ended[0].close()
        self.assertEqual(waiting.read()[0], "T")

    def test_an_administrator_gets_a_session_when_all_are_taken(self):
        server = self.enterContext(PgServer(performance="max_connections = 4"))
        server.login().sql("CREATE USER eve WITH PASSWORD '%s' ROLE service" % PASSWORD)
        for _ in range(4):
            self.addCleanup(Wire(server, "eve").close)
        self.assertEqual(server.psql("-Atc", "SELECT 1"), "1\n")


if __name__ == "__main__":
    unittest.main()
