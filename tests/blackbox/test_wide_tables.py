"""Tables with many columns or long vectors go to files and come back, also with the least memory budget."""
import base64
import json
import os
import random
import unittest

from kalamdb import GENEROUS
from pgwire import PgServer
from test_history import compact, flush, segments
from test_jobs import ended, job_of


class LeastBudget(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(PgServer(extra=GENEROUS + '[memory]\nbudget = "32MiB"\n'))
        self.root = self.server.login()

    def check_files(self, insert):
        """Calls `insert` with 0 and 1. The rows of default.t stay the same through flushes and a merge, and can be exported."""
        for half in range(2):
            insert(half)
            rows = self.root.rows("SELECT * FROM t ORDER BY id")
            self.assertIn("1 files", flush(self.root, "default.t"))
            self.assertEqual(self.root.rows("SELECT * FROM t ORDER BY id"), rows)
        self.assertIn("became 1", compact(self.root, "default.t"))
        self.assertEqual(self.root.rows("SELECT * FROM t ORDER BY id"), rows)
        self.assertEqual(ended(self.root, job_of(self.root.sql("EXPORT USER DATA")))["status"], "completed")
        return rows

    def test_many_columns_of_text(self):
        self.root.sql("CREATE USER TABLE default.t (id INT PRIMARY KEY, %s)" % ", ".join("c%d TEXT" % i for i in range(60)))

        def insert(half):
            for row in range(200 * half, 200 * half + 200):
                self.root.sql("INSERT INTO t VALUES (%d, %s)" % (row, ", ".join("'row %d, column %d'" % (row, i) if (row + i) % 7 else "NULL" for i in range(60))))
        rows = self.check_files(insert)
        self.assertEqual(self.root.rows("SELECT * FROM t WHERE id = 7"), [rows[7]])
        self.root.sql("DELETE FROM t WHERE id % 5 = 0")
        self.assertEqual(self.root.rows("SELECT * FROM t ORDER BY id"), [row for i, row in enumerate(rows) if i % 5])

    def test_the_first_rows_of_a_wide_join(self):
        self.root.sql("CREATE USER TABLE default.t (id INT PRIMARY KEY, %s)" % ", ".join("c%d TEXT" % i for i in range(20)))
        self.root.sql("INSERT INTO t (id, c0) VALUES (1, 'c'), (2, 'b'), (3, 'a')")
        for limit, params in (("2", []), ("$1", [2])):
            rows = self.root.rows("SELECT t.* FROM t JOIN t u ON u.id = t.id ORDER BY t.c0 LIMIT %s OFFSET 1" % limit, params)
            self.assertEqual([row[0] for row in rows], [2, 1])

    def test_files_stay_small_enough_to_be_read(self):
        self.root.sql("CREATE USER TABLE default.t (id INT PRIMARY KEY, v TEXT)")
        for i in range(700):
            self.root.sql("INSERT INTO t VALUES ($1, $2)", [i, base64.b64encode(os.urandom(45000)).decode()])
        self.assertIn("(700 rows, 2 files)", flush(self.root, "default.t"))
        compact(self.root, "default.t")
        self.assertEqual(len(segments(self.server)), 2)

    def test_many_columns_with_repeated_values(self):
        self.root.sql("CREATE USER TABLE default.t (id INT PRIMARY KEY, %s)" % ", ".join("c%d TEXT DEFAULT 'yes'" % i for i in range(40)))
        self.check_files(lambda half: self.root.sql("INSERT INTO t (id) VALUES " + ", ".join("(%d)" % (20 * half + i) for i in range(20))))

    def test_deleted_rows_take_no_room_in_a_file(self):
        self.root.sql("CREATE USER TABLE default.t (id INT PRIMARY KEY, v TEXT)")
        for i in range(1, 11):
            self.root.sql("INSERT INTO t (id) SELECT $1::int + g FROM generate_series(1, 400) g(g)", [1000 * i])
            self.root.sql("DELETE FROM t WHERE id > 1000")
            self.root.sql("INSERT INTO t VALUES ($1, repeat('x', 60000))", [i])
        self.assertIn("(10 rows, 1 files)", flush(self.root, "default.t"))

    def test_long_vectors_among_nulls(self):
        self.root.sql("CREATE USER TABLE default.t (id INT PRIMARY KEY, a EMBEDDING(1536), b EMBEDDING(8192))")
        numbers = random.Random(1)

        def insert(half):
            for i in range(40 * half, 40 * half + 40):
                vectors = [json.dumps([numbers.randrange(99) for _ in range(size)]) if i % step else None for size, step in ((1536, 3), (8192, 2))]
                self.root.sql("INSERT INTO t VALUES ($1, $2, $3)", [i, *vectors])
        self.assertEqual(len(self.check_files(insert)), 80)

    def test_joins_carry_long_vectors(self):
        self.root.sql("CREATE USER TABLE default.t (id INT PRIMARY KEY, e EMBEDDING(3072))")
        vectors = [[i] * 3072 for i in range(20)]
        for i, vector in enumerate(vectors):
            self.root.sql("INSERT INTO t VALUES ($1, $2)", [i, json.dumps(vector)])
        for _ in ("in the store", "in a file"):
            ((key, found),) = self.root.rows("SELECT t.id, t.e FROM t JOIN t u ON u.id = t.id ORDER BY l2_distance(t.e, $1) LIMIT 1", [json.dumps(vectors[7])])
            self.assertEqual((key, len(found), set(found)), (7, 3072, {7}))
            flush(self.root, "default.t")

    def test_copy_of_many_short_values(self):
        with self.server.pg("root") as db:
            db.execute("SET copy_in_parts = on")
            for columns, value in ((30, "1"), (100, "twelve bytes")):
                db.execute("CREATE USER TABLE default.t%d (id INT PRIMARY KEY, %s)" % (columns, ", ".join("c%d TEXT" % i for i in range(columns))))
                with db.cursor().copy("COPY default.t%d FROM STDIN" % columns) as copy:
                    for i in range(600):
                        copy.write_row([i] + [value] * columns)
                self.assertEqual(self.root.value("SELECT count(*) FROM t%d" % columns), "600")

    def test_vectors_with_either_zero_are_one_value(self):
        self.root.sql("CREATE USER TABLE default.t (id INT PRIMARY KEY, e EMBEDDING(2)); INSERT INTO t VALUES (1, '[0, 1]'), (2, '[-0.0, 1]'), (3, '[1, 0]')")
        self.assertEqual(self.root.value("SELECT count(DISTINCT e) FROM t"), "2")
        rows = repr(self.root.rows("SELECT e FROM t ORDER BY id"))
        flush(self.root, "default.t")
        self.assertEqual(repr(self.root.rows("SELECT e FROM t ORDER BY id")), rows)


if __name__ == "__main__":
    unittest.main()
