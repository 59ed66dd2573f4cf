"""What the tests with DuckDB and pyarrow share."""
import duckdb
import pyarrow


def connect():
    return duckdb.connect(config={"threads": 1, "autoinstall_known_extensions": False})


def columns_of(table):
    """Lists of values, with times as microseconds."""
    return [(c.cast("int64") if pyarrow.types.is_timestamp(c.type) else c).to_pylist()
            for c in table.columns]


def select(db, query, *parameters):
    return columns_of(db.sql(query, params=parameters).to_arrow_table())
