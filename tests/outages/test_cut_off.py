"""Each source that declares `sender_keeps` is cut off for longer than `idle`, while its sender goes
on. The rows must be those without the cut, which Python counts.

A room has a file cut_off_ROOM.py among its tests. Its LINES name each such method, with one or more
context managers that give a line to a real sender:

    source, env      the call of the method in a script, and the job's environment
    send(text)       the sender sends or keeps one JSON record
    cut(), mend()    the job cannot reach the sender, or can again
"""
import collections
import importlib
import json
import subprocess


import pytest

import oracle
from harness import REPOSITORY, check, check_equal, wait_until
from past_jobs import Job

T0, MINUTE = 1700000040000, 60000
LINES, METHODS = {}, set()
for path in sorted(REPOSITORY.glob("tests/*/*/cut_off_*.py")):
    module = importlib.import_module(path.stem)
    for method, line in module.LINES:
        METHODS.add(method)
        LINES[line.__name__] = line

DECLARED = """package.path = "lua/?.lua;lua/?/init.lua;build/made/?.lua;" .. package.path
for _, room in ipairs(require("tidemill.api.rooms").ALL) do
   for name, method in pairs((room.methods or {}).Job or {}) do
      if (method.can or {}).sender_keeps then print(name) end
   end
end"""


def test_each_source_that_declares_it_has_a_line(place):
    names = subprocess.check_output(["build/luajit/bin/luajit", "-e", DECLARED], cwd=REPOSITORY)
    check_equal(sorted(METHODS), sorted(names.decode().split()), "the sources")


def rows(place, folder):
    return [json.loads(line) for line in oracle.part_bytes(place / folder).splitlines()]


def troubles(job):
    return [t["kind"] for t in json.loads(job.ask("stats", "--json").exits(0).out)["troubles"]]


@pytest.mark.parametrize("name", LINES)
def test_the_rows_are_those_without_the_cut(place, name):
    """Another source goes on meanwhile, so both its records and the clock would close windows."""
    with LINES[name](place) as line:
        job = Job(place, f"""local far = {line.source}
            far:to_files("seen")
            events:union(far):event_time("t", {{idle = "2s"}}):key_by("k"):tumbling("1m"):count()
               :map(function(k, n, w) return {{k, w.start_ms, n}} end):to_files("out")""",
                  'batch = "100ms"').start(env=line.env)
        sent = []

        def send(minutes):
            sent.append({"k": "far", "t": T0 + int(minutes * MINUTE)})
            line.send(json.dumps(sent[-1]))

        wait_until(lambda: getattr(line, "is_ready", lambda _: True)(job), "the job has connected")
        send(0)
        wait_until(lambda: rows(place, "seen"), "the first record comes")
        line.cut()
        wait_until(lambda: "source_down" in troubles(job), "the outage is a trouble")
        for minutes in (0.2, 0.4, 1.1, 2.5, 2.6):
            send(minutes)
        job.write([{"k": "near", "t": T0 + 30 * MINUTE}])
        job.wait_for_batches(35)
        check(b"which is down, for at most max_outage" in job.ask("why").out, "`why` says nothing")
        check_equal(rows(place, "out"), [], "the rows during the outage")
        line.mend()
        send(30)
        wanted = collections.Counter(r["t"] // MINUTE * MINUTE for r in sent[:-1])
        wait_until(lambda: len(rows(place, "seen")) == len(sent), "all records come")
        wait_until(lambda: len(rows(place, "out")) >= len(wanted), "the windows close")
        job.stop()
        check("late" not in job.running.err(), "records were late: {}", job.running.err())
        check("does the port need" not in job.running.err(), "settings that have worked are blamed")
        counts = [["far", *window] for window in sorted(wanted.items())]
        check_equal(sorted(rows(place, "out")), counts, "rows")
        job.ask("history", "--check", env=line.env).exits(0)
