#!/usr/bin/env python3
"""A to-do list that several people have in common.

The server needs  [auth] signup = "open"  in server.toml. Then  list.py --password PASSWORD_OF_ROOT  and the page that it names, in two
windows. Everybody who opens it has the whole list as rows of their own; the back end changes all copies at once.
"""
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from backend import connect, quote, serve  # noqa: E402

db = connect(__doc__)
db.sql("""
  CREATE NAMESPACE IF NOT EXISTS list;
  CREATE TABLE IF NOT EXISTS list.members (name TEXT PRIMARY KEY) WITH (TYPE = 'SHARED');
  CREATE TABLE IF NOT EXISTS list.everything (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), text TEXT, done BOOLEAN DEFAULT FALSE) WITH (TYPE = 'SHARED');
  CREATE TABLE IF NOT EXISTS list.items (id BIGINT PRIMARY KEY, text TEXT, done BOOLEAN) WITH (TYPE = 'USER')""")


def change(statement):
    """Runs a statement, with {table} in it, on the whole list and on every copy."""
    members = [row["name"] for row in db.sql("SELECT name FROM list.members")]
    db.for_each(members, statement.replace("{table}", "list.items", 1), first=statement.replace("{table}", "list.everything", 1))


def join(user):
    if db.sql("SELECT name FROM list.members WHERE name = $1", [user]):
        return
    for row in db.sql("SELECT id, text, done FROM list.everything"):
        db.for_each([user], "INSERT INTO list.items (id, text, done) VALUES (%s, %s, %s) ON CONFLICT (id) DO UPDATE SET done = EXCLUDED.done"
                    % (row["id"], quote(row["text"]), row["done"]))
    db.sql("INSERT INTO list.members (name) VALUES ($1)", [user])


def add(user, text):
    change("INSERT INTO {table} (id, text, done) VALUES (%d, %s, false)" % (db.new_id(), quote(text[:200])))


def toggle(user, id):
    change("UPDATE {table} SET done = NOT done WHERE id = %d" % int(id))


serve(db, join=join, add=add, toggle=toggle)
