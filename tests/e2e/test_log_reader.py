"""Standard error has a reader that is slow, or that hangs. The job goes on, and each line either
arrives whole or is counted as lost."""
import json
import os
import pty
import re
import socket

import pytest

from harness import check, check_equal, wait_until

SCRIPT = """local mill = require "tidemill"
local job = mill.job("loud", { batch = "100ms", workers = 1, deadline = "10m" })
job:text_file_stream("in"):filter(function(line) print("<" .. line .. ("."):rep(990) .. ">")
   return true end):to_files("out")
return job
"""
PRINTED = r"filter at loud.lua:3: <(\d+)\.{990}>"
LOST = r"(\d+) lines of the log are lost, because standard error was not read"


def pipe():
    return os.pipe()


def journal():
    return tuple(end.detach() for end in socket.socketpair())


def terminal():
    return pty.openpty()


def start(place, count, make, *options):
    """-> a job that has done its work while nobody read its log, and the log's other end"""
    place.write("loud.lua", SCRIPT)
    place.write("in/1", "".join(f"{n}\n" for n in range(count)))
    reader, writer = make()
    for end in (reader, writer):
        os.set_blocking(end, True)
    job = place.start("run", *options, "loud.lua", stderr=writer)
    os.close(writer)
    wait_until(lambda: sum(len(path.read_text().split())
                           for path in place.folder.glob("out/part-*")) == count, "all rows arrive")
    return job, open(reader, "rb")


@pytest.mark.parametrize("make", [pipe, journal, terminal])
def test_a_log_that_nobody_reads_stops_neither_the_job_nor_its_end(place, make):
    job, log = start(place, 6000, make)
    with log:
        job.signal(15).wait().exits(0)


@pytest.mark.parametrize("form", ["text", "json"])
def test_lines_that_the_log_loses_are_counted(place, form):
    job, log = start(place, 9000, pipe, "--log-format", form)
    numbers, lost = [], 0
    with log:
        while len(numbers) + lost < 9000:
            line = log.readline().decode()
            line = json.loads(line)["message"] if form == "json" else line.removesuffix("\n")
            if said := re.search(LOST, line):
                lost += int(said[1])
            else:
                check(re.fullmatch(PRINTED, line), "not a whole line: {}", line)
                numbers.append(int(re.fullmatch(PRINTED, line)[1]))
        check(0 < lost < 5500, "{} lines are lost", lost)
        check_equal(numbers, list(range(9000 - lost)), "the lines before the loss")
        job.signal(15).wait().exits(0)


@pytest.mark.quick
def test_a_late_reader_of_the_log_gets_every_line_at_the_end(place):
    job, log = start(place, 2000, pipe, "--once")
    with log:
        numbers = re.findall(PRINTED, log.read().decode())
    check_equal(numbers, [str(n) for n in range(2000)], "the lines")
    job.wait().exits(0)
