"""A client that leaves its requests unfinished does not take the memory that the requests of others need."""
import json
import select
import socket
import unittest

from kalamdb import GENEROUS, PASSWORD, Server

SOCKETS = 150


class TestRequestMemory(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server(GENEROUS + '[memory]\nbudget = "128MiB"\n'))
        self.root = self.server.login()
        self.root.sql("; ".join("CREATE USER %s WITH PASSWORD '%s' ROLE user" % (name, PASSWORD) for name in ("ann", "bob")))
        self.ann, self.bob = self.server.login("ann"), self.server.login("bob")

    def connect(self):
        return self.enterContext(socket.create_connection(("127.0.0.1", self.server.port), timeout=10))

    def head(self, client, size, more=""):
        return ("POST /v1/api/sql HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: application/json\r\n%sContent-Length: %d\r\n\r\n"
                % (client.token, more, size)).encode()

    def hold(self, beginning):
        """Sends it on new connections until the server refuses one."""
        sockets = []
        while len(sockets) < SOCKETS:
            sockets.append(self.connect())
            sockets[-1].sendall(beginning)
            self.server.request("GET", "/health")
            if refused := select.select(sockets, [], [], 0)[0]:
                return self.assertIn(b" 503 ", refused[0].recv(100))
        self.fail("none is refused")

    def assert_served(self, client):
        """Its body comes after its head, so it has to be kept."""
        body = json.dumps({"sql": "SELECT length('%s')" % ("x" * 50_000)}).encode()
        connection = self.connect()
        connection.sendall(self.head(client, len(body), "Expect: 100-continue\r\n"))
        self.assertIn(b" 100 ", connection.recv(1000))
        connection.sendall(body)
        self.assertIn(b" 200 ", connection.recv(1000))

    def test_heads_of_an_address(self):
        self.hold(b"GET /health HTTP/1.1\r\nHost: x\r\nX: " + b"x" * 30_000)
        self.assert_served(self.bob)

    def test_bodies_of_an_account(self):
        for size in (200_000, 30_000):
            self.hold(self.head(self.ann, size + 1) + b" " * size)
        self.assert_served(self.bob)

    def test_one_account_may_use_what_nobody_else_needs(self):
        body = json.dumps({"sql": "SELECT length('%s')" % ("x" * 100_000)}).encode()
        connections = [self.connect() for _ in range(5)]
        for connection in connections:
            connection.sendall(self.head(self.ann, len(body)) + body[:-1])
        for connection in connections:
            connection.sendall(body[-1:])
            self.assertIn(b" 200 ", connection.recv(1000))


if __name__ == "__main__":
    unittest.main()
