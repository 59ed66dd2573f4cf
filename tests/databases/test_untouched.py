"""What a script does not touch reaches a server as it came (tests/e2e/untouched.py)."""
import decimal
import json

import pytest

import untouched
from harness import check_equal
from targets import Job, Postgres, Redis

ONCE = ("run", "--once", "job.lua")


def exact(value):
    """jsonb keeps the digits of a number, but not its form."""
    if isinstance(value, untouched.Number):
        return decimal.Decimal(value.text)
    if isinstance(value, dict):
        return {name: exact(v) for name, v in value.items()}
    return [exact(v) for v in value] if isinstance(value, list) else value


def test_untouched_fields_reach_jsonb(place):
    target = Postgres(place)
    wanted = untouched.write_job(place, ":" + target.to('create = true, value = "v"'))
    place.run(*ONCE).exits(0)
    came = target.sql("SELECT v::text FROM t ORDER BY key")
    for (text,), row in zip(came, wanted, strict=True):
        check_equal(exact(untouched.read(text)), exact(row), "a row")


@pytest.mark.parametrize("step", [
    "", ":map(mill.copy)", ":map(function(e) return mill.pick(e, 'id', 'n', 's', 'j') end)"])
def test_untouched_numbers_reach_columns(place, step):
    target = Postgres(place)
    target.sql("CREATE TABLE t (id int, n numeric, s text, j jsonb)")
    job = Job(place, f"records{step}:{target.to('')}")
    place.write("in/1", "".join(f'{{"id":{i}.0,"n":{n},"s":{n},"j":{n}}}\n'
                                for i, n in enumerate(untouched.NUMBERS)))
    job.once().exits(0)
    rows = target.sql("SELECT n::text, s, j::text FROM t ORDER BY id")
    wanted = [(*target.sql(f"SELECT '{n}'::numeric::text")[0], n,
               *target.sql(f"SELECT '{n}'::jsonb::text")[0]) for n in untouched.NUMBERS]
    check_equal(rows, wanted, "the table")


def test_untouched_numbers_reach_arrays_and_leave_keys_alone(place):
    target = Postgres(place)
    target.sql("CREATE TABLE t (k text PRIMARY KEY, n numeric[], i int[])")
    job = Job(place, "records:map(mill.copy):" + target.to('key = "k"'))
    place.write("in/1", '{"k":1}\n{"k":1.0,"n":[1.50,12345678901234567.89],"i":[1.0,1e3]}\n')
    job.once().exits(0)
    target.holds(("1", "{1.50,12345678901234567.89}", [1, 1000]), columns="k, n::text, i")


def test_untouched_fields_reach_Redis(place):
    target = Redis(place)
    wanted = untouched.write_job(place, ":" + target.to('type = "hash"'))
    place.run(*ONCE).exits(0)
    rows = target.client.hgetall("t")
    untouched.check_rows(rows.values(), wanted, "rows")
    check_equal(sorted(map(json.loads, rows)), list(range(len(wanted))), "the keys")


def test_decimals_make_a_numeric_column(place):
    target, prices = Postgres(place), ["19.90", "-0.001", "1" * 30 + ".50"]
    job = Job(place, "records:map(function(e) return { id = e.id, price = mill.decimal(e.price) } end):"
                     + target.to("create = true"))
    place.write("in/1", "".join(f'{{"id":{i},"price":"{p}"}}\n' for i, p in enumerate(prices)))
    job.once().exits(0)
    check_equal(target.sql("SELECT price::text, pg_typeof(price)::text FROM t ORDER BY id"),
                [(price, "numeric") for price in prices], "the table")
