"""[memory] budget under all kinds of load at once. bench/budget.py has the loads of the benchmarks."""
import contextlib
import glob
import json
import os
import select
import socket
import threading
import time
import unittest

import uploads
from consumers import Consumer, TopicError
from kalamdb import PASSWORD, Live, SqlError, sized
from test_history import flush
from test_jobs import wait_for
from test_memory import MemoryTest, anonymous, fill, status
from wsloop import raise_file_limit

MEASURES = True

SECONDS = sized(12, 600)
BUDGET = 32
WITH_BUDGET = "[memory]\nbudget = \"%dMiB\"\n" % BUDGET
WORDS = " ".join("w%d" % i for i in range(128))


def insert_texts(client, keys):
    for first in range(0, len(keys), 64):
        client.sql("INSERT INTO texts VALUES " + ", ".join("(%s, $1)" % key for key in keys[first:first + 64]), [WORDS])


def state_of(task):
    """Of a thread in /proc; "S": it waits, or has ended."""
    try:
        with open(task + "/stat") as f:
            return f.read().rsplit(")", 1)[1].split()[0]
    except OSError:
        return "S"


def wait_until_asleep(server):
    wait_for(lambda: {state_of(task) for task in glob.glob("/proc/%d/task/*" % server.process.pid)} == {"S"})


class TestBudget(MemoryTest):
    def start_with_texts(self, key_type, keys):
        """An indexed table whose rows all have WORDS. `keys` are SQL."""
        server, root = self.start(WITH_BUDGET)
        root.sql("CREATE TABLE default.texts (id %s PRIMARY KEY, v TEXT); CREATE INDEX ON default.texts USING GIN (to_tsvector('simple', v))" % key_type)
        insert_texts(root, keys)
        return server, root

    def test_a_search_for_many_frequent_words_stays_within_the_budget(self):
        server, root = self.start_with_texts("INT", range(16384))
        search = "SELECT id FROM texts WHERE to_tsvector('simple', v) @@ plainto_tsquery('simple', $1) AND id + 0 >= 0 LIMIT 1"
        self.assertEqual(root.rows(search, [WORDS]), [[0]], "the table is read instead")

        # Now the first blocks are small, and the lack of memory shows while the search runs.
        insert_texts(root, [-16384 * i for i in range(1, 65)])
        server.stop()
        server.start()
        root = server.login()
        root.sql(search, ["w1"])
        before = anonymous(server)
        self.assertIn("execution.memory_limit", root.error(search, [WORDS]).message)
        peak, of_files = status(server, "VmHWM", "RssFile")
        self.say("more for a search that is refused", peak - of_files - before, 8)

    def test_prefixes_in_a_phrase_stay_within_the_budget(self):
        server, root = self.start(WITH_BUDGET)
        document = " ".join("a%x" % i for i in range(16000))
        search = "SELECT to_tsvector('simple', $1) @@ to_tsquery('simple', $2)"
        self.assertEqual(root.rows(search, [document, " <-> ".join(["a:*"] * 8)]), [[True]])
        self.assertEqual(root.rows(search, [document, " & ".join(["a:*"] * 250) + " & a1 <-> a2"]), [[True]])
        self.assertIn("match too many words", root.error(search, [document, " <-> ".join(["a:*"] * 255)]).message)
        peak, of_files = status(server, "VmHWM", "RssFile")
        self.assertLess(peak - of_files, BUDGET / 2)

    def test_consumers_that_do_not_read_stay_within_the_budget(self):
        server, root = self.start(WITH_BUDGET)
        root.sql("CREATE TABLE default.m (id INT PRIMARY KEY, v TEXT); CREATE TOPIC default.t; ALTER TOPIC default.t ADD SOURCE default.m ON INSERT;"
                 "INSERT INTO m VALUES (1, repeat(chr(1), 400000)), (2, repeat(chr(1), 400000))")
        headers = {"Authorization": "Bearer " + root.token, "Content-Type": "application/json"}

        def fetch(group):
            connection = self.enterContext(contextlib.closing(server.connect()))
            connection.connect()
            connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            connection.request("POST", "/v1/api/topics/consume", json.dumps({"topic_id": "default.t", "group_id": group, "start": "Earliest"}), headers)
            return connection

        first = fetch("first")
        unread = first.getresponse()
        connections = [fetch("g%d" % i) for i in range(20)]
        answers = [connection.getresponse() for connection in connections]
        self.assertEqual(unread.status, 200)
        self.assertGreater([answer.status for answer in answers].count(429), 14)
        self.say("unread batches", anonymous(server), BUDGET)

        delayed = fetch("last")
        for answer in [unread] + answers:
            answer.close()
        for connection in [first] + connections:
            connection.close()
        self.assertEqual(delayed.getresponse().status, 200)

    def test_consumer_groups_have_a_share_and_new_ones_do_not_lock_out_one_that_is_at_work(self):
        server, root = self.start(WITH_BUDGET)
        root.sql("CREATE TOPIC default.t PARTITIONS 256; RESET CONSUMER GROUP working ON default.t TO 0")
        consumer = Consumer(root, "default.t", "working")
        self.addCleanup(consumer.close)
        # Only memory holds where these groups begin, so the server cannot give their places to others.
        for i in range(7168):
            consumer.poll(group_id="%0240d" % i, start={"Offset": 0})
        with self.assertRaisesRegex(TopicError, "^429"):
            consumer.poll(group_id="new", start="Earliest")
        self.assertEqual(consumer.offsets(partition_id="any"), [])
        self.assertLess(anonymous(server), BUDGET / 2)

    def test_stored_groups_take_no_memory_while_they_hold_no_message(self):
        server, root = self.start(WITH_BUDGET)
        root.sql("CREATE TABLE source (id INT PRIMARY KEY); CREATE TOPIC default.t PARTITIONS 256; ALTER TOPIC default.t ADD SOURCE default.source ON INSERT")
        consumer = Consumer(root, "default.t", "g")
        self.addCleanup(consumer.close)
        groups = ["%0240d" % i for i in range(300)]
        for group in groups:
            consumer.poll(group_id=group, partition_id="any", start="Earliest")
        root.sql("INSERT INTO source SELECT i FROM generate_series(1, 4000) g(i); CLEAR TOPIC default.t")
        for group in groups:
            consumer.poll(group_id=group, partition_id="any")
        self.assertLess(int(root.value("SELECT max(bytes) FROM system.memory WHERE subsystem = 'topics'")), 8 << 20)
        self.assertEqual(int(root.value("SELECT count(*) FROM system.consumer_groups")), 256 * len(groups))

    def test_no_statement_holds_all_definitions_at_once(self):
        server, root = self.start(WITH_BUDGET)
        root.sql("CREATE NAMESPACE large")
        columns = ", ".join("c%d TEXT DEFAULT '%s'" % (i, "x" * 16000) for i in range(10))
        labels = ", ".join("'%060d'" % i for i in range(230))
        for i in range(200):
            root.sql("CREATE TABLE large.t%d (id INT PRIMARY KEY, %s)" % (i, columns))
            root.sql("; ".join("CREATE TYPE large.e%d_%d AS ENUM (%s)" % (i, k, labels) for k in range(10)))
        for sql in ("SELECT * FROM system.types LIMIT 1", "CREATE SEQUENCE large.s", "DROP NAMESPACE large CASCADE"):
            self.assertLess(self.peak_of(server, lambda: root.sql(sql)), BUDGET * 3 / 4, sql)

    def test_a_row_counts_while_it_is_encoded_and_sent(self):
        server, root = self.start(WITH_BUDGET)
        root.sql("INSERT INTO m.rows VALUES (1, repeat('a', 500000), repeat(chr(1), 500000))")
        select = lambda column, times: "SELECT %s FROM m.rows WHERE id = 1" % ", ".join("%s AS c%d" % (column, i) for i in range(times))  # noqa: E731
        self.assertEqual(root.rows(select("room", 6)), [["a" * 500000] * 6])
        self.assertEqual(root.value(select("body", 1)), "\1" * 500000)
        for sql in (select("room", 60), select("body", 6)):
            self.assertIn("execution.memory_limit", root.error(sql).message)

    def peak_of(self, server, action):
        """Of anonymous memory, in MiB, while `action` runs."""
        over, most = threading.Event(), [anonymous(server)]

        def watch():
            while not over.wait(0.001):
                most[0] = max(most[0], anonymous(server))

        watcher = threading.Thread(target=watch)
        watcher.start()
        try:
            action()
        finally:
            over.set()
            watcher.join()
        return most[0]

    def test_syntax_trees_stay_within_the_budget(self):
        server, root = self.start(WITH_BUDGET)

        def send():
            self.assertEqual(len(root.sql(("SELECT %s;" % ",".join(["1"] * 1500)) * 58)), 58)
            self.assertEqual(len(root.sql("SELECT 1;" * 19000)), 19000)
            self.assertIn("execution.memory_limit", root.error("SELECT ARRAY[%s]" % ",".join(["1"] * 49000)).message)
            self.assertIn("execution.memory_limit", root.error("INSERT INTO m.rows VALUES (%s)" % ",".join(["1"] * 89000)).message)

        self.say("peak of long texts with a budget", self.peak_of(server, send), BUDGET / 2)

    def test_a_join_that_multiplies_a_long_vector_stays_within_the_budget(self):
        server, root = self.start(WITH_BUDGET)
        root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, e EMBEDDING(8192))")
        for i in range(20):
            root.sql("INSERT INTO t VALUES ($1, $2)", [i, json.dumps([i] * 8192)])
        self.assertIn("memory limit", root.error("SELECT e FROM t, generate_series(1, 3000)").message)
        # The peak is too short to be sampled.
        peak, of_files = status(server, "VmHWM", "RssFile")
        self.assertLess(peak - of_files, BUDGET)

    def test_short_statements_do_not_multiply(self):
        server, root = self.start(WITH_BUDGET)
        root.sql("CREATE TABLE m.wide (id INT PRIMARY KEY, %s); CREATE VIEW m.listed AS SELECT %s FROM m.wide"
                 % (", ".join("c%d INT" % i for i in range(400)), ", ".join("c%d" % i for i in range(400))))
        stars = ",".join("*" * 1500)

        def send():
            for sql in ("SELECT %s FROM m.wide", "SELECT %s FROM m.listed", "DELETE FROM m.wide WHERE id = 1 RETURNING %s"):
                self.assertIn("1600 columns", root.error(sql % stars).message)
            self.assertIn("A name may have", root.error('SELECT %s FROM (SELECT 1 AS "%s") q' % (stars, "x" * 100000)).message)
            root.sql("SELECT id FROM m.rows WHERE body IN (%s)" % ",".join(["$1"] * 2500), ["x" * 130000])

        self.say("peak of stars, names and parameters that multiply", self.peak_of(server, send), BUDGET / 4 * 3)

    def test_what_outlasts_its_statement_has_a_share(self):
        server, root = self.start(WITH_BUDGET)
        many = ",".join(["1"] * 2500)
        live = Live(server, root.token)
        self.addCleanup(live.close)

        def keep():
            for i in range(100):
                root.sql("CREATE TABLE m.c%d (id INT PRIMARY KEY CHECK (id IN (%s)))" % (i, many))
            root.sql(";".join("INSERT INTO m.c%d VALUES (1)" % i for i in range(100)))
            for i in range(60):
                live.send({"type": "subscribe", "subscription": {"id": str(i), "sql": "SELECT id FROM m.rows WHERE id IN (%s) OR id = %d" % (many, i)}})
                answer = live.queue_of(str(i)).get(timeout=30)
            self.assertEqual(answer.get("code"), "SUBSCRIPTION_LIMIT_EXCEEDED")
            for i in range(30):
                root.post({"sql": "INSERT INTO m.rows (id, body) VALUES (%d, repeat('x', 900000))" % i, "transaction": "begin"})

        self.say("peak of rules, filters and open transactions", self.peak_of(server, keep), BUDGET / 4 * 3)
        live.subscribe("SELECT id FROM m.rows WHERE room = 'small'")
        root.sql("SHOW TABLES")

    def test_subscriptions_on_open_connections_stay_within_the_budget(self):
        server, root = self.start(WITH_BUDGET)
        connections = [Live(server, root.token) for _ in range(150)]
        for live in connections:
            self.addCleanup(live.close)

        def subscribe():
            with self.assertRaisesRegex(SqlError, "SUBSCRIPTION_LIMIT_EXCEEDED: the server has used up"):
                for i in range(100 * len(connections)):
                    connections[i // 100].subscribe("SELECT id FROM m.rows WHERE room = '%01000d'" % i)

        self.say("peak of small filters", self.peak_of(server, subscribe), BUDGET)
        root.sql("SELECT * FROM m.rows WHERE id = 1")

    def test_downloads_that_nobody_reads_stay_within_the_budget(self):
        server, root = self.start(WITH_BUDGET)
        root.sql("CREATE TABLE m.files (id INT PRIMARY KEY, f FILE) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC')")
        path = uploads.address("m.files", uploads.insert(root, "m.files", 1, os.urandom(20 << 20)))
        tokens = []
        for i in range(12):
            root.sql("CREATE USER u%d WITH PASSWORD '%s' ROLE user" % (i, PASSWORD))
            tokens.append(server.login("u%d" % i).token)

        def stall():
            readers = [self.enterContext(socket.create_connection((server.host, server.port))) for _ in range(6 * len(tokens))]
            for reader, token in zip(readers, tokens * 6):
                reader.sendall(b"GET %s HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\n\r\n" % (path.encode(), token.encode()))
            wait_for(lambda: len(select.select(readers, [], [], 0)[0]) >= 32)
            wait_until_asleep(server)

        self.say("peak of unread downloads", self.peak_of(server, stall), BUDGET / 2)

    def test_strangers_that_read_no_answers_stay_within_the_budget(self):
        raise_file_limit(3000)
        server, root = self.start(WITH_BUDGET)

        def stall():
            for _ in range(1600):
                stranger = self.enterContext(socket.socket())
                stranger.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
                stranger.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 536)  # or the kernel takes all answers
                stranger.connect((server.host, server.port))
                with contextlib.suppress(ConnectionError):
                    stranger.sendall(b"GET /health HTTP/1.1\r\nHost: x\r\n\r\n" * 1400)
                    stranger.recv(1)
            wait_until_asleep(server)

        # Above seven eighths, the server would refuse statements.
        self.say("peak of strangers", self.peak_of(server, stall), BUDGET * 7 / 8)
        root.sql("SELECT * FROM m.rows WHERE id = 1")

    def test_copies_of_parameters_and_constants_are_bounded(self):
        server, root = self.start()

        def send():
            for element, params in (("$1", ["x" * 500000]), ("$1 || '{}'", ["x" * 15000]), ("repeat('x', 500000 + {})", None)):
                sql = "SELECT length(string_agg(v, '')) FROM unnest(ARRAY[%s]) t(v)" % ",".join(map(element.format, range(2000)))
                try:
                    root.sql(sql, params)
                except SqlError as e:
                    self.assertRegex(e.message, "memory|MiB")

        self.say("peak of repeated values", self.peak_of(server, send), 320)

    def test_literal_arrays_count_with_all_their_elements(self):
        _, root = self.start(WITH_BUDGET)
        root.sql("INSERT INTO m.rows (id) VALUES (1)")
        arrays = lambda count, size: "SELECT %s FROM m.rows" % ", ".join(["id >= ALL('{%s1}')" % ("1," * size)] * count)  # noqa: E731
        self.assertEqual(root.rows(arrays(1, 30_000)), [[True]])
        self.assertEqual(root.rows(arrays(1, 1) + " WHERE '%s' <> ''" % ("," * 100_000)), [[True]])
        self.assertIn("memory", root.error(arrays(90, 980)).message)

    def test_expressions_that_multiply_a_text_stay_within_the_budget(self):
        server, root = self.start(WITH_BUDGET)
        root.sql("CREATE INDEX ON m.rows (length(body)); INSERT INTO m.rows VALUES (1, repeat('a', 100000), repeat(chr(1), 10000))")
        root.sql("INSERT INTO m.rows (id, body) VALUES " + ", ".join("(%d, 'abc')" % i for i in range(2, 400)))
        self.assertEqual(root.rows("SELECT count(*) FROM m.rows WHERE length(body) IN (1, 2) AND "
                                   "(concat(body, repeat('k', 100000)) < ANY(concat('{', repeat('a,', 1000), 'a}'))) IS TRUE"), [["0"]])
        rooms = ", ".join(["room"] * 150)
        for value in ("to_json(repeat(body, 200))", "json_build_array(%s)" % rooms, "concat(%s)" % rooms, "concat_ws('', %s)" % rooms,
                      "format(repeat('%1$s', 150), room)", "replace(room, 'a', repeat('b', 150))", "regexp_replace(room, 'a+', repeat('\\&', 150))"):
            self.assertIn("memory", root.error("SELECT %s IS NULL FROM m.rows WHERE id = 1" % value).message, value[:20])
        self.assertIn("memory", root.error("SELECT id FROM m.rows WHERE id > 0 AND to_json(repeat(chr(1), 16000000)) IS NULL").message)
        peak, of_files = status(server, "VmHWM", "RssFile")
        self.say("peak of multiplied texts", peak - of_files, BUDGET * 5 / 8)

    def test_what_each_mention_copies_stays_within_the_budget(self):
        server, root = self.start(WITH_BUDGET)
        root.sql("INSERT INTO m.rows VALUES (1, repeat('a', 100000), 'b'); CREATE TABLE m.wide (id INT PRIMARY KEY, %s); INSERT INTO m.wide (id) VALUES (1)"
                 % ", ".join("c%d BOOLEAN" % i for i in range(200)))
        named = lambda count, length: "SELECT %s FROM m.rows" % ", ".join("id %s%d" % ("n" * length, i) for i in range(count))
        for sql in ("UPDATE m.wide SET %s WHERE id = 1" % ", ".join("c%d = concat(id, now()) = repeat('a', 1000000)" % i for i in range(200)),
                    "SELECT id FROM m.rows WHERE id > 1 AND (%s)" % " OR ".join(["room LIKE repeat('%k', 16000)"] * 100),
                    "WITH t AS (%s) SELECT 1 FROM t %s" % (named(200, 490), " ".join("NATURAL FULL JOIN t t%d" % i for i in range(30))),
                    "SELECT * FROM (" * 90 + named(500, 240) + ") t" * 90,
                    "SELECT CASE concat(a.room, '%s') %s END FROM m.rows a, m.rows b" % ("x" * 120000, "WHEN 'a' THEN 1 " * 1100)):
            with contextlib.suppress(SqlError):
                root.sql(sql, retry=False)
            peak, of_files = status(server, "VmHWM", "RssFile")
            self.assertLess(peak - of_files, BUDGET, sql[:40])

    def test_a_write_by_key_computes_within_the_budget(self):
        _, root = self.start(WITH_BUDGET)
        root.sql("CREATE TABLE m.counts (id INT PRIMARY KEY, n BIGINT); INSERT INTO m.counts VALUES (1, 4000000)")
        for sql in ("UPDATE m.counts SET n = length(repeat('x', n)) WHERE id = 1", "DELETE FROM m.counts WHERE id = 1 AND length(repeat('x', n)) = 0",
                    "INSERT INTO m.counts VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET n = length(repeat('x', counts.n))"):
            self.assertRegex(root.error(sql).message, "memory|MiB")

    def test_long_keys_take_no_memory_for_good(self):
        server, root = self.start("")
        root.sql("CREATE TABLE m.wide (id INT PRIMARY KEY, %s); CREATE INDEX ON m.wide (v0, v1, v2)" %
                 ", ".join("v%d TEXT DEFAULT '%s'" % (i, "x" * 1000) for i in range(4)))
        # Each pair of entries has a long common prefix, which the index of a file must then keep.
        for i in range(0, 40000, 100):
            root.sql("INSERT INTO m.wide (id, v0) SELECT i, i / 2 FROM generate_series(%d, %d) g(i)" % (i, i + 99))
        self.assertEqual(root.value("SELECT COUNT(*) FROM m.wide WHERE v0 = '777'"), "2")
        wait_for(lambda: int(root.value("SELECT bytes FROM system.memory WHERE part = 'block_cache'")) < 6 << 20, 20)
        self.assertIn("3072 bytes", root.error("CREATE INDEX ON m.wide (v1, v2, v3, (v3 || 'y'))").message)

    def test_only_a_statement_that_can_fit_is_told_to_retry(self):
        _, root = self.start(WITH_BUDGET)
        refusal = root.error("SELECT length(repeat('x', 4000000))")
        self.assertEqual(refusal.status, 400)
        self.assertIn("execution.memory_limit", refusal.message)

    def test_a_transaction_obeys_the_budget_and_can_still_end(self):
        # These limits are the operator's own, so only the budget itself stops the transaction.
        _, root = self.start(WITH_BUDGET + "[execution]\nmemory_limit = 268435456\nmax_write_bytes = 268435456\n",
                             top="max_transaction_buffer_bytes = 268435456\n")
        transaction = root.post({"sql": "BEGIN", "transaction": "begin"})[1]["transaction"]
        for key in range(2 * BUDGET * 10):
            code, body = root.post({"sql": "INSERT INTO m.rows (id, body) VALUES ($1, repeat('x', 100000))", "params": [key], "transaction": transaction})
            if code != 200:
                break
        self.assertEqual(code, 503, body)
        self.assertIn("memory.budget", body["error"]["message"])
        self.assertEqual(body["transaction"], transaction)
        self.assertEqual(root.post({"sql": "/* of a driver */ rollback work;", "transaction": transaction})[0], 200)

    def test_one_client_may_send_large_requests_without_a_pause(self):
        _, root = self.start(WITH_BUDGET)
        for _ in range(200):
            self.assertEqual(root.value("SELECT length($1) FROM generate_series(1, 1)", ["x" * 160000]), 160000)

    def test_reading_ahead_makes_no_search_lack_memory(self):
        _, root = self.start_with_texts("TEXT", ["'row %d'" % i for i in range(3200)])
        self.assertEqual(len(root.rows("SELECT id FROM texts WHERE to_tsvector('simple', v) @@ plainto_tsquery('simple', $1)", [WORDS])), 3200)

    def test_rows_of_a_kilobyte_are_flushed(self):
        _, root = self.start(WITH_BUDGET)
        root.sql("CREATE TABLE default.notes (id INT PRIMARY KEY, v TEXT)")
        for first in range(0, 6000, 50):
            root.sql("INSERT INTO notes VALUES " + ", ".join("(%d, '%s')" % (i, os.urandom(512).hex()) for i in range(first, first + 50)))
        last = root.value("SELECT v FROM notes WHERE id = 5999")
        self.assertIn("(6000 rows, 1 files)", flush(root, "default.notes"))
        self.assertEqual(root.value("SELECT v FROM notes WHERE id = 5999"), last)

    def test_a_flushed_table_that_is_larger_than_the_memory_can_be_read_whole(self):
        _, root = self.start(WITH_BUDGET)
        for first in range(0, 100000, 4000):
            root.sql("INSERT INTO m.rows SELECT i, 'r', repeat(md5(i::text), 3) FROM generate_series($1::int, $2::int) g(i)", [first, first + 3999])
        flush(root, "m.rows")
        self.assertEqual(len(root.rows("SELECT * FROM m.rows")), 100000)

    def test_functions_of_wide_rows_are_streamed(self):
        _, root = self.start(WITH_BUDGET)
        root.sql("CREATE TABLE default.notes (id INT PRIMARY KEY, v TEXT)")
        for i in range(20):
            root.sql("INSERT INTO notes VALUES ($1, repeat('x', 140000))", [i])
        self.assertEqual([row[0] for row in root.rows("SELECT length(upper(v)), row_number() OVER () FROM notes")], [140000] * 20)

    def test_a_budget_is_kept_under_every_load(self):
        server, root = self.start(WITH_BUDGET)
        fill(root, 50000)
        over = threading.Event()
        asked, refused, wrong = {}, {}, []

        def work(kind, statement):
            client, turn = server.login(), 0
            while not over.is_set():
                turn += 1
                asked[kind] = asked.get(kind, 0) + 1
                try:
                    client.sql(*statement(turn))
                except SqlError as e:
                    if e.status not in (413, 503) and "memory limit" not in e.message:
                        wrong.append(str(e))
                    refused[kind] = refused.get(kind, 0) + 1

        many = ", ".join("(%%d%04d, 'r', 'one of many rows in a statement')" % i for i in range(2500))  # the budget bounds a body to 179 KiB
        loads = {"read": lambda n: ("SELECT body FROM m.rows WHERE id = $1", [n * 37 % 50000]),
                 "insert": lambda n: ("INSERT INTO m.rows (id, room, body) VALUES ($1, 'x', 'new')", [10**12 + n]),
                 "insert many": lambda n: ("INSERT INTO m.rows (id, room, body) VALUES " + many.replace("%d", str(10**6 + n)),),
                 "group": lambda n: ("SELECT room, COUNT(*), MAX(body) FROM m.rows GROUP BY room",),
                 "sort": lambda n: ("SELECT body FROM m.rows ORDER BY body, id LIMIT 10",),
                 "texts": lambda n: ("SELECT COUNT(DISTINCT REPEAT(body, 10)) FROM m.rows",),
                 "update": lambda n: ("UPDATE m.rows SET body = body || '.' WHERE room = 'room-%d'" % (n % 31),)}

        def run_loads():
            threads = [threading.Thread(target=work, args=load) for load in loads.items()]
            for t in threads:
                t.start()
            time.sleep(SECONDS)
            over.set()
            for t in threads:
                t.join()

        peak = self.peak_of(server, run_loads)
        print("       asked %s, refused %s" % (asked, refused))
        self.assertIsNone(server.process.poll())
        self.assertEqual(wrong[:3], [])
        self.assertLess(refused.get("insert many", 0), asked["insert many"], "this load never ran")
        for kind in ("read", "insert"):
            self.assertLess(refused.get(kind, 0), asked[kind] / 100, kind)
        self.say("peak with a budget", peak, BUDGET)


if __name__ == "__main__":
    unittest.main()
