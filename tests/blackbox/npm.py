"""npm packages that tests need, installed once as a lock file names them."""
import os
import shutil
import subprocess

from kalamdb import free_port
from once import DEPENDENCIES, installing

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")


class Service:
    """A server in Node for a test: `script` of tests/<name>, with its packages; it prints "ready" when it answers."""
    node_options = ()

    def __init__(self, name, script):
        self.packages, self.port, self.process = install(name), free_port(), None
        self.script = os.path.join(ROOT, "tests", name, script)

    def arguments(self):
        """Behind the port."""
        return []

    def start(self):
        self.process = subprocess.Popen(["node", *self.node_options, self.script, str(self.port), *self.arguments()], stdout=subprocess.PIPE, text=True,
                                        env={**os.environ, "PACKAGES": self.packages, "NODE_PATH": os.path.join(self.packages, "node_modules")})
        assert self.process.stdout.readline() == "ready\n"
        return self

    def stop(self):
        self.process.kill()
        self.process.wait()
        self.process.stdout.close()

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.stop()


def install(name):
    """Those of tests/<name>; the directory that has them."""
    source, installed = os.path.join(ROOT, "tests", name), os.path.join(DEPENDENCIES, name)
    lock = os.path.join(source, "package-lock.json")
    done = os.path.join(installed, "installed-lock.json")
    with installing():
        if not os.path.exists(done) or open(done).read() != open(lock).read():
            os.makedirs(installed, exist_ok=True)
            for file in ("package.json", "package-lock.json"):
                shutil.copy(os.path.join(source, file), installed)
            subprocess.run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=installed, check=True, stdout=subprocess.DEVNULL)
            shutil.copy(lock, done)
    return installed
