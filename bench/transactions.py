#!/usr/bin/env python3
"""What a transaction of two writes costs, sent as one request, against one statement that writes the same two rows.

  bench/transactions.py [--rounds N]

For one and for 16 requests in flight: the median of the ratios of one round each, above 1 is dearer, and their range.
"""
import argparse
import json
import statistics

from harness import Server, kload

ROW = "INSERT INTO bench.messages (body) VALUES ('%s {i}')"
REQUESTS = {"transaction": "BEGIN; %s; %s; COMMIT" % (ROW % "one", ROW % "two"), "statement": ROW % "one" + ", ('two {i}')"}
IN_FLIGHT = {1: 3000, 16: 20_000}  # requests of one measurement


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=9)
    options = parser.parse_args()
    server = Server()
    try:
        server.login()
        server.sql("CREATE NAMESPACE bench; CREATE TABLE bench.messages (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), body TEXT) "
                   "WITH (TYPE = 'SHARED')")

        def rate(kind, in_flight, requests):
            return kload("http", "127.0.0.1:%d" % server.port, "/v1/api/sql", "-c", in_flight, "-n", requests, "-t", server.token,
                         "-b", json.dumps({"sql": REQUESTS[kind]}))["per_second"]

        for in_flight, requests in IN_FLIGHT.items():
            ratios = []
            for r in range(options.rounds):
                order = sorted(REQUESTS, reverse=r % 2 == 1)
                rates = {kind: rate(kind, in_flight, requests) for kind in order}
                ratios.append(rates["statement"] / rates["transaction"])
            print("%d in flight: %.2f times the statement (%.2f to %.2f)" % (in_flight, statistics.median(ratios), min(ratios), max(ratios)),
                  flush=True)
    finally:
        server.stop()


if __name__ == "__main__":
    main()
