#!/usr/bin/env python3
"""Resumes that break: clients lose their connection at random moments, mostly in the middle of a resume, while others write.
Each comes back with the highest _seq that it has seen, and at the end must hold exactly the rows of its query.

    tests/live/resumes.py                       # 500 broken resumes, some seconds
    tests/live/resumes.py --resumes 10000 --seed 7   # a minute

Half of the clients keep rows by key. The others do as the TypeScript SDK does: they put the rows of a resume behind those that
they hold, whatever their keys, and an update takes out every row of its key. Last line: N passed, N failed.
"""
import argparse
import collections
import os
import sys
import time
import traceback

from workload import COLUMNS, FILTERS, Query, Writer, Writers, make_shared, select, sentinel_rows, values
from kalamdb import GENEROUS, Server
from wsloop import Loop, Socket, seeded

TABLE = "soak.r"
KEYS = 600
counts = collections.Counter()


class Client:
    """Rows by key, taken as they come."""

    def __init__(self, loop, port, token, random, name, query=None):
        self.loop, self.port, self.token, self.random, self.name = loop, port, token, random, name
        # The key is not among the columns of some: it comes all the same.
        self.query = query or Query(TABLE, random.choice(FILTERS), random.choice((None, ("v", "n"))))
        self.asks = random.random() < 0.5  # for further pages; browsers do not
        self.socket = None
        self.highest = None
        self.calm = False
        self.clear()

    def clear(self):
        self.rows = {}

    def connect(self):
        self.socket = Socket(self.loop, self.port, self.token, self, packed=self.random.random() < 0.3)

    def on_open(self):
        self.ready = False
        options = {"batch_size": self.random.choice((5, 40, 1000))}
        if self.highest is not None:
            options["from"] = self.highest
            counts["resumes"] += 1
        self.socket.send({"type": "subscribe", "subscription": {"id": "s", "sql": select(self.query), "options": options}})
        # After so many messages, or after a while, whatever comes first.
        self.left = self.random.choice((1, 2, 3, 5, 10, 30, 100, 1000))
        self.break_later()

    def break_later(self):
        mine = self.socket
        self.loop.after(self.random.random() * 0.6, lambda: self.break_off(mine))

    def may_break(self):
        return True

    def break_off(self, socket):
        if self.calm or socket is not self.socket or socket.closed:
            return
        if self.may_break():
            counts["broken while loading" if not self.ready else "broken afterwards"] += 1
            socket.abort()
        else:
            self.loop.after(0.005, lambda: self.break_off(socket))

    def on_closed(self, code):
        self.loop.after(self.random.random() * 0.05, self.connect)

    def on_message(self, m):
        kind = m["type"]
        if kind == "error":
            raise AssertionError("%s: %s" % (self.name, m))
        if kind == "initial_data_batch":
            control = m["batch_control"]
            self.on_batch(m["rows"], control["status"] == "ready")
            self.ready = self.ready or control["status"] == "ready"
            if control["has_more"] and self.asks:
                self.socket.send({"type": "next_batch", "subscription_id": "s", "last_seq_id": control["last_seq_id"]})
        elif kind == "change":
            self.on_change(m["change_type"], (m.get("rows") or [None])[0], (m.get("old_values") or [None])[0])
        self.left -= 1
        if self.left == 0:
            self.break_off(self.socket)

    def see(self, row):
        self.highest = max(self.highest or 0, int(row["_seq"]))

    def on_batch(self, rows, ready):
        for row in rows:
            self.see(row)
            self.rows[row["id"]] = row

    def on_change(self, kind, row, old):
        self.see(old if kind == "delete" else row)
        if kind == "delete":
            self.rows.pop(old["id"], None)
        else:
            self.rows[row["id"]] = row

    def held(self):
        return list(self.rows.values())


class Appending(Client):
    """A load counts once it is complete. Until the updates have come that follow it, a row may stand there twice; this client
    keeps its connection for so long."""

    def clear(self):
        self.rows, self.loaded = [], []

    def on_open(self):
        self.loaded = []
        super().on_open()

    def may_break(self):
        return len({r["id"] for r in self.rows}) == len(self.rows)

    def on_batch(self, rows, ready):
        self.loaded += rows
        if ready:
            for row in self.loaded:
                self.see(row)
            self.rows += self.loaded
            self.loaded = []

    def on_change(self, kind, row, old):
        self.see(old if kind == "delete" else row)
        if old is not None:
            self.rows = [r for r in self.rows if r["id"] != old["id"]]
        if row is None:
            return
        for i, r in enumerate(self.rows):
            if r["id"] == row["id"]:
                self.rows[i] = row
                return
        self.rows.append(row)

    def held(self):
        return self.rows


def difference(client, wanted):
    """What the client holds beside, or without, the rows of its query."""
    columns = ("id", "_seq") + tuple(client.query.columns or COLUMNS[1:])

    def shown(row):
        return tuple(row.get(c) for c in columns)
    held = collections.Counter(shown(r) for r in client.held())
    wanted = collections.Counter(shown(r) for r in wanted)
    missing, extra = wanted - held, held - wanted
    if not missing and not extra:
        return None
    return "%s (%s), %s: %d rows missing, %d too many\n  missing %s\n  too many %s" % (
        client.name, type(client).__name__, select(client.query), sum(missing.values()), sum(extra.values()),
        list(missing)[:3], list(extra)[:3])


def run(options):
    loop = Loop()
    with Server(extra=GENEROUS) as server:
        root = server.login()
        root.sql("CREATE NAMESPACE soak")
        make_shared(root, TABLE)
        plan = [(Writer, "root", {"table": TABLE, "keys": KEYS, "pause": 0.01}) for _ in range(3)]
        writers = Writers(server.port, {"root": root.token}, plan, options.seed)
        writers.start()  # a fork, so before there are threads
        clients = []
        for i in range(options.clients):
            kind = Appending if i % 2 else Client
            clients.append(kind(loop, server.port, root.token, seeded(options.seed, "client", i), "c%d" % i))
            clients[-1].connect()
        while counts["resumes"] < options.resumes and not writers.stop.is_set():
            loop.turn()
        failures = writers.finish(loop)
        if failures:
            raise AssertionError("what wrote failed:\n" + "\n".join(failures))
        for c in clients:
            c.calm = True
        root.sql("INSERT INTO %s VALUES %s" % (TABLE, values(sentinel_rows(0))))
        last = int(root.value("SELECT MAX(_seq) FROM %s" % TABLE))

        def wanted(c):
            return root.dicts(select(c.query, ("id", "_seq") + tuple(c.query.columns or COLUMNS[1:])))
        ends = {c: max(int(r["_seq"]) for r in wanted(c)) for c in clients}
        assert max(ends.values()) <= last
        loop.until(lambda: all(c.socket and not c.socket.closed and c.ready and c.may_break() and (c.highest or 0) >= ends[c]
                               for c in clients), 60, "the last row at every client")
        differences = [d for d in (difference(c, wanted(c)) for c in clients) if d]
        if differences:
            raise AssertionError("%d of %d clients do not hold the rows of their queries\n%s" % (
                len(differences), len(clients), "\n".join(differences[:5])))


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--resumes", type=int, default=500)
    parser.add_argument("--clients", type=int, default=24)
    parser.add_argument("--seed", type=int, default=int.from_bytes(os.urandom(3), "big"))
    options = parser.parse_args()
    begun = time.monotonic()
    failed = 0
    try:
        run(options)
        print("ok   - every client holds exactly the rows of its query")
    except Exception as e:
        failed = 1
        print("FAIL - seed %d\n%s" % (options.seed, e if isinstance(e, AssertionError) else traceback.format_exc()))
    print("seed %d, %d s: %s" % (options.seed, time.monotonic() - begun, ", ".join("%s %d" % (k, v) for k, v in sorted(counts.items()))))
    print("%d passed, %d failed" % (1 - failed, failed))
    return failed


if __name__ == "__main__":
    sys.exit(main())
