"""A position belongs to a server's data, however the script spells it."""
import json

import pytest

import servers
from followed import Database, Follower, Logical, mirror
from harness import DEBUG, check_equal
from moving_source import GO_ON, INTO, WITHOUT, way_in

TABLE = """CREATE TABLE t (id int PRIMARY KEY, at timestamptz DEFAULT '2024-05-01Z');
    INSERT INTO t VALUES (1), (2)"""


class Second(Follower):
    def save(self, body, path="job.lua", options=None):
        super().save(body, path)
        text = (self.place / path).read_text()
        self.place.write(path, text.replace('require "tidemill"', 'require "tidemill.v2"'))
        return path


def counting(name):
    return f"""local t = db:table("{name}")
        t:changes():to_files("t")
        t:event_time("at"):changes():to_files("timed")
        t:updates():map_keys(function() return "all" end):running():count():named("seen")
           :map_values(function(n) return {{ n = n }} end):updates():to_files("seen")"""


@pytest.mark.parametrize("edition", (Follower, Second))
def test_another_host_name_and_a_schema_repeat_no_row(place, edition):
    db = Database(TABLE)
    job = edition(place, db, counting("t"))
    job.run().exits(0)
    db.run("DELETE FROM t WHERE id = 2")
    job.login = f'url = "{db.url().replace(servers.HOST, "localhost")}&hostaddr={servers.HOST}"' \
        .replace("&", "?")
    job.save(counting("public.t"))
    job.run().exits(0)
    job.start().reload(counting("t"))
    db.run("INSERT INTO t VALUES (3)")
    for folder in ("t", "timed"):
        job.agrees(folder, "TABLE t")
        check_equal(sorted(c["key"] for c in job.lines(folder)), [1, 2, 2, 3], "the changed keys")
    job.stop()
    check_equal(job.lines("seen")[-1][1], {"n": 3}, "the count of versions")


def test_v2_refuses_other_data_at_a_start_and_in_a_reload(place):
    db = Database(TABLE)
    job = Second(place, db, mirror("t")).start()
    job.agrees("t")
    with Logical() as server:
        others = {"another database.*url.*option slot": Database(TABLE),
                  f"another server.*--reread {db.slot}.*url": Database(TABLE, server)}
        for step in ("reload", "run"):
            for message, other in others.items():
                job.login = f'url = "{other.url()}"'
                job.save(mirror("t"))
                result = job.ask("reload") if step == "reload" else place.run("run", "job.lua")
                result.exits(3).says(message)
            if step == "reload":
                db.run("INSERT INTO t VALUES (3)")
                job.agrees("t")
                job.stop()
        job.run("--reread", db.slot).exits(0)
        job.database = other
        job.agrees("t")
        other.slot = db.slot
        other.wait_until_free()
        other.run("SELECT pg_drop_replication_slot(%s)", db.slot)
        place.run("run", "job.lua").exits(3).says("the slot was dropped.*--reread")


@pytest.mark.parametrize("name", ("table", "slot"))
def test_a_kill_after_the_commit_of_a_reload_does_not_lose_its_reread(place, name):
    db = Database(TABLE)
    job = Second(place, db, mirror("t"))
    job.run().exits(0)
    job.start(program=DEBUG, env={"TIDEMILL_FAILPOINT": "handover_before_close:kill@1"})
    job.ask("reload", "--reread", "t" if name == "table" else db.slot)
    job.running.wait(may_die=True)
    job.run().exits(0).says("has read t: 2 rows")
    job.run().exits(0).says_not("has read")
    job.agrees("t")


def versions(name):
    return f"""db:table("{name}"):updates():map_keys(function() return "all" end)
        :running():count():named("seen"):updates():to_stdout()"""


def renamed(place, edition):
    db = Database(TABLE)
    job = edition(place, db, versions("t"))
    job.run().exits(0)
    db.run("ALTER TABLE t RENAME TO u; INSERT INTO u VALUES (3)")
    job.save(versions("u"))
    return job


@pytest.mark.parametrize("way, count", ((GO_ON, 3), (INTO, 5), (WITHOUT, 3)))
def test_a_renamed_table_is_refused_with_ways_that_work(place, way, count):
    job = renamed(place, Second)
    rows = job.run(*way_in(job.run(), way)).exits(0).out.splitlines()
    check_equal(json.loads(rows[-1]), ["all", count], "the count of versions")
    check_equal(len(job.run().exits(0).out), 0, "the output of the next run")


def test_the_first_edition_warns_of_a_renamed_table(place):
    renamed(place, Follower).run("--drop-state", "t").exits(0).says("warning: .* count them twice")


JOINS = {
    "rows": ('other:join(%s)', True),
    "events": ('%s:updates():join(other)', True),
    "lookup": ('other:updates():join(%s)', False),
}


@pytest.mark.parametrize("join", JOINS)
def test_a_renamed_table_is_refused_if_a_join_gives_its_rows_on(place, join):
    text, is_refused = JOINS[join]

    def joined(name):
        rows = text % f'db:table("{name}")' + ':named("both")' + ":updates()" * (join == "rows")
        return f"""local other = db:table("other")
            local rows = {rows}
            rows:map_keys(function() return "all" end):running():count():named("seen")
               :updates():to_stdout()"""
    db = Database(TABLE + "; CREATE TABLE other (id int PRIMARY KEY); INSERT INTO other VALUES (1), (2), (3)")
    job = Second(place, db, joined("t"))
    job.run().exits(0)
    db.run("ALTER TABLE t RENAME TO u; INSERT INTO u VALUES (3)")
    job.save(joined("u"))
    if is_refused:
        rows = job.run(*way_in(job.run(), GO_ON)).exits(0).out.splitlines()
        check_equal(json.loads(rows[-1]), ["all", 3], "the count of versions")
    else:
        job.run("--drop-state", "t").exits(0).says_not("twice")
