"""What the span of a repair may contain: an earlier repair, edits of state, input that is gone,
records that fail, and rows that were never sent."""
import json

import pytest

import oracle
import web_server
from harness import check, check_equal
from repairing import DOUBLES, REJECTS, Ledger


def past_of(job):
    return json.loads(job.ask("history", "job", "--json").exits(0).out.splitlines()[0])["past"]


@pytest.mark.parametrize("how", ["stopped", "running"])
def test_a_repair_that_began_too_late_is_done_again_from_earlier(place, how):
    job = Ledger(place)
    if how == "running":
        job.start()
    job.step()
    since = job.change(DOUBLES)
    job.step()
    too_late = f"batch:{oracle.parts_of(place / 'copy')[-1][0] + 1}"
    job.step()
    job.save()
    job.repair(too_late).exits(0)
    job.step()
    check(past_of(job)["is_whole"], "the past before the repair is gone")

    # Only the second piece of input is still doubled.
    excess = {}
    for key, _, value in job.events[30:60]:
        if value % 3 == 0:
            excess[key] = excess.get(key, 0) + value
    right = dict(job.rows())
    report = json.loads(job.ask("diff", "job", "--since", "all", "--all", "--json").exits(1).out)
    check_equal({entry["key"]: (entry["before"], entry["after"]) for entry in report["states"][0]["keys"]},
                {key: (right[key] + more, right[key]) for key, more in excess.items()}, "the diff")

    job.repair(since).exits(0)
    job.step()
    job.check()
    job.check_past()


def test_a_repair_names_edits_of_state_and_can_leave_them_out(place):
    job = Ledger(place)
    since = job.spoil()
    job.repair(since, "--skip-edits").exits(2).says("was not edited")
    job.ask("state", "job", "totals", "k1", "--set", "1000000").exits(0)
    job.step()
    job.ask("reload", "job", "--skip-edits").exits(2).says("--skip-edits needs --since")
    job.repair(since).exits(0).says(r'edited in batch 4 \(state "totals": 1 key set\).*--skip-edits')
    check(job.table()["k1"] > 1000000, "the edit was not repeated")
    job.repair(since, "--skip-edits").exits(0).says("edited in batch 4.*left out")
    job.step()
    job.check()
    job.check_past()
    check_equal([entry["text"] for entry in past_of(job)["entries"] if entry["kind"] in ("edit", "choice")],
                ['--skip-edits (left out: state "totals": 1 key set)'], "the history")


def test_since_all_says_which_input_is_gone(place):
    job = Ledger(place)
    place.write("in/first.txt", "k1 0 1\n")
    job.run_once()
    job.save(DOUBLES)
    job.write()
    job.run_once()
    job.save()
    (place / "in" / "first.txt").unlink()
    warning = r"before batch 2 .* are left out: .*in/first.txt is gone"
    job.ask("diff", "job", "--since", "all").exits(1).says(warning)
    job.ask("history", "job", "--check").exits(0).says(warning)
    job.ask("replay", "job", "--key", "k1").exits(0).says(warning)
    check(b"in/first.txt is gone" in job.ask("history", "job").exits(0).out, "history gives no reason")
    job.repair("all").exits(0).says(warning)


def save_strict(job, mistake):
    job.save(mistake)
    text = (job.place / "job.lua").read_text()
    job.place.write("job.lua", text.replace("max_error_ratio = 1", "max_error_ratio = 0.05"))


@pytest.mark.gate
def test_a_script_that_would_have_stopped_the_job_does_not_repair_it(place):
    job = Ledger(place)
    job.step(1000)
    save_strict(job, REJECTS)
    job.repair("all").exits(3).says("not repaired.*stopped after batch 1.*max_error_ratio")
    job.check()
    check_equal(oracle.dead_letters(job.data), [], "the dead letters")


def test_records_that_failed_before_do_not_refuse_a_repair(place):
    job = Ledger(place)
    job.save(REJECTS)
    job.step(1000)
    save_strict(job, REJECTS)
    job.repair("all").exits(0)


def test_a_preview_does_not_say_that_rows_stay_which_may_still_wait(place):
    with web_server.serve(lambda request: request.answer(503)) as server:
        job = Ledger(place, f"events:to_http{{url = '{server.url}', format = 'ndjson'}}")
        job.save(DOUBLES)
        job.start().step()
        job.save()
        end = job.repair("all").exits(0)
    end.says(r"to_http.* wrong rows stay, unless still in its backlog", r"to_files out: .* wrong rows stay\n",
             "30 rows are withdrawn")
