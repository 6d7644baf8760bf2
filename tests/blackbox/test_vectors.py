"""Vector indexes: answers beside those of a scan, through every life of a row and of the index's files."""
import glob
import itertools
import json
import os
import random
import unittest

from clusters import Cluster, until
from kalamdb import PASSWORD
from pgwire import PgServer
from test_history import flush

METRICS = {"COSINE": "COSINE_DISTANCE", "L2": "L2_DISTANCE", "DOT": "DOT_DISTANCE"}
numbers = itertools.count()


def files(server):
    return glob.glob(server.directory + "/data/rocksdb/vectors/*")


def stat(root, name):
    return int(root.value("SELECT metric_value FROM system.stats WHERE metric_name = $1", [name]))


def settle(root):
    until(lambda: stat(root, "vector_files_pending") == 0, "index files are built")


class Table:
    """Random vectors of unequal lengths around some centres."""

    def __init__(self, root, kind="'SHARED'", dimension=8, metric="COSINE"):
        self.root, self.dimension, self.name = root, dimension, "app.t%d" % next(numbers)
        self.random = random.Random(dimension)
        self.centres = [[self.random.gauss(0.3, 1) for _ in range(dimension)] for _ in range(20)]
        self.ids = itertools.count()
        root.sql("CREATE TABLE %s (id INT PRIMARY KEY, n INT, e EMBEDDING(%d)) WITH (TYPE = %s)" % (self.name, dimension, kind))
        self.index(metric)

    def index(self, metric):
        self.distance = METRICS[metric]
        return self.root.sql("ALTER TABLE %s CREATE VECTOR INDEX e USING %s" % (self.name, metric))[0]["message"]

    def vector(self):
        length = self.random.uniform(0.5, 2)
        return json.dumps([round(length * self.random.gauss(x, 0.7), 3) for x in self.random.choice(self.centres)])

    def insert(self, client, count):
        for done in range(0, count, 1000):
            ids = itertools.islice(self.ids, min(1000, count - done))
            client.sql("INSERT INTO %s (id, n, e) VALUES %s" % (self.name, ",".join("(%d,%d,'%s')" % (i, i % 100, self.vector()) for i in ids)))

    def query(self, where="TRUE", limit=10, scan=False, vector="$1"):
        """No index knows the order of a scan."""
        return "SELECT id FROM %s WHERE %s ORDER BY %s(e, %s)%s, id LIMIT %d" % (self.name, where, self.distance, vector, " * 1" if scan else "", limit)

    def both(self, client, **how):
        vector = self.vector()
        return [[row[0] for row in client.rows(self.query(scan=scan, **how), [vector])] for scan in (False, True)]


class VectorCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = PgServer().start()
        cls.addClassCleanup(cls.server.__exit__)
        cls.root = cls.server.login()
        cls.root.sql("CREATE NAMESPACE app")
        cls.ann, cls.bob = cls.account("ann"), cls.account("bob")

    @classmethod
    def account(cls, name):
        cls.root.sql("CREATE USER %s WITH PASSWORD '%s' ROLE user" % (name, PASSWORD))
        return cls.server.login(name)

    def setUp(self):
        self.addCleanup(until, lambda: not files(self.server), "the files of dropped tables go")

    def table(self, **how):
        table = Table(self.root, **how)
        self.addCleanup(self.root.sql, "DROP TABLE " + table.name)
        return table

    def same(self, table, client=None, **how):
        found, scanned = table.both(client or self.root, **how)
        self.assertEqual(found, scanned, how)
        return found


class Answers(VectorCase):
    def test_small_sets_are_exact_whatever_happens_to_their_rows(self):
        t = self.table()
        changes = ["DELETE FROM {t} WHERE n = {n}", "UPDATE {t} SET e = '{v}' WHERE n = {n}", "UPDATE {t} SET e = NULL WHERE n = {n}",
                   "UPDATE {t} SET n = n + 1 WHERE n = {n}", "INSERT INTO {t} (id, n, e) VALUES ({n}, 0, '{v}') ON CONFLICT (id) DO UPDATE SET e = EXCLUDED.e",
                   "BEGIN; DELETE FROM {t} WHERE id = {n}; INSERT INTO {t} (id, e) VALUES ({n}, '{v}'); UPDATE {t} SET n = 7 WHERE n = {n}; COMMIT"]
        self.root.sql("CREATE INDEX ON %s (n)" % t.name)
        for step, metric in enumerate(["COSINE", "COSINE", "L2", "DOT", "DOT"]):
            t.index(metric)
            t.insert(self.root, 1100)
            if step in (1, 3):
                flush(self.root, t.name)
            for change in changes:
                self.root.sql(change.format(t=t.name, n=t.random.randrange(100), v=t.vector()))
            for where in ("TRUE", "n = 7", "n > 5", "n + 0 = 50", "id > 100", "id < 0", "e IS NULL"):
                self.same(t, where=where, limit=t.random.choice([1, 10, 150]))
            settle(self.root)
        self.assertTrue(files(self.server))
        self.assertIn("), Best rows first, by index", str(self.root.rows("EXPLAIN " + t.query(), [t.vector()])))
        self.assertNotIn("Best rows first", str(self.root.rows("EXPLAIN " + t.query(scan=True), [t.vector()])))

    def test_large_sets_find_nearly_all_by_each_metric(self):
        t = self.table(dimension=24)
        t.insert(self.root, 18000)
        for metric in METRICS:
            t.index(metric)
            built = stat(self.root, "vector_files_built")
            self.same(t)
            settle(self.root)
            self.assertEqual(stat(self.root, "vector_files_built"), built + 1)
            hits = sum(len(set(found) & set(scanned)) for found, scanned in (t.both(self.root, where=where) for where in ["TRUE"] * 8 + ["n < 3"] * 2))
            self.assertGreaterEqual(hits, 97, metric)

    def test_vectors_that_codes_cannot_tell_apart_are_found_exactly(self):
        t = self.table(dimension=2, metric="L2")
        t.vector = lambda: json.dumps([48 + t.random.random() / 100, 11 + t.random.random() / 100])
        t.insert(self.root, 3000)
        self.root.sql("INSERT INTO %s (id, e) VALUES (-1, '[3e38,-3e38]'), (-2, '[0,0]'), (-3, '[1e-44,0]')" % t.name)
        for metric in METRICS:
            t.index(metric)
            self.same(t)
            settle(self.root)
            self.same(t)

    def test_a_null_vector_holds_nothing_of_an_earlier_query(self):
        self.root.sql("CREATE TABLE app.large (id INT PRIMARY KEY, e EMBEDDING(4)); INSERT INTO app.large VALUES (1, '[1e9, 1e9, 1e9, 1e9]');"
                      "CREATE TABLE app.absent (id INT PRIMARY KEY, e EMBEDDING(4)); INSERT INTO app.absent (id) VALUES (1)")
        for _ in range(30):
            self.root.sql("SELECT e FROM app.large, generate_series(1, 1)")
            self.assertEqual(self.root.rows("SELECT e::smallint[] FROM app.absent"), [[None]])

    def test_users_and_policies_see_what_a_scan_sees(self):
        own = self.table(kind="'USER'")
        own.insert(self.ann, 1200)
        own.insert(self.bob, 5)
        self.same(own, self.ann)
        settle(self.root)
        self.assertEqual(sorted(self.same(own, self.bob)), list(range(1200, 1205)))
        shared = self.table()
        shared.insert(self.root, 1200)
        search = "SELECT row_id FROM vector_search('%s', 'e', '%s', 50)" % (shared.name, shared.vector())
        self.assertEqual(self.ann.error(search).status, 403)
        self.root.sql("CREATE POLICY few ON %s FOR SELECT USING (n = 3)" % shared.name)
        self.assertEqual(len(self.same(shared, self.ann)), 10)
        self.assertEqual(sorted(int(row[0]) for row in self.ann.rows(search)), list(range(3, 1200, 100)))

    def test_a_transaction_finds_its_own_rows_and_those_of_its_moment(self):
        t = self.table()
        t.insert(self.root, 1500)
        vector = t.vector()
        with self.server.pg(autocommit=False) as connection:
            cursor = connection.cursor()

            def nearest(scan=False):
                cursor.execute(t.query(scan=scan, vector="'%s'" % vector))
                return [row[0] for row in cursor.fetchall()]

            first = nearest(scan=True)
            self.root.sql("DELETE FROM %s WHERE id = %d" % (t.name, first[0]))
            self.same(t)
            settle(self.root)
            self.assertTrue(files(self.server))
            self.assertEqual(nearest(), first)
            cursor.execute("DELETE FROM %s WHERE id = %d" % (t.name, first[1]))
            cursor.execute("UPDATE %s SET n = 0 WHERE id = %d" % (t.name, first[2]))
            cursor.execute("INSERT INTO %s (id, e) VALUES (-1, '%s')" % (t.name, vector))
            self.assertEqual(nearest(), [-1, first[0]] + first[2:])
            connection.rollback()

    def test_vector_search_answers_as_its_clients_know_it(self):
        t = self.table(dimension=2)
        self.root.sql("INSERT INTO %s (id, e) VALUES (1, '[1,0]'), (2, '[0,2]'), (3, NULL)" % t.name)
        call = "SELECT * FROM vector_search('%s', %%s)" % t.name
        for metric, title, rows in (("COSINE", "Cosine", [["1", 1], ["2", 0]]), ("L2", "L2", [["1", -4], ["2", -13]]), ("DOT", "Dot", [["1", 3], ["2", 0]])):
            self.assertEqual(t.index(metric), "Vector index enabled on %s.e (%s)" % (t.name, title))
            result = self.root.sql(call % "'e', '[3,0]'")[0]
            self.assertEqual([(c["name"], c["data_type"]) for c in result["schema"]], [("row_id", "Text"), ("score", "Float")])
            self.assertEqual([[key, round(score, 4)] for key, score in result["rows"]], rows)
        self.assertEqual(self.root.rows(call % "'E', [3, 0], 1"), [["1", 3]])
        self.assertEqual(self.root.rows(call % "'e', $1, $2", ["[3,0]", 1]), [["1", 3]])
        self.assertEqual(self.root.rows("SELECT t.id FROM vector_search('%s', 'e', '[0,1]', 1) s JOIN %s t ON t.id::text = s.row_id" % (t.name, t.name)), [[2]])
        for arguments, message in (("'e', '[1]'", "query has 1, index has 2"), ("'e', '[]'", "cannot be empty"), ("'e', 'x'", "JSON parsing failed"),
                                   ("'e', '[1,0]', 0", "top_k must be > 0"), ("'e', '[1,0]', 'x'", "integer literal"), ("'e'", "3 or 4")):
            error = self.root.error(call % arguments)
            self.assertEqual(error.code, "SQL_EXECUTION_ERROR")
            self.assertIn(message, error.message)
        self.assertIn("CREATE VECTOR INDEX e USING DOT", str(self.root.rows("SHOW CREATE TABLE " + t.name)))
        for drop in ("DROP INDEX e", "DROP VECTOR INDEX e"):
            self.assertEqual(self.root.sql("ALTER TABLE %s %s" % (t.name, drop))[0]["message"], "Vector index disabled on %s.e" % t.name)
        self.assertEqual(self.root.rows(call % "'e', '[3,0]'"), [["1", 1], ["2", 0]])
        self.assertEqual(self.root.rows(call % "'n', '[3,0]'"), [])
        self.root.sql("CREATE TABLE app.pairs (a TEXT, b INT, e EMBEDDING(1), PRIMARY KEY (a, b)); INSERT INTO app.pairs VALUES ('x', 1, [1])")
        self.assertEqual(self.root.rows("SELECT row_id FROM vector_search('app.pairs', 'e', [2])"), [["x,1"]])
        flush(self.root, t.name)
        t.index("DOT")
        self.assertEqual(self.root.rows(call % "'e', '[3,0]', 1"), [["1", 3]])


class Files(VectorCase):
    def built(self, table, client):
        table.insert(client, 1200)
        self.same(table, client)
        settle(self.root)
        self.assertEqual(len(files(self.server)), 1)

    def test_they_outlive_a_crash_and_damaged_ones_are_made_again(self):
        t = self.table()
        self.built(t, self.root)

        def overwrite(path):
            with open(path, "r+b") as file:
                file.seek(4096)
                file.write(bytes(4096))

        def make_unreadable(path):
            os.remove(path)
            os.symlink(path, path)
        for damage, builds in ((None, 0), (lambda path: os.truncate(path, 5000), 1), (overwrite, 1), (make_unreadable, 1)):
            self.server.kill()
            if damage:
                damage(files(self.server)[0])
            self.server.start()
            if damage not in (None, make_unreadable):
                until(lambda: not files(self.server), "the damaged file is deleted")
            self.same(t)
            settle(self.root)
            self.assertEqual(stat(self.root, "vector_files_built"), builds)

    def test_a_new_metric_leaves_no_file_of_the_old_one(self):
        t = self.table()
        for rows in (5000, 1100):
            t.insert(self.root, rows)
            self.same(t)
            settle(self.root)
        self.assertEqual(len(files(self.server)), 2)
        t.index("DOT")
        self.same(t)
        until(lambda: len(files(self.server)) == 1, "the second file goes")

    def test_they_go_with_their_index_their_rows_and_their_owner(self):
        t = self.table(kind="'USER'")
        for client, statement in ((self.ann, "TRUNCATE " + t.name), (self.account("cy"), "DROP USER cy CASCADE"),
                                  (self.ann, "ALTER TABLE %s DROP VECTOR INDEX e" % t.name)):
            self.built(t, client)
            self.root.sql(statement)
            until(lambda: not files(self.server), "the files go with " + statement)

    def test_deleted_rows_leave_them_when_searches_meet_many(self):
        t = self.table()
        self.built(t, self.root)
        size = os.path.getsize(files(self.server)[0])
        self.root.sql("DELETE FROM %s WHERE n > 1" % t.name)
        self.same(t)
        settle(self.root)
        self.assertLess(os.path.getsize(files(self.server)[0]), size / 10)
        self.same(t)


class InACluster(unittest.TestCase):
    def test_the_next_leader_searches_the_same_rows(self):
        with Cluster(3) as cluster:
            cluster.settle()
            first = cluster.leader()
            root = first.login()
            root.sql("CREATE NAMESPACE app")
            t = Table(root)
            t.insert(root, 1200)
            vector = t.vector()
            expected = root.rows(t.query(scan=True), [vector])
            self.assertEqual(root.rows(t.query(), [vector]), expected)
            first.kill()
            root = cluster.leader(without=first).login()
            for _ in range(2):
                self.assertEqual(root.rows(t.query(), [vector]), expected)
                settle(root)
            self.assertTrue(files(root.server))
