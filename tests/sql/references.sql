# FOREIGN KEY and REFERENCES.

statement ok
CREATE TABLE rooms (id BIGINT PRIMARY KEY, name TEXT UNIQUE) WITH (TYPE = 'SHARED')

statement ok
CREATE TABLE messages (id BIGINT PRIMARY KEY, room INT REFERENCES rooms, of TEXT CONSTRAINT by_name REFERENCES rooms (name), answers BIGINT REFERENCES messages (id)) WITH (TYPE = 'SHARED')

statement count 2
INSERT INTO rooms VALUES (1, 'den'), (2, 'lab')

statement count 3
INSERT INTO messages VALUES (1, 1, 'den', NULL), (2, 1, NULL, 1), (3, NULL, NULL, 3)

statement error violates foreign key constraint "messages_room_fkey"
INSERT INTO messages VALUES (4, 3, NULL, NULL)

statement error violates foreign key constraint "by_name"
INSERT INTO messages VALUES (4, NULL, 'attic', NULL)

statement error violates foreign key constraint "messages_answers_fkey"
INSERT INTO messages VALUES (4, NULL, NULL, 5)

statement count 2
INSERT INTO messages VALUES (4, NULL, NULL, 5), (5, NULL, NULL, 4)

statement error violates foreign key constraint "messages_room_fkey"
UPDATE messages SET room = 9 WHERE id = 1

statement count 1
UPDATE messages SET room = 2 WHERE id = 2

statement error rows refer to it
DELETE FROM rooms WHERE id = 2

statement error rows refer to it
UPDATE rooms SET name = 'cave' WHERE id = 1

statement count 1
UPDATE rooms SET name = 'cave' WHERE id = 2

statement count 1
DELETE FROM messages WHERE id = 2

statement count 1
DELETE FROM rooms WHERE id = 2

statement error rows refer to it
DELETE FROM messages WHERE id = 4

statement count 2
DELETE FROM messages WHERE id IN (4, 5)

statement count 1
DELETE FROM messages WHERE id = 3

statement error refers to
DROP TABLE rooms

statement error refers to
TRUNCATE TABLE rooms

statement error refers to
DROP INDEX rooms_name_key

query
SHOW CREATE TABLE messages
----
messages|CREATE TABLE {ns}.messages (↵  id BIGINT PRIMARY KEY,↵  room INT,↵  of TEXT,↵  answers BIGINT,↵  CONSTRAINT messages_room_fkey FOREIGN KEY (room) REFERENCES {ns}.rooms (id),↵  CONSTRAINT by_name FOREIGN KEY (of) REFERENCES {ns}.rooms (name),↵  CONSTRAINT messages_answers_fkey FOREIGN KEY (answers) REFERENCES {ns}.messages (id)↵) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PRIVATE')

statement ok
TRUNCATE TABLE messages

statement count 1
DELETE FROM rooms WHERE id = 1

statement count 1
INSERT INTO rooms VALUES (7, 'hall')

statement count 1
INSERT INTO messages VALUES (1, 7, 'hall', NULL)

statement error rows refer to it
DELETE FROM rooms WHERE id = 7

statement message dropped successfully
ALTER TABLE messages DROP CONSTRAINT by_name

statement count 1
UPDATE rooms SET name = 'yard' WHERE id = 7

statement ok
CREATE TABLE seats (hall INT, place INT, PRIMARY KEY (hall, place)) WITH (TYPE = 'SHARED')

statement ok
CREATE TABLE tickets (id BIGINT PRIMARY KEY, p INT, h INT, FOREIGN KEY (p, h) REFERENCES seats (place, hall)) WITH (TYPE = 'SHARED')

statement count 1
INSERT INTO seats VALUES (1, 20)

statement count 2
INSERT INTO tickets VALUES (1, 20, 1), (2, NULL, 5)

statement error violates foreign key
INSERT INTO tickets VALUES (3, 1, 20)

statement error rows refer to it
DELETE FROM seats WHERE hall = 1

statement error unique constraint matching
CREATE TABLE bad (id INT PRIMARY KEY, r INT REFERENCES seats (hall)) WITH (TYPE = 'SHARED')

statement error no primary key
CREATE TABLE bad (id INT, r INT REFERENCES bad) WITH (TYPE = 'SHARED')

statement error are of types
CREATE TABLE bad (id INT PRIMARY KEY, r TEXT REFERENCES rooms) WITH (TYPE = 'SHARED')

statement error to a USER table
CREATE TABLE bad (id INT PRIMARY KEY, r INT REFERENCES rooms) WITH (TYPE = 'USER')

statement ok
DROP TABLE messages

statement ok
DROP TABLE rooms

# Rows of one user.
statement ok
CREATE TABLE lists (id BIGINT PRIMARY KEY, name TEXT) WITH (TYPE = 'USER')

statement ok
CREATE TABLE items (id BIGINT PRIMARY KEY, list BIGINT NOT NULL REFERENCES lists (id) ON DELETE RESTRICT) WITH (TYPE = 'USER')

user alice

statement count 1
INSERT INTO lists VALUES (1, 'food')

statement count 1
INSERT INTO items VALUES (1, 1)

user bob

statement error violates foreign key
INSERT INTO items VALUES (1, 1)

user alice

statement error rows refer to it
DELETE FROM lists WHERE id = 1

statement count 1
DELETE FROM items WHERE id = 1

statement count 1
DELETE FROM lists WHERE id = 1
# Dropping a key that FOREIGN KEYs refer to.

user root

statement ok
CREATE TABLE codes (id INT PRIMARY KEY, code TEXT CONSTRAINT one_code UNIQUE, follows TEXT REFERENCES codes (code)) WITH (TYPE = 'SHARED')

statement ok
CREATE TABLE uses (id INT PRIMARY KEY, code TEXT REFERENCES codes (code), of INT REFERENCES codes) WITH (TYPE = 'SHARED')

statement ok
CREATE UNIQUE INDEX same_code ON codes (code)

statement ok
CREATE UNIQUE INDEX same_id ON codes (id)

# The FOREIGN KEYs go by other keys with the same columns.
statement ok
DROP INDEX same_code

statement ok
DROP INDEX same_id CASCADE

statement error violates foreign key constraint "uses_code_fkey"
INSERT INTO uses VALUES (1, 'a', NULL)

statement error _fkey): drop that first
ALTER TABLE codes DROP CONSTRAINT one_code RESTRICT

# This index does not hold the key that is referred to.
statement error FOREIGN KEY needs
DROP INDEX uses_code_fkey CASCADE

statement error does not exist
ALTER TABLE codes DROP CONSTRAINT one_code CASCADE, DROP COLUMN missing

statement error violates foreign key constraint "uses_code_fkey"
INSERT INTO uses VALUES (1, 'a', NULL)

statement ok
ALTER TABLE codes DROP CONSTRAINT one_code CASCADE

statement count 2
INSERT INTO codes VALUES (1, 'b', 'c'), (2, 'b', NULL)

statement count 1
INSERT INTO uses VALUES (1, 'a', 1)

statement error violates foreign key constraint "uses_of_fkey"
INSERT INTO uses VALUES (2, NULL, 9)

statement ok
CREATE UNIQUE INDEX one_follower ON codes (follows)

statement ok
ALTER TABLE uses ADD COLUMN follows TEXT REFERENCES codes (follows)

statement ok
DROP INDEX one_follower CASCADE

statement count 1
INSERT INTO uses VALUES (2, NULL, NULL, 'nobody')

# Two FOREIGN KEYs share one index, which goes with the last of them.
statement ok
CREATE TABLE replaced (id INT PRIMARY KEY, code INT CONSTRAINT former REFERENCES codes) WITH (TYPE = 'SHARED')

statement count 1
INSERT INTO replaced VALUES (1, 2)

statement ok
ALTER TABLE replaced ADD CONSTRAINT latter FOREIGN KEY (code) REFERENCES codes

statement ok
ALTER TABLE replaced DROP CONSTRAINT former

statement error latter
DELETE FROM codes WHERE id = 2

statement ok
ALTER TABLE replaced ADD CONSTRAINT third FOREIGN KEY (code) REFERENCES codes, DROP CONSTRAINT latter

statement error third
DELETE FROM codes WHERE id = 2

statement ok
ALTER TABLE replaced DROP CONSTRAINT third

query
SHOW CREATE TABLE replaced
----
replaced|CREATE TABLE {ns}.replaced (↵  id INT PRIMARY KEY,↵  code INT↵) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PRIVATE')

# A refused DELETE names no constraint, and no table, that its sender may not read.
statement ok
CREATE TABLE people (id INT PRIMARY KEY) WITH (ACCESS_LEVEL = 'PUBLIC');
CREATE TABLE suspects (id INT PRIMARY KEY REFERENCES people) WITH (ACCESS_LEVEL = 'DBA');
CREATE TABLE spies (id INT PRIMARY KEY REFERENCES people ON DELETE CASCADE) WITH (ACCESS_LEVEL = 'DBA');
CREATE TABLE letters (id INT PRIMARY KEY REFERENCES spies) WITH (ACCESS_LEVEL = 'PUBLIC');
CREATE TABLE tails (id INT PRIMARY KEY, who INT REFERENCES people ON DELETE SET NULL, CONSTRAINT secret CHECK (who IS NOT NULL)) WITH (ACCESS_LEVEL = 'DBA');
INSERT INTO people VALUES (1), (2), (3); INSERT INTO tails VALUES (1, 3); INSERT INTO suspects VALUES (1); INSERT INTO spies VALUES (2); INSERT INTO letters VALUES (2)

statement error "suspects_id_fkey"
DELETE FROM people WHERE id = 1

user service

statement error update or delete violates foreign key constraint of another table
DELETE FROM people WHERE id = 1

statement error update or delete violates foreign key constraint of another table
BEGIN; DELETE FROM people WHERE id = 1; COMMIT

statement error update or delete violates foreign key constraint of another table
DELETE FROM people WHERE id = 2

statement error ON DELETE SET NULL violates a constraint of another table
DELETE FROM people WHERE id = 3

# The limit on the keys that refer to a table counts those of the new table too.
user root

statement ok
CREATE SHARED TABLE popular (id INT PRIMARY KEY);
CREATE SHARED TABLE fan1 (id INT PRIMARY KEY, r0 INT REFERENCES popular, r1 INT REFERENCES popular, r2 INT REFERENCES popular, r3 INT REFERENCES popular, r4 INT REFERENCES popular, r5 INT REFERENCES popular, r6 INT REFERENCES popular, r7 INT REFERENCES popular, r8 INT REFERENCES popular, r9 INT REFERENCES popular, r10 INT REFERENCES popular, r11 INT REFERENCES popular, r12 INT REFERENCES popular, r13 INT REFERENCES popular, r14 INT REFERENCES popular, r15 INT REFERENCES popular, r16 INT REFERENCES popular)

statement error 32 foreign keys refer to
CREATE SHARED TABLE fan2 (id INT PRIMARY KEY, r0 INT REFERENCES popular, r1 INT REFERENCES popular, r2 INT REFERENCES popular, r3 INT REFERENCES popular, r4 INT REFERENCES popular, r5 INT REFERENCES popular, r6 INT REFERENCES popular, r7 INT REFERENCES popular, r8 INT REFERENCES popular, r9 INT REFERENCES popular, r10 INT REFERENCES popular, r11 INT REFERENCES popular, r12 INT REFERENCES popular, r13 INT REFERENCES popular, r14 INT REFERENCES popular, r15 INT REFERENCES popular, r16 INT REFERENCES popular)

user root

statement error REFERENCES cannot name a system table
CREATE TABLE of_account (id INT PRIMARY KEY, owner TEXT REFERENCES system.users (user_id))
