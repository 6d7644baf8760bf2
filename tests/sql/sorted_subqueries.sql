# A query that reads one sorted subquery keeps its order, as in PostgreSQL.

statement ok
CREATE TABLE r (id INT PRIMARY KEY); INSERT INTO r SELECT generate_series(1, 50);
CREATE TABLE m (id INT PRIMARY KEY, room INT); INSERT INTO m SELECT i, i % 5 + 1 FROM generate_series(1, 1000) i;
CREATE VIEW newest AS SELECT id, room FROM m ORDER BY id DESC

# More rows than one thread of DuckDB takes.
query
SELECT array_agg(i) = array_agg(i ORDER BY i DESC), md5(string_agg(i::text, ',')) = md5(string_agg(i::text, ',' ORDER BY i DESC))
FROM (SELECT i FROM generate_series(1, 130000) i ORDER BY i DESC) z
----
true|true

query
WITH z AS (SELECT i, i % 2 AS k FROM generate_series(1, 130000) i ORDER BY -i) SELECT k, (array_agg(i))[1] FROM z GROUP BY k ORDER BY k
----
0|130000
1|129999

query
SELECT DISTINCT ON (k) i FROM (SELECT i, i % 2 AS k FROM generate_series(1, 130000) i ORDER BY i DESC) z
----
130000
129999

# Rows with equal keys stand at the same place in all arrays.
query
SELECT array_agg(i) = array_agg(-j), string_agg(i::text, ',') = array_to_string(array_agg(i), ',') FROM (SELECT i, -i AS j FROM generate_series(1, 130000) i ORDER BY i % 3) z
----
true|true

# The key need not be an output, and passes through a query between.
query
SELECT r.id, (SELECT json_agg(x) FROM (SELECT id + 1 AS x FROM (SELECT id FROM m WHERE room = r.id AND id < 16 ORDER BY -id LIMIT 5) z) y) FROM r WHERE r.id < 3 ORDER BY 1
----
1|[16,11,6]
2|[12,7,2]

query
SELECT min(first), max(first) FROM (SELECT (SELECT id FROM newest WHERE room = r.id LIMIT 1) AS first FROM r) z
----
996|1000

query
SELECT id FROM (SELECT id FROM r ORDER BY id DESC) z WHERE id IN (SELECT room FROM m) LIMIT 2
----
5
4

# Nobody sees the keys, and they make no rows different.
query
SELECT * FROM (SELECT room FROM m ORDER BY id DESC LIMIT 1) z
----
1

query
SELECT count(*), array_agg(n) FROM (SELECT DISTINCT room % 2 AS n FROM newest ORDER BY room % 2) z WHERE n = 1
----
1|[1]

# An aggregate of the outer query's columns stays there.
query
SELECT (SELECT array_length(array_agg(r.id), 1) FROM (SELECT 1 AS one ORDER BY 1) z) FROM r
----
50

query
SELECT (SELECT max(y.i)) FROM (SELECT 1 AS i ORDER BY 1) y
----
1

query
SELECT DISTINCT ON (k) k, i FROM (SELECT i, i % 2 AS k FROM generate_series(1, 300000) i ORDER BY k, i DESC) z ORDER BY k
----
0|300000
1|299999

query
WITH z AS (SELECT DISTINCT g.i FROM generate_series(1, 300000) g(i) ORDER BY g.i DESC) SELECT (ARRAY(SELECT i FROM z))[1], (SELECT (array_agg(i))[1] FROM z)
----
300000|300000

query
SELECT i, count(*) OVER () FROM (SELECT i FROM generate_series(1, 300000) i ORDER BY i DESC) z LIMIT 1
----
300000|300000

# Without groups the aggregate is not bounded by the memory of a query any sooner.
query
SELECT cardinality(array_agg(i)) FROM (SELECT i FROM generate_series(1, 1000000) i ORDER BY i DESC) z
----
1000000

# Pages fit together among equal keys.
statement ok
CREATE VIEW tied AS SELECT id, room FROM m WHERE id <= 30 ORDER BY id % 2

query
SELECT count(DISTINCT id) FROM ((SELECT id FROM tied WHERE room IN (SELECT id FROM r) LIMIT 10) UNION ALL
  (SELECT id FROM tied WHERE room IN (SELECT id FROM r) LIMIT 10 OFFSET 10) UNION ALL (SELECT id FROM tied WHERE room IN (SELECT id FROM r) LIMIT 10 OFFSET 20)) z
----
30
