# CREATE VIEW and what reads one.

statement ok
CREATE TABLE t (id BIGINT PRIMARY KEY, room TEXT, n INT) WITH (TYPE = 'SHARED')

statement count 4
INSERT INTO t VALUES (1, 'a', 10), (2, 'a', 20), (3, 'b', 30), (4, 'b', NULL)

statement message created successfully
CREATE VIEW in_a AS SELECT * FROM t WHERE room = 'a'

statement message created successfully
CREATE VIEW short (key, amount) AS SELECT id, n FROM t WHERE n IS NOT NULL

statement message created successfully
CREATE VIEW totals AS SELECT room, SUM(n) AS total, COUNT(*) FROM t GROUP BY room

statement message created successfully
CREATE VIEW large AS SELECT key FROM short WHERE amount > 15

query
SELECT id, n FROM in_a ORDER BY id
----
1|10
2|20

query
SELECT in_a.id FROM in_a WHERE in_a.n > 10
----
2

query
SELECT v.n AS m FROM in_a v WHERE v.id = 1 ORDER BY m
----
10

query
SELECT * FROM short ORDER BY amount DESC
----
3|30
2|20
1|10

query
SELECT amount + 1, key FROM short WHERE key = 2
----
21|2

query
SELECT COUNT(*), MAX(amount) FROM short
----
3|30

query
SELECT * FROM totals ORDER BY room
----
a|30|2
b|30|2

query
SELECT total FROM totals WHERE room = 'b'
----
30

query
SELECT key FROM large ORDER BY key
----
2
3

query
SELECT t.room, l.key FROM large l JOIN t ON t.id = l.key ORDER BY l.key
----
a|2
b|3

query
SELECT id FROM t WHERE id IN (SELECT key FROM large) AND NOT EXISTS (SELECT 1 FROM in_a WHERE in_a.id = t.id)
----
3

query
WITH short AS (SELECT 7 AS key) SELECT key FROM short
----
7

query
SELECT x, y FROM short AS s(x, y) WHERE x = 1
----
1|10

statement error No field named room
SELECT room FROM short

statement error No field named nocol
SELECT nocol FROM in_a

statement error Cannot insert view
INSERT INTO in_a VALUES (9, 'a', 1)

statement error Cannot update view
UPDATE in_a SET n = 1

statement error Cannot delete view
DELETE FROM in_a

statement count 2
INSERT INTO t SELECT id + 10, room, n FROM in_a

query
SELECT id FROM in_a ORDER BY id
----
1
2
11
12

statement error already exists
CREATE VIEW t AS SELECT 1

statement error already exists
CREATE TABLE in_a (id BIGINT PRIMARY KEY)

statement error already exists
CREATE VIEW in_a AS SELECT 1

statement ok
CREATE OR REPLACE VIEW in_a AS SELECT id, n AS twice FROM t WHERE room = 'a' AND id < 10

query
SELECT id, twice FROM in_a ORDER BY id
----
1|10
2|20

statement error 1 columns available
CREATE VIEW bad (a, b) AS SELECT id FROM t

statement error not by *
CREATE VIEW bad (a, b) AS SELECT * FROM t

statement error Parameters not supported
CREATE VIEW bad AS SELECT id FROM t WHERE id = $1

statement error Table not found
CREATE VIEW bad AS SELECT id FROM missing

query
SHOW CREATE TABLE short
----
short|USE {ns};↵CREATE VIEW {ns}.short (key, amount) AS SELECT id, n FROM t WHERE n IS NOT NULL

query
SELECT table_name, definition FROM information_schema.views WHERE table_schema = '{ns}' AND table_name = 'large'
----
large|SELECT key FROM short WHERE amount > 15

statement message dropped successfully
DROP VIEW short

statement error Table not found
SELECT * FROM large

statement error not found
DROP VIEW short

statement message does not exist
DROP VIEW IF EXISTS short

statement ok
CREATE VIEW loop1 AS SELECT * FROM t

statement ok
CREATE VIEW loop2 AS SELECT * FROM loop1

statement error nested too deeply
CREATE OR REPLACE VIEW loop1 AS SELECT * FROM loop2

statement error nested too deeply
CREATE OR REPLACE VIEW loop1 AS SELECT COUNT(*) FROM loop1

statement ok
CREATE VIEW swapped AS SELECT id, n AS room, room AS n FROM t WHERE id < 4

query
SELECT room FROM swapped ORDER BY n DESC, id
----
30
10
20

query
SELECT -id AS id FROM loop1 v ORDER BY v.id LIMIT 1
----
-1

# CASCADE takes the views along that read the dropped name, and no others.
statement ok
CREATE TABLE base (id INT PRIMARY KEY); CREATE VIEW one AS SELECT * FROM base; CREATE VIEW two AS SELECT 1 AS x WHERE EXISTS (SELECT * FROM {ns}.one)

statement ok
CREATE VIEW both_of AS SELECT id FROM one UNION SELECT x FROM two; CREATE VIEW shadow AS WITH one AS (SELECT 5 AS id) SELECT id FROM one

statement ok
CREATE VIEW beside AS SELECT id FROM base

statement message View {ns}.both_of dropped
DROP VIEW one CASCADE

statement error not found
DROP VIEW two

query
SELECT id FROM shadow UNION ALL SELECT id FROM beside
----
5

statement message View {ns}.beside dropped
DROP TABLE base CASCADE

statement ok
CREATE VIEW beside AS SELECT id FROM shadow

statement message does not exist
DROP VIEW IF EXISTS one CASCADE

statement ok
CREATE TABLE base (id INT PRIMARY KEY); CREATE VIEW twice AS WITH base AS (SELECT * FROM base) SELECT * FROM base

statement message View {ns}.twice dropped
DROP TABLE base CASCADE

# A new column must not change what a position in a view means.
statement ok
CREATE TABLE moving (id INT PRIMARY KEY, a INT)

statement error by position
CREATE VIEW shifted AS WITH q (id, a, total) AS (SELECT *, a * 2 FROM moving) SELECT id, total FROM q

statement error by position
CREATE VIEW shifted AS SELECT total FROM (SELECT *, a * 2 FROM moving) q (id, a, total)

statement error by position
CREATE VIEW shifted AS SELECT *, -id AS rank FROM moving ORDER BY 3 LIMIT 1

statement error by position
CREATE VIEW shifted AS SELECT x FROM (SELECT * FROM moving m JOIN moving n USING (id)) q (id, a, x)

statement ok
CREATE VIEW steady AS SELECT -id AS rank, * FROM moving ORDER BY 3; CREATE VIEW first AS SELECT *, -id AS rank FROM moving ORDER BY 1, rank

statement ok
CREATE VIEW of_named AS WITH q AS (SELECT id, a FROM moving) SELECT *, a + 1 AS b FROM q ORDER BY 3

statement error by position
CREATE VIEW shifted AS WITH q AS (SELECT * FROM moving) SELECT *, a + 1 AS b FROM q ORDER BY 3

statement error by position
CREATE VIEW shifted AS WITH x AS (SELECT *, -id r FROM moving ORDER BY 5 LIMIT 1), moving AS (SELECT 1 o) SELECT id FROM x

statement error by position
CREATE VIEW shifted AS SELECT id FROM (SELECT * FROM (SELECT *, -id r FROM moving) q ORDER BY 5 LIMIT 1) z

statement error by position
CREATE VIEW shifted AS WITH q AS (SELECT *, -id r FROM moving) SELECT e FROM q x (a, b, c, d, e)

# ORDER BY takes the name of an output first, also if that is no alias.
user root

statement ok
CREATE TABLE counted (id INT PRIMARY KEY); INSERT INTO counted VALUES (1), (2), (10); CREATE VIEW all_counted AS SELECT id FROM counted

query
SELECT id::text FROM all_counted ORDER BY id LIMIT 2
----
1
10

user root

statement ok
CREATE VIEW described AS SELECT 1 AS one, 'a' AS letter

query
DESC described
----
one|INT|YES
letter|TEXT|YES

statement ok
DESCRIBE TABLE described

statement error DESC shows those of a view
SHOW COLUMNS FROM described

user alice

statement error not found
DESCRIBE TABLE described

user root

statement ok
CREATE NAMESPACE IF NOT EXISTS of_views; CREATE OR REPLACE VIEW of_views.w AS SELECT 1 AS one

query
SELECT of_views.w.one, COUNT(*) FROM of_views.w GROUP BY 1
----
1|1

# Only the view's own WHERE can ask for deleted rows, whichever engine reads it.
statement ok
CREATE TABLE graves (id INT PRIMARY KEY) WITH (TYPE = 'SHARED');
INSERT INTO graves VALUES (1), (2); DELETE FROM graves WHERE id = 2;
CREATE VIEW living AS SELECT id, _deleted AS gone FROM graves;
CREATE VIEW all_living AS SELECT * FROM graves;
CREATE VIEW dead AS SELECT id, _deleted AS gone FROM graves WHERE _deleted

query
SELECT id FROM living WHERE gone OR id = 1
----
1

query
SELECT id FROM all_living WHERE _deleted IS NOT NULL
----
1

query
SELECT id FROM dead WHERE gone
----
2

query
SELECT id FROM all_living WHERE NOT _deleted AND _deleted = false
----
1

query
SELECT id FROM living WHERE gone
----

statement ok
CREATE VIEW all_dead AS SELECT * FROM graves WHERE _deleted;
CREATE VIEW over_dead AS SELECT * FROM all_dead;
CREATE VIEW over_living AS SELECT * FROM all_living WHERE _deleted

query
SELECT id FROM over_dead WHERE _deleted
----
2

query
SELECT id FROM over_dead WHERE NOT _deleted
----

query
SELECT id FROM over_living
----

query
SELECT DISTINCT id FROM over_living
----
