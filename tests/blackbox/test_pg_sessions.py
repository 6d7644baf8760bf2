"""What a session of PostgreSQL's wire has set or bound holds for as long as it does in PostgreSQL."""
import struct
import unittest

from pgwire import SYNC, PgTest, Wire, bind, execute, message, parse


class TestSessions(PgTest):
    def setUp(self):
        super().setUp()
        for ns in ("y", "z"):
            self.db.execute("DROP SCHEMA IF EXISTS %s CASCADE" % ns)
            self.db.execute("CREATE SCHEMA {0}; CREATE TABLE {0}.t (id INT PRIMARY KEY, at TIMESTAMP); INSERT INTO {0}.t VALUES (1), (2)".format(ns))
        self.db.execute("SET search_path = z")
        self.wire = Wire(self.server)
        self.addCleanup(self.wire.close)
        self.wire.ask(message("Q", "SET search_path = z"))

    def counts(self):
        return [self.value("SELECT count(*) FROM %s.t" % ns) for ns in "yz"]

    def test_local_settings_outlast_a_statement_that_commits_those_before_it(self):
        self.db.execute("SET LOCAL search_path = y; CREATE POLICY p ON t USING (id = 1); DROP POLICY IF EXISTS q ON t; DELETE FROM t")
        self.assertEqual(self.rows("SELECT schemaname FROM pg_policies"), [("y",)])
        self.assertEqual(self.counts(), [0, 2])
        self.assertEqual(self.value("SHOW search_path"), "z")

    def test_what_follows_such_a_statement_is_all_or_nothing(self):
        self.assertEqual(self.state("SET LOCAL search_path = y; DROP POLICY IF EXISTS q ON t; DELETE FROM t; SELECT 1 / 0"), "22012")
        self.assertEqual(self.counts(), [2, 2])
        self.assertEqual(self.value("SHOW search_path"), "z")

    def test_read_only_holds_for_such_a_statement(self):
        self.assertEqual(self.state("SET TRANSACTION READ ONLY; DROP USER bob"), "25006")
        self.db.execute("DELETE FROM t")

    def test_a_portal_keeps_the_namespace_of_its_bind(self):
        self.wire.ask(message("Q", "BEGIN"))
        self.wire.ask(parse("DELETE FROM t"), bind(portal="p"), SYNC)
        self.wire.ask(message("Q", "SET search_path = y"))
        self.wire.ask(execute("p"), SYNC)
        self.wire.ask(message("Q", "COMMIT"))
        self.assertEqual(self.counts(), [2, 0])

    def test_execute_types_its_arguments_as_bind_does(self):
        self.db.execute("PREPARE below AS SELECT count(*) FROM t WHERE id < $1 AND $1 < $2")
        self.assertEqual([self.value("EXECUTE below(9, 10)"), self.value("EXECUTE below(10, 9)")], [2, 0])
        self.db.execute("PREPARE put AS INSERT INTO t VALUES ($1, $2)")
        for key in (3, 4):
            self.db.execute("EXECUTE put(%d, '2020-01-01 10:00+02')" % key)
            self.assertEqual(self.value("SELECT at FROM t WHERE id = %d" % key).hour, 10)

    def test_execute_takes_arrays_and_escapes(self):
        self.db.execute("PREPARE both_arrays (int[], int[]) AS SELECT $1 || $2; PREPARE same (text) AS SELECT $1")
        self.assertEqual([self.value("EXECUTE both_arrays('{1,2}', '{1}')"), self.value(r"EXECUTE same(U&'\0041')")], [[1, 2, 1], "A"])

    def test_copy_drops_only_an_offset_behind_a_time(self):
        for key, (tail, taken) in enumerate((("+02", True), ("+00:53:28", True), ("-17:00", False), (" - 2020-01-02 13:00:00", False)), 5):
            told = self.wire.ask(message("Q", "COPY t FROM STDIN"), message("d", ("%d\t2020-01-01 12:00:00%s\n" % (key, tail)).encode()), message("c"))
            self.assertEqual(told == "G C Z", taken, tail)

    def test_limit_and_offset_of_a_correlated_subquery_may_be_parameters(self):
        sql = "SELECT a.id, l.id FROM z.t a, LATERAL (SELECT id FROM y.t b WHERE b.id >= a.id ORDER BY id LIMIT %s OFFSET %s) l WHERE a.id >= %s ORDER BY 1, 2"
        for values, rows in (((1, 0, 1), [(1, 1), (2, 2)]), ((2 ** 63 - 1, 1, 1), [(1, 2)]), (("1", "0", 2), [(2, 2)]), ((None, None, 1), [(1, 1), (1, 2), (2, 2)])):
            self.assertEqual(self.rows(sql, values), rows)
            self.assertEqual(self.root.rows(sql % ("$1", "$2", "$3"), list(values)), list(map(list, rows)))
        self.assertIn("must not be negative", self.root.error(sql % ("$1", "$2", "$3"), [-1, 0, 1]).message)
        self.assertEqual(self.wire.ask(parse(sql % ("$1", "$2", "$3")), message("D", b"S", ""), bind(b"1", b"1", b"1"), execute(), SYNC), "1 t T 2 D C Z")

    def test_a_binary_copy_loses_no_data_silently(self):
        dump = b"PGCOPY\n\xff\r\n\0" + bytes(8) + struct.pack("!hiih", 1, 4, 7, -1)
        for parts, whole in (([dump + dump], False), ([dump, dump], False), ([], False), ([dump], True)):
            told = self.wire.ask(message("Q", "COPY t (id) FROM STDIN (FORMAT binary)"), *(message("d", p) for p in parts), message("c"))
            self.assertEqual((told == "G C Z", self.counts()), (whole, [2, 2 + whole]), told)


if __name__ == "__main__":
    unittest.main()
