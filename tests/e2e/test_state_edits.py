"""`tidemill state` with --set, --delete, --import and --export."""
import json
import signal

import pytest

import jobs
import kept_past
from harness import DEBUG, check, check_equal, wait_until
from past_jobs import Job, lines_of

SUMS = """events:key_by("k"):map_with_state(function(k, e, state)
   state:update((state:get() or 0) + e.n)
   return { k, state:get() }
end):named("sums"):to_files("out")"""


def rows(place):
    return [json.loads(line) for line in jobs.lines_out(place)]


def exported(job, *words):
    """The lines that have a key."""
    lines = map(json.loads, job.ask("state", *words, "--export", "-").exits(0).out.splitlines())
    return [line for line in lines if "key" in line]


def values(job):
    return {line["key"]: line["value"] for line in exported(job)}


def give(job, records):
    (job.feed if job.running else job.once)(records)


@pytest.mark.gate("stopped")
@pytest.mark.parametrize("how", ["stopped", "running"])
def test_the_job_goes_on_from_an_edit_and_a_fork_repeats_it(place, how):
    job = Job(place, SUMS)
    if how == "running":
        job.start()
    give(job, [{"k": k, "n": 1} for k in ("a", "b", "7", 8)])
    job.ask("state", "sums", "a", "--set", "100").exits(0).says('"sums": 1 key set, in batch')
    job.ask("state", "sums", "b", "--delete").exits(0).says("1 key deleted")
    job.ask("state", "sums", "b", "--delete").exits(1).says("there is no state of b")
    job.ask("state", "sums", "7", "--set", "70").exits(0)
    place.write("more.jsonl", lines_of([{"key": 8, "value": 80}, {"key": "c", "value": 300}]))
    job.ask("state", "--import", "more.jsonl").exits(0).says("2 keys set")
    check_equal(job.ask("state", "sums", "a").exits(0).out, b'"a"  100\n', "the state")
    give(job, [{"k": k, "n": 1} for k in ("a", "b", "7", 8, "c")])
    wanted = {"a": 101, "b": 1, "7": 71, 8: 81, "c": 301}
    wait_until(lambda: len(rows(place)) == 9, "the rows are published")
    check_equal(dict(rows(place)), wanted, "the last rows")
    history = job.ask("history").exits(0).out.decode()
    check(all(f'state "sums": {said}' in history
              for said in ("1 key set", "1 key deleted", "2 keys set")), "{}", history)
    check_equal(job.check()["rows"], 9, "rows of the past")
    renamed = job.save(SUMS.replace('"sums"', '"totals", { was = "sums" }'), "new.lua")
    said = job.ask("diff", renamed, "--since", "all").exits(0, 1).out
    check(b" 9 same\n" in said and b"left out" not in said, "{}", said)


def test_a_repair_keeps_an_edit(place):
    job = Job(place, SUMS.replace("+ e.n", "- e.n"))
    job.once([{"k": "a", "n": 1}, {"k": "b", "n": 1}])
    job.ask("state", "sums", "a", "--set", "100").exits(0)
    job.once([{"k": "a", "n": 2}, {"k": "b", "n": 2}])
    job.ask("state", "sums", "c", "--set", "5").exits(0)
    job.reload(SUMS, "--since", "all", "--yes")
    check_equal(values(job), {"a": 102, "b": 3, "c": 5}, "the state")
    job.once([{"k": "c", "n": 1}])
    job.check()


def test_a_paused_job_is_edited_at_once_and_its_workers_forget_a_deleted_set(place):
    job = Job(place, 'events:key_by("k"):running():distinct("n"):named("sets"):to_files("out")',
              'batch = "20ms", workers = 1').start()
    same = [{"k": "a", "n": n} for n in range(3)]
    job.feed(same)
    job.ask("pause").exits(0)
    job.ask("state", "sets", "a", "--delete").exits(0)
    check_equal(values(job), {}, "the state")
    job.ask("resume").exits(0)
    job.feed(same)
    check_equal(values(job), {"a": {"count": 3, "values": [0, 1, 2]}}, "the state")
    job.check()


TIMERS = """events:event_time("t", { unit = "ms", idle = "never" }):key_by("k")
   :map_with_state(function(k, e, state)
      if not e then return { k, state.woke_for, state:get().n } end
      state:update({ n = 1, id = e.id, raw = "\\255", none = mill.null })
      state:wake_at(e.t + 5000, "bell")
   end):named("bells"):to_files("out")"""


@pytest.mark.gate
def test_timers_are_shown_and_stay_when_a_value_is_changed(place):
    job = Job(place, TIMERS)
    job.once([{"k": k, "t": 1000, "id": 2**63 + 1} for k in "abc"], "--keep-open")
    value = {"n": 1, "id": 2**63 + 1, "raw": {"$bytes": "/w=="}, "none": None}
    lines = {line["key"]: line for line in exported(job)}
    check_equal((lines["a"]["value"], lines["a"]["timers"]),
                (value, [{"at": 6000, "name": "bell"}]), "the export")
    check(job.ask("state", "bells", "a").exits(0).out.endswith(
        b'  {"timers":[{"at":6000,"name":"bell"}]}\n'), "no timer is shown")
    job.ask("state", "bells", "a", "--set", '{"n": 2}').exits(0)
    place.write("in.jsonl", lines_of([{**lines["b"], "timers": []}]))
    job.ask("state", "--import", "in.jsonl").exits(2).says("only its key and its value")
    place.write("in.jsonl", lines_of([{**lines["b"], "value": {**value, "n": 3}},
                                      {**lines["b"], "key": "copy"},
                                      {"key": "c", "value": value}]))
    job.ask("state", "--import", "in.jsonl").exits(0)
    job.once([{"k": "d", "t": 60000}], "--keep-open")
    check_equal(sorted(rows(place)), [["a", "bell", 2], ["b", "bell", 3], ["copy", "bell", 1]],
                "the timers' rows")


@pytest.mark.gate
def test_an_imported_row_gives_way_to_a_record_of_its_time(place):
    body = """events:event_time("t", { unit = "ms", max_delay = "1h" }):key_by("k")
   :map_values(function(e) return e.v end):latest():to_stdout()"""
    job = Job(place, body)
    job.once([{"k": "a", "t": 5000, "v": v} for v in ("older", "old")], "--keep-open")
    job.ask("state", "--export", "all.jsonl").exits(0)
    (place / "in/0001.jsonl").unlink()
    other = Job(place, body, name="other")
    place.run("state", "--data", other.data, "--import", "all.jsonl").exits(0)
    other.once([{"k": "a", "t": 5000, "v": "new"}])
    check_equal(values(other), {"a": "new"}, "the rows")


@pytest.mark.gate("left_first")
@pytest.mark.parametrize("order", ["left first", "right first"])
def test_a_join_shows_the_same_whichever_side_came_first(place, order):
    """Only a side that is given without a partner needs to know that it has one."""
    job = Job(place, """local timed = events:event_time("t", { unit = "ms", max_delay = "1s" })
local function side(name) return timed:filter(function(e) return e.side == name end):key_by("k") end
side("left"):left_outer_join(side("right"), { within = "1m" }):to_files("out")""")
    for side in sorted(["left", "right"], reverse=order == "right first"):
        job.once([{"k": "a", "t": 5000, "side": side}], "--keep-open")
    check_equal({side: record.get("matched") for side, (record,) in values(job)["a"].items()},
                {"left": True, "right": None}, "which records are shown as matched")


BESIDE_A_JOIN = {
    "another outer join": 'side("left"):left_outer_join(side("right"), { within = "1h" }):to_files("other")',
    "a slower event time": 'events:event_time("t", { unit = "ms", max_delay = "1h" }):to_files("other")',
}


@pytest.mark.parametrize("beside", BESIDE_A_JOIN)
def test_a_join_does_not_show_what_has_expired(place, beside):
    """The record of 100 s stays in the store until its key is met again, or ends."""
    job = Job(place, """local timed = events:event_time("t", { unit = "ms", max_delay = "1s" })
local function side(name) return timed:filter(function(e) return e.side == name end):key_by("k") end
side("left"):join(side("right"), { within = "10s" }):named("near"):to_files("out")
""" + BESIDE_A_JOIN[beside])
    job.once([{"k": "a", "t": t, "side": "right"} for t in (100000, 108000)], "--keep-open")
    job.once([{"k": "b", "t": 112000, "side": "right"}], "--keep-open")
    shown = {line["key"]: [r["time"] for r in line["value"]["right"]] for line in exported(job, "near")}
    check_equal(shown, {"a": [108000], "b": [112000]}, "the times of the records that are shown")


def test_a_window_is_set_and_then_counts_on(place):
    job = Job(place, 'events:event_time("t", { unit = "ms" }):key_by("k"):tumbling("1m"):count()'
                     ':named("minutes"):map(function(k, n, w) return { k, w.start_ms, n } end)'
                     ':to_files("out")')
    job.once([{"k": "a", "t": 1000}, {"k": "a", "t": 130000}], "--keep-open")

    def set_windows(*pairs):
        return job.ask("state", "minutes", "a", "--set",
                       json.dumps([{"start": start, "value": n} for start, n in pairs]))

    set_windows((0, 5)).exits(2).says("the window that starts at 0 has closed")
    set_windows((120000, 10), (6000000, 20)).exits(0)
    job.once([{"k": "a", "t": 131000}, {"k": "a", "t": 6000001}])
    check_equal(rows(place), [["a", 0, 1], ["a", 120000, 11], ["a", 6000000, 21]], "the rows")


@pytest.mark.gate
def test_an_old_export_does_not_take_the_watermark_back(place):
    job = Job(place, 'events:event_time("t", { unit = "ms" }):key_by("k")'
                     ':tumbling("1m", { fill = 0, fill_for = "2m" }):count()'
                     ':map(function(k, n, w) return { k, w.start_ms, n } end):to_files("out")')
    job.once([{"k": "a", "t": 1000}, {"k": "a", "t": 70000}], "--keep-open")
    job.ask("state", "--export", "old.jsonl").exits(0).says("old.jsonl has 1 key")
    job.once([{"k": "b", "t": 600000}], "--keep-open")
    before = rows(place)
    job.ask("state", "--import", "old.jsonl").exits(0).says("later than the export's")
    job.once([{"k": "b", "t": 610000}])
    check_equal(rows(place), before + [["b", 600000, 2]], "the rows")
    check_equal([line["key"] for line in exported(job) if "value" in line], [], "keys with panes")


@pytest.mark.gate
def test_a_file_with_wrong_lines_changes_nothing(place):
    job = Job(place, SUMS)
    job.once([{"k": "a", "n": 1}])
    place.write("in.jsonl", lines_of([{"key": "a", "value": 2}, "{", {"key": "b", "vlaue": 2},
                                      *["[]"] * 6]))
    job.ask("state", "--import", "in.jsonl").exits(2).says(
        "in.jsonl:2: this is not JSON", "in.jsonl:3: a line with a key must", "8 lines are wrong",
        "nothing was changed")
    with open(place / "large.jsonl", "wb") as file:
        file.truncate(257 << 20)
    job.ask("state", "--import", "large.jsonl").exits(1).says("more than 256 MiB.*split -C")
    check_equal(values(job), {"a": 1}, "the state")
    place.run("state", "other", "--import", "in.jsonl").exits(2).says("no batch of the job has run")
    check(not jobs.data_of(place, "other").exists(), "a data directory was left")


@pytest.mark.parametrize("failpoint", ["commit_before_write", "commit_after_write"])
def test_an_import_that_is_killed_is_there_whole_or_not_at_all(place, failpoint):
    job = Job(place, SUMS)
    job.once([{"k": 0, "n": 1}])
    place.write("in.jsonl", lines_of({"key": k, "value": 5} for k in range(2000)))
    end = job.ask("state", "--import", "in.jsonl", program=DEBUG, may_die=True,
                  env={"TIDEMILL_FAILPOINT": f"{failpoint}:kill@1"})
    check_equal(end.code, -signal.SIGKILL, "how it ended")
    job.once([{"k": 0, "n": 1}]).says_not("past")
    is_there = failpoint == "commit_after_write"
    check_equal(values(job), {k: 5 + (k == 0) for k in range(2000)} if is_there else {0: 2},
                "the state")
    check_equal(job.check()["rows"], 2, "rows of the past")
    kept_past.check_whole(job.data)


@pytest.mark.quick
def test_top_keys_shows_the_keys_that_wait_for_their_window(place):
    """Filled gaps come late, so top_keys holds the results that it has."""
    job = Job(place, """events:event_time("t", { unit = "ms", max_delay = "0ms" }):key_by("k")
   :tumbling("1s", { fill = 0, fill_for = "5s", fill_gaps_only = true }):count()
   :top_keys(2):named("best"):to_files("out")""")
    job.once([{"k": "b", "t": 100}, {"k": "a", "t": 200}, {"k": "a", "t": 300}, {"k": "c", "t": 1500}],
             "--keep-open")
    (line,) = exported(job, "best")
    check_equal([window["value"] for window in line["value"]], [[["a", 2], ["b", 1]]], "keys and scores")


def test_an_imported_decimal_is_the_key_of_the_equal_number_in_v2(place):
    job = Job(place, SUMS)
    place.write("job.lua", (place / "job.lua").read_text().replace('"tidemill"', '"tidemill.v2"'))
    job.once([{"k": 7, "n": 1}])
    place.write("more.jsonl", lines_of([{"key": {"$decimal": "7.00"}, "value": 70},
                                        {"key": ["a", {"$decimal": "1.5"}], "value": 15}]))
    job.ask("state", "--import", "more.jsonl").exits(0)
    job.once([{"k": 7, "n": 1}])
    found = sorted((line["value"], line["key"]) for line in exported(job))
    check_equal(found, [(15, ["a", 1.5]), (71, 7)], "the state")


@pytest.mark.parametrize("value, code", [("mill.decimal(e.n)", 2), ("e.n", 0)])
def test_v2_imports_no_distinct_decimals_of_the_first_edition(place, value, code):
    job = Job(place, 'events:key_by("k"):running():summarize { n = mill.distinct(function(e) '
                     f'return {value} end) }}:named("sets"):to_files("out")')
    job.once([{"k": "a", "n": 7}])
    job.ask("state", "--export", "first.jsonl").exits(0)
    place.write("job.lua", (place / "job.lua").read_text().replace('"tidemill"', '"tidemill.v2"'))
    place.run("run", "--once", "--reset-state", "sets", "job.lua").exits(0)
    job.once([{"k": "b", "n": 7}])
    job.ask("state", "--export", "second.jsonl").exits(0)
    for name, wanted in (("first.jsonl", code), ("second.jsonl", 0)):
        lines = (place / name).read_text().splitlines(keepends=True)
        place.write("keys.jsonl", "".join(line for line in lines if '"key":' in line))
        for file in ("keys.jsonl", name):
            end = job.ask("state", "--import", file).exits(wanted)
            (end.says if wanted else end.says_not)("distinct values may be decimals")
