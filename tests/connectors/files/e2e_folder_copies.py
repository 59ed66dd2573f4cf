"""Two copies of a data directory, and one folder. Each copy has its own input."""
import shutil
import signal

import pytest

import control
from harness import DEBUG, check_equal

OUTPUTS = {
    "files": 'to_files("out")',
    "roll": 'to_files("out", {roll = "1h"})',
    "folders": 'save_as_text_files("out/saved")',
}
COPY = "from a copy of this data directory"
REWOUND = "may be missing there, or be there twice"


class Copies:
    """The data directory "a" has written the row 1."""

    def __init__(self, place, kind):
        self.place = place
        place.write("job.lua", f"""local mill = require "tidemill"
local job = mill.job("job", {{batch = "50ms"}})
job:text_file_stream("in"):map(function(s) return tonumber(s) end)
   :filter(function(n) return n > 0 end):{OUTPUTS[kind]}
return job
""")
        self.once("a", 1).exits(0)

    def copy(self):
        shutil.copytree(self.place / "a", self.place / "b",
                        ignore=shutil.ignore_patterns("control.sock"))
        return self

    def start(self, data, *options, **more):
        return self.place.start("run", "--data", data, *options, "job.lua", **more)

    def once(self, data, row=None, *options, failpoint=None):
        """Only this run sees the row. A row below 1 makes a batch without results."""
        (self.place / "in").mkdir(exist_ok=True)
        path = None if row is None else self.place.write(f"in/row{row}", f"{row}\n")
        more = {"program": DEBUG, "env": {"TIDEMILL_FAILPOINT": failpoint}} if failpoint else {}
        result = self.start(data, "--once", *options, **more).wait(may_die=bool(failpoint))
        if path:
            path.rename(self.place / f"read{row}")  # its inode is not used again
        return result.exits(-signal.SIGKILL) if failpoint else result

    def parts(self):
        return list((self.place / "out").rglob("part-*"))

    def holds(self, *rows):
        found = [int(n) for part in self.parts() for n in part.read_text().split()]
        check_equal(sorted(found), list(rows), "the rows")


@pytest.mark.gate("files")
@pytest.mark.parametrize("kind", OUTPUTS)
def test_a_copy_with_higher_numbers_is_refused_after_the_other_has_written(place, kind):
    job = Copies(place, kind).copy()
    for nothing in range(-3, 0):
        job.once("b", nothing).exits(0)
    job.once("a", 2).exits(0)
    job.once("b", 3).exits(3).says(COPY, "If it is a stray one", "--publish-again out")
    job.holds(1, 2)
    job.once("b", 4, "--publish-again", "out").exits(0).says_not("no effect")
    job.holds(1, 2, 4)
    job.once("a", 5).exits(3)
    job.once("b", 6).exits(0)
    job.holds(1, 2, 4, 6)


@pytest.mark.gate("files")
@pytest.mark.parametrize("kind", OUTPUTS)
def test_an_old_copy_is_refused_although_a_reader_took_the_files(place, kind):
    job = Copies(place, kind).copy()
    job.once("a", 2).exits(0)
    for part in job.parts():
        part.unlink()
    job.once("b", 3).exits(3).says(COPY, "as a backup is")
    job.once("b", 4, "--publish-again", "out").exits(0)
    job.holds(4)


@pytest.mark.gate("files-0", "files-3")
@pytest.mark.parametrize("batches", [0, 1, 3])
@pytest.mark.parametrize("kind", OUTPUTS)
def test_a_copy_is_told_that_an_older_one_has_removed_its_results(place, kind, batches):
    job = Copies(place, kind).copy()
    job.once("a", 2).exits(0)
    job.once("a", 3).exits(0)
    job.once("b", None, "--publish-again", "out").exits(0).says_not(REWOUND)
    for row in range(10, 10 + batches):
        job.once("b", row).exits(0).says_not(REWOUND)
    job.once("a", 4, *["--publish-again", "out"] * bool(batches)).exits(0).says(REWOUND)
    job.once("a", 5).exits(0).says_not(REWOUND)


@pytest.mark.gate
def test_a_folder_remembers_each_time_that_it_was_taken_back(place):
    job = Copies(place, "files").copy()
    job.once("a", 2).exits(0)
    job.once("b", 3, "--publish-again", "out").exits(0)
    job.once("b", 4).exits(0)
    shutil.copytree(place / "b", place / "c")
    job.once("b", 5).exits(0)
    job.once("c", 6, "--publish-again", "out").exits(0).says_not(REWOUND)
    job.once("a", 7, "--publish-again", "out").exits(0).says("batches 2 to 2 " + REWOUND)
    job.once("b", 8, "--publish-again", "out").exits(0).says("before batch 2").says_not("before batch 3")


@pytest.mark.gate
def test_a_folder_without_a_mark_remembers_it_too(place):
    job = Copies(place, "files").copy()
    job.once("a", 2).exits(0)
    next(place.folder.glob("out/.tidemill-*/STORE")).unlink()
    job.once("b", 3, "--publish-again", "out").exits(0).says_not(REWOUND)
    job.once("a", 4, "--publish-again", "out").exits(0).says(REWOUND)


def test_a_copy_is_told_of_a_rewind_that_an_earlier_release_has_not_noted(place):
    job = Copies(place, "files").copy()
    job.once("a", 2).exits(0)
    job.once("a", 3).exits(0)
    job.once("b", 4, "--publish-again", "out").exits(0).says_not(REWOUND)
    store = next(place.folder.glob("out/.tidemill-*/STORE"))
    store.write_text("".join(store.read_text().splitlines(True)[:2]))
    job.once("a", 5, "--publish-again", "out").exits(0).says(REWOUND)
    job.holds(1, 4, 5)
    job.once("a", 6, "--publish-again", "out").exits(0).says_not(REWOUND)


@pytest.mark.parametrize("kind", OUTPUTS)
def test_a_kill_does_not_hide_a_rewind(place, kind):
    job = Copies(place, kind).copy()
    job.once("a", 2).exits(0)
    next(place.folder.glob("out/.tidemill-*/STORE")).unlink()
    job.once("b", None, "--publish-again", "out", failpoint="marker_after_sync:kill@1")
    job.once("b", None, "--publish-again", "out").exits(0).says_not(REWOUND)
    job.holds(1)
    job.once("a", 3).exits(0).says(REWOUND)


@pytest.mark.parametrize("kind", OUTPUTS)
def test_a_copy_does_not_start_while_the_other_runs(place, kind):
    job = Copies(place, kind).copy()
    running = job.start("b")
    control.wait_for_job(place / "b")
    job.once("a", None, "--publish-again", "out").exits(3).says("a job on a copy .* writes to out")
    job.once("a").exits(3)
    running.signal(signal.SIGTERM).wait().exits(0)
    job.once("b", 2).exits(0)
    job.holds(1, 2)


@pytest.mark.gate("files")
@pytest.mark.parametrize("kind", OUTPUTS)
def test_a_copy_leaves_the_waiting_rows_of_the_other_alone(place, kind):
    job = Copies(place, kind).copy()
    job.once("a", 2, failpoint="publish_before:kill@1")
    job.once("b").exits(3).says(COPY)
    job.once("a").exits(0)
    job.holds(1, 2)


@pytest.mark.gate("folders")
@pytest.mark.parametrize("kind", ["files", "folders"])
def test_rows_that_a_copy_has_removed_do_not_count_as_published(place, kind):
    """The kill comes before the folder's mark is written, so the copy starts."""
    job = Copies(place, kind).copy()
    job.once("a", 2, failpoint="commit_after_write:kill@1")
    job.once("b").exits(0)
    job.once("a", 3).exits(3).says(r"1 rows of batch \d+ are gone: a job on a copy",
                                   "--assume-published out")
    job.once("a", 4, "--publish-again", "out").exits(3).says("cannot be published again")
    job.once("a", 5, "--assume-published", "out").exits(0).says("1 rows .* count as published")
    job.holds(1, 5)


@pytest.mark.gate("files")
@pytest.mark.parametrize("kind", OUTPUTS)
def test_of_copies_with_the_same_waiting_rows_either_goes_on(place, kind):
    job = Copies(place, kind)
    job.once("a", 2, failpoint="publish_before:kill@1")
    job.copy().once("b", 3).exits(0)
    job.once("a", 4).exits(3)
    (place / "b").rename(place / "moved")
    job.once("moved", 5).exits(0)
    job.holds(1, 2, 3, 5)


def test_fresh_leaves_the_results_of_a_running_copy_alone(place):
    job = Copies(place, "files").copy()
    running = job.start("b")
    control.wait_for_job(place / "b")
    job.once("a", None, "--fresh").exits(3).says("a job on a copy .* writes to out, and still runs")
    running.signal(signal.SIGTERM).wait().exits(0)
    job.once("a", 2).exits(0)
    job.holds(1, 2)
