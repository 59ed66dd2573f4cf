"""JSON as programs write it: arrays, indented objects, several objects on a line. The records are
those of Python's reader, in one batch or many, packed or not, also while the file is written."""
import gzip
import itertools
import json
import random
import signal

import pytest

import growing
import jobs
import oracle
from harness import check, check_equal, wait_until

MIB = 2**20


def make_records(seed, count):
    chance = random.Random(seed)
    texts = ["x", '"}, {"', "\\", "[1, 2", "\u00e9\n"]
    return [{"a": i, "b": chance.choice(texts) * chance.randrange(30),
             "c": [{"a": -1, "d": {}}, None][:chance.randrange(3)]} for i in range(count)]


def by_lines(records):
    return "[\n" + ",\n".join(map(json.dumps, records)) + "\n]\n"


FORMS = {
    "an array": json.dumps,
    "an array in lines": by_lines,
    "an indented array": lambda records: json.dumps(records, indent=2),
    "indented objects": lambda records: "\n".join(json.dumps(r, indent=4) for r in records),
    "objects side by side": lambda records: "".join(map(json.dumps, records)),
    "a text sequence": lambda records: "".join(f"\x1e{json.dumps(r)}\n" for r in records),
}


def copy(place, options=""):
    place.write("job.lua", f"""
local mill = require "tidemill"
local job = mill.job("job", {{ {options} }})
job:file_stream("in", {{ format = "json" }}):map(function(e) return {{ e.a, e.b, e.c }} end)
   :to_files("out", {{ format = "json" }})
return job
""")


def check_rows(place, records):
    rows = [json.loads(line) for line in oracle.part_bytes(place / "out").splitlines()]
    check_equal(rows, [[r["a"], r["b"], r["c"]] for r in records], "records")
    check_equal(jobs.letters_of(place), [], "dead letters")


@pytest.mark.parametrize("form", list(FORMS))
def test_json_of_any_form_is_read_in_batches(place, form):
    records = make_records(1, 5000)
    place.write("in/a.json", FORMS[form](records))
    copy(place, 'batch_bytes = "50KiB", workers = 2')
    jobs.run_once(place).exits(0)
    check_rows(place, records)


@pytest.mark.parametrize("form", list(FORMS))
def test_packed_json_of_any_form_is_read(place, form):
    records = make_records(2, 3000)
    place.write("in/a.json.gz", gzip.compress(FORMS[form](records).encode()))
    copy(place)
    jobs.run_once(place).exits(0)
    check_rows(place, records)


@pytest.mark.parametrize("form", ["an array", "an indented array", "indented objects"])
def test_json_that_is_being_written_is_read_on(place, form):
    records = make_records(3, 60)
    data = FORMS[form](records).encode()
    place.write("in/a.json", data[:99])
    copy(place, 'batch = "20ms"')
    running = place.start("run", "job.lua", env=growing.environment(place, "in/a.json", data, 499))
    wait_until(lambda: oracle.part_bytes(place / "out").count(b"\n") == 60, "all records came")
    running.signal(signal.SIGTERM).wait().exits(0)
    check_rows(place, records)


def test_an_array_whose_last_record_grows_between_runs(place):
    copy(place)
    records = [{"a": i, "b": "x", "c": []} for i in range(5)]
    text = json.dumps(records)
    cuts = [0, text.index("}, {") + 1, text.rindex("}, {") + 3, len(text)]
    place.write("in/a.json", "")
    for start, stop in itertools.pairwise(cuts):
        place.append("in/a.json", text[start:stop])
        jobs.run_once(place).exits(0)
    check_rows(place, records)


def test_one_object_around_all_records_is_named(place):
    records = [{"a": i, "b": "x" * 1000} for i in range(20000)]
    answer = {"type": "FeatureCollection", "features": records}
    advice = "16 MiB; jq -c '.features[]' writes the records in it one per line"
    copy(place, "max_error_ratio = 1")
    place.write("in/a.json", json.dumps(answer))
    check(f"a record has at most {advice}" in jobs.run_once(place).exits(0).err, "on one line")
    place.write("in/b.json", json.dumps(answer, indent=1))
    end = jobs.run_once(place).exits(3)
    check(f"in/b.json: it has a record of more than {advice}" in end.err, end.err)


def test_a_table_may_be_an_array(place):
    place.write("prices.json", json.dumps([{"id": "a", "price": 3}, {"id": "b", "price": 4}], indent=2))
    place.write("job.lua", """
local mill = require "tidemill"
local prices = mill.table("prices.json", { key = "id" })
local job = mill.job("job")
job:queue_stream { { "b", "a" } }:map(function(id) return prices[id].price end):to_stdout()
return job
""")
    check_equal(jobs.run_once(place).exits(0).out, b"4\n3\n", "prices")
