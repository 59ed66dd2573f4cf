"""Records of several lines (docs/reference/formats/logs.md): each counts once and whole, however the input
is cut. joined_logs.py makes the lines from the records, so nothing here joins lines."""
import gzip
import os
import random
import subprocess
import time

import pytest

import jobs
import joined_logs
import oracle
import rotation
import stepping
from harness import DEBUG, check, check_equal, wait_until
from joined_logs import KINDS, Cri, Plain, script

FAST = ("--option", "batch=20ms")
STARTS = {"a pattern": joined_logs.BEGINS, "a regular expression": r"[[^\d{4}-]]"}
A, B, C = (f"2024-05-13 10:00:0{n} ERROR {name}" for n, name in enumerate("abc"))


def rows(place):
    return oracle.json_lines(oracle.part_bytes(place / "out"))


def check_rows(place, records):
    came, wanted = sorted(rows(place)), sorted(records)
    check(came == wanted, "{} records for {}; missing {}, unexpected {}", len(came), len(wanted),
          sorted(set(wanted) - set(came))[:2], sorted(set(came) - set(wanted))[:2])


def wait_for_rows(place, count):
    wait_until(lambda: len(rows(place)) >= count, f"{count} records are out")


def start(place, source="file"):
    """@return a stepped job that has had its first look at the source, and what to feed"""
    job = stepping.start(place, "job.lua", stdin=subprocess.PIPE)
    job.advance()
    return job, job.process.stdin if source == "stdin" else "in/app.log"


@pytest.mark.parametrize("name", STARTS)
def test_records_cross_the_borders_of_blocks(place, name):
    """One record is longer than two blocks."""
    log = Plain(random.Random(1))
    lines, records = log.make(60000, frames_max=20)
    long = A + "\n\tat Deep.call(Deep.java:1)" * 350000
    more_lines, more = log.make(20000)
    place.write("in/app.log", "".join(lines) + long + "\n" + "".join(more_lines))
    place.write("job.lua", script(Plain, begins=STARTS[name]))
    jobs.run_once(place, "job.lua", "--option", "workers=3").exits(0).says_not("warning")
    check_rows(place, records + [long] + more)


LIMITS = {f"{kind}, {limit}, {source}": (KINDS[kind], limit, source) for kind in KINDS
          for limit in ("max_records_per_batch = 7", 'max_bytes_per_batch = "700B"')
          for source in ("file", "stdin")}


@pytest.mark.parametrize("case", LIMITS)
def test_small_batches_cut_no_record(place, case):
    kind, limit, source = LIMITS[case]
    lines, records = kind(random.Random(case)).make(150)
    path = place.write("in/app.log", "".join(lines))
    place.write("job.lua", script(kind, limit, *(["stdin{%s}"] if source == "stdin" else [])))
    jobs.run_once(place, stdin=open(path, "rb")).exits(0).says_not(jobs.WARNING)
    check_rows(place, records)


@pytest.mark.parametrize("name", ("cri", "docker"))
def test_parts_are_joined_without_record_begins(place, name):
    lines, records = KINDS[name](random.Random(2)).make(3000, whole_lines=True)
    place.write("in/0.log", "".join(lines))
    place.write("job.lua", script(KINDS[name], 'max_bytes_per_batch = "100KiB"', begins=None))
    jobs.run_once(place).exits(0).says_not("warning")
    check_rows(place, records)


FORMS = {
    "gzip": (lambda text: gzip.compress(text.encode()), ""),
    "CRLF and a byte order mark": (lambda text: text.replace("\n", "\r\n").encode("utf-8-sig"), ""),
    "UTF-16": (lambda text: text.encode("utf-16"), ""),
    "GBK": (lambda text: text.encode("gbk"), 'encoding = "gbk"'),
}


@pytest.mark.parametrize("name", FORMS)
def test_records_are_joined_in_each_form_of_file(place, name):
    encode, options = FORMS[name]
    lines, records = Plain(random.Random(3)).make(9000)
    place.write("in/app.log", encode("".join(lines)))
    place.write("job.lua", script(Plain, options))
    jobs.run_once(place).exits(0).says_not("warning")
    check_rows(place, records)


@pytest.mark.gate("utf-16le")
@pytest.mark.parametrize("encoding", ("utf-8", "gbk", "utf-16le"))
def test_keep_open_leaves_the_last_record_to_the_next_run(place, encoding):
    place.write("job.lua", script(Plain, f'record_wait = "1h", encoding = "{encoding}"'))
    path = place.write("in/app.log", "")
    for text in (f"{A}\n 订单 1\n", " 订单 2\n", f"{B}\n 订单 3\n", f" 订单 4\n{C}\n"):
        place.append("in/app.log", text.encode(encoding))
        jobs.run_once(place, "job.lua", "--keep-open").exits(0).says("last record is left")
    wanted = [f"{A}\n 订单 1\n 订单 2", f"{B}\n 订单 3\n 订单 4", C]
    check_equal(rows(place), wanted[:2], "records")
    rotation.compress(path.rename(place / "in/app.log.1"))
    jobs.run_once(place).exits(0).says_not("warning")
    check_equal(rows(place), wanted, "records")


@pytest.mark.gate("file")
@pytest.mark.parametrize("source", ("file", "stdin"))
def test_the_last_record_waits_and_later_lines_are_said(place, source):
    place.write("in/app.log", "")
    call = ["stdin{%s}"] if source == "stdin" else []
    place.write("job.lua", script(Plain, 'record_wait = "1h"', *call))
    job, log = start(place, source)
    job.feed(log, f"{A}\n{B}\n one\n", batches=5)
    job.feed(log, " two\n")
    place.write("job.lua", script(Plain, 'record_wait = "5s"', *call))
    place.run("reload", "job.lua").exits(0)
    job.advance(ms=2000)
    check_equal(rows(place), [A], "records while the last one waits")
    job.advance(ms=5000)
    check_equal(len(rows(place)), 2, "records after the wait")
    job.feed(log, f" three\n four\n{C}\n", batches=8)
    job.stop().says("1 record consists of lines without a beginning", "record_wait",
                    *(["app.log:5"] if source == "file" else []))
    check_equal(rows(place), [A, f"{B}\n one\n two", " three\n four", C], "records")


@pytest.mark.parametrize("name", {way.__name__: way for way in rotation.LOGROTATE})
def test_a_record_that_waits_is_rotated_with_its_log(place, name):
    rotate = next(way for way in rotation.LOGROTATE if way.__name__ == name)
    log, made, records = rotation.Log(place), Plain(random.Random(4)), []
    place.write("job.lua", script(Plain, 'files = "app.log", record_wait = "1h"'))
    for count in (3, 1, 4, 2):
        lines, more = made.make(count)
        records += more
        place.append("in/app.log", "".join(lines))
        jobs.run_once(place, "job.lua", "--keep-open").exits(0)
        rotate(log)
    jobs.run_once(place).exits(0).says_not("warning")
    check_rows(place, records)


@pytest.mark.gate
def test_a_record_that_waits_in_a_converted_log_is_packed_with_it(place):
    first, text = f"{A} 订单", f"{A} 订单\n{B}\n one\n".encode("gbk")
    place.write("in/app.log", text)
    place.write("job.lua", script(Plain, 'encoding = "gbk", record_wait = "1h"'))
    job, log = start(place)
    check_rows(place, [first])
    os.rename(place / log, place / "in/app.log.1")
    subprocess.run(["gzip", place / "in/app.log.1"], check=True)
    for count in (2, 1):  # the new log waits a batch for the packed one
        job.feed(log, f"{C}\n" * count)
    job.advance(2)
    check(len(rows(place)) >= 3, "only {} are out", rows(place))
    job.stop()
    jobs.run_once(place).exits(0)
    check_rows(place, [first, f"{B}\n one", C, C, C])


def test_a_record_that_waits_in_a_log_that_is_emptied_is_said(place):
    place.write("in/app.log", f"{A}\n{B}\n")
    place.write("job.lua", script(Plain, 'record_wait = "1h"'))
    job, log = start(place)
    check_rows(place, [A])
    place.write(log, "")
    job.advance(3)
    new = "2025-01-01 10:00:00 INFO new"
    job.feed(log, f"{new}\n" * 2)
    check_rows(place, [A, new])
    job.stop().says(f"app.log was rewritten, and {len(B) + 1} bytes of it were not read")


@pytest.mark.parametrize("name", KINDS)
def test_kills_cut_no_record(place, name):
    """The log grows by bytes, not by lines, while the job is killed and started again."""
    rng = random.Random(name)
    lines, records = KINDS[name](rng).make(3000)
    text = "".join(lines).encode()
    cuts = sorted(rng.randrange(len(text)) for _ in range(100))
    place.write("in/app.log", "")
    place.write("job.lua", script(KINDS[name], 'record_wait = "1h", max_bytes_per_batch = "4KiB"'))
    running = None
    for n, (begin, end) in enumerate(zip([0, *cuts], [*cuts, len(text)])):
        running = running or place.start("run", "--option", "batch=10ms", "job.lua")
        place.append("in/app.log", text[begin:end])
        time.sleep(rng.random() * 0.06)
        if n % 10 == 9:
            running.kill()
            running = None
    wait_for_rows(place, 1)  # before the last run
    running.kill()
    jobs.run_once(place).exits(0).says_not("without a beginning")
    check_rows(place, records)


@pytest.mark.parametrize("case", {f"{kind}{words}": 0 for kind in KINDS for words in ("", " --once")})
def test_records_are_whole_however_they_arrive(place, case):
    name, *words = case.split()
    rng = random.Random(case)
    lines, records = KINDS[name](rng).make(20000 if name == "plain" else 4000)
    text = "".join(lines).encode()
    place.write("job.lua", script(KINDS[name], 'record_wait = "1h"', "stdin{%s}"))
    running = place.start("run", *FAST, *words, "job.lua", stdin=subprocess.PIPE)
    at = 0
    while at < len(text):
        size = rng.choice([1, 30, 500, 40000])
        running.process.stdin.write(text[at:at + size])
        running.process.stdin.flush()
        at += size
        time.sleep(0.003)
    running.process.stdin.close()
    running.wait().exits(0).says_not(jobs.WARNING)
    check_rows(place, records)


@pytest.mark.parametrize("words", ("", "--once"))
def test_a_full_log_cuts_no_record(place, words):
    lines, records = Plain(random.Random(5)).make(40000)
    path = place.write("sent", "".join(lines))
    place.write("job.lua", script(Plain, 'record_wait = "1h"', "stdin{%s}"))
    small = {"TIDEMILL_TEST_RECEIVED_BYTES": "900000", "TIDEMILL_TEST_LOG_FILE_BYTES": "60000"}
    place.run("run", *FAST, *words.split(), "job.lua", stdin=open(path, "rb"), env=small,
              program=DEBUG).exits(0).says("is full").says_not("without a beginning")
    check_rows(place, records)


def test_a_received_record_that_waits_outlives_a_kill(place):
    place.write("job.lua", script(Plain, 'record_wait = "1h"', "stdin{%s}"))
    job, pipe = start(place, "stdin")
    job.feed(pipe, f"{A}\n{B}\n one\n")
    check_rows(place, [A])
    job.kill()
    jobs.run_once(place, stdin=open(place.write("rest", f" two\n{C}\n"), "rb")).exits(0)
    check_equal(rows(place), [A, f"{B}\n one\n two", C], "records")


def test_a_record_over_the_limit_is_one_dead_letter(place):
    place.write("in/app.log", f"{A}\n{B}\n" + ("\t" + "x" * 1022 + "\n") * 17000 + f"{C}\n")
    place.write("job.lua", script(Plain))
    jobs.run_once(place).says(r"app.log:2: a record of 17001 lines and \d+ bytes")
    check_equal(rows(place), [A, C], "records")
    check_equal([(d["offset"], d["record"][:len(B)]) for d in jobs.letters_of(place)],
                [(len(A) + 1, B.encode())], "dead letters")


@pytest.mark.gate("cri")
@pytest.mark.parametrize("name", ("plain", "cri"))
def test_a_record_has_the_place_of_its_first_line(place, name):
    texts = [A, " one", " two", B, " three", C]
    lines = [t + "\r\n" if name == "plain" else Cri(None).line("stderr", t, True) for t in texts]
    place.write("in/app.log", "".join(lines))
    place.write("job.lua", script(KINDS[name]).replace("return e", """
        local at = mill.origin()
        assert(at.line ~= 4, "no")
        do return { at.line, at.offset, at.topic } end return e""", 1))
    jobs.run_once(place).says("app.log:4: job.lua")
    check_equal(rows(place), [[1, 0], [6, len("".join(lines[:5]))]], "places")
    check_equal([d["offset"] for d in jobs.letters_of(place)], [len("".join(lines[:3]))], "offsets")


def test_times_of_joined_records_follow_their_file(place):
    """The year is that of the file, and the hour that comes twice follows the order."""
    minutes = [*range(110, 180), *range(120, 190)]
    path = place.write("in/app.log", "".join(
        f"Oct 29 {m // 60:02}:{m % 60:02}:00 failed\n" + "\tat Shop.pay\n" * 500 for m in minutes))
    os.utime(path, (1700000000, 1700000000))
    place.write("job.lua", script(Plain, 'format = "pattern", pattern = "<time:time> <message>", '
                                  'zone = "Europe/Berlin"').replace("return e", "return e.time", 1))
    jobs.run_once(place).exits(0).says_not("warning")
    check_equal(rows(place), [1698537000000 + n * 60000 for n in range(len(minutes))], "times")


def test_a_stream_that_is_silent_does_not_hold_back_the_other(place):
    log = Cri(None)
    lines = [log.line("stderr", A, True), log.line("stdout", B, True)]
    log.count = 3600 * 1000 + 1
    place.write("in/0.log", "".join(lines) + log.line("stdout", C, True))
    place.write("job.lua", script(Cri, 'record_wait = "1h"'))
    jobs.run_once(place, "job.lua", "--keep-open").exits(0)
    check_equal(rows(place), [f"stderr {A}", f"stdout {B}"], "records")


def test_a_record_that_waits_holds_the_watermark(place):
    place.write("in/a.log", f"{A}\n")
    place.write("in/b.log", "2024-05-13 11:00:00 INFO x\n2024-05-13 12:00:00 INFO y\n")
    place.write("job.lua", script(Plain, 'record_wait = "1h"').replace(":map(function(e) return e end)", """
        :event_time(function(e) return mill.time(e:sub(1, 19)) end)
        :key_by(function() return "all" end):tumbling("1m"):count()"""))
    job, _ = start(place)
    job.advance(5)
    job.feed("in/a.log", "2024-05-13 12:00:00 INFO z\n", batches=3)
    job.stop().says_not("late")
    jobs.run_once(place).exits(0).says_not("late")
    check_equal(len(rows(place)), 3, "windows")


@pytest.mark.parametrize("source", ("file", "stdin"))
def test_a_reload_changes_how_lines_are_joined(place, source):
    call = ["stdin{%s}"] if source == "stdin" else []
    place.write("in/app.log", "")
    place.write("job.lua", script(Plain, "", *call, begins=None))
    job, log = start(place, source)
    for count, text, begins in ((2, f"{A}\n one\n", joined_logs.BEGINS),
                                (3, f"{B}\n two\n{C}\n three\n> x\n", '"> "'), (4, "", None)):
        job.feed(log, text)
        check_equal(len(rows(place)), count, "records before the reload")
        place.write("job.lua", script(Plain, 'record_wait = "1h"' if begins else "", *call, begins=begins))
        place.run("reload", "job.lua").exits(0)
    job.advance()
    job.stop()
    check_equal(rows(place), [A, " one", f"{B}\n two", f"{C}\n three", "> x"], "records")
