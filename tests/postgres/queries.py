"""SELECT statements of all forms over the tables of tables.py, made from choices."""
from expressions import Expressions
from shapes import LITERALS, ORDERED, TYPES
from tables import COLUMNS, KEYED

COMPARISONS = ["=", "<", "<>", ">=", ">", "<="]
NUMBERS = "inrmhf"
# Kind of argument, call. PostgreSQL has no min and max of the kinds that are missing there.
AGGREGATES = (
    [("", "count(*)")]
    + [(k, "count(@)") for k in ORDERED + "j"]
    + [(k, "count(DISTINCT @)") for k in ORDERED]
    + [(k, f + "(@)") for k in "hinrfmtsdc" for f in ("min", "max")]
    + [(k, f + "(@)") for k in NUMBERS for f in ("sum", "avg", "stddev", "stddev_pop", "stddev_samp", "variance", "var_pop",
                                                 "var_samp")]
    + [(k, f + "(DISTINCT @)") for k in "inm" for f in ("sum", "avg")]
    + [("b", f + "(@)") for f in ("bool_and", "bool_or", "every")]
    + [(k, f + "(@)") for k in "hin" for f in ("bit_and", "bit_or", "bit_xor")]
    + [("t", "string_agg(@, ',' ORDER BY #id)"), ("t", "string_agg(@, '' ORDER BY #t DESC, #id)"),
       ("i", "array_agg(@ ORDER BY #id DESC)"), ("t", "array_agg(@ ORDER BY #id)"), ("t", "json_agg(@ ORDER BY #id)"),
       ("i", "json_agg(@ ORDER BY #id)"), ("i", "jsonb_agg(@ ORDER BY #id)"), ("i", "json_object_agg(#id, @ ORDER BY #id)"),
       ("i", "jsonb_object_agg(#id, @)")]
    + [("", f + "(#r, #i)") for f in ("corr", "covar_pop", "covar_samp", "regr_avgx", "regr_avgy", "regr_count",
                                      "regr_intercept", "regr_r2", "regr_slope", "regr_sxx", "regr_sxy", "regr_syy")]
    + [(k, "percentile_cont(0.3) WITHIN GROUP (ORDER BY @)") for k in "ir"]
    + [(k, "percentile_disc(0.6) WITHIN GROUP (ORDER BY @)") for k in "irtmsd"]
    + [(k, "mode() WITHIN GROUP (ORDER BY @)") for k in "itm"]
)
WINDOWS = (
    [("", f + "()") for f in ("row_number", "rank", "dense_rank", "percent_rank", "cume_dist")]
    + [("", "ntile(3)"), ("", "ntile(40)")]
    + [(k, call) for k in ORDERED for call in ("lag(@)", "lead(@)", "lag(@, 2)", "lead(@, 2, @)", "first_value(@)",
                                               "last_value(@)", "nth_value(@, 2)")]
    + [(k, f + "(@)") for k in "inmr" for f in ("sum", "avg", "min", "max", "count")]
)
FRAMES = ["", "", "", "ROWS BETWEEN 2 PRECEDING AND CURRENT ROW", "ROWS BETWEEN 1 PRECEDING AND 1 FOLLOWING",
          "ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING", "RANGE BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING",
          "GROUPS BETWEEN 1 PRECEDING AND CURRENT ROW", "ROWS BETWEEN 3 PRECEDING AND 1 PRECEDING",
          "ROWS UNBOUNDED PRECEDING EXCLUDE CURRENT ROW", "ROWS BETWEEN 1 FOLLOWING AND 2 FOLLOWING"]

# Where the answer is short whatever the table.
SIZES = ["wide"] * 7 + ["many"]
TABLE_FUNCTIONS = ["generate_series(1, 5)", "generate_series(-3, 9, 4)", "generate_series(5, 1, -2)", "generate_series(3, 1)",
                   "unnest(ARRAY[3, 1, NULL, 2])", "string_to_table('1,a,3', ',')", "regexp_split_to_table('a1b', '\\d')",
                   "regexp_matches('a1b', '([a-z])(\\d)?', 'g')"
                   ] * 5 + ["json_object_keys('{\"a\": 1, \"b\": 2}'::json)"]


def name_of(kind, call):
    return call.replace("@", TYPES.get(kind, "")).replace("#", "")


class Query:
    """`plain`: the row engine can answer it, so that both engines are to be asked. `ordered`: rows have a place."""

    def __init__(self, text, ordered=False, plain=False):
        self.text = text
        self.ordered = ordered
        self.plain = plain

    def __str__(self):
        return self.text


class Queries:
    def __init__(self, choices):
        self.choices = choices
        self.forms = [self.simple, self.keyed, self.aggregated, self.grouped, self.joined, self.with_subquery, self.windowed,
                      self.combined, self.with_cte, self.distinct, self.derived, self.recursive, self.lateral,
                      self.table_function]

    def make(self):
        return self.choices.pick(self.forms)()

    # Parts

    def over(self, *names):
        return Expressions(self.choices, names or ("",), safe=True)

    def shown(self, names, depth=1):
        return self.over(*names).make(self.choices.pick(ORDERED + "j"), depth)

    def items(self, names, most=3):
        return self.choices.some(1, most, lambda: self.shown(names))

    def condition(self, names):
        parts = self.choices.some(1, 2, lambda: self.over(*names).make("b", 2))
        return (" AND " if self.choices.below(3) < 2 else " OR ").join(parts)

    def where(self, names, percent=60):
        return " WHERE " + self.condition(names) if self.choices.chance(percent) else ""

    def direction(self):
        return self.choices.pick(["", "", " DESC", " ASC"]) + self.choices.pick(["", "", " NULLS FIRST", " NULLS LAST"])

    def order(self, names, last):
        keys = self.choices.some(0, 2, lambda: self.over(*names).make(self.choices.pick("tinrmsdcbf"), 1))
        # A constant would be the number of a column, or none at all.
        keys = ["coalesce(%s)" % key if key[0] in "'-0123456789N" else key for key in keys]
        return " ORDER BY " + ", ".join([key + self.direction() for key in keys] + [last])

    def limit(self):
        text = " LIMIT %d" % self.choices.below(12) if self.choices.chance(50) else ""
        return text + (" OFFSET %d" % self.choices.below(8) if self.choices.chance(25) else "")

    def aggregate(self, names):
        kind, call = self.choices.pick(AGGREGATES)
        self.choices.used.append(name_of(kind, call))
        name = names[0] + "." if names[0] else ""
        # The same expression wherever the call names one.
        text = call.replace("#", name).replace("@", self.over(*names).make(kind, 1) if kind else "")
        if self.choices.chance(15):
            text += " FILTER (WHERE %s)" % self.over(*names).make("b", 1)
        return text

    def equality(self, a, b):
        column = self.choices.pick(["id", "i", "n", "t", "m", "d", "b", "h", "s", "r", "u", "c"])
        return "%s.%s = %s.%s" % (a, column, b, column)

    def link(self, a, b):
        """A condition between two tables."""
        which = self.choices.below(5)
        if which < 2:
            return self.equality(a, b)
        if which == 2:
            column = self.choices.pick("inrmtsd")
            return "%s.%s %s %s.%s" % (a, column, self.choices.pick(COMPARISONS), b, column)
        if which == 3:
            return self.equality(a, b) + " AND " + self.over(a, b).make("b", 1)
        return self.over(a, b).make("b", 2)

    # Forms

    def simple(self):
        text = "SELECT id, %s FROM wide%s" % (", ".join(self.items([""])), self.where([""], 75))
        if self.choices.chance(60):
            limit = self.limit()
            if " LIMIT" in limit and self.choices.chance(20):
                # Past the first steps of a scan.
                text = text.replace(" FROM wide", " FROM many")
                limit += self.choices.pick(["", "0", "00"]) if " OFFSET" in limit else ""
            return Query(text + self.order([""], "id") + limit, ordered=True, plain=True)
        return Query(text, plain=True)

    def key_value(self, kind):
        """A constant that a key is compared with, not always of its type."""
        if kind in "hinrm" and self.choices.chance(40):
            return self.choices.pick(["2", "2.5", "-1.0", "'5'", "3000000000", "-9223372036854775808", "0.1::float8", "1.5::real",
                                      "NULL", "0"])
        values = [value for _, _, k, values in COLUMNS for value in values if k == kind]
        return self.choices.pick(values + LITERALS[kind])

    def key_condition(self, kind):
        form = self.choices.pick(["k = @", "k IN (@, @)", "k BETWEEN @ AND @", "k >= @ AND k < @", "k > @", "@ >= k", "k <> @",
                                  "k NOT IN (@, @)", "k = @ OR k = @", "k IN (@, @, @) AND k > @", "NOT k <= @",
                                  "k IS DISTINCT FROM @", "k = @ AND k = @", "k IS NOT NULL AND k < @", "k = @ AND v > 2"])
        if kind == "t" and self.choices.chance(25):
            form = self.choices.pick(["k LIKE 'a%'", "k LIKE 'a\\%%'", "k LIKE 'a_c'", "k LIKE 'abc'", "k ~ '^a'", "k ILIKE 'a%'",
                                      "starts_with(k, 'a')", "k LIKE 'é%'", "k NOT LIKE 'a%'", "k LIKE 'a%' AND k > 'ab'"])
        while "@" in form:
            form = form.replace("@", self.key_value(kind), 1)
        if "IN (" in form and "::real" in form:
            self.choices.used.append("IN (REAL, DECIMAL)")
        return form

    def keyed(self):
        """Key look-ups and ranges."""
        kind = self.choices.pick(KEYED)
        text = "SELECT k, v FROM key_%s WHERE %s" % (kind, self.key_condition(kind))
        if self.choices.chance(60):
            return Query(text + " ORDER BY k" + self.direction() + self.limit(), ordered=True, plain=True)
        return Query(text, plain=True)

    def aggregated(self):
        calls = self.choices.some(1, 3, lambda: self.aggregate([""]))
        return Query("SELECT %s FROM %s%s" % (", ".join(calls), self.choices.pick(["wide", "wide", "wide", "nobody", "many"]),
                                              self.where([""])), plain=True)

    def grouped(self):
        keys = self.choices.some(1, 2, lambda: self.over("a").make(self.choices.pick("bitnmdhrsc"), 1))
        keys = [key if "a." in key else "a.b" for key in keys]
        calls = self.choices.some(1, 3, lambda: self.aggregate(["a"]))
        having = ""
        if self.choices.chance(35):
            having = " HAVING count(%s) %s %d" % (self.shown(["a"]), self.choices.pick(COMPARISONS), self.choices.below(5))
        form = self.choices.pick(["%s", "%s", "%s", "ROLLUP (%s)", "CUBE (%s)", "GROUPING SETS ((%s), ())"])
        return Query("SELECT %s FROM %s a%s GROUP BY %s%s" % (", ".join(keys + calls), self.choices.pick(SIZES),
                                                              self.where(["a"], 40), form % ", ".join(keys), having))

    def joined(self):
        kind = self.choices.pick(["JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "CROSS JOIN", ","])
        table = self.choices.pick(["other", "other", "other", "nobody", "wide"])
        names = ["a", "b"]
        items = ", ".join(["a.id", "b.id"] + self.items(names))
        if kind == "FULL JOIN":
            on = " ON " + self.equality("a", "b")
        elif kind.endswith(" JOIN") and kind != "CROSS JOIN" or kind == "JOIN":
            on = " ON " + self.link("a", "b")
        else:
            on = ""
        text = "SELECT %s FROM other a %s %s b%s" % (items, kind, table, on)
        if self.choices.chance(25):
            column = self.choices.pick(["id", "i", "t"])
            text = "SELECT %s FROM other a %s %s b USING (%s)" % (items, "LEFT JOIN" if kind in ("CROSS JOIN", ",") else kind,
                                                                  table, column)
        if self.choices.chance(20):
            names.append("c")
            text += " LEFT JOIN other c ON " + self.link("c", "b")
            text = text.replace("SELECT ", "SELECT c.id, ", 1)
        return Query(text + self.where(names, 40))

    def subquery(self, outer):
        """A boolean expression that asks another table about a row of this one."""
        link = " AND ".join(self.choices.some(1, 3, lambda: self.link("q", outer)))
        table = self.choices.pick(["other", "other", "nobody", "wide"])
        which = self.choices.below(8)
        if which < 2:
            return "%sEXISTS (SELECT 1 FROM %s q WHERE %s)" % (["", "NOT "][which], table, link)
        kind = self.choices.pick("itnmdhbsr")
        where = " WHERE " + link if self.choices.chance(50) else self.where(["q"])
        mine, theirs = self.over(outer).make(kind, 1), self.over("q").make(kind, 1)
        if which < 4:
            return "%s %sIN (SELECT %s FROM %s q%s)" % (mine, ["", "NOT "][which - 2], theirs, table, where)
        if which < 6:
            return "%s %s %s (SELECT %s FROM %s q%s)" % (mine, self.choices.pick(COMPARISONS), ["ANY", "ALL"][which - 4],
                                                         theirs, table, where)
        if which == 6:
            return "%s %s (SELECT %s FROM %s q%s ORDER BY q.id LIMIT 1)" % (mine, self.choices.pick(COMPARISONS), theirs,
                                                                             table, where)
        return "(SELECT count(%s) FROM %s q%s) %s %d" % (theirs, table, where, self.choices.pick(COMPARISONS),
                                                         self.choices.below(4))

    def with_subquery(self):
        condition = self.subquery("a")
        if self.choices.chance(30):
            condition = self.choices.pick(["%s AND %s", "%s OR %s", "NOT (%s) OR %s"]) % (condition, self.subquery("a"))
        items = ["a.id"]
        if self.choices.chance(40):
            items.append("(SELECT %s FROM other q WHERE %s)" % (self.aggregate(["q"]), self.link("q", "a")))
        if self.choices.chance(20):
            return Query("SELECT a.id, %s FROM wide a" % condition)
        return Query("SELECT %s FROM wide a WHERE %s" % (", ".join(items), condition))

    def window(self):
        partition = "PARTITION BY " + self.over("a").make(self.choices.pick("bithd"), 0) if self.choices.chance(50) else ""
        order = self.order(["a"], "a.id")
        kind, call = self.choices.pick(WINDOWS)
        self.choices.used.append(name_of(kind, call))
        while "@" in call:
            call = call.replace("@", self.over("a").make(kind, 1), 1)
        return "%s OVER (%s%s %s)" % (call, partition, order, self.choices.pick(FRAMES))

    def windowed(self):
        calls = self.choices.some(1, 2, self.window)
        return Query("SELECT a.id, %s FROM wide a%s" % (", ".join(calls), self.where(["a"], 30)))

    def combined(self):
        kinds = self.choices.some(1, 2, lambda: self.choices.pick("itnmdbsr"))

        def branch():
            return "SELECT %s FROM %s%s" % (", ".join("coalesce(%s)" % self.over().make(k, 1) for k in kinds),
                                            self.choices.pick(["wide", "other", "nobody"]), self.where([""]))
        text = branch()
        for _ in range(1 + self.choices.below(2)):
            text += " %s %s" % (self.choices.pick(["UNION", "UNION ALL", "INTERSECT", "EXCEPT", "INTERSECT ALL", "EXCEPT ALL"]),
                                branch())
        if self.choices.chance(40):
            text += " ORDER BY " + ", ".join("%d%s" % (at + 1, self.direction()) for at in range(len(kinds))) + self.limit()
        return Query(text)

    def with_cte(self):
        kinds = self.choices.some(1, 3, lambda: self.choices.pick("itnmdbsrjc"))
        columns = ", ".join("%s AS c%d" % (self.over().make(k, 1), at) for at, k in enumerate(kinds))
        text = "WITH x AS %s(SELECT id, %s FROM wide%s%s)" % (
            self.choices.pick(["", "", "MATERIALIZED "]), columns, self.where([""]),
            " ORDER BY id LIMIT %d" % self.choices.below(20) if self.choices.chance(30) else "")
        names = ["x.id"] + ["x.c%d" % at for at in range(len(kinds))]
        which = self.choices.below(3)
        if which == 0:
            return Query("%s SELECT %s FROM x" % (text, ", ".join(names)))
        if which == 1:
            return Query("%s SELECT %s, b.id FROM x LEFT JOIN other b ON x.id = b.id AND %s" % (
                text, ", ".join(names), self.over("b").make("b", 1)))
        return Query("%s SELECT %s, y.id FROM x JOIN x y ON x.id = y.id + 1" % (text, ", ".join(names)))

    def distinct(self):
        if self.choices.chance(30):
            key = self.over("a").make(self.choices.pick("bithd"), 0)
            key = "coalesce(%s)" % key
            return Query("SELECT DISTINCT ON (%s) %s, a.id, %s FROM wide a%s ORDER BY %s%s, a.id" % (
                key, key, self.shown(["a"]), self.where(["a"]), key, self.direction()))
        items = [self.over("a").make(self.choices.pick(ORDERED), 1) for _ in range(1 + self.choices.below(3))]
        return Query("SELECT DISTINCT %s FROM %s a%s" % (", ".join(items), self.choices.pick(SIZES), self.where(["a"])))

    def derived(self):
        kinds = self.choices.some(1, 2, lambda: self.choices.pick("itnmdbsr"))
        columns = ", ".join("%s AS c%d" % (self.over().make(k, 1), at) for at, k in enumerate(kinds))
        inner = "SELECT id, %s FROM wide%s ORDER BY id%s" % (columns, self.where([""], 30), self.limit())
        calls = ["count(*)", "count(v.c0)", "count(DISTINCT v.c0)", "min(v.id)"]
        if self.choices.chance(50):
            return Query("SELECT v.c0, count(*) FROM (%s) v GROUP BY v.c0" % inner)
        return Query("SELECT %s FROM (%s) v WHERE v.c0 IS %sNULL" % (self.choices.pick(calls), inner,
                                                                   self.choices.pick(["", "NOT "])))

    def recursive(self):
        return Query("WITH RECURSIVE x(n, v) AS (SELECT a.id, %s FROM other a UNION%s SELECT x.n + 1, x.v FROM x WHERE x.n < %d) "
                     "SELECT x.n, x.v, count(*) FROM x GROUP BY x.n, x.v" % (
                         "coalesce(%s)" % self.over("a").make(self.choices.pick("itnmd"), 0),
                         self.choices.pick(["", " ALL"]), self.choices.below(10)))

    def lateral(self):
        inner = "SELECT %s AS v, q.id FROM other q WHERE %s ORDER BY q.id LIMIT %d" % (
            self.over("a", "q").make(self.choices.pick("itnmd"), 1), self.link("q", "a"), 1 + self.choices.below(3))
        return Query("SELECT a.id, l.v, l.id FROM other a %s" % self.choices.pick([
            "CROSS JOIN LATERAL (%s) l", "LEFT JOIN LATERAL (%s) l ON true"]) % inner)

    def table_function(self):
        call = self.choices.pick(TABLE_FUNCTIONS)
        self.choices.used.append(call.partition("(")[0])
        column = "t" if "'" in call else self.choices.pick(["id", "i", "n", "h"])
        return Query("SELECT g.n, a.id, %s FROM %s AS g(n) LEFT JOIN other a ON a.%s = g.n" % (
            self.shown(["a"]), call, column))
