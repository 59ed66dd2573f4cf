"""Files as people save them: whatever the form of the bytes, the rows are those of a clean file;
what is not text is named, and the message says what to do."""
import bz2
import gzip
import io
import json
import lzma
import subprocess
import tarfile
import zipfile

import pytest

import jobs
import oracle
import stepping
from harness import check, check_equal

TEXT = "id,name,city\r\n1,Caf\u00e9,K\u00f8benhavn\r\n2,\"Fish, fresh\",\u00c5rhus\r\n"
ROWS = [[1, "Caf\u00e9", "K\u00f8benhavn"], [2, "Fish, fresh", "\u00c5rhus"]]


def zstd(data):
    return subprocess.run(["zstd", "-q", "-c"], input=data, capture_output=True, check=True).stdout


FORMS = {
    "UTF-8 with a mark": TEXT.encode("utf-8-sig"),
    "UTF-16": b"\xff\xfe" + TEXT.encode("utf-16-le"),
    "UTF-16 big endian": b"\xfe\xff" + TEXT.encode("utf-16-be"),
    "UTF-16 without a mark": TEXT.encode("utf-16-le"),
    "UTF-32": b"\xff\xfe\0\0" + TEXT.encode("utf-32-le"),
    "an old Mac": TEXT.replace("\r\n", "\r").encode(),
    "gzip": gzip.compress(TEXT.encode()),
    "xz": lzma.compress(TEXT.encode()),
    "bzip2 in two parts": bz2.compress(TEXT[:20].encode()) + bz2.compress(TEXT[20:].encode()),
    "zstd in two frames": zstd(TEXT[:20].encode()) + zstd(TEXT[20:].encode()),
    "gzip of UTF-16 of an old Mac": gzip.compress(TEXT.replace("\r\n", "\r").encode("utf-16")),
}


def make_job(place, options=""):
    place.write("job.lua", f"""
local mill = require "tidemill"
local job = mill.job("job")
job:file_stream("in", {{ format = "csv", types = {{ id = "number" }}, {options} }})
   :map(function(e) return {{ e.id, e.name, e.city }} end):to_files("out", {{ format = "json" }})
return job
""")


def rows_of(place):
    return [json.loads(line) for line in oracle.part_bytes(place / "out").splitlines()]


@pytest.mark.parametrize("form", FORMS)
def test_a_table_has_the_same_rows_in_each_form(place, form):
    place.write("in/table.csv", FORMS[form])
    make_job(place)
    jobs.run_once(place).exits(0).says_not("warning")
    check_equal(rows_of(place), ROWS, "rows")
    jobs.run_once(place).exits(0).says("nothing new")


@pytest.mark.parametrize("form", FORMS)
def test_a_side_table_has_the_same_rows_in_each_form(place, form):
    place.write("table.csv", FORMS[form])
    place.write("job.lua", """
local mill = require "tidemill"
local job = mill.job("job")
local shops = mill.table("table.csv", { key = "id" })
job:queue_stream { { "1", "2" } }
   :map(function(id) return { tonumber(id), shops[id].name, shops[id].city } end):to_stdout()
return job
""")
    out = jobs.run_once(place).exits(0).out
    check_equal([json.loads(line) for line in out.splitlines()], ROWS, "rows")


LINES = {"UTF-8 with a mark": "high tide\nlow tide\n".encode("utf-8-sig"),
         "UTF-16": "high tide\nlow tide\n".encode("utf-16"),
         "xz": lzma.compress(b"high tide\nlow tide\n")}


FORMATS = {
    "csv": "path\n/a\n",
    "json": '{"path":"/a"}\n',
    "access_log": '192.0.2.1 - ann [13/May/2024:10:00:00 +0000] "GET /a HTTP/1.1" 200 5\n',
}


@pytest.mark.parametrize("name", FORMATS)
def test_each_format_reads_utf16(place, name):
    place.write("in/a", FORMATS[name].encode("utf-16"))
    place.write("job.lua", f"""
local job = require("tidemill").job("job")
job:file_stream("in", {{ format = "{name}" }}):map(function(e) return e.path end):to_stdout()
return job
""")
    check_equal(jobs.run_once(place).exits(0).out, b'"/a"\n', "the path")


def test_another_encoding_needs_its_name(place):
    place.write("in/table.csv", TEXT.encode("windows-1252"))
    make_job(place, 'encoding = "windows-1252"')
    jobs.run_once(place).exits(0)
    check_equal(rows_of(place), ROWS, "rows")


WRONG = {"csv": "id,name\n1,Tea\n2,Caf\u00e9\n",
         "json": '{"id":"1","name":"Tea"}\n{"id":"2"}\n{"id":"3","name":"Caf\u00e9"}\n'}


@pytest.mark.parametrize("name", WRONG)
def test_text_in_another_encoding_is_named_with_the_option(place, name):
    place.write("in/a", WRONG[name].encode("latin-1"))
    place.write("job.lua", f"""
local job = require("tidemill").job("job", {{ max_error_ratio = 1 }})
job:file_stream("in", {{ format = "{name}" }}):map(function(e) return e.name or 0 end):to_stdout()
return job
""")
    jobs.run_once(place).exits(0).says(r'in/a:3\b.*encoding = "windows-1252"')


# --- files that are not text ----------------------------------------------------------------------

def zipped(*names):
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w") as archive:
        for name in names:
            archive.writestr(name, "x")
    return data.getvalue()


def tarred():
    data = io.BytesIO()
    with tarfile.open(fileobj=data, mode="w:gz") as archive:
        archive.addfile(tarfile.TarInfo("orders.csv"))
    return data.getvalue()


WORKBOOK = zipped("[Content_Types].xml", "xl/workbook.xml")
OTHERS = {
    "is an Excel workbook.*save its sheets as CSV": WORKBOOK,
    "is a zip archive.*unpack it": zipped("orders.csv"),
    "is compressed, and contains a tar archive": tarred(),
    "is a Parquet file.*convert it": b"PAR1\x15\x04\x15\x10" + bytes(50),
    "is a PDF document": b"%PDF-1.7\n%\xe2\xe3\n",
    "is compressed twice.*unpack it once": gzip.compress(gzip.compress(b"a\n")),
    "is not a valid .xz file": lzma.compress(TEXT.encode())[:-9],
}


@pytest.mark.gate("is_compressed_twice._unpack_it_once")
@pytest.mark.parametrize("message", OTHERS)
def test_what_is_not_text_is_named_and_the_others_are_read(place, message):
    place.write("in/a.bin", OTHERS[message])
    place.write("in/table.csv", TEXT)
    make_job(place)
    jobs.run_once(place).exits(0).says(f"in/a.bin {message}")
    check_equal(rows_of(place), ROWS, "rows")


def test_a_side_table_that_is_not_text_stops_the_job(place):
    place.write("table.csv", WORKBOOK)
    place.write("job.lua", 'local mill = require "tidemill"\nlocal job = mill.job("job")\n'
                'mill.table("table.csv", { key = "id" })\n'
                'job:queue_stream({}):to_stdout()\nreturn job\n')
    jobs.run_once(place).exits(3).says("table.csv is an Excel workbook: save its sheets as CSV")


# --- files that change ----------------------------------------------------------------------------

def test_a_log_in_utf16_is_read_while_it_grows_and_after_a_restart(place):
    lines = [f"tide {n} \u00e9\u20ac" for n in range(300)]
    data = ("\ufeff" + "".join(line + "\r\n" for line in lines)).encode("utf-16-le")
    jobs.copy_lines(place)
    end = data.index("100 ".encode("utf-16-le"))
    half = data.index("\n".encode("utf-16-le"), end) + 2
    with open(place.write("in/app.log", b""), "ab", buffering=0) as log:
        for piece, count in (data[:half], 101), (data[half:], 300):
            job = stepping.start(place, "job.lua")
            for at in range(0, len(piece), 397):  # odd, so that batches see half a character
                log.write(piece[at:at + 397])
                job.advance()
            job.stop()
            check_equal(len(jobs.lines_out(place)), count, "lines at the stop")
    check_equal(jobs.lines_out(place), [line.encode() for line in lines], "lines")


PACKERS = {"gz": gzip.compress, "xz": lzma.compress, "bz2": bz2.compress, "zst": zstd}


@pytest.mark.parametrize("ending", PACKERS)
def test_a_log_that_is_packed_is_read_on(place, ending):
    place.write("in/app.log", b"1\n2\n")
    jobs.copy_lines(place)
    jobs.run_once(place).exits(0)
    (place / "in/app.log").unlink()
    place.write(f"in/app.log.1.{ending}", PACKERS[ending](b"1\n2\n3\n"))
    jobs.run_once(place).exits(0)
    check_equal(jobs.lines_out(place), [b"1", b"2", b"3"], "lines")


# --- scripts --------------------------------------------------------------------------------------

SCRIPT = """local job = require("tidemill").job("job")
job:queue_stream{{1}}:to_stdout()
return job
"""


SCRIPTS = {"UTF-16": SCRIPT.encode("utf-16"), "without a mark": SCRIPT.encode("utf-16-be"),
           "UTF-8 with a mark": SCRIPT.encode("utf-8-sig"),
           "an old Mac": SCRIPT.replace("\n", "\r").encode()}


@pytest.mark.gate("UTF-8_with_a_mark", "without_a_mark")
@pytest.mark.parametrize("form", SCRIPTS)
def test_a_script_is_read_in_each_form(place, form):
    place.write("job.lua", SCRIPTS[form])
    check_equal(jobs.run_once(place).exits(0).out, b"1\n", "the row")


@pytest.mark.gate("lint", "test")
@pytest.mark.parametrize("command", ["run", "explain", "test", "lint"])
def test_typographic_quotes_in_a_script_are_named(place, command):
    place.write("job.lua", SCRIPT.replace('"job"', "\u201cjob\u201d"))
    end = place.run(command, "job.lua")
    said = end.err + end.out.decode()
    check('job.lua:1: "\u201c" in column 37 is not a Lua quote' in said, "{}", said)
