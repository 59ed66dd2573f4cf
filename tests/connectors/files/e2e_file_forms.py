"""to_files with compress, partition_by, CSV and Parquet, and how these work with the other
features. tests/tables checks the values of the two formats."""
import json
import resource
import shutil
import signal

import pytest

import file_rows
import oracle
from harness import DEBUG, check, check_equal, wait_until

DATA = ".tidemill/job"


def write_job(place, options, before="", job_options="", output='to_files("out", {%s})'):
    place.write("job.lua", f"""local mill = require "tidemill"
local job = mill.job("job", {{ batch = "50ms", {job_options} }})
job:file_stream("in", {{ format = "json" }}){before}:{output % options}
return job
""")


def feed(place, *records):
    number = len(list((place / "in").glob("*")))
    (place / "in").mkdir(exist_ok=True)
    place.write("next", "".join(json.dumps(r) + "\n" for r in records)).rename(
        place / f"in/{number:04d}.json")


def once(place, *more, **how):
    return place.run("run", "--once", *more, "job.lua", **how)


def kill_at(place, failpoint, *more):
    once(place, *more, program=DEBUG, env={"TIDEMILL_FAILPOINT": failpoint},
         may_die=True).exits(-signal.SIGKILL)


def numbers(place, folder="out"):
    return sorted(int(row["n"]) for _, row in file_rows.read(place / folder))


def numbered(first, end):
    return [{"n": n, "p": n % 4} for n in range(first, end)]


@pytest.mark.parametrize("packing", ("gzip", "zstd"))
def test_compressed_files_hold_the_rows_as_they_were_read(place, packing):
    write_job(place, f'compress = "{packing}", roll = "1h"')
    feed(place, *numbered(0, 50000), {"long": "x" * 2**21})
    once(place, "--option", "batch_bytes=256KiB").exits(0)
    part, = file_rows.parts(place / "out")
    check_equal(part.suffixes, [".json", {"gzip": ".gz", "zstd": ".zst"}[packing]], "name")
    check_equal(file_rows.text_of(part.name, part.read_bytes()),
                (place / "in/0000.json").read_text(), "rows")
    oracle.check_nothing_temporary(place / DATA, place / "out")


def test_large_batches_that_roll_keep_their_bytes(place):
    write_job(place, 'compress = "zstd", roll = "1h"')
    feed(place, *({"n": n, "pad": str(n) * 2001} for n in range(5000)))
    once(place, "--option", "batch_bytes=17MiB").exits(0)
    part, = file_rows.parts(place / "out")
    check_equal(file_rows.text_of(part.name, part.read_bytes()),
                (place / "in/0000.json").read_text(), "rows")


@pytest.mark.quick("function_e_return_p_e.p_end")
@pytest.mark.parametrize("by", (
    '"p"', "{ p = function(e) return e.p end }", "function(e) return { p = e.p } end"))
def test_no_value_leaves_its_partition(place, by):
    good = ["..", "../../x", "/etc", ".", "a b", "a=b", "a+b", "潮", "%2F", "a\nb\tc\0", "NULL",
            "__HIVE_DEFAULT_PARTITION__", "a\\b", "x" * 253, 7, -0.5, True, 2**63 - 1]
    write_job(place, f"partition_by = {by}")
    feed(place, *({"p": p} for p in (*good, "", "x" * 254, [1], {"a": 1})))
    once(place).exits(0).says("too long", "needs a string", "without a value")
    came = [(partition["p"], row["p"]) for partition, row in file_rows.read(place / "out")]
    wanted = [(p if isinstance(p, str) else json.dumps(p), p) for p in good] + [(None, "")]
    check_equal(sorted(came, key=repr), sorted(wanted, key=repr), "partitions")
    check_equal({p.parent.parent.name for p in file_rows.parts(place.folder)}, {"out"}, "folders")
    check_equal(len(oracle.dead_letters(place / DATA)), 3, "dead letters")


@pytest.mark.gate
def test_a_partition_that_a_script_spells_out_stays_inside(place):
    write_job(place, 'partition_by = function(e) return "a=1/b=" .. e.p end')
    feed(place, {"p": "x:y"}, {"p": "x/../../.."}, {"p": "x/..=.."})
    once(place).exits(0).says("NAME=VALUE")
    check_equal([str(p.parent.relative_to(place / "out")) for p in file_rows.parts(place.folder)],
                ["a=1/b=x/%2E.=..", "a=1/b=x%3Ay"], "folders")


@pytest.mark.gate
def test_partitions_take_keys_windows_and_texts_of_several_lines(place):
    write_job(place, 'format = "text", partition_by = { "key", "window_start" }',
              ':event_time("t"):key_by("k"):tumbling("1h"):count()')
    feed(place, {"t": 1715594400000, "k": "a\n#rows 1 - txt "})
    once(place).exits(0)
    (partition, first), (_, second) = file_rows.read(place / "out")
    check_equal(partition, {"key": "a\n#rows 1 - txt ",
                            "window_start": "2024-05-13T10:00:00.000+00:00"}, "partition")
    check(first == "(a" and second.startswith("#rows 1 - txt ,1,"), "{} {}", first, second)


def check_many_partitions(place, count, rows):
    """The rows have more than 20 MB."""
    write_job(place, 'format = "csv", partition_by = "p", roll = "1h"')
    feed(place, *({"n": n, "p": n % count, "pad": "x" * (20_000_000 // rows)} for n in range(rows)))
    once(place, preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (256, 256))
         ).exits(0).says("more than 1000 files")
    came = [(int(p["p"]), int(row["n"])) for p, row in file_rows.read(place / "out")]
    check_equal(sorted(came, key=lambda row: row[0]),
                sorted((n % count, n) for n in range(rows)), "rows, in order")
    check_equal(len(file_rows.parts(place / "out")), count, "files")


def test_more_partitions_than_open_files_lose_no_row(place):
    check_many_partitions(place, 1200, 40_000)


@pytest.mark.slow
def test_a_hundred_thousand_partitions_lose_no_row(place):
    check_many_partitions(place, 100_000, 200_000)


@pytest.mark.parametrize("remote", ("false", "true"))
def test_a_partition_that_was_taken_away_is_not_written_again(place, remote):
    write_job(place, f'partition_by = "p", remote = {remote}')
    feed(place, *numbered(0, 20))
    kill_at(place, "file_output_after_rename:kill@2")
    (place / "taken").mkdir()
    for folder in (place / "out").glob("p=*"):
        shutil.move(folder, place / "taken")
    once(place).exits(0)
    check_equal((len(numbers(place)), sorted(numbers(place) + numbers(place, "taken"))),
                (10, list(range(20))), "rows")


@pytest.mark.parametrize("remote", ("false", "true"))
def test_a_new_field_begins_a_new_file_and_columns_outlast_a_restart(place, remote):
    write_job(place, f'format = "csv", roll = "1h", remote = {remote}')
    feed(place, *({"a": n} for n in range(1000)), {"a": 1, "b": 2})
    once(place, "--option", "batch_bytes=4KiB").exits(0)
    feed(place, {"b": 3})
    once(place).exits(0)
    check_equal([p.read_text().split()[0] for p in file_rows.parts(place / "out")],
                ["a", "a,b", "a,b"], "heads")
    check_equal(len(file_rows.read(place / "out")), 1002, "rows")


@pytest.mark.parametrize("change", [(old, new) for old in ("false", "true") for new in (
    'format = "csv", compress = "zstd", roll = "1h", remote = OLD', "remote = OLD")])
def test_rows_that_roll_keep_their_form_when_the_script_changes(place, change):
    old, new = change
    write_job(place, f'format = "csv", partition_by = "p", roll = "1h", remote = {old}')
    feed(place, *numbered(0, 1000))
    kill_at(place, "commit_before_write:kill@3", "--option", "batch_bytes=4KiB")
    write_job(place, new.replace("OLD", old))
    once(place).exits(0)
    check_equal(numbers(place), list(range(1000)), "rows")
    check_equal(len(list((place / "out").glob("p=*/*.csv"))), 4, "files of the old form")


def test_fresh_removes_partitions_but_no_other_files(place):
    write_job(place, 'partition_by = { "p", "n" }')
    feed(place, *numbered(0, 8))
    once(place).exits(0)
    notes = place.write("out/p=1/notes.txt", "mine")
    place.write("in/0000.json", '{"n":9,"p":0}\n')
    once(place, "--fresh").exits(0)
    check_equal(sorted((place / "out").glob("p=*/*")), [place / "out/p=0/n=9", notes], "left")


@pytest.mark.gate("publish_after_kill_3")
@pytest.mark.parametrize("failpoint", (
    "commit_after_write:kill@2", "file_output_after_rename:kill@2", "publish_after:kill@3"))
def test_a_restored_backup_writes_each_partition_once(place, failpoint):
    write_job(place, 'format = "csv", partition_by = "p", roll = "12KiB"')
    feed(place, *numbered(0, 2000))
    kill_at(place, failpoint, "--option", "batch_bytes=4KiB")
    place.run("backup", "job", "saved").exits(0)
    once(place).exits(0)
    once(place, "--data", "saved", "--publish-again", "out").exits(0)
    check_equal(numbers(place), list(range(2000)), "rows")


@pytest.mark.gate
def test_a_backup_keeps_its_own_copy_of_rows_that_roll_remotely(place):
    write_job(place, 'roll = "1h", remote = true')
    feed(place, *numbered(0, 1000))
    kill_at(place, "commit_after_write:kill@2", "--option", "batch_bytes=4KiB")
    place.run("backup", "job", "saved").exits(0)
    once(place).exits(0)
    place.run("backup", "--verify", "saved").exits(0)
    shutil.rmtree(place / "out")
    once(place, "--data", "saved", "--publish-again", "out").exits(0)
    check_equal(numbers(place), list(range(1000)), "rows")


@pytest.mark.quick
def test_damage_in_rows_that_roll_remotely_is_named(place):
    write_job(place, 'roll = "1h", remote = true')
    feed(place, *numbered(0, 1000))
    kill_at(place, "commit_after_write:kill@2", "--option", "batch_bytes=4KiB")
    path, = (place / DATA / "outbox").iterdir()
    path.write_bytes(path.read_bytes().replace(b"17", b"71"))
    check(b"is damaged" in place.run("check", "job").exits(1, 3).out, "check finds nothing")
    once(place).exits(3).says("damaged", "--skip-epoch")
    check_equal(numbers(place), [], "rows")


def test_rows_that_roll_remotely_go_out_while_the_job_is_idle(place):
    write_job(place, 'roll = "300ms", remote = true')
    feed(place, *numbered(0, 3))
    place.start("run", "job.lua")
    wait_until(lambda: list((place / "out").glob("part-*")), "a part appears")
    check_equal(numbers(place), [0, 1, 2], "rows")


@pytest.mark.gate
def test_standard_output_has_a_head_for_each_set_of_columns(place):
    write_job(place, 'format = "csv"', output="to_stdout {%s}")
    feed(place, *({"a": n} for n in range(2000)), {"b": "=1"})
    lines = once(place, "--option", "batch_bytes=4KiB").exits(0).says("another header").out.split()
    check_equal([line for line in lines if line[:1] == b"a"], [b"a", b"a,b"], "heads")
    check_equal(len(lines), 2003, "lines")


@pytest.mark.gate
def test_a_warning_about_a_column_comes_once(place):
    write_job(place, 'format = "csv", key = "n"', ':key_by("p")')
    feed(place, *numbered(0, 1000))
    said = once(place, "--option", "batch_bytes=4KiB").exits(0).err
    check_equal(said.count("warning: to_files"), 1, said)


# --- rows that do not fit

def make_misfits(place, job_options=""):
    write_job(place, 'format = "parquet", partition_by = "p"', job_options=job_options)
    feed(place, *numbered(0, 10))
    once(place).exits(0)
    feed(place, {"n": "x" * 2**20, "p": 1}, *numbered(12, 20), {"n": "twenty", "p": 2},
         {"n": [], "p": 3})
    return once(place)


def misfits(place):
    paths = sorted((place / DATA / "dead_letters").glob("part-*"))
    return [json.loads(line)["row"]["n"] for p in paths for line in p.read_text().splitlines()]


def test_a_row_that_does_not_fit_is_a_dead_letter_that_can_be_retried(place):
    make_misfits(place).exits(0).says("to_files at job.lua:3: .* failed")
    kept = misfits(place)
    check_equal(kept[-2:], ["twenty", []], "letters")
    place.run("retry", "job").exits(0)
    check_equal(misfits(place), kept, "letters that failed again")
    write_job(place, 'partition_by = "p"')
    place.run("retry", "job").exits(0)
    check_equal(misfits(place), [], "letters")
    check_equal([p.read_text() for p in (place / "out").glob("p=2/*.json")],
                ['{"n": "twenty", "p": 2}\n'], "the row")


@pytest.mark.gate
def test_the_letter_of_a_row_outlasts_repairs(place):
    make_misfits(place).exits(0)
    kept = misfits(place)
    for before in (':filter("p")', ':filter("n")'):
        write_job(place, 'format = "parquet", partition_by = "p"', before)
        place.run("reload", "job", "--since", "all", "--yes").exits(0).says("did not fit")
        check_equal(misfits(place), kept, "letters")


@pytest.mark.quick("on_error_skip_0_skipped")
@pytest.mark.gate("dead_letters_max_1MiB_1_dead_letters_max")
@pytest.mark.parametrize("case", (('on_error = "fail"', 1, '"n"'), ('on_error = "skip"', 0, "skipped"),
                                  ('dead_letters_max = "1MiB"', 1, "dead_letters_max")))
def test_a_row_that_does_not_fit_follows_the_options_of_the_job(place, case):
    make_misfits(place, case[0]).exits(case[1]).says(case[2])
    check_equal(misfits(place), [], "letters")


def test_a_row_that_does_not_fit_declared_columns_is_a_letter_with_its_record(place):
    write_job(place, 'format = "parquet", columns = { n = "integer" }')
    feed(place, *numbered(0, 5), {"n": "many"})
    once(place).exits(0).says("in/0000.json:6")
    check_equal([x["record"] for x in oracle.dead_letters(place / DATA)], [b'{"n": "many"}'], "it")


def test_a_repair_keeps_a_row_that_does_not_fit_and_sends_the_others(place):
    write_job(place, 'format = "parquet"', ':filter("p")')
    feed(place, *numbered(0, 3), {"n": 4}, {"n": "five"})
    once(place).exits(0)
    write_job(place, 'format = "parquet"')
    place.run("reload", "job", "--since", "all", "--yes").exits(0).says("1 row of the repair")
    check_equal((misfits(place), len(file_rows.parts(place / "out"))), (["five"], 2), "results")


# --- repairs and overrides

@pytest.mark.gate("columns_n_t_partition_by_p_0")
@pytest.mark.parametrize("case", (("", "r.x"), ('columns = { "n", "t" }, partition_by = "p"', "0")))
def test_a_repair_compares_what_the_files_hold(place, case):
    write_job(place, f'format = "csv", {case[0]}')
    feed(place, *({"x": 1.0, "t": "é", "z": None, "n": n, "p": 1} for n in range(4)))
    once(place).exits(0)
    write_job(place, f'format = "csv", {case[0]}', ":map(function(r) return "
              f"{{ n = r.n == 3 and 30 or r.n, p = r.p, t = r.t, x = {case[1]} }} end)")
    place.run("reload", "job", "--since", "all", "--yes").exits(0)
    check_equal(numbers(place), [0, 1, 2, 3, 30], "rows")


def test_a_repair_reads_old_rows_with_their_own_partitions(place):
    write_job(place, 'partition_by = "p"')
    feed(place, *numbered(0, 2))
    once(place).exits(0)
    write_job(place, "")
    shown = place.run("diff", "--json", "job.lua").exits(0, 1).out
    check([json.loads(line) for line in shown.splitlines()], "no difference")


def test_partitions_of_another_data_directory_are_refused(place):
    write_job(place, 'partition_by = { "p", "n" }')
    feed(place, *numbered(0, 2))
    once(place).exits(0)
    for folder in (place / ".tidemill", *(place / "out").glob(".tidemill-*")):
        shutil.rmtree(folder)
    once(place).exits(3).says("another data directory", "--adopt out")
    once(place, "--adopt", "out").exits(0)


def test_rows_that_roll_are_never_assumed_to_be_published(place):
    both = 'to_files("out", {%s}) job:file_stream("in"):named("again"):to_files("local")'
    write_job(place, 'remote = true, roll = "1h"', output=both)
    feed(place, *numbered(0, 4))
    once(place).exits(0)
    feed(place, *numbered(4, 14))
    running = place.start("run", "job.lua")
    wait_until(lambda: len(list((place / "local").glob("part-*"))) == 2, "the batch is published")
    running.kill()
    (place / "out/.tidemill-mark/MARK").unlink()
    write_job(place, "remote = true", output=both)
    once(place, "--assume-published", "out").exits(0)
    check_equal(numbers(place), list(range(14)), "rows")
