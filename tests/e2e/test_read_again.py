"""A fork reads what each kind of source, table and lookup gave then, whatever has happened since.
"""
import gzip
import json
import lzma
import os
import re
import socket
import urllib.request

import pytest

import stepping
from harness import DEBUG, check, check_equal
from read_again import Job
from web_server import serve


def lines(values):
    return "".join(f"{value}\n" for value in values)


def numbered(first, count):
    return [f"line {n}" for n in range(first, first + count)]


def check_says(said, pattern):
    check(re.search(pattern, said), "it does not say {!r}:\n{}", pattern, said[-2000:])


# --- files ---

def read_log(place):
    job = Job(place, 'text_file_stream("in", {pattern = "*.log", max_records_per_batch = 300})')
    place.write("in/app.log", "")
    for first in (0, 1000):
        place.append("in/app.log", lines(numbered(first, 1000)))
        job.once()
    return job


def test_a_fork_reads_a_log_that_was_rotated_and_packed(place):
    job, log = read_log(place), place / "in/app.log"
    log.with_name("app.log.2.gz").write_bytes(gzip.compress(log.read_bytes()))
    os.truncate(log, 0)
    job.repeats(numbered(0, 2000))


@pytest.mark.gate
def test_a_fork_does_not_take_other_bytes_for_those_of_a_file(place):
    job, log = read_log(place), place / "in/app.log"
    log.write_text(log.read_text().replace("line 700\n", "LINE 700\n"))
    job.diff().exits(2).says(r"in/app.log was changed after the job had read it")
    log.unlink()
    job.diff().exits(2).says(r"in/app.log is gone")


@pytest.mark.gate
def test_a_command_says_from_when_the_files_are_there(place):
    job = Job(place, 'text_file_stream("in")')
    for name in "ab":
        place.write(f"in/{name}", f"{name}\n")
        job.once()
        job.write("job.lua", before=f"-- after {name}")  # a new script gets a checkpoint
    (place / "in/a").unlink()
    job.diff("--since", "1h").exits(2).says("in/a is gone", "--since")


ROWS = [{"id": str(n), "text": f"é\n{n}"} for n in range(250)]
CSV = "id,text\n" + "".join(f'{row["id"]},"{row["text"]}"\n' for row in ROWS)
TRACES = [f"ERROR {n}\n  at {n}\n  at main" for n in range(100)]
FORMS = {
    "csv": ('format = "csv", multiline = true, max_bytes_per_batch = "1KiB"', CSV.encode(), ROWS),
    "utf16": ('format = "csv", multiline = true', CSV.encode("utf-16"), ROWS),
    "xz": ('format = "json"', lzma.compress(json.dumps(ROWS).encode()), ROWS),
    "joined": ('record_begins = "ERROR", max_bytes_per_batch = "1KiB"',
               lines(TRACES).encode(), TRACES),
}


@pytest.mark.parametrize("name", FORMS)
def test_a_fork_reads_each_form_of_a_file_also_when_it_is_packed_anew(place, name):
    options, data, values = FORMS[name]
    job = Job(place, f'file_stream("in", {{{options}}})')
    file = place.write("in/data", data)
    os.utime(file, (1e9, 1e9))
    job.once()
    job.diff().exits(0)
    file.unlink()
    place.write("in/data.gz", gzip.compress(lzma.decompress(data) if name == "xz" else data))
    job.repeats(values)


@pytest.mark.gate
def test_a_fork_joins_lines_that_the_job_has_not_joined(place):
    job = Job(place, 'file_stream("in", {max_records_per_batch = 30})')
    os.utime(place.write("in/log", lines(TRACES)), (1e9, 1e9))
    job.once()
    new = job.write("new.lua", source='file_stream("in", {record_begins = "ERROR"})')
    check_says(job.gives(TRACES, new), "lines in two batches counts as two")


def test_a_fork_has_the_silence_that_has_closed_a_window(place):
    def counting(idle):
        return ('file_stream("in", {format = "json"})'
                f':event_time("t", {{max_delay = "0s", idle = "{idle}"}})'
                ':map_to_pair(function() return "all", 1 end):tumbling("10m"):count()'
                ':map(function(_, count) return count end)')
    job = Job(place, counting("200ms"))
    place.write("in/silent", '{"t": 1000}\n')
    place.write("in/busy", '{"t": 2000}\n{"t": 601000}\n')
    running = stepping.start(place, "--data", "data", "job.lua")
    running.advance(ms=500)
    running.stop()
    job.repeats([2])
    job.gives([], job.write("new.lua", source=counting("1h")))


# --- other sources ---

def test_a_fork_reads_standard_input_from_segments_that_were_moved(place):
    job = Job(place, "stdin{max_records_per_batch = 2000}")
    small = {"program": DEBUG, "env": {"TIDEMILL_TEST_LOG_FILE_BYTES": "4096"}}
    for first in (0, 3000, 6000):
        with open(place.write("input", lines(numbered(first, 3000))), "rb") as given:
            job.once(stdin=given, **small)
    check(any((place / "data/past/received").glob("*/*.log")), "no segment is in the past")
    job.repeats(numbered(0, 9000))


@pytest.mark.gate
def test_a_fork_reads_all_blocks_of_a_batch_that_was_received(place):
    """A script that reads them in another format gets them as one."""
    job = Job(place, "stdin()", "#r")
    texts = [json.dumps({"n": n, "pad": "x" * 30_000}) for n in range(300)]
    with open(place.write("input", lines(texts)), "rb") as given:
        job.once(stdin=given)
    job.repeats([len(text) for text in texts])
    job.gives(range(300), job.write("json.lua", source="stdin{format = 'json'}", value="r.n"))


def by_tcp(port, text):
    with socket.create_connection(("127.0.0.1", port)) as peer:
        peer.sendall(f"{text}\n".encode())


def by_http(port, text):
    urllib.request.urlopen(f"http://127.0.0.1:{port}/hooks?n={text[-1]}", text.encode()).close()


LISTENERS = {
    "tcp": ("listen('tcp://127.0.0.1:0')", "r", by_tcp),
    "http": ("listen('http://127.0.0.1:0/hooks', {format = 'text'})",
             "'line ' .. mill.origin().query.n", by_http),
}


@pytest.mark.parametrize("name", LISTENERS)
def test_a_fork_reads_what_a_running_job_has_received(place, name):
    source, value, send = LISTENERS[name]
    job = Job(place, source, value)
    job.start().wait_for_text(r"listening on \S+\n")
    port = int(re.search(r"listening on \S+:(\d+)", job.running.err())[1])
    for n, text in enumerate(numbered(0, 3), 1):
        send(port, text)
        job.wait_for(n)
    job.repeats(numbered(0, 3))
    job.stop()


def test_a_fork_starts_no_program(place):
    job = Job(place, "program{'sh', '-c', 'echo started >> starts; echo a; echo b'}",
              options="allow = {'os'}")
    job.once()
    job.repeats(["a", "b"], "--run-unsafe")
    check_equal((place / "starts").read_text(), "started\n", "starts")


@pytest.mark.quick
def test_a_fork_reads_a_source_that_the_job_has_no_more(place):
    job = Job(place, "queue_stream{{'c'}}:union(job:stdin())")
    with open(place.write("input", "a\nb\n"), "rb") as given:
        job.once(stdin=given)
    job.write("job.lua", source="queue_stream{{'c'}, {'d'}}")
    job.once()
    check(not any((place / "data/received").iterdir()), "the log is still there")
    job.gives(["a", "b", "c", "d"], job.write("old.lua"), "--since", "all")


def test_a_fork_has_the_values_that_were_generated_then(place):
    job = Job(place, "rate_stream{rows_per_second = 1000, rows = 300}")
    job.start()
    job.wait_for(300)
    job.stop()
    values = [row["value"] for row in job.rows()]
    check_equal([value["value"] for value in values], list(range(300)), "values")
    job.repeats(values)
    job.gives(values, job.write("new.lua", source="rate_stream{rows_per_second = 5}"))


def test_a_fork_has_the_batches_that_a_queue_had(place):
    job = Job(place, "queue_stream{{1, 2}, {}, {'three'}}")
    job.once()
    job.repeats([1, 2, "three"])
    job.gives([1, 2, "three"], job.write("new.lua", source="queue_stream{{4}}"))


# --- tables and lookups ---

def test_a_fork_has_each_version_of_a_table_and_reads_a_new_one_now(place):
    job = Job(place, 'text_file_stream("in")', "t[r].price",
              'local t = mill.table("prices.csv", {key = "id"})')
    for price in (1, 2):
        place.write("prices.csv", f"id,price\na,{price}\n")
        place.write(f"in/{price}", "a\n")
        job.once()
    (place / "prices.csv").unlink()
    job.repeats(["1", "2"])
    typed = 'local t = mill.table("prices.csv", {key = "id", types = {price = "number"}})'
    job.gives([1, 2], job.write("new.lua", before=typed))
    place.write("other.csv", "id,price\na,9\n")
    other = job.write("new.lua", before='local t = mill.table("other.csv", {key = "id"})')
    check_says(job.gives(["9", "9"], other), "other.csv were not recorded, so they are read now")


def test_a_fork_has_a_table_change_in_the_batch_in_which_it_did(place):
    job = Job(place, 'text_file_stream("in")', "t[r].price",
              'local t = mill.table("prices.csv", {key = "id"})')
    place.write("prices.csv", "id,price\na,1\n")
    place.write("in/log", "a\n")
    job.start()
    job.wait_for(1)
    place.write("next", "id,price\na,2\n").rename(place / "prices.csv")
    job.running.wait_for_text("read prices.csv again")
    place.append("in/log", "a\n")
    job.wait_for(2)
    job.stop()
    job.repeats(["1", "2"])


def test_a_fork_has_the_answers_of_a_lookup_and_asks_only_for_other_keys(place):
    version = ["old"]

    def answer(request):
        key = request.path.rpartition("/")[2]
        request.answer({"none": 404, "bad": 400}.get(key, 200), json.dumps(f"{version[0]} {key}"),
                       Content_Type="application/json")

    with serve(answer) as server:
        def source(keep):
            return ('file_stream("in", {format = "json", max_records_per_batch = 4})'
                    f':filter(function(r) return {keep} end)'
                    f':lookup("k", {{url = "{server.url}/{{key}}", on_error = "nil"}})')
        job = Job(place, source("r.k ~= 'c'"), "r.answer")
        keys = ["a", "none", "bad", "c", "a", "b"]
        place.write("in/1", lines(json.dumps({"k": k, "n": n // 4}) for n, k in enumerate(keys)))
        job.once()
        version[0], asked = "new", len(server.requests)
        job.repeats(["old a", None, None, "old a", "old b"])
        job.gives(["old a", "old b"], job.write("new.lua", source=source("r.n == 1")))
        check_equal(len(server.requests), asked, "requests")
        said = job.gives(["old a", None, None, "new c", "old a", "old b"],
                         job.write("new.lua", source=source("true")))
        check_says(said, "were not recorded, so they are looked up now")
        check_equal(len(server.requests), asked + 1, "requests")
