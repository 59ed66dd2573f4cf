"""A service that runs a script from another file than the one that it starts with."""
import json

import pytest

from harness import check_equal
from services import Service, text


def troubles(s):
    return [t["kind"] for t in json.loads(s.command("why", "shop", "--json").out)["troubles"]]


@pytest.mark.parametrize("way", ["repair", "reload", "repair while stopped"])
def test_a_withdrawn_file_stays_so_when_another_file_runs(place, way):
    s = Service(place)
    job = s.start()
    s.feed("a", 1)
    s.script.write_text(text(1000))
    s.command("reload", "shop").exits(0)
    s.feed("a", 1001)
    s.command("undo", "shop", "--repair", "--yes").exits(0)
    place.write("home/fix.lua", text(10))
    if way == "repair while stopped":
        job.kill()
    options = ["--adopt", "fix.lua"] if way == "reload" else ["--since", "all", "--yes"]
    s.command("reload", "shop", "fix.lua", *options).exits(0)
    total = 2 if way == "reload" else 20
    mixed = ["state_mixed"] if way == "reload" else []
    for _ in range(2):
        job.kill()
        job = s.start()
        job.wait_for_text("shop.lua was withdrawn")
        total += 10
        s.feed("a", total)
        check_equal(troubles(s), [*mixed, "other_script"], "troubles")
    s.script.write_text(text(10))
    s.command("reload", "shop", s.script).exits(0).says_not("the service starts with")
    check_equal(troubles(s), mixed, "troubles")


def test_a_withdrawn_text_is_forgotten_when_its_file_runs_a_new_one(place):
    s = Service(place)
    job = s.start()
    s.feed("a", 1)
    s.script.write_text(text(1000))
    s.command("reload", "shop").exits(0)
    s.command("undo", "shop").exits(0)
    s.script.write_text(text(10))
    s.command("reload", "shop").exits(0)
    job.kill()
    s.script.write_text(text(1000))
    job = s.start()
    s.feed("a", 1001)
    job.signal(15).wait().exits(0).says_not("withdrawn", "ran last")


def test_another_file_is_a_trouble_and_a_start_that_leaves_it_warns(place):
    s = Service(place)
    job = s.start()
    s.feed("a", 1)
    check_equal(troubles(s), [], "troubles")
    place.write("home/fix.lua", text(10))
    s.command("reload", "shop", "fix.lua", "--adopt", "fix.lua").exits(0)
    check_equal(troubles(s), ["state_mixed", "other_script"], "troubles")
    job.kill()
    job = s.start()
    job.wait_for_text("warning: this start changes the script: .*fix.lua ran last, .*shop.lua")
    s.feed("a", 2)
    check_equal(troubles(s), ["state_mixed"], "troubles")
    s.command("undo", "shop", "--repair", "--yes").exits(0)
    s.feed("a", 21)
