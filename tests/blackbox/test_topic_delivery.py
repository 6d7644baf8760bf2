"""The promise of topics: every committed change reaches each group, in the order of its key, whoever is killed."""
import collections
import http.client
import os
import random
import subprocess
import sys
import threading
import unittest

from clusters import Cluster, until
from consumers import Consumer, TopicError, payload
from kalamdb import PASSWORD, ROOT, Live, Server, SqlError

PUBLISHERS, KEYS, PARTITIONS = 40, 5, 8
GROUPS, MEMBERS = ("first", "second"), 4
KILLS = int(os.environ.get("TOPIC_KILLS", 4))
BROKEN = (OSError, http.client.HTTPException, ValueError, SqlError, TopicError)


class Load:
    """Publishers count their keys up, and consumers note what they get. A row's count says how many of its changes were committed."""

    def __init__(self, servers, deaths):
        self.servers, self.deaths = servers, deaths
        self.root = servers[0].login()
        self.root.sql("CREATE NAMESPACE app; CREATE TABLE app.counts (id INT PRIMARY KEY, n INT) WITH (TYPE = 'SHARED'); CREATE TOPIC app.changes PARTITIONS %d;"
                      "ALTER TOPIC app.changes ADD SOURCE app.counts ON INSERT; ALTER TOPIC app.changes ADD SOURCE app.counts ON UPDATE" % PARTITIONS)
        self.seen = {group: collections.defaultdict(list) for group in GROUPS}  # counts by key, in the order of handling
        self.errors = []
        self.published, self.consumed = threading.Event(), threading.Event()
        self.publishers = [self.thread(self.publish, i) for i in range(PUBLISHERS)]
        self.consumers = [self.thread(self.consume, i, group) for group in GROUPS for i in range(MEMBERS)]

    def thread(self, work, number, *more):
        client = self.root.clone()
        client.server = self.servers[number % len(self.servers)]
        thread = threading.Thread(target=work, args=(client, number, *more), daemon=True)
        thread.start()
        return thread

    def attempt(self, step, end):
        while not end.is_set():
            try:
                step()
            except BROKEN as error:
                self.errors.append(error)
                end.wait(0.05)

    def publish(self, client, number):
        self.attempt(lambda: client.sql("INSERT INTO app.counts VALUES ($1, 1) ON CONFLICT (id) DO UPDATE SET n = counts.n + 1",
                                        [number * KEYS + random.randrange(KEYS)], retry=False), self.published)

    def consume(self, client, number, group):
        # Where nobody dies, no claim may expire, however busy the machine is.
        consumer = Consumer(client, "app.changes", group, start="Earliest", partition_id="any", ordered=True, limit=150, timeout_seconds=1,
                            visibility_timeout_seconds=1 if self.deaths else 60)

        def step():
            messages = consumer.poll()["messages"]
            dies = self.deaths and random.random() < 0.02
            for message in messages[:random.randrange(len(messages) + 1)] if dies else messages:
                row = payload(message)
                self.seen[group][row["id"]].append(row["n"])
            if dies:
                consumer.close()
            elif messages:
                consumer.ack(messages[-1]["offset"], messages[-1]["partition_id"])
            else:
                self.consumed.wait(0.02)
        self.attempt(step, self.consumed)
        consumer.close()

    def handled(self):
        return sum(len(counts) for group in GROUPS for counts in list(self.seen[group].values()))

    def go_on(self, messages):
        wanted = self.handled() + messages
        try:
            until(lambda: self.handled() >= wanted, "consumers get more")
        except AssertionError as error:
            self.published.set()
            self.consumed.set()
            raise AssertionError("%s; the last errors: %s" % (error, self.errors[-3:])) from None

    def finish(self):
        """The counts of the table."""
        self.published.set()
        for thread in self.publishers:
            thread.join()
        self.root.connection = None
        counts = dict(self.root.rows("SELECT id, n FROM app.counts"))
        until(lambda: self.root.rows("SELECT COUNT(*), SUM(lag) FROM system.consumer_groups") == [[str(len(GROUPS) * PARTITIONS), "0"]], "all is acknowledged")
        self.consumed.set()
        for thread in self.consumers:
            thread.join()
        return counts


class Delivery(unittest.TestCase):
    def check(self, load):
        counts = load.finish()
        self.assertEqual(int(load.root.value("SELECT SUM(next_offset) FROM system.topic_partitions")), sum(counts.values()))
        for group in GROUPS:
            for key, count in counts.items():
                seen = load.seen[group][key]
                self.assertEqual(list(dict.fromkeys(seen)) if load.deaths else seen, list(range(1, count + 1)), (group, key))
        print("       %d changes, %d deliveries to %d groups" % (sum(counts.values()), load.handled(), len(GROUPS)), flush=True)

    def test_nothing_comes_twice_while_nobody_dies(self):
        with Server() as server:
            load = Load([server], deaths=False)
            load.go_on(10000)
            self.check(load)
            self.assertEqual(load.errors, [])

    def test_nothing_is_lost_when_the_server_and_consumers_die(self):
        with Server() as server:
            load = Load([server], deaths=True)
            for _ in range(KILLS):
                load.go_on(random.randrange(500, 3000))
                server.kill()
                server.start()
            load.go_on(1000)
            self.check(load)

    def test_a_cluster_keeps_offsets_through_the_loss_of_its_leader(self):
        with Cluster(3) as cluster:
            cluster.settle()
            load = Load(cluster.nodes, deaths=True)
            load.go_on(1000)
            lost = cluster.leader()
            lost.kill()
            load.go_on(1000)
            lost.start()
            cluster.settle()
            self.check(load)
            logs = []
            for node in cluster.nodes:
                # A consumer that waits does not hold the hand-over up, and is answered.
                waiting = Consumer(cluster.leader().login(), "app.changes", "first")
                waiting.begin_poll(timeout_seconds=25 if node is not cluster.leader() else 0)
                cluster.hand_to(node)
                self.assertEqual(waiting.receive()["messages"], [])
                waiting.close()
                logs.append([node.login().rows("CONSUME FROM app.changes PARTITION %d FROM EARLIEST LIMIT 10000" % p) for p in range(PARTITIONS)])
            self.assertTrue(logs[0] == logs[1] == logs[2])
            # More consumers wait at a follower than it has threads for one account.
            waiting = [Consumer(cluster.nodes[0].login(), "app.changes", "late%d" % i, partition_id="any") for i in range(40)]
            for i, consumer in enumerate(waiting):
                consumer.begin_poll(timeout_seconds=25, packed=i % 2 == 1)
            root = cluster.nodes[0].login()
            until(lambda: root.value("SELECT COUNT(*) FROM system.consumer_groups WHERE group_id LIKE 'late%'") == str(40 * PARTITIONS), "all have asked")
            root.sql("INSERT INTO app.counts VALUES (-1, 1)")
            self.assertEqual([[m["key"] for m in consumer.receive()["messages"]] for consumer in waiting], [["-1"]] * 40)
            until(lambda: self.refusal_of_push(cluster.nodes[0], load.root.token) == "NOT_LEADER", "a follower says that it does not push")

    def refusal_of_push(self, node, token):
        try:
            live = Live(node, token)
        except Exception:  # it is changing its duty
            return None
        live.send({"type": "consume", "subscription_id": "c", "topic_id": "app.changes", "group_id": "first"})
        answer = live.queue_of("c").get(timeout=30)
        live.close()
        return answer.get("code")

    def test_the_example_answers_every_question_once(self):
        with Server() as server:
            def start():
                worker = subprocess.Popen([sys.executable, os.path.join(ROOT, "examples", "worker", "worker.py"), "--server", "http://127.0.0.1:%d" % server.port,
                                           "--password", PASSWORD], env={**os.environ, "PATIENCE_SECONDS": "1"}, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
                self.addCleanup(lambda: (worker.kill(), worker.communicate()))
                self.assertEqual(worker.stdout.readline(), b"waiting for questions\n")
                return worker
            workers = [start(), start()]
            server.login().sql("CREATE USER ann WITH PASSWORD '%s' ROLE user" % PASSWORD)
            ann = server.login("ann")
            for turn in range(6):
                ann.sql("INSERT INTO helpdesk.questions (text) VALUES " + ", ".join(["('what''s new')"] * 100))
                until(lambda: int(ann.value("SELECT COUNT(*) FROM helpdesk.answers")) > 100 * turn, "some are answered")
                if turn % 3 == 2:
                    server.kill()
                    server.start()
                else:
                    workers.pop(0).kill()
                    workers.append(start())
            root = server.login()
            until(lambda: root.rows("SELECT COUNT(*), SUM(lag) FROM system.consumer_groups") == [["4", "0"]], "all is acknowledged")
            self.assertEqual(ann.rows("SELECT question FROM helpdesk.answers ORDER BY 1"), ann.rows("SELECT id FROM helpdesk.questions ORDER BY 1"))


if __name__ == "__main__":
    unittest.main()
