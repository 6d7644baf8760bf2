"""Data directories of every earlier format are opened, read, written and altered by today's server."""
import glob
import os
import sys
import tempfile
import time
import unittest

from kalamdb import GENEROUS, ROOT, Server, settable_clock
from recipes import follow_recipe

sys.path.insert(0, os.path.join(ROOT, "tests", "formats"))
import archive  # noqa: E402


class TestFormats(unittest.TestCase):
    maxDiff = 4000

    def compare(self, clients, answers):
        for question, lines in answers.items():
            self.assertEqual(clients.ask(question), lines, question)

    def test_todays_server_takes_over_every_format(self):
        self.assertTrue(archive.names())
        for name in archive.names():
            with self.subTest(name), tempfile.TemporaryDirectory(prefix="kalamdb-format-") as directory:
                archive.unpack(name, directory)
                data, answers = directory + "/data/", archive.read_answers(name)
                with open(data + "FORMAT") as f:
                    written = f.read()
                server = Server(extra=GENEROUS + archive.RETENTION, directory=directory)
                # A day after the archive was made: its topic keeps messages for a week only.
                settable_clock(server)(os.path.getmtime(data + "FORMAT") + 86400 - time.time())
                with server:
                    self.take_over(server, answers)
                    with open(data + "FORMAT") as f:
                        if f.read() == written:
                            continue
                    # Back to what was there before, as docs/operations.md says.
                    server.stop()
                    kept, = glob.glob(data + "before-format-*")
                    follow_recipe("before-format-N", directory, {"/var/lib/kalamdb": data, "before-format-N": os.path.basename(kept)})
                    with open(data + "FORMAT") as f:
                        self.assertEqual(f.read(), written)
                    server.start()
                    self.compare(archive.Readers(server), answers)

    def take_over(self, server, answers):
        clients = archive.Readers(server)
        self.compare(clients, answers)

        root = clients["root"]
        tables = root.rows("SELECT table_name, table_type FROM system.tables WHERE namespace_id = 'f' ORDER BY table_name")
        for table, _ in tables:
            root.sql("ALTER TABLE f.%s ADD COLUMN added INT DEFAULT 7" % table)
        rows = {question: lines for question, lines in answers.items() if " FROM f." in question}
        self.compare(clients, rows)

        newest = max(int(id) for (id,) in clients["ann"].rows("SELECT id FROM f.notes"))
        made = clients["ann"].value("INSERT INTO f.notes (title) VALUES ('new') RETURNING id")
        self.assertGreater(int(made), newest)
        for table, kind in tables:
            if kind != "stream":
                for user in ("ann", "bob") if kind == "user" else ("root",):
                    count = clients[user].value("SELECT COUNT(*) FROM f.%s" % table)
                    changed = clients[user].sql("UPDATE f.%s SET added = 8 WHERE added = 7" % table)[0]["row_count"]
                    self.assertEqual(str(changed), count, table)
        self.assertEqual(clients["bob"].sql("DELETE FROM f.notes WHERE n > 30")[0]["row_count"], 26)
        clients["ann"].sql("INSERT INTO f.events (id, v) VALUES (9, 'new')")

        if ["texts", "shared"] in tables:
            root.sql("INSERT INTO f.texts (id, body) VALUES (1023, 'red'), (1024, 'red'), (2000, repeat('red ', 50));"
                     "UPDATE f.texts SET body = 'cat' WHERE id = 2")
            search = "SELECT id FROM f.texts WHERE to_tsvector('simple', body) @@ 'red' ORDER BY id"
            self.assertIn("full-text index by_word", str(root.rows("EXPLAIN " + search)))
            self.assertEqual(root.rows(search), [[1], [1023], [1024], [2000], [5000]])
        if ["pages", "shared"] in tables:
            root.sql("INSERT INTO f.pages (id, body) VALUES ('b', 'red'); UPDATE f.pages SET body = 'cat' WHERE id = 'c'")
            search = "SELECT id FROM f.pages WHERE to_tsvector('simple', body) @@ 'red' ORDER BY id"
            self.assertIn("full-text index by_page_word", str(root.rows("EXPLAIN " + search)))
            self.assertEqual(root.rows(search), [["a"], ["b"], ["d"]])

        written = {question: clients.ask(question) for question in rows}
        self.assertNotEqual(written, rows)
        self.assertEqual(server.stop(), 0)
        server.start()
        self.compare(archive.Readers(server), written)


if __name__ == "__main__":
    unittest.main()
