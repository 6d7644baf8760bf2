#!/usr/bin/env python3
"""Full-text search, with PostgreSQL as the judge: documents and queries of awkward texts, and searches of a table that changes.

  full_text.py [--seconds 20] [--seed N] [--rounds N] [--round K]     Last line: N passed, N failed (a case is one statement).

Each round has a table with an index, which is made before its rows or after them. The table is a user's own, or shared under a policy.
Its rows change, also within transactions, and go to Parquet files. Ranks are compared by the order of the rows.
"""
import math
import re
import sys

from rounds import Round, Wrong, main, text
from test_jobs import ended

WORDS = "cat cats catalog category dog dogs running ran runs fat rat the a of and water waters quickly Tree".split()
PIECES = WORDS + """Häuser schönen книги читали l'été don't 日本語 well-known up-to-date covid-19 x-2b foo-bar-7 a_b abc123 42 -7 +3 3.14 -2.5e3 1e5 1.2.3 1. 007
    ann@example.org a.b@c-d.io a@b www.example.com example.com:8080/a?b=1 https://example.org/x/y.html e.g. U.S.A. /usr/bin ~/notes ../up and/or 1/2
    file.txt v1.2 <b> </b> <br/> &amp; &#39; a<b 10% (it) "so" -- ... C++ 2024-02-29 12:30 end. one,two""".split() + ['<a href="x y">', "<!-- no -->", "<script> f </script>"]
LANGUAGES = ["english", "english", "english", "simple", "german", "french", "russian", "spanish"]
DOCUMENTS = ["to_tsvector('english', body)", "to_tsvector('simple', coalesce(title, '') || ' ' || coalesce(body, ''))",
             "(setweight(to_tsvector('english', coalesce(title, '')), 'A') || to_tsvector('english'::regconfig, body))"]
RANKS = ["ts_rank({v}, Q)", "ts_rank({v}, Q)", "ts_rank_cd({v}, Q)", "ts_rank({v}, Q, {m})", "ts_rank_cd({v}, Q, {m})",
         "ts_rank('{0.3, 0.2, 0.4, 0.5}', {v}, Q)"]
SEARCHES = ["SELECT id FROM {t} WHERE {v} @@ Q ORDER BY R DESC, id LIMIT {l}", "SELECT id FROM {t} WHERE {v} @@ Q AND n > 2 ORDER BY R DESC, id LIMIT {l} OFFSET 2",
            "SELECT id FROM {t} WHERE Q @@ {v} ORDER BY R DESC, n, id DESC LIMIT {l}", "SELECT id FROM {t} WHERE {v} @@ Q ORDER BY id",
            "SELECT id FROM {t} WHERE {v} @@ Q ORDER BY id DESC LIMIT {l}", "SELECT count(*) FROM {t} WHERE {v} @@ Q",
            "SELECT id FROM {t} WHERE {v} @@ Q AND n > 2 ORDER BY id LIMIT {l} OFFSET 2",
            "SELECT id FROM {t}, Q AS asked WHERE {v} @@ asked ORDER BY ts_rank({v}, asked) DESC, id LIMIT {l}",
            "SELECT n, count(*) FROM {t} WHERE {v} @@ Q GROUP BY n ORDER BY n",
            "WITH best AS (SELECT id, R AS r FROM {t} WHERE {v} @@ Q ORDER BY r DESC, id LIMIT {l}) SELECT id, rank() OVER (ORDER BY r DESC) FROM best ORDER BY id"]
FUSION = """WITH by_words AS (SELECT id, R AS r FROM {t} WHERE {v} @@ Q ORDER BY r DESC, id LIMIT 10),
    by_meaning AS (SELECT id, DISTANCE AS d FROM {t}_v ORDER BY d LIMIT 10),
    places AS (SELECT id, row_number() OVER (ORDER BY r DESC, id) AS place FROM by_words UNION ALL SELECT id, row_number() OVER (ORDER BY d) FROM by_meaning)
    SELECT id FROM places GROUP BY id ORDER BY sum(1e0 / (60 + place)) DESC, id LIMIT 8"""
CHANGES = ["INSERT INTO {t} (id, title, body, n) VALUES ({k}, {d}, {d}, {n}) ON CONFLICT (id) DO UPDATE SET body = EXCLUDED.body",
           "INSERT INTO {t} (id, title, body, n) VALUES ({k}, {d}, {d}, {n}) ON CONFLICT DO NOTHING", "UPDATE {t} SET body = {d} WHERE id = {k}",
           "UPDATE {t} SET body = body || ' {w}' WHERE id % 7 = {n}", "UPDATE {t} SET n = {n} WHERE id = {k}", "DELETE FROM {t} WHERE id = {k}",
           "UPDATE {t} SET title = {d} WHERE {v} @@ to_tsquery('simple', 'rat <-> dog')", "DELETE FROM {t} WHERE n = {n} AND {v} @@ 'fat & water & tree'"]
ROWS = 60


def quoted(words):
    return "'%s'" % words.replace("'", "''")


class FullText(Round):
    rule = "CREATE|FLUSH"

    def __init__(self, number, postgres, root, clients):
        super().__init__(number, postgres, root, clients)
        self.document = self.chance.choice(DOCUMENTS)
        self.shared = self.chance.random() < 0.5
        self.writer, self.session = ("root", root) if self.shared else ("ann", clients["ann"])
        # Postings of integer keys lie in blocks: in one or two, or in many. Rows with other keys get numbers.
        self.step = self.chance.choice([1, 1, 1601, 16384])
        # Some texts repeat their words so often that the postings lie apart from their blocks.
        self.repeats = self.chance.choice([[1], [1, 1, 1, 14, 30]])
        key = self.chance.choice(["INT", "DECIMAL(9, 0)"])
        self.as_root("CREATE TABLE {t} (id %s PRIMARY KEY, title TEXT, body TEXT, n INT)" % key,
                     " WITH (TYPE = '%s')" % ("SHARED" if self.shared else "USER"))
        self.pg.execute(self.fill("GRANT ALL ON {t} TO PUBLIC"))
        if self.shared:
            self.pg.execute(self.fill("ALTER TABLE {t} ENABLE ROW LEVEL SECURITY"))
            self.as_root("CREATE POLICY some_rows ON {t} FOR SELECT USING (n <> 3 AND id % 5 <> 0)")

    def key(self, row):
        return (row - ROWS // 3) * self.step

    def some(self, pieces, most):
        return " ".join(self.chance.choices(pieces, k=self.chance.randint(1, most)))

    def operators(self, depth):
        if depth == 0 or self.chance.random() < 0.2:
            # PostgreSQL ranks by one of a word's forms, and does not say which: the prefixes are no words.
            return self.chance.choice(WORDS + ["ca:*", "ru:*", "w:*A", "dog:A", "cat:BD", "'fat rats'"])
        form = self.chance.choice(["%s & %s", "%s & %s", "(%s | %s)", "%s <-> %s", "(%s) <2> (%s)", "%s & !%s", "!(%s | %s)"])
        return form % (self.operators(depth - 1), self.operators(depth - 1))

    def query(self, language="english", pieces=WORDS):
        function, written = self.chance.choice([("to", self.operators(2))] * 3 + [
            ("plainto", self.some(pieces, 2)), ("phraseto", self.some(pieces, 3)),
            ("websearch_to", self.some(WORDS + ["or", "OR", "-dog", "- rat", '"fat cats"', '"the rat of a dog"', "well-known"], 4))])
        return "%s_tsquery('%s', %s)" % (function, language, quoted(written))

    def parts(self, user):
        return {"t": lambda: self.ns + ".t", "v": lambda: self.document, "k": lambda: str(self.key(self.chance.randrange(ROWS + 10))),
                "n": lambda: str(self.chance.randrange(7)), "l": lambda: self.chance.choice(["1", "3", "10"]), "w": lambda: self.chance.choice(WORDS),
                "m": lambda: self.chance.choice(["1", "2", "4", "8", "16", "32", "5"]),
                "d": lambda: quoted(" ".join([self.some(WORDS, 12)] * self.chance.choice(self.repeats))) if self.chance.random() < 0.95 else "NULL"}

    def search(self, form=None):
        form = (form or self.chance.choice(SEARCHES)).replace(" R ", " %s " % self.chance.choice(RANKS))
        query = self.query()
        return re.sub(r"\bQ\b", lambda _: query, self.fill(form))

    def play(self, server):
        for _ in range(6):
            language = self.chance.choice(LANGUAGES)
            self.both("root", "SELECT to_tsvector('%s', %s)" % (language, quoted(self.some(PIECES, 8))))
            self.both("root", "SELECT " + self.query(language, PIECES))
        steps = [lambda: self.as_root("CREATE INDEX words ON {t} USING GIN ({v})"), self.load, self.flush]
        self.chance.shuffle(steps)
        for step in steps:
            step()
        plan = self.root.rows("EXPLAIN " + self.search(SEARCHES[0]))[0][1]
        if "full-text index words" not in plan or "Best rows first" not in plan:
            raise Wrong("the index is not used: " + plan)
        for _ in range(12):
            self.change(self.fill(self.chance.choice(CHANGES)))
            self.both(self.chance.choice(["ann", self.writer]), self.search())
        # Of many words, and of many entries for each: the search reads them a few at a time.
        self.both(self.writer, self.fill("SELECT id FROM {t} WHERE {v} @@ '(cat | dog | rat) & (fat | water | ru:*)' ORDER BY id"))
        self.transaction()
        self.fusion()
        for word in ("cat", "dog", "fat", "rat", "water", "tree"):
            self.both(self.writer, self.fill("SELECT id FROM {t} WHERE {v} @@ '%s' ORDER BY ts_rank({v}, '%s', 2) DESC, id LIMIT 8" % (word, word)))

    def change(self, statement):
        """The numbers of rows are not compared: KalamDB does not count those that stay as they are."""
        self.log.append("%s: %s" % (self.writer, statement))
        self.pg.execute(statement)
        self.session.sql(statement)

    def load(self):
        def insert():
            rows = self.chance.sample(range(ROWS), ROWS)  # so their numbers have another order than their keys
            return self.fill("INSERT INTO {t} (id, title, body, n) VALUES " + ", ".join("(%d, {d}, {d}, {n})" % self.key(i) for i in rows))
        self.change(insert())
        if not self.shared:
            self.clients["ben"].sql(insert())

    def flush(self):
        if self.chance.random() < 0.7:
            self.log.append("root: FLUSH")
            for job in re.findall(r"FL-\w+", self.root.sql("STORAGE FLUSH ALL IN " + self.ns)[0]["message"]):
                ended(self.root, job)

    def fusion(self):
        """The judge has no vectors: they lie on a circle, where the angle orders them as their cosine distance does."""
        self.root.sql(self.fill("CREATE TABLE {t}_v (id INT PRIMARY KEY, e EMBEDDING(2)) WITH (TYPE = 'SHARED'); ALTER TABLE {t}_v CREATE VECTOR INDEX e"))
        angles = {self.key(row): step / 25 for row, step in enumerate(self.chance.sample(range(ROWS), ROWS))}
        self.root.sql(self.fill("INSERT INTO {t}_v VALUES ") + ", ".join("(%d, '[%f, %f]')" % (key, math.cos(a), math.sin(a)) for key, a in angles.items()))
        self.root.sql(self.fill("ALTER TABLE {t}_v SET ACCESS LEVEL PUBLIC"))
        self.pg.execute(self.fill("CREATE TABLE {t}_v (id INT, angle FLOAT8); INSERT INTO {t}_v VALUES ") + ", ".join("(%d, %f)" % row for row in angles.items()))
        search = self.search(FUSION)
        self.log.append("%s: %s" % (self.writer, search))
        self.statements += 1
        self.pg.execute(search.replace("DISTANCE", "angle"))
        want = [int(id) for id, in self.pg.fetchall()]
        got = [int(id) for id, in self.session.rows(search.replace("DISTANCE", "cosine_distance(e, '[1, 0]')"))]
        if got != want:
            raise Wrong("%s instead of %s" % (got, want))

    def transaction(self):
        """A search sees what its transaction has written."""
        changes = [self.fill(self.chance.choice(CHANGES)) for _ in range(6)]
        search, end = self.search(), self.chance.choice(["COMMIT", "COMMIT", "ROLLBACK"])
        statements = "; ".join(["BEGIN", *changes, search])
        self.log.append("%s: %s; %s" % (self.writer, statements, end))
        self.statements += 1
        self.pg.execute(statements)
        want = self.pg.fetchall()
        self.pg.execute(end)
        results = self.session.sql(statements + "; " + end)
        got = [tuple(map(text, row)) for result in results if "rows" in result for row in result["rows"]]
        if got != want:
            raise Wrong("%s instead of %s" % (got, want))


if __name__ == "__main__":
    sys.exit(main(__doc__, FullText))
