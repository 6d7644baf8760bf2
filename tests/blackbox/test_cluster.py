"""Three nodes, any of which takes requests, while others are killed, lose their disk or were away."""
import hmac
import http.client
import shutil
import socket
import subprocess
import tempfile
import threading
import time
import unittest

from clusters import Cluster, health, log_of, until
from kalamcli import KALAM
from kalamdb import GENEROUS, PASSWORD, Live, SqlError, free_port

KEY = hmac.new(b"a-secret-of-the-tests-that-is-long-enough", b"kalamdb cluster tests", "sha256").hexdigest()  # of the nodes


class Writer:
    """Inserts one row after the other at whatever node answers, and keeps the keys of those that were acknowledged."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.token = cluster.leader().login().token
        self.written, self.longest, self.over = [], 0, threading.Event()
        self.thread = threading.Thread(target=self._work)
        self.thread.start()

    def _work(self):
        key, last = 0, time.monotonic()
        while not self.over.is_set():
            key += 1
            for node in self.cluster.nodes:
                try:
                    status, _, _ = node.request("POST", "/v1/api/sql", {"sql": "INSERT INTO c.t VALUES (%d, 'x')" % key},
                                                {"Authorization": "Bearer " + self.token}, timeout=5)
                except OSError:
                    continue
                if status == 200:
                    self.written.append(key)
                    self.longest = max(self.longest, time.monotonic() - last)
                    last = time.monotonic()
                    break

    def stop(self):
        self.over.set()
        self.thread.join()


class TestCluster(unittest.TestCase):
    def serve(self):
        cluster = Cluster(3)
        cluster.__enter__()
        self.addCleanup(cluster.__exit__)
        cluster.settle()
        cluster.leader().login().sql("CREATE NAMESPACE c; CREATE TABLE c.t (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        return cluster

    def keys(self, cluster):
        return [int(row[0]) for row in cluster.leader().login().rows("SELECT id FROM c.t ORDER BY id")]

    def test_any_node_takes_requests(self):
        cluster = self.serve()
        for i, node in enumerate(cluster.nodes):
            client = node.login()
            client.sql("INSERT INTO c.t VALUES (%d, 'of node %d')" % (i, i))
            self.assertEqual(len(client.rows("SELECT * FROM c.t")), i + 1)
            with self.assertRaises(SqlError) as refused:
                client.sql("INSERT INTO c.t VALUES (0, 'again')")
            self.assertEqual(refused.exception.status, 400)

    def test_every_node_judges_the_page_and_the_scheme_of_a_request(self):
        with Cluster(3, env={"KALAMDB_ROOT_PASSWORD": "", "KALAMDB_ALLOW_REMOTE_SETUP": "true"}) as cluster:
            cluster.settle()
            account = {"user": "ann", "password": PASSWORD, "root_password": PASSWORD}
            followers_first = sorted(cluster.nodes, key=lambda node: node is cluster.leader())
            for node in followers_first:
                self.assertEqual(node.request("POST", "/v1/api/auth/setup", account, {"Origin": "http://evil.example"})[0], 403)
            self.assertEqual(followers_first[0].request("POST", "/v1/api/auth/setup", account)[0], 200)
            _, headers, _ = followers_first[0].request("POST", "/v1/api/auth/login", {"user": "ann", "password": PASSWORD}, {"X-Forwarded-Proto": "https"})
            self.assertIn("; Secure", headers["set-cookie"])

    def test_a_live_query_of_any_node_hears_of_every_change(self):
        cluster = self.serve()
        followers = [Live(node, node.login().token) for node in cluster.nodes]
        subscriptions = [live.subscribe("SELECT id FROM c.t") for live in followers]
        client = cluster.leader().login()
        for i in range(50):
            client.sql("INSERT INTO c.t VALUES (%d, 'x')" % i)
        for subscription in subscriptions:
            self.assertEqual(len(subscription.changes(50)), 50)
        for live in followers:
            live.close()

    def test_kill_9_of_the_leader_during_writes(self):
        cluster = self.serve()
        writer = Writer(cluster)
        for _ in range(3):
            until(lambda n=len(writer.written): len(writer.written) > n + 50, "writes go on")
            leader = cluster.leader()
            leader.kill()
            cluster.leader(without=leader)
            until(lambda n=len(writer.written): len(writer.written) > n + 50, "writes go on without the leader")
            leader.start()
        writer.stop()
        self.assertTrue(set(writer.written) <= set(self.keys(cluster)))
        self.assertLess(writer.longest, 10)

    def test_a_node_that_is_gone_is_removed_and_may_come_back(self):
        cluster = self.serve()
        leader = cluster.leader()
        client = leader.login()
        gone = next(node for node in cluster.nodes if node is not leader)
        remove = "CLUSTER REMOVE %d" % (cluster.nodes.index(gone) + 1)
        self.assertIn("is at work", client.dicts(remove)[0]["error"])
        gone.kill()
        transfer = "CLUSTER TRANSFER-LEADER %d" % cluster.number(gone)
        until(lambda: cluster.members()[cluster.number(gone)][1] == "offline", "it is missed")
        until(lambda: "does not answer" in client.dicts(transfer)[0]["error"], "the lead is not offered to it")
        until(lambda: client.dicts(remove)[0]["success"], "it is removed")
        self.assertEqual(client.value("SELECT COUNT(*) FROM system.cluster"), "2")
        self.assertIn("node %d is removed" % cluster.number(gone), log_of(leader))
        client.sql("INSERT INTO c.t VALUES (1, 'meanwhile')")
        gone.start()
        cluster.settle()
        self.assertEqual(len(gone.login().rows("SELECT * FROM c.t")), 1)
        # Followers do not hear each other, so a new leader counts the silence from its election.
        cluster.settle()
        until(lambda: cluster.members()[cluster.number(gone)][0] != "learner", "it votes")
        cluster.hand_to(leader)
        third = next(node for node in cluster.nodes if node not in (leader, gone))
        third.kill()
        cluster.hand_to(gone)
        self.assertIn("is at work", gone.login().dicts("CLUSTER REMOVE %d" % cluster.number(third))[0]["error"])

    def test_a_node_that_lost_its_disk_gets_everything_back(self):
        cluster = self.serve()
        leader = cluster.leader()
        client = leader.login()
        client.sql("INSERT INTO c.t VALUES " + ", ".join("(%d, 'x')" % i for i in range(1000)))
        lost, other = [node for node in cluster.nodes if node is not leader]
        lost.kill()
        shutil.rmtree(lost.directory + "/data")
        lost.start()
        until(lambda: leader.request("GET", "/v1/api/cluster/health")[2].count(b'"replication_lag":0') == 3, "it has the log")
        # Now it is one of the two that are left.
        leader.kill()
        self.assertEqual(len(self.keys(cluster)), 1000)
        self.assertIsNotNone(other.login().sql("INSERT INTO c.t VALUES (1000, 'after')"))

    def test_of_two_nodes_with_one_address_one_joins(self):
        cluster = self.enterContext(Cluster(1))
        leader = cluster.leader()
        for pair in range(5):
            address = "http://127.0.0.1:%d" % free_port()
            sockets = [self.enterContext(socket.create_connection((leader.host, leader.port))) for _ in range(2)]
            for i, connection in enumerate(sockets):
                body = "%d %s" % (2 + 2 * pair + i, address)
                connection.sendall(("POST /v1/api/cluster/join HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer %s\r\nContent-Length: %d\r\n\r\n%s"
                                    % (KEY, len(body), body)).encode())
            until(lambda: len(cluster.members()) == 2 + pair, "one of them is a member")

    def test_connections_of_nodes_do_not_count_for_their_address(self):
        most = 5
        leader = self.enterContext(Cluster(1, GENEROUS + "limit_loopback_connections = true\nmax_http_connections_per_ip = %d\n" % most)).leader()

        def ask(path, headers):
            connection = http.client.HTTPConnection(leader.host, leader.port, timeout=10, source_address=("127.0.1.1", 0))
            self.addCleanup(connection.close)
            connection.request("GET", path, headers=headers)
            return connection.getresponse().status
        self.assertEqual({ask("/v1/api/cluster/leader", {"Authorization": "Bearer " + KEY}) for _ in range(2 * most)}, {200})
        self.assertEqual([ask("/health", {}) for _ in range(most + 1)], [200] * most + [503])

    def test_the_key_goes_to_no_other_machine_in_plain_text(self):
        cluster = Cluster(1)
        cluster.nodes[0].extra = cluster.nodes[0].extra.replace("allow_http = true", "")
        leader = self.enterContext(cluster).leader()
        _, _, answer = leader.request("POST", "/v1/api/cluster/join", b"2 http://192.0.2.2:8080", {"Authorization": "Bearer " + KEY})
        self.assertIn("has to begin with https://", str(answer))
        self.assertEqual(len(cluster.members()), 1)

    def test_no_node_lets_another_page_log_a_user_out(self):
        cluster = self.serve()
        headers = {"Cookie": "kalamdb_auth=" + cluster.leader().login().token, "Origin": "https://blog.example.org"}
        self.assertEqual([node.request("POST", "/v1/api/auth/logout/everywhere", headers=headers)[0] for node in cluster.nodes], [403] * 3)

    def test_nodes_tell_their_version_and_warn_of_another_number_of_voters(self):
        cluster = self.enterContext(Cluster(3, settings=["", "", "voters = 5"]))
        cluster.settle()
        leader = cluster.leader()
        until(lambda: "has cluster.voters = " in log_of(leader), "the leader warns")
        self.assertEqual(leader.login().rows("SELECT version FROM system.cluster"), [[health(leader)["version"]]] * 3)

    def test_the_shell_fails_when_a_change_is_refused_and_its_doctor_knows_a_follower(self):
        cluster = self.serve()
        follower = next(node for node in cluster.nodes if node is not cluster.leader())

        def kalam(*args):
            home = self.enterContext(tempfile.TemporaryDirectory())
            return subprocess.run([KALAM, "--url", "http://127.0.0.1:%d" % follower.port, "--user", "root", "--password", PASSWORD, *args],
                                  stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, env={"HOME": home})
        refused = kalam("-c", "CLUSTER DRAIN %d" % cluster.number(follower))
        self.assertEqual(refused.returncode, 1)
        self.assertIn("no standby", refused.stderr)
        self.assertEqual(kalam("-c", "CLUSTER SNAPSHOT").returncode, 0)
        report = kalam("doctor").stdout
        self.assertIn("those of its leader", report)
        self.assertNotIn("voter(s)", report)

    def test_the_doctor_says_that_two_nodes_survive_no_loss(self):
        with Cluster(2) as cluster, tempfile.TemporaryDirectory() as home:
            cluster.settle()
            done = subprocess.run([KALAM, "--url", "http://127.0.0.1:%d" % cluster.leader().port, "--user", "root", "--password", PASSWORD, "doctor"],
                                  stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, env={"HOME": home})
        self.assertIn("has 2 voter(s), and stops when one is lost", done.stdout)

    def test_votes_spread_over_zones_and_a_standby_replaces_a_lost_voter(self):
        cluster = self.enterContext(Cluster(5, settings=['zone = "%s"' % zone for zone in "aabcc"]))

        def voters():
            return {number for number, (role, _) in cluster.members().items() if role != "learner"}
        until(lambda: sorted("aabcc"[number - 1] for number in voters()) == list("abc"), "a voter in each zone")
        cluster.settle()
        lost, = voters() & {4, 5}
        wanted = voters() ^ {4, 5}
        cluster.nodes[lost - 1].kill()
        until(lambda: voters() == wanted, "the standby of that zone votes in its place")
        cluster.leader().kill()
        cluster.leader().login().sql("CREATE NAMESPACE after_two_losses")

    def test_a_standby_replaces_a_voter_that_sends_requests_but_cannot_be_reached(self):
        cluster = self.enterContext(Cluster(4, distance=1))
        cluster.settle()
        roles = {role: number for number, (role, _) in cluster.members().items()}
        hidden, standby = roles["follower"], roles["learner"]
        cluster.ways[hidden - 1].__exit__()
        until(lambda: cluster.members()[hidden] == ("learner", "offline"), "it loses its vote")
        self.assertNotEqual(cluster.members()[standby][0], "learner")
        until(lambda: "its requests do not arrive here" in log_of(cluster.nodes[hidden - 1]), "it says so itself")
        self.assertEqual(sum("do not arrive" in log_of(node) for node in cluster.nodes), 1)
        with cluster.ways[hidden - 1]:
            cluster.settle()

    def test_the_secret_is_changed_node_by_node(self):
        cluster = self.enterContext(Cluster(3))
        cluster.settle()
        leader = cluster.leader()
        former = leader.login()
        former.sql("CREATE NAMESPACE app; CREATE SHARED TABLE app.t (id INT PRIMARY KEY)")
        first, second = (node for node in cluster.nodes if node is not leader)

        def restart(node):
            node.stop()
            node.env["KALAMDB_JWT_SECRET"] = "another-secret-of-the-tests-that-is-long-enough"
            node.start()
        restart(first)
        former.sql("INSERT INTO app.t VALUES (1)")  # the first node misses it
        restart(second)
        cluster.leader(without=leader).login().sql("INSERT INTO app.t VALUES (2)")
        restart(leader)
        cluster.settle()
        self.assertEqual(former.post({"sql": "SELECT 1"})[0], 401)
        cluster.hand_to(leader)
        self.assertEqual(leader.login().value("SELECT sum(id)::int FROM app.t"), 3)


if __name__ == "__main__":
    unittest.main()
