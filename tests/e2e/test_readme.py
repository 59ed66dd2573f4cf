"""The job and the commands with which the README begins."""
import contextlib
import json
import re
import shlex
import sqlite3

from harness import REPOSITORY, check, check_equal, wait_until


def test_the_live_loop_of_the_readme_works(place):
    readme = (REPOSITORY / "README.md").read_text()
    place.write("cards.lua", re.search(r"(?s)```lua cards.lua\n(.*?)```", readme)[1])
    run, attach, edit, diff, reload = (shlex.split(line, comments=True)[1:] for line in
                                       re.search(r"(?s)```sh\n(.*?)```", readme)[1].splitlines())

    def pay(time, **amounts):
        place.append("payments/1.json", "".join(
            json.dumps({"time": f"2026-03-01T{time}:00Z", "card": card, "amount": amount}) + "\n"
            for card, amount in amounts.items()))

    def suspects():
        with contextlib.suppress(sqlite3.Error):
            with contextlib.closing(sqlite3.connect(place / "cards.db")) as db:
                return sorted(db.execute("SELECT card, value FROM suspects"))

    place.write("payments/1.json", "")
    pay("10:00", a=600, b=400)
    pay("11:05", a=1, b=2, c=200, d=3)
    place.start(*run[:-1])
    wait_until(lambda: suspects() == [("a", 600)], "the first hour is written")
    check_equal(re.findall(rb"(?m)^ (\w) ", place.run(*attach).exits(0).out), [b"c", b"d", b"b"], "cards")
    place.run(*edit, program="/bin/sed").exits(0)
    check(b"400" in place.run(*diff).exits(1).out, "the diff has the row of b")
    place.run(*reload).exits(0)
    pay("11:30", c=150)
    pay("12:05", a=1)
    wait_until(lambda: suspects() == [("a", 600), ("c", 350)], "the sum of c was kept")
