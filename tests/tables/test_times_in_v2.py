"""Goal: v2 writes times as times, keeps the type of a Parquet column, and merges no windows."""
import pytest

pytest.importorskip("duckdb", reason="tools/readers cannot install DuckDB and pyarrow")

import pyarrow.parquet

from harness import check_equal

HOURS = "k,at\na,2024-10-27T00:30:00Z\na,2024-10-27T01:30:00Z\n"  # both are 02:30 in Berlin
WINDOWS = ':event_time("at"):key_by("k"):tumbling("%s", {zone = "Europe/Berlin"}):max("at")'
CSV, PARQUET = ':to_stdout{format = "csv"}', ':to_files("out", {format = "parquet"})'


def run(place, steps, module="tidemill.v2", name="1"):
    place.write(f"in/{name}", HOURS)
    place.write("job.lua", f"""local mill = require "{module}"
local job = mill.job("j")
job:file_stream("in", {{format = "csv", types = {{at = "time"}}}}){steps}
return job
""")
    return place.run("run", "--once", "job.lua").exits(0)


def columns(place, name):
    return [pyarrow.parquet.read_table(path)[name] for path in (place / "out").glob("*.parquet")]


def test_csv_comes_out_as_it_went_in(place):
    check_equal(run(place, CSV).says_not("warning").out.decode(), HOURS, "the rows")


def test_days_are_local(place):
    check_equal(run(place, WINDOWS % "1d" + CSV).says_not("warning").out.splitlines()[1],
                b"a,2024-10-27,2024-10-28,2024-10-27T01:30:00Z", "the row")


def test_the_repeated_hour_stays_two_windows(place):
    run(place, WINDOWS % "1h" + PARQUET).says_not("warning")
    starts = {t.value for column in columns(place, "window_start") for t in column}
    check_equal(len(starts), 2, "different starts")


@pytest.mark.parametrize("first, wanted", [("tidemill", "int64"),
                                           ("tidemill.v2", "timestamp[us, tz=UTC]")])
def test_all_files_have_one_type(place, first, wanted):
    run(place, PARQUET, first)
    run(place, PARQUET, name="2").says_not("warning")
    check_equal([str(column.type) for column in columns(place, "at")], [wanted] * 2, "the types")
