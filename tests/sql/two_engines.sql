# Values and types where the analytical engine takes over.

statement ok
CREATE TABLE t (id BIGINT PRIMARY KEY, x INT, d DOUBLE, k TEXT) WITH (TYPE = 'SHARED')

statement ok
INSERT INTO t VALUES (1, 11, 1.5, 'a'), (2, 12, 2.5, 'b'), (3, 25, 11, NULL)

# The memory behind a NULL element is not initialised, and may hold the rows of others.
statement error cannot hold NULL
SELECT CAST(array_agg(CASE WHEN g < 0 THEN g::float END) AS EMBEDDING(64)) FROM generate_series(1, 64) g

statement error cannot hold NULL
SELECT l2_distance(CAST(s AS EMBEDDING(2)), '[0,0]') FROM (SELECT '[1,null]' AS s) z

statement ok
CREATE TABLE e (id INT PRIMARY KEY, v EMBEDDING(2))

statement error must be finite
INSERT INTO e SELECT 1, CAST(s AS EMBEDDING(2)) FROM (SELECT '[NaN,inf]' AS s) z

query
SELECT x + 0 FROM (SELECT x FROM t) a FULL JOIN (SELECT d AS x FROM t) b USING (x) ORDER BY 1 LIMIT 1
----
1.5

query
SELECT DISTINCT ON (x) x / 10 AS x FROM t ORDER BY x
----
1
2

query
SELECT count(*) FROM (SELECT DISTINCT ON (1) 2, x FROM t) s
----
1

query
SELECT 2, count(*) FROM t GROUP BY ROLLUP (1)
----
2|3
2|3

query
SELECT json_build_object('a', array_agg(id ORDER BY id)), json_object_agg(k, x ORDER BY k) FILTER (WHERE k IS NOT NULL) FROM t
----
{"a":[1,2,3]}|{"a":11,"b":12}

query
SELECT avg(x) || '' FROM t
----
16

query
WITH RECURSIVE r(a) AS (SELECT 1 UNION ALL SELECT a + (SELECT avg(x) / 32 FROM t) FROM r WHERE a < 2) SELECT sum(a) FROM r
----
4.5

query
SELECT max(DATE '2024-01-01' + g)::text FROM generate_series(0, 2) g
----
2024-01-03

# A random condition chooses once: half of the rows, not a quarter.
statement ok
CREATE TABLE many (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')

statement ok
INSERT INTO many SELECT g FROM generate_series(1, 4000) g

query
SELECT sum(id * 0 + 1) FILTER (WHERE random() < 0.5) > 1500, count(*) FILTER (WHERE random() < 0.5 AND id % 1 = 0) > 1500 FROM many
----
true|true

statement ok
INSERT INTO many SELECT g FROM generate_series(4001, 20000) g

query
SELECT count(DISTINCT id) > 9000 FROM many WHERE random() < 0.5
----
true
