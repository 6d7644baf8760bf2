"""What a follower passes to the leader beside short requests: sessions of PostgreSQL's wire, and long uploads."""
import contextlib
import http.client
import json
import os
import signal
import socket
import struct
import tempfile
import time
import unittest

from clusters import REACHED, Cluster, until
from kalamdb import GENEROUS, PASSWORD, Client, SqlError
from network import Network
from pgwire import SYNC, PgServer, Wire, bind, execute, message, parse, psycopg
from tlsproxy import Authority
from uploads import END, address, begin_form, download, insert, part, post_form, staged

MEASURES = True  # a busy machine causes elections that nobody has planned
WAITS = True

ENDLESS = "SELECT sum(i % 7) FROM generate_series(1, 300000000000) g(i)"


def sockets_of(node):
    directory = "/proc/%d/fd/" % node.process.pid
    count = 0
    for name in os.listdir(directory):
        with contextlib.suppress(FileNotFoundError):
            count += os.readlink(directory + name).startswith("socket:")
    return count


class Relays(unittest.TestCase):
    def serve(self, extra=GENEROUS, **more):
        """The leader and its two followers."""
        self.cluster = self.enterContext(Cluster(3, extra, server=PgServer, **more))
        self.cluster.settle()
        leader = self.cluster.leader()
        self.root = leader.login()
        self.root.sql("CREATE TABLE public.t (id BIGINT PRIMARY KEY, v TEXT, f FILE) WITH (TYPE = 'SHARED')")
        return leader, *(node for node in self.cluster.nodes if node is not leader)

    def session(self, node, **more):
        return self.enterContext(contextlib.closing(node.pg(**more)))

    def wire(self, node):
        return self.enterContext(contextlib.closing(Wire(node)))

    def running(self):
        return int(self.root.value("SELECT count(*) FROM system.running_statements WHERE query LIKE 'SELECT sum%'"))


class Sessions(Relays):
    def use(self, follower, other):
        db, listener = self.session(follower), self.session(other)
        with db.transaction():
            db.execute("INSERT INTO t (id, v) VALUES (%s, %s)", (0, "first"))
            self.assertEqual(listener.execute("SELECT count(*) FROM t").fetchone(), (0,))
        self.assertEqual(listener.execute("SELECT v FROM t").fetchall(), [("first",)])
        rows = [(i, os.urandom(500).hex()) for i in range(1, 5001)]
        with db.cursor().copy("COPY t (id, v) FROM STDIN") as copy:
            for row in rows:
                copy.write_row(row)
        self.assertTrue(listener.execute("SELECT id, v FROM t WHERE id > 0 ORDER BY id").fetchall() == rows)
        listener.execute("LISTEN news")
        db.execute("NOTIFY news, 'hello'")
        self.assertEqual([n.payload for n in listener.notifies(timeout=30, stop_after=1)], ["hello"])
        with self.assertRaisesRegex(psycopg.OperationalError, "password authentication failed"):
            follower.pg(password="wrong")

    def test_a_session_at_a_follower_is_one_of_the_leader(self):
        self.use(*self.serve()[1:])

    def test_the_same_over_tls(self):
        authority = Authority(self.enterContext(tempfile.TemporaryDirectory()), "authority")
        files = authority.issue("node", "IP:127.0.0.1")
        _, follower, other = self.serve(tls=(*files, authority.file), env={"SSL_CERT_FILE": authority.file})
        self.assertTrue(self.session(follower).pgconn.ssl_in_use)
        self.use(follower, other)

    def test_a_statement_is_cancelled_at_any_node_and_ends_with_its_client(self):
        _, follower, other = self.serve()
        before = sockets_of(follower)
        wire = self.wire(follower)
        wire.send(message("Q", ENDLESS))
        until(self.running, "it runs")
        wire.port = other.pg_port
        wire.cancel()
        self.assertRegex(wire.ask(), "E57014 Z$")
        for ahead in (b"", message("Q", "SELECT 1") * 1000):
            wire = Wire(follower) if ahead else wire
            wire.send(message("Q", ENDLESS), ahead)
            until(self.running, "it runs")
            wire.close()
            until(lambda: not self.running(), "it ends")
        until(lambda: sockets_of(follower) <= before, "the follower closes its sockets")

    def test_a_request_to_cancel_arrives_although_its_sender_does_not_wait(self):
        _, follower, _ = self.serve()
        wire = self.wire(follower)
        wire.send(message("Q", ENDLESS))
        until(self.running, "it runs")
        with socket.create_connection((follower.host, follower.pg_port), 10) as other:
            other.sendall(message("", struct.pack("!i", 80877102), wire.key), socket.MSG_MORE)  # it leaves with the close
        wire.socket.settimeout(15)  # the time limit of the statement would end it later
        self.assertRegex(wire.ask(), "E57014 Z$")

    def test_forwarded_requests_do_not_count_for_the_address_of_the_follower(self):
        most = 6
        _, follower, _ = self.serve(GENEROUS + "limit_loopback_connections = true\nmax_http_connections_per_ip = %d\n" % most)
        body = os.urandom(20 << 20)
        path = address("public.t", insert(self.root, "public.t", 1, body))
        for i in range(most):
            self.root.sql("CREATE USER s%d WITH PASSWORD '%s' ROLE dba" % (i, PASSWORD))
            headers = {"Authorization": "Bearer " + follower.login("s%d" % i).token}
            for j in range(2):  # nobody reads the file, so the follower needs a further connection each time
                client = http.client.HTTPConnection(follower.host, follower.port, timeout=10, source_address=("127.0.%d.%d" % (i + 1, j + 1), 0))
                self.addCleanup(client.close)
                client.request("GET", path, headers=headers)
                self.assertEqual(client.getresponse().status, 200)

    def test_requests_to_cancel_have_a_rate_at_a_follower(self):
        rate = 20
        _, follower, _ = self.serve("")
        begun = time.monotonic()
        for _ in range(2 * rate):
            with socket.create_connection((follower.host, follower.pg_port), 10) as stranger:
                stranger.sendall(struct.pack("!iiii", 16, 80877102, 1, 2))
                self.assertEqual(stranger.recv(100), b"")
        self.assertGreater(time.monotonic() - begun, 0.9)

    def test_a_client_that_does_not_read_costs_a_follower_no_memory(self):
        _, follower, _ = self.serve()
        wire = self.wire(follower)
        before = follower.peak_mebibytes()
        wire.send(message("Q", "SELECT repeat('x', 10000) FROM generate_series(1, 10000)"))
        self.assertEqual(self.session(follower).execute("SELECT sum(i) FROM generate_series(1, 50000000) g(i)").fetchone(), (1250000025000000,))
        self.assertEqual(wire.ask().count("D"), 10000)
        self.assertLess(follower.peak_mebibytes() - before, 10)

    def test_sessions_end_when_the_leader_hangs_and_new_ones_reach_the_next(self):
        leader, *followers = self.serve()
        idle, busy = [self.wire(node) for node in followers], [self.wire(node) for node in followers]
        for wire in busy:  # the answer to the first statement does not make the session idle
            self.assertEqual(wire.ask(message("Q", "SELECT 1"), message("Q", ENDLESS)), "T D C Z")
        leader.pause()
        for wire in idle:
            self.assertIn(b"\0C57P01\0", wire.read()[1])
        for wire in busy:  # nobody knows what became of the statement
            self.assertRaises(ConnectionError, wire.read)
        self.cluster.leader(without=leader)
        leader.process.send_signal(signal.SIGCONT)

        def takes_sessions(node):  # not while it changes its role
            with contextlib.suppress(psycopg.OperationalError):
                return self.session(node).execute("SELECT 1").fetchone()
        for key, node in enumerate(self.cluster.nodes):
            until(lambda: takes_sessions(node), "it takes sessions")
            self.session(node).execute("INSERT INTO t (id) VALUES (%s)", (key,))

    def test_a_follower_that_is_stopped_lets_the_statement_finish(self):
        leader, follower, _ = self.serve()
        idle, busy = self.wire(follower), self.wire(follower)
        busy.ask(message("Q", "SELECT 1"), message("Q", ENDLESS))
        until(self.running, "it runs")
        follower.process.terminate()
        self.assertIn(b"\0C57P01\0", idle.read()[1])
        busy.port = leader.pg_port
        busy.cancel()
        self.assertRegex(busy.ask(), "E57014 Z$")
        self.assertIn(b"\0C57P01\0", busy.read()[1])
        self.assertEqual(follower.stop(), 0)

    def test_a_session_is_idle_after_a_copy_during_which_it_has_sent_a_sync(self):
        _, follower, _ = self.serve()
        wire = self.wire(follower)
        for row, end, answer in ((b"1\n", message("c"), "C Z"), (b"no number\n", message("c"), "E22P02 Z"), (b"2\n", message("f", "no"), "E57014 Z")):
            wire.send(parse("COPY t (id) FROM STDIN"), bind(), execute(), SYNC)  # as libpq does
            self.assertEqual([wire.read()[0] for _ in range(3)], ["1", "2", "G"])
            self.assertEqual(wire.ask(message("d", row), end, SYNC), answer)
        follower.process.terminate()
        self.assertIn(b"\0C57P01\0", wire.read()[1])

    def test_without_a_leader_a_client_is_sent_to_its_next_host(self):
        leader, follower, other = self.serve()
        idle, leaving = self.wire(follower), self.wire(follower)
        leaving.send(message("X"))
        self.assertRaises(ConnectionError, leaving.read)  # some drivers would raise an error that follows
        leader.kill()
        other.kill()
        self.assertIn(b"\0C57P01\0", idle.read()[1])
        until(lambda: b"57P03" in self.first_answer(follower), "it gives up")

    @staticmethod
    def first_answer(node):
        with socket.create_connection((node.host, node.pg_port), timeout=30) as s:
            s.sendall(message("", struct.pack("!i", 3 << 16), "user", "root", ""))
            return s.recv(1000)

    def test_strangers_and_ordinary_accounts_leave_room_at_a_follower(self):
        _, follower, _ = self.serve(performance="max_connections = 40")
        for _ in range(25):
            stranger = self.enterContext(socket.create_connection((follower.host, follower.pg_port), timeout=30))
            stranger.sendall(message("", struct.pack("!i", 3 << 16), "user", "root", ""))
            self.assertEqual(stranger.recv(1), b"R")
        for user in "abcde":
            self.root.sql("CREATE USER user_%s WITH PASSWORD '%s' ROLE user" % (user, PASSWORD))
        for user in "abcd":
            for _ in range(5):
                self.session(follower, user="user_" + user)
            self.assertRaises(psycopg.OperationalError, follower.pg, "user_" + user)
        self.assertRaisesRegex(psycopg.OperationalError, "has no room", follower.pg, "user_e")
        self.session(follower).execute("SELECT 1")

    def test_logins_that_overlap_do_not_overrun_a_follower(self):
        _, follower, _ = self.serve(performance="max_connections = 40")
        opened = []

        def log_in(more):  # all have begun before the first one ends
            with contextlib.suppress(ConnectionError):
                opened.append(self.enterContext(contextlib.closing(Wire(follower, before_proof=lambda: more and log_in(more - 1)))))
        log_in(29)
        self.assertEqual(len(opened), 40 // 2 + 3)

    def test_a_login_at_a_node_that_changes_its_role_is_sent_to_the_next_host(self):
        leader, follower, _ = self.serve()
        logins = [self.enterContext(socket.create_connection((node.host, node.pg_port), timeout=30)) for node in (leader, follower)]
        for s in logins:
            s.sendall(message("", struct.pack("!i", 3 << 16), "user", "root", ""))
            self.assertEqual(s.recv(1000)[:1], b"R")
        self.cluster.hand_to(follower)
        for s in logins:
            self.assertIn(b"\0C57P03\0", s.recv(1000))

    def test_a_slow_reader_gets_all_of_its_result(self):
        _, follower, _ = self.serve(GENEROUS + "[websocket]\nslow_client_secs = 3\n")
        wire = self.wire(follower)
        wire.send(message("Q", "SELECT repeat('x', 10000) FROM generate_series(1, 3000)"))
        self.assertEqual(wire.read()[0], "T")
        for _ in range(160):
            wire.read()
            time.sleep(0.05)  # 200 KB a second
        self.assertEqual(wire.ask().count("D"), 3000 - 160)

    def test_only_a_node_may_name_the_address_of_a_client(self):
        leader, _, _ = self.serve()
        path = "/v1/api/cluster/postgres?term=1&client=127.0.0.1&private=1"
        self.assertEqual(leader.request("GET", path, headers={"Authorization": "Bearer " + self.root.token})[0], 401)

    def test_the_leader_knows_the_client_and_a_node_that_is_cut_off_ends_its_sessions(self):
        network = self.enterContext(Network(3))
        self.cluster = self.enterContext(Cluster(3, REACHED, network, server=PgServer))
        db = self.session(self.cluster.nodes[2])
        with self.assertRaises(psycopg.OperationalError):
            self.cluster.nodes[2].pg(password="wrong")
        until(lambda: db.execute("SELECT count(*) FROM system.audit_log WHERE action = 'LOGIN_FAILED' AND ip_address = %s",
                                 (network.subnet + "254",)).fetchone()[0], "the audit log names the client")
        for node in (0, 1):
            network.cut(node, 2)
            network.cut(2, node)
        self.assertRaises(psycopg.OperationalError, db.execute, "SELECT 1")


class Uploads(Relays):
    CONTENT = os.urandom(12 << 20)

    def test_a_long_form_reaches_the_leader(self):
        _, follower, other = self.serve(GENEROUS + "[files]\nmax_size_bytes = %d\n" % len(self.CONTENT))
        there = Client(follower, "root", self.root.token)
        before = follower.peak_mebibytes()
        with self.assertRaisesRegex(SqlError, "FILE_TOO_LARGE"):
            insert(there, "public.t", 1, self.CONTENT * 5)
        self.assertLess(follower.peak_mebibytes() - before, 10)
        with self.assertRaisesRegex(SqlError, "TABLE_NOT_FOUND"):
            insert(there, "public.none", 1, self.CONTENT)
        ref = insert(there, "public.t", 1, self.CONTENT)
        self.assertTrue(download(Client(other, "root", self.root.token), "public.t", ref)[2] == self.CONTENT)
        post_form(there, iter([part("sql", 'INSERT INTO public.t (id, f) VALUES (2, FILE("a"))'), part("file:a", "in chunks"), END]))
        with self.assertRaisesRegex(SqlError, "^400"):
            post_form(there, iter([]))
        with begin_form(there, len(self.CONTENT)) as s:
            s.sendall(b"x")
            until(lambda: staged(follower), "it arrives")
        until(lambda: not staged(follower), "what a client has abandoned is deleted")
        self.assertEqual(self.root.rows("SELECT id FROM public.t ORDER BY id"), [["1"], ["2"]])

    def test_a_form_goes_to_the_node_that_leads_at_its_end(self):
        _, follower, other = self.serve()
        body = part("sql", 'INSERT INTO public.t (id, f) VALUES (1, FILE("a"))') + part("file:a", self.CONTENT) + END
        with begin_form(Client(follower, "root", self.root.token), len(body)) as s:
            s.sendall(body[:1000])
            until(lambda: staged(follower), "it arrives")
            self.cluster.hand_to(other)
            s.sendall(body[1000:])
            answer = http.client.HTTPResponse(s)
            answer.begin()
            self.assertEqual(json.load(answer)["status"], "success")
        with begin_form(Client(follower, "root", self.root.token), len(body)) as s:
            s.sendall(body[:1000])
            until(lambda: staged(follower), "it arrives")
            self.cluster.hand_to(follower)
            self.assertRegex(s.recv(1000), b"(?s)NOT_LEADER.*Leader: http://127.0.0.1:%d" % follower.port)


if __name__ == "__main__":
    unittest.main()
