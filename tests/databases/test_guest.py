"""A job is a good guest of PostgreSQL: it leaves nothing behind, and uses the server as meant."""
import signal
import socket

import pytest

from harness import check_equal, wait_until
from servers import HOST
from targets import Job, Postgres, logging
from test_sql import writing


def test_a_running_job_holds_nothing_that_keeps_vacuum_back(place):
    Postgres(place).sql("CREATE DATABASE guest")
    target = Postgres(place, database="guest")
    target.sql("CREATE TABLE log (n int PRIMARY KEY)")
    catalog = "SELECT oid, xmin::text FROM pg_class WHERE relpersistence = 't'"
    job = Job(place, "records:" + target.to('key = "n"', "log")).add()
    running = job.start()
    job.wait_for_log(running, target)
    check_equal(target.sql(catalog), [], "the temporary tables")
    check_equal(target.sql("SELECT 1 FROM pg_namespace WHERE nspname LIKE 'pg_temp%'"), [],
                "the schemas of temporary tables")
    wait_until(lambda: target.sql(
        "SELECT state, backend_xid, backend_xmin FROM pg_stat_activity WHERE datname = 'guest' "
        "AND application_name = 'tidemill'") == [("idle", None, None)], "the job holds no snapshot")
    running.signal(signal.SIGTERM).wait().exits(0)


def record_statements(target):
    target.sql("""CREATE TABLE statements (verb text);
        CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
            INSERT INTO statements VALUES (split_part(current_query(), ' ', 1)); RETURN NULL; END $$;
        CREATE TRIGGER g AFTER INSERT ON t EXECUTE FUNCTION f()""")


def test_appends_to_a_table_with_defaults_go_by_copy_and_keep_their_order(place):
    target, job = writing(place, Postgres, "place serial, n int, s text DEFAULT 'new'")
    record_statements(target)
    rows = []
    for has_field, verb in (lambda n: True, "COPY"), (lambda n: False, "COPY"), (
            lambda n: n % 2, "INSERT"):
        batch = [{"n": n, "s": "old"} if has_field(n) else {"n": n} for n in range(300)]
        job.write(*batch).once().exits(0)
        check_equal(target.sql("DELETE FROM statements RETURNING verb"), [(verb,)], "statements")
        rows += batch
    target.holds(*((i + 1, row["n"], row.get("s", "new")) for i, row in enumerate(rows)))


@pytest.mark.parametrize("limit", ("connect_timeout", "timeout"))
def test_the_next_host_is_tried_if_one_is_silent(place, limit):
    target, job = logging(place, Postgres)
    with socket.create_server((HOST, 0)) as silent:
        target.port = f"{silent.getsockname()[1]},{HOST}:{target.port}"
        output = target.to_log('timeout = "1h"' if limit != "timeout" else 'timeout = "2s"')
        if limit != "timeout":
            output = output.replace("?options", "?connect_timeout=2&options")
        job.script("records:" + output).add().once().exits(0)
        silent.setblocking(False)
        silent.accept()[0].close()  # it was tried first
    job.check_log(target)
