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
SELECT 2, count(*) FROM t GROUP BY ROLLUP (1) ORDER BY 1
----
2|3
NULL|3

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

# Two long operands of one length are still two operands.
query
SELECT ARRAY['aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa'] && ARRAY['bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb'], ARRAY[repeat('a', 1)] && ARRAY['a']
----
false|true

query
SELECT ARRAY[100,101,102,103,104,105,106,107,108,109,110,111,112,113,114,115,116,117,118,119,120,121,122,123,124,125,126,127,128,129,130,131,132,133,134,135,136,137,138,139,140,141,142,143,144,145,146,147,148,149,150,151,152,153,154,155,156,157,158,159,160,161,162,163,164,165,166,167,168,169,170] @> ARRAY[200,201,202,203,204,205,206,207,208,209,210,211,212,213,214,215,216,217,218,219,220,221,222,223,224,225,226,227,228,229,230,231,232,233,234,235,236,237,238,239,240,241,242,243,244,245,246,247,248,249,250,251,252,253,254,255,256,257,258,259,260,261,262,263,264,265,266,267,268,269,270], ARRAY[100,101,102,103,104,105,106,107,108,109,110,111,112,113,114,115,116,117,118,119,120,121,122,123,124,125,126,127,128,129,130,131,132,133,134,135,136,137,138,139,140,141,142,143,144,145,146,147,148,149,150,151,152,153,154,155,156,157,158,159,160,161,162,163,164,165,166,167,168,169,170] <@ ARRAY[170,169,168,167,166,165,164,163,162,161,160,159,158,157,156,155,154,153,152,151,150,149,148,147,146,145,144,143,142,141,140,139,138,137,136,135,134,133,132,131,130,129,128,127,126,125,124,123,122,121,120,119,118,117,116,115,114,113,112,111,110,109,108,107,106,105,104,103,102,101,100]
----
false|true

# An operand that changes with each evaluation is evaluated once.
query
SELECT count(CASE gen_random_uuid()::text < '8' WHEN true THEN 1 WHEN false THEN 2 END),
       count((ARRAY[7])[floor(random() * 2)::int]) BETWEEN 800 AND 1200,
       count(*) FILTER (WHERE substr('ab', 1 + floor(random() * 2)::int, 1) IN ('a', 'b')),
       count(*) FILTER (WHERE floor(random() * 2)::int <> ANY (ARRAY[0, 1])),
       count(DISTINCT floor(random() * 2)::int::text)
FROM generate_series(1, 2000) g
----
2000|true|2000|2000|2

statement ok
CREATE SEQUENCE steps

query
SELECT (ARRAY[10, 20, 30])[nextval('steps')], 100 / nextval('steps'), nextval('steps') = ANY (array_agg(g)),
       cardinality(string_to_array(nextval('steps')::text, ','))
FROM generate_series(3, 3) g
----
10|50|true|1

query
SELECT * FROM (SELECT string_to_table(nextval('steps')::text || ',x', ',')) s
----
5
x

# Only as a filter is a NULL of IN as good as false.
query
SELECT id FROM t WHERE NOT (false OR (id, k) IN (SELECT 3, 'c')) ORDER BY id
----
1
2

query
SELECT id FROM t WHERE ((id, k) IN (SELECT 3, 'c')) IS NULL
----
3

# The name of an output does not make an aggregate one of the outer query.
query
SELECT (SELECT x AS y FROM t i GROUP BY x HAVING max(y) FILTER (WHERE true) > 20) FROM t WHERE id = 1
----
25

query
SELECT count(*) FROM generate_series(1, 500) WHERE greatest(random() * INTERVAL '1 day', INTERVAL '12 hours') < INTERVAL '12 hours'
----
0

statement ok
CREATE SEQUENCE ranks

query
SELECT nextval('ranks') AS n FROM t ORDER BY n DESC
----
3
2
1

query
SELECT string_agg(k, chr(45) ORDER BY id) FILTER (WHERE x > 0), array_agg(DISTINCT upper(k) ORDER BY upper(k)) FILTER (WHERE x < 20) FROM t
----
a-b|["A","B"]

# Segments below a bound of _seq are left out, and no others.
statement ok
INSERT INTO t VALUES (4, 0, 0, 'd')

query
SELECT count(*), (SELECT count(*) FROM t WHERE _seq >= 1) FROM t WHERE _seq > 9223372036854775806
----
0|4

# A correlated subquery without a row gives NULL for an EMBEDDING, also within other values.
query
SELECT (SELECT ARRAY[x, 2, 3]::embedding(3) WHERE x > 1)::text, (SELECT ARRAY[ARRAY[x, 2]::embedding(2)::real[]] WHERE x > 1) IS NULL FROM (VALUES (1), (2)) v(x) ORDER BY x
----
NULL|true
[2,2,3]|false

query
SELECT (SELECT ARRAY[ARRAY[x, 2, 3]::embedding(3)] WHERE x > 1) IS NULL FROM (VALUES (1), (2)) v(x) ORDER BY x
----
true
false

query
WITH nested AS (SELECT id, ROW(ARRAY[id]::embedding(1), 1) AS r FROM t) SELECT to_json((SELECT r FROM nested WHERE id = x)) FROM (VALUES (0), (2)) v(x) ORDER BY x
----
NULL
{"f1":[2.0],"f2":1}

# Both engines average and round decimals by the same rules.
statement ok
CREATE TABLE tiny (id INT PRIMARY KEY, d DECIMAL(38, 35)); INSERT INTO tiny VALUES (1, '0.00000001'), (2, '0.00000002')

query
SELECT AVG(d) FROM tiny
----
0.00000001500000000000000000000000000000

query
SELECT AVG(d) FROM tiny GROUP BY id > 0
----
0.00000001500000000000000000000000000000

query
SELECT CAST(2.5000000000000000000000000000000000000 AS INT) FROM generate_series(1, 1)
----
3

statement error before the last member
SELECT id FROM tiny WHERE (random(), id) < (0.5, 2)

query
SELECT id FROM tiny WHERE (id, random()) < (1, 2)
----
1
