"""Reads Parquet files as others do: with Apache Arrow, which has no code in common with the server."""
import pypi  # noqa: F401 (installs pyarrow)


def read_parquet(source):
    """A path, a directory of files or a file object, as one list for each column."""
    import pyarrow.parquet
    return pyarrow.parquet.read_table(source, partitioning=None).to_pydict()
