"""psql and five drivers run the same statements as a client of HTTP, and get the same results. tests/drivers has the programs."""
import asyncio
import os
import re
import subprocess
import sys
import unittest

import npm
from kalamdb import PASSWORD, ROOT, SqlError
from once import DEPENDENCIES
from pgwire import PgTest, psycopg

DRIVERS = os.path.join(ROOT, "tests", "drivers")
sys.path += [DRIVERS, os.path.join(ROOT, "tests", "postgres")]

import answers  # noqa: E402
from exchange import CELL, NULL, ROW, STATEMENTS, line_of, script  # noqa: E402


class TestDrivers(PgTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.expected = []
        for sql, values in STATEMENTS:
            try:
                cls.expected.append(answers.kalamdb_answer(cls.root.sql(sql, values or None)[0]))
            except SqlError as e:
                assert "wrong" in sql, (sql, e)
                cls.expected.append(None)

    def setUp(self):
        self.ns = self._testMethodName
        self.root.sql("CREATE NAMESPACE " + self.ns)
        self.url = self.server.url(database=self.ns)

    def compare(self, lines):
        self.assertGreaterEqual(len(STATEMENTS), 200)
        for (sql, values), want, line in zip(STATEMENTS, self.expected, lines, strict=True):
            self.assertEqual(line.startswith("!"), want is None, (sql, line))
            if want is None or sql.startswith("CREATE"):
                continue
            rows = [[answers.from_postgres(kind, None if cell == NULL else cell) for kind, cell in zip(want.kinds, row.split(CELL), strict=True)]
                    for row in line.split(ROW) if line]
            self.assertIsNone(answers.difference(want, answers.Answer(want.kinds, rows)), (sql, values, str(want), line))

    def run_program(self, *command, **more):
        done = subprocess.run(command, input=script(), capture_output=True, encoding="utf-8", timeout=300, **more)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.compare(done.stdout.split("\n")[:-1])
        self.check_twin()

    def check_twin(self):
        """Each driver has read the rows into values of its language, and written those to another table."""
        first, twin = (self.root.rows("SELECT * EXCEPT (_seq) FROM " + table, ns=self.ns) for table in ("things", "twin"))
        self.assertEqual(first, twin)

    def test_psql(self):
        text = "\\set ON_ERROR_STOP off\n"
        for sql, values in STATEMENTS:
            text += re.sub(r"\$(\d+)", lambda n: psycopg.sql.quote(values[int(n[1]) - 1]), sql) + ";\n\\echo @@ :ERROR :ROW_COUNT\n"
        shown = self.server.psql("-qAt", "-F", CELL, "-R", ROW, "-P", "null=" + NULL, database=self.ns, text=text)
        self.compare(["!" if failed == "true" else rows if re.search("^SELECT|^WITH|RETURNING", sql) else count
                      for (sql, _), (rows, failed, count) in zip(STATEMENTS, re.findall(r"(.*?)\n?@@ (\w+) (\d+)\n", shown))])

    def with_psycopg(self, binary):
        cursor = self.session(database=self.ns, cursor_factory=psycopg.RawCursor).cursor(binary=binary)
        lines = []
        for sql, values in STATEMENTS:
            try:
                cursor.execute(sql, values)
                lines.append(line_of(cursor.fetchall() if cursor.description else [[cursor.rowcount]]))
            except psycopg.Error as e:
                lines.append("!%s" % e)
        self.compare(lines)

    def test_psycopg(self):
        self.with_psycopg(binary=False)

    def test_psycopg_binary(self):
        self.with_psycopg(binary=True)

    def test_asyncpg(self):
        import asyncpg

        async def run():
            lines = []
            async with asyncpg.create_pool(self.url, min_size=1) as pool, pool.acquire() as db:
                for sql, values in STATEMENTS:
                    try:
                        prepared = await db.prepare(sql)
                        rows = await prepared.fetch(*values)
                        lines.append(line_of(rows if prepared.get_attributes() else [prepared.get_statusmsg().split()[-1:]]))
                    except asyncpg.PostgresError as e:
                        lines.append("!%s" % e)
                await db.copy_records_to_table("twin", records=await db.fetch("SELECT * FROM things WHERE id <> ALL ($1)", [-1, -2]))
            return lines
        self.compare(asyncio.run(run()))
        self.check_twin()

    def test_node_postgres(self):
        self.run_program("node", os.path.join(DRIVERS, "node.js"), self.url,
                         env={**os.environ, "TZ": "UTC", "NODE_PATH": os.path.join(npm.install("drivers"), "node_modules")})

    def test_pgx(self):
        program = os.path.join(DEPENDENCIES, "pgx-driver")
        subprocess.run(["go", "build", "-o", program, "."], cwd=os.path.join(DRIVERS, "pgx"), check=True, env={**os.environ, "CGO_ENABLED": "0"})
        self.run_program(program, self.url)

    def test_jdbc(self):
        self.run_program("java", "-Duser.timezone=UTC", "-XX:TieredStopAtLevel=1", "-cp", "/usr/share/java/postgresql.jar",
                         os.path.join(DRIVERS, "Jdbc.java"),
                         "jdbc:postgresql://127.0.0.1:%d/%s?user=root&password=%s" % (self.server.pg_port, self.ns, PASSWORD))


if __name__ == "__main__":
    unittest.main()
