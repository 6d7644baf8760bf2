"""A file of any size passes through the server without being in its memory. FILE_MIB=1024 for the long form."""
import hashlib
import json
import os
import random
import tempfile
import threading
import time
import unittest

from kalamdb import GENEROUS, Server
from tlsproxy import Authority
from uploads import END, address, head_of, insert, part, post_form

MIB = int(os.environ.get("FILE_MIB", "64"))
MOST_KIB = 4096


class Peak:
    """`with Peak(server) as p`: p.kib is by how much its resident memory grew at most, and p.anonymous_kib the part of that without code."""

    def __init__(self, server):
        self.server, self.over = server, threading.Event()
        self.before = server.memory()
        self.kib = self.anonymous_kib = 0
        self.thread = threading.Thread(target=self._look)

    def _look(self):
        while not self.over.wait(0.002):
            resident, anonymous = self.server.memory()
            self.kib = max(self.kib, resident - self.before[0])
            self.anonymous_kib = max(self.anonymous_kib, anonymous - self.before[1])

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.over.set()
        self.thread.join()


class LargeFiles(unittest.TestCase):
    def passes_through(self, server, chunked):
        root = server.login()
        root.sql("CREATE NAMESPACE app; CREATE USER TABLE app.t (id INT PRIMARY KEY, f FILE)")
        root.get(address("app.t", insert(root, "app.t", 0)))  # loads the code
        block, sent, got = random.randbytes(1 << 20), hashlib.sha256(), hashlib.sha256()
        front = part("sql", 'INSERT INTO app.t VALUES (1, FILE("a")) RETURNING f') + head_of("file:a")

        def body():
            yield front
            for i in range(MIB):
                piece = b"%08d" % i + block[8:]
                sent.update(piece)
                yield piece
            yield b"\r\n" + END
        length = {} if chunked else {"Content-Length": str(len(front) + (MIB << 20) + 2 + len(END))}
        with Peak(server) as peak:
            begun = time.monotonic()
            ref = post_form(root, body(), **length)[0]["rows"][0][0]
            uploaded = time.monotonic()
            connection = server.connect()
            connection.request("GET", address("app.t", ref), headers={"Authorization": "Bearer " + root.token})
            answer = connection.getresponse()
            while piece := answer.read(1 << 20):
                got.update(piece)
            connection.close()
        print("       %d MiB%s: up in %.1f s, down in %.1f s, %d KiB more memory, %d of them anonymous"
              % (MIB, " in chunks over TLS" * chunked, uploaded - begun, time.monotonic() - uploaded, peak.kib, peak.anonymous_kib))
        self.assertEqual([got.hexdigest(), json.loads(ref)["sha256"]], [sent.hexdigest()] * 2)
        self.assertLessEqual(peak.kib, MOST_KIB)

    CONFIG = GENEROUS + "[files]\nmax_size_bytes = %d\n" % (MIB << 20)

    def test_with_a_length(self):
        with Server(self.CONFIG) as server:
            self.passes_through(server, chunked=False)

    def test_under_a_small_memory_budget(self):
        with Server(GENEROUS + '[memory]\nbudget = "32MiB"\n') as server:
            root = server.login()
            root.sql("CREATE TABLE default.small (id INT PRIMARY KEY, f FILE) WITH (TYPE = 'SHARED')")
            for key, size in enumerate((600_000, 2 << 20, 20 << 20)):
                self.assertEqual(json.loads(insert(root, "default.small", key, os.urandom(size)))["size"], size)

    def test_in_chunks_over_tls(self):
        with tempfile.TemporaryDirectory() as directory:
            authority = Authority(directory, "authority")
            with Server(self.CONFIG, tls=(*authority.issue("server", "IP:127.0.0.1"), authority.file)) as server:
                self.passes_through(server, chunked=True)
