#!/usr/bin/env python3
"""All kinds of load together, while the server is killed and restarted, its disk is full, its bucket hangs and its clock jumps.
Between rounds every row is compared with what was answered, and every subscriber with its query.

    tests/soak/run.py                          # an hour
    tests/soak/run.py --seconds 120 --seed 7   # the same seed has the same plan, though not the same timing

In twenty minutes or more, one process lives from the first sixth of the time to the last round; its memory at rest must stay
flat. Last line: N passed, N failed.
"""
import argparse
import collections
import contextlib
import os
import sys
import threading
import time
import traceback

from work import seeded
from answers import Answers
from attachments import LOCAL, REMOTE, Attachments
from documents import TABLE as DOCUMENTS, Documents
from load import ACCOUNTS, BALANCE, Analyst, Keeper, Rows, Transfers, Visitors
from sessions import PgClient, Teller
from topic import Topic
from trouble import Troubles
from kalamdb import GENEROUS, PASSWORD, Client, Server, faketime_library
from known_rows import KnownRows
from pgwire import PgServer
from resumes import Client as Subscriber, difference
from s3server import S3Server
from test_jobs import ended, job_of, wait_for
from workload import COLUMNS, DDL, Filter, Query, memory_at_rest
from wsloop import Loop

ROUND, SHORT_ROUND = 300, 40  # seconds of work
LONG = 1200
FLAT_KIB = 2048
REST_SECONDS = 45  # the analytical engine leaves after 20 quiet ones, and the heap is trimmed some later
TABLES = ("soak.shared", "soak.private", "soak.remote", "soak.accounts")
USERS = ("ann", "bob")
SUBSCRIBERS = 24
FILTERS = (Filter(None, None, ()), Filter("v LIKE '%3'", None, ("v",)), Filter("v LIKE '%1%' AND id < 4000", None, ("id", "v")))
SENTINEL = 0  # an id that every filter sees; written when everybody else has stopped


class Listener(Subscriber):
    """A subscriber whose server may be away."""

    def __init__(self, site, number):
        random = seeded(site.seed, "listener", number)
        table = random.choice(TABLES[:3])
        user = random.choice(USERS) if table == "soak.private" else "root"
        query = Query(table, random.choice(FILTERS), random.choice((None, ("v",))))
        super().__init__(site.loop, site.server.port, site.tokens[user], random, "listener %d of %s" % (number, user), query)
        self.site, self.user = site, user

    def connect(self):
        self.connected = time.monotonic()
        try:
            super().connect()
        except OSError:
            self.loop.after(0.1, self.connect)

    def on_message(self, message):
        if message["type"] == "error" and self.site.had_trouble(self.connected):
            return self.socket.abort()
        super().on_message(message)


class Site:
    """The server, who uses it, and what is known of it."""
    flushed = (*TABLES, DOCUMENTS, LOCAL)

    def __init__(self, options):
        self.seed, self.seconds = options.seed, options.seconds
        self.lives_long = self.seconds >= LONG
        self.begun = time.monotonic()
        self.round = 0
        self.round_ends = threading.Event()
        self.problems = []
        self.last_trouble = float("-inf")  # when it ended; infinite while there is one
        self.loop = Loop()
        self.bucket = S3Server()
        # Passwords take long enough that kills and stops meet some of them.
        self.server = PgServer(extra=GENEROUS + "[flush]\ncheck_interval_seconds = 5\n", bcrypt_cost=10)
        self.backup = self.server.directory + "/backup"
        self.clock = self.server.directory + "/clock"
        self.server.env.update(LD_PRELOAD=faketime_library(), FAKETIME_TIMESTAMP_FILE=self.clock, FAKETIME_CACHE_DURATION="1",
                               FAKETIME_DONT_FAKE_MONOTONIC="1")
        self.set_clock(0)
        self.rested = []  # anonymous KiB, and how much of it RocksDB caches; of the process that lives long

    def set_clock(self, ahead):
        with open(self.clock + ".new", "w") as f:
            f.write("%+d" % ahead)
        os.rename(self.clock + ".new", self.clock)

    def problem(self, text):
        self.problems.append(text)
        self.round_ends.set()

    @contextlib.contextmanager
    def trouble(self):
        self.last_trouble = float("inf")
        yield
        self.last_trouble = time.monotonic()

    def had_trouble(self, since):
        return self.last_trouble >= since

    def client(self, user="root", server=None):
        # Another server has a restored backup, and refuses the tokens from before.
        return Client(self.server, user, self.tokens[user]) if server in (None, self.server) else server.login(user)

    def prepare(self):
        root = self.root = self.server.login()
        self.tokens = {"root": root.token}
        root.sql("CREATE NAMESPACE soak; CREATE STORAGE bucket TYPE s3 BUCKET 'history' CONFIG '%s'" % self.bucket.config())
        for user in USERS:
            root.sql("CREATE USER '%s' WITH PASSWORD '%s' ROLE user" % (user, PASSWORD))
            self.tokens[user] = self.server.login(user, PASSWORD).token
        for table, kind, more in zip(TABLES, ("SHARED", "USER", "SHARED"), ("", "", ", STORAGE_ID = 'bucket'")):
            root.sql(DDL % (table, kind, more))
            root.sql("CREATE INDEX %s_by_value ON %s (v)" % (table.partition(".")[2], table))
        root.sql("CREATE TABLE soak.accounts (id INT PRIMARY KEY, balance INT) WITH (TYPE = 'SHARED')")
        root.sql("INSERT INTO soak.accounts VALUES " + ", ".join("(%d, %d)" % (i, BALANCE) for i in range(ACCOUNTS)))
        root.sql("CREATE TABLE soak.events (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'STREAM', TTL_SECONDS = 30)")
        self.known = [KnownRows(client, table, 1000 * (i + 1), "%s/%d" % (self.seed, i)) for i, (table, client) in enumerate((
            ("soak.shared", self.client()), ("soak.shared", PgClient(self.server, "root")),
            ("soak.private", self.client("ann")), ("soak.private", PgClient(self.server, "bob")),
            ("soak.remote", self.client()), ("soak.remote", self.client())))]
        # Each part makes its tables, has `workers()` for a round, and `compare()` for its end. The models have `compare_on(server)` too.
        self.models = [Documents(self), Attachments(self, LOCAL, "ann"), Attachments(self, REMOTE, "root")]
        self.parts = [Topic(self), *self.models, Answers(self)]
        self.listeners = [Listener(self, i) for i in range(SUBSCRIBERS)]
        for listener in self.listeners:
            listener.connect()

    def rows_of(self, known):
        return {int(id): v for id, v in known.client.rows("SELECT id, v FROM %s WHERE id >= %d AND id < %d"
                                                          % (known.table, known.first, known.first + len(known.possible)))}

    # ---- a round

    def work(self, seconds, kills):
        self.round_ends.clear()
        workers = [Rows(self, known) for known in self.known]
        workers += [Transfers(self, self.client(), "transfers %d" % i) for i in range(2)]
        workers += [Teller(self, PgClient(self.server, "root"), "teller")]
        workers += [kind(self, self.client(), kind.__name__.lower()) for kind in (Analyst, Keeper, Visitors)]
        workers += [worker for part in self.parts for worker in part.workers()]
        troubles = Troubles(self, kills)
        for listener in self.listeners:
            listener.calm = False
            listener.break_later()
        for thread in [*workers, troubles]:
            thread.start()
        end = time.monotonic() + seconds
        while time.monotonic() < end and not self.round_ends.is_set():
            self.loop.turn()
        self.round_ends.set()
        for thread in [troubles, *workers]:
            while thread.is_alive():
                self.loop.turn()
        done = collections.Counter()
        for worker in workers:
            done[type(worker).__name__.lower()] += worker.done
        self.say(", ".join("%s %d" % item for item in [*done.items(), *sorted(troubles.counts.items())]))

    def compare(self):
        self.root.close()
        for table in TABLES[:3]:
            for user in USERS if table == "soak.private" else ("root",):
                client = self.client(user)
                client.sql("INSERT INTO %s (id, v) VALUES (%d, '%d, 13') ON CONFLICT (id) DO UPDATE SET v = EXCLUDED.v" % (table, SENTINEL, self.round))
                self.compare_table(client, table)
        self.compare_listeners()
        for part in self.parts:
            part.compare()

    def compare_table(self, client, table):
        listed = client.rows("SELECT id, v FROM %s" % table)
        found = {int(id): v for id, v in listed}
        mine = [known for known in self.known if known.table == table and known.client.user == client.user]
        for known in mine:
            self.problems += known.check(found)
        wanted = 1 + sum(values != {None} for known in mine for values in known.possible.values())
        # By the rows, by their count, by the analytical engine, and through the index.
        counts = [len(listed), len(found), int(client.value("SELECT COUNT(*) FROM %s" % table)),
                  int(client.value("SELECT COUNT(*) FROM %s a WHERE EXISTS (SELECT 1 FROM %s b WHERE a.id = b.id)" % (table, table)))]
        if counts != [wanted] * 4:
            self.problems.append("%s of %s has %s rows, not %d" % (table, client.user, counts, wanted))
        by_value = collections.defaultdict(set)
        for id, value in found.items():
            by_value[value].add(id)
        for value, ids in by_value.items():
            listed = [int(id) for id, in client.rows("SELECT id FROM %s WHERE v = $1" % table, [value])]
            if sorted(listed) != sorted(ids):
                self.problems.append("%s: the index has %s for %r, not %s" % (table, sorted(listed), value, sorted(ids)))

    def compare_listeners(self):
        def wanted(listener):
            columns = ("id", "_seq") + tuple(listener.query.columns or COLUMNS)
            return self.client(listener.user).dicts("SELECT %s FROM %s%s" % (
                ", ".join(dict.fromkeys(columns)), listener.query.table,
                " WHERE " + listener.query.filter.sql if listener.query.filter.sql else ""))
        ends = {}
        for listener in self.listeners:
            listener.calm = True
            ends[listener] = max(int(row["_seq"]) for row in wanted(listener))
        self.loop.until(lambda: all(l.socket and not l.socket.closed and l.ready and (l.highest or 0) >= ends[l] for l in self.listeners), 60,
                        "the last row at every subscriber")
        self.problems += [found for found in (difference(l, wanted(l)) for l in self.listeners) if found]

    def rest(self):
        """Memory of a server that has had nothing to do for a while, its subscribers connected."""
        rss, anonymous, cached = memory_at_rest(self.loop, self.server, self.root, REST_SECONDS)
        self.rested.append((anonymous, cached))
        self.say("at rest: RSS %d KiB, anonymous %d KiB, of it in memtables and caches %d KiB" % (rss, anonymous, cached))

    def restore(self):
        """A backup into a server of its own: it has as many rows, finds the same documents, and has every file."""
        self.root.close()
        # One that the keeper began may be at work.
        wait_for(lambda: self.root.rows("SELECT COUNT(*) FROM system.jobs WHERE job_type = 'backup' AND finished_at IS NULL") == [["0"]])
        done = ended(self.root, job_of(self.root.sql("BACKUP DATABASE TO '%s'" % self.backup)))
        if done["status"] != "completed":
            return self.problems.append("the backup: %s" % done)
        with Server(extra=GENEROUS) as other:
            root = other.login()
            done = ended(root, job_of(root.sql("RESTORE DATABASE FROM '%s'" % self.backup)))
            if done["status"] != "completed":
                return self.problems.append("the restored backup: %s" % done)
            other.stop()
            other.start()
            root = self.client(server=other)
            for table in TABLES:
                counts = [int(client.value("SELECT COUNT(*) FROM " + table)) for client in (root, self.root)]
                if counts[0] != counts[1]:
                    self.problems.append("the backup has %d rows of %s, not %d" % (counts[0], table, counts[1]))
            for model in self.models:
                model.compare_on(other)

    def say(self, text):
        print("%4d s: %s" % (time.monotonic() - self.begun, text), flush=True)


def run(site):
    """Yields the name of each thing that was compared, or raises."""
    with site.bucket, site.server:
        site.prepare()
        while time.monotonic() < site.begun + site.seconds:
            site.round += 1
            left = site.begun + site.seconds - time.monotonic()
            length = min(ROUND if site.seconds > ROUND else SHORT_ROUND, left)
            kills = not site.lives_long or time.monotonic() < site.begun + site.seconds / 6 or left <= ROUND
            site.work(length, kills)
            if not site.problems:
                site.compare()
            if site.problems:
                raise AssertionError("\n".join(site.problems[:5]))
            yield "round %d: every row and every subscriber is as it must be" % site.round
            if site.lives_long and not kills:
                site.rest()
        site.restore()
        if site.problems:
            raise AssertionError("\n".join(site.problems[:5]))
        yield "the backup has every row"
        if site.server.stop() != 0:
            raise AssertionError("the server did not end as it should")


def judge_memory(site):
    """As `run`. It has a verdict also when a comparison has ended the soak early."""
    if not site.lives_long:
        return
    if len(site.rested) < 2:
        raise AssertionError("the server has not rested often enough to judge its memory")
    anonymous = [anonymous for anonymous, _ in site.rested]
    own = [anonymous - cached for anonymous, cached in site.rested]
    figures = "in %d rests it had %d to %d KiB of its own, and %d to %d KiB with RocksDB's caches" % (
        len(own), min(own), max(own), min(anonymous), max(anonymous))
    if max(own) - min(own) > FLAT_KIB:
        raise AssertionError("the server's memory is not flat: " + figures)
    yield "the server's memory stayed flat: " + figures


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--seconds", type=int, default=3600)
    parser.add_argument("--seed", type=int, default=int.from_bytes(os.urandom(3), "big"))
    options = parser.parse_args()
    passed = failed = 0
    site = Site(options)
    for checks in (run, judge_memory):
        try:
            for what in checks(site):
                passed += 1
                print("ok   - " + what, flush=True)
        except Exception as e:
            failed += 1
            print("FAIL - seed %d\n%s" % (options.seed, e if isinstance(e, AssertionError) else traceback.format_exc()), flush=True)
    print("%d passed, %d failed" % (passed, failed))
    return failed


if __name__ == "__main__":
    sys.exit(main())
