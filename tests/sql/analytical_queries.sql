# Joins, grouping, windows, CTEs: what the analytical engine answers.

statement ok
CREATE TABLE dept (id INT PRIMARY KEY, name TEXT) WITH (TYPE = 'SHARED')

statement ok
CREATE TABLE emp (id INT PRIMARY KEY, dept INT, name TEXT, pay DECIMAL(10,2), boss INT) WITH (TYPE = 'SHARED')

statement count 3
INSERT INTO dept (id, name) VALUES (1, 'dev'), (2, 'ops'), (3, 'none')

statement count 5
INSERT INTO emp (id, dept, name, pay, boss) VALUES (1, 1, 'Ann', 100.50, NULL), (2, 1, 'Bob', 80, 1), (3, 2, 'Cid', 70.25, 1), (4, 2, 'Dan', NULL, 3), (5, NULL, 'Eve', 60, 3)

query
SELECT d.name, COUNT(e.id), SUM(e.pay) FROM dept d LEFT JOIN emp e ON e.dept = d.id GROUP BY d.name ORDER BY d.name
----
dev|2|180.50
none|0|NULL
ops|2|70.25

query
SELECT e.name, b.name FROM emp e LEFT JOIN emp b ON e.boss = b.id ORDER BY e.id
----
Ann|NULL
Bob|Ann
Cid|Ann
Dan|Cid
Eve|Cid

query
WITH RECURSIVE chain(id, depth) AS (SELECT id, 0 FROM emp WHERE boss IS NULL UNION ALL SELECT e.id, c.depth + 1 FROM emp e JOIN chain c ON e.boss = c.id) SELECT id, depth FROM chain ORDER BY id
----
1|0
2|1
3|1
4|2
5|2

query
SELECT name, ROW_NUMBER() OVER (PARTITION BY dept ORDER BY pay DESC NULLS LAST) FROM emp WHERE dept IS NOT NULL ORDER BY id
----
Ann|1
Bob|2
Cid|1
Dan|2

query
SELECT dept FROM emp GROUP BY dept HAVING COUNT(*) > 1 ORDER BY dept DESC
----
2
1

query
SELECT DISTINCT dept FROM emp ORDER BY dept
----
1
2
NULL

query
SELECT name FROM emp WHERE pay = (SELECT MAX(pay) FROM emp)
----
Ann

query
SELECT name FROM dept d WHERE EXISTS (SELECT 1 FROM emp e WHERE e.dept = d.id AND e.pay > 90)
----
dev

query
SELECT name FROM emp WHERE dept IN (SELECT id FROM dept WHERE name = 'ops') ORDER BY name
----
Cid
Dan

query
SELECT name FROM dept UNION SELECT name FROM emp ORDER BY name LIMIT 3
----
Ann
Bob
Cid

query
SELECT STRING_AGG(name, ',' ORDER BY name) FROM emp WHERE dept = 1
----
Ann,Bob

query
SELECT COUNT(*) FILTER (WHERE dept = 1), COUNT(DISTINCT dept), AVG(id) FROM emp
----
2|2|3.0

query
SELECT dept, name, COUNT(*) FROM emp WHERE dept = 1 GROUP BY ROLLUP (dept, name) ORDER BY dept NULLS LAST, name NULLS LAST
----
1|Ann|1
1|Bob|1
1|NULL|2
NULL|NULL|2

# Beside a primary key, subtotals keep the other columns, but not those that they sum over.
query
SELECT id, name, dept, count(*) FROM emp WHERE id <= 2 GROUP BY id, ROLLUP (dept) ORDER BY id, dept NULLS LAST
----
1|Ann|1|1
1|Ann|NULL|1
2|Bob|1|1
2|Bob|NULL|1

query
SELECT id, dept::int, grouping(dept::int) FROM emp WHERE id = 1 GROUP BY id, ROLLUP (dept::int) ORDER BY 3
----
1|1|0
1|NULL|1

statement error position or the alias
SELECT id, (SELECT max(id) FROM dept) FROM emp GROUP BY id, ROLLUP ((SELECT max(id) FROM dept))

query
SELECT id, (SELECT max(id) FROM dept) AS last FROM emp WHERE id = 1 GROUP BY id, ROLLUP (last) ORDER BY 2 NULLS LAST
----
1|3
1|NULL

statement error GROUP BY
SELECT id, name FROM emp GROUP BY ROLLUP (id)

# An output that is a key is NULL in subtotals. What is only spelled like it is not.
query
SELECT 2024 y, dept, count(*) FROM emp WHERE dept = 1 GROUP BY ROLLUP (y, dept) ORDER BY 1, 2
----
2024|1|2
2024|NULL|2
NULL|NULL|2

query
SELECT 'Ann' k, 'Ann' l, count(*) FROM emp GROUP BY ROLLUP (k), name HAVING name = 'Ann' ORDER BY k
----
Ann|Ann|1
NULL|Ann|1

query
SELECT dept x, dept y, count(*) FROM emp WHERE dept = 1 GROUP BY ROLLUP (x, y) ORDER BY 1, 2
----
1|1|2
1|NULL|2
NULL|NULL|2

query
SELECT *, dept + 1 FROM (SELECT dept FROM emp) e GROUP BY ROLLUP (1) HAVING dept = 1
----
1|2

statement error delimiter that is not constant
SELECT string_agg(name, id::text) FROM emp

# The bound of a frame may lie beyond the type of its key.
query
SELECT n, count(*) OVER (ORDER BY n RANGE BETWEEN 10 PRECEDING AND 10 FOLLOWING)
FROM (VALUES (2147483647::int), (2147483640::int), ((-2147483647)::int)) v (n) ORDER BY n
----
-2147483647|1
2147483640|2
2147483647|2

# Nothing of the engine's own world can be reached.
statement error
SELECT * FROM read_csv('/etc/passwd')

statement error
SELECT * FROM '/etc/passwd'

statement error
SELECT * FROM duckdb_settings()

statement error
COPY emp TO '/tmp/x'

statement error
ATTACH '/tmp/x' AS y

statement error
PRAGMA version

statement error
INSTALL httpfs

statement error Invalid function
SELECT getenv('HOME')

statement error
SELECT e.id FROM emp e JOIN dept d ON d.id = e.nocolumn

statement error
SELECT id, COUNT(*) FROM emp

statement ok
UPDATE emp SET pay = 1 WHERE id = (SELECT MAX(id) FROM emp)

query
SELECT id, pay FROM emp WHERE pay = 1
----
5|1.00

statement count 2
DELETE FROM emp WHERE boss IN (SELECT id FROM emp WHERE name = 'Cid')

query
SELECT COUNT(*) FROM emp
----
3

# Conditions of a correlated subquery that are no equalities decide too.
statement ok
CREATE TABLE bk (id INT PRIMARY KEY, s INT, e INT) WITH (TYPE = 'SHARED')

statement count 5
INSERT INTO bk (id, s, e) VALUES (1, 1, 5), (2, 4, 8), (3, 10, 12), (4, 12, 14), (5, 13, 20)

query
SELECT id FROM bk a WHERE NOT EXISTS (SELECT 1 FROM bk b WHERE b.id <> a.id AND b.s < a.e AND b.e > a.s) ORDER BY id
----
3

query
SELECT id, EXISTS (SELECT 1 FROM bk b WHERE b.id <> a.id AND b.s < a.e AND b.e > a.s) FROM bk a ORDER BY id
----
1|true
2|true
3|false
4|true
5|true

statement count 1
DELETE FROM bk WHERE NOT EXISTS (SELECT 1 FROM bk b WHERE b.id <> bk.id AND b.s < bk.e AND b.e > bk.s)

query
SELECT count(*) FROM bk
----
4

# Dates before the year 1 are the same in both engines.
statement ok
CREATE TABLE eras (id INT PRIMARY KEY, d DATE, at TIMESTAMP) WITH (TYPE = 'SHARED')

statement ok
INSERT INTO eras (id, d, at) VALUES (1, '0044-03-15 BC', '0044-03-15 10:00:00.5 BC'), (2, '0044-03-15', '0044-03-15 10:00:00.5')

query
SELECT id FROM eras WHERE d = '0044-03-15 BC'
----
1

query
SELECT id FROM eras AS e(id) WHERE d = '0044-03-15 BC' AND at IN ('0044-03-15 10:00:00.5 BC', '2024-01-01')
----
1

query
SELECT id FROM eras AS e(id) WHERE d NOT IN ('0044-03-15 BC', '2024-01-01')
----
2

# As many grouping sets as in PostgreSQL.
statement error too many grouping sets (maximum 4096)
SELECT count(*) FROM eras GROUP BY CUBE (id, id + 1, id + 2, id + 3, id + 4, id + 5, id + 6, id + 7, id + 8, id + 9, id + 10, id + 11, id + 12)

# Arrays are made of constant texts, too.
query
SELECT ARRAY_LENGTH(STRING_TO_ARRAY('a,b', ',')), ARRAY_LENGTH(CAST('[1,' || '2]' AS INT[])), ARRAY_LENGTH(REGEXP_SPLIT_TO_ARRAY('a b c', ' +'))
----
2|2|3

# NULL equals nothing, in an array neither.
query
SELECT ARRAY[1, 2] @> ARRAY[1, NULL], ARRAY[1, 2] @> ARRAY[1], ARRAY[1] <@ ARRAY[2, 1], ARRAY[1, NULL] && ARRAY[1]
----
false|true|true|true

# Nothing is rounded to the scale of a column without a word.
user root

statement ok
CREATE TABLE prices (id INT PRIMARY KEY, d DECIMAL(10, 2)) WITH (TYPE = 'SHARED')

statement ok
INSERT INTO prices VALUES (1, 10.25), (2, 0.10)

query
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY d) = 5.175, median(d) = 5.175, percentile_cont(0) WITHIN GROUP (ORDER BY d DESC) FROM prices
----
true|true|10.25

query
SELECT percentile_cont('0') WITHIN GROUP (ORDER BY d DESC), percentile_cont('1') WITHIN GROUP (ORDER BY d DESC) FROM prices
----
10.25|0.1

query
WITH RECURSIVE r(i, x) AS (SELECT 1, d FROM prices WHERE id = 2 UNION ALL SELECT i + 1, x * 1.04 FROM r WHERE i < 101) SELECT round(max(x), 2) FROM r
----
5.05

query
WITH RECURSIVE r(i, x, before) AS (SELECT 1, 0, 0 UNION ALL SELECT i + 1, x + d, x FROM r JOIN prices ON id = i) SELECT round(max(x), 2), round(max(before), 2) FROM r
----
10.35|10.25

query
WITH RECURSIVE r(i, x) AS (SELECT 1, DATE '2026-01-01' UNION ALL SELECT i + 1, x + INTERVAL '12 hours' FROM r WHERE i < 3) SELECT max(x) = TIMESTAMP '2026-01-02' FROM r
----
true

query
SELECT percentile_disc(1 - 1) WITHIN GROUP (ORDER BY id DESC), median(12345678901234567.89 + d) FROM prices
----
2|12345678901234573.065

query
SELECT n, median(g::DECIMAL(5, 1)) FROM generate_series(1, 5) n JOIN generate_series(1, 5) g ON g <= n GROUP BY n ORDER BY n
----
1|1.00
2|1.50
3|2.00
4|2.50
5|3.00

query
WITH RECURSIVE r(n, x, previous) AS (SELECT 1, 1, NULL UNION ALL SELECT n + 1, x / 2.0, n FROM r WHERE x > 1e-12 AND n < 1000) SELECT count(*), max(previous) FROM r
----
41|40

statement error cannot override PARTITION BY
SELECT sum(id) OVER (w PARTITION BY id) FROM prices WINDOW w AS ()

# A window over all rows keeps the order of a sorted input.
query
SELECT array_agg(id) OVER (), count(*) OVER () FROM (SELECT id FROM prices ORDER BY id DESC) s LIMIT 1
----
[2,1]|2

# Calls that DuckDB would not survive, or could not be interrupted in.
statement error out of range
SELECT lag(1, -9223372036854775808) OVER ()

statement error out of range
SELECT lead(i, -9223372036854775807 - 1, 0) OVER () FROM generate_series(1, 3) g(i)

statement error makes at most 16000000 instants
SELECT generate_series('2000-01-01'::timestamp, '9000-01-01'::timestamp, interval '1 microsecond')

statement error makes at most 16000000 instants
SELECT count(*) FROM (SELECT '9000-01-01'::timestamp AS t) s, generate_series(s.t, '2000-01-01', '-1 microsecond')

statement error makes at most 16000000 instants
SELECT generate_series('2000-01-01'::date + i, '2020-01-01', '1 minute') FROM (SELECT i::int FROM generate_series(1, 100) g(i)) s

query
SELECT generate_series('2000-01-01'::date, '2000-03-01', '1 month')::text, generate_series(5, 1, -3), generate_series(NULL::timestamp, '2000-01-01', '1 day')
----
2000-01-01 00:00:00|5|NULL
2000-02-01 00:00:00|2|NULL
2000-03-01 00:00:00|NULL|NULL

statement error a delimiter may have 255 bytes
SELECT string_to_array(repeat('a', 400000), repeat('a', 200000) || 'b')

statement error reads at most 128 MiB
SELECT sum(ascii(right(repeat('é', 4000000), i))) FROM generate_series(1, 300) g(i)

statement error reads at most 128 MiB
SELECT sum(ascii(substr(repeat('é', 400000), 390000 + i, 1))) FROM generate_series(1, 300) g(i)

query
SELECT json_agg(j ORDER BY j::text) FROM (SELECT '{"a":1}'::json AS j UNION ALL SELECT NULL) s
----
[{"a":1},null]

query
SELECT right(t, n), substr(t, n), count(*) FROM (VALUES ('abc', 1), ('abc', 1), ('abd', 2)) v(t, n) GROUP BY right(t, n), substr(t, n) ORDER BY 1
----
bd|bd|1
c|abc|2

query
SELECT string_agg(DISTINCT substr(t, n), ',' ORDER BY substr(t, n)) FROM (VALUES ('abc', 1), ('abc', 1), ('abd', 2)) v(t, n)
----
abc,bd

query
SELECT count(*) FROM (SELECT generate_series(d, d + INTERVAL '1 day', '12 hours') FROM generate_series(TIMESTAMP '2024-01-01', TIMESTAMP '2024-01-01', INTERVAL '1 day') d) s
----
3

statement error takes no DISTINCT or ORDER BY
SELECT ntile(2 ORDER BY x) OVER (ROWS BETWEEN 1 FOLLOWING AND 1 FOLLOWING) FROM generate_series(1, 1) t(x)

statement error must not contain columns
SELECT mode(x) OVER (ORDER BY x ROWS BETWEEN x % 9 FOLLOWING AND x % 7 FOLLOWING) FROM generate_series(1, 100) t(x)

statement error no frame with EXCLUDE
SELECT count(DISTINCT x) OVER w FROM generate_series(1, 100000) t(x) WINDOW w AS (ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING EXCLUDE CURRENT ROW)

statement error makes at most 16000000 instants
SELECT generate_series(timestamp '2000-01-01', timestamp '200000-12-31', interval '1 month') LIMIT 1

query
SELECT length(string_agg('a', ',') OVER ()), length((json_agg(1) OVER w)::text), length(string_agg('a', ',' ORDER BY x % 1) OVER (PARTITION BY x % 1)),
  length(string_agg('a', ',') OVER (w ORDER BY x % 1 ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING))
FROM generate_series(1, 2049) x WINDOW w AS (PARTITION BY x % 1) LIMIT 1
----
4097|4099|4097|4097

query
SELECT x, string_agg(x::text, '') OVER (), sum(x) OVER (ROWS greatest(1, 0) PRECEDING), lag(x, x - 1) OVER (), rank() OVER w, cume_dist() OVER w, ntile(2) OVER (), first_value(x) OVER w
FROM generate_series(1, 3) x WINDOW w AS (ROWS 1 PRECEDING) ORDER BY x
----
1|123|1|1|1|1.0|1|1
2|123|3|1|1|1.0|1|1
3|123|5|1|1|1.0|2|2

statement error cannot be NULL
SELECT percentile_cont(NULL::double[]) WITHIN GROUP (ORDER BY x) FROM generate_series(1, 3) x

query
SELECT percentile_cont(ARRAY[0.5]) WITHIN GROUP (ORDER BY x) FILTER (WHERE x > 1) FROM generate_series(1, 3) x
----
[2.5]

query
SELECT array_agg(DISTINCT x ORDER BY x DESC) FILTER (WHERE 6 / x > 2), array_agg(DISTINCT x ORDER BY x) FILTER (WHERE x > (SELECT 2)),
  regr_count(DISTINCT x % 2, 1), count(*) FILTER (WHERE NULL)
FROM generate_series(1, 3) x
----
["2","1"]|["3"]|2|0

# The highest and lowest instants stand for "never" and "always".
statement ok
CREATE TABLE ends (id INT PRIMARY KEY, at TIMESTAMP NOT NULL);
INSERT INTO ends VALUES (1, 9223372036854775807), (2, -9223372036854775807), (3, 5), (4, 6)

statement ok
DELETE FROM ends WHERE id = 4

query
SELECT DISTINCT at FROM ends WHERE at BETWEEN -9223372036854775807 AND 9223372036854775807 ORDER BY at
----
-9223372036854775807
5
9223372036854775807

query
SELECT count(*), count(*) FILTER (WHERE NULL) FROM ends WHERE at < 9223372036854775807 AND at > -9223372036854775806
----
1|0

statement error an aggregate over columns of an outer query
SELECT 1 FROM (VALUES (1)) x(a) WHERE (a, a) NOT IN (SELECT 1, (SELECT max((SELECT y.b)) FILTER (WHERE y.b > 0)) FROM (SELECT x.a AS b) y GROUP BY y.b)

query
SELECT (SELECT max(x)), (SELECT count(*) FILTER (WHERE y > max_x) FROM generate_series(1, 5) y) FROM generate_series(1, 3) x, (SELECT 3 AS max_x) m GROUP BY max_x
----
3|2

statement error not allowed in window definitions
SELECT rank() OVER (ORDER BY (SELECT rank() OVER ()))

# A grouping collects lists for these aggregates. The second group has only NULL.
query
SELECT g, max(s), min(ARRAY[s]), string_agg(s, '-' ORDER BY n DESC), array_agg(n ORDER BY s DESC NULLS LAST, n) FILTER (WHERE n <> 2),
  string_agg(DISTINCT s, '' ORDER BY s), mode() WITHIN GROUP (ORDER BY n DESC), median(n), percentile_disc(ARRAY[0, 0.5]) WITHIN GROUP (ORDER BY n DESC)
FROM (VALUES (1, 1, 'b'), (1, 2, 'a'), (1, 3, NULL), (1, 4, 'b'), (2, NULL, NULL)) v(g, n, s) GROUP BY g ORDER BY g
----
1|b|["a"]|b-a-b|[1,4,3]|ab|4|2.5|[4,3]
2|NULL|[null]|NULL|NULL|NULL|NULL|NULL|NULL

statement error range
SELECT percentile_cont(-0.5) WITHIN GROUP (ORDER BY i) FROM generate_series(1, 3) s(i) GROUP BY i

statement error must appear in the argument list
SELECT array_agg(DISTINCT i ORDER BY -i) FROM generate_series(1, 3) s(i) GROUP BY i

# Rows with equal keys keep their order, so two arrays line up.
query
SELECT array_agg(n ORDER BY k), array_agg(s ORDER BY k), any_value(s ORDER BY k), array_position(ARRAY[percentile_disc(0.5) WITHIN GROUP (ORDER BY n)], 2)
FROM (VALUES (1, 'b', 1), (2, 'z', 0), (3, 'a', 0)) v(n, s, k) GROUP BY n > 0
----
[2,3,1]|["z","a","b"]|z|1

# A subquery that uses no outer column is no grouping, and need not keep its values.
query
SELECT (SELECT approx_median(i % 3) FROM generate_series(1, 9000000) s(i)) FROM generate_series(1, 1) o(k)
----
1

# Ordering the joins of a thousand would outlast the time of the statement.
statement error more than 200 tables
SELECT 1 WHERE 1 IN ((SELECT 0), (SELECT 1), (SELECT 2), (SELECT 3), (SELECT 4), (SELECT 5), (SELECT 6), (SELECT 7), (SELECT 8), (SELECT 9), (SELECT 10), (SELECT 11), (SELECT 12), (SELECT 13), (SELECT 14), (SELECT 15), (SELECT 16), (SELECT 17), (SELECT 18), (SELECT 19), (SELECT 20), (SELECT 21), (SELECT 22), (SELECT 23), (SELECT 24), (SELECT 25), (SELECT 26), (SELECT 27), (SELECT 28), (SELECT 29), (SELECT 30), (SELECT 31), (SELECT 32), (SELECT 33), (SELECT 34), (SELECT 35), (SELECT 36), (SELECT 37), (SELECT 38), (SELECT 39), (SELECT 40), (SELECT 41), (SELECT 42), (SELECT 43), (SELECT 44), (SELECT 45), (SELECT 46), (SELECT 47), (SELECT 48), (SELECT 49), (SELECT 50), (SELECT 51), (SELECT 52), (SELECT 53), (SELECT 54), (SELECT 55), (SELECT 56), (SELECT 57), (SELECT 58), (SELECT 59), (SELECT 60), (SELECT 61), (SELECT 62), (SELECT 63), (SELECT 64), (SELECT 65), (SELECT 66), (SELECT 67), (SELECT 68), (SELECT 69), (SELECT 70), (SELECT 71), (SELECT 72), (SELECT 73), (SELECT 74), (SELECT 75), (SELECT 76), (SELECT 77), (SELECT 78), (SELECT 79), (SELECT 80), (SELECT 81), (SELECT 82), (SELECT 83), (SELECT 84), (SELECT 85), (SELECT 86), (SELECT 87), (SELECT 88), (SELECT 89), (SELECT 90), (SELECT 91), (SELECT 92), (SELECT 93), (SELECT 94), (SELECT 95), (SELECT 96), (SELECT 97), (SELECT 98), (SELECT 99), (SELECT 100), (SELECT 101), (SELECT 102), (SELECT 103), (SELECT 104), (SELECT 105), (SELECT 106), (SELECT 107), (SELECT 108), (SELECT 109), (SELECT 110), (SELECT 111), (SELECT 112), (SELECT 113), (SELECT 114), (SELECT 115), (SELECT 116), (SELECT 117), (SELECT 118), (SELECT 119), (SELECT 120), (SELECT 121), (SELECT 122), (SELECT 123), (SELECT 124), (SELECT 125), (SELECT 126), (SELECT 127), (SELECT 128), (SELECT 129), (SELECT 130), (SELECT 131), (SELECT 132), (SELECT 133), (SELECT 134), (SELECT 135), (SELECT 136), (SELECT 137), (SELECT 138), (SELECT 139), (SELECT 140), (SELECT 141), (SELECT 142), (SELECT 143), (SELECT 144), (SELECT 145), (SELECT 146), (SELECT 147), (SELECT 148), (SELECT 149), (SELECT 150), (SELECT 151), (SELECT 152), (SELECT 153), (SELECT 154), (SELECT 155), (SELECT 156), (SELECT 157), (SELECT 158), (SELECT 159), (SELECT 160), (SELECT 161), (SELECT 162), (SELECT 163), (SELECT 164), (SELECT 165), (SELECT 166), (SELECT 167), (SELECT 168), (SELECT 169), (SELECT 170), (SELECT 171), (SELECT 172), (SELECT 173), (SELECT 174), (SELECT 175), (SELECT 176), (SELECT 177), (SELECT 178), (SELECT 179), (SELECT 180), (SELECT 181), (SELECT 182), (SELECT 183), (SELECT 184), (SELECT 185), (SELECT 186), (SELECT 187), (SELECT 188), (SELECT 189), (SELECT 190), (SELECT 191), (SELECT 192), (SELECT 193), (SELECT 194), (SELECT 195), (SELECT 196), (SELECT 197), (SELECT 198), (SELECT 199), (SELECT 200))

# Only a condition that filters a table shows its deleted rows.
statement ok
CREATE TABLE halved (id INT PRIMARY KEY); CREATE TABLE intact (id INT PRIMARY KEY);
INSERT INTO halved VALUES (1), (2); INSERT INTO intact VALUES (1), (2); DELETE FROM halved WHERE id = 2

query
SELECT h.id FROM halved h LEFT JOIN intact i ON i.id = h.id AND NOT h._deleted
----
1

query sorted
SELECT h.id, i.id FROM intact i FULL JOIN halved h ON i.id = h.id AND NOT h._deleted
----
1|1
NULL|2

query
SELECT id, (SELECT count(*) FROM intact WHERE NOT h._deleted) FROM halved h
----
1|2

query sorted
SELECT i.id, h.id FROM intact i LEFT JOIN halved h ON i.id = h.id AND h._deleted
----
1|NULL
2|2

query
SELECT id FROM halved h WHERE EXISTS (SELECT 1 FROM intact i WHERE i.id = h.id AND h._deleted)
----
2

# Behind RECURSIVE, a UNION that does not name itself is an ordinary one.
query
WITH RECURSIVE seeds(x) AS (SELECT 0 UNION ALL SELECT 0.000000000001::decimal(20, 12) ORDER BY 1 DESC LIMIT 1),
  steps(x, n) AS (SELECT x, 1 FROM seeds UNION ALL SELECT x, n + 1 FROM steps WHERE n < 2)
SELECT x::text, n FROM steps ORDER BY n
----
0.000000000001|1
0.000000000001|2

statement error must stand before
WITH RECURSIVE early AS (SELECT id FROM intact), intact(id) AS (SELECT 77) SELECT * FROM early

query
WITH RECURSIVE early AS (WITH late AS (SELECT 1 x) SELECT * FROM late), late AS (SELECT 2 x) SELECT * FROM early, late
----
1|2
