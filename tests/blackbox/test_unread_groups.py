"""A grouping whose groups are not all read leaves no memory behind, and frees none that it does not own."""
import unittest

from kalamdb import Server

TEXT = "repeat(md5(i::text), 3)"
AGGREGATES = ["max(%s)" % TEXT, "min(ARRAY[%s])" % TEXT, "array_agg(%s ORDER BY -i)" % TEXT, "json_agg(%s ORDER BY -i)" % TEXT,
              "median(%s)" % TEXT, "approx_median(i)", "mode() WITHIN GROUP (ORDER BY %s)" % TEXT,
              "percentile_disc(0.5) WITHIN GROUP (ORDER BY %s DESC)" % TEXT]
QUERIES = ["SELECT %s FROM generate_series(1, 40000) s(i) GROUP BY i LIMIT 1",
           "SELECT (SELECT %s FROM generate_series(1, 40000) s(i) WHERE i = k) IS NULL OR 1 / (k - k) > 0 FROM generate_series(1, 40000) o(k)"]


class UnreadGroups(unittest.TestCase):
    def test_the_heap_does_not_grow(self):
        with Server() as server:
            root = server.login()

            def heap():
                return int(root.value("SELECT bytes FROM system.memory WHERE part = 'unexplained'"))

            for aggregate in AGGREGATES:
                with self.subTest(aggregate=aggregate):
                    root.sql(QUERIES[0] % aggregate)
                    before = heap()
                    for _ in range(10):
                        root.sql(QUERIES[0] % aggregate)
                    root.error(QUERIES[1] % aggregate)
                    self.assertLess(heap() - before, 16 << 20)

    def test_groups_that_run_out_of_memory_are_an_error(self):
        """The lists fit, and the copies of their texts do not."""
        with Server() as server:
            root = server.login()
            for aggregate in ("median", "mode"):
                error = root.error("SELECT max(length(m)) FROM (SELECT %s(repeat('x', 1000) || i) m FROM generate_series(1, 56000) s(i) "
                                   "GROUP BY i %% 100) g" % aggregate)
                self.assertIn("memory limit", error.message)


if __name__ == "__main__":
    unittest.main()
