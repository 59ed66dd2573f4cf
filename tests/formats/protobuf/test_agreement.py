"""Random messages mean the same to a job as to protoc and Google's library."""
import json
import random
import re
import subprocess
from decimal import Decimal

import pytest

import jobs
import protobuf_samples as samples
import protoc
from google.protobuf.message import DecodeError
from harness import SLOW, check, check_equal

ROUNDS = [(syntax, seed) for syntax in ("proto2", "proto3")
          for seed in (range(12) if SLOW else [int(syntax[-1])])]
COUNT = 80 if SLOW else 40
FORMAT = """local pb = { format = "protobuf",
   message = mill.protobuf("all.desc", "t.All", { defaults = %s }) }
"""


def prepare(place, syntax, seed, name="all", **options):
    return protoc.make(place, name, samples.schema(random.Random(seed), syntax, **options))("t.All")


def run(place, seed):
    return jobs.run_once(place, "job.lua", "--jit", "off" if seed % 2 else "on").exits(0)


def compare(place, folder, wanted):
    rows = [json.loads(line, parse_float=Decimal) for line in jobs.lines_out(place, folder)]
    check_equal(len(rows), len(wanted), f"rows in {folder}")
    for row, record in zip(rows, wanted):
        for name in {*row, *record}:
            check_equal(record.get(name), row.get(name), f"{name} in {folder}")


@pytest.mark.parametrize("case", ROUNDS)
def test_a_source_sees_what_the_library_sees(place, case):
    """Many payloads are several messages in a row, which must be merged."""
    chance, kind = random.Random(case[1]), prepare(place, *case)
    writers = [kind, prepare(place, *case, "flipped", flips_packing=True)]
    names = [f.name for f in kind.DESCRIPTOR.fields]
    thirds = [names[n::3] for n in range(3)]  # a source has 64 columns
    jobs.script(place, FORMAT % "true" + 'job:file_stream("in3", pb):to_files("whole")\n' + "".join(
        f'job:file_stream("in{n}", pb):map(function(e) local r = {{}} '
        f'for name in ("{" ".join(own)}"):gmatch("%S+") '
        f'do r[name] = e[name] end return r end):to_files("fields{n}")\n' for n, own in enumerate(thirds)))
    wanted = []
    for batch in range(2):
        payloads = [b""] + [b"".join(samples.fill(chance, chance.choice(writers)()).SerializeToString()
                                     for _ in range(chance.randint(1, 4))) for _ in range(COUNT // 2)]
        # Small messages often have no map, and so are read in one pass.
        payloads += [samples.fill(chance, kind(), 0.03).SerializeToString() for _ in range(COUNT)]
        for n in range(4):
            place.write(f"in{n}/{batch}", protoc.join(payloads))
        run(place, case[1]).says_not("failed", "schema lacks")
        wanted += [samples.seen(kind.FromString(payload)) for payload in payloads]
    compare(place, "whole", wanted)
    for n, own in enumerate(thirds):
        compare(place, f"fields{n}", [{k: samples.Real(v) if isinstance(v, Decimal) else v
                                       for k, v in record.items() if k in own} for record in wanted])


def text_by_protoc(place, payloads):
    """They become the elements of one list, so that protoc runs once."""
    place.write("list.proto",
                'syntax = "proto2"; import "all.proto"; message List { repeated t.All all = 1; }')
    return subprocess.run(["protoc", "--decode=List", "list.proto"],
                          cwd=place.folder, check=True, capture_output=True,
                          input=b"".join(b"\n" + protoc.join([one]) for one in payloads)).stdout.splitlines()


def as_json(record):
    return re.sub(r'"#(.*?)"', r"\1", json.dumps(record, default=lambda exact: f"#{exact:f}"))


@pytest.mark.gate("proto2_2")
@pytest.mark.parametrize("case", ROUNDS)
def test_protoc_reads_what_an_output_writes(place, case):
    chance, kind = random.Random(case[1]), prepare(place, *case)
    messages = [kind()] + [samples.fill(chance, kind()) for _ in range(COUNT)]
    place.write("json/a", "".join(as_json(samples.seen(m, defaults=False)) + "\n" for m in messages))
    place.write("pb/a", protoc.join(messages))
    jobs.script(place, FORMAT % "false" + """
        job:file_stream("json", { format = "json" }):to_files("written", pb)
        local read = job:file_stream("pb", pb)
        read:to_files("passed", pb)
        read:map(function(e) return mill.copy(e) end):to_files("copied", pb)""")
    run(place, case[1]).says_not("failed")
    wanted = text_by_protoc(place, messages)
    for folder in ("written", "passed", "copied"):
        payloads = list(protoc.split(b"".join(p.read_bytes() for p in sorted((place / folder).glob("*.pb")))))
        for came, line in zip(text_by_protoc(place, payloads), wanted, strict=True):
            check_equal(came, line, f"a line of {folder}")
        check_equal([sorted(one) for one in payloads], [sorted(m.SerializeToString()) for m in messages],
                    "the bytes, but for the order of maps")


@pytest.mark.gate("proto2", "proto3")
@pytest.mark.parametrize("syntax", ("proto2", "proto3"))
def test_both_refuse_the_same_cut_messages(place, syntax):
    kind = prepare(place, syntax, 0)
    whole = samples.fill(random.Random(0), kind()).SerializeToString()
    for character in "é北😀":  # the library would log each that is cut
        whole = whole.replace(character.encode(), b"x" * len(character.encode()))
    payloads, wanted = [whole[:size] for size in range(min(len(whole), 1500))], []
    for payload in payloads:
        try:
            wanted.append(samples.seen(kind.FromString(payload)))
        except DecodeError:
            pass
    check(5 < len(wanted) < len(payloads) / 2, "the library takes {}", len(wanted))
    place.write("pb/a", protoc.join(payloads))
    jobs.script(place, FORMAT % "true" + 'job:file_stream("pb", pb):to_files("out")', "max_error_ratio = 1")
    run(place, 0)
    compare(place, "out", wanted)
    check_equal(len(jobs.letters_of(place)), len(payloads) - len(wanted), "dead letters")
