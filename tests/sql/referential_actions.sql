# ON DELETE CASCADE and SET NULL.

statement ok
CREATE TABLE rooms (id BIGINT PRIMARY KEY, name TEXT UNIQUE) WITH (TYPE = 'SHARED')

statement ok
CREATE TABLE messages (id BIGINT PRIMARY KEY, room BIGINT REFERENCES rooms ON DELETE CASCADE ON UPDATE CASCADE, answers BIGINT REFERENCES messages ON DELETE SET NULL, body TEXT) WITH (TYPE = 'SHARED')

statement ok
CREATE TABLE likes (message BIGINT REFERENCES messages (id) ON DELETE CASCADE, who TEXT, PRIMARY KEY (message, who)) WITH (TYPE = 'SHARED')

statement count 3
INSERT INTO rooms VALUES (1, 'den'), (2, 'lab'), (3, 'hall')

statement count 5
INSERT INTO messages VALUES (1, 1, NULL, 'a'), (2, 1, 1, 'b'), (3, 2, 1, 'c'), (4, 2, 3, 'd'), (5, 3, 5, 'e')

statement count 4
INSERT INTO likes VALUES (1, 'ann'), (2, 'ann'), (3, 'ann'), (3, 'bob')

# Only its own rows count.
statement count 1
DELETE FROM rooms WHERE id = 1

query
SELECT id, answers FROM messages ORDER BY id
----
3|NULL
4|3
5|5

query
SELECT message, who FROM likes ORDER BY who
----
3|ann
3|bob

statement count 1
DELETE FROM messages WHERE body = 'c'

query
SELECT id, answers FROM messages ORDER BY id
----
4|NULL
5|5

query
SELECT COUNT(*) FROM likes
----
0

# It answers itself.
query
DELETE FROM messages WHERE id = 5 RETURNING id
----
5

statement count 2
DELETE FROM rooms WHERE id > 0

query
SELECT COUNT(*) FROM messages
----
0

# What hangs on a row that is in the way is not deleted either.
statement ok
CREATE TABLE shelves (id BIGINT PRIMARY KEY) WITH (TYPE = 'SHARED')

statement ok
CREATE TABLE books (id BIGINT PRIMARY KEY, shelf BIGINT NOT NULL REFERENCES shelves ON DELETE CASCADE) WITH (TYPE = 'SHARED')

statement ok
CREATE TABLE loans (id BIGINT PRIMARY KEY, book BIGINT REFERENCES books) WITH (TYPE = 'SHARED')

statement ok
CREATE TABLE labels (id BIGINT PRIMARY KEY, shelf BIGINT NOT NULL REFERENCES shelves ON DELETE SET NULL) WITH (TYPE = 'SHARED')

statement count 2
INSERT INTO shelves VALUES (1), (2)

statement count 2
INSERT INTO books VALUES (1, 1), (2, 2)

statement count 1
INSERT INTO loans VALUES (1, 1)

statement error rows refer to it
DELETE FROM shelves WHERE id = 1

statement count 1
INSERT INTO labels VALUES (1, 2)

statement error NOT NULL
DELETE FROM shelves WHERE id = 2

query
SELECT COUNT(*) FROM books
----
2

query
SHOW CREATE TABLE labels
----
labels|CREATE TABLE {ns}.labels (↵  id BIGINT PRIMARY KEY,↵  shelf BIGINT NOT NULL,↵  CONSTRAINT labels_shelf_fkey FOREIGN KEY (shelf) REFERENCES {ns}.shelves (id) ON DELETE SET NULL↵) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PRIVATE')

# By several columns, and by unique ones.
statement ok
CREATE TABLE seats (hall INT, place INT, code TEXT UNIQUE, PRIMARY KEY (hall, place)) WITH (TYPE = 'SHARED')

statement ok
CREATE TABLE tickets (id BIGINT PRIMARY KEY, p INT, h INT, code TEXT REFERENCES seats (code) ON DELETE SET NULL, FOREIGN KEY (p, h) REFERENCES seats (place, hall) ON DELETE CASCADE) WITH (TYPE = 'SHARED')

statement count 2
INSERT INTO seats VALUES (1, 20, 'x'), (1, 21, 'y')

statement count 3
INSERT INTO tickets VALUES (1, 20, 1, 'y'), (2, 21, 1, 'x'), (3, NULL, 1, 'x')

statement count 1
DELETE FROM seats WHERE hall = 1 AND place = 20

query
SELECT id, code FROM tickets ORDER BY id
----
2|NULL
3|NULL

statement error never changes
CREATE TABLE bad (id INT PRIMARY KEY, code TEXT REFERENCES seats (code) ON UPDATE CASCADE) WITH (TYPE = 'SHARED')

statement error SET DEFAULT
CREATE TABLE bad (id INT PRIMARY KEY, code TEXT REFERENCES seats (code) ON DELETE SET DEFAULT) WITH (TYPE = 'SHARED')

# A key that is gone is an error, not a reason to try again.
statement count 1
INSERT INTO shelves VALUES (7)

statement error violates foreign key constraint
BEGIN; DELETE FROM shelves WHERE id = 7; INSERT INTO books VALUES (9, 7); COMMIT

# Rows of one user.
statement ok
CREATE TABLE lists (id BIGINT PRIMARY KEY) WITH (TYPE = 'USER')

statement ok
CREATE TABLE items (id BIGINT PRIMARY KEY, list BIGINT REFERENCES lists ON DELETE CASCADE) WITH (TYPE = 'USER')

user alice

statement count 1
INSERT INTO lists VALUES (1)

statement count 2
INSERT INTO items VALUES (1, 1), (2, 1)

user bob

statement count 1
INSERT INTO lists VALUES (1)

statement count 1
INSERT INTO items VALUES (1, 1)

statement count 1
DELETE FROM lists WHERE id = 1

query
SELECT COUNT(*) FROM items
----
0

user alice

query
SELECT COUNT(*) FROM items
----
2

# The error of a route's filter quotes no row that a cascade reaches in a hidden table.
user root

statement ok
CREATE TABLE halls (id INT PRIMARY KEY) WITH (TYPE = 'SHARED');
CREATE POLICY anybody ON halls USING (true);
CREATE TABLE remarks (id INT PRIMARY KEY, hall INT REFERENCES halls ON DELETE CASCADE, body TEXT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'DBA');
INSERT INTO halls VALUES (1); INSERT INTO remarks VALUES (1, 1, 'secret');
CREATE TOPIC {ns}.removed; ALTER TOPIC {ns}.removed ADD SOURCE remarks ON DELETE WHERE body::int > 0

user alice

statement error .remarks: ...
DELETE FROM halls WHERE id = 1
