"""States after changes() get an edit once: as events, or in a rebuild, but never both."""
import json

import pytest

import stepping

pytestmark = pytest.mark.gate

SCRIPT = """local mill = require "tidemill.v2"
local job = mill.job("bills")
local rows = job:file_stream("in", { format = "json" }):key_by("id")%s
rows:to_files("rows")
%s
return job
"""
OF_ROWS = ':latest():named("rows"):map_values(r -> r.wh * %d)'
OF_TOTALS = OF_ROWS + ':running():sum():named("totals")'
OF_EVENTS = ':running():sum(r -> r.wh * %d):named("rows")'
CHANGES = 'rows:changes():named("changes"):key_by("key")'
BILLED = CHANGES + """:map_with_state(function(_, c, state)
   local billed = state:get()
   state:update(c.new)
   return { billed and "adjustment" or "invoice", c.new - (billed or 0) }
end):named("billed"):to_files("out")"""
SUMMED = CHANGES + ':running():sum(c -> c.new - (c.old or 0)):named("summed"):to_files("out")'


def output(place):
    parts = sorted((place / "out").glob("part-*"))
    return [json.loads(line) for part in parts for line in part.read_text().splitlines()]


def start_and_edit(place, before, after):
    (place / "in").mkdir()
    place.write("job.lua", SCRIPT % before)
    job = stepping.start(place, "job.lua")
    job.feed("in/1.json", '{"id":1,"wh":5}\n')
    place.write("job.lua", SCRIPT % after)
    return job


@pytest.mark.parametrize("steps", [OF_ROWS, OF_TOTALS, OF_EVENTS], ids=["rows", "totals", "events"])
@pytest.mark.parametrize("before", [SUMMED, ""], ids=["edited", "added"])
def test_a_sum_of_differences_equals_its_row(place, steps, before):
    job = start_and_edit(place, (steps % 2, before), (steps % 3, SUMMED))
    place.run("reload", "bills").exits(0)
    job.feed("in/1.json", '{"id":1,"wh":6}\n')
    job.stop()
    assert output(place)[-1] == [1, 33 if steps == OF_EVENTS else 18]


def test_a_new_updates_that_follows_the_clock_gives_each_row_once(place):
    counted = """rows:filter(_ -> not mill.passed("2099-01-01")):updates()
       :running():count():named("counted"):to_files("out")"""
    job = start_and_edit(place, (OF_ROWS % 2, ""), (OF_ROWS % 2, counted))
    place.run("reload", "bills").exits(0)
    job.advance()
    job.feed("in/1.json", '{"id":1,"wh":6}\n')
    job.stop()
    assert output(place)[-1] == [1, 2]


def test_a_start_counts_an_edit_once_too(place):
    start_and_edit(place, (OF_ROWS % 2, SUMMED), (OF_ROWS % 3, SUMMED)).stop()
    place.append("in/1.json", '{"id":2,"wh":1}\n')
    place.run("run", "--once", "job.lua").exits(0)
    assert dict(output(place)) == {1: 15, 2: 3}


def test_an_edited_rule_gives_an_adjustment(place):
    job = start_and_edit(place, (OF_ROWS % 2, BILLED), (OF_ROWS % 3, BILLED))
    report = place.run("reload", "bills").exits(0).out.decode()
    assert "changes() reports rows to it" in report and "--keep-state billed" in report
    job.advance()
    job.stop()
    assert output(place) == [["invoice", 10], ["adjustment", 5]]


def test_invoices_are_sent_again_only_if_that_is_asked_for(place):
    job = start_and_edit(place, (OF_EVENTS % 2, BILLED), (OF_EVENTS % 3, BILLED))
    place.run("reload", "bills").exits(3).says("--keep-state billed", "--rebuild computes it again")
    place.run("reload", "bills", "--rebuild").exits(0)
    job.advance()
    job.stop()
    assert output(place) == [["invoice", 10], ["invoice", 15]]


def test_a_new_state_cannot_be_filled_during_such_an_edit(place):
    logged = CHANGES + ':to_files("log")'
    job = start_and_edit(place, (OF_ROWS % 2, logged), (OF_ROWS % 3, SUMMED))
    place.run("reload", "bills").exits(3).says("Make that edit first")
    place.write("job.lua", SCRIPT % (OF_ROWS % 3, logged))
    place.run("reload", "bills").exits(0)
    job.advance()
    place.write("job.lua", SCRIPT % (OF_ROWS % 3, SUMMED))
    place.run("reload", "bills").exits(0)
    job.feed("in/1.json", '{"id":1,"wh":6}\n')
    job.stop()
    assert output(place)[-1] == [1, 18]


@pytest.mark.parametrize("billed", [
    BILLED.replace(':key_by("key")', ':drop_duplicates({ "key", "new" }):key_by("key")'),
    BILLED.replace(CHANGES, "rows:updates():map_values(v -> { new = v })")], ids=["far", "updates"])
def test_nor_are_they_sent_again_after_other_steps(place, billed):
    job = start_and_edit(place, (OF_EVENTS % 2, billed), (OF_EVENTS % 3, billed))
    place.run("reload", "bills").exits(3).says("--keep-state billed")
    job.stop()


def test_an_edit_that_comes_two_ways_is_rebuilt_in_a_second_step(place):
    def summed(factor):
        events = 'job:file_stream("in", { format = "json" }):map(r -> { key = 1, new = r.wh * %d })' % factor
        return SUMMED.replace(':key_by("key")', f':union({events}):key_by("key")')

    job = start_and_edit(place, (OF_ROWS % 2, summed(100)), (OF_ROWS % 3, summed(1000)))
    place.run("reload", "bills", "--rebuild").exits(3).says("Make that edit first")
    assert "If the edit reaches it in no other way" in place.run("reload", "bills").exits(0).out.decode()
    job.advance()
    place.run("reload", "bills", "--rebuild").exits(0)
    job.advance()
    job.stop()
    assert output(place)[-1] == [1, 5015]


def test_a_state_is_told_that_a_reset_changes_reports_all_rows_again(place):
    job = start_and_edit(place, (OF_ROWS % 2, SUMMED), (OF_ROWS % 2, SUMMED))
    report = place.run("reload", "bills", "--reset-state", "changes").exits(0).out.decode()
    assert "! summed" in report and "reports all rows once more" in report
    job.advance()
    place.run("reload", "bills", "--rebuild").exits(0)
    job.feed("in/1.json", '{"id":1,"wh":6}\n')
    job.stop()
    assert output(place)[-1] == [1, 12]


def test_a_new_branch_with_a_changes_of_its_own_keeps_the_state(place):
    (place / "more").mkdir()
    more = """job:file_stream("more", { format = "json" }):key_by("wh"):latest():map_values("id")
       :changes():named("more")"""
    job = start_and_edit(place, (OF_ROWS % 2, SUMMED),
                         (OF_ROWS % 2, SUMMED.replace(':key_by("key")', f':union({more}):key_by("key")')))
    assert "once more" not in place.run("reload", "bills").exits(0).out.decode()
    job.stop()
