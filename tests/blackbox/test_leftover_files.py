"""Files of segments belong to one owner and one server, and none outlives its rows: not after a crash, nor after a killed job."""
import glob
import os
import pathlib
import shutil
import unittest

from clusters import Cluster, health, until
from kalamdb import GENEROUS, PASSWORD, Server, SqlError
from parquet import read_parquet
from pgwire import PgServer
from test_history import compact, flush, segments
from test_jobs import ended, job_of, wait_for
from uploads import insert


def accounts(server, root, *names):
    for name in names:
        root.sql("CREATE USER %s WITH PASSWORD '%s' ROLE user" % (name, PASSWORD))
    return [server.login(name) for name in names]


def add_owners(root):
    """Each has a row in default.t. A flush writes the files of all of them before it names any."""
    for i in range(100):
        root.sql("CREATE USER u%d WITH PASSWORD '%s' ROLE user; EXECUTE AS USER 'u%d' (INSERT INTO t VALUES (1))" % (i, PASSWORD, i))


def owners(server):
    return sorted(path.split("/")[-3] for path in segments(server))


def current_segments(server):
    """Without those that wait to be deleted."""
    return [path for path in segments(server) if os.path.basename(path) in pathlib.Path(path).with_name("manifest.json").read_text()]


class Leftovers(unittest.TestCase):
    def erase(self, root, name):
        self.assertEqual(ended(root, job_of(root.sql("DROP USER %s CASCADE" % name)))["status"], "completed")

    def test_files_of_a_flush_that_crashed_are_deleted(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE USER TABLE default.t (id INT PRIMARY KEY)")
            add_owners(root)
            root.sql("STORAGE FLUSH TABLE default.t")
            wait_for(lambda: len(segments(server)) >= 2)
            root.sql("DROP TABLE default.t")
            server.kill()
            server.start()
            wait_for(lambda: not segments(server) and not os.path.exists(server.directory + "/data/storage/default/t/u0"))

    def test_files_of_a_killed_clean_up_go_with_an_erasure_and_at_the_next_start(self):
        with PgServer() as server:
            root = server.login()
            root.sql("CREATE USER TABLE default.t (id INT PRIMARY KEY); CREATE USER TABLE default.kept (id INT PRIMARY KEY)")
            for account in accounts(server, root, "ann", "bob"):
                account.sql("INSERT INTO t VALUES (1)")
            root.sql("INSERT INTO kept VALUES (1)")
            flush(root, "default.t")
            flush(root, "default.kept")
            with server.pg() as reader:
                reader.execute("BEGIN")
                reader.execute('SELECT * FROM "default".t')
                root.sql("KILL JOB '%s'" % job_of(root.sql("DROP TABLE default.t")))
            self.erase(root, "ann")
            self.assertEqual(owners(server), ["bob", "root"])
            server.stop()
            server.start()
            wait_for(lambda: owners(server) == ["root"])
            self.assertEqual(server.login().rows("SELECT id FROM kept"), [[1]])

    def test_a_compaction_removes_a_dropped_column_and_the_rest_of_an_interrupted_flush(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE SHARED TABLE default.t (id INT PRIMARY KEY, secret TEXT); INSERT INTO t VALUES (1, 'x')")
            flush(root, "default.t")
            root.sql("ALTER TABLE default.t DROP COLUMN secret")
            self.assertIn("1 segments became 1", compact(root, "default.t"))
            wait_for(lambda: len(segments(server)) == 1)
            self.assertNotIn("secret", read_parquet(segments(server)[0]))
            self.assertIn("nothing to merge", compact(root, "default.t"))

            root.sql("CREATE SHARED TABLE default.u (id INT PRIMARY KEY)")
            for first in range(0, 100_000, 10_000):
                root.sql("INSERT INTO u SELECT * FROM generate_series(%d, %d)" % (first + 1, first + 10_000))
            job = job_of(root.sql("STORAGE FLUSH TABLE default.u"))
            while len(root.rows("SELECT * FROM system.manifest")) < 2:
                pass
            root.sql("ALTER TABLE default.u ADD COLUMN n INT")  # the flush begins again with the rows that it has not moved
            ended(root, job)
            root.sql("DELETE FROM u WHERE id = 100000")
            compact(root, "default.u")
            self.assertFalse(any(100_000 in read_parquet(path)["id"] for path in current_segments(server)))

    def test_a_full_file_does_not_count_towards_max_segments(self):
        with Server(extra=GENEROUS + "[flush]\nmax_segments = 2\n") as server:
            root = server.login()
            root.sql("CREATE SHARED TABLE default.t (id INT PRIMARY KEY)")
            for first in range(0, 1 << 17, 1 << 13):
                root.sql("INSERT INTO t SELECT * FROM generate_series(%d, %d)" % (first + 1, first + (1 << 13)))
            counts = []
            for key in range(4):
                flush(root, "default.t")
                counts.append(len(current_segments(server)))
                root.sql("INSERT INTO t VALUES (%d)" % -key)
            self.assertEqual(counts, [1, 2, 3, 2])


class Directories(unittest.TestCase):
    def test_no_template_gives_two_owners_one_file(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE STORAGE s TYPE filesystem PATH '%s/s' USER_TABLES_TEMPLATE '{namespace}/{tableName}_{userId}'" % server.directory)
            root.sql("CREATE USER TABLE default.t (id INT PRIMARY KEY, v TEXT) WITH (STORAGE_ID = 's')")
            old_bob, bob = accounts(server, root, "old_bob", "bob")
            old_bob.sql("INSERT INTO t VALUES (1, 'old')")
            flush(root, "default.t")
            root.sql("ALTER TABLE default.t RENAME TO t_old")
            bob.sql("INSERT INTO t_old VALUES (1, 'new')")
            flush(root, "default.t_old")
            self.assertEqual([who.rows("SELECT v FROM t_old GROUP BY v") for who in (old_bob, bob)], [[["old"]], [["new"]]])

    def test_long_names_in_one_part_of_a_template_harm_no_node(self):
        with Cluster() as cluster:
            cluster.settle()
            leader, table, name = cluster.leader(), "default." + "t" * 60, "ü" * 34
            root = leader.login()
            root.sql("CREATE USER TABLE %s (id INT PRIMARY KEY, f FILE); CREATE USER '%s' WITH PASSWORD '%s' ROLE user" % (table, name, PASSWORD))
            insert(root, table, 1)
            root.sql("ALTER STORAGE local SET USER_TABLES_TEMPLATE '{namespace}/{tableName}_{userId}'")
            insert(leader.login(name), table, 1)
            root.sql("ALTER STORAGE local SET USER_TABLES_TEMPLATE '{namespace}/%s/{userId}'" % ("x" * 300))
            with self.assertRaisesRegex(SqlError, "too long"):
                insert(root, table, 2)
            root.sql("INSERT INTO %s (id) VALUES (3)" % table)
            cluster.settle()
            until(lambda: len({health(node)["last_applied"] for node in cluster.nodes}) == 1, "all nodes apply the log")

    def test_a_begun_file_stays_when_another_storage_of_its_directory_names_it(self):
        with Server() as server:
            root, place = server.login(), server.directory + "/place"
            root.sql("CREATE STORAGE a TYPE filesystem PATH '%s'; CREATE STORAGE b TYPE filesystem PATH '%s'" % (place, place))
            root.sql("CREATE USER TABLE default.t (id INT PRIMARY KEY) WITH (STORAGE_ID = 'a', USE_USER_STORAGE = TRUE)")
            add_owners(root)
            job = job_of(root.sql("STORAGE FLUSH TABLE default.t"))
            wait_for(lambda: glob.glob(place + "/default/t/u0/*/*.parquet"))
            root.sql("ALTER USER u0 SET STORAGE 'b'; ALTER TABLE default.t ADD COLUMN n INT")  # the flush begins again
            self.assertEqual(ended(root, job)["status"], "completed")
            server.stop()
            server.start()  # collects
            root = server.login()
            compact(root, "default.t")  # waits for the collector's lease
            self.assertEqual(server.login("u0").rows("SELECT id FROM t"), [[1]])

    def test_the_owner_s_mark_stays_until_the_last_storage_of_a_place_is_dropped(self):
        with Server() as server:
            root, place = server.login(), server.directory + "/place"
            root.sql("CREATE STORAGE a TYPE filesystem PATH '%s'; CREATE STORAGE b TYPE filesystem PATH '%s/'" % (place, place))
            for storage, marked in (("b", True), ("a", False)):
                root.sql("DROP STORAGE " + storage)
                self.assertEqual(os.path.exists(place + "/.kalamdb-owner"), marked)

    def test_an_unmounted_directory_is_noticed_after_a_restore(self):
        with Server() as server:
            root, place = server.login(), server.directory + "/place"
            root.sql("CREATE STORAGE s TYPE filesystem PATH '%s'" % place)
            root.sql("CREATE SHARED TABLE default.t (id INT PRIMARY KEY) WITH (STORAGE_ID = 's'); INSERT INTO t VALUES (1)")
            flush(root, "default.t")
            for statement in ("BACKUP DATABASE TO", "RESTORE DATABASE FROM"):
                self.assertEqual(ended(root, job_of(root.sql("%s '%s/backup'" % (statement, server.directory))))["status"], "completed")
            server.stop()
            server.start()
            wait_for(lambda: glob.glob(server.directory + "/data/*/.returned"))
            shutil.rmtree(place)
            os.mkdir(place)
            root = server.login()
            root.sql("INSERT INTO t VALUES (2)")
            self.assertIn("mount it again", ended(root, job_of(root.sql("STORAGE FLUSH TABLE default.t")))["message"])

    def test_an_unmounted_directory_with_only_begun_files_is_noticed(self):
        with Server() as server:
            root, place = server.login(), server.directory + "/place"
            root.sql("CREATE STORAGE s TYPE filesystem PATH '%s'" % place)
            root.sql("CREATE USER TABLE default.t (id INT PRIMARY KEY) WITH (STORAGE_ID = 's')")
            add_owners(root)
            root.sql("STORAGE FLUSH TABLE default.t")
            wait_for(lambda: len(glob.glob(place + "/default/t/*")) >= 2)
            server.kill()
            os.rename(place, place + ".away")
            os.mkdir(place)
            server.start()
            self.assertIn("mount it again", str(server.login().rows("STORAGE CHECK s")))

    def test_a_link_to_another_disk_outlives_the_tables_behind_it(self):
        with Server() as server:
            root = server.login()
            os.mkdir(server.directory + "/disk")
            os.symlink(server.directory + "/disk", server.directory + "/data/storage/default")
            for table in ("default.kept", "default.t"):
                root.sql("CREATE USER TABLE %s (id INT PRIMARY KEY); INSERT INTO %s VALUES (1)" % (table, table))
                flush(root, table)
            self.assertEqual(ended(root, job_of(root.sql("DROP TABLE default.t")))["status"], "completed")
            self.assertEqual(root.rows("SELECT id FROM kept"), [[1]])

    def test_a_restore_that_cannot_be_read_is_not_put_off(self):
        with Server() as server:
            server.stop()
            os.mkdir(server.directory + "/data/restore")
            os.symlink("COMPLETE", server.directory + "/data/restore/COMPLETE")
            with self.assertRaisesRegex(RuntimeError, "cannot look for .*COMPLETE"):
                server.start()

    def test_a_service_flushes_no_table_that_it_may_not_read(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE SHARED TABLE default.t (id INT PRIMARY KEY) WITH (ACCESS_LEVEL = 'DBA'); INSERT INTO t VALUES (1);"
                     "CREATE USER robot WITH PASSWORD '%s' ROLE service" % PASSWORD)
            robot = server.login("robot")
            for work in ("FLUSH", "COMPACT"):
                self.assertIn("not found", robot.error("STORAGE %s TABLE default.t" % work).message)
            self.assertIn("skipped", robot.sql("STORAGE FLUSH ALL IN default")[0]["message"])


if __name__ == "__main__":
    unittest.main()
