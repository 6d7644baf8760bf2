"""Full-text search beside other parts of the server. What it finds is judged in tests/postgres/full_text.py."""
import random
import resource
from concurrent.futures import ThreadPoolExecutor

from clusters import until
from kalamdb import GENEROUS, PASSWORD, Live, Server, SqlError
from pgwire import PgTest

DOCUMENT = "to_tsvector('english', body)"
INDEX = "CREATE INDEX words ON t USING gin (%s)" % DOCUMENT
# A comment that never ends is looked through again from each of its beginnings: minutes for one row.
ENDLESS = "CREATE INDEX endless ON t USING gin (to_tsvector('simple', repeat('<!--', 250000 + id - id)))"


class TestFullText(PgTest):
    def setUp(self):
        self.root.sql("DROP NAMESPACE IF EXISTS f CASCADE; CREATE NAMESPACE f")
        self.db = self.session(database="f")
        self.db.execute("CREATE TABLE t (id int PRIMARY KEY, body text); INSERT INTO t VALUES (1, 'red cats'), (2, 'green cats'), (3, 'a red red dog')")

    def found(self, words):
        sql = "SELECT id FROM t WHERE {0} @@ plainto_tsquery(%(q)s) ORDER BY ts_rank({0}, plainto_tsquery(%(q)s)) DESC LIMIT 500".format(DOCUMENT)
        self.assertIn("Best rows first", str(self.rows("EXPLAIN " + sql, {"q": words})))
        return [row[0] for row in self.rows(sql, {"q": words})]

    def test_an_index_is_made_in_a_transaction_that_writes(self):
        for sql in ("BEGIN", "UPDATE t SET body = 'red fish' WHERE id = 2", INDEX, "INSERT INTO t VALUES (4, 'red')", "DELETE FROM t WHERE id = 1", "COMMIT"):
            self.db.execute(sql)
        self.assertEqual(self.found("red"), [3, 2, 4])
        self.assertEqual(self.found("cat"), [])

    def test_the_build_of_an_index_gives_up_on_an_endless_row(self):
        self.assertIn("take too long", self.root.error(ENDLESS, ns="f").message)
        self.db.execute("INSERT INTO t VALUES (4, 'the index is gone')")

    def test_the_writer_does_not_walk_the_condition_of_an_index_for_each_row(self):
        self.root.sql("CREATE TABLE u (id int PRIMARY KEY, body text, n int); INSERT INTO u SELECT i, NULL, 0 FROM generate_series(1, 1000) i; "
                      "CREATE INDEX ON u USING gin (%s) WHERE coalesce(%s1.5) > 0" % (DOCUMENT, "id," * 20000), ns="f")
        before = self.server.cpu_seconds()
        self.root.sql("UPDATE u SET n = 1 WHERE n = 0", ns="f")
        self.assertLess(self.server.cpu_seconds() - before, 0.3)

    def test_a_table_is_made_filled_and_indexed_in_one_transaction(self):
        for sql in ("BEGIN", "DROP TABLE t", "CREATE TABLE t (id int PRIMARY KEY, body text, n int)",
                    "INSERT INTO t VALUES (1, 'red'), (2, 'red'), (3, 'red'), (4, 'red')", INDEX, "UPDATE t SET n = 1 WHERE id = 1",
                    "UPDATE t SET body = 'cats' WHERE id = 2", "DELETE FROM t WHERE id = 3", "COMMIT"):
            self.db.execute(sql)
        self.assertEqual((self.found("red"), self.found("cat")), ([1, 4], [2]))

    def test_the_rows_of_a_transaction_are_stemmed_for_its_new_index_by_a_commit_that_can_be_stopped(self):
        for sql in ("BEGIN", "CREATE TABLE u (id int PRIMARY KEY)", "INSERT INTO u VALUES (1)", ENDLESS.replace("ON t", "ON u"),
                    "SET statement_timeout = 50"):
            self.db.execute(sql)
        self.assertEqual(self.state("COMMIT"), "57014")

    def test_keys_at_the_ends_of_blocks_and_of_all_integers_are_found(self):
        keys = [-2**63, -2**63 + 1, -16385, -16384, -1, 0, 16382, 16383, 16384, 32767, 50000, 2**63 - 16385, 2**63 - 2, 2**63 - 1]
        self.db.execute("DROP TABLE t; CREATE TABLE t (id bigint PRIMARY KEY, body text); " + INDEX)
        for n, key in reversed(list(enumerate(keys))):
            self.db.execute("INSERT INTO t VALUES (%s, %s)", (key, "red " * 200 + ("cat", "dog")[n % 2]))
        self.assertEqual((self.found("red"), self.found("red cat"), self.found("dog red")), (keys, keys[::2], keys[1::2]))
        self.db.execute("DELETE FROM t WHERE id BETWEEN -16384 AND 16383")
        self.assertEqual(self.found("red"), keys[:3] + keys[8:])

    def test_a_posting_moves_out_of_its_block_and_back(self):
        # Row 4 makes every search for the prefix read the long postings, also those that should be gone.
        self.db.execute(INDEX + "; INSERT INTO t VALUES (4, repeat('reed ', 100))")
        for times in (100, 1, 20, 60, 0, 40):
            self.db.execute("UPDATE t SET body = %s WHERE id = 2", ("red " * times + "fish",))
            self.assertEqual(self.found("red"), {0: [3, 1], 1: [3, 1, 2]}.get(times, [2, 3, 1]))
            self.assertEqual(self.rows("SELECT id FROM t WHERE %s @@ 're:* <-> fish'" % DOCUMENT), [(2,)] * bool(times))
            rank = "ts_rank(%s, 're:*')" % DOCUMENT
            ranked = "SELECT id FROM t WHERE %s ORDER BY %s DESC, id LIMIT 1 OFFSET 1"
            self.assertEqual(self.rows(ranked % (DOCUMENT + " @@ 're:*'", rank)), self.rows(ranked % ("true", rank)))

    def test_numbered_rows_come_in_the_order_of_rank_and_key(self):
        # More rows than a block has, and than a search looks up at once; most of them have one rank.
        keys = random.Random(1).sample(range(10**6), 20000)
        times = {"%06d" % key: 1 + (key % 100 == 0) + (key % 5000 == 0) for key in keys}
        self.db.execute("DROP TABLE t; CREATE TABLE t (id text PRIMARY KEY, body text); " + INDEX)
        self.db.execute("INSERT INTO t VALUES " + ", ".join("('%s', '%s')" % (key, "red " * n) for key, n in times.items()))
        search = "SELECT id FROM t WHERE %s @@ 'red' " % DOCUMENT
        rank = "ORDER BY ts_rank(%s, 'red') DESC" % DOCUMENT

        def check():
            by_key = sorted(times)
            by_rank = sorted(by_key, key=lambda key: -times[key])
            for rest, ids in ((rank + ", id LIMIT 10", by_rank[:10]), (rank + ", id LIMIT 10 OFFSET 300", by_rank[300:310]),
                              (rank + ", id DESC LIMIT 30", sorted(by_key[::-1], key=lambda key: -times[key])[:30]),
                              ("AND id LIKE '%%777' " + rank + " LIMIT 10", [key for key in by_rank if key.endswith("777")][:10]),
                              ("ORDER BY id DESC LIMIT 3 OFFSET 2", by_key[-3:-6:-1]),
                              ("AND id LIKE '%%777' ORDER BY id DESC LIMIT 9", [key for key in by_key[::-1] if key.endswith("777")][:9]),
                              ("ORDER BY id LIMIT 9000", by_key[:9000]), ("ORDER BY id", by_key)):
                self.assertEqual([id for id, in self.rows(search + rest)], ids, rest)
        check()
        self.assertIn("Best rows first", str(self.rows("EXPLAIN " + search + "ORDER BY id DESC LIMIT 3")))
        # Without an order nothing is sorted, so a LIMIT ends the search.
        self.assertEqual([id for id, in self.rows(search + "LIMIT 3")], list(times)[:3])
        self.db.execute("BEGIN; DELETE FROM t WHERE id LIKE '%%00' AND id < '5'; INSERT INTO t VALUES ('new', 'red red')")
        times = dict({key: n for key, n in times.items() if not (key.endswith("00") and key < "5")}, new=2)
        check()
        self.db.execute("COMMIT")
        check()

    def test_numbered_rows_are_not_held_to_be_ordered_by_key(self):
        with Server(GENEROUS + "[datafusion]\nmemory_limit = 16777216\n") as server:
            root = server.login()
            root.sql("CREATE TABLE t (id bigint PRIMARY KEY DEFAULT SNOWFLAKE_ID(), body text, pad text); " + INDEX)
            for _ in range(8):
                root.sql("INSERT INTO t (body, pad) SELECT 'red', repeat('x', 50000) FROM generate_series(1, 100)")
            last = "SELECT id, pad FROM t WHERE %s ORDER BY id LIMIT 1 OFFSET 799"
            self.assertEqual(root.rows(last % "body @@ 'red'"), root.rows(last % "true"))

    def test_a_row_has_one_number_whatever_happens_to_it(self):
        self.db.execute("DROP TABLE t; CREATE TABLE t (id text PRIMARY KEY, body text, n int UNIQUE); INSERT INTO t VALUES ('a', 'red', 1), ('b', NULL, 2); " + INDEX)
        self.assertEqual(self.state("INSERT INTO t VALUES ('c', 'red cats', 3), ('d', 'red cats', 3)"), "23505")
        for change, ids in (("INSERT INTO t VALUES ('d', 'dog'), ('c', 'red dog')", "ac"), ("UPDATE t SET body = 'red' WHERE id = 'b'", "abc"),
                            ("UPDATE t SET body = 'the' WHERE id = 'a'", "bc"), ("UPDATE t SET body = 'red'", "abcd"),
                            ("BEGIN; DELETE FROM t WHERE id = 'd'; INSERT INTO t VALUES ('d', 'red fish'); COMMIT", "abcd"),
                            ("DELETE FROM t WHERE id > 'b'", "ab"), ("INSERT INTO t VALUES ('e', 'red'), ('c', 'fish')", "abe")):
            self.db.execute(change)
            self.assertEqual(self.found("red"), list(ids), change)

    def test_the_default_language_need_not_be_named(self):
        self.db.execute(INDEX)
        for match, indexed, ids in (("to_tsvector(body) @@ to_tsquery('cats')", True, [1, 2]), ("body @@ to_tsquery('cats')", True, [1, 2]),
                                    ("body @@ 'red cats'", True, [1]), ("to_tsvector('simple', body) @@ 'cats'", False, [1, 2]),
                                    ("body::tsvector @@ 'cats'", False, [1, 2])):
            sql = "SELECT id FROM t WHERE " + match
            self.assertEqual(("full-text index" in str(self.rows("EXPLAIN " + sql)), [row[0] for row in self.rows(sql)]), (indexed, ids), match)
        self.db.execute("CREATE INDEX ON t USING gin ((setweight(%s, 'A') || %s))" % (DOCUMENT, DOCUMENT))
        for weight in "AB":
            sql = "EXPLAIN SELECT id FROM t, to_tsquery('red') q WHERE {0} @@ q ORDER BY ts_rank({0}, q) DESC LIMIT 1"
            plan = self.rows(sql.format("(setweight(to_tsvector(body), '%s') || to_tsvector(body))" % weight))
            self.assertEqual("Best rows first" in str(plan), weight == "A")

    def test_tools_can_make_the_index_again(self):
        self.db.execute(INDEX)
        self.assertIn("USING gin ((%s))" % DOCUMENT, self.value("SELECT indexdef FROM pg_indexes WHERE indexname = 'words'"))
        self.assertIn("USING GIN ((%s))" % DOCUMENT, str(self.root.rows("SHOW CREATE TABLE f.t")[0][-1]))

    def test_no_word_is_lost_when_many_change_one_row_while_the_index_is_built(self):
        def append(writer):
            client = self.root.clone()
            for n in range(20):
                client.sql("UPDATE f.t SET body = body || $1 WHERE id = 1", [" w%dx%d" % (writer, n)])
        with ThreadPoolExecutor(3) as pool:
            writers = [pool.submit(append, writer) for writer in range(3)]
            self.db.execute(INDEX)
            for writer in writers:
                writer.result()
        self.assertEqual(self.found(" ".join("w%dx%d" % (writer, n) for writer in range(3) for n in range(20))), [1])

    def test_both_lists_of_a_fusion_come_from_their_indexes(self):
        self.db.execute(INDEX)
        self.root.sql("ALTER TABLE f.t ADD COLUMN e EMBEDDING(2); ALTER TABLE f.t CREATE VECTOR INDEX e")
        plan = self.root.rows("""EXPLAIN WITH a AS (SELECT id, ts_rank({0}, q) AS r FROM f.t, websearch_to_tsquery($1) q WHERE {0} @@ q ORDER BY r DESC LIMIT 5),
            b AS (SELECT id FROM f.t ORDER BY cosine_distance(e, $2) LIMIT 5) SELECT id FROM a UNION ALL SELECT id FROM b""".format(DOCUMENT), ["red", "[1,0]"])[0][1]
        self.assertEqual(plan.count("Best rows first"), 2, plan)

    def test_no_error_of_ranking_tells_of_a_hidden_row(self):
        self.db.execute(INDEX + "; INSERT INTO t VALUES (4, repeat('sun surf suit ', 100))")
        self.root.sql("CREATE POLICY few ON f.t FOR SELECT USING (id < 4); CREATE USER reader WITH PASSWORD '%s' ROLE user" % PASSWORD)
        sql = "SELECT id FROM f.t WHERE {0} @@ to_tsquery($1) ORDER BY ts_rank_cd({0}, to_tsquery($1)) DESC LIMIT 1".format(DOCUMENT)
        words = ["|".join(["su:*"] * 250)]
        self.assertIn("too many words", self.root.error(sql, words).message)
        self.assertEqual(self.server.login("reader").rows(sql, words), [])

    def test_the_postings_of_one_row_are_bounded(self):
        for i in range(4):
            self.db.execute(INDEX.replace("words", "words%d" % i))
        self.assertIn("4 full-text indexes", self.root.error(INDEX, ns="f").message)
        self.assertIn("16384 different words", self.root.error("INSERT INTO f.t VALUES (9, $1)", [" ".join("w%d" % i for i in range(16385))]).message)

    def test_a_live_query_follows_a_search(self):
        self.db.execute(INDEX)
        live = Live(self.server, self.root.token)
        self.addCleanup(live.close)
        search = live.subscribe("SELECT id FROM f.t WHERE %s @@ to_tsquery('dogs')" % DOCUMENT)
        self.assertEqual([row["id"] for row in search.rows], [3])
        self.db.execute("INSERT INTO t VALUES (4, 'a mouse'), (5, 'two dogs')")
        self.assertEqual([row["id"] for _, row in search.changes(1)], [5])

    def test_the_stemmer_is_opened_once_descriptors_are_free_again(self):
        with Server() as server:
            root, pid = server.login(), server.process.pid
            root.sql("SELECT to_tsvector('simple', 'cats')")
            limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
            resource.prlimit(pid, resource.RLIMIT_NOFILE, (3, limits[1]))
            self.assertIn("libstemmer", root.error("SELECT to_tsvector('cats')").message)
            resource.prlimit(pid, resource.RLIMIT_NOFILE, limits)
            self.assertEqual(root.value("SELECT to_tsvector('cats')"), "'cat':1")

    def test_a_job_enters_rows_into_its_own_index_alone(self):
        """Else the writer would stem for an index that was made meanwhile, and the job would fail with that index's errors."""
        with ThreadPoolExecutor(3) as pool, Server(GENEROUS + "[jobs]\nmax_concurrent = 1\n") as server:
            root = server.login()
            root.sql("CREATE NAMESPACE f")
            root.sql("CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE u (id int PRIMARY KEY, body text); "
                     "INSERT INTO t SELECT * FROM generate_series(1, 2000); INSERT INTO u VALUES (1, 'cats')", ns="f")

            def jobs(status="%"):
                return root.rows("SELECT job_id FROM system.jobs WHERE job_type = 'index' AND status ILIKE $1", [status])
            made = []
            # The first job keeps the others waiting until both of their indexes are there.
            for sql in (ENDLESS.replace("250000", "10000"), "CREATE INDEX good ON u (body)", "CREATE INDEX bad ON u USING gin (to_tsvector((body::int)::text))"):
                made.append(pool.submit(root.clone().sql, sql, ns="f"))
                until(lambda: len(jobs()) == len(made) and jobs("running"), "its job is there")
            root.sql("KILL JOB '%s'" % jobs("running")[0][0])
            made[1].result()
            self.assertRaises(SqlError, made[2].result)
