"""What goes on around the takeover of a job that runs."""
import json
import re
import signal
import threading

import pytest

import oracle
import stepping
from harness import DEBUG, check, check_equal, wait_until
from repairing import DOUBLES, REJECTS, Ledger


class SteppedLedger(Ledger):
    """With a manual clock: the lines of a step are one batch."""

    def start(self):
        self.running = stepping.start(self.place, "job.lua")
        self.running.advance()
        return self

    def step(self, count=30):
        self.write(count)
        self.running.drain()


def test_corrections_are_written_before_the_job_is_held(place):
    job = Ledger(place, program=DEBUG).start()
    job.repair(job.spoil(), failpoint="repair_while_held:kill@1", may_die=True).exits(-9, 137)
    for pattern in ("*.rows", "takeover/listed.jsonl"):
        check(list(job.data.glob("past/forks/*/" + pattern)), "there is no {} yet", pattern)


def test_a_difference_that_grows_during_the_takeover_is_corrected(place):
    job, is_done = Ledger(place).start(), threading.Event()

    def flow():
        while len(job.events) < 5000 and not is_done.wait(0.004):
            job.write(2)
    since = job.spoil("value = value + ({0, 1, 0, -1})[time / 100 % 4 + 1]")
    thread = threading.Thread(target=flow)
    thread.start()
    try:
        job.repair(since).exits(0)
    finally:
        is_done.set()
        thread.join()
    job.step()
    job.check()
    listed = {(line["row"]["key"], line["row"]["sum"]) for line in job.listed()}
    # Just after the takeover, the right script may come to a sum that was listed as wrong.
    takeover = max(int(path.stem) for path in job.data.glob("repairs/*.jsonl"))
    made = [(row[b"key"].decode(), row[b"sum"])
            for batch, path in oracle.parts_of(place / "out") if batch <= takeover
            for row in oracle.json_rows(path.read_bytes(), path)]
    twice = [row for row in listed & set(job.rows()) if made.count(row) > 1]
    wrong = wrong_rows(job)
    check_equal([row for row in twice if wrong.count(row) < 2], [], "rows that were sent twice")


def wrong_rows(job):
    """Those of the test above, had its wrong script run to the end."""
    sums, rows = {}, []
    for n, (key, _, value) in enumerate(job.events):
        sums[key] = sums.get(key, 0) + value + ((0, 1, 0, -1)[n % 4] if n >= 30 else 0)
        rows.append((key, sums[key]))
    return rows


def check_edit(job):
    first = len(job.events)
    job.step()
    added = sum(value for key, _, value in job.events[first:] if key == "k1")
    job.wait(lambda: job.table() == {**dict(job.rows()), "k1": 1000000 + added}, "the right table")
    job.check_past()


def test_an_edit_and_a_reload_that_come_while_the_job_is_held_do_no_harm(place):
    """On a busy machine they may come just after it."""
    job = Ledger(place, program=DEBUG).start()
    log = place.write("failpoints", "")
    command = job.begin("reload", "job", "--since", job.spoil(), "--yes",
                        failpoint="repair_while_held:delay@1",
                        env={"TIDEMILL_FAILPOINT_LOG": str(log)})
    wait_until(lambda: "repair_while_held:delay" in log.read_text(), "the job is held")
    command.signal(signal.SIGSTOP)
    edit = job.begin("state", "job", "totals", "k1", "--set", "1000000")
    reloaded = job.ask("reload", "job")
    command.signal(signal.SIGCONT).wait().exits(0)
    if reloaded.code != 0:
        reloaded.says("a repair is taking over")
    edit.wait().exits(0)
    check_edit(job)


def test_a_paused_job_takes_an_edit_after_its_repair(place):
    job = Ledger(place).start()
    since = job.spoil()
    job.ask("pause", "job").exits(0)
    job.repair(since).exits(0)
    job.ask("state", "job", "totals", "k1", "--set", "1000000").exits(0)
    job.ask("resume", "job").exits(0)
    check_equal(json.loads(job.ask("stats", "job", "--json").out)["repairs"], 1, "the count")
    check_edit(job)


@pytest.mark.parametrize("what", ["unreachable", "another job's"])
def test_a_repair_is_refused_if_a_new_target_is(place, what):
    table = "totals:to_sqlite{file = 'new/job.db', table = 'new', key = 'key', create = true}"
    job = Ledger(place)
    if what != "unreachable":
        (place / "new").mkdir()
        job.save(more=table, name="other.lua")
        text = (place / "other.lua").read_text()
        place.write("other.lua", re.sub(r'\S+:to_files.*|.*"db/job.db".*', "", text))
        job.write()
        job.ask("run", "--once", "--data", "other", "other.lua").exits(0)
    else:
        place.write("new", "a file, where the folder should be")
    job.start().step()
    job.save(more=table)
    job.repair("all").exits(3).says("a new target cannot be used")
    job.step()
    job.check()
    if what != "unreachable":
        job.repair("all", "--adopt", "sqlite:new").exits(0)
        job.step()
        job.check()


@pytest.mark.gate
def test_undo_repair_processes_what_a_withdrawn_script_has_rejected(place):
    job = SteppedLedger(place).start()
    job.step()
    job.save(f"{DOUBLES}\nif time + 0 >= 3000 then {REJECTS} end")
    text = (place / "job.lua").read_text()
    place.write("job.lua", text.replace("max_error_ratio = 1", "max_error_ratio = 0.05"))
    job.ask("reload", "job").exits(0)
    job.step(1000)
    job.running.wait_for_text("tidemill undo --repair")
    job.step()
    check(oracle.dead_letters(job.data), "nothing was rejected")
    job.ask("undo", "job", "--repair", "--yes").exits(0)
    job.step()
    job.check()
    check_equal(oracle.dead_letters(job.data), [], "the dead letters")
    job.stop()
    job.write()
    job.run_once().says("was withdrawn")
    job.check()


def test_undo_repair_takes_back_values(place):
    """An older text is there, and must not run."""
    job = Ledger(place)
    job.save(REJECTS)
    job.run_once()
    job.save("value = value * FACTOR")
    text = (place / "job.lua").read_text().replace("FACTOR", "factor")
    place.write("job.lua", text.replace("local lines", 'local factor = mill.arg("f", "1") local lines'))
    job.start().step()
    job.ask("reload", "job", "--set", "f=2").exits(0)
    job.step()
    job.ask("undo", "job", "--repair", "--yes").exits(0)
    job.step()
    job.check()


def test_a_repair_keeps_the_past_before_it_so_that_another_can_go_further(place):
    """There is no checkpoint where the first one begins."""
    job = Ledger(place)
    job.save(REJECTS)
    job.step()
    job.step()
    job.save()
    job.repair("batch:2").exits(0)
    job.step()
    job.repair("all").exits(0).says("since batch 1")
    job.check()
    job.check_past()


def test_a_repair_names_the_values_that_it_leaves_out(place):
    job = Ledger(place)
    job.save(more='mill.arg("a", "0"); mill.arg("b", "0")')
    job.write()
    job.run_once("--set", "a=1", "--set", "b=2")
    job.repair("all", "--check", "--set", "a=3").says("to keep the others, add --set b=2")
