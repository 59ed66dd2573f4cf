"""A table that stays in the Lua heap between the calls of its key gives the rows of one that is
written and read each time. The pairs of join_latest are those of a search through all records."""
import json
import random

import pytest

import jobs
import oracle
from harness import check, check_equal

SOURCE = """local events = job:file_stream("in", { format = "json", max_records_per_batch = %d })
   :event_time("t", { max_delay = "50ms", unit = "ms" })
"""

# The record says what the function does. @LOSE@ is where it may change the table in vain.
CALLS = """local function is_long(list) return #list > 3 end
events:key_by(function(e) return { e.k, "x" } end):map_with_state(function(key, e, state, emit)
   local s = state:get() or { sum = 0, ids = {} }
   emit { key[1], e.id, s.sum, is_long(s.ids), s.ids }
   if e.does == "look" then return end
   if e.does == "lose" then @LOSE@ return end
   if e.does == "remove" then return state:remove() end
   if e.does == "replace" then s = { sum = s.sum, ids = {} } end
   s.sum = s.sum + e.id
   table.insert(s.ids, e.id)
   if is_long(s.ids) and e.does == "cut" then table.remove(s.ids, 1) end
   state:update(s)
   if e.does == "fail" then error("no") end
end, { order = "arrival" }):to_files("out")
"""
DEEDS = ["add"] * 4 + ["cut"] * 4 + ["look", "look", "lose", "remove", "replace", "fail"]


def write_records(place, records):
    place.write("in/a.json", "".join(json.dumps(r) + "\n" for r in records))


def rows_of(place):
    return [json.loads(line) for line in oracle.part_bytes(place / "out").splitlines()]


def rows_of_calls(records):
    states, rows = {}, []
    for r in records:
        total, ids = states.get(r["k"], (0, []))
        if r["does"] != "fail":
            rows.append([r["k"], r["id"], total, len(ids) > 3, ids])
        if r["does"] == "remove":
            states.pop(r["k"], None)
        elif r["does"] in ("add", "cut", "replace"):
            ids = ([] if r["does"] == "replace" else ids) + [r["id"]]
            states[r["k"]] = total + r["id"], ids[1:] if len(ids) > 3 and r["does"] == "cut" else ids
    return rows


@pytest.mark.parametrize("argument", [(1, "", 5000), (2, "s.sum = -1", 5000), (3, "", 97)])
def test_a_table_is_as_if_it_were_written_after_each_call(place, argument):
    seed, loses, batch = argument
    chance = random.Random(seed)
    records = [{"id": i, "t": i, "k": min(chance.randrange(40), chance.choice([0, 40])),
                "does": chance.choice(DEEDS)} for i in range(4000)]
    write_records(place, records)
    jobs.script(place, SOURCE % batch + CALLS.replace("@LOSE@", loses), "max_error_ratio = 1")
    jobs.run_once(place).exits(0)
    came, wanted = sorted(rows_of(place)), sorted(rows_of_calls(records))
    check_equal([(a, b) for a, b in zip(came, wanted) if a != b][:3], [], "rows that differ")
    check_equal(len(came), len(wanted), "rows")
    check_equal(len(jobs.letters_of(place)), sum(r["does"] == "fail" for r in records), "letters")


def test_a_function_that_prints_is_called_once_for_each_record(place):
    write_records(place, [{"id": i, "t": i, "k": 1, "does": "fail" if i == 8 else "add"}
                          for i in range(10)])
    jobs.script(place, SOURCE % 100 + CALLS.replace("@LOSE@", "")
                .replace("   if e.does == \"look\"", "   print('call ' .. e.id) if e.does == 'look'"))
    jobs.run_once(place).says("call 5").says_not(r"call 5[\s\S]*call 5")


# Each deed leaves in the state, for a while, what a written state would not have.
PASSING = """local OUTER, calls = { n = 0 }, 0
local DEEDS = {
   function(s) s.a = { n = 0 } s.b = s.a end,
   function(s) s.a = OUTER end,
   function(s) s.a = setmetatable({ n = 0 }, { __index = { x = 1 } }) end,
   function(s) s.a = { n = 0, f = function() end } end,
   function(s) s.a = { n = 0, x = 7LL } end,
   function(s, e) s.a = mill.pick(e, "n") end,
   function(s, e) s.a = mill.with(mill.pick(e, "id"), { n = 0 }) s.a.id = nil end,
   function(s, e) s.a = mill.pick(e, "x") s.a.n = 0 end,
   function(s) s.a = mill.object() end,
   function(s) s.a.x = 2 end,
   function(s) s.a.x = 1.5 end,
   function(s) s.a.x = nil end,
   function(s) s.a.n = nil end,
   function(s, e) s.b.n = e.id end,
   function(s, e) s.b.n = e.id end,
   function(s) s.a, s.b = { n = 1 }, { n = 2 } end,
   function(s) s.a, s.b = { n = 1 }, { n = 2 } end,
}
events:key_by("k"):map_with_state(function(_, e, state)
   @COUNT@
   local s = state:get() or { a = {}, b = {} }
   if e.id % 5 == 0 then s = { a = s.a, b = s.b } end
   DEEDS[e.does](s, e)
   state:update(s)
   return { e.id, s.a.f and 0 or s.a, s.b, tostring(s.a.x), s.a == OUTER }
end, { order = "arrival" }):to_files("out")
"""


@pytest.mark.parametrize("seed", [1, 2])
def test_what_is_in_a_small_table_only_between_two_calls_counts(place, seed):
    """A function that counts in a captured variable has its state written and read for each call."""
    chance = random.Random(seed)
    place.write("in/a.json", "".join(
        f'{{"id":{i},"t":{i},"k":{i % 3},"n":1,"x":1.50,"does":{chance.randint(1, 17)}}}\n'
        for i in range(3000)))
    found = []
    for count in "", "calls = calls + 1":
        jobs.script(place, SOURCE % 5000 + PASSING.replace("@COUNT@", count), "max_error_ratio = 1")
        jobs.run_once(place, "job.lua", "--fresh").exits(0)
        found.append((oracle.part_bytes(place / "out").splitlines(), len(jobs.letters_of(place))))
    check_equal([(a, b) for a, b in zip(found[0][0], found[1][0]) if a != b][:3], [], "rows that differ")
    check_equal(found[0][1], found[1][1], "letters")


TIMED = """local calls = 0
events:key_by("k"):map_with_state(function(k, e, state, emit)
   @COUNT@
   local s = state:get() or { n = 0, seen = {} }
   emit { k, state.time, s, state.woke_for or false, state.timing_out }
   if state.timing_out then return end
   local does = e and e.does or state.time % 7
   if does == 0 then return state:remove() end
   if does == 1 then return end
   s = does == 2 and { n = s.n, seen = {} } or s
   s.n, s.seen[does] = s.n + 1, state.time
   state:update(s)
   if e and does >= 4 then state:wake_at(state.time + 3 * does, does % 2 == 0 and "even" or nil) end
   assert(does ~= 6)
end, @OPTIONS@):to_files("out")
"""


@pytest.mark.parametrize("options", ['{ order = "time", timeout = "40ms" }', '{ order = "arrival" }'])
def test_timers_and_failures_do_not_show_whether_a_table_waited(place, options):
    chance = random.Random(5)
    write_records(place, [{"t": 1000 + i - chance.randrange(40), "k": int(chance.expovariate(0.3)),
                           "does": chance.choice([0, 1, 6] + [2, 3, 4, 5] * 3)} for i in range(3000)])
    found = []
    for count in "", "calls = calls + 1":
        text = TIMED.replace("@COUNT@", count).replace("@OPTIONS@", options)
        jobs.script(place, SOURCE % 700 + text, "max_error_ratio = 1")
        jobs.run_once(place, "job.lua", "--fresh").exits(0)
        found.append((rows_of(place), sorted(map(str, jobs.letters_of(place)))))
    check(any(row[3] for row in found[0][0]) and found[0][1], "no timer or no failure")
    check_equal([(a, b) for a, b in zip(found[0][0], found[1][0]) if a != b][:3], [], "rows that differ")
    check(found[0] == found[1], "other rows or letters")


def test_a_table_that_is_twice_in_a_state_for_two_calls_becomes_two(place):
    write_records(place, [{"id": i, "t": i, "k": 1, "does": does} for i, does in enumerate([16, 1, 14, 16])])
    jobs.script(place, SOURCE % 5000 + PASSING.replace("@COUNT@", ""))
    jobs.run_once(place).exits(0)
    check_equal(rows_of(place)[2][1:3], [{"n": 0}, {"n": 2}], "the two members")


@pytest.mark.uncounted
def test_a_long_list_of_picked_fields_is_not_read_again_for_each_record(place):
    """Reading it for each record would take many minutes."""
    place.write("in/a.json", "".join(f'{{"id":{i},"t":{i},"k":1,"x":1.0}}\n' for i in range(60000)))
    jobs.script(place, SOURCE % 60000 + """events:key_by("k"):map_with_state(function(_, e, state)
   local list = state:get() or {}
   local kept = e.id % 3 == 0 and mill.with(mill.pick(e, "id"), { a = 1 })
      or mill.pick(e, e.id % 3 == 1 and "id" or "x")
   if kept.x then kept.x = e.id % 2 == 0 and 2 or nil end
   table.insert(list, kept)
   state:update(list)
   return #list % 30000 == 0 and #list or nil
end):to_files("out")
""")
    jobs.run_once(place).exits(0)
    check_equal(rows_of(place), [30000, 60000], "rows")


JOIN = """local function side(name)
   return events:filter(function(e) return e.side == name end):key_by("k")
end
side("left"):map_values(function(e) return e.pad and { id = e.id, pad = ("x"):rep(e.pad) } or e end)
   :join_latest(side("right"):map_values(function(e) return e.id % 2 == 0 and e or e.id end))
   :map(function(k, v)
      return { k, v.left.id, type(v.right) == "table" and v.right.id or v.right or -1 }
   end):to_files("out")
"""


def pairs_of(records):
    rights = sorted((r["t"], r["id"], r["k"]) for r in records if r["side"] == "right")
    return [[r["k"], r["id"], max([(t, i) for t, i, k in rights if k == r["k"] and t <= r["t"]],
                                  default=(0, -1))[1]] for r in records if r["side"] == "left"]


@pytest.mark.parametrize("argument", [(1, 61), (2, 5000)])
def test_each_left_record_meets_the_newest_right_one(place, argument):
    seed, batch = argument
    chance = random.Random(seed)
    records = [{"id": i, "t": 100 + i // 3 - chance.randrange(50), "k": chance.randrange(9),
                "side": chance.choice(["left", "left", "right"])} for i in range(1500)]
    write_records(place, records)
    jobs.script(place, SOURCE % batch + JOIN)
    jobs.run_once(place).exits(0)
    check_equal(sorted(rows_of(place)), sorted(pairs_of(records)), "pairs")


@pytest.mark.gate
def test_left_records_that_need_not_wait_take_no_room_in_the_state(place):
    records = [{"id": i, "t": 10 * i, "k": 1, "side": "left" if i % 100 else "right", "pad": 10000}
               for i in range(2500)]
    write_records(place, records)
    jobs.script(place, SOURCE % 5000 + JOIN)
    jobs.run_once(place).exits(0)
    check_equal(rows_of(place), pairs_of(records), "pairs in the order of arrival")


def test_left_records_that_wait_may_exceed_a_state(place):
    write_records(place, [{"id": i, "t": 7, "k": 1, "side": "left", "pad": 6000000}
                          for i in range(3)])
    jobs.script(place, SOURCE % 5000 + JOIN)
    jobs.run_once(place, "job.lua", "--keep-open").exits(0)
    jobs.run_once(place)
    check_equal(rows_of(place), [[1, 0, -1], [1, 1, -1], [1, 2, -1]], "pairs")
    check_equal(jobs.letters_of(place), [], "letters")


SHARING = """local NONE = {}
events:key_by("k"):map_with_state(function(_, e, state)
   local s = state:get() or { list = NONE }
   %s
   state:update(s)
   return #s.list
end, { order = "arrival" }):to_files("out")
"""


@pytest.mark.gate("True")
@pytest.mark.parametrize("is_changed", [True, False])
def test_a_captured_table_that_may_change_is_watched(place, is_changed):
    place.write("in/a.json", "".join(f'{{"t":{i},"k":{i % 3}}}\n' for i in range(9)))
    fresh = "" if is_changed else "if s.list == NONE then s.list = {} end "
    jobs.script(place, SOURCE % 5000 + SHARING % (fresh + "s.list[#s.list + 1] = e.t"))
    said = jobs.run_once(place, "job.lua").exits(0).err
    check_equal('writes into the captured variable "NONE"' in said, is_changed, "the warning")


def test_a_limit_beyond_the_largest_shows_as_many_states_as_possible(place):
    place.write("in/a.json", "".join(f'{{"t":{i},"k":{i}}}\n' for i in range(10_050)))
    jobs.script(place, SOURCE % 5000 + 'events:key_by("k"):running():count():to_files("out")')
    jobs.run_once(place, "job.lua").exits(0)
    shown = place.run("state", "job", "--json", "--limit", "10001").exits(0)
    check_equal(len(shown.out.splitlines()), 10_000, "the states")
    shown.says("at most 10,000")
