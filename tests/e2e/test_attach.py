"""`tidemill attach` as the whole prompt: streams, the script's variables and the job's past. Also
`describe`, aggregates of whole files and nested fields, which `repl` has too."""
import collections
import json
import signal

import pytest

from harness import RELEASE, check, check_equal, wait_until
from past_jobs import Job, lines_of
from terminal import Terminal

ENTER, TAB, CTRL_C, CTRL_D = "\r", "\t", "\x03", "\x04"
PROMPT = "mill> "

BODY = """local limit = tonumber(mill.arg("limit", "10"))
local errors = events:filter(function(e) return e.price > limit end)
errors:map(function(e) return e.user end):named("users"):to_files("users")
events:map_to_pair(function(e) return e.user, e.price end)
   :map_with_state(function(user, price, state)
      state:update((state:get() or 0) + price)
      return user, state:get()
   end, { gives = "pairs" }):named("total"):to_files("totals")
print("the script is loaded")"""


def sales(first, count):
    return [{"user": f"u{i % 3}", "price": i} for i in range(first, first + count)]


def cells(end):
    """The rows of the last table that was printed."""
    lines = end.out.decode().splitlines()
    top = max(i for i, line in enumerate(lines) if line.startswith("--"))
    return [[cell.strip() for cell in line.split("|")] for line in lines[top + 1:]
            if line.startswith(" ")]


def typed(job, code, *words):
    return job.ask("attach", "-q", *words, "-e", code)


def counts(records):
    return [[user, str(n)] for user, n in sorted(collections.Counter(records).items())]


def test_the_prompt_has_mill_and_the_scripts_variables(place):
    job = Job(place, BODY).start("--set", "limit=5")
    job.feed(sales(0, 9))
    check_equal(cells(typed(job, "mill.stream{1, 2}:count()").exits(0)), [["2"]], "count")
    check_equal(typed(job, "limit").exits(0).out, b"5\n", "the value that the job has")
    check_equal(cells(typed(job, "errors_:count()").exits(0)), [["3"]], "a variable that gave way")
    check(b"no record has failed" in typed(job, "errors").exits(0).out, "the function is gone")

    place.write("elsewhere/mine.csv", "a\n1\n2\n")
    end = place.run("-C", "elsewhere", RELEASE, "attach", "-q", "--data", job.data, "-e",
                    'n = state("total", "u1")\npause()\nresume()\n'
                    'users:union(mill.file("mine.csv"):map(function() return n end)):count()',
                    program="env").exits(0)
    check_equal(cells(end), [["5"]], "rows of the job's folder and of ours")
    check("paused" not in job.status(), "showing a stream has paused the job again")
    end = typed(job, 'mill.stream{"u1"}:map(function(k) return state("total", k) end)').exits(0)
    check(b"which a stream's function cannot" in end.out, "it shows {}", end.out)


@pytest.mark.gate
def test_a_script_need_not_have_a_variable_mill(place):
    place.write("j.lua", 'local j = require("tidemill").job("j")\nj:stdin():print()\nreturn j')
    check_equal(cells(place.run("repl", "j.lua", "-e", "mill.stream{1, 2}:count()").exits(0)),
                [["2"]], "count")


def test_the_past_of_a_step_is_a_stream(place):
    job = Job(place, BODY)
    job.once(sales(0, 20))
    job.start().feed(sales(20, 30))
    everything = sales(0, 50)
    large = [e["user"] for e in everything if e["price"] > 10]

    def shows(code):
        return cells(typed(job, code).exits(0))

    check_equal(shows('past("users", "10m"):count_by_value():print()'), counts(large), "by name")
    check_equal(shows('past(errors_):map(function(e) return e.user end)\n:count_by_value()'),
                counts(large), "by variable")
    check_equal(shows('past("events", "batch:2"):count()'), [["30"]], "since a batch")
    totals = [[u, str(sum(e["price"] for e in everything if e["user"] == u))]
              for u in ("u0", "u1", "u2")]
    check_equal(shows('past("total", "batch:2"):reduce_by_key(math.max)'), totals, "with state")
    check_equal(shows('a = past("users")\nb = past("users", "batch:2")\na:union(b):count()'),
                [[str(len(large) + 30)]], "two pasts")
    check_equal(list(job.data.glob("past/forks/*")), [], "files that are left")

    typed(job, 'past("nope")').exits(1).says('no step "nope"; it has: .*total')
    typed(job, 'past("nope")').exits(1).says("the script's variables: .*events")
    typed(job, 'past("users"):describe()').exits(1).says(r"write describe\(stream\)")
    typed(job, 'past("users", "soon")').exits(1).says("soon")
    typed(job, "past(mill.stream{1})").exits(1).says("does not have this stream")
    typed(job, 'past("users")\nsave "x.lua"').exits(1).says(r"needs past\(\)")
    check_equal(job.status()["records"], 30, "records of the job")

    job.reload(BODY + '\nevents:map(tostring):to_files("more")')
    typed(job, 'past("map")').exits(1).says('2 steps "map"; write one of: .*job.lua:6')
    job.ask("attach", "-e", 'past("users")').exits(0).says("what the present script gives")


def test_diff_and_replay_are_functions(place):
    job = Job(place, BODY).start()
    job.feed(sales(0, 13))
    end = typed(job, 'diff { set = { limit = 8 }, since = "all" }').exits(0)
    check_equal(end.out, job.ask("diff", "--set", "limit=8", "--since", "all").exits(1).out, "diff")
    check(b"2 new" in end.out, "it shows {}", end.out)
    job.save(BODY.replace("e.price > limit", "false"), "new.lua")
    check(b"2 gone" in typed(job, 'diff("new.lua", "1h")').exits(0).out, "no difference")
    typed(job, 'diff("none.lua")').exits(1).says("none.lua: No such file")
    story = typed(job, 'replay("u1", "1h")').exits(0).out
    check(b"22" in story, "the last total is not in {}", story)
    check_equal(story, job.ask("replay", "--key", "u1", "--since", "1h").exits(0).out, "replay")
    typed(job, "replay()").exits(1).says("write replay")


def test_a_script_that_reaches_outside_needs_consent(place):
    job = Job(place, 'local f = io.open("loads", "a") f:write("x") f:close()\n'
              'local n = 7\n'
              'events:named("all"):to_files("out")', 'batch = "20ms", allow = { "io" }').start()
    job.feed(sales(0, 2))
    loads = (place / "loads").read_text()
    job.ask("attach", "-e", "mill.stream{1}\nstats()").exits(0).says("add --run-unsafe")
    typed(job, 'past("all")').exits(1).says("add --run-unsafe")
    check_equal((place / "loads").read_text(), loads, "loads of the script")
    check_equal(cells(typed(job, 'past("all"):map(function() return n end)', "--run-unsafe")
                      .exits(0)), [["7"], ["7"]], "rows with consent")


def test_a_person_goes_on_from_the_past(place):
    job = Job(place, 'events:named("all"):to_files("out")').start()
    job.feed([{"user": {"name": "ann", "home": {"city": "Bern"}}}, {"user": {"name": "bob"}}])
    t = Terminal(place, "attach", "job").shows(PROMPT)
    t.type('past("all", "10m")' + ENTER).shows("(2 rows)", PROMPT)
    job.feed([{"user": {"name": "cy"}}])
    t.type(":filter(function(e) return e.user.ho" + TAB + " and e.user.home.c" + TAB + " end)")
    t.shows("e.user.home and e.user.home.city end)").type(ENTER).shows("Bern", "(1 row)", PROMPT)
    t.type('past("all", "10m")' + ENTER).shows("(3 rows)", PROMPT)
    job.feed([{"user": {"name": "di"}}])
    t.type(":count()" + ENTER).shows("  3\n", PROMPT)
    check_equal(t.type(CTRL_D).ends(), 0, "exit code")


@pytest.mark.gate
def test_describe_lists_the_fields(place):
    place.write("a.jsonl", lines_of([
        {"id": 1, "user": {"name": "ann", "home town": "Bern"}, "tags": ["a", "b"], "x": None},
        {"id": "two", "user": {"name": "\x1b[2J"}, "tags": []}, {"id": 1, "user": None}]))
    end = place.run("repl", "-e", 'describe(mill.file("a.jsonl"))').exits(0)
    check(b"\x1b" not in end.out and b"(of 3 rows)" in end.out, "it shows {}", end.out)
    found = {row[0]: row[1:] for row in cells(end)}
    check_equal(found.pop("user.name")[:2], ["string", "0"], "a nested field")
    check_equal(found, {
        "id": ["number or string", "0", "2", "1", "two", '1, "two"'],
        "user": ["record", "1 (33%)", "", "", "", ""],
        'user["home town"]': ["string", "1 (50%)", "1", "Bern", "Bern", '"Bern"'],
        "tags": ["list", "1 (33%)", "", "", "", ""],
        "tags[]": ["string", "0", "2", "a", "b", '"a", "b"'],
        "x": ["unknown", "3 (100%)", "", "", "", ""]}, "fields")
    end = place.run("repl", "-e", 'describe(mill.stream{"a", "a"}:count_by_value())').exits(0)
    check_equal(cells(end), [["key", "string", "0", "1", "a", "a", '"a"'],
                             ["value", "number", "0", "1", "2", "2", "2"]], "pairs")
    place.run("repl", "-e", "describe(5)").exits(1).says("it takes a stream")


@pytest.mark.gate
def test_aggregates_are_of_the_whole_file(place):
    rows = [{"k": f"k{i % 3}", "t": i * 1000, "pad": "x" * 200} for i in range(15000)]
    place.write("a.jsonl", "\n".join(map(json.dumps, rows)))  # 3 MiB, without a last line end
    file = 'mill.file("a.jsonl")'
    end = place.run("repl", "-e", file + ":map(function(e) return e.k end):count_by_value()")
    check_equal(cells(end.exits(0)), counts(e["k"] for e in rows), "counts")
    check(end.out.endswith(b"(3 rows)\n"), "it shows {}", end.out)
    end = place.run("repl", "-e", file + ':event_time("t"):map_to_pair(function() return 1, 1 end)'
                    ':tumbling("1d"):count()').exits(0)
    check_equal(cells(end)[0][-1], "15000", "the count of the window")
    end = place.run("repl", "-e", file + ":map(function(e) return e.t end):count_by_value()")
    check(end.exits(0).out.endswith(b"(the first 10 rows)\n"), "it shows {}", end.out)
    end = place.run("repl", "-e", f"describe({file})").exits(0)
    check(b"(of 15000 rows; " in end.out, "it shows {}", end.out)


SLOW = "function(e) local n = 0 for i = 1, 1e6 do n = n + math.sin(i) end return n end"


def test_a_long_aggregate_shows_progress_and_ends_with_ctrl_c(place):
    place.write("a.txt", ("x" * 999 + "\n") * 20000)
    t = Terminal(place, "repl").shows(PROMPT)
    t.type(f'mill.file("a.txt"):map({SLOW}):reduce(mill.sum)' + ENTER).shows("(Ctrl-C stops)")
    t.type(CTRL_C).shows("error: stopped", PROMPT)
    t.type("6 * 7" + ENTER).shows("42", PROMPT)
    check_equal(t.type(CTRL_D).ends(), 0, "exit code")


def test_ctrl_c_ends_a_past_that_takes_long(place):
    job = Job(place, 'events:map(function(e) while io.open("hold") do collectgarbage() end '
              'return e end):named("all"):to_files("out")',
              'batch = "20ms", allow = { "io" }, deadline = "1m"').start()
    job.feed(sales(0, 1))
    place.write("hold", "")
    running = place.start("attach", "job", "--run-unsafe", "-e", 'past("all")')
    wait_until(lambda: list(job.data.glob("past/forks/*/rows.jsonl")), "the past is being run")
    running.signal(signal.SIGINT).wait().exits(1).says("error: stopped")
    check_equal(list(job.data.glob("past/forks/*")), [], "files that are left")
