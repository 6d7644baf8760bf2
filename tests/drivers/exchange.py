"""The statements that every driver runs, and how its program gets them and answers.

A line of input is a statement and its parameters, separated by tabs: `i7` is a number, `tabc` a text. A line of output is `!` and an
error, or the rows, with values written as PostgreSQL does; a statement without rows has its count as one. In the end the program copies
the table `things` to `twin`, through the types of its language.
"""
import datetime
import json

ROW, CELL, NULL = "\x1e", "\x1f", "\\N"
COLUMNS = ("id INT PRIMARY KEY, name TEXT NOT NULL, big BIGINT, small SMALLINT, ok BOOLEAN, ratio DOUBLE PRECISION, part REAL, "
           "price NUMERIC(12, 3), day DATE, at TIMESTAMP, zoned TIMESTAMPTZ, code UUID, data BYTEA, doc JSON")
NAMES = [column.split()[0] for column in COLUMNS.replace(", 3", "").split(", ")]


def statements():
    for table in ("things", "twin"):
        yield "CREATE TABLE %s (%s)" % (table, COLUMNS), []
    yield "CREATE TABLE tags (thing INT REFERENCES things ON DELETE CASCADE, tag TEXT, n INT DEFAULT 1, PRIMARY KEY (thing, tag))", []
    yield "INSERT INTO things (id, name) VALUES (0, 'nothing')", []
    for i in range(1, 13):
        yield (f"INSERT INTO things VALUES ($1, $2, {(-37) ** i}, $3, {i % 3 == 0}, {i / 7}, {i / 4}, {i ** 5 - 99}.{i:03}, '{1960 + i * 5}-{i}-28', "
               f"'2024-{i}-01 12:34:56.{i:03}', '1999-12-31 23:00:00-{i:02}', '00000000-0000-4000-8000-{i:012}', '\\x00ff{i:02}', "
               f"'{{\"list\":[true,null],\"n\":{i}}}')"), [i, "it's ü😀 %d" % i, i % 4]
    for i in range(1, 7):
        for _ in range(2):
            yield "INSERT INTO tags (thing, tag) VALUES ($1, $2) ON CONFLICT (thing, tag) DO UPDATE SET n = tags.n + 1 RETURNING n", [i, "abc"[i % 3]]
    for name in NAMES[:-1]:
        yield f"SELECT id, {name} FROM things ORDER BY {name} DESC, id LIMIT $1 OFFSET $2", [5, 0]
        yield f"SELECT {name}, count(*) FROM things GROUP BY {name} ORDER BY 1", []
        yield f"SELECT id FROM things WHERE {name} >= (SELECT {name} FROM things WHERE id = $1) ORDER BY id", [6]
        yield f"SELECT id, lag({name}) OVER (ORDER BY id) FROM things ORDER BY id", []
        yield f"SELECT t.{name}, g.tag FROM things t LEFT JOIN tags g ON g.thing = t.id AND g.tag = $1 ORDER BY t.id", ["a"]
    for i in range(10):
        yield "SELECT %s FROM things WHERE id = $1" % ", ".join(NAMES), [i]
        yield "SELECT id, upper(substr(name, $1)), name || $2, doc ->> 'n' FROM things WHERE name LIKE $3 ORDER BY id", [i, "!", "%%%d" % i]
        yield "SELECT count(*), sum(price), avg(small), min(day), max(at) FROM things WHERE id BETWEEN $1 AND $2", [i, 7]
        yield "WITH few AS (SELECT id FROM things WHERE id IN ($1, $2)) SELECT id FROM few UNION SELECT thing FROM tags ORDER BY 1", [i, 12]
        yield "SELECT id, CASE WHEN ok THEN $1 ELSE name END, coalesce(small, $2), price * 2 FROM things WHERE id <= $3 ORDER BY id", ["yes", -1, i]
        yield "SELECT date_trunc('month', at), extract(year FROM day), at + INTERVAL '1 day' FROM things WHERE id = $1", [i]
        yield "UPDATE things SET small = small + $1 WHERE id > $2", [2, i]
        yield "UPDATE things SET name = $1 WHERE id = $2 RETURNING id, name, price", ["now %d" % i, i * 2]
        yield "DELETE FROM tags WHERE thing = $1", [i]
        yield "INSERT INTO tags (thing, tag) SELECT id, $1 FROM things WHERE id < $2", ["t%d" % i, i]
    yield "INSERT INTO things (id, name) VALUES ($1, 'wrong')", [1]
    yield "INSERT INTO tags (thing, tag) VALUES ($1, 'wrong')", [99]
    yield "SELECT wrong FROM things", []
    yield "SELECT id / $1 AS wrong FROM things", [0]
    yield "SELECT * FROM wrong", []
    yield "DELETE FROM things WHERE id = $1 RETURNING name", [3]
    yield "SELECT thing, tag, n FROM tags ORDER BY 1, 2", []


STATEMENTS = list(statements())


def script():
    return "".join("\t".join([sql] + ["%s%s" % ("i" if isinstance(v, int) else "t", v) for v in values]) + "\n" for sql, values in STATEMENTS)


def cell_of(value):
    if isinstance(value, datetime.datetime):
        value = value.replace(tzinfo=None)
    writers = {type(None): lambda v: NULL, bool: lambda v: "ft"[v], bytes: lambda v: "\\x" + v.hex(), dict: json.dumps}
    return writers.get(type(value), str)(value)


def line_of(rows):
    return ROW.join(CELL.join(map(cell_of, row)) for row in rows)
