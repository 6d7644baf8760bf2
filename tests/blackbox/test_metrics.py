"""/metrics, read by Prometheus' own client library: what it counts, and who may ask."""
import json
import unittest

from kalamdb import GENEROUS, PASSWORD, Live, Server, SqlError
from prometheus_client.parser import text_string_to_metric_families


class TestMetrics(unittest.TestCase):
    def setUp(self):
        self.server = Server(GENEROUS)
        self.addCleanup(self.server.__exit__)
        self.server.start()
        self.root = self.server.login()

    def samples(self):
        status, headers, body = self.server.request("GET", "/metrics")
        self.assertEqual(status, 200)
        self.assertEqual({k.lower(): v for k, v in headers.items()}["content-type"], "text/plain; version=0.0.4; charset=utf-8")
        families = list(text_string_to_metric_families(body.decode()))
        self.assertEqual(len(families), len({f.name for f in families}))
        for family in families:
            self.assertTrue(family.documentation, family.name)
            self.assertNotEqual(family.type, "unknown", family.name)
        return {(s.name, *sorted(s.labels.values())): s.value for f in families for s in f.samples}

    def test_requests_are_counted_by_their_kind(self):
        before = self.samples()
        self.root.sql("CREATE NAMESPACE n")
        self.root.sql("CREATE TABLE n.t (id INT PRIMARY KEY) WITH (TYPE = 'SHARED')")
        for i in range(7):
            self.root.sql("INSERT INTO n.t VALUES (%d)" % i)
        for _ in range(5):
            self.root.sql("SELECT * FROM n.t")
        with self.assertRaises(SqlError):
            self.root.sql("SELEC")
        after = self.samples()
        grown = lambda *key: after.get(key, 0) - before.get(key, 0)  # noqa: E731
        seconds = "kalamdb_sql_request_duration_seconds"
        self.assertEqual(grown(seconds + "_count", "insert"), 7)
        self.assertEqual(grown(seconds + "_count", "select"), 5)
        self.assertEqual(grown(seconds + "_bucket", "+Inf", "select"), 5)
        self.assertGreater(grown(seconds + "_sum", "insert"), 0)
        self.assertEqual(grown("kalamdb_http_responses_total", "400"), 1)

    def test_live_connections_are_counted_once(self):
        self.root.sql("CREATE TABLE followed (id INT PRIMARY KEY)")
        before = self.samples()
        events = self.server.connect()
        events.request("GET", "/v1/api/live?sql=SELECT+id+FROM+default.followed", headers={"Authorization": "Bearer " + self.root.token})
        self.assertEqual(events.getresponse().status, 200)
        events.close()
        Live(self.server, self.root.token).close()
        after = self.samples()
        self.assertEqual([after.get(key, 0) - before.get(key, 0) for key in (("kalamdb_http_responses_total", s) for s in ("101", "400"))], [1, 0])

    def test_who_may_ask(self):
        self.root.sql("CREATE USER 'ann' WITH PASSWORD '%s' ROLE user" % PASSWORD)
        ask = lambda **headers: self.server.request("GET", "/metrics", headers=headers)[0]  # noqa: E731
        self.assertEqual(ask(), 200)
        self.assertEqual(ask(Authorization="Bearer " + self.root.token), 200)
        self.assertEqual(ask(Authorization="Bearer " + self.server.login("ann").token), 403)
        self.assertEqual(ask(**{"X-Forwarded-For": "10.1.1.1"}), 401)
        self.assertEqual(ask(Origin="https://elsewhere.example"), 403)
        self.assertEqual(ask(Host="elsewhere.example"), 403)

    def test_a_profile_of_the_heap(self):
        path = "/metrics/memory/profile"
        self.assertEqual(self.server.request("POST", path + "/start", b"")[0], 409)
        self.assertEqual(self.server.request("GET", path)[0], 409)
        server = Server(GENEROUS, options=("--heap-profiles",))
        self.addCleanup(server.__exit__)
        server.start()
        root = server.login()

        def recorded():
            """Bytes that were allocated since the start of the profile and are in use."""
            status, _, body = server.request("GET", path)
            self.assertEqual((status, body[:8]), (200, b"heap_v2/"))
            return int(next(line for line in body.decode().splitlines() if line.startswith("  t*:")).split()[2])

        self.assertEqual(recorded(), 0)
        self.assertEqual(server.request("POST", path + "/start", b"")[0], 204)
        root.sql("CREATE NAMESPACE n; CREATE TABLE n.t (id BIGINT PRIMARY KEY, v TEXT) WITH (TYPE = 'USER')")
        root.sql("INSERT INTO n.t SELECT i, REPEAT('x', 1000) FROM generate_series(1, 5000) g(i)")
        self.assertGreater(recorded(), 100_000)  # the sum of samples, one for each 8 KiB
        self.assertEqual(server.request("POST", path + "/stop", b"")[0], 204)
        self.assertGreater(json.loads(server.request("GET", "/metrics/memory")[2])["allocator"]["allocated"], 500_000)
        with open("/proc/%d/comm" % server.process.pid) as f:
            self.assertEqual(f.read(), "kalamdb-server\n")


if __name__ == "__main__":
    unittest.main()
