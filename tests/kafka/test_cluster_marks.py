"""Databases, folders and buckets follow a job into a cluster and back, without --adopt."""
import shutil

import pytest

from buckets import Bucket
from delivering import Delivering, Taker, records_of
from harness import check_equal
from test_cluster_databases import check_totals, log_of, to_log, to_totals, with_tables


def test_cluster_marks_are_handed_over_in_both_directions(place):
    db, bucket = with_tables(place), Bucket()
    rolled, remote = Taker(place / "out"), Taker(place / "far")
    job = Delivering(place, to_log(db) + to_totals(db) + f"""
        log():to_files("out", {{ format = "csv", roll = "1h" }})
        log():to_files("far", {{ remote = true }})
        log():to_files("{bucket.url}/out", {{ format = "csv" }})""", "nil", bucket.env)

    def objects():
        return [row for key in bucket.keys("out/part") for row in records_of(key, bucket.get(key))]

    def flow():
        job.send().check_log(log_of(db))
        check_totals(job, db)
        job.check_log(remote)
        job.check_log(lambda: sorted((row["k"], row["n"]) for row in objects()))

    def adopt(data, name):
        job.stop(data)
        job.check_log(rolled)
        shutil.copytree(place / data, place / f"before_{name}")
        job.write(is_cluster="cluster", cluster=f'id = "{job.name}-{name}"')
        job.command(data, "cluster", "adopt").exits(0)
    job.send(["x 1"]).start("a")
    job.check_log(remote)
    adopt("a", "first")
    job.start("b")
    flow()
    job.command("b", "backup", "single", "--end-cluster").exits(0)
    job.ended("b").exits(0).says_not("rows wait", "may be left")
    job.check_log(rolled)

    job.write(is_cluster="nil")
    job.start("before_first")
    job.ended("before_first").exits(3)
    job.start("single")
    flow()
    adopt("single", "second")
    job.start("single")
    flow()
    job.stop("single").says_not("rows wait")
    job.check_log(rolled)
    rows = objects() + [row for _, file in rolled.files for row in file]
    check_equal({tuple(sorted(row)) for row in rows}, {("k", "more", "n")}, "the columns")


@pytest.mark.slow
def test_cluster_marks_yield_to_an_older_backup_with_publish_again(place):
    db = with_tables(place)
    job = Delivering(place, to_log(db) + """
        log():to_files("out")
        log():to_files("far", { remote = true })
        log():filter(function(row) return row.k == "y" end):to_files("later")""")
    readers = [log_of(db), *(Taker(place / folder) for folder in ("out", "far"))]

    def expect(rows):
        job.wait_until(lambda: all(sorted(k for k, _ in read()) == rows for read in readers),
                       f"all targets have {rows}")
        job.wait_until(lambda: len(list((place / "later").glob("part-*"))) == rows.count("y"),
                       "the folder that was empty has its parts")
    job.send(["x 1"]).start("a")
    expect(["x"])
    job.command("a", "backup", "older").exits(0)
    job.send(["y 2"])
    expect(["x", "y"])
    job.stop("a")
    job.write(is_cluster="nil")
    job.command("a", "restore", "older").exits(0).says_not("another job")
    job.start("a")
    job.ended("a").exits(3).says("which went on afterwards")
    job.command("a", "restore", "older", "--publish-again").exits(0).says("and are written again")
    job.start("a")
    expect(["x", "y", "y"])
    job.stop("a").says_not("no effect", "--adopt")
