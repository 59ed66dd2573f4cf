"""Connectors in Lua at their edges: consent, the ways of HTTP, reading again, and no room."""
import gzip
import pathlib
import signal
import subprocess

import pytest

from e2e_lua_connectors import NET, ONCE, RUN, rows_of, source, write_job
from harness import DEBUG, check, check_equal, wait_until
from watched import Watched
from web_server import serve


@pytest.mark.gate
def test_a_lua_connector_opens_only_the_database_that_the_job_names(place):
    def run(file, sql):
        write_job(place, f"""job:from(mill.connector {{ name = "c",
   options = {{ file = "string", other = {{ type = "string", default = "b.db" }} }},
   read = function(o, _, net)
      local ok, why = pcall(net.query, {{ file = {file}, write = true, sql = "{sql}" }})
      if not ok then net.fail(why) end
   end }}, {{ file = "a.db" }}):to_stdout()""")
        return place.run(*ONCE)
    run("o.file", "VACUUM").exits(0)
    run("o.other", "VACUUM").exits(1).says("only the databases that the job names")
    run(f'nil, url = "postgres:///d?host={place.folder}"', "SELECT").exits(1).says("the job names")
    for sql in ("ATTACH 'b' || '.db' AS b", "VACUUM INTO 'b.db'", "PRAGMA hard_heap_limit"):
        run("o.file", sql).exits(1).says("authoriz")
    check(not (place / "b.db").exists(), "it has made another file")


@pytest.mark.quick
def test_a_lua_connector_follows_redirects_without_its_token_and_unpacks(place):
    with serve(lambda r: r.answer(200, gzip.compress(b"a"), Content_Encoding="gzip")) as other, \
            serve(lambda r: r.answer(302, Location="/y" if r.path == "/x" else other.url)) as server:
        write_job(place, source(f"""local url = "{server.url}"
           local got = net.http {{ url = url, token = "t" }}
           give {{ got.body, got.headers.location or "-", net.http {{ url = url, accept = {{ 302 }} }}.status,
              net.http {{ url = url, body = "", accept = true }}.status }} net.sleep(0)""") + ":to_stdout()")
        check_equal(rows_of(place.run(*ONCE).exits(0).out), ["a", "-", "302", "302"], "rows")
    check_equal([r.headers["Authorization"] for r in server.requests[:2] + other.requests],
                ["Bearer t", "Bearer t", None], "logins")


@pytest.mark.gate
def test_a_lua_connector_with_marks_posts_once_if_a_kept_connection_ends(place):
    marks, rows = [""], []

    def answer(request):
        if request.command == "POST":
            marks.append(request.headers["Mark"])
            rows.extend(request.body.split())
        request.close_connection = bool(request.body) and len(rows) == 1
        if not request.close_connection:
            request.protocol_version = "HTTP/1.1"
            request.answer(200, marks[-1], Content_Length=len(marks[-1]))
    with serve(answer) as server:
        write_job(place, f"""local url = "{server.url}"
local function post(net, mark, body) net.http {{ url = url, headers = {{ Mark = mark }}, body = body }} end
job:queue_stream({{ {{ 1 }} }}):to(mill.connector {{ name = "out",
   read_mark = function(_, _, net) return net.http {{ url = url }}.body end,
   put_mark = function(_, _, mark, net) post(net, mark, "") end,
   send = function(_, rows, batch, net) post(net, batch.mark, rows[1]) end }})""")
        place.run(*ONCE).exits(0)
    check_equal(rows, [b"1"], "rows")


def test_a_lua_connector_begins_again_with_reread(place):
    job = Watched(place, source("if not position then give('a', 1) end net.sleep('1h')")
                  + ":to_stdout()", options=NET)
    wait_until(lambda: rows_of(job.running.out()) == ["a"], "the row comes")
    job.command("reload", "job.lua", "--reread", "c").exits(0)
    wait_until(lambda: rows_of(job.running.out()) == ["a", "a"], "it comes again")
    job.running.signal(signal.SIGINT).wait().exits(0)
    check_equal(rows_of(place.run(*ONCE, "--reread", "c").exits(0).out), ["a"], "rows at a start")
    check_equal(rows_of(place.run(*ONCE).exits(0).out), [], "rows at the next")
    job.write(source("net.fail('down')") + ":to_stdout()")
    place.run(*ONCE, "--reread", "c").exits(1)
    job.write(source("give(tostring(position)) net.sleep(0)") + ":to_stdout()")
    check_equal(rows_of(place.run(*ONCE).exits(0).out), ["nil"], "the position after a failure")


def test_a_lua_connector_that_only_pauses_is_shown(place):
    job = Watched(place, source("net.pause(20)") + ":to_stdout()", options=NET + ', deadline = "100ms"')
    job.shows("connector_notice", "gives no records", is_ready=None)


COUNTING = source("""local n = (position or 0) + 1
   if n <= 60 then give(n .. (" "):rep(20000), n) end""") + ":map(tonumber)"
FULL = {"disk": ({"TIDEMILL_FAILPOINT": "received_write:enospc@3"}, "No space left on device"),
        "log": ({"TIDEMILL_TEST_RECEIVED_BYTES": "200000", "TIDEMILL_TEST_LOG_FILE_BYTES": "40000"},
                "is full")}


@pytest.mark.gate("disk")
@pytest.mark.parametrize("what", FULL)
def test_a_lua_connector_waits_for_a_full(place, what):
    env, message = FULL[what]
    write_job(place, COUNTING + ":to_stdout()")
    out = place.run(*ONCE, program=DEBUG, env=env).exits(0).says(message).out
    check_equal(rows_of(out), list(range(1, 61)), "rows")


def test_a_lua_connector_loses_nothing_to_a_full_backlog(place):
    came, is_up = [], False

    def answer(request):
        takes = is_up
        came.extend(map(int, request.body.split() * takes))
        request.answer(204 if takes else 503)
    with serve(answer) as server:
        write_job(place, COUNTING.replace("local n", "net.pause(10) local n") + f""":to(mill.connector {{
   name = "out", encode = function(_, n) return n .. (" "):rep(1e5) end,
   send = function(_, rows, _, net) net.http {{ url = "{server.url}", body = table.concat(rows) }} end,
}}, {{ backlog = "1MiB" }})""")
        place.start(*RUN).wait_for_text("backlog")
        is_up = True
        wait_until(lambda: len(came) >= 60, "all rows come")
    check_equal(came, list(range(1, 61)), "rows")


def test_a_lua_connector_that_is_stuck_in_a_library_keeps_no_lock_of_malloc(place):
    subprocess.run(["cc", "-shared", "-fPIC", "-o", place / "endless.so",
                    pathlib.Path(__file__).with_name("endless.c")], check=True)
    job = Watched(place, 'local ffi = require "ffi" ffi.cdef "void endless(void); int malloc_trim(size_t);"'
                  + source("ffi.load('./endless.so').endless()") + """:union(job:text_file_stream("in"))
   :map(function(line) ffi.C.malloc_trim(0) return line end):to_stdout() -- it takes all those locks""",
                  options='allow = { "net", "ffi" }, deadline = "300ms"')
    job.running.wait_for_text("stuck in a C function")
    place.write("in/a", "other\n")
    wait_until(lambda: b"other" in job.running.out(), "the other source is read")
    job.running.signal(signal.SIGINT).wait().exits(0)
