"""At the prompt of `tidemill attach`, states, windows, current rows and rejected records are
streams; tail follows a step; states can be edited."""
import collections
import contextlib
import json
import os
import runpy
import signal

import pytest

import control
import oracle
import state_kinds
import stepping
from harness import DEBUG, REPOSITORY, check, check_equal, wait_until
from past_jobs import Job, SteppedJob
from terminal import Terminal
from test_space import fill, small_disk
from web_server import serve

TOTAL = 'events:key_by("user"):running():sum("price"):named("total"):to_files("totals")\n'
ROWS = 'events:key_by("user"):latest():named("rows"):changes():to_files("rows")\n'


def sales(first, count):
    return [{"user": f"u{i % 3}", "price": i} for i in range(first, first + count)]


def typed(job, code):
    return job.ask("attach", "-e", code)


def in_order(rows):
    return sorted(json.dumps(row, sort_keys=True) for row in rows)


def parsed(text):
    return [json.loads(line) for line in text.splitlines()]


def rows_of(job, code):
    """The rows of the stream with which the code ends."""
    *before, last = code.split("\n")
    lines = [*before, 'mode "json"', 'print("ROWS")', last + ":take(9999)"]
    out = typed(job, "\n".join(lines)).exits(0).out
    return parsed(out.split(b"ROWS\n")[1])


def left_over(job):
    return list(job.data.glob("past/forks/*"))


# --- states ---

def newest(lines):
    return {json.dumps([row[0], *row[2:]]): row for row in map(json.loads, lines)}


def current(lines):
    """The rows that the events of changes() leave."""
    counts = collections.Counter()
    for c in map(json.loads, lines):
        for side, sign in ("old", -1), ("new", 1):
            if side in c:
                row = [c["key"], c[side]] + ([c["window"]] if "window" in c else [])
                counts[json.dumps(row, sort_keys=True)] += sign
    return sorted(counts.elements())


@pytest.mark.gate("meters", "trailing")
@pytest.mark.parametrize("group", tuple(state_kinds.GROUPS))
def test_each_kind_of_state_is_a_stream(place, group):
    """Windows are compared with what the job writes when its input ends, current rows with what
    it has written, and the other states with an export."""
    state_kinds.write_script(place, group)
    home = state_kinds.Home(place, "a")
    running = stepping.start(place, *home.options, "job.lua")
    for piece in state_kinds.cut(state_kinds.records(400, 200), 3):
        home.write(piece)
        running.drain()
    names = [name for name in state_kinds.GROUPS[group] if name != "events_again"]
    code = "".join(f'print("ROWS")\n{function}("{name}"):take(9999)\n'
                   for name in names for function in ("state", "state_details"))
    end = place.run("attach", *home.data, "-e", 'mode "json"\n' + code).exits(0).says_not("failed")
    answers = map(parsed, end.out.split(b"ROWS\n")[1:])
    stored, before = home.shown(), {name: home.rows(name) for name in names}
    running.stop()
    place.run("run", "--once", "--clock", "virtual", *home.options, "job.lua").exits(0)

    for name in names:
        rows = next(answers)
        keys = {key: shown for (operator, key), shown in stored.items() if operator == name}
        details = {json.dumps(row.pop("key")): set(row) for row in next(answers)}
        check_equal(details, {key: set(shown) for key, shown in keys.items()}, f"details of {name}")
        check(rows or name == "order", "{} has no rows", name)
        has_windows = rows and len(rows[0]) == 3
        if group == "changes" and name not in ("events", "alert"):
            wanted = current(home.rows(name) if has_windows else before[name])
        elif name in ("counted", "corrected", "filled", "kept"):
            wanted = in_order(newest(home.rows(name)).values())
            wanted = sorted(row.replace('"filled": true, ', "") for row in wanted)
        elif has_windows:
            wanted = in_order(map(json.loads, home.rows(name)[len(before[name]):]))
        elif group in ("running", "meters"):
            wanted = in_order(r for r in newest(before[name]).values() if json.dumps(r[0]) in keys)
        else:
            wanted = in_order([json.loads(k), s["value"]] for k, s in keys.items() if "value" in s)
        if has_windows:  # older windows have expired
            first = min(row[2]["end_ms"] for row in rows)
            check(first <= state_kinds.START + 240_000 or name == "max", "{} begins late", name)
            wanted = [row for row in wanted if json.loads(row)[2]["end_ms"] >= first
                      and json.loads(row)[1] is not None]
        if name != "timers":  # an export has its own form for bytes
            came = in_order(rows)
            check(came == wanted, "{}: extra {}, missing {}", name,
                  sorted(set(came) - set(wanted))[:2], sorted(set(wanted) - set(came))[:2])


NEXT_BATCH = {
    "join": 'slow:left_outer_join(slow:filter(function() return false end), { within = "1s" })',
    "timeout": 'keyed:map_with_state(function(k, e, state) if e then state:update(1) end '
               'return { user = k } end, { timeout = "1500ms" }):key_by("user")',
    "expiry": 'keyed:latest { ttl = "1500ms" }',
    "each_batch": 'keyed:update_state_by_key(function() return 1 end)',
    "due": 'keyed:window("2s", "2s"):map_values("price"):reduce_by_key(math.max)',
    "not_due": 'keyed:window("3s", "3s"):map_values("price"):reduce_by_key(math.max)',
    "ttl": 'events:event_time(function(e) return e.price ^ 2 end, { unit = "s" }):key_by("user")',
}


def test_reading_current_rows_does_not_move_time(place):
    body = ('local keyed = events:key_by("user")\n'
            'local slow = events:event_time("price", { unit = "s", idle = "never" })'
            ':key_by("user")\n')
    for name, before in NEXT_BATCH.items():
        options = '{ ttl = "1s" }' if name == "ttl" else "()"
        body += (f'{before}:running{options}:count():named("{name}"):map_values(math.abs)'
                 f':named("{name}_rows"):changes():to_files("{name}")\n')
    job = SteppedJob(place, body, 'batch = "1s"').start()
    job.write(sales(10, 1) + sales(40, 1))
    job.feed(sales(12, 1) + sales(20, 1))  # this file holds the watermark back
    code = "".join(f'print("ROWS")\nstate("{name}_rows"):take(99)\n' for name in NEXT_BATCH)
    wrong = []
    for batch in range(2):
        out = typed(job, 'mode "json"\n' + code).exits(0).out
        for name, rows in zip(NEXT_BATCH, out.split(b"ROWS\n")[1:]):
            wanted = current(oracle.part_bytes(place / name).splitlines())
            check(wanted or (batch, name) == (0, "not_due"), "{} has no rows", name)
            if in_order(parsed(rows)) != wanted:
                wrong.append((batch, name, rows, wanted))
        job.wait_for_batches(1)
    check(not wrong, "rows that the job has not emitted: {}", wrong)


@pytest.mark.gate
def test_open_windows_have_their_results_so_far(place):
    job = SteppedJob(place, 'local timed = events:event_time("t", { unit = "ms", max_delay = "1s" })'
                     ':key_by("user")\n'
                     'timed:sliding("2m", "1m"):avg("price"):to_files("a") '
                     'timed:sliding("2m", "1m"):avg("t"):to_files("b")\n'
                     'job:rate_stream { rows_per_second = 1000 }:to_files("ticks")').start()
    check_equal(rows_of(job, 'state("sliding_avg"):count()'), [0], "rows before any input")
    check_equal(rows_of(job, 'past("key_by"):count()'), [0], "an empty past")
    records = [{**e, "t": 600_000 + e["price"] * 7000} for e in sales(0, 30)]
    job.feed(records[:20])
    job.feed(records[20:])
    closed = {row[2]["start_ms"] for row in parsed(oracle.part_bytes(place / "a"))}
    starts = sorted(set(range(540_000, 840_000, 60_000)) - closed)
    check(closed and starts, "the closed windows are {}", closed)
    for name, field in ("sliding_avg", "price"), ("sliding_avg#2", "t"):
        wanted = []
        for user, start in ((u, s) for u in ("u0", "u1", "u2") for s in starts):
            values = [e[field] for e in records
                      if e["user"] == user and 0 <= e["t"] - start < 120_000]
            wanted.append((user, start, sum(values) / len(values)))
        rows = rows_of(job, f'state("{name}")')
        check_equal(sorted((key, w["start_ms"], value) for key, value, w in rows), wanted, name)
    best = [max((value, user) for user, s, value in wanted if s == start)[1] for start in starts]
    check_equal([row[0] for row in rows_of(job, 'state("sliding_avg#2"):top_keys(1)')], best, "top")
    both = 'state("sliding_avg"):join(state("sliding_avg#2")):count()'
    check_equal(rows_of(job, both), [len(wanted)], "a join by key and window")
    job.ask("attach", "-q", "-e", 'state("sliding_avg", "u1")').exits(0).says("stored form")
    typed(job, 'state("nope"):count()').exits(1).says("sliding_avg#2")
    check_equal(left_over(job), [], "files that are left")


def test_decimals_stay_exact(place):
    job = SteppedJob(place, """local d = events:event_time("t", { unit = "s" })
        :map_to_pair(function(e) return "k", mill.decimal(e.d) end)
        d:running():sum():named("a"):to_files("a")
        d:running():reduce(function(x, y) return x + y end):named("b"):to_files("b")
        d:tumbling("1h"):sum():named("c"):to_files("c")""").start()
    job.feed([{"t": 1_700_000_000, "d": d} for d in ("12345678901234567.10", "0.20")])
    for name in "abc":
        check_equal(rows_of(job, f'state("{name}"):values():map(d -> tostring(d + 1))'),
                    ["12345678901234568.30"], name)


@pytest.mark.gate
def test_shown_alone_state_and_stats_print_as_the_commands(place):
    job = SteppedJob(place, TOTAL).start()
    job.feed(sales(0, 6))
    state = job.ask("state").exits(0).out
    for code in 'state()', 'state', 'state "total";', 'do state("total") end':
        check_equal(typed(job, code).exits(0).says_not("after batch").out, state, code)
    check_equal(typed(job, 'for i = 1, 2 do print(i) state() end').out,
                b"1\n" + state + b"2\n" + state, "statements")
    for code in "stats()", "stats", "stats() n = 1", "s = stats()\ns":
        check_equal(typed(job, code).exits(0).out.count(b"OPERATOR "), 1, code)
    check_equal(typed(job, "stats().operators[1].out").exits(0).out, b"6\n", "a figure")
    for code in ('state()\n_', 'state()\ns = _\ns', 'do stats() state() end\nstats()\nstate()'):
        check_equal(sorted(rows_of(job, code)), [["u0", 3], ["u1", 5], ["u2", 7]], code)


def test_the_states_of_an_entry_are_of_one_batch(place):
    job = Job(place, 'local n = job:rate_stream { rows_per_second = 1000 }\n'
              '   :map_to_pair(function(e) return { "k", e.value % 2 }, 1 end)\n'
              'n:running():count():named("a"):to_files("a")\n'
              'n:running():summarize { n = mill.count() }:named("b"):to_files("b")').start()
    wait_until(lambda: job.status()["records"] > 1, "both keys have come")
    rows = rows_of(job, 'a1 = state("a") local n = state("a", { "k", 0 }) '
                   'while state("a", { "k", 0 }) == n do end a1:union(state("b"):map_values("n"))')
    check_equal(list(collections.Counter(in_order(rows)).values()), [2, 2], f"pairs of {rows}")


@pytest.mark.gate
def test_states_can_be_edited(place):
    job = SteppedJob(place, TOTAL + ROWS).start()
    job.feed(sales(0, 6))
    rows = rows_of(job, 'export_state("all.jsonl", "total") old = state("total") '
                   'set_state("total", 5, 1) set_state("total", "5", 2) '
                   'delete_state("total", "u0") state("total")')
    check_equal(in_order(rows), in_order([[5, 1], ["5", 2], ["u1", 5], ["u2", 7]]), "after edits")
    check('"rows"' not in (place / "all.jsonl").read_text(), "the export has another operator")
    check_equal(typed(job, 'import_state("all.jsonl")\nstate("total", "u0")').out, b"3\n", "import")
    end = typed(job, 'set_state("rows", "x", { b = "\\255", d = mill.decimal("1.10") })\n'
                'r = state("rows", "x")\nr.b == "\\255", tostring(r.d * 2)').exits(0)
    check_equal(end.out, b'true\n"2.20"\n', "values that JSON lacks")
    typed(job, 'set_state("total", "u1", "text")').exits(1).says("set_state: .*number")
    typed(job, 'set_state("total", "u1", print)').exits(1).says("cannot be stored")
    typed(job, 'delete_state("total", "nobody")').exits(0).says("nothing was changed")
    typed(job, 'import_state("none")').exits(1).says("none")


def test_rejected_records_are_streams_and_can_be_retried(place):
    body = ('events:event_time("t", { unit = "ms" }):map_to_pair(function(e) '
            'return "k", e.price + 0 end):tumbling("1m"):sum():named("sum"):to_files("out")')
    job = SteppedJob(place, body).start()
    check_equal(rows_of(job, "dead_letters():count()"), [0], "at first")
    job.feed([{"t": 600_000, "price": 1}, {"t": 600_001}])
    job.feed([{"t": 1000, "price": 2}, {"t": 600_002}])
    for function, folder, count in ("dead_letters", "dead_letters", 2), ("late_records", "late", 1):
        kept = [json.loads(line) for path in sorted((job.data / folder).glob("part-*"))
                for line in path.read_text().splitlines()]
        kept = [{name: v for name, v in letter.items() if name != "retry"} for letter in kept]
        check_equal((len(kept), rows_of(job, function + "()")), (count, kept), function)
    job.reload(body.replace("e.price + 0", "e.price or 10"))
    check(b"2 dead letters would be" in typed(job, "retry { check = true }").out, "no check")
    check_equal(len(rows_of(job, "old = dead_letters()\nretry()\nold")), 2, "a variable's letters")
    check_equal(rows_of(job, "dead_letters()"), [], "after the retry")
    check_equal([row[1] for row in rows_of(job, 'state("sum")')], [21], "the window")


def test_dead_letters_are_of_the_batch_of_the_states(place):
    job = Job(place, 'local n = job:rate_stream { rows_per_second = 200 }\n'
              'n:key_by(e -> "k"):running():count():named("n"):to_files("n")\n'
              'n:map(function() error("no") end):to_files("none")',
              'batch = "20ms", max_error_ratio = 1').start()
    wait_until(lambda: job.status()["records"] > 0, "a record has come")
    states, letters = 'state("n"):values()', "dead_letters():count()"
    for first, second in (states, letters), (letters, states):
        a, b = rows_of(job, f'a = {first} local seen = state("n", "k") '
                       f'while state("n", "k") < seen + 20 do end a:union({second})')
        check_equal(a, b, "records and letters")


def test_dead_letters_include_those_that_wait_for_their_name(place):
    job = Job(place, TOTAL, 'batch = "20ms", max_error_ratio = 1')
    job.start(program=DEBUG, env={"TIDEMILL_FAILPOINT": "publish_before:hang@1"})
    job.feed([{"user": "a", "price": "free"}])
    check_equal(rows_of(job, "dead_letters():count()"), [1], "letters")
    check_equal(list(job.data.glob("dead_letters/part-*")), [], "published files")


@pytest.mark.quick
def test_with_previous_tells_its_stored_results_from_those_of_open_windows(place):
    job = SteppedJob(place, 'events:event_time("t", { unit = "ms" }):filter("user"):key_by("user")'
                     ':tumbling("1s"):count():with_previous():named("prev"):to_files("o")').start()
    job.feed([{"user": "a", "t": 100}])
    typed(job, 'state("prev")').exits(0).says("only results of closed windows")
    check_equal(len(rows_of(job, 'state("prev")')), 1, "the rows of open windows")
    place.append("in/0001.jsonl", '{"t":1500}\n')  # a new file would wait for this one
    job.running.drain()
    typed(job, 'state("prev"):take(10)').exits(0).says("only open windows give rows")
    check_equal(len(rows_of(job, 'state_details("prev")')), 1, "the stored keys")


@pytest.mark.quick
def test_the_stored_form_leads_to_the_rows(place):
    job = SteppedJob(place, TOTAL + 'events:key_by("user"):running():distinct("price"):named("d")'
                     ':map_values(n -> n):named("v"):to_files("v")').start()
    job.feed(sales(0, 6))
    typed(job, 'state("d")').exits(0).says("stored form")
    typed(job, 'state("total")').exits(0).says_not("stored form")
    advice = typed(job, 'state("v", "u1")').exits(1).err.split(", write ")[1].strip()
    check_equal([row[0] for row in rows_of(job, advice)], ["u1"], advice)


def test_a_join_shows_all_rows_that_it_keeps(place):
    job = SteppedJob(place, 'local rows = events:key_by("price"):latest():values():key_by("user")\n'
                     'events:filter(e -> e.asks):key_by("user"):join(rows):named("j")'
                     ':to_files("out")').start()
    job.feed(sales(0, 450))
    kept = [row for _, side in rows_of(job, 'state("j")') for row in side["values"]]
    check_equal(sorted(row["price"] for row in kept), list(range(450)), "the kept rows")


@pytest.mark.gate
def test_a_question_asks_no_server_and_the_script_prints_nothing(place):
    with serve(lambda request: request.answer(200, "1")) as server:
        job = SteppedJob(place, f"""print("loading")
            events:event_time("price", {{ unit = "ms", max_delay = "1s" }}):key_by("user")
               :in_time_order():values()
               :lookup("user", {{ url = "{server.url}/{{key}}", ttl = "1h", timeout = "1h" }})
               :key_by("user"):tumbling("1h"):count():named("n"):to_files("out")""").start()
        job.feed(sales(3, 1) + sales(6000, 2))
        end = job.ask("attach", "-q", "-e", 'mode "json"\nstate("n")').exits(0)
        check_equal(len(server.requests), 1, "requests")
    end.says("left out: .*no cached answer").says_not("loading")
    check_equal([row[:2] for row in parsed(end.out)], [["u0", 2]], "rows")


SLOW = """events:event_time("price", { unit = "ms" }):key_by("user"):tumbling("1h"):aggregate {
   init = function() return 0 end, add = function(n) return n + 1 end,
   merge = function(a, b) return a + b end, result = function() while true do end end,
}:named("slow"):to_files("slow")\n"""


def test_reading_shows_progress_and_leaves_nothing_behind(place):
    job = Job(place, TOTAL + SLOW, 'batch = "20ms", deadline = "1h"').start()
    job.feed(sales(1, 6))
    terminal = Terminal(place, "attach", "job").shows("mill> ")
    terminal.type('state("slow"):count()\r').shows("reading the state", "Ctrl-C stops")
    job.feed(sales(7, 3))
    terminal.type("\x03").shows("stopped", "mill> ")
    check_equal(left_over(job), [], "files after Ctrl-C")
    terminal.type('state("total")\r').shows('"u0"  18', "mill> ")
    terminal.type(':count()\r').shows("3 rows after batch", "mill> ")
    terminal.type('state("slow"):count()\r').shows("reading the state")
    terminal.running.kill()
    check(left_over(job), "the killed prompt had no files")
    rows_of(job, 'state("total")')
    check_equal(left_over(job), [], "files after the next question")


def test_a_long_question_gives_way_to_the_job(place):
    def has_lowered_thread():
        with contextlib.suppress(ProcessLookupError):
            return any(os.getpriority(os.PRIO_PROCESS, int(thread)) == max(os.nice(0), 5)
                       for thread in os.listdir(f"/proc/{pid}/task"))

    job = SteppedJob(place, SLOW, 'deadline = "1h"').start()
    job.feed(sales(1, 1))
    pid = place.start("attach", "job", "-e", 'state("slow"):count()').process.pid
    wait_until(has_lowered_thread, "the priority is lowered")
    check_equal(os.sched_getscheduler(pid), os.sched_getscheduler(0), "the main thread's class")
    half = (len(os.sched_getaffinity(0)) + 1) // 2
    wait_until(lambda: len(os.sched_getaffinity(pid)) == half, "it leaves half of the cores")


@pytest.mark.gate
def test_a_question_does_not_fill_the_disk(place):
    with small_disk(place / ".tidemill", 256) as disk:
        job = SteppedJob(place, 'events:key_by("price"):running():aggregate { init = function() '
                         'return 0 end, add = function() return 1 end, merge = math.max, result = '
                         'function() return ("x"):rep(10000) end }:named("wide"):updates():count()'
                         ':to_files("out")').start()
        job.feed(sales(0, 1000))
        for keep in 12 << 20, 0:
            fill(disk, keep)
            typed(job, 'state("wide"):count()').exits(1).says("free some space")
            check_equal(left_over(job), [], "files that are left")
        (disk / "filler").unlink()
        job.feed(sales(1000, 1))
        check_equal(rows_of(job, 'state("wide"):count()'), [1001], "with room")
        job.stop()


def test_five_questions_about_a_million_keys(place):
    keys = 1_000_000
    bench = runpy.run_path(str(REPOSITORY / "bench/attach_questions.py"))
    bench["write_sales"](place.folder, keys)
    place.write("shop.lua", (REPOSITORY / "bench/attach.lua").read_text())
    place.run("run", "--once", "--keep-open", "--set", "rows=1", "shop.lua").exits(0)
    job = place.start("run", "shop.lua")
    job.wait_for_text("batch took")
    control.wait_for_job(place / ".tidemill/shop")
    terminal = Terminal(place, "attach", "shop").shows("mill> ")
    terminal.type('mode "json"\r').shows(" ms\n", "mill> ")
    for question, rows in bench["with_answers"](keys).items():
        begin = terminal.type(question + "\r").shows("1000000 rows after batch", "\n").seen
        shown = terminal.shows("mill> ").text()[begin:]
        answer = "".join(json.dumps(row, separators=(",", ":")) + "\n" for row in rows)
        check(answer in shown, "{} shows {}, not {}", question, shown, answer)


# --- tail ---

def follow(job, code):
    running = job.place.start("attach", "job", "-e", code)
    running.wait_for_text("waiting for new rows")
    return running


@pytest.mark.gate
def test_tail_follows_through_reloads_and_edits_to_the_end(place):
    job = SteppedJob(place, TOTAL).start()
    job.feed(sales(0, 3))
    every, two = follow(job, 'tail("total")'), follow(job, "tail(events, 2)")
    unnamed = follow(job, "tail(events)")
    job.feed(sales(3, 3))
    check_equal(parsed(two.wait().exits(0).out), sales(3, 2), "two rows")
    every.signal(signal.SIGSTOP)  # it falls behind by several scripts
    for factor in 10, 100:
        job.reload(TOTAL.replace('"price"', f"function(e) return e.price * {factor} end"))
        job.feed(sales(1, 1))
    job.ask("state", "total", "u1", "--set", "1000").exits(0)
    job.feed(sales(1, 1))
    job.reload(TOTAL, "--reset-state", "total")
    job.feed(sales(1, 1))
    every.signal(signal.SIGCONT)
    unnamed.wait().exits(1).says("give it a name")
    job.stop()
    rows = parsed(every.wait().exits(0).says("another script", "the job has stopped").out)
    check_equal(sorted(rows[:3]) + rows[3:], [["u0", 3], ["u1", 5], ["u2", 7], ["u1", 15],
                                              ["u1", 115], ["u1", 1100], ["u1", 1]], "rows")
    check_equal(left_over(job), [], "files that are left")


def test_tail_shows_changes_and_goes_on_after_a_repair(place):
    job = Job(place, TOTAL + ROWS).start()
    job.feed(sales(0, 3))
    terminal = Terminal(place, "attach", "job").shows("mill> ")
    terminal.type('tail("rows")\r').shows("waiting for new rows")
    job.feed(sales(3, 1))
    terminal.shows('"new":{"user": "u0", "price": 3}').type("\x03").shows("mill> ")
    check('"old":' in terminal.text() and "u1" not in terminal.text(), "{}", terminal.text())
    terminal.type('tail("total")\r').shows("waiting for new rows")
    job.reload(TOTAL.replace('"price"', "function(e) return e.price * 2 end") + ROWS,
               "--since", "all", "--yes")
    job.feed(sales(6, 1))
    terminal.shows("repaired", '["u0",18]')
    job.feed(sales(9, 1))
    job.kill()
    terminal.shows('["u0",36]', "the job has stopped", "mill> ")
    terminal.type('state("total"):count()\r').shows("3 rows after batch")


@pytest.mark.quick
def test_tail_shows_emitted_rows_one_by_one(place):
    job = SteppedJob(place, 'events:key_by("user"):map_with_state(function(k, e, _, emit) '
                     'emit(k) emit(e.price) end):named("two"):to_files("out")').start()
    running = follow(job, 'tail("two")')
    job.feed(sales(4, 1))
    job.stop()
    check_equal(parsed(running.wait().exits(0).out), ["u1", 4], "rows")


@pytest.mark.gate
def test_a_quiet_prompt_warns_of_doubtful_answers(place):
    job = SteppedJob(place, ROWS).start()
    job.feed(sales(8, 3))
    job.ask("attach", "-q", "-e", 'state("rows"):select("prise")\n'
            'state("rows"):values():map(e -> tostring(e.price)):sort_by("value")\n'
            'state("rows"):values():map(e -> e.price > 8 or error("che" .. "ap")):collect()') \
        .says("prise").says("strings").says("cheap").says_not("after batch").says_not("at batch")


def test_a_quiet_tail_says_what_it_leaves_out(place):
    job = SteppedJob(place, ROWS).start()
    running = place.start("attach", "-q", "job", "-e", 'tail("rows")')
    wait_until(lambda: job.feed(sales(job.given, 1)) or running.out(), "tail shows rows")
    job.reload(ROWS + TOTAL)
    job.feed(sales(0, 1))
    job.stop()
    running.wait().exits(0).says("are not shown").says_not("waiting")


@pytest.mark.gate
def test_tail_says_what_it_needs(place):
    job = SteppedJob(place, TOTAL, "keep = false").start()
    job.feed(sales(0, 3))
    typed(job, 'tail("total")').exits(1).says(r"keep = false.*peek\(\)")
    typed(job, 'tail("total", 0)').exits(1).says("1 or more")
    check_equal(len(rows_of(job, 'state("total")')), 3, "rows without a past")
