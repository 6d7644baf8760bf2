"""Three nodes, any of which takes requests, while others are killed, lose their disk or were away."""
import shutil
import threading
import time
import unittest

from clusters import Cluster
from kalamdb import Live, SqlError

PATIENCE = 30  # seconds, on a busy machine


def until(condition, what):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError("not within %d s: %s" % (PATIENCE, what))
        time.sleep(0.02)


def takes_logins(node):
    try:
        return node.login() is not None
    except (OSError, AssertionError):
        return False


class Writer:
    """Inserts one row after the other at whatever node answers, and keeps the keys of those that were acknowledged."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.token = cluster.leader().login().token
        self.written, self.longest, self.over = [], 0, threading.Event()
        self.thread = threading.Thread(target=self._work)
        self.thread.start()

    def _work(self):
        key, last = 0, time.monotonic()
        while not self.over.is_set():
            key += 1
            for node in self.cluster.nodes:
                try:
                    status, _, _ = node.request("POST", "/v1/api/sql", {"sql": "INSERT INTO c.t VALUES (%d, 'x')" % key},
                                                {"Authorization": "Bearer " + self.token}, timeout=5)
                except OSError:
                    continue
                if status == 200:
                    self.written.append(key)
                    self.longest = max(self.longest, time.monotonic() - last)
                    last = time.monotonic()
                    break

    def stop(self):
        self.over.set()
        self.thread.join()


class TestCluster(unittest.TestCase):
    def serve(self):
        cluster = Cluster(3)
        cluster.__enter__()
        self.addCleanup(cluster.__exit__)
        leader = cluster.leader()
        leader.login().sql("CREATE NAMESPACE c; CREATE TABLE c.t (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        until(lambda: leader.request("GET", "/v1/api/cluster/health")[2].count(b'"status":"active"') == 3, "all nodes vote")
        return cluster

    def keys(self, cluster):
        return [int(row[0]) for row in cluster.leader().login().rows("SELECT id FROM c.t ORDER BY id")]

    def test_any_node_takes_requests(self):
        cluster = self.serve()
        for i, node in enumerate(cluster.nodes):
            client = node.login()
            client.sql("INSERT INTO c.t VALUES (%d, 'of node %d')" % (i, i))
            self.assertEqual(len(client.rows("SELECT * FROM c.t")), i + 1)
            with self.assertRaises(SqlError) as refused:
                client.sql("INSERT INTO c.t VALUES (0, 'again')")
            self.assertEqual(refused.exception.status, 400)

    def test_a_live_query_of_any_node_hears_of_every_change(self):
        cluster = self.serve()
        followers = [Live(node, node.login().token) for node in cluster.nodes]
        subscriptions = [live.subscribe("SELECT id FROM c.t") for live in followers]
        client = cluster.leader().login()
        for i in range(50):
            client.sql("INSERT INTO c.t VALUES (%d, 'x')" % i)
        for subscription in subscriptions:
            self.assertEqual(len(subscription.changes(50)), 50)
        for live in followers:
            live.close()

    def test_nothing_is_lost_with_the_leader(self):
        cluster = self.serve()
        writer = Writer(cluster)
        for _ in range(3):
            until(lambda n=len(writer.written): len(writer.written) > n + 50, "writes go on")
            leader = cluster.leader()
            leader.kill()
            cluster.leader(without=leader)
            until(lambda n=len(writer.written): len(writer.written) > n + 50, "writes go on without the leader")
            leader.start()
        writer.stop()
        self.assertTrue(set(writer.written) <= set(self.keys(cluster)))
        self.assertLess(writer.longest, 10)

    def test_the_lead_is_handed_over_by_a_statement(self):
        cluster = self.serve()
        leader = cluster.leader()
        other = next(node for node in cluster.nodes if node is not leader)
        number = cluster.nodes.index(other) + 1
        # The answer passes through the node that is taking the lead.
        done = other.login().dicts("CLUSTER TRANSFER-LEADER %d" % number)[0]
        self.assertEqual((done["action"], done["success"], done["error"]), ("transfer-leader", True, None))
        until(lambda: cluster.leader() is other, "it leads")
        # Both nodes put a new server together for their new duties.
        until(lambda: takes_logins(other) and takes_logins(leader), "both answer again")
        self.assertFalse(leader.login().dicts("CLUSTER TRANSFER LEADER 9")[0]["success"])

    def test_a_node_that_is_gone_is_removed_and_may_come_back(self):
        cluster = self.serve()
        leader = cluster.leader()
        client = leader.login()
        gone = next(node for node in cluster.nodes if node is not leader)
        remove = "CLUSTER REMOVE %d" % (cluster.nodes.index(gone) + 1)
        self.assertIn("is at work", client.dicts(remove)[0]["error"])
        gone.kill()
        until(lambda: client.dicts(remove)[0]["success"], "it is removed")
        self.assertEqual(client.value("SELECT COUNT(*) FROM system.cluster"), "2")
        client.sql("INSERT INTO c.t VALUES (1, 'meanwhile')")
        gone.start()
        until(lambda: leader.request("GET", "/v1/api/cluster/health")[2].count(b'"status":"active"') == 3, "it votes again")
        self.assertEqual(len(gone.login().rows("SELECT * FROM c.t")), 1)

    def test_a_node_that_lost_its_disk_gets_everything_back(self):
        cluster = self.serve()
        leader = cluster.leader()
        client = leader.login()
        client.sql("INSERT INTO c.t VALUES " + ", ".join("(%d, 'x')" % i for i in range(1000)))
        lost, other = [node for node in cluster.nodes if node is not leader]
        lost.kill()
        shutil.rmtree(lost.directory + "/data")
        lost.start()
        until(lambda: leader.request("GET", "/v1/api/cluster/health")[2].count(b'"replication_lag":0') == 3, "it has the log")
        # Now it is one of the two that are left.
        leader.kill()
        self.assertEqual(len(self.keys(cluster)), 1000)
        self.assertIsNotNone(other.login().sql("INSERT INTO c.t VALUES (1000, 'after')"))


if __name__ == "__main__":
    unittest.main()
