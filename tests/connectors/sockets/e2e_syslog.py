"""listen("syslog://..."), with logger(1) and Python's logging as senders."""
import logging.handlers
import os
import re
import signal
import socket
import subprocess
import time

import pytest

import inlet
import jobs
import syslog_headers
from harness import check, check_equal, wait_until

URL = "'syslog://127.0.0.1:0'"


def test_syslog_reads_both_forms_over_udp_and_tcp(place):
    inlet.write(place, f"listen({URL}, {{zone = 'Asia/Tokyo'}})")
    running, begin = inlet.start(place), time.time() - 2
    ways = [f"{form} {way}" for form in ("--rfc3164", "--rfc5424")
            for way in ("--udp", "--tcp", "--tcp --octet-count")]
    for way in ways:
        subprocess.run(["logger", "-n", "127.0.0.1", "-P", str(running.port), "-p", "local3.err",
                        "-t", "shop", "--id=77", *way.split(), "--", way],
                       check=True, env={**os.environ, "TZ": "Asia/Tokyo"})
    python = logging.handlers.SysLogHandler(("127.0.0.1", running.port), "local3",
                                            socket.SOCK_STREAM)
    python.emit(logging.makeLogRecord({"msg": "shop[77]: é", "levelname": "ERROR"}))
    inlet.finish(place, running, 7)
    check_equal(sorted(row["message"] for row in inlet.rows(place)), sorted(ways + ["é"]), "texts")
    for row in inlet.rows(place):
        check_equal([row[name] for name in ("facility", "severity", "app", "pid", "sender")],
                    ["local3", "err", "shop", "77", "127.0.0.1"], row["message"])
        check(begin <= row["time"] / 1000 <= time.time(), "a wrong time: {}", row)


def test_syslog_reports_what_it_cannot_take_as_it_is(place):
    inlet.write(place, f"listen({URL}, {{token = 'key', clients = 1}})")
    running = inlet.start(place)
    address = ("127.0.0.1", running.port)
    with socket.create_connection(address) as stranger, socket.create_connection(address) as client:
        client.sendall(b"kez no\n8 key a\n\xe9bkey " + b"x" * 70000 + b"\nkey half")
        check_equal(stranger.recv(1), b"", "the client without the token")
    wait_until(lambda: jobs.letters_of(place), "a dead letter")
    inlet.finish(place, running, 2).says("begin with the token", "longer than 64 KiB", "not UTF-8")
    check_equal([(row["message"], row.get("truncated")) for row in inlet.rows(place)],
                [("a\n\\xe9b", None), ("x" * 65532, True)], "rows")
    check_equal([letter["record"] for letter in jobs.letters_of(place)], [b"half"], "dead letters")


def test_syslog_takes_sizes_before_messages_without_a_priority(place):
    inlet.write(place, f"listen({URL})")
    running, texts = inlet.start(place), ["two\nlines", "404 not found", "last"]
    with socket.create_connection(("127.0.0.1", running.port)) as client:
        client.sendall("".join(f"{len(text)} {text}" for text in texts).encode())
    inlet.finish(place, running, len(texts))
    check_equal([row["message"] for row in inlet.rows(place)], texts, "messages")


def test_syslog_takes_no_header_from_the_text_of_a_program(place):
    inlet.write(place, f"listen({URL})")
    running, begin = inlet.start(place), time.time() - 2
    texts = [f"2024-05-13 10:00:00{rest} started" for rest in (",123 shop", " INFO", " - shop -")]
    with socket.create_connection(("127.0.0.1", running.port)) as client:
        client.sendall("".join(f"<14>{text}\0" for text in texts).encode()
                       + b"<14>May 13 10:00:00 top: %CPU-use is high\n")
    inlet.finish(place, running, len(texts) + 1)
    *rows, top = inlet.rows(place)
    check_equal([(row.get("host"), row["message"], row["time"] / 1000 >= begin) for row in rows],
                [(None, text, True) for text in texts], "rows")
    check_equal([top.get("host"), top.get("app")], [None, "top"], "before a percent sign")


@pytest.mark.gate
def test_syslog_refuses_a_token_that_looks_like_a_size(place):
    inlet.write(place, f"listen({URL}, {{token = mill.secret('T')}})")
    place.run("run", "--once", "job.lua", env={"T": "1234"}).exits(2).says("add a letter")


@pytest.mark.slow
def test_syslog_counts_the_datagrams_that_the_kernel_drops(place):
    inlet.write(place, f"listen({URL}):map(function() return 1 end)")
    running = inlet.start(place).signal(signal.SIGSTOP)
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        for _ in range(1000):
            client.sendto(b"x" * 50000, ("127.0.0.1", running.port))
    running.signal(signal.SIGCONT).wait_for_text("messages over UDP are lost")
    lost = int(re.search(r"(\d+) messages over UDP", running.err())[1])
    inlet.finish(place, running, 1000 - lost)
    check_equal(len(inlet.rows(place)) + lost, 1000, "messages")


def test_syslog_reads_the_headers_of_devices(place):
    inlet.write(place, f"listen({URL}, {{zone = '{syslog_headers.ZONE}'}})")
    running, messages = inlet.start(place), list(syslog_headers.messages())
    with socket.create_connection(("127.0.0.1", running.port)) as client:
        client.sendall(b"<189>7: sw1: 2y10w: %SYS-5-X: up\n3000 rows were left\n"
                       + "".join(f"<188>{message}\n" for message, _ in messages).encode())
    inlet.finish(place, running, len(messages) + 2)
    uptime, digits, *rows = map(syslog_headers.meaning, inlet.rows(place))
    check_equal([uptime[:2], uptime[3], digits[3]], [["sw1", "%SYS-5-X"], "up", "3000 rows were left"],
                "messages without a time")
    for row, (message, wanted) in zip(rows, messages):
        check_equal(row, wanted, message)
