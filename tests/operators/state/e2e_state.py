"""A key's state is what its records made of it, one after the other, however large it is: large
states stay in memory from record to record and from batch to batch."""
import random

import pytest

import jobs
import oracle
from harness import DEBUG, check, check_equal, wait_until

BODY = """
local function step(line, _, state)
   local op, v = line:match("^(%S+) (%d+)$")
   v = tonumber(v)
   if op == "exists" then return { op, state:exists() } end
   local s = state:get()
   if op == "read" then
      local n = s and #s.list or -1
      if s then s.list[1] = -5 s.list[n + 1] = -6 end
      return { op, n }
   elseif op == "remove" then
      state:remove()
      return { op, state:exists() }
   elseif op == "null" then
      state:update(mill.null)
      return
   end
   s = s or { list = {}, pad = ("x"):rep(PAD) }
   if op == "change" and #s.list > 0 then
      s.list[v % #s.list + 1] = v
   else
      s.list[#s.list + 1] = v
   end
   if op == "unkept" then s.print = print end
   state:update(s)
   if op == "fail" then error("no") end
   if op == "give" then return s end
   local sum = 0
   for i = 1, #s.list do sum = sum + i * s.list[i] end
   return { op, #s.list, sum }
end
lines:map_to_pair(function(line) return line:match("^(%S+) (.*)$") end)
   :map_with_state(function(key, line, state)
      local result = step(line, key, state)
      if result ~= nil then return key, result end
   end, { gives = "pairs" })
   :map_values(function(r)
      if not r.list then return r end
      r.list[#r.list + 1] = 1000 -- must not show in the state
      return { "give", #r.list }
   end)
   :to_files("out")
"""

OPS = ["append"] * 12 + ["change"] * 6 + ["read", "exists", "fail", "give", "unkept"]
RARE = ["remove", "null"]


def one(states, key, op, v):
    """What a record gives; None for nothing."""
    s = states.get(key)
    if op == "exists":
        return [op, key in states]
    if op == "read":
        return [op, -1 if s is None else len(s)]
    if op == "remove":
        states.pop(key, None)
        return [op, False]
    if op == "null":
        states[key] = None
        return None
    if op in ("fail", "unkept"):
        return None
    s = list(s or [])
    if op == "change" and s:
        s[v % len(s)] = v
    else:
        s.append(v)
    states[key] = s
    if op == "give":
        return [op, len(s) + 1]
    return [op, len(s), sum((i + 1) * n for i, n in enumerate(s))]


@pytest.mark.parametrize("settings", [
    (pad, workers, batch) for pad in (0, 3000) for workers, batch in ((1, 10**6), (3, 700))])
def test_a_state_is_what_its_records_made_of_it(place, settings):
    pad, workers, batch = settings
    chance = random.Random(pad + batch)
    states, wanted, failed, text = {}, [], 0, ""
    for _ in range(6000):
        key = f"k{chance.choice([0, 0, 0, 1, 2])}"
        op = chance.choice(RARE) if chance.random() < 0.003 else chance.choice(OPS)
        v = chance.randint(0, 999)
        text += f"{key} {op} {v}\n"
        failed += op in ("fail", "unkept")
        row = one(states, key, op, v)
        if row is not None:
            wanted.append([key, row])
    place.write("in/a", text)
    body = BODY.replace("PAD", str(pad)).replace(
        "lines:", f'job:text_file_stream("in", {{ max_records_per_batch = {batch} }}):', 1)
    jobs.script(place, body, options=f"workers = {workers}, max_error_ratio = 1")
    jobs.run_once(place).exits(0)
    came, wanted = oracle.part_rows(place / "out"), oracle.as_bytes(wanted)
    for key in (b"k0", b"k1", b"k2"):
        rows, right = [[r[1] for r in all_rows if r[0] == key] for all_rows in (came, wanted)]
        for i, (row, one_right) in enumerate(zip(rows, right)):
            check_equal(row, one_right, f"{key} row {i}, after {right[max(0, i - 5):i]}")
        check_equal(len(rows), len(right), f"rows of {key}")
    check_equal(len(oracle.dead_letters(jobs.data_of(place))), failed, "dead letters")


# The second half of the input meets states of another form: with one more member, or null.
SECOND = """, {
   gives = "pairs", version = 2,
   migrate = function(old)
      if not old then return mill.null end
      return { list = old.list, pad = old.pad, form = 2 }
   end,
})"""


@pytest.mark.gate("0_1000000")
@pytest.mark.parametrize("settings", [(pad, batch) for pad in (0, 3000) for batch in (10**6, 300)])
def test_a_state_of_another_form_is_what_its_records_made_of_it(place, settings):
    """The same, and each batch of the second half also changes some states without a record."""
    pad, batch = settings
    chance = random.Random(pad + batch)
    states, wanted, halves = {}, [], ["", ""]
    for i in range(4000):
        key = f"k{chance.choice([0, 0, 1, *range(50)])}"
        # With more errors than before, the second script would not begin.
        ops = OPS if i < 2000 else [op for op in OPS if op != "unkept"]
        op = chance.choice(RARE) if chance.random() < 0.01 else chance.choice(ops)
        v = chance.randint(0, 999)
        halves[i // 2000] += f"{key} {op} {v}\n"
        row = one(states, key, op, v)
        if row is not None:
            wanted.append([key, row])
    body = BODY.replace("PAD", str(pad)).replace(
        "lines:", f'job:text_file_stream("in", {{ max_records_per_batch = {batch} }}):', 1)
    for name, text in enumerate(halves):
        place.write(f"in/{name}", text)
        form = SECOND if name == 1 else ', { gives = "pairs" })'
        jobs.script(place, body.replace(', { gives = "pairs" })', form), "max_error_ratio = 1")
        jobs.run_once(place, program=DEBUG, env={"TIDEMILL_TEST_SWEEP": "1"}).exits(0)
    came, wanted = oracle.part_rows(place / "out"), oracle.as_bytes(wanted)
    for key in sorted({row[0] for row in wanted}):
        check_equal([r for r in came if r[0] == key], [r for r in wanted if r[0] == key], key)


FIRST_SEEN = """
lines:map_to_pair(function(line) return line:match("^(%S+) (%S+)$") end)
   :map_with_state(function(key, id, state)
      local seen = state:get() or { n = 0, pad = ("x"):rep(PAD) }
      if seen[id] then return end
      seen[id] = true
      seen.n = seen.n + 1
      if seen.n % 7 == 0 and #id == 3 then error("no") end
      state:update(seen)
      return key, { id, seen.n }
   end, { gives = "pairs" })
   :to_files("out")
"""


@pytest.mark.parametrize("settings", [(pad, batch) for pad in (0, 3000) for batch in (50, 10**6)])
def test_a_state_that_is_mostly_looked_at_is_right(place, settings):
    pad, batch = settings
    chance = random.Random(pad + batch)
    seen, wanted, text = {}, [], ""
    for _ in range(5000):
        key, name = f"k{chance.randint(0, 2)}", f"i{chance.randint(0, 1500)}"
        text += f"{key} {name}\n"
        known = seen.setdefault(key, set())
        if name not in known and not ((len(known) + 1) % 7 == 0 and len(name) == 3):
            known.add(name)
            wanted.append([key, [name, len(known)]])
    place.write("in/a", text)
    body = FIRST_SEEN.replace("PAD", str(pad)).replace(
        "lines:", f'job:text_file_stream("in", {{ max_records_per_batch = {batch} }}):', 1)
    jobs.script(place, body, options="max_error_ratio = 1")
    jobs.run_once(place).exits(0)
    came, wanted = oracle.part_rows(place / "out"), oracle.as_bytes(wanted)
    for key in (b"k0", b"k1", b"k2"):
        check_equal([r for r in came if r[0] == key], [r for r in wanted if r[0] == key], key)


def test_a_state_that_is_too_deep_to_show_can_be_exported(place):
    place.write("in/a", "29\n32\n")
    place.write("job.lua", """local job = require("tidemill").job("job", {batch = "50ms"})
job:text_file_stream("in"):key_by(tostring):map_with_state(function(_, depth, state)
   local value = 1
   for _ = 1, tonumber(depth) do value = {value} end
   state:update(value)
end):named("deep"):to_stdout()
return job
""")
    running = place.start("run", "job.lua")
    wait_until(lambda: b"[" * 29 in place.run("state", "job", "deep", "29").out, "it has the state")
    place.run("state", "job", "deep", "32").exits(1).says("nested too deeply.*--export")
    place.run("state", "job", "deep", "--export", "all.json").exits(0)
    check("[" * 32 in (place / "all.json").read_text(), "the export lacks the state")
    place.run("stop", "job").exits(0)
    running.wait().exits(0)
    place.run("state", "job", "deep", "32").exits(1).says("nested too deeply.*--export")
