"""Goal: DuckDB and pyarrow read back what went in, also where they trust the statistics.
Method: 500 random tables (random_tables.py), each written as Parquet and as CSV."""
import operator
import random
import shutil

import pytest

pytest.importorskip("duckdb", reason="tools/readers cannot install DuckDB and pyarrow")

import pyarrow
import pyarrow.csv
import pyarrow.dataset
import pyarrow.parquet

from harness import Wrong, check, check_equal
from random_tables import NULL, Table
from readers import columns_of, connect, select
from writing import convert, files

SEEDS_EACH = 25
TYPES = {"string": "string", "integer": "int64", "unsigned": "uint64", "number": "double",
         "boolean": "bool", "time": "timestamp[us, tz=UTC]", "json": "extension<arrow.json>"}
COMPARISONS = {"=": operator.eq, "<=": operator.le, ">=": operator.ge}


def check_values(came, wanted, reader):
    check_equal(len(came), len(wanted), f"{reader}: columns")
    for i, pair in enumerate(zip(came, wanted)):
        check_equal(*map(repr, pair), f"{reader}: column {i}")  # repr tells -0.0 from 0.0


def check_statistics(statistics, column):
    values = [v.parquet for v in column.values if v is not NULL]
    if not values or column.type == "json":
        return
    check_equal(statistics.null_count, len(column.values) - len(values), "nulls")
    if column.type == "time":
        check_equal((statistics.min_raw, statistics.max_raw), (min(values), max(values)), "bounds")
    elif column.type != "string" or all(len(v.encode()) <= 64 for v in values):
        check_equal((statistics.min, statistics.max), (min(values), max(values)), "bounds")
    elif statistics.has_min_max:
        check(statistics.min <= min(values) and max(values) <= statistics.max, "bounds: {}", statistics)


def check_filters(db, path, column, r):
    """Bounds that are too narrow make a reader skip the rows at the edges."""
    values = {n: v.parquet for n, v in enumerate(column.values) if v is not NULL}
    if not values or column.type == "json":
        return
    dataset = pyarrow.dataset.dataset(path)
    name = '"' + column.name.replace('"', '""') + '"'
    parameter = "make_timestamptz(?::BIGINT)" if column.type == "time" else "?"
    for sign, choose in ("<=", min), (">=", max), ("=", r.choice):
        compare, edge = COMPARISONS[sign], choose(list(values.values()))
        wanted = [[n for n, v in values.items() if compare(v, edge)]]
        query = f"SELECT n FROM '{path}' WHERE {name} {sign} {parameter}"
        check_equal(select(db, query, edge), wanted, f"DuckDB: {sign} {edge!r}")
        scalar = pyarrow.scalar(edge, dataset.schema.field(column.name).type)
        found = dataset.to_table(["n"], compare(pyarrow.dataset.field(column.name), scalar))
        check_equal(columns_of(found), wanted, f"pyarrow: {sign} {edge!r}")


def check_parquet(db, path, table, r):
    wanted = [[v.parquet for v in c.values] for c in table.columns]
    file = pyarrow.parquet.ParquetFile(path)
    check_equal([(f.name, str(f.type)) for f in file.schema_arrow],
                [(c.name, TYPES[c.type] if c.is_typed or set(c.values) != {NULL} else "null")
                 for c in table.columns], "the schema")
    check_values(columns_of(file.read()), wanted, "pyarrow")
    check_values(select(db, f"FROM '{path}'"), wanted, "DuckDB")
    for i, column in enumerate(table.columns):
        check_statistics(file.metadata.row_group(0).column(i).statistics, column)
    for column in r.sample(table.columns, 2):
        check_filters(db, path, column, r)


def check_csv(db, path, table, separator, null):
    """The header is read as a row."""
    wanted = [[c.name] + [v.csv for v in c.values] for c in table.columns]
    types = {f"c{i}": "string" for i in range(len(wanted))}
    found = pyarrow.csv.read_csv(
        path, pyarrow.csv.ReadOptions(column_names=list(types), block_size=1 << 24),
        pyarrow.csv.ParseOptions(delimiter=separator, newlines_in_values=True),
        pyarrow.csv.ConvertOptions(column_types=types, null_values=[null], strings_can_be_null=True,
                                   quoted_strings_can_be_null=False))
    check_values(columns_of(found), wanted, "pyarrow, CSV")
    query = f"""FROM read_csv('{path}', auto_detect = false, header = false, columns = {types},
        delim = ?, nullstr = ?, quote = '"', escape = '"', new_line = '\\n', allow_quoted_nulls = false)"""
    check_values(select(db, query, separator, null), wanted, "DuckDB, CSV")


@pytest.mark.parametrize("first", range(0, 500, SEEDS_EACH))
def test_random_tables_are_read_back_from_seed(place, first):
    db = connect()
    for seed in range(first, first + SEEDS_EACH):
        r = random.Random(seed)
        table = Table(r)
        marks = {"separator": r.choice(",,;|\t"), "null": r.choice(["", "", "a"])}
        try:
            convert(place, table.lines, parquet=table.options(),
                    csv={**table.options(), **marks, "formulas": True}).says_not("digits")
            check_parquet(db, *files(place, "parquet"), table, r)
            check_csv(db, *files(place, "csv"), table, **marks)
        except Exception as why:
            raise Wrong(f"seed {seed}: {why!r}") from why
        for name in "in", "data", "parquet", "csv":
            shutil.rmtree(place / name)
