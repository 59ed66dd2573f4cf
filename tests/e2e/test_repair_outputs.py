"""What a repair gives files, SQLite, Elasticsearch and webhooks. The oracle is in mistaken.py;
tests/databases and tests/kafka have the other outputs."""
import collections
import contextlib
import json
import re
import signal
import sqlite3
import urllib.request

import pytest

import oracle
from harness import check, check_equal, wait_until
from mistaken import Mistaken, count, log_of, table_of
from web_server import serve

TABLE = 'pairs:to_sqlite {file = "out.db", table = "t", key = "k", create = true}'


def sql(place, statement):
    with contextlib.closing(sqlite3.connect(place / "out.db")) as connection:
        return connection.execute(statement).fetchall()


def rows_in(folder):
    return map(json.loads, oracle.part_bytes(folder).splitlines())


def begin_late(job):
    """The first run is not kept."""
    job.options = "keep = false"
    job.script(False).add().once()
    job.options = ""
    return job.script(False)


def test_a_repair_corrects_a_table_and_completes_files(place):
    job = Mistaken(place, TABLE + '\nrecords:to_files("out")').go_wrong()
    said = job.repair()
    job.check_table(dict(sql(place, "SELECT k, value FROM t")))
    job.check_log(rows_in(place / "out"))
    check("1 key gets its earlier row" in said and "/repairs/" in said, "it said {}", said)


def test_a_key_whose_past_is_not_kept_is_listed_and_stays(place):
    job = begin_late(Mistaken(place, TABLE)).go_wrong()
    job.repair()
    strange = {k for k, _ in job.made[30:]} - {k for k, _ in job.right[30:]}
    check("old" in strange, "the input has no such key")
    check_equal({line["key"]["k"] for line in job.listed("stale")}, strange, "the list")
    check_equal(dict(sql(place, "SELECT k, value FROM t")),
                table_of(job.right + [pair for pair in job.made if pair[0] in strange]), "the table")


@pytest.mark.quick
def test_an_old_job_loses_the_windows_of_another_size_that_are_provably_new(place):
    def windows(ms):
        return f"""input:event_time("t", {{max_delay = "1ms"}}):key_by(function() return "k" end)
            :tumbling("{ms}ms"):count():to_sqlite {{file = "out.db", table = "t", create = true,
            key = {{"k", "window_start"}}}}"""
    job = begin_late(Mistaken(place, windows(10))).mark()
    job.add(65).once()
    job.repair(outputs=windows(30))
    rows = dict(sql(place, "SELECT window_start, value FROM t WHERE window_start > 10"))
    check_equal(rows, {20: 10, 30: 30, 60: 30}, "the windows")
    check_equal([line["key"]["window_start"] for line in job.listed("stale")], [20], "the list")


@pytest.mark.gate
def test_nothing_is_deleted_from_a_table_that_another_output_writes_too(place):
    other = TABLE.replace("pairs", 'input:map_to_pair(function(r) return "x" .. r.k, 7 end)')
    job = Mistaken(place, f'{TABLE}\n{other[:-1]}, id = "other"}}').go_wrong()
    before = sql(place, "SELECT * FROM t WHERE k LIKE 'x%' ORDER BY k")
    check("another output has written there" in job.repair(), "the reason is not given")
    check_equal(sql(place, "SELECT * FROM t WHERE k LIKE 'x%' ORDER BY k"), before, "its rows")


def test_a_new_output_gets_all_rows_and_a_removed_one_none(place):
    job = Mistaken(place, 'records:to_files("old")').script(True).add()
    job.once()
    job.repair(outputs='records:to_files("new", {roll = "1h"})\nrecords:to_stdout()')
    printed = job.once().out.split()
    check_equal(count(map(json.loads, printed)), log_of(job.right), "standard output")
    check_equal(count(rows_in(place / "new")), log_of(job.right), "the new folder")
    check_equal(count(rows_in(place / "old")), log_of(job.made), "the old folder")
    check_equal(count(line["row"] for line in job.listed("extra")), log_of(job.made), "the list")


@pytest.mark.gate
def test_a_repair_replaces_and_deletes_documents_of_elasticsearch(place):
    documents = {}

    def bulk(request):
        lines, items = map(json.loads, request.body.splitlines()), []
        for action in lines:
            (verb, target), = action.items()
            had_it = documents.pop(target["_id"], None)
            if verb == "index":
                documents[target["_id"]] = next(lines)["v"]
            items.append({verb: {"status": 200 if had_it else 201 if verb == "index" else 404}})
        request.answer(200, json.dumps({"errors": True, "items": items}))
    with serve(bulk) as server:
        job = Mistaken(place, f'records:to_http {{url = "{server.url}", format = "elastic", '
                       'key = "k"}').go_wrong()
        del documents[max(documents)]  # somebody has removed a wrong one by hand
        job.repair()
    check_equal(documents, {k: v for k, v in job.right if v}, "the documents")


def posted(requests):
    return [row for request in requests for row in json.loads(request.body)]


@pytest.mark.gate("False")
@pytest.mark.parametrize("resends", [False, True])
def test_a_webhook_gets_missing_rows_only_with_resend(place, resends):
    with serve() as server:
        job = Mistaken(place, f'records:to_http {{url = "{server.url}", id = "pager"}}').go_wrong()
        job.start_repair("--resend", "pagre").wait().exits(2).says("name one of 'to_http pager'")
        said = job.repair(*["--resend", "pager"] * resends)
        job.once()
    missing = count(line["row"] for line in job.listed("missing"))
    if resends:
        job.check_log(posted(server.requests))
    else:
        check_equal(count(posted(server.requests)), log_of(job.made), "the rows")
        check("add --resend 'to_http pager'" in said, "it said {}", said)
    check_equal(missing, collections.Counter() if resends else log_of(job.right) - log_of(job.made),
                "the list")


def test_a_webhook_that_was_down_gets_only_the_waiting_rows_that_are_right(place):
    taken, is_down = [], False

    def answer(request):
        status = 503 if is_down else 204
        if status == 204:
            taken.append(request)
        request.answer(status)
    with serve(answer) as server:
        job = Mistaken(place, f'records:to_http {{url = "{server.url}"}}').add()
        job.once()
        is_down, sent = True, log_of(job.made)
        running = job.mark().script(True).add().start()
        job.wait_for_records().repair()
        is_down = False
        job.wait_for_outputs()
        running.signal(signal.SIGTERM).wait().exits(0)
    agreed = (log_of(job.made) - sent) & (log_of(job.right) - sent)
    check_equal(count(posted(taken)), sent + agreed, "the rows")


def test_a_repair_corrects_the_metrics_of_a_running_job(place):
    def shown():
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as answer:
            text = answer.read().decode()
        return {k: int(v) for k, v in re.findall(r'^last{key="(\w+)"} (\d+)$', text, re.M)}
    job = Mistaken(place, 'pairs:to_metrics("last")').add()
    job.once()
    running = job.mark().script(True).add(60).start("--http", "127.0.0.1:0")
    said = r"is at (http://127.0.0.1:\d+/)"
    running.wait_for_text(said)
    url = re.search(said, running.err())[1] + "metrics"
    job.wait_for_records()
    wait_until(lambda: shown() == table_of(job.made[30:]), "the wrong keys are shown")
    job.repair()
    wait_until(lambda: shown() == table_of(job.right), "the right keys are shown")
    running.signal(signal.SIGTERM).wait().exits(0)
