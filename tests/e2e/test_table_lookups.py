"""mill.table by several columns, by range and by network, against Python's bisect and ipaddress."""
import bisect
import contextlib
import csv
import ipaddress
import json
import os
import random
import re
import sqlite3
import urllib.request
from typing import Any

import pytest

import oracle
from harness import Place, check, check_equal
from past_jobs import Job, SteppedJob

Row = dict[str, Any]
Network = ipaddress.IPv4Network | ipaddress.IPv6Network
SOURCES = ["csv", "json", "sqlite"]
IDS = """local function ids(rows)
   local list = {}
   for i, row in ipairs(rows or {}) do list[i] = tonumber(row.id) end
   return list
end
"""


def table(place: Place, source: str, rows: list[Row], options: str) -> str:
    """Store the rows, in place of any others. -> the call that reads them"""
    names = list(rows[0])
    if source == "sqlite":
        with contextlib.closing(sqlite3.connect(place / "t.db")) as db, db:
            db.execute("DROP TABLE IF EXISTS t")
            db.execute(f"CREATE TABLE t ({', '.join(names)})")
            db.executemany(f"INSERT INTO t VALUES (:{', :'.join(names)})", rows)
        return f'mill.table("t.db", {{ query = "SELECT * FROM t", {options} }})'
    with open(place / "next", "w", encoding="utf-8", newline="") as file:
        if source == "csv":
            csv.writer(file).writerows([names] + [list(row.values()) for row in rows])
        else:
            file.writelines(json.dumps(row) + "\n" for row in rows)
    os.rename(place / "next", place / f"t.{source}")
    return f'mill.table("t.{source}", {{ {options} }})'


def rows_out(place: Place) -> list[Any]:
    return [json.loads(line) for line in oracle.part_bytes(place / "out").splitlines()]


def check_answers(place: Place, job: Job, questions: list[Row], wanted: list[Any]) -> None:
    """Ask in two runs."""
    half = len(questions) // 2
    job.once(questions[:half])
    job.once(questions[half:])
    got = rows_out(place)
    check_equal(len(got), len(wanted), "answers")
    for question, answer, right in zip(questions, got, wanted):
        check_equal(answer, right, str(question))


def some_bound(chance: random.Random) -> float:
    return chance.choice([chance.randrange(-50, 50), chance.randrange(10 ** 6) / 8,
                          2 ** 60 + chance.randrange(99), -10.0 ** chance.randrange(15)])


@pytest.mark.parametrize("case", [
    (source, option) for option in ("from", "up_to", "below") for source in SOURCES])
def test_ranges_are_found_as_bisect_finds_them(place: Place, case: tuple[str, str]) -> None:
    (source, option), chance = case, random.Random(str(case))
    keys = [(f"m{m}", f"r{r}") for m in range(6) for r in range(4)]
    rows: list[Row] = []
    for meter, region in keys[1:]:
        bounds = [some_bound(chance) for _ in range(chance.choice([1, 3, 9, 400]))]
        rows += [{"meter": meter, "region": region, "bound": bound}
                 for bound in bounds + [None] * chance.randrange(2)]
    chance.shuffle(rows)
    ids: dict[tuple[str, str], dict[float, list[int]]] = {key: {} for key in keys}
    for row_id, row in enumerate(rows):
        row["id"] = row_id
        bound = row["bound"]
        if bound is None:
            bound = float("-inf" if option == "from" else "inf")
        ids[row["meter"], row["region"]].setdefault(bound, []).append(row_id)

    def find(key: tuple[str, str], n: float) -> list[int]:
        bounds = sorted(ids[key])
        at = (bisect.bisect_left if option == "up_to" else bisect.bisect_right)(bounds, n)
        at -= option == "from"
        return ids[key][bounds[at]] if 0 <= at < len(bounds) else []

    asked = [((row["meter"], row["region"]), (row["bound"] or 0) + step)
             for row in rows for step in (-1, 0, 1)]
    asked += [(chance.choice(keys), some_bound(chance)) for _ in range(1000)]
    made = table(place, source, rows,
                 f'key = {{ "meter", "region" }}, {option} = "bound", many = true')
    job = Job(place, f'{IDS}local t = {made}\n'
              'events:map(function(e) return ids(t[{ e.m, e.r, e.n }]) end):to_files("out")')
    check_answers(place, job, [{"m": m, "r": r, "n": n} for (m, r), n in asked],
                  [find(key, n) for key, n in asked])


def some_networks(chance: random.Random, count: int) -> list[Network]:
    """Many lie within others, and share an end with them."""
    found: list[Network] = [ipaddress.ip_network(text)
                            for text in ("0.0.0.0/1", "255.255.255.255", "::/0", "ffff::/16")]
    while len(found) < count:
        outer = chance.choice(found[:4] if chance.random() < 0.3 else found)
        inside = outer[chance.choice([0, -1, chance.randrange(outer.num_addresses)])]
        bits = min(outer.prefixlen + chance.randrange(24), outer.max_prefixlen)
        found.append(ipaddress.ip_network(f"{inside}/{bits}", strict=False))
    return found


@pytest.mark.parametrize("source", SOURCES)
def test_the_longest_network_is_found_as_ipaddress_finds_it(place: Place, source: str) -> None:
    chance = random.Random(source)
    networks = some_networks(chance, 1500)
    rows: list[Row] = [{"id": i, "site": chance.choice("ab"),
                        "net": chance.choice([str(network), network.exploded])}
                       for i, network in enumerate(networks)]
    by_site = {(row["site"], network): row["id"] for row, network in zip(rows, networks)}
    anywhere = {network: i for i, network in enumerate(networks)}
    questions, wanted = [], []
    for network in chance.sample(networks, 300) + networks[:4]:
        for n in (int(network[0]) - 1, int(network[0]), int(network[-1]), int(network[-1]) + 1):
            ip = type(network[0])(n % 2 ** network.max_prefixlen)
            around = [type(network)((int(ip), bits), strict=False)
                      for bits in range(ip.max_prefixlen, -1, -1)]
            if getattr(ip, "ipv4_mapped", None) or 0 < int(ip) < 2 ** 32 and ip.version == 6:
                continue  # these have texts of their own
            site, v4, v6 = chance.choice("abc"), chance.randrange(33), chance.randrange(129)
            questions.append({"ip": str(ip), "site": site, "v4": v4, "v6": v6})
            longest = next((anywhere[a] for a in around if a in anywhere), -1)
            wanted.append([longest, next((by_site[site, a] for a in around
                                          if (site, a) in by_site), -1), longest >= 0,
                           str(around[-1 - (v4 if ip.version == 4 else v6)])])
    alone, keyed, plain = (table(place, source, rows, options + ", many = false") for options in
                           ('network = "net"', 'key = "site", network = "net"', 'key = "net"'))
    job = Job(place, f"local alone, keyed, set = {alone}, {keyed}, mill.network({plain})\n"
              "local function id(row) return row and tonumber(row.id) or -1 end\n"
              "events:map(function(e) return { id(alone[e.ip]), id(keyed[{ e.site, e.ip }]),\n"
              '   set:contains(e.ip), mill.network_of(e.ip, e.v4, e.v6) } end):to_files("out")')
    check_answers(place, job, questions, wanted)


def test_lookups_follow_the_file_and_the_past_keeps_its_rows(place: Place) -> None:
    def store(*networks: str) -> str:
        return table(place, "csv", [{"net": net, "id": i} for i, net in enumerate(networks)],
                     'key = "net", many = true')

    job = SteppedJob(place, f'{IDS}local t = {store("10.0.0.0/8", "::1", "10.0.0.0/8")}\n'
                     "local set = mill.network(t)\n"
                     "events:map(function(e)\n"
                     "   local all = {}\n"
                     "   for _, rows in pairs(t) do all[#all + 1] = ids(rows) end\n"
                     '   return { set:contains(e.ip), all } end):to_files("out")').start()
    job.feed([{"ip": "10.1.1.1"}])
    for networks in (["192.0.2.0/24"], ["10.1.1.1/8"]):
        store(*networks)
        job.running.advance(2)
        job.feed([{"ip": "10.1.1.1"}, {"ip": "192.0.2.9"}])
    job.running.wait_for_text('t.csv: line 2: net: "10.1.1.1/8" is not the beginning of a network; '
                              "write 10.0.0.0/8; the rows stay as they were")
    check_equal(rows_out(place), [[True, [[0, 2], [1]]]] + [[False, [[0]]], [True, [[0]]]] * 2,
                "rows")
    check_equal(job.check()["records"], 5, "records that ran again")
    job.stop()


@pytest.mark.gate
def test_rows_that_are_left_out_are_said_once_and_counted(place: Place) -> None:
    def store(keys: str, options: str = "") -> str:
        return table(place, "csv", [{"k": k} for k in keys], 'key = "k", ' + options)

    made = [store("abaa", options) for options in ("", "many = false", "many = true")]
    job = SteppedJob(place, "\n".join(made) + "\nevents:to_stdout()").start("--http", "127.0.0.1:0")

    def counts() -> list[int]:
        return [t["left_out"] for t in json.loads(job.ask("stats", "--json").out)["tables"]]

    check_equal(counts(), [2, 2, 0], "in stats")
    store("aab")
    job.running.advance(3)
    check_equal(counts(), [1, 1, 0], "in stats, of the new file")
    check(b"rows left out, because their key repeats: 1" in job.ask("stats").out, "no line")
    url = re.findall(r"http://[\d.:]+", job.running.err())[0] + "/metrics"
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as answer:
        check_equal(re.findall(rb"table_left_out_rows\{.*\} (\d+)", answer.read()),
                    [b"1", b"1", b"0"], "in /metrics")
    check_equal(re.findall("warning: (.*left out). Write many = true", job.running.err()),
                ["mill.table at job.lua:4: t.csv: line 4 repeats the key of an earlier row, and "
                 "only the last counts: 2 rows are left out"], "warnings")
    job.stop()


def test_the_first_column_of_a_query_is_the_key_of_pairs(place: Place) -> None:
    made = table(place, "sqlite", [{"k": k, "id": i} for i, k in enumerate([7, "x", 7])],
                 "many = true")
    end = Job(place, f"{IDS}local t = {made}\nevents:for_each_batch(function()\n"
              "   for k, rows in pairs(t) do print(k, unpack(ids(rows))) end end)").once([{}])
    end.says("7\t0\t2\n(.*)x\t1\n")


@pytest.mark.uncounted
def test_lookups_are_compiled(place: Place) -> None:
    rows = [{"a": "x", "b": "y", "n": 5, "net": "10.0.0.0/8"}]
    made = ", ".join(table(place, "csv", rows, options) for options in
                     ('key = { "a", "b" }', 'key = "a", from = "n"', 'network = "net"'))
    Job(place, f"local parts, ranges, networks = {made}\n"
        "events:map(function(e)\n"
        "   return parts[{ e.a, e.b }].n .. ranges[{ e.a, e.n }].n .. networks[e.ip].n\n"
        "end):count_by_value():to_stdout()"
        ).write([{"a": "x", "b": "y", "n": 9, "ip": "10.0.0.1"}] * 20000)
    out = place.run("explain", "job.lua").exits(0).out.decode()
    check("segment 1: compiled (" in out, "{}", out[out.index("-- what was compiled"):])
