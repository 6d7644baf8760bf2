#!/usr/bin/env python3
"""What things cost as there is more of everything: an insert with many users, a point read with many rows, a start with many tables.

  bench/growth.py [--rounds N] [--quick] [--print]

Few and many are measured in turn, on one server that holds both: what is quoted is the median of the ratios, above 1 is dearer.
Writes docs/benchmarks-growth.md and the plot in it, unless --print is given.
"""
import base64
import datetime
import glob
import hmac
import json
import os
import signal
import statistics
import time

import plots
from harness import JWT_SECRET, ROOT, Server, commit, kload, options, save, table, thousands

DOCUMENT = os.path.join(ROOT, "docs", "benchmarks-growth.md")
PLOT = os.path.join(ROOT, "docs", "benchmarks-growth.svg")
USERS = (100, 1_000, 10_000, 100_000)
ROWS = (10_000, 100_000, 1_000_000, 10_000_000)
TABLES = (0, 1_000, 10_000)
BATCH = 5000
IN_FLIGHT = 16
STARTS = 5
INSERT_BODY = json.dumps({"sql": "INSERT INTO bench.mine (body) VALUES ($1)", "params": ["a message of ordinary length"]})


def tokens_file(server):
    return os.path.join(server.directory, "tokens")


def token_of(user):
    """As a login gives it, without bcrypt."""
    encode = lambda data: base64.urlsafe_b64encode(data).rstrip(b"=")  # noqa: E731
    now = int(time.time())
    claims = {"iss": "kalamdb", "sub": user, "role": "user", "token_type": "access", "iat": now, "exp": now + 86_400}
    text = b".".join(encode(json.dumps(part).encode()) for part in ({"typ": "JWT", "alg": "HS256"}, claims))
    return (text + b"." + encode(hmac.digest(JWT_SECRET.encode(), text, "sha256"))).decode()


def fill_users(server, users):
    """Accounts that nobody logs in to with a password, and a token for each."""
    server.sql("CREATE TABLE bench.mine (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), body TEXT) WITH (TYPE = 'USER')")
    for first in range(0, users, 500):
        server.sql("; ".join("CREATE USER 'u%d' WITH OAUTH '{\"provider\":\"https://bench.test\",\"subject\":\"%d\"}' ROLE user" % (i, i)
                             for i in range(first, min(first + 500, users))))
    with open(tokens_file(server), "w") as f:
        f.writelines(token_of("u%d" % i) + "\n" for i in range(users))


def fill(server, name, rows, batch=BATCH):
    server.sql("CREATE TABLE %s (id BIGINT PRIMARY KEY, owner TEXT, body TEXT) WITH (TYPE = 'SHARED')" % name)
    for first in range(0, rows, batch):
        server.sql("INSERT INTO %s (id, owner, body) VALUES " % name + ", ".join(
            "(%d, 'user-%d', 'a message of ordinary length')" % (i, i % 97) for i in range(first, min(first + batch, rows))))


def rate(server, body, n, among, seed, *who):
    return kload("http", "127.0.0.1:%d" % server.port, "/v1/api/sql", "-c", IN_FLIGHT, "-n", n, *who,
                 "-b", body, "--random", 0, among, "--seed", seed)["per_second"]


def insert(server, users, n, seed):
    return rate(server, INSERT_BODY, n, users, seed, "--tokens", tokens_file(server))


def read_body(rows):
    return '{"sql": "SELECT id, owner, body FROM bench.rows_%d WHERE id = $1", "params": [{i}]}' % rows


def read(server, rows, n, seed):
    return rate(server, read_body(rows), n, rows, seed, "-t", server.token)


def compare(server, measure, sizes, n, rounds):
    """For each size the median rate, and the median of how many times the smallest one's it costs."""
    rates = {size: [] for size in sizes}
    for size in sizes:
        measure(server, size, n, 0)  # warms up
    for r in range(rounds):
        for size in sizes if r % 2 else sizes[::-1]:
            rates[size].append(measure(server, size, n, r + 1))
    return {size: (statistics.median(of), statistics.median(few / many for few, many in zip(rates[sizes[0]], of)))
            for size, of in rates.items()}


def create_tables(server, begin, end):
    for first in range(begin, end, 250):
        server.sql("; ".join("CREATE TABLE many.t%d (id BIGINT PRIMARY KEY, body TEXT) WITH (TYPE = 'USER')" % i for i in range(first, first + 250)))


def first_answer(server):
    """Starts the server. Milliseconds until it has answered a query of a table."""
    begin = time.perf_counter()
    server.start()
    server.sql("SELECT * FROM bench.first")
    return (time.perf_counter() - begin) * 1000


def starts(server, sizes):
    """Milliseconds to the first answer, on data that is there."""
    found, made = {}, 0
    for size in sizes:
        create_tables(server, made, size)
        made = size
        taken = []
        for _ in range(STARTS):
            server.disconnect()
            server.end()
            taken.append(first_answer(server))
        found["%s tables" % thousands(size)] = statistics.median(taken)
    return found


def fill_at_once(server, name, rows):
    """Rows of a kilobyte in one statement. Only that makes a log longer than 32 MiB: the next write would begin a new one."""
    server.sql("CREATE TABLE %s (id BIGINT PRIMARY KEY, body TEXT) WITH (TYPE = 'SHARED')" % name)
    server.sql("INSERT INTO %s SELECT i, repeat(md5(i::text), 30) FROM generate_series(1, %d) g(i)" % (name, rows))


def start_after_kill(server, write, rows):
    """The same with a log of writes that are in no file yet, and how long that was."""
    taken, logs = [], []
    for r in range(STARTS):
        write(server, "bench.%s_%d" % (write.__name__, r), rows)
        server.disconnect()
        server.end(signal.SIGKILL)
        logs.append(sum(map(os.path.getsize, glob.glob(server.directory + "/data/rocksdb/*.log"))) / 2**20)
        taken.append(first_answer(server))
    return {"a kill, with %.0f MiB of log" % statistics.median(logs): statistics.median(taken)}


def measure(rounds, scale):
    server = Server(extra="[execution]\nmax_write_bytes = %d\nmemory_limit = %d\n" % (256 << 20, 256 << 20))
    try:
        server.login()
        server.sql("CREATE NAMESPACE bench; CREATE NAMESPACE many; CREATE TABLE bench.first (id INT PRIMARY KEY)")
        start = starts(server, [n // scale // 250 * 250 for n in TABLES])
        start.update(start_after_kill(server, fill, 50_000))
        users, rows = ([n // scale for n in sizes] for sizes in (USERS, ROWS))
        fill_users(server, users[-1])
        # A round spans several memtables. Shorter ones differ by whether a flush falls into them.
        inserts = compare(server, insert, users, 100_000 // scale, rounds)
        print(inserts, flush=True)
        for n in rows:
            fill(server, "bench.rows_%d" % n, n)
        reads = compare(server, read, rows, 50_000 // scale, rounds)
        print(reads, flush=True)
        # Last, so that the compactions of these rows disturb no other figure.
        start.update(start_after_kill(server, fill_at_once, 100_000 // scale))
        return start, inserts, reads
    finally:
        server.stop()


def text(rounds, start, inserts, reads):
    def growth(found):
        return [(thousands(size), thousands(rate), "%.2f" % cost) for size, (rate, cost) in found.items()]
    return """# As there is more of everything

`bench/growth.py`, %s, commit %s, %d cores. Medians of %d alternating rounds, %d requests in flight; the cost is the median of the
rounds' ratios to the first line.

%s

%s

%s

![The costs as a picture](benchmarks-growth.svg)
""" % (datetime.date.today(), commit(), os.cpu_count(), rounds, IN_FLIGHT,
       table(("users who insert rows", "per second", "cost"), growth(inserts)),
       table(("rows in the table of a point read", "per second", "cost"), growth(reads)),
       table(("start to the first answer, after", "time"), [(name, "%.0f ms" % ms) for name, ms in start.items()]))


def plot(inserts, reads):
    def draw(axes):
        for name, found in (("insert, by users", inserts), ("point read, by rows", reads)):
            axes.plot(list(found), [cost for _, cost in found.values()], marker="o", label=name)
        axes.set_xscale("log")
        axes.set_ylim(bottom=0)
        axes.set_ylabel("cost, the fewest = 1")
        axes.legend(loc="lower right")
    return plots.svg("growth", (7, 4), draw)


def main():
    chosen = options(__doc__, 7)
    start, inserts, reads = measure(chosen.rounds, 10 if chosen.quick else 1)
    written = text(chosen.rounds, start, inserts, reads)
    print(written)
    if not chosen.only_print:
        save({DOCUMENT: written, PLOT: plot(inserts, reads)})


if __name__ == "__main__":
    main()
