"""A damaged, missing or small disk of one node does not cost the other nodes their files."""
import contextlib
import glob
import os
import pathlib
import shutil
import threading
import unittest

import uploads
from clusters import log_of, until
from test_cluster_changes import ClusterTest, files
from test_history import flip_a_bit, flush

MEASURES = True  # a busy machine causes elections that nobody has planned
WAITS = True


def contents(node):
    return {name: pathlib.Path(node.directory, "data", "storage", name).read_bytes() for name in files(node) if not name.endswith(".json")}


@contextlib.contextmanager
def unmounted_storage(node):
    """Leaves a mount point with a stray directory in the place of the node's storage."""
    storage = node.directory + "/data/storage"
    os.rename(storage, storage + ".away")
    os.makedirs(storage + "/default")
    yield
    shutil.rmtree(storage)
    os.rename(storage + ".away", storage)


class TestDisks(ClusterTest):
    def setUp(self):
        self.leader, self.follower, self.third = self.serve()
        self.cluster.hand_to(self.leader)
        self.root.sql("CREATE TABLE photos (id INT PRIMARY KEY, f FILE) WITH (TYPE = 'SHARED')")
        uploads.insert(self.root, "default.photos", 1, b"a photo")
        flush(self.root, "default.t")
        self.wait_for_the_files()
        self.good = contents(self.leader)

    def wait_for_the_files(self):
        until(lambda: files(self.leader) == files(self.follower) == files(self.third), "all have the files")

    def harm_the_leader(self):
        for name in self.good:
            (flip_a_bit if name.endswith(".parquet") else os.remove)(self.leader.directory + "/data/storage/" + name)

    def restart_follower_without(self, part):
        self.follower.stop()
        shutil.rmtree(self.follower.directory + part)
        self.follower.start()

    def start_until_it_logs(self, text):
        """The follower, which has to wait for a copy. Returns the thread that starts it."""
        starting = threading.Thread(target=self.follower.start, daemon=True)
        starting.start()
        until(lambda: text in log_of(self.follower), "it says why it waits")
        return starting

    def test_a_node_keeps_its_own_files_where_the_leader_s_are_bad(self):
        self.harm_the_leader()
        for name in self.good:
            os.remove(self.third.directory + "/data/storage/" + name)
        self.restart_follower_without("/data/rocksdb")
        self.assertEqual(contents(self.follower), self.good)

    def test_an_empty_node_takes_them_from_the_third(self):
        self.harm_the_leader()
        self.restart_follower_without("/data")
        self.assertEqual(contents(self.follower), self.good)
        self.assertIn("has lost or damaged storage/default/t/", log_of(self.follower))

    def test_a_file_that_no_node_has_does_not_keep_a_node_out(self):
        self.harm_the_leader()
        for name in self.good:
            os.remove(self.third.directory + "/data/storage/" + name)
        self.restart_follower_without("/data")
        self.assertEqual(contents(self.follower), contents(self.leader))
        self.assertEqual(log_of(self.follower).count("no node that answers has a good one"), 2)

    def test_a_damaged_store_is_not_taken(self):
        self.follower.stop()
        shutil.rmtree(self.follower.directory + "/data")
        flip_a_bit(glob.glob(self.leader.directory + "/data/rocksdb/MANIFEST-*")[0])
        starting = self.start_until_it_logs("is damaged at byte")
        self.cluster.hand_to(self.third)
        starting.join()
        self.assertEqual(contents(self.follower), self.good)

    def test_a_leader_without_its_storage_gives_no_copy_and_stores_no_file(self):
        self.follower.stop()
        shutil.rmtree(self.follower.directory + "/data/rocksdb")
        with unmounted_storage(self.leader):
            starting = self.start_until_it_logs("is its disk mounted?")
            with self.assertRaisesRegex(Exception, "mount it again"):
                uploads.insert(self.root, "default.photos", 2)
        starting.join()
        self.assertEqual(contents(self.follower), self.good)

    def test_a_follower_without_its_storage_leaves_and_gets_the_files_later(self):
        with unmounted_storage(self.follower):
            uploads.insert(self.root, "default.photos", 2)
            self.assertEqual(self.follower.process.wait(30), 1)
        self.follower.stop()
        self.follower.start()
        self.wait_for_the_files()

    def test_a_copy_does_not_fill_the_leader_s_disk(self):
        uploads.insert(self.root, "default.photos", 2, bytes(8 << 20))
        self.leader.stop()
        mount = 'mount -t tmpfs -o size=12m tmpfs %s/data/tmp && exec "$0" "$@"' % self.leader.directory
        self.leader.under = ["unshare", "--mount", "--map-root-user", "sh", "-c", mount]
        self.leader.start()
        self.cluster.settle()
        self.cluster.hand_to(self.leader)
        self.follower.stop()
        shutil.rmtree(self.follower.directory + "/data")
        starting = self.start_until_it_logs("may take half of the 12 MiB")
        self.cluster.hand_to(self.third)
        starting.join()
        self.wait_for_the_files()


if __name__ == "__main__":
    unittest.main()
