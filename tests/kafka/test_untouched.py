"""What a script does not touch reaches a topic as it came (tests/e2e/untouched.py)."""
import signal

import broker
import untouched
from copying import read_settled
from harness import wait_until


def test_untouched_fields_reach_Kafka(place):
    kafka = broker.shared()
    topic = kafka.topic()
    wanted = untouched.write_job(
        place, f':to_kafka {{ brokers = "{kafka.address}", topic = "{topic}" }}')
    place.run("run", "--once", "job.lua").exits(0)
    untouched.check_rows([one.value() for one in read_settled(kafka, topic)], wanted, "messages")


def test_untouched_fields_pass_the_exchange_and_the_changelog_of_a_cluster(place):
    """Each record gives the one before it of its key. Another instance reads the second half."""
    kafka = broker.shared()
    name, output = kafka.topic(3), kafka.topic()
    place.write("job.lua", f"""local mill = require "tidemill"
        local brokers = "{kafka.address}"
        local job = mill.job("{name}", {{ batch = "100ms", nulls = "keep",
           cluster = {{ brokers = brokers, session_timeout = "6s" }} }})
        job:kafka {{ brokers = brokers, topics = "{name}", format = "json" }}:map({untouched.WITH})
           :key_by(function(e) return e.id end):map_with_state(function(_, e, state)
              local before = state:get()
              state:update(e)
              return before or {{ id = -1 }}
           end):to_kafka {{ brokers = brokers, topic = "{output}" }}
        return job""")
    given = untouched.lines(100)
    for number in 1, 2:
        running = place.start("run", "job.lua", "--data", f"data{number}")
        kafka.send(name, [{"value": line} for line in given])
        wait_until(lambda: len(kafka.read(output)) >= number * len(given), "all rows have come")
        running.signal(signal.SIGTERM).wait().exits(0)
    rows = [one.value() for one in kafka.read(output) if one.value() != b'{"id":-1}']
    untouched.check_rows(rows, [untouched.changed(untouched.read(line)) for line in given], "rows")
