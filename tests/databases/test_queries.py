"""mill.table with the rows of a query."""
import json
import signal

import pytest

import stepping
from harness import check_equal, wait_until
from targets import SQL, Job, Postgres


def looking_up(target, query, options=""):
    return (f"local t = mill.table({target.place()}, {{query = [[{query}]], {options}}})\n"
            'records:map(function(r) return t[r.k] or "none" end):to_stdout()')


@pytest.mark.parametrize("kind", SQL)
def test_a_query_gives_rows_by_their_first_column(place, kind):
    target = kind(place)
    target.sql("CREATE TABLE t (id int, q text, x real, z text)")
    job = Job(place, looking_up(target, "SELECT * FROM t;"))
    job.once().exits(0).says("the query has no rows")
    target.sql("INSERT INTO t VALUES (1, 'a\n\"é', 0.5, NULL)")
    out = job.write({"k": 1}, {"k": 2}).once().exits(0).out
    check_equal([json.loads(line) for line in out.splitlines()],
                [{"id": 1, "q": 'a\n"é', "x": 0.5, "z": None}, "none"], "the rows")
    for query, options, words in (("SELECT oops FROM t", "", "oops"),
                                  ("DELETE FROM t RETURNING *", "", "syntax"),
                                  ("SELECT * FROM t", 'key = "z"', "has no value")):
        job.script(looking_up(target, query, options)).once().exits(1).says("job.lua:10", words)


def test_the_times_amounts_and_networks_of_postgresql_are_searched(place):
    target = Postgres(place)
    target.sql("CREATE TABLE t (id int, day date, at timestamptz, amount numeric, net cidr)")
    target.sql("INSERT INTO t VALUES (1, '-infinity', '-infinity', NULL, '10.0.0.0/8'), "
               "(2, '2024-03-01', '2024-03-01 01:00+01', 10.50, '10.1.0.0/16')")
    march, job = 1709251200000, Job(place, "")
    for options, keys in (('from = "day"', [march - 1, march]), ('from = "at"', [march - 1, march]),
                          ('from = "amount"', [10.49, 10.5]),
                          ('network = "net"', ["10.0.0.1", "10.1.0.1"])):
        job.script(looking_up(target, "SELECT * FROM t", options))
        out = job.write(*({"k": key} for key in keys)).once().exits(0).out
        check_equal([json.loads(line)["id"] for line in out.splitlines()], [1, 2], options)


@pytest.mark.parametrize("kind", SQL)
def test_a_refresh_brings_new_rows_and_one_that_fails_keeps_the_old(place, kind):
    target = kind(place)
    target.sql("CREATE TABLE t AS SELECT 1 AS id, 'old' AS name")
    job = Job(place, looking_up(target, "SELECT * FROM t", 'refresh = "1h"'))
    running = stepping.start(place, "job.lua", "--data", "data", "--option", "batch=1h")

    def look():
        job.write({"k": 1, "n": job.count})
        running.advance()
        check_equal(running.out().count(b"\n"), job.count, "printed rows")
        return json.loads(running.out().splitlines()[-1])["name"]

    check_equal(look(), "old", "at the start")
    target.sql("ALTER TABLE t RENAME TO away")
    check_equal(look(), "old", "after a failure")
    running.wait_for_text("the rows stay as they were")
    target.sql("CREATE TABLE t AS SELECT 1 AS id, 'new' AS name")
    check_equal(look(), "new", "after a refresh")
    running.wait_for_text("the query works again")
    job.script(looking_up(target, "SELECT * FROM away"))
    place.run("reload", "--data", "data").exits(0)
    check_equal(look(), "old", "after a reload")


def test_a_slow_refresh_holds_up_neither_batches_nor_the_end(place):
    target = Postgres(place)
    target.sql("CREATE TABLE t AS SELECT 0 AS s")
    job = Job(place, looking_up(target, "SELECT s, pg_sleep(s) FROM t",
                                'refresh = "50ms", timeout = "1h"'))
    running = job.add(1).start()
    wait_until(running.out, "the job runs")
    target.sql("UPDATE t SET s = 3600")
    wait_until(lambda: target.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep' "
                                  "AND query LIKE '%pg_sleep(s)%'"), "the query hangs")
    job.add(1)
    wait_until(lambda: running.out().count(b"\n") == 2, "the next batch runs")
    running.signal(signal.SIGTERM).wait().exits(0)


def test_tests_read_the_sample_instead(place):
    place.write("rows.csv", "id,name\na,Ann\n")
    Job(place, """
local t = mill.table("missing.db", {query = "SELECT 1", key = "id", sample = "rows.csv"})
records:map(function(r) return t[r.k].name end):to_sqlite {file = "out.db", table = "t"}
job:test("names", function(test)
   test:input {{k = "a"}}
   test:advance()
   test:expect {"Ann"}
end)""")
    place.run("test", "job.lua").exits(0)
    check_equal(list(place.folder.glob("*.db")), [], "databases")


QUERYING = """job:from(mill.connector { name = "q", options = { at = "secret" },
   read = function(o, _, net, give)
      local function run(sql, ...) return net.query { %s, sql = sql, params = { ... } } end
      %s
      net.sleep(0)
   end }, { at = %s }):to_stdout()"""


def run_connector(place, target, code):
    address = "url = o.at" if isinstance(target, Postgres) else "file = o.at, write = true"
    return Job(place, QUERYING % (address, code, target.place())).once("--allow", "net")


@pytest.mark.gate("Postgres")
@pytest.mark.parametrize("kind", SQL)
def test_a_connector_in_lua_binds_values_and_reads_them_back(place, kind):
    target = kind(place)
    target.sql("CREATE TABLE t (id bigint, z text, q text, x float)")
    out = run_connector(place, target, r"""
      give(run("INSERT INTO t VALUES ($1, $2, $3, $4) RETURNING id;", 9007199254740993LL, nil,
         "'; --\né", 0.1))
      give(run("WITH a AS (SELECT * FROM t) SELECT * FROM a WHERE x < $1 -- all", 1))
      run "BEGIN" run "DELETE FROM t" net.fail "undone" """).exits(1).out
    check_equal([json.loads(line) for line in out.splitlines()],
                [{"id": 2 ** 53 + 1}, {"id": 2 ** 53 + 1, "z": None, "q": "'; --\né", "x": 0.1}],
                "the rows")
    check_equal(len(target.sql("SELECT * FROM t")), 1, "rows after the error")


def test_a_connector_in_lua_cannot_commit_a_transaction_that_has_failed(place):
    run_connector(place, Postgres(place), 'run "BEGIN" pcall(run, "SELECT 1/0") run "COMMIT"') \
        .exits(1).says("transaction is aborted")
