#!/usr/bin/env python3
"""Three nodes on hosts of their own, while hosts are cut off, killed and stopped, and clients ask all of them.

    tests/cluster/run.py                           # two rounds of 20 seconds
    tests/cluster/run.py --rounds 200 --seed 7     # an hour and a half; the same seed has the same plan, though not the same timing

After each round: one order of the operations on registers explains every answer (judged by porcupine, tests/cluster/judge), and
every subscriber, wherever it went on after a break, holds the rows of its query. Needs root and Go. Last line: N passed, N failed.
"""
import argparse
import collections
import contextlib
import http.client
import json
import os
import signal
import subprocess
import sys
import threading
import time
import traceback

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
for folder in ("blackbox", "live"):
    sys.path.insert(0, os.path.join(ROOT, "tests", folder))
import workload  # noqa: E402
from clusters import REACHED, Cluster  # noqa: E402
from kalamdb import SqlError, Client as SqlClient  # noqa: E402
from network import Network  # noqa: E402
from resumes import Client as Subscriber, difference  # noqa: E402
from wsloop import Loop, Socket, seeded  # noqa: E402

NODES = 3
DISTANCES = (0, 10)  # milliseconds of a round trip, by turns; between distant nodes several records are in flight
REGISTERS = 5
KINDS = ("read", "read", "read", "write", "swap", "append", "exchange")
CLIENTS = 6
SUBSCRIBERS = 9
LATE_SECONDS = 5
TABLE = "soak.r"
PATIENCE = 60  # seconds until all is well again
JUDGE = os.path.join(ROOT, "build", "deps", "judge")
BROKEN = (http.client.HTTPException, OSError, ValueError)
counts = collections.Counter()


class Operations(threading.Thread):
    """Reads and changes registers at one node after the other, and writes down when and with what answer."""

    def __init__(self, cluster, token, number, seed, over):
        super().__init__(daemon=True)
        self.cluster, self.token, self.number, self.over = cluster, token, number, over
        self.random = seeded(seed, "operations", number)
        self.history, self.value, self.problem = [], number, None

    def run(self):
        try:
            while not self.over.wait(self.random.random() * 0.01):
                self.step()
        except Exception:
            self.problem = traceback.format_exc()

    def step(self):
        self.value += CLIENTS  # nobody writes a value twice
        op = {"client": self.number, "key": self.random.randrange(REGISTERS), "kind": self.random.choice(KINDS)}
        if op["kind"] == "read":
            sql = "SELECT v FROM soak.registers WHERE id = %d" % op["key"]
        else:
            op["value"] = self.value
            sql = "UPDATE soak.registers SET v = %d WHERE id = %d" % (self.value, op["key"])
        if op["kind"] == "swap":
            seen = [o["found"] for o in self.history[-20:] if o["kind"] == "read" and o["key"] == op["key"]]
            op["expected"] = seen[-1] if seen else 0
            sql += " AND v = %d" % op["expected"]
        elif op["kind"] == "append":
            sql = "UPDATE soak.registers SET v = (v * 31 + %d) %% 1000000007 WHERE id = %d" % (self.value, op["key"])
        elif op["kind"] == "exchange":
            sql = "BEGIN; SELECT v FROM soak.registers WHERE id = %d; %s; COMMIT" % (op["key"], sql)
        node = self.random.choice(self.cluster.nodes)
        op["begin"] = time.monotonic_ns()
        try:
            status, _, body = node.request("POST", "/v1/api/sql", {"sql": sql}, {"Authorization": "Bearer " + self.token}, timeout=3)
            answer = json.loads(body)
        except ConnectionRefusedError:
            return
        except BROKEN:
            status, answer = 0, None
        end = time.monotonic_ns()
        if status == 200:
            counts["answers"] += 1
            op["end"] = end
            if op["kind"] in ("read", "exchange"):
                op["found"] = int(next(result["rows"] for result in answer["results"] if result.get("rows"))[0][0])
            elif op["kind"] == "swap":
                op["changed"] = answer["results"][0]["row_count"] == 1
        elif status in (409, 429, 503) or (op["kind"] == "exchange" and status == 400 and "Conflict:" in answer["error"]["message"]):
            counts["refusals"] += 1
            return  # nothing was done
        elif op["kind"] == "read":
            return
        elif status not in (0, 500):
            raise AssertionError("%s: %s %s" % (sql, status, answer))
        else:
            counts["left open"] += 1
        self.history.append(op)


class Writer(workload.Writer):
    """Changes rows that are subscribed to, at any node; whether it was done is seen in the table."""

    def __init__(self, cluster, token, number, seed, over):
        random = seeded(seed, "writer", number)
        super().__init__(None, TABLE, 200, random, over, 0.01)
        self.clients = [SqlClient(node, "root", token) for node in cluster.nodes]
        for client in self.clients:
            client.timeout = 3

    def execute(self, sql):
        client = self.random.choice(self.clients)
        try:
            client.post({"sql": sql})
        except BROKEN:
            client.connection = None


class Roaming(Subscriber):
    """Goes on at another node after each break."""

    def __init__(self, cluster, loop, token, number, seed):
        super().__init__(loop, None, token, seeded(seed, "subscriber", number), "subscriber %d" % number, None)
        self.cluster, self.ready = cluster, False

    def connect(self):
        node = self.random.choice(self.cluster.nodes)
        try:
            self.socket = Socket(self.loop, node.port, self.token, self, host=node.host)
        except OSError:
            self.loop.after(0.1, self.connect)

    def on_message(self, message):
        if message["type"] == "error":
            counts[message["code"]] += 1
            if message["code"] == "RESUME_TOO_OLD":
                self.clear()
                self.highest = None
            return self.socket.abort()
        super().on_message(message)


class Troubles(threading.Thread):
    """One after the other. In the end all nodes are there again."""

    def __init__(self, cluster, network, token, seed, over):
        super().__init__(daemon=True)
        self.cluster, self.network, self.token, self.over = cluster, network, token, over
        self.random, self.problem = seeded(seed, "troubles"), None

    def run(self):
        try:
            while not self.over.is_set():
                kind = self.random.choice((self.kill, self.stop, self.pause, self.isolate, self.one_way, self.hand_over))
                counts[kind.__name__.replace("_", " ")] += 1
                kind(self.random.randrange(NODES))
                self.over.wait(self.random.random() * 2)
        except Exception:
            self.problem = traceback.format_exc()

    def wait(self, most):
        self.over.wait(0.2 + self.random.random() * most)

    def kill(self, i):
        self.cluster.nodes[i].kill()
        self.wait(2)
        self.cluster.nodes[i].start()

    def stop(self, i):
        self.cluster.nodes[i].stop()
        self.wait(1)
        self.cluster.nodes[i].start()

    def hand_over(self, i):
        with contextlib.suppress(SqlError, *BROKEN):
            SqlClient(self.cluster.nodes[i], "root", self.token).sql("CLUSTER STEPDOWN")

    def pause(self, i):
        process = self.cluster.nodes[i].process
        process.send_signal(signal.SIGSTOP)
        self.wait(2)
        process.send_signal(signal.SIGCONT)

    def isolate(self, i):
        for other in set(range(NODES)) - {i}:
            self.network.cut(i, other)
            self.network.cut(other, i)
        self.wait(3)
        self.network.heal()

    def one_way(self, i):
        for other in range(NODES):
            if other != i and self.random.random() < 0.7:
                self.network.cut(*self.random.choice(((i, other), (other, i))))
        self.wait(3)
        self.network.heal()


def judge(history):
    lines = "\n".join(map(json.dumps, history))
    judged = subprocess.run([JUDGE, os.path.join(ROOT, "build", "history.html")], input=lines, capture_output=True, text=True)
    if judged.returncode:
        with open(os.path.join(ROOT, "build", "history.jsonl"), "w") as f:
            f.write(lines)
        raise AssertionError("%s%s\n  build/history.html shows it" % (judged.stdout, judged.stderr))


def play(seed, seconds):
    loop, over = Loop(), threading.Event()
    with Network(NODES) as network, Cluster(NODES, REACHED, network, distance=DISTANCES[seed % len(DISTANCES)]) as cluster:
        root = cluster.nodes[0].login()
        root.sql("CREATE NAMESPACE soak; CREATE TABLE soak.registers (id INT PRIMARY KEY, v BIGINT) WITH (TYPE = 'SHARED')")
        root.sql("INSERT INTO soak.registers VALUES " + ", ".join("(%d, 0)" % i for i in range(REGISTERS)))
        workload.make_shared(root, TABLE)
        loop.until(lambda: members(root) == NODES, PATIENCE, "a vote of every node")
        threads = [Operations(cluster, root.token, i, seed, over) for i in range(CLIENTS)]
        writers = [Writer(cluster, root.token, i, seed, over) for i in range(2)]
        troubles = Troubles(cluster, network, root.token, seed, over)
        subscribers = [Roaming(cluster, loop, root.token, i, seed) for i in range(SUBSCRIBERS)]
        for subscriber in subscribers:
            subscriber.connect()
        for thread in [*threads, *writers, troubles]:
            thread.start()
        end = time.monotonic() + seconds
        while time.monotonic() < end and not troubles.problem:
            loop.turn()
        over.set()
        for thread in [troubles, *threads, *writers]:
            while thread.is_alive():
                loop.turn()
        problems = [thread.problem for thread in [troubles, *threads] if thread.problem]
        if problems:
            raise AssertionError(problems[0])
        judge([op for thread in threads for op in thread.history])
        compare(loop, cluster, root, subscribers)


def members(client):
    try:
        return int(client.value("SELECT COUNT(*) FROM system.cluster WHERE status = 'active'"))
    except (SqlError, *BROKEN):
        return 0


def compare(loop, cluster, root, subscribers):
    client = SqlClient(cluster.nodes[0], "root", root.token)
    loop.until(lambda: members(client) == NODES, PATIENCE, "a vote of every node")
    client.sql("INSERT INTO %s VALUES %s" % (TABLE, workload.values(workload.sentinel_rows(0))))

    def wanted(subscriber):
        return client.dicts(workload.select(subscriber.query, ("id", "_seq") + tuple(subscriber.query.columns or workload.COLUMNS[1:])))
    ends = {subscriber: max(int(row["_seq"]) for row in wanted(subscriber)) for subscriber in subscribers}
    for subscriber in subscribers:
        subscriber.calm = True
    loop.until(lambda: all(s.socket and not s.socket.closed and s.ready and (s.highest or 0) >= ends[s] for s in subscribers), PATIENCE,
               "the last row at every subscriber")
    # A write whose client has timed out may still commit after the last row. A change that was lost never comes.
    deadline = time.monotonic() + LATE_SECONDS
    while found := [d for d in (difference(s, wanted(s)) for s in subscribers) if d]:
        if time.monotonic() > deadline:
            raise AssertionError("\n".join(found[:5]))
        loop.turn()


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    parser.add_argument("--rounds", type=int, default=2)
    parser.add_argument("--seconds", type=int, default=20)
    parser.add_argument("--seed", type=int, default=int.from_bytes(os.urandom(3), "big"))
    options = parser.parse_args()
    passed = failed = 0
    subprocess.run(["go", "build", "-o", JUDGE, "."], cwd=os.path.join(ROOT, "tests", "cluster", "judge"), check=True)
    for seed in range(options.seed, options.seed + options.rounds):
        try:
            play(seed, options.seconds)
            passed += 1
            print("ok   - seed %d" % seed, flush=True)
        except Exception as e:
            failed += 1
            print("FAIL - seed %d\n%s" % (seed, e if isinstance(e, AssertionError) else traceback.format_exc()), flush=True)
    print(", ".join("%s %d" % item for item in sorted(counts.items())))
    print("%d passed, %d failed" % (passed, failed))
    return failed


if __name__ == "__main__":
    sys.exit(main())
