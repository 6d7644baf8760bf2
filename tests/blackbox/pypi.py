"""Packages of PyPI that tests need, installed once."""
import os
import subprocess
import sys

from once import DEPENDENCIES, installing


def use(*packages):
    """Makes them importable; each with its version. Returns their directory."""
    place = os.path.join(DEPENDENCIES, packages[0])
    with installing():
        if not os.path.exists(place):
            subprocess.run([sys.executable, "-m", "pip", "install", "--quiet", "--no-deps", "--root-user-action=ignore", "--target", place + ".part", *packages], check=True)
            os.rename(place + ".part", place)
    if place not in sys.path:
        sys.path.insert(0, place)
    return place
