"""A scalar subquery or a parameter as argument of any function, wherever one may stand: an answer or an error."""
import unittest

from kalamdb import Server, SqlError, sized

MEASURES = False

MOST_ARGUMENTS = 7
PLACES = {
    "select": "SELECT {}",
    "where": "SELECT id FROM a.t WHERE {} IS NOT NULL",
    "group": "SELECT {}, count(*) FROM a.t GROUP BY 1 ORDER BY 1",
    "set": "UPDATE a.t SET v = CAST({} AS TEXT) WHERE id = 1",
    "values": "INSERT INTO a.t (v) VALUES (CAST({} AS TEXT))",
    "returning": "UPDATE a.t SET n = 1 WHERE id = 1 RETURNING {}",
}
# What stands for every argument: each makes DuckDB and our own functions look at another type.
ARGUMENTS = ["(SELECT 'a')", "(SELECT 2)"]
FORMS = ["{} ->> 'x'", "{} -> 0", "{} || 'x'", "{} ~ 'a'", "{} SIMILAR TO 'a%'", "{} ^ 2", "{} << 1", "'a' LIKE {}",
         "{} = 1.5", "{} / 2", "{} BETWEEN 1 AND 2", "- {}", "CASE {} WHEN 'a' THEN 1 END", "EXTRACT(year FROM {})"]
TYPES = ["INT", "BIGINT", "SMALLINT", "DOUBLE", "FLOAT", "TEXT", "BOOLEAN", "TIMESTAMP", "DATE", "TIME", "UUID",
         "BYTES", "DECIMAL(10, 2)", "JSON"]


# Of joins DuckDB keeps values, and ends its database over one that has no type.
JOINS = ["SELECT count(*) FROM a.t x, a.t y WHERE $1 < CAST({} AS TEXT)",
         "SELECT {}, count(*) FROM a.t x, a.t y GROUP BY 1",
         "SELECT x.id, {} FROM a.t x JOIN a.t y ON x.v <> y.v OR x.id = y.id ORDER BY 2"]


def functions(user):
    """Name, least and greatest number of arguments of every function that the server knows. -1: any number."""
    def takes(name, count):
        try:
            user.sql("SELECT %s(%s) FROM a.t x, a.t y WHERE false" % (name, ", ".join(["NULL"] * count)))
        except SqlError as e:
            return "wrong number of arguments" not in str(e)
        return True

    found = []
    for name, in user.rows("SELECT routine_name FROM information_schema.routines"):
        counts = [count for count in range(MOST_ARGUMENTS + 2) if takes(name, count)]
        found.append((name, counts[0], -1 if counts[-1] > MOST_ARGUMENTS else counts[-1]))
    return found


def expressions(known, arguments=ARGUMENTS):
    for name, least, most in known:
        for count in sorted({max(least, 1), least + 2 if most < 0 else most}):
            for argument in arguments:
                if count > 0:
                    yield "%s(%s)" % (name, ", ".join([argument] * count))
    for argument in arguments:
        for form in FORMS:
            yield form.format(argument)
        for to in TYPES:
            yield "CAST(%s AS %s)" % (argument, to)
            yield "TRY_CAST(%s AS %s)" % (argument, to)


class TestSubqueryArguments(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server().start()
        root = cls.server.login()
        root.sql("CREATE NAMESPACE a; CREATE TABLE a.t (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), n INT, v TEXT) "
                 "WITH (TYPE = 'USER'); CREATE USER 'u' WITH PASSWORD 'pw' ROLE user")
        cls.user = cls.server.login("u", "pw")
        cls.user.sql("INSERT INTO a.t (id, n, v) VALUES (1, 1, 'one')")
        cls.functions = functions(cls.user)

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def ask(self, cases, least_answers=500):
        answers = refusals = 0
        for statement, params in cases:
            try:
                self.user.sql(statement, params)
                answers += 1
            except SqlError as e:
                refusals += 1
                self.assertLess(e.status, 500, "%s with %s: %s" % (statement, params, e))
            except OSError as e:
                self.fail("no answer to %s with %s: %r" % (statement, params, e))
        self.assertIsNone(self.server.process.poll())
        print("%d answers, %d refusals" % (answers, refusals))
        self.assertGreater(answers, least_answers)

    def test_every_function_answers_or_refuses(self):
        self.ask((form.format(expression), None) for expression in expressions(self.functions) for form in PLACES.values())

    def test_every_function_answers_or_refuses_with_parameters(self):
        values = ("b", "2", 2)
        # In the short form an expression still meets every join and every value, but not every pair of them.
        cases = ((form.format(expression), [values[(i + k + turn) % len(values)]])
                 for i, expression in enumerate(expressions(self.functions, ["$1"])) for k, form in enumerate(JOINS)
                 for turn in range(sized(1, len(values))))
        self.ask(cases, least_answers=sized(400, 500))

    def test_the_value_of_the_subquery_counts(self):
        self.user.sql("INSERT INTO a.t (id, n, v) VALUES (2, 2, 'two')")
        for expression, value in [("ROUND((SELECT 2.6))", "3"), ("CAST((SELECT '1') AS INT)", "1"),
                                  ("INITCAP((SELECT 'ab'))", "Ab"), ("(SELECT '{\"x\":7}') ->> 'x'", "7"),
                                  ("INITCAP((SELECT v FROM a.t WHERE id = 2))", "Two"),
                                  ("(SELECT 'abc') SIMILAR TO 'a%'", "true")]:
            self.assertEqual(value, self.user.value("SELECT CAST(%s AS TEXT)" % expression), expression)


if __name__ == "__main__":
    unittest.main()
