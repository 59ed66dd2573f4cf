"""DuckDB's side of bench/run parquet.

    parquet_copy.py copy JSON FOLDER    writes Parquet, and prints the CPU seconds of COPY alone
    parquet_copy.py check JSON FOLDER   prints whether the folder has the rows of the JSON
"""
import sys
import time

import duckdb  # type: ignore


def main(action: str, source: str, folder: str) -> None:
    # One thread takes the least CPU time.
    db = duckdb.connect(config={"threads": 1, "autoinstall_known_extensions": False})
    db.execute("SET enable_progress_bar = false; SET TimeZone = 'UTC'")
    if action == "copy":
        begin = time.process_time()
        db.execute(f"COPY (FROM read_json('{source}')) TO '{folder}/part-1.parquet' (COMPRESSION zstd)")
        print(time.process_time() - begin)
        return
    columns = db.execute(f"DESCRIBE FROM read_json('{source}')").fetchall()
    row = ", ".join(f'"{name}"::{kind}' for name, kind, *_ in columns)
    wanted, came = (db.execute(f"SELECT count(*), sum(hash({row})) FROM {rows}").fetchall()
                    for rows in (f"read_json('{source}')", f"'{folder}/part-*.parquet'"))
    print("equal" if came == wanted else f"the count and hash of the rows are {came}, not {wanted}")


main(*sys.argv[1:])
