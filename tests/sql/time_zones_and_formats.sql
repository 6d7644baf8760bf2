# What tests/postgres cannot ask: how TIMESTAMP columns remember their spelling, and errors.

statement ok
CREATE TABLE t (id UUID PRIMARY KEY DEFAULT gen_random_uuid(), instant TIMESTAMPTZ, clock TIMESTAMP, utc DATETIME, tags TEXT)

statement count 1
INSERT INTO t (instant, clock, utc, tags) VALUES ('2024-07-01 12:00:00', '2024-07-01 12:00:00', '2024-07-01 12:00:00', '{a,"b c"}')

query
SELECT (instant AT TIME ZONE 'Europe/Berlin')::text, (clock AT TIME ZONE 'Europe/Berlin')::text, (utc AT TIME ZONE 'asia/kolkata')::text FROM t
----
2024-07-01 14:00:00|2024-07-01 10:00:00|2024-07-01 17:30:00

query
SELECT (max(instant) AT TIME ZONE 'Europe/Berlin')::text, (min(clock) AT TIME ZONE 'Europe/Berlin')::text FROM t GROUP BY tags
----
2024-07-01 14:00:00|2024-07-01 10:00:00

query
SELECT now() AT TIME ZONE 'Asia/Tokyo' = now() + interval '9 hours', 'b c' = ANY (tags), 'b' <> ALL (tags) FROM t
----
true|true|true

statement error time zone "Mars/Olympus" not recognized
SELECT now() AT TIME ZONE 'Mars/Olympus'

statement error not recognized
SELECT now() AT TIME ZONE '../../../etc/localtime'

statement error date/time field value out of range: "2023-02-29"
SELECT to_date('2023-02-29', 'YYYY-MM-DD')

query
SELECT to_date('2024 15 046', 'YYYY DD DDD')::text, to_date('2024 02 046', 'YYYY MM DDD')::text, to_date('2024 366', 'YYYY DDD')::text
----
2024-02-15|2024-02-15|2024-12-31

statement error date/time field value out of range
SELECT to_date('2023 366', 'YYYY DDD')

statement error invalid value "xx" for "MM"
SELECT to_date('2023-xx-01', 'YYYY-MM-DD')

statement error EEEE, RN, TH or V is not supported
SELECT to_char(4, 'RN')

statement error malformed array literal: "1,2"
SELECT 1 = ANY ('1,2')

query
SELECT to_char(date_bin('1 hour', timestamptz '2024-07-01 12:30', timestamptz '2000-01-01') AT TIME ZONE 'Europe/Berlin', 'DD HH24'),
  to_char(date_trunc('day', date '2024-07-01') AT TIME ZONE 'Europe/Berlin', 'DD HH24')
----
01 14|01 02

query
SELECT to_char(date_trunc('month', date '2024-07-09') AT TIME ZONE 'Europe/Berlin', 'DD HH24'), to_date('2024-02-29', 'FXYYYY-MM-DD')::text
----
01 02|2024-02-29

query
SELECT to_char(timestamp '2024-07-01 12:00:00.123456', 'SS.FF2TZH:TZM OF IDDD IYY IY I RM|FMrm')
----
00.12+00:00 +00 183 024 24 4 VII |vii

statement error Reading a time by "OF" is not supported
SELECT to_timestamp('10:11:12+02', 'HH24:MI:SSOF')

statement error Reading a time by "RM" is not supported
SELECT to_date('2024 XII', 'YYYY RM')

query
SELECT to_char(to_timestamp('2024-02-29 10:11:12.345', 'YYYY-MM-DD HH24:MI:SS.FF3'), 'SS.US')
----
12.345000

query
SELECT to_char(date '2024-05-17', 'DDth Of Mon')
----
17th Of May

query
SELECT to_char(to_timestamp('2024-02-29 10:11:12+0230', 'YYYY-MM-DD HH24:MI:SSTZHTZM'), 'HH24:MI:SS')
----
07:41:12

query
SELECT 'b "c' = ANY ('["a", "b \"c"]'), 2 = ANY ('[1, 2]'), 3 = ANY ('[1, null]') IS NULL, 'a' <> ALL ('[]')
----
true|true|true|true

query
SELECT '{"a":1}'::jsonb ?| '["b", "a"]', '{"a":1}'::jsonb ?& '["b", "a"]', '{"a":1}'::jsonb ?& '["a", null]'
----
true|false|true

statement error malformed array literal
SELECT '{"a":1}'::jsonb ?& '{}'::jsonb

# A column holds the text of an array. Its characters are not its elements.
statement error cast it, as in tags::text[]
SELECT array_length(tags, 1) FROM t

statement error cast it, as in tags::text[]
SELECT tags[1] FROM t

statement error cast it, as in tags::text[]
SELECT x FROM t, unnest(tags) u(x)

query
SELECT cardinality(tags::text[] || ARRAY['new']), (tags::text[])[2], tags::text[] @> ARRAY['a'] FROM t
----
3|b c|true

query
SELECT to_char(to_timestamp('2024 -10', 'YYYY FMTZH'), 'YYYY HH24')
----
2024 10

statement error time zone displacement out of range
SELECT to_timestamp('2024 +02:60', 'YYYY TZH:TZM')

query
SELECT array_to_string(json_object_keys('{"a":1,"b":2}'), '+')
----
a+b

statement error malformed array literal
SELECT 'a' = ANY ('[["a"]]')

# A bare text beside a date is a date, and the step of a series of instants is an interval.
query
SELECT count(*), max(d::date - '2024-01-01') FROM generate_series('2024-01-01'::date, '2024-01-03'::date, '1 day') g(d)
----
3|2

# A literal of the pattern stands for the blank that was skipped, and not for the digit behind it.
query
SELECT to_char(to_timestamp('2020-01-02 13:04:05', 'YYYY-MM-DD"T"HH24:MI:SS'), 'HH24'), to_date('2020 11 25', 'YYYY"-"MM"-"DD')::text
----
13|2020-11-25

query
SELECT to_char(TIMESTAMP '2021-03-04 05:06:07.012', 'SS.FMMS \"YYYY\"')
----
07.012 "2021"
