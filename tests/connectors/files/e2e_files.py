"""Input files: which are seen, in what order, what happens to those that change."""
import gzip
import os
import random
import signal
import time

import pytest

import growing
import jobs
import oracle
from harness import DEBUG, Skip, check, check_equal, wait_until

MIB = 2**20


def check_copy(place, wanted):
    check_equal(jobs.lines_out(place), wanted, "lines")


def copy_of(place, wanted, *options, **more):
    end = jobs.run_once(place, "job.lua", *options, **more).exits(0)
    check_copy(place, wanted)
    return end


# --- which files are seen, and in what order ------------------------------------------------------

def test_hidden_and_unfinished_names_and_subfolders_are_not_seen(place):
    for name in (".a", "_b", "c.tmp", "sub/d.txt", "e.txt", "f", "g.tmp.txt"):
        place.write(f"in/{name}", f"{name}\n")
    os.mkfifo(place / "in/pipe")
    (place / "in/nowhere").symlink_to("missing")
    jobs.copy_lines(place)
    copy_of(place, sorted([b"e.txt", b"f", b"g.tmp.txt"]))


def test_a_link_to_a_file_is_read(place):
    place.write("far/a.txt", "a\n")
    (place / "in").mkdir()
    (place / "in/link.txt").symlink_to("../far/a.txt")
    jobs.copy_lines(place)
    copy_of(place, [b"a"])


def test_a_pattern_chooses_files(place):
    for name in ("a.log", "b.txt", "c.log", "log"):
        place.write(f"in/{name}", f"{name}\n")
    jobs.copy_lines(place, '{pattern = "*.log"}')
    copy_of(place, [b"a.log", b"c.log"])


def test_new_files_only_leaves_out_what_was_there(place):
    place.write("in/old.txt", "old\n")
    jobs.copy_lines(place, "{new_files_only = true}")
    jobs.run_once(place).exits(0)
    check_copy(place, [])
    place.write("in/new.txt", "new\n")
    place.append("in/old.txt", "more\n")
    jobs.run_once(place).exits(0)
    check_copy(place, [b"new"])


def test_files_are_read_in_order_of_time_then_name(place):
    for n, (name, age) in enumerate([("b", 10), ("a", 20), ("d", 10), ("c", 30)]):
        path = place.write(f"in/{name}", f"{name}\n")
        os.utime(path, ns=(10**18, 10**18 - age * 10**9))
    jobs.copy_lines(place)
    copy_of(place, [b"c", b"a", b"b", b"d"])
    os.utime(place.write("in/0", "0\n"), ns=(10**17, 10**17))  # older, but listed later
    copy_of(place, [b"c", b"a", b"b", b"d", b"0"])


# --- bytes and lines ------------------------------------------------------------------------------

BYTES = {
    "line ends of both kinds": b"a\r\nb\nc\r\r\n\r\n\n d \n",
    "NUL bytes": b"a\0b\n\0\n\0\0c\n",
    "bytes that are no UTF-8": b"\xff\xfe\nab\xc3\n\xed\xa0\x80\n\x80\n",
    "every byte": bytes(range(256)) + b"\n" + bytes(b for b in range(256) if b != 10) * 50,
    "no line end at the end": b"a\nb",
    "only line ends": b"\n\n\n",
    "a long line": b"x" * MIB + b"\ny\n",
    "a quote and a backslash": b'"\\\n\\"\n',
}


@pytest.mark.parametrize("name", BYTES)
def test_bytes_are_kept_as_they_are(place, name):
    place.write("in/a", BYTES[name])
    jobs.copy_lines(place)
    copy_of(place, oracle.lines_of(BYTES[name]))


@pytest.mark.parametrize("workers", [1, 4])
def test_words_of_binary_files_are_counted_as_python_does(place, workers):
    chance = random.Random(workers)
    alphabet = bytes(range(256)) + b" \n\t" * 40
    for n in range(4):
        place.write(f"in/{n}", bytes(chance.choice(alphabet) for _ in range(100_000)) + b"\n")
    jobs.run_wordcount(place, "--option", f"workers={workers}").exits(0)
    oracle.check_word_count(place)


def test_an_empty_file_has_no_record_and_may_grow(place):
    place.write("in/a", b"")
    place.write("in/b", b"b\n")
    jobs.copy_lines(place)
    copy_of(place, [b"b"])
    place.append("in/a", b"a\n")
    copy_of(place, [b"b", b"a"])


def test_an_empty_folder_is_nothing_new(place):
    (place / "in").mkdir()
    jobs.copy_lines(place)
    jobs.run_once(place).exits(0).says("nothing new: 0 files done")


@pytest.mark.parametrize("size", [16 * MIB, 16 * MIB + 1, 40 * MIB])
def test_a_line_over_16_mib_is_a_dead_letter(place, size):
    place.write("in/a", b"before\n" + b"x" * size + b"\nafter\n")
    jobs.copy_lines(place)
    jobs.run_once(place).exits(0)
    fits = size <= 16 * MIB
    lines = jobs.lines_out(place)
    check_equal([len(line) for line in lines], [6] + [size] * fits + [5], "lengths of lines")
    check_equal((lines[0], lines[-1]), (b"before", b"after"), "the lines around it")
    letters = jobs.letters_of(place)
    check_equal(len(letters), 0 if fits else 1, "dead letters")
    if letters:
        check_equal(letters[0]["offset"], 7, "offset")
        check(b"16 MiB" in letters[0]["reason"], "the reason is {}", letters[0]["reason"])


def test_a_file_of_many_blocks_is_read_whole_whatever_its_lines(place):
    chance = random.Random(7)
    lines = [b"%d:" % n + b"y" * chance.choice((0, 10, 1000, 300_000)) for n in range(300)]
    place.write("in/a", b"\n".join(lines) + b"\n")
    jobs.copy_lines(place)
    copy_of(place, lines, "--option", "workers=3")


# --- files that change ----------------------------------------------------------------------------

def test_a_file_that_grows_is_read_on(place):
    place.write("in/a", b"1\n2\n")
    jobs.copy_lines(place)
    copy_of(place, [b"1", b"2"])
    place.append("in/a", b"3\n")
    copy_of(place, [b"1", b"2", b"3"])


def test_once_waits_for_a_file_without_last_line_end(place):
    place.write("in/a", b"1\n2")
    jobs.copy_lines(place)
    begin = time.monotonic()
    copy_of(place, [b"1", b"2"])
    check(time.monotonic() - begin > 0.5, "it did not wait to see whether the file stands still")
    place.append("in/a", b"3\n")
    copy_of(place, [b"1", b"2", b"3"])


def test_once_leaves_the_last_line_of_a_file_that_still_changes(place):
    place.write("in/a", b"1\n2")
    jobs.copy_lines(place)
    grows = growing.environment(place, "in/a", b"1\n" + b"2" * 1000, 1)
    end = jobs.run_once(place, env=grows).exits(0)
    end.says(r"in/a is still being written.*next run")
    check_copy(place, [b"1"])
    place.append("in/a", b"\n")
    jobs.run_once(place).exits(0)
    check_copy(place, oracle.lines_in(place / "in"))


def test_a_renamed_file_is_not_read_again(place):
    place.write("in/a", b"1\n")
    jobs.copy_lines(place)
    copy_of(place, [b"1"])
    (place / "in/a").rename(place / "in/b")
    copy_of(place, [b"1"]).says("nothing new")
    place.append("in/b", b"2\n")
    copy_of(place, [b"1", b"2"])


def test_a_file_is_seen_when_it_gets_its_name(place):
    place.write("in/a.tmp", b"1\n")
    place.write("in/.b", b"2\n")
    jobs.copy_lines(place)
    copy_of(place, []).says("nothing new: 0 files")
    (place / "in/a.tmp").rename(place / "in/a")
    (place / "in/.b").rename(place / "in/b")
    copy_of(place, [b"1", b"2"])


def test_a_new_file_under_an_old_name_is_read(place):
    place.write("in/a", b"1\n")
    jobs.copy_lines(place)
    copy_of(place, [b"1"])
    place.write("new", b"2\n").rename(place / "in/a")
    copy_of(place, [b"1", b"2"])


def test_two_files_that_swap_names_are_not_read_again(place):
    place.write("in/a", b"1\n")
    place.write("in/b", b"2\n")
    jobs.copy_lines(place)
    copy_of(place, [b"1", b"2"])
    (place / "in/a").rename(place / "x")
    (place / "in/b").rename(place / "in/a")
    (place / "x").rename(place / "in/b")
    copy_of(place, [b"1", b"2"]).says("nothing new: 2 files")


def test_a_copy_is_another_file(place):
    place.write("in/a", b"1\n")
    jobs.copy_lines(place)
    copy_of(place, [b"1"])
    place.write("in/b", b"1\n")
    copy_of(place, [b"1", b"1"])


def test_a_file_written_anew_is_read_from_its_beginning(place):
    path = place.write("in/a", b"old 1\nold 2\n")
    jobs.copy_lines(place)
    copy_of(place, [b"old 1", b"old 2"])
    with open(path, "r+b") as file:  # the same inode
        file.truncate(0)
        file.write(b"new\n")
    copy_of(place, [b"old 1", b"old 2", b"new"])


def test_a_file_that_was_cut_short_is_refused_with_both_ways_out(place):
    place.write("in/a", b"1\n2\n3\n")
    place.write("in/b", b"b\n")
    jobs.copy_lines(place)
    copy_of(place, [b"1", b"2", b"3", b"b"])
    os.truncate(place / "in/a", 2)
    place.append("in/b", b"more\n")
    end = jobs.run_once(place).exits(1, 3)
    end.says(r"in/a\b", r"--reread \S*in/a", r"--skip-file \S*in/a")
    check_copy(place, [b"1", b"2", b"3", b"b"])
    place.append("in/a", b"2\n3\n4\n")  # whole again
    copy_of(place, [b"1", b"2", b"3", b"b", b"4", b"more"])


def test_removed_files_change_nothing(place):
    place.write("in/a", b"1\n")
    place.write("in/b", b"2\n")
    jobs.copy_lines(place)
    copy_of(place, [b"1", b"2"])
    (place / "in/a").unlink()
    copy_of(place, [b"1", b"2"]).says("nothing new")
    (place / "in/b").unlink()
    copy_of(place, [b"1", b"2"]).says("nothing new")


def start_and_freeze(place):
    """A run with --once and small batches, which stands still in its second one until SIGCONT."""
    running = place.start("run", "--once", "--option", "batch_bytes=4096B", "job.lua",
                          program=DEBUG, env={"TIDEMILL_FAILPOINT": "commit_before_write:stop@2"})
    return running.wait_until_frozen()


def test_a_file_removed_before_it_was_begun_is_warned_about(place):
    for n in range(9):
        place.write(f"in/{n}", b"%d\n" % n * 3000)
    jobs.copy_lines(place)
    running = start_and_freeze(place)
    (place / "in/8").unlink()
    running.signal(signal.SIGCONT).wait().exits(0).says("in/8")
    check_copy(place, [b"%d" % n for n in range(8) for _ in range(3000)])
    jobs.run_once(place).exits(0).says("nothing new")


def test_a_file_removed_while_it_is_read_is_read_to_its_end_or_named(place):
    place.write("in/a", b"a\n" * 10_000)
    place.write("in/b", b"b\n")
    jobs.copy_lines(place)
    running = start_and_freeze(place)
    (place / "in/a").unlink()
    end = running.signal(signal.SIGCONT).wait().exits(0)
    lines = jobs.lines_out(place)
    check_equal(lines[-1], b"b", "the last line")
    check_equal(set(lines[:-1]), {b"a"}, "the other lines")
    if len(lines) != 10_001:
        end.says("in/a")


def test_a_file_cut_short_while_it_is_read_is_refused(place):
    place.write("in/a", b"a\n" * 40_000)
    jobs.copy_lines(place)
    running = start_and_freeze(place)
    os.truncate(place / "in/a", 100)
    running.signal(signal.SIGCONT).wait().exits(1, 3).says(r"in/a\b", "--reread", "--skip-file")
    check_equal(set(jobs.lines_out(place)), {b"a"}, "lines")


def test_a_file_that_is_copied_in_slowly_is_read_line_by_line(place):
    """A run without --once; the pieces end in the middle of lines, and the file never stands
    still."""
    place.write("in/slow", b"")
    jobs.copy_lines(place)
    wanted = [b"line %d of the slow copy" % n for n in range(2000)]
    grows = growing.environment(place, "in/slow", b"\n".join(wanted) + b"\n", 997)
    running = place.start("run", "--option", "batch=20ms", "job.lua", env=grows)
    wait_until(lambda: len(jobs.lines_out(place)) >= 2000, "2,000 lines are out")
    running.signal(signal.SIGTERM).wait().exits(0)
    check_copy(place, wanted)


def test_a_last_line_is_taken_when_its_file_stands_still(place):
    place.write("in/a", b"1\n2")
    jobs.copy_lines(place)
    running = place.start("run", "--option", "batch=100ms", "job.lua")
    wait_until(lambda: jobs.lines_out(place) == [b"1", b"2"], "both lines are out")
    running.signal(signal.SIGTERM).wait().exits(0)


def test_the_input_folder_may_go_away_and_come_back(place):
    place.write("in/a", b"1\n")
    jobs.copy_lines(place)
    running = place.start("run", "--option", "batch=50ms", "job.lua")
    wait_until(lambda: jobs.lines_out(place) == [b"1"], "the first line is out")
    (place / "in").rename(place / "away")
    running.wait_for_text(r"\bin\b")
    (place / "away").rename(place / "in")
    place.append("in/a", b"2\n")
    wait_until(lambda: jobs.lines_out(place) == [b"1", b"2"], "the second line is out")
    running.signal(signal.SIGTERM).wait().exits(0)
    copy_of(place, [b"1", b"2"]).says("nothing new: 1 file ")


def test_what_happens_in_a_large_folder_is_noticed(place):
    """A large folder without any change is not listed again. Files that grow do not change it."""
    for n in range(5000):
        place.write(f"in/{n}", b"0\n")
    jobs.copy_lines(place)
    running = place.start("run", "--option", "batch=20ms", "job.lua")
    lines = 5000
    wait_until(lambda: len(jobs.lines_out(place)) == lines, "all files are read")
    for change in range(5):
        jobs.wait_for_batches(place, 3)  # without anything new
        place.append(f"in/{change}", b"more\n")
        place.write(f"in/new {change}", b"new\n")
        place.write("other", b"other\n").rename(place / f"in/other {change}")
        lines += 3
        wait_until(lambda: len(jobs.lines_out(place)) == lines, "it is noticed")  # noqa: B023
    running.signal(signal.SIGTERM).wait().exits(0)


# --- rights ---------------------------------------------------------------------------------------

NOBODY = 65534


def run_as_nobody(place, *arguments):
    """Root may read everything: then the program runs as another user."""
    options = {"user": NOBODY, "group": NOBODY, "extra_groups": []} if os.getuid() == 0 else {}
    os.chmod(place.folder, 0o777)
    try:
        return place.run(*arguments, **options)
    except PermissionError:
        raise Skip("another user cannot run the program") from None


def test_an_unreadable_file_is_named_and_the_others_are_read(place):
    place.write("in/a", b"a\n")
    os.chmod(place.write("in/b", b"b\n"), 0)
    place.write("in/c", b"c\n")
    jobs.copy_lines(place)
    run_as_nobody(place, "run", "--once", "job.lua").exits(0).says(r"in/b.*[Pp]ermission denied")
    check_copy(place, [b"a", b"c"])
    os.chmod(place / "in/b", 0o644)
    run_as_nobody(place, "run", "--once", "job.lua").exits(0)
    check_copy(place, [b"a", b"c", b"b"])


def test_folders_without_rights_are_named(place):
    jobs.copy_lines(place)
    for name in ("in", "out", ".tidemill"):
        (place / name).mkdir()
        os.chmod(place / name, 0o777)
    place.write("in/a", b"a\n")
    for name, code in (("in", (1, 2)), ("out", (1, 3)), (".tidemill", (1, 3))):
        os.chmod(place / name, 0o500 if name != "in" else 0)
        end = run_as_nobody(place, "run", "--once", "job.lua")
        end.exits(*code).says(rf"{name}\b.*[Pp]ermission denied")
        os.chmod(place / name, 0o777)
    run_as_nobody(place, "run", "--once", "job.lua").exits(0)
    check_copy(place, [b"a"])


# --- where a record came from ---------------------------------------------------------------------

def test_a_function_can_ask_for_the_file_and_offset_of_its_record(place):
    place.write("job.lua", """
local mill = require "tidemill"
local job = mill.job("job", { workers = 2 })
local function shown(l) local name, offset = mill.source() return { l, name, offset } end
job:text_file_stream("in"):map(shown):to_files("out")
job:stdin():map(shown):to_files("received")
return job
""")
    texts = {}
    for name in ("a", "b", "c.gz"):
        texts[name] = b"".join(b"%s %d\n" % (name.encode(), n) for n in range(20_000))
        data = texts[name]
        place.write(f"in/{name}", gzip.compress(data) if name == "c.gz" else data)
    wanted, offsets = [], {name: 0 for name in texts}

    def add(name, text):
        for line in text.splitlines(keepends=True):
            wanted.append([line[:-1], f"in/{name}".encode(), offsets[name]])
            offsets[name] += len(line)
    for name, text in texts.items():
        add(name, text)
    for n in range(3):  # files that grow by turns
        with open(place.write("typed", b"one\ntwo\n"), "rb") as typed:
            jobs.run_once(place, "job.lua", "--option", "batch_bytes=64KiB", stdin=typed).exits(0)
        place.append("in/a", b"more %d\n" % n)
        place.append("in/b", b"more of b\n")
        add("a", b"more %d\n" % n)
        add("b", b"more of b\n")
    jobs.run_once(place, "job.lua").exits(0)
    check_equal(sorted(oracle.part_rows(place / "out")), sorted(wanted), "lines and their places")
    received = oracle.part_rows(place / "received")
    check_equal([row[:2] for row in received], [[b"one", b"stdin"], [b"two", b"stdin"]] * 3, "typed")


# --- .gz ------------------------------------------------------------------------------------------

def test_gz_files_are_unpacked_among_others(place):
    lines = [b"%d packed" % n for n in range(100_000)]
    packed = gzip.compress(b"\n".join(lines[:60_000]) + b"\n") + \
        gzip.compress(b"\n".join(lines[60_000:]))
    for n, (name, data) in enumerate((("a", b"a\n"), ("b.gz", packed), ("c", b"c\n"))):
        os.utime(place.write(f"in/{name}", data), (n + 1, n + 1))
    jobs.copy_lines(place)
    copy_of(place, [b"a", *lines, b"c"], "--option", "workers=2", "--option", "batch_bytes=8KiB")
    copy_of(place, [b"a", *lines, b"c"]).says("nothing new: 3 files")


@pytest.mark.parametrize("kind", ["zeros", "text"])
def test_a_gz_file_is_read_up_to_what_is_no_gzip_after_it(place, kind):
    lines = [b"%d packed" % n for n in range(100_000)]
    rest = bytes(512) if kind == "zeros" else b"no gzip\n"
    place.write("in/a.gz", gzip.compress(b"\n".join(lines) + b"\n") + rest)
    jobs.copy_lines(place)
    end = copy_of(place, lines)
    if kind == "text":
        end.says("warning: .*in/a.gz: its last 8 bytes are not gzip and are left out")
    else:
        end.says_not("gzip|left out")


def test_a_text_that_only_its_name_calls_packed_is_read(place):
    """Programs that download files may unpack them, and keep the name."""
    place.write("in/a.gz", b"plain\n")
    jobs.copy_lines(place)
    copy_of(place, [b"plain"]).says_not("left out")


@pytest.mark.parametrize("kind", ["cut short", "damaged"])
def test_a_bad_gz_file_is_named_and_the_others_are_read(place, kind):
    packed = bytearray(gzip.compress(b"".join(b"%d\n" % n for n in range(50_000))))
    if kind == "cut short":
        packed = packed[:len(packed) // 2]
    else:
        packed[-6] ^= 1  # its checksum
    place.write("in/a", b"a\n")
    place.write("in/b.gz", bytes(packed))
    place.write("in/c", b"c\n")
    jobs.copy_lines(place)
    end = jobs.run_once(place).exits(0, 1)
    said = end.err + repr(jobs.letters_of(place))
    check("in/b.gz" in said, "nothing names in/b.gz: {}", said)
    if end.code == 0:
        lines = jobs.lines_out(place)
        check(b"a" in lines and b"c" in lines, "the other files were not read")
