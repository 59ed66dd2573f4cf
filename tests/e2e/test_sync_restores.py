"""What a restored or reset job cannot know, and must not destroy or hide. The oracle is the table
that each test writes down."""
import json

import pytest

import control
import stepping
from harness import check, check_equal, wait_until
from syncing import (BY_WINDOW, HOUR, T0, TABLE, TICKETS, TOTALS, WINDOWS, Desk,
                     lose_closed_windows, lose_two_batches, ticket)

UNJUDGED = "may also have stale ones, which a sync cannot tell"
OWNED = TABLE + ", owns = true"


def event(at, n=1, key="a"):
    return {"id": key, "t": T0 + at, "n": n}


def back_up_unpublished(desk, *command):
    """Make a backup that holds the rows of a batch, or a sync, since the table is locked."""
    job = desk.place.start("run", "j.lua")
    control.wait_for_job(desk.place / ".tidemill/j")
    desk.sync("--check")
    with desk.locked():
        desk.add(event(1))
        wait_until(lambda: desk.records() == 1, "the record is committed")
        if command:
            desk.place.start(*command).wait_for_text("sending rows|waiting for sqlite:t")
        desk.ask("backup", "-q", "j", "saved").exits(0)
    desk.ask("stop", "j").exits(0)
    job.wait()


def test_the_rows_that_a_backup_holds_do_not_overwrite_a_closed_window_unsaved(place):
    desk = Desk(place, WINDOWS, BY_WINDOW)
    desk.once(event(0))
    back_up_unpublished(desk)
    desk.once(event(2, 100), event(HOUR))
    (place / "in/00003.json").unlink()
    desk.restore()
    desk.once().says("right only if the job still has all input since its backup")
    check_equal([row["v"] for row in desk.saved_rows()], [102], "the saved rows")


def test_a_sync_that_a_backup_holds_deletes_no_closed_window(place):
    desk = Desk(place, WINDOWS, BY_WINDOW)
    desk.once(event(0))
    back_up_unpublished(desk, "sync", "j")
    desk.once(event(HOUR, 5), event(2 * HOUR, 6))
    (place / "in/00003.json").unlink()
    desk.restore()
    desk.once()
    check_equal(desk.rows("SELECT v FROM t"), [(2,), (5,), (6,)], "the table")


def test_a_sync_that_a_backup_holds_deletes_no_foreign_row(place):
    desk = Desk(place, TOTALS, TABLE + ", owns = false")
    desk.once(event(0))
    back_up_unpublished(desk, "sync", "j", "--delete")
    desk.once(event(2))
    desk.sql("INSERT INTO t VALUES ('theirs', 1)")
    desk.restore()
    desk.once()
    check_equal(desk.rows(), [("a", 3), ("theirs", 1)], "the table")


@pytest.mark.gate("once")
@pytest.mark.parametrize("is_live", [False, True], ids=["once", "live"])
def test_a_script_that_is_newer_than_the_backup_syncs_before_it_reads(place, is_live):
    desk = Desk(place, WINDOWS + ":top_keys(1)", BY_WINDOW)
    desk.once(event(0, 2))
    desk.ask("backup", "-q", "j", "saved").exits(0)
    desk.save(WINDOWS + ":top_keys(1)", BY_WINDOW, "-- a comment")
    desk.once(event(1, 3, "b"))
    desk.add(event(2, 5), event(HOUR, 1, "c"))
    desk.restore()
    if is_live:
        place.start("run", "j.lua")
        wait_until(lambda: ("c",) in desk.rows("SELECT id FROM t"), "the input is read")
    else:
        desk.once()
    check_equal(desk.rows("SELECT id, v FROM t"), [("a", 7), ("c", 1)], "the table")


def test_the_first_batch_of_a_newer_script_overwrites_no_closed_window_unsaved(place):
    desk = Desk(place, WINDOWS, BY_WINDOW)
    lose_closed_windows(desk, list)
    desk.save(WINDOWS + ":filter(function(_, n) return n > 0 end)", BY_WINDOW)
    desk.once()
    check(3 in [row["v"] for row in desk.saved_rows()], "saved: {}", desk.saved_rows())


@pytest.mark.parametrize("more", ["", "-- a comment"])
def test_a_restored_job_with_a_long_interval_syncs_at_once(place, more):
    desk = Desk(place)
    lose_two_batches(desk)
    desk.save(TICKETS, more=more)
    place.start("run", "j.lua", "--option", "batch=24h")
    wait_until(lambda: desk.rows() == [(1, "ann")], "the table is right")


def test_a_restore_saves_the_rows_of_input_that_is_gone(place):
    desk = Desk(place)
    lose_two_batches(desk)
    for name in ("00002.json", "00003.json"):
        (place / "in" / name).unlink()
    desk.once().says("until the job has caught up").says("copy them from")
    check_equal(desk.saved_rows(), [{"id": 1, "v": "bob"}, {"id": 2, "v": "bob"}], "the saved rows")


BY_HOUR = ':top_keys(1):map_to_pair(function(k, n, w) return { w:format("%H"), k }, n end)'


@pytest.mark.parametrize("chain,table,more", [
    (':key_by("id"):running { ttl = "3650d" }:sum("n"):filter(function(_, n) return n < 4 end)',
     TABLE, ""),
    (WINDOWS + BY_HOUR, 'key = { "hour", "id" }, value = "v", create = true', ""),
    (TOTALS + ":top_keys(1)", TABLE + ", owns = false", ""),
    (TOTALS + ":top_keys(1)", TABLE, 'rows:map_keys(function(k) return k .. 2 end)'
     f':to_sqlite {{ file = "a.db", table = "t", id = "more", {TABLE} }}'),
], ids=["ttl", "no window_start", "foreign", "shared"])
def test_stale_rows_that_no_sync_can_find_are_a_trouble_until_the_command(place, chain, table, more):
    desk = Desk(place)
    desk.save(chain, table, more)
    desk.once(event(0))
    desk.ask("backup", "-q", "j", "saved").exits(0)
    desk.once(event(1, 3, "b"))
    desk.restore()
    desk.once(event(2, 9, "b"), event(3, 99, "c")).says(UNJUDGED)
    job = stepping.start(place, "j.lua", at=None)
    check(UNJUDGED in json.dumps(job.ask("stats")["troubles"]), "the trouble is gone")
    desk.sync()
    check_equal(job.ask("stats")["troubles"], [], "the troubles")


def test_keys_that_only_expire_are_no_trouble_after_a_restore(place):
    desk = Desk(place, ':key_by("id"):running { ttl = "3650d" }:sum("n")')
    desk.once(event(0))
    desk.ask("backup", "-q", "j", "saved").exits(0)
    desk.once(event(1, 3, "b"))
    desk.restore()
    desk.once().says_not("tidemill sync")
    check_equal(desk.rows(), [("a", 1), ("b", 3)], "the table")


def test_a_late_sync_says_that_closed_windows_may_have_stale_rows(place):
    desk = Desk(place, WINDOWS + ":top_keys(1)", BY_WINDOW, edition="tidemill")
    desk.once(event(0, 2))
    desk.ask("backup", "-q", "j", "saved").exits(0)
    desk.once(event(1, 3, "b"))
    desk.restore()
    desk.once(event(2, 5), event(HOUR))
    check(b"A stale row that has become final" in desk.ask("sync", "j").exits(0).out, "the report")


LAST = ':key_by("id"):map_values("n")'


@pytest.mark.parametrize("before,after,table,words", [
    (TOTALS, LAST + ":latest()", TABLE, ["--drop-state", "running_sum"]),
    (LAST, LAST + ":latest()", OWNED, []),
    (WINDOWS.replace(', { emit = "update" }', ""),
     WINDOWS.replace('emit = "update"', 'correct_for = "1d"'), BY_WINDOW + ", owns = true", []),
], ids=["another state", "a first state", "corrections"])
def test_rows_from_before_a_state_are_deleted_only_with_the_flag(place, before, after, table, words):
    desk = Desk(place, before, table)
    desk.once(event(0, key="a"), event(HOUR, key="b"), words=["--option", "keep=false"])
    (place / "in/00001.json").unlink()
    desk.save(after, table)
    desk.once(event(2 * HOUR, key="c"), words=["--option", "keep=false", *words])
    check_equal(desk.sync()["extra_rows"], "unsure", "the report")
    check(("a",) in desk.rows("SELECT id FROM t"), "the old row is gone")
    check("saved" in desk.sync("--delete"), "the report names no file")
    check("a" in [row["id"] for row in desk.saved_rows()], "the old row is not saved")


def test_final_windows_that_become_updates_send_their_open_rows(place):
    desk = Desk(place, WINDOWS.replace(', { emit = "update" }', ""), BY_WINDOW)
    desk.once(event(0), event(HOUR, 2))
    desk.save(WINDOWS, BY_WINDOW)
    desk.once()
    check_equal(desk.rows("SELECT v FROM t"), [(1,), (2,)], "the table")


def test_an_edit_of_values_is_no_trouble_for_a_table_of_others(place):
    desk = Desk(place, TOTALS, TABLE + ", owns = false")
    desk.once(event(0))
    desk.sql("INSERT INTO t VALUES ('theirs', 1)")
    desk.save(TOTALS + ":map_values(function(n) return 2 * n end)", TABLE + ", owns = false")
    desk.once().says_not("tidemill sync")
    check_equal(desk.rows(), [("a", 2), ("theirs", 1)], "the table")


@pytest.mark.gate
def test_a_stage_without_state_may_come_before_a_table(place):
    desk = Desk(place, ":repartition(2)", "create = true")
    desk.once(event(0))
    desk.once(event(1))
    check_equal(desk.rows("SELECT n FROM t"), [(1,), (1,)], "the table")


def test_a_job_that_finds_a_shared_table_empty_names_the_other_writer(place):
    desk = Desk(place)
    desk.once(ticket(1))
    place.write("k.lua", (place / "j.lua").read_text().replace('"j"', '"k"').replace('"in"', '"more"'))
    place.write("more/1.json", json.dumps(ticket(7)) + "\n")
    desk.ask("run", "--once", "k.lua").exits(0)
    desk.sql("DELETE FROM t")
    desk.once(ticket(2)).says("`tidemill sync k sqlite:t` brings these back")
    desk.ask("sync", "k", "sqlite:t").exits(0)
    check_equal(desk.rows("SELECT id FROM t"), [(1,), (2,), (7,)], "the table")


@pytest.mark.parametrize("by_option", [False, True])
def test_a_backup_from_before_an_output_takes_its_folder_back(place, by_option):
    desk = Desk(place)
    desk.once(ticket(1))
    desk.ask("backup", "-q", "j", "saved").exits(0)
    desk.save(TICKETS, more='rows:to_files("out")')
    desk.once(ticket(2))
    desk.once(ticket(3))
    desk.ask("restore", "saved", "j", *([] if by_option else ["--publish-again"])).exits(0)
    desk.once(words=["--publish-again", "out", "--publish-again", "sqlite:t"] if by_option else [])
    rows = [line for part in (place / "out").glob("part-*") for line in part.read_text().split()]
    check_equal(sorted(rows), [f'[{n},"ann"]' for n in (1, 2, 3)], "the folder")
