"""What tests of `kalam mcp` share: a server with two users, and the program on either transport."""
import json
import subprocess

from kalamcli import ServedCase
from kalamdb import Address, free_port

USER_PASSWORD = "password-of-a-user"


class McpCase(ServedCase):
    """`ann` and `bob` are logged in; app.notes is a USER table, empty for each test."""

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.root.sql("""CREATE NAMESPACE app;
            CREATE TABLE app.notes (id INT PRIMARY KEY, body TEXT, at TIMESTAMP) WITH (TYPE = 'USER');
            CREATE TABLE app.secrets (id INT PRIMARY KEY) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'PRIVATE')""")
        cls.ann, cls.bob = cls.new_user("ann"), cls.new_user("bob")

    @classmethod
    def new_user(cls, name):
        cls.root.sql("CREATE USER '%s' WITH PASSWORD '%s' ROLE user" % (name, USER_PASSWORD))
        return cls.server.login(name, USER_PASSWORD)

    def setUp(self):
        super().setUp()
        for user in (self.ann, self.bob, self.root):
            user.sql("DELETE FROM app.notes WHERE id < 9999")

    def stdio_command(self, *options, user="ann"):
        return self.command("mcp", "--user", user, "--password", USER_PASSWORD, *options, login=False)

    def serve_http(self, *options, env=None):
        """The address, with `process` and `url`."""
        address = Address(free_port())
        address.process = self.start("mcp", "--http", str(address.port), *options, login=False, env=env)
        address.url = "http://127.0.0.1:%d/mcp" % address.port
        self.assertIn(address.url, address.process.stderr.readline())
        return address

    def pipe(self, *options, command=None, env=None):
        pipe = Pipe(command or self.stdio_command(*options), self.environment(**(env or {})))
        self.addCleanup(pipe.close)
        return pipe


class Pipe:
    """The stdio transport by hand, for what an SDK would not send or show."""

    def __init__(self, command, env):
        # A test that waits for a line in vain ends with the process.
        self.process = subprocess.Popen(["timeout", "60", *command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                                        text=True, env=env)
        self.count = 0
        self.notifications = []

    def close(self):
        if self.process.returncode is None:
            self.process.communicate()

    def write(self, text):
        print(text, file=self.process.stdin, flush=True)

    def read(self):
        return json.loads(self.process.stdout.readline())

    def send(self, method, **params):
        self.count += 1
        self.write(json.dumps({"jsonrpc": "2.0", "id": self.count, "method": method, "params": params}))
        return self.count

    def ask(self, method, **params):
        sent = self.send(method, **params)
        while "id" not in (message := self.read()):
            self.notifications.append(message)
        assert message["id"] == sent, message
        return message

    def updated(self):
        """The URI of the next notification."""
        return (self.notifications.pop(0) if self.notifications else self.read())["params"]["uri"]

    def tool(self, name, **arguments):
        result = self.ask("tools/call", name=name, arguments=arguments)["result"]
        assert not result["isError"], result
        return json.loads(result["content"][0]["text"])

    def refused(self, name, **arguments):
        result = self.ask("tools/call", name=name, arguments=arguments)["result"]
        assert result["isError"], result
        return result["content"][0]["text"]
