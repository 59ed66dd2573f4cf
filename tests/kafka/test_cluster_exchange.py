"""What the instances of a cluster send each other: records for every kind of stage, and event
time."""
import collections
import json
import random
import signal
import time

import pytest

import broker
from harness import DEBUG, SLOW, check_equal
from instances import Counting

SCRIPT = """local mill = require "tidemill"
local brokers, alone = "{address}", {alone}
local job = mill.job("{name}", {{ batch = "100ms", workers = 2,
   cluster = not alone and {{ brokers = brokers, session_timeout = "6s" }} or nil }})
local events = job:kafka {{ brokers = brokers, topics = "{name}", format = "json", {source} }}
   :event_time("t", {{ max_delay = "50ms", idle = "{idle}" }})
local function numbers(stream) return stream:map_to_pair(function(e) return e.key, e.n end) end
local all, rows = numbers(events), nil
local function show(name, stream, has_windows)
   stream = stream:map(has_windows and function(k, v, w) return {{ name, k, v, w.start_ms }} end
      or function(k, v) return {{ name, k, v }} end)
   rows = rows and rows:union(stream) or stream
end
{steps}
if alone then rows:to_stdout() else rows:to_kafka {{ brokers = brokers, topic = "{output}" }} end
return job
"""

COUNTS = 'show("count", all:tumbling("1s"):count(), true)'

# No result depends on where batches end, or on the order of different partitions.
EVERY_KIND = """
local function add(a, b) return a + b end
local function by_rest(_, n) return n % 3, n end
local function sorted(list) table.sort(list) return list end
local even = all:filter(function(_, n) return n % 2 == 0 end)
local odd = all:filter(function(_, n) return n % 2 == 1 end)
local mixed = all:map_to_pair(by_rest)
show("sliding", mixed:sliding("600ms", "200ms"):reduce(add):named("sliding"), true)
show("session", all:session("100ms"):sum():named("session"), true)
show("ordered", all:tumbling("1s"):list():named("ordered"), true)
show("list", mixed:tumbling("1s"):list():named("list"):map_values(sorted), true)
show("summary", events:key_by(function(e) return e.n % 5 end):tumbling("500ms")
   :summarize { keys = mill.distinct("key"), high = mill.max("n"), spread = mill.stddev("n"),
      p = mill.percentiles("n", { 50, 99 }), near = mill.approx_distinct("n"),
      low = mill.histogram("n", { 100 }) }:named("summary"), true)
local met = even:left_outer_join(odd, { within = "100ms" }):named("join")
show("join", met)
show("chain", met:tumbling("200ms"):count():named("inner"):map_to_pair(by_rest)
   :tumbling("1s"):sum():named("outer"), true)
show("unique", numbers(events:drop_duplicates("n", { within = "1s" }):named("unique")
   :repartition(3)):tumbling("300ms"):count():named("uniques"), true)
show("state", all:map_with_state(function(key, n, state)
   local before = state:get() or 0
   state:update(n)
   return { key, { before, n } }
end, { initial = { k1 = -1, k2 = -2, k3 = -3, k4 = -4 } }):named("state")
   :map_to_pair(function(row) return row[1], row[2] end))
"""

BEGINNING = 1_700_000_000_000


class Timed(Counting):
    def __init__(self, place, steps, source="", idle="1h"):
        super().__init__(place, broker.shared(), steps=steps, source=source, idle=idle)

    def write(self, **parts):
        self.parts.update(parts)
        self.place.write("job.lua", SCRIPT.format(alone="false", **self.parts))
        self.place.write("alone.lua", SCRIPT.format(alone="true", **self.parts))

    def send_events(self, events, partitions=3):
        """@param events: the key's number, which chooses the partition; the time; the value"""
        self.kafka.send(self.name, [
            {"partition": key % partitions,
             "value": json.dumps({"key": f"k{key}", "t": BEGINNING + at, "n": n})}
            for key, at, n in events])

    def expect(self, key, count, start):
        self.wanted.append(f'["count","k{key}",{count},{BEGINNING + start}]')
        return self

    def check(self):
        self.wait_until(lambda: len(self.rows()) >= len(self.wanted), "all rows have come")
        rows, wanted = collections.Counter(self.rows()), collections.Counter(self.wanted)
        check_equal(sorted(rows - wanted)[:5], sorted(wanted - rows)[:5], "rows that differ")

    def sent(self):
        return len(self.kafka.read(*self.topics("shards")))


def disturb(job, chance):
    data = chance.choice("abc")
    if data not in job.running:
        job.start(data, "--option", f"batch_bytes={chance.choice([64, 10_000])}KiB")
    elif len(job.running) > 1 and chance.random() < 0.5:
        job.stop(data)
    elif len(job.running) > 1:
        job.running[data].signal(signal.SIGKILL)
        job.ended(data)


def test_cluster_stages_give_what_they_give_alone_while_shards_move(place):
    job, chance = Timed(place, EVERY_KIND), random.Random(1)

    def send(part):
        before = len(job.rows())
        job.send_events((n % 3 + 3 * chance.randrange(8), n // 3 * 10 + chance.randrange(3) * 10, n)
                        for n in range(part * 400, part * 400 + 400))
        if job.running:
            job.wait_until(lambda: len(job.rows()) > before, "more rows come")
    send(0)
    job.start("a")
    job.start("b")
    job.wait_for_shares()
    send(1)
    job.stop("a")
    for part in range(2, 20 if SLOW else 3):
        if SLOW:
            disturb(job, chance)
        send(part)
    job.send_events((key, 1_000_000, -10 - key) for key in range(3))
    alone = place.run("run", "alone.lua", "--once", "--keep-open", "--data", "alone", program=DEBUG)
    job.wanted = alone.exits(0).out.decode().splitlines()
    kinds = collections.Counter(json.loads(row)[0] for row in job.wanted)
    check_equal(len(kinds), EVERY_KIND.count("show("), "kinds of rows")
    job.check()


def test_cluster_time_waits_for_the_slowest_partition_wherever_it_moves(place):
    job = Timed(place, COUNTS)
    job.send_events([(0, 0, 0), (0, 9000, 0), (1, 1500, 0), (2, 9000, 0)])
    job.start("a")
    job.expect(0, 1, 0).check()
    job.start("b")
    job.wait_for_shares()
    job.send_events([(0, 1600, 0), (2, 1600, 0), (2, 10, 0)])  # only the last one is late
    job.wait_until(lambda: any("late" in one.err() for one in job.running.values()), "it is late")
    job.stop("a")
    job.wait_for_shares()
    job.send_events([(1, 1600, 0), (1, 2500, 0)])
    job.expect(0, 1, 1000).expect(1, 2, 1000).expect(2, 1, 1000).check()


def test_cluster_time_follows_the_clock_when_idle_and_then_nothing_is_written(place):
    job = Timed(place, COUNTS + ' job:on("batch_completed", function() print("batch") end)',
                idle="1s")
    one = job.start("a")
    job.start("b")
    job.wait_for_shares()
    job.send_events([(0, 0, 0), (3, 1500, 0)])
    job.expect(0, 1, 0).expect(3, 1, 1000).check()

    def batches():
        return (one.out().decode() + one.err()).count("batch\n")

    def is_silent():
        before, until = job.sent(), batches() + 10
        job.wait_until(lambda: batches() >= until, "ten batches pass")
        return job.sent() == before
    job.wait_until(is_silent, "no transactions are made")


@pytest.mark.parametrize("script", ("alone.lua", "job.lua"))
def test_cluster_time_goes_on_counting_silence_over_kills(place, script):
    """No run counts for as long as `idle`, or as the window lasts. So does a job that is alone."""
    job = Timed(place, 'show("count", all:tumbling("2s"):count(), true)'
                ' job:on("batch_completed", function() print("batch") end)', idle="2s")
    job.send_events([(0, 0, 0)])
    row = job.expect(0, 1, 0).wanted[0]
    for _ in range(10):
        one = place.start("run", script, "--data", "a", program=DEBUG)
        job.wait_until(lambda: (one.out().decode() + one.err()).count("batch\n") >= 17, "it runs")
        one.kill()
        if row in one.out().decode() or job.rows() == [row]:
            return
    check_equal(job.rows(), [row], "rows")


def test_cluster_time_is_not_moved_by_a_stall_or_by_a_partition_that_is_ahead(place):
    job = Timed(place, COUNTS, idle="1s")
    job.start("a")
    job.start("b")
    job.wait_for_shares()
    job.send_events([(0, 0, 0)])
    job.expect(0, 1, 0).check()
    ahead = int(time.time()) * 1000 + 7200000 - BEGINNING
    job.send_events([(1, ahead, 0), (2, ahead + 5000, 0)])
    time.sleep(4)
    job.send_events([(0, 1000, 0)])
    job.expect(0, 1, 1000).check()
    place.run("reload", "--data", "a", "--reset-time", "event_time").exits(2).says(
        "the instances of a cluster rely on each other")


def test_cluster_sources_start_once_and_find_new_partitions(place):
    job = Timed(place, 'show("n", all)', source='start = "latest"')
    job.send_events([(0, 0, 1), (1, 0, 2)])
    job.start("a")
    job.wait_for_shares()
    job.wait_until(lambda: any(b"source" in m.key() for m in job.kafka.read(*job.topics("shards"))),
                   "the start is committed")
    job.stop("a")
    job.kafka.grow_topic(job.name, 20)
    job.send_events([(key, 0, 3) for key in range(20)], 20)
    job.wanted = [f'["n","k{key}",3]' for key in range(20)]
    job.start("b")
    job.start("c")
    job.check()


def test_cluster_shuffles_large_values(place):
    job = Timed(place, """show("size", all:map_values(function(n) return ("x"):rep(n) end)
       :map_with_state(function(key, text) return { key, #text } end)
       :map_to_pair(function(row) return row[1], row[2] end))""")
    sizes = [0, 16 << 20, *range(300_000, 300_010)]
    job.send_events((0, 0, size) for size in sizes)
    job.wanted = [f'["size","k0",{size}]' for size in sizes]
    job.start("a")
    job.check()


def test_cluster_epochs_that_run_again_keep_what_has_arrived(place):
    job = Timed(place, """show("sum", all:map_with_state(function(key, n, state)
       while key == "k0" do end
       state:update((state:get() or 0) + n)
       return { key, state:get() }
    end):map_to_pair(function(row) return row[1], row[2] end))""")
    job.send_events((key, 0, 1) for key in range(30))
    job.wanted = [f'["sum","k{key}",1]' for key in range(1, 30)]
    job.start("a", "--option", "deadline=2s")
    job.check()
    job.send_events((key, 0, 1) for key in range(1, 30))
    job.wanted += [f'["sum","k{key}",2]' for key in range(1, 30)]
    job.check()
    job.stop("a").says("is run again")
