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


def stop(request, thread):
    trace(request, thread)
    os.waitpid(thread, ALL_THREADS)


@contextlib.contextmanager
def hung_stores(servers, write):
    """`write` makes the servers write; it runs on a thread of its own. A leader must come before its followers."""
    threads = [int(path.split("/")[4]) for server in servers
               for path in glob.glob("/proc/%d/task/*/comm" % server.process.pid) if read(path) == "kdb-commit\n"]
    with contextlib.ExitStack() as held:
        for thread in threads:
            trace(SEIZE, thread)
            stop(INTERRUPT, thread)
            held.callback(trace, DETACH, thread)
        threading.Thread(target=write, daemon=True).start()
        for thread in threads:
            while not is_in_the_store(thread):
                stop(SYSCALL, thread)
        yield
