"""ADBC, which pandas and polars use, chooses its decoders by pg_type and lists constraints by pg_constraint."""
import datetime

import pyarrow
from adbc_driver_postgresql import dbapi

rows = pyarrow.table({"id": [1, 2], "name": ["a", None], "weight": [1.5, None], "ok": [True, False], "day": [datetime.date(2024, 2, 29)] * 2})
with dbapi.connect("postgresql://", autocommit=True) as connection, connection.cursor() as cursor:
    cursor.adbc_ingest("things", rows)
    cursor.execute("SELECT * FROM things ORDER BY id")
    assert cursor.fetch_arrow_table() == rows
    cursor.execute("CREATE TABLE parts (id INT PRIMARY KEY, whole INT REFERENCES parts)")
    objects = connection.adbc_get_objects(db_schema_filter="public", table_name_filter="parts").read_all().to_pylist()
    constraints = objects[0]["catalog_db_schemas"][0]["db_schema_tables"][0]["table_constraints"]
    assert {c["constraint_type"]: c["constraint_column_names"] for c in constraints} == {"PRIMARY KEY": ["id"], "FOREIGN KEY": ["whole"]}, constraints
