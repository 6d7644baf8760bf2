"""Tables with uploaded files. One writer knows the checksum of each row's file; in the end the storage holds these files and no others."""
import hashlib
import json
import os
import time

from work import PATIENCE, Model, Work, seeded
from kalamdb import SqlError
from uploads import begin_form, download, head_of, part, staged, stored, upload

LOCAL, REMOTE = "soak.attachments", "soak.remote_attachments"
ROWS = 12
SIZES = (1, 100, 5000, 5000, 300_000)


class Attachments:
    """The files of `user` in one of the two tables. The model has the SHA-256 of each row."""

    def __init__(self, site, table, user):
        self.site, self.table, self.user, self.model = site, table, user, Model(table)
        self.random = seeded(site.seed, table)
        self.references = {}  # the cells by key, as they were read last
        site.root.sql("CREATE TABLE %s (id INT PRIMARY KEY, size INT, f FILE) WITH (%s)"
                      % (table, "TYPE = 'USER'" if table == LOCAL else "TYPE = 'SHARED', STORAGE_ID = 'bucket'"))

    def workers(self):
        return [Uploader(self.site, self)]

    # ---- changes

    def put(self, client, id):
        content = self.random.randbytes(self.random.choice(SIZES))
        sql = 'UPDATE {} SET size = {size}, f = FILE("a") WHERE id = {id}' if id in self.model.rows else 'INSERT INTO {} VALUES ({id}, {size}, FILE("a"))'
        with self.model.change({id: hashlib.sha256(content).hexdigest()}):
            upload(client, sql.format(self.table, id=id, size=len(content)), content)

    def share(self, client, source, id):
        """Gives a row the file of another."""
        with self.model.change({id: self.model.rows[source]}):
            client.sql("INSERT INTO %s VALUES ($1, 0, $2) ON CONFLICT (id) DO UPDATE SET f = EXCLUDED.f" % self.table, [id, self.references[source]], retry=False)

    def delete(self, client, id):
        with self.model.change({id: None}):
            client.sql("DELETE FROM %s WHERE id = %d" % (self.table, id), retry=False)

    def break_off(self, client):
        """An upload whose client leaves in the middle of the file."""
        with begin_form(client, 200_000) as socket:
            socket.sendall(part("sql", 'INSERT INTO %s VALUES (-1, 0, FILE("a"))' % self.table) + head_of("file:a", "half.bin") + bytes(100_000))

    # ---- checks

    def check_rows(self, client):
        """A file that has lost its last row since the last time is not there any more."""
        references = dict(client.rows("SELECT id, f FROM " + self.table))
        self.model.check({id: json.loads(reference)["sha256"] for id, reference in references.items()})
        gone, self.references = set(self.references.values()) - set(references.values()), references
        for reference in gone:
            if download(client, self.table, reference)[0] == 200:
                raise AssertionError("%s: no row has %s, but it can be downloaded" % (self.table, reference))

    def check_file(self, client, id):
        status, _, body = download(client, self.table, self.references[id])
        if status != 200:
            raise SqlError(status, "%s, the file of row %d: %s" % (self.table, id, body))
        if hashlib.sha256(body).hexdigest() != self.model.rows[id]:
            raise AssertionError("%s: the file of row %d has other bytes than were uploaded" % (self.table, id))

    def strays(self):
        """Files that are stored although no row has them, and remains of uploads."""
        if self.table == LOCAL:
            names = stored(self.site.server, LOCAL)
        else:
            paths = [path for path in self.site.bucket.objects() if path.startswith(REMOTE.replace(".", "/") + "/")]
            names = [os.path.basename(path) for path in paths if os.path.basename(os.path.dirname(path)).startswith("f")]
        named = {json.loads(reference)["id"] for reference in self.references.values()}
        return [name for name in names if name.partition("-")[0] not in named] + staged(self.site.server)

    def compare_on(self, server):
        client = self.site.client(self.user, server)
        self.check_rows(client)
        for id in self.model.rows:
            self.check_file(client, id)

    def compare(self):
        self.compare_on(self.site.server)
        # After a full disk, or a clock that went back, the server may put off deleting for hours. The next upload ends that pause.
        client, end = self.site.client(self.user), time.monotonic() + PATIENCE
        while strays := self.strays():
            if time.monotonic() > end:
                return self.site.problem("%s: no row has %s" % (self.table, strays[:5]))
            self.put(client, 0)
            self.check_rows(client)
            again = time.monotonic() + 5
            self.site.loop.until(lambda: not self.strays() or time.monotonic() > again, PATIENCE)


class Uploader(Work):
    """Uploads, replaces, shares, deletes and downloads files."""
    pause = 0.4

    def __init__(self, site, attachments):
        super().__init__(site, site.client(attachments.user), "uploader of " + attachments.table)
        self.attachments = attachments

    def step(self):
        files, client = self.attachments, self.client
        files.check_rows(client)
        id, other = self.random.sample(range(ROWS), 2)
        choice = self.random.random()
        if other in files.model.rows:
            files.check_file(client, other)
        if choice < 0.1:
            files.break_off(client)
        elif choice < 0.25:
            files.delete(client, id)
        elif choice < 0.4 and other in files.model.rows:
            files.share(client, other, id)
        else:
            files.put(client, id)

    def expected(self, error):
        return "RequestTimeTooSkewed" in error.message  # the bucket's answer to a clock that is far ahead
