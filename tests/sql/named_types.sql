# CREATE TYPE ... AS ENUM, CREATE DOMAIN.

statement message created successfully
CREATE TYPE {ns}.mood AS ENUM ('calm', 'so so', 'it''s bad')

statement ok
CREATE DOMAIN {ns}.age AS INT DEFAULT 18 NOT NULL CHECK (VALUE >= 0 AND VALUE < 200)

statement ok
CREATE DOMAIN code TEXT CHECK (LENGTH(VALUE) = 3) CHECK (VALUE = UPPER(VALUE))

statement error already exists
CREATE TYPE mood AS ENUM ('x')

statement error already exists
CREATE TYPE text AS ENUM ('x')

statement error used more than once
CREATE TYPE twice AS ENUM ('x', 'x')

statement error of the kind ENUM
CREATE TYPE pair AS (a INT, b INT)

statement error keys are for tables
CREATE DOMAIN bad AS INT PRIMARY KEY

statement error other
CREATE DOMAIN bad AS INT CHECK (VALUE > other)

statement error _seq
CREATE DOMAIN bad AS BIGINT CHECK (VALUE < _seq)

statement error nosuch
CREATE DOMAIN bad AS INT CHECK (nosuch(VALUE))

statement error CHECK
CREATE DOMAIN bad AS INT CHECK (VALUE + 1)

statement error CHECK
CREATE DOMAIN bad AS INT CHECK (VALUE > (SELECT 1))

statement ok
CREATE TABLE people (id BIGINT PRIMARY KEY, feels mood DEFAULT 'calm', years {ns}.age, letters code NOT NULL DEFAULT 'ABC', tags mood[]) WITH (TYPE = 'SHARED')

statement count 2
INSERT INTO people (id, feels) VALUES (1, 'so so'), (2, NULL)

query
SELECT id, feels, years, letters FROM people ORDER BY id
----
1|so so|18|ABC
2|NULL|18|ABC

statement error violates 'people_feels_type'
INSERT INTO people (id, feels) VALUES (3, 'Calm')

statement error violates 'people_years_type'
UPDATE people SET years = 200 WHERE id = 1

statement error cannot be NULL
UPDATE people SET years = NULL WHERE id = 1

statement error violates 'people_letters_type'
UPDATE people SET letters = 'abc' WHERE id = 1

statement message altered successfully
ALTER TYPE mood ADD VALUE 'Calm' BEFORE 'so so'

statement error already exists
ALTER TYPE mood ADD VALUE 'Calm'

statement message skipped
ALTER TYPE mood ADD VALUE IF NOT EXISTS 'Calm'

statement error not an existing enum label
ALTER TYPE mood ADD VALUE 'x' AFTER 'y'

statement error not an enum
ALTER TYPE age ADD VALUE 'x'

statement count 1
INSERT INTO people (id, feels) VALUES (3, 'Calm')

statement error because other objects depend on it
DROP TYPE mood

statement ok
ALTER TABLE people RENAME COLUMN feels TO feeling

statement error violates 'people_feels_type'
UPDATE people SET feeling = 'bad' WHERE id = 1

statement error has no such label
ALTER TABLE people ADD COLUMN other mood DEFAULT 'none'

statement error violates
ALTER TABLE people ADD COLUMN other age DEFAULT -1

# The check runs while all other DDL waits.
statement ok
CREATE DOMAIN local_part AS TEXT CHECK (repeat(VALUE, 16000) ~ '[a-z]+(?=@)')

statement error takes too much work
ALTER TABLE people ADD COLUMN other local_part DEFAULT 'a'

statement ok
DROP DOMAIN local_part

statement ok
ALTER TABLE people ADD COLUMN other mood DEFAULT 'calm'

query
SELECT other FROM people WHERE id = 1
----
calm

statement error violates 'people_other_type'
UPDATE people SET other = 'none' WHERE id = 1

statement error cannot get a named type
ALTER TABLE people ALTER COLUMN letters TYPE mood

query
SHOW CREATE TABLE people
----
people|CREATE TABLE {ns}.people (↵  id BIGINT PRIMARY KEY,↵  feeling TEXT DEFAULT 'calm',↵  years INT NOT NULL DEFAULT 18,↵  letters TEXT NOT NULL DEFAULT 'ABC',↵  tags TEXT,↵  other TEXT DEFAULT 'calm',↵  CONSTRAINT people_feels_type CHECK ("feeling" IN ('calm', 'Calm', 'so so', 'it''s bad')),↵  CONSTRAINT people_years_type CHECK (("years" >= 0 AND "years" < 200)),↵  CONSTRAINT people_letters_type CHECK ((LENGTH("letters") = 3) AND ("letters" = UPPER("letters"))),↵  CONSTRAINT people_other_type CHECK ("other" IN ('calm', 'Calm', 'so so', 'it''s bad'))↵) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PRIVATE')

query
SELECT type_name, definition FROM system.types WHERE namespace_id = '{ns}' ORDER BY type_name
----
age|INT DEFAULT 18 NOT NULL CHECK (VALUE >= 0 AND VALUE < 200)
code|TEXT CHECK (LENGTH(VALUE) = 3) CHECK (VALUE = UPPER(VALUE))
mood|ENUM ('calm', 'Calm', 'so so', 'it''s bad')

statement ok
ALTER TABLE people ADD COLUMN feels mood

statement error violates 'people_feels_type1'
UPDATE people SET feels = 'none' WHERE id = 1

statement ok
ALTER TABLE people DROP COLUMN feels

statement ok
CREATE DOMAIN big_id AS INT CHECK (VALUE > 0)

statement ok
CREATE TABLE counted (id big_id PRIMARY KEY DEFAULT SNOWFLAKE_ID(), n INT)

statement count 1
INSERT INTO counted (n) VALUES (1)

statement ok
DROP TABLE counted

statement ok
ALTER TABLE people DROP COLUMN feeling

statement ok
ALTER TABLE people DROP COLUMN other

statement message dropped successfully
DROP TYPE mood

statement error does not exist
DROP TYPE mood

statement message skipped
DROP TYPE IF EXISTS mood

statement error Unsupported custom data type 'mood'
CREATE TABLE sad (id INT, feels mood)

statement error Unsupported custom data type 'a.b'
ALTER TABLE people ADD COLUMN x a.b

user alice

statement error made by service
CREATE TYPE mine AS ENUM ('a')

# Only CASCADE drops the types of a namespace.
user root

statement ok
CREATE NAMESPACE {ns}_types

statement ok
CREATE TYPE {ns}_types.mood AS ENUM ('good')

statement error it has types
DROP NAMESPACE {ns}_types

statement ok
DROP NAMESPACE {ns}_types CASCADE

# Names that only begin or end like those of texts are free.
user root

statement ok
CREATE TYPE context AS ENUM ('a'); CREATE TYPE interval_unit AS ENUM ('b'); CREATE TABLE framed (c context, u interval_unit)

statement error CHECK constraint violation
INSERT INTO framed VALUES ('b', 'b')

statement ok
CREATE TABLE unframed (c user_context DEFAULT 'any text')

# A column that gets another type leaves its named one.
statement ok
CREATE DOMAIN small AS INT CHECK (VALUE < 10); ALTER TABLE framed ADD COLUMN value small

statement ok
ALTER TABLE framed ALTER COLUMN c TYPE text; ALTER TABLE framed ALTER COLUMN value TYPE text

statement count 1
INSERT INTO framed VALUES ('z', 'b', 'many')

statement error CHECK constraint violation
INSERT INTO framed VALUES ('z', 'z', 'many')

statement ok
DROP TYPE context; DROP DOMAIN small

# A migration's own CHECK gets PostgreSQL's name, and dropping it leaves the type's.
statement ok
CREATE TYPE side AS ENUM ('l', 'r')

statement ok
CREATE TABLE hands (id INT PRIMARY KEY, s side)

statement ok
ALTER TABLE hands ADD CHECK (s <> 'l')

statement ok
ALTER TABLE hands DROP CONSTRAINT hands_s_check

statement count 1
INSERT INTO hands VALUES (1, 'l')

statement error violates 'hands_s_type'
INSERT INTO hands VALUES (2, 'up')

statement error has no such label
CREATE TABLE feet (id INT PRIMARY KEY, s side DEFAULT 'typo')

statement error has no such label
ALTER TABLE hands ALTER COLUMN s SET DEFAULT 'typo'

statement ok
ALTER TABLE hands ALTER COLUMN s SET DEFAULT 'r'

# Functions of the session in rules.
statement error current_schema
ALTER TABLE hands ADD CHECK (s <> current_schema())

statement error current_schema
CREATE POLICY here ON hands USING (s = current_schema)

statement error current_schema
CREATE TABLE there (s TEXT CHECK (s = "current_schema"()))

statement error current_schema
CREATE DOMAIN here AS TEXT CHECK (VALUE = current_schema())

statement error violates
ALTER TABLE hands ADD CHECK (id > 1 AND s <> current_database())

statement ok
CREATE DOMAIN me AS TEXT CHECK (VALUE = CURRENT_USER)

statement ok
ALTER TABLE hands ADD COLUMN whose me DEFAULT 'root'

user root

statement error qualified.value
CREATE DOMAIN qualified AS INT CHECK (qualified.value > 0)
