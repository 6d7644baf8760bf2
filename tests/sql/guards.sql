# A condition keeps its rows from the expressions of other levels of the query, flushed or not.
statement ok
CREATE TABLE a (id INT PRIMARY KEY, x INT, s TEXT)

statement ok
INSERT INTO a VALUES (1, 1, 'p'), (2, 1, 'q'), (3, 2, NULL), (4, NULL, '10'), (5, 0, '9'), (6, 0, 'r')

query
SELECT x FROM a WHERE abs(x) > 0 GROUP BY x HAVING 10 / x > 1 ORDER BY x
----
1
2

query
SELECT id, g FROM a, generate_series(1, 10 / x) g WHERE x > 0 AND g = 9 ORDER BY id
----
1|9
2|9

statement ok
UPDATE a SET s = 't' WHERE id = 6

query
SELECT * FROM (SELECT s::int AS k FROM a WHERE s ~ '^[0-9]+$') q WHERE k > 9
----
10

statement error division by zero
SELECT x FROM a WHERE id > 0 GROUP BY x HAVING 10 / x > 1
