"""A storage that refuses writes during a restore or an erasure harms neither the other storages nor backups."""
import glob
import os
import pathlib
import unittest

from kalamdb import PASSWORD, Server
from test_jobs import ended, job, job_of, wait_for


def segments_in(directory):
    return glob.glob(directory + "/**/*.parquet", recursive=True)


class TestRefusingStorages(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.root = self.server.login()
        self.volume, self.backup = self.server.directory + "/volume", self.server.directory + "/backup"
        self.root.sql("""CREATE STORAGE volume TYPE filesystem PATH '%s';
            CREATE TABLE t (id INT PRIMARY KEY, v INT) WITH (TYPE = 'USER', STORAGE_ID = 'volume', USE_USER_STORAGE = TRUE);
            CREATE USER ann WITH PASSWORD '%s' ROLE user""" % (self.volume, PASSWORD))
        self.flush_row(1)

    def complete(self, sql):
        done = ended(self.root, job_of(self.root.sql(sql)))
        self.assertEqual(done["status"], "completed", done)

    def flush_row(self, key):
        self.root.sql("EXECUTE AS USER ann (INSERT INTO t (id) VALUES (%d))" % key)
        self.complete("STORAGE FLUSH TABLE default.t")

    def give_away(self, directory):
        """Marks it as another server's; the function that it returns takes that back."""
        mark = pathlib.Path(directory, ".kalamdb-owner")
        own = mark.read_text()
        mark.write_text("other\n")
        return lambda: mark.write_text(own)

    def restart(self, between=lambda: None):
        self.server.stop()
        between()
        self.root = self.server.start().login()

    def begin_erasure(self):
        """Returns when its job has failed once."""
        erasure = job_of(self.root.sql("DROP USER ann CASCADE"))
        wait_for(lambda: job(self.root, erasure)["status"] in ("retrying", "completed"))
        self.assertEqual(job(self.root, erasure)["status"], "retrying")
        return erasure

    def test_an_unmounted_storage_is_noticed_while_another_waits_for_restored_files(self):
        other = self.server.directory + "/other"
        self.root.sql("""CREATE STORAGE other TYPE filesystem PATH '%s';
            CREATE TABLE o (id INT PRIMARY KEY) WITH (TYPE = 'SHARED', STORAGE_ID = 'other'); INSERT INTO o VALUES (1)""" % other)
        self.complete("STORAGE FLUSH TABLE default.o")
        self.complete("BACKUP DATABASE TO '%s'" % self.backup)
        self.give_away(other)
        self.complete("RESTORE DATABASE FROM '%s'" % self.backup)
        self.restart()
        wait_for(lambda: os.path.exists(self.server.directory + "/data/restored/.returned-volume"))
        self.restart(lambda: (os.rename(self.volume, self.volume + ".away"), os.mkdir(self.volume)))
        self.assertIn("is empty", job(self.root, self.begin_erasure())["message"])

    def test_backups_go_on_while_an_erasure_waits_for_a_storage(self):
        self.root.sql("ALTER USER ann SET STORAGE 'local'")
        self.flush_row(2)
        take_back = self.give_away(self.volume)
        erasure = self.begin_erasure()
        self.complete("BACKUP DATABASE TO '%s'" % self.backup)

        def backs_up_a_late_row():
            """A service may write for the account between two tries of the job. The next try erases the row."""
            insert = {"sql": "EXECUTE AS USER ann (INSERT INTO t (id) VALUES (3))"}
            if self.root.post(insert)[0] != 200:
                return False
            self.complete("BACKUP DATABASE TO '%s'" % self.backup)
            return "Already exists" in str(self.root.post(insert))
        wait_for(backs_up_a_late_row)
        self.restart(take_back)
        self.assertEqual(ended(self.root, erasure)["status"], "completed")
        self.assertEqual(os.listdir(self.volume + "/default/t") if os.path.exists(self.volume + "/default/t") else [], [])

    def test_a_backup_needs_the_files_of_an_account_that_is_only_dropped(self):
        self.root.sql("CREATE USER bob WITH INTERNAL ROLE user; EXECUTE AS USER bob (INSERT INTO t (id) VALUES (1))")
        self.complete("STORAGE FLUSH TABLE default.t")
        self.root.sql("EXECUTE AS USER bob (UPDATE t SET v = 1 WHERE id = 1); DROP USER bob")
        os.remove(*segments_in(self.volume + "/default/t/bob"))
        self.assertIn("is missing", ended(self.root, job_of(self.root.sql("BACKUP DATABASE TO '%s'" % self.backup)))["message"])

    def test_an_erasure_deletes_restored_copies_although_their_storage_refuses(self):
        self.complete("BACKUP DATABASE TO '%s'" % self.backup)
        self.give_away(self.volume)
        self.complete("RESTORE DATABASE FROM '%s'" % self.backup)
        self.restart()
        self.assertNotEqual(segments_in(self.server.directory + "/data/restored"), [])
        self.begin_erasure()
        self.assertEqual(segments_in(self.server.directory + "/data/restored"), [])
