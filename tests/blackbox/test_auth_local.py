"""Who counts as being on this machine, and requests that browsers and proxies see otherwise than the server."""
import json
import socket
import unittest

from kalamdb import GENEROUS, Server

SETUP = {"user": "boss", "password": "long enough 1", "root_password": "long enough 2"}
LOCAL_ONLY = ("/v1/api/auth/status", "/health", "/v1/api/healthcheck", "/v1/api/cluster/health")


def raw(server, text):
    """The status of an answer to exactly these bytes."""
    with socket.create_connection(("127.0.0.1", server.port), timeout=30) as s:
        s.sendall(text.replace("\n", "\r\n").encode())
        answer = b""
        while b"\r\n" not in answer:
            more = s.recv(65536)
            if not more:
                return None
            answer += more
        return int(answer.split(b" ")[1])


class TestWithoutRootPassword(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server(extra=GENEROUS, env={"KALAMDB_ROOT_PASSWORD": ""}).start()

    @classmethod
    def tearDownClass(cls):
        cls.server.__exit__()

    def assert_refused(self, headers):
        self.assertEqual(self.server.request("POST", "/v1/api/auth/setup", SETUP, headers)[0], 403, headers)
        self.assertTrue(self.needs_setup(), headers)

    def needs_setup(self):
        return json.loads(self.server.request("GET", "/v1/api/auth/status")[2])["needs_setup"]

    def test_whoever_came_through_a_proxy_is_not_local(self):
        for name in ("X-Forwarded-For", "X-Real-IP"):
            for value in ("203.0.113.8", "127.0.0.1", "::1", "::ffff:127.0.0.1", "localhost", "unknown", "203.0.113.8:4711", "_hidden", "",
                          "127.0.0.1, 203.0.113.8", "203.0.113.8, 127.0.0.1", "127.0.0.1,", ",,,"):
                self.assert_refused({name: value})
        for name, value in (("Forwarded", "for=127.0.0.1"), ("Forwarded", "for=203.0.113.8;proto=https"), ("Via", "1.1 proxy"),
                            ("X-Forwarded-Proto", "https"), ("X-Forwarded-Host", "localhost")):
            self.assert_refused({name: value})
            for path in LOCAL_ONLY:
                self.assertEqual(self.server.request("GET", path, headers={name: value})[0], 403, (path, name))
        for path in LOCAL_ONLY:
            self.assertEqual(self.server.request("GET", path)[0], 200, path)

    def test_pages_from_elsewhere_set_up_nothing(self):
        here = "127.0.0.1:%d" % self.server.port
        for headers in ({"Origin": "http://evil.example"}, {"Origin": "null"}, {"Origin": "http://localhost.evil.example"},
                        {"Origin": "http://127.0.0.1.evil.example:8080"}, {"Origin": "http://localhost:1@evil.example"},
                        # A name that was pointed at this machine after the page had been loaded.
                        {"Host": "evil.example:%d" % self.server.port}, {"Host": "evil.example", "Origin": "http://evil.example"},
                        {"Host": here, "Origin": "http://evil.example"}):
            self.assert_refused(headers)
            if "Host" in headers:
                self.assertEqual(self.server.request("GET", "/v1/api/auth/status", headers=headers)[0], 403, headers)
        for headers in ({"Origin": "http://" + here}, {"Origin": "http://localhost:5173"}, {"Host": "localhost:%d" % self.server.port},
                        {"Host": "[::1]:%d" % self.server.port}):
            weak = dict(SETUP, password="short")
            self.assertEqual(self.server.request("POST", "/v1/api/auth/setup", weak, headers)[0], 400, headers)

    def test_pages_from_elsewhere_learn_no_names_of_machines(self):
        self.assertEqual(self.server.request("GET", "/v1/api/cluster/health", headers={"Origin": "https://evil.example"})[0], 403)

    def test_a_request_that_others_may_read_otherwise_is_refused(self):
        for head in ("GET /health HTTP/1.1\nHost: localhost\nHost: evil\n\n",
                     "GET /health HTTP/1.1\nHost:\n localhost\n\n",
                     "POST /v1/api/sql HTTP/1.1\nHost: x\nTransfer-Encoding:\n chunked\n\n0\n\n",
                     "POST /v1/api/sql HTTP/1.1\nHost: x\nTransfer-Encoding: chunked\n \n\n0\n\n",
                     "POST /v1/api/sql HTTP/1.1\nHost: x\nTransfer-Encoding:\n\t\n chunked\n\n0\n\n",
                     "POST /v1/api/sql HTTP/1.1\nHost: x\nContent-Length:\n 2\n\n{}",
                     "GET /health HTTP/1.1\nHost: x\nX-Any:\n \n\n"):
            self.assertEqual(raw(self.server, head), 400, head)
        self.assertEqual(raw(self.server, "GET /health HTTP/1.1\nHost: x\nX-Empty:\nX-Blank: \t\n\n"), 200)


class TestOrigins(unittest.TestCase):
    def credentials(self, cors):
        with Server(extra=GENEROUS + "[security.cors]\nallow_credentials = true\n" + cors) as s:
            headers = {"Origin": "https://app.example"}
            plain = s.request("GET", "/health", headers=headers)[1]
            preflight = s.request("OPTIONS", "/v1/api/sql", headers={**headers, "Access-Control-Request-Method": "POST"})[1]
            self.assertEqual(plain["access-control-allow-origin"], "https://app.example")
            self.assertEqual(plain.get("access-control-allow-credentials"), preflight.get("access-control-allow-credentials"))
            return plain.get("access-control-allow-credentials")

    def test_credentials_go_only_with_origins_that_are_named(self):
        self.assertIsNone(self.credentials(""))
        self.assertIsNone(self.credentials('allowed_origins = ["https://app.example", "*"]\n'))
        self.assertEqual(self.credentials('allowed_origins = ["https://app.example"]\n'), "true")


if __name__ == "__main__":
    unittest.main()
