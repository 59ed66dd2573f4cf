"""Control characters of records and names never reach a terminal, nor any message. Rows and what
scripts print reach files and pipes unchanged."""
import json
import re
import unicodedata

import pytest

import jobs
from harness import check, check_equal, wait_until
from terminal import Terminal

TITLE = "\x1b]0;owned\x07\x9b7m\x08四月"
SHOWN = r"\x1B]0;owned\x07\xC2\x9B7m\x08四月"
RAW = re.compile(rb"\x1b\]|[\x07\x08]|\xc2\x9b")

WRITERS = {
    "print": "lines:print()",
    "to_stdout": 'lines:to_stdout{format = "text"}',
    "Lua's print": "lines:filter(function(s) print(s) end):to_stdout()",
    "io.write": 'lines:filter(function(s) io.write(s, "\\n") end):to_stdout()',
    "io.stderr": 'lines:filter(function(s) io.stderr:write(s, "\\n") end):to_stdout()',
}


def is_clean(came, what):
    check(not RAW.search(came), "{} has a control character: {!r}", what, came[-300:])


def shown_by(place, *arguments, until="owned"):
    t = Terminal(place, *arguments).shows(until)
    t.ends()
    is_clean(t.raw, arguments)
    return t.text()


@pytest.mark.parametrize("writer", tuple(WRITERS))
def test_a_terminal_shows_control_characters_and_a_file_gets_them(place, writer):
    place.write("in/a", TITLE + "\n")
    jobs.script(place, WRITERS[writer], 'allow = {"io"}')
    shown_by(place, "run", "--once", "job.lua", until=SHOWN)
    end = jobs.run_once(place, "job.lua", "--fresh").exits(0)
    check(TITLE in end.out.decode() + end.err, "the record is changed: {}", end.describe())


def test_a_long_text_on_a_terminal_keeps_its_characters(place):
    place.write("in/a", "x" + "四" * 5000 + "\n")
    jobs.script(place, 'lines:filter(function(s) io.write(s, " owned\\n") end):to_stdout()',
                'allow = {"io"}')
    check_equal(shown_by(place, "run", "--once", "job.lua").count("四"), 5000, "characters")


FAILURES = {
    "a head": ("a.csv", 'job:file_stream("in", {format = "csv"})'
               ":map(function(e) return {e.a, e.b} end):print()"),
    "an error": ("a", "lines:transform(function(r) error(r:first()) end):print()"),
    "a side table": ("a.csv", 'mill.table("in/a.csv", {key = "id"}) lines:print()'),
    "a name": (TITLE, 'job:file_stream("in", {format = "csv"})'
               ":map(function(e) return {e.a, e.b} end):print()"),
}


@pytest.mark.parametrize("failure", tuple(FAILURES))
def test_a_message_that_ends_the_job_has_no_control_characters(place, failure):
    name, body = FAILURES[failure]
    place.write("in/" + name, f"k,{TITLE}\n1,2\n")
    jobs.script(place, body)
    is_clean(jobs.run_once(place).exits(1, 2, 3).says("owned").err.encode(), "the message")


def test_reports_and_the_prompt_show_control_characters(place):
    text = '"\\27]0;owned\\7\\194\\1557m"'
    jobs.script(place, f'lines:to_stdout() job:test("t", function() error({text}) end)')
    is_clean(place.run("test", "job.lua").exits(1).out, "the report")
    shown_by(place, "test", "job.lua")
    shown_by(place, "repl", "-e", f"print({text})")
    place.write("data/a" + TITLE, "")
    place.write("data/b", "")
    t = Terminal(place, "repl").shows("mill> ").type('mill.file("data/\t').shows("owned")
    is_clean(t.raw.replace(b"\x07", b"").replace(b"\x08", b""), "the completion")
    t.type("\x03error(1)\r").shows("error: ", "mill> ")
    check(b"\x1b[31merror: " in t.raw, "the prompt's own colours are lost")
    check_equal(t.type("\x04").ends(), 0, "the exit code")


def test_clients_of_a_job_show_control_characters(place):
    place.write("in/a", TITLE + "\n")
    jobs.script(place, "lines:map(function(s) error(s) end):to_stdout()",
                'batch = "20ms", max_error_ratio = 1')
    place.start("run", "job.lua").wait_for_text("failed")
    wait_until(lambda: b"owned" in place.run("errors", "job").out, "the failure is known")
    shown_by(place, "errors", "job")
    shown_by(place, "errors", "--json", "job")


def turns_or_breaks(c: str) -> bool:
    """Whether a character is one of Unicode's Bidi_Control, or a separator of lines."""
    explicit = {"LRE", "RLE", "LRO", "RLO", "PDF", "LRI", "RLI", "FSI", "PDI"}
    is_mark = re.fullmatch(r"(\w+-TO-\w+|ARABIC LETTER) MARK", unicodedata.name(c, ""))
    return (unicodedata.bidirectional(c) in explicit or bool(is_mark)
            or unicodedata.category(c) in ("Zl", "Zp"))


def test_controls_of_direction_are_escaped_on_a_terminal_and_json_stays_valid(place):
    text = "".join(map(chr, [*range(0x5d0, 0x700), *range(0x2000, 0x2100)])) + "\\\u202e owned"
    place.write("in/a", text + "\n")
    jobs.script(place, "lines:to_stdout()")
    t = Terminal(place, "run", "--once", "job.lua").shows("owned")
    t.ends()
    row = re.search(r'".*owned"', t.raw.decode())[0]
    check_equal(json.loads(row), text, "the row")
    check_equal(re.findall(r"\\u([0-9A-F]{4})", row),
                [f"{ord(c):04X}" for c in text if turns_or_breaks(c)], "the escapes")
    check("\u202e" in jobs.run_once(place, "job.lua", "--fresh").exits(0).out.decode(),
          "a file gets an escape")


def test_messages_reports_and_the_prompt_show_controls_of_direction(place):
    text = '"a\\226\\128\\174b"'
    place.write("in/a", "x\n")
    jobs.script(place, f'lines:map(function() error({text}) end):to_stdout() '
                f'job:test("t", function() error({text}) end)', "max_error_ratio = 1")
    for arguments in (["run", "--once", "job.lua"], ["errors", "job"], ["test", "job.lua"],
                      ["repl", "-e", text]):
        shown = shown_by(place, *arguments, until=r"a\u202Eb")
        check("\u202e" not in shown, "{} shows {!r}", arguments, shown)
