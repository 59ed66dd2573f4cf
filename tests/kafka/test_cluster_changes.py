"""Changing rows in a cluster."""
import json
import random
import sqlite3

import broker
from followed import Database
from harness import check_equal
from instances import Counting

SCRIPT = """local mill = require "tidemill"
local job = mill.job("{name}", {{ batch = "100ms", workers = 2,
   cluster = {{ brokers = "{brokers}", session_timeout = "6s" }} }})
local events = job:kafka {{ brokers = "{brokers}", topics = "{name}", format = "json" }}
events:debezium {{ key = "id", table = "orders" }}:values():key_by("customer")
   :join(events:debezium {{ key = "id", table = "customers" }})
   :map_to_pair(function(_, v) return v.right.country, v.left.cents end)
   :running():sum()
   :to_kafka {{ brokers = "{brokers}", topic = "{output}" }}
return job
"""
TABLES = """CREATE TABLE orders (id PRIMARY KEY, customer, cents);
CREATE TABLE customers (id PRIMARY KEY, country)"""
SUMS = """SELECT country, sum(cents) FROM orders JOIN customers ON customer = customers.id
GROUP BY 1"""


def change(db, chance):
    """Change a row at random. @return its message"""
    table, key = chance.choice([("orders", chance.randrange(200)),
                                ("customers", chance.randrange(30))])
    if chance.randrange(4) == 0:
        db.execute(f"DELETE FROM {table} WHERE id = ?", [key])
        event = {"op": "d", "before": {"id": key}}
    else:
        row = {"id": key, "country": f"c{chance.randrange(25)}"} if table == "customers" else {
            "id": key, "customer": chance.randrange(30), "cents": chance.randrange(1000)}
        db.execute(f"REPLACE INTO {table} VALUES ({', '.join(':' + name for name in row)})", row)
        event = {"op": "u", "after": row}
    return {"key": f"{table} {key}", "value": json.dumps({**event, "source": {"table": table}})}


def test_a_cluster_follows_a_join_of_changing_rows_through_a_kill(place):
    job, db, chance = Counting(place, broker.shared()), sqlite3.connect(":memory:"), random.Random(1)
    db.executescript(TABLES)
    place.write("job.lua", SCRIPT.format(brokers=job.kafka.address, name=job.name,
                                         output=job.output))

    def send():
        job.kafka.send(job.name, [change(db, chance) for _ in range(500)])

    def is_right():
        last = {m.key().decode(): m.value() for m in job.kafka.read(job.output)}
        shown = {key: int(value) for key, value in last.items() if value is not None}
        return shown == dict(db.execute(SUMS))

    job.start("a")
    job.start("b")
    send()
    job.wait_for_shares()
    job.wait_until(is_right, "the sums are SQLite's")
    send()
    job.running.pop("a").kill()
    send()
    job.wait_until(is_right, "the sums are SQLite's after the kill")
    job.stop("b")


def test_a_move_to_v2_is_refused_if_keys_of_a_target_get_another_form(place):
    job = Counting(place, broker.shared())
    script = SCRIPT.split("events:debezium")[0] + """local rows = events:key_by("id"):latest()
   :map_keys(function(id) return mill.decimal(id) end)
rows:union(rows:filter(function() return false end))
   :to_kafka {{ brokers = "{brokers}", topic = "{output}" }}
return job"""

    def write(edition, output):
        place.write("job.lua", script.replace('"tidemill"', f'"{edition}"').format(
            brokers=job.kafka.address, name=job.name, output=output))

    def values(output):
        return [message.value() for message in job.kafka.read(output)]

    write("tidemill", job.output)
    job.start("a")
    job.kafka.send(job.name, [{"key": str(n), "value": json.dumps({"id": n})} for n in range(60)])
    job.wait_until(lambda: len(values(job.output)) == 60, "the rows have come")
    write("tidemill.v2", job.output)
    other = job.start("b")
    job.wait_until(lambda: "give the output a new target" in other.err(), "a restart is refused")
    job.wait_for_shares()
    place.run("reload", "--data", "a").exits(3).says("a key is a decimal")

    output = job.kafka.topic()
    write("tidemill.v2", output)
    place.run("reload", "--data", "a").exits(0)
    job.wait_until(lambda: len(values(output)) >= 60, "the new target has the rows")
    check_equal([None in values(output), len(values(job.output))], [False, 60], "deletions; rows")
    write("tidemill", output)
    place.run("reload", "--data", "a").exits(3).says("another form in the first edition")
    job.stop("b")
    job.stop("a")
    job.start("a", "--adopt", "job.lua")
    job.ended("a").exits(3).says("another form in the first edition")
    write("tidemill", job.kafka.topic())
    job.start("a", "--adopt", "job.lua")
    job.wait_for_shares()
    job.stop("a")


def test_a_move_is_refused_if_a_query_gives_the_keys_of_a_target_another_form(place):
    job = Counting(place, broker.shared())
    db = Database("CREATE TABLE t (id int, code char(4), name text); INSERT INTO t VALUES (1, 'a', 'b')")

    def write(edition, column):
        place.write("job.lua", (SCRIPT.split("events:debezium")[0] + """
local side = mill.table("{url}", {{ query = "TABLE t", key = "id" }})
events:key_by("id"):latest():map_keys(|id| -> side[id].{column})
   :to_kafka {{ brokers = "{brokers}", topic = "{output}" }}
return job""").replace('"tidemill"', f'"{edition}"').format(
            brokers=job.kafka.address, name=job.name, output=job.output, url=db.url(), column=column))

    write("tidemill", "code")
    job.start("a")
    job.kafka.send(job.name, [{"key": "1", "value": '{"id": 1}'}])
    job.wait_until(lambda: job.kafka.read(job.output), "the row has come")
    write("tidemill.v2", "code")
    place.run("reload", "--data", "a").exits(3).says('the column "code"', "a new target")
    job.stop("a")
    job.start("a", "--adopt", "job.lua")
    job.ended("a").exits(3).says('the column "code"', "a new target")
