# INSERT ... ON CONFLICT and RETURNING.

statement ok
CREATE TABLE t (id INT PRIMARY KEY, v TEXT, n INT DEFAULT 1) WITH (TYPE = 'USER')

user alice

query
INSERT INTO t (id, v) VALUES (1, 'a'), (2, 'b') RETURNING id, v, n
----
1|a|1
2|b|1

statement count 1
INSERT INTO t (id, v) VALUES (1, 'x'), (3, 'c') ON CONFLICT (id) DO NOTHING

query
INSERT INTO t (id, v) VALUES (1, 'new'), (4, 'd') ON CONFLICT (id) DO UPDATE SET v = EXCLUDED.v, n = n + 10 RETURNING id, v, n
----
1|new|11
4|d|1

query
INSERT INTO t (id, v) VALUES (2, 'no') ON CONFLICT (id) DO UPDATE SET v = EXCLUDED.v WHERE n > 5 RETURNING id
----

query
SELECT id, v, n FROM t
----
1|new|11
2|b|1
3|c|1
4|d|1

statement error
INSERT INTO t (id, v) VALUES (2, 'no') ON CONFLICT (v) DO NOTHING

user bob

query
SELECT COUNT(*) FROM t
----
0

statement count 1
INSERT INTO t (id, v) VALUES (1, 'mine')

user root

query
SELECT COUNT(*) FROM t
----
0

query
EXECUTE AS USER 'upsert_and_returning_bob' (SELECT v FROM t)
----
mine

# What is computed from a credential is masked like the credential.
user root

statement ok
CREATE TABLE secrets (id INT PRIMARY KEY, credentials TEXT) WITH (TYPE = 'USER')

user alice

query
INSERT INTO secrets (id, credentials) VALUES (1, 'key') RETURNING id, upper(credentials), credentials
----
1|***|***

# Rows of different types: each number goes to its column directly, not by way of the type that the rows have in common.
statement ok
CREATE TABLE mixed (id INT PRIMARY KEY, d DOUBLE, m DECIMAL(10,2)) WITH (TYPE = 'USER')

query
INSERT INTO mixed (id, d, m) VALUES ((ARRAY[1, 2])[1], 0.5::real, 0.5::real), (2, round(0.125::decimal(6,3), 1), 12345678.99::decimal(10,2)) RETURNING d, m
----
0.5|0.50
0.1|12345678.99

user root

# A row that is skipped takes no value from the rows behind it.
statement ok
CREATE TABLE skipped (id INT PRIMARY KEY, k TEXT UNIQUE)

statement count 1
INSERT INTO skipped VALUES (1, 'a')

statement count 1
INSERT INTO skipped VALUES (1, 'b'), (2, 'b'), (3, 'b'), (2, 'c') ON CONFLICT DO NOTHING

statement count 1
INSERT INTO skipped VALUES (4, 'd'), (4, 'd') ON CONFLICT (k) DO NOTHING

statement count 2
INSERT INTO skipped VALUES (5, 'd'), (5, 'e') ON CONFLICT (k) DO UPDATE SET k = 'f'

statement error appears multiple times
INSERT INTO skipped VALUES (6, 'x'), (6, 'y') ON CONFLICT (k) DO NOTHING

statement count 1
DELETE FROM skipped WHERE id = 1

statement count 1
INSERT INTO skipped VALUES (1, 'g'), (7, 'g') ON CONFLICT DO NOTHING

query
SELECT id, k FROM skipped ORDER BY id
----
1|g
2|b
4|f
5|e

# Only a conflict in the index that ON CONFLICT names is dealt with. Others are ordinary duplicates.
statement ok
CREATE TABLE people (id INT PRIMARY KEY, mail TEXT UNIQUE, nick TEXT UNIQUE)

statement count 2
INSERT INTO people VALUES (1, 'a', 'x'), (2, 'b', 'y')

statement error people_nick_key
INSERT INTO people VALUES (3, 'c', 'x') ON CONFLICT (mail) DO NOTHING

statement error people_nick_key
INSERT INTO people VALUES (3, 'b', 'z') ON CONFLICT (mail) DO UPDATE SET nick = 'x'

statement error people_mail_key
INSERT INTO people VALUES (3, 'b', 'z') ON CONFLICT (mail) DO UPDATE SET mail = 'a'
