"""Backslash commands, consume mode and credentials."""
import base64
import json
import os
import re
import select
import signal
import socket
import stat
import time

from kalamcli import ServedCase
from kalamdb import PASSWORD
from scripted import Script, forward, read_head
from test_jobs import wait_for


class TestKalamCommands(ServedCase):
    def test_info_has_all_its_sections(self):
        out = self.ok("-c", "\\info")
        sections = re.findall(r"^([A-Z][A-Za-z ]*)$", out, re.M)
        self.assertEqual(sections, ["Connection", "Server", "Cluster", "CLI Config", "History", "Client", "Statistics",
                                    "Credentials"])
        for row in ("Server URL:", "User ID:", "Connected:", "Session time:", "Version:", "API Version:"):
            self.assertIn(row, out)
        self.assertRegex(out, r"Mode: +Standalone")
        self.assertEqual(self.ok("-c", "\\session").splitlines()[0], "Connection")

    def test_an_option_without_a_value_does_not_swallow_the_next(self):
        for args in (("mcp", "--memory-table=", "--read-only"), ("--config", "--user=ann", "-c", "SELECT 1"), ("--config=", "--json", "-c", "SELECT 1")):
            r = self.kalam(*args)
            self.assertEqual((r.returncode, "has no value" in r.stderr), (2, True), r.stderr)
        self.ok("-c", "-- a comment\nSELECT 1")

    def test_a_configuration_that_is_named_must_exist(self):
        self.assertIn("No such file", self.fails("--config", self.home + "/mistyped.toml", "-c", "SELECT 1"))

    def test_a_password_without_a_user_does_not_lead_to_the_stored_login(self):
        self.ok("--save-credentials", "-c", "SELECT 1")
        self.assertIn("a password needs --user", self.kalam("--password", "of ann", "-c", "SELECT 1", login=False).stderr)

    def test_info_of_someone_without_rights(self):
        self.root.sql("CREATE USER 'info_user' WITH PASSWORD 'pw' ROLE user")
        out = self.ok("--user", "info_user", "--password", "pw", "-c", "\\info", login=False)
        self.assertRegex(out, r"Cluster: +unknown")

    def test_sessions_and_stats(self):
        self.assertIn("session_id", self.ok("-c", "\\sessions"))
        out = self.ok("--csv", "-c", "\\metrics")
        self.assertTrue(out.startswith("metric_name,metric_value\n"))
        for name in ("server_workers_effective,", "max_connections,"):
            self.assertRegex(out, "(?m)^" + name + r"\d+$")

    def test_as_doubles_quotes_and_takes_quoted_users(self):
        self.root.sql("CREATE USER 'o''hara' WITH PASSWORD 'pw' ROLE user")
        for text in ("\\as o'hara SELECT CURRENT_USER() AS who;;", "\\as \"o'hara\" SELECT CURRENT_USER() AS who"):
            self.assertEqual(self.ok("--csv", "-c", text), "who\no'hara\n")

    def test_flush_says_what_the_server_answers(self):
        r = self.kalam("-c", "\\flush")
        self.assertIn("Storage flushing all tables in current namespace...", r.stdout)
        if r.returncode == 0:
            self.assertIn("Storage flush completed successfully", r.stdout)
        else:
            self.assertIn("Error: ", r.stderr)

    def test_tables_leave_out_what_people_did_not_ask_for(self):
        self.root.sql("CREATE TABLE default.plain (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        self.root.sql("INSERT INTO default.plain VALUES (1, 'a')")
        self.assertNotIn("_seq", self.ok("-c", "SELECT * FROM default.plain"))
        self.assertIn("_seq", self.ok("-c", "SELECT _seq, id FROM default.plain"))
        self.assertIn("_seq", self.ok("--csv", "-c", "SELECT * FROM default.plain"))

    def test_a_transaction_lasts_until_it_is_ended(self):
        self.root.sql("CREATE TABLE default.tx (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        count = "SELECT COUNT(*) FROM default.tx"
        self.ok(text="BEGIN;\nINSERT INTO default.tx VALUES (1);\nROLLBACK;\n")
        self.assertEqual(self.root.value(count), "0")
        self.ok("-f", self.write("tx.sql", "BEGIN;\nINSERT INTO default.tx VALUES (1);\nINSERT INTO default.tx VALUES (2);\nCOMMIT;\n"))
        self.assertEqual(self.root.value(count), "2")
        r = self.kalam(text="BEGIN;\nINSERT INTO default.tx VALUES (3);\nSELECT nope;\nCOMMIT;\nBEGIN;\nINSERT INTO default.tx VALUES (4);\n")
        self.assertIn("was rolled back, because one of its statements had failed", r.stderr)
        self.assertIn("the transaction was not committed", r.stderr)
        self.assertEqual(self.root.value(count), "2")
        # Also what nobody could read: what follows does not fall out of the transaction.
        r = self.kalam(text="BEGIN;\nINSERT INTO default.tx VALUES (5);\nSELEC;\nINSERT INTO default.tx VALUES (6);\nROLLBACK;\n")
        self.assertNotIn("ROLLBACK requires", r.stderr)
        self.assertEqual(self.root.value(count), "2")
        self.assertIn("the transaction was not committed", self.fails("-c", "BEGIN; INSERT INTO default.tx VALUES (7)"))
        # What the shell asks for itself takes no part.
        self.root.sql("CREATE USER 'tx_user' WITH PASSWORD 'pw' ROLE user; CREATE TABLE default.own_tx (id INT PRIMARY KEY) WITH (TYPE = 'USER')")
        self.ok("--user", "tx_user", "--password", "pw", login=False, text="BEGIN;\nINSERT INTO default.own_tx VALUES (1);\n\\info\nCOMMIT;\n")
        self.assertEqual(self.root.value("EXECUTE AS USER 'tx_user' (SELECT COUNT(*) FROM default.own_tx)"), "1")

    def test_a_statement_that_is_too_long_for_the_server_fails_its_transaction(self):
        self.root.sql("CREATE TABLE default.whole (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        begin = "BEGIN;\nINSERT INTO default.whole VALUES (1, '');\nINSERT INTO default.whole VALUES (2, '"
        self.assertIn("nothing was committed", self.kalam(text=begin + "x" * (3 << 20) + "');\nCOMMIT;\n").stderr)
        self.assertEqual(self.kalam(text=begin + "x" * (17 << 20) + "\nCOMMIT;\n');\nCOMMIT;\n").returncode, 1)
        done = self.kalam(text=begin.replace("\n", " ") + "x" * (3 << 20) + "');\nINSERT INTO default.whole VALUES (3, '');\nROLLBACK;\nSELECT 'goes on';\n")
        self.assertIn("goes on", done.stdout)
        self.kalam(text="BEGIN;\nINSERT INTO default.whole VALUES (4, '');\n\\i /no/such.sql\nCOMMIT;\n")
        self.assertEqual(self.root.rows("SELECT id FROM default.whole"), [])

    def test_names_lists_and_files(self):
        self.assertIn("default", self.ok("-c", "\\l"))
        self.assertEqual(self.ok("--csv", "-c", "\\dt system.job*").count("\n"), 3)
        self.assertIn("root", self.ok("-c", "\\du"))
        self.root.sql("CREATE TABLE default.wall (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); "
                      "CREATE POLICY for_all ON default.wall FOR SELECT TO user USING (true)")
        self.assertIn("for_all", self.ok("-c", "\\dp"))
        path = os.path.join(self.server.directory, "few.sql")
        with open(path, "w") as file:
            file.write("SELECT 1 AS one; SELECT 2 AS two")
        self.assertRegex(self.ok("-c", "\\i " + path), r"(?s)one.*two")
        piped = self.kalam(text="\\x\nSELECT 1 AS one;\n")
        self.assertIn("── row 1 ──", piped.stdout)

    def test_the_password_may_come_from_the_environment(self):
        self.root.sql("CREATE USER 'quiet' WITH PASSWORD 'pw-of-the-quiet' ROLE user")
        out = self.ok("--user", "quiet", "--csv", "-c", "SELECT CURRENT_USER() AS who", login=False, env={"KALAMDB_PASSWORD": "pw-of-the-quiet"})
        self.assertEqual(out, "who\nquiet\n")

    def test_history_is_a_notice_outside_the_shell(self):
        r = self.kalam("-c", "\\h")
        self.assertEqual((r.returncode, r.stdout), (0, ""))
        self.assertIn("history", r.stderr)

    def test_cluster_list_of_a_single_server(self):
        out = self.ok("-c", "\\cluster list")
        for text in ("CLUSTER OVERVIEW", "Mode: Standalone", "Nodes: 1 total, 1 active, 0 offline", "NODES", "(this node)"):
            self.assertIn(text, out)
        self.assertNotIn("GROUP", out)
        self.assertEqual(self.ok("-c", "\\cluster ls;").splitlines()[:5], out.splitlines()[:5])
        self.assertIn("Mode: Standalone", self.ok("-c", "\\cluster list groups"))
        self.assertTrue(self.ok("--csv", "-c", "\\cluster list").startswith("cluster_id,node_id,role,"))
        self.assertTrue(self.ok("--csv", "-c", "\\cluster list groups").startswith("group_id,group_type,"))

    def test_cluster_actions_show_the_servers_refusal(self):
        for text in ("snapshot", "purge --upto 5", "purge 5", "trigger-election", "trigger election", "transfer-leader 2",
                     "transfer leader 2", "rebalance", "stepdown", "step-down", "clear", "join 2 h:1 h:2"):
            self.assertRegex(self.fails("-c", "\\cluster " + text), "^Error: [A-Z]", text)
        for text, message in (("", "\\cluster requires a subcommand"), ("purge", "requires a log index"),
                              ("purge x", "requires a log index"), ("transfer-leader", "requires a node id"),
                              ("join 2 h:1", "\\cluster join requires"), ("list x", "Unknown cluster subcommand: list x"),
                              ("nope", "Unknown cluster subcommand: nope")):
            self.assertIn("Error: Parse error: ", self.fails("-c", "\\cluster " + text))
            self.assertIn(message, self.fails("-c", "\\cluster " + text))

    def test_a_cluster_command_with_further_words_is_not_sent(self):
        for text in ("stepdown --help", "snapshot now", "remove 2 3", "drain 2 --dry-run", "purge --upto 5 6", "transfer leader 2 3", "join 2 h:1 h:2 h:3"):
            self.assertIn("Error: Parse error: ", self.fails("-c", "\\cluster " + text), text)

    def replying(self, *tables):
        """A server that answers its SQL requests with these tables of (columns, rows), one after the other."""
        bodies = [json.dumps({"status": "success", "took": 1, "results": [{
            "schema": [{"name": n, "data_type": "Text", "index": i} for i, n in enumerate(columns)], "rows": rows,
            "row_count": len(rows)}]}).encode() for columns, rows in tables]

        def serve(connection, n):
            read_head(connection)
            body = bodies[n - 1]
            connection.sendall(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n" % len(body) + body)
            connection.close()
        server = Script(serve)
        self.addCleanup(server.close)
        return server.url

    def summary(self, command, *tables, exit_code=0):
        r = self.kalam("--token", "x", "-c", "\\cluster " + command, login=False, url=self.replying(*tables))
        self.assertEqual(r.returncode, exit_code, r.stdout + r.stderr)
        return r.stdout

    def test_nothing_that_was_typed_is_dropped_silently(self):
        self.assertIn("takes no argument", self.fails("-c", "\\delete-credentials prod"))
        self.assertIn("Meta Commands", self.ok("-c", "\\help -- a comment is no argument"))
        self.assertIn("requires a directory", self.fails("-c", "\\backup -- to where?"))
        for text in ("\\format csv -- for the script", "\\format csv --note", "\\format /* a /* b */ c */ csv", "\\l /* all */", "\\l; --all"):
            self.ok("-c", text)
        self.assertIn("47", self.ok("-c", "\\i %s -- a note" % self.write("it's--a.sql", "SELECT 47")))
        self.assertIn("48", self.ok("-c", "\\i %s -- Bob's file" % self.write("it's.sql", "SELECT 48")))
        self.assertIn("49", self.ok("-c", "\\i '%s' -- Bob's file" % self.write("a -- b.sql", "SELECT 49")))
        self.assertEqual(self.ok("-c", "\\q now"), "Goodbye!\n")
        self.assertIn("takes one line", self.fails("-c", "\\o out.txt\nSELECT 1;"))
        for mode in ("--list-subscriptions", "--show-credentials", "--update-credentials", "doctor"):
            self.assertIn("with another mode", self.fails("-c", "SELECT 1", mode))
        self.assertIn("--url with --host or --port", self.fails("-p", "1", "-c", "SELECT 1"))
        self.assertEqual(self.ok("--csv", "-c", "\\as root SELECT 1 AS a -- note"), "a\n1\n")
        self.root.sql("CREATE USER bracket WITH PASSWORD '[a,b-Password-1]' ROLE user")
        self.ok("--user", "bracket", "--password", "[a,b-Password-1]", "-c", "SELECT 1", login=False)

    def test_cluster_actions_are_summed_up(self):
        columns = ["action", "group_id", "success", "error", "snapshot_index", "target_node_id", "upto", "snapshots_dir"]
        out = self.summary("snapshot", (columns, [["snapshot", "meta", True, None, "42", None, None, "/data/snapshots"],
                                                  ["snapshot", "user_data:1", False, "no quorum", None, None, None, "/data/snapshots"]]), exit_code=1)
        self.assertEqual(out.splitlines(), ["Cluster snapshot completed: 1/2 groups succeeded", "Snapshots directory: /data/snapshots",
                                            "  - meta: index 42", "Failed groups:", "  ✗ user_data:1: no quorum"])
        out = self.summary("transfer-leader 2", (columns, [["transfer_leader", "g%d" % i, False, "e", None, "2", None, None]
                                                           for i in range(15)]), exit_code=1)
        self.assertIn("Cluster transfer leader completed: 0/15 groups succeeded\nTarget node: 2\n", out)
        self.assertIn("... and 5 more", out)

    def test_cluster_list_of_several_nodes(self):
        nodes = (["cluster_id", "node_id", "role", "status", "rpc_addr", "api_addr", "is_self", "is_leader", "groups_leading",
                  "total_groups", "current_term", "replication_lag"],
                 [["prod", "1", "leader", "active", "a:1", "a:2", True, True, "3", "5", "7", None],
                  ["prod", "2", "follower", "offline", "b:1", "b:2", False, False, "0", "5", "7", "12"]])
        groups = (["group_id", "group_type", "current_term", "last_applied", "snapshot", "state", "current_leader"],
                  [["10", "meta", "7", "90", "80", "Leader", "1"], ["101", "user_data", "7", "9", None, "Leader", "1"],
                   ["200", "shared_data", "7", "9", None, "Follower", "2"]])
        out = self.summary("list", nodes, groups)
        for text in ("Cluster: prod", "Mode: Cluster", "Nodes: 2 total, 1 active, 1 offline", "node 1 leader active a:2 (leader)",
                     "leads 3/5 groups", "lag 12", "GROUP STATUS SUMMARY", "user_data: 1 Leader", "GROUP SAMPLE"):
            self.assertIn(text, out)
        for label in ("Meta", "U1", "S0"):
            self.assertRegex(out, r"(?m)^  %s +(Leader|Follower)" % label)


class TestKalamCredentials(ServedCase):
    def test_commands_show_store_and_forget(self):
        path = os.path.join(self.home, ".kalam", "credentials.toml")
        self.assertIn("No credentials stored for this instance", self.ok("-c", "\\show-credentials"))
        self.assertEqual(self.ok("-c", "\\update-credentials root " + PASSWORD), "Logging in...\n✓ Credentials updated successfully\n")
        self.assertEqual(stat.S_IMODE(os.stat(path).st_mode), 0o600)
        out = self.ok("-c", "\\credentials")
        for text in ("Stored Credentials\n", "  Instance: local\n", "  User: root\n", "  JWT Token: [redacted]\n", path):
            self.assertIn(text, out)
        for _ in range(2):
            self.assertEqual(self.ok("-c", "\\delete-credentials"), "✓ Credentials deleted successfully\n")
        self.assertIn("Error: Configuration error: Login failed: invalid credentials", self.fails("-c", "\\update-credentials root wrong"))
        self.assertIn("Parse error: \\update-credentials requires", self.fails("-c", "\\update-credentials root"))

    def test_a_password_is_not_cut_at_a_blank(self):
        text = self.fails("-c", "\\update-credentials root %s horse" % PASSWORD)
        self.assertIn("Parse error: ", text)
        self.assertNotIn("horse", text)

    def test_options_show_store_and_forget(self):
        out = self.ok("--update-credentials", "--instance", "prod")
        self.assertIn("Successfully logged in and saved credentials for instance 'prod'\nToken expires: ", out)
        self.assertIn("Refresh token expires: ", out)
        self.assertEqual(self.ok("--list-instances"), "Stored credential instances:\n  • prod (user: root)\n")
        out = self.ok("--show-credentials", "--instance", "prod")
        for text in ("Instance: prod", "User: root", "JWT Token: [redacted]", "Refresh Token: [redacted]", "Server URL: " + self.url):
            self.assertIn(text, out)
        self.assertEqual(self.ok("--show-credentials"), "No credentials stored for instance 'local'\n")
        for _ in range(2):
            self.assertEqual(self.ok("--delete-credentials", "--instance", "prod"), "Deleted credentials for instance 'prod'\n")
        self.assertEqual(self.ok("--list-instances"), "No stored credentials\n")
        self.assertIn("Error: Configuration error: Login failed: ",
                      self.fails("--update-credentials", "--user", "root", "--password", "x", login=False))


class TestKalamConsume(ServedCase):
    def test_arguments_are_checked_first(self):
        for args, message in ((("--consume",), "Configuration error: --topic is required for consume mode"),
                              (("--consume", "--topic", "a.t", "--from", "x"), "Parse error: Invalid --from value: x. "),
                              (("-c", "\\consume"), "Parse error: \\consume requires a topic"),
                              (("-c", "\\consume a.t --nope 1"), "Parse error: Unknown option for \\consume: --nope"),
                              (("-c", "\\consume a.t --group"), "Parse error: --group requires a value"),
                              (("-c", "\\consume a.t --limit x"), "Parse error: Invalid --limit value: x"),
                              (("-c", "\\consume a.t b.t"), "Parse error: \\consume takes one topic")):
            self.assertIn("Error: " + message, self.fails(*args, "--token", "x", login=False, url="http://127.0.0.1:1"))
        self.assertEqual(self.kalam("--topic", "a.t").returncode, 2)

    def test_a_group_goes_on_where_it_ended_and_looking_leaves_nothing(self):
        root = self.server.login()
        root.sql("CREATE NAMESPACE a; CREATE TABLE a.rows (id INT PRIMARY KEY); CREATE TOPIC a.t;"
                 "ALTER TOPIC a.t ADD SOURCE a.rows ON INSERT WITH (payload = 'key'); INSERT INTO a.rows VALUES (1), (2), (3)")

        def consumed(limit, *args):
            r = self.kalam("--consume", "--topic", "a.t", "--from", "earliest", "--json", "--consume-limit", str(limit), *args)
            return [json.loads(line)["payload"]["id"] for line in r.stdout.splitlines()]
        self.assertEqual(consumed(3), [1, 2, 3])
        self.assertEqual(root.rows("SELECT * FROM system.consumer_groups"), [])
        self.assertEqual([consumed(2, "--group", "g"), consumed(1, "--group", "g")], [[1, 2], [3]])
        self.assertIn("has the partitions 0 to 0", self.kalam("--consume", "--topic", "a.t", "--partition", "1").stderr)
        root.sql("CREATE TOPIC a.wide PARTITIONS 3; ALTER TOPIC a.wide ADD SOURCE a.rows ON UPDATE; ALTER TABLE a.rows ADD COLUMN n INT; UPDATE a.rows SET n = 1 WHERE id > 0")
        r = self.kalam("--consume", "--topic", "a.wide", "--from", "earliest", "--json", "--consume-limit", "3", "--group", "wide")
        self.assertGreater(len({json.loads(line)["partition"] for line in r.stdout.splitlines()}), 1)
        self.assertEqual(root.value("SELECT SUM(lag) FROM system.consumer_groups WHERE group_id = 'wide'"), "0")
        # One that runs on acknowledges what it has printed.
        running = self.start("--consume", "--topic", "a.t", "--from", "earliest", "--group", "on")
        wait_for(lambda: root.rows("SELECT last_acked_offset FROM system.topic_offsets WHERE group_id = 'on'") == [["2"]])
        self.assertIsNone(running.poll())

    def test_a_batch_whose_answer_was_lost_is_not_acknowledged(self):
        root = self.server.login()
        root.sql("CREATE NAMESPACE b; CREATE TABLE b.rows (id INT PRIMARY KEY); CREATE TOPIC b.t; ALTER TOPIC b.t ADD SOURCE b.rows ON INSERT;"
                 "INSERT INTO b.rows SELECT i FROM generate_series(1, 4) i")

        def serve(connection, n):
            if n > 1:
                return forward(connection, self.server.port)
            with connection, socket.create_connection(("127.0.0.1", self.server.port)) as far:
                polled = False
                while True:
                    source = select.select([connection, far], [], [])[0][0]
                    data = source.recv(65536)
                    if not data or (polled and source is far):
                        return
                    polled = polled or b"/topics/consume" in data
                    (connection if source is far else far).sendall(data)
        proxy = Script(serve)
        self.addCleanup(proxy.close)
        self.addCleanup(root.sql, "DROP TOPIC b.t")
        out = self.ok("--consume", "--topic", "b.t", "--from", "earliest", "--json", "--consume-limit", "2", "--group", "lost", url=proxy.url)
        self.assertEqual([json.loads(line)["offset"] for line in out.splitlines()], [2, 3])
        self.assertEqual(root.rows("SELECT last_acked_offset FROM system.topic_offsets WHERE group_id = 'lost' AND last_acked_offset >= 0"), [])

    def topic(self, *batches):
        """A server that answers polls with these lists of messages (or an HTTP status), then with empty ones."""
        left = list(batches)
        asked = []

        def serve(connection, _):
            while True:
                head, _, body = read_head(connection).partition("\r\n\r\n")
                length = int(re.search(r"(?i)content-length: (\d+)", head).group(1))
                while len(body) < length:
                    body += connection.recv(65536).decode()
                asked.append((head.split(" ")[1], json.loads(body)))
                status, answer = 200, {"success": True, "acknowledged_offset": 0}
                if "/consume" in head:
                    batch = left.pop(0) if left else []
                    if isinstance(batch, int):
                        status, answer = batch, {"error": "Topic 'a.t' does not exist", "code": "X"}
                    else:
                        answer = {"messages": [{"topic_id": "a.t", "partition_id": 0, "offset": o, "key": None, "timestamp_ms": 1, "op": op,
                                                "payload": base64.b64encode(json.dumps(p).encode()).decode()} for o, op, p in batch],
                                  "next_offset": batch[-1][0] + 1 if batch else 0, "has_more": False}
                data = json.dumps(answer).encode()
                connection.sendall(b"HTTP/1.1 %d X\r\nContent-Length: %d\r\n\r\n" % (status, len(data)) + data)
        server = Script(serve)
        self.addCleanup(server.close)
        return server.url, asked

    def consume(self, url, *args):
        return self.kalam("--token", "x", "--consume", "--topic", "a.t", *args, login=False, url=url)

    MESSAGES = ([(7, "Insert", {"id": 1, "v": 'a,"b"'})], [(8, "Delete", {"id": 1})])

    def test_messages_are_printed_and_acknowledged(self):
        url, asked = self.topic(*self.MESSAGES)
        r = self.consume(url, "--group", "g", "--from", "earliest", "--consume-limit", "2")
        self.assertEqual(r.returncode, 0, r.stderr)
        self.assertEqual(r.stdout.splitlines()[:-1], [
            "Consuming from topic: a.t", "Consumer group: g", "Starting from: earliest", "Limit: 2 messages", "Press Ctrl+C to stop...",
            '[offset=7] INSERT: {"id":1,"v":"a,\\"b\\""}', '[offset=8] DELETE: {"id":1}', "Committing offsets... ✓ Committed offset: 8"])
        self.assertRegex(r.stdout.splitlines()[-1], r"^Consumed 2 message\(s\)\. Last offset: 8\. Duration: \d+\.\d\ds$")
        self.assertEqual([(path, body.get("start"), body.get("limit")) for path, body in asked],
                         [("/v1/api/topics/consume", "Earliest", 2), ("/v1/api/topics/ack", None, None),
                          ("/v1/api/topics/consume", "Earliest", 1), ("/v1/api/topics/ack", None, None)])
        self.assertEqual(asked[3][1], {"topic_id": "a.t", "group_id": "g", "partition_id": 0, "upto_offset": 8,
                                       "consumer_id": asked[0][1]["consumer_id"]})

    def test_json_and_csv_hold_nothing_but_messages(self):
        r = self.consume(self.topic(*self.MESSAGES)[0], "--group", "g", "--consume-limit", "2", "--json")
        self.assertEqual([json.loads(line) for line in r.stdout.splitlines()],
                         [{"offset": 7, "operation": "INSERT", "payload": {"id": 1, "v": 'a,"b"'}}, {"offset": 8, "operation": "DELETE", "payload": {"id": 1}}])
        r = self.consume(self.topic(*self.MESSAGES)[0], "--group", "g", "--consume-limit", "2", "--csv")
        self.assertEqual(r.stdout, 'offset,operation,payload\n7,INSERT,"{""id"":1,""v"":""a,\\""b\\""""}"\n8,DELETE,"{""id"":1}"\n')

    def test_without_a_group_nothing_is_acknowledged(self):
        url, asked = self.topic(*self.MESSAGES)
        r = self.consume(url, "--consume-limit", "2")
        self.assertEqual(r.returncode, 0)
        self.assertIn("no --group", r.stderr)
        self.assertNotIn("Committing", r.stdout)
        self.assertEqual([path for path, _ in asked], ["/v1/api/topics/consume"] * 2)
        self.assertEqual(asked[0][1]["group_id"], asked[1][1]["group_id"])

    def test_the_timeout_ends_it(self):
        begun = time.monotonic()
        r = self.consume(self.topic()[0], "--group", "g", "--consume-timeout", "1")
        self.assertLess(time.monotonic() - begun, 10)
        self.assertEqual(r.returncode, 0)
        self.assertIn("Timeout reached", r.stdout)
        self.assertIn("Committing offsets... none, as no message came", r.stdout)

    def test_a_new_group_begins_in_all_partitions_at_once_and_for_good(self):
        root = self.server.login()
        self.addCleanup(lambda: self.server.login().sql("DROP TOPIC default.parts"))
        root.sql("CREATE SHARED TABLE default.spread (id INT PRIMARY KEY); CREATE TOPIC default.parts PARTITIONS 4;"
                 "ALTER TOPIC default.parts ADD SOURCE default.spread ON INSERT; INSERT INTO default.spread VALUES (0)")
        self.assertIn("Consumed 0 message", self.kalam("--consume", "--topic", "default.parts", "--group", "g", "--consume-timeout", "1").stdout)
        root.sql("INSERT INTO default.spread SELECT g FROM generate_series(1, 20) g")
        self.server.stop()
        self.server.start()
        root = self.server.login()
        self.assertIn("Consumed 20 message", self.kalam("--consume", "--topic", "default.parts", "--group", "g", "--consume-limit", "20", "--consume-timeout", "20").stdout)
        self.assertEqual(root.value("SELECT sum(lag) FROM system.consumer_groups WHERE topic_id = 'default.parts'"), "0")

    def test_so_does_one_that_begins_at_the_earliest(self):
        root = self.server.login()
        self.addCleanup(lambda: self.server.login().sql("DROP TOPIC default.early"))
        root.sql("CREATE SHARED TABLE default.many (id INT PRIMARY KEY); CREATE TOPIC default.early PARTITIONS 4;"
                 "ALTER TOPIC default.early ADD SOURCE default.many ON INSERT; INSERT INTO default.many SELECT g FROM generate_series(1, 40) g")
        consume = ("--consume", "--topic", "default.early", "--group", "g", "--consume-timeout", "20", "--consume-limit")
        self.ok(*consume, "5", "--from", "earliest")
        self.server.stop()
        self.server.start()
        self.assertIn("Consumed 35 message", self.ok(*consume, "35"))

    def test_a_timeout_after_an_error_is_a_failure(self):
        self.assertEqual(self.consume(self.topic(404, 404)[0], "--group", "g", "--consume-timeout", "1").returncode, 1)

    def test_three_errors_in_a_row_end_it(self):
        url, asked = self.topic(404, 404, [(1, "Insert", {})], 404, 404, 404)
        r = self.consume(url, "--group", "g")
        self.assertEqual(r.returncode, 1)
        self.assertEqual(r.stderr.count("❌ Topic 'a.t' not found"), 5)
        self.assertIn("❌ Too many consecutive errors. Exiting.", r.stderr)
        self.assertIn("✓ Committed offset: 1", r.stdout)
        r = self.consume(self.topic(403)[0], "--group", "g")
        self.assertEqual(r.returncode, 1)
        self.assertIn("Error: Server error (403): ", r.stderr)

    def test_ctrl_c_acknowledges_and_ends_it(self):
        url, asked = self.topic(*self.MESSAGES)
        p = self.start("--token", "x", "-c", "\\consume a.t --group g --from 7", login=False, url=url)
        self.line(p, "offset=8")
        p.send_signal(signal.SIGINT)
        self.assertEqual(p.wait(30), 0)
        self.assertIn("✓ Committed offset: 8", p.stdout.read())
        self.assertEqual(asked[0][1]["start"], {"Offset": 7})
