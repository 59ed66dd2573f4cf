"""A writer that pauses within a line. The age of a file stands for the length of the pause."""
import fcntl
import json
import os
import time

import pytest

import jobs
from harness import Skip, check, check_equal, wait_until

# The options, and a file in two parts, whose records are "one" and "two".
FORMS = {
    "text": ("", b"one\ntw", b"o\n"),
    "utf-16": ("", "one\ntw".encode("utf-16"), "o\n".encode("utf-16-le")),
    "csv": ('format = "csv"', b"s,n\none,1\ntw", b"o,2\n"),
    "json": ('format = "json"', b'{"s":"one"}\n{"in":{},"s":"tw', b'o"}\n'),
    "json in one line": ('format = "json"', b'{"s":"one"} {"s":"tw', b'o"}\n'),
    "json array": ('format = "json"', b'[{"s":"one"},\n{\n', b'"s":"two"}]\n'),
}


def script(place, options):
    jobs.script(place, f'job:file_stream("in", {{{options}}})'
                       ':map(function(e) return e.s or e end):to_stdout()', 'batch = "50ms"')


def write_aged(place, data, seconds):
    place.write("in/a", data)
    os.utime(place / "in/a", (time.time() - seconds,) * 2)


def open_for_writing(place):
    with open(place / "in/a", "rb") as file:
        try:
            fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_RDLCK)
        except OSError as error:
            raise Skip("the file system has no leases") from error
        # A child of another test may have inherited the file. Breaking a lease sends us SIGIO.
        fcntl.fcntl(file, fcntl.F_SETLEASE, fcntl.F_UNLCK)
    return open(place / "in/a", "ab", buffering=0)


def check_rows(running, wanted):
    wait_until(lambda: running.out().count(b"\n") >= len(wanted), "the rows")
    check_equal([json.loads(line) for line in running.out().splitlines()], wanted, "rows")


@pytest.mark.parametrize("name", FORMS)
def test_a_line_waits_while_its_file_is_open(place, name):
    options, first, rest = FORMS[name]
    script(place, options)
    write_aged(place, first, 3600)
    with open_for_writing(place) as file:
        running = place.start("run", "job.lua")
        running.wait_for_text("waits because a program has the file open for writing")
        file.write(rest)
        check_rows(running, ["one", "two"])
    check_equal(jobs.letters_of(place), [], "dead letters")


def test_a_line_counts_when_its_file_is_closed_and_a_split_is_said(place):
    script(place, "")
    write_aged(place, b"one\ntw", 3600)
    with open_for_writing(place):
        running = place.start("run", "job.lua")
        running.wait_for_text("when the file is closed")
    check_rows(running, ["one", "tw"])
    place.append("in/a", b"o\n")
    running.wait_for_text("in/a, byte 6: a line counts as two")


def test_begun_json_waits_for_ten_minutes_without_a_writer(place):
    options, first, rest = FORMS["json"]
    script(place, options)
    write_aged(place, first, 120)
    running = place.start("run", "job.lua")
    running.wait_for_text("waits because its JSON is not complete")
    place.append("in/a", rest + b'{"s":"thr')
    check_rows(running, ["one", "two"])
    os.utime(place / "in/a", (time.time() - 700,) * 2)
    running.wait_for_text("a string that does not end")


def test_whole_json_does_not_wait(place):
    script(place, 'format = "json"')
    write_aged(place, b'{"s":"one"}', 3600)
    with open_for_writing(place) as file:
        check_equal(jobs.run_once(place).exits(0).out, b'"one"\n', "rows")
        file.write(b'\n{"s":"two"}\n')
    end = jobs.run_once(place).exits(0)
    check_equal(end.out, b'"two"\n', "rows")
    check("counts as two" not in str(end.err), "{}", end.err)


def test_once_leaves_the_line_of_an_open_file(place):
    script(place, "")
    write_aged(place, b"one\ntw", 3600)
    with open_for_writing(place) as file:
        end = jobs.run_once(place).exits(0).says("in/a is still being written.*next run")
        check_equal(end.out, b'"one"\n', "rows")
        file.write(b"o")
    check_equal(jobs.run_once(place).exits(0).out, b'"two"\n', "rows")
