"""Alerts with listed keys, with clear_hold, and after counts: random input in disorder, in several runs,
against a loop that looks at each millisecond; and lists that change."""
from __future__ import annotations

import collections
import json
import random

import pytest

import jobs
import stepping
from e2e_alerts import BY_CLOCK, T0, Rows, add, write_job
from harness import Place, check_equal

Record = tuple[int, int, int]  # key, time, value
NAMES = {"hold": "hold", "clear_hold": "clear_hold", "silent": "silent_after", "repeat": "repeat_every",
         "forget": "forget_after"}
JUDGED = "when = function(v) return v > 8 end, clear = function(v) return v < 4 end"
ROW = f"{{a.key, a.status, a.time - {T0}, a.since - {T0}, a.value or mill.null}}"


class Key:
    """What docs/reference/operators/alerts.md says of one key. Above 8 is bad, and below 4 good."""

    def __init__(self, rules: dict[str, int], listed: int | None) -> None:
        self.rules, self.is_listed = collections.defaultdict(int, rules), listed is not None
        self.rows: list[list[object]] = []
        self.status = "well" if self.is_listed else "unknown"
        self.last = self.since = self.told = listed or 0
        self.value: int | None = None
        self.good: int | None = None

    def become(self, status: str, row: str | None, now: int) -> None:
        self.good = self.good if status == self.status else None
        self.status = status
        if row:
            self.rows.append([row, now, self.since, self.value])
            self.told = now

    def record(self, now: int, value: int) -> None:
        self.last, self.value = now, value
        if self.status == "silent":
            self.become("well", "resolved", now)
        if self.status == "firing":
            self.good = None if value >= 4 else now if self.good is None else self.good
            if self.good is not None and not self.rules["clear_hold"]:
                self.become("well", "resolved", now)
        elif value <= 8:
            self.status = "well"
        elif self.status != "pending":
            self.status, self.since = "pending", now
            if not self.rules["hold"]:
                self.become("firing", "firing", now)

    def tick(self, now: int) -> None:
        def is_over(name: str, start: int | None) -> bool:
            return start is not None and self.rules[name] > 0 and now == start + self.rules[name]
        if is_over("forget", self.last) and not self.is_listed:
            self.become("unknown", "resolved" if self.status in ("firing", "silent") else None, now)
        if is_over("silent", self.last) and self.status != "unknown":
            self.since = self.last
            self.become("silent", "silent", now)
        if is_over("clear_hold", self.good):
            self.become("well", "resolved", now)
        if is_over("hold", self.since) and self.status == "pending":
            self.become("firing", "firing", now)
        if is_over("repeat", self.told) and self.status in ("firing", "silent"):
            self.become(self.status, self.status, now)


def wanted_rows(records: list[Record], end: int, rules: dict[str, int], listed: dict[int, int],
                slide: int = 0) -> dict[int, list[list[object]]]:
    """@param listed: from when each key should send  @param slide: of windows whose counts the records are"""
    by_key: dict[int, dict[int, list[int]]] = {key: {} for key in listed}
    for key, at, value in records:
        by_key.setdefault(key, {}).setdefault(at, []).append(value)
    found = {}
    for key, by_time in by_key.items():
        k, last = Key(rules, listed.get(key)), max([end, *by_time])
        for now in range(min([listed.get(key, end), *by_time]), last + 1):
            is_empty = slide and now < last and now - slide in by_time and k.status in ("pending", "firing")
            for value in by_time.get(now, [0] if is_empty else []):
                k.record(now, value)
            if now < last:
                k.tick(now)
        found[key] = k.rows
    return {key: rows for key, rows in found.items() if rows}


def run_in_parts(place: Place, chance: random.Random, records: list[Record]) -> dict[int, list[list[object]]]:
    """The first run ends before any record is due. -> the rows by key"""
    cuts = [0, 3, *sorted(chance.sample(range(4, len(records)), 2)), len(records)]
    for first, end in zip(cuts, cuts[1:]):
        add(place, *records[first:end])
        jobs.run_once(place, "job.lua", "--option", f"workers={chance.randint(1, 3)}",
                      *["--keep-open"] * (end < len(records))).exits(0).says_not("late")
    came = collections.defaultdict(list)
    for key, *row in map(json.loads, jobs.lines_out(place)):
        came[key].append(row)
    return came


def options_of(rules: dict[str, int]) -> str:
    return ", ".join([JUDGED, *(f"{NAMES[name]} = '{ms}ms'" for name, ms in rules.items() if ms)])


def check_rows(came: dict[int, list[list[object]]], wanted: dict[int, list[list[object]]]) -> None:
    check_equal(sorted(came), sorted(wanted), "keys with rows")
    for key, rows in wanted.items():
        check_equal(came[key], rows, f"the rows of key {key}")


@pytest.mark.parametrize("seed", (1, 2, 3, 4, 5, 6))
def test_listed_keys_and_clear_hold_give_the_rows_of_a_plain_loop(place: Place, seed: int) -> None:
    chance = random.Random(seed)
    rules = {name: chance.randint(*span) * (seed == 1 or chance.random() < 0.7) for name, span in
             {"hold": (2, 9), "clear_hold": (2, 30), "repeat": (30, 200), "forget": (151, 300)}.items()}
    rules["silent"] = chance.randint(40, 150)
    records = [(chance.randint(0, chance.choice((3, 3, 50))), 100 + n // 2 + chance.randint(0, 50),
                chance.choice((0, 0, 0, 2, 6, 12))) for n in range(3000)]
    times = {key: chance.randint(0, 900) for key in range(20, 70) if seed % 3 and chance.random() < 0.6}
    place.write("keys.csv", "k,since\n" + "".join(
        f"{key},{T0 + times[key] if key in times else ''}\n" for key in range(20, 70)))
    keys = ("mill.table('keys.csv', {key = 'k', types = {k = 'number'}}), keys_since = 'since'" if seed % 3
            else "{" + ", ".join(map(str, range(20, 70))) + "}")
    write_job(place, f"{options_of(rules)}, keys = {keys}", "max_delay = '50ms'", row=ROW,
              batch=f"max_records_per_batch = {(5000, 90)[seed % 2]}")
    first, end = min(r[1] for r in records), max(r[1] for r in records)
    check_rows(run_in_parts(place, chance, records),
               wanted_rows(records, end, rules, {key: times.get(key, first) for key in range(20, 70)}))


@pytest.mark.parametrize("case", ((1, 20, 20), (2, 40, 10), (3, 30, 30), (4, 20, 5)))
def test_a_window_without_records_counts_as_zero(place: Place, case: tuple[int, int, int]) -> None:
    seed, size, slide = case
    chance = random.Random(seed)
    rules = {"hold": (seed > 2) * slide, "clear_hold": (seed % 2) * 45, "repeat": (seed > 1) * 33}
    bursts = [(chance.randint(0, 5), at) for at in range(100, 3000, 25)]
    records = [(key, at + chance.randint(0, 20), 0) for key, at in bursts
               for _ in range(chance.randint(1, 25))]
    jobs.script(place, f"""
        job:file_stream('in', {{format = 'json', max_records_per_batch = {(5000, 70)[seed % 2]}}})
           :event_time('t', {{max_delay = '50ms'}}):key_by('k'):sliding('{size}ms', '{slide}ms'):count()
           :alert{{{options_of(rules)}}}:map(function(a) return {ROW} end):to_files('out')""")
    counts = collections.Counter((key, end - 1) for key, at, _ in records
                                 for end in range(at // slide * slide + slide, at + size + 1, slide))
    results = [(key, at, n) for (key, at), n in counts.items()]
    check_rows(run_in_parts(place, chance, records),
               wanted_rows(results, max(r[1] for r in records), rules, {}, slide))


@pytest.mark.gate("tumbling_1m_fill_0_count_filter_tostring_map_values_tonumber")
@pytest.mark.parametrize("case", (
    (":tumbling('1m'):avg('v')", "", "give the window fill, or the alert forget_after"),
    (":session('1m'):count()", "", "give the alert forget_after"),
    (":tumbling('1m'):count():filter(function() return true end)", "", "give the alert forget_after"),
    (":tumbling('1m', {fill = 0}):avg('v')", "", None),
    (":tumbling('1m', {fill = 0}):count():map_values(tonumber)", "", None),
    (":tumbling('1m', {fill = 0}):count():filter(tostring):map_values(tonumber)", "",
     "if filter at"),
    (":tumbling('1m', {fill = 0, fill_gaps_only = true}):count()", "", "give the alert forget_after"),
    (":tumbling('1m'):count_distinct('v')", "", None),
    (":tumbling('1m'):avg('v')", "forget_after = '1h'", None)))
def test_the_start_says_if_a_key_would_stay_firing(place: Place, case: tuple[str, str, str | None]) -> None:
    jobs.script(place, f"""job:file_stream('in', {{format = 'json'}}):event_time('t'):key_by('k'){case[0]}
        :alert{{{JUDGED}, {case[1]}}}:to_files('out')""")
    add(place)
    result = jobs.run_once(place).exits(0)
    if case[2]:
        result.says(case[2])
    else:
        result.says_not("stays firing")


@pytest.mark.gate
def test_the_warnings_about_joined_windows_name_the_join(place: Place) -> None:
    jobs.script(place, f"""local input = job:file_stream('in', {{format = 'json'}})
        local function counts() return input:event_time('t'):key_by('k'):tumbling('1m'):count() end
        counts():join(counts()):map_values(v -> v.left):alert{{{JUDGED}}}:to_files('out')""")
    add(place)
    jobs.run_once(place).exits(0).says("join: rows will be lost", "alert: if join at .* stays firing")


@pytest.mark.parametrize("case", ((0, True), (1, False)))
def test_it_is_said_if_no_record_reaches_the_listed_keys(place: Place, case: tuple[int, bool]) -> None:
    jobs.script(place, """job:file_stream('in', {format = 'json'}):event_time('t', {max_delay = '5s'})
        :key_by('k'):filter(function(_, e) return e.v == 1 end)
        :alert{silent_after = '10s', keys = {'a', 'b'}}:to_files('out')""")
    for time_ms in 0, 1000, 60000:
        add(place, ("x", time_ms, case[0]))
        said = jobs.run_once(place, "job.lua", "--keep-open").exits(0).err
        check_equal(said.count("and give keys_since"), int(case[1]), f"the messages at {time_ms}")
        check_equal(said.count("warning: alert"), 0, "warnings")


# --- changes ---

LISTED = "silent_after = '10s', keys = keys"
TABLE = "local keys = mill.table('keys.csv', {key = 'k'})"


def write_keys(place: Place, *lines: str) -> None:
    place.write("new.csv", "".join(f"{line}\n" for line in ("k,since", *lines)))
    (place / "new.csv").rename(place / "keys.csv")


def times_of(rows: Rows, field: str = "time") -> list[int]:
    return [row[field] - T0 for row in rows.new]


def test_keys_come_and_go_with_the_rows_of_the_table(place: Place) -> None:
    write_job(place, LISTED, before=TABLE)
    write_keys(place, "never,", "once,", "z,")
    rows = Rows(place)
    add(place, ("once", 0, 1), ("z", 9000, 1), ("z", 15000, 1))
    check_equal(rows.after_run(), ["never silent", "once silent"], "the first run")
    write_keys(place, "new,", "z,")
    check_equal(rows.after_run(), ["never resolved unlisted", "once resolved unlisted"], "the change")
    check_equal(times_of(rows), [15000, 15000], "its times")
    add(place, ("z", 24000, 1), ("z", 30000, 1))
    check_equal(rows.after_run(), ["new silent"], "later")
    check_equal((times_of(rows), times_of(rows, "since")), ([25000], [15000]), "time and since")


def test_a_later_time_in_the_table_postpones_a_key_and_an_overdue_key_is_silent_at_once(place: Place) -> None:
    write_job(place, LISTED + ", keys_since = 'since'", before=TABLE)
    write_keys(place, f"a,{T0}")
    rows = Rows(place)
    add(place, ("z", 15000, 1))
    check_equal(rows.after_run(), ["a silent"], "the first run")
    write_keys(place, f"a,{T0 + 20000}", f"b,{T0}")
    check_equal(rows.after_run(), ["a resolved changed", "b silent"], "the change")
    check_equal((times_of(rows), times_of(rows, "since")), ([15000, 15000], [0, 0]), "time and since")
    add(place, ("z", 24000, 1), ("z", 31000, 1))
    check_equal((rows.after_run(), times_of(rows)), (["a silent"], [30000]), "later")


def test_the_option_is_added_to_an_alert_and_removed_again(place: Place) -> None:
    rows = Rows(place)
    write_job(place, "silent_after = '10s'")
    add(place, ("old", 0, 1), ("z", 5000, 1))
    rows.after_run()
    write_job(place, "silent_after = '10s', keys = {'old', 'new'}")
    add(place, ("z", 14000, 1), ("z", 20000, 1))
    check_equal((rows.after_run(), times_of(rows)), (["new silent", "old silent"], [15000, 10000]), "with it")
    shown = place.run("state", "job", "alert", "new", "--json").exits(0).out
    check_equal(json.loads(shown)["value"], {"status": "silent", "since": T0 + 5000}, "the state")
    write_job(place, "silent_after = '10s'")
    check_equal(rows.after_run(), ["new resolved unlisted"], "without it")


@pytest.mark.gate("idle_50ms")
@pytest.mark.parametrize("timed", ("idle = '50ms'", BY_CLOCK))
def test_a_running_job_follows_its_table_while_all_input_is_silent(place: Place, timed: str) -> None:
    write_job(place, "silent_after = '200ms', keys = keys, when = function(v, k) return #keys[k].k > v end",
              timed, before=TABLE)
    write_keys(place, "a,", "b,")
    rows = Rows(place)
    add(place, ("a", 0, 5))
    job = stepping.start(place, "job.lua")
    check_equal(rows.after_batches(job, 9), [], "rows before 200 ms have passed")
    check_equal(rows.after_batches(job, 11), ["a silent", "b silent"], "rows")
    write_keys(place, "b,", "c,")
    check_equal(rows.after_batches(job, 3), ["a resolved unlisted"], "the change")
    check_equal(rows.after_batches(job, 12), ["c silent"], "later")
    check_equal(jobs.letters_of(place), [], "dead letters")


@pytest.mark.gate
def test_what_is_wrong_with_the_table_is_said(place: Place) -> None:
    write_job(place, LISTED + ", keys_since = 'since'", before=TABLE)
    write_keys(place, "1,soon", "2,")
    add(place, (1, 0, 1), (1, 11000, 1))
    jobs.run_once(place).exits(0).says("are strings, but the stream has numbers")
    letters = [(x["key"], b"has no time" in x["reason"]) for x in jobs.letters_of(place)]
    check_equal(letters, [(b"1", True)], "dead letters")
    write_job(place, LISTED + ", keys_since = 'from'", before=TABLE)
    jobs.run_once(place).exits(0).says('no column "from"')


@pytest.mark.gate("k_mill.number_123456789012345678901234_strings_but_the_strea",
                  "k_types_k_number_mill.decimal_1.5_numbers_but_the_stream_has")
@pytest.mark.parametrize("case", (
    ("'k'", "mill.decimal('1.5')", "strings, but the stream has decimals"),
    ("'k', types = {k = 'number'}", "mill.decimal('1.5')", "numbers, but the stream has decimals"),
    ("'k', types = {k = 'decimal'}", "1.5", "decimals, but the stream has numbers"),
    ("'k'", "mill.number('123456789012345678901234')", "strings, but the stream has numbers"),
    ("{'since', 'k'}", "{'x', 1.5}", "strings in their column 2, but the stream has numbers"),
    ("{'since', 'k'}", "'x'", "lists, but the stream has strings"),
    ("{'since', 'k'}, types = {k = 'number'}", "{'y', 2}", None)))
def test_keys_of_another_sort_are_said(place: Place, case: tuple[str, str, str | None]) -> None:
    jobs.script(place, f"""job:file_stream('in', {{format = 'json'}}):event_time('t')
        :key_by(function() return {case[1]} end)
        :alert{{silent_after = '10s', keys = mill.table('keys.csv', {{key = {case[0]}}})}}:to_files('out')""")
    write_keys(place, "1.5,x")
    add(place, (1, 0, 1))
    result = jobs.run_once(place).exits(0)
    if case[2]:
        result.says(case[2])
    else:
        result.says_not("count as different keys")


@pytest.mark.gate("+_9_clear_hold_1h_a_resolved_changed", "clear_hold_5s_a_resolved_cleared")
@pytest.mark.parametrize("case", (
    ("", "clear_hold = '1h'", []), ("", "clear_hold = '5s'", ["a resolved cleared"]),
    ("", "", ["a resolved changed"]),
    (" + 9", "clear_hold = '1h'", ["a resolved changed"])))
def test_a_change_judges_a_key_that_waits_for_clear_hold(
        place: Place, case: tuple[str, str, list[str]]) -> None:
    rows = Rows(place)
    write_job(place, "when = function(v) return v > 90 end, clear_hold = '30s'")
    add(place, ("a", 0, 92), ("a", 1000, 0), ("z", 10000, 0))
    check_equal(rows.after_run(), ["a firing"], "before")
    write_job(place, f"when = function(v) return v > 90{case[0]} end, {case[1]}")
    check_equal(rows.after_run(), case[2], "the change")
