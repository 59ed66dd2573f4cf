"""A script that would end the job soon after a reload is withdrawn, and stays withdrawn.

Lines that begin with "x" are those for which a bad script fails. They come only after the reload,
so neither the trial nor the first batch sees them.
"""
import json
import os
import re
import signal

import pytest

import jobs
import oracle
import reloading
from harness import DEBUG, check, check_equal, wait_until
from watched import Watched

SCRIPT = """local lines = job:text_file_stream("in")
lines:map_to_pair(function(line) MISTAKE return "all", line end)
   :map_with_state(function(_, line, n)
      n:update((n:get() or 0) + 1)
      return {"VERSION", line, n:get()}
   end):named(NAME):to_files("out")
"""
FAILS = 'if line:find("^x") then error("no tide") end'
HANGS = 'while line:find("^x") do end'
FEW_LETTERS = "dead_letters_max = '1MiB', max_error_ratio = 1"
LONG = 12000  # bytes of a line, so that 200 are too many for FEW_LETTERS
EXTRA = """lines:map_to_pair(function(line) return line, 1 end)
   :map_with_state(function(_, _, s) s:update(1) end):named("extra"):to_files("extra")"""


def body(version, mistake="", name='"n"'):
    return SCRIPT.replace("VERSION", version).replace("MISTAKE", mistake).replace("NAME", name)


class Job(Watched):
    def __init__(self, place, *words, **more):
        super().__init__(place, body("good"), *words, **more)
        self.files = 0
        self.give("a", 3)
        self.wait_for("a")

    def give(self, word, count=1, size=0):
        self.files += 1
        lines = "".join(f"{word}{n}".ljust(size) + "\n" for n in range(count))
        self.place.write("next", lines).rename(self.place / "in" / f"{self.files:03}")

    def rows(self, word=""):
        rows = oracle.part_rows(self.place / "out") if (self.place / "out").exists() else []
        return [(v.decode(), n) for v, line, n in rows if line.startswith(word.encode())]

    def wait_for(self, word):
        def has_come():
            check(self.running.is_running(), "the job has ended:\n{}", self.running.err())
            return self.rows(word)
        wait_until(has_come, f"the rows of {word}")

    def check_rows(self, lines, versions=frozenset(["good"])):
        """Each line is a dead letter, or has been counted once."""
        def counts():
            return sorted(n for _, n in self.rows())
        wait_until(lambda: len(counts()) + len(oracle.dead_letters(self.place / "data")) == lines,
                   "all lines have come")
        check_equal(counts(), list(range(1, len(counts()) + 1)), "counts")
        check_equal({version for version, _ in self.rows()}, versions, "scripts")

    def version_of(self, word):
        self.give(word)
        self.wait_for(word)
        return self.rows(word)[0][0]

    def reload(self, text, *words):
        self.write(text)
        return self.command("reload", *words)

    def stop(self):
        return self.running.signal(signal.SIGTERM).wait().exits(0)

    def run_once(self, word, *words):
        self.give(word)
        end = jobs.run_once(self.place, "job.lua", "--data", "data", *words).exits(0)
        return end, self.rows(word)[0][0]

    def repair_from(self):
        return json.loads(self.command("history", "--json").out.splitlines()[0]).get("repair_from")


def first_batch(end):
    return int(re.search(r"from batch (\d+) on", end.exits(0).err)[1])


# --- going back by itself -------------------------------------------------------------------------

# mistake, options of the job, the cause, the size of a line
FAILURES = {
    "error ratio": (FAILS, "", "more than max_error_ratio = 0.05.*no tide", 0),
    "dead letters": (FAILS, FEW_LETTERS, "would exceed dead_letters_max", LONG),
    "deadlines": (HANGS, "deadline = '300ms', max_strikes = 1", "than max_strikes = 1", 0),
}


@pytest.mark.parametrize("what", FAILURES)
def test_a_script_that_would_end_the_job_is_withdrawn(place, what):
    mistake, job_options, cause, size = FAILURES[what]
    job = Job(place)
    job.options = job_options
    since = first_batch(job.reload(body("bad", mistake)))
    job.give("x", 200, size)
    job.shows("reload_withdrawn", f"from batch {since} on: tidemill undo --repair --data data")
    check_equal(job.version_of("b"), "good", "the script")
    job.check_rows(204)
    check_equal(job.metric("withdrawn_reloads_total"), [1], "the metric")
    check_equal(job.json("stats")["withdrawn_reloads"], 1, "stats")
    check_equal(job.repair_from(), since, "from where to repair")
    job.stop().says(f"job.lua is withdrawn: .*{cause}").says_not("start again")
    check_equal(job.run_once("c")[1], "good", "the script of the next start")


@pytest.mark.parametrize("feed", [reloading.Files, reloading.Client, reloading.Pipe])
def test_no_line_is_lost_or_counted_twice_when_a_script_is_withdrawn(place, feed):
    """Both workers hang."""
    hangs = reloading.STATES.replace("s.n, s.sum =", "while value > 999 do end s.n, s.sum =")
    with reloading.Live(place, reloading.STATES, feed=feed, lines_s=1000) as job:
        job.reload(hangs, options="deadline = '500ms', max_strikes = 0, workers = 2")
        make = job.flow.make
        job.flow.make = lambda count: [line + b"000" for line in make(count)]
        job.running.wait_for_text("undo --repair")
        job.stop()
    reloading.check_totals(place, job.check([1, 2, 1]))


def test_without_a_past_no_repair_is_offered(place):
    job = Job(place, "--option", "keep=false")
    job.reload(body("bad", FAILS)).exits(0)
    job.give("x", 200)
    job.running.wait_for_text("runs again from batch")
    job.stop().says("cannot be repaired").says_not("--repair")


def test_states_get_their_names_back_and_new_ones_go(place):
    job = Job(place)
    job.reload(body("bad", FAILS, '"m", {was = "n"}') + EXTRA).exits(0)
    job.give("x", 200)
    job.running.wait_for_text("undo --repair")
    job.version_of("b")
    check_equal(job.rows("b"), [("good", 4)], "the row")
    job.stop().says("extra")


def test_wrong_values_are_withdrawn_too(place):
    job = Job(place)
    job.reload(body("good", 'if line:find(BAD) then error("no tide") end')
               .replace("local lines", 'local BAD = mill.arg("bad", "^y") local lines')).exits(0)
    since = first_batch(job.command("reload", "--set", "bad=^x"))
    job.give("x", 200)
    job.running.wait_for_text("undo --repair")
    check_equal(job.version_of("xx"), "good", "the script")
    check_equal(job.repair_from(), since, "from where to repair")
    job.stop()


def test_two_bad_scripts_go_one_after_the_other(place):
    job = Job(place)
    job.options = FEW_LETTERS
    since = first_batch(job.reload(body("bad", FAILS.replace("^x", "^y"))))
    job.reload(body("worse", FAILS)).exits(0)
    for count, word in enumerate("xy", 1):
        job.give(word, 200, LONG)
        wait_until(lambda n=count: job.metric("withdrawn_reloads_total") == [n], "it has gone back")
        job.wait_for(word)
    job.version_of("a!")
    job.check_rows(404, {"good", "bad"})
    check_equal(job.repair_from(), since, "from where to repair")
    job.stop()
    check_equal(job.run_once("b")[1], "good", "the script of the next start")


def test_after_its_first_minute_a_script_ends_the_job(place):
    job = Job(place, program=DEBUG, env={"TIDEMILL_TEST_FALLBACK_MS": "1"})
    job.reload(body("bad", FAILS)).exits(0)
    job.version_of("b")
    job.version_of("c")
    job.give("x", 200)
    job.running.wait().exits(1).says("max_error_ratio").says_not("withdrawn")


def test_a_job_that_cannot_go_back_ends_and_says_why(place):
    job = Job(place)
    migrates = "end, {version = 2, migrate = function(n) return n end}):named"
    job.reload(body("bad", FAILS).replace("end):named", migrates)).exits(0)
    job.give("x", 200)
    job.running.wait().exits(1).says("max_error_ratio", "cannot go back to the previous script",
                                     "migrate_back")


# --- the trial ------------------------------------------------------------------------------------

def test_the_trial_goes_by_the_jobs_error_ratio(place):
    """It has fewer than 100 errors, which a first batch may have."""
    job = Job(place)
    job.give("b", 90)
    job.wait_for("b")
    failing = 'if tonumber(line:sub(2)) % 3 == 0 then error("no tide") end'
    job.reload(body("bad", failing)).exits(1).says("fails for [0-9]+ of [0-9]+, more than max_error_ratio")
    job.options = "max_error_ratio = 0.8"
    job.reload(body("lax", failing.replace("==", "~="))).exits(0)
    job.stop()


def test_a_reload_prints_what_lint_finds(place):
    job = Job(place)
    end = job.reload(body("odd", 'if line == "rare" then return rsik.x end')).exits(0)
    check(b'job.lua:4: T101: there is no "rsik"' in end.out, "it printed {}", end.out)
    job.stop()


# --- what was withdrawn stays so ------------------------------------------------------------------

def test_a_start_after_undo_runs_the_restored_version(place):
    job = Job(place)
    since = first_batch(job.reload(body("bad")))
    job.command("undo").exits(0)
    job.running.kill()
    check_equal(job.repair_from(), since, "from where to repair")
    for word in "bc":
        end, version = job.run_once(word)
        end.says("warning: job.lua was withdrawn.*--adopt job.lua")
        check_equal(version, "good", "the script")
    check_equal(job.run_once("d", "--adopt", "job.lua")[1], "bad", "the adopted script")
    end, version = job.run_once("e")
    check_equal((version, end.err, job.repair_from()), ("bad", "", None), "the start after that")


def test_a_watched_file_that_was_withdrawn_is_not_loaded_again(place):
    job = Job(place, "--watch")
    job.write(body("bad"))
    job.running.wait_for_text("reloaded")
    job.command("undo").exits(0)
    check_equal(job.version_of("b"), "good", "the script")
    job.write(body("bad"))
    job.running.wait_for_text("job.lua was withdrawn")
    check_equal(job.version_of("c"), "good", "the script")
    job.write(body("fixed"))
    wait_until(lambda: job.running.err().count("reloaded job.lua") == 2, "the next reload")
    check_equal(job.version_of("d"), "fixed", "the script")
    job.stop()


# --- the script's path ----------------------------------------------------------------------------

@pytest.mark.parametrize("words", [["undo"], ["reload", "job.lua"]])
def test_operators_keep_their_labels(place, words):
    job = Job(place)
    job.reload(body("next")).exits(0)
    job.command(*words).exits(0)
    job.version_of("b")
    check(re.search("^map_to_pair at job.lua:4", job.text("stats"), re.M), "{}", job.text("stats"))
    job.stop()


def release(place, number):
    (place / "releases" / number).mkdir(parents=True)
    jobs.script(place, f"lines:map(function() return {number} end):to_stdout()",
                path=f"releases/{number}/job.lua")
    place.write(f"in/{number}", "line\n")
    os.symlink(f"releases/{number}", place / "link")
    os.replace(place / "link", place / "current")


def test_a_link_to_the_next_release_is_the_same_script(place):
    for number in "12":
        release(place, number)
        check_equal(jobs.run_once(place, "current/job.lua").exits(0).out.decode(), f"{number}\n",
                    "rows")
    jobs.run_once(place, "job", "--stored=2").exits(0)
    release(place, "3")
    jobs.run_once(place, "./current/job.lua").exits(0)
    release(place, "4")
    jobs.run_once(place, "releases/4/job.lua").exits(3).says("is another one")
