"""Changing rows that move to another key or go, in PostgreSQL and Redis."""
from harness import check_equal
from moving_rows import ROWS, by_city, steps
from targets import Job, Postgres, Redis


def test_postgres_has_the_current_rows(place):
    target = Postgres(place)
    by_field = target.to('create = true, key = "city"')
    by_both = target.to('create = true, key = {"k", "city"}, missing = "keep"', "u")
    job = Job(place, f"{ROWS} rows:values():{by_field} rows:{by_both}")
    for records, rows in steps():
        job.write(*records).once().exits(0).says_not("refused")
        target.holds(*sorted(by_city(rows).items()), columns="city, n")
        check_equal(sorted(target.sql("SELECT k, city FROM u")),
                    sorted((row["id"], row["city"]) for row in rows), "rows by both")


def test_redis_has_the_current_rows(place):
    target = Redis(place)
    outputs = [target.to(f'type = "{kind}"', kind) for kind in ("hash", "zset", "string", "list")]
    job = Job(place, ROWS + "local cities = rows:map_to_pair(function(_, r) return r.city, r.n end)"
              + "".join(f" cities:{output}" for output in outputs))
    client = target.client
    for records, rows in steps():
        job.write(*records).once().exits(0)
        wanted = by_city(rows)
        check_equal({city: int(n) for city, n in client.hgetall("hash").items()}, wanted, "hash")
        check_equal(dict(client.zrange("zset", 0, -1, withscores=True)), wanted, "the sorted set")
        check_equal({name.removeprefix("string"): int(client.get(name))
                     for name in client.keys("string*")}, wanted, "the strings")
    check_equal(sorted(client.lrange("list", -3, -1)),
                ['["Kyiv",null]', '["Oslo",null]', '["Rome",null]'], "the end of the list")
