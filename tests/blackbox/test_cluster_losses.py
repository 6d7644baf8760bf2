"""A node that has lost a part of its data, or was started by mistake, harms no other node."""
import contextlib
import glob
import os
import shutil
import signal
import tempfile
import time
import unittest

from clusters import Cluster, health, log_of, until
from kalamdb import GENEROUS, Live, Server
from test_cluster_changes import ClusterTest, files, own_rows
from test_history import flush
from test_jobs import ended, job_of
from uploads import insert

MEASURES = True  # a busy machine causes elections that nobody has planned
WAITS = True


class TestLosses(ClusterTest):
    def assert_all_have_the_rows(self):
        self.cluster.settle()
        for node in self.cluster.nodes:
            self.cluster.hand_to(node)
            self.assertEqual(int(self.at(node).value("SELECT count(*) FROM t")), 20)

    def test_a_member_does_not_go_on_without_writes_that_its_store_has_lost(self):
        damaged = self.serve()[2]
        self.cluster.hand_to(self.cluster.nodes[0])
        self.cluster.settle()
        damaged.kill()
        for path in glob.glob(damaged.directory + "/data/rocksdb/*.log"):
            os.remove(path)
        damaged.options = ["--accept-lost-writes"]
        with self.assertRaisesRegex(RuntimeError, "copies the data of the others"):
            damaged.start()
        damaged.stop()
        shutil.rmtree(damaged.directory + "/data")
        damaged.options = []
        damaged.start()
        self.assert_all_have_the_rows()

    def test_the_first_node_does_not_lead_alone_after_its_log_has_lost_its_end(self):
        first, *others = self.serve()
        first.kill()
        self.at(self.cluster.leader(without=first)).sql("DELETE FROM t WHERE id = 0; INSERT INTO t VALUES (100, 0)")
        for path in glob.glob(first.directory + "/data/log/*.log"):
            os.truncate(path, 0)
        first.start()
        self.assertEqual(int(self.at(first).value("SELECT max(id) FROM t")), 100)
        self.assert_all_have_the_rows()

    def test_a_node_that_is_left_behind_finds_the_leader_by_its_log(self):
        away, leader, _ = self.serve()
        self.cluster.hand_to(leader)
        away.stop()
        away.extra = away.extra[:away.extra.index("[[cluster.peers]]")]
        self.at(leader).sql("UPDATE t SET n = n + 1 WHERE id = 0")
        time.sleep(10.5)  # for so long the log is kept for a node that is away
        self.at(leader).sql("CLUSTER PURGE 1000000")
        away.start()

        def is_current():
            with contextlib.suppress(OSError, KeyError, ValueError):  # it does not answer while it copies
                return health(away)["last_applied"] == health(leader)["last_applied"]

        until(is_current, "it has copied the data")
        self.assert_all_have_the_rows()

    def test_an_empty_first_node_ends_when_it_meets_the_members_of_the_former_cluster(self):
        first, *others = self.serve()
        for node in others + [first]:
            node.kill()
        shutil.rmtree(first.directory + "/data")
        first.options = ["--first-node"]
        first.start()
        for node in others:
            node.start()
        self.assertEqual(first.process.wait(30), 1)
        first.stop()
        self.assertIn("start without --first-node", log_of(first))
        shutil.rmtree(first.directory + "/data")
        first.options = []
        first.start()
        self.assert_all_have_the_rows()

    def test_of_servers_that_have_all_run_alone_only_one_begins_a_cluster(self):
        cluster = Cluster(3)
        self.addCleanup(cluster.__exit__)
        first, *others = cluster.nodes
        for node in cluster.nodes:
            with_section, node.extra = node.extra, GENEROUS
            node.start().login().sql("CREATE NAMESPACE of_%d" % cluster.number(node))
            node.stop()
            node.extra = with_section
        for node in others:
            with self.assertRaisesRegex(RuntimeError, r"only the node with the lowest id \(1\)"):
                node.start()
            node.stop()
            shutil.rmtree(node.directory + "/data")
        for node in cluster.nodes:
            node.start()
        cluster.settle()
        self.assertEqual(others[0].login().value("SELECT name FROM system.namespaces WHERE name LIKE 'of%'"), "of_1")

    def test_the_leader_logs_each_reason_why_it_does_not_reach_a_node(self):
        leader, _, away = self.serve()
        self.cluster.hand_to(leader)
        away.kill()
        until(lambda: "%d is not reached" % away.port in log_of(leader), "it misses the node")
        away.extra = GENEROUS
        shutil.rmtree(away.directory + "/data")
        away.start()  # a server without a cluster
        until(lambda: "%d is not reached: it answers 404" % away.port in log_of(leader), "it logs the new reason")

    def test_a_member_of_the_former_cluster_takes_nothing_from_a_new_one(self):
        first, second, former = self.serve()
        for node in (former, second, first):
            node.kill()
        for node, options in ((first, ["--first-node"]), (second, [])):
            shutil.rmtree(node.directory + "/data")
            node.options = options
            node.start()
        former.start()
        until(lambda: "another cluster with the same name" in log_of(former), "it is refused")
        self.assertEqual(sorted(self.cluster.members()), [1, 2])

    def test_a_member_without_its_log_begins_no_cluster(self):
        nodes = self.serve()
        for node in nodes:
            node.kill()
        log = nodes[2].directory + "/data/log"
        shutil.rmtree(log)
        self.assertRaisesRegex(RuntimeError, "its log is gone", nodes[2].start)
        os.mkdir(log)  # a disk that is not mounted
        self.assertRaisesRegex(RuntimeError, "its log is gone", nodes[2].start)

    def test_a_node_that_has_run_alone_cannot_return_with_its_old_log(self):
        node = self.serve()[2]
        node.stop()
        data, aside = node.directory + "/data", node.directory + "/old-log"
        as_member, node.extra = node.extra, GENEROUS
        os.rename(data + "/log", aside)
        node.start().login().sql("CREATE TABLE only_here (id INT PRIMARY KEY)")
        node.stop()
        node.extra = as_member
        os.rename(aside, data + "/log")
        self.assertRaisesRegex(RuntimeError, "has run without the log", node.start)
        os.remove(data + "/storage/.member")  # as a restore does
        self.assertRaisesRegex(RuntimeError, "has run without the log", node.start)
        shutil.rmtree(data)
        node.start()
        self.cluster.settle()

    def test_a_node_that_has_begun_a_new_cluster_cannot_return_with_its_old_log(self):
        nodes = self.serve()
        for node in nodes:
            node.stop()
        log, aside = node.directory + "/data/log", node.directory + "/old-log"
        os.rename(log, aside)
        node.options = ["--first-node"]
        node.start().stop()
        node.options = []
        shutil.rmtree(log)
        os.rename(aside, log)
        self.assertRaisesRegex(RuntimeError, "has run without the log", node.start)

    def test_a_survivor_begins_a_new_cluster_when_most_voters_are_lost(self):
        survivor, *lost = self.serve()
        position = int(self.root.value("SELECT max(_seq) FROM t"))
        for node in lost:
            node.kill()
        self.assertGreater(health(survivor)["last_applied"], 0)
        survivor.stop()
        shutil.rmtree(survivor.directory + "/data/log")
        survivor.options = ["--first-node"]
        survivor.start()
        for node in lost:
            shutil.rmtree(node.directory + "/data")
            node.start()
        self.cluster.settle()
        self.assertEqual(self.root.post({"sql": "SELECT 1"})[0], 401)  # a logout may be among the lost writes
        self.root = survivor.login()
        self.assert_all_have_the_rows()
        # A client may know writes that the survivor never got.
        for node in self.cluster.nodes:
            # A node that has just handed the lead over refuses live queries until it is current.
            until(lambda: len(own_rows(node, self.root.token, "SELECT * FROM default.t")) == 20, "it serves live queries")
            live = Live(node, self.root.token)
            self.addCleanup(live.close)
            self.assertEqual(live.subscribe("SELECT * FROM default.t", {"from": position}).next()["code"], "RESUME_TOO_OLD")

    def test_a_later_leader_does_not_return_restored_files_that_are_erased(self):
        volume, backup = (self.enterContext(tempfile.TemporaryDirectory()) for _ in range(2))
        with Server() as former:
            root = former.login()
            root.sql("CREATE STORAGE volume TYPE filesystem PATH '%s'; CREATE USER TABLE f (id INT PRIMARY KEY, f FILE) WITH (STORAGE_ID = 'volume')" % volume)
            for user in ("ann", "bob"):
                root.sql("CREATE USER %s WITH PASSWORD 'pw' ROLE user" % user)
                insert(former.login(user, "pw"), "default.f", 1, name=user + ".txt")
            ended(root, job_of(root.sql("BACKUP DATABASE TO '%s'" % backup)))
        cluster = Cluster(3, settings=["shared_directories = true\n"] * 3)
        self.addCleanup(cluster.__exit__)
        first, second, third = cluster.nodes
        as_member, first.extra = first.extra, GENEROUS
        root = first.start().login()
        ended(root, job_of(root.sql("RESTORE DATABASE FROM '%s'" % backup)))
        first.stop()
        first.start().stop()
        first.extra = as_member
        cluster.__enter__().settle()
        os.remove(volume + "/.kalamdb-owner")  # only now can the files return, so every node has them

        def lead_and_return(node):
            cluster.hand_to(node)
            until(lambda: os.path.exists(node.directory + "/data/restored/.returned"), "the files are back")
            return sorted(path[-7:] for path in glob.glob(volume + "/**/*.txt", recursive=True))
        self.assertEqual(lead_and_return(second), ["ann.txt", "bob.txt"])
        root = second.login()
        ended(root, job_of(root.sql("DROP USER ann CASCADE")))
        self.assertEqual(lead_and_return(third), ["bob.txt"])

    def test_a_copy_has_the_files_that_the_leader_keeps_behind_a_link(self):
        first, second, _ = self.serve()
        self.cluster.hand_to(first)
        flush(self.root, "default.t")
        os.rename(first.directory + "/data/storage/default", first.directory + "/disk")
        os.symlink(first.directory + "/disk", first.directory + "/data/storage/default")
        second.kill()
        shutil.rmtree(second.directory + "/data")
        second.start()
        self.cluster.settle()
        self.cluster.hand_to(second)
        client = self.at(second)
        self.assertEqual(int(client.value("SELECT sum(id) FROM t")), 190)
        job = ended(client, job_of(client.sql("STORAGE COMPACT TABLE default.t")))
        self.assertEqual(int(job["node_id"]), 2)

    def test_a_member_with_the_disk_of_another_is_refused(self):
        _, second, third = self.serve()
        second.stop()
        third.stop()
        os.rename(third.directory + "/data", third.directory + "/own")
        os.rename(second.directory + "/data", third.directory + "/data")
        self.assertRaisesRegex(RuntimeError, "has the data of node 2, and cluster.node_id is 3", third.start)
        os.rename(third.directory + "/data", second.directory + "/data")
        os.rename(third.directory + "/own", third.directory + "/data")
        second.start()
        third.start()
        self.cluster.settle()

    def test_a_member_without_its_files_is_refused_and_copies_them_to_its_other_disk(self):
        first, second, _ = self.serve()
        flush(self.root, "default.t")
        until(lambda: files(first) == files(second) != {}, "the same files")
        second.stop()
        data, disk = second.directory + "/data", second.directory + "/disk"
        shutil.rmtree(data + "/storage")
        os.mkdir(disk)
        os.symlink(disk, data + "/storage")
        self.assertRaisesRegex(RuntimeError, "storage are missing", second.start)
        for part in ("/log", "/rocksdb"):
            shutil.rmtree(data + part)
        second.start()
        self.assertTrue(os.path.islink(data + "/storage"))
        self.assertEqual(files(second), files(first))
        self.cluster.settle()
        self.cluster.hand_to(second)
        self.assertEqual(int(self.at(second).value("SELECT sum(id) FROM t")), 190)

    def test_a_node_that_hangs_does_not_keep_another_from_joining(self):
        cluster = Cluster(4)
        newcomer = cluster.nodes.pop()
        self.addCleanup(newcomer.__exit__)
        with cluster:
            cluster.settle()
            cluster.hand_to(cluster.nodes[1])
            cluster.nodes[0].process.send_signal(signal.SIGSTOP)
            begun = time.monotonic()
            newcomer.start()
            self.assertLess(time.monotonic() - begun, 30)


if __name__ == "__main__":
    unittest.main()
