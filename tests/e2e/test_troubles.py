"""What is wrong with a running job shows in stats, errors, why, /metrics and /ready, and goes away
there when it is put right."""
import gzip
import json
import os
import re
import socket
import threading

import pytest

from harness import WAIT_S, Skip, check, check_equal, wait_until
from watched import Watched
from web_server import serve
from wrong_clock import Clock

COPY = 'job:text_file_stream("in"):to_files("out")'


def count_kept(job):
    return sum(entry["count"] for entry in job.json("errors") if "kept_in" in entry)


def test_a_folder_that_has_gone_is_a_trouble(place):
    job = Watched(place, COPY)
    check_equal((job.json("stats")["troubles"], job.get("/ready")[0]), ([], 200), "at first")
    (place / "in").rename(place / "away")
    job.shows("source_down", "text_file_stream at job.lua:3.*folder in does not exist", False)
    check_equal(job.metric("source_up", 'id="text_file_stream:in"'), [0], "the source's metric")
    (place / "away").rename(place / "in")
    job.is_rid_of("source_down")


def test_an_input_file_that_cannot_be_opened_is_a_trouble(place):
    nobody = {"user": 65534, "group": 65534, "extra_groups": []} if os.getuid() == 0 else {}
    place.folder.chmod(0o777)
    for name in "ab":
        place.write(f"in/{name}", "tide\n").chmod(0)
    try:
        job = Watched(place, COPY, **nobody)
    except PermissionError:
        raise Skip("another user cannot run the program") from None
    job.shows("file_unreadable", "text_file_stream at job.lua:3: in/[ab] and 1 more cannot be read")
    (place / "in/a").unlink()
    job.shows("file_unreadable", "in/b cannot be read")
    (place / "in/b").chmod(0o644)
    job.is_rid_of("file_unreadable")
    wait_until(lambda: job.metric("records_total") == [1], "the file is read")


def test_a_packed_file_that_is_cut_off_is_a_trouble(place):
    whole = gzip.compress(b"tide\n" * 100)
    place.write("in/a.gz", whole[:-12])
    job = Watched(place, COPY)
    job.shows("file_unreadable", "in/a.gz cannot be read")
    place.write("in/a.gz", whole)
    job.is_rid_of("file_unreadable")


SERVERS = {
    "socket": 'job:socket_text_stream("127.0.0.1", {port})',
    "http": 'job:http_stream {{ url = "http://127.0.0.1:{port}/?key=sesame" }}',
}


@pytest.mark.parametrize("kind", SERVERS)
def test_a_server_that_a_source_cannot_reach_is_a_trouble(place, kind):
    with socket.socket() as server:
        server.bind(("127.0.0.1", 0))
        source = SERVERS[kind].format(port=server.getsockname()[1])
        job = Watched(place, source + ':to_files("out")')
        job.shows("source_down", "(?i)at job.lua:3.*connect", False)
        check("sesame" not in job.get("/metrics")[1] + job.get("/ready")[1], "a key shows")
        server.listen()
        with server.accept()[0] as peer:
            if kind == "http":  # a stream that is quiet
                peer.sendall(b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n")
            job.is_rid_of("source_down")


def test_a_program_that_keeps_failing_is_a_trouble(place):
    job = Watched(place, 'job:program { "sh", "-c", "test -e good || exit 7; exec sleep 600" }'
                  ':to_files("out")', "--allow", "os")
    job.shows("source_down", "at job.lua:3.*exit code 7", False)
    check_equal(job.metric("source_up", 'id="program:sh"'), [0], "the source's metric")
    place.write("good", "")
    job.is_rid_of("source_down")
    job.running.signal(15).wait().exits(0)


def test_a_side_table_that_keeps_old_rows_is_a_trouble(place):
    place.write("names.csv", "id,name\n1,ann\n")
    job = Watched(place, 'local names = mill.table("names.csv", { key = "id" })\n' + COPY)
    (place / "names.csv").unlink()
    job.shows("table_stale", "job.lua:3.*names.csv is missing")
    check_equal(job.metric("table_up", 'id="names.csv"'), [0], "the table's metric")
    place.write("names.csv", "id,name\n1,bob\n")
    job.is_rid_of("table_stale")


def test_a_refused_reload_is_a_trouble_until_one_succeeds(place):
    job = Watched(place, COPY)
    job.write('error("no such rate")')
    job.command("reload", "--check").exits(1, 2)
    check_equal(job.metric("refused_reloads_total"), [0], "after a check")
    job.command("reload").exits(1, 2)
    job.shows("reload_refused", "reload.*refused.*no such rate")
    job.write(COPY + " -- fixed")
    job.command("reload").exits(0)
    job.is_rid_of("reload_refused")
    check_equal(job.metric("refused_reloads_total"), [1], "refused reloads")


def test_a_refused_save_is_a_trouble_until_it_is_taken_back(place):
    job = Watched(place, COPY, "--watch")
    job.write('error("no such rate")')
    job.shows("reload_refused", "reload.*refused.*no such rate")
    job.write(COPY)
    job.is_rid_of("reload_refused")


def test_dead_letters_of_an_earlier_run_are_a_trouble_until_they_are_moved(place):
    script = 'job:text_file_stream("in"):map(function(l) return l + 1 end):to_files("out")'
    place.write("in/1", "1\nx\n2\ny\nz\n")
    job = Watched(place, script)
    wait_until(lambda: job.metric("kept_dead_letters") == [3], "they are kept")
    check_equal(count_kept(job), 3, "errors counts them once")
    job.running.kill()
    job = Watched(place, script)
    job.shows("dead_letters_kept", "dead letters: 3 wait in data/dead_letters")
    files = list(place.folder.glob("data/dead_letters/part-*"))
    check_equal(job.metric("kept_dead_letter_bytes"), [sum(f.stat().st_size for f in files)], "size")
    for path in files:
        path.unlink()
    job.is_rid_of("dead_letters_kept")


def test_the_ids_of_metrics_survive_edits(place):
    script = """local lines = job:text_file_stream("in")
{}lines:map(string.upper):map(string.{}):filter(string.len):named("some")
   :key_by(string.len):running():count():to_files("out")"""
    job = Watched(place, script.format("", "lower"))

    def series():
        return {found[1]: found[0] for found in re.findall(
            r'^tidemill_operator_records_in_total\{operator="(.*)",id="(.*)",number="\d+"\}',
            job.get("/metrics")[1], re.M)}
    before = series()
    for wanted in ("text_file_stream:in", "text_file_stream:in/map#2", "some", "some/key_by",
                   "to_files:out"):
        check(wanted in before, "no {} among {}", wanted, before)
    job.write('\njob:queue_stream({ { "a" } }):map(string.len):to_files("other")\n'
              + script.format("\n", "reverse"))
    job.command("reload").exits(0)
    after = series()
    for name, label in before.items():
        check_equal(after.get(name), re.sub(r"\d+$", lambda m: str(int(m[0]) + 2 + (m[0] != "3")),
                                            label), f"the operator of {name}")


def post_to(server, options=""):
    return f'job:text_file_stream("in"):map(tonumber):to_http{{ url = "{server.url}", {options} }}'


def add_numbers(place, first, end):
    place.append("in/1", "".join(f"{n}\n" for n in range(first, end)))


def test_an_output_that_is_down_is_a_trouble_with_its_backlog(place):
    status = [503]
    with serve(lambda request: request.answer(status[0])) as server:
        job = Watched(place, post_to(server))
        add_numbers(place, 0, 30)
        job.shows("output_down", r"to_http at job.lua:3 \(for .*\): 30 rows wait, the oldest.*503")
        check("keeps up" not in job.text("why"), "why says that it keeps up")
        check(re.search(r"to_http at job.lua:3 +- +- +- +30 ", job.text("stats")), "no table")
        check_equal([job.metric(f"output_{name}") for name in ("up", "backlog_rows")], [[0], [30]],
                    "metrics")
        wait_until(lambda: job.metric("output_backlog_age_seconds")[0] > 0.3, "the backlog ages")
        status[0] = 200
        job.is_rid_of("output_down")
        wait_until(lambda: [job.metric(f"output_{name}") for name in (
            "sent_rows_total", "backlog_bytes", "backlog_age_seconds")] == [[30], [0], [0]], "it goes")


@pytest.mark.parametrize("when_full", ["pause", "drop_oldest"])
def test_a_full_backlog_is_a_trouble(place, when_full):
    status = [503]
    with serve(lambda request: request.answer(status[0])) as server:
        job = Watched(place, post_to(server, f'backlog = "1MiB", when_full = "{when_full}"'))
        count = 0
        while job.metric("output_dropped_rows_total") == [0] and job.get("/ready")[0] == 200:
            add_numbers(place, 10**14 + count, 10**14 + count + 30000)
            count += 30000
            wait_until(lambda: job.metric("records_total") == [count] or job.get("/ready")[0] != 200,
                       "they are read")
        if when_full == "pause":
            job.shows("output_down", "to_http at job.lua:3.*the backlog is full.*503", False)
        else:
            job.shows("rows_dropped", r"to_http at job.lua:3: \d+ rows were dropped")
        status[0] = 200
        job.is_rid_of("output_down")
        wait_until(lambda: job.metric("output_sent_rows_total")[0]
                   + job.metric("output_dropped_rows_total")[0] == count, "each row is counted")


def test_dropped_rows_are_a_trouble_for_a_day(place):
    clock, status = Clock(place), [503]
    with serve(lambda request: request.answer(status[0])) as server:
        body = post_to(server, 'backlog = "2KiB", when_full = "drop_oldest"').replace(
            '"in"', '"in", { max_records_per_batch = 200 }')
        job = Watched(place, body, env=clock.env)
        add_numbers(place, 10**14, 10**14 + 1000)
        wait_until(lambda: job.metric("records_total") == [1000], "they are read")
        status[0] = 200
        wait_until(lambda: job.metric("output_sent_rows_total")[0]
                   + job.metric("output_dropped_rows_total")[0] == 1000, "each row is counted")
        dropped = job.metric("output_dropped_rows_total")
        job.running.signal(15).wait().exits(0)
        job = Watched(place, body, env=clock.env)
        job.shows("rows_dropped", f"{dropped[0]:.0f} rows were dropped")
        clock.set("+25h")
        job.is_rid_of("rows_dropped")
        check_equal(job.metric("output_dropped_rows_total"), dropped, "the counter")


@pytest.mark.parametrize("case", [(25, True), (6, False)])
def test_refused_rows_are_a_trouble(place, case):
    good, is_ready = case

    def answer(request):
        request.answer(400 if any(n >= 100 for n in json.loads(request.body)) else 200, "too high")
    with serve(answer) as server:
        job = Watched(place, post_to(server, "skip_refused = true, max_rows_per_request = 3"))
        numbers = [n for k in range(6) for n in (100 + k, 200 + k, k)] + list(range(6, good))
        place.write("new", "".join(f"{n}\n" for n in numbers)).rename(place / "in/1")
        job.shows("rows_refused", "to_http at job.lua:3: 12 rows were refused.*too high", None)
        job.shows("output_refusing", f"12 of the {12 + good} rows of the last minute", is_ready)
        job.running.wait_for_text("rows of the last minute were refused, more than max_error_ratio")
        check_equal(job.metric("output_refused_rows_total", 'id="to_http:'), [12], "the metric")
        check_equal(count_kept(job), 12, "errors counts them once")
        job.running.signal(15).wait().exits(0)
        job = Watched(place, post_to(server, "skip_refused = true, max_rows_per_request = 3"))
        job.shows("refused_rows_kept", "refused rows: 12 wait in data/refused")


def test_a_warning_about_values_is_a_trouble(place):
    place.write("in/1.csv", "item,price\ntea,4\nsalt,1\nTotal,5\n")
    job = Watched(place, 'job:file_stream("in", { format = "csv" }):to_files("out")')
    job.shows("values_doubted", "values: .*1.csv: a row looks like a total")


def test_a_script_that_fails_in_its_first_batch_leaves_the_counts_of_outputs(place):
    def answer(request):
        request.answer(400 if 2 in json.loads(request.body) else 200, "not two")
    with serve(answer) as server, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        body = post_to(server, "skip_refused = true")
        job = Watched(place, body)
        add_numbers(place, 0, 5)
        wait_until(lambda: job.metric("output_backlog_rows") == [0]
                   and job.metric("output_sent_rows_total") == [4], "they are sent")
        (place / "more").mkdir()
        job.write(f'{body}\njob:text_file_stream("more"):to_postgres {{ table = "t", '
                  f'url = "postgres://127.0.0.1:{closed.getsockname()[1]}/d" }}')
        job.command("reload").exits(1).says("previous script keeps running", "onnect")
        check_equal([job.metric(f"output_{name}_rows_total") for name in ("sent", "refused")],
                    [[4], [1]], "the counts")
        job.shows("rows_refused", "1 row was refused.*not two")


def test_a_web_server_that_was_down_is_not_up_because_of_a_reload(place):
    is_silent, is_asked, ended = threading.Event(), threading.Event(), threading.Event()

    def answer(request):
        if is_silent.is_set():
            is_asked.set()
            ended.wait(WAIT_S)
        request.answer(503)
    with serve(answer) as server:
        body = post_to(server, 'timeout = "1h"')
        job = Watched(place, body)
        add_numbers(place, 0, 5)
        job.shows("output_down", "503")
        is_silent.set()
        wait_until(is_asked.is_set, "a request hangs")
        is_asked.clear()
        job.write(body + " -- changed")
        job.command("reload").exits(0)
        wait_until(is_asked.is_set, "the new script sends it again")
        check_equal(job.metric("output_up"), [0], "the metric")
        ended.set()


def test_metrics_are_utf8_whatever_a_folder_is_called(place):
    (place / "caf\udce9").mkdir()
    job = Watched(place, r'job:text_file_stream("caf\233"):to_files("out")')
    check_equal(job.metric("source_up", 'id="text_file_stream:caf\ufffd"'), [1], "the metric")
