"""What tests of PostgreSQL's wire need: a server that speaks it, psycopg, psql, and a client that writes messages by hand."""
import base64
import hashlib
import hmac
import os
import socket
import struct
import subprocess
import unittest

import pypi  # noqa: F401 (installs what follows)
import psycopg
from kalamdb import GENEROUS, PASSWORD, Server, free_port


class PgServer(Server):
    """`postgres`: further lines of that section."""

    def __init__(self, extra=GENEROUS, postgres="", **more):
        self.pg_port = free_port()
        super().__init__("%s\n[postgres]\nport = %d\n%s\n" % (extra, self.pg_port, postgres), **more)

    def url(self, user="root", database="kalam"):
        return "postgresql://%s:%s@%s:%d/%s" % (user, PASSWORD, self.host, self.pg_port, database)

    def pg(self, user="root", database="kalam", autocommit=True, **more):
        return psycopg.connect(self.url(user, database), autocommit=autocommit, **more)

    def psql(self, *arguments, user="root", database="kalam", text=None):
        done = subprocess.run(["psql", "-X", "-v", "ON_ERROR_STOP=1", *arguments, self.url(user, database)], input=text,
                              capture_output=True, text=True, timeout=120, env={**os.environ, "PGCLIENTENCODING": "UTF8"})
        assert done.returncode == 0, done.stderr
        return done.stdout


class PgTest(unittest.TestCase):
    """One server for the class, with the users ann and bob. `self.db` is a session of root."""

    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(PgServer())
        cls.root = cls.server.login()
        for user in ("ann", "bob"):
            cls.root.sql("CREATE USER %s WITH PASSWORD '%s' ROLE user" % (user, PASSWORD))

    def setUp(self):
        self.db = self.session()

    def session(self, *arguments, **more):
        connection = self.server.pg(*arguments, **more)
        self.addCleanup(connection.close)
        return connection

    def rows(self, sql, values=None):
        return self.db.execute(sql, values).fetchall()

    def value(self, sql, values=None):
        return self.rows(sql, values)[0][0]

    def state(self, sql, values=None, db=None):
        """The SQLSTATE with which the statement fails."""
        with self.assertRaises(psycopg.Error, msg=sql) as raised:
            (db or self.db).execute(sql, values)
        return raised.exception.sqlstate


def message(kind, *parts):
    """Texts get their zero byte."""
    body = b"".join(part.encode() + b"\0" if isinstance(part, str) else part for part in parts)
    return kind.encode() + struct.pack("!i", len(body) + 4) + body


def parse(sql, name="", types=()):
    return message("P", name, sql, struct.pack("!H%di" % len(types), len(types), *types))


def bind(*values, portal="", statement="", binary=False):
    return message("B", portal, statement, struct.pack("!hhH", 1, binary, len(values)),
                   *(struct.pack("!i", -1 if value is None else len(value)) + (value or b"") for value in values), b"\0\0")


def execute(portal="", most=0):
    return message("E", portal, struct.pack("!i", most))


SYNC = message("S")


class Wire:
    """A session that has logged in by SCRAM. `before_proof` is called in the middle of that."""

    salted = {}

    def __init__(self, server, user="root", before_proof=lambda: None, password=PASSWORD):
        self.socket = socket.create_connection(("127.0.0.1", server.pg_port), timeout=60)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if server.tls:
            self.send(message("", struct.pack("!i", 80877103)))
            self.socket.recv(1)
            self.socket = server.tls.wrap_socket(self.socket, server_hostname="127.0.0.1")
        self.input = self.socket.makefile("rb")
        self.send(message("", struct.pack("!i", 3 << 16), "user", user, ""))
        self.read()
        first = b"n=,r=" + base64.b64encode(os.urandom(18))
        self.send(message("p", "SCRAM-SHA-256", struct.pack("!i", len(first) + 3), b"n,," + first))
        challenge = self.read()[1][4:]
        nonce, salt, rounds = (part[2:] for part in challenge.split(b","))
        if (salt, password) not in self.salted:
            self.salted[salt, password] = hashlib.pbkdf2_hmac("sha256", password.encode(), base64.b64decode(salt), int(rounds))
        key, last = hmac.digest(self.salted[salt, password], b"Client Key", "sha256"), b"c=biws,r=" + nonce
        signature = hmac.digest(hashlib.sha256(key).digest(), b",".join((first, challenge, last)), "sha256")
        before_proof()
        self.send(message("p", last + b",p=" + base64.b64encode(bytes(a ^ b for a, b in zip(key, signature)))))
        self.port = server.pg_port
        self.key = dict(iter(self.read, ("Z", b"I")))["K"]

    def cancel(self):
        """Returns when the server has taken the request."""
        with socket.create_connection(("127.0.0.1", self.port), timeout=60) as other:
            other.sendall(message("", struct.pack("!i", 80877102), self.key))
            other.recv(1)

    def send(self, *messages):
        self.socket.sendall(b"".join(messages))

    def read(self):
        """Kind and body of the next message."""
        head = self.input.read(5)
        if len(head) < 5:
            raise ConnectionError("the server closed the connection")
        return chr(head[0]), self.input.read(struct.unpack("!i", head[1:])[0] - 4)

    def ask(self, *messages):
        """The kinds of the messages up to the next 'Z', errors with their SQLSTATE: "1 2 E22012 Z"."""
        self.send(*messages)
        kinds = []
        while kinds[-1:] != ["Z"]:
            kind, body = self.read()
            kinds.append(kind + (body.split(b"\0C")[1][:5].decode() if kind == "E" else ""))
        return " ".join(kinds)

    def close(self):
        self.input.close()
        self.socket.close()
