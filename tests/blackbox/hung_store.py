"""Holds the commit thread of a server inside a write to its store, as a disk that hangs would. Needs the right to trace it."""
import contextlib
import ctypes
import glob
import os
import threading

DETACH, SYSCALL, SEIZE, INTERRUPT = 17, 24, 0x4206, 0x4207
ALL_THREADS = 0x40000000
libc = ctypes.CDLL(None, use_errno=True)


def trace(request, thread):
    if libc.ptrace(request, thread, None, None) != 0:
        raise OSError(ctypes.get_errno(), "ptrace")


def read(path):
    with open(path) as file:
        return file.read()


def is_in_the_store(thread):
    """Whether the first argument of the thread's system call is a file of the store."""
    with contextlib.suppress(OSError, IndexError):
        return "/rocksdb/" in os.readlink("/proc/%d/fd/%d" % (thread, int(read("/proc/%d/syscall" % thread).split()[1], 16)))
    return False


@contextlib.contextmanager
def hung_store(server, write):
    """`write` makes the server write; it runs on a thread of its own."""
    thread = next(int(path.split("/")[4]) for path in glob.glob("/proc/%d/task/*/comm" % server.process.pid) if read(path) == "kdb-commit\n")
    trace(SEIZE, thread)
    try:
        trace(INTERRUPT, thread)
        os.waitpid(thread, ALL_THREADS)
        threading.Thread(target=write, daemon=True).start()
        while not is_in_the_store(thread):
            trace(SYSCALL, thread)
            os.waitpid(thread, ALL_THREADS)
        yield
    finally:
        trace(DETACH, thread)
