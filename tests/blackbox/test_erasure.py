"""DROP USER ... CASCADE leaves nothing of the account's rows in the store's tables and logs."""
import base64
import os
import unittest

from kalamdb import PASSWORD, Server
from test_jobs import ended, job_of, wait_for


def files_with(server, marker):
    """Names of files of the store that hold `marker`; it is random, so that compression leaves it as it is."""
    folder = server.directory + "/data/rocksdb"
    found = []
    for name in os.listdir(folder):
        try:
            with open(os.path.join(folder, name), "rb") as f:
                if marker.encode() in f.read():
                    found.append(name)
        except FileNotFoundError:
            pass  # it went while it was looked for
    return found


def is_gone(server, marker):
    """The manifest names the first and the last key of files that are gone."""
    return all(name.startswith("MANIFEST") for name in files_with(server, marker))


def random_text():
    return os.urandom(32).hex()


class TestErasure(unittest.TestCase):
    def test_nothing_of_a_dropped_account_is_left(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE default.notes (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
            root.sql("CREATE INDEX words ON default.notes USING GIN (to_tsvector('simple', v))")
            root.sql("CREATE TABLE default.events (v TEXT) WITH (TYPE = 'STREAM', TTL_SECONDS = 100000)")
            markers, kept = [random_text() for _ in range(5)], random_text()
            for name in ("ann", "bob"):
                root.sql("CREATE USER '%s' WITH PASSWORD 'pw-of-the-account' ROLE user" % name)
            ann, bob = server.login("ann", "pw-of-the-account"), server.login("bob", "pw-of-the-account")
            bob.sql("INSERT INTO notes (id, v) VALUES (1, '%s')" % kept)
            ann.sql("INSERT INTO notes (id, v) VALUES (1, '%s'), (2, '%s'), (3, '%s')" % tuple(markers[:3]))
            ann.sql("UPDATE notes SET v = 'new' WHERE id = 1")
            ann.sql("DELETE FROM notes WHERE id = 2")
            ann.sql("INSERT INTO events (v) VALUES ('%s')" % markers[3])
            ann.sql("ALTER USER ann SET EMAIL '%s@example.org'" % markers[4])
            for marker in markers:
                self.assertTrue(files_with(server, marker))

            self.assertEqual(root.sql("DROP USER ann")[0]["message"], "User 'ann' dropped (soft delete)")
            self.assertTrue(files_with(server, markers[2]), "without CASCADE nothing is erased")
            # Also for one that was dropped before.
            message = root.sql("DROP USER ann CASCADE")
            erasure = ended(root, job_of(message))
            self.assertEqual((erasure["status"], erasure["job_type"]), ("completed", "user_cleanup"))
            for marker in markers:
                wait_for(lambda m=marker: not files_with(server, m))
            self.assertEqual(bob.value("SELECT v FROM notes"), kept)
            self.assertTrue(files_with(server, kept))
            self.assertIn("already exists", root.error("CREATE USER 'ann' WITH PASSWORD 'pw-of-the-account' ROLE user").message)
            server.stop()
            for marker in markers:
                self.assertEqual(files_with(server, marker), [])

    def test_the_words_of_a_dropped_account_leave_the_files(self):
        with Server() as server:
            root, marker = server.login(), random_text()
            root.sql("CREATE TABLE default.notes (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER');"
                     "CREATE INDEX words ON default.notes USING GIN (to_tsvector('simple', v));"
                     "CREATE USER ann WITH PASSWORD 'pw-of-the-account' ROLE user")
            server.login("ann", "pw-of-the-account").sql("INSERT INTO notes VALUES (1, repeat('x%sx ', 50))" % marker)
            server.stop()
            server.start()
            root = server.login()
            self.assertEqual(ended(root, job_of(root.sql("DROP USER ann CASCADE")))["status"], "completed")
            wait_for(lambda: is_gone(server, marker))

    def test_a_dropped_index_keeps_nothing_of_a_dropped_account(self):
        with Server() as server:
            root, marker = server.login(), random_text()
            root.sql("CREATE TABLE default.notes (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER');"
                     "CREATE USER ann WITH PASSWORD 'pw-of-the-account' ROLE user;"
                     "CREATE USER bob WITH PASSWORD 'pw-of-the-account' ROLE user")
            server.login("ann", "pw-of-the-account").sql("INSERT INTO notes VALUES (1, $1)", ["x%sx" % marker])
            server.login("bob", "pw-of-the-account").sql("INSERT INTO notes VALUES (1, 'kept')")
            # The first erasure moves all keys to the last level. So the index gets a file of its own.
            self.assertEqual(ended(root, job_of(root.sql("DROP USER bob CASCADE")))["status"], "completed")
            root.sql("CREATE INDEX by_text ON default.notes (v)")
            server.stop()
            server.start()
            server.login().sql("DROP INDEX by_text")
            server.stop()
            server.start()
            root = server.login()
            self.assertEqual(ended(root, job_of(root.sql("DROP USER ann CASCADE")))["status"], "completed")
            wait_for(lambda: is_gone(server, marker))

    def test_the_words_of_a_dropped_index_leave_the_files(self):
        with Server() as server:
            root, marker = server.login(), random_text()
            # Only the index has the text in this order.
            root.sql("CREATE TABLE default.notes (id INT PRIMARY KEY, v TEXT); INSERT INTO notes VALUES (1, '%s');"
                     "CREATE INDEX words ON default.notes USING GIN (to_tsvector('simple', reverse(v)))" % ("x" + marker + "x")[::-1])
            server.stop()
            server.start()
            self.assertTrue(files_with(server, marker))
            server.login().sql("DROP INDEX words")
            server.stop()
            server.start()  # writes the deletion from the log to a file
            wait_for(lambda: is_gone(server, marker))


class UncomputableEntries(unittest.TestCase):
    def test_an_erasure_does_not_need_the_expressions_of_indexes(self):
        with Server() as server:
            root, pattern = server.login(), "|".join("word%d" % i for i in range(40))
            root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user; CREATE USER TABLE t (id INT PRIMARY KEY, p TEXT, pad TEXT);"
                     "CREATE INDEX matches ON t (('z' ~ p))" % PASSWORD)
            ann = server.login("ann")
            # The long row pays for compiling the pattern, and the last one makes the index forget it.
            for row in ([1, pattern, "x" * 50000], [2, pattern, ""]):
                ann.sql("INSERT INTO t VALUES ($1, $2, $3)", row)
            ann.sql("DELETE FROM t WHERE id = 1; INSERT INTO t VALUES (3, 'other', '')")
            self.assertEqual(ended(root, job_of(root.sql("DROP USER ann CASCADE")))["status"], "completed")


if __name__ == "__main__":
    unittest.main()
