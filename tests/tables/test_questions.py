"""Questions at the prompt get DuckDB's answers, and DuckDB reads what the prompt exports."""
import pytest

pytest.importorskip("duckdb", reason="tools/readers cannot install DuckDB and pyarrow")

import duckdb

import ten_questions as ten
from harness import check_equal


@pytest.mark.parametrize("kind", list(ten.FORMATS))
def test_ten_questions_about_an_unknown_file(place, kind):
    database, path = duckdb.connect(), place / f"requests.{kind}"
    ten.write_file(database, path, 6 * 10**6)
    terminal = ten.open_prompt(place, path)
    for question in ten.QUESTIONS:
        question.compare(ten.ask_prompt(terminal, question.line),
                         ten.ask_duckdb(database, question.sql, path))
    check_equal(terminal.type("\x04").ends(), 0, "exit code")


@pytest.mark.gate("parquet")
@pytest.mark.parametrize("ending", ["jsonl", "csv", "tsv", "parquet"])
def test_an_export_is_one_file_although_its_last_row_differs(place, ending):
    place.write("in.json", "".join(f'{{"n":{i},"id":{2**60 + i}}}\n' for i in range(3000))
                + '{"n":0.5,"id":1,"note":"a,\\"b"}\n')
    place.run("repl", "in.json", "-e", f'rows:export("out.{ending}")').exits(0).says("3001 rows")
    check_equal(ten.ask_duckdb(duckdb.connect(), "FROM FILE", place / f"out.{ending}"),
                [(i, 2**60 + i, None) for i in range(3000)] + [(0.5, 1, 'a,"b')], "the rows")


@pytest.mark.gate
def test_an_export_has_the_times_of_windows_and_decimals(place):
    place.run("repl", "-e", 'mill.stream{{t = 1700000000000, p = mill.decimal("19.90")}}'
              ':event_time("t"):key_by(e -> "a"):tumbling("1s"):sum("p"):export("w.parquet")'
              ).exits(0)
    sql = "SELECT key, epoch_ms(window_end), value::TEXT FROM FILE"
    check_equal(ten.ask_duckdb(duckdb.connect(), sql, place / "w.parquet"),
                [("a", 1700000001000, "19.90")], "the row")
