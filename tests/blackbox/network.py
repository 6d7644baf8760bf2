"""Hosts on this machine that a test can cut off from each other. Needs root."""
import itertools
import os
import subprocess

serial = itertools.count()


def ip(*arguments):
    subprocess.run(["ip", *arguments], check=True, capture_output=True, text=True)


class Network:
    """`with Network(3) as n`: hosts 0 to 2, each in a network namespace of its own. This process reaches all of them, always."""
    NOBODY = "02:00:00:00:00:fe"  # the hardware address of no host

    def __init__(self, count):
        self.count, self.cuts = count, set()
        self.name = "k%d.%d" % (os.getpid() % 100_000, next(serial))  # the kernel may keep that of the one before for a moment
        self.subnet = "10.%d.%d." % (64 + os.getpid() // 250 % 128, os.getpid() % 250)

    def host(self, i):
        return "%s-%d" % (self.name, i)

    def address(self, i):
        return "%s%d" % (self.subnet, i + 1)

    def enter(self, i):
        """The command that starts a program there."""
        return ["ip", "netns", "exec", self.host(i)]

    def __enter__(self):
        ip("link", "add", self.name, "type", "bridge")
        ip("address", "add", self.subnet + "254/24", "dev", self.name)
        ip("link", "set", self.name, "up")
        for i in range(self.count):
            host = self.host(i)
            ip("netns", "add", host)
            ip("link", "add", host, "type", "veth", "peer", "name", "eth0", "netns", host)
            ip("link", "set", host, "master", self.name, "up")
            ip("-n", host, "address", "add", self.address(i) + "/24", "dev", "eth0")
            for device in ("lo", "eth0"):
                ip("-n", host, "link", "set", device, "up")
        return self

    def __exit__(self, *_):
        for i in range(self.count):
            subprocess.run(["ip", "netns", "delete", self.host(i)], check=False)
        subprocess.run(["ip", "link", "delete", self.name], check=False)

    def cut(self, sender, receiver):
        """What one host sends another is lost, without a word. The other way stays as it is."""
        ip("-n", self.host(sender), "neighbour", "replace", self.address(receiver), "lladdr", self.NOBODY, "dev", "eth0", "nud", "permanent")
        self.cuts.add((sender, receiver))

    def slow_down(self, sender, megabits):
        """Limits all that one host sends, in a second."""
        subprocess.run(["tc", "-n", self.host(sender), "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "%dmbit" % megabits,
                        "burst", "32kb", "latency", "50ms"], check=True)

    def heal(self):
        for sender, receiver in self.cuts:
            ip("-n", self.host(sender), "neighbour", "delete", self.address(receiver), "dev", "eth0")
        self.cuts = set()
