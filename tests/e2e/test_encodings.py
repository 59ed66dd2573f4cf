"""Text in a wrong encoding is said once and counted, and the advice works when it is followed."""
import json
import re
import socket
import urllib.request

import pytest

import inlet
import jobs
from harness import check, check_equal, wait_until

NAMES = {
    "gbk": ["杭州", "成都"],
    "big5": ["高雄市三民區", "臺中市西屯區"],
    "cp932": ["大阪", "さいたま"],
    "cp949": ["부산", "인천"],
    "cp1251": ["Казань", "Самара"],
    "cp1250": ["Wrocław", "Elbląg"],
    "cp1252": ["Nîmes", "Tromsø"],
}
CHINESE = NAMES["gbk"]


def table(names, head="city,n"):
    return head + "\r\nOslo,1\r\n" + "".join(f"{name},2\r\n" for name in names)


def option(encoding):
    return f'encoding = "{encoding}"' if encoding else ""


def count_city(place, name, encoding=None):
    place.write("job.lua", f"""local job = require("tidemill").job("job")
job:file_stream("in", {{ format = "csv", {option(encoding)} }})
   :filter(function(e) return e.city == "{name}" end):count():to_stdout()
return job""")
    return jobs.run_once(place, "job.lua", "--fresh").exits(0)


def advice_of(result):
    found = re.findall(r'encoding = "(.*?)" most likely', result.err)
    check(len(found) == 1, "not one advice: {}", result.err)
    return found[0]


@pytest.mark.gate("big5", "cp1250")
@pytest.mark.parametrize("encoding", NAMES)
def test_text_that_is_only_compared_gets_advice_that_works(place, encoding):
    names = NAMES[encoding]
    place.write("in/a.csv", table(names).encode(encoding))
    first = count_city(place, names[1]).says("2 records are not UTF-8", r"in/a.csv:3\b", names[0])
    second = count_city(place, names[1], advice_of(first)).says_not("warning")
    check_equal(second.out, b"1\n", "the count")


MISFITS = {
    "GBK as Western": (table(CHINESE * 2 + ["乌鲁木齐"]).encode("gbk"), "windows-1252", '"gb18030"'),
    "UTF-8 as Western": (table(["Nîmes"]).encode(), "windows-1252", "likely UTF-8"),
    "UTF-8 as GBK": (table(CHINESE).encode(), "gbk", "likely UTF-8"),
    "Western as GBK": (table(["Nîmes"]).encode("cp1252"), "gbk", '"windows-1252"'),
    "a cut character": (table(CHINESE).encode("gbk") + b"\xba\xbc\xd6,3\n", "gbk", r"U\+FFFD"),
}


@pytest.mark.gate("GBK_as_Western")
@pytest.mark.parametrize("name", MISFITS)
def test_text_that_does_not_fit_its_encoding_is_said(place, name):
    data, given, advice = MISFITS[name]
    place.write("in/a.csv", data)
    count_city(place, "Oslo", given).says("not fit the option encoding.*" + advice)


REPEATED = {"cp1251": ["Иван", "Москва", "Пётр", "Сочи"], "euc-kr": ["홍길동", "서울"],
            "cp1255": ["שלום", "חיפה"], "gbk": ["一", "小", "女", "元"]}


@pytest.mark.gate("gbk")
@pytest.mark.parametrize("encoding", REPEATED)
def test_few_names_in_many_rows_fit_their_encoding(place, encoding):
    place.write("in/a.csv", table(REPEATED[encoding] * 100).encode(encoding))
    result = count_city(place, REPEATED[encoding][0], encoding).says_not("warning")
    check_equal(result.out, b"100\n", "the count")


def test_signs_and_cut_characters_are_no_other_language(place):
    place.write("in/a.csv", table(["21°C", "£5", "9µs"] * 30).encode("cp1252"))
    check_equal(advice_of(count_city(place, "Oslo")), "windows-1252", "advice")
    count_city(place, "Oslo", "windows-1252").says_not("warning")
    place.write("in/a.csv", table(CHINESE).encode() + "杭州".encode()[:5] + b",3\n")
    count_city(place, "Oslo").says("1 record is not UTF-8.*damaged").says_not("encoding =")


def test_a_refusal_begins_with_the_encoding(place):
    place.write("in/a.csv", table(CHINESE, "城市,数量").encode("gbk"))
    inlet.write(place, 'file_stream("in", {format = "csv"})'
                       ':map(function(e) return { e["城市"], e["数量"] } end)')
    result = jobs.run_once(place).exits(3).says('a.csv: it is not UTF-8; encoding = "gb18030"')
    result.says_not(r"\\x")


@pytest.mark.gate("windows-1252")
@pytest.mark.parametrize("given", ["", "windows-1252"])
def test_a_side_table_gets_advice_that_works(place, given):
    def run(encoding):
        place.write("job.lua", f"""local mill = require "tidemill"
local job = mill.job("job")
local cities = mill.table("t.csv", {{ key = "city", {option(encoding)} }})
job:queue_stream {{ {{ "成都" }} }}:map(function(c) return cities[c] ~= nil end):to_stdout()
return job""")
        return jobs.run_once(place, "job.lua", "--fresh").exits(0)
    place.write("t.csv", table(CHINESE).encode("gbk"))
    advice = advice_of(run(given).says("t.csv:3 "))
    check_equal(run(advice).says_not("warning").out, b"true\n", "found")


def test_a_side_table_counts_lines_in_a_wrong_encoding(place):
    place.write("t.csv", table(CHINESE).encode("gbk"))
    place.write("in/a", "Oslo\n")
    place.write("job.lua", """local mill = require "tidemill"
local job = mill.job("job")
local cities = mill.table("t.csv", { key = "city" })
job:file_stream("in"):map(function(c) return cities[c].n end):to_stdout()
return job""")
    running = place.start("run", "--http", "127.0.0.1:0", "job.lua")
    running.wait_for_text(r"http://\S+\d")
    wait_until(running.out, "a row")
    tables = json.loads(place.run("stats", "--json", "job").exits(0).out)["tables"]
    check_equal([t["misencoded"] for t in tables], [2], "in stats")
    check(b"lines in a wrong encoding: 2" in place.run("stats", "job").out, "stats lacks them")
    url = re.search(r"http://[\d.:]+", running.err())[0] + "/metrics"
    metrics = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url).read()
    check(re.search(rb"table_misencoded_lines\{.*\} 2\n", metrics), "{}", metrics)
    running.signal(15)
    running.wait().exits(0)


def test_a_json_dead_letter_has_the_advice(place):
    place.write("in/a", '{"city":"杭州"}\n'.encode("gbk"))
    inlet.write(place, 'file_stream("in", {format = "json"}):count()', "max_error_ratio = 1")
    check_equal(advice_of(jobs.run_once(place).exits(0).says("invalid UTF-8")), "gb18030", "advice")


@pytest.mark.gate
def test_msgpack_counts_only_records_with_such_text(place):
    place.write("in/a", b"\x81\xa1n\xcc\xc8" * 3 + b"\x81\xa1n\xa1\xe9")
    inlet.write(place, 'file_stream("in", {format = "msgpack"})')
    jobs.run_once(place).exits(0).says("1 record is not UTF-8.*byte 15").says_not("encoding =")


SENT = {"tcp": "", "syslog": "<13>Mar  3 08:00:00 gate vpn: "}


@pytest.mark.parametrize("scheme", SENT)
def test_a_running_job_says_it_once_and_counts_all(place, scheme):
    inlet.write(place, f"listen('{scheme}://127.0.0.1:0')"
                       ":map(function(m) return m.message or m end):count_by_value()")
    running = place.start("run", "--http", "127.0.0.1:0", "job.lua")
    running.wait_for_text(r"listening on \S+\n")
    running.wait_for_text(r"http://\S+\d")
    port = int(re.search(rf"listening on {scheme}\S+:(\d+)", running.err())[1])
    with socket.create_connection(("127.0.0.1", port)) as client:
        for count, text in enumerate(["连接中断", "fine", "重新连接"], 1):
            client.sendall((SENT[scheme] + text + "\n").encode("gbk"))
            wait_until(lambda: len(inlet.rows(place)) == count, "a row")
    sources = json.loads(place.run("stats", "--json", "job").exits(0).out)["sources"]
    check_equal(sources[0]["misencoded"], 2, "in stats")
    check(b"wrong encoding: 2" in place.run("stats", "job").out, "stats does not show them")
    url = re.search(r"http://[\d.:]+", running.err())[0] + "/metrics"
    metrics = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url).read()
    check(re.search(rb"source_misencoded_records_total\{.*\} 2\n", metrics), "{}", metrics)
    result = inlet.finish(place, running, 3)
    check_equal((advice_of(result), result.err.count("not UTF-8")), ("gb18030", 1), "warnings")


@pytest.mark.quick("gbk")
@pytest.mark.parametrize("encoding", ["gbk", "cp1252"])
def test_the_prompt_gives_one_advice(place, encoding):
    place.write("a.txt", "\n".join(NAMES[encoding]).encode(encoding))
    result = place.run("repl", "-e", 'mill.file("a.txt")').exits(0)
    check_equal(advice_of(result), "gb18030" if encoding == "gbk" else "windows-1252", "advice")
    check(b"encoding =" not in result.out, "a second advice: {}", result.out)


def test_the_prompt_names_the_encoding_of_rows_that_it_does_not_show(place):
    place.write("a.txt", "杭州\n成都\n".encode("gbk"))
    typed = 'mill.file("a.txt"):filter(function(s) return s == "杭州" end)\n'
    with open(place.write("typed", typed), "rb") as file:
        result = place.run("repl", stdin=file).exits(0)
    check("gb18030" in result.err + result.out.decode(), "no advice: {}", result.describe())
