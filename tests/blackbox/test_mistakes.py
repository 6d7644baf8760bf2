"""An operator's mistake, or the loss of some files, destroys nothing that was still there."""
import fcntl
import glob
import os
import pathlib
import shutil
import tempfile
import unittest

from clusters import log_of
from kalamdb import PASSWORD, Server, SqlError
from test_history import flip_a_bit, flush
from test_jobs import ended, job_of, wait_for
from uploads import insert


def files_of(directory):
    return {path: os.path.getsize(path) for path in glob.glob(directory + "/**", recursive=True) if os.path.isfile(path)}


def run_job(root, statement):
    return ended(root, job_of(root.sql(statement)))


class MistakeTest(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.data = self.server.directory + "/data"
        self.elsewhere = self.enterContext(tempfile.TemporaryDirectory())
        self.root = self.server.login()
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)")
        flush(self.root, "default.t")

    def restart(self):
        self.server.stop()
        self.root = self.server.start().login()

    def ids(self, table="t"):
        return [row[0] for row in self.root.rows("SELECT id FROM %s ORDER BY id" % table)]


class TestStore(MistakeTest):
    def test_a_start_without_a_part_of_the_store_is_refused_and_changes_nothing(self):
        self.restart()  # the store has table files now
        self.server.stop()
        for part in ("/rocksdb/CURRENT", "/rocksdb"):
            shutil.move(self.data + part, self.elsewhere + "/part")
            os.makedirs(self.data + "/rocksdb/lost+found")  # a new disk has that
            before = files_of(self.data)
            for _ in range(2):
                self.assertRaisesRegex(RuntimeError, "CURRENT is missing", self.server.start)
            self.assertEqual(files_of(self.data), before)
            os.removedirs(self.data + "/rocksdb/lost+found")
            shutil.move(self.elsewhere + "/part", self.data + part)
        self.root = self.server.start().login()
        self.assertEqual(self.ids(), [1])

    def test_an_empty_ledger_is_damage(self):
        self.server.stop()
        os.truncate(self.data + "/rocksdb/WAL_LEDGER", 0)
        self.assertRaisesRegex(RuntimeError, "WAL_LEDGER' is damaged", self.server.start)

    def test_a_secret_of_zeros_is_damage(self):
        pathlib.Path(self.data, "OWNER").write_bytes(bytes(64) + b"\n")
        self.assertIn("OWNER is damaged", run_job(self.root, "BACKUP DATABASE TO '%s'" % self.elsewhere)["message"])

    def test_a_manifest_that_has_lost_its_end_deletes_no_table_file(self):
        self.root.sql("INSERT INTO t VALUES (2)")
        self.restart()
        self.server.stop()
        manifest = pathlib.Path(self.data, "rocksdb", pathlib.Path(self.data, "rocksdb", "CURRENT").read_text().strip())
        good, tables = manifest.read_bytes(), glob.glob(self.data + "/rocksdb/*.sst")
        second = 7 + int.from_bytes(good[4:6], "little")
        too_long = good[:second + 5] + bytes([good[second + 5] ^ 0x20]) + good[second + 6:]
        for bad in (too_long, good[:-3], good[:second]):
            manifest.write_bytes(bad)
            self.assertRaisesRegex(RuntimeError, "manifest .* is damaged or cut", self.server.start)
            self.assertEqual(glob.glob(self.data + "/rocksdb/*.sst"), tables)
        manifest.write_bytes(good + b"the half of a record that was never synced")
        self.root = self.server.start().login()
        self.assertEqual(self.ids(), [1, 2])

    def test_an_unmounted_local_storage_gets_no_files_and_stops_the_start(self):
        shutil.move(self.data + "/storage", self.elsewhere + "/storage")
        os.mkdir(self.data + "/storage")
        self.root.sql("INSERT INTO t VALUES (2)")
        job = job_of(self.root.sql("STORAGE FLUSH TABLE default.t"))
        wait_for(lambda: "mount it again" in (self.root.value("SELECT message FROM system.jobs WHERE job_id = $1", [job]) or ""))
        self.server.stop()
        self.assertRaisesRegex(RuntimeError, "missing or empty", self.server.start)
        os.rmdir(self.data + "/storage")
        shutil.move(self.elsewhere + "/storage", self.data + "/storage")
        self.root = self.server.start().login()
        self.assertEqual(self.ids(), [1, 2])


class TestStorages(MistakeTest):
    def setUp(self):
        super().setUp()
        self.root.sql("CREATE STORAGE far TYPE filesystem PATH '%s'" % self.elsewhere)
        self.root.sql("CREATE TABLE u (id INT PRIMARY KEY) WITH (STORAGE_ID = 'far'); INSERT INTO u VALUES (1)")
        flush(self.root, "default.u")

    def test_a_restored_file_that_is_damaged_does_not_replace_the_good_one(self):
        backup = self.enterContext(tempfile.TemporaryDirectory())
        for statement in ("BACKUP DATABASE TO '%s'", "RESTORE DATABASE FROM '%s'"):
            run_job(self.root, statement % backup)
        (staged,) = map(pathlib.Path, glob.glob(self.data + "/restore/restored/**/*.parquet", recursive=True))
        good = staged.read_bytes()
        staged.unlink()  # it is a link to the storage's file
        staged.write_bytes(good)
        flip_a_bit(staged)
        self.restart()
        wait_for(lambda: os.path.exists(self.data + "/restored/.returned"))
        self.assertEqual(self.ids("u"), [1])
        self.assertIn("parquet is damaged and is left out", log_of(self.server))

    def test_a_server_that_does_not_own_a_directory_changes_no_file_there(self):
        self.server.stop()
        other = Server()
        self.addCleanup(other.__exit__)
        shutil.copytree(self.data, other.directory + "/data", symlinks=True, ignore=shutil.ignore_patterns("OWNER"))
        self.root = self.server.start().login()
        self.root.sql("INSERT INTO u VALUES (2)")
        flush(self.root, "default.u")
        before, copy = files_of(self.elsewhere), other.start().login()
        copy.sql("INSERT INTO u VALUES (3)")
        self.assertIn("belongs to another server", run_job(copy, "STORAGE FLUSH TABLE default.u")["message"])
        self.assertEqual(files_of(self.elsewhere), before)
        self.assertEqual(self.ids("u"), [1, 2])

    def test_a_running_server_notices_that_another_has_taken_its_directory(self):
        with open(self.elsewhere + "/.kalamdb-owner", "w") as mark:
            mark.write("0" * 64)
        self.root.sql("INSERT INTO u VALUES (2)")
        self.assertIn("belongs to another server", run_job(self.root, "STORAGE FLUSH TABLE default.u")["message"])

    def test_nothing_is_written_to_a_directory_that_is_not_mounted(self):
        aside = self.server.directory + "/aside"
        shutil.move(self.elsewhere, aside)
        os.mkdir(self.elsewhere)
        self.root.sql("INSERT INTO u VALUES (2)")
        self.assertIn("mount it again", str(self.root.rows("STORAGE CHECK " + self.root.value("SELECT storage_id FROM system.storages WHERE storage_id <> 'local'"))))
        self.assertIn("mount it again", run_job(self.root, "STORAGE FLUSH TABLE default.u")["message"])
        os.rmdir(self.elsewhere)  # it is still empty
        shutil.move(aside, self.elsewhere)
        flush(self.root, "default.u")
        self.assertEqual(self.ids("u"), [1, 2])

    def test_nor_to_one_that_holds_only_uploaded_files(self):
        disk = self.server.directory + "/disk"
        self.root.sql("CREATE STORAGE pictures TYPE filesystem PATH '%s'" % disk)
        self.root.sql("CREATE TABLE p (id INT PRIMARY KEY, f FILE) WITH (STORAGE_ID = 'pictures')")
        insert(self.root, "default.p", 1)
        shutil.move(disk, disk + ".aside")
        os.mkdir(disk)
        self.assertRaisesRegex(SqlError, "mount it again", insert, self.root, "default.p", 2)
        self.assertEqual(os.listdir(disk), [])

    def test_the_local_storage_of_another_server_is_refused(self):
        with Server() as other:
            refused = other.login().error("CREATE STORAGE x TYPE filesystem PATH '%s/storage'" % self.data)
        self.assertIn("data directory of another server", refused.message)


class TestBackups(MistakeTest):
    def backup(self, directory=None, root=None):
        return run_job(root or self.root, "BACKUP DATABASE TO '%s'" % (directory or self.elsewhere))

    def restore(self):
        return run_job(self.root, "RESTORE DATABASE FROM '%s'" % self.elsewhere)

    def test_a_backup_whose_mark_cannot_be_read_is_not_replaced(self):
        self.backup()
        before = files_of(self.elsewhere + "/copy-1")
        os.remove(self.elsewhere + "/BACKUP")
        os.symlink("BACKUP", self.elsewhere + "/BACKUP")
        self.assertEqual(self.backup()["status"], "failed")
        self.assertEqual(files_of(self.elsewhere + "/copy-1"), before)

    def test_no_server_starts_on_a_backup(self):
        self.backup()
        before = files_of(self.elsewhere)
        shutil.copytree(self.elsewhere + "/copy-1", self.server.directory + "/copied")
        for directory in (self.elsewhere, self.elsewhere + "/copy-1", self.server.directory + "/copied"):
            mistaken = Server(env={"KALAMDB_DATA_DIR": directory})
            self.addCleanup(mistaken.__exit__)
            self.assertRaisesRegex(RuntimeError, "is a backup, not a data directory", mistaken.start)
        self.assertEqual(files_of(self.elsewhere), before)

    def test_a_backup_of_a_later_format_replaces_nothing(self):
        later = "kalamdb-data\nformat 9\nuser_shards 8\nhash fnv1a64\n"
        self.backup()
        self.restore()
        self.server.stop()
        pathlib.Path(self.data + "/restore/FORMAT").write_text(later)
        self.assertRaisesRegex(RuntimeError, "staged restore is refused", self.server.start)
        shutil.rmtree(self.data + "/restore")
        self.root = self.server.start().login()
        self.assertEqual(self.ids(), [1])
        pathlib.Path(self.elsewhere + "/copy-1/FORMAT").write_text(later)
        self.make_backup_older()
        self.assertIn("unknown format", self.restore()["message"])

    def test_a_staged_restore_without_its_store_moves_nothing(self):
        self.backup()
        self.restore()
        self.server.stop()
        shutil.rmtree(self.data + "/restore/rocksdb")
        self.assertRaisesRegex(RuntimeError, "staged restore is incomplete", self.server.start)
        shutil.rmtree(self.data + "/restore")
        self.root = self.server.start().login()
        self.assertEqual(self.ids(), [1])

    def test_a_backup_that_lacks_any_file_is_not_restored(self):
        self.backup()
        for path in files_of(self.elsewhere + "/copy-1"):
            os.rename(path, self.server.directory + "/aside")
            self.assertIn("the backup is damaged", self.restore()["message"], path)
            os.rename(self.server.directory + "/aside", path)
        self.assertEqual(self.restore()["status"], "completed")

    def test_a_backup_in_which_any_file_has_changed_is_not_restored(self):
        self.backup()
        for path in filter(os.path.getsize, files_of(self.elsewhere + "/copy-1")):
            with open(path, "rb") as f:
                content = f.read()
            os.rename(path, self.server.directory + "/aside")  # it may be a link to a file of the server
            with open(path, "wb") as f:
                f.write(content[:-1] + bytes([content[-1] ^ 1]))
            self.assertIn("the backup is damaged", self.restore()["message"], path)
            os.rename(self.server.directory + "/aside", path)
        self.assertEqual(self.restore()["status"], "completed")

    def make_backup_older(self):
        """Leaves it as earlier versions wrote it: without checksums and PART_OF_BACKUP."""
        mark = pathlib.Path(self.elsewhere + "/BACKUP")
        mark.write_text(mark.read_text().split("checksums\n")[0].replace('0 "PART_OF_BACKUP"\n', ""))
        os.remove(self.elsewhere + "/copy-1/PART_OF_BACKUP")

    def assert_cuts_are_noticed(self, fewest_lines):
        mark = pathlib.Path(self.elsewhere + "/BACKUP")
        lines = mark.read_text().splitlines(keepends=True)
        for kept in range(fewest_lines, len(lines)):
            mark.write_text("".join(lines[:kept]))
            self.assertIn("the backup is damaged", self.restore()["message"], kept)
        mark.write_text("".join(lines))
        self.assertEqual(self.restore()["status"], "completed")

    def test_a_list_of_files_that_is_cut_short_is_noticed(self):
        self.backup()
        self.assert_cuts_are_noticed(fewest_lines=2)

    def test_an_older_backup_needs_no_checksums_but_all_its_files(self):
        self.backup()
        self.make_backup_older()
        self.assert_cuts_are_noticed(fewest_lines=3)

    def test_no_token_from_before_a_restore_opens_an_account(self):
        self.backup()
        create = "CREATE USER newcomer WITH PASSWORD '%s' ROLE user" % PASSWORD
        self.root.sql(create)
        former = self.server.login("newcomer")
        self.restore()
        for first in (True, False):
            self.server.stop()
            self.server.start()
            if first:
                self.server.login().sql(create)
            self.assertEqual([client.error("SELECT 1").status for client in (former, self.root)], [401, 401])
            self.server.login("newcomer").sql("SELECT 1")

    def test_a_store_with_a_damaged_file_makes_no_backup(self):
        self.root.sql("INSERT INTO t SELECT * FROM generate_series(2, 5000)")
        self.backup(self.server.directory + "/first")  # it writes the rows to a file

        def is_refused():
            try:
                with open(max(glob.glob(self.data + "/rocksdb/*.sst"), key=os.path.getsize), "r+b") as f:
                    f.seek(100)
                    f.write(b"damaged!")
            except FileNotFoundError:
                return False
            job = self.backup()
            if job["status"] != "completed":
                self.assertIn("checksum mismatch", job["message"])
                return True
            for path in glob.glob(self.elsewhere + "/copy-*/rocksdb/*.sst"):
                self.assertNotIn(b"damaged!", pathlib.Path(path).read_bytes())
            return False

        wait_for(is_refused)  # a compaction may have read the file already, and replaces it

    def test_a_damaged_manifest_or_format_file_does_not_spoil_the_backup(self):
        pathlib.Path(self.data + "/FORMAT").write_text("damaged")
        self.assertEqual(self.backup()["status"], "completed")
        (copy,) = glob.glob(self.elsewhere + "/copy-*")
        self.assertTrue(pathlib.Path(copy + "/FORMAT").read_text().startswith("kalamdb-data"))
        (manifest,) = glob.glob(self.data + "/rocksdb/MANIFEST-*")
        flip_a_bit(manifest)
        self.assertRegex(self.backup()["message"], "MANIFEST.* is damaged")
        self.assertEqual(glob.glob(self.elsewhere + "/copy-*"), [copy])

    def test_a_second_restore_keeps_what_the_first_has_replaced(self):
        self.backup()
        self.root.sql("INSERT INTO t VALUES (2)")
        for _ in range(2):
            self.restore()
            self.restart()
        self.server.stop()
        for part in ("/rocksdb", "/storage"):
            shutil.rmtree(self.data + part)
            os.rename(self.data + "/before-restore-2" + part, self.data + part)
        self.root = self.server.start().login()
        self.assertEqual(self.ids(), [1, 2])

    def test_an_erasure_leaves_no_directory_of_exports_with_the_name(self):
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user; CREATE USER TABLE notes (id INT PRIMARY KEY)" % PASSWORD)
        ann = self.server.login("ann")
        ann.sql("INSERT INTO notes VALUES (1)")
        ended(self.root, job_of(ann.sql("EXPORT USER DATA")))
        self.assertEqual(len(os.listdir(self.server.directory + "/data/exports")), 1)
        ended(self.root, job_of(self.root.sql("DROP USER ann CASCADE")))
        self.assertEqual(os.listdir(self.server.directory + "/data/exports"), [])

    def test_an_export_does_not_outlive_its_account_by_a_restore(self):
        self.backup()
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user; CREATE USER TABLE notes (id INT PRIMARY KEY)" % PASSWORD)
        ann = self.server.login("ann")
        ann.sql("INSERT INTO notes VALUES (1)")
        ended(self.root, job_of(ann.sql("EXPORT USER DATA")))
        url = ann.dicts("SHOW EXPORT")[0]["download_url"]
        self.restore()
        self.restart()
        self.assertEqual(self.root.get(url)[0], 404)

    def test_a_backup_replaces_only_an_earlier_one_of_this_server(self):
        self.backup()
        before = files_of(self.elsewhere)
        with Server() as other:
            self.assertIn("backup of another server", self.backup(root=other.login())["message"])
        for name in ("/copy-of-mine", "/copy-20240131"):
            os.mkdir(self.elsewhere + name)
            self.assertIn("holds other files", self.backup()["message"])
            os.rmdir(self.elsewhere + name)
        self.assertEqual(files_of(self.elsewhere), before)

    def test_two_servers_do_not_write_one_backup_at_once(self):
        self.backup()
        with open(self.elsewhere + "/BACKUP.lock") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.assertIn("another server is writing", self.backup()["message"])
        self.assertEqual(self.backup()["status"], "completed")

    def test_a_backup_spares_another_whose_directory_is_named_like_a_copy(self):
        inner = ended(self.root, job_of(self.root.sql("BACKUP DATABASE TO '%s/copy-1'" % self.elsewhere)))
        self.assertEqual(inner["status"], "completed")
        self.assertIn("holds other files", self.backup()["message"])

    def test_a_backup_does_not_go_into_the_copy_of_another(self):
        self.backup()
        self.assertIn("within another backup", self.backup(self.elsewhere + "/copy-1/inner")["message"])

    def test_a_backup_that_fails_keeps_a_copy_whose_mark_is_lost(self):
        self.backup()
        os.remove(self.elsewhere + "/BACKUP")
        os.remove(glob.glob(self.data + "/storage/**/*.parquet", recursive=True)[0])
        before = files_of(self.elsewhere)
        self.assertEqual(self.backup()["status"], "failed")
        self.assertEqual(files_of(self.elsewhere), before)

    def test_a_backup_does_not_go_where_the_server_cleans_up(self):
        self.assertIn("the server itself changes", self.backup(self.data + "/tmp/backup")["message"])
        self.assertEqual(self.backup(self.data + "/backups")["status"], "completed")

    def test_a_backup_at_the_top_of_a_disk_is_for_its_owner_only(self):
        os.mkdir(self.elsewhere + "/lost+found")
        self.assertEqual(self.backup(self.elsewhere)["status"], "completed")
        self.assertEqual(os.stat(self.elsewhere + "/copy-1").st_mode & 0o777, 0o700)

    def test_nor_does_a_backup_or_a_storage_go_there_by_a_symbolic_link(self):
        os.rmdir(self.data + "/tmp")
        os.symlink(self.elsewhere, self.data + "/tmp")
        for path in (self.data + "/tmp/x", self.elsewhere + "/x"):
            self.assertIn("the server itself changes", self.backup(path)["message"])
            with self.assertRaisesRegex(SqlError, "must not contain each other"):
                self.root.sql("CREATE STORAGE x TYPE filesystem PATH '%s'" % path)

    def test_no_name_of_a_storage_makes_a_restore_forget_its_files(self):
        with self.assertRaises(SqlError):
            self.root.sql("CREATE STORAGE \".returned\" TYPE filesystem PATH '%s/x'" % self.elsewhere)
        self.root.sql("CREATE STORAGE \"RETURNED\" TYPE filesystem PATH '%s/x'" % self.elsewhere)
        self.root.sql("CREATE TABLE u (id INT PRIMARY KEY) WITH (TYPE = 'SHARED', STORAGE_ID = 'RETURNED'); INSERT INTO u VALUES (2)")
        flush(self.root, "default.u")
        self.backup(self.elsewhere + "/backup")
        run_job(self.root, "RESTORE DATABASE FROM '%s/backup'" % self.elsewhere)
        shutil.rmtree(self.elsewhere + "/x")
        self.restart()
        self.assertEqual(self.ids("u"), [2])


if __name__ == "__main__":
    unittest.main()
