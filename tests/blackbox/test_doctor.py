"""`kalam doctor` and the recipes for emergencies, where something is wrong."""
import http.server
import json
import os
import pathlib
import re
import subprocess
import threading
import unittest

from kalamcli import KALAM, KalamCase
from kalamdb import GENEROUS, PASSWORD, Server, settable_clock
from recipes import follow_recipe
from test_history import flush
from test_jobs import wait_for


class Doctor(KalamCase):
    def examine(self, server, *args, **options):
        r = self.kalam("doctor", server.config, *args, url="127.0.0.1:%d" % server.port, **options)
        return r.returncode, r.stdout + r.stderr

    def certificate(self, name, days, kind="rsa:2048"):
        cert, key = os.path.join(self.home, name + ".pem"), os.path.join(self.home, name + ".key")
        subprocess.run(["openssl", "req", "-x509", "-newkey", kind, "-nodes", "-subj", "/CN=localhost", "-days", str(days), "-out", cert, "-keyout", key],
                       check=True, stderr=subprocess.DEVNULL)
        return cert, key

    def test_a_refused_login_fails_the_check_and_a_missing_one_does_not(self):
        with Server(extra=GENEROUS) as server:
            for login, expected in ((("--user", "root", "--password", "not-the-password"), 1), (("--token", "a.b.c"), 1), ((), 0)):
                code, text = self.examine(server, *login, login=False)
                self.assertIn("Without a login", text)
                self.assertEqual(code, expected, text)
            self.assertEqual(self.kalam("--save-credentials", "-c", "SELECT 1", url="127.0.0.1:%d" % server.port).returncode, 0)
            server.login().sql("ALTER USER root LOGOUT")
            (stored,) = pathlib.Path(self.home).rglob("credentials.toml")
            stored.write_text(re.sub(r'(?m)^expires_at = "\d{4}', 'expires_at = "2020', stored.read_text()))
            code, text = self.examine(server, login=False)
            self.assertIn("have expired", text)
            self.assertEqual(code, 1, text)

    def test_what_it_says_of_a_server_in_order_and_of_one_that_is_down(self):
        with Server(extra=GENEROUS) as server:
            code, text = self.examine(server)
            self.assertEqual(code, 0, text)
            for line in ("server.toml can be read", "free for data", "No errors at the end of", "answers", "Up for", "The busiest account is 'root'", "Nothing keeps the server"):
                self.assertIn(line, text)
            self.assertNotIn("✗", text)
            self.assertNotIn("free for the log", text)  # it is the same disk
            self.assertIn("Without a login", self.examine(server, login=False)[1])
            self.assertFalse(server.login().rows("SELECT 1 FROM system.audit_log WHERE action = 'LOGIN_FAILED'"))
            with open(os.path.join(server.directory, "logs", "server.log"), "a") as log:
                log.write("2026-01-01T00:00:00.000Z WARN  auth: a token of ' ERROR storage' is refused\n")
            self.assertIn("No errors at the end of", self.examine(server)[1])
            root = server.login()
            root.sql("CREATE USER 'greedy' WITH PASSWORD '%s' ROLE user" % PASSWORD)
            greedy = server.login("greedy")
            wait_for(lambda: greedy.sql("SELECT COUNT(*) FROM generate_series(1, 6000) a, generate_series(1, 6000) b WHERE a + b = 7")
                     and "The busiest account is 'greedy'" in self.examine(server)[1])
            endless = server.connect()
            endless.request("POST", "/v1/api/sql", json.dumps({"sql": "SELECT COUNT(*) FROM generate_series(1, 100000) a, generate_series(1, 100000) b, generate_series(1, 100000) c"}),
                            {"Content-Type": "application/json", "Authorization": "Bearer " + server.login("greedy").token})
            [[statement]] = wait_for(lambda: root.rows("SELECT statement_id FROM system.running_statements WHERE seconds >= 2"))
            self.assertIn("A statement of 'greedy' is running", self.examine(server)[1])
            root.sql("KILL STATEMENT '%s'" % statement)
            self.assertEqual(endless.getresponse().status, 400)
            endless.close()
            self.assertTrue(root.rows("SELECT 1 FROM system.slow_statements WHERE query LIKE '%100000) c'"))
            server.stop()
            code, text = self.examine(server, login=False)
            self.assertEqual(code, 1, text)
            self.assertIn("Is it running?", text)

    def test_a_storage_that_is_not_mounted_or_belongs_to_another_server(self):
        with Server(extra=GENEROUS) as server:
            root, directory = server.login(), server.directory + "/archive"
            root.sql("CREATE STORAGE 'old--rows' TYPE filesystem PATH '%s'" % directory)  # without quotes, a comment begins in its id
            self.assertEqual(os.stat(directory).st_mode & 0o007, 0)
            root.sql("CREATE TABLE default.t (id INT PRIMARY KEY) WITH (TYPE = 'SHARED', STORAGE_ID = 'old--rows'); INSERT INTO default.t VALUES (1)")
            flush(root, "default.t")
            self.assertEqual(self.examine(server)[0], 0)
            mark, = (entry.path for entry in os.scandir(directory) if entry.is_file())
            with open(mark, "w") as file:
                file.write("another\n")
            self.assertIn("belongs to another server", self.examine(server)[1])
            os.remove(mark)
            self.assertEqual((self.examine(server)[0], os.path.exists(mark)), (0, False))  # it is free for its next owner
            os.rename(directory, directory + "-unmounted")
            os.mkdir(directory)
            code, text = self.examine(server)
            self.assertEqual((code, "mount it again" in text), (1, True), text)

    def test_a_proxy_whose_server_is_down(self):
        class Proxy(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_error(502)

            def log_message(self, *args):
                pass

        with http.server.HTTPServer(("127.0.0.1", 0), Proxy) as proxy:
            threading.Thread(target=proxy.serve_forever).start()
            r = self.kalam("doctor", url="127.0.0.1:%d" % proxy.server_port)
            proxy.shutdown()
        self.assertIn("answers with status 502", r.stdout)
        self.assertEqual(r.returncode, 1)

    def test_a_server_that_is_healthy_but_answers_no_sql(self):
        class Broken(http.server.BaseHTTPRequestHandler):
            def answer(self, status, body):
                self.rfile.read(int(self.headers.get("Content-Length", 0)))
                self.send_response(status)
                self.send_header("Content-Length", len(body))
                self.end_headers()
                self.wfile.write(body)

            def do_GET(self):
                self.answer(200, b'{"status":"healthy"}')

            def do_POST(self):
                self.answer(500, b'{"status":"error","error":{"code":"INTERNAL_ERROR","message":"broken"},"results":[]}')

            def log_message(self, *_):
                pass

        with http.server.HTTPServer(("127.0.0.1", 0), Broken) as broken:
            threading.Thread(target=broken.serve_forever, daemon=True).start()
            r = self.kalam("doctor", "--token", "a.b.c", url="127.0.0.1:%d" % broken.server_port, login=False)
            broken.shutdown()
        self.assertEqual(r.returncode, 1, r.stdout)
        self.assertIn("It answers no SQL", r.stdout)

    def test_a_refusal_is_not_taken_for_tls(self):
        class Refusing(http.server.BaseHTTPRequestHandler):
            timeout = 1  # a handshake need not hold the end of a line

            def do_GET(self):
                self.send_error(400)

            def log_message(self, *_):
                pass

        with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Refusing) as other:
            threading.Thread(target=other.serve_forever, daemon=True).start()
            r = self.kalam("doctor", login=False, url="http://127.0.0.1:%d" % other.server_port)
            other.shutdown()
        self.assertIn("answers with status 400, and not as a KalamDB server", r.stdout)

    def test_the_recipe_for_a_lost_password_of_root(self):
        with Server(extra=GENEROUS) as server:
            server.login().sql("ALTER USER root LOGOUT")
            follow_recipe("jwt_secret", os.path.dirname(server.config), {"kalam --token": "kalam -u 127.0.0.1:%d --token" % server.port})
            self.assertEqual(server.login("root", "a new one").value("SELECT 1"), 1)

    def test_a_clock_that_jumps(self):
        server = Server(extra=GENEROUS)
        self.addCleanup(server.__exit__)
        set_clock = settable_clock(server)
        server.start()
        root = server.login()
        root.sql("CREATE SHARED TABLE default.t (id BIGINT PRIMARY KEY DEFAULT SNOWFLAKE_ID(), v INT)")

        def noticed(jumps):
            root.sql("INSERT INTO default.t (v) VALUES (1)")
            return root.value("SELECT metric_value FROM system.stats WHERE metric_name = '%s'" % jumps) != "0"

        set_clock(3 * 3600)
        wait_for(lambda: noticed("clock_leaps"))
        code, text = self.examine(server)
        self.assertIn("✗ The server's clock is", text)
        self.assertEqual(code, 1)
        set_clock(0)
        wait_for(lambda: noticed("clock_regressions"))
        code, text = self.examine(server)
        self.assertIn("The clock has jumped", text)
        self.assertEqual(code, 0, text)

    def test_configurations_and_certificates(self):
        server = Server(extra=GENEROUS)
        self.addCleanup(server.__exit__)
        good, other = self.certificate("good", 400), self.certificate("other", 3)
        cut = os.path.join(self.home, "cut.pem")
        with open(cut, "w") as f, open(good[0]) as first, open(other[0]) as second:
            f.write(first.read() + second.read()[:300])
        for tls, line in (((good[0], good[1]), "The certificate and its key fit"), ((other[0], other[1]), "is for CN = localhost and expires in"),
                          ((good[0], other[1]), "does not belong to"), ((good[0], "/nowhere"), "/nowhere: No such file"),
                          ((cut, good[1]), "✗ cannot use server.tls_cert"), (self.certificate("weak", 400, "rsa:512"), "key too small")):
            server.write_config()
            text = self.examine(server, login=False, env={"KALAMDB_SERVER_TLS_CERT": tls[0], "KALAMDB_SERVER_TLS_KEY": tls[1]})[1]
            self.assertIn(line, text)
        server.env.update(KALAMDB_SERVER_TLS_CERT=good[0], KALAMDB_SERVER_TLS_KEY=good[1])
        server.start()
        text = self.examine(server, login=False)[1]
        self.assertIn("✗ It speaks only TLS, so http://127.0.0.1", text)
        self.assertIn("its issuer is not trusted here", text)
        self.assertIn("The certificate that it shows is for CN = localhost and lasts", text)
        self.assertIn("✗ Connection failed", text)
        # Without --url it asks at the listening address, which no certificate has to name.
        r = subprocess.run([KALAM, "doctor", server.config], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60,
                           env=self.environment(KALAMDB_SERVER_TLS_CERT=good[0], KALAMDB_SERVER_TLS_KEY=good[1]))
        self.assertEqual(r.returncode, 0, r.stdout)
        self.assertIn("The certificate that it shows is the configured one", r.stdout)
        self.assertIn("! Connection failed", r.stdout)
        self.assertNotIn("is not the configured one", r.stdout)
        twin = self.certificate("twin", 400)
        for env, line in (({}, "! It speaks TLS, and the configuration that was looked at does not say so"),
                          ({"KALAMDB_SERVER_TLS_CERT": twin[0], "KALAMDB_SERVER_TLS_KEY": twin[1]}, "! The certificate that it shows is not the configured one")):
            r = subprocess.run([KALAM, "doctor", server.config], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, env=self.environment(**env))
            self.assertIn(line, r.stdout)
        # Paths in its own environment are relative to where it was started.
        r = subprocess.run([KALAM, "doctor", server.config, "--url", "https://localhost:%d" % server.port], stdin=subprocess.DEVNULL,
                           capture_output=True, text=True, timeout=60, cwd=self.home, env=self.environment(SSL_CERT_FILE="good.pem"))
        self.assertEqual(r.returncode, 0, r.stdout)
        server.stop()
        server.extra = "[jobs]\nmax_concurrent = -1\n"
        server.write_config()
        code, text = self.examine(server, login=False)
        self.assertIn("max_concurrent: -1 is out of range", text)
        self.assertEqual(code, 1)


if __name__ == "__main__":
    unittest.main()
