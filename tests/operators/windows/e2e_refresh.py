"""Windows of events as producers of changing rows. While a function after them changes from run to
run, a reader that takes rows back has the rows of an independent computation, each as the right
version of the function has made it. A reader that appends sees nothing of that."""
import collections
import random
import time

import pytest

import fill_oracle
import jobs
import oracle
import stepping
import windows_oracle
from harness import SLOW, check, check_equal
from test_corrections import (CALLS, DELAY, VALUES, WINDOWS, check_same, feed, make_records,
                              rows_of, write_job)
from test_windows import PARSE

NAMES = ("sum", "distinct", "list", "top", "reduce", "summarize")
TAGGED = ":map_values(function(v) local n = {version} return {{n, v}} end):changes():named('{name}')"
RECORD_MS = 1_700_000_000_000


def readers(stream, name, version):
    return (f"local {name} = {stream}:named('{name}') {name}:to_files('plain/{name}')\n{name}"
            f"{TAGGED.format(version=version, name=name + '_changes')}:to_files('changes/{name}')\n")


def table_of(place, name):
    """{(key, start, end): [version, value]} after all changes. Each must take back what is there."""
    table = {}
    for change in oracle.part_rows(place / "changes" / name):
        window = change.get(b"window", {})
        at = (change[b"key"], window.get(b"start_ms"), window.get(b"end_ms"))
        check_equal(change.get(b"old"), table.pop(at, None), f"{name}: the old row of {at}")
        if change.get(b"new") is not None:
            table[at] = change[b"new"]
    return table


def check_table(place, name, wanted, what):
    check_same([[*at, row] for at, row in table_of(place, name).items()],
               [[*at, row] for at, row in wanted.items()], f"{name} {what}")


def run(place, chance, ends):
    return jobs.run_once(place, "job.lua", "--option", f"workers={chance.randint(1, 3)}",
                         *(() if ends else ("--keep-open",))).exits(0)


@pytest.mark.parametrize("case", [
    (kind, seed) for seed in range(10 if SLOW else 1)
    for kind in ("update", "uneven", "session", "tumbling")[:None if SLOW else 3]])
def test_a_changed_function_is_applied_to_the_windows_that_are_kept(place, case):
    kind, chance = case[0], random.Random(str(case))
    model, gap = WINDOWS[kind][1](), 12 if kind == "session" else 0
    rows, plain = {}, []
    for version in range(6):
        correct_for, ends = chance.choice((150, 250, 400)), chance.random() < 0.4
        if kind == "update" and version < 2:
            correct_for = None
        batch = [] if version == 3 else make_records(chance, version * 150, 150, 400)
        write_job(place, kind, correct_for,
                  "".join(readers(f"windows:{CALLS[name]}", name, version) for name in NAMES))
        feed(place, batch)
        run(place, chance, ends)
        gone = model.gone
        rows = {at: (version if at[2] > gone - gap else old, items)
                for at, (old, items) in rows.items()}
        results, _ = model.batch(batch, correct_for, ends)
        plain += results
        for key, start, end, items, _ in results:
            rows[key, start, end] = (version, items)
        rows = {at: row for at, row in rows.items() if row[1] is not None}
        for name in NAMES:
            check_table(place, name, {at: [old, VALUES[name](items)]
                                      for at, (old, items) in rows.items()}, f"after run {version}")
    for name in NAMES:
        check_same(oracle.part_rows(place / "plain" / name), rows_of(plain, VALUES[name]), name)
    check(len({old for old, _ in rows.values()}) > 1, "no window has expired")
    check_equal(jobs.letters_of(place), [], "dead letters")


@pytest.mark.gate("previous_False_0")
@pytest.mark.parametrize("case", [(fill, gaps_only, seed) for seed in range(10 if SLOW else 1)
                                  for fill, gaps_only in (("previous", False), (0, True))])
def test_a_changed_function_is_applied_to_filled_rows(place, case):
    (fill, gaps_only, _), chance = case, random.Random(str(case))
    stream = (f"keyed:tumbling('20ms', {{fill = {fill!r}, fill_for = '70ms', correct_for = '1h', "
              f"fill_gaps_only = {str(gaps_only).lower()}}}):sum()")
    sums = collections.Counter()
    for version in range(4):
        batch = [(b"k%d" % chance.randint(0, 5), 1000 + chance.randint(0, 300 * (version + 1)),
                  chance.randint(1, 99)) for _ in range(0 if version == 2 else 25)]
        jobs.script(place, PARSE.replace("@DELAY@", "0") + readers(stream, "sum", version))
        feed(place, batch)
        run(place, chance, True)
        for key, ms, value in batch:
            sums[key, ms // 20 * 20 + 20] += value
        wanted = fill_oracle.filled(sums, 20, fill, 70, max(end for _, end in sums), gaps_only)
        check_table(place, "sum", {(key, end - 20, end): [version, value]
                                   for (key, end), (value, _) in wanted.items()}, f"of run {version}")
    rows = oracle.part_rows(place / "plain/sum")
    check_equal(fill_oracle.table_of(rows), wanted, "the rows that were appended")
    check(len(set(map(repr, rows))) == len(rows), "a row came twice")


@pytest.mark.gate
def test_windows_that_closed_before_the_script_had_fill_keep_their_rows(place):
    for version, (fill, batch) in enumerate([("", [(b"a", 1000, 1), (b"a", 3000, 2)]),
                                             ("fill = 0, ", [(b"a", 4000, 3), (b"a", 6000, 4)])]):
        stream = f"keyed:tumbling('1s', {{{fill}correct_for = '1h'}}):sum()"
        jobs.script(place, PARSE.replace("@DELAY@", "0") + readers(stream, "sum", version))
        feed(place, batch)
        jobs.run_once(place).exits(0)
    check_equal({at[1]: row[1] for at, row in table_of(place, "sum").items()},
                {1000: 1, 3000: 2, 4000: 3, 5000: 0, 6000: 4}, "rows")


@pytest.mark.gate
def test_windows_that_closed_before_the_watermark_was_taken_back_keep_their_rows(place):
    for version, (batch, options) in enumerate([([(b"a", 1000, 1), (b"a", 3000, 2)], ()),
                                                ([(b"a", 500, 3)], ("--reset-time", "sum"))]):
        stream = "keyed:tumbling('1s', {emit = 'update'}):sum()"
        jobs.script(place, PARSE.replace("@DELAY@", "0") + readers(stream, "sum", version))
        feed(place, batch)
        jobs.run_once(place, "job.lua", *options).exits(0)
    check_equal({at[1]: row for at, row in table_of(place, "sum").items()},
                {0: [1, 3], 1000: [0, 1], 3000: [0, 2]}, "rows")


def test_a_new_reader_gets_the_sessions_that_are_kept_and_many_may_be_withdrawn_at_once(place):
    sessions = "local s = keyed:session('10ms', {correct_for = '1h'}):sum():named('s')\n"
    counted = "s:map_to_pair(function() return 'all', 1 end):running():sum():to_files('count')"
    times = range(1000, 61_000, 20)
    for reader, batch, wanted in [("s:to_files('plain')", times, []), (counted, [], [3000]),
                                  (counted, [ms + 10 for ms in times], [3000, 1])]:
        jobs.script(place, PARSE.replace("@DELAY@", "0") + sessions + reader)
        feed(place, [(b"a", ms, 1) for ms in batch])
        jobs.run_once(place).exits(0)
        counts = [count for _, count in oracle.part_rows(place / "count")] if wanted else []
        check_equal(counts[:1] + counts[1:][-1:], wanted, "the first and the last count")


# The clocks of Copenhagen change on the second day, which has 23 hours.
EXPIRING = {
    "days": "tumbling('1d', {zone = 'Europe/Copenhagen', correct_for = '1d'})",
    "days by key": "tumbling('1d', {zone = function() return 'Europe/Oslo' end, correct_for = '1d'})",
    "updated days": "tumbling('1d', {zone = 'Europe/Copenhagen', emit = 'update'})",
    "filled days": "tumbling('1d', {zone = 'Europe/Copenhagen', correct_for = '1d', fill = 0})",
    "sessions": "session('1h', {correct_for = '1d'})",
}


@pytest.mark.quick("filled_days")
@pytest.mark.gate("sessions")
@pytest.mark.parametrize("case", list(EXPIRING))
def test_the_ledger_forgets_the_windows_that_have_expired_and_the_reader_keeps_them(place, case):
    """A refresh comes with the fourth day, and reaches the one window that is still stored."""
    def write(version):
        jobs.script(place, PARSE.replace("@DELAY@", "0")
                    + readers(f"keyed:{EXPIRING[case]}:sum()", "sum", version))
    write(0)
    job, noon_ms, day_ms = stepping.start(place, "job.lua"), 1_711_796_400_000, 86_400_000
    for day in range(8):
        if day == 3:
            before = len(table_of(place, "sum"))
            write(1)
            place.run("reload", "job.lua").exits(0)
        job.feed("in/a", f"a {noon_ms + day * day_ms} {day}\n", 2)
    kept = [operator["changes"]["ledger_rows"] for operator in job.ask("stats")["operators"]
            if "changes" in operator]
    job.stop()
    rows = [row for _, row in sorted(table_of(place, "sum").items())]
    check_equal(rows, [[int(day >= before - 1), day] for day in range(before + 5)], "rows")
    check_equal(kept, [1], "entries of the ledger")


def write_running(place, body):
    jobs.script(place, PARSE.replace("@DELAY@", str(DELAY)) + body)


def test_running_gives_all_its_rows_with_their_times_to_a_changed_function(place):
    """The set of the key `large` grows until it has members, or a stored count."""
    chance, records, plain = random.Random(1), collections.defaultdict(list), []
    for version in range(5):
        body = "local all = keyed:running()\n"
        for name in NAMES:
            body += readers(f"all:{CALLS[name]}", name, version)
            body += (f"{name}:map_values(function() return {version} end):tumbling('1ms', "
                     f"{{emit = 'update'}}):max():changes():to_files('changes/{name}_at')\n")
        write_running(place, body)
        batch = [(b"k%d" % chance.randint(0, 30), chance.randint(1000, 9000), chance.randint(0, 3))
                 for _ in range(0 if version == 3 else 30)]
        batch += [(b"large", 1000 + version, chance.randint(0, 10**9))
                  for _ in range((3000, 2, 0, 0, 1)[version])]
        feed(place, batch)
        run(place, chance, True)
        for key, ms, value in batch:
            records[key].append((ms, value))
        plain += [(key, list(records[key])) for key in {key for key, _, _ in batch}]
        last = {key: max(items)[0] for key, items in records.items()}
        for name in NAMES:
            check_table(place, name, {(key, None, None): [version, VALUES[name](items)]
                                      for key, items in records.items()}, f"after run {version}")
            check_table(place, name + "_at", {(key, ms, ms + 1): version for key, ms in last.items()},
                        f"after run {version}")
    for name in NAMES:
        check_same(oracle.part_rows(place / "plain" / name),
                   [[key, windows_oracle.AGGREGATES[name](items)] for key, items in plain], name)


def test_a_reload_adds_readers_to_running_without_new_input(place):
    sums = "local sums = keyed:running():sum():named('sums') sums:to_files('plain')\n"
    total = ("sums:filter(function(_, v) return v > %d end):map_to_pair(function(_, v) "
             "return 'all', v end):running():sum():named('total'):to_files('total')\n")
    write_running(place, sums)
    job = stepping.start(place, "job.lua")
    job.feed("in/a", "".join(f"k{n} {RECORD_MS} {n}\n" for n in range(1, 11)))
    for body in (total % 0, total % 8):
        write_running(place, sums + body + "sums:top_keys(3):to_files('top')")
        place.run("reload", "job.lua").exits(0)
        job.advance(2)
    job.stop()
    check_equal(oracle.part_rows(place / "total"), [[b"all", 55], [b"all", 19]], "totals")
    check_same(oracle.part_rows(place / "top"), [[b"k8", 8], [b"k9", 9], [b"k10", 10]], "the top")
    check_equal(len(oracle.part_rows(place / "plain")), 10, "rows straight from running")


@pytest.mark.gate
def test_keys_that_were_stored_without_a_time_get_that_of_the_watermark(place):
    sums = "local sums = keyed:running():sum():named('sums') sums:to_files('plain')\n"
    timed = "sums:tumbling('1ms', {emit = 'update'}):sum():changes():to_files('changes/at')"
    write_running(place, sums)
    feed(place, [(b"a", 1000, 1), (b"b", 5000, 2)])
    jobs.run_once(place).exits(0)
    write_running(place, sums + timed)
    feed(place, [(b"b", 7000, 3)])
    jobs.run_once(place).exits(0).says("the keys were stored without one")
    check_table(place, "at", {(b"a", 5000 - DELAY, 5001 - DELAY): 1, (b"b", 7000, 7001): 5}, "")


@pytest.mark.parametrize("name", ["sum", "distinct"])
def test_a_key_that_the_clock_forgets_between_two_runs_is_withdrawn_without_input(place, name):
    jobs.script(place, "lines:map_to_pair(function(k) return k, 1 end):running {ttl = '200ms'}"
                       f":{name}():changes():to_files('changes/keys')")
    place.write("in/a", "a\n")
    jobs.run_once(place).exits(0)
    time.sleep(0.3)
    jobs.run_once(place).exits(0)
    check_equal([change.get(b"new") for change in oracle.part_rows(place / "changes/keys")],
                [1, None], "the versions of the row")


@pytest.mark.gate
def test_a_refresh_does_not_bring_back_a_key_that_its_batch_forgets(place):
    def write(version):
        jobs.script(place, "local all = lines:map_to_pair(function(k) return k, 1 end)"
                           ":running {ttl = '2s'}\n" + readers("all:sum()", "sum", version)
                           + readers("all:list()", "list", version), "batch = '1s'")
    write(0)
    job = stepping.start(place, "job.lua")
    job.feed("in/a", "a\n", 2)
    job.feed("in/a", "b\n")
    check_table(place, "sum", {(key, None, None): [0, 1] for key in (b"a", b"b")}, "before")
    write(1)
    place.run("reload", "job.lua").exits(0)
    job.advance()
    job.stop()
    check_table(place, "sum", {(b"b", None, None): [1, 1]}, "after the reload")
    check_table(place, "list", {(b"b", None, None): [1, [1]]}, "after the reload")
