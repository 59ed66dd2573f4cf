"""Results at the prompt are values: `_`, take, sort_by, select, summarize, collect and export."""
import json
import random
import re
import signal
import time

import pytest

from harness import DEBUG, check, check_equal, wait_until
from terminal import Terminal
from test_space import small_disk

SMALL = '{"t":1700000000000,"u":"b","p":1.50}\n{"t":1700004000000,"u":"a","p":3}\n' \
        '{"t":1700009000000,"u":"b","p":2}\n'


def ask(place, *entries, text=SMALL):
    place.write("in.json", text)
    return place.run("repl", "in.json", "-e", "\n".join(['mode "json"', *entries]))


def rows_of(end):
    return [json.loads(line) for line in end.exits(0).out.splitlines()]


def random_step(chance, rows):
    """Returns a step, and what it makes of the rows."""
    kind = chance.choice(["take", "sort", "sort", "filter", "select"])
    if kind == "take":
        n = chance.choice([0, 1, 7, 300, 21000])
        return f":take({n})", rows[:n]
    if kind == "filter":
        n = chance.randint(2, 5)
        return f":filter(e -> e.id % {n} > 0)", [row for row in rows if row["id"] % n > 0]
    if kind == "select":
        return ':select("s", "n", "id")', rows
    names = chance.sample(["n", "s", "id"], chance.randint(1, 2))
    is_descending = chance.random() < .5
    if all(row[names[0]] is None for row in rows):  # which is refused
        return "", rows
    for name in reversed(names):
        rows = (sorted((row for row in rows if row[name] is not None), key=lambda row: row[name],
                       reverse=is_descending) + [row for row in rows if row[name] is None])
    return f':sort_by({{{str(names)[1:-1]}}}, "{"desc" if is_descending else "asc"}")', rows


@pytest.mark.parametrize("jit", ["on", "off"])
def test_chains_of_steps_equal_python(place, jit):
    chance = random.Random(jit)
    rows = [{"id": i, "n": chance.choice([None, chance.randint(-9, 9) / 2]), "pad": "x" * 100,
             "s": chance.choice([None, "", "a" * chance.randint(1, 40), f"é{i % 50}"])}
            for i in range(24000)]
    text = "".join(json.dumps(row) + "\n" for row in rows)
    place.write("job.lua", 'local job = require("tidemill").job("j", { workers = 3 })\n'
                'local rows = job:file_stream("in", { format = "json" })\nreturn job')
    place.write("in/a.json", text)
    for _ in range(12 if jit == "on" else 3):
        line, wanted = "rows", rows
        for _ in range(chance.randint(1, 4)):
            step, wanted = random_step(chance, wanted)
            line += step
        n = chance.choice([10, 500, 30000])
        end = place.run("repl", "job.lua", "--jit", jit, "-e", f'mode "json"\n{line}:print({n})')
        check_equal([row["id"] for row in rows_of(end)], [row["id"] for row in wanted[:n]], line)


HOURS = 'rows:event_time("t"):key_by("u"):tumbling("1h"):sum("p")'
SHAPES = {
    'rows:key_by("u"):summarize { n = mill.count() }': [{"key": "a", "n": 1}, {"key": "b", "n": 2}],
    'rows:key_by("u"):latest():count()': [2],
    'rows:key_by("u"):count_by_key():take(1)': [["a", 1]],
    'rows:key_by("u"):count_by_key():sort_by("value", "desc")': [["b", 2], ["a", 1]],
    'rows:key_by("u"):sort_by(|k, v| -> -v.p):select("key"):first()': [{"key": "a"}],
    'rows:key_by("u"):latest():sort_by("p"):select("key", "p")':
        [{"key": "b", "p": 2}, {"key": "a", "p": 3}],
    'rows:key_by("u"):latest():filter(|k, v| -> v.p < 2):collect()': [],
    'rows:key_by("u"):running():count():summarize { s = mill.sum(), k = mill.distinct("key") }':
        [{"k": 2, "s": 3}],
    HOURS + ':sort_by("value", { descending = true }):first().window.start_ms': [1700002800000],
    HOURS + ':summarize { high = mill.max(), by = "key" }':
        [{"key": "a", "high": 3}, {"key": "b", "high": 2}],
    'rows:summarize { n = mill.count(), by = { "u", low = e -> e.p < 2 or nil } }:take(2)':
        [{"u": "a", "low": None, "n": 1}, {"u": "b", "low": True, "n": 1}],
    'rows:sort_by("p"):take(2):event_time("t"):key_by("u"):tumbling("1d"):count()'
    ':summarize { n = mill.sum() }': [{"n": 2}],
}


@pytest.mark.gate
def test_pairs_windows_and_changing_rows_can_be_asked(place):
    for line, wanted in SHAPES.items():
        check_equal(rows_of(ask(place, line)), wanted, line)


def test_a_function_keeps_the_result_that_it_was_typed_with(place):
    end = ask(place, 'rows:summarize { mean = mill.avg("p") }:first().mean',
              "rows:filter(e -> e.p < _):map(e -> e.p)", "rows = nil", "_:count()", "_:first()",
              "n = 0 for _, x in ipairs { _, _ } do n = n + x end", "mill.stream { n, _ }")
    check_equal(rows_of(end), [6.5 / 3, 1.5, 2, 2, 2, 4, 2], "the results")


@pytest.mark.quick
def test_collected_rows_come_out_as_they_went_in(place):
    row = '{"z":12345678901234567890123,"n":null,"o":{"y":1.10,"b":[{"q":1,"c":9007199254740993}]}}'
    end = ask(place, "all = rows:collect()", "mill.stream(all)", "all[1].n == mill.null",
              'mill.stream { { d = mill.decimal("0.10") } }:select("d"):first().d * 3', text=row)
    check_equal(end.exits(0).out.decode().split(), [row, "true", "0.30"], "the values")


def test_an_answer_is_not_asked_again(place):
    end = ask(place, 'n = rows:count():first() rows:take(1):export("in.json", true)',
              "pcall(rows.export, rows, 'in.json') and 0",
              "mill.stream { n, rows:count():first() }")
    check_equal(rows_of(end), [False, 3, 1], "the counts")
    end.says_not("(?s)wrote.*wrote")


def test_empty_input_has_answers(place):
    end = ask(place, "rows:count()", 'rows:summarize { n = mill.count(), s = mill.sum("p") }',
              "rows:first() == nil", 'rows:export("a.csv")', text="")
    check_equal(rows_of(end), [0, {"n": 0, "s": None}, True], "the answers")
    check_equal((place / "a.csv").read_text(), "", "the file")


@pytest.mark.gate
def test_no_answer_is_partial_in_silence(place):
    many = '{"n":1}\n' * 150000 + '{"n":2}\n'
    check_equal(rows_of(ask(place, "rows:filter(e -> e.n > 1):first().n", text=many)), [2], "last")
    ask(place, "rows:collect()", text=many).exits(1).says("more than 100000 rows", ":export")
    ask(place, 'rows:summarize { p = mill.percentile("n", 50, { exact = true }) }', text=many) \
        .exits(1).says("leave exact out")
    ask(place, "rows:count():first()", text=SMALL + "x\n" * 12000).says("12000 records failed")
    ask(place, "job:queue_stream { {1}, {2} }:collect()").exits(1).says("rows would be missing")
    ask(place, 'job:queue_stream { {1}, {2} }:sort_by("value")').exits(0).says("so far")
    ask(place, 'mill.stream { "9", "10" }:sort_by()').exits(0).says("sort as text")
    ask(place, 'rows:sort_by("q")').exits(1).says('no row has a value for "q"')
    ask(place, 'rows:sort_by { e -> 1, "q" }').exits(0).says('has a value for "q"')


@pytest.mark.gate
def test_outputs_write_nothing_and_export_replaces_nothing(place):
    ask(place, 'rows:to_files("out")').exits(0).says("to_files writes nothing", ":export")
    check(not (place / "out").exists(), "it wrote")
    ask(place, 'rows:take(1):export("in.json")').exits(1).says("in.json exists")
    check_equal((place / "in.json").read_text(), SMALL, "the file")


SLOW_ROWS = "rows:map(function(e) local x = 0 for i = 1, 2e5 do x = x + i % 7 end return x end)"


@pytest.mark.parametrize("ending", [':export("out.csv")', ":sort_by():first()"])
def test_ctrl_c_stops_a_question(place, ending):
    place.write("in.json", SMALL * 100000)
    t = Terminal(place, "repl", "in.json").shows("mill> ")
    t.type(f"x = 1 x = {SLOW_ROWS}{ending}\r").shows("(Ctrl-C stops)")
    t.type("\x03").shows("error: stopped", "mill> ")
    t.type("x or rows:first().p\r").shows("\n1.5\n", "mill> ").type("\x04").ends()
    check_equal([*place.folder.glob("out*"), *place.folder.glob(".tidemill*")], [], "files")


def test_a_killed_export_leaves_the_old_file(place):
    place.write("in.json", SMALL * 100000)
    place.write("out.csv", "old")
    running = place.start("repl", "in.json", "-e", SLOW_ROWS + ':export("out.csv", true)')
    wait_until(lambda: list(place.folder.glob(".tidemill-export-*/draft")), "it has begun")
    running.signal(signal.SIGKILL).wait(may_die=True)
    check_equal((place / "out.csv").read_text(), "old", "the file")
    ask(place, 'rows:select("p"):export("out.csv", true)').exits(0)
    check_equal((place / "out.csv").read_text(), "p\n1.50\n3\n2\n", "the next export")


@pytest.mark.gate("100000", "30000")
@pytest.mark.parametrize("count", [
    100000, 30000])  # the draft does not fit; the file does not fit beside it
def test_an_export_to_a_full_disk_leaves_nothing(place, count):
    with small_disk(place / "disk", 4) as disk:
        ask(place, 'rows:export("disk/a.json")', text=SMALL * count) \
            .exits(1).says("export: .*space")
        check_equal(list(disk.iterdir()), [], "files")


@pytest.mark.quick
def test_a_folder_opens_as_rows(place):
    place.write("in/a.json", SMALL)
    check_equal(rows_of(place.run("repl", "in", "-e", "rows:count():first()")), [3], "the count")


def test_an_odd_value_changes_the_type_of_its_column_only(place):
    place.write("a.csv", "a,b,c\n" + "1,2,3\n" * 30000 + "1,odd,odd\n")
    place.run("repl", "a.csv", "-e", 'rows:export("a.json")').exits(0).says("30001 rows")
    check_equal((place / "a.json").read_text().split()[0], '{"a":1,"b":"2","c":"3"}', "a row")


def test_ctrl_c_between_two_questions_stops_the_entry(place):
    t = Terminal(place, "repl").shows("mill> ")
    for _ in range(5):
        t.type("for i = 1, 1e9 do print(-mill.stream { i }:first()) end\r").shows("\n-2\n")
        t.type("\x03").shows("error: stopped", "mill> ")
    check_equal(t.type("\x04").ends(), 0, "exit code")


@pytest.mark.gate
def test_ctrl_c_during_a_commit_stops_the_entry(place):
    points = "commit_before_write:stop@1,commit_after_write:delay@1"
    t = Terminal(place, "repl", program=DEBUG, env={"TIDEMILL_FAILPOINT": points}).shows("mill> ")
    t.type("for i = 1, 1e9 do mill.stream { i }:first() end\r")
    t.running.wait_until_frozen()
    t.running.signal(signal.SIGINT)
    time.sleep(0.3)  # until the job's next tick is due
    t.running.signal(signal.SIGCONT)
    check_equal(t.shows("error: stopped", "mill> ").type("\x04").ends(), 0, "exit code")


SESSIONS = {
    "own": (["_ = 5", "1", "_", "_ = nil", "2", "_"], [1, 5, 2, 2]),
    "placeholder": (["local _, n = 1, 2", "3", "_ = _ + 1", "mill.stream { _ }"], [3, 4]),
    "numbered": (["_1 = 7", "3", "_ + 1", "_1"], [3, 4, 7]),
    "effect": (["i = 0 function more() i = i + 1 return i end",
                *["rows:take(more()):count():first()"] * 2], [1, 2]),
}


@pytest.mark.gate("placeholder")
@pytest.mark.parametrize("name", list(SESSIONS))
def test_variables_keep_their_values(place, name):
    check_equal(rows_of(ask(place, *SESSIONS[name][0])), SESSIONS[name][1], "the results")


@pytest.mark.parametrize("what", ["mode", "line"])
def test_a_script_keeps_its_names_and_lines(place, what):
    place.write("m.lua", 'local mode = 7\nlocal job = require("tidemill").job("m")\nreturn job')
    if what == "mode":
        check_equal(rows_of(place.run("repl", "m.lua", "-e", "mode + 1")), [8], "the variable")
    else:
        place.run("repl", "m.lua", "-e", 'mill.stream { { a = 1 } }:summarize { s = mill.sum("b") }'
                  ).says('"b" is missing').says_not("m.lua")


@pytest.mark.gate
def test_a_misspelt_column_is_reported(place):
    for ending in ["", ':sort_by("u"):take(2)', ":collect()", ':export("a.csv")']:
        ask(place, 'rows:select("u", "q")' + ending).exits(0).says('"q" is null').says_not('"u" is')
    ask(place, 'rows:summarize { n = mill.count(), by = "q" }').says('"q" is null')


@pytest.mark.quick
def test_csv_mode_has_no_blank_row_and_no_header_twice(place):
    end = ask(place, 'mode "csv"', 'rows:key_by("u")', 'rows:select("key")',
              text='{"u":1,"key":null}\n')
    check_equal(end.out.decode(), 'key,u,value.key\n1,1,\nkey\n""\n', "the tables")


@pytest.mark.gate
def test_a_question_does_not_repeat_what_the_script_printed(place):
    place.write("m.lua", '#!/bin/x\nlocal print = print\nprint("TOP")\n'
                'return require("tidemill").job("m")')
    place.run("repl", "m.lua", "-e", 'mill.stream { 1 }:map(e -> print("ROW") or e)') \
        .exits(0).says("ROW").says_not("TOP")


@pytest.mark.gate
def test_a_stream_may_be_the_second_value(place):
    end = ask(place, "pcall(mill.stream, { rows:first().p })")
    check_equal(rows_of(end), [True, 1.5], "the values")


@pytest.mark.gate
def test_local_windows_say_that_they_are_shown_in_utc(place):
    ask(place, HOURS.replace('"1h"', '"1d", { zone = "Asia/Tokyo" }')).says("Asia/Tokyo.*UTC")
    ask(place, HOURS.replace("1h", "month")).exits(0).says_not("UTC")


@pytest.mark.quick
def test_results_are_grouped_by_their_window(place):
    text = "".join(f'{{"t":{1700002800000 + hour * 3600000},"u":"{u}","p":1}}\n'
                   for hour, u in [(0, "a"), (0, "b"), (1, "a")])
    first, second = ({"start_ms": ms, "end_ms": ms + 3600000}
                     for ms in (1700002800000, 1700006400000))
    end = ask(place, HOURS + ':summarize { n = mill.count(), by = "window" }',
              HOURS + ':summarize { n = mill.count(), by = { "key", w = "window" } }'
              ':sort_by("w", "desc"):take(1)', text=text)
    check_equal(rows_of(end), [{"window": first, "n": 2}, {"window": second, "n": 1},
                               {"key": "a", "w": second, "n": 1}], "the groups")


@pytest.mark.gate
def test_the_advice_for_numbers_in_strings_works(place):
    place.write("in.csv", "u,p\na,01\nb,2.5\n")
    total = ':summarize { n = mill.sum("p") }'
    end = ask(place, "rows" + total, text='{"p":"1"}\n{"p":"2.5"}\n')
    advice = re.search(r"types = \{.*\}", end.err)[0].replace("its name", "p")
    for name in "in.json", "in.csv":
        end = place.run("repl", "-e", f'mode "json"\nmill.file("{name}", {{ {advice} }}){total}')
        check_equal(rows_of(end), [{"n": 3.5}], name)
