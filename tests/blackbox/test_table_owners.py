"""system.table_owners, and the migration of docs/sql.md that uses it."""
import os
import re
import subprocess
import unittest

from kalamdb import BINARIES, PASSWORD, ROOT, Server
from test_history import flush

OWNERS = ["an", "ann", "d'arc", "root"]


class TableOwners(unittest.TestCase):
    def setUp(self):
        self.server = self.enterContext(Server())
        self.root = self.server.login()
        self.root.sql("CREATE NAMESPACE app; CREATE USER TABLE app.notes (id INT PRIMARY KEY, due DATE); CREATE INDEX ON app.notes (due);"
                      "CREATE SHARED TABLE app.board (id INT PRIMARY KEY); INSERT INTO app.board VALUES (1)")
        for owner in OWNERS + ["gone"]:
            self.as_user(owner, "INSERT INTO app.notes VALUES (1, '2027-03-01'), (2, NULL)")
        self.as_user("gone", "DELETE FROM app.notes WHERE id > 0")

    def as_user(self, owner, sql):
        return self.root.sql("EXECUTE AS USER '%s' (%s)" % (owner.replace("'", "''"), sql))

    def test_each_owner_of_a_live_row_is_listed_once_hot_or_cold(self):
        listed = "SELECT table_name, user_id FROM system.table_owners WHERE namespace_id = 'app'"
        self.assertEqual(self.root.rows(listed), [["notes", owner] for owner in OWNERS])
        flush(self.root, "app.notes")
        self.assertEqual(self.root.rows(listed), [["notes", owner] for owner in OWNERS])

    def test_it_is_for_administrators(self):
        self.root.sql("CREATE USER svc WITH PASSWORD '%s' ROLE service" % PASSWORD)
        self.server.login("svc").error("SELECT * FROM system.table_owners")

    def test_the_migration_of_the_documentation_reaches_everybody(self):
        with open(os.path.join(ROOT, "docs", "sql.md")) as f:
            recipe, check = re.search(r"```sh\n([^`]*system.table_owners[^`]*)```\s*`(ADD CHECK [^`]*)`", f.read()).groups()
        self.root.sql("ALTER TABLE app.notes ADD due_at TIMESTAMP; UPDATE app.notes SET due_at = due WHERE id > 0")
        self.assertIn("a row of app.notes violates", self.root.error("ALTER TABLE app.notes " + check).message)
        shell = 'kalam() { "%s/kalam" -u http://127.0.0.1:%d --user root --password %s "$@"; }\n' % (BINARIES, self.server.port, PASSWORD)
        subprocess.run(["bash", "-eo", "pipefail", "-c", shell + recipe], env={**os.environ, "HOME": self.server.directory}, check=True,
                       stdout=subprocess.DEVNULL)
        self.root.sql("ALTER TABLE app.notes " + check)


if __name__ == "__main__":
    unittest.main()
