"""Applications and tools that were made for PostgreSQL, unchanged: tests/applications."""
import os
import subprocess
import sys
import unittest

import npm
from kalamdb import PASSWORD, ROOT
from pgwire import PgServer, psycopg

sys.path.append(os.path.join(ROOT, "tests", "postgres"))
from postgres import Postgres  # noqa: E402

APPLICATIONS = os.path.join(ROOT, "tests", "applications")


class TestApplications(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(PgServer())

    def run_program(self, *command, **more):
        env = {**os.environ, "PGHOST": "127.0.0.1", "PGPORT": str(self.server.pg_port), "PGUSER": "root", "PGPASSWORD": PASSWORD,
               "PGDATABASE": "kalam", "PYTHONPATH": os.pathsep.join(sys.path), **more}
        done = subprocess.run(command, cwd=APPLICATIONS, env=env, capture_output=True, text=True, timeout=300)
        self.assertEqual(done.returncode, 0, done.stderr[-4000:])
        return done.stdout

    def test_django_migrates_and_serves_its_admin_pages(self):
        self.run_program(sys.executable, "-B", "django/main.py")

    def test_drizzle_migrates_and_asks(self):
        self.run_program("node", "drizzle/main.js", NODE_PATH=os.path.join(npm.install("applications/drizzle"), "node_modules"))

    def test_sqlalchemy_makes_and_drops_its_tables_in_transactions(self):
        self.run_program(sys.executable, "alchemy.py")

    def test_adbc_writes_and_reads_typed_columns(self):
        self.run_program(sys.executable, "arrow.py")

    def test_pgbench_makes_its_tables_and_runs(self):
        self.run_program("pgbench", "-i", "-I", "dtpf")
        self.run_program("pgbench", "-i")
        self.assertIn("20/20", self.run_program("pgbench", "-t", "20"))
        self.assertEqual(self.server.psql("-Atc", "SELECT count(*) FROM pgbench_accounts"), "100000\n")
        for script in ("select-only", "simple-update"):
            self.assertIn("3200/3200", self.run_program("pgbench", "-n", "-b", script, "-M", "prepared", "-c", "16", "-t", "200", "--max-tries", "10"))
        sums = "SELECT sum(abalance) - (SELECT sum(delta) FROM pgbench_history) FROM pgbench_accounts"
        self.assertEqual(self.server.psql("-Atc", sums), "0\n")

    def test_a_dump_is_loaded_and_behaves_as_its_origin(self):
        origin = "postgresql://judge@127.0.0.1:%d/postgres" % self.enterContext(Postgres()).port
        self.run_program("psql", "-X", "-v", "ON_ERROR_STOP=1", "-f", "shop.sql", origin)
        self.server.login().sql("CREATE USER judge WITH PASSWORD '%s' ROLE dba" % PASSWORD)
        self.server.psql(user="judge", text=self.run_program("pg_dump", origin))
        # Once more over what is there, as one transaction.
        self.server.psql("-1", "-f", "-", user="judge", text=self.run_program("pg_dump", "--clean", "--if-exists", origin))
        theirs, ours = self.enterContext(psycopg.connect(origin, autocommit=True)), self.enterContext(self.server.pg())

        def answer(db, sql):
            try:
                return db.execute(sql).fetchall()
            except psycopg.IntegrityError as error:
                return error.sqlstate

        for sql in ("SELECT * FROM customers ORDER BY id", 'SELECT * FROM "order" ORDER BY id', "SELECT * FROM lines ORDER BY 1, 2",
                    "SELECT * FROM debts ORDER BY mail",
                    "INSERT INTO customers (mail) VALUES ('new@x') RETURNING id, tier, settings, balance",
                    'INSERT INTO "order" (customer) VALUES (51) RETURNING id, invoice, state',
                    "INSERT INTO audit.events (what) VALUES ('moved') RETURNING id",
                    "INSERT INTO customers (mail) VALUES ('NEW@x')", "INSERT INTO customers (mail, tier) VALUES ('a@x', 'tin')",
                    'INSERT INTO "order" (customer) VALUES (99)', "INSERT INTO lines VALUES (1, 9, -1)", "INSERT INTO lines VALUES (1, 1)",
                    "DELETE FROM customers WHERE id = 2 RETURNING mail", "SELECT count(*) FROM lines",
                    "SELECT obj_description('customers'::regclass, 'pg_class'), col_description('customers'::regclass, 2)",
                    "SELECT relname, seqstart, seqincrement, seqmax FROM pg_sequence JOIN pg_class ON oid = seqrelid ORDER BY 1",
                    "SELECT typname, enumlabel FROM pg_enum JOIN pg_type t ON t.oid = enumtypid ORDER BY enumsortorder"):
            self.assertEqual(answer(ours, sql), answer(theirs, sql), sql)
