"""NaN and infinities, as Python writes them, are null wherever the record goes."""
import json
import random
import re
import urllib.request

import pytest

import jobs
from harness import Place, check, check_equal, wait_until

VALUES = [1.5, -2, float("nan"), float("inf"), float("-inf"), 'NaN", Infinity', None]


def refuse(word: str) -> None:
    raise ValueError(f"{word} is not JSON")


def records(seed: int) -> list[dict[str, object]]:
    """Most have one layout, so that the fast readers get lines with NaN too."""
    chance = random.Random(seed)
    return [{"id": seed * 1000 + n, "v": chance.choice(VALUES) if n % 7 == 0 else 1.5,
             **({"in": {"list": chance.choices(VALUES, k=3)}} if n % 50 == 0 else {})}
            for n in range(600)]


BODIES = {
    "unchanged": ("", lambda r: r),
    "shuffled": (':key_by("id"):reduce_by_key(function(a) return a end):values()', lambda r: r),
    "fields": (":map(function(e) return { e.id, e.v or false, e['in'] or false } end)",
               lambda r: [r["id"], False if r["v"] is None else r["v"], r.get("in", False)]),
}


@pytest.mark.parametrize("name", tuple(BODIES))
def test_they_cost_one_field(place: Place, name: str) -> None:
    body, expected = BODIES[name]
    jobs.script(place, f'job:file_stream("in", {{ format = "json" }}){body}:to_stdout()')
    for seed, text in enumerate(("".join(json.dumps(r) + "\n" for r in records(0)),
                                 json.dumps(records(1), indent=1), json.dumps(records(2)) + "\n")):
        place.write(f"in/{seed}.json", text)
        end = jobs.run_once(place).exits(0)
        rows = [json.loads(line, parse_constant=refuse) for line in end.out.splitlines()]
        wanted = json.loads(json.dumps(records(seed)), parse_constant=lambda _: None)
        check_equal(sorted(rows, key=json.dumps), sorted(map(expected, wanted), key=json.dumps), "rows")
        check_equal(end.err.count("are read as null"), 1, "warnings")
        count = sum(a != b for a, b in zip(records(seed), wanted))
        check(f" {count} records have a number that is not finite" in end.err, "it said {}", end.err)


@pytest.mark.gate
def test_a_table_gets_a_null(place: Place) -> None:
    place.write("in/a.json", '{"a":-nan,"b":[inf],"c":1}\n')
    jobs.script(place, 'job:file_stream("in", { format = "json" }):to_stdout { format = "csv" }')
    out = jobs.run_once(place).exits(0).out
    check(out == b"a,b,c\n,[null],1\n", "it wrote {}", out)


@pytest.mark.parametrize("strict", ("false", "true"))
def test_those_of_a_webhook_are_counted_or_refused(place: Place, strict: str) -> None:
    jobs.script(place, f'job:listen("http://127.0.0.1:0", {{ format = "json", strict = {strict} }})'
                ':to_stdout()')
    running = place.start("run", "--http", "127.0.0.1:0", "job.lua")
    running.wait_for_text(r"listening on \S+\n")
    running.wait_for_text(r"dashboard.*http://\S+\d")
    web = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    hook = re.findall(r"listening on \S*?(127[\d.:]+)", running.err())[0]
    for count in (1, 2):
        web.open(urllib.request.Request(f"http://{hook}/", b'[{"a":NaN,"b":inf},\n{"a":1}]',
                                        {"Content-Type": "application/json"})).close()
        wanted = (b'{"a":1}\n' if strict == "true" else b'{"a":null,"b":null}\n{"a":1}\n') * count
        wait_until(lambda: running.out() == wanted, "the rows")
    if strict == "false":
        check(b"NaN or Infinity: 2" in place.run("stats", "job").out, "stats does not count them")
        metrics = web.open(re.findall(r"dashboard.*(http://[\d.:]+)", running.err())[0] + "/metrics").read()
        check(re.search(rb"source_non_finite_records_total\{.*\} 2\n", metrics), "{}", metrics)
    running.signal(15)
    check_equal(running.wait().exits(0).err.count("are read as null"), int(strict == "false"), "warnings")
