"""What clients and files go through when the leader changes, and when nodes come and go."""
import contextlib
import glob
import http.client
import json
import os
import re
import shutil
import signal
import socket
import statistics
import tempfile
import threading
import time
import unittest

import uploads
from clusters import Cluster, until
from kalamdb import GENEROUS, PASSWORD, Client, Live, SqlError
from s3server import S3Server
from test_history import compact, flush
from test_jobs import ended, fill, job_of

MEASURES = True  # a busy machine causes elections that nobody has planned
WAITS = True

TABLE = "CREATE TABLE t (id BIGINT PRIMARY KEY, n BIGINT) WITH (TYPE = 'SHARED')"


class Counter(threading.Thread):
    """Adds one to a row again and again, over one connection that may not break, and repeats nothing."""

    def __init__(self, node, token, key, chunked=False):
        super().__init__(daemon=True)
        self.connection, self.token, self.key, self.chunked = node.connect(), token, key, chunked
        self.connection.connect()
        self.connection.auto_open = False
        self.done, self.problems, self.over = 0, [], threading.Event()

    def send(self):
        body = json.dumps({"sql": "UPDATE t SET n = n + 1 WHERE id = %d" % self.key}).encode()
        self.connection.request("POST", "/v1/api/sql", iter([body[:9], body[9:]]) if self.chunked else body,
                                {"Authorization": "Bearer " + self.token, "Content-Type": "application/json", "X-Request-Nonce": os.urandom(8).hex()})

    def receive(self):
        response = self.connection.getresponse()
        body = response.read()
        if response.status == 200:
            self.done += 1
        else:
            self.problems.append((response.status, body))

    def run(self):
        try:
            while not self.over.is_set():
                self.send()
                self.receive()
        except (OSError, http.client.HTTPException) as error:
            self.problems.append(repr(error))


def own_rows(node, token, sql):
    """From the node's own copy, which only live queries read."""
    found = []

    def read():
        try:
            live = Live(node, token)
        except Exception as error:
            if getattr(error, "status_code", None) != 503:  # it is not current yet
                raise
            return False
        with contextlib.closing(live), contextlib.suppress(SqlError):  # the table may be on its way
            found.extend(live.subscribe(sql).rows)
            return True
    until(read, "the node takes live queries")
    return sorted(found, key=lambda row: int(row["id"]))


def files(node):
    base = node.directory + "/data/storage/"
    try:
        return {path[len(base):]: os.path.getsize(path) for path in glob.glob(base + "**/*.*", recursive=True) if os.path.isfile(path)}
    except FileNotFoundError:
        return None


class ClusterTest(unittest.TestCase):
    def serve(self, count=3, **more):
        self.cluster = self.enterContext(Cluster(count, **more))
        self.cluster.settle()
        self.root = self.cluster.nodes[0].login()
        self.root.sql(TABLE + "; INSERT INTO t VALUES " + ", ".join("(%d, 0)" % i for i in range(20)))
        return self.cluster.nodes

    def at(self, node):
        return Client(node, "root", self.root.token)

    def count_at(self, nodes):
        counters = [Counter(node, self.root.token, key, chunked=key < len(nodes)) for key, node in enumerate(nodes * 2)]
        self.at(nodes[0]).sql("UPDATE t SET n = 0 WHERE id >= 0")
        for counter in counters:
            counter.start()
        self.go_on(counters)
        return counters

    def go_on(self, counters):
        before = [counter.done for counter in counters]
        until(lambda: all(c.done > n + 3 or not c.is_alive() for c, n in zip(counters, before)), "writes go on")

    def finish(self, counters):
        """What each row has counted."""
        self.go_on(counters)
        for counter in counters:
            counter.over.set()
            counter.join()
        return [int(self.at(self.cluster.leader()).value("SELECT n FROM t WHERE id = %d" % c.key)) for c in counters]

    def assert_unnoticed(self, counters):
        counted = self.finish(counters)
        self.assertEqual([problem for c in counters for problem in c.problems], [])
        self.assertEqual(counted, [c.done for c in counters])


class TestLeaders(ClusterTest):
    def test_a_hand_over_is_no_error_for_a_consumer_that_acknowledges(self):
        nodes = self.serve()
        self.cluster.hand_to(nodes[0])
        self.root.sql("CREATE TOPIC default.news; ALTER TOPIC default.news ADD SOURCE default.t ON INSERT; INSERT INTO t SELECT g, 0 FROM generate_series(100, 20000) g(g)")

        def work(live, answers):
            while not live.closed.is_set() or not live.queue_of("c").empty():
                with contextlib.suppress(Exception):  # no message yet, or no connection any more
                    message = live.queue_of("c").get(timeout=0.1)
                    answers[message["type"]] = message
                    for _ in range(30):  # so that one arrives right behind the first that fails
                        live.send({"type": "topic_ack", "subscription_id": "c", "upto_offset": message["messages"][-1]["offset"]})

        for turn in range(12):
            with contextlib.closing(Live(nodes[turn % 3], self.root.token)) as live:
                live.send({"type": "consume", "subscription_id": "c", "topic_id": "default.news", "group_id": "g", "start": "Earliest", "limit": 1})
                answers = {}
                worker = threading.Thread(target=work, args=(live, answers), daemon=True)
                worker.start()
                until(lambda: "topic_acked" in answers, "it works")
                self.cluster.hand_to(nodes[(turn + 1) % 3])
                worker.join()
            self.assertIsNone(answers.get("error"))
            self.assertIn(live.close_code, (1001, 1013, None))  # an acknowledgement in flight resets the connection

    def test_no_request_fails_and_no_connection_breaks_when_the_lead_is_handed_over(self):
        nodes = self.serve()
        counters = self.count_at(nodes)
        answers = []

        def is_decided(turn):
            answers.append(self.at(nodes[turn // 4 % 3]).dicts("CLUSTER TRANSFER-LEADER %d" % (turn % 3 + 1))[0])
            return "is still catching up" not in (answers[-1]["error"] or "")  # as a node may be on a slow machine

        for turn in range(1, 13):
            until(lambda: is_decided(turn), "the next leader has the log")
            done = answers[-1]
            self.assertEqual((done["action"], done["success"], done["error"]), ("transfer-leader", True, None))
            self.assertIs(self.cluster.leader(), nodes[turn % 3])
            self.go_on(counters)
        self.assert_unnoticed(counters)
        self.assertFalse(self.root.dicts("CLUSTER TRANSFER LEADER 9")[0]["success"])
        self.assertEqual(self.root.value("SELECT COUNT(*) FROM system.audit_log WHERE action = 'CLUSTER'"), str(len(answers) + 1))

    def test_logins_that_wait_do_not_delay_a_hand_over(self):
        nodes = self.serve(bcrypt_cost=12)
        leader, statuses = self.cluster.leader(), []
        connections = [leader.connect() for _ in range(16)]
        for connection in connections:
            self.addCleanup(connection.close)
            connection.request("POST", "/v1/api/auth/login", json.dumps({"user": "root", "password": PASSWORD}), {"Content-Type": "application/json"})
        statuses.append(connections[0].getresponse().status)
        self.at(leader).sql("CLUSTER TRANSFER-LEADER %d" % self.cluster.number(next(node for node in nodes if node is not leader)))
        answers = [connection.getresponse() for connection in connections[1:]]
        self.assertEqual(set(statuses + [answer.status for answer in answers]), {200, 503})
        self.assertEqual({json.load(answer)["error"] for answer in answers if answer.status == 503}, {"NOT_LEADER"})

    def test_half_a_request_goes_on_under_the_next_leader(self):
        nodes = self.serve()
        head = b"POST /v1/api/sql HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nAuthorization: Bearer %s\r\n" % self.root.token.encode()
        body = b'{"sql": "UPDATE t SET n = n + 1 WHERE id = 0"}'
        requests = [head + b"Content-Length: %d\r\n\r\n%s" % (len(body), body),
                    head + b"Transfer-Encoding: chunked\r\n\r\n%x\r\n%s\r\n0\r\n\r\n" % (len(body), body)]
        halves = [(self.enterContext(socket.create_connection((node.host, node.port), timeout=30)), request[:cut], request[cut:])
                  for node in nodes for request in requests for cut in (50, -20, -1)]
        for client, first, _ in halves:
            client.sendall(first)
        self.cluster.hand_to(nodes[1])
        for client, _, second in halves:
            client.sendall(second)
            self.assertIn(b"200 OK", client.recv(1000))
        self.assertEqual(self.root.value("SELECT n FROM t WHERE id = 0"), str(len(halves)))

    def test_clients_cannot_crowd_out_the_messages_of_nodes(self):
        nodes = self.serve()
        for node in nodes[1:]:
            for size in [1_900_000] * 70 + [100_000] * 20:
                client = self.enterContext(socket.create_connection((node.host, node.port)))
                with contextlib.suppress(ConnectionError):
                    client.sendall(b"POST /v1/api/sql HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2000000\r\n\r\n" + b" " * size)
        fill(self.root, "big", rows=50)

    def test_a_follower_does_not_hold_a_long_answer_in_memory(self):
        follower = self.serve()[1]
        before = follower.memory()[1]
        connection = follower.connect()
        connection.request("POST", "/v1/api/sql", json.dumps({"sql": "SELECT REPEAT('x', 3000000 + n) FROM t"}),
                           {"Authorization": "Bearer " + self.root.token, "Content-Type": "application/json"})
        response = connection.getresponse()
        self.assertLess(follower.memory()[1] - before, 8 << 10, "KiB")
        self.assertEqual([len(text) for text, in json.load(response)["results"][0]["rows"]], [3_000_000] * 20)

    def test_a_follower_hears_of_a_commit_before_the_next_heartbeat(self):
        follower = self.serve()[1]
        until(lambda: len(own_rows(follower, self.root.token, "SELECT * FROM default.t")) == 20, "it has the rows")
        live = Live(follower, self.root.token)
        self.addCleanup(live.close)
        subscription, delays = live.subscribe("SELECT * FROM default.t"), []
        for _ in range(21):
            self.root.sql("UPDATE t SET n = n + 1 WHERE id = 0")
            begin = time.monotonic()
            subscription.changes(1)
            delays.append(time.monotonic() - begin)
        self.assertLess(statistics.median(delays), 0.04)

    def test_rolling_restart_under_load(self):
        nodes = self.serve()
        for node in nodes:
            self.cluster.hand_to(node)
            counters = self.count_at([other for other in nodes if other is not node])
            self.assertEqual(node.stop(), 0)
            self.go_on(counters)
            node.start()
            self.assert_unnoticed(counters)

    def test_lost_answer_retries_what_the_leader_never_did(self):
        leader, *others = self.serve()
        counters = [Counter(node, self.root.token, key) for key, node in enumerate(others)]
        leader.pause()
        for counter in counters:
            counter.send()
        for counter in counters:
            counter.receive()
        leader.process.send_signal(signal.SIGCONT)  # it finds both requests in its sockets
        self.assertEqual([(c.done, c.problems) for c in counters], [(1, [])] * 2)
        self.cluster.hand_to(leader)
        self.assertEqual(self.root.rows("SELECT n FROM t WHERE id < 2"), [["1"], ["1"]])

    def test_lost_answer_retries_nothing_that_the_leader_may_have_done(self):
        leader, other, _ = self.serve()
        endless = "SELECT count(*) FROM " + ", ".join("generate_series(1, 100000) " + name for name in "abc")
        errors = []
        asking = threading.Thread(target=lambda: errors.append(self.at(other).error("UPDATE t SET n = n + 1 WHERE id = 0; " + endless)))
        asking.start()
        until(lambda: self.root.value("SELECT n FROM t WHERE id = 0") == "1", "the first statement is done")
        leader.kill()
        asking.join()
        self.assertEqual(errors[0].code, "OUTCOME_UNKNOWN")
        self.assertEqual(self.at(other).value("SELECT n FROM t WHERE id = 0"), "1")

    def test_partition_with_stale_leader_reads(self):
        leader, other, _ = self.serve()
        connection = leader.connect()
        connection.connect()
        leader.pause()
        try:
            self.at(other).sql("UPDATE t SET n = 7 WHERE id = 0")
        except SqlError as error:
            # The signal takes a moment, in which the leader may accept the write without answering.
            self.assertEqual(error.code, "OUTCOME_UNKNOWN")
            self.at(other).sql("UPDATE t SET n = 7 WHERE id = 0")
        connection.request("POST", "/v1/api/sql", json.dumps({"sql": "SELECT n FROM t WHERE id = 0"}),
                           {"Authorization": "Bearer " + self.root.token, "Content-Type": "application/json"})
        leader.process.send_signal(signal.SIGCONT)  # it takes itself for the leader
        self.assertEqual(json.load(connection.getresponse())["results"][0]["rows"], [["7"]])

    def test_a_sequence_gives_no_value_twice_under_another_leader(self):
        nodes = self.serve()
        client = self.at(nodes[2])
        client.sql("CREATE SEQUENCE s")
        values = []
        for change in (lambda: None, lambda: self.cluster.hand_to(nodes[1]), lambda: self.cluster.hand_to(nodes[0]), nodes[0].kill):
            change()
            values.append(int(client.value("SELECT nextval('s')")))
        self.assertEqual(values, sorted(set(values)))

    def test_seq_equality_across_nodes(self):
        nodes = self.serve()
        for i, node in enumerate(nodes):
            self.cluster.hand_to(node)
            self.root.sql("UPDATE t SET n = n + 1 WHERE id %% 3 = %d" % i)
        wanted = [row[0] for row in self.root.rows("SELECT _seq FROM t ORDER BY id")]
        for node in nodes:
            until(lambda: [str(row["_seq"]) for row in own_rows(node, self.root.token, "SELECT * FROM default.t")] == wanted, "the same _seq")


class TestMembers(ClusterTest):
    def test_ddl_dml_order_on_replay(self):
        away = self.serve()[2]
        away.kill()
        self.root.sql("DROP TABLE t; %s; INSERT INTO t VALUES (1, 1); ALTER TABLE t ADD COLUMN v TEXT DEFAULT 'old';"
                      "INSERT INTO t VALUES (2, 2, 'new'); ALTER TABLE t DROP COLUMN n; CREATE UNIQUE INDEX by_v ON t (v);"
                      "INSERT INTO t VALUES (3, 'last')" % TABLE)
        away.start()
        self.cluster.hand_to(away)
        self.assertEqual(self.root.rows("SELECT id, v FROM t ORDER BY id"), [["1", "old"], ["2", "new"], ["3", "last"]])
        self.assertIn("by_v", self.root.error("INSERT INTO t VALUES (4, 'old')").message)

    def test_snapshot_install_on_an_empty_node_after_compaction(self):
        lost = self.serve()[2]
        self.root.sql("ALTER STORAGE local SET SHARED_TABLES_TEMPLATE 'my data/{namespace}/{tableName}'")
        flush(self.root, "default.t")
        index = self.root.dicts("CLUSTER SNAPSHOT")[0]["snapshot_index"]
        until(lambda: self.root.dicts("CLUSTER PURGE " + index)[0]["upto"] == index, "the log is cut")
        self.assertEqual(self.root.value("SELECT purged FROM system.cluster_groups"), index)
        lost.kill()
        shutil.rmtree(lost.directory + "/data")
        lost.start()
        self.cluster.hand_to(lost)
        self.assertEqual(len(self.root.rows("SELECT * FROM t")), 20)

    def test_join_when_leadership_has_moved_and_drain(self):
        self.cluster = Cluster(4)
        new = self.cluster.nodes.pop()
        nodes = self.enterContext(self.cluster).nodes
        self.cluster.settle()
        self.cluster.hand_to(nodes[2])
        self.root = nodes[0].login()
        self.root.sql(TABLE + "; INSERT INTO t VALUES (0, 0), (1, 0)")
        self.assertIn("no standby", self.root.dicts("CLUSTER DRAIN 2")[0]["error"])
        counters = self.count_at(nodes[:1])
        nodes.append(new.start())
        self.cluster.settle()
        self.assertIsNone(self.root.dicts("CLUSTER DRAIN 2")[0]["error"])
        until(lambda: [role for role, _ in self.cluster.members().values()] == ["follower", "learner", "leader", "follower"], "the vote moves")
        self.assert_unnoticed(counters)


class TestHistory(ClusterTest):
    def test_every_node_keeps_the_files_of_the_local_storage(self):
        first, second, away = self.serve()
        away.kill()
        fill(self.root, "big", rows=100)
        flush(self.root, "default.big")
        self.root.sql("UPDATE big SET v = 'short' WHERE id < 10")
        flush(self.root, "default.big")
        compact(self.root, "default.big")
        wanted = self.root.rows("SELECT id, v FROM big ORDER BY id")
        away.start()
        until(lambda: max((files(first) or {}).values(), default=0) > 600_000, "a large file")
        until(lambda: files(first) == files(second) == files(away), "the same files")
        self.assertEqual([row["v"] for row in own_rows(second, self.root.token, "SELECT * FROM default.big")], [v for _, v in wanted])
        first.kill()
        self.assertEqual(self.at(away).rows("SELECT id, v FROM big ORDER BY id"), wanted)
        # Each leader has names of its own, whatever its term.
        self.at(away).sql("INSERT INTO big (id, v) VALUES (1000, 'new')")
        flush(self.at(away), "default.big")
        marks = lambda: {name.rsplit("-", 1)[1] for name in files(away) or () if name.endswith(".parquet")}  # noqa: E731
        until(lambda: len(marks()) == 2 and all(len(mark) == len("0123456789ab.parquet") for mark in marks()), "two marks")
        self.at(away).sql("DROP TABLE big")
        until(lambda: files(second) == files(away) == {}, "the files are gone")

    def test_a_flush_policy_holds(self):
        nodes = self.serve(extra=GENEROUS + "[flush]\ncheck_interval_seconds = 1\n")
        self.root.sql("CREATE TABLE due (id INT PRIMARY KEY) WITH (TYPE = 'SHARED', FLUSH_POLICY = 'rows:2'); INSERT INTO due VALUES (1), (2), (3)")
        until(lambda: all(files(node) for node in nodes), "a file on every node")

    def test_a_flush_survives_the_loss_of_its_leader(self):
        first, second, _ = self.serve()
        fill(self.root, "big", rows=1000)
        wanted = self.root.rows("SELECT id, v FROM big ORDER BY id")
        job = job_of(self.root.sql("STORAGE FLUSH TABLE default.big"))
        until(lambda: files(second), "the first piece has arrived")
        first.kill()
        self.assertEqual(ended(self.at(second), job)["status"], "completed")
        self.assertTrue(self.at(second).rows("SELECT id, v FROM big ORDER BY id") == wanted)

    def test_an_export_is_on_every_node_until_its_account_is_erased(self):
        nodes = self.serve()
        self.root.sql("CREATE USER ann WITH PASSWORD 'a-long-Password-1' ROLE user; CREATE TABLE own (id INT PRIMARY KEY) WITH (TYPE = 'USER')")
        ann = nodes[2].login("ann", "a-long-Password-1")
        ann.sql("INSERT INTO own VALUES (1)")
        ended(self.root, job_of(ann.sql("EXPORT USER DATA")))
        self.cluster.hand_to(nodes[1])
        self.assertEqual(ann.get(re.search("/v1/.*", ann.dicts("SHOW EXPORT")[0]["download_url"])[0])[2][:2], b"PK")
        self.root.sql("DROP USER ann CASCADE")
        until(lambda: not any(glob.glob(node.directory + "/data/exports/*/*") for node in nodes), "the archives are gone")

    def test_a_hand_over_does_not_wait_for_the_download_of_an_export(self):
        nodes = self.serve()
        self.root.sql("CREATE TABLE own (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
        for i in range(32):  # more than the buffers of a connection hold
            self.root.sql("INSERT INTO own VALUES (%d, '%s')" % (i, os.urandom(200_000).hex()))
        ended(self.root, job_of(self.root.sql("EXPORT USER DATA")))
        path = re.search("/v1/.*", self.root.dicts("SHOW EXPORT")[0]["download_url"])[0]

        def is_quick():
            """One that waits for requests takes a second or more."""
            leader = self.cluster.leader()
            with contextlib.closing(leader.connect()) as stalled:
                stalled.request("GET", path, headers={"Authorization": "Bearer " + self.root.token})
                response = stalled.getresponse()
                self.assertEqual(response.status, 200)
                began = time.monotonic()
                moved = self.at(leader).dicts("CLUSTER TRANSFER-LEADER %d" % (self.cluster.number(leader) % len(nodes) + 1))[0]["success"]
                quick = moved and time.monotonic() - began < 1
            self.cluster.settle()
            return quick

        self.assertTrue(any(is_quick() for _ in range(5)))

    def test_a_node_that_cannot_write_a_file_ends(self):
        broken = self.serve()[1]
        open(broken.directory + "/data/storage/default", "w").close()
        flush(self.root, "default.t")
        self.assertEqual(broken.process.wait(30), 1)

    def test_a_backup_states_its_position(self):
        self.serve()
        before = int(self.root.value("SELECT committed FROM system.cluster_groups"))
        job = ended(self.root, job_of(self.root.sql("BACKUP DATABASE TO '%s'" % self.enterContext(tempfile.TemporaryDirectory()))))
        self.assertGreaterEqual(int(re.search(r"entry (\d+)", job["message"])[1]), before)
        self.assertIn("on node %s," % self.root.value("SELECT node_id FROM system.cluster WHERE is_leader"), job["message"])

    def test_a_follower_waits_for_an_account_that_is_new(self):
        leader, follower, _ = self.serve()
        self.cluster.hand_to(leader)
        for i in range(20):
            follower.process.send_signal(signal.SIGSTOP)
            try:
                self.at(leader).sql("CREATE USER u%d WITH PASSWORD 'a long password' ROLE user" % i)
                token = leader.login("u%d" % i, "a long password").token
                connection = follower.connect()
                connection.request("POST", "/v1/api/live/ticket", b"", {"Authorization": "Bearer " + token})
            finally:
                follower.process.send_signal(signal.SIGCONT)
            self.assertEqual(connection.getresponse().status, 200)
            connection.close()

    def test_a_follower_forwards_the_write_of_a_client_that_has_stopped_sending(self):
        leader, follower, _ = self.serve()
        self.cluster.hand_to(leader)
        for _ in range(20):
            with contextlib.closing(follower.connect()) as connection:
                connection.request("POST", "/v1/api/sql", json.dumps({"sql": "UPDATE t SET n = n + 1 WHERE id = 1"}),
                                   {"Authorization": "Bearer " + self.root.token, "Content-Type": "application/json"})
                connection.sock.shutdown(socket.SHUT_WR)
                self.assertEqual(connection.getresponse().status, 200)

    def test_a_select_ends_when_its_client_leaves_a_follower(self):
        leader, follower, _ = self.serve(extra=GENEROUS + "[execution]\nhandler_timeout_seconds = 120\n")
        self.cluster.hand_to(leader)

        def running():
            return int(self.root.value("SELECT count(*) FROM system.running_statements WHERE query LIKE 'SELECT sum%'"))
        with contextlib.closing(follower.connect()) as connection:
            connection.request("POST", "/v1/api/sql", json.dumps({"sql": "SELECT sum(i % 7) FROM generate_series(1, 300000000000) g(i)"}),
                               {"Authorization": "Bearer " + self.root.token, "Content-Type": "application/json"})
            until(running, "it runs")
        until(lambda: not running(), "it ends")

    def test_a_follower_waits_for_a_batch_as_long_as_its_client_does(self):
        leader, follower, _ = self.serve(extra=GENEROUS + "[execution]\nhandler_timeout_seconds = 2\n")
        self.cluster.hand_to(leader)
        query, begun = "SELECT sum(i % 7) FROM generate_series(1, 3000000) g(i);", time.monotonic()
        self.root.sql(query * 10)
        count = int(10 * 12 / (time.monotonic() - begun))  # a follower looks at its client every 7 s
        self.assertEqual(len(self.at(follower).sql(query * count)), count)

    def test_slow_downloads_at_a_follower_do_not_hold_up_statements(self):
        leader, follower, _ = self.serve()
        self.cluster.hand_to(leader)
        self.root.sql("CREATE TABLE f (id BIGINT PRIMARY KEY, f FILE)")
        path = uploads.address("default.f", uploads.insert(self.root, "default.f", 1, os.urandom(20 << 20)))
        connections = [self.enterContext(contextlib.closing(follower.connect())) for _ in range(30)]
        for connection in connections:
            connection.request("GET", path, headers={"Authorization": "Bearer " + self.root.token})
        self.assertEqual(connections[0].getresponse().status, 200)
        begun = time.monotonic()
        self.assertEqual(self.at(follower).value("SELECT 'served'"), "served")
        self.assertLess(time.monotonic() - begun, 5)

    def test_a_follower_reads_no_large_body_of_a_stranger(self):
        leader, follower, _ = self.serve()
        self.cluster.hand_to(leader)
        for path, status in (("sql", 401), ("topics/ack", 401), ("auth/login", 413)):
            connection = follower.connect(timeout=4)
            connection.request("POST", "/v1/api/" + path, headers={"Content-Length": "5000000"})
            self.assertEqual(connection.getresponse().status, status)
            connection.close()

    def test_one_account_cannot_fill_the_queue_of_a_follower(self):
        leader, follower, _ = self.serve()
        self.cluster.hand_to(leader)
        self.root.sql("CREATE USER ann WITH PASSWORD 'a long password' ROLE user")
        ann = follower.login("ann", "a long password")
        headers = {"Authorization": "Bearer " + ann.token, "Content-Type": "application/json"}
        self.assertEqual(follower.request("POST", "/v1/api/live/ticket", b"", headers)[0], 200)  # the follower knows her
        connections = [self.enterContext(contextlib.closing(follower.connect())) for _ in range(400)]
        for connection in connections:  # nobody reads these answers, so her threads stay taken
            connection.request("POST", "/v1/api/sql", json.dumps({"sql": "SELECT repeat('x', 1000) FROM generate_series(1, 100000)"}), headers)
        self.assertEqual(connections[-1].getresponse().status, 503)
        self.assertEqual(self.at(follower).value("SELECT 'served'"), "served")

    def test_a_restored_node_begins_a_new_cluster(self):
        first, *others = self.serve()
        directory = self.enterContext(tempfile.TemporaryDirectory())
        self.cluster.hand_to(first)
        root = first.login()
        root.sql("CREATE TABLE kept (id INT PRIMARY KEY); INSERT INTO kept VALUES (1)")
        ended(root, job_of(root.sql("BACKUP DATABASE TO '%s'" % directory)))
        root.sql("INSERT INTO kept VALUES (2)")
        for node in others + [first]:
            node.stop()
        as_member, first.extra = first.extra, GENEROUS
        with self.assertRaisesRegex(RuntimeError, "belongs to a member of a cluster"):
            first.start()
        shutil.rmtree(first.directory + "/data/log")
        root = first.start().login()
        ended(root, job_of(root.sql("RESTORE DATABASE FROM '%s'" % directory)))
        first.stop()
        first.extra, first.options = as_member, ["--first-node"]
        with self.assertRaisesRegex(RuntimeError, "start once without"):
            first.start()
        first.extra, first.options = GENEROUS, []
        first.start().stop()  # the backup takes the place of the data
        first.extra, first.options = as_member, ["--first-node"]
        first.start().stop()
        first.options = []
        first.start()  # as a member of the new cluster
        for node in others:
            shutil.rmtree(node.directory + "/data")
            node.start()
        self.cluster.settle()
        self.cluster.hand_to(others[0])
        self.assertEqual(others[0].login().rows("SELECT id FROM kept"), [[1]])

    def test_every_leader_writes_to_shared_storages(self):
        s3, volume = self.enterContext(S3Server()), self.enterContext(tempfile.TemporaryDirectory())
        nodes = self.serve(settings=["shared_directories = true"] * 3)
        self.root.sql("CREATE STORAGE bucket TYPE s3 BUCKET 'history' CONFIG '%s'" % s3.config())
        self.root.sql("CREATE STORAGE volume TYPE filesystem PATH '%s'" % volume)
        for name in ("bucket", "volume"):
            self.root.sql("CREATE TABLE %s (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED', STORAGE_ID = '%s')" % (name, name))
            for i, node in enumerate(nodes[:2]):
                self.cluster.hand_to(node)
                self.root.sql("INSERT INTO %s VALUES (%d, 'x')" % (name, i))
                self.assertIn("1 files", flush(self.root, "default." + name))
            self.assertEqual(self.root.rows("SELECT v FROM " + name), [["x"], ["x"]])


if __name__ == "__main__":
    unittest.main()
