"""Topics on one server: what is published, what consumers get over each wire, and what goes away."""
import itertools
import json
import threading
import time
import unittest

from consumers import Consumer, TopicError, payload
from kalamdb import GENEROUS, PASSWORD, Live, Server, SqlError, websocket
from pgwire import PgServer, psycopg
from test_jobs import ended, job_of, wait_for

SETTINGS = GENEROUS + "[topics]\nretention_check_seconds = 1\n"
SOON = 3  # seconds of a claim that has to last for the next few requests, on a busy machine too
numbers = itertools.count()


class TopicCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server(extra=SETTINGS).start()
        cls.addClassCleanup(cls.server.__exit__)
        cls.root = cls.server.login()
        cls.root.sql("CREATE NAMESPACE app; CREATE USER ann WITH PASSWORD '%s' ROLE user; CREATE USER bot WITH PASSWORD '%s' ROLE service" % (PASSWORD, PASSWORD))
        cls.ann, cls.bot = cls.server.login("ann"), cls.server.login("bot")

    def make(self, columns="id INT PRIMARY KEY, v TEXT", kind="'SHARED'", topic="", on=("INSERT", "UPDATE", "DELETE")):
        """Sets self.table and self.topic, which it feeds."""
        number = next(numbers)
        self.table, self.topic = "app.t%d" % number, "app.changes%d" % number
        self.root.sql("CREATE TABLE %s (%s) WITH (TYPE = %s); CREATE TOPIC %s %s" % (self.table, columns, kind, self.topic, topic))
        for source in on:
            self.root.sql("ALTER TOPIC %s ADD SOURCE %s ON %s" % (self.topic, self.table, source))
        self.next_id = 0

    def insert(self, count):
        ids = range(self.next_id, self.next_id + count)
        self.next_id += count
        self.root.sql("INSERT INTO %s (id) VALUES %s" % (self.table, ", ".join("(%d)" % i for i in ids)))

    def consumer(self, group="g", client=None, **members):
        consumer = Consumer(client or self.bot, self.topic, group, **{"start": "Earliest", **members})
        self.addCleanup(consumer.close)
        return consumer

    def messages(self, **more):
        return self.consumer(peek=True, limit=10000).poll(**more)["messages"]

    def acknowledged(self):
        return self.root.rows("SELECT group_id, partition_id, last_acked_offset FROM system.topic_offsets WHERE topic_id = $1 ORDER BY 1, 2", [self.topic])

    def await_group(self, group="g"):
        """Until the server has begun the group's first fetch."""
        wait_for(lambda: self.root.rows("SELECT 1 FROM system.consumer_groups WHERE topic_id = $1 AND group_id = $2", [self.topic, group]))


class Publishing(TopicCase):
    def test_each_change_is_one_message_with_the_whole_row(self):
        self.make("id BIGINT PRIMARY KEY, v TEXT, n INT", "'USER'")
        before = time.time() * 1000 - 1
        self.ann.sql("INSERT INTO %s VALUES (7, 'hi', 1)" % self.table)
        seq = self.ann.value("SELECT _seq FROM " + self.table)
        self.bot.sql("EXECUTE AS USER ann (UPDATE %s SET n = 2 WHERE id = 7)" % self.table)
        self.ann.sql("UPDATE %s SET n = 3 WHERE id = 8; DELETE FROM %s WHERE id = 7" % (self.table, self.table))
        inserted, updated, deleted = self.messages()
        self.assertEqual({**payload(inserted), "_commit_seq": None}, {"id": "7", "v": "hi", "n": 1, "_seq": seq, "_commit_seq": None, "_deleted": False, "_table": self.table})
        self.assertLessEqual(before, inserted.pop("timestamp_ms"))
        del inserted["payload"]
        self.assertEqual(inserted, {"topic_id": self.topic, "partition_id": 0, "offset": 0, "key": "7", "user": "ann", "op": "Insert"})
        self.assertEqual([(m["op"], m["user"], payload(m)["v"], payload(m)["n"], payload(m)["_deleted"]) for m in (updated, deleted)],
                         [("Update", "ann", "hi", 2, False), ("Delete", "ann", "hi", 2, True)])

    def test_values_are_the_cells_of_a_select(self):
        self.make("id UUID PRIMARY KEY, b BOOLEAN, s SMALLINT, f FLOAT, d DOUBLE, m DECIMAL(8, 2), t TIMESTAMP, day DATE, at TIME, j JSON, raw BYTES, "
                  "e EMBEDDING(2), nothing TEXT")
        self.root.sql("INSERT INTO %s VALUES ('0190c0de-0000-7000-8000-000000000001', true, -3, 0.5, 1e300, -0.5, '2026-01-02 03:04:05', '2026-01-02', "
                      "'03:04:05', '{\"a\": 1}', 'ab', '[1.5, 2]', NULL)" % self.table)
        [message], [row] = self.messages(), self.root.dicts("SELECT * FROM " + self.table)
        self.assertEqual({name: payload(message)[name] for name in row}, row)
        self.assertEqual(message["key"], row["id"])
        self.assertNotIn("user", message)

    def test_keys_of_every_kind_of_table(self):
        for columns, kind, key, fields in (("b TEXT, a INT, v INT, PRIMARY KEY (b, a)", "'SHARED'", '{"a":1,"b":"x\\"y"}', {"a", "b"}),
                                           ("b TEXT PRIMARY KEY, a INT, v INT", "'SHARED'", 'x"y', {"b"}),
                                           ("b TEXT, a INT, v INT", "'SHARED'", None, {"_row_id"}),
                                           ("b TEXT, a INT, v INT", "'STREAM', TTL_SECONDS = 60", None, set())):
            self.make(columns, kind, on=["INSERT WITH (payload = 'key')"])
            self.root.sql("INSERT INTO %s (b, a, v) VALUES ('x\"y', 1, 2)" % self.table)
            self.assertEqual([(m["key"], set(payload(m))) for m in self.messages()], [(key, fields)])

    def test_a_filter_sees_the_new_row_or_the_deleted_one(self):
        self.make("id INT PRIMARY KEY, n INT", on=["INSERT WHERE n > 5", "UPDATE WHERE 100 / n = 10 WITH (payload = key)", "DELETE WHERE n IS NULL"])
        self.root.sql("INSERT INTO {0} VALUES (1, 1), (2, 6), (3, NULL); UPDATE {0} SET n = 10 WHERE id = 1; UPDATE {0} SET n = 7 WHERE id = 2".format(self.table))
        self.assertIn("The filter of topic", self.root.error("UPDATE %s SET n = 0 WHERE id = 2" % self.table).message)
        self.assertIn("The filter of topic", self.root.error("ALTER TABLE %s DROP COLUMN n" % self.table).message)
        self.root.sql("DELETE FROM %s WHERE id > 0" % self.table)
        self.assertEqual([(m["op"], m["key"]) for m in self.messages()], [("Insert", "2"), ("Update", "1"), ("Delete", "3")])

    def test_what_is_not_committed_takes_no_offset(self):
        self.make()
        self.insert(1)
        self.root.error("INSERT INTO %s (id) VALUES (5), (0)" % self.table)
        self.root.sql("BEGIN; INSERT INTO %s (id) VALUES (6); ROLLBACK" % self.table)
        self.root.sql("BEGIN; INSERT INTO {0} (id) VALUES (8); UPDATE {0} SET v = 'x' WHERE id = 0; COMMIT".format(self.table))
        self.assertEqual([(m["offset"], m["key"]) for m in self.messages()], [(0, "0"), (1, "8"), (2, "0")])
        first, second, third = (int(payload(m)["_commit_seq"]) for m in self.messages())
        self.assertTrue(first < second == third)

    def test_a_deleted_row_has_the_values_that_were_committed(self):
        self.make(on=["DELETE WHERE v = 'seen'"])
        self.root.sql("INSERT INTO %s VALUES (1, 'seen'), (2, 'seen')" % self.table)
        for key in (1, 2):
            self.root.sql("BEGIN; UPDATE {0} SET v = 'never' WHERE id = {1}; DELETE FROM {0} WHERE id = {1}; COMMIT".format(self.table, key))
            if key == 1:
                ended(self.root, job_of(self.root.sql("STORAGE FLUSH TABLE " + self.table)))
        self.assertEqual([(m["op"], payload(m)["id"], payload(m)["v"]) for m in self.messages()], [("Delete", 1, "seen"), ("Delete", 2, "seen")])

    def test_messages_outlive_the_shape_and_the_name_of_their_table(self):
        self.make()
        self.root.sql("INSERT INTO %s VALUES (1, 'cold'), (2, 'cold')" % self.table)
        first = self.messages()
        ended(self.root, job_of(self.root.sql("STORAGE FLUSH TABLE " + self.table)))
        self.root.sql("ALTER TABLE {0} ADD COLUMN n INT DEFAULT 4; ALTER TABLE {0} RENAME TO renamed".format(self.table))
        self.root.sql("DELETE FROM app.renamed WHERE id = 1; TRUNCATE app.renamed; INSERT INTO app.renamed (id) VALUES (3); DROP TABLE app.renamed")
        now = self.messages()
        self.assertEqual(now[:2], first)
        self.assertEqual([(m["op"], payload(m)["v"], payload(m)["n"], payload(m)["_table"]) for m in now[2:]],
                         [("Delete", "cold", 4, "app.renamed"), ("Insert", None, 4, "app.renamed")])
        self.assertEqual(self.root.value("SELECT routes FROM system.topics WHERE topic_id = $1", [self.topic]), "[]")

    def test_a_key_of_several_columns_has_one_history_whatever_happens_to_them(self):
        self.make("a INT, b DOUBLE, v INT, PRIMARY KEY (a, b)", topic="PARTITIONS 8")
        for sql in ("INSERT INTO {0} VALUES " + ", ".join("(%d, 0.0, %d)" % (i, i) for i in range(20)),
                    "ALTER TABLE {0} RENAME COLUMN b TO z; ALTER TABLE {0} ALTER COLUMN a TYPE BIGINT",
                    "UPDATE {0} SET z = CAST('-0' AS DOUBLE) WHERE a >= 0",
                    "UPDATE {0} SET a = 1 - a WHERE a < 2",
                    "UPDATE {0} SET a = 100 WHERE a = 2",
                    "BEGIN; UPDATE {0} SET a = 101 WHERE a = 3; DELETE FROM {0} WHERE a = 101; COMMIT",
                    "BEGIN; UPDATE {0} SET a = 102 WHERE a = 5; INSERT INTO {0} VALUES (5, 0, 55); DELETE FROM {0} WHERE a = 102; COMMIT",
                    "DELETE FROM {0} WHERE a = 4; INSERT INTO {0} VALUES (4, 0, 44)"):
            self.root.sql(sql.format(self.table))
        mirror, partitions = {}, {}
        for partition in range(8):
            for m in self.messages(partition_id=partition):
                row = payload(m)
                self.assertEqual(partitions.setdefault(int(row["a"]), partition), partition)
                self.assertEqual(row["_deleted"], m["op"] == "Delete")
                if row["_deleted"]:
                    del mirror[int(row["a"])]
                else:
                    mirror[int(row["a"])] = row["v"]
        self.assertEqual(mirror, {int(a): v for a, v in self.root.rows("SELECT a, v FROM " + self.table)})

    def test_the_events_of_a_key_stay_in_one_partition(self):
        self.make(kind="'STREAM', TTL_SECONDS = 60", topic="PARTITIONS 4", on=["INSERT"])
        for _ in range(20):
            self.root.sql("INSERT INTO %s (id) VALUES (7)" % self.table)
        self.assertEqual(sorted(len(self.messages(partition_id=p)) for p in range(4)), [0, 0, 0, 20])

    def test_a_long_value_is_left_out_and_named(self):
        self.make("v TEXT, w TEXT, id INT PRIMARY KEY")
        self.root.sql("INSERT INTO %s VALUES (REPEAT('x', 2000000), 'short', 1)" % self.table)
        [row] = map(payload, self.messages())
        self.assertEqual((row["id"], row["w"], row["_omitted"], "v" in row), (1, "short", ["v"], False))

    def test_what_the_writer_adds_to_a_commit_is_bounded(self):
        with Server(extra=GENEROUS + "[execution]\nmax_write_bytes = 1000000\n") as server:
            root = server.login()
            root.sql("CREATE TABLE t (id INT PRIMARY KEY, v TEXT)")
            inserts = ["INSERT INTO t VALUES (%d, REPEAT('x', 200000))" % i for i in range(9)]
            for insert in inserts[:6]:
                root.sql(insert)
            self.assertIn("writes more than 1000000 bytes", root.error("DELETE FROM t WHERE id IN (0, 1, 2, 3, 4, 5)").message)
            for name in "ab":
                root.sql("CREATE TOPIC default.{0}; ALTER TOPIC default.{0} ADD SOURCE t ON INSERT".format(name))
            self.assertIn("writes more than 1000000 bytes", root.error("; ".join(["BEGIN", *inserts[6:], "COMMIT"])).message)
            root.sql("; ".join(["BEGIN", *inserts[7:], "COMMIT"]))
            self.assertEqual(root.rows("SELECT next_offset FROM system.topic_partitions"), [["2"], ["2"]])

    def test_a_key_stays_in_its_partition(self):
        self.make(topic="PARTITIONS 4")
        self.insert(400)
        self.root.sql("UPDATE {0} SET v = 'x' WHERE id >= 0; DELETE FROM {0} WHERE id >= 0".format(self.table))
        for partition in range(4):
            by_key = {}
            for m in self.messages(partition_id=partition):
                by_key.setdefault(m["key"], []).append(m["op"])
            self.assertGreater(len(by_key), 70)
            self.assertEqual(set(map(tuple, by_key.values())), {("Insert", "Update", "Delete")})


class Groups(TopicCase):
    def test_the_loop_of_the_typescript_consumer(self):
        """It sends its start again after messages, next_offset after none, and acknowledges each message."""
        self.make()
        self.insert(3)
        consumer = self.consumer(limit=2)
        self.assertEqual(consumer.poll(start="Latest"), {"messages": [], "next_offset": 3, "has_more": False})
        self.insert(3)
        batch = consumer.poll(start={"offset": 3})
        self.assertEqual(([m["offset"] for m in batch["messages"]], batch["next_offset"], batch["has_more"]), ([3, 4], 5, True))
        self.assertEqual(self.acknowledged(), [])
        for offset in (3, 4):
            self.assertEqual(consumer.ack(offset), {"success": True, "acknowledged_offset": offset})
        self.assertEqual(consumer.offsets(start="Latest"), [5])
        self.assertEqual(consumer.poll(start="Earliest")["next_offset"], 5)
        self.assertEqual(self.acknowledged(), [["g", 0, "4"]])

    def test_the_loop_of_the_rust_consumer(self):
        """It sends its position, and acknowledges several batches at once."""
        self.make()
        self.insert(6)
        consumer = self.consumer(limit=2, visibility_timeout_seconds=SOON)
        self.assertEqual([consumer.offsets(), consumer.offsets(start={"Offset": 2}), consumer.offsets(start={"Offset": 99})], [[0, 1], [2, 3], [4, 5]])
        consumer.ack(4)
        consumer.ack(1)
        self.assertEqual(self.acknowledged(), [["g", 0, "4"]])
        self.assertEqual(consumer.offsets(timeout_seconds=20), [5])
        self.assertEqual(consumer.ack(1000)["acknowledged_offset"], 1000)
        self.insert(1)
        self.assertEqual(consumer.offsets(), [6])
        self.assertEqual(self.consumer("other").offsets(), list(range(7)))

    def test_expired_messages_come_again_unchanged_around_those_that_are_held(self):
        self.make()
        self.insert(20)
        first = self.consumer().poll(limit=10, visibility_timeout_seconds=SOON)
        self.assertEqual(self.consumer().offsets(limit=10), list(range(10, 20)))
        again = self.consumer().poll(timeout_seconds=20)
        self.assertEqual((again["messages"], again["delivery"], again["has_more"]), (first["messages"], 2, False))

    def test_an_acknowledgement_does_not_cover_what_a_dead_consumer_took(self):
        self.make()
        self.insert(4)
        dead = self.consumer(client=self.root, limit=2, visibility_timeout_seconds=SOON)
        alive = self.consumer()
        self.assertEqual((dead.offsets(), alive.offsets()), ([0, 1], [2, 3]))
        alive.ack(3)
        self.assertEqual(self.acknowledged(), [])
        self.assertEqual(alive.offsets(timeout_seconds=20), [0, 1])
        alive.ack(1)
        self.assertEqual(self.acknowledged(), [["g", 0, "3"]])

    def test_in_order_a_partition_has_one_batch_out_and_partitions_take_turns(self):
        self.make(topic="PARTITIONS 2")
        self.insert(100)
        consumer = self.consumer(partition_id="any", ordered=True, limit=5)
        a, b = (consumer.poll()["messages"] for _ in range(2))
        self.assertEqual({a[0]["partition_id"], b[0]["partition_id"]}, {0, 1})
        consumer.ack(3, b[0]["partition_id"])
        self.assertEqual(consumer.offsets(), [])
        consumer.begin_poll(timeout_seconds=20)
        self.consumer().ack(4, b[0]["partition_id"])
        self.assertEqual([(m["partition_id"], m["offset"]) for m in consumer.receive()["messages"]], [(b[0]["partition_id"], i) for i in range(5, 10)])

    def test_waiting_consumers_hold_no_thread_and_one_commit_answers_all(self):
        self.make()
        consumers = [self.consumer("g%d" % i, start="Latest") for i in range(300)]
        for consumer in consumers:
            consumer.begin_poll(timeout_seconds=25)
        wait_for(lambda: self.root.value("SELECT COUNT(*) FROM system.consumer_groups WHERE topic_id = $1", [self.topic]) == "300")
        with open("/proc/%d/status" % self.server.process.pid) as f:
            self.assertLess(int(next(line for line in f if line.startswith("Threads:")).split()[1]), 30)
        self.insert(1)
        self.assertEqual({len(consumer.receive()["messages"]) for consumer in consumers}, {1})
        begun = time.monotonic()
        self.assertEqual(consumers[0].offsets(timeout_seconds=1), [])
        self.assertGreater(time.monotonic() - begun, 0.99)

    def test_a_waiting_consumer_gets_nothing_once_it_has_left_or_lost_its_role(self):
        self.make()
        self.root.sql("CREATE USER former WITH PASSWORD '%s' ROLE service" % PASSWORD)
        self.root.sql("CREATE USER revoked WITH PASSWORD '%s' ROLE service" % PASSWORD)
        left, former, revoked = self.consumer("left"), *(self.consumer(name, self.server.login(name)) for name in ("former", "revoked"))
        for consumer, group in ((left, "left"), (former, "former"), (revoked, "revoked")):
            consumer.begin_poll(timeout_seconds=25)
            self.await_group(group)
        left.close()
        self.root.sql("ALTER USER former SET ROLE user; ALTER USER revoked LOGOUT")
        self.insert(1)
        self.assertEqual([former.receive()["messages"], revoked.receive()["messages"]], [[], []])
        self.assertEqual(self.consumer("left").offsets(), [0])

    def test_a_batch_ends_at_its_bytes_and_the_rest_follows(self):
        self.make()
        for i in range(5):
            self.root.sql("INSERT INTO %s VALUES (%d, REPEAT('x', %d))" % (self.table, i, 1_000_000 if i == 2 else 400_000))
        consumer = self.consumer()
        batches = [consumer.poll() for _ in range(3)]
        self.assertEqual([([m["offset"] for m in b["messages"]], b["has_more"], b["delivery"]) for b in batches],
                         [([0, 1], True, 1), ([2], True, 1), ([3, 4], False, 1)])

    def test_only_the_message_that_always_fails_becomes_a_dead_letter(self):
        self.root.sql("CREATE TOPIC app.dead")
        self.make(topic="WITH (max_deliveries = 2, dead_letter_topic = 'app.dead')")
        self.insert(3)
        consumer = self.consumer(ordered=True, visibility_timeout_seconds=1, timeout_seconds=20)
        self.assertEqual(consumer.offsets(), [0, 1, 2])
        self.assertEqual(consumer.offsets(), [0])
        consumer.ack(0)
        self.assertEqual([consumer.offsets(), consumer.offsets()], [[1], [2]])
        self.assertEqual(self.acknowledged(), [["g", 0, "1"]])
        [letter] = self.messages(topic_id="app.dead")
        self.assertEqual((letter["key"], payload(letter)["id"], payload(letter)["_origin"]),
                         ("1", 1, {"topic_id": self.topic, "group_id": "g", "partition_id": 0, "offset": 1}))
        self.assertIn("takes the dead letters", self.root.error("DROP TOPIC app.dead").message)

    def test_one_fetch_moves_only_a_few_dead_letters(self):
        self.root.sql("CREATE TOPIC app.many_dead")
        self.make()
        self.insert(40)
        consumer = self.consumer(visibility_timeout_seconds=3)
        while consumer.offsets(limit=1) != [39]:  # only a message that has failed alone is a dead letter
            pass
        all_expired = time.monotonic() + 3.1
        self.root.sql("ALTER TOPIC %s SET (max_deliveries = 1, dead_letter_topic = 'app.many_dead')" % self.topic)
        wait_for(lambda: time.monotonic() > all_expired)
        self.assertTrue(consumer.poll()["has_more"])
        self.assertLess(len(self.messages(topic_id="app.many_dead")), 40)
        consumer.begin_poll(timeout_seconds=25)
        wait_for(lambda: len(self.messages(topic_id="app.many_dead")) == 40)

    def test_a_group_of_any_partition_remembers_where_it_began(self):
        self.make(topic="PARTITIONS 4")
        self.insert(2)
        self.assertEqual(self.consumer(partition_id="any", start="Latest").offsets(), [])
        self.server.kill()
        self.server.start()
        self.insert(20)
        consumer = self.consumer(partition_id="any", start="Latest")
        self.assertEqual(sum(len(consumer.offsets()) for _ in range(4)), 20)

    def test_a_group_of_one_partition_remembers_where_it_began(self):
        self.make()
        self.insert(2)
        self.assertEqual(self.consumer(start="Latest").offsets(), [])
        self.assertEqual(self.acknowledged(), [])
        self.server.kill()
        self.server.start()
        self.insert(1)
        self.assertEqual(self.consumer(start="Latest").offsets(), [2])

    def test_no_other_start_is_stored(self):
        self.make()
        self.insert(2)
        self.assertEqual([self.consumer(start=start).offsets() for start in ({"Offset": 1000}, "Latest")], [[], []])
        self.server.kill()
        self.server.start()
        self.assertEqual(self.consumer().offsets(), [0, 1])

    def test_a_group_gets_what_comes_behind_a_clear_and_nothing_from_before_commits_again(self):
        self.make()
        consumer = self.consumer(start="Latest")
        consumer.poll()
        self.insert(1)
        once = "BEGIN; ACK %s GROUP g UPTO OFFSET %d; COMMIT" % (self.topic, consumer.offsets()[0])
        self.bot.sql(once)
        self.root.sql("CLEAR TOPIC " + self.topic)
        self.server.kill()
        self.server.start()
        self.insert(1)
        self.assertEqual(self.consumer(start="Latest").offsets(), [1])
        self.assertIn("Conflict", self.bot.error(once).message)

    def test_a_reset_replays_and_the_lag_is_shown(self):
        self.make()
        self.insert(5)
        consumer = self.consumer()
        consumer.ack(consumer.offsets()[-1])
        self.root.sql("RESET CONSUMER GROUP 'g' ON %s TO 1" % self.topic)
        self.assertEqual(consumer.offsets(limit=3), [1, 2, 3])
        self.assertEqual(self.root.rows("SELECT next_offset, lag, in_flight FROM system.consumer_groups WHERE topic_id = $1", [self.topic]), [["1", "4", "3"]])
        self.root.sql("DROP CONSUMER GROUP g ON " + self.topic)
        self.assertEqual((self.acknowledged(), consumer.offsets(limit=1)), ([], [0]))
        self.assertIn("ends at offset 5", self.root.error("RESET CONSUMER GROUP g ON %s TO 6" % self.topic).message)

    def test_bad_requests_are_told_why(self):
        self.make()
        for status, code, client, members in (
                (403, "FORBIDDEN", self.ann, {}), (404, "NOT_FOUND", self.bot, {"topic_id": "app.nothing"}),
                *((400, "INVALID_INPUT", self.bot, members) for members in (
                    {"topic_id": ""}, {"group_id": ""}, {"group_id": "g" * 300}, {"group_id": 1}, {"partition_id": 1}, {"partition_id": None},
                    {"partition_id": 2 ** 64 - 1}, {"consumer_id": "x" * 9000}))):
            for route, more in (("consume", {}), ("ack", {"upto_offset": 0})):
                consumer = self.consumer(client=client)
                consumer.send(route, {**more, **members})
                with self.assertRaises(TopicError) as refused:
                    consumer.receive()
                self.assertEqual((refused.exception.status, refused.exception.code), (status, code), (route, members))
        for members in ({"start": None}, {"start": "first"}, {"start": {"Offset": -1}}, {"limit": None}, {"limit": -1}, {"ordered": 1},
                        {"partition_id": "any", "start": {"Offset": 0}}):
            self.assertRaisesRegex(TopicError, "^400", self.consumer().poll, **members)
        self.insert(1)
        self.assertEqual(self.consumer().poll(limit=0, timeout_seconds=20), {"messages": [], "next_offset": 0, "has_more": False})


class Statements(TopicCase):
    def test_consume_claims_and_ack_commits(self):
        self.make()
        self.insert(3)
        consume = "CONSUME FROM %s GROUP 'g' START EARLIEST LIMIT 2" % self.topic
        rows = self.bot.dicts(consume)
        self.assertEqual(list(rows[0]), ["topic_id", "partition_id", "offset", "key", "payload", "timestamp_ms", "user_id", "op"])
        self.assertEqual([(r["offset"], r["key"], r["user_id"], r["op"], json.loads(bytes(r["payload"]))["id"]) for r in rows],
                         [("0", "0", None, "insert", 0), ("1", "1", None, "insert", 1)])
        self.assertEqual([r["offset"] for r in self.bot.dicts(consume)], ["2"])
        self.assertEqual(self.bot.rows("ACK %s UPTO OFFSET 2 GROUP g" % self.topic), [[self.topic, "g", 0, "2"]])
        self.assertEqual(self.acknowledged(), [["g", 0, "2"]])
        self.assertEqual([len(self.bot.rows("CONSUME FROM %s %s" % (self.topic, rest))) for rest in ("FROM 1", "FROM 1", "", "FROM EARLIEST LIMIT 0")], [2, 2, 0, 0])

    def test_a_late_ack_does_not_cover_what_the_next_holder_has_besides(self):
        self.make()
        self.insert(4)
        self.consumer().poll(limit=4, visibility_timeout_seconds=SOON)
        holder, held = self.consumer(client=self.root, limit=2), []
        while len(held) < 4:
            held += holder.offsets(timeout_seconds=20)
        self.bot.sql("ACK %s GROUP g UPTO OFFSET 3" % self.topic)
        self.assertEqual(self.acknowledged(), [])

    def test_an_acknowledgement_in_a_transaction_happens_once_with_its_rows(self):
        self.make()
        self.insert(6)
        self.root.sql("CREATE TABLE app.done (n INT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'public')")

        def handle(offsets, end="COMMIT"):
            self.bot.clone().sql("BEGIN; INSERT INTO app.done VALUES (1); ACK %s GROUP g %s; %s" % (self.topic, offsets, end))

        def race():
            try:
                handle("UPTO OFFSET 0")
            except SqlError as e:
                conflicts.append(e.message)
        handle("UPTO OFFSET 0", "ROLLBACK")
        self.bot.sql("BEGIN; SAVEPOINT s; ACK %s GROUP g UPTO OFFSET 0; ROLLBACK TO s; COMMIT" % self.topic)
        self.assertEqual(self.acknowledged(), [])
        conflicts = []
        threads = [threading.Thread(target=race) for _ in range(16)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(["Conflict: group 'g' has acknowledged offset 0" in text for text in conflicts], [True] * 15)
        handle("FROM OFFSET 1 UPTO OFFSET 2")
        self.assertRaisesRegex(SqlError, "Conflict", handle, "FROM OFFSET 2 UPTO OFFSET 3")
        self.assertRaisesRegex(SqlError, "no message at offset 6", handle, "UPTO OFFSET 6")
        self.assertEqual((self.consumer(consumer_id="a").offsets(limit=1), self.consumer(consumer_id="b").offsets(limit=1)), ([3], [4]))
        self.assertRaisesRegex(SqlError, "another consumer", handle, "UPTO OFFSET 4")
        self.consumer(consumer_id="b").ack(4)
        self.assertEqual(self.acknowledged(), [["g", 0, "2"]])
        handle("UPTO OFFSET 3")
        self.assertEqual((self.root.value("SELECT COUNT(*) FROM app.done"), self.acknowledged()), ("3", [["g", 0, "4"]]))

    def test_a_transaction_over_several_requests_may_hold_nothing_but_an_acknowledgement(self):
        self.make()
        self.insert(1)
        body = self.bot.post({"sql": "ACK %s GROUP g UPTO OFFSET 0" % self.topic, "transaction": "begin"})[1]
        self.assertEqual(self.acknowledged(), [])
        self.assertEqual(self.bot.post({"sql": "COMMIT", "transaction": body["transaction"]})[0], 200)
        self.assertEqual(self.acknowledged(), [["g", 0, "0"]])

    def test_clear_keeps_the_offsets_rising_and_drop_begins_anew(self):
        self.make()
        self.insert(300)
        self.consumer().ack(9)
        done = ended(self.root, job_of(self.root.sql("CLEAR TOPIC " + self.topic)))
        self.assertIn("Cleaned up topic '%s' - 1 consumer group offsets deleted, 300 messages deleted" % self.topic, done["message"])
        self.assertEqual((self.messages(), self.acknowledged()), ([], []))
        self.server.kill()
        self.server.start()
        self.insert(1)
        self.assertEqual(self.consumer().offsets(), [300])
        waiting = self.consumer("waiting", start="Latest")
        waiting.begin_poll(timeout_seconds=25)
        self.await_group("waiting")
        self.assertEqual(ended(self.root, job_of(self.root.sql("DROP TOPIC " + self.topic)))["status"], "completed")
        self.assertRaisesRegex(TopicError, "^404", waiting.receive)
        self.insert(1)
        self.root.sql("CREATE TOPIC {0}; ALTER TOPIC {0} ADD SOURCE {1} ON INSERT".format(self.topic, self.table))
        self.insert(1)
        self.assertEqual([(m["offset"], m["key"]) for m in self.consumer().poll()["messages"]], [(0, "302")])

    def test_retention_deletes_the_oldest_and_a_group_goes_on_behind_them(self):
        self.make()
        self.insert(1000)
        consumer = self.consumer()
        self.assertEqual(consumer.offsets(limit=1), [0])

        def extent():
            return [int(n) for n in self.root.rows("SELECT first_offset, next_offset, bytes FROM system.topic_partitions WHERE topic_id = $1", [self.topic])[0]]
        self.root.sql("ALTER TOPIC %s SET RETENTION WITH (retention_max_bytes = 5000)" % self.topic)
        wait_for(lambda: extent()[0] > 0)
        first, _, size = extent()
        self.assertTrue(4800 < size <= 5000, size)
        self.assertEqual(consumer.offsets(limit=1), [first])
        self.insert(10)
        wait_for(lambda: extent()[0] > first)
        self.root.sql("ALTER TOPIC %s SET (retention_seconds = 1)" % self.topic)
        wait_for(lambda: extent() == [1010, 1010, 0])
        self.assertEqual(consumer.offsets(), [])

    def test_postgresql_clients_consume_too(self):
        with PgServer() as server, server.pg() as db:
            db.execute("CREATE TABLE t (id INT PRIMARY KEY)")
            db.execute("CREATE TOPIC public.c")
            db.execute("ALTER TOPIC public.c ADD SOURCE t ON INSERT")
            db.execute("INSERT INTO t VALUES (1), (2)")
            consume = "CONSUME FROM public.c GROUP g FROM EARLIEST"
            self.assertEqual([json.loads(bytes(row[4]))["id"] for row in db.execute(consume, prepare=True).fetchall()], [1, 2])
            with db.transaction():
                self.assertEqual(db.execute("ACK public.c GROUP g UPTO OFFSET 1", prepare=True).fetchall(), [("public.c", "g", 0, 1)])
            with self.assertRaises(psycopg.errors.SerializationFailure), db.transaction():
                db.execute("ACK public.c GROUP g UPTO OFFSET 1")
            db.execute("RESET CONSUMER GROUP g ON public.c TO 1")
            self.assertEqual([row[2] for row in db.execute(consume).fetchall()], [1])


class Pushing(TopicCase):
    def begin(self, client=None, **members):
        """A connection, and the queue of its consumer."""
        live = Live(self.server, (client or self.bot).token)
        self.addCleanup(live.close)
        live.send({"type": "consume", "subscription_id": "c", "topic_id": self.topic, "group_id": "g", "start": "Earliest", **members})
        return live, live.queue_of("c")

    def offsets(self, inbox):
        """Of the next batch."""
        while (message := inbox.get(timeout=30))["type"] != "topic_batch":
            self.assertIn(message["type"], ("consume_ack", "topic_acked"), message)
        return [m["offset"] for m in message["messages"]]

    def test_the_next_batch_comes_when_the_last_is_acknowledged(self):
        self.make()
        live, inbox = self.begin(limit=2)
        self.assertEqual(inbox.get(timeout=30), {"type": "consume_ack", "subscription_id": "c"})
        self.insert(6)
        self.assertEqual(self.offsets(inbox), [0, 1])
        live.send({"type": "topic_ack", "subscription_id": "c", "upto_offset": 0})
        self.assertEqual(inbox.get(timeout=30), {"type": "topic_acked", "subscription_id": "c", "partition_id": 0, "acknowledged_offset": 0})
        live.send({"type": "topic_ack", "subscription_id": "c", "upto_offset": 1})
        self.assertEqual(self.offsets(inbox), [2, 3])
        self.bot.sql("BEGIN; ACK %s GROUP g FROM OFFSET 2 UPTO OFFSET 3; COMMIT" % self.topic)
        self.assertEqual(self.offsets(inbox), [4, 5])

    def test_the_rate_limit_refuses_no_acknowledgement_of_a_message(self):
        with Server(extra="[rate_limit]\nmax_messages_per_sec = 5\n") as server:
            root = server.login()
            root.sql("CREATE SHARED TABLE t (id INT PRIMARY KEY); CREATE TOPIC default.p; ALTER TOPIC default.p ADD SOURCE default.t ON INSERT;"
                     "INSERT INTO t SELECT i FROM generate_series(1, 60) i")
            live = Live(server, root.token)
            self.addCleanup(live.close)
            live.send({"type": "consume", "subscription_id": "c", "topic_id": "default.p", "group_id": "g", "start": "Earliest", "limit": 2})
            for first in range(0, 60, 2):
                self.assertEqual(self.offsets(live.queue_of("c")), [first, first + 1])
                for offset in (first, first + 1):
                    live.send({"type": "topic_ack", "subscription_id": "c", "upto_offset": offset})
            for _ in range(50):
                live.send({"type": "topic_ack", "subscription_id": "c", "upto_offset": 59})
            self.assertEqual(live.queue_of("rate_limit").get(timeout=30)["code"], "RATE_LIMIT_EXCEEDED")

    def test_a_consumer_goes_on_when_retention_has_deleted_its_batch(self):
        with Server(extra=GENEROUS + "[topics]\nretention_check_seconds = 1\n") as server:
            root = server.login()
            root.sql("CREATE SHARED TABLE t (id INT PRIMARY KEY, v TEXT); CREATE TOPIC default.p WITH (retention_max_bytes = 2000);"
                     "ALTER TOPIC default.p ADD SOURCE default.t ON INSERT; INSERT INTO t VALUES (0, '')")
            live = Live(server, root.token)
            self.addCleanup(live.close)
            live.send({"type": "consume", "subscription_id": "c", "topic_id": "default.p", "group_id": "g", "start": "Earliest"})
            self.assertEqual(self.offsets(live.queue_of("c")), [0])
            root.sql("INSERT INTO t SELECT i, repeat('y', 100) FROM generate_series(1, 30) i")
            wait_for(lambda: int(root.value("SELECT first_offset FROM system.topic_partitions")) > 0)
            Consumer(root, "default.p", "other", start="Earliest", peek=True, limit=1).poll()  # the broker learns of the deletion
            root.sql("INSERT INTO t VALUES (31, '')")
            root.sql("CONSUME FROM default.p FROM EARLIEST LIMIT 1")  # and has woken the consumer by now
            live.send({"type": "topic_ack", "subscription_id": "c", "upto_offset": 0})
            self.assertGreater(self.offsets(live.queue_of("c"))[0], 0)

    def test_a_batch_that_was_never_sent_is_no_delivery(self):
        self.make()
        self.insert(1)
        live = Live(self.server, self.bot.token)
        self.addCleanup(live.close)
        consume = {"type": "consume", "subscription_id": "c", "topic_id": self.topic, "group_id": "g", "start": "Earliest"}
        frames = b"".join(websocket.ABNF.create_frame(json.dumps(message), websocket.ABNF.OPCODE_TEXT).format()
                          for message in (consume, {"type": "unsubscribe", "subscription_id": "c"}))
        for _ in range(10):
            live.ws.sock.sendall(frames)  # in one packet
            self.bot.sql("SELECT 1")
        live.send({**consume, "subscription_id": "last"})
        while (message := live.queue_of("last").get(timeout=30))["type"] != "topic_batch":
            pass
        sent = [m for m in live.queue_of("c").queue if m["type"] == "topic_batch"]
        self.assertEqual(message["delivery"], 1 + len(sent))

    def test_what_a_consumer_holds_goes_to_the_next_when_it_leaves(self):
        self.make()
        self.insert(2)
        first, inbox = self.begin()
        self.assertEqual(self.offsets(inbox), [0, 1])
        second, inbox = self.begin()
        self.assertEqual(inbox.get(timeout=30)["type"], "consume_ack")
        first.close()
        self.assertEqual(self.offsets(inbox), [0, 1])
        second.send({"type": "unsubscribe", "subscription_id": "c"})
        self.assertEqual(self.consumer().offsets(timeout_seconds=20), [0, 1])

    def test_a_message_longer_than_the_queue_of_a_connection_arrives(self):
        self.make()
        self.root.sql("INSERT INTO %s VALUES (1, REPEAT(CHR(1), 1000000))" % self.table)
        self.assertEqual(self.offsets(self.begin()[1]), [0])

    def test_refusals_end_the_consumer_and_not_the_connection(self):
        self.make()
        for client, members, code in ((self.ann, {}, "FORBIDDEN"), (self.bot, {"topic_id": "app.nothing"}, "NOT_FOUND"), (self.bot, {"limit": 0}, "INVALID_INPUT")):
            self.assertEqual(self.begin(client, **members)[1].get(timeout=30)["code"], code)
        live, inbox = self.begin()
        self.assertEqual(inbox.get(timeout=30)["type"], "consume_ack")
        self.root.sql("DROP TOPIC " + self.topic)
        self.assertEqual(inbox.get(timeout=30)["code"], "NOT_FOUND")
        live.subscribe("SELECT * FROM " + self.table)


if __name__ == "__main__":
    unittest.main()
