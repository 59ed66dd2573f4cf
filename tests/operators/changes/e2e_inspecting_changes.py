"""Jobs of changing rows under the commands that look at a job, edit it, or run its past again."""
import collections
import json
import re
import urllib.request

import pytest

import oracle
from harness import check, check_equal
from past_jobs import Job, SteppedJob, lines_of

SHOP = """local orders = events:debezium { key = "id", table = "orders" }:named("orders")
local customers = events:debezium { key = "id", table = "customers" }:named("customers")
orders:values():key_by("customer"):join(customers):named("pairs")
   :map_to_pair(function(_, v) return v.right.country, %s end)
   :running():summarize { n = mill.count(), cents = mill.sum("cents") }:named("totals")
   :to_files("out")"""
PLAIN = SHOP % "v.left"
DOUBLED = SHOP % "{ cents = 2 * v.left.cents }"


def event(table, row, op="u"):
    return {"op": op, "before" if op == "d" else "after": row, "source": {"table": table}}


def order(number, customer=1, cents=0, op="u"):
    return event("orders", {"id": number, "customer": customer, "cents": cents}, op)


def customer(number, country):
    return event("customers", {"id": number, "country": country})


FIRST = [customer(1, "de"), customer(2, "fr"), order(1, 1, 10), order(2, 1, 20), order(3, 2, 5)]
SECOND = [order(2, 2, 21), order(1, op="d"), order(4, 1, 7)]
AFTER_BOTH = {"de": {"n": 1, "cents": 7}, "fr": {"n": 2, "cents": 26}}


def rows(place, folder="out"):
    return [json.loads(line) for line in oracle.part_bytes(place / folder).splitlines()]


def table(place, folder="out"):
    """What a reader of the folder takes to be current."""
    return {key: value for key, value in dict(rows(place, folder)).items() if value is not None}


def states(job, name, *words):
    lines = job.ask("state", name, "--json", "--limit", 1000, *words).exits(0).out.splitlines()
    return {line["key"]: line.get("value") for line in map(json.loads, lines)}


def shop(place, kind=Job):
    job = kind(place, PLAIN)
    job.once(FIRST)
    job.once(SECOND)
    check_equal(table(place), AFTER_BOTH, "the table")
    return job


def lines_of_export(job):
    return job.ask("state", "--export", "-").exits(0).out.decode().splitlines(keepends=True)


# --- state


def test_state_shows_rows_sides_and_results(place):
    job = shop(place)
    job.once([order(100 + i, 2, i) for i in range(300)])
    check_equal(states(job, "orders", 2), {2: {"id": 2, "customer": 2, "cents": 21}}, "a row")
    check_equal(len(states(job, "orders")), 303, "rows")
    check_equal(states(job, "totals"), table(place), "results")
    pairs = states(job, "pairs")
    check_equal(pairs[1], {"left": {"count": 1, "values": [{"cents": 7}]},
                           "right": {"count": 1, "values": [{"country": "de"}]}}, "sides")
    check_equal((pairs[2]["left"]["count"], len(pairs[2]["left"]["values"])), (302, 10), "hot key")
    job.ask("state").exits(2).says("key: orders, customers, pairs, totals\n")


@pytest.mark.gate
def test_state_shows_windows_and_each_aggregate(place):
    job = Job(place, """local rows = events:event_time("t", { unit = "ms" }):key_by("id"):latest()
   :values():key_by("k")
rows:tumbling("1s"):summarize { most = mill.max("n"), us = mill.distinct("n"), avg = mill.avg("n"),
   p = mill.percentile("n", 50), h = mill.histogram("n", { 1, 5 }) }:named("all"):to_files("a")
rows:map_values("n"):running():top(2):named("top"):to_files("b")
rows:map_values("n"):running():reduce(math.max):named("fold"):to_files("c")
rows:session("1s"):count():named("sessions"):to_files("d")
rows:running():count():map_keys(tostring):latest():named("shown"):to_files("e")""")
    job.once([{"id": i, "k": "a", "n": n, "t": t} for i, n, t in
              [(1, 9, 1000), (2, 1, 1100), (3, 3, 1200), (4, 2, 5000)]], "--keep-open")
    job.once([{"id": 1, "k": "a", "n": 4, "t": 5100}], "--keep-open")
    first, second = states(job, "all")["a"]
    check_equal((first["value"].pop("p")["p100"], second["start"]), (3, 5000), "windows")
    check_equal(first, {"start": 1000, "end": 2000, "value": {
        "most": 3, "us": {"count": 2, "values": [1, 3]}, "avg": 2, "h": [1, 2]}}, "a window")
    check_equal([states(job, name)["a"] for name in ("top", "fold", "shown")], [[4, 3], 4, 4],
                "values")
    check_equal([(s["start"], s["end"], s["rows"]) for s in states(job, "sessions")["a"]],
                [(1100, 2200, 2), (5000, 6100, 2)], "sessions")


def test_the_default_operator_is_never_one_that_the_planner_added(place):
    job = Job(place, 'events:key_by("k"):latest():filter("ok"):to_files("out")')
    job.once([{"k": "a", "ok": True}])
    shown = job.ask("state", "--json").exits(0).says_not("rows").out
    check_equal(json.loads(shown), {"key": "a", "value": {"k": "a", "ok": True}}, "the state")


@pytest.mark.gate
def test_an_alert_shows_the_withdrawal_that_it_holds(place):
    job = Job(place, """events:event_time("t", { unit = "ms", max_delay = "5s" }):key_by("k")
   :latest():filter("on"):alert { when = "on" }:to_files("out")""")
    job.once([{"k": "a", "on": True, "t": 1000}, {"k": "b", "t": 7000}], "--keep-open")
    job.once([{"k": "a", "t": 6000}], "--keep-open")
    shown = json.loads(job.ask("state", "alert", "a", "--json").exits(0).out)
    check_equal((shown["value"]["status"], [held["value"] for held in shown["held"]]),
                ("firing", [[]]), "the key")


# --- edits


def test_an_edit_of_a_producer_reaches_what_follows(place):
    job = shop(place, SteppedJob).start(at=None)
    job.ask("state", "customers", 1, "--set", '{"id": 1, "country": "it"}').exits(0)
    job.ask("state", "orders", 3, "--delete").exits(0)
    job.ask("state", "orders", 9, "--set", '{"id": 9, "customer": 1, "cents": 100}').exits(0)
    job.wait_for_batches(1)
    check_equal(table(place), {"it": {"n": 2, "cents": 107}, "fr": {"n": 1, "cents": 21}}, "rows")
    for words in ("totals", "it", "--delete"), ("pairs", 1, "--set", "1"):
        job.ask("state", *words).exits(2).says("follows the changing rows before it")
    job.feed([order(9, op="d")])
    check_equal(table(place)["it"], {"n": 1, "cents": 7}, "after the row has gone")
    job.stop()
    job.check()


def test_an_edit_of_running_events_reaches_what_follows(place):
    job = Job(place, """events:key_by("k"):running():sum("n"):named("sums")
   :map_keys(function() return "all" end):running():sum():to_files("out")""")
    job.once([{"k": "a", "n": 1}, {"k": "b", "n": 2}, {"k": "c", "n": 4}])
    job.ask("state", "sums", "a", "--set", 100).exits(0)
    job.ask("state", "sums", "b", "--delete").exits(0)
    job.once([])
    check_equal(table(place), {"all": 104}, "the total")


@pytest.mark.gate
def test_a_row_that_was_set_follows_the_ttl(place):
    job = SteppedJob(place, 'events:key_by("k"):latest { ttl = "1s" }:updates():to_files("out")')
    job.start().feed([{"k": k} for k in range(100)])
    job.ask("state", "latest", "new", "--set", 1).exits(0)
    job.running.advance(ms=500)
    check_equal(states(job, "latest", "new"), {"new": 1}, "before its ttl")
    job.running.advance(ms=700)
    check_equal(states(job, "latest"), {}, "after it")


def move(place, lines):
    """Import into a new data directory, in place of the old one, whose input and output go."""
    for folder in "in", "out", ".tidemill":
        (place / folder).rename(place.new_path("old"))
    place.write("state.jsonl", "".join(lines))
    job = Job(place, PLAIN)
    return job, place.run("state", "--data", job.data, "--import", "state.jsonl")


@pytest.mark.quick
def test_an_import_goes_on_and_takes_back_what_the_export_had(place):
    job, imported = move(place, lines_of_export(shop(place)))
    imported.exits(0).says('"totals": 2 keys set').says_not("not imported")
    job.once([order(4, op="d")])
    check_equal(rows(place), [["de", None]], "the only row")


def test_another_target_gets_all_rows_of_an_import(place):
    place.write("state.jsonl", "".join(lines_of_export(shop(place))))
    for folder in "in", ".tidemill":
        (place / folder).rename(place.new_path("old"))
    job = Job(place, PLAIN.replace('"out"', '"other"'))
    job.once([])
    job.ask("state", "--import", "state.jsonl").exits(0)
    job.once([])
    check_equal(table(place, "other"), AFTER_BOTH, "the table")


def test_an_import_without_parts_computes_the_readers_again(place):
    lines = [line for line in lines_of_export(shop(place)) if '"part":' not in line]
    job, imported = move(place, lines)
    imported.exits(0).says('"totals" is not imported, because it has no line with "part"')
    job.once([])
    check_equal(table(place), AFTER_BOTH, "the table")


def test_readers_follow_the_rows_that_an_import_changes_or_leaves_out(place):
    lines = [line.replace('"country":"de","id":1', '"country":"it","id":1')
             .replace('"id":1,"country":"de"', '"id":1,"country":"it"')
             if '"operator":"customers"' in line else line for line in lines_of_export(shop(place))
             if '"operator":"orders","key":3' not in line]
    job, imported = move(place, lines)
    imported.exits(0)
    job.once([])
    check_equal(states(job, "totals"), {"it": {"n": 1, "cents": 7}, "fr": {"n": 1, "cents": 21}},
                "the results")


@pytest.mark.gate
def test_a_job_with_rows_takes_only_the_producers_of_an_import(place):
    job = shop(place)
    place.write("state.jsonl", "".join(lines_of_export(job)))
    job.once([customer(1, "it"), order(5, 2, 1)])
    job.ask("state", "--import", "state.jsonl").exits(0).says("it has rows already")
    job.once([])
    check_equal(table(place), {"de": {"n": 1, "cents": 7}, "fr": {"n": 3, "cents": 27}}, "rows")
    job.ask("state", "totals", "--import", "state.jsonl").exits(2).says("follows the changing")


@pytest.mark.gate
def test_an_import_that_lacks_a_part_or_changes_a_result_is_refused(place):
    job = shop(place)
    job.once([event("orders", {"id": 10 + i, "customer": 3, "text": "x" * 3000})
              for i in range(100)])
    lines = lines_of_export(job)
    for wrong, text in (
            ([line for line in lines if '"pairs","part":1,' not in line], "must all be in one"),
            ([line for line in lines if '"pairs","part":3,' not in line], "must all be in one"),
            ([line.replace('"cents":26', '"cents":27') for line in lines], "follows the changing")):
        place.write("wrong.jsonl", "".join(wrong))
        place.run("state", "--data", "other", "--import", "wrong.jsonl").exits(2).says(text)


# --- figures


def operators(job):
    return {o["name"]: o for o in job.running.ask("stats")["operators"]}


@pytest.mark.gate
def test_stats_and_metrics_tell_what_is_kept(place):
    job = SteppedJob(place, PLAIN).start("--http", "127.0.0.1:0")
    job.feed(FIRST + [order(100 + i, 2, i) for i in range(50)])
    job.feed([customer(2, "it")])
    figures = operators(job)
    check_equal([(figures[name]["state"]["keys"], figures[name]["state"]["is"])
                 for name in ("orders", "customers", "pairs", "totals")],
                [(53, "exact"), (2, "exact"), (2, "exact"), (2, "exact")], "keys")
    text = job.ask("stats").exits(0).out.decode()
    check(re.search(r'"pairs".*: remembers 55 rows in .*fan-out of a change is 51 rows', text)
          and re.search(r'"totals".*: remembers 53 rows in .*changes back\n', text)
          and "corrected" not in text, "{}", text)
    url = re.search(r"http://[\d.:]+", job.running.err())[0] + "/metrics"
    metrics = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url).read().decode()
    for series in r"state_remembered_rows\{.*pairs.*\} 55", r"fan_out_rows\{.*pairs.*\} 51":
        check(re.search(series + "\n", metrics), "{} is not in {}", series, metrics)
    check(b"records came" in job.ask("why", "pairs").exits(0).out, "why")
    job.ask("why").exits(0)


@pytest.mark.gate
def test_a_large_state_of_rows_with_deadlines_is_estimated(place):
    job = SteppedJob(place, """events:event_time("t", { unit = "ms" }):key_by("t")
   :latest { ttl = "1h" }:named("rows"):updates():filter(function() end):to_files("out")""").start()
    job.feed([{"t": 1000 + i} for i in range(20000)])
    size = operators(job)["rows"]["state"]
    check(size["is"] == "estimated" and 16000 < size["keys"] < 24000, "{}", size)


@pytest.mark.gate
def test_stats_count_corrections_late_changes_disorder_and_lacking_fields(place):
    job = SteppedJob(place, """events:event_time("t", { unit = "ms" }):key_by("id"):latest()
   :named("rows"):values():key_by("k"):tumbling("1s", { correct_for = "5s" })
   :summarize { n = mill.sum("cnets") }:named("sums"):to_files("out")""").start()
    for piece in ([(1, 1000), (2, 1100), (3, 3000)], [(1, 3100), (3, 2900)], [(4, 20000)],
                  [(2, 20001)]):
        job.running.feed("in/one.jsonl",
                         lines_of({"id": i, "k": "a", "t": t, "cents": 1} for i, t in piece))
    figures = operators(job)
    check_equal([figures["sums"][name] for name in ("corrections", "late", "lacking")], [1, 1, 6],
                "corrections, late, lacking")
    text = job.ask("stats").exits(0).out.decode()
    check("1 record came after a later one of the same key; the later one is kept" in text, "{}", text)
    job.feed([{"id": i, "k": "a", "t": 20002, "cents": 1} for i in range(10, 5000)])
    job.running.wait_for_text('no record so far has the field "cnets".*did you mean "cents"')


# --- the past


def test_diff_and_repair_compare_and_correct_the_results(place):
    job = shop(place)
    job.ask("diff", "job.lua", "--since", "all").exits(0)
    job.save(DOUBLED)
    text = job.ask("diff", "job.lua", "--since", "all").exits(1).out.decode()
    check_equal(re.findall(r'^state "(.*?)".* differ', text, re.M), ["totals"], text)
    job.ask("reload", "--since", "all", "--yes").exits(0)
    check_equal(states(job, "totals"), {"de": {"n": 1, "cents": 14}, "fr": {"n": 2, "cents": 52}},
                "the results")
    job.once([order(4, op="d"), order(3, 2, 1)])
    check_equal(states(job, "totals"), {"fr": {"n": 2, "cents": 44}}, "later results")
    check_equal(table(place), states(job, "totals"), "the table")


def test_a_restored_backup_takes_rows_back(place):
    job = shop(place)
    job.ask("backup", "copy").exits(0)
    place.run("backup", "--verify", "copy").exits(0)
    job.data.rename(place / "lost")
    place.run("restore", "copy", "--data", job.data).exits(0)
    job.once([order(4, op="d")])
    check_equal(table(place), {"fr": AFTER_BOTH["fr"]}, "the table")


def test_replay_tells_the_states_of_a_key(place):
    job = shop(place)
    told = [json.loads(line) for line in job.ask("replay", "--key", "de", "--json").exits(0)
            .out.splitlines()]
    check_equal([e["after"] for e in told if e.get("kind") == "state"],
                [{"n": 2, "cents": 30}, {"n": 1, "cents": 7}], "states")
    text = job.ask("replay", "--key", "1").exits(0).out.decode()
    check("orders" in text and "pairs" in text, "{}", text)


# --- retry

RATED = """local rates = mill.table("rates.json", { format = "json", key = "c" })
local rows = events:key_by("id"):latest():values():key_by("k")
"""
CONVERTED = RATED + """rows:map_values(function(e) return e.n * rates[e.c].rate end)
   :running():sum():to_files("out")"""
FOLDED = RATED + """rows:running():aggregate { init = function() return 0 end,
   add = function(sum, e) return sum + e.n * rates[e.c].rate end,
   merge = function(a, b) return a + b end }:to_files("out")"""
FINISHED = RATED + """rows:running():aggregate { init = function() return {} end,
   add = function(sums, e) sums[e.c] = (sums[e.c] or 0) + e.n end, merge = error,
   result = function(sums)
      local all = 0
      for c, n in pairs(sums) do all = all + n * rates[c].rate end
      return all
   end }:to_files("out")"""
FAILING = {"map": CONVERTED, "add": FOLDED, "result": FINISHED}


def rates(place, **all_rates):
    place.write("rates.json", "".join(json.dumps({"c": c, "rate": rate}) + "\n"
                                      for c, rate in all_rates.items()))


def retry(job):
    answer = json.loads(job.ask("retry", "--json").exits(0).out)
    return collections.Counter({name: answer[name] for name in ("fed", "failed", "left", "passed")})


@pytest.mark.parametrize("name", list(FAILING))
def test_retry_gives_the_current_row_once(place, name):
    rates(place, eur=1)
    job = Job(place, FAILING[name])
    job.once([{"id": 1, "k": "a", "c": "eur", "n": 1}])
    job.once([{"id": 2, "k": "a", "c": "usd", "n": 10}])
    job.once([{"id": 2, "k": "a", "c": "usd", "n": 20}])
    check_equal(retry(job), collections.Counter(fed=2, failed=1), "without the rate")
    check_equal(table(place), {} if name == "result" else {"a": 1}, "without the failed row")
    rates(place, eur=1, usd=2)
    check_equal(retry(job), collections.Counter(fed=1), "with it")
    check_equal(table(place), {"a": 41}, "the sum")
    job.once([{"id": 2, "k": "b", "c": "eur", "n": 3}])
    check_equal(table(place), {"a": 1, "b": 3}, "after the row has moved")


@pytest.mark.gate
def test_retry_ends_a_letter_whose_row_has_changed_since(place):
    rates(place, eur=1)
    job = SteppedJob(place, CONVERTED).start()
    job.feed([{"id": 1, "k": "a", "c": "usd", "n": 10}])
    job.feed([{"id": 1, "k": "a", "c": "eur", "n": 3}])
    check_equal(retry(job), collections.Counter(fed=1), "the retry")
    job.wait_for_batches(1)
    check_equal(rows(place), [["a", 3]], "rows")


@pytest.mark.gate
def test_retry_leaves_the_letter_of_a_window_that_has_expired(place):
    rates(place, eur=1)
    job = Job(place, RATED.splitlines()[0] + """
events:event_time("t", { unit = "ms" }):key_by("c"):tumbling("1s", { correct_for = "2s" }):count()
   :map_values(function(n, c) return n * rates[c].rate end):running():sum():to_files("out")""")
    job.once([{"c": "usd", "t": 1000}, {"c": "usd", "t": 9000}, {"c": "eur", "t": 10500}],
             "--keep-open")
    rates(place, eur=1, usd=2)
    check_equal(retry(job), collections.Counter(fed=1, left=1, passed=1), "the retry")
    check_equal(table(place), {"usd": 2}, "the window that is kept")


def test_retry_gives_a_failed_version_once_to_a_branch_of_events(place):
    rates(place, eur=1)
    job = Job(place, RATED + """local sums = rows:map_values(function(e) return rates[e.c].rate end)
sums:running():sum():to_files("out")
sums:updates():to_files("versions")""")
    job.once([{"id": 1, "k": "a", "c": "usd"}])
    retry(job)
    rates(place, eur=1, usd=2)
    job.ask("retry", "--check").exits(0)
    check_equal(retry(job)["failed"], 0, "failures")
    check_equal([rows(place), rows(place, "versions")], [[["a", 2]]] * 2, "rows")


@pytest.mark.gate
def test_retry_does_not_raise_an_alert_for_a_row_that_has_gone(place):
    rates(place, eur=1)
    job = Job(place, RATED + """rows:alert { when = function(e) return rates[e.c].rate > 1 end }
   :to_files("out")""")
    job.once([{"id": 1, "k": "a", "c": "usd"}])
    job.once([{"id": 1, "k": "b", "c": "eur"}])
    rates(place, eur=1, usd=2)
    check_equal((retry(job), rows(place)), (collections.Counter(left=1), []), "the retry")
