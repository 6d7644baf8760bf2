"""FILE columns: uploads, downloads, who may read a file, and that it goes with its last row."""
import contextlib
import glob
import gzip
import hashlib
import http.client
import io
import json
import os
import select
import socket
import subprocess
import tempfile
import unittest
import zipfile
from concurrent.futures import ThreadPoolExecutor

import npm
from clusters import Cluster
from kalamdb import GENEROUS, PASSWORD, Client, Server, SqlError
from s3server import S3Server
from test_history import flush
from test_jobs import ended, job_of, wait_for
from uploads import END, address, begin_form, download, head_of, insert, part, post_form, staged, stored, upload

MOST = 3 << 20
LIMITS = """request_body_limit_bytes = 200000
[files]
max_size_bytes = %d
max_files_per_request = 3
max_files_per_folder = 2
allowed_mime_types = ["text/*", "image/*", "application/octet-stream", "application/pdf"]
""" % MOST
LARGE = os.urandom(MOST)
# Runs for minutes, and gives one row.
ENDLESS = "(SELECT MAX(a.n + b.n) AS n FROM generate_series(1, 1000000) a(n), generate_series(1, 1000000) b(n))"


class FilesCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = Server(GENEROUS + LIMITS).start()
        cls.addClassCleanup(cls.server.__exit__)
        cls.root = cls.server.login()
        cls.root.sql("CREATE NAMESPACE app")
        cls.ann, cls.ben, cls.service = cls.person("ann"), cls.person("ben"), cls.person("worker", "service")

    @classmethod
    def person(cls, name, role="user"):
        cls.root.sql("CREATE USER '%s' WITH PASSWORD '%s' ROLE %s" % (name, PASSWORD, role))
        return cls.server.login(name)

    def table(self, name, options="TYPE = 'USER'", more=""):
        self.root.sql("CREATE TABLE app.%s (id INT PRIMARY KEY, f FILE%s) WITH (%s)" % (name, more, options))
        return "app." + name

    def refused(self, status, code, call, *arguments):
        with self.assertRaises(SqlError) as caught:
            call(*arguments)
        self.assertEqual((caught.exception.status, caught.exception.code), (status, code), caught.exception)
        return caught.exception

    def holds(self, table, count):
        wait_for(lambda: len(stored(self.server, table)) == count and not staged(self.server), 20)


class Transfers(FilesCase):
    def test_a_file_comes_back_under_every_address(self):
        t = self.table("plain")
        text = insert(self.ann, t, 1, b"hello", "../It's My__Photo \\\"1\" é.TXT", "text/plain; charset=utf-8")
        ref = json.loads(text)
        self.assertEqual(list(ref.items())[1:], [("sub", "f0001"), ("name", "../It's My__Photo \\\"1\" é.TXT"), ("size", 5),
                                                 ("mime", "text/plain; charset=utf-8"), ("sha256", hashlib.sha256(b"hello").hexdigest())])
        name = ref["id"] + "-its-my-photo-1.txt"
        self.assertEqual(stored(self.server, t), [name])
        for prefix in ("/v1/files", "/api/v1/files", "/v1/api/files"):
            for last in (name, ref["id"]):
                status, headers, body = self.ann.get("%s/APP/plain/f0001/%s" % (prefix, last))
                self.assertEqual((status, body, headers["content-type"], headers["content-length"]), (200, b"hello", "text/plain", "5"))
                self.assertEqual(headers["content-disposition"], 'inline; filename="%s"' % name)
        for path, status in (("app/plain/f0002/" + name, 404), ("app/plain/f0001/%s.png" % ref["id"], 404), ("app/none/f0001/1", 404),
                             ("app/plain/x/" + name, 400), ("app/plain/f0001/..%2f" + name, 400), ("app/plain/f0001", 400),
                             ("system/users/f0001/1", 400), ("app/plain/f0001/%s?user_id=" % name, 400)):
            self.assertEqual(self.ann.get("/v1/files/" + path)[0], status, path)
        self.assertEqual(self.server.request("GET", address(t, text))[0], 401)
        more = [json.loads(insert(self.ann, t, 2, b"\x89PNG\r\n\x1a\n....", "x")), json.loads(insert(self.ann, t, 3, b"", "empty.pdf"))]
        self.assertEqual([(r["sub"], r["mime"]) for r in more], [("f0001", "image/png"), ("f0002", "application/pdf")])
        self.assertEqual(download(self.ann, t, json.dumps(more[1]))[::2], (200, b""))

    def test_forms_of_every_shape(self):
        t = self.table("shapes", more=", g FILE, note TEXT")
        sql = "INSERT INTO shapes VALUES ($1, file ( 'a' ), FILE(\"b\"), 'FILE(\"c\")'), ($1 + 1, FILE(\"a\"), NULL, $2)"

        def form(key, content):
            # The fields come behind the files, and the last part of a name counts.
            return (part("file:a", b"former") + part("file:a", content) + part("file:b", b"\r\n--b0undar") + part("sql", sql)
                    + part("params", json.dumps([key, "x"])) + part("namespace_id", "app") + END)
        post_form(self.ann, form(10, LARGE))
        chunked = form(20, LARGE)
        post_form(self.ann, (chunked[i:i + 7777] for i in range(0, len(chunked), 7777)))
        post_form(self.ann, gzip.compress(form(30, b"packed")), **{"Content-Encoding": "gzip"})
        rows = self.ann.rows("SELECT f, g, note FROM app.shapes ORDER BY id")
        for first, second, content in zip(rows[::2], rows[1::2], (LARGE, LARGE, b"packed"), strict=True):
            self.assertEqual((first[0], first[2], second[2]), (second[0], 'FILE("c")', "x"))
            self.assertTrue(download(self.ann, t, first[0])[2] == content)
            self.assertEqual(download(self.ann, t, first[1])[2], b"\r\n--b0undar")
        self.holds(t, 6)

    def test_a_form_refuses_the_fields_that_it_cannot_honour(self):
        for field in ("atomic", "read_only", "transaction"):
            with self.assertRaisesRegex(SqlError, "A form cannot be"):
                post_form(self.ann, part("sql", "SELECT 1") + part(field, "true") + END)

    def test_a_form_refuses_a_field_that_comes_twice(self):
        with self.assertRaisesRegex(SqlError, "duplicate field `sql`"):
            post_form(self.ann, part("sql", "SELECT 1") + part("sql", "SELECT 2") + END)

    def test_a_quote_in_a_name_arrives_as_browsers_write_it(self):
        self.table("quoted")
        form = part("sql", "INSERT INTO app.quoted VALUES (1, FILE('a'))") + part("file:a", b"x")
        post_form(self.ann, form.replace(b'name="file:a"', b'name="file:a"; filename="5%22 disk%20.txt"') + END)
        self.assertIn(json.dumps('5" disk%20.txt'), self.ann.value("SELECT f::text FROM app.quoted"))

    def test_a_download_resumes(self):
        t = self.table("ranges")
        ref = insert(self.ann, t, 1, LARGE)
        etag = download(self.ann, t, ref)[1]["etag"]
        for asked, first, end in (("0-0", 0, 1), ("1000-300000", 1000, 300001), ("3000000-", 3000000, MOST), ("-5", MOST - 5, MOST),
                                  ("7-99999999999999999999999", 7, MOST)):
            status, headers, body = download(self.ann, t, ref, Range="bytes=" + asked, If_Range=etag)
            self.assertEqual((status, headers["content-range"]), (206, "bytes %d-%d/%d" % (first, end - 1, MOST)))
            self.assertTrue(body == LARGE[first:end])
        for headers in ({"Range": "bytes=5-1"}, {"Range": "bytes=0-1,5-6"}, {"Range": "bytes=0-1", "If_Range": '"other"'}, {"If_None_Match": '"other"'}):
            self.assertTrue(download(self.ann, t, ref, **headers)[::2] == (200, LARGE), headers)
        status, headers, _ = download(self.ann, t, ref, Range="bytes=%d-" % MOST)
        self.assertEqual((status, headers["content-range"]), (416, "bytes */%d" % MOST))
        status, headers, body = download(self.ann, t, ref, If_None_Match='"other", W/' + etag)
        self.assertEqual((status, body, headers.get("content-length")), (304, b"", None))
        self.assertEqual(download(self.ben, t, ref, If_None_Match=etag)[0], 404)
        connection = self.server.connect()  # serves one request after the other
        for _ in range(2):
            connection.request("GET", address(t, ref), headers={"Authorization": "Bearer " + self.ann.token})
            self.assertTrue(connection.getresponse().read() == LARGE)
        connection.close()

    def test_the_general_type_counts_as_none(self):
        t = self.table("untyped")
        for i, (content, mime) in enumerate(((b"\x89PNG\r\n\x1a\n....", "image/png"), (b"PK\x03\x04 not allowed", "application/octet-stream"))):
            self.assertEqual(json.loads(insert(self.ann, t, i, content, "blob", "application/octet-stream"))["mime"], mime)

    def test_a_page_is_not_served_as_one(self):
        t = self.table("pages")
        for i, (name, mime) in enumerate((("a.html", "text/html"), ("a.svg", "image/svg+xml"), ("a.xhtml", "text/xml"), ("a.png", "text/html"))):
            _, headers, _ = download(self.ann, t, insert(self.ann, t, i, b"<script>alert(1)</script>", name, mime))
            self.assertEqual((headers["content-type"], headers["content-disposition"].split(";")[0]),
                             ("image/png", "inline") if name == "a.png" else ("application/octet-stream", "attachment"))
            self.assertEqual((headers["x-content-type-options"], headers["content-security-policy"]), ("nosniff", "sandbox; default-src 'none'"))

    def test_what_is_refused_leaves_nothing(self):
        t = self.table("refusals")
        private, events = self.table("private", "TYPE = 'SHARED'"), self.table("events", "TYPE = 'STREAM', TTL_SECONDS = 60")
        insert(self.ann, t, 1)
        one = 'INSERT INTO %s VALUES (2, FILE("a"))'
        a = part("file:a", LARGE[:100000])
        for status, code, sql, rest in (
                (400, "FILE_TOO_LARGE", one % t, part("file:a", LARGE + b"x") + END),
                (400, "TOO_MANY_FILES", one % t, a * 4 + END),
                (400, "INVALID_MIME_TYPE", one % t, part("file:a", b"x", "x", "video/mp4") + END),
                (400, "INVALID_MIME_TYPE", one % t, part("file:a", b"x", "x.zip") + END),
                (400, "MISSING_FILE", one % t, END),
                (400, "EXTRA_FILE", one % t, a + part("file:b", b"x") + END),
                (400, "INVALID_INPUT", one % t, a),
                (400, "INVALID_INPUT", one % t, a + part("other", LARGE[:300000]) + END),
                (400, "INVALID_INPUT", one % t + "; SELECT 1", a + END),
                (400, "INVALID_INPUT", 'SELECT FILE("a")', a + END),
                (400, "INVALID_INPUT", one % events, a + END),
                (400, "EMPTY_SQL", " ", a + END),
                (400, "TABLE_NOT_FOUND", one % "app.none", a + END),
                (403, "PERMISSION_DENIED", one % private, a + END),
                (403, "PERMISSION_DENIED", "EXECUTE AS USER 'ben' (%s)" % (one % t), a + END),
                (400, "SQL_EXECUTION_ERROR", 'INSERT INTO %s VALUES (1, FILE("a"))' % t, a + END)):
            with self.subTest(sql=sql, code=code):
                self.refused(status, code, post_form, self.ann, part("sql", sql) + rest)
                self.assertEqual(staged(self.server), [])
        self.assertEqual(upload(self.ann, 'UPDATE %s SET f = FILE("a") WHERE id = 9' % t)[0]["row_count"], 0)
        self.assertIn("require multipart", self.refused(400, "INVALID_INPUT", self.ann.sql, one % t).message)
        self.holds(t, 1)
        self.holds(private, 0)

    def test_who_may_not_write_is_told_before_the_bytes_come(self):
        t = self.table("ahead", "TYPE = 'SHARED'")
        with begin_form(Client(self.server, "nobody", "x"), MOST, "Expect: 100-continue") as s:
            self.assertRegex(s.recv(1000), b"^HTTP/1.1 401")
        with begin_form(self.ann, MOST, "Expect: 100-continue") as s:
            self.assertEqual(s.recv(1000), b"HTTP/1.1 100 Continue\r\n\r\n")
            s.sendall(part("sql", 'INSERT INTO %s VALUES (1, FILE("a"))' % t) + head_of("file:a") + b"some")
            self.assertRegex(s.recv(1000), b"^HTTP/1.1 403")

    def test_a_client_that_goes_or_stalls_leaves_nothing(self):
        t = self.table("broken")
        for stalls in (False, True):
            with begin_form(self.ann, MOST) as s:
                s.sendall(part("sql", 'INSERT INTO %s VALUES (1, FILE("a"))' % t) + head_of("file:a") + LARGE[:1000000])
                wait_for(lambda: staged(self.server))
                if stalls:
                    self.assertRegex(s.recv(1000), b"^HTTP/1.1 408")
            self.holds(t, 0)
        self.assertEqual(self.ann.rows("SELECT * FROM " + t), [])

    def test_an_account_that_is_dropped_meanwhile_writes_nothing(self):
        t, eve = self.table("late"), self.person("eve")
        body = part("sql", 'INSERT INTO %s VALUES (1, FILE("a"))' % t) + part("file:a", LARGE) + END
        with begin_form(eve, len(body)) as s:
            s.sendall(body[:-100])
            wait_for(lambda: staged(self.server))
            self.root.sql("DROP USER 'eve'")
            s.sendall(body[-100:])
            self.assertRegex(s.recv(1000), b"^HTTP/1.1 401")
        self.holds(t, 0)

    def test_revoking_the_tokens_stops_an_upload(self):
        t = self.table("revoked")
        body = part("sql", 'INSERT INTO %s VALUES (1, FILE("a"))' % t) + part("file:a", LARGE[:100000]) + END
        for name, rest in (("ida", body[-1000:]), ("joe", body[-1000:-500])):
            client = self.person(name)
            with begin_form(client, len(body)) as s:
                s.sendall(body[:-1000])
                wait_for(lambda: staged(self.server))
                status = self.server.request("POST", "/v1/api/auth/logout/everywhere", headers={"Authorization": "Bearer " + client.token})[0]
                self.assertLess(status, 300)
                s.sendall(rest)
                self.assertRegex(s.recv(1000), b"^HTTP/1.1 401")
            self.holds(t, 0)
            insert(self.server.login(name), t, 1)
            self.root.sql("TRUNCATE " + t)


class Crowds(unittest.TestCase):
    """A few accounts cannot take what all need."""

    def start(self, accounts, config="", timeout=60):
        self.server = Server(GENEROUS + config, performance="client_request_timeout = %d" % timeout).start()
        self.addCleanup(self.server.__exit__)
        self.root = self.server.login()
        self.root.sql("CREATE NAMESPACE app; CREATE TABLE app.t (id INT PRIMARY KEY, f FILE) WITH (TYPE = 'SHARED', ACCESS_LEVEL = 'public')")
        for i in range(accounts):
            self.root.sql("CREATE USER 'u%d' WITH PASSWORD '%s' ROLE user" % (i, PASSWORD))
        return [self.server.login("u%d" % i) for i in range(accounts)]

    def test_the_temporary_directory_is_bounded(self):
        size = 10000
        people = self.start(8, "[files]\nmax_size_bytes = %d\nmax_files_per_request = 30\n" % size)
        files = [part("file:%d" % i, b"x" * size) for i in range(21)]
        with self.assertRaisesRegex(SqlError, "400 FILE_TOO_LARGE: .*together"):
            post_form(self.root, b"".join(files) + END)
        with contextlib.ExitStack() as sockets:
            for count, client in enumerate(people, 1):
                sockets.enter_context(begin_form(client, MOST)).sendall(b"".join(files[:20]) + head_of("sql"))
                wait_for(lambda: sum(map(os.path.getsize, staged(self.server))) == count * 20 * size)
                with self.assertRaisesRegex(SqlError, "503 .*Too many uploads"):
                    post_form(client, files[0] + END)
                if count < len(people):
                    insert(self.root, "app.t", count, b"x" * size)
            with self.assertRaisesRegex(SqlError, "503 .*Too many uploads"):
                insert(self.root, "app.t", 0, b"x" * size)
        wait_for(lambda: not staged(self.server))
        insert(self.root, "app.t", 0, b"x" * size)

    def test_a_fast_start_does_not_pay_for_a_slow_rest(self):
        self.start(0, timeout=1)
        with begin_form(self.root, MOST) as s:
            s.sendall(head_of("file:a") + LARGE[:1000000])
            for _ in range(100):
                if select.select([s], [], [], 0.2)[0]:
                    break
                s.sendall(b"x")
            else:
                self.fail("the server lets it drip")
            self.assertRegex(s.recv(1000), b"^HTTP/1.1 408")

    def test_clients_that_do_not_read_delay_no_other_account(self):
        bystander, *people = self.start(11)
        self.download_beside_stalled_ones(bystander, people, served=10)

    def test_users_who_take_all_their_threads_delay_no_administrator(self):
        people = self.start(40)
        self.download_beside_stalled_ones(self.root, people, served=20)

    def download_beside_stalled_ones(self, bystander, people, served):
        """The first `served` of the people are sure to get a thread."""
        large, small = insert(self.root, "app.t", 1, LARGE * 3), insert(self.root, "app.t", 2)
        with contextlib.ExitStack() as sockets:
            for client in people:
                own = [sockets.enter_context(socket.socket()) for _ in range(8)]
                for i, s in enumerate(own):
                    s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
                    s.connect((self.server.host, self.server.port))
                    if self.server.tls:
                        own[i] = s = sockets.enter_context(self.server.tls.wrap_socket(s, server_hostname=self.server.host))
                    s.sendall(("GET %s HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\n\r\n" % (address("app.t", large), client.token)).encode())
                # The server closes stalled connections only after 10 seconds.
                if client in people[:served]:
                    self.assertTrue(select.select(own, [], [], 5)[0], client.user)
            headers = {"Authorization": "Bearer " + bystander.token}
            self.assertEqual(self.server.request("GET", address("app.t", small), headers=headers, timeout=5)[2], b"hello")


class Rights(FilesCase):
    def test_an_update_is_not_refused_for_a_file_that_it_leaves_alone(self):
        # Only administrators read a column of this name.
        t = self.table("badges", "TYPE = 'SHARED'", ", credentials FILE, n INT")
        self.root.sql("CREATE POLICY everybody ON app.badges USING (TRUE)")
        ref = upload(self.root, 'INSERT INTO app.badges (id, credentials) VALUES (1, FILE("a")) RETURNING credentials')[0]["rows"][0][0]
        for n, sql in enumerate(("UPDATE app.badges SET n = $1 WHERE id = 1", "UPDATE app.badges SET n = $1 WHERE id > 0",
                                 "INSERT INTO app.badges (id) VALUES (1) ON CONFLICT (id) DO UPDATE SET n = $1")):
            self.ann.sql(sql, [n])
            self.assertEqual(self.root.value("SELECT n FROM app.badges"), n)
        self.refused(403, "PERMISSION_DENIED", self.ann.sql, "UPDATE app.badges SET f = $1 WHERE id = 1", [ref])
        self.assertEqual(download(self.ann, t, ref)[0], 404)

    def test_files_of_a_user(self):
        t = self.table("own")
        ref = insert(self.ann, t, 1)
        self.ben.sql("INSERT INTO app.own VALUES (1, $1)", [ref])
        for client, query, status in ((self.ann, "?user_id=ann", 200), (self.ben, "", 404), (self.ben, "?user_id=ann", 403), (self.root, "", 404),
                                      (self.root, "?user_id=ann", 200), (self.service, "?user_id=ann", 200), (self.service, "?user_id=root", 403)):
            self.assertEqual(download(client, t, ref, query)[0], status, (client.user, query))
        upload(self.service, "EXECUTE AS USER 'ben' (UPDATE app.own SET f = FILE(\"a\") WHERE id = 1)", b"for ben")
        self.assertEqual(download(self.ben, t, self.ben.value("SELECT f FROM app.own"))[2], b"for ben")
        self.assertEqual(download(self.ann, t, ref)[2], b"hello")
        sql, params, a = part("sql", 'EXECUTE AS USER $1 (UPDATE app.own SET f = FILE("a") WHERE id = 1)'), part("params", '["ben"]'), part("file:a", "x")
        for form in (sql + params + a, sql + a + params):
            self.assertEqual(post_form(self.service, form + END)[0]["row_count"], 1)

    def test_access_levels(self):
        t, mine = self.table("levels", "TYPE = 'SHARED', ACCESS_LEVEL = 'private'"), self.table("mine")
        ref = insert(self.root, t, 1)
        self.ann.sql("INSERT INTO app.mine VALUES (1, $1)", [ref])
        self.assertEqual([download(c, t, ref)[0] for c in (self.ann, self.service, self.root)], [403, 200, 200])
        self.assertEqual(download(self.ann, mine, ref)[0], 404)
        self.assertEqual(download(self.root, t, ref, "?user_id=root")[0], 400)
        self.root.sql("ALTER TABLE app.levels SET ACCESS LEVEL public")
        self.assertEqual(download(self.ann, t, ref)[0], 200)

    def test_a_file_is_readable_exactly_when_its_row_is(self):
        t = self.table("posts", "TYPE = 'SHARED'", ", who TEXT DEFAULT CURRENT_USER(), shown BOOLEAN DEFAULT FALSE")
        self.root.sql("CREATE POLICY own ON app.posts USING (who = CURRENT_USER()); CREATE POLICY shown ON app.posts FOR SELECT USING (shown)")
        ref = insert(self.ann, t, 1)

        def agrees(*expected):
            everybody = (self.ann, self.ben, self.service, self.root)
            self.assertEqual([download(c, t, ref)[0] for c in everybody], [200 if e else 404 for e in expected])
            self.assertEqual([[ref] in c.rows("SELECT f FROM app.posts") for c in everybody], [bool(e) for e in expected])
        agrees(1, 0, 0, 1)
        # Who knows all of the reference still cannot put it into a row of his own.
        self.ben.sql("INSERT INTO app.posts (id) VALUES (2)")
        for forged in (ref, json.dumps(dict(reversed(json.loads(ref).items())), indent=1)):
            for sql in ("INSERT INTO app.posts (id, f) VALUES (3, $1)", "INSERT INTO app.posts (id, f) SELECT 3, $1",
                        "UPDATE app.posts SET f = $1 WHERE id = 2", "UPDATE app.posts SET f = $1 WHERE id > 0",
                        "INSERT INTO app.posts (id) VALUES (2) ON CONFLICT (id) DO UPDATE SET f = $1"):
                self.refused(403, "PERMISSION_DENIED", self.ben.sql, sql, [forged])
        self.ben.sql("UPDATE app.posts SET f = $1 WHERE id > 0", [json.dumps({**json.loads(ref), "sha256": "0" * 64})])
        agrees(1, 0, 0, 1)
        self.ann.sql("UPDATE app.posts SET shown = TRUE WHERE id = 1")
        flush(self.root, t)
        agrees(1, 1, 1, 1)
        self.ann.sql("UPDATE app.posts SET shown = FALSE WHERE id = 1")
        agrees(1, 0, 0, 1)
        # What he may read he may keep.
        self.ann.sql("UPDATE app.posts SET shown = TRUE WHERE id = 1")
        self.ben.sql("UPDATE app.posts SET f = $1 WHERE id = 2", [ref])
        self.ann.sql("DELETE FROM app.posts WHERE id = 1")
        agrees(0, 1, 0, 1)
        self.ben.sql("DELETE FROM app.posts WHERE id = 2")
        agrees(0, 0, 0, 0)
        self.refused(403, "PERMISSION_DENIED", upload, self.ben, "INSERT INTO app.posts VALUES (4, FILE('a'), 'ann', TRUE)")
        self.holds(t, 0)


class Lives(FilesCase):
    def test_a_file_goes_with_its_row_by_every_path(self):
        ways = ["DELETE FROM {t} WHERE id = 1", "DELETE FROM {t} WHERE f IS NOT NULL", "UPDATE {t} SET f = NULL WHERE id = 1", "UPDATE {t} SET f = 'text' WHERE id > 0",
                "INSERT INTO {t} VALUES (1, NULL, 1) ON CONFLICT (id) DO UPDATE SET f = EXCLUDED.f", "DELETE FROM {t}_above WHERE id = 1",
                "BEGIN; UPDATE {t} SET f = NULL WHERE id > 0; DELETE FROM {t} WHERE id > 0; COMMIT", "BEGIN; DELETE FROM {t} WHERE id = 1; INSERT INTO {t} VALUES (1, NULL, 1); COMMIT",
                "ALTER TABLE {t} DROP COLUMN f", "ALTER TABLE {t} DROP COLUMN f; ALTER TABLE {t} ADD COLUMN f FILE",
                "TRUNCATE {t}", "DROP TABLE {t}"]
        for cold in (False, True):
            for i, way in enumerate(ways):
                with self.subTest(way=way, cold=cold):
                    name = "way%d%s" % (i, "c" * cold)
                    above = self.table(name + "_above")
                    # An index would have the writer see the values of cold rows in any case.
                    t = self.table(name, more=", up INT DEFAULT 1" + (" REFERENCES %s (id) ON DELETE CASCADE" % above if "_above" in way else ""))
                    self.root.sql("INSERT INTO %s VALUES (1, NULL)" % above)
                    ref = insert(self.root, t, 1)
                    if cold:
                        flush(self.root, t)
                    self.assertEqual(download(self.root, t, ref)[0], 200)
                    self.root.sql(way.format(t=t))
                    self.assertEqual(download(self.root, t, ref)[0], 404)
                    self.holds(t, 0)

    def test_an_upload_that_truncate_overtakes_leaves_no_row_without_its_file(self):
        t = self.table("overtaken")
        sql = 'INSERT INTO %s SELECT n, FILE("a") FROM %s x' % (t, ENDLESS.replace("1000000", "4000"))
        for statement in (sql, "EXECUTE AS USER 'ann' (%s)" % sql):
            with ThreadPoolExecutor(1) as pool:
                done = pool.submit(upload, self.root, statement)
                while not done.done() and "overtaken" not in str(self.root.rows("SELECT * FROM system.running_statements")):
                    pass
                self.root.sql("TRUNCATE " + t)
            # On a busy machine the upload may have come first.
            self.assertRegex(str(done.exception()), "^None$|Conflict: .*during the upload")
            self.assertEqual([client.rows("SELECT f FROM " + t) for client in (self.root, self.ann)], [[], []])
        self.holds(t, 0)

    def test_a_file_stays_while_a_row_has_it(self):
        t = self.table("stays", more=", g FILE, n INT")
        ref = insert(self.ann, t, 1)
        for i, sql in enumerate(("BEGIN; DELETE FROM app.stays WHERE id > 0; ROLLBACK", "UPDATE app.stays SET n = 1 WHERE id > 0", "UPDATE app.stays SET g = f, f = NULL WHERE id > 0",
                                 "INSERT INTO app.stays (id, f) SELECT 2, g FROM app.stays; DELETE FROM app.stays WHERE id = 1",
                                 "BEGIN; DELETE FROM app.stays WHERE id > 0; INSERT INTO app.stays (id, f) VALUES (3, '%s'); COMMIT" % ref)):
            self.ann.sql(sql)
            # Once a later file has gone, the server has looked at this one too.
            insert(self.ann, t, 100)
            self.ann.sql("DELETE FROM app.stays WHERE id = 100")
            self.holds(t, 1)
            self.assertEqual(download(self.ann, t, ref)[2], b"hello", sql)
        self.root.sql("ALTER TABLE app.stays DROP COLUMN g; ALTER TABLE app.stays RENAME TO renamed")
        self.assertEqual(download(self.ann, "app.renamed", ref)[2], b"hello")
        upload(self.ann, 'UPDATE app.renamed SET f = FILE("a") WHERE id > 0', b"next", "next.txt")
        self.holds(t, 0)
        self.holds("app.renamed", 1)

    def test_an_account_takes_its_files_along_and_leaves_none(self):
        t, zoe = self.table("albums"), self.person("zoe")
        insert(self.ann, t, 1)
        ref = json.loads(insert(zoe, t, 1, LARGE, "me.png"))
        self.assertEqual(ended(self.root, job_of(zoe.sql("EXPORT USER DATA")))["status"], "completed")
        archive = zipfile.ZipFile(io.BytesIO(zoe.get(zoe.dicts("SHOW EXPORT")[0]["download_url"])[2]))
        name = "app/albums/f0001/%s-me.png" % ref["id"]
        self.assertEqual(archive.namelist(), ["app/albums/albums.parquet", name])
        self.assertTrue(archive.read(name) == LARGE)
        for key in (2, 3):
            insert(zoe, t, key)
        self.root.sql("DROP USER 'zoe' CASCADE")
        self.holds(t, 1)
        wait_for(lambda: os.listdir(self.server.directory + "/data/storage/app/albums") == ["ann"])
        for key in (2, 3):
            insert(self.ann, t, key)
            insert(self.ben, t, key)
        self.root.sql("DROP TABLE " + t)
        wait_for(lambda: not os.path.exists(self.server.directory + "/data/storage/app/albums"))


class Restarts(FilesCase):
    def test_a_crash_leaves_nothing(self):
        t = self.table("crashes")
        kept, deleted = insert(self.ann, t, 1), insert(self.ann, t, 2)
        body = part("sql", 'INSERT INTO %s SELECT n, FILE("a") FROM %s x' % (t, ENDLESS)) + part("file:a", LARGE) + END
        with begin_form(self.ann, len(body)) as running, begin_form(self.ann, len(body)) as arriving:
            running.sendall(body)
            self.holds(t, 3)
            self.ann.sql("DELETE FROM app.crashes WHERE id = 2")  # its file stays while an older statement reads
            arriving.sendall(body[:-100])
            wait_for(lambda: staged(self.server))
            self.server.kill()
        self.server.start()
        self.holds(t, 1)
        self.assertEqual([download(self.ann, t, ref)[0] for ref in (kept, deleted)], [200, 404])

    def test_a_damaged_file_is_not_passed_on(self):
        with Server(GENEROUS + LIMITS) as server, tempfile.TemporaryDirectory() as directory:
            root = server.login()
            root.sql("CREATE NAMESPACE app; CREATE USER TABLE app.t (id INT PRIMARY KEY, f FILE)")
            small, large = insert(root, "app.t", 1, b"pay 100"), insert(root, "app.t", 2, LARGE[:600000])
            for path in glob.glob(server.directory + "/data/storage/app/t/**/f0001/*", recursive=True):
                with open(path, "r+b") as f:
                    f.write(b"take 99")
            self.assertEqual(download(root, "app.t", small)[0], 500)
            with self.assertRaises((http.client.HTTPException, OSError)):
                download(root, "app.t", large)
            backup = "BACKUP DATABASE TO '%s'" % directory
            for statement in (backup, "EXPORT USER DATA"):
                self.assertIn("is damaged", ended(root, job_of(root.sql(statement)))["message"])
            root.sql("DELETE FROM app.t WHERE id > 0")
            self.assertEqual(ended(root, job_of(root.sql(backup)))["status"], "completed")

    def test_other_storages_and_backups(self):
        s3 = S3Server().start()
        self.addCleanup(s3.__exit__)
        self.root.sql("CREATE STORAGE bucket TYPE s3 BUCKET 'history' CONFIG '%s'" % s3.config())
        self.root.sql("CREATE STORAGE disk TYPE filesystem PATH '%s/disk'" % self.server.directory)

        def everywhere():
            below = [name for _, _, names in os.walk(self.server.directory + "/disk/app") for name in names]
            return [len(stored(self.server, "app.in_local")), len(below), len([name for name in s3.objects() if "/f0" in name])]
        tables = [self.table("in_" + storage, "TYPE = 'USER', STORAGE_ID = '%s'" % storage) for storage in ("local", "disk", "bucket")]
        refs = [insert(self.ann, t, 1, LARGE) for t in tables]

        def readable():
            for t, ref in zip(tables, refs):
                self.assertTrue(download(self.ann, t, ref)[2] == LARGE, t)
                self.assertEqual(download(self.ann, t, ref, Range="bytes=70000-70009")[2], LARGE[70000:70010])
        readable()
        with s3.fault("/in_bucket/", 200, "<html>down</html>"):  # a proxy's page is not the start of the file
            self.assertGreaterEqual(download(self.ann, tables[2], refs[2], Range="bytes=0-16")[0], 500)
        self.assertEqual(everywhere(), [1, 1, 1])
        for _ in range(2):
            done = ended(self.root, job_of(self.root.sql("BACKUP DATABASE TO '%s/backup'" % self.server.directory)))
            self.assertEqual(done["status"], "completed", done)
        for t in tables:
            self.ann.sql("DELETE FROM %s WHERE id = 1" % t)
        wait_for(lambda: everywhere() == [0, 0, 0])
        ended(self.root, job_of(self.root.sql("RESTORE DATABASE FROM '%s/backup'" % self.server.directory)))
        self.server.stop()
        self.server.start()
        for client in (self.root, self.ann, self.ben, self.service):
            client.log_in_again()
        readable()
        wait_for(lambda: everywhere() == [1, 1, 1])
        for t in tables:
            self.root.sql("DROP TABLE " + t)
        wait_for(lambda: everywhere() == [0, 0, 0])


class Elsewhere(unittest.TestCase):
    def test_every_node_of_a_cluster_has_the_file(self):
        with Cluster(3, GENEROUS + LIMITS) as cluster:
            cluster.settle()
            leader = cluster.leader()
            follower = next(node for node in cluster.nodes if node is not leader)
            root = leader.login()
            there = Client(follower, "root", root.token)
            root.sql("CREATE NAMESPACE app; CREATE USER TABLE app.t (id INT PRIMARY KEY, f FILE)")
            large, small = insert(root, "app.t", 1, LARGE[:600000]), insert(there, "app.t", 2, LARGE[:100000])
            with begin_form(there, 1 << 40) as s:  # more than a follower keeps
                self.assertRegex(s.recv(1000), b"(?s)^HTTP/1.1 503.*NOT_LEADER.*Leader: http://127.0.0.1:%d" % leader.port)
            status, headers, body = download(there, "app.t", large, Range="bytes=5-")
            self.assertTrue((status, headers["content-length"], body) == (206, "599995", LARGE[5:600000]))
            self.assertEqual(there.get("/api" + address("app.t", small))[0], 200)
            with begin_form(root, MOST) as s:
                s.sendall(part("sql", 'INSERT INTO app.t VALUES (4, FILE("a"))') + head_of("file:a") + LARGE[:100000])
                wait_for(lambda: staged(leader))
                cluster.hand_to(follower)
                self.assertRegex(s.recv(1000), b"(?s)^HTTP/1.1 503.*NOT_LEADER")
            self.assertTrue(download(there, "app.t", large)[2] == LARGE[:600000])
            there.sql("DELETE FROM app.t WHERE id = 1")
            wait_for(lambda: all(len(stored(node)) == 1 and not staged(node) for node in cluster.nodes))

    def test_the_page_shows_files_and_runs_none(self):
        with Server() as server:
            root = server.login()
            root.sql("CREATE NAMESPACE app; CREATE USER TABLE app.t (id INT PRIMARY KEY, f FILE)")
            script = "<script>localStorage.hacked = 1</script>"
            insert(root, "app.t", 1, '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9">%s</svg>' % script, "drawing.svg")
            insert(root, "app.t", 2, script, "page.html")
            insert(root, "app.t", 3, script, "false.png", "text/html")
            insert(root, "app.t", 4, script, "false.pdf", "application/pdf")
            done = subprocess.run(["node", os.path.join(npm.ROOT, "tests", "page", "files.mjs"), "http://127.0.0.1:%d" % server.port, PASSWORD],
                                  env={**os.environ, "PACKAGES": npm.install("page")}, stdout=subprocess.PIPE, text=True, timeout=120)
            self.assertEqual(json.loads(done.stdout), [])


class Cells(FilesCase):
    def test_a_cell_that_would_lose_its_file_is_refused(self):
        t = self.table("edited")
        ref = insert(self.ann, t, 1, b"hello")
        cell = json.loads(ref)
        changes = ({"name": "cat \ud83d"}, {"thumbnail": "x" * 9000}, {"deep": json.loads("[" * 40 + "]" * 40)}, {"id": int(cell["id"])},
                   {"id": None}, {"sha256": cell["sha256"][:8]})
        for edited in [cell | change for change in changes] + [ref, [cell], {"file": cell}, json.dumps(ref)]:
            for sql in ("UPDATE %s SET f = $1 WHERE id = 1", "INSERT INTO %s VALUES (2, $1)"):
                with self.assertRaisesRegex(SqlError, "would not keep its file"):
                    self.ann.sql(sql % t, [json.dumps(edited)])
        self.ann.sql("UPDATE %s SET f = $1 WHERE id = 1" % t, [json.dumps(cell | {"caption": "fine"})])
        self.ann.sql("INSERT INTO %s VALUES (3, 'no reference'), (4, '{\"sha256\": 1}')" % t)
        self.ann.sql("INSERT INTO %s VALUES (5, $1)" % t, [json.dumps({"sub": "ann", "alg": "sha256"})])
        self.assertEqual(download(self.ann, t, ref)[::2], (200, b"hello"))
