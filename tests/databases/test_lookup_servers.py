"""How lookup asks PostgreSQL, SQLite and Redis."""
import json
import signal
import uuid

import pytest

from harness import check_equal, wait_until
from servers import HOST
from targets import SERVERS, SQL, Job, Postgres, Redis


def asking(target, query, options='on_error = "nil"'):
    return f'records:lookup("k", {{{target.address()}, query = [[{query}]], {options}}}):to_stdout()'


def asking_redis(target, options):
    url = f"redis://{target.login}@{HOST}:{target.port}/{target.number}"
    return f'records:lookup("k", {{url = "{url}", {options}}}):to_stdout()'


def answers_of(out):
    return [json.loads(line).get("answer") for line in out.splitlines()]


class Asker:
    """Each run has a job of its own."""

    def __init__(self, place):
        self.job, self.runs = Job(place, ""), 0

    def run(self, script, keys, **options):
        for old in (self.job.place / "in").iterdir():
            old.unlink()
        self.runs += 1
        self.job.script(script).write(*({"k": key} for key in keys))
        return self.job.once(data=f"data{self.runs}", **options)

    def gives(self, script, *cases):
        result = self.run(script, [key for key, _ in cases]).exits(0)
        check_equal(answers_of(result.out), [answer for _, answer in cases], script)
        return result


@pytest.mark.parametrize("kind", SQL)
def test_lookup_gives_the_row_that_a_side_table_has(place, kind):
    target = kind(place)
    target.sql("CREATE TABLE t (id bigint, q text, x real, z text)")
    target.sql("INSERT INTO t VALUES (9007199254740993, 'a\n\"é', 0.5, NULL), (2, 'a', 1, 'b'), "
               "(2, 'b', 1, 'b')")
    row = {"id": 2**53 + 1, "q": 'a\n"é', "x": 0.5, "z": None}
    asker = Asker(place)
    asker.gives(asking(target, "SELECT * FROM t WHERE id = $1 AND q <> '$1'; -- $1"),
                (2**53 + 1, row), (str(2**53 + 1), row), (2**53, None), ("a", None), (1.5, None),
                (2, None))
    asker.gives(asking(target, "SELECT q FROM t WHERE id = $1 ORDER BY q DESC", 'rows = "all"'),
                (2, [{"q": "b"}, {"q": "a"}]), (3, None))
    asker.gives(asking(target, "SELECT x FROM t WHERE q = $2 AND id = $1"),
                ([2, "b"], {"x": 1}), ([2, "c"], None), (2, None))


def test_lookup_takes_keys_of_the_usual_types_of_postgres(place):
    target, asker, one = Postgres(place), Asker(place), str(uuid.UUID(int=1))
    texts = ["'; DROP TABLE t; --", '"a\\', "NULL", "{a,b}", " a ", "7"]
    target.sql("CREATE TABLE t (n int, s varchar(30), c char(3), u uuid, d date);"
               f"INSERT INTO t VALUES (0, NULL, 'ab', '{one}', '2024-02-29');"
               + "".join(f"INSERT INTO t VALUES ({n}, $${s}$$);" for n, s in enumerate(texts, 1)))
    found = {"n": 0}
    for column, cases in {
        "s": [*((s, {"n": n}) for n, s in enumerate(texts, 1)), (7, {"n": 6}), ("7\0", None)],
        "n": [(0, found), ("0", found), (2**31, None), ("a", None), (True, None)],
        "c": [("ab", found), ("a", None), ("ab d", None)],
        "u": [(one, found), ("a", None), ("-" + one, None)],
        "d": [("2023-02-29", None), ("2024-02-29", found), ("a", None), ("2024-03-01", None)],
    }.items():
        asker.gives(asking(target, f"SELECT n FROM t WHERE {column} = $1"), *cases)


@pytest.mark.gate
def test_lookup_asks_postgres_in_one_statement_that_uses_the_index(place):
    target = Postgres(place)
    target.sql("CREATE TABLE t AS SELECT 'k' || n AS k, n FROM generate_series(1, 50000) n;"
               "CREATE INDEX ON t (k); ANALYZE t")
    query = "SELECT n, statement_timestamp() AS at FROM t WHERE k = $1"
    result = Asker(place).run(asking(target, query), [f"k{n}" for n in range(1, 21)]).exits(0)
    answers = answers_of(result.out)
    check_equal([answer["n"] for answer in answers], list(range(1, 21)), "the answers")
    check_equal(len({answer["at"] for answer in answers}), 1, "the statements")
    wait_until(lambda: target.sql("SELECT 1 FROM pg_stat_user_tables WHERE idx_scan >= 20 "
                                  "AND relid = 't'::regclass"), "the index was used")


def test_lookup_asks_for_fewer_keys_when_a_statement_takes_too_long(place):
    query = "SELECT $1::int AS n, pg_sleep($1::int * 0 + 0.025) IS NULL AS slept"
    script = asking(Postgres(place), query, 'timeout = "1s"')
    result = Asker(place).gives(script, *((n, {"n": n, "slept": False}) for n in range(60)))
    result.says("the batch waits")


def test_lookup_says_what_is_wrong_with_a_query_and_writes_nothing(place):
    target, asker = Postgres(place), Asker(place)
    target.sql("CREATE TABLE t AS SELECT 1 AS n; CREATE SEQUENCE s")
    for query, words in (("SELECT oops FROM t WHERE n = $1", 'column "oops" does not exist'),
                         ("DELETE FROM t WHERE n = $1 RETURNING n", "one SELECT"),
                         ("SELECT n FROM t WHERE n = $1; DELETE FROM t", "multiple commands"),
                         ("SELECT n FROM t WHERE n = ANY($1)", "for one key"),
                         ("SELECT '$1'", "without quotes"),
                         ("SELECT nextval('s') FROM t WHERE n = $1", "read-only")):
        asker.run(asking(target, query, ""), [1]).exits(1, 2).says(words)
    target.holds((1,))


@pytest.mark.parametrize("kind", SERVERS)
def test_lookup_connects_again_without_a_failure(place, kind):
    target = kind(place)
    target.add_user("sesame")
    options = 'ttl = "0s", on_error = "nil", password = mill.secret("P")'
    if kind is Postgres:
        target.sql("CREATE TABLE t AS SELECT 1 AS n; GRANT SELECT ON t TO PUBLIC")
        job = Job(place, asking(target, "SELECT n FROM t WHERE n = $1", options))
    else:
        target.client.set("1", '{"n":1}')
        job = Job(place, asking_redis(target, options))
    running = job.write({"k": 1}).start(env={"P": "sesame"})
    wait_until(running.out, "the first answer is there")
    if kind is Postgres:
        target.sql("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity "
                   f"WHERE usename = '{target.login}'")
    else:
        target.client.execute_command("CLIENT KILL USER", target.login)
    job.write({"k": 1})
    wait_until(lambda: running.out().count(b"\n") == 2, "the second answer is there")
    check_equal(answers_of(running.out()), [{"n": 1}] * 2, "the answers")


def test_lookup_follows_a_column_that_gets_wider(place):
    target = Postgres(place)
    target.sql("CREATE TABLE t AS SELECT 1 AS n")
    job = Job(place, asking(target, "SELECT n FROM t WHERE n = $1"))
    running = job.write({"k": 1}).start()
    wait_until(running.out, "the first answer is there")
    target.sql(f"ALTER TABLE t ALTER n TYPE bigint; INSERT INTO t VALUES ({2**40})")
    job.write({"k": 2**40})
    wait_until(lambda: running.out().count(b"\n") == 2, "the second answer is there")
    check_equal(answers_of(running.out()), [{"n": 1}, {"n": 2**40}], "the answers")


def test_lookup_leaves_a_slow_query_at_its_timeout_or_a_stop(place):
    target, asker = Postgres(place), Asker(place)
    query = f"SELECT pg_advisory_lock({target.schema[1:]}), pg_sleep($1)"
    asker.gives(asking(target, "SELECT pg_sleep($1)", 'timeout = "300ms", on_error = "nil"'),
                (3600, None)).says("timeout")
    running = asker.job.script(asking(target, query, 'timeout = "1h"')).start()
    holder = ("FROM pg_locks WHERE locktype = 'advisory' AND classid = 0 "
              f"AND objid = {target.schema[1:]}")
    wait_until(lambda: target.sql(f"SELECT 1 {holder}"), "the query hangs")
    running.signal(signal.SIGTERM).wait().exits(0)
    target.sql(f"SELECT pg_terminate_backend(pid) {holder}")


def test_lookup_reads_what_to_redis_has_written(place):
    target, asker = Redis(place), Asker(place)
    kinds = ("hash", "string", "zset")
    asker.job.script("\n".join("keyed():" + target.to(f'type = "{name}"', name + ":")
                               for name in kinds))
    pairs = [("a\r\n", 1.5), (2**53 + 1, 2), (["a", 1], 3), ("b", {"x": [1]}), ("c", "007")]
    asker.job.pairs(*pairs).once().exits(0)
    for name in kinds:
        asker.gives(asking_redis(target, f'key = "{name}:", type = "{name}"'),
                    *pairs[:3 if name == "zset" else None], ("d", None))


@pytest.mark.gate
def test_lookup_reads_the_hashes_of_redis_and_names_a_wrong_type(place):
    target, asker = Redis(place), Asker(place)
    target.client.hset("u:a", mapping={"age": "7", "zip": "01234", "tags": '["x"]'})
    target.client.set("u:b", "7")
    options = 'key = "u:{key}", on_error = "nil", '
    asker.gives(asking_redis(target, options + 'type = "hash"'),
                ("a", {"age": 7, "zip": "01234", "tags": ["x"]}), ("b", None), ("c", None))
    asker.gives(asking_redis(target, options + 'format = "text"'),
                ("a", None), ("b", "7")).says("WRONGTYPE")
    asker.run(asking_redis(target, 'key = "u:b", type = "hash"'), ["a"]).exits(1, 2).says("WRONGTYPE")
    target.client.mset({f"u:{n}": n for n in range(1, 3000)})
    asker.gives(asking_redis(target, options), *((n, n) for n in range(1, 3000)))
