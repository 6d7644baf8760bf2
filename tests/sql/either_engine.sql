# Answers that must not depend on the engine, nor on whether the rows are flushed.

statement ok
CREATE TABLE t (id BIGINT PRIMARY KEY, a INT, s TEXT);
INSERT INTO t VALUES (1, 10, 'x'), (2, 30, 'y')

# An element of an array is cast as a single value is.

statement error 1.6
DELETE FROM t WHERE id = ANY(('{1.6' || '}')::bigint[])

statement error 1.6
SELECT '[1.6]'::int[]

statement error 1.6
SELECT ARRAY['1.6']::int[]

statement error 1.6
SELECT '[[1],[1.6]]'::int[][]

statement error json
SELECT ARRAY['t']::json[]

query
SELECT ('{' || a || ',NULL}')::int[], ARRAY[a]::text[], ARRAY[a / 4.0]::int[], '[[1],[2,3]]'::int[][], TRY_CAST('{1.6,' || a || '}' AS int[]),
  ARRAY[]::date[], NULL::int[], ARRAY[NULL]::date[] FROM t WHERE id = 1
----
[10,null]|["10"]|[2]|[[1],[2,3]]|[null,10]|[]|NULL|[null]

statement error 1.6
SELECT array_contains(ARRAY[2], '1.6')

statement error 1.6
SELECT ARRAY[2] = '[1.6]'

query
SELECT ARRAY[2] = '{2}', array_append(ARRAY[1], '2'), array_cat(ARRAY[1], '{2,3}')
----
true|[1,2]|[1,2,3]

# One parser reads intervals.

statement ok
CREATE TABLE spans (id INT PRIMARY KEY, ts TIMESTAMP, s TEXT);
INSERT INTO spans VALUES (1, '2020-01-01', '1 day 7200'), (2, '2020-01-01', '-1 days +02:00:00'), (3, '2020-01-01', NULL)

query
SELECT (ts + interval '1 day 2')::text, (ts - interval '3600')::text, (ts + interval '+1 day')::text, (ts + interval '.5 days')::text
FROM spans WHERE s > '1'
----
2020-01-02 00:00:02|2019-12-31 23:00:00|2020-01-02 00:00:00|2020-01-01 12:00:00

query
SELECT (ts + s::interval)::text, s::interval = '1 day 7200', (s::interval + '60')::text FROM spans ORDER BY id
----
2020-01-02 02:00:00|true|1 day 02:01:00
2019-12-31 02:00:00|false|-1 days +02:01:00
NULL|NULL|NULL

query
SELECT x::interval::text FROM unnest(ARRAY['1 02:30:00', '1.5 months', '1.5 years', '-1-2', '@ 2 days 1 hour ago', 'P1Y2M3DT4H5M6.5S', '100:00', '1:30.5']) x
----
1 day 02:30:00
1 mon 15 days
1 year 6 mons
-1 years -2 mons
-2 days -01:00:00
1 year 2 mons 3 days 04:05:06.5
100:00:00
00:01:30.5

query
SELECT count(*), max(date_bin('1 day 7200', g, TIMESTAMP '2020-01-01'))::text FROM generate_series(TIMESTAMP '2020-01-01', '2020-01-03', '1 day 7200') g
----
2|2020-01-02 02:00:00

query
SELECT count(*) OVER (ORDER BY ts + id * interval '1 hour' RANGE '3600' PRECEDING) FROM spans ORDER BY id
----
1
2
2

statement error invalid input syntax for type interval
SELECT ts + interval '1 day 2 days' FROM spans

statement error out of range
SELECT interval '99999999999999999999999999999999999999999 days'

statement error out of range
SELECT interval '99999999999999999999999 us -18446744073709551.616 ms'

# Aggregates, windows and table functions have types.

query
WITH RECURSIVE r(n, x) AS (SELECT 1, NULL UNION ALL SELECT n + 1, (SELECT median(a) FROM t) FROM r WHERE n < 2) SELECT n, x::text FROM r
----
1|NULL
2|20

query
WITH RECURSIVE r(n, x) AS (SELECT 1, 0 UNION ALL SELECT n + 1, (SELECT stddev(a) FROM t) FROM r WHERE n < 2) SELECT max(x) > 14.1 FROM r
----
true

query
WITH RECURSIVE r(n, x, y) AS (SELECT 1, NULL, 0 UNION ALL SELECT n + 1, y, y + 0.5::double FROM r WHERE n < 3) SELECT max(x) FROM r
----
0.5

query
SELECT factorial(ntile(2) OVER (ORDER BY id) + 3)::text FROM t ORDER BY factorial(ntile(2) OVER (ORDER BY id) + 3)
----
24
120

statement error 1.4
SELECT n = '1.4' FROM (SELECT ntile(1) OVER () n) q

statement error 1.4
SELECT n = '1.4' FROM unnest(ARRAY[7]) WITH ORDINALITY q(x, n)

statement error 10.4
SELECT percentile_disc(0.5) WITHIN GROUP (ORDER BY a) = '10.4' FROM t

statement error 10.4
SELECT bit_and(a) = '10.4' FROM t

statement error 1.4
SELECT array_max(ARRAY[1]) = '1.4'

statement error needs a known type
SELECT (ARRAY[ARRAY[1]])[1][1] = '1.4'

statement error needs a known type
SELECT round((ARRAY[ARRAY[1.5]])[1][1])

query
SELECT lag(a, 1, (SELECT stddev(a) FROM t)) OVER (ORDER BY id) > 14.1 FROM t
----
true
false

query
SELECT (ARRAY[ARRAY['a']])[1][1] = 'a', (ARRAY[ARRAY['a']])[1][1] LIKE 'a%', regexp_replace((interval '1 day')::text, 'd', 'D')
----
true|true|1 Day

statement error needs a known type
SELECT lag(a, 1, (ARRAY[ARRAY[1.5]])[1][1]) OVER () FROM t

statement error needs a known type
WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT (ARRAY[ARRAY[2.5]])[1][1] FROM r WHERE n < 2) SELECT * FROM r

# A value of unknown type is accepted where nothing is rounded.

query
SELECT x > '1 hour', x > '1.5 days', (ARRAY[interval '1 day'])[1] > '1 hour' FROM unnest(ARRAY[interval '1 day']) x
----
true|false|true

query
SELECT (ARRAY[ARRAY[1,2]])[1][1] = '1', (ARRAY[ARRAY[1,2]])[1][2] IN ('1', '2'), (ARRAY[ARRAY['a']])[1][1] = '1 Main St', (ARRAY[ARRAY['a']])[1][1] = '10.0.0.1'
----
true|true|false|false

statement error needs a known type
SELECT (ARRAY[ARRAY[1]])[1][1] IN ('2', ' 14e-1')

query
SELECT lag(a, 1, (ARRAY[ARRAY[7]])[1][1]) OVER w, lead(s, 1, (ARRAY[ARRAY['z']])[1][1]) OVER w, lag(ARRAY[a], 1, (ARRAY[ARRAY[7]])[1]) OVER w FROM t WINDOW w AS (ORDER BY id)
----
7|y|[7]
10|z|[10]

query
WITH RECURSIVE r(n, x) AS (SELECT 1, NULL UNION ALL SELECT (ARRAY[ARRAY[2,3]])[1][n], (ARRAY[ARRAY[5,6]])[1][n] FROM r WHERE n < 3) SELECT n, x::text FROM r
----
1|NULL
2|5
3|6

# Embeddings can be chosen and compared.

statement ok
CREATE TABLE e (id INT PRIMARY KEY, v EMBEDDING(2));
INSERT INTO e VALUES (1, '[1,2]'), (2, NULL), (3, '[3,4]')

query
SELECT coalesce(v, '[0.5,0.5]')::text, (CASE WHEN id = 1 THEN v END)::text, nullif(v, '[1,2]')::text, greatest(v, '[2,2]')::text, row_number() OVER (ORDER BY id)
FROM e ORDER BY id
----
[1,2]|[1,2]|NULL|[2,2]|1
[0.5,0.5]|NULL|NULL|[2,2]|2
[3,4]|NULL|[3,4]|[3,4]|3

query
SELECT DISTINCT id FROM e WHERE v BETWEEN '[1,1]' AND '[2,2]'
----
1

query
SELECT DISTINCT id FROM e WHERE v >= '[3,4]' AND v <= '[9,9]'
----
3

query
SELECT count(v) FROM e a FULL JOIN e b USING (v)
----
2

query
SELECT count(DISTINCT coalesce(v, '[1,2]')) FILTER (WHERE id < 3) FROM e GROUP BY id < 9
----
1

# A volatile operand is evaluated once.

statement ok
CREATE SEQUENCE sq

query
SELECT nextval('sq') > ANY('{100,200,300}'), nextval('sq')
----
false|2

query
SELECT nullif((SELECT nextval('sq')), 0)
----
3

query
SELECT nextval('sq')
----
4

query
SELECT count(*) FROM generate_series(1, 200) g WHERE nullif((random() * 1.4)::int, (SELECT 1)) = 1
----
0

query
SELECT count(*) FROM generate_series(1, 200) g WHERE (SELECT nullif((random() * 1.4)::int, g / g)) = 1
----
0

query
SELECT count(*) FROM generate_series(1, 200) g WHERE (random() * 1.4)::int IN ((SELECT 0), 1) AND (random() * 1.4)::int = ANY(ARRAY[(SELECT 0), 1])
----
200

query
SELECT corr(y, x)::text, regr_slope(y, x)::text, regr_intercept(y, x)::text, regr_r2(y, x)::text, regr_sxx(y, x)::text, regr_syy(y, x)::text
FROM (VALUES ('NaN'::double, 1::double), (2, 2)) v(y, x)
----
NaN|NaN|NaN|NaN|0.5|NaN

# A bare name in ORDER BY means an output. Within an expression it means a column, also an outer one.

query
SELECT (SELECT g AS a FROM generate_series(1, 20) g ORDER BY abs(g - a), g LIMIT 1), (SELECT g AS a FROM generate_series(1, 20) g ORDER BY a DESC LIMIT 1)
FROM t ORDER BY id
----
10|20
20|20

query
SELECT id AS q FROM t, to_tsquery('cat') q ORDER BY q DESC
----
2
1

query
SELECT DISTINCT ON (q) id AS q FROM t, to_tsquery('cat') q ORDER BY q
----
1
2

query
SELECT x.q FROM (SELECT q FROM t, to_tsquery('cat') q WHERE id = 1) x
----
'cat'

# Pages fit together, whichever engine answers them. The rows are written against the order of their keys.

statement ok
CREATE TABLE p (id INT PRIMARY KEY, v INT, w INT);
CREATE INDEX ON p (w);
CREATE VIEW pv AS SELECT v FROM p;
INSERT INTO p SELECT i, i, -i / 2 FROM generate_series(3000, 1, -1) x(i)

query
SELECT v FROM p LIMIT 2 OFFSET 998
----
999
1000

query
SELECT v FROM p LIMIT 2 OFFSET 1000
----
1001
1002

query
SELECT v AS id FROM pv OFFSET 2998
----
2999
3000

query
SELECT v FROM p WHERE v > 5 LIMIT 2
----
6
7

query
SELECT v FROM p WHERE w < 0 LIMIT 3 OFFSET 1001
----
1998
1999
1996

query
SELECT v FROM p ORDER BY v % 2 LIMIT 2 OFFSET 1200
----
2402
2404

# What the row engine can answer, it answers after a flush too.

statement ok
CREATE TABLE u (id INT PRIMARY KEY, n INT, d DATE);
INSERT INTO u VALUES (1, 5, '2020-01-01'), (2, 0, '500000-01-01')

query
SELECT id, 10 / n FROM u ORDER BY n DESC LIMIT 1
----
1|2

query
SELECT id FROM u WHERE d > now()
----
2

query
SELECT n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n + n FROM u WHERE n > 0
----
1000

statement error division by zero
SELECT sum(10 / n) FROM u

statement ok
CREATE SEQUENCE once

query
SELECT nextval('once') FROM u WHERE n >= 0 LIMIT 1
----
1

query
SELECT nextval('once')
----
2

query
SELECT count(*), nextval('once') FROM u
----
2|3

# A wrong value ends a query without LIMIT or OFFSET at once. Only the row engine takes defaults before it meets that value.

statement ok
CREATE SEQUENCE spent;
CREATE TABLE quotients (id BIGINT PRIMARY KEY DEFAULT nextval('spent'), g INT)

statement error division by zero
INSERT INTO quotients (g) SELECT 1 / (id - 2900) FROM p

hot

statement ok
ALTER SEQUENCE spent RESTART

query
SELECT nextval('spent')
----
1

# DuckDB would take whatever lies in its memory for such an offset, also the values of others.

statement error must not be null or negative
SELECT count(*) OVER (ORDER BY id ROWS NULL PRECEDING) FROM t

statement error must not be null or negative
SELECT count(*) OVER (ORDER BY id GROUPS BETWEEN CURRENT ROW AND nullif(1, 1) FOLLOWING) FROM t

statement error must not be null or negative
SELECT count(*) OVER (ORDER BY now() RANGE NULL::interval PRECEDING) FROM t

statement error must not be null or negative
SELECT count(*) OVER (ORDER BY id ROWS -3 PRECEDING) FROM t

query
SELECT count(*) OVER (ORDER BY d RANGE 0.1 PRECEDING), count(*) OVER (ORDER BY d ROWS 3 - 2 PRECEDING)
FROM (VALUES (0.7::decimal(4,2)), (0.8::decimal(4,2))) v(d) ORDER BY d
----
1|1
2|2

# A table hides an outer one of its name.

statement error No field named t.id
DELETE FROM t WHERE id IN (SELECT t.id FROM (SELECT 1 AS y) t)

# A text takes the type in which all of its neighbours meet.

statement ok
CREATE TABLE meeting (id INT PRIMARY KEY, day DATE, at TIMESTAMP, y BYTES, d DECIMAL(4,2), r REAL);
INSERT INTO meeting VALUES (1, '2020-01-01', '2020-01-01 05:00', '\x6162', 12.5, 0.1)

query
SELECT greatest(day, at, '2020-01-01 10:00') > at, '2020-01-01 10:00' BETWEEN day AND at, encode(y || '\x4142', 'hex'), d + '100' + '0.123456789012',
  date('0044-03-15 BC' || left(id::text, 0))::text FROM meeting
----
true|false|61624142|112.623456789012|0044-03-15 BC

query
SELECT greatest(day, at, '2020-01-01 10:00') > at, '2020-01-01 10:00' BETWEEN day AND at, encode(y || '\x4142', 'hex'), d + '100' + '0.123456789012',
  date('0044-03-15 BC' || left(id::text, 0))::text FROM meeting AS analytical(id)
----
true|false|61624142|112.623456789012|0044-03-15 BC

query
SELECT coalesce(r, id, '0') FROM meeting AS analytical(id)
----
0.1

query
SELECT ARRAY[id] || NULL::int[], NULL::text[] || '{a}', NULL::int[] || NULL::int[], '12.504' > ANY (ARRAY[d]), date_part('secs', interval '1.5 s') FROM meeting
----
[1]|["a"]|NULL|true|1.5

query
SELECT regexp_replace('<b>x</b> y <i>z</i>', '<.*?(b|i)>', '', 'g'), regexp_replace('abab', '(a.*?|x)b', '-'), regexp_replace('abab', 'a.*?b|x', '-'),
  regexp_replace('abab', '(a.*?)?(?:b|c)', '-')
----
x y z|-|-|-

statement error takes no FILTER
SELECT row_number() FILTER (WHERE id > 1) OVER (ORDER BY id) FROM t

statement error takes no WITHIN GROUP
SELECT sum(id) WITHIN GROUP (ORDER BY id) FROM t

statement error takes no DISTINCT
SELECT * FROM unnest(DISTINCT ARRAY[1, 1])

# A subquery in the ON of an outer join may concern either side, but not both.
query
SELECT t.id, m.id FROM t LEFT JOIN meeting m ON t.a IN (SELECT id * 30 FROM meeting) WHERE t.id < 3 ORDER BY 1
----
1|NULL
2|1

statement error only one of its sides
SELECT t.id FROM t FULL JOIN meeting m ON EXISTS (SELECT 1 FROM t u WHERE u.id = m.id AND u.a = t.a)

# An outer column in the ON of an outer join.
query
SELECT t.id, (SELECT count(m.id) FROM t u LEFT JOIN meeting m ON m.id = t.id WHERE u.id < 3) FROM t WHERE t.id < 3 ORDER BY 1
----
1|2
2|0

query
SELECT count(DISTINCT r), min(r), max(r), sum(n) FROM (SELECT row_number() OVER (ORDER BY random()) r, count(*) OVER (PARTITION BY random() < 2) n
  FROM generate_series(1, 3000) g(i)) q
----
3000|1|3000|9000000

statement error unnest takes an array
SELECT unnest((true, 1))

# A subquery that calls random() anywhere runs once, also where the SQL for DuckDB needs its value twice.
query
SELECT CASE (SELECT c FROM (VALUES (1), (2)) v0(c) ORDER BY random() LIMIT 1) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (VALUES (1), (2)) v1(c) ORDER BY random() LIMIT 1) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (VALUES (1), (2)) v2(c) ORDER BY random() LIMIT 1) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (VALUES (1), (2)) v3(c) ORDER BY random() LIMIT 1) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (VALUES (1), (2)) v4(c) ORDER BY random() LIMIT 1) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (VALUES (1), (2)) v5(c) ORDER BY random() LIMIT 1) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (VALUES (1), (2)) v6(c) ORDER BY random() LIMIT 1) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (VALUES (1), (2)) v7(c) ORDER BY random() LIMIT 1) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (VALUES (1), (2)) v8(c) ORDER BY random() LIMIT 1) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (VALUES (1), (2)) v9(c) ORDER BY random() LIMIT 1) WHEN 1 THEN 1 WHEN 2 THEN 1 END
----
10

query
SELECT CASE (SELECT c FROM (SELECT 1 + floor(random() * 2)::int AS c) v0) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (SELECT 1 + floor(random() * 2)::int AS c) v1) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (SELECT 1 + floor(random() * 2)::int AS c) v2) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (SELECT 1 + floor(random() * 2)::int AS c) v3) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (SELECT 1 + floor(random() * 2)::int AS c) v4) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (SELECT 1 + floor(random() * 2)::int AS c) v5) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (SELECT 1 + floor(random() * 2)::int AS c) v6) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (SELECT 1 + floor(random() * 2)::int AS c) v7) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (SELECT 1 + floor(random() * 2)::int AS c) v8) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (SELECT c FROM (SELECT 1 + floor(random() * 2)::int AS c) v9) WHEN 1 THEN 1 WHEN 2 THEN 1 END
----
10

query
SELECT CASE (WITH v0 AS (SELECT 1 + floor(random() * 2)::int AS c) SELECT c FROM v0) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (WITH v1 AS (SELECT 1 + floor(random() * 2)::int AS c) SELECT c FROM v1) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (WITH v2 AS (SELECT 1 + floor(random() * 2)::int AS c) SELECT c FROM v2) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (WITH v3 AS (SELECT 1 + floor(random() * 2)::int AS c) SELECT c FROM v3) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (WITH v4 AS (SELECT 1 + floor(random() * 2)::int AS c) SELECT c FROM v4) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (WITH v5 AS (SELECT 1 + floor(random() * 2)::int AS c) SELECT c FROM v5) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (WITH v6 AS (SELECT 1 + floor(random() * 2)::int AS c) SELECT c FROM v6) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (WITH v7 AS (SELECT 1 + floor(random() * 2)::int AS c) SELECT c FROM v7) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (WITH v8 AS (SELECT 1 + floor(random() * 2)::int AS c) SELECT c FROM v8) WHEN 1 THEN 1 WHEN 2 THEN 1 END + CASE (WITH v9 AS (SELECT 1 + floor(random() * 2)::int AS c) SELECT c FROM v9) WHEN 1 THEN 1 WHEN 2 THEN 1 END
----
10

# A name in ORDER BY means a column before an alias that has the name only in another case.
user root

statement ok
CREATE TABLE diary (id INT PRIMARY KEY, day DATE); CREATE VIEW diary_view AS SELECT id, day FROM diary;
INSERT INTO diary VALUES (1, '2024-02-01'), (2, '2024-01-31'), (3, '2024-03-15')

query
SELECT to_char(day, 'DD.MM.') AS "Day" FROM diary ORDER BY day
----
31.01.
01.02.
15.03.

query
SELECT to_char(day, 'DD.MM.') AS "Day" FROM diary_view ORDER BY day
----
31.01.
01.02.
15.03.

query
SELECT to_char(day, 'DD.MM.') AS "Day" FROM diary GROUP BY day ORDER BY day LIMIT 1
----
31.01.

query
SELECT DISTINCT ON (day) to_char(day, 'YYYY') AS "Day" FROM diary ORDER BY day
----
2024
2024
2024

query
SELECT to_char(day, 'DD.MM.') AS "Day" FROM diary ORDER BY "Day"
----
01.02.
15.03.
31.01.

query
SELECT to_char(day, 'DD.MM.') AS "Day" FROM diary GROUP BY day ORDER BY "Day"
----
01.02.
15.03.
31.01.

query
SELECT to_char(day, 'DD.MM.') AS "Shown" FROM diary ORDER BY shown
----
01.02.
15.03.
31.01.

query
SELECT to_char(day, 'DD.MM.') AS "Shown" FROM diary_view ORDER BY shown
----
01.02.
15.03.
31.01.

# The alias stays first where the column is no possible key.
query
SELECT sum(-id) AS "Id" FROM diary GROUP BY day ORDER BY id LIMIT 1
----
-3

query
SELECT DISTINCT -id AS "Id" FROM diary ORDER BY id
----
-3
-2
-1

query
SELECT -id AS "Id" FROM diary GROUP BY 1 ORDER BY id
----
-3
-2
-1

# GROUP BY takes an alias with capitals before the column, unless the column is spelled so too.
query
SELECT id / 2 AS "Id", count(*) FROM diary GROUP BY "Id" ORDER BY 1
----
0|1
1|2

query
SELECT "Id" / 2 AS "Id", count(*) FROM diary GROUP BY "Id" ORDER BY 1
----
0|1
1|1
1|1

query
SELECT "Id", n FROM (SELECT id / 2 AS "Id", count(*) AS n FROM diary GROUP BY "Id") halves ORDER BY 1
----
0|1
1|2

query
SELECT count(*) AS "Id" FROM diary GROUP BY "Id"
----
1
1
1

query
SELECT day::text AS "Id" FROM diary GROUP BY day ORDER BY id LIMIT 1
----
2024-01-31

query
SELECT to_char(day, 'DD.MM.') AS "Day" FROM diary GROUP BY id ORDER BY day
----
31.01.
01.02.
15.03.
