"""Forms with files, and what the server makes of them."""
import glob
import json
import os
import socket

from kalamdb import SqlError

FORM = "multipart/form-data; boundary=b0undary"
END = b"--b0undary--\r\n"


def head_of(name, file_name=None, mime=None):
    text = '--b0undary\r\nContent-Disposition: form-data; name="%s"' % name
    if file_name is not None:
        text += '; filename="%s"' % file_name.replace("\\", "\\\\").replace('"', '\\"')
    return (text + ("\r\nContent-Type: " + mime if mime else "") + "\r\n\r\n").encode()


def part(name, content, file_name=None, mime=None):
    return head_of(name, file_name, mime) + (content.encode() if isinstance(content, str) else content) + b"\r\n"


def post_form(client, body, **headers):
    """The results. `body`: bytes, or what yields them, which then travel in chunks."""
    status, _, answer = client.server.request("POST", "/v1/api/sql", body, {"Content-Type": FORM, "Authorization": "Bearer " + client.token, **headers},
                                              timeout=600)
    answer = json.loads(answer)
    if status != 200:
        raise SqlError(status, answer["error"])
    return answer["results"]


def upload(client, sql, content=b"hello", name="note.txt", mime=None):
    """Runs a statement with FILE("a") in it."""
    return post_form(client, part("sql", sql) + part("file:a", content, name, mime) + END)


def insert(client, table, key, content=b"hello", name="note.txt", mime=None):
    """The text of the reference, in the column f of a new row."""
    return upload(client, 'INSERT INTO %s (id, f) VALUES (%d, FILE("a")) RETURNING f' % (table, key), content, name, mime)[0]["rows"][0][0]


def address(table, ref):
    ref = json.loads(ref)
    return "/v1/files/%s/%s/%s" % (table.replace(".", "/"), ref["sub"], ref["id"])


def download(client, table, ref, query="", **headers):
    """Status, headers and body."""
    return client.server.request("GET", address(table, ref) + query,
                                 headers={"Authorization": "Bearer " + client.token, **{k.replace("_", "-"): v for k, v in headers.items()}})


def begin_form(client, length, *lines):
    """A socket on which the head of a form was sent."""
    s = socket.create_connection((client.server.host, client.server.port), timeout=30)
    if client.server.tls:
        s = client.server.tls.wrap_socket(s, server_hostname=client.server.host)
    s.sendall("\r\n".join(["POST /v1/api/sql HTTP/1.1", "Host: x", "Authorization: Bearer " + client.token, "Content-Type: " + FORM,
                           "Content-Length: %d" % length, *lines, "", ""]).encode())
    return s


def stored(server, table="*.*"):
    """Names of the uploaded files in the storage `local`."""
    below = os.path.join(server.directory, "data", "storage", *table.split("."))
    return sorted(os.path.basename(path) for path in glob.glob(below + "/**/f[0-9][0-9][0-9][0-9]/*", recursive=True))


def staged(server):
    return glob.glob(server.directory + "/data/tmp/upload-*")
