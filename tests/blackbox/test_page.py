"""The page under /ui in a browser: what it shows, that everybody can use it, and that text of users stays text."""
import json
import os
import re
import socket
import subprocess
import sys
import unittest

import npm
from clusters import Cluster, until
from kalamdb import GENEROUS, PASSWORD, Server, free_port
from uploads import insert
from test_jobs import wait_for

MEASURES = True

MARKUP = ["<img src=x onerror=\"window.hacked = 1\">", "<script>window.hacked = 1</script>", "</td><svg onload='window.hacked = 1'>", "javascript:window.hacked=1", "{{window.hacked = 1}}"]


def problems_of(script, server, timeout):
    """What a script of tests/page finds wrong."""
    done = subprocess.run(["node", os.path.join(npm.ROOT, "tests", "page", script), "http://127.0.0.1:%d" % server.port, PASSWORD],
                          env={**os.environ, "PACKAGES": npm.install("page")}, stdout=subprocess.PIPE, text=True, timeout=timeout)
    return json.loads(done.stdout)


class Page(unittest.TestCase):
    def test_every_view_for_everybody(self):
        with Server(extra=GENEROUS) as server:
            root = server.login()
            root.sql("CREATE NAMESPACE app")
            root.sql("CREATE TABLE app.notes (id INT PRIMARY KEY, body TEXT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'public')")
            root.sql("INSERT INTO app.notes VALUES (1, 'first')")
            root.sql("CREATE USER 'ann' WITH PASSWORD 'pw-of-ann-12' ROLE user")
            root.sql("CREATE USER TABLE app.diary (id INT PRIMARY KEY, body TEXT); EXECUTE AS USER 'ann' (INSERT INTO app.diary VALUES (1, 'dear diary'))")
            root.sql("CREATE TOPIC app.changes; ALTER TOPIC app.changes ADD SOURCE app.notes ON INSERT")
            for i, text in enumerate(MARKUP):
                root.sql("CREATE TOPIC 'app.x{0}'; CONSUME FROM app.changes GROUP '{0}'".format(text.replace("'", "''")))
                root.sql("INSERT INTO app.notes VALUES ($1, $2)", [i + 10, text])
                # Names that the server refuses cannot hurt.
                for statement in ("CREATE USER '%s' WITH PASSWORD 'pw-of-the-hacker' ROLE user" % text.replace("'", "''"),
                                  'CREATE TABLE app."%s" (id INT PRIMARY KEY, "%s" TEXT) WITH (TYPE = \'SHARED\')' % ((text.replace('"', '""'),) * 2)):
                    root.post({"sql": statement})
                server.request("POST", "/v1/api/auth/login", {"user": text, "password": text})
                root.post({"sql": text})
            packages = npm.install("page")
            pictures = os.environ.get("PICTURES", "")
            done = subprocess.run(["node", os.path.join(npm.ROOT, "tests", "page", "walk.mjs"), "http://127.0.0.1:%d" % server.port, PASSWORD, pictures],
                                  env={**os.environ, "PACKAGES": packages}, stdout=subprocess.PIPE, text=True, timeout=300)
            problems = json.loads(done.stdout)
            self.assertFalse(problems, "\n".join(problems))

    def test_the_row_editor_writes_what_was_typed_into_that_row(self):
        with Server(extra=GENEROUS) as server:
            root = server.login()
            root.sql("CREATE TABLE pairs (a INT, b INT, v TEXT, PRIMARY KEY (a, b)); INSERT INTO pairs VALUES (1, 1, 'first'), (1, 2, 'second'), (1, 3, 'third')")
            root.sql("INSERT INTO pairs VALUES (1, 4, $1), (1, 5, $2)", ["mixed\r\nb\nc", "lone\rb"])
            root.sql("CREATE TABLE blobs (id BYTES PRIMARY KEY, b BYTES, ok BOOLEAN, note TEXT); INSERT INTO blobs VALUES (X'00ff', X'01', false, 'x')")
            root.sql("CREATE TABLE instants (at TIMESTAMP PRIMARY KEY, v TEXT); INSERT INTO instants VALUES ('2026-01-02 03:04:05.123456', 'exact')")
            self.assertEqual(problems_of("editor.mjs", server, timeout=120), [])
            self.assertEqual(root.rows("SELECT b, v FROM pairs ORDER BY b"), [[1, "two\u00e9"], [3, "third"], [4, "mixed\r\nb\nc!"], [5, "lone\rb!"]])
            self.assertEqual(root.rows("SELECT b, ok, note FROM blobs"), [[[0, 254], True, None]])
            self.assertEqual(root.value("SELECT v FROM instants"), "found")

    def test_no_write_reaches_another_user_namespace_or_row(self):
        with Server(extra=GENEROUS) as server:
            root = server.login()
            root.sql("CREATE USER TABLE notes (id INT PRIMARY KEY, v TEXT); CREATE NAMESPACE staging")
            for user in ("ann", "bob"):
                root.sql("CREATE USER %s WITH PASSWORD '%s' ROLE user" % (user, PASSWORD))
                root.sql("EXECUTE AS USER '{0}' (INSERT INTO notes VALUES (1, 'of {0}'))".format(user))
            for table in ("default.t", "staging.t"):
                root.sql("CREATE TABLE {0} (id INT PRIMARY KEY); INSERT INTO {0} VALUES (1)".format(table))
            root.sql("CREATE TABLE far (at TIMESTAMP PRIMARY KEY); INSERT INTO far VALUES ('9999-12-31 23:59:59.000001')")
            root.sql("CREATE TABLE sorted (id TEXT PRIMARY KEY, gone INT); INSERT INTO sorted VALUES ('before', 1); CREATE TABLE lies (id INT PRIMARY KEY, f FILE)")
            cell = json.loads(insert(root, "default.lies", 1, bytes(3 << 20), "large.png", "image/png"))
            root.sql("UPDATE lies SET f = $1 WHERE id = 1", [json.dumps({**cell, "size": 0})])
            self.assertEqual(problems_of("state.mjs", server, timeout=120), [])
            self.assertEqual(root.value("EXECUTE AS USER 'bob' (SELECT v FROM notes)"), "of bob")
            self.assertEqual([root.rows("SELECT id FROM %s.t" % ns) for ns in ("default", "staging")], [[[1]], []])

    def test_answers_that_are_lost_late_or_refused(self):
        with Server(extra=GENEROUS) as server:
            self.assertEqual(problems_of("faults.mjs", server, timeout=180), [])

    def test_the_buttons_of_a_cluster(self):
        with Cluster(5) as cluster:
            cluster.settle()
            until(lambda: [role for role, _ in cluster.members().values()] == ["leader", "follower", "follower", "learner", "learner"], "three vote")
            cluster.nodes[4].kill()
            self.assertEqual(problems_of("cluster.mjs", cluster.nodes[0], timeout=120), [])
            self.assertEqual({number: role for number, (role, _) in cluster.members().items()}, {1: "follower", 2: "learner", 3: "follower", 4: "leader"})

    def test_the_example_of_notes(self):
        with open(os.path.join(npm.ROOT, "examples", "notes", "index.html")) as page:
            text = page.read()
        statements = re.search(r"(CREATE NAMESPACE.*?)\n +Then", text, re.S)[1]
        with Server(extra=GENEROUS) as server:
            root = server.login()
            root.sql(statements)
            server.stop()
            server.env = {"KALAMDB_AUTH_SIGNUP": "open"}
            server.start()
            port = free_port()
            directory = server.directory + "/page"
            os.mkdir(directory)
            with open(directory + "/index.html", "w") as page:
                page.write(text.replace("http://127.0.0.1:8080", "http://127.0.0.1:%d" % server.port))
            files = subprocess.Popen([sys.executable, "-m", "http.server", "--directory", directory, str(port)],
                                     stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            try:
                wait_for(lambda: socket.socket().connect_ex(("127.0.0.1", port)) == 0)
                done = subprocess.run(["node", os.path.join(npm.ROOT, "tests", "page", "examples.mjs"), "notes", "http://localhost:%d/" % port],
                                      env={**os.environ, "PACKAGES": npm.install("page")}, stdout=subprocess.PIPE, text=True, timeout=120)
            finally:
                files.kill()
                files.wait()
            self.assertEqual(json.loads(done.stdout), [])


if __name__ == "__main__":
    unittest.main()
