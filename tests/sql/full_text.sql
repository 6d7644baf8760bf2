# Full-text search: what tests/postgres/full_text.py cannot ask of PostgreSQL, and errors.

statement ok
CREATE TABLE docs (id INT PRIMARY KEY, body TEXT, draft BOOLEAN, e EMBEDDING(2)) WITH (TYPE = 'USER')

statement error A GIN index is not unique, and has one expression
CREATE INDEX ON docs USING GIN (body)

statement error A GIN index takes a TSVECTOR; (lower(body)) is of type TEXT
CREATE INDEX ON docs USING GIN (lower(body))

statement ok
CREATE INDEX words ON docs USING GIN (to_tsvector('english', body)) WHERE NOT draft

statement ok
ALTER TABLE docs CREATE VECTOR INDEX e

user alice

statement count 5
INSERT INTO docs (id, body, draft, e) VALUES (1, 'Cats chase cats and a cat', false, '[0,1]'), (2, 'A cat sleeps', false, '[1,0.1]'),
  (3, 'Dogs bark', false, '[1,0]'), (4, 'A draft about cats', true, '[-1,0]'), (5, 'cat, cat', false, '[-1,1]')

query
SELECT id FROM docs WHERE to_tsvector('english', body) @@ to_tsquery('cats') AND NOT draft
----
1
2
5

statement count 1
UPDATE docs SET draft = false WHERE id = 4

query
SELECT id FROM docs WHERE to_tsvector('english', body) @@ to_tsquery('draft') AND NOT draft
----
4

# Reciprocal rank fusion: 2 is among the best of both lists.
query
WITH by_words AS (SELECT id, ts_rank(to_tsvector('english', body), q) AS score FROM docs, websearch_to_tsquery('english', 'cat') q
                  WHERE to_tsvector('english', body) @@ q AND NOT draft ORDER BY score DESC, id LIMIT 3),
     by_meaning AS (SELECT id, cosine_distance(e, '[1,0]') AS distance FROM docs ORDER BY distance LIMIT 2),
     places AS (SELECT id, row_number() OVER (ORDER BY score DESC) AS place FROM by_words
                UNION ALL SELECT id, row_number() OVER (ORDER BY distance) FROM by_meaning)
SELECT id FROM places GROUP BY id ORDER BY sum(1.0 / (60 + place)) DESC, id
----
2
1
3
5

# More matches than are ranked at once, of which WHERE refuses the best.
user root

statement count 700
INSERT INTO docs (id, body, draft) SELECT 100 + n, repeat('mouse ', CASE WHEN n < 690 THEN 2 ELSE 1 END), false FROM generate_series(0, 699) AS g(n)

query
SELECT id FROM docs WHERE id + 0 > 797 AND to_tsvector('english', body) @@ 'mous' AND NOT draft
ORDER BY ts_rank(to_tsvector('english', body), 'mous') DESC LIMIT 5
----
798
799

user alice

statement error execution.max_user_writes
INSERT INTO docs (id, body, draft) SELECT 9 + n % 2, string_agg('w' || n, ' '), false FROM generate_series(1, 9000) AS g(n) GROUP BY 1

# One row may have any number of words.
statement count 1
INSERT INTO docs (id, body, draft) SELECT 9, string_agg('w' || n, ' '), false FROM generate_series(1, 9000) AS g(n)

statement count 1
INSERT INTO docs (id, body) VALUES (9, '') ON CONFLICT (id) DO UPDATE SET body = docs.body || ' more'

statement ok
BEGIN; UPDATE docs SET body = replace(body, 'w', 'x') WHERE id = 9; COMMIT

statement error execution.max_user_writes
BEGIN; DELETE FROM docs WHERE id = 9; DELETE FROM docs WHERE id = 3; COMMIT

statement count 1
DELETE FROM docs WHERE id = 9

# An ordinary account is told the kind of its mistake, and no value.
statement error syntax error in tsquery: put &
SELECT to_tsquery('fat cats')

statement error text search configuration does not exist
SELECT to_tsvector('klingon', 'a')

statement error dimension mismatch
SELECT id FROM docs ORDER BY cosine_distance(e, '[1,2,3]') LIMIT 1

user root

statement error string is too long for tsvector
INSERT INTO docs (id, body, draft) VALUES (9, repeat('a ', 600000), false)

statement error syntax error in tsquery: "fat cats"
SELECT to_tsquery('fat cats')

statement error text search configuration "klingon" does not exist
SELECT to_tsvector('klingon', 'a')

statement error tsquery is too large
SELECT plainto_tsquery(repeat('cat ', 300))

statement error function ts_rank(TEXT, TSQUERY) does not exist
SELECT ts_rank(body, to_tsquery('a')) FROM docs

# The index follows rows that a FOREIGN KEY deletes.
statement ok
CREATE TABLE boxes (id INT PRIMARY KEY); CREATE TABLE cards (id INT PRIMARY KEY, box INT REFERENCES boxes ON DELETE CASCADE, body TEXT);
INSERT INTO boxes VALUES (1), (2); INSERT INTO cards VALUES (1, 1, 'red'), (2, 2, 'red'), (3, 2, 'green')

statement ok
CREATE INDEX ON cards USING GIN (to_tsvector('simple', body))

statement ok
DELETE FROM boxes WHERE id = 1; INSERT INTO cards VALUES (1, 2, 'blue')

query
SELECT id FROM cards WHERE to_tsvector('simple', body) @@ 'red | green'
----
2
3

query
SELECT encode(v, 'hex'), encode('\x01', 'hex') FROM (SELECT 'ab' || '' AS v) s
----
6162|01

query
SELECT websearch_to_tsquery(repeat('-', 70) || 'cat') @@ to_tsvector('cat'), websearch_to_tsquery(repeat('-', 9001) || 'cat') @@ to_tsvector('cat')
----
true|false

# Each word could begin the name of a host. The text is not read anew from each.
query
SELECT to_tsvector('simple', repeat('a_', 200000) || 'b x_y.org') @@ 'b & x_y.org'::tsquery
----
true

statement error an array of so many dimensions
SELECT NULL::int[][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][][]

# A combining mark of any script continues its word.
query
SELECT to_tsvector('simple', 'क्या தமிழ் ไม่ใช่')::text, to_tsvector('hindi', 'नमस्ते') @@ plainto_tsquery('hindi', 'नमस')
----
'क्या':1 'தமிழ்':2 'ไม่ใช่':3|false
