"""Connections that do nothing, send slowly, never read, or come in floods. Others go on working."""
import json
import socket
import time
import unittest

from bystanders import AttackTest, Bystanders, Connection
from kalamdb import GENEROUS, PASSWORD, Server, sized

FILES = 2000
# How long an attack is held up while the others are measured.
HOLD_SECONDS = sized(2, 3)


def head(path, size, token=None):
    authorization = "Authorization: Bearer %s\r\n" % token if token else ""
    return ("POST %s HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\n%sContent-Length: %d\r\n\r\n"
            % (path, authorization, size)).encode()


class TestConnections(AttackTest):
    def serve(self, **options):
        server = Server(GENEROUS, bcrypt_cost=12, **options)
        self.addCleanup(server.__exit__)
        server.start()
        self.root = server.login()
        Bystanders.prepare(self.root)
        return server

    def open(self, server, count):
        """As many connections as the server takes, at most `count`."""
        out = []
        for _ in range(count):
            try:
                out.append(socket.create_connection(("127.0.0.1", server.port), timeout=5))
            except OSError:
                break
        self.addCleanup(lambda: [s.close() for s in out])
        return out

    def test_idle_ones_leave_the_store_its_files(self):
        server = self.serve(under=("prlimit", "--nofile=%d:%d" % (FILES, FILES)))
        others = Bystanders(server)
        with others:
            idle = self.open(server, FILES + 200)
            self.assertGreater(len(idle), 1000)
            # New files for the store: what was written leaves memory.
            for base in range(0, 40000, 2000):
                values = ", ".join("(%d, '%s')" % (10**15 + base + i, "x" * 500) for i in range(2000))
                self.root.sql("INSERT INTO calm.notes (id, v) VALUES " + values)
        others.check(self)
        for s in idle:
            s.close()
        self.assertEqual(server.login("calm").value("SELECT v FROM calm.notes WHERE id = 1"), "note 1")

    def test_slow_bodies_take_no_memory(self):
        server = self.serve()
        before = server.memory()[0]
        announced = 2000000
        others = Bystanders(server)
        with others:
            slow = self.open(server, 300)
            for s in slow:
                s.settimeout(0.5)
                try:
                    s.sendall(head("/v1/api/auth/login", announced) + b"x" * (announced // 2))
                except OSError:
                    pass  # refused at once: all the better
            deadline = time.monotonic() + HOLD_SECONDS
            while time.monotonic() < deadline:
                for s in slow:
                    try:
                        s.send(b"x")
                    except OSError:
                        pass
                time.sleep(0.5)
        others.check(self)
        self.assertLess((others.peak_mib() * 1024 - before) / 1024, 64, "MiB more at the peak")

    def test_answers_that_nobody_reads_hold_nobody_up(self):
        server = self.serve()
        self.root.sql("CREATE USER 'mallory' WITH PASSWORD '%s' ROLE user" % PASSWORD)
        token = server.login("mallory").token
        body = json.dumps({"sql": "SELECT i, REPEAT('x', 1000) FROM generate_series(1, 10000000) s(i)"}).encode()
        others = Bystanders(server)
        with others:
            for s in self.open(server, 60):
                s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
                s.sendall(head("/v1/api/sql", len(body), token) + body)
            time.sleep(HOLD_SECONDS)
            # What needs a worker too gets one.
            begun = time.monotonic()
            self.root.sql("SELECT COUNT(*) FROM calm.notes a JOIN calm.notes b ON a.id = b.id")
            self.assertLess(time.monotonic() - begun, 2)
        others.check(self)

    def test_answers_of_batches_that_nobody_reads_take_no_memory(self):
        server = self.serve()
        self.root.sql("CREATE USER 'mallory' WITH PASSWORD '%s' ROLE user; CREATE USER TABLE calm.bulk (id INT PRIMARY KEY, v TEXT)" % PASSWORD)
        mallory = server.login("mallory")
        for first in range(0, 700, 100):
            mallory.sql("INSERT INTO calm.bulk VALUES " + ", ".join("(%d, repeat('x', 10000))" % (first + i) for i in range(100)))
        body = json.dumps({"sql": "SELECT * FROM calm.bulk; SELECT 1"}).encode()
        before = server.memory()[1]
        for s in self.open(server, 60):
            s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            s.sendall(head("/v1/api/sql", len(body), mallory.token) + body)
        time.sleep(HOLD_SECONDS)
        self.assertLess(server.memory()[1] - before, 64 << 10, "KiB")

    def test_a_flood_of_logins_starves_no_statement(self):
        server = self.serve()
        self.root.sql("CREATE USER 'eager' WITH PASSWORD '%s' ROLE user" % PASSWORD)
        body = json.dumps({"user": "eager", "password": PASSWORD})
        flood = [Connection(server.port, "127.0.0.2") for _ in range(20)]
        request = head("/v1/api/auth/login", len(body)) + body.encode()
        others = Bystanders(server)
        with others:
            for c in flood:
                c.socket.sendall(request * 10)
            begun = time.monotonic()
            self.root.sql("SELECT v, COUNT(*) FROM calm.notes GROUP BY v ORDER BY 2 LIMIT 3")
            self.assertLess(time.monotonic() - begun, 2)
            time.sleep(HOLD_SECONDS)
        for c in flood:
            c.close()
        # An honest login among them may be told to come back later.
        others.errors = [e for e in others.errors if not e.startswith(("login: 429", "login: 503"))]
        others.check(self)


if __name__ == "__main__":
    unittest.main()
