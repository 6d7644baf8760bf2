"""What an idle subscriber takes of memory. On a busy machine the figure scatters by a tenth, so this runs alone."""
import unittest

from kalamdb import long_only
from test_memory import MemoryTest, anonymous, settled, status

MEASURES = True
SUBSCRIBERS = 2000


class TestSubscriberMemory(MemoryTest):
    def test_subscribers(self):
        server, root = self.start()

        def subscribe():
            self.subscribe(server, root, SUBSCRIBERS)
            return anonymous(server)

        # The first of them pay for what all share.
        first = subscribe()
        self.say("more for 10 000 subscribers, from %d" % SUBSCRIBERS, (subscribe() - first) / SUBSCRIBERS * 10000, 7)

    @long_only
    def test_ten_thousand_at_rest(self):
        server, root = self.start("[websocket]\nclient_timeout_secs = 600\n")
        resident = settled(server, 4, "VmRSS")
        before = status(server, "RssAnon")[0]
        self.subscribe(server, root, 10_000)
        self.say("more anonymous memory for 10 000 subscribers", settled(server, before + 7) - before, 7)
        print("       more resident: %.2f MiB" % (settled(server, resident + 7, "VmRSS", 20) - resident))


if __name__ == "__main__":
    unittest.main()
