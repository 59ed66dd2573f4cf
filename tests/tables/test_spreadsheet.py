"""Goal: a spreadsheet runs no text of a CSV file, and negative numbers stay numbers.
Method: LibreOffice opens the file and saves it as XML. With `formulas = true` it must run some."""
import json
import pathlib
import shutil
from xml.etree import ElementTree

import pytest

from harness import Place, Skip, check, check_equal
from writing import convert, files

TABLE = "{urn:oasis:names:tc:opendocument:xmlns:table:1.0}"
OFFICE = "{urn:oasis:names:tc:opendocument:xmlns:office:1.0}"
TEXTS = ["=1+1", "+1+1", "-1+1", "@SUM(1;1)", " =1+1", "\t=1+1", "\r=1+1", "\n=1+1", "\0=1+1",
         "\ufeff=1+1", "\u00a0=1+1",
         "＝1+1", "a,=1+1", "a;=1+1", "a\t=1+1", "a\n=1+1", '",=1+1', '"=1+1"', "{=1+1}"]
# It splits at commas, semicolons and tabs, reads UTF-8, trims blanks, and runs formulas.
FILTER = "CSV:44/59/9,34,76,1,,1033,false,true,false,false,true,0,true"


def open_in_libreoffice(place, options, lines=None, form=FILTER):
    """@return the cells of each row"""
    if not shutil.which("soffice"):
        raise Skip("LibreOffice is not installed: tools/setup --for-spreadsheet")
    lines = lines or [json.dumps({"=2+2": text, "n": -1.5, "s": "-7", "last": text}) for text in TEXTS]
    convert(place, lines, csv=options)
    [path] = files(place, "csv")
    place.run(f"-env:UserInstallation={(place / 'profile').as_uri()}", "--headless",
              f"--infilter={form}", "--convert-to", "fods", path, program="soffice").exits(0)
    sheet = ElementTree.parse(place / pathlib.Path(path).with_suffix(".fods").name)
    return [list(row) for row in sheet.iter(TABLE + "table-row")]


def formulas_in(rows):
    return [(cell.get(TABLE + "formula"), cell.get(OFFICE + "value"))
            for row in rows for cell in row if cell.get(TABLE + "formula")]


@pytest.mark.slow
def test_libreoffice_runs_no_formula(place):
    rows = open_in_libreoffice(place, {})
    check_equal(formulas_in(rows), [], "formulas")
    check_equal([[cell.get(OFFICE + "value") for cell in row] for row in rows[1:]],
                [[None, "-1.5", "-7", None]] * len(TEXTS), "numbers")


@pytest.mark.slow
def test_libreoffice_runs_formulas_that_are_written_unchanged(place):
    found = formulas_in(open_in_libreoffice(place, {"formulas": True}))
    check({("of:=2+2", "4"), ("of:=1+1", "2")} <= set(found), "it ran {}", found)


@pytest.mark.slow
@pytest.mark.parametrize("locale", ("1033", "1031", "1036"))  # the USA, Germany, France
def test_a_file_for_excel_is_read_alike_in_each_locale(place: Place, locale: str) -> None:
    numbers = [12.5, -0.05, 1.234, 1.5e-7, 3]
    texts = ["007", "1-2", "1,5", "+45 1234", "Zoë 茶 a;b"]
    lines = [json.dumps({"n": n, "s": s}) for n, s in zip(numbers, texts)]
    rows = open_in_libreoffice(place, {"excel": True}, lines,
                               f"CSV:9,34,65535,1,,{locale},false,true,false,false,false,0,true")[1:]
    check_equal([float(n.get(OFFICE + "value")) for n, _ in rows], numbers, "numbers")
    check_equal([(s.get(OFFICE + "value-type"), "".join(s.itertext()).strip()) for _, s in rows],
                [("string", s) for s in texts], "texts")
