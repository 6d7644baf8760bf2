# `*` has the same rules in a select list, behind RETURNING and over a view.

statement ok
CREATE TABLE t (id BIGINT PRIMARY KEY, secret TEXT, n INT) WITH (TYPE = 'SHARED')

statement message created successfully
CREATE VIEW listed AS SELECT id, secret FROM t

query
INSERT INTO t VALUES (1, 's', 10) RETURNING t.* EXCEPT (secret, _seq, _deleted)
----
1|10

query
UPDATE t AS x SET n = 11 WHERE id = 1 RETURNING x.* EXCEPT (secret, _seq, _deleted)
----
1|11

query
SELECT * EXCEPT (secret) FROM listed
----
1

statement error No field named
INSERT INTO t VALUES (2, 's', 20) RETURNING other.*

statement error No field named secrte
INSERT INTO t VALUES (2, 's', 20) RETURNING * EXCEPT (secrte)

statement error No field named secrte
DELETE FROM t WHERE id = 1 RETURNING * EXCEPT (secrte)

statement error No field named secrte
SELECT * EXCEPT (secrte) FROM t

statement error No field named secrte
SELECT * EXCEPT (secrte) FROM listed

query
SELECT id FROM t
----
1
