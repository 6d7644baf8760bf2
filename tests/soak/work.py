"""The ways in which the soak uses the server: steps in a thread, sockets in the loop, and the model of a table that one writer knows.

A server that is killed, whose disk is full or whose bucket hangs, may refuse or leave open what it is asked. While it has no
trouble, every answer must be as it should.
"""
import contextlib
import http.client
import os
import sys
import threading
import time
import traceback

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
for folder in ("blackbox", "live", "crash"):
    sys.path.insert(0, os.path.join(ROOT, "tests", folder))
from consumers import TopicError  # noqa: E402
from kalamdb import SqlError  # noqa: E402
from wsloop import Socket, seeded  # noqa: E402

BROKEN = (http.client.HTTPException, OSError, ValueError, TopicError)
PATIENCE = 60  # seconds for what the server does in the background


class Work(threading.Thread):
    """Does one step after the other until the round ends."""
    pause = 0.02  # seconds between two steps, in the middle

    def __init__(self, site, client, name):
        super().__init__(daemon=True, name=name)
        self.site, self.client = site, client
        self.random = seeded(site.seed, name, site.round)
        self.done = 0

    def run(self):
        process = self.site.server.process
        try:
            while not self.site.round_ends.wait(self.random.random() * 2 * self.pause):
                begun = time.monotonic()
                if process is not self.site.server.process:
                    process = self.site.server.process
                    self.client.close()  # its other end has died
                try:
                    self.step()
                    self.done += 1
                except SqlError as e:
                    if not self.expected(e) and not self.site.had_trouble(begun):
                        raise
                except BROKEN:
                    self.client.close()
                    if not self.site.had_trouble(begun):
                        raise
        except Exception:
            self.site.problem("%s: %s" % (self.name, traceback.format_exc()))
        self.client.close()

    def expected(self, error):
        """Of an error that others' work explains."""
        return False


class Connection:
    """A WebSocket in the site's loop. During a round it is torn off now and then, and it always comes back.
    A subclass has `begin()` for each new socket, and `take(message)`."""
    LONGEST = 10  # seconds of one socket

    def __init__(self, site, user, name):
        self.site, self.user, self.name = site, user, name
        self.random = seeded(site.seed, name)
        self.socket = None
        self.connect()

    def connect(self):
        self.connected = time.monotonic()
        try:
            self.socket = Socket(self.site.loop, self.site.server.port, self.site.tokens[self.user], self)
        except OSError:
            self.site.loop.after(0.1, self.connect)

    def on_open(self):
        self.begin()
        self.break_later(self.socket)

    def break_later(self, socket):
        if not socket.closed:
            self.site.loop.after(self.random.random() * self.LONGEST,
                                 lambda: self.break_later(socket) if self.site.round_ends.is_set() else socket.abort())

    def on_closed(self, code):
        self.site.loop.after(0.1, self.connect)

    def on_message(self, message):
        if message["type"] != "error":
            return self.take(message)
        # The error may be that of a shared run, which began before this socket.
        if not self.site.had_trouble(self.connected - 1):
            self.site.problem("%s: %s" % (self.name, message))
        self.socket.abort()


class Model:
    """The values by key of a table that has one writer. A statement without an answer may have had its effect or not, but never half."""

    def __init__(self, table):
        self.table = table
        self.rows = {}
        self.unanswered = None  # the rows if that statement had its effect

    @contextlib.contextmanager
    def change(self, values):
        """Around a statement. The value None deletes a row. After an exception, `check` comes before the next change."""
        self.unanswered = {key: value for key, value in {**self.rows, **values}.items() if value is not None}
        yield
        self.rows, self.unanswered = self.unanswered, None

    def check(self, found):
        """Compares with the rows that are there, and knows from now on whether the last statement had its effect."""
        if found not in (self.rows, self.unanswered):
            keys = sorted(key for key in {*found, *self.rows} if found.get(key) != self.rows.get(key))
            raise AssertionError("%s differs in %d rows: key %d holds %r, not %r"
                                 % (self.table, len(keys), keys[0], found.get(keys[0]), self.rows.get(keys[0])))
        self.rows, self.unanswered = found, None
