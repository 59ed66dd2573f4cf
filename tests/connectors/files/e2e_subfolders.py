"""Subfolders: which are read, what happens to them, and what is said of those that are not."""
import ctypes
import gzip
import os
import random
import re
import shutil
import threading
import urllib.request

import pytest

import jobs
import oracle
import stepping
from e2e_files import NOBODY, run_as_nobody
from harness import DEBUG, Place, Skip, check, check_equal, wait_until

RECURSIVE = "{recursive = true}"
TREE = ["a.log", "2024/05/a.log", "2024/05/b.txt", "2024/06/x/a.log", "dt=1/a.log", "_day=1/a.log"]
HIDDEN = [".git/a.log", "_temporary/0/a.log", "2024/new.tmp/a.log", "2024/_a.log", "lost+found/a"]


def lines(place: Place) -> list[str]:
    return [line.decode() for line in jobs.lines_out(place)]


def check_lines(place: Place, wanted: list[str], what: str = "lines") -> None:
    check_equal(sorted(lines(place)), sorted(wanted), what)


def write_names(place: Place, names: list[str]) -> None:
    for name in names:
        place.write(f"in/{name}", f"{name}\n")


def copy_source(place: Place, source: str, out: str = "out") -> None:
    place.write("job.lua", f'local job = require("tidemill").job("job")\n'
                           f'job:{source}:to_files("{out}", {{format = "text"}})\nreturn job\n')


def start_as_nobody(place: Place) -> stepping.Stepped:
    options = {"user": NOBODY, "group": NOBODY, "extra_groups": []} if os.getuid() == 0 else {}
    os.chmod(place.folder, 0o777)
    try:
        return stepping.start(place, "--option", "batch=24h", "job.lua", **options)
    except PermissionError:
        raise Skip("another user cannot run the program") from None


# --- which files are read -------------------------------------------------------------------------

CHOICES = {
    'file_stream("in", {recursive = true})': TREE,
    'text_file_stream("in/**")': TREE,
    'file_stream("in/**/*.txt")': ["2024/05/b.txt"],
    'file_stream("in", {files = "**/*.log"})': [name for name in TREE if name.endswith(".log")],
    'text_file_stream("in", {pattern = "2024/*/*.log"})': ["2024/05/a.log"],
    'file_stream("in/2024/**/a.log")': ["2024/05/a.log", "2024/06/x/a.log"],
    'file_stream("in", {files = {"dt=*/**", "**/x/*"}})': ["dt=1/a.log", "2024/06/x/a.log"],
}


@pytest.mark.gate("file_stream_in_2024_a.log", "file_stream_in_files_dt_x")
@pytest.mark.parametrize("source", CHOICES)
def test_subfolders_are_chosen(place: Place, source: str) -> None:
    write_names(place, TREE + HIDDEN)
    copy_source(place, source)
    jobs.run_once(place).exits(0).says_not("warning")
    check_lines(place, CHOICES[source])
    jobs.run_once(place).exits(0).says(f"nothing new: {len(CHOICES[source])} file")


def test_unread_subfolders_are_named_until_the_script_decides(place: Place) -> None:
    write_names(place, ["a", "2024/a"])
    jobs.copy_lines(place)
    jobs.run_once(place).exits(0).says("such as in/2024, are not read; recursive = true")
    jobs.copy_lines(place, "{recursive = false}")
    jobs.run_once(place).exits(0).says_not("subfolders")
    check_lines(place, ["a"])
    jobs.copy_lines(place, RECURSIVE)
    jobs.run_once(place).exits(0).says_not("subfolders")
    check_lines(place, ["a", "2024/a"])


def test_a_subfolder_that_appears_is_named_once(place: Place) -> None:
    write_names(place, ["a", "_temporary/a"])
    copy_source(place, 'text_file_stream("in")', "in/out")
    job = stepping.start(place, "job.lua")
    job.advance(2)
    write_names(place, ["2024/a"])
    job.advance(3)
    err = job.stop().says("such as in/2024").err
    check_equal(err.count("subfolders"), 1, "warnings")


@pytest.mark.gate("recursive_true")
@pytest.mark.parametrize("options", ["{}", RECURSIVE])
def test_unread_subfolders_are_counted(place: Place, options: str) -> None:
    def count() -> int:
        job.advance(2)
        return int(job.ask("stats")["sources"][0]["unread_folders"])
    write_names(place, ["a", "_temporary/a"])
    (place / "far").mkdir()
    copy_source(place, f'text_file_stream("in", {options})', "in/out")
    job = stepping.start(place, "--http", "127.0.0.1:0", "job.lua")
    check_equal(count(), 0, "folders at first")
    write_names(place, ["2024/a"])
    (place / "in/link").symlink_to("../far")
    (place / "in/2024/link").symlink_to("../../far")
    check_equal(count(), 2, "folders")
    check("subfolders that are not read: 2" in str(place.run("stats", "job").out), "stats")
    url = re.findall(r"http://[\d.:]+", job.err())[0] + "/metrics"
    metrics = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url).read()
    check(re.search(rb"source_unread_folders\{.*\} 2\n", metrics), "{}", metrics)
    shutil.rmtree(place / "in/2024")
    check_equal(count(), 1, "folders after a removal")
    copy_source(place, 'text_file_stream("in", {recursive = false})', "in/out")
    place.run("reload", "job").exits(0)
    check_equal(count(), 0, "folders that the script leaves out")


def test_by_name_the_whole_path_counts(place: Place) -> None:
    write_names(place, ["14/a", "13/z", "13/b/c", "2"])
    jobs.copy_lines(place, '{recursive = true, order = "name"}')
    jobs.run_once(place).exits(0)
    check_equal(lines(place), ["13/b/c", "13/z", "14/a", "2"], "lines")


@pytest.mark.gate
def test_links_to_folders_and_long_paths_are_named(place: Place) -> None:
    write_names(place, ["a/x", "/".join(["d" * 250] * 5) + "/x"])
    (place / "in/a/loop").symlink_to("..")
    (place / "in/a/self").symlink_to("self")
    jobs.copy_lines(place, RECURSIVE)
    jobs.run_once(place).exits(0).says("in/a/loop is a link to a folder", "may have 1024 bytes")
    check_lines(place, ["a/x"])


def test_a_job_does_not_read_its_own_files(place: Place) -> None:
    place.write("in/a/x", "x\n")
    jobs.script(place, 'local all = job:text_file_stream("in/**")\nall:to_files("in/b/out")\n'
                       'all:save_as_text_files("in/saved")\nall:to_files("out", {format = "text"})')
    for _ in range(2):
        end = jobs.run_once(place, "job.lua", "--data", "in/state").exits(0)
    end.says("in/b/out is not read, because the job itself", "in/state is not read")
    check_lines(place, ["x"])


def test_a_file_of_a_subfolder_can_be_skipped_and_read_again(place: Place) -> None:
    place.write("in/1/a", "one\ntwo\n")
    place.write("in/2/a", "2\n")
    place.write("in/3/a", "3\n")
    jobs.copy_lines(place, RECURSIVE)
    jobs.run_once(place, "job.lua", "--skip-file", "in/2/a").exits(0)
    os.truncate(place / "in/1/a", 4)
    jobs.run_once(place).exits(3).says("--reread in/1/a")
    jobs.run_once(place, "job.lua", "--reread", "in/1/a").exits(0)
    check_lines(place, ["one", "two", "3", "one"])


# --- what happens to folders ----------------------------------------------------------------------

class Shuffler:
    """Changes a tree at random, and knows each line that was written into it."""

    def __init__(self, place: Place, seed: int) -> None:
        self.place, self.random = place, random.Random(seed)
        self.written: list[str] = []
        self.count = 0

    def pick(self, want_folder: bool, root: bool = True) -> str | None:
        found = [os.path.join(folder, name) for folder, subs, files in os.walk(self.place / "in")
                 for name in (subs if want_folder else files)]
        found += [str(self.place / "in")] if want_folder and root else []
        return self.random.choice(sorted(found)) if found else None

    def fresh(self, stem: str) -> str:
        self.count += 1
        return f"{self.pick(True)}/{stem}{self.count}"

    def write(self, path: str) -> None:
        os.makedirs(os.path.dirname(path), exist_ok=True)
        self.written.append(f"line {len(self.written)}")
        self.place.append(path, self.written[-1] + "\n")

    def change(self) -> None:
        file, folder, other = self.pick(False), self.pick(True, False), self.pick(True, False)
        kind, away = self.random.randrange(7), self.place / "away"
        if kind == 0 or not file or not folder or not other:
            self.write(self.fresh("d") + self.random.choice(["/a", "/sub/a"]))
        elif kind == 1:
            self.write(file)
        elif kind == 2:
            os.rename(file, self.fresh("f"))
        elif kind == 3 and not (to := self.fresh("m")).startswith(folder + "/"):
            os.rename(folder, to)
        elif kind == 4:
            self.write(f"{away}/x/a")
            away.rename(self.fresh("came"))
        elif kind == 5 and os.path.commonpath([folder, other]) not in (folder, other):
            os.rename(folder, away)
            os.rename(other, folder)
            os.rename(away, other)
        elif kind == 6:
            os.link(file, self.fresh("link"))

    def remove(self) -> None:
        """Only what was read may be removed."""
        if folder := self.pick(True, False):
            shutil.rmtree(folder)
            self.write(f"{folder}/a")


@pytest.mark.gate("2_0")
@pytest.mark.parametrize("case", [(1, None), (2, 0), (3, 5)])
def test_each_line_counts_once_whatever_happens_to_folders(place: Place,
                                                           case: tuple[int, int | None]) -> None:
    seed, watches = case
    env = {} if watches is None else {"TIDEMILL_TEST_WATCHES": str(watches)}
    tree = Shuffler(place, seed)
    (place / "in").mkdir()
    jobs.copy_lines(place, RECURSIVE)
    for run in range(3):
        job = stepping.start(place, "job.lua", at=None, program=DEBUG, env=env)
        for step in range(25):
            if step % 8 == 7:
                tree.remove()
            for _ in range(tree.random.randrange(4)):
                tree.change()
            job.advance()
            check_lines(place, tree.written, f"lines in run {run}, step {step}")
        files = {path.stat().st_ino for path in (place / "in").rglob("*") if path.is_file()}
        done = job.ask("stats")["sources"][0]["files_done"]
        check(len(files) <= done <= len(tree.written), "{} files are done", done)
        check_equal("max_user_watches" in job.err(), watches is not None, "the warning")
        job.kill()
        for _ in range(5):
            tree.change()


IN_OPEN = 0x20


def test_a_folder_that_moves_while_the_tree_is_listed_is_read(place: Place) -> None:
    """Folders are listed level by level. The move comes while a large one between the two is."""
    def move() -> None:
        os.read(events, 4096)
        (place / "in/a").rename(place / "in/z/1/2/a")
    write_names(place, ["a/x"])
    (place / "in/z/1/2").mkdir(parents=True)
    (place / "in/z/large").mkdir()
    for n in range(5000):
        (place / f"in/z/large/{n}").touch()
    libc = ctypes.CDLL(None)
    if (events := libc.inotify_init()) < 0:
        raise Skip("the kernel has no inotify instance left")
    libc.inotify_add_watch(events, bytes(place / "in/z/large"), IN_OPEN)
    mover = threading.Thread(target=move, daemon=True)
    mover.start()
    jobs.copy_lines(place, RECURSIVE)
    job = stepping.start(place, "job.lua")
    job.advance()
    mover.join()
    os.close(events)
    job.advance(2)
    check_lines(place, ["a/x"])


def test_a_folder_that_comes_back_as_a_copy_is_not_read_again(place: Place) -> None:
    write_names(place, ["a/x", "b/x"])
    jobs.copy_lines(place, RECURSIVE)
    job = stepping.start(place, "job.lua")
    job.advance()
    (place / "in/a").rename(place / "away")
    job.advance(2)
    shutil.copytree(place / "away", place / "in/b/back")
    job.advance(2)
    job.feed("in/b/back/x", "more\n")
    check_lines(place, ["a/x", "b/x", "more"])


@pytest.mark.quick("app.log_old")
@pytest.mark.gate("old")
@pytest.mark.parametrize("case", [(pattern, old) for pattern in ("*", "app.log") for old in ("", "old/")])
def test_logs_rotate_in_subfolders(place: Place, case: tuple[str, str]) -> None:
    pattern, old = case
    written: list[str] = []
    log = place / "in/web/app.log"

    def write() -> None:
        written.append(f"{len(written)} " + "x" * 80)
        place.append(log, written[-1] + "\n")

    def wait(batches: int) -> None:
        for _ in range(batches):
            job.advance()
    (place / "in/web/old").mkdir(parents=True)
    jobs.copy_lines(place, f'{{recursive = true, pattern = "{pattern}"}}')
    job = stepping.start(place, "job.lua")
    for n, how in enumerate(["rename", "copy", "pack"] * 2):
        rotated, pause = place / f"in/web/{old}app.log.{n}", n // 3 * 3
        write()
        job.advance(3)
        write()
        if how == "rename":
            log.rename(rotated)
        elif how == "copy":
            shutil.copy(log, rotated)
            wait(pause)
            os.truncate(log, 0)
        else:
            place.write(f"{rotated}.gz", gzip.compress(log.read_bytes()))
            wait(pause)
            log.unlink()
        write()
        job.advance(4)
        check_lines(place, written, f"lines after rotation {n}")


def test_a_removed_file_is_forgotten_after_a_week(place: Place) -> None:
    write_names(place, ["a/x", "b/x"])
    jobs.copy_lines(place, RECURSIVE)
    job = stepping.start(place, "--option", "batch=24h", "job.lua")
    job.advance()
    shutil.rmtree(place / "in/a")
    job.advance(6)
    check_equal(job.ask("stats")["sources"][0]["files_done"], 2, "files")
    job.advance(3)
    check_equal(job.ask("stats")["sources"][0]["files_done"], 1, "files")
    job.feed("in/b/x", "more\n")
    job.stop()
    jobs.run_once(place).exits(0).says("nothing new: 1 file")
    check_lines(place, ["a/x", "b/x", "more"])


@pytest.mark.parametrize("how", ["watched", "not watched"])
def test_changes_are_found_with_the_machines_clock(place: Place, how: str) -> None:
    write_names(place, ["a/x", "b/x"])
    jobs.copy_lines(place, RECURSIVE)
    job = place.start("run", "--option", "batch=20ms", "job.lua", program=DEBUG,
                      env={} if how == "watched" else {"TIDEMILL_TEST_WATCHES": "0"})
    wait_until(lambda: len(lines(place)) == 2, "the first lines")
    os.link(place / "in/a/x", place / "other")  # no folder of the source hears of writes to it
    place.append("other", "more\n")
    write_names(place, ["b/c/d/x"])
    wait_until(lambda: len(lines(place)) == 4, "the new lines")
    job.kill()
    check_lines(place, ["a/x", "b/x", "more", "b/c/d/x"])


# --- folders that cannot be listed ----------------------------------------------------------------

def troubles(job: stepping.Stepped) -> str:
    return str(job.ask("stats")["troubles"])


@pytest.mark.parametrize("case", [
    (options, how) for options in ("{}", RECURSIVE) for how in ("gone", "closed")])
def test_a_folder_that_cannot_be_listed_is_an_outage(place: Place, case: tuple[str, str]) -> None:
    options, how = case
    write_names(place, ["a"])
    jobs.copy_lines(place, options)
    job = start_as_nobody(place)
    job.advance()
    os.chmod(place / "in", 0)
    if how == "gone":
        (place / "in").rename(place / "away")
    job.advance(2)
    check("the input folder in " in troubles(job), "troubles: {}", troubles(job))
    if how == "gone":
        (place / "away").rename(place / "in")
    os.chmod(place / "in", 0o755)
    job.feed("in/a", "more\n")
    check_equal(troubles(job), "[]", "troubles")
    check_lines(place, ["a", "more"])


@pytest.mark.gate
def test_a_closed_subfolder_stops_no_other_and_loses_no_file(place: Place) -> None:
    write_names(place, ["a/deep/x", "b/x"])
    jobs.copy_lines(place, RECURSIVE)
    job = start_as_nobody(place)
    job.advance()
    os.chmod(place / "in/a", 0)
    job.feed("in/b/x", "more\n", 9)
    check("cannot be listed: permission denied" in troubles(job), "troubles: {}", troubles(job))
    job.stop().says("in/a cannot be listed")
    job = start_as_nobody(place)
    job.advance(9)
    os.chmod(place / "in/a", 0o755)
    job.feed("in/a/deep/x", "deeper\n", 2)
    check_equal(troubles(job), "[]", "troubles")
    check_lines(place, ["a/deep/x", "b/x", "more", "deeper"])


REFUSED = {"closed file": b"x\n", "closed folder": b"x\n", "no text": b"%PDF-1.4\n\0\0\n",
           "cut gzip": gzip.compress(b"x\n" * 1000)[:-12]}


@pytest.mark.parametrize("how", REFUSED)
def test_once_fails_if_all_input_is_refused(place: Place, how: str) -> None:
    path = place.write("in/sub/x" if how == "closed folder" else "in/x", REFUSED[how])
    os.utime(path, (1, 1))
    if how.startswith("closed"):
        os.chmod(path if how == "closed file" else path.parent, 0)
    jobs.copy_lines(place, RECURSIVE if how == "closed folder" else "{}")
    command = ("run", "--once", "job.lua")
    end = run_as_nobody(place, *command).exits(1)
    end.says("warning: .*in/(x|sub)", "nothing was read from in")
    place.write("in/good", "good\n")
    run_as_nobody(place, *command).exits(0)
    run_as_nobody(place, *command).exits(0 if how == "no text" else 1)
    if how != "closed folder":
        run_as_nobody(place, *command, "--skip-file", "in/x").exits(0)
        run_as_nobody(place, *command).exits(0)
    check_lines(place, ["good"])


@pytest.mark.gate
def test_once_fails_if_its_only_link_cannot_be_followed(place: Place) -> None:
    os.chmod(place.write("far/x", "x\n").parent, 0)
    (place / "in").mkdir()
    (place / "in/x").symlink_to("../far/x")
    jobs.copy_lines(place)
    run_as_nobody(place, "run", "--once", "job.lua").exits(1).says("cannot follow the link in/x")


@pytest.mark.gate
def test_the_prompt_and_lint_look_into_subfolders(place: Place) -> None:
    place.write("in/2024/05/a.csv", "name,n\ntide,1\n")
    end = place.run("repl", "-e", 'mill.file("in", {recursive = true})')
    check("tide,1" not in str(end.exits(0).out) and "tide" in str(end.out), "rows: {}", end.out)
    copy_source(place, 'file_stream("in/**", {format = "csv"}):map(function(e) return e.nam end)')
    check("T102" in str(place.run("lint", "job.lua").exits(1).out), "the field is not named")


# --- event time and the past ----------------------------------------------------------------------

WINDOWS = """local job = require("tidemill").job("job")
local all = job:file_stream("in/**", {format = "json"})
all:event_time("at", {idle = "1s"}):to_files("hasty")
all:event_time("at", {max_delay = "1s", idle = "10s"})
   :map_to_pair(function() return "all", 1 end):tumbling("1m"):count():to_files("out")
return job
"""
HOUR = 1_715_594_400


@pytest.mark.gate
def test_a_quiet_file_holds_the_watermark_for_idle_also_over_a_restart(place: Place) -> None:
    def counts() -> list[int]:
        return [row[1] for row in oracle.part_rows(place / "out")]

    def feed(name: str, second: int) -> None:
        check_equal(job.feed(name, f'{{"at":{HOUR + second}}}\n')["late"], 0, "late records")
    place.write("job.lua", WINDOWS)
    place.write("in/slow/a", f'{{"at":{HOUR}}}\n')
    job = stepping.start(place, "job.lua")
    for restarts in (True, False):
        for _ in range(3):
            feed("in/fast/a", 130)
        if restarts:
            job.stop()
            job = stepping.start(place, "job.lua", at=None)
    feed("in/slow/a", 1)
    check_equal(counts(), [], "rows while the slow file counts")
    for _ in range(15):
        feed("in/fast/a", 130)
    check_equal(counts(), [2], "rows after idle")
    feed("in/slow/a", 140)
    for _ in range(3):
        feed("in/fast/a", 300)
    check_equal(counts(), [2], "rows while the slow file counts again")


@pytest.mark.gate
def test_the_past_is_found_in_a_folder_that_was_renamed(place: Place) -> None:
    write_names(place, ["new/a", "other/a"])
    jobs.copy_lines(place, RECURSIVE)
    job = stepping.start(place, "job.lua")
    job.advance()
    job.feed("in/new/a", "more\n")
    (place / "in/new").rename(place / "in/other/done")
    job.advance(2)
    place.run("diff", "job", "--since", "all").exits(0)
    place.write("job.lua", (place / "job.lua").read_text().replace(
        "   :to_files", '   :map(function(l) return l .. "!" end):to_files'))
    out = place.run("diff", "job", "--since", "all").exits(1).out
    check(all(f"{line}!" in str(out) for line in ("new/a", "other/a", "more")), "diff: {}", out)


def test_a_closed_subfolder_holds_the_watermark_beyond_idle(place: Place) -> None:
    place.write("job.lua", WINDOWS)
    for name in ("in/slow/a", "in/fast/a"):
        place.write(name, f'{{"at":{HOUR}}}\n')
    options = {"user": NOBODY, "group": NOBODY, "extra_groups": []} if os.getuid() == 0 else {}
    os.chmod(place.folder, 0o777)
    try:
        job = stepping.start(place, "job.lua", **options)
    except PermissionError:
        raise Skip("another user cannot run the program") from None
    job.advance(2)
    os.chmod(place / "in/slow", 0)
    for _ in range(20):
        job.feed("in/fast/a", f'{{"at":{HOUR + 130}}}\n')
    os.chmod(place / "in/slow", 0o755)
    check_equal(job.feed("in/slow/a", f'{{"at":{HOUR + 1}}}\n', 3)["late"], 0, "late records")
