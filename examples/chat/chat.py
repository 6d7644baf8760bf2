#!/usr/bin/env python3
"""A chat with rooms: members of a room read what is written in it, and write there. Nobody else does.

The server needs  [auth] signup = "open"  in server.toml. Then  chat.py --password PASSWORD_OF_ROOT  and the page that it names, in two
windows. This program makes two tables and says who may do what; the pages talk to the database alone.
"""
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from backend import connect, serve  # noqa: E402

db = connect(__doc__)
db.sql("""
  CREATE NAMESPACE IF NOT EXISTS open_chat;
  CREATE TABLE IF NOT EXISTS open_chat.members (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), room TEXT NOT NULL CHECK (length(room) <= 80),
    member TEXT DEFAULT CURRENT_USER(), UNIQUE (member, room)) WITH (TYPE = 'SHARED');
  CREATE TABLE IF NOT EXISTS open_chat.messages (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), room TEXT NOT NULL, author TEXT DEFAULT CURRENT_USER(),
    body TEXT NOT NULL CHECK (length(body) <= 2000)) WITH (TYPE = 'SHARED');
  CREATE INDEX IF NOT EXISTS by_room ON open_chat.messages (room)""")

# Everybody may join a room, and leave it; a policy with a list of invitations in its place makes rooms private.
MEMBER = "member = CURRENT_USER()"
IN_ROOM = "room IN (SELECT room FROM open_chat.members WHERE member = CURRENT_USER())"
for name, table, allowed in (
        ("own", "members", "FOR ALL TO user USING (%s)" % MEMBER),
        ("read", "messages", "FOR SELECT TO user USING (%s)" % IN_ROOM),
        ("write", "messages", "FOR INSERT TO user WITH CHECK (author = CURRENT_USER() AND %s)" % IN_ROOM)):
    db.sql("DROP POLICY IF EXISTS %s ON open_chat.%s" % (name, table))
    db.sql("CREATE POLICY %s ON open_chat.%s %s" % (name, table, allowed))

serve(db)
