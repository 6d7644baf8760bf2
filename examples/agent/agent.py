#!/usr/bin/env python3
"""An agent that answers messages with a language model, word by word, in a conversation that is the user's own.

  agent.py --password PASSWORD_OF_ROOT

MODEL_URL is any server that speaks OpenAI's chat completions (http://127.0.0.1:11434/v1 for Ollama), MODEL the model's name, MODEL_KEY the
key if it wants one. The server needs  [auth] signup = "open"  in server.toml, or accounts that exist.

The page follows the conversation in the database. The answer arrives there while the model speaks: closing the page loses nothing.
"""
import json
import os
import sys
import time
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from backend import Refused, beside, connect, quote, serve  # noqa: E402

MODEL_URL = os.environ.get("MODEL_URL", "http://127.0.0.1:11434/v1")
MODEL = os.environ.get("MODEL", "llama3.2")
REMEMBERED = 20  # messages that the model sees again
PAUSE = 0.2  # seconds between two writes of a growing answer
TRIES = 60  # to write its end, a second apart

db = connect(__doc__)
db.sql("""
  CREATE NAMESPACE IF NOT EXISTS agent;
  CREATE TABLE IF NOT EXISTS agent.messages (id BIGINT PRIMARY KEY, role TEXT, content TEXT, done BOOLEAN) WITH (TYPE = 'USER')""")


def words(messages):
    """What the model says, piece by piece."""
    request = urllib.request.Request(
        MODEL_URL + "/chat/completions", json.dumps({"model": MODEL, "messages": messages, "stream": True}).encode(),
        {"Content-Type": "application/json", "Authorization": "Bearer " + os.environ.get("MODEL_KEY", "none")})
    with urllib.request.urlopen(request, timeout=120) as answer:
        for line in answer:
            if line.startswith(b"data: {"):
                for choice in json.loads(line[6:]).get("choices", []):
                    yield choice.get("delta", {}).get("content") or ""


def answer(user, row):
    def write(text, done):
        """False: the database is away, or refuses."""
        try:
            db.for_each([user], "UPDATE agent.messages SET content = %s, done = %s WHERE id = %d" % (quote(text), done, row))
            return True
        except (OSError, Refused) as error:
            print(error, flush=True)
            return False

    history = db.sql("EXECUTE AS USER $1 (SELECT role, content FROM agent.messages WHERE id < $2 ORDER BY id DESC LIMIT $3)", [user, row, REMEMBERED])
    text, written = "", time.monotonic()
    try:
        for word in words(history[::-1]):
            text += word
            if time.monotonic() - written > PAUSE:
                write(text, False)
                written = time.monotonic()
    except Exception as error:  # whatever the model does, the answer ends
        text += "\n(The model does not answer: %s)" % error
    for _ in range(TRIES):
        if write(text, True):
            break
        time.sleep(1)


def ask(user, text):
    question, row = db.new_id(), db.new_id()
    db.for_each([user], "INSERT INTO agent.messages (id, role, content, done) VALUES (%d, 'user', %s, true), (%d, 'assistant', '', false)"
                % (question, quote(text[:10000]), row))
    beside(lambda: answer(user, row))


serve(db, ask=ask)
