"""What a new user writes in the wrong place gives right rows, or a message with the way on."""
import json

import jobs
from harness import check_equal


def run(place, body, text):
    place.write("in/a.csv", text)
    jobs.script(place, body)
    return jobs.run_once(place, "job.lua", "--fresh")


CSV = 'job:file_stream("in", {format = "csv"})'


def test_the_prompt_keeps_long_order_numbers(place):
    orders = ["2024051322001412341234567801", "2024051322001412341234567802"]
    place.write("a.csv", "order,zip\n" + "".join(f"{order},0150\n" for order in orders))
    out = place.run("repl", "-e", 'mill.file("a.csv")').exits(0).out.decode()
    check_equal([text in out for text in orders + ["0150"]], [True] * 3, out)


def test_options_and_patterns_without_effect_are_said(place):
    text = "at\n2024-05-13 10:00\n"
    run(place, 'job:file_stream("in", {format = "csv", zone = "+02:00"}):event_time("at")'
        ":to_stdout()", text).exits(0).says("warning: .*give the option to event_time")
    run(place, 'job:file_stream("in", {format = "cri", pattern = "<level> <message>"}):to_stdout()',
        text).exits(0).says("warning: .*names of files; .*mill.regex")
    run(place, 'local user = mill.regex("user=(%w+)")\n' + CSV + ":to_stdout()",
        text).exits(0).says("warning: .*no Lua pattern: %w")


def test_several_titles_are_skipped(place):
    titles = "Orders\nExported today\n"
    end = run(place, CSV + ":to_stdout()", titles + "day,amount\n2024-05-13,12\n2024-05-14,3\n")
    check_equal([json.loads(line)["amount"] for line in end.out.splitlines()], ["12", "3"], "rows")
    count = CSV + ":count():to_stdout()"
    end = run(place, count, titles + "name,town\nAda,Oslo\nBo,Rome\n").says('title: "Orders"')
    check_equal(end.out, b"2\n", "rows of texts")
    check_equal(run(place, count, "tags\nred\na|b\nc|d\ne|f\n").out, b"4\n", "one column")


def test_the_repeated_hour_in_a_container_names_its_time(place):
    run(place, 'job:file_stream("in", {format = "cri"}):map(function(e) '
        'return mill.time(e.message, {zone = "Europe/Berlin"}) end):to_stdout()',
        "2024-10-27T01:30:00Z stdout F 2024-10-27 02:30:00\n").says("comes twice.*own `time`")


def test_the_prompt_says_mistakes_once(place):
    place.write("a.csv", "at,n\n2024-05-13 10:00,x\n2024-05-13 11:00,y\n")
    place.run("repl", "-e", 'mill.file("a.csv", {zone = "+02:00"}):event_time("at")').says(
        "warning: file_stream: zone .* give the option to event_time")
    out = place.run("repl", "-e", 'mill.file("a.csv"):map(function(e) return e.n end)'
                    ":reduce(mill.sum)").out.decode()
    check_equal(out.count('2 records failed: needs numbers, not a string: "x"'), 1, out)
