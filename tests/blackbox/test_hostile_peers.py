"""Object stores and issuers whose answers are made to be expensive."""
import json
import pathlib
import queue
import unittest

from kalamdb import GENEROUS, Server
from scripted import Script, read_head
from test_jobs import wait_for

SECRET = "the-secret-key"


class HostilePeers(unittest.TestCase):
    def peer(self, answer):
        """It calls `answer` with each connection whose request has begun."""
        def serve(connection, _):
            with connection:
                read_head(connection)
                answer(connection)
                while connection.recv(65536):
                    pass
        script = Script(serve)
        self.addCleanup(script.close)
        return script

    def trailers(self):
        """A peer that sends 64 MiB of trailers, and a queue that tells for each answer whether they were all taken."""
        taken = queue.Queue()

        def answer(connection):
            try:
                connection.sendall(b"HTTP/1.1 500 No\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n")
                for _ in range(64):
                    connection.sendall((b"a: " + b"b" * 1019 + b"\r\n") * 1024)
                connection.sendall(b"\r\n")
            except OSError:
                taken.put(False)
            else:
                taken.put(True)
        return self.peer(answer), taken

    def refusal_of_storage(self, peer):
        config = {"endpoint": peer.url, "allow_http": True, "access_key_id": "a", "secret_access_key": SECRET}
        with Server(extra=GENEROUS) as server:
            return server.login().error("CREATE STORAGE cloud TYPE s3 BUCKET 'b' CONFIG '%s'" % json.dumps(config)).message

    def test_trailers_of_a_store_are_bounded(self):
        peer, taken = self.trailers()
        self.assertIn(peer.url, self.refusal_of_storage(peer))
        self.assertFalse(taken.get(timeout=20))

    def test_trailers_of_an_issuer_are_bounded(self):
        peer, taken = self.trailers()
        with Server(extra=GENEROUS + '[auth.oidc]\nenabled = true\nissuer = "%s"\nclient_id = "k"\n' % peer.url) as server:
            server.request("GET", "/v1/api/auth/login-options")
            self.assertFalse(taken.get(timeout=20))

    def test_an_issuer_cannot_fill_the_log_with_an_address(self):
        def answer(connection):
            body = json.dumps({"issuer": peer.url, "jwks_uri": "http://[" + "x" * 900000}).encode()
            connection.sendall(b"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

        peer = self.peer(answer)
        with Server(extra=GENEROUS + '[auth.oidc]\nenabled = true\nissuer = "%s"\nclient_id = "k"\n' % peer.url) as server:
            server.request("GET", "/v1/api/auth/login-options")
            log = pathlib.Path(server.directory, "logs", "server.log")
            wait_for(lambda: "cannot be had" in log.read_text())
            self.assertNotIn("x" * 100, log.read_text())

    def test_the_code_of_an_error_is_short_and_has_no_secret(self):
        for code in ("Odd" + "x" * 1000000, "Odd" + SECRET):
            body = ("<Error><Code>%s</Code></Error>" % code).encode()
            head = b"HTTP/1.1 403 No\r\nConnection: close\r\nContent-Length: %d\r\n\r\n" % len(body)
            message = self.refusal_of_storage(self.peer(lambda connection: connection.sendall(head + body)))
            self.assertIn("Odd", message)
            self.assertNotIn(SECRET, message)
            self.assertLess(len(message), 1000)


if __name__ == "__main__":
    unittest.main()
