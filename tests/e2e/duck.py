"""Asks DuckDB, which has a Python of its own (tools/readers). Without it, the test is skipped."""
import json
import subprocess

from harness import REPOSITORY, Skip

PROGRAM = """import duckdb, json, sys
database = duckdb.connect(config={"autoinstall_known_extensions": False})
database.sql("SET enable_progress_bar = false")
print(json.dumps(database.sql(sys.argv[1]).fetchall(), default=str))"""


def query(place, text):
    """@return the rows, as lists"""
    python = subprocess.run([REPOSITORY / "tools/readers"], capture_output=True, text=True)
    if python.returncode != 0:
        raise Skip(python.stderr.strip())
    return json.loads(place.run("-c", PROGRAM, text, program=python.stdout.strip()).exits(0).out)
