"""Two hundred scripts for a job while data flows, every second one of them wrong; and a thousand, after
which nothing has grown."""
import itertools
import os
import pathlib
import time

import pytest

import bad_scripts
import control
import jobs
import reloading
from harness import check, check_equal
from pressure import resident
from reloading import STATES, Live, check_totals, check_windows

RELOADS = int(os.environ.get("TIDEMILL_SOAK_RELOADS", "200"))
INTERVAL_MS = 50
OPTIONS = f"batch = '{INTERVAL_MS}ms'"
SLOWEST = "an endless loop at top level"  # takes 5 s of processor time


class Reloads:
    """Scripts come one after the other, by `tidemill reload` or because they are saved."""

    def __init__(self, job, watches):
        self.job, self.watches = job, watches
        self.bad = itertools.cycle([case for what, case in bad_scripts.BAD.items() if what != SLOWEST])
        self.saved, self.breaks = {}, []  # when each script was saved; when the job was killed

    def good(self):
        self.saved[self.job.saved + 1] = time.time()
        if self.watches:
            self.job.save()
            self.job.runs = self.job.saved
            self.job.wait_for_script()
        else:
            self.job.reload()

    def wrong(self):
        body, code, patterns, *options = next(self.bad)
        refused = self.count_refused()
        self.job.save(body, ", ".join([OPTIONS, *options]))
        if self.watches:
            self.job.wait(lambda: self.count_refused() > refused, "a script is refused")
        else:
            self.job.ask().exits(code).says(*patterns)

    def count_refused(self):
        return self.job.running.err().count("The previous script keeps running")

    def kill(self):
        """The next start has the script that was to take over just then."""
        self.job.save()
        reload = self.job.place.start("reload", "job")
        time.sleep(0.1)
        check(self.job.running.kill(), "it ended by itself:\n{}", self.job.running.err())
        reload.wait().exits(0, 1)
        self.breaks.append(time.time())
        self.job.start()
        control.wait_for_job(jobs.data_of(self.job.place))


# --- figures, from the times of the parts of `copy` -----------------------------------------------

def times(job):
    """@return [(number of the script, when the batch was written, when it was published)]"""
    found = []
    for epoch, path in sorted((int(path.name.split("-")[2]), path)
                              for path in (job.place / "copy").glob("part-*")):
        status = path.stat()
        found.append((reloading.split(job.copy.lines[epoch][0])[0], status.st_mtime, status.st_ctime))
    return found


def percentiles(values):
    """@return text"""
    values = sorted(values)
    p50, p99 = (values[int(len(values) * p)] * 1000 for p in (0.5, 0.99))
    return f"{p50:.0f} ms (p99 {p99:.0f} ms)"


def print_figures(job, reloads):
    came, first = times(job), {}
    usual, swaps = [], []
    for (before, begin, _), (number, end, _) in zip(came, came[1:]):
        if not any(begin < moment < end for moment in reloads.breaks):
            (usual if before == number else swaps).append(end - begin)
    for number, _, published in came:
        first.setdefault(number, published)
    ages = [first[number] - saved for number, saved in reloads.saved.items()]
    print(f"   {len(job.flow.lines)} lines, {len(came)} batches; from batch to batch "
          f"{percentiles(usual)}, over a swap {percentiles(swaps)}; from the saved file to its first "
          f"row {percentiles(ages)}", flush=True)


def run(place, feed, count, kills=(), watches=False, lines_s=50_000):
    bad_scripts.prepare(place)
    with Live(place, STATES, OPTIONS, feed, ["--watch"] if watches else (), lines_s) as job:
        reloads = Reloads(job, watches)
        for n in range(count // 2):
            reloads.wrong()
            reloads.good()
            if n in kills:
                reloads.kill()
        job.stop()
    check_totals(place, job.batches())
    jobs.run_once(place).exits(0)  # closes the windows
    check_windows(place, job.flow.lines)
    print_figures(job, reloads)


def test_a_short_run_of_reloads_equals_the_oracle(place):
    run(place, reloading.File, 14, kills=[3], lines_s=10_000)


@pytest.mark.slow
def test_two_hundred_reloads_and_two_kills_equal_the_oracle(place):
    run(place, reloading.File, RELOADS, kills=[RELOADS // 6, RELOADS // 3])


@pytest.mark.slow
def test_two_hundred_saved_files_and_a_client_that_stays_equal_the_oracle(place):
    run(place, reloading.Client, RELOADS, watches=True)


# --- what stays -----------------------------------------------------------------------------------

GROWTH_MAX = 8 << 20


def held(pid):
    """@return (bytes of memory, threads, open files but those of the store's tables)"""
    files = [os.readlink(path) for path in pathlib.Path(f"/proc/{pid}/fd").iterdir()]
    tables = [name for name in files if name.endswith(".sst")]
    return resident(pid), len(os.listdir(f"/proc/{pid}/task")), len(files) - len(tables)


def reload_often(job, count):
    for _ in range(count):
        job.save()
        job.ask().exits(0)
    time.sleep(1)  # what is left of the last script is closed beside the next batches


@pytest.mark.slow
def test_a_thousand_reloads_leave_nothing(place):
    """No lines come meanwhile: what they need would hide it."""
    with Live(place, STATES, OPTIONS, reloading.Client) as job:
        job.flow.end()
        reload_often(job, 100)
        before = held(job.running.pid)
        reload_often(job, 5 * RELOADS)
        after = held(job.running.pid)
        job.stop()
    print(f"   memory {before[0] >> 20} MiB, then {after[0] >> 20} MiB; threads {before[1]}, then "
          f"{after[1]}; open files {before[2]}, then {after[2]}", flush=True)
    check_equal(after[1:], before[1:], "threads and open files")
    check(after[0] - before[0] <= GROWTH_MAX, "{} bytes of memory more", after[0] - before[0])
