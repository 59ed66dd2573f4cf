"""A single job feeds other jobs and clusters through a topic, with format = "stream"."""
import collections
import json
import random
import re
import shutil
import signal
import subprocess
import time

import pytest

import broker
from copying import read_settled
from followed import Database
from harness import RELEASE, check, check_equal, wait_until
from instances import Counting
from linked import T0, TIMED, Linked, last_rows, script
from mail_server import serve
from mistaken import Mistaken, table_of


def link_through(kafka, topic):
    common = f'brokers = "{kafka.address}", format = "stream"'
    return (f'to_kafka {{ {common}, topic = "{topic}" }}',
            f'kafka {{ {common}, topics = "{topic}", %s }}')


@pytest.mark.parametrize("head,tail,holds", [
    ("", ':map_keys("user")', "pairs changes"), (':map_keys("user")', "", "pairs changes ids")])
def test_a_compacted_topic_has_the_current_rows(place, head, tail, holds):
    kafka, chance = broker.shared(), random.Random(1)
    topic, orders = kafka.topic(3, {"cleanup.policy": "compact"}), {}
    cut = Linked(place, 'events:key_by("id"):latest():filter(function(_, o) return o.n > 2 end)' + head,
                 f's{tail}:running():sum("n")', holds, link=link_through(kafka, topic))
    for _ in range(3):
        records = [{"id": chance.randrange(20), "user": chance.choice("abc"), "n": chance.randrange(9)}
                   for _ in range(30)]
        orders.update({r["id"]: r for r in records})
        cut.add(*records)
        cut.once("writer", "--keep-open").exits(0)
        messages = read_settled(kafka, topic)
        cut.once("reader", "--keep-open").exits(0)
    sums = collections.Counter()
    for r in orders.values():
        sums[json.dumps([r["user"]])] += r["n"] * (r["n"] > 2)
    check_equal(last_rows(cut.rows()), dict(+sums), "the sums")
    kept = [json.loads(value) for value in {m.key(): m.value() for m in messages}.values()]
    check_equal(sorted(line["value"]["id"] for line in kept if "value" in line),
                sorted(key for key, r in orders.items() if r["n"] > 2), "what compaction keeps")


def test_a_repair_and_a_new_data_directory_keep_the_reader_of_a_topic_right(place):
    kafka = broker.shared()
    topic, events = kafka.topic(), kafka.topic()
    job = Mistaken(place, f"pairs:latest():{link_through(kafka, topic)[0]}", topic).go_wrong()
    job.repair()
    read_settled(kafka, topic)
    script(place, "reader", "job:" + link_through(kafka, topic)[1] % 'holds = "pairs changes"'
           + ":to_stdout()")
    out = place.run("run", "--once", "reader.lua").exits(0).out
    job.check_table(table_of(map(json.loads, out.splitlines())))

    cut = Linked(place, "events", "s", "records", link=link_through(kafka, events))
    cut.once("writer").exits(0)
    cut.once("writer", "--fresh").exits(3).says(f"go on with --adopt kafka:{events}")
    cut.once("writer", "--adopt", f"kafka:{events}").exits(0)


@pytest.mark.gate
def test_notes_stay_around_rows_that_workers_have_written_to_disk(place):
    kafka = broker.shared()
    topic = kafka.topic()
    cut = Linked(place, TIMED + ':key_by("id"):latest()', "s", "pairs time changes",
                 link=link_through(kafka, topic))
    cut.add(*[{"id": n, "t": T0, "pad": "x" * 20000} for n in range(600)])
    cut.once("writer", "--keep-open").exits(0)
    lines = [json.loads(message.value()) for message in read_settled(kafka, topic)]
    check_equal([("loading" in line, "watermark" in line) for line in lines],
                [(True, False), *[(False, False)] * 600, (False, True)], "the kinds of the lines")


def cluster_script(job, body):
    job.place.write("job.lua", f"""local mill = require "tidemill.v2"
local brokers = "{job.kafka.address}"
local job = mill.job("{job.name}", {{ batch = "200ms", workers = 1,
   cluster = {{ brokers = brokers, session_timeout = "6s" }} }})
{body}
return job
""")


def advised_lines(job):
    """@return for each stream, the feeder's line and the cluster's. Their topics then exist."""
    said = job.place.run("run", "job.lua", "--data", "refused").exits(2).err
    for topic in re.findall(r'topic = "(.*?)"', said):
        job.kafka.create_topic(topic)
    return list(zip(re.findall(r":to_kafka .*", said), re.findall(r"job:kafka \{.*", said)))


def test_cluster_closes_windows_by_the_feeders_time_alone(place):
    job = Counting(place, broker.shared())
    source = 'job:file_stream("in", { format = "json" }):event_time("t", { max_delay = "5s", idle = "1s" })'
    rest = f""":key_by("user"):tumbling("10s"):count():map(function(k, n) return k .. " " .. n end)
        :to_kafka {{ brokers = brokers, topic = "{job.output}", format = "text" }}"""
    cluster_script(job, source + rest)
    (writes, reads), = advised_lines(job)
    cluster_script(job, reads + rest)
    script(place, "feeder", source + writes)
    users = [f"u{n}" for n in range(40)]

    def add(name, second, count):
        lines = [json.dumps({"t": T0 + 1000 * second, "user": user}) + "\n" for user in users]
        place.write(f"in/{name}", "".join(lines * count))

    job.start("a")
    job.start("b")
    job.wait_for_shares()
    add("1", 1, 1)
    add("2", 16, 2)
    place.run("run", "--once", "--keep-open", "feeder.lua").exits(0)
    job.wanted += [f"{user} 1" for user in users]
    job.check()
    job.running.pop("a").kill()
    job.wait_for_shares()
    time.sleep(3)  # with the takeover, longer than the open window had left
    add("3", 17, 1)
    feeder = place.start("run", "feeder.lua")
    job.wanted += [f"{user} 3" for user in users]  # the silence closes it
    job.check()
    feeder.signal(signal.SIGTERM).wait().exits(0)
    job.stop("b")


def test_cluster_cannot_write_a_time_but_its_way_on_works(place):
    job = Counting(place, broker.shared())
    events = f'local events = job:kafka {{ brokers = brokers, topics = "{job.name}", format = "json" }}\n'
    writes, reads = link_through(job.kafka, job.output)
    cluster_script(job, f"{events}{TIMED}:{writes}")
    place.run("run", "job.lua", "--data", "refused").exits(2).says("its own event_time")
    cluster_script(job, f'{events}{TIMED}:{writes.replace("stream", "json")}')
    job.kafka.send(job.name, [json.dumps({"t": T0 + 1000 * n}) for n in range(20)])
    job.start("a")
    job.wait_until(lambda: len(job.rows()) == 20, "all rows have come")
    job.stop("a")
    script(place, "reader", f"""job:{reads.replace("stream", "json") % ""}
        :event_time("t", {{ max_delay = "1m" }}):key_by(function() return "all" end)
        :tumbling("10s"):count():map(function(_, n) return n end):to_stdout()""")
    check_equal(place.run("run", "--once", "reader.lua").exits(0).out.split(), [b"10"] * 2, "the counts")


def test_cluster_writes_a_stream_to_a_topic_and_not_to_a_folder(place):
    job = Counting(place, broker.shared())
    counts = f'job:kafka {{ brokers = brokers, topics = "{job.name}" }}:key_by(tostring):running():count():'
    writes, reads = link_through(job.kafka, job.output)
    cluster_script(job, counts + 'to_files("mid", { format = "stream" })')
    place.run("run", "job.lua", "--data", "refused").exits(2).says("write the stream with to_kafka")
    cluster_script(job, counts + writes)
    script(place, "reader", "job:" + reads % 'holds = "pairs changes"'
           + ':map_keys(function() return "all" end):running():sum():updates():values():to_stdout()')
    job.start("a")
    job.start("b")
    reader = place.start("run", "reader.lua")
    for total in b"200", b"400":
        job.send().wait_until(lambda: reader.out().split()[-1:] == [total], "the sum")  # noqa: B023
    job.stop("a")
    job.stop("b")


def test_a_topic_has_one_writer_also_when_it_moves_to_a_cluster_and_back(place):
    job = Counting(place, broker.shared())
    writes, reads = link_through(job.kafka, job.output)
    counts = (f'job:kafka {{ brokers = brokers, topics = "{job.name}" }}'
              f':key_by(tostring):running():count():named("counts"):{writes}')
    script(place, "reader", "job:" + reads % 'holds = "pairs changes"'
           + ':map_keys(function() return "all" end):running():sum():updates():values():to_stdout()')
    script(place, "other", f'local brokers = "{job.kafka.address}"\n{counts}')
    reader = place.start("run", "reader.lua")

    def save(is_alone):
        cluster_script(job, counts)
        text = (place / "job.lua").read_text()
        place.write("job.lua", re.sub(r"cluster = \{.*?\}", "", text) if is_alone else text)

    def run(data, total):
        job.start(data)
        job.send().wait_until(lambda: reader.out().split()[-1:] == [total], "the sum")
        for words in [], ["--adopt", f"kafka:{job.output}"]:
            place.run("run", "--once", "other.lua", *words).exits(3).says("another job")

    save(True)
    run("single", b"200")
    job.stop("single")
    save(False)
    place.run("cluster", "adopt", "--data", "single", "job.lua").exits(0)
    run("a", b"400")
    place.run("backup", "--data", "a", "saved", "--end-cluster").exits(0)
    job.ended("a").exits(0)
    save(True)
    place.run("restore", "saved", "--data", "back").exits(0)
    run("back", b"600")
    job.stop("back")

    rival = Counting(place, job.kafka)
    cluster_script(rival, counts)
    place.run("run", "job.lua", "--data", "rival").exits(3).says("another job")


def test_a_cluster_keeps_others_off_its_topic_and_can_adopt_one_of_events(place):
    job = Counting(place, broker.shared()).send()
    copies = (f'job:kafka {{ brokers = "{job.kafka.address}", topics = "{job.name}" }}:'
              + link_through(job.kafka, job.output)[0])
    script(place, "other", copies)
    cluster_script(job, copies)
    place.run("run", "--once", "other.lua").exits(0)
    place.run("run", "job.lua", "--data", "a").exits(3).says(f"--adopt kafka:{job.output}")
    job.start("a", "--adopt", f"kafka:{job.output}")
    job.wait_until(lambda: len(job.rows()) == 400, "the cluster has written")
    job.stop("a").says_not("changes nothing")
    place.run("run", "--once", "other.lua").exits(3).says("another job")


@pytest.mark.parametrize("kind,warning", [("citext", "case"), ("interval", "equal values"),
                                          ("real", "large values")])
def test_the_feeder_warns_of_a_column_whose_values_have_several_spellings(place, kind, warning):
    db = Database(f"CREATE EXTENSION citext; CREATE TABLE t (id int PRIMARY KEY, mail {kind});"
                  "INSERT INTO t VALUES (1, '123456792')")
    around = "tonumber" if kind == "real" else "mill.lower"
    for step, is_warned in ("", True), (f":map_values(function(r) return {around}(r.mail) end)", False):
        script(place, "feeder", f"""job:postgres {{ url = "{db.url()}", slot = "{db.slot}" }}
            :table("t"){step}:to_files("mid", {{ format = "stream" }})""")
        said = place.run("run", "--once", "feeder.lua").exits(0).err
        check((f'"mail", whose {warning}' in said) == is_warned, "the job said {}", said)


def test_a_citext_is_warned_of_in_a_key_of_several_columns_and_beside_a_stream(place):
    db = Database("CREATE EXTENSION citext; CREATE TABLE t (id int, mail citext, PRIMARY KEY (id, mail));"
                  "INSERT INTO t VALUES (1, 'Ann')")
    rows = f'job:postgres {{ url = "{db.url()}", slot = "{db.slot}" }}:table("t")'
    script(place, "job", rows + ':map_values("id"):to_files("mid", { format = "stream" })')
    place.run("run", "--once", "job.lua").exits(0).says("in the table's key, whose case")
    script(place, "job", 'job:file_stream("mid", { format = "stream", holds = "pairs changes columns" })'
           f':map_keys(function(k) return k[2] end):join({rows}:map_keys("mail")):to_stdout()')
    place.run("run", "--once", "--fresh", "job.lua").exits(0).says("the case of keys from another job")


def test_a_cluster_warns_where_a_uuid_of_the_feeder_meets_a_text_in_capitals(place):
    job, one = Counting(place, broker.shared()), "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"
    db = Database("CREATE TABLE u (id uuid PRIMARY KEY); CREATE TABLE t (id int PRIMARY KEY, of text);"
                  f"INSERT INTO u VALUES ('{one}'); INSERT INTO t VALUES (1, '{one.upper()}')")
    shop = f'local shop = job:postgres {{ url = "{db.url()}", slot = "{db.slot}" }}\n'
    tables = ['shop:table("u")', 'shop:table("t")']
    joined = '%s:join(%s:map_keys("of")):to_kafka { brokers = brokers, topic = "' + job.output + '" }'
    cluster_script(job, shop + joined % tuple(tables))
    writes, reads = zip(*advised_lines(job))
    script(place, "feeder", shop + "\n".join(map(str.__add__, tables, writes)))
    place.run("run", "--once", "feeder.lua").exits(0)
    cluster_script(job, joined % reads)
    job.start("a")
    job.start("b")
    job.wait_until(lambda: any("byte for byte" in one.err() for one in job.running.values()), "one warns")


BANK = """
local totals = history:map_keys("aid"):join(accounts)
   :map_to_pair(function(_, v) return v.left.tid, v.left.delta + %d * v.right.abalance end)
   :running():sum()
totals:to_postgres { url = "%s", table = "joined", key = "tid", value = "n", create = true }
history:map_keys("tid"):running():count():alert { when = function(n) return n >= 20 end }:named("busy")
   :to_email { url = "smtp://127.0.0.1:%d", from = "m@x.org", to = "a@x.org",
      body = function(alert) return "teller=" .. alert.key end }"""
JOINED = """SELECT tid, sum(delta + 2 * abalance) FROM pgbench_history JOIN pgbench_accounts USING (aid)
    GROUP BY 1 ORDER BY 1"""


@pytest.mark.slow
def test_cluster_follows_pgbench_through_ten_kills_and_a_reload(place):
    job, db, chance = Counting(place, broker.shared()), Database(), random.Random(1)
    pgbench = str(db.server.programs / "pgbench")
    subprocess.run([pgbench, "-i", "-q", db.url()], check=True, capture_output=True)
    db.run("ALTER TABLE pgbench_history REPLICA IDENTITY FULL")
    shop = f'local shop = job:postgres {{ url = "{db.url()}", slot = "{db.slot}" }}\n'
    tables = ['shop:table("pgbench_history")', 'shop:table("pgbench_accounts")']
    with serve() as box:
        def save(streams, factor, before=""):
            cluster_script(job, f"{before}local history, accounts = {', '.join(streams)}"
                           + BANK % (factor, db.url(), box.port))
        save(tables, 1, shop)
        writes, reads = zip(*advised_lines(job))
        save(reads, 1)
        script(place, "feeder", shop + "\n".join(map(str.__add__, tables, writes)), 'batch = "200ms"')

        def start(name):
            job.running[name] = place.start("run", "feeder.lua" if name == "feeder" else "job.lua",
                                            "--data", name, program=RELEASE)

        def table():
            is_there = db.one("SELECT to_regclass('joined') IS NOT NULL")
            return db.run("SELECT tid::int, n::bigint FROM joined ORDER BY 1") if is_there else []

        writer = place.start("-n", "-c", 2, "-R", 100, "-T", 3000, db.url(), program=pgbench)
        for name in "feeder", "a", "b", "c":
            start(name)
        for kill, name in enumerate(["feeder", "a", "b", "feeder", "c"] * 2):
            before = table()
            job.wait_until(lambda: table() not in ([], before), "the table changes")  # noqa: B023
            if kill == 5:
                save(reads, 2)
                job.wait_until(lambda: place.run("reload", "--data", "a").code == 0, "it reloads")
            time.sleep(2 * chance.random())
            job.running.pop(name).kill()
            if name == "c":
                shutil.rmtree(place / name)
            start(name)
        writer.kill()
        wait_until(lambda: not db.run("SELECT FROM pg_stat_activity WHERE application_name = 'pgbench'"),
                   "pgbench has left")
        job.wait_until(lambda: table() == db.run(JOINED), "the table equals the server's query")
        tellers = {f"teller={tid}" for tid, _ in table()}
        job.wait_until(lambda: {w for m in box.mails for w in m.text.split()} == tellers,
                       "each teller's alert is mailed")
        print(f"# pgbench: {db.one('SELECT count(*) FROM pgbench_history')} transactions")
