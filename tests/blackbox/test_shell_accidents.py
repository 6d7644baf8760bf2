"""The shell at a terminal when something unplanned happens: a paste that is not marked, Ctrl+Z, hostile data, a login or a server that ends."""
import os
import signal

from kalamdb import PASSWORD, Server
from terminal import CTRL_C, ENTER, Terminal
from test_shell import KALAM, ShellCase


class TestShellAccidents(ShellCase):
    def test_an_empty_line_within_a_paste_ends_no_statement(self):
        for name, prompt in (("xterm", "❯"), ("dumb", " >")):
            t = self.start(env={"TERM": name}).wait_line(prompt)
            t.send("SELECT 4000\r\r+ 321 AS n;\r")
            t.wait_for("Took:")
            self.assertIn("4321", t.text())

    def test_a_pasted_script_runs_before_its_quit(self):
        t = self.shell()
        t.send("\x1b[200~INSERT INTO app.members (id) VALUES (7);\n\\q\x1b[201~" + ENTER)
        self.assertEqual(t.exit_status(), 0)
        self.assertEqual(self.root.rows("SELECT id FROM app.members"), [[7]])

    def test_the_editor_and_the_history_ignore_no_argument(self):
        t = self.shell(env={"EDITOR": "true"})
        for command in ("\\e", "\\history"):
            t.send(command + " notes.sql" + ENTER)
            t.wait_for(command + " takes no argument").wait_line("❯")

    def test_ctrl_c_ends_the_wait_for_a_file(self):
        t = self.shell()
        for n, command in enumerate(("\\i %s", "\\copy app.members FROM %s csv", "\\copy app.members FROM %s json", "\\copy app.members FROM %s jsonl", "SELECT file('%s');")):
            path = os.path.join(self.home, "pipe%d" % n)
            os.mkfifo(path)
            t.send(command % path + ENTER)
            with open(path, "w"):  # returns when the shell has opened it
                t.send(CTRL_C)
                t.wait_for("pipe%d: cancelled" % n, timeout=10).wait_line("❯")

    def test_no_format_lets_data_drive_the_terminal(self):
        sql = "SELECT chr(27) || ']2;title' || chr(7) || chr(155) || 'end' AS v"
        for arguments in (["--format", name, "-c", sql] for name in ("csv", "json", "jsonl")):
            t = self.start(*arguments)
            self.assertEqual(t.exit_status(), 0)
            self.assertIn(b"end", t.raw)
            self.assertNotRegex(t.raw, b"\x1b]|\x07|\xc2\x9b")

    def test_a_password_prompt_cannot_be_suspended_and_an_ended_login_is_named(self):
        self.root.sql("CREATE USER brief WITH PASSWORD '%s' ROLE user" % PASSWORD)
        t = Terminal(["bash", "--norc", "--noprofile", "-i"], dict(os.environ, PS1="ready> ", HISTFILE="", HOME=self.home, TERM="xterm"))
        self.addCleanup(t.close)
        t.wait_line("ready>")
        t.send("%s -u http://127.0.0.1:%d --user brief\r" % (KALAM, self.server.port))
        t.wait_for("Password:")
        os.killpg(os.tcgetpgrp(t.master), signal.SIGTSTP)
        t.send(PASSWORD + ENTER)
        t.wait_line("❯")
        self.assertNotIn(PASSWORD, t.text())
        self.root.sql("ALTER USER brief LOGOUT")
        t.send("SELECT 1;" + ENTER)
        t.wait_for("Log in again")

    def test_a_live_query_tells_of_a_break(self):
        with Server() as server:
            server.login().sql("CREATE TABLE news (id INT PRIMARY KEY) WITH (TYPE = 'USER')")
            t = self.start("--subscribe", "SELECT id FROM default.news", port=server.port).wait_for("SUBSCRIBED")
            server.stop()
            t.wait_for("Connection lost")
            server.start()
            t.wait_for("Connected again")
