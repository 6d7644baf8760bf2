"""A slow reader gets its whole answer, and so does the client of a follower that stops."""
import concurrent.futures
import os
import time
import unittest

from clusters import Cluster, until
from hung_store import hung_stores
from kalamdb import Client
from uploads import address, insert

MEASURES = True  # a busy machine causes elections that nobody has planned
WAITS = True


class SlowRequests(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Cluster())
        self.cluster.settle()
        self.leader = self.cluster.leader()
        self.follower = next(node for node in self.cluster.nodes if node is not self.leader)
        self.root = self.leader.login()
        self.root.sql("CREATE SHARED TABLE default.t (id INT PRIMARY KEY, f FILE)")
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(4))

    def test_a_steady_reader_is_not_cut_off(self):
        size, rate = 20 << 20, 100_000
        path = address("default.t", insert(self.root, "default.t", 1, os.urandom(size)))

        def download(node):
            connection = node.connect()
            self.addCleanup(connection.close)
            connection.request("GET", path, headers={"Authorization": "Bearer " + self.root.token})
            answer, began, got = connection.getresponse(), time.time(), 0
            while got < 13 * rate:  # longer than a client may read nothing
                got += len(answer.read(8192))
                time.sleep(max(0, began + got / rate - time.time()))
            return got + len(answer.read())

        self.assertEqual(list(self.pool.map(download, (self.leader, self.follower))), [size, size])

    def test_a_follower_that_stops_waits_for_the_leader_s_answer(self):
        there = Client(self.follower, "root", self.root.token)
        sent = []
        with hung_stores([self.leader], lambda: sent.append(self.pool.submit(there.sql, "INSERT INTO t (id) VALUES (1)", retry=False))):
            self.follower.process.terminate()
            time.sleep(0.8)  # the leader takes longer than one that hands over would be given
        until(lambda: sent, "the statement is sent")
        self.assertEqual(sent[0].result()[0]["row_count"], 1)


if __name__ == "__main__":
    unittest.main()
