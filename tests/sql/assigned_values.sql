# A value is stored as it was written, whichever engine computes the statement.

statement ok
CREATE TABLE m (id INT PRIMARY KEY, n DECIMAL(18,4), s TEXT, ts TIMESTAMP, d DOUBLE) WITH (TYPE = 'SHARED')

# Digits that a DOUBLE does not hold.
statement count 1
INSERT INTO m (id, n) VALUES ((SELECT 1), 12345678901234.5678)

statement count 1
INSERT INTO m (id, n) SELECT 2, -12345678901234.5678

statement count 2
INSERT INTO m (id, n, d) VALUES ((SELECT 3), 1.5, 0.30000000000000004), (4, 12345678901234.5678, 1e300)

statement count 3
INSERT INTO m (id) VALUES (5), (6), (7)

statement count 1
UPDATE m SET n = 12345678901234.5678 FROM (SELECT 5 AS i) q WHERE id = q.i

statement count 1
UPDATE m SET n = v.n FROM (VALUES (6, 12345678901234.5678), (99, 0.5)) v(i, n) WHERE id = v.i

statement count 1
UPDATE m SET n = CASE WHEN id = 7 THEN 12345678901234.5678 ELSE 0.5 END WHERE id = 7

statement count 2
INSERT INTO m (id, n) SELECT 8, 12345678901234.5678 UNION ALL SELECT 9, 0.5

query
SELECT id, n FROM m ORDER BY id
----
1|12345678901234.5678
2|-12345678901234.5678
3|1.5000
4|12345678901234.5678
5|12345678901234.5678
6|12345678901234.5678
7|12345678901234.5678
8|12345678901234.5678
9|0.5000

# Literals of other columns, and operands, stay DOUBLEs.
query
UPDATE m SET n = v.n, d = v.d FROM (VALUES (9, 1.5, 0.09158478740507359), (99, 1.5, 1e-7)) v(i, n, d) WHERE id = i RETURNING m.d = 0.09158478740507359
----
true

query
UPDATE m SET n = 3.141592653589793 * 3.141592653589793 * 3.141592653589793 WHERE id = 9 RETURNING n
----
31.0063

# One that is too large for the column is no error while it is not chosen.
query
UPDATE m SET n = CASE WHEN id = 0 THEN 123456789012345678.5 ELSE 2.5 END WHERE id = 9 RETURNING n
----
2.5000

query
SELECT d = 0.1 + 0.2 FROM m WHERE id = 3
----
true

# A row does not take the type of its neighbours.
statement count 2
INSERT INTO m (id, ts) VALUES (10, '2020-01-01 10:00'), ((SELECT 11), CAST('2020-01-02' AS DATE))

statement count 3
INSERT INTO m (id, s) VALUES (12, '007'), ((SELECT 13), 5), (14, 1.5)

statement count 2
INSERT INTO m (id, s) VALUES (15, 'yes'), ((SELECT 16), true)

query
SELECT id, COALESCE(s, CAST(ts AS TEXT)) FROM m WHERE id >= 10 ORDER BY id
----
10|2020-01-01 10:00:00
11|2020-01-02 00:00:00
12|007
13|5
14|1.5
15|yes
16|true

# The bulk writes of ORMs, and other ways from a literal to a column.
statement ok
CREATE TABLE bulk (id INT PRIMARY KEY, q DECIMAL(20,8))

statement count 4
INSERT INTO bulk VALUES (1, 0), (2, 0), (3, 0), (4, NULL)

statement ok
UPDATE bulk SET q = (CASE WHEN id = 1 THEN 123456789.12345678 WHEN id = 0 THEN 1.50 ELSE NULL END)::numeric(20,8) WHERE id = 1

statement ok
UPDATE bulk SET q = greatest(123456789.12345678, 0.5) WHERE id = 2

statement ok
UPDATE bulk SET q = nullif(123456789.12345678, 0.5) WHERE id = 3

statement ok
UPDATE bulk SET q = coalesce(q, 0) + v.x FROM (VALUES (4, 123456789.12345678), (0, 0.5)) v(i, x) WHERE id = v.i

statement ok
INSERT INTO bulk SELECT p0::int, p1::numeric(20,8) FROM (VALUES (5, 123456789.12345678, 0), (0, 1.5, 1)) AS s(p0, p1, c) WHERE p0 > 0 ORDER BY c

statement ok
INSERT INTO bulk SELECT * FROM (VALUES (6, 123456789.12345678)) v(a, b)

statement ok
INSERT INTO bulk SELECT DISTINCT 7, 123456789.12345678

statement ok
INSERT INTO bulk WITH c(i, x) AS (SELECT 8, 123456789.12345678) SELECT c.* FROM c

statement ok
INSERT INTO bulk SELECT i, x FROM (SELECT 9 AS i, 123456789.12345678 AS x) s GROUP BY i, x

statement ok
INSERT INTO bulk SELECT 10, v.column2 FROM bulk b JOIN (VALUES (1, 123456789.12345678)) v ON b.id = v.column1

statement ok
INSERT INTO bulk VALUES (11, 123456789.12345677 + 0.00000001)

statement ok
INSERT INTO bulk SELECT 12, 123456789.12345678 FROM bulk WHERE id = 1 GROUP BY id;
INSERT INTO bulk SELECT DISTINCT ON (id) 13, 123456789.12345678 FROM bulk WHERE id = 1;
INSERT INTO bulk SELECT DISTINCT 14, 123456789.12345678 AS x FROM bulk ORDER BY x;
INSERT INTO bulk SELECT 15, CASE WHEN count(*) > 0 THEN 123456789.12345678 END FROM bulk WHERE id = 1 GROUP BY id;
INSERT INTO bulk SELECT 16, 123456789.12345678 FROM bulk GROUP BY 2;
INSERT INTO bulk SELECT 17, id + 123456788.12345678 FROM bulk WHERE id = 1 GROUP BY 2

query
SELECT q, count(*) FROM bulk GROUP BY q
----
123456789.12345678|17

# An expression that stands twice is still recognised.
statement count 1
INSERT INTO bulk SELECT 18, id + 123456788.12345678 FROM bulk WHERE id = 1 GROUP BY id + 123456788.12345678

statement count 1
INSERT INTO bulk SELECT 19, id + 123456788.12345678 FROM bulk WHERE id = 1 GROUP BY 2 HAVING id + 123456788.12345678 > 0

# A date is the day that is written, whatever the offset.
query
SELECT '2024-03-01T00:00:00+02:00'::date = '2024-03-01'::date, '2024-03-01 23:00:00-05'::date = '2024-03-01'::date
----
true|true

statement error not allowed in UPDATE
UPDATE bulk SET q = row_number() OVER (ORDER BY id) WHERE id > 0

statement error not allowed in UPDATE
UPDATE bulk SET q = 1 + generate_series(1, 2) WHERE id > 0

statement ok
CREATE TABLE mixed (id INT PRIMARY KEY, d DECIMAL(38,18), e DECIMAL(10,2), n DECIMAL, f DOUBLE, s TEXT)

# A literal with an exponent does not make its neighbours DOUBLEs.
query
INSERT INTO mixed (id, d) SELECT * FROM (VALUES (1, 1.123456789012345678), (2, 1E-7), (3, -2.5e+2)) v RETURNING d
----
1.123456789012345678
0.000000100000000000
-250.000000000000000000

# Digits that the column does not keep change nothing for the other uses of a value.
query
INSERT INTO mixed (id, e, f, s) SELECT i, x, x * x * x, x::text FROM (VALUES (4, 1.5), (5, 0.30000000000000004)) v(i, x) WHERE i = 4 RETURNING e, f, s
----
1.50|3.375|1.5

statement count 1
UPDATE mixed SET n = 1234567890123456789.5 WHERE id = 1

query
UPDATE mixed SET n = coalesce(n, 1234567.00012345678901234567) WHERE id = 1 RETURNING n
----
1234567890123456789.5000000000

# Digits that the column does not keep still decide how it rounds, and what a sum is.
query
INSERT INTO mixed (id, e) SELECT 6, 2.6749999999999998 RETURNING e
----
2.67

query
INSERT INTO mixed (id, e, n) SELECT 7, 12345678901234567.25 - 12345678901234567.0, 12345678.00000000004 + 0.00000000004 RETURNING e, n
----
0.25|12345678.0000000001

# A DEFAULT stores what an INSERT of its text stores.
statement ok
CREATE TABLE written_defaults (id INT PRIMARY KEY, a BIGINT DEFAULT 9007199254740993.0, b INT DEFAULT 2.5::int, c DOUBLE DEFAULT -0.1::float8);
INSERT INTO written_defaults (id) VALUES (1); INSERT INTO written_defaults VALUES (2, 9007199254740993.0, 2.5::int, -0.1::float8)

query
SELECT DISTINCT a, b, c FROM written_defaults
----
9007199254740993|3|-0.1

statement error Invalid DEFAULT
CREATE TABLE rounded_default (id INT DEFAULT 1.5)
