# Sequences, and columns that count.

statement ok
CREATE SEQUENCE tens AS smallint START 10 INCREMENT BY 10 MAXVALUE 40; CREATE SEQUENCE down INCREMENT -1;
CREATE TABLE t (id INT PRIMARY KEY DEFAULT nextval('tens'), v TEXT)

query
INSERT INTO t (v) VALUES ('a'), ('b') RETURNING id
----
10
20

query
SELECT nextval('tens'), nextval('{ns}.down'), nextval('"down"'), setval('tens', 40, false), nextval('tens')
----
30|-1|-2|40|40

statement error reached maximum value
INSERT INTO t (v) VALUES ('c')

statement error out of bounds
SELECT setval('tens', 41)

statement ok
ALTER SEQUENCE tens NO MAXVALUE INCREMENT 1

query
INSERT INTO t (v) VALUES ('c') RETURNING id
----
41

statement error already exists
CREATE TABLE tens (id INT)

statement error CYCLE is not supported
CREATE SEQUENCE round CYCLE

statement error must not be zero
CREATE SEQUENCE still INCREMENT 0

statement error depend on sequence
DROP SEQUENCE tens

statement ok
ALTER SEQUENCE tens OWNED BY t.id; TRUNCATE t RESTART IDENTITY; CREATE TABLE u (id INT PRIMARY KEY DEFAULT nextval('tens'), n INT NOT NULL)

query
INSERT INTO t (v) VALUES ('d') RETURNING id
----
10

statement error depend on sequence
DROP TABLE t

statement ok
ALTER TABLE u ALTER id SET DEFAULT nextval('down'); DROP TABLE t; DROP SEQUENCE down CASCADE

statement error does not exist
SELECT nextval('tens')

statement error NOT NULL
INSERT INTO u (n) VALUES (1)

statement ok
ALTER TABLE u ALTER n ADD GENERATED ALWAYS AS IDENTITY (START WITH 5); INSERT INTO u VALUES (1, DEFAULT)

statement error GENERATED ALWAYS
INSERT INTO u VALUES (2, 9)

statement error GENERATED ALWAYS
UPDATE u SET n = 9 WHERE id = 1

statement ok
INSERT INTO u OVERRIDING SYSTEM VALUE VALUES (2, 9)

query
SELECT setval(pg_get_serial_sequence('u', 'n'), coalesce(max(n), 1), max(n) IS NOT NULL) FROM u
----
9

query
SELECT count(DISTINCT nextval('u_n_seq')), count(*) FROM generate_series(1, 3000)
----
3000|3000

query
SELECT setval('u_n_seq', (SELECT max(n) FROM u))
----
9

user service

query
SELECT nextval('u_n_seq')
----
10

statement error permission denied
SELECT setval('u_n_seq', 1)

user alice

statement error permission denied
SELECT nextval('u_n_seq')

statement error permission denied
CREATE USER TABLE mine (id INT PRIMARY KEY DEFAULT nextval('u_n_seq'))

statement error are for service
CREATE SEQUENCE mine

user root

statement ok
ALTER TABLE u ALTER n DROP IDENTITY; CREATE SEQUENCE u_n_seq; INSERT INTO u VALUES (3, 1)

# Only administrators change what is in the namespace dba.
user root

statement ok
CREATE SEQUENCE dba.{ns}_own

user service

statement error permission denied
SELECT nextval('dba.{ns}_own')

user root

statement ok
DROP SEQUENCE dba.{ns}_own

user root

statement ok
CREATE SEQUENCE explained; EXPLAIN ANALYZE SELECT nextval('explained')

query
SELECT left('abcdef', nextval('explained')::int) FROM generate_series(1, 2)
----
ab
abc

user root

statement ok
CREATE SEQUENCE turns; CREATE TABLE visits (id INT PRIMARY KEY, turn BIGINT); INSERT INTO visits VALUES (1, 0)

query
INSERT INTO visits VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET turn = nextval('turns') RETURNING turn
----
1

# Tables that are dropped together do not hold each other, in whatever order they are named.
statement ok
CREATE SHARED TABLE lender (id INT PRIMARY KEY); CREATE SEQUENCE lender_id_seq OWNED BY lender.id; CREATE SHARED TABLE borrower (id INT PRIMARY KEY DEFAULT nextval('lender_id_seq')); CREATE SHARED TABLE watcher (id INT PRIMARY KEY)

statement ok
CREATE POLICY listed ON watcher USING (id IN (SELECT id FROM lender))

statement error look into
DROP TABLE lender, borrower

statement error depend on sequence
DROP TABLE lender, watcher

statement ok
DROP TABLE lender, borrower, watcher

statement ok
CREATE SEQUENCE lender_id_seq

# A sequence that has reached its bound goes on when the bound moves.
statement ok
CREATE SEQUENCE bounded

query
SELECT nextval('bounded'), nextval('bounded')
----
1|2

statement ok
ALTER SEQUENCE bounded MAXVALUE 2

statement error reached maximum
SELECT nextval('bounded')

statement ok
ALTER SEQUENCE bounded MAXVALUE 20

query
SELECT nextval('bounded')
----
3

# EXPLAIN moves no sequence.
user root

statement ok
CREATE SEQUENCE unmoved; CREATE TABLE of_unmoved (id BIGINT PRIMARY KEY DEFAULT nextval('unmoved'), n INT) WITH (TYPE = 'SHARED')

statement error EXPLAIN does not move
EXPLAIN SELECT * FROM of_unmoved LIMIT setval('unmoved', 500)

statement error EXPLAIN does not move
EXPLAIN SELECT * FROM of_unmoved OFFSET nextval('unmoved')

statement ok
EXPLAIN SELECT nextval('unmoved') FROM of_unmoved WHERE id = nextval('unmoved');
EXPLAIN INSERT INTO of_unmoved (n) VALUES (nextval('unmoved'))

query
SELECT nextval('unmoved')
----
1

# Numbers follow ORDER BY, and rows beyond LIMIT take none. A join brings in the analytical engine.
statement ok
CREATE SEQUENCE bill; CREATE TABLE dated (id INT PRIMARY KEY, at INT, tag TEXT);
CREATE TABLE billed (n BIGINT PRIMARY KEY, id INT); INSERT INTO dated VALUES (1, 30, 'a'), (2, 10, 'b'), (3, 20, 'c')

statement count 3
INSERT INTO billed SELECT nextval('bill'), id FROM dated ORDER BY at

query
SELECT n, id FROM billed ORDER BY n
----
1|2
2|3
3|1

query
SELECT id, tag || nextval('bill') FROM dated ORDER BY at LIMIT 2
----
2|b4
3|c5

query
SELECT g, 'no. ' || nextval('bill') FROM generate_series(1, 1000) g ORDER BY g DESC LIMIT 2
----
1000|no. 6
999|no. 7

query
SELECT id, n FROM (SELECT a.id, nextval('bill') AS n FROM dated a JOIN dated b USING (id) ORDER BY b.at) numbered
----
2|8
3|9
1|10

query
SELECT at > 10 AS late, count(*), nextval('bill') FROM dated GROUP BY 1 ORDER BY 2 DESC
----
true|2|11
false|1|12

query
SELECT nextval('bill') AS n FROM generate_series(1, 2) ORDER BY n DESC
----
14
13

statement error put ORDER BY into a subquery
SELECT g + nextval('bill') FROM generate_series(1, 2) g ORDER BY g DESC

query
SELECT id, nextval('bill') AS "At" FROM dated JOIN billed USING (id) ORDER BY at LIMIT 1
----
2|15

# DuckDB would read so many sorted rows with several threads.
hot

query
SELECT count(DISTINCT g + n) FROM (SELECT g, nextval('bill') AS n FROM generate_series(1, 300000) g ORDER BY g DESC) numbered
----
1

hot

query
SELECT count(DISTINCT g + n) FROM (SELECT g, nextval('bill') AS n FROM (SELECT g FROM generate_series(1, 300000) g ORDER BY g DESC) sorted) numbered
----
1

statement ok
CREATE SEQUENCE rank

query
WITH numbered AS (SELECT id, nextval('rank') AS n FROM dated ORDER BY at) SELECT n FROM numbered WHERE id = 1
----
3

query
SELECT nextval('rank') FROM generate_series(1, 2) ORDER BY nextval('rank')
----
4
5

query
SELECT i, nextval('rank'), (SELECT tag FROM dated WHERE id = i % 7) FROM (SELECT i FROM generate_series(1, 3000) i ORDER BY i DESC) sorted LIMIT 3
----
3000|6|NULL
2999|7|c
2998|8|b

statement ok
CREATE SEQUENCE place

query
SELECT n FROM ((SELECT id, nextval('place') AS n FROM dated ORDER BY at) UNION ALL SELECT 0, 0) together WHERE id = 1
----
3
