"""Jobs whose batch time is hours ahead of the clock: each line is a batch, of an hour."""
import contextlib
import http.client
import json
import re
import signal
import time

import pytest

import oracle
from harness import check, check_equal, wait_until
from jobs import run_once

HOUR_MS = 3600 * 1000
MODULES = {1: "tidemill", 2: "tidemill.v2"}
TOKEN, ADDRESS = "a-token-for-this-test", r"is at http://(127.0.0.1:\d+)/"
LEADS = "returns the batch time, which is .* ahead of the machine's clock"


def write_job(place, edition, body, batch="1h"):
    place.write("job.lua", f"""local mill = require "{MODULES[edition]}"
local job = mill.job("job", {{ batch = "{batch}" }})
local lines = job:text_file_stream("in", {{ max_records_per_batch = 1 }})
{body}
return job
""")


def now_ms():
    return int(time.time() * 1000)


def run_lines(place, name, lines):
    """@return the result, and the clock before and after the run"""
    place.write(f"in/{name}", "".join(f"{line}\n" for line in lines))
    before = now_ms()
    result = run_once(place).exits(0)
    return result, before, now_ms()


def rows(place, folder="out"):
    return [json.loads(line) for line in oracle.part_bytes(place / folder).splitlines()]


def stats(place):
    return json.loads(place.run("stats", "--json", "job").exits(0).out)


TIMES = """lines:map(function(line)
   return { line = line, now = mill.now(), seconds = os.time(), day = os.date("!%Y-%m-%d"),
      passed = mill.passed(mill.now()) and not mill.passed(mill.now() + 1) }
end):to_files("out")"""


@pytest.mark.gate
def test_v2_reads_the_clock_and_the_past_repeats_it(place):
    write_job(place, 2, TIMES)
    result, before, after = run_lines(place, "a", range(4))
    result.says_not("warning")
    for row in rows(place):
        check(before <= row["now"] <= after, "{} is not the machine's time", row)
        check_equal(row["seconds"], row["now"] // 1000, "os.time()")
        check_equal(row["day"], time.strftime("%Y-%m-%d", time.gmtime(row["seconds"])), "os.date()")
        check(row["passed"], "mill.passed has another clock")
    write_job(place, 2, TIMES.replace("line = line", "line = line .. ''"))
    place.run("diff", "job", "--since", "all").exits(0)


def test_the_first_edition_keeps_the_batch_time_and_warns(place):
    write_job(place, 1, TIMES)
    result, _, _ = run_lines(place, "a", range(4))
    first = rows(place)[0]["now"]
    check_equal([row["now"] - first for row in rows(place)][1:],
                [HOUR_MS, 2 * HOUR_MS, 3 * HOUR_MS], "batch times")
    result.says(r"map at job.lua:4: mill.now\(\) " + LEADS + '.*require "tidemill.v2"')
    check_equal(result.err.count("mill.now()"), 1, "warnings")
    found = place.run("lint", "--edition", "2", "job.lua").out
    check(b"job.lua:4: V201: mill.now()" in found, "lint says {}", found)


def test_a_script_that_reads_no_time_gets_no_warning(place):
    write_job(place, 1, 'lines:map(function() return os.date("!%Y", 0) end):to_files("out")')
    run_lines(place, "a", range(4))[0].says_not("warning")


def test_folders_and_filters_of_v2_go_by_the_clock(place):
    write_job(place, 2, """lines:map(function(line) return { at = tonumber(line) } end)
       :filter(function(e) return mill.now() - e.at < 12 * 3600 * 1000 end)
       :to_files("out", { partition_by = function() return { day = os.date("!%Y-%m-%d") } end })""",
              batch="1d")
    _, before, after = run_lines(place, "a", [now_ms()] * 3)
    days = {time.strftime("day=%Y-%m-%d", time.gmtime(ms // 1000)) for ms in (before, after)}
    parts = list((place / "out").glob("day=*/part-*"))
    check({part.parent.name for part in parts} <= days, "the parts are {}", parts)
    check_equal(len(parts), 3, "fresh records")


def test_outputs_and_handlers_of_v2_get_both_times(place):
    write_job(place, 2, """lines:for_each_batch(function(_, at) print("output", at, mill.now()) end)
       for _, name in ipairs { "batch_started", "batch_completed", "stopped" } do
          job:on(name, function() print(name, 0, mill.now()) end)
       end""")
    result, before, after = run_lines(place, "a", range(3))
    said = [line.split()[-3:] for line in result.err.splitlines() if "\t" in line]
    check_equal(len({name for name, _, _ in said}), 4, "kinds of calls")
    check(all(before <= int(now) <= after for _, _, now in said), "the times are {}", said)
    times = [int(at) for name, at, _ in said if name == "output"]
    check(len(set(times)) == 3 and times[2] > after, "the batch times are {}", times)


# Only the timers that are set a moment ahead are due at the next start.
TIMERS = """lines:key_by(function(line) return line end):map_with_state(function(key, _, state)
   local s = state:get() or { due = mill.now() + 1 }
   state:update(s)
   if state.woke_for == "again" then return { key, "again", true } end
   if state.woke_at then
      if not state.woke_for then state:wake_at(state.time + 1, "again") end
      return { key, state.woke_for or "unnamed", state.woke_at == s.due }
   end
   state:wake_at(s.due)
   state:wake_at(mill.now() + 1, "named")
   state:wake_at(mill.now() + 5400 * 1000, "later") -- the first batch time is up to 1h behind
   state:wake_at(state.time + 1800 * 1000, "by the call")
   state:wake_at(%d, "at a date")
end):named("timers"):to_files("out")"""


@pytest.mark.parametrize("editions", [pytest.param((1, 1), marks=pytest.mark.gate), (2, 2), (1, 2)],
                         ids=["first", "v2", "moved"])
def test_timers_are_neither_late_nor_early(place, editions):
    body = TIMERS % (now_ms() + 3 * HOUR_MS)
    write_job(place, editions[0], body)
    run_lines(place, "a", "abcde")
    write_job(place, editions[1], body)
    result = run_once(place).exits(0)
    run_once(place).exits(0)
    check_equal(sorted(rows(place)), [[key, name, True] for key in "abcde"
                                      for name in ("again", "named", "unnamed")], "timers")
    check_equal("go back by" in result.err, editions == (1, 2), "the warning of the move")
    write_job(place, editions[1], body + " -- edited")
    if editions[0] == editions[1]:
        place.run("diff", "job", "--since", "all").exits(0)


def test_since_and_history_go_by_the_clock(place):
    write_job(place, 1, 'lines:to_files("out")')
    run_lines(place, "a", "abc")
    time.sleep(1.001 - time.time() % 1)  # --since takes whole seconds
    since = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time()))
    write_job(place, 1, 'lines:filter(function() return true end):to_files("out")')
    _, _, after = run_lines(place, "b", "de")
    write_job(place, 1, 'lines:map(string.upper):to_files("out")')
    shown = place.run("diff", "job", "--all", "--since", since).out.decode()
    check_equal([line for line in "ABCDE" if f'"{line}"' in shown], ["D", "E"], "changed rows")
    history = place.run("history", "--json", "job").exits(0).out.splitlines()
    times = [entry["time"] for line in history
             for entry in json.loads(line).get("past", {}).get("entries", [])]
    check(len(times) == 2 and max(times) <= after, "the history has the times {}", times)


def test_stats_tell_when_batches_began(place):
    write_job(place, 1, 'lines:to_files("out")')
    _, before, _ = run_lines(place, "a", "abcd")
    running = place.start("run", "--http", "0", "job.lua", env={"TIDEMILL_HTTP_TOKEN": TOKEN})
    wait_until(lambda: place.run("stats", "job").code == 0, "the job's answer")
    batch = stats(place)["batch"]
    check(before <= batch["began"] <= now_ms() < batch["time"], "the batch is {}", batch)
    began = time.strftime("%H:%M:%S", time.gmtime(batch["began"] // 1000))
    shown = place.run("stats", "job", env={"TZ": "UTC"}).exits(0).out.decode()
    check(began in shown, "stats does not print {}: {}", began, shown)
    running.wait_for_text(ADDRESS)
    connection = http.client.HTTPConnection(re.search(ADDRESS, running.err())[1])
    with contextlib.closing(connection):
        connection.request("GET", "/metrics", headers={"Authorization": f"Bearer {TOKEN}"})
        metrics = connection.getresponse().read().decode()
    seconds = float(re.search(r"(?m)^tidemill_last_batch_timestamp_seconds (\S+)", metrics)[1])
    check_equal(round(seconds * 1000), batch["began"], "the time that TidemillHangs looks at")
    running.wait_for_handler().signal(signal.SIGTERM).wait().exits(0)


def test_the_backlog_of_an_output_has_an_age(place):
    write_job(place, 1, 'lines:to_files("out")')
    run_lines(place, "a", "abcd")
    write_job(place, 1, """lines:to_files("out")
       lines:for_each_batch(function() error("down") end, { backlog = "1MiB" })""", batch="1s")
    place.write("in/b", "e\n")
    before = now_ms()
    running = place.start("run", "job.lua")
    wait_until(lambda: place.run("stats", "job").code == 0, "the job's answer")
    wait_until(lambda: stats(place)["outputs"][1]["age"] > 0, "an age")
    check(stats(place)["outputs"][1]["age"] <= now_ms() - before, "the rows are too old")
    running.kill()


def test_a_rebuild_has_all_keys_that_the_clock_has_not_expired(place):
    body = """lines:drop_duplicates(function(line) return %s end, { within = "1h" })
       :named("seen"):to_files("out")"""
    write_job(place, 2, body % "line")
    run_lines(place, "a", "abcdefg")
    write_job(place, 2, body % "line:upper()")
    run_lines(place, "b", "Ah")
    check_equal(rows(place), list("abcdefgh"), "rows")
