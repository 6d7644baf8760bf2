"""No wire moves the offset of a group over a message that nobody got, and all of them mean the same by an acknowledgement."""
import resource
import unittest

from consumers import Consumer
from kalamdb import Live, Server
from test_jobs import wait_for


class Offsets(unittest.TestCase):
    def start(self, rows, options=""):
        self.server = self.enterContext(Server())
        self.root = self.server.login()
        self.root.sql("CREATE NAMESPACE a; CREATE TABLE a.t (id INT PRIMARY KEY); CREATE TOPIC a.t %s; ALTER TOPIC a.t ADD SOURCE a.t ON INSERT;"
                      "INSERT INTO a.t SELECT g FROM generate_series(1, %d) g" % (options, rows))

    def offsets(self):
        return [int(row[0]) for row in self.root.rows("SELECT next_offset FROM system.consumer_groups ORDER BY partition_id")]

    def test_a_late_acknowledgement_without_a_partition_is_for_its_own_batch(self):
        self.start(120, "PARTITIONS 2")
        self.root.sql("RESET CONSUMER GROUP g ON a.t PARTITION 0 TO 40; RESET CONSUMER GROUP g ON a.t PARTITION 1 TO 10")
        live = Live(self.server, self.root.token)
        self.addCleanup(live.close)
        queue = live.queue_of("w")
        live.send({"type": "consume", "subscription_id": "w", "topic_id": "a.t", "group_id": "g", "limit": 3, "visibility_timeout_seconds": 1})

        def next_of(*types):
            return next(m for m in iter(lambda: queue.get(timeout=30), None) if m["type"] in types)

        first, after_expiry = (next_of("topic_batch")["messages"][-1] for _ in range(2))
        self.assertNotEqual(first["partition_id"], after_expiry["partition_id"])
        live.send({"type": "topic_ack", "subscription_id": "w", "partition_id": None, "upto_offset": first["offset"]})
        self.assertEqual(next_of("topic_acked")["partition_id"], first["partition_id"])
        live.send({"type": "topic_ack", "subscription_id": "w", "upto_offset": 30})
        self.assertIn("send partition_id", str(next_of("topic_acked", "error")))
        self.assertEqual(self.offsets(), [43, 10] if first["partition_id"] == 0 else [40, 13])

    def test_an_acknowledgement_that_fits_two_partitions_moves_neither(self):
        self.start(120, "PARTITIONS 2")
        live = Live(self.server, self.root.token)
        self.addCleanup(live.close)
        queue = live.queue_of("w")
        live.send({"type": "consume", "subscription_id": "w", "topic_id": "a.t", "group_id": "g", "start": "Earliest", "limit": 3, "visibility_timeout_seconds": 1})
        self.assertEqual([queue.get(timeout=30)["type"] for _ in range(3)], ["consume_ack", "topic_batch", "topic_batch"])
        live.send({"type": "topic_ack", "subscription_id": "w", "upto_offset": 2})
        self.assertEqual(next(m for m in iter(lambda: queue.get(timeout=30), None) if m["type"] != "topic_batch")["type"], "error")
        self.assertEqual(self.offsets(), [0, 0])

    def test_a_start_that_cannot_be_stored_is_refused_and_does_not_count(self):
        self.start(3)
        self.root.sql("CONSUME FROM a.t GROUP old FROM EARLIEST LIMIT 1")
        resource.prlimit(self.server.process.pid, resource.RLIMIT_FSIZE, (1, resource.RLIM_INFINITY))
        self.root.error("INSERT INTO a.t VALUES (0)")
        self.assertEqual(len(self.root.rows("CONSUME FROM a.t GROUP old")), 2)
        for start in ("LATEST", "EARLIEST"):
            self.assertEqual(self.root.error("CONSUME FROM a.t GROUP g FROM " + start).status, 503)
        resource.prlimit(self.server.process.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY,) * 2)
        wait_for(lambda: self.root.post({"sql": "CREATE NAMESPACE recovered"})[0] == 200)
        self.assertEqual(len(self.root.rows("CONSUME FROM a.t GROUP g FROM EARLIEST")), 3)

    def test_a_group_that_is_dropped_during_a_wait_keeps_its_new_start(self):
        self.start(3)
        consumer = Consumer(self.root, "a.t", "g")
        self.addCleanup(consumer.close)
        consumer.begin_poll(timeout_seconds=3)
        wait_for(self.offsets)
        self.root.sql("DROP CONSUMER GROUP g ON a.t")
        consumer.receive()
        self.assertEqual(consumer.offsets(), [])
        self.root.sql("INSERT INTO a.t VALUES (0)")
        self.server.stop()
        self.assertEqual(len(self.server.start().login().rows("CONSUME FROM a.t GROUP g")), 1)

    def test_so_does_one_that_waits_for_any_partition(self):
        self.start(3, "PARTITIONS 2")
        consumer = Consumer(self.root, "a.t", "g", partition_id="any")
        self.addCleanup(consumer.close)
        consumer.begin_poll(timeout_seconds=3)
        wait_for(self.offsets)
        self.root.sql("DROP CONSUMER GROUP g ON a.t")
        consumer.receive()
        self.root.sql("INSERT INTO a.t VALUES (0)")
        self.server.kill()
        consumer.client = self.server.start().login()
        consumer.close()
        self.assertEqual(len(consumer.offsets()), 1)

    def test_an_offset_beyond_the_end_skips_all_that_exists(self):
        self.start(6)
        one, other = (Consumer(self.root, "a.t", "g", start="Earliest", limit=3, consumer_id=name) for name in "ab")
        for consumer in (one, other):
            self.addCleanup(consumer.close)
            consumer.poll()
        one.ack(1000)
        self.assertEqual(self.offsets(), [6])

    def test_an_atomic_acknowledgement_succeeds_once(self):
        self.start(3)
        self.assertEqual([self.root.post({"sql": "ACK a.t GROUP g FROM OFFSET 0 UPTO OFFSET 2", "atomic": True})[0] for _ in range(2)], [200, 400])

    def test_a_read_only_request_may_look_but_not_claim(self):
        self.start(3)
        self.assertEqual([self.root.post({"sql": "CONSUME FROM a.t %s FROM EARLIEST" % group, "read_only": True})[0] == 200 for group in ("", "GROUP g")],
                         [True, False])


if __name__ == "__main__":
    unittest.main()
