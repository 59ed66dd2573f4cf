"""A script may change the form of a state: what it makes of old values, what is refused, and what
becomes of values that it cannot change."""
import signal

import pytest

import control
import jobs
import oracle
import stepping
from harness import DEBUG, check_equal, wait_until

PAIRS = "lines:map_to_pair(function(s) return s, 1 end)"
FORWARD = "version = 2, migrate = function(old, key) return {count = old, was = key} end"
BACK = "migrate_back = function(new) return new.count end"

# How an operator counts its keys: with a number, and with a table.
NUMBER = """:map_with_state(function(key, value, state)
   local n = (state:get() or 0) + value
   state:update(n)
   return {key, n}
end, {%s})"""
TABLE = """:map_with_state(function(key, value, state)
   local s = state:get() or {count = 0, was = key}
   s.count = s.count + value
   state:update(s)
   return {key, s.count, s.was}
end, {%s})"""


class Counting:
    """A job whose operator has one form after the other. Each start has new input."""

    def __init__(self, place):
        self.place, self.files = place, 0

    def run(self, operator, text, options="", **more):
        self.files += 1
        self.place.write(f"in/{self.files}.txt", "".join(f"{key}\n" for key in text))
        jobs.script(self.place, f"{PAIRS}{operator}:to_files('out')", options)
        return jobs.run_once(self.place, **more)

    def rows(self):
        return [[v.decode() if isinstance(v, bytes) else v for v in row]
                for row in oracle.part_rows(self.place / "out")]


FAILING = FORWARD.replace("return", "if old > 1 then error('no ' .. key) end return")


# --- the sweep ------------------------------------------------------------------------------------

KEYS = [f"k{n}" for n in range(200)]


def some(sweep):
    """So many states of a shard change in an epoch without a record."""
    return {"program": DEBUG, "env": {"TIDEMILL_TEST_SWEEP": str(sweep)}}


def test_states_without_records_change_their_form_too(place):
    job = Counting(place)
    job.run(NUMBER % "", KEYS).exits(0)
    job.run(TABLE % FORWARD, "x", **some(3)).exits(0)
    third = "version = 3, migrate = function(old) old.three = true return old end"
    end = job.run(TABLE % third, "x", **some(3)).exits(3)
    end.says("cannot become version 3 yet: [1-9][0-9]? % of its values", "from version 1 to 2")
    job.run(TABLE % "version = 2", "").exits(3).says("still has values of version 1", "migrate = ")
    for _ in range(10):
        job.run(TABLE % FORWARD, "x", **some(3)).exits(0)
    # All states have version 2 now, so nothing is left to be changed by a function.
    job.run(TABLE % "version = 2", "x").exits(0)
    job.run(TABLE % third, KEYS).exits(0)
    check_equal(sorted(job.rows()[-200:]), sorted([k, 2, k] for k in KEYS), "rows")


def test_a_job_without_input_changes_its_states(place):
    """Each epoch takes some, until all have the new form. Then epochs are empty again."""
    job = Counting(place)
    job.run(NUMBER % "", KEYS).exits(0)
    jobs.script(place, f"{PAIRS}{TABLE % FORWARD}:to_files('out')", "batch = '20ms'")
    running = place.start("run", "job.lua", **some(2))
    running.wait_for_text("all values of the state have version 2 now")
    running.signal(signal.SIGTERM).wait().exits(0)
    job.run(TABLE % "version = 3, migrate = function(old) return old end", "x").exits(0)


def test_a_state_that_cannot_be_changed_stays_and_blocks_no_other(place):
    """The first epoch does not meet it, so the script goes on; its records are dead letters."""
    job = Counting(place)
    job.run(NUMBER % "", KEYS + ["bad", "bad"]).exits(0)
    for text in (["k1"], ["k2", "bad"], ["bad", "k3"]):
        job.run(TABLE % FAILING, text, **some(0)).exits(0)
    letters = jobs.letters_of(place)
    check_equal([(x["key"], x["state"]) for x in letters], [(b"bad", 2)] * 2, "dead letters")
    job.run(TABLE % FAILING, "x").exits(0)  # the sweep goes through all
    check_equal([x["values"] for x in jobs.letters_of(place)], [[1], [1], []], "dead letters")
    third = TABLE % "version = 3, migrate = function(old) return old end"
    job.run(third, "x").exits(3).says("100 % of its values", "Some values could not be migrated")
    job.run(TABLE % FORWARD, "x").exits(0)  # a mended function
    job.run(third, ["bad"]).exits(0)
    check_equal(job.rows()[-1], ["bad", 3, "bad"], "the row of the state that could not be changed")


BROKEN = {
    "an endless loop": ("while true do end", "ran past its deadline|more than 3|deadline"),
    "a state that cannot be kept": ("return print", "function cannot be kept"),
    "a state that is too large": ("return {('x'):rep(9e6), ('y'):rep(9e6)}", "larger than 16 MiB"),
    "too much memory": ("local t = {} for i = 1, 1e9 do t[i] = {i} end return t", "memory"),
}


@pytest.mark.gate("an_endless_loop")
@pytest.mark.parametrize("how", BROKEN)
def test_a_migrate_that_goes_wrong_costs_only_its_key(place, how):
    """First in the middle of a change: the key's records are dead letters. Then the sweep meets it,
    and goes on. A script that begins with such a state does not begin."""
    code, message = BROKEN[how]
    broken = FORWARD.replace("return", f"if key == 'bad' then {code} end return")
    deadline = "200ms" if how == "an endless loop" else "1m"  # the others must not meet it first
    options = f"deadline = '{deadline}', max_error_ratio = 1, memory_max = '64MiB'"
    job = Counting(place)
    job.run(NUMBER % "", ["a", "bad", "b"], options).exits(0)
    job.run(TABLE % broken, ["bad"], options).exits(1).says('key "bad"', message)
    (place / "in/2.txt").unlink()
    job.run(TABLE % broken, ["a"], options, **some(0)).exits(0)
    job.run(TABLE % broken, ["bad", "b"], options, **some(0)).exits(0)
    check_equal([x["key"] for x in jobs.letters_of(place)], [b"bad"], "dead letters")
    job.run(TABLE % broken, ["a"], options).exits(0)
    check_equal(job.rows()[3:], [["a", 2, "a"], ["b", 2, "b"], ["a", 3, "a"]], "rows")
    check_equal([x["key"] for x in jobs.letters_of(place)], [b"bad"] * 2, "dead letters")
    job.run(TABLE % FORWARD, ["bad"], options).exits(0)
    check_equal(job.rows()[-1], ["bad", 2, "bad"], "the row with a mended function")


# --- the way back ---------------------------------------------------------------------------------

def test_the_script_of_before_goes_back_by_the_newer_one_s_function(place):
    """It was written before the new form, so it knows nothing of it."""
    job = Counting(place)
    job.run(NUMBER % "", KEYS).exits(0)
    job.run(TABLE % f"{FORWARD}, {BACK}", ["k1"], **some(3)).exits(0)
    job.run(NUMBER % "", ["k1", "k2"], **some(3)).exits(0)  # in the middle of the change
    check_equal(sorted(job.rows()[-2:]), [["k1", 3], ["k2", 2]], "rows")
    # The function is known until all states are back, however often the script changes.
    for n in range(12):
        job.run(NUMBER.replace("key, n", f"key, n + {n}") % "", ["k1"], **some(1)).exits(0)
    check_equal(job.rows()[-1], ["k1", 15 + 11], "the last row")
    job.run(TABLE % f"{FORWARD}, {BACK}", KEYS).exits(0)
    check_equal(sorted(job.rows()[-200:])[:2], [["k0", 2, "k0"], ["k1", 16, "k1"]], "rows")


def test_the_stored_script_is_the_way_back(place):
    """What `undo` does: run the text of before, with the state as it is now."""
    job = Counting(place)
    job.run(NUMBER % "", "a").exits(0)
    job.run(TABLE % f"{FORWARD}, {BACK}", "a").exits(0)
    place.write("in/more.txt", "a\n")
    jobs.run_once(place, "job.lua", "--stored=2").exits(0)
    check_equal(job.rows(), [["a", 1], ["a", 2, "a"], ["a", 3]], "rows")


def test_a_running_job_changes_its_states_and_goes_back(place):
    """Records come before and after each step, and sums of all of them must be right."""
    job = Counting(place)
    options = "batch = '20ms'"
    job.run(NUMBER % "", KEYS, options).exits(0)
    running = place.start("run", "job.lua", **some(1))
    control.wait_for_job(jobs.data_of(place))
    forms = {2: ("reload", TABLE % f"{FORWARD}, {BACK}"), 1: ("undo", NUMBER % "")}
    for n, version in enumerate((2, 1, 2, 1)):
        verb, operator = forms[version]
        jobs.script(place, f"{PAIRS}{operator}:to_files('out')", options)
        place.run(verb, "job").exits(0)
        place.write(f"in/more{n}", "".join(f"{key}\n" for key in KEYS))
        wait_until(lambda rows=200 * (n + 2): len(job.rows()) == rows, "all records are counted")
    running.wait_for_text("version 1 now")
    running.signal(signal.SIGTERM).wait().exits(0)
    totals = sorted(row[1] for row in job.rows())
    check_equal(totals, sorted(list(range(1, 6)) * 200), "counts of all keys")


@pytest.mark.gate
def test_a_running_job_keeps_its_script_if_migrate_fails(place):
    job = Counting(place)
    options = "batch = '20ms'"
    job.run(NUMBER % "", ["a", "a", "b"], options).exits(0)
    running = stepping.start(place, "job.lua", **some(1))
    running.advance()
    jobs.script(place, f"{PAIRS}{TABLE % FAILING}:to_files('out')", options)
    place.write("in/more", "a\nb\n")
    place.run("reload", "job").exits(1).says('the state of key "a" cannot be migrated')
    running.advance()
    running.stop()
    check_equal(sorted(job.rows()[3:]), [["a", 3], ["b", 2]], "rows")
    check_equal(jobs.letters_of(place), [], "dead letters")


# --- windows --------------------------------------------------------------------------------------

WINDOWS = {
    "tumbling": "tumbling('10s')", "sliding": "sliding('20s', '10s')", "session": "session('8s')",
    "updates": "tumbling('10s', {emit = 'update'})",
}
# With a number and with a table: what comes before the window, and how it folds.
FOLDS = {
    "reduce": (
        ("", ":reduce(function(a, b) return a + b end, {%s})"),
        (":map_values(function(v) return {count = v} end)",
         ":reduce(function(a, b) return {count = a.count + b.count} end, {%s})")),
    "aggregate": (
        ("", ":aggregate({init = function() return 0 end, add = function(a, v) return a + v end,"
         " merge = function(a, b) return a + b end}, {%s})"),
        ("", ":aggregate({init = function() return {count = 0} end, add = function(a, v)"
         " a.count = a.count + v end, merge = function(a, b) a.count = a.count + b.count end,"
         " result = function(a) return {count = a.count} end}, {%s})")),
}
# Lists keep the values as they came: their sum must be of one form.
SUM = ":map_values(function(list) local n = 0 for _, v in ipairs(list) do n = n + v%s end return n end)"
for kept, of in (("list", ""), ("top", "100, function(v) return 1 end, ")):
    FOLDS[kept] = (("", f":{kept}({of}{{%s}})" + SUM % ""),
                   (":map_values(function(v) return {count = v} end)",
                    f":{kept}({of}{{%s}})" + SUM % ".count"))
TEXTS = ["a 1\na 2\nb 3\nc 8\nd 9\n", "a 4\nb 9\na 12\n", "a 14\nb 15\n", "c 31\n"]


def run_windows(place, name, bodies, env):
    """Run one body after the other, each with new input. @return the rows, without other members
    than the count"""
    for number, (body, text) in enumerate(zip(bodies, TEXTS)):
        place.write(f"in/{name}/{number}.txt", text)
        jobs.script(place, body.replace("lines", f"job:text_file_stream('in/{name}')"), name=name)
        keep = ["--keep-open"] if number + 1 < len(TEXTS) else []
        jobs.run_once(place, "job.lua", *keep, program=DEBUG, env=env).exits(0)
    check_equal(jobs.letters_of(place, name), [], "dead letters")
    return [[row[0], row[1] if isinstance(row[1], int) else row[1][b"count"], row[2]]
            for row in oracle.part_rows(place / name)]


@pytest.mark.gate("tumbling_list_1")
@pytest.mark.parametrize("how", [(w, f, sweep) for w in WINDOWS for f in FOLDS for sweep in ("0", "1")])
def test_a_window_changes_the_form_of_its_parts(place, how):
    """Records come before and after the change, and it is taken back before the last ones. The rows
    are those of a job without a change. Some parts are met by the sweep first, some by records."""
    window, fold, sweep = how
    timed = ("lines:event_time(function(s) return tonumber(s:match('%d+')) * 1000 end)"
             ":map_to_pair(function(s) return s:match('%a+'), 1 end)")

    def body(form, options, out):
        before, folding = FOLDS[fold][form]
        return f"{timed}{before}:{WINDOWS[window]}{folding % options}:to_files('{out}')"
    env = {"TIDEMILL_TEST_SWEEP": sweep}
    wanted = run_windows(place, "same", [body(0, "", "same")] * 4, env)
    back = BACK.replace("return", "return type(new) == 'table' and")
    came = run_windows(place, "changed", [
        body(0, "", "changed"), body(1, FORWARD, "changed"), body(1, FORWARD, "changed"),
        body(0, back, "changed")], env)
    check_equal(came, wanted, "rows")


def test_a_list_keeps_its_form_until_its_window_closes(place):
    """So a third form has to wait for that."""
    def run(version, text, *options):
        job.files += 1
        place.write(f"in/{job.files}.txt", text)
        jobs.script(place, "lines:event_time(function(s) return 1000 * s:match('%d+') end)"
                    f":map_to_pair(function(s) return 'a', {version} end):tumbling('10s')"
                    f":list({{version = {version}, migrate = function(old) return old + 10 end}})"
                    ":to_files('out')")
        return jobs.run_once(place, "job.lua", *options)
    job = Counting(place)
    run(2, "x 1\n", "--keep-open").exits(0)
    run(3, "x 2\n", "--keep-open").exits(0)
    run(4, "x 3\n").exits(3).says("cannot become version 4 yet")
    run(3, "").exits(0)
    check_equal([row[1] for row in job.rows()], [[12, 3, 3]], "the list")
    run(3, "x 21\n").exits(0)  # nothing waits any more
    run(4, "x 31\n").exits(0)
    check_equal([row[1] for row in job.rows()], [[12, 3, 3], [3], [4]], "lists")
