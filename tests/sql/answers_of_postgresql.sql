# Answers that PostgreSQL gives, asked in ways that bring in one engine or the other.

statement ok
CREATE TABLE v (id INT PRIMARY KEY, t TEXT, n INT, d DOUBLE, m DECIMAL(10,2), r REAL, j JSON, y BYTES) WITH (TYPE = 'SHARED')

statement ok
CREATE TABLE w (id INT PRIMARY KEY, t TEXT, n INT, d DOUBLE, m DECIMAL(10,2), r REAL, j JSON, y BYTES) WITH (TYPE = 'SHARED')

statement count 4
INSERT INTO v VALUES (1, 'é', 0, 0.1, 0.1, 0.1, '{"a":1}', '\x6162'), (2, '12', 2, 0.2, 0.25, 0.25, '[1]', 'a\\b'), (3, 'ab', NULL, NULL, NULL, NULL, NULL, 'a\001'), (4, 'x', 5, 1, 1, 16777217, ' 7 ', X'00')

# Numbers of different types meet in one.
query
SELECT id, d = m, r = m, r = d, m = 0.1 FROM v ORDER BY id
----
1|true|false|false|true
2|false|true|false|false
3|NULL|NULL|NULL|NULL
4|true|false|false|false

query
SELECT DISTINCT id, d = m, r = m, r = d, m = 0.1 FROM v ORDER BY id
----
1|true|false|false|true
2|false|true|false|false
3|NULL|NULL|NULL|NULL
4|true|false|false|false

query
SELECT a.id, b.id FROM v a JOIN v b ON a.d = b.m ORDER BY a.id
----
1|1
4|4

query
SELECT a.id, b.id FROM v a JOIN v b ON a.r = b.m ORDER BY a.id
----
2|2

query
SELECT id FROM v WHERE d IN (SELECT m FROM v) ORDER BY id
----
1
4

# A REAL keeps its own digits, also as a DECIMAL.
query
SELECT id, r, CAST(r AS TEXT), CAST(r AS DECIMAL(12,3)) FROM v WHERE r IS NOT NULL ORDER BY id
----
1|0.1|0.1|0.100
2|0.25|0.25|0.250
4|16777216.0|1.6777216e+07|16777200.000

query
SELECT DISTINCT id, r, CAST(r AS TEXT), CAST(r AS DECIMAL(12,3)) FROM v WHERE r IS NOT NULL ORDER BY id
----
1|0.1|0.1|0.100
2|0.25|0.25|0.250
4|16777216.0|1.6777216e+07|16777200.000

# Text is no number.
statement error operator does not exist
SELECT id FROM v WHERE t = 12

statement error operator does not exist
SELECT a.id FROM v a JOIN v b ON a.t = b.n

statement error operator does not exist
SELECT id FROM v WHERE t IN (SELECT n FROM v)

statement error operator does not exist
SELECT DISTINCT id FROM v WHERE t < 12

query
SELECT a.id FROM v a, v b WHERE a.n = '2' AND b.id = 1
----
2

# Patterns: letters are those of all languages, digits ASCII's, and . is any character.
query
SELECT 'é' ~ '\w', 'é' ~ '[[:alpha:]]', E'a\nb' ~ 'a.b', '٣' ~ '\d', 'É' ~* 'é', regexp_replace(E'a\nb', 'a.b', 'x')
----
true|true|true|false|true|x

query
SELECT DISTINCT a.t ~ '^\w$', regexp_count(a.t, '[[:alpha:]]'), regexp_replace(a.t, 'é', 'e') FROM v a, v b WHERE a.id = 1
----
true|1|e

query
SELECT regexp_replace('foobar', 'foo|foobar', 'X'), regexp_replace('aXbXc', 'a.*?X', ''), regexp_replace('abc', '(a)(b)', '\2\1'), regexp_substr('one two', '\w+$'), regexp_count('aaa', 'aa?')
----
X|bXc|bac|two|2

query
SELECT regexp_split_to_array('a, b,c', ',\s*'), regexp_split_to_array('abc', '')
----
["a","b","c"]|["a","b","c"]

# An operand of AND and OR guards those behind it.
query
SELECT DISTINCT n <> 0 AND 10 / n > 1 FROM v ORDER BY 1
----
false
true
NULL

query
SELECT a.id FROM v a, v b WHERE a.n <> b.n AND 10 / (a.n - b.n) > 2 ORDER BY a.id, b.id
----
2
4

query
SELECT n FROM (SELECT n, count(*) AS c FROM v GROUP BY n) x WHERE n <> 0 AND 10 / n > 1 ORDER BY n
----
2
5

# Rows compare from left to right.
query
SELECT id FROM v WHERE (n, id) > (2, 1) ORDER BY id
----
2
4

query
SELECT DISTINCT (1, 2) > (1, NULL), (2, NULL) > (1, 2), (1, NULL) = (2, 3), (1, 2) IN ((1, NULL), (3, 4)) FROM v
----
NULL|true|false|NULL

query
SELECT DISTINCT -2147483648 % -1, n % -1, 2147483647 * m FROM v WHERE id = 2
----
0|0|536870911.75

# Bytes in both notations.
query
SELECT id, y, octet_length(y) FROM v ORDER BY id
----
1|[97,98]|2
2|[97,92,98]|3
3|[97,1]|2
4|[0]|1

statement error not a valid BYTES
INSERT INTO v (id, y) VALUES (9, '\x616')

statement error not a valid BYTES
INSERT INTO v (id, y) VALUES (9, 'a\b')

# JSON columns hold JSON.
statement error not a valid JSON
INSERT INTO v (id, j) VALUES (9, 'no json')

statement error not a valid JSON
UPDATE v SET j = '' WHERE id = 1

statement error not a valid JSON
SELECT DISTINCT CAST(t AS JSON) FROM v

# Columns that meet in a set operation are of one type.
query
SELECT d FROM v WHERE id = 1 UNION SELECT m FROM v WHERE id = 1 UNION SELECT '0.1'
----
0.1

statement error UNION types TEXT and INT cannot be matched
SELECT t FROM v UNION SELECT n FROM v

query
SELECT coalesce(r, n), sum(r) FROM v WHERE id = 1 GROUP BY 1
----
0.1|0.1

# What the server adds to each row is no value: it neither tells rows apart nor goes along.
statement count 4
INSERT INTO w SELECT * FROM v

query
SELECT count(*) FROM (SELECT * FROM v UNION SELECT * FROM w) x
----
4

query
SELECT count(*) FROM (SELECT * FROM v INTERSECT SELECT * FROM w) x
----
4

query
SELECT * FROM v EXCEPT SELECT * FROM w
----

statement count 1
UPDATE w SET t = 'other' WHERE id = 4

query
SELECT id, t FROM (SELECT * FROM w EXCEPT SELECT * FROM v) x
----
4|other

query
SELECT id FROM v WHERE (SELECT count(*) FROM (SELECT * FROM w) x WHERE x._seq > 0 AND x.id = v.id) = 1 AND id < 3 ORDER BY id
----
1
2

# An output may be called like columns of the tables; ORDER BY means the output.
query
SELECT a.id + 1 AS n FROM v a JOIN w b ON a.id = b.id WHERE a.id < 3 ORDER BY n DESC
----
3
2

query
SELECT a.t AS id, count(*) FROM v a JOIN w b ON a.id = b.id WHERE a.id < 3 GROUP BY a.t ORDER BY id
----
12|1
é|1

# A table may be called like a column of the tables in a subquery.
query
SELECT n.id FROM v AS n WHERE EXISTS (SELECT 1 FROM v a JOIN w b ON a.id = b.id WHERE a.id = n.id AND b.id > 2) ORDER BY n.id
----
3
4

# Functions.
query
SELECT round(2.5), round(CAST(2.5 AS DOUBLE)), round(CAST(-2.5 AS DOUBLE)), concat(true, false), concat_ws('-', true, 'x'), 'x' || true
----
3.0|2.0|-2.0|tf|t-x|xtrue

query
SELECT DISTINCT round(2.5), round(d + 2.5), concat(d = 0, 'x'), gcd(n, 4), levenshtein(t, 'ab') FROM v WHERE id = 4
----
3.0|4.0|fx|1|2

query
SELECT lpad('abc', 2147483647, ''), quote_literal('a\b'), quote_ident('select'), quote_ident('word'), format('|%5s|%-5s|%2$L|', 'ab', 'c''d')
----
abc|E'a\\b'|"select"|word||   ab|c'd  |'c''d'|

query
SELECT length(decode('00ff', 'hex')), substring(decode('00ff10', 'hex'), 2), 'Hällo'::varchar(3), '12'::char(3) || '|'
----
2|[255,16]|Häl|12|

query
SELECT to_char(timestamp '2024-02-29', 'J TMMonth "Y" Y,YYY'), '1969-12-31 23:59:59.5'::time::text
----
2460370 February Y 2,024|23:59:59.5

query
SELECT '2024-01-01 23:00+02'::time::text, '2024-01-01 00:30:15-05'::time::text
----
23:00:00|00:30:15

statement error date out of range
SELECT date '2024-02-29' - 2147483647

statement error date out of range
SELECT DISTINCT date '2024-02-29' - 2147483647 FROM v

query
SELECT DISTINCT json_build_object('k', '{"a": [1]}'::json), to_json('[]'::json), to_json(ARRAY[1,2,3]), to_json(timestamp '1970-01-01') FROM v
----
{"k":{"a":[1]}}|[]|[1,2,3]|"1970-01-01T00:00:00"

query
SELECT ARRAY[3,1,NULL]::text, string_to_array('', 'b'), string_to_array('abc', ''), string_to_array('abc', NULL), make_date(-7, 10, 5) = make_date(-7, 10, 5)
----
{3,1,NULL}|[]|["abc"]|["a","b","c"]|true

statement error cannot get array length
SELECT json_array_length('{"a":1}'::json)

query
SELECT '{"a":1}'::json <@ '{"a":1,"b":2}'::json, round(9999999999999999999999999999.9999999999::decimal(38,10), 1) FROM v WHERE id = 1
----
true|10000000000000000000000000000.0

# Conditions of EXISTS that are no equalities.
query
SELECT a.n FROM (VALUES (1, 5), (2, 3)) a(n, r) WHERE EXISTS (SELECT 1 FROM (VALUES (1, NULL), (2, 7)) q(n, r) WHERE q.n = a.n AND a.r IS DISTINCT FROM q.r) ORDER BY a.n
----
1
2

query
SELECT a.n FROM (VALUES (1, 5), (2, 6)) a(n, r) WHERE EXISTS (SELECT 1 FROM (VALUES (1, 5), (2, 7)) q(n, r) WHERE q.n <= a.n AND q.r <> a.r) ORDER BY a.n
----
2

query
SELECT a.n FROM (VALUES (1, 5), (2, NULL), (3, 7)) a(n, r) WHERE NOT EXISTS (SELECT 1 FROM (VALUES (1, 5), (2, NULL), (3, 8)) q(n, r) WHERE q.n = a.n AND q.r IS NOT DISTINCT FROM a.r) ORDER BY a.n
----
3

query
SELECT a.n FROM (VALUES (1, 5), (2, 3)) a(n, r) WHERE EXISTS (SELECT 1 FROM (VALUES (1)) q(n) WHERE a.n = ANY (string_to_array('1,3', ',')::int[]))
----
1

query
SELECT 1 = ANY(NULL::int[]), a.i, b.i FROM (VALUES (1)) a(i) LEFT JOIN (VALUES (2)) b(i) ON a.i = ANY(ARRAY[1, 2])
----
NULL|1|2

query
SELECT div(1234567890123456789.5::decimal(38,10), 12345678.99::decimal(10,2)), 'of'::boolean, 'TRU'::boolean
----
99999999280|false|true

query
SELECT CAST(stddev(x) AS TEXT), CAST(var_pop(x) FILTER (WHERE x < 3) AS TEXT) FROM (VALUES ('NaN'::float8), (1), (2)) v(x)
----
NaN|0.25

query
SELECT x::decimal(20,4), (-x)::decimal(10,2), '7.62e-06'::decimal(10,4) FROM (VALUES (0.00000762::float8)) v(x)
----
0.0000|0.00|0.0000

query
SELECT array_remove(ARRAY[1, 2], (SELECT 1)), 1::bigint # levenshtein('abc', array_to_string(ARRAY['b'], '')), string_to_array(NULL, '')
----
[2]|3|NULL

query
SELECT a.i, l.v FROM (VALUES (1)) a(i) CROSS JOIN LATERAL (SELECT a.i AS v FROM (VALUES (1)) q(i) WHERE array_remove(ARRAY[1, 2], a.i) IS NOT NULL) l
----
1|1

query
SELECT a.i FROM (VALUES (1, 'a'), (2, 'b')) a(i, t) WHERE (a.t || a.t) = (SELECT q.t FROM (VALUES ('aa')) q(t) ORDER BY 1 LIMIT 1) OR NOT (a.i = ANY (SELECT 2))
----
1

query
SELECT json_build_object('b', '{"a":1}'::json -> 'a'), to_json('{"a":"x"}'::json -> 'a'), to_json(degrees(-0.1::float8))
----
{"b":1}|"x"|-5.729577951308232

# Types of several rows.
query
SELECT id, g FROM (VALUES (7, '0.125'::decimal(6,3)), (-3, 2.50::decimal(5,2) * 1), (-1, 2.50::decimal(5,2))) v(id, g) ORDER BY id
----
-3|2.500
-1|2.500
7|0.125

query
SELECT 0.05::decimal(10,2) * 1.5 AS x UNION SELECT 0.05::decimal(10,2) * 1 ORDER BY x
----
0.050
0.075

query
SELECT 1 AS x UNION SELECT '2' ORDER BY x
----
1
2

query
SELECT lead(i, 1, 3000000000) OVER (ORDER BY i), lead(m, 1, 0.125::decimal(6,3)) OVER (ORDER BY i) FROM (VALUES (1, 1.50::decimal(10,2))) v(i, m)
----
3000000000|0.125

query
SELECT extract(second FROM time '10:00:59.999999' + interval '1 day'), date_part('second', interval '6.7 seconds'), date_trunc('hour', interval '3 hours 40 minutes')
----
59.999999|6.7|03:00:00

query
SELECT date_trunc('year', s - (- interval '1 day')) || '', date_trunc('month', s + (s - s)) || '', date_trunc('day', d + interval '1 hour') || '' FROM (VALUES (timestamp '2024-02-28 10:00:00', date '2024-01-01')) t(s, d)
----
2024-01-01 00:00:00|2024-02-01 00:00:00|2024-01-01 00:00:00

query
SELECT date_part('second', t - interval '1 second'), 'x' || (timestamp '0001-01-01' - interval '2 years'), CAST('NaN'::real / r AS TEXT) FROM (VALUES (time '10:00:02.5', 0::real)) v(t, r)
----
1.5|x0002-01-01 00:00:00 BC|NaN

query
SELECT time '10:00' - time '09:30', time '12:30'::interval, interval '1 month' / 2, interval '1 day' / 3, timestamp '2024-02-29' + (time '12:30' - time '12:00') || ''
----
00:30:00|12:30:00|15 days|08:00:00|2024-02-29 00:30:00

statement error division by zero
SELECT interval '1 day' / n FROM v WHERE id = 1

query
SELECT coalesce(interval '1 day', interval '2 days') / 2, (CASE WHEN id = 1 THEN interval '1 day' END) / 2, max(interval '1 day') / 2, (ARRAY[1, 2] || (ARRAY[1, 2])[1])::text FROM v WHERE id = 1 GROUP BY id
----
12:00:00|12:00:00|12:00:00|{1,2,1}

query
SELECT sum(x), sum(x) FILTER (WHERE k = 2), sum(x) FILTER (WHERE k = 9), sum(x) / 2 FROM (VALUES (1, interval '1 day 36 hours'), (2, interval '-90.5 seconds'), (3, interval '14 months'), (4, NULL)) t(k, x)
----
1 year 2 mons 1 day 35:58:29.5|-00:01:30.5|NULL|7 mons 29:59:14.75

query
SELECT sum(b - a) OVER (ORDER BY a) FROM (VALUES (timestamp '2024-01-01', timestamp '2024-01-02 01:00'), (timestamp '2024-01-03', timestamp '2024-01-03 23:30')) t(a, b) ORDER BY a
----
1 day 01:00:00
1 day 24:30:00

query
WITH spans AS (SELECT NULL AS x UNION ALL SELECT interval '1 day'), again AS (SELECT * FROM spans) SELECT sum(x) / 2, (SELECT max(x) FROM again) / 4 FROM again
----
12:00:00|06:00:00

query
SELECT max(x::interval) FROM (SELECT interval '1 day' x UNION ALL SELECT '5 minutes') t
----
1 day

query
SELECT greatest(x, x * 2, NULL, x * 3, interval '47 hours', x * 4), least(sum(x), interval '1 day', interval '50 hours') FROM (SELECT interval '11 hours' x) t GROUP BY x
----
47:00:00|11:00:00

query
SELECT greatest(x, x * 2, x * 3, x * 4, interval '2 days'), least(x, x * 2, x * 3, x * 4, interval '12 hours') FROM (SELECT interval '13 hours' x) t
----
52:00:00|12:00:00

query
SELECT to_json(date '2024-02-29' + time '12:00'), to_json(date_bin(interval '1 day', timestamp '2024-02-29 12:34:56', timestamp '2001-01-01')), to_char(timestamp '0001-01-01' - interval '90 minutes', 'CC')
----
"2024-02-29T12:00:00"|"2024-02-29T00:00:00"|-01

query
SELECT (s, s + interval '1 day') OVERLAPS (timestamp '2024-01-02', interval '1 day'), (s, interval '25 hours') OVERLAPS (timestamp '2024-01-03', timestamp '2024-01-02'), (s, NULL) OVERLAPS (s, s), (time '10:00', time '11:00') OVERLAPS (time '10:59', time '12:00') FROM (VALUES (timestamp '2024-01-01')) t(s)
----
false|true|NULL|true

query
SELECT encode(sha256('a'::bytea), 'hex') = encode(sha256('a'), 'hex'), md5('abc'::bytea), (ARRAY[1, 2] || 3)::text, (0 || ARRAY[1, 2])::text, (CASE WHEN true THEN ARRAY[1, 2] END)::text, (coalesce(ARRAY[1], ARRAY[2]))::text
----
true|900150983cd24fb0d6963f7d28e17f72|{1,2,3}|{0,1,2}|{1,2}|{1}

query
SELECT '12'::char(3) || 'x', length(''::char(3)), 'abcd'::char(3) = 'abc', 'ab '::varchar(3) || 'x'
----
12x|0|true|ab x

query
SELECT timestamp '2024-02-29 01:02:03.5' <> date_trunc('minute', s) FROM (VALUES (NULL::timestamp)) t(s)
----
NULL

query
SELECT array_to_string(ARRAY[NULL::text], '-'), m % 0.0000000001::decimal(38,10), -9223372036854775808 % -1::bigint FROM v WHERE id = 1
----
|0.0000000000|0

# Generated ids have room.
statement message BIGINT, as generated ids need it: id
CREATE TABLE g (id SERIAL PRIMARY KEY, t TEXT) WITH (TYPE = 'SHARED')

statement count 2
INSERT INTO g (t) VALUES ('a'), ('b')

# What is taken out of JSON is JSON, also behind CASE and COALESCE.
query
SELECT to_json(CASE WHEN id = 1 THEN j -> 'a' ELSE j END), json_build_array(coalesce(j -> 'x', j)), pg_typeof(j -> 'a') FROM v WHERE id < 3 ORDER BY id
----
1|[{"a":1}]|json
[1]|[[1]]|json

query
SELECT DISTINCT to_json(x.part) FROM (SELECT j -> 'a' AS part FROM v WHERE id = 1) x
----
1

# Elements of an array have the type in which they meet.
query
SELECT (ARRAY[1, 2])[2] / 4, to_json(json_build_array((ARRAY[1, 2])[1])), round(2.345::decimal(6,3), (ARRAY[1, 2])[1]) % 2, (ARRAY[n, 3000000000])[2] * 2 FROM v WHERE id = 1
----
0|[1]|0.300|6000000000

statement error cannot be matched
SELECT ARRAY[1, true]

# A number with a sign is no position in the select list.
query
SELECT id, t FROM v WHERE id < 4 ORDER BY +1, t
----
2|12
3|ab
1|é

query
SELECT DISTINCT sign(m), sign(m) % 0.05::decimal(10,2) FROM v WHERE id = 1
----
1|0.00

# Intervals: parts of months become days, what is left is rounded to microseconds, and all of it is bounded.
query
SELECT interval '-90 minutes' / 2 * 2147483647, interval '10 months 3 days 4 hours' / 7, interval '1 month' * 1.5, timestamp '2000-03-31 10:00' - interval '1 month' || '', date '2000-01-31' + interval '13 months' || ''
----
-1610612735:14:59.999744|1 mon 13 days 07:25:42.869486|1 mon 15 days|2000-02-29 10:00:00|2001-02-28 00:00:00

statement error timestamp out of range
SELECT timestamp '2000-02-29' - interval '1 month' * 100000

statement error timestamp out of range
SELECT date '2000-02-29' + interval '1 day' * 2147483647

statement error interval out of range
SELECT interval '1 month' * 3000000000

query
SELECT date_part(f, interval '6.7 seconds') FROM (VALUES ('second'), ('minute')) x(f) ORDER BY 1
----
0.0
6.7

statement error out of range
SELECT '1e-50'::float8::real

query
SELECT make_date(5874897, 12, 31) - make_date(-4713, 1, 1), levenshtein('', repeat('x', 300))
----
2147483455|300

# An output of CASE is called like the column in its ELSE.
query
SELECT id, CASE WHEN id > 0 THEN 'x' ELSE t END FROM v ORDER BY t, id DESC LIMIT 2
----
4|x
3|x

# Nothing found is counted as 0.
query
SELECT a.id, (SELECT regr_count(q.d, q.n) FROM v q WHERE q.id = a.id AND q.id > 3), (SELECT approx_count_distinct(q.n) FROM v q WHERE q.id = a.id AND q.id > 3) FROM v a ORDER BY a.id
----
1|0|0
2|0|0
3|0|0
4|1|1

# What is wrong with a constant does not depend on the rows.
statement error out of range
UPDATE v SET n = 3000000000 WHERE id = 99

statement error division by zero
UPDATE v SET n = 1 / 0 WHERE id = 99

query
SELECT DISTINCT encode(decode(NULL::text, 'base64') || y, 'escape'), (y || y) = X'61626162' FROM v WHERE id = 1
----
NULL|true

query
SELECT DISTINCT mod(ceiling(factorial(1)), 0.05::decimal(10,2)), substr(NULL::text, -2147483648, -2147483648), substr('abc', -1, 3) FROM v
----
0.00|NULL|a

query
SELECT DISTINCT '5000000-01-01'::date + NULL::interval, ('2024-02-29'::date - '1 year'::interval) || '' FROM v
----
NULL|2023-02-28 00:00:00

query
SELECT DISTINCT factorial(2) IN (SELECT 1.5::decimal(10,1) FROM v), (50331648::real)::text, (100000000::real)::text, 24691357.98::decimal(10,2)::real::float8 FROM v
----
false|5.0331648e+07|1e+08|24691358.0

# Arrays and rows inside JSON.
query
SELECT json_build_object('items', array_agg(json_build_object('id', id) ORDER BY id)), to_jsonb(array_agg(j ORDER BY id)) -> 0 ->> 'a' FROM v WHERE id < 3
----
{"items":[{"id":1},{"id":2}]}|1

query
SELECT to_json(ARRAY(SELECT j FROM v WHERE id < 4 ORDER BY id)), json_agg(ARRAY[j]), to_json(ARRAY[t]) FROM v WHERE id = 2 GROUP BY t
----
[{"a":1},[1],null]|[[[1]]]|["12"]

query
SELECT to_jsonb(ARRAY['NaN'::float8, 1.5]), to_json(ROW(1, 'a')), json_build_object('r', ROW(1, 'a')), json_agg((id, t)) FROM v WHERE id = 2
----
["NaN",1.5]|{"f1":1,"f2":"a"}|{"r":{"f1":1,"f2":"a"}}|[{"f1":2,"f2":"12"}]

# A series of dates is one of instants.
query
SELECT to_char(d AT TIME ZONE 'Asia/Tokyo', 'DD HH24') FROM generate_series(date '2024-01-01', date '2024-01-01', '1 day') d
----
01 09

statement ok
CREATE TABLE kept (id INT PRIMARY KEY, tags TEXT[], b BIGINT, big DECIMAL(30,2), f DOUBLE); INSERT INTO kept VALUES (1, ARRAY[E'a\nb'], 900719925474099313, 0, '-0')

query
SELECT array_to_string(tags, ',') = E'a\nb', tags = ARRAY['anb'], tags = ARRAY[E'a\nb'] FROM kept
----
true|false|true

statement error tags::text[]
UPDATE kept SET tags = tags || ARRAY['z'] WHERE id = 1

statement error tags::text[]
UPDATE kept SET tags = array_distinct(coalesce(tags, '{}') || string_to_array('c,d', ',')) WHERE id = 1

statement error tags::text[]
INSERT INTO kept (id, tags) SELECT 2, tags::text[] || tags FROM kept

statement error tags::text[]
UPDATE kept SET tags = CASE WHEN q.id > 0 THEN q.tags END || ARRAY['z'] FROM (SELECT id, tags FROM kept) q WHERE q.id = kept.id

statement ok
UPDATE kept SET f = cardinality(ARRAY['q'] || tags) WHERE 'x' = ANY (ARRAY['q'] || tags)

# A literal with a fraction does not round the whole numbers beside it.
query
UPDATE kept SET b = CASE WHEN id = 1 THEN b ELSE 0.0 END, big = coalesce(b, 0.5), f = 0 WHERE id = 1 RETURNING b, big, f::text
----
900719925474099313|900719925474099313.00|0

query
UPDATE kept SET big = n.x FROM (VALUES (1, 900719925474099315), (2, 2.5)) n (k, x) WHERE k = id RETURNING big
----
900719925474099315.00

# Nor is the fraction rounded where 38 digits do not hold it.
statement ok
CREATE TABLE wide (id INT PRIMARY KEY, z DECIMAL(38,0), y DECIMAL(38,2), d DECIMAL(12,2), t TEXT); INSERT INTO wide VALUES (1, 10, 10, 10, 't')

query
UPDATE wide SET z = z + 0.4 + 0.4, y = nullif(y, 10.001), d = least(d, 1e37) WHERE id = 1 RETURNING z, y, d
----
11|10.00|10.00

query
SELECT ARRAY['a'] || t, t || ARRAY['a'] FROM wide
----
["a","t"]|["t","a"]

# Columns of 38 digits keep them beside a literal with a fraction.
statement ok
CREATE TABLE widest (id INT PRIMARY KEY, n DECIMAL(38,10), w DECIMAL(38,18), z DECIMAL(38,0)); INSERT INTO widest VALUES (1, 12345678901.0123456789, 1.123456789012345678, 123456789012345678901)

query
UPDATE widest SET n = CASE WHEN i = 2 THEN k ELSE n END, w = w + k, z = coalesce(z, k) FROM (VALUES (1, 0.5)) v (i, k) WHERE id = i RETURNING n, w, z
----
12345678901.0123456789|1.623456789012345678|123456789012345678901

query
INSERT INTO widest (id, n) SELECT 2, n FROM widest UNION ALL SELECT 3, 0.5 RETURNING n
----
12345678901.0123456789
0.5000000000

# A backslash in a pattern's quoted text takes the next character as it is.
query
SELECT to_char(date '2020-01-02', '"a\"b\\"YYYY\"'), to_date('a"b2020-03', '"a\"b"YYYY-MM')::text, to_date('"2021', '\"YYYY')::text
----
a"b\2020"|2020-03-01|2021-01-01

query
SELECT count(DISTINCT s ORDER BY s) FROM (VALUES ('a'), ('b'), ('a')) v (s)
----
2

# A DEFAULT with a fraction means the same in CREATE and in ALTER.
statement ok
CREATE TABLE rounded (id INT PRIMARY KEY, made INT DEFAULT 3.0, i INT, e BIGINT, t TEXT, d DOUBLE PRECISION, n DECIMAL(30,20))

statement ok
ALTER TABLE rounded ALTER i SET DEFAULT 3.0, ALTER e SET DEFAULT 1e3, ALTER t SET DEFAULT 1.50, ALTER d SET DEFAULT 0.1, ALTER n SET DEFAULT -1.2345678901234567891e-1

query
INSERT INTO rounded (id) VALUES (1) RETURNING made, i, e, t, d, n
----
3|3|1000|1.50|0.1|-0.12345678901234567891

# A subscript of JSON names a member, or counts elements from 0.
query
SELECT id, j['a'], j[0], j['0'], j[-1], j[id - 2], j[NULL] FROM v WHERE id < 3 ORDER BY id
----
1|1|NULL|NULL|NULL|NULL|NULL
2|NULL|1|1|1|1|NULL

query
SELECT v.id, v.j['a'], v.j[v.id - 2], ('{"k": [{"1": "x"}]}'::json)['k'][0][v.id] #>> '{}' FROM v JOIN v u USING (id) WHERE v.id < 3 ORDER BY 1
----
1|1|NULL|x
2|NULL|1|NULL

statement error A subscript of JSON is a text or an integer
SELECT j[d] FROM v

statement error A subscript of JSON is a text or an integer
SELECT DISTINCT j[d] FROM v

# DuckDB holds some types as others. Its functions of these others must not answer for them.
query
SELECT array_to_string(ARRAY[1::float8, 2.5], ','), array_to_string(ARRAY[y], ','), concat(ARRAY[1, 2], '!'), t || y, (ARRAY[7, 8])['2'] FROM v WHERE id = 1
----
1,2.5|\x6162|{1,2}!|é\x6162|8

query
SELECT array_to_string(ARRAY[n = 0, n = 1, NULL], ','), array_to_string(ARRAY[INTERVAL '14 months'], ','), array_to_string(ARRAY[m], ',') FROM v WHERE id = 1
----
t,f|1 year 2 mons|0.10

query
SELECT to_json(ARRAY[x, NULL]), json_build_object('a', ARRAY[x]), json_agg(ARRAY[x]) FROM (SELECT TIMESTAMP '2024-01-02 03:04:05' AS x) s GROUP BY x
----
["2024-01-02T03:04:05",null]|{"a":["2024-01-02T03:04:05"]}|[["2024-01-02T03:04:05"]]

# A cast makes a text of a literal that reads as JSON, in both engines.
query
SELECT j || '1'::text, '1'::text || j, j || '1' FROM v WHERE id = 2
----
[1]1|1[1]|[1,1]

query
SELECT DISTINCT j || '1'::text, '1'::text || j, j || '1' FROM v WHERE id = 2
----
[1]1|1[1]|[1,1]

query
SELECT greatest(x, INTERVAL '40 days') = INTERVAL '40 days' FROM unnest(ARRAY[INTERVAL '1 month']) x
----
true

statement error an array is needed, and this is JSON
SELECT cardinality(j) FROM v

statement error string_agg of BYTES
SELECT string_agg(y, '') FROM v

statement error needs a known type
SELECT INTERVAL '10 days' > ANY ('{"9 days"}')

statement error needs a boolean expression, not INT
SELECT DISTINCT id FROM v WHERE n

statement error @>
SELECT 'a & b'::tsquery @> 'a'::tsquery

# JSON tells which instants have a zone.
query
SELECT json_build_array(t, z, z::datetime), to_json(now())::text LIKE '%+00:00"' FROM (SELECT '2024-03-05 10:20:30'::timestamp AS t, '2024-03-05 10:20:30'::timestamptz AS z) x
----
["2024-03-05T10:20:30","2024-03-05T10:20:30+00:00","2024-03-05T10:20:30+00:00"]|true

query
SELECT to_json('2024-03-05 10:20:30'::timestamptz), json_agg('2024-03-05 10:20:30'::timestamptz)
----
"2024-03-05T10:20:30+00:00"|["2024-03-05T10:20:30+00:00"]

query
SELECT id, j #> ARRAY['a'], EXISTS (SELECT FROM v u WHERE u.id < v.id) FROM v WHERE id < 3 ORDER BY id
----
1|1|false
2|NULL|true

query
SELECT (SELECT u.id FROM v u WHERE u.id >= v.id ORDER BY u.id LIMIT 9223372036854775807::bigint OFFSET 1) FROM v WHERE id = 3
----
4

query
SELECT id + 1 AS y, id + 1 AS y FROM v WHERE id < 3 ORDER BY y DESC
----
3|3
2|2

query
(WITH c AS (SELECT 2 AS id) SELECT id FROM c) UNION ALL SELECT 1 ORDER BY 1
----
1
2

query
WITH RECURSIVE r AS (SELECT * FROM (VALUES (1), (1)) x(a) UNION (WITH r AS (SELECT 1 AS a) SELECT a FROM r)) SELECT * FROM r
----
1

statement error only behind its UNION
WITH RECURSIVE v AS (SELECT * FROM v) SELECT * FROM v

statement error must stand before
WITH RECURSIVE a AS (SELECT * FROM v WHERE EXISTS (WITH v AS (SELECT 1) SELECT 1 FROM v)), v AS (SELECT 1) SELECT COUNT(*) FROM a

# \x takes all hexadecimal digits behind it.
query
SELECT regexp_replace('Hello 世界', '[\x4e00-\x9fff]', '', 'g') || '!', '€' ~ '\x20ac', 'a' ~ '^\x61$'
----
Hello !|true|true

query
SELECT 'b' SIMILAR TO '[a#-z]' ESCAPE '#', '-' SIMILAR TO '[a#-z]' ESCAPE '#', '!' SIMILAR TO '[!_]' ESCAPE '!'
----
false|true|false

# A text meets each item of a list in the type of that item.
query
SELECT '2020-01-01 12:00' IN (DATE '2020-01-02', TIMESTAMP '2020-01-01 12:00'), 2 ^ '0.5' > 1.41
----
true|true

statement error conflicting values
SELECT to_timestamp('2020-01-01 10:07:00', 'YYYY-MM-DD HH24:MM:SS')

query
SELECT date_trunc('century', TIMESTAMP '0100-06-01 BC') = TIMESTAMP '0100-01-01 BC', date_trunc('century', TIMESTAMP '0101-06-01 BC') = TIMESTAMP '0200-01-01 BC',
       date_trunc('century', TIMESTAMP '0001-06-01 BC') = TIMESTAMP '0100-01-01 BC', TIMESTAMPTZ '1890-01-01 00:53:28+00:53:28' = TIMESTAMPTZ '1890-01-01 00:00Z'
----
true|true|true|true

query
SELECT '1.5' IN (1.5, 1), '3000000000' IN (1, 3000000000), '01' IN (2, 3::bigint, '1'), '5' SIMILAR TO '[#d]' ESCAPE '#'
----
true|true|true|true

# Beside a DECIMAL, a fraction means what is written.
query
SELECT mod(m * 3, 0.1) = 0, div(m * 3, 0.1) = 3 FROM v WHERE id = 1
----
true|true

query
SELECT mod(a.m * 3, 0.1) = 0, div(a.m * 3, 0.1) = 3, (a.id + 1) ^ '0.5' > 1.41 FROM v a JOIN v b USING (id) WHERE id = 1
----
true|true|true

query
SELECT ARRAY[1, 2] || NULL, NULL || ARRAY[1], NULL::int[] @> ARRAY[NULL::int]
----
[1,2]|[1]|NULL

query
SELECT (d AT TIME ZONE 'Asia/Tokyo')::text FROM generate_series('2024-01-01', '2024-01-01', interval '1 day') d
----
2024-01-01 09:00:00
