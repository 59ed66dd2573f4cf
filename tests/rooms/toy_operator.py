"""What the toy operator when_calm gets from the types of state, without code of its own."""
import json

import broker
import stepping
from harness import check, check_equal
from instances import Counting

SCRIPT = """local mill = require "tidemill"
local job = mill.job("calm", {{ batch = "1s" }})
job:text_file_stream("{folder}"):map_to_pair(function(line) return line:match("(%S+) (%S+)") end)
   :when_calm("{wait}"):named("calm"):values():to_stdout {{ format = "text" }}
return job
"""
IN_CLUSTER = """local mill = require "tidemill"
local brokers = "{address}"
local job = mill.job("{name}", {{ batch = "100ms", cluster = {{ brokers = brokers }} }})
local lines = job:kafka {{ brokers = brokers, topics = "{name}" }}
lines:map_to_pair(function(line) return line:match("(%S+) (%S+)") end)
   :when_calm("{wait}"):named("calm"):map(function(key, value) return key .. " " .. value end)
   :union(lines:map(function() return "read" end))
   :to_kafka {{ brokers = brokers, topic = "{output}", format = "text" }}
return job
"""
MANY = [str(number) for number in range(500)]  # more than the ends of a list have


def check_state_and_reload(place, program):
    def tidemill(*arguments):
        return place.run(*arguments, program=program).exits(0).out.decode()

    place.write("calm.lua", SCRIPT.format(folder="in", wait="10s"))
    (place / "in").mkdir()
    job = stepping.start(place, "--data", "calm", "calm.lua", program=program)
    job.feed("in/1", "".join(f"busy {number}\n" for number in MANY[:250]))
    job.feed("in/1", "".join(f"busy {number}\n" for number in MANY[250:]))
    tidemill("state", "--data", "calm", "--export", "calm.jsonl")
    lines = [json.loads(line) for line in (place / "calm.jsonl").read_text().splitlines()]
    check_equal([item["value"] for item in lines[-1]["value"]], MANY, "the exported list")
    check('"499"' in tidemill("state", "--data", "calm", "calm.lua", "calm", "busy"), "the list is not shown")

    place.write("calm.lua", SCRIPT.format(folder="in", wait="20s"))
    tidemill("reload", "--data", "calm")
    job.advance(15)
    check_equal(job.out(), b"", "rows before the new wait is over")
    job.advance(10)
    check_equal(job.out().decode().split(), MANY, "rows after the reload")
    job.stop()

    place.write("calm.lua", SCRIPT.format(folder="nothing", wait="10s"))
    (place / "nothing").mkdir()
    job = stepping.start(place, "--data", "other", "calm.lua", program=program)
    job.advance()
    tidemill("state", "--data", "other", "--import", "calm.jsonl")
    job.advance(15)
    check_equal(job.out().decode().split(), MANY, "rows after the import")
    job.stop()


class Calm(Counting):
    def write(self, **parts):
        self.parts.update(parts)
        self.place.write("job.lua", IN_CLUSTER.format(**self.parts))


def check_cluster(place, program):
    """An instance without a data directory gives the lists that another one has kept."""
    job = Calm(place, broker.shared(), wait="5s")
    lines = [f"k{int(number) % 3} {number}" for number in MANY]
    job.running["a"] = place.start("run", "job.lua", "--data", "a", program=program)
    job.kafka.send(job.name, [{"key": line.split()[0], "value": line} for line in lines])
    job.wait_until(lambda: job.rows().count("read") == len(lines), "all lines are read")
    job.stop("a")
    job.running["b"] = place.start("run", "job.lua", "--data", "b", program=program)
    job.wanted = lines + ["read"] * len(lines)
    job.check()
    job.stop("b")
