"""`reload --since` and `undo --repair`, on jobs that run and on stopped ones. tests/crash kills them."""
import collections
import json
import re
import signal

import pytest

import oracle
import reloading
import web_server
from harness import DEBUG, check, check_equal, wait_until
from repairing import DOUBLES, REJECTS, Ledger
from terminal import Terminal
from test_repair_running import SteppedLedger

BOTH = ["stopped", "running"]


def ledger(place, how, **options):
    job = Ledger(place, **options)
    return job.start() if how == "running" else job


def ledger_for_windows(place, how, **options):
    """In real time a slow repair would be a silence, which closes windows."""
    return SteppedLedger(place, **options).start() if how == "running" else Ledger(place, **options)


def windows(seconds):
    return f"""events:event_time(function(e) return e.time end)
   :map_to_pair(function(e) return e.key, e.value end)
   :tumbling("{seconds}s"):count():named("counts"):to_files("windows")"""


def check_windows(job, seconds, first=0):
    """Closes all windows. @param first: of the events that they have"""
    if job.running:
        job.stop()
    job.ask("run", "--once", "job.lua").exits(0)
    size = 1000 * seconds
    wanted = collections.Counter((key, time // size * size) for key, time, _ in job.events[first:])
    came = [((key.decode(), at[b"start_ms"]), count)
            for key, count, at in oracle.part_rows(job.place / "windows")
            if at[b"end_ms"] - at[b"start_ms"] == size]
    check_equal(sorted(came), sorted(wanted.items()), "the windows")


# --- the four uses --------------------------------------------------------------------------------

@pytest.mark.parametrize("how", BOTH)
def test_a_repair_puts_spoiled_state_right(place, how):
    job = ledger(place, how)
    end = job.repair(job.spoil()).exits(0).says(r"repaired in batch \d+", "listed in .*repairs/")
    check(re.search(rb'state "totals" +6 of 6 keys differ', end.out), "it has printed {}", end.out)
    job.check()
    job.step()
    job.check()
    job.check_past()


@pytest.mark.parametrize("how", BOTH)
def test_a_repair_processes_what_a_bug_has_rejected(place, how):
    """The new script rejects other records, and a letter from before the span stays."""
    job = ledger(place, how)
    place.append("in/lines.txt", "early\n")
    job.events.append(None)
    job.step()
    since = job.change(REJECTS)
    place.append("in/lines.txt", "later\n")
    job.events.append(None)
    job.step()
    job.save("if not value then error('no value') end")
    job.wait(lambda: len(oracle.dead_letters(job.data)) > 2, "the bug's dead letters")
    job.repair(since).exits(0)
    letters = oracle.dead_letters(job.data)
    check_equal([(letter["record"], b"no value" in letter["reason"]) for letter in letters],
                [(b"early", False), (b"later", True)], "the dead letters")
    job.events = [event for event in job.events if event]
    job.wait(lambda: job.table() == dict(job.rows()), "the right table")


@pytest.mark.parametrize("how", BOTH)
def test_a_repair_fills_a_new_aggregate(place, how):
    job = ledger_for_windows(place, how)
    job.step()
    job.step()
    job.save(more=windows(2))
    end = job.repair("all").exits(0)
    check(b"partial" not in end.out and "partial" not in end.err, "it says {}", end.out)
    job.step()
    job.check()
    job.check_past()
    check_windows(job, 2)


@pytest.mark.gate("stopped")
@pytest.mark.parametrize("how", BOTH)
def test_a_repair_fills_a_new_table(place, how):
    """It has no mark of the job yet, and its first rows are corrections."""
    job = ledger(place, how)
    job.step()
    job.step()
    job.save(more="totals:to_sqlite{file = 'db/job.db', table = 'new', key = 'key', create = true}")
    job.repair("all").exits(0)
    job.step()
    if job.running:
        job.stop()
    job.run_once()
    check_equal(job.table("new"), dict(job.rows()), "the new table")


@pytest.mark.parametrize("how", BOTH)
def test_a_repair_changes_the_size_of_a_window(place, how):
    job = ledger_for_windows(place, how, more=windows(2))
    job.step()
    job.step()
    job.save(more=windows(5))
    job.repair("all").exits(0)
    job.step()
    check_windows(job, 5)


def test_a_window_that_began_before_the_span_is_named_as_partial(place):
    job = Ledger(place)
    job.step()
    since = job.change()
    job.step()
    job.save(more=windows(2))
    end = job.repair(since).exits(0)
    end.says(r"counts.*before batch 2 .* are partial")
    check_windows(job, 2, first=30)


@pytest.mark.slow
@pytest.mark.parametrize("feed", [reloading.Files, reloading.Client])
def test_input_that_flows_during_takeovers_counts_once(place, feed):
    with reloading.Live(place, reloading.COUNTED, feed=feed, lines_s=500) as live:
        for since in ("all", "batch:2"):
            live.goes_on()
            live.ask("--since", since, "--yes").exits(0)
        live.goes_on()
        live.stop().says(r"paused for \d+ ms")
    reloading.check_totals(place, live.check())
    place.run("history", "job", "--check").exits(0)


@pytest.mark.slow
def test_a_repair_has_the_late_records_of_the_new_script(place):
    job = Ledger(place, more=windows(2))
    job.step(60)
    since = job.change()
    place.append("in/lines.txt", "k1 100 1\n")
    job.run_once()
    check_equal(len(oracle.part_rows(job.data / "late")), 1, "late records")
    job.save(more=windows(2).replace("e.time end", "e.time end, {max_delay = '1h'}"))
    job.repair("all").exits(0)
    check_equal(oracle.part_rows(job.data / "late"), [], "late records after the repair")
    job.save(more=windows(2))
    job.repair("all").exits(0)
    check_equal([f"batch:{batch}" for batch, _ in oracle.parts_of(job.data / "late")], [since],
                "batches with late records after the second one")


@pytest.mark.slow
def test_batch_numbers_go_forward_if_the_new_script_stores_idle_batches(place):
    """Its fork then counts further than the job has, and a second repair goes by that."""
    ticks = """events:map_to_pair(function() return "all", 1 end)
       :update_state_by_key(function(_, n) return (n or 0) + 1 end):to_files("ticks")"""
    job = Ledger(place).start()
    job.spoil(REJECTS)
    job.stop()
    job.save(REJECTS, ticks)
    job.repair("all").exits(0)
    job.step()
    letters = oracle.parts_of(job.data / "dead_letters")
    job.repair(f"batch:{letters[1][0]}").exits(0)
    check_equal(sorted(letter["record"].decode() for letter in oracle.dead_letters(job.data)),
                sorted("%s %d %d" % e for e in job.events if e[2] % 5 == 0), "the dead letters")
    counts = [count for _, count in oracle.part_rows(place / "ticks")]
    check_equal(counts, list(range(1, len(counts) + 1)), "the ticks")


@pytest.mark.slow
def test_a_repair_continues_a_rolling_file(place):
    job = Ledger(place, "events:to_files('rolled', {roll = '1h'})").start()
    job.repair(job.spoil(REJECTS)).exits(0)
    job.step()
    job.stop()
    check_equal(sorted(row[b"time"] for row in oracle.part_rows(place / "rolled")),
                [time for _, time, _ in job.events], "the times of the rows")


@pytest.mark.slow
def test_a_script_that_keeps_no_past_can_repair_once(place):
    job = Ledger(place).start()
    job.repair(job.spoil(), "--option", "keep=false").exits(0)
    job.step()
    job.check()
    job.repair("all").exits(3).says("keeps no past")


# --- versions -------------------------------------------------------------------------------------

@pytest.mark.parametrize("how", BOTH)
def test_undo_repair_goes_back_to_when_the_script_began(place, how):
    """The file stays wrong, and a start does not take it."""
    job = ledger(place, how)
    job.spoil()
    job.save(DOUBLES)
    job.ask("undo", "job", "--repair", "--yes").exits(0)
    job.check()
    check(b"repair" in job.ask("history", "job").exits(0).out, "history does not show it")
    job.ask("undo", "job", "1", "--repair", "--yes").exits(2).says("no script was withdrawn")
    if job.running:
        job.stop()
    job.write()
    job.run_once().says("was withdrawn")
    job.check()


@pytest.mark.slow
def test_undo_repair_after_an_undo_only_repairs(place):
    job = Ledger(place).start()
    job.spoil()
    job.ask("undo", "job").exits(0)
    job.step()
    job.ask("undo", "job", "--repair", "--yes").exits(0)
    job.check()
    job.check_past()


@pytest.mark.parametrize("how", BOTH)
def test_a_wrong_repair_is_repaired(place, how):
    job = ledger(place, how)
    since = job.spoil()
    job.save(REJECTS)
    job.repair(since).exits(0)
    job.step()
    job.save(name="other.lua")
    job.ask("reload", "job", "other.lua", "--since", since, "--yes").exits(0)
    job.check()
    check_equal(oracle.dead_letters(job.data), [], "the dead letters")
    job.ask("diff", "job", "other.lua", "--since", "all").exits(0)


# --- backlogs -------------------------------------------------------------------------------------

@pytest.mark.gate("stopped")
@pytest.mark.real_time
@pytest.mark.parametrize("how", BOTH)
def test_wrong_rows_that_wait_are_never_sent(place, how):
    """Right rows that waited were due, so they come without --resend."""
    got, is_down = [], []

    def answer(request):
        status = 503 if is_down else 204
        got.extend(map(json.loads, request.body.splitlines()) if status == 204 else [])
        request.answer(status)

    with web_server.serve(answer) as server:
        job = Ledger(place, f"events:to_http{{url = '{server.url}', format = 'ndjson'}}").start()
        job.step()
        job.wait(lambda: len(got) == 30, "the first rows")
        is_down.append(True)
        since = job.change(DOUBLES)
        job.step()
        job.step()
        job.save()
        if how == "stopped":
            job.running.kill()
            job.running = None
        job.repair(since).exits(0)
        is_down.clear()
        if how == "stopped":
            job.start()
        job.step()
        job.wait(lambda: got[-1]["time"] == job.events[-1][1], "the last row")
    wanted = [event for n, event in enumerate(job.events) if not 30 <= n < 90 or event[2] % 3]
    check_equal(sorted((r["key"], r["time"], r["value"]) for r in got), sorted(wanted), "the rows")
    job.check()


# --- the command ----------------------------------------------------------------------------------

def check_is_spoiled(job):
    job.step()
    check(job.table() != dict(job.rows()), "the job was repaired")
    check(not job.listed() and not (job.data / "swap").exists(), "the repair has left files")


def test_a_repair_asks_first(place):
    job = Ledger(place).start()
    words = "reload", "job", "--since", job.spoil()
    check(b"keys differ" in job.ask(*words).exits(2).says("no terminal.*--yes").out, "no diff")
    check(b"keys differ" in job.ask(*words, "--check").exits(0).out, "--check shows no diff")
    no = Terminal(place, *words).shows("keys differ", "[y/N]")
    job.ask(*words, "--yes").exits(3).says("another command is repairing")
    check_equal(no.type("\n").shows("nothing was changed").ends(), 1, "the exit code")
    check_equal(Terminal(place, *words).shows("[y/N]").type("\x03").ends(), -signal.SIGINT, "Ctrl-C")
    check_equal(list(job.data.glob("past/forks/*")), [], "what the commands have left")
    check_is_spoiled(job)
    yes = Terminal(place, *words).shows("[y/N]")
    job.step()
    check_equal(yes.type("y\n").shows("repaired in batch").ends(), 0, "the exit code")
    job.check()


def test_a_reload_that_comes_meanwhile_is_not_undone(place):
    job = Ledger(place).start()
    asking = Terminal(place, "reload", "job", "--since", job.spoil()).shows("[y/N]")
    job.change(REJECTS)
    check_equal(asking.type("y\n").shows("another script meanwhile").ends(), 3, "the exit code")
    check_is_spoiled(job)


@pytest.mark.slow
def test_an_edit_of_state_that_comes_meanwhile_is_kept(place):
    job = Ledger(place).start()
    asking = Terminal(place, "reload", "job", "--since", job.spoil()).shows("[y/N]")
    job.ask("state", "job", "totals", "k1", "--set", "1000000").exits(0)
    check_equal(asking.type("y\n").shows("repaired in batch").ends(), 0, "the exit code")
    first = len(job.events)
    job.step()
    wanted = {**dict(job.rows()), "k1": 1000000 + sum(v for k, _, v in job.events[first:] if k == "k1")}
    job.wait(lambda: job.table() == wanted, "the right table")
    job.check_past()


@pytest.mark.slow
@pytest.mark.parametrize("what", ["stops", "starts"])
def test_a_job_is_repaired_that_meanwhile(place, what):
    job = ledger(place, "running" if what == "stops" else "stopped")
    asking = Terminal(place, "reload", "job", "--since", job.spoil()).shows("[y/N]")
    if what == "stops":
        job.stop()
    else:
        job.save(DOUBLES)
        job.start().step()
    check_equal(asking.type("y\n").shows("repaired in batch").ends(), 0, "the exit code")
    job.check()


def test_a_past_that_is_not_repeatable_is_not_repaired(place):
    job = Ledger(place)
    since = job.spoil("value = value + tonumber(tostring({}):match('%x%x%x%x%x%x$'), 16)")
    job.repair(since).exits(3).says("repeat")
    check(job.table() != dict(job.rows()), "the job was repaired")


@pytest.mark.gate
def test_a_repair_refuses_what_it_cannot_do(place):
    job = Ledger(place)
    since = job.spoil()
    job.ask("reload", "job", "--yes").exits(2).says("--yes needs --since")
    job.ask("undo", "job", "--resend", "x").exits(2).says("--resend needs --repair")
    job.repair(since, "--test").exits(2).says("tidemill test")
    job.repair(since, "--drop-output", "x").exits(2).says("cannot be part of a repair")
    job.repair(since, "--resend", "nothing").exits(2).says("nothing")
    job.repair("batch:99").exits(2, 3)
    job.ask("undo", "job", "7", "--repair").exits(2).says("no version 7")
    place.write("other.lua", (place / "job.lua").read_text().replace('"job"', '"other"'))
    job.repair(since, "other.lua").exits(3).says('"other"')
    job.save(DOUBLES)
    check_is_spoiled(job)


@pytest.mark.slow
def test_a_job_does_not_wait_for_ever_for_a_repair(place):
    job = Ledger(place, program=DEBUG).start(env={"TIDEMILL_TEST_HOLD_MS": "1"})
    command = job.begin("reload", "job", "--since", job.spoil(), "--yes",
                        failpoint="repair_while_held:delay@1")
    job.running.wait_for_text("the repair was cancelled")
    command.wait().exits(3).says("stopped waiting")
    check_is_spoiled(job)


@pytest.mark.slow
def test_a_paused_job_is_repaired_and_stays_paused(place):
    job = Ledger(place).start()
    since = job.spoil()
    job.ask("pause", "job").exits(0)
    job.repair(since).exits(0)
    job.check()
    job.ask("resume", "job").exits(0).says_not("not paused")
    job.step()
    wait_until(lambda: job.table() == dict(job.rows()), "the table")
