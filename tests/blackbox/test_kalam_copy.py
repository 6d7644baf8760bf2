"""\\copy between tables and files, JSON lines, and answers that go into a file."""
import json
import os
import random
import subprocess

from kalamcli import ServedCase
from kalamdb import GENEROUS, Server

TYPES = """(id BIGINT PRIMARY KEY, b TEXT, d DATE, t TIMESTAMP, tt TIME, dt DATETIME, f FLOAT, g DOUBLE, x DECIMAL(10,2), j JSON,
            y BYTES, u UUID, e EMBEDDING(2), o BOOLEAN, s SMALLINT) WITH (TYPE = 'SHARED')"""
ROWS = [
    """(1, 'a,"b"
c', '2024-01-02', '1970-01-02 03:04:05.123456', '10:11:12.5', '2024-01-02 03:04:05', 0.1, 0.1, 12.30, '{"a":[1,null]}', '\\x61ff',
        'b5b5b5b5-0000-4000-8000-000000000001', '[1,2]', true, -3)""",
    "(2, '', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL)",
    "(9007199254740993, 'NULL', '0044-03-15 BC', '0044-03-15 12:30:00.5 BC', '00:00:00', NULL, -1e-30, 1e300, -0.01, '\"x\"', '\\x', NULL, NULL, false, 0)",
]


class TestCopy(ServedCase):
    def table(self, name, rows=()):
        self.root.sql("DROP TABLE IF EXISTS default.%s" % name)
        self.root.sql("CREATE TABLE default.%s %s" % (name, TYPES))
        for row in rows:
            self.root.sql("INSERT INTO default.%s VALUES %s" % (name, row))

    def rows(self, name):
        return [row[:-2] for row in self.root.rows("SELECT * FROM default.%s ORDER BY id" % name)]

    def test_every_type_comes_back_from_every_format(self):
        self.table("origin", ROWS)
        for name in ("rows.csv", "rows.json", "rows.jsonl"):
            self.table("copy")
            path = os.path.join(self.home, name)
            self.assertEqual(self.ok("-c", "\\copy origin TO %s" % path), "3 rows copied\n")
            self.assertEqual(self.ok("-c", "\\copy default.copy FROM '~/%s';" % name), "3 rows copied\n")
            self.assertEqual(self.rows("copy"), self.rows("origin"), name)

    def test_files_of_other_programs_lose_nothing(self):
        self.table("other")
        self.ok("-c", "\\copy other FROM " + self.write("bytes.jsonl", '\ufeff{"id": 1, "y": [0, 255], "j": [1, 2]}'))
        self.assertEqual(self.root.rows("SELECT y, j::text FROM other"), [[[0, 255], "[1,2]"]])
        self.assertIn("0 to 255", self.fails("-c", "\\copy other FROM " + self.write("large.jsonl", '{"id": 2, "y": [256]}')))
        self.assertIn("nosuch", self.fails("-c", "\\copy nosuch FROM " + self.write("empty.csv", "id\n")))
        self.assertEqual(self.ok("--csv", "-c", "SELECT '\\.' AS a").split(), ["a", '"\\."'])

    def test_what_a_file_held_is_not_lost_by_accident(self):
        path = self.write("former.csv", "former\n")
        copy = self.command("-c", "\\copy (SELECT repeat('x', 100000)) TO " + path)
        small_disk = subprocess.run(["bash", "-c", 'trap "" XFSZ; ulimit -f 8; "$@"', "-", *copy], capture_output=True, text=True, env=self.environment())
        self.assertIn("File too large", small_disk.stderr)
        self.assertIn("Bad file descriptor", self.fails("-c", "\\copy (SELECT 1) TO /dev/fd/3 csv"))
        with open(path, "a") as log:
            script = "\\format csv\n\\o /dev/stdout\nSELECT 1 AS a;\n\\copy (SELECT 2 AS b) TO /dev/fd/1 csv\n"
            subprocess.run(self.command(), input=script, text=True, stdout=log, stderr=subprocess.DEVNULL, env=self.environment(), check=True)
        with open(path) as log:
            self.assertEqual(log.read().split(), ["former", "a", "1", "b", "2"])

    def test_identities_and_far_dates_come_back(self):
        self.root.sql("CREATE TABLE order_seq (id BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY, d DATE);"
                      "INSERT INTO order_seq (d) VALUES (make_date(40000, 1, 1))")
        path = os.path.join(self.home, "far.csv")
        self.ok("-c", "\\copy order_seq TO " + path)
        with open(path) as f:
            self.assertRegex(f.read(), r"^id,d\s+\d+,40000-01-01\s+$")
        self.root.sql("TRUNCATE order_seq")
        self.assertEqual(self.ok("-c", "\\copy order_seq FROM " + path), "1 rows copied\n")

    def test_doubles_keep_their_last_digit(self):
        numbers = [random.Random(i).uniform(0, 100) for i in range(200)]
        self.root.sql("CREATE TABLE doubles (id INT PRIMARY KEY, x DOUBLE); INSERT INTO doubles VALUES " + ", ".join(map(repr, enumerate(numbers))))
        self.assertEqual([float(x) for x in self.ok("--csv", "-c", "SELECT x FROM doubles ORDER BY id").split()[1:]], numbers)

    def test_long_numbers_of_json_keep_their_digits(self):
        row = '{"id": 1, "s": "a,\\"]", "d": 12345678901234567.89, "j": {"n": [123456789012345678901234, "a b"]}}'
        for name, text in (("long.jsonl", row), ("long.json", "[%s]" % row)):
            self.root.sql("DROP TABLE IF EXISTS longs; CREATE TABLE longs (id INT PRIMARY KEY, s TEXT, d DECIMAL(30, 2), j JSON)")
            self.ok("-c", "\\copy longs FROM " + self.write(name, text))
            self.assertEqual(self.root.rows("SELECT s, d, j::text FROM longs"), [['a,"]', "12345678901234567.89", '{"n":[123456789012345678901234,"a b"]}']])

    def test_json_lines_lose_no_column_of_the_same_name(self):
        self.assertEqual(json.loads(self.ok("--jsonl", "-c", "SELECT 1 AS a, 2 AS a, 3 AS a_2")), {"a": 1, "a_3": 2, "a_2": 3})

    def test_a_script_waits_when_it_is_too_fast_for_the_server(self):
        with Server(extra="[rate_limit]\nmax_queries_per_sec = 20\n") as server:
            script = self.write("fast.sql", "CREATE TABLE t (id INT PRIMARY KEY);\n" + "".join("INSERT INTO t VALUES (%d);\n" % i for i in range(50)) + "SELECT count(*) + 1000 FROM t;")
            done = self.kalam("-f", script, url="http://127.0.0.1:%d" % server.port)
            self.assertEqual((done.returncode, "1050" in done.stdout), (0, True), done.stderr)

    def test_what_was_committed_before_a_begin_is_shown_when_the_rest_fails(self):
        done = self.kalam("-c", "SELECT 4700 + 11; BEGIN; SELEC 1")
        self.assertEqual((done.returncode, "4711" in done.stdout), (1, True), done.stderr)

    def test_a_rollback_takes_back_all_that_the_shell_has_sent_since_a_begin(self):
        self.root.sql("CREATE TABLE undone (id INT PRIMARY KEY, f FILE)")
        done = self.kalam(text="BEGIN;\nINSERT INTO undone (id) VALUES (1);\nCOMMIT; BEGIN;\nINSERT INTO undone (id) VALUES (2);\n"
                               "INSERT INTO undone VALUES (3, file('%s'));\nROLLBACK;\n" % self.write("a.txt", "a"))
        self.assertIn("cannot be part of a transaction", done.stdout + done.stderr)
        self.assertEqual(self.root.rows("SELECT id FROM undone"), [[1]])

    def test_a_copy_that_fails_in_the_shell_fails_its_transaction(self):
        self.root.sql("CREATE TABLE halves (id INT PRIMARY KEY)")
        copy = "\\copy halves FROM %s\n" % self.write("bad.csv", "id\n" + "".join("%d\n" % i for i in range(600)) + "1,2\n")
        done = self.kalam(text="BEGIN;\nINSERT INTO halves VALUES (-1);\n" + copy + "INSERT INTO halves VALUES (-2);\nCOMMIT;\n"
                               "BEGIN;\nINSERT INTO halves VALUES (-3);\nSAVEPOINT a;\n" + copy + "ROLLBACK TO a;\nCOMMIT;\n")
        self.assertIn("Nothing stays", done.stderr)
        self.assertIn("nothing was committed", done.stderr)
        self.assertEqual(self.root.rows("SELECT id FROM halves"), [[-3]])

    def test_a_malformed_file_call_fails_its_transaction(self):
        self.root.sql("CREATE TABLE calls (id INT PRIMARY KEY, f FILE)")
        done = self.kalam(text="BEGIN;\nINSERT INTO calls (id) VALUES (901);\nINSERT INTO calls VALUES (902, FILE('a', 3, 4));\nCOMMIT;\n")
        self.assertIn("nothing was committed", done.stderr)
        self.assertEqual(self.root.rows("SELECT id FROM calls"), [])

    def test_a_copy_to_a_file_that_fails_in_the_shell_leaves_its_transaction(self):
        self.root.sql("CREATE TABLE kept (id INT PRIMARY KEY)")
        self.kalam(text="BEGIN;\nINSERT INTO kept VALUES (1);\n\\copy kept TO\n\\copy (SELECT id FROM kept) TO a.txt\nCOMMIT;\n"
                        "BEGIN;\nINSERT INTO kept VALUES (2);\n\\copy kept FROM to.txt\nCOMMIT;\n")
        self.assertEqual(self.root.rows("SELECT id FROM kept"), [[1]])

    def test_a_query_without_its_closing_parenthesis_does_not_run(self):
        self.assertIn("Parse error", self.fails("-c", "\\copy (SELECT 100 TO stdout csv"))

    def test_a_file_that_cannot_be_used_is_named_with_the_reason(self):
        self.assertIn("nope.csv: No such file", self.fails("-c", "\\copy t FROM nope.csv"))
        self.assertIn("/: Is a directory", self.fails("-c", "\\copy t FROM / csv"))
        self.assertIn("a.csv: No such file", self.fails("-c", "\\copy (SELECT 1) TO /no/such/a.csv"))

    def test_batches_shrink_to_what_the_account_may_write(self):
        self.root.sql("CREATE USER 'writer' WITH PASSWORD 'a-long-Password-1' ROLE user; CREATE USER TABLE default.notes (id INT PRIMARY KEY, body TEXT);"
                      "CREATE INDEX ON default.notes USING GIN (to_tsvector('simple', body))")
        path = self.write("notes.csv", "id,body\n" + "".join("%d,%s\n" % (i, " ".join("w%d" % n for n in range(60))) for i in range(201)))
        self.assertEqual(self.ok("--user", "writer", "--password", "a-long-Password-1", "-c", "\\copy default.notes FROM %s" % path, login=False), "201 rows copied\n")
        self.assertEqual(len(self.server.login("writer", "a-long-Password-1").rows("SELECT id FROM default.notes")), 201)

    def test_batches_shrink_to_the_requests_that_the_server_takes(self):
        with Server(GENEROUS + '[memory]\nbudget = "32MiB"\n') as small:
            small.login().sql("CREATE TABLE default.notes (id INT PRIMARY KEY, body TEXT)")
            path = self.write("long.csv", "id,body\n" + "".join("%d,%s\n" % (i, "x" * 1000) for i in range(600)))
            self.assertEqual(self.ok("-c", "\\copy default.notes FROM %s" % path, url="http://127.0.0.1:%d" % small.port), "600 rows copied\n")

    def test_many_rows_and_the_place_of_an_error(self):
        self.table("copy")
        path = self.write("many.txt", "id,b\n" + "".join("%d,row %d\n" % (i, i) for i in range(1200)) + "x,y\n")
        error = self.fails("-c", "\\copy default.copy FROM %s csv" % path)
        self.assertIn("'x' is not a valid BIGINT", error)
        self.assertIn("1000 rows were copied", error)
        self.assertEqual(len(self.rows("copy")), 1000)
        path = self.write("short.csv", "id,b\n5000,a\n5001\n")
        self.assertIn("line 3: 1 fields, and 2 columns", self.fails("-c", "\\copy default.copy FROM %s" % path))

    def test_its_own_csv_and_standard_input(self):
        self.table("origin", ROWS[:2])
        self.table("copy")
        text = self.ok("--csv", "-c", "SELECT * FROM default.origin")
        self.assertIn("_seq", text)
        self.assertEqual(self.ok("-c", "\\copy default.copy FROM stdin csv header", text=text), "2 rows copied\n")
        self.assertEqual(self.rows("copy"), self.rows("origin"))
        self.assertEqual(self.ok("-c", "\\copy (SELECT id, b FROM default.copy WHERE id = 2) TO stdout csv"), 'id,b\n2,""\n')
        for options in ("WITH CSV HEADER", "with (format csv, header true)", "(FORMAT csv)", "WITH(FORMAT 'csv', HEADER on)"):
            self.assertEqual(self.ok("-c", "\\copy (SELECT 1 AS a) TO stdout " + options), "a\n1\n")
        self.assertIn("FORMAT and HEADER", self.fails("-c", "\\copy (SELECT 1 AS a) TO stdout WITH (FORMAT csv, HEADER false)"))
        self.assertIn("Standard input has the commands", self.kalam(text="\\copy default.copy FROM stdin csv\n").stderr)
        self.assertIn("Failed to read", self.fails("-c", "\\copy default.copy FROM %s csv" % self.home))
        self.assertIn("Two columns", self.fails("-c", "\\copy (SELECT 1 AS a, 2 AS a) TO stdout json"))
        self.assertIn("names the columns", self.fails("-c", "\\copy default.copy (id) FROM stdin csv"))

    def test_queries_and_wrong_use(self):
        path = os.path.join(self.home, "of a query.csv")
        self.assertEqual(self.ok("-c", "\\copy (SELECT 1 AS a, 'to x' AS b) TO '%s'" % path), "1 rows copied\n")
        with open(path) as f:
            self.assertEqual(f.read(), "a,b\n1,to x\n")
        for text, message in (("\\copy", "Parse error: \\copy TABLE FROM FILE"), ("\\copy t FROM x", "name the format"),
                              ("\\copy t FROM /no/such.csv", "Failed to read"),
                              ("\\copy (SELECT 1) TO /no/such.csv", "Failed to write")):
            self.assertIn(message, self.fails("-c", text))

    def test_json_lines(self):
        self.table("origin", ROWS)
        out = self.ok("--jsonl", "-c", "SELECT id, t, b FROM default.origin WHERE id < 3 ORDER BY id")
        self.assertEqual([json.loads(line) for line in out.splitlines()],
                         [{"id": "1", "t": "1970-01-02T03:04:05.123456Z", "b": 'a,"b"\nc'}, {"id": "2", "t": None, "b": ""}])
        p = self.start("--jsonl", "--subscribe", "SELECT id, d FROM default.origin WHERE id > 2")
        first = json.loads(self.line(p, "{"))
        self.assertEqual((first["type"], first["row"]["id"], first["row"]["d"]), ("row", "9007199254740993", "0044-03-15 BC"))
        self.root.sql("INSERT INTO default.origin (id, d) VALUES (3, '2024-02-29')")
        change = json.loads(self.line(p, "{"))
        self.assertEqual((change["type"], change["row"]["d"]), ("insert", "2024-02-29"))
        self.root.sql("UPDATE default.origin SET d = '2024-03-01' WHERE id = 3")
        change = json.loads(self.line(p, "{"))
        self.assertEqual((change["type"], change["old"]["d"], change["row"]["d"]), ("update", "2024-02-29", "2024-03-01"))
        self.root.sql("DELETE FROM default.origin WHERE id = 3")
        change = json.loads(self.line(p, "{"))
        self.assertEqual((change["type"], "row" in change, change["old"]["id"]), ("delete", False, "3"))

    def test_answers_into_a_file_and_timing(self):
        path = os.path.join(self.home, "answers.txt")
        out = self.ok(text="\\timing off\n\\o ~/answers.txt\nSELECT 41 AS a;\n\\o\nSELECT 42 AS a;\n")
        self.assertNotIn("41", out)
        self.assertIn("42", out)
        self.assertNotIn("Took", out)
        with open(path) as f:
            self.assertIn("41", f.read())

    def test_a_table_is_described(self):
        self.table("origin")
        out = self.ok("-c", "\\d+ default.origin")
        for text in ("default.origin: shared table, private", "primary key", "CREATE TABLE default.origin", "logical_rows"):
            self.assertIn(text, out)
