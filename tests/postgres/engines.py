"""Who is asked: PostgreSQL, KalamDB's row engine and analytical engine, and KalamDB over PostgreSQL's wire."""
import re

import answers
import tables
from kalamdb import SqlError
from postgres import connect_for_text, psycopg2
from test_jobs import wait_for

# What PostgreSQL says of a statement that is none to it, or whose types do not fit: such a statement judges nobody.
NO_STATEMENT = ("42601", "42883", "42725", "42804", "42846", "42P18", "42P22", "42703", "42702", "0A000", "42803",
                "42P10", "42P19", "42P20")
# Each row by itself, because the first row that fails ends a statement.
FAILING_ROWS = """
DO $judge$
DECLARE row_id int; found text := '';
BEGIN
  FOR row_id IN SELECT id FROM wide ORDER BY id LOOP
    BEGIN
      PERFORM %s FROM wide WHERE id = row_id;
    EXCEPTION WHEN OTHERS THEN
      found := found || ' ' || row_id;
    END;
  END LOOP;
  PERFORM set_config('judge.failing', found, false);
END $judge$;
SELECT current_setting('judge.failing')"""


class PostgresEngine:
    """Makes a schema with the tables of its own."""

    name = "PostgreSQL"

    def __init__(self, postgres, schema):
        self.schema = schema
        self.backwards = False
        self.connection = postgres.connect()
        self.cursor = self.connection.cursor()
        self.cursor.execute("CREATE SCHEMA %s; SET search_path = %s, public" % (schema, schema))
        for statement in tables.script():
            self.cursor.execute(statement)

    def ask(self, text):
        try:
            self.cursor.execute(text)
            return answers.postgres_answer(self.cursor)
        except psycopg2.Error as e:
            return answers.Answer(code=e.pgcode, error=str(e))

    def ask_backwards(self, text):
        """The same of tables whose rows lie in reverse order. What then differs is rounding, or nobody's promise."""
        backwards = self.schema + "_backwards"
        if not self.backwards:
            self.backwards = True
            self.cursor.execute("CREATE SCHEMA " + backwards)
            for table, key in tables.QUERIED:
                self.cursor.execute("CREATE TABLE %s.%s AS SELECT * FROM %s ORDER BY %s DESC" % (backwards, table, table, key))
        self.cursor.execute("SET search_path = %s, public" % backwards)
        answer = self.ask(text)
        self.cursor.execute("SET search_path = %s, public" % self.schema)
        return answer

    def failing_rows(self, expression):
        """Their ids, or None where that takes too long."""
        try:
            self.cursor.execute(FAILING_ROWS % expression)
        except psycopg2.errors.QueryCanceled:
            return None
        return [int(row) for row in self.cursor.fetchone()[0].split()]


class WireEngine:
    """KalamDB, asked as PostgreSQL is."""

    name = "over PostgreSQL's wire"
    analytical = False
    ask = PostgresEngine.ask

    def __init__(self, server, schema):
        self.cursor = connect_for_text(server.url(database=schema)).cursor()


def with_parameters(text):
    """The statement with its first texts as parameters, and these. A parameter is what an untyped literal is."""
    parameters = {}

    def number(literal):
        value = literal[2].replace("''", "'")
        if literal[1] or value not in parameters and len(parameters) == 50:
            return literal[0]
        return "$%d" % parameters.setdefault(value, len(parameters) + 1)
    text = re.sub(r"(?:\b(interval|timestamp|date|time|ESCAPE) )?'((?:[^']|'')*)'", number, text)
    return text, list(parameters)


class KalamEngine:
    """What is asked plainly goes to the row engine where it can; `analytical` asks so that it cannot, `parameters` gives
    texts as parameters."""

    def __init__(self, client, schema, analytical=False, parameters=False):
        self.client = client
        self.client.timeout = 15
        self.schema = schema
        self.analytical = analytical
        self.parameters = parameters
        self.name = "analytical engine" if analytical else "with parameters" if parameters else "row engine"

    def prepare(self, rows):
        """`rows`: hot, cold (all of them in Parquet) or mixed (half of them changed since)."""
        self.client.sql("CREATE NAMESPACE " + self.schema)
        for statement in tables.script():
            self.client.sql(statement, ns=self.schema)
        if rows == "hot":
            return
        message = self.client.sql("STORAGE FLUSH ALL IN " + self.schema)[0]["message"]
        for job in re.findall(r"FL-\w+", message):
            wait_for(lambda job=job: self.client.value("SELECT finished_at FROM system.jobs WHERE job_id = $1", [job]))
        for table in ("wide", "other", "many") if rows == "mixed" else ():
            for _ in range(2):
                self.client.sql("UPDATE %s SET b = NOT b WHERE id %% 2 = 0" % table, ns=self.schema)

    def ask(self, text):
        if self.analytical:
            # The row engine declines names for columns; they change nothing here.
            key = "k" if " FROM key_" in text else "id"
            text = re.sub(r" FROM (wide|nobody|many|key_\w)\b", r" FROM \1 AS \1(%s)" % key, text, count=1)
        parameters = None
        if self.parameters:
            text, parameters = with_parameters(text)
        try:
            return answers.kalamdb_answer(self.client.sql(text, parameters, ns=self.schema)[0])
        except SqlError as e:
            return answers.Answer(code=e.code, error=e.message)
        except TimeoutError:
            self.client.connection = None
            return answers.Answer(code="TIMEOUT", error="no answer in %d seconds" % self.client.timeout)
