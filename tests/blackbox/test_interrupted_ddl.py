"""A crash between the commit of a constraint and its second scan leaves no constraint that rows violate."""
import contextlib
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from kalamdb import Server, SqlError
from test_jobs import wait_for

ROWS = 100000
ATTEMPTS = 60
# While it runs, the first scan begins. It misses a later row, which the second scan then finds last.
HEAD_START = "SELECT count(*) FROM t WHERE id < %d AND id %% 2 = 0" % (ROWS // 20)


class InterruptedConstraints(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(Server())
        cls.server.login().sql(
            "CREATE TABLE t (id INT PRIMARY KEY, v INT) WITH (TYPE = 'SHARED'); CREATE TABLE p (id INT PRIMARY KEY) WITH (TYPE = 'SHARED');"
            "INSERT INTO p VALUES (1); INSERT INTO t SELECT g, 1 FROM generate_series(1, %d) AS s(g); CREATE INDEX ON t (v)" % ROWS)

    def jobs(self, root):
        return root.dicts("SELECT * FROM system.jobs WHERE job_type = 'validate_constraint' ORDER BY created_at")

    def has(self, root, mark):
        return mark in root.rows("SHOW CREATE TABLE t")[0][1]

    def interrupt(self, add, drop, mark, value, kills_job=False):
        """Writes `value` during the first scan and kills the server during the second. Returns the job. A lost race is run again."""
        def run(client):
            with contextlib.suppress(Exception):
                client.sql("ALTER TABLE t " + add, retry=False)

        for _ in range(ATTEMPTS):
            root = self.server.login()
            root.sql("DELETE FROM t WHERE id = 9999999")
            if self.has(root, mark):
                root.sql("ALTER TABLE t " + drop)
            known = len(self.jobs(root))
            thread = threading.Thread(target=run, args=(root.clone(),))
            thread.start()
            root.value(HEAD_START)
            try:
                root.sql("INSERT INTO t VALUES (9999999, %s)" % value)
            except SqlError:
                thread.join()
                continue
            while thread.is_alive() and not self.has(root, mark):
                pass
            self.server.kill()
            thread.join()
            root = self.server.start().login()
            jobs = self.jobs(root)
            if len(jobs) > known and not (kills_job and root.post({"sql": "KILL JOB '%s'" % jobs[-1]["job_id"]})[0] != 200):
                job = wait_for(lambda: (lambda last: last["finished_at"] and last)(self.jobs(root)[-1]))
                if job["status"] != "skipped":
                    return root, job
            self.assertFalse(value != "1" and self.has(root, mark), "a row violates the constraint")
        self.fail("the statement was never interrupted")

    def check(self, add, drop, mark, violation):
        root, job = self.interrupt(add, drop, mark, violation)
        self.assertEqual((job["status"], self.has(root, mark)), ("failed", False), job)
        self.assertIn("was dropped", job["message"])
        root, job = self.interrupt(add, drop, mark, "1")
        self.assertEqual((job["status"], self.has(root, mark)), ("completed", True), job)
        jobs = self.jobs(root)
        root.sql("ALTER TABLE t %s; ALTER TABLE t %s; ALTER TABLE t %s" % (drop, add, drop))
        self.assertEqual(self.jobs(root), jobs, "a statement that ends leaves no job")

    def test_a_failed_statement_finds_its_column_under_another_name(self):
        root = self.server.login()
        for _ in range(ATTEMPTS):
            root.sql("DELETE FROM t WHERE id = 9999999; ALTER TABLE t ALTER v DROP NOT NULL")
            with ThreadPoolExecutor(1) as pool:
                altered = pool.submit(root.clone().post, {"sql": "ALTER TABLE t ALTER v SET NOT NULL"})
                root.value(HEAD_START)
                root.post({"sql": "INSERT INTO t VALUES (9999999, NULL)"})
                while not altered.done() and not self.has(root, "v INT NOT NULL"):
                    pass
                root.sql("ALTER TABLE t RENAME v TO w")
                raced = not altered.done()
            failed, has_it = altered.result()[0] != 200, self.has(root, "w INT NOT NULL")
            root.sql("ALTER TABLE t RENAME w TO v; ALTER TABLE t ALTER v DROP NOT NULL")
            self.assertEqual(has_it, not failed, altered.result())
            if raced and failed:
                return
        self.fail("the column was never renamed during the statement")

    def test_a_killed_job_leaves_no_unchecked_constraint(self):
        root, job = self.interrupt("ADD CONSTRAINT unchecked FOREIGN KEY (v) REFERENCES p", "DROP CONSTRAINT unchecked", "unchecked", "1", kills_job=True)
        self.assertEqual((job["status"], self.has(root, "unchecked")), ("cancelled", False), job)

    def test_check(self):
        self.check("ADD CONSTRAINT positive CHECK (v > 0)", "DROP CONSTRAINT positive", "positive", "-1")

    def test_foreign_key(self):
        self.check("ADD CONSTRAINT parent FOREIGN KEY (v) REFERENCES p", "DROP CONSTRAINT parent", "FOREIGN KEY", "-1")

    def test_not_null(self):
        self.check("ALTER v SET NOT NULL", "ALTER v DROP NOT NULL", "v INT NOT NULL", "NULL")


if __name__ == "__main__":
    unittest.main()
