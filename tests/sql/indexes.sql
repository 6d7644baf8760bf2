# CREATE INDEX, UNIQUE, and what they do to writes and reads.

statement ok
CREATE TABLE t (id BIGINT PRIMARY KEY, room TEXT, n INT, mail TEXT UNIQUE, at TIMESTAMP, price DECIMAL(8, 2), x DOUBLE) WITH (TYPE = 'SHARED')

statement count 6
INSERT INTO t VALUES (1, 'a', 5, 'm1', '2024-01-01 10:00:00', 1.50, 1.5), (2, 'a', 3, 'm2', '2024-01-02 10:00:00', 2.50, -2), (3, 'b', NULL, NULL, NULL, NULL, NULL), (4, 'b', 3, NULL, '2024-01-01 10:00:00', 1.50, 0), (5, NULL, 1, 'm5', '2023-01-01 00:00:00', 9.99, 1e10), (6, 'a', NULL, 'm6', NULL, 0, 'NaN')

statement message created successfully
CREATE INDEX by_room ON t (room, n)

statement message created successfully
CREATE INDEX ON t (at)

statement message t_price_idx created successfully
CREATE INDEX ON t (price DESC)

statement ok
CREATE INDEX by_x ON t USING btree (x)

statement error already exists
CREATE INDEX by_room ON t (n)

statement message already exists (skipped)
CREATE INDEX IF NOT EXISTS by_room ON t (n)

statement error does not exist
CREATE INDEX ON t (nocol)

statement error does not exist
CREATE INDEX ON t (_seq)

statement error not found
CREATE INDEX ON missing (a)

statement error appears twice
CREATE INDEX ON t (room, room)

statement error different directions
CREATE INDEX ON t (room, n DESC)

query
SELECT id FROM t WHERE room = 'a' ORDER BY id
----
1
2
6

query
SELECT id, n FROM t WHERE room = 'a' ORDER BY n
----
2|3
1|5
6|NULL

query
SELECT id, n FROM t WHERE room = 'a' ORDER BY n DESC
----
6|NULL
1|5
2|3

query
SELECT id, n FROM t WHERE room = 'a' ORDER BY n DESC NULLS LAST
----
1|5
2|3
6|NULL

query
SELECT id FROM t WHERE room = 'a' AND n >= 3 ORDER BY n DESC LIMIT 1
----
1

query
SELECT id FROM t WHERE room = 'a' AND n < 5
----
2

query
SELECT id FROM t WHERE room = 'a' AND n BETWEEN 3 AND 5 ORDER BY id DESC
----
2
1

query
SELECT id FROM t WHERE room = 'a' AND id > 1 ORDER BY id
----
2
6

query
SELECT id FROM t WHERE room = NULL
----

query sorted
SELECT id FROM t WHERE room IS NULL
----
5

query sorted
SELECT id FROM t WHERE at = '2024-01-01 10:00:00'
----
1
4

query
SELECT id FROM t WHERE at > '2023-06-01' ORDER BY at, id
----
1
4
2

query sorted
SELECT id FROM t WHERE price = 1.5
----
1
4

query
SELECT id FROM t WHERE price > 2 ORDER BY price
----
2
5

query
SELECT id FROM t WHERE x > 0 ORDER BY x
----
1
5
6

query
SELECT id FROM t ORDER BY at DESC, id DESC LIMIT 3
----
6
3
2

query
SELECT COUNT(*), SUM(n) FROM t WHERE room = 'a'
----
3|8

query
SELECT a.id, b.id FROM t a JOIN t b ON a.room = b.room AND a.id < b.id WHERE a.room = 'a' ORDER BY 1, 2
----
1|2
1|6
2|6

# Indexes follow the rows.
statement count 1
UPDATE t SET room = 'c' WHERE id = 2

query
SELECT id FROM t WHERE room = 'a' ORDER BY id
----
1
6

query
SELECT id FROM t WHERE room = 'c'
----
2

statement count 2
UPDATE t SET n = 100 WHERE room = 'b'

query
SELECT id FROM t WHERE room = 'b' AND n = 100 ORDER BY id
----
3
4

statement count 1
DELETE FROM t WHERE room = 'c'

query
SELECT id FROM t WHERE room = 'c'
----

query
SELECT id FROM t WHERE room = 'c' AND _deleted = true
----
2

statement count 1
INSERT INTO t (id, room) VALUES (2, 'c')

query
SELECT id FROM t WHERE room = 'c'
----
2

# UNIQUE: NULLs differ from each other.
statement error Unique constraint violation: (mail) = (m1) already exists (t_mail_key)
INSERT INTO t (id, mail) VALUES (10, 'm1')

statement error Unique constraint violation
UPDATE t SET mail = 'm1' WHERE id = 5

statement error Unique constraint violation
INSERT INTO t (id, mail) VALUES (10, 'new'), (11, 'new')

statement count 2
INSERT INTO t (id, mail) VALUES (10, NULL), (11, NULL)

statement count 2
UPDATE t SET mail = CASE id WHEN 1 THEN 'm5' ELSE 'm1' END WHERE id IN (1, 5)

query
SELECT id FROM t WHERE mail = 'm1'
----
5

query
SELECT id FROM t WHERE mail = 'm5'
----
1

statement count 1
DELETE FROM t WHERE mail = 'm5'

statement count 1
INSERT INTO t (id, mail) VALUES (12, 'm5')

statement error Unique constraint violation: (room) = (b) already exists
ALTER TABLE t ADD CONSTRAINT one_room UNIQUE (room)

# What failed left nothing behind.
statement count 1
INSERT INTO t (id, room) VALUES (13, 'b')

statement ok
ALTER TABLE t ADD CONSTRAINT room_and_id UNIQUE (room, id)

statement ok
ALTER TABLE t DROP CONSTRAINT room_and_id

statement error not found
ALTER TABLE t DROP CONSTRAINT room_and_id

statement message does not exist
ALTER TABLE t DROP CONSTRAINT IF EXISTS room_and_id

statement error index 'by_room' needs it
ALTER TABLE t DROP COLUMN room

statement ok
ALTER TABLE t RENAME COLUMN room TO place

query
SELECT id FROM t WHERE place = 'b' ORDER BY id
----
3
4
13

statement message dropped successfully
DROP INDEX by_room

statement error not found
DROP INDEX by_room

statement message does not exist
DROP INDEX IF EXISTS by_room

query
SELECT id FROM t WHERE place = 'b' ORDER BY id
----
3
4
13

statement ok
ALTER TABLE t CREATE UNIQUE INDEX by_place (place, id)

statement ok
ALTER TABLE t DROP INDEX by_place

# An index keeps to the rows of one owner.
statement ok
CREATE TABLE mine (id INT PRIMARY KEY, code TEXT UNIQUE, UNIQUE (id, code)) WITH (TYPE = 'USER')

user alice

statement count 1
INSERT INTO mine VALUES (1, 'x')

statement error Unique constraint violation
INSERT INTO mine VALUES (2, 'x')

user bob

query
SELECT id FROM mine WHERE code = 'x'
----

statement count 1
INSERT INTO mine VALUES (5, 'x')

query
SELECT id FROM mine WHERE code = 'x'
----
5

statement error Insufficient privileges
CREATE INDEX ON mine (code)

statement error Insufficient privileges
DROP INDEX mine_code_key

user alice

query
SELECT id FROM mine WHERE code = 'x'
----
1

user root

statement error STREAM tables have no indexes
CREATE TABLE s (id INT PRIMARY KEY, v TEXT UNIQUE) WITH (TYPE = 'STREAM', TTL_SECONDS = 60)

statement error cannot be in an index
CREATE TABLE bad (id INT PRIMARY KEY, j JSON UNIQUE)

statement ok
TRUNCATE TABLE t

statement count 1
INSERT INTO t (id, mail) VALUES (1, 'm1')

query
SELECT id FROM t WHERE mail = 'm1'
----
1

# Keys and bounds that the statement computes, or that have fewer places than their column.
statement ok
CREATE TABLE sales (price DECIMAL(10, 2) PRIMARY KEY, at TIMESTAMP) WITH (TYPE = 'USER')

statement ok
CREATE INDEX ON sales (at)

statement count 4
INSERT INTO sales VALUES (0.05, now() - INTERVAL '2 hours'), (5, now() - INTERVAL '1 minute'), (5.5, now() + INTERVAL '1 day'), (-5, NULL)

query
SELECT price FROM sales WHERE at > now() - INTERVAL '1 hour' AND at <= now()
----
5.00

query
SELECT price FROM sales WHERE price IN (5, 5.5, -5, 9223372036854775807) ORDER BY price
----
-5.00
5.00
5.50

query
SELECT price FROM sales WHERE price > 0 AND price <= 5.0 ORDER BY price
----
0.05
5.00

statement count 1
DELETE FROM sales WHERE price = 5

query
SELECT price FROM sales WHERE price >= -5 AND price > 0.05 AND price < 9 AND price <= 5.5 AND at > current_date - 2
----
5.50

# An index whose expression fails for a row is not left behind, whatever the error is.
statement ok
CREATE TABLE weeks (id INT PRIMARY KEY, w TEXT); INSERT INTO weeks VALUES (1, '12')

statement error IW
CREATE INDEX by_week ON weeks (to_date(w, 'IW'))

statement count 1
INSERT INTO weeks VALUES (2, '13')

# A pattern from the row fits the budget of an index, which grows with the row.
statement ok
CREATE TABLE quoting (id INT PRIMARY KEY, body TEXT, quote TEXT) WITH (TYPE = 'USER')

statement ok
CREATE INDEX ON quoting (id) WHERE body LIKE '%' || quote || '%'

statement count 1
INSERT INTO quoting VALUES (1, 're: ' || repeat('x', 3000), repeat('x', 3000))

statement count 1
DELETE FROM quoting WHERE id = 1

# Clauses of PostgreSQL that are not supported are named.
statement ok
CREATE TABLE clauses (id INT PRIMARY KEY, n INT)

statement error INCLUDE is not supported
CREATE INDEX ON clauses (n) INCLUDE (id)

statement error NULLS NOT DISTINCT is not supported
CREATE UNIQUE INDEX ON clauses (n) NULLS NOT DISTINCT

statement error NOT VALID is not supported
ALTER TABLE clauses ADD CONSTRAINT positive CHECK (n > 0) NOT VALID
