"""Wrong passwords from many networks do not keep the owner of an account out."""
import json
import select
import unittest

from clusters import Cluster, until
from kalamdb import PASSWORD, Server

HOME = "198.51.100.1"


def network(number):
    return "2001:db8:0:%x::1" % number


def log_in(node, address, password=PASSWORD):
    return node.request("POST", "/v1/api/auth/login", {"user": "ann", "password": password}, {"X-Forwarded-For": address})[0]


class LoginFloods(unittest.TestCase):
    def test_a_thief_does_not_push_out_the_first_network_of_the_owner(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user" % PASSWORD)
            self.assertEqual({log_in(server, address) for address in [HOME, *map(network, range(20)), HOME, *map(network, range(20, 60))]}, {200})
            root.sql("ALTER USER ann SET PASSWORD 'a new one'")
            self.assertIn(429, [log_in(server, network(100 + i // 4), "guess") for i in range(24)])
            self.assertEqual(log_in(server, HOME, "a new one"), 200)

    def test_a_follower_keeps_no_backlog_of_wrong_logins(self):
        with Cluster(3, bcrypt_cost=12) as cluster:
            leader = cluster.leader()
            follower = next(node for node in cluster.nodes if node is not leader)
            leader.login().sql("CREATE USER ann WITH PASSWORD '%s' ROLE user" % PASSWORD)
            self.assertEqual(log_in(follower, HOME), 200)
            waiting = []
            for i in range(400):
                connection = follower.connect()
                self.addCleanup(connection.close)
                connection.request("POST", "/v1/api/auth/login", json.dumps({"user": "x%d" % i, "password": "p"}),
                                   {"Content-Type": "application/json", "X-Forwarded-For": network(i % 64)})
                waiting.append(connection.sock)

            def unanswered():
                poll = select.poll()
                for socket in waiting:
                    poll.register(socket, select.POLLIN)
                return len(waiting) - len(poll.poll(0))
            # Checking them all would take more than a minute.
            until(lambda: unanswered() < 80, "the leader has refused those that its queue does not hold")
            self.assertEqual(log_in(follower, HOME), 200)
