"""What an operator, a script and the monitoring are told when something is wrong."""
import os
import shutil
import signal
import unittest

from clusters import Cluster, health, until
from kalamcli import KalamCase
from kalamdb import PASSWORD, Server


class Operators(KalamCase):
    def single(self):
        server = self.enterContext(Server())
        self.url = "127.0.0.1:%d" % server.port
        return server

    def test_a_script_learns_whether_its_backup_is_there(self):
        server = self.single()
        backup = os.path.join(server.directory, "a backup. Job ID: x")
        self.assertIn("Backup completed", self.ok("-c", "\\backup " + backup))
        self.assertTrue(os.path.exists(os.path.join(backup, "BACKUP")))
        self.assertIn("failed", self.fails("-c", "\\backup /proc/nowhere"))
        self.assertIn("no complete backup", self.fails("-c", "\\restore " + os.path.join(server.directory, "data")))
        for elsewhere in ("s3://bucket/key", "~/backup"):
            self.assertIn("directory on the server's machine", server.login().error("BACKUP DATABASE TO '%s'" % elsewhere).message)

    def test_a_flush_ends_with_its_jobs_for_those_who_see_them(self):
        root = self.single().login()
        root.sql("CREATE TABLE t (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); CREATE USER svc WITH PASSWORD '%s' ROLE service" % PASSWORD)
        root.sql("INSERT INTO t SELECT g FROM generate_series(1, 50000) g; STORAGE FLUSH ALL")
        self.assertNotIn("{", self.ok("-c", "\\flush"))
        self.assertEqual(root.rows("SELECT status FROM system.jobs WHERE job_type = 'flush'"), [["completed"]])
        root.sql("INSERT INTO t VALUES (0)")
        self.assertIn("flush started", self.ok("--user", "svc", "--password", PASSWORD, "-c", "\\flush", login=False))

    def test_a_staged_restore_is_reported_can_be_cancelled_and_is_audited(self):
        server = self.single()
        backup, staged = os.path.join(server.directory, "backup"), os.path.join(server.directory, "data", "restore")
        self.ok("-c", "\\backup " + backup)
        server.login().sql("CREATE NAMESPACE later")
        for cancelled in (True, False):
            self.assertIn("Restore staged", self.ok("-c", "\\restore " + backup))
            self.assertIn("A backup is staged", self.ok("doctor", server.config))
            server.stop()
            if cancelled:
                shutil.rmtree(staged)
            root = server.start().login()
            self.assertEqual(len(root.rows("SELECT 1 FROM system.namespaces WHERE namespace_id = 'later'")), int(cancelled))
        self.assertEqual(root.rows("SELECT actor_user_id FROM system.audit_log WHERE action = 'RESTORE_DATABASE'"), [["system"]])

    def test_a_server_does_not_start_without_its_flushed_rows(self):
        server = self.single()
        root, storage = server.login(), os.path.join(server.directory, "data", "storage")
        root.sql("CREATE TABLE t (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); INSERT INTO t VALUES (1)")
        self.ok("-c", "\\flush")
        server.stop()
        os.rename(storage, storage + ".away")
        with self.assertRaisesRegex(RuntimeError, "storage is missing"):
            server.start()
        server.kill()
        os.rename(storage + ".away", storage)
        self.assertEqual(server.start().login().rows("SELECT id FROM t"), [[1]])

    def test_logrotate_ends_neither_the_server_nor_its_log(self):
        server = self.single()
        log = os.path.join(server.directory, "logs", "server.log")
        os.rename(log, log + ".old")
        for number in (signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2):
            server.process.send_signal(number)
        self.assertEqual(server.login().value("SELECT 'alive'"), "alive")
        self.assertEqual(server.stop(), 0)
        with open(log) as new, open(log + ".old") as old:
            self.assertIn("shutting down", new.read())
            self.assertIn("a new, empty one begins", old.read())

    def test_lost_nodes_show_in_the_metrics_and_to_the_doctor(self):
        cluster = self.enterContext(Cluster(3))
        first, second, third = cluster.nodes
        self.url = "127.0.0.1:%d" % first.port

        def shows(sample):
            until(lambda: "kalamdb_cluster_%s\n" % sample in first.request("GET", "/metrics")[2].decode(), sample)

        until(lambda: [node["role"] for node in health(first)["nodes"]] == ["leader", "follower", "follower"], "all vote")
        shows("nodes_offline 0")
        shows("voters 3")
        self.assertEqual(self.kalam("-c", "\\cluster remove 3").returncode, 1)
        third.kill()
        shows("nodes_offline 1")
        self.assertRegex(self.ok("doctor", first.config), "! Node 3 at .* is offline")
        second.kill()
        shows("has_leader 0")
        examined = self.kalam("doctor", first.config, login=False)
        self.assertEqual(examined.returncode, 1)
        self.assertIn("knows no leader", examined.stdout)


if __name__ == "__main__":
    unittest.main()
