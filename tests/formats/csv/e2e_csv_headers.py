"""Comments above a header, headers that repeat, columns of one name, and blanks as separators.
Python's csv module writes the tables, and its rows are what must be read."""
import csv
import io
import json
from typing import Any

import pytest

import jobs
from harness import Place, check, check_equal

MARK = "\ufeff"
ROWS = [{"shop": "north", "qty": "3"}, {"shop": "south", "qty": "4"}]
PICK = ":map(function(e) return { shop = e.shop, qty = e.qty } end)"


def table(rows: list[dict[str, str]], **dialect: Any) -> str:
    text = io.StringIO()
    writer = csv.DictWriter(text, list(rows[0]), **{"lineterminator": "\n", **dialect})
    writer.writeheader()
    writer.writerows(rows)
    return text.getvalue()


def read(place: Place, text: str | None, options: str = "", body: str = "",
         fresh: tuple[str, ...] = ("--fresh",)) -> tuple[list[Any], str]:
    """@return the rows and the warnings"""
    if text is not None:
        place.write("in/a.csv", text)
    jobs.script(place, f'job:file_stream("in", {{ format = "csv", {options} }}){body}:to_stdout()')
    end = jobs.run_once(place, "job.lua", *fresh).exits(0)
    return [json.loads(line) for line in end.out.splitlines()], end.err


def gives(place: Place, text: str, rows: list[Any], options: str = "", body: str = "",
          says: str = "") -> None:
    found, err = read(place, text, options, body)
    check_equal(found, rows, f"rows of {text[:200]!r}")
    check(says in err if says else "warning: file_stream" not in err,
          "the warnings for {!r}: {}", text[:200], err)


def test_comments_are_above_the_header(place: Place) -> None:
    for above in ("#exported,2024-05-13\n", "#from,till\n#may,june\n",
                  "".join(f"#note {n}, more\n" for n in range(30))):
        gives(place, above + table(ROWS), ROWS, says="skipped as a comment")
    gives(place, "#made by a, b, and c\n" + table(ROWS), ROWS)
    gives(place, "#from,till\n#may,june\n" + table(ROWS), ROWS, 'comment = "#"')
    gives(place, "#from,till\n" + table(ROWS), ROWS, body=PICK)
    gives(place, "#from,till\n" + table(ROWS), [{"shop": "north"}, {"shop": "south"}],
          body=":map(function(e) return { shop = e.shop } end)")
    check('comment = "#"' in read(place, "#from,till\n" + table(ROWS))[1], "no warning")
    gives(place, "//from,till\n" + table(ROWS) + "//the,end\n", ROWS, 'comment = "//"')


@pytest.mark.gate
def test_files_may_be_joined(place: Place) -> None:
    plain = table(ROWS)
    joined = "as a repeated header"
    for later in (plain, table(ROWS, quoting=csv.QUOTE_ALL, lineterminator="\r\n"),
                  plain.replace("shop,qty", "SHOP,Qty"), MARK + "# note\n" + plain):
        gives(place, MARK + plain + later, ROWS * 2, says=joined)
    gives(place, (MARK + plain) * 2, ROWS * 2)
    gives(place, ("sep=,\nOrders,\n" + plain) * 2, ROWS * 2, says=joined)
    gives(place, f"#exported,2024-05-13\n{plain}#exported,2024-05-14\n{plain}", ROWS * 2,
          says="is skipped")
    gives(place, 'x,y\n1,2\n"x","y"\nx,y\n', [{"x": "1", "y": "2"}], says=joined)
    gives(place, plain * 2, ROWS * 2, 'columns = { "shop", "qty" }', says=joined)
    gives(place, plain * 2, [{"a": "north", "b": "3"}, {"a": "south", "b": "4"}] * 2,
          'columns = { "a", "b" }, header = true', says=joined)
    place.append("in/a.csv", plain)
    check_equal(len(read(place, None, 'columns = { "a", "b" }, header = true', fresh=())[0]), 2,
                "rows after a restart")
    gives(place, f"1,2\n{MARK}3,4\n", [{"a": "1", "b": "2"}, {"a": "3", "b": "4"}],
          'columns = { "a", "b" }')


@pytest.mark.quick
def test_standard_input_and_side_tables_have_the_same_forms(place: Place) -> None:
    place.write("shops.csv", "#exported,2024\n" + "shop,city,city\nnorth,Oslo,NO\n"
                + MARK + "shop,city,city\nsouth,Rome,IT\n")
    jobs.script(place, 'local shops = mill.table("shops.csv", { key = "shop" })\n'
                'job:stdin { format = "csv", columns = { "shop", "qty" }, separator = " ", '
                'comment = "%" }:map(function(e) return shops[e.shop].city_2 end):to_stdout()')
    place.write("sent", "% a\nshop   qty\nnorth    3\nshop qty\nsouth 4\n")
    with open(place / "sent", "rb") as sent:
        end = jobs.run_once(place, stdin=sent).exits(0)
    check_equal(end.out.split(), [b'"NO"', b'"IT"'], "rows")
