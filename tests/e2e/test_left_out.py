"""What is left out is said: how many, why, and where the first is."""
import gzip
import json
import os
import pty
import re
import select
import signal

import pytest

import jobs
import stepping
from harness import DEBUG, WAIT_S, check, check_equal

ADD = "lines:map(function(s) return s + 1 end):count():to_stdout()"
WHY = r"job\.lua:4: attempt to perform arithmetic on local 's' \(a string value\)"


def lines_of(result):
    return result.err.splitlines()


def test_one_bad_file_of_a_thousand_is_one_line(place):
    for n in range(999):
        place.write(f"in/{n}.txt", f"{n}\n")
    place.write("in/bad.txt", "1\n2\nthree\n4\n")
    jobs.script(place, ADD)
    end = jobs.run_once(place).exits(0)
    check_equal(len(lines_of(end)), 1, "lines")
    end.says("^tidemill: warning: map at job.lua:4: 1 record failed, and is kept in "
             r"\.tidemill/job/dead_letters: in/bad\.txt:3: " + WHY + "\n$")


def test_a_clean_run_says_nothing(place):
    place.write("in/a.txt", "1\n")
    jobs.script(place, ADD)
    check_equal(jobs.run_once(place).exits(0).err, "", "standard error")


def test_a_job_that_stops_for_its_errors_says_the_most_frequent(place):
    place.write("in/a.txt", "0\n" * 120 + "x\n" * 40 + "y\n" * 90)
    jobs.script(place, "lines:map(function(s)\n   if s == 'x' then error('rare') end\n"
                "   return s + 1\nend):to_stdout()")
    end = jobs.run_once(place, "job.lua", "-q").exits(1)
    check_equal(len(lines_of(end)), 1, "lines")
    end.says("130 of the last 250 records failed.*max_error_ratio.*map at job.lua:4 failed, 90 times; "
             r"the first: in/a\.txt:161: job\.lua:6: attempt")


def test_a_script_that_was_mended_begins_anew(place):
    """The errors of the script before do not stop it."""
    place.write("in/1", "".join(f"{n}\n" for n in range(200)))
    jobs.script(place, "lines:map(function(l) return l.x.y end):to_stdout()")
    jobs.run_once(place).exits(1)
    place.write("in/2", "".join(f"{n}\n" for n in range(200)))
    jobs.script(place, "lines:map(function(l) return #l end):count():to_stdout()")
    end = jobs.run_once(place).exits(0)
    check_equal((end.out, end.err), (b"200\n", ""), "the end")


def test_good_records_do_not_stop_a_job_for_earlier_ones(place):
    place.write("in/1", "x\n" * 200)
    jobs.script(place, ADD)
    jobs.run_once(place).exits(1)
    place.write("in/2", "1\n" * 200)
    check_equal(jobs.run_once(place).exits(0).out, b"200\n", "rows")


def test_programs_get_fields(place):
    place.write("in/a.gz", gzip.compress(b"1\ntwo\nthree\n"))
    jobs.script(place, ADD)
    end = jobs.run_once(place, "job.lua", "--log-format", "json").exits(0)
    line, = map(json.loads, lines_of(end))
    check(line.pop("time") and WHY[-10:-2] in line.pop("message"), "time and message")
    check(re.fullmatch(WHY, line.pop("reason")), "reason")
    check_equal(line, {"level": "warn", "kind": "dead_letter", "operator": "map at job.lua:4",
                       "count": 2, "partition": "in/a.gz", "offset": 2, "line": 2,
                       "kept_in": ".tidemill/job/dead_letters"}, "fields")


def test_a_run_that_is_killed_leaves_a_word_to_the_next(place):
    place.write("in/a.txt", "1\nx\ny\n")
    jobs.script(place, ADD)
    jobs.run_once(place, program=DEBUG, may_die=True,
                  env={"TIDEMILL_FAILPOINT": "commit_after_write:kill@1"}).exits(-signal.SIGKILL)
    place.write("in/b.txt", "z\n")
    end = jobs.run_once(place).exits(0).says("warning: 2 records of the previous run failed or were late",
                                             "warning: map at job.lua:4: 1 record failed")
    check_equal(len(lines_of(end)), 2, "lines")
    jobs.run_once(place).exits(0).says_not("warning")


def test_what_a_running_job_said_is_not_said_again(place):
    place.write("in/a.txt", "x\n")
    jobs.script(place, "job:on('batch_started', function() print('next') end)\n"
                "lines:map(function(s) return s + 1 end):to_files('out')",
                options="batch = '50ms', on_error = 'skip'")
    running = place.start("run", "job.lua")
    running.wait_for_text("(?s)1 record failed.*next.*next")
    running.kill()
    jobs.run_once(place).exits(0).says_not("of the previous run")


def test_an_epoch_that_runs_again_counts_once(place):
    """The record that runs past its deadline makes it run again."""
    place.write("in/a.txt", "x\n" * 9 + "loop\n")
    jobs.script(place, "lines:map(function(s) while s == 'loop' do end return s + 1 end):to_stdout()",
                options="deadline = '300ms', workers = 1")
    jobs.run_once(place).exits(0).says(r"map at job\.lua:4: 9 records failed",
                                       r"1 record failed.*in/a\.txt:10: ran past its deadline")


def test_what_ends_a_job_says_where_the_record_is(place):
    place.write("in/a.txt", "1\n" * 9 + "x\n")
    jobs.script(place, ADD, options="on_error = 'fail', workers = 1")
    jobs.run_once(place).exits(1).says(r"tidemill: in/a\.txt:10: map at job\.lua:4: ")


def test_a_deadline_says_where_the_record_is(place):
    place.write("in/a.txt", "1\n" * 9 + "loop\n")
    loop = "lines:map(function(s) while s == 'loop' do end return s end):to_stdout()"
    notice = r"in/a\.txt:10: map at job\.lua:4: a call ran past its deadline"
    jobs.script(place, loop, options="deadline = '300ms'")
    jobs.run_once(place).exits(0).says(notice + "; the batch is run again")
    jobs.script(place, loop, options="deadline = '300ms', max_strikes = 0")
    jobs.run_once(place, "job.lua", "--fresh").exits(1).says(notice + ", more often")


def test_what_fails_after_a_shuffle_says_its_key(place):
    place.write("in/a.txt", "tide\nmill\n")
    jobs.script(place, "lines:map_to_pair(function(s) return s, 1 end)"
                ":update_state_by_key(function(vs, s) return s + 1 end):to_stdout()",
                options="on_error = 'fail', workers = 1")
    jobs.run_once(place).exits(1).says(r'tidemill: key "(tide|mill)": update_state_by_key at ')


@pytest.mark.gate
def test_the_key_of_an_earlier_operator_is_named_as_such(place):
    place.write("in/a.txt", "tide\n")
    pairs = "lines:map_to_pair(function(s) return s, 1 end)"
    jobs.script(place, pairs + ":reduce_by_key(mill.sum):map(function() error('no') end):to_stdout()")
    jobs.run_once(place).says('key "tide": .*no; the key shown is from reduce_by_key at ')
    jobs.script(place, pairs + ":update_state_by_key(function() error('no') end):to_stdout()")
    jobs.run_once(place, "job.lua", "--fresh").says('key "tide"').says_not("the key shown")


@pytest.mark.gate
def test_what_fails_behind_a_count_says_its_batch(place):
    """It has neither a place in the input nor a key."""
    place.write("in/a.txt", "tide\nmill\n")
    jobs.script(place, "lines:count():top(1, function(n) return n end)"
                ":map(function() error('no') end):to_stdout()")
    jobs.run_once(place).exits(0).says("1 record failed, .*: the result of batch 1: .*: no")


def test_a_folder_that_is_gone_is_one_warning(place):
    place.write("in/a.txt", "1\n")
    jobs.script(place, ADD, options="batch = '20ms'")
    job = stepping.start(place, "job.lua")
    job.advance()
    (place / "in").rename(place / "moved")
    job.advance(21)
    end = job.stop().says("the input folder in does not exist")
    check_equal(end.out, b"1\n" + b"0\n" * 21, "counts")
    check_equal(end.err.count("does not exist"), 1, "warnings")


def read_terminal(terminal, text):
    """What it shows until the text is there."""
    came = b""
    while text not in came:
        check(select.select([terminal], [], [], WAIT_S)[0], "{!r} does not come: {!r}", text, came)
        came += os.read(terminal, 65536)
    return came


def test_a_warning_does_not_stand_behind_the_status_line(place):
    place.write("in/a.txt", "1\n")
    jobs.script(place, ADD, options="batch = '50ms'")
    terminal, side = pty.openpty()
    running = place.start("run", "job.lua", stderr=side)
    os.close(side)
    read_terminal(terminal, b"batch ")
    place.write("in/b.txt", "x\n")
    came = read_terminal(terminal, b"record failed")
    running.signal(signal.SIGTERM)
    check(re.search(rb"\r\x1b\[Ktidemill: warning: map at job.lua:4: 1 record failed", came),
          "the terminal has {!r}", came)
    os.close(terminal)
