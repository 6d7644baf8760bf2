"""Clients that send as fast as they can, without waiting for answers, over HTTP, WebSocket and PostgreSQL's wire; and sessions of that
wire that keep as much as they can."""
import contextlib
import gzip
import json
import multiprocessing
import selectors
import socket
import struct
import unittest

from bystanders import AttackTest, Bystanders
from kalamdb import GENEROUS, sized, websocket
from pgwire import SYNC, PgServer, Wire, bind, execute, message, parse
from test_floods import post
from test_statements import fill, prepare

SECONDS = sized(1, 1.5)
MOST_MIB = 224


def frame(payload, opcode=1):
    size = len(payload)
    length = bytes([128 | size]) if size < 126 else struct.pack("!BH", 254, size) if size < 65536 else struct.pack("!BQ", 255, size)
    return bytes([128 | opcode]) + length + b"\0\0\0\0" + payload


def pump(sockets, data):
    """Until it is killed."""
    rest = dict.fromkeys(sockets, b"")
    selector = selectors.DefaultSelector()
    for s in sockets:
        s.setblocking(False)
        selector.register(s, selectors.EVENT_READ | selectors.EVENT_WRITE)
    while True:
        for key, events in selector.select():
            s = key.fileobj
            try:
                if events & selectors.EVENT_READ and not s.recv(1 << 18):
                    raise ConnectionError
                if events & selectors.EVENT_WRITE:
                    rest[s] = rest[s] or memoryview(data)
                    rest[s] = rest[s][s.send(rest[s]):]
            except ConnectionError:
                selector.unregister(s)


class TestStreams(AttackTest):
    def setUp(self):
        self.server = self.enterContext(PgServer(GENEROUS.replace("max_messages_per_sec = 1000000\n", "")))
        root, mallory = prepare(self.server)
        fill(root, mallory)
        self.token = mallory.token

    def plain(self):
        return socket.create_connection(("127.0.0.1", self.server.port))

    def live(self, options="", known=True):
        return websocket.create_connection("ws://127.0.0.1:%d/v1/ws%s" % (self.server.port, options),
                                           header=["Authorization: Bearer " + self.token] * known).sock

    def session(self):
        return Wire(self.server, "mallory").socket

    def stream(self, connect, connections, data):
        sockets = [self.enterContext(connect()) for _ in range(connections)]
        attacker = multiprocessing.get_context("fork").Process(target=pump, args=(sockets, data))
        attacker.start()
        self.addCleanup(attacker.kill)
        with Bystanders(self.server) as others:
            attacker.join(SECONDS)
        self.assertIsNone(attacker.exitcode)
        print("       %4.0f MiB; %s" % (others.peak_mib(), others.summary()), flush=True)
        others.check(self)
        self.assertLess(others.peak_mib(), MOST_MIB)

    def test_requests_for_nothing(self):
        self.stream(self.plain, 200, b"GET /x HTTP/1.1\r\n\r\n" * 3500)

    def test_packed_bodies_that_no_route_reads(self):
        request = post(self.token, gzip.compress(b" " * 2000000), "Content-Encoding: gzip\r\n")
        self.stream(self.plain, 64, request.replace(b"/sql", b"/topics/ack") * 25)

    def test_empty_frames(self):
        self.stream(lambda: self.live(known=False), 100, frame(b"", 2) * 11000)

    def test_pings(self):
        self.stream(lambda: self.live(known=False), 100, frame(b"", 9) * 11000)

    def test_long_messages(self):
        self.stream(self.live, 64, frame(b'{"type":"ping","x":"%s"}' % (b"a" * 1000000)))

    def test_packed_messages_with_a_wrong_end(self):
        self.stream(lambda: self.live("?serialization=msgpack"), 64, frame(gzip.compress(b"a" * 262000)[:-4] + b"xxxx", 2) * 50)

    def test_short_subscriptions_that_compute(self):
        subscription = {"id": "s", "sql": "SELECT id FROM bag.t WHERE id = LENGTH(UPPER(REPEAT('é', 150000)))"}
        self.stream(self.live, 32, frame(json.dumps({"type": "subscribe", "subscription": subscription}).encode()) * 50)

    def test_scripts(self):
        self.stream(self.session, 32, message("Q", "SHOW ALL; SELECT 1;" * 5000))

    def test_pipelines(self):
        self.stream(self.session, 64, (parse("SELECT * FROM bag.t WHERE v = $1") + bind(b"x") + execute() + SYNC) * 1000)

    def test_long_arrays(self):
        array = b"{%s}" % b",".join([b"1"] * 20000)
        self.stream(self.session, 64, parse("SELECT id FROM bag.t WHERE id = ANY ($1)") + bind(array) + execute() + SYNC)

    def test_functions_of_the_catalog_in_each_other(self):
        self.stream(self.session, 64, message("Q", "SELECT " + "format_type(1," * 30 + "1" + ")" * 30))

    def test_queries_in_each_other_to_be_described(self):
        self.stream(self.session, 8, parse("SELECT *, * FROM (" * 60 + "SELECT $1" + ") s" * 60) + message("D", b"S", "") + SYNC)

    def test_what_sessions_keep_has_a_bound(self):
        for keep in (lambda name: parse("SELECT '%s'" % ("x" * 1000000), name) + SYNC,
                     lambda name: message("Q", "DECLARE %s CURSOR WITH HOLD FOR SELECT repeat(v, 1000) FROM bag.t" % name)):
            sessions = [Wire(self.server, "mallory") for _ in range(4)]
            with contextlib.suppress(ConnectionError):  # there was no room for the message itself
                self.assertTrue(any("E53400" in sessions[i % 4].ask(keep("k%d" % i)) for i in range(100)))
            self.assertNotIn("E", Wire(self.server, "calm").ask(keep("other")))
            for session in sessions:
                session.close()


if __name__ == "__main__":
    unittest.main()
