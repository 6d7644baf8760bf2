#!/usr/bin/env python3
"""What a grouped live query costs: ROWS rows (100000) in a SHARED table, WRITES a second (100), SUBSCRIBERS of one query (100), each with an
account of its own, for SECONDS (20). These are variables of the environment; QUERY takes the place of the query, and has to keep its column `mark`.

Prints the server's share of a core, writes included, and the delay from sending a write to a subscriber's having it. Fails when a subscriber
does not end with the answer of the query, or above 20 % of a core or 300 ms."""
import os
import random
import sys
import threading
import time

from harness import ROOT

sys.path.append(os.path.join(ROOT, "tests", "blackbox"))
from kalamdb import Server  # noqa: E402
from mirror import Mirror  # noqa: E402
from wsloop import Loop, Socket  # noqa: E402

ROWS, WRITES, SUBSCRIBERS, SECONDS = (int(os.environ.get(name, default)) for name, default in (
    ("ROWS", 100_000), ("WRITES", 100), ("SUBSCRIBERS", 100), ("SECONDS", 20)))
ROOMS = 100
QUERY = os.environ.get("QUERY", "SELECT room, COUNT(*) AS messages, SUM(likes) AS likes, MAX(mark) AS mark FROM b.messages GROUP BY room")
MOST_SHARE, MOST_DELAY = 0.2, 0.3


class Subscriber(Mirror):
    """Each write has a higher `mark`, so an answer tells which writes it includes."""

    def __init__(self, loop, server, token, sent, delays):
        super().__init__()
        self.sent, self.delays, self.mark = sent, delays, 0
        self.socket = Socket(loop, server.port, token, self)

    def on_open(self):
        self.socket.send({"type": "subscribe", "subscription": {"id": "s", "sql": QUERY, "options": {}, "replaces": True}})

    def on_message(self, message):
        self.take(message)
        assert not self.error, self.error
        self.changed.clear()
        mark = max([self.mark, *(row["mark"] for row in message.get("rows", ()))])
        now = time.monotonic()
        self.delays += [now - at for at in self.sent[self.mark:mark]]
        self.mark = mark

    def on_closed(self, code):
        raise AssertionError("a subscriber was closed with %s" % code)


def write(client, sent):
    """Inserts, and updates that move a row to another room."""
    chance, began = random.Random(1), time.monotonic()
    for mark in range(1, WRITES * SECONDS + 1):
        time.sleep(max(0, began + mark / WRITES - time.monotonic()))
        sent.append(time.monotonic())
        room = "room-%d" % chance.randrange(ROOMS)
        if mark % 2:
            client.sql("INSERT INTO b.messages VALUES ($1, $2, 1, $3)", [ROWS + mark, room, mark])
        else:
            client.sql("UPDATE b.messages SET room = $2, likes = likes + 1, mark = $3 WHERE id = $1", [chance.randrange(ROWS), room, mark])


def main():
    with Server() as server:
        root = server.login()
        root.sql("CREATE NAMESPACE b; CREATE TABLE b.messages (id INT PRIMARY KEY, room TEXT, likes INT, mark INT) "
                 "WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC')")
        for first in range(0, ROWS, 5000):
            root.sql("INSERT INTO b.messages VALUES " + ",".join("(%d,'room-%d',%d,0)" % (i, i % ROOMS, i % 7) for i in range(first, min(first + 5000, ROWS))))
        tokens = []
        for i in range(SUBSCRIBERS):
            root.sql("CREATE USER 'u%d' WITH PASSWORD 'pw' ROLE user" % i)
            tokens.append(server.login("u%d" % i, "pw").token)
        loop, sent, delays = Loop(), [], []
        subscribers = [Subscriber(loop, server, token, sent, delays) for token in tokens]
        loop.until(lambda: all(s.whole for s in subscribers), 60, "the first answer")

        writer = threading.Thread(target=write, args=(root.clone(), sent))
        cpu, began = server.cpu_seconds(), time.monotonic()
        writer.start()
        loop.until(lambda: not writer.is_alive(), SECONDS * 10, "the writes")
        seconds = time.monotonic() - began
        share = (server.cpu_seconds() - cpu) / seconds
        loop.until(lambda: all(s.whole and s.mark == WRITES * SECONDS for s in subscribers), 30, "the last write")
        want = sorted(root.rows(QUERY), key=str)
        wrong = sum(sorted(s.rows(), key=str) != want for s in subscribers)

    delays.sort()
    print("%d rows, %.0f writes a second, %d subscribers: %.1f %% of a core; delay %.0f ms in the median, %.0f ms at 99 %%, %.0f ms at most; %d wrong answers"
          % (ROWS, len(sent) / seconds, SUBSCRIBERS, share * 100, delays[len(delays) // 2] * 1000, delays[len(delays) * 99 // 100] * 1000,
             delays[-1] * 1000, wrong))
    return 1 if wrong or share > MOST_SHARE or delays[-1] > MOST_DELAY else 0


if __name__ == "__main__":
    sys.exit(main())
