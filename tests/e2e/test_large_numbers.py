"""Arithmetic on large fields and sums, against Python's integers, with and without the JIT."""
import json
import math
import random
from fractions import Fraction

import pytest

import stepping
from harness import check, check_equal

ID = 1790123456789012481
EVENTS = 'job:file_stream("in", { format = "json" })'
COMPUTE = '''function(e)
   local a, b = e.a, e.b
   return { a, b, a / b, a + b, a - b, a * b, a % b, -a, math.abs(a), math.floor(a / b),
      math.min(a, b), math.max(a, b), math.fmod(a, b), a < b, a <= b, a == b, type(a),
      ("%d %+030d"):format(a, b) .. a }
end'''


def script(place, module, body):
    place.write("job.lua", f'local mill = require "{module}"\nlocal job = mill.job("job")\n'
                           f"{body}\nreturn job\n")


def run(place, *arguments):
    end = place.run("run", "--once", *arguments, "job.lua").exits(0)
    check("warn" not in end.err, "{}", end.describe())
    return [json.loads(line) for line in end.out.splitlines()]


def pairs(sizes):
    """In runs of one kind, so that each kind is compiled."""
    r = random.Random(67)

    def number(bits):
        size = r.choice((r.randrange(1, 2 ** bits), 2 ** bits + r.randrange(-2, 3)))
        return r.choice((1, 1, -1)) * size

    found = [(number(x), number(y)) for x in sizes for y in sizes for _ in range(120)]
    found += [(ID // 1000 * 1000 + n, 1000) for n in (0, 1, 999)] + [(ID, ID), (ID, -ID)]
    return [(a, b) for a, b in found if max(abs(a), abs(b)) > 2 ** 53]


def check_rows(rows, given):
    check_equal(sorted((a, b) for a, b, *_ in rows), sorted(given), "the operands")
    for a, b, quotient, *others in rows:
        rest = abs(a) % abs(b) * (1 if a > 0 else -1)
        check_equal(others, [a + b, a - b, a * b, a % b, -a, abs(a), a // b, min(a, b), max(a, b),
                             rest, a < b, a <= b, a == b, "number", f"{a} {b:+030}{a}"], f"{a} {b}")
        if a % b == 0 or abs(a // b) >= 2 ** 52:
            check_equal(quotient, a // b, f"{a} / {b}")
        elif (a / b).is_integer():
            error = abs(Fraction(quotient) - Fraction(a, b))
            check(quotient % 1 != 0 and error < math.ulp(a / b), "{} / {}", a, b)
        else:
            check_equal(quotient, a / b, f"{a} / {b}")


@pytest.mark.gate
@pytest.mark.parametrize("jit", ["on", "off"])
def test_fields_compute_as_integers_of_any_size(place, jit):
    given = pairs((4, 30, 53, 60, 63, 64, 90, 128))
    place.write("in/a", "".join(f'{{"a":{a},"b":{b}}}\n' for a, b in given))
    script(place, "tidemill.v2", f"{EVENTS}:map({COMPUTE}):to_stdout()")
    check_rows(run(place, "--jit", jit), given)


@pytest.mark.parametrize("jit", ["on", "off"])
@pytest.mark.parametrize("module", ["tidemill", "tidemill.v2"])
def test_sums_compute_as_integers_of_any_size(place, module, jit):
    given = pairs((4, 30, 53, 60, 63, 64))
    place.write("in/a", "".join(f'{{"k":{k},"a":{(a + i) // 3},"b":{(b + i) // 3}}}\n'
                                for k, (a, b) in enumerate(given) for i in range(3)))
    script(place, module, EVENTS + ':key_by("k"):running()'
           ':summarize { a = mill.sum("a"), b = mill.sum("b") }'
           f":map_values({COMPUTE}):to_stdout()")
    check_rows([row for _, row in run(place, "--jit", jit)], given)


def test_a_stored_nan_is_not_shown_as_null(place):
    place.write("in/a", '{"k":"a"}\n')
    script(place, "tidemill", EVENTS + ':key_by("k")\n'
           ':update_state_by_key(function() return { 0 / 0, 1 / 0, -1 / 0 } end):named("s")\n'
           ":keys():to_stdout()")
    job = stepping.start(place, "job.lua")
    job.drain()
    for command in (["state", "job"], ["state", "job", "--json"],
                    ["attach", "job", "-e", 'state("s")']):
        end = place.run(*command).exits(0)
        check(all(word in end.out for word in (b"NaN", b"-Infinity")), "{}", end.describe())
    job.stop()


def test_a_note_quotes_no_rounded_time(place):
    place.write("in/1", '{"t":1700000000098338333}\n')
    place.write("job.lua", """local mill = require "tidemill.v2"
local job = mill.job("j")
job:file_stream("in", {format = "json"}):event_time("t"):to_stdout()
return job
""")
    place.run("run", "--once", "job.lua").exits(0).says("times like 1.7e.18 are read as nano")
