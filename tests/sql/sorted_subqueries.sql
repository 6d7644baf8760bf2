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
SELECT array_agg(i) = array_agg(-j) FROM (SELECT i, -i AS j FROM generate_series(1, 130000) i ORDER BY i % 3) z
----
true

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
