"""`tidemill replay` tells of a key what Python makes of its records, and what the job wrote."""
import json
import random
import re
import signal
import subprocess

import pytest

import oracle
import state_kinds
from harness import RELEASE, check, check_equal
from past_jobs import Job, SteppedJob
from terminal import Terminal

TOTALS = """events:key_by("card"):map_values(function(e) return e.n + 0 end)
   :map_with_state(function(card, n, state)
      if n == 13 then error("unlucky") end
      state:update({sum = (state:get() or {sum = 0}).sum + n * FACTOR})
      return {card = card, sum = state:get().sum}
   end):named("sums"):to_files("out")"""
ONCE = TOTALS.replace("FACTOR", "1")
LENIENT = 'batch = "20ms", max_error_ratio = 1'


def events_of(end):
    return [json.loads(line) for line in end.exits(0).out.splitlines()]


def story(job, key, *words):
    return events_of(job.ask("replay", "--json", f"--key={key}", *words))


def only(events, kind):
    return [e for e in events if e["kind"] == kind]


def payments(seed, count=200, cards=("a", "b", "c", "d")):
    draw = random.Random(seed)
    return [{"card": draw.choice(cards), "n": draw.randrange(30)} for _ in range(count)]


def steps_of(events):
    return [(e["kind"], e.get("value"), e.get("before"), e.get("after"), e.get("row"))
            for e in events if e["kind"] in ("call", "row", "failed")]


def model(records, card, total=None, factor=1):
    steps = []
    for n in (r["n"] for r in records if r["card"] == card):
        if n == 13:
            steps.append(("failed", n, None, None, None))
            continue
        before = None if total is None else {"sum": total}
        total = (total or 0) + n * factor
        steps += [("call", n, before, {"sum": total}, None),
                  ("row", None, None, None, {"card": card, "sum": total})]
    return steps, total


def test_each_record_has_its_states_and_its_row(place):
    job = Job(place, ONCE, LENIENT)
    first, second = payments(1), payments(2)
    job.once(first)
    job.once(second)
    check_equal(steps_of(story(job, "b")), model(first + second, "b")[0], "the story")
    later = story(job, "b", "--since", "batch:2")
    total = model(first, "b")[1]
    check_equal((later[0]["kind"], later[0]["after"]), ("start", {"sum": total}), "its start")
    check_equal(steps_of(later), model(second, "b", total)[0], "the story of batch 2")
    job.ask("replay", "--key", "e").exits(1).says("no keyed operator got the key e")
    job.ask("replay").exits(2).says("--key")


def test_a_running_job_tells_its_reloads_and_edits(place):
    job = Job(place, ONCE, LENIENT).start()
    first, second = payments(1), payments(2)
    job.feed(first)
    job.reload(TOTALS.replace("FACTOR", "2"))
    job.ask("state", "sums", "a", "--set", '{"sum":1000}').exits(0)
    job.feed(second)
    events = story(job, "a")
    before, total = model(first, "a")
    check_equal(steps_of(events), before + model(second, "a", 1000, 2)[0], "the story")
    at = [e["kind"] for e in events].index("reload")
    check_equal(steps_of(events[:at]), before, "before the reload")
    check_equal([e["kind"] for e in events[at:at + 3]], ["reload", "edit", "state"], "changes")
    check_equal((events[at + 2]["before"], events[at + 2]["after"]), ({"sum": total}, {"sum": 1000}),
                "the edit")
    job.ask("replay", "--key", "a", "--save-test", "a.lua").exits(0)
    place.run("test", "a.lua").exits(0)
    job.stop()


def test_keys_are_texts_numbers_or_lists(place):
    keys = ["17", 17, 1.5, True, ["a", 1], 2**60 + 1, "[", "zoë"]
    job = Job(place, ONCE)
    records = [{"card": key, "n": n} for n, key in enumerate(keys)] * 2
    job.once(records)
    for n, key in enumerate(keys):
        calls = only(story(job, json.dumps(key)), "call")
        check_equal([e["after"]["sum"] for e in calls if e["key"] == key], [n, 2 * n], f"of {key}")
        check_equal(len(calls), 4 if key == 17 else 2, f"calls of {key}")
    check_equal(len(only(story(job, "["), "call")), 2, "a text that is no JSON")


def check_kinds(place, group, *keys):
    state_kinds.write_script(place, group)
    home = state_kinds.Home(place, "a")
    records = state_kinds.records(400, 150)
    for piece in state_kinds.cut(records, 3):
        home.once(piece)
    return [e for key in ("warm", *keys) for e in check_key(home, group, key, records)]


def check_key(home, group, key, records):
    events = events_of(home.place.run("replay", *home.data, "--key", key, "--json"))
    mine = [r for r in records if r["k"] == key]
    shown = home.shown()
    for name in set(state_kinds.GROUPS[group]) - {"best", "once"}:
        own = [e for e in events if f'"{name}" at' in e["operator"]]
        if (group, name) == ("batches", "count"):
            check_equal(own, [], "an operator without keys")
            continue
        if name == "as_of":  # the table's versions come from a shuffle, under other keys
            own = [e for e in own if e["kind"] != "record" or e.get("side") == "left"]
        arrived = [json.loads(e["input"]["record"]) for e in only(own, "record")]
        wanted = [r["i"] for r in mine if name != "as_of" or r["left"]]
        check_equal(sorted(r["i"] for r in arrived), wanted, f"records of {name}")
        written = [json.loads(row) for row in home.rows(name)]
        told = [e["row"] for e in only(own, "row") if e["to"].startswith("to_files")]
        if name == "timers":
            check((told or key == "warm") and all(row in written for row in told), "rows: {}", told)
        else:
            wanted = [row for row in written if key_of(row) == key]
            check_equal(sorted(map(canonical, told)), sorted(map(canonical, wanted)), name)
        states = only(own, "state")
        check_equal([e.get("before") for e in states[1:]], [e.get("after") for e in states[:-1]],
                    f"states of {name}")
        check_equal(bool(states) and "after" in states[-1], (name, json.dumps(key)) in shown,
                    f"{name} has a state")
    return events


def key_of(row):
    return row[0] if isinstance(row, list) else row["key"] if isinstance(row, dict) else row


def canonical(row):
    return json.dumps(row, sort_keys=True)


@pytest.mark.gate
def test_windows_tell_their_records_states_and_rows(place):
    check_kinds(place, "windows")


@pytest.mark.gate
def test_sessions_tell_the_same(place):
    check_kinds(place, "sessions")


@pytest.mark.gate
def test_running_results_tell_the_same(place):
    check_kinds(place, "running")


@pytest.mark.quick
def test_windows_over_batches_tell_the_same(place):
    check_kinds(place, "batches")


@pytest.mark.quick
def test_joins_tell_their_sides(place):
    for e in only(check_kinds(place, "joins"), "record"):
        if '"as_of.' in e["operator"]:  # the steps of its table have one input
            continue
        value = e["value"][-1] if isinstance(e["value"], list) else e["value"]  # after its ttl
        check_equal(e["side"], "left" if value["left"] else "right", "the side")


def test_operators_with_states_tell_the_same_and_their_timers(place):
    first_rare = state_kinds.records(400, 150)[0]["k"]
    causes = {e["cause"] for e in only(check_kinds(place, "keys", first_rare), "call")}
    check(causes >= {"record", "timer", "timeout"}, "only {}", causes)


def test_a_key_is_followed_through_several_operators(place):
    job = Job(place, """events:flat_map("words"):count_by_value():named("each")
   :map_to_pair(function(word, n) return #word, n end):running():sum():named("lengths")
   :to_files("out")
job:text_file_stream("in"):flat_map(mill.words):count_by_value():to_files("words")""")
    job.once([{"words": ["tide", "mill", "tide", "in"]}])
    word = story(job, "tide")
    check_equal([(e["kind"], e.get("row"), e.get("new_key")) for e in word],
                [("record", None, None)] * 2 + [("row", 2, 4)], "a word")
    length = story(job, "4")
    check_equal(sorted(e["value"] for e in only(length, "record")), [1, 2], "its length")
    check_equal([e["row"] for e in only(length, "row")], [[4, 3]], "its rows")
    check_equal([e["row"] for e in only(story(job, '"mill",'), "row")], [['"mill",', 1]],
                "a word that C counts")


def test_failed_and_late_records_are_told_also_if_the_job_drops_them(place):
    job = Job(place, """events:event_time("t", {unit = "ms"}):key_by("k")
   :map_values(function(e) return e.n + 1 end):tumbling("1s"):sum():to_files("out")""",
              'on_error = "skip", late = "drop"')
    job.once([{"k": "a", "t": 5000, "n": 1}, {"k": "b", "t": 5000}, {"k": "a", "t": 5001}])
    job.once([{"k": "b", "t": 1, "n": 1}, {"k": "a", "t": 2, "n": 1}])
    events = [(e["kind"], json.loads(e["input"]["record"])["t"] if "input" in e else e["row"][1])
              for e in story(job, "a")]
    check_equal(events, [("record", 5000), ("failed", 5001), ("row", 2), ("record", 2),
                         ("late", 2)], "the story")


def test_a_hot_key_is_told_in_order(place):
    job = Job(place, ONCE, LENIENT)
    records = payments(3, 6000, ["a"] * 9 + ["b"])
    job.once(records)
    check_equal(steps_of(story(job, "a")), model(records, "a")[0], "the story")


def test_text_from_outside_stays_text_and_in_its_line(place):
    job = Job(place, """events:key_by("k"):map_with_state(function(_, e, state)
   if e.fails then error(e.text, 0) end
   state:update(e.text)
   return e.text
end):to_files("out")""")
    text = "\x1b]0;x\x07\x9b7m\nowned"
    job.once([{"k": "a", "text": text}, {"k": "a", "text": text, "fails": True}])
    terminal = Terminal(place, "replay", "job", "--key", "a").shows("1 failed")
    check_equal(terminal.ends(), 0, "exit code")
    piped = job.ask("replay", "--key", "a").exits(0).out
    check(b"\x1b" not in piped and not re.search(rb"(?m)^owned", piped), "piped: {}", piped)
    for came in (terminal.raw, piped):
        check(not re.search(rb"\x1b\]|\x07|\xc2\x9b", came), "controls in {}", came)


def test_ctrl_c_takes_the_fork_and_its_files_along(place):
    job = Job(place, """events:key_by("k"):map_values(function(e)
   while io.open("slow") do collectgarbage() end
   return 1
end):count_by_key():to_files("out")""", 'deadline = "1h", allow = {"io"}')
    job.once([{"k": "a"}])
    job.ask("replay", "--key", "a").says("--run-unsafe")
    place.write("slow", "")
    terminal = Terminal(place, "replay", "job", "--key", "a", "--run-unsafe").shows("replaying: ")
    check_equal(terminal.type("\x03").ends(), -signal.SIGINT, "the end")
    check_equal(list(job.data.glob("past/forks/*")), [], "files of forks")


def check_test(place, job, body, changed, *words):
    """The saved test passes, and fails with the changed script."""
    (place / "tests").mkdir(exist_ok=True)
    job.ask("replay", "--key", "a", "--save-test", "tests/a.lua", *words).exits(0)
    place.run("test", "tests/a.lua").exits(0)
    job.save(changed)
    place.run("test", "tests/a.lua").exits(1)
    job.save(body)
    return (place / "tests" / "a.lua").read_text(errors="replace")


@pytest.mark.gate
def test_a_saved_test_begins_with_the_state_before_since(place):
    body = TOTALS.replace("FACTOR", 'mill.arg("factor", 1)')
    job = Job(place, body, LENIENT)
    first, second = payments(1), payments(2, 20)
    job.once(first, "--set", "factor=3")
    job.once(second, "--set", "factor=3")
    text = check_test(place, job, body, TOTALS.replace("FACTOR", "2"), "--since", "batch:2")
    check(f"sum = {model(first, 'a', factor=3)[1]} " in text, "no first state in {}", text)
    check_equal(text.count("t:input("), sum(r["card"] == "a" for r in second), "records")
    job.ask("replay", "--key", "a", "--save-test", "tests/a.lua").exits(2).says("exists")
    check_equal((place / "tests" / "a.lua").read_text(), text, "the test")


@pytest.mark.gate
def test_a_saved_test_has_states_that_json_lacks(place):
    body = r"""events:key_by("k"):map_with_state(function(_, e, state)
   local sum = (state:get() or { sum = 0 }).sum + mill.decimal(e.price)
   state:update { sum = sum, bytes = "\255", by_id = { [7] = sum } }
   return sum
end):to_files("out")"""
    job = Job(place, body)
    job.once([{"k": "a", "price": "0.10"}])
    job.once([{"k": "a", "price": "12345678901234567.5"}])
    check_test(place, job, body, body.replace("+", "-"), "--since", "batch:2")


@pytest.mark.quick
def test_a_saved_test_of_windows_needs_their_beginning(place):
    body = """events:event_time("t", {unit = "ms"}):key_by("k"):tumbling("10s"):sum("n")
   :to_files("out")"""
    job = Job(place, body)
    job.once([{"k": "a", "t": 1000, "n": 1}, {"k": "b", "t": 2000, "n": 5}], "--keep-open")
    job.once([{"k": "a", "t": 3000, "n": 2}, {"k": "b", "t": 12000, "n": 5}], "--keep-open")
    job.once([{"k": "a", "t": 4000, "n": 4}, {"k": "a", "t": 13000, "n": 8}], "--keep-open")
    job.ask("replay", "--key", "a", "--since", "batch:2", "--save-test", "a.lua").exits(1).says(
        "no test was saved", "Give a --since at which the key had none")
    check(not (place / "a.lua").exists(), "a test was saved")
    text = check_test(place, job, body, body.replace("sum", "max"))
    check('{ "a", 3, {' in text and "-- came late" in text, "the test: {}", text)


def test_no_test_is_saved_of_a_story_that_needs_other_keys(place):
    job = Job(place, """events:key_by("k"):count_by_key()
   :map_to_pair(function(_, n) return "a", n end):running():sum():to_files("out")""")
    job.once([{"k": "a"}, {"k": "b"}])
    job.ask("replay", "--key", "a", "--save-test", "a.lua").exits(1).says("depends on other keys")
    check(not (place / "a.lua").exists(), "a test was saved")


@pytest.mark.gate
def test_a_saved_test_has_timeouts_and_reads_csv(place):
    body = """job:file_stream("csv", {format = "csv"}):key_by("k")
   :map_with_state(function(k, e, state)
      if not e then return {k, state:get()} end
      state:update(e.n)
   end, {timeout = "100ms"}):to_files("out")"""
    job = SteppedJob(place, body)
    place.write("csv/1.csv", "k,n\na,1\nb,2\na,3\n")
    job.start().running.advance(ms=200)
    check_equal(oracle.part_bytes(place / "out").count(b"\n"), 2, "keys that have timed out")
    job.stop()
    check_equal([e["cause"] for e in only(story(job, "a"), "call")],
                ["record", "record", "timeout"], "calls")
    check('{ "a", "3" }' in check_test(place, job, body, body.replace("e.n", "e.k")), "no row")


def test_a_saved_test_has_records_that_are_not_text(place):
    body = """job:file_stream("packed", {format = "msgpack"}):key_by("k"):running():sum("n")
   :to_files("out")"""
    job = Job(place, body)
    (place / "packed").mkdir()
    (place / "packed" / "1").write_bytes(b"\x82\xa1k\xa1a\xa1n\xcc\xc8" * 2)
    job.once([])
    check('{ "a", 400 }' in check_test(place, job, body, body.replace("sum", "max")), "no row")


@pytest.mark.gate
def test_a_story_that_cannot_be_written_says_so(place):
    job = Job(place, ONCE)
    job.once([{"card": "a", "n": 1}])
    for words in [], ["--json"]:
        with open("/dev/full", "wb") as full:
            end = subprocess.run([RELEASE, "replay", "--data", job.data, "--key", "a", *words],
                                 stdout=full, stderr=subprocess.PIPE, check=False)
        check(end.returncode > 0 and b"cannot write to standard output" in end.stderr, "{}", end)


def test_a_retried_record_is_told_where_it_came_again(place):
    job = Job(place, ONCE, LENIENT).start()
    job.feed([{"card": "a", "n": 1}, {"card": "a", "n": 13}, {"card": "a", "n": 2}])
    job.reload(ONCE.replace("n == 13", "n == 14"))
    job.ask("retry").exits(0)
    job.stop()
    events = [e for e in story(job, "a") if e["kind"] in ("call", "failed", "reload", "retry")]
    check_equal([(e["kind"], e.get("value"), e.get("after")) for e in events],
                [("call", 1, {"sum": 1}), ("failed", 13, None), ("call", 2, {"sum": 3}),
                 ("reload", None, None), ("retry", None, None), ("call", 13, {"sum": 16})],
                "the story")


@pytest.mark.gate
def test_a_retry_after_the_operator_gives_a_row_of_the_story(place):
    body = ONCE.replace(':to_files', ':map(function(r) assert(%s) return r end):to_files')
    job = Job(place, body % "r.sum > 1", LENIENT)
    job.once([{"card": "a", "n": 1}, {"card": "b", "n": 1}, {"card": "a", "n": 2}])
    job.save(body % "true")
    job.ask("retry").exits(0)
    check_equal([e["row"] for e in only(story(job, "a"), "row")],
                [{"card": "a", "sum": 3}, {"card": "a", "sum": 1}], "the rows")
