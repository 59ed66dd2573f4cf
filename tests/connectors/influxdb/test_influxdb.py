"""The points that the server returns are compared with what Python computes."""
import collections
import random

import pytest

from connected import Connected
from harness import check, check_equal, wait_until
from released import check_same_rows
from series_servers import InfluxDB, VictoriaMetrics
from web_server import serve

T0, MS = 1700000040000, 10**6
SERVERS = (InfluxDB, VictoriaMetrics)


def output(server, options='measurement = "m"'):
    if isinstance(server, VictoriaMetrics):
        return f':to_victoriametrics {{ url = "{server.url}", {options} }}'
    return f':to_influxdb {{ url = "{server.url}/", database = "db", {options} }}'


def check_points(server, wanted):
    wait_until(lambda: len(server.points()) >= len(wanted), "the points show", pause_s=0.2)
    check_same_rows(server.points(), wanted, "points")


@pytest.mark.parametrize("kind", SERVERS)
def test_a_rollup_through_kills_and_a_restart_of_the_server(place, kind):
    server, chance, values = kind(place), random.Random(1), collections.defaultdict(list)
    job = Connected(place, """local rows = events:event_time("t", { idle = "never" })
        :key_by { "host", "disk" }:tumbling("1m"):summarize { n = mill.count(), avg = mill.avg("v") }
        rows:to_files("out") rows""" + output(server, """measurement = "m", max_rows = 7,
        key = { "host", "disk" }, types = { n = "integer" }""")).start()
    for number in range(4):
        records = [{"t": T0 + 60000 * minute, "host": f"h {k}", "disk": k, "v": chance.randrange(9)}
                   for minute in range(10 * number, 10 * number + 10) for k in [*range(9)] * 2]
        if number == 2:
            server.stop()
        job.feed(records).wait_for_rows(len(values) + 1)
        job.kill_and_start(number)
        if number == 2:
            server.start()
        for r in records:
            values[r["host"], r["disk"], r["t"]].append(r["v"])
    job.running.kill()
    job.once().exits(0)
    check_points(server, [("m", {"host": host, "disk": str(disk)}, {"n": 2, "avg": sum(v) / 2}, t * MS)
                          for (host, disk, t), v in values.items()])


@pytest.mark.parametrize("kind", SERVERS)
def test_texts_stay_texts(place, kind):
    server, chance = kind(place), random.Random(2)
    texts = ["".join(chance.choices("aaé ,=\"'\\#\n", k=chance.randint(1, 4))) for _ in range(300)]
    job = Connected(place, "events" + output(server, 'measurement = "m ,=", tags = "t =,"'))
    result = job.feed({"t =,": text, "s": texts[n - 1], "v =,": n, "time": T0 + n}
                      for n, text in enumerate(texts)).once().exits(0)
    wrong = ["\n"] + ["\\" + c for c in ' ,="'] * (kind is InfluxDB)
    wanted = [("m ,=", {"t =,": text}, {"v =,": n} | ({"s": texts[n - 1]} if kind is InfluxDB else {}),
               (T0 + n) * MS) for n, text in enumerate(texts) if not any(w in text + " " for w in wrong)]
    check_equal((len(job.dead_letters()), job.refused()), (300 - len(wanted), []), "failed rows")
    check_points(server, wanted)
    if kind is VictoriaMetrics:
        result.says("fields with texts are left out")
        job.edit(f'events:to_influxdb {{ url = "{server.url}", database = "a", measurement = "m" }}')
        job.once("--fresh").exits(1).says("use to_victoriametrics")


@pytest.mark.gate("_")
@pytest.mark.parametrize("step", ("", ':map(function(e) return mill.with(e, { more = 1 }) end)'))
def test_lines_pass_through_to_the_api_of_version_2(place, step):
    lines = (b'c\\ p\\,u,a\\==b\\ c,d=e\\f a=1.0,b=-9223372036854775808i,c=true,d="\\"\\\\ ,",e=1e+30,'
             b'f=18446744073709551615u,g=3i 1700000000123456789\nm v=0.10 5\nm v=-0.0 -5')
    place.write("lines/a", lines + b"\n")
    with serve(lambda request: request.answer(204 if request.body else 400)) as server:
        Connected(place, f"""job:file_stream("lines", {{ format = "influx" }}){step}:to_influxdb {{
            url = "{server.url}", bucket = "a&b", org = "o", token = mill.secret("T") }}""",
                  T="s3cret").once().exits(0)
    request = server.requests[-1]
    check_equal((request.path, request.headers["Authorization"], request.body),
                ("/x/api/v2/write?bucket=a%26b&org=o&precision=ns", "Token s3cret", lines), "request")


@pytest.mark.gate
def test_refused_points_are_found_among_the_others(place):
    server = InfluxDB(place, "max-body-size = 500", password="pass-word")
    job = Connected(place, "events" + output(
        server, 'measurement = "m", user = "mill", password = mill.secret("P")'), P="wrong-word")
    job.feed([{"v": 0, "time": T0}]).once().exits(1).says("401").says_not("wrong-word")
    job.env["P"] = "pass-word"
    job.once().exits(0)
    wrong = {7: "text", 8: True, 30: "x" * 600}
    job.feed({"v": wrong.get(n, n / 2), "time": T0 + n} for n in [*range(1, 50), 49])
    job.once().exits(0).says("the same tags and time")
    check_equal(["type conflict" in row for row in job.refused()], [True, True, False], "refusals")
    check_points(server, [("m", {}, {"v": n / 2}, (T0 + n) * MS) for n in range(50) if n not in wrong])


@pytest.mark.gate
@pytest.mark.parametrize("kind", SERVERS)
def test_a_withdrawal_deletes_only_its_point(place, kind):
    server, odd = kind(place), "a' OR \"b\" = '%20\\x,"
    job = Connected(place, """events:key_by("id"):latest():filter(function(_, e) return e.v > 0 end)
        :values()""" + output(server, 'measurement = "m m", tags = { "a", "b" }'))
    rows = [{"id": 0, "a": odd}, {"id": 1, "a": odd, "b": "b"}, {"id": 2, "a": "a"}, {"id": 3}]
    job.feed({**row, "v": 1, "time": T0} for row in rows).once().exits(0)
    job.feed([{"id": 0, "v": 0}, {**rows[2], "v": 2, "time": T0}, {"id": 3, "v": 1, "time": T0 + 1}])
    job.once().exits(0).says_not("the same tags and time")
    if kind is VictoriaMetrics:
        check_equal(["cannot delete" in row for row in job.refused()], [True] * 2, "refusals")
    else:
        check_points(server, [("m m", {"a": odd, "b": "b"}, {"id": 1, "v": 1}, T0 * MS),
                              ("m m", {"a": "a"}, {"id": 2, "v": 2}, T0 * MS),
                              ("m m", {}, {"id": 3, "v": 1}, (T0 + 1) * MS)])


def test_a_wrong_database_leaves_no_rows_behind(place):
    server = InfluxDB(place)
    job = Connected(place, "events" + output(server).replace('"db"', '"bd"'))
    job.feed([{"v": 1, "time": T0}]).once().exits(1).says("database not found")
    job.edit("events" + output(server)).once().exits(0)
    check_points(server, [("m", {}, {"v": 1}, T0 * MS)])


def test_the_points_of_windows_follow_their_updates(place):
    server = InfluxDB(place)
    job = Connected(place, """events:event_time("t", { max_delay = "1h" }):key_by("k")
        :tumbling("1m", { emit = "update" }):count():filter(function(_, n) return n < 3 end)"""
                    + output(server))
    for minutes in ((0, 0, 1), (0, 1)):
        job.feed({"k": "a", "t": T0 + 60000 * m} for m in minutes).once("--keep-open").exits(0)
    check_points(server, [("m", {"key": "a"}, {"value": 2}, (T0 + 60000) * MS)])


def test_a_row_without_a_time_has_the_same_one_after_a_kill(place):
    with serve(lambda r: r.answer(400 if r.body else 204, "the proxy has no route")) as server:
        job = Connected(place, 'events:key_by("k"):running():count()' + output(server))
        job.feed([{"k": "a"}]).start().running.wait_for_text("the proxy has no route")
        job.running.kill()
        server.function = lambda request: request.answer(204)
        job.once().exits(0)
    bodies = [request.body for request in server.requests if request.body]
    check(len(bodies) > 1 and len(set(bodies)) == 1 and bodies[0].startswith(b"m,key=a value=1 "),
          "the bodies are {}", bodies)


def test_values_that_would_replace_each_other_are_named(place):
    job = Connected(place, "events" + output(VictoriaMetrics(place)))
    job.feed([{"a_b": 1, "a": {"b": 2}}, *({"v": n, "time": T0 * MS + n} for n in (1, 2))])
    job.once().exits(0).says("the same tags and time", "two fields get the name")


def test_a_repair_corrects_a_point(place):
    server = InfluxDB(place)
    script = "events:map(function(e) return { v = e.%s, time = e.time } end)" + output(server)
    job = Connected(place, script % "a").feed([{"a": 1, "b": 2, "time": T0}])
    job.once().exits(0)
    job.edit(script % "b")
    place.run("reload", "job", "--since", "all", "--yes").exits(0)
    job.once().exits(0)
    check_points(server, [("m", {}, {"v": 2}, T0 * MS)])


STORED = {
    InfluxDB: """local answer = net.http { url = url .. "/query",
           query = { db = "db", q = "SELECT n FROM m" .. trial } }
        local series = mill.json.decode(answer.body).results[1].series
        for i, point in ipairs(series and series[1].values or {}) do found[i] = { n = point[2] } end""",
    VictoriaMetrics: """net.http { url = url .. "/internal/force_flush" }
        local answer = net.http { url = url .. "/api/v1/export",
           query = { ["match[]"] = "m" .. trial .. "_n", nocache = 1 } }
        for line in answer.body:gmatch("[^\\n]+") do
           for _, n in ipairs(mill.json.decode(line).values) do found[#found + 1] = { n = n } end
        end""",
}


@pytest.mark.parametrize("kind", SERVERS)
def test_it_passes_the_kit(place, kind):
    server = kind(place)
    Connected(place, "events" + output(server) + """
        local url, sends, stores = "%s", {}, {}
        for n = 1, 4 do sends[n], stores[n] = { n = n, time = %d + 1000 * n }, { n = n } end
        job:test("kit", function(t) t:connector { sends = sends, stores = stores, patience = "1m",
           server = function(net, trial)
              return { options = { measurement = "m" .. trial }, stored = function()
                 local found = {}
                 %s
                 return found
              end }
           end } end)""" % (server.url, T0, STORED[kind])).passes_the_kit()
