#!/usr/bin/env python3
"""What a cluster costs on one machine, and how long writes wait when its leader ends: docs/benchmarks-cluster.md.

  bench/cluster.py [--rounds N] [--quick] [--print]
"""
import contextlib
import http.client
import json
import os
import shutil
import signal
import statistics
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from harness import ROOT, Server, commit, free_port, kload, mib, options, save, table, thousands

sys.path.append(os.path.join(ROOT, "tests", "blackbox"))
from distance import Distance  # noqa: E402

INSERT = json.dumps({"sql": "INSERT INTO bench.messages (id, owner, body) VALUES ($1, $2, $3)",
                     "params": ["{i}", "user-7", "a message of ordinary length"]}).replace('"{i}"', "{i}")
READ = json.dumps({"sql": "SELECT id, owner, body FROM bench.messages WHERE id = $1", "params": ["{i}"]}).replace('"{i}"', "{i}")
ROWS = 20_000
IDLE_SECONDS = 20
# The leader looks for abandoned copies 30 s after the last node has joined. That wakes it, and it takes a while to become quiet again.
SETTLING_SECONDS = 90
NODES = 3
SECTION = '\n[cluster]\ncluster_id = "bench"\nnode_id = %d\n'
PEER = '[[cluster.peers]]\nnode_id = %d\napi_addr = "http://127.0.0.1:%d"\n'


def start_node(i, ports, behind=None):
    """`ports`: of the first nodes, which every configuration names. `behind`: where this one listens, if its port leads there."""
    peers = "".join(PEER % (j + 1, port) for j, port in enumerate(ports) if j != i)
    own = 'api_addr = "http://127.0.0.1:%d"\n' % ports[i] if behind else ""
    return Server(port=behind or (ports[i] if i < len(ports) else None), extra=SECTION % (i + 1) + own + peers, options=["--first-node"] if i == 0 else [])


def start_cluster():
    ports = [free_port() for _ in range(NODES)]
    return [start_node(i, ports) for i in range(NODES)]


def health(node):
    connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=2)
    try:
        connection.request("GET", "/v1/api/cluster/health")
        return json.loads(connection.getresponse().read())
    finally:
        connection.close()


def leader_of(nodes):
    """Once every node takes part."""
    while True:
        for node in nodes:
            try:
                found = health(node)
            except (OSError, http.client.HTTPException):
                continue
            if found["is_leader"] and sum(n["status"] == "active" for n in found["nodes"]) == len(nodes):
                return node
        time.sleep(0.05)


def fill(server):
    server.login()
    server.sql("CREATE NAMESPACE bench; CREATE TABLE bench.messages (id BIGINT PRIMARY KEY, owner TEXT, body TEXT) WITH (TYPE = 'SHARED')")
    for first in range(0, ROWS, 1000):
        server.sql("INSERT INTO bench.messages (id, owner, body) VALUES " + ", ".join(
            "(%d, 'user-%d', 'message number %d')" % (i, i % 97, i) for i in range(first, first + 1000)))


class Load:
    """Requests to one server, and what they cost all that take part."""

    def __init__(self, server, nodes):
        self.server, self.nodes, self.next_key = server, nodes, 10_000_000

    def send(self, kind, in_flight, requests, *more):
        args = ["http", "127.0.0.1:%d" % self.server.port, "/v1/api/sql", "-c", in_flight, "-n", requests, "-t", self.server.token]
        if kind == "read":
            args += ["-b", READ, "--random", 0, ROWS, "--seed", self.next_key]
        else:
            args += ["-b", INSERT, "--from", self.next_key]
        self.next_key += requests
        return kload(*args, *more)

    def run(self, kind, in_flight, requests):
        """Requests per second, and per second of processor time."""
        before = sum(node.busy() for node in self.nodes)
        rate = self.send(kind, in_flight, requests)["per_second"]
        return rate, requests / (sum(node.busy() for node in self.nodes) - before)


class Writer(threading.Thread):
    """Inserts one row after the other at whichever node answers; remembers when."""

    def __init__(self, nodes, token):
        super().__init__()
        self.nodes, self.over, self.answered = nodes, threading.Event(), [time.monotonic()]
        self.headers = {"Authorization": "Bearer " + token, "Content-Type": "application/json"}
        self.start()

    def run(self):
        key, connections = int(time.time() * 1000), {}
        while not self.over.is_set():
            for node in self.nodes:
                key += 1
                connection = connections.get(node) or http.client.HTTPConnection("127.0.0.1", node.port, timeout=5)
                try:
                    connection.request("POST", "/v1/api/sql", INSERT.replace("{i}", str(key)), self.headers)
                    response = connection.getresponse()
                    response.read()
                except (OSError, http.client.HTTPException):
                    connections[node] = None
                    continue
                connections[node] = connection
                if response.status == 200:
                    self.answered.append(time.monotonic())
                    break

    def longest_pause(self, since):
        times = [t for t in self.answered if t >= since - 0.1]
        return max(b - a for a, b in zip(times, times[1:]))

    def stop(self):
        self.over.set()
        self.join()


def pause(nodes, how):
    """`how`: the signal that the leader gets; None: it goes on, which shows the pauses that the machine causes."""
    leader = leader_of(nodes)
    writer = Writer([node for node in nodes if node is not leader], leader.token)
    time.sleep(0.5)
    begin = time.monotonic()
    if how:
        leader.end(how)
        while not any(answers_as_leader(node) for node in nodes if node is not leader):
            time.sleep(0.02)
    time.sleep(0.5)
    writer.stop()
    if how:
        leader.start()
    return writer.longest_pause(begin)


def answers_as_leader(node):
    try:
        return health(node)["is_leader"]
    except (OSError, http.client.HTTPException):
        return False


def wait_until_idle(nodes):
    """Compactions of earlier inserts, and files that were just moved, would otherwise count as the cost of what follows."""
    while True:
        before = sum(node.busy() for node in nodes)
        time.sleep(1)
        if sum(node.busy() for node in nodes) - before < 0.05:
            return os.sync()


def catch_up(away, load, writes, empty):
    """A node misses `writes` and returns, while others insert. Seconds until it is current; their p99 meanwhile and afterwards."""
    away.end(signal.SIGKILL)
    load.send("insert", 64, writes)
    wait_until_idle([node for node in load.nodes if node is not away])
    if empty:
        shutil.rmtree(away.data)

    def come_back():
        away.start()
        while not takes_live_queries(away):
            time.sleep(0.05)
        return time.monotonic()

    def others():
        return load.send("insert", 4, 500, "--rate", 1000)["p99_ms"]
    begin = time.monotonic()
    with ThreadPoolExecutor() as pool:
        back, meanwhile = pool.submit(come_back), []
        while not back.done():
            meanwhile.append(others())
    wait_until_idle(load.nodes)
    return back.result() - begin, statistics.median(meanwhile), statistics.median(others() for _ in range(21))


@contextlib.contextmanager
def apart(nodes, away):
    """Gives `away` a core and a disk of its own, as another machine would. That disk is the memory."""
    def move(old, new):
        away.end()
        shutil.move(old, new)
        away.use_data(new)
    cores = sorted(os.sched_getaffinity(0))
    others = [os.getpid()] + [node.process.pid for node in nodes if node is not away]
    home = away.data
    with tempfile.TemporaryDirectory(dir="/dev/shm") as memory:
        move(home, os.path.join(memory, "data"))
        away.cores = cores[-1:]
        away.start()
        pin(others, cores[:-1])
        yield
        pin(others, cores)
        move(away.data, home)
        away.cores = None
        away.start()


def pin(processes, cores):
    for pid in processes:
        for task in os.listdir("/proc/%d/task" % pid):
            with contextlib.suppress(ProcessLookupError):
                os.sched_setaffinity(int(task), cores)


def takes_live_queries(node):
    connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=5)
    try:
        connection.request("GET", "/v1/ws", headers={"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
                                                     "Sec-WebSocket-Key": "A" * 22 + "=="})
        return connection.getresponse().status == 101
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


def idle_shares(nodes, seconds):
    """Per cent of a core, for each node."""
    before = [node.busy() for node in nodes]
    time.sleep(seconds)
    return [(node.busy() - b) / seconds * 100 for node, b in zip(nodes, before)]


def growth(sizes, rounds):
    """Rows of a table: what further nodes cost the leader."""
    nodes, rows = start_cluster(), []
    try:
        leader = leader_of(nodes)
        fill(leader)
        load = Load(leader, [leader])
        for size in sizes:
            while len(nodes) < size:
                nodes.append(start_node(len(nodes), [node.port for node in nodes[:NODES]]))
            load.server = load.nodes[0] = leader_of(nodes)
            load.server.token = leader.token
            time.sleep(5)  # for the compactions of the copies; so many nodes are never idle together
            row = [str(size), "%.1f %%" % idle_shares(load.nodes, 5)[0]]
            for in_flight, requests in ((1, 500), (64, 10_000)):
                found = [load.run("insert", in_flight, requests) for _ in range(rounds)]
                row += [thousands(statistics.median(rate for rate, _ in found)), "%.0f µs" % statistics.median(1e6 / rate for _, rate in found)]
            rows.append(row)
    finally:
        for node in nodes:
            node.stop()
    return rows


def distant(round_trips, rounds):
    """Rows of a table: how long writes take when the nodes are so many milliseconds apart."""
    rows = []
    for millis in round_trips:
        with contextlib.ExitStack() as opened:
            ports = [free_port() for _ in range(NODES)]
            ways = [opened.enter_context(Distance("127.0.0.1", free_port(), port, millis)).port for port in ports]
            nodes = []
            for i, port in enumerate(ports):
                nodes.append(start_node(i, ways, port))
                opened.callback(nodes[-1].stop)
            load = Load(leader_of(nodes), nodes)
            fill(load.server)

            def median(figure, *how):
                return statistics.median(load.send("insert", *how)[figure] for _ in range(rounds))
            rows.append(["%d ms" % millis, "%.1f ms" % median("p50_ms", 1, 40), "%.1f ms" % median("p50_ms", 200, 1500, "--rate", 1000),
                         thousands(median("per_second", 64, 100_000 // millis))])
    return rows


def main():
    chosen = options(__doc__, 7)
    rounds, requests = (1, 5_000) if chosen.quick else (chosen.rounds, 40_000)
    alone = Server()
    nodes = start_cluster()
    try:
        leader = leader_of(nodes)
        time.sleep(SETTLING_SECONDS)
        idle = idle_shares(nodes, IDLE_SECONDS)
        memory = [node.memory() for node in nodes]
        fill(alone)
        fill(leader)
        for node in nodes:
            node.token = leader.token
        sides = Load(alone, [alone]), Load(leader, nodes)
        rows = []
        for kind, in_flight in (("insert", 16), ("insert", 64), ("read", 16)):
            wait_until_idle([alone, *nodes])
            found = []
            for r in range(rounds):
                found.append([side.run(kind, in_flight, requests) for side in (sides if r % 2 else sides[::-1])][::1 if r % 2 else -1])
            rates = [statistics.median(pair[i][0] for pair in found) for i in (0, 1)]
            rows.append(["%s, %d in flight" % ("synced insert" if kind == "insert" else "point read at the leader", in_flight),
                         thousands(rates[0]), thousands(rates[1]),
                         "%.0f %%" % (100 * statistics.median(pair[1][0] / pair[0][0] for pair in found)),
                         "%.0f %%" % (100 * statistics.median(pair[1][1] / pair[0][1] for pair in found))])
        missed = 20_000 if chosen.quick else 1_000_000
        away = next(node for node in nodes if node is not leader)
        returns = []
        for where, place in (("shared", contextlib.nullcontext()), ("its own", apart(nodes, away))):
            with place:
                returns += [("after %s inserts" % thousands(missed), where, *catch_up(away, sides[1], missed, False)),
                            ("empty", where, *catch_up(away, sides[1], 1000, True))]
        wait_until_idle(nodes)
        pauses = {how: sorted(pause(nodes, how) for _ in range(2 if chosen.quick else 2 * rounds + 1)) for how in (None, signal.SIGTERM, signal.SIGKILL)}
    finally:
        for server in [alone, *nodes]:
            server.stop()
    grown = growth((3, 5) if chosen.quick else (3, 10, 30), min(rounds, 3))
    far = distant((20,) if chosen.quick else (4, 20, 60), min(rounds, 3))
    text = """# What a cluster costs

`bench/cluster.py`, %s, commit %s, %d cores. Three nodes on one machine beside a server without a cluster; medians of %d alternating rounds.

%s

Each insert is decided, stored and applied three times here. On three machines two of the three do not compete with the leader.

%s

%s

%s

The others insert 1 000 rows a second; their figures are medians over half seconds. "Afterwards" is measured once the nodes have ended their compactions.
The leader [paces](decisions/088-a-returning-node-is-paced.md) a node that catches up. That node still uses a core and the disk, and here
the others need the same ones. So the last two rows give it a core of its own and keep its files in memory: they show
what the other machines of a cluster would notice.

%s

Three nodes vote, and the others are standbys. All of them share this machine, so the rates say little about separate machines; the leader's
processor time does. [cluster.md](cluster.md#how-far-it-grows) draws the conclusions.

%s

A process in front of each node delays its traffic, and adds one or two milliseconds of its own. Times are medians. A write takes little more than one
round trip, however many others are [in flight](decisions/092-records-in-flight.md).
""" % (time.strftime("%Y-%m-%d"), commit(), os.cpu_count(), rounds,
       table(["per second", "alone", "cluster", "of it", "of it per second of processor time, all nodes together"], rows),
       table(["a node without requests", "RSS", "of it anonymous", "of a core"],
             [["the leader" if node is leader else "a follower", mib(m[0]), mib(m[1]), "%.2f %%" % busy] for node, m, busy in zip(nodes, memory, idle)]),
       table(["one writer waits, when the leader", "median", "at most"],
             [[name, "%.0f ms" % (1000 * statistics.median(pauses[how])), "%.0f ms" % (1000 * pauses[how][-1])]
              for how, name in ((None, "goes on"), (signal.SIGTERM, "is stopped"), (signal.SIGKILL, "is killed"))]),
       table(["a node returns", "its core and disk", "current after", "p99 of others meanwhile", "afterwards", "ratio"],
             [[name, where, "%.1f s" % took, "%.1f ms" % during, "%.1f ms" % after, "%.1f" % (during / after)] for name, where, took, during, after in returns]),
       table(["nodes", "the idle leader, of a core", "inserts a second, 1 in flight", "the leader's time for one", "64 in flight", "the leader's time for one"], grown),
       table(["round trip between nodes", "an insert alone", "among 1 000 a second", "inserts a second, 64 in flight"], far))
    print(text)
    if not chosen.only_print:
        save({os.path.join(ROOT, "docs", "benchmarks-cluster.md"): text})


if __name__ == "__main__":
    main()
