# Every function can read what a column has taken.

statement ok
CREATE TABLE docs (id INT PRIMARY KEY, d JSON CHECK (NOT d @> '{"admin": true}'), tags TEXT[] CHECK (NULL = ANY (tags) IS NOT TRUE)) WITH (TYPE = 'SHARED')

statement error check constraint
INSERT INTO docs (id, d) VALUES (1, '{"admin": true, "x": "\ud83d"}')

statement error check constraint
INSERT INTO docs (id, d) VALUES (1, '{"admin": true, "x": [1e99999999999, -1.5E-099999999999]}')

statement ok
INSERT INTO docs (id, d, tags) VALUES (1, '{"admin": false, "n": 1.5e2, "x": "a\"\u0000\ud83d", "y": 1e99999999999}', '{a,b}')

statement ok
INSERT INTO docs (id, tags) SELECT 2, '[]' FROM docs WHERE d @> d AND d @> '{"n": 150}'

statement error Primary key violation
INSERT INTO docs (id) VALUES (2)

statement error more than 512 levels
INSERT INTO docs (id, d) VALUES (3, json_build_object('x', (repeat('[', 512) || repeat(']', 512))::json))

statement error to JSON for column
INSERT INTO docs (id, d) SELECT 3, json_agg((repeat('[', 512) || repeat(']', 511 + id))::json) FROM docs WHERE id = 1

statement error more than 512 levels
UPDATE docs SET d = json_build_array(id, (repeat('[', 512) || repeat(']', 512))::json) WHERE id = 1

# A value that is too deep does not turn into a string.
statement error more than 512 levels
INSERT INTO docs (id, d) VALUES (3, json_build_array(json_build_array((repeat('[', 512) || repeat(']', 512))::json)))

statement error malformed array literal
INSERT INTO docs (id, tags) VALUES (3, 'oops')
