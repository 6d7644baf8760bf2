"""No row loses its uploaded file to a cleanup that runs beside its statement."""
import concurrent.futures
import contextlib
import glob
import subprocess
import unittest

import uploads
from clusters import until
from kalamdb import PASSWORD, Server


@contextlib.contextmanager
def slow_commits(server, millis):
    def read(path):
        with open(path) as file:
            return file.read()

    [thread] = [path.split("/")[4] for path in glob.glob("/proc/%d/task/*/comm" % server.process.pid) if read(path) == "kdb-commit\n"]
    with subprocess.Popen(["strace", "-q", "-o", "/dev/null", "-p", thread, "-e", "trace=fdatasync,fsync",
                           "-e", "inject=fdatasync,fsync:delay_enter=%d" % (millis * 1000)]) as tracer:
        try:
            until(lambda: "TracerPid:\t0" not in read("/proc/%s/status" % thread), "the commit thread is traced")
            yield
        finally:
            tracer.terminate()


class FileRaces(unittest.TestCase):
    def test_forms_with_long_statements_leave_threads_for_other_uploads(self):
        server = self.enterContext(Server())
        root = server.login()
        root.sql("CREATE USER TABLE t (id INT PRIMARY KEY, f FILE)")
        form = uploads.part("sql", 'INSERT INTO t VALUES (1, FILE("a"))' + ",(1,a+b)" * 40000) + uploads.part("file:a", "x") + uploads.END
        sockets = []
        for i in range(8):
            root.sql("CREATE USER user%d WITH PASSWORD '%s' ROLE user" % (i, PASSWORD))
            user = server.login("user%d" % i)
            sockets += [self.enterContext(uploads.begin_form(user, len(form))) for _ in range(2)]
        for piece in (form[:-20], form[-20:]):
            for socket in sockets:
                socket.sendall(piece)
        uploads.insert(root, "t", 1)
        self.assertIn(b"HTTP/1.1 503", [socket.recv(12) for socket in sockets])

    def test_a_long_write_that_waits_keeps_the_files_that_it_copies(self):
        """Short commands overtake long ones: the DELETE of the file's only row, and the commit of the cleanup."""
        server = self.enterContext(Server())
        root = server.login()
        root.sql("CREATE TABLE p (id INT PRIMARY KEY, f FILE); CREATE TABLE other (id INT PRIMARY KEY, n INT); CREATE INDEX ON other (n)")
        ref = uploads.insert(root, "p", 1)
        with slow_commits(server, 100), concurrent.futures.ThreadPoolExecutor(11) as pool:
            def start(sql):
                return pool.submit(root.clone().sql, sql)

            ahead = [start("INSERT INTO other SELECT g, g FROM generate_series(%d, %d) t(g)" % (600 * i, 600 * i + 599)) for i in range(10)]
            done = concurrent.futures.as_completed(ahead)
            next(done)
            copy = start("INSERT INTO p SELECT g, f FROM p, generate_series(2, 301) t(g) WHERE id = 1")
            next(done)
            root.sql("DELETE FROM p WHERE id = 1")
            copy.result()
        # On a busy machine the DELETE may have come before the copy.
        self.assertEqual(uploads.download(root, "default.p", ref)[0], 200 if root.rows("SELECT id FROM p") else 404)


if __name__ == "__main__":
    unittest.main()
