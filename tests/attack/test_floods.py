"""One ordinary account repeats, over many connections at once, requests that are each small enough to be answered where they
arrive. Others, whose requests arrive there too, do not notice."""
import concurrent.futures
import contextlib
import gzip
import json
import re
import selectors
import socket
import struct
import threading
import time
import unittest

from bystanders import AttackTest, Bystanders
from kalamdb import GENEROUS, PASSWORD, Server, msgpack, sized, websocket

CONNECTIONS = 64
# A flood lasts this long, and on a slow machine until it has had its answers.
SECONDS = sized(1.5, 3)
LEAST_ANSWERS = 10
PATIENCE_SECONDS = 60


def rows(count):
    return ", ".join(["(1)"] * count)


FLOODS = {
    "more rows than a statement may write": "INSERT INTO bag.t (id) VALUES " + ",".join(["(1)"] * 4000),
    "rows with one key": "INSERT INTO bag.t (id) VALUES " + rows(2000),
    "a transaction that is refused": "BEGIN; INSERT INTO bag.t (id) VALUES %s; COMMIT" % rows(780),
    "many short statements": "; ".join(["SELECT 1"] * 1600),
    "a long sum": "SELECT " + "+".join(["1"] * 8000),
    "a list of keys": "SELECT id FROM bag.t WHERE id IN (%s)" % ",".join(str(i) for i in range(3500)),
    "words without a sense": "SELECT " + "a " * 8000,
    "conditions": "SELECT id FROM bag.t WHERE " + " OR ".join(["id = 1"] * 1600),
    "a long document": "UPDATE bag.t SET v = '%s' WHERE id = 1" % ("x" * 500000),
    "a document": "UPDATE bag.t SET v = '%s' WHERE id = 1" % ("x" * 16000),
    "rows of one's own, read over and over": "SELECT * FROM bag.t WHERE v <> '1' LIMIT 1000",
}


def post(token, body, headers=""):
    head = ("POST /v1/api/sql HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\n%sContent-Length: %d\r\n\r\n"
            % (token, headers or "Content-Type: application/json\r\n", len(body)))
    return head.encode() + body


def form(fields):
    """A multipart body with a boundary of b."""
    return b"".join(b'--b\r\nContent-Disposition: form-data; name="%s"\r\n\r\n%s\r\n' % field for field in fields) + b"--b--\r\n"


PACKED = "Content-Type: %s\r\nContent-Encoding: gzip\r\n"
# Requests that take longer to read than to send.
BODIES = {
    "blanks": (PACKED % "application/json", gzip.compress(b'{"sql":"SELECT 1"' + b" " * 2000000 + b"}")),
    "form fields": (PACKED % "multipart/form-data; boundary=b",
               gzip.compress(form([(b"sql", b"SELECT 1")] + [(b"p%d" % i, b"x" * 500000) for i in range(19)]))),
    "many values": ("", json.dumps({"sql": "SELECT 1", "x": [[]] * 400000}, separators=(",", ":")).encode()),
}


class Flood:
    """`with Flood(server, request)`: each connection asks again as soon as it has its answer. The block ends when the server has
    finished the last requests, so that no flood waits behind the one before it."""

    def __init__(self, server, request):
        self.request = request
        self.port = server.port
        self.answers = 0
        self.flows = threading.Event()  # set when it has had more than LEAST_ANSWERS answers
        self.over = threading.Event()

    def _work(self):
        with selectors.DefaultSelector() as selector, contextlib.ExitStack() as sockets:
            connections = [sockets.enter_context(socket.create_connection(("127.0.0.1", self.port), timeout=PATIENCE_SECONDS))
                           for _ in range(CONNECTIONS)]
            for c in connections:
                selector.register(c, selectors.EVENT_READ)
                with contextlib.suppress(ConnectionError):
                    c.sendall(self.request)
            while not self.over.is_set():
                for key, _ in selector.select(0.1):
                    if not self._ask_again(key.fileobj):
                        selector.unregister(key.fileobj)
            for c in connections:
                with contextlib.suppress(OSError):  # the server has closed it
                    c.shutdown(socket.SHUT_WR)
            for c in connections:
                with contextlib.suppress(ConnectionError):
                    while c.recv(1 << 20):
                        pass

    def _ask_again(self, connection):
        """False: the server has closed the connection, as it may after a refusal."""
        try:
            # Answers of a flood are short, or their beginning is as good as their end.
            if not connection.recv(1 << 20):
                return False
            self.answers += 1
            if self.answers > LEAST_ANSWERS:
                self.flows.set()
            connection.sendall(self.request)
        except ConnectionError:
            return False
        return True

    def __enter__(self):
        self.pool = concurrent.futures.ThreadPoolExecutor(1)
        self.work = self.pool.submit(self._work)
        return self

    def __exit__(self, *_):
        self.over.set()
        self.pool.shutdown()
        self.work.result()  # raises what ended the flood early


class TestFloods(AttackTest):
    @classmethod
    def setUpClass(cls):
        cls.server = Server(GENEROUS, bcrypt_cost=4)
        cls.server.start()
        root = cls.server.login()
        Bystanders.prepare(root)
        root.sql("CREATE NAMESPACE bag; CREATE TABLE bag.t (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
        root.sql("CREATE USER 'mallory' WITH PASSWORD '%s' ROLE user" % PASSWORD)
        mallory = cls.server.login("mallory")
        mallory.sql("INSERT INTO bag.t (id, v) VALUES " + ", ".join("(%d, 'row %d')" % (i, i) for i in range(1, 2001)))
        cls.token = mallory.token

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def flood(self, request):
        others = Bystanders(self.server)
        with Flood(self.server, request) as flood, others:
            time.sleep(SECONDS)
            self.assertTrue(flood.flows.wait(PATIENCE_SECONDS), "the flood did not flow")
        others.check(self)

    def test_scripts_of_the_page_unpacked(self):
        page = self.server.request("GET", "/ui/", headers={"Accept-Encoding": "identity"})[2]
        script = re.search(rb'src="([^"]+)"', page).group(1)
        self.flood(b"GET %s HTTP/1.1\r\nHost: x\r\n\r\n" % script)

    def follow(self, sockets, message, packed=False):
        """Sends `message` over so many live connections, as often as the server lets them, and reads nothing."""
        token = [] if packed else ["Authorization: Bearer " + self.token]
        connections = []
        for _ in range(sockets):
            ws = websocket.create_connection("ws://127.0.0.1:%d/v1/ws" % self.server.port, timeout=5, header=token)
            self.addCleanup(ws.close)
            if packed:
                ws.send(json.dumps({"type": "authenticate", "method": "jwt", "token": self.token,
                                    "protocol": {"serialization": "msgpack", "compression": "gzip"}}))
                ws.recv()
            connections.append(ws)
        others = Bystanders(self.server)
        with others:
            deadline = time.monotonic() + SECONDS
            while time.monotonic() < deadline:
                for ws in connections:
                    try:
                        ws.send_binary(message) if packed else ws.send(message)
                    except (OSError, websocket.WebSocketException):
                        pass  # the server had enough
                time.sleep(0.02)
        others.check(self)

    def test_messages_that_unpack_to_a_mebibyte(self):
        self.follow(32, gzip.compress(msgpack.packb({"type": "ping", "x": "a" * 1000000})), packed=True)

    def test_messages_of_many_values(self):
        self.follow(8, json.dumps({"type": "ping", "x": [[]] * 300000}, separators=(",", ":")))

    def test_long_subscriptions(self):
        sql = "SELECT id FROM bag.t WHERE id IN (%s)" % ",".join(["1"] * 15000)
        self.follow(32, json.dumps({"type": "subscribe", "subscription": {"id": "s", "sql": sql}}))

    def test_messages_that_never_end_take_no_memory(self):
        before = self.server.memory()[1]
        unfinished = struct.pack("!BBQ", 0x81, 0xff, 1 << 20) + b"mask" + b"x" * 1000000
        others, sockets = Bystanders(self.server), []
        with others:
            for i in range(400):
                s = socket.create_connection(("127.0.0.1", self.server.port), timeout=5)
                self.addCleanup(s.close)
                authorization = "Authorization: Bearer %s\r\n" % self.token if i % 2 else ""
                s.sendall(("GET /v1/ws HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
                           "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n%s\r\n"
                           % authorization).encode())
                s.settimeout(0.2)
                try:
                    s.recv(1000)
                    s.sendall(unfinished)
                except OSError:
                    pass  # the server had enough
                sockets.append(s)
            taken = (self.server.memory()[1] - before) / 1024
        self.assertLess(taken, 160, "MiB more")  # performance.max_request_memory_bytes is 128
        others.check(self)


def add_flood(name, body, headers=""):
    def test(self):
        self.flood(post(self.token, body, headers))

    setattr(TestFloods, "test_" + name.replace(" ", "_").replace("'", ""), test)


for _name, _sql in FLOODS.items():
    add_flood(_name, json.dumps({"sql": _sql}).encode())
for _name, (_headers, _body) in BODIES.items():
    add_flood("a body of " + _name, _body, _headers)

if __name__ == "__main__":
    unittest.main()
