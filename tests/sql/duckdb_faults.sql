# Forms for which DuckDB gives or gave wrong rows (docs/decisions/059-forms-that-duckdb-survives.md). The answers are PostgreSQL's.

statement ok
CREATE TABLE a (id INT PRIMARY KEY, x INT, y INT)

statement ok
INSERT INTO a VALUES (1,1,1), (2,2,2), (3,3,NULL), (4,NULL,4), (5,2,5), (6,1,3)

statement ok
CREATE TABLE b (id INT PRIMARY KEY, x INT, y INT)

statement ok
INSERT INTO b VALUES (1,1,1), (2,NULL,4), (3,2,7), (4,2,0)

statement ok
CREATE TABLE big (id INT PRIMARY KEY, g INT)

statement ok
INSERT INTO big SELECT i, i % 10 FROM generate_series(1, 6000) i

# The keys of a join do not choose the rows of a subquery. Only the third query goes wrong in every run.
query
SELECT count(*) FROM (SELECT id FROM big ORDER BY id DESC LIMIT 100) q JOIN a ON q.id = a.id
----
0

query
SELECT count(*) FROM (SELECT DISTINCT ON (g) g, id FROM big ORDER BY g, id DESC) q JOIN a ON q.id = a.id
----
0

query
SELECT sum(l.n) FROM a, LATERAL (SELECT count(*) n FROM (SELECT DISTINCT ON (g) g, id FROM big WHERE g <= a.id ORDER BY g, id DESC) q JOIN b ON b.id = q.id) l
----
0

query
SELECT count(*), count(l) FROM (SELECT lead(id) OVER () l FROM (SELECT id FROM a UNION ALL SELECT id FROM b) u) q
----
10|9

query
SELECT count(*), count(l) FROM (SELECT lead(b.id) OVER () l FROM b LEFT JOIN a ON a.x = b.x) q
----
7|6

query
SELECT (WITH c AS (SELECT y FROM b WHERE b.x = a.x) SELECT max(y) FROM b WHERE EXISTS (SELECT 1 FROM c WHERE c.y = b.y)) FROM a ORDER BY id
----
1
7
NULL
NULL
7
1

query
SELECT (WITH c AS (SELECT y FROM b WHERE b.x = a.x), d AS (SELECT y FROM c) SELECT max(y) FROM b WHERE EXISTS (SELECT 1 FROM d WHERE d.y = b.y)) FROM a ORDER BY id
----
1
7
NULL
NULL
7
1

query
SELECT (WITH RECURSIVE r(n) AS (SELECT a.x UNION ALL SELECT n + 1 FROM r WHERE n < 4) SELECT count(*) FROM b WHERE EXISTS (SELECT 1 FROM r WHERE n = b.id)) FROM a ORDER BY id
----
4
3
2
0
3
4

query
SELECT count(*) OVER (ORDER BY x RANGE BETWEEN 1 PRECEDING AND 0 PRECEDING) FROM a ORDER BY id
----
2
4
3
1
4
2

query
SELECT count(*) OVER (ORDER BY x DESC RANGE BETWEEN 0 FOLLOWING AND 0 FOLLOWING) FROM a ORDER BY id
----
2
2
1
1
2
2

statement error write CURRENT ROW
SELECT count(*) OVER (ORDER BY x RANGE BETWEEN 1 PRECEDING AND 1 - 1 PRECEDING) FROM a

query
SELECT count((SELECT 1 FROM b WHERE b.x = a.x HAVING true)) FROM a
----
6

query
SELECT count(*) FROM a, LATERAL (SELECT y FROM b WHERE b.x <= a.x ORDER BY y LIMIT 9223372036854775807 OFFSET 1) l
----
6

query
SELECT count(*) FROM a, LATERAL (SELECT y FROM b WHERE b.x <= a.x ORDER BY y LIMIT '9223372036854775807' OFFSET 1) l
----
6

query
SELECT count(*) FROM a, LATERAL (SELECT y FROM b WHERE b.x <= a.x ORDER BY y LIMIT 9223372036854775807 + 0 OFFSET 1) l
----
6

query
SELECT count(s) FROM (SELECT sum(g) OVER (ORDER BY g ROWS BETWEEN 9223372036854775807::bigint FOLLOWING AND UNBOUNDED FOLLOWING) s FROM generate_series(1, 3) g) t
----
0

query
SELECT (WITH w AS (SELECT gen_random_uuid() r, a.x) SELECT count(*) FROM w p JOIN w q USING (r)) FROM a WHERE id = 1
----
1

query
SELECT count(*) OVER (ORDER BY TIMESTAMP '2024-01-01' + x * INTERVAL '1 day' RANGE BETWEEN INTERVAL '1 day' PRECEDING AND INTERVAL '0 day' PRECEDING) FROM a ORDER BY id
----
2
4
3
1
4
2

query
SELECT max(d + INTERVAL '1 month')::date::text, max(d + INTERVAL '30 days')::date::text FROM (SELECT DATE '2023-12-31' + id d FROM a) q
----
2024-02-06|2024-02-05

query
SELECT count(*) FROM a, a c WHERE a.id = c.id AND NOT (a.x = c.y OR (a.x IS NULL AND c.y IS NULL))
----
2

query
SELECT count(*) FROM a, LATERAL (SELECT max(y) FROM b WHERE b.x = a.x UNION ALL SELECT min(y) FROM b WHERE b.x = a.x) q WHERE id = 3
----
2

query
SELECT count(*) FROM a, LATERAL (SELECT DISTINCT max(y) FROM b WHERE b.x = a.x) q
----
6

query
SELECT count((SELECT 1 FROM b WHERE b.x = a.x ORDER BY max(y))) FROM a
----
6

# This aggregate belongs to the outer query, so the subquery has no group.
query
SELECT (SELECT max(a.x) FROM b WHERE b.id = 9) FROM a
----
NULL

# A frame that ends before it begins is empty, and so is one beyond all rows.
query
SELECT DISTINCT count(*) OVER (ORDER BY id ROWS BETWEEN 3 FOLLOWING AND 1 FOLLOWING), count(*) OVER (ORDER BY id RANGE BETWEEN 1 PRECEDING AND 4 PRECEDING),
  last_value(id) OVER w, first_value(id) OVER w, max(id) OVER w, median(id) OVER w,
  sum(id) OVER (ORDER BY id ROWS BETWEEN 9223372036854775807 FOLLOWING AND UNBOUNDED FOLLOWING)
FROM a WINDOW w AS (ORDER BY x ROWS BETWEEN 1 PRECEDING AND 300 PRECEDING EXCLUDE TIES)
----
0|0|NULL|NULL|NULL|NULL|NULL

# Rows and NULLIF compare numbers as = does.
statement ok
CREATE TABLE near (id INT PRIMARY KEY, f REAL); INSERT INTO near VALUES (16777217, 16777216)

query
SELECT (SELECT count(*) FROM near WHERE (id, 1) IN (SELECT f, 1 FROM near)), (SELECT count(*) FROM a WHERE (x, '1.4') IN (SELECT id, id::decimal(5, 0) FROM b)),
  nullif(id, f) IS NULL, nullif(f, id) IS NULL FROM near
----
0|0|false|false

query
SELECT count(*) FROM big WHERE (id, g::real) IN (SELECT id, g FROM big) AND ROW(g) IN (SELECT 1)
----
600

query sorted
SELECT id FROM a WHERE (id, y) IN (SELECT id, y FROM b WHERE b.x = a.x)
----
1

query
SELECT x FROM a GROUP BY x ORDER BY x LIMIT (SELECT '0')
----

# One side of a join by an inequality has so much text that DuckDB would prepare to spill it.
query
SELECT count(*) FROM (SELECT repeat('a', 1500) || i AS v FROM generate_series(1, 20000) g(i)) a
WHERE v < ANY (SELECT repeat('a', 1500) || i FROM generate_series(1, 20000) g(i))
----
19999

# A row that is compared with a subquery keeps its aggregates and windows, or is refused.
query
SELECT i % 2 FROM generate_series(1, 5) g(i) GROUP BY i % 2 HAVING (i % 2, count(*)) IN (SELECT 1, 3)
----
1

statement error no window function
SELECT (count(*) OVER (), 1) IN (SELECT 5, 1) FROM generate_series(1, 5)

statement error no window function
SELECT (count(*), 1) IN (SELECT 5, 1) FROM generate_series(1, 5)

# Arrays with NULLs, in the third condition of a join by ranges.
query
WITH t AS (SELECT i AS id, i % 10 AS k, nullif(i % 7, 0) AS n FROM generate_series(1, 1100) g(i))
SELECT count(*) FROM t x JOIN t y ON x.id >= y.id AND x.id < y.id + 20 AND ARRAY[x.k, x.n] > ARRAY[y.k, y.n]
----
10461

# A DECIMAL with few digits before its point is compared with larger integers.
statement ok
CREATE TABLE fine (id INT PRIMARY KEY, n BIGINT, d DECIMAL(38,30)); INSERT INTO fine VALUES (1, 5000000000, 1), (2, 0, 2)

query
SELECT id, bool_or(d > 1000000000), bool_or(d < n), bool_or(d IN (2, 1000000000)), bool_or(d BETWEEN -1000000000 AND 1) FROM fine GROUP BY id ORDER BY id
----
1|false|true|false|true
2|false|false|true|false

# Tests that NULL passes, beside OR, over a file whose columns hold only NULLs or one value.
statement ok
CREATE TABLE unknowns (id INT PRIMARY KEY, n INT, b BOOLEAN, five INT) WITH (TYPE = 'SHARED')

statement ok
INSERT INTO unknowns VALUES (1, NULL, NULL, 5), (2, NULL, NULL, NULL)

query
SELECT (SELECT count(*) FROM unknowns WHERE n IS DISTINCT FROM 5 OR n <> 5),
       (SELECT count(*) FROM unknowns WHERE NOT (n IS NOT DISTINCT FROM 5) OR n <> 5),
       (SELECT count(*) FROM unknowns WHERE b IS NOT TRUE OR b IS NOT FALSE),
       (SELECT count(*) FROM unknowns WHERE NOT (b IS TRUE) OR NOT (b IS FALSE)),
       (SELECT count(*) FROM unknowns WHERE five IS DISTINCT FROM 5 OR five > 7)
FROM generate_series(1, 1) x, generate_series(1, 1) y
----
2|2|2|2|1

# A subquery in the ON of an outer join, and then a join without an equality.
query
SELECT a.id, c.id FROM a LEFT JOIN a b ON b.id = (SELECT max(id) - 3 FROM a) LEFT JOIN a c ON b.y < c.x WHERE a.id < 3 ORDER BY 1
----
1|NULL
2|NULL

query
SELECT a.id, c.id FROM a LEFT JOIN a b ON b.id = (SELECT 1) JOIN a c ON a.y < c.x ORDER BY 1, 2
----
1|2
1|3
1|5
2|3

statement error out of range
SELECT stddev(x) FROM (VALUES (1e308::float8), (-1e308)) v(x)

query
WITH RECURSIVE r(i, n) AS (SELECT 1, ARRAY[] UNION ALL SELECT i + 1, n || i FROM r WHERE i < 2) SELECT n FROM r ORDER BY i
----
[]
[1]

query
WITH RECURSIVE r(i, n) AS (SELECT 1, ARRAY[] UNION ALL SELECT i + 1, ARRAY['a'] FROM r WHERE i < 2) SELECT n FROM r WHERE i = 2
----
[a]

# The frame of a NULL is its peers, whatever the offsets are.
query
SELECT x, count(*) OVER (ORDER BY x RANGE BETWEEN 2 FOLLOWING AND 1 FOLLOWING) FROM (VALUES (1), (NULL::int)) v(x) ORDER BY x
----
1|0
NULL|1

# An aggregate evaluates a volatile filter once for each row.
query
SELECT avg(10.00::numeric(10,2)) FILTER (WHERE random() < 0.5) = 10, stddev(random()) > 0 FROM generate_series(1, 1000)
----
true|true

query
SELECT sum(now() - now()) = interval '0' FROM generate_series(1, 3)
----
true

statement error in a subquery
SELECT sum(random() * interval '1 hour') FROM generate_series(1, 3)

query
SELECT '1-2' IN (SELECT interval '1 year 2 months'), (SELECT count(*) FROM (SELECT a.id FROM a, b WHERE false ORDER BY current_schema()) s)
----
true|0

statement error Ambiguous reference to field id
SELECT a.id, b.id FROM a, b ORDER BY id + 0

statement error A subquery cannot be the sort key here
SELECT sum(id) OVER (ORDER BY (SELECT 1) RANGE BETWEEN 2 FOLLOWING AND 1 FOLLOWING) FROM (VALUES (1), (2)) v(id)

statement error A subquery cannot be the sort key here
SELECT mode() WITHIN GROUP (ORDER BY (SELECT 1)) FROM (VALUES (1), (2)) v(id)
