"""The changes of soak.shared as a topic, and two groups that rebuild the table from it: one polls and has each effect exactly once,
the other gets its messages pushed, at least once."""
from work import PATIENCE, Connection, Work
from consumers import Consumer, payload
from workload import DDL

TOPIC, SOURCE = "soak.changes", "soak.shared"
PARTITIONS = 4
CLAIM_SECONDS = 2


class Mirror(Work):
    """Repeats the changes in soak.mirror. A message that is lost, repeated or out of order leaves a difference, or makes a statement fail."""
    pause = 0.05

    def step(self):
        consumer = Consumer(self.client, TOPIC, "mirror", start="Earliest", partition_id="any", ordered=True, visibility_timeout_seconds=CLAIM_SECONDS)
        try:
            messages = consumer.poll()["messages"]
        finally:
            consumer.close()
        if not messages:
            return
        statements = []
        for message in messages:
            row = payload(message)
            statements.append({"Insert": "INSERT INTO soak.mirror (id, v) VALUES ({id}, '{v}')", "Update": "UPDATE soak.mirror SET v = '{v}' WHERE id = {id}",
                               "Delete": "DELETE FROM soak.mirror WHERE id = {id}"}[message["op"]].format(**row))
        ack = "ACK %s GROUP mirror PARTITION %d FROM OFFSET %d UPTO OFFSET %d" % (TOPIC, messages[0]["partition_id"], messages[0]["offset"], messages[-1]["offset"])
        self.client.sql("; ".join(["BEGIN", *statements, ack, "COMMIT"]), retry=False)


class Member(Connection):
    """One of the group that gets its messages pushed. It takes its time over a batch, and lets some claims expire."""
    THINKING = 0.3  # seconds, at most

    def __init__(self, site, topic, number):
        self.topic = topic
        super().__init__(site, "root", "member %d of the pushed group" % number)

    def begin(self):
        # What another member acknowledges later may be on its way to this one already.
        self.never_again = list(self.topic.acknowledged)
        self.socket.send({"type": "consume", "subscription_id": "c", "topic_id": TOPIC, "group_id": "pushed", "start": "Earliest",
                          "visibility_timeout_seconds": CLAIM_SECONDS})

    def take(self, message):
        if message["type"] == "topic_acked":
            acknowledged, partition = self.topic.acknowledged, message["partition_id"]
            acknowledged[partition] = max(acknowledged[partition], message["acknowledged_offset"] + 1)
        elif message["type"] == "topic_batch":
            self.take_batch(message["messages"])

    def take_batch(self, messages):
        partition, first = messages[0]["partition_id"], messages[0]["offset"]
        if first < self.never_again[partition]:
            raise AssertionError("%s got offset %d of partition %d, which was acknowledged" % (self.name, first, partition))
        if self.random.random() < 0.02 and not self.site.round_ends.is_set():
            return
        for message in messages:
            self.topic.replay(message)
        socket, ack = self.socket, {"type": "topic_ack", "subscription_id": "c", "partition_id": partition, "upto_offset": messages[-1]["offset"]}
        self.site.loop.after(self.random.random() * self.THINKING, lambda: socket.send(ack))


class Topic:
    def __init__(self, site):
        self.site = site
        site.root.sql(DDL % ("soak.mirror", "SHARED", ""))
        # Retention by time would let a jump of the clock delete what no group has read.
        site.root.sql("CREATE TOPIC %s PARTITIONS %d WITH (retention_seconds = NULL, retention_max_bytes = 300000)" % (TOPIC, PARTITIONS))
        for operation in ("INSERT", "UPDATE", "DELETE"):
            site.root.sql("ALTER TOPIC %s ADD SOURCE %s ON %s" % (TOPIC, SOURCE, operation))
        # Of the pushed group: the table as it has rebuilt it, and in each partition the first offset that it has not replayed or not acknowledged.
        self.rows = {}
        self.replayed, self.acknowledged = [0] * PARTITIONS, [0] * PARTITIONS
        self.members = [Member(site, self, i) for i in range(2)]

    def workers(self):
        return [Mirror(self.site, self.site.client(), "mirror")]

    def replay(self, message):
        partition, offset = message["partition_id"], message["offset"]
        if offset < self.replayed[partition]:
            return
        if offset > self.replayed[partition]:
            raise AssertionError("the pushed group got offset %d of partition %d before %d" % (offset, partition, self.replayed[partition]))
        self.replayed[partition] += 1
        row = payload(message)
        if (row["id"] in self.rows) == (message["op"] == "Insert"):
            raise AssertionError("%s of %s does not fit the messages before it" % (message["op"], row))
        if message["op"] == "Delete":
            del self.rows[row["id"]]
        else:
            self.rows[row["id"]] = row["v"]

    def compare(self):
        root = self.site.root
        mirror, = self.workers()

        def caught_up():
            mirror.step()
            return root.value("SELECT SUM(lag) FROM system.consumer_groups") == "0"
        ends = [int(end) for end, in root.rows("SELECT next_offset FROM system.topic_partitions ORDER BY partition_id")]
        self.site.loop.until(lambda: caught_up() and self.replayed == ends, PATIENCE, "the last message in both groups")
        source, mirrored = ({id: v for id, v in root.rows("SELECT id, v FROM " + table)} for table in (SOURCE, "soak.mirror"))
        for group, rows in (("mirror", mirrored), ("pushed", self.rows)):
            if rows != source:
                self.site.problem("the group '%s' differs in %s" % (group, sorted(rows.items() ^ source.items())[:5]))
