"""What goes wrong during the soak: the server is killed or restarted, its disk is full, its bucket hangs, its clock jumps."""
import collections
import signal
import subprocess
import threading
import time
import traceback

from work import seeded
from test_jobs import wait_for

# Seconds that the server's clock may be ahead of the time at which tokens were issued; behind it by less than a minute, for
# a token of the future is refused.
BEHIND, AHEAD = -50, 7200
# The bucket refuses the requests of a server whose clock is wrong by more than 15 minutes. Most jumps stay below that.
A_LITTLE_AHEAD = 600


class Troubles(threading.Thread):
    """One after the other, with peace between them."""

    def __init__(self, site, kills):
        super().__init__(daemon=True)
        self.site, self.server = site, site.server
        self.random = seeded(site.seed, "trouble", site.round)
        self.kinds = [self.full_disk, self.slow_bucket, self.clock_jumps] + [self.kill, self.kill, self.restart] * kills
        self.counts = collections.Counter()

    def run(self):
        try:
            while not self.site.round_ends.wait(self.random.uniform(1, 6)):
                trouble = self.random.choice(self.kinds)
                self.counts[trouble.__name__.replace("_", " ")] += 1
                with self.site.trouble():
                    trouble()
            self.set_clock_right()
        except Exception:
            self.site.problem("trouble: " + traceback.format_exc())

    def last(self, seconds):
        self.site.round_ends.wait(self.random.uniform(0.1, seconds))

    def kill(self):
        self.server.kill()
        self.server.start()

    def restart(self):
        status = self.server.stop()
        if status != 0:
            self.site.problem("the server ended with %s" % status)
        self.server.start()

    def full_disk(self):
        """Every file that grows fails."""
        self.limit_files("1:unlimited")
        self.last(3)
        self.limit_files("unlimited:unlimited")
        # Whoever looks at /health makes the server look at its disk.
        wait_for(lambda: self.server.request("GET", "/health")[0] == 200)

    def limit_files(self, bytes):
        subprocess.run(["prlimit", "--pid", str(self.server.process.pid), "--fsize=" + bytes], check=True)

    def slow_bucket(self):
        self.site.bucket.process.send_signal(signal.SIGSTOP)
        self.last(8)
        self.site.bucket.process.send_signal(signal.SIGCONT)

    def clock_jumps(self):
        self.site.set_clock(self.random.randint(BEHIND, self.random.choice((A_LITTLE_AHEAD, A_LITTLE_AHEAD, AHEAD))))

    def set_clock_right(self):
        """The comparison needs the bucket."""
        self.site.set_clock(0)
        root = self.site.client()
        wait_for(lambda: abs(float(root.value("SELECT EXTRACT(EPOCH FROM NOW())")) - time.time()) < A_LITTLE_AHEAD)
