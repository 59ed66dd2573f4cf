"""Copies that a script edits and passes on are partial tables. Random functions over random nested
records give the bytes, dead letters and warnings that whole tables give, and the values of Python."""
import collections
import json
import random
import re
from typing import Any, Callable

import pytest

import jobs
import oracle
import untouched
from harness import Place, check, check_equal

NAMES = ("a", "b", "c", "customer_1", "customer_2", "é", "")
WRONG = ("1e400", "nul", '"\\ud800"', "01", '{"a":1,"a":{"b":2}}', '{"\\u0061":{"b":1}}',
         "[" * 20 + "]" * 20, '{"a":' * 40 + "1" + "}" * 40)
Edit = collections.namedtuple("Edit", "lua python")


def random_value(chance: random.Random, depth: int, blank: str, wrong: float) -> str:
    kind = chance.random()
    if kind < wrong:
        return chance.choice(WRONG)
    if kind < (0.55, 0.4, 0.2, 0)[depth]:
        return "{" + ",".join(random_members(chance, depth + 1, blank, wrong)) + blank + "}"
    if depth < 3 and kind < 0.62:
        return "[" + blank + ",".join(random_value(chance, depth + 1, blank, wrong)
                                      for _ in range(chance.randrange(3))) + "]"
    return chance.choice((untouched.random_number(chance), str(chance.randrange(200)), '"no"',
                          chance.choice(("null", "true", "false")), '"' + "long " * 9 + '"',
                          json.dumps(chance.choice(untouched.TEXTS), ensure_ascii=kind < 0.8)))


def random_members(chance: random.Random, depth: int, blank: str, wrong: float) -> list[str]:
    names = chance.sample(NAMES, chance.choice((0, 1, 2, 5, 7) if depth else (5, 7)))
    if chance.random() < 0.005:
        names += [f"n{i}" for i in range(chance.choice((40, 300)))]
    return [f'{blank}"{name}"{blank}:{blank}{random_value(chance, min(depth, 3), blank, wrong)}'
            for name in (sorted(names) if chance.random() < 0.2 else names)]


def random_lines(chance: random.Random, wrong: float) -> list[str]:
    blanks = chance.choices(("", "", " "), k=120)
    return ["{" + ",".join([f'"id":{i}', *random_members(chance, 0, blank, wrong)]) + "}"
            for i, blank in enumerate(blanks)]


def spell(path: list[str], root: str = "t") -> str:
    return root + "".join(f'["{name}"]' for name in path)


def random_edit(chance: random.Random) -> Edit:
    """An edit that cannot fail. Python's does not know which tables become lists when empty."""
    *path, name = chance.choices(NAMES[:5], k=chance.randint(1, 3))
    other, place = chance.choice(NAMES), spell(path + [name])

    def remove(t: dict[str, Any]) -> None:
        if t.get(name) is not None:
            del t[name]

    def remove_null(t: dict[str, Any]) -> None:
        t.pop(name, None)

    def put(make: Callable[[dict[str, Any]], Any]) -> Callable[[dict[str, Any]], None]:
        return lambda t: t.update({name: make(t)})

    lua, change = chance.choice((
        (f"{place} = nil", remove),
        (f'for _, k in ipairs {{ "{name}" }} do {spell(path)}[k] = nil end', remove),
        (f'{spell(path)} = with({spell(path)}, {{ ["{name}"] = mill.null }})', remove_null),
        (f'{place} = "x\\n"', put(lambda t: "x\n")),
        (f"{place} = {{ n = {{ 77.25 }} }}", put(lambda t: {"n": [untouched.Number("77.25")]})),
        (f'{place} = {spell(path + [other])} == nil', put(lambda t: t.get(other) is None)),
        (f'if type({place}) == "string" then {place} = {place} .. "!" end',
         lambda t: t.update({name: t[name] + "!"} if isinstance(t.get(name), str) else {})),
    ))
    guards = [f'type({spell(path[:i + 1])}) == "table" and #{spell(path[:i + 1])} == 0'
              for i in range(len(path))]

    def python(t: dict[str, Any]) -> None:
        for step in path:
            if t.get(step) == []:
                t[step] = {}
            if not isinstance(t.get(step), dict):
                return
            t = t[step]
        change(t)
    return Edit(f"if {' and '.join(guards) or 'true'} then {lua} end", python)


WILD = """P = Q
P = nil
P = 1.5
P = P
P = 0 / 0
P = P or {}
P = E
P = copy(E)
P = copy(Q)
P = t
P = { Q, x = R }
P, Q = Q, P
P = mill.null
P = mill.json.encode(Q)
P = mill.pick(t, "a", "c")
P = with(E, { a = mill.null, b = Q })
P = with(Q, { b = with(E, { c = 1 }) })
P = with(Q, R)
P = pair(Q, R)
P = select(2, pair(Q, R))
P = tostring(Q):sub(1, 5)
P = #Q
t = with(t, { a = Q, c = mill.null })
t = with(t, given)
t = with(t, copy(E))
t = Q
t = { t, Q }
t = fresh(e)
t.a, t.b, t.c, t.customer_1, t.customer_2, t["é"], t[""], t.id = nil
local u = Q u.a, u.b, u.c = nil
local u = Q P = u u.b = 2
local u = e.id % 2 == 0 and Q or R u.a = u.b
local u = t while type(u.a) == "table" do u = u.a end u.z = 1
local u = Q u[1], u[e.id % 3 == 0 and "a" or "b"] = 1
local n = 0 for _ in pairs(Q) do n = n + 1 end P = n
local k = e.id % 2 == 0 and "a" or "b" P = t[k]
local k = e.id % 2 == 0 and "a" or "b" t[k] = Q
for i = 1, 2 do P, Q = copy(e), P end
local u = setmetatable({}, SPY) u = copy(u) u.x = Q P = u.n
table.insert(Q, R)
hide(Q)
P = kept.last kept.last = Q
P = last last = Q
if Q then return t end
if Q == R then P = true end
if not Q then P = false end""".splitlines()

HEAD = """local given, kept, last = { b = mill.null, n = { 1 } }, {}, nil
local SPY = { __newindex = function(t, _, v) rawset(t, "n", mill.json.encode(mill.fields(v))) end }
local function hide(u) u.a = nil u.c = "***" end
local function pair(a, b) return a, b end
local function fresh(e) local t = copy(e) t.b = nil return t end"""

STARTS = ("copy(e)", "with(e, {})", "with(e, { id = e.id })")

# What comes of the function F, by whether its rows are the records themselves.
CHAINS = {
    ':map(F)': True,
    ':map(F):filter(function(t) return t.id >= 0 end)': True,
    ':flat_map(function(e) return { F(e) } end)': True,
    ':flat_map(function(e, emit) emit(F(e)) end):key_by("id"):values()': True,
    ':key_by("id"):map_values(F):group_by_key():flat_map_values(function(l) return l end):values()': True,
    ':map(F):key_by("id"):group_by_key():flat_map(function(_, l) return l end)': True,
    ':map(F):filter("a"):key_by("customer_3")': False,
    ':map(F):filter(function(t) return t.b end)': False,
    ':map(F):map(function(t) return with(t, { a = mill.null, d = t.b }) end)': False,
    ':map(F):map(function(t) return { x = t.a, y = t } end)': False,
    ':map_to_pair(function(e) return e.id, F(e) end)': False,
    ':flat_map(function(e) local l = {} for i = 1, 3 do table.insert(l, with(e, { a = i })) '
    'l[#l + 1] = F(e) end return l end):map(function(t) t.c = t.b.a return t end)': False,
}


def wild_edit(chance: random.Random) -> str:
    paths = {letter: spell(chance.choices(NAMES[:3], k=chance.choice((1, 1, 2))),
                           "e" if letter == "E" else "t") for letter in "PQRE"}
    return re.sub(r"\b[PQRE]\b", lambda found: paths[found[0]], chance.choice(WILD))


def run(place: Place, streams: list[tuple[str, str]], nulls: str, jit: str,
        is_partial: bool) -> tuple[list[list[str]], list[str], list[str]]:
    """Variables that are assigned are not followed. @return rows, dead letters, warnings"""
    names = ("" if is_partial else "copy, with ") + "copy, with = mill.copy, mill.with"
    place.write("job.lua", f"""local mill = require "tidemill" local {names}
local job = mill.job("job", {{ max_error_ratio = 1, workers = 1, nulls = {nulls} }})
local events = job:file_stream("in", {{ format = "json" }})
""" + "".join(f'do {HEAD}\nlocal function F(e) {body} return t end\nevents{chain}:to_files("out/{i}") end\n'
              for i, (body, chain) in enumerate(streams)) + "return job\n")
    loops = place.run("explain", "job.lua").exits(0).out.count(b"drop_partials()")
    check(loops > len(streams) / 2 if is_partial else loops == 0, f"{loops} loops have partial tables")
    done = jobs.run_once(place, "job.lua", "--fresh", "--jit", jit).exits(0)
    rows = [oracle.part_bytes(place / "out" / str(i)).decode().split("\n")[:-1] for i in range(len(streams))]
    letters = sorted(str({**letter, "epoch": 0}) for letter in jobs.letters_of(place))
    warnings = [line for line in done.err.splitlines() if "warning" in line and "--fresh" not in line]
    return rows, letters, warnings


def compare(place: Place, streams: list[tuple[str, str]], nulls: str, jit: str) -> list[list[str]]:
    rows, *rest = run(place, streams, nulls, jit, True)
    wanted, *wanted_rest = run(place, streams, nulls, jit, False)
    for stream, came, want in zip(streams, rows, wanted):
        check_equal(came, want, str(stream))
    for came, want in zip(rest, wanted_rest):
        check_equal(sorted(set(came) - set(want)), sorted(set(want) - set(came)), "dead letters and warnings")
    return rows


def tidy(value: Any, keeps_nulls: bool) -> Any:
    """Nulls are dropped, and an empty object is an empty list."""
    if isinstance(value, dict):
        return {name: tidy(v, keeps_nulls) for name, v in value.items() if keeps_nulls or v is not None} or []
    return [tidy(v, keeps_nulls) for v in value] if isinstance(value, list) else value


@pytest.mark.gate("1_on_nil")
@pytest.mark.parametrize("case", [(1, "on", "nil"), (2, "off", '"keep"')])
def test_edited_copies_are_those_of_python(place: Place, case: tuple[int, str, str]) -> None:
    seed, jit, nulls = case
    chance, keeps = random.Random(seed), "keep" in nulls
    lines = random_lines(chance, 0)
    place.write("in/a.json", "\n".join(lines) + "\n")
    edits = [[random_edit(chance) for _ in range(chance.randint(1, 5))] for _ in range(12)]
    chains = [chain for chain, is_same in CHAINS.items() if is_same]
    streams = [(f"local t = {chance.choice(STARTS)} " + " ".join(edit.lua for edit in some),
                chains[i % len(chains)]) for i, some in enumerate(edits)]
    for stream, some, rows in zip(streams, edits, compare(place, streams, nulls, jit)):
        wanted = [tidy(untouched.read(line), keeps) for line in lines]
        for record in wanted:
            for edit in some:
                edit.python(record)
        came = sorted(map(untouched.read, rows), key=lambda row: int(row["id"].text))
        # A kept null that was set and removed again is back; whole tables show that this is right.
        is_exact = not keeps or len(some) == 1
        check_equal(tidy(came, keeps and is_exact), tidy(wanted, keeps and is_exact), str(stream))


@pytest.mark.parametrize("case", [(4, "on", "nil"), (5, "off", '"keep"'), (6, "on", '"keep"')])
def test_whatever_is_done_with_a_copy_it_is_like_a_whole_table(
        place: Place, case: tuple[int, str, str]) -> None:
    seed, jit, nulls = case
    chance = random.Random(seed)
    place.write("in/a.json", "\n".join(random_lines(chance, 0.003)) + "\n")
    streams = [(f"local t = {chance.choice(STARTS)} "
                + " ".join(f"do {wild_edit(chance)} end" for _ in range(chance.randint(1, 3))),
                chance.choice([":map(F)"] * 4 + list(CHAINS))) for _ in range(30)]
    check(sum(map(len, compare(place, streams, nulls, jit))) > 500, "few rows")


# Each returns the field b, as another function sees it. The first record may bring that function in.
HIDDEN_USES = (
    "local t = lib.copy(e) lib = other return t",
    "local n = own.kind(mill.copy(e)) own.kind = see return { n }",
    "local n = kind(mill.copy(e)) kind = see return { n }",
    "local l = {} own.add(l, mill.copy(e)) own.add = note return { l.seen }",
    "local l = e.l setmetatable(l, SPY) l = mill.copy(l) l.x = mill.copy(e) return { l.seen }",
    "local l = e.l l.s = setmetatable({}, SPY) l = mill.copy(l) l.s.x = mill.copy(e) return { l.s.seen }",
)


@pytest.mark.gate
def test_functions_that_appear_while_the_job_runs_see_whole_tables(place: Place) -> None:
    place.write("in/a.json", '{"b":7,"l":[1]}\n' * 2)
    place.write("job.lua", """local mill = require "tidemill"
local job = mill.job("job", { workers = 1 })
local events = job:file_stream("in", { format = "json" })
local function see(t) return t.b end
local function note(l, t) l.seen = t.b end
local other = { copy = function(e) return { e.b } end }
local SPY = { __newindex = function(t, _, v) rawset(t, "seen", v.b) end }
kind = type
""" + "".join("do local lib, own = mill, { kind = type, add = table.insert }\n"
              f'events:map(function(e) {body} end):to_files("out/{i}") end\n'
              for i, body in enumerate(HIDDEN_USES)) + "return job\n")
    jobs.run_once(place, "job.lua").exits(0)
    last = [oracle.part_bytes(place / "out" / str(i)).split()[-1] for i in range(len(HIDDEN_USES))]
    check_equal([body for body, row in zip(HIDDEN_USES, last) if row != b"[7]"], [], "wrong rows")
