"""What psql, DBeaver and Grafana ask of PostgreSQL's catalog."""
import os
import pty
import select
import subprocess
import unittest

from pgwire import PgTest

SCHEMA = ["CREATE TABLE authors (id INT PRIMARY KEY, name TEXT NOT NULL UNIQUE)",
          "CREATE TABLE books (id BIGINT PRIMARY KEY, author INT REFERENCES authors ON DELETE CASCADE, "
          "price NUMERIC(8, 2) DEFAULT 0 CHECK (price >= 0), sold TIMESTAMPTZ)",
          "CREATE INDEX by_price ON books (price, sold)", "CREATE POLICY cheap ON books FOR SELECT USING (price < 10)",
          'CREATE POLICY all_books ON books TO service USING (true)', 'CREATE POLICY no_books ON books TO "user" USING (false)',
          "CREATE VIEW titles AS SELECT id FROM books", "INSERT INTO books (id, price, sold) VALUES (1, 5, '2024-01-01 00:07:00+00')"]

# A command, and parts of what it shows.
PSQL = {
    r"\d": ["public|books|table|root", "public|titles|view"], r"\dt": ["authors"], r"\dt+": ["authors"], r"\dt dba.*": ["dba|stats"],
    r"\di": ["by_price|index|root|books"], r"\dv": ["titles"], r"\dn": ["public|root"], r"\dn+": ["public"], r"\l": ["kalam|root|UTF8"],
    r"\du": ["ann|", "root|Superuser"], r"\df": [], r"\ds": [], r"\dT": [], r"\dx": [], r"\dp": ["cheap", "to: service"],
    r"\d books": ["id|bigint||not null", "price|numeric(8,2)", "sold|timestamp with time zone", '"books_pkey" PRIMARY KEY, btree (id)',
                  '"by_price" btree (price, sold)', "price >= 0", "FOREIGN KEY (author) REFERENCES authors(id) ON DELETE CASCADE",
                  'POLICY "cheap" FOR SELECT', "TO service", "TO user"],
    r"\d+ authors": ["UNIQUE CONSTRAINT, btree (name)", 'TABLE "books" CONSTRAINT'], r"\d by_price": ["price|numeric(8,2)|yes|price"],
    r"\df+": [], r"\ddp": [], r"\drds": [], r"\dy": [], r"\dX": [], r"\dRs": [], r"\dl": [],
    r"\d+ titles": ["id|bigint", "SELECT id FROM books"],
}

SEARCH_PATH = """(SELECT CASE WHEN trim(s[i]) = '"$user"' THEN user ELSE trim(s[i]) END
  FROM generate_series(array_lower(string_to_array(current_setting('search_path'), ','), 1),
                       array_upper(string_to_array(current_setting('search_path'), ','), 1)) AS i,
       string_to_array(current_setting('search_path'), ',') s)"""
# Queries of the forms that these tools send, and a value that each answer has.
GRAFANA = {
    "SELECT current_setting('server_version_num')::int / 100 AS version": 1500,
    "SELECT count(extversion) FROM pg_extension WHERE extname = 'timescaledb'": 0,
    "SELECT quote_ident(table_name) AS \"table\" FROM information_schema.tables WHERE quote_ident(table_schema) NOT IN "
    "('information_schema', 'pg_catalog') AND quote_ident(table_schema) IN " + SEARCH_PATH: "books",
    "SELECT quote_ident(column_name) AS \"column\", data_type AS \"type\" FROM information_schema.columns "
    "WHERE quote_ident(table_name) = 'books' AND quote_ident(table_schema) IN " + SEARCH_PATH: "timestamp with time zone",
    "SELECT floor(extract(epoch FROM sold) / 300) * 300 AS \"time\", avg(price) FROM books "
    "WHERE sold BETWEEN '2024-01-01T00:00:00Z' AND '2024-01-02T00:00:00Z' GROUP BY 1 ORDER BY 1": 1704067500,
}
DBEAVER = {
    "SELECT current_schema(), session_user": "public",
    "SELECT db.oid, db.* FROM pg_catalog.pg_database db WHERE datname = 'kalam'": "kalam",
    "SELECT * FROM pg_catalog.pg_settings WHERE name = 'standard_conforming_strings'": "on",
    "SELECT n.oid, n.*, d.description FROM pg_catalog.pg_namespace n LEFT OUTER JOIN pg_catalog.pg_description d ON d.objoid = n.oid "
    "AND d.objsubid = 0 AND d.classoid = 'pg_namespace'::regclass ORDER BY nspname": "public",
    "SELECT t.oid, t.*, c.relkind, format_type(nullif(t.typbasetype, 0), t.typtypmod) AS base_type_name FROM pg_catalog.pg_type t "
    "LEFT OUTER JOIN pg_catalog.pg_class c ON c.oid = t.typrelid WHERE c.relkind IS NULL OR c.relkind = 'c'": "int4",
    "SELECT c.oid, c.*, d.description, pg_catalog.pg_get_expr(c.relpartbound, c.oid), pg_catalog.pg_get_partkeydef(c.oid) "
    "FROM pg_catalog.pg_class c LEFT OUTER JOIN pg_catalog.pg_description d ON d.objoid = c.oid AND d.classoid = 'pg_class'::regclass "
    "WHERE c.relnamespace = 2200 AND c.relkind NOT IN ('i', 'I', 'c')": "books",
    "SELECT c.relname, a.*, pg_catalog.pg_get_expr(ad.adbin, ad.adrelid, true) AS def_value, dep.objid FROM pg_catalog.pg_attribute a "
    "JOIN pg_catalog.pg_class c ON a.attrelid = c.oid LEFT JOIN pg_catalog.pg_attrdef ad ON a.attrelid = ad.adrelid AND a.attnum = ad.adnum "
    "LEFT JOIN pg_depend dep ON dep.refobjid = a.attrelid AND dep.deptype = 'i' AND dep.refobjsubid = a.attnum "
    "WHERE NOT a.attisdropped AND c.oid = 'books'::regclass ORDER BY a.attnum": "price",
    "SELECT c.oid, c.*, t.relname, CASE WHEN c.contype = 'c' THEN \"substring\"(pg_get_constraintdef(c.oid), 7) END "
    "FROM pg_catalog.pg_constraint c JOIN pg_catalog.pg_class t ON t.oid = c.conrelid WHERE t.relname = 'books' ORDER BY c.oid": [2],
    "SELECT i.*, i.indkey AS keys, c.relname, pg_catalog.pg_get_expr(i.indpred, i.indrelid), pg_catalog.pg_relation_size(i.indexrelid), "
    "pg_catalog.pg_stat_get_numscans(i.indexrelid) FROM pg_catalog.pg_index i JOIN pg_catalog.pg_class c ON c.oid = i.indexrelid": "3 4",
}


class TestCatalog(PgTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.server.psql(text=";\n".join(SCHEMA))

    def test_a_view_that_is_replaced_keeps_its_owner(self):
        self.root.sql("CREATE VIEW one AS SELECT 1 AS n; ALTER VIEW one OWNER TO ann; CREATE OR REPLACE VIEW one AS SELECT 2 AS n")
        self.addCleanup(self.root.sql, "DROP VIEW one")
        self.assertEqual(self.value("SELECT pg_get_userbyid(relowner) FROM pg_class WHERE relname = 'one'"), "ann")

    def test_commands_of_psql(self):
        for command, parts in PSQL.items():
            with self.subTest(command):
                shown = self.server.psql("-A", "-c", command)
                for part in parts:
                    self.assertIn(part, shown)

    def test_psql_completes_names(self):
        ours, theirs = pty.openpty()
        with subprocess.Popen(["psql", "-X", self.server.url()], stdin=theirs, stdout=theirs, stderr=theirs) as psql:
            try:
                for keys, shown in ((b"", b"kalam="), (b"SELECT * FROM boo\t", b"ks "), (b"WHERE pr\t", b"ice ")):
                    os.write(ours, keys)
                    screen = b""
                    while shown not in screen:
                        self.assertTrue(select.select([ours], [], [], 20)[0], screen)
                        screen += os.read(ours, 4096)
            finally:
                psql.kill()
                os.close(ours)
                os.close(theirs)

    def test_queries_of_other_tools(self):
        for sql, value in {**GRAFANA, **DBEAVER}.items():
            with self.subTest(sql[:80]):
                self.assertIn(value, [cell for row in self.rows(sql) for cell in row])

    def test_indexes_keep_different_numbers_however_many_were_dropped(self):
        self.db.execute("CREATE TABLE churned (a INT, b INT); CREATE INDEX kept ON churned (a)")
        self.addCleanup(self.db.execute, "DROP TABLE churned")
        self.db.execute("CREATE INDEX passing ON churned (b); DROP INDEX passing;" * 253 + "CREATE INDEX latest ON churned (b)")
        self.assertEqual(self.rows("SELECT count(DISTINCT oid) FROM pg_class WHERE relname IN ('kept', 'latest')"), [(2,)])

    def test_subscripts_of_catalog_columns(self):
        self.assertEqual(self.rows("SELECT typname[0] FROM pg_type WHERE typname IN ('int4', '_int4') ORDER BY 1"), [("_",), ("i",)])
        self.assertEqual(self.rows("SELECT proargnames[1], array_length(proargmodes, 1) FROM pg_proc"), [(None, None)])

    def test_what_pgcli_and_newer_versions_of_psql_ask(self):
        self.assertEqual(self.rows("SELECT attname FROM pg_attribute WHERE attrelid = 'books'::regclass AND atttypid::regtype = 'numeric'::regtype"), [("price",)])
        self.assertEqual(self.rows("SELECT pg_get_expr(proargdefaults, 0) FROM pg_proc p WHERE p.prorettype::regtype != 'trigger'::regtype"), [])
        self.assertEqual(self.rows("SELECT * FROM pg_catalog.pg_available_extensions() ae(name, default_version, comment)"), [])
        self.assertEqual(self.rows("SELECT pg_catalog.pg_has_role('pg_read_all_stats', 'USAGE')"), [(None,)])

    def test_what_tools_for_migrations_compare(self):
        self.db.execute("CREATE TABLE m (id INT GENERATED ALWAYS AS IDENTITY (START WITH 5) PRIMARY KEY, a VARCHAR(9) DEFAULT 'It''s' UNIQUE, b BOOL DEFAULT false, "
                        "c JSONB DEFAULT '{}', d TIMESTAMPTZ DEFAULT now(), e NUMERIC(4, 1) DEFAULT 2.5); CREATE UNIQUE INDEX one_e ON m (e, b)")
        self.addCleanup(self.db.execute, "DROP TABLE m")
        self.assertEqual(self.rows("SELECT column_default, numeric_precision_radix, identity_generation, identity_start FROM information_schema.columns "
                                   "WHERE table_name = 'm' ORDER BY ordinal_position"),
                         [(None, 2, "ALWAYS", "5"), ("'It''s'::character varying", None, None, None), ("false", None, None, None),
                          ("'{}'::jsonb", None, None, None), ("now()", None, None, None), ("2.5", 10, None, None)])
        self.assertEqual(self.rows("SELECT conname FROM pg_constraint WHERE conrelid = 'm'::regclass AND contype = 'u'"), [("m_a_key",)])
        self.assertEqual(self.rows("SELECT ARRAY(SELECT pg_get_indexdef(indexrelid, k + 1, true) FROM generate_subscripts(indkey, 1) k ORDER BY k) "
                                   "FROM pg_index WHERE indisunique AND indexrelid = 'one_e'::regclass"), [(["e", "b"],)])
        self.assertEqual(self.rows("SELECT policyname, roles, cmd FROM pg_policies ORDER BY 1"),
                         [("all_books", ["service"], "ALL"), ("cheap", ["public"], "SELECT"), ("no_books", ["user"], "ALL")])
        self.assertEqual(self.rows("SELECT relname FROM pg_statio_all_tables WHERE relid = 'm'::regclass"), [("m",)])

    def test_a_limit_within_an_argument_that_is_dropped(self):
        dropped = "pg_get_expr('a', (SELECT generate_subscripts(ARRAY[1], 1) LIMIT 1))"
        self.assertEqual(self.rows("SELECT length((SELECT %s || ('{%s}'::text[])[1]))" % (dropped, "A" * 260)), [(261,)])

    def test_npgsql_recognises_arrays(self):
        self.assertEqual(self.rows("SELECT typname, proname FROM pg_type t LEFT JOIN pg_proc p ON p.oid = t.typreceive WHERE typname IN ('int4', '_int4') ORDER BY 1"),
                         [("_int4", "array_recv"), ("int4", None)])

    def test_what_sequelize_and_typeorm_begin_with(self):
        self.db.execute("SET TIME ZONE INTERVAL '+00:00' HOUR TO MINUTE")
        self.assertEqual(self.rows("SELECT * FROM current_schema()"), [("public",)])
        self.assertIn("PostgreSQL", self.rows("SELECT version FROM version()")[0][0])
        self.assertEqual([column.type_code for column in self.db.execute("SELECT oid, typarray FROM pg_type").description], [23, 23])
        self.assertIn(("1",), self.rows("SELECT ix.indkey FROM pg_index ix GROUP BY ix.indkey"))

    def test_sequences_in_the_standard_views(self):
        self.addCleanup(self.db.execute, "DROP SCHEMA counted CASCADE")
        for sql in ("CREATE SCHEMA counted", "CREATE SEQUENCE counted.ids START 7 INCREMENT 50 MAXVALUE 900",
                    "CREATE TABLE counted.t (id INT GENERATED ALWAYS AS IDENTITY PRIMARY KEY)"):
            self.db.execute(sql)
        self.assertEqual(self.rows("select * from information_schema.sequences WHERE sequence_schema = 'counted'"),
                         [("kalam", "counted", "ids", "bigint", "7", "1", "900", "50", "NO")])

    def test_a_table_has_indexes_if_it_has_a_key_or_an_index(self):
        self.addCleanup(self.db.execute, "DROP SCHEMA indexed CASCADE")
        for sql in ("CREATE SCHEMA indexed", "CREATE TABLE indexed.bare (n INT)", "CREATE TABLE indexed.keyed (id INT PRIMARY KEY)",
                    "CREATE TABLE indexed.sorted (n INT)", "CREATE INDEX ON indexed.sorted (n)"):
            self.db.execute(sql)
        self.assertEqual(self.rows("SELECT tablename, hasindexes FROM pg_tables WHERE schemaname = 'indexed' ORDER BY 1"),
                         [("bare", False), ("keyed", True), ("sorted", True)])

    def test_a_view_has_columns_in_the_transaction_that_makes_it(self):
        with self.db.transaction(force_rollback=True):
            self.db.execute("CREATE TABLE viewed (id INT PRIMARY KEY, v TEXT)")
            self.db.execute("CREATE VIEW fresh AS SELECT v, id FROM viewed")
            self.assertEqual(self.rows("SELECT attname FROM pg_attribute a JOIN pg_class c ON c.oid = attrelid WHERE relname = 'fresh' ORDER BY attnum"),
                             [("v",), ("id",)])

    def test_keys_in_the_standard_views(self):
        self.assertEqual(self.rows("SELECT k.column_name, u.table_name, u.column_name FROM information_schema.table_constraints c "
                                   "JOIN information_schema.key_column_usage k USING (constraint_name) JOIN "
                                   "information_schema.constraint_column_usage u USING (constraint_name) WHERE constraint_type = 'FOREIGN KEY'"),
                         [("author", "authors", "id")])

    def test_it_names_only_what_the_reader_may_read(self):
        ann = self.session("ann")
        for table in ("pg_class", "pg_attribute", "pg_constraint", "pg_index", "pg_indexes", "pg_tables", "pg_views", "pg_roles", "pg_policy"):
            shown = str(ann.execute("SELECT * FROM " + table).fetchall())
            for hidden in ("authors", "titles", "bob", "cheap"):
                self.assertNotIn(hidden, shown, table)
        self.assertEqual(ann.execute("SELECT to_regclass('authors'), to_regclass('public.books')").fetchall(), [(None, "books")])


if __name__ == "__main__":
    unittest.main()
