"""State in the order of time: the calls are those of a plain loop over the sorted records, in
whatever batches and runs; and what is due by the clock, held or out of order does not go unseen."""
import collections
import json
import random
import re
import time

import pytest

import oracle
import stepping
from harness import DEBUG, check, check_equal

DELAY = 300
HEAD = """local mill = require "tidemill"
local job = mill.job("job")
local events = job:file_stream("in",
      { format = "json", max_records_per_batch = tonumber(mill.arg("n", "1000000")) })
   :event_time("t", { max_delay = "%dms", unit = "ms" }):key_by(function(e) return e.k end)
""" % DELAY

# The record says what the function does. A padded state is large, and stays in the Lua heap.
COMMANDED = HEAD + """
events:map_with_state(function(k, e, state, emit)
   local s = state:get() or { calls = 0, pad = ("x"):rep(k % 2 * 2000) }
   s.calls = s.calls + 1
   emit { k, state.time, e and e.id or state.timing_out and "out" or state.woke_for or "-",
      s.calls }
   if state.timing_out then return end
   state:update(s)
   if e and e.wake ~= nil then state:wake_at(e.wake or nil, e.name) end
   if not e and state.woke_for == "tick" then state:wake_at(state.time + 70, "tick") end
   if e and e.fails or state.woke_for == "bad" then error("no") end
   if e and e.removes then state:remove() end
end, { order = "time", timeout = "400ms" }):to_files("out")
return job
"""


class Key:
    """What the reference says of a key of COMMANDED."""

    def __init__(self, key, rows):
        self.key, self.rows, self.now, self.calls, self.timers, self.dead = key, rows, 0, 0, {}, 0

    def call(self, at, what, fails=False):
        self.now = max(self.now, at)
        self.dead += fails
        if not fails:
            self.calls += 1
            self.rows.append([self.key, self.now, what, self.calls])
        return not fails

    def timers_before(self, end):
        def rank(name):
            return self.timers[name], {"-": 0, "out": 2}.get(name, 1), name
        while self.timers and self.timers[name := min(self.timers, key=rank)] < end:
            self.call(self.timers.pop(name), name, fails=name == "bad")
            if name == "out":
                self.calls, self.timers = 0, {}
            elif name == "tick":
                self.timers[name] = self.now + 70

    def record(self, e):
        self.timers_before(e["t"])
        if self.call(e["t"], e["id"], fails="fails" in e):
            if e.get("wake"):
                self.timers[e.get("name", "-")] = e["wake"]
            elif "wake" in e:
                self.timers.pop(e.get("name", "-"), None)
            if "removes" in e:
                self.calls, self.timers = 0, {}
        if self.calls:
            self.timers["out"] = e["t"] + 400


def wanted_of(events):
    """@return the rows by key, and the number of dead letters"""
    rows = collections.defaultdict(list)
    keys = {k: Key(k, rows[k]) for k in {e["k"] for e in events}}
    for e in sorted(events, key=lambda e: e["t"]):
        keys[e["k"]].record(e)
    for key in keys.values():
        key.timers_before(max(e["t"] for e in events))
    latest = max((at for key in keys.values() for at in key.timers.values()), default=0)
    for key in keys.values():
        key.timers_before(latest + 1)
    return {k: of for k, of in rows.items() if of}, sum(key.dead for key in keys.values())


def make_events(r, count, keys, step):
    events, now = [], 1000
    for number in range(count):
        now += r.choice(step)
        e = {"id": number, "k": r.randrange(keys), "t": now - r.randrange(0, DELAY + 1, 10)}
        if r.random() < 0.4:
            e["wake"] = r.random() < 0.9 and e["t"] + r.randrange(-50, 500, 10)
        if r.random() < 0.7:
            e["name"] = r.choice(["a", "b", "c", "tick", "bad", f"n{r.randrange(50)}"])
        if r.random() < 0.03:
            e[r.choice(["fails", "removes"])] = True
        events.append(e)
    return events


def write_events(place, name, events):
    place.write(f"in/{name}.json", "".join(json.dumps(e) + "\n" for e in events))


def rows_in(place):
    return [json.loads(line) for line in oracle.part_bytes(place / "out").splitlines()]


def once(place, *more):
    return place.run("run", "--once", *more, "job.lua", program=DEBUG).exits(0)


# records, keys, steps of time, records of a batch
SHAPES = {
    "small batches": (600, 12, (0, 10, 20), 37),
    "one batch": (3000, 200, (0, 0, 10), 10**6),
    "hot keys": (20000, 2, (0,) * 9 + (10,), 10**6),
    "long pauses": (300, 3, (0, 10, 10, 5000), 11),
}


@pytest.mark.parametrize("shape", list(SHAPES))
@pytest.mark.parametrize("has_timers", [True, False])
def test_calls_are_those_of_the_sorted_records(place, shape, has_timers):
    count, keys, step, batch = SHAPES[shape]
    r = random.Random(shape)
    events = make_events(r, count, keys, step)
    if not has_timers:  # then the calls of most keys are listed ahead
        events = [{name: value for name, value in e.items() if name != "wake"} for e in events]
    place.write("job.lua", COMMANDED if has_timers else re.sub(r".*wake_at.*", "", COMMANDED))
    cuts = [0, *sorted(r.sample(range(count), 2)), count]
    for run in range(3):
        write_events(place, run, events[cuts[run]:cuts[run + 1]])
        once(place, "--keep-open", "--set", f"n={batch}", "--option", f"workers={run + 1}",
             "--option", "max_error_ratio=1", "--jit", "off" if run == 1 else "on")
    for _ in range(2):  # the first one ends the input; the second must not end it again
        once(place, "--option", "max_error_ratio=1")
    came = collections.defaultdict(list)
    for row in rows_in(place):
        came[row[0]].append(row)
    wanted, dead = wanted_of(events)
    for k in {*came, *wanted}:
        first = next((pair for pair in zip([*came[k], None], [*wanted.get(k, []), None])
                      if pair[0] != pair[1]), None)
        check(first is None, "key {}: came and wanted {}", k, first)
    check_equal(len(oracle.dead_letters(place / ".tidemill/job")), dead, "dead letters")


TIMES = HEAD + """events:map_with_state(function(_, e, state)
   state:update(e.t)
   return e.t
end%s):to_files("out")
return job
"""


def test_held_records_are_said_and_survive_a_change_of_the_order(place):
    place.write("job.lua", TIMES % ', { order = "time" }')
    write_events(place, 1, [{"k": 1, "t": t} for t in (1200, 500, 1100)])
    once(place, "--keep-open").says("2 records wait for the watermark")
    place.write("job.lua", TIMES % ', { order = "arrival" }')
    write_events(place, 2, [{"k": 1, "t": 1300}])
    check("wait" not in once(place, "--keep-open").err, "records are still held")
    check_equal(rows_in(place), [500, 1100, 1200, 1300], "rows")


SWITCHED = HEAD + """events:map_with_state(function(k, e, state)
   if not e then return state.timing_out and "timeout" or "timer" end
   state:update(true)
   %s
end, { order = "%s", timeout = %s }):to_files("out")
return job
"""


@pytest.mark.gate
def test_a_timeout_by_the_clock_does_not_become_a_timer(place):
    place.write("job.lua", SWITCHED % ("", "arrival", '"1h"'))
    write_events(place, 1, [{"k": 1, "t": 1000}])
    once(place)
    place.write("job.lua", SWITCHED % ("state:wake_at(nil, 'none')", "time", '"1h"'))
    for run, at in ((2, 2000), (3, 10**8)):
        write_events(place, run, [{"k": run, "t": at}])
        check("late" not in once(place).err, "the watermark went to the machine's time")
    check_equal(rows_in(place), ["timeout"] * 3, "rows")


@pytest.mark.gate
def test_a_timer_does_not_become_a_timeout_that_is_over(place):
    place.write("job.lua", SWITCHED % ("state:wake_at(5000)", "time", "nil"))
    write_events(place, 1, [{"k": 1, "t": 1000}, {"k": 2, "t": 2000}])
    once(place, "--keep-open")
    place.write("job.lua", SWITCHED % ("", "arrival", '"1h"'))
    once(place)
    check_equal(oracle.part_bytes(place / "out"), b"", "rows")


def test_timers_that_the_end_left_behind_are_not_late(place):
    place.write("job.lua", HEAD + """events:map_with_state(function(k, _, state)
   state:update(true)
   state:wake_at(state.time + 1000)
   return k, 1
end, { order = "time", gives = "pairs" }):tumbling("10s"):count():values():to_files("out")
return job""")
    for run, at in ((1, 1000), (2, 12500)):
        write_events(place, run, [{"k": 1, "t": at}])
        check("late" not in once(place).err, "rows of timers were late")
    check_equal(rows_in(place), [2, 5], "rows")  # 1000, 2000; 10000 to 12000, 12500, 13500


def test_a_large_held_record_is_written_once(place):
    place.write("job.lua", HEAD + 'events:in_time_order():keys():to_files("out") return job')
    small = [{"k": 1, "t": at} for i in range(10) for at in (1001 + i, 1301 + i)]
    write_events(place, 1, [{"k": 1, "t": 1299, "pad": "x" * 2**20}, {"k": 1, "t": 1000}, *small])
    once(place, "--keep-open", "--set", "n=2")
    logs = sum(f.stat().st_size for f in (place / ".tidemill/job").rglob("*.log"))
    check(logs < 2 * 2**20, "the store's log has {} bytes", logs)


@pytest.mark.parametrize("how", ["in a batch", "between runs", "in order", "arrival"])
def test_records_out_of_order_are_said_once(place, how):
    place.write("job.lua", TIMES % (', { order = "arrival" }' if how == "arrival" else ""))
    later = [{"k": 2 if how == "in order" else 1, "t": t} for t in (900, 950)]
    write_events(place, 1, [{"k": 1, "t": 1000}])
    if how == "between runs":
        once(place)
    write_events(place, 2, later)
    said = re.findall(r'job.lua:\d+: .* order = "time" .* order = "arrival"', once(place).err)
    check_equal(len(said), int(how in ("in a batch", "between runs")), "warnings")
    check_equal(rows_in(place), [1000, 900, 950], "rows")


@pytest.mark.quick
def test_stats_count_held_records_and_those_out_of_order(place):
    place.write("job.lua", HEAD + """events:in_time_order():named("sorted"):to_files("out")
events:map_with_state(function() end):named("unsorted"):to_files("none")
return job""")
    write_events(place, 1, [{"k": 1, "t": t} for t in (1200, 500, 1100, 1150)])
    running = stepping.start(place, "job.lua")
    running.advance()
    running.wait_for_text("order = ")
    check_equal(rows_in(place), [[1, {"k": 1, "t": 500}]], "rows")
    operators = json.loads(place.run("stats", "--json", "job").exits(0).out)["operators"]
    by_name = {o["name"]: o for o in operators}
    check_equal((by_name["sorted"]["held"], by_name["unsorted"]["out_of_order"]), (3, 3), "counts")
    shown = place.run("stats", "job").exits(0).out.decode()
    peeked = place.run("peek", "job").exits(0).out.decode()
    check("holds records until the watermark" in peeked and "window" not in peeked, peeked)
    check("3 records wait for the watermark" in shown and "3 records came after" in shown, shown)


@pytest.mark.parametrize("kind", ["timeout", "timer"])
def test_once_without_input_fires_what_is_due_by_the_clock(place, kind):
    wake, options = ("", ', { timeout = "1ms" }') if kind == "timeout" else (
        "state:wake_at(state.time + 1)", "")
    place.write("job.lua", f"""local job = require("tidemill").job("job")
job:text_file_stream("in"):key_by(function(l) return l end):map_with_state(function(k, l, state)
   if not l then return k end
   state:update(true) {wake}
end{options}):to_files("out")
return job""")
    place.write("in/1", "a\n")
    once(place)
    check_equal(rows_in(place), [], "rows of the first run")
    time.sleep(0.01)
    once(place)
    once(place).says("nothing new")
    check_equal(rows_in(place), ["a"], "rows")


@pytest.mark.gate
def test_a_call_that_runs_past_its_deadline_costs_only_itself(place):
    place.write("job.lua", HEAD + """events:map_with_state(function(_, e, state)
   state:update(true)
   while state.woke_for == "slow" do end
   if e then state:wake_at(e.t + 1, e.t == 2 and "slow" or "fast") end
   return state.time
end, { order = "time" }):to_files("out")
return job""")
    place.write("in/0.json", "")
    once(place, "--option", "deadline=300ms")  # a new script may not run past it
    write_events(place, 1, [{"k": 1, "t": t} for t in (4, 2, 0)])
    once(place, "--option", "deadline=300ms").says("past its deadline")
    check_equal(rows_in(place), [0, 1, 2, 4, 5], "rows")


@pytest.mark.slow
def test_a_key_holds_more_than_fits_into_memory(place):
    count = 5_000_000
    place.write("job.lua", HEAD.replace(f"{DELAY}ms", "1d") + """
events:map_with_state(function(_, e, state)
   local before = state:get() or -1
   state:update(e.t)
   if e.t ~= before + 1 or e.t == %d then return e.t end
end, { order = "time" }):to_files("out")
return job""" % (count - 1))
    lines = (b'{"k":1,"t":%d,"pad":"%060d"}\n' % (i * 7919 % count, i) for i in range(count))
    place.write("in/1.json", b"".join(lines))
    for more in (["--keep-open", "--set", "n=500000"], []):
        running = place.start("run", "--once", "--option", "workers=2", *more, "job.lua")
        peak = 0
        while running.is_running():
            found = re.search(r"VmHWM:\s*(\d+)", read_status(running))
            peak = int(found[1]) // 1024 if found else peak
            time.sleep(0.05)
        running.wait().exits(0)
        check(peak < 400, "it took {} MiB for 450 MiB of records", peak)
    check_equal(rows_in(place), [count - 1], "records out of order, and the last one")


def read_status(running):
    try:
        with open(f"/proc/{running.process.pid}/status", encoding="ascii") as file:
            return file.read()
    except OSError:
        return ""
