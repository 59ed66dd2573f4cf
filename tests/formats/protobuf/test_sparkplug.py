"""The page's job for Sparkplug B, with mosquitto."""
import json

import pytest

import jobs
import protoc
from harness import check_equal, wait_until

pytest.importorskip("mosquitto", reason="it needs the room connectors/mqtt")

from mosquitto import Broker, Subscriber

# The fields of the specification that the job uses.
SCHEMA = """syntax = "proto2"; package org.eclipse.tahu.protobuf;
message Payload {
  optional uint64 timestamp = 1; repeated Metric metrics = 2;
  message Metric {
    optional string name = 1; optional uint64 alias = 2; optional uint64 timestamp = 3;
    optional uint32 datatype = 4;
    oneof value { uint32 int_value = 10; uint64 long_value = 11; float float_value = 12;
                  double double_value = 13;
                  bool boolean_value = 14; string string_value = 15; }
  }
}"""


def test_the_example_asks_for_births_and_keeps_them_through_a_kill(place):
    protoc.shop(place)
    payload = protoc.make(place, "sparkplug_b", SCHEMA)("org.eclipse.tahu.protobuf.Payload")
    place.run("test", "plant.lua").exits(0)
    broker = Broker(place)
    heard = Subscriber(broker)

    def start():
        running = place.start("run", "--set", f"url={broker.url}", "--option", "batch=50ms", "plant.lua")
        running.wait_for_text("subscribed at")
        return running

    def send(kind, *metrics):
        broker.publish(f"spBv1.0/north/{kind}/gate/pump",
                       payload(timestamp=10, metrics=metrics).SerializeToString())

    def readings(count):
        wait_until(lambda: len(jobs.lines_out(place, "readings")) >= count, "readings")
        return [(row["name"], row["value"]) for row in map(json.loads, jobs.lines_out(place, "readings"))]
    running = start()
    send("DDATA", {"alias": 1, "float_value": 1})
    wait_until(lambda: "spBv1.0/north/NCMD/gate" in dict(heard.so_far()), "the command")
    command, = payload.FromString(dict(heard.so_far())["spBv1.0/north/NCMD/gate"]).metrics
    check_equal((command.name, command.boolean_value), ("Node Control/Rebirth", True), "the command")
    send("DBIRTH", {"name": "bar", "alias": 1, "datatype": 9, "float_value": 0.1},
         {"name": "litres", "alias": 2, "datatype": 4, "long_value": 2**60 + 1},
         {"name": "on", "datatype": 11, "boolean_value": True})
    check_equal(readings(3), [("bar", 0.1), ("litres", 2**60 + 1), ("on", True)], "births")
    running.kill()
    start()
    send("DDATA", {"alias": 2, "long_value": 2**64 - 5}, {"name": "on", "boolean_value": False})
    wait_until(lambda: readings(5)[-2:] == [("litres", -5), ("on", False)], "the data")
