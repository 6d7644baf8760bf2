"""The examples with a back end: each is started as its first lines say, and used by two people in a browser."""
import http.server
import json
import os
import subprocess
import sys
import threading
import unittest

import npm
from kalamdb import GENEROUS, PASSWORD, Server, free_port

EXAMPLES = os.path.join(npm.ROOT, "examples")


class Model(http.server.BaseHTTPRequestHandler):
    """A model that repeats what it was told last, in the protocol that models speak."""

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.end_headers()
        for word in ("You ", "said: ", body["messages"][-1]["content"]):
            self.wfile.write(b"data: " + json.dumps({"choices": [{"delta": {"content": word}}]}).encode() + b"\n\n")
            self.wfile.flush()
        self.wfile.write(b"data: [DONE]\n\n")

    def log_message(self, *_):
        pass


class Examples(unittest.TestCase):
    def use(self, folder, program, env=None):
        with Server(extra=GENEROUS, env={"KALAMDB_AUTH_SIGNUP": "open"}) as server:
            port = free_port()
            back_end = subprocess.Popen(
                [sys.executable, os.path.join(EXAMPLES, folder, program), "--server", "http://127.0.0.1:%d" % server.port,
                 "--password", PASSWORD, "--port", str(port)], env={**os.environ, **(env or {})}, stdout=subprocess.PIPE, text=True)
            try:
                line = back_end.stdout.readline()
                self.assertTrue(line.startswith("open http://localhost:%d/" % port), line)
                done = subprocess.run(["node", os.path.join(npm.ROOT, "tests", "page", "examples.mjs"), folder, line.split()[1]],
                                      env={**os.environ, "PACKAGES": npm.install("page")}, stdout=subprocess.PIPE, text=True, timeout=120)
            finally:
                back_end.kill()
                back_end.wait()
                back_end.stdout.close()
            self.assertEqual(json.loads(done.stdout), [])

    def test_a_chat(self):
        self.use("chat", "chat.py")

    def test_a_shared_list(self):
        self.use("shared-list", "list.py")

    def test_a_dashboard(self):
        self.use("dashboard", "feed.py")

    def test_an_agent(self):
        model = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Model)
        threading.Thread(target=model.serve_forever, daemon=True).start()
        try:
            self.use("agent", "agent.py", {"MODEL_URL": "http://127.0.0.1:%d/v1" % model.server_port})
        finally:
            model.shutdown()
            model.server_close()


if __name__ == "__main__":
    unittest.main()
