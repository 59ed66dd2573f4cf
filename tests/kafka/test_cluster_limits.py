"""Each row of "What a cluster cannot do" is refused, and its way on leads to the right rows."""
import collections
import contextlib
import json
import os
import re
import shutil
import sqlite3
import subprocess
import time

import pytest

import broker
from delivering import WORDS, Delivering, Taker
from harness import REPOSITORY, check, check_equal
from test_cluster_connectors import Posts

PAGE = (REPOSITORY / "docs/reference/cluster.md").read_text()
ROWS = dict(re.findall(r"^\| (.*?) \| (.*) \|$", PAGE.split("<!-- cluster -->")[1].split("<!--")[0],
                       re.MULTILINE)[1:])
FOLLOWED = ["Any source but", '`format = "stream"`']  # by test_cluster_fed.py
FEW = WORDS[:6]


def follows(*beginnings):
    FOLLOWED.extend(beginnings)
    return lambda test: test


def way_of(beginning):
    """@return the first piece of code in the row's way on"""
    way, = (way for what, way in ROWS.items() if what.lstrip("[").startswith(beginning))
    return way.split("`")[1]


@pytest.mark.gate
def test_cluster_limits_each_have_a_test():
    for what in ROWS:
        count = sum(what.lstrip("[").startswith(beginning) for beginning in FOLLOWED)
        check_equal(count, 1, f"tests that follow the row {what}")


def refused(job, *options):
    return job.place.run("run", "job.lua", "--data", "refused", *options).exits(2)


def table(place, name="totals"):
    def read():
        with contextlib.suppress(sqlite3.OperationalError):
            with contextlib.closing(sqlite3.connect(place / "t.db")) as db:
                return dict(db.execute(f"SELECT k, n FROM {name}").fetchall())
        return {}
    return read


# --- operators ---

NUMBERS = range(1, 13)  # each is its own time in ms, so all are in one window
EVENTS = """local function all() return "all" end
local function add(a, b) return a + b end
local function same(v) return v end
local n, size, slide = 2, "10s", "10s"
local records = input:map(tonumber):event_time(function(v) return 1700000000000 + v end,
   { max_delay = "0s", idle = "never", unit = "ms" })
local pairs_ = records:key_by(function(v) return v % 2 end)
local results = pairs_:tumbling("10s"):count()
"""
BY_PARITY = {0: [v for v in NUMBERS if v % 2 == 0], 1: [v for v in NUMBERS if v % 2 == 1]}

# The stream, what `f` is, the refused call, and the numbers that each key must have.
OPERATORS = {
    "cogroup": ("pairs_", "nil", "cogroup(other)", {k: 2 * vs for k, vs in BY_PARITY.items()}),
    "count": ("records", "nil", "count()", {"all": [12]}),
    "count_by_value_and_window": ("records", "nil", "count_by_value_and_window(size)",
                                  {v: [1] for v in NUMBERS}),
    "count_by_window": ("records", "nil", "count_by_window(size)", {"all": [12]}),
    "group_by_key": ("results", "nil", "group_by_key()", {0: [6], 1: [6]}),
    "group_by_key_and_window": ("pairs_", "nil", "group_by_key_and_window(size)", BY_PARITY),
    "join": ("pairs_", "nil", "join(other)", {k: 12 * vs for k, vs in BY_PARITY.items()}),
    "reduce": ("records", "add", "reduce(f)", {"all": [78]}),
    "reduce_by_key_and_window": ("pairs_", "add", "reduce_by_key_and_window(f, size)",
                                 {0: [42], 1: [36]}),
    "reduce_by_window": ("records", "add", "reduce_by_window(f, size)", {"all": [78]}),
    "top": ("records", "same", "top(n, f)", {"all": [11, 12]}),
    "transform": ("records", "same", "transform(f)", {"all": NUMBERS}),
    "transform_with": ("records", "same", "transform_with(other, f)", {"all": [*NUMBERS] * 2}),
    "window": ("records", "nil", "window(size)", {"all": NUMBERS}),
}


def operators_script(job, calls):
    chains = [f"""do local f, other = {OPERATORS[name][1]}, {OPERATORS[name][0]}
        rows[#rows + 1] = other{call}:map(function(k, v) return {{ "{name}", k, v }} end) end"""
              for name, call in calls.items()]
    job.place.write("job.lua", f"""local mill = require "tidemill"
        local brokers = "{job.kafka.address}"
        local job = mill.job("{job.name}", {{ batch = "200ms", cluster = {{ brokers = brokers }} }})
        local input, rows = job:kafka {{ brokers = brokers, topics = "{job.name}" }}, {{}}
        {EVENTS} {" ".join(chains)}
        for i = 2, #rows do rows[1] = rows[1]:union(rows[i]) end
        rows[1]:to_kafka {{ brokers = brokers, topic = "{job.output}" }}
        return job""")


@follows(*(f"`{name}`" for name in OPERATORS))
def test_cluster_limits_of_operators(place):
    job = Delivering(place, "")
    for name, (_, _, call, _) in OPERATORS.items():
        operators_script(job, {name: ":" + call})
        refused(job).says("no instance has the whole batch")
    operators_script(job, {name: way_of(f"`{name}`") for name in OPERATORS})
    job.start("a")
    job.start("b")
    job.wait_for_shares()
    job.kafka.send(job.name, [{"value": str(v), "partition": v % 3} for v in NUMBERS]
                   + [{"value": "90000", "partition": p} for p in range(3)])

    def found():
        numbers = collections.defaultdict(list)
        for name, key, value in map(json.loads, job.rows()):
            numbers[name, key] += [int(v) for v in re.findall(r"\d+", str(value)) if v != "90000"]
        return {where: sorted(list_) for where, list_ in numbers.items()}
    wanted = {(name, key): sorted(numbers) for name, (*_, keys) in OPERATORS.items()
              for key, numbers in keys.items()}
    job.wait_until(lambda: found().keys() >= wanted.keys() and all(
        len(found()["join", key]) >= len(wanted["join", key]) for key in BY_PARITY), "all has come")
    check_equal(found(), wanted, "numbers")


# --- options of sources and outputs ---

@follows("`save_as_text_files`", "`keep`")
def test_cluster_limits_of_files(place):
    job = Delivering(place, 'log():save_as_text_files("out")')
    refused(job).says("write to_files")
    job.write(more='log():to_files("out", { keep = "7d" })')
    refused(job).says("remove keep")
    job.write(more='local folder = "out"\nlog():map(function(r) return r.k .. " " .. r.n end)'
              + way_of("`save_as_text_files`"))

    def lines():
        return [line.split() for path in sorted((place / "out").glob("part-*"))
                for line in path.read_text().splitlines()]
    job.send(FEW).start("a")
    job.check_log(lines)
    for path in (place / "out").iterdir():
        os.utime(path, (time.time() - 9 * 86400,) * 2)
    subprocess.run(way_of("`keep`"), shell=True, check=True, cwd=place / ".")
    job.send(FEW).wait_until(lambda: len(lines()) >= len(FEW), "the next rows come")
    check_equal(sorted(lines()), [[word, "2"] for word in FEW], "rows")


@follows("Topics on other", "`group.id`", "`client_id`", "`when_full")
def test_cluster_limits_of_servers(place):
    """The other brokers are the same ones, under another name."""
    mosquitto = pytest.importorskip("mosquitto", reason="it needs the room connectors/mqtt")
    kafka, mqtt = broker.shared(), mosquitto.Broker(place)
    other, far = kafka.address.replace("127.0.0.1", "localhost"), kafka.topic()
    job = Delivering(place, "")
    with Posts() as server:
        to_topic = f'log():to_kafka {{ brokers = brokers, topic = "{job.output}", %s }}\n'
        to_mqtt = f'log():to_mqtt {{ url = "{mqtt.url}", topic = "t", %s }}\n'
        to_table = 'totals():to_sqlite { file = "t.db", table = "totals", %s }\n'
        to_http = f':to_http {{ url = "{server.url}", backlog = "1GiB" }}\n'
        for wrong, why in {
            to_topic.replace("= brokers", f'= "{other}"') % "": "the same brokers",
            to_topic % "exactly_once = false": "remove exactly_once",
            to_topic % 'options = { ["linger.ms"] = 5 }': "in the options of cluster",
            f"""job:kafka {{ brokers = brokers, topics = "{far}",
                options = {{ ["group.id"] = "g" }} }}:print()""": "remove group.id",
            to_mqtt % 'client_id = "one"': "remove client_id",
            to_table % 'when_full = "drop_oldest"': "remove when_full",
            "log()" + to_http: "remove backlog",
        }.items():
            job.write(more=wrong)
            refused(job).says(why)
        job.write(more=to_topic % "" + to_mqtt % "" + 'log():to_files("out")',
                  cluster='options = { ["linger.ms"] = 5 }')
        place.write("copy.lua", f"""local job = require("tidemill").job("copy", {{ batch = "200ms" }})
            local rows = job:kafka {{ brokers = "{kafka.address}", topics = "{job.output}",
                format = "json" }}
            rows:to_kafka {{ brokers = "{other}", topic = "{far}" }}
            rows{to_http} return job""")
        got = mosquitto.Subscriber(mqtt)
        copy = place.start("run", "copy.lua")
        job.start("a")
        job.start("b")
        job.wait_for_shares()

        def rows_of(texts):
            return [(row["k"], row["n"]) for row in map(json.loads, texts)]
        job.send().check_log(lambda: rows_of(message.value() for message in kafka.read(far)))
        job.check_log(lambda: rows_of(payload for _, payload in got.so_far()))
        job.check_log(lambda: [(row["k"], row["n"]) for body in server.rows for row in body])
        check(copy.is_running(), "the single job has ended")


# --- commands ---

@follows("`--once`", "`diff`")
def test_cluster_limits_of_the_past(place):
    job = Delivering(place, 'log():to_files("out")')
    refused(job, "--once").says("does not work in a cluster")
    job.send(FEW).start("a")
    job.check_log(Taker(place / "out"))
    job.command("a", "diff", "job.lua").exits(1, 2, 3).says("keeps no past")
    job.write(is_cluster="nil", more='log():to_files("own")')
    job.command("single", "run", "--once", "job.lua").exits(0)
    job.check_log(Taker(place / "own"))
    job.write(more='log():filter(function(r) return r.k ~= "w3" end):to_files("own")')
    shown = job.command("single", "diff", "job.lua").out
    check(b"w3" in shown and b"w2" not in shown, "diff shows {}", shown)


SUMS = """all:map_to_pair(function(r) return %s, %s end):running():sum():named("sums")
   :map(function(k, n) return { k = k, n = n } end)
   :to_sqlite { file = "t.db", table = "%s", key = "k", create = true }\n"""


def adopt_again(job, data):
    job.write(is_cluster="cluster", cluster=f'id = "{job.name}-2"')
    job.command(data, "cluster", "adopt").exits(0)
    job.start("next")


@follows("`--rebuild`")
def test_cluster_limits_of_a_rebuild(place):
    job = Delivering(place, SUMS % ("r.k", "1", "totals"))
    job.send(FEW).send(FEW).start("a")
    job.check_totals(table(place))
    job.write(more=SUMS % ("r.k:upper()", "10", "totals"))
    job.command("a", "reload", "--rebuild").exits(3).says("keeps no past")
    job.stop("a")

    def wait_for_new_sums():
        job.wait_until(lambda: table(place)() == {w.upper(): 10 * n for w, n in job.counts.items()},
                       "the table has the sums of the new script, and no others")
    job.write(is_cluster="nil")
    job.start("single", "--adopt", "sqlite:totals").wait_for_text("`tidemill sync ")
    job.wait_until(lambda: "W0" in table(place)(), "the job has caught up")
    job.command("single", "sync", "--delete").exits(0)
    wait_for_new_sums()
    adopt_again(job, "single")
    job.ended("single").exits(0)
    job.send(FEW)
    wait_for_new_sums()


@follows("`--reset-time`", "`sync`")
def test_cluster_limits_of_edits(place):
    failing = 'r.order == "bad" and error("bad") or 1'
    times, seconds = broker.shared().topic(), broker.shared().topic()
    timed = f"""job:kafka {{ brokers = brokers, topics = "{times}" }}:map(tonumber)
        :event_time(function(s) return 1700000000000 + 1000 * s end,
           {{ max_delay = "0s", unit = "ms", idle = "never" }}):named("times")
        :key_by(tostring):tumbling("1s"):count():named("seconds"):keys()
        :to_kafka {{ brokers = brokers, topic = "{seconds}", format = "text" }}\n"""
    job = Delivering(place, SUMS % ("r.k", failing, "totals") + timed)

    def close_window(second):
        job.kafka.send(times, [str(second), str(second + 2)])
        job.wait_until(lambda: b"%d" % second in [m.value() for m in job.kafka.read(seconds)],
                       "the window closes")
    job.send(FEW).start("a")
    close_window(900)
    job.check_totals(table(place))
    job.send(["w0 bad"]).wait_until(lambda: list((place / "a").glob("dead_letters/part-*")), "it fails")
    job.write(more=SUMS % ("r.k", "1", "totals") + timed)
    job.command("a", "reload").exits(0)
    edit = "state", job.name, "--data", "a", "sums", "w1", "--set", "100"
    for words in (edit, ["retry", "--data", "a"], ["sync", "--data", "a"],
                  ["reload", "--data", "a", "--reset-time", "times"]):
        place.run(*words).exits(1, 2, 3).says("cluster")

    job.command("a", "backup", "single", "--end-cluster").exits(0)
    job.ended("a").exits(0)
    shutil.copytree(place / "a/dead_letters", place / "single/dead_letters", dirs_exist_ok=True,
                    ignore=lambda _, names: [name for name in names if not name.startswith("part-")])
    with contextlib.closing(sqlite3.connect(place / "t.db")) as db, db:
        db.execute("DELETE FROM totals WHERE k = 'w2'")
    job.write(is_cluster="nil")
    job.start("single", "--reset-time", "times", "--adopt", "single/dead_letters")
    job.running["single"].wait_for_text("watermark")
    job.wait_until(lambda: job.command("single", "stats").code == 0, "the job answers")
    for words in ["retry"], ["state", job.name, "sums", "w1", "--set", "100"], ["sync"]:
        job.command("single", *words).exits(0)
    job.counts["w1"] = job.totals["w1"] = 100
    job.check_totals(table(place))

    adopt_again(job, "single")
    job.ended("single").exits(0)
    job.send(FEW).check_totals(table(place))
    close_window(10)
    job.write(more=SUMS % ("r.k", "1", "anew") + timed)
    job.command("next", "reload").exits(0)
    job.check_totals(table(place, "anew"))


@follows("`--assume-published`")
def test_cluster_limits_of_a_lost_mark(place):
    job = Delivering(place, SUMS % ("r.k", "1", "totals"))
    job.send(FEW).start("a")
    job.check_totals(table(place))
    job.stop("a")
    (place / "t.db").unlink()
    job.start("a", "--assume-published", "sqlite:totals")
    job.ended("a").exits(2).says("use --publish-again")
    job.start("a", "--publish-again", "sqlite:totals")
    job.check_totals(table(place))
