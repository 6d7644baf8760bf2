"""Storages beside `local`: directories and object stores, with a server that checks signatures."""
import concurrent.futures
import glob
import os
import re
import shutil
import tempfile
import unittest

from kalamdb import GENEROUS, PASSWORD, Server
from s3server import S3Server
from test_disk_and_files import set_limit
from test_history import compact, flush
from test_jobs import ended, job_of, wait_for
from uploads import insert


class Storages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.s3 = S3Server().start()
        cls.server = Server(extra=GENEROUS + "[flush]\ncheck_interval_seconds = 1\n").start()
        cls.root = cls.server.login()
        cls.root.sql("CREATE NAMESPACE app")
        cls.bucket(cls.root, "bucket", "history/of this server")

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()
        cls.s3.__exit__()

    @classmethod
    def bucket(cls, root, storage, bucket="history", **more):
        return root.sql("CREATE STORAGE %s TYPE s3 BUCKET '%s' CONFIG '%s'" % (storage, bucket, cls.s3.config(**more)))

    def table(self, name, storage, kind="SHARED", rows=100, more=""):
        self.root.sql("CREATE TABLE app.%s (id INT PRIMARY KEY, v TEXT) WITH (TYPE = '%s', STORAGE_ID = '%s'%s)" % (name, kind, storage, more))
        self.root.sql("INSERT INTO app.%s VALUES " % name + ", ".join("(%d, 'v%d')" % (i, i) for i in range(rows)))

    def test_a_table_in_a_directory(self):
        directory = self.server.directory + "/archive"
        made = self.root.sql("CREATE STORAGE archive TYPE filesystem NAME 'Archive' PATH '%s' SHARED_TABLES_TEMPLATE 'of/{namespace}/{table_name}'" % directory)
        self.assertEqual(made[0]["message"], "Storage 'archive' created successfully")
        self.table("filed", "archive")
        flush(self.root, "app.filed")
        self.assertEqual(len(glob.glob(directory + "/of/app/filed/*/batch-*.parquet")), 1)
        for form in ("SELECT id, v FROM app.filed WHERE id = 7", "SELECT id, v FROM app.filed f WHERE id = (SELECT 7)"):
            self.assertEqual(self.root.rows(form), [[7, "v7"]])
        self.assertIn("1 table(s) still using it", self.root.error("DROP STORAGE archive").message)
        self.root.sql("DROP TABLE app.filed")
        wait_for(lambda: not glob.glob(directory + "/of"))
        wait_for(lambda: "file(s)" not in (self.root.sql("DROP STORAGE IF EXISTS archive") or [{}])[0]["message"])
        self.assertIn("does not exist (skipped)", self.root.sql("DROP STORAGE IF EXISTS archive")[0]["message"])
        self.assertEqual(self.root.rows("SELECT action FROM system.audit_log WHERE target = 'archive' ORDER BY action"),
                         [["CREATE_STORAGE"], ["DROP_STORAGE"]])

    def test_a_new_configuration_keeps_the_region(self):
        self.root.sql("CREATE STORAGE regional TYPE s3 BUCKET 'history/regional' REGION 'us-east-1' CONFIG '%s'" % self.s3.config())
        self.root.sql("ALTER STORAGE regional SET CONFIG '%s'" % self.s3.config())
        self.assertIn("us-east-1", str(self.root.value("SELECT config_json FROM system.storages WHERE storage_id = 'regional'")))
        self.root.sql("DROP STORAGE regional")

    def test_a_table_in_a_bucket(self):
        self.table("remote", "bucket", rows=500)
        flush(self.root, "app.remote")
        self.root.sql("UPDATE app.remote SET v = 'new' WHERE id = 3")
        self.root.sql("DELETE FROM app.remote WHERE id = 4")
        flush(self.root, "app.remote")
        mine = [name for name in self.s3.objects() if "/remote/" in name]
        self.assertEqual([re.sub(r"\d+-\w{12}", "N", name.rsplit("/", 1)[1]) for name in mine], ["batch-N.parquet", "batch-N.parquet", "manifest.json"])
        self.assertTrue(mine[0].startswith("of this server/app/remote/"), mine)
        expected = self.root.rows("SELECT id, v FROM app.remote ORDER BY id")
        self.assertEqual((len(expected), expected[3][1]), (499, "new"))
        # Without the copies on this machine every byte comes from the bucket.
        self.server.stop()
        shutil.rmtree(self.server.directory + "/data/cache")
        self.server.start()
        self.root.connection = None
        self.assertEqual(self.root.rows("SELECT v FROM app.remote WHERE id = 9"), [["v9"]])
        self.assertEqual(self.root.rows("SELECT id, v FROM app.remote ORDER BY id"), expected)
        self.assertIn("2 segments became 1", compact(self.root, "app.remote"))
        wait_for(lambda: len([name for name in self.s3.objects() if "/remote/" in name]) == 2)
        self.assertEqual(int(self.root.value("SELECT COUNT(*) FROM app.remote")), 499)
        self.root.sql("DROP TABLE app.remote")
        wait_for(lambda: not [name for name in self.s3.objects() if "/remote/" in name])
        self.assertEqual(glob.glob(self.server.directory + "/data/cache/bucket/app/remote/*/*"), [])

    def test_users_with_a_storage_of_their_own(self):
        directory = self.server.directory + "/of-ann"
        self.root.sql("CREATE STORAGE ann TYPE filesystem PATH '%s'" % directory)
        people = {}
        for name in ("ann", "ben"):
            self.root.sql("CREATE USER '%s' WITH PASSWORD '%s' ROLE user" % (name, PASSWORD))
            people[name] = self.server.login(name)
        self.root.sql("ALTER USER 'ann' SET STORAGE 'ann'")
        self.assertEqual(people["ben"].error("ALTER USER 'ben' SET STORAGE 'ann'").status, 403)
        self.assertIn("Storage 'none' not found", self.root.error("ALTER USER 'ben' SET STORAGE 'none'").message)
        self.table("notes", "bucket", "USER", 1, ", USE_USER_STORAGE = TRUE")
        for name, client in people.items():
            client.sql("INSERT INTO app.notes VALUES (1, 'of %s')" % name)
        flush(self.root, "app.notes")
        for name, client in people.items():
            self.assertEqual(client.rows("SELECT v FROM app.notes"), [["of " + name]])
        self.assertEqual(len(glob.glob(directory + "/app/notes/ann/*/*.parquet")), 1)
        self.assertEqual([name for name in self.s3.objects() if "/ann/" in name], [])
        self.assertEqual(len([name for name in self.s3.objects() if "/notes/ben/" in name]), 2)
        self.assertIn("user(s) still using it", self.root.error("DROP STORAGE ann").message)
        self.root.sql("DROP USER 'ben' CASCADE")
        self.root.sql("DROP USER 'ann' CASCADE")
        wait_for(lambda: not [name for name in self.s3.objects() if "/notes/ben/" in name])
        wait_for(lambda: not glob.glob(directory + "/app"))

    def test_a_storage_is_dropped_when_it_has_no_file_and_gets_none(self):
        with Server() as server:
            root, directory = server.login(), server.directory + "/old"
            root.sql("CREATE STORAGE old TYPE filesystem PATH '%s'" % directory)
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY) WITH (TYPE = 'USER', USE_USER_STORAGE = TRUE)")
            root.sql("CREATE TABLE default.events (n INT) WITH (TYPE = 'STREAM', TTL_SECONDS = 60, STORAGE_ID = 'old'); CREATE SEQUENCE default.s")
            for name in ("moved", "gone"):
                root.sql("CREATE USER %s WITH PASSWORD '%s' ROLE user; ALTER USER %s SET STORAGE 'old'" % (name, PASSWORD, name))
            for key in (1, 2):
                root.sql("EXECUTE AS USER 'moved' (INSERT INTO t VALUES (%d))" % key)
                flush(root, "default.t")
            root.sql("ALTER USER moved SET STORAGE 'local'; DROP USER gone")
            self.assertIn("1 dropped user(s)", root.error("DROP STORAGE old").message)
            ended(root, job_of(root.sql("DROP USER gone CASCADE")))
            reader = root.post({"sql": "BEGIN; SELECT id FROM default.t", "transaction": "begin"})[1]["transaction"]
            compact(root, "default.t")
            self.assertIn("old file(s)", root.error("DROP STORAGE old").message)
            root.post({"sql": "ROLLBACK", "transaction": reader})
            wait_for(lambda: not glob.glob(directory + "/default/**/*.*", recursive=True))  # the manifest too
            wait_for(lambda: root.post({"sql": "DROP STORAGE old"})[0] == 200)
            status, body = root.post({"sql": "BEGIN; DROP SEQUENCE default.s; COMMIT", "transaction": "begin"})
            self.assertEqual(status, 200, body)

    def test_a_compaction_moves_a_single_segment_out_of_a_former_storage(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE STORAGE old TYPE filesystem PATH '%s/old'; ALTER USER root SET STORAGE 'old'" % server.directory)
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY) WITH (TYPE = 'USER', USE_USER_STORAGE = TRUE); INSERT INTO t VALUES (1)")
            flush(root, "default.t")
            root.sql("ALTER USER root SET STORAGE 'local'")
            compact(root, "default.t")
            wait_for(lambda: root.post({"sql": "DROP STORAGE old"})[0] == 200)
            self.assertEqual(root.rows("SELECT id FROM t"), [[1]])

    def test_a_part_that_returns_to_its_storage_keeps_its_manifest(self):
        with Server() as server:
            root, directory = server.login(), server.directory + "/old"
            root.sql("CREATE STORAGE old TYPE filesystem PATH '%s'; ALTER USER root SET STORAGE 'old'" % directory)
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY) WITH (TYPE = 'USER', USE_USER_STORAGE = TRUE)")
            for key in (1, 2):
                root.sql("INSERT INTO t VALUES (%d)" % key)
                flush(root, "default.t")
            reader = root.post({"sql": "BEGIN; SELECT id FROM default.t", "transaction": "begin"})[1]["transaction"]
            root.sql("ALTER USER root SET STORAGE 'local'")
            compact(root, "default.t")
            root.sql("ALTER USER root SET STORAGE 'old'; INSERT INTO t VALUES (3)")
            flush(root, "default.t")
            root.post({"sql": "ROLLBACK", "transaction": reader})
            wait_for(lambda: len(glob.glob(directory + "/**/*.parquet", recursive=True)) == 1)
            self.assertEqual(len(glob.glob(directory + "/**/manifest.json", recursive=True)), 1)

    def test_an_outage_stops_nobody_else_and_ends_by_itself(self):
        self.bucket(self.root, "shaky", "history/shaky")
        self.table("away", "shaky", rows=50, more=", FLUSH_POLICY = 'rows:50'")
        wait_for(lambda: [name for name in self.s3.objects() if "shaky/app/away/" in name])
        wait_for(lambda: "away" in [row[0] for row in self.root.rows("SELECT table_name FROM system.manifest")])
        self.table("near", "local", rows=50)
        self.root.sql("CREATE TABLE app.diaries (id INT PRIMARY KEY) WITH (TYPE = 'USER', STORAGE_ID = 'shaky')")
        self.root.sql("EXECUTE AS USER 'cleo' (INSERT INTO app.diaries VALUES (1))")
        flush(self.root, "app.diaries")
        shutil.rmtree(self.server.directory + "/data/cache/shaky")
        self.server.stop()
        self.server.start()
        self.root.connection = None
        self.s3.stop()
        try:
            self.root.sql("INSERT INTO app.away VALUES (1000, 'hot')")
            self.assertEqual(self.root.rows("SELECT v FROM app.away WHERE id = 1000"), [["hot"]])
            for form in ("SELECT v FROM app.away WHERE id = 1", "SELECT COUNT(*) FROM app.away"):
                self.assertIn("127.0.0.1", self.root.error(form).message)
            job = ended(self.root, job_of(self.root.sql("STORAGE FLUSH TABLE app.away")))
            self.assertEqual(job["status"], "failed")
            self.assertIn("Flush of app:away is not complete", job["message"])
            flush(self.root, "app.near")
            check = self.root.dicts("STORAGE CHECK shaky")[0]
            self.assertEqual((check["status"], check["writable"]), ("unreachable", False))
            self.assertIn("PUT failed", check["error"])
            self.assertIn("Storage connectivity check failed", self.root.error("ALTER STORAGE shaky SET NAME 'x'").message)
            self.root.sql("CREATE USER 'cleo' WITH PASSWORD '%s' ROLE user" % PASSWORD)
            self.root.sql("EXECUTE AS USER 'cleo' (INSERT INTO app.diaries VALUES (2))")
            erasure = job_of(self.root.sql("DROP USER 'cleo' CASCADE"))
            wait_for(lambda: self.root.value("SELECT status FROM system.jobs WHERE job_id = '%s'" % erasure) == "retrying")
        finally:
            self.s3.start()
        self.assertEqual(ended(self.root, erasure)["status"], "completed")
        self.assertEqual(int(self.root.value("SELECT COUNT(*) FROM app.away")), 51)
        self.assertIn("(1 rows, 1 files)", flush(self.root, "app.away"))
        self.assertEqual(self.root.dicts("STORAGE CHECK shaky")[0]["status"], "healthy")

    def test_a_copy_that_is_missing_in_the_cache_is_fetched_again(self):
        self.table("uncached", "bucket")
        flush(self.root, "app.uncached")
        for _ in range(2):
            self.assertEqual(self.root.value("SELECT count(v) FROM app.uncached GROUP BY id / 1000"), "100")
            shutil.rmtree(self.server.directory + "/data/cache")

    def test_files_count_as_deleted_only_when_the_store_says_so(self):
        endless = "<ListBucketResult><NextContinuationToken>more</NextContinuationToken></ListBucketResult>"
        answers = [(404, "<html>no route</html>"), (404, "<Error><Code>NoSuchBucket</Code></Error>"), (200, "\n<html>maintenance</html>"), (200, endless),
                   (200, "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>"),
                   (200, "<ListBucketResult><Contents><Key>of this server/.kalamdb-owner</Key></Contents></ListBucketResult>"),
                   (404, "<Error><Code>NoSuchKey</Code></Error>")]
        # The last fault hits only the DELETE of the segment.
        for n, (path, *answer) in enumerate([("/doomed", *answer) for answer in answers] + [(".parquet", 200, "")]):
            with self.subTest(answer):
                name = "doomed%d" % n
                self.table(name, "bucket")
                flush(self.root, "app." + name)
                with self.s3.fault(path, *answer):
                    job = job_of(self.root.sql("DROP TABLE app." + name))
                    status = "SELECT status FROM system.jobs WHERE job_id = '%s'" % job
                    wait_for(lambda: self.root.value(status) in ("retrying", "failed", "completed"))
                    self.assertNotIn(self.root.value(status), ("failed", "completed"))
                self.assertEqual(ended(self.root, job)["status"], "completed")
                self.assertEqual([path for path in self.s3.objects() if "/%s/" % name in path], [])
        self.assertIn("of this server/.kalamdb-owner", self.s3.objects())

    def test_a_file_that_cannot_be_deleted_keeps_no_other(self):
        self.root.sql("CREATE TABLE app.locked (id INT PRIMARY KEY) WITH (TYPE = 'USER', STORAGE_ID = 'bucket')")
        for user in ("ida", "joe"):
            self.root.sql("EXECUTE AS USER '%s' (INSERT INTO app.locked VALUES (1))" % user)
        flush(self.root, "app.locked")

        def owners():
            return {user for user in ("ida", "joe") for path in self.s3.objects() if "/locked/%s/" % user in path}

        with self.s3.fault("/locked/ida/", 403, "<Error><Code>AccessDenied</Code></Error>"):
            job = job_of(self.root.sql("DROP TABLE app.locked"))
            wait_for(lambda: owners() == {"ida"})
        self.assertEqual((ended(self.root, job)["status"], owners()), ("completed", set()))

    def test_a_file_counts_as_stored_only_when_the_store_says_so_and_no_attempt_has_the_name_of_another(self):
        self.root.sql("CREATE TABLE app.tries (id INT PRIMARY KEY) WITH (TYPE = 'USER', STORAGE_ID = 'bucket')")
        for user in ("ida", "joe"):
            self.root.sql("EXECUTE AS USER '%s' (INSERT INTO app.tries VALUES (1))" % user)

        def files(user):
            return {path for path in self.s3.objects() if "/tries/%s/" % user in path and path.endswith(".parquet")}

        with self.s3.fault("/tries/joe/", 200):
            job = job_of(self.root.sql("STORAGE FLUSH TABLE app.tries"))
            first = wait_for(lambda: files("ida"))
            self.assertEqual(ended(self.root, job)["status"], "failed")
        flush(self.root, "app.tries")
        wait_for(lambda: len(files("ida")) == len(files("joe")) == 1)
        self.assertNotEqual(files("ida"), first)
        shutil.rmtree(self.server.directory + "/data/cache")
        self.assertEqual(self.root.rows("EXECUTE AS USER 'ida' (SELECT id FROM app.tries)"), [[1]])

    def test_a_file_that_the_store_has_refused_does_not_keep_its_storage(self):
        self.bucket(self.root, "refusing", "history/refusing")
        self.table("refused", "refusing")
        with self.s3.fault("/refused/", 400, "<Error><Code>InvalidObjectName</Code></Error>"):
            self.assertEqual(ended(self.root, job_of(self.root.sql("STORAGE FLUSH TABLE app.refused")))["status"], "failed")
            ended(self.root, job_of(self.root.sql("DROP TABLE app.refused")))
            self.root.sql("DROP STORAGE refusing")

    def test_an_owner_whose_name_the_store_refuses_stops_no_other(self):
        self.root.sql("CREATE TABLE app.named (id INT PRIMARY KEY) WITH (TYPE = 'USER', STORAGE_ID = 'bucket')")
        self.root.sql("INSERT INTO app.named VALUES (1); EXECUTE AS USER 'ida' (INSERT INTO app.named VALUES (1)); "
                      "EXECUTE AS USER 'joe' (INSERT INTO app.named VALUES (1))")
        with self.s3.fault("/named/joe/", 400, "<Error><Code>KeyTooLongError</Code></Error>"):
            job = ended(self.root, job_of(self.root.sql("STORAGE FLUSH TABLE app.named")))
        self.assertEqual(job["status"], "failed")
        manifests = [path for path in self.s3.objects() if "/named/" in path and path.endswith("manifest.json")]
        self.assertEqual(sorted(path.split("/")[-3] for path in manifests), ["ida", "root"])

    def test_no_file_is_deleted_while_the_outcome_of_a_commit_may_be_unknown(self):
        with Server() as server:
            root = server.login()
            self.bucket(root, "s", "history/unsure")
            root.sql("CREATE TABLE t (id INT PRIMARY KEY) WITH (TYPE = 'SHARED', STORAGE_ID = 's')")
            for i in range(2):
                root.sql("INSERT INTO t VALUES (%d)" % i)
                flush(root, "default.t")
            reader = root.post({"sql": "BEGIN; SELECT * FROM t", "transaction": "begin"})[1]["transaction"]
            compact(root, "default.t")

            def files():
                return len([path for path in self.s3.objects() if path.startswith("unsure/") and path.endswith(".parquet")])

            set_limit(server, "fsize", "1:unlimited")
            root.error("INSERT INTO t VALUES (5)")
            root.post({"sql": "ROLLBACK", "transaction": reader})
            with self.assertRaises(AssertionError):
                wait_for(lambda: files() < 3, 3)  # the collector looks every second
            set_limit(server, "fsize", "unlimited:unlimited")
            server.kill()
            server.start()
            wait_for(lambda: files() == 1)

    def test_a_store_that_says_nothing_holds_up_neither_other_stores_nor_ddl(self):
        with Server() as server, concurrent.futures.ThreadPoolExecutor() as pool:
            root = server.login()
            for name in ("mute", "healthy", "unused"):
                self.bucket(root, name, "history/%s-%s" % ("hung" if name != "healthy" else "fine", name))
            for name in ("mute", "healthy"):
                root.sql("CREATE TABLE %s (id INT PRIMARY KEY, f FILE) WITH (TYPE = 'SHARED', STORAGE_ID = '%s')" % (name, name))
            with self.s3.fault("/hung-"):
                pool.submit(insert, root.clone(), "default.mute", 1)
                pool.submit(root.clone().sql, "DROP STORAGE unused")
                wait_for(lambda: not root.rows("SELECT 1 FROM system.storages WHERE storage_id = 'unused'"))
                try:
                    pool.submit(insert, root.clone(), "default.healthy", 1).result(timeout=20)
                    pool.submit(root.clone().sql, "CREATE TABLE other (id INT PRIMARY KEY)").result(timeout=20)
                finally:
                    server.kill()

    def test_a_full_disk_keeps_rows_where_they_are(self):
        server = Server()
        small = server.directory + "/small"
        os.mkdir(small)
        # A file system of its own, which others do not see.
        server.under = ["unshare", "--mount", "--map-root-user", "sh", "-c", "mount -t tmpfs -o size=1m tmpfs %s && exec \"$0\" \"$@\"" % small]
        with server:
            inside = "/proc/%d/root%s/" % (server.process.pid, small)
            root = server.login()
            root.sql("CREATE STORAGE small TYPE filesystem PATH '%s/rows'" % small)
            for name, storage in (("crowded", "small"), ("other", "local")):
                root.sql("CREATE TABLE default.%s (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED', STORAGE_ID = '%s')" % (name, storage))
                for first in range(0, 6000, 1000):
                    root.sql("INSERT INTO %s VALUES " % name + ", ".join("(%d, '%s')" % (i, os.urandom(20).hex()) for i in range(first, first + 1000)))
            with open(inside + "filler", "wb") as filler:
                filler.write(bytes(900000))
            expected = root.rows("SELECT id, v FROM crowded ORDER BY id")
            job = ended(root, job_of(root.sql("STORAGE FLUSH TABLE default.crowded")), 120)
            self.assertEqual(job["status"], "failed", job)
            self.assertIn("No space left", job["message"])
            self.assertEqual(root.rows("SELECT id, v FROM crowded ORDER BY id"), expected)
            root.sql("INSERT INTO crowded VALUES (6000, 'more')")
            flush(root, "default.other")
            os.remove(inside + "filler")
            self.assertIn("(6001 rows, 1 files)", flush(root, "default.crowded"))
            self.assertEqual(root.rows("SELECT id, v FROM crowded ORDER BY id"), expected + [[6000, "more"]])

    def with_small_cache(self):
        config = "\nremote_cache_bytes = 20000\n"
        server = Server()
        server.write_config()
        text = open(server.config).read()
        self.assertIn("[storage]", text)
        server.write_config = lambda: open(server.config, "w").write(text.replace("[storage]", "[storage]" + config))
        return server

    def test_no_file_is_written_that_the_cache_cannot_hold(self):
        with self.with_small_cache() as server:
            root = server.login()
            self.bucket(root, "tight", "history/tight")
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED', STORAGE_ID = 'tight')")
            rows = []

            def add(count, size=100):
                new = [[len(rows) + i, os.urandom(size).hex()] for i in range(count)]
                root.sql("INSERT INTO t VALUES " + ", ".join("(%d, '%s')" % tuple(row) for row in new))
                rows.extend(new)

            def check():
                server.stop()
                shutil.rmtree(server.directory + "/data/cache")
                server.start()
                self.assertEqual(root.rows("SELECT id, v FROM t ORDER BY id"), rows)

            for _ in range(10):
                add(30)
                flush(root, "default.t")
            self.assertIn("segments became", compact(root, "default.t"))
            check()
            add(300)
            flush(root, "default.t")
            check()
            add(1, size=30000)
            self.assertIn("remote_cache_bytes", ended(root, job_of(root.sql("STORAGE FLUSH TABLE default.t")))["message"])
            check()

    def test_a_failed_flush_counts_parts_and_not_their_files(self):
        self.bucket(self.root, "counted", "history/counted")
        self.table("counted", "counted", rows=1)
        self.root.sql("INSERT INTO app.counted (id) SELECT g FROM generate_series(1, 131072) g(g)")  # for a second file
        with self.s3.fault("/app/counted/", 400, "<Error><Code>InvalidObjectName</Code></Error>"):
            job = ended(self.root, job_of(self.root.sql("STORAGE FLUSH TABLE app.counted")))
        self.assertIn(" 1 parts failed", job["message"])
        self.root.sql("DROP TABLE app.counted")

    def test_what_a_cache_cannot_hold_is_refused(self):
        with self.with_small_cache() as server:
            root = server.login()
            self.bucket(root, "small", "history/small")
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED', STORAGE_ID = 'small')")
            for first in range(0, 1000, 250):
                root.sql("INSERT INTO t VALUES " + ", ".join("(%d, '%s')" % (i, os.urandom(16).hex()) for i in range(first, first + 250)))
                flush(root, "default.t")
            for key in range(0, 1000, 50):  # one file after the other
                self.assertEqual(len(root.rows("SELECT v FROM t WHERE id = %d" % key)), 1)
            files = [os.path.getsize(path) for path in glob.glob(server.directory + "/data/cache/small/default/t/*/*.parquet")]
            self.assertLessEqual(sum(files), 20000)
            self.assertEqual(root.value("SELECT COUNT(DISTINCT v) FROM t"), "1000")  # the row engine reads them in turn
            self.assertIn("remote_cache_bytes", root.error("SELECT v, COUNT(*) FROM t GROUP BY v").message)

    def test_a_backup_brings_back_what_was_in_other_storages(self):
        directory = tempfile.mkdtemp(prefix="kalamdb-archive-")
        self.addCleanup(shutil.rmtree, directory, True)
        with Server() as server:
            root = server.login()
            self.bucket(root, "away", "history/backed")
            root.sql("CREATE STORAGE filed TYPE filesystem PATH '%s'" % directory)
            for name, storage in (("a", "away"), ("b", "filed"), ("c", "local")):
                root.sql("CREATE TABLE default.%s (id INT PRIMARY KEY) WITH (TYPE = 'SHARED', STORAGE_ID = '%s')" % (name, storage))
                root.sql("INSERT INTO default.%s VALUES (1), (2), (3)" % name)
                flush(root, "default." + name)
            ended(root, job_of(root.sql("BACKUP DATABASE TO '%s/backup'" % server.directory)))
            for name in "abc":
                root.sql("DROP TABLE default." + name)
            wait_for(lambda: not glob.glob(directory + "/default/*"))
            wait_for(lambda: not [name for name in self.s3.objects() if "backed/default" in name])
            job = job_of(root.sql("RESTORE DATABASE FROM '%s/backup'" % server.directory))
            self.assertEqual(ended(root, job)["status"], "completed")
            for _ in range(2):  # the second start finds everything in its storage
                server.stop()
                server.start()
                root.log_in_again()
                for name in "abc":
                    self.assertEqual(root.rows("SELECT id FROM default.%s ORDER BY id" % name), [[1], [2], [3]])
                    self.assertEqual(root.rows("SELECT id FROM default.%s WHERE id = 2" % name), [[2]])
                wait_for(lambda: [name for name in self.s3.objects() if "backed/default" in name])
                wait_for(lambda: not os.path.exists(server.directory + "/data/restored") or os.path.exists(server.directory + "/data/restored/.returned"))
            self.assertFalse(os.path.exists(server.directory + "/data/restored"))

    def listed(self, part):
        """The files that the bucket's manifest names, of the one part whose path holds this text."""
        manifest, = [name for name in self.s3.objects() if part in name and name.endswith("/manifest.json")]
        return re.findall(r'"path":"([^"]*)"', self.s3.read(manifest).decode())  # no JSON while the store writes it

    def test_a_manifest_that_the_store_has_refused_is_written_later(self):
        with Server() as server:
            root = server.login()
            self.bucket(root, "away", "history/listed")
            root.sql("CREATE USER TABLE t (id INT PRIMARY KEY) WITH (STORAGE_ID = 'away'); INSERT INTO t VALUES (1)")
            flush(root, "default.t")
            root.sql("INSERT INTO t VALUES (2)")
            with self.s3.fault("manifest.json", 500):
                self.assertEqual(ended(root, job_of(root.sql("STORAGE FLUSH TABLE default.t")))["status"], "failed")
                server.stop()
            self.assertEqual(len(self.listed("listed/")), 1)
            server.start()
            wait_for(lambda: len(self.listed("listed/")) == 2)

    def test_a_restore_brings_back_the_manifests_of_its_segments(self):
        with Server() as server:
            root = server.login()
            self.bucket(root, "away", "history/rewound")
            for storage in ("away", "local"):
                root.sql("CREATE TABLE in_%s (id INT PRIMARY KEY) WITH (STORAGE_ID = '%s'); INSERT INTO in_%s VALUES (1)" % ((storage,) * 3))
                flush(root, "default.in_" + storage)
            before = self.listed("rewound/")
            ended(root, job_of(root.sql("BACKUP DATABASE TO '%s/backup'" % server.directory)))
            root.sql("INSERT INTO in_away VALUES (2)")
            flush(root, "default.in_away")
            self.assertNotEqual(self.listed("rewound/"), before)
            self.assertEqual(ended(root, job_of(root.sql("RESTORE DATABASE FROM '%s/backup'" % server.directory)))["status"], "completed")
            server.stop()
            server.start()
            wait_for(lambda: self.listed("rewound/") == before)
            wait_for(lambda: glob.glob(server.directory + "/data/storage/default/in_local/*/manifest.json"))

    def test_no_wrong_answer_for_the_mark_gives_another_server_the_bucket(self):
        self.bucket(self.root, "taken", "history/taken")
        mark = self.s3.read("taken/.kalamdb-owner")
        statement = "CREATE STORAGE theirs TYPE s3 BUCKET 'history/taken' CONFIG '%s'" % self.s3.config()
        with Server() as other:
            for answer, words in (((200, ""), "answered 200"), ((404, "<Error><Code>NoSuchKey</Code></Error>"), "does not deliver it")):
                with self.s3.fault("taken/.kalamdb-owner", *answer, method="GET"):
                    self.assertIn(words, other.login().error(statement).message)
        self.assertEqual(self.s3.read("taken/.kalamdb-owner"), mark)
        self.root.sql("DROP STORAGE taken")

    def test_a_store_without_conditional_writes_gets_a_mark(self):
        with self.s3.fault("plain/.kalamdb-owner", 501, header="if-none-match"):
            self.bucket(self.root, "plain", "history/plain")
        self.assertIn("plain/.kalamdb-owner", self.s3.objects())
        self.root.sql("DROP STORAGE plain")

    def test_what_is_no_storage_is_refused(self):
        s3 = self.s3.config()
        user = "nobody"
        self.root.sql("CREATE USER '%s' WITH PASSWORD '%s' ROLE user" % (user, PASSWORD))
        self.assertEqual(self.server.login(user).error("CREATE STORAGE x TYPE filesystem PATH '/tmp/x'").status, 403)
        for statement, words in (
                ("CREATE STORAGE x TYPE floppy PATH 'a'", "Invalid storage type 'floppy'. Must be 'filesystem', 's3', 'gcs', or 'azure'"),
                ("CREATE STORAGE x TYPE filesystem", "needs PATH"),
                ("CREATE STORAGE IF NOT EXISTS x TYPE filesystem PATH 'a'", "IF NOT EXISTS is not supported"),
                ("CREATE STORAGE local TYPE filesystem PATH '/tmp/kalamdb-x'", "Storage 'local' already exists"),
                ("CREATE STORAGE x TYPE filesystem PATH '%s/data/rocksdb'" % self.server.directory, "must not contain each other"),
                ("CREATE STORAGE x TYPE filesystem PATH '/proc/x'", "Storage health check failed"),
                ("CREATE STORAGE x TYPE filesystem PATH '/tmp/kalamdb-x' USER_TABLES_TEMPLATE '{namespace}'", "User table template: {userId} is required"),
                ("CREATE STORAGE x TYPE filesystem PATH '/tmp/kalamdb-x' SHARED_TABLES_TEMPLATE '{tableName}/{namespace}'", "{namespace} must appear before {tableName}"),
                ("CREATE STORAGE x TYPE s3 BUCKET 'b' CONFIG 'x'", "Invalid CONFIG JSON"),
                ("CREATE STORAGE x TYPE s3 BUCKET 'b' CREDENTIALS '[]'", "Credentials must be a JSON object"),
                ("CREATE STORAGE x TYPE s3 BUCKET 'b'", "access_key_id and secret_access_key are needed"),
                ("CREATE STORAGE x TYPE s3 BUCKET 'b' CONFIG '%s'" % s3.replace('"allow_http": true', '"allow_http": false'), "must begin with https://"),
                ("CREATE STORAGE x TYPE s3 BUCKET 'nosuchbucket' CONFIG '%s'" % s3, "NoSuchBucket"),
                ("CREATE STORAGE x TYPE s3 BUCKET 'history' CONFIG '%s'" % s3.replace('"secret_access_key": "S3RVER"', '"secret_access_key": "no"'),
                 "SignatureDoesNotMatch"),
                ("CREATE STORAGE x TYPE azure BASE_DIRECTORY 'az://c'", "storages of the type 'azure' are not supported"),
                ("DROP STORAGE local", "cannot be dropped"), ("DROP STORAGE x", "Storage 'x' not found"), ("STORAGE CHECK x", "Storage 'x' not found"),
                ("ALTER STORAGE bucket", "Expected: SET"), ("ALTER STORAGE x SET NAME 'y'", "Storage 'x' not found")):
            self.assertIn(words, self.root.error(statement).message, statement)

    def test_a_storage_belongs_to_one_server(self):
        self.bucket(self.root, "mine", "history/mine")
        with Server() as other:
            root = other.login()
            statement = "CREATE STORAGE theirs TYPE s3 BUCKET 'history/mine' CONFIG '%s'" % self.s3.config()
            self.assertIn("belongs to another server", root.error(statement).message)
            self.root.sql("DROP STORAGE mine")
            root.sql(statement)
        self.root.sql("CREATE USER 'maker' WITH PASSWORD '%s' ROLE user" % PASSWORD)
        refused = self.server.login("maker").error("CREATE TABLE app.mine (id INT PRIMARY KEY) WITH (TYPE = 'USER', STORAGE_ID = 'bucket')")
        self.assertEqual(refused.status, 403)

    def test_storages_are_shown_without_their_secrets(self):
        self.root.sql("ALTER STORAGE bucket SET DESCRIPTION 'Rows of old' SET CREDENTIALS '{\"secret_access_key\": \"S3RVER\"}'")
        self.root.sql("CREATE USER 'reader' WITH PASSWORD '%s' ROLE user" % PASSWORD)
        mine = {row["storage_id"]: row for row in self.server.login("reader").dicts("SHOW STORAGES")}["bucket"]
        self.assertEqual((mine["description"], mine["credentials"], mine["config_json"], mine["base_directory"]), ("Rows of old", "***", "***", "***"))
        check = self.root.dicts("STORAGE CHECK local EXTENDED")[0]
        self.assertEqual((check["status"], check["error"]), ("healthy", None))
        self.assertGreater(int(check["total_bytes"]), int(check["used_bytes"]))


if __name__ == "__main__":
    unittest.main()
