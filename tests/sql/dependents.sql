# What depends on a dropped object: without CASCADE it refuses the DROP, and with CASCADE it goes too.

statement ok
CREATE NAMESPACE {ns}_old;
CREATE TABLE {ns}_old.rooms (id INT PRIMARY KEY);
CREATE SEQUENCE {ns}_old.numbers;
CREATE TYPE {ns}_old.mood AS ENUM ('calm');
INSERT INTO {ns}_old.rooms VALUES (1)

statement ok
CREATE TABLE seats (id INT PRIMARY KEY, room INT REFERENCES {ns}_old.rooms, n BIGINT DEFAULT nextval('{ns}_old.numbers'));
CREATE TABLE moods (id INT PRIMARY KEY, mood {ns}_old.mood);
CREATE VIEW all_rooms AS SELECT id FROM {ns}_old.rooms;
CREATE VIEW first_room AS SELECT MIN(id) AS id FROM all_rooms;
CREATE VIEW all_seats AS SELECT id FROM seats;
INSERT INTO seats (id, room) VALUES (1, 1)

# A column would lose its values, so it refuses CASCADE too, and nothing else is dropped.
statement error columns of {ns}.moods
DROP NAMESPACE {ns}_old CASCADE

statement error violates foreign key
INSERT INTO seats (id, room) VALUES (2, 9)

statement ok
DROP TABLE moods

statement message View {ns}.first_room dropped
DROP NAMESPACE {ns}_old CASCADE

statement count 1
INSERT INTO seats (id, room) VALUES (2, 9)

query
SELECT id, room, n FROM seats ORDER BY id
----
1|1|1
2|9|NULL

query
SELECT table_name FROM information_schema.views WHERE table_schema = '{ns}'
----
all_seats

# A sequence goes with the column or the table that owns it.
statement ok
CREATE TABLE bills (id INT PRIMARY KEY, a BIGINT, b BIGINT);
CREATE SEQUENCE of_a OWNED BY bills.a;
CREATE SEQUENCE of_b OWNED BY bills.b;
CREATE TABLE copies (id INT PRIMARY KEY, a BIGINT DEFAULT nextval('of_a'), b BIGINT DEFAULT nextval('of_b')) WITH (ACCESS_LEVEL = 'DBA')

statement error the default of column 'a' of {ns}.copies
ALTER TABLE bills DROP COLUMN a

# The refusal names no table that its reader may not read, and CASCADE changes none.
user service

statement error the default of a column of another table
ALTER TABLE bills DROP COLUMN a

statement error the default of a column of another table
ALTER TABLE bills DROP COLUMN a CASCADE

user root

statement ok
ALTER TABLE bills DROP COLUMN a CASCADE; INSERT INTO copies (id) VALUES (1)

statement error the default of column 'b' of {ns}.copies
DROP TABLE bills

statement ok
DROP TABLE bills CASCADE; INSERT INTO copies (id) VALUES (2)

query
SELECT id, a, b FROM copies ORDER BY id
----
1|NULL|1
2|NULL|NULL

statement ok
CREATE SEQUENCE of_a; CREATE SEQUENCE of_b

# Tables that are dropped together need no CASCADE for what they need of each other.
statement ok
CREATE TABLE hens (id INT PRIMARY KEY, egg INT, n BIGINT);
CREATE SEQUENCE laid OWNED BY hens.n;
CREATE TABLE eggs (id INT PRIMARY KEY, hen INT REFERENCES hens, n BIGINT DEFAULT nextval('laid'));
ALTER TABLE hens ADD FOREIGN KEY (egg) REFERENCES eggs

statement message does not exist (skipped)
DROP TABLE IF EXISTS hens, nests, eggs, hens

# A policy never goes silently: its table would get other readers.
statement ok
CREATE TABLE guests (who TEXT PRIMARY KEY);
CREATE TABLE vault (id INT PRIMARY KEY) WITH (ACCESS_LEVEL = 'DBA');
CREATE POLICY read ON vault FOR SELECT USING (EXISTS (SELECT 1 FROM guests WHERE who = CURRENT_USER()))

statement error Policies of {ns}.vault look into {ns}.guests
DROP TABLE guests CASCADE
