"""Rooms can be added and deleted without another edit. The tests build a copy of the tree.

    TIDEMILL_TEST_SLOW=yes             also `make test` in a copy without a room

toy/ has the files of a small connector and a small operator, at the paths that they would have in the tree.
"""
import os
import pathlib
import shutil
import subprocess

HERE = pathlib.Path(__file__).resolve().parent

import pytest

import archives
import toy_operator
from harness import DEADLINE_S, DEADLINE_SLOW_S, REPOSITORY, check, check_equal

HALVES = ("engine", "lua/tidemill", "tests", "docs/reference")
JOB = 'local mill = require "tidemill"\nlocal job = mill.job("job")\n{}\nreturn job\n'

pytestmark = [pytest.mark.long, pytest.mark.needs("release")]


def copy_tree(place, *without):
    names = subprocess.check_output(["git", "ls-files", "-zco", "--exclude-standard"],
                                    cwd=REPOSITORY, text=True).split("\0")[:-1]
    gone = tuple(f"{half}/{room}{end}" for half in HALVES for room in without for end in "/.")
    for name in names:
        if not name.startswith(gone) and (REPOSITORY / name).exists():
            (place / "tree" / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy2(REPOSITORY / name, place / "tree" / name, follow_symlinks=False)
    shutil.copytree(REPOSITORY / "build/luajit", place / "tree/build/luajit", symlinks=True)


def in_tree(place, command, timeout=DEADLINE_S):
    program, *arguments = command.split()
    return place.run(*arguments, program=shutil.which(program) or str(place / "tree" / program),
                     cwd=place / "tree", timeout=timeout)


def test_two_toys_come_and_three_rooms_go(place):
    copy_tree(place, "connectors/mqtt", "operators/alerts", "formats/avro")
    shutil.copytree(HERE / "toy", place / "tree", dirs_exist_ok=True)
    in_tree(place, "cmake --preset release -DTIDEMILL_G=-O0 -DTIDEMILL_TESTS=OFF").exits(0)
    in_tree(place, f"cmake --build build -j {os.cpu_count()}").exits(0)
    in_tree(place, "build/luajit/bin/luajit tools/pages.lua").exits(0)

    def run(*arguments):
        return place.run(*arguments, program=str(place / "tree/build/tidemill"))

    def run_job(text, data, *more):
        place.write("job.lua", JOB.format(text))
        return run("run", "--once", "job.lua", "--data", data, *more)
    shouting = 'job:queue_stream({ { "tide" }, { "mill" } }):to_shout()'
    check_equal(run_job(shouting, "new").exits(0).out, b"TIDE\nMILL\n", "the rows")
    run("test", "tree/tests/connectors/shout/shout.case").exits(0)
    run("test", "tree/tests/operators/calm/calm.case").exits(0)
    toy_operator.check_state_and_reload(place, str(place / "tree/build/tidemill"))
    toy_operator.check_cluster(place, str(place / "tree/build/tidemill"))
    check(b"How a row is written." in run("help", "to_shout").exits(0).out, "help lacks its option")

    pages = [(place / "tree/docs/reference" / name).read_text()
             for name in ("index.md", "guarantees.md", "README.md")]
    for text in run("definitions").exits(0).out.decode(), *pages:
        check("shout" in text, "the toy is missing in {}", text[:40])
        for word in "mqtt", ":alert(", '"avro"':
            check(word not in text.lower(), "{} is still in {}", word, text[:40])
    run("help", "to_mqtt").exits(2)
    check(b"alert" not in run("state", "--help").exits(0).out, "the help of state names alerts")
    run_job('job:mqtt { url = "mqtt://127.0.0.1:1" }', "new").exits(2).says('no source "mqtt"')
    run_job('job:kafka { brokers = "127.0.0.1:1", topics = "t", format = "avro" }',
            "new").exits(2).says('format = "avro" is not allowed')

    def open_released(name):
        archives.unpack(REPOSITORY / f"tests/released/archives/0.3.0/{name}.tar.gz", place / name)
        return run_job(shouting, f"{name}/.tidemill/job", "--adopt", "job.lua").exits(3)
    open_released("mqtt").says("a program that has this output")
    open_released("alerts").says("--drop-state alert")
    exported = run("state", "--data", "alerts/.tidemill/job", "--export", "x")
    exported.exits(3).says("no operator alert")


def test_the_toy_operator_is_short():
    files = [path for half in HALVES[:2] for path in (HERE / "toy" / half).glob("operators/calm/*")]
    check_equal(len(files), 3, "its files")
    check(sum(len(path.read_text().splitlines()) for path in files) <= 150, "it has over 150 lines")


@pytest.mark.slow
def test_the_tests_pass_without_a_room(place):
    copy_tree(place, "connectors/mqtt")
    in_tree(place, "make pages", DEADLINE_SLOW_S).exits(0)
    in_tree(place, "make test", DEADLINE_SLOW_S).exits(0)
