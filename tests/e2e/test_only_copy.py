"""A job that cannot read its input again: its results and dead letters are the only copy."""
import os
import shutil

import pytest

import jobs
from harness import check_equal, wait_until


def write(place, body):
    place.write("job.lua", 'local mill = require "tidemill"\nlocal job = mill.job("job")\n'
                           f"job:stdin(){body}\nreturn job\n")


def feed(place, text, *options):
    with place.write("input", text).open("rb") as lines:
        return place.run("run", "--once", *options, "job.lua", stdin=lines)


def lines_in(folder, pattern):
    return sorted(line for path in folder.glob(pattern) for line in path.read_text().split())


OUTPUTS = {"parts": (':to_files("out", {format = "text"})', "part-*"),
           "folders": (':save_as_text_files("out/b")', "b-*/part-*")}


@pytest.mark.gate("folders")
@pytest.mark.parametrize("kind", OUTPUTS)
def test_newer_results_are_set_aside(place, kind):
    output, pattern = OUTPUTS[kind]
    write(place, output)
    feed(place, "old\n").exits(0)
    shutil.copytree(jobs.data_of(place), place / "saved")
    feed(place, "new1\n").exits(0)
    for n in (1, 2):  # the second time, the parts have the same names
        shutil.rmtree(jobs.data_of(place))
        shutil.copytree(place / "saved", jobs.data_of(place))
        feed(place, "").exits(3).says("sets them aside")
        feed(place, f"new{n + 1}\n", "--publish-again", "out").exits(0) \
            .says(rf"set aside in out/\.newer-{n}").says_not("computed again")
        check_equal(lines_in(place / "out", pattern), [f"new{n + 1}", "old"], "results")
    feed(place, "", "--fresh").exits(0)
    for n in (1, 2):
        check_equal(lines_in(place / f"out/.newer-{n}", pattern), [f"new{n}"], "what is set aside")


@pytest.mark.gate("old")
@pytest.mark.parametrize("first", ["old", ""])
def test_a_restore_says_that_newer_input_is_not_in_the_backup(place, first):
    write(place, OUTPUTS["parts"][0])
    feed(place, first).exits(0)
    place.run("backup", "job", "saved").exits(0)
    feed(place, "new\n").exits(0)
    end = place.run("restore", "saved", "job", "--publish-again").exits(0)
    aside = next(jobs.data_of(place).glob("replaced-*"))
    end.says("warning: .*is not in the backup.*overwritten", f"input is in .*{aside.name}; keep")
    end.says_not("sends the rest again|remove that")
    place.run("restore", aside, "job").exits(0)
    feed(place, "").exits(0)
    check_equal(lines_in(place / "out", "part-*"), ["new", *first.split()], "results")
    shutil.rmtree(place / ".tidemill")
    place.run("restore", "saved", "job").exits(0).says("is not in the backup").says_not("; keep")


@pytest.mark.gate
def test_a_restore_does_not_warn_of_input_that_can_be_read_again(place):
    place.write("in/a", "a\n")
    jobs.copy_lines(place)
    jobs.run_once(place).exits(0)
    place.run("backup", "job", "saved").exits(0)
    place.run("restore", "saved", "job", "--publish-again").exits(0) \
        .says("sends the rest again").says_not("warning")


@pytest.mark.parametrize("step, is_by_clock", [
    (':key_by("d"):alert { silent_after = "1h", when = function() return true end }', True),
    (':filter(function(e) return not mill.passed(e.t) end)', True),
    (':map(function() return mill.now() end)', True), (':map("d")', False)])
def test_newer_results_that_depend_on_the_clock_are_set_aside(place, step, is_by_clock):
    place.write("job.lua", 'local mill = require "tidemill.v2"\nlocal job = mill.job("job")\n'
                f'job:file_stream("in", {{format = "json"}}){step}:to_files("out")\nreturn job\n')
    place.write("in/a", '{"d":"old","t":9e12}\n')
    jobs.run_once(place).exits(0)
    place.run("backup", "job", "saved").exits(0)
    place.write("in/b", '{"d":"new","t":9e12}\n')
    jobs.run_once(place).exits(0)
    newer = max((place / "out").glob("part-*")).read_text().split()
    place.run("restore", "saved", "job", "--publish-again").exits(0)
    jobs.run_once(place).exits(0).says("depend on the machine's clock" if is_by_clock else "removed")
    check_equal(lines_in(place / "out", ".newer-1/part-*"), newer * is_by_clock, "set aside")


def test_newer_rows_of_an_open_file_are_set_aside(place):
    write(place, ':to_files("out", {format = "text", roll = "1h"})')
    feed(place, "old\n").exits(0)
    shutil.copytree(jobs.data_of(place), place / "saved")
    reading, writing = os.pipe()
    with open(reading, "rb") as lines, open(writing, "wb", buffering=0) as pipe:
        running = place.start("run", "job.lua", stdin=lines)
        pipe.write(b"new\n")
        wait_until(lambda: lines_in(place / "out", ".tidemill-*/open-*"), "the row is written")
        running.signal(15).wait().exits(0)
    feed(place, "", "--data", "saved", "--publish-again", "out").exits(0).says("set aside")
    check_equal(lines_in(place / "out/.newer-1", "**/*-*"), ["new"], "what is set aside")


def test_too_many_errors_of_received_input_do_not_recommend_fresh(place):
    write(place, ':map(function(line) return line + 1 end):to_files("out")')
    feed(place, "x\n" * 100).exits(1).says("max_error_ratio.*the only copy.*retry.*do not use --fresh") \
        .says_not("from its beginning")
    place.write(".tidemill/job/late/1.json", "{}\n")
    place.write(".tidemill/job/refused/1.json", "{}\n{}\n")
    feed(place, "", "--fresh", "--discard").exits(0).says(
        "--fresh deletes 100 dead letters in", "deletes 1 late record in",
        "deletes 2 refused rows in")
    feed(place, "", "--fresh").exits(0).says_not("deletes")
