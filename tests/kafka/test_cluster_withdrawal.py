"""A cluster goes back from a script that fails, and renames and migrates its states. Scripts fail
only for messages with "!", which come after their trial."""
import json
import random
import signal
import time

import pytest

import broker
from fleet import Fleet, version
from harness import DEBUG, SLOW, check, check_equal
from instances import WORDS, Counting

SCRIPT = """local mill = require "tidemill"
local brokers, FORM = "{address}", {form}
local job = mill.job("{name}", {{ batch = "100ms", workers = 1, {options}
   cluster = {{ brokers = brokers, session_timeout = "6s" }} }})
local words = job:kafka {{ brokers = brokers, topics = "{name}" }}
   :map_to_pair(function(line)
      local word, order = line:match("^(%S+) ?(.*)")
      {before}
      return word, order
   end)
words:map_with_state(function(word, order, state)
      {behind}
      local count = (state:get() or 0) / FORM + 1
      state:update(count * FORM)
      return word .. " " .. count
   end, {{ version = FORM, {state} }}):named("{state_name}"{was})
   :to_kafka {{ brokers = brokers, topic = "{output}", format = "text" }}
{more}
return job
"""
BOOM = 'assert(order ~= "!", "boom")'
FAILS = 'on_error = "fail",'
FORTH = "migrate = function(old) return old / (FORM - 1) * FORM end,"
BACK = "migrate_back = function(new) return new / FORM * (FORM - 1) end,"
SEEN = """words:map_with_state(function(word, order, n)
   n:update((n:get() or 0) + 1)
   if order == "?" then return "seen " .. n:get() end
end):named("{0}"):to_stdout():named("{0}_rows")"""
BAD = [f"{word} !" for word in WORDS] * 2
RUNS_AGAIN = "the previous script runs again"


class Changing(Counting):
    def write(self, **parts):
        plain = {"form": 1, "options": "", "before": "", "behind": "", "was": ""}
        self.place.write("job.lua", SCRIPT.format(**{**self.parts, **plain, **parts}))

    def begin(self, names="ab", **env):
        for name in names:
            self.start(name, **env)
        self.wait_for_shares()
        self.send().check()
        return self

    def reload(self, *arguments, at="a", **parts):
        self.write(**parts)
        return self.place.run("reload", "--data", at, *arguments)

    def wait_for_all(self, text, times=1):
        self.wait_until(lambda: all(one.err().count(text) >= times
                                    for one in self.running.values()), f"all say: {text}")

    def check_seen(self, count):
        self.send(["w0 ?"]).check()
        self.wait_until(lambda: any(f'"seen {count}"' in one.out().decode()
                                    for one in self.running.values()), f"seen {count}")


@pytest.mark.parametrize("where", ["behind", "before"] if SLOW else ["behind"])
def test_a_cluster_goes_back_and_runs_the_failed_batches_again(place, where):
    job = Changing(place, broker.shared(), more=SEEN.format("old")).begin()
    job.reload("--drop-state", "old", "--option", "on_error=fail", options=FAILS,
               more=SEEN.format("new") + " words:print(1)", **{where: BOOM}).exits(0)
    job.send(BAD[1:200]).check()
    job.wait_for_all(RUNS_AGAIN)
    job.check_seen(2)  # the dropped state is back
    stats = json.loads(place.run("stats", "--json", "--data", "a").exits(0).out)
    check_equal(stats["withdrawn_reloads"], 1, "withdrawn reloads")
    check_equal(stats["undrained_withdrawals"], int(where == "behind"), "those without a drain")
    if where == "behind":
        job.wait_for_all("results are wrong")
    newest = place.run("history", "--json", "--data", "a").exits(0).out
    check_equal(json.loads(newest.splitlines()[0])["option"], {}, "the proposer's options")
    job.stop("b")
    job.start("empty").wait_for_text("has withdrawn job.lua")
    job.wait_for_shares()
    job.reload("--drop-state", "old", more=SEEN.format("new")).exits(0)
    job.check_seen(1)


def test_a_cluster_goes_back_after_the_withdrawn_script_has_finished_its_records(place):
    """Its records have another form, and its state another name and version."""
    job = Changing(place, broker.shared()).begin()
    job.reload(before="order = { order }", behind=f"order = order[1] {BOOM}", state_name="others",
               was=', { was = "counts" }', form=2, state=FORTH + BACK).exits(0)
    job.send().kafka.send(job.name, [{"key": "one", "value": f"x{n} !"} for n in range(600)])
    job.wait_for_all(RUNS_AGAIN)
    job.send()

    def handled():
        letters = [line for path in place.folder.glob("*/dead_letters/part-*")
                   for line in path.read_text().splitlines()]
        return len(letters) + sum(row.startswith("x") for row in job.rows())
    job.wait_until(lambda: handled() == 600, "each bad message is a dead letter or a row")
    job.wanted += [row for row in job.rows() if row.startswith("x")]
    job.check()
    job.stop("a").says("max_error_ratio").says_not("cannot finish")
    job.stop("b")
    job.run("empty")


@pytest.mark.parametrize("failpoint", [None, "cluster_before_swap:kill@2"] if SLOW else [None])
def test_a_cluster_goes_back_while_input_flows(place, failpoint):
    typo = 'events:to_kafka { brokers = brokers, topic = function() return "typo" end }\n'
    with Fleet(place, broker.shared()) as fleet:
        fleet.start("a", program=DEBUG, env={"TIDEMILL_FAILPOINT": failpoint} if failpoint else {})
        fleet.start("b")
        fleet.wait_for_shares("ab")
        reload = fleet.begin_reload("a", version(1).replace("return job", typo + "return job"))
        if failpoint:
            fleet.wait_for_end(fleet.running.pop("a")).exits(-signal.SIGKILL)
            fleet.start("a")
        else:
            fleet.wait_for_end(reload).exits(1).says("is withdrawn", "typo does not exist")
        fleet.wait_until(lambda: RUNS_AGAIN in fleet.running["b"].err(), "b goes back")
        fleet.wait_for_results()
        fleet.finish()


@pytest.mark.parametrize("case", ["migrated", "cut off"] if SLOW else ["cut off"])
def test_a_cluster_that_cannot_go_back_says_why_and_loses_nothing(place, case):
    job = Changing(place, broker.shared()).begin("a")
    parts, drop, why = {
        "migrated": ({"form": 2, "state": FORTH}, [], "no migrate_back"),
        "cut off": ({"state_name": "others"}, ["--drop-state", "counts"], "only the new script has"),
    }[case]
    job.reload(*drop, options=FAILS, behind=BOOM, **parts).exits(0)
    if drop:
        job.counts.clear()
    job.send(BAD).ended("a").exits(1).says("boom", "cannot go back to the previous", why)
    job.write(**parts)
    job.start("empty", "--adopt", "job.lua")
    job.check()


@pytest.mark.slow
def test_a_cluster_gives_no_parts_of_windows_to_a_script_of_another_version(place):
    sums = """words:event_time(function() return 1700000000000 end, { max_delay = "1s" })
       :map_values(function() return FORM end):tumbling("1h")
       :reduce(function(a, b) return a + b end, { version = FORM, %s }):named("sums"):print()"""
    job = Changing(place, broker.shared(), more=sums % "").begin("a")
    job.reload(options=FAILS, behind=BOOM, form=2, state=FORTH + BACK,
               more=sums % (FORTH + BACK)).exits(0)
    job.send(BAD).running["a"].wait_for_text("gets them|cannot go back")
    check("gets them" not in job.running["a"].err(), "the previous script adds up the new form")
    job.ended("a").exits(1).says("boom", "a version of windows")


def test_a_cluster_refuses_a_migrate_that_fails_for_one_key_also_at_a_start(place):
    bad = 'migrate = function(old, key) assert(key ~= "w7", "boom") return old * 2 end'
    job = Changing(place, broker.shared()).begin()
    for name in "ab":  # one of them lacks the key
        job.reload(at=name, form=2, state=bad).says('"w7" cannot be migrated', "keeps running")
    job.stop("b")
    job.send().check()
    job.stop("a")
    job.write(form=2, state=bad, more="-- never proposed")
    job.start("a").wait_for_text("boom")
    job.stop("a").says("keeps running").says_not("reloaded")
    job.run("a")


def test_a_cluster_does_not_go_back_after_the_first_minute(place):
    job = Changing(place, broker.shared()).begin("a", TIDEMILL_TEST_FALLBACK_MS="1")
    job.reload(options=FAILS, behind=BOOM).exits(0)
    job.send(BAD).ended("a").exits(1).says("boom").says_not("withdrawn")


def test_a_cluster_migrates_while_shards_move_and_undoes_it(place):
    job = Changing(place, broker.shared())
    job.run("old")
    job.begin(TIDEMILL_TEST_SWEEP="0")
    job.reload(form=2).exits(3).says("has version 1")
    job.reload(form=2, state=FORTH).exits(0)
    job.send(WORDS[:50]).check()
    job.stop("b")
    job.start("empty")
    job.wait_for_shares()
    job.send(WORDS[25:75]).check()
    job.reload(at="empty", form=3, state=FORTH).exits(3).says("cannot become version 3 yet")
    job.stop("a")
    job.wait_for_all("have version 2 now")
    job.reload(at="empty", form=3, state=FORTH + BACK).exits(0)
    job.wait_for_all("have version 3 now")
    job.begin(["old"])  # it has values of version 1, and has never seen version 2
    place.run("undo", "--data", "old").exits(0)
    job.send(WORDS[:50]).check()
    job.wait_for_all("have version 2 now")
    job.send().check()


def test_a_cluster_finds_what_was_renamed_with_an_old_or_empty_store(place):
    def renamed(number, suffix, was=None):
        def named(name):
            return f':named("{name}{suffix}"' + (f', {{ was = "{name}{was}" }})' if was else ")")
        script = version(number).replace(':named("chain")', named("chain"))
        for end, name in [('"json" }', "in"), ('"1d" })', "time"), (":count()", "counts")]:
            script = script.replace(end, end + named(name))
        form = ", { version = 2, migrate = function(n) return n end }" if number > 1 else ""
        script = script.replace(":sum()", f":reduce(function(a, b) return a + b end{form})")
        more = f'words:print(1){named("shown")}\n' + ('words:print(2)\n' if number > 1 else "")
        return script.replace("return job", more + "return job")

    with Fleet(place, broker.shared()) as fleet:
        for name in "ab":
            fleet.start(name, script=renamed(1, "1"))
        fleet.wait_for_shares("ab")
        fleet.wait_until(lambda: any(row[0] == "sums" for row in fleet.results.rows),
                         "there are windows to migrate")
        fleet.stop("b").exits(0)
        fleet.wait_for_shares("a")
        fleet.reload("a", renamed(2, "2", was="1")).exits(0)
        fleet.reload("a", renamed(3, "2")).exits(0)
        fleet.stop("a").exits(0)
        fleet.start("b")
        fleet.start("empty", script=renamed(3, "2"))
        fleet.wait_for_shares(["b", "empty"])
        fleet.finish()


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(1, 7))
def test_a_cluster_goes_back_while_instances_die_at_random(place, seed):
    chance = random.Random(seed)
    job = Changing(place, broker.shared()).begin("abc")
    job.reload(options=FAILS, form=2, state=FORTH + BACK, state_name="others",
               **{chance.choice(["before", "behind"]): BOOM}).exits(0)
    job.send().send(BAD)
    time.sleep(chance.uniform(0, 1.5))
    for name in chance.sample("abc", chance.randint(1, 3)):
        job.running.pop(name).kill()
        job.start(chance.choice([name, f"{name}-empty"]))
    job.send().check()
