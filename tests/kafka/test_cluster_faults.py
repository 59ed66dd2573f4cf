"""Three instances on three brokers write to Kafka and PostgreSQL, while all of them fail, and the
script is reloaded and migrated. The results must equal those of the oracle in clicks.py.

    TIDEMILL_TEST_SLOW=yes tools/test kafka -k three_brokers
    TIDEMILL_TEST_CLUSTER_MINUTES=20    how long faults are made; each kind is made at least once
    TIDEMILL_TEST_CLUSTER_SEED=N        the same events, and the same faults in the same order

Only one broker is down at a time, as their replication demands. Other faults overlap.
"""
import collections
import concurrent.futures
import contextlib
import os
import random
import signal
import time

import pytest

import clicks
import psycopg2
from brokers import Brokers
from fleet import Fleet, version
from harness import check, shorten, wait_until
from test_cluster import MINUTES, Chaos

from servers import HOST, Postgres

STEP_S = 0.4  # with the fleet's own wait, about 40 events a second
PATIENCE_S = 600  # on a loaded machine, a batch on three brokers can take 20 s

# A row that is written twice shows in a table without a key, and one out of order in one with a key.
DATABASE = """local function store(stream, table_name, key)
   stream:to_postgres { url = "URL", table = table_name, key = key, create = true }
end
store(events:map(function(e) return { id = e.id, ad = e.ad } end), "events")
store(totals:map(function(word, row) return { word = word, total = row[2] } end), "totals", "word")
write("totals", totals)

return job"""

# A value that is migrated twice, or never, gives a wrong total.
TOTALS = """   total:update((total:get() or 0) + n)
   return word, { n, total:get() }
end, { gives = "pairs" })"""
MIGRATED = """   total:update((total:get() or 0) + 1000 * n)
   return word, { n, total:get() / 1000 }
end, { gives = "pairs", version = 2, migrate = function(old) return 1000 * old end })"""

# Where a bad script fails, and the event's id there: before the shuffle, or behind it.
PLACES = [('return e.kind ~= "end"', "e.id"), ("local before = last:get()", "event[1]")]


def replaced(text, old, new):
    check(text.count(old) == 1, "clicks.lua must have this once: {}", old)
    return text.replace(old, new)


class Progress:
    """The longest time in which a count did not grow."""

    def __init__(self):
        self.count, self.since, self.longest, self.ended = 0, None, 0, ""

    def note(self, count):
        now = time.monotonic()
        if self.since and now - self.since > self.longest:
            self.longest, self.ended = now - self.since, time.strftime("%X")
        if count > self.count:
            self.count, self.since = count, now

    def __str__(self):
        return f"{self.longest:.0f} s (until {self.ended})"


class WatchedFleet(Fleet):
    """It also watches the database, and ends faults whose time is over."""

    def __init__(self, place, kafka, seed, postgres):
        wait_until(kafka.are_in_sync, "all brokers are there")
        super().__init__(place, kafka, seed)
        self.url = f"postgres://mill@{HOST}:{postgres.port}/postgres"
        self.in_kafka, self.in_postgres, self.queried = Progress(), Progress(), 0
        self.mendings = {}  # what is down -> (when it comes back, how)

    def query(self, text):
        """@return no rows while the server is down, or has no such table"""
        with (contextlib.suppress(psycopg2.OperationalError, psycopg2.errors.UndefinedTable),
              contextlib.closing(psycopg2.connect(self.url)) as connection):
            cursor = connection.cursor()
            cursor.execute(text)
            return cursor.fetchall()
        return []

    def step(self):
        time.sleep(STEP_S)
        super().step()
        for what, (when, mend) in list(self.mendings.items()):
            if time.monotonic() >= when:
                del self.mendings[what]
                mend()
        if self.flows:
            self.in_kafka.note(self.results.event_count)
        if self.flows and time.monotonic() > self.queried + 2:
            self.queried = time.monotonic()
            self.in_postgres.note(sum(n for n, in self.query("select count(*) from events")))

    def wait_until(self, condition, what):
        is_met = self.flow(PATIENCE_S, condition)
        check(is_met, "this has not happened: {}\n{}", what, self.describe())

    def finish(self):
        def stored():
            return collections.Counter(self.query("select id, ad from events")
                                       + self.query("select word, total from totals"))
        self.flows = False
        wanted = collections.Counter([(e["id"], e["ad"]) for e in self.events.all]
                                     + [(word, n) for word, _, n in clicks.totals(self.events.all)])
        self.flow(PATIENCE_S, lambda: stored() >= wanted)
        story = self.describe()
        super().finish()
        came = stored()
        check(came == wanted, "PostgreSQL lacks {}\nand has these wrong rows: {}\n{}",
              shorten(list(wanted - came)), shorten(list(came - wanted)), story)
        return len(came)


class Faults(Chaos):
    def __init__(self, fleet, chance, postgres, starter):
        super().__init__(fleet, chance)
        self.postgres, self.starter, self.starting = postgres, starter, None
        self.is_migrated, self.outcomes = False, collections.Counter()

    def script(self):
        text = replaced(version(self.version), "return job", DATABASE.replace("URL", self.fleet.url))
        text = replaced(text, 'write("totals", words', "local totals = (words")
        text = replaced(text, 'batch = "300ms", workers = 2,', 'batch = "2s", workers = 1,')
        text = replaced(text, 'session_timeout = "6s"', 'session_timeout = "10s"')
        return replaced(text, TOTALS, MIGRATED) if self.is_migrated else text

    def mend_later(self, what, mend):
        self.fleet.mendings[what] = time.monotonic() + self.chance.uniform(2, 20), mend

    def freeze(self, name):
        """Mostly for longer than its session."""
        self.fleet.running[name].signal(signal.SIGSTOP)
        self.fleet.flow(self.chance.uniform(4, 20))
        self.fleet.running[name].signal(signal.SIGCONT)

    # --- servers ---

    def await_brokers(self):
        def are_whole():
            if "broker" in self.fleet.mendings or self.starting and not self.starting.done():
                return False
            if self.starting:
                self.starting.result()  # raises if the broker has ended
            return self.fleet.kafka.are_in_sync()
        self.fleet.wait_until(are_whole, "all brokers are in sync")

    def kill_broker(self, name):
        def start():
            self.starting = self.starter.submit(node.start)
        self.await_brokers()
        node = self.fleet.kafka.nodes["abc".index(name)]
        node.kill()
        self.mend_later("broker", start)

    def freeze_broker(self, name):
        self.await_brokers()
        node = self.fleet.kafka.nodes["abc".index(name)]
        node.signal(signal.SIGSTOP)
        self.mend_later("broker", lambda: node.signal(signal.SIGCONT))

    def kill_postgres(self, _):
        self.fleet.wait_until(lambda: "postgres" not in self.fleet.mendings, "PostgreSQL runs")
        self.postgres.kill()
        self.mend_later("postgres", self.postgres.start)

    # --- scripts ---

    def complete_reload(self, name):
        """Versions must ascend, so a reload that a fault has ended is repeated. An instance
        that is starting must read its file before the next reload changes it."""
        self.fleet.wait_until(lambda: "of 16" in self.fleet.running[name].err(), f"{name} runs")
        if self.reloading and self.fleet.wait_for_end(self.reloading).code != 0:
            self.outcomes["good, interrupted"] += 1
            self.fleet.wait_until(lambda: self.fleet.results.version == self.version
                                  or self.fleet.reload(name, self.script()).code == 0,
                                  "a reload succeeds")
        self.reloading = None
        self.fleet.wait_for_version(self.version)

    def reload(self, name, migrates=False):
        self.complete_reload(name)
        self.version += 1
        self.is_migrated |= migrates
        self.reloading = self.fleet.begin_reload(name, self.script())

    def migrate(self, name):
        self.reload(name, migrates=True)

    def refused_reload(self, name):
        def is_refused():
            end = ' }):named("chain")'
            result = self.fleet.reload(name, replaced(self.script(), end, ", version = 2" + end))
            check(result.code != 0, "the script was taken\n{}", result.describe())
            return "this is version 2" in result.err
        self.complete_reload(name)
        self.fleet.wait_until(is_refused, "a script without a needed migrate is refused")
        self.fleet.place.write(f"{name}/job.lua", self.script())

    def bad_reload(self, name):
        """The script passes its trial, and fails for later events. They come through only if the
        cluster goes back. If it is refused, as it may be among faults, it is tried again."""
        def count_withdrawals():
            return sum(one.err().count("is withdrawn") for one in self.fleet.running.values())

        def takes_over():
            nonlocal first_bad
            first_bad = len(self.fleet.events.all) + 600
            bad = replaced(self.script(), place, f'assert({number} < {first_bad}, "bad") {place}')
            result = self.fleet.reload(name, replaced(bad, "batch =", 'on_error = "fail", batch ='))
            has_run = result.code == 0 or count_withdrawals() > before
            self.outcomes["bad, gone back" if has_run else "bad, refused"] += 1
            return has_run
        (place, number), first_bad = self.chance.choice(PLACES), 0
        self.complete_reload(name)
        before = count_withdrawals()
        self.fleet.wait_until(takes_over, "a bad script takes over")
        self.fleet.wait_until(lambda: self.fleet.results.event_count > first_bad, "it goes back")
        self.fleet.place.write(f"{name}/job.lua", self.script())

    # --- the run ---

    def strike(self, blow):
        name = self.chance.choice("abc")
        self.fleet.diary.append(f"{time.strftime('%X')} {blow.__name__} {name}")
        print(f"# {self.fleet.diary[-1]}", flush=True)
        self.counts[blow.__name__] += 1
        blow(name)
        self.pause(10)

    def run(self, seconds):
        """The migration is part of the first round."""
        end = time.monotonic() + seconds
        blows = [self.kill, self.freeze, self.lose_disk, self.leave, self.kill_broker,
                 self.freeze_broker, self.kill_postgres, self.reload, self.refused_reload,
                 self.bad_reload]
        for blow in self.chance.sample([*blows, self.migrate], len(blows) + 1):
            self.strike(blow)
        while time.monotonic() < end:
            self.fleet.wait_for_results()
            for blow in self.chance.sample(blows, len(blows)):
                if time.monotonic() < end:
                    self.strike(blow)
        self.fleet.wait_until(lambda: not self.fleet.mendings, "all servers run")
        self.await_brokers()
        self.complete_reload("a")
        self.fleet.wait_for_results()


@pytest.mark.slow
def test_a_cluster_on_three_brokers_is_exact_in_kafka_and_postgres_through_all_faults(place):
    seed = int(os.environ.get("TIDEMILL_TEST_CLUSTER_SEED", random.randrange(1 << 32)))
    print(f"# seed {seed}", flush=True)
    with (Brokers() as kafka, Postgres() as postgres,
          concurrent.futures.ThreadPoolExecutor(1) as starter,
          WatchedFleet(place, kafka, seed, postgres) as fleet):
        faults = Faults(fleet, random.Random(seed), postgres, starter)
        for name in "abc":
            fleet.start(name, script=faults.script())
        fleet.wait_for_shares("abc")
        begin = time.monotonic()
        faults.run(60 * MINUTES)
        minutes = (time.monotonic() - begin) / 60
        stored = fleet.finish()
    rejoins = sum(one.err().count("rejoining") for one in place.started)
    print(f"# {minutes:.1f} minutes, {len(fleet.events.all)} events; equal to the oracle: "
          f"{len(fleet.results.all())} rows in Kafka, {stored} in PostgreSQL\n"
          f"# faults: {dict(sorted(faults.counts.items()))}\n"
          f"# reloads: {dict(faults.outcomes)}; instances joined anew {rejoins} times\n"
          f"# longest time without progress: Kafka {fleet.in_kafka}, PostgreSQL {fleet.in_postgres}")
