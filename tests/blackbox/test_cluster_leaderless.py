"""What a node of a cluster answers when it has lost the majority."""
import unittest

from clusters import Cluster, log_of, until
from kalamcli import KalamCase
from kalamdb import PASSWORD

WAITS = True


class Leaderless(KalamCase):
    def test_a_node_tells_administrators_of_itself_and_of_no_replicated_data(self):
        cluster = self.enterContext(Cluster(3))
        cluster.settle()
        node = cluster.leader()
        root = node.login()
        root.sql("CREATE NAMESPACE app; CREATE SHARED TABLE app.t (id INT PRIMARY KEY); CREATE SEQUENCE app.s;"
                 "CREATE USER ann WITH PASSWORD '%s' ROLE user" % PASSWORD)
        root.sql("SELECT nextval('app.s')")
        ann = node.login("ann")
        others = [other for other in cluster.nodes if other is not node]
        for other in others:
            other.kill()

        def leaders():
            status, answer = root.post({"sql": "SELECT current_leader FROM system.cluster_groups"})
            return status == 200 and answer["results"][0]["rows"]
        until(lambda: leaders() == [[None]], "the node answers without a leader")

        rows = root.dicts("SELECT * FROM system.cluster ORDER BY is_self DESC")
        self.assertEqual([(row["status"], row["is_leader"], row["last_applied_log"] is None, row["replication_lag"]) for row in rows],
                         [("active", False, False, None)] + [("offline", False, True, None)] * 2)
        self.assertEqual(int(rows[0]["node_id"]), cluster.number(node))
        self.assertGreater(int(rows[0]["memory_usage_mb"]), 0)
        for table in ("memory", "server_logs", "settings", "stats"):
            self.assertGreater(int(root.value("SELECT count(*) FROM system.%s WHERE 1 = $1" % table, [1])), 0, table)
        self.assertEqual(root.rows("SELECT status, count(*) FROM system.cluster GROUP BY status ORDER BY 1"), [["active", "1"], ["offline", "2"]])
        self.url = "http://127.0.0.1:%d" % node.port
        for args, text in ((["-c", "\\cluster list"], None), ([], "\\cluster list\n")):
            shell = self.kalam("--token", root.token, *args, login=False, text=text)
            self.assertEqual((shell.returncode, shell.stdout.count(" offline http")), (0, 2), shell.stderr)
        self.assertEqual(self.kalam("--token", root.token, "doctor", login=False).stdout.count("✗"), 1)
        self.assertIn("no longer leads", log_of(node))

        asked = "SELECT * FROM system.cluster"
        for client, request in ((root, {"sql": "SELECT * FROM app.t"}), (root, {"sql": "SELECT * FROM system.users"}), (root, {"sql": "SELECT 1"}),
                                (root, {"sql": asked + ", app.t"}), (root, {"sql": asked + "; INSERT INTO app.t VALUES (1)"}),
                                (root, {"sql": asked, "transaction": "begin"}), (ann, {"sql": asked})):
            status, answer = client.post(request)
            self.assertEqual((status, answer["error"]["code"]), (503, "FORWARD_FAILED"), request)
        self.assertIn("read-only", str(root.error("SELECT nextval('app.s') FROM system.cluster")))
        self.assertEqual(node.request("POST", "/v1/api/auth/login", {"user": "root", "password": PASSWORD})[0], 503)

        others[0].start()
        until(lambda: leaders() not in (False, [[None]]), "a leader answers again")
        self.assertEqual(root.rows("SELECT * FROM app.t"), [])


if __name__ == "__main__":
    unittest.main()
