"""A cluster sends rows to outputs in Lua: once if they have marks, else at least once."""
import collections
import contextlib
import json
import shutil
import signal
import sqlite3
import threading

import pytest

import web
from delivering import WORDS, Delivering
from harness import check, check_equal
from jetstream import Nats
from mail_server import serve
from series_servers import InfluxDB

NET = 'allow = { "net" }'
FEW = WORDS[:6]

# The connector of docs/reference/connectors/lua.md. It tells a server of each call that it has
# committed, so that a test can stop it there.
LEDGER = """local function sql(o, net, text, ...)
   return net.query { file = o.file, write = true, sql = text, params = { ... } }
end
local function read_mark(o, name, net)
   local row = sql(o, net, "SELECT mark FROM marks WHERE name = $1", name)[1]
   return row and row.mark
end
local function put_mark(o, name, mark, net)
   sql(o, net, "REPLACE INTO marks VALUES ($1, $2)", name, mark)
end
log():to(mill.connector {
   name = "ledger", options = { file = "string", url = "url" }, max_rows = 30,
   read_mark = read_mark, put_mark = put_mark,
   open = function(o, net)
      sql(o, net, "CREATE TABLE IF NOT EXISTS marks (name PRIMARY KEY, mark)")
      sql(o, net, "CREATE TABLE IF NOT EXISTS entries (entry)")
   end,
   send = function(o, rows, batch, net)
      sql(o, net, "BEGIN IMMEDIATE")
      assert(read_mark(o, batch.name, net) == batch.previous_mark, "the mark has changed")
      for _, row in ipairs(rows) do sql(o, net, "INSERT INTO entries VALUES ($1)", row) end
      put_mark(o, batch.name, batch.mark, net)
      sql(o, net, "COMMIT")
      net.http { url = o.url, body = "[]" }
   end,
}, { file = "ledger.db", url = "%s" })
"""

# Without marks. The server answers 409 for a row that must wait, and 400 for a wrong one.
POSTING = """%s:to(mill.connector {
   name = "post", options = { url = "url" }, %s
   order = function(_, row) return row:match('"(w%%d+)"') end,
   send = function(o, rows, batch, net)
      for i, row in ipairs(rows) do
         if not batch:waits(i) then
            local answer = net.http { url = o.url, body = row, accept = { 400, 409 } }
            if answer.status == 400 then return batch:reject("it is wrong") end
            if answer.status == 409 then batch:retry(i, "it is busy") else batch:confirm(i) end
            net.count("posts")
         end
      end
   end,
}, { url = "%s" })
"""


class Posts(web.Server):
    """It keeps a row unless `on_row` returns a status. Requests do not wait for each other."""

    def __init__(self):
        self.rows, self.on_row = [], lambda _: None
        super().__init__()

    def admit(self, _path, _authorization, body):
        row = json.loads(body)
        status = self.on_row(row)
        self.rows += [] if status else [row]
        return status or 200, {}

    def log(self):
        return [(row["k"], row["n"]) for row in self.rows]


def entries(place):
    def read():
        with contextlib.suppress(sqlite3.OperationalError):
            with contextlib.closing(sqlite3.connect(place / "ledger.db")) as db:
                rows = db.execute("SELECT entry FROM entries ORDER BY rowid").fetchall()
            return [(row["k"], row["n"]) for row in (json.loads(text) for text, in rows)]
        return []
    return read


def to_email(box, options=""):
    return f"""log():to_email {{ url = "smtp://127.0.0.1:{box.port}", from = "m@x.org",
        to = {{ "a@x.org", "b@x.org" }}, body = function(r) return r.k .. "=" .. r.n end,
        {options} }}\n"""


def mailed(box, name="a"):
    return lambda: [tuple(word.split("=")) for mail in list(box.mails)
                    if f"{name}@x.org" in mail.envelope.rcpt_tos for word in mail.text.split()]


def signal_at(job, data, call, number):
    """@return a hook for a server, which signals an instance at that call"""
    calls, process = [], job.running[data]

    def hook(_):
        calls.append(1)
        if len(calls) == call:
            process.signal(number)
    return hook


def freeze_without_the_lock(job, data, call):
    """As signal_at. An instance that froze with the ledger's lock would keep all others out."""
    calls = []

    def hook(_):
        calls.append(1)
        if len(calls) == call:
            with contextlib.closing(sqlite3.connect(job.place / "ledger.db", timeout=60)) as db:
                db.execute("BEGIN EXCLUSIVE")
                job.running[data].signal(signal.SIGSTOP)
                job.wait_for_freeze(data)
    return hook


def wait_for_death(job, data):
    dying = job.running.pop(data)
    job.wait_until(lambda: not dying.is_running(), f"{data} is killed")
    dying.wait(may_die=True)
    shutil.rmtree(job.place / data)


def test_cluster_output_with_marks_is_exact_through_kills_and_a_freeze(place):
    with Posts() as server:
        job = Delivering(place, LEDGER % server.url, options=NET,
                         env={"TIDEMILL_TEST_CHORES_MS": "300"})
        for call in 2, 5:
            job.start("a")
            server.on_row = signal_at(job, "a", call, signal.SIGKILL)
            job.send()
            wait_for_death(job, "a")
        job.start("a")
        server.on_row = freeze_without_the_lock(job, "a", 2)
        job.send().wait_for_freeze("a")
        job.start("b")
        job.send().check_log(entries(place))
        job.running["a"].signal(signal.SIGCONT)
        job.wait_for_shares()
        job.send().check_log(entries(place))
        job.stop("a")
        job.stop("b")
        job.check_log(entries(place))


def test_cluster_mails_each_row_through_kills_and_repeats_a_mail_with_its_id(place):
    with serve() as box:
        job = Delivering(place, to_email(box, "max_rows = 50"),
                         env={"TIDEMILL_TEST_CHORES_MS": "300"})

        def without_repeats():
            return list(dict.fromkeys(mailed(box)()))
        for call in 1, 3:
            job.start("a")
            box.on_mail = signal_at(job, "a", call, signal.SIGKILL)
            job.send()
            wait_for_death(job, "a")
        job.start("a")
        job.start("b")
        job.wait_for_shares()
        job.check_log(without_repeats)
        before = len(mailed(box)())
        job.send().check_log(without_repeats)
        topic, = job.topics("output-email")
        job.wait_until(lambda: len(job.kafka.read(topic)) == 1, "only the last note is kept")
        job.stop("a")
        job.stop("b").says_not("may be left")
    check_equal(len(mailed(box)()) - before, len(WORDS), "rows that came without a kill")
    ids = collections.defaultdict(list)
    for mail in box.mails:
        ids[mail.text].append(mail["Message-ID"])
    check(any(len(each) > 1 for each in ids.values()), "no kill has interrupted a mail")
    check_equal({len(set(each)) for each in ids.values()}, {1}, "the ids of a mail")
    check_equal(len({mail["Message-ID"] for mail in box.mails}), len(ids), "different ids")


def test_cluster_full_mailbox_holds_back_no_other_also_after_a_takeover(place):
    with serve() as box:
        box.on_recipient = lambda address: "452 4.2.2 mailbox full" if address[0] == "b" else None
        job = Delivering(place, to_email(box), env={"TIDEMILL_TEST_CHORES_MS": "300"})
        job.start("a")
        for _ in range(3):
            job.send(FEW).check_log(mailed(box))
        job.wait_until(lambda: job.figure("a", "rows") == 18, "stats counts the rows that wait")
        check(b"mailbox full" in job.command("a", "why").out, "why does not tell")
        job.running["a"].wait_for_text("these rows wait in the output's topic")
        job.kill("a")
        shutil.rmtree(place / "a")
        job.start("a")
        job.send(FEW).check_log(mailed(box))
        box.on_recipient = lambda _: None
        job.check_log(mailed(box, "b"))
        job.wait_until(lambda: job.figure("a", "up") == 1, "the output is up")
        job.stop("a").says_not("may be left")
        job.check_log(mailed(box))


def test_cluster_output_sets_a_wrong_row_aside_and_keeps_the_order_of_a_busy_key(place):
    with Posts() as server:
        server.on_row = lambda row: {"w0": 409, "odd": 400}.get(row["k"])
        job = Delivering(place, POSTING % ("log()", "", server.url), options=NET)
        job.send(["odd"]).start("a").wait_for_text("refuses each row that was tried")
        del job.counts["odd"]
        for rounds in 1, 2, 3:
            job.send(FEW).wait_until(lambda: len(server.rows) == 5 * rounds, "the others go on")
        server.on_row = lambda row: {"odd": 400}.get(row["k"])
        job.check_log(server.log)
        job.wait_until(lambda: job.figure("a", "refused") == 1, "the row is refused")
        kept, = (place / "a/refused").iterdir()
        check_equal(json.loads(json.loads(kept.read_text())["data"])["k"], "odd", "the row")
        check(b"posts" in job.command("a", "stats").out, "stats lacks the connector's counter")


@pytest.mark.slow
def test_cluster_output_holds_all_rows_when_too_many_wait(place):
    with Posts() as server:
        server.on_row = lambda row: {"w0": 409}.get(row["k"])
        large = 'log():map(function(r) return { k = r.k, n = r.n, pad = ("x"):rep(2 ^ 20) } end)'
        job = Delivering(place, POSTING % (large, "", server.url), options=NET)
        job.send(["w0"] * 18).start("a").wait_for_text("so all later rows wait too")
        job.send(["w1"]).wait_until(lambda: job.figure("a", "rows") == 19, "all rows are counted")
        server.on_row = lambda _: None
        job.check_log(server.log)


@pytest.mark.parametrize("chores_ms", ["600000", "300"])
def test_cluster_corrects_or_reports_old_values_that_a_frozen_instance_has_sent(place, chores_ms):
    with Posts() as server:
        keyed = POSTING % ("totals()", "key = function(_, _, key) return key end,", server.url)
        job = Delivering(place, keyed, options=NET)
        frozen, may_arrive = job.start("a"), threading.Event()

        def delay(_):
            server.on_row = lambda _: None
            frozen.signal(signal.SIGSTOP)
            may_arrive.wait()
        server.on_row = delay
        job.send(["w0"]).wait_for_freeze("a")
        job.start("b", TIDEMILL_TEST_CHORES_MS=chores_ms)
        job.send(["w0"]).check_totals(lambda: dict(server.rows))
        topic, = job.topics("output-post")
        if chores_ms == "300":
            job.wait_until(lambda: len(job.kafka.read(topic)) == 1, "the rows are deleted")
        may_arrive.set()
        job.wait_until(lambda: dict(server.rows) == {"w0": 1}, "the old value arrives")
        frozen.signal(signal.SIGCONT)
        if chores_ms == "300":
            frozen.wait_for_text("post may have old values")
        else:
            job.check_totals(lambda: dict(server.rows))


def test_cluster_reload_tries_a_new_output_and_delivers_the_rows_of_a_removed_one(place):
    with serve() as box:
        job = Delivering(place, 'log():to_files("out")')
        job.start("a")
        job.start("b")
        job.wait_for_shares()
        job.write(more='log():to_files("out")\n' + to_email(box, "starttls = true"))
        job.command("a", "reload").exits(1, 2, 3).says("STARTTLS")
        job.write(more='log():to_files("out")\n' + to_email(box))
        job.command("a", "reload").exits(0)
        box.on_recipient = lambda address: "452 4.2.2 mailbox full" if address[0] == "b" else None
        job.send(FEW).check_log(mailed(box))
        job.write(more='log():to_files("out")')
        job.command("a", "reload").exits(0)
        box.on_recipient = lambda _: None
        job.check_log(mailed(box, "b"))
        job.wait_until(lambda: job.send() and all("you can delete the topic" in one.err()
                                                  for one in job.running.values()), "both are done")
        check_equal([len(mailed(box, name)()) for name in "ab"], [len(FEW)] * 2, "rows")


@pytest.mark.slow
def test_cluster_asks_for_a_removed_output_whose_rows_wait_after_a_restart(place):
    with Posts() as server:
        output = POSTING % ("log()", "", server.url)
        server.on_row = lambda _: 503
        job = Delivering(place, output, options=NET)
        job.send(FEW).start("a").wait_for_text("its rows wait in the topic")
        job.write(more='log():to_files("out")')
        job.command("a", "reload").exits(0)
        job.stop("a")
        server.on_row = lambda _: None
        job.start("a").wait_for_text("needs it back in the script")
        job.write(more=output)
        job.command("a", "reload").exits(0)
        job.check_log(server.log)


@pytest.mark.slow
def test_cluster_output_goes_on_with_publish_again_after_its_topic_was_emptied(place):
    with Posts() as server:
        job = Delivering(place, POSTING % ("log()", "", server.url), options=NET)
        job.send(FEW).start("a")
        job.check_log(server.log)
        job.stop("a")
        topic, = job.topics("output-post")
        for partition, offset in {m.partition(): m.offset() for m in job.kafka.read(topic)}.items():
            job.kafka.delete_before(topic, partition, offset + 1)
        job.start("a", "--publish-again", "post").wait_for_text("with --publish-again, post keeps")
        job.send(FEW).check_log(server.log)


def test_cluster_outputs_in_lua_follow_a_job_into_a_cluster_and_back(place):
    with Posts() as server, serve() as box:
        job = Delivering(place, LEDGER % server.url + to_email(box), "nil", options=NET)

        def flow():
            job.send().check_log(entries(place))
            job.check_log(mailed(box))
        job.start("a")
        flow()
        job.stop("a")
        job.write(is_cluster="cluster")
        job.command("a", "cluster", "adopt").exits(0)
        job.start("a")
        job.start("b")
        job.wait_for_shares()
        flow()
        box.on_recipient = lambda address: "452 4.2.2 mailbox full" if address[0] == "b" else None
        flow()
        backup = place.start("backup", "single", "--end-cluster", "--data", "a")
        threading.Timer(8, setattr, [box, "on_recipient", lambda _: None]).start()
        backup.wait().exits(0)
        check_equal(len(mailed(box, "b")()), job.counts.total(), "rows when the backup is made")
        job.ended("a").exits(0)
        job.ended("b").exits(0)
        job.write(is_cluster="nil")
        job.start("single")
        flow()
        job.stop("single")


@pytest.mark.slow
def test_cluster_to_nats_and_to_influxdb_have_each_row_once_after_a_kill(place):
    nats, influx = Nats(place).create("OUT"), InfluxDB(place)
    job = Delivering(place, f"""
        log():to_nats {{ url = "{nats.url}", stream = "OUT", subject = "out.a", max_rows = 1 }}
        log():map(function(r) return {{ k = r.k, n = r.n, t = 1700000000000 + r.n }} end)
           :to_influxdb {{ url = "{influx.url}", database = "db", measurement = "m",
              tags = {{ "k" }}, time = "t", max_rows = 1 }}""")
    job.send().send().start("a")
    job.wait_until(lambda: nats.state("OUT")["messages"] > 0, "it is sending")
    job.kill("a")
    job.start("b")
    job.send().check_log(lambda: [(row["k"], row["n"]) for row in
                                  (json.loads(data) for _, data in nats.messages("OUT"))])
    job.check_log(lambda: [(tags["k"], fields["n"]) for _, tags, fields, _ in influx.points()])
