"""The tools for text give what Python's re, base64, urllib, hashlib, hmac and ipaddress give, in
compiled loops of several workers. A secret of mill.hmac shows nowhere."""
import base64
import hashlib
import hmac
import ipaddress
import json
import random
import re
import urllib.parse

import pytest

import jobs
import oracle
from harness import check, check_equal, wait_until

KEY = "k3y-0f-the-m1ll"


def script(place, before, body, options="max_error_ratio = 1"):
    return place.write("job.lua", f"""local mill = require "tidemill"
local job = mill.job("job", {{ {options} }})
{before}
job:text_file_stream("in"):map(function(line)
   local s, x = mill.hex.decode(line:sub(2)), mill.hex.encode
   return {{ line, {body} }}
end):to_files("out", {{ format = "json" }})
return job
""")


def write_texts(place, texts, name="in/a"):
    place.write(name, "".join(f"x{text.hex()}\n" for text in texts))


def results(place):
    rows = map(json.loads, oracle.part_bytes(place / "out").splitlines())
    return {bytes.fromhex(row[0][1:]): row[1:] for row in rows}


def compare(place, before, body, texts, expected, **options):
    write_texts(place, texts)
    script(place, before, body)
    jobs.run_once(place, "job.lua", "--option", "workers=2", **options).exits(0).says_not("failed")
    came = results(place)
    for text in texts:
        check_equal(came[text], expected(text), repr(text[:200]))


def mixtures(seed, pieces, count=400, most=12):
    chance = random.Random(seed)
    return [b"".join(chance.choices(pieces, k=chance.randrange(most))) for _ in range(count)]


# --- regular expressions --------------------------------------------------------------------------

PATTERNS = [r"(\w+)=(.*?)(;|$)", r"a*", r"\b", r"(a)|(b)|é.", r"(?i)(A+)\s*", r"[^=;]+", r"|a"]


@pytest.mark.quick("+")
@pytest.mark.parametrize("pattern", PATTERNS)
def test_a_regex_finds_replaces_and_splits_as_pythons(place, pattern):
    """The last texts are long enough for the form that counts its steps."""
    pieces = [b"a", b"b", b"=", b";", b" ", "é".encode(), "潮".encode(), b"\xff", b"\xe6", b"\0"]
    texts = mixtures(1, pieces) + mixtures(2, pieces, 4, 9000)
    theirs = re.compile(pattern, re.ASCII)

    def x(text):
        return text.encode("utf-8", "surrogateescape").hex()

    def expected(text):
        s = text.decode("utf-8", "surrogateescape")
        found = [list(m.groups("") or [m[0]]) for m in theirs.finditer(s)]
        return [bool(found), x("|".join(found[0])) if found else "",
                x("/".join(map("|".join, found))), x(theirs.sub(r"<\g<0>$>", s)),
                x(theirs.sub("-", s, 2)), x("|".join(theirs.split(s)[::theirs.groups + 1]))]

    compare(place, f"""local re, join = mill.regex [==[{pattern}]==], table.concat
local function all(list)
   for i, m in ipairs(list) do list[i] = type(m) == "table" and join(m, "|") or m end
   return join(list, "/")
end
local function dash() return "-" end""", """re:test(s), x(join({ re:match(s) }, "|")),
x(all(re:matches(s))), x(re:replace(s, "<$0$$>")), x(re:replace(s, dash, 2)),
x(join(re:split(s), "|"))""", texts, expected)


def test_too_much_backtracking_costs_only_its_record(place):
    """The second text stays within PCRE2's own limit at each position, and would take minutes."""
    good = [b"aaa", b"b" * 3_000_000 + b" a"]
    write_texts(place, [b"a" * 60 + b"!", (b"a" * 18 + b"!") * 50_000] + good)
    script(place, "local re = mill.regex [[(a+)+$]]", "re:test(s)")
    jobs.run_once(place, "job.lua").exits(0).says(
        r"2 records failed.*job.lua:6: mill.regex: `\(a\+\)\+\$` backtracks too much.*max_steps")
    check_equal(results(place) == {text: [True] for text in good}, True, "rows")


# --- the others -----------------------------------------------------------------------------------

@pytest.mark.gate
def test_codings_and_digests_are_pythons(place):
    chance = random.Random(3)
    texts = [chance.randbytes(size) for size in range(300)]

    def expected(s):
        return [base64.b64encode(s).decode(), base64.urlsafe_b64encode(s).decode().rstrip("="),
                urllib.parse.quote(s, safe=""), True, hashlib.sha256(s).hexdigest(),
                hmac.new(b"v1:" + KEY.encode(), s, "sha256").hexdigest(),
                hmac.new(s, b"text", "sha256").hexdigest()]

    compare(place, """local sign = mill.hmac("v1:" .. mill.secret("KEY"))
local function returns(c, s) return c.decode(c.encode(s)) == s end""",
            """mill.base64.encode(s), mill.base64url.encode(s), mill.url.encode(s),
returns(mill.base64, s) and returns(mill.base64url, s) and returns(mill.url, s),
mill.sha256(s), sign(s), mill.hmac(s)("text")""", texts, expected, env={"KEY": KEY})


@pytest.mark.gate
def test_queries_are_read_as_urllib_reads_them(place):
    pieces = [b"a", b"%61", b"b", b"=", b"=", b"&", b"&", b"+", b"%", b"%2", b"%26", b"%C3%A9 ",
              b"?", b"#", b"/", b";"]
    texts = [start + text for start in (b"/p=1?", b"https://h/x?") for text in mixtures(4, pieces)]

    def expected(s):
        query = urllib.parse.parse_qs(urllib.parse.urlsplit(s.decode()).query, True,
                                      errors="backslashreplace")
        return [urllib.parse.unquote_to_bytes(s).hex(), query,
                {name: values[0] for name, values in query.items()}, query.get("a", [False])[0]]

    compare(place, "", """x(mill.url.decode(s)), mill.url.query(s, true), mill.url.query(s),
mill.url.parameter(s, "a") or false""", texts, expected)


def test_addresses_are_in_networks_as_for_ipaddress(place):
    chance = random.Random(5)
    networks, texts = [], [b"", b"-", b"1.2.3", b"1.2.3.256", b"1.2.3.4:80", b":::", b"1.2.3.4\0"]
    for kind, bits in [(ipaddress.IPv4Network, 32), (ipaddress.IPv6Network, 128)] * 60:
        network = kind((chance.getrandbits(bits), chance.randrange(6, bits + 1)), strict=False)
        networks += [network, network.supernet(chance.randrange(2))]
        texts += [str(a).encode() for n in networks[-2:] for a in (n[0] - 1, n[0], n[-1], n[-1] + 1)]
    texts += [b"::ffff:" + text for text in texts[7:40]]

    def expected(s):
        try:
            address = ipaddress.ip_address(s.decode())
        except ValueError:
            return ["nil"]
        address = getattr(address, "ipv4_mapped", None) or address
        return [str(any(address in network for network in networks)).lower()]

    listed = ", ".join(f'"{network}"' for network in networks)
    compare(place, f"local set = mill.network {{ {listed} }}", "tostring(set:contains(s))", texts,
            expected)


@pytest.mark.quick
def test_utf8_counts_and_cuts_as_python(place):
    texts = mixtures(6, [c.encode() for c in "a\0\x7f\x80é\u07ff\u0800潮\uffff🌊\U0010ffff"])

    def expected(text):
        s = text.decode()
        return [len(s), list(map(ord, s)), s[:3].encode().hex(), text.hex()]

    compare(place, "", """utf8.len(s), { utf8.codepoint(s, 1, -1) },
x(s:sub(1, (utf8.offset(s, 4) or 0) - 1)), x(utf8.char(utf8.codepoint(s, 1, -1)))""", texts, expected)


# --- with other features --------------------------------------------------------------------------

SIGNS = 'local sign, re = mill.hmac(mill.secret("KEY")), mill.regex "%s"'


def test_a_key_that_is_missing_stops_a_run_and_no_tool(place):
    write_texts(place, [b"a"])
    script(place, SIGNS % "a" + '\njob:test("t", function(t) t:input("x61") t:advance() end)',
           "sign(re:match(x(s)) or s)")
    jobs.run_once(place, "job.lua").exits(2).says(
        r'job.lua:3: mill.secret\("KEY"\) has no value: set the environment variable KEY')
    for tool in ("explain", "lint", "test"):
        place.run(tool, "job.lua").exits(0)


def test_tools_for_text_work_over_reloads_and_the_key_shows_nowhere(place):
    def signed(text):
        return hmac.new(KEY.encode(), text, "sha256").hexdigest()

    env, body = {"KEY": KEY}, "sign(re:match(s)), re:replace(s, '')"
    write_texts(place, [b"ab", b"z"])
    script(place, SIGNS % "a", body, 'batch = "20ms", max_error_ratio = 1')
    running = place.start("run", "job.lua", env=env)
    running.wait_for_text("1 record failed")
    script(place, SIGNS % "(b", body)
    place.run("reload", "job.lua").exits(2).says("job.lua:3: mill.regex: missing closing")
    script(place, SIGNS.replace("KEY", "OTHER") % "b", body)
    place.run("reload", "job.lua").exits(2).says(r'mill.secret\("OTHER"\) has no value')
    script(place, SIGNS % "b", body, 'batch = "20ms", max_error_ratio = 1')
    place.run("reload", "job.lua").exits(0)
    write_texts(place, [b"abc"], "in/b")
    wait_until(lambda: len(results(place)) == 2, "the second row")
    check_equal(results(place), {b"ab": [signed(b"a"), "b"], b"abc": [signed(b"b"), "ac"]}, "rows")
    running.signal(15).wait().exits(0)
    check(KEY.encode() not in place.run("explain", "job.lua", env=env).exits(0).out, "explain")
    for path in place.folder.rglob("*"):
        check(not path.is_file() or KEY.encode() not in path.read_bytes(), "{} has the key", path)
