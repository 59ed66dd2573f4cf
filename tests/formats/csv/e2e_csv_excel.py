"""Files for Excel have nothing that depends on the locale, and read back; no formula hides behind
an invisible character. Python reads the files, and knows the categories of Unicode."""
import csv
import fractions
import io
import json
import sys
import unicodedata

import pytest

import jobs
from harness import Place, check, check_equal

NUMBERS = ["12.50", "-0.05", "0.0", "1250", "0.30000000000000004", "1.5e-7", "-2.25E+3"]
TEXTS = ["007", "1-2", "1,5", "MAR1", "1E5", "+45 1234", "4006381333931", "true", "Zoë 🌊 茶",
         'a\t"b"\n1', "42", "2024-05-13", ""]


def write(place: Place, rows: list[str], options: str) -> bytes:
    """Add the rows, which are lines of JSON, and run the job. @return the newest file"""
    place.write(f"in/{place.paths:04}.json", "".join(r + "\n" for r in rows))
    jobs.script(place, 'job:file_stream("in", { format = "json" })'
                f':to_files("out", {{ format = "csv", {options} }})')
    jobs.run_once(place).exits(0)
    return max((place / "out").glob("*.csv")).read_bytes()


def cells(data: bytes) -> list[list[str]]:
    check(data.startswith(b"\xff\xfe"), "no byte order mark")
    return list(csv.reader(io.StringIO(data.decode("utf-16"), newline=""), delimiter="\t"))


@pytest.mark.quick
def test_no_value_depends_on_the_locale(place: Place) -> None:
    found = cells(write(place, [f'{{"v":{n}}}' for n in NUMBERS], "excel = true"))
    check_equal([fractions.Fraction(v.lstrip("=")) for [v] in found[1:]],
                list(map(fractions.Fraction, NUMBERS)), "numbers")
    check(not any(set(v) & set(".,") for [v] in found), "a decimal mark: {}", found)
    found = cells(write(place, [json.dumps({"v": v}) for v in TEXTS + [2**60, "=A1"]], "excel = true"))
    check_equal([v for [v] in found[1:]], [f'="{v}"' for v in TEXTS[:8]] + TEXTS[8:]
                + [f'="{2**60}"', "'=A1"], "texts")


def test_a_file_for_excel_reads_back(place: Place) -> None:
    rows = [f'{{"at":1715594400250,"n":{n},"s":{json.dumps(s)}}}'
            for n, s in zip(NUMBERS * 2, TEXTS + TEXTS)]
    data = write(place, rows, 'excel = true, units = { at = "ms" }')
    check_equal(cells(data)[1][0], "2024-05-13 10:00:00.250", "the time")
    for body in ("", ":map(function(e) return { at = e.at, n = e.n, s = e.s } end)"):
        jobs.script(place, 'job:file_stream("out", { format = "csv", excel = true, multiline = true, '
                    f'types = {{ at = "time", n = "number" }} }}){body}:to_stdout()', name="back")
        out = jobs.run_once(place, "job.lua", "--fresh").exits(0).out
        check_equal(list(map(json.loads, out.splitlines())), list(map(json.loads, rows)), "rows")
    jobs.script(place, 'job:file_stream("out", { format = "csv", multiline = true }):to_stdout()',
                name="back")
    check("excel = true" in jobs.run_once(place, "job.lua", "--fresh").err, "no warning")


@pytest.mark.gate
def test_the_script_may_choose_the_decimal_mark(place: Place) -> None:
    row = ['{"n":-12.50,"s":"a.b"}']
    check_equal(write(place, row, 'decimal = ","'), b'n,s\n"-12,50",a.b\n', "with commas")
    check_equal(write(place, row, 'decimal = ",", separator = ";"'), b"n;s\n-12,50;a.b\n", "file")
    check_equal(cells(write(place, row, 'decimal = ",", excel = true'))[1], ["-12,50", "a.b"], "cells")
    check_equal(cells(write(place, row, 'decimal = ".", excel = true'))[1], ["-12.50", "a.b"], "cells")


def test_a_formula_after_anything_invisible_gets_its_apostrophe(place: Place) -> None:
    unseen = [chr(c) for c in range(sys.maxunicode + 1)
              if unicodedata.category(chr(c)) in ("Zs", "Zl", "Zp", "Cf", "Cc") and c > 0]
    texts = [c + " " + c + "=1+1" for c in unseen + ["\u3164", "\ufe0f"]]
    data = write(place, [json.dumps({"v": v}) for v in texts + ["é=1", "\u00a0a"]], "")
    check_equal([v for [v] in csv.reader(io.StringIO(data.decode(), newline=""))][1:],
                ["'" + v for v in texts] + ["é=1", "\u00a0a"], "fields")
