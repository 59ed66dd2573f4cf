"""A table beside the script belongs to that script's release."""
import os
import shutil

import pytest

import control
from harness import check, wait_until
from services import Service, text

TABLE = 'local t = mill.table(mill.beside("w.json"), {key = "k"})'
SCRIPT = text("t.a.w", before=TABLE)


def put_table(s, number, weight, name="w.json"):
    s.place.write("table", f'{{"k":"a","w":{weight}}}\n').rename(
        s.place / f"releases/{number}/{name}")


def switch(s, number):
    os.symlink(f"releases/{number}", s.place / "link")
    os.replace(s.place / "link", s.place / "current")


def release(s, number, weight, script=SCRIPT, name="w.json"):
    s.place.write(f"releases/{number}/job.lua", script)
    put_table(s, number, weight, name)
    switch(s, number)


def begin(place):
    """The sum of a is 1 then."""
    s = Service(place)
    release(s, 0, 1)
    s.script.unlink()
    s.script.symlink_to("../current/job.lua")
    job = s.start()
    s.feed("a", 1)
    return s, job


def weighs(s, line, weight):
    """A new file is read after two looks, and there is one before each batch."""
    for number in range(3):
        s.feed(f"{line}{number}", weight)


def diff(s):
    return s.command("diff", "shop", "--since", "all")


def has_note(end, words):
    check(words.encode() in end.out, "no note has {!r}:\n{}", words, end.out)


def test_the_table_of_a_refused_release_does_not_go_live(place):
    s, job = begin(place)
    release(s, 1, 10, SCRIPT + "end")
    s.command("reload", "shop").exits(2)
    weighs(s, "b", 1)
    put_table(s, 0, 2)
    job.wait_for_text("read .* again")
    s.feed("a", 3)
    shutil.rmtree(place / "releases/0")
    job.wait_for_text("releases/0/w.json is missing; its rows stay")
    weighs(s, "c", 2)
    release(s, 2, 100)
    s.command("reload", "shop").exits(0)
    s.feed("a", 103)
    s.command("history", "shop", "--check").exits(0)


def test_a_config_map_can_change_only_its_table(place):
    s, job = begin(place)
    for number, wanted in ((1, 11), (2, 111)):
        release(s, number, 10 ** number)
        shutil.rmtree(place / f"releases/{number - 1}")
        wait_until(lambda: job.err().count("w.json again") == number, "the table is read again")
        s.feed("a", wanted)


@pytest.mark.parametrize("way", ["undo", "withdrawal"])
def test_a_script_comes_back_with_its_table(place, way):
    s, job = begin(place)
    script = text('assert(line ~= "bad") and t.a.w', before=TABLE)
    if way == "withdrawal":  # the old table's name is not in this release
        release(s, 1, 10, script.replace("w.json", "v.json"), "v.json")
    else:
        release(s, 1, 10, script)
    s.command("reload", "shop").exits(0)
    s.feed("a", 11)
    if way == "undo":
        s.command("undo", "shop").exits(0)
    else:
        s.put("\n".join(["bad"] * 500))
        job.wait_for_text("is withdrawn")
    weighs(s, "b", 1)
    for line in "cd":
        job.signal(15).wait().exits(0)
        job = s.start()
        weighs(s, line, 1)
    release(s, 2, 100, SCRIPT + "-- mended")
    s.command("reload", "shop").exits(0)
    weighs(s, "e", 100)


def test_a_fix_of_the_same_name_keeps_its_table_at_a_start(place):
    s = Service(place)
    job = s.start()
    s.feed("a", 1)
    s.script.write_text(text(5))
    s.command("reload", "shop").exits(0)
    s.command("undo", "shop").exits(0)
    fix = place.write("releases/9/shop.lua", SCRIPT)
    put_table(s, 9, 10)
    s.command("reload", "shop", fix, "--adopt", fix).exits(0)
    job.signal(15).wait().exits(0)
    s.start()
    s.feed("a", 11)
    fix.write_text(text("2 * t.a.w", before=TABLE))
    s.command("reload", "shop").exits(0)
    s.feed("a", 31)


def test_diff_and_a_repair_take_the_table_of_another_release(place):
    s, _ = begin(place)
    release(s, 1, 10)
    has_note(diff(s).exits(1), "releases/1/w.json is also used for")
    s.command("reload", "shop").exits(0)
    s.feed("a", 11)
    switch(s, 0)
    s.command("reload", "shop").exits(0)
    s.feed("a", 12)
    s.command("reload", "shop", "--since", "all", "--yes").exits(0)
    s.feed("a", 4)
    s.command("history", "shop", "--check").exits(0)
    diff(s).exits(0)


def test_so_they_do_if_the_working_folder_is_the_link(place):
    s = Service(place)
    (s.folder / "out").mkdir()
    for number in (1, 0):
        release(s, number, 10 ** number)
        for name in ("in", "out"):
            (place / f"releases/{number}/{name}").symlink_to(s.folder / name)
    current = place / "current"
    place.start("run", "--data", s.data, "job.lua", cwd=current, env={"PWD": str(current)})
    control.wait_for_job(s.data)
    s.feed("a", 1)
    switch(s, 1)
    diff(s).exits(1)
    s.command("reload", "shop", "--since", "all", "--yes").exits(0)
    s.feed("a", 20)


def test_batches_keep_their_rows_if_no_release_has_changed_them(place):
    s, job = begin(place)
    put_table(s, 0, 10)
    job.wait_for_text("read .* again")
    s.feed("a", 11)
    release(s, 1, 10, SCRIPT + "-- only the script differs")
    has_note(diff(s).exits(0), "give it another name")
    shutil.rmtree(place / "releases/0")
    has_note(diff(s).exits(0), "give it another name")
    release(s, 2, 10, SCRIPT.replace("w.json", "v.json"), "v.json")
    s.command("reload", "shop", "--since", "all", "--yes").exits(0)
    s.feed("a", 30)
