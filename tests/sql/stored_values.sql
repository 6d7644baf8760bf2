# What a statement stores is what a later one reads.

statement ok
CREATE TABLE t (id INT PRIMARY KEY, a TEXT[])

# An array is stored as JSON. A cast reads its escapes.
statement ok
INSERT INTO t VALUES (1, ARRAY[E'l\nb', E'x\001y', 'q"\', 'NULL', NULL, ' é😀 '])

statement ok
UPDATE t SET a = a::text[] || ARRAY['n'] WHERE id = 1

query
SELECT x[1] = E'l\nb', x[2] = E'x\001y', x[3] = 'q"\', x[4] = 'NULL', x[5] IS NULL, x[6] = ' é😀 ', x[7] FROM (SELECT a::text[] x FROM t WHERE id = 1) s
----
true|true|true|true|true|true|n

query
SELECT ('["a\nb"]'::text[])[1] = E'a\nb', ('[["a\nb"], ["c"]]'::text[][])[1][1] = E'a\nb'
----
true|true

statement ok
INSERT INTO t VALUES (2, '{2020-01-01}')

statement ok
UPDATE t SET a = a::date[] || ARRAY[DATE '2021-01-01'] WHERE id = 2

query
SELECT a, (a::date[])[2] = DATE '2021-01-01', DATE '2020-01-01' = ANY (a) FROM t WHERE id = 2
----
["2020-01-01","2021-01-01"]|true|true

statement ok
INSERT INTO t VALUES (3, ARRAY[TIMESTAMP '2020-01-01 10:00:00.5']), (4, ARRAY[TIMESTAMP '1900-01-01'])

query
SELECT (a::timestamp[])[1]::text FROM t WHERE id IN (3, 4) ORDER BY id
----
2020-01-01 10:00:00.5
1900-01-01 00:00:00

statement ok
INSERT INTO t VALUES (5, ARRAY['\x00ff5c22'::bytea])

query
SELECT encode((a::bytea[])[1], 'hex') FROM t WHERE id = 5
----
00ff5c22

statement ok
INSERT INTO t VALUES (6, ARRAY['NaN'::double precision, '-Infinity', 1])

query
SELECT x::text FROM t, unnest(a::double precision[]) u(x) WHERE id = 6 ORDER BY x
----
-Infinity
1
NaN

# A literal with a fraction or beyond 64 bits is a DOUBLE, but a BIGINT column gets its digits.
statement ok
CREATE TABLE numbers (id INT PRIMARY KEY, n BIGINT, CHECK (n <> 7), CHECK (n <> id))

statement ok
INSERT INTO numbers VALUES (1, 9007199254740993.0), (2, -1234567890123456789.00), (3, 1.23456789012345e18), (4, 5.0)

statement ok
INSERT INTO numbers SELECT 5, 9007199254740993.0

statement ok
UPDATE numbers SET n = 9007199254740995.0 WHERE id = 4

query
SELECT n FROM numbers ORDER BY id
----
9007199254740993
-1234567890123456789
1234567890123450000
9007199254740995
9007199254740993

statement error out of range
INSERT INTO numbers VALUES (6, -9223372036854775809)

statement error out of range
INSERT INTO numbers VALUES (6, 1e30)

statement error not a whole number
INSERT INTO numbers VALUES (6, 9007199254740993.5)

# Checks have PostgreSQL's names.
statement error numbers_n_check
INSERT INTO numbers VALUES (6, 7)

statement error numbers_check
INSERT INTO numbers VALUES (6, 6)

# A CASE evaluates its operand once, in both engines.
statement ok
CREATE TABLE coins (id INT PRIMARY KEY, side TEXT NOT NULL)

statement count 200
INSERT INTO coins SELECT g, CASE floor(random() * 2) WHEN 0 THEN 'heads' WHEN 1 THEN 'tails' END FROM generate_series(1, 200) s(g)

statement ok
UPDATE coins SET side = CASE floor(random() * 2) WHEN 0 THEN 'heads' WHEN 1 THEN CASE floor(random() * 2) WHEN 0 THEN 'a' WHEN 1 THEN 'b' END END WHERE id > 0

query
SELECT count(DISTINCT side), CASE floor(random() * 2) WHEN 0 THEN count(*) WHEN 1 THEN count(id) END FROM coins GROUP BY id > 0
----
3|200

query
SELECT (TIMESTAMP '2020-01-01' + INTERVAL '1 02:30:00')::text, (TIMESTAMP '2020-01-01' + INTERVAL '90')::text
----
2020-01-02 02:30:00|2020-01-01 00:01:30

statement ok
CREATE TABLE pairs (id INT PRIMARY KEY, a INT, b INT, UNIQUE (a, b))

statement error must be the columns
INSERT INTO pairs VALUES (1, 1, 1) ON CONFLICT (a, a) DO NOTHING

# DuckDB expands IN and NULLIF itself.
query
SELECT count(*) FILTER (WHERE floor(random() * 2) IN (0, 1)), count(*) FILTER (WHERE floor(random() * 2)::int = ANY (ARRAY[0, 1])),
  count(*) FILTER (WHERE nullif(floor(random() * 2), 0) = 0) FROM generate_series(1, 200)
----
200|200|0

# A filter keeps the rows that it excludes from all operands of its aggregate.
query
SELECT array_agg(g ORDER BY 6 / g) FILTER (WHERE g <> 0), percentile_disc(0.5) WITHIN GROUP (ORDER BY 6 / g) FILTER (WHERE g <> 0)
FROM generate_series(0, 3) s(g)
----
["3","2","1"]|3

query
SELECT sum(6 / (count(*) - 1)) FILTER (WHERE count(*) > 1) OVER () FROM generate_series(1, 3) s(g) GROUP BY g % 2
----
6
6

# No query stores a text as JSON unchecked.
statement ok
CREATE TABLE checked_json (id INT PRIMARY KEY, v JSON); INSERT INTO checked_json VALUES (1, NULL)

statement error JSON
INSERT INTO checked_json SELECT 2, unnest(array_append(ARRAY[NULL::json], 'bad')) OFFSET 1

statement error JSON
UPDATE checked_json SET v = (SELECT unnest(array_append(ARRAY[NULL::json], 'bad')) OFFSET 1) WHERE id = 1

statement count 1
INSERT INTO checked_json SELECT 2, unnest(array_append(ARRAY[NULL::json], '"good"')) OFFSET 1
