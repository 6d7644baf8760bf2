#!/usr/bin/env python3
"""The 10 nearest of 1 000 000 vectors of 384 dimensions: a vector index beside pgvector's and beside looking at every row.

  bench/vectors.py --postgres DIRECTORY [--quick] [--print]     writes docs/benchmarks-vectors.md

DIRECTORY has the programs of a PostgreSQL with pgvector, such as bin/ of conda-forge's postgresql and pgvector. The texts are of Debian's
dict-gcide, dict-wn, dict-foldoc and dict-jargon; the word vectors are downloaded from Hugging Face. pgvector builds for half an hour.
"""
import argparse
import contextlib
import datetime
import glob
import gzip
import os
import re
import statistics
import struct
import sys
import threading
import time

from harness import ROOT, commit, save, table, thousands

sys.path += [os.path.join(ROOT, "tests", folder) for folder in ("blackbox", "postgres")]

import pypi  # noqa: E402
from kalamdb import GENEROUS, Server  # noqa: E402
from postgres import Postgres  # noqa: E402

pypi.use("bench")

import numpy  # noqa: E402
import safetensors  # noqa: E402
import tokenizers  # noqa: E402
from huggingface_hub import hf_hub_download  # noqa: E402

MODEL = "sentence-transformers/all-MiniLM-L6-v2"
DIMENSION, QUERIES, NEAREST, BUDGET_MIB, RECALL = 384, 500, 10, 64, 0.95
SCANS = 5  # queries that look at every row
CORE = {max(os.sched_getaffinity(0))}


def make_vectors(count):
    """For each of so many different lines of text the mean of its word vectors, of length 1, in five decimals."""
    lines = {}
    for name in ("gcide", "wn", "foldoc", "jargon"):
        for line in gzip.open("/usr/share/dictd/%s.dict.dz" % name, "rt", errors="replace"):
            words = re.findall("[a-z]+", line.lower())
            if len(words) >= 2:
                lines[" ".join(words)] = None
    lines = list(lines)
    assert len(lines) >= count, "only %d lines" % len(lines)
    lines = [lines[i] for i in numpy.random.default_rng(1).permutation(len(lines))[:count]]
    tokenizer = tokenizers.Tokenizer.from_file(hf_hub_download(MODEL, "tokenizer.json"))
    tokenizer.truncation, tokenizer.padding = tokenizers.Truncation(16), tokenizers.Padding(length=16)
    tokenizer = tokenizer.compile()
    words = safetensors.safe_open(hf_hub_download(MODEL, "model.safetensors"), "np").get_tensor("embeddings.word_embeddings.weight")
    words[0] = 0  # the padding
    vectors = numpy.empty((count, DIMENSION), "f4")
    for first in range(0, count, 2000):
        ids = numpy.array([e.ids for e in tokenizer.encode_batch(lines[first:first + 2000], add_special_tokens=False)])
        sums = sum(words[column] for column in ids.T)
        vectors[first:first + 2000] = (sums / numpy.linalg.norm(sums, axis=1, keepdims=True)).round(5)
    return vectors


def texts(vectors):
    """Each as SQL has it."""
    numbers = numpy.rint(numpy.abs(vectors) * 100_000).astype("i4")
    cells = numpy.empty(vectors.shape + (9,), "u1")
    cells[...] = list(b" 0.00000,")
    cells[..., 0] = numpy.where(vectors < 0, ord("-"), ord(" "))
    for digit in range(5):
        cells[..., 7 - digit] += (numbers // 10 ** digit % 10).astype("u1")
    return ["[%s]" % row.tobytes()[:-1].decode() for row in cells]


class Truth:
    """Lines with the same words in another order have the same vector: a row counts if it is as near as the tenth."""

    def __init__(self, vectors, queries):
        self.vectors, self.queries, self.lengths = vectors, queries, numpy.linalg.norm(vectors, axis=1)
        self.tenth = [numpy.partition(row / self.lengths, -NEAREST)[-NEAREST] for first in range(0, len(queries), 50)
                      for row in queries[first:first + 50] @ vectors.T]

    def measure(self, ask, count=QUERIES):
        """Recall, and the median and the 99th percentile in ms, behind other queries that warm up."""
        questions = texts(self.queries[:count])
        for question in texts(self.vectors[:1000 if count > SCANS else 1]):
            ask(question)
        hits, times = 0, []
        for i, question in enumerate(questions):
            began = time.perf_counter()
            rows = ask(question)
            times.append((time.perf_counter() - began) * 1000)
            ids = list({int(row[0]) for row in rows})
            hits += numpy.sum(self.vectors[ids] @ self.queries[i] / self.lengths[ids] >= self.tenth[i] - 1e-6)
        return hits / count / NEAREST, statistics.median(times), sorted(times)[count * 99 // 100]


def confine(pid):
    for thread in os.listdir("/proc/%d/task" % pid):
        with contextlib.suppress(ProcessLookupError):
            os.sched_setaffinity(int(thread), CORE)


def cpu_seconds(pid):
    with open("/proc/%d/stat" % pid) as f:
        return sum(map(int, f.read().rsplit(")", 1)[1].split()[11:13])) / os.sysconf("SC_CLK_TCK")


class Kalam:
    def __init__(self, stack, vectors):
        self.server = stack.enter_context(Server(GENEROUS + '[memory]\nbudget = "%dMiB"\n' % BUDGET_MIB))
        self.root = self.server.login()
        self.peak = 0
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY, e EMBEDDING(%d)); ALTER TABLE t CREATE VECTOR INDEX e" % DIMENSION)
        with self.watched():
            for first in range(0, len(vectors), 50):
                self.root.sql("INSERT INTO t (id, e) VALUES " + ",".join("(%d,'%s')" % row for row in enumerate(texts(vectors[first:first + 50]), first)))
            self.load_seconds = self.server.cpu_seconds()
            self.search(texts(vectors[:1])[0])
            while self.root.value("SELECT metric_value FROM system.stats WHERE metric_name = 'vector_files_pending'") != "0":
                time.sleep(0.5)
            self.build_seconds = self.server.cpu_seconds() - self.load_seconds
        self.bytes = sum(map(os.path.getsize, glob.glob(self.server.directory + "/data/rocksdb/vectors/*")))

    @contextlib.contextmanager
    def watched(self):
        done = threading.Event()

        def watch():
            while not done.wait(0.05):
                self.peak = max(self.peak, self.server.memory()[1])

        thread = threading.Thread(target=watch)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()

    def search(self, vector, behind=""):
        return self.root.rows("SELECT id FROM t ORDER BY COSINE_DISTANCE(e, $1)%s LIMIT %d" % (behind, NEAREST), [vector])

    def measure(self, truth):
        self.root = self.server.login()
        confine(self.server.process.pid)
        with self.watched():
            return [("KalamDB, vector index", truth.measure(self.search), self.build_seconds, self.bytes),
                    ("KalamDB, every row", truth.measure(lambda vector: self.search(vector, " * 1"), SCANS), None, None)]


class Pgvector:
    SETTINGS = {"listen_addresses": "127.0.0.1", "shared_buffers": "4GB", "maintenance_work_mem": "4GB", "wal_level": "minimal",
                "max_wal_senders": "0", "max_parallel_workers_per_gather": "0", "max_parallel_maintenance_workers": "0", "jit": "off"}

    def __init__(self, stack, vectors, programs):
        self.cursor = stack.enter_context(Postgres(self.SETTINGS, programs)).connect().cursor()
        self.pid = int(self.value("SELECT pg_backend_pid()"))
        self.cursor.execute("CREATE EXTENSION vector; CREATE UNLOGGED TABLE t (id INT, e vector(%d))" % DIMENSION)
        self.version = "pgvector %s on PostgreSQL %s" % (self.value("SELECT extversion FROM pg_extension WHERE extname = 'vector'"), self.value("SHOW server_version"))

        def pieces():
            yield b"PGCOPY\n\xff\r\n\0" + bytes(8)
            for i, vector in enumerate(vectors):
                yield struct.pack(">hiiihh", 2, 4, i, 4 + 4 * DIMENSION, DIMENSION, 0) + vector.astype(">f4").tobytes()
            yield b"\xff\xff"

        class Rows:
            left = pieces()

            def read(self, _):
                return next(self.left, b"")

        self.cursor.copy_expert("COPY t FROM STDIN (FORMAT binary)", Rows())
        self.cursor.execute("VACUUM ANALYZE t")
        before = cpu_seconds(self.pid)
        self.cursor.execute("CREATE INDEX nearest ON t USING hnsw (e vector_cosine_ops)")
        self.build_seconds = cpu_seconds(self.pid) - before

    def value(self, sql):
        self.cursor.execute(sql)
        return self.cursor.fetchone()[0]

    def search(self, vector, behind=""):
        self.cursor.execute("SELECT id FROM t ORDER BY (e <=> %%s)%s LIMIT %d" % (behind, NEAREST), [vector])
        return self.cursor.fetchall()

    def measure(self, truth):
        confine(self.pid)
        rows = []
        for width in (40, 100, 200, 400, 1000):
            self.cursor.execute("SET hnsw.ef_search = %d" % width)
            rows.append(("pgvector, HNSW, `ef_search` %d" % width, truth.measure(self.search), self.build_seconds, int(self.value("SELECT pg_relation_size('nearest')"))))
            if rows[-1][1][0] >= RECALL:
                break
        return rows + [("pgvector, every row", truth.measure(lambda vector: self.search(vector, " * 1"), SCANS), None, None)]


def document(count, ours, peer, truth):
    rows = [(name, "%.3f" % recall, "%.1f" % median, "%.1f" % slow if seconds else "", "%.0f" % seconds if seconds else "", thousands(size >> 20) if size else "")
            for name, (recall, median, slow), seconds, size in ours.measure(truth) + peer.measure(truth)]
    return """# Vector search beside pgvector

Written by `bench/vectors.py` on %s, commit %s; %s. The %d nearest by cosine of %s vectors of %d dimensions, one query at a time,
each server on one core, from Python over loopback: %d queries that are not among the rows, %d where every row is read.

Each vector is the mean of the word vectors of `%s` for one line of Debian's dictionaries. These are not the model's sentence
vectors, which would take hours to compute, and other data gives another recall.

%s

The aim is a recall of %.2f in 5 ms. KalamDB ran with a `[memory] budget` of %d MiB; its anonymous memory peaked at **%.1f MiB** while it loaded, built and
searched. Its index file is mapped and lay in the system's page cache; the store holds another 400 bytes for each vector. Loading took it %.0f processor
seconds. PostgreSQL had 4 GiB of shared buffers, and 4 GiB for building.
""" % (datetime.date.today(), commit(), peer.version, NEAREST, thousands(count), DIMENSION, QUERIES, SCANS, MODEL,
       table(("", "recall", "median, ms", "99th percentile, ms", "build, processor seconds", "index, MiB"), rows), RECALL, BUDGET_MIB, ours.peak / 1024,
       ours.load_seconds)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--postgres", required=True)
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--print", action="store_true", dest="only_print")
    given = parser.parse_args()
    count = 20_000 if given.quick else 1_000_000
    vectors, queries = numpy.split(make_vectors(count + QUERIES), [count])
    with contextlib.ExitStack() as stack:
        peer = Pgvector(stack, vectors, given.postgres)
        text = document(count, Kalam(stack, vectors), peer, Truth(vectors, queries))
    print(text)
    if not given.only_print and not given.quick:
        save({os.path.join(ROOT, "docs", "benchmarks-vectors.md"): text})


if __name__ == "__main__":
    main()
