"""After a restore, a table may have rows that the job knows nothing of. The job says what to do."""
import json
import sqlite3
from contextlib import closing

import jobs
from harness import check_equal

JOB = """job:file_stream("in", { format = "json" }):key_by("id"):latest():map_keys("land"):running():count()
   :to_sqlite { file = "out.db", table = "%s", key = "land", value = "orders", create = true }"""


def move(place, number, land):
    place.append("in/1.json", json.dumps({"id": number, "land": land}) + "\n")
    return jobs.run_once(place).exits(0)


def test_a_table_that_may_be_wrong_is_reported(place):
    jobs.script(place, JOB % "first")
    place.write("in/1.json", '{"id":2,"land":"FI"}\n')
    move(place, 1, "DK")
    place.run("backup", "job", "--into", "kept").exits(0)
    move(place, 1, "SE").says_not("may stay wrong")
    place.run("restore", "kept", "job", "--publish-again").exits(0)
    move(place, 1, "NO").says("sqlite:first may stay wrong", "a new, empty target")
    jobs.script(place, JOB % "second")
    jobs.run_once(place).exits(0)
    with closing(sqlite3.connect(place / "out.db")) as db:
        rows = sorted(db.execute("SELECT land, orders FROM second"))
    check_equal(rows, [("FI", 1), ("NO", 1)], "the new table")


def test_a_table_that_has_lost_its_rows_is_reported(place):
    jobs.script(place, JOB % "first")
    place.write("in/1.json", '{"id":2,"land":"FI"}\n')
    move(place, 1, "DK")
    move(place, 1, "SE").says_not("lacks rows")
    for file in place.folder.glob("out.db*"):
        file.unlink()
    said = place.run("run", "--once", "--publish-again", "sqlite:first", "job.lua").exits(0)
    said.says("sqlite:first lacks rows", "a new, empty target").says_not("has no effect")


def test_a_table_from_an_older_copy_is_reported_although_its_rows_are_assumed(place):
    jobs.script(place, JOB % "first")
    place.write("in/1.json", "")
    move(place, 1, "DK")
    with closing(sqlite3.connect(place / "out.db")) as db, closing(sqlite3.connect(":memory:")) as copy:
        db.backup(copy)
        move(place, 1, "SE")
        copy.backup(db)
    said = place.run("run", "--once", "--assume-published", "sqlite:first", "job.lua").exits(0)
    said.says("sqlite:first lacks rows", "a new, empty target")
