"""What the back ends of the examples share: SQL over HTTP and a small web server, from Python's standard library alone."""
import argparse
import functools
import http.server
import json
import os
import sys
import threading
import urllib.error
import urllib.request


class Refused(Exception):
    """What the server said when it did not do it."""


def quote(text):
    """As a literal of SQL, which cannot hold a NUL."""
    return "'" + str(text).replace("\0", "").replace("'", "''") + "'"


class Database:
    def __init__(self, url, user, password):
        self.url, self.account, self.token = url.rstrip("/"), {"user": user, "password": password}, None

    def request(self, path, body=None, token=None):
        request = urllib.request.Request(self.url + path, None if body is None else json.dumps(body).encode(), {"Content-Type": "application/json"})
        if token:
            request.add_header("Authorization", "Bearer " + token)
        with urllib.request.urlopen(request, timeout=30) as answer:
            return json.load(answer)

    def log_in(self):
        self.token = self.request("/v1/api/auth/login", self.account)["access_token"]

    def call(self, path, body):
        """A request with this account's token."""
        for attempt in (1, 2):
            if not self.token:
                self.log_in()
            try:
                return self.request(path, body, self.token)
            except urllib.error.HTTPError as error:
                if error.code == 401 and attempt == 1:
                    self.token = None  # it has expired
                    continue
                said = json.load(error)["error"]
                raise Refused(said if isinstance(said, str) else said["message"]) from None

    def sql(self, text, params=(), atomic=False):
        """The rows of the last statement that has any columns, as dictionaries."""
        results = self.call("/v1/api/sql", {"sql": text, "params": list(params)} if params else {"sql": text, "atomic": atomic})["results"]
        result = next((r for r in reversed(results) if r.get("schema")), {})
        names = [column["name"] for column in result.get("schema", [])]
        return [dict(zip(names, row)) for row in result.get("rows", [])]

    def for_each(self, users, statement, first=None):
        """The same statement in the rows of each of these users, after the statement `first`: all of it happens, or nothing."""
        statements = [first] if first else []
        self.sql("; ".join(statements + ["EXECUTE AS USER %s (%s)" % (quote(user), statement) for user in users]), atomic=True)

    def new_id(self):
        return int(self.sql("SELECT SNOWFLAKE_ID() AS id")[0]["id"])

    def user_of(self, token):
        """Whose token a browser has sent."""
        return self.request("/v1/api/auth/me", token=token)["user"]["id"]


class Handler(http.server.SimpleHTTPRequestHandler):
    """The files of the example, and POST /name with a token and a JSON object for its actions."""
    database, actions = None, {}
    one_at_a_time = threading.Lock()  # so that nobody joins between two writes

    def do_POST(self):
        try:
            user = self.database.user_of(self.headers.get("Authorization", "").removeprefix("Bearer "))
            body = json.loads(self.rfile.read(min(int(self.headers["Content-Length"]), 64 << 10)))
            with self.one_at_a_time:
                status, answer = 200, self.actions[self.path.strip("/")](user, **body)
        except urllib.error.HTTPError as error:
            status, answer = error.code, "who are you?"
        except (Refused, KeyError, TypeError, ValueError) as error:
            status, answer = 400, str(error)
        text = json.dumps(answer).encode()
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def do_GET(self):
        if self.path != "/server":
            return super().do_GET()
        text = self.database.url.encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def translate_path(self, path):
        # The login of the examples is one file for all of them.
        return os.path.join(os.path.dirname(os.path.abspath(__file__)), "login.js") if path == "/login.js" else super().translate_path(path)

    def log_message(self, *_):
        pass


def connect(description):
    """The database that the command line names: URL, user and password."""
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", default="http://127.0.0.1:8080")
    parser.add_argument("--user", default="root")
    parser.add_argument("--password", default=os.environ.get("KALAMDB_PASSWORD", ""), help="or the variable KALAMDB_PASSWORD")
    parser.add_argument("--port", type=int, default=8000, help="of the page (8000)")
    options = parser.parse_args()
    database = Database(options.server, options.user, options.password)
    database.port = options.port
    try:
        database.log_in()
    except urllib.error.URLError as error:
        sys.exit("Cannot log in at %s: %s. Check --server and --password; ./run keeps root's in data/root-password." % (options.server, error.reason))
    return database


def serve(database, **actions):
    """Serves the folder of the program that was started, until somebody ends it."""
    Handler.database, Handler.actions = database, actions
    folder = os.path.dirname(os.path.abspath(sys.argv[0]))
    try:
        server = http.server.ThreadingHTTPServer(("127.0.0.1", database.port), functools.partial(Handler, directory=folder))
    except OSError as error:
        sys.exit("port %d: %s; choose another one with --port" % (database.port, error.strerror))
    print("open http://localhost:%d/" % database.port, flush=True)
    server.serve_forever()


def beside(work):
    """Runs `work` beside the web server."""
    threading.Thread(target=work, daemon=True).start()
