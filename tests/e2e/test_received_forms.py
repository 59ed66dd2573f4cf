"""Input that is received takes `encoding`, and standard input is unpacked like a file."""
import bz2
import gzip
import json
import lzma
import socket
import subprocess
import time

import pytest

import inlet
import jobs
from harness import check, check_equal, wait_until
from test_input_forms import zstd
from test_webhooks import post
from web_server import serve

LINES = ["订单已取消", "plain", "表示 \\ 能"]
TEXT = "".join(line + "\n" for line in LINES)


def piped(place, data, *options):
    with open(place.write("piped", data), "rb") as file:
        return place.run("run", *options, "job.lua", stdin=file)


@pytest.mark.parametrize("name", ["gbk", "utf-16-le", "utf-16"])
def test_standard_input_takes_an_encoding(place, name):
    inlet.write(place, f"stdin{{encoding = '{name.replace('-le', 'le')}'}}")
    piped(place, (TEXT * 30000).encode(name)).exits(0).says_not(jobs.WARNING)
    check_equal(inlet.rows(place), LINES * 30000, "rows")


@pytest.mark.parametrize("name", ["utf-16", "utf-8-sig"])
def test_a_mark_on_standard_input_wins_over_the_encoding(place, name):
    inlet.write(place, "stdin{encoding = 'gbk'}")
    piped(place, TEXT.encode(name)).exits(0).says_not(jobs.WARNING)
    check_equal(inlet.rows(place), LINES, "rows")


def test_a_program_takes_an_encoding(place):
    place.write("data", TEXT.encode("gbk"))
    inlet.write(place, "program{'cat', 'data', encoding = 'gbk'}", "allow = {'os'}")
    jobs.run_once(place).exits(0)
    check_equal(inlet.rows(place), LINES, "rows")


def test_each_client_may_stop_within_a_character(place):
    inlet.write(place, "listen('tcp://127.0.0.1:0', {encoding = 'gbk'})")
    running = inlet.start(place)
    address = ("127.0.0.1", running.port)
    with socket.create_connection(address) as one, socket.create_connection(address) as other:
        one.sendall(b"1\n" + "订单".encode("gbk")[:3])
        wait_until(lambda: inlet.rows(place), "the first line")
        other.sendall("取消\n".encode("gbk"))
        wait_until(lambda: len(inlet.rows(place)) == 2, "the other's line")
        one.sendall("订单\n".encode("gbk")[3:])
        inlet.finish(place, running, 3)
    check_equal(inlet.rows(place), ["1", "取消", "订单"], "rows")


def test_a_server_s_lines_take_an_encoding(place):
    with socket.create_server(("127.0.0.1", 0)) as server:
        port = server.getsockname()[1]
        inlet.write(place, f"socket_text_stream('127.0.0.1', {port}, {{encoding = 'gbk'}})")
        running = place.start("run", "job.lua")
        with server.accept()[0] as peer:
            peer.sendall(TEXT.encode("gbk"))
            inlet.finish(place, running, 3)
    check_equal(inlet.rows(place), LINES, "rows")


def test_syslog_takes_an_encoding(place):
    inlet.write(place, "listen('syslog://127.0.0.1:0', {encoding = 'gbk'})"
                       ":map(function(m) return m.message end)")
    running = inlet.start(place)
    address = ("127.0.0.1", running.port)
    message = "<13>Mar  3 08:00:00 gate vpn: 连接中断".encode("gbk")
    with socket.socket(type=socket.SOCK_DGRAM) as udp, socket.create_connection(address) as tcp:
        udp.sendto(message, address)
        tcp.sendall(b"%d %s" % (len(message), message))
        tcp.sendall("<13>1 2024-03-03T08:00:00Z gate vpn - - - \ufeff连接中断\n".encode())
        inlet.finish(place, running, 3).says_not(jobs.WARNING)
    check_equal(inlet.rows(place), ["连接中断"] * 3, "rows")


# The second byte of 表 in Shift JIS is a backslash.
BODY = json.dumps({"n": "一覧表"}, ensure_ascii=False).encode("cp932")


def test_a_webhook_takes_an_encoding(place):
    inlet.write(place, "listen('http://127.0.0.1:0/hooks', {encoding = 'cp932'})")
    running = inlet.start(place)
    check_equal(post(running, BODY), 200, "status")
    inlet.finish(place, running, 1)
    check_equal(inlet.rows(place), [{"n": "一覧表"}], "rows")


def test_a_webhook_names_the_encoding_of_a_body_that_it_refuses(place):
    inlet.write(place, "listen('http://127.0.0.1:0/hooks')")
    running = inlet.start(place)
    check_equal(post(running, '{"n":"订单已取消"}'.encode("gbk")), 400, "status")
    inlet.finish(place, running, 0).says('encoding = "gb18030"')


@pytest.mark.gate
def test_an_http_stream_takes_an_encoding(place):
    with serve(lambda r: r.answer(200, BODY)) as server:
        inlet.write(place, f"http_stream{{url = '{server.url}', encoding = 'cp932'}}")
        jobs.run_once(place, "job.lua", "--option", "batch=1h").exits(0)
    check_equal(inlet.rows(place), [{"n": "一覧表"}], "rows")


REFUSED = {
    "stdin{encoding = 'ansi'}": 'there is no encoding "ansi"',
    "kafka{brokers = '127.0.0.1:1', topics = 't', format = 'msgpack', encoding = 'gbk'}":
        "not of msgpack",
    "kafka{brokers = '127.0.0.1:1', topics = 't', format = 'avro', encoding = 'gbk'}":
        "not of avro",
}


@pytest.mark.gate
def test_an_encoding_that_cannot_apply_is_refused(place):
    for source, why in REFUSED.items():
        inlet.write(place, source)
        place.run("explain", "job.lua").exits(2).says(why)


# --- packed standard input ------------------------------------------------------------------------

PACKINGS = {"gzip": gzip.compress, "xz": lzma.compress, "bzip2": bz2.compress, "zstd": zstd}
NUMBERS = [str(n) for n in range(60000)]
PLAIN = "\n".join(NUMBERS).encode()


@pytest.mark.parametrize("name", PACKINGS)
def test_standard_input_is_unpacked(place, name):
    pack = PACKINGS[name]
    inlet.write(place, "stdin()")
    piped(place, pack(PLAIN[:1 << 18]) + pack(b"") + pack(PLAIN[1 << 18:]) + bytes(9)).exits(0)
    check_equal(inlet.rows(place), NUMBERS, "rows")


def test_packed_standard_input_may_come_byte_by_byte(place):
    inlet.write(place, "stdin{encoding = 'gbk'}")
    running = place.start("run", "job.lua", stdin=subprocess.PIPE, bufsize=0)
    wait_until(lambda: jobs.data_of(place).exists(), "the job has begun")
    for byte in bz2.compress(TEXT.encode("gbk")):
        running.process.stdin.write(bytes([byte]))
        time.sleep(0.005)
    wait_until(lambda: len(inlet.rows(place)) == 3, "rows before the input ends")
    running.process.stdin.close()
    running.wait().exits(0)
    check_equal(inlet.rows(place), LINES, "rows")


def test_a_text_may_begin_like_a_packing(place):
    inlet.write(place, "stdin()")
    piped(place, b"BZh").exits(0)
    check_equal(inlet.rows(place), ["BZh"], "rows")


@pytest.mark.parametrize("how", ["cut off", "other data"])
def test_packed_standard_input_that_ends_badly_fails_after_its_lines(place, how):
    packed = gzip.compress(PLAIN + b"\n")
    inlet.write(place, "stdin()")
    data = packed[:len(packed) // 2] if how == "cut off" else packed + b"and more\n"
    piped(place, data).exits(1).says(f"compressed with gzip.*{how}")
    rows = inlet.rows(place)
    check(len(rows) > 1000, "only {} rows", len(rows))
    check_equal(rows, NUMBERS[:len(rows)], "rows")
