"""Nodes that come back with an older disk, at other addresses, or after the others have changed."""
import pathlib
import shutil
import threading
import unittest

from clusters import PEER, SECTION, Cluster, log_of, until
from kalamdb import Server, free_port
from test_cluster_changes import TABLE, ClusterTest

MEASURES = True  # a busy machine causes elections that nobody has planned
WAITS = True


def save_disk(node):
    node.stop()
    shutil.copytree(node.directory + "/data", node.directory + "/saved")
    node.start()


def put_disk_back(node):
    shutil.rmtree(node.directory + "/data")
    shutil.move(node.directory + "/saved", node.directory + "/data")


def move(node, told):
    """To another port, which the configurations of the nodes in `told` learn."""
    port = free_port()
    for other in told:
        other.extra = other.extra.replace(':%d"' % node.port, ':%d"' % port)
    node.port = port


class TestReturns(ClusterTest):
    def remove(self, node):
        remove = "CLUSTER REMOVE %d" % self.cluster.number(node)
        until(lambda: self.at(self.cluster.leader()).dicts(remove)[0]["success"], "it is removed")

    def assert_has_rows(self, node, count=20):
        self.cluster.settle()
        until(lambda: self.cluster.members()[self.cluster.number(node)][0] != "learner", "it votes")
        self.cluster.hand_to(node)
        self.assertEqual(int(self.at(node).value("SELECT count(*) FROM t")), count)

    def test_a_first_node_with_a_disk_from_before_the_others_joined_overrides_nothing(self):
        self.cluster = Cluster(3)
        self.addCleanup(self.cluster.__exit__)
        first, *others = self.cluster.nodes
        first.options = ["--first-node"]
        self.root = first.start().login()
        first.options = []
        self.root.sql(TABLE)
        save_disk(first)
        for node in others:
            node.start()
        self.cluster.settle()
        for i in range(20):
            self.root.sql("INSERT INTO t VALUES (%d, 0)" % i)
        for node in others + [first]:
            node.kill()
        put_disk_back(first)
        first.start()
        for node in others:
            node.start()
        self.assertEqual(first.process.wait(30), 1)
        first.stop()
        self.assertIn("other nodes have the data", log_of(first))
        shutil.rmtree(first.directory + "/data")
        self.assert_has_rows(first.start())

    def test_a_follower_with_an_older_disk_catches_up_under_the_same_leader(self):
        leader, old, other = self.serve()
        save_disk(old)
        other.stop()  # so that the leader needs every acknowledgement of the first
        for i in range(20, 40):
            self.root.sql("INSERT INTO t VALUES (%d, 0)" % i)
        other.start()
        self.cluster.settle()
        old.stop()
        put_disk_back(old)
        old.start()
        self.root.sql("INSERT INTO t VALUES (40, 0)")
        behind = "SELECT max(last_applied_log) - min(last_applied_log) FROM system.cluster"
        until(lambda: int(self.root.value(behind)) == 0, "it has applied all")
        self.assert_has_rows(old, 41)

    def test_the_copies_of_a_former_leader_are_deleted_after_it_serves_again(self):
        leader, heir, _ = self.serve()
        left = pathlib.Path(leader.directory, "data/tmp/cluster-copy")
        (left / "9/storage").mkdir(parents=True)
        self.cluster.hand_to(heir)
        until(lambda: not left.exists(), "the copy is deleted")

    def test_all_nodes_move_at_once(self):
        nodes = self.serve()
        for node in nodes:
            node.stop()
        for node in nodes:
            move(node, told=nodes)
        for node in nodes:
            node.start()
        for node in nodes:
            self.assert_has_rows(node)

    def test_a_removed_standby_joins_again(self):
        nodes = self.serve(4)
        standby = next(nodes[number - 1] for number, (role, _) in self.cluster.members().items() if role == "learner")
        standby.stop()
        self.remove(standby)
        standby.start()
        self.cluster.settle()

    def test_a_node_moves_while_one_that_it_was_never_told_of_leads(self):
        nodes = self.serve()
        new = Server()
        new.extra += SECTION % (4, new.host, new.port) + PEER % (1, nodes[0].host, nodes[0].port)
        nodes.append(new.start())
        self.cluster.settle()
        self.assertIsNone(self.root.dicts("CLUSTER DRAIN 3")[0]["error"])
        self.cluster.hand_to(new)
        nodes[2].stop()
        move(nodes[2], told=[nodes[2]])
        nodes[2].start()
        until(lambda: any(":%d" % nodes[2].port in row[0] for row in self.at(new).rows("SELECT api_addr FROM system.cluster")), "its address is known")
        self.cluster.settle()

    def test_a_node_follows_a_leader_at_the_address_of_a_removed_node(self):
        nodes = self.serve(4)
        replaced, away = nodes[2:]
        away.stop()
        replaced.stop()
        self.remove(replaced)
        shutil.rmtree(replaced.directory + "/data")
        replaced.extra = replaced.extra.replace("allow_http = true\nnode_id = 3", "allow_http = true\nnode_id = 6")
        replaced.start()
        until(lambda: self.root.dicts("CLUSTER TRANSFER-LEADER 6")[0]["success"], "it leads")
        away.start()
        self.cluster.settle()

    def interrupt_batch(self, first_statement, witness):
        """The answer to a batch whose leader steps down once the query `witness` has a row."""
        leader, follower, _ = self.serve()
        answers = []
        batch = first_statement + "; SELECT count(*) FROM generate_series(1, 30000000000) g(i) WHERE i % 2 + (i + 1) % 2 = 0"
        sender = threading.Thread(target=lambda: answers.append(self.at(leader).post({"sql": batch}, retry=False)))
        sender.start()
        until(lambda: self.root.rows(witness), "the batch is under way")
        self.at(follower).sql("CLUSTER STEPDOWN")
        sender.join()
        return answers[0]

    def test_a_batch_that_is_half_done_does_not_ask_for_a_retry(self):
        status, body = self.interrupt_batch("INSERT INTO t VALUES (20, 0)", "SELECT id FROM t WHERE id = 20")
        self.assertEqual(status, 400, body)
        self.assertIn("Statement 2 failed", body["error"]["message"])

    def test_a_batch_that_has_only_read_asks_for_a_retry(self):
        status, body = self.interrupt_batch("SHOW TABLES", "SELECT 1 FROM system.running_statements WHERE query LIKE 'SHOW TABLES;%'")
        self.assertEqual(status, 503, body)


if __name__ == "__main__":
    unittest.main()
