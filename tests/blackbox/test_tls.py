"""The server's own TLS: everything works over it, certificates change while it runs, and connections stay small."""
import contextlib
import http.client
import json
import os
import resource
import select
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest

from clusters import Cluster
from kalamdb import GENEROUS, Live, Server
from tlsproxy import Authority, openssl
from wsloop import raise_file_limit

MEASURES = True

CONNECTIONS = int(os.environ.get("TLS_CONNECTIONS", "1000"))
MOST_KIB = 15  # of a silent connection
SILENT_CLIENTS = """
import socket, ssl, sys
context = ssl.create_default_context(cafile=sys.argv[2])
connections = []
for _ in range(int(sys.argv[3])):
    s = context.wrap_socket(socket.create_connection(("127.0.0.1", int(sys.argv[1]))), server_hostname="localhost")
    s.sendall(b"GET /health HTTP/1.1\\r\\nHost: x\\r\\n\\r\\n")
    assert s.recv(1000).startswith(b"HTTP/1.1 200")
    connections.append(s)
print("connected", flush=True)
sys.stdin.read()
"""


def client_hello(server):
    """The first bytes of a handshake, which may be sent on many connections."""
    outgoing = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        server.tls.wrap_bio(ssl.MemoryBIO(), outgoing, server_hostname="localhost").do_handshake()
    return outgoing.read()


def is_open(connection):
    established = 1
    return connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1)[0] == established


class TestTls(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = tempfile.mkdtemp(prefix="kalamdb-tls-")
        cls.authority = Authority(cls.directory, "authority")
        names = "DNS:localhost,IP:127.0.0.1"
        cls.first, cls.second = cls.authority.issue("first", names), cls.authority.issue("second", names)
        cls.files = [os.path.join(cls.directory, name) for name in ("server.crt", "server.key")]
        cls.use(cls.first)
        cls.server = Server(GENEROUS, tls=(*cls.files, cls.authority.file)).start()
        cls.root = cls.server.login()
        cls.root.sql("CREATE NAMESPACE tls; CREATE TABLE tls.t (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()
        shutil.rmtree(cls.directory, ignore_errors=True)

    @classmethod
    def use(cls, pair):
        for source, target in zip(pair, cls.files):
            shutil.copy(source, target + ".new")
            os.replace(target + ".new", target)

    def test_subscribe_to_names_an_address_with_tls(self):
        self.assertEqual(self.root.dicts("SUBSCRIBE TO tls.t")[0]["ws_url"], "wss://127.0.0.1:%d/v1/ws" % self.server.port)

    def rsa(self):
        pair = [os.path.join(self.directory, name) for name in ("rsa.crt", "rsa.key")]
        openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=localhost",
                "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1", "-out", pair[0], "-keyout", pair[1])
        return pair

    def with_password(self, key):
        locked = os.path.join(self.directory, "locked.key")
        openssl("pkey", "-in", key, "-aes256", "-passout", "pass:secret", "-out", locked)
        return locked

    def connect(self, context=None, server=None):
        s = socket.create_connection(("127.0.0.1", (server or self.server).port), timeout=30)
        return (context or self.server.tls).wrap_socket(s, server_hostname="localhost")

    def subject(self, server=None):
        with self.connect(server=server) as s:
            return dict(pair[0] for pair in s.getpeercert()["subject"])["commonName"]

    def log(self, server=None):
        path = os.path.join((server or self.server).directory, "logs")
        return "".join(open(os.path.join(path, name)).read() for name in os.listdir(path) if name.endswith((".log", ".jsonl")))

    def test_statements_and_live_queries_of_every_size(self):
        live = Live(self.server, self.root.token)
        subscription = live.subscribe("SELECT id, v FROM tls.t")
        for i, size in enumerate((1, 16383, 16384, 16385, 70000, 500000)):
            self.root.sql("INSERT INTO tls.t VALUES ($1, $2)", [i, "x" * size])
            self.assertEqual(self.root.value("SELECT LENGTH(v) FROM tls.t WHERE id = $1", [i]), size)
            self.assertEqual(self.root.value("SELECT v FROM tls.t WHERE id = $1", [i]), "x" * size)
            self.assertEqual([len(row["v"]) for _, row in subscription.changes(1)], [size])
        live.close()

    def test_versions_and_protocols(self):
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            context = ssl.create_default_context(cafile=self.authority.file)
            context.minimum_version = context.maximum_version = version
            context.set_alpn_protocols(["h2", "http/1.1"])
            with self.connect(context) as s:
                self.assertEqual(s.selected_alpn_protocol(), "http/1.1")
                s.sendall(b"GET /health HTTP/1.1\r\nHost: x\r\n\r\n" * 2)
                self.assertTrue(s.recv(100).startswith(b"HTTP/1.1 200"))
        context = ssl.create_default_context(cafile=self.authority.file)
        context.minimum_version, context.maximum_version = ssl.TLSVersion.TLSv1, ssl.TLSVersion.TLSv1_1
        context.set_ciphers("ALL:@SECLEVEL=0")
        with self.assertRaises(ssl.SSLError):
            self.connect(context)

    def test_who_speaks_no_tls_is_told(self):
        c = http.client.HTTPConnection("127.0.0.1", self.server.port, timeout=10)
        c.request("GET", "/health")
        answer = c.getresponse()
        self.assertEqual((answer.status, answer.read()), (400, b"This port speaks TLS only: use https://\n"))
        for garbage in (b"\0" * 100, b"\x16\x03\x01\xff\xff" + b"\x01" * 70000, b"\x16\x03\x01\0\x05hello"):
            with socket.create_connection(("127.0.0.1", self.server.port), timeout=10) as s:
                try:
                    s.sendall(garbage)
                    while s.recv(1000):
                        pass
                except ConnectionResetError:
                    pass
        # A greeting that announces more than anybody says is not waited for, nor one that splits its length between records.
        for greeting in (b"\x16\x03\x01\x02\x00\x01\x01\x00\x00", b"\x16\x03\x01\x00\x02\x01\x00\x16\x03"):
            with socket.create_connection(("127.0.0.1", self.server.port), timeout=3) as s:
                s.sendall(greeting)
                with self.assertRaises(ConnectionResetError):
                    s.recv(100)
        self.assertEqual(self.server.request("GET", "/health")[0], 200)

    def test_a_slow_reader_gets_everything(self):
        body = json.dumps({"sql": "SELECT i, REPEAT('x', 1000) AS v FROM generate_series(1, 20000) g(i)"}).encode()
        with self.connect() as s:
            s.sendall(b"POST /v1/api/sql HTTP/1.1\r\nHost: x\r\nConnection: close\r\nContent-Type: application/json\r\n"
                      b"Authorization: Bearer " + self.root.token.encode() + b"\r\nContent-Length: %d\r\n\r\n" % len(body) + body)
            time.sleep(0.5)  # the socket fills up
            parts = []
            while part := s.recv(65536):
                parts.append(part)
        got = b"".join(parts)
        self.assertEqual(got.count(b"x" * 1000), 20000)
        self.assertTrue(got.endswith(b"0\r\n\r\n"))

    def test_a_certificate_changes_without_a_lost_request(self):
        self.use(self.first)
        over, wrong, done = threading.Event(), [], []

        def ask(kept):
            client = self.root.clone()
            while not over.is_set():
                try:
                    if not kept:
                        client = self.root.clone()
                    done.append(client.value("SELECT 1"))
                except Exception as e:  # whatever it is, it is wrong
                    wrong.append(e)

        threads = [threading.Thread(target=ask, args=(i % 2 == 0,)) for i in range(4)]
        for t in threads:
            t.start()
        try:
            for pair, name in ((self.second, "second"), (self.first, "first"), (self.second, "second")):
                self.use(pair)
                deadline = time.monotonic() + 10
                while self.subject() != name:
                    self.assertLess(time.monotonic(), deadline)
            # A key that belongs to another certificate: the pair before it stays.
            self.use((self.first[0], self.second[1]))
            deadline = time.monotonic() + 10
            while "the previous certificate stays in use" not in self.log():
                self.assertLess(time.monotonic(), deadline)
                self.assertEqual(self.subject(), "second")
            self.assertEqual(self.subject(), "second")
        finally:
            over.set()
            for t in threads:
                t.join()
            self.use(self.first)
        self.assertEqual(wrong, [])
        self.assertGreater(len(done), 100)

    def test_a_reload_that_failed_is_tried_again(self):
        files = [shutil.copy(source, os.path.join(self.directory, "retried" + source[-4:])) for source in self.first]
        with Server(tls=(*files, self.authority.file)) as server, self.connect(server=server):
            # It has accepted a connection, so the files that it opens while it starts are closed.
            pid = server.process.pid
            limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
            taken = {int(fd) for fd in os.listdir("/proc/%d/fd" % pid)}
            # The connection gets the last file descriptor, so the new certificate cannot be opened.
            resource.prlimit(pid, resource.RLIMIT_NOFILE, (min(set(range(len(taken) + 1)) - taken) + 1, limits[1]))
            for source, target in zip(self.second, files):
                shutil.copy(source, target)
            deadline = time.monotonic() + 20
            while "the previous certificate stays in use" not in self.log(server):
                self.assertLess(time.monotonic(), deadline)
                with contextlib.suppress(OSError):  # the connection before may still have that descriptor
                    self.subject(server)
            resource.prlimit(pid, resource.RLIMIT_NOFILE, limits)
            while self.subject(server) != "second":
                self.assertLess(time.monotonic(), deadline)

    def test_an_expired_certificate_does_not_replace_a_valid_one(self):
        files = [shutil.copy(source, os.path.join(self.directory, "kept" + source[-4:])) for source in self.first]
        with Server(tls=(*files, self.authority.file)) as server:
            for source, target in zip(self.authority.issue("expired", "DNS:localhost,IP:127.0.0.1", days="-1"), files):
                shutil.copy(source, target)
            deadline = time.monotonic() + 20
            while "is not valid at this time" not in self.log(server):
                self.assertLess(time.monotonic(), deadline)
                self.assertEqual(self.subject(server), "first")
            self.assertEqual(self.subject(server), "first")

    def test_the_certificate_in_use_outlasts_a_change_of_the_leader(self):
        files = [shutil.copy(source, os.path.join(self.directory, "shared" + source[-4:])) for source in self.first]
        with Cluster(2, tls=(*files, self.authority.file), env={"SSL_CERT_FILE": self.authority.file}) as cluster:
            cluster.settle()
            shutil.copy(self.second[0], files[0])  # without its key
            cluster.hand_to(next(node for node in cluster.nodes if node is not cluster.leader()))
            for node in cluster.nodes:
                node.login().sql("SELECT 1")
                self.assertEqual(self.subject(node), "first")

    def test_silent_connections_are_small(self):
        raise_file_limit(CONNECTIONS + 1000)
        server = Server(GENEROUS, tls=(*self.first, self.authority.file))
        self.addCleanup(server.__exit__)
        server.start()
        server.login().sql("SELECT 1")
        before = server.memory()
        # OpenSSL's own preferences, which are those of browsers, and not this machine's: the keys of a connection are as large as its
        # client wants them.
        clients = subprocess.Popen([sys.executable, "-c", SILENT_CLIENTS, str(server.port), self.authority.file, str(CONNECTIONS)],
                                   env={**os.environ, "OPENSSL_CONF": os.devnull}, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.assertEqual(clients.stdout.readline(), b"connected\n")
        after = server.memory()
        clients.kill()  # without a word, which is the worst end
        clients.communicate()
        each = (after[1] - before[1]) / CONNECTIONS
        print("       a TLS connection: %.1f KiB (at most %d); %d of them: RSS %.0f MiB" %
              (each, MOST_KIB, CONNECTIONS, after[0] / 1024))
        self.assertLess(each, MOST_KIB)
        self.assertEqual(server.request("GET", "/health")[0], 200)

    def test_unfinished_handshakes_stay_within_the_budget(self):
        raise_file_limit(3000)
        server = self.enterContext(Server(GENEROUS + '[memory]\nbudget = "32MiB"\n', tls=(*self.first, self.authority.file)))
        token, hello, most = server.login().token, client_hello(server), 0
        first = self.enterContext(self.connect(server=server))
        first.sendall(b"GET /health HTTP/1.1\r\nHost: x\r\n\r\n")
        self.assertTrue(first.recv(4096) and is_open(first))
        for _ in range(4):
            strangers = [self.enterContext(socket.create_connection((server.host, server.port), 30)) for _ in range(400)]
            for stranger in strangers:
                with contextlib.suppress(ConnectionError):
                    stranger.sendall(hello)
                    stranger.recv(1)
                most = max(most, server.memory()[1])
        self.assertLess(most, 32 << 10)
        self.assertFalse(is_open(first), "it took its memory before that became short")
        self.assertEqual(server.request("POST", "/v1/api/sql", {"sql": "SELECT 1"}, {"Authorization": "Bearer " + token})[0], 200)

    def test_a_flood_of_handshakes_holds_nobody_up(self):
        cert, key = self.rsa()  # what costs the server most of all that is common
        server = Server(GENEROUS, tls=(cert, key, cert))
        self.addCleanup(server.__exit__)
        server.start()
        calm = server.connect()
        calm.connect()
        hello = client_hello(server)
        over, shaken = threading.Event(), []

        def shake():
            while not over.is_set():
                sockets = [socket.create_connection(("127.0.0.1", server.port)) for _ in range(50)]
                for s in sockets:  # each asks for a signature, and nobody computes anything for it here
                    s.sendall(hello)
                for s in sockets:
                    shaken.append(len(s.recv(100)))
                    s.close()

        threads = [threading.Thread(target=shake) for _ in range(4)]
        for t in threads:
            t.start()
        seconds = []
        deadline = time.monotonic() + 2
        while time.monotonic() < deadline:
            begun = time.monotonic()
            calm.request("GET", "/health")
            self.assertEqual(calm.getresponse().read()[:1], b"{")
            seconds.append(time.monotonic() - begun)
            time.sleep(0.005)
        over.set()
        for t in threads:
            t.join()
        calm.close()
        self.assertNotIn(0, shaken)
        late = sorted(seconds)[int(len(seconds) * 0.99)]
        print("       %d handshakes a second; others wait %.0f ms (at most 100)" % (len(shaken) / 2, late * 1000))
        self.assertLess(late, 0.1)

    def test_no_handshake_overtakes_those_that_wait(self):
        cert, key = self.rsa()
        server = Server(GENEROUS, env={"KALAMDB_SERVER_WORKERS": "1"}, tls=(cert, key, cert))
        self.addCleanup(server.__exit__)
        server.start()
        hello = client_hello(server)
        *early, late = sockets = [socket.create_connection(("127.0.0.1", server.port), timeout=60) for _ in range(200)]
        self.addCleanup(lambda: [s.close() for s in sockets])
        self.assertEqual(server.request("GET", "/health")[0], 200)  # all are accepted
        for s in early:
            s.sendall(hello)
        early[10].recv(1, socket.MSG_PEEK)
        late.sendall(hello)
        late.recv(1)
        self.assertEqual(len(select.select(early, [], [], 0)[0]), len(early))

    def test_files_that_do_not_fit_keep_it_from_starting(self):
        for tls, reason in (((self.first[0], self.second[1]), "does not belong"), ((self.first[0], "/nowhere"), "server.tls_key"),
                            ((self.rsa()[0], self.first[1]), "does not belong"),
                            ((self.first[0], self.with_password(self.first[1])), "password")):
            with self.assertRaises(RuntimeError) as raised:
                Server(tls=(*tls, self.authority.file)).start()
            self.assertIn(reason, str(raised.exception))


if __name__ == "__main__":
    unittest.main()
