"""--init-agent writes a project of an agent, which runs as its README says."""
import json
import os
import re
import signal
import stat
import subprocess

from kalamcli import KalamCase, ServedCase
from kalamdb import BINARIES, PASSWORD, faketime_library
from models import KEY, Models

FILES = ["package.json", "tsconfig.json", ".env.example", ".gitignore", "setup.sql", "setup.sh", "src/agent.ts", "src/database.ts", "README.md"]


class TestKalamAgent(KalamCase):
    url = "http://127.0.0.1:1"

    def init(self, *args):
        return self.ok("--init-agent", "--init-agent-non-interactive", "--agent-output", self.home, *args, login=False)

    def read(self, *path):
        with open(os.path.join(self.home, *path)) as f:
            return f.read()

    def test_the_defaults_make_a_whole_project(self):
        out = self.init()
        self.assertIn("npm run setup", out)
        root = os.path.join(self.home, "blogs-agent")
        found = [os.path.relpath(os.path.join(d, name), root) for d, _, names in os.walk(root) for name in names]
        self.assertEqual(sorted(found), sorted(FILES))
        for name in FILES:
            self.assertNotIn("{{", self.read("blogs-agent", name), name)
        self.assertEqual(json.loads(self.read("blogs-agent", "package.json"))["name"], "blogs-agent")
        self.assertTrue(os.stat(os.path.join(root, "setup.sh")).st_mode & stat.S_IXUSR)
        sql = self.read("blogs-agent", "setup.sql")
        self.assertEqual(re.findall(r"CREATE TABLE IF NOT EXISTS (\S+)", sql), ["blog.blogs", "blog.blogs_agent_failures"])
        self.assertEqual(re.findall(r"ADD SOURCE blog.blogs ON (\w+) WITH \(payload = 'full'\)", sql), ["INSERT", "UPDATE"])

    def test_everything_can_be_named(self):
        self.init("--agent-name", "digest", "--agent-table", "news.items", "--agent-topic", "news.feed", "--agent-group", "g1",
                  "--agent-id-column", "item_id", "--agent-input-column", "body", "--agent-output-column", "digest",
                  "--agent-system-prompt", 'Say "hello"\n')
        sql = self.read("digest", "setup.sql")
        for text in ("CREATE NAMESPACE IF NOT EXISTS news;", "CREATE TOPIC news.feed;", "item_id BIGINT PRIMARY KEY", "body TEXT NOT NULL"):
            self.assertIn(text, sql)
        self.assertIn('const SYSTEM_PROMPT = "Say \\"hello\\"\\n";', self.read("digest", "src", "agent.ts"))
        self.assertIn("KALAMDB_GROUP=g1", self.read("digest", ".env.example"))

    def test_what_cannot_be_is_refused(self):
        for args, message in ((("--agent-table", "blogs"), "agent-table must be namespace.table"),
                              (("--agent-table", "a.b; DROP TABLE c"), "agent-table must be namespace.table"),
                              (("--agent-name", "../x"), "agent-name must be"), (("--agent-topic", "x"), "agent-topic must be"),
                              (("--agent-id-column", "a b"), "is no name of a column"),
                              (("--agent-id-column", "content"), "must differ"),
                              (("--agent-output", "/no/such/place"), "is no directory")):
            output = () if args[0] == "--agent-output" else ("--agent-output", self.home)
            self.assertIn(message, self.fails("--init-agent", *output, *args, login=False))
        self.assertEqual(os.listdir(self.home), [".kalam"])
        self.init()
        self.assertIn("exists and is not empty", self.fails("--init-agent", "--agent-output", self.home, login=False))
        self.assertEqual(self.kalam("--agent-name", "x").returncode, 2)


class TestKalamAgentRuns(ServedCase):
    def npm(self, *args):
        """With the caller's home, which has npm's settings."""
        env = {**os.environ, "PATH": BINARIES + os.pathsep + os.environ["PATH"], "KALAMDB_CREDENTIALS_PATH": os.path.join(self.home, "credentials")}
        return self.enterContext(subprocess.Popen(["timeout", "120", "npm", *args], cwd=os.path.join(self.home, "blogs-agent"), env=env, text=True,
                                                  stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))

    def finishes(self, status, *args):
        process = self.npm(*args)
        out = process.stdout.read()
        self.assertEqual(process.wait(), status, out)
        return out

    def awaits(self, agent, words):
        seen = []
        for line in agent.stdout:
            seen.append(line)
            if words in line:
                return
        self.fail("no %r in %r" % (words, seen))

    def test_its_types_are_right(self):
        self.ok("--init-agent", "--agent-output", self.home)
        self.finishes(0, "install", "--prefer-offline", "--no-audit", "--no-fund")
        self.finishes(0, "run", "check")

    def test_it_answers_rows_across_failures_and_restarts(self):
        asked = []

        def chat(messages):
            asked.append([message["content"] for message in messages])
            if 2 <= len(asked) <= 5:  # more often than a row is tried
                return 429
            return None if asked[-1][1] == "poison" else asked[-1][1].upper()

        models = self.enterContext(Models(chat))
        self.ok("--init-agent", "--agent-output", self.home, "--agent-system-prompt", "Shout.")
        self.assertIn("into .env", self.finishes(1, "run", "setup"))
        with open(os.path.join(self.home, "blogs-agent", ".env"), "a") as f:
            f.write("KALAMDB_URL=%s\nKALAMDB_PASSWORD=%s\nOPENAI_BASE_URL=%s\nOPENAI_API_KEY=%s\n" % (self.url, PASSWORD, models.url, KEY))
        for _ in range(2):
            self.finishes(0, "run", "setup")
        self.root.sql("INSERT INTO blog.blogs (blog_id, content) VALUES (1, 'poison'), (2, 'early')")
        agent = self.npm("run", "start")
        self.addCleanup(agent.send_signal, signal.SIGINT)
        self.awaits(agent, "row 2 is done")
        self.server.kill()
        # Its token has expired when the server is back.
        self.server.env.update(LD_PRELOAD=faketime_library(), FAKETIME="+2d", FAKETIME_DONT_FAKE_MONOTONIC="1")
        root = self.server.start().login()
        root.sql("UPDATE blog.blogs SET content = 'late' WHERE blog_id = 2")
        self.awaits(agent, "row 2 is done")
        rows = root.rows("SELECT content, summary FROM blog.blogs ORDER BY blog_id")
        self.assertEqual(rows, [["poison", None], ["late", "LATE"], [rows[2][0], rows[2][0].upper()]])
        self.assertEqual(root.rows("SELECT row_id, error FROM blog.blogs_agent_failures"), [["1", "Error: the model answered with status 500"]])
        self.assertEqual(asked, [["Shout.", text] for text in (rows[2][0], *["poison"] * 7, "early", "late")])
