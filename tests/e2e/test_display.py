"""How the prompt shows results: pages and wide rows on a real screen, and modes that Python reads."""
import csv
import io
import json

import pytest

from harness import check, check_equal
from screen import Screen

ODD = [{"id": 2**60 + 1, "text": 'a "b", c;\nd', "more": {"tags": [1, "x"]}},
       {"id": -5, "text": "\u200b=1+1"}, {"id": 0.1, "text": " " + "é" * 5000}]


@pytest.mark.gate
def test_a_long_result_is_paged(place):
    place.write("a.txt", "".join(f"line {i}\n" for i in range(1, 101)))
    with Screen(place, "repl") as s:
        s.ends_with("mill>").type('mill.file("a.txt"):take(100)', "Enter").shows(" line 20\n-- line 22")
        check(" line 1\n" in s.text(), "the first row has left the screen:\n{}", s.text())
        s.type("", "Space").shows(" line 43\n-- line").type("", "Down").shows("43\n line 44\n-- line")
        s.type("", "C-c").ends_with(" line 44\n(lines not shown: 56)\n(100 rows)\nN ms\nmill>")
        s.type("1 + 1", "Enter").ends_with("mill> 1 + 1\n2\nN ms\nmill>")


def test_a_wide_row_has_a_line_for_each_field(place):
    row = {f"field_{i}": f"value {i}" for i in range(10)}
    place.write("a.json", json.dumps(row) + "\n")
    with Screen(place, "repl", "a.json") as s:
        s.shows("-- row 1\n" + "".join(f" {name} | {value}\n" for name, value in row.items()))


def shown_as(place, mode):
    place.write("a.json", "".join(json.dumps(row) + "\n" for row in ODD))
    return place.run("repl", "a.json", "-e", f'mode "{mode}"\nrows').exits(0).says("3 rows").out.decode()


def test_mode_json_keeps_each_value(place):
    check_equal([json.loads(line) for line in shown_as(place, "json").splitlines()], ODD, "rows")


@pytest.mark.quick
def test_mode_csv_keeps_each_value_and_guards_formulas(place):
    check_equal(list(csv.reader(io.StringIO(shown_as(place, "csv")))), [
        ["id", "text", "more"], [str(2**60 + 1), ODD[0]["text"], '{"tags":[1,"x"]}'],
        ["-5", "'" + ODD[1]["text"], ""], ["0.1", ODD[2]["text"], ""]], "rows")


@pytest.mark.gate
def test_the_saved_test_keeps_an_empty_object(place):
    place.write("a.json", '{"a":{},"b":[]}\n')
    end = place.run("repl", "a.json", "-e", 'rows\nsave "a.lua"').exits(0)
    check(b"1 passed, 0 failed" in end.out, "{}", end.out)


def test_each_entry_of_the_command_line_runs(place):
    end = place.run("repl", "-e", 'mode "json"', "-e", "mill.stream{1, 2}").exits(0)
    check_equal(end.out, b"1\n2\n", "rows")
