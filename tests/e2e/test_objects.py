"""Objects that a map makes: as rows of a file they have the bytes that they have when the loop goes through a
Lua table, and that Python gives. So have the dead letters of functions that fail."""
import json
import random

import pytest

import jobs
import oracle
import untouched
from harness import check, check_equal

SCALARS = ["0", "-0", "1", "-7", "0.1", "1e-7", "1e300", "-2.50", "1e2", "0.30000000000000004",
           "9007199254740992", "9007199254740993", "-9223372036854775808", "18446744073709551615",
           "true", "false", "null", '""', '"ann"', '"\\"\\\\\\/\\n\\u0001\\u0000"',
           '"caf\\u00e9 \u00e9 \\ud83d\\ude00"',
           '"' + "long " * 40 + '\\t"']
OTHERS = ["{}", '{ "z": [1, 2.50], "b" : null }', "[1, null, {\"x\" :1}]", "[]", "1e400", "nul", '"\\ud800"',
          "1E5", "12345678901234567890123"]

# Functions in Lua. Where Python can say what they give for scalars, it does.
SHAPES = {
    "{ b = e.a, a = e.b }": lambda e: {"b": e["a"], "a": e["b"]},
    '{ a = e.a, k = 1, s = "\\"x\\"", ["a b\\n"] = e.c, no = false, n = nil }':
        lambda e: {"a": e["a"], "k": 1, "s": '"x"', "a b\n": e["c"], "no": False},
    'mill.pick(e, "c", "a", "missing")': lambda e: picked(e, "c", "a"),
    'mill.with(mill.pick(e, "a", "b"), { d = e.c, t = type(e.c) == "string" })':
        lambda e: {**picked(e, "a", "b"), "d": e["c"], "t": isinstance(e["c"], str)},
    "{ a = e.a or e.b, b = e.b == nil }":
        lambda e: {"a": e["b"] if e["a"] is None or e["a"] is False else e["a"], "b": e["b"] is None},
    'mill.with(mill.pick(e, "a"), { a = e.b })': None,
    'mill.with(mill.pick(e, "a"), { b = mill.null, c = e.c })': None,
    'mill.with(mill.pick(e, "a"), { b = { e.b }, c = e.c })': None,
    "{ a = e.a, b = { x = e.b, y = { e.c } }, c = mill.null }": None,
    "{ a = e.a * 2, b = e.b }": None,
    "{ a = e.a, b = -1 / 0 * e.b }": None,
    "{ a = e.a.b, b = e.b.z, c = e.a and e.a.b.c }": None,
    '{ a = #e.a, b = e.a .. "x", c = print }': None,
    "{ e.a, e.b }": None,
    "{ a = e }": None,
}
STATEMENTS = {
    "local x = {} x.a = e.a x.b = e.b == nil if e.b then x.c = e.c x.d = e.c end return x": None,
    "local x = {} local a = e.a x.a = a if e.b then a = 0 end x.b = a return x": None,
    "local b = e.b local x = {} local a = e.a x.a = a a = b or a x.b = a return x": None,
    "local a = e.a local x local b = e.b x = {} x.a = a x.b = b return x": None,
    "if e.a then return { a = e.a } end return { b = e.b }": None,
    "count = count + 1 return { a = e.a, n = count, m = count * 2, o = e.b }": None,
    "local a = e.a return { a = a, b = a, c = e.c }": lambda e: {"a": e["a"], "b": e["a"], "c": e["c"]},
}
FUNCTIONS = {**{f"return {text}": f for text, f in SHAPES.items()}, **STATEMENTS}


def make_lines(seed, values):
    chance = random.Random(seed)
    lines = []
    for _ in range(1500):
        names = [name for name in "cab" if chance.random() < 0.9]
        chance.shuffle(names)
        members = ", ".join(f'"{name}": {chance.choice(values)}' for name in names)
        lines.append(f'{{{members}, "n":{chance.randrange(9)}}}' if members else "{}")
    return lines


def run(place, after, jit="on"):
    """@return the rows of each function, and what failed"""
    outputs = "\n".join(f"""
do local count = 0
events:map(function(e) {text} end){after}:to_files("out/{i}") end""" for i, text in enumerate(FUNCTIONS))
    place.write("job.lua", f"""local mill = require "tidemill"
local job = mill.job("job", {{ max_error_ratio = 1, workers = 1 }})
local events = job:file_stream("in", {{ format = "json" }}){outputs}
return job
""")
    jobs.run_once(place, "job.lua", "--fresh", "--jit", jit).exits(0)
    rows = [oracle.part_bytes(place / "out" / str(i)) for i in range(len(FUNCTIONS))]
    # `retry` names a place in the graph, which `after` changes.
    return rows, [{**letter, "epoch": 0, "retry": None} for letter in jobs.letters_of(place)]


def picked(e, *names):
    return {name: e["as it came"].get(name) for name in names}


def text_of(value):
    if isinstance(value, untouched.Number):
        return value.text
    if isinstance(value, float) and value.is_integer() and abs(value) <= 2**53:
        return "-0" if str(value) == "-0.0" else str(int(value))
    return json.dumps(value, ensure_ascii=False)


def row_of(made):
    members = sorted((name, value) for name, value in made.items() if value is not None)
    return "{" + ",".join(f"{json.dumps(name)}:{text_of(value)}" for name, value in members) + "}"


def parse(line):
    e = json.loads(line, parse_int=lambda text: -0.0 if text == "-0" else int(text))
    return {"as it came": untouched.read(line), **{name: e.get(name) for name in "abc"}}


@pytest.mark.gate("off")
@pytest.mark.parametrize("jit", ["on", "off"])
def test_objects_of_a_map_are_those_of_python_with_the_jit(place, jit):
    lines = make_lines(1, SCALARS)
    place.write("in/a.json", "\n".join(lines) + "\n")
    rows, _ = run(place, "", jit)
    for (text, made), came in zip(FUNCTIONS.items(), rows):
        if made:
            empty = "{}" if "pick" in text else "[]"
            wanted = [row_of(made(parse(line))) for line in lines]
            wanted = [empty if row == "{}" else row for row in wanted]
            check_equal(came.decode().splitlines(), wanted, text)


@pytest.mark.parametrize("seed", [2, 3, 4])
def test_objects_of_a_map_are_those_of_its_tables(place, seed):
    place.write("in/a.json", "\n".join(make_lines(seed, SCALARS * 2 + OTHERS)) + "\n")
    rows, letters = run(place, "")
    wanted, failed = run(place, ":map(function(made) return made end)")
    for text, came, want in zip(FUNCTIONS, rows, wanted):
        check_equal(came.decode().splitlines(), want.decode().splitlines(), text)
    check(failed and any(rows), "nothing was tried")
    check_equal(sorted(map(str, letters)), sorted(map(str, failed)), "dead letters")
