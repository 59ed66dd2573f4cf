"""`match`, `alert` and `increase` in a cluster, against the models of tests/model. Shards move while matches
are open and keys fire: to an instance that joins, and from one that is killed."""
import collections
import json
import math
import random
import signal

from harness import check, check_equal
from test_cluster_exchange import BEGINNING, Timed


import law_model
import meter_model
import model
from alert_model import Alert
from match_model import Match, Pattern, Step

END = 6000  # the time of the last records, when all that the others began is over


def check_against(place, call, make_model):
    job, chance, sent = Timed(place, f"rows = all:{call}"), random.Random(1), []

    def send(part):
        """Each partition is out of order by less than max_delay."""
        events = [(n % 3 + 3 * chance.randrange(8), n // 3 * 10 + chance.randrange(5) * 10,
                   chance.randrange(100)) for n in range(part * 300, part * 300 + 300)]
        before = len(job.rows())
        job.send_events(events)
        sent.extend(events)
        job.wait_until(lambda: len(job.rows()) > before, "more rows come")

    job.start("a")
    send(0)
    job.start("b")
    job.wait_for_shares()
    send(1)
    job.running["a"].signal(signal.SIGKILL)
    job.ended("a")
    send(2)
    last = [(key, END, 0) for key in range(3)]
    job.send_events(last)

    events = [{"key": f"k{key}", "t": BEGINNING + at, "n": n} for key, at, n in sent + last]
    timed = law_model.compute(law_model.EventTime(law_model.compute(law_model.Source(events=events))))
    pairs = law_model.compute(model.MapToPair(timed, f=lambda row: (row.value["key"], row.value["n"])))
    wanted = collections.Counter(model.text(row.value) for row in law_model.compute(make_model(pairs)).rows
                                 if row.time < BEGINNING + END)
    check(wanted.total() > 100, "the model gives only {} rows", wanted.total())
    job.wait_until(lambda: len(job.rows()) >= wanted.total(), "all rows have come")
    job.stop("b")
    came = collections.Counter(model.text(json.loads(row)) for row in job.rows())
    check_equal(sorted(came - wanted)[:5], sorted(wanted - came)[:5], "rows that differ")


def test_cluster_match_gives_the_rows_of_the_model_while_shards_move(place):
    pattern = Pattern([Step("low", lambda n, m: n < 50, times=(1, math.inf)),
                       Step("no", lambda n, m: n == 50, never=True),
                       Step("high", lambda n, m: n > m["low"][0] + 50)],
                      within=400, partial=True, overlap=False, one_at_a_time=False)
    check_against(place, """match({
   { "low", function(n) return n < 50 end, times = { 1, math.huge } },
   { "no", function(n) return n == 50 end, never = true },
   { "high", function(n, m) return n > m.low[1] + 50 end },
}, { within = "400ms", partial = true })""",
                  lambda pairs: Match(pairs, pattern=pattern, fails=lambda n: False))


def test_cluster_alert_gives_the_rows_of_the_model_while_shards_move(place):
    check_against(place, """alert {
   when = function(n) return n > 40 end, clear = function(n) return n < 20 end,
   hold = "60ms", silent_after = "200ms", repeat_every = "300ms", forget_after = "1s",
}""", lambda pairs: Alert(pairs, when=lambda row: row.value > 40, clear=lambda row: row.value < 20,
                          hold=60, silent_after=200, repeat_every=300, forget_after=1000))


def test_cluster_increase_gives_the_rows_of_the_model_while_shards_move(place):
    def windows(pairs):
        each = law_model.compute(meter_model.Windows(
            pairs, size=50, slide=50, counts=False,
            meters={"value": (meter_model.Meter("increase", 150), lambda n: n)}))
        return model.Map(each, f=lambda row: [row.key, row.window["start_ms"], row.value])

    check_against(place, f"""tumbling("50ms"):increase {{ max_gap = "150ms" }}
   :map(function(key, n, w) return {{ key, w.start_ms, {meter_model.ROUNDED % "n"} }} end)""", windows)
