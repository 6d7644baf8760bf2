"""Each hostile statement in turn, four copies at once from one ordinary account, half of them over PostgreSQL's wire. Nobody else may notice."""
import json
import os
import signal
import threading
import time
import unittest

from bystanders import AttackTest, Bystanders, Connection, TookLong
from kalamdb import GENEROUS, PASSWORD, Live, sized
from pgwire import PgServer, Wire, message
from statements import ENDLESS_PLANS, LIVE_FILTER, ROWS, STATEMENTS

COPIES = 4
# execution.handler_timeout_seconds, and how much later a statement may end.
SECONDS = int(os.environ.get("ATTACK_SECONDS", sized(1, 2)))
GRACE_SECONDS = 1.0
# What goes wrong here must not take the machine's memory.
UNDER = ("prlimit", "--as=%d" % (8 << 30))
MEMORY_LIMIT_MIB = 128
MEMORY_BESIDE_MIB = 96
STOP_SECONDS = 5

CONFIG = GENEROUS + """
[execution]
handler_timeout_seconds = %d
[datafusion]
memory_limit = %d
""" % (SECONDS, MEMORY_LIMIT_MIB << 20)


def prepare(server):
    root = server.login()
    Bystanders.prepare(root)
    root.sql("CREATE NAMESPACE bag; CREATE TABLE bag.t (id BIGINT PRIMARY KEY, n BIGINT, v TEXT) WITH (TYPE = 'USER')")
    root.sql("CREATE USER 'mallory' WITH PASSWORD '%s' ROLE user" % PASSWORD)
    return root, server.login("mallory")


def fill(root, mallory):
    """The rows that the statements expect; what an attack left is gone."""
    root.sql("TRUNCATE TABLE bag.t")
    mallory.sql("INSERT INTO bag.t (id, n, v) VALUES " + ", ".join("(%d, %d, 'a')" % (i, i) for i in range(1, ROWS + 1)))


class Attack:
    """Copies of one statement on their way, each over a connection of its own."""

    def __init__(self, server, token, sql):
        self.server, self.token, self.sql = server, token, sql
        self.answers = []  # (seconds, status, code or None)
        self.wires = {copy: Wire(server, "mallory") for copy in range(1, COPIES, 2)}
        self.threads = [threading.Thread(target=self._send, args=(i,)) for i in range(COPIES)]
        for t in self.threads:
            t.start()

    def _ask_http(self, sql):
        connection = Connection(self.server.port)
        connection.socket.settimeout(SECONDS + 60)
        status, body = connection.ask("POST", "/v1/api/sql", json.dumps({"sql": sql}), self.token)
        connection.close()
        return status, None if status == 200 else json.loads(body)["error"]["code"]

    @staticmethod
    def _ask_wire(wire, sql):
        """The status that HTTP has for such an end."""
        last = wire.ask(message("Q", sql)).split()[-2]
        wire.close()
        return 200 if last == "C" else 500 if last.startswith(("EXX", "E58", "E08")) else 400, last

    def _send(self, copy):
        sql = self.sql.replace("{fresh}", str((copy + 1) * 10**12 + time.time_ns() % 10**9 * 1000))
        begun = time.monotonic()
        try:
            status, code = self._ask_wire(self.wires[copy], sql) if copy in self.wires else self._ask_http(sql)
        except (OSError, StopIteration) as e:
            status, code = 0, repr(e)
        self.answers.append((time.monotonic() - begun, status, code))

    def wait_until_at_work(self):
        """Until the server has computed for it, or has answered all copies: some are refused at once."""
        begun = self.server.cpu_seconds()
        for t in self.threads:
            while t.is_alive() and self.server.cpu_seconds() < begun + 0.2:
                t.join(0.01)

    def wait(self):
        for t in self.threads:
            t.join()
        return self.answers


class TestStatements(AttackTest):
    hurt = False  # by the attack before this one

    @classmethod
    def setUpClass(cls):
        cls.server = PgServer(CONFIG, bcrypt_cost=12, under=UNDER).start()
        cls.root, cls.mallory = prepare(cls.server)

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def attack(self, name, sql, slack=1):
        if self.hurt:
            type(self).tearDownClass()
            type(self).setUpClass()
        type(self).hurt = True  # unless all is well in the end
        fill(self.root, self.mallory)
        with Bystanders(self.server) as others:
            answers = Attack(self.server, self.mallory.token, sql).wait()
        peak = others.peak_mib()
        print("       %-36s %5.1f s, %4.0f MiB; %s" % (name, max(a[0] for a in answers), peak, others.summary()), flush=True)
        others.check(self)
        for seconds, status, code in answers:
            if not ("RETURNING" in sql and code in ("OUTCOME_UNKNOWN", "E08007")):
                self.assertIn(status, (200, 400, 429, 503), code)
            if seconds >= SECONDS + slack * GRACE_SECONDS:
                raise TookLong("its time was over %.1f s ago" % (seconds - SECONDS))
        self.assertLess(peak, MEMORY_LIMIT_MIB + slack * MEMORY_BESIDE_MIB, "MiB at the peak")
        type(self).hurt = slack > 1  # what it leaves in the heap must not count for the next one

    def test_waiting_to_be_read_counts_as_time_of_a_long_statement(self):
        endless = "SELECT count(*) FROM " + ", ".join("generate_series(1, 100000) " + name for name in "abc")
        first = Attack(self.server, self.mallory.token, endless)
        first.wait_until_at_work()
        answers = Attack(self.server, self.mallory.token, endless + " /* %s */" % ("x" * 100_000)).wait()
        first.wait()
        if max(seconds for seconds, _, _ in answers) >= SECONDS + GRACE_SECONDS:
            raise TookLong(str(answers))

    def test_an_outer_join_by_two_inequalities_ends_with_its_time(self):
        """One part of the join is slow, and other threads would wait for it. Several copies would leave no thread to wait."""
        side = "(SELECT i::INT, CASE WHEN i < 50000 THEN %d ELSE %d END j FROM generate_series(1, 1000000) s(i))"
        error = self.mallory.error("SELECT MAX(a.i + b.i) FROM %s a LEFT JOIN %s b ON a.i < b.i AND a.j > b.j" % (side % (5, 0), side % (1, 9)))
        self.assertIn("handler_timeout_seconds", error.message)

    def test_a_join_that_finds_no_pair_ends_with_its_time(self):
        """Each kind of join: by hash, by sorting both sides or one, and by comparing all pairs."""
        # The planner cannot tell that k is always 0.
        side = "(SELECT i, (i %% 2) * ((i + 1) %% 2) AS k, %s AS j FROM generate_series(1, %d) s(i))"
        long_text = "repeat('x', 2000) || (i % 7)"
        never, slowly_never = "(a.i + b.i) % 2 = (a.i + b.i + 1) % 2", "md5(repeat('x', 1000) || (a.i + b.i)) = 'a'"
        for on, value, left, right in (("a.k = b.k AND a.j < b.j AND a.j > b.j", long_text, 10000, 10000),
                                       ("a.k = b.k AND a.j <> b.j", "repeat('x', 100) || (i % 2) * ((i + 1) % 2)", 300000, 300000),
                                       ("a.k = b.k AND " + never, "i", 300000, 300000),
                                       ("a.i < b.i AND a.j > -b.j AND " + never, "i", 300000, 300000),
                                       ("a.i < b.i AND " + slowly_never, "i", 3000, 3000),
                                       ("a.i <> b.i AND " + slowly_never, "i", 30000, 30000),
                                       ("a.j = b.j", "i::decimal(38, 0) * 18446744073709551617", 100000, 100000),
                                       ("a.i < b.i AND a.j < b.j AND a.k > b.k", "i + 1", 300000, 300000),
                                       ("a.i > -b.i AND a.j <> b.j", "repeat('x', 2000) || (i % 2) * ((i + 1) % 2)", 10000, 10000),
                                       ("a.j <> b.j", "repeat('x', 200) || (i % 2) * ((i + 1) % 2)", 100000, 100000),
                                       ("a.k + b.k + length(md5((a.i * b.i)::text)) = 0", "i", 100000, 100000)):
            begun = time.monotonic()
            error = self.mallory.error("SELECT count(*) FROM %s a %s %s b ON %s" % (side % (value, left), "LEFT JOIN" if "md5(repeat" in on else "JOIN", side % (value, right), on))
            self.assertIn("handler_timeout_seconds", error.message, on)
            if time.monotonic() - begun > SECONDS + GRACE_SECONDS:
                raise TookLong(on)

    def test_a_comparison_with_any_of_many_arrays_ends_with_its_time(self):
        array = "string_to_array(repeat('a,', 200) || (%s * 0), ',')"
        one = ("SELECT count(*) FROM generate_series(1, 2048) g(i) WHERE (%s <> ANY (SELECT %s FROM generate_series(1, 2048) h(j))) IS NULL"
               % (array % "i", array % "j"))
        begun = time.monotonic()
        self.assertIn("handler_timeout_seconds", self.mallory.error(" UNION ALL ".join([one] * 3)).message)
        if time.monotonic() - begun > SECONDS + GRACE_SECONDS:
            raise TookLong("ANY")

    def test_the_planner_gets_no_long_text_to_copy(self):
        """EXPLAIN does what the record of a slow statement does."""
        self.mallory.sql("SELECT count(*) FROM generate_series(1, 2) a, generate_series(1, 2) b")  # opens DuckDB
        with Bystanders(self.server) as others:
            before = others.peak_mib()
            self.root.sql("EXPLAIN SELECT max(length(repeat('x', 12000000) || i)) FROM generate_series(1, 1) s(i)")
        self.assertLess(others.peak_mib() - before, 5 * 12, "MiB; the planner would hold eight copies")

    def test_a_live_filter(self):
        fill(self.root, self.mallory)
        live = Live(self.server, self.mallory.token)
        live.send({"type": "subscribe", "subscription": {"id": "f", "sql": LIVE_FILTER, "options": {"last_rows": 0}}})
        live.queue_of("f").get(timeout=30)  # accepted, or refused: both will do
        with Bystanders(self.server) as others:
            for i in range(20):
                self.mallory.sql("UPDATE bag.t SET v = 'a%d' WHERE id = %d" % (i, i + 1))
        live.close()
        others.check(self)


def add_statement(name, sql, slack=1):
    def test(self):
        self.attack(name, sql, slack)
    setattr(TestStatements, "test_" + name.replace(" ", "_").replace(",", ""), test)


for _name, _sql in STATEMENTS.items():
    add_statement(_name, _sql)
# A plan grows until it is ended, and then takes time to be freed.
for _name, _sql in ENDLESS_PLANS.items():
    add_statement(_name, _sql, slack=3)


class TestStop(unittest.TestCase):
    def test_ends_the_server_whatever_runs(self):
        """SIGTERM while copies of each statement run."""
        server = PgServer(CONFIG.replace("handler_timeout_seconds = %d" % SECONDS, "handler_timeout_seconds = 60"), under=UNDER)
        server.start()
        try:
            root, mallory = prepare(server)
            fill(root, mallory)
            for name, sql in list(STATEMENTS.items())[::sized(3, 1)]:
                with self.subTest(statement=name):
                    attack = Attack(server, mallory.token, sql)
                    attack.wait_until_at_work()
                    begun = time.monotonic()
                    server.process.send_signal(signal.SIGTERM)
                    status = server.process.wait(STOP_SECONDS + 30)
                    took = time.monotonic() - begun
                    attack.wait()
                    server.process.stderr.close()
                    server.start()
                    mallory = server.login("mallory")
                    self.assertEqual(status, 0)
                    self.assertLess(took, STOP_SECONDS)
        finally:
            server.__exit__()


if __name__ == "__main__":
    unittest.main()
