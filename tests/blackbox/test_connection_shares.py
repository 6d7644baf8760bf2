"""One account cannot take the connections that the others need."""
import unittest

from clusters import until
from kalamdb import GENEROUS, PASSWORD, Server
from pgwire import PgServer, Wire
from wsloop import Loop, Socket


class Visitor:
    def __init__(self, loop, server, client):
        self.admitted = self.closed = False
        self.socket = Socket(loop, server.port, client.token, self)

    def on_open(self):
        self.admitted = True

    def on_message(self, message):
        pass

    def on_closed(self, _):
        self.closed = True


class ConnectionShares(unittest.TestCase):
    def test_an_ordinary_account_has_a_limit_of_live_connections(self):
        server = self.enterContext(Server(GENEROUS.replace("max_subscriptions_per_user = 1000000", "max_subscriptions_per_user = 100")))
        root = server.login()
        root.sql("CREATE USER eve WITH PASSWORD '%s' ROLE user; CREATE USER ann WITH PASSWORD '%s' ROLE user" % (PASSWORD, PASSWORD))
        eve, loop = server.login("eve"), Loop()

        def visit(client, count):
            visitors = [Visitor(loop, server, client) for _ in range(count)]
            loop.until(lambda: all(v.admitted or v.closed for v in visitors), 30)
            return [v for v in visitors if v.admitted]

        held = visit(eve, 210)
        self.assertEqual(len(held), 200)
        self.assertEqual(len(visit(server.login("ann"), 1)), 1)
        self.assertEqual(len(visit(root, 210)), 210)
        held[0].socket.close()
        until(lambda: visit(eve, 1), "a closed connection frees its place")

    def test_an_administrator_gets_a_session_when_all_are_taken(self):
        server = self.enterContext(PgServer(performance="max_connections = 4"))
        server.login().sql("CREATE USER eve WITH PASSWORD '%s' ROLE service" % PASSWORD)
        for _ in range(4):
            self.addCleanup(Wire(server, "eve").close)
        self.assertEqual(server.psql("-Atc", "SELECT 1"), "1\n")


if __name__ == "__main__":
    unittest.main()
