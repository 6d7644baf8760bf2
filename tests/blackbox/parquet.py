"""Reads Parquet files as others do: with Apache Arrow, which has no code in common with the server."""
import sys

import pypi


def use_pyarrow():
    pypi.use("pyarrow==26.0.1")
    sys.modules.setdefault("numpy", None)  # it goes without, and Debian's is too old for it


def read_parquet(source):
    """A path, a directory of files or a file object, as one list for each column."""
    use_pyarrow()
    import pyarrow.parquet
    return pyarrow.parquet.read_table(source, partitioning=None).to_pydict()
