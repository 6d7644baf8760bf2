"""An S3 server of its own for a test: the bucket `history`, signatures checked."""
import contextlib
import json
import os
import shutil
import tempfile
import urllib.request

import npm


class S3Server(npm.Service):
    node_options = ("--openssl-legacy-provider",)  # s3rver encrypts the continuation of a list with DES

    def __init__(self):
        super().__init__("s3", "server.js")
        self.directory = tempfile.mkdtemp(prefix="kalamdb-s3-")

    def arguments(self):
        return [self.directory]

    def __exit__(self, *_):
        super().__exit__()
        shutil.rmtree(self.directory, ignore_errors=True)

    def config(self, **more):
        """JSON for CREATE STORAGE."""
        return json.dumps({"endpoint": "http://127.0.0.1:%d" % self.port, "allow_http": True, "access_key_id": "S3RVER", "secret_access_key": "S3RVER", **more})

    @contextlib.contextmanager
    def fault(self, prefix, status=None, body="", **only):
        """Requests whose address holds the prefix get this answer meanwhile, or none. `only`: those with this `method` or `header`."""
        def tell(**fault):
            urllib.request.urlopen("http://127.0.0.1:%d/fault" % self.port, json.dumps(fault).encode(), timeout=30).close()

        tell(prefix=prefix, status=status, body=body, **only)
        try:
            yield
        finally:
            tell()

    def objects(self):
        """Paths of the bucket's objects."""
        bucket = os.path.join(self.directory, "history")
        found = [os.path.relpath(os.path.join(folder, name), bucket) for folder, _, names in os.walk(bucket) for name in names]
        return sorted(name[:-len("._S3rver_object")] for name in found if name.endswith("._S3rver_object"))

    def read(self, name):
        with open(os.path.join(self.directory, "history", name + "._S3rver_object"), "rb") as f:
            return f.read()
