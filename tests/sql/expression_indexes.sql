# Indexes over expressions, and those that leave rows out.

statement ok
CREATE TABLE people (id BIGINT PRIMARY KEY, mail TEXT, born INT, gone BOOLEAN, note JSON) WITH (TYPE = 'SHARED')

statement count 4
INSERT INTO people VALUES (1, 'Ann@X.org', 1990, false, '{"team": "red"}'), (2, 'bob@x.org', 1985, false, '{"team": "blue"}'), (3, NULL, 1990, true, NULL), (4, 'Cid@x.org', NULL, true, '{"team": "red"}')

statement message people_expr_key created successfully
CREATE UNIQUE INDEX ON people (LOWER(mail))

statement message by_team created successfully
CREATE INDEX by_team ON people ((note ->> 'team'), born)

statement ok
CREATE INDEX there ON people (born) WHERE gone = false

statement error Unique constraint violation: ((LOWER(mail))) = (ann@x.org) already exists (people_expr_key)
INSERT INTO people VALUES (5, 'ANN@x.org', 2000, false, NULL)

statement count 2
INSERT INTO people VALUES (5, NULL, 2000, false, NULL), (6, NULL, 2000, false, NULL)

query
SELECT id FROM people WHERE LOWER(mail) = 'ann@x.org'
----
1

query
SELECT id FROM people WHERE LOWER(mail) > 'b' ORDER BY id
----
2
4

query
SELECT id FROM people WHERE LOWER(mail) > 'b' ORDER BY mail
----
4
2

query
SELECT id FROM people WHERE lower(mail) > 'a'
----
1
2
4

query
SELECT id FROM people WHERE note ->> 'team' = 'red' ORDER BY born
----
1
4

query
SELECT id FROM people WHERE note ->> 'team' = 'red' AND born = 1990
----
1

query
SELECT id FROM people WHERE gone = false AND born = 1990
----
1

query
SELECT id FROM people WHERE gone = false AND born >= 1985 ORDER BY id
----
1
2
5
6

query
SELECT id FROM people WHERE born = 1990 ORDER BY id
----
1
3

query
SELECT id FROM people WHERE gone = false ORDER BY born, id LIMIT 3
----
2
1
5

query
SELECT id FROM people WHERE gone = false ORDER BY born DESC, id DESC LIMIT 2
----
6
5

# Entries follow the rows in and out.
statement count 1
UPDATE people SET gone = true WHERE id = 1

query
SELECT id FROM people WHERE gone = false AND born = 1990
----

statement count 1
UPDATE people SET gone = false, mail = 'dan@x.org' WHERE id = 3

query
SELECT id FROM people WHERE gone = false AND born = 1990
----
3

query
SELECT id FROM people WHERE LOWER(mail) = 'dan@x.org'
----
3

statement count 1
DELETE FROM people WHERE LOWER(mail) = 'dan@x.org'

query
SELECT id FROM people WHERE LOWER(mail) = 'dan@x.org'
----

statement count 1
INSERT INTO people VALUES (3, 'DAN@x.org', 1, true, NULL)

# One row of each kind that is not gone.
statement error Unique constraint violation: (born) = (2000) already exists
CREATE UNIQUE INDEX one ON people (born) WHERE NOT gone

statement count 1
UPDATE people SET gone = true WHERE id = 6

statement ok
CREATE UNIQUE INDEX one ON people (born) WHERE NOT gone

statement error Unique constraint violation
UPDATE people SET gone = false WHERE id = 6

statement count 1
INSERT INTO people VALUES (7, NULL, 2000, true, NULL)

statement error ON CONFLICT target
INSERT INTO people (id, born, gone) VALUES (8, 2000, false) ON CONFLICT (born) DO UPDATE SET gone = true

statement count 0
INSERT INTO people (id, born, gone) VALUES (8, 2000, false) ON CONFLICT DO NOTHING

statement count 0
INSERT INTO people (id, mail) VALUES (8, 'Bob@X.org') ON CONFLICT DO NOTHING

query
SHOW CREATE TABLE people
----
people|CREATE TABLE {ns}.people (↵  id BIGINT PRIMARY KEY,↵  mail TEXT,↵  born INT,↵  gone BOOLEAN,↵  note JSON↵) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PRIVATE');↵CREATE UNIQUE INDEX people_expr_key ON {ns}.people ((LOWER(mail)));↵CREATE INDEX by_team ON {ns}.people ((note ->> 'team'), born);↵CREATE INDEX there ON {ns}.people (born) WHERE gone = false;↵CREATE UNIQUE INDEX one ON {ns}.people (born) WHERE NOT gone

statement error index 'people_expr_key' needs it
ALTER TABLE people DROP COLUMN mail

statement error an expression of index 'people_expr_key' names it
ALTER TABLE people RENAME COLUMN mail TO address

statement ok
ALTER TABLE people ADD COLUMN later INT

statement error Unique constraint violation
INSERT INTO people (id, mail) VALUES (9, 'BOB@x.org')

statement ok
ALTER TABLE people DROP COLUMN later

query
SELECT id FROM people WHERE LOWER(mail) = 'bob@x.org'
----
2

statement ok
CREATE INDEX nested ON people (((born + 1) * (id + 1)), id)

query
SELECT id FROM people WHERE (born + 1) * (id + 1) = 5958
----
2

statement error must be marked IMMUTABLE
CREATE INDEX ON people ((born + RANDOM()))

statement error must be marked IMMUTABLE
CREATE INDEX ON people (born) WHERE mail = CURRENT_USER()

statement error over a system column
CREATE INDEX ON people (born) WHERE _deleted = false

statement error appears twice
CREATE INDEX ON people (LOWER(mail), (lower(mail)))

statement error an expression of index 'nested' reads it
ALTER TABLE people ALTER COLUMN born TYPE BIGINT

statement error over the row alone
CREATE INDEX ON people (((SELECT MAX(born) FROM people)))

statement error No field named nocol
CREATE INDEX ON people (LOWER(nocol))

statement error needs a boolean expression
CREATE INDEX ON people (born) WHERE born + 1

statement error cannot be in an index
CREATE INDEX ON people ((note -> 'team'))

# What cannot be computed for a row refuses the row, or the index.
statement error Invalid operation: division by zero
CREATE INDEX bad ON people ((1 / (born - 1990)))

statement ok
CREATE INDEX shares ON people ((100 / (born - 5)))

statement error division by zero
INSERT INTO people (id, born) VALUES (9, 5)

statement ok
DROP INDEX shares

statement count 1
INSERT INTO people (id, born) VALUES (9, 5)

# A constraint goes by columns of all rows.
statement error unique constraint matching
CREATE TABLE pets (id INT PRIMARY KEY, owner INT REFERENCES people (born)) WITH (TYPE = 'SHARED')

# Only the condition of a partial index holds on to the name and type of a column.
user root

statement ok
CREATE TABLE partly (id INT PRIMARY KEY, a INT, c INT) WITH (TYPE = 'SHARED')

statement ok
CREATE UNIQUE INDEX one_a ON partly (a) WHERE c > 1

statement count 2
INSERT INTO partly VALUES (1, 7, 2), (2, 7, 0)

statement ok
ALTER TABLE partly ALTER a TYPE BIGINT, RENAME a TO b

statement error one_a
INSERT INTO partly VALUES (3, 7, 5)

query
SELECT id FROM partly WHERE b = 7 AND c > 1
----
1

statement error an expression of index 'one_a'
ALTER TABLE partly ALTER c TYPE BIGINT
