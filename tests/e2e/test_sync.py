"""`tidemill sync`, and the syncs that a job runs by itself, on SQLite. The oracle is the table that
each test writes down, or computes from its input."""
import json
import random
import shutil

import pytest

import stepping
from harness import DEBUG, check, check_equal, wait_until
from syncing import (BY_WINDOW, HOUR, T0, TABLE, TICKETS, TOTALS, WINDOWS, Desk, counts,
                     lose_closed_windows, lose_two_batches, ticket)

FIRST = "tidemill"
SPOIL = "DELETE FROM t WHERE id = 1; UPDATE t SET v = 'x' WHERE id = 2; INSERT INTO t VALUES (9, 'x')"


def three_tickets(place, **options):
    desk = Desk(place, **options)
    desk.once(ticket(1), ticket(2), ticket(3))
    return desk, [(1, "ann"), (2, "ann"), (3, "ann")]


def troubles(job):
    return [t["reason"] for t in job.ask("stats")["troubles"] if t["kind"] == "output_out_of_sync"]


# --- the command ---

@pytest.mark.gate
@pytest.mark.parametrize("is_running", [False, True])
def test_a_check_finds_what_a_sync_then_mends(place, is_running):
    desk, right = three_tickets(place)
    job = stepping.start(place, "j.lua", at=None) if is_running else None
    desk.sql(SPOIL)
    wrong = desk.rows()
    found = {"same": 1, "missing": 1, "changed": 1, "extra": 1}
    check_equal(counts(desk.sync("--check", code=1)), found, "the check")
    check_equal(desk.rows(), wrong, "the table after the check")
    check_equal(counts(desk.sync()), {**found, "deleted": 1}, "the sync")
    check_equal(desk.rows(), right, "the table")
    check_equal(counts(desk.sync("t", "--check")), {"same": 3}, "the second check")
    desk.add(ticket(3, "bob"))
    if job:
        job.advance()
        job.stop()
    desk.once()
    check_equal(desk.rows(), [*right[:2], (3, "bob")], "the table after more input")
    desk.ask("diff", "j", "--since", "all").exits(0)
    desk.ask("check", "j").exits(0)


@pytest.mark.parametrize("table,edition,prepare,code", [
    (TABLE, FIRST, "", 1), (TABLE + ", owns = false", "tidemill.v2", "", 0),
    (TABLE, "tidemill.v2", "CREATE TABLE t (id PRIMARY KEY, v)", 1)])
def test_rows_stay_in_a_table_that_the_job_does_not_own(place, table, edition, prepare, code):
    desk = Desk(place, table=table, edition=edition)
    desk.sql(prepare)
    desk.once(ticket(1))
    desk.sql("INSERT INTO t VALUES (9, 'x')")
    check(b"- [9]" in desk.ask("sync", "j").exits(0).out, "the row is not listed")
    desk.sync("--check", code=code)
    check_equal(desk.rows(), [(1, "ann"), (9, "x")], "the table")
    desk.sync("--delete")
    check_equal(desk.rows(), [(1, "ann")], "the table after --delete")


def test_a_stopped_job_is_synced_however_its_script_was_named(place):
    desk = Desk(place)
    desk.add(ticket(1))
    desk.ask("run", "--once", str(place / "j.lua")).exits(0)
    desk.sql("DELETE FROM t")
    desk.sync()
    check_equal(desk.rows(), [(1, "ann")], "the table")
    desk.once().says("nothing new").says_not("sync")


def test_an_output_can_declare_that_it_owns_its_table(place):
    desk = Desk(place, table=TABLE + ", owns = true", edition=FIRST)
    desk.sql("CREATE TABLE t (id PRIMARY KEY, v); INSERT INTO t VALUES (9, 'x')")
    desk.once(ticket(1))
    desk.sync()
    check_equal(desk.rows(), [(1, "ann")], "the table")


@pytest.mark.parametrize("prepare,right", [
    ("", [(1, "ann")]), ("CREATE TABLE t (id PRIMARY KEY, v)", [(1, "ann"), (9, "x")])])
@pytest.mark.parametrize("loss", ["table", "database", "data directory"])
def test_a_table_keeps_its_owner_after_a_loss(place, prepare, right, loss):
    desk = Desk(place)
    desk.sql(prepare)
    desk.once(ticket(1))
    if loss == "database":
        (place / "a.db").unlink()
    desk.sql("DROP TABLE t" if loss == "table" else "")
    desk.once(words={"table": [], "database": ["--publish-again", "sqlite:t"],
                     "data directory": ["--fresh", "--discard"]}[loss])
    desk.sql("INSERT INTO t VALUES (9, 'x')")
    desk.sync()
    check_equal(desk.rows(), right, "the table")


def test_the_rows_of_another_job_or_output_stay(place):
    desk, right = three_tickets(place)
    other = (place / "j.lua").read_text().replace('"j"', '"k"').replace('"in"', '"other"')
    other = other.replace('table = "t"', 'table = "T"')
    place.write("k.lua", other)
    place.write("other/1.json", json.dumps(ticket(7)) + "\n")
    desk.ask("run", "--once", "k.lua").exits(0)
    check_equal(desk.sync()["extra_rows"], "unowned", "the report")
    desk.save(TICKETS, more='rows:map_keys(function(id) return id + 10 end)'
              f':to_sqlite {{ file = "a.db", table = "t", id = "more", {TABLE} }}')
    desk.once()
    check_equal(desk.sync("--delete")["extra_rows"], "shared", "the report")
    check_equal(desk.rows(), sorted([*right, (7, "ann"), *[(k + 10, v) for k, v in right]],
                                    key=repr), "the table")


@pytest.mark.gate
@pytest.mark.parametrize("step", ["", ":filter(function(_, n) return n > 0 end)"])
def test_closed_windows_stay_and_open_ones_are_made_right(place, step):
    desk = Desk(place, WINDOWS + step, BY_WINDOW)
    desk.once({"id": 1, "t": T0, "n": 1})
    desk.once({"id": 2, "t": T0 + HOUR + 5, "n": 2})
    desk.once({"id": 2, "t": T0 + HOUR + 6, "n": 2})
    right = desk.rows()
    desk.sql("INSERT INTO t (id, window_start, window_end, v) SELECT 9, window_start, window_end, 9 "
             "FROM t WHERE id = 2; UPDATE t SET v = 0 WHERE id = 2")
    check_equal(counts(desk.sync("--delete")), {"changed": 1, "extra": 1, "deleted": 1, "final": 1},
                "the report")
    check_equal((desk.rows(), len(right)), (right, 2), "the table")


@pytest.mark.parametrize("chain", [
    WINDOWS, WINDOWS.replace('emit = "update"', 'correct_for = "10m"'),
    WINDOWS.replace('tumbling("1h", { emit = "update" }', 'session("1h", { correct_for = "10m" }'),
    WINDOWS + ":top_keys(1)",
    WINDOWS.replace('"1h", {', '"1d", { zone = "Asia/Tokyo",')])
def test_windows_that_the_end_of_the_input_has_closed_stay(place, chain):
    desk = Desk(place, chain, BY_WINDOW)
    desk.add({"id": 1, "t": T0, "n": 1}, {"id": 2, "t": T0 + 30 * HOUR, "n": 2})
    desk.ask("run", "--once", "j.lua").exits(0)
    right = desk.rows()
    desk.sync("--delete")
    check_equal((desk.rows(), len(right)), (right, 2), "the table")


@pytest.mark.parametrize("step", ["", ":map_values(function(n) return n end)"])
def test_expired_keys_stay_also_when_the_ttl_is_removed(place, step):
    chain = ':event_time("t", { max_delay = "0s" }):key_by("id"):running%s:sum("n")' + step
    desk = Desk(place, chain % '{ ttl = "1h" }')
    for n in range(4):
        desk.once({"id": min(n, 1), "t": T0 + 2 * HOUR * min(n, 1) + n, "n": 1})
    check_equal(counts(desk.sync("--delete")), {"same": 1, "final": 1}, "the report")
    desk.save(chain % "()", TABLE + ', nulls = "keep"')
    desk.once(words=["--option", "on_change=keep"])
    desk.sync()
    check_equal(desk.rows(), [(0, 1), (1, 3)], "the table")


def test_the_ranks_of_sliding_windows_are_final_only_with_those(place):
    desk = Desk(place, WINDOWS.replace('tumbling("1h", { emit = "update" })',
                                       'sliding("3h", "1h", { correct_for = "1h" })')
                + ":top_keys(1)", BY_WINDOW)
    desk.once({"id": 1, "t": T0, "n": 1}, {"id": 1, "t": T0 + 2 * HOUR + 5, "n": 1})
    right = desk.rows()
    desk.sql("INSERT INTO t (id, window_start, v) SELECT 9, max(window_start), 9 FROM t")
    desk.sync()
    check_equal((desk.rows(), len(right)), (right, 2), "the table")


def test_values_are_compared_as_the_table_stores_them(place):
    desk = Desk(place, ':key_by("id"):latest()', 'key = "id", units = { at = "ms" }, owns = true')
    desk.sql("CREATE TABLE t (id PRIMARY KEY, n REAL, s TEXT COLLATE NOCASE, at DATETIME, list, "
             "d DEFAULT 'none', seen DEFAULT (random()), theirs)")
    desk.once({"id": 1, "n": 1, "s": 5, "at": T0, "list": [1, {"a": 0.1}], "d": "x", "seen": 1},
              {"id": "1.5", "n": 0.1 + 0.2, "s": "a"}, {"id": 0.1 + 0.2, "d": None})
    desk.sql("UPDATE t SET theirs = 1")
    check_equal(counts(desk.sync("--check")), {"same": 3}, "the report")
    right = desk.rows("SELECT id, n, s, at, list, d, theirs FROM t")
    desk.sql("UPDATE t SET s = 'A' WHERE s = 'a'; UPDATE t SET d = 'stale' WHERE n IS NULL;"
             "INSERT INTO t (id) VALUES (x'00ff'), (0.3), ('a\"' || char(10)), (CAST(x'e9' AS TEXT))")
    check_equal(counts(desk.sync()), {"same": 1, "changed": 2, "extra": 4, "deleted": 4}, "report")
    check_equal(desk.rows("SELECT id, n, s, at, list, d, theirs FROM t"), right, "the table")


def test_a_row_that_the_table_refuses_keeps_its_former_version(place):
    desk = Desk(place, ':key_by("id"):latest():map_values("n")', TABLE + ", owns = true")
    desk.sql("CREATE TABLE t (id PRIMARY KEY, v INTEGER CHECK (v < 9))")
    desk.once(*[{"id": k, "n": 1} for k in range(4)])
    desk.once({"id": 1, "n": "many"}, {"id": 2, "n": 10})
    check_equal(counts(desk.sync(code=1)), {"same": 2, "changed": 2, "refused": 2}, "the report")
    check_equal(desk.rows(), [(k, 1) for k in range(4)], "the table")


def test_keys_that_only_the_job_keeps_apart_are_warned_of(place):
    desk = Desk(place, TOTALS)
    desk.once({"id": "a", "n": 1}, {"id": 7, "n": 1}).says_not("strings of digits")
    desk.once({"id": 7, "n": 1}, {"id": "7", "n": 5}).says("both numbers and strings of digits")


def test_what_cannot_be_synced_is_refused_with_a_reason(place):
    desk = Desk(place, ':key_by("id"):map_values("owner")')
    desk.ask("sync", "j").exits(1, 2, 3)
    desk.once(ticket(1))
    check(b"latest()" in desk.ask("sync", "j").exits(2).out, "no way on is named")
    desk.ask("sync", "j", "other").exits(2).says("no output other; it has: sqlite:t")
    check_equal(desk.rows(), [(1, "ann")], "the table")


def test_many_extra_rows_are_compared_on_disk(place):
    desk = Desk(place, TOTALS, program=DEBUG)
    desk.once(*[{"id": k, "n": k} for k in range(3000)])
    desk.sql("INSERT INTO t SELECT -1 - id, v FROM t")
    desk.ask("sync", "j", env={"TIDEMILL_TEST_SYNC_BYTES": "100"}).exits(0)
    check_equal(set(desk.rows()), {(k, k) for k in range(3000)}, "the table")
    check_equal(list((place / ".tidemill/j/spill").iterdir()), [], "scratch files")


def test_a_busy_job_shows_no_false_difference_and_its_other_outputs_no_row(place):
    desk = Desk(place, TOTALS)
    desk.save(TOTALS, more="rows:updates():to_stdout()")
    rng, totals = random.Random(1), {}
    desk.once({"id": 0, "n": 0})
    job = place.start("run", "j.lua")
    wait_until(lambda: desk.ask("health", "j").code == 0, "the job runs")
    for _ in range(15):
        records = [{"id": rng.randrange(50), "n": 1} for _ in range(200)]
        desk.add(*records)
        desk.sync("--check")
        for r in records:
            totals[r["id"]] = totals.get(r["id"], 0) + 1
    wait_until(lambda: dict(desk.rows()) == totals, "the table has all totals")
    printed = job.signal(15).wait().exits(0).out.splitlines()
    check_equal(len(set(printed)), len(printed), "the distinct rows of the other output")
    desk.ask("diff", "j", "--since", "all").exits(0)


# --- by itself ---

@pytest.mark.gate
def test_a_restore_leaves_no_stale_row(place):
    desk = Desk(place)
    lose_two_batches(desk)
    desk.once().says_not("tidemill sync")
    check_equal(desk.rows(), [(1, "ann")], "the table")


def test_a_live_job_syncs_after_a_restore_although_a_source_is_empty(place):
    (place / "none").mkdir()
    desk = Desk(place, ':union(job:file_stream("none", { format = "json" }))' + TICKETS)
    lose_two_batches(desk)
    place.start("run", "j.lua")
    wait_until(lambda: desk.rows() == [(1, "ann")], "the table is right")


@pytest.mark.gate
def test_the_first_edition_has_a_trouble_until_the_command_has_run(place):
    desk = Desk(place, edition=FIRST)
    lose_two_batches(desk)
    desk.once().says("comes from a backup. `tidemill sync j sqlite:t`")
    job = stepping.start(place, "j.lua", at=None)
    job.advance()
    check("`tidemill sync j sqlite:t`" in troubles(job)[0], "{}", troubles(job))
    desk.sync()
    check_equal(desk.rows(), [(1, "ann"), (2, "bob")], "the table")
    check("--delete" in troubles(job)[0], "{}", troubles(job))
    desk.sync("--delete")
    check_equal((desk.rows(), troubles(job)), ([(1, "ann")], []), "the table and the troubles")


@pytest.mark.parametrize("edition,owns", [(FIRST, ", owns = true"), ("tidemill.v2", "")])
def test_a_second_restore_is_noticed_although_the_mark_fits(place, edition, owns):
    desk = Desk(place, table=TABLE + owns, edition=edition, program=DEBUG)
    lose_two_batches(desk)
    desk.ask("run", "--once", "j.lua", env={"TIDEMILL_FAILPOINT": "commit_before_write:kill@1"},
             may_die=True).exits(-9, 137)
    check_equal(desk.rows("SELECT epoch FROM tidemill_marks"), [(1,)], "the replaced mark")
    desk.restore()
    end = desk.once()
    if edition == FIRST:
        end.says("`tidemill sync j sqlite:t`")
        desk.sync()
    check_equal(desk.rows(), [(1, "ann")], "the table")


def test_a_backup_from_before_an_output_takes_its_target_back(place):
    desk, right = three_tickets(place)
    desk.ask("backup", "-q", "j", "saved").exits(0)
    desk.save(TICKETS, more=f'rows:to_sqlite {{ file = "b.db", table = "u", {TABLE} }}')
    desk.once(ticket(1))
    desk.ask("restore", "saved", "j").exits(0)
    desk.ask("run", "--once", "j.lua").exits(3).says("--publish-again sqlite:u")
    desk.once(words=["--publish-again", "sqlite:u"])
    check_equal(desk.rows(), right, "the table")


def test_a_restore_takes_back_the_ranks_of_windows_that_close_meanwhile(place):
    desk = Desk(place, WINDOWS + ":top_keys(1)", BY_WINDOW)
    desk.once({"id": 1, "t": T0, "n": 1}, {"id": 1, "t": T0 + HOUR, "n": 2})
    desk.ask("backup", "-q", "j", "saved").exits(0)
    desk.once({"id": 2, "t": T0 + HOUR + 1, "n": 3})
    desk.restore()
    desk.once({"id": 1, "t": T0 + HOUR + 2, "n": 5}, {"id": 3, "t": T0 + 2 * HOUR, "n": 1}
              ).says(r"overwrites or deletes rows of sqlite:t \(1\)")
    check_equal(desk.rows("SELECT id, v FROM t"), [(1, 1), (1, 7), (3, 1)], "the table")


@pytest.mark.gate("top")
@pytest.mark.parametrize("step,kept", [("", 1), (":top_keys(1)", 0)], ids=["plain", "top"])
def test_a_restore_saves_the_closed_windows_that_it_takes_back(place, step, kept):
    desk = Desk(place, WINDOWS + step, BY_WINDOW)
    right = lose_closed_windows(desk, lambda: desk.rows("SELECT window_start, v FROM t"))
    desk.once().says("copy them from .*/repairs/saved-")
    left = desk.rows("SELECT window_start, v FROM t")
    saved = [(row["window_start"], row["v"]) for row in desk.saved_rows()]
    check_equal((len(right), len(left)), (3, 1 + 2 * kept), "the number of rows")
    check_equal(sorted(saved), sorted(set(right) - set(left)), "the saved rows")


@pytest.mark.parametrize("loss", ["DROP TABLE t", "DELETE FROM t", None])
def test_a_lost_table_is_filled_again(place, loss):
    desk = Desk(place, TOTALS)
    desk.once({"id": 1, "n": 1}, {"id": 2, "n": 2})
    if loss:
        desk.sql(loss)
    else:
        (place / "a.db").unlink()
    desk.once(words=[] if loss else ["--publish-again", "sqlite:t"])
    check_equal(desk.rows(), [(1, 1), (2, 2)], "the table")


def test_a_table_that_is_dropped_under_a_running_job_is_filled_again(place):
    desk = Desk(place, TOTALS)
    desk.once({"id": 1, "n": 1}, {"id": 2, "n": 2})
    job = stepping.start(place, "j.lua", at=None)
    job.advance()
    desk.sql("DROP TABLE t")
    desk.add({"id": 1, "n": 10})
    job.advance(2)
    job.advance()
    check_equal((desk.rows(), troubles(job)), ([(1, 11), (2, 2)], []), "the table and the troubles")


def test_the_command_takes_a_lost_database_back(place):
    desk = Desk(place, TOTALS, edition=FIRST)
    desk.once({"id": 1, "n": 1})
    (place / "a.db").unlink()
    desk.ask("sync", "j").exits(3).says("--publish-again sqlite:t")
    desk.sync("--publish-again", "sqlite:t")
    check_equal(desk.rows(), [(1, 1)], "the table")
    desk.once().says_not("sync")


@pytest.mark.parametrize("edition", [FIRST, "tidemill.v2"])
@pytest.mark.parametrize("chain,table,more,query,right", [
    (TOTALS + ":map_values(function(n) return n * 10 end)", TABLE, "", "t", [(1, 10), (2, 20)]),
    (TOTALS, TABLE.replace('"v"', '"w"'), "", "(SELECT id, w FROM t)", [(1, 1), (2, 2)]),
    (TOTALS, TABLE, f'rows:to_sqlite {{ file = "a.db", table = "u", {TABLE} }}', "u",
     [(1, 1), (2, 2)])], ids=["a function", "an option", "a new output"])
def test_an_edit_reaches_all_rows_or_names_the_command(place, edition, chain, table, more, query,
                                                       right):
    desk = Desk(place, TOTALS, edition=edition)
    desk.once({"id": 1, "n": 1}, {"id": 2, "n": 2})
    desk.once().says_not("sync")
    desk.save(chain, table, more)
    if edition == FIRST:
        desk.once({"id": 1, "n": 0}).says("`tidemill sync j sqlite:[tu]`")
        desk.sync()
    else:
        desk.once()
    check_equal(desk.rows("SELECT * FROM " + query), right, "the table")
    desk.once().says_not("sync")


def test_a_new_filter_after_a_total_deletes_the_rows_that_it_drops(place):
    desk = Desk(place, TOTALS)
    desk.once({"id": 1, "n": 1}, {"id": 2, "n": 2})
    job = stepping.start(place, "j.lua", at=None)
    job.advance()
    desk.save(TOTALS + ":filter(function(_, n) return n > 1 end)")
    desk.ask("reload", "j").exits(0)
    job.advance()
    check_equal(desk.rows(), [(2, 2)], "the table")


def test_a_fresh_start_deletes_nothing_unasked(place):
    desk = Desk(place, TOTALS)
    desk.once({"id": 1, "n": 1})
    shutil.rmtree(place / "in")
    (place / "in").mkdir()
    desk.once({"id": 2, "n": 2}, words=["--fresh", "--discard"]).says("--delete")
    desk.save(TOTALS + ":map_values(function(n) return n * 10 end)")
    desk.once()
    desk.sync()
    check_equal(desk.rows(), [(1, 1), (2, 20)], "the table after further syncs")
    desk.sync("--delete")
    desk.sql("INSERT INTO t VALUES (9, 9)")
    desk.sync()
    check_equal(desk.rows(), [(2, 20)], "the table, which is all the job's again")


def test_a_second_fresh_start_names_the_rows_from_before_the_first(place):
    desk = Desk(place, TOTALS, edition=FIRST)
    desk.once({"id": 1, "n": 1})
    (place / "in/00001.json").unlink()
    desk.once(words=["--fresh", "--discard"])
    desk.once({"id": 2, "n": 2}, words=["--fresh", "--discard"]).says("`tidemill sync j sqlite:t`")


def test_the_rows_of_a_state_that_was_reset_are_a_trouble(place):
    desk = Desk(place, TOTALS + ':named("totals")')
    desk.once({"id": 1, "n": 1})
    desk.once({"id": 2, "n": 2}, words=["--reset-state", "totals"]).says("--delete")
    check_equal(counts(desk.sync("--check", code=1)), {"same": 1, "extra": 1}, "the check")


def close_hours(desk, hours):
    for hour in hours:
        desk.once({"id": 1, "t": T0 + hour * HOUR + 1, "n": 1})


def test_a_restore_keeps_closed_windows_whose_input_is_gone(place):
    desk = Desk(place, WINDOWS, BY_WINDOW)
    close_hours(desk, [0, 1])
    desk.ask("backup", "-q", "j", "saved").exits(0)
    close_hours(desk, [2, 3, 4])
    right = desk.rows()
    for path in sorted((place / "in").iterdir())[2:]:
        path.unlink()
    desk.restore()
    desk.ask("sync", "j", "--check").exits(3).says("restored from one")
    desk.once()
    desk.sync()
    check_equal((desk.rows(), len(right)), (right, 5), "the table")


def test_a_table_from_before_a_sync_that_only_deleted_is_noticed(place):
    desk, right = three_tickets(place)
    desk.sql("INSERT INTO t VALUES (9, 'cy')")
    shutil.copy(place / "a.db", place / "old.db")
    desk.sync()
    desk.once()
    (place / "old.db").rename(place / "a.db")
    desk.ask("run", "--once", "j.lua").exits(3).says("restored from a backup")
    desk.once(words=["--publish-again", "sqlite:t"])
    check_equal(desk.rows(), right, "the table")


def test_a_table_of_windows_from_a_backup_loses_its_stale_rows(place):
    desk = Desk(place, WINDOWS, BY_WINDOW)
    close_hours(desk, [0])
    shutil.copy(place / "a.db", place / "old.db")
    close_hours(desk, [0])
    right = desk.rows()
    (place / "old.db").rename(place / "a.db")
    desk.sql("INSERT INTO t (id, window_start, window_end, v) "
             "SELECT 9, window_start, window_end, 9 FROM t")
    desk.once(words=["--publish-again", "sqlite:t"])
    check_equal(desk.rows(), right, "the table")


def test_a_restore_leaves_the_windows_of_pushed_input_to_the_user(place):
    desk = Desk(place, WINDOWS, BY_WINDOW)
    place.write("j.lua", (place / "j.lua").read_text().replace('file_stream("in", ', "stdin("))

    def push(*hours):
        lines = "".join(json.dumps({"id": 1, "t": T0 + int(h * HOUR), "n": 1}) + "\n" for h in hours)
        with open(place.write("pushed", lines), "rb") as pushed:
            return desk.ask("run", "--once", "--keep-open", "j.lua", stdin=pushed).exits(0)
    push(0)
    desk.ask("backup", "-q", "j", "saved").exits(0)
    push(0.5, 1, 2)
    right = desk.rows()
    desk.restore()
    push().says("`tidemill sync j sqlite:t`")
    check_equal((desk.rows(), len(right)), (right, 3), "the table")


@pytest.mark.parametrize("chain,words", [
    (WINDOWS.replace('emit = "update"', 'emit = "update", correct_for = "1d"'), []),
    (WINDOWS, ["--reset-time", "clock"])], ids=["a longer correct_for", "--reset-time"])
def test_closed_windows_stay_if_they_seem_open_again(place, chain, words):
    def named(text):
        return text.replace(':key_by("id")', ':named("clock"):key_by("id")')
    desk = Desk(place, named(WINDOWS.replace('"update"', '"update", correct_for = "1m"')
                             if not words else WINDOWS), BY_WINDOW)
    close_hours(desk, range(6))
    closed = set(desk.rows())
    desk.save(named(chain), BY_WINDOW)
    desk.once({"id": 2, "t": T0 + (1 if words else 6) * HOUR, "n": 1}, words=words)
    desk.sync()
    check_equal(closed - set(desk.rows()), set(), "the rows that are gone")


def test_an_output_that_comes_back_loses_the_rows_withdrawn_meanwhile(place):
    desk, right = three_tickets(place)
    script = (place / "j.lua").read_text()
    place.write("j.lua", script.replace('table = "t"', 'table = "typo"'))
    desk.once(ticket(3, is_open=False))
    place.write("j.lua", script)
    desk.once()
    check_equal(desk.rows(), right[:2], "the table")


def test_an_edit_names_the_rows_that_it_leaves_in_a_table_of_others(place):
    desk = Desk(place, TOTALS)
    desk.sql("CREATE TABLE t (id PRIMARY KEY, v)")
    desk.once({"id": 1, "n": 1}, {"id": 2, "n": 2})
    desk.save(TOTALS + ":filter(function(_, n) return n > 1 end)")
    desk.once().says("--delete").says_not("are not withdrawn")


def test_tables_of_one_name_in_two_databases_are_not_shared(place):
    desk = Desk(place)
    desk.save(TICKETS, more=f'rows:to_sqlite {{ file = "b.db", table = "t", id = "b", {TABLE} }}')
    desk.once(ticket(1))
    desk.sql("INSERT INTO t VALUES (9, 'x')")
    desk.sync()
    check_equal(desk.rows(), [(1, "ann")], "the table")


@pytest.mark.parametrize("edition", [FIRST, "tidemill.v2"])
@pytest.mark.parametrize("is_running", [False, True])
def test_a_table_that_somebody_empties_is_noticed(place, edition, is_running):
    desk = Desk(place, edition=edition)
    desk.once(ticket(1))
    desk.once(ticket(1, is_open=False))
    desk.once(ticket(2), ticket(3)).says_not("sync")  # the job itself had emptied it
    job = stepping.start(place, "j.lua", at=None) if is_running else None
    if job:
        job.advance()
    desk.sql("DELETE FROM t")
    desk.add(ticket(4))
    if job:
        job.advance(2)
        job.stop()
    ended = desk.once()
    if edition == FIRST:
        ended.says("has lost rows. `tidemill sync j sqlite:t`")
        desk.sync()
    check_equal(desk.rows(), [(k, "ann") for k in (2, 3, 4)], "the table")


def test_a_missing_table_is_no_lasting_trouble_if_the_job_has_no_rows(place):
    desk = Desk(place, edition=FIRST)
    desk.once(ticket(1))
    desk.once(ticket(1, is_open=False))
    desk.sql("DROP TABLE t")
    desk.once().says_not("tidemill sync")


def test_a_lost_table_of_windows_is_said_to_lack_the_closed_ones(place):
    desk = Desk(place, WINDOWS, BY_WINDOW)
    close_hours(desk, [0, 1])
    desk.sql("DROP TABLE t")
    desk.once().says("No sync brings back those of closed windows")


def test_a_check_does_not_wait_for_a_target_that_is_down(place):
    desk = Desk(place, table=TABLE + ', timeout = "1s"')
    desk.once(ticket(1))
    job = place.start("run", "j.lua")
    wait_until(lambda: desk.ask("health", "j", "--results").code == 0, "the job runs")
    with desk.locked():
        desk.add(ticket(2))
        job.wait_for_text("keeps trying")
        check("locked" in desk.sync("--check", code=1)["failed"], "the reason")
    wait_until(lambda: desk.ask("sync", "j", "--check").code == 0, "the target is back")


def test_rows_that_a_full_backlog_has_dropped_are_a_trouble_until_a_sync(place):
    desk = Desk(place, TOTALS, TABLE + ', backlog = "1MiB", when_full = "drop_oldest", timeout = "1s"')
    desk.once({"id": "first", "n": 1})
    job = place.start("run", "j.lua")
    wait_until(lambda: desk.ask("health", "j").code == 0, "the job runs")
    with desk.locked():
        for part in range(8):
            desk.add(*[{"id": f"{part}-{k:0100}", "n": 1} for k in range(3000)])
            wait_until(lambda: desk.records() == 3000 * (part + 1), "the file is read")
        job.wait_for_text("were dropped. `tidemill sync j sqlite:t`")
    desk.sync()
    check_equal(desk.rows("SELECT count(*) FROM t"), [(24001,)], "the rows")
    job.signal(15).wait().exits(0)
    desk.once().says_not("sync")
