"""Comments above a header, headers that repeat, columns of one name, and blanks as separators.
Python's csv module writes the tables, and its rows are what must be read."""
import csv
import io
import json
from typing import Any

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


def test_a_header_and_rows_may_begin_with_the_sign_of_a_comment(place: Place) -> None:
    for rows in ([{"#": "1", "a": "x"}, {"#": "2", "a": "y"}], [{"#group": "a", "n": "1"}] * 2,
                 [{"#colour": "#fff", "a": "white"}, {"#colour": "red", "a": "red"}],
                 [{"tag": "#timezone x", "n": "1"}, {"tag": "#constant y", "n": "2"}]):
        gives(place, table(rows), rows)
    gives(place, "#\nid,name\n#,a\n2,b\n", [{"id": "#", "name": "a"}, {"id": "2", "name": "b"}])
    gives(place, "#rank,2023\nnorth,NA\nsouth,1\n", [{"a": "north", "b": "NA"}, {"a": "south", "b": "1"}],
          'columns = { "a", "b" }, header = true')
    gives(place, "#made by hand\n#" + table(ROWS), ROWS, body=PICK)


def influx(name: str, count: int) -> str:
    return ("#group,false,false,false,true\r\n#datatype,string,long,double,string\r\n"
            f"#default,_result,,,\r\n,result,table,_value,{name}\r\n"
            + "".join(f",,0,{n},x\r\n" for n in range(count)) + "\r\n")


def test_each_table_of_influxdb_has_its_own_names(place: Place) -> None:
    def rows(name: str, count: int) -> list[Any]:
        return [{"result": "", "table": "0", "_value": n, name: "x"} for n in range(count)]
    options = 'types = { _value = "number" }'
    gives(place, influx("room", 2) * 2 + influx("host", 3), rows("room", 2) * 2 + rows("host", 3),
          options)
    place.append("in/a.csv", ",,0,0,x\r\n" + influx("rack", 1))
    check_equal(read(place, None, options, fresh=())[0], rows("host", 1) + rows("rack", 1), "later")


def test_zeek_names_its_fields_in_a_comment(place: Place) -> None:
    def log(names: str) -> str:
        return ("#separator \\x09\n#set_separator\t,\n#unset_field\t-\n#path\tconn\n"
                f"#fields\t{names}\n#types\tstring\tcount\na b\t-\n#close\t2024-05-13-10-00-00\n")
    gives(place, log("uid\tbytes") + log("id\tn"), [{"uid": "a b"}, {"id": "a b"}])
    place.append("in/a.csv", "c\t1\n")
    check_equal(read(place, None, fresh=())[0], [{"id": "c", "n": "1"}], "rows after a restart")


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


def test_what_only_resembles_the_header_is_said_or_stays(place: Place) -> None:
    rows = [{"shop": "shop", "qty": "shop"}, {"shop": "qty", "qty": "1"}]
    gives(place, table(rows), rows)
    gives(place, "word\na\nword\n", [{"word": "a"}, {"word": "word"}], says="looks like the header")
    gives(place, f"word\na\n{MARK}word\nb\n", [{"word": "a"}, {"word": "b"}])
    gives(place, table(ROWS) + "qty,shop\n", ROWS, says="a.csv:4: a header with the names in another")
    gives(place, "a,b\nA,B\n", [{"x": "a", "y": "b"}, {"x": "A", "y": "B"}], 'columns = { "x", "y" }')


def test_columns_of_one_name_get_numbers(place: Place) -> None:
    gives(place, "a,a,a_2,a,,,\n1,2,3,4,5,6,\n",
          [{"a": "1", "a_3": 2, "a_2": "3", "a_4": "4", "": "5", "_2": "6"}],
          'types = { a_3 = "number" }', says='the second is read as "a_3"')


def test_blanks_separate(place: Place) -> None:
    flows = [{"version": "2", "srcaddr": f"192.0.2.{n}", "port": "22", "bytes": "-", "action": "OK"}
             for n in range(3)]
    gives(place, table(flows, delimiter=" "), flows, says="blanks are read as separators")
    for text in ("shop qty\nnorth 3\nsouth 4\n", '  shop   qty \n north\t3\n"south"    4\n',
                 "# made by hand\n# shop qty\nnorth 3\n# a note\nsouth  4\n"):
        gives(place, text, ROWS, body=PICK)
        gives(place, text, ROWS, 'separator = " "', PICK)
    gives(place, "shop    qty\nnorth     3\nsouth     4\n", ROWS, 'separator = " "')
    gives(place, "north     3\nsouth 4\n", ROWS, 'columns = { "shop", "qty" }')
    rows = [{"a": "1", "b": "", "c": "x y"}, {"a": "", "b": "2", "c": ""}]
    gives(place, table(rows, delimiter=" "), rows, 'separator = " "')
    gives(place, table(rows[::-1], delimiter=" "), rows[::-1], 'separator = " "')


def test_single_blanks_keep_their_meaning(place: Place) -> None:
    rows = [{"a": "1", "b": "2", "c": "3"}, {"a": "#", "b": "5", "c": "6"},
            {"a": "1\t2", "b": "", "c": "3"}]
    text = table(rows, delimiter=" ")
    gives(place, text, rows, 'separator = " "')
    gives(place, text.split("\n", 1)[1], rows, 'separator = " ", columns = { "a", "b", "c" }')


def test_a_title_does_not_choose_the_separator(place: Place) -> None:
    gives(place, "Daily report\nMay\nnorth,3\nsouth,4\n", ROWS, 'columns = { "shop", "qty" }',
          says="a.csv:1: 1 fields")


def test_a_column_of_texts_stays_one(place: Place) -> None:
    gives(place, "Full name\nAnn Lee\n", [{"Full name": "Ann Lee"}])
    gives(place, "Date of birth\n13 May 2024\n", [{"Date of birth": "13 May 2024"}],
          says='separator = " "')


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
