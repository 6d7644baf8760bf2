"""Many connections that are ready in one turn of the loop, whose answers it holds back to send them together."""
import contextlib
import json
import signal
import socket
import unittest

from pgwire import PgServer, Wire, message

HEALTH = b"GET /health HTTP/1.1\r\nHost: x\r\n\r\n"
UPGRADE = (b"GET /v1/ws HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
           b"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n")
EACH = 20  # more than the loop holds at once


def read_until(connection, end):
    """`end` None: until the server closes."""
    got = b""
    while end is None or end not in got:
        more = connection.recv(65536)
        if not more:
            break
        got += more
    return got


class TestReadyTogether(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(PgServer())
        self.token = self.server.login().token

    def connect(self):
        connection = self.enterContext(socket.create_connection(("127.0.0.1", self.server.port), timeout=30))
        connection.sendall(HEALTH)
        read_until(connection, b"}")
        return connection

    def select(self, n, headers=""):
        body = json.dumps({"sql": "SELECT $1 + 0", "params": [n]})
        return ("POST /v1/api/sql HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: application/json\r\n%s"
                "Content-Length: %d\r\n\r\n%s" % (self.token, headers, len(body), body)).encode()

    def test_every_answer_arrives_whatever_follows_its_request(self):
        kept, closing, half_closed, upgrading = ([self.connect() for _ in range(EACH)] for _ in range(4))
        sessions = [self.enterContext(contextlib.closing(Wire(self.server))) for _ in range(EACH)]
        self.server.process.send_signal(signal.SIGSTOP)
        try:
            for n in range(EACH):
                kept[n].sendall(self.select(n))
                closing[n].sendall(self.select(n, "Connection: close\r\n"))
                half_closed[n].sendall(self.select(n))
                half_closed[n].shutdown(socket.SHUT_WR)
                upgrading[n].sendall(self.select(n) + UPGRADE)
                sessions[n].send(message("Q", "SELECT 1"), message("X") if n % 2 else b"")
        finally:
            self.server.process.send_signal(signal.SIGCONT)
        for n in range(EACH):
            row = b'"rows":[["%d"]]' % n
            self.assertIn(row, read_until(closing[n], None))
            self.assertIn(row, read_until(half_closed[n], None))
            self.assertRegex(read_until(upgrading[n], b" 101 "), rb"(?s)^HTTP/1.1 200 .*HTTP/1.1 101 ")
            self.assertEqual(sessions[n].ask(), "T D C Z")
            self.assertIn(row, read_until(kept[n], b'"took"'))
            kept[n].sendall(self.select(n, "Connection: close\r\n"))
            self.assertIn(row, read_until(kept[n], None))


if __name__ == "__main__":
    unittest.main()
