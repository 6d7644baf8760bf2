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

    def test_a_binary_copy_loses_no_data_silently(self):
        dump = b"PGCOPY\n\xff\r\n\0" + bytes(8) + struct.pack("!hiih", 1, 4, 7, -1)
        for parts, whole in (([dump + dump], False), ([dump, dump], False), ([], False), ([dump], True)):
            told = self.wire.ask(message("Q", "COPY t (id) FROM STDIN (FORMAT binary)"), *(message("d", p) for p in parts), message("c"))
            self.assertEqual((told == "G C Z", self.counts()), (whole, [2, 2 + whole]), told)


if __name__ == "__main__":
    unittest.main()
