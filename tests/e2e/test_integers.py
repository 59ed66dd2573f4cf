"""Long whole numbers stay exact in texts, keys and aggregates. Python's integers are the oracle."""
import collections
import json
import random

import pytest

import jobs
import oracle
from harness import check_equal

EVENTS = 'local events = job:file_stream("events", { format = "json" })\n'

# Neighbours of these share a double. Some of them are a double, and some look like NaN.
CENTRES = (0, 10**14, 5200300400500601, 2**53, -2**53, 1790123456789012480, -2**60, 2**63,
           -2**63 + 300, 2**64 - 301)


def write_events(place, count, keys):
    chance = random.Random(1)
    events = []
    for n in range(count):
        k = chance.randrange(keys)
        centre = CENTRES[k % len(CENTRES)] if k % 3 else chance.choice(CENTRES)
        events.append({"k": k, "t": 1000 + n, "id": centre + chance.randint(-300, 300)})
    place.write("events/a.json", "".join(json.dumps(e) + "\n" for e in events))
    return events


def rows(place, name):
    """A number that is written as a double is a text here, so that it equals no integer."""
    return oracle.json_lines(oracle.part_bytes(place / "out" / name), parse_float=str)


def by_key(events):
    groups = collections.defaultdict(list)
    for e in events:
        groups[e["k"]].append(e["id"])
    return groups


@pytest.mark.gate("on")
@pytest.mark.parametrize("jit", ("on", "off"))
def test_ids_are_exact_in_texts_and_keys(place, jit):
    events = write_events(place, 3000, 10)
    ids = [e["id"] for e in events]
    place.write("names.csv", "id,name\n" + "".join(f"{i},n{i}\n" for i in set(ids[:100])))
    jobs.script(place, EVENTS + '''
        local names = mill.table("names.csv", { key = "id", types = { id = "number" } })
        events:map(function(e)
           local id, row = e.id, names[e.id]
           return { "order:" .. id, tostring(id), ("%s %d"):format(id, id),
              table.concat({ id, id }, ","), mill.number(tostring(id)), mill.number(id),
              row and row.name or false }
        end):to_files("out/texts")
        events:map(function(e) return e.id end):count_by_value()
           :map(function(id, n) return { id, "#" .. id, n } end):to_files("out/counts")
        events:key_by(function(e) return e.k end):update_state_by_key(function(list, seen)
           seen = seen or {}
           for _, e in ipairs(list) do seen[e.id] = (seen[e.id] or 0) + 1 end
           return seen
        end):map_values(function(seen)
           local order = {}
           for id in pairs(seen) do order[#order + 1] = id end
           return { seen, order }
        end):to_files("out/seen")''')
    jobs.run_once(place, "job.lua", "--jit", jit, "--option", "batch_bytes=32KiB").exits(0) \
        .says_not("dead|failed")
    known = set(ids[:100])
    check_equal(sorted(rows(place, "texts"), key=str), sorted((
        [f"order:{i}", str(i), f"{i} {i}", f"{i},{i}", i, i, i in known and f"n{i}"]
        for i in ids), key=str), "texts")
    counts = collections.Counter()
    for key, text, n in rows(place, "counts"):
        counts[key, text] += n
    check_equal(counts, collections.Counter((i, f"#{i}") for i in ids), "counts")
    seen = {k: [list(counted.items()), order] for k, (counted, order) in rows(place, "seen")}
    check_equal(seen, {k: [[(str(i), own.count(i)) for i in sorted(set(own))], sorted(set(own))]
                       for k, own in by_key(events).items()}, "states")


@pytest.mark.parametrize("how", (("on", 3000, 30), ("off", 3000, 30), ("on", 60000, 30000)))
def test_the_largest_and_smallest_ids_are_exact(place, how):
    """With many keys, the running values go to disk."""
    jit, count, keys = how
    events = write_events(place, count, keys)
    jobs.script(place, EVENTS + '''
        local function pair(e) return e.k, e.id end
        local ids = events:map_to_pair(pair)
        local timed = events:event_time("t", { max_delay = "1h" }):map_to_pair(pair)
        local ENDS = { min = mill.min(), max = mill.max() }
        ids:reduce_by_key(mill.min):to_files("out/min")
        ids:reduce_by_key(mill.max):to_files("out/max")
        ids:reduce_by_key(math.max):to_files("out/math")
        ids:summarize_by_key(ENDS):to_files("out/ends")
        ids:values():top(500, function(id) return id end):to_files("out/top")
        ids:values():transform(function(all) return { all:reduce(mill.min) } end)
           :to_files("out/rows")
        timed:session("1h"):max():to_files("out/session")
        timed:tumbling("1h"):top(3):to_files("out/best")
        ids:group_by_key():map_values(function(list) table.sort(list) return list end)
           :to_files("out/sorted")''', options='workers = 2, shuffle_memory = "1MiB"')
    jobs.run_once(place, "job.lua", "--jit", jit).exits(0).says_not("dead|failed")
    groups = by_key(events)
    for name, of in {"min": min, "max": max, "math": max, "session": max, "sorted": sorted,
                     "best": lambda own: sorted(own, reverse=True)[:3],
                     "ends": lambda own: {"min": min(own), "max": max(own)}}.items():
        check_equal({row[0]: row[1] for row in rows(place, name)},
                    {k: of(own) for k, own in groups.items()}, name)
    ids = sorted((e["id"] for e in events), reverse=True)
    check_equal(rows(place, "top"), ids[:500], "top")
    check_equal(rows(place, "rows"), ids[-1:], "rows:reduce")


@pytest.mark.gate
def test_a_literal_that_loses_digits_is_said(place):
    place.write("in/a", "a\n")
    place.write("watched.lua", "return {\n1790123456789012481 }")
    jobs.script(place, 'local watched = require "watched"\n'
                       'lines:filter(function(l) return l ~= 18000000000000000001 and watched end)'
                       ':to_stdout()')
    jobs.run_once(place).exits(0).says(
        r"job.lua:5: 18000000000000000001 loses digits.*write 18000000000000000001ULL",
        r"watched.lua:2: .* it is 1790123456789012480; write 1790123456789012481LL")
    place.run("test", "job.lua").says("write 1790123456789012481LL")
    place.run("repl", "-e", "x = 1790123456789012481").exits(0).says("write 1790123456789012481LL")
