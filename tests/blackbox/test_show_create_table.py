"""SHOW CREATE TABLE gives a statement that makes the same table."""
import unittest

from kalamdb import PASSWORD, Server
from pgwire import PgServer

DEFINITIONS = {
    "plain": "(id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), v TEXT NOT NULL DEFAULT 'it''s', m DECIMAL(10, 2) DEFAULT 1.50, "
             "at TIMESTAMP DEFAULT NOW(), e EMBEDDING(3), b BOOLEAN DEFAULT false) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC')",
    "notes": "(id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER', FLUSH_POLICY = 'rows:100,interval:60', COMPRESSION = 'zstd')",
    "ruled": "(id INT PRIMARY KEY, room TEXT NOT NULL, author TEXT UNIQUE, n INT CHECK (n > 0), CONSTRAINT one UNIQUE (room, n)) "
             "WITH (TYPE = 'SHARED'); CREATE INDEX by_room ON n.ruled (room, author); "
             "CREATE POLICY read ON n.ruled FOR SELECT TO user USING (author = CURRENT_USER() OR room = 'it''s open'); "
             "CREATE POLICY write ON n.ruled FOR INSERT WITH CHECK (n < 10)",
    "odd": """(id INT PRIMARY KEY, "check" INT CONSTRAINT "my check" CHECK ("check" > 0), "unique" REAL DEFAULT 'NaN', z DOUBLE DEFAULT '-0',
              i DOUBLE DEFAULT '-Infinity') WITH (TYPE = 'SHARED'); CREATE INDEX by_check ON n.odd ("check"); CREATE UNIQUE INDEX again ON n.odd (id)""",
    "t" * 40: "(id INT PRIMARY KEY, %s TEXT UNIQUE)" % ("c" * 30),
    "endless": "(id TEXT) WITH (TYPE = 'STREAM', TTL_SECONDS = 0)",
    "events": "(id TEXT, v JSON) WITH (TYPE = 'STREAM', TTL_SECONDS = 60, EVICTION_STRATEGY = 'hybrid', MAX_STREAM_SIZE_BYTES = 1000000)",
}


class ShowCreateTable(unittest.TestCase):
    def test_psql_finds_no_command_in_the_rules_of_an_ordinary_account(self):
        with PgServer() as server:
            root = server.login()
            root.sql("CREATE USER eve WITH PASSWORD '%s' ROLE user" % PASSWORD)
            eve = server.login("eve")
            eve.sql("CREATE TABLE default.x (id INT PRIMARY KEY, v TEXT, CHECK (`v` <> E'a' -- \n'\\\\\\' \\echo taken\n')) WITH (TYPE = 'USER')")
            statement = root.dicts("SHOW CREATE TABLE default.x")[0]["create_statement"]
            root.sql("DROP TABLE default.x")
            self.assertNotIn("taken", str(server.psql(text=statement + ";")))
            self.assertIn("violat", eve.error("INSERT INTO default.x VALUES (1, $1)", ["a\\' echo taken\n"]).message)

    def test_the_sequence_of_long_names_can_be_made_again(self):
        with PgServer() as server, server.pg() as db:
            db.execute("CREATE TABLE public.%s (id INT PRIMARY KEY, %s SERIAL, %s2 SERIAL)" % ("t" * 40, "c" * 30, "c" * 30))
            statement = db.execute("SHOW CREATE TABLE public." + "t" * 40).fetchone()[-1]
            db.execute("DROP TABLE public." + "t" * 40)
            db.execute(statement)

    def test_a_key_that_was_added_later_can_still_change(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE r (a INT); ALTER TABLE r ADD CONSTRAINT my PRIMARY KEY (a)")
            statement = root.rows("SHOW CREATE TABLE r")[0][1]
            root.sql("DROP TABLE r; " + statement)
            root.sql("INSERT INTO r VALUES (1); UPDATE r SET a = 2 WHERE a = 1; ALTER TABLE r DROP CONSTRAINT my")

    def test_a_reference_of_a_table_to_itself_follows_its_key(self):
        with Server() as server:
            root = server.login()
            for key in ("ALTER TABLE r ADD PRIMARY KEY (a)", "CREATE UNIQUE INDEX u ON r (a)"):
                root.sql("CREATE TABLE r (a INT, b INT); %s; ALTER TABLE r ADD FOREIGN KEY (b) REFERENCES r (a)" % key)
                statement = root.rows("SHOW CREATE TABLE r")[0][1]
                root.sql("DROP TABLE r; " + statement)
                self.assertEqual(root.rows("SHOW CREATE TABLE r")[0][1], statement)
                root.sql("INSERT INTO r VALUES (1, NULL); UPDATE r SET a = 2 WHERE a = 1; DROP TABLE r")

    def test_a_renamed_column_does_not_join_the_token_before_it(self):
        with PgServer() as server, server.pg() as db:
            db.execute("CREATE TABLE public.b (id INT PRIMARY KEY, u INT, v INT, CHECK (u&v = 0)); ALTER TABLE public.b RENAME v TO w")
            db.execute("INSERT INTO public.b VALUES (1, 1, 2)")

    def test_the_statement_makes_the_same_table(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE NAMESPACE n")

            def definition(name):
                rules = [root.rows("SELECT %s FROM system.%s WHERE namespace_id = 'n' AND table_name = '%s'" % (columns, table, name))
                         for columns, table in (("options, indexes", "schemas"),
                                                ("policy_name, command, roles, using_expression, check_expression", "table_policies"))]
                return root.rows("DESCRIBE TABLE n." + name), rules, root.dicts("SHOW CREATE TABLE n." + name)[0]["create_statement"]

            for name, text in DEFINITIONS.items():
                root.sql("CREATE TABLE n.%s %s" % (name, text))
                first = definition(name)
                root.sql("DROP TABLE n." + name)
                root.sql(first[-1])
                self.assertEqual(definition(name), first)

    def test_a_table_without_its_last_policy_stays_closed(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user" % PASSWORD)
            root.sql("CREATE TABLE t (id INT PRIMARY KEY) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC'); CREATE POLICY p ON t USING (true); DROP POLICY p ON t")
            root.sql("DROP TABLE t; %s; INSERT INTO t VALUES (1)" % root.dicts("SHOW CREATE TABLE t")[0]["create_statement"])
            self.assertEqual(server.login("ann").rows("SELECT id FROM t"), [])


if __name__ == "__main__":
    unittest.main()
