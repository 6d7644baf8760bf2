"""A node whose store hangs neither stops the writes of a cluster nor misleads its subscribers."""
import concurrent.futures
import contextlib
import os
import unittest

from clusters import health, until
from hung_store import hung_stores
from kalamdb import PASSWORD, Live, SqlError
from test_cluster_changes import ClusterTest, own_rows

MEASURES = True  # a busy machine causes elections that nobody has planned
WAITS = True


class TestHungStore(ClusterTest):
    def writes(self, node):
        client = self.at(node)
        client.timeout = 2
        with contextlib.suppress(OSError, SqlError):
            return client.sql("UPDATE t SET n = n + 1 WHERE id = 0")

    def test_a_leader_whose_store_hangs_hands_over_and_still_counts_for_the_majority(self):
        nodes = self.serve()
        leader = self.cluster.leader()
        other, gone = (node for node in nodes if node is not leader)
        gone.kill()
        live = self.enterContext(contextlib.closing(Live(leader, self.root.token)))
        with hung_stores([leader], lambda: self.writes(leader)):
            until(lambda: self.writes(other), "writes go on")
            self.assertEqual(leader.request("GET", "/health")[0], 503)
            until(lambda: live.close_code == 1001, "its live queries go elsewhere")
        until(lambda: self.writes(leader), "it follows")

    def test_a_follower_whose_store_hangs_is_not_chosen_and_does_not_keep_the_lead(self):
        first, second, hung = self.serve()
        self.cluster.hand_to(first)
        with hung_stores([hung], lambda: self.writes(first)):
            until(lambda: self.writes(first) and health(hung)["last_applied"] < health(second)["last_applied"] - 5, "it shows how far it is")
            self.at(first).sql("CLUSTER STEPDOWN")
            self.assertIs(self.cluster.leader(without=hung), second)
            self.assertTrue(self.at(second).dicts("CLUSTER TRANSFER-LEADER 3")[0]["success"])
            until(lambda: self.writes(first), "writes go on")
        self.cluster.settle()

    def test_a_follower_whose_store_is_full_survives_its_election(self):
        first, second, full = self.serve()
        self.cluster.hand_to(first)
        full.stop()
        # Its store moves to a small file system, which others do not see. Its log stays.
        move = 'mkdir disk && mount -t tmpfs -o size=40m tmpfs disk && mv data/rocksdb disk && ln -s "$PWD/disk/rocksdb" data && exec "$0" "$@"'
        full.under = ["unshare", "--mount", "--map-root-user", "sh", "-c", "cd %s && %s" % (full.directory, move)]
        full.start()
        self.cluster.settle()
        filler = "/proc/%d/root%s/disk/filler" % (full.process.pid, full.directory)
        with contextlib.suppress(OSError), open(filler, "wb") as file:
            file.write(bytes(40 << 20))
        self.at(first).sql("CREATE TABLE large (v TEXT) WITH (TYPE = 'SHARED')")
        until(lambda: self.at(first).sql("INSERT INTO large VALUES (repeat('x', 400000))") and full.request("GET", "/health")[0] == 503, "its store is full")
        self.assertTrue(self.at(first).dicts("CLUSTER TRANSFER-LEADER 3")[0]["success"])
        until(lambda: self.writes(second), "writes go on")
        self.assertIsNone(full.process.poll())
        os.remove(filler)
        until(lambda: self.writes(full) and full.request("GET", "/health")[0] == 200, "it follows")

    def test_the_lead_stays_when_all_stores_hang(self):
        self.serve()
        leader = self.cluster.leader()
        term = health(leader)["current_term"]
        with hung_stores(sorted(self.cluster.nodes, key=lambda node: node is not leader), lambda: self.writes(leader)):
            until(lambda: [node["status"] for node in health(leader)["nodes"]].count("catching_up") == 2, "it knows that the others hang")
            until(lambda: leader.request("GET", "/health")[0] == 503, "it knows that it hangs")
            self.assertEqual(self.at(leader).value("SELECT n FROM t WHERE id = 1"), "0")
            self.assertEqual(health(leader)["current_term"], term)

    def test_a_resume_at_a_follower_that_is_behind_loses_no_delete(self):
        leader, _, behind = self.serve()
        self.cluster.hand_to(leader)
        root = self.at(leader)
        root.sql("UPDATE t SET n = 1 WHERE id = 5; INSERT INTO t VALUES (50, 0)")
        until(lambda: len(own_rows(behind, root.token, "SELECT id FROM default.t WHERE id = 50")) == 1, "it has both changes")
        live = self.enterContext(contextlib.closing(Live(behind, root.token)))
        # The client still holds row 5. A resume at the leader has sent it row 50, and broke before the newest version of row 5.
        options = {"from": int(root.value("SELECT _seq FROM t WHERE id = 50"))}
        with hung_stores([behind], lambda: root.sql("UPDATE t SET n = 2 WHERE id = 5")):
            live.send({"type": "subscribe", "subscription": {"id": "s", "sql": "SELECT id FROM default.t WHERE n = 0", "options": options}})
            own_rows(behind, root.token, "SELECT id FROM default.t")  # by now it has read the message
        self.at(leader).sql("INSERT INTO t VALUES (51, 0)")
        changes = (m for m in iter(lambda: live.queue_of("s").get(timeout=30), None) if m["type"] == "change")
        self.assertEqual(next(changes).get("old_values", [{}])[0].get("id"), "5")

    def test_a_follower_that_is_behind_waits_for_a_new_account(self):
        leader, _, behind = self.serve()
        self.cluster.hand_to(leader)
        root = self.at(leader)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            with hung_stores([behind], lambda: self.at(leader).sql("UPDATE t SET n = n + 1 WHERE id = 5")):
                root.sql("CREATE USER newcomer WITH PASSWORD '%s' ROLE user" % PASSWORD)
                opening = pool.submit(Live, behind, leader.login("newcomer").token)
                self.assertRaises(TimeoutError, opening.result, timeout=1)
            self.assertEqual(self.enterContext(contextlib.closing(opening.result())).auth["type"], "auth_success")

    def test_a_follower_that_is_behind_waits_for_a_new_table(self):
        leader, _, behind = self.serve()
        self.cluster.hand_to(leader)
        root = self.at(leader)
        live = self.enterContext(contextlib.closing(Live(behind, root.token)))
        with hung_stores([behind], lambda: self.at(leader).sql("UPDATE t SET n = n + 1 WHERE id = 5")):
            root.sql("CREATE TABLE new (id INT PRIMARY KEY)")
            live.send({"type": "subscribe", "subscription": {"id": "s", "sql": "SELECT id FROM default.new"}})
            own_rows(behind, root.token, "SELECT id FROM default.t")  # by now it has read the message
        self.assertEqual(live.queue_of("s").get(timeout=30)["type"], "subscription_ack")


if __name__ == "__main__":
    unittest.main()
