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
