"""mill.origin(): where records came from, in files of every form, from clients, and where there is
none."""
import gzip
import json
import random
import re
import socket

import pytest

import jobs
import oracle
from harness import check, check_equal, wait_until

MIB = 2**20


def ask(place, source, options=""):
    place.write("job.lua", f"""
local mill = require "tidemill"
local job = mill.job("job", {{ {options} }})
job:{source}:map(function(r) return {{ type(r) == "string" and r or r.a, mill.origin() }} end)
   :to_files("out", {{ format = "json" }})
return job
""")


def rows_of(place):
    return [json.loads(line) for line in oracle.part_bytes(place / "out").splitlines()]


def check_lines(place, texts):
    """Each row has its line's text. @param texts  by the name of the file"""
    wanted = {}
    for name, text in texts.items():
        offset = 0
        for number, line in enumerate(text.splitlines(keepends=True), 1):
            wanted[name, number] = [line.rstrip("\n"), offset]
            offset += len(line)
    came = {(row[1]["file"], row[1]["line"]): [row[0], row[1]["offset"]] for row in rows_of(place)}
    check_equal(len(came), len(wanted), "rows")
    wrong = [key for key in wanted if came.get(key) != wanted[key]]
    check(not wrong, f"{wrong[:3]}: came {[came.get(key) for key in wrong[:3]]}")


@pytest.mark.parametrize("jit", ("on", "off"))
def test_each_line_of_large_files_knows_its_number(place, jit):
    chance = random.Random(5)
    texts = {f"in/{n}.txt": "".join(f"{i} {'x' * chance.randrange(2000)}\n" for i in range(count))
             for n, count in enumerate((9000, 10, 5000))}
    for name, text in texts.items():
        place.write(name, text)
    ask(place, 'text_file_stream("in")', 'workers = 2, batch_bytes = "3MiB"')
    jobs.run_once(place, "job.lua", "--jit", jit).exits(0)
    check_lines(place, texts)


def test_packed_and_grown_files_too(place):
    text = "".join(f"{i} {'x' * (i % 700)}\n" for i in range(3000))
    place.write("in/a.txt.gz", gzip.compress(text.encode()))
    place.write("in/b.txt", text[:700])
    ask(place, 'text_file_stream("in")')
    jobs.run_once(place).exits(0)
    place.append("in/b.txt", text[700:])
    jobs.run_once(place).exits(0)
    rows = [row for row in rows_of(place) if row[1]["file"] == "in/a.txt.gz"]
    check_equal([row[1]["line"] for row in rows], list(range(1, 3001)), "lines of the packed one")
    rows = [row for row in rows_of(place) if row[1]["file"] == "in/b.txt"]
    check_equal(rows[-1][1]["line"], 3000, "the last line of the grown one")


def test_records_of_an_array_have_the_line_in_which_they_begin(place):
    place.write("in/a.json", '[\n{"a":1},{"a":2},\n\n{\n"a":3}]\n')
    ask(place, 'file_stream("in", { format = "json" }):named("things")')
    jobs.run_once(place).exits(0)
    place_of = {"source": "things", "file": "in/a.json"}
    check_equal(rows_of(place), [[1, {**place_of, "line": 2, "offset": 2}],
                                 [2, {**place_of, "line": 2, "offset": 10}],
                                 [3, {**place_of, "line": 4, "offset": 20}]], "rows")


def test_lines_of_clients_know_their_connection(place):
    ask(place, 'listen("tcp://127.0.0.1:0")', 'batch = "100ms"')
    running = place.start("run", "job.lua")
    running.wait_for_text(r"listening on tcp://\S+:\d+\n")
    port = int(re.findall(r"listening on tcp://\S+:(\d+)\n", running.err())[-1])
    clients = [socket.create_connection(("127.0.0.1", port)) for _ in range(2)]
    for n in range(100):
        clients[n % 2].sendall(b"%d\n" % (n % 2))
    wait_until(lambda: len(rows_of(place)) == 100, "all lines came")
    for client in clients:
        client.close()
    running.signal(15).wait().exits(0)
    check_equal({(row[0], row[1]["client"]) for row in rows_of(place)}, {("0", 1), ("1", 2)}, "clients")


def test_a_batch_has_no_origin(place):
    place.write("job.lua", """
local mill = require "tidemill"
local job = mill.job("job")
job:queue_stream { { 1 } }:for_each_batch(function() mill.origin() end)
return job
""")
    end = jobs.run_once(place).exits(1)
    check("mill.origin: there is no record here; call it in an operator's function" in end.err, end.err)
