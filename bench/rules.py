#!/usr/bin/env python3
"""What indexes and policies cost: a chat of many rooms whose members alone read it.

  bench/rules.py [--messages N] [--rooms N]

Half of the messages are in 100 busy rooms. Prints how much longer a read by key takes under a policy that asks for membership,
milliseconds of the newest 50 messages of a room, an equality look-up through an index beside one by key, and an insert into a
table with two indexes beside one into a table without.
"""
import argparse
import json
import statistics
import time

from harness import Server, kload, thousands

BATCH = 1000
BUSY = 100
ROUNDS = 21
PASSWORD = "a-password-of-a-member"
MEMBERSHIP = "room IN (SELECT room FROM chat.members WHERE member = CURRENT_USER())"


def fill(server, table, columns, rows, count):
    for first in range(0, count, BATCH):
        server.sql("INSERT INTO %s (%s) VALUES %s" % (table, columns, ", ".join(rows(i) for i in range(first, min(first + BATCH, count)))))


def wait_for_compactions(server):
    """Begun by the rows that were loaded; they are not what is measured."""
    while any(int(server.stats()["rocksdb_running_" + work]) for work in ("flushes", "compactions")):
        time.sleep(0.1)


def room_of(message, rooms):
    return message // 2 % (BUSY if message % 2 else rooms)


class Load:
    def __init__(self, server, keys):
        self.server, self.keys, self.next_key = server, keys, 10**9

    def rate(self, token, sql, in_flight=1, requests=8000, seed=1):
        body = json.dumps({"sql": sql, "params": ["{i}"]}).replace('"{i}"', "{i}")
        return kload("http", "127.0.0.1:%d" % self.server.port, "/v1/api/sql", "-c", in_flight, "-n", requests, "-b", body, "-t", token,
                     "--random", 0, self.keys, "--seed", seed)["per_second"]

    def inserts(self, table, in_flight=16, requests=20000):
        body = json.dumps({"sql": "INSERT INTO %s (id, room, body) VALUES ($1, 'room', 'a message of ordinary length')" % table,
                           "params": ["{i}"]}).replace('"{i}"', "{i}")
        self.next_key += requests
        return kload("http", "127.0.0.1:%d" % self.server.port, "/v1/api/sql", "-c", in_flight, "-n", requests, "-b", body,
                     "-t", self.server.token, "--from", self.next_key)["per_second"]


def times_longer(measure, plain, other):
    """Median over the rounds of how much longer `other` takes, and its range."""
    ratios = []
    for r in range(ROUNDS):
        order = (plain, other) if r % 2 else (other, plain)
        rates = {id(case): measure(case, r) for case in order}
        ratios.append(rates[id(plain)] / rates[id(other)])
    return "%.2f times (%.2f to %.2f)" % (statistics.median(ratios), min(ratios), max(ratios))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--messages", type=int, default=1_000_000)
    parser.add_argument("--rooms", type=int, default=100_000)
    options = parser.parse_args()
    server = Server()
    try:
        server.login()
        root = server.token
        server.sql("""CREATE NAMESPACE chat; CREATE USER 'member' WITH PASSWORD '%s' ROLE user;
            CREATE TABLE chat.members (id BIGINT PRIMARY KEY, room TEXT, member TEXT, UNIQUE (member, room)) WITH (TYPE = 'SHARED');
            CREATE TABLE chat.messages (id BIGINT PRIMARY KEY, room TEXT, number BIGINT, body TEXT) WITH (TYPE = 'SHARED');
            CREATE INDEX by_room ON chat.messages (room); CREATE INDEX by_number ON chat.messages (number);
            CREATE TABLE chat.bare (id BIGINT PRIMARY KEY, room TEXT, body TEXT) WITH (TYPE = 'SHARED');
            CREATE TABLE chat.indexed (id BIGINT PRIMARY KEY, room TEXT, body TEXT) WITH (TYPE = 'SHARED');
            CREATE INDEX one ON chat.indexed (room); CREATE INDEX two ON chat.indexed (body)""" % PASSWORD)
        # One member is in every room of whom the reads ask, so that all reads find their row.
        fill(server, "chat.members", "id, room, member", lambda i: "(%d, 'room %d', 'member')" % (i, i), options.rooms)
        fill(server, "chat.messages", "id, room, number, body",
             lambda i: "(%d, 'room %d', %d, 'a message of ordinary length')" % (i, room_of(i, options.rooms), i), options.messages)
        server.sql("CREATE POLICY read ON chat.messages FOR SELECT TO user USING (%s)" % MEMBERSHIP)
        member = server.post("/v1/api/auth/login", {"user": "member", "password": PASSWORD})["access_token"]
        print("%s messages in %s rooms" % (thousands(options.messages), thousands(options.rooms)), flush=True)

        wait_for_compactions(server)
        load = Load(server, options.messages)
        by_key = "SELECT body FROM chat.messages WHERE id = $1"
        print("read by key under the policy: %s as long as without" % times_longer(
            lambda token, r: load.rate(token, by_key, seed=r), root, member), flush=True)
        print("look-up through an index: %s as long as by key" % times_longer(
            lambda sql, r: load.rate(root, sql, seed=r), by_key, "SELECT body FROM chat.messages WHERE number = $1"), flush=True)
        load.keys = BUSY
        page = "SELECT id, body FROM chat.messages WHERE room = 'room ' || $1 ORDER BY id DESC LIMIT 50"
        print("newest 50 messages of a room, under the policy: %.2f ms" % statistics.median(
            1000 / load.rate(member, page, requests=2000, seed=r) for r in range(ROUNDS)), flush=True)
        print("insert into a table with two indexes: %s as long as without" % times_longer(
            lambda table, _: load.inserts(table), "chat.bare", "chat.indexed"), flush=True)
    finally:
        server.stop()


if __name__ == "__main__":
    main()
