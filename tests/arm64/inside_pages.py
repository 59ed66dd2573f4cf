"""Kernels for arm64 have pages of 4, 16 or 64 KiB. qemu tells a program such a size and aligns its
mappings, but it does not refuse an address within a page, as a kernel would. So the calls are read
from qemu's trace."""
import json
import re
import subprocess

import pytest

import arm64
import oracle
from harness import check, check_equal

KEYS = 30_000
# A heap that grows and shrinks, compiled code, a store, and pieces that bypass the page cache.
JOB = """
local job = require("tidemill").job("job")
job:file_stream("in", { format = "json" })
   :map_to_pair(function(e) return e.key, { text = e.text:rep(2) } end)
   :update_state_by_key(function(values) return values[1] end)
   :map(function(key, state) return key .. " " .. #state.text .. " " .. ("x"):rep(200) end)
   :to_files("out", { format = "text" })
return job
"""
NEED_WHOLE_PAGES = re.compile(r"\b(munmap|mprotect|madvise|mremap)\((0x[0-9a-f]+|\d+),")


@pytest.mark.parametrize("size", (16384, 65536))
def test_a_job_gives_the_kernel_only_whole_pages(place, size):
    place.write("job.lua", JOB)
    place.write("in/0.json", "".join(json.dumps({"key": n, "text": "t" * (n % 700)}) + "\n"
                                     for n in range(KEYS)))
    # Without a reserved space, qemu may fail a mapping whose hint is within a page; no kernel does.
    qemu = {"QEMU_PAGESIZE": str(size), "QEMU_STRACE": "1", "QEMU_LOG_FILENAME": "calls",
            "QEMU_RESERVED_VA": "64G"}
    place.run("run", "--once", "job.lua", program=arm64.PROGRAM, env=qemu).exits(0)
    check_equal(sorted(oracle.part_bytes(place / "out").decode().splitlines()),
                sorted(f"{n} {n % 700 * 2} {'x' * 200}" for n in range(KEYS)), "rows")
    calls = NEED_WHOLE_PAGES.findall((place / "calls").read_text("latin-1"))
    check({"munmap", "mprotect", "madvise"} <= {name for name, _ in calls}, "calls: {}", calls)
    check_equal([call for call in calls if int(call[1], 0) % size != 0], [], "within a page")


def test_the_program_can_be_mapped_with_pages_of_64_kib():
    headers = subprocess.check_output(["readelf", "--segments", "--wide", arm64.PROGRAM], text=True)
    check_equal(set(re.findall(r"^ *LOAD .* (\w+)$", headers, re.M)), {"0x10000"}, "alignments")
