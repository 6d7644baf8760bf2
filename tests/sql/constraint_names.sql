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

# A name stands for one thing of a table, because DROP finds it by that name.
statement ok
CREATE TABLE named (id INT PRIMARY KEY, a INT, b INT, CONSTRAINT n_check CHECK (a > 0), CONSTRAINT n_key FOREIGN KEY (b) REFERENCES parents);
CREATE UNIQUE INDEX n_index ON named (a)

statement error Constraint 'n_key' of named already exists
ALTER TABLE named ADD CONSTRAINT n_key CHECK (a < 9)

statement error Constraint 'n_index' of named already exists
ALTER TABLE named ADD CONSTRAINT n_index CHECK (a < 9)

statement error Constraint 'n_check' of named already exists
ALTER TABLE named ADD CONSTRAINT n_check FOREIGN KEY (a) REFERENCES parents

statement error Constraint 'n_index' of named already exists
ALTER TABLE named ADD CONSTRAINT n_index FOREIGN KEY (a) REFERENCES parents

statement error Constraint 'n_check' of named already exists
CREATE INDEX n_check ON named (b)

statement error Constraint 'k' of twins already exists
CREATE TABLE twins (id INT PRIMARY KEY, p INT, CONSTRAINT k CHECK (id > 0), CONSTRAINT k FOREIGN KEY (p) REFERENCES parents)

# A second primary key is refused before anything changes.
statement ok
CREATE TABLE keyed (id INT PRIMARY KEY, n INT)

statement error has a PRIMARY KEY already
ALTER TABLE keyed ADD PRIMARY KEY (n)

query
SELECT count(*) FROM system.schemas WHERE namespace_id = '{ns}' AND table_name = 'keyed'
----
1

# A name that the server gives avoids those of indexes too.
statement ok
CREATE DOMAIN positive AS INT CHECK (VALUE > 0); CREATE TABLE grown (id INT PRIMARY KEY, a INT);
CREATE INDEX grown_n_type ON grown (a); ALTER TABLE grown ADD COLUMN n positive

statement error grown_n_type1
INSERT INTO grown VALUES (1, 1, 0)

# Foreign keys without a name get the first free one.
statement ok
CREATE TABLE godparents (id INT PRIMARY KEY); INSERT INTO parents VALUES (70), (71); INSERT INTO godparents VALUES (70), (71)

statement ok
CREATE TABLE twice (id INT PRIMARY KEY, p INT REFERENCES parents (id), FOREIGN KEY (p) REFERENCES godparents (id))

statement ok
CREATE TABLE guardians (id INT PRIMARY KEY); INSERT INTO guardians VALUES (70); INSERT INTO parents VALUES (72)

statement ok
ALTER TABLE twice ADD FOREIGN KEY (p) REFERENCES guardians (id)

statement error twice_p_fkey1
INSERT INTO twice VALUES (1, 72)

statement error twice_p_fkey2
INSERT INTO twice VALUES (1, 71)

statement ok
ALTER TABLE twice DROP CONSTRAINT twice_p_fkey; INSERT INTO twice VALUES (1, 70)

statement error violates
DELETE FROM guardians WHERE id = 70

# The name of an index belongs to its namespace.
statement ok
CREATE INDEX by_parent ON twice (p, id)

statement message created
CREATE UNIQUE INDEX IF NOT EXISTS x ON twice (p, id)

statement ok
CREATE INDEX IF NOT EXISTS by_parent ON aa (p, id)

statement error Index 'by_parent' already exists
CREATE INDEX by_parent ON aa (p, id)

statement error rows are stored by it
ALTER TABLE twice DROP CONSTRAINT IF EXISTS twice_pkey

# What CREATE INDEX has made is no constraint.
statement ok
CREATE TABLE mails (id INT PRIMARY KEY, mail TEXT) WITH (TYPE = 'SHARED')

statement ok
CREATE UNIQUE INDEX one_mail ON mails (mail)

statement error use DROP INDEX one_mail
ALTER TABLE mails DROP CONSTRAINT one_mail

statement ok
ALTER TABLE mails DROP CONSTRAINT IF EXISTS one_mail

statement error one_mail
INSERT INTO mails (id, mail) VALUES (1, 'a'), (2, 'a')

# The name of an index is taken also while a FOREIGN KEY needs that index.
statement ok
CREATE TABLE letters (id INT PRIMARY KEY, mail TEXT REFERENCES mails (mail)) WITH (TYPE = 'SHARED')

statement message skipped
CREATE INDEX IF NOT EXISTS one_mail ON letters (mail, id)

# A generated name is short enough for a statement to give it.
statement ok
CREATE TABLE a_table_whose_name_has_as_many_characters_as_the_name_may_have_1 (a INT CHECK (a > 0), b INT REFERENCES mails, c INT UNIQUE, PRIMARY KEY (a, b)) WITH (TYPE = 'SHARED')

query sorted
SELECT DISTINCT conname FROM pg_catalog.pg_constraint WHERE conname LIKE 'a_table_whose%'
----
a_table_whose_name_has_as_many_characters_as_the_name_may__check
a_table_whose_name_has_as_many_characters_as_the_name_may_h_fkey
a_table_whose_name_has_as_many_characters_as_the_name_may_h_pkey
a_table_whose_name_has_as_many_characters_as_the_name_may_ha_key

# An index has the name of a FOREIGN KEY of its table only if that key uses it.
statement ok
CREATE TABLE replies (id INT PRIMARY KEY, mail INT CONSTRAINT first_key REFERENCES mails) WITH (TYPE = 'SHARED')

statement ok
ALTER TABLE replies ADD CONSTRAINT second_key FOREIGN KEY (mail) REFERENCES mails

statement error already exists
CREATE INDEX second_key ON replies (mail)

statement ok
CREATE INDEX third_key ON replies (mail)

statement ok
ALTER TABLE replies ADD CONSTRAINT third_key FOREIGN KEY (mail) REFERENCES mails

# In other tables that name is free.
statement ok
CREATE INDEX first_key ON letters (mail, id)

statement ok
DROP INDEX first_key

statement error FOREIGN KEY needs
DROP INDEX first_key

statement message skipped
DROP INDEX IF EXISTS first_key

# The index that a FOREIGN KEY has taken over goes with it.
statement ok
ALTER TABLE replies DROP CONSTRAINT third_key

statement error not found
DROP INDEX third_key

# A generated name avoids those of the table's constraints.
statement ok
CREATE TABLE stamps (id INT PRIMARY KEY, m INT UNIQUE, CONSTRAINT stamps_m_idx FOREIGN KEY (m) REFERENCES mails, CONSTRAINT stamps_m_idx1 CHECK (m > 0)) WITH (TYPE = 'SHARED')

statement message stamps_m_idx2
CREATE INDEX ON stamps (m)

# A keyword must not be taken for the name, and the constraint lost.
statement error a constraint name
CREATE TABLE nameless (id INT PRIMARY KEY, a INT CONSTRAINT UNIQUE)

statement error a constraint name
CREATE TABLE nameless (id INT PRIMARY KEY, a INT CONSTRAINT NOT NULL)

statement error a constraint name
CREATE TABLE nameless (id INT PRIMARY KEY, a INT CONSTRAINT DEFAULT NULL)

statement error a constraint behind its name 'lonely'
CREATE TABLE nameless (id INT PRIMARY KEY, a INT CONSTRAINT lonely)

statement ok
CREATE TABLE quoted (id INT PRIMARY KEY, a INT CONSTRAINT "not" NULL)
