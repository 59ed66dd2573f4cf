"""A job that is cut in two gives the rows of the whole job. Python computes the sums."""
import collections
import json
import random

import pytest

import jobs
import stepping
from harness import check, check_equal
from linked import FOLDER, T0, TIMED, Linked, advised_holds, last_rows, script

# What a function can tell of a value.
PROBE = """local function probe(v)
   if v == mill.null then return "null" end
   if type(v) == "string" then return "string " .. mill.hex.encode(v) end
   if type(v) == "number" then return tostring(v) .. " " .. tostring(v / 3) end
   if type(v) ~= "table" then return tostring(v) end
   local parts = { pcall(function() v.tried = nil end) and "table" or "view" }
   for name, member in pairs(v) do parts[#parts + 1] = probe(name) .. "=" .. probe(member) end
   return table.concat(parts, " ") .. tostring(v.gone)
end
"""
RECORD = ('{"id":9007199254740993,"price":19.90,"size":1.50,"gone":null,"long":123456789012345678901234,'
          '"text":"1 \\" 2","lines":[{"price":0.10},{"price":3}],"odd":{"$decimal":"x"},"none":{}}')
VALUES = {
    "record": "e", "copy": "mill.copy(e)", "nested": "{ left = e, right = e.lines }",
    "decimal": "e.price", "large": "e.id", "long": "e.long", "bytes": r'"\255\0"', "infinite": "1 / 0",
    "fraction": "0.1 + 0.2", "false": "false", "null": "mill.null", "empty": "{}",
    "object": "mill.copy(e.none)", "nulls": "{ gone = mill.null, list = { 1, mill.null } }",
    "sparse": "{ [5] = 1, [true] = 2 }", "tags": '{ { ["$record"] = 1 }, { ["$null"] = true } }',
}


@pytest.mark.gate("nested")
@pytest.mark.parametrize("name", VALUES)
def test_a_value_comes_out_as_it_went_in(place, name):
    show = "" if name in ("bytes", "infinite", "sparse") else ", mill.json.encode({ v })"
    cut = Linked(place, f"events:map_to_pair(function(e) return {{ e.id, '\\255' }}, {VALUES[name]} end)",
                 f"{PROBE}s:map(function(k, v) return {{ probe(k), probe(v){show} }} end)", "pairs",
                 'types = { price = "decimal", ["lines.price"] = "decimal" }')
    cut.add(RECORD)
    cut.run_all()
    check_equal((cut.rows(), len(cut.rows())), (cut.rows("whole"), 1), "what the function saw")
    json.loads(cut.texts("mid")[0])


def purchases(seed, count=300):
    chance = random.Random(seed)
    return [{"t": T0 + 1000 * n + chance.randrange(4000), "order": chance.randrange(40),
             "user": f"u{chance.randrange(5)}", "cents": chance.randrange(100)} for n in range(count)]


def run_in_parts(cut, records):
    for first in range(0, len(records), 100):
        cut.add(*records[first:first + 100])
        cut.run_all("--keep-open")
    cut.run_all()


@pytest.mark.gate
def test_windows_close_by_the_writers_watermark(place):
    cut = Linked(place, TIMED + ':key_by("user"):tumbling("10s"):sum("cents")', 's:tumbling("1m"):sum()',
                 "pairs time tumbling=10s", reading="max_records_per_batch = 7")
    records = purchases(1)
    cut.add(*records[:200])
    cut.run_all("--keep-open")
    check_equal(len(cut.rows()), 15, "the rows of three minutes, before the end of the input")
    run_in_parts(cut, records[200:])
    sums = collections.Counter()
    for r in records:
        sums[r["user"], r["t"] // 60000 * 60000] += r["cents"]
    check_equal(sorted((k, w["start_ms"], v) for k, v, w in cut.rows()),
                sorted((*key, v) for key, v in sums.items()), "the sums")


ORDERS = ':key_by("order"):latest():filter(function(_, o) return o.cents > 20 end)'
BY_USER = ':running():sum("cents")'


@pytest.mark.gate("ids")
@pytest.mark.parametrize("head,tail,holds", [
    (ORDERS, ':map_keys("user")' + BY_USER, "pairs changes"),
    (ORDERS + ':map_keys("user")', BY_USER, "pairs changes ids"),
    (ORDERS + ":values()", ':key_by("user")' + BY_USER, "records changes ids"),
], ids=["keys", "ids", "records"])
def test_withdrawals_cross(place, head, tail, holds):
    cut = Linked(place, "events" + head, "s" + tail, holds, reading="max_records_per_batch = 11")
    records = purchases(2)
    run_in_parts(cut, records)
    sums = collections.Counter()
    for r in {r["order"]: r for r in records}.values():
        sums[json.dumps([r["user"]])] += r["cents"] * (r["cents"] > 20)
    check_equal(last_rows(cut.rows()), dict(+sums), "the sums")


SUMS = TIMED + ':key_by("user"):%s:sum("cents")'
SHOW = "s:map_values(function(v, _, w) return { v, w:format(), w.filled } end)"
CHAINS = [
    (SUMS % 'sliding("1m", "20s")', "s:top_keys(2, function(v, k) return v * 9 + k:byte(2) end)",
     "pairs time sliding=1m/20s"),
    (SUMS % 'tumbling("3s", { fill = 0 })', SHOW + ':filter(function() return true end)',
     "pairs time tumbling=3s filled"),
    (SUMS % 'tumbling("1d", { zone = "Asia/Tokyo", starts_at = "06:00" })', SHOW,
     "pairs time calendar=day zone=Asia/Tokyo starts_at=6h"),
    (SUMS % 'tumbling("month")', "s:by_window():sum()", "pairs time calendar=month"),
    (SUMS % 'tumbling("10s", { emit = "update" })', 's:tumbling("1m"):max()',
     "pairs time tumbling=10s open changes=0ms"),
    (SUMS % 'session("3s", { correct_for = "1m" })', "s:running():count()",
     "pairs time session=3s changes=63s"),
    (SUMS % 'tumbling("20s")', "s:join(s:map_values(function(v) return -v end))",
     "pairs time tumbling=20s"),
    (SUMS % 'tumbling("20s")', "s:with_previous()", "pairs time tumbling=20s"),
    (SUMS % "running()", 's:tumbling("1m"):count()', "pairs time changes"),
    (TIMED + ORDERS + ":map_values(function() return mill.null end)", 's:tumbling("1m"):count()',
     "pairs time changes"),
    (TIMED + ':key_by("order"):latest():map_keys("user")', 's:running():last("order")',
     "pairs time changes ids"),
]


@pytest.mark.parametrize("head,tail,holds", CHAINS, ids=range(len(CHAINS)))
def test_the_reader_goes_on_as_the_whole_job(place, head, tail, holds):
    cut = Linked(place, head, tail, holds, reading="max_records_per_batch = 3")
    run_in_parts(cut, purchases(3))
    check(cut.rows(), "there are no rows")
    check_equal(last_rows(cut.rows()), last_rows(cut.rows("whole")), "the rows")


def test_the_readers_time_stands_while_the_writer_is_down(place):
    cut = Linked(place, TIMED, 's:key_by("user"):tumbling("1m"):count()', "records time")
    cut.add({"t": T0 + 1000, "user": "ann"})
    reader = stepping.start(place, "reader.lua", "--data", "r")
    writer = stepping.start(place, "writer.lua", "--data", "w")
    writer.drain()
    writer.stop()
    reader.advance(ms=600000)
    check_equal(cut.rows(), [], "the rows after ten minutes without the writer")
    writer = stepping.start(place, "writer.lua", "--data", "w", at=None)
    writer.advance(ms=600000)
    reader.drain()
    check_equal([row[:2] for row in cut.rows()], [["ann", 1]], "the rows after the writer's silence")
    cut.add({"t": T0 + 70000, "user": "bob"}, {"t": T0 + 200000, "user": "cy"})
    writer.drain()
    reader.drain()
    check_equal([row[0] for row in cut.rows()], ["ann", "bob"], "the rows of an empty window's records")
    check(len(cut.texts("mid")) < 300, "the silence took {} lines", len(cut.texts("mid")))


def test_a_quiet_stream_holds_no_other_back(place):
    (place / "other").mkdir()
    cut = Linked(place, TIMED, 's:union(job:file_stream("mid2", { format = "stream", holds = '
                 '"records time" })):key_by("user"):tumbling("1m"):count()', "records time")
    script(place, "quiet", 'job:file_stream("other", { format = "json" }):event_time("t")'
                           ':to_files("mid2", { format = "stream" })')
    quiet = stepping.start(place, "quiet.lua", "--data", "q")
    reader = stepping.start(place, "reader.lua", "--data", "r")
    cut.add({"t": T0, "user": "ann"}, {"t": T0 + 100000, "user": "bob"})
    cut.once("writer", "--keep-open").exits(0)
    reader.drain()
    check_equal(cut.rows(), [], "the rows before the other writer is quiet")
    quiet.advance(ms=40000)
    reader.advance(3)
    check_equal([row[0] for row in cut.rows()], ["ann"], "the rows")


@pytest.mark.gate
def test_a_reader_that_expects_other_rows_stops_and_says_what_to_write(place):
    cut = Linked(place, TIMED + ':key_by("user")', "s:keys()", "pairs")
    cut.add({"t": T0, "user": "ann"})
    cut.once("writer").exits(0)
    holds = advised_holds(cut.once("reader").exits(1))
    cut = Linked(place, TIMED + ':key_by("user")', "s:keys()", holds)
    cut.once("reader").exits(0)
    check_equal(cut.rows(), ["ann"], "the rows")


def test_a_foreign_line_is_a_dead_letter(place):
    cut = Linked(place, "events", 's:map("n")', "records")
    cut.add(*[{"n": n} for n in range(50)])
    cut.once("writer").exits(0)
    next((place / "mid").glob("part-*")).rename(place / "mid/a.json")  # as from another tool
    head = '{"stream":1,"holds":"records","value":'
    place.write("mid/z.json", f'{{"n":1}}\n{head}{{"n":"1"}},"decimals":[1]}}\n'
                              f'{head}{{"$record":[3]}},"tagged":true}}\n')
    cut.once("reader").exits(0).says('format = "stream"')
    check_equal((cut.rows(), len(jobs.letters_of(place, "reader"))), ([*range(50)], 3), "the rows")


@pytest.mark.parametrize("value", ['{ n = 1 }', "7"])
@pytest.mark.parametrize("key", ['"ann"', "5", '{ "a", 1 }'])
def test_a_reader_of_json_that_meets_pairs_names_the_format(place, key, value):
    cut = Linked(place, "events", "s", "records")
    cut.add({}, {})
    script(place, "writer", f'{cut.events}events:map_to_pair(function() return {key}, {value} end)'
                            ':to_files("mid")')
    script(place, "reader", 'job:file_stream("mid", { format = "json" }):to_stdout()')
    cut.once("writer").exits(0)
    cut.once("reader").says('format = "stream"')


def test_the_loops_of_a_reader_are_compiled(place):
    cut = Linked(place, "events" + ORDERS, 's:map_keys("user")' + BY_USER, "pairs changes")
    cut.add(*[{"order": n, "user": n % 5, "cents": 50} for n in range(3000)])
    cut.once("writer").exits(0)
    report = place.run("explain", "reader.lua").exits(0).out
    check(b"segment 2: compiled" in report, "the report is {}", report[-500:])


UUID = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"
OTHER = "local other = s:map_keys(function(_, v) return mill.copy(v).b end)\n"


def warnings_at(place, tail, rows, holds="pairs changes columns", edition="tidemill.v2"):
    """-> for each row, whether a run that reads only that row warns of a spelling"""
    script(place, "reader", f'local s = job:{FOLDER[1] % f"holds = {holds!r}"}\n{tail}:to_files("out")',
           edition=edition)
    (place / "more").mkdir()
    said = []
    for number, (key, value) in enumerate(rows):
        line = {"stream": 1, "holds": holds, "key": key, "value": {"b": value}}
        place.write(f"mid/{number}.json", json.dumps(line) + "\n")
        said.append("byte for byte" in place.run("run", "--once", "reader.lua").exits(0).err)
    return said


@pytest.mark.gate("uuid")
@pytest.mark.parametrize("plain,odd", [
    (UUID, UUID.upper()), (UUID, UUID.replace("-", "")), ("2024-05-01", "2024-05-01T00:00:00"),
    ("10.0.0.1", "10.0.0.1/32"), ("a", "a "), (1, 0.1), (2**53 + 1, 2.0**53),
    ([1, UUID], [1, "{%s}" % UUID]),
], ids=["uuid", "dashes", "date", "mask", "blank", "fraction", "large", "list"])
def test_a_key_in_another_spelling_is_warned_of_after_a_restart_too(place, plain, odd):
    check_equal(warnings_at(place, OTHER + "s:join(other)", [(plain, plain), (plain, odd)]),
                [False, True], "the warnings")


KEYS_OF = {
    "union": (OTHER + "s:union(other):running():count()", True),
    "one input": ('s:map_keys("b"):running():count()', True),
    "part": ("s:map_keys(function(_, v) return { 1, v.b } end):running():count()", True),
    "after a join": ("s:join(s):map_keys(function(_, v) return v.left.b end):running():count()", True),
    "two streams": ('s:join(job:file_stream("more", { format = "stream", holds = "pairs changes" }))', True),
    "distinct": ('s:map_keys(function() return 1 end):running():count_distinct("b")', True),
    "own key": ("s:join(s:running():count())", False),
    "tostring": ("s:map_keys(function(_, v) return tostring(v.b) end):running():count()", False),
    "other part": ("s:map_keys(function(_, v) return { v.a or 1, tostring(v.b) } end):running():count()",
                   False),
}


@pytest.mark.parametrize("name", KEYS_OF)
def test_the_keys_that_the_whole_job_would_convert_are_watched(place, name):
    tail, is_watched = KEYS_OF[name]
    check_equal(warnings_at(place, tail, [(UUID.upper(), UUID.upper())]), [is_watched], "the warnings")


@pytest.mark.parametrize("holds,edition,is_watched", [
    ("pairs changes columns", "tidemill", True), ("pairs changes", "tidemill.v2", False)])
def test_only_columns_are_watched_in_either_edition(place, holds, edition, is_watched):
    check_equal(warnings_at(place, OTHER + "s:join(other)", [(1, UUID.upper())], holds, edition),
                [is_watched], "the warnings")


@pytest.mark.parametrize("index,size,options", [(1, None, ""), (2, 0, ""), (2, 30, 'compress = "gzip"')],
                         ids=["missing", "empty", "damaged"])
def test_a_file_that_is_not_read_is_no_end_of_the_input(place, index, size, options):
    link = (f'to_files("mid", {{ format = "stream", {options} }})', FOLDER[1])
    cut = Linked(place, TIMED + ':key_by("k")', 's:tumbling("1m"):count()', "pairs time", link=link)
    for second in range(3):
        cut.add({"k": "a", "t": T0 + 1000 * second})
        cut.once("writer", "--keep-open").exits(0)
    lost = sorted((place / "mid").glob("part-*"))[index]
    lost.rename(place / "away")
    if size is not None:
        lost.write_bytes((place / "away").read_bytes()[:size])
    cut.once("reader").exits(3).says("that are missing" if size is None else "is incomplete, damaged")
    (place / "away").rename(lost)
    cut.once("reader").exits(0)
    check_equal([row[1] for row in cut.rows()], [3], "the counts")
