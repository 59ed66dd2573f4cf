"""A name with dots is not a path. The message gives a function, which works in its place."""
import re

import jobs
from harness import Place, check

ROW = '{"k": "x", "a": {"n": 7, "end": {"b c": 7}, "t": 1700000000000}}\n'


def test_a_dotted_name_leads_to_its_function(place: Place) -> None:
    place.write("in/a.json", ROW)

    def run(steps: str) -> tuple[str, str]:
        jobs.script(place, f'job:file_stream("in", {{ format = "json" }}){steps}:to_stdout()')
        end = jobs.run_once(place, "job.lua", "--fresh")
        return end.out.decode(), end.err

    total = ':running():summarize { s = mill.sum(%s) }:named("s")'
    for steps, name, wanted in [
        (":key_by(%s):keys()", "a.end.b c", "7"),
        (':key_by("k"):map_values(%s)', "a.n", "7"),
        (':key_by("k"):filter(%s)', "a.n", "7"),
        (':key_by("k"):event_time(%s)', "a.t", "7"),
        (':key_by("k")' + total, "a.n", '"s":7'),
        (':key_by("k"):latest():named("l")' + total, "a.n", '"s":7'),
        (':key_by("k"):latest():named("l"):top_keys(1, %s)', "a.n", "7"),
    ]:
        _, err = run(steps % f'"{name}"')
        found = re.findall(r'write a function: (.*? -> (?: and |v|\.\w+|\[".*?"\])+)', err)
        check(found != [], "{} gives no function: {}", steps, err)
        out, err = run(steps % found[0])
        check(wanted in out and "field" not in err, "{}: {}{}", steps % found[0], out, err)
