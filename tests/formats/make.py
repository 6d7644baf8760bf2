#!/usr/bin/env python3
"""Makes the archive of the format that a build writes: make.py NAME [PART...], the parts of content.py, all if none is named.

KALAMDB_BINARIES names the folder of the build, where it is not build/release.
"""
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "blackbox"))
from archive import FOLDER, RETENTION, Readers, pack, write_answers  # noqa: E402
from content import PARTS  # noqa: E402
from kalamdb import GENEROUS, Server  # noqa: E402

MAX_BYTES = 200 << 10


def main(name, *wanted):
    parts = [PARTS[part] for part in wanted or PARTS]
    with Server(extra=GENEROUS + RETENTION) as server:
        clients = Readers(server)
        questions = []
        for i, part in enumerate(parts):
            if i == len(parts) - 2:
                # What is there by now goes to files of tables; what comes stays in the log.
                server.stop()
                server.start()
            questions += part(clients)
        answers = {question: clients.ask(question) for question in questions}
        if server.stop() != 0:
            sys.exit("the server did not stop cleanly")
        pack(name, server.directory)
    write_answers(name, answers)
    size = os.path.getsize(os.path.join(FOLDER, name + ".tar.xz"))
    print("%s: %d questions, %d KiB" % (name, len(answers), size >> 10))
    if size > MAX_BYTES:
        sys.exit("an archive has at most %d KiB" % (MAX_BYTES >> 10))


if __name__ == "__main__":
    if len(sys.argv) < 2 or not all(part in PARTS for part in sys.argv[2:]):
        sys.exit(__doc__ + "Parts: " + ", ".join(PARTS))
    main(*sys.argv[1:])
