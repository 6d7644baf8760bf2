"""Short statements that would cost PostgreSQL's grammar its stack, or any amount of memory or time."""
import unittest

from kalamdb import Server
from test_memory import status

MOST_MIB = 100


def nested(form, levels, innermost):
    for _ in range(levels):
        innermost = form % innermost
    return innermost


class GrammarBounds(unittest.TestCase):
    def setUp(self):
        # What goes wrong here must not take the machine's memory.
        self.server = self.enterContext(Server(under=("prlimit", "--as=%d" % (4 << 30))))
        self.root = self.server.login()

    def refused(self, sql, why):
        # More often than the grammar can have errors pending.
        for _ in range(12):
            self.assertIn(why, self.root.error(sql).message)
        self.assertEqual(self.root.value("SELECT 'parsed'"), "parsed")
        self.assertLess(status(self.server, "VmHWM")[0], MOST_MIB)

    def test_both_lexers_join_the_same_strings(self):
        for gap in ("\n", "\r", " -- a\n ", "/*\n*/", "/**/\n", "--/*\n", "--\r/* /*\r*/ */"):
            self.assertEqual(self.root.value("SELECT E'a'%s'\\''" % gap), "a'")
            self.assertEqual(self.root.value("SELECT 'a'%s'\\'" % gap), "a\\")
        # A chain this long overflows the stack if only the grammar sees it. After UESCAPE, two strings may follow each other.
        chain = "+1" * 30000 + " --'"
        for gap in (" ", "/**/", "\n", "/*\n*/", "--/*\n", "\r"):
            for first in ("E'a'", "U&\"text\" UESCAPE E'!'"):
                for second in ("'\\''", "'\\' "):
                    self.root.post({"sql": "SELECT " + first + gap + second + chain})
        self.assertEqual(self.root.value("SELECT 'parsed'"), "parsed")

    def test_a_value_that_many_columns_share(self):
        self.refused(nested("WITH c AS (UPDATE t SET (a, b) = (%s)) SELECT 1, 2", 30, "SELECT 1, 2"), "too complex to parse")
        self.refused("UPDATE t SET (%s) = (%s)" % (",".join("a" * 5000), ",".join("1" * 5000)), "too complex to parse")
        self.refused("UPDATE t SET (%s) = ('%s')" % (",".join("a" * 1000), "x" * 900000), "too complex to parse")

    def test_a_long_number_behind_many_signs(self):
        self.refused("SELECT " + "- " * 2000 + "9" * 900000, "too complex to parse")

    def test_long_runs_of_signs(self):
        self.refused("INSERT INTO t VALUES " + ",".join(["(" + "+" * 2400 + "1)"] * 20), "signs in a row")

    def test_only_the_rows_of_an_insert_may_have_more_tokens(self):
        many = ",".join("1" * 60000)
        for form in ("SELECT 1 ORDER BY %s", "VALUES (1) RETURNING %s", "VALUES (1) ORDER BY %s", "VALUES ((SELECT 1 GROUP BY %s))",
                     "VALUES (((VALUES (1)) ORDER BY %s))", "VALUES (1) ON CONFLICT (a) DO UPDATE SET a = 1 WHERE a IN (%s)", "SELECT 1 AS values, %s",
                     "VALUES ((WITH w (%s) AS (TABLE t) TABLE w))"):
            self.refused("INSERT INTO t " + form % many, "words and signs")
        self.root.sql("CREATE TABLE t (a INT) WITH (TYPE = 'SHARED')")
        rows = ",".join(["(abs(1))"] * 15000)
        for form in ("VALUES %s ON CONFLICT DO NOTHING", "SELECT a FROM (VALUES %s) v(a) WHERE a = 1"):
            self.assertNotIn("words and signs", str(self.root.post({"sql": "INSERT INTO t " + form % rows})))


if __name__ == "__main__":
    unittest.main()
