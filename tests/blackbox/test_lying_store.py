"""An object store that lists or serves something else than it holds. No real store can be made to do that."""
import http.server
import itertools
import json
import threading
import unittest
import urllib.parse

from kalamdb import GENEROUS, PASSWORD, Server
from test_history import flush
from test_jobs import ended, job, job_of, wait_for
from uploads import insert


class Requests(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_):
        pass

    def answer(self, status, body=b"", **headers):
        self.send_response(status)
        for name, value in {"ETag": '"1"', "Content-Length": len(body), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def key(self):
        return urllib.parse.unquote(self.path).removeprefix("/b/")

    def do_PUT(self):
        self.server.objects[self.key()] = self.rfile.read(int(self.headers["Content-Length"]))
        self.answer(200)

    def do_DELETE(self):
        self.server.objects.pop(self.key(), None)
        self.answer(204)

    def do_GET(self):
        if prefix := dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query)).get("prefix"):
            keys = "".join("<Contents><Key>%s</Key></Contents>" % key for key in self.server.listed(prefix))
            return self.answer(200, b"<ListBucketResult>%s</ListBucketResult>" % keys.encode())
        whole = self.server.objects.get(self.key())
        if whole is None:
            return self.answer(404, b"<Error><Code>NoSuchKey</Code></Error>")
        if "Range" not in self.headers:
            return self.answer(200, whole)
        first, last = map(int, self.headers["Range"].removeprefix("bytes=").split("-"))
        self.answer(206, whole[first:last + 1], **{"Content-Range": "bytes %d-%d/%d" % (first, last, len(whole))})


class Store(http.server.ThreadingHTTPServer):
    """A test changes `objects`, or replaces `listed`."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Requests)
        self.objects = {}
        self.listed = self.keys

    def keys(self, prefix):
        return sorted(key for key in list(self.objects) if key.startswith(prefix))

    def handle_error(self, *_):
        pass  # the server closes a connection whose answer it refuses


class LyingStore(unittest.TestCase):
    def setUp(self):
        self.store = self.enterContext(Store())
        threading.Thread(target=self.store.serve_forever, daemon=True).start()
        self.addCleanup(self.store.shutdown)
        self.server = self.enterContext(Server(extra=GENEROUS + "[storage.remote_timeouts]\nrequest_timeout_secs = 2\nconnect_timeout_secs = 1\n"))
        self.root = self.server.login()
        config = {"endpoint": "http://127.0.0.1:%d" % self.store.server_port, "allow_http": True, "access_key_id": "a", "secret_access_key": "secret"}
        self.root.sql("CREATE STORAGE b TYPE s3 BUCKET 'b' CONFIG '%s'" % json.dumps(config))
        self.root.sql("CREATE TABLE default.t (id INT PRIMARY KEY, f FILE) WITH (TYPE = 'USER', STORAGE_ID = 'b')")
        self.root.sql("CREATE USER ann WITH PASSWORD '%s' ROLE user" % PASSWORD)
        self.ann = self.server.login("ann")

    def objects_of_ann(self):
        return [key for key in self.store.keys("") if "/ann/" in key]

    def flush_segments(self, count):
        for key in range(count):
            self.ann.sql("INSERT INTO t (id) VALUES (%d)" % key)
            flush(self.root, "default.t")

    def test_a_list_that_never_gets_empty_lets_other_jobs_run(self):
        self.flush_segments(1)
        numbers = itertools.count()
        self.store.listed = lambda prefix: [prefix + str(next(numbers)) for _ in range(100)]
        erasure = job_of(self.root.sql("DROP USER ann CASCADE"))
        wait_for(lambda: "more objects than it deletes" in (job(self.root, erasure)["message"] or ""))
        self.root.sql("CREATE USER TABLE default.near (id INT PRIMARY KEY); INSERT INTO default.near VALUES (1)")
        flush(self.root, "default.near")
        self.store.listed = self.store.keys
        self.assertEqual((ended(self.root, erasure)["status"], self.objects_of_ann()), ("completed", []))

    def test_an_erasure_goes_on_until_the_list_is_empty(self):
        self.flush_segments(3)
        self.store.listed = lambda prefix: self.store.keys(prefix)[:1]
        erasure = job_of(self.root.sql("DROP USER ann CASCADE"))
        self.assertEqual((ended(self.root, erasure)["status"], self.objects_of_ann()), ("completed", []))

    def test_a_range_of_another_object_is_refused(self):
        insert(self.ann, "default.t", 1)
        reference = json.loads(self.ann.rows("SELECT f FROM t")[0][0])

        def first_byte():
            return self.server.request("GET", "/v1/files/default/t/%(sub)s/%(id)s" % reference,
                                       headers={"Authorization": "Bearer " + self.ann.token, "Range": "bytes=0-0"})[0]

        self.assertEqual(first_byte(), 206)
        (key,) = self.objects_of_ann()
        self.store.objects[key] = b"another file" + self.store.objects[key]
        self.assertEqual(first_byte(), 503)


if __name__ == "__main__":
    unittest.main()
