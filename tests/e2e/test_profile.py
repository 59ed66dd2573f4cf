"""`tidemill profile`: a function that is far heavier than the rest leads the lists, and the job
stays as it was."""
import json
import signal

import pytest

import control
import jobs
from harness import check, check_equal, processor_s, wait_until

SCRIPT = """local job = require("tidemill").job("job", {batch = "50ms", workers = 2})
local function heavy(n)
   for i = 1, 50000 do n = math.sin(n + i) end
   return n
end
job:%s
   :map(function() return 1 end)
   :map(function(n) return heavy(n) + 1 end):named("heavy")
   :to_files("out")
return job
"""
FILES = 'text_file_stream("in")'
RATE = "rate_stream({rows_per_second = 300, max_records_per_batch = 20})"  # short under load too


def check_heavy(end, compiled=1):
    profile = json.loads(end.exits(0).out)
    check_equal(round(sum(row["share"] for row in profile["work"]), 6), 1, "the sum of shares")
    check_equal(profile["work"][0]["work"], "script", "the largest work")
    check_equal(profile["operators"][0]["operator"], 'map "heavy" at job.lua:8', "the operator")
    line = profile["lines"][0]
    check_equal((line["path"], line["line"], line["text"][:5], round(line["compiled"])),
                ("job.lua", 3, "for i", compiled), "the line")
    return profile


def start(place, source):
    place.write("job.lua", SCRIPT % source)
    running = place.start("run", "job.lua")
    control.wait_for_job(jobs.data_of(place))
    return running


def sample(place, running):
    """Begin a profile, and wait until the job has worked for half a second."""
    profile = place.start("profile", "job", "--seconds", 3600, "--json")
    profile.wait_for_text("sampling job")
    begin = processor_s(running.pid)
    wait_until(lambda: processor_s(running.pid) > begin + 0.5, "work of the job")
    return profile


@pytest.mark.parametrize("jit", ("on", "off"))
def test_a_script_is_profiled_and_leaves_nothing(place, jit):
    place.write("job.lua", SCRIPT % FILES)
    place.write("in/1", "line\n" * 300)
    end = place.run("profile", "--once", "--json", "--jit", jit, "job.lua")
    check_equal(check_heavy(end, jit == "on")["records"], 300, "records")
    check_equal(sorted(path.name for path in place.folder.iterdir()), [".run", "in", "job.lua"],
                "files")


def test_a_running_job_is_profiled_until_ctrl_c(place):
    running = start(place, RATE)
    first = sample(place, running)
    second = sample(place, running)  # it takes over
    check(b"another profile of this job has begun" in first.wait().exits(0).out, "it is not told")
    check_heavy(second.signal(signal.SIGINT).wait())
    running.signal(signal.SIGTERM).wait().exits(0).says_not("error")


def test_an_idle_job_is_called_so(place):
    place.write("in/1", "")
    start(place, FILES)
    profile = json.loads(place.run("profile", "job", "--seconds", 0.1, "--json").exits(0).out)
    check_equal((profile["records"], profile["lines"]), (0, []), "records and lines")
    check(profile["cpu_seconds"] >= 0.2 or "nearly idle" in profile["notes"][0], "no note")


@pytest.mark.quick
def test_a_call_is_stopped_at_its_deadline_while_it_is_sampled(place):
    place.write("job.lua", """local job = require("tidemill").job("job", {deadline = "300ms"})
job:text_file_stream("in"):map(function(line)
   while line == "stuck" do end
   return line
end):to_files("out")
return job
""")
    place.write("in/1", "a\n" * 200 + "stuck\n")
    profile = json.loads(place.run("profile", "--once", "--json", "job.lua").exits(0).out)
    check_equal(profile["lines"][0]["line"], 3, "the line")


@pytest.mark.quick
def test_a_source_that_gives_nothing_in_a_trial_is_named(place):
    place.write("job.lua", SCRIPT % "stdin()")
    out = place.run("profile", "--once", "job.lua").exits(0).out
    check(b"stdin at job.lua:6 gives no records here" in out, "it printed {}", out)


@pytest.mark.gate
def test_a_rate_stream_ends_as_in_a_run_with_once(place):
    place.write("job.lua", SCRIPT % "rate_stream({rows = 5})")
    profile = json.loads(place.run("profile", "--once", "--json", "job.lua").exits(0).out)
    check_equal(profile["records"], 5, "records")
    place.write("job.lua", SCRIPT % RATE)
    place.run("profile", "--once", "job.lua").exits(1).says("would run forever")


def test_records_that_fail_in_a_trial_are_told(place):
    place.write("job.lua", """local job = require("tidemill").job("job")
job:text_file_stream("in"):map(function(line) return line + 1 end):to_files("out")
return job
""")
    place.write("in/1", "1\n" * 200 + "a\nb\n")
    notes = json.loads(place.run("profile", "--once", "--json", "job.lua").exits(0).out)["notes"]
    check(notes[0].startswith("2 of the records failed") and "job.lua:2" in notes[0], "{}", notes)


@pytest.mark.gate
def test_all_records_pass_a_lookup(place):
    place.write("job.lua", """local job = require("tidemill").job("job", {max_error_ratio = 1})
job:text_file_stream("in")
   :lookup(function(line) return line end, {file = "empty.db", query = "SELECT ? AS k"})
   :map(function(e) error(e.answer and "answered") end):to_files("out")
return job
""")
    place.write("empty.db", "")
    place.write("in/1", "".join(f"{n}\n" for n in range(300)))
    notes = json.loads(place.run("profile", "--once", "--json", "job.lua").exits(0).out)["notes"]
    check(notes[0].startswith("300 of the records failed") and "answered" in notes[0], "{}", notes)


def test_a_profile_outlasts_a_reload_and_a_stop(place):
    running = start(place, RATE)
    profile = sample(place, running)
    place.write("job.lua", SCRIPT % RATE + "-- changed\n")
    place.run("reload", "job").exits(0)
    profile.signal(signal.SIGINT)
    check(any("was reloaded" in note for note in check_heavy(profile.wait())["notes"]), "no note")
    profile = sample(place, running)
    running.signal(signal.SIGTERM).wait().exits(0).says_not("error")
    check(b"The profile ended early" in profile.wait().exits(0).out, "the end is not told")


def test_seconds_may_be_a_duration(place):
    place.write("in/1", "")
    start(place, FILES)
    profile = json.loads(place.run("profile", "job", "--seconds", "100ms", "--json").exits(0).out)
    check(0.09 < profile["seconds"] < 90, "it took {} s", profile["seconds"])
    place.run("profile", "job", "--seconds", "soon").exits(2).says("--seconds takes")


@pytest.mark.gate
def test_what_is_emitted_counts_for_its_operator(place):
    jobs.script(place, """lines:key_by(function(line) return line end)
   :map_with_state(function(_, _, _, emit) for i = 1, 1000 do emit(i) end end)
   :filter(function(n) return n == 0 end):to_files("out")""")
    place.write("in/1", "a\n" * 200)
    profile = json.loads(place.run("profile", "--once", "--json", "--jit", "off", "job.lua").out)
    names = [row["operator"].split()[0] for row in profile["operators"]]
    check(names and "emitted" not in names, "{}", names)


def test_stats_knows_what_is_compiled_when_the_job_is_idle_again(place):
    place.write("in/1", "line\n" * 50)
    start(place, FILES)

    def stats():
        return json.loads(place.run("stats", "--json", "job").exits(0).out)

    def is_idle():
        batch = stats()["batch"]
        return batch["total_records"] == 50 and batch["records"] == 0
    wait_until(is_idle, "a batch without records")
    wait_until(lambda: any(o["name"] == "heavy" and o["code"] in ("compiled", "in pieces")
                           for o in stats()["operators"]), "the code of the operator")


@pytest.mark.gate
def test_a_trial_has_small_batches_unless_it_is_told_otherwise(place):
    place.write("job.lua", """local job = require("tidemill").job("job", {max_error_ratio = 1})
job:text_file_stream("in"):count():filter(function(n) return n > 0 end)
   :map(function() error("once a batch") end):to_files("out")
return job
""")
    place.write("in/1", ("x" * 1023 + "\n") * 12 * 1024)
    for batches, options in ((2, ()), (1, ("--option", "batch_bytes=1GiB"))):
        end = place.run("profile", "--once", "--json", *options, "job.lua").exits(0)
        notes = json.loads(end.out)["notes"]
        check(notes[0].startswith(f"{batches} of the records failed"), "{}", notes)
