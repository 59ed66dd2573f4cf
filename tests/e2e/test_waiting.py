"""What waits for input that is not read yet, and what `why` says of it. tests/sim has the files."""
import gzip
import json
import os
import re
import time

import pytest

import control
import oracle
from harness import check, check_equal, wait_until
from past_jobs import Job, SteppedJob, lines_of

JOIN = 'events:key_by("id"):join(%s:key_by("id"):latest()):keys():to_files("out")'
FILES = 'job:file_stream("rows", {format = "json", max_records_per_batch = 2}):named("rows")'
PAGES = """job:from(mill.connector { name = "pages", read = function(o, last, net, give)
    if %s then error("the server is down") end
    if last == 6 then return net.sleep("1h") end
    net.pause("200ms")
    if not last then return give({ { id = 1 }, { id = 2 }, { id = 3 }, { id = 4 } }, 4) end
    give({ { id = last + 1 } }, last + 1)
end })"""
NET = 'batch = "20ms", allow = { "net" }'
IDS = [{"id": i} for i in range(1, 7)]


def rows(place):
    return [json.loads(line) for line in oracle.part_bytes(place / "out").splitlines()]


def why(job):
    return job.ask("why").exits(0).out.decode()


def count_of(job, name):
    return sum(o.get(name, 0) for o in json.loads(job.ask("stats", "--json").exits(0).out)["operators"])


def untimely(job):
    return count_of(job, "untimely")


def in_edition(edition, job):
    text = (job.place / "job.lua").read_text()
    if edition == "2":
        text = text if "events:" in text else re.sub("local events = .*", "", text)
        job.place.write("job.lua", text.replace('"tidemill"', '"tidemill.v2"'))
    return job


@pytest.mark.gate
def test_events_wait_for_a_table_over_a_kill_and_the_past_repeats_it(place):
    os.utime(place.write("rows/1.json", lines_of(IDS)), (1, 1))
    job = SteppedJob(place, JOIN % FILES, 'batch = "1s"')
    job.write(IDS)
    job.start()
    check("waits for the first rows of" in why(job), "{}", why(job))
    check("keeps up" not in why(job), "{}", why(job))
    job.kill()
    job.start().wait_for_batches(3)
    job.stop()
    check_equal(sorted(rows(place)), [1, 2, 3, 4, 5, 6], "the rows")
    check_equal(job.check()["rows"], 6, "rows of the past")


EMPTY = {
    "nothing": (None, 'join(%s, { on = "id", as = "row" })'), "empty_file": ("", "where_in(%s)"),
    "header": ("id\n", "join(%s)"), "fault": ("id\nno number\n", "join(%s)"),
}


@pytest.mark.gate("nothing")
@pytest.mark.parametrize("has", EMPTY)
def test_events_wait_for_the_first_row_of_an_empty_table(place, has):
    text, step = EMPTY[has]
    table = 'job:file_stream("rows", {format = "csv", types = {id = "number"}}):key_by("id"):latest()'
    body = f'events:key_by("id"):{step % table}:keys():to_files("out")'
    job = in_edition("2", SteppedJob(place, body, 'batch = "1s"'))
    (place / "rows").mkdir()
    if text is not None:
        place.write("rows/1.csv", text)
    job.write(IDS)
    job.start().wait_for_batches(2)
    check("has had no record yet" in why(job) and "waits for the first rows" in why(job), "{}", why(job))
    job.kill()
    job.start().wait_for_batches(2)
    place.append("rows/1.csv", ("" if text else "id\n") + "1\n2\n")
    job.wait_for_batches(2)
    check_equal(untimely(job), 0, "the count")
    job.stop()
    check_equal(sorted(rows(place)), [1, 2], "the rows")


@pytest.mark.gate("outer")
@pytest.mark.parametrize("case", ("outer", "other output", "union", "first edition", "max_outage"))
def test_events_that_meet_an_empty_table_are_counted(place, case):
    body = (JOIN % FILES).replace(":join", ":left_outer_join" if case == "outer" else ":join")
    body += ' events:to_files("raw")' if case == "other output" else ""
    body = body.replace(":keys()", ':keys():union(job:queue_stream {})') if case == "union" else body
    job = SteppedJob(place, body, 'batch = "1s"' + (', max_outage = "2s"' if case == "max_outage" else ""))
    (place / "rows").mkdir()
    in_edition("1" if case == "first edition" else "2", job).write(IDS)
    job.start().wait_for_batches(5 if case == "max_outage" else 1)
    check("depends on when they were read: 6" in job.ask("stats").out.decode(), "stats has no count")
    place.write("rows/1.json", lines_of(IDS[:1]))
    job.feed(IDS)
    check_equal(untimely(job), 6, "the count")
    check("has had no record yet" in job.running.running.err(), "no warning")
    job.stop()
    check_equal(len(rows(place)), 12 if case == "outer" else 1, "rows")


@pytest.mark.gate("join")
@pytest.mark.parametrize("step", ("join", "left_outer_join", "where_in"))
def test_events_whose_row_comes_just_after_them_are_counted(place, step):
    place.write("rows/1.json", lines_of(IDS[:1]))
    job = in_edition("2", SteppedJob(place, (JOIN % FILES).replace(":join", ":" + step), 'batch = "1s"'))
    job.start().feed(IDS + IDS)
    check_equal(untimely(job), 0, "the count without their rows")
    check_equal(count_of(job, "filtered"), 0 if "outer" in step else 10, "events without a match")
    place.write("rows/2.json", lines_of(IDS[:3]))
    job.wait_for_batches(3)
    check_equal(untimely(job), 4, "the count")
    check("its row came just after it" in job.running.running.err(), "no warning")
    job.wait_for_batches(61)
    place.write("rows/3.json", lines_of(IDS))
    job.wait_for_batches(4)
    check_equal(untimely(job), 4, "the count after rows that are new")


@pytest.mark.parametrize("step", ("where_not_in(%s)" % FILES, 'join(events:filter("is_row"))'))
def test_rows_that_follow_their_events_by_design_are_no_warning(place, step):
    place.write("rows/1.json", lines_of(IDS[:1]))
    body = f'events:key_by("id"):{step[:-1]}:key_by("id"):latest()):keys():to_files("out")'
    job = in_edition("2", SteppedJob(place, body, 'batch = "1s"')).start()
    job.feed([{"id": 1, "is_row": True}, {"id": 2}])
    place.write("rows/2.json", lines_of(IDS[:2]))
    job.feed([{"id": 2, "is_row": True}])
    job.wait_for_batches(2)
    check_equal(untimely(job), 0, "the count")
    job.stop()
    check(2 in rows(place), "no row of the second key: {}", rows(place))


def test_a_table_that_keeps_its_rows_is_not_empty_with_a_new_source(place):
    place.write("rows/1.json", lines_of(IDS))
    (place / "next").mkdir()
    body = JOIN.replace("latest()", 'latest():named("t")') % 'job:file_stream("%s", {format = "json"})'
    job = in_edition("2", SteppedJob(place, body % "rows", 'batch = "1s"')).start()
    job.stop()
    job.save(body % "next")
    in_edition("2", job).write(IDS)
    job.start().wait_for_batches(1)
    job.stop()
    check_equal(sorted(rows(place)), [1, 2, 3, 4, 5, 6], "the rows")


def test_events_wait_for_the_pages_of_a_connector_of_any_size(place):
    job = Job(place, JOIN % (PAGES % "false"), NET)
    job.write(IDS)
    job.start()
    wait_until(lambda: job.status()["records"] == 12, "all is read")
    job.stop()
    check_equal(sorted(rows(place)), [1, 2, 3, 4, 5, 6], "the rows")


def test_max_outage_ends_the_wait_for_a_table(place):
    body = (JOIN % (PAGES % "true")).replace(":join", ":left_outer_join")
    job = Job(place, body, NET + ', max_outage = "1s"')
    job.write(IDS)
    job.start().running.wait_for_text("its table is not complete after the job's max_outage")
    wait_until(lambda: len(rows(place)) == 6, "the events go on")


def test_after_downtime_only_keys_without_a_waiting_record_expire(place):
    job = Job(place, """job:file_stream("log", {format = "json", max_records_per_batch = 1})
        :key_by("k"):running { ttl = "2s" }:count():updates():to_files("out")""")
    place.write("log/1.json", lines_of({"k": k} for k in ("waits", "gone")))
    place.run("run", "--once", "job.lua").exits(0)
    time.sleep(2.1)
    place.append("log/1.json", lines_of([{"k": "other"}] * 20 + [{"k": "waits"}]))
    job.start()
    wait_until(lambda: len(rows(place)) >= 23, "the backlog is read")
    job.wait_for_batches(2)
    place.append("log/1.json", lines_of([{"k": "gone"}]))
    wait_until(lambda: len(rows(place)) >= 24, "the last record is read")
    check_equal(rows(place)[-2:], [["waits", 2], ["gone", 1]], "the last rows")


@pytest.mark.parametrize("edition", ("1", "2"))
def test_a_duplicate_that_waits_in_downtime_is_counted_and_v2_drops_it(place, edition):
    job = Job(place, """job:file_stream("log", {format = "json", max_records_per_batch = 1})
        :drop_duplicates("k", { within = "2s" }):map("k"):to_files("out")""")
    in_edition(edition, job)
    place.write("log/1.json", lines_of({"k": k} for k in ("waits", "gone")))
    place.run("run", "--once", "job.lua").exits(0)
    place.append("log/1.json", lines_of([{"k": "other"}] * 20 + [{"k": "waits"}, {"k": "end"}]))
    time.sleep(2.1)
    job.start()
    wait_until(lambda: "end" in rows(place), "the backlog is read")
    job.wait_for_batches(2)
    place.append("log/1.json", lines_of([{"k": "gone"}]))
    wait_until(lambda: rows(place)[-1] == "gone", "a key passes again")
    again = ["waits"] if edition == "1" else []
    check_equal(rows(place), ["waits", "gone", "other", *again, "end", "gone"], "the rows")
    check_equal(untimely(job), 1, "the count")
    job.running.wait_for_text('key "waits": it ' + ("went on" if again else "was dropped"))


def test_runs_that_are_further_apart_than_within_drop_nothing(place):
    job = Job(place, 'events:drop_duplicates("k", { within = "200ms" }):map("n"):to_files("out")')
    for n in range(3):
        job.once([{"k": "a", "n": n}])
        time.sleep(1.1)
    check_equal(rows(place), [0, 1, 2], "the rows")


def test_a_slow_page_does_not_end_a_record_of_several_lines(place):
    job = Job(place, r"""job:from(mill.connector { name = "log", format = "text",
        read = function(o, last, net, give)
            if last == 2 then return net.sleep("1h") end
            if last then net.pause("600ms") end
            give(last and " two\nB\n" or "A\n one\n", (last or 0) + 1)
        end }, { record_begins = "^[A-Z]", record_wait = "100ms" })
        :to_files("out", {format = "json"})""", NET)
    job.start()
    wait_until(lambda: "B" in rows(place), "the last record has waited")
    check_equal(rows(place), ["A\n one\n two", "B"], "the records")


def changes(*marks, first=1, op="r"):
    return lines_of({"op": op, "after": {"id": first + i}, "source": {"snapshot": mark}}
                    for i, mark in enumerate(marks))


def add(job, path, text):
    job.place.append(path, text)
    job.wait_for_batches(3)


DEBEZIUM = 'job:file_stream("%s", {format = "json"}):debezium { key = "id" }'
FEW = ':map_keys(|| -> "all"):running():count():alert { when = |n| -> n < 7 }:map("value"):to_files("out")'


@pytest.mark.gate("last-after")
@pytest.mark.parametrize("begins", ("before", "after"))
@pytest.mark.parametrize("end", ("last", "last_in_data_collection", "false"))
def test_no_alert_fires_while_a_snapshot_of_debezium_pauses(place, begins, end):
    half = changes("first", "true", "true")
    place.write("rows/1.json", half if begins == "before" else "")
    job = SteppedJob(place, DEBEZIUM % "rows" + FEW, 'batch = "1s"')
    add(job.start(), "rows/1.json", "" if begins == "before" else half)
    check("its table is not complete yet" in why(job), "{}", why(job))
    job.kill()
    job.start().wait_for_batches(3)
    rest = changes("true", "true", first=4) + changes(end, first=6, op="c" if end == "false" else "r")
    add(job, "rows/1.json", rest)
    job.stop()
    check_equal(rows(place), [6], "the values of alerts")
    job.check()


@pytest.mark.gate
def test_events_wait_for_a_table_that_the_snapshot_has_not_reached(place):
    place.write("first/1.json", changes("first", "last_in_data_collection"))
    place.write("second/1.json", "")
    join = f'events:key_by("id"):join({DEBEZIUM % "second"}):keys():to_files("out")'
    job = SteppedJob(place, DEBEZIUM % "first" + ":to_stdout() " + join, 'batch = "1s"')
    job.write(IDS)
    job.start().wait_for_batches(3)
    add(job, "second/1.json", changes("first_in_data_collection", "true", "true"))
    add(job, "second/1.json", changes("true", "true", "last", first=4))
    job.stop()
    check_equal(sorted(rows(place)), [1, 2, 3, 4, 5, 6], "the rows")


@pytest.mark.gate("modern")
@pytest.mark.parametrize("marks", ("modern", "old"))
def test_the_rows_of_unread_tables_tell_how_far_a_snapshot_is(place, marks):
    def of(name, *more):
        return changes(*more).replace('"snapshot"', f'"table": "{name}", "snapshot"')
    first, last = (f"{end}_in_data_collection" if marks == "modern" else "true" for end in ("first", "last"))
    place.write("rows/1.json", of("before", first, last))
    own = (DEBEZIUM % "rows").replace('"id"', '"id", table = "own"')
    job = SteppedJob(place, f'events:key_by("id"):join({own}):keys():to_files("out")', 'batch = "1s"')
    job.write(IDS)
    job.start().wait_for_batches(3)
    check("marks as the last" in why(job), "{}", why(job))
    add(job, "rows/1.json", of("own", first, *["true"] * 4, last))
    add(job, "rows/1.json", of("after", first, "last"))
    job.stop()
    check_equal(sorted(rows(place)), [1, 2, 3, 4, 5, 6], "the rows")


@pytest.mark.gate
def test_an_empty_table_is_complete_when_the_snapshot_is_over(place):
    place.write("first/1.json", changes("first", "last_in_data_collection"))
    place.write("second/1.json", changes("first_in_data_collection", "last"))
    place.write("empty/1.json", "")
    others = "".join(DEBEZIUM % name + ":to_stdout() " for name in ("first", "second"))
    join = f'events:key_by("id"):left_outer_join({DEBEZIUM % "empty"}):keys():to_files("out")'
    job = SteppedJob(place, others + join, 'batch = "1s"')
    job.write(IDS)
    job.start().wait_for_batches(2)
    job.stop()
    check_equal(sorted(rows(place)), [1, 2, 3, 4, 5, 6], "the rows")


@pytest.mark.gate
def test_rows_of_another_partition_may_follow_the_last_row_of_a_snapshot(place):
    place.write("rows/1.json", "")
    rows_of = DEBEZIUM.replace('"json"', '"json", max_records_per_batch = 2') % "rows"
    job = SteppedJob(place, rows_of + FEW, 'batch = "1s"').start()
    add(job, "rows/1.json", changes("last") + changes("first", *["true"] * 4, first=2))
    job.wait_for_batches(2)
    job.stop()
    check_equal(rows(place), [6], "the values of alerts")


@pytest.mark.parametrize("how", ("--rebuild", "--since=all"))
def test_a_rebuild_within_a_snapshot_goes_on_waiting(place, how):
    place.write("rows/1.json", changes("first", "true", "true"))
    job = Job(place, DEBEZIUM % "rows" + FEW).start()
    job.reload(DEBEZIUM.replace('"id" }', '{ "id", "id" } }:named("again")') % "rows" + FEW, how, "--yes")
    job.wait_for_batches(5)
    place.append("rows/1.json", changes("true", "true", "last", first=4))
    wait_until(lambda: rows(place), "the alert fires")
    check_equal(rows(place), [6], "the values of alerts")


def test_max_outage_ends_the_wait_for_the_end_of_a_snapshot(place):
    place.write("rows/1.json", changes("first", "true"))
    job = Job(place, DEBEZIUM % "rows" + FEW, 'batch = "20ms", max_outage = "1s"').start()
    wait_until(lambda: rows(place) == [2], "the alert fires")
    job.wait_for_batches(5)
    check("is not complete" not in why(job), "{}", why(job))
    job.running.wait_for_text("its table is not complete after the job's max_outage")


@pytest.mark.gate
def test_a_run_that_ends_within_a_snapshot_warns(place):
    Job(place, "events:to_stdout() " + DEBEZIUM % "rows" + ':to_files("out")')
    place.write("rows/1.json", changes("first", "true"))
    place.run("run", "--once", "job.lua").exits(0).says("ends within a snapshot")
    place.append("rows/1.json", changes("last", first=3))
    place.run("run", "--once", "job.lua").exits(0).says_not("warning")


def test_a_quiet_source_does_not_make_a_backlog_wait_for_the_interval(place):
    job = Job(place, 'events:filter(|| -> false):to_stdout() '
              'job:text_file_stream("quiet"):to_stdout()', 'batch = "1h", batch_bytes = "64KiB"')
    place.write("quiet/1.txt", "")
    job.write([{"text": "x" * 90}] * 10_000)
    place.start("run", "job.lua")
    control.wait_for_job(job.data)
    wait_until(lambda: job.status()["records"] > 9000, "the backlog is read")


def test_why_says_how_far_a_limited_source_is_behind(place):
    job = Job(place, """job:file_stream("log", {format = "json", max_records_per_batch = 1})
        :named("log"):key_by("k"):running { ttl = "1h" }:count():to_stdout()""")
    place.write("log/1.json", lines_of([{"k": "a"}] * 100_000))
    job.start()
    wait_until(lambda: "left to read; the script limits its batches" in why(job), "why says it")
    check("that much later" in why(job) and "keeps up" not in why(job), "{}", why(job))


@pytest.mark.gate
def test_after_a_start_events_wait_for_the_backlog_of_their_table(place):
    job = SteppedJob(place, JOIN % FILES, 'batch = "1s"')
    place.write("rows/0.json", "")
    job.start().stop()
    os.utime(place.write("rows/1.json", lines_of(IDS)), (1, 1))
    job.write(IDS)
    job.start().wait_for_batches(3)
    job.stop()
    check_equal(sorted(rows(place)), [1, 2, 3, 4, 5, 6], "the rows")


@pytest.mark.gate
def test_no_alert_fires_on_a_count_of_half_a_table(place):
    os.utime(place.write("rows/1.json", lines_of(IDS)), (1, 1))
    job = SteppedJob(place, FILES + """:key_by("id"):latest():map_keys(|| -> "all"):running()
        :count():alert { when = |n| -> n < 7 }:map("value"):to_files("out")""", 'batch = "1s"')
    job.start().wait_for_batches(4)
    job.stop()
    check_equal(rows(place), [6], "the values of alerts")


@pytest.mark.gate
def test_ties_keep_their_order_when_a_source_is_removed(place):
    body = 'job:file_stream("pay", {format = "json"}):named("pay"):event_time("t"):key_by("id")' \
           ':latest():named("last"):updates():map(|_, e| -> e.is):to_files("out")'
    job = Job(place, 'events:named("other"):filter(|| -> false):to_stdout() ' + body)
    for status in "created", "paid":
        place.write("pay/.keep", "")
        place.append("pay/1.json", lines_of([{"id": 1, "t": 1_700_000_000_000, "is": status}]))
        place.run("run", "--once", "--keep-open", "job.lua").exits(0)
        job.save(body)
    check_equal(rows(place), ["created", "paid"], "the rows")


def test_events_wait_for_a_compressed_table_whose_copy_stalls(place):
    packed = gzip.compress(lines_of(IDS).encode())
    place.write("rows/1.gz", packed[:30])
    job = Job(place, JOIN % FILES)
    job.write(IDS)
    job.start().running.wait_for_text("is not a valid .gz file")
    job.wait_for_batches(5)
    place.append("rows/1.gz", packed[30:])
    wait_until(lambda: len(rows(place)) == 6, "all events are joined")


def test_a_steady_feed_of_compressed_files_closes_windows(place):
    job = Job(place, """events:event_time("t", {idle = "300ms"}):key_by("k"):tumbling("1s"):count()
        :to_files("out")""", 'batch = "200ms"').start()
    seconds = iter(range(1_700_000_000, 1_800_000_000))

    def add_file():
        second = next(seconds)
        line = lines_of([{"k": 1, "t": second * 1000}])
        place.write(".new", gzip.compress(line.encode())).rename(place / f"in/{second}.gz")
        return len(rows(place)) >= 10
    wait_until(add_file, "windows close", pause_s=0.05)
    check("late" not in job.running.err(), "{}", job.running.err())


def test_half_a_line_does_not_put_off_a_silence_for_long(place):
    place.write("in/1.json", '{"k":"a"}\n{"k":')
    Job(place, 'events:key_by("k"):alert {silent_after = "1s"}:map("key"):to_files("out")').start()
    wait_until(lambda: rows(place) == ["a"], "the key falls silent")


def test_another_backlog_does_not_lift_a_limit(place):
    job = Job(place, 'events:filter(|| -> false):to_stdout() ' + FILES + ':to_files("out")',
              'batch = "1h", batch_bytes = "64KiB"')
    os.utime(place.write("rows/1.json", lines_of(IDS)), (1, 1))
    job.write([{"text": "x" * 90}] * 10_000)
    place.start("run", "job.lua")
    control.wait_for_job(job.data)
    wait_until(lambda: job.status()["records"] > 9000, "the backlog is read")
    check_equal(rows(place), IDS[:2], "the rows of the limited source")
