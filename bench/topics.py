#!/usr/bin/env python3
"""What topics cost: messages a second from INSERTs of 100 rows to a consumer that acknowledges them, a single-row insert with a route
beside one without, and the memory of idle topics. Writes docs/benchmarks-topics.md."""
import datetime
import json
import os
import statistics
import sys
import threading
import time

from harness import ROOT, Server, commit, kload, options, save, table, thousands

sys.path.append(os.path.join(ROOT, "tests", "blackbox"))
from consumers import Consumer  # noqa: E402
from kalamdb import Address, Client  # noqa: E402

ROWS = 100
PARTITIONS = 4
IDLE_TOPICS = 5000
QUIET_SECONDS = 30  # after which the server has given its memory back
COLUMNS = "(id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), room TEXT, body TEXT) WITH (TYPE = 'SHARED')"
VALUES = "('room-7', 'a message of ordinary length')"


def routed_server():
    server = Server()
    server.login()
    server.sql("CREATE NAMESPACE b; CREATE TABLE b.plain %s; CREATE TABLE b.routed %s; CREATE TOPIC b.changes PARTITIONS %d;"
               "ALTER TOPIC b.changes ADD SOURCE b.routed ON INSERT" % (COLUMNS, COLUMNS, PARTITIONS))
    return server


def insert(server, name, rows, requests, in_flight):
    body = json.dumps({"sql": "INSERT INTO b.%s (room, body) VALUES %s" % (name, ", ".join([VALUES] * rows))})
    return kload("http", "127.0.0.1:%d" % server.port, "/v1/api/sql", "-c", in_flight, "-n", requests, "-b", body, "-t", server.token)["per_second"]


def throughput(requests):
    """Messages a second, from the first INSERT to the last acknowledgement."""
    server = routed_server()
    try:
        consumer = Consumer(Client(Address(server.port), "root", server.token), "b.changes", "g", start="Earliest", partition_id="any", ordered=True,
                            limit=2000, timeout_seconds=20)
        begun = time.monotonic()
        publisher = threading.Thread(target=insert, args=(server, "routed", ROWS, requests, 4))
        publisher.start()
        left = requests * ROWS
        while left:
            messages = consumer.poll()["messages"]
            consumer.ack(messages[-1]["offset"], messages[-1]["partition_id"])
            left -= len(messages)
        publisher.join()
        return requests * ROWS / (time.monotonic() - begun)
    finally:
        server.stop()


def route_cost(requests, in_flight, routed_first):
    """How much longer an insert takes with a route. Each side has a server of its own, so that neither pays for the other's compactions."""
    rates = {}
    for name in ("routed", "plain") if routed_first else ("plain", "routed"):
        server = routed_server()
        try:
            rates[name] = insert(server, name, 1, requests, in_flight)
        finally:
            server.stop()
    return rates["plain"] / rates["routed"]


def idle_bytes(topics):
    """Anonymous memory for each topic that has had a message, a consumer and its acknowledgement."""
    server = routed_server()
    try:
        def use(numbers):
            for i in numbers:
                server.sql("CREATE TOPIC b.t{0}; ALTER TOPIC b.t{0} ADD SOURCE b.plain ON INSERT; INSERT INTO b.plain (room, body) VALUES {1};"
                           "ALTER TOPIC b.t{0} REMOVE SOURCE b.plain ON INSERT; CONSUME FROM b.t{0} GROUP g FROM EARLIEST; ACK b.t{0} GROUP g UPTO OFFSET 0"
                           .format(i, VALUES))
            time.sleep(QUIET_SECONDS)
            return server.memory()[1] * 1024
        before = use(range(100))
        return (use(range(100, 100 + topics)) - before) / topics
    finally:
        server.stop()


def main():
    chosen = options(__doc__, rounds=7)
    part = 10 if chosen.quick else 1
    rates = [throughput(5000 // part) for _ in range(chosen.rounds)]
    rows = [["messages a second, published by INSERTs of %d rows, consumed and acknowledged" % ROWS,
             "%s (%s to %s)" % tuple(thousands(round(f(rates))) for f in (statistics.median, min, max))]]
    for in_flight, requests in ((1, 5000), (16, 60000)):
        costs = [route_cost(requests // part, in_flight, r % 2) for r in range(chosen.rounds)]
        rows.append(["time of a single-row insert with a route, %d in flight, as a multiple of one without" % in_flight,
                     "%.2f (%.2f to %.2f)" % (statistics.median(costs), min(costs), max(costs))])
    rows.append(["bytes of memory for each of %s idle topics, each with a message and a group" % thousands(IDLE_TOPICS // part),
                 "%d" % idle_bytes(IDLE_TOPICS // part)])
    text = ("# What topics cost\n\n`bench/topics.py`, %s, commit %s, %d cores, which the publishers and the consumer share with the server. Commits are "
            "synced.\nMedians of %d rounds, and their range.\n\n%s\n" % (datetime.date.today(), commit(), os.cpu_count(), chosen.rounds, table(["", "measured"], rows)))
    print(text)
    if not chosen.only_print:
        save({os.path.join(ROOT, "docs", "benchmarks-topics.md"): text})


if __name__ == "__main__":
    main()
