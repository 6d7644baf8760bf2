"""A short statement whose work is a product of its parts leaves the I/O thread, so that others are served."""
import contextlib
import pathlib
import time
import unittest

from kalamdb import GENEROUS, Live, Server
from test_timeouts import send_only

MEASURES = True


def nested(operand):
    """Some 150 bytes, and tens of thousands of nodes when it is walked."""
    for _ in range(4):
        operand = "(%s < ANY('{0,0,0,0,0,0,0,0,0,0}'))::int" % operand
    return operand


def listed(item, times, between=","):
    return between.join([item] * times)


def seconds_of(server, name):
    """The processor time of the threads whose names begin so."""
    threads = [path for path in pathlib.Path("/proc/%d/task" % server.process.pid).iterdir() if (path / "comm").read_text().startswith(name)]
    return sum(int((path / "schedstat").read_text().split()[0]) for path in threads) / 1e9


class OneThread(Server):
    def write_config(self):
        super().write_config()
        with open(self.config) as f:
            text = f.read().replace("[server]\n", "[server]\nworkers = 1\n")
        with open(self.config, "w") as f:
            f.write(text)


class IoThreadWork(unittest.TestCase):
    def test_no_product_holds_the_thread(self):
        for sql in ("SELECT %s FROM p WHERE id = 0" % nested("max(%s)" % nested("n")),
                    "SELECT %s FROM p ORDER BY %s LIMIT 1" % (nested("n"), listed("1", 1500)),
                    "SELECT %s FROM p WHERE false ORDER BY %s LIMIT 1" % (nested("n"), listed("1", 7000)),
                    "SELECT %s FROM p ORDER BY %s LIMIT 1" % (listed("-n y", 1400), listed("y", 4000)),
                    "SELECT %s FROM p" % listed("sum(%s)" % nested("n"), 20),
                    "SELECT %s FROM p" % listed("count(*) FILTER (WHERE %s = 0)" % nested("n"), 20),
                    "SELECT %s FROM wide ORDER BY n DESC LIMIT 1" % listed("v", 1500)):
            # After a long statement the server tries none on the thread for a while, so each gets a new server.
            with self.subTest(sql[:40]), OneThread(GENEROUS) as server:
                root = server.login()
                root.sql("CREATE TABLE p (id INT PRIMARY KEY, n INT); INSERT INTO p VALUES " + ",".join("(%d, %d)" % (i, i) for i in range(1, 1001)))
                root.sql("CREATE TABLE wide (id INT PRIMARY KEY, n INT, v TEXT); INSERT INTO wide VALUES " + ",".join("(%d, %d, repeat('x', 15000))" % (i, i) for i in range(70)))
                with contextlib.closing(send_only(root, sql)):
                    for _ in range(20):
                        begun = time.monotonic()
                        root.sql("SELECT n FROM p WHERE id = 1")
                        self.assertLess(time.monotonic() - begun, 0.5)
                    server.kill()

    def test_a_worker_encodes_the_change_of_a_long_row(self):
        with OneThread(GENEROUS) as server:
            root = server.login()
            root.sql("CREATE TABLE e (id INT PRIMARY KEY, v TEXT); INSERT INTO e VALUES (1, 'short')")
            with contextlib.closing(Live(server, root.token)) as live:
                subscription = live.subscribe("SELECT * FROM default.e")
                before = {name: seconds_of(server, name) for name in ("io-0", "")}
                root.sql("UPDATE e SET v = repeat(chr(1), 5000000) WHERE id = 1")
                change = subscription.next()
                self.assertEqual((change["change_type"], len(change["rows"][0]["v"])), ("update", 5000000))
                self.assertLess(seconds_of(server, "io-0") - before["io-0"], (seconds_of(server, "") - before[""]) / 2)


if __name__ == "__main__":
    unittest.main()
