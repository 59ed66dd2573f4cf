"""`tidemill backup`: a copy of a job's data directory, taken while the job works."""
import json
import re
import shutil
import threading
import time

import control
import jobs
import test_sockets
from harness import Place, check, check_equal, wait_until

TOTALS = """local mill = require "tidemill"
local job = mill.job("job", {batch = "20ms"})
job:text_file_stream("in")
   :map_to_pair(function(s) return s % 7, 1 end)
   :update_state_by_key(function(vs, s) return (s or 0) + #vs end, {emit = "changed"})
   :print(100)
return job
"""


def start(place, *options, **more):
    running = place.start("run", *options, "job.lua", **more)
    control.wait_for_job(jobs.data_of(place))
    return running


def backup(place, folder, *more):
    return place.run("backup", "job", folder, *more)


def test_a_backup_is_made_whether_the_job_runs_or_not(place):
    place.write("job.lua", TOTALS)
    place.write("in/1", "1\n2\n")
    running = start(place)
    wait_until(lambda: b"(2,1)" in running.out(), "the input is committed")
    backup(place, "at work").exits(0).says(r"at work is a backup of .tidemill/job, up to batch \d+")
    backup(place, "at work").exits(2).says("is not empty")
    place.run("stop", "job").exits(0)
    running.wait().exits(0)
    backup(place, "idle/1").exits(0)
    place.run("backup", "--data", place / "idle/1", "idle/2").exits(0)
    for name in ("at work", "idle/1", "idle/2"):
        place.run("run", "--once", "--data", place / name, "job.lua").exits(0).says("nothing new")
    backup(place, "fresh").exits(0)
    place.run("run", "--once", "--fresh", "--data", "fresh", "job.lua").exits(0) \
        .says_not("is a backup")
    place.run("backup", "job").exits(2).says("and a new folder")
    place.run("backup", "none", "x").exits(2).says("there is no job data in .tidemill/none")
    check(not (place / ".tidemill/none").exists(), "a data directory was made")


def test_a_job_that_is_killed_during_backups_goes_on(place):
    """Each backup is whole, or there is none; what was left over goes."""
    place.write("job.lua", TOTALS)
    (place / "in").mkdir()
    for turn in range(5):
        running = start(place)
        clients = [place.start("backup", "job", f"copy{turn}.{n}") for n in range(3)]
        place.write(f"in/{turn}", f"{turn}\n")
        wait_until(lambda: not all(c.is_running() for c in clients), "one has ended")
        running.kill()
        for n, client in enumerate(clients):
            made = client.wait().exits(0, 1, 3).code == 0
            copy = place / f"copy{turn}.{n}"
            check_equal(copy.exists(), made, "whether there is a copy")
            if made:
                place.run("run", "--once", "--data", copy, "job.lua").exits(0)
    place.run("run", "--once", "job.lua").exits(0)
    check(not (jobs.data_of(place) / "backup").exists(), "something is left over")


# --- a backup goes on where it was made -----------------------------------------------------------

WORK = """local mill = require "tidemill"
local job = mill.job("job", {batch = "20ms"})
local lines = job:text_file_stream("in")
lines:to_files("out", {format = "text"})
lines:to_files("roll", {format = "text", roll = "300ms"})
lines:save_as_text_files("batches/lines")
lines:map_to_pair(function(s) return s % 7, 1 end)
   :update_state_by_key(function(vs, s) return (s or 0) + #vs end, {emit = "changed"})
   :to_files("totals")
return job
"""
FOLDERS = ("out", "roll", "batches", "totals")
AGAIN = [word for name in FOLDERS for word in ("--publish-again", name)]


def write_lines(place, first, count=40, size=25):
    """A file at a time, as a busy writer does. @return the next number"""
    for n in range(first, first + count * size, size):
        place.write(f"in/.{n}", "".join(f"{i}\n" for i in range(n, n + size)))
        (place / f"in/.{n}").rename(place / f"in/{n}")
        time.sleep(0.005)
    return first + count * size


def back_up_at_work(place):
    """A job is killed some time after its backup was made. @return the backup's epoch, lines"""
    place.write("job.lua", WORK)
    (place / "in").mkdir()
    running = start(place)
    written = write_lines(place, 0)
    wait_until(lambda: jobs.lines_out(place), "rows are there")
    client = place.start("backup", "job", "copy")
    written = write_lines(place, written)
    epoch = int(re.search(r"up to batch (\d+)", client.wait().exits(0).err)[1])
    before, written = written, write_lines(place, written, 10)
    wait_until(lambda: len(jobs.lines_out(place)) > before, "the job is beyond it")
    running.kill()
    return epoch, write_lines(place, written, 5)


def parts(place, epoch=None):
    """{name: lines} of all folders; with an epoch only up to that one."""
    found = {name: {} for name in FOLDERS}
    for name in FOLDERS:
        for path in (place / name).rglob("part-*"):
            if epoch is None or int(path.name.split("-")[2]) <= epoch:
                found[name][path.name] = path.read_bytes().split()
    return found


def check_results(found, count):
    wanted = sorted(b"%d" % n for n in range(count))
    for name in FOLDERS[:3]:
        lines = [line for _, part in sorted(found[name].items()) for line in part]
        check_equal(sorted(lines), wanted, f"the lines in {name}")
    totals = {}
    for _, part in sorted(found["totals"].items()):
        totals.update(json.loads(row) for row in part)
    check_equal(totals, {k: len(range(k, count, 7)) for k in range(7)}, "totals")


def test_a_backup_takes_the_place_of_a_lost_data_directory(place):
    """What was published after it is made again."""
    epoch, count = back_up_at_work(place)
    shutil.rmtree(place / ".tidemill")
    run = ("run", "--once", "--data", "copy")
    refused = place.run(*run, "job.lua").exits(3)
    refused.says(rf"out has results up to batch \d+, but the data directory ends at batch {epoch}",
                 "--publish-again out")
    place.run(*run, *AGAIN, "job.lua").exits(0)
    check_results(parts(place), count)


def test_a_backup_goes_on_elsewhere(place):
    """Its results and those of before, which the first place has, are all there are."""
    epoch, count = back_up_at_work(place)
    before = parts(place, epoch)
    (place / "elsewhere").mkdir()
    other = Place(place / "elsewhere")
    (other / "in").symlink_to(place / "in")
    other.run("run", "--once", "--data", place / "copy", place / "job.lua").exits(3) \
        .says("not mounted")
    other.run("run", "--once", "--data", place / "copy", *AGAIN, place / "job.lua").exits(0)
    for name, found in parts(other).items():
        before[name].update(found)
    check_results(before, count)


def test_a_backup_has_what_was_received(place):
    """Input that peers cannot send again: up to some line, each counts once."""
    test_sockets.job_of(place, test_sockets.LISTEN, "batch = '20ms'")
    running = start(place)
    text = b"".join(b"%d\n" % n for n in range(200000))
    sender = threading.Thread(target=test_sockets.send_all,
                              args=(test_sockets.connect(running), text, 997))
    sender.start()
    wait_until(lambda: jobs.lines_out(place), "rows are there")
    said = backup(place, "copy").exits(0).err
    epoch = int(re.search(r"up to batch (\d+)", said)[1])
    sender.join()
    running.kill()
    before = parts(place, epoch)["out"]
    shutil.rmtree(place / "out")
    place.run("run", "--once", "--data", "copy", "--publish-again", "out", "job.lua").exits(0)
    lines = [line for _, part in sorted({**before, **parts(place)["out"]}.items()) for line in part]
    check(len(lines) >= sum(map(len, before.values())), "rows are missing")
    check_equal(lines, [b"%d" % n for n in range(len(lines))], "lines")
