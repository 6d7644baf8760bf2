#!/usr/bin/python3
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


def for_members(statement):
    db.for_each([row["name"] for row in db.sql("SELECT name FROM list.members")], statement)


def write(members, row):
    db.for_each(members, "INSERT INTO list.items (id, text, done) VALUES (%s, %s, %s) ON CONFLICT (id) DO NOTHING" % (row["id"], quote(row["text"]), row["done"]))


def join(user):
    if db.sql("SELECT name FROM list.members WHERE name = $1", [user]):
        return
    for row in db.sql("SELECT id, text, done FROM list.everything"):
        write([user], row)
    db.sql("INSERT INTO list.members (name) VALUES ($1)", [user])


def add(user, text):
    row = db.sql("INSERT INTO list.everything (text) VALUES ($1) RETURNING id, text, done", [text[:200]])[0]
    write([member["name"] for member in db.sql("SELECT name FROM list.members")], row)


def toggle(user, id):
    db.sql("UPDATE list.everything SET done = NOT done WHERE id = $1", [id])
    for_members("UPDATE list.items SET done = NOT done WHERE id = %d" % int(id))


serve(db, join=join, add=add, toggle=toggle)
