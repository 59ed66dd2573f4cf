"""t:connector finds each mistake of zoo.lua, and its verdicts are those of real jobs that are
killed. `tidemill new --connector` makes a rock that works."""
import collections
import itertools
import json
import pathlib
import re
import shutil

import pytest

import oracle
import web_server
from harness import Skip, check, check_equal, wait_until

HERE = pathlib.Path(__file__).parent
WORDS = {"EXACT": "exactly once", "REPEATS": "at least once", "LOSES": "loses rows",
         "STUCK": "gets stuck", "WRONG": "has wrong rows"}
ZOO = {name: WORDS[word]
       for name, word in re.findall(r'add\("(\w+)", (\w+)', (HERE / "zoo.lua").read_text())}


def check_verdict(place, name, *more):
    for file in "zoo.lua", "zoo_test.lua":
        shutil.copy(HERE / file, place.folder)
    end = place.run("test", "--set", f"name={name}", *more, "zoo_test.lua")
    check(f" {name}: {ZOO[name]}" in end.out.decode(), "{}{}", end.out.decode(), end.err)
    return end.exits(0 if ZOO[name] == "exactly once" else 1).out.decode()


@pytest.mark.gate("off_by_one")
@pytest.mark.parametrize("name", ZOO)
def test_the_kit_gives_its_verdict(place, name):
    check_verdict(place, name)


PLANTED = re.findall(r'^(right|fault)\("(\w+)"', (HERE / "planted.lua").read_text(), re.M)
# The guarantee of the first does hold. For the others, the fake server might be to blame.
PASSING_FAULTS = {"ack_last_only": "even without a fault, rows are repeated",
                  "row_as_pattern": "if a text ends with",
                  "id_is_count": "if the ids have gaps", "id_as_text": "if the ids have gaps"}


@pytest.mark.parametrize("kind, name", PLANTED)
def test_the_kit_catches_planted_faults(place, kind, name):
    shutil.copy(HERE / "planted.lua", place.folder)
    end = place.run("test", "--set", f"name={name}", "planted.lua")
    told = end.exits(0 if kind == "right" or name in PASSING_FAULTS else 1).out.decode()
    if kind == "fault" and name not in PASSING_FAULTS:
        return check(", but should be " in told, told)
    remarks = told.splitlines()[1:-1]
    wanted = PASSING_FAULTS.get(name)
    return check(wanted in remarks[0] if wanted and remarks else not wanted and not remarks, told)


def test_the_kit_tells_the_shortest_story(place):
    told = check_verdict(place, "acks_before_sync", "--jit", "off")
    check("\n  http POST /peek\n  give 2 records, position 2\n> http POST /drop: then the job is "
          "KILLED, and loses what it has not synced\n  the job starts again without a position\n"
          in told and "missing: 1, 2\n" in told, told)


class Server:
    """The server of the zoo, as in zoo_test.lua."""

    def __init__(self):
        self.queue, self.rows, self.keys, self.marks, self.count = [1, 2, 3, 4], [], set(), {}, 0

    def answer(self, verb, body):
        self.count += 1
        mark = self.marks.setdefault(body.get("name") if body else None, [])
        is_stale = verb == "put" and "after" in body and [body["after"]] != mark
        if verb == "put" and body.get("key", object()) not in self.keys and not is_stale:
            self.keys.add(body.get("key"))
            self.rows += map(int, body.get("rows", []))
            mark[:] = [body["mark"]] if "mark" in body else mark
        if verb == "pop":
            return self.queue and [self.queue.pop(0)]
        self.queue = [n for n in self.queue if n > body.get("upto", 0)]
        page = self.queue[body["after"] if verb == "page" else 0:][:2]
        return {"mark": mark, "rows": self.rows}.get(verb, page)


def compare_with_kills(place, name):
    """Each job is killed at another request, after that has taken effect."""
    servers, victims, outcomes = collections.defaultdict(Server), {}, []

    def answer(request):
        *_, own, verb = request.path.split("/")
        body = servers[own].answer(verb, json.loads(request.body))
        if own != f"kill{servers[own].count}":
            return request.answer(200, json.dumps(body))
        wait_until(lambda: own in victims, "the job is known")
        return victims[own].kill()

    with web_server.serve(answer) as web:
        is_source = "source " in check_verdict(place, name, "--set", f"url={web.url}")
        for own in (f"kill{n}" for n in itertools.count(1)):
            (place / own).mkdir()
            command = ("run", "--once", "--clock", "virtual", "--set", f"name={name}",
                       "--set", f"url={web.url}/{own}", "../zoo_test.lua")
            victims[own] = place.start(*command, cwd=place / own)
            if victims[own].wait(may_die=True).exits(0, -9).code == 0:
                break
            place.run(*command, cwd=place / own).exits(0)
            outcomes.append(oracle.part_rows(place / own / "out") if is_source
                            else servers[own].rows)
    check(outcomes and all(outcomes), "no rows came: {}", outcomes)
    found = ("loses rows" if any(set(rows) != {1, 2, 3, 4} for rows in outcomes)
             else "at least once" if max(map(len, outcomes)) > 4 else "exactly once")
    check_equal(found, ZOO[name], f"the verdict of real kills, with {outcomes}")


@pytest.mark.parametrize("name", ["cursor", "pops", "appends", "marks"])
def test_the_kit_agrees_with_real_kills(place, name):
    compare_with_kills(place, name)


@pytest.mark.slow
@pytest.mark.parametrize("name", [
    "position_in_memory", "acks_all_up_to", "mark_first", "mark_last", "idempotent"])
def test_the_kit_agrees_with_more_real_kills(place, name):
    compare_with_kills(place, name)


def run_test(place, connector, options, uses="job:from(c, { url = url }):to_stdout()", **how):
    place.write("t.lua", f"""
        local mill = require "tidemill"
        local job = mill.job("t", {{ allow = {{ "net" }} }})
        local c = mill.connector {{ name = "c", options = {{ url = "secret" }}, {connector} }}
        local url = "http://127.0.0.1:1"
        {uses}
        job:test("t", function(t) t:connector {{ {options} }} end)
        return job""")
    return place.run("test", "t.lua", **how).out.decode()


READ = """read = function(o, position, net, give)
    local body = net.http { url = o.url .. "/" .. (position or 0) }.body
    give(body, tonumber(body))
end"""
SERVERS = {
    'http = { ["/0"] = "1", ["/1"] = "" }': "# source c: exactly once",
    'http = { ["/0"] = "1" }': 't:connector: http has no answer for "/1"',
    'http = function() error("a typo") end': "t:connector: t.lua:10: a typo",
    "http = function() return { items = {} } end": "write { json = ... }",
    "http = error": "http GET /0",
    "tcp = function() end": "the fake server has no http",
    "htpp = {}": 'unknown option "htpp"',
    "http = {}, options = { uri = 1 }": 'unknown option "uri"',
}


@pytest.mark.gate
def test_the_kit_names_the_mistakes_of_a_test(place):
    for server, wanted in SERVERS.items():
        told = run_test(place, READ, f"reads = {{ 1 }}, server = function() return {{{server}}} end")
        check(wanted in told, told)


BY_TIME = """read = function(o, at, net, give)
    at = at or { time = 0, id = 0 }
    local body = net.http { url = o.url, query = { since = at.time + %d } }.body
    for _, item in ipairs(mill.json.decode(body).items) do
       if item.id > at.id then give({ item }, { time = item.created_at, id = item.id }) end
    end
end"""
SINCE = """reads = (function()
    ALL = {}
    for id = 1, 4 do ALL[id] = { id = id, created_at = 10 * id } end
    return ALL
end)(), server = function()
    return { http = function(request)
       local items = {}
       for _, item in ipairs(%s) do
          if item.created_at >= tonumber(request.query.since) and #items < %d then
             items[#items + 1] = item
          end
       end
       return { json = { items = items, ok = true } }
    end }
end"""
OWN_RECORDS = "{ %s }" % ", ".join(f"{{ id = {n}, created_at = {n}0 }}" for n in range(1, 5))


@pytest.mark.gate("skips")
@pytest.mark.parametrize("skipped, served, page, wanted", [
    pytest.param(1, "ALL", 9, "c: loses rows, but should be exactly once\n"
                 "> records 1 and 2 have THE SAME created_at", id="skips"),
    pytest.param(0, "ALL", 3, "c: exactly once", id="reads again"),
    pytest.param(0, "ALL", 2, "c: exactly once", id="a tie fills the page"),
    pytest.param(1, OWN_RECORDS, 9, "ties were not tried", id="other tables"),
])
def test_the_kit_pages_through_ties(place, skipped, served, page, wanted):
    told = run_test(place, BY_TIME % skipped, SINCE % (served, page))
    check(wanted in told, told)


def test_the_kit_adds_records_while_the_job_is_down(place):
    options = """reads = { 1, 2, 3 }, server = function()
        local last = 0
        return { more = function() last = last + 1 return last <= 3 end, http = function(request)
           local after, newest = tonumber(request.path:sub(2)), math.min(last, 3)
           return after < newest and %s or ""
        end }
    end"""
    for answer, wanted in ("after + 1", "c: exactly once"), ("newest", "c: loses rows, but"):
        told = run_test(place, READ, options % answer)
        check(wanted in told, told)


@pytest.mark.quick
def test_the_kit_follows_keys_and_refusals(place):
    connector = """key = function(_, _, key) return key end, send = function(o, rows, batch, net)
        for i, key in ipairs(batch.keys) do
           if key == "bad" then %s else net.http { url = o.url .. "/" .. key, body = rows[i] } end
        end
    end"""
    options = """sends = { { "a", 1 }, { "a", 2 }, { "a", 3 }, { "bad", 4 } }, refuses = { 4 },
        stores = { { "a", 3 } }, server = function()
           local rows = {}
           return { http = function(request) rows[request.path] = request.body end,
              stored = function() return { rows["/a"] } end }
        end"""
    for action, wanted in ("batch:refuse(i)", "c: exactly once"), ("", "row 4 is neither"):
        told = run_test(place, connector % action, options,
                        'job:queue_stream({}):key_by("k"):to(c, { url = url })')
        check(wanted in told, told)


@pytest.mark.quick
def test_the_kit_checks_a_format(place):
    place.write("t.lua", """
        local mill = require "tidemill"
        local job = mill.job("t")
        local meter = mill.format { name = "meter", frame = { size = 1 },
           encode = function(e) return string.char(e.n % 256) end,
           decode = function(s) return { n = s:byte() } end }
        job:file_stream("in", { format = meter }):to_stdout()
        for _, n in ipairs { 255, 256 } do
           job:test("of " .. n, function(t) t:format(meter, { { n = n } }) end)
        end
        return job""")
    told = place.run("test", "t.lua").exits(1).out.decode()
    check("all records come back" in told and '256} comes back as {"n":0}' in told, told)


@pytest.mark.slow
def test_the_kit_stops_an_endless_loop(place):
    told = run_test(place, "read = function() while true do end end",
                    "reads = { 1 }, server = function() return { http = {} } end")
    check("t.lua:4: a trial does not end" in told, told)


@pytest.mark.quick
def test_the_kit_shows_no_secret(place):
    with web_server.serve(lambda request: request.answer(500)) as web:
        told = run_test(place, READ, 'reads = { 1 }, patience = "0s", server = function() end',
                        'job:from(c, { url = mill.secret("URL") }):to_stdout()',
                        env={"URL": web.url + "/sesame"})
    check(web.requests and "gets stuck" in told and "sesame" not in told, told)


@pytest.mark.quick("SELECT_1")
@pytest.mark.parametrize("begin", ["BEGIN", "SELECT 1"])
def test_the_kit_checks_the_transactions_of_a_real_database(place, begin):
    told = run_test(place, """
        read_mark = function(o, name, net)
           return sql(o, net, "SELECT max(m) AS m FROM marks WHERE name = $1", name)[1].m
        end,
        put_mark = function(o, name, mark, net)
           sql(o, net, "REPLACE INTO marks VALUES ($1, $2)", name, mark)
        end,
        send = function(o, rows, batch, net)
           sql(o, net, "%s")
           assert(sql(o, net, "SELECT 1 AS n FROM marks WHERE name = $1 AND m = $2", batch.name,
              batch.previous_mark)[1])
           for _, row in ipairs(rows) do sql(o, net, "INSERT INTO t VALUES ($1)", row) end
           sql(o, net, "UPDATE marks SET m = $1 WHERE name = $2", batch.mark, batch.name)
           sql(o, net, "%s")
        end""" % (begin, begin.replace("BEGIN", "COMMIT")), """
        sends = { 1, 2 }, stores = { { n = 1 }, { n = 2 } }, server = function(net, trial)
           local o = { url = trial .. ".db" }
           sql(o, net, "CREATE TABLE t (n INTEGER)")
           sql(o, net, "CREATE TABLE marks (name PRIMARY KEY, m)")
           return { options = o, stored = function() return sql(o, net, "SELECT n FROM t") end }
        end""", """
        function sql(o, net, text, ...)
           return net.query { file = o.url, write = true, sql = text, params = { ... } }
        end
        job:queue_stream({}):to(c, { url = "job.db" })""")
    check(("c: exactly once" if begin == "BEGIN" else "once, but should be exactly") in told, told)


def test_a_new_connector_passes_the_kit(place):
    place.run("new", "--connector", "tickets").exits(0)
    told = place.run("test", "tickets/tickets_test.lua").exits(0).out
    check_equal(told.count(b" tickets: exactly once"), 2, "the verdicts")
    place.run("lint", "tickets/tickets_job.lua", "tickets/tickets_test.lua").exits(0)
    place.run("new", "--connector", "tickets").exits(2).says("File exists")
    place.run("new", "--connector", "a", "--from", "fraud").exits(2).says("not both")
    for command in ("new", "--help"), *(("completion", name) for name in ("bash", "zsh", "fish")):
        check(b"connector" in place.run(*command).exits(0).out, "{} lacks the option", command)


def test_a_new_connector_is_installed_by_luarocks(place):
    if not shutil.which("luarocks"):
        raise Skip("it needs luarocks")
    place.run("new", "--connector", "tickets").exits(0)
    place.run("--lua-version=5.1", "--tree", place / "home/.luarocks", "make", program="luarocks",
              cwd=place / "tickets").exits(0)
    (place / "tickets/tickets_job.lua").rename(place / "job.lua")
    shutil.rmtree(place / "tickets")

    def answer(request):
        after = int(request.path.partition("after=")[2])
        request.answer(200, json.dumps({"items": [{"id": n} for n in (1, 2, 3)][after:][:2]}))

    with web_server.serve(answer) as web:
        end = place.run("run", "--once", "--set", f"url={web.url}", "job.lua",
                        env={"HOME": str(place / "home")}).exits(0)
    check_equal(end.out, b'{"id":1}\n{"id":2}\n{"id":3}\n', "the rows")
