"""An operator of each kind that has state, and input that gives each all its stored forms."""
import json
import random

import oracle
from past_jobs import lines_of

START = 1_700_000_040_000  # of a minute

HEAD = """local mill = require "tidemill"
local job = mill.job("job", { batch = "100ms", workers = tonumber(mill.arg("workers", "2")) })
local home = mill.arg("home", "a")
local JSON = { format = "json" }
local events = job:file_stream(home .. "/in", JSON):event_time("t", { unit = "ms", max_delay = "20s",
   idle = "never" })
local keyed = events:key_by("k")
local numbers = keyed:map_values("n")
local left, right = keyed:filter("left"), keyed:filter(function(_, e) return not e.left end)
local function add(a, b) return a + b end
local ALL = { n = mill.count(), sum = mill.sum("n"), most = mill.max("big"), us = mill.distinct("u"),
   first = mill.first("i"), last = mill.last("i"), p = mill.percentile("n", 50),
   about = mill.approx_distinct("u"), dev = mill.stddev("n"), h = mill.histogram("n", { 10, 50 }) }
local function remind(_, e, state, emit)
   if not e then
      emit({ state.woke_for or "plain", state.woke_at, state:get() })
      return
   end
   state:update({ n = (state:exists() and state:get().n or 0) + 1, big = e.big, raw = "\\255\\0",
      none = mill.null, [7] = 0.1 })
   state:wake_at(e.t + 30000)
   state:wake_at(e.t + 45000, { "late", e.n % 3 })
end
"""

TIME = 'order = "time"'
GROUPS = {
    "windows": {
        "count": 'keyed:tumbling("1m"):count()',
        "avg": 'numbers:sliding("90s", "1m"):avg()',
        "max": 'keyed:tumbling("1d", { zone = "Asia/Kolkata" }):max("big")',
        "reduce": 'numbers:sliding("2m", "1m"):reduce(add)',
        "distinct": 'keyed:sliding("2m", "1m"):distinct("u")',
        "counted": 'keyed:tumbling("2m", { emit = "update" }):distinct("u")',
        "list": 'keyed:map_values("i"):sliding("2m", "1m"):list()',
        "top": 'keyed:tumbling("2m"):top(3, "n")',
        "ties": 'keyed:tumbling("2m"):top(2, "n", { ties = true })',
        "all": 'keyed:sliding("2m", "1m"):summarize(ALL)',
        "corrected": 'numbers:tumbling("30s", { correct_for = "2m" }):sum()',
        "filled": 'keyed:tumbling("10s", { fill = "previous", fill_for = "1m", '
                  'correct_for = "1m" }):count()',
        "best": 'keyed:tumbling("1m"):count():top_keys(2)',
    },
    "meters": {
        "increase": 'numbers:tumbling("1m"):increase { max_gap = "40s" }',
        "mixed": 'keyed:sliding("2m", "1m"):summarize { n = mill.count(), '
                 'on = mill.time_in("left", { max_gap = "40s" }) }',
        "total": 'numbers:running():increase()',
    },
    "sessions": {
        "count": 'keyed:session("15s"):count()',
        "list": 'keyed:session("15s"):list()',
        "distinct": 'keyed:session("15s"):distinct("u")',
        "top": 'keyed:session("15s"):top(2, "n")',
        "all": 'keyed:session("15s"):summarize(ALL)',
        "many": 'keyed:session("1s"):summarize(ALL)',  # more than a key's value holds
        "kept": 'keyed:map_values("i"):session("5s", { correct_for = "1m" }):list()',
    },
    "running": {
        "sum": 'numbers:running():sum()',
        "ttl": 'keyed:running { ttl = "30s" }:count()',
        "distinct": 'keyed:running():distinct("u")',
        "last": 'job:file_stream(home .. "/in", JSON):key_by("k"):running():last("i")',
        "top": 'keyed:running():top(2, "n")',
        "all": 'keyed:running():summarize(ALL)',
    },
    "keys": {
        "update": 'numbers:update_state_by_key(function(ns, sum) sum = sum or 0 '
                  'for _, n in ipairs(ns) do sum = sum + n end return sum end)',
        "timers": f'keyed:map_with_state(remind, {{ {TIME} }})',
        "timeout": 'keyed:map_with_state(function(k, e, state) if not e then return k end '
                   f'state:update(e.i) end, {{ {TIME}, timeout = "25s" }})',
        "order": 'keyed:in_time_order()',
        "once": f'events:drop_duplicates("n", {{ within = "40s", {TIME} }})',
        "match": 'keyed:match({ { "a", "left" }, { "b", function(e) return e.n > 90 end } }, '
                 '{ within = "30s", max_open = 1000 })',
        "alert": 'numbers:alert { when = function(n) return n > 30 end, hold = "5s", '
                 'silent_after = "25s" }',
    },
    "trailing": {
        "count": 'keyed:over("20s"):count()',
        "all": 'keyed:over("1m"):summarize { sum = mill.sum("n"), most = mill.max("big"), '
               'least = mill.min("i"), us = mill.distinct("u"), first = mill.first("i") }',
        "rows": 'keyed:over { rows = 200 }:summarize { dev = mill.stddev("n"), us = mill.distinct("u"), '
                'before = mill.previous("i") }',
        "endless": 'keyed:over { rows = "all", ttl = "1m" }:max("big")',
        "ewma": 'numbers:ewma("10s")',
    },
    "joins": {
        "inner": 'left:join(right, { within = "2s" })',
        "outer": 'left:left_outer_join(right, { within = "3s" })',
        "latest": 'left:join_latest(right)',
        "ranged": 'left:full_outer_join(right, { within = { "1s", "3s" } })',
        "as_of": 'left:join_latest(right:map_keys("u"):latest { ttl = "40s" }:map_keys("k"))',
    },
    "changes": {
        "rows": 'keyed:latest { ttl = "40s" }',
        "debezium": 'events:map(function(e) return e.n % 4 == 0 and { op = "d", before = e } '
                    'or { op = "u", after = e } end):debezium { key = "k" }',
        "windows": 'keyed:tumbling("1m", { emit = "update" }):count():latest()',
        "all": 'rows:running():summarize(ALL)',
        "reduce": 'rows:map_values("i"):running():reduce(add)',
        "top": 'rows:sliding("2m", "1m"):top(2, "i")',
        "best": 'rows:running():count():top_keys(2)',
        "sessions": 'rows:session("15s"):count()',
        "settled": 'numbers:tumbling("10s", { correct_for = "10s" }):sum():running():sum()',
        "previous": 'numbers:tumbling("10s", { correct_for = "10s" }):sum():with_previous("1m")',
        "join": 'rows:left_outer_join(right:latest())',
        "events": 'left:join(right:latest())',
        "events_again": 'numbers:latest():changes()',
        "alert": 'keyed:latest():filter("left"):alert { when = function(e) return e.n > 30 end }',
    },
    "batches": {
        "window": 'keyed:map_values("i"):group_by_key_and_window("500ms", "200ms")',
        "count": 'events:count_by_window("500ms")',
        "reduce": 'numbers:reduce_by_key_and_window(add, "500ms")',
        "inverse": 'numbers:reduce_by_key_and_window(add, function(a, b) return a - b end, '
                   '"600ms", "200ms")',
    },
}


def write_script(place, group):
    # An output with another folder would first get all current rows, so they become events.
    changing = set(GROUPS[group]) - {"events", "events_again", "alert"} if group == "changes" else ()
    lines = [f'{code}:named("{name}"){":changes()" * (name in changing)}'
             f':to_files(home .. "/out/{name}")' for name, code in GROUPS[group].items()]
    if group == "changes":
        lines.insert(0, 'local rows = events:key_by("n"):latest():values():key_by("k")')
    place.write("job.lua", HEAD + "\n".join(lines) + "\nreturn job\n")


def records(count=1500, seconds=300):
    """A hot key with many different values, some others, and rare ones. They are out of order by
    less than max_delay, and many have the same time."""
    draw = random.Random(34)
    keys = ["hot"] * 12 + ["warm", "warm", 5, 2**60 + 1, True, "zoë"]
    return [{"i": i, "t": START + (i * seconds // count - draw.randrange(8)) // 2 * 2000,
             "k": draw.choice(keys) if i % 10 else f"rare{draw.randrange(25)}",
             "n": draw.randrange(100), "u": f"{draw.getrandbits(160):040x}",
             "big": 2**62 + draw.randrange(1000), "left": draw.random() < 0.5}
            for i in range(count)]


def cut(all_records, count):
    size = -(-len(all_records) // count)
    return [all_records[at:at + size] for at in range(0, len(all_records), size)]


class Home:
    """The script with input, output and data directory of its own."""

    def __init__(self, place, name, workers=2):
        self.place, self.name, self.files = place, name, 0
        self.data = ("--data", f"{name}/data")
        self.options = (*self.data, "--set", f"home={name}", "--set", f"workers={workers}")
        (place / name / "in").mkdir(parents=True)

    def write(self, piece):
        self.files += 1
        self.place.write(".new", lines_of(piece)).rename(
            self.place / self.name / "in" / f"{self.files:04}.jsonl")

    def once(self, piece, is_last=False):
        self.write(piece)
        end = self.place.run("run", "--once", "--clock", "virtual", *self.options,
                             *(() if is_last else ("--keep-open",)), "job.lua").exits(0)
        return end.says_not("failed")

    def state(self, *words):
        return self.place.run("state", *self.data, *words)

    def shown(self):
        """{(operator, key as JSON): all that an export shows of it}"""
        lines = map(json.loads, self.state("--export", "-").exits(0).out.splitlines())
        return {(line.pop("operator"), json.dumps(line.pop("key"))):
                {name: value for name, value in line.items() if name != "stored"}
                for line in lines if "key" in line}

    def rows(self, name):
        return oracle.part_bytes(self.place / self.name / "out" / name).splitlines()
