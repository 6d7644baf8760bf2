"""Statements that belong together: in one request, over several, atomic batches."""
import json
import os
import random
import threading
import time
import unittest

from histories import Transaction, violation
from kalamdb import GENEROUS, Live, Server, SqlError


def batch(*statements):
    return "; ".join(statements)


class Transactions(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server().start()
        cls.root = cls.server.login()
        cls.root.sql("CREATE NAMESPACE t; CREATE TABLE t.a (id INT PRIMARY KEY, v TEXT, n INT) WITH (TYPE = 'SHARED'); "
                     "CREATE TABLE t.mine (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER'); "
                     "CREATE TABLE t.events (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'STREAM', TTL_SECONDS = 3600)")

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def setUp(self):
        self.root.sql("DELETE FROM t.a WHERE id >= 0; DELETE FROM t.mine WHERE id >= 0")

    def ids(self, table="t.a"):
        return [row[0] for row in self.root.rows("SELECT id FROM %s ORDER BY id" % table)]

    def open(self, sql="BEGIN"):
        status, body = self.root.post({"sql": sql, "transaction": "begin"})
        self.assertEqual(status, 200, body)
        return body["transaction"]

    def within(self, transaction, sql, params=None):
        status, body = self.root.post({"sql": sql, "transaction": transaction, "params": params or []})
        if status != 200:
            raise SqlError(status, body["error"])
        return body

    def test_a_block_is_committed_whole_and_tells_what_took_effect(self):
        results = self.root.sql(batch("BEGIN", "INSERT INTO t.a (id, v) VALUES (1, 'a'), (2, 'b')",
                                      "UPDATE t.a SET v = 'c' WHERE id = 1", "SELECT v, _seq FROM t.a ORDER BY id", "COMMIT",
                                      "BEGIN", "INSERT INTO t.a (id) VALUES (9)", "ROLLBACK"))
        self.assertEqual([row[0] for row in results[1]["rows"]], ["c", "b"])
        messages = [r["message"] for r in results if "message" in r]
        self.assertEqual([m.split(" (")[0] for m in messages],
                         ["Transaction started", "Transaction committed", "Transaction started", "Transaction rolled back",
                          "Inserted 2 row(s)", "Updated 1 row(s)"])
        self.assertEqual(self.ids(), [1, 2])

    def test_a_slow_reader_of_the_list_of_transactions_holds_up_none(self):
        opened = [self.open() for _ in range(4)]
        slow = self.server.connect()
        self.addCleanup(slow.close)
        slow.request("POST", "/v1/api/sql", json.dumps({"sql": "SELECT repeat('x', 8000000) FROM system.transactions"}),
                     {"Authorization": "Bearer " + self.root.token, "Content-Type": "application/json"})
        answer = slow.getresponse()
        for transaction in opened:
            status = self.server.request("POST", "/v1/api/sql", {"sql": "ROLLBACK", "transaction": transaction},
                                         {"Authorization": "Bearer " + self.root.token}, timeout=10)[0]
            self.assertEqual(status, 200)
        self.assertEqual(json.load(answer)["results"][0]["row_count"], 4)

    def test_a_long_batch_is_checked_whole_before_it_runs(self):
        inserts = ["INSERT INTO t.a (id) VALUES (%d)" % i for i in range(300)]
        for last, error in (("SELEC 1", "SELEC"), ("CALL p()", "not supported")):
            self.assertIn(error, self.root.error(batch(*inserts, last)).message)
        status, body = self.root.post({"sql": batch(*inserts, "COMMIT"), "atomic": True})
        self.assertIn("no BEGIN, COMMIT or ROLLBACK", body["error"]["message"])
        self.assertEqual(self.ids(), [])
        self.assertIn("Statement 301 failed", self.root.error(batch(*inserts, inserts[0])).message)
        self.assertEqual(self.ids(), list(range(300)))

    def test_every_form_of_reading_sees_own_writes(self):
        self.root.sql("INSERT INTO t.a (id, v, n) VALUES (1, 'old', 1), (2, 'old', 2), (3, 'old', 3)")
        forms = ["SELECT id, v FROM t.a WHERE id = 2", "SELECT id, v FROM t.a WHERE id IN (2, 4)", "SELECT id, v FROM t.a WHERE id > 1",
                 "SELECT id, v FROM t.a ORDER BY id DESC LIMIT 2", "SELECT id, v FROM t.a ORDER BY _seq DESC LIMIT 2",
                 "SELECT COUNT(*), SUM(n) FROM t.a", "SELECT v, COUNT(*) FROM t.a GROUP BY v ORDER BY v",
                 "SELECT x.id, y.id FROM t.a x JOIN t.a y ON x.n = y.n ORDER BY x.id", "SELECT id FROM t.a WHERE n = (SELECT MAX(n) FROM t.a)"]
        changes = ["UPDATE t.a SET v = 'new' WHERE id = 2", "DELETE FROM t.a WHERE id = 3", "INSERT INTO t.a (id, v, n) VALUES (4, 'new', 9)",
                   "UPDATE t.a SET n = n + 1 WHERE v = 'new'", "INSERT INTO t.a (id, v, n) SELECT id + 10, v, n + 10 FROM t.a",
                   "INSERT INTO t.a (id, v) VALUES (1, 'upsert') ON CONFLICT (id) DO UPDATE SET v = EXCLUDED.v"]
        inside = self.root.sql(batch("BEGIN", *changes, *forms, "COMMIT"))[1:1 + len(forms)]
        for form, result in zip(forms, inside):
            self.assertEqual(result["rows"], self.root.rows(form), form)

    def test_what_fails_leaves_nothing(self):
        self.root.sql("INSERT INTO t.a (id) VALUES (1)")
        for statements, words in [
                (["BEGIN", "INSERT INTO t.a (id) VALUES (5)"], "Request completed with an open explicit transaction; rolled back automatically"),
                (["BEGIN", "INSERT INTO t.a (id) VALUES (5)", "INSERT INTO t.a (id) VALUES (1)", "COMMIT"], "Primary key violation"),
                (["BEGIN", "INSERT INTO t.a (id) VALUES (5)", "BEGIN"], "already has an active transaction"),
                (["BEGIN", "INSERT INTO t.a (id) VALUES (5)", "CREATE TABLE t.b (id INT PRIMARY KEY)", "COMMIT"],
                 "DDL is not allowed inside explicit transaction"),
                (["BEGIN", "INSERT INTO t.events (id) VALUES (5)", "COMMIT"], "stream tables are not supported inside explicit transactions"),
                (["BEGIN", "DELETE FROM system.users WHERE user_id = 'x'", "COMMIT"], "Cannot delete system table"),
                (["COMMIT"], "COMMIT requires an active explicit SQL transaction"),
                (["ROLLBACK"], "ROLLBACK requires an active explicit SQL transaction"),
                (["BEGIN", "ROLLBACK TO SAVEPOINT nowhere", "COMMIT"], "nowhere")]:
            self.assertIn(words, self.root.error(batch(*statements)).message, statements)
            self.assertEqual(self.ids(), [1], statements)

    def test_the_mode_of_a_transaction_is_kept_or_refused(self):
        insert = "INSERT INTO t.a VALUES (1, 'a', 1)"
        self.assertIn("read-only", self.root.error(batch("BEGIN READ ONLY", insert, "COMMIT")).message)
        self.assertIn("SERIALIZABLE", self.root.error(batch("BEGIN ISOLATION LEVEL SERIALIZABLE", insert, "COMMIT")).message)
        begun = self.root.post({"sql": "BEGIN READ ONLY", "transaction": "begin"})[1]["transaction"]
        self.assertIn("read-only", self.root.post({"sql": insert, "transaction": begun})[1]["error"]["message"])
        self.root.post({"sql": "ROLLBACK", "transaction": begun})
        self.root.sql(batch("BEGIN READ ONLY", "SELECT * FROM t.a", "COMMIT", insert))
        self.assertEqual(self.root.rows("SELECT id FROM t.a"), [[1]])

    def test_counts_are_of_what_stays(self):
        for ends, rows in ((["SAVEPOINT s", "INSERT INTO t.a (id) VALUES (2)", "RELEASE s", "ROLLBACK TO s"], 0),
                           (["SAVEPOINT u", "INSERT INTO t.a (id) VALUES (2)", "ROLLBACK TO s", "INSERT INTO t.a (id) VALUES (3)"], 1)):
            done = self.root.sql(batch("BEGIN", "SAVEPOINT s", "INSERT INTO t.a (id) VALUES (1)", *ends, "COMMIT"))
            self.assertEqual([result["row_count"] for result in done if "Inserted" in result.get("message", "")], [rows] if rows else [])
            self.assertEqual(len(self.ids()), rows)

    def test_a_table_may_change_after_its_rows_were_taken_back(self):
        t = self.open()
        self.within(t, "SAVEPOINT s; INSERT INTO t.a (id) VALUES (1); ROLLBACK TO s")
        self.root.sql("ALTER TABLE t.a ADD COLUMN later INT")
        self.within(t, "INSERT INTO t.a (id) VALUES (2); COMMIT")
        self.assertEqual(self.ids(), [2])

    def test_the_snapshot_is_that_of_begin_and_the_first_committer_wins(self):
        self.root.sql("INSERT INTO t.a (id, v) VALUES (1, 'old'), (2, 'old')")
        t = self.open()
        self.root.sql("UPDATE t.a SET v = 'theirs' WHERE id = 1; INSERT INTO t.a (id, v) VALUES (3, 'theirs')")
        self.assertEqual(self.within(t, "SELECT id, v FROM t.a ORDER BY id")["results"][0]["rows"], [[1, "old"], [2, "old"]])
        self.within(t, "UPDATE t.a SET v = 'mine' WHERE id = $1", [1])
        self.within(t, "UPDATE t.a SET v = 'mine' WHERE id = $1", [2])
        with self.assertRaises(SqlError) as refused:
            self.within(t, "COMMIT")
        self.assertIn("Conflict: row '1' of t.a changed since the transaction began; retry", refused.exception.message)
        self.assertEqual(self.root.rows("SELECT v FROM t.a ORDER BY id"), [["theirs"], ["old"], ["theirs"]])

    def test_over_several_requests(self):
        t = self.open("INSERT INTO t.a (id, v) VALUES (1, 'a')")
        body = self.within(t, "INSERT INTO t.a (id, v) VALUES ($1, $2) RETURNING id", [2, "b"])
        self.assertEqual((body["results"][0]["rows"], body["transaction"]), ([[2]], t))
        self.assertEqual(self.ids(), [])
        row, = self.root.dicts("SELECT * FROM system.transactions")
        self.assertEqual((row["transaction_id"], row["owner_id"], row["state"], row["write_count"]), (t, "root", "open_write", "2"))
        self.within(t, "SAVEPOINT here")
        with self.assertRaises(SqlError):
            self.within(t, "INSERT INTO t.a (id) VALUES (1)")
        with self.assertRaises(SqlError) as refused:
            self.within(t, "SELECT 1")
        self.assertIn("ROLLBACK it, or go back to a savepoint", refused.exception.message)
        self.within(t, "ROLLBACK TO here")
        self.assertNotIn("transaction", self.within(t, "COMMIT"))
        self.assertEqual(self.ids(), [1, 2])
        with self.assertRaises(SqlError) as refused:
            self.within(t, "SELECT 1")
        self.assertIn(t, refused.exception.message)

    def test_nobody_else_gets_into_a_transaction_and_it_can_be_killed(self):
        self.root.sql("CREATE USER ann WITH PASSWORD 'a password of ann' ROLE user")
        ann = self.server.login("ann", "a password of ann")
        t = self.open()
        status, body = ann.post({"sql": "COMMIT", "transaction": t})
        self.assertEqual((status, "not found" in body["error"]["message"].lower()), (400, True), body)
        self.assertIn(t, ann.error("KILL TRANSACTION '%s'" % t).message)
        self.root.sql("KILL TRANSACTION '%s'" % t)
        with self.assertRaises(SqlError) as refused:
            self.within(t, "SELECT 1")
        self.assertIn("because it was aborted", refused.exception.message)
        self.within(t, "ROLLBACK")
        self.assertEqual(self.root.rows("SELECT COUNT(*) FROM system.transactions"), [["0"]])

    def test_an_atomic_batch(self):
        status, _ = self.root.post({"sql": "INSERT INTO t.a (id) VALUES (1); INSERT INTO t.mine (id) VALUES (1)", "atomic": True})
        self.assertEqual((status, self.ids(), self.ids("t.mine")), (200, [1], [1]))
        status, _ = self.root.post({"sql": "INSERT INTO t.a (id) VALUES (2); INSERT INTO t.mine (id) VALUES (1)", "atomic": True})
        self.assertEqual((status, self.ids()), (400, [1]))
        status, body = self.root.post({"sql": "INSERT INTO t.a (id) VALUES (2); COMMIT; SELECT 1", "atomic": True})
        self.assertEqual((status, self.ids()), (400, [1]), body)

    def test_an_atomic_request_is_no_part_of_a_longer_transaction(self):
        t = self.open("INSERT INTO t.a (id) VALUES (1)")
        for sql in ("SELECT 1", "INSERT INTO t.a (id) VALUES (2); SELECT 1"):
            for transaction in (t, "begin"):
                status, body = self.root.post({"sql": sql, "transaction": transaction, "atomic": True})
                self.assertEqual((status, "cannot be atomic" in body["error"]["message"]), (400, True), body)
        self.within(t, "ROLLBACK")
        self.assertEqual(self.ids(), [])

    def test_a_refused_statement_is_a_failed_one(self):
        self.root.sql("CREATE USER eve WITH PASSWORD 'a password of eve' ROLE user")
        eve = self.server.login("eve", "a password of eve")
        for refused in ("SELECT 1; EXECUTE AS USER 'root' (SELECT 1)", "SELEC 1", "DROP NAMESPACE t"):
            t = eve.post({"sql": "INSERT INTO t.mine (id) VALUES (1)", "transaction": "begin"})[1]["transaction"]
            status, body = eve.post({"sql": refused, "transaction": t})
            self.assertGreaterEqual(status, 400)
            self.assertEqual(body["transaction"], t)
            _, body = eve.post({"sql": "COMMIT", "transaction": t})
            self.assertIn("one of its statements had failed", body["error"]["message"])
            self.assertEqual(eve.value("SELECT COUNT(*) FROM t.mine"), "0")

    def test_another_role_ends_it(self):
        self.root.sql("CREATE USER sam WITH PASSWORD 'a password of sam' ROLE service")
        t = self.server.login("sam", "a password of sam").post({"sql": "INSERT INTO t.a (id) VALUES (1)", "transaction": "begin"})[1]["transaction"]
        self.root.sql("ALTER USER sam SET ROLE user")
        _, body = self.server.login("sam", "a password of sam").post({"sql": "COMMIT", "transaction": t})
        self.assertIn("because it was aborted", body["error"]["message"])
        self.assertEqual(self.ids(), [])

    def test_savepoints_have_a_bound(self):
        self.assertIn("may have 1000 savepoints", self.root.error(batch("BEGIN", *["SAVEPOINT s"] * 1001, "COMMIT")).message)
        self.assertIn("names of 128 bytes", self.root.error(batch("BEGIN", "SAVEPOINT %s" % ("s" * 129), "COMMIT")).message)

    def test_on_behalf_of_others(self):
        self.root.sql(batch("BEGIN", "EXECUTE AS USER 'bob' (INSERT INTO t.mine (id, v) VALUES (1, 'of bob'))",
                            "INSERT INTO t.mine (id, v) VALUES (1, 'of root')", "COMMIT"))
        self.assertEqual(self.root.rows("EXECUTE AS USER 'bob' (SELECT v FROM t.mine)"), [["of bob"]])
        self.assertEqual(self.root.rows("SELECT v FROM t.mine"), [["of root"]])

    def test_subscribers_get_a_commit_without_others_between(self):
        live = Live(self.server, self.root.token)
        subscription = live.subscribe("SELECT * FROM t.a")
        stop = threading.Event()

        def disturb():
            client = self.root.clone()
            i = 100000
            while not stop.is_set():
                i += 1
                client.sql("INSERT INTO t.a (id, v) VALUES (%d, 'single')" % i)

        thread = threading.Thread(target=disturb)
        thread.start()
        try:
            for k in range(50):
                self.root.sql(batch("BEGIN", *["INSERT INTO t.a (id, v) VALUES (%d, 'block %d')" % (k * 10 + i, k) for i in range(5)], "COMMIT"))
        finally:
            stop.set()
            thread.join()
        seen = []
        while sum(v != "single" for v in seen) < 250:
            seen += [row["v"] for row in subscription.next()["rows"]]
        for k in range(50):
            first = seen.index("block %d" % k)
            self.assertEqual(seen[first:first + 5], ["block %d" % k] * 5)
        live.close()


class Histories(unittest.TestCase):
    """What transactions read while others commit, judged afterwards."""
    KEYS, CLIENTS, TRANSACTIONS = 6, 8, 60

    def test_the_judge(self):
        def t(name, reads, writes):
            return Transaction(name, dict(zip("xyz", reads)), writes)
        skew = [t("a", "00", "x"), t("b", "00", "y")]
        self.assertIsNone(violation(skew, "0"))
        self.assertIn("lost update", violation([t("a", "0", "x"), t("b", "0", "x")], "0"))
        self.assertIn("never committed", violation([t("a", "b", "")], "0"))
        half = [t("a", "00", "xy"), t("b", "a0", "")]
        self.assertIn("no order", violation(half, "0"))
        fork = skew + [t("c", "a0", ""), t("d", "0b", "")]
        self.assertIn("no order", violation(fork, "0"))

    def test_snapshot_isolation(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE default.h (id INT PRIMARY KEY, v TEXT); INSERT INTO default.h (id, v) VALUES " +
                     ", ".join("(%d, 'first')" % k for k in range(self.KEYS)))
            committed, refused = [], []

            def run(client, number):
                dice = random.Random(number)
                for i in range(self.TRANSACTIONS):
                    name = "%d.%d" % (number, i)
                    writes = dice.sample(range(self.KEYS), dice.choice([0, 1, 1, 2]))
                    reads = set(dice.sample(range(self.KEYS), 3)) | set(writes)
                    transaction, seen = "begin", {}
                    steps = [("read", [k]) for k in reads]
                    dice.shuffle(steps)
                    if dice.random() < 0.5:
                        steps = [("read", reads)]
                    for what, keys in steps + [("write", [k]) for k in writes] + [("end", None)]:
                        if what == "read":
                            # DISTINCT is read by the analytical engine.
                            sql = "SELECT %s id, v FROM h WHERE id IN (%s)" % (dice.choice(["", "DISTINCT"]), ", ".join(map(str, keys)))
                        elif what == "write":
                            sql = "UPDATE h SET v = '%s' WHERE id = %d" % (name, keys[0])
                        else:
                            sql = "COMMIT"
                        status, body = client.post({"sql": sql, "transaction": transaction})
                        if status != 200:
                            self.assertEqual((sql, "Conflict" in body["error"]["message"]), ("COMMIT", True), body)
                            refused.append(name)
                            break
                        transaction = body.get("transaction")
                        if what == "read":
                            seen.update(map(tuple, body["results"][-1]["rows"]))
                    else:
                        committed.append(Transaction(name, seen, writes))

            threads = [threading.Thread(target=run, args=(root.clone(), n)) for n in range(self.CLIENTS)]
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join()
            self.assertEqual(len(committed) + len(refused), self.CLIENTS * self.TRANSACTIONS)
            self.assertGreater(len(refused), 0)
            self.assertIsNone(violation(committed, "first"))


class Short(unittest.TestCase):
    def test_a_short_block_needs_no_worker_and_is_answered_as_a_long_one(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE default.s (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER'); CREATE USER ann WITH PASSWORD 'a password of ann' ROLE user")
            ann = server.login("ann", "a password of ann")
            blocks = [["INSERT INTO default.s (id, v) VALUES (1, 'a'), (2, 'b')", "SELECT * FROM default.s WHERE id = 2",
                       "UPDATE default.s SET v = v || 'c' WHERE id = 1",
                       "INSERT INTO default.s (id, v) VALUES (3, 'd') RETURNING v", "DELETE FROM default.s WHERE id > 1"],
                      ["INSERT INTO default.s (id, v) VALUES (5, 'e')", "INSERT INTO default.s (id, v) VALUES (6, 'f'), (7, UPPER('g'))"],
                      ["SELECT v FROM default.s ORDER BY id", "DELETE FROM default.s WHERE id > 0"]]

            def answers(begin, end, **fields):
                bodies = [ann.post({"sql": batch(*begin, *block, *end), **fields})[1] for block in blocks]
                results = [r for body in bodies for r in body["results"]]
                for r in results:
                    for row in r.get("rows") or []:
                        del row[2:]  # _seq
                return [r for r in results if "ransaction" not in r.get("message", "") and "avepoint" not in r.get("message", "")]

            def workers():
                tasks = "/proc/%d/task" % server.process.pid
                names = []
                for task in os.listdir(tasks):
                    with open(os.path.join(tasks, task, "comm")) as f:
                        names.append(f.read().strip())
                return names.count("sql")

            short = answers(["BEGIN"], ["COMMIT"])
            self.assertEqual(short, answers([], [], atomic=True))
            self.assertEqual(workers(), 0)
            self.assertEqual(short, answers(["BEGIN", "SAVEPOINT here"], ["COMMIT"]))
            self.assertGreater(workers(), 0)
            self.assertEqual(len(short), 8)
            # What fails tells the same too.
            for failing in ["INSERT INTO default.s (id) VALUES (1), (1)", "SELECT nothing FROM default.s", "SELECT 1 / 0"]:
                errors = [ann.error(batch("BEGIN", *first, "SELECT 1", failing, "COMMIT")) for first in ([], ["SAVEPOINT here"])]
                self.assertEqual(errors[0].message.replace("Statement 3", "Statement 4"), errors[1].message)
            # INSERTs alone are refused by the writer, which knows no statements.
            ann.sql("INSERT INTO default.s (id, v) VALUES (10, 'there')")
            for failing in ["(8, 'again')", "(10, 'there already')", "('x', 'no number')", "(NULL, 'no key')"]:
                block = ["INSERT INTO default.s (id, v) VALUES (8, 'x')", "INSERT INTO default.s (id, v) VALUES " + failing]
                errors = [ann.error(batch("BEGIN", *first, *block, "COMMIT")) for first in ([], ["SAVEPOINT here"])]
                self.assertEqual(errors[0].message.replace("Statement 3", "Statement 4"), errors[1].message)
                self.assertEqual(ann.rows("SELECT v FROM default.s"), [["there"]])


class EveryWay(unittest.TestCase):
    """A statement is answered alike on an I/O thread and on a worker, which gets every long text."""

    def test_errors_and_limits(self):
        with Server(extra=GENEROUS + "\n[execution]\nmax_user_writes = 4\n") as server:
            root = server.login()
            root.sql("CREATE TABLE default.s (id INT PRIMARY KEY, credentials TEXT) WITH (TYPE = 'USER'); "
                     "CREATE USER ann WITH PASSWORD 'a password of ann' ROLE user")
            ann = server.login("ann", "a password of ann")

            def answer(who, sql, **fields):
                bodies = [who.post({"sql": sql + blanks, **fields})[1] for blanks in ("", " " * 20_000)]
                for body in bodies:
                    if "transaction" in body:
                        who.post({"sql": "ROLLBACK", "transaction": body["transaction"]})
                short, long = [body.get("error") or [r["rows"] for r in body["results"] if r.get("rows")] for body in bodies]
                self.assertEqual(short, long, (sql, fields))
                return json.dumps(short)

            three, others = "INSERT INTO s (id) VALUES (2), (3), (4)", "INSERT INTO s (id) VALUES (5), (6), (7)"
            for who in (root, ann):
                who.sql("INSERT INTO s VALUES (1, 'secret')")
            for fields in ({}, {"transaction": "begin"}):
                self.assertIn("Statement 1 failed", answer(root, " INSERT INTO s (id) VALUES (1);", **fields))
                self.assertIn("read-only", answer(root, "DELETE FROM s WHERE id = 1", read_only=True, **fields))
                self.assertIn("***", answer(root, "EXECUTE AS USER 'ann' (SELECT credentials FROM s WHERE id = 1)", **fields))
                self.assertIn("not authorized", answer(ann, "EXECUTE AS USER 'root' (SELECT 1)", **fields))
                self.assertIn("max_user_writes", answer(ann, three + ", (5), (6), (7)", **fields))
            self.assertIn("***", answer(ann, batch("BEGIN", "SELECT credentials FROM s", "COMMIT")))
            self.assertIn("max_user_writes", answer(ann, batch("BEGIN", three, others, "COMMIT")))
            self.assertIn("max_user_writes", answer(ann, batch(three, "SELECT 1", others), atomic=True))
            self.assertIn("read-only", answer(ann, batch(three, "SELECT 1"), atomic=True, read_only=True))
            self.assertEqual(ann.rows("SELECT id FROM s"), [[1]])


class Tables(unittest.TestCase):
    """DDL in transactions over several requests."""
    @classmethod
    def setUpClass(cls):
        cls.server = Server().start()
        cls.root = cls.server.login()
        cls.root.sql("CREATE NAMESPACE d")

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def setUp(self):
        for name in ("a", "b", "c"):
            self.root.sql("DROP TABLE IF EXISTS d.%s" % name)
        self.root.sql("CREATE TABLE d.a (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED'); INSERT INTO d.a (id, v) VALUES (1, 'one'), (2, 'two')")

    def open(self):
        transaction = self.root.post({"sql": "BEGIN", "transaction": "begin"})[1]["transaction"]

        def run(sql):
            status, body = self.root.post({"sql": sql, "transaction": transaction})
            if status != 200:
                raise SqlError(status, body["error"])
            return body["results"][0].get("rows")
        return run

    def test_readers_see_its_rows_only_with_its_tables(self):
        self.root.sql("CREATE TABLE d.b (id INT PRIMARY KEY, n INT) WITH (TYPE = 'SHARED'); INSERT INTO d.b VALUES (1, 0);"
                      "CREATE TABLE d.c (id INT PRIMARY KEY, n INT) WITH (TYPE = 'SHARED'); INSERT INTO d.c VALUES (1, 0)")
        done, wrong = threading.Event(), []

        def read(sql):
            client = self.root.clone()
            while not done.is_set():
                try:
                    if (rows := client.rows(sql)) != [[0]]:
                        wrong.append(rows)
                except SqlError as e:
                    wrong.append(e.message)
        readers = [threading.Thread(target=read, args=(sql,))
                   for sql in ("SELECT b.n - c.n FROM d.b JOIN d.c USING (id)", "SELECT n - n FROM d.b WHERE id = 1", "SELECT n - n FROM d.b")]
        for reader in readers:
            reader.start()
        try:
            for i in range(150):
                run = self.open()
                for sql in ("ALTER TABLE d.b ADD z INT", "UPDATE d.b SET z = %d WHERE id = 1" % i, "ALTER TABLE d.b DROP n", "ALTER TABLE d.b RENAME z TO n",
                            "TRUNCATE d.c", "INSERT INTO d.c VALUES (1, %d)" % i, "COMMIT"):
                    run(sql)
        finally:
            done.set()
            for reader in readers:
                reader.join()
        self.assertEqual(wrong, [])

    def test_a_migration_is_one_commit(self):
        live = Live(self.server, self.root.token)
        subscription = live.subscribe("SELECT * FROM d.a")
        run = self.open()
        run("CREATE TABLE d.b (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        run("INSERT INTO d.b (id, v) SELECT id, v FROM d.a")
        run("ALTER TABLE d.b ADD COLUMN n INT DEFAULT 7")
        run("UPDATE d.b SET n = 8 WHERE id = 2")
        run("ALTER TABLE d.b RENAME TO c")
        run("ALTER TABLE d.a ADD COLUMN n INT")
        run("UPDATE d.a SET n = 5, v = 'changed' WHERE id = 1")
        self.assertEqual(run("SELECT id, v, n FROM d.c ORDER BY id"), [[1, "one", 7], [2, "two", 8]])
        self.assertEqual(run("SELECT c.v, SUM(a.n) FROM d.c JOIN d.a ON a.id = c.id GROUP BY c.v ORDER BY c.v"), [["one", "5"], ["two", None]])
        self.assertIn("not found", self.root.error("SELECT * FROM d.c").message)
        self.assertEqual(self.root.rows("SELECT * FROM d.a ORDER BY id")[0][:2], [1, "one"])
        run("COMMIT")
        self.assertEqual(self.root.rows("SELECT id, v, n FROM d.c ORDER BY id"), [[1, "one", 7], [2, "two", 8]])
        self.assertEqual(self.root.rows("SELECT id, v, n FROM d.a ORDER BY id"), [[1, "changed", 5], [2, "two", None]])
        change = subscription.next()
        while not change.get("rows"):
            change = subscription.next()
        self.assertEqual((change["rows"][0]["v"], change["rows"][0]["n"]), ("changed", 5))
        live.close()
        self.server.kill()
        self.server.start()
        self.assertEqual(self.root.rows("SELECT id, v, n FROM d.c ORDER BY id"), [[1, "one", 7], [2, "two", 8]])

    def test_dropped_and_made_again(self):
        run = self.open()
        run("DROP TABLE d.a")
        with self.assertRaises(SqlError):
            self.open()("SELECT * FROM d.b")
        run("CREATE TABLE d.a (id TEXT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        run("INSERT INTO d.a (id) VALUES ('x')")
        run("CREATE TABLE d.b (id TEXT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        run("INSERT INTO d.b (id) VALUES ('y')")
        run("DROP TABLE d.b")
        self.assertEqual(self.root.value("SELECT COUNT(*) FROM d.a"), "2")
        run("COMMIT")
        self.assertEqual(self.root.rows("SELECT id FROM d.a"), [["x"]])
        self.assertIn("not found", self.root.error("SELECT * FROM d.b").message)

    def test_rolled_back(self):
        run = self.open()
        run("ALTER TABLE d.a ADD COLUMN n INT")
        run("UPDATE d.a SET n = 1 WHERE id = 1")
        run("CREATE TABLE d.b (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        run("ROLLBACK")
        self.assertIn("n", self.root.error("SELECT n FROM d.a").message)
        self.root.sql("CREATE TABLE d.b (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        self.assertEqual(self.root.value("SELECT COUNT(*) FROM d.b"), "0")

    def test_somebody_else_was_first(self):
        for mine, theirs in [("CREATE TABLE d.b (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')", "CREATE TABLE d.b (id TEXT PRIMARY KEY) WITH (TYPE = 'SHARED')"),
                             ("ALTER TABLE d.a ADD COLUMN n INT", "ALTER TABLE d.a ADD COLUMN m INT"),
                             ("ALTER TABLE d.a ADD COLUMN k INT", "DROP TABLE d.a"),
                             ("CREATE TABLE e.x (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')", "DROP NAMESPACE e")]:
            self.root.sql("CREATE NAMESPACE IF NOT EXISTS e")
            run = self.open()
            run(mine)
            self.root.sql(theirs)
            with self.assertRaises(SqlError) as refused:
                run("COMMIT")
            self.assertRegex(refused.exception.message, "was changed by somebody else since|was dropped since")

    def test_what_is_refused(self):
        for sql in ("CREATE POLICY p ON d.a USING (true)", "DROP USER nobody",
                    "ALTER TABLE d.a ADD COLUMN u BIGINT DEFAULT SNOWFLAKE_ID()"):
            with self.assertRaises(SqlError) as refused:
                self.open()(sql)
            self.assertRegex(refused.exception.message, "DDL is not allowed inside|empty table only")
        run = self.open()
        run("SAVEPOINT s")
        run("CREATE TABLE d.b (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        with self.assertRaises(SqlError):
            run("ROLLBACK TO s")


class Limits(unittest.TestCase):
    def test_one_that_is_left_alone_or_grows_too_large_is_rolled_back(self):
        with Server(top='transaction_timeout_secs = 1\nmax_transaction_buffer_bytes = 100000\n') as server:
            root = server.login()
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, v TEXT)")
            _, body = root.post({"sql": "INSERT INTO default.t (id) VALUES (1)", "transaction": "begin"})
            t = body["transaction"]
            while int(root.value("SELECT idle_ms FROM system.transactions")) <= 1000:
                pass
            _, body = root.post({"sql": "SELECT 1", "transaction": t})
            self.assertIn("because it timed out and was aborted", body["error"]["message"])
            message = root.error("BEGIN; INSERT INTO default.t (id, v) VALUES (1, REPEAT('x', 200000)); COMMIT").message
            self.assertIn("exceeded buffer limit of 100000 bytes and was aborted", message)
            self.assertEqual(root.rows("SELECT COUNT(*) FROM default.t"), [["0"]])


class Bank(unittest.TestCase):
    """Money moves between accounts, the server dies, and the sum is always the same."""
    ACCOUNTS, CLIENTS, ROUNDS, SECONDS = 100, 16, 3, 2

    def test_the_sum_never_changes(self):
        tried, committed, wrong = [0], [0], []
        with Server() as server:
            root = server.login()
            root.sql("CREATE TABLE default.bank (id INT PRIMARY KEY, n INT) WITH (TYPE = 'SHARED')")
            root.sql("INSERT INTO default.bank (id, n) VALUES " + ", ".join("(%d, 100)" % i for i in range(self.ACCOUNTS)))
            total = str(self.ACCOUNTS * 100)

            def transfer(client, seed, stop):
                r = random.Random(seed)
                while not stop.is_set():
                    a, b = r.sample(range(self.ACCOUNTS), 2)
                    tried[0] += 1
                    try:
                        client.sql("BEGIN; UPDATE default.bank SET n = n - 1 WHERE id = %d; UPDATE default.bank SET n = n + 1 WHERE id = %d; "
                                   "COMMIT" % (a, b))
                        committed[0] += 1
                    except SqlError as e:
                        if "changed since the transaction began" not in e.message:
                            wrong.append(e.message)
                    except (OSError, ValueError, ConnectionError, json.JSONDecodeError):
                        return  # killed
                    except Exception as e:  # an answer that broke off
                        if type(e).__module__ != "http.client":
                            raise
                        return

            def add_up(client, sql, stop):
                while not stop.is_set():
                    try:
                        if client.rows(sql) != [[total]]:
                            wrong.append(sql)
                    except (OSError, ValueError, ConnectionError, json.JSONDecodeError, SqlError):
                        return
                    except Exception as e:
                        if type(e).__module__ != "http.client":
                            raise
                        return

            for k in range(self.ROUNDS):
                stop = threading.Event()
                threads = [threading.Thread(target=transfer, args=(root.clone(), (k, i).__hash__(), stop)) for i in range(self.CLIENTS)]
                threads += [threading.Thread(target=add_up, args=(root.clone(), sql, stop))
                            for sql in ("SELECT SUM(n) FROM default.bank", "SELECT SUM(DISTINCT n * 1000 + id) / 1000 * 0 + SUM(n) FROM default.bank")]
                for thread in threads:
                    thread.start()
                time.sleep(self.SECONDS)
                server.kill()
                stop.set()
                for thread in threads:
                    thread.join()
                server.start()
                root = server.login()
                self.assertEqual(root.rows("SELECT SUM(n) FROM default.bank"), [[total]])
        self.assertEqual(wrong, [])
        self.assertGreaterEqual(committed[0], tried[0] / 2, "%d of %d" % (committed[0], tried[0]))


if __name__ == "__main__":
    unittest.main()
