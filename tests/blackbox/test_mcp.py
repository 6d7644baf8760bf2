"""`kalam mcp` with messages that are written by hand: rights, bounds, refusals, and a server that goes away."""
import itertools
import json
import os
import pathlib
import re
import socket
import time

from assistants import USER_PASSWORD, McpCase, Pipe
from clusters import Cluster, until
from kalamcli import KalamCase
from kalamdb import Address, Server, faketime_library, free_port, settable_clock
from models import Models
from scripted import Script, read_head

NOTES = "SELECT id, body FROM app.notes"
NOTES_URI = "kalam://table/app.notes"


def insert(user, ids, body="x"):
    user.sql("INSERT INTO app.notes (id, body) VALUES " + ",".join("(%d, $1)" % i for i in ids), [body])


class TestMcpTools(McpCase):
    def test_query_changes_nothing_even_for_root(self):
        self.root.sql("CREATE SEQUENCE app.numbers; CREATE VIEW app.taking AS SELECT nextval('app.numbers') AS n")
        insert(self.root, [1])
        root = self.pipe(command=self.command("mcp"))
        for sql in ("DELETE FROM app.notes WHERE id < 9999", "SELECT 1; DELETE FROM app.notes WHERE id < 9999", "BEGIN; DELETE FROM app.notes WHERE id < 9999; COMMIT",
                    "EXECUTE AS USER 'ann' (INSERT INTO app.notes (id) VALUES (1))", "DROP TABLE app.notes", "ALTER USER 'ann' SET ROLE dba",
                    "SELECT nextval('app.numbers')", "SELECT setval('app.numbers', 9)", "SELECT * FROM app.taking",
                    "SELECT nextval('app.numbers') FROM app.notes a JOIN app.notes b USING (id)"):
            self.assertIn("read-only", root.refused("query", sql=sql), sql)
        for sql in ("COMMIT; DELETE FROM app.notes WHERE id < 9999", "WITH gone AS (DELETE FROM app.notes WHERE id < 9999 RETURNING id) SELECT * FROM gone", "EXPLAIN ANALYZE DELETE FROM app.notes WHERE id < 9999",
                    "EXPLAIN ANALYZE SELECT nextval('app.numbers')", "SELECT * INTO app.copy FROM app.notes"):
            root.refused("query", sql=sql)
        # A plan that the server has kept is refused too.
        root.tool("execute", sql="DELETE FROM app.notes WHERE id = $1", params=[2])
        self.assertIn("read-only", root.refused("query", sql="DELETE FROM app.notes WHERE id = $1", params=[1]))
        self.assertEqual(self.root.rows("SELECT id, nextval('app.numbers') FROM app.notes"), [[1, "1"]])

    def test_a_tool_waits_for_the_next_second_of_a_rate_limit(self):
        with Server(extra="[rate_limit]\nmax_queries_per_sec = 2\n") as server:
            root = server.login()
            root.sql("CREATE USER 'eve' WITH PASSWORD 'a long password of eve' ROLE user")
            token = server.login("eve", "a long password of eve").token
            pipe = self.pipe(command=self.command("mcp", "--token", token, login=False, url="http://127.0.0.1:%d" % server.port))
            for _ in range(6):
                pipe.tool("query", sql="SELECT 1")

    def test_an_error_of_any_length_is_not_held_in_memory(self):
        def serve(connection, _):
            read_head(connection)
            connection.sendall(b"HTTP/1.1 502 Bad Gateway\r\n\r\n" + b"x" * (64 << 20))
            connection.close()
        proxy = Script(serve)
        self.addCleanup(proxy.close)
        pipe = self.pipe(command=self.command("mcp", "--token", self.ann.token, login=False, url=proxy.url))
        self.assertIn("too long to read", pipe.refused("query", sql="SELECT 1"))

    def test_a_read_only_program_has_no_tool_that_writes(self):
        pipe = self.pipe("--read-only")
        self.assertEqual([tool["name"] for tool in pipe.ask("tools/list")["result"]["tools"]],
                         ["list_tables", "describe_table", "query", "wait_for_changes", "recall"])
        self.assertEqual(pipe.ask("tools/call", name="execute", arguments={"sql": "DELETE FROM app.notes WHERE id < 9999"})["error"]["code"], -32602)

    def test_writes_have_the_rights_of_the_user_and_can_be_atomic(self):
        pipe = self.pipe()
        for sql in ("INSERT INTO app.secrets VALUES (1)", "DROP TABLE app.notes", "EXECUTE AS USER 'bob' (DELETE FROM app.notes WHERE id < 9999)"):
            pipe.refused("execute", sql=sql)
        pipe.refused("describe_table", table="app.notes; SELECT 1")
        pipe.refused("execute", sql="INSERT INTO app.notes (id) VALUES (1); INSERT INTO app.notes (id) VALUES (1)", atomic=True)
        for rounded in (10 ** 20 + 1, 12345678901234567.89, {"a": [-10 ** 20 - 1]}):
            self.assertIn("as a string", pipe.refused("execute", sql="INSERT INTO app.notes (id, body) VALUES (2, $1)", params=[rounded]))
        self.assertEqual(pipe.tool("execute", sql="INSERT INTO app.notes (id, body) VALUES (1, $1) RETURNING body", params=[{"a": [1]}])["rows"], [['{"a":[1]}']])

    def test_a_failed_batch_says_what_stays(self):
        pipe, add = self.pipe(), "INSERT INTO app.notes (id) VALUES (%d);"
        for sql, words, count in ((add * 3 % (1, 2, 1), "first 2 of the 3", 2), ((add + "BEGIN;" + add * 2 + "COMMIT") % (3, 4, 1), "first 1 of the 5", 3),
                                  (add * 2 % (1, 5), "No statement", 3), (add % 5 + "SELECT FROM FROM", "No statement", 3),
                                  (add % 5 + "DELETE FROM app.absent WHERE id = 1", "may be committed", 4)):
            self.assertIn(words, pipe.refused("execute", sql=sql))
            self.assertEqual(len(self.ann.rows(NOTES)), count, sql)
        long_answer = "INSERT INTO app.notes (id) SELECT generate_series FROM generate_series(10, 99) RETURNING repeat('x', 20000);"
        self.assertIn("first 1 of the 2", pipe.refused("execute", sql=long_answer + add % 1))

    def test_results_are_bounded(self):
        insert(self.ann, range(500), '"],[\\' * 400)
        self.ann.sql("INSERT INTO app.notes (id, body) VALUES (-1, repeat('y', 300000))")
        pipe = self.pipe("--max-result-bytes", "16384")
        some = pipe.tool("query", sql="SELECT id FROM app.notes", max_rows=7)
        self.assertEqual((len(some["rows"]), some["truncated"]), (7, True))
        self.assertNotIn("truncated", pipe.tool("query", sql="SELECT id FROM app.notes LIMIT 7", max_rows=7))
        for sql in (NOTES + " WHERE id >= 0 ORDER BY id", NOTES + " WHERE id >= 0 LIMIT 10"):
            cut = pipe.tool("query", sql=sql)
            self.assertTrue(cut["truncated"] and cut["rows"][0][1] == '"],[\\' * 400)
            self.assertTrue(12000 < len(json.dumps(cut, separators=",:")) <= 16384)
        self.assertTrue(pipe.tool("query", sql=NOTES + " WHERE id = -1")["truncated"])
        self.assertIn("division by zero", pipe.refused("execute", sql="SELECT body, 1 / (id - 499) FROM app.notes WHERE id >= 0"))
        self.assertIn("took effect", pipe.tool("execute", sql="DELETE FROM app.notes WHERE id < 9999 RETURNING body")["note"])
        self.assertEqual(self.ann.rows(NOTES), [])

    def test_a_cursor_misses_nothing_however_much_has_changed(self):
        pipe, rows = self.pipe("--max-result-bytes", "16384"), {}
        cursor = pipe.tool("wait_for_changes", sql=NOTES, timeout_seconds=0)["cursor"]

        def catch_up():
            nonlocal cursor
            seen = []
            while (result := pipe.tool("wait_for_changes", sql=NOTES, cursor=cursor, timeout_seconds=0))["changes"]:
                cursor, seen = result["cursor"], seen + result["changes"]
            self.assertEqual(result, {"changes": [], "cursor": cursor})
            for change in seen:
                rows.pop(change["row"]["id"], None)
                if change["type"] == "written":
                    rows[change["row"]["id"]] = change["row"].get("body")
            return seen

        insert(self.ann, range(300))
        insert(self.bob, [1000])
        self.assertEqual(len(catch_up()), 300)
        self.ann.sql("DELETE FROM app.notes WHERE id < 250; UPDATE app.notes SET body = NULL WHERE id > 290; DELETE FROM app.notes WHERE id = 260")
        self.assertEqual(len(catch_up()), 260)
        self.assertEqual(rows, dict(self.ann.rows(NOTES)))
        insert(self.ann, [400], "z" * 20000)
        insert(self.ann, [401], "small")
        large, small = catch_up()
        self.assertEqual((large, small["row"]["body"]), ({"type": "written", "row": {"id": 400}, "key_only": True}, "small"))

    def test_changes_have_their_key_although_it_is_not_selected(self):
        self.root.sql("CREATE TABLE app.pairs (a INT, b INT, body TEXT, PRIMARY KEY (a, b)) WITH (TYPE = 'USER')")
        pipe, sql = self.pipe(), "SELECT body FROM app.pairs"
        cursor = pipe.tool("wait_for_changes", sql=sql, timeout_seconds=0)["cursor"]
        self.ann.sql("INSERT INTO app.pairs VALUES (1, 1, repeat('z', 400000))")
        written = pipe.tool("wait_for_changes", sql=sql, cursor=cursor)
        key = {"_row_id": self.ann.value("SELECT _row_id FROM app.pairs")}
        self.assertEqual(written["changes"], [{"type": "written", "row": key, "key_only": True}])
        self.ann.sql("DELETE FROM app.pairs WHERE a = 1")
        self.assertEqual(pipe.tool("wait_for_changes", sql=sql, cursor=written["cursor"])["changes"], [{"type": "deleted", "row": key}])

    def test_a_cursor_that_is_too_old_says_so_and_brings_a_new_one(self):
        self.root.sql("CREATE TABLE app.drafts (id INT PRIMARY KEY) WITH (TYPE = 'USER')")
        pipe, sql = self.pipe(), "SELECT id FROM app.drafts"
        cursor = pipe.tool("wait_for_changes", sql=sql, timeout_seconds=0)["cursor"]
        self.assertEqual(pipe.tool("wait_for_changes", sql=sql, cursor=cursor, timeout_seconds=0), {"changes": [], "cursor": cursor})
        self.root.sql("TRUNCATE app.drafts")
        # A subscriber hears of a row whose _seq lies before the time that TRUNCATE has noted.
        pipe.ask("resources/subscribe", uri="kalam://table/app.drafts")
        self.ann.sql("INSERT INTO app.drafts VALUES (1)")
        self.assertEqual(pipe.updated(), "kalam://table/app.drafts")
        result = pipe.tool("wait_for_changes", sql=sql, cursor=cursor)
        self.assertEqual((result["changes"], result["reload"]), ([], True))
        while "reload" in result:
            result = pipe.tool("wait_for_changes", sql=sql, cursor=result["cursor"], timeout_seconds=0)
        self.ann.sql("INSERT INTO app.drafts VALUES (2)")
        self.assertEqual(pipe.tool("wait_for_changes", sql=sql, cursor=result["cursor"])["changes"], [{"type": "written", "row": {"id": 2}}])

    def test_each_account_has_a_memory_table_of_its_own(self):
        self.new_user("Cat@example.org")
        ann, cat = self.pipe(), self.pipe(command=self.stdio_command(user="Cat@example.org"))
        ann.tool("remember", text="east", vector=[1, 0])
        cat.tool("remember", text="up", vector=[0, 0, 1])
        self.ann.sql("DROP TABLE default.memories_ann")
        self.assertEqual([m["text"] for m in cat.tool("recall", vector=[0, 0, 1])["memories"]], ["up"])

    def test_an_assistant_learns_of_indexes_and_of_what_it_can_follow(self):
        self.root.sql("CREATE USER TABLE default.texts (id INT PRIMARY KEY, body TEXT); CREATE INDEX ON default.texts USING GIN (to_tsvector('english', body))")
        pipe = self.pipe()
        for table in ("default.texts", "Texts"):
            self.assertIn("to_tsvector('english', body)", pipe.tool("describe_table", table=table)["indexes"][1])
        for more in ({}, {"cursor": "1"}):
            self.assertIn("Only the rows of one table", pipe.refused("wait_for_changes", sql="SELECT body, count(*) FROM app.notes GROUP BY body", timeout_seconds=0, **more))

    def test_memory_says_what_it_lacks(self):
        pipe = self.pipe("--memory-table", "app.points")
        self.assertIn("--embeddings-url", pipe.refused("remember", text="east"))
        self.assertIn("--embeddings-url", pipe.refused("recall", text="east"))
        for text, vector in (("east", [1, 0]), ("north", [0, 1])):
            pipe.tool("remember", text=text, vector=vector)
        self.assertEqual([(m["text"], m["similarity"]) for m in pipe.tool("recall", vector=[0.6, 0.8])["memories"]], [("north", 0.8), ("east", 0.6)])
        self.assertIn("VECTOR INDEX", str(self.root.rows("SHOW CREATE TABLE app.points")))
        self.assertIn("3 dimensions", pipe.refused("remember", text="up", vector=[0, 0, 1]))
        self.assertIn("3 dimensions", pipe.refused("recall", vector=[0, 0, 1]))
        for vector in ([], [0, 0], ["a", 1]):
            self.assertIn("'vector' must", pipe.refused("recall", vector=vector))
        self.assertIn("CREATE TABLE", self.pipe("--memory-table", "nowhere.points").refused("remember", text="east", vector=[1]))
        wrong = self.pipe("--embeddings-url", self.enterContext(Models()).url, "--embeddings-model", "wordllama", env={"KALAM_EMBEDDINGS_KEY": "s3cret"})
        refusal = wrong.refused("recall", text="east")
        self.assertTrue("refuses the key" in refusal and "s3cret" not in refusal, refusal)

    def test_memories_go_only_into_a_user_table(self):
        self.root.sql("""CREATE TABLE app.common (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), content TEXT, tag TEXT, embedding EMBEDDING(2),
            created_at TIMESTAMP DEFAULT NOW()) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PUBLIC')""")
        root = self.pipe(command=self.command("mcp", "--memory-table", "App.Common"))
        for tool, arguments in (("remember", {"text": "mine", "vector": [1, 0]}), ("recall", {"vector": [1, 0]}), ("forget", {"id": "1"})):
            self.assertIn("USER table", root.refused(tool, **arguments))
        self.assertEqual(self.root.rows("SELECT id FROM app.common"), [])
        self.pipe("--memory-table", "app.secrets").refused("remember", text="mine", vector=[1, 0])

    def test_an_unknown_table_is_an_unknown_resource(self):
        for pipe in (self.pipe(), self.pipe(command=self.command("mcp"))):  # admins are told in other words
            self.assertEqual(pipe.ask("resources/read", uri="kalam://table/app.absent")["error"]["code"], -32002)


class TestMcpStdio(McpCase):
    def test_what_is_no_request_is_refused_and_the_next_is_served(self):
        pipe = self.pipe()
        for line, code in (("{", -32700), ("[]", -32600), ('{"id":1,"method":"ping"}', -32600), ('{"jsonrpc":"2.0","id":{},"method":"ping"}', -32600),
                           ("[" * 100000, -32700), (" " * 2000000 + "{}", -32600)):
            pipe.write(line)
            self.assertEqual(pipe.read()["error"]["code"], code, line[:50])
        self.assertEqual(pipe.ask("prompts/list")["error"]["code"], -32601)
        self.assertEqual(pipe.ask("resources/read", uri="file:///etc/passwd")["error"]["code"], -32002)
        self.assertIn("error", pipe.ask("resources/subscribe", uri="kalam://table/app.secrets"))
        self.assertEqual(pipe.ask("tools/list", _meta={"io.modelcontextprotocol/protocolVersion": "2999-01-01"})["error"]["code"], -32022)
        for arguments, words in (({}, "needs the argument 'sql'"), ({"sql": 1}, "type string"), ({"sql": "SELECT 1", "max_rows": 0}, "from 1 to"),
                                 ({"sql": "SELECT 1", "rows": 1}, "no argument 'rows'")):
            self.assertIn(words, pipe.refused("query", **arguments))
        self.assertEqual(pipe.ask("initialize", protocolVersion="2024-11-05")["result"]["protocolVersion"], "2024-11-05")

    def await_live_queries(self, count):
        deadline = time.monotonic() + 20
        while self.root.value("SELECT count(*) FROM system.live") != str(count):
            self.assertLess(time.monotonic(), deadline)

    def test_waiting_is_bounded_and_can_be_cancelled(self):
        pipe = self.pipe()
        waits = [pipe.send("tools/call", name="wait_for_changes", arguments={"sql": NOTES, "timeout_seconds": 300}) for _ in range(32)]
        self.assertIn("32 requests", pipe.ask("ping")["error"]["message"])
        self.await_live_queries(32)
        for wait in waits:
            pipe.write(json.dumps({"jsonrpc": "2.0", "method": "notifications/cancelled", "params": {"requestId": wait}}))
        self.await_live_queries(0)
        uris = ["kalam://query/SELECT%%20id%%20FROM%%20app.notes%%20WHERE%%20id=%d" % i for i in range(33)]
        self.assertEqual(["result" in pipe.ask("resources/subscribe", uri=uri) for uri in uris], [True] * 32 + [False])
        pipe.ask("resources/unsubscribe", uri=uris[0])
        self.await_live_queries(31)
        insert(self.bob, [2])
        insert(self.ann, [0, 5])
        self.assertEqual(pipe.updated(), uris[5])
        self.assertEqual((pipe.process.communicate()[0], pipe.process.returncode), ("", 0))

    def test_subscriptions_change_in_the_order_of_the_requests(self):
        pipe = self.pipe()
        pipe.send("resources/subscribe", uri=NOTES_URI)
        pipe.send("resources/unsubscribe", uri=NOTES_URI)
        self.assertEqual([pipe.read()["result"] for _ in range(2)], [{}, {}])
        self.await_live_queries(0)

    def test_a_subscription_that_has_ended_takes_no_place(self):
        pipe = self.pipe()
        for i in range(34):
            self.root.sql("CREATE TABLE app.brief%d (id INT PRIMARY KEY) WITH (TYPE = 'USER')" % i)
            self.assertIn("result", pipe.ask("resources/subscribe", uri="kalam://table/app.brief%d" % i))
            self.root.sql("DROP TABLE app.brief%d" % i)
            self.assertEqual(pipe.updated(), "kalam://table/app.brief%d" % i)

    def test_a_request_that_the_end_of_the_input_stops_is_answered(self):
        pipe = self.pipe()
        waiting = pipe.send("tools/call", name="wait_for_changes", arguments={"sql": NOTES, "timeout_seconds": 300})
        answer = json.loads(pipe.process.communicate()[0])
        self.assertEqual((answer["id"], answer["result"]["isError"]), (waiting, True))

    def test_the_list_of_resources_has_pages(self):
        names = ["many.t%03d" % i for i in range(230)]
        self.root.sql("CREATE NAMESPACE many")
        self.addCleanup(self.root.sql, "DROP NAMESPACE many CASCADE")
        for name in names:
            self.root.sql("CREATE TABLE %s (id INT PRIMARY KEY) WITH (TYPE = 'USER')" % name)
        pipe = self.pipe()
        first = pipe.ask("resources/list")["result"]
        second = pipe.ask("resources/list", cursor=first["nextCursor"])["result"]
        self.assertNotIn("nextCursor", second)
        self.assertEqual([r["name"] for r in first["resources"] + second["resources"] if r["name"].startswith("many.")], names)

    def test_it_stays_the_user_that_it_began_as(self):
        self.new_user("dan")
        save = ("--user", "dan", "--password", USER_PASSWORD, "--save-credentials", "-c", "SELECT 1")
        self.ok(*save, login=False)
        pipe, who = self.pipe(command=self.command("mcp", login=False)), "SELECT current_user()"
        self.assertEqual(pipe.tool("query", sql=who)["rows"], [["dan"]])
        self.ok("--save-credentials", "-c", "ALTER USER 'dan' LOGOUT")
        self.assertIn("credentials of 'dan' have ended", pipe.refused("query", sql=who))
        self.ok(*save, login=False)
        self.assertEqual(pipe.tool("query", sql=who)["rows"], [["dan"]])

    def test_it_takes_a_replaced_token_from_a_profile_without_a_refresh_token(self):
        self.new_user("eve")

        def save():
            self.ok("--user", "eve", "--password", USER_PASSWORD, "--save-credentials", "-c", "SELECT 1", login=False)
            with open(os.path.join(self.home, ".kalam", "credentials.toml"), "r+") as f:
                text = re.sub(r"(?m)^refresh_.*$", "", f.read())
                f.seek(0)
                f.truncate()
                f.write(text)
        save()
        pipe, who = self.pipe(command=self.command("mcp", login=False)), "SELECT current_user()"
        self.assertEqual(pipe.tool("query", sql=who)["rows"], [["eve"]])
        self.root.sql("ALTER USER 'eve' LOGOUT")
        self.assertIn("credentials of 'eve' have ended", pipe.refused("query", sql=who))
        save()
        self.assertEqual(pipe.tool("query", sql=who)["rows"], [["eve"]])

    def test_it_sends_no_refresh_token_twice_if_its_profile_cannot_be_written(self):
        server = Server()
        set_clock = settable_clock(server)
        self.enterContext(server)
        url = "http://127.0.0.1:%d" % server.port
        self.ok("--save-credentials", "-c", "SELECT 1", url=url)
        pipe = self.pipe(command=["sh", "-c", 'trap "" XFSZ; ulimit -f 0; exec "$@"', "sh", *self.command("mcp", login=False, url=url)])
        for hours in (0, 25, 50, 75):
            set_clock(hours * 3600)
            self.assertEqual(pipe.tool("query", sql="SELECT 1")["rows"], [[1]])

    def test_it_does_not_repeat_a_refused_password_and_goes_on_with_the_new_one(self):
        self.new_user("fay")
        path = pathlib.Path(self.home, "password")
        path.write_text(USER_PASSWORD)
        pipe = self.pipe(command=self.command("mcp", "--user", "fay", "--password-file", str(path), login=False))
        self.assertIn("result", pipe.ask("resources/subscribe", uri=NOTES_URI))
        self.root.sql("ALTER USER fay SET PASSWORD 'another-password-2'; ALTER USER fay LOGOUT")
        self.assertEqual(pipe.updated(), NOTES_URI)  # that it cannot be followed
        for _ in range(12):
            self.assertIn("invalid credentials", pipe.refused("query", sql=NOTES))
        insert(self.server.login("fay", "another-password-2"), [1])
        path.write_text("another-password-2")
        self.assertEqual(len(pipe.tool("query", sql=NOTES)["rows"]), 1)
        self.assertEqual(pipe.updated(), NOTES_URI)

    def test_it_needs_credentials(self):
        self.assertIn("no credentials", self.fails("mcp", login=False))
        self.assertIn("Login failed", self.fails("mcp", "--user", "ann", "--password", "wrong", login=False))
        self.assertIn("every caller sends a token", self.fails("mcp", "--http", "1"))


class TestMcpRestart(McpCase):
    def restart(self, days):
        self.server.env.update(LD_PRELOAD=faketime_library(), FAKETIME="+%dd" % days, FAKETIME_DONT_FAKE_MONOTONIC="1")
        self.server.start()
        return self.server.login("ann", USER_PASSWORD)

    def test_it_outlives_the_server_and_its_tokens(self):
        self.ok("--user", "ann", "--password", USER_PASSWORD, "--save-credentials", "-c", "SELECT 1", login=False)
        stored, with_password = self.pipe(command=self.command("mcp", login=False)), self.pipe()
        for pipe in (stored, with_password):
            self.assertIn("result", pipe.ask("resources/subscribe", uri=NOTES_URI))
        cursor = stored.tool("wait_for_changes", sql=NOTES, timeout_seconds=0)["cursor"]
        self.server.kill()
        late = self.pipe()
        for pipe in (stored, late):
            self.assertIn(str(self.server.port), pipe.refused("query", sql=NOTES))
        insert(self.restart(days=2), [1])  # access tokens have expired
        self.assertEqual([stored.updated(), with_password.updated()], [NOTES_URI] * 2)
        self.assertEqual(stored.tool("wait_for_changes", sql=NOTES, cursor=cursor)["changes"], [{"type": "written", "row": {"id": 1, "body": "x"}}])
        self.assertEqual(late.tool("query", sql=NOTES)["rows"], [[1, "x"]])
        self.server.stop()
        insert(self.restart(days=30), [2])  # refresh tokens too
        self.assertEqual(with_password.updated(), NOTES_URI)
        self.assertEqual(len(with_password.tool("query", sql=NOTES)["rows"]), 2)
        self.assertIn("credentials", stored.refused("query", sql=NOTES))


class TestMcpCluster(KalamCase):
    def test_any_node_serves(self):
        cluster = self.enterContext(Cluster())
        follower = next(node for node in cluster.nodes if node is not cluster.leader())
        pipe = Pipe(self.command("mcp", url="http://127.0.0.1:%d" % follower.port), self.environment())
        self.addCleanup(pipe.close)
        pipe.tool("remember", text="east", vector=[1, 0])
        sql = "SELECT content FROM default.memories_root"
        # Live queries are answered from the node's own copy, which may be behind.
        until(lambda: pipe.ask("tools/call", name="wait_for_changes", arguments={"sql": sql, "cursor": "0"})["result"].get("structuredContent"),
              "the follower has the row")
        cursor = pipe.tool("wait_for_changes", sql=sql, timeout_seconds=0)["cursor"]
        self.assertIn("read-only", pipe.refused("query", sql="DELETE FROM default.memories_root WHERE id > 0"))
        pipe.tool("remember", text="north", vector=[0, 1])
        self.assertEqual(pipe.tool("wait_for_changes", sql=sql, cursor=cursor)["changes"][-1]["row"]["content"], "north")
        self.assertEqual(pipe.tool("recall", vector=[0, 2])["memories"][0]["text"], "north")


class TestMcpHttp(McpCase):
    def setUp(self):
        super().setUp()
        self.mcp = self.serve_http("--allow-origin", "https://app.example")

    def headers(self, user, session=None, **more):
        return {"Authorization": "Bearer " + user.token, **({"Mcp-Session-Id": session} if session else {}), **more}

    def post(self, user, session=None, method="ping", params=None, **headers):
        return self.mcp.request("POST", "/mcp", {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}, self.headers(user, session, **headers))

    def open(self, user):
        return self.post(user, method="initialize")[1]["mcp-session-id"]

    def stream(self, user, session):
        connection = self.mcp.connect()
        connection.request("GET", "/mcp", headers=self.headers(user, session))
        return self.enterContext(connection.getresponse())

    def connect_from(self, source):
        return self.enterContext(socket.create_connection(("127.0.0.1", self.mcp.port), 20, (source, 0)))

    def hold_streams(self, name, count):
        """Each stream keeps one connection busy. A user may have 16 sessions."""
        for n in range(count):
            if n % 16 == 0:
                self.root.sql("CREATE USER %s%d WITH PASSWORD '%s' ROLE user" % (name, n, USER_PASSWORD))
                user = self.server.login("%s%d" % (name, n), USER_PASSWORD)
            session = self.open(user)
            # The connection that opened the session may still count.
            until(lambda: self.stream(user, session).status == 200, "the stream is admitted")

    def next_uri(self, stream):
        return next(json.loads(line[6:]) for line in stream if line.startswith(b"data: "))["params"]["uri"]

    def test_a_session_is_its_owners(self):
        session = self.open(self.ann)
        self.assertEqual([self.post(self.ann, session)[0], self.post(self.bob, session)[0], self.post(self.ann)[0]], [200, 404, 400])
        for method in ("GET", "DELETE"):
            self.assertEqual(self.mcp.request(method, "/mcp", headers=self.headers(self.bob, session))[0], 404)
        for token in ("", "Bearer nonsense", "Basic YW5uOng="):
            status, headers, _ = self.post(self.ann, session, Authorization=token)
            self.assertEqual((status, headers["www-authenticate"][:6]), (401, "Bearer"))
        stream = self.stream(self.ann, session)
        self.assertEqual(self.mcp.request("DELETE", "/mcp", headers=self.headers(self.ann, session))[0], 200)
        self.assertEqual((stream.read(), self.post(self.ann, session)[0]), (b":\n\n", 404))

    def test_a_subscription_ends_with_its_token_and_goes_on_with_a_new_one(self):
        eve = self.new_user("eve")
        session = self.open(eve)
        self.post(eve, session, "resources/subscribe", {"uri": NOTES_URI})
        insert(eve, [1])
        stream = self.stream(eve, session)
        self.assertEqual(self.next_uri(stream), NOTES_URI)  # kept for the stream
        self.root.sql("ALTER USER 'eve' LOGOUT")
        self.assertEqual(self.next_uri(stream), NOTES_URI)  # that it cannot be followed
        self.assertEqual(self.post(eve, session)[0], 401)
        eve = self.server.login("eve", USER_PASSWORD)
        insert(eve, [2])
        self.assertEqual(self.post(eve, session)[0], 200)
        self.assertEqual(stream.read(64).strip(), b"", "it was opened with the old token")
        self.assertEqual(self.next_uri(self.stream(eve, session)), NOTES_URI)
        self.mcp.process.terminate()
        self.assertEqual(self.mcp.process.wait(10), 0)

    def test_a_stream_without_subscriptions_ends_with_its_token(self):
        mia = self.new_user("mia")
        meta = {"io.modelcontextprotocol/protocolVersion": "2026-07-28"}
        connection = self.mcp.connect()
        connection.request("POST", "/mcp", json.dumps({"jsonrpc": "2.0", "id": 1, "method": "subscriptions/listen", "params": {"notifications": {}, "_meta": meta}}),
                           self.headers(mia, **{"Content-Type": "application/json", "Mcp-Protocol-Version": "2026-07-28", "Mcp-Method": "subscriptions/listen"}))
        streams = [self.enterContext(connection.getresponse()), self.stream(mia, self.open(mia))]
        self.root.sql("DROP USER mia")
        for stream in streams:
            self.assertEqual(stream.status, 200)
            self.assertLess(len(list(itertools.islice(stream, 7))), 7)  # lines; each keep-alive has two

    def test_pages_of_other_origins_are_refused(self):
        for origin in ("https://evil.example", "null", "http://127.0.0.1:%d" % self.mcp.port, ""):
            self.assertEqual(self.post(self.ann, method="initialize", Origin=origin)[0], 403)
        for status, headers, _ in (self.post(self.ann, method="initialize", Origin="https://app.example"),
                                   self.mcp.request("OPTIONS", "/mcp", headers={"Origin": "https://app.example"})):
            self.assertEqual((status, headers["access-control-allow-origin"]), (200, "https://app.example"))
        with self.assertRaises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.2", self.mcp.port))

    def test_an_address_that_sends_bad_tokens_is_throttled_alone(self):
        stranger = {"X-Forwarded-For": "198.51.100.1, 2001:db8::1", "Authorization": "Bearer nonsense"}
        statuses = [self.post(self.ann, **stranger)[0] for _ in range(40)]
        self.assertEqual(statuses[:20], [401] * 20)
        self.assertIn(429, statuses)
        self.assertIn(429, [self.post(self.ann, **{**stranger, "X-Forwarded-For": "2001:db8::2"})[0] for _ in range(5)])
        self.assertEqual(self.post(self.ann, method="initialize", **{"X-Forwarded-For": "198.51.100.1"})[0], 200)

    def test_idle_connections_leave_room_for_others(self):
        silent = [self.connect_from("127.0.0.2") for _ in range(130)]
        self.assertIn(b" 503 ", silent[0].recv(100))
        kept = 0
        for _ in range(130):
            connection = self.mcp.connect()
            self.addCleanup(connection.close)
            connection.request("PUT", "/mcp", headers=self.headers(self.ann))
            response = connection.getresponse()
            self.assertEqual((response.status, bool(response.read())), (405, True))
            kept += not response.will_close
        self.assertEqual(kept, 8)
        self.assertEqual(self.post(self.bob, method="initialize")[0], 200)

    def test_requests_sessions_and_connections_are_bounded(self):
        self.assertEqual(self.post(self.ann, params={"x": "y" * 2000000})[0], 413)
        self.assertEqual(self.post(self.ann, Long="y" * 40000)[0], 413)
        self.assertEqual(self.post(self.ann, method="initialize", **{"Content-Type": "text/plain"})[0], 415)
        status, _, body = self.post(self.ann, method="tools/list", params={"_meta": {"io.modelcontextprotocol/protocolVersion": "2026-07-28"}})
        self.assertEqual((status, json.loads(body)["error"]["code"]), (400, -32020))
        of_bob = self.open(self.bob)
        sessions = [self.open(self.ann) for _ in range(17)]
        self.assertEqual([self.post(self.ann, sessions[0])[0], self.post(self.ann, sessions[1])[0], self.post(self.bob, of_bob)[0]], [404, 200, 200])

    def test_connections_with_a_request_are_bounded(self):
        self.hold_streams("full", 128)
        self.assertEqual(self.post(self.bob, method="initialize")[0], 503)

    def test_silent_connections_give_way_to_a_caller_of_their_own_address(self):
        slow = self.connect_from("127.0.0.3")
        silent = [self.connect_from("127.0.0.1") for _ in range(140)]
        for evicted in silent[:93]:
            self.assertIn(b" 503 ", evicted.recv(100))
        self.assertEqual(self.post(self.ann, method="initialize")[0], 200)
        # The oldest connection has kept its place, because its address has no other.
        slow.sendall(b"OPTIONS /mcp HTTP/1.1\r\nHost: here\r\n\r\n")
        self.assertIn(b" 200 ", slow.recv(100))

    def test_silent_connections_of_many_addresses_give_way_while_most_threads_are_busy(self):
        self.hold_streams("busy", 96)
        silent = [self.connect_from("127.0.1.%d" % n) for n in range(1, 49)]
        callers = [self.connect_from("127.0.0.1") for _ in range(8)]
        for evicted in silent[:8]:
            self.assertIn(b" 503 ", evicted.recv(100))
        for caller in callers:
            caller.sendall(b"OPTIONS /mcp HTTP/1.1\r\nHost: here\r\n\r\n")
            self.assertIn(b" 200 ", caller.recv(100))


class TestMcpAddresses(KalamCase):
    def test_the_database_counts_requests_for_the_callers_address(self):
        with Server(extra="[rate_limit]\nmax_requests_per_ip_per_sec = 2\n") as server:
            mcp = Address(free_port())
            self.start("mcp", "--http", str(mcp.port), login=False, url="http://127.0.0.1:%d" % server.port).stderr.readline()
            bearer = {"Authorization": "Bearer " + server.login().token}
            self.assertIn(429, [mcp.request("PUT", "/mcp", headers={**bearer, "X-Forwarded-For": "198.51.100.1"})[0] for _ in range(15)])
            self.assertEqual(mcp.request("PUT", "/mcp", headers={**bearer, "X-Forwarded-For": "198.51.100.2"})[0], 405)
