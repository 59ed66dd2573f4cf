"""A change of the values of --set alone, and what commands say around `undo`."""
import json
import re

import pytest

import oracle
from harness import check, check_equal
from repairing import DOUBLES, Ledger

SCALES = "value = value * factor"


def save(job, mistake=SCALES):
    job.save(mistake)
    text = (job.place / "job.lua").read_text()
    job.place.write("job.lua", text.replace(
        "local lines", 'local factor = tonumber(mill.arg("factor", "1"))\nlocal lines'))


@pytest.mark.gate("a_start")
@pytest.mark.parametrize("what", ["a reload", "a start", "a repair"])
def test_undo_repair_takes_back_values_and_not_the_text(place, what):
    job = Ledger(place)
    save(job, DOUBLES)
    job.step()
    save(job)
    job.repair("all").exits(0)
    if what == "a reload":
        job.start().step()
        job.ask("reload", "job", "--set", "factor=3").exits(0)
        job.step()
        job.ask("undo", "job", "--check").exits(0).says("goes back to the previous script")
    elif what == "a start":
        job.write()
        job.run_once("--set", "factor=3")
    else:
        job.repair("all", "--set", "factor=3").exits(0)
    end = job.ask("undo", "job", "--repair", "--yes").exits(0)
    job.check()
    end.says("from no values to --set factor=3")


def test_values_are_taken_back_until_another_text_comes(place):
    job = Ledger(place)
    save(job)
    for factor in 1, 3:
        job.write()
        job.run_once("--set", f"factor={factor}")
    job.ask("undo", "job", "--repair", "--yes").exits(0)
    job.check()
    save(job, DOUBLES)
    job.step()
    job.ask("undo", "job", "--repair", "--yes").exits(0).says("version 2, with --set factor=1")
    job.check()


def test_a_reload_of_values_names_their_first_batch_and_a_start_their_end(place):
    job = Ledger(place)
    save(job)
    job.start().step()
    said = job.ask("reload", "job", "--set", "factor=3").exits(0).err
    batch = int(re.search(r"from batch (\d+) on", said)[1])
    newest = json.loads(job.ask("history", "job", "--json").exits(0).out.splitlines()[0])
    check_equal(newest.get("values_before", {}).get("replaced_in"), batch, "their first batch")
    check(oracle.parts_of(place / "copy")[-1][0] < batch, "the old values ran that batch")
    check(b"these values from batch %d on" % batch in job.ask("history", "job").out, "the list")
    job.stop()
    job.run_once("--set", "factor=3").says_not("a reload gave")
    job.repair("all", "--set", "factor=2").exits(0).says_not("a reload gave")
    job.write()
    job.run_once("--set", "factor=5").says("a reload gave the job --set factor=2")
    job.run_once().says_not("a reload gave")


def test_messages_name_the_commands_that_use_the_past(place):
    windows = 'events:event_time("time"):key_by("key"):tumbling("%s"):count():named("n"):to_files("n")'
    job = Ledger(place, more=windows % "1s")
    job.spoil()
    job.ask("reload", "job").exits(1).says("`reload --since` also works on a stopped job")
    job.ask("undo", "job").exits(1).says("`undo --repair` also works on a stopped job")
    job.ask("undo", "job", "--repair", "--yes").exits(0)
    job.ask("diff", "job").exits(0).says_not("withdrawn")
    job.save(DOUBLES)
    job.ask("diff", "job").exits(1).says("job.lua still has the text that was withdrawn")
    job.save(more=windows % "2s")
    job.ask("run", "--once", "job.lua").exits(3).says("tidemill reload JOB --since")
