"""What only grows is named, with what bounds it; and `health --results`. A manual clock makes
the days pass. The rules themselves are in tests/engine/runtime/run/growth."""
import datetime
import json
import os
import re
import subprocess
import urllib.request

import pytest

import stepping
from harness import Skip, check, check_equal

BEGIN_MS = int(datetime.datetime.fromisoformat(stepping.START[:-1] + "+00:00").timestamp() * 1000)
STEP_MS = 6 * 3600 * 1000
MIB = 2**20

HEAD = """local mill = require "tidemill.v2"
local job = mill.job("job", { batch = "6h", workers = 1, keep = false })
local events = job:file_stream("in", { format = "json" }):event_time("at", { idle = "forever" })
local byid, LIMIT = events:key_by("id"), mill.arg("limit")
local function keep(_, _, state) if not state.timing_out then state:update(1) end end
local function is_new(e) return e.n == 1 end
local function sink(stream) stream:to_files("out/" .. #job.nodes) end
"""
# For each state: the option that its trouble names, and a step that takes LIMIT for that option.
STATES = {
    "running": ("ttl", 'byid:running { ttl = LIMIT }:sum("n")'),
    "distinct": ("ttl", 'byid:running { ttl = LIMIT }:count_distinct("n")'),
    "latest": ("ttl", "byid:latest { ttl = LIMIT }"),
    "follower": ("ttl", 'byid:latest { ttl = LIMIT }:named("rows"):running():max("n")'),
    "with_state": ("timeout", "byid:map_with_state(keep, { timeout = LIMIT })"),
    "duplicates": ("within", 'events:drop_duplicates("id", { within = LIMIT })'),
    "match": ("within", 'byid:match({ { "a", is_new }, { "b", "done" } }, '
                        '{ within = LIMIT or "forever" })'),
    "alert": ("forget_after", "byid:alert { when = is_new, forget_after = LIMIT }"),
    "over": ("ttl", 'byid:over { rows = 3, ttl = LIMIT }:sum("n")'),
    "corrected": ("correct_for", 'byid:tumbling("1h", { correct_for = LIMIT or "forever" }):count()'),
    "filled": ("fill_for", 'byid:tumbling("1d", { fill = 0, fill_for = LIMIT }):count()'),
    "join_latest": ("ttl", 'byid:join_latest(LIMIT and byid:latest { ttl = LIMIT } or byid)'),
}


def write_job(place, *names):
    place.write("job.lua", HEAD + "".join(
        f'sink({STATES[name][1]}:named("{name}"){":changes()" * (name in CHANGING)})\n'
        for name in names) + "return job\n")
    (place / "in").mkdir(exist_ok=True)


CHANGING = {"running", "distinct", "latest", "follower", "corrected"}


def events_of(step, key=lambda number: number):
    return "".join(json.dumps({"id": f"k{key(step * 30 + i)}", "n": 1,
                               "at": BEGIN_MS + step * STEP_MS + i * 1000}) + "\n" for i in range(30))


def pass_days(job, days, **options):
    first = (job.now_ms() - BEGIN_MS) // STEP_MS
    for step in range(first, first + int(days * 4)):
        job.feed("in/events", events_of(step, **options))


def troubles(job, kind):
    return [t for t in job.ask("stats")["troubles"] if t["kind"] == kind]


def growing(job):
    """-> {the name of a state that only grows: its entry in `growth`}"""
    stats = job.ask("stats")
    names = {o["id"]: o["name"] for o in stats["operators"]}
    return {names[g["id"]]: g for g in stats["growth"] if g["only_grows"]}


def check_prints(place, command, pattern):
    text = place.run(command, "job").exits(0).out.decode()
    check(re.search(pattern, text), "{} does not print {}:\n{}", command, pattern, text)


def metrics(job):
    port = re.search(r"is at http://127.0.0.1:(\d+)/", job.err())[1]
    token = (job.data / "http.token").read_text().strip()
    request = urllib.request.Request(f"http://127.0.0.1:{port}/metrics",
                                     headers={"Authorization": f"Bearer {token}"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as answer:
        return answer.read().decode()


@pytest.mark.gate
def test_a_state_without_a_bound_is_named_within_a_week_across_restarts(place):
    write_job(place, "with_state")
    job = stepping.start(place, "job.lua")
    pass_days(job, 2)
    job.stop()
    job = stepping.start(place, "job.lua", at=None)
    pass_days(job, 2)
    job.kill()
    job = stepping.start(place, "--http", "0", "job.lua", at=None)
    pass_days(job, 1.5)
    check_equal(troubles(job, "state_grows"), [], "the troubles before the sixth day")
    pass_days(job, 1.5)
    said = (r"with_state. at job.lua:\d+: its state only grows: it has 8\d\d entries in [\d.]+ KiB, "
            r"and gains 120 entries and [\d.]+ KiB a day; set the option timeout")
    for command in ("stats", "why", "errors"):
        check_prints(place, command, said)
    text = metrics(job)
    check(re.search(r'(?m)^tidemill_state_only_grows\{.*option="timeout".*\} 1$', text)
          and 'tidemill_troubles{kind="state_grows"} 1' in text, "/metrics: {}", text)
    check_equal(len(re.findall("only grows", job.stop().err)), 1, "the warnings")

    job = stepping.start(place, "job.lua", at=None)
    check_equal(len(troubles(job, "state_grows")), 1, "the troubles right after a start")
    job.advance()
    place.run("reload", "--set", "limit=30d", "job").exits(0)
    check_equal(troubles(job, "state_grows"), [], "the troubles when the option is set")
    job.stop()


def test_each_kind_of_state_names_its_option(place):
    write_job(place, *STATES)
    job = stepping.start(place, "job.lua")
    pass_days(job, 8)  # the first daily window closes on the second day
    named = growing(job)
    check_equal({name: named.get(name, {}).get("option") for name in STATES},
                {name: option for name, (option, _) in STATES.items()}, "the options")
    check('it follows latest "rows" at job.lua' in named["follower"]["advice"], "{}", named["follower"])
    job.stop()


def test_each_of_these_options_ends_the_growth(place):
    write_job(place, *STATES)
    job = stepping.start(place, "--set", "limit=2d", "job.lua")
    pass_days(job, 20)
    states = job.ask("stats")["growth"]
    check(len(states) >= len(STATES), "{}", states)
    check_equal([g for g in states if g["only_grows"] or g["entries_per_day"] > 1], [], "what grows")
    job.stop().says_not("only grows")


def test_a_limit_that_is_still_filling_is_no_trouble(place):
    write_job(place, *STATES)
    job = stepping.start(place, "--set", "limit=30d", "job.lua")
    pass_days(job, 12)
    check_equal([g for g in job.ask("stats")["growth"] if g["entries_per_day"] < 50], [], "level")
    job.stop().says_not("only grows")


def test_a_fixed_set_of_keys_is_no_trouble(place):
    write_job(place, "running", "latest", "follower", "with_state", "duplicates", "over")
    job = stepping.start(place, "job.lua")
    pass_days(job, 12, key=lambda number: number % 400)
    job.stop().says_not("only grows")


@pytest.mark.parametrize("damage", [b"", b"garbage" * 9, None])
def test_a_damaged_history_or_a_fresh_start_begins_again(place, damage):
    write_job(place, "with_state")
    job = stepping.start(place, "job.lua")
    pass_days(job, 7)
    job.stop().says("only grows")
    if damage is not None:
        (job.data / "GROWTH").write_bytes(damage)
    job = stepping.start(place, *["--fresh"] * (damage is None), "job.lua", at=None)
    pass_days(job, 1)
    check_equal(troubles(job, "state_grows"), [], "the troubles")
    job.stop()


def test_a_job_that_runs_once_in_a_while_is_watched_too(place):
    """Its clock cannot be set, so the history comes from a manual clock that ends now."""
    write_job(place, "with_state")
    begin = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(days=7)
    job = stepping.start(place, "job.lua", at=begin.strftime("%Y-%m-%dT%H:%M:%SZ"))
    for step in range(23):
        job.feed("in/events", events_of(step))
    job.stop().says_not("only grows")
    place.append("in/events", "".join(events_of(step) for step in range(23, 29)))
    place.run("run", "--once", "--keep-open", "job.lua").exits(0).says("only grows")


# --- disks ----------------------------------------------------------------------------------------

@pytest.fixture
def small_disk(place):
    folder = place / "out"
    folder.mkdir()
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=40m,nr_inodes=2000", "none", folder],
                      capture_output=True, check=False).returncode != 0:
        raise Skip("this user cannot mount a small disk")
    yield folder
    subprocess.run(["umount", "-l", folder], check=True)


@pytest.mark.parametrize("what", ["bytes", "inodes"])
def test_the_days_until_the_disk_of_an_output_is_full(place, small_disk, what):
    write_job(place, "with_state")
    job = stepping.start(place, "--http", "0", "job.lua")

    def fill(days):
        """A fortieth of the disk each day. -> the days that are left, by statvfs"""
        for _ in range(days * 4):
            for i in range(1 if what == "bytes" else 12):
                name = f"other-{job.now_ms()}-{i}"
                (small_disk / name).write_bytes(bytes(MIB // 4 if what == "bytes" else 0))
            job.advance()
        free = os.statvfs(small_disk)
        return free.f_bavail * free.f_frsize / MIB if what == "bytes" else free.f_favail / 48

    def of_output():
        return [t["reason"] for t in troubles(job, "disk_fills") if "to_files" in t["operator"]]

    words = "is full in" if what == "bytes" else "has no inodes left in"
    left = fill(10)
    check_equal(of_output(), [], "the troubles")
    for command in ("stats", "why"):
        check_prints(place, command, rf"the disk of out/\d+ .*{words} {left:.0f} days")
    left = fill(20)
    check(f"{words} {left:.1f} days" in "".join(of_output()), "{} days: {}", left, of_output())
    name = "tidemill_disk_full_in_seconds" if what == "bytes" else "tidemill_disk_inodes_full_in_seconds"
    seconds = re.search(rf'(?m)^{name}\{{path="out/.*\}} (\S+)', metrics(job))[1]
    check(abs(float(seconds) / 86400 - left) < 0.01, "{} days, but {} s", left, seconds)
    for file in small_disk.glob("other-*"):
        file.unlink()
    check_equal(of_output(), [], "the troubles when there is room again")
    job.stop().says(words)
