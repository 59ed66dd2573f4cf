"""What a user does with the archive, in each root."""
import datetime
import json
import os
import re
import subprocess
import urllib.request
import zoneinfo

import pytest

import roots
from harness import REPOSITORY, check, check_equal
from programs import PYTEST
from terminal import Terminal

HEAD = 'local mill = require "tidemill"\nlocal job = mill.job("shop", { batch = "100ms" })\n'
PROMPT, ENTER, BACKSPACE, CTRL_D = "mill> ", "\r", "\x7f", "\x04"


def run_suite(run_tests, root, *arguments, **more):
    """Other tests, whose TIDEMILL is `enter`. Their bounds on processor time do not count here."""
    run_tests(*PYTEST, *arguments, **roots.environment(root), TIDEMILL_TEST_SLOW="no", **more)


@pytest.mark.parametrize("root", roots.ALL)
def test_the_job_of_the_readme_runs(place, root):
    readme = (REPOSITORY / "README.md").read_text()
    place.write("job.lua", re.search(r"(?s)```lua wordcount.lua\n(.*?)```", readme)[1])
    place.write("input/a.txt", "the tide turns the mill\n")
    end = place.run("run", "--once", "job.lua", env=roots.environment(root)).exits(0)
    check_equal(re.findall(rb"\((\w+),(\d)\)", end.out),
                [(b"mill", b"1"), (b"the", b"2"), (b"tide", b"1"), (b"turns", b"1")], "rows")
    check_equal((place / ".tidemill").stat().st_uid, 65534, "the user")


@pytest.mark.parametrize("root", roots.ALL)
def test_the_first_job_of_the_readme_runs_and_reloads(run_tests, root):
    run_suite(run_tests, root, "tests/e2e/test_readme.py::test_the_first_job_needs_only_the_program")


@pytest.mark.parametrize("root", roots.ALL)
def test_a_new_job_passes_its_tests(place, root):
    env = roots.environment(root)
    place.run("new", "shop", env=env).exits(0)
    end = place.run("test", *(place / "shop").glob("*.lua"), env=env, cwd=place / "shop").exits(0)
    check(re.search(rb"# [1-9]\d* passed, 0 failed", end.out), "{}", end.out)


@pytest.mark.parametrize("root", roots.ALL)
def test_time_zones_are_those_of_tzdir_or_the_machine_or_the_bundle(place, root):
    def hours(zone, **more):
        code = f'print(mill.format_time(1720000000000, "%H:%M", {{ zone = "{zone}" }}))'
        return place.run("repl", "-e", code, env={**roots.environment(root), **more})

    def wanted(zone):
        return f"{datetime.datetime.fromtimestamp(1720000000, zoneinfo.ZoneInfo(zone)):%H:%M}\n"

    for zone in ("Europe/Copenhagen", "America/St_Johns"):
        check_equal(hours(zone).exits(0).out.decode(), wanted(zone), zone)
    tokyo = (roots.UNPACKED / "share/tidemill/bundle/zoneinfo/Asia/Tokyo").read_bytes()
    for folder, more in ((place / "zones", {"TZDIR": str(place / "zones")}),
                         (roots.FOLDER / root / "usr/share/zoneinfo", {})):
        (folder / "Africa").mkdir(parents=True, exist_ok=True)
        (folder / "Africa/Lagos").write_bytes(tokyo)
        check_equal(hours("Africa/Lagos", **more).out.decode(), wanted("Asia/Tokyo"), str(folder))
    hours("Europe/Copenhagen", TZDIR=str(place / "zones")).exits(1).says("time zone")


@pytest.mark.parametrize("root", roots.ALL)
def test_the_prompt_knows_the_terminal_and_characters(place, root):
    t = Terminal(place, "repl", "--allow", "os",
                 env={**roots.environment(root), "LANG": "", "LC_ALL": ""})
    t.shows(PROMPT).type(f'1000 + #"æ茶{BACKSPACE}"{ENTER}').shows("\n1002\n", PROMPT)
    t.type(f'print(os.getenv("TERMINFO_DIRS"), os.getenv("LOCPATH")){ENTER}').shows("nil\tnil")
    check_equal(t.shows(PROMPT).type(CTRL_D).ends(), 0, "exit code")
    check("terminal" not in t.text(), "libedit complains: {}", t.text())


def test_the_prompt_knows_the_terminals_of_the_machine(place):
    xterm = (roots.UNPACKED / "share/tidemill/bundle/terminfo/x/xterm").read_bytes()
    place.write(".etc/terminfo/o/own", xterm)
    for name, is_known in ("own", True), ("other", False):
        t = Terminal(place, "repl", env={**roots.environment(roots.OLDEST), "TERM": name})
        t.shows(PROMPT).type(CTRL_D).ends()
        check_equal("dumb terminal" not in t.text(), is_known, name)


@pytest.mark.parametrize("root", roots.ALL)
def test_the_dashboard_is_served_and_the_job_is_stopped(place, root):
    env = roots.environment(root)
    (place / "in").mkdir()
    place.write("job.lua", HEAD + 'job:text_file_stream("in"):to_files("out")\nreturn job')
    running = place.start("run", "--http", "0", "job.lua", env=env)
    running.wait_for_text(r"http://127.0.0.1:\d+")
    url = re.search(r"http://127.0.0.1:\d+", running.err())[0]
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as page:
        check(b"<title>" in page.read(), "that is no page")
    place.run("stop", "shop", env=env).exits(0)
    running.wait().exits(0)


@pytest.mark.parametrize("root", roots.ALL)
def test_encodings_and_libraries_that_are_loaded_later_are_there(place, root):
    place.write("in/a", "茶馆 12\n".encode("gb18030"))
    place.write("undeclared/a", ("Съешь же ещё этих мягких булок, да выпей чаю\n" * 20)
                .encode("windows-1251"))
    place.write("job.lua", HEAD + """local digits = mill.regex("[0-9]+")
        job:text_file_stream("undeclared"):count():to_files("out")
        local lines = job:text_file_stream("in", { encoding = "gb18030" })
        lines:map(function(line) return { line = line } end):to_sqlite {
           file = "a.db", table = "a", columns = { line = "string" }, create = true }
        lines:map(function(line) return { digits:replace(line, "N"), #mill.sha256(line) } end)
           :to_stdout()
        return job""")
    end = place.run("run", "--once", "job.lua", env=roots.environment(root))
    check_equal(json.loads(end.exits(0).says('"windows-1251"').out), ["茶馆 N", 64], "the row")
    check_equal(subprocess.check_output(["sqlite3", place / "a.db", "SELECT line FROM a"]).decode(),
                "茶馆 12\n", "the table")


def test_a_program_of_a_job_gets_no_variables_of_the_archive(place):
    place.write("job.lua", HEAD + 'job:program { "/usr/bin/env" }:to_stdout()\nreturn job')
    end = place.run("run", "--once", "--allow", "os", "job.lua",
                    env=roots.environment("Debian 13")).exits(0)
    check(b"TMPDIR=" in end.out and b"any where" not in end.out, "{}", end.out)


def test_a_job_whose_owner_cannot_read_the_archive_takes_no_other_library(place):
    (place / "private").mkdir(0o700)
    subprocess.run(["cp", "-a", roots.UNPACKED, place / "private/archive"], check=True)
    (place / "in").mkdir()
    place.write("job.lua", HEAD + """job:text_file_stream("in"):map(function(a) return { a = a } end)
        :to_sqlite { file = "a.db", table = "a", columns = { a = "string" }, create = true }
        return job""")
    place.run("run", "--once", "job.lua", env=roots.environment(roots.OLDEST)).exits(0)
    os.chown(place / "private", 0, 0)
    end = place.run("run", "--once", "job.lua", program=str(place / "private/archive/bin/tidemill"))
    end.exits(1, 2).says("the user 65534 may not read .*/private/", "/opt")


@pytest.mark.slow
@pytest.mark.parametrize("root", roots.DEBIANS)
def test_the_golden_cases_pass(run_tests, root):
    run_suite(run_tests, root, "--tier=quick", "-k", ".case")


@pytest.mark.slow
@pytest.mark.parametrize("root", roots.DEBIANS)
def test_released_data_directories_go_on(run_tests, root):
    """But for the tests that need failpoints."""
    run_suite(run_tests, root, "tests/released", "-k", "not this_program and not told_apart")


@pytest.mark.slow
def test_data_directories_pass_to_the_build_of_this_machine_and_back(run_tests):
    run_suite(run_tests, roots.OLDEST, "tests/released/test_between.py",
              TIDEMILL=str(roots.UNPACKED / "bin/tidemill"), TIDEMILL_TEST_OTHER="build/tidemill")


@pytest.mark.slow
@pytest.mark.parametrize("suite", ["databases", "kafka"])
def test_released_jobs_with_servers_go_on(run_tests, suite):
    run_suite(run_tests, "Debian 11", f"tests/{suite}", "-k", "released_data_directory and not this_program")
