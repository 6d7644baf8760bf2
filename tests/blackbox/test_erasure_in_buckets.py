"""An erasure is complete only when no file of the account is left, also after faults of an object store."""
import glob
import subprocess
import os
import time
import unittest

from kalamdb import GENEROUS, PASSWORD, Server
from s3server import S3Server
from test_history import compact, flush
from test_jobs import ended, job, job_of, wait_for
from uploads import insert


class ErasureInBuckets(unittest.TestCase):
    def setUp(self):
        self.s3 = self.enterContext(S3Server())
        self.server = self.enterContext(Server(extra=GENEROUS))
        self.root = self.server.login()
        self.root.sql("CREATE STORAGE b TYPE s3 BUCKET 'history' CONFIG '%s'" % self.s3.config(session_token="the-token"))
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user" % PASSWORD)
        self.ann = self.server.login("ann")

    def local_files(self):
        return [path for folder in ("cache", "storage") for path in glob.glob("%s/data/%s/**/ann" % (self.server.directory, folder), recursive=True)]

    def objects(self):
        return [name for name in self.s3.objects() if "/ann/" in name]

    def erase_until_it_waits(self):
        erasure = job_of(self.root.sql("DROP USER ann CASCADE"))
        wait_for(lambda: job(self.root, erasure)["status"] in ("retrying", "completed"))
        self.assertEqual(job(self.root, erasure)["status"], "retrying")
        return erasure

    def test_the_rows_leave_the_disk_while_a_storage_refuses(self):
        self.root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER', STORAGE_ID = 'b')")
        self.ann.sql("INSERT INTO t VALUES (1, 'flushed')")
        flush(self.root, "default.t")
        self.ann.sql("INSERT INTO t VALUES (2, $1)", ["only-ann-wrote-this"])
        search = ["grep", "-rl", "only-ann-wrote-this", self.server.directory + "/data"]
        self.assertTrue(subprocess.run(search, capture_output=True).stdout)
        with self.s3.fault("/ann/", 403, "<Error><Code>AccessDenied</Code></Error>", method="DELETE"):
            erasure = self.erase_until_it_waits()
            self.assertEqual(subprocess.run(search, capture_output=True).stdout, b"")
        self.assertEqual(ended(self.root, erasure)["status"], "completed")

    def test_it_waits_for_files_that_a_merge_has_left_in_a_former_storage(self):
        self.root.sql("CREATE TABLE default.t (id INT PRIMARY KEY) WITH (TYPE = 'USER', USE_USER_STORAGE = TRUE); ALTER USER ann SET STORAGE 'b'")
        for key in (1, 2):
            self.ann.sql("INSERT INTO t VALUES (%d)" % key)
            flush(self.root, "default.t")
        self.root.sql("ALTER USER ann SET STORAGE 'local'")
        with self.s3.fault("/ann/", 403, "<Error><Code>AccessDenied</Code><Message>not with the-token</Message></Error>", method="DELETE"):
            compact(self.root, "default.t")
            ended(self.root, job_of(self.root.sql("DROP TABLE default.t")))
            erasure = self.erase_until_it_waits()
            self.assertEqual(len(self.objects()), 3)
            told = str(job(self.root, erasure))
            self.assertIn("AccessDenied: not with", told)
            self.assertNotIn("the-token", told)
        self.assertEqual(ended(self.root, erasure)["status"], "completed")
        self.assertEqual((self.objects(), self.local_files()), ([], []))

    def test_a_directory_may_hold_more_objects_than_one_list_names(self):
        self.root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, f FILE) WITH (TYPE = 'USER', STORAGE_ID = 'b')")
        insert(self.ann, "default.t", 1)
        upload = os.path.join(self.s3.directory, "history", self.objects()[0])
        for part in glob.glob(glob.escape(upload) + "._S3rver_*"):
            for copy in range(1100):
                os.link(part, part.replace("._S3rver_", "-%d._S3rver_" % copy))
        self.assertEqual(ended(self.root, job_of(self.root.sql("DROP USER ann CASCADE")))["status"], "completed")
        self.assertEqual(self.objects(), [])

    def test_a_failing_bucket_keeps_no_other_file(self):
        self.root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, f FILE) WITH (TYPE = 'USER', STORAGE_ID = 'b'); CREATE USER TABLE default.near (id INT PRIMARY KEY)")
        insert(self.ann, "default.t", 1)
        self.ann.sql("INSERT INTO near VALUES (1)")
        flush(self.root, "default.near")
        self.root.sql("CREATE TABLE default.moved (id INT PRIMARY KEY) WITH (TYPE = 'USER', USE_USER_STORAGE = TRUE)")
        for key, storage in enumerate(("b", "local")):
            self.root.sql("ALTER USER ann SET STORAGE '%s'" % storage)
            self.ann.sql("INSERT INTO moved VALUES (%d)" % key)
            flush(self.root, "default.moved")
        self.assertNotEqual(self.local_files(), [])
        with self.s3.fault("history", 503):
            erasure = self.erase_until_it_waits()
            self.assertEqual(self.local_files(), [])
        self.assertEqual((ended(self.root, erasure)["status"], self.objects()), ("completed", []))

    def test_a_file_that_a_killed_flush_was_writing_goes(self):
        self.root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER', STORAGE_ID = 'b')")
        for first in range(0, 3000, 100):
            self.ann.sql("INSERT INTO t VALUES " + ", ".join("(%d, '%s')" % (first + i, os.urandom(2000).hex()) for i in range(100)))
        with self.s3.fault("/ann/", 403, method="PUT"):
            flushing = job_of(self.root.sql("STORAGE FLUSH TABLE default.t"))
            deadline = time.monotonic() + 30
            while not any(glob.glob(folder + "/*/*batch-*") for folder in self.local_files()):
                self.assertLess(time.monotonic(), deadline)
            self.server.kill()
            self.server.start()
            root = self.server.login()
            self.assertEqual(ended(root, flushing)["status"], "failed")
        self.assertEqual(ended(root, job_of(root.sql("DROP USER ann CASCADE")))["status"], "completed")
        self.assertEqual((self.objects(), self.local_files()), ([], []))


if __name__ == "__main__":
    unittest.main()
