"""Importing this makes the packages of tests/requirements.txt importable. The first import installs them into build/deps."""
import hashlib
import os
import pathlib
import shutil
import subprocess
import sys
import sysconfig

from once import DEPENDENCIES, installing

ROOT = pathlib.Path(__file__).resolve().parents[2]


def require_python():
    needed = (ROOT / ".python-version").read_text().strip()
    if sys.version_info < tuple(map(int, needed.split("."))):
        sys.exit("Tests and benchmarks need Python %s or newer as python3 on the PATH; %s is %d.%d." % (needed, sys.executable, *sys.version_info[:2]))


def install(name, *arguments):
    """Returns the directory with what `pip install` makes of the arguments. Other arguments, or another Python, get another one."""
    digest = hashlib.sha256(" ".join(arguments).encode()).hexdigest()[:12]
    place = os.path.join(DEPENDENCIES, sysconfig.get_config_var("SOABI"), "%s-%s" % (name, digest))
    if os.path.exists(place):  # without waiting for those who install something else
        return place
    with installing():
        if not os.path.exists(place):
            shutil.rmtree(place + ".part", ignore_errors=True)
            subprocess.run([sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--root-user-action=ignore",
                            "--no-deps", "--only-binary=:all:", "--target", place + ".part", *arguments], check=True)
            os.rename(place + ".part", place)
    return place


def use(folder):
    """Makes the packages of the folder's requirements.txt importable, ahead of those that this Python has."""
    lines = (ROOT / folder / "requirements.txt").read_text().splitlines()
    place = install(folder, *(pin for line in lines if (pin := line.partition("#")[0].strip())))
    if place not in sys.path:
        sys.path.insert(0, place)


require_python()
use("tests")
