"""Live queries stay within [memory] budget, whatever their clients read (src/base/send_memory.h)."""
import base64
import os
import threading
import unittest

from kalamdb import PASSWORD
from test_memory import MemoryTest, anonymous
from test_memory_budget import BUDGET, WITH_BUDGET
from wsloop import Loop, Socket, raise_file_limit

MEASURES = True

CLIENTS = 80
LARGE = 400_000
# The kernel takes some MiB for a client that does not read.
TABLE_BYTES = 8_000_000


class Client:
    """One connection with one subscription. It keeps the ids of the rows that it gets."""

    def __init__(self, loop, server, token, sql, reads=True, options=None, gzip=False):
        self.sql, self.reads, self.options = sql, reads, options or {}
        self.subscribed = self.acknowledged = self.closed = False
        self.ids, self.errors, self.changes, self.columns = set(), [], [], []
        self.socket = Socket(loop, server.port, token, self, receive_buffer=None if reads else 4096, header=not gzip, compress=gzip)

    def on_open(self):
        self.socket.send({"type": "subscribe", "subscription": {"id": "s", "sql": self.sql, "options": self.options}})
        self.subscribed = True
        if not self.reads:
            self.socket.pause()

    def on_message(self, message):
        self.ids.update(int(row["id"]) for row in message.get("rows") or [])
        self.acknowledged |= message["type"] == "subscription_ack"
        if message["type"] == "change":
            self.changes.append(message["change_type"])
        if message["type"] == "schema_change":
            self.columns.append(len(message["schema"]))
        if message["type"] == "error":
            self.errors.append(message)

    def on_closed(self, _):
        self.closed = True


class StalledConsumers:
    """One connection with many consumers of a topic, which reads nothing."""

    def __init__(self, loop, server, token, name):
        self.name = name
        self.socket = Socket(loop, server.port, token, self, receive_buffer=4096)

    def on_open(self):
        for i in range(40):
            self.socket.send({"type": "consume", "subscription_id": str(i), "topic_id": "m.t", "group_id": "%s-%d" % (self.name, i), "start": "Earliest"})
        self.socket.pause()

    def on_closed(self, _):
        pass


class TestLiveMemory(MemoryTest):
    def setUp(self):
        self.server, self.root = self.start(WITH_BUDGET)
        self.loop = Loop()
        self.peak, self.over = 0.0, threading.Event()
        watcher = threading.Thread(target=self.watch)
        watcher.start()
        self.addCleanup(watcher.join)
        self.addCleanup(self.over.set)

    def watch(self):
        while not self.over.wait(0.005):
            self.peak = max(self.peak, anonymous(self.server))

    def insert(self, rows, size, first=0):
        at_once = max(1, 100_000 // size)
        for i in range(first, first + rows, at_once):
            self.root.sql("INSERT INTO m.rows VALUES " + ", ".join(
                "(%d, 'r', REPEAT('x', %d))" % (k, size) for k in range(i, min(i + at_once, first + rows))))

    def connect(self, count, sql="SELECT * FROM m.rows", **how):
        clients = [Client(self.loop, self.server, self.root.token, sql, **how) for _ in range(count)]
        for client in clients:
            self.addCleanup(client.socket.abort)
        self.loop.until(lambda: all(client.subscribed for client in clients), 60, "the subscriptions")
        return clients

    def unsent(self):
        return int(self.root.value("SELECT bytes FROM system.memory WHERE subsystem = 'live' AND part = 'unsent'"))

    def expect_all(self, clients, rows):
        self.loop.until(lambda: all(len(c.ids) == rows or c.closed or c.errors for c in clients), 120, "all rows")
        self.assertEqual([(len(c.ids), c.closed, c.errors) for c in clients], [(rows, False, [])] * len(clients))

    def fill_memory(self):
        """With clients that do not read."""
        stalled = self.connect(CLIENTS, reads=False)
        limit = int(self.root.value("SELECT value FROM system.settings WHERE name = 'websocket.max_unsent_bytes'"))
        self.loop.until(lambda: self.unsent() >= limit, 60, "a full memory")
        return stalled

    def stall(self, rows, size):
        """Clients that do not read fill the memory, and one that reads gets every row."""
        self.insert(rows, size)
        stalled = self.fill_memory()
        self.expect_all(self.connect(1), rows)
        self.say("peak beside %d stalled readers of rows of %d bytes" % (CLIENTS, size), self.peak, BUDGET)
        return stalled

    def test_stalled_readers_of_small_rows_stop_nobody_and_leave_nothing(self):
        for client in self.stall(TABLE_BYTES // 1000, 1000):
            client.socket.abort()
        self.loop.until(lambda: self.unsent() == 0, 60, "an empty memory")

    def test_stalled_readers_are_closed_for_one_that_waits_with_large_rows(self):
        self.stall(TABLE_BYTES // LARGE, LARGE)
        logged = "SELECT message FROM system.server_logs WHERE target = 'live' AND message LIKE '%slow readers%'"
        self.loop.until(lambda: self.root.rows(logged), 30, "the line in the log")

    def test_readers_of_large_rows_take_turns(self):
        self.insert(3, LARGE)
        self.expect_all(self.connect(CLIENTS // 2) + self.connect(CLIENTS // 2, options={"last_rows": 3}), 3)
        self.say("peak of %d readers of large rows" % CLIENTS, self.peak, BUDGET)

    def test_large_changes_reach_many_projections(self):
        self.root.sql("".join("ALTER TABLE m.rows ADD COLUMN c%d INT;" % i for i in range(CLIENTS)))
        clients = [c for i in range(CLIENTS) for c in self.connect(1, "SELECT id, body, c%d FROM m.rows" % i)]
        self.insert(3, LARGE)
        self.expect_all(clients, 3)
        self.say("peak of large changes in %d projections" % CLIENTS, self.peak, BUDGET)

    def follow(self, *args, **how):
        clients = self.connect(*args, **how)
        self.loop.until(lambda: all(c.acknowledged for c in clients), 60, "the acknowledgements")
        return clients

    def test_a_client_with_a_full_queue_skips_schemas_and_is_told_to_reload(self):
        # The messages have 15 MB together, which is more than the kernel and the queue take.
        wide, added, subscriptions = 500, 10, 30
        self.root.sql("CREATE TABLE m.wide (id INT PRIMARY KEY, %s)" % ", ".join("c%062d INT" % i for i in range(wide)))
        client, = self.follow(1, "SELECT * FROM m.wide")
        for i in range(1, subscriptions):
            client.socket.send({"type": "subscribe", "subscription": {"id": str(i), "sql": client.sql, "options": {}}})
        self.loop.until(lambda: int(self.root.value("SELECT count(*) FROM system.live")) == subscriptions and not self.unsent(), 60, "all of them")
        client.socket.pause()
        for i in range(added):
            self.root.sql("ALTER TABLE m.wide ADD COLUMN d%d INT" % i)
        client.socket.go_on()
        self.loop.until(lambda: client.columns.count(wide + added + 3) == subscriptions, 60, "the newest schema")
        self.assertLess(len(client.columns), added * subscriptions)
        self.assertEqual({error["code"] for error in client.errors}, {"RESUME_TOO_OLD"})

    def test_a_client_with_a_full_queue_is_not_told_to_reload_for_each_commit(self):
        commits, subscriptions = 1500, 10
        self.root.sql("CREATE SHARED TABLE m.members (id INT PRIMARY KEY, room INT); INSERT INTO m.members VALUES (1, 0);"
                      "CREATE SHARED TABLE m.posts (id INT PRIMARY KEY, room INT); CREATE POLICY p ON m.posts USING (room IN (SELECT room FROM m.members));"
                      "CREATE USER ann WITH PASSWORD '%s' ROLE user" % PASSWORD)
        client = Client(self.loop, self.server, self.server.login("ann").token, "SELECT * FROM m.posts")
        self.loop.until(lambda: client.acknowledged, 60, "the acknowledgement")
        for i in range(1, subscriptions):
            # JSON has six bytes for each of these characters, so all messages would have 20 MB.
            client.socket.send({"type": "subscribe", "subscription": {"id": str(i) + "\x01" * 250, "sql": client.sql, "options": {}}})
        self.loop.until(lambda: int(self.root.value("SELECT count(*) FROM system.live")) == subscriptions, 60, "all of them")
        client.socket.pause()
        for _ in range(commits):
            self.root.sql("UPDATE m.members SET room = room + 1 WHERE id = 1")
        self.root.sql("INSERT INTO m.posts VALUES (1, %d)" % commits)
        client.socket.go_on()
        self.loop.until(lambda: len(client.changes) == subscriptions, 60, "the new row")
        self.assertLess(len(client.errors), commits * subscriptions / 2)

    def test_a_small_message_of_a_large_row_does_not_wait(self):
        # A catch-up would not report this delete.
        self.root.sql("CREATE TABLE m.events (id BIGINT PRIMARY KEY, body TEXT) WITH (TYPE = 'STREAM', TTL_SECONDS = 3600);"
                      "INSERT INTO m.events VALUES (1, repeat('x', 5000))")
        reader, = self.follow(1, "SELECT id FROM m.events")
        self.loop.until(lambda: reader.ids, 60, "the snapshot")
        self.insert(TABLE_BYTES // 1000, 1000)
        self.fill_memory()
        self.root.sql("DELETE FROM m.events WHERE id = 1; INSERT INTO m.events VALUES (2, '')")
        self.loop.until(lambda: 2 in reader.ids, 60, "the insert")
        self.assertEqual(reader.changes, ["delete", "insert"])

    def test_a_large_change_of_an_answer_counts_once_for_all_its_subscribers(self):
        clients = self.follow(CLIENTS, "SELECT id, body FROM m.rows ORDER BY id LIMIT 5")
        self.insert(1, 300_000)
        self.expect_all(clients, 1)

    def test_a_change_is_not_compressed_for_every_subscriber_when_memory_is_short(self):
        raise_file_limit(2500)
        clients = self.follow(900, gzip=True)
        self.root.sql("INSERT INTO m.rows VALUES (1, 'r', $1)", [base64.b64encode(os.urandom(46_000)).decode()])
        self.expect_all(clients, 1)
        self.say("peak of a change for 900 subscribers with gzip", self.peak, BUDGET)

    def test_stalled_consumers_of_a_topic_get_short_batches(self):
        self.root.sql("CREATE TOPIC m.t; ALTER TOPIC m.t ADD SOURCE m.rows ON INSERT WITH (payload = 'full')")
        self.insert(20, 50_000)
        for name in "abcd":
            self.addCleanup(StalledConsumers(self.loop, self.server, self.root.token, name).socket.abort)
        groups = "SELECT COUNT(*) FROM system.consumer_groups WHERE in_flight > 0"
        self.loop.until(lambda: int(self.root.value(groups)) == 160, 60, "a batch for every group")
        self.say("peak beside 160 stalled consumers", self.peak, BUDGET)


if __name__ == "__main__":
    unittest.main()
