"""Large rows, slow links and a follower that does not keep up cost a cluster neither its memory nor its leader."""
import base64
import os
import shutil
import signal
import socket
import time
import unittest

from clusters import REACHED, Cluster, health, log_of, until
from kalamdb import GENEROUS, SqlError
from network import Network
from test_cluster_changes import ClusterTest
from test_memory import status
from test_memory_budget import BUDGET, WITH_BUDGET

MEASURES = True  # a busy machine causes elections that nobody has planned
BUDGET_MIB = 64
ROWS = 60
LEADS = " leads in term "


class TestLoad(ClusterTest):
    def fill(self, table):
        for key in range(ROWS):
            self.root.sql("INSERT INTO %s VALUES (%d, repeat('x', 900000))" % (table, key))

    def serve_large_rows(self):
        self.serve(extra=GENEROUS + '[memory]\nbudget = "%dMiB"\n' % BUDGET_MIB)
        self.leader = self.cluster.leader()
        self.root = self.at(self.leader)
        self.root.sql("CREATE TABLE large (id INT PRIMARY KEY, v TEXT)")

    def test_a_paused_follower_takes_little_of_the_leaders_memory_and_catches_up(self):
        self.serve_large_rows()
        paused = next(node for node in self.cluster.nodes if node is not self.leader)
        paused.process.send_signal(signal.SIGSTOP)
        try:
            self.fill("large")
        finally:
            paused.process.send_signal(signal.SIGCONT)
        until(lambda: self.root.rows("SELECT replication_lag FROM system.cluster") == [["0"]] * 3, "it catches up")
        self.assertLess(status(self.leader, "VmHWM")[0], BUDGET_MIB)

    def test_beside_clients_a_node_gets_its_copy_no_faster_than_the_rate(self):
        rate, mib = 16, 48
        leader, away, _ = self.serve(settings=["catch_up_mb_per_sec = %d\n" % rate] * 3)
        self.cluster.hand_to(leader)
        root = self.at(leader)
        root.sql("CREATE TABLE large (id INT PRIMARY KEY, v TEXT)")
        for key in range(4 * mib):
            root.sql("INSERT INTO large VALUES ($1, $2)", [key, base64.b64encode(os.urandom(1 << 18)).decode()])
        away.kill()
        shutil.rmtree(away.directory + "/data")
        counters = self.count_at([leader])
        begin = time.monotonic()
        away.start()
        took = time.monotonic() - begin
        self.assert_unnoticed(counters)
        self.assertGreater(took, 2 * mib / rate * 0.9)  # the log and the store both have the rows

    def test_a_node_that_is_paced_is_refused_the_lead_and_gets_the_log_all_the_same(self):
        leader, _, away = self.serve(settings=["catch_up_mb_per_sec = 16\n"] * 3)
        self.cluster.hand_to(leader)
        root = self.at(leader)
        root.sql("CREATE TABLE large (id INT PRIMARY KEY, v TEXT)")
        away.kill()
        for key in range(1600):  # twelve seconds at a quarter of the rate
            root.sql("INSERT INTO large VALUES (%d, repeat('x', 32000))" % key)
        counters = self.count_at([leader])
        away.start()
        until(lambda: self.cluster.members()[3][1] == "catching_up", "the leader hears it")
        until(lambda: "is still catching up" in (root.dicts("CLUSTER TRANSFER-LEADER 3")[0]["error"] or ""), "it is refused")
        self.cluster.settle()
        self.assert_unnoticed(counters)

    def test_a_short_statement_makes_no_long_entry_out_of_old_rows(self):
        self.serve_large_rows()
        self.fill("large")
        shrinking = "".join("UPDATE large SET v = '' WHERE id = %d; DELETE FROM large WHERE id = %d;" % (key, key) for key in range(ROWS))
        # The transaction holds the committed rows, which their tombstones keep.
        self.assertIn("exceeded buffer limit", self.root.error("BEGIN; %s COMMIT" % shrinking).message)
        for key in range(ROWS):
            self.root.sql("DELETE FROM large WHERE id = %d" % key)

        def insert(keys):
            return "INSERT INTO large VALUES " + ", ".join("(%d, 'x')" % key for key in range(keys))
        self.assertIn("bytes of large rows", self.root.error(insert(ROWS)).message)
        self.root.sql(insert(8))
        self.root.sql("CREATE TABLE events (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'STREAM', TTL_SECONDS = 600)")
        self.fill("events")
        self.assertIn("writes more than", self.root.error("DELETE FROM events WHERE id >= 0").message)
        self.assertLess(status(self.leader, "VmHWM")[0], BUDGET_MIB)

    def test_the_largest_update_keeps_every_node_within_the_budget(self):
        nodes = self.serve(extra=GENEROUS + WITH_BUDGET)
        root = self.at(self.cluster.leader())
        root.sql("CREATE TABLE large (id INT PRIMARY KEY, n INT, v TEXT)")
        for key in range(30):
            root.sql("INSERT INTO large VALUES ($1, 0, $2)", [key, base64.b64encode(os.urandom(75_000)).decode()])
        refused = 0
        for rows in range(30, 0, -1):
            try:
                root.sql("UPDATE large SET n = n + 1 WHERE id < %d" % rows)
            except SqlError as error:
                self.assertIn("writes more than", error.message)
                refused += 1
        self.assertLess(refused, 25)
        for node in nodes:
            peak, files = status(node, "VmHWM", "RssFile")
            self.assertLess(peak - files, BUDGET)
        self.assertGreater(int(root.rows("SELECT bytes FROM system.memory WHERE subsystem = 'cluster'")[0][0]), 100_000)

    def test_indexes_in_a_transaction_make_no_long_entry(self):
        self.serve()
        root = self.at(self.cluster.leader())
        root.sql("CREATE TABLE wide (id INT PRIMARY KEY, v TEXT); INSERT INTO wide SELECT i, repeat('x', 1000) FROM generate_series(1, 2000) g(i)")
        transaction = "begin"
        for i in range(32):
            transaction = root.post({"sql": "CREATE INDEX i%d ON wide (v)" % i, "transaction": transaction})[1]["transaction"]
        self.assertIn("do not fit the transaction's memory", root.post({"sql": "COMMIT", "transaction": transaction}, False)[1]["error"]["message"])
        root.sql("CREATE INDEX i0 ON wide (v)")

    def test_an_upsert_makes_no_long_entry(self):
        """The writer finds these rows by itself, and nothing counts their old index entries before."""
        self.serve()
        root = self.at(self.cluster.leader())
        root.sql("CREATE TABLE wide (id INT PRIMARY KEY); INSERT INTO wide SELECT i FROM generate_series(1, 600) g(i)")
        for column in "abc":
            root.sql("ALTER TABLE wide ADD %s TEXT DEFAULT '%s'" % (column, "x" * 1000))
        for i in range(32):
            root.sql("CREATE INDEX i%d ON wide (a, b, c)" % i)
        upsert = "INSERT INTO wide SELECT i, '', '', '' FROM generate_series(1, 600) g(i) ON CONFLICT (id) DO UPDATE SET a = '', b = '', c = ''"
        self.assertIn("to the other nodes", root.error(upsert).message)

    def test_a_large_write_on_a_slow_link_causes_no_election(self):
        network = self.enterContext(Network(3))
        root = self.enterContext(Cluster(3, REACHED, network)).nodes[0].login()
        until(lambda: root.rows("SELECT role <> 'learner' FROM system.cluster") == [[True]] * 3, "all nodes vote")
        root.sql("CREATE TABLE large (id INT PRIMARY KEY, v TEXT)")
        leader = "SELECT node_id, current_term FROM system.cluster WHERE is_leader"
        before = root.rows(leader)
        network.slow_down(int(before[0][0]) - 1, megabits=40)
        root.sql("INSERT INTO large VALUES " + ", ".join("(%d, repeat('x', 1000000))" % key for key in range(6)))
        self.assertEqual(root.rows(leader), before)

    def take_all_connections(self, node):
        for _ in range(200):
            held = self.enterContext(socket.create_connection((node.host, node.port)))
            held.sendall(b"POST /v1/api/sql HTTP/1.1\r\nHost: x\r\nContent-Length: 900\r\nContent-Type: application/json\r\n"
                         b"Authorization: Bearer %s\r\nExpect: 100-continue\r\n\r\n" % self.root.token.encode())
            if b" 503 " in held.recv(100):
                return
        self.fail("no connection was refused")

    def test_silent_clients_leave_a_newcomer_the_chance_to_show_that_it_is_a_node(self):
        node = self.serve(performance="max_connections = 20\nclient_request_timeout = 60")[0]
        self.take_all_connections(node)
        for _ in range(100):
            self.enterContext(socket.create_connection((node.host, node.port)))
        self.assertEqual(node.request("GET", "/health")[0], 503)  # it was heard, and not just closed

    def test_clients_that_take_all_connections_neither_end_the_lead_nor_prevent_an_election(self):
        leader, *others = self.serve(performance="max_connections = 20\nclient_request_timeout = 60")
        self.cluster.hand_to(leader)
        term = health(leader)["current_term"]
        for node in others:
            self.take_all_connections(node)
        self.at(leader).sql("UPDATE t SET n = 1 WHERE id = 1")
        self.assertEqual(health(leader)["current_term"], term)
        before = sum(log_of(node).count(LEADS) for node in others)
        leader.kill()
        until(lambda: sum(log_of(node).count(LEADS) for node in others) > before, "another node leads")


if __name__ == "__main__":
    unittest.main()
