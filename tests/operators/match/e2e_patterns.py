"""match: hot keys, its limits, changes of the script, a feed that stalls, and what people see."""
import json
import random
import re
import urllib.request

import pytest

import funnel_oracle
import jobs
import stepping
from harness import check, check_equal, wait_until

A, B, C = (f"{{'{kind}', function(e) return e.kind == '{kind}' end" for kind in "abc")
A_THEN_B = f"{A}}}, {B}}}"
TIMES = "{r.key, r.a.t, r.b and r.b.t or 'timed out'}"


def write_job(place, steps, options, row=TIMES, timed="", batch=""):
    jobs.script(place, f"""job:file_stream('in', {{format = 'json', {batch}}})
   :event_time('t', {{unit = 'ms', {timed}}}):key_by('k')
   :match({{{steps}}}, {{{options}}}):named('found')
   :map(function(r) return {row} end):to_files('out')""", 'batch = "20ms"')


def add(place, *records, **more):
    """@param records: (key, kind, time)"""
    (place / "in").mkdir(exist_ok=True)
    place.append("in/a.json", "".join(json.dumps({"k": k, "kind": kind, "t": t, **more}) + "\n"
                                      for k, kind, t in records))


def rows(place):
    return sorted(map(json.loads, jobs.lines_out(place))) if (place / "out").exists() else []


def once(place, *options):
    return jobs.run_once(place, "job.lua", *options).exits(0)


def stats(place):
    operators = json.loads(place.run("stats", "--json", "job").exits(0).out)["operators"]
    return next(o for o in operators if o["name"] == "found")


def wait_for_records(place, count):
    jobs.wait_until_published(place)
    wait_until(lambda: stats(place)["in"] == count, "the records are read")


CHOICES = {"apart": "", "overlapping": "overlap = true", "single": "one_at_a_time = true"}


@pytest.mark.parametrize("choice", list(CHOICES))
def test_keys_with_thousands_of_records_in_a_batch_give_the_same_rows(place, choice):
    write_job(place, """{'low', function(e) return e.v <= 5 end},
        {'middle', function(e) return e.v > 5 and e.v <= 12 end, times = {1, math.huge}},
        {'high', function(e, m) return e.v > 12 and e.v % 2 == m.low.v % 2 end}""",
              f"within = '6ms', partial = true, {CHOICES[choice]}", "r", "max_delay = '9ms'")
    chance = random.Random(choice)
    events = [{"id": n, "k": int(n % 8 == 0), "t": n // 2 + chance.randrange(9),
               "v": chance.randint(1, 15)} for n in range(6000)]
    for run, options in enumerate((["--keep-open"], ["--jit", "off", "--option", "workers=2"])):
        part = events[:5000] if run == 0 else events[5000:]
        place.write(f"in/{run}.json", "".join(json.dumps(e) + "\n" for e in part))
        once(place, *options)
    came = [[r["timed_out"], [e["id"] for e in (r["low"], *r.get("middle", []), r.get("high")) if e]]
            for r in map(json.loads, jobs.lines_out(place))]
    wanted = [row for k in (0, 1)
              for row in funnel_oracle.rows([e for e in events if e["k"] == k], 6, choice)]
    check_equal(sorted(came), sorted(wanted), "rows")


@pytest.mark.parametrize("option", ["", "one_at_a_time = true"])
def test_a_long_step_is_one_open_match(place, option):
    write_job(place, f"""{A}}}, {{'b', function(e, m) return e.kind == 'b'
           and (not m.b or m.b[#m.b].t == e.t - 1 and m.b[1].t == 1) end, times = {{1, math.huge}}}},
        {{'c', function(e, m) return e.kind == 'c' and e.k == m.a.k end}}""",
              f"within = '1h', max_open = 1, {option}", "{#r.b, r.b[#r.b].t}",
              batch="max_records_per_batch = 8000")
    add(place, (1, "a", 0), *[(1, "b", t) for t in range(1, 20001)], (1, "c", 20001))
    once(place).says_not("dropped")
    check_equal(rows(place), [[20000, 20000]], "rows")


@pytest.mark.quick
def test_long_steps_go_through_runs_and_an_export(place):
    """Their records are in parts of the store meanwhile."""
    write_job(place, f"{A}}}, {B}, times = {{1, math.huge}}}}, {C}}}", "within = '1h', partial = true",
              "(function() for i, e in ipairs(r.b) do r.b[i] = e.t end return {r.key, r.b} end)()",
              batch="max_records_per_batch = 300")
    add(place, (1, "a", 0), (2, "a", 0))
    for first in (1, 1001):
        add(place, *[(k, "b", t) for t in range(first, first + 1000) for k in (1, 2)])
        once(place, "--keep-open")
    add(place, (1, "c", 2001), (2, "x", 2002))
    export = place.run("state", "job", "--export", "-").exits(0).out
    shown = [json.loads(line) for line in export.splitlines()]
    lists = [[e["t"] for e in line["value"][0]["records"]["b"]] for line in shown if "key" in line]
    check_equal(lists, [list(range(1, 2000))] * 2, "the records that are shown")
    place.write("all.json", export)
    place.run("state", "job", "--import", "all.json").exits(0)
    once(place)
    check_equal(rows(place), [[k, list(range(1, 2001))] for k in (1, 2)], "rows")
    left = place.run("state", "job", "--export", "-").exits(0).out
    check(b'"key"' not in left, "a state is left: {}", left[:300])


# --- limits ---

def test_a_key_with_too_many_open_matches_is_named_and_counted(place):
    write_job(place, A_THEN_B, "within = '1h', overlap = true, max_open = 2")
    add(place, *[("bot", "a", t) for t in range(5)], ("ann", "a", 5), ("ann", "b", 6),
        ("bot", "b", 7), ("end", "c", 8))
    running = place.start("run", "--http", "127.0.0.1:0", "job.lua")
    running.wait_for_text('the key "bot" has more than 2 open matches.*raise max_open')
    wait_until(lambda: rows(place) == [["ann", 5, 6], ["bot", 0, 7], ["bot", 1, 7]], "the rows")
    wait_until(lambda: stats(place)["dropped_matches"] == 3, "they are counted")
    check(b"3 open matches were dropped" in place.run("stats", "job").exits(0).out, "stats")
    address = re.search(r"http://127.0.0.1:\d+", running.err())[0]
    with urllib.request.urlopen(address + "/metrics") as answer:
        metrics = answer.read().decode()
    check(re.search(r"tidemill_operator_dropped_matches_total{.*} 3\n", metrics), "{}", metrics)


@pytest.mark.gate
def test_a_key_whose_records_do_not_fit_loses_its_oldest_matches(place):
    write_job(place, A_THEN_B, "within = '1h', overlap = true")
    add(place, ("ann", "a", 0))
    add(place, *[("bot", "a", t) for t in range(10)], pad="x" * 10**6)
    add(place, ("ann", "b", 10), ("bot", "b", 10))
    once(place).says('the key "bot" have more records than fit.*Shorten within')
    check_equal(rows(place), [["ann", 0, 10], *[["bot", t, 10] for t in range(5, 10)]], "rows")


# --- changes ---

def test_a_reload_keeps_open_matches_for_other_functions(place):
    write_job(place, A_THEN_B, "within = '1h'", timed="idle = 'never'")
    add(place, (1, "a", 0), (1, "c", 1))
    place.start("run", "job.lua")
    wait_for_records(place, 2)
    write_job(place, f"{A}}}, {C}}}", "within = '1h'", timed="idle = 'never'")
    place.run("reload", "job").exits(1, 2, 3).says("do not fit its new steps", "now: a, c")
    write_job(place, f"{A}}}, {{'b', function(e) return e.kind == 'd' end}}",
              "within = '2h', partial = true, max_open = 5", timed="idle = 'never'")
    place.run("reload", "job").exits(0)
    add(place, (1, "b", 2), (1, "d", 3600001), (2, "c", 3600002))
    wait_until(lambda: rows(place) == [[1, 0, 3600001]], "the row")


@pytest.mark.parametrize("case", [("100ms", [[1, 0, 60], [2, 0, "timed out"]]),
                                  ("20ms", [[1, 0, "timed out"], [2, 0, "timed out"]]),
                                  ("1h", [[1, 0, 60], [2, 0, "timed out"]])])
def test_another_within_holds_for_open_matches(place, case):
    write_job(place, A_THEN_B, f"within = '{'50ms' if case[0] != '20ms' else '1h'}', partial = true")
    add(place, (1, "a", 0), (2, "a", 0), (3, "c", 1))
    once(place, "--keep-open")
    write_job(place, A_THEN_B, f"within = '{case[0]}', partial = true")
    add(place, (1, "b", 60))
    once(place)
    check_equal(rows(place), case[1], "rows")


@pytest.mark.gate("a_function_e_return_e.kind_a_end_b_function_e_return_e.kind_0")
@pytest.mark.parametrize("case", [
    (f"{A}}}, {B}, next = true}}", "within = '1h'"), (A_THEN_B, "within = 'forever'"),
    (A_THEN_B, "within = '1h', overlap = true")])
def test_other_steps_are_refused_with_the_way_on(place, case):
    write_job(place, A_THEN_B, "within = '1h'")
    add(place, (1, "a", 0), (1, "c", 1))
    once(place, "--keep-open")
    write_job(place, *case)
    refused = jobs.run_once(place).says("was: a, b with overlap = false", "--reset-state found")
    check(refused.code != 0, "it was not refused")
    place.write("job.lua", (place / "job.lua").read_text().replace("'found'", "'new'"))
    add(place, (1, "b", 2), (1, "a", 3), (1, "b", 4))
    once(place, "--drop-state", "found")
    check_equal(rows(place), [[1, 3, 4]], "rows")


# --- silence ---

def test_the_clock_times_matches_out_if_that_gives_rows(place):
    """The other match gives none then, so it waits for the feed."""
    jobs.script(place, f"""local function found(name, partial)
   return job:file_stream('in', {{format = 'json'}}):named(name)
      :event_time('t', {{unit = 'ms', idle = '20ms'}}):key_by('k')
      :match({{{A_THEN_B}}}, {{within = partial and '200ms' or '50ms', partial = partial}})
      :named(name .. '_match'):map(function(r) return {TIMES} end)
end
found('one', true):union(found('other', false)):to_files('out')""", 'batch = "20ms"')
    add(place, (1, "a", 1000))
    job = stepping.start(place, "job.lua")
    job.advance(ms=100)
    check_equal(rows(place), [], "rows before the time-out")
    job.advance(ms=200)
    check_equal(rows(place), [[1, 1000, "timed out"]], "the time-out")
    add(place, (1, "b", 1010), (2, "c", 1011))
    job.advance(3)
    check_equal(len(jobs.lines_out(place)), 2, "rows after the match")
    check_equal(jobs.lines_out(place)[1], b"[1,1000,1010]", "the row")


# --- looking ---

def test_state_shows_the_open_matches_of_a_key(place):
    write_job(place, f"{A}}}, {B}, times = {{1, 20}}}}, {C}, never = true}}, {{'d', 'd'}}",
              "within = '1h'", timed="idle = 'never'")
    add(place, (1, "a", 0), *[(1, "b", t) for t in range(1, 13)], (2, "c", 13), (2, "c", 14))
    place.start("run", "job.lua")
    wait_for_records(place, 15)
    wait_until(lambda: stats(place)["held"] == 1, "the records have run")
    records = {"a": {"k": 1, "kind": "a", "t": 0},
               "b": [*[{"k": 1, "kind": "b", "t": t} for t in range(1, 11)], "and 2 more"]}
    shown = place.run("state", "job", "found").exits(0).out.decode()
    key, value = shown.split(None, 1)
    check_equal((key, json.loads(value)),
                ("1", [{"since": 0, "records": records, "waits_for": ["b", "no c", "d"]}]), shown)
