"""Live queries at one node of a cluster, as the other nodes know them."""
import contextlib
import http.client
import json
import signal
import time
import unittest

from clusters import Cluster, log_of, until
from kalamdb import GENEROUS, Client, Live
from openid import Provider

EVENTS = "/v1/api/live?sql=SELECT+id+FROM+default.t&ticket="


def ticket_of(node, token):
    status, _, body = node.request("POST", "/v1/api/live/ticket", b"", {"Authorization": "Bearer " + token})
    assert status == 200, body
    return json.loads(body)["ticket"]


def first_event(node, ticket):
    """The type of the stream's first message, or the status of the refusal."""
    with contextlib.closing(node.connect()) as connection:
        connection.request("GET", EVENTS + ticket)
        response = connection.getresponse()
        if response.status != 200:
            return response.status
        return next(json.loads(line[6:])["type"] for line in response if line.startswith(b"data: "))


class TestClusterLive(unittest.TestCase):
    def serve(self, extra=GENEROUS):
        self.cluster = self.enterContext(Cluster(3, extra))
        self.cluster.settle()
        leader = self.cluster.leader()
        self.root = leader.login()
        self.root.sql("CREATE TABLE t (id INT PRIMARY KEY) WITH (ACCESS_LEVEL = 'PUBLIC')")
        for node in self.cluster.nodes:
            self.wait_for_readers(node)
        return [leader] + [node for node in self.cluster.nodes if node is not leader]

    def wait_for_readers(self, node):
        def follows():
            with contextlib.suppress(AssertionError, OSError, http.client.HTTPException):  # its server is changing, or behind
                return first_event(node, ticket_of(node, self.root.token)) == "subscription_ack"
        until(follows, "the node takes live queries")

    def test_a_ticket_works_at_any_node_and_once(self):
        nodes = self.serve()
        for issuer in nodes:
            for node in nodes:
                ticket = ticket_of(issuer, self.root.token)
                self.assertEqual(first_event(node, ticket), "subscription_ack")
                self.assertEqual([first_event(other, ticket) for other in nodes], [401] * 3)

    def test_a_forged_ticket_is_refused_without_a_question_to_its_node(self):
        leader, follower, third = self.serve()
        digits, _, expiry, seal = ticket_of(leader, self.root.token).split(".")
        third.pause()
        self.addCleanup(third.process.send_signal, signal.SIGCONT)
        began = time.monotonic()
        for forged in ("", ".", digits, "%s.%d.%s.%s" % (digits, self.cluster.number(third), expiry, seal)) * 5:
            self.assertEqual(first_event(follower, forged), 401, forged)
        self.assertLess(time.monotonic() - began, 5)  # each question would take two seconds

    def test_long_lists_come_in_pages(self):
        leader, follower, _ = self.serve()
        for node in [leader, follower] * 4:
            live = self.enterContext(contextlib.closing(Live(node, self.root.token)))
            for i in range(10):
                live.subscribe("SELECT id FROM default.t /* %s */" % ("x" * 30000), sub_id="long%d" % i)
        self.assertEqual(self.root.rows("SELECT CAST(COUNT(*) AS INT), CAST(COUNT(DISTINCT live_id) AS INT) FROM system.live WHERE subscription_id LIKE 'long%' GROUP BY node_id"),
                         [[40, 40]] * 2)

    def test_a_ticket_outlives_a_hand_over_but_not_its_node(self):
        leader, follower, third = self.serve()
        tickets = [ticket_of(node, self.root.token) for node in (leader, follower, third)]
        self.cluster.hand_to(follower)
        self.wait_for_readers(leader)
        self.assertEqual([first_event(follower, ticket) for ticket in tickets[:2]], ["subscription_ack"] * 2)
        third.stop()
        self.assertEqual(first_event(follower, tickets[2]), 401)

    def test_a_ticket_for_the_token_of_another_issuer(self):
        provider = self.enterContext(Provider())
        leader, follower, third = self.serve(GENEROUS + provider.config(auto_provision=True))
        self.assertEqual(first_event(third, ticket_of(follower, provider.token("ann"))), "subscription_ack")

    def test_an_administrator_sees_and_ends_the_live_queries_of_all_nodes(self):
        nodes = self.serve()
        subscriptions = {}
        for node in nodes:
            live = self.enterContext(contextlib.closing(Live(node, self.root.token)))
            subscriptions[self.cluster.number(node)] = live.subscribe("SELECT * FROM default.t WHERE id > %d" % self.cluster.number(node), sub_id="mine")
        admin = Client(nodes[1], "root", self.root.token)

        def listed():
            return admin.rows("SELECT CAST(node_id AS INT), query, live_id FROM system.live WHERE subscription_id = 'mine' ORDER BY 1")
        rows = listed()
        self.assertEqual([row[:2] for row in rows], [[n, "SELECT * FROM default.t WHERE id > %d" % n] for n in (1, 2, 3)])
        self.assertIn("not found", admin.error("KILL LIVE QUERY 'root-nobody-mine'").message)

        # A node that hangs does not hide the others.
        nodes[2].pause()
        self.addCleanup(nodes[2].process.send_signal, signal.SIGCONT)
        paused = self.cluster.number(nodes[2])
        self.assertEqual(listed(), [row for row in rows if row[0] != paused])
        self.assertIn("system.live lacks the rows of node %d" % paused, log_of(nodes[0]))
        hidden = next(live_id for number, _, live_id in rows if number == paused)
        self.assertIn("Node %d may have the live query" % paused, admin.error("KILL LIVE QUERY '%s'" % hidden).message)
        for number, _, live_id in listed():
            admin.sql("KILL LIVE QUERY '%s'" % live_id)
            self.assertEqual(subscriptions[number].next()["code"], "SUBSCRIPTION_FAILED")
        self.assertEqual(listed(), [])
