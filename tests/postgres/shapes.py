"""The shapes that expressions are made of, and the constants in them.

The letter behind '@' in a shape asks for an expression of that kind:
  b boolean   h i n whole numbers of 16, 32, 64 bits   r f floating point of 64, 32 bits   m decimal
  t text      x text that may read as something else   s timestamp   d date   c time of day   v interval
  j JSON      y bytes   u UUID   a array of integers   l array of texts
and these for a constant:
  0 whole number from 0 to 4   p pattern of LIKE   e regular expression
  q JSON   1 key or index in JSON   2 path in JSON   3 key as text
  o name of a field of a timestamp, g of a date, k of a time, z unit of date_trunc
A capital letter asks for a column or constant of the kind: where last bits of a computed double would grow, or the scale
of a computed decimal would show.
Behind the kind of the result, '!' marks shapes that fail for some operands: queries over whole tables leave them out.
A fraction stands only beside an operand that gives it its type: alone it is numeric in PostgreSQL and DOUBLE here.
"""
import re

CONSTANTS = {
    "0": ["1", "0", "2", "3", "4"],
    "p": ["'a%'", "'%b%'", "'_'", "'%'", "''", "'a\\%b'", "'A_C'", "'%ö%'", "'%語'", "'a\\\\b'", "'%É%'", "'%\n%'", "'___'"],
    "e": ["'b'", "'^a'", "'[a-c]+'", "'l{2}'", "'^$'", "'.'", "'\\s'", "'\\w+'", "'(a|b)(c|d)'", "'É'", "'o.$'", "'[[:alpha:]]'",
          "'\\d'", "'x*'", "'(b)(c)?'", "'\\mW'", "'[^a-z]'", "'a.*?b'", "'語'", "'\\.'"],
    "g": ["year", "month", "day", "week", "quarter", "decade", "century", "millennium", "dow", "isodow", "isoyear", "doy",
          "epoch"],
    "k": ["hour", "minute", "second", "millisecond", "microsecond", "epoch"],
    "o": ["year", "month", "day", "hour", "minute", "second", "week", "quarter", "decade", "millisecond", "century",
          "microsecond", "millennium", "epoch"],
    "z": ["year", "month", "day", "hour", "minute", "second", "week", "quarter", "decade", "millisecond", "century",
          "microsecond", "millennium"],
    "1": ["'a'", "0", "1", "-1", "'k'", "'b'"],
    "2": ["'{a,b}'", "'{a,b,0}'", "'{0}'", "'{2,-1}'", "'{}'"],
    "3": ["'a'", "'b'", "'0'"],
    "q": ["'{\"a\": 1}'", "'[1]'", "'{}'", "'1'", "'{\"a\": {\"b\": [true]}}'", "'null'"],
}
LITERALS = {
    "b": ["true", "false", "NULL::boolean"],
    "h": ["3::smallint"],
    "i": ["1", "0", "2", "-3", "7", "100", "NULL::int"],
    "n": ["5::bigint", "-1::bigint", "NULL::bigint", "9223372036854775807"],
    "r": ["0.5::double precision", "-1.25::double precision", "2::double precision", "NULL::double precision"],
    "f": ["0.5::real"],
    "m": ["2.50::decimal(5,2)", "-0.5::decimal(3,1)", "'0.125'::decimal(6,3)", "NULL::decimal(10,2)"],
    "t": ["'b'", "''", "'é'", "'o W'", "'abc'", "NULL::text", "'A'"],
    "x": ["'7'", "'0.5'", "'t'"],
    "s": ["'2024-02-29 23:00:00'::timestamp", "NULL::timestamp", "timestamp '1970-01-01 00:00:00'"],
    "d": ["'2000-02-29'::date", "date '2024-12-31'"],
    "c": ["'12:30:01.5'::time", "time '00:00:00'"],
    "v": ["interval '1 day'", "interval '1 month'", "interval '-90 minutes'", "interval '1 year 2 months 3 days 04:05:06.7'",
          "interval '1.5 hours'"],
    "j": ["'{\"a\": [1, {\"b\": null}]}'::json", "'[]'::json"],
    "y": ["decode('616263', 'hex')", "'abc'::bytea"],
    "u": ["'0190a1b2-c3d4-7e5f-8a9b-0c1d2e3f4a5b'::uuid"],
    "a": ["ARRAY[1, 2, 3]", "ARRAY[3, 1, NULL, 1]"],
    "l": ["ARRAY['b', 'a', NULL]", "ARRAY['x']"],
}
# Kinds that can be compared, ordered and shown.
ORDERED = "bhinrfmtsdcuy"

SHAPES = """
b (@b AND @b)
b (@b OR @b)
b (NOT @b)
b (@b IS TRUE)
b (@b IS NOT TRUE)
b (@b IS FALSE)
b (@b IS NOT FALSE)
b (@b IS UNKNOWN)
b (@b IS NOT UNKNOWN)
b (@t LIKE @p)
b (@t NOT LIKE @p)
b (@t ILIKE @p)
b (@t NOT ILIKE @p)
b (@t LIKE @t)
b (@t LIKE 'a!%%' ESCAPE '!')
b (@t SIMILAR TO '(a|b)%')
b (@t SIMILAR TO '%[b-d]_')
b (@t ~ @e)
b (@t ~* @e)
b (@t !~ @e)
b (@t !~* @e)
b regexp_like(@t, @e)
b regexp_like(@t, @e, 'i')
b starts_with(@t, @t)
b (@i < @n)
b (@n = @i)
b (@h < @i)
b (@i < @r)
b (@n >= @r)
b (@m < @i)
b (@m >= 1.5)
b (@m = @n)
b (@m < 9999999999999999999999999999.9999999999)
b (@m > @r)
b (@f = @r)
b (@f < 0.1)
b (@r > 0.1)
b (@s = @d)
b (@s < @d)
b (@s >= '2024-02-29 12:00:00')
b (@d <> '2024-02-29')
b (@c > '12:00:00')
b (@i = '3')
b (@i IN (1, 2, @i))
b (@i NOT IN (1, NULL, 3))
b (@n IN (9223372036854775807, -1, @i))
b (@m IN (1.5, 2, -0.25))
b (@r IN (0.5, 2, -1))
b (@t IN ('abc', '', @t))
b (@t NOT IN ('abc', NULL))
b (@d IN ('2024-02-29', @d))
b (@m BETWEEN -0.5 AND 10)
b (@i = ANY(ARRAY[1, 2, NULL]))
b (@i <> ALL(ARRAY[1, 2]))
b (@i = ANY(@a))
b ((@i, @t) = (@i, @t))
b ((@i, @t) < (@i, @t))
b ((@i, @t) <= (@i, @t))
b ((@i, @t) <> (@i, @t))
b ((@i, @i) IN ((1, 2), (@i, @i)))
b ((@i, @t) IS DISTINCT FROM (@i, @t))
b (@b = (@i > 1))
b (@i)::boolean
b! (@x)::boolean
b (@i BETWEEN SYMMETRIC 3 AND @i)
b (@j)::jsonb ? 'a'
b ((@j)::jsonb ?| ARRAY['k', 'two', 'text'])
b ((@j)::jsonb ?| '{b,a}')
b ((@j)::jsonb ?& '{a,k}')
b ((@j)::jsonb ?& @l)
b (@i = ANY('{1, 2,NULL}'))
b (@i <> ALL('{1,2}'::int[]))
b (@i > ALL('{}'))
b (@m <= ANY('{0.05,1.505}'))
b (@t = ANY('{abc,"a%b"," pad "}'))
b (to_tsvector('english', @t) @@ plainto_tsquery('english', @T))
b (to_tsvector('simple', @t) @@ 'abc | !bca')
b (@T::text @@ (to_tsquery('simple', 'a:*') && !! websearch_to_tsquery('simple', 'dd or c')))
t (setweight(to_tsvector('simple', @t), 'B') || to_tsvector('english', @x))::text
t (phraseto_tsquery('english', @t) || 'b & c'::tsquery)::text
i (length(to_tsvector('simple', @t)) + numnode(plainto_tsquery('simple', @t)))
f ts_rank(to_tsvector('simple', @t), 'aabbcc & dd')
f ts_rank_cd(ARRAY[0.5, 0.2, 0.4, 1]::real[], 'abc:1 b:3A'::tsvector, plainto_tsquery('simple', @t), 1)
b (@j)::jsonb @> (@q)::jsonb
b (@j)::jsonb <@ (@q)::jsonb
b (@a @> ARRAY[1])
b (@a && ARRAY[3, 4])
b ((@s, @s) OVERLAPS (@s, @s))
i (@i + @i)
i (@i - @i)
i (@i * @i)
i! (@i / @i)
i! (@i % @i)
i (- @i)
i (+ @i)
i (~ @i)
i (@i & @i)
i (@i | @i)
i (@i # @i)
i (@i << @0)
i (@i >> @0)
i (@h + @i)
h! (@h + @h)
h! (@h * @h)
h! (@h / @h)
h! (- @h)
n! (@n + @n)
n (@n - @i)
n! (@n * @i)
n! (@i * @n)
n! (@n / @i)
n! (@n % @n)
n (- @n)
n (@n & @n)
n (@n # @i)
n (@n << @i)
n (@n >> @0)
i! mod(@i, @i)
n! mod(@n, @i)
m! div(@m, @m)
i abs(@i)
n abs(@n)
h! abs(@h)
i gcd(@i, @i)
i lcm(@i, @i)
n gcd(@n, @n)
n! lcm(@n, @n)
m factorial(@0)
r sign(@i)
i length(@t)
i char_length(@t)
i character_length(@t)
i octet_length(@t)
i bit_length(@t)
i octet_length(@y)
i length(@y)
i ascii(@t)
i strpos(@t, @t)
i position(@t IN @t)
i (@b)::int
i (@r)::int
i (@m)::int
i! (@n)::int
i! (@x)::int
i! (@t)::int
i! (@f)::int
n (@i)::bigint
n (@r)::bigint
n (@m)::bigint
n! (@x)::bigint
h (@i)::smallint
h! (@r)::smallint
i! json_array_length(@j)
i! jsonb_array_length((@j)::jsonb)
i (@d - @d)
i regexp_count(@t, @e)
i levenshtein(@t, @t)
i array_length(@a, 1)
i cardinality(@a)
i array_position(@a, @i)
i (@a)[@0]
r (@r + @r)
r (@r - @r)
r (@r * @r)
r! (@r / @r)
r (@r + @i)
r! (@i / @r)
r (@r * 0.5)
r (@m * @r)
r! (@R ^ @R)
r! (@I ^ @I)
r (- @r)
f! (@f + @f)
f! (@f * @f)
f (- @f)
r (@f * @r)
r! (@f / @i)
r abs(@r)
r sign(@r)
r floor(@r)
r ceil(@r)
r ceiling(@r)
r round(@r)
r trunc(@r)
r floor(@i)
r round(@i)
r! sqrt(@r)
r cbrt(@r)
r! exp(@R)
r! ln(@r)
r! log(@r)
r! log10(@r)
r! power(@R, @R)
r pow(@R, @I)
r pi()
r sin(@R)
r cos(@R)
r tan(@R)
r cot(@R)
r! asin(@R)
r! acos(@R)
r atan(@r)
r atan2(@r, @r)
r sinh(@R)
r cosh(@R)
r tanh(@r)
r asinh(@r)
r! acosh(@R)
r! atanh(@R)
r degrees(@r)
r radians(@r)
r (@i)::double precision
r (@m)::double precision
r! (@x)::double precision
r (@n)::double precision
r (@f)::double precision
f (@r)::real
f (@m)::real
r date_part('@o', @s)
r date_part('@g', @d)
r date_part('epoch', @s)
r! date_part('@o', @v)
r date_part('@k', @c)
m extract(@o FROM @s)
m extract(@g FROM @d)
m! extract(@o FROM @v)
m extract(@k FROM @c)
m (@m + @m)
m (@m - @m)
m (@m * @m)
m! (@m / @m)
m! (@m % @m)
m (@m - 0.25)
m (@m * 1.5)
m (@m + @i)
m (@m * @i)
m! (@m / @i)
m (@m ^ 2)
m (- @m)
m abs(@m)
m sign(@m)
m floor(@m)
m ceil(@m)
m ceiling(@m)
m round(@m)
m round(@m, 1)
m round(@m, @i)
m trunc(@m)
m trunc(@m, 1)
m trunc(@m, @i)
m! mod(@m, @m)
m mod(@m, 2)
m! sqrt(@m)
m! exp(@M)
m! ln(@m)
m! log(@m)
m! log(2, @m)
m power(@m, @0)
m (@i)::decimal(12,3)
m (@r)::decimal(20,4)
m! (@m)::decimal(5,1)
m! (@x)::decimal(6,2)
m! (@n)::decimal(6,2)
t (@t || @t)
t (@t || @i)
t (@b || @t)
t (@t || @M)
t (@t || @r)
t (@t || @s)
t (@t || @d)
t concat(@t, @i, @b, @t)
t concat(@r, NULL, @M)
t concat(@s, @d, @c, @u)
t concat_ws('-', @t, @i, @t)
t concat_ws(@t, 'x', NULL, @t)
t upper(@t)
t lower(@t)
t initcap(@t)
t trim(@t)
t trim(BOTH 'xa' FROM @t)
t trim(LEADING FROM @t)
t trim(TRAILING @t FROM @t)
t btrim(@t)
t btrim(@t, 'ab')
t ltrim(@t)
t ltrim(@t, @t)
t rtrim(@t)
t rtrim(@t, 'cé')
t left(@t, @i)
t right(@t, @h)
t substr(@t, @i)
t! substr(@t, @i, @i)
t substring(@t, @0)
t substring(@t FROM @i FOR 3)
t substring(@t FROM @e)
t lpad(@t, @h)
t lpad(@t, @h, @t)
t rpad(@t, 6, 'é!')
t rpad(@t, @h)
t replace(@t, @t, 'é')
t replace(@t, 'a', @t)
t translate(@t, 'abé', 'xy')
t translate(@t, 'aab', 'xyz')
t translate(@t, @t, @t)
t reverse(@t)
t repeat(@t, @0)
t split_part(@t, ' ', 1)
t! split_part(@t, @t, @i)
t split_part(@t, 'b', -1)
t overlay(@t PLACING 'zz' FROM 2)
t! overlay(@t PLACING @t FROM @i FOR 2)
t chr(@i + 200)
t! chr(@i)
t to_hex(@i)
t to_hex(@n)
t quote_literal(@t)
t quote_ident(@t)
t encode(@y, 'hex')
t encode(@y, 'base64')
t encode(@y, 'escape')
t format('%s|%s', @t, @i)
t! format('%I %L %%', @t, @t)
t format('%2$s %1$s|%5s|%-5s|', @t, @i, @t, @i)
t md5(@t)
t encode(sha256(@y), 'hex')
t regexp_replace(@t, @e, 'X')
t regexp_replace(@t, @e, '<\\&>', 'g')
t regexp_replace(@t, '(.)(.)', '\\2\\1', 'g')
t regexp_replace(@t, @e, @t, 'gi')
t regexp_substr(@t, @e)
t (@i)::text
t (@n)::text
t (@b)::text
t (@r)::text
t (@f)::text
t (@M)::text
t coalesce(@M, @M)::text
t round(@M, @I)::text
t (@s)::text
t (@d)::text
t (@c)::text
t (@u)::text
t (@y)::text
t (@j)::text
t (@v)::text
t (@a)::text
t (@l)::text
t (@t)::varchar(3)
t (@t)::char(3)
t (@i)::varchar
t to_char(@s, 'YYYY-MM-DD HH24:MI:SS')
t to_char(@s, 'Day, DD Mon YYYY HH12 AM')
t to_char(@s, 'FMDay FMDDth FMMonth YY, Q WW IW IYYY ID D DDD')
t to_char(@s, 'HH:MI:SS.MS US am J CC')
t to_char(@s, 'DY dy MON mon MONTH TMMonth "Y" Y,YYY')
t to_char(@d, 'DD/MM/YYYY')
t to_char(@i, '9,999')
t to_char(@i, 'FM0999MI')
t to_char(@n, 'S99G999D99')
t to_char(@M, '99,999,990.99PR')
t to_char(@M, 'FM999.09 "each"')
t to_char(@M, '99.9S')
t to_char(@R, 'SG999999.999')
d to_date(to_char(@D, 'DD Mon YYYY'), 'DD Mon YYYY')
d to_date(to_char(@D, 'YYMMDD'), 'YYMMDD')
d! to_date(@X, 'YYYY-MM-DD')
s to_timestamp(to_char(@S, 'YYYY/DDD HH12:MI:SS.US pm') || ' -02:30', 'YYYY-DDD HH:MI:SS.US AM TZH:TZM')::timestamp
s ((@s)::timestamptz AT TIME ZONE 'Europe/Berlin')
s ((@s)::timestamp AT TIME ZONE 'america/new_york')::timestamp
s ((@s)::timestamp AT TIME ZONE 'UTC' AT TIME ZONE 'Australia/Lord_Howe')
s timezone('+05:30', (@s)::timestamptz)
s ((timestamp '2024-03-31 00:30' + @0 * interval '1 hour') AT TIME ZONE 'Europe/Berlin' AT TIME ZONE 'PST')
s ((timestamp '2024-10-27 00:30' + @0 * interval '1 hour') AT TIME ZONE 'Europe/Berlin')::timestamp
i regexp_instr(@t, @e)
i regexp_instr(@t, @e, @0 + 1, 2)
i! regexp_instr(@t, @e, 1, @0, @0, 'i', @0)
i regexp_count(@t, @e, @0 + 1, 'i')
t regexp_substr(@t, @e, @0 + 1, 1, 'i', @0)
t! regexp_substr(@t, @e, @0, @0)
t regexp_replace(@t, @e, '<\\&>', @0 + 1)
t regexp_replace(@t, @e, '-', 2, @0, 'i')
l regexp_split_to_array(@t, @e, 'i')
l regexp_match(@t, @e)
t array_to_string(@a, ',')
t array_to_string(@l, '-')
s date_trunc('@z', @s)
s date_trunc('@z', @d)::timestamp
s (@d)::timestamp
s! (@x)::timestamp
s (@s + @v)
s (@s - @v)
s (@d + @v)
s (@d + @c)
s (@v + @s)
s! make_timestamp(2024, 2, 28 + @0, 1, 2, 3.5)
s to_timestamp(@i)::timestamp
s date_bin('15 minutes', @s, '2001-01-01')
s! date_bin(@v, @s, '2001-01-01'::timestamp)
d (@s)::date
d date(@s)
d! (@x)::date
d (@d + @i)
d (@d - @i)
d make_date(2024, 1 + @0, 1)
d! make_date(@i, @i, @i)
c (@s)::time
c make_time(1, 2 + @0, 3.25)
c! (@x)::time
c (@c + @v)
c (@c - @v)
v (@s - @s)
v age(@s, @s)
v (@c - @c)
v (@v + @v)
v (@v * @i)
v (@v * 1.5)
v (@v / 2)
v (- @v)
v (@c)::interval
j (@j -> @1)
j (@j #> @2)
j ((@j)::jsonb || (@j)::jsonb)::json
j ((@j)::jsonb || @q)::json
j json_extract_path(@j, 'a', 'b')
j jsonb_extract_path((@j)::jsonb, 'a')::json
j json_build_object('k', @i, 't', @t)
j! json_build_object(@t, @j)
j json_build_array(@i, @t, @b, @m)
j jsonb_build_array(@i, @t)::json
j jsonb_build_object('k', @i, 'a', @t)::json
j to_json(@r)
j to_jsonb(@r)::json
j (@j)::jsonb::json
t pg_typeof(@i)::text
j json_build_array(@s, @d, @r, @j, NULL)
j! to_json(@t)
j to_json(@i)
j to_json(@j)
j to_json(@s)
j to_json(@b)
j to_json(@a)
j! (@x)::json
t (@j ->> @1)
t (@j #>> @2)
t json_typeof(@j)
t jsonb_typeof((@j)::jsonb)
t json_extract_path_text(@j, @3)
t jsonb_extract_path_text((@j)::jsonb, @3)
y decode('00fF', 'hex')
y! decode(@t, 'hex')
y! decode(@t, 'base64')
y! decode(@t, 'escape')
y! (@t)::bytea
y sha256(@y)
y substring(@y, 2)
y (@y || @y)
u! (@x)::uuid
a array_append(@a, @i)
a array_prepend(@i, @a)
a array_cat(@a, @a)
a array_remove(@a, @i)
a (@a || @i)
a ARRAY[@i, @i]
l string_to_array(@t, 'b')
l string_to_array(@t, '')
l regexp_split_to_array(@t, @e)
l ARRAY[@t, @t]
b (@i::text = @t)
b (now() = current_timestamp)
b (statement_timestamp() >= transaction_timestamp())
b (current_date = now()::date)
b (random() BETWEEN 0 AND 1)
b (current_user IS NULL)
b (session_user IS NULL)
b (current_schema() IS NULL)
b (current_database() IS NULL)
i length(gen_random_uuid()::text)
"""
# For each kind K that can be compared.
ORDERED_SHAPES = """
b (@K = @K)
b (@K <> @K)
b (@K < @K)
b (@K <= @K)
b (@K > @K)
b (@K >= @K)
b (@K IS DISTINCT FROM @K)
b (@K IS NOT DISTINCT FROM @K)
b (@K BETWEEN @K AND @K)
b (@K NOT BETWEEN @K AND @K)
b (@K IN (@K, @K))
b (@K NOT IN (@K, @K))
K nullif(@K, @K)
K greatest(@K, @K)
K least(@K, @K, @K)
K CASE @K WHEN @K THEN @K WHEN @K THEN @K END
"""
ANY_SHAPES = """
b (@K IS NULL)
b (@K IS NOT NULL)
K coalesce(@K, @K)
K CASE WHEN @b THEN @K ELSE @K END
K CASE WHEN @b THEN @K WHEN @b THEN @K END
"""
KINDS = "bhinrfmtsdcvjyual"


TYPES = {"b": "BOOLEAN", "h": "SMALLINT", "i": "INT", "n": "BIGINT", "r": "DOUBLE", "f": "FLOAT", "m": "DECIMAL", "t": "TEXT",
         "x": "TEXT", "s": "TIMESTAMP", "d": "DATE", "c": "TIME", "v": "INTERVAL", "j": "JSON", "y": "BYTES", "u": "UUID",
         "a": "ARRAY", "l": "ARRAY", "0": "INT", "p": "PATTERN", "e": "PATTERN", "o": "FIELD", "g": "FIELD", "k": "FIELD", "1": "KEY", "2": "PATH", "3": "KEY", "z": "FIELD", "q": "JSON"}


class Shape:
    """`parts`: texts and, at odd places, kinds of operands. `name`: as documentation names it, such as DECIMAL / DECIMAL."""

    def __init__(self, kind, text):
        self.kind = kind[0]
        self.may_fail = kind.endswith("!")
        self.text = text
        self.parts = re.split("@([a-zA-Z0-3])", text)
        name = re.sub("@([a-zA-Z0-3])", lambda operand: TYPES[operand[1].lower()], text)
        name = re.sub(r"(?<!\w)\((\w+)\)::", r"\1::", name)
        name = re.sub(r"::([a-z ]+)(\([\d,]+\))?", lambda cast: "::" + cast[1].upper(), name)
        name = name.replace("::JSONB::JSON", "::JSONB")
        self.name = name[1:-1] if re.fullmatch(r"\((?:[^()]|\([^()]*\))*\)", name) else name


def all_shapes():
    """Those that are there for many kinds are many: the others weigh three times as much."""
    found = [Shape(*line.split(" ", 1)) for line in SHAPES.strip().split("\n")] * 3
    for text, kinds in ((ORDERED_SHAPES, ORDERED), (ANY_SHAPES, KINDS)):
        for line in text.strip().split("\n"):
            kind, shape = line.split(" ", 1)
            found += [Shape(k if kind == "K" else kind, shape.replace("@K", "@" + k)) for k in kinds]
    return found


class Grammar:
    """The shapes, by kind."""

    def __init__(self):
        self.shapes = all_shapes()
        self.by_kind = {kind: [shape for shape in self.shapes if shape.kind == kind] for kind in KINDS}
        self.safe = {kind: [shape for shape in shapes if not shape.may_fail] for kind, shapes in self.by_kind.items()}


GRAMMAR = Grammar()
EXTREME = "kwzg"  # columns with which one cannot compute
