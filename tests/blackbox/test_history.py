"""Rows that were flushed to segments: one table with the rows that were not, in every way of reading and writing."""
import datetime
import decimal
import json
import os
import random
import re
import shutil
import socket
import tempfile
import threading
import time
import unittest

from kalamdb import GENEROUS, Live, Server, SqlError, sized
from parquet import read_parquet
from test_jobs import ended, job, job_of, wait_for


def flush(root, table):
    """Waits for the end; the message of the job, or of the statement when there was nothing to do."""
    results = root.sql("STORAGE FLUSH TABLE " + table)
    if "Job ID" not in results[0]["message"]:
        return results[0]["message"]
    job = ended(root, job_of(results))
    assert job["status"] == "completed", job
    return job["message"]


def compact(root, table):
    job = ended(root, job_of(root.sql("STORAGE COMPACT TABLE " + table)))
    assert job["status"] == "completed", job
    return job["message"]


def flip_a_bit(path):
    with open(path, "r+b") as file:
        middle = os.path.getsize(path) // 2
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, middle)[0] ^ 1]), middle)


def segments(server):
    return [os.path.join(folder, name) for folder, _, names in os.walk(server.directory + "/data/storage") for name in names
            if name.endswith(".parquet")]


TYPES = [("b", "BOOLEAN", "TRUE"), ("s", "SMALLINT", "-7"), ("i", "INT", "2147483647"), ("l", "BIGINT", "-9223372036854775807"),
         ("f", "FLOAT", "1.5"), ("d", "DOUBLE", "0.1"), ("n", "DECIMAL(38, 10)", "1234567890123456789012345678.0123456789"),
         ("t", "TEXT", "'ü''\"\\ \u4e2d'"), ("j", "JSON", "'{\"a\": [1, null]}'"), ("y", "BYTES", "'\\x00ff10'"), ("day", "DATE", "'1969-07-20'"),
         ("clock", "TIME", "'23:59:59.999999'"), ("at", "TIMESTAMP", "'2026-01-02 03:04:05.678901'"), ("dt", "DATETIME", "'1900-01-01 00:00:00'"),
         ("u", "UUID", "'00112233-4455-6677-8899-aabbccddeeff'"), ("e", "EMBEDDING(3)", "'[0.5, -1, 3.25]'")]

FORMS = ["SELECT * FROM {t} ORDER BY id", "SELECT id, v FROM {t} WHERE id = {k}", "SELECT id, v FROM {t} WHERE id IN ({k}, {l}, -1)",
         "SELECT id, v, n FROM {t} WHERE id > {k} ORDER BY id LIMIT 7", "SELECT id FROM {t} ORDER BY id DESC LIMIT 5",
         "SELECT id, _seq FROM {t} ORDER BY _seq DESC LIMIT 9", "SELECT COUNT(*), SUM(n), MIN(id), MAX(v) FROM {t}",
         "SELECT n % 3, COUNT(*), SUM(n) FROM {t} GROUP BY n % 3 ORDER BY 1", "SELECT a.id, b.id FROM {t} a JOIN {t} b ON a.n = b.id ORDER BY a.id, b.id",
         "SELECT id FROM {t} WHERE v LIKE '%1%' ORDER BY id", "SELECT id FROM {t} WHERE n = (SELECT MAX(n) FROM {t}) ORDER BY id",
         "SELECT id, _deleted FROM {t} WHERE _deleted = false ORDER BY id"]


class History(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server(extra=GENEROUS + "[flush]\ncheck_interval_seconds = 1\n").start()
        cls.root = cls.server.login()
        cls.root.sql("CREATE NAMESPACE h")
        for name in ("ann", "bob"):
            cls.root.sql("CREATE USER '%s' WITH PASSWORD 'pw-of-the-account' ROLE user" % name)

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def test_every_type_is_the_same_after_a_flush(self):
        columns = ", ".join("%s %s" % (name, kind) for name, kind, _ in TYPES)
        self.root.sql("CREATE TABLE h.types (id INT PRIMARY KEY, %s) WITH (TYPE = 'SHARED')" % columns)
        self.root.sql("INSERT INTO h.types VALUES (1, %s)" % ", ".join(value for _, _, value in TYPES))
        self.root.sql("INSERT INTO h.types (id, d) VALUES (2, NULL), (3, 0), (4, CAST('-0' AS DOUBLE))")
        forms = ["SELECT * FROM h.types ORDER BY id", "SELECT * FROM h.types WHERE id = 1", "SELECT t.* FROM h.types t JOIN h.types o ON t.id = o.id ORDER BY t.id"]
        forms.append("SELECT CAST(d AS TEXT) FROM h.types ORDER BY id")
        forms += ["SELECT %s, COUNT(*) FROM h.types GROUP BY %s ORDER BY 2, 1" % (name, name) for name, kind, _ in TYPES if kind != "EMBEDDING(3)"]
        before = [self.root.sql(form)[0] for form in forms]
        self.assertIn("Flushed h:types successfully (4 rows, 1 files)", flush(self.root, "h.types"))
        for form, result in zip(forms, before):
            self.assertEqual(self.root.sql(form)[0], result, form)

    def test_rows_that_lie_in_several_groups_of_one_file_are_read_together(self):
        self.root.sql("CREATE TABLE h.groups (id UUID PRIMARY KEY DEFAULT gen_random_uuid(), n INT, v TEXT) WITH (TYPE = 'SHARED');"
                      "INSERT INTO h.groups (n, v) SELECT i, 'v' || i FROM generate_series(1, 70000) i")
        forms = ["SELECT id, n, v FROM h.groups WHERE id > '%x0000000-0000-0000-0000-000000000000' ORDER BY id LIMIT %d" % (first, rows)
                 for first in range(4) for rows in (2, 5, 30, 100)]
        before = [self.root.rows(form) for form in forms]
        flush(self.root, "h.groups")
        self.assertEqual([self.root.rows(form) for form in forms], before)

    def test_a_file_that_is_larger_than_the_memory_of_queries_is_read_in_every_way(self):
        with Server(extra=GENEROUS + "[datafusion]\nmemory_limit = 33554432\n") as server:
            root = server.login()
            root.sql("CREATE TABLE wide (id INT PRIMARY KEY, v TEXT)")
            for first in range(0, 24000, 2000):
                root.sql("INSERT INTO wide SELECT i, repeat(md5(i::text), 64) FROM generate_series(%d, %d) i" % (first, first + 1999))
            forms = ["SELECT id, md5(v) FROM wide WHERE id IN (%s)" % ", ".join(map(str, range(0, 24000, step))) for step in (23999, 1000, 400)]
            forms.append("SELECT max(v), sum(length(v)) FROM wide")
            before = [root.rows(form) for form in forms]
            flush(root, "default.wide")
            for form, rows in zip(forms, before):
                self.assertEqual(root.rows(form), rows, form)

            # A walk that began with short rows asks for many long ones at once.
            root.sql("CREATE TABLE uneven (id INT PRIMARY KEY, v TEXT); INSERT INTO uneven SELECT i, 's' FROM generate_series(-5500, -1) i")
            for first in range(0, 6000, 1000):
                root.sql("INSERT INTO uneven SELECT i, repeat(md5(i::text), 256) FROM generate_series(%d, %d) i" % (first, first + 999))
            flush(root, "default.uneven")
            root.sql("CREATE UNIQUE INDEX ON uneven (left(v, 32)) WHERE id >= 0")
            self.assertEqual(root.rows("SELECT id FROM uneven WHERE id >= 0 AND left(v, 32) = md5('5999')"), [[5999]])

    def test_other_programs_read_the_files(self):
        columns = ", ".join("%s %s" % (name, kind) for name, kind, _ in TYPES)
        self.root.sql("CREATE TABLE h.open (id INT PRIMARY KEY, %s) WITH (TYPE = 'SHARED')" % columns)
        self.root.sql("INSERT INTO h.open VALUES (1, %s)" % ", ".join(value for _, _, value in TYPES))
        self.root.sql("INSERT INTO h.open (id) VALUES (2)")
        flush(self.root, "h.open")
        self.root.sql("UPDATE h.open SET t = 'newer' WHERE id = 2")
        flush(self.root, "h.open")
        number = self.root.value("SELECT _seq FROM h.open WHERE id = 2")
        files = [path for path in segments(self.server) if "/h/open/" in path]
        table = read_parquet(sorted(files, key=os.path.getmtime))
        self.assertEqual(list(table), ["id"] + [name for name, _, _ in TYPES] + ["_seq", "_deleted"])
        self.assertEqual((table["id"], table["_deleted"]), ([1, 2, 2], [False] * 3))
        self.assertEqual((table["t"][2], table["_seq"][2]), ("newer", int(number)))
        expected = {"b": True, "s": -7, "i": 2147483647, "l": -9223372036854775807, "f": 1.5, "d": 0.1, "t": "ü'\"\\ \u4e2d", "y": b"\x00\xff\x10",
                    "n": decimal.Decimal("1234567890123456789012345678.0123456789"), "day": datetime.date(1969, 7, 20), "e": [0.5, -1, 3.25],
                    "clock": datetime.time(23, 59, 59, 999999), "at": datetime.datetime(2026, 1, 2, 3, 4, 5, 678901), "dt": datetime.datetime(1900, 1, 1)}
        self.assertEqual({name: table[name][0] for name in expected}, expected)
        self.assertEqual(json.loads(table["j"][0]), {"a": [1, None]})
        self.assertIn(str(table["u"][0]).replace("-", ""), ("00112233445566778899aabbccddeeff", str(bytes.fromhex("00112233445566778899aabbccddeeff"))))
        self.assertEqual([table[name][1] for name, _, _ in TYPES], [None] * len(TYPES))
        with open(os.path.join(os.path.dirname(files[0]), "manifest.json")) as manifest:
            text = manifest.read()
        for path in files:
            self.assertIn(os.path.basename(path), text)

    def test_every_form_of_reading_agrees_with_rows_hot_cold_and_mixed(self):
        for kind in ("SHARED", "USER"):
            name = "h.forms_" + kind.lower()
            for table in (name, name + "_hot"):
                self.root.sql("CREATE TABLE %s (id INT PRIMARY KEY, v TEXT, n INT) WITH (TYPE = '%s')" % (table, kind))
            chance = random.Random(3)
            for step in range(8):
                statements = ["INSERT INTO {t} (id, v, n) VALUES " + ", ".join("(%d, 'v%d', %d)" % (i, i, i % 7) for i in range(step * 40, step * 40 + 40)),
                              "UPDATE {t} SET n = n + 1, v = v || 'x' WHERE id %% 11 = %d" % step, "DELETE FROM {t} WHERE id %% 13 = %d" % step,
                              "UPDATE {t} SET n = 100 WHERE id = %d" % chance.randrange(step * 40 + 40),
                              "DELETE FROM {t} WHERE id = %d" % chance.randrange(step * 40 + 40)]
                for statement in statements:
                    counts = [self.root.sql(statement.format(t=t))[0]["row_count"] for t in (name, name + "_hot")]
                    self.assertEqual(counts[0], counts[1], statement)
                if step % 2 == 0:
                    self.assertIn("successfully", flush(self.root, name))
                for form in FORMS:
                    values = {"k": chance.randrange(step * 40 + 40), "l": chance.randrange(step * 40 + 40)}
                    if "_seq" in form or "*" in form.split("FROM")[0].replace("COUNT(*)", ""):
                        form = form.replace("*", "id, v, n").replace("id, _seq", "id")
                    cold, hot = [self.root.rows(form.format(t=t, **values)) for t in (name, name + "_hot")]
                    self.assertEqual(cold, hot, "%s, step %d" % (form, step))

    def test_statements_that_were_planned_before_a_flush_go_on(self):
        self.root.sql("CREATE TABLE h.plans (id INT PRIMARY KEY, n INT) WITH (TYPE = 'SHARED')")
        self.root.sql("INSERT INTO h.plans VALUES (1, 1), (2, 2), (3, 3)")
        statements = ["UPDATE h.plans SET n = n + 1 WHERE n = (SELECT MAX(n) FROM h.plans)", "DELETE FROM h.plans WHERE n = (SELECT MIN(n) FROM h.plans)",
                      "INSERT INTO h.plans SELECT MAX(id) + 1, SUM(n) FROM h.plans HAVING COUNT(*) > 0", "SELECT n, COUNT(*) FROM h.plans GROUP BY n"]
        for _ in range(3):
            self.assertEqual([self.root.sql(s)[0]["row_count"] for s in statements[:3]], [1, 1, 1])
            self.root.rows(statements[3])
            flush(self.root, "h.plans")
        self.assertEqual(len(self.root.rows(statements[3])), 3)

    def test_a_deleted_row_stays_deleted_and_its_key_is_free(self):
        self.root.sql("CREATE TABLE h.gone (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        self.root.sql("INSERT INTO h.gone VALUES (1, 'a'), (2, 'b')")
        flush(self.root, "h.gone")
        self.assertIn("Primary key violation", self.root.error("INSERT INTO h.gone VALUES (1, 'again')").message)
        self.root.sql("DELETE FROM h.gone WHERE id = 1")
        for round_ in range(3):
            self.root.sql("INSERT INTO h.gone VALUES (%d, 'other')" % (10 + round_))
            flush(self.root, "h.gone")
            self.assertEqual(self.root.rows("SELECT id FROM h.gone WHERE id < 10"), [[2]])
            self.assertEqual(int(self.root.value("SELECT COUNT(*) FROM h.gone")), 2 + round_)
        self.root.sql("INSERT INTO h.gone VALUES (1, 'new')")
        self.assertEqual(self.root.rows("SELECT v FROM h.gone WHERE id = 1"), [["new"]])
        flush(self.root, "h.gone")
        self.assertEqual(self.root.rows("SELECT v FROM h.gone WHERE id <= 2 ORDER BY id"), [["new"], ["b"]])
        self.assertEqual(self.root.sql("INSERT INTO h.gone VALUES (2, 'x') ON CONFLICT (id) DO UPDATE SET v = h.gone.v || EXCLUDED.v RETURNING v")[0]["rows"], [["bx"]])
        self.assertEqual(self.root.rows("SELECT id, v FROM h.gone WHERE _deleted = true"), [])

    def test_compaction_leaves_one_file_without_former_rows(self):
        self.root.sql("CREATE TABLE h.small (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        for first in range(0, 50, 10):
            self.root.sql("INSERT INTO h.small VALUES " + ", ".join("(%d, 'v%d')" % (i, i) for i in range(first, first + 10)))
            flush(self.root, "h.small")
        self.root.sql("UPDATE h.small SET v = 'new' WHERE id % 10 = 3")
        self.root.sql("DELETE FROM h.small WHERE id % 10 = 4")
        before = self.root.rows("SELECT * FROM h.small ORDER BY id")
        self.assertIn("(5 segments became 1, 10 former rows dropped)", compact(self.root, "h.small"))
        self.assertEqual(self.root.rows("SELECT * FROM h.small ORDER BY id"), before)
        for _ in range(2):
            self.root.sql("UPDATE h.small SET v = v || '!' WHERE id < 5")
            flush(self.root, "h.small")
            compact(self.root, "h.small")
        self.assertEqual(self.root.rows("SELECT id, v FROM h.small WHERE id < 5 ORDER BY id"), [[0, "v0!!"], [1, "v1!!"], [2, "v2!!"], [3, "new!!"]])
        self.assertEqual(int(self.root.value("SELECT COUNT(*) FROM h.small")), 45)
        wait_for(lambda: len([p for p in segments(self.server) if "/small/" in p]) <= 1, 30)
        self.assertEqual(len([p for p in segments(self.server) if "/small/" in p]), 1, "old files are deleted")

    def test_many_segments_are_merged_by_themselves(self):
        self.root.sql("CREATE TABLE h.many (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        for i in range(35):
            self.root.sql("INSERT INTO h.many VALUES (%d)" % i)
            flush(self.root, "h.many")
        manifest = self.root.value("SELECT manifest_json FROM system.manifest WHERE table_name = 'many'")
        self.assertLess(manifest.count('"status"') if isinstance(manifest, str) else len(manifest["segments"]), 10)
        self.assertEqual(int(self.root.value("SELECT COUNT(*) FROM h.many")), 35)

    def test_altered_tables_read_old_segments_in_their_new_shape(self):
        self.root.sql("CREATE TABLE h.shape (id INT PRIMARY KEY, old TEXT, n INT, gone TEXT) WITH (TYPE = 'SHARED')")
        self.root.sql("INSERT INTO h.shape VALUES (1, 'a', 5, 'x')")
        flush(self.root, "h.shape")
        for change in ("ADD COLUMN extra TEXT DEFAULT 'd'", "RENAME COLUMN old TO renamed", "DROP COLUMN gone", "ALTER COLUMN n TYPE BIGINT",
                       "ADD COLUMN gone INT"):
            self.root.sql("ALTER TABLE h.shape " + change)
        self.root.sql("INSERT INTO h.shape (id, renamed, n, extra, gone) VALUES (2, 'b', 5000000000, 'e', 7)")
        expected = [[1, "a", "5", "d", None], [2, "b", "5000000000", "e", 7]]
        for form in ("SELECT id, renamed, n, extra, gone FROM h.shape ORDER BY id", "SELECT id, renamed, n, extra, gone FROM h.shape WHERE id IN (1, 2)",
                     "SELECT s.id, s.renamed, s.n, s.extra, s.gone FROM h.shape s JOIN h.shape o ON s.id = o.id ORDER BY s.id"):
            rows = [[row[0], row[1], str(row[2]), row[3], row[4]] for row in self.root.rows(form)]
            self.assertEqual(rows, expected, form)
        flush(self.root, "h.shape")
        self.assertEqual(self.root.value("SELECT SUM(n) FROM h.shape"), self.root.value("SELECT CAST(5000000005 AS BIGINT)"))

    def test_a_compaction_rewrites_a_file_from_before_a_change_of_columns(self):
        self.root.sql("CREATE TABLE default.older (id INT PRIMARY KEY, n INT); INSERT INTO default.older VALUES (1, 1)")
        flush(self.root, "default.older")
        for change in ("ALTER n TYPE TEXT", "ADD b BYTES DEFAULT 'ab'"):
            self.root.sql("ALTER TABLE default.older " + change)
            self.assertIn("became 1", compact(self.root, "default.older"))

    def test_a_write_searches_many_flushed_rows_as_fast_as_a_query(self):
        self.root.sql("CREATE TABLE default.mixed (id TEXT PRIMARY KEY, n INT, s TEXT);"
                      "INSERT INTO default.mixed SELECT md5(i::text), i, md5((-i)::text) FROM generate_series(1, 100000) i")
        flush(self.root, "default.mixed")
        self.root.sql("INSERT INTO default.mixed VALUES ('z', 0, 'hot'), ('0', 1, 'hot')")
        wanted = self.root.rows("SELECT id FROM default.mixed WHERE n < 5")
        self.assertEqual(self.root.rows("UPDATE default.mixed SET n = n - 1 WHERE n < 5 RETURNING id"), wanted)
        self.root.sql("BEGIN; UPDATE default.mixed SET n = -5 WHERE n = 7; DELETE FROM default.mixed WHERE n < 4; COMMIT")
        self.assertEqual(self.root.rows("SELECT n FROM default.mixed WHERE n < 9 ORDER BY n"), [[5], [6], [8]])

        def seconds(sql):
            before = self.server.cpu_seconds()
            for _ in range(10):
                self.root.sql(sql + " FROM default.mixed WHERE n < 0")
            return self.server.cpu_seconds() - before
        self.assertLess(seconds("DELETE"), 3 * seconds("SELECT id") + 0.3)

    def test_owners_have_segments_of_their_own(self):
        self.root.sql("CREATE TABLE h.notes (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
        ann, bob = [self.server.login(name, "pw-of-the-account") for name in ("ann", "bob")]
        ann.sql("INSERT INTO h.notes VALUES (1, 'of ann'), (2, 'too')")
        bob.sql("INSERT INTO h.notes VALUES (1, 'of bob')")
        self.assertIn("(3 rows, 2 files)", flush(self.root, "h.notes"))
        self.assertEqual(ann.rows("SELECT v FROM h.notes ORDER BY id"), [["of ann"], ["too"]])
        self.assertEqual(int(bob.value("SELECT COUNT(*) FROM h.notes")), 1)
        self.assertEqual(int(self.root.value("SELECT COUNT(*) FROM h.notes")), 0)
        scopes = {row[0]: row[1] for row in self.root.rows("SELECT scope, sync_state FROM system.manifest WHERE table_name = 'notes'")}
        self.assertEqual(scopes, {"ann": "in_sync", "bob": "in_sync"})
        self.assertEqual([m["scope"] for m in ann.dicts("SHOW MANIFEST") if m["table_name"] == "notes"], ["ann"])
        files = [path for path in segments(self.server) if "/notes/" in path]
        self.assertEqual(len(files), 2)
        self.assertEqual(ann.error("STORAGE FLUSH TABLE h.notes").status, 403)
        self.root.sql("DROP TABLE h.notes")
        wait_for(lambda: not any("/notes/" in path for path in segments(self.server)), 30)
        self.assertEqual([path for path in segments(self.server) if "/notes/" in path], [])

    def test_live_queries_and_transactions_read_cold_rows(self):
        self.root.sql("CREATE TABLE h.live (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        self.root.sql("INSERT INTO h.live VALUES " + ", ".join("(%d, 'v%d')" % (i, i) for i in range(300)))
        flush(self.root, "h.live")
        self.root.sql("INSERT INTO h.live VALUES (1000, 'hot')")
        live = Live(self.server, self.root.token)
        everything = live.subscribe("SELECT id, v FROM h.live", {"batch_size": 100})
        self.assertEqual(sorted(row["id"] for row in everything.rows), list(range(300)) + [1000])
        some = live.subscribe("SELECT id, v FROM h.live WHERE v = 'v7'")
        self.assertEqual([row["id"] for row in some.rows], [7])
        self.root.sql("UPDATE h.live SET v = 'other' WHERE id = 7")
        changes = [some.next() for _ in range(1)]
        self.assertEqual(changes[0]["change_type"], "delete", changes)
        self.root.sql("DELETE FROM h.live WHERE id = 8")
        seen = []
        while not any(c["change_type"] == "delete" for c in seen):
            seen.append(everything.next())
        self.assertEqual([c["change_type"] for c in seen], ["update", "delete"], seen)
        live.close()
        results = self.root.sql("BEGIN; UPDATE h.live SET v = 'tx' WHERE id IN (1, 2); DELETE FROM h.live WHERE id = 3; "
                                "SELECT COUNT(*) FROM h.live; SELECT v, COUNT(*) FROM h.live WHERE id < 4 GROUP BY v ORDER BY v; "
                                "SELECT id, v FROM h.live WHERE id < 4 ORDER BY id; COMMIT")
        self.assertEqual(results[1]["rows"], self.root.rows("SELECT COUNT(*) FROM h.live"))
        self.assertEqual(results[3]["rows"], [[0, "v0"], [1, "tx"], [2, "tx"]])
        self.assertEqual(self.root.rows("SELECT id, v FROM h.live WHERE id < 4 ORDER BY id"), results[3]["rows"])

    def test_policies_flush_by_rows_and_by_time(self):
        for name, policy in (("by_rows", "rows:50"), ("by_time", "interval:1"), ("by_both", "rows:1000,interval:1")):
            self.root.sql("CREATE TABLE h.%s (id INT PRIMARY KEY) WITH (TYPE = 'SHARED', FLUSH_POLICY = '%s')" % (name, policy))
            self.root.sql("INSERT INTO h.%s VALUES " % name + ", ".join("(%d)" % i for i in range(60)))
        wanted = {"by_rows", "by_time", "by_both"}
        wait_for(lambda: wanted <= {row[0] for row in self.root.rows("SELECT table_name FROM system.manifest")}, 30)
        self.assertLessEqual(wanted, {row[0] for row in self.root.rows("SELECT table_name FROM system.manifest")})
        for name in wanted:
            self.assertEqual(len(self.root.rows("SELECT id FROM h.%s" % name)), 60)

    def test_what_is_asked_for_in_vain_is_said(self):
        self.root.sql("CREATE TABLE h.words (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        self.root.sql("CREATE TABLE h.events (id INT) WITH (TYPE = 'STREAM', TTL_SECONDS = 100)")
        self.assertEqual(flush(self.root, "h.words"), "Storage flush skipped: no pending writes for table 'h.words'")
        for statement, words in (("STORAGE FLUSH TABLE words", "Table name must be qualified (namespace.table) for STORAGE FLUSH TABLE"),
                                 ("STORAGE FLUSH TABLE h.none", "Table h.none not found"),
                                 ("STORAGE FLUSH TABLE h.events", "STORAGE FLUSH TABLE is not supported for STREAM tables"),
                                 ("STORAGE FLUSH TABLE h.words now", "Unexpected tokens after STORAGE FLUSH TABLE. Found: now")):
            self.assertIn(words, self.root.error(statement).message)
        self.root.sql("CREATE NAMESPACE h2; CREATE TABLE h2.a (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); INSERT INTO h2.a VALUES (1)")
        self.assertIn("Storage flush started for 1 table(s) in namespace 'h2'. Job IDs: [FL-", self.root.sql("STORAGE FLUSH ALL IN h2")[0]["message"])

    def test_a_parameter_keeps_what_follows_a_nul(self):
        self.root.sql("CREATE TABLE h.nul (id INT PRIMARY KEY, s TEXT) WITH (TYPE = 'SHARED'); INSERT INTO h.nul VALUES (1, 'abc')")
        self.assertEqual(self.root.rows("SELECT s LIKE $1, length($1 || left(s, 0)), length($1) FROM h.nul AS analytical(id)", ["abc\0x"]), [[False, 5, 5]])

    def test_the_statistics_count_the_segments(self):
        self.root.sql("CREATE TABLE counted (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        for flushed in range(2):
            self.assertEqual(self.root.dicts("SHOW STATS FOR TABLE counted")[0]["flushed_segments"], str(flushed))
            self.root.sql("INSERT INTO counted VALUES (%d)" % flushed)
            flush(self.root, "default.counted")

    def test_a_window_over_all_rows_has_a_key_when_no_row_is_hot(self):
        """Without one, a race in DuckDB fails about one query in two hundred, or ends the process."""
        self.root.sql("CREATE TABLE paged (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); INSERT INTO paged VALUES (1), (2), (3)")
        flush(self.root, "default.paged")
        for call, values in (("count(*) OVER ()", ["3", "3"]), ("sum(id) OVER (ROWS 1 PRECEDING)", ["1", "3"]), ("lag(id, id - 1) OVER ()", [1, 1])):
            query = "SELECT id, %s FROM paged ORDER BY id LIMIT 2" % call
            self.assertIn("kdb_position", str(self.root.rows("EXPLAIN " + query)))
            for _ in range(200):
                self.assertEqual(self.root.rows(query), [[1, values[0]], [2, values[1]]])

    def test_each_use_of_a_named_window_counts_with_its_length(self):
        query = "SELECT %s FROM generate_series(1, 2) x WINDOW w AS (PARTITION BY '%s')" % (", ".join(["count(*) OVER w"] * 1000), "a" * 500_000)
        self.assertIn("columns and values", self.root.error(query).message)

    def test_a_lost_segment_is_an_error_of_what_needs_it(self):
        self.root.sql("CREATE TABLE h.lost (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        self.root.sql("INSERT INTO h.lost VALUES (1, 'a')")
        flush(self.root, "h.lost")
        self.root.sql("INSERT INTO h.lost VALUES (2, 'b')")
        path = [p for p in segments(self.server) if "/lost/" in p][0]
        os.rename(path, path + ".away")
        self.assertEqual(self.root.rows("SELECT v FROM h.lost WHERE id = 2"), [["b"]])
        for form in ("SELECT v FROM h.lost WHERE id = 1", "SELECT COUNT(*) FROM h.lost", "UPDATE h.lost SET v = 'c' WHERE id = 1"):
            self.assertIn(os.path.basename(path), self.root.error(form).message)
        os.rename(path + ".away", path)
        self.assertEqual(self.root.rows("SELECT v FROM h.lost ORDER BY id"), [["a"], ["b"]])

    def test_a_damaged_segment_fails_the_compaction_and_nothing_else(self):
        self.root.sql("CREATE TABLE h.damaged (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        for i in range(3):
            self.root.sql("INSERT INTO h.damaged VALUES (%d, 'v%d')" % (i, i))
            flush(self.root, "h.damaged")
        path = sorted((p for p in segments(self.server) if "/damaged/" in p), key=os.path.getmtime)[1]
        name = os.path.basename(path)
        with open(path, "rb") as file:
            good = file.read()
        with open(path, "wb") as file:
            file.write(good[:50] + bytes(len(good) - 50))
        job = ended(self.root, job_of(self.root.sql("STORAGE COMPACT TABLE h.damaged")))
        self.assertEqual(job["status"], "failed")
        self.assertIn(name, job["message"])
        self.assertEqual(self.root.rows("SELECT v FROM h.damaged WHERE id IN (0, 2)"), [["v0"], ["v2"]])
        self.assertIn(name, self.root.error("SELECT v FROM h.damaged WHERE id = 1").message)
        self.root.sql("INSERT INTO h.damaged VALUES (3, 'v3')")
        flush(self.root, "h.damaged")
        with open(path, "wb") as file:
            file.write(good)
        self.assertIn("became 1", compact(self.root, "h.damaged"))
        self.assertEqual(self.root.rows("SELECT v FROM h.damaged ORDER BY id"), [["v%d" % i] for i in range(4)])

    def test_a_compaction_notices_damage_that_came_after_the_first_read(self):
        self.root.sql("CREATE TABLE h.rotten (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        for i in range(2):
            self.root.sql("INSERT INTO h.rotten VALUES ($1, $2)", [i, os.urandom(5000).hex()])
            flush(self.root, "h.rotten")
        self.root.sql("SELECT * FROM h.rotten")
        path = next(p for p in segments(self.server) if "/rotten/" in p)
        before = os.stat(path)
        flip_a_bit(path)
        os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))  # as a disk damages it
        self.assertIn("it is not what was written", ended(self.root, job_of(self.root.sql("STORAGE COMPACT TABLE h.rotten")))["message"])
        self.root.sql("DROP TABLE h.rotten")

    def test_a_file_that_a_program_changes_after_the_first_read_is_checked_again(self):
        self.root.sql("CREATE TABLE h.edited (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        self.root.sql("INSERT INTO h.edited VALUES (1, $1)", [os.urandom(5000).hex()])
        flush(self.root, "h.edited")
        path = next(p for p in segments(self.server) if "/edited/" in p)
        os.utime(path, (0, 0))  # the time of the change differs from this one, however coarse the clock is
        self.root.sql("SELECT * FROM h.edited")
        flip_a_bit(path)
        self.assertIn("it is not what was written", self.root.error("SELECT * FROM h.edited").message)
        self.root.sql("DROP TABLE h.edited")

    def test_one_owner_s_damaged_segment_does_not_stop_the_merges_of_others(self):
        self.root.sql("CREATE TABLE h.shared_fate (id INT PRIMARY KEY) WITH (TYPE = 'USER')")
        for i in range(2):
            for name in ("ann", "bob"):
                self.server.login(name, "pw-of-the-account").sql("INSERT INTO h.shared_fate VALUES (%d)" % i)
            flush(self.root, "h.shared_fate")
        os.truncate(next(p for p in segments(self.server) if "/shared_fate/" in p and "/ann/" in p), 10)
        self.assertEqual(ended(self.root, job_of(self.root.sql("STORAGE COMPACT TABLE h.shared_fate")))["status"], "failed")
        manifests = self.root.rows("SELECT scope, manifest_json FROM system.manifest WHERE table_name = 'shared_fate'")
        self.assertEqual({owner: len(json.loads(text)["segments"]) for owner, text in manifests}, {"ann": 2, "bob": 1})
        self.root.sql("DROP TABLE h.shared_fate")

    def test_many_rows_without_their_large_vector_are_flushed(self):
        self.root.sql("CREATE TABLE h.sparse (id INT PRIMARY KEY, e EMBEDDING(8192)) WITH (TYPE = 'SHARED')")
        self.root.sql("INSERT INTO h.sparse (id) SELECT g FROM generate_series(1, 2000) g(g)")
        self.assertIn("2000 rows", flush(self.root, "h.sparse"))

    def test_accounts_are_erased_while_their_rows_are_flushed(self):
        self.root.sql("CREATE TABLE h.leaving (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
        for turn in range(5):
            names = ["leaver%d-%d" % (turn, i) for i in range(4)]
            for name in names:
                self.root.sql("CREATE USER '%s' WITH PASSWORD 'pw-of-the-account' ROLE user" % name)
                for first in (0, 300):
                    self.root.sql("EXECUTE AS USER '%s' (INSERT INTO h.leaving VALUES %s)" % (
                        name, ", ".join("(%d, 'v%d')" % (i, i) for i in range(first, first + 300))))
                    if turn % 2:
                        flush(self.root, "h.leaving")
            begun = [self.root.sql("STORAGE %s TABLE h.leaving" % ("COMPACT" if turn % 2 else "FLUSH"))]
            begun += [self.root.sql("DROP USER '%s' CASCADE" % name) for name in names]
            for results in begun:
                self.assertEqual(ended(self.root, job_of(results))["status"], "completed")
            self.assertEqual(self.root.rows("SELECT scope FROM system.manifest WHERE table_name = 'leaving'"), [])
            wait_for(lambda: not [path for path in segments(self.server) if "/leaving/" in path])
            self.assertEqual(self.root.rows("EXECUTE AS USER '%s' (SELECT id FROM h.leaving)" % names[0]), [])

    def test_a_dropped_table_takes_its_own_files_alone(self):
        self.root.sql("CREATE TABLE h.again (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        self.root.sql("INSERT INTO h.again VALUES (1, 'shared')")
        flush(self.root, "h.again")
        number = re.search(r"/@(\d+)/", [path for path in segments(self.server) if "/again/" in path][0])[1]
        reader = self.root.post({"sql": "SELECT 1", "transaction": "begin"})[1]["transaction"]
        cleanup = job_of(self.root.sql("DROP TABLE h.again"))
        self.root.sql("CREATE TABLE h.again (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
        self.root.sql("EXECUTE AS USER '%s' (INSERT INTO h.again VALUES (1, 'mine'))" % number)
        flush(self.root, "h.again")
        self.root.post({"sql": "ROLLBACK", "transaction": reader})
        self.assertEqual(ended(self.root, cleanup)["status"], "completed")
        self.assertEqual(self.root.rows("EXECUTE AS USER '%s' (SELECT v FROM h.again)" % number), [["mine"]])

    def test_a_renamed_table_keeps_its_directory_and_leaves_nothing_behind(self):
        self.root.sql("CREATE TABLE h.former (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); INSERT INTO h.former VALUES (1)")
        flush(self.root, "h.former")
        self.root.sql("ALTER TABLE h.former RENAME TO latter; INSERT INTO h.latter VALUES (2)")
        flush(self.root, "h.latter")
        folder, = {os.path.dirname(path) for path in segments(self.server) if "/former/" in path or "/latter/" in path}
        with open(folder + "/manifest.json") as f:
            named = [segment["path"] for segment in json.load(f)["segments"]]
        self.assertEqual(sorted(named + ["manifest.json"]), sorted(os.listdir(folder)))
        compact(self.root, "h.latter")
        ended(self.root, job_of(self.root.sql("DROP TABLE h.latter")))
        self.assertFalse(os.path.exists(folder))

    def test_results_name_their_jobs_and_their_namespace(self):
        self.root.sql("CREATE TABLE h.one (id INT PRIMARY KEY); CREATE TABLE h.two (id INT PRIMARY KEY); CREATE VIEW h.v AS SELECT * FROM h.one")
        used, made, shown, qualified, dropped = self.root.sql(
            "USE h; CREATE VIEW default.far AS SELECT id FROM one; SHOW CREATE TABLE default.far; SHOW CREATE TABLE h.v; DROP TABLE one, two CASCADE")
        self.assertEqual((used["namespace_id"], "job_ids" in made), ("h", False))
        self.assertRegex(shown["rows"][0][1], "^USE h;\\nCREATE VIEW")
        self.assertRegex(qualified["rows"][0][1], "^CREATE VIEW")
        self.assertEqual([ended(self.root, job)["status"] for job in dropped["job_ids"]], ["completed"] * 2)

    def test_a_query_for_newer_rows_needs_no_older_file(self):
        self.root.sql("CREATE TABLE h.since (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        files = []
        for i in range(3):
            self.root.sql("INSERT INTO h.since VALUES (%d)" % i)
            flush(self.root, "h.since")
            files += [path for path in segments(self.server) if "/since/" in path and path not in files]
        seqs = [int(row[0]) for row in self.root.rows("SELECT _seq FROM h.since ORDER BY id")]
        self.root.sql("INSERT INTO h.since VALUES (3)")
        os.remove(files[0])
        ids = lambda condition: self.root.rows("SELECT DISTINCT id FROM h.since WHERE _seq %s ORDER BY id" % condition)  # noqa: E731
        self.assertEqual([ids(">= %d" % seqs[1]), ids("> %d" % seqs[1]), ids("> %d" % seqs[2])], [[[1], [2], [3]], [[2], [3]], [[3]]])
        self.root.sql("DROP TABLE h.since")

    def test_large_rows_are_flushed_and_read(self):
        self.root.sql("CREATE TABLE h.large (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        for first in range(0, 9000, 150):
            self.root.sql("INSERT INTO h.large VALUES " + ", ".join("(%d, '%s')" % (i, os.urandom(2500).hex()) for i in range(first, first + 150)))
        last = self.root.value("SELECT v FROM h.large WHERE id = 8999")
        self.assertIn("(9000 rows, 1 files)", flush(self.root, "h.large"))
        self.assertEqual(self.root.value("SELECT v FROM h.large WHERE id = 8999"), last)
        self.root.sql("DROP TABLE h.large")

    def test_conditions_mean_the_same_for_rows_in_files(self):
        atoms = ["x = {v}", "x > {v}", "x <> {v}", "x IS NULL", "x IS DISTINCT FROM {v}", "x IS NOT DISTINCT FROM {v}", "COALESCE(x, {v}) = {v}",
                 "(x > {v}) IS NOT TRUE", "x IN ({v}, {w})", "x NOT IN ({v}, {w})", "x BETWEEN {w} AND {v}", "NULLIF(x, {v}) IS NULL"]
        pairs = ["%s %s %s" % (a, op, b) for a in atoms for b in atoms for op in ("OR", "AND")]
        forms = atoms + ["NOT (%s)" % atom for atom in atoms] + pairs[::sized(5, 1)]
        for kind, v, w, other in (("INT", "5", "3", "7"), ("REAL", "'0.1'", "'5'", "'1e-10'")):
            for fill, values in (("nulls", ["NULL"] * 3), ("mixed", [v, "NULL", other])):
                table = "h.%s_%s" % (fill, kind.lower())
                self.root.sql("CREATE TABLE %s (id INT PRIMARY KEY, x %s) WITH (TYPE = 'SHARED')" % (table, kind))
                self.root.sql("INSERT INTO %s VALUES %s" % (table, ", ".join("(%d, %s)" % pair for pair in enumerate(values))))
                asked = ["SELECT id FROM %s WHERE %s ORDER BY id" % (table, form.format(v=v, w=w)) for form in forms]

                def ask():
                    answers = [self.root.sql("; ".join(asked[i:i + 50])) for i in range(0, len(asked), 50)]
                    return [result["rows"] for answer in answers for result in answer]
                hot = ask()
                flush(self.root, table)
                for form, before, after in zip(asked, hot, ask()):
                    self.assertEqual(after, before, form)
                # A superseded row changes how the file is read.
                self.root.sql("UPDATE %s SET x = x WHERE id = 1" % table)
                for form, before, after in zip(asked, hot, ask()):
                    self.assertEqual(after, before, form)

    def test_no_expression_meets_a_former_row_in_a_file(self):
        self.root.sql("CREATE TABLE h.former (id INT PRIMARY KEY, body TEXT, at TIMESTAMP) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC')")
        self.root.sql("INSERT INTO h.former VALUES (1, '1', '2026-01-01'), (2, 'deleted', '2026-01-02'), (3, 'replaced', '2026-01-03'), "
                      "(4, '4', '2026-01-04')")
        flush(self.root, "h.former")
        self.root.sql("DELETE FROM h.former WHERE id = 2; UPDATE h.former SET body = '3' WHERE id = 3")
        ann = self.server.login("ann", "pw-of-the-account")
        for source, count in [
                ("h.former WHERE body::int > 0", 3),
                ("h.former WHERE id BETWEEN 2 AND 4 AND at > '2026-01-01' AND body >= '3' AND body::int > 0", 2),
                ("h.former WHERE CASE WHEN body = 'deleted' THEN 1 / (id - id) ELSE 1 END = 1", 3),
                ("(SELECT body::int AS n FROM h.former) t WHERE n > 1", 2),
                ("h.former a JOIN (VALUES (1), (4)) b(n) ON a.body::int = b.n", 2),
                ("h.former a JOIN h.former b ON a.body::int < b.body::int", 3),
                ("(SELECT body FROM h.former GROUP BY body HAVING body::int > 0) t", 3),
                ("h.former WHERE body::int IN (SELECT id FROM h.former)", 3)]:
            self.assertEqual(int(ann.value("SELECT count(*) FROM " + source)), count, source)
        # The file's statistics would make these conditions true without a look at the rows.
        self.root.sql("DELETE FROM h.former WHERE id = 4")
        for most in (3, 4):
            ann.error("SELECT count(*) FROM h.former WHERE (CAST(body || 'x' AS INT) > 0 OR id <= %d) IS TRUE" % most)
        plan = self.root.rows("EXPLAIN SELECT count(*) FROM h.former WHERE id >= 3 AND body::int > 0")[-1][1]
        self.assertIn("id >= 3", plan[plan.index("READ_PARQUET"):], "a plain comparison reaches the file")

    def test_an_aggregation_of_many_rows_in_files_meets_no_former_row(self):
        # From 100 000 rows on, several threads read the files.
        self.root.sql("CREATE TABLE h.large (id INT PRIMARY KEY, body TEXT, price DECIMAL(9, 2), e EMBEDDING(2), at TIMESTAMP) WITH (TYPE = 'SHARED')")
        self.addCleanup(self.root.sql, "DROP TABLE h.large")
        for first in range(1, 120001, 10000):
            self.root.sql("INSERT INTO h.large SELECT i, CASE i WHEN 7 THEN 'secret' ELSE (i %% 3)::text END, 0.25, '[1, 2]', '2026-01-01' "
                          "FROM generate_series(%d, %d) g(i)" % (first, first + 9999))
        flush(self.root, "h.large")
        self.root.sql("DELETE FROM h.large WHERE id = 7; UPDATE h.large SET body = '2' WHERE id = 3")
        self.assertEqual(self.root.rows("SELECT body::int, count(*)::int, sum(price)::text, count(e)::int, min(at)::text FROM h.large GROUP BY 1 ORDER BY 1"),
                         [[body, count, "%.2f" % (count / 4), count, "2026-01-01 00:00:00"] for body, count in enumerate((39999, 39999, 40001))])
        self.assertEqual(self.root.rows("SELECT count(DISTINCT body)::int, count(*)::int FROM h.large WHERE body::int >= 0"), [[3, 119999]])
        self.assertEqual(self.root.rows("SELECT n, (SELECT count(*)::int FROM h.large WHERE body::int > n) FROM (VALUES (1), (2)) v(n) ORDER BY n"),
                         [[1, 40001], [2, 0]])
        self.assertIn("count_star() = 0", self.root.rows("EXPLAIN SELECT sum(price) FROM h.large")[-1][1], "the side without an order")

    def test_no_function_meets_a_value_that_only_the_dictionary_of_a_file_has(self):
        # Few values in many rows, and no floating numbers: the file gets dictionaries.
        self.root.sql("CREATE TABLE h.coded (id INT PRIMARY KEY, good BOOLEAN, body TEXT, n INT) WITH (TYPE = 'SHARED');"
                      "INSERT INTO h.coded SELECT i, i > 1, CASE i WHEN 1 THEN 'secret(' ELSE (i % 9)::text END, CASE i WHEN 1 THEN 0 ELSE i % 9 + 1 END "
                      "FROM generate_series(1, 3000) g(i)")
        forms = ["body::int", "body::numeric(5, 1)", "body::json::text", "(body || ' days')::interval", "'x' ~ body", "chr(n)", "make_date(2020, 1, n)",
                 "split_part('a', ',', n)", "100 / n", "ln(n)", "ARRAY[body]::int[]", "CASE WHEN body ~ '^[0-9]$' THEN body::int END"]

        def ask(where=""):
            return [self.root.rows("SELECT DISTINCT %s FROM h.coded %s ORDER BY 1" % (form, where)) for form in forms]
        hot = ask("WHERE good")
        flush(self.root, "h.coded")
        self.assertEqual(ask("WHERE good"), hot)
        self.root.sql("DELETE FROM h.coded WHERE id = 1")
        self.assertEqual(ask(), hot)

    def test_null_embeddings_of_files_and_of_hot_rows_sort_as_equals(self):
        self.root.sql("CREATE TABLE h.nulls (id INT PRIMARY KEY, e EMBEDDING(300), n INT) WITH (TYPE = 'SHARED');"
                      "INSERT INTO h.nulls (id) SELECT i FROM generate_series(1, 5000) g(i)")
        flush(self.root, "h.nulls")
        self.root.sql("UPDATE h.nulls SET n = 1 WHERE id > 2; UPDATE h.nulls SET e = '%s' WHERE id = 4000" % ([1] * 300))
        self.assertEqual(self.root.rows("SELECT id FROM (SELECT id, e FROM h.nulls ORDER BY e NULLS FIRST, id LIMIT 4) t ORDER BY id"), [[1], [2], [3], [4]])
        self.assertEqual(self.root.rows("SELECT id FROM h.nulls WHERE e IS NOT NULL GROUP BY id"), [[4000]])

    def test_added_defaults_cannot_make_a_flush_endless(self):
        self.root.sql("CREATE TABLE h.wide (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); INSERT INTO h.wide VALUES (1)")
        add = "ALTER TABLE h.wide ADD %s TEXT DEFAULT '" + "x" * 10_000 + "'"
        self.root.sql(add % "a")
        self.root.sql("ALTER TABLE h.wide ALTER a DROP DEFAULT")  # the row still shows it
        self.assertIn("empty table only", self.root.error(add % "b").message)
        self.root.sql("ALTER TABLE h.wide DROP a")
        self.root.sql(add % "b")
        self.root.sql("DELETE FROM h.wide WHERE id = 1")
        self.root.sql(add % "c")

    def test_defaults_of_long_ago_hold_for_rows_in_files(self):
        self.root.sql("CREATE TABLE h.ides (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        self.root.sql("INSERT INTO h.ides VALUES (1)")
        flush(self.root, "h.ides")
        self.root.sql("ALTER TABLE h.ides ADD COLUMN day DATE DEFAULT '0044-03-15 BC'")
        self.root.sql("ALTER TABLE h.ides ADD COLUMN at TIMESTAMP DEFAULT '0044-03-15 12:00:00 BC'")
        wanted = [["0044-03-15 BC", "0044-03-15 12:00:00 BC"]]
        for form in ("SELECT CAST(day AS TEXT), CAST(at AS TEXT) FROM h.ides%s", "SELECT CAST(MIN(day) AS TEXT), CAST(MAX(at) AS TEXT) FROM h.ides%s"):
            for where in ("", " WHERE id = 1", " WHERE id < 5"):
                self.assertEqual(self.root.rows(form % where), wanted, form % where)


class OddPaths(unittest.TestCase):
    def test_a_data_directory_is_no_pattern(self):
        with tempfile.TemporaryDirectory(prefix="kalamdb-odd-") as parent:
            for name in ("a[1]", "b*", "c?"):
                directory = os.path.join(parent, name)
                os.mkdir(directory)
                with self.subTest(name), Server(directory=directory) as server:
                    root = server.login()
                    root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
                    root.sql("INSERT INTO t VALUES (1, 'x'), (2, 'x')")
                    flush(root, "default.t")
                    # As a pattern, the name would match this copy.
                    shutil.copytree(directory + "/data/storage", "%s/%s1/data/storage" % (parent, name[0]))
                    self.assertEqual(root.rows("SELECT v FROM t WHERE id = 2"), [["x"]])
                    self.assertEqual(root.rows("SELECT v, MAX(id) FROM t GROUP BY v"), [["x", 2]])


class OversizedRows(unittest.TestCase):
    def test_their_automatic_flush_pauses_while_others_go_on(self):
        with Server(extra=GENEROUS + "[flush]\ncheck_interval_seconds = 1\n[datafusion]\nmemory_limit = 3000000\n") as server:
            root = server.login()

            def last_run():
                return root.rows("SELECT status, message FROM system.jobs WHERE job_type = 'flush' AND finished_at IS NOT NULL "
                                 "ORDER BY finished_at DESC LIMIT 1")
            for name, columns in (("wide", ", v TEXT"), ("narrow", "")):
                root.sql("CREATE TABLE %s (id INT PRIMARY KEY%s) WITH (TYPE = 'SHARED', FLUSH_POLICY = 'rows:1')" % (name, columns))
            root.sql("INSERT INTO wide VALUES (1, repeat('x', 1000000))")
            (failed,) = wait_for(last_run, 30)
            self.assertEqual(failed[0], "failed")
            root.sql("INSERT INTO narrow VALUES (1)")
            wait_for(lambda: root.rows("SELECT 1 FROM system.manifest WHERE table_name = 'narrow'"), 30)
            wait_for(lambda: last_run()[0][0] == "completed", 30)  # it has not tried `wide` again


class Backlogs(unittest.TestCase):
    FILE_ROWS = 128 << 10

    def filled(self, rows, extra=""):
        root = self.enterContext(Server(extra=GENEROUS + extra)).login()
        root.sql("CREATE SHARED TABLE t (id INT PRIMARY KEY, v TEXT)")
        for first in range(0, rows, 50000):
            root.sql("INSERT INTO t SELECT i, md5(i::text) FROM generate_series(%d, %d) g(i)" % (first + 1, min(rows, first + 50000)))
        return root

    def test_a_flush_keeps_its_first_files_when_a_later_one_fails(self):
        root = self.filled(self.FILE_ROWS, "[datafusion]\nmemory_limit = 24000000\n")
        root.sql("INSERT INTO t VALUES (0, repeat('x', 12000000))")
        self.assertEqual(ended(root, job_of(root.sql("STORAGE FLUSH TABLE default.t")))["status"], "failed")
        self.assertEqual(len(segments(root.server)), 1)
        self.assertEqual(int(root.value("SELECT count(*) FROM t")), self.FILE_ROWS + 1)

    def test_one_flush_takes_a_backlog_of_several_files(self):
        root = self.filled(2 * self.FILE_ROWS + 1)
        self.assertIn("(%d rows, 3 files)" % (2 * self.FILE_ROWS + 1), flush(root, "default.t"))

    def test_the_space_of_flushed_rows_comes_back_once_an_older_transaction_has_ended(self):
        root = self.filled(0)
        root.sql("INSERT INTO t SELECT i, %s FROM generate_series(1, 20000) g(i)" % " || ".join("md5(i::text || '-%d')" % j for j in range(32)))

        def stored():
            return int(root.value("SELECT metric_value FROM system.stats WHERE metric_name = 'rocksdb_live_file_bytes'"))
        transaction = root.post({"sql": "SELECT count(*) FROM t", "transaction": "begin"})[1]["transaction"]
        flush(root, "default.t")
        wait_for(lambda: stored() > 10 << 20)
        self.assertEqual(root.post({"sql": "COMMIT", "transaction": transaction})[0], 200)
        wait_for(lambda: stored() < 4 << 20, 30)


class Restarts(unittest.TestCase):
    def test_a_changed_bit_is_an_error_and_no_wrong_row(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, v INT) WITH (TYPE = 'SHARED')")
            root.sql("INSERT INTO t VALUES " + ", ".join("(%d, %d)" % (i, i * i) for i in range(1000)))
            flush(root, "default.t")
            path = segments(server)[0]
            server.stop()
            with open(path, "r+b") as file:
                file.seek(500)
                byte = file.read(1)
                file.seek(500)
                file.write(bytes([byte[0] ^ 4]))
            server.start()
            root.connection = None
            for form in ("SELECT v FROM t WHERE id = 7", "SELECT SUM(v) FROM t"):
                self.assertIn("is damaged", root.error(form).message)
            self.assertIn("is damaged", ended(root, job_of(root.sql("BACKUP DATABASE TO '%s/backup'" % server.directory)))["message"])
            with open(path, "r+b") as file:
                file.seek(500)
                file.write(byte)
            self.assertEqual(root.rows("SELECT v FROM t WHERE id = 7"), [[49]])

    def test_random_changes_agree_with_a_model_over_flushes_and_restarts(self):
        chance = random.Random(11)
        model = {}
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE default.m (id INT PRIMARY KEY, v INT) WITH (TYPE = 'USER')")
            for step in range(400):
                key = chance.randrange(60)
                kind = chance.random()
                if kind < 0.45:
                    root.sql("INSERT INTO m VALUES (%d, %d) ON CONFLICT (id) DO UPDATE SET v = EXCLUDED.v" % (key, step))
                    model[key] = step
                elif kind < 0.6:
                    low = chance.randrange(60)
                    root.sql("UPDATE m SET v = v + 1 WHERE id >= %d AND id < %d" % (low, low + 10))
                    model.update({k: v + 1 for k, v in model.items() if low <= k < low + 10})
                elif kind < 0.75:
                    root.sql("DELETE FROM m WHERE id = %d" % key)
                    model.pop(key, None)
                elif kind < 0.8:
                    root.sql("BEGIN; UPDATE m SET v = 0 WHERE v %% 5 = 0; DELETE FROM m WHERE id = %d; COMMIT" % key)
                    model = {k: 0 if v % 5 == 0 else v for k, v in model.items() if k != key}
                elif kind < 0.9:
                    (flush if chance.random() < 0.7 else compact)(root, "default.m")
                elif kind < 0.93:
                    server.kill() if chance.random() < 0.5 else server.stop()
                    server.start()
                    root.connection = None
                self.assertEqual(dict(root.rows("SELECT id, v FROM m")), model, "step %d" % step)
                self.assertEqual(root.rows("SELECT v FROM m WHERE id = %d" % key), [[model[key]]] if key in model else [])


class Backups(unittest.TestCase):
    TABLES = ("default.shared_rows", "default.user_rows")

    def rows(self, root):
        return {table: root.rows("SELECT id, v, _seq FROM %s ORDER BY id" % table) for table in self.TABLES}

    def backup(self, root, directory):
        done = ended(root, job_of(root.sql("BACKUP DATABASE TO '%s'" % directory)))
        self.assertEqual(done["status"], "completed", done)

    def restore(self, server, root, directory):
        begun = root.sql("RESTORE DATABASE FROM '%s'" % directory)
        self.assertTrue(begun[0]["message"].endswith("Server restart required after completion."), begun)
        done = ended(root, job_of(begun))
        self.assertEqual(done["status"], "completed", done)
        server.stop()
        server.start()
        root.log_in_again()

    def test_a_restored_backup_has_every_row_of_its_moment(self):
        with Server() as server:
            root = server.login()
            directory = server.directory + "/backup"
            for table, kind in zip(self.TABLES, ("SHARED", "USER")):
                root.sql("CREATE TABLE %s (id INT PRIMARY KEY, v INT) WITH (TYPE = '%s')" % (table, kind))
                root.sql("INSERT INTO %s VALUES " % table + ", ".join("(%d, 100)" % i for i in range(300)))
                flush(root, table)
                root.sql("UPDATE %s SET v = 101 WHERE id < 5" % table)
                root.sql("DELETE FROM %s WHERE id = 7" % table)
            first = self.rows(root)
            self.backup(root, directory)
            for table in self.TABLES:
                root.sql("DELETE FROM %s WHERE id < 100" % table)
                flush(root, table)
                compact(root, table)
            second = self.rows(root)
            self.restore(server, root, directory)
            self.assertEqual(self.rows(root), first)
            self.assertEqual(root.rows("SELECT status FROM system.jobs WHERE job_type = 'backup'"), [["completed"]])
            self.assertTrue(os.path.exists(server.directory + "/data/before-restore/rocksdb"))
            # What was there before can be taken back, and the server goes on with what was restored.
            root.sql("INSERT INTO default.user_rows VALUES (7, 1)")
            flush(root, "default.user_rows")
            self.backup(root, directory)
            third = self.rows(root)
            root.sql("DROP TABLE default.user_rows")
            self.restore(server, root, directory)
            self.assertEqual(self.rows(root), third)
            self.assertNotEqual(second, third)

    def test_nobody_keeps_what_a_restore_took_back(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE default.back (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), v TEXT) WITH (TYPE = 'SHARED')")
            root.sql("INSERT INTO default.back (v) VALUES ('kept')")
            self.backup(root, server.directory + "/backup")
            root.sql("INSERT INTO default.back (v) VALUES ('gone')")
            given = {row[0] for row in root.rows("SELECT id FROM default.back")}
            live = Live(server, root.token)
            seen = live.subscribe("SELECT * FROM default.back")
            self.assertEqual(len(seen.rows), 2)
            live.close()
            self.restore(server, root, server.directory + "/backup")
            root.sql("INSERT INTO default.back (v) VALUES ('new')")
            self.assertEqual(sorted(row[0] for row in root.rows("SELECT v FROM default.back")), ["kept", "new"])
            self.assertNotIn(root.value("SELECT id FROM default.back WHERE v = 'new'"), given)
            # Who goes on from before the restore is told to load anew.
            live = Live(server, root.token)
            messages = live.queue_of("again")
            live.send({"type": "subscribe", "subscription": {"id": "again", "sql": "SELECT * FROM default.back",
                                                             "options": {"from": seen.last_seq}}})
            codes = []
            while "RESUME_TOO_OLD" not in codes:
                codes.append(messages.get(timeout=30).get("code"))
            live.close()

    def test_a_restore_outlasts_a_start_that_fails(self):
        with Server() as server:
            root = server.login()
            self.backup(root, server.directory + "/backup")
            ended(root, job_of(root.sql("RESTORE DATABASE FROM '%s/backup'" % server.directory)))
            server.stop()
            with socket.create_server(("127.0.0.1", server.port)), self.assertRaisesRegex(RuntimeError, "the server ended"):
                server.start()
            root = server.start().login()
            # Only a start that knows of the restore takes the backup's own job for finished.
            wait_for(lambda: root.rows("SELECT status FROM system.jobs WHERE job_type = 'backup'") == [["completed"]], 20)
            self.assertFalse(os.path.exists(server.directory + "/data/restore"))

    def test_a_cancelled_restore_replaces_nothing(self):
        with Server() as server:
            root = server.login()
            self.backup(root, server.directory + "/backup")
            staged, cancelled = server.directory + "/data/restore/", 0
            for _ in range(20):
                job = job_of(root.sql("RESTORE DATABASE FROM '%s/backup'" % server.directory))
                # The last file before the mark.
                deadline = time.monotonic() + 60
                while not os.path.exists(staged + "FIRST_SEGMENT"):
                    self.assertLess(time.monotonic(), deadline, "the restore stages nothing")
                root.post({"sql": "KILL JOB '%s'" % job})
                was_cancelled = ended(root, job)["status"] == "cancelled"
                cancelled += was_cancelled
                self.backup(root, server.directory + "/other")  # it waits for the restore's thread
                self.assertEqual(os.path.exists(staged + "COMPLETE"), not was_cancelled)
                shutil.rmtree(staged, ignore_errors=True)
                if cancelled == 3:
                    break

    def test_a_backup_deletes_no_folder_that_only_has_the_name_of_a_copy(self):
        with Server() as server:
            root = server.login()
            os.makedirs(server.directory + "/mine/copy-1/thesis")
            done = ended(root, job_of(root.sql("BACKUP DATABASE TO '%s/mine'" % server.directory)))
            self.assertIn("holds other files", done["message"])
            self.assertEqual(os.listdir(server.directory + "/mine/copy-1"), ["thesis"])

    def test_a_store_on_a_mount_point_works_and_refuses_a_restore(self):
        server = Server()
        store = server.directory + "/data/rocksdb"
        os.makedirs(store)
        server.under = ["unshare", "--mount", "--map-root-user", "sh", "-c", 'mount -t tmpfs tmpfs %s && exec "$0" "$@"' % store]
        with server:
            root = server.login()
            self.backup(root, server.directory + "/backup")
            done = ended(root, job_of(root.sql("RESTORE DATABASE FROM '%s/backup'" % server.directory)))
            self.assertIn("is a mount point", done["message"])

    def test_a_backup_takes_no_file_from_that_of_another_server(self):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        for text in ("aaaa", "bbbb"):  # the files have the same path and size
            with Server() as server:
                root = server.login()
                root.sql("CREATE TABLE t (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED'); INSERT INTO t VALUES (1, '%s')" % text)
                flush(root, "default.t")
                self.backup(root, directory)
                self.assertEqual(root.rows("SELECT target FROM system.audit_log WHERE action = 'BACKUP_DATABASE'"), [[directory]])
                self.restore(server, root, directory)
                self.assertEqual(root.value("SELECT v FROM t"), text)
            with open(directory + "/BACKUP", "w") as mark:
                mark.write("kalamdb-backup 1\ncopy-1\n")  # an older backup does not name its server

    def test_backups_into_one_directory_after_a_restore(self):
        # DuckDB must not take the directory for a part of the rows.
        directory = os.path.join(tempfile.mkdtemp(prefix="kalamdb-test-"), "id=5")
        os.mkdir(directory)
        with Server(directory=directory) as server:
            root = server.login()
            a, b = directory + "/a", directory + "/b"
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
            root.sql("INSERT INTO t VALUES (1)")
            flush(root, "default.t")
            self.backup(root, a)
            root.sql("INSERT INTO t VALUES (2)")
            flush(root, "default.t")
            self.backup(root, b)
            self.restore(server, root, a)
            root.sql("INSERT INTO t VALUES (3)")
            flush(root, "default.t")
            self.assertNotIn("running", [row[0] for row in root.rows("SELECT status FROM system.jobs WHERE job_type = 'backup'")])
            self.backup(root, b)
            self.restore(server, root, b)
            self.assertEqual(root.rows("SELECT id FROM t ORDER BY id"), [[1], [3]])
            self.assertEqual(root.rows("SELECT id FROM t WHERE id = 3"), [[3]])
            self.restore(server, root, a)
            self.assertEqual(int(root.value("SELECT SUM(id) FROM t")), 1)
        shutil.rmtree(os.path.dirname(directory))

    def test_a_backup_has_the_rows_of_its_moment_whoever_erases_or_drops(self):
        with Server() as server:
            root = server.login()
            directory = server.directory + "/backup"
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
            root.sql("CREATE TABLE default.dropped (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
            root.sql("INSERT INTO default.dropped VALUES (1), (2)")
            flush(root, "default.dropped")
            for i in range(0, 500, 50):
                root.sql("; ".join("EXECUTE AS USER 'u%d' (INSERT INTO t VALUES (1, 'x'))" % k for k in range(i, i + 50)))
            root.sql("CREATE USER 'ann' WITH PASSWORD 'pw-of-the-account' ROLE user")
            for word in ("secret", "public"):  # of one length
                root.sql("EXECUTE AS USER 'ann' (INSERT INTO t VALUES (1, '%s'))" % word)
                flush(root, "default.t")
                backup = job_of(root.sql("BACKUP DATABASE TO '%s'" % directory))
                if word == "secret":
                    ended(root, backup)
                    ended(root, job_of(root.sql("DROP USER 'ann' CASCADE")))
            wait_for(lambda: os.path.exists(directory + "/copy-2/rocksdb/CURRENT") or os.path.exists(directory + "/copy-2/FORMAT"))
            root.sql("DROP TABLE default.dropped")
            self.assertEqual(ended(root, backup)["status"], "completed")
            self.restore(server, root, directory)
            self.assertEqual(root.rows("EXECUTE AS USER 'ann' (SELECT v FROM t)"), [["public"]])
            self.assertEqual(root.rows("SELECT id FROM dropped ORDER BY id"), [[1], [2]])

    def test_a_backup_fails_without_a_file_of_a_table_that_is_dropped_meanwhile(self):
        with Server() as server:
            root = server.login()
            directory = server.directory + "/backup"
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY) WITH (TYPE = 'USER'); CREATE TABLE default.dropped (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
            root.sql("INSERT INTO default.dropped VALUES (1)")
            flush(root, "default.dropped")
            lost, = segments(server)
            os.remove(lost)
            for i in range(0, 500, 50):  # their files are copied first
                root.sql("; ".join("EXECUTE AS USER 'u%d' (INSERT INTO t VALUES (1))" % k for k in range(i, i + 50)))
            flush(root, "default.t")
            backup = job_of(root.sql("BACKUP DATABASE TO '%s'" % directory))
            wait_for(lambda: os.path.exists(directory + "/copy-1/rocksdb/CURRENT") or job(root, backup)["message"])
            root.sql("DROP TABLE default.dropped")
            outcome = ended(root, backup)
            self.assertTrue(outcome["status"] == "failed" or outcome["retry_count"] > 0, outcome)  # a second attempt needs no such file

    def test_a_backup_is_of_one_moment(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE default.accounts (id INT PRIMARY KEY, v INT) WITH (TYPE = 'SHARED')")
            root.sql("INSERT INTO accounts VALUES " + ", ".join("(%d, 100)" % i for i in range(100)))
            flush(root, "default.accounts")
            stop = threading.Event()

            def move(client, chance):
                while not stop.is_set():
                    a, b = chance.sample(range(100), 2)
                    client.sql("BEGIN; UPDATE accounts SET v = v - 1 WHERE id = %d; UPDATE accounts SET v = v + 1 WHERE id = %d; COMMIT" % (a, b))

            threads = [threading.Thread(target=self.quietly, args=(move, root.clone(), random.Random(i))) for i in range(2)]
            for thread in threads:
                thread.start()
            for i in range(3):
                self.backup(root, server.directory + "/backup")
            stop.set()
            for thread in threads:
                thread.join()
            self.restore(server, root, server.directory + "/backup")
            self.assertEqual(int(root.value("SELECT SUM(v) FROM accounts")), 10000)

    @staticmethod
    def quietly(run, *args):
        try:
            run(*args)
        except SqlError as e:
            if "Conflict" not in str(e) and "changed since" not in str(e):
                raise
            Backups.quietly(run, *args)

    def test_what_is_no_backup_is_refused(self):
        with Server() as server:
            root = server.login()
            for statement, words in (("BACKUP DATABASE TO ''", "Backup path cannot be empty"), ("BACKUP DATABASE TO x", "Backup path must be quoted"),
                                     ("BACKUP DATABASE TO '/tmp/../x'", "path traversal not allowed"), ("BACKUP DATABASE TO '/etc/x'", "sensitive directory: /etc/"),
                                     ("RESTORE DATABASE FROM '/nowhere'", "Backup directory '/nowhere' not found"),
                                     ("RESTORE DATABASE FROM '%s'" % server.config, "is not a directory"),
                                     ("RESTORE DATABASE FROM '%s'" % server.directory, "holds no complete backup")):
                self.assertIn(words, root.error(statement).message)
            done = ended(root, job_of(root.sql("BACKUP DATABASE TO '%s'" % server.directory)))
            self.assertEqual(done["status"], "failed")
            self.assertIn("holds other files", done["message"])


if __name__ == "__main__":
    unittest.main()
