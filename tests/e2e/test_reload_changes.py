"""What a reload may change in a running job besides functions: operators, sources, workers, batches."""
import collections

import jobs
import oracle
import reloading
from harness import DEBUG, check, check_equal
from reloading import COUNTED, STATES, Live, check_totals, check_windows, totals


def test_a_dropped_state_begins_anew(place):
    with Live(place, COUNTED) as job:
        job.reload("", "--drop-state", "map_with_state")
        job.reload(COUNTED)
        job.stop()
    batches = job.check()
    wanted = [row for scripts in ((1,), (3,)) for _, rows in
              totals({epoch: batch for epoch, batch in batches.items() if batch[0] in scripts})
              for row in rows]
    check_equal(sorted(oracle.part_rows(place / "out")), sorted(wanted), "rows")


def test_the_number_of_workers_and_the_interval_may_change(place):
    with Live(place, STATES, "workers = 1", feed=reloading.File) as job:
        for options in "workers = 3", "batch = '50ms', workers = 2", "batch = '5ms'":
            job.reload(options=options)
        job.reload(None, "--option", "workers=4")
        job.stop()
    check_totals(place, job.check())
    jobs.run_once(place).exits(0)
    check_windows(place, job.flow.lines)


def test_made_values_go_on(place):
    """A script may also take more of them a second."""
    body = """job:rate_stream{rows_per_second = SPEED}:map(function(e) return e.value end)
       :to_files("values")"""
    with Live(place, body.replace("SPEED", "3000")) as job:
        for _ in range(3):
            job.reload()
        job.wait(lambda: len(oracle.part_rows(place / "values")) > 100, "more than 100 values")
        job.stop()
    job.check()
    values = oracle.part_rows(place / "values")
    check_equal(values, list(range(len(values))), "values")
    check(len(values) > 100, "there are hardly any: {}", len(values))


def test_a_queue_is_not_begun_again(place):
    body = "job:queue_stream({{1, 2}, {3}, {4}}):to_files('queue')"
    with Live(place, body) as job:
        for _ in range(3):
            job.reload()
        job.stop()
    job.check()
    check_equal(oracle.part_rows(place / "queue"), [1, 2, 3, 4], "values")


def test_a_source_goes_and_comes_back(place):
    """What its log has is read then."""
    listened = "job:listen('unix://other.sock'):to_files('other', {format = 'text'})"
    with Live(place, listened) as job:
        client = reloading.Client(place)
        client.path = place / "other.sock"
        client.started(job.running)
        sent = [b"line %d" % n for n in range(3000)]
        client.socket.sendall(b"".join(line + b"\n" for line in sent))
        job.wait(lambda: oracle.received_bytes(jobs.data_of(place)) or (place / "other").exists(),
                 "lines are received")
        job.reload("")
        check_equal(client.socket.recv(10), b"", "what the client hears")
        job.reload(listened)
        other = reloading.Client(place)
        other.path = client.path
        other.started(job.running)
        other.socket.sendall(b"the last\n")
        job.wait(lambda: b"the last" in oracle.part_bytes(place / "other"), "the last line")
        job.stop()
    job.check()
    came = oracle.part_bytes(place / "other").splitlines()
    check_equal(came[-1], b"the last", "the last line")
    check(came[:-1] == sent[:len(came) - 1], "what came is not how the client began")


def test_a_script_that_fails_later_ends_the_job_as_it_would_without_a_reload(place):
    """After its first minute there is no way back; the next start is right."""
    late = STATES + """
    job:text_file_stream("late"):map(function() error("no tide") end):to_files("late_out")"""
    (place / "late").mkdir()
    short_minute = {"program": DEBUG, "env": {"TIDEMILL_TEST_FALLBACK_MS": "1"}}
    with Live(place, STATES, feed=reloading.File, **short_minute) as job:
        job.reload(late, options="on_error = 'fail'")
        job.goes_on()
        job.goes_on()
        place.write("late/1", "1\n")
        job.running.wait().exits(1).says("no tide")
        job.flow.end()
        job.save(late.replace('error("no tide")', "return 1"))
        jobs.run_once(place).exits(0)
    check_totals(place, job.check())
    check_windows(place, job.flow.lines)
    check_equal(oracle.part_rows(place / "late_out"), [1], "rows")


def test_a_side_table_is_read_anew(place):
    body = """local names = mill.table("names.csv", {key = "key"})
    lines:map(function(line)
       local row = names[line:match("^%S+")]
       return row and row.name or "none"
    end):to_files("names")"""
    place.write("names.csv", "key,name\nk1,ann\n")
    with Live(place, body) as job:
        place.write("more.csv", "key,name\nk1,bob\nk2,eve\n")
        job.reload(body.replace("names.csv", "more.csv"))
        job.stop()
    batches = job.check()
    known = {1: {b"k1": b"ann"}, 2: {b"k1": b"bob", b"k2": b"eve"}}
    wanted = collections.Counter(known[number].get(line.split()[0], b"none")
                                 for number, lines in batches.values() for line in lines)
    oracle.check_same_counts(collections.Counter(oracle.part_rows(place / "names")), wanted, "names")
