# Rooms: members read what is written in a room and write there under their own names.

statement ok
CREATE TABLE members (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), room TEXT, member TEXT, UNIQUE (member, room)) WITH (TYPE = 'SHARED')

statement ok
CREATE TABLE messages (id INT PRIMARY KEY, room TEXT NOT NULL, author TEXT DEFAULT CURRENT_USER(), body TEXT) WITH (TYPE = 'SHARED')

statement count 3
INSERT INTO members (room, member) VALUES ('red', 'policies_alice'), ('red', 'policies_bob'), ('blue', 'policies_bob')

statement count 4
INSERT INTO messages VALUES (1, 'red', 'policies_alice', 'hi'), (2, 'blue', 'policies_bob', 'secret'), (3, 'red', 'policies_bob', 'yo'), (4, 'green', 'x', 'nobody')

# Without a policy a SHARED table stays closed to ordinary users.
user alice

statement error PERMISSION_DENIED
SELECT * FROM messages

statement error PERMISSION_DENIED
CREATE POLICY mine ON messages FOR SELECT TO user USING (true)

user root

statement ok
CREATE POLICY read ON messages FOR SELECT TO user USING (room IN (SELECT room FROM members WHERE member = CURRENT_USER()))

statement ok
CREATE POLICY write ON messages FOR INSERT TO user WITH CHECK (author = CURRENT_USER() AND EXISTS (SELECT 1 FROM members m WHERE m.room = messages.room AND m.member = CURRENT_USER()))

statement ok
CREATE POLICY edit ON messages FOR UPDATE TO user USING (author = CURRENT_USER())

statement ok
CREATE POLICY remove ON messages FOR DELETE TO user USING (author = CURRENT_USER())

statement error already exists
CREATE POLICY read ON messages FOR SELECT TO user USING (true)

user alice

query
SELECT id FROM messages ORDER BY id
----
1
3

query
SELECT body FROM messages WHERE id = 2
----

query
SELECT body FROM messages WHERE id = 3
----
yo

query
SELECT COUNT(*), MAX(id) FROM messages
----
2|3

query
SELECT a.id, b.id FROM messages a JOIN messages b ON a.room = b.room WHERE a.id < b.id
----
1|3

query
SELECT room, COUNT(*) FROM messages GROUP BY room
----
red|2

query
SELECT 1 WHERE EXISTS (SELECT 1 FROM messages WHERE body = 'secret')
----

# The table that a policy looks into stays closed.
statement error PERMISSION_DENIED
SELECT * FROM members

statement count 1
INSERT INTO messages (id, room, body) VALUES (10, 'red', 'mine')

statement error policy
INSERT INTO messages (id, room, body) VALUES (11, 'blue', 'mine')

statement error policy
INSERT INTO messages (id, room, author, body) VALUES (11, 'red', 'policies_bob', 'as another')

# Rows that a policy hides are not there for UPDATE and DELETE.
statement count 2
UPDATE messages SET body = body || '!' WHERE id > 0

statement count 0
DELETE FROM messages WHERE id = 3

statement count 0
UPDATE messages SET body = 'x' WHERE id = 2

# A row cannot be moved to where its author may not write.
statement error policy
UPDATE messages SET author = 'policies_bob' WHERE id = 1

statement count 1
INSERT INTO messages (id, room, body) VALUES (10, 'red', 'again') ON CONFLICT (id) DO UPDATE SET body = EXCLUDED.body

statement error policy
INSERT INTO messages (id, room, body) VALUES (3, 'red', 'again') ON CONFLICT (id) DO UPDATE SET body = EXCLUDED.body

query sorted
UPDATE messages SET body = 'new' WHERE room = 'red' RETURNING id, body
----
1|new
10|new

user bob

query
SELECT id, body FROM messages ORDER BY id
----
1|new
2|secret
3|yo
10|new

# Membership ends, and the room is closed at once.
user root

statement count 1
DELETE FROM members WHERE room = 'red' AND member = 'policies_alice'

user alice

query
SELECT id FROM messages
----

statement error policy
INSERT INTO messages (id, room, body) VALUES (12, 'red', 'late')

# Several policies for one command are alternatives; what is not for a command does not count for it.
user root

statement ok
CREATE POLICY own ON messages FOR SELECT TO user USING (author = CURRENT_USER())

user alice

query
SELECT id FROM messages ORDER BY id
----
1
10

user root

statement ok
ALTER POLICY own ON messages USING (author = CURRENT_USER() AND id < 5)

user alice

query
SELECT id FROM messages ORDER BY id
----
1

user root

statement ok
DROP POLICY own ON messages

statement ok
DROP POLICY IF EXISTS own ON messages

statement error policy 'own'
DROP POLICY own ON messages

user alice

query
SELECT id FROM messages
----

# Whoever runs the server sees all rows.
user dba

query
SELECT COUNT(*) FROM messages
----
5

# What a policy reads cannot go away under it, and a policy cannot read the table that it guards.
user root

statement error policy
ALTER TABLE messages DROP COLUMN author

statement error cannot look into the table itself
CREATE POLICY again ON messages USING (EXISTS (SELECT 1 FROM messages))

statement error nocol
CREATE POLICY again ON messages USING (nocol = 1)

statement error expressions over the row alone
CREATE POLICY again ON messages USING (SUM(id) > 1)

# Names in a look-up keep their meaning. Without members.room, `room` would be that of the message, and equal to itself.
statement error name a column 'room'
ALTER TABLE members RENAME COLUMN room TO place

statement error name a column 'room'
ALTER TABLE members DROP COLUMN room CASCADE

statement ok
CREATE TABLE guests (id INT PRIMARY KEY, place TEXT, floor INT, note TEXT) WITH (TYPE = 'SHARED')

statement ok
CREATE POLICY visit ON messages FOR SELECT USING (EXISTS (SELECT 1 FROM guests WHERE place = room AND floor = messages.id AND messages.body <> ''))

statement error name a column 'room'
ALTER TABLE guests ADD COLUMN room TEXT

statement error name a column 'room'
ALTER TABLE guests ADD COLUMN age INT, RENAME COLUMN note TO room

statement error name a column 'floor'
ALTER TABLE guests ALTER COLUMN floor TYPE TEXT

statement ok
ALTER TABLE guests ALTER COLUMN floor TYPE BIGINT, ADD COLUMN body TEXT, DROP COLUMN note

statement ok
DROP TABLE messages, guests, messages

# A condition is a boolean, wherever it stands.
user root

statement ok
CREATE TABLE levels (id INT PRIMARY KEY, level INT) WITH (TYPE = 'SHARED')

statement ok
CREATE TABLE guarded (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')

statement error needs a boolean expression, not INT
CREATE POLICY p ON guarded USING (EXISTS (SELECT 1 FROM levels WHERE level))

statement error without aggregates
CREATE POLICY p ON guarded USING (EXISTS (SELECT count(*) + 1 FROM levels WHERE level = 1))

statement error without aggregates
CREATE POLICY p ON guarded USING (EXISTS (SELECT CASE WHEN true THEN 1 ELSE count(*) END FROM levels WHERE level = 1))

statement error without aggregates
CREATE POLICY p ON guarded USING (EXISTS (SELECT CASE max(level) WHEN 1 THEN 1 END FROM levels WHERE level = 1))

statement error without functions that return rows
CREATE POLICY p ON guarded USING (EXISTS (SELECT 1 + generate_series(1, 0) FROM levels))

statement error needs a boolean expression, not INT
INSERT INTO levels VALUES (1, 1) ON CONFLICT (id) DO UPDATE SET level = 2 WHERE levels.level

# A value of the row is compared as its column is, and not rounded to a key.
user root

statement ok
CREATE TABLE grades (id DECIMAL(10, 0) PRIMARY KEY) WITH (TYPE = 'SHARED'); INSERT INTO grades VALUES (15), (2)

statement ok
CREATE TABLE marks (id INT PRIMARY KEY, x DOUBLE, s TEXT) WITH (TYPE = 'SHARED');
INSERT INTO marks VALUES (1, 1.5, '1.5'), (2, 15, '0'), (3, 0, '2'), (4, 2.00000000001, '0')

statement ok
CREATE POLICY graded ON marks USING (x IN (SELECT id FROM grades) OR s IN (SELECT id FROM grades) OR EXISTS (SELECT 1 FROM grades g WHERE g.id = marks.x))

user alice

query
SELECT id FROM marks ORDER BY id
----
2
3

# A ranked search looks at the same visible rows, whatever hidden rows lie between them.
user root

statement ok
CREATE TABLE found (id INT PRIMARY KEY, who TEXT DEFAULT CURRENT_USER, body TEXT, e EMBEDDING(2)) WITH (TYPE = 'SHARED');
CREATE POLICY own ON found USING (who = CURRENT_USER);
CREATE INDEX found_words ON found USING GIN (to_tsvector('simple', body));
ALTER TABLE found CREATE VECTOR INDEX e USING L2;
INSERT INTO found (id, body, e) VALUES (500, 'secret', '[3, 0]')

user alice

statement ok
INSERT INTO found (id, body, e) VALUES (101, 'mine', '[0, 0]'), (102, 'mine', '[10, 0]'), (103, 'mine', '[1000, 0]'), (104, 'mine', '[2000, 0]'), (105, 'mine', '[3000, 0]')

query
SELECT id FROM found WHERE to_tsvector('simple', body) @@ to_tsquery('simple', 'mine | secret') AND 1 / (id - 101) >= 0 AND id + 0 = 102 ORDER BY id DESC LIMIT 1
----
102

query
SELECT id FROM found WHERE to_tsvector('simple', body) @@ to_tsquery('simple', 'mine | other') AND 1 / (id - 101) >= 0 AND id + 0 = 102 ORDER BY id DESC LIMIT 1
----
102

query
SELECT id FROM found WHERE 1 / (103 - id) = 1 ORDER BY l2_distance(e, '[0, 0]') LIMIT 1
----
102

# A look-up sees all rows of its table, but the role in it is still the caller's.
user root

statement ok
CREATE TABLE papers (id INT PRIMARY KEY) WITH (TYPE = 'SHARED');
CREATE TABLE readers (id INT PRIMARY KEY, paper INT, role_name TEXT) WITH (TYPE = 'SHARED');
CREATE POLICY nobody ON readers USING (false);
CREATE POLICY by_role ON papers USING (EXISTS (SELECT 1 FROM readers r WHERE r.paper = papers.id AND r.role_name = CURRENT_ROLE));
INSERT INTO papers VALUES (1), (2); INSERT INTO readers VALUES (1, 1, 'user'), (2, 2, 'system')

user alice

query
SELECT id FROM papers
----
1

statement ok
INSERT INTO papers VALUES (1) ON CONFLICT DO NOTHING

statement count 0
DELETE FROM papers WHERE id = 2

# An account may write what it cannot read, unless the statement reads the row.
user root

statement ok
CREATE TABLE inbox (id INT PRIMARY KEY, recipient TEXT) WITH (TYPE = 'SHARED');
CREATE POLICY own ON inbox FOR SELECT USING (recipient = CURRENT_USER());
CREATE POLICY send ON inbox FOR INSERT WITH CHECK (true)

user alice

statement count 1
INSERT INTO inbox VALUES (1, 'policies_bob') ON CONFLICT DO NOTHING

statement count 0
INSERT INTO inbox VALUES (1, 'policies_bob') ON CONFLICT DO NOTHING

statement error PERMISSION_DENIED
INSERT INTO inbox VALUES (2, 'policies_bob') ON CONFLICT (id) DO NOTHING

statement error PERMISSION_DENIED
INSERT INTO inbox VALUES (2, 'policies_bob') ON CONFLICT DO NOTHING RETURNING id
