"""Background jobs: clean-up after DROP and TRUNCATE, KILL JOB, restarts."""
import base64
import glob
import json
import os
import re
import socket
import threading
import time
import unittest

from kalamdb import Live, Server, SqlError


def wait_for(what, seconds=60):
    """What `what` returns once that is true."""
    deadline = time.time() + seconds
    while True:
        found = what()
        if found:
            return found
        assert time.time() < deadline, "it does not come"
        time.sleep(0.05)


def job(client, job_id):
    return client.dicts("SELECT * FROM system.jobs WHERE job_id = $1", [job_id])[0]


def ended(client, job_id, seconds=60):
    return wait_for(lambda: (lambda j: j["finished_at"] and j)(job(client, job_id)), seconds)


def job_of(results):
    """The id of the job that a statement began."""
    return re.search(r"\b[A-Z]{2}-[0-9a-f]{12}\b", results[0]["message"])[0]


def fill(client, table, rows=500, size=12000):
    """Some megabytes that do not compress."""
    client.sql("CREATE TABLE %s (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')" % table)
    for first in range(0, rows, 50):
        values = ",".join("(%d, '%s')" % (i, base64.b64encode(os.urandom(size * 3 // 4)).decode()) for i in range(first, first + 50))
        client.sql("INSERT INTO %s (id, v) VALUES %s" % (table, values))


def table_bytes(server):
    total = 0
    for path in glob.glob(server.directory + "/data/rocksdb/*.sst"):
        try:
            total += os.path.getsize(path)
        except FileNotFoundError:  # merged into another meanwhile
            pass
    return total


class UnreadSelect:
    """A SELECT whose answer nobody reads, so that its snapshot stays."""

    def __init__(self, server, client, sql):
        self.socket = socket.create_connection(("127.0.0.1", server.port))
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        body = json.dumps({"sql": sql})
        self.socket.sendall(("POST /v1/api/sql HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: application/json\r\n"
                             "Content-Length: %d\r\n\r\n%s" % (client.token, len(body), body)).encode())
        assert self.socket.recv(1) == b"H"

    def close(self):
        self.socket.close()


class TestJobs(unittest.TestCase):
    def test_a_dropped_table_gives_its_disk_back_once_nobody_reads_it(self):
        with Server() as server:
            root = server.login()
            fill(root, "default.big")
            fill(root, "default.kept", rows=50, size=100)
            reader = UnreadSelect(server, root, "SELECT * FROM default.big")
            cleanup = job_of(root.sql("DROP TABLE default.big"))
            self.assertRegex(cleanup, "^CL-[0-9a-f]{12}$")
            wait_for(lambda: job(root, cleanup)["started_at"])
            self.assertIsNone(job(root, cleanup)["finished_at"])
            reader.close()
            done = ended(root, cleanup)
            self.assertEqual((done["status"], done["job_type"], done["retry_count"]), ("completed", "cleanup", 0))
            self.assertIn("Cleaned up default.big successfully", json.loads(done["message"])["message"])
            parameters = json.loads(done["parameters"])
            self.assertEqual([parameters[k] for k in ("operation", "table_id", "table_type")], ["drop_table", "default.big", "Shared"])
            wait_for(lambda: table_bytes(server) < 1_000_000)
            self.assertEqual(root.value("SELECT COUNT(*) FROM default.kept"), "50")
            self.assertEqual(root.dicts("SELECT * FROM system.job_nodes WHERE job_id = $1", [cleanup])[0]["status"], "completed")
            details = root.value("SELECT details FROM system.audit_log WHERE action = 'DROP_TABLE'")
            self.assertEqual(details, "Type: Shared, Cleanup Job: " + cleanup)

    def test_a_job_can_be_killed_by_admins(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE USER 'ann' WITH PASSWORD 'pw' ROLE service")
            fill(root, "default.big")
            reader = UnreadSelect(server, root, "SELECT * FROM default.big")
            cleanup = job_of(root.sql("DROP TABLE default.big"))
            self.assertEqual(server.login("ann", "pw").error("KILL JOB '%s'" % cleanup).status, 403)
            self.assertIn("Job CL-0 not found", root.error("KILL JOB CL-0").message)
            self.assertEqual(root.sql("KILL JOB '%s'" % cleanup)[0]["message"], "Job %s killed: cancelled" % cleanup)
            killed = job(root, cleanup)
            self.assertEqual((killed["status"], killed["message"]), ("cancelled", "Cancelled by user"))
            self.assertIn("Cannot cancel job in status Cancelled", root.error("KILL JOB " + cleanup).message)
            wait_for(lambda: root.rows("SELECT target FROM system.audit_log WHERE action = 'KILL_JOB'") == [[cleanup]])
            reader.close()

    def test_a_job_that_a_crash_cut_off_goes_on(self):
        with Server() as server:
            root = server.login()
            fill(root, "default.big")
            reader = UnreadSelect(server, root, "SELECT * FROM default.big")
            cleanup = job_of(root.sql("DROP TABLE default.big"))
            wait_for(lambda: job(root, cleanup)["started_at"])
            server.kill()
            reader.close()
            server.start()
            self.assertEqual(ended(root, cleanup)["status"], "completed")
            wait_for(lambda: table_bytes(server) < 1_000_000)

    def test_a_dropped_namespace_has_one_job_for_its_tables(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE NAMESPACE n; CREATE NAMESPACE empty")
            for name in "abc":
                root.sql("CREATE TABLE n.%s (id INT PRIMARY KEY) WITH (TYPE = 'USER')" % name)
            root.sql("DROP NAMESPACE n CASCADE; DROP NAMESPACE empty")
            (cleanup,), = root.rows("SELECT job_id FROM system.jobs WHERE job_type = 'cleanup'")
            self.assertEqual(len(json.loads(ended(root, cleanup)["parameters"])["ids"]), 1)


class TestLimits(unittest.TestCase):
    def test_one_account_leaves_room_for_the_jobs_of_others(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE USER 'ann' WITH PASSWORD 'pw-of-the-account' ROLE user")
            ann = server.login("ann", "pw-of-the-account")
            reader = ann.post({"sql": "SELECT 1", "transaction": "begin"})[1]["transaction"]
            drops = "; ".join("CREATE TABLE default.t (id INT PRIMARY KEY) WITH (TYPE = 'USER'); DROP TABLE default.t" for _ in range(40))
            for _ in range(3):
                ann.sql(drops)  # their clean-ups wait for the reader
            with self.assertRaisesRegex(SqlError, "jobs of this account are waiting"):
                for _ in range(50):
                    ann.sql(drops)
            root.sql("CREATE TABLE default.r (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
            root.sql("DROP TABLE default.r")
            ann.post({"sql": "ROLLBACK", "transaction": reader})


class TestTruncate(unittest.TestCase):
    def test_truncate_empties_a_table_and_leaves_the_rest_of_it(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE USER 'ann' WITH PASSWORD 'pw' ROLE service")
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, v TEXT DEFAULT 'd') WITH (TYPE = 'USER');"
                     "ALTER TABLE default.t ADD COLUMN w INT DEFAULT 5; INSERT INTO default.t (id) VALUES (1), (2)")
            before = root.rows("SELECT columns, created_at, schema_version FROM system.schemas WHERE table_name = 't' AND is_latest")
            self.assertEqual(server.login("ann", "pw").error("TRUNCATE default.t").status, 403)
            for wrong in ("TRUNCATE default.none", "TRUNCATE system.users", "TRUNCATE", "TRUNCATE default.t, default.u"):
                self.assertEqual(root.error(wrong).status, 400, wrong)
            cleanup = job_of(root.sql("TRUNCATE TABLE default.t"))
            self.assertEqual(root.rows("SELECT * FROM default.t"), [])
            root.sql("INSERT INTO default.t (id) VALUES (1)")
            self.assertEqual(root.rows("SELECT id, v, w FROM default.t"), [[1, "d", 5]])
            self.assertEqual(root.rows("SELECT columns, created_at, schema_version FROM system.schemas WHERE table_name = 't' AND is_latest"), before)
            self.assertEqual(json.loads(ended(root, cleanup)["parameters"])["operation"], "truncate")
            server.kill()
            server.start()
            self.assertEqual(root.rows("SELECT id, v, w FROM default.t"), [[1, "d", 5]])

    def test_nothing_that_was_under_way_brings_rows_back(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, n INT, era INT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC')")
            root.sql("INSERT INTO default.t (id, n, era) VALUES " + ",".join("(%d, 0, 0)" % i for i in range(2000)))
            live = Live(server, root.token)
            watch = live.subscribe("SELECT id, era FROM default.t")
            stop, failures = threading.Event(), []

            def write(sql):
                client = root.clone()
                while not stop.is_set():
                    try:
                        client.sql(sql)
                    except SqlError as e:
                        failures.append(e)

            threads = [threading.Thread(target=write, args=(sql,)) for sql in
                       ("UPDATE default.t SET n = n + 1 WHERE id % 2 = 0", "UPDATE default.t SET n = n + 1 WHERE id = 7",
                        "INSERT INTO default.t (id, n, era) VALUES (1, 0, 0) ON CONFLICT (id) DO UPDATE SET n = 1")]
            for t in threads:
                t.start()
            for _ in range(5):
                root.sql("TRUNCATE default.t")
            stop.set()
            for t in threads:
                t.join()
            self.assertEqual(failures, [])
            root.sql("INSERT INTO default.t (id, n, era) VALUES (5000, 0, 1)")
            self.assertLessEqual({r[0] for r in root.rows("SELECT id FROM default.t")}, {1, 5000})
            # The client, too, ends with what is there.
            held = {r["id"]: r for r in watch.rows}
            while 5000 not in held:
                kind, row = watch.changes(1)[0]
                if kind == "delete":
                    held.pop(row["id"], None)
                else:
                    held[row["id"]] = row
            self.assertEqual(set(held), {r[0] for r in root.rows("SELECT id FROM default.t")})
            live.close()

    def test_who_was_away_is_told_to_reload(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY) WITH (TYPE = 'USER'); INSERT INTO default.t (id) VALUES (1)")
            live = Live(server, root.token)
            seen = live.subscribe("SELECT * FROM default.t").last_seq
            live.close()
            root.sql("TRUNCATE default.t; INSERT INTO default.t (id) VALUES (2)")
            live = Live(server, root.token)
            again = live.subscribe("SELECT * FROM default.t", {"from": seen})
            self.assertEqual((again.rows, again.next()["code"]), ([], "RESUME_TOO_OLD"))
            self.assertEqual([(kind, row["id"]) for kind, row in again.changes(1)], [("insert", 2)])
            live.close()


class Statistics(unittest.TestCase):
    def test_old_statistics_take_their_index_entries_along(self):
        with Server() as server:
            root = server.login()
            insert = "INSERT INTO dba.stats VALUES ('000000000000%d', '1', 'old', 1, NULL, now())"
            root.sql("CREATE INDEX ON dba.stats (metric_name); CREATE INDEX ON dba.stats USING GIN (to_tsvector(metric_name));" + insert % 1)
            ended(root, job_of(root.sql("STORAGE FLUSH TABLE dba.stats")))
            root.sql(insert % 2)
            server.stop()
            root = server.start().login()
            wait_for(lambda: not root.rows("SELECT id FROM dba.stats WHERE id < '1'"))
            self.assertEqual(root.rows("SELECT id FROM dba.stats WHERE metric_name = 'old'"), [])
            self.assertEqual(root.rows("SELECT id FROM dba.stats WHERE to_tsvector(metric_name) @@ to_tsquery('old')"), [])
