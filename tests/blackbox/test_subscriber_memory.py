"""What an idle subscriber takes of memory. On a busy machine the figure scatters by a tenth, so this runs alone."""
import unittest

from test_memory import MemoryTest, anonymous
from wsloop import Loop, Socket, raise_file_limit

MEASURES = True
SUBSCRIBERS = 2000


class Subscriber:
    """One connection with one subscription."""

    def __init__(self, loop, port, token):
        self.ready = False
        self.socket = Socket(loop, port, token, self)

    def on_open(self):
        self.socket.send({"type": "subscribe", "subscription": {"id": "s", "sql": "SELECT * FROM m.rows WHERE room = 'room-1'"}})

    def on_message(self, message):
        self.ready |= message["type"] == "subscription_ack"

    def on_closed(self, _):
        pass


class TestSubscriberMemory(MemoryTest):
    def test_subscribers(self):
        raise_file_limit(2 * SUBSCRIBERS + 500)
        server, root = self.start()
        loop = Loop()

        def subscribe():
            for _ in range(SUBSCRIBERS):
                subscriber = Subscriber(loop, server.port, root.token)
                self.addCleanup(subscriber.socket.socket.close)
                loop.until(lambda: subscriber.ready, 60, "the subscription")
            return anonymous(server)

        # The first of them pay for what all share.
        first = subscribe()
        self.say("more for 10 000 subscribers, from %d" % SUBSCRIBERS, (subscribe() - first) / SUBSCRIBERS * 10000, 7)


if __name__ == "__main__":
    unittest.main()
