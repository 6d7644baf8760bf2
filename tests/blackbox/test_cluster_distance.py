"""Nodes that are far apart: writes do not wait for the round trips of others."""
import statistics
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from clusters import Cluster
from kalamdb import SqlError

MILLIS = 160
WRITERS = 8


class Distant(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Cluster(3, distance=MILLIS))
        cls.cluster.settle()
        cls.root = cls.cluster.leader().login()
        cls.root.sql("CREATE NAMESPACE far")

    def at_different_moments(self, write):
        """Calls write(client, number) for each writer, spread over half a round trip."""
        def run(number):
            client = self.root.clone()
            time.sleep(number * MILLIS / 2000 / WRITERS)
            return write(client, number)
        with ThreadPoolExecutor(WRITERS) as pool:
            return list(pool.map(run, range(WRITERS)))

    def test_a_write_takes_one_round_trip_behind_others(self):
        self.root.sql("CREATE SHARED TABLE far.counter (id INT PRIMARY KEY, n INT); INSERT INTO far.counter VALUES (1, 0)")

        def add(client, _):
            began = time.monotonic()
            n = client.value("UPDATE far.counter SET n = n + 1 WHERE id = 1 RETURNING n")
            return int(n), (time.monotonic() - began) * 1000
        rounds = [self.at_different_moments(add) for _ in range(5)]
        self.assertEqual(sorted(n for found in rounds for n, _ in found), list(range(1, 5 * WRITERS + 1)))
        # One after the other, the median write would take at least one round trip and three quarters.
        self.assertLess(min(statistics.median(took for _, took in found) for found in rounds), 1.4 * MILLIS)

    def test_one_of_several_writes_gets_a_unique_value_and_all_words_are_found(self):
        self.root.sql("CREATE SHARED TABLE far.names (id TEXT PRIMARY KEY, name TEXT UNIQUE, body TEXT);"
                      "CREATE INDEX words ON far.names USING GIN (to_tsvector('simple', body))")

        def insert(client, number):
            try:
                client.sql("INSERT INTO far.names VALUES ($1, $2, 'hello')", ["row %d" % number, "name %d" % (number % 4)])
                return ["row %d" % number]
            except SqlError as refusal:
                self.assertIn("Unique constraint violation", str(refusal))
        taken = sorted(filter(None, self.at_different_moments(insert)))
        self.assertEqual(len(taken), 4)
        self.assertEqual(self.root.rows("SELECT id FROM far.names WHERE to_tsvector('simple', body) @@ to_tsquery('simple', 'hello') ORDER BY id"), taken)
