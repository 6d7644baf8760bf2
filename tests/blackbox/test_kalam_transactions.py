"""Whatever fails in the shell, no part of a transaction is committed, and no data changes on its way."""
import http.client
import http.server
import os
import subprocess
import threading
import unittest

from kalamcli import KalamCase
from kalamdb import Server

ROWS = [[1, "x"], [2, "y"]]
EMPTY = "DELETE FROM default.t WHERE 1 = 1;\n"
OPEN_COMMENT = "/* loads data/*.csv */\nINSERT INTO default.t VALUES (3, 'z');\n"  # comments nest


class TestKalamTransactions(KalamCase):
    def setUp(self):
        super().setUp()
        self.server = self.enterContext(Server())
        self.url = "http://127.0.0.1:%d" % self.server.port
        self.root = self.server.login()
        self.root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, v TEXT); INSERT INTO t VALUES (1, 'x'), (2, 'y')")

    def rows(self):
        return self.root.rows("SELECT id, v FROM t ORDER BY id")

    def test_no_part_of_a_transaction_stays(self):
        long = self.write("long.sql", "INSERT INTO default.t VALUES (3, '%s');" % ("q" * 3_000_000))
        refused = self.write("refused.sql", "BEGIN ISOLATION LEVEL SERIALIZABLE;")
        for text in ("BEGIN;\n" + EMPTY + "\\i %s\nCOMMIT;\n" % long,
                     "BEGIN;\n" + EMPTY + "\\i\nCOMMIT;\n",
                     "BEGIN;\n" + EMPTY + "\\as root\nCOMMIT;\n",
                     "BEGIN;\n\\i %s\nCOMMIT;\n" % self.write("open.sql", EMPTY + OPEN_COMMENT),
                     "\\copy (DELETE FROM default.t WHERE 1 = 1 RETURNING *) TO /no/such.csv\n",
                     "BEGIN;\n" + EMPTY + "\\cpy default.t from rows.csv\nCOMMIT;\n",
                     "\\copy (TRUNCATE default.t) TO stdout csv\n",
                     "BEGIN;\n\\copy (SELECT 1; ROLLBACK) TO stdout csv\n" + EMPTY + "ROLLBACK;\n",
                     "\\i %s\n" % refused + EMPTY + "ROLLBACK;\n",
                     "INSERT INTO default.t VALUES (1, 'twice'); BEGIN;\n" + EMPTY + "ROLLBACK;\n",
                     "\ufeffBEGIN;\n" + EMPTY + "ROLLBACK;\n"):
            self.kalam(text=text)
            self.assertEqual(self.rows(), ROWS, text)
        self.kalam(text="BEGIN;\n" + EMPTY + "\\copy default.t TO stdout csv\nCOMMIT;\n")
        self.assertEqual(self.rows(), [])

    def test_a_comment_without_an_end_is_an_error(self):
        script = "SELECT 1;\n" + OPEN_COMMENT
        self.assertIn("Unterminated block comment", self.fails("-f", self.write("open.sql", script)))
        self.assertIn("Unterminated block comment", self.kalam(text=script).stderr)

    def test_a_rollback_that_is_refused_is_not_forgotten(self):
        text = b"BEGIN;\n" + EMPTY.encode() + b"ROLLBACK; -- annul\xe9\nCOMMIT;\n"
        subprocess.run(self.command(), input=text, capture_output=True, env=self.environment(), timeout=60)
        self.assertEqual(self.rows(), ROWS)

    def test_a_copy_changes_no_value(self):
        self.assertIn("UTF-8", self.fails("-c", "\\copy default.t from " + self.write("latin.csv", b"id,v\n3,caf\xe9\n")))
        self.assertIn("CR LF", self.fails("-c", "\\copy default.t from " + self.write("old.csv", b"id,v\r3,a\r")))
        self.ok("-c", "\\copy default.t from " + self.write("numbers.jsonl", '{"id": 3, "v": 1.10}\n'))
        self.assertEqual(self.rows(), ROWS + [[3, "1.10"]])

    def test_an_answer_that_a_proxy_has_lost_is_no_refusal(self):
        port = self.server.port

        class LosesAnswers(http.server.BaseHTTPRequestHandler):
            def log_message(self, *_):
                pass

            def do_POST(self):
                body, behind = self.rfile.read(int(self.headers["Content-Length"])), http.client.HTTPConnection("127.0.0.1", port)
                behind.request("POST", self.path, body, dict(self.headers))
                answer = behind.getresponse()
                status, text = (504, b"Gateway Time-out") if b"INSERT" in body else (answer.status, answer.read())
                behind.close()
                self.send_response(status)
                self.send_header("Content-Length", str(len(text)))
                self.send_header("Connection", "close")
                self.end_headers()
                self.wfile.write(text)

        proxy = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), LosesAnswers))
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        self.addCleanup(proxy.shutdown)
        url = "http://127.0.0.1:%d" % proxy.server_port
        self.assertIn("perhaps 1 more", self.fails("-c", "\\copy default.t from " + self.write("rows.csv", "id,v\n3,a\n"), url=url))
        said = self.kalam(text="BEGIN;\nINSERT INTO default.t VALUES (4, 'b'); COMMIT;\nSELECT 1;\nCOMMIT;\n", url=url).stderr
        self.assertNotIn("nothing was committed", said)
        self.assertEqual(self.rows(), ROWS + [[3, "a"], [4, "b"]])

    def test_a_closed_standard_output_is_an_error(self):
        ended = subprocess.run(self.command("--csv", "-c", "SELECT 1"), stdin=subprocess.DEVNULL, stderr=subprocess.PIPE,
                               preexec_fn=lambda: os.close(1), env=self.environment(), timeout=60)
        self.assertEqual(ended.returncode, 1)

    def test_a_password_in_the_address_is_not_printed(self):
        self.assertNotIn("hunter2", self.fails("-c", "SELECT 1", url="https://root:hunter2@example.org"))


if __name__ == "__main__":
    unittest.main()
