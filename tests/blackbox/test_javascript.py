"""sdk/javascript/kalam.js in Node and in Chromium, against the server."""
import gzip
import json
import os
import subprocess
import unittest

import npm
from kalamdb import GENEROUS, PASSWORD, Server, faketime_library, sized

HERE = os.path.dirname(os.path.abspath(__file__))


class Javascript(unittest.TestCase):
    restarts = 0

    def setUp(self):
        self.server = self.enterContext(Server(extra=GENEROUS))
        self.root = self.server.login()
        self.root.sql("CREATE NAMESPACE js; CREATE USER 'reader' WITH PASSWORD 'pw-of-the-reader' ROLE user")

    def restart(self):
        """Killed and stopped in turn. After every third time its clock is two days on, so that all access tokens have expired."""
        self.restarts += 1
        self.server.kill() if self.restarts % 2 else self.server.stop()
        self.server.env.update(LD_PRELOAD=faketime_library(), FAKETIME="+%dd" % (self.restarts // 3 * 2), FAKETIME_DONT_FAKE_MONOTONIC="1")
        self.server.start()

    def run_script(self, name, *args, timeout=60, **env):
        """What it prints as JSON."""
        with subprocess.Popen(["timeout", str(timeout), "node", os.path.join(HERE, "..", "javascript", name),
                               "http://127.0.0.1:%d" % self.server.port, PASSWORD, *args],
                              env={**os.environ, **env}, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as script:
            while (line := script.stdout.readline()) == "restart\n":
                self.restart()
                print(file=script.stdin, flush=True)
        print(line.strip())
        return json.loads(line)

    def test_rows_are_those_of_the_table_whatever_breaks(self):
        self.root.sql("CREATE TABLE js.items (id INT PRIMARY KEY, n INT, body TEXT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'public')")
        self.root.sql("CREATE TABLE js.big (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), body TEXT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'public')")
        for place in ([], ["chromium"]):
            found = self.run_script("follow.mjs", os.environ.get("BREAKS", sized("20", "200")), *place, timeout=1800, PACKAGES=npm.install("page"))
            self.assertEqual(found["problems"], [])

    def test_a_window_whose_reading_broke_off(self):
        self.root.sql("CREATE TABLE js.scores (id INT PRIMARY KEY, n INT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'public')")
        self.root.sql("INSERT INTO js.scores VALUES (1, 1), (2, 2), (3, 3)")
        self.assertEqual(self.run_script("interrupted.mjs"), [1, 3])

    def test_answers_that_come_late_bring_nothing_back(self):
        self.root.sql("CREATE TABLE js.late (id INT PRIMARY KEY, last_seq_id INT) WITH (TYPE = 'SHARED');"
                      "INSERT INTO js.late (id) VALUES (1), (2), (3), (4), (5)")
        self.assertEqual(self.run_script("late.mjs"),
                         {"afterRefresh": "reader", "user": "reader", "afterLogout": None, "givenAfterLogout": "Not logged in",
                          "sameNames": {"a": 1, "a_2": 2, "a_2_2": 3}, "window": [3, 4], "cell": 7,
                          "afterLentToken": "reader", "pairs": [{"v": "new"}], "afterInsert": [4, 6],
                          "windowOfNext": [], "repeated": "Not logged in", "afterCallback": "reader", "withOldToken": 1})

    def test_tokens_that_change_or_fail_and_answers_that_never_come(self):
        self.root.sql("CREATE USER TABLE js.notes (id INT PRIMARY KEY)")
        self.assertEqual(self.run_script("faults.mjs"),
                         {"otherAccount": [2, 3], "subscribesOnError": [[1], [1]], "unansweredRefresh": [1], "silentConnection": [1],
                          "revokedForGood": "UNAUTHORIZED", "tooLong": "refused", "nestedBigInt": '["4611686018427387905"]'})

    def test_a_socket_that_cannot_be_made_is_reported(self):
        self.root.sql("CREATE USER TABLE js.notes (id INT PRIMARY KEY)")
        self.assertEqual(self.run_script("sockets.mjs"), "forbidden")

    def test_an_ordered_answer_is_shown_whole_and_in_order(self):
        self.root.sql("CREATE TABLE js.teams (id INT PRIMARY KEY, name TEXT) WITH (TYPE = 'SHARED');"
                      "CREATE TABLE js.votes (id INT PRIMARY KEY, team INT) WITH (TYPE = 'SHARED');"
                      "INSERT INTO js.teams VALUES (1, 'a'), (2, 'b'), (3, 'c'); INSERT INTO js.votes VALUES (1, 1), (2, 2), (3, 2)")
        a, b, c = ({"name": name, "n": n} for name, n in zip("abc", "123"))
        self.assertEqual(self.run_script("answers.mjs"),
                         [[[b, a], "insert b,insert a"], [[c, b], "insert c,delete a"], [[c, b], ""], [[a], "insert a,delete c,delete b"]])

    def test_no_argument_of_a_live_query_becomes_sql(self):
        self.assertEqual(self.run_script("arguments.mjs"), [])

    def test_the_library_is_small(self):
        _, _, packed = self.server.request("GET", "/kalam.js", headers={"Accept-Encoding": "gzip"})
        print("       /kalam.js, compressed: %d bytes" % len(packed))
        self.assertIn(b"connect", gzip.decompress(packed))
        self.assertLessEqual(len(packed), 6 << 10)

    def test_the_library_is_packed_only_for_those_who_accept_that(self):
        for accepted, packed in (("br, gzip;q=0.5", True), ("gzip, br;q=0", True), ("gzip;q=0, br;q=1", False), ("gzip; q=0.000", False)):
            body = self.server.request("GET", "/kalam.js", headers={"Accept-Encoding": accepted})[2]
            self.assertEqual(body.startswith(b"\x1f\x8b"), packed, accepted)

    def test_files(self):
        self.root.sql("CREATE USER TABLE js.photos (id INT PRIMARY KEY, image FILE)")
        self.assertEqual(self.run_script("files.mjs"), ["meow", "ow", "A form cannot be part of a transaction", "FILE_NOT_FOUND: File not found",
                                                        [255, 128], "[1,0.5]", [0, 255], "files.cat is not a Blob or bytes", "Bytes go into {files}, or into args as a Uint8Array",
                                                        "The cell has no file"])

    def test_windows_without_their_key_logins_that_change_and_many_queries_at_once(self):
        self.server.stop()
        self.server.extra = GENEROUS.replace("max_messages_per_sec = 1000000", "max_messages_per_sec = 50")
        self.server.start().login().sql("CREATE USER TABLE js.notes (id INT PRIMARY KEY, body TEXT, room TEXT)")
        self.assertEqual(self.run_script("edges.mjs"),
                         {"shown": [["three", "edited"], ["edited", "three"]], "afterLogout": "Not logged in", "status": ["online"]})

    def test_a_query_resumes_although_the_server_still_counts_its_broken_connection(self):
        self.server.stop()
        self.server.extra = "[rate_limit]\nmax_subscriptions_per_user = 1\n"
        self.server.start().login().sql("CREATE USER TABLE js.notes (id INT PRIMARY KEY)")
        self.assertEqual(self.run_script("half_open.mjs"), [{"id": 1}])

    def test_the_hook_renders_no_rows_of_another_user_or_query(self):
        self.root.sql("CREATE USER TABLE js.diary (id INT PRIMARY KEY, room TEXT, body TEXT); INSERT INTO js.diary VALUES (1, 'den', 'of root');"
                      "EXECUTE AS USER 'reader' (INSERT INTO js.diary VALUES (1, 'den', 'of the reader'))")
        self.assertEqual(self.run_script("../react/hook.mjs", PACKAGES=npm.install("react")),
                         ["undefined in den: Not logged in", "root in den: of root", "root in hall: ", "reader in den: of the reader"])

    def test_windows_of_every_source(self):
        self.root.sql("CREATE USER TABLE js.tasks (id INT PRIMARY KEY, title TEXT, weight DOUBLE); CREATE VIEW js.titles AS SELECT id, title FROM js.tasks;"
                      "CREATE VIEW js.bare AS SELECT title FROM js.tasks; CREATE TABLE js.ticks (k TEXT PRIMARY KEY, title TEXT) WITH (TYPE = 'STREAM', TTL_SECONDS = 600)")
        self.assertEqual(self.run_script("windows.mjs"),
                         {"elsewhere": ["a"], "view": ["b"], "keyless": "INVALID_OPTION", "events": ["new"], "weight": "-Infinity", "settles": True})

    def test_rows_are_ordered_as_by_sql_and_a_cut_answer_says_so(self):
        self.server.stop()
        self.server.limits = "default_query_limit = 3"
        self.server.start().login().sql("CREATE USER TABLE js.odd (id INT PRIMARY KEY, d DOUBLE, t TEXT)")
        self.assertEqual(self.run_script("orders.mjs"), {"problems": [], "cut": [True, None]})

    def test_options(self):
        self.root.sql("CREATE USER TABLE js.docs (id INT PRIMARY KEY, doc JSON)")
        self.assertEqual(self.run_script("options.mjs"),
                         {"user": "reader", "newest": ['{"id":3}', '{"id":2}'], "status": ["online", "offline"], "after": "Not logged in"})


if __name__ == "__main__":
    unittest.main()
