"""States whose meaning has changed: the report, the trouble, the rebuild, and each refusal's advice.

The sums are checked against Python's, over the same records.
"""
import collections
import contextlib
import json
import re
import shlex
import signal
import sqlite3

import pytest

import oracle
import stepping
import web_server
from harness import check, check_equal, hear_sighup, wait_until
from watched import Watched

FILES = 'job:file_stream("in", { format = "json" })'
STDIN = 'job:stdin { format = "json" }'
TABLE = ':to_sqlite { file = "a.db", table = "a", key = "k", value = "v", create = true }'
PAIRS = 'src:map_to_pair(function(e) return e.user, e.cents end)'
TOTAL = PAIRS + ':running():sum():named("total")' + TABLE
WINDOWS = (PAIRS.replace("src", 'src:event_time("t", { idle = "never", unit = "ms" })')
           + ':tumbling("1m"):sum():named("spent"):to_files("out")')
VISITS = '\nsrc:key_by("user"):running():count():named("visits"):to_files("visits")'
REBUILDS = 'on_change = "rebuild"'


def doubled(body):
    return body.replace("e.cents", "2 * e.cents")


class Shop:
    """A record every 10 s of event time. One user buys only at the very beginning."""

    def __init__(self, place, body, options="", source=FILES):
        self.place, self.source, self.records, self.job = place, source, [], None
        (place / "in").mkdir()
        self.write(body, options)

    def write(self, body, options=""):
        self.place.write("job.lua", f'local mill = require "tidemill"\n'
                                    f'local job = mill.job("job", {{ {options} }})\n'
                                    f'local src = {self.source}\n{body}\nreturn job\n')

    def make(self, count):
        first = len(self.records)
        self.records += [{"t": 10000 * n, "user": f"u{n % 3}" if n else "early", "cents": n + 1}
                         for n in range(first, first + count)]
        return "".join(json.dumps(record) + "\n" for record in self.records[first:])

    def feed(self, count=4):
        self.place.write(f"in/{len(self.records):04}.json", self.make(count))
        if self.job:
            self.job.drain()

    def once(self, *words):
        return self.place.run("run", "--once", "--keep-open", *words, "job.lua")

    def step(self, *words, count=4):
        self.feed(count)
        return self.once(*words).exits(0)

    def start(self, *words):
        self.job = stepping.start(self.place, "job.lua", *words)
        self.job.advance()

    def reload(self, *words):
        return self.place.run("reload", "job", *words)

    def troubles(self):
        return [one["kind"] for one in json.loads(self.place.run("errors", "job", "--json").out)]

    def table(self):
        with contextlib.closing(sqlite3.connect(self.place / "a.db", timeout=30)) as db:
            return dict(db.execute("SELECT k, v FROM a"))

    def totals(self, factor=1, first=0):
        sums = collections.Counter()
        for record in self.records[first:]:
            sums[record["user"]] += factor * record["cents"]
        return dict(sums)

    def check_table(self, factor):
        if self.job:
            self.job.advance()
        check_equal(self.table(), self.totals(factor), "the totals")

    def check_windows(self, factor, size_ms, from_ms):
        """Closes all windows."""
        if self.job:
            self.job.stop()
        self.place.run("run", "--once", "job.lua").exits(0)
        wanted = collections.Counter()
        for r in self.records:
            wanted[r["user"], r["t"] // size_ms * size_ms] += factor * r["cents"]
        came = [((key.decode(), at[b"start_ms"]), value)
                for key, value, at in oracle.part_rows(self.place / "out")]
        check_equal(sorted(row for row in came if row[0][1] >= from_ms),
                    sorted(row for row in wanted.items() if row[0][1] >= from_ms), "the windows")
        return [row for row in came if row[0][1] < from_ms]


def advice_of(end, option):
    """-> the words of an option that a message advises"""
    found = re.search(rf"{option}( '[^']+'| [\w#]+)?", end.err + end.out.decode())
    check(found, "no {} in {}", option, end.describe())
    return shlex.split(found[0])[:1 if option == "--rebuild" else 2]


# --- the report and the trouble -------------------------------------------------------------------

def test_a_reload_says_what_has_changed_its_meaning(place):
    shop = Shop(place, TOTAL + VISITS)
    shop.start()
    shop.feed()
    shop.write(doubled(TOTAL) + VISITS)
    lines = shop.reload().exits(0).out.decode().splitlines()
    check_equal(lines[:2], [
        "! total (job.lua:4): its values changed: e.cents -> 2 * e.cents. 4 keys hold values of the"
        " old script.",
        "  --rebuild builds it again from the past, which reaches back to its first record."],
        "the report")
    check_equal(lines[3:], ["= visits: keeps its state"], "the rest")
    check_equal(shop.troubles(), ["state_mixed"], "the troubles")


def test_an_edited_key_is_not_blamed_on_an_aggregate(place):
    body = ('src:event_time("t", { unit = "ms" }):key_by(e -> e.user):tumbling("1m")'
            ':summarize { n = mill.count(e -> e.cents >= 2) }'
            ':alert { when = r -> r.n > 0 }:named("busy"):to_files("out")')
    shop = Shop(place, body, REBUILDS)
    shop.start()
    shop.feed(14)
    shop.write(body.replace("e.user", "e.user:upper()"), REBUILDS)
    report = shop.reload("--check").exits(0).out.decode()
    check('"n" of its values changed with an earlier step' in report, "the cause in {}", report)
    shop.write(body.replace("e.user", "e.user:lower()"), REBUILDS)
    report = shop.reload().exits(0).out.decode()
    check("= busy: keeps its state" in report, "a kept alert in {}", report)
    check("a rule has changed" not in report, "no changed rule in {}", report)


@pytest.mark.parametrize("option", ["--rebuild", "--keep-state", "--reset-state"])
def test_a_mixed_state_is_a_trouble_until_its_advice_is_followed(place, option):
    shop = Shop(place, TOTAL)
    shop.step()
    shop.write(doubled(TOTAL))
    words = advice_of(shop.step().says("warning: ! total"), option)
    shop.start()
    check_equal(shop.troubles(), ["state_mixed"], "the troubles after a restart")
    shop.reload(*words).exits(0)
    check(b"finds no state" in shop.reload("--rebuild").exits(0).out, "nothing is left to rebuild")
    keeps_stale_rows = option == "--reset-state"
    check_equal(shop.troubles(), ["output_out_of_sync"] * keeps_stale_rows, "the troubles")
    shop.feed()
    mixed = collections.Counter(shop.totals()) + collections.Counter(shop.totals(first=4))
    wanted = {"--rebuild": shop.totals(2), "--keep-state": dict(mixed),
              "--reset-state": {"early": 1, **shop.totals(2, first=8)}}
    check_equal(shop.table(), wanted[option], "the totals")


@pytest.mark.gate
def test_mixed_windows_are_a_trouble_until_they_have_closed(place):
    shop = Shop(place, WINDOWS)
    shop.start()
    shop.feed()
    shop.write(doubled(WINDOWS))
    shop.reload().exits(0)
    shop.feed(2)
    check_equal(shop.troubles(), ["state_mixed"], "the troubles before the window's end")
    shop.feed(1)
    check_equal(shop.troubles(), [], "the troubles")


@pytest.mark.gate
def test_an_empty_state_is_mixed_if_old_values_wait_before_it(place):
    body = TOTAL.replace("src", 'src:event_time("t", { max_delay = "1m", idle = "never" })')
    body = body.replace(":running()", ":in_time_order():running()")
    shop = Shop(place, body)
    shop.step()
    shop.write(doubled(body))
    shop.step(count=12).says("! total")
    shop.step()
    place.run("run", "--once", "--rebuild", "job.lua").exits(0)
    shop.check_table(2)


@pytest.mark.gate
def test_a_later_rebuild_knows_that_the_times_had_changed(place):
    body = "local timed = " + WINDOWS.replace(":map_to_pair", "\ntimed:map_to_pair") + (
        '\ntimed:key_by("user"):tumbling("1m"):count():named("visits"):to_files("visits")')
    shop = Shop(place, body.replace('"t"', "function(e) return e.t + 6e6 end"))
    shop.step()
    shop.write(body)
    shop.step("--keep-state", "visits").says("! spent")
    shop.once("--rebuild").exits(0)
    shop.step()
    shop.check_windows(1, 60000, from_ms=0)


@pytest.mark.parametrize("how", ["stopped", "killed", "running"])
def test_other_code_that_gives_the_same_is_no_change(place, how):
    shop = Shop(place, TOTAL, 'on_change = "refuse"')
    shop.start()
    shop.feed()
    if how != "running":
        shop.job.stop() if how == "stopped" else shop.job.kill()
    shop.write(TOTAL.replace("e.cents", "math.max(e.cents, 0)"), 'on_change = "refuse"')
    end = (shop.reload() if how == "running" else shop.once()).exits(0)
    check("gives the same results on the latest records" in end.err + end.out.decode(), "{}", end.describe())


def test_the_records_of_earlier_runs_stay_in_the_sample(place):
    shop = Shop(place, TOTAL)
    shop.step()
    shop.step()
    shop.write(TOTAL.replace("e.cents", "math.max(e.cents, 2)"))
    shop.step().says("! total")


def test_a_check_that_no_longer_fails_is_reported_as_a_rule(place):
    shop = Shop(place, TOTAL.replace("return", "if e.cents == 2 then error('odd') end return"))
    shop.step()
    shop.write(TOTAL)
    shop.step().says("a rule has changed").says_not("!")


def test_reset_state_empties_only_at_the_first_start_that_has_it(place):
    shop = Shop(place, TOTAL)
    shop.step()
    shop.step("--reset-state", "total").says("total: its state is emptied")
    shop.step("--reset-state", "total").says("the previous start had this option too")
    check_equal(shop.table(), {"early": 1, **shop.totals(first=4)}, "the totals")
    shop.write(doubled(TOTAL), 'on_change = "refuse"')
    shop.once("--reset-state", "total").exits(0).says("total: its state is emptied")
    shop.once("--reset-state", "totl").exits(2).says("total")


BY_USER = 'src:filter(function(e) return e.cents % 2 == {} end):map_to_pair({})'
CENTS = "function(e) return e.user, e.cents end"
HIDDEN = {  # the stream before a running sum, and the edit
    "one stream of a union": (f"{BY_USER.format(0, CENTS)}:union({BY_USER.format(1, CENTS)})",
                              "e.cents end))", "-e.cents end))"),
    "the condition of emit": ("src:flat_map_to_pair(function(e, emit) if e.cents > 2 then "
                              "emit(e.user, 1) else emit(e.user, 0) end end)", "> 2", "> 1"),
    "the list of flat_map": ("src:flat_map(function(e) return mill.json.decode('[1]') end)"
                             ":map_to_pair(function() return 'k', 1 end)", "[1]", "[1, 1]"),
    "insert under another name": (
        "local push = table.insert\nsrc:key_by('user'):flat_map_values(function(e) local t = {} "
        "push(t, e.cents) return t end)", "e.cents", "e.t"),
    "a function of mill": (PAIRS.replace("e.user", "mill.upper(e.user)"), "upper", "lower"),
    "the key of mill.hmac": (
        'local sign = mill.hmac("k1")\n' + PAIRS.replace("e.user", "sign(e.user)"), "k1", "k2"),
    "a network": ('local net = mill.network("10.0.0.0/8")\n'
                  + PAIRS.replace("e.user", 'tostring(net:contains("10.1.1.1"))'), '"10.0', '"11.0'),
    "a new branch for a text that no recent record has": (
        PAIRS, "e.cents", "e.user == 'rare' and 0 or e.cents"),
    "a branch that no recent record takes": (
        PAIRS.replace("e.cents", "e.user == 'rare' and e.cents or 0"), "e.cents", "e.cents / 100"),
}


@pytest.mark.parametrize("where", HIDDEN)
def test_a_change_is_found_that_is_easy_to_miss(place, where):
    body, old, new = HIDDEN[where]
    shop = Shop(place, body + ":running():sum():print()")
    shop.step()
    shop.write(body.replace(old, new) + ":running():sum():print()")
    shop.step().says("warning: ! running_sum")


@pytest.mark.gate
def test_drop_state_holds_for_an_operator_that_only_has_another_name(place):
    shop = Shop(place, TOTAL)
    shop.step()
    shop.write(TOTAL.replace('"total"', '"again"') + VISITS)
    shop.step("--drop-state", "total").says('"total" is dropped')
    check_equal(shop.table(), {"early": 1, **shop.totals(first=4)}, "the totals")


# --- rebuilding -----------------------------------------------------------------------------------

@pytest.mark.parametrize("how", ["run", "reload", "reload of a stopped job", "attach", "SIGHUP", "undo"])
def test_a_rebuild_gives_the_totals_of_a_fresh_run(place, how):
    shop = Shop(place, (doubled(TOTAL) if how == "undo" else TOTAL) + VISITS)
    shop.step()
    shop.step()
    shop.write((TOTAL if how == "undo" else doubled(TOTAL)) + VISITS, REBUILDS * (how == "SIGHUP"))
    if how == "run":
        shop.once("--rebuild").exits(0).says("to_sqlite a: 4 keys get their right rows")
    elif how == "reload of a stopped job":
        shop.reload("--rebuild").exits(0).says("rebuilt in batch 3, from batch 1")
    elif how == "undo":
        shop.start()
        place.run("undo", "job", "--rebuild").exits(0)
    else:
        shop.job = stepping.start(place, "--stored", 1, "job.lua", preexec_fn=hear_sighup,
                                  start_new_session=True)
        shop.job.advance()
        if how == "SIGHUP":
            shop.job.signal(signal.SIGHUP).wait_for_text("reloaded .*job.lua")
        elif how == "attach":
            place.run("attach", "job", "-e", "reload { rebuild = true }").exits(0)
        else:
            shop.reload("--rebuild").exits(0)
    shop.check_table(2)
    shop.feed() if shop.job else shop.step()
    shop.check_table(2)
    place.run("history", "job", "--check").exits(0)


@pytest.mark.gate
def test_an_output_behind_a_kept_state_is_corrected(place):
    body = TOTAL.replace(TABLE, ':updates():map_with_state(function(k, v, state)\n'
                         'state:update(true) return k, v end, { gives = "pairs" }):named("seen")'
                         + TABLE)
    shop = Shop(place, body)
    shop.step()
    shop.write(doubled(body))
    shop.step("--rebuild").says("to_sqlite a: .* right row")
    shop.check_table(2)


def test_saving_a_watched_script_rebuilds(place):
    shop = Shop(place, TOTAL)
    shop.feed()
    source = f"local src = {FILES}\n"
    job = Watched(place, source + TOTAL, "--watch", options=REBUILDS)
    wait_until(lambda: "CREATE TABLE" in job.running.err(), "the records are read")
    job.write(source + doubled(TOTAL))
    job.running.wait_for_text(r"(?s)~ total .*keys get their right rows.*reloaded job.lua")
    wait_until(lambda: shop.table() == shop.totals(2), "the totals are right")


def test_check_says_what_a_rebuild_would_do_and_changes_nothing(place):
    shop = Shop(place, TOTAL)
    shop.start()
    shop.feed()
    shop.write(doubled(TOTAL))
    shop.reload("--rebuild", "--check").exits(0).says("4 keys get their right", "would begin with")
    shop.feed()
    shop.check_table(1)


def test_windows_are_rebuilt_from_the_oldest_open_one(place):
    shop = Shop(place, WINDOWS)
    shop.start()
    for _ in range(4):
        shop.feed()
    shop.write(doubled(WINDOWS))
    shop.reload("--rebuild").exits(0).says("from batch 5 ", "to_files out: gets no correction",
                                           "earlier rows stay")
    shop.feed()
    closed = shop.check_windows(2, 60000, from_ms=120000)
    check_equal(sum(value for _, value in closed), sum(range(1, 13)), "the closed windows")


def test_smaller_windows_give_what_the_larger_one_had_not_given(place):
    shop = Shop(place, WINDOWS.replace('"1m"', '"2m"'))
    for _ in range(5):
        shop.step()
    shop.write(WINDOWS.replace('"1m"', '"20s"'))
    shop.once(*advice_of(shop.once().exits(3), "--rebuild")).exits(0)
    shop.step()
    shop.check_windows(1, 20000, from_ms=120000)


def test_a_new_state_is_filled_from_the_past(place):
    shop = Shop(place, VISITS, REBUILDS)
    shop.step()
    shop.write(VISITS + "\n" + TOTAL, REBUILDS)
    shop.step().says(r"\+ total .*It is built from the past")
    shop.check_table(1)


def test_a_state_that_was_reset_does_not_get_its_records_back(place):
    other = "\n" + TOTAL.replace('"total"', '"all"').replace(TABLE, ':to_files("all")')
    shop = Shop(place, TOTAL + other)
    shop.step()
    shop.step("--reset-state", "total")
    shop.write(doubled(TOTAL + other))
    shop.step("--rebuild").says("from batch 1 ")
    check_equal(shop.table(), {"early": 2, **shop.totals(2, first=4)}, "the totals")


def test_a_rebuild_sends_nothing_to_a_webhook(place):
    with web_server.serve() as server:
        body = TOTAL.replace(TABLE, f':to_http {{ url = "{server.url}" }}')
        shop = Shop(place, body)
        shop.step()
        count = len(server.requests)
        shop.write(doubled(body))
        shop.once("--rebuild").exits(0).says("4 missing rows are not sent.*a rebuild sends it noth")
        check_equal(len(server.requests), count, "the requests")


# --- beyond the past ------------------------------------------------------------------------------

def with_short_past(place, body):
    """The past has only the last 4 of 16 records."""
    shop = Shop(place, body)
    for _ in range(3):
        shop.step("--option", "keep=false")
    shop.step()
    return shop


def test_files_before_the_past_are_read_again(place):
    shop = with_short_past(place, TOTAL)
    for factor in (2, 3):
        shop.write(TOTAL.replace("e.cents", f"{factor} * e.cents"))
        shop.once("--rebuild").exits(0).says("12 records from before the past were read again")
        shop.check_table(factor)
        shop.step()
        shop.check_table(factor)


@pytest.mark.quick("the_oldest_is_gone")
@pytest.mark.parametrize("files", ["all are there", "the oldest is gone"])
def test_a_window_that_began_before_the_past_is_whole(place, files):
    body = WINDOWS.replace('"1m"', '"100s"')
    shop = with_short_past(place, body)
    if files == "the oldest is gone":
        (place / "in/0000.json").unlink()
    shop.write(doubled(body))
    shop.step("--rebuild").says("were read again")
    shop.check_windows(2, 100000, from_ms=100000)


@pytest.mark.gate("received_input")
@pytest.mark.parametrize("what", ["files", "a window", "received input"])
def test_a_rebuild_without_its_input_says_what_is_missing(place, what):
    body = WINDOWS.replace('"1m"', '"10m"') if what == "a window" else TOTAL
    if what == "received input":
        shop = Shop(place, body, source=STDIN)
        for words in (["--option", "keep=false"], []):
            with open(place.write("piped", shop.make(4))) as piped:
                place.run("run", "--once", *words, "job.lua", stdin=piped).exits(0)
    else:
        shop = with_short_past(place, body)
        (place / "in/0000.json").unlink()
    missing = "is not kept" if what == "received input" else r"1 file of in/? with \d+ \w+ is gone"
    shop.write(doubled(body))
    refusal = shop.reload("--rebuild").exits(3).says("cannot rebuild: ", missing)
    shop.once("--rebuild").exits(0).says("cannot rebuild, so the job goes on", missing, "! ",
                                         "It was not built again")
    shop.once("--rebuild", *advice_of(refusal, "--keep-state")).exits(0).says_not("! ", "cannot")


def test_a_script_that_fails_for_all_records_rebuilds_nothing(place):
    shop = Shop(place, TOTAL)
    shop.step()
    shop.write(TOTAL.replace("e.cents", "e.cnets / 100"))
    shop.reload("--rebuild").exits(3).says("all 4 records fail")
    shop.check_table(1)


def test_the_recent_records_go_with_the_past(place):
    shop = Shop(place, TOTAL)
    shop.step()
    check((place / ".tidemill/job/past/recent").exists(), "they are kept")
    shop.step("--option", "keep=false")
    check(not (place / ".tidemill/job/past").exists(), "they are gone")


# --- refusals -------------------------------------------------------------------------------------

MIGRATING = ('src:key_by("user"):map_with_state(function(k, e, s) s:update((s:get() or 0) + e.cents)'
             ' return k, s:get() end, { gives = "pairs", version = 1 }):named("total")' + TABLE)
REFUSED = {  # the script before, the script after, its options
    "refuse": (TOTAL, doubled(TOTAL), 'on_change = "refuse"'),
    "another kind": (TOTAL.replace(":sum", ":max"), doubled(TOTAL), ""),
    "another version": (MIGRATING, doubled(MIGRATING).replace("= 1", "= 2"), ""),
    "another name": (TOTAL.replace('"total"', '"spent"'), doubled(TOTAL), ""),
}
ADVICE = [(what, "--rebuild") for what in REFUSED] + [
    ("refuse", "--keep-state"), ("refuse", "--reset-state"), ("another kind", "--reset-state"),
    ("another version", "--reset-state"), ("another name", "--drop-state")]


@pytest.mark.parametrize("case", [
    f"{how}, {what}, {option}" for what, option in ADVICE for how in ("run", "reload")])
def test_the_advice_of_a_refusal_works(place, case):
    how, what, option = case.split(", ")
    before, after, options = REFUSED[what]
    shop = Shop(place, before)
    shop.step()
    if how == "reload":
        shop.start()
    shop.write(after, options)
    give = shop.reload if shop.job else shop.once
    give(*advice_of(give().exits(3), option)).exits(0)
    if shop.job:
        shop.feed()
    else:
        shop.step()
    mixed = collections.Counter(shop.totals()) + collections.Counter(shop.totals(first=4))
    wanted = {"--rebuild": shop.totals(2), "--keep-state": dict(mixed)}
    check_equal(shop.table(), wanted.get(option, {"early": 1, **shop.totals(2, 4)}), "the totals")


@pytest.mark.quick
def test_a_job_without_a_past_is_not_advised_to_rebuild(place):
    shop = Shop(place, TOTAL, "keep = false")
    shop.start()
    shop.feed()
    shop.write(doubled(TOTAL), "keep = false")
    end = shop.reload("--rebuild").exits(3).says("keeps no past").says_not("--rebuild")
    shop.reload("--rebuild", *advice_of(end, "--reset-state")).exits(0)


@pytest.mark.gate
def test_a_new_state_that_could_not_be_filled_is_filled_later(place):
    shop = Shop(place, VISITS)
    shop.step("--allow", "io")
    shop.write(VISITS + "\n" + TOTAL)
    shop.step("--rebuild", "--allow", "io").says("cannot rebuild")
    shop.once("--rebuild", "--allow", "io", "--run-unsafe").exits(0)
    shop.check_table(1)


def test_a_script_that_allows_io_is_rebuilt_with_consent(place):
    shop = Shop(place, TOTAL)
    shop.step("--allow", "io")
    shop.write(doubled(TOTAL))
    shop.once("--rebuild", "--allow", "io").exits(0).says("cannot rebuild.*add --run-unsafe")
    shop.once("--rebuild", "--allow", "io", "--run-unsafe").exits(0)
    shop.check_table(2)


# --- a repair after a rebuild ---------------------------------------------------------------------

def rebuild_doubled(place):
    """Batches 1 and 2 have records, and batch 3 is the rebuild."""
    shop = Shop(place, TOTAL, REBUILDS)
    shop.step()
    shop.step()
    shop.write(doubled(TOTAL), REBUILDS)
    shop.step()
    return shop


def advised_since(end):
    return re.search(r"use (--since batch:\d+)", end.err + end.out.decode())[1].split()


@pytest.mark.parametrize("since, body, factor", [
    ("batch:3", TOTAL, 1), ("batch:2", doubled(TOTAL), 2)], ids=["reverted", "kept"])
def test_a_repair_must_go_back_as_far_as_a_rebuild(place, since, body, factor):
    shop = rebuild_doubled(place)
    shop.write(body, REBUILDS)
    words = advised_since(shop.reload("--since", since, "--yes").exits(3))
    check_equal(advised_since(place.run("diff", "job", "--since", since)), words, "diff's advice")
    shop.check_table(2)
    shop.reload(*words, "--yes").exits(0)
    shop.check_table(factor)


def test_a_running_job_is_not_repaired_from_the_time_of_a_rebuild(place):
    shop = Shop(place, TOTAL, REBUILDS)
    shop.start()
    shop.feed()
    shop.write(doubled(TOTAL), REBUILDS)
    shop.reload().exits(0)
    place.run("advance", "job", "20s").exits(0)
    shop.feed()
    shop.write(TOTAL, REBUILDS)
    words = advised_since(shop.reload("--since", "2026-01-01T00:00:15Z", "--yes").exits(3))
    shop.reload(*words, "--yes").exits(0)
    shop.check_table(1)


def test_a_repair_from_well_after_a_rebuild_runs_with_a_note(place):
    shop = rebuild_doubled(place)
    shop.step()
    shop.write(TOTAL, REBUILDS)
    end = shop.reload("--since", "batch:5", "--yes").exits(0)
    check_equal(advised_since(end), ["--since", "batch:1"], "the note's advice")
    mixed = collections.Counter(shop.totals(2)) - collections.Counter(shop.totals(first=12))
    check_equal(shop.table(), dict(mixed), "the totals")


def test_an_earlier_rebuild_does_not_hide_a_later_one(place):
    shop = Shop(place, f"{TOTAL}\n{WINDOWS}", REBUILDS)
    shop.step()
    right = f"{doubled(TOTAL)}\n{WINDOWS}"
    shop.write(right, REBUILDS)
    for _ in range(4):
        shop.step(count=10)
    shop.write(doubled(f"{TOTAL}\n{WINDOWS}"), REBUILDS)
    shop.step()
    shop.write(right, REBUILDS)
    end = shop.reload("--since", "batch:7", "--yes").exits(3).says("the rebuild in batch 7")
    shop.reload(*advised_since(end), "--check").exits(0)


def test_a_repair_keeps_rebuilt_values_on_request(place):
    shop = rebuild_doubled(place)
    shop.reload("--since", "batch:3", "--check").exits(0)
    shop.write(TOTAL, REBUILDS)
    words = advice_of(shop.reload("--since", "batch:3", "--yes").exits(3), "--keep-state")
    shop.reload("--since", "batch:3", "--yes", *words).exits(0)
    mixed = collections.Counter(shop.totals(2)) - collections.Counter(shop.totals(first=8))
    check_equal(shop.table(), dict(mixed), "the totals")


def test_undo_repairs_all_that_was_rebuilt(place):
    shop = rebuild_doubled(place)
    place.run("undo", "job", "--repair", "--yes").exits(0)
    shop.check_table(1)


def test_a_repair_from_before_a_rebuild_reverts_it(place):
    shop = rebuild_doubled(place)
    shop.write(TOTAL, REBUILDS)
    shop.reload("--since", "batch:2", "--yes").exits(0)
    shop.check_table(1)


def test_a_sample_without_rows_of_a_table_does_not_keep_the_old_ones_in_a_join(place):
    def run(value, second, *records):
        place.write("job.lua", f"""local job = require("tidemill.v2").job("job")
            local timed = {FILES}:event_time("t", {{ unit = "s", max_delay = "1s" }})
            timed:filter(|e| -> e.ask):key_by("ask"):join_latest(timed:filter(|e| -> e.op)
               :debezium {{ key = "id" }}:map_values(|r| -> {value}))
               :map(|_, v| -> v.right):to_stdout()
            return job""")
        records += ({"ask": 1, "t": second}, {"ask": 1, "t": second + 5})
        place.write(f"in/{second}", "".join(json.dumps(r) + "\n" for r in records))
        return place.run("run", "--once", "--keep-open", "job.lua").exits(0).out.split()[-1]

    run("r.name .. r.id", 10, {"op": "c", "after": {"id": 1, "name": "a"}, "t": 1})
    for second in (20, 30):  # these push the row out of the sample
        run("r.name .. r.id", second, *[{"t": second - 1}] * 9000)
    check_equal(run("r.name .. 0 .. r.id", 40), b'"a01"', "the row after the edit")
