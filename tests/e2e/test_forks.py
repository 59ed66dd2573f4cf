"""A fork runs recorded batches again, and gets the rows that the job got. `history --check` is the
command that does nothing else."""
import json
import os
import random
import shutil
import signal
import time

import pytest

import oracle
from harness import Place, check, check_equal, wait_until
from past_jobs import Job, SteppedJob
from wrong_clock import Clock

EVERY_OPERATOR = """
local timed = events:event_time("t", {max_delay = "2s", idle = "60ms"})
local keyed = timed:key_by("k")
local numbers = keyed:map_values("n")
local function out(stream, name) stream:to_files("out/" .. name) end
out(events:map(function(e) return {e.k, math.random(1000), os.time()} end), "random")
out(events:map(function(e) return e.n % 17 == 0 and error("no") or e.n end), "failing")
out(events:count(), "count")
out(numbers:tumbling("1s"):sum():named("tumbling"), "tumbling")
out(numbers:sliding("3s", "1s"):max():named("sliding"), "sliding")
out(numbers:session("300ms"):count():named("session"), "session")
out(numbers:running({ttl = "3s"}):sum():named("running"), "running")
local plain = events:key_by("k"):map_values("n")
out(plain:running({ttl = "80ms"}):count():named("by_clock"), "ttl")
out(plain:reduce_by_key_and_window(function(a, b) return a + b end, "100ms", "40ms"), "batches")
out(plain:update_state_by_key(function(new, n) return (n or 0) + #new end, {emit = "changed"}),
   "update")
out(plain:map_with_state(function(k, n, state)
   if state.timing_out then return {k, "left", state:get()} end
   state:update((state:get() or 0) + n * math.random(9))
end, {timeout = "60ms"}):named("timeouts"), "timeouts")
out(keyed:map_with_state(function(k, e, state)
   if state.woke_at then return {k, state.woke_at} end
   state:update(e.n)
   state:wake_at(state.time + 150)
end, {order = "time"}):named("timers"), "timers")
out(numbers:filter(function(_, n) return n % 2 == 0 end)
   :left_outer_join(numbers:filter(function(_, n) return n % 2 == 1 end), {within = "200ms"}),
   "join")
out(timed:drop_duplicates("n", {within = "2s"}), "unique")
out(keyed:match({{"low", function(e) return e.n < 30 end},
   {"high", function(e) return e.n > 70 end}}, {within = "1s", partial = true}), "match")
out(numbers:alert({when = function(n) return n > 50 end, silent_after = "400ms"}), "alert")
"""
OUTPUTS = 16
COPY = 'events:to_files("out")'


class Events:
    """Records in some disorder; a few are late."""

    def __init__(self, seed):
        self.random, self.time = random.Random(seed), 1_700_000_000_000

    def take(self, count=60):
        self.time += 50 * count
        pick = self.random.randrange
        return [{"k": f"k{pick(7)}", "n": pick(100),
                 "t": self.time - pick(50 * count) - (9000 if pick(30) == 0 else 0)}
                for _ in range(count)]


def rows_written(place, may_be_empty=""):
    counts = {f.name: oracle.part_bytes(f).count(b"\n") for f in (place / "out").iterdir()}
    check(sum(n > 0 or name == may_be_empty for name, n in counts.items()) == OUTPUTS,
          "an output has no rows: {}", counts)
    return sum(counts.values())


def numbered(count, first=0):
    return [{"n": n} for n in range(first, first + count)]


# --- the past repeats ---

@pytest.mark.parametrize("clock", ("machine", "virtual"))
def test_every_operator_repeats_over_runs_with_once(place, clock):
    """With other numbers of workers, and with windows that stay open or close with the input.
    On the machine's clock, only a window that slides with each batch is sure to have rows."""
    body = EVERY_OPERATOR if clock == "virtual" else EVERY_OPERATOR.replace('"40ms"', '"20ms"')
    job, events = Job(place, body), Events(1)
    for words in (["--keep-open"], ["--option", "workers=3"], ["--option", "workers=1"]):
        job.once(events.take(), "--clock", clock, *words)
    came = job.check()
    check_equal((came["records"], came["rows"]), (180, rows_written(place, "timeouts")),
                "records and rows")
    job.ask("diff", "--since", "all").exits(0)


def test_every_operator_repeats_over_kills_reloads_and_silence(place):
    """In silence, the clock closes windows and brings timeouts."""
    job, events = SteppedJob(place, EVERY_OPERATOR).start(), Events(2)
    job.feed(events.take())
    job.wait_for_batches(12)
    job.feed(events.take())
    job.kill()
    job.start("--option", "workers=3").feed(events.take())
    job.reload(EVERY_OPERATOR.replace("n > 50", "n > 40"))
    job.feed(events.take())
    job.wait_for_batches(12)
    check_equal(job.check()["records"], 240, "records, while it runs")
    job.stop()
    came = job.check()
    check_equal((came["records"], came["rows"]), (240, rows_written(place)), "records and rows")
    job.ask("diff").exits(0)


def test_the_state_of_every_operator_is_that_of_the_checkpoints(place):
    """Only a script that is in doubt is checked so."""
    job = SteppedJob(place, EVERY_OPERATOR, 'batch = "20ms", allow = {"os"}').start()
    events = Events(4)
    for version in range(3):
        job.feed(events.take(30))
        job.wait_for_batches(3 * version)
        job.reload(f"{EVERY_OPERATOR} -- {version}")
    job.stop()
    check_equal(job.check("--run-unsafe")["records"], 90, "records")


def test_a_fork_can_begin_at_any_checkpoint(place):
    """Also in a silence, of which the store knows nothing."""
    job = SteppedJob(place, EVERY_OPERATOR, 'batch = "20ms", keep = "1s"').start()
    events = Events(3)
    for _ in range(3):
        job.feed(events.take(20))
        job.wait_for_batches(10)
    last = job.status()["epoch"]
    job.stop()
    first = job.past()["batch"]
    for number in sorted({first + max(0, last - first) * i // 4 for i in range(5)}):
        check_equal(job.check("--since", f"batch:{number}")["batch"], number, "the first batch")


@pytest.mark.gate
def test_a_record_that_ran_past_its_deadline_is_left_out_again(place):
    job = Job(place, 'events:map(function(e) while e.n == 3 do end return e.n end):to_files("out")',
              'deadline = "200ms"')
    job.once(numbered(6)).says("the batch is run again without it")
    check_equal(job.check()["rows"], 5, "rows")
    job.ask("diff").exits(0)


def test_idle_batches_with_rows_and_a_jump_of_the_clock_repeat(place):
    """The job does not store batches that only print."""
    clock = Clock(place)
    job = Job(place, 'events:count():map(function(n) return {n, os.time(), math.random(99)} end)'
                     ':to_stdout()').start(env=clock.env)
    job.feed(numbered(2))
    clock.set("+2h")
    job.wait_for_batches(5)
    job.stop()
    came = job.check()
    check_equal(came["rows"], job.running.out().count(b"\n"), "rows")
    check_equal(came["rows"], came["batches"], "a row for each batch")


def test_a_migration_of_state_repeats(place):
    body = ('events:key_by("n"):map_with_state(function(_, _, state) state:update({})\n'
            'return state:get() end, {{{}}}):to_files("out")')
    job = Job(place, body.format("(state:get() or 0) + 1", "")).start()
    job.feed(numbered(50))
    job.reload(body.format("{n = (state:get() or {n = 0}).n + 1}",
                           "version = 2, migrate = function(n) return {n = n} end"))
    job.feed(numbered(20))
    job.stop()
    check_equal(job.check()["rows"], 70, "rows")
    job.ask("diff").exits(0)


@pytest.mark.gate
def test_operators_that_were_renamed_dropped_or_reset_repeat(place):
    count = 'events:event_time("t"):named("time"):key_by("k"):tumbling("{}"):count():named("{}")' \
            ':to_files("out")'
    job, events = Job(place, count.format("1s", "a")), Events(4)
    job.once(events.take(), "--keep-open")
    job.save(count.format("1s", "b") + ' events:to_files("all")')
    job.once(events.take(), "--keep-open", "--was", "b=a")
    job.save(count.format("2s", "c"))
    job.once(events.take(), "--drop-state", "b")
    job.once(Events(5).take(), "--reset-time", "time")
    check_equal(job.check()["records"], 240, "records")
    check_equal([e["text"] for e in job.past()["entries"] if e["kind"] == "choice"],
                ["--was b=a", "--drop-state b", "--reset-time time"], "what the job was told")


@pytest.mark.gate
def test_a_fork_finds_the_job_from_another_folder_without_its_script(place):
    job = Job(place, 'events:map(function(e) print("seen") return select(2, pcall(error, e.n, 2))'
                     ' end):to_stdout()')
    job.once(numbered(3))
    (place / "job.lua").unlink()
    (place / "elsewhere").mkdir()
    ran = Place(place / "elsewhere").run("history", "--check", "--data", job.data).exits(0)
    check(ran.out.endswith(b"3 records give the same 3 rows.\n") and not ran.err, "{}",
          ran.describe())
    check_equal(list(job.data.glob("past/forks/*")), [], "what it leaves")


# --- a new script ---

def difference(job, *words):
    return json.loads(job.ask("diff", "--json", *words).exits(1).out)


@pytest.mark.gate
def test_a_window_of_another_size_starts_empty_and_the_other_one_keeps_its_state(place):
    body = ('local keyed = events:event_time("t"):key_by("k")\n'
            'keyed:tumbling("{}"):count():to_files("a") keyed:tumbling("1h"):count():to_files("b")')
    job = Job(place, body.format("1m"))
    job.once([{"k": "x", "t": 1_700_000_000_000}] * 3, "--keep-open")
    job.once([{"k": "x", "t": 1_700_000_001_000}] * 2)
    job.save(body.format("2m"))
    found = difference(job, "--since", "batch:2")
    changed, kept = found["outputs"]
    check_equal((changed["new"], changed["gone"], kept["same"], kept["new"]), (1, 1, 1, 0), "rows")
    check_equal([s["name"] for s in found["states"] if s["starts_empty"]], ["tumbling_count"],
                "what starts empty")


@pytest.mark.gate
def test_a_new_script_has_timeouts_in_batches_that_the_job_did_not_store(place):
    job = SteppedJob(place, COPY).start()
    for first in (0, 10):
        job.feed(numbered(3, first))
        job.wait_for_batches(10)
    job.stop()
    job.save(COPY + ' events:key_by("n"):map_with_state(function(n, _, state)\n'
                    'if state.timing_out then return n end state:update(true)\n'
                    'end, {timeout = "40ms"}):to_files("left")')
    check_equal([o["new"] for o in difference(job)["outputs"]], [0, 6], "new rows")


@pytest.mark.gate
def test_a_source_that_came_within_the_span_has_its_input_and_a_new_one_is_refused(place):
    more = COPY + ' job:text_file_stream("{}"):to_files("more")'
    job = Job(place, COPY)
    job.once(numbered(1))
    job.save(more.format("lines"))
    place.write("lines/1", "a\nb\n")
    job.once(numbered(1))
    job.ask("diff", "--since", "all").exits(0)
    job.save(more.format("others"))
    job.ask("diff", "--since", "all").exits(2).says("job.lua:4: this source is new", "others")


@pytest.mark.gate
def test_a_new_script_goes_on_where_it_would_have_stopped_the_job(place):
    job = Job(place, COPY)
    for _ in range(2):
        job.once(numbered(200))
    job.save('events:map(function() error("no") end):to_files("out")')
    ran = job.ask("diff").exits(1)
    for words in ("400 now", "would have stopped the job after batch 1"):
        check(words in ran.out.decode() + ran.err, "{}", ran.describe())
    job.ask("diff", "--option", "on_error=fail").exits(2).says(
        "the new script would have stopped the job in batch 1 ", "job.lua:4: no")


# --- a past that does not repeat ---

@pytest.mark.gate
def test_a_script_that_reaches_outside_needs_consent_and_is_named_as_the_cause(place):
    job = Job(place, 'events:map(function() return io.open("word"):read("*a") end):to_files("out")',
              'allow = {"io"}')
    place.write("word", "ebb")
    job.once(numbered(2))
    job.ask("history", "--check").exits(3).says("job.lua allows io", "add --run-unsafe")
    check_equal(job.check("--run-unsafe")["rows"], 2, "rows")
    place.write("word", "flood")
    job.ask("history", "--check", "--run-unsafe").exits(3).says(
        "the past is not repeatable: when batch 1 ", "to_files at job.lua:4 gets other rows",
        "job.lua allows io, and what it gets from there is not recorded")


@pytest.mark.gate
def test_a_variable_that_a_function_changes_is_named_as_the_cause(place):
    """The fork begins at a later checkpoint, so it has not counted the first records."""
    body = 'local n = 0 events:map(function() n = n + 1 return n end):to_files("out")'
    job = SteppedJob(place, body, 'batch = "20ms", workers = 1, keep = "1s"').start()
    job.feed(numbered(3))
    wait_until(lambda: job.running.advance(ms=500) and job.past()["batch"] > 2,
               "the first records are no longer kept")
    job.feed(numbered(3))
    job.stop()
    job.ask("history", "--check").exits(3).says("not repeatable", 'captured variable "n"')


@pytest.mark.gate
def test_another_value_of_a_secret_is_named_as_the_cause(place):
    job = Job(place, 'local sign = mill.hmac(mill.secret("SALT")) '
                     'events:map(function(e) return sign("" .. e.n) end):to_files("out")')
    job.once(numbered(2), env={"SALT": "sea"})
    job.ask("history", "--check", env={"SALT": "sea"}).exits(0)
    job.ask("history", "--check", env={"SALT": "rock"}).exits(3).says(
        "not repeatable", "SALT.* another value")


def test_a_state_that_does_not_repeat_is_named_though_it_gives_no_row(place):
    """It is compared with the checkpoint that the second script has caused."""
    body = ('events:key_by("n"):map_with_state(function(_, _, s) '
            's:update(io.open("word"):read("*a")) end):named("words"):to_files("out")')
    job = Job(place, body, 'allow = {"io"}')
    place.write("word", "ebb")
    job.once(numbered(2))
    job.save(body + " -- other")
    job.once(numbered(1, 2))
    job.check("--run-unsafe")
    place.write("word", "flood")
    job.ask("history", "--check", "--run-unsafe").exits(3).says(
        "not repeatable: when batch 1 ", '2 of 2 keys of state "words" differ from the original run',
        "job.lua allows io")


def test_a_fork_has_the_time_zone_that_the_job_had(place):
    """A service and the shell of whoever asks often have different ones."""
    job = Job(place, 'local at_load = os.date("%H", 0) '
                     'events:map(function() return {at_load, os.date("%H", 0)} end):to_files("out")')
    for zone in ({"TZ": "EST5"}, {}, {"TZ": "JST-9"}):
        job.once(numbered(1), env=zone)
    for zone in ({}, {"TZ": "IST-2"}):
        job.ask("diff", "--since", "batch:3", env=zone).exits(0)


# --- spans ---

def test_since_takes_durations_times_and_batches(place):
    job, clock = Job(place, COPY, 'keep = "1d"'), Clock(place)
    for hours in (3, 2, 1):
        clock.set(f"-{hours}h")
        job.once(numbered(1), env=clock.env)
    at = time.strftime("%Y-%m-%d %H:%M", time.localtime(time.time() - 150 * 60))
    for since, first in (("2h30m", 2), ("1.5h", 3), ("2d", 1), ("batch:3", 3), (at, 2)):
        came = job.check("--since", since)
        check_equal((came["batch"], came["records"]), (first, 4 - first), f"--since {since}")
    for since in ("batch:4", "30m"):
        job.ask("history", "--check", "--since", since).exits(3).says(
            "has run no batch since then; its last one was batch 3")
    job.ask("history", "--check", "--since", "soon").exits(2).says("--since soon: give a duration")


@pytest.mark.gate
def test_on_a_virtual_clock_since_counts_back_from_the_last_batch(place):
    job = Job(place, COPY, 'batch = "1m"')
    for _ in range(3):
        job.once(numbered(1), "--clock", "virtual")
    check_equal(job.check("--since", "2m")["batch"], 2, "the first batch")


@pytest.mark.gate
def test_a_past_that_is_no_longer_kept_is_refused(place):
    job = Job(place, COPY)
    job.once(numbered(1), "--option", "keep=false")
    job.ask("history", "--check").exits(3).says("keeps no past")
    job.ask("history").exits(0).says("keeps no past")
    job.once(numbered(2))
    for since in ("1h", "batch:1"):
        job.ask("history", "--check", "--since", since).exits(3).says(
            "no longer kept", "can be run again from .* on: --since batch:2")
    check_equal(job.check("--since", "batch:2")["records"], 2, "records")
    check_equal((job.past()["batch"], job.past()["is_whole"]), (2, False), "how far it goes back")
    place.run("history", "nobody", "--check").exits(2).says("there is no job data")


@pytest.mark.gate
def test_if_input_is_gone_the_command_says_from_when_it_can_go(place):
    job = Job(place, COPY)
    job.once(numbered(1))
    job.save(COPY + " -- a checkpoint comes before another script")
    job.once(numbered(2, first=10))
    (place / "in" / "0001.jsonl").unlink()
    job.ask("history", "--check", "--since", "1h").exits(3).says("0001.jsonl", "--since batch:2")
    check_equal((job.check()["records"], job.past()["batch"]), (2, 2), "what is left")
    shutil.rmtree(place / "in")
    job.ask("history", "--check").exits(3).says("No batch can be run again")


@pytest.mark.gate
def test_history_shows_which_script_ran_which_batches(place):
    job = Job(place, COPY)
    for text, words in (("", []), ("", []), (" -- two", []), ("", []), ("", ["--set", "a=1"])):
        job.save(COPY + text + '\nmill.arg("a", "")')
        job.once(numbered(1), *words)
    check_equal([(e["batch"], e.get("to"), e["version"], e["set"]) for e in job.past()["entries"]],
                [(1, 2, 1, {}), (3, 3, 2, {}), (4, 4, 1, {}), (5, None, 1, {"a": "1"})], "scripts")
    listed = job.ask("history").exits(0).out.decode()
    for words in ("the job's first batch:", "batches 1 to 2  version 1  job.lua",
                  "from batch 5    version 1  job.lua  --set a=1"):
        check(words in listed, "{!r} is not in {}", words, listed)


# --- the process ---

def children_of(pid):
    with open(f"/proc/{pid}/task/{pid}/children") as file:
        return [int(word) for word in file.read().split()]


def has_ended(pid):
    try:
        with open(f"/proc/{pid}/stat") as file:
            return file.read().rpartition(")")[2].split()[0] == "Z"
    except OSError:
        return True


@pytest.mark.gate("parent")
@pytest.mark.parametrize("victim", ("parent", "fork"))
def test_a_fork_and_its_parent_notice_each_others_end(place, victim):
    job = Job(place, 'events:map(function(e) if io.open("wait") then io.open("waits", "w")\n'
                     'io.open("pipe"):read() end return e end):to_files("out")', 'allow = {"io"}')
    job.once(numbered(1))
    place.write("wait", "")
    os.mkfifo(place / "pipe")
    command = place.start("history", "job", "--check", "--run-unsafe")
    wait_until((place / "waits").exists, "the fork runs the batch")
    fork, = children_of(command.pid)
    if victim == "parent":
        command.kill()
        wait_until(lambda: has_ended(fork), "the fork has ended")
    else:
        os.kill(fork, signal.SIGKILL)
        command.wait().exits(1).says("a fork was ended by signal 9")
