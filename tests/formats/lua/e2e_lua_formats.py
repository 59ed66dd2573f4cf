"""mill.format and frames: Python makes the bytes, and each payload must come out once."""
import gzip
import os
import random
import socket
import struct

import pytest

import inlet
import jobs
import oracle
from harness import DEBUG, check, check_equal, wait_until
from test_webhooks import post


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


HEADS = {
    "length = 'varint'": varint, "size = 5": lambda n: b"", "length = 1": struct.Struct("B").pack,
    "length = 2, order = 'little'": struct.Struct("<H").pack,
    "length = 4": struct.Struct(">I").pack,
}
FOUR = "length = 4"


def form(frame, decode="return mill.hex.encode(s)"):
    return (f"format = mill.format {{ name = 'hex', frame = {{ {frame} }}, "
            f"decode = function(s) {decode} end, "
            "encode = function(v) return mill.hex.decode(v) end }")


def sample(frame, count):
    """@return the bytes, and their rows. The first payload begins like UTF-16"""
    chance = random.Random(count)
    sizes = [5] if "size" in frame else [0, 1, 2, 3, 4, 5, 6, 200]
    payloads = [b"\xff\xfea\0\n"] + [chance.randbytes(chance.choice(sizes)) for _ in range(count)]
    return b"".join(HEADS[frame](len(p)) + p for p in payloads), [p.hex() for p in payloads]


def check_reasons(place, *wanted):
    reasons = [letter["reason"].decode() for letter in jobs.letters_of(place)]
    check(len(reasons) == len(wanted) and all(map(str.__contains__, reasons, wanted)),
          "dead letters: {}", reasons)


@pytest.mark.gate("size_5")
@pytest.mark.parametrize("frame", HEADS)
def test_frames_of_files_survive_a_kill_and_are_written_back(place, frame):
    data, rows = sample(frame, 60000)
    place.write("in/a", data)
    place.write("in/b.gz", gzip.compress(data + b"\1", 1))
    inlet.write(place, f"file_stream('in', {{ {form(frame)}, max_bytes_per_batch = '280KiB', "
                       f"order = 'name' }}):to_files('out', {{ {form(frame)} }}) --")
    killed = place.run("run", "--once", "job.lua", program=DEBUG, may_die=True,
                       env={"TIDEMILL_FAILPOINT": "commit_after_write:kill@2"})
    check(killed.code < 0, "it was not killed: {}", killed.err)
    place.run("run", "--once", "job.lua").exits(0)
    check_equal(b"".join(p.read_bytes() for p in sorted((place / "out").glob("part*"))), data * 2,
                f"the bytes of {2 * len(rows)} frames")
    check_reasons(place, "ends within a frame")


@pytest.mark.parametrize("source", ["stdin {", "program { 'cat', 'data',"])
def test_frames_come_through_a_pipe(place, source):
    data, rows = sample("size = 5", 60000)
    place.write("data", data + b"abcd")
    inlet.write(place, f"{source} {form('size = 5')}, max_records_per_batch = 25000 }}",
                "allow = { 'os' }")
    with open(place / "data", "rb") as file:
        place.run("run", "--once", "--jit", "off", "job.lua", stdin=file).exits(0)
    check_equal(inlet.rows(place), rows, "rows")
    check_reasons(place, "within a frame")


def test_frames_wait_for_their_rest_between_two_runs(place):
    inlet.write(place, f"file_stream('in', {{ {form('size = 2')} }})")
    place.write("in/a", b"aabbc")
    first = place.run("run", "--once", "job.lua").exits(0)
    place.append("in/a", b"cdd")
    place.run("run", "--once", "job.lua").exits(0)
    check_equal(inlet.rows(place), ["6161", "6262", "6363", "6464"], "rows")
    first.says("ends within a record")


@pytest.mark.gate("cut_off")
@pytest.mark.parametrize("way_on", ["another frame", "cut off"])
def test_frames_of_a_file_with_a_wrong_length_are_not_lost(place, way_on):
    inlet.write(place, f"file_stream('in', {{ {form(FOUR)} }})")
    place.write("in/a", b"\0\0\0\0\1\0\0\0a")
    place.run("run", "--once", "job.lua").exits(3).says("in/a", "at byte 4", "--skip-file")
    if way_on == "cut off":
        os.truncate(place / "in/a", 4)
    else:
        little = form(FOUR + ", order = 'little'")
        inlet.write(place, f"file_stream('in', {{ {little} }})")
    place.run("run", "--once", "job.lua").exits(0)
    check_equal(inlet.rows(place), [""] if way_on == "cut off" else ["", "61"], "rows")


PIPES = {"stdin": "stdin {", "program": "program { 'cat', 'data',",
         "endless": "program { 'sh', '-c', 'while cat data; do sleep 0.1; done',"}


@pytest.mark.quick("program")
@pytest.mark.gate("stdin")
@pytest.mark.parametrize("source", PIPES)
def test_frames_of_a_pipe_end_with_an_error_at_a_wrong_length(place, source):
    data, rows = sample(FOUR, 3000)
    place.write("data", data + b"text" + data)
    inlet.write(place, f"{PIPES[source]} {form(FOUR)} }}", "allow = { 'os' }")
    with open(place / "data", "rb") as file:
        place.run("run", "--once", "job.lua", stdin=file).exits(1).says("the frames before it")
    check_equal(inlet.rows(place), rows, "rows")


def test_frames_that_begin_like_gzip_are_reported_and_a_program_reads_them(place):
    place.write("in/a", b"\x1f\x8b\x08\0" * 9)
    inlet.write(place, f"file_stream('in', {{ {form('size = 4')} }})")
    place.run("run", "--once", "job.lua").exits(1).says("in/a is not a valid .gz")
    inlet.write(place, f"program {{ 'cat', 'in/a', {form('size = 4')} }}", "allow = { 'os' }")
    place.run("run", "--once", "job.lua").exits(0)
    check_equal(inlet.rows(place), ["1f8b0800"] * 9, "rows")


def test_frames_of_clients_do_not_mix_and_a_wrong_length_ends_only_its_connection(place):
    inlet.write(place, f"listen('tcp://127.0.0.1:0', {{ {form(FOUR)} }})"
                       ":map(function(v) return { mill.origin().client, v } end)")
    running = inlet.start(place)
    data, rows = sample(FOUR, 300)
    address = "127.0.0.1", running.port
    with socket.create_connection(address) as good, socket.create_connection(address) as bad:
        for at in range(0, len(data), 7):
            good.sendall(data[at:at + 7])
            bad.sendall(data[at:at + 7])
        bad.sendall(b"text")
        check_equal(bad.recv(1), b"", "the end of the connection")
        good.sendall(struct.pack(">I", 10**6) + bytes(10**6))
        inlet.finish(place, running, 2 * len(rows) + 1)
    check_equal([[v for client, v in inlet.rows(place) if client == n] for n in (1, 2)],
                [rows + ["00" * 10**6], rows], "rows")
    check_reasons(place, "above 8 MiB")


@pytest.mark.parametrize("source", ["file_stream('in'", "listen('http://127.0.0.1:0/hooks'"])
def test_frames_that_decode_fails_on_are_retried_after_a_reload(place, source):
    def save(decode):
        inlet.write(place, f"{source}, {{ {form('length = 1', decode)} }})")

    def send(data):
        if "listen" in source:
            check_equal(post(running, data), 200, "the status")
        else:
            place.append("in/a", data)
    place.write("in/a", b"")
    save("return (string.unpack('>I3', s))")
    running = inlet.start(place) if "listen" in source else place.start("run", "job.lua")
    unfinished = b"" if "listen" in source else b"\3\0"
    send(b"\2\xff\n" + b"\3\0\0\1" * 99 + unfinished)
    wait_until(lambda: inlet.rows(place) == [1] * 99 and jobs.letters_of(place), "rows")
    check_equal(jobs.letters_of(place)[0]["record"], b"\xff\n", "the letter's bytes")
    listed = place.run("errors", "job").out
    check(b"in/a:" not in listed, "a frame has no line number: {}", listed)
    save("error('always')")
    place.run("reload", "job").exits(1).says("100 of 100 records", "the format hex")
    save("return (string.unpack('>I' .. #s, s))")
    check(b"65290" in place.run("diff", "job").out, "diff does not show the new row")
    place.run("reload", "job").exits(0)
    place.run("retry", "job").exits(0)
    send(b"\3\0\0\3".removeprefix(unfinished))
    inlet.finish(place, running, 101)
    check_equal(inlet.rows(place), [1] * 99 + [65290, 3], "rows")
    check_equal(oracle.dead_letters(place / ".tidemill/job"), [], "dead letters")


@pytest.mark.quick
def test_frames_are_cut_from_the_messages_of_a_test(place):
    place.write("job.lua", r"""local mill = require "tidemill"
        local job = mill.job("job", { max_error_ratio = 1 })
        local format = mill.format { name = "n", frame = { length = 1 },
           decode = function(s) return { n = #s } end,
           encode = function(e) return ("\n"):rep(e.n) end }
        local read = job:kafka { brokers = "127.0.0.1:1", topics = "t", key = "text",
           format = format }
        read:filter(function(k) return k ~= "many" end):to_stdout()
        read:count():to_files("counts")
        job:test("cuts", function(t)
           t:input({ "a", "\1x\0\2yy" }, { "many", ("\0"):rep(20000) }, { "b", { n = 3 } }, { "c" })
           t:advance()
           t:expect({ { "a", { n = 1 } }, { "a", { n = 0 } }, { "a", { n = 2 } },
              { "b", { n = 3 } }, { "c", mill.null } }, 1)
           t:expect({ 20005 }, 2)
        end)
        return job""")
    result = place.run("test", "job.lua")
    check(result.code == 0, "{} {}", result.out, result.err)
