"""The edition of a session: who chooses it, what the prompt warns of, and what `save` writes."""
import json

import pytest

from harness import check, check_equal
from past_jobs import Job
from terminal import Terminal

ORDERS = [{"user": "ann", "price": 3, "at": 1000}, {"user": "bob", "price": 12, "at": 2000},
          {"user": "ann", "price": 20, "at": 61000}]
PROBE = 'mill.stream{5}:key_by(|| -> "a"):key_by(|| -> "b"):values():first()'
ANSWERS = {1: '{"a", 5}', 2: "5"}
SPENT = 'rows:key_by("user"):running():sum("price")'
WINDOWS = 'timed:tumbling("%s"):count()'
TIMED = 'timed = rows:event_time("at"):key_by("user")\n'


def typed(place, code, edition=2):
    place.write("orders.json", "".join(json.dumps(order) + "\n" for order in ORDERS))
    return place.run("repl", "orders.json", "--edition", str(edition), "-e", code)


def last_line(end):
    return end.exits(0).out.decode().splitlines()[-1]


@pytest.mark.gate
def test_a_person_gets_v2_and_a_shell_script_keeps_its_answer(place):
    check_equal(last_line(place.run("repl", "-e", PROBE)), ANSWERS[1], "-e")
    check_equal(last_line(typed(place, PROBE)), ANSWERS[2], "--edition 2")
    for words, edition in ((), 2), (("--edition", "1"), 1):
        terminal = Terminal(place, "repl", *words).shows("mill> ")
        terminal.type(PROBE + "\r").shows(f"\n{ANSWERS[edition]}\n", "mill> ").type("\x04").ends()
    place.run("repl", "-e", 'mill = require "tidemill.v2"').exits(1).says("with --edition 2")


@pytest.mark.parametrize("script", ["job.lua", "outer.lua"])
def test_a_session_has_the_edition_of_its_script(place, script):
    place.write("job.lua", 'local job = require("tidemill.v2").job("j")\nreturn job\n')
    place.write("outer.lua", 'local job = require "job"\nreturn job\n')
    check_equal(last_line(place.run("repl", script, "-e", PROBE)), ANSWERS[2], script)
    place.run("repl", script, "--edition", "1", "-e", "1").exits(2).says("follows its script")


@pytest.mark.parametrize("code", [
    "rows:count()", 'rows:top(1, "price")', 'rows:map("price"):reduce(|a, b| -> a + b)',
    'rows:key_by("user"):join(rows:key_by("user")):count()', "describe(rows)",
    'rows:summarize { n = mill.count(), by = "user" }', "rows:summarize { n = mill.count() }",
    'rows:sort_by("price"):select("user"):take(2):collect()', "rows:take(2)",
    SPENT, SPENT + ":count()", SPENT + ":top(1, |_, v| -> v)", SPENT + ":values()",
    SPENT + ":plot()",
    SPENT + ':summarize { n = mill.count(), by = "key" }', SPENT + ':export("a.csv", true)',
    TIMED + WINDOWS % "1m" + ":take(2)", TIMED + WINDOWS % "1m" + ":plot()",
    TIMED + WINDOWS % "1m" + ':export("a.parquet", true)',
    "least = 5\nrows:filter(e -> e.price > least)"])
def test_a_question_has_one_answer_in_both_editions(place, code):
    first, second = (typed(place, code, edition).exits(0) for edition in (1, 2))
    check_equal((second.out, second.err), (first.out, first.err), code)


@pytest.mark.parametrize("code, text", [
    (f"{TIMED}{WINDOWS % '1m'}:join({WINDOWS % '1h'})", "warning: join: .*windows"),
    (TIMED + WINDOWS % "7d", "warning: tumbling: .*Thursday"),
    ("local n = 0\nrows:map(function() n = n + 1 return n end)", 'warning: .* variable "n"')])
def test_a_refusal_of_wrong_rows_is_a_warning(place, code, text):
    typed(place, code).exits(0).says(text)


@pytest.mark.gate
def test_the_first_edition_warns_of_a_captured_variable_too(place):
    code = "local n = 0\nrows:map(function() n = n + 1 return n end)"
    typed(place, code, 1).exits(0).says('warning: map assigns to the captured variable "n": each')


def saved(place, code, edition):
    return typed(place, f'{code}\nexplain()\nsave "saved.lua"', edition)


@pytest.mark.parametrize("code, edition, module", [
    (SPENT, 2, "tidemill.v2"), (SPENT, 1, "tidemill.v2"), ("rows:count()", 1, "tidemill"),
    ('rows:key_by("user"):key_by(|| -> 1)', 1, "tidemill")])
def test_save_writes_v2_unless_the_meaning_would_change(place, code, edition, module):
    check("1 passed, 0 failed" in last_line(saved(place, code, edition)), "its test fails")
    check_equal((place / "saved.lua").read_text().split('"')[1], module, "the module")


def test_save_says_how_a_job_counts_all_input(place):
    advice = ':key_by(|| -> "all"):running():count()'
    end = saved(place, "rows:count()", 2).exits(1).says("nothing is saved: count: ")
    check(advice in end.err and not (place / "saved.lua").exists(), "it says {}", end.err)
    saved(place, "rows" + advice, 2).exits(0)
    check(b"3" in place.run("run", "--once", "saved.lua").exits(0).out.split(b"all")[1], "no total")


def test_a_saved_test_tells_an_empty_string_from_a_null(place):
    place.write("a.csv", 'id,user\n1,\n2,""\n')
    saved(place, 'mill.file("a.csv"):map(e -> e.id .. (e.user or "null"))', 2).exits(0)
    check('"1null",\n      "2",' in (place / "saved.lua").read_text(), "the rows have changed")


class JobOfV2(Job):
    def save(self, body, path="job.lua", options=None):
        text = (self.place / super().save(body, path, options)).read_text()
        self.place.write(path, text.replace('"tidemill"', '"tidemill.v2"'))
        return path


BODY = """local users = events:event_time("at"):key_by("user")
users:running():sum("price"):named("spent"):to_files("spent")
users:tumbling("1h"):count():named("hours"):to_files("hours")"""


def test_an_attached_prompt_asks_a_job_of_v2(place):
    job = JobOfV2(place, BODY).start()
    job.feed(ORDERS)
    for code, answer in {
            PROBE: ANSWERS[2], 'state("spent", "ann")': "23", 'state("spent"):count():first()': "2",
            'state("hours"):summarize { n = mill.sum(), by = "key" }:first().n': "2",
            'past("spent"):top(1, |_, v| -> v):first().value': "23",
            "past(events):count():first()": "3",
            "dead_letters():count():first()": "0", 'peek("spent") print(1)': "1",
            'state("hours"):export("a.csv") print(1)': "1",
            "reload { rebuild = true } print(1)": "1"}.items():
        check_equal(last_line(job.ask("attach", "-e", code).says_not("warning")), answer, code)
    tail = place.start("attach", "job", "-e", 'tail("spent", 1)')
    while tail.is_running():
        job.feed(ORDERS[:1])
    check(b"ann" in tail.wait().exits(0).out, "tail shows no row")
    job.ask("replay", "--key", "bob", "--save-test", "bob.lua").exits(0)
    place.run("test", "bob.lua").exits(0)
    job.stop()


def test_an_attached_prompt_keeps_its_edition_after_a_reload(place):
    job = JobOfV2(place, BODY).start()
    job.feed(ORDERS)
    Job.save(job, BODY)
    code = 'reload()\nstate("hours"):key_by(|| -> "all"):by_window():sum():first().value'
    check_equal(last_line(job.ask("attach", "-e", code)), "3", code)
    job.stop()
