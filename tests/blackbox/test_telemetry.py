"""Spans and lines of the log as a collector gets them, judged by OpenTelemetry's own schema."""
import base64
import http.server
import os
import socket
import threading
import unittest

from kalamdb import GENEROUS, Server, free_port
from test_costs import Attentive
from test_jobs import wait_for


def schema():
    from google.protobuf import json_format
    from opentelemetry.proto.collector.logs.v1.logs_service_pb2 import ExportLogsServiceRequest
    from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest
    kinds = {"/v1/traces": ExportTraceServiceRequest, "/v1/logs": ExportLogsServiceRequest}
    return lambda path, body: json_format.Parse(body, kinds[path]())


def spans_of(collector):
    return [span for path, body in collector.got if path == "/v1/traces" for r in schema()(path, body).resource_spans for span in r.scope_spans[0].spans]


class Collector(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.got.append((self.path, self.rfile.read(int(self.headers["Content-Length"]))))
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


class Telemetry(unittest.TestCase):
    def collect(self):
        """A collector, and the environment of a server that sends to it."""
        collector = http.server.ThreadingHTTPServer(("127.0.0.1", free_port()), Collector)
        collector.got = []
        threading.Thread(target=collector.serve_forever, daemon=True).start()
        self.addCleanup(collector.server_close)
        self.addCleanup(collector.shutdown)
        return collector, {"KALAMDB_OTLP_ENABLED": "true", "KALAMDB_OTLP_ENDPOINT": "http://127.0.0.1:%d" % collector.server_port}

    def test_a_body_that_is_refused_while_it_arrives_has_its_status(self):
        collector, env = self.collect()
        with Server(extra=GENEROUS, env=env) as server:
            with socket.create_connection(("127.0.0.1", server.port)) as s:
                s.sendall(b"POST /v1/api/auth/login HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\nno length\r\n")
                self.assertTrue(s.recv(65536).startswith(b"HTTP/1.1 400"))
            server.stop()
        [span] = spans_of(collector)
        self.assertEqual({a.key: a.value for a in span.attributes}["http.status_code"].int_value, 400)

    def test_what_reaches_a_collector(self):
        read = schema()
        collector, env = self.collect()
        with Server(extra=GENEROUS, env=env) as server:
            root = server.login()
            trace, parent = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"
            body = {"sql": "SELECT 'ü'"}
            headers = {"Authorization": "Bearer " + root.token, "traceparent": "00-%s-%s-01" % (trace, parent)}
            self.assertEqual(server.request("POST", "/v1/api/sql", body, headers)[0], 200)
            self.assertEqual(server.request("GET", "/no/such/thing/at/all?x=\"", None, {"traceparent": "00-%s-%s-01" % ("0" * 32, parent)})[0], 404)
            root.sql("SELECT i FROM generate_series(1, 100000) g(i)")  # an answer in parts
            server.login("root")
            server.stop()  # sends what is left
        spans = spans_of(collector)
        names = [span.name for span in spans]
        self.assertEqual(names.count("POST /v1/api/sql"), 2)
        self.assertEqual(names.count("POST /v1/api/auth/login"), 2)
        self.assertIn("GET", names)
        [ours] = [span for span in spans if span.parent_span_id]
        # The schema's JSON has bytes in base64; OpenTelemetry writes ids in hexadecimal, which passes for it.
        self.assertEqual([base64.b64encode(id).decode() for id in (ours.trace_id, ours.parent_span_id)], [trace, parent])
        for span in spans:
            self.assertLessEqual(span.start_time_unix_nano, span.end_time_unix_nano)
            attributes = {a.key: a.value for a in span.attributes}
            self.assertEqual(attributes["http.status_code"].int_value, 404 if span.name == "GET" else 200)
        lines = [record.body.string_value for path, body in collector.got if path == "/v1/logs" for r in read(path, body).resource_logs for record in r.scope_logs[0].log_records]
        self.assertTrue(any("answers on port" in line for line in lines), lines)
        self.assertTrue(any("shutting down" in line for line in lines), lines)

    def test_a_collector_that_is_not_there_harms_nobody(self):
        env = {"KALAMDB_OTLP_ENABLED": "true", "KALAMDB_OTLP_ENDPOINT": "http://me:hidden-word@127.0.0.1:%d" % free_port()}
        with Server(extra=GENEROUS, env=env) as server:
            root = server.login()
            root.sql("SELECT 1")
            log = os.path.join(server.directory, "logs", "server.log")
            wait_for(lambda: "did not reach http://127.0.0.1" in open(log).read())
            root.sql("SELECT 1")
            self.assertEqual(server.stop(), 0)
            self.assertNotIn("hidden-word", open(log).read())

    def test_a_collector_that_hangs_does_not_hold_up_the_end(self):
        with socket.create_server(("127.0.0.1", 0)) as collector:
            env = {"KALAMDB_OTLP_ENABLED": "true", "KALAMDB_OTLP_ENDPOINT": "http://127.0.0.1:%d" % collector.getsockname()[1],
                   "KALAMDB_OTLP_TIMEOUT_MS": "60000"}
            collector.settimeout(30)
            with Server(extra=GENEROUS, env=env) as server, collector.accept()[0]:
                self.assertEqual(server.stop(), 0)
                self.assertNotIn("the time to stop is over", open(server.directory + "/logs/server.log").read())

    def test_a_collector_that_hangs_costs_little_memory(self):
        """Anybody may ask for long paths, without an account."""
        with socket.create_server(("127.0.0.1", 0)) as collector:  # takes connections, and answers none
            env = {"KALAMDB_OTLP_ENABLED": "true", "KALAMDB_OTLP_ENDPOINT": "http://127.0.0.1:%d" % collector.getsockname()[1]}
            with Server(extra=GENEROUS, env=env) as server:
                before = server.memory()[1]
                request = b"GET /" + b"\xff" * 30000 + b" HTTP/1.1\r\nHost: x\r\n\r\n"
                for _ in range(10):
                    with socket.create_connection(("127.0.0.1", server.port)) as s:
                        for _ in range(100):
                            s.sendall(request)
                            self.assertTrue(s.recv(65536).startswith(b"HTTP/1.1 4"))
                self.assertLess(server.memory()[1] - before, 16 << 10)


class Console(unittest.TestCase):
    def test_nobody_waits_for_a_reader_of_the_console(self):
        """The pipe of the server's messages holds 64 KiB, and the test does not read it."""
        server = Attentive(extra=GENEROUS, env={"KALAMDB_LOG_TO_CONSOLE": "true"})
        server.slow_ms = 0  # every statement is logged
        with server:
            root = server.login()
            for _ in range(150):
                root.sql("SELECT '%s'" % ("x" * 3000))
            wait_for(lambda: os.path.getsize(server.directory + "/logs/server.log") > 100_000)
            server.login()
            self.assertEqual(server.stop(), 0)


if __name__ == "__main__":
    unittest.main()
