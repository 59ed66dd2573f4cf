"""The records in a payload, and a job that reads what it publishes."""
import bz2
import gzip
import json
import lzma
import subprocess
import zlib

import pytest

import inlet
import oracle
from harness import Place, check, check_equal
from mosquitto import Broker, Reachable, finish, start, stats, wait_for_row, write

WITH_TOPIC = ":map(function(e) return {mill.origin().topic, e.n} end)"


def zstd(data: bytes) -> bytes:
    return subprocess.run(["zstd", "-c"], input=data, capture_output=True, check=True).stdout


def letters(place: Place) -> list[bytes]:
    return [letter["reason"] for letter in oracle.dead_letters(place / ".tidemill/job")]


def test_arrays_packed_payloads_and_nuls_give_their_records(place: Place, broker: Reachable) -> None:
    def array(records: list[dict[str, object]]) -> bytes:
        return json.dumps(records).encode()
    forms = [
        array, lambda r: json.dumps(r, indent=2).encode(), lambda r: array(r) + b"\n\0\0",
        lambda r: b"\xef\xbb\xbf" + array(r), lambda r: "".join(map(json.dumps, r)).encode(),
        lambda r: "\r\n".join(map(json.dumps, r)).encode() + b"\0",
        lambda r: gzip.compress(array(r) + b"\0") + b"\0",
        *(lambda r, pack=pack: pack(array(r))
          for pack in (gzip.compress, zlib.compress, lzma.compress, bz2.compress, zstd))]
    write(place, broker, "format = 'json', max_records_per_batch = 700", WITH_TOPIC)
    wanted: list[list[object]] = []
    for count in 0, 1, 3, 300:
        running = start(place)
        for i, form in enumerate(forms):
            numbers = range(len(wanted), len(wanted) + count)
            payload = form([{"n": n, "in": [{"n": "}\n]"}]} for n in numbers]) if count else b"[ ]"
            broker.publish(f"t/{i}", payload)
            wanted += [[f"t/{i}", n] for n in numbers]
        inlet.finish(place, running, len(wanted)).says_not("failed", "several lines")
    check_equal(inlet.rows(place), wanted, "rows")


def test_a_payload_may_have_several_frames_or_influx_lines(place: Place) -> None:
    broker = Broker(place)
    frames = "mill.format {name = 'n', frame = {size = 2}, decode = mill.hex.encode}"
    for form, then, payload, last in [
            (frames, "", b"\x1f\x8b\x08\n\0\0\1", "0000"),
            ("'influx'", ":map(function(e) return e.fields.n end)", b"m n=1i\r\n\nm n=2i\n", 2)]:
        write(place, broker, f"format = {form}", then)
        running = start(place)
        broker.publish("t/a", payload)
        finish(place, running, last).says_not("several lines")
    check_equal(inlet.rows(place), ["1f8b", "080a", "0000", 1, 2], "rows")
    check_equal([b"within a frame" in reason for reason in letters(place)], [True], "letters")


def test_a_bad_item_or_payload_costs_only_itself(place: Place) -> None:
    broker, bomb = Broker(place), b" " * (2**24 + 1)
    write(place, broker, "format = 'json'", ":map(function(e) return e.n end)")
    running = start(place)
    broker.publish("t", '[{"n":1}, 7, {"n":2}]', '[{"n":8}, {"n"', '{"a":\n{"n":9}\n{"n":9}',
                   gzip.compress(b'{"n":9}')[:-3], gzip.compress(bomb), zlib.compress(bomb),
                   "[%s{}]" % ("{}," * 2**20), gzip.compress(b'{"n":3}'.ljust(2**23)))
    finish(place, running, 3)
    check_equal(inlet.rows(place), [1, 2, 3], "rows")
    reasons = letters(place)
    causes = b"cut off", b"when it is unpacked", b"each with its topic"
    check_equal([len(reasons), *(sum(cause in r for r in reasons) for cause in causes)],
                [7, 1, 2, 1], f"dead letters {reasons}")


def test_msgpack_gives_its_records_too(place: Place) -> None:
    def item(n: int) -> bytes:
        return b"\x81\xa1n%c" % n
    broker = Broker(place)
    write(place, broker, "format = 'msgpack'", ":map(function(e) return e.n end)")
    running = start(place)
    broker.publish("t", item(0), item(0) + b"\0", b"\x92" + item(1) + item(0) + b"\0", b"\x90",
                   item(2) + item(3), b"\x93\x07" + item(4) + b"\0", b"\x92\1\2",
                   b"\x93" + item(9) * 2, item(9) + item(9)[:-1], b"\x91" + item(9) * 2,
                   gzip.compress(b"\xdc\0\2" + item(5) + item(6)))
    finish(place, running, 6)
    check_equal(inlet.rows(place), [0, 0, 1, 0, 2, 3, 4, 5, 6], "rows")
    check_equal(len(letters(place)), 6, "dead letters: two items, and four payloads")


def test_messages_that_fill_several_records_of_the_log_count_once(place: Place) -> None:
    broker = Broker(place)
    write(place, broker, "lines = true", ":map(function(v) return tonumber(v) end)")
    inlet.finish(place, start(place), 0)
    broker.publish("t", *(gzip.compress(b"%d" % n + b" " * 2**22) for n in range(12)))
    finish(place, start(place), 11)
    check_equal(inlet.rows(place), list(range(12)), "rows")


LINES = {
    "": (b"a\r\n\nb\n\0", ["a", "b"]),
    "format = 'logfmt'": (gzip.compress(b"n=1\nn=2"), [{"n": "1"}, {"n": "2"}]),
    "format = 'csv', columns = {'n'}, encoding = 'utf-16le'":
        ("北\n2\0".encode("utf-16le"), [{"n": "北"}, {"n": "2"}]),
    "format = 'json'": (b'{"n":\n{"n":1}\n{"n":2}', [{"n": 1}, {"n": 2}]),
}


@pytest.mark.parametrize("form", LINES)
def test_each_line_can_be_a_record(place: Place, broker: Reachable, form: str) -> None:
    payload, rows = LINES[form]
    write(place, broker, "lines = true, " + form)
    running = start(place)
    broker.publish("t", payload, payload)
    inlet.finish(place, running, 4).says_not("several lines")
    check_equal(inlet.rows(place), rows * 2, "rows")


@pytest.mark.parametrize("choice", ["", "false", "true"])
def test_a_text_keeps_its_bytes_and_the_options_are_named(place: Place, choice: str) -> None:
    broker, names = Broker(place), ("unpack", "trim_nul", "lines")
    payloads = [b"80", b"x^2", b"21.5\0", b"a\nb", gzip.compress(b"c"), b"22\0"]
    write(place, broker, "".join(f"{name} = {choice}, " for name in names if choice),
          ":map(function(v) return {v:byte(1, -1)} end)")
    running = start(place)
    broker.publish("t", *payloads)
    wanted = [b"80", b"x^2", b"21.5", b"a", b"b", b"c", b"22"] if choice == "true" else payloads
    wait_for_row(place, running, list(wanted[-1]))
    check_equal("an option (see the log): 4" in stats(place), not choice, stats(place))
    said = inlet.finish(place, running, len(wanted)).err
    check_equal([bytes(row) for row in inlet.rows(place)], wanted, "rows")
    check_equal([said.count(f"{name} = true") for name in names], [int(not choice)] * 3, said)


def test_a_topic_that_a_function_chooses_is_named_if_the_job_reads_it(place: Place) -> None:
    broker = Broker(place)
    source = f"mqtt{{url = '{broker.url}', topics = {{'in', 't/+/c', '$share/g/u/#'}}}}"
    inlet.write(place, f"{source}:filter(function() return mill.origin().topic == 'in' end)"
                f":to_mqtt{{url = '{broker.url}', format = 'text', "
                "topic = function(v) return v end}\n"
                f"job:mqtt{{url = '{broker.url}', topics = 'later'}}")
    running = start(place)
    running.wait_for_text("(?s)subscribed at.*subscribed at")
    broker.publish("in", "t/b", "t/b/c/d", "uu", "u", "t/b/c", "later")
    wait_for_row(place, running, "later")
    running.wait_for_text("to_mqtt .* publishes to u, and the job subscribes")
    check(inlet.finish(place, running, 0).err.count("publishes to") == 1, running.err())
