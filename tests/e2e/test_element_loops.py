"""A loop over the objects of a record's array gives the same rows and errors with and without `optimize`."""
import itertools
import random

import pytest

import jobs
import oracle
from harness import check, check_equal
from test_parsed_fields import VALUES

JOB = """
local function show(e)
   local all = {}
   for i, x in ipairs(e.list) do
      for _, y in ipairs(e.list) do all[#all + 1] = { i = i, a = x.a, b = y.b } end
      if x.b == true then break end
   end
   return all
end
local function deep(e, n)
   local text = ""
   for _, x in ipairs(e.list) do text = text .. (n > 0 and deep(e, n - 1) or "") .. type(x.a) end
   return text
end
local function has_seven(e)
   for _, x in ipairs(e.inner.list) do if x.a == 7 then return true end end
   return false
end
local events = job:file_stream("in", { format = "json", max_records_per_batch = 500 })
events:map(show):to_files("out/0")
events:map(function(e) return { text = deep(e, 2) } end):to_files("out/1")
events:key_by("k"):map_with_state(function(_, e) return show(e) end):to_files("out/2")
events:key_by("k"):running():summarize { sevens = mill.count(has_seven) }:to_files("out/3")
events:map(mill.copy):map(show):to_files("out/4")
events:map(function(e)
   local sum = 0
   for _, x in ipairs(e.list) do sum = sum + x.a end
   return { k = e.k, sum = sum }
end):to_files("out/5")
"""


def list_of(r):
    comma = r.choice([",", ",", ", ", " , "])

    def element():
        names = r.choices("abc", k=r.randrange(4)) if r.random() < 0.3 else "ab"
        members = comma.join(f'"{name}":{r.choice(VALUES)}' for name in names)
        return "{%s}" % members if r.random() < 0.95 else r.choice(VALUES)
    elements = comma.join(element() for _ in range(r.randrange(4)))
    return f"[{elements}]" if r.random() < 0.95 else r.choice(VALUES)


def run(place, *arguments):
    jobs.run_once(place, "job.lua", "--fresh", *arguments).exits(0)
    rows = [oracle.part_bytes(place / "out" / str(i)).splitlines() for i in range(6)]
    return rows, sorted((letter["operator"], letter["reason"], str(letter.get("traceback")))
                        for letter in jobs.letters_of(place))


@pytest.mark.parametrize("jit", ["on", "off"])
def test_elements_are_like_views(place, jit):
    r = random.Random(jit)
    inners = (f'{{"list":{list_of(r)}}}' if i % 20 else r.choice(VALUES) for i in range(1500))
    place.write("in/1.json", "".join(f'{{"k":{i % 7},"list":{list_of(r)},"inner":{inner}}}\n'
                                     for i, inner in enumerate(inners)))
    jobs.script(place, JOB, 'workers = 1, max_error_ratio = 1, nulls = "keep"')
    rows, letters = run(place, "--jit", jit)
    wanted, failed = run(place, "--option", "optimize=false")
    check(failed and all(wanted), "too little was tried")
    check_equal(rows, wanted, "the rows")
    for came, want in itertools.zip_longest(letters, failed):
        check_equal(came, want, "a dead letter")
