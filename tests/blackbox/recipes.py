"""The shell commands of docs/operations.md, so that tests run what operators read."""
import os
import re
import subprocess

from kalamdb import BINARIES

PAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "docs", "operations.md")


def follow_recipe(mark, directory, replacements):
    """Runs the one block that contains `mark`, with the reader's own values in the place of the examples."""
    with open(PAGE) as f:
        recipe, = [block for block in re.findall(r"```sh\n(.*?)```", f.read(), re.S) if mark in block]
    for example, value in replacements.items():
        recipe = recipe.replace(example, value)
    subprocess.run(["sh", "-c", recipe], cwd=directory, check=True, timeout=60, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                   env={**os.environ, "HOME": directory, "PATH": os.path.abspath(BINARIES) + os.pathsep + os.environ["PATH"]})
