"""string.pack, unpack and packsize, against Python's struct."""
import json
import math
import random
import struct

import pytest

from harness import check_equal

IN_LUA = {**{letter: letter for letter in "bBhHiIfdx"}, "q": "i8", "Q": "J", "@": "!="}
SCRIPT = """local mill = require "tidemill"
local job = mill.job("job")
job:file_stream("in", { format = "json" }):map(function(e)
   return { mill.hex.encode(string.pack(e.format, unpack(e.values))), e.format:packsize(),
      string.unpack(e.format, mill.hex.decode(e.bytes)) }
end):to_stdout()
return job"""


@pytest.mark.gate("off")
@pytest.mark.parametrize("jit", ["on", "off"])
def test_packing_agrees_with_struct_with_the_jit(place, jit):
    chance, cases, wanted = random.Random(1), [], []
    for _ in range(60):
        form = chance.choice("<>=@") + "".join(chance.choices("bBhHiIqQfdx", k=5))
        for _ in range(150):
            edges = chance.choice([range(256), [0, 0, 0, 32, 127, 128, 255, 255]])
            values = struct.unpack(form, bytes(chance.choices(edges, k=struct.calcsize(form))))
            if all(map(math.isfinite, values)):
                packed = struct.pack(form, *values)
                cases.append({"format": "".join(IN_LUA.get(c, c) for c in form), "values": values,
                              "bytes": packed.hex()})
                wanted.append([packed.hex(), len(packed), *values, len(packed) + 1])
    place.write("in/cases", "".join(json.dumps(case) + "\n" for case in cases))
    place.write("job.lua", SCRIPT)
    lines = place.run("run", "--once", "--jit", jit, "job.lua").exits(0).out.splitlines()
    for line, row, case in zip(lines, wanted, cases, strict=True):
        came = [float(a) if isinstance(b, float) else a
                for a, b in zip(json.loads(line), row, strict=True)]
        check_equal(came, row, case["format"])
