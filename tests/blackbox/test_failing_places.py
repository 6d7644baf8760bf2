"""A storage, a directory or a file that fails keeps nothing else from being deleted or merged, and no job hides it."""
import contextlib
import glob
import os
import pathlib
import unittest

import test_vectors
from kalamdb import Server
from test_history import flush
from test_jobs import ended, job, job_of, wait_for
from test_leftover_files import accounts
from uploads import insert

# Root ignores the modes of files, unless it gives that right up.
OBEYS_MODES = ("setpriv", "--bounding-set=-dac_override,-dac_read_search") if os.geteuid() == 0 else ()


@contextlib.contextmanager
def unmounted(directory):
    os.rename(directory, directory + ".away")
    os.mkdir(directory)
    yield
    os.rmdir(directory)
    os.rename(directory + ".away", directory)


class FailingPlaces(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server(under=OBEYS_MODES))
        self.root = self.server.login()
        self.ann, = accounts(self.server, self.root, "ann")
        self.far = self.server.directory + "/far"
        self.root.sql("CREATE NAMESPACE app; CREATE STORAGE far TYPE filesystem PATH '%s'" % self.far)

    def files(self, pattern):
        return sorted(filter(os.path.isfile, glob.glob(self.server.directory + "/" + pattern, recursive=True)))

    def upload_to_both_storages(self):
        for table, storage in (("app.far", "far"), ("app.near", "local")):
            self.root.sql("CREATE TABLE %s (id INT PRIMARY KEY, f FILE) WITH (TYPE = 'USER', STORAGE_ID = '%s')" % (table, storage))
            insert(self.ann, table, 1)
        flush(self.root, "app.near")

    def failing_erasure(self):
        erasure = job_of(self.root.sql("DROP USER ann CASCADE"))
        wait_for(lambda: job(self.root, erasure)["status"] not in ("queued", "running"))
        self.assertEqual(job(self.root, erasure)["status"], "retrying")
        return erasure

    def test_a_dropped_namespace_loses_its_files_in_the_storages_that_work(self):
        self.upload_to_both_storages()
        with unmounted(self.far):
            self.root.sql("DROP NAMESPACE app CASCADE")
            wait_for(lambda: not self.files("data/storage/**/*"))

    def test_an_erasure_goes_on_once_a_foreign_mark_is_gone(self):
        self.upload_to_both_storages()
        mark = pathlib.Path(self.far, ".kalamdb-owner")
        own = mark.read_text()
        mark.write_text("other\n")
        erasure = self.failing_erasure()
        mark.write_text(own)
        self.assertEqual(ended(self.root, erasure)["status"], "completed")
        self.assertEqual(self.files("far/**/*"), [])

    def test_an_erasure_does_not_end_before_the_file_of_a_vector_index_is_gone(self):
        table = test_vectors.Table(self.root, "'USER'")
        table.insert(self.ann, 1200)
        table.both(self.ann)
        test_vectors.settle(self.root)
        directory = os.path.dirname(test_vectors.files(self.server)[0])
        os.chmod(directory, 0o500)
        erasure = self.failing_erasure()
        os.chmod(directory, 0o700)
        self.assertEqual(ended(self.root, erasure)["status"], "completed")
        self.assertEqual(test_vectors.files(self.server), [])

    def test_owners_with_missing_files_do_not_keep_others_from_their_merge(self):
        self.root.sql("CREATE TABLE app.t (id INT PRIMARY KEY) WITH (TYPE = 'USER')")
        owners = [self.ann, *accounts(self.server, self.root, "bob", "cid", "zed")]
        for key in range(2):
            for owner in owners:
                owner.sql("INSERT INTO app.t VALUES (%d)" % key)
            flush(self.root, "app.t")
        for name in ("ann", "bob", "cid"):
            os.remove(self.files("data/storage/**/%s/**/*.parquet" % name)[0])
        self.root.sql("STORAGE COMPACT TABLE app.t")
        wait_for(lambda: len(self.files("data/storage/**/zed/**/*.parquet")) == 1)


if __name__ == "__main__":
    unittest.main()
