"""`tidemill repl` as a shell uses it, with code as an option or from a pipe, and as a person does,
in a terminal."""
import bz2
import gzip
import lzma
import os
import signal
import subprocess

import pytest

from harness import check, check_equal, processor_s, wait_until
from terminal import Terminal

ENTER, TAB, UP, CTRL_A, CTRL_C, CTRL_D = "\r", "\t", "\x1b[A", "\x01", "\x03", "\x04"
PROMPT = "mill> "


def shows(place, code, *lines):
    end = place.run("repl", "-e", code).exits(0)
    check_equal(end.out.decode().splitlines(), list(lines), code)


def test_each_step_shows_its_rows(place):
    place.write("a.csv", "id,city\n1,Bern\n2,Basel\n")
    shows(place, 'cities = mill.file("a.csv")', " id | city", "----+-------", "  1 | Bern",
          "  2 | Basel", "(2 rows)")
    shows(place, 'mill.file("a.csv"):count()', " value", "-------", "     2", "(1 row)")
    place.run("repl", "a.csv", "-e", "rows:count()").exits(0).says_not("city")
    place.run("repl", "b.csv", "-e", "rows:count()").exits(1).says("b.csv")
    check(not (place / ".tidemill").exists(), "a data directory was made")


FORMS = {
    "o.{}": str.encode,
    "O2.{}": str.encode,
    "o.{}.gz": lambda text: gzip.compress(text.encode()),
    "O2.{}.GZ": lambda text: gzip.compress(text.encode()),
    "o.{}.xz": lambda text: lzma.compress(text.encode()),
    "o.{}.bz2": lambda text: bz2.compress(text.encode()),
    "o.{}.zst": lambda text: subprocess.check_output(["zstd", "-qc"], input=text.encode()),
    "packed.{}": lambda text: gzip.compress(text.encode()),
    "utf16.{}": lambda text: text.encode("utf-16"),
    "utf16.{}.gz": lambda text: gzip.compress(text.encode("utf-16-be")),
}
ORDERS = {"csv": "user,price\nann,3.5\nbob,12\n",
          "json": '{"user":"ann","price":3.5}\n{"user":"bob","price":12}\n'}


@pytest.mark.parametrize("form", list(FORMS))
def test_a_file_gives_the_same_rows_in_every_form(place, form):
    steps = ":filter(function(e) return e.price > 10 end):map(function(e) return e.user end)"
    for ending, text in ORDERS.items():
        path = f"{ending}/" + form.format(ending.upper() if form.startswith("O") else ending)
        place.write(path, FORMS[form](text))
        for arguments in (["-e", f'mill.file("{path}"){steps}'], [path, "-e", f"rows{steps}"],
                          ["-e", f'mill.file("{ending}"){steps}']):
            out = place.run("repl", *arguments).exits(0).out.decode()
            check_equal(out.split()[-3:], ["bob", "(1", "row)"], " ".join(arguments))


FOLDERS = {
    "packed": ["2024-01.csv.gz", "2024-02.csv.gz", "2024-03.csv"],
    "capitals": ["a.csv", "b.CSV"],
    "json": ["a.json.xz", "b.json", "c.jsonl"],
}


@pytest.mark.gate("capitals")
@pytest.mark.parametrize("kind", list(FOLDERS))
def test_a_folder_gives_all_files_of_its_format(place, kind):
    for name in FOLDERS[kind]:
        pack = {"gz": gzip.compress, "xz": lzma.compress}.get(name.split(".")[-1], bytes)
        place.write(f"in/{name}", pack(ORDERS["json" if kind == "json" else "csv"].encode()))
    place.write("in/0-folder/a.csv", ORDERS["csv"])
    users = 'mill.file("in"):map(function(e) return e.user end)'
    end = place.run("repl", "-e", f'users = {users}\nsave("saved.lua")').exits(0)
    end.says_not("left out")
    check_equal(end.out.count(b"bob"), len(FOLDERS[kind]), "rows at the prompt")

    place.write(f"in/{FOLDERS[kind][-1]}.bak", ORDERS["csv"])
    place.write("in/notes.txt", "bob\n")
    end = place.run("repl", "-e", users).exits(0).says("2 files are left out").says("option files")
    check_equal(end.out.count(b"bob"), len(FOLDERS[kind]), "rows beside other files")
    place.run("repl", "-e", 'mill.file("in", {files = "b*"})').exits(0).says_not("left out")
    out = place.run("run", "saved.lua", "--once").exits(0).out
    check_equal(out.count(b"bob"), len(FOLDERS[kind]), "rows of the saved script")


def test_a_list_of_files_has_only_patterns(place):
    place.write("in/a.csv", ORDERS["csv"])
    for files in ("{}", "{1}", '{""}', '{"a", b = "c"}', "true"):
        place.run("repl", "-e", f'mill.file("in", {{files = {files}}})').exits(1).says("or a list")


def test_a_packed_file_is_no_script(place):
    place.write("only.gz", gzip.compress(b"a line\n"))
    check(b"a line" in place.run("repl", "only.gz", "-e", "rows").exits(0).out, "no rows")


def test_a_huge_file_answers_from_its_beginning(place):
    path = place.write("a.csv", "id,name\n" + "".join(f"{i},x{i}\n" for i in range(200000)))
    os.truncate(path, 10 << 30)
    running = place.start("repl", "-e", 'mill.file("a.csv")')
    os.waitid(os.P_PID, running.pid, os.WEXITED | os.WNOWAIT)
    check(processor_s(running.pid) < 30, "it reads more than the beginning")
    end = running.wait().exits(0)
    check(b"(the first 10 rows)" in end.out, "it shows {}", end.out)


@pytest.mark.quick("x.y.z_1", "x_1")
@pytest.mark.parametrize("code", {"x = = 1": "unexpected symbol", "x.y.z = 1": "global 'x'",
                                  "mill.stream{1}:map(function() while true do end end)": "deadline"})
def test_what_fails_says_why_and_exits_1(place, code):
    place.run("repl", "-e", code).exits(1).says(r"^error: .*\n  .*\n +\^")


def test_a_signal_stops_an_endless_loop(place):
    running = place.start("repl", "-e", "while true do end").wait_for_handler(signal.SIGINT)
    running.signal(signal.SIGINT).wait().exits(1).says("error: stopped")


def test_what_was_built_becomes_a_job(place):
    place.write("in.csv", "id,name\n" + "".join(f"{i},x{i % 3}\n" for i in range(1, 31)))
    place.write("typed", """
rows = mill.file("in.csv")
unused = 1
late = rows:filter(function(e) return e.id > 15 end)
names = late:map_to_pair(function(e) return e.name, e.id end)
names:reduce_by_key(mill.sum):to_stdout()
save "sums.lua"
run "--once"
""")
    with open(place / "typed", "rb") as typed:
        end = place.run("repl", stdin=typed).exits(0)
    check(b"1 passed, 0 failed" in end.out, "its test: {}", end.out)
    check_equal(sorted(end.out.splitlines()[-3:]), [b'["x0",120]', b'["x1",110]', b'["x2",115]'],
                "rows of the job")
    text = (place / "sums.lua").read_text()
    check("unused" not in text and "mill.file" not in text, "the script is {}", text)
    place.run("repl", "sums.lua", "-e", "late:count()").exits(0)
    place.run("repl", "-e", 'mill.stream{1}; save "sums.lua"').exits(1).says("sums.lua exists")


def test_a_person_explores_a_file(place):
    place.write("orders.csv", "id,user,price\n1,ann,3.5\n2,bob,12\n")
    t = Terminal(place, "repl").shows(PROMPT)
    t.type('orders = mill.file("orders.csv")' + ENTER).shows("id | user | price", "(2 rows)", " ms",
                                                             PROMPT)
    t.type("orders:filt" + TAB + "(function(e) return e.pr" + TAB + " > 5 end)" + ENTER)
    t.shows("return e.price > 5 end)", "2 | bob", "(1 row)", PROMPT)
    t.type(":count()" + ENTER).shows("value", "1", "(1 row)", PROMPT)
    t.type(UP + UP + CTRL_A + "x = " + ENTER).shows("2 | bob", "(1 row)", PROMPT)
    check_equal(t.type(CTRL_D).ends(), 0, "exit code")
    t = Terminal(place, "repl").shows(PROMPT)
    t.type(UP).shows("x = orders:filter").type(CTRL_C).shows("^C", PROMPT)
    check_equal(t.type(CTRL_D).ends(), 0, "exit code")


def test_functions_take_several_lines_typed_or_pasted(place):
    t = Terminal(place, "repl").shows(PROMPT)
    t.type("function f(x)" + ENTER).shows(" .. ").type("return 2 * x" + ENTER).shows(" .. ")
    t.type("end" + ENTER).shows(PROMPT).type("f(21)" + ENTER).shows("\n42\n", PROMPT)
    t.type("\x1b[200~for i = 1, 2 do\r\tprint(i, f(i))\rend\x1b[201~").type(ENTER)
    t.shows("1\t2\n2\t4\n", PROMPT)
    t.type("\x1b[200~t = {\r" + "12345,\r" * 20000 + "}\x1b[201~").shows("(pasted)", PROMPT)
    t.type("#t" + ENTER).shows("20000", PROMPT).type(CTRL_D).ends()


def test_ctrl_c_stops_what_runs_and_twice_leaves(place):
    t = Terminal(place, "repl").shows(PROMPT)
    t.type("print('on') while true do end" + ENTER).shows("\non\n")
    t.type(CTRL_C).shows("error: stopped", PROMPT)
    t.type("mill.stream{1}:map(function(x) while true do end end)" + ENTER)
    t.shows("error: ", "deadline", PROMPT)
    t.type(CTRL_C).shows("Ctrl-C again", PROMPT).type(CTRL_C)
    check_equal(t.ends(), 0, "exit code")


@pytest.mark.parametrize("kind", ["xterm", "dumb", "plain", "closed"])
def test_any_terminal_will_do(place, kind):
    place.write("a.csv", "first,second,third\n" + "x" * 200 + ",2,3\n")
    t = Terminal(place, "repl", *(["--plain"] if kind == "plain" else []), columns=20,
                 env={"TERM": "dumb" if kind == "dumb" else "xterm", "NO_COLOR": "1"})
    t.shows(PROMPT).type('mill.file("a.csv")' + ENTER).shows("first", "third", "(1 row)", PROMPT)
    check("\x1b[3" not in t.raw.decode(), "it uses colours")
    if kind == "closed":
        os.close(t.keyboard)
        t.running.wait(may_die=True)
    else:
        t.type(CTRL_D).ends()


def test_a_job_that_was_started_ends_with_ctrl_c(place):
    t = Terminal(place, "repl").shows(PROMPT)
    t.type("mill.stream{7}:map(function(n) return 6 * n end)" + ENTER).shows("42", PROMPT)
    t.type('save "six.lua"' + ENTER).shows("1 passed", PROMPT)
    t.type("run" + ENTER).shows("Time: ", "\n42\n").type(CTRL_C).shows(PROMPT)
    t.type("print('on') while true do end" + ENTER).shows("\non\n").type(CTRL_C)
    t.shows("stopped", PROMPT).type(CTRL_D).ends()


def test_two_people_look_into_a_job_until_it_ends(place):
    place.write("job.lua", """
local mill = require "tidemill"
local job = mill.job("ages", { batch = "100ms" })
job:text_file_stream("in"):map(function(line) return line + 0 end):to_files("out")
return job
""")
    place.write("in/a", "17\\n42\\n")
    job = place.start("run", "job.lua").wait_for_handler(signal.SIGTERM)
    wait_until(lambda: place.run("stats", "ages").code == 0, "the job answers")
    people = [Terminal(place, "attach", "ages").shows(PROMPT) for _ in range(2)]
    for t in people:
        t.type('trace("5")' + ENTER).shows("map at job.lua:4 gives 1 row:", PROMPT)
    place.run("stop", "ages").exits(0)
    job.wait()
    for t in people:
        t.type("stats()" + ENTER).shows("error: no job runs", PROMPT)
        check_equal(t.type(CTRL_D).ends(), 0, "exit code")
