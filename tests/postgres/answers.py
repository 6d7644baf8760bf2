"""What an engine answers, in one form for PostgreSQL and for KalamDB, and whether two answers are the same."""
import datetime
import decimal
import json
import math
import struct

# Kinds of values: bool, int, decimal, double, float (32 bits), text, json, timestamp, date, time, uuid, bytes, interval,
# list. Instants are microseconds since 1970, times microseconds since midnight, dates days.
POSTGRES_KINDS = {
    16: "bool", 20: "int", 21: "int", 23: "int", 26: "int", 700: "float", 701: "double", 1700: "decimal", 114: "json",
    3802: "json", 1114: "timestamp", 1184: "timestamp", 1082: "date", 1083: "time", 1266: "time", 2950: "uuid",
    17: "bytes", 1186: "interval",
}
POSTGRES_LISTS = {1000: "bool", 1005: "int", 1007: "int", 1016: "int", 1021: "float", 1022: "double", 1231: "decimal",
                  1009: "text", 1015: "text", 1115: "timestamp", 1182: "date"}
KALAMDB_KINDS = {
    "Boolean": "bool", "SmallInt": "int", "Int": "int", "BigInt": "int", "Float": "float", "Double": "double",
    "Json": "json", "Timestamp": "timestamp", "DateTime": "timestamp", "Date": "date", "Time": "time", "Uuid": "uuid",
    "Bytes": "bytes",
}
NUMBERS = ("int", "decimal", "double", "float")
# Kinds that may stand for each other: KalamDB shows lists, intervals and what is taken out of JSON as TEXT.
FAMILIES = {**dict.fromkeys(NUMBERS, "number"), **dict.fromkeys(("json", "list", "interval"), "text")}
EPOCH = datetime.datetime(1970, 1, 1)


class Answer:
    """Rows of values with a kind for each column, or an error: its code and text."""

    def __init__(self, kinds=(), rows=(), code=None, error=None):
        self.kinds = kinds
        self.rows = rows
        self.code = code
        self.error = error

    def __str__(self):
        if self.error is not None:
            return "error: " + self.error.strip().split("\n")[0]
        shown = " / ".join("|".join(show(value) for value in row) for row in self.rows[:12])
        return "%s%s" % (shown[:600], "" if len(self.rows) <= 12 else " ... (%d rows)" % len(self.rows))


def show(value):
    return "NULL" if value is None else repr(value) if isinstance(value, str) else str(value)


def microseconds(text):
    """Of `12:34:56.789`."""
    hours, minutes, seconds = text.split(":")
    return (int(hours) * 60 + int(minutes)) * 60_000_000 + int(decimal.Decimal(seconds) * 1_000_000)


def days(text):
    """Since 1970, of `2024-02-29`, also beyond what Python's dates hold."""
    year, month, day = (int(part) for part in text.split("-"))
    cycles = (year - 2000) // 400
    date = datetime.date(year - cycles * 400, month, day)
    return date.toordinal() - EPOCH.toordinal() + cycles * 146097


def instant(kind, text):
    """Of `2024-02-29 12:34:56.789`, perhaps with `+00`, perhaps with ` BC`."""
    if text in ("infinity", "-infinity"):
        return text
    date, _, time = text.removesuffix(" BC").partition(" ")
    if text.endswith(" BC"):
        # Year 1 BC is year 0, and 400 years have one calendar.
        year, rest = date.split("-", 1)
        since = days("%d-%s" % (1 - int(year) + 4800, rest)) - 12 * 146097
    else:
        since = days(date)
    return since if kind == "date" else since * 86_400_000_000 + microseconds(time.removesuffix("+00"))


def from_postgres(kind, text):
    """A value of a kind from PostgreSQL's text of it."""
    if text is None:
        return None
    if kind == "bool":
        return text == "t"
    if kind == "int":
        return int(text)
    if kind in ("double", "float"):
        return float(text)
    if kind == "decimal":
        return float(text) if text[-1] in "Ny" else decimal.Decimal(text)  # NaN, Infinity
    if kind in ("timestamp", "date"):
        return instant(kind, text)
    if kind == "time":
        return microseconds(text.split("+")[0])
    if kind == "bytes":
        return list(bytes.fromhex(text[2:]))
    if kind == "json":
        return as_json(text)
    return text


def list_from_postgres(kind, text):
    """Of `{1,NULL,"a b"}`."""
    if text is None:
        return None
    values, at, end = [], 1, len(text) - 1
    while at < end:
        if text[at] == '"':
            value, at = "", at + 1
            while text[at] != '"':
                at += text[at] == "\\"
                value += text[at]
                at += 1
            at += 1
        else:
            stop = text.find(",", at)
            stop = end if stop < 0 else stop
            value = text[at:stop]
            value, at = None if value == "NULL" else value, stop
        values.append(from_postgres(kind, value))
        at += 1
    return values


def as_json(text):
    """JSON is compared by what it says: numbers by value, members of objects without order."""
    try:
        return ("json", json.loads(text, parse_int=decimal.Decimal, parse_float=decimal.Decimal,
                                   object_pairs_hook=lambda members: dict(sorted(dict(members).items()))))
    except ValueError:
        return ("not json", text)


def from_kalamdb(kind, value):
    if value is None:
        return None
    if kind == "int":
        return int(value)
    if kind == "decimal":
        return decimal.Decimal(value)
    if kind == "json" and isinstance(value, str):
        return as_json(value)
    return value


def postgres_answer(cursor):
    if cursor.description is None:
        return Answer(("int",), [[cursor.rowcount]])
    kinds = ["list" if column.type_code in POSTGRES_LISTS else POSTGRES_KINDS.get(column.type_code, "text")
             for column in cursor.description]
    rows = []
    for row in cursor.fetchall():
        rows.append([list_from_postgres(POSTGRES_LISTS[column.type_code], text) if kind == "list"
                     else from_postgres(kind, text)
                     for column, kind, text in zip(cursor.description, kinds, row)])
    return Answer(kinds, rows)


def kalamdb_answer(result):
    if "schema" not in result:
        return Answer(("int",), [[result["row_count"]]])
    kinds = []
    for column in result["schema"]:
        name = column["data_type"]
        kinds.append("decimal" if isinstance(name, dict) and "Decimal" in name else
                     KALAMDB_KINDS.get(name, "text") if isinstance(name, str) else "list")
    return Answer(kinds, [[from_kalamdb(kind, value) for kind, value in zip(kinds, row)] for row in result["rows"]])


def to_float32(number):
    try:
        return struct.unpack("f", struct.pack("f", number))[0]
    except OverflowError:
        return number


def near(a, b, bits):
    """The same but for the last of so many bits."""
    return abs(a - b) <= 2.0 ** (4 - bits) * max(abs(a), abs(b)) + (1e-307 if bits > 50 else 1e-9)


def same_json(a, b):
    """What was computed may differ in the last bits of a double, which has 16 digits and more."""
    if isinstance(a, decimal.Decimal) and isinstance(b, decimal.Decimal):
        parts = a.as_tuple(), b.as_tuple()
        computed = any(part.exponent != 0 and len(part.digits) >= 16 for part in parts)
        return a == b or computed and near(float(a), float(b), 53)
    if isinstance(a, (list, tuple)) and isinstance(b, (list, tuple)):
        return len(a) == len(b) and all(map(same_json, a, b))
    if isinstance(a, dict) and isinstance(b, dict):
        return a.keys() == b.keys() and all(same_json(value, b[key]) for key, value in a.items())
    return a == b


def same(a_kind, a, b_kind, b, bits):
    if isinstance(a, float) and not math.isfinite(a):
        return b is None or str(a) == str(b)  # JSON has no such numbers
    if a is None or b is None:
        return a is b
    if FAMILIES.get(a_kind, a_kind) != FAMILIES.get(b_kind, b_kind):
        return False
    if a_kind in NUMBERS and b_kind in NUMBERS:
        if "float" in (a_kind, b_kind):
            return near(to_float32(float(a)), to_float32(float(b)), 24 if bits == 53 else 16)
        if "double" in (a_kind, b_kind):
            return near(float(a), float(b), bits)
        return a == b
    if isinstance(a, list) and isinstance(b, list):
        return len(a) == len(b) and all(
            x == y or isinstance(x, float) and isinstance(y, float) and near(x, y, 53) or str(x) == str(y)
            for x, y in zip(a, b))
    if a_kind == "json" and b_kind == "text" and isinstance(b, str):
        return same_json(a, as_json(b))
    if b_kind == "json" and a_kind == "text" and isinstance(a, str):
        return same_json(as_json(a), b)
    return same_json(a, b) if a_kind == "json" else a == b


def sort_key(row):
    """Numbers that are nearly the same have the same key. NaN and the infinities, which are NULL in JSON, only break ties."""
    endless = [str(value) if isinstance(value, float) and not math.isfinite(value) else "" for value in row]
    return [(0, 0.0, 0) if value is None or name else
            (1, float("%.10e" % value), round(value)) if isinstance(value, (int, float, decimal.Decimal)) else
            (2, 0.0, str(value)) for value, name in zip(row, endless)], endless


def differing_rows(want, got, bits=53):
    """Both answers with the rows alone that differ, where rows have a place."""
    if want.error is not None or got.error is not None or len(want.rows) != len(got.rows):
        return want, got
    pairs = [(a, b) for a, b in zip(want.rows, got.rows)
             if difference(Answer(want.kinds, [a]), Answer(got.kinds, [b]), bits=bits)]
    return Answer(want.kinds, [a for a, _ in pairs]), Answer(got.kinds, [b for _, b in pairs])


def difference(want, got, ordered=True, bits=53):
    """None, or in a few words how an answer differs from PostgreSQL's.

    `bits`: that computed doubles share; sums are rounded otherwise in another order.
    """
    if want.error is not None or got.error is not None:
        if want.error is not None and got.error is not None:
            return None
        return "only PostgreSQL fails" if want.error is not None else "PostgreSQL does not fail"
    if len(want.kinds) != len(got.kinds):
        return "number of columns"
    if len(want.rows) != len(got.rows):
        return "number of rows"
    pairs = zip(want.rows, got.rows)
    if not ordered:
        pairs = zip(sorted(want.rows, key=sort_key), sorted(got.rows, key=sort_key))
    for a, b in pairs:
        for a_kind, x, b_kind, y in zip(want.kinds, a, got.kinds, b):
            if not same(a_kind, x, b_kind, y, bits):
                kinds = FAMILIES.get(a_kind, a_kind) == FAMILIES.get(b_kind, b_kind)
                return ("%s instead of %s" if kinds else "%s ({}) instead of %s ({})".format(b_kind, a_kind)) % (
                    show(y)[:200], show(x)[:200])
    return None
