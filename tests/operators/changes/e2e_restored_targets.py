"""After a restore, a table may have rows that the job knows nothing of. The job says what to do."""
import json
import sqlite3
from contextlib import closing

import jobs
from harness import check_equal

JOB = """job:file_stream("in", { format = "json" }):key_by("id"):latest():map_keys("land"):running():count()
   :to_sqlite { file = "out.db", table = "%s", key = "land", value = "orders", create = true }"""
COMMAND = "`tidemill sync job sqlite:first`"


def move(place, number, land):
    place.append("in/1.json", json.dumps({"id": number, "land": land}) + "\n")
    return jobs.run_once(place).exits(0)


def sync(place, *words):
    place.run("sync", "job", "sqlite:first", *words).exits(0)
    with closing(sqlite3.connect(place / "out.db")) as db:
        return sorted(db.execute("SELECT land, orders FROM first"))


def test_a_table_that_may_be_wrong_is_reported(place):
    jobs.script(place, JOB % "first")
    place.write("in/1.json", '{"id":2,"land":"FI"}\n')
    move(place, 1, "DK")
    place.run("backup", "job", "--into", "kept").exits(0)
    move(place, 1, "SE").says_not("may differ")
    place.run("restore", "kept", "job", "--publish-again").exits(0)
    move(place, 1, "NO").says("comes from a backup", COMMAND)
    check_equal(sync(place, "--delete"), [("FI", 1), ("NO", 1)], "the table")


def test_a_table_that_has_lost_its_rows_is_reported(place):
    jobs.script(place, JOB % "first")
    place.write("in/1.json", '{"id":2,"land":"FI"}\n')
    move(place, 1, "DK")
    move(place, 1, "SE").says_not("may differ")
    for file in place.folder.glob("out.db*"):
        file.unlink()
    said = place.run("run", "--once", "--publish-again", "sqlite:first", "job.lua").exits(0)
    said.says("has lost rows", COMMAND).says_not("has no effect")
    check_equal(sync(place), [("FI", 1), ("SE", 1)], "the table")


def test_a_table_from_an_older_copy_is_reported_although_its_rows_are_assumed(place):
    jobs.script(place, JOB % "first")
    place.write("in/1.json", "")
    move(place, 1, "DK")
    with closing(sqlite3.connect(place / "out.db")) as db, closing(sqlite3.connect(":memory:")) as copy:
        db.backup(copy)
        move(place, 1, "SE")
        copy.backup(db)
    said = place.run("run", "--once", "--assume-published", "sqlite:first", "job.lua").exits(0)
    said.says("comes from a backup", COMMAND)
    check_equal(sync(place, "--delete"), [("SE", 1)], "the table")
