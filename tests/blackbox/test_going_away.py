"""What sessions of WebSockets and of PostgreSQL's wire see of a server that stops or hands its lead over."""
import contextlib
import queue
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from clusters import Cluster, until
from kalamdb import PASSWORD, Live, Server, free_port, websocket
from pgwire import psycopg

MEASURES = True  # a busy machine causes elections that nobody has planned
WAITS = True

ENDLESS = "SELECT MAX(a.n + b.n) FROM generate_series(1, 1000000) a(n), generate_series(1, 1000000) b(n)"
DRAIN_SECONDS = 1


class TestStop(unittest.TestCase):
    def test_a_request_that_the_stop_fails_gets_a_close_and_no_error(self):
        def ask(live, answers):
            with contextlib.suppress(OSError, websocket.WebSocketException):
                while not live.closed.is_set():
                    live.send({"type": "consume", "subscription_id": "c", "topic_id": "default.news", "group_id": "g", "start": "Earliest"})
                    with contextlib.suppress(queue.Empty):
                        answers.append(live.queue_of("c").get(timeout=0.05))
            live.ws.shutdown()  # the server waits for that

        with Server() as server:
            server.login().sql("CREATE TOPIC default.news")
            for _ in range(15):
                token, answers = server.login().token, []
                with contextlib.ExitStack() as sockets, ThreadPoolExecutor(4) as pool:
                    lives = [sockets.enter_context(contextlib.closing(Live(server, token))) for _ in range(4)]
                    askers = [pool.submit(ask, live, answers) for live in lives]
                    until(lambda: answers, "it answers")
                    server.stop()
                    for asker in askers:
                        asker.result()
                self.assertEqual([answer for answer in answers if answer["type"] != "consume_ack"], [])
                server.start()


class TestHandOver(unittest.TestCase):
    def setUp(self):
        self.cluster = Cluster(3)
        self.ports = {node: free_port() for node in self.cluster.nodes}
        for node, port in self.ports.items():
            node.extra = "[postgres]\nport = %d\n" % port + node.extra
        self.enterContext(self.cluster).settle()

    def session(self):
        db = psycopg.connect(host="127.0.0.1", port=self.ports[self.cluster.leader()], user="root", password=PASSWORD, dbname="kalam", autocommit=True)
        self.addCleanup(db.close)
        return db

    def seconds_of_hand_over(self, run):
        successor = self.cluster.number(self.cluster.leader()) % 3 + 1
        began = time.monotonic()
        run("CLUSTER TRANSFER-LEADER %d" % successor)
        return time.monotonic() - began

    def test_it_waits_for_a_running_statement(self):
        root = self.cluster.leader().login()
        with ThreadPoolExecutor(1) as pool:
            running = pool.submit(self.session().execute, ENDLESS)
            until(lambda: "MAX(a.n" in str(root.rows("SELECT * FROM system.running_statements")), "it runs")
            self.assertGreaterEqual(self.seconds_of_hand_over(root.sql), DRAIN_SECONDS)
            self.assertIsInstance(running.exception(), psycopg.Error)

    def test_it_waits_for_no_statement_that_has_ended(self):
        seconds = []
        for _ in range(3):
            db = self.session()
            db.execute("SELECT * FROM generate_series(1, 100000)")
            with self.assertRaises(psycopg.Error):
                db.execute("SELECT * FROM missing")
            seconds.append(self.seconds_of_hand_over(self.cluster.leader().login().sql))
        self.assertLess(min(seconds), DRAIN_SECONDS)


if __name__ == "__main__":
    unittest.main()
