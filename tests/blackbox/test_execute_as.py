"""The target of EXECUTE AS USER as a parameter, over both protocols."""
import unittest

from pgwire import PgTest

INSERT = "EXECUTE AS USER $1 (INSERT INTO notes VALUES ($2, $3))"
SELECT = "EXECUTE AS USER $1 (SELECT body, current_user FROM notes WHERE id = $2)"


class ExecuteAs(PgTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.root.sql("CREATE USER TABLE notes (id INT PRIMARY KEY, body TEXT)")

    def test_each_run_of_one_plan_has_its_own_target(self):
        for user in ("ann", "bob", "d'arc", 7):
            self.root.sql(INSERT, [user, 1, "of %s" % user])
        for user in ("ann", "bob", "d'arc", 7) * 2:
            self.assertEqual(self.root.rows(SELECT, [user, 1]), [["of %s" % user, str(user)]])
        self.assertEqual(self.root.rows("SELECT user_id FROM system.table_owners WHERE user_id LIKE '$%'"), [])

    def test_the_rights_are_those_for_the_value(self):
        ann = self.server.login("ann")
        ann.sql(SELECT, ["ann", 1])
        self.assertIn("cannot target 'bob'", ann.error(SELECT, ["bob", 1]).message)

    def test_a_refusal_does_not_tell_whether_an_administrator_has_sent_the_statement(self):
        self.root.sql("CREATE TABLE closed (id INT PRIMARY KEY)")
        ann = self.server.login("ann")
        for sql in ("EXECUTE AS USER 'ann' (DELETE FROM closed WHERE id = 1)", "EXECUTE AS USER 'ann' (SELECT * FROM closed)", "SELECT * FROM closed"):
            before = ann.error(sql)
            self.root.post({"sql": sql})
            after = ann.error(sql)
            self.assertEqual((after.message, after.details), (before.message, before.details))

    def test_what_is_no_id_is_refused(self):
        for params in ([None], [True], [1.5], [""], ["a/b"], []):
            self.assertIn("EXECUTE AS USER", self.root.error("EXECUTE AS USER $1 (SELECT 1)", params).message)
        for bare in ("NULL", "current_user", "?", ":uid", "%s", "{user}", "@uid", "$0", "$1::int"):
            self.assertIn("EXECUTE AS USER", self.root.error("EXECUTE AS USER %s (SELECT 1)" % bare).message)
        self.assertIn("without quotes", self.root.error("EXECUTE AS USER '$1' (SELECT 1)", ["ann"]).message)
        self.assertEqual(self.root.value("EXECUTE AS USER 'NULL' (SELECT current_user)"), "NULL")

    def test_a_prepared_statement_of_postgresql_takes_it(self):
        wire = self.db.pgconn
        wire.prepare(b"add", b"EXECUTE AS USER $3 (INSERT INTO default.notes VALUES ($1, $2) RETURNING current_user)")
        described = wire.describe_prepared(b"add")
        self.assertEqual((described.nparams, described.nfields), (3, 1), described.error_message)
        for user in (b"ann", b"bob"):
            self.assertEqual(wire.exec_prepared(b"add", [b"2", b"text", user]).get_value(0, 0), user)

    def test_an_id_keeps_its_spelling_where_the_statement_uses_it_as_a_number_too(self):
        wire = self.db.pgconn
        wire.prepare(b"who", b"EXECUTE AS USER $1 (SELECT current_user WHERE $1 = 7)")
        wire.describe_prepared(b"who")
        self.assertEqual(wire.exec_prepared(b"who", [b"007"]).get_value(0, 0), b"007")

    def test_a_placeholder_is_no_name_in_other_statements(self):
        self.root.sql("CREATE TOPIC default.jobs")
        for sql in (b"CREATE USER $1 WITH PASSWORD 'a long password' ROLE user", b"CONSUME FROM default.jobs GROUP $1", b"ALTER USER ann SET EMAIL $1"):
            self.assertIn(b"Parameters not supported", self.db.pgconn.exec_params(sql, [b"x"]).error_message)
        self.assertEqual(self.state("CALL f(%s)", [1]), "0A000")


if __name__ == "__main__":
    unittest.main()
