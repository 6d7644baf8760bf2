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
