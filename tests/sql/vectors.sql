# Distances, vector indexes and vector_search.

query
SELECT L2_DISTANCE('[0,3]', '[4,0]'), DOT_DISTANCE('[1,2]', '[3,4]'), COSINE_DISTANCE('[0,0]', '[1,0]'), l2_distance([1,1], ARRAY[1,3])
----
5.0|-10.0|1.0|2.0

statement error L2_DISTANCE() dimension mismatch: row has 2, query has 3
SELECT L2_DISTANCE('[0,3]', '[4,0,1]')

statement error DOT_DISTANCE() requires exactly two arguments
SELECT DOT_DISTANCE('[0,3]')

statement ok
CREATE TABLE notes (id INT PRIMARY KEY, kind TEXT, e EMBEDDING(2)) WITH (TYPE = 'USER')

user alice

statement count 5
INSERT INTO notes (id, kind, e) VALUES (1, 'a', '[1,0]'), (2, 'b', '[4,3]'), (3, 'a', '[0,2]'), (4, 'b', NULL), (5, 'a', [-1,0])

statement error Invalid embedding JSON
INSERT INTO notes (id, e) VALUES (6, '[1e39,0]')

statement error Embedding dimension mismatch
UPDATE notes SET e = '[1]' WHERE id = 1

user bob

statement count 1
INSERT INTO notes (id, e) VALUES (9, '[1,0]')

user root

statement error Column 'nothing' does not exist
ALTER TABLE notes CREATE VECTOR INDEX nothing

statement error Column 'kind' is not EMBEDDING
ALTER TABLE notes CREATE INDEX kind USING COSINE

statement error COSINE, L2 or DOT
ALTER TABLE notes CREATE INDEX e USING manhattan

statement error a column name
ALTER TABLE notes CREATE VECTOR INDEX IF NOT EXISTS e

statement ok
CREATE TABLE events (id INT PRIMARY KEY, e EMBEDDING(2)) WITH (TYPE = 'STREAM', TTL_SECONDS = 60)

statement error Vector indexing is only supported for USER/SHARED tables
ALTER TABLE events CREATE VECTOR INDEX e

statement ok
ALTER TABLE notes CREATE VECTOR INDEX e

user alice

statement error
ALTER TABLE notes DROP VECTOR INDEX e

# Rows of before the index, in any order of the arguments; those without a vector come last.
query
SELECT id FROM notes ORDER BY COSINE_DISTANCE('[1,0]', e) LIMIT 9
----
1
2
3
5
4

query
SELECT id, COSINE_DISTANCE(e, [1,0]) AS d FROM notes WHERE kind = 'a' ORDER BY d LIMIT 1 OFFSET 1
----
3|1.0

query
SELECT id FROM notes ORDER BY COSINE_DISTANCE(e, '[1,0]') DESC LIMIT 2
----
4
5

query
SELECT id FROM notes ORDER BY COSINE_DISTANCE(e, '[0,0]'), id DESC LIMIT 2
----
5
3

statement error SQL_EXECUTION_ERROR
SELECT id FROM notes ORDER BY COSINE_DISTANCE(e, '[1]') LIMIT 2

query
SELECT n.kind, COUNT(*) FROM (SELECT kind FROM notes ORDER BY COSINE_DISTANCE(e, '[1,0]') LIMIT 3) n GROUP BY 1 ORDER BY 1
----
a|2
b|1

user bob

query
SELECT id FROM notes ORDER BY COSINE_DISTANCE(e, '[1,0]') LIMIT 3
----
9

user root

statement error cannot change
ALTER TABLE notes MODIFY COLUMN e EMBEDDING(3)

statement ok
ALTER TABLE notes RENAME COLUMN e TO meaning

statement ok
ALTER TABLE notes DROP INDEX meaning

statement ok
ALTER TABLE notes DROP COLUMN meaning

user alice

statement count 1
UPDATE notes SET kind = 'c' WHERE id = 1

# Arrays with exponents and expressions, of more elements than an expression may have levels.
statement ok
CREATE TABLE wide (id INT PRIMARY KEY, e EMBEDDING(600)) WITH (TYPE = 'USER')

statement count 2
INSERT INTO wide VALUES (1, ARRAY[1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,1e-5,-2E0,0,3]), (2, ARRAY[1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,1e-5,0-2,0,1+2])

query
SELECT l2_distance(a.e, b.e) = 0 FROM wide a, wide b WHERE a.id < b.id
----
true

# Distances beyond the range of FLOAT tie, with an index too.
statement ok
CREATE TABLE huge (id INT PRIMARY KEY, v EMBEDDING(1)) WITH (TYPE = 'USER')

statement count 2
INSERT INTO huge VALUES (1, '[3e20]'), (2, '[1e20]')

statement ok
ALTER TABLE huge CREATE VECTOR INDEX v USING DOT

query
SELECT id FROM huge ORDER BY dot_distance(v, '[-1e20]'), id LIMIT 1
----
1

statement ok
ALTER TABLE huge CREATE VECTOR INDEX v USING L2

query
SELECT count(*), max(score) < -3e38 FROM vector_search('{ns}.huge', 'v', '[0]')
----
2|true

# A vector has no place without a finite number, in either engine.
statement error Invalid embedding JSON
UPDATE huge SET v = ARRAY[NULL] WHERE id = 1

user root

statement error must be finite
SELECT l2_distance([1], ARRAY['NaN'::float8]::embedding(1)) FROM generate_series(1, 1)

# An array beside an EMBEDDING becomes one, and must have its dimension.
statement ok
CREATE TABLE pairs (id INT PRIMARY KEY, e EMBEDDING(2)) WITH (TYPE = 'USER');
INSERT INTO pairs VALUES (1, '[1, 2]'), (2, NULL)

query sorted
SELECT e::text, l2_distance(e, '[1, 2]') IS NULL FROM (SELECT e FROM pairs UNION ALL SELECT ARRAY[3, 4]) u
----
NULL|true
[1,2]|false
[3,4]|false

query
SELECT coalesce(e, ARRAY[5, 6])::text, TRY_CAST(ARRAY[id] AS EMBEDDING(2)) IS NULL FROM pairs ORDER BY id
----
[1,2]|true
[5,6]|true

statement error dimension mismatch
SELECT count(e) FROM (SELECT e FROM pairs UNION ALL SELECT ARRAY[3]) u

statement error dimension mismatch
WITH RECURSIVE r(n, e) AS (SELECT id, e FROM pairs UNION ALL SELECT n + 1, ARRAY[n] FROM r WHERE n < 2) SELECT count(e) FROM r

# The vector of a search may come from the query around it, whatever its table is called there.
statement ok
CREATE TABLE axes (id INT PRIMARY KEY, e EMBEDDING(2)); INSERT INTO axes VALUES (1, '[1,0]'), (2, '[0,1]')

query
SELECT t.id, (SELECT row_id FROM vector_search('{ns}.axes', 'e', t.e, 1)) FROM axes t ORDER BY 1
----
1|1
2|2

query
SELECT id, (SELECT row_id FROM vector_search('{ns}.axes', 'e', e, 1)), (SELECT row_id FROM vector_search('{ns}.axes', 'e', (SELECT e), 1)),
  (SELECT row_id FROM vector_search('{ns}.axes', 'e', (SELECT e FROM axes WHERE id = 2), 1)) FROM axes ORDER BY 1
----
1|1|1|2
2|2|2|2

query
SELECT a.id, s.row_id FROM axes a, LATERAL (SELECT * FROM vector_search('{ns}.axes', 'e', a.e, 1)) s ORDER BY 1
----
1|1
2|2

statement error set-returning function
SELECT * FROM vector_search('{ns}.axes', 'e', unnest((SELECT ARRAY['[1,0]', '[0,1]'])), 4)
