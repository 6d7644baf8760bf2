"""A short statement may name one long value a thousand times. The server must not make a thousand copies of it."""
import json
import unittest

from kalamdb import GENEROUS, PASSWORD, Live, Server, SqlError
from test_history import flush
from test_jobs import ended, job_of
from test_memory import status

MEASURES = True
TIMES = 1000  # of a value of 1 MB
# The analytical engine, which gets what is too large for the row engine, takes up to half of this.
MOST_MIB = 450
BODIES = ", ".join(["body"] * TIMES)
MAXIMA = ", ".join(["max(body)"] * TIMES)


class TestLongValues(unittest.TestCase):
    def start(self, extra=""):
        self.server = self.enterContext(Server(GENEROUS + extra))
        self.server.login().sql("CREATE NAMESPACE m; CREATE USER ann WITH PASSWORD '%s' ROLE user" % PASSWORD)
        self.ann = self.server.login("ann")
        self.ann.sql("CREATE USER TABLE m.t (id INT PRIMARY KEY, body TEXT); INSERT INTO m.t VALUES (1, repeat('a', 1000000))")

    def peak_mib(self):
        return status(self.server, "VmHWM")[0]

    def test_sorts_and_aggregates(self):
        for sql in ("SELECT id FROM m.t ORDER BY " + BODIES, "SELECT %s FROM m.t" % MAXIMA):
            with self.subTest(sql[:20]):
                self.start()
                self.ann.post({"sql": sql})  # the analytical engine may or may not have room for it
                self.assertLess(self.peak_mib(), MOST_MIB)

    def test_flushed_rows_are_read_a_few_at_a_time(self):
        """The short rows make the scan read far ahead, and their headers do not tell that the next ones are long."""
        self.start("[execution]\nmax_user_writes = 10000\n")
        root = self.server.login()
        self.ann.sql("CREATE USER TABLE m.mixed (id INT PRIMARY KEY, v TEXT); INSERT INTO m.mixed SELECT i, 'x' FROM generate_series(1, 5456) s(i)")
        for first in range(10000, 10250, 10):
            self.ann.sql("INSERT INTO m.mixed VALUES " + ", ".join("(%d, repeat('y', 1000000) || %d)" % (i, i) for i in range(first, first + 10)))
            flush(root, "m.mixed")
        long_ones = ", ".join(map(str, range(10000, 10250)))
        for where in ("id >= 0", "id IN (%s)" % long_ones):
            self.server.stop()
            self.server.start()
            rows = self.server.login("ann").rows("SELECT id, right(v, 5) FROM m.mixed WHERE %s AND v <> 'x' ORDER BY id" % where)
            self.assertEqual(rows, [[i, str(i)] for i in range(10000, 10250)])
            print("       peak with %s: %d MiB" % (where[:7], self.peak_mib()))
            self.assertLess(self.peak_mib(), 200)

    def test_rows_that_nobody_reads(self):
        self.start()
        body = json.dumps({"sql": "SELECT %s FROM m.t WHERE id = 1" % ", ".join("body AS c%d" % i for i in range(40))})
        statuses = []
        for _ in range(3):
            connection = self.server.connect()
            self.addCleanup(connection.close)
            connection.request("POST", "/v1/api/sql", body, {"Authorization": "Bearer " + self.ann.token, "Content-Type": "application/json"})
            statuses.append(connection.getresponse().status)
        self.assertEqual(statuses, [200, 503, 503])
        self.assertEqual(len(self.server.login().value("SELECT repeat('x', 5000000)")), 5000000, "other accounts have room")

    def test_groups_of_live_queries(self):
        for sql in ("SELECT count(*) FROM m.t GROUP BY " + BODIES, "SELECT %s FROM m.t GROUP BY id" % MAXIMA):
            with self.subTest(sql[:20]):
                self.start()
                live = Live(self.server, self.ann.token)
                self.addCleanup(live.close)
                self.assertRaises(SqlError, live.subscribe, sql)
                self.assertLess(self.peak_mib(), MOST_MIB)

    def test_rows_that_are_written(self):
        self.start()
        columns = ["c%d" % i for i in range(TIMES)]
        self.ann.sql("CREATE USER TABLE m.wide (id INT PRIMARY KEY, %s)" % ", ".join(c + " TEXT" for c in columns))
        self.ann.sql("INSERT INTO m.wide (id, c0) SELECT id, body FROM m.t")
        for sql, values in (("UPDATE m.wide SET %s WHERE id = 1" % ", ".join(c + " = c0" for c in columns), None),
                            ("INSERT INTO m.wide SELECT 2, %s FROM m.t" % BODIES, None),
                            ("INSERT INTO m.wide VALUES (2%s)" % (", $1" * TIMES), ["a" * 500000])):
            self.assertIn("a row may have 64 MiB", self.ann.error(sql, values).message)
            self.assertLess(self.peak_mib(), MOST_MIB)

    def test_the_expression_of_a_full_text_index(self):
        self.start()
        self.ann.sql("CREATE INDEX ON m.t USING GIN (to_tsvector('simple', CASE WHEN id < 0 THEN coalesce(%s) ELSE 'cat' END))" % BODIES)
        self.ann.sql("INSERT INTO m.t SELECT 2, body FROM m.t")
        self.assertLess(self.peak_mib(), MOST_MIB)

    def test_prefixes_of_a_full_text_query(self):
        self.start()
        # The words share their positions, so a prefix keeps few of those that it finds.
        document = "".join("a%d:%s " % (i, ",".join(map(str, range(1, 100)))) for i in range(1500))
        before = self.peak_mib()
        self.assertTrue(self.ann.value("SELECT $1::tsvector @@ $2::tsquery", [document, " & ".join(["a:*"] * 100)]))
        self.assertLess(self.peak_mib() - before, 30)

    def test_rows_that_are_named_by_their_keys_count_as_others_do(self):
        self.start("[execution]\nmax_user_writes = 10\n")
        self.ann.sql("CREATE USER TABLE m.few (id INT PRIMARY KEY, n INT); CREATE INDEX ON m.few (n)")
        for i in range(6):
            self.ann.sql("INSERT INTO m.few VALUES ($1, 0)", [i])
        for change in ("UPDATE m.few SET n = 1", "DELETE FROM m.few"):
            self.assertIn("execution.max_user_writes", self.ann.error(change + " WHERE id IN (0, 1, 2, 3, 4, 5)").message)
        self.assertEqual(len(self.ann.rows("DELETE FROM m.few WHERE id IN (0, 1, 12, 13, 14, 15) RETURNING id")), 2)

    def test_a_lower_limit_on_writes_stops_neither_the_delete_of_one_row_nor_an_erasure(self):
        self.start()
        root = self.server.login()
        root.sql("CREATE SHARED TABLE m.docs (id INT PRIMARY KEY, n INT, body TEXT); CREATE INDEX ON m.docs USING GIN (to_tsvector('simple', body));"
                 "CREATE TOPIC m.gone; ALTER TOPIC m.gone ADD SOURCE m.docs ON DELETE WITH (payload = 'full');"
                 "CREATE SHARED TABLE m.plain (id INT PRIMARY KEY, n INT, body TEXT); CREATE STREAM TABLE m.events (id INT PRIMARY KEY, body TEXT) WITH (TTL_SECONDS = 600)")
        words = " ".join("word%020d" % i for i in range(12000))
        for key in range(4):
            root.sql("INSERT INTO m.docs VALUES ($1, 0, $2)", [key, words])
            root.sql("INSERT INTO m.plain VALUES ($1, 0, $2)", [key, words])
            self.ann.sql("INSERT INTO m.events VALUES ($1, $2)", [key, words])
        self.server.stop()
        self.server.extra += "[execution]\nmax_write_bytes = 100000\n"
        root = self.server.start().login()
        for table in ("m.docs", "m.plain"):
            root.sql("DELETE FROM %s WHERE id = 0" % table)
            root.sql("DELETE FROM %s WHERE id < 2 AND n = 0" % table)
            self.assertIn("execution.max_write_bytes", root.error("DELETE FROM %s WHERE id IN (2, 3)" % table).message)
            self.assertEqual(root.value("SELECT count(*) FROM " + table), "2")
        self.assertIn("execution.max_write_bytes", root.error("UPDATE m.plain SET body = body || body WHERE id = 2").message)
        self.assertEqual(ended(root, job_of(root.sql("DROP USER ann CASCADE")), 20)["status"], "completed")

    def test_each_posting_and_each_file_counts_with_the_key_that_it_repeats(self):
        self.start("[execution]\nmax_write_bytes = 1500000\n")
        self.ann.sql("CREATE USER TABLE m.texts (id TEXT PRIMARY KEY, body TEXT); CREATE INDEX ON m.texts USING GIN (to_tsvector(body))")
        words = " ".join("w%d" % i for i in range(2000))
        self.ann.sql("INSERT INTO m.texts VALUES ('short', $1)", [words])
        self.assertIn("writes more than", self.ann.error("INSERT INTO m.texts VALUES (repeat('k', 1000), $1)", [words]).message)

        self.ann.sql("CREATE USER TABLE m.files (id TEXT PRIMARY KEY, %s)" % ", ".join("f%d FILE" % i for i in range(500)))
        insert = "INSERT INTO m.files SELECT repeat('k', %d) || i" + ", $1" * 500 + " FROM generate_series(1, %d) g(i)"
        reference = [json.dumps({"id": "1", "sha256": "0" * 64})]
        self.assertIn("execution.max_user_writes", self.ann.error(insert % (1, 4), reference).message)
        self.assertIn("writes more than", self.ann.error(insert % (1000, 3), reference).message)
        self.ann.sql(insert % (1, 3), reference)
