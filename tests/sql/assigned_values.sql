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
