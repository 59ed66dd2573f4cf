"""`tidemill diff` says what Python makes of the same payments with both limits, and changes
nothing."""
import collections
import json
import os
import pathlib
import random
import re
import signal
import subprocess

import pytest

import jobs
import oracle
from harness import RELEASE, check, check_equal, wait_until
from terminal import Terminal

SCRIPT = """local mill = require "tidemill"
local job = mill.job("pay", {batch = "50ms", OPTIONS})
local limit = tonumber(mill.arg("limit", "700"))
local large = job:file_stream("in", {format = "json", max_records_per_batch = 50})
   :filter(function(p) return p.amount > limit end)
BODY
return job
"""
ALERTS = """large:map(function(p) return {p.card, p.amount} end):to_files("alerts")"""
TOTALS = """large:map_to_pair(function(p) return p.card, p.amount end)
   :map_with_state(function(card, amount, state)
      state:update((state:get() or 0) + amount)
      return {card = card, total = state:get()}
   end):named("cards")
   :to_sqlite{file = "pay.db", table = "totals", key = "card", create = true}"""
BOTH = f"{ALERTS}\n{TOTALS}"
COUNTS = ("same", "new", "gone", "changed")


def save(place, body=BOTH, path="pay.lua", options=""):
    place.write(path, SCRIPT.replace("BODY", body).replace("OPTIONS", options))


def pay(place, name, count=300):
    chance = random.Random(name)
    payments = [(f"c{chance.randrange(60)}", chance.randrange(20) * 50) for _ in range(count)]
    text = "".join(json.dumps({"card": card, "amount": n}) + "\n" for card, n in payments)
    place.write("next", text).rename(place.write(f"in/.{name}", "").with_name(name))
    return payments


def run(place, *words):
    return place.run("run", "--once", "--clock", "virtual", *words, "pay.lua").exits(0)


def ran(place, body=BOTH, options=""):
    save(place, body, options=options)
    payments = pay(place, "a")
    run(place)
    return payments


def report(place, *words, code=1):
    found = json.loads(place.run("diff", "pay", "--json", "--all", *words).exits(code).out)
    check_equal(found["differs"], code == 1, "differs")
    return found


def text(place, *words, code=1):
    return place.run("diff", "pay", *words).exits(code).out.decode()


def above(limit, payments):
    return [p for p in payments if p[1] > limit]


def totals(payments):
    sums = collections.Counter()
    for card, amount in payments:
        sums[card] += amount
    return dict(sums)


def check_rows(output, before, after):
    before, after = collections.Counter(before), collections.Counter(after)
    came = {"new": collections.Counter(), "gone": collections.Counter()}
    for row in output["rows"]:
        came[row["change"]][tuple(row.get("after") or row["before"])] += row["count"]
    check_equal(came, {"new": after - before, "gone": before - after}, "rows")
    wanted = [(before & after).total(), (after - before).total(), (before - after).total(), 0]
    check_equal([output[name] for name in COUNTS], wanted, "counts of rows")


def changes_of(before, after):
    return {key: ("new" if key not in before else "gone" if key not in after else "changed",
                  before.get(key), after.get(key))
            for key in {*before, *after} if before.get(key) != after.get(key)}


def check_keys(part, came, before, after):
    wanted = changes_of(before, after)
    check_equal(came, wanted, f"keys of {part['name']}")
    counts = collections.Counter(change for change, _, _ in wanted.values())
    counts["same"] = len({*before, *after}) - len(wanted)
    check_equal([part[name] for name in COUNTS], [counts[name] for name in COUNTS], "counts of keys")


def check_table(output, before, after):
    came = {(row.get("after") or row["before"])["card"]:
            (row["change"], *(row.get(side, {}).get("total") for side in ("before", "after")))
            for row in output["rows"]}
    check_keys(output, came, before, after)


def check_state(state, before, after):
    came = {k["key"]: (k["change"], k.get("before"), k.get("after")) for k in state["keys"]}
    check_keys(state, came, before, after)


def check_all(found, before, after, earlier=()):
    alerts, table = found["outputs"]
    check_rows(alerts, before, after)
    sums = [totals([*earlier, *side]) for side in (before, after)]
    check_table(table, *({card: all_[card] for card, _ in side}
                         for all_, side in zip(sums, (before, after))))
    check_state(*found["states"], *sums)


def check_no_forks(place):
    check_equal(list(place.folder.glob(".tidemill/pay/past/forks/*")), [], "scratch files")


@pytest.mark.parametrize("limit", (500, 850))
def test_another_value_gives_the_difference_that_python_finds(place, limit):
    payments = ran(place)
    kept = oracle.snapshot(place / "alerts", place / ".tidemill/pay/past/batches")
    table = (place / "pay.db").read_bytes()
    found = report(place, "--set", f"limit={limit}")
    check_all(found, above(700, payments), above(limit, payments))
    check_equal(found["records"], len(payments), "records")
    check_equal(oracle.snapshot(place / "alerts", place / ".tidemill/pay/past/batches"), kept,
                "the job's files")
    check_equal((place / "pay.db").read_bytes(), table, "the job's table")
    check_no_forks(place)


def test_the_text_has_a_line_for_each_output_and_state(place):
    save(place)
    place.write("in/a", "".join(json.dumps({"card": card, "amount": n}) + "\n" for card, n in [
        ("a", 900), ("b", 800), ("b", 600), ("c", 600), ("c", 600), ("d", 750), ("e", 10),
        *((f"k{i:04}", 1000) for i in range(1200))]))
    run(place)
    check_equal(text(place, code=0), """\
to_files alerts      1,203 same
to_sqlite totals     1,203 same
state "cards"        1,203 keys, all the same
""", "without a change")
    place.write("new.lua", (place / "pay.lua").read_text().replace(
        "p.amount > limit", 'assert(p.amount > 10, "too small") and p.amount > 500 and p.card ~= "d"'))
    check_equal(text(place, "new.lua").replace(f"{place.folder}/", ""), """\
to_files alerts      1,202 same, 3 new, 1 gone
  - ["d",750]
  + ["b",600]
  + ["c",600]  (2 times)
to_sqlite totals     1,201 same, 1 new, 1 gone, 1 changed
  - {"card":"d","total":750}
  < {"card":"b","total":800}
  > {"card":"b","total":1400}
  + {"card":"c","total":1200}
state "cards"        3 of 1,204 keys differ
failed records       0 before, 1 now: new.lua:5: too small
""", "with a change")
    few, every = (text(place, "--set", "limit=2000", *more) for more in ([], ["--all"]))
    check_equal(few.count("  ... and 1,200 more\n"), 2, "lists that are cut")
    check_equal((few.count("\n  - "), every.count("\n  - ")), (6, 3 * 1203), "rows and keys")


def test_without_since_it_compares_the_batches_of_the_newest_script(place):
    first = ran(place)
    second = pay(place, "b")
    run(place, "--set", "limit=800")
    place.run("diff", "pay").exits(0).says("those of its newest script")
    check_all(report(place, "--set", "limit=500"), above(800, second), above(500, second),
              earlier=above(700, first))
    check_all(report(place, "--since", "1h"), above(700, first) + above(800, second),
              above(800, first + second))


def test_a_script_stands_for_its_job_and_the_file_is_read_as_it_is_now(place):
    payments = ran(place)
    place.write("pay.lua", (place / "pay.lua").read_text().replace('"700"', '"900"'))
    for words in (["pay"], ["pay.lua"], ["--data", ".tidemill/pay"]):
        found = json.loads(place.run("diff", *words, "--json", "--all").exits(1).out)
        check_rows(found["outputs"][0], above(700, payments), above(900, payments))


def test_rows_that_come_in_other_batches_are_the_same(place):
    def body(seconds):
        return f'large:map(function(p) return p.card end):window("{seconds}ms", "{seconds}ms")' \
            ':to_files("alerts")'
    count = len(above(700, ran(place, body(50))))
    save(place, body(100), "new.lua")
    output = json.loads(place.run("diff", "pay", "new.lua", "--json").exits(0, 1).out)["outputs"][0]
    check_equal([output[name] for name in COUNTS], [count, 0, 0, 0], "counts")


@pytest.mark.gate
def test_outputs_and_states_that_come_and_go_are_named(place):
    large = above(700, ran(place))
    save(place, ALERTS.replace('"alerts"', '"other"') + "\n"
         + TOTALS.replace('"cards"', '"sums"').replace('key = "card"', 'key = "total"'), "new.lua")
    found = report(place, "new.lua")
    cards = len(totals(large))
    check_equal([(o["name"], o["presence"], o["settings_differ"], o["new"] > 0, o["gone"])
                 for o in found["outputs"]],
                [("to_files other", "added", False, True, 0),
                 ("to_sqlite totals", "added", True, True, 0),
                 ("to_files alerts", "removed", False, False, len(large)),
                 ("to_sqlite totals", "removed", True, False, cards)], "outputs")
    check_equal([(s["name"], s["presence"], s["new"], s["gone"]) for s in found["states"]],
                [("sums", "added", cards, 0), ("cards", "removed", 0, cards)], "states")
    check(not (place / "other").exists(), "the new output has made its folder")


def test_a_state_with_a_new_name_is_compared_with_what_it_was(place):
    ran(place)
    pay(place, "b")
    run(place, "--set", "unused=1")
    save(place, BOTH.replace('named("cards")', 'named("sums", {was = "cards"})'), "new.lua")
    state, = report(place, "new.lua", code=0)["states"]
    check_equal((state["name"], state["presence"]), ("sums", "both"), "the state")


def test_an_edit_of_the_state_is_on_both_sides(place):
    first = ran(place)
    place.run("state", "pay", "cards", "c1", "--set", "12345").exits(0)
    second = pay(place, "b")
    run(place)
    report(place, code=0)

    def state(limit):
        kept = [p for p in above(limit, first) if p[0] != "c1"]
        return totals([*kept, ("c1", 12345), *above(limit, second)])
    check_state(*report(place, "--set", "limit=500")["states"], state(700), state(500))


WINDOWS = """large:event_time(function(p) return p.amount * 1000 end, {max_delay = "DELAY"})
   :map_to_pair(function(p) return p.card, 1 end):tumbling("10s"):count():named("windows"):print()"""


def test_the_text_aligns_names_with_wide_characters(place):
    save(place, ALERTS.replace('"alerts"', '"東京"') + "\n" + ALERTS)
    place.write("in/a", json.dumps({"card": "a", "amount": 900}) + "\n")
    run(place)
    check_equal(text(place, code=0), """\
to_files 東京        1 same
to_files alerts      1 same
""", "the text")


def test_late_records_other_columns_and_states_that_start_empty_are_told(place):
    save(place, WINDOWS.replace("DELAY", "1s") + "\n" + TOTALS)
    for name, amount in (("a", 1000), ("b", 800)):
        place.write(f"in/{name}", json.dumps({"card": name, "amount": amount}) + "\n")
        run(place, "--keep-open", "--set", f"limit={amount // 2}")
    save(place, WINDOWS.replace("DELAY", "1s").replace("10s", "20s").replace("* 1000", "* 2000")
         + "\n" + TOTALS.replace("true", 'true, columns = {card = "string", total = "integer"}'),
         "new.lua")
    check_equal(text(place, "new.lua"), """\
print                no rows
to_sqlite totals     1 same (written with other settings, such as columns)
state "windows"      2 of 2 keys differ (it starts empty in the first of these batches)
state "cards"        2 keys, all the same
late records         1 before, 0 now
""", "the report")


def test_lines_of_text_are_shown_without_quotes(place):
    save(place, """large:map(function(p) return '"' .. p.card end):to_stdout{format = "text"}""")
    place.write("in/a", '{"card": "a", "amount": 1}\n')
    run(place)
    check_equal(text(place, "--set", "limit=0"), 'to_stdout            1 new\n  + "a\n', "the report")


FAILING = 'large:filter(function(p) assert(p.amount ~= 900, "bad amount") end):to_files("alerts")'


@pytest.mark.parametrize("on_error", ("dead_letter", "skip"))
def test_failed_records_are_compared_but_not_their_line_numbers(place, on_error):
    options = f'on_error = "{on_error}"'
    count = sum(amount == 900 for _, amount in ran(place, FAILING, options))
    save(place, "\n\n" + FAILING, "moved.lua", options)
    check_equal(report(place, "moved.lua", code=0)["failed"]["after"], count, "failed records")
    save(place, FAILING.replace("900", "0"), "mended.lua", options)
    why = r"; before: \S*pay.lua:6: bad amount" if on_error == "dead_letter" else ""
    came = text(place, "mended.lua")
    check(re.search(rf"failed records +{count} before, 0 now{why}\n", came), "it says {}", came)


@pytest.mark.gate
def test_what_goes_wrong_has_the_exit_code_2(place):
    ran(place)
    place.write("broken.lua", "local = 1")
    save(place, 'job:text_file_stream("other"):print()\n' + BOTH, "source.lua")
    for words, message in [
        (["nobody"], "nobody"), (["pay", "missing.lua"], "missing.lua: No such file"),
        (["pay", "broken.lua"], "broken.lua:1"), (["pay", "source.lua"], "other"),
        (["pay", "--since", "soon"], "soon"), (["pay", "--since", "batch:1000"], "no batch"),
        (["pay", "--live", "1s"], "needs a job that runs"), (["pay", "--live", "0s"], "--live"),
        (["pay", "--live", "1s", "--since", "1h"], "--live"), (["pay", "--set", "x"], "NAME=VALUE"),
    ]:
        end = place.run("diff", *words).exits(2).says(message)
        check_equal(end.out, b"", "standard output")
    check_no_forks(place)


def wait_for_alerts(place, count):
    wait_until(lambda: (place / "alerts").exists()
               and len(oracle.part_rows(place / "alerts")) >= count, "the alerts")


def children_of(pid):
    return [int(child) for task in pathlib.Path(f"/proc/{pid}/task").glob("*/children")
            for child in task.read_text().split()]


def test_a_running_job_is_compared_as_it_ran_and_as_it_runs(place):
    save(place)
    first = pay(place, "a")
    job = place.start("run", "pay.lua")
    wait_for_alerts(place, len(above(700, first)))
    check_all(report(place, "--set", "limit=500"), above(700, first), above(500, first))
    live = place.start("diff", "pay", "--live", "1h", "--set", "limit=850", "--json", "--all")
    live.wait_for_text("comparing the batches of the next 60 min")
    second = pay(place, "b")
    wait_for_alerts(place, len(above(700, first + second)))
    job.signal(signal.SIGTERM).wait().exits(0)
    found = json.loads(live.wait().exits(1).says("the job has stopped").out)
    check_all(found, above(700, second), above(850, second), earlier=above(700, first))


def test_live_ends_after_its_time_also_if_the_job_is_paused(place):
    save(place, ALERTS)
    first = pay(place, "a")
    place.start("run", "pay.lua")
    wait_for_alerts(place, len(above(700, first)))

    def live():
        return place.run("diff", "pay", "--live", "100ms").exits(0, 2)
    wait_until(lambda: live().code == 0, "a batch falls into the time")
    place.run("pause", "pay").exits(0)
    wait_until(lambda: "nothing to compare" in live().err, "no batch falls into the time")


def test_ctrl_c_takes_the_forks_and_their_files_along(place):
    ran(place, ALERTS, 'deadline = "1h"')
    save(place, 'large:filter(function() while true do end end):to_files("alerts")', "new.lua",
         'deadline = "1h"')
    terminal = Terminal(place, "diff", "pay", "new.lua").shows("comparing: 0 of")
    forks = children_of(terminal.running.pid)
    check_equal(len(forks), 2, "forks")
    check_equal(terminal.type("\x03").ends(), -signal.SIGINT, "the end")
    check_equal([pid for pid in forks if os.path.exists(f"/proc/{pid}")], [], "forks")
    check_no_forks(place)


def test_text_from_outside_stays_text_and_in_its_line(place):
    save(place, ALERTS)
    place.write("in/a", json.dumps({"card": "\x1b]0;x\x07\x9b7m\nowned", "amount": 600}) + "\n")
    run(place)
    save(place, ALERTS + '\nlarge:filter(function(p) error(p.card, 0) end):to_files("b\\27[2J")',
         "new.lua")
    words = ["diff", "pay", "new.lua", "--set", "limit=0"]
    terminal = Terminal(place, *words).shows("failed records", "owned")
    check_equal(terminal.ends(), 1, "exit code")
    check(b"\x1b[32m  + " in terminal.raw, "a new row is not green: {}", terminal.raw)
    piped = place.run(*words).exits(1).out
    check_equal(piped.count(b"\n"), 4, "lines")
    for came in (terminal.raw, piped):
        check(not re.search(rb"\x1b\]|\x07|\xc2\x9b|\x1b\[2J", came), "controls in {}", came)


@pytest.mark.gate
def test_a_reader_that_goes_away_leaves_no_files(place):
    ran(place)
    read, write = os.pipe()
    os.close(read)
    end = place.run("diff", "pay", "-q", stdout=open(write, "wb"), may_die=True)
    check_equal((end.code, end.err), (-signal.SIGPIPE, ""), "the end")
    check_no_forks(place)


@pytest.mark.slow
def test_memory_does_not_grow_with_the_difference(place):
    """The rows of both sides have 400 MB."""
    count = 1_000_000
    jobs.script(place, """local pad = mill.arg("pad", "a"):rep(200)
lines:map(function(s) return pad .. s end):to_files("out")""", 'workers = 1, batch_bytes = "1MiB"')
    place.write("in/a", "".join(f"{i}\n" for i in range(count)))
    jobs.run_once(place).exits(0)
    with subprocess.Popen([RELEASE, "diff", "job", "-q", "--set", "pad=b", "--json"],
                          cwd=place.folder, stdout=subprocess.PIPE) as process:
        output = json.load(process.stdout)["outputs"][0]
        used = os.wait4(process.pid, 0)[2]
    check_equal([output[name] for name in COUNTS], [0, count, count, 0], "counts")
    check(used.ru_maxrss < 300 * 1024, "it took {} KiB", used.ru_maxrss)


@pytest.mark.gate
def test_a_stage_without_a_state_is_compared(place):
    payments = ran(place, """large:map_to_pair(function(p) return p.card, p.amount end)
       :group_by_key():flat_map(function(card, amounts)
          local rows = {}
          for i, amount in ipairs(amounts) do rows[i] = {card, amount} end
          return rows
       end):to_files("alerts")""")
    found = report(place, "--set", "limit=800")
    check_rows(found["outputs"][0], above(700, payments), above(800, payments))
