# Scalar expressions; expected results are PostgreSQL's where it knows the function.

query
SELECT 7 / 2, -7 / 2, 7 % 4, -7 % 4, 2 ^ 10, 7.0 / 2
----
3|-3|3|-3|1024.0|3.5

statement error division by zero
SELECT 1 / 0

statement error
SELECT 9223372036854775807 + 1

query
SELECT 1 = 1, 1 <> 1, NULL = NULL, NULL IS NULL, 1 IS DISTINCT FROM NULL
----
true|false|NULL|true|true

query
SELECT (NULL AND false), (NULL OR true), NOT NULL::boolean, 1 IN (2, NULL), 1 IN (1, NULL), 1 NOT IN (2, NULL)
----
false|true|NULL|NULL|true|NULL

query
SELECT 'abc' LIKE 'a%', 'abc' LIKE '_b_', 'a%c' LIKE 'a\%c', 'ABC' ILIKE 'a%', 'abc' SIMILAR TO '(a|b)%', 'abc' ~ '^a.c$'
----
true|true|true|true|true|true

query
SELECT UPPER('aé'), LOWER('ÀB'), LENGTH('héllo'), SUBSTR('hello', 2, 3), SUBSTRING('hello' FROM 2 FOR 3), POSITION('l' IN 'hello')
----
AÉ|àb|5|ell|ell|3

query
SELECT TRIM('  x '), LTRIM('xxa', 'x'), REPLACE('aXb', 'X', '-'), LEFT('héllo', 2), RIGHT('hello', 2), LPAD('7', 3, '0'), 'a' || 'b' || 1
----
x|a|a-b|hé|lo|007|ab1

query
SELECT CAST('12' AS INT), CAST(3.9 AS BIGINT), CAST(2.5 AS INT), CAST(-2.5 AS INT), '2024-02-29'::date, CAST('true' AS BOOLEAN), CAST(1 AS TEXT)
----
12|4|3|-3|19782|true|1

query
SELECT ABS(-4), ROUND(2.567, 2), CEIL(1.2), FLOOR(-1.2), SIGN(-3), MOD(7, 4), POWER(2, 3), SQRT(16)
----
4|2.57|2.0|-2.0|-1.0|3|8.0|4.0

query
SELECT COALESCE(NULL, 'x'), NULLIF(1, 1), GREATEST(1, 3, 2), LEAST(1, NULL, 2), CASE WHEN 1 > 2 THEN 'a' ELSE 'b' END, CASE 2 WHEN 1 THEN 'a' WHEN 2 THEN 'b' END
----
x|NULL|3|1|b|b

query
SELECT '{"a":{"b":[1,2]},"c":"x"}'::json -> 'a' -> 'b' ->> 1, '{"c":"x"}'::json ->> 'c', '{"c":null}'::json ->> 'c', '{"c":1}'::json ? 'c'
----
2|x|NULL|true

query
SELECT json_get_int('{"a":5}', 'a'), json_get_str('{"a":5}', 'a'), json_length('[1,2,3]'), json_contains('{"a":1}', 'b')
----
5|NULL|3|false

query
SELECT DATE_TRUNC('hour', '2024-05-01 10:20:30'::timestamp), EXTRACT(YEAR FROM '2024-05-01'::timestamp), TIMESTAMP '1970-01-01 00:00:01.5'
----
1714557600000000|2024.0|1500000

statement error Invalid function
SELECT no_such_function(1)

query
SELECT 1 BETWEEN 0 AND 2, 1 NOT BETWEEN 0 AND 2, 'b' BETWEEN 'a' AND 'c'
----
true|false|true

query
SELECT CURRENT_USER(), CURRENT_ROLE()
----
root|system

# A column of an array type is a text, for which @> is that of JSON.
statement error To compare arrays, cast them
SELECT tags @> '{a}' FROM (VALUES ('["a"]'::text)) v (tags)

query
SELECT (repeat('[', 300) || '1' || repeat(']', 300))::json @> '[]', date('2024-01-01 23:00-05') = DATE '2024-01-01', '1' SIMILAR TO '\d', 'd' SIMILAR TO '#d' ESCAPE '#'
----
true|true|true|false

# A fraction in a long list does not make its integers inexact.
statement ok
CREATE TABLE large_ids (id BIGINT PRIMARY KEY, ref BIGINT); INSERT INTO large_ids VALUES (397000000000000001, 397000000000000001), (397000000000000002, 397000000000000002), (1, 1)

query
SELECT ref FROM large_ids WHERE ref IN (397000000000000001, 2, 3, 4, 5, 6, 7, 8, 9, 1.0) ORDER BY ref
----
1
397000000000000001

query
SELECT a.id FROM large_ids a JOIN large_ids b USING (id) WHERE a.id + b.ref - b.id IN (397000000000000001, 2, 3, 4, 5, 6, 7, 8, 9, 1.0) ORDER BY 1
----
1
397000000000000001

query
SELECT id FROM large_ids WHERE ref BETWEEN 397000000000000002 AND 1e30
----
397000000000000002

query
SELECT 'Héllo' ILIKE 'hél%' ESCAPE 'L', 'a%' ILIKE 'AL%' ESCAPE 'L', 'NULL' = ANY ('{N\ULL}'), 'a ' = ANY ('{a\ ,b}'), 'a' = ANY ('{ a ,b}')
----
true|true|true|true|true

query
SELECT '2024-01-01T23:59:59.9999999'::date::text, date_part('hrs', TIMESTAMP '2024-05-06 07:00'), date_trunc('mon', TIMESTAMP '2024-05-06 07:00')::date::text
----
2024-01-01|7.0|2024-05-01

statement error time field value out of range
SELECT make_time(23, 59, 59.9999999)

query
SELECT chr(160) ~ '^[\s\S]$', 'a' ~* '^[[:upper:]]$', 'é' ~* '\D', regexp_replace('abbb', 'a.*?b+', 'X'), regexp_match('a.txt.bak', '(\w+)(\.txt$)?(\.txt)?')
----
true|true|true|Xbb|["a",null,".txt"]

query
SELECT ARRAY[2.5, -2.5]::int[], (ARRAY[123456789012345678.91]::decimal(20, 2)[])[1]::text
----
[3,-3]|123456789012345678.91

query
SELECT percentile_disc(ARRAY[0, 1]) WITHIN GROUP (ORDER BY i DESC) FROM generate_series(1, 3) g(i)
----
["3","1"]

# Comments may stand between any two words.
query
SELECT 2 NOT /* c */ IN (1), 2 NOT -- c
BETWEEN 1 AND 3 ORDER BY 1 NULLS /**/ FIRST
----
true|false

# The grammar would take memory by the square of the length.
statement error more than 16 parts
RESET a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a.a

statement error more than 16 parts
RESET U&"a" UESCAPE '!'.U&"a" UESCAPE '!'.U&"a" UESCAPE '!'.U&"a" UESCAPE '!'.U&"a" UESCAPE '!'.U&"a" UESCAPE '!'.U&"a" UESCAPE '!'.U&"a" UESCAPE '!'.U&"a" UESCAPE '!'.U&"a" UESCAPE '!'.U&"a" UESCAPE '!'.U&"a" UESCAPE '!'.U&"a" UESCAPE '!'.U&"a" UESCAPE '!'.U&"a" UESCAPE '!'.U&"a" UESCAPE '!'.U&"a" UESCAPE '!'

statement ok
CREATE TABLE signed (a INT PRIMARY KEY); INSERT INTO signed VALUES (1), (2)

query
SELECT -a AS a FROM signed ORDER BY +a
----
-1
-2

statement error Expected a single expression
CREATE TABLE picked (a INT CHECK (DISTINCT ON (b) a > 0))

statement error cast it, as in tags::text[]
SELECT tags && ARRAY['a'] FROM (VALUES ('["a"]'::text)) v (tags)

statement error cast it, as in tags::text[]
SELECT tags @> ARRAY['a'] FROM (VALUES ('["a"]'::text)) v (tags)
