"""What the job reads and writes is compared with what another client publishes and finds."""
import json
import re
import subprocess

import pytest

from certificates import Authority
from connected import Connected
from harness import SLOW, check_equal
from jetstream import Nats


def reader(place, nats, options=""):
    return Connected(place, f'job:nats {{ url = "{nats.url}", stream = "IN", pull_wait = "100ms", '
                     f'{options} }}:to_files("out")')


def figure(job, name):
    found = re.search(name + r'\D{1,20}(\d+)', job.place.run("stats", "job").out.decode())
    return found and int(found[1])


def numbered(*bounds):
    return [{"n": n} for n in range(*bounds)]


def test_a_stream_is_copied_through_kills_and_a_restart_of_the_server(place):
    nats = Nats(place).create("IN").create("OUT", duplicate_window=3600 * 10**9)
    job = Connected(place, f"""job:nats {{ url = "{nats.url}", stream = "IN" }}
        :to_nats {{ url = "{nats.url}", stream = "OUT", subject = "out.a", max_rows = 5 }}""").start()
    sent = []
    for number in range(30 if SLOW else 5):
        more = numbered(2**63 + len(sent), 2**63 + len(sent) + 400)
        nats.publish("in.a", more)
        job.wait_until(lambda: nats.state("OUT")["messages"] > len(sent), "it is sending")
        sent += more
        if number % 5 == 2:
            nats.stop()
            nats.start()
        else:
            job.kill_and_start(number)
    job.running.kill()
    job.once().exits(0).says_not("warning")
    check_equal([json.loads(data) for _, data in nats.messages("OUT")], sent, "messages")


def test_removed_messages_are_counted(place):
    nats = Nats(place).create("IN", max_msgs=5)
    job = reader(place, nats)
    nats.publish("in.a", numbered(7))
    job.once().exits(0).says_not("warning")
    nats.publish("in.a", numbered(7, 15))
    nats.api("STREAM.MSG.DELETE.IN", seq=13)
    job.once().exits(0).says("removed 4 messages after number 7")
    nats.publish("in.a", numbered(2))
    nats.api("STREAM.PURGE.IN")
    job.once().exits(0).says("removed 2 messages after number 15")
    job.once().exits(0).says_not("warning")
    check_equal([row["n"] for row in job.rows()], [2, 3, 4, 5, 6, 10, 11, 13, 14], "rows")


@pytest.mark.parametrize("count", (0, 2, 9))
def test_a_stream_that_is_made_again_is_read_from_its_start(place, count):
    nats = Nats(place).create("IN")
    job = reader(place, nats)
    nats.publish("in.a", numbered(5))
    job.once().exits(0)
    nats.api("STREAM.DELETE.IN")
    nats.create("IN").publish("in.a", numbered(5, 5 + count))
    job.start().running.wait_for_text("made again or restored since message 5")
    nats.publish("in.a", numbered(5 + count, 20))
    job.wait_for_rows(20)
    nats.api("STREAM.DELETE.IN")
    nats.create("IN").publish("in.a", numbered(20, 22))
    job.wait_for_rows(22)
    check_equal(job.rows(), numbered(22), "rows")


def test_an_edited_stream_is_not_taken_for_a_new_one(place):
    nats = Nats(place).create("IN")
    job = reader(place, nats)
    for number in range(3):
        nats.publish("in.a", [{"n": number}])
        job.once().exits(0).says_not("warning")
        nats.api("STREAM.UPDATE.IN", name="IN", subjects=["in.>"], max_msgs=100 + number)
        nats.stop()
        nats.start()
    check_equal(job.rows(), numbered(3), "rows")


def test_a_filter_with_metadata_from_the_latest_message(place):
    nats = Nats(place).create("IN", max_msgs=6)
    job = reader(place, nats, 'subject = "in.*.a", start = "latest", metadata = true')
    nats.publish("in.old.a", [0])
    job.once().exits(0)
    nats.publish("in.x.a", [b'{\r\n"a": 1}', b'1,"subject":"b"', b""])
    for _ in range(4):
        nats.publish("in.x.b", range(3))
        job.once().exits(0).says_not("warning")
    check_equal([(row["subject"], row["sequence"], row["value"]) for row in job.rows()],
                [("in.x.a", 2, {"a": 1}), ("in.x.a", 3, '1,"subject":"b"'), ("in.x.a", 4, "")], "rows")
    job.start()
    for sequence in (21, 26):
        nats.publish("in.x.b", range(5))
        job.wait_until(lambda: figure(job, "sequence") == sequence, "it passes them")
    job.stop().says_not("warning")


def test_large_many_and_wrong_payloads(place):
    nats = Nats(place).create("IN")
    sent = numbered(2100) + [{"text": "x" * 1000000}] * 4
    nats.publish("in.a", [b"MSG a 1 2\r\nPING\r\n", *sent])
    job = reader(place, nats)
    job.once().exits(0)
    check_equal((job.rows(), len(job.dead_letters())), (sent, 1), "rows and dead letters")


def test_a_server_that_limits_pulls_is_read(place):
    nats = Nats(place, limits="max_request_batch: 3").create("IN")
    nats.publish("in.a", numbered(10))
    job = reader(place, nats)
    job.once().exits(0).says_not("warning")
    check_equal(job.rows(), numbered(10), "rows")


def test_a_message_that_no_pull_can_take_is_named(place):
    nats = Nats(place, "max_payload: 4MB").create("IN")
    nats.publish("in.a", ["x" * 3500000])
    nats.stop()
    nats.settings = nats.settings.replace("4MB", "1MB")
    nats.start()
    reader(place, nats).once().exits(1).says("gives no messages", "max_payload")


def test_a_new_stream_is_noticed_before_the_first_message(place):
    nats = Nats(place).create("IN")
    nats.publish("in.a", numbered(2))
    job = reader(place, nats, 'start = "latest"')
    job.once().exits(0).says_not("warning")
    nats.api("STREAM.DELETE.IN")
    nats.create("IN").publish("in.a", numbered(2, 5))
    job.once().exits(0).says("made again")
    check_equal(job.rows(), numbered(2, 5), "rows")


@pytest.mark.gate
def test_a_repeated_header_keeps_its_values(place):
    nats = Nats(place).create("IN")
    nats.ask([("in.a", b"1")], b"NATS/1.0\r\nA: b\r\nA: c\r\n\r\n")
    job = reader(place, nats, "metadata = true")
    job.once().exits(0)
    check_equal([row["headers"] for row in job.rows()], [{"A": "b, c"}], "headers")


FORMATS = {
    'format = "text", lines = true': ([b"a\r\nb\n", b"", b"c\rd"], ["a", "b", "c\rd"]),
    'format = mill.format { name = "bytes", frame = "message", decode = mill.hex.encode }':
        ([b"\0\r\n\xff", b"\n"], ["000d0aff", "0a"]),
}


@pytest.mark.parametrize("options", FORMATS)
def test_payloads_that_are_not_json(place, options):
    nats, (payloads, rows) = Nats(place).create("IN"), FORMATS[options]
    nats.publish("in.a", payloads)
    job = reader(place, nats, options)
    job.once().exits(0).says_not("warning")
    check_equal(job.rows(), rows, "rows")


def test_a_withdrawal_is_a_null(place):
    nats = Nats(place).create("OUT")
    job = Connected(place, f"""events:key_by("k"):map_values("n"):latest()
        :filter(function(_, n) return n < 2 end)
        :to_nats {{ url = "{nats.url}", stream = "OUT", subject = function(k) return "out." .. k end }}""")
    for n in (1, 2):
        job.feed([{"k": "a", "n": n}]).once().exits(0)
    check_equal(nats.messages("OUT"), [("out.a", b"1"), ("out.a", b"null")], "messages")


def test_a_repair_publishes_on_request(place):
    nats = Nats(place).create("OUT")
    output = f':to_nats {{ url = "{nats.url}", stream = "OUT", subject = "out.a" }}'
    job = Connected(place, 'events:map("a")' + output).feed([{"a": 1, "b": 2}])
    job.once().exits(0)
    job.edit('events:map("b")' + output)
    place.run("reload", "job", "--since", "all", "--yes", "--resend", "to_nats").exits(0)
    job.once().exits(0)
    check_equal([data for _, data in nats.messages("OUT")], [b"1", b"2"], "messages")


def test_a_decimal_keeps_its_digits(place):
    nats = Nats(place).create("OUT")
    Connected(place, f"""events:map(function(e) return {{ v = mill.decimal(e.v) }} end)
        :to_nats {{ url = "{nats.url}", stream = "OUT", subject = "out.a" }}"""
              ).feed([{"v": "123456789012345678.90"}]).once().exits(0)
    check_equal(nats.messages("OUT"), [("out.a", b'{"v":123456789012345678.90}')], "messages")


def test_a_work_queue_is_left_alone(place):
    nats = Nats(place).create("IN", retention="workqueue")
    reader(place, nats).once().exits(1).says('the retention "limits"')


@pytest.mark.gate
def test_rows_that_cannot_be_published_stop_no_others(place):
    nats = Nats(place, """max_payload: 4096
        authorization { timeout: 120, users = [{ user: mill, password: "pass-word",
            permissions: { publish: { deny: "out.denied" } } }] }""",
                {"user": "mill", "pass": "pass-word"}).create("OUT", max_msg_size=1000)
    job = Connected(place, f"""events:key_by("s"):map_values("v"):to_nats {{ url = "{nats.url}",
        user = "mill", password = mill.secret("P"), stream = "OUT", format = "text",
        subject = function(s) return s end }}""", P="pass-word")
    good = [("out.a", "a\r\nPUB out.b 0\r\n\r\n"), ("out.é", "")]
    wrong = [(s, "x") for s in ("out.a 0\r\n\r\nPUB out.b", "out.*", "$JS.API.STREAM.DELETE.OUT")]
    refused = [("other", "x"), ("out.denied", "x"), ("out.denied", "y"), ("out.a", "x" * 2000),
               ("out.a", "x" * 5000)]
    job.feed({"s": s, "v": v} for s, v in good[:1] + wrong + refused + good[1:]).once().exits(0)
    check_equal(nats.messages("OUT"), [(s, v.encode()) for s, v in good], "messages")
    check_equal((len(job.dead_letters()), len(job.refused())), (3, 5), "dead and refused rows")


def test_a_full_stream_makes_pairs_wait_and_a_fresh_job_has_new_ids(place):
    nats = Nats(place).create("OUT", max_msgs=1, discard="new")
    job = Connected(place, f"""events:key_by("n"):map_values("n")
        :to_nats {{ url = "{nats.url}", stream = "OUT", subject = "out.a" }}""").feed(numbered(3))
    job.start().running.wait_for_text("maximum messages")
    job.running.kill()
    nats.api("STREAM.UPDATE.OUT", name="OUT", subjects=["out.>"])
    job.once().exits(0)
    job.once("--fresh").exits(0)
    check_equal([data for _, data in nats.messages("OUT")], [b"[0,0]", b"[1,1]", b"[2,2]"] * 2, "rows")


def test_tls_and_a_token(place):
    token, authority = 'a "s3cret" token', Authority(place)
    nats = Nats(place, f"""authorization {{ token: '{token}', timeout: 120 }}
        tls {{ cert_file: server.pem, key_file: server.key, ca_file: ca.pem, verify: true,
               timeout: 120 }}""", {"auth_token": token}, authority.context("client")).create("IN")
    nats.publish("in.a", numbered(2))
    job = reader(place, nats, """token = mill.secret("T"), ca_file = "ca.pem",
        certificate_file = "client.pem", key_file = "client.key" """)
    job.env["T"] = "wrong s3cret"
    job.once().exits(1).says("Authorization Violation").says_not("s3cret")
    job.env["T"] = token
    job.once().exits(0)
    check_equal(job.rows(), numbered(2), "rows")
    reader(place, nats).once().exits(1).says("certificate")


def test_tls_is_not_given_up(place):
    nats = Nats(place).create("IN")
    nats.url = nats.url.replace("nats:", "tls:")
    reader(place, nats).once().exits(1).says("has no TLS")


KIT = """
local function new_stream(net)
   local socket = net.tcp { host = "127.0.0.1", port = PORT }
   socket:write 'CONNECT {"verbose":false}\\r\\nSUB answer 1\\r\\n'
   local function ask(subject, body)
      socket:write(("PUB %s answer %d\\r\\n%s\\r\\n"):format(subject, #body, body))
      repeat until socket:line():find("^MSG")
      return mill.json.decode(socket:line())
   end
   ask("$JS.API.STREAM.DELETE.S", "")
   ask("$JS.API.STREAM.CREATE.S", '{"name":"S","subjects":["s"],"storage":"memory"}')
   return ask
end
local url, rows = "nats://127.0.0.1:PORT", { '{"n":1}', '{"n":2}', '{"n":3}' }
"""
ROLES = {
    "source": """job:nats { url = url, stream = "S", pull_wait = "2ms" }:to_stdout()
        job:test("kit", function(t) t:connector { reads = rows, patience = "1m", server = function(net)
           local ask, later = new_stream(net), { rows[3] }
           ask("s", rows[1])
           ask("s", rows[2])
           return { more = function() return later[1] and ask("s", table.remove(later)) ~= nil end }
        end } end)""",
    "output": """events:to_nats { url = url, stream = "S", subject = "s", format = "text" }
        job:test("kit", function(t) t:connector { sends = rows, stores = rows, server = function(net)
           local ask = new_stream(net)
           return { stored = function()
              local found = {}
              for i = 1, ask("$JS.API.STREAM.INFO.S", "").state.last_seq do
                 local answer = ask("$JS.API.STREAM.MSG.GET.S", mill.json.encode { seq = i })
                 found[i] = mill.base64.decode(answer.message.data)
              end
              return found
           end }
        end } end)""",
}


@pytest.mark.parametrize("role", ROLES)
def test_it_passes_the_kit(place, role):
    nats = Nats(place)
    Connected(place, KIT.replace("PORT", str(nats.port)) + ROLES[role]).passes_the_kit()


def test_protobuf_is_written_and_read(place):
    place.write("a.proto", 'syntax = "proto3"; message A { string name = 1; }')
    subprocess.run(["protoc", "-oa.desc", "a.proto"], cwd=place.folder, check=True)
    nats = Nats(place).create("OUT")
    options = f"""url = "{nats.url}", stream = "OUT", format = "protobuf",
        message = mill.protobuf("a.desc", "A")"""
    job = Connected(place, f'events:to_nats {{ subject = "out.a", {options} }}')
    job.feed([{"name": "x"}]).once().exits(0)
    check_equal(nats.messages("OUT"), [("out.a", b"\n\x01x")], "messages")
    job = Connected(place, f"job:nats {{ {options} }}:to_stdout()")
    check_equal(job.once().exits(0).out, b'{"name":"x"}\n', "rows")
