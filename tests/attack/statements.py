"""Statements of an ordinary account that once stopped the server, froze it or took its memory, and others of their kind.

A name, and the statement as it is sent. `bag.t` is a USER table of the attacker: id BIGINT, n BIGINT, v TEXT, ROWS rows.
`{fresh}` is a number that is new in each copy of the statement.
"""

ROWS = 2000  # as many as one statement of an ordinary account may write


def doubling_columns():
    """Every step has twice the columns of the one before."""
    parts = ["c0 AS (SELECT 1 AS a, 2 AS b)"]
    parts += ["c%d AS (SELECT * FROM c%d x, c%d y)" % (i, i - 1, i - 1) for i in range(1, 18)]
    return "WITH %s SELECT * FROM c17" % ", ".join(parts)


def doubling_text():
    parts = ["c0 AS (SELECT v FROM bag.t)"]
    parts += ["c%d AS (SELECT v || v AS v FROM c%d)" % (i, i - 1) for i in range(1, 30)]
    return "WITH %s SELECT MAX(LENGTH(v)) FROM c29" % ", ".join(parts)


def many_joins(n):
    return "SELECT COUNT(*) FROM bag.t t0" + "".join(" JOIN bag.t t%d ON t%d.id = t%d.id" % (i, i, i - 1) for i in range(1, n))


def wrapped(pattern, levels, inner):
    """`pattern` around itself; {} is the hole, and # the level."""
    for level in range(levels):
        inner = pattern.replace("#", str(level)).format(inner)
    return inner


def listed(pattern, count, between=", "):
    return between.join(pattern.replace("#", str(i)) for i in range(count))


def nested(function, levels, inner):
    return "SELECT " + (function + "(") * levels + inner + ")" * levels


SEARCH = "STRPOS(REPEAT('a', 16000000), REPEAT('a', 8000000) || 'b')"
SEARCH_OF_ROW = "STRPOS(REPEAT(v, 100000), REPEAT(v, 50000) || 'b')"
SERIES = "generate_series(1, 100000) a(i), generate_series(1, 100000) b(j), generate_series(1, 100000) c(k)"

STATEMENTS = {
    # Functions whose work grows faster than their text.
    "search in a long text": "SELECT " + SEARCH,
    "search in many long texts": "SELECT COUNT(*) FROM bag.t WHERE %s > 0" % SEARCH_OF_ROW,
    "search by LIKE": "SELECT REPEAT('a', 8000000) LIKE '%' || REPEAT('a_', 2000) || 'b%'",
    "a pattern that backtracks": "SELECT REPEAT('x', 40) || 'z' ~ '(x+x+)+y'",
    "a pattern over a long text": "SELECT REPEAT('ab', 8000000) ~ '(a|b)+c.*d$'",
    "a long pattern": "SELECT 'a' ~ REPEAT('(a|b)*', 10000)",
    "a pattern that repeats repetitions": "SELECT REPEAT('a', 100000) ~ '((a{1,200}){1,200}){1,200}b'",
    "one match many times": r"SELECT LENGTH(REGEXP_REPLACE(REPEAT('a', 100000), '.*', REPEAT('\&', 8000)))",
    "replacing by a pattern": "SELECT LENGTH(REGEXP_REPLACE(REPEAT('a', 8000000), 'a', REPEAT('b', 1000), 'g'))",
    "distance of long texts": "SELECT LEVENSHTEIN(REPEAT('a', 1000000), REPEAT('b', 1000000))",
    "a number of many digits": "SELECT CAST(REPEAT('9', 16000000) AS DECIMAL(38, 0))",
    "deep JSON": "SELECT JSON_VALID(REPEAT('[', 16000000))",
    "a JSON path in a long text": "SELECT COUNT(*) FROM bag.t WHERE ('[' || REPEAT('1,', 4000000) || '1]') ->> 'a' IS NULL",
    # Texts that grow.
    "texts made in one row": "SELECT GREATEST(%s) FROM bag.t WHERE id = 1" % ", ".join(["LENGTH(REPEAT(v, 1000000))"] * 1000),
    "texts made in many rows": "SELECT MAX(LENGTH(REPEAT('x', 16000000) || i)) FROM generate_series(1, 3000) s(i)",
    "texts that double": doubling_text(),
    "texts that multiply": "SELECT LENGTH(REPLACE(REPEAT('a', 16000000), 'a', REPEAT('b', 16000000)))",
    "padding": "SELECT MAX(LENGTH(LPAD(v, 16000000, 'x'))) FROM bag.t",
    "texts put together": "SELECT LENGTH(STRING_AGG(REPEAT('x', 100000), ',')) FROM generate_series(1, 100000) s(i)",
    "arrays put together": "SELECT LENGTH(ARRAY_TO_STRING(ARRAY_AGG(REPEAT('x', 100000) || i), ',')) FROM generate_series(1, 100000) s(i)",
    "arrays of a constant text": "SELECT " + ", ".join("ARRAY_LENGTH(STRING_TO_ARRAY(REPEAT('a,b', %d), ','))" % (4000000 - i) for i in range(9)),
    "arrays of many constant texts": "SELECT " + ", ".join("ARRAY_LENGTH(STRING_TO_ARRAY(REPEAT('a,b', %d), ','))" % (150000 - i) for i in range(100)),
    "texts that become arrays": "SELECT " + ", ".join("ARRAY_LENGTH(CAST('[' || REPEAT('1,', %d) || '1]' AS INT[]))" % (4000000 - i) for i in range(9)),
    "texts split by a pattern": "SELECT " + ", ".join("ARRAY_LENGTH(REGEXP_SPLIT_TO_ARRAY(REPEAT('a,b', %d), ','))" % (2000000 - i) for i in range(9)),
    "constant texts": "SELECT " + " + ".join("LENGTH(REPEAT('a,b', %d))" % (4000000 - i) for i in range(100)),
    "a long answer in a row": "SELECT %s" % ", ".join(["REPEAT('x', 16000000)"] * 50),
    # Loops of DuckDB that would never end.
    "a window that runs out of memory": "SELECT COUNT(x) FROM (SELECT ARRAY_AGG(i) OVER (ORDER BY i ROWS 5 PRECEDING) x "
                                        "FROM generate_series(1, 1000000) s(i)) w",
    "many groupings that share the memory": " UNION ALL ".join(["SELECT COUNT(DISTINCT i) FROM generate_series(1, 3) s(i)"] * 120),
    # Planning.
    "columns that double": doubling_columns(),
    "ANY of many long arrays": "SELECT id FROM bag.t WHERE " + " OR ".join(["v < ANY('{' || REPEAT('a,', 30000) || 'a}')"] * 100),
    "WITH queries that nobody reads": "WITH %s SELECT 1" % ", ".join("c%d AS (SELECT 1)" % i for i in range(2000)),
    "long WITH queries in a chain": "WITH c0 AS (SELECT n FROM bag.t), %s SELECT n FROM c120" % ", ".join(
        "c%d AS (SELECT n%s AS n FROM c%d)" % (i + 1, "::int::bigint" * 30, i) for i in range(120)),
    "a long output in many grouping sets": "SELECT v || '%s' FROM bag.t GROUP BY GROUPING SETS ((%s))" % ("x" * 500000, listed("1", 10000)),
    "many joins": many_joins(900),
    "many tables without a condition": "SELECT COUNT(*) FROM " + ", ".join("bag.t t%d" % i for i in range(300)),
    "deep nesting": nested("UPPER", 400, "(SELECT 'a')"),
    "many alternatives": "SELECT COUNT(*) FROM bag.t WHERE " + " OR ".join("(n = %d AND v LIKE '%%%d%%')" % (i, i) for i in range(8000)),
    "subqueries in subqueries": "SELECT " + "(SELECT MAX(n) + " * 60 + "1" + " FROM bag.t)" * 60,
    # Rows without end.
    "a product of series": "SELECT COUNT(*) FROM " + SERIES,
    "a product, sorted": "SELECT a.i, b.j FROM %s ORDER BY MD5(CAST(a.i + b.j AS TEXT)) LIMIT 5" % SERIES,
    "a product, grouped": "SELECT COUNT(*) FROM (SELECT i, j FROM %s GROUP BY i, j) g" % SERIES,
    "a product, numbered": "SELECT MAX(r) FROM (SELECT ROW_NUMBER() OVER (ORDER BY i, j) r FROM %s) w" % SERIES,
    "a product of own rows": "SELECT COUNT(*) FROM bag.t a, bag.t b, bag.t c WHERE a.n + b.n + c.n = -1",
    "recursion without end": "WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r) SELECT COUNT(*) FROM r",
    "recursion that doubles": "WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT r.i + 1 FROM r, (VALUES (1), (2)) x(y)) SELECT COUNT(*) FROM r",
    # Filters and writes that look like those of one key.
    "a key with an expensive filter": "SELECT id FROM bag.t WHERE id = 1 AND %s = 0" % SEARCH,
    "UPDATE by key": "UPDATE bag.t SET n = %s WHERE id = 1" % SEARCH,
    "UPDATE by key, from the row": "UPDATE bag.t SET n = %s WHERE id = 2" % SEARCH_OF_ROW.replace("100000", "2000000").replace("50000", "1000000"),
    "UPDATE of a row by a long text": "UPDATE bag.t SET v = REPEAT(v, 10000000) WHERE id IN (3, 4, 5, 6, 7, 8, 9, 10, 11, 12)",
    "DELETE by key": "DELETE FROM bag.t WHERE id = 13 AND %s = 1" % SEARCH_OF_ROW.replace("100000", "2000000").replace("50000", "1000000"),
    "ON CONFLICT": "INSERT INTO bag.t (id, n, v) VALUES (14, 1, 'x') ON CONFLICT (id) DO UPDATE SET n = "
                   + "STRPOS(REPEAT(EXCLUDED.v, 16000000), REPEAT(EXCLUDED.v, 8000000) || 'b')",
    "INSERT of long texts": "INSERT INTO bag.t (id, n, v) SELECT {fresh} + i, i, REPEAT('x', 1000000) FROM generate_series(1, 2000) s(i)",
    "INSERT of many rows": "INSERT INTO bag.t (id, n, v) SELECT {fresh} + i, i, 'x' FROM generate_series(1, 100000000) s(i)",
    "RETURNING long texts": "UPDATE bag.t SET n = n + 1 WHERE id < 100 RETURNING %s" % ", ".join(["REPEAT(v, 1000000)"] * 20),
    # Trees that are larger or deeper than their text.
    "subscripts in parentheses": "DELETE FROM bag.t WHERE " + "(" * 500 + "v" + (")" + "[1]" * 64) * 500 + " = 1",
    "wide rows in order": "SELECT COUNT(*) FROM bag.t a, bag.t b WHERE (%s) < (%s)" % ((",".join(["1"] * 24000),) * 2),
    "rows in lists of rows": "SELECT " + "((" * 4 + "true" + (",1) IN (%s))" % ",".join(["(true,1)"] * 60)) * 4,
    "rows in lists of values": "SELECT " + "((" * 30 + "true" + ",1) IN (1,2))" * 30,
    "a long key in many objects": "SELECT ('[' || repeat('{%s},', 8000) || '0]')::json @> ('[{\"' || repeat('k', 1000000) || '\":1}]')::json"
                                  % ",".join('"%s":0' % name for name in "abcdefghijklmnopqrst"),
    "no digit in either case": "SELECT " + ",".join(["'a' ~* '%s'" % ("\\D" * 400)] * 3),
    "wide ranges in either case": "SELECT " + ",".join(["'a' ~* '%s'" % ("[ -\U0010ffff]" * 3)] * 60),
    "a long window, often used": "SELECT %s FROM bag.t WINDOW w AS (ORDER BY %s)" % (",".join(["rank() OVER w"] * 1500), ",".join(["id"] * 5000)),
    "a long output, often named": "SELECT a.v || '%s' AS o FROM bag.t a JOIN bag.t b USING (id) ORDER BY %s" % ("x" * 400000, ",".join(["o || 'x'"] * 2000)),
    # Many statements in one.
    "a batch of searches": "; ".join(["SELECT " + SEARCH_OF_ROW.replace("v", "'a'")] * 200),
}

# Within all bounds of size, and planned without end.
ENDLESS_PLANS = {
    "many aggregates in a cube": "SELECT %s FROM (SELECT %s FROM bag.t) x GROUP BY CUBE(%s)" % (
        listed("count(DISTINCT c0 + #)", 300), listed("n + # c#", 12), listed("c#", 12)),
    "BETWEEN in BETWEEN": "SELECT DISTINCT %s FROM bag.t" % wrapped("({} BETWEEN true AND false)", 30, "(n > 1)"),
    "a filter that doubles on its way down": "SELECT * FROM (%s) y WHERE n" % wrapped("SELECT (n = n) n FROM ({}) x#", 30, "SELECT n > id n FROM bag.t"),
    "groupings in groupings": wrapped("SELECT max(n) n FROM ({}) x#", 40, "SELECT n FROM bag.t"),
    "wide outer joins": "SELECT * FROM (SELECT {0} FROM bag.t) t ".format(listed("n c#", 200)) + listed(
        "FULL JOIN (SELECT %s FROM bag.t) t# USING (%s)" % (listed("n c#", 200), listed("c#", 200)), 40, " "),
}

# A live filter that looks at each row of its subscriber for long.
LIVE_FILTER = "SELECT id FROM bag.t WHERE STRPOS(REPEAT(v, 1000000), REPEAT(v, 500000) || 'b') = 0"
