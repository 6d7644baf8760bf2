"""What others notice while somebody attacks: their latencies, measured all the time, and the server's memory."""
import json
import os
import socket
import tempfile
import threading
import time
import unittest

from kalamdb import PASSWORD

# What others may notice at most, in seconds: the 99th percentile.
MOST_SECONDS = {"health": 0.1, "read": 0.1, "insert": 0.1, "login": 2.0}
# Between two requests of one bystander.
PAUSE_SECONDS = {"health": 0.005, "read": 0.005, "insert": 0.005, "login": 0.5}
# An insert waits for the sync that is under way, for that of a new log file and for its own. So it may take as long as this many
# syncs of a plain file beside the server's, if that is more than its bound: a shared disk can be that slow for a minute.
SYNCS_OF_AN_INSERT = 3
SYNC_PAUSE_SECONDS = 0.02
KEYS = 1000
ATTEMPTS = 3


class Connection:
    """One request after the other over a kept connection. Plain sockets: the client must not be what is slow."""

    def __init__(self, port, address="127.0.0.1"):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=30, source_address=(address, 0))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def ask(self, method, path, body="", token=None):
        head = "%s %s HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: %d\r\n" % (method, path, len(body))
        if token:
            head += "Authorization: Bearer %s\r\n" % token
        self.socket.sendall((head + "\r\n" + body).encode())
        answer = b""
        while b"\r\n\r\n" not in answer:
            answer += self._receive()
        top, _, rest = answer.partition(b"\r\n\r\n")
        status = int(top.split(b" ", 2)[1])
        if b"transfer-encoding: chunked" in top.lower():
            return status, self._chunks(rest)
        size = next(int(line.split(b":")[1]) for line in top.split(b"\r\n") if line.lower().startswith(b"content-length:"))
        while len(rest) < size:
            rest += self._receive()
        return status, rest

    def _chunks(self, pending):
        body = []
        while True:
            while b"\r\n" not in pending:
                pending += self._receive()
            size, _, pending = pending.partition(b"\r\n")
            size = int(size, 16)
            parts = [pending]
            missing = size + 2 - len(pending)
            while missing > 0:
                parts.append(self._receive())
                missing -= len(parts[-1])
            pending = b"".join(parts)
            if size == 0:
                return b"".join(body)
            body.append(pending[:size])
            pending = pending[size + 2:]

    def _receive(self):
        more = self.socket.recv(65536)
        if not more:
            raise ConnectionError("the server closed the connection")
        return more

    def close(self):
        self.socket.close()


class Bystanders:
    """Ordinary users at work: `with Bystanders(server) as others: attack()`, then others.check(test)."""

    @staticmethod
    def prepare(root):
        """Accounts and tables of theirs; once a server."""
        root.sql("CREATE NAMESPACE IF NOT EXISTS calm")
        root.sql("CREATE TABLE IF NOT EXISTS calm.notes (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
        root.sql("CREATE USER 'calm' WITH PASSWORD '%s' ROLE user" % PASSWORD)
        values = ", ".join("(%d, 'note %d')" % (i, i) for i in range(KEYS))
        calm = root.server.login("calm")
        root.server.bystander_token = calm.token
        calm.sql("INSERT INTO calm.notes (id, v) VALUES " + values)

    def __init__(self, server):
        self.server = server
        self.token = server.bystander_token
        self.seconds = {kind: [] for kind in (*MOST_SECONDS, "disk")}
        self.errors = []
        self.over = threading.Event()
        self.connected = threading.Barrier(len(MOST_SECONDS) + 1)
        self.next_key = time.time_ns()

    def _request(self, kind, connection, turn):
        if kind == "health":
            return connection.ask("GET", "/health")
        if kind == "login":
            return connection.ask("POST", "/v1/api/auth/login", json.dumps({"user": "calm", "password": PASSWORD}))
        if kind == "read":
            sql, params = "SELECT v FROM calm.notes WHERE id = $1", [turn * 37 % KEYS]
        else:
            sql, params = "INSERT INTO calm.notes (id, v) VALUES ($1, 'new')", [self.next_key + turn]
        return connection.ask("POST", "/v1/api/sql", json.dumps({"sql": sql, "params": params}), self.token)

    def _work(self, kind):
        try:
            try:
                connection = Connection(self.server.port)
            finally:
                self.connected.wait()
            turn = 0
            while turn == 0 or not self.over.is_set():
                turn += 1
                begun = time.monotonic()
                status, body = self._request(kind, connection, turn)
                self.seconds[kind].append(time.monotonic() - begun)
                if status != 200:
                    self.errors.append("%s: %d %s" % (kind, status, body[:200]))
                self.over.wait(PAUSE_SECONDS[kind])
            connection.close()
        except (OSError, StopIteration) as e:
            self.errors.append("%s: %r" % (kind, e))

    def _sync(self):
        with tempfile.TemporaryFile(dir=self.server.directory, buffering=0) as f:
            while not self.seconds["disk"] or not self.over.wait(SYNC_PAUSE_SECONDS):
                begun = time.monotonic()
                f.write(b"x" * 200)
                os.fdatasync(f.fileno())
                self.seconds["disk"].append(time.monotonic() - begun)

    def __enter__(self):
        # The kernel then counts the peak of resident memory anew.
        with open("/proc/%d/clear_refs" % self.server.process.pid, "w") as f:
            f.write("5")
        self.threads = [threading.Thread(target=self._work, args=(kind,)) for kind in MOST_SECONDS]
        self.threads.append(threading.Thread(target=self._sync))
        for t in self.threads:
            t.start()
        self.connected.wait()  # before the attack begins
        return self

    def __exit__(self, *_):
        self.over.set()
        for t in self.threads:
            t.join()

    def percentile(self, kind, share=0.99):
        ordered = sorted(self.seconds[kind])
        return ordered[min(len(ordered) - 1, int(len(ordered) * share))] if ordered else float("inf")

    def peak_mib(self):
        """Of resident memory, without pages of files (the program, DuckDB's library), which are the page cache's."""
        with open("/proc/%d/status" % self.server.process.pid) as f:
            kib = {line.split(":")[0]: int(line.split()[1]) for line in f if line.startswith(("VmHWM", "RssFile"))}
        return (kib["VmHWM"] - kib["RssFile"]) / 1024

    def summary(self):
        return ", ".join("%s %.0f ms" % (kind, self.percentile(kind) * 1000) for kind in self.seconds)

    def check(self, test):
        test.assertIsNone(self.server.process.poll(), "the server ended")
        test.assertEqual(self.errors[:3], [])
        for kind, most in MOST_SECONDS.items():
            if kind == "insert":
                most = max(most, SYNCS_OF_AN_INSERT * self.percentile("disk"))
            if self.percentile(kind) >= most:
                raise TookLong("%s of others: %s" % (kind, self.summary()))


class TookLong(AssertionError):
    """Something took longer than it may, which can be the machine's doing."""


class Trial(unittest.TestResult):
    """Keeps what one run of a test ended with."""

    def __init__(self):
        super().__init__()
        self.wrong = []  # (test, exc_info)

    def addFailure(self, test, err):
        self.wrong.append((test, err))

    addError = addFailure

    def addSubTest(self, test, subtest, err):
        if err is not None:
            self.wrong.append((subtest, err))


class AttackTest(unittest.TestCase):
    """The times are of a second or two, in which a disk may hesitate for reasons of its own: only what takes long each time is
    the attack's doing. A test that fails for another reason is not repeated."""

    def run(self, result=None):
        result.startTest(self)
        for _ in range(ATTEMPTS):
            trial = Trial()
            super().run(trial)
            if not trial.wrong or any(not issubclass(err[0], TookLong) for _, err in trial.wrong):
                break
        for test, err in trial.wrong:
            result.addFailure(test, err)
        for test, reason in trial.skipped:
            result.addSkip(test, reason)
        if not trial.wrong and not trial.skipped:
            result.addSuccess(self)
        result.stopTest(self)
        return result
