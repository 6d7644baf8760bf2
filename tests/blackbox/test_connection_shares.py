"""One account cannot take the connections that the others need."""
import socket
import unittest

from clusters import until
from kalamdb import GENEROUS, PASSWORD, Server
from pgwire import PgServer, Wire
from wsloop import Loop, Socket


def small_socket(port):
    """The server's answers soon fill it."""
    s = socket.socket()
    s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
    s.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 536)
    s.settimeout(30)
    s.connect(("127.0.0.1", port))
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

    def test_an_administrator_gets_a_session_when_all_are_taken(self):
        server = self.enterContext(PgServer(performance="max_connections = 4"))
        server.login().sql("CREATE USER eve WITH PASSWORD '%s' ROLE service" % PASSWORD)
        for _ in range(4):
            self.addCleanup(Wire(server, "eve").close)
        self.assertEqual(server.psql("-Atc", "SELECT 1"), "1\n")


if __name__ == "__main__":
    unittest.main()
