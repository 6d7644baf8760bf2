"""What is deleted leaves the disks of all nodes, not only that of the leader."""
import contextlib
import glob
import os
import pathlib
import subprocess
import unittest

from clusters import Cluster, until
from s3server import S3Server
from test_history import flush

MEASURES = True  # a busy machine causes elections that nobody has planned
WAITS = True
DELAY = "erasure_delay_secs = %d\n"
WIPED = "SELECT message FROM system.server_logs WHERE message LIKE '%is wiped from%'"


def holds(node, marker, part=""):
    return bool(subprocess.run(["grep", "-rl", marker, node.directory + "/data/" + part], capture_output=True).stdout)


def answers(node):
    with contextlib.suppress(OSError):
        return node.request("GET", "/health")[0] == 200


def table_file_bytes(node):
    total = 0
    for path in glob.glob(node.directory + "/data/rocksdb/*.sst"):
        with contextlib.suppress(FileNotFoundError):
            total += os.path.getsize(path)
    return total


class TestReclaim(unittest.TestCase):
    def serve(self, delay, count=3):
        self.cluster = self.enterContext(Cluster(count, settings=[DELAY % delay] * count))
        self.cluster.settle()
        return self.cluster.nodes

    def sql(self, text):
        return self.cluster.nodes[1].login().sql(text)

    def write_secret(self):
        marker = os.urandom(16).hex()
        self.sql("CREATE USER TABLE notes (id INT PRIMARY KEY, v TEXT); CREATE INDEX ON notes (v); INSERT INTO notes VALUES (1, 'stays');"
                 "CREATE USER ann WITH PASSWORD 'a long password' ROLE user")
        self.sql("EXECUTE AS USER ann (INSERT INTO notes VALUES (1, '%s'))" % marker)
        until(lambda: all(holds(node, marker, "rocksdb") for node in self.cluster.nodes), "all nodes have the row")
        return marker

    def assert_all_keep_the_other_row(self):
        for node in self.cluster.nodes:
            until(lambda: answers(node), "it has copied the data")
            self.cluster.hand_to(node)
            self.assertEqual(node.login().rows("SELECT v FROM notes"), [["stays"]])

    def test_an_erased_account_leaves_every_disk_also_that_of_a_node_that_was_away(self):
        away, *others = self.serve(delay=0)
        marker = self.write_secret()
        away.stop()
        self.sql("DROP USER ann CASCADE")
        until(lambda: not any(holds(node, marker) for node in others), "the running nodes have wiped it")
        self.assertTrue(holds(away, marker))
        away.start()
        until(lambda: not holds(away, marker), "the node that was away has wiped it")
        self.assert_all_keep_the_other_row()
        self.assertFalse(holds(away, marker))

    def test_a_node_that_the_logs_have_left_behind_makes_a_majority_with_one_other(self):
        away, *others = self.serve(delay=0)
        marker = self.write_secret()
        away.stop()
        self.sql("DROP USER ann CASCADE")
        until(lambda: not any(holds(node, marker) for node in others), "the running nodes have wiped it")
        self.sql("INSERT INTO notes VALUES (2, 'later')")
        self.cluster.leader().kill()
        away.start()
        root = self.cluster.leader().login()
        root.sql("INSERT INTO notes VALUES (3, 'with two nodes')")
        self.cluster.hand_to(away)
        self.assertEqual(away.login().rows("SELECT id FROM notes ORDER BY id"), [[1], [2], [3]])

    def test_a_follower_wipes_its_log_when_only_the_members_have_changed_since(self):
        self.cluster = self.enterContext(Cluster(4, settings=[DELAY % delay for delay in (0, 0, 3600, 0)]))
        self.cluster.settle()
        _, leader, late, _ = self.cluster.nodes
        self.cluster.hand_to(leader)  # the first node holds its log for a minute after the others have copied it
        marker = self.write_secret()
        root = leader.login()
        root.sql("DROP USER ann CASCADE")
        until(lambda: not holds(late, marker, "rocksdb") and root.rows(WIPED), "the leader has finished")
        self.cluster.nodes.pop().__exit__()
        until(lambda: root.dicts("CLUSTER REMOVE 4")[0]["success"], "the last node is removed")
        late.stop()
        self.assertTrue(holds(late, marker, "log"))
        late.extra = late.extra.replace(DELAY % 3600, DELAY % 0)
        late.start()
        until(lambda: not holds(late, marker), "its log is wiped")

    def serve_with_a_cached_file(self, delay):
        """The first node has ann's file in its cache, and leads no more. Returns what lists the cache."""
        s3 = self.enterContext(S3Server())
        first, second, _ = self.serve(delay)
        self.sql("CREATE STORAGE bucket TYPE s3 BUCKET 'history' CONFIG '%s'" % s3.config())
        self.sql("CREATE TABLE notes (id INT PRIMARY KEY) WITH (TYPE = 'USER', STORAGE_ID = 'bucket');"
                 "CREATE USER ann WITH PASSWORD 'a long password' ROLE user; EXECUTE AS USER ann (INSERT INTO notes VALUES (1))")
        flush(first.login(), "default.notes")
        cached = lambda: glob.glob(first.directory + "/data/cache/**/*.parquet", recursive=True)  # noqa: E731
        self.cluster.hand_to(second)
        self.assertTrue(cached())
        return cached

    def test_a_former_leader_wipes_its_cache_of_an_object_store(self):
        cached = self.serve_with_a_cached_file(delay=3600)
        self.sql("DROP USER ann CASCADE")
        until(lambda: not cached(), "the cache is wiped")

    def test_a_former_leader_keeps_no_file_of_a_dropped_table(self):
        cached = self.serve_with_a_cached_file(delay=3600)
        self.sql("DROP TABLE notes")
        until(lambda: not cached(), "the cache is wiped")

    def test_a_node_that_comes_back_by_a_copy_wipes_its_cache(self):
        cached = self.serve_with_a_cached_file(delay=0)
        self.cluster.nodes[0].stop()
        self.sql("DROP USER ann CASCADE")
        until(lambda: self.sql(WIPED)[0]["rows"], "the leader has cut its log")
        self.cluster.nodes[0].start()
        until(lambda: not cached(), "the cache is wiped")

    def test_logs_wait_for_the_delay_across_a_change_of_members_and_a_crash(self):
        nodes = self.serve(delay=3600, count=4)
        marker = self.write_secret()
        self.sql("DROP USER ann CASCADE")
        until(lambda: not any(holds(node, marker, "rocksdb") for node in nodes), "the stores are wiped")
        self.cluster.nodes.pop().__exit__()
        root = nodes[1].login()
        until(lambda: root.dicts("CLUSTER REMOVE 4")[0]["success"], "the last node is removed")
        for node in nodes:
            node.kill()
            self.assertTrue(holds(node, marker, "log"))
        for node in nodes:
            node.extra = node.extra.replace(DELAY % 3600, DELAY % 1)
            node.start()
        until(lambda: not any(holds(node, marker) for node in nodes), "the logs are wiped")
        self.assert_all_keep_the_other_row()

    def test_an_erasure_finds_what_a_dropped_table_an_interrupted_flush_and_an_abandoned_copy_have_left(self):
        nodes = self.serve(delay=0)
        marker = self.write_secret()
        self.sql("CREATE USER TABLE gone (id INT PRIMARY KEY, v TEXT); CREATE SHARED TABLE later (id INT PRIMARY KEY)")
        for last in (False, True):  # a start writes the rows to files, so this row gets a file of its own
            if last:
                self.sql("EXECUTE AS USER ann (INSERT INTO gone VALUES (1, '%s'))" % marker)
            for node in nodes:
                node.stop()
                node.start()
        self.sql("DROP TABLE gone")
        self.sql("CLUSTER SNAPSHOT")
        for node in nodes:
            for name in ("storage/default/notes/ann/@3/batch-1.parquet", "tmp/cluster-copy/9/log/000001.log"):
                path = pathlib.Path(node.directory, "data", name)
                path.parent.mkdir(parents=True)
                path.write_text(marker)
        self.sql("DROP USER ann CASCADE")
        until(lambda: not any(holds(node, marker) for node in nodes), "all of it is wiped")

    def test_followers_free_the_space_of_dropped_and_of_flushed_rows(self):
        nodes = self.serve(delay=3600)
        root = nodes[0].login()
        for statement in ("DROP TABLE big", "STORAGE FLUSH TABLE default.big"):
            root.sql("CREATE SHARED TABLE big (id INT PRIMARY KEY, v TEXT)")
            for i in range(30):
                root.sql("INSERT INTO big VALUES (%d, '%s')" % (i, os.urandom(100_000).hex()))
            until(lambda: min(map(table_file_bytes, nodes)) > 3 << 20, "all nodes have written files")
            root.sql(statement)
            until(lambda: max(map(table_file_bytes, nodes)) < 1 << 20, "all nodes have freed the space after " + statement)


if __name__ == "__main__":
    unittest.main()
