"""A table with a full-text index and a vector index. One writer knows every row, so it knows the answer to every search."""
import collections
import math

from work import Model, Work, seeded

TABLE = "soak.documents"
ROWS = 1300  # the server makes an index file of 1024 vectors or more, and its searches are exact up to 16 384
AT_ONCE = 10
DIMENSION = 8
WORDS = ("apple bird boat book bridge car cat cloud dog door farm field flower forest friend garden hill horse island king "
         "lake lamp letter market moon river road ship song star stone street tower train tree wall window wing word year").split()
MATCHES = "to_tsvector('english', body) @@ to_tsquery('english', $1)"
ALL_MATCHES = "SELECT id FROM %s WHERE %s" % (TABLE, MATCHES)
BEST_MATCHES = ALL_MATCHES + " ORDER BY ts_rank(to_tsvector('english', body), to_tsquery('english', $1)) DESC, id LIMIT 10"
NEAREST = "SELECT id FROM %s WHERE kind >= $2 ORDER BY L2_DISTANCE(meaning, $1) LIMIT 10" % TABLE


class Document(collections.namedtuple("Document", "kind body meaning")):
    """The numbers of `meaning` are small integers, so that no rounding changes the order of two distances."""

    @classmethod
    def drawn(cls, random):
        # Each word stands in the singular or the plural: a search finds both.
        body = "The " + "".join(random.choice(WORDS) + random.choice((" ", "s ")) for _ in range(5))
        return cls(random.randrange(6), body, tuple(random.randint(-50, 50) for _ in range(DIMENSION)))

    def times(self, word):
        return self.body.count(" %s" % word)  # no word begins with another


class Documents:
    def __init__(self, site):
        self.site, self.model = site, Model(TABLE)
        self.random = seeded(site.seed, "documents")
        root = site.root
        root.sql("CREATE TABLE %s (id INT PRIMARY KEY, kind INT, body TEXT, meaning EMBEDDING(%d)) WITH (TYPE = 'SHARED')" % (TABLE, DIMENSION))
        root.sql("CREATE INDEX documents_by_words ON %s USING GIN (to_tsvector('english', body))" % TABLE)
        root.sql("ALTER TABLE %s CREATE VECTOR INDEX meaning USING L2" % TABLE)
        self.put(root, range(ROWS))
        for query, parameters, step in ((ALL_MATCHES, ["cat"], "full-text index"), (BEST_MATCHES, ["cat"], "Best rows first"),
                                        (NEAREST, [str([0] * DIMENSION), 0], "Best rows first")):
            plan = str(root.rows("EXPLAIN " + query, parameters))
            assert step in plan, "%s uses no index: %s" % (query, plan)

    def workers(self):
        return [Librarian(self.site, self)]

    # ---- changes

    def put(self, client, ids):
        new = {id: Document.drawn(self.random) for id in ids}
        values = ", ".join("(%d, %d, '%s', '%s')" % (id, kind, body, list(meaning)) for id, (kind, body, meaning) in new.items())
        with self.model.change(new):
            client.sql("INSERT INTO %s (id, kind, body, meaning) VALUES %s ON CONFLICT (id) DO UPDATE "
                       "SET kind = EXCLUDED.kind, body = EXCLUDED.body, meaning = EXCLUDED.meaning" % (TABLE, values), retry=False)

    def change(self, client):
        """Some neighbours are written anew, get another kind, or are deleted."""
        first = AT_ONCE * self.random.randrange(ROWS // AT_ONCE)
        ids, choice = range(first, first + AT_ONCE), self.random.random()
        where = " WHERE id >= %d AND id < %d" % (ids.start, ids.stop)
        if choice < 0.8:
            self.put(client, ids)
        elif choice < 0.95:
            # The row gets a new version, and keeps its words and its vector.
            rows = self.model.rows
            with self.model.change({id: rows[id]._replace(kind=(rows[id].kind + 1) % 6) for id in ids if id in rows}):
                client.sql("UPDATE %s SET kind = (kind + 1) %% 6%s" % (TABLE, where), retry=False)
        else:
            with self.model.change(dict.fromkeys(ids)):
                client.sql("DELETE FROM " + TABLE + where, retry=False)

    # ---- checks

    def check_rows(self, client):
        self.model.check({id: Document(kind, body, tuple(meaning))
                          for id, kind, body, meaning in client.rows("SELECT id, kind, body, meaning FROM " + TABLE)})

    def check_words(self, client, word):
        """The best rows for one word, and all rows that have a second one too."""
        rows, other = self.model.rows, self.random.choice(WORDS)
        having = sorted(id for id, row in rows.items() if row.times(word))
        self.expect("the best for " + word, [id for id, in client.rows(BEST_MATCHES, [word])], sorted(having, key=lambda id: -rows[id].times(word))[:10])
        both = "%s & %s" % (word, other)
        self.expect(both, sorted(id for id, in client.rows(ALL_MATCHES, [both])), [id for id in having if rows[id].times(other)])

    def check_nearest(self, client):
        point, least_kind = Document.drawn(self.random).meaning, self.random.choice((0, 0, 4))
        squares = {id: round(math.dist(point, row.meaning) ** 2) for id, row in self.model.rows.items() if row.kind >= least_kind}
        # Of rows that are equally far any may come, but none twice.
        found = dict.fromkeys(id for id, in client.rows(NEAREST, [str(list(point)), least_kind]))
        self.expect("the distances from %s" % (point,), [squares.get(id) for id in found], sorted(squares.values())[:10])

    def expect(self, what, found, wanted):
        if found != wanted:
            raise AssertionError("%s, %s: %s, not %s" % (TABLE, what, found, wanted))

    def compare_on(self, server):
        client = self.site.client(server=server)
        self.check_rows(client)
        for word in WORDS:
            self.check_words(client, word)
            self.check_nearest(client)

    def compare(self):
        self.compare_on(self.site.server)


class Librarian(Work):
    """Changes documents, and searches them."""
    pause = 0.2

    def __init__(self, site, documents):
        super().__init__(site, site.client(), "librarian")
        self.documents = documents

    def step(self):
        documents, choice = self.documents, self.random.random()
        if documents.model.unanswered is not None:
            documents.check_rows(self.client)
        documents.change(self.client)
        if choice < 0.2:
            documents.check_words(self.client, self.random.choice(WORDS))
        elif choice < 0.4:
            documents.check_nearest(self.client)
