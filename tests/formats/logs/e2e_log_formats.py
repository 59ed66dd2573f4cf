"""The formats logfmt and syslog, and the fields that a server adds to an access log: records are
what Python wrote into the lines."""
import calendar
import gzip
import json
import os
import random

import pytest

import jobs
import oracle
import syslog_headers
from harness import check_equal


def read(place, options, text, body=""):
    """@return the result of the run, and the rows"""
    if text is not None:
        place.write("in/a.log", text)
    place.write("job.lua", 'local job = require("tidemill").job("job", { max_error_ratio = 1 })\n'
                f'job:file_stream("in", {{ {options} }}){body}:to_files("out")\nreturn job\n')
    result = jobs.run_once(place, "job.lua", "--fresh").exits(0)
    rows = [json.loads(line) for line in oracle.part_bytes(place / "out").splitlines()]
    (place / "out").rename(place.new_path("out"))
    return result, rows


def by_fields(*names):
    return f":map(function(e) return {{ {', '.join(f'{n} = e.{n}' for n in names)} }} end)"


def test_logfmt_has_its_keys_in_any_order(place):
    chance, lines, records = random.Random(1), [], []
    for n in range(2000):
        record = {key: "".join(chance.choices('ab =\\"\n\té🌊', k=chance.randrange(5)))
                  for key in chance.sample(["a", "b", "msg"], chance.randrange(4))}
        pairs = [f"{key}={value if value.isalnum() or not value else json.dumps(value, ensure_ascii=n % 2)}"
                 for key, value in record.items()] + [f"n={2**60 + n}"] + ["on"] * (n % 2)
        lines.append(chance.choice([" ", "  ", "\t"]).join(chance.sample(pairs, len(pairs))) + "\n")
        records.append({**record, "n": 2**60 + n, **({"on": True} if n % 2 else {})})
    for body in ("", by_fields("a", "b", "msg", "n", "on")):
        _, rows = read(place, 'format = "logfmt", types = { n = "number" }', "".join(lines), body)
        check_equal(rows, records, "rows")


@pytest.mark.gate
def test_what_is_not_logfmt_costs_its_line(place):
    _, rows = read(place, 'format = "logfmt", types = { t = "time" }, zone = "Asia/Tokyo"',
                   'panic: boom\na="open\n{"a":1}\nt=soon\n\nt="2024-05-13 09:00" a=1 a=2\n',
                   by_fields("a", "t"))
    check_equal(rows, [{"a": "1", "t": calendar.timegm((2024, 5, 13, 0, 0, 0)) * 1000}], "rows")
    check_equal([letter["reason"].decode() for letter in jobs.letters_of(place)],
                ["not logfmt: the line has no key=value", "not logfmt: at byte 8, expected a closing quote",
                 'not logfmt: at byte 2, expected a =; format = "json" reads JSON', 't: "soon" is no time'],
                "reasons")


@pytest.mark.gate
def test_files_of_syslog_have_the_headers_of_devices(place):
    messages = list(syslog_headers.messages())
    for body in ("", by_fields("host", "app", "time", "message")):
        result, rows = read(place, f'format = "syslog", zone = "{syslog_headers.ZONE}"',
                            "".join(f"{message}\n" for message, _ in messages), body)
        result.says_not("failed")
        for row, (message, wanted) in zip(rows, messages, strict=True):
            check_equal(syslog_headers.meaning(row), wanted, message)


@pytest.mark.gate
def test_a_file_of_syslog_goes_over_new_year(place):
    def ms(*parts):
        return calendar.timegm(parts) * 1000

    text = ('Dec 31 23:59:59 box sshd(pam_unix)[19]: closed\nJan  1 00:00:01 box daemon.warn ntpd: late\n'
            '\tat a.b\n<14>1 - h a - - [o ip="1" ip="2"] hi\n')
    wanted = [
        {"host": "box", "app": "sshd(pam_unix)", "pid": "19", "time": ms(2019, 12, 31, 23, 59, 59),
         "message": "closed"},
        {"facility": "daemon", "severity": "warning", "level": 4, "host": "box", "app": "ntpd",
         "time": ms(2020, 1, 1, 0, 0, 1), "message": "late"},
        {"facility": "user", "severity": "info", "level": 6, "host": "h", "app": "a",
         "data": {"o": {"ip": ["1", "2"]}}, "message": "hi"}]
    check_equal(read(place, 'format = "syslog", year = 2019', text)[1], wanted, "with the option")
    (place / "in/a.log").unlink()
    os.utime(place.write("in/a.log.gz", gzip.compress(text.encode())), (1578000000, 1578000000))
    result, rows = read(place, 'format = "syslog"', None, by_fields(*{*wanted[0], *wanted[2]}))
    check_equal(rows, wanted, "by the file's time")
    result.says("not syslog: the line begins with neither")
    _, rows = read(place, 'format = "syslog", record_begins = "<time:time> box"', None)
    check_equal(rows[1]["message"][:12], "late\n\tat a.b", "lines that are joined")


def test_an_access_log_keeps_what_the_server_adds(place):
    added = ['"-" "curl" 0.125 "10.0.0.1, 10.0.0.2" 502, 200 : 200 more', '"-" "curl" - "-"',
             '"-" "curl" via="a b" uct="0.1" took=2.5', "7", '"-" "curl"']
    text = "".join(f'::1 - - [10/Oct/2000:13:55:36 -0700] "GET / HTTP/1.1" 200 5 {a}\n' for a in added)

    def extras(options):
        rows = read(place, f'format = "access_log", {options}', text)[1]
        return [[row.get(name) for name in ("took", "via", "codes", "rest")] for row in rows]

    check_equal([row[3] for row in extras('extra = {"rest"}')],
                [a.removeprefix('"-" "curl"').strip() or None for a in added], "rest")
    check_equal(extras("extra = {}"), [[None] * 4] * 5, "without any")
    check_equal(extras('extra = { "took", "via", "codes", "rest" }, types = { took = "number" }'),
                [[0.125, "10.0.0.1, 10.0.0.2", "502, 200 : 200", "more"], [None] * 4,
                 [2.5, "a b", None, None], [7, None, None, None], [None] * 4], "by name")


@pytest.mark.gate
def test_a_named_field_of_an_access_log_overwrites_no_unnamed_one(place):
    wanted = {
        "7 rt=1": ["1", "7", None, None],
        "7 8 rt=1 more": ["1", "7", "8", "more"],
        "7 8 x=1": ["7", "1", "8", None],
        "- 8 rt=1": ["1", None, "8", None],
        "7 x=2 rt=1": ["1", "2", "7", None],
        "x=- 7 8": ["7", None, "8", None],
        "rt=1 rt=2 7": ["2", "7", None, None],
    }
    text = "".join(f'::1 - - [10/Oct/2000:13:55:36 -0700] "GET /" 200 5 {a}\n' for a in wanted)
    _, rows = read(place, 'format = "access_log", extra = { "rt", "x", "y", "rest" }', text)
    check_equal([[row.get(name) for name in ("rt", "x", "y", "rest")] for row in rows],
                list(wanted.values()), "fields")


def test_whole_records_of_an_access_log_gain_no_field_unasked(place):
    text = '::1 - - [10/Oct/2000:13:55:36 -0700] "GET / HTTP/1.1" 200 5 "-" "curl" 0.125\n' * 3
    hint = 'extra = {"request_time"} names them'
    result, rows = read(place, 'format = "access_log"', text)
    check_equal(sorted(rows[0]), "agent bytes ip method path protocol request status time".split(),
                "fields")
    check_equal(result.err.count(hint), 1, "hints")
    result, ignored = read(place, 'format = "access_log", extra = {}', None)
    check_equal([ignored, hint in result.err], [rows, False], "with extra = {}")
    result, kept = read(place, 'format = "access_log"', None,
                        ":filter(function(e) return e.rest end)")
    check_equal([kept, hint in result.err], [[{**rows[0], "rest": "0.125"}] * 3, False], "if read")
    _, rests = read(place, 'format = "access_log"', None,
                    ':map(function(e) return { e[("REST"):lower()] } end)')
    check_equal(rests, [["0.125"]] * 3, "by a computed name")


ALB = ('https 2024-05-13T10:00:00.186641Z app/shop/01 2001:db8::7:2817 10.0.0.1:80 0.001 0.048 0.002 '
       '200 201 34 366 "GET https://shop.example:443/cart HTTP/1.1" "curl/8" AES TLSv1.3 arn:group '
       '"Root=1" "shop.example" "arn:cert" 1 2024-05-13T10:00:00.100000Z "waf,forward" "-" "-" '
       '"10.0.0.1:80 10.0.0.2:80" "502 201" "Ambiguous" "UndefinedContentLengthSemantics" TID_1 '
       '"a.example" "/b" "TransformSuccess" "one more"\n')
CLASSIC = '2024-05-13T10:00:00.186641Z old 192.0.2.7:2817 - -1 -1 -1 503 0 0 0 "- - - " "-" - -\n'
NLB = ('tls 2.0 2024-05-13T10:00:00 net/n/1 g3 192.0.2.7:51341 10.0.0.9:443 5 2 98 246 - arn:cert - '
       'AES tlsv12 - n.example h2 h2 "h2","http/1.1" 2024-05-13T09:59:59\n')
TEN = calendar.timegm((2024, 5, 13, 10, 0, 0)) * 1000
SHARED = {"ip": "2001:db8::7", "time": TEN + 186, "method": "GET", "path": "/cart", "status": 200,
          "request": "GET https://shop.example:443/cart HTTP/1.1", "protocol": "HTTP/1.1",
          "bytes": 366, "agent": "curl/8", "host": "shop.example", "port": 443}
OF_ALB = {
    "type": "https", "elb": "app/shop/01", "client_port": 2817, "target_ip": "10.0.0.1",
    "target_port": 80, "request_processing_time": 0.001, "target_processing_time": 0.048,
    "response_processing_time": 0.002, "elb_status_code": 200, "target_status_code": 201,
    "received_bytes": 34, "sent_bytes": 366, "ssl_cipher": "AES", "ssl_protocol": "TLSv1.3",
    "target_group_arn": "arn:group", "trace_id": "Root=1", "domain_name": "shop.example",
    "chosen_cert_arn": "arn:cert", "matched_rule_priority": 1, "request_creation_time": TEN + 100,
    "actions_executed": "waf,forward", "target_port_list": "10.0.0.1:80 10.0.0.2:80",
    "target_status_code_list": "502 201", "classification": "Ambiguous",
    "classification_reason": "UndefinedContentLengthSemantics", "conn_trace_id": "TID_1",
    "transformed_host": "a.example", "transformed_uri": "/b",
    "request_transform_status": "TransformSuccess"}
OF_NLB = {
    "ip": "192.0.2.7", "time": TEN, "bytes": 246, "type": "tls", "version": "2.0", "elb": "net/n/1",
    "listener": "g3", "client_port": 51341, "destination_ip": "10.0.0.9", "destination_port": 443,
    "connection_time": 5, "tls_handshake_time": 2, "received_bytes": 98, "sent_bytes": 246,
    "chosen_cert_arn": "arn:cert", "tls_cipher": "AES", "tls_protocol_version": "tlsv12",
    "domain_name": "n.example", "alpn_fe_protocol": "h2", "alpn_be_protocol": "h2",
    "alpn_client_preference_list": '"h2","http/1.1"', "tls_connection_creation_time": TEN - 1000}


def test_load_balancers_have_all_their_fields(place):
    plain = '::1 - - [13/May/2024:10:00:00 +0000] "-" 408 0\n'
    _, rows = read(place, 'format = "access_log", load_balancer = true', ALB + plain + CLASSIC + NLB)
    check_equal(rows, [
        {**SHARED, **OF_ALB}, {"ip": "::1", "time": TEN, "status": 408, "bytes": 0},
        {"ip": "192.0.2.7", "time": TEN + 186, "request": "- - - ", "status": 503, "bytes": 0,
         "elb": "old", "client_port": 2817, "elb_status_code": 503, "target_status_code": 0,
         "received_bytes": 0, "sent_bytes": 0}, OF_NLB], "rows")


def test_the_fields_of_load_balancers_come_when_they_are_asked_for(place):
    result, rows = read(place, 'format = "access_log"', ALB)
    check_equal((rows, "load_balancer = true" in result.err), ([SHARED], True), "by default")
    _, rows = read(place, 'format = "access_log", extra = { "cipher", "target_processing_time" }', ALB)
    check_equal(rows, [{**SHARED, "cipher": "AES", "target_processing_time": "0.048"}], "with extra")
    _, rows = read(place, 'format = "access_log"', ALB,
                   ':key_by("ip"):summarize_by_key { t = require("tidemill").max('
                   '"target_processing_time") }:values()')
    check_equal(rows, [{"t": 0.048}], "an aggregate")


def test_a_repeated_message_counts_each_time(place):
    lines = [f"May 13 10:00:00 box sshd[1]: {text}\n" for text in
             ("no [root]", "message repeated 9000 times: [ no [root]]", "yes",
              "message repeated 100001 times: [ flood]")]
    options = 'format = "syslog", year = 2024'
    count = ":map(function(e) return e.app .. ' ' .. e.message end):count_by_value()"
    result, rows = read(place, options + ", repeats = true", "".join(lines), count)
    check_equal(sorted(rows), [["sshd no [root]", 9001], ["sshd yes", 1]], "counts")
    check_equal("at most 100000 messages" in result.err, True, "the limit is said")
    result, rows = read(place, options, None, count)
    check_equal((len(rows), "repeats = true" in result.err), (4, True), "without the option")
    check_equal("repeats" in read(place, options + ", repeats = false", None)[0].err, False, "a warning")
    result, _ = read(place, options, "May 13 10:00:00 box last message repeated 2 times\n")
    check_equal("lacks the message" in result.err, True, "the old form is said")
