"""The Debian package, in a Debian that has nothing else: what it installs starts as its unit says."""
import glob
import json
import os
import re
import subprocess
import time
import unittest
import urllib.error
import urllib.request

from kalamdb import free_port

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
PASSWORD = "a password of the package"


@unittest.skipUnless(os.geteuid() == 0, "only root may install packages")
class Package(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.system = os.path.join(ROOT, "build", "deps", "debian")
        if not os.path.exists(cls.system + "/installed"):
            subprocess.run(["rm", "-rf", cls.system], check=True)
            subprocess.run(["debootstrap", "--variant=minbase", "bookworm", cls.system], check=True, stdout=subprocess.DEVNULL)
            open(cls.system + "/installed", "w").close()
        subprocess.run([os.path.join(ROOT, "scripts", "package.sh")], check=True, stdout=subprocess.DEVNULL)

    def run_in(self, *command, **more):
        return subprocess.run(["chroot", self.system, *command], check=True, stdout=subprocess.PIPE, text=True, **more).stdout

    def test_the_service_starts_with_what_the_package_installs(self):
        package = max(glob.glob(os.path.join(ROOT, "build", "packages", "*.deb")), key=os.path.getmtime)
        subprocess.run(["cp", package, self.system + "/kalamdb.deb"], check=True)
        self.addCleanup(lambda: self.run_in("sh", "-c", "dpkg --purge kalamdb && rm -rf /var/lib/kalamdb /var/log/kalamdb"))
        subprocess.run(["mount", "-t", "proc", "proc", self.system + "/proc"], check=True)
        self.addCleanup(lambda: subprocess.run(["umount", self.system + "/proc"], check=True))
        begun = time.monotonic()
        self.run_in("dpkg", "-i", "/kalamdb.deb")
        with open(self.system + "/lib/systemd/system/kalamdb.service") as unit:
            settings = dict(re.findall(r"^(\w+)=(.*)$", unit.read(), re.M))
        for directory in ("/var/lib/" + settings["StateDirectory"], "/var/log/" + settings["LogsDirectory"]):
            self.run_in("install", "-d", "-m", settings["StateDirectoryMode"], "-o", settings["User"], directory)  # as systemd does it
        for private in ("/etc/kalamdb/server.toml", "/var/lib/kalamdb"):
            self.assertEqual(os.stat(self.system + private).st_mode & 0o007, 0, private)
        self.assertLessEqual({"libreadline", "librocksdb", "duckdb", "raft"}, set(os.listdir(self.system + "/usr/share/doc/kalamdb/notices")))
        port = free_port()
        url = "http://127.0.0.1:%d" % port
        server = subprocess.Popen(["chroot", "--userspec=" + settings["User"], self.system, *settings["ExecStart"].split()],
                                  env={"KALAMDB_SERVER_PORT": str(port), "PATH": "/usr/sbin:/usr/bin"})
        try:
            def ask(path, body=None):
                request = urllib.request.Request(url + path, body and json.dumps(body).encode(), {"Content-Type": "application/json"})
                return urllib.request.urlopen(request, timeout=30).read().decode()
            deadline = time.time() + 30
            while True:
                try:
                    self.assertIn("<title>KalamDB</title>", ask("/"))
                    break
                except urllib.error.URLError:
                    self.assertTrue(server.poll() is None and time.time() < deadline, "the server does not answer")
            print("       from dpkg -i to the page: %.1f s" % (time.monotonic() - begun))
            ask("/v1/api/auth/setup", {"user": "admin", "password": PASSWORD, "root_password": PASSWORD})
            # One statement for each engine.
            for statement, answer in (("SELECT 41 + 1 AS n", "42"), ("SELECT COUNT(*) + 40 AS n FROM (SELECT 1 AS a UNION SELECT 2) t", "42")):
                self.assertIn(answer, self.run_in("kalam", "-u", url, "--user", "root", "--password", PASSWORD, "-c", statement))
        finally:
            server.terminate()
            self.assertEqual(server.wait(20), 0)


if __name__ == "__main__":
    unittest.main()
