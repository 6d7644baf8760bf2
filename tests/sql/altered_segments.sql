# Columns that were added or widened read the same from older files.
statement ok
CREATE TABLE t (id INT PRIMARY KEY, f FLOAT, i INT, s SMALLINT, d DECIMAL(5, 1))

statement ok
INSERT INTO t VALUES (1, 0.1, 2147483647, -7, 1234.5), (2, NULL, NULL, NULL, NULL)

statement ok
ALTER TABLE t ADD a DOUBLE DEFAULT 0.1, ADD b FLOAT DEFAULT 0.1, ADD c DOUBLE DEFAULT 1e-320, ADD e DOUBLE DEFAULT '-Infinity'

statement ok
ALTER TABLE t ALTER f TYPE DOUBLE, ALTER i TYPE DECIMAL(12, 2), ALTER s TYPE FLOAT, ALTER d TYPE DECIMAL(20, 3)

query
SELECT DISTINCT f::text, i, s::int, d, a::text, b::float8::text, c = 1e-320, e < -1e308 FROM t WHERE f > 0
----
0.10000000149011612|2147483647.00|-7|1234.500|0.1|0.10000000149011612|true|true
