"""Other users read a database that a service writes."""
import contextlib
import os
import re
import sqlite3
import subprocess
import urllib.request

import pytest

from harness import check, check_equal, wait_until
from services import NOBODY, Service
from test_service import http_port

SCRIPT = """local job = require("tidemill").job("shop", {batch = "20ms"})
job:text_file_stream("in"):map(function(line) return {line = line} end)
   :to_sqlite{file = "shop.db", table = "lines", create = true}
return job
"""


@pytest.mark.parametrize("umask", [0o007, 0o022, 0o077])
def test_a_new_database_follows_the_umask(place, umask):
    place.write("job.lua", SCRIPT)
    place.write("in/1", "a\n")
    place.run("run", "--once", "job.lua", umask=umask).exits(0)
    check_equal(oct((place / "shop.db").stat().st_mode & 0o777), oct(0o666 & ~umask), "the mode")
    (place / "shop.db").chmod(0o604)
    place.write("in/2", "b\n")
    place.run("run", "--once", "job.lua", umask=umask).exits(0)
    check_equal(oct((place / "shop.db").stat().st_mode & 0o777), oct(0o604), "the mode, later")


@pytest.mark.quick
def test_files_that_a_reader_has_left_are_named_with_their_chown(place):
    s = Service(place, script=SCRIPT, is_strangers=True)
    s.put("a")
    s.begin("--once").wait().exits(0)
    file = s.folder / "shop.db"
    with contextlib.closing(sqlite3.connect(f"file:{file}?mode=ro", uri=True)) as reader:
        reader.execute("select * from lines").fetchall()
    for ending in ("-wal", "-shm"):
        os.chown(f"{file}{ending}", NOBODY - 1, NOBODY)
    job = s.start("--http", "0")
    port = http_port(job)
    s.put("b")
    job.wait_for_text("shop.db-wal")
    wait_until(lambda: b"chown" in s.command("why", "shop").out, "why has the remedy")

    def is_in_metrics():
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open(f"http://127.0.0.1:{port}/metrics") as answer:
            page = answer.read().decode()
        age = re.search(r"^tidemill_output_backlog_age_seconds{.*} (\S+)", page, re.M)
        return re.search(r'kind="output_down"\S* 1', page) and age and float(age[1]) > 0
    wait_until(is_in_metrics, "the metrics have it")
    command = re.search(r"chown .*-shm", s.command("why", "shop").out.decode())
    check(command, "no command")
    subprocess.run(command[0].split(), check=True, cwd=s.home)
    wait_until(lambda: b"chown" not in s.command("why", "shop").out, "the job writes again")
    job.signal(15).wait().exits(0)
    with contextlib.closing(sqlite3.connect(file)) as reader:
        check_equal(reader.execute("select line from lines").fetchall(), [("a",), ("b",)], "rows")
