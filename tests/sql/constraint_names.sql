# Constraints are found by their table and their name.

statement ok
CREATE TABLE parents (id INT PRIMARY KEY)

statement ok
CREATE TABLE aa (id INT PRIMARY KEY, p INT)

statement ok
CREATE TABLE bb (id INT PRIMARY KEY, u INT, CONSTRAINT x UNIQUE (u))

statement ok
ALTER TABLE aa ADD CONSTRAINT x FOREIGN KEY (p) REFERENCES parents (id)

statement ok
ALTER TABLE bb DROP CONSTRAINT IF EXISTS x

statement count 2
INSERT INTO bb VALUES (1, 1), (2, 1)

statement error violates
INSERT INTO aa VALUES (1, 1)

statement ok
ALTER TABLE bb ADD CONSTRAINT "a""b" FOREIGN KEY (id) REFERENCES bb (id)

statement ok
ALTER TABLE bb DROP CONSTRAINT "a""b"

statement error Constraint 'y' already exists
CREATE TABLE twins (id INT PRIMARY KEY, u INT, p INT, CONSTRAINT y UNIQUE (u), CONSTRAINT y FOREIGN KEY (p) REFERENCES parents (id))

statement error Constraint 'k' of twins already exists
CREATE TABLE twins (id INT PRIMARY KEY, CONSTRAINT k CHECK (id > 0), CONSTRAINT k CHECK (id < 9))

statement ok
CREATE TABLE i (id INT PRIMARY KEY, p INT REFERENCES parents (id), q INT, CONSTRAINT i_p_fkey UNIQUE (q))

statement error i_p_fkey1
INSERT INTO i VALUES (1, 1, 1)

statement error both NULL and NOT NULL
CREATE TABLE twins (id INT PRIMARY KEY, a INT NOT NULL NULL)

statement error Name is too long (513 bytes, max 512)
CREATE TABLE long_name (id INT PRIMARY KEY, CONSTRAINT ccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccc CHECK (id > 0))
