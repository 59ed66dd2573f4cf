"""NaN and infinities, as Python writes them, are null wherever the record goes."""
import json
import random

import jobs
from harness import Place, check, check_equal, test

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


@test(each=tuple(BODIES))
def they_cost_one_field(place: Place, name: str) -> None:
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


@test
def a_table_gets_a_null(place: Place) -> None:
    place.write("in/a.json", '{"a":-nan,"b":[inf],"c":1}\n')
    jobs.script(place, 'job:file_stream("in", { format = "json" }):to_stdout { format = "csv" }')
    out = jobs.run_once(place).exits(0).out
    check(out == b"a,b,c\n,[null],1\n", "it wrote {}", out)
