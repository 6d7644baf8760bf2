"""A PostgreSQL of the test's own: in a temporary folder, on a free port, gone afterwards."""
import glob
import os
import shutil
import subprocess
import tempfile

import pypi  # noqa: F401 (installs what follows)
import psycopg2
import psycopg2.errors
import psycopg2.extensions
from kalamdb import free_port

SETTINGS = {
    "listen_addresses": "127.0.0.1",
    "fsync": "off",
    "synchronous_commit": "off",
    "autovacuum": "off",
    "jit": "off",
    "max_parallel_workers_per_gather": "0",
    "shared_buffers": "32MB",
    "timezone": "UTC",
    "log_min_messages": "panic",
    "statement_timeout": "2s",
}


class Postgres:
    """A server process with a directory of its own. Use as a context manager.

    Text is ordered by its bytes, while letters beyond ASCII have their upper and lower case, as in KalamDB.
    """

    def __init__(self, settings=None, programs=None):
        self.settings = SETTINGS if settings is None else settings
        folders = [programs] if programs else glob.glob("/usr/lib/postgresql/*/bin")
        if not folders:
            raise RuntimeError("PostgreSQL is not installed: scripts/install.sh test")
        self.programs = programs or max(folders, key=lambda path: int(path.split("/")[-2]))
        self.port = free_port()
        # It refuses to run as root; its package brings this user.
        self.user = {"user": "postgres", "group": "postgres", "extra_groups": []} if os.getuid() == 0 else {}

    def __enter__(self):
        self.directory = tempfile.mkdtemp(prefix="kalamdb-postgres-")
        if self.user:
            shutil.chown(self.directory, "postgres", "postgres")
        self.data = os.path.join(self.directory, "data")
        try:
            self._run("initdb", "--no-sync", "--auth=trust", "--username=judge", "--encoding=UTF8", "--lc-collate=C",
                      "--lc-ctype=C.UTF-8", "--lc-messages=C", "--lc-monetary=C", "--lc-numeric=C", "--lc-time=C")
            options = ["-c %s=%s" % item for item in self.settings.items()]
            options += ["-c port=%d" % self.port, "-c unix_socket_directories=''"]
            self._run("pg_ctl", "-w", "-l", os.path.join(self.directory, "log"), "-o", " ".join(options), "start")
        except BaseException:
            shutil.rmtree(self.directory, ignore_errors=True)
            raise
        return self

    def __exit__(self, *_):
        try:
            self._run("pg_ctl", "-w", "-m", "immediate", "stop")
        finally:
            shutil.rmtree(self.directory, ignore_errors=True)

    def _run(self, program, *arguments):
        done = subprocess.run([os.path.join(self.programs, program), "-D", self.data, *arguments], cwd=self.directory,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              env={"PATH": os.environ.get("PATH", "")}, **self.user)
        if done.returncode != 0:
            raise RuntimeError("%s: %s" % (program, done.stdout))

    def connect(self):
        return connect_for_text("postgresql://judge@127.0.0.1:%d/postgres" % self.port)


def connect_for_text(url):
    """A connection that commits each statement and gives every value as the server's own text of it."""
    connection = psycopg2.connect(url)
    connection.autocommit = True
    with connection.cursor() as cursor:
        cursor.execute("SELECT oid FROM pg_type")
        oids = tuple(row[0] for row in cursor.fetchall())
    as_text = psycopg2.extensions.new_type(oids, "AS_TEXT", lambda value, cursor: value)
    psycopg2.extensions.register_type(as_text, connection)
    return connection
