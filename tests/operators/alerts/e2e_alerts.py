"""Alerts: their rows in whatever batches and runs, in silence, and after the script has changed."""
import collections
import json
import random
import re
import urllib.request

import pytest

import alerts_oracle
import control
import jobs
import oracle
import stepping
from harness import check, check_equal, wait_until

BY_CLOCK = "without event time"
T0 = 1700000040000
ABOVE_90 = "when = function(v) return v > 90 end"


def write_job(place, options, timed="idle = '1s'", before="", row="a", batch=""):
    """@param timed: options of event_time; or BY_CLOCK"""
    time = "" if timed == BY_CLOCK else f":event_time('t', {{unit = 'ms', {timed}}})"
    jobs.script(place, f"""{before}
local pairs = job:file_stream('in', {{format = 'json', {batch}}}){time}
   :map_to_pair(function(e) return e.k, e.v end)
pairs:alert{{{options}}}:map(function(a) return {row} end):to_files('out')""", 'batch = "20ms"')


def add(place, *records):
    """@param records: (key, ms after T0, value)"""
    (place / "in").mkdir(exist_ok=True)
    place.append("in/a.json", "".join(json.dumps({"k": k, "t": T0 + t, "v": v}) + "\n"
                                      for k, t, v in records))


class Rows:
    """Gives the rows that are new since the last call, as "KEY STATUS [REASON]", by key."""

    def __init__(self, place):
        self.place, self.seen, self.new = place, 0, []

    def take(self):
        rows = [json.loads(line) for line in jobs.lines_out(self.place)]
        self.new, self.seen = sorted(rows[self.seen:], key=lambda r: r["key"]), len(rows)
        return [" ".join(r[name] for name in ("key", "status", "reason") if name in r)
                for r in self.new]

    def after_run(self, *options):
        jobs.run_once(self.place, "job.lua", *options).exits(0).says_not("late")
        return self.take()

    def after_batches(self, job, count):
        job.advance(count)
        return self.take()

    def wait_for(self, count):
        wait_until(lambda: (self.place / "out").exists()
                   and len(jobs.lines_out(self.place)) >= self.seen + count, "the rows come")
        return self.take()


@pytest.mark.gate("1")
@pytest.mark.parametrize("seed", (1, 2, 3, 4))
def test_the_rows_are_those_of_a_plain_loop(place, seed):
    chance = random.Random(seed)
    times = {name: chance.randint(*span) * (seed == 1 or chance.random() < 0.7) for name, span in
             {"hold": (5, 40), "silent": (20, 90), "repeat": (9, 60), "forget": (91, 200)}.items()}
    names = {"hold": "hold", "silent": "silent_after", "repeat": "repeat_every",
             "forget": "forget_after"}
    write_job(place, "when = function(v) return v > 8 end, clear = function(v) return v < 4 end, "
              + ", ".join(f"{names[n]} = '{ms}ms'" for n, ms in times.items() if ms),
              "max_delay = '50ms'", row=f"{{a.key, a.status, a.time - {T0}, a.since - {T0}, a.value}}",
              batch=f"max_records_per_batch = {(5000, 170)[seed % 2]}")
    records = [(0 if n % 3 else chance.randint(1, 40), n // 3 + chance.randint(0, 50),
                chance.randint(0, 15)) for n in range(6000)]
    for part, options in ((records[:2500], ["--keep-open"]), (records[2500:], ["--jit", "off"])):
        add(place, *part)
        jobs.run_once(place, "job.lua", "--option", f"workers={1 + seed % 3}", *options).exits(0)
    came = collections.defaultdict(list)
    for key, *row in map(json.loads, jobs.lines_out(place)):
        came[key].append(row)
    for key, rows in alerts_oracle.rows_by_key(records, **times).items():
        check_equal(came[key], rows, f"the rows of key {key}")


# --- the end of the input ---

@pytest.mark.gate
def test_a_later_run_goes_on_from_the_latest_record(place):
    write_job(place, "silent_after = '1m'")
    rows = Rows(place)
    add(place, ("a", 0, 1), ("b", 1000, 1), ("c", 61000, 1))
    check_equal(rows.after_run(), ["a silent"], "the first run")
    check_equal(rows.after_run(), [], "a run without input")
    add(place, ("b", 61000, 1), ("a", 62000, 1))
    check_equal(rows.after_run(), ["a resolved back"], "the next run")


@pytest.mark.gate
def test_a_watermark_at_the_end_of_a_window_makes_no_key_silent(place):
    def write(comment):
        jobs.script(place, f"""-- {comment}
            local pairs = job:file_stream('in', {{format = 'json'}}):event_time('t'):key_by('k')
            pairs:alert{{silent_after = '1m'}}:to_files('out')
            pairs:tumbling('1d'):count():to_files('days')""")
    add(place, ("a", 0, 1))
    for comment in ("the first run", "a run with another script"):
        write(comment)
        check_equal(Rows(place).after_run(), [], comment)


@pytest.mark.gate
def test_a_record_that_is_ahead_makes_no_other_key_silent(place):
    write_job(place, "silent_after = '1m'", "max_jump = '10m'")
    add(place, *[("a", n, 1) for n in range(500)], ("wrong", 86400000, 1))
    check_equal(Rows(place).after_run(), [], "rows")


@pytest.mark.gate
def test_a_leap_in_time_gives_a_limited_number_of_repeats(place):
    write_job(place, ABOVE_90 + ", repeat_every = '1ms'", row="a.status")
    add(place, ("a", 0, 99), ("a", 10 ** 10, 0))
    jobs.run_once(place).exits(0).says("more than 100000 times repeat_every")
    check_equal(collections.Counter(jobs.lines_out(place)),
                {b'"firing"': 100001, b'"resolved"': 1}, "rows")


# --- silence ---

@pytest.mark.gate("idle_50ms_max_delay_30ms")
@pytest.mark.parametrize("timed", ("idle = '50ms', max_delay = '30ms'", BY_CLOCK))
def test_keys_are_reported_when_all_input_is_silent(place, timed):
    write_job(place, "silent_after = '200ms'", timed)
    rows = Rows(place)
    add(place, ("a", 0, 1), ("b", 10, 1))
    job = stepping.start(place, "job.lua")
    check_equal(rows.after_batches(job, 9), [], "rows before 200 ms have passed")
    check_equal(rows.after_batches(job, 11), ["a silent", "b silent"], "rows")
    check(timed == BY_CLOCK or [r["time"] - T0 for r in rows.new] == [200, 210], "times: {}", rows.new)
    add(place, ("a", 211, 1))
    check_equal(rows.after_batches(job, 8)[0], "a resolved back", "the next row")


@pytest.mark.gate
def test_a_start_without_new_input_reports_silence(place):
    write_job(place, "silent_after = '200ms'", "idle = '50ms'")
    rows = Rows(place)
    add(place, ("a", 0, 1))
    check_equal(rows.after_run(), [], "rows of the first run")
    check_equal(rows.after_batches(stepping.start(place, "job.lua"), 20), ["a silent"], "rows")


@pytest.mark.gate
def test_only_a_live_test_has_silence_and_another_one_says_so(place):
    place.write("job.lua", """local job = require("tidemill").job("job", {batch = "10s"})
        local pairs = job:file_stream("in", {format = "json"}):event_time("t"):key_by("k")
        pairs:alert{silent_after = "10m"}:map("status"):to_stdout()
        pairs:tumbling("1d"):count():to_files("days")
        for _, name in ipairs {"live", "plain"} do
           job:test(name, function(t)
              if name == "live" then t:live() end
              t:input {k = "a", t = "2024-05-01T12:00:00Z"}
              t:advance("10m") t:expect {} t:restart()
              t:advance("2m") t:expect {"silent"}
              t:input {k = "a", t = "2024-05-01T12:12:00Z"}
              t:advance("1m") t:expect {"resolved"} t:expect({}, "days")
           end)
        end
        return job""")
    shown = place.run("test", "job.lua").exits(1).out.decode()
    for text in ("not ok: job.lua: plain", "begin it with t:live()", "# 1 passed, 1 failed"):
        check(text in shown, "{} is not in {}", text, shown)


@pytest.mark.gate("idle_never_idle_forever_so_no_key_is_reported")
@pytest.mark.parametrize("case", (("idle = 'never'", 'idle = "forever", so no key is reported'),
                                  ("max_delay = '5s'", "reported only after 45s")))
def test_a_job_says_when_silence_is_reported_late(place, case):
    write_job(place, "silent_after = '10s'", case[0])
    add(place)
    jobs.run_once(place).exits(0).says(case[1])


# --- changes ---

@pytest.mark.gate("idle_1h")
@pytest.mark.parametrize("timed", ("idle = '1h'", BY_CLOCK))
def test_a_reload_resolves_what_does_not_fire_any_more(place, timed):
    write_job(place, ABOVE_90, timed)
    rows = Rows(place)
    add(place, ("a", 0, 92), ("b", 0, 99), ("c", 1, 0))
    job = stepping.start(place, "job.lua")
    check_equal(rows.after_batches(job, 1), ["a firing", "b firing"], "before")
    write_job(place, ABOVE_90.replace("90", "95"), timed)
    place.run("reload", "job").exits(0)
    check_equal(rows.after_batches(job, 3), ["a resolved changed"], "after")


def test_a_reload_is_refused_only_if_its_function_fails_for_most_kept_values(place):
    write_job(place, ABOVE_90, BY_CLOCK)
    rows = Rows(place)
    add(place, *[(f"k{n:03}", 0, 100 + n) for n in range(100)])
    rows.after_run()
    place.start("run", "job.lua")
    control.wait_for_job(jobs.data_of(place))
    write_job(place, "when = function(v) return v > 109 and v.x end", BY_CLOCK)
    place.run("reload", "job").exits(1).says("fails for 90 of 100")
    write_job(place, "when = function(v) return v > 197 and v.x end", BY_CLOCK)
    place.run("reload", "job").exits(0)
    check_equal(rows.wait_for(98), [f"k{n:03} resolved changed" for n in range(98)], "rows")


@pytest.mark.gate("tonumber_mill.arg_limit")
@pytest.mark.parametrize("limit", (
    "tonumber(mill.arg('limit'))", "tonumber(os.getenv('LIMIT'))", "require 'limit'"))
def test_a_start_with_another_threshold_judges_all_keys(place, limit):
    write_job(place, "when = function(v) return v > limit end", before=f"local limit = {limit}")
    rows = Rows(place)
    add(place, *[(f"k{n:04}", 0, n) for n in range(3000)])
    for value, count, what in ((0, 2999, "firing"), (2000, 2000, "resolved changed"), (2000, 0, "")):
        place.write("limit.lua", f"return {value}")
        options = ["--set", f"limit={value}"] if "mill.arg" in limit else ["--allow", "os"]
        jobs.run_once(place, "job.lua", *options, env={"LIMIT": str(value)}).exits(0)
        check_equal(rows.take(), [f"k{n + 1:04} {what}" for n in range(count)], f"limit {value}")


@pytest.mark.gate
def test_new_rows_of_a_side_table_judge_all_keys(place):
    def write_limits(limit):
        place.write("new.json", f'{{"k":"a","limit":{limit}}}\n{{"k":"b","limit":1}}\n')
        (place / "new.json").rename(place / "limits.json")
    write_job(place, "when = function(v, k) return v > limits[k].limit end", BY_CLOCK,
              before="local limits = mill.table('limits.json', {key = 'k'})")
    rows = Rows(place)
    write_limits(1)
    add(place, ("a", 0, 5), ("b", 0, 5))
    job = stepping.start(place, "job.lua")
    check_equal(rows.after_batches(job, 1), ["a firing", "b firing"], "before")
    write_limits(9)
    check_equal(rows.after_batches(job, 3), ["a resolved changed"], "after")


BAND = ", clear = function(v) return v < 80 end"
# Options before and after; the values of the key a, one each second; what the change gives. The
# latest record of the job is at 10 s.
CHANGES = {
    "the same functions keep a key between them": (
        ABOVE_90 + BAND, ABOVE_90 + BAND + ", forget_after = '1d'", [92, 85], []),
    "a higher threshold resolves a key between them": (
        ABOVE_90 + BAND, ABOVE_90.replace("90", "95") + BAND, [92, 85], ["a resolved changed"]),
    "or keeps it": (ABOVE_90 + BAND, ABOVE_90.replace("90", "95") + BAND, [99, 85, 86], []),
    "the latest value is between them now": (
        ABOVE_90 + BAND, ABOVE_90.replace("90", "95") + BAND, [92], ["a resolved changed"]),
    "clear is removed": (ABOVE_90 + BAND, ABOVE_90, [92, 85], ["a resolved changed"]),
    "when is removed": (ABOVE_90, "silent_after = '1h'", [92], ["a resolved changed"]),
    "when is added": ("silent_after = '1h'", ABOVE_90, [92], ["a firing"]),
    "hold is shorter": (ABOVE_90 + ", hold = '1h'", ABOVE_90 + ", hold = '5s'", [92], ["a firing"]),
    "hold is removed": (ABOVE_90 + ", hold = '1h'", ABOVE_90, [92], ["a firing"]),
    "hold is longer": (ABOVE_90, ABOVE_90 + ", hold = '1h'", [92], ["a resolved changed"]),
    "hold is longer, and over": (ABOVE_90, ABOVE_90 + ", hold = '5s'", [92], []),
    "a pending key is well": (
        ABOVE_90 + ", hold = '1h'", ABOVE_90.replace("90", "95"), [92], []),
    "silent_after is shorter": ("silent_after = '1h'", "silent_after = '5s'", [1], ["a silent"]),
    "silent_after is longer": (
        "silent_after = '5s'", "silent_after = '1h'", [1], ["a resolved changed"]),
    "silent_after is removed": (
        "silent_after = '5s'", ABOVE_90, [92], ["a resolved changed", "a firing"]),
    "repeat_every is added": (ABOVE_90, ABOVE_90 + ", repeat_every = '1s'", [92], ["a firing"]),
    "forget_after is added": (
        ABOVE_90, ABOVE_90 + ", forget_after = '5s'", [92], ["a resolved forgotten"]),
    "a function that fails changes nothing": (
        ABOVE_90, "when = function(v) return v.x > 1 end", [92], []),
}


@pytest.mark.gate("the_same_functions_keep_a_key_between_them")
@pytest.mark.parametrize("name", tuple(CHANGES))
def test_a_change_is_right_for_keys_with_a_state(place, name):
    before, after, values, wanted = CHANGES[name]
    rows = Rows(place)
    add(place, *[("a", 1000 * n, v) for n, v in enumerate(values)], ("z", 10000, 0))
    write_job(place, before)
    rows.after_run()
    write_job(place, after)
    check_equal(rows.after_run(), wanted, "rows of the change")
    check(all(r["time"] == T0 + 10000 for r in rows.new), "times: {}", rows.new)
    check_equal(len(jobs.letters_of(place)), "fails" in name, "dead letters")


@pytest.mark.gate
def test_what_is_due_later_follows_the_new_durations(place):
    rows = Rows(place)
    add(place, ("a", 0, 92), ("z", 1000, 0))
    write_job(place, ABOVE_90 + ", hold = '1h'")
    rows.after_run()
    write_job(place, ABOVE_90 + ", hold = '5s'")
    check_equal(rows.after_run(), [], "rows of the change")
    add(place, ("z", 9000, 0))
    check_equal(rows.after_run(), ["a firing"], "rows")
    check_equal(rows.new[0]["time"], T0 + 5000, "its time")


@pytest.mark.gate("without_event_time0")
@pytest.mark.parametrize("timed", (("", BY_CLOCK), (BY_CLOCK, "")))
def test_keys_are_forgotten_when_the_kind_of_time_changes(place, timed):
    rows = Rows(place)
    add(place, ("a", 0, 92))
    write_job(place, ABOVE_90, timed[0])
    check_equal(rows.after_run(), ["a firing"], "before")
    since = rows.new[0]["since"]
    write_job(place, ABOVE_90, timed[1])
    check_equal(rows.after_run(), ["a resolved changed"], "the change")
    check_equal(rows.new[0]["since"], since, "since")
    add(place, ("a", 1000, 92))
    check_equal(rows.after_run(), ["a firing"], "after")


# --- figures ---

def test_stats_and_metrics_count_keys_and_rows(place):
    write_job(place, ABOVE_90 + ", hold = '2s', silent_after = '5s'", "idle = 'never'")
    add(place, ("quiet", 0, 1), ("gone", 0, 1), ("back", 0, 1), ("back", 6000, 1),
        ("hot", 5000, 99), ("new", 9000, 99), ("z", 10000, 1))
    running = place.start("run", "--http", "127.0.0.1:0", "job.lua")
    Rows(place).wait_for(5)

    def alert():
        operators = json.loads(place.run("stats", "--json", "job").exits(0).out)["operators"]
        return next((o["alerts"] for o in operators if "alerts" in o), None)
    wanted = {"pending": 1, "firing": 1, "silent": 2, "firing_rows": 1, "silent_rows": 3,
              "resolved_rows": 1}
    wait_until(lambda: alert() == wanted, "stats has the counts")
    shown = place.run("stats", "job").exits(0).out
    check(b"1 key fires, 2 are silent, 1 is pending" in shown, "stats says: {}", shown)
    port = re.search(r"127\.0\.0\.1:(\d+)", running.err())[1]
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://127.0.0.1:{port}/metrics") as answer:
        text = answer.read().decode()
    for name, count in wanted.items():
        metric = f"tidemill_alert_{name}" + ("_total" if name.endswith("_rows") else "_keys")
        check(re.search(rf"^{metric}{{.*}} {count}$", text, re.M), "{} is not {}", metric, count)


def test_a_key_that_is_well_keeps_no_state_without_silent_after(place):
    write_job(place, ABOVE_90 + ", hold = '1s', repeat_every = '1h'")
    add(place, *[(f"k{n}", t, v) for t, v in ((0, 99), (5000, 0)) for n in range(100)],
        ("hot", 5000, 99), ("z", 9000, 0))
    jobs.run_once(place).exits(0)
    place.start("run", "job.lua")
    jobs.wait_until_published(place)
    operators = json.loads(place.run("stats", "--json", "job").exits(0).out)["operators"]
    check_equal([o["state"]["keys"] for o in operators if "alerts" in o], [1], "keys")
    check_equal(len(oracle.part_rows(place / "out")), 201, "rows")
