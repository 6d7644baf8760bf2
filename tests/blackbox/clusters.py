"""A cluster of real servers on this machine."""
import contextlib
import glob
import json
import pathlib
import time

from distance import Distance
from kalamdb import GENEROUS, Server, free_port

PATIENCE = 30  # seconds, on a busy machine
# For nodes in a Network: a server that is not on this host has to name origins, and looks at how much an address asks.
REACHED = GENEROUS + 'enable_connection_protection = false\n[security.cors]\nallowed_origins = ["http://localhost"]\n'
SECTION = """
[cluster]
cluster_id = "tests"
allow_http = true
node_id = %d
api_addr = "http://%s:%d"
"""
PEER = """
[[cluster.peers]]
node_id = %d
api_addr = "http://%s:%d"
"""


def until(condition, what):
    deadline = time.monotonic() + PATIENCE
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError("not within %d s: %s" % (PATIENCE, what))
        time.sleep(0.02)


def health(node):
    return json.loads(node.request("GET", "/v1/api/cluster/health")[2])


def log_of(node):
    return "".join(pathlib.Path(path).read_text() for path in glob.glob(node.directory + "/logs/*.log"))


class Cluster:
    """`with Cluster(3) as c`: c.nodes are Servers, all of them members. `network`: each on a host of its own there.
    `settings`: more lines of [cluster], for each node. `server`: the class of the nodes, which gets the further arguments.
    `distance`: the milliseconds of a round trip between two nodes."""

    def __init__(self, count=3, extra=GENEROUS, network=None, settings=None, server=Server, distance=0, **more):
        self.nodes = [server(extra, under=network.enter(i), host=network.address(i)) if network else server(extra, **more) for i in range(count)]
        self.ways = [Distance(node.host, free_port(), node.port, distance, node.under) for node in self.nodes if distance]
        self.opened = contextlib.ExitStack()
        ports = [way.port for way in self.ways or self.nodes]
        for i, node in enumerate(self.nodes):
            peers = [(j, other) for j, other in enumerate(self.nodes) if j != i]
            node.extra += SECTION % (i + 1, node.host, ports[i]) + (settings[i] if settings else "")
            node.extra += "".join(PEER % (j + 1, other.host, ports[j]) for j, other in peers)
            if more.get("tls"):
                node.extra = node.extra.replace('api_addr = "http:', 'api_addr = "https:')

    def __enter__(self):
        self.nodes[0].options = ["--first-node"]
        try:
            for way in self.ways:
                self.opened.enter_context(way)
            for node in self.nodes:
                node.start()
                node.options = []
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for node in self.nodes:
            node.__exit__()
        self.opened.close()

    def number(self, node):
        return self.nodes.index(node) + 1

    def members(self):
        """Role and status by number, as the leader sees them."""
        return {node["node_id"]: (node["role"], node["status"]) for node in health(self.leader())["nodes"]}

    def settle(self):
        until(lambda: [status for _, status in self.members().values()] == ["active"] * len(self.nodes), "all nodes take part")

    def hand_to(self, node):
        until(lambda: node.login().dicts("CLUSTER TRANSFER-LEADER %d" % self.number(node))[0]["success"] and self.leader() is node, "it leads")

    def leader(self, seconds=20, without=None):
        """The node that answers as the leader."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            for node in self.nodes:
                if node is without or node.process is None or node.process.poll() is not None:
                    continue
                try:
                    if b'"is_leader":true' in node.request("GET", "/v1/api/cluster/health", timeout=2)[2].split(b'"nodes"')[0]:
                        return node
                except OSError:
                    pass
            time.sleep(0.02)
        raise AssertionError("nobody leads the cluster")
