"""What a client holds of a live query that joins, groups or orders. It takes nothing on trust: every change has to fit its rows."""
import queue
import re
import time

from kalamdb import SqlError


class Mirror:
    """Is fed with the messages of one subscription."""

    def __init__(self):
        self.schema = self.keys = self.error = None
        self.held = {}
        self.whole = False  # no page and no part of a run is missing
        self.acks = self.seq = 0
        self.changed = []  # (type, row) of every change

    def key(self, row):
        return repr([row[name] for name in self.keys])

    def take(self, m):
        if m["type"] == "error":
            self.error = m
        elif m["type"] == "subscription_ack":
            assert m["replaces"], m
            self.schema = [c["name"] for c in m["schema"]]
            self.keys = [c["name"] for c in m["schema"] if "pk" in c.get("flags", ())]
            assert self.keys and len(set(self.schema)) == len(self.schema), m
            self.held, self.whole, self.seq = {}, False, 0
            self.acks += 1
        elif m["type"] == "initial_data_batch":
            self.put(m["rows"])
            self.seq = m["batch_control"]["last_seq_id"]
            self.whole = not m["batch_control"]["has_more"]
        else:
            rows = m.get("rows") or m["old_values"]
            (seq,) = {int(row["_seq"]) for row in rows}
            assert seq > self.seq, m
            self.seq = seq
            for old in m.get("old_values", ()):
                held = self.held.pop(self.key(old))
                assert old == (held if "rows" in m else {**held, "_seq": old["_seq"]}), (held, m)
            self.put(m.get("rows", ()))
            self.changed += [(m["change_type"], row) for row in rows]
            self.whole = not m["has_more"]

    def put(self, rows):
        for row in rows:
            assert self.key(row) not in self.held and sorted(row) == sorted([*self.schema, "_seq"]), row
            self.held[self.key(row)] = row

    def rows(self):
        """As SELECT gives them. Without ORDER BY they are sorted by their text."""
        names = [name for name in self.schema if not re.fullmatch(r"_order|_key\d*", name)]
        if "_order" not in self.schema:
            return sorted(([row[name] for name in names] for row in self.held.values()), key=str)
        assert len({row["_order"] for row in self.held.values()}) == len(self.held)
        return [[row[name] for name in names] for row in sorted(self.held.values(), key=lambda row: row["_order"])]


class Followed(Mirror):
    """A Mirror on a Live connection."""

    def __init__(self, live, sql, **more):
        super().__init__()
        self.live, self.sql = live, sql
        self.subscribe(**more)

    def subscribe(self, **more):
        self.live.counter += 1
        self.id, self.whole = "s%d" % self.live.counter, False
        self.live.send({"type": "subscribe", "subscription": {"id": self.id, "sql": self.sql, "options": {}, "replaces": True, **more}})
        self.wait(lambda: True)

    def resume(self):
        """Ends the subscription, and begins another from the last message that it has taken."""
        self.live.send({"type": "unsubscribe", "subscription_id": self.id})
        self.subscribe(options={"from": self.seq})

    def wait(self, condition, seconds=20):
        """Until the answer is whole and fulfils the condition. An error of the subscription is raised."""
        deadline = time.monotonic() + seconds
        while not (self.whole and condition()):
            try:
                m = self.live.queue_of(self.id).get(timeout=max(0, deadline - time.monotonic()))
            except queue.Empty:
                raise AssertionError("%s stays at %s" % (self.sql, self.schema and self.rows())) from None
            self.take(m)
            if self.error:
                raise SqlError(0, self.error)
            if m["type"] == "initial_data_batch" and not self.whole:
                self.live.send({"type": "next_batch", "subscription_id": self.id, "last_seq_id": self.seq})

    def reaches(self, rows):
        """The changes on the way there."""
        self.changed = []
        self.wait(lambda: self.rows() == rows)
        return self.changed

    def ends(self):
        """The code of the error with which it does."""
        try:
            self.wait(lambda: False)
        except SqlError as e:
            return e.code
