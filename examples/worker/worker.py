#!/usr/bin/env python3
"""An agent that answers every question exactly once, however often it or the server is killed, and however many copies of it run.

  worker.py --password PASSWORD_OF_ROOT

Any user asks with   INSERT INTO helpdesk.questions (text) VALUES ('...')   and reads helpdesk.answers. Each question becomes a message
of a topic. The answer and the acknowledgement of its message are one transaction, so both happen or neither does.
"""
import base64
import http.client
import json
import os
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from backend import Refused, connect  # noqa: E402

TOPIC, GROUP = "helpdesk.asked", "answerers"
# A question goes to another copy when its answer takes longer than this.
PATIENCE_SECONDS = int(os.environ.get("PATIENCE_SECONDS", "30"))


def think(question):
    """The place for a language model. It may be asked twice; only one answer is kept."""
    return "You asked in %d words." % len(question.split())


def prepare(db):
    db.sql("""
      CREATE NAMESPACE IF NOT EXISTS helpdesk;
      CREATE TABLE IF NOT EXISTS helpdesk.questions (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), text TEXT NOT NULL) WITH (TYPE = 'USER');
      CREATE TABLE IF NOT EXISTS helpdesk.answers (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), question BIGINT, text TEXT) WITH (TYPE = 'USER');
      CREATE TOPIC IF NOT EXISTS helpdesk.failed;
      CREATE TOPIC IF NOT EXISTS helpdesk.asked PARTITIONS 4 WITH (max_deliveries = 10, dead_letter_topic = 'helpdesk.failed')""")
    try:
        db.sql("ALTER TOPIC helpdesk.asked ADD SOURCE helpdesk.questions ON INSERT")
    except Refused as refusal:
        if "already exists" not in str(refusal):
            raise


def answer(db, message):
    question = json.loads(base64.b64decode(message["payload"]))
    # A statement with parameters is a request of its own, so the transaction takes two.
    begun = db.call("/v1/api/sql", {
        "sql": "EXECUTE AS USER $1 (INSERT INTO helpdesk.answers (question, text) VALUES ($2, $3))",
        "params": [message["user"], int(question["id"]), think(question["text"])], "transaction": "begin"})
    db.call("/v1/api/sql", {"sql": "ACK %s GROUP %s PARTITION %d UPTO OFFSET %d; COMMIT" % (TOPIC, GROUP, message["partition_id"], message["offset"]),
                            "transaction": begun["transaction"]})


def main():
    db = connect(__doc__)
    prepare(db)
    print("waiting for questions", flush=True)
    while True:
        begun = time.monotonic()
        try:
            batch = db.call("/v1/api/topics/consume", {
                "topic_id": TOPIC, "group_id": GROUP, "start": "Earliest", "partition_id": "any", "ordered": True, "limit": 1,
                "timeout_seconds": 20, "visibility_timeout_seconds": PATIENCE_SECONDS})
            for message in batch["messages"]:
                answer(db, message)
            if batch["messages"]:
                continue
        except (Refused, OSError, http.client.HTTPException) as error:
            # The server is away, or another copy has answered first. What is not acknowledged comes again.
            print(error, file=sys.stderr, flush=True)
        time.sleep(max(0, begun + 0.5 - time.monotonic()))


if __name__ == "__main__":
    main()
