# Each function and operator that clients count on, once. `FROM t, one` asks the analytical engine.

statement ok
CREATE TABLE t (id INT PRIMARY KEY, s TEXT, n INT, d DOUBLE, ts TIMESTAMP, j JSON, e EMBEDDING(2))

statement ok
INSERT INTO t VALUES (1, 'Hello world', 7, 2.56, '2024-02-29 13:47:05', '{"a":{"b":1},"s":"x","l":[1,2],"z":null,"f":1.5,"t":true}', '[1,0]')

statement ok
CREATE VIEW one AS SELECT 1 AS one

# Ids and context

query
SELECT snowflake_id() > 0, length(uuid_v7()), length(ulid()), length(uuid()::text), length(gen_random_uuid()::text) FROM t
----
true|36|26|36|36

query
SELECT snowflake_id() > 0, length(uuid_v7()), length(ulid()), length(uuid()::text), length(gen_random_uuid()::text) FROM t, one
----
true|36|26|36|36

query
SELECT current_user, current_user(), current_user_id(), kdb_current_user(), session_user FROM t
----
root|root|root|root|root

query
SELECT current_user, current_user(), current_user_id(), kdb_current_user(), session_user FROM t, one
----
root|root|root|root|root

query
SELECT current_role, current_role(), kdb_current_role(), current_database(), current_schema() = '{ns}', pg_typeof(n) FROM t
----
system|system|system|kalam|true|integer

query
SELECT current_role, current_role(), kdb_current_role(), current_database(), current_schema() = '{ns}', pg_typeof(n) FROM t, one
----
system|system|system|kalam|true|integer

query
SELECT now() = current_timestamp, now() = current_timestamp() FROM t
----
true|true

query
SELECT now() = current_timestamp, now() = current_timestamp() FROM t, one
----
true|true

query
USE dba; SELECT current_schema()
----
dba

# Texts

query
SELECT upper(s), lower(s), initcap(s), length(s), reverse(s), repeat(s, 2), concat(s, n, NULL), concat_ws('-', s, n), s || n FROM t
----
HELLO WORLD|hello world|Hello World|11|dlrow olleH|Hello worldHello world|Hello world7|Hello world-7|Hello world7

query
SELECT upper(s), lower(s), initcap(s), length(s), reverse(s), repeat(s, 2), concat(s, n, NULL), concat_ws('-', s, n), s || n FROM t, one
----
HELLO WORLD|hello world|Hello World|11|dlrow olleH|Hello worldHello world|Hello world7|Hello world-7|Hello world7

query
SELECT substr(s, 2, 3), substring(s FROM 2 FOR 3), left(s, 2), right(s, 2), lpad(s, 13, '*'), rpad(s, 13, '*'), trim(LEADING 'H' FROM s) FROM t
----
ell|ell|He|ld|**Hello world|Hello world**|ello world

query
SELECT substr(s, 2, 3), substring(s FROM 2 FOR 3), left(s, 2), right(s, 2), lpad(s, 13, '*'), rpad(s, 13, '*'), trim(LEADING 'H' FROM s) FROM t, one
----
ell|ell|He|ld|**Hello world|Hello world**|ello world

query
SELECT replace(s, 'l', 'L'), translate(s, 'lo', '01'), overlay(s PLACING 'XX' FROM 2 FOR 3), split_part(s, ' ', 2), format('%s=%L %I', s, n, 'a b') FROM t
----
HeLLo worLd|He001 w1r0d|HXXo world|world|Hello world='7' "a b"

query
SELECT replace(s, 'l', 'L'), translate(s, 'lo', '01'), overlay(s PLACING 'XX' FROM 2 FOR 3), split_part(s, ' ', 2), format('%s=%L %I', s, n, 'a b') FROM t, one
----
HeLLo worLd|He001 w1r0d|HXXo world|world|Hello world='7' "a b"

query
SELECT strpos(s, 'l'), position('l' IN s), starts_with(s, 'He'), levenshtein(s, 'Hallo'), encode(s::bytea, 'base64'), decode('4869', 'hex') FROM t
----
3|3|true|7|SGVsbG8gd29ybGQ=|[72,105]

query
SELECT strpos(s, 'l'), position('l' IN s), starts_with(s, 'He'), levenshtein(s, 'Hallo'), encode(s::bytea, 'base64'), decode('4869', 'hex') FROM t, one
----
3|3|true|7|SGVsbG8gd29ybGQ=|[72,105]

query
SELECT md5(s), encode(sha256(s), 'hex') FROM t
----
3e25960a79dbc69b674cd4ec67a72c62|64ec88ca00b268e5ba1a35678a1b5316d212f4f366b2477232534a8aeca37f3c

query
SELECT md5(s), encode(sha256(s), 'hex') FROM t, one
----
3e25960a79dbc69b674cd4ec67a72c62|64ec88ca00b268e5ba1a35678a1b5316d212f4f366b2477232534a8aeca37f3c

# Numbers and conditions

query
SELECT abs(-n), round(d, 1), ceil(d), ceiling(d), floor(d), trunc(d, 1), sign(-n), mod(n, 4), div(n, 2), power(n, 2), n ^ 2 FROM t
----
7|2.6|3.0|3.0|2.0|2.5|-1.0|3|3|49.0|49.0

query
SELECT abs(-n), round(d, 1), ceil(d), ceiling(d), floor(d), trunc(d, 1), sign(-n), mod(n, 4), div(n, 2), power(n, 2), n ^ 2 FROM t, one
----
7|2.6|3.0|3.0|2.0|2.5|-1.0|3|3|49.0|49.0

query
SELECT ln(id), log(id * 100), log(2, id * 8), exp(id - 1), sqrt(n + 9), random() < 1, to_char(d, 'FM990.99') FROM t
----
0.0|2.0|3.0|1.0|4.0|true|2.56

query
SELECT ln(id), log(id * 100), log(2, id * 8), exp(id - 1), sqrt(n + 9), random() < 1, to_char(d, 'FM990.99') FROM t, one
----
0.0|2.0|3.0|1.0|4.0|true|2.56

query
SELECT sin(id - 1), cos(id - 1), tan(id - 1), asin(id - 1), acos(id), atan(id - 1), atan2(0, id), round(cot(id), 2), degrees(pi()), radians(id - 1) FROM t
----
0.0|1.0|0.0|0.0|0.0|0.0|0.0|0.64|180.0|0.0

query
SELECT sin(id - 1), cos(id - 1), tan(id - 1), asin(id - 1), acos(id), atan(id - 1), atan2(0, id), round(cot(id), 2), degrees(pi()), radians(id - 1) FROM t, one
----
0.0|1.0|0.0|0.0|0.0|0.0|0.0|0.64|180.0|0.0

query
SELECT sinh(id - 1), cosh(id - 1), tanh(id - 1), asinh(id - 1), acosh(id), atanh(id - 1) FROM t
----
0.0|1.0|0.0|0.0|0.0|0.0

query
SELECT sinh(id - 1), cosh(id - 1), tanh(id - 1), asinh(id - 1), acosh(id), atanh(id - 1) FROM t, one
----
0.0|1.0|0.0|0.0|0.0|0.0

query
SELECT coalesce(NULL, n), nullif(n, 7), nvl(NULL, n), greatest(n, 9), least(n, 9), n = ANY ('{7,8}') FROM t
----
7|NULL|7|9|7|true

query
SELECT coalesce(NULL, n), nullif(n, 7), nvl(NULL, n), greatest(n, 9), least(n, 9), n = ANY ('{7,8}') FROM t, one
----
7|NULL|7|9|7|true

query
SELECT variance(n), every(n > 0), mode() WITHIN GROUP (ORDER BY n) FROM t
----
NULL|true|7

query
SELECT variance(n), every(n > 0), mode() WITHIN GROUP (ORDER BY n) FROM t, one
----
NULL|true|7

query
SELECT var_samp(x) IS NULL, stddev(DISTINCT x) IS NULL, var_pop(x)::text FROM (SELECT 'NaN'::double AS x) s
----
true|true|NaN

# Dates

query
SELECT date_trunc('month', ts)::text, extract(year FROM ts), date_part('dow', ts), to_char(ts, 'YYYY-MM-DD'), make_date(2024, 2, n)::text FROM t
----
2024-02-01 00:00:00|2024.0|4.0|2024-02-29|2024-02-07

query
SELECT date_trunc('month', ts)::text, extract(year FROM ts), date_part('dow', ts), to_char(ts, 'YYYY-MM-DD'), make_date(2024, 2, n)::text FROM t, one
----
2024-02-01 00:00:00|2024.0|4.0|2024-02-29|2024-02-07

query
SELECT to_timestamp(id * 86400)::text, to_date('02.01.2024', 'DD.MM.YYYY')::text, (ts AT TIME ZONE 'Europe/Berlin')::text FROM t
----
1970-01-02 00:00:00|2024-01-02|2024-02-29 12:47:05

query
SELECT to_timestamp(id * 86400)::text, to_date('02.01.2024', 'DD.MM.YYYY')::text, (ts AT TIME ZONE 'Europe/Berlin')::text FROM t, one
----
1970-01-02 00:00:00|2024-01-02|2024-02-29 12:47:05

query
SELECT date_bin(interval '15 minutes', ts, timestamp '2001-01-01')::text, age(ts, timestamp '2023-01-01') FROM t
----
2024-02-29 13:45:00|1 year 1 mon 28 days 13:47:05

query
SELECT date_bin(interval '15 minutes', ts, timestamp '2001-01-01')::text, age(ts, timestamp '2023-01-01') FROM t, one
----
2024-02-29 13:45:00|1 year 1 mon 28 days 13:47:05

# Arrays and vectors

query
SELECT unnest(ARRAY[n, 2]) FROM t
----
7
2

query
SELECT unnest(ARRAY[n, 2]) FROM t, one
----
7
2

query
SELECT generate_series(id, 2) FROM t
----
1
2

query
SELECT generate_series(id, 2) FROM t, one
----
1
2

query
SELECT cosine_distance(e, '[0,1]'), cosine_distance(e, ARRAY[1, 0]), cosine_distance(e, '[0,0]') FROM t
----
1.0|0.0|1.0

query
SELECT cosine_distance(e, '[0,1]'), cosine_distance(e, ARRAY[1, 0]), cosine_distance(e, '[0,0]') FROM t, one
----
1.0|0.0|1.0

# Regular expressions

query
SELECT regexp_like(s, 'WOR', 'i'), regexp_count(s, 'l'), regexp_count(s, 'l', 4), regexp_count(s, 'L', 5, 'i'), regexp_count(s, '', 12), regexp_count(s, '', 13) FROM t
----
true|3|2|1|1|0

query
SELECT regexp_like(s, 'WOR', 'i'), regexp_count(s, 'l'), regexp_count(s, 'l', 4), regexp_count(s, 'L', 5, 'i'), regexp_count(s, '', 12), regexp_count(s, '', 13) FROM t, one
----
true|3|2|1|1|0

query
SELECT regexp_instr(s, 'l'), regexp_instr(s, 'l', 5), regexp_instr(s, 'l', 1, 2), regexp_instr(s, 'l', 1, 4), regexp_instr(s, '(L+)(o)', 1, 1, 1, 'i', 1) FROM t
----
3|10|4|0|5

query
SELECT regexp_instr(s, 'l'), regexp_instr(s, 'l', 5), regexp_instr(s, 'l', 1, 2), regexp_instr(s, 'l', 1, 4), regexp_instr(s, '(L+)(o)', 1, 1, 1, 'i', 1) FROM t, one
----
3|10|4|0|5

query
SELECT regexp_substr(s, 'l+'), regexp_substr(s, 'l+', 1, 2), regexp_substr(s, '(L+)(o)', 1, 1, 'i', 2), regexp_substr(s, '(l)', 1, 1, '', 2), regexp_substr('äöü', '.', id + 1) FROM t
----
ll|l|o|NULL|ö

query
SELECT regexp_substr(s, 'l+'), regexp_substr(s, 'l+', 1, 2), regexp_substr(s, '(L+)(o)', 1, 1, 'i', 2), regexp_substr(s, '(l)', 1, 1, '', 2), regexp_substr('äöü', '.', id + 1) FROM t, one
----
ll|l|o|NULL|ö

query
SELECT regexp_replace(s, 'l', 'L', 'g'), regexp_replace(s, 'l', 'L', 5), regexp_replace(s, 'L', '_', 1, 2, 'i'), regexp_replace(s, 'l', 'L', 4, 0) FROM t
----
HeLLo worLd|Hello worLd|Hel_o world|HelLo worLd

query
SELECT regexp_replace(s, 'l', 'L', 'g'), regexp_replace(s, 'l', 'L', 5), regexp_replace(s, 'L', '_', 1, 2, 'i'), regexp_replace(s, 'l', 'L', 4, 0) FROM t, one
----
HeLLo worLd|Hello worLd|Hel_o world|HelLo worLd

query
SELECT regexp_match(s, '(l+)(o)'), regexp_split_to_array(s, 'L+', 'i') FROM t
----
["ll","o"]|["He","o wor","d"]

query
SELECT regexp_match(s, '(l+)(o)'), regexp_split_to_array(s, 'L+', 'i') FROM t, one
----
["ll","o"]|["He","o wor","d"]

query
SELECT regexp_split_to_table(s, 'L+', 'i') FROM t
----
He
o wor
d

query
SELECT regexp_split_to_table(s, 'L+', 'i') FROM t, one
----
He
o wor
d

query
SELECT regexp_matches(s, '(l+)(o)?') FROM t
----
["ll","o"]

query
SELECT regexp_matches(s, '(l+)(o)?') FROM t, one
----
["ll","o"]

query
SELECT regexp_matches(s, '(L+)(o)?', 'gi') FROM t
----
["ll","o"]
["l",null]

query
SELECT regexp_matches(s, '(L+)(o)?', 'gi') FROM t, one
----
["ll","o"]
["l",null]

query
SELECT regexp_matches(s, 'x', 'g') FROM t
----

query
SELECT regexp_matches(s, 'x', 'g') FROM t, one
----

# JSON

query
SELECT j -> 'a', j ->> 's', j -> 'l' -> 0, j -> 'l' ->> -1, j -> 'a' ->> 'b' = '1', j -> 'z', j ->> 'z', j -> 'no', j::text -> 'a' FROM t
----
{"b":1}|x|1|2|true|null|NULL|NULL|{"b":1}

query
SELECT j -> 'a', j ->> 's', j -> 'l' -> 0, j -> 'l' ->> -1, j -> 'a' ->> 'b' = '1', j -> 'z', j ->> 'z', j -> 'no', j::text -> 'a' FROM t, one
----
{"b":1}|x|1|2|true|null|NULL|NULL|{"b":1}

query
SELECT j ? 'a', j ?| ARRAY['a', 'no'], j ?& ARRAY['a', 'no'], j @> '{"a":{"b":1}}', j #> '{a,b}', j #>> '{l,1}' FROM t
----
true|true|false|true|1|2

query
SELECT j ? 'a', j ?| ARRAY['a', 'no'], j ?& ARRAY['a', 'no'], j @> '{"a":{"b":1}}', j #> '{a,b}', j #>> '{l,1}' FROM t, one
----
true|true|false|true|1|2

query
SELECT json_get_json(j, 'l', 1), json_as_text(j, 'a', 'b'), json_contains(j, 'a', 'b'), json_contains(j, 'a', 'no'), json_get(j, 's') FROM t
----
2|1|true|false|x

query
SELECT json_get_json(j, 'l', 1), json_as_text(j, 'a', 'b'), json_contains(j, 'a', 'b'), json_contains(j, 'a', 'no'), json_get(j, 's') FROM t, one
----
2|1|true|false|x

query
SELECT json_get_str(j, 's'), json_get_str(j, 'f'), json_get_int(j, 'a', 'b'), json_get_int(j, 'f'), json_get_float(j, 'f'), json_get_bool(j, 't') FROM t
----
x|NULL|1|NULL|1.5|true

query
SELECT json_get_str(j, 's'), json_get_str(j, 'f'), json_get_int(j, 'a', 'b'), json_get_int(j, 'f'), json_get_float(j, 'f'), json_get_bool(j, 't') FROM t, one
----
x|NULL|1|NULL|1.5|true

query
SELECT json_get_array(j, 'l'), json_length(j, 'l'), json_object_keys(j, 'a'), json_from_scalar(s) FROM t
----
[1,2]|2|["b"]|"Hello world"

query
SELECT json_get_array(j, 'l'), json_length(j, 'l'), json_object_keys(j, 'a'), json_from_scalar(s) FROM t, one
----
[1,2]|2|["b"]|"Hello world"

query
SELECT j -> 'a' || '{"c": 2}', j -> 'a' || '{"\u0062": [2]}', (j -> 'l') || (j -> 'l'), '0' || (j -> 'l'), (j -> 'a') || (j -> 'f'), j || NULL FROM t
----
{"b":1,"c":2}|{"\u0062":[2]}|[1,2,1,2]|[0,1,2]|[{"b":1},1.5]|NULL

query
SELECT j -> 'a' || '{"c": 2}', j -> 'a' || '{"\u0062": [2]}', (j -> 'l') || (j -> 'l'), '0' || (j -> 'l'), (j -> 'a') || (j -> 'f'), j || NULL FROM t, one
----
{"b":1,"c":2}|{"\u0062":[2]}|[1,2,1,2]|[0,1,2]|[{"b":1},1.5]|NULL

query
SELECT 'is ' || (j -> 'a'), (j -> 'a') || s FROM t
----
is {"b":1}|{"b":1}Hello world

query
SELECT 'is ' || (j -> 'a'), (j -> 'a') || s FROM t, one
----
is {"b":1}|{"b":1}Hello world

query
SELECT m[1], m[2] FROM t, regexp_matches(s, '(\w)(\w+)', 'g') AS m ORDER BY 1
----
H|ello
w|orld

query
SELECT * FROM regexp_matches('a1b2', '\d', 'g') WITH ORDINALITY
----
["1"]|1
["2"]|2

query
SELECT (regexp_matches(s, '(o) (w)'))[2] FROM t
----
w

query
SELECT count(*) FROM regexp_matches(NULL, 'a')
----
0

statement error invalid value for parameter "start": 0
SELECT regexp_count(s, 'l', 0) FROM t

statement error invalid value for parameter "n": 0
SELECT regexp_substr(s, 'l', 1, 0) FROM t

statement error invalid value for parameter "endoption": 2
SELECT regexp_instr(s, 'l', 1, 1, 2) FROM t

statement error invalid value for parameter "subexpr": -1
SELECT regexp_instr(s, 'l', 1, 1, 0, '', -1) FROM t

statement error the "global" option
SELECT regexp_count(s, 'l', 1, 'g') FROM t

statement error must be a whole number
SELECT regexp_count(s, 'l', d) FROM t

statement error invalid regular expression option: "m"
SELECT regexp_like(s, 'l', 'm') FROM t

statement error invalid regular expression option: "é"
SELECT regexp_like(s, 'l', 'ié') FROM t

statement count 1
UPDATE t SET j = j -> 'a' || '{"seen": true}' WHERE id = 1

query
SELECT j FROM t
----
{"b":1,"seen":true}

# A function that gives one value is a table of one row.
query
SELECT * FROM upper('a'), length('abc') AS n, current_catalog
----
A|3|kalam

query
SELECT i, twice FROM generate_series(1, 2) i, repeat('x', i::int * 2) twice ORDER BY i
----
1|xx
2|xxxx

# A bare text takes the type of the timestamp beside it.
query
SELECT TIMESTAMP '2024-01-03 12:00' - '2024-01-01' > INTERVAL '2 days', '2024-01-03' - TIMESTAMP '2024-01-01' = INTERVAL '2 days'
----
true|true

query
SELECT count(*) FROM generate_series(DATE '2024-01-01', '2024-01-02 12:00', '12 hours')
----
4

# Doubles beyond the range of DECIMAL are rounded too.
query
SELECT round(1e-50::double, 30) = 0, round(1.4e23::double, -23) = 1e23, trunc(1.99e-45::double, 46) = 1.9e-45, round(2.345::double, 2)
----
true|true|true|2.35

statement error overflow
SELECT round(1.7e308::double, -308)

# An integer takes the type of a fraction beside it.
query
SELECT 7 / nullif(5, 0.0), 7 / nullif(5, 0), 7 / nullif(5, 0::numeric(4, 1)) = 1.4, nullif(5, 5.0)
----
1.4|1|true|NULL

query
SELECT 7 / nullif(count(*), 0.0), 7 / nullif(count(*), 0) FROM generate_series(1, 5)
----
1.4|1

query
SELECT i / 4 FROM (SELECT 2 AS i) a JOIN (SELECT 2::double AS i) b USING (i)
----
0.5

query
SELECT i / 4 = 0.5 FROM (SELECT 2::numeric(10, 2) AS i) a RIGHT JOIN (SELECT 2 AS i) b USING (i)
----
true

# A bare text is a TIME when it is subtracted from one, and an INTERVAL when it is added.
query
SELECT TIME '00:10' - '01:00' = INTERVAL '-50 minutes', TIME '00:10' + '1 hour' = TIME '01:10'
----
true|true

query
SELECT nullif(16777217, 16777216::real) = 16777217
----
true

query
SELECT ARRAY[d] = '{1.251}', ARRAY[d] = ARRAY[1.251], ARRAY[d] = '{1.25}' FROM (SELECT (i / 4.0)::numeric(10, 2) d FROM generate_series(5, 5) g(i)) s
----
false|false|true

# The elements of a bare text keep their digits beside an array of DECIMALs.
query
SELECT ARRAY[1.25::numeric(10, 2)] = '{1.251}', ARRAY[1.25::numeric(10, 2)] < '{1.251}', ARRAY[1.25::numeric(10, 2)] = '{1.250}'
----
false|true|true

query
SELECT round(1250, -2) = 1300, trunc(-1299, -2) = -1200, round(7, 2) = 7, round(9007199254740993, -3) = 9007199254741000, round(5, -30) = 0
----
true|true|true|true|true

statement error arguments are numbered from 1
SELECT format('%00$s', 'a')

statement error too long for a DOUBLE
SELECT round(9007199254740993, 0)

query
SELECT to_char(5, '"a\"b"9')
----
a"b 5

# A name in backticks does not join the token before it.
query
SELECT u&`v`&u&user FROM (SELECT 1 AS u, 3 AS v, 5 AS "user") t
----
1

statement error like_escape
SELECT 'a' LIKE nope.like_escape('a', '!', no_such_column)
