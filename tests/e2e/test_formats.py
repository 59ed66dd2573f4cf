"""Formats of files: records are those that Python's own readers find, whatever the cut into blocks
and batches, packed or not, in files that grow; what cannot be read costs itself."""
import csv
import gzip
import io
import json
import random
import struct

import pytest

import jobs
import oracle
import stepping
from harness import check, check_equal

MIB = 2**20


def source(place, format_options, body=":map(function(e) return { e.a, e.b, e.c } end)", options=""):
    return place.write("job.lua", 'local mill = require "tidemill"\n'
                       f'local job = mill.job("job", {{{options}}})\n'
                       f'job:file_stream("in", {{{format_options}}})\n'
                       f'   {body}:to_files("out", {{format = "json"}})\nreturn job\n')


def rows_of(place):
    return oracle.json_lines(oracle.part_bytes(place / "out"))


# --- bytes that are not UTF-8 ---------------------------------------------------------------------

def shown(data):
    """As rows show a text: Python has a name for it."""
    return data.decode("utf-8", "backslashreplace")


def make_lines(seed, count):
    """Random bytes, and pieces of UTF-8 that are cut off."""
    chance = random.Random(seed)
    whole = "caf\u00e9 \u6771\u4eac \U0001f30a abc".encode()
    lines = []
    for _ in range(count):
        line = b"".join(chance.choice([chance.randbytes(3), whole[chance.randrange(20):]])
                        for _ in range(chance.randrange(1, 6)))
        lines.append(line.translate(None, b"\r\n,\"\\") or b"-")
    return lines


def test_rows_of_any_bytes_are_json_in_utf8(place):
    lines = make_lines(3, 3000)
    place.write("in/a.csv", b"".join(b"%s,%d\n" % (line, n) for n, line in enumerate(lines)))
    place.write("job.lua", """
local mill = require "tidemill"
local job = mill.job("job", { max_error_ratio = 1 })
local s = job:file_stream("in", { format = "csv", columns = { "a", "n" } })
s:to_files("out/records")
s:map_to_pair(function(e) return e.a, { [e.a] = e } end):to_files("out/pairs")
s:map(function(e) return mill.json.encode { e.a, e } end):to_files("out/texts")
s:map(function(e) error(e.a, 0) end):to_files("out/none")
s:map(function(e) return e.a end):to_files("out/as_they_came", { format = "text" })
return job
""")
    jobs.run_once(place, "job.lua").exits(0)
    records = [{"a": shown(line), "n": str(n)} for n, line in enumerate(lines)]

    def rows(folder):
        return [json.loads(row) for row in oracle.part_bytes(place / folder).split(b"\n")[:-1]]
    check_equal(rows("out/records"), records, "records")
    check_equal(rows("out/pairs"), [[r["a"], {r["a"]: r}] for r in records], "pairs")
    check_equal([json.loads(row) for row in rows("out/texts")], [[r["a"], r] for r in records],
                "JSON in a script")
    check_equal([row["reason"] for row in rows(".tidemill/job/dead_letters")],
                [shown(line.split(b"\0")[0]) for line in lines], "reasons of dead letters")
    check_equal(oracle.part_bytes(place / "out/as_they_came").split(b"\n")[:-1], lines, "texts")


# --- CSV ------------------------------------------------------------------------------------------

def make_rows(chance, holds_line_ends, count):
    """Three fields of up to 39 characters in each."""
    alphabet = b'ab ,"\n' if holds_line_ends else b'ab ,"'
    text = chance.randbytes(count * 120).translate((alphabet * 256)[:256]).decode()
    fields = [text[n * 40:n * 40 + size % 40] for n, size in enumerate(chance.randbytes(count * 3))]
    return zip(fields[::3], fields[1::3], fields[2::3])


def make_csv(seed, size, holds_line_ends, names=("a", "b", "c")):
    chance = random.Random(seed)
    text = io.StringIO()
    writer = csv.writer(text, lineterminator=chance.choice(["\n", "\r\n"]))
    writer.writerow(names)
    while text.tell() < size:
        writer.writerows(make_rows(chance, holds_line_ends, 100))
    return text.getvalue()


def csv_rows(text):
    """Rows of blanks and separators alone are no records."""
    reader = csv.reader(io.StringIO(text, newline=""))
    a, b, c = map(next(reader).index, "abc")
    return [[row[a], row[b], row[c]] for row in reader if "".join(row).strip(" ")]


def copy_csv(place, texts, format_options, options=""):
    for n, text in enumerate(texts):
        place.write(f"in/{n}.csv", text)
    source(place, f'format = "csv", {format_options}', options=options)
    jobs.run_once(place, "job.lua", *OPTIONS).exits(0)
    order = [file.name for file in oracle.seen_files(place / "in")]
    wanted = [row for name in order for row in csv_rows(texts[int(name[0])])]
    check_equal(rows_of(place), wanted, "records")
    check_equal(jobs.letters_of(place), [], "dead letters")


OPTIONS = ["--option", "workers=4"]


def test_csv_files_of_many_blocks_have_the_columns_of_their_first_lines(place):
    copy_csv(place, [make_csv(1, 9 * MIB, False), make_csv(2, 5 * MIB, False, ("c", "a", "b")),
                     make_csv(3, 1000, False, ("b", "c", "a"))], "")


def test_csv_in_batches_gives_the_same(place):
    copy_csv(place, [make_csv(4, 5 * MIB, False), make_csv(5, 100000, False, ("c", "b", "a"))], "",
             'batch_bytes = "1MiB"')


def test_csv_with_line_ends_in_fields_is_cut_where_records_end(place):
    copy_csv(place, [make_csv(6, 3 * MIB, True), make_csv(7, 100000, True, ("c", "b", "a"))],
             "multiline = true", 'batch_bytes = "300KiB"')


@pytest.mark.parametrize("multiline", ("false", "true"))
def test_packed_csv_is_read_with_line_ends_in_fields(place, multiline):
    text = make_csv(8, MIB, multiline == "true")
    place.write("in/a.csv.gz", gzip.compress(text.encode()))
    source(place, f'format = "csv", multiline = {multiline}')
    jobs.run_once(place).exits(0)
    check_equal(rows_of(place), csv_rows(text), "records")


@pytest.mark.parametrize("multiline", ("false", "true"))
def test_a_csv_file_that_grows_keeps_its_columns_with_line_ends_in_fields(place, multiline):
    place.write("in/a.csv", 'b,a,c\n1,"2",3\n')
    source(place, f'format = "csv", multiline = {multiline}')
    jobs.run_once(place).exits(0)
    place.append("in/a.csv", "4,5,6\n7,8,9")
    jobs.run_once(place).exits(0)
    check_equal(rows_of(place), [["2", "1", "3"], ["5", "4", "6"], ["8", "7", "9"]], "records")


def test_a_first_line_longer_than_it_may_be_makes_no_columns(place):
    place.write("in/a.csv", "a," + "b" * MIB + "\n1,2\n")
    source(place, 'format = "csv"', options="max_error_ratio = 1")
    jobs.run_once(place).exits(0)
    check_equal([letter["reason"] for letter in jobs.letters_of(place)],
                [b"a first line of more than 1 MiB",
                 b"the file's first line has no column names: a first line of more than 1 MiB"],
                "reasons")


def test_a_first_line_longer_than_a_record_leaves_no_columns_of_another_file(place):
    place.write("in/a.csv", "a,b,c\n1,2,3\n")
    place.write("in/b.csv", "a,b," + "c" * (16 * MIB) + "\n4,5,6\n")
    source(place, 'format = "csv"', options="max_error_ratio = 1, workers = 1")
    jobs.run_once(place).exits(0)
    check_equal(rows_of(place), [["1", "2", "3"]], "records")
    check_equal(len(jobs.letters_of(place)), 2, "dead letters")


def test_one_bad_line_in_a_hundred_costs_itself(place):
    lines = ["a,b,c"] + ["x" if i % 100 == 0 else f"{i},x,y" for i in range(1, 100001)]
    place.write("in/a.csv", "\n".join(lines) + "\n")
    source(place, 'format = "csv"')
    jobs.run_once(place, "job.lua", *OPTIONS).exits(0)
    check_equal(rows_of(place), [[str(i), "x", "y"] for i in range(1, 100001) if i % 100], "records")
    check_equal(len(jobs.letters_of(place)), 1000, "dead letters")


def test_w3c_logs_are_read_as_cloudfront_and_iis_write_them(place):
    for n in range(60):
        blank = "\t" if n % 2 else " "
        place.write(f"in/{n:02}.log", "#Version: 1.0\n#Fields: date sc-bytes\n"
                    f"2024-05-01{blank}{n}\n")
    rows = [[f"day{n % 28:060}", str(n), "-" if n % 3 else "x"] for n in range(40_000)]
    head = "#Software: IIS\n#Fields: date sc-bytes cs(Referer)\n"
    lines = ["\t".join(row) + "\n" + (head if n % 10_000 == 0 else "")
             for n, row in enumerate(rows)]
    place.write("in/zz.log.gz", gzip.compress((head + "".join(lines)).encode(), 1))
    place.write("in/zzz.log", head + "".join(lines))
    source(place, 'format = "csv"',
           ':map(function(e) return { e.date, e["sc-bytes"], e["cs(Referer)"] or "none" } end)')
    jobs.run_once(place, "job.lua", "--option", "batch_bytes=256KiB").exits(0)
    shown = [[date, size, "none" if referer == "-" else referer] for date, size, referer in rows]
    small = [["2024-05-01", str(n), "none"] for n in range(60)]
    check_equal(sorted(rows_of(place)), sorted(small + shown + shown), "rows")


def test_a_w3c_log_that_names_other_columns_further_on_goes_on_with_these(place):
    heads = ["date sc-bytes cs(Referer)", "sc-bytes date", "cs(Referer) date x sc-bytes"]
    lines, wanted = ["#Version: 1.0", f"#Fields: {heads[0]}"], []
    for n in range(60_000):
        names = heads[n // 9001 % 3].split()
        if n % 9001 == 0 and n > 0:
            lines += ["#Software: IIS", "#Fields: " + " ".join(names)]
        row = {"date": f"day{n:0115}", "sc-bytes": str(n)}
        lines.append(" ".join(row.get(name, "some-words") for name in names))
        wanted.append(list(row.values()))
    text = "\n".join(lines) + "\n"
    half = text.index("\n", len(text) // 2) + 1
    more = text.index("\n", half + 500_000) + 1
    place.write("in/a.log", text[:half])
    source(place, 'format = "csv"', ':map(function(e) return { e.date, e["sc-bytes"] } end)')
    jobs.run_once(place, "job.lua", "--option", "workers=3").exits(0)
    place.append("in/a.log", text[half:more])
    jobs.run_once(place, "job.lua", "--option", "workers=3").exits(0)
    (place / "in/a.log").unlink()
    place.write("in/a.log.gz", gzip.compress(text.encode(), 1))
    jobs.run_once(place, "job.lua", "--option", "workers=3").exits(0)
    check_equal(sorted(rows_of(place)), sorted(wanted), "rows")


def test_a_log_in_another_format_is_named_before_any_line_counts(place):
    source(place, 'format = "access_log"')
    good = '::1 - - [10/Oct/2026:13:55:36 +0000] "GET / HTTP/1.1" 200 1\n'
    others = {
        "#Software: Microsoft Internet Information Services 10.0\n#Fields: date c-ip\n2026-10-10 ::1\n":
            'this looks like IIS or another W3C log; format = "csv" reads it',
        '{"ip":"::1"}\n': 'this is JSON; format = "json" reads it'}
    for text, reason in others.items():
        place.write("in/1.log", good)
        place.write("in/2.log", text)
        end = jobs.run_once(place, "job.lua", "--fresh").exits(3)
        check(f"in/2.log: {reason}; --skip-file in/2.log leaves it out" in end.err, end.err)
        check_equal(oracle.part_bytes(place / "out"), b"", "rows")
    jobs.run_once(place, "job.lua", "--skip-file", "in/2.log").exits(0)
    check_equal(len(rows_of(place)), 1, "rows")


@pytest.mark.parametrize("kind", ["lines", "records over several lines"])
def test_csv_with_escapes_is_read_as_pythons_writer_means_it(place, kind):
    is_multiline = kind != "lines"
    chance = random.Random(7)
    text, rows = io.StringIO(), []
    writer = csv.writer(text, escapechar="\\", doublequote=False, lineterminator="\n",
                        quoting=csv.QUOTE_ALL)
    for _ in range(30_000):
        rows.append(["".join(chance.choices('ab ,"\\N' + "\n" * is_multiline,
                                            k=chance.randrange(9))) for _ in range(3)])
        writer.writerow(rows[-1])
    place.write("in/a.csv", text.getvalue())
    source(place, 'format = "csv", columns = { "a", "b", "c" }, escape = "\\\\", null = "\\\\N"'
           + (", multiline = true" if is_multiline else ""))
    jobs.run_once(place, "job.lua", "--option", "batch_bytes=64KiB").exits(0)
    check_equal(rows_of(place), rows, "rows")


# --- msgpack --------------------------------------------------------------------------------------

def pack(value):
    """msgpack, from its specification."""
    if value is None:
        return b"\xc0"
    if isinstance(value, bool):
        return b"\xc3" if value else b"\xc2"
    if isinstance(value, int):
        return struct.pack(">bq", -45, value)  # d3
    if isinstance(value, str):
        data = value.encode()
        return b"\xdb" + struct.pack(">I", len(data)) + data
    if isinstance(value, list):
        return b"\xdc" + struct.pack(">H", len(value)) + b"".join(map(pack, value))
    return b"\xde" + struct.pack(">H", len(value)) + b"".join(
        pack(k) + pack(v) for k, v in value.items())


def make_records(seed, count):
    chance = random.Random(seed)
    return [{"a": i, "b": "x" * chance.randrange(300), "c": [i, None, {"d": True}]}
            for i in range(count)]


def check_records(place, records):
    check_equal(rows_of(place), [[r["a"], r["b"], r["c"]] for r in records], "records")


def test_msgpack_files_are_cut_where_records_end(place):
    first, second = make_records(1, 12000), make_records(2, 10)
    place.write("in/a.mp", b"".join(map(pack, first)))
    place.write("in/b.mp.gz", gzip.compress(b"".join(map(pack, second))))
    source(place, 'format = "msgpack"', options='batch_bytes = "100KiB"')
    jobs.run_once(place, "job.lua", *OPTIONS).exits(0)
    order = [file.name for file in oracle.seen_files(place / "in")]
    check_records(place, first + second if order[0] == "a.mp" else second + first)
    check_equal(jobs.letters_of(place), [], "dead letters")


def test_a_large_msgpack_record_is_read_and_a_larger_one_is_not(place):
    large = {"a": 1, "b": "x" * (15 * MIB), "c": []}
    place.write("in/a.mp", pack(large) + pack({"a": 2, "b": "", "c": []}))
    source(place, 'format = "msgpack"', ":map(function(e) return { e.a, #e.b } end)",
           'max_error_ratio = 1')
    jobs.run_once(place).exits(0)
    check_equal(rows_of(place), [[1, 15 * MIB], [2, 0]], "records")
    place.write("in/b.mp", pack({"a": 3, "b": "x" * (9 * MIB), "c": "y" * (9 * MIB)}) + pack({}))
    jobs.run_once(place).exits(0)
    letters = jobs.letters_of(place)
    check_equal([letter["reason"] for letter in letters],
                [b"not msgpack, or larger than 16 MiB; the rest is not read"], "reasons")
    check(len(letters[0]["record"]) <= 16384, "the dead letter is large")
    check(b"nothing new" in jobs.run_once(place).exits(0).err.encode(), "it is read again")


def test_msgpack_that_grows_is_read_on(place):
    records = make_records(3, 100)
    data = b"".join(map(pack, records))
    place.write("in/a.mp", data[:5000])
    source(place, 'format = "msgpack"', options='batch = "1s"')
    job = stepping.start(place, "job.lua")
    job.advance()
    for at in range(5000, len(data), 1999):
        job.feed("in/a.mp", data[at:at + 1999])
    job.stop()
    check_records(place, records)


@pytest.mark.gate
def test_msgpack_is_read_on_after_a_long_pause_within_a_record(place):
    records = make_records(3, 100)
    data = b"".join(map(pack, records))
    place.write("in/a.mp", data[:5000])
    source(place, 'format = "msgpack"', options='batch = "50ms"')
    job = stepping.start(place, "job.lua")
    job.advance(3)
    job.wait_for_text("in/a.mp ends within a record")
    job.feed("in/b.mp", pack(records[0]))
    check_equal(sum(row[0] == 0 for row in rows_of(place)), 2, "first records, with the other file's")
    job.feed("in/a.mp", data[5000:])
    job.stop()
    check_equal(sorted(row[0] for row in rows_of(place)), [0, *range(100)], "records")
    check_equal(jobs.letters_of(place), [], "dead letters")


# --- what is received -----------------------------------------------------------------------------

def copy_received(place, options, text):
    place.write("job.lua", 'local mill = require "tidemill"\nlocal job = mill.job("job")\n'
                f'job:stdin{{{options}}}\n   :map(function(e) return {{ e.a, e.b }} end)\n'
                '   :to_stdout()\nreturn job\n')
    path = place.write("input", text)
    with open(path, "rb") as stdin:
        end = place.run("run", "--once", "job.lua", stdin=stdin).exits(0)
    return [json.loads(line) for line in end.out.splitlines()]


def test_csv_is_received(place):
    text = make_csv(9, 300000, False)
    lines = text.splitlines(keepends=True)
    rows = copy_received(place, 'format = "csv", columns = {"a", "b", "c"}', "".join(lines[1:]))
    check_equal(rows, [row[:2] for row in csv_rows(text)], "records")


def test_a_pattern_is_received(place):
    rows = copy_received(place, 'format = "pattern", pattern = "<a> = <b:number>"',
                         "x = 1\r\nno\ny = 2")
    check_equal(rows, [["x", 1], ["y", 2]], "records")
    check_equal([letter["record"] for letter in jobs.letters_of(place)], [b"no"], "dead letters")
