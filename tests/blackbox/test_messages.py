"""The codes and texts that statements answer with, which clients read. The cases are in messages.txt."""
import json
import os
import re
import tempfile
import unittest

from kalamdb import GENEROUS, Server, SqlError

CODES = ("OK", "INVALID_SQL", "INVALID_INPUT", "INVALID_PARAMETER", "PERMISSION_DENIED", "BATCH_PARSE_ERROR", "EMPTY_SQL", "PARAMS_WITH_BATCH")
CASE = re.compile(r"(?:(user|dba): )?(.*?)(?: <= (\[.*\]))?(?: => (?:(%s) )?(.*))?" % "|".join(CODES))
STRONG_PASSWORD = "Correct-Horse-7"


def answer(client, sql, params):
    """HTTP's status, the code and the text."""
    try:
        return 200, "OK", " ".join(result.get("message", "") for result in client.sql(sql, params))
    except SqlError as e:
        return e.status, e.code, e.message


class TestMessages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server(extra="enforce_password_complexity = true\n" + GENEROUS).start()
        cls.addClassCleanup(cls.server.__exit__)
        cls.root = cls.server.login()

    def test_each_statement_answers_with_its_code_and_text(self):
        clients = {None: self.root}
        for role in ("user", "dba"):
            self.root.sql("CREATE USER '%s' WITH PASSWORD '%s' ROLE %s" % (role, STRONG_PASSWORD, role))
            clients[role] = self.server.login(role, STRONG_PASSWORD)
        wrong = []
        with open(os.path.join(os.path.dirname(os.path.abspath(__file__)), "messages.txt")) as cases, tempfile.TemporaryDirectory() as folder:
            for number, line in enumerate(cases, 1):
                if line.startswith("#") or not line.strip():
                    continue
                who, sql, params, code, text = CASE.fullmatch(line.rstrip("\n").replace("{dir}", folder)).groups()
                code = code or ("OK" if text is None else "SQL_EXECUTION_ERROR")
                got = answer(clients[who], sql, params and json.loads(params))
                status = {"OK": 200, "PERMISSION_DENIED": 403}.get(code, 400)
                if got[:2] != (status, code) or not re.search(".*".join(map(re.escape, (text or "").split("…"))), got[2]):
                    wrong.append("line %d: %s\n    got %s %s %s" % (number, line.strip(), *got))
        self.assertFalse(wrong, "\n" + "\n".join(wrong))

    def test_what_is_too_large(self):
        for sql, params, code, text in (
                ("SELECT 1" + " " * 1048569, None, "INVALID_SQL", "SQL query too long: 1048577 bytes (maximum 1048576 bytes)"),
                ("SELECT $1", [1] * 51, "SQL_EXECUTION_ERROR", "Parameter count exceeded: maximum 50 parameters allowed, got 51"),
                ("SELECT $1", ["a" * 524289], "SQL_EXECUTION_ERROR",
                 "Parameter size exceeded: parameter at index 0 is 524289 bytes (max 524288 bytes)")):
            error = self.root.error(sql, params)
            self.assertEqual((error.status, error.code), (400, code))
            self.assertIn(text, error.message)
