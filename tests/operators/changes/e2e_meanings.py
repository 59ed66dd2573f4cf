"""Changes of a script that has changing rows: states that the planner adds come and go by
themselves, and a state of events is never read as one of changing rows."""
import contextlib
import sqlite3

import pytest

import jobs
from harness import check, check_equal, wait_until

PAIRS = "lines:map_to_pair(function(s) return s:sub(1, 1), tonumber(s:sub(2)) end)"
SMALL = ":filter(function(_, n) return n < 10 end)"
ROWS = ":map(function(k, n) return {k = k, upper = k:upper(), n = n} end)"
SUM = ":map_to_pair(function(_, n) return 'all', n end):running():sum()"


def to_table(name="t", key="k"):
    return f":to_sqlite{{file = 'out.db', table = '{name}', key = '{key}', create = true}}"


def run(place, body, text=None, *options):
    if text:
        place.write(f"in/{len(list(place.folder.glob('in/*')))}", text.replace(" ", "\n") + "\n")
    jobs.script(place, body)
    return jobs.run_once(place, "job.lua", *options)


def table(place, name="t"):
    with contextlib.closing(sqlite3.connect(place / "out.db")) as database:
        return dict(database.execute(f"SELECT k, n FROM {name}"))


def serve(place, body):
    jobs.script(place, body, "batch = '50ms'")
    running = place.start("run", "job.lua")
    jobs.wait_until_published(place)
    return running


def reload(place, body, *options):
    jobs.script(place, body, "batch = '50ms'")
    return place.run("reload", *options, "job").exits(0).out.decode()


@pytest.mark.gate
def test_a_join_of_another_kind_is_not_called_windows(place):
    def join(left, right):
        return (f"lines = lines:event_time(function() return 1000 end)\nlocal p = {PAIRS}\n"
                f"local rows = p:latest()\n{left}:join({right}):to_stdout()")
    run(place, join("rows", "rows"), "a1").exits(0)
    run(place, join("p", "rows")).exits(3).says("is a join of events with current rows now")
    run(place, join("p", "p, {within = '1s'}") + "\nrows:to_files('out')").exits(3).says(
        "reads events now")


def test_a_derived_state_comes_and_goes_by_itself(place):
    sums = PAIRS + ":running():sum()"
    plain = ":map_values(function(n) return {n = n} end)" + to_table()
    run(place, sums + plain, "a1 b2").exits(0)
    run(place, sums + SMALL + plain, "c3").exits(0).says("gets all current rows")
    run(place, sums + SMALL + plain).exits(0).says("`tidemill sync job sqlite:t`")
    place.run("sync", "job", "sqlite:t").exits(0)
    run(place, sums + SMALL + plain, "a20").exits(0).says_not("warning")
    check_equal(table(place), {"b": 2, "c": 3}, "the table")
    run(place, sums + plain, "b20").exits(0).says("keeps the rows that it has")
    check_equal(table(place), {"b": 22, "c": 3}, "the table")
    run(place, sums + plain, None, "--drop-state", "x").exits(2).says_not("rows of")


def test_a_derived_state_stays_with_an_output_that_gets_a_name(place):
    def script(state, output):
        return f"{PAIRS}:running():sum(){state}{SMALL}{ROWS}{to_table()}{output}"
    run(place, script("", ""), "a1 b2").exits(0)
    run(place, script(":named('sums')", ":named('small')"), "a20").exits(0).says_not("warning")
    check_equal(table(place), {"b": 2}, "the table")


def test_another_target_gets_all_current_rows(place):
    def script(name):
        return f"{PAIRS}:latest(){SMALL}{ROWS}{to_table(name)}:named('small')"
    run(place, script("t"), "a1 b2").exits(0)
    run(place, script("u"), "c3 a20").exits(0)
    check_equal(table(place, "u"), {"b": 2, "c": 3}, "the new table")


def test_a_reload_tells_of_a_refresh(place):
    def script(limit, aggregates):
        return (f"{PAIRS}:latest():filter(function(_, n) return n < {limit} end)"
                f"{SUM.removesuffix(':sum()')}:summarize{{{aggregates}}}:to_files('out')")
    place.write("in/1", "a1\nb2\nc30\n")
    serve(place, script(10, "n = mill.count()"))
    said = reload(place, script(10, "n = mill.count()"), "--check")
    check("~" not in said and "rows of" not in said, "it says {}", said)
    said = reload(place, script(99, "n = mill.count(), s = mill.sum()"), "--check")
    text = "~ running_summarize: the first batch computes its input again, about 2 rows"
    check(text in said and "!" not in said, "it says {}", said)


def test_going_back_removes_a_derived_state_without_a_word(place):
    sums = PAIRS + ":running():sum()"
    plain = ":map_values(function(n) return {n = n} end)" + to_table()
    place.write("in/1", "a1\n")
    running = serve(place, sums + plain)
    reload(place, sums.replace("return s", "assert(s ~= 'x1') return s") + SMALL + plain,
           "--option", "on_error=fail")
    place.write("next", "x1\n").rename(place / "in/2")
    running.wait_for_text("the previous script runs again")
    wait_until(lambda: table(place) == {"a": 1, "x": 1}, "the table has both rows")
    check("rows of" not in running.err(), "it says {}", running.err())
