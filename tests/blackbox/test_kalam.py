"""The command line: what people type, what scripts read, and how it ends."""
import json
import os
import re
import select
import shutil
import signal
import stat
import subprocess
import time
import unittest

from kalamcli import KALAM, ServedCase
from kalamdb import BINARIES, PASSWORD, Server
from scripted import Script, forward, read_head
from test_accounts import claims_of, forge


class TestKalam(ServedCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.root.sql("CREATE NAMESPACE cli")
        cls.root.sql("CREATE TABLE cli.notes (id INT PRIMARY KEY, body TEXT) WITH (TYPE = 'SHARED')")
        cls.root.sql("INSERT INTO cli.notes (id, body) VALUES (1, 'a,b'), (2, NULL)")
        cls.root.sql("CREATE USER 'plain' WITH PASSWORD 'plain-pw' ROLE user")

    def test_version_has_three_lines_and_help_names_the_terminal(self):
        lines = self.ok("--version").splitlines()
        self.assertEqual(len(lines), 3)
        self.assertTrue(lines[0].startswith("kalam "))
        self.assertTrue(lines[1].startswith("Commit: "))
        self.assertTrue(lines[2].startswith("Built: "))
        self.assertIn("Interactive SQL terminal", self.ok("--help"))

    def test_a_table_has_a_box_a_count_and_a_time(self):
        out = self.ok("-c", "SELECT id, body FROM cli.notes ORDER BY id")
        self.assertTrue(out.startswith("┌────┬──────┐\n│ id │ body │\n├────┼──────┤\n│ 1  │ a,b  │\n│ 2  │ NULL │\n└────┴──────┘\n(2 rows)\n"), out)
        self.assertNotIn("As: ", out)
        self.assertIn("As: plain\n", self.ok("-c", "\\as plain SELECT 1"))
        self.assertGreater(float(re.search(r"^Took: ([0-9.]+) ms$", out, re.M).group(1)), 0)

    def test_csv_and_json_hold_nothing_but_data(self):
        self.assertEqual(self.ok("--csv", "-c", "SELECT id, body FROM cli.notes ORDER BY id"), 'id,body\n1,"a,b"\n2,\n')
        reply = json.loads(self.ok("--json", "-c", "SELECT id, body FROM cli.notes ORDER BY id"))
        self.assertEqual(list(reply)[:3], ["status", "results", "took"])
        self.assertEqual(reply["results"][0]["rows"], [[1, "a,b"], [2, None]])

    def test_every_result_of_a_batch_is_printed(self):
        out = self.ok("-c", "SELECT 11 AS a; SELECT 22 AS b")
        self.assertLess(out.index("11"), out.index("22"))

    def test_statements_without_rows_say_query_ok(self):
        out = self.ok("-c", "CREATE TABLE IF NOT EXISTS cli.other (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        self.assertIn("Query OK", out)

    def test_a_refusal_goes_to_standard_error_and_exits_1(self):
        for args in (("-c", "SELECT * FROM cli.absent"), ("-c", "SELEC"), ("--json", "-c", "SELEC")):
            r = self.kalam(*args)
            self.assertEqual(r.returncode, 1)
            self.assertEqual(r.stdout, "")
            self.assertRegex(r.stderr, r"^Error: (Table|Expected)")

    def test_bad_options_exit_2_and_bad_use_exits_1(self):
        self.assertEqual(self.kalam("--no-such-option").returncode, 2)
        self.assertEqual(self.kalam("--json", "--format", "csv").returncode, 2)
        r = self.kalam("-c", "SELECT 1", "-f", "x.sql")
        self.assertEqual(r.returncode, 1)
        self.assertIn("Configuration error: Cannot specify both --file and --command", r.stderr)
        self.assertIn("more than one mode", self.fails("--consume", "--topic", "t", "--subscribe", "SELECT 1"))
        r = self.kalam("-c", "  ")
        self.assertEqual((r.returncode, r.stderr), (1, "Error: Parse error: Empty command\n"))

    def test_logins_that_fail_say_so(self):
        r = self.kalam("--user", "root", "--password", "wrong", "-c", "SELECT 1", login=False)
        self.assertEqual((r.returncode, r.stderr), (1, "Error: Configuration error: Login failed: invalid credentials\n"))
        path = self.write("password", PASSWORD + "\n")
        self.assertIn("42", self.ok("--user", "root", "--password-file", path, "-c", "SELECT 42", login=False))
        r = self.kalam("--token", "no.such.token", "-c", "SELECT 1", login=False)
        self.assertEqual(r.returncode, 1)
        self.assertIn("Invalid credentials", r.stderr)

    def test_a_server_that_is_not_there_is_explained(self):
        r = subprocess.run([KALAM, "-u", "http://127.0.0.1:1", "--user", "root", "--password", "x", "-c", "SELECT 1"],
                           capture_output=True, text=True, timeout=60, env=self.environment())
        self.assertEqual(r.returncode, 1)
        self.assertIn("Connection failed", r.stderr)
        self.assertIn("/v1/api/healthcheck", r.stderr)

    def test_files_are_split_where_statements_end_and_stop_at_the_first_failure(self):
        path = os.path.join(self.home, "a.sql")
        with open(path, "w") as f:
            f.write("-- a comment; with a semicolon\nSELECT 'x;y' AS first;\n/* nothing; here */;\nSELEC;\nSELECT 'never' AS last;\n")
        r = self.kalam("--csv", "-f", path)
        self.assertEqual(r.returncode, 1)
        self.assertEqual(r.stdout, "first\nx;y\n")
        with open(path, "w"):
            pass
        self.assertEqual(self.ok("-f", path), "")
        r = self.kalam("-f", path + ".absent")
        self.assertEqual(r.returncode, 1)
        self.assertIn("File error: Failed to read", r.stderr)

    def test_piped_statements_run_and_errors_do_not_end_them(self):
        r = self.kalam(text="SELECT 'one;\ntwo'\n AS a;\nSELEC;\n\\format csv\nSELECT 42 AS b; SELECT 43 AS b;\nSELECT 44 AS c")
        self.assertEqual(r.returncode, 0)
        self.assertTrue(r.stdout.startswith("┌──────┐\n│ a    │\n├──────┤\n│ one; │\n│ two  │\n"), r.stdout)
        self.assertTrue(r.stdout.endswith("b\n42\n\nb\n43\nc\n44\n"), r.stdout)
        self.assertIn("✗ Expected: an SQL statement, found: SELEC", r.stderr)

    def test_input_that_cannot_be_read_is_not_taken_for_its_end(self):
        directory = os.open(self.home, os.O_RDONLY)
        self.addCleanup(os.close, directory)
        done = subprocess.run(self.command(), stdin=directory, capture_output=True, text=True, env=self.environment())
        self.assertEqual(done.returncode, 1)
        self.assertIn("Failed to read the standard input", done.stderr)

    def test_piped_statements_print_answers_only(self):
        r = self.kalam("--csv", text="SELECT 1 AS a;\nquit;\nSELECT 2 AS b;")
        self.assertEqual((r.returncode, r.stdout, r.stderr), (0, "a\n1\n", ""))
        self.assertEqual(self.ok(text="\n-- nothing\n\\q\n"), "")
        self.assertIn("Meta Commands", self.ok(text="help\n"))

    def test_backslash_commands(self):
        self.assertIn("notes", self.ok("-c", "\\dt"))
        out = self.ok("--csv", "-c", "\\d cli.notes")
        self.assertTrue(out.startswith("column,type,key,null,default\nid,INT,primary key,no,\n"), out)
        self.assertEqual(self.ok("--csv", "-c", '\\d "cli"."notes"'), out)
        self.assertIn("no_such_table", self.fails("-c", "\\describe no_such_table"))
        self.assertIn("Meta Commands", self.ok("-c", "\\help"))
        self.assertIn("Server URL:", self.ok("-c", "\\info"))
        self.assertEqual(self.ok("-c", "\\q"), "Goodbye!\n")
        self.assertEqual(self.ok("-c", "\\format csv"), "Output format set to: csv\n")
        self.assertEqual(self.ok("--csv", "-c", "\\as plain SELECT CURRENT_USER() AS who;"), "who\nplain\n")
        self.assertIn("Cluster health: healthy", self.ok("-c", "\\health"))
        self.assertIn("max_connections", self.ok("-c", "\\stats"))
        for text, message in (("\\nope", "Unknown command: \\nope"), ("\\d a b", "'a b' is no name of a table"),
                              ("\\format xml", "Unknown format: xml"), ("\\as plain", "\\as requires")):
            r = self.kalam("-c", text)
            self.assertEqual(r.returncode, 1, text)
            self.assertIn(message, r.stderr)

    def test_tokens_are_stored_privately_used_and_forgotten(self):
        path = os.path.join(self.home, ".kalam", "credentials.toml")
        self.ok("--save-credentials", "-c", "SELECT 1")
        self.assertEqual(stat.S_IMODE(os.stat(path).st_mode), 0o600)
        with open(path) as f:
            text = f.read()
        for word in ("[instances.local]", "jwt_token = ", "expires_at = ", "server_url = "):
            self.assertIn(word, text)
        self.assertNotIn(PASSWORD, text)
        r = self.kalam("-v", "--csv", "-c", "SELECT CURRENT_USER() AS who", login=False)
        self.assertEqual((r.returncode, r.stdout), (0, "who\nroot\n"))
        self.assertIn("Using stored JWT token", r.stderr)
        self.assertIn("• local (user: root)", self.ok("--list-instances", login=False))
        shown = self.ok("--show-credentials", login=False)
        self.assertIn("JWT Token: [redacted]", shown)
        self.assertNotIn("eyJ", shown)
        self.ok("--delete-credentials", login=False)
        self.assertIn("No stored credentials", self.ok("--list-instances", login=False))

    def test_stored_tokens_go_to_no_other_host(self):
        path = os.path.join(self.home, ".kalam", "credentials.toml")
        self.ok("--save-credentials", "-c", "SELECT 1")
        with open(path) as f:
            text = f.read()
        with open(path, "w") as f:
            f.write(re.sub(r'^server_url = .*$', 'server_url = "https://db.example.org"', text, flags=re.M))
        self.assertIn("are for https://db.example.org, and are not used", self.fails("-c", "SELECT 1", login=False))

    def test_stored_tokens_go_to_no_other_port(self):
        self.ok("--save-credentials", "-c", "SELECT 1")
        self.assertIn("and are not used", self.fails("-c", "SELECT 1", login=False, url="http://127.0.0.1:1"))
        self.ok("-c", "SELECT 1", login=False, url="http://localhost:%d" % self.server.port)

    def test_a_configured_token_is_for_its_server_and_yields_to_the_options(self):
        who = ("--csv", "-c", "SELECT CURRENT_USER() AS who")
        self.configure('[auth]\njwt_token = "%s"\n' % self.root.token)
        self.assertEqual(self.ok(*who, login=False), "who\nroot\n")
        self.assertIn("invalid credentials", self.fails("--user", "plain", "--password", "wrong", *who, login=False))
        self.assertEqual(self.ok("--user", "plain", "--password", "plain-pw", "--instance", "p", "--save-credentials", *who, login=False), "who\nplain\n")
        self.assertEqual(self.ok("--instance", "p", *who, login=False), "who\nplain\n")
        self.assertEqual(self.ok("--instance", "other", *who, login=False), "who\nroot\n")
        self.assertIn("is for this machine", self.fails(*who, login=False, url="http://db.invalid"))
        for url, status in ((self.url, 0), (self.url.replace("http", "https"), 1), ("http://127.0.0.1:1", 1)):
            self.configure('[auth]\njwt_token = "%s"\nserver_url = "%s"\n' % (self.root.token, url))
            self.assertEqual(self.kalam(*who, login=False).returncode, status, url)

    def test_a_shell_keeps_the_profiles_that_others_have_stored_meanwhile(self):
        with subprocess.Popen(self.command("--csv"), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=self.environment()) as shell:
            print("SELECT 1 AS a;", file=shell.stdin, flush=True)
            self.assertEqual(shell.stdout.readline(), "a\n")
            self.ok("--instance", "other", "--save-credentials", "-c", "SELECT 1")
            shell.communicate("\\update-credentials root %s\n" % PASSWORD, 30)
        self.assertEqual(re.findall(r"• (\w+)", self.ok("--list-instances", login=False)), ["local", "other"])

    def test_shells_that_store_their_profiles_at_once_lose_none(self):
        names = ["p%02d" % i for i in range(16)]
        shells = [subprocess.Popen(self.command("--instance", name, "--save-credentials", "-c", "SELECT 1"), stdout=subprocess.DEVNULL,
                                   env=self.environment()) for name in names]
        self.assertEqual([shell.wait(60) for shell in shells], [0] * len(names))
        self.assertEqual(re.findall(r"• (\w+)", self.ok("--list-instances", login=False)), names)

    def test_an_expired_token_is_renewed_before_it_is_used(self):
        path = os.path.join(self.home, ".kalam", "credentials.toml")
        self.ok("--save-credentials", "-c", "SELECT 1")
        with open(path) as f:
            text = f.read()
        with open(path, "w") as f:
            f.write(re.sub(r'^expires_at = .*$', 'expires_at = "2020-01-01T00:00:00+00:00"', text, flags=re.M))
        r = self.kalam("--csv", "-c", "SELECT 1 AS a", login=False)
        self.assertEqual((r.returncode, r.stdout), (0, "a\n1\n"))
        self.assertIn("Stored credentials for 'local' have expired", r.stderr)
        self.assertIn("Successfully refreshed credentials", r.stderr)
        with open(path) as f:
            self.assertNotIn("2020-01-01", f.read())

    def test_credentials_are_updated_with_the_password_of_a_file(self):
        self.ok("--update-credentials", "--user", "root", "--password-file", self.write("password", PASSWORD + "\n"), login=False)
        self.assertEqual(self.ok("--csv", "-c", "SELECT 1 AS a", login=False), "a\n1\n")

    def test_starts_without_credentials_do_not_lock_root_out(self):
        for _ in range(15):
            self.kalam("-c", "SELECT 1", login=False)
        self.ok("-c", "SELECT 1")

    def test_shells_share_the_stored_tokens(self):
        path = os.path.join(self.home, ".kalam", "credentials.toml")
        self.ok("--save-credentials", "-c", "SELECT 1")
        with open(path) as f:
            text = f.read()
        refresh = re.search(r'^refresh_token = "(.*)"$', text, re.M).group(1)
        claims = claims_of(refresh)
        expired = forge({**claims, "token_type": "access", "exp": claims["iat"] - 600, "iat": claims["iat"] - 1200})

        def store(refresh):
            changed = re.sub(r'^jwt_token = .*$', 'jwt_token = "%s"' % expired, text, flags=re.M)
            with open(path, "w") as f:
                f.write(re.sub(r'^refresh_token = .*$', 'refresh_token = "%s"' % refresh, changed, flags=re.M))
        store(refresh)
        # Another shell has renewed the tokens many times, and stores them while this one waits for its first answer.
        _, _, body = self.server.request("POST", "/v1/api/auth/refresh", headers={"Authorization": "Bearer " + forge({**claims, "turn": 5})})
        self.server.process.send_signal(signal.SIGSTOP)
        try:
            os.waitid(os.P_PID, self.server.process.pid, os.WSTOPPED)
            shell = subprocess.Popen(self.command("-v", "--csv", login=False), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                     stderr=subprocess.PIPE, text=True, env=self.environment())
            while "Using stored JWT token" not in shell.stderr.readline():
                self.assertIsNone(shell.poll())
            store(json.loads(body)["refresh_token"])
        finally:
            self.server.process.send_signal(signal.SIGCONT)
        out, err = shell.communicate("SELECT 1 AS a;\n", timeout=60)
        self.assertEqual((shell.returncode, out), (0, "a\n1\n"), err)

    def test_damaged_files_stop_it_and_are_named(self):
        directory = os.path.join(self.home, ".kalam")
        os.mkdir(directory)
        with open(os.path.join(directory, "credentials.toml"), "w") as f:
            f.write("[instances.local]\nuser = 'x'\n")
        r = self.kalam("-c", "SELECT 1")
        self.assertEqual(r.returncode, 1)
        self.assertIn("Corrupted Credentials File", r.stderr)
        os.remove(os.path.join(directory, "credentials.toml"))
        with open(os.path.join(directory, "config.toml"), "w") as f:
            f.write("not toml")
        r = self.kalam("-c", "SELECT 1")
        self.assertEqual(r.returncode, 1)
        self.assertIn("Configuration error: TOML parse error", r.stderr)

    def test_a_plain_user_sees_its_tables(self):
        self.root.sql("CREATE TABLE cli.own (id INT PRIMARY KEY, at TIME) WITH (TYPE = 'USER')")
        plain = ("--user", "plain", "--password", "plain-pw", "--csv", "-c")
        self.assertEqual(self.ok(*plain, "\\dt", login=False), "namespace,table_name,table_type,access\n"
                         "cli,own,user,each user their own rows\ndba,notifications,shared,public\n")
        self.assertIn("at,TIME,", self.ok(*plain, "\\d cli.own", login=False))
        self.assertIn("cli,notes,shared,private\n", self.ok("--csv", "-c", "\\dt"))

    def test_an_error_cannot_drive_the_terminal(self):
        sql = "SELECT CAST(chr(27) || '[2J' AS INT)"
        for r in (self.kalam("-c", sql), self.kalam(text=sql), self.kalam("--subscribe", 'SELECT * FROM cli."\x1b[2J"')):
            self.assertIn("\\x1b[2", r.stderr)
            self.assertNotIn("\x1b", r.stdout + r.stderr)

    def test_a_cut_answer_says_so(self):
        with Server(limits="default_query_limit = 2") as server:
            server.login().sql("CREATE TABLE three (id INT PRIMARY KEY); INSERT INTO three VALUES (1), (2), (3)")
            url, sql = "http://127.0.0.1:%d" % server.port, "SELECT id FROM three"
            self.assertIn("(2 rows; a limit of the server has cut", self.ok("-c", sql, url=url))
            for form in ("--csv", "--jsonl"):
                self.assertIn("cut the answer after 2 rows", self.kalam(form, "-c", sql, url=url).stderr)
            self.assertEqual(self.kalam("--csv", "-c", sql + " LIMIT 2", url=url).stderr, "")

    def test_a_plain_user_can_work(self):
        r = self.kalam("--user", "plain", "--password", "plain-pw", text="SELECT 5 AS five;\n", login=False)
        self.assertEqual(r.returncode, 0, r.stderr)
        self.assertIn("five", r.stdout)

    def test_a_terminal_edits_runs_and_survives_ctrl_c(self):
        import pty
        pid, fd = pty.fork()
        if pid == 0:
            os.execve(KALAM, self.command("--no-color"), {**self.environment(), "TERM": "xterm"})
        seen = ""

        def expect(text, timeout=30):
            nonlocal seen
            deadline = time.time() + timeout
            while text not in seen:
                ready = select.select([fd], [], [], max(0, deadline - time.time()))[0]
                self.assertTrue(ready, "%r does not come after %r" % (text, seen[-500:]))
                seen += os.read(fd, 65536).decode("utf-8", "replace")
            seen = seen[seen.index(text) + len(text):]

        try:
            expect("root@127.0.0.1:%d > " % self.server.port)
            os.write(fd, b"SELECT 40 + 2\n")
            expect("-> ")
            os.write(fd, b"AS answer;\n")
            expect("42")
            expect("Took:")
            expect("> ")
            os.write(fd, b"SELECT 'half")
            expect("half")
            os.write(fd, b"\x03")
            expect("Command cancelled")
            expect("> ")
            os.write(fd, b"SELEC;\n")
            expect("✗ Expected: an SQL statement")
            expect("> ")
            os.write(fd, b"\\live SELECT * FROM cli.notes\n")
            expect("BATCH 1")
            os.write(fd, b"q")
            expect("Unsubscribed")
            expect("> ")
            os.write(fd, b"\\q\n")
            expect("Goodbye!")
            self.assertEqual(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), 0)
        finally:
            os.close(fd)


class TestKalamSubscribe(ServedCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.root.sql("CREATE NAMESPACE s")

    def follow(self, sql, *args, **options):
        return self.start("--subscribe", sql, *args, **options)

    def test_it_shows_an_ordered_answer_whole_and_tells_programs_each_row(self):
        self.root.sql("CREATE TABLE s.g (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED'); INSERT INTO s.g VALUES (1, 'a')")
        sql = "SELECT v, COUNT(*) AS n FROM s.g GROUP BY v ORDER BY n DESC"
        person, program = self.follow(sql), self.follow(sql, "--jsonl")
        self.assertIn("1 rows", self.line(person, "ANSWER"))
        self.line(program, '"row"')
        self.root.sql("INSERT INTO s.g VALUES (2, 'b'), (3, 'b'), (4, 'c'), (5, 'c'), (6, 'c')")
        self.assertIn("3 rows", self.line(person, "ANSWER"))
        self.assertEqual([self.line(person, "{").strip() for _ in range(3)], ['{"v":"c","n":"3"}', '{"v":"b","n":"2"}', '{"v":"a","n":"1"}'])
        self.assertIn('"c"', self.line(program, "insert"))
        self.assertIn('"b"', self.line(program, "insert"))

    def test_it_shows_the_snapshot_in_pages_then_every_change_and_ends_on_ctrl_c(self):
        self.root.sql("CREATE TABLE s.t (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        self.root.sql("INSERT INTO s.t (id, v) VALUES (1, 'one'), (2, 'two'), (3, 'three')")
        p = self.follow("SELECT * FROM s.t OPTIONS (batch_size=2)")
        self.assertIn("(loading...)", self.line(p, "SUBSCRIBED"))
        self.assertIn("2 rows (more pending)", self.line(p, "BATCH 1"))
        self.assertIn("1 rows (complete)", self.line(p, "BATCH 2"))
        self.line(p, '"three"')
        self.root.sql("INSERT INTO s.t (id, v) VALUES (4, 'four')")
        self.assertIn('"four"', self.line(p, "INSERT"))
        self.root.sql("UPDATE s.t SET v = 'FOUR' WHERE id = 4")
        self.assertRegex(self.line(p, "UPDATE"), r'"four".* => .*"FOUR"')
        self.root.sql("DELETE FROM s.t WHERE id = 4")
        self.assertIn('"FOUR"', self.line(p, "DELETE"))
        p.send_signal(signal.SIGINT)
        self.assertEqual(p.wait(30), 0)
        self.assertIn("Unsubscribed", p.stderr.read())

    def test_a_resume_that_is_too_old_shows_each_row_once(self):
        self.root.sql("CREATE TABLE s.late (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); INSERT INTO s.late VALUES (7)")
        p = self.follow("SELECT id FROM s.late OPTIONS (from=1)", "--jsonl")
        self.assertEqual([json.loads(self.line(p, "{"))["type"] for _ in range(2)], ["reload", "row"])

    def test_output_that_is_lost_is_an_error(self):
        self.root.sql("CREATE TABLE s.lost (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); INSERT INTO s.lost VALUES (1)")
        for args in (("--jsonl", "--subscribe", "SELECT * FROM s.lost"), ("-c", "\\health")):
            with open("/dev/full", "w") as full:
                r = subprocess.run(self.command(*args), stdout=full, stderr=subprocess.PIPE, text=True, timeout=30, env=self.environment())
            self.assertEqual((r.returncode, "Failed to write standard output" in r.stderr), (1, True), r.stderr)

    def test_piped_input_ends_where_its_output_is_lost(self):
        self.root.sql("CREATE TABLE s.kept (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); INSERT INTO s.kept VALUES (1)")
        for saves in ("\\o /dev/full\nSELECT * FROM s.kept;\n", "\\copy s.kept TO /dev/full csv\n",
                      "\\o /dev/full\n\\i %s\n" % self.write("saves.sql", "SELECT * FROM s.kept;")):
            self.assertEqual(self.kalam(text=saves + "DELETE FROM s.kept WHERE id = 1;\n").returncode, 1)
        self.assertEqual(self.root.rows("SELECT id FROM s.kept"), [[1]])

    def test_it_ends_at_its_timeout(self):
        self.root.sql("CREATE TABLE s.w (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        p = self.follow("SELECT * FROM s.w", "--subscription-timeout", "1")
        self.assertEqual(p.wait(30), 0)
        self.assertIn("Subscription timeout reached", p.stderr.read())

    def test_a_refused_query_exits_1(self):
        p = self.follow("SELECT * FROM s.absent")
        self.assertEqual(p.wait(30), 1)
        self.assertIn("Error: Subscription failed (", p.stderr.read())

    def test_a_restart_of_the_server_loses_no_change_and_repeats_none(self):
        self.root.sql("CREATE TABLE s.r (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED')")
        self.root.sql("INSERT INTO s.r (id, v) VALUES (0, 'row 0;')")
        self.configure("[connection]\nmax_reconnect_attempts = 0\nmax_reconnect_delay_ms = 200\n")
        p = self.follow("SELECT * FROM s.r")
        seen = []
        for i in range(1, 40):
            if i == 20:
                self.server.kill()
                self.server.start()
            if i == 1:
                self.line(p, "(complete)")
            self.root.sql("INSERT INTO s.r (id, v) VALUES (%d, 'row %d;')" % (i, i))
        for text in iter(p.stdout.readline, ""):
            seen += [int(n) for n in re.findall(r"row (\d+);", text)]
            if 39 in seen:
                break
        p.send_signal(signal.SIGINT)
        self.assertEqual(p.wait(30), 0)
        seen += [int(n) for n in re.findall(r"row (\d+);", p.stdout.read())]
        self.assertEqual(seen, list(range(40)))

    def test_what_changes_during_a_break_comes_once(self):
        self.root.sql("CREATE TABLE s.b (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED'); INSERT INTO s.b VALUES (1, 'old')")
        self.configure("[connection]\nmax_reconnect_attempts = 0\nmax_reconnect_delay_ms = 200\n")
        p = self.follow("SELECT * FROM s.b OPTIONS (last_rows=0)")
        self.line(p, "(complete)")
        p.send_signal(signal.SIGSTOP)
        self.server.kill()
        self.server.start()
        self.root.sql("UPDATE s.b SET v = 'missed;' WHERE id = 1")
        p.send_signal(signal.SIGCONT)
        self.line(p, "missed;")
        self.root.sql("INSERT INTO s.b VALUES (2, 'next;')")
        self.assertIn("next;", self.line(p, ";"))

    def test_it_renews_its_token_at_the_start_and_when_the_server_closes_for_it(self):
        self.root.sql("CREATE TABLE s.k (id INT PRIMARY KEY, v TEXT) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'public');"
                      "CREATE USER 'kim' WITH PASSWORD 'pw-of-kim-1' ROLE user; INSERT INTO s.k VALUES (1, 'one;')")
        kim = ("--user", "kim", "--password", "pw-of-kim-1")
        self.ok(*kim, "--save-credentials", "-c", "SELECT 1", login=False)
        path = os.path.join(self.home, ".kalam", "credentials.toml")
        with open(path) as f:
            text = f.read()
        claims = claims_of(re.search(r'^jwt_token = "(.*)"$', text, re.M).group(1))
        with open(path, "w") as f:
            f.write(re.sub(r'^jwt_token = .*$', 'jwt_token = "%s"' % forge({**claims, "exp": claims["iat"] - 600, "iat": claims["iat"] - 1200}), text, flags=re.M))
        stored, with_password = self.follow("SELECT * FROM s.k", login=False), self.follow("SELECT * FROM s.k", *kim, login=False)
        for p in (stored, with_password):
            self.line(p, "one;")
        self.root.sql("ALTER USER 'kim' SET ROLE service; INSERT INTO s.k VALUES (2, 'two;')")
        self.line(with_password, "RELOAD")  # with another role it may see other rows
        self.line(with_password, "two;")
        self.assertEqual(stored.wait(30), 1)  # the new role has ended its refresh token too

    def test_a_resume_of_many_pages_outlasts_the_rate_limit(self):
        self.root.sql("CREATE TABLE s.many (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); INSERT INTO s.many VALUES (0)")
        seq = self.root.value("SELECT _seq FROM s.many")
        self.root.sql("INSERT INTO s.many VALUES " + ",".join("(%d)" % i for i in range(1, 121)))
        out = self.ok("--jsonl", "--subscription-timeout", "0.1", "--subscribe", "SELECT id FROM s.many OPTIONS (batch_size=1, from=%s)" % seq)
        self.assertEqual([json.loads(line)["row"]["id"] for line in out.splitlines()], list(range(1, 121)))

    def test_a_server_that_stays_away_is_an_error(self):
        self.root.sql("CREATE TABLE s.away (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        self.configure("[connection]\nmax_reconnect_attempts = 2\nmax_reconnect_delay_ms = 200\n")
        p = self.follow("SELECT * FROM s.away")
        self.line(p, "(complete)")
        self.server.stop()
        self.addCleanup(self.server.start)
        self.assertEqual(p.wait(30), 1)

    def test_options_bound_the_snapshot(self):
        self.root.sql("CREATE TABLE s.o (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        self.root.sql("INSERT INTO s.o (id) VALUES (1), (2), (3), (4), (5)")
        for command in ("\\live", "\\watch", "\\subscribe"):
            p = self.start("-c", command + " SELECT * FROM s.o OPTIONS (last_rows=2) /* newest */;")
            self.assertIn("2 rows (complete)", self.line(p, "BATCH 1"))
            p.send_signal(signal.SIGINT)
            self.assertEqual(p.wait(30), 0)
        for options, text in (("last_rows=x", "no number in OPTIONS"), ("rows=1", "unknown option of a live query: rows")):
            self.assertIn("Parse error: " + text, self.fails("-c", "\\live SELECT * FROM s.o OPTIONS (%s)" % options))
        self.ok("--subscription-timeout", "0.1", "--subscribe", "SELECT * FROM s.o WHERE (id::text = 'two options (new)')")
        self.assertIn("\\subscribe requires", self.fails("-c", "\\live"))

    def test_no_row_can_ask_for_a_live_query(self):
        row = """SELECT 'subscription_required' AS status, '{"sql": "SELECT 1"}'::json AS subscription"""
        self.assertIn("subscription_required", self.ok("--csv", "-c", row))

    def test_a_pipe_keeps_the_line_ends_within_a_text(self):
        self.assertEqual(self.ok("--csv", text="SELECT length('a\r\nb') AS n;\r\n\\q\r\nSELECT 1;"), "n\n4\n")

    def test_messages_that_could_not_be_written_are_not_acknowledged(self):
        self.root.sql("CREATE TABLE s.sent (id INT PRIMARY KEY) WITH (TYPE = 'SHARED'); CREATE TOPIC s.news;"
                      "ALTER TOPIC s.news ADD SOURCE s.sent ON INSERT; INSERT INTO s.sent VALUES (1)")
        command = self.command("--consume", "--topic", "s.news", "--group", "g", "--from", "earliest", "--consume-limit", "1", "--jsonl")
        with open("/dev/full", "w") as full:
            self.assertEqual(subprocess.run(command, stdout=full, stderr=subprocess.DEVNULL, env=self.environment(), timeout=60).returncode, 1)
        self.assertEqual(self.root.rows("SELECT group_id FROM system.topic_offsets WHERE topic_id = 's.news' AND last_acked_offset >= 0"), [])

    def test_an_answer_can_ask_for_a_live_query(self):
        self.root.sql("CREATE TABLE s.q (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        self.root.sql("INSERT INTO s.q (id) VALUES (1), (2), (3)")
        body = json.dumps({"status": "success", "took": 1, "results": [{
            "schema": [{"name": n, "data_type": "Text", "index": i} for i, n in enumerate(("status", "ws_url", "subscription", "message"))],
            "rows": [["subscription_required", "ws://x/v1/ws", {"sql": "SELECT * FROM s.q", "options": {"last_rows": 1}}, "m"]],
            "row_count": 1}]})

        def serve(connection, n):
            if n > 1:
                return forward(connection, self.server.port)
            read_head(connection)
            connection.sendall(("HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)).encode())
        proxy = Script(serve)
        self.addCleanup(proxy.close)
        p = self.start("--token", self.root.token, "-c", "SUBSCRIBE TO SELECT * FROM s.q", login=False, url=proxy.url)
        self.assertIn("1 rows (complete)", self.line(p, "BATCH 1"))
        p.send_signal(signal.SIGINT)
        self.assertEqual(p.wait(30), 0)

    def test_subscribe_to_takes_a_table(self):
        self.root.sql("CREATE TABLE s.named (id INT PRIMARY KEY); INSERT INTO s.named VALUES (1), (2)")
        p = self.start("--subscribe", "SUBSCRIBE TO s.named WHERE id > 1")
        self.assertIn("1 rows (complete)", self.line(p, "BATCH 1"))
        p.send_signal(signal.SIGINT)
        self.assertEqual(p.wait(30), 0)

    def test_listing_and_ending_subscriptions_is_explained(self):
        for args in (("--list-subscriptions",), ("--unsubscribe", "x")):
            self.assertIn("Ctrl+C", self.ok(*args, login=False, url="http://127.0.0.1:1"))
        self.assertEqual(self.ok("-c", "\\unwatch"), "No active subscription to cancel\n")


class TestDemo(unittest.TestCase):
    @unittest.skipUnless(shutil.which("dpkg-query"), "the demonstration reads dpkg's database")
    def test_the_demonstration_passes_twice(self):
        # The limits are the defaults: what newcomers have.
        with Server(extra="") as server:
            for _ in range(2):
                r = subprocess.run([os.path.join(BINARIES, "kalam-demo"), "http://127.0.0.1:%d" % server.port],
                                   capture_output=True, text=True, timeout=120,
                                   env={**os.environ, "KALAMDB_ROOT_PASSWORD": PASSWORD})
                self.assertEqual(r.returncode, 0, r.stdout + r.stderr)
                self.assertNotIn("FAIL", r.stdout)
