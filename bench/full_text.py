#!/usr/bin/env python3
"""What a full-text index gives and costs, on the text of a dictionary (Debian's dict-gcide).

  bench/full_text.py [--documents N] [--words N] [--searches N] [--keys sequence|uuid]

A document is so many words in a row from a random place of the dictionary. Prints milliseconds of searches for the best 10, and how much
longer an insert takes into the indexed table than into one without an index.
"""
import argparse
import gzip
import json
import random
import re
import statistics
import sys
import tempfile
import time
import uuid

from harness import Server, kload, thousands
from rules import wait_for_compactions

DICTIONARY = "/usr/share/dictd/gcide.dict.dz"
BATCH = 500
ROUNDS = 21  # the disk makes single rounds scatter by a factor of two
INSERT = "INSERT INTO %s (id, body) VALUES ($1, $2)"
SEARCH = """SELECT id, body FROM lib.indexed WHERE to_tsvector('english', body) @@ plainto_tsquery('english', $1)
            ORDER BY ts_rank(to_tsvector('english', body), plainto_tsquery('english', $1)) DESC LIMIT 10"""


class Texts:
    def __init__(self, length, keys):
        try:
            with gzip.open(DICTIONARY, "rt", errors="replace") as f:
                # Without pronunciations, and the sources that every entry names.
                self.words = re.findall(r"[A-Za-z]{2,}", re.sub(r"\[[^\]]*\]|\\[^\\\n]*\\", " ", f.read()))
        except FileNotFoundError:
            sys.exit("%s is missing: apt-get install dict-gcide" % DICTIONARY)
        self.length, self.keys, self.chance, self.next_id = length, keys, random.Random(1), 0

    def text(self, length=None):
        length = length or self.length
        at = self.chance.randrange(len(self.words) - length)
        return " ".join(self.words[at:at + length])

    def ids(self, count):
        if self.keys == "uuid":
            return [str(uuid.UUID(int=self.chance.getrandbits(128), version=4)) for _ in range(count)]
        self.next_id += count
        return range(self.next_id - count, self.next_id)

    def insert(self, table, rows):
        return "INSERT INTO %s (id, body) VALUES %s" % (table, ", ".join("(%r, '%s')" % (i, self.text()) for i in self.ids(rows)))


def seconds(server, statements):
    began = time.perf_counter()
    for statement in statements:
        server.sql(*statement)
    return time.perf_counter() - began


def searches(server, texts, words, count):
    """Words are taken from one text, as often as they occur there; no stop words."""
    times = []
    while len(times) < count:
        asked = " ".join(texts.chance.choices(texts.text().split(), k=words))
        if server.sql("SELECT length(to_tsvector('english', $1))", [asked])["results"][0]["rows"][0][0] == words:
            times.append(1000 * seconds(server, [(SEARCH, [asked])]))
    times.sort()
    return "median %.2f ms, 90 %% %.2f ms, 99 %% %.2f ms; %.1f %% within 10 ms" % (
        times[count // 2], times[count * 9 // 10], times[count * 99 // 100], 100 * sum(t <= 10 for t in times) / count)


def inserts_per_second(server, texts, table, count):
    """Of 16 clients, each insert with another document."""
    with tempfile.NamedTemporaryFile("w") as bodies:
        for i in texts.ids(count):
            print(json.dumps({"sql": INSERT % table, "params": [i, texts.text()]}), file=bodies)
        bodies.flush()
        return kload("http", "127.0.0.1:%d" % server.port, "/v1/api/sql", "-c", 16, "-n", count, "--bodies", bodies.name, "-t", server.token)["per_second"]


def times_longer(server, measure, rounds=ROUNDS):
    ratios = []
    for r in range(rounds):
        took = {}
        for table in ("lib.bare", "lib.indexed")[::1 if r % 2 else -1]:
            wait_for_compactions(server)
            took[table] = measure(table)
        ratios.append(took["lib.indexed"] / took["lib.bare"])
    return "%.2f times (%.2f to %.2f)" % (statistics.median(ratios), min(ratios), max(ratios))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--documents", type=int, default=1_000_000)
    parser.add_argument("--words", type=int, default=20)
    parser.add_argument("--searches", type=int, default=2000)
    parser.add_argument("--keys", choices=("sequence", "uuid"), default="sequence", help="integers in a row, or random UUIDs, for which the index numbers the rows")
    options = parser.parse_args()
    columns = "id %s PRIMARY KEY, body TEXT" % ("UUID" if options.keys == "uuid" else "BIGINT")
    texts = Texts(options.words, options.keys)
    inserts = max(options.documents // 500, 20)
    server = Server()
    try:
        server.login()
        server.sql("""CREATE NAMESPACE lib; CREATE TABLE lib.bare ({0}) WITH (TYPE = 'SHARED');
            CREATE TABLE lib.indexed ({0}) WITH (TYPE = 'SHARED');
            CREATE INDEX words ON lib.indexed USING GIN (to_tsvector('english', body))""".format(columns))
        took = [seconds(server, ([texts.insert(table, BATCH)] for _ in range(0, options.documents, BATCH))) for table in ("lib.bare", "lib.indexed")]
        print("%s documents of %d words: loaded in %.0f s, without an index in %.0f s" % (thousands(options.documents), options.words, took[1], took[0]), flush=True)
        wait_for_compactions(server)
        for words in (2, 1):
            print("best 10 for %d word(s): %s" % (words, searches(server, texts, words, options.searches)), flush=True)

        def one_client(table):
            return seconds(server, [(INSERT % table, [i, texts.text()]) for i in texts.ids(inserts)])

        def many_clients(table):
            return 1 / inserts_per_second(server, texts, table, 5 * inserts)
        print("insert, one client: %s as long as without an index" % times_longer(server, one_client), flush=True)
        print("insert, 16 clients: %s as long as without an index" % times_longer(server, many_clients), flush=True)

        # Short rounds leave a part of their compactions for the pauses between them.
        def without_pause(table):
            return 1 / inserts_per_second(server, texts, table, 100 * inserts)
        print("insert, 16 clients without a pause: %s as long as without an index" % times_longer(server, without_pause, 7), flush=True)
    finally:
        server.stop()


if __name__ == "__main__":
    main()
