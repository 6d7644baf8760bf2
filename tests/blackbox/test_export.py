"""EXPORT USER DATA: an account takes its rows along."""
import glob
import io
import os
import unittest
import urllib.parse
import zipfile

from kalamdb import PASSWORD, Server
from parquet import read_parquet
from test_history import flush
from test_jobs import ended, job_of, wait_for


class Export(unittest.TestCase):
    def setUp(self):
        self.server = Server().start()
        self.addCleanup(self.server.__exit__)
        self.root = self.server.login()
        self.root.sql("CREATE NAMESPACE app")

    def person(self, name, role="user"):
        self.root.sql("CREATE USER '%s' WITH PASSWORD '%s' ROLE %s" % (name, PASSWORD, role))
        return self.server.login(name)

    def archive(self, client, url):
        status, headers, body = client.get(url)
        self.assertEqual(status, 200, body)
        self.assertEqual(headers["content-type"], "application/zip")
        return zipfile.ZipFile(io.BytesIO(body))

    def test_a_part_of_an_archive_is_not_offered(self):
        """A node has such a part if its leader was lost during the copy."""
        self.root.sql("CREATE USER TABLE app.t (id INT PRIMARY KEY); INSERT INTO app.t VALUES (1)")
        ended(self.root, job_of(self.root.sql("EXPORT USER DATA")))
        url = self.root.dicts("SHOW EXPORT")[0]["download_url"]
        [path] = glob.glob(self.server.directory + "/data/exports/root/*.zip")
        for size in (os.path.getsize(path) - 1, 100, 0):
            os.truncate(path, size)
            self.assertEqual((self.root.dicts("SHOW EXPORT")[0]["download_url"], self.root.get(url)[0]), ("", 404))

    def test_the_rows_of_one_account_come_along(self):
        ann, ben = self.person("ann b&c"), self.person("ben")
        self.root.sql("CREATE TABLE app.notes (id INT PRIMARY KEY, text TEXT) WITH (TYPE = 'USER')")
        self.root.sql("CREATE TABLE app.empty (id INT PRIMARY KEY) WITH (TYPE = 'USER')")
        self.root.sql("CREATE TABLE app.shared (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        for client, whose in ((ann, "ann"), (ben, "ben")):
            client.sql("INSERT INTO app.notes VALUES " + ", ".join("(%d, '%s %d')" % (i, whose, i) for i in range(100)))
        flush(self.root, "app.notes")  # some rows are in segments, some in the store, some in neither any more
        ann.sql("DELETE FROM app.notes WHERE id = 3")
        ann.sql("UPDATE app.notes SET text = 'new' WHERE id = 4")
        ann.sql("INSERT INTO app.notes VALUES (100, 'late')")
        expected = ann.rows("SELECT id, text FROM app.notes ORDER BY id")
        job = job_of(ann.sql("EXPORT USER DATA"))
        self.assertEqual(ended(self.root, job)["status"], "completed")
        shown = ann.dicts("SHOW EXPORT")
        self.assertEqual([(row["job_id"], row["status"]) for row in shown], [(job, "completed")])
        self.assertIn("Exported 1 Parquet files", shown[0]["message"])
        url = shown[0]["download_url"]
        archive = self.archive(ann, url)
        self.assertIsNone(archive.testzip())
        self.assertEqual(archive.namelist(), ["app/notes/notes.parquet"])
        table = read_parquet(io.BytesIO(archive.read("app/notes/notes.parquet")))
        self.assertEqual(sorted([a, b] for a, b in zip(table["id"], table["text"])), expected)

        _, headers, whole = ann.get(url)
        for version, answer in ((headers["etag"], (206, whole[100:])), ('"other"', (200, whole))):
            rest = self.server.request("GET", url, headers={"Authorization": "Bearer " + ann.token, "Range": "bytes=100-", "If-Range": version})
            self.assertEqual(rest[::2], answer)

        self.assertEqual(ben.dicts("SHOW EXPORT"), [])
        self.assertEqual(ben.get(url)[0], 403)
        self.assertEqual(self.root.get(url)[0], 200)
        self.assertEqual(ann.get(url[:-1] + "x")[0], 404)
        self.assertEqual(ann.get(url.rsplit("/", 1)[0] + "/..%2F..%2Frocksdb")[0], 400)
        self.assertEqual(ann.get("/v1/exports/" + urllib.parse.quote("ann b&c"))[0], 400)

        self.root.sql("DROP USER 'ann b&c' CASCADE")
        wait_for(lambda: self.root.get(url)[0] == 404)

    def test_an_administrator_gets_only_the_archives_of_those_it_may_act_as(self):
        boss, ann = self.person("boss", "dba"), self.person("ann")
        self.root.sql("CREATE USER TABLE app.notes (id INT PRIMARY KEY)")
        for owner, status in ((ann, 200), (self.root, 403)):
            owner.sql("INSERT INTO app.notes VALUES (1)")
            ended(self.root, job_of(owner.sql("EXPORT USER DATA")))
            self.assertEqual(boss.get(owner.dicts("SHOW EXPORT")[0]["download_url"])[0], status)
        wait_for(lambda: len(self.root.rows("SELECT 1 FROM system.audit_log WHERE action LIKE 'EXECUTE_AS_USER%' AND ip_address = '127.0.0.1'")) == 2)

    def test_downloads_for_another_account_count_as_statements(self):
        with Server("[rate_limit]\nmax_queries_per_sec = 5\n") as server:
            root = server.login()
            own, other = ({root.get("/v1/exports/%s/none" % user)[0] for _ in range(40)} for user in ("root", "ann"))
            self.assertEqual((429 in own, 429 in other), (False, True))

    def test_an_archive_stays_until_the_next_one_is_complete(self):
        ann = self.person("ann")
        self.root.sql("CREATE TABLE app.notes (id INT PRIMARY KEY) WITH (TYPE = 'USER')")
        ann.sql("INSERT INTO app.notes VALUES (1)")
        flush(self.root, "app.notes")
        ended(self.root, job_of(ann.sql("EXPORT USER DATA")))
        first = ann.dicts("SHOW EXPORT")[0]["download_url"]
        [segment] = glob.glob(self.server.directory + "/**/*.parquet", recursive=True)
        os.rename(segment, segment + ".away")
        job = job_of(ann.sql("EXPORT USER DATA"))
        wait_for(lambda: self.root.value("SELECT status FROM system.jobs WHERE job_id = '%s'" % job) in ("failed", "retrying"))
        self.assertEqual(self.archive(ann, first).namelist(), ["app/notes/notes.parquet"])
        os.rename(segment + ".away", segment)
        ended(self.root, job)
        self.assertEqual(ended(self.root, job_of(ann.sql("EXPORT USER DATA")))["status"], "completed")
        self.assertEqual(len(glob.glob(self.server.directory + "/**/exports/*/*", recursive=True)), 1)

    def test_a_table_that_is_replaced_meanwhile_is_not_left_out(self):
        self.root.sql("CREATE USER TABLE app.a_long (id INT PRIMARY KEY, v TEXT); CREATE USER TABLE app.notes (id INT PRIMARY KEY)")
        self.root.sql("INSERT INTO app.a_long SELECT i, md5(i::text) FROM generate_series(1, 50000) s(i); INSERT INTO app.notes VALUES (1)")
        job = job_of(self.root.sql("EXPORT USER DATA"))
        wait_for(lambda: glob.glob(self.server.directory + "/**/exports/*/*", recursive=True))
        self.root.sql("CREATE USER TABLE app.moved (id INT PRIMARY KEY); INSERT INTO app.moved SELECT id FROM app.notes; DROP TABLE app.notes")
        self.assertEqual(ended(self.root, job)["status"], "completed")
        names = self.archive(self.root, self.root.dicts("SHOW EXPORT")[0]["download_url"]).namelist()
        self.assertTrue({"app/notes/notes.parquet", "app/moved/moved.parquet"} & set(names), names)

    def test_a_column_that_is_replaced_meanwhile_keeps_its_values(self):
        self.root.sql("CREATE USER TABLE app.a_long (id INT PRIMARY KEY, v TEXT); CREATE USER TABLE app.notes (id INT PRIMARY KEY, a TEXT)")
        self.root.sql("INSERT INTO app.a_long SELECT i, md5(i::text) FROM generate_series(1, 50000) s(i); INSERT INTO app.notes VALUES (1, 'precious')")
        job = job_of(self.root.sql("EXPORT USER DATA"))
        wait_for(lambda: glob.glob(self.server.directory + "/**/exports/*/*", recursive=True))
        self.root.sql("ALTER TABLE app.notes ADD b TEXT; UPDATE app.notes SET b = a WHERE id = 1;"
                      "ALTER TABLE app.notes RENAME a TO old, RENAME b TO a, DROP old")
        self.assertEqual(ended(self.root, job)["status"], "completed")
        archive = self.archive(self.root, self.root.dicts("SHOW EXPORT")[0]["download_url"])
        self.assertIn(b"precious", archive.read("app/notes/notes.parquet"))

    def test_a_table_in_which_the_account_has_no_rows_is_not_written(self):
        with Server(extra="[datafusion]\nmemory_limit = 3000000\n") as server:
            root = server.login()
            root.sql("CREATE USER TABLE notes (id INT PRIMARY KEY); INSERT INTO notes VALUES (1); CREATE USER TABLE wide (id INT PRIMARY KEY, %s)"
                     % ", ".join("c%d TEXT" % i for i in range(500)))
            self.assertEqual(ended(root, job_of(root.sql("EXPORT USER DATA")))["status"], "completed")
            root.sql("INSERT INTO wide (id) VALUES (1)")
            self.assertEqual(ended(root, job_of(root.sql("EXPORT USER DATA")))["status"], "failed")

    def test_who_has_no_rows_gets_no_archive(self):
        ben = self.person("ben")
        self.root.sql("CREATE TABLE app.notes (id INT PRIMARY KEY) WITH (TYPE = 'USER')")
        ended(self.root, job_of(ben.sql("EXPORT USER DATA")))
        shown = ben.dicts("SHOW EXPORT")[0]
        self.assertEqual((shown["status"], shown["download_url"]), ("completed", ""))
        self.assertIn("No data found", shown["message"])
        self.assertIn("Unexpected tokens after EXPORT USER DATA", ben.error("EXPORT USER DATA now").message)


if __name__ == "__main__":
    unittest.main()
