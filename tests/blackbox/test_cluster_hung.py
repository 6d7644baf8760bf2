"""A node whose store hangs does not stop the writes of a cluster."""
import contextlib
import unittest

from clusters import health, until
from hung_store import hung_store
from kalamdb import SqlError
from test_cluster_changes import ClusterTest

MEASURES = True  # a busy machine causes elections that nobody has planned
WAITS = True


class TestHungStore(ClusterTest):
    def writes(self, node):
        client = self.at(node)
        client.timeout = 2
        with contextlib.suppress(OSError, SqlError):
            return client.sql("UPDATE t SET n = n + 1 WHERE id = 0")

    def test_a_leader_whose_store_hangs_hands_over_and_later_follows(self):
        nodes = self.serve()
        leader = self.cluster.leader()
        other = next(node for node in nodes if node is not leader)
        with hung_store(leader, lambda: self.writes(leader)):
            until(lambda: self.writes(other), "writes go on")
        self.cluster.settle()

    def test_a_follower_whose_store_hangs_is_not_chosen_and_does_not_keep_the_lead(self):
        first, second, hung = self.serve()
        self.cluster.hand_to(first)
        with hung_store(hung, lambda: self.writes(first)):
            until(lambda: self.writes(first) and health(hung)["last_applied"] < health(second)["last_applied"] - 5, "it shows how far it is")
            self.at(first).sql("CLUSTER STEPDOWN")
            self.assertIs(self.cluster.leader(without=hung), second)
            self.assertTrue(self.at(second).dicts("CLUSTER TRANSFER-LEADER 3")[0]["success"])
            until(lambda: self.writes(first), "writes go on")
        self.cluster.settle()


if __name__ == "__main__":
    unittest.main()
