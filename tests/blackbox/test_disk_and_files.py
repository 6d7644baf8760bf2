"""A server whose disk or whose limit of open files gives out, and what a start says about lost logs."""
import glob
import json
import os
import socket
import subprocess
import tempfile
import time
import unittest

from kalamdb import BINARIES, Server, SqlError
from test_jobs import ended, job_of, wait_for
from uploads import insert


def set_limit(server, resource, value):
    subprocess.run(["prlimit", "--pid", str(server.process.pid), "--%s=%s" % (resource, value)], check=True)


def login_with_table(server):
    root = server.login()
    root.sql("CREATE NAMESPACE n")
    root.sql("CREATE TABLE n.t (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
    return root


def elsewhere_than(directory):
    """A place on another file system, from which files have to be copied."""
    return "/var/tmp" if directory.startswith("/dev/shm") else "/dev/shm"


def health(server):
    status, _, body = server.request("GET", "/health")
    return status, json.loads(body)


class OpenFiles(unittest.TestCase):
    def test_more_idle_clients_than_files_leave_the_store_its_own(self):
        with Server(under=("prlimit", "--nofile=600:600")) as server:
            root = login_with_table(server)
            clients = []
            try:
                for _ in range(700):
                    clients.append(socket.create_connection(("127.0.0.1", server.port)))
                # Enough for new logs and new files of tables.
                for i in range(12):
                    root.sql("INSERT INTO n.t (id, v) VALUES ($1, $2)", [i, "x" * 500000])
                self.assertEqual(health(server)[1]["status"], "healthy")
                self.assertEqual(root.rows("SELECT COUNT(*) FROM n.t")[0][0] in (12, "12"), True)
                open_files = len(os.listdir("/proc/%d/fd" % server.process.pid))
                self.assertLess(open_files, 560)
            finally:
                for c in clients:
                    c.close()
            with open(glob.glob(server.directory + "/logs/server.*")[0]) as f:
                self.assertLessEqual(f.read().count("connections are refused"), 1)

    def test_half_requests_without_a_login_keep_nobody_out(self):
        with Server(performance="max_connections = 4\nclient_request_timeout = 60") as server:
            for _ in range(100):
                held = self.enterContext(socket.create_connection(("127.0.0.1", server.port)))
                held.sendall(b"POST /v1/api/auth/login HTTP/1.1\r\nHost: x\r\nContent-Length: 900\r\nContent-Type: application/json\r\n"
                             b"Expect: 100-continue\r\n\r\n")
                self.assertIn(b" 100 ", held.recv(100))
            self.assertEqual(server.login().value("SELECT 'in'"), "in")


class Modes(unittest.TestCase):
    def test_a_data_directory_with_the_log_in_it_is_private(self):
        server = Server()
        server.env["KALAMDB_LOGS_DIR"] = server.directory + "/data/logs"
        with server:
            self.assertTrue(os.listdir(server.directory + "/data/logs"))
            self.assertEqual(os.stat(server.directory + "/data").st_mode & 0o077, 0)


class FullDisk(unittest.TestCase):
    """A limit of the size of files stands for the disk: every file that grows fails, reading goes on."""

    def test_refused_writes_do_not_flood_the_log(self):
        with Server() as server:
            root = login_with_table(server)
            log = glob.glob(server.directory + "/logs/server.*")[0]
            # The store's log outgrows the limit; the server's own stays below it.
            root.sql("INSERT INTO n.t (id, v) VALUES (0, $1)", [os.urandom(200000).hex()])
            set_limit(server, "fsize", "100000:unlimited")
            for i in range(1, 101):
                with self.assertRaises(SqlError):
                    root.sql("INSERT INTO n.t (id, v) VALUES (%d, 'refused')" % i)
            set_limit(server, "fsize", "unlimited:unlimited")
            server.stop()
            with open(log) as f:
                self.assertIn(f.read().count("not done"), range(1, 50))

    def test_a_second_backup_on_another_disk_shares_the_files_that_are_intact(self):
        with Server() as server, tempfile.TemporaryDirectory(dir=elsewhere_than(server.directory)) as backup:
            root = login_with_table(server)
            root.sql("INSERT INTO n.t SELECT g, md5(g::text) FROM generate_series(1, 5000) g")

            def largest_file():
                self.assertEqual(ended(root, job_of(root.sql("BACKUP DATABASE TO '%s'" % backup)))["status"], "completed")
                return self.enterContext(open(max(glob.glob(backup + "/copy-*/rocksdb/*.sst"), key=os.path.getsize), "r+b", buffering=0))

            def is_kept(file):
                return os.path.sameopenfile(file.fileno(), largest_file().fileno())

            wait_for(lambda: is_kept(largest_file()), 10)  # a compaction may replace the first one
            damaged = largest_file()
            damaged.write(b"damage")
            self.assertFalse(is_kept(damaged))

    def test_a_restore_that_finds_no_room_leaves_nothing_behind(self):
        with Server() as server, tempfile.TemporaryDirectory(dir=elsewhere_than(server.directory)) as backup:
            root = server.login()
            root.sql("CREATE TABLE papers (id INT PRIMARY KEY, f FILE) WITH (TYPE = 'SHARED')")
            insert(root, "default.papers", 1, bytes(8 << 20))
            self.assertEqual(ended(root, job_of(root.sql("BACKUP DATABASE TO '%s'" % backup)))["status"], "completed")
            set_limit(server, "fsize", "%d:unlimited" % (4 << 20))
            self.assertEqual(ended(root, job_of(root.sql("RESTORE DATABASE FROM '%s'" % backup)))["status"], "failed")
            self.assertFalse(os.path.exists(server.directory + "/data/restore"))

    def test_writes_fail_clearly_and_go_on_by_themselves(self):
        with Server() as server:
            root = login_with_table(server)
            root.sql("INSERT INTO n.t (id, v) VALUES (1, 'before')")
            set_limit(server, "fsize", "1:unlimited")
            codes = []
            for i in range(2, 5):
                with self.assertRaises(SqlError) as failed:
                    root.sql("INSERT INTO n.t (id, v) VALUES (%d, 'lost')" % i)
                codes.append((failed.exception.status, failed.exception.code))
            self.assertEqual(codes[0], (500, "OUTCOME_UNKNOWN"))
            self.assertEqual(codes[1][0], 503)
            self.assertEqual(root.rows("SELECT id FROM n.t WHERE id = 1"), [["1"]])
            status, body = health(server)
            self.assertEqual((status, body["status"]), (503, "unhealthy"))
            self.assertIn("cannot write", body["error"])
            shell = subprocess.run([BINARIES + "/kalam", "-u", "http://127.0.0.1:%d" % server.port, "--token", root.token, "-c", "\\health"],
                                   env={"HOME": server.directory}, capture_output=True, text=True)
            self.assertEqual((shell.returncode, "cannot write" in shell.stderr), (1, True), shell)
            self.assertEqual(server.request("POST", "/v1/api/auth/logout/everywhere", headers={"Authorization": "Bearer " + root.token})[0], 503)

            set_limit(server, "fsize", "unlimited:unlimited")
            # Whoever looks at /health makes the server look at its disk.
            wait_for(lambda: health(server)[0] == 200, 30)
            root.sql("INSERT INTO n.t (id, v) VALUES (5, 'after')")
            self.assertEqual(root.rows("SELECT id FROM n.t ORDER BY id"), [["1"], ["5"]])
            server.kill()
            server.start()
            self.assertEqual(server.login().rows("SELECT id FROM n.t ORDER BY id"), [["1"], ["5"]])


class LostLogs(unittest.TestCase):
    def test_a_missing_log_keeps_the_server_from_starting_until_it_is_accepted(self):
        with Server() as server:
            root = login_with_table(server)
            root.sql("INSERT INTO n.t (id, v) VALUES (1, 'answered')")
            server.kill()
            log = max(glob.glob(server.directory + "/data/rocksdb/*.log"))
            os.rename(log, log + ".away")
            with self.assertRaises(RuntimeError) as refused:
                server.start()
            self.assertIn(os.path.basename(log) + "' is missing", str(refused.exception))
            self.assertIn("--accept-lost-writes", str(refused.exception))
            os.rename(log + ".away", log)
            server.start()
            self.assertEqual(server.login().rows("SELECT v FROM n.t"), [["answered"]])
            token = {"Authorization": "Bearer " + server.login().token}
            server.kill()
            # The option alone ends no login. A lost write may have been a logout.
            server.options = ["--accept-lost-writes"]
            self.assertEqual(server.start().request("POST", "/v1/api/sql", {"sql": "SELECT 1"}, token)[0], 200)
            server.login().sql("INSERT INTO n.t (id, v) VALUES (2, 'lost')")
            server.kill()
            os.remove(max(glob.glob(server.directory + "/data/rocksdb/*.log")))
            self.assertEqual(server.start().request("POST", "/v1/api/sql", {"sql": "SELECT 1"}, token)[0], 401)
            server.options = []
            self.assertEqual(server.stop(), 0)
            server.start()

    def test_a_missing_table_file_is_not_offered_the_option_that_has_just_failed(self):
        with Server() as server:
            login_with_table(server).sql("INSERT INTO n.t (id, v) VALUES (1, 'answered')")
            server.stop()
            server.start()  # either step moves the log into table files
            server.stop()
            os.remove(max(glob.glob(server.directory + "/data/rocksdb/*.sst")))
            server.options = ["--accept-lost-writes"]
            with self.assertRaises(RuntimeError) as refused:
                server.start()
            self.assertIn("Restore a backup", str(refused.exception))
            self.assertNotIn("start once with", str(refused.exception))


if __name__ == "__main__":
    unittest.main()
