"""X-Request-Nonce on the nodes of a cluster: a repeated request runs once."""
import json
import signal
import threading
import unittest

from clusters import Cluster

ADD = "UPDATE t SET n = n + 1 WHERE id = 1"


def post(connection, token, nonce):
    """The status."""
    connection.request("POST", "/v1/api/sql", json.dumps({"sql": ADD}),
                       {"Content-Type": "application/json", "X-Request-Nonce": nonce, "Authorization": "Bearer " + token})
    response = connection.getresponse()
    response.read()
    return response.status


class TestClusterNonces(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster(3))
        self.leader = self.cluster.leader()
        self.root = self.leader.login()
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY, n INT); INSERT INTO t VALUES (1, 0)")
        self.cluster.settle()
        self.follower = next(node for node in self.cluster.nodes if node is not self.leader)

    def test_strangers_push_out_no_nonce_of_an_account(self):
        connection = self.follower.connect()
        nonces = ["own-%d" % i for i in range(20)]
        self.assertEqual({post(connection, self.root.token, nonce) for nonce in nonces}, {200})
        for i in range(16000):
            post(connection, "wrong", str(i))
        self.assertEqual({post(connection, self.root.token, nonce) for nonce in nonces}, {500})

    def test_a_request_that_waited_and_was_refused_excuses_no_later_one(self):
        self.assertEqual(post(self.leader.connect(), self.root.token, "first"), 200)
        # Requests wait during the hand-over, which fails.
        self.follower.pause()
        self.addCleanup(self.follower.process.send_signal, signal.SIGCONT)
        hand_over = threading.Thread(target=self.root.post, args=({"sql": "CLUSTER TRANSFER-LEADER %d" % self.cluster.number(self.follower)},))
        hand_over.start()
        connection = self.leader.connect()
        while hand_over.is_alive():
            post(connection, "wrong", "")
        self.assertEqual(post(connection, self.root.token, "first"), 500)

    def test_a_node_remembers_nonces_when_its_role_changes(self):
        connections = [node.connect() for node in (self.leader, self.follower)]
        self.assertEqual([post(c, self.root.token, "before-%d" % i) for i, c in enumerate(connections)], [200, 200])
        self.cluster.hand_to(self.follower)
        self.assertEqual([post(c, self.root.token, "before-%d" % i) for i, c in enumerate(connections)], [500, 500])
        self.assertEqual(self.root.value("SELECT n FROM t"), 2)
