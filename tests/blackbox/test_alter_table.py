"""Tables get other columns while everybody goes on with them."""
import threading
import time
import unittest

from clusters import until
from kalamdb import Live, Server, SqlError, sized

ALTERATIONS = sized(60, 200)


def table(root, name, columns="id BIGINT PRIMARY KEY, v TEXT, n INT"):
    root.sql("CREATE NAMESPACE IF NOT EXISTS n")
    root.sql("CREATE TABLE n.%s (%s) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC')" % (name, columns))


class Watcher:
    """The rows of a table as a client holds them that follows a live query."""

    def __init__(self, live, sql):
        self.subscription = live.subscribe(sql)
        self.rows = {row["id"]: row for row in self.subscription.rows}
        for change in self.subscription.early:
            self.take(change)

    def take(self, message):
        if message["type"] != "change":
            return message
        if message["change_type"] == "delete":
            for row in message["old_values"]:
                self.rows.pop(row["id"], None)
        else:
            for row in message["rows"]:
                self.rows.setdefault(row["id"], {}).update(row)
        return None

    def follow(self, last):
        """Up to the row with the key `last`."""
        while last not in self.rows:
            other = self.take(self.subscription.next())
            assert other is None or other["type"] == "schema_change", other


class AlterTable(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server().start()
        cls.root = cls.server.login()

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def test_nobody_misses_a_row_while_columns_change(self):
        table(self.root, "busy")
        stop = threading.Event()
        failures, written = [], [[] for _ in range(8)]
        # Each ALTER lets 8 rows be written and read beside it. Without a bound, a slow machine would get more work.
        permits, reads = threading.Semaphore(0), threading.Semaphore(0)

        def write(k):
            client = self.root.clone()
            i = k * 1000000
            try:
                while permits.acquire() and not stop.is_set():
                    i += 1
                    client.sql("INSERT INTO n.busy (id, v) VALUES ($1, $2)", [i, "new"])
                    if i % 3 == 0:
                        client.sql("UPDATE n.busy SET v = 'edited' WHERE id = $1", [i])
                    written[k].append(i)
            except SqlError as e:
                failures.append("writer: %s" % e)

        def read():
            client = self.root.clone()
            try:
                while reads.acquire() and not stop.is_set():
                    k = next((w for w in written if w), None)
                    if k is not None:
                        i = k[-1]
                        rows = client.rows("SELECT v FROM n.busy WHERE id = $1", [i])
                        if rows != [["edited" if i % 3 == 0 else "new"]]:
                            failures.append("reader: %s is %s" % (i, rows))
                    client.rows("SELECT v, COUNT(*) FROM n.busy GROUP BY v")
            except SqlError as e:
                failures.append("reader: %s" % e)

        connections = [Live(self.server, self.root.token) for _ in range(5)]
        watchers = [Watcher(connections[i % 5], "SELECT * FROM n.busy" if i % 2 else "SELECT id, v FROM n.busy") for i in range(50)]
        followed = threading.Event()

        def ping():
            # As the SDKs do: a client that is busy with what it got is not taken for gone.
            while not followed.wait(1):
                for c in connections:
                    c.ws.ping()

        pings = threading.Thread(target=ping)
        pings.start()
        self.addCleanup(pings.join)
        self.addCleanup(followed.set)
        threads = [threading.Thread(target=write, args=(k,)) for k in range(8)] + [threading.Thread(target=read) for _ in range(4)]
        for t in threads:
            t.start()
        try:
            for i in range(ALTERATIONS // 4):
                for operation in ("ADD COLUMN c%d INT DEFAULT %d" % (i, i), "RENAME COLUMN c%d TO d%d" % (i, i),
                                  "ALTER COLUMN d%d TYPE BIGINT" % i, "DROP COLUMN d%d" % i):
                    permits.release(8)
                    reads.release(8)
                    self.root.sql("ALTER TABLE n.busy " + operation)
        finally:
            stop.set()
            permits.release(len(threads))
            reads.release(len(threads))
            for t in threads:
                t.join()
        self.assertEqual(failures, [])
        self.assertGreater(sum(map(len, written)), ALTERATIONS)
        self.root.sql("INSERT INTO n.busy (id, v) VALUES (-1, 'last')")
        expected = {str(i): v for i, v in self.root.rows("SELECT id, v FROM n.busy")}
        self.assertEqual(len(expected), sum(len(w) for w in written) + 1)
        for w in watchers:
            w.follow("-1")
            self.assertEqual({k: row["v"] for k, row in w.rows.items()}, expected)
        followed.set()
        pings.join()
        for c in connections:
            c.close()

    def test_a_live_query_is_told_its_new_columns(self):
        table(self.root, "told")
        live = Live(self.server, self.root.token)
        everything, some, gone = (live.subscribe(sql) for sql in (
            "SELECT * FROM n.told", "SELECT id, v FROM n.told WHERE v <> 'x'", "SELECT id, n FROM n.told"))
        self.root.sql("ALTER TABLE n.told ADD COLUMN mood TEXT DEFAULT 'calm'")
        message = everything.next()
        self.assertEqual(message["type"], "schema_change")
        self.assertEqual([c["name"] for c in message["schema"]], ["id", "v", "n", "mood", "_seq", "_deleted"])
        self.root.sql("INSERT INTO n.told (id, v, n) VALUES (1, 'a', 7)")
        self.assertEqual(everything.changes(1)[0][1]["mood"], "calm")
        # Nothing changed for who names columns that are there.
        self.assertEqual(some.changes(1)[0][1]["v"], "a")
        self.assertEqual(gone.changes(1)[0][1]["n"], 7)
        self.root.sql("ALTER TABLE n.told DROP COLUMN n")
        message = gone.next()
        self.assertEqual(message["type"], "error")
        self.assertIn("n", message["message"])
        self.root.sql("INSERT INTO n.told (id, v) VALUES (2, 'b')")
        self.assertEqual(some.changes(1)[0][1]["v"], "b")
        live.close()

    def test_a_live_query_is_told_to_reload_when_its_names_mean_something_else(self):
        live = Live(self.server, self.root.token)
        self.addCleanup(live.close)
        for i, (query, change) in enumerate((("SELECT id FROM %s WHERE a = 'x'", "DROP a, RENAME b TO a"),
                                             ("SELECT id, a FROM %s", "DROP a, ADD a TEXT"),
                                             ("SELECT id FROM %s WHERE n > '5'", "ALTER n TYPE TEXT"))):
            name = "default.meaning_%d" % i
            self.root.sql("CREATE TABLE %s (id INT PRIMARY KEY, a TEXT, b TEXT, n INT); INSERT INTO %s VALUES (1, 'x', 'y', 10)" % (name, name))
            seq = int(self.root.value("SELECT _seq FROM " + name))
            subscription, unconcerned = live.subscribe(query % name), live.subscribe("SELECT id FROM " + name)
            self.root.sql("ALTER TABLE %s %s" % (name, change))
            self.assertEqual(subscription.next()["code"], "RESUME_TOO_OLD")
            self.assertEqual(live.subscribe(query % name, {"from": seq}).next()["code"], "RESUME_TOO_OLD")
            self.root.sql("INSERT INTO %s (id) VALUES (2)" % name)
            self.assertEqual(unconcerned.next()["type"], "change")

    def test_what_was_altered_survives_a_crash(self):
        table(self.root, "kept")
        self.root.sql("INSERT INTO n.kept (id, v, n) VALUES (1, 'a', 7)")
        for operation in ("ADD COLUMN mood TEXT DEFAULT 'calm'", "RENAME COLUMN n TO amount", "MODIFY COLUMN amount BIGINT", "RENAME TO renamed"):
            self.root.sql("ALTER TABLE n.kept " + operation)
        self.server.kill()
        self.server.start()
        type(self).root = self.server.login()
        self.assertEqual(self.root.dicts("SELECT * FROM n.renamed")[0]["mood"], "calm")
        self.assertEqual(self.root.rows("SELECT amount FROM n.renamed WHERE id = 1"), [["7"]])
        self.root.error("SELECT * FROM n.kept")

    def test_many_rows_cost_nothing(self):
        table(self.root, "large")
        for first in range(0, 100000, 5000):
            self.root.sql("INSERT INTO n.large (id, v) VALUES " + ", ".join("(%d, 'x')" % i for i in range(first, first + 5000)))
        table(self.root, "empty")
        took = {"large": [], "empty": []}
        for i in range(9):
            for name, times in took.items():
                began = time.monotonic()
                self.root.sql("ALTER TABLE n.%s ADD COLUMN c%d INT DEFAULT 1" % (name, i))
                times.append(time.monotonic() - began)
        # A look at every row would add a tenth of a second. The empty table shows what a busy machine adds.
        self.assertLess(min(took["large"]), 0.02 + 2 * sorted(took["empty"])[4])
        self.assertEqual(self.root.rows("SELECT SUM(c0), SUM(c8) FROM n.large"), [["100000", "100000"]])

    def test_who_may_alter_what_others_use(self):
        self.root.sql("CREATE NAMESPACE IF NOT EXISTS n")
        self.root.sql("CREATE USER 'ann' WITH PASSWORD 'pw' ROLE user")
        self.root.sql("CREATE TABLE n.notes (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
        ann = self.server.login("ann", "pw")
        for operation in ("ADD COLUMN mood TEXT", "ALTER COLUMN v SET DEFAULT 'x'", "ALTER COLUMN v DROP DEFAULT", "DROP COLUMN v", "RENAME COLUMN v TO w", "MODIFY COLUMN v TEXT NOT NULL", "ALTER COLUMN v SET NOT NULL", "RENAME TO mine"):
            self.assertIn("Insufficient privileges", ann.error("ALTER TABLE n.notes " + operation).message)
        table(self.root, "shared")
        self.assertIn("Insufficient privileges", ann.error("ALTER TABLE n.shared ADD COLUMN mood TEXT").message)
        self.assertIn("Insufficient privileges", ann.error("DROP TABLE n.notes").message)
        ann.sql("CREATE TABLE n.made_by_ann (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
        ann.sql("ALTER TABLE n.made_by_ann ADD COLUMN mood TEXT; ALTER TABLE n.made_by_ann DROP COLUMN v; DROP TABLE n.made_by_ann")

    def test_expired_events_do_not_stand_against_a_new_rule(self):
        self.root.sql("CREATE NAMESPACE IF NOT EXISTS n")
        for name, seconds in (("fresh", 3600), ("expired", 1)):
            self.root.sql("CREATE STREAM TABLE n.%s (id INT, v TEXT) WITH (TTL_SECONDS = %d)" % (name, seconds))
            self.root.sql("INSERT INTO n.%s VALUES (1, NULL)" % name)
        until(lambda: not self.root.rows("SELECT id FROM n.expired"), "the event has expired")
        for change in ("ALTER v SET NOT NULL", "ADD CHECK (id > 1)", "ADD u UUID DEFAULT UUID_V7()"):
            self.root.error("ALTER TABLE n.fresh " + change)
            self.root.sql("ALTER TABLE n.expired " + change)

    def test_a_table_with_many_versions_can_still_be_emptied_and_renamed(self):
        table(self.root, "versions")
        self.assertIn("A DEFAULT may have 16384 bytes", self.root.error("ALTER TABLE n.versions ALTER COLUMN v SET DEFAULT '%s'" % ("x" * 20000)).message)
        message = ""
        for i in range(1000):
            try:
                self.root.sql("ALTER TABLE n.versions ALTER COLUMN v SET DEFAULT '%s'" % (chr(97 + i % 26) * 16000))
            except SqlError as e:
                message = e.message
                break
        self.assertIn("which is all it may have", message)
        self.root.sql("TRUNCATE TABLE n.versions; ALTER TABLE n.versions RENAME TO versions2; DROP TABLE n.versions2")


if __name__ == "__main__":
    unittest.main()
