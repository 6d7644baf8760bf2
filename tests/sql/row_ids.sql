# Tables without a PRIMARY KEY, with one of several columns, and ADD PRIMARY KEY.

statement ok
CREATE TABLE log (at TIMESTAMP, body TEXT) WITH (TYPE = 'SHARED')

statement count 3
INSERT INTO log VALUES ('2024-01-01 10:00:00', 'a'), ('2024-01-01 10:00:00', 'a'), (NULL, 'b')

query
SELECT body, at FROM log
----
a|1704103200000000
a|1704103200000000
b|NULL

query
SELECT COUNT(*), COUNT(DISTINCT _row_id), MIN(_row_id) > 0 FROM log
----
3|3|true

statement count 1
INSERT INTO log DEFAULT VALUES

statement count 2
UPDATE log SET body = 'c' WHERE body = 'a'

statement count 1
DELETE FROM log WHERE _row_id = (SELECT MIN(_row_id) FROM log)

query
SELECT body FROM log ORDER BY _row_id
----
c
b
NULL

statement error does not exist
INSERT INTO log (_row_id) VALUES (5)

statement error system column
UPDATE log SET _row_id = 5 WHERE body = 'b'

statement error Column '_row_id' does not exist
CREATE INDEX ON log (_row_id)

statement count 3
INSERT INTO log SELECT * FROM log

query
SELECT body, COUNT(*) FROM log GROUP BY body ORDER BY body
----
b|2
c|2
NULL|2

statement ok
CREATE TABLE members (room TEXT, who TEXT, since INT, PRIMARY KEY (room, who)) WITH (TYPE = 'SHARED')

statement count 3
INSERT INTO members VALUES ('den', 'ann', 1), ('den', 'bob', 2), ('lab', 'ann', 3)

statement error already exists
INSERT INTO members VALUES ('den', 'ann', 9)

statement error NOT NULL
INSERT INTO members (room) VALUES ('den')

statement count 2
INSERT INTO members VALUES ('den', 'ann', 10), ('lab', 'bob', 4) ON CONFLICT (room, who) DO UPDATE SET since = EXCLUDED.since

statement count 0
INSERT INTO members VALUES ('den', 'ann', 11) ON CONFLICT DO NOTHING

query
SELECT room, who, since FROM members ORDER BY room, who
----
den|ann|10
den|bob|2
lab|ann|3
lab|bob|4

query
SELECT since FROM members WHERE room = 'lab' AND who = 'ann'
----
3

statement ok
CREATE TABLE e (a INT, b INT, p INT UNIQUE, PRIMARY KEY (a, b)) WITH (TYPE = 'SHARED')

statement count 1
INSERT INTO e VALUES (1, 1, 2)

# What was not written is in nobody's way.
statement count 1
INSERT INTO e VALUES (5, 5, 2), (5, 5, 4), (5, 5, 6) ON CONFLICT DO NOTHING

query
SELECT a, b, p FROM e ORDER BY a
----
1|1|2
5|5|4

statement count 1
UPDATE members SET room = 'attic' WHERE room = 'lab' AND who = 'bob'

statement error already exists
UPDATE members SET who = 'ann' WHERE room = 'den'

statement error in the PRIMARY KEY
ALTER TABLE members DROP COLUMN who

statement error is a PRIMARY KEY
ALTER TABLE members ALTER COLUMN who DROP NOT NULL

statement error is the PRIMARY KEY
DROP INDEX members_pkey

query
SELECT column_name, primary_key, primary_key_pos FROM system.columns WHERE namespace_id = '{ns}' AND table_name = 'members' AND primary_key ORDER BY ordinal
----
room|true|1
who|true|2

statement ok
ALTER TABLE members DROP CONSTRAINT members_pkey

statement count 1
INSERT INTO members VALUES ('den', 'ann', 12)

statement error already exists
ALTER TABLE members ADD PRIMARY KEY (room, who)

statement count 1
DELETE FROM members WHERE since = 12

statement ok
ALTER TABLE members ADD PRIMARY KEY (room, who)

statement error has a PRIMARY KEY already
ALTER TABLE members ADD PRIMARY KEY (since)

statement error rows that are NULL
ALTER TABLE log ADD CONSTRAINT log_key PRIMARY KEY (body)

statement error Multiple PRIMARY KEY
CREATE TABLE two (a INT PRIMARY KEY, b INT, PRIMARY KEY (a, b))

statement error not found in column list
CREATE TABLE two (a INT, PRIMARY KEY (a, b))

statement error PRIMARY KEY of several columns
CREATE TABLE two (a INT, b INT, PRIMARY KEY (a, b)) WITH (TYPE = 'STREAM', TTL_SECONDS = 60)
