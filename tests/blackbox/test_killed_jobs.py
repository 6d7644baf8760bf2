"""A job whose kill was accepted has changed nothing that matters, and a job that waits does not stand for another."""
import contextlib
import glob
import os
import shutil
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor

from kalamdb import GENEROUS, PASSWORD, Server
from test_jobs import ended, job, job_of, wait_for

ONE_AT_A_TIME = GENEROUS + "[jobs]\nmax_concurrent = 1\n"


def kills(root, job_id):
    return root.post({"sql": "KILL JOB '%s'" % job_id})[0] == 200


class KilledJobs(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server(ONE_AT_A_TIME))
        self.root = self.server.login()
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY, v INT) WITH (TYPE = 'USER'); INSERT INTO t VALUES (1, 1)")

    def begin(self, sql):
        return job_of(self.root.sql(sql))

    def complete(self, sql):
        self.assertEqual(ended(self.root, self.begin(sql))["status"], "completed")

    def kill_late(self, sql, last_file):
        """Kills the job as soon as it has written that file. Returns whether the kill was accepted, once the job's thread has ended."""
        job_id = self.begin(sql)
        while not any(os.path.exists(last_file) for _ in range(300)) and not job(self.root, job_id)["finished_at"]:
            pass
        killed = kills(self.root, job_id)
        self.complete("STORAGE COMPACT TABLE default.t")  # it waits for the only worker
        return killed

    @contextlib.contextmanager
    def worker_taken(self):
        """By a backup whose lock file is a pipe that nobody has opened."""
        lock = self.server.directory + "/held/BACKUP.lock"
        os.mkdir(os.path.dirname(lock))
        os.mkfifo(lock)
        backup = self.begin("BACKUP DATABASE TO '%s'" % os.path.dirname(lock))
        wait_for(lambda: job(self.root, backup)["status"] == "running")
        yield
        reader = os.open(lock, os.O_RDONLY | os.O_NONBLOCK)
        ended(self.root, backup)
        os.close(reader)

    def test_a_cancelled_backup_keeps_the_former_copy(self):
        place = self.server.directory + "/backup"
        for _ in range(5):
            self.complete("BACKUP DATABASE TO '%s'" % place)
            former = glob.glob(place + "/copy-*")
            killed = self.kill_late("BACKUP DATABASE TO '%s'" % place, place + "/BACKUP.new")
            self.assertEqual(glob.glob(place + "/copy-*") == former, killed)
            self.assertFalse(os.path.exists(place + "/BACKUP.new"))

    def test_a_cancelled_export_keeps_the_former_archive(self):
        place = self.server.directory + "/data/exports/root/"
        archives = lambda: [(path, os.stat(path).st_ino) for path in glob.glob(place + "*.zip")]
        for _ in range(15):
            self.complete("EXPORT USER DATA")
            former = archives()
            killed = self.kill_late("EXPORT USER DATA", place + "rows.part")
            self.assertEqual(archives() == former, killed)

    def test_a_start_removes_what_an_interrupted_restore_has_left(self):
        self.complete("BACKUP DATABASE TO '%s/backup'" % self.server.directory)
        self.complete("RESTORE DATABASE FROM '%s/backup'" % self.server.directory)
        self.root.sql("INSERT INTO t VALUES (2, 2)")
        self.server.kill()
        os.remove(self.server.directory + "/data/restore/COMPLETE")
        self.assertEqual(self.server.start().login().rows("SELECT id FROM t ORDER BY id"), [[1], [2]])
        self.assertFalse(os.path.exists(self.server.directory + "/data/restore"))
        self.server.kill()
        os.rename(self.server.directory + "/backup", self.server.directory + "/data/restore")
        self.server.start()
        self.assertTrue(os.path.exists(self.server.directory + "/data/restore/BACKUP"), "an operator's files stay")

    def test_a_restore_deletes_no_files_of_an_operator(self):
        backup, staged = self.server.directory + "/backup", self.server.directory + "/data/restore"
        self.complete("BACKUP DATABASE TO '%s'" % backup)
        shutil.copytree(backup, staged)
        for source, reason in ((staged, "that the server itself changes"), (backup, "other files are there")):
            self.assertIn(reason, ended(self.root, self.begin("RESTORE DATABASE FROM '%s'" % source))["message"])
            self.assertEqual(subprocess.run(["diff", "-r", backup, staged]).returncode, 0)

    def test_a_second_vector_index_waits_for_the_first_and_takes_its_place(self):
        self.root.sql("ALTER TABLE t ADD COLUMN e EMBEDDING(2)")
        create = "ALTER TABLE t CREATE VECTOR INDEX e USING L2"
        with ThreadPoolExecutor() as pool:
            with self.worker_taken():
                first = pool.submit(self.root.clone().error, create)
                build = wait_for(lambda: self.root.rows("SELECT job_id FROM system.jobs WHERE job_type = 'index'"))[0][0]
                second = pool.submit(self.root.clone().sql, create)
                self.assertRaises(TimeoutError, second.result, 0.3)
                self.assertTrue(kills(self.root, build))
                self.assertIn("was killed", first.result().message)
            second.result()
        self.assertEqual(self.root.value("SELECT COUNT(*) FROM system.jobs WHERE job_type = 'index' AND status = 'completed'"), "1")

    def test_a_crash_does_not_let_an_erasure_be_killed_halfway(self):
        rows = 40000
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user; CREATE UNIQUE INDEX ON t (v);"
                      "CREATE TABLE ahead (id INT PRIMARY KEY) WITH (FLUSH_POLICY = 'rows:1000')" % PASSWORD)
        for first in range(0, rows, 5000):
            self.root.sql("EXECUTE AS USER 'ann' (INSERT INTO t SELECT i, i FROM generate_series(%d, %d) g(i))" % (first, first + 4999))
        self.complete("STORAGE FLUSH TABLE default.t")
        self.root.sql("INSERT INTO ahead SELECT * FROM generate_series(1, 100000)")  # the next start flushes it first
        count = lambda root: int(root.value("EXECUTE AS USER 'ann' (SELECT count(*) FROM t)"))
        erasure = self.begin("DROP USER ann CASCADE")
        while count(self.root) == rows:
            pass
        self.server.kill()
        root = self.server.start().login()
        kills(root, erasure)
        ended(root, erasure)
        self.assertEqual(count(root), 0)

    def test_a_waiting_flush_does_not_stand_for_the_next_table_of_that_name(self):
        with self.worker_taken():
            first = self.begin("STORAGE FLUSH TABLE default.t")
            self.root.sql("ALTER TABLE t RENAME TO old; CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1), (2)")
            second = self.begin("STORAGE FLUSH TABLE default.t")
        self.assertIn("default:old successfully (1 rows", ended(self.root, first)["message"])
        self.assertIn("default:t successfully (2 rows", ended(self.root, second)["message"])


if __name__ == "__main__":
    unittest.main()
