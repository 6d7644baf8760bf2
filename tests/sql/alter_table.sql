# Columns change while their rows stay as they are.

statement ok
CREATE TABLE t (id BIGINT PRIMARY KEY, v TEXT, n INT) WITH (TYPE = 'SHARED')

statement count 2
INSERT INTO t VALUES (1, 'a', 10), (2, 'b', NULL)

statement ok
ALTER TABLE t ADD COLUMN mood TEXT DEFAULT 'calm'

statement ok
ALTER TABLE t ADD late INT

# Rows that were there read the default of that moment, whatever it is later.
statement ok
ALTER TABLE t ALTER COLUMN mood SET DEFAULT 'wild'

statement count 1
INSERT INTO t (id, v) VALUES (3, 'c')

query
SELECT id, v, n, mood, late FROM t ORDER BY id
----
1|a|10|calm|NULL
2|b|NULL|calm|NULL
3|c|NULL|wild|NULL

# The other engine reads the same.
query
SELECT mood, COUNT(*) FROM t GROUP BY mood ORDER BY mood
----
calm|2
wild|1

query
SELECT id FROM t WHERE mood = 'calm' AND late IS NULL ORDER BY id
----
1
2

statement count 1
UPDATE t SET late = 5 WHERE id = 1

query
SELECT id, mood, late FROM t WHERE id = 1
----
1|calm|5

statement error Column 'mood' already exists
ALTER TABLE t ADD COLUMN mood TEXT

statement ok
ALTER TABLE t ADD COLUMN IF NOT EXISTS mood TEXT

statement error NOT NULL needs a DEFAULT
ALTER TABLE t ADD COLUMN must INT NOT NULL

statement error empty table only
ALTER TABLE t ADD COLUMN own BIGINT DEFAULT SNOWFLAKE_ID()

statement error A table is no value
SELECT to_jsonb(t) FROM t

statement error A table is no value
SELECT json_agg(u) FROM (SELECT 1 AS a) u

statement error reserved system column name
ALTER TABLE t ADD COLUMN _seq INT

# What was dropped does not come back with its name.
statement ok
ALTER TABLE t DROP COLUMN v

statement ok
ALTER TABLE t ADD COLUMN v TEXT

query
SELECT id, v FROM t WHERE id = 1
----
1|NULL

statement error Cannot drop column 'id'
ALTER TABLE t DROP COLUMN id

statement error Column 'none' does not exist
ALTER TABLE t DROP COLUMN none

statement ok
ALTER TABLE t DROP COLUMN IF EXISTS none

statement error system column
ALTER TABLE t DROP COLUMN _seq

# Names.
statement ok
ALTER TABLE t RENAME COLUMN n TO amount

query
SELECT id, amount FROM t WHERE amount = 10
----
1|10

statement error Column 'mood' already exists
ALTER TABLE t RENAME COLUMN amount TO mood

statement ok
ALTER TABLE t RENAME COLUMN id TO key

query
SELECT mood FROM t WHERE key = 2
----
calm

# Types widen.
statement ok
ALTER TABLE t MODIFY COLUMN amount BIGINT

statement count 1
UPDATE t SET amount = 5000000000 WHERE key = 2

query
SELECT key, amount FROM t ORDER BY amount DESC NULLS LAST
----
2|5000000000
1|10
3|NULL

statement error might be lost
ALTER TABLE t MODIFY COLUMN amount INT

statement ok
ALTER TABLE t ALTER COLUMN amount TYPE TEXT

query
SELECT amount || '!' FROM t WHERE key = 1
----
10!

statement error only integers can be widened
ALTER TABLE t ALTER COLUMN key TYPE TEXT

# NULL.
statement error column 'amount' has rows that are NULL
ALTER TABLE t ALTER COLUMN amount SET NOT NULL

statement count 1
UPDATE t SET amount = '0' WHERE key = 3

statement ok
ALTER TABLE t ALTER COLUMN amount SET NOT NULL

statement error NOT NULL constraint violation
INSERT INTO t (key) VALUES (4)

statement ok
ALTER TABLE t ALTER COLUMN amount DROP NOT NULL

statement count 1
INSERT INTO t (key) VALUES (4)

statement error PRIMARY KEY and cannot be nullable
ALTER TABLE t ALTER COLUMN key DROP NOT NULL

# The table's own name.
statement ok
ALTER TABLE t RENAME TO u

statement error Table not found
SELECT * FROM t

query
SELECT COUNT(*) FROM u
----
4

statement ok
CREATE TABLE t (id BIGINT PRIMARY KEY) WITH (TYPE = 'SHARED')

statement error already exists
ALTER TABLE t RENAME TO u

query
SELECT COUNT(*) FROM t
----
0

# Old rows read as if they had been written anew after each change.
statement ok
CREATE TABLE steps (id BIGINT PRIMARY KEY, n INT) WITH (TYPE = 'SHARED')

statement count 1
INSERT INTO steps VALUES (1, 5)

statement ok
ALTER TABLE steps ALTER n TYPE DECIMAL(12, 2)

statement count 1
INSERT INTO steps VALUES (2, 5)

statement ok
ALTER TABLE steps ADD COLUMN added INT DEFAULT 7

statement ok
ALTER TABLE steps ALTER added TYPE DECIMAL(12, 1)

statement ok
ALTER TABLE steps ALTER added TYPE TEXT

statement ok
ALTER TABLE steps ALTER n TYPE TEXT

query
SELECT id, n, added FROM steps ORDER BY id
----
1|5.00|7.0
2|5.00|7.0

# The references that such a default gave the rows would keep no file.
user root

statement ok
CREATE TABLE avatars (id INT PRIMARY KEY)

statement count 1
INSERT INTO avatars VALUES (1)

statement error
ALTER TABLE avatars ADD COLUMN f FILE DEFAULT '{}'

statement ok
ALTER TABLE avatars ADD COLUMN f FILE

# A CHECK may judge the rows differently under another kind of type.
user root

statement ok
CREATE TABLE halves (id INT PRIMARY KEY, a INT CHECK (a / 2 = 1), b INT)

statement error constraint 'halves_a_check' reads it
ALTER TABLE halves ALTER a TYPE DECIMAL(20, 2)

statement ok
ALTER TABLE halves ALTER a TYPE BIGINT, ALTER b TYPE DECIMAL(20, 2)

statement ok
CREATE TOPIC {ns}.of_halves

statement ok
ALTER TOPIC {ns}.of_halves ADD SOURCE {ns}.halves ON UPDATE WHERE b > '5'

statement error the source of topic
ALTER TABLE halves ALTER b TYPE TEXT

statement ok
CREATE DOMAIN large AS INT CHECK (VALUE > '5')

statement ok
CREATE TABLE levels (id INT PRIMARY KEY, level INT, size large, at TIMESTAMP CHECK (at > '2000-01-01'), x FLOAT CHECK (x > 0))

statement ok
CREATE POLICY low ON levels FOR SELECT USING (level < '5')

statement error policy 'low' reads it
ALTER TABLE levels ALTER level TYPE TEXT

# The check of a domain goes with the column's type.
statement ok
ALTER TABLE levels ALTER size TYPE TEXT

statement ok
ALTER TABLE levels ALTER at TYPE TIMESTAMPTZ

# A sum of FLOATs is rounded otherwise than one of DOUBLEs.
statement error reads it
ALTER TABLE levels ALTER x TYPE DOUBLE

user root

statement ok
CREATE TABLE described (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')

statement ok
COMMENT ON TABLE described IS 'what it is for'

query
SELECT t.comment, s.table_comment FROM system.tables t JOIN system.schemas s USING (namespace_id, table_name) WHERE namespace_id = '{ns}' AND table_name = 'described' AND s.is_latest
----
what it is for|what it is for

user root

statement ok
CREATE TABLE signed (id INT PRIMARY KEY, who TEXT CHECK (who = CURRENT_USER), day DATE, at TIMESTAMP, n INT); INSERT INTO signed (id, who) VALUES (1, 'root')

# A check that asks who writes says nothing about stored rows.
statement ok
ALTER TABLE signed ADD CHECK (id > 0)

statement error CHECK constraint violation
INSERT INTO signed (id, who) VALUES (2, 'other')

statement ok
ALTER TABLE signed ALTER COLUMN day SET DEFAULT CURRENT_DATE

statement error needs a column of type DATE
ALTER TABLE signed ALTER COLUMN at SET DEFAULT CURRENT_DATE

statement error needs a column of type BIGINT
ALTER TABLE signed ALTER COLUMN n SET DEFAULT SNOWFLAKE_ID()

statement error Invalid USE_USER_STORAGE
CREATE TABLE elsewhere (id INT PRIMARY KEY) WITH (TYPE = 'USER', USE_USER_STORAGE = 'yes')

# Under another type CURRENT_DATE would become NOW().
user root

statement ok
CREATE TABLE days (id INT PRIMARY KEY, d DATE DEFAULT CURRENT_DATE)

statement error DROP DEFAULT first
ALTER TABLE days ALTER d TYPE TEXT

statement ok
ALTER TABLE days ALTER d DROP DEFAULT, ALTER d TYPE TEXT

# A later step may replace the default, but only that of the same column counts.
statement ok
CREATE TABLE dated (id INT PRIMARY KEY, a DATE DEFAULT CURRENT_DATE, b DATE DEFAULT CURRENT_DATE)

statement error DROP DEFAULT first
ALTER TABLE dated ALTER a TYPE TEXT, ALTER b DROP DEFAULT

statement ok
ALTER TABLE dated ALTER a TYPE TEXT, ALTER b TYPE TEXT, ALTER a SET DEFAULT 'x', ALTER b DROP DEFAULT

statement ok
INSERT INTO dated (id) VALUES (1)

query
SELECT a FROM dated WHERE b IS NULL
----
x

# A CHECK is tested again under the column's new type.
statement ok
CREATE TABLE zoned (id INT PRIMARY KEY, at TIMESTAMP CHECK (at AT TIME ZONE 'Europe/Berlin' < '2020-01-01 12:00'), n INT CHECK (n > 0))

statement ok
INSERT INTO zoned VALUES (1, '2020-01-01 12:00', 1)

statement error zoned_at_check
ALTER TABLE zoned ALTER at TYPE TIMESTAMPTZ

statement ok
ALTER TABLE zoned ALTER n TYPE BIGINT

statement ok
CREATE INDEX ON zoned (n); CREATE INDEX doubled ON zoned ((n * 2))

statement error an expression of index 'doubled'
ALTER TABLE zoned RENAME n TO m

# A cast to CHAR(n) cuts, which neither a default nor USING does.
statement error cannot cut a text
CREATE TABLE cut (s TEXT DEFAULT 'abc'::char(2))

statement ok
CREATE TABLE cut (s TEXT DEFAULT 'ab'::char(2))

statement error USING cannot cut
ALTER TABLE cut ALTER COLUMN s TYPE char(1) USING s::char(1)
