"""A database that is down holds up nothing, and gets its backlog in large transactions."""
import re
import signal

import pytest

import control
import oracle
from harness import check, check_equal, wait_until
from targets import ALL, SERVERS, SQL, Job, Postgres

ONE_BY_ONE = 'local rows = job:file_stream("in", {format = "json", max_records_per_batch = 1})\n'
FAST = "--option", "batch=5ms"


def job_for(place, target, options=""):
    job = Job(place, "")
    script = (place / "job.lua").read_text().split("local records")[0]
    place.write("job.lua", f'{script}{ONE_BY_ONE}rows:to_files("out")\n'
                           f"rows:{target.to_log(options)}\nreturn job\n")
    return job


def wait_for_files(job, running):
    def has_all():
        check(running.is_running(), "the job has ended:\n{}", running.err())
        return len(oracle.part_rows(job.place / "out")) == job.count
    wait_until(has_all, "the files have all rows")


@pytest.mark.parametrize("kind", SERVERS)
def test_a_job_starts_and_reloads_while_its_database_is_down(place, kind):
    with kind.server_kind() as server:
        target = kind(place, server)
        job = job_for(place, target)
        job.add().once().exits(0)
        if kind is Postgres:
            target.sql("ALTER TABLE log ADD sent_in bigint DEFAULT txid_current()")
        server.kill()
        for _ in range(2):
            running = job.add(25).start(*FAST)
            wait_for_files(job, running)
            control.wait_for_job(place / "data")
            place.append("job.lua", "-- changed\n")
            place.run("reload", "--data", "data").exits(0)
            job.add(25)
            wait_for_files(job, running)
            running.kill()
        running = job.start("--once")
        running.wait_for_text("100 rows wait for it")
        running.signal(signal.SIGINT).wait().exits(1).says("100 rows are not published yet")
        server.start()
        job.once().exits(0)
        job.check_log(target)
        if kind is Postgres:
            (count,), = target.sql("SELECT count(DISTINCT sent_in) FROM log WHERE n >= 3")
            check(count < 20, "100 batches took {} transactions", count)


@pytest.mark.parametrize("kind", SERVERS)
def test_rows_that_are_not_dropped_arrive_once(place, kind):
    with kind.server_kind() as server:
        target = kind(place, server)
        job = job_for(place, target, 'backlog = "8KiB", when_full = "drop_oldest"')
        job.add().once().exits(0)
        server.kill()
        running = job.add(50).start(*FAST)
        wait_for_files(job, running)
        running.kill()
        running = job.add(50).start("--once")
        running.wait_for_text("all input is done")
        server.start()
        end = running.wait().exits(0)
        dropped = int(re.findall(r"\((\d+) in all\)", end.err)[-1])
        check_equal(target.log(), [0, 1, 2, *range(3 + dropped, job.count)], "the rows")


def orders_and_items(place, target):
    """The table of orders is slower than the one that refers to it."""
    target.sql("CREATE TABLE orders (n int PRIMARY KEY); CREATE TABLE log (n int REFERENCES orders);"
               "CREATE FUNCTION nap() RETURNS trigger LANGUAGE plpgsql AS "
               "'BEGIN PERFORM pg_sleep(0.1); RETURN NULL; END';"
               "CREATE TRIGGER nap AFTER INSERT ON orders EXECUTE FUNCTION nap()")
    job = job_for(place, target)
    script = (place / "job.lua").read_text()
    place.write("job.lua", script.replace('rows:to_files("out")\n',
                                          f'rows:to_files("out")\nrows:{target.to("", "orders")}\n'))
    return job


def test_a_table_with_a_foreign_key_gets_its_rows_after_those_that_they_refer_to(place):
    with Postgres.server_kind() as server:
        target = Postgres(place, server)
        job = orders_and_items(place, target)
        job.add(5).once(*FAST).exits(0)
        job.check_log(target)
        server.kill()
        running = job.add(40).start("--once")
        running.wait_for_text("all input is done")
        server.start()
        running.wait().exits(0)
        job.check_log(target)


@pytest.mark.parametrize("kind", ALL)
def test_two_outputs_that_write_the_same_keys_take_turns(place, kind):
    """Most keys are written by one output, and in the next batch by the other."""
    target = kind(place)
    job = Job(place, "")
    script = (place / "job.lua").read_text().split("local records")[0] + ONE_BY_ONE
    for name, step in (("a", 0), ("b", 1)):
        options = f'id = "{name}"' + (', create = true, key = "k"' if kind in SQL else "")
        script += (f"rows:map_to_pair(function(r) return 'k' .. r.n + (r.n % 20 < 10 and {step}"
                   f" or {1 - step}), r.n end)"
                   f":{target.to(options, 'totals')}\n")
    place.write("job.lua", script + "return job\n")
    job.add(60).once().exits(0)
    wanted = {f"k{n + more}": n for n in range(60) for more in (0, 1)}
    check_equal(target.totals(), wanted, "the values")
