# The DDL that migrations and dumps write.

statement ok
CREATE TABLE rooms (id INT PRIMARY KEY, name "text" DEFAULT 'hall'::character varying, size DECIMAL(6, 2) DEFAULT (2)::numeric);
CREATE TABLE seats (id INT PRIMARY KEY, room INT, next INT);
INSERT INTO rooms (id) VALUES (1), (2); INSERT INTO seats VALUES (1, 1, 2), (2, 3, NULL)

query
SELECT name, size FROM rooms WHERE id = 1
----
hall|2.00

statement message without effect: FILLFACTOR
CREATE TABLE other (id INT PRIMARY KEY) WITH (fillfactor = 100)

# A FOREIGN KEY looks at the rows that are there.
statement error violates foreign key constraint "seated"
ALTER TABLE ONLY seats ADD CONSTRAINT seated FOREIGN KEY (room) REFERENCES rooms

statement ok
UPDATE seats SET room = 2 WHERE id = 2;
ALTER TABLE ONLY seats ADD CONSTRAINT seated FOREIGN KEY (room) REFERENCES rooms; ALTER TABLE seats ADD FOREIGN KEY (next) REFERENCES seats

statement error rows refer to it
DELETE FROM rooms WHERE id = 1

statement error rows refer to it
DELETE FROM seats WHERE id = 2

# Several operations take effect together, or none does.
statement error Unique constraint violation
ALTER TABLE seats ADD a INT, ADD b INT DEFAULT 1 UNIQUE

statement error violates foreign key
ALTER TABLE seats ADD a INT DEFAULT 9 REFERENCES rooms

statement ok
ALTER TABLE seats ADD a INT DEFAULT 1 REFERENCES rooms CHECK (a < 2), ADD b TEXT UNIQUE, ALTER room TYPE BIGINT USING room::bigint

query
SELECT id FROM seats WHERE a = 1 ORDER BY id
----
1
2

statement error seats_a_check
UPDATE seats SET a = 2 WHERE id = 1

statement message unchanged
ALTER TABLE seats ADD COLUMN IF NOT EXISTS a INT UNIQUE

statement ok
ALTER TABLE seats ALTER next TYPE BIGINT USING (next::bigint)

statement error USING takes the column itself
ALTER TABLE seats ALTER a TYPE BIGINT USING (a::bigint) + 1

statement error USING takes the column itself
ALTER TABLE seats ALTER a TYPE BIGINT USING a + 1

statement message skipped
ALTER TABLE IF EXISTS nowhere ADD a INT

statement error needs it
ALTER TABLE seats DROP COLUMN a

statement ok
ALTER TABLE seats DROP COLUMN a CASCADE; CREATE INDEX ON seats (b varchar_pattern_ops)

statement error gin_trgm_ops is not supported
CREATE INDEX ON seats (b gin_trgm_ops)

statement error does not allow that
ALTER TABLE other ADD CHECK (other.id > 0), RENAME TO another

statement error COMMENT ON is for tables
COMMENT ON INDEX seated IS 'x'

statement error does not exist
ALTER TABLE seats OWNER TO nobody

# Emptied tables keep their references.
statement error refers to
TRUNCATE rooms, other

statement ok
TRUNCATE rooms CASCADE; INSERT INTO rooms (id) VALUES (5); INSERT INTO seats (id, room) VALUES (1, 5)

statement error violates foreign key
INSERT INTO seats (id, room) VALUES (2, 1)

statement error rows refer to it
DELETE FROM rooms WHERE id = 5

statement error refers to
DROP TABLE other, rooms

statement ok
DROP TABLE other, rooms CASCADE; INSERT INTO seats (id, room) VALUES (2, 1)

user alice

statement error requires DBA
ALTER TABLE seats OWNER TO CURRENT_USER

statement error Insufficient privileges
COMMENT ON TABLE seats IS 'mine'

statement error Insufficient privileges
DROP TABLE IF EXISTS never_made, seats

statement ok
DROP TABLE IF EXISTS never_made

user root

# The answer names every clause that has no effect.
statement message without effect: the options of IDENTITY, USING, COMPRESSION
CREATE TABLE clauses (id BIGINT PRIMARY KEY GENERATED ALWAYS AS IDENTITY (START 5)) USING heap WITH (COMPRESSION = 'none')

statement message without effect: COLLATE
ALTER TABLE clauses ADD name TEXT COLLATE "C"

statement message without effect: FLUSH_POLICY, EVICTION_STRATEGY
CREATE STREAM TABLE events (n INT) WITH (TTL_SECONDS = 5, FLUSH_POLICY = 'rows:5', EVICTION_STRATEGY = 'hybrid')

statement error AS SELECT and LIKE are not supported
CREATE TABLE copied AS SELECT * FROM clauses

# More places give a DECIMAL another text.
statement ok
CREATE TABLE prices (id INT PRIMARY KEY, d DECIMAL(5, 1) CHECK (length(d::text) < 5)); INSERT INTO prices VALUES (1, 1.5)

statement ok
ALTER TABLE prices ALTER d TYPE DECIMAL(6, 2)

statement error prices_d_check
ALTER TABLE prices ALTER d TYPE DECIMAL(7, 3)

query
SELECT d::text FROM prices
----
1.50

# Words that would have no effect are refused.
user root

statement ok
CREATE TABLE unaffected (id INT PRIMARY KEY, n INT)

statement error OR REPLACE INDEX
CREATE OR REPLACE INDEX by_n ON unaffected (n)

statement error SERIAL is for new columns
ALTER TABLE unaffected ALTER COLUMN n TYPE BIGSERIAL

statement error TRY_CAST to TSQUERY
SELECT TRY_CAST('a b' AS tsquery)

statement error sensitive directory
BACKUP DATABASE TO '//./etc/backup'
