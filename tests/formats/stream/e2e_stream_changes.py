"""A stream stays right while its jobs are reloaded, synced, repaired and restored."""
import json
import shutil
import subprocess

import pytest

import stepping
from harness import check, check_equal
from linked import FOLDER, T0, TIMED, Linked, last_rows, script
from mistaken import Mistaken, table_of

OPEN = 'events:key_by("id"):latest():filter(function(_, t) return t.open end):map_values("owner")'
COUNTS = "s:map_keys(function(_, owner) return owner end):running():count()"


def ticket(number, owner="ann", is_open=True):
    return {"id": number, "owner": owner, "open": is_open}


def counts(cut):
    cut.once("reader", "--keep-open").exits(0)
    return {json.loads(key)[0]: n for key, n in last_rows(cut.rows()).items()}


def write(cut, *records):
    cut.add(*records)
    return cut.once("writer", "--keep-open").exits(0)


@pytest.mark.parametrize("options", ['compress = "gzip"', 'roll = "1h"'])
def test_files_may_be_compressed_or_rolled(place, options):
    link = (f'to_files("mid", {{ format = "stream", {options} }})',
            'file_stream("mid", { format = "stream", %s })')
    cut = Linked(place, OPEN, COUNTS, "pairs changes", link=link)
    for n in range(12):
        write(cut, ticket(n), ticket(n - 1, "bob", n % 2 == 0))
    check_equal(counts(cut), {"ann": 1, "bob": 6}, "the counts")


def test_a_sync_gives_a_new_reader_the_rows_whose_files_are_gone(place):
    cut = Linked(place, OPEN, COUNTS, "pairs changes")
    write(cut, ticket(1), ticket(2), ticket(3, "bob"))
    write(cut, ticket(2, is_open=False))
    for path in (place / "mid").glob("part-*"):
        path.unlink()
    place.run("sync", "writer").exits(0)
    cut.once("reader", "--keep-open").exits(0).says("`tidemill sync` on the writer")
    for _ in range(2):
        place.run("sync", "writer").exits(0)
        check_equal(counts(cut), {"ann": 1, "bob": 1}, "the counts")


def test_an_edit_of_the_writer_corrects_the_reader(place):
    cut = Linked(place, OPEN, COUNTS, "pairs changes")
    cut.add(ticket(1), ticket(2, "bob"), ticket(3, "bob", False))
    writer = stepping.start(place, "writer.lua")
    writer.drain()
    check_equal(counts(cut), {"ann": 1, "bob": 1}, "the counts")
    cut.save_writer(OPEN.replace("t.open", 't.owner == "bob"'))
    reload = place.start("reload", "writer")
    while reload.is_running():
        writer.advance()
    reload.wait().exits(0)
    writer.advance(5)
    check_equal(counts(cut), {"bob": 2}, "the counts after the edit")


def test_a_repair_of_the_writer_corrects_the_reader(place):
    job = Mistaken(place, 'pairs:latest():to_files("mid", { format = "stream" })').go_wrong()
    job.repair()
    script(place, "reader", 'job:file_stream("mid", { format = "stream", holds = "pairs changes" })'
                            ':to_files("reader")')
    place.run("run", "--once", "reader.lua").exits(0)
    rows = [json.loads(line) for path in sorted((place / "reader").glob("part-*"))
            for line in path.read_text().splitlines()]
    job.check_table(table_of(rows))


def test_a_writer_from_a_backup_repeats_no_event_unasked(place):
    cut = Linked(place, "events", 's:map("id")', "records")
    write(cut, ticket(1))
    place.run("backup", "-q", "writer", "saved").exits(0)
    write(cut, ticket(2))
    shutil.rmtree(place / ".tidemill")
    place.run("restore", "saved", "--data", ".tidemill/writer").exits(0)
    cut.once("writer", "--keep-open").exits(3).says("--publish-again")
    cut.once("reader").exits(0)
    check_equal(cut.rows(), [1, 2], "the rows")
    cut.once("writer", "--publish-again", "mid").exits(0).says("after the backup twice")


@pytest.mark.parametrize("words", [["--fresh"], ["--data", "new"], ["--data", "new", "--adopt", "mid"]])
def test_a_writer_that_starts_over_is_refused(place, words):
    cut = Linked(place, OPEN, COUNTS, "pairs changes")
    write(cut, ticket(1))
    cut.once("writer", *words).exits(3).says("its readers would count both")
    shutil.rmtree(place / "mid")
    cut.once("writer", *words).exits(0)


def test_a_reader_refuses_a_writer_that_has_emptied_its_folder_and_started_over(place):
    cut = Linked(place, "events", 's:map("id")', "records")
    write(cut, ticket(1))
    cut.once("reader").exits(0)
    shutil.rmtree(place / "mid")
    cut.add(ticket(2))
    cut.once("writer", "--fresh").exits(0)
    cut.once("reader").exits(3).says("has started over")
    check_equal(cut.rows(), [1], "the rows")


def parts(place):
    return sorted((place / "mid").glob("part-*"))


@pytest.mark.gate("plain")
@pytest.mark.parametrize("options", ["", 'compress = "gzip"'], ids=["plain", "packed"])
def test_a_file_that_was_deleted_unread_stops_the_reader(place, options):
    link = (f'to_files("mid", {{ format = "stream", {options} }})', FOLDER[1])
    cut = Linked(place, "events", 's:map("id")', "records", link=link)
    for n in range(6):
        write(cut, ticket(n))
    parts(place)[4].unlink()
    second = parts(place)[1]
    second.rename(place / "away")
    for _ in range(2):
        cut.once("reader").exits(3).says("from 2 to 2")
    shutil.copy(place / "away", second)
    cut.once("reader").exits(3).says("--accept-loss mid")
    cut.once("reader", "--accept-loss", "mid").exits(0).says("that are missing")
    for path in parts(place):
        path.unlink()
    write(cut, ticket(6))
    cut.once("reader").exits(0).says_not("missing")
    check_equal(cut.rows(), [0, 1, 2, 3, 5, 6], "the rows")


def test_a_file_that_comes_back_too_late_is_refused(place):
    cut = Linked(place, "events", 's:map("id")', "records")
    for n in range(3):
        write(cut, ticket(n))
    second = parts(place)[1]
    second.rename(place / "away")
    cut.once("reader", "--accept-loss", "mid").exits(0)
    subprocess.run(["gzip", "-k", parts(place)[0]], check=True)
    cut.once("reader").exits(0)
    (place / "away").rename(second)
    cut.once("reader").exits(3).says("after a later file")
    second.unlink()
    write(cut, ticket(3))
    cut.once("reader").exits(0)
    check_equal(cut.rows(), [0, 2, 3], "the rows")


@pytest.mark.parametrize("index", [0, 1])
@pytest.mark.parametrize("options,size", [("", 0), ('compress = "gzip"', 30)])
def test_a_damaged_file_stops_the_reader(place, options, size, index):
    link = (f'to_files("mid", {{ format = "stream", {options} }})', FOLDER[1])
    cut = Linked(place, "events", 's:map("id")', "records", link=link)
    for n in range(3):
        write(cut, ticket(n))
    damaged = parts(place)[index]
    whole = damaged.read_bytes()
    damaged.write_bytes(whole[:size])
    for words in [], ["--accept-loss", "mid"]:
        cut.once("reader", *words).exits(3).says(damaged.name)
    damaged.write_bytes(whole)
    cut.once("reader").exits(0)
    check_equal(cut.rows(), [0, 1, 2], "the rows")


@pytest.mark.gate
def test_the_files_of_a_writer_from_a_backup_follow_all_earlier_ones(place):
    cut = Linked(place, OPEN, COUNTS, "pairs changes")
    write(cut, ticket(1))
    place.run("backup", "-q", "writer", "saved").exits(0)
    for n in range(6):
        write(cut, ticket(1, f"old{n}"))
    for path in sorted((place / "in").iterdir())[1:]:
        path.unlink()
    shutil.rmtree(place / ".tidemill")
    place.run("restore", "saved", "--data", ".tidemill/writer", "--publish-again").exits(0)
    write(cut, ticket(1, "new"))
    check_equal(counts(cut), {"new": 1}, "the counts of a reader that was behind")
    write(cut, ticket(2))
    parts(place)[-1].unlink()
    write(cut, ticket(3))
    cut.once("reader").exits(3).says("that are missing")


def test_a_run_with_once_beside_the_writer_sees_no_gap(place):
    cut = Linked(place, "events", "s", "records")
    script(place, "writer", f'{cut.events[:-5]} max_records_per_batch = 1 }})\nevents:{FOLDER[0]}',
           'batch = "10ms"')
    for n in range(20000):  # a listing takes longer than a batch
        (place / f"mid/pad{n}").touch()
    cut.add(*[ticket(n) for n in range(20000)])
    writer = place.start("run", "writer.lua")
    for _ in range(8):
        cut.once("reader").exits(0)
    writer.kill()
    check_equal([row["id"] for row in cut.rows()], [*range(len(cut.rows()))], "the rows")
    check(cut.rows(), "there are no rows")


def test_a_running_reader_takes_a_file_that_a_listing_has_missed_in_its_order(place):
    cut = Linked(place, "events", 's:map("id")', "records")
    for n in range(3):
        write(cut, ticket(n))
    second = parts(place)[1]
    second.rename(place / "away")
    reader = stepping.start(place, "reader.lua")
    reader.advance()
    (place / "away").rename(second)
    reader.drain()
    check_equal(cut.rows(), [0, 1, 2], "the rows")


def test_a_file_that_was_deleted_half_read_stops_the_reader(place):
    cut = Linked(place, "events", 's:map("id")', "records", reading="max_records_per_batch = 1")
    write(cut, ticket(1), ticket(2))
    write(cut, ticket(3))
    reader = stepping.start(place, "reader.lua")
    reader.advance()
    reader.stop()
    parts(place)[0].unlink()
    place.run("run", "reader.lua").exits(3).says("that are missing")
    check_equal(cut.rows(), [1], "the rows")


def test_a_sync_is_no_update(place):
    cut = Linked(place, OPEN, "s:updates():keys()", "pairs changes")
    write(cut, ticket(1))
    for _ in range(2):
        cut.once("reader", "--keep-open").exits(0)
        place.run("sync", "writer").exits(0)
    check_equal(cut.rows(), [1], "the updates")


def test_a_repair_repeats_no_event_whose_place_has_moved(place):
    items = TIMED + ':flat_map("items"):filter(function(i) return i.n >= %d end)'
    cut = Linked(place, items % 5, 's:map("n")', "records time")
    write(cut, {"t": T0, "items": [{"n": 1}, {"n": 100}]})
    cut.save_writer(items % 0)
    place.run("reload", "writer", "--since", "all", "--yes").exits(0)
    cut.once("reader").exits(0)
    check_equal(sorted(cut.rows()), [1, 100], "the rows")


@pytest.mark.parametrize("head,holds", [
    ("", "pairs time changes"), (":map_keys(function() return 1 end)", "pairs time changes ids")])
def test_a_withdrawal_is_as_late_as_its_record(place, head, holds):
    rows = ('events:event_time("t", { max_delay = "1h" })'
            ":map_to_pair(function(e) return e.k, e.v or mill.null end):latest()")
    tail = 's:changes():filter(function(c) return not c.new end):key_by("key")'
    cut = Linked(place, rows + head, tail + ':tumbling("1m"):count()', holds)
    cut.add({"k": "a", "v": 1, "t": T0})
    cut.run_all("--keep-open")
    cut.add({"k": "a", "t": T0 + 101000})
    cut.run_all()
    check_equal([row[2]["start_ms"] for row in cut.rows()], [T0 + 60000], "the window")
    check_equal(cut.rows(), cut.rows("whole"), "the rows")


TOO_FEW = ('s:map_keys(function() return "all" end):running():count()'
           ':alert { when = function(n) return n < 6 end }')


@pytest.mark.gate
def test_the_readers_alert_waits_until_the_writer_has_loaded_its_table(place):
    cut = Linked(place, OPEN, TOO_FEW, "pairs changes", source="max_records_per_batch = 2",
                 reading="max_records_per_batch = 1")
    cut.add(*[ticket(n) for n in range(6)])
    reader = stepping.start(place, "reader.lua", "--data", "r")
    writer = stepping.start(place, "writer.lua", "--data", "w")
    for _ in range(5):
        reader.advance(8)
        writer.advance()
    check_equal(cut.rows(), [], "the alerts during the first rows")
    cut.add(ticket(0, is_open=False))
    writer.drain()
    reader.advance(8)
    check_equal(len(cut.rows()), 1, "the alerts afterwards")


def test_dates_that_meet_another_zone_are_warned_of(place):
    days = 's:key_by("id"):tumbling("1d", { zone = "America/New_York" }):count()'
    cut = Linked(place, TIMED, days, "records time")
    write(cut, *[{"t": "2024-05-01", "id": 1}] * 3)
    cut.once("reader").exits(0).says("give the writer's event_time the window's zone")
    for folder in ".tidemill", "mid", "reader":
        shutil.rmtree(place / folder)
    cut = Linked(place, 'events:event_time("t", { zone = "America/New_York" })', days, "records time")
    cut.once("writer").exits(0)
    cut.once("reader").exits(0).says_not("midnight")
    check(cut.rows()[0][2]["start_ms"] == T0 - 6 * 3600000, "the day is {}", cut.rows())


def cut_short(path):
    """Leaves a file's first line. -> all that it had"""
    whole = path.read_bytes()
    path.write_bytes(whole.splitlines(keepends=True)[0])
    return whole


@pytest.mark.parametrize("index", [0, 1])
@pytest.mark.parametrize("options", ["", 'roll = "1h"'], ids=["plain", "rolled"])
def test_a_file_that_was_cut_short_at_a_line_end_stops_the_reader(place, options, index):
    link = (f'to_files("mid", {{ format = "stream", {options} }})', FOLDER[1])
    cut = Linked(place, "events", 's:map("id")', "records", link=link)
    write(cut, ticket(0), ticket(1))
    write(cut, ticket(2), ticket(3))
    short = parts(place)[index]
    whole = cut_short(short)
    for words in [], ["--accept-loss", "mid"]:
        cut.once("reader", *words).exits(3).says(short.name)
    short.write_bytes(whole)
    cut.once("reader").exits(0)
    check_equal(cut.rows(), [0, 1, 2, 3], "the rows")


def test_a_running_reader_waits_for_a_file_that_is_being_copied(place):
    cut = Linked(place, "events", 's:map("id")', "records")
    write(cut, ticket(0), ticket(1))
    path = parts(place)[0]
    whole = cut_short(path)
    path.write_bytes(whole[:-5])
    reader = stepping.start(place, "reader.lua")
    reader.advance(20)
    check_equal(cut.rows(), [], "the rows of a part")
    path.write_bytes(whole)
    reader.drain()
    check_equal(cut.rows(), [0, 1], "the rows")
    reader.stop().says(f"has {len(whole) - 5} bytes")


@pytest.mark.parametrize("has_next", [False, True])
def test_a_file_that_was_cut_where_the_reader_stands_stops_it(place, has_next):
    cut = Linked(place, "events", 's:map("id")', "records", reading="max_records_per_batch = 1")
    write(cut, ticket(0), ticket(1))
    reader = stepping.start(place, "reader.lua")
    reader.advance()
    reader.stop()
    cut_short(parts(place)[0])
    if has_next:
        write(cut, ticket(2))
    cut.once("reader").exits(3).says(parts(place)[0].name)
    check_equal(cut.rows(), [0], "the rows")


def test_lines_that_were_added_to_a_file_are_not_read(place):
    cut = Linked(place, "events", 's:map("id")', "records")
    write(cut, ticket(0))
    write(cut, ticket(1))
    cut.once("reader").exits(0)
    first = parts(place)[0]
    first.write_bytes(first.read_bytes() * 2)
    cut.once("reader").exits(0).says(first.name)
    check_equal(cut.rows(), [0, 1], "the rows")


@pytest.mark.parametrize("options,tool", [("", "gzip"), ('compress = "gzip"', "gunzip")])
def test_files_may_be_packed_or_unpacked_before_they_are_read(place, options, tool):
    link = (f'to_files("mid", {{ format = "stream", {options} }})', FOLDER[1])
    cut = Linked(place, "events", 's:map("id")', "records", link=link)
    for n in range(3):
        write(cut, ticket(n))
    subprocess.run([tool, *parts(place)[:2]], check=True)
    cut.once("reader").exits(0)
    check_equal(cut.rows(), [0, 1, 2], "the rows")


def test_a_reload_may_change_the_compression_of_a_file_that_has_not_rolled(place):
    link = ('to_files("mid", { format = "stream", roll = "1h" })', FOLDER[1])
    cut = Linked(place, "events", 's:map("id")', "records", link=link)
    cut.add(ticket(0))
    writer = stepping.start(place, "writer.lua")
    writer.drain()
    path = place / "writer.lua"
    path.write_text(path.read_text().replace("roll =", 'compress = "gzip", roll ='))
    reload = place.start("reload", "writer")
    while reload.is_running():
        writer.advance()
    reload.wait().exits(0)
    cut.add(ticket(1))
    writer.drain()
    writer.stop()
    cut.once("reader").exits(0)
    check_equal(cut.rows(), [0, 1], "the rows")


def three_files(place, options=""):
    link = (f'to_files("mid", {{ format = "stream", {options} }})', FOLDER[1])
    cut = Linked(place, "events", 's:map("id")', "records", link=link)
    for n in 0, 2, 4:
        write(cut, ticket(n), ticket(n + 1))
    return cut


@pytest.mark.parametrize("keeps_copy", [True, False])
def test_a_file_is_not_read_again_after_its_copy(place, keeps_copy):
    cut = three_files(place)
    second = parts(place)[1]
    whole = cut_short(second)
    copy = second.with_suffix(".json.bak")
    copy.write_bytes(whole)
    cut.once("reader").exits(0)
    second.write_bytes(whole)
    if not keeps_copy:
        copy.unlink()
    cut.once("reader")
    check_equal(cut.rows(), [*range(6)], "the rows")


@pytest.mark.parametrize("index", [0, 2])
@pytest.mark.parametrize("command", ["gzip -k $0", "gzip < $0 | head -c 30 > $0.gz", ": > $0",
                                     "truncate -s 50 $0"])
def test_what_becomes_of_a_file_that_was_read_stops_no_reader(place, command, index):
    cut = three_files(place)
    cut.once("reader").exits(0)
    subprocess.run(["sh", "-c", command, parts(place)[index]], check=True)
    cut.once("reader").says_not("cannot go on")
    write(cut, ticket(6))
    cut.once("reader").exits(0)
    check_equal(cut.rows(), [*range(7)], "the rows")


@pytest.mark.parametrize("index", [1, 2])
@pytest.mark.parametrize("options,command", [
    ("", "sed -i 2d $0; gzip $0"), ('compress = "gzip"', "gunzip $0; sed -i 2d ${0%.gz}"),
    ('compress = "zstd"', "truncate -s 3 $0")])
def test_a_file_that_was_cut_short_is_noticed_in_any_compression(place, options, command, index):
    cut = three_files(place, options)
    path = parts(place)[index]
    whole = path.read_bytes()
    subprocess.run(["sh", "-c", command, path], check=True)
    cut.once("reader").exits(3).says("is incomplete")
    parts(place)[index].unlink()
    path.write_bytes(whole)
    cut.once("reader").exits(0)
    check_equal(cut.rows(), [*range(6)], "the rows")


@pytest.mark.parametrize("command", ["cat part-* | gzip > old.json.gz; rm part-*",
                                     'sed -n 2p part-*1-0000* > "Copy of it.json"'])
def test_a_file_of_another_name_is_no_part_of_a_writers_stream(place, command):
    cut = three_files(place)
    cut.once("reader").exits(0)
    subprocess.run(["sh", "-c", command], cwd=place / "mid", check=True)
    write(cut, ticket(6))
    cut.once("reader").exits(0).says("is not read")
    check_equal(cut.rows(), [*range(7)], "the rows")


def test_a_copy_that_has_its_size_before_its_lines_stops_the_reader(place):
    cut = three_files(place)
    second = parts(place)[1]
    whole = cut_short(second)
    second.write_bytes(second.read_bytes().ljust(len(whole), b"\0"))
    cut.once("reader").exits(3).says("is incomplete")
    second.write_bytes(whole)
    cut.once("reader").exits(0)
    check_equal(cut.rows(), [*range(6)], "the rows")


def test_a_copy_that_arrives_under_another_name_is_read_once_it_has_its_own(place):
    cut = three_files(place)
    last = parts(place)[2]
    last.rename(place / "mid/incoming")
    cut.once("reader").exits(0)
    (place / "mid/incoming").rename(last)
    cut.once("reader").exits(0).says_not("missing")
    check_equal(cut.rows(), [*range(6)], "the rows")
