"""What a repair does to tables and to Redis. The oracle is in mistaken.py."""
import json
import re
import signal

import pytest

from harness import DEBUG, check, check_equal, wait_until
from mistaken import Mistaken, count, log_of, table_of
from targets import ALL, SERVERS, SQL, Redis

COLUMNS = 'create = true, columns = {k = "string", v = "integer"}'


def log_rows(target):
    if isinstance(target, Redis):
        return [json.loads(row) for row in target.client.lrange("log", 0, -1)]
    return [{"k": k, "v": v} for k, v in target.sql("SELECT k, v FROM log")]


def both(target):
    log = target.to_log() if isinstance(target, Redis) else target.to(COLUMNS, "log")
    return f"pairs:{target.to_totals()}\nrecords:{log}"


@pytest.mark.parametrize("kind", ALL)
def test_a_repair_gives_keys_their_rows_and_a_log_what_is_missing(place, kind):
    target = kind(place)
    job = Mistaken(place, both(target)).go_wrong()
    check_equal(target.totals(), table_of(job.made), "the keys before")
    job.repair()
    job.check_table(target.totals())
    job.check_log(log_rows(target))
    job.add().once()
    job.check_table(target.totals())


@pytest.mark.parametrize("kind", ["string", "zset"])
def test_a_repair_deletes_in_other_types_of_redis(place, kind):
    target = Redis(place)
    job = Mistaken(place, "pairs:" + target.to(f'type = "{kind}"', "z:")).go_wrong()
    job.repair()
    client = target.client
    job.check_table(dict(client.zrange("z:", 0, -1, withscores=True)) if kind == "zset" else
                    {name[2:]: int(client.get(name)) for name in client.keys("z:*")})


@pytest.mark.parametrize("kind", SQL)
def test_a_repair_deletes_a_key_that_is_in_the_fields_of_records(place, kind):
    target = kind(place)
    job = Mistaken(place, "records:" + target.to(COLUMNS + ', key = {"k", "v"}')).go_wrong()
    job.repair()
    check_equal(sorted(target.sql("SELECT k, v FROM t")), sorted(log_of(job.right)), "the table")


@pytest.mark.parametrize("kind", SQL)
def test_a_repair_puts_each_column_right_of_rows_that_merge(place, kind):
    target = kind(place)
    target.sql("CREATE TABLE t (k text PRIMARY KEY, c0 integer, c1 integer, c2 integer, own text)")
    job = Mistaken(place, 'records:map(function(r) return {k = r.k, ["c" .. r.v % 3] = r.v} end):'
                   + target.to('key = "k", missing = "keep"')).go_wrong()
    target.sql("UPDATE t SET own = 'theirs'")
    job.repair()
    rows = {}
    for k, v in log_of(job.right):
        rows.setdefault(k, [None] * 3)[v % 3] = v
    target.holds(*((k, *rows[k], "theirs") for k in sorted(rows)))


@pytest.mark.parametrize("kind", SQL)
def test_a_repair_deletes_nothing_in_a_table_that_had_rows_before_the_job(place, kind):
    target = kind(place)
    target.sql("CREATE TABLE t (k text PRIMARY KEY, v integer, own text)")
    target.sql("INSERT INTO t VALUES " + ", ".join(f"('x{k}', 0, 'theirs')" for k in "abcdefgh"))
    job = Mistaken(place, "records:" + target.to('key = "k"')).go_wrong()
    check("there were rows before the job" in job.repair(), "the reason is not given")
    check_equal(len(target.sql("SELECT k FROM t WHERE own = 'theirs'")), 8, "the rows of others")
    check_equal({line["key"]["k"] for line in job.listed("stale")},
                {k for k, _ in log_of(job.made) if k[0] == "x"}, "the list")


@pytest.mark.parametrize("kind", ALL)
def test_a_repair_deletes_no_key_that_may_be_from_before_fresh(place, kind):
    target = kind(place)
    job = Mistaken(place, "pairs:" + target.to_totals()).add()
    job.once()
    next((place / "in").iterdir()).unlink()
    job.script(True).add().start("--once", "--fresh").wait().exits(0)
    job.repair()
    check("old" in target.totals(), "the key is gone")
    check("'old'" in str(job.listed("stale")), "it is not listed")


@pytest.mark.parametrize("kind", SQL)
def test_a_repair_writes_equal_rows_again_for_other_columns(place, kind):
    target = kind(place)

    def to(columns):
        return "records:" + target.to(f'create = true, key = "k", columns = {{{columns}}}')
    job = Mistaken(place, to('k = "string"')).add()
    job.once()
    job.repair(outputs=to('k = "string", v = "integer"'))
    target.holds(*sorted({k: v for k, v in job.right if v}.items()), columns="k, v")


@pytest.mark.parametrize("kind", SERVERS)
def test_a_repair_withdraws_the_rows_that_wait_for_a_server(place, kind):
    with kind.server_kind() as server:
        target = kind(place, server)
        job = Mistaken(place, both(target)).add()
        job.once()
        server.kill()
        running = job.mark().script(True).add().start()
        wait_until(lambda: len(set(re.findall(r"at job.lua:\d+", running.err()))) == 2,
                   "both outputs have found the server down")
        for _ in range(2):
            job.wait_for_records()
            job.add()
        job.wait_for_records()
        said = job.repair()
        server.start()
        job.wait_for_outputs()
        running.signal(signal.SIGTERM).wait().exits(0)
        check("withdrawn from its backlog" in said, "it said {}", said)
        job.check_table(target.totals())
        check_equal(count(log_rows(target)), log_of(job.right), "the log")
        check_equal(job.listed("extra"), [], "the list")


@pytest.mark.parametrize("kind", ALL)
def test_corrections_arrive_once_despite_a_kill_after_they_were_sent(place, kind):
    target = kind(place)
    job = Mistaken(place, both(target)).go_wrong()
    killed = job.start_repair(program=DEBUG, env={"TIDEMILL_FAILPOINT": "publish_after:kill@1"})
    killed.wait(may_die=True).exits(-signal.SIGKILL)
    check(target.totals() == table_of(job.right) or count(log_rows(target)) != log_of(job.made),
          "nothing was sent before the kill")
    job.once()
    job.check_table(target.totals())
    job.check_log(log_rows(target))
